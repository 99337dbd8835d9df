set -u
export LC_ALL=C NEEDRESTART_SUSPEND=1
export PATH="${PATH:+$PATH:}/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# shellcheck disable=SC2046 # each name is a word
unset POSIXLY_CORRECT $(set -f; for word in $(export -p); do
  case ${word%%=*} in *[!A-Z0-9_]*) ;; ETCD* | SYSTEMD_* | GREP_*) echo "${word%%=*}" ;; esac
done)
# A proxy is only for downloads: etcdctl reads NO_PROXY first, and apt, curl and wget read no_proxy.
export no_proxy="${no_proxy:-${NO_PROXY:-invalid}}" NO_PROXY='*'
umask 077
report() { printf '%-14s %-24s %s\n' "$node" "$1" "$2"; }
fail() {
  report "$1" FAILED
  printf '%s\n' "$said" | tail -n 10 | tr -cd '\11\12\40-\176' | sed "s/^/$node    /"
  exit 1
}
# Do not call a task in a condition: there, sh ignores set -e.
task() {
  said=$(holds </dev/null 2>&1)
  if [ $? -eq 0 ]; then report "$1" unchanged; return; fi
  said=$(change </dev/null 2>&1)
  if [ $? -ne 0 ]; then fail "$1"; fi
  did=$said
  said=$(holds </dev/null 2>&1)
  if [ $? -ne 0 ]; then said="$did
$said"; fail "$1"; fi
  report "$1" changed
}
proof() {
  said=$(holds </dev/null 2>&1)
  if [ $? -ne 0 ]; then fail "$1"; fi
  report "$1" ok
}
