# Makes the etcd cluster @CLUSTER@ the datastore of a k3s server.
datastore-endpoint: @URLS@
datastore-cafile: @CA@
datastore-certfile: @CERT@
datastore-keyfile: @KEY@
