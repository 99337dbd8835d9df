# Without secure_path, sudo keeps the user's PATH, which may lack root's programs.
export PATH="${PATH:+$PATH:}/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# The node's own variables for etcd, systemctl and grep would change what scripts see.
# shellcheck disable=SC2046 # each name is a word
unset POSIXLY_CORRECT $(set -f; for word in $(export -p); do
  case ${word%%=*} in *[!A-Z0-9_]*) ;; ETCD* | SYSTEMD_* | GREP_*) echo "${word%%=*}" ;; esac
done)
# A proxy is only for downloads: etcdctl reads NO_PROXY first, and apt, curl and wget read no_proxy.
export no_proxy="${no_proxy:-${NO_PROXY:-invalid}}" NO_PROXY='*'
