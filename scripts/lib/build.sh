# shellcheck shell=sh
# The build that scripts/try and scripts/install share. They source this in the top folder.
target=${CARGO_TARGET_DIR:-target}
program=$target/debug/quorate
# rustup has put it there, but only a new terminal knows.
PATH=$PATH:${CARGO_HOME:+$CARGO_HOME/bin:}$HOME/.cargo/bin

began=$(date +%s)
say() {
  seconds=$(($(date +%s) - began))
  printf '\n[%d:%02d] %s\n' $((seconds / 60)) $((seconds % 60)) "$*"
}

# Nobody edits or debugs this copy, so it needs no cache, line tables or debug assertions. scripts/test reuses it.
build() {
  CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=false CARGO_PROFILE_DEV_DEBUG_ASSERTIONS=false \
    cargo build --locked --bin quorate
}

# Each obstacle is a line: `label: problem; remedy`.
rust_obstacle() {
  needed=$(sed -n 's/^rust-version = "1\.\([0-9]*\).*/\1/p' Cargo.toml)
  installed=$(cargo --version 2>/dev/null | sed -n 's/^cargo 1\.\([0-9]*\).*/\1/p')
  if [ -z "$installed" ]; then
    echo 'Rust: it is not installed; install it from https://rustup.rs'
  elif [ "$installed" -lt "$needed" ]; then
    echo "Rust: version 1.$installed is older than 1.$needed; get the newest from https://rustup.rs"
  fi
}

space_obstacle() {
  folder=$target needed=1500
  while [ ! -e "$folder" ]; do folder=$(dirname "$folder"); done
  free=$(df -Pk "$folder" | awk 'NR == 2 { print int($4 / 1000) }')
  if [ ! -e "$program" ] && [ "$free" -lt $needed ]; then
    echo "disk: the build needs $needed MB, and $free MB are free for $target; free some space"
  fi
}

# Prints the lowest limit, in MiB, of this process's cgroup and its ancestors: `cgroup_limit CONTROLLER FILE MAXIMUM`.
# The controller is empty for cgroup v2.
cgroup_limit() {
  # shellcheck disable=SC2002 # tests replace cat
  group=$(cat /proc/self/cgroup 2>/dev/null | sed -n "s/^[0-9]*:$1://p")
  lowest=$3
  while :; do
    bytes=$(cat "/sys/fs/cgroup${1:+/$1}$group/$2" 2>/dev/null) || bytes=max
    if [ "$bytes" != max ] && [ $((bytes >> 20)) -lt "$lowest" ]; then lowest=$((bytes >> 20)); fi
    [ -n "$group" ] || break
    group=${group%/*}
  done
  echo "$lowest"
}

# With too little memory, the kernel kills the compiler after minutes, and cargo gives no reason.
memory_obstacle() {
  # rustc needs nearly all of this for the crate itself.
  needed_mib=2500
  [ ! -e "$program" ] || return 0
  # macOS has no such file, and adds swap as needed.
  meminfo=$(cat /proc/meminfo 2>/dev/null) || return 0
  memory=$(($(echo "$meminfo" | sed -n 's/^MemTotal: *\([0-9]*\).*/\1/p') / 1024))
  swap=$(($(echo "$meminfo" | sed -n 's/^SwapTotal: *\([0-9]*\).*/\1/p') / 1024))

  # cgroup v2 limits memory and swap separately; v1 limits memory, and the sum of both.
  usable=$(cgroup_limit '' memory.max $memory)
  usable=$(cgroup_limit memory memory.limit_in_bytes "$usable")
  usable=$((usable + $(cgroup_limit '' memory.swap.max $swap)))
  usable=$(cgroup_limit memory memory.memsw.limit_in_bytes $usable)
  [ "$usable" -lt $needed_mib ] || return 0

  if [ "$usable" -lt $((memory + swap)) ]; then
    remedy='raise the memory limit of this container or login (its cgroup)'
  elif [ -n "${QUORATE_MEMORY_REMEDY:-}" ]; then
    # From scripts/container, which knows the engine's virtual machine.
    remedy=$QUORATE_MEMORY_REMEDY
  else
    remedy="give this computer or virtual machine $((needed_mib - usable)) MiB more memory or swap"
  fi
  echo "memory: the build needs $needed_mib MiB, and only $usable MiB are available, including swap; $remedy"
}

# For a computer that needs no practice machines. Without OpenSSL's headers, the build brings its own.
check_and_build() {
  found=$(rust_obstacle; memory_obstacle)
  if [ -n "$found" ]; then
    echo "$found" >&2
    exit 3
  fi
  if command -v apt-get >/dev/null; then scripts/packages build openssl; fi
  if pkg-config --atleast-version 1.1.1 openssl 2>/dev/null; then export OPENSSL_NO_VENDOR=1; fi
  say 'Building quorate, which takes a few minutes the first time'
  build
}
