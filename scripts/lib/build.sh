# shellcheck shell=sh
# The build that scripts/try, scripts/install and scripts/test share. They source this in the top folder.
# shellcheck source=scripts/lib/computer.sh
. scripts/lib/computer.sh
# shellcheck source=scripts/lib/phase.sh
. scripts/lib/phase.sh
target=${CARGO_TARGET_DIR:-target}
program=$target/debug/quorate

has_system_openssl() { [ -n "${OPENSSL_NO_VENDOR:-}" ] || pkg-config --atleast-version 1.1.1 openssl 2>/dev/null; }

# Without OpenSSL's headers, the build compiles an OpenSSL of its own, which takes minutes.
choose_openssl() { if has_system_openssl; then export OPENSSL_NO_VENDOR=1; fi; }

# Nobody edits or debugs this build, so it needs no cache or line tables. Only the gate asks for debug assertions.
use_shared_build() {
  export CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=false
  export CARGO_PROFILE_DEV_DEBUG_ASSERTIONS="${CARGO_PROFILE_DEV_DEBUG_ASSERTIONS:-false}"
  choose_openssl
}

# In a phase, cargo writes to a log, where it would draw no progress bar.
cargo_with_progress() { CARGO_TERM_PROGRESS_WHEN=always CARGO_TERM_PROGRESS_WIDTH=80 cargo "$@"; }

build() {
  use_shared_build
  phase 'Building quorate' 'Built quorate' cargo_with_progress build --locked --bin quorate
}

# Each obstacle is `label: problem; remedy`.
rust_obstacle() {
  needed=$(sed -n 's/^rust-version = "1\.\([0-9]*\).*/\1/p' Cargo.toml)
  installed=$(cargo --version 2>/dev/null | sed -n 's/^cargo 1\.\([0-9]*\).*/\1/p')
  if [ -z "$installed" ]; then
    echo 'Rust: it is not installed; install it from https://rustup.rs'
  elif [ "$installed" -lt "$needed" ]; then
    echo "Rust: version 1.$installed is older than 1.$needed; get the newest from https://rustup.rs"
  fi
}

# Prints the missing build tools, by their names in Fedora. OpenSSL's own build needs the Perl modules.
missing_tools() {
  has cc || echo gcc
  if has_system_openssl; then return; fi
  has make || echo make
  has perl || echo perl-interpreter
  for module in FindBin File::Compare File::Copy IPC::Cmd Time::Piece lib; do
    perl -e "require $module" 2>/dev/null || echo "perl-$module" | sed 's/::/-/'
  done
}

# For users for whom scripts/packages can install nothing.
tools_obstacle() {
  # macOS has stubs of the tools, which only offer to install them.
  if [ "$(uname -s)" = Darwin ]; then
    xcode-select -p >/dev/null 2>&1 || printf 'tools: the build needs a C compiler; run:\n  xcode-select --install\n'
    return
  fi

  packages=$(missing_tools | tr '\n' ' ' | sed 's/ $//')
  [ -n "$packages" ] || return 0
  if has apt-get; then
    printf 'tools: the build needs a C compiler, make and Perl; ask an administrator to run:\n'
    printf '  apt-get install build-essential perl\n'
  elif has dnf; then
    printf 'tools: the build needs packages that are missing; run:\n  sudo dnf install %s\n' "$packages"
  elif has pacman; then
    printf 'tools: the build needs packages that are missing; run:\n  sudo pacman -S --needed gcc make perl\n'
  else
    echo "tools: the build needs $packages; install your system's packages for those"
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

# Lists what keeps this computer from building quorate, apart from packages that apt can install.
build_obstacles() {
  rust_obstacle
  memory_obstacle
  can_install_packages || tools_obstacle
}

# For a computer that needs no practice machines.
check_and_build() {
  found=$(build_obstacles)
  if [ -n "$found" ]; then
    echo "$found" >&2
    exit 3
  fi
  if can_install_packages; then scripts/packages build openssl; fi
  build
}

# Only a new terminal has rustup's folder on its PATH. Until then, the distribution's older cargo may come first.
if [ -n "$(rust_obstacle)" ]; then PATH=${CARGO_HOME:+$CARGO_HOME/bin:}$HOME/.cargo/bin:$PATH; fi
