#!/bin/sh
# Stands in for the programs that scripts/test starts, in tests/test_script.rs. As cargo, it records its calls
# in the files `built` and `tested`. Under any other name, it does nothing.
set -eu

case "${0##*/} ${1:-}" in
  'cargo build')
    printf 'OPENSSL_NO_VENDOR=%s %s' "${OPENSSL_NO_VENDOR:-}" "$*" >built
    while [ "$1" != --target-dir ]; do shift; done
    echo '{"reason":"compiler-artifact","executable":null,"fresh":true}'
    printf '{"reason":"compiler-artifact","executable":"%s","fresh":true}\n' "$(realpath -m "$2/quorate")"
    exit "${BUILD_STATUS:-0}"
    ;;
  'cargo test')
    printf %s "${QUORATE_BASELINE-unset}" >tested
    echo 'test result'
    exit "${TEST_STATUS:-0}"
    ;;
esac
