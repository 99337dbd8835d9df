set -- @KEYS@
for key; do
  [ -s "$key" ] || { echo "$key is missing; copy it as the manifest's header describes"; exit 1; }
done
if [ -e @SETTINGS@ ]; then
  grep -qxF @TOKEN_LINE@ @SETTINGS@ ||
    { echo '@SETTINGS@ is not from this cluster; use quorate up'; exit 1; }
elif [ -e @DATA@/member ] || systemctl is-active --quiet etcd; then
  echo 'this machine has etcd data or a running etcd, but no settings; use quorate up'
  exit 1
fi
[ ! -e @OTHER_ETCD@ ] || { echo '@OTHER_ETCD@ is not from this manifest; use quorate up'; exit 1; }
