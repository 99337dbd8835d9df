[ "$(systemctl is-enabled etcd 2>/dev/null)" != enabled-runtime ] || mistake '--runtime lasts only until the next boot'
probe
