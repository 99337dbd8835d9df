
# enable_authentication USER PREFIX [OPTION]: the steps of docs/access.md.
enable_authentication() {
  etcdctl user add root
  etcdctl user grant-role root root
  etcdctl user add "$1" ${3:+"$3"}
  etcdctl role add "$1"
  etcdctl role grant-permission "$1" --prefix readwrite "$2"
  etcdctl user grant-role "$1" "$1"
  etcdctl auth enable
}

# The timeouts are Patroni's defaults. It merges the files of its folder.
start_patroni() {
  cat >/etc/patroni/conf/own.yml <<'END'
scope: demo
name: db1
restapi: {listen: '127.0.0.1:8008', connect_address: 'db1:8008'}
bootstrap: {dcs: {ttl: 30}}
etcd3: {username: patroni, password: secret}
postgresql:
  listen: '127.0.0.1:5433'
  connect_address: 'db1:5433'
  data_dir: /var/lib/postgresql/demo
  bin_dir: /usr/lib/postgresql/15/bin
  pg_hba: ['local all all trust', 'host all all 127.0.0.1/32 trust', 'host replication all 127.0.0.1/32 trust']
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
END
  systemd-run --unit test-patroni -p KillMode=process -p TimeoutSec=30 --uid postgres patroni /etc/patroni/conf
}
