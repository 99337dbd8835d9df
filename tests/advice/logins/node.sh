# The steps of docs/access.md, up to the last one.
create_users() {
  etcdctl user add root
  etcdctl user grant-role root root
  etcdctl user add patroni
  etcdctl role add patroni
  etcdctl role grant-permission patroni --prefix readwrite app/
  etcdctl user grant-role patroni patroni
}
