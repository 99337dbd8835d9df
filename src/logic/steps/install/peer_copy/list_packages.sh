set -- etcd-server etcd-client
case $(dpkg-query -W -f '${Depends} ' "$@" 2>/dev/null) in *pipexec*) set -- "$@" pipexec ;; esac
for p; do
  dpkg-query -W -f '${db:Status-Status} ${Version} ${Architecture}\n' "$p" 2>/dev/null |
    while read -r state version arch; do
      [ "$state" = installed ] || exit 1
      echo "deb $p $version $arch $(apt-cache show "$p=$version" 2>/dev/null | awk '
        /^Size:/ { size = $2 } /^SHA256:/ { sum = $2 } /^$/ && sum { exit } END { print size, sum }')"
    done || exit 1
done
echo whole
