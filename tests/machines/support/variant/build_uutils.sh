#!/bin/sh
# Builds version $2 of uutils with the cargo $3, and saves its one program as $1.
set -e
rm -rf "$1.new"
mkdir -p "$1.new/home"
trap 'rm -rf "$1.new"' EXIT
cd "$1.new"

# This runs as root, whose downloads do not belong in the user's home. The user's choice of registry still applies.
config=${CARGO_HOME:-$HOME/.cargo}/config.toml
[ ! -e "$config" ] || ln -s "$config" home
export CARGO_HOME="$1.new/home" CARGO_TARGET_DIR="$1.new/target" PATH="${3%/*}:$PATH"

# Unoptimized, to save time. With debug assertions, uutils would read its messages from its source folder.
export CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=false CARGO_PROFILE_DEV_STRIP=true
export CARGO_PROFILE_DEV_DEBUG_ASSERTIONS=false CARGO_PROFILE_DEV_OVERFLOW_CHECKS=false
"$3" install --debug --locked coreutils --version "$2" --features unix --root .
mv bin/coreutils "$1"
