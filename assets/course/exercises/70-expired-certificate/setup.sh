# Practice machines have this copy from the start, but a course's own machines may not.
cp /etc/etcd/kubernetes.pem /root/ || exit 1
# The key stays the same, and open connections are not affected.
new=/etc/etcd/.expired.pem
printf %s "$expired_certificate" >$new && chmod 0644 $new && mv $new /etc/etcd/kubernetes.pem
