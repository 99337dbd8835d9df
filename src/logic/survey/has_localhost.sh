has_localhost() {
  [ ! -r /etc/hosts ] || while read -r entry; do
    case "${entry%%#*} " in *[[:space:]]localhost[[:space:]]*) return 0 ;; esac
  done </etc/hosts
  timeout 2 getent ahosts localhost >/dev/null
}
