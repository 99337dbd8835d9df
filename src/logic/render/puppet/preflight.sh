for key; do
  [ -s "$key" ] || { echo "$key is missing; copy it as the manifest's header describes"; exit 1; }
done
if [ -e "$settings" ]; then
  grep -qxF "ETCD_INITIAL_CLUSTER_TOKEN=\"$token\"" "$settings" ||
    { echo "$settings is not from this cluster; use quorate up"; exit 1; }
elif [ -e "$data/member" ] || systemctl is-active --quiet etcd; then
  echo 'this machine has etcd data or a running etcd, but no settings; use quorate up'
  exit 1
fi
[ ! -e "$other_etcd" ] || { echo "$other_etcd is not from this manifest; use quorate up"; exit 1; }
