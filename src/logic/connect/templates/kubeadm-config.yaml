# For kubeadm 1.31 and newer. If you have a ClusterConfiguration, copy `etcd` into it.
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
etcd:
  external:
    endpoints:
@URL_ITEMS@
    caFile: @CA@
    certFile: @CERT@
    keyFile: @KEY@
