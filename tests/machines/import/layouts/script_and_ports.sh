# No TLS, host names and other ports in the URLs, no data-dir, and a script that stays etcd's parent.
install etcd etcdctl etcdutl /usr/local/bin
i=0 peers=
for address in $addresses; do
  i=$((i + 1))
  echo "$address kv$i.lab.test" >>/etc/hosts
  peers="$peers${peers:+,}kv$i=http://kv$i.lab.test:7001"
done
install -d /srv/kv
cat >/srv/kv/start <<END
#!/bin/sh
/usr/local/bin/etcd --name kv$n --initial-cluster $peers \
  --listen-peer-urls http://0.0.0.0:7001 --initial-advertise-peer-urls http://kv$n.lab.test:7001 \
  --listen-client-urls http://0.0.0.0:4001 --advertise-client-urls http://kv$n.lab.test:4001
echo 'etcd has ended'
END
chmod +x /srv/kv/start
start_unit kv <<END
WorkingDirectory=/srv/kv
ExecStart=/srv/kv/start
END
