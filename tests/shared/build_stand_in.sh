#!/bin/bash
# Stands in for the programs that scripts/test starts, in tests/test_script.rs, and records its calls in
# $CALLS. As a test program, it has the tests a, b and c, each of which runs the variable of its name.
set -eu
program() { ln -sf "$(realpath "$0")" "$CALLS/$1-0123456789abcdef" && echo "$CALLS/$1-0123456789abcdef"; }

case "${0##*/} $*" in
  'sudo '*) exec "$@" ;;
  'unshare '*) exit "${MOUNT_STATUS:-0}" ;;
  'cargo --version') echo cargo 1.999.0 ;;
  'cargo build'*--target-dir*)
    printf 'OPENSSL_NO_VENDOR=%s %s' "${OPENSSL_NO_VENDOR:-}" "$*" >"$CALLS/built"
    while [ "$1" != --target-dir ]; do shift; done
    echo '{"reason":"compiler-artifact","executable":null,"fresh":true}'
    printf '{"reason":"compiler-artifact","executable":"%s","fresh":true}\n' "$(realpath -m "$2/quorate")"
    exit "${BUILD_STATUS:-0}"
    ;;
  'cargo test'*--no-run*)
    for name in export machine_lists machines node_scripts pty screens simulation ssh try_script; do
      printf '{"kind":["test"],"executable":"%s"}\n' "$(program $name)"
    done
    ;;
  'cargo test'*)
    printf %s "${QUORATE_BASELINE-unset}" >"$CALLS/tested"
    [[ $* != */record* ]] || scripts/testing/record "$(program ssh)" --test-threads 1
    echo 'test result'
    exit "${TEST_STATUS:-0}"
    ;;
  *'cdef --list'*) printf '%s: test\n' a b c ;;
  *'cdef --include-ignored'*) printf %s "$3" >>"$CALLS/ran" && eval "${!3:-}" ;;
  *'cdef --test-threads'*) cut -d / -f 2 "$QUORATE_QUEUE" | tr -d '\n' >"$CALLS/ran" ;;
  screens-*) eval "${SCREENS:-}" ;;
  *'cdef '*) echo 'test result: ok. 2 passed; 0 failed' ;;
esac
