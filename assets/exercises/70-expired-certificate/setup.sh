# The key stays the same, and open connections are not affected.
new=/etc/etcd/.expired.pem
printf %s "$expired_certificate" >$new && chmod 0644 $new && mv $new /etc/etcd/kubernetes.pem
