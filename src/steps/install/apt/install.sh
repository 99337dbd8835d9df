again=
grep -q '^Status: install reinstreq half-installed' /var/lib/dpkg/status && again=--reinstall
patiently() {
  for try in $(seq @LOCK_TIMEOUT@); do
    { said=$("$@" 2>&1 >&4 3>&4); } 4>&1
    status=$?
    [ -z "$said" ] || printf '%s\n' "$said" >&2
    case $said in *'held by process'*) sleep 1 ;; *) return $status ;; esac
  done
  return $status
}
export DEBIAN_FRONTEND=noninteractive
install() {
  patiently apt-get install -y -q $again @OPTIONS@ @PACKAGES@
}
install || { patiently apt-get update -q && install; } ||
  { systemctl unmask etcd; exit 1; }
