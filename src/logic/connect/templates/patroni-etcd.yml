# Connects Patroni to the etcd cluster @CLUSTER@.
etcd3:
  protocol: https
  hosts:
@HOST_ITEMS@
  cacert: @CA@
  cert: @CERT@
  key: @KEY@
