# Gives the members a pair from the same CA that lacks the name localhost, as many CA teams do.
issue_without_localhost() {
  cp icc-etcd/kubernetes.pem icc-etcd/kubernetes-key.pem .
  sign icc-etcd/kubernetes /CN=kubernetes "subjectAltName=IP:$N1,IP:$N2,IP:$N3,IP:127.0.0.1" \
    extendedKeyUsage=serverAuth,clientAuth
}

# The network device of this computer that has the machines' subnet.
bridge() { ip -o address show to "$HERE" | awk '{ print $2 }'; }

# Lets the cluster file and known_hosts name the machines with another PREFIX instead of the subnet's.
rename_addresses() {
  sed -n "s/$NET\./$1/gp" "$LAB/known_hosts" >renamed_hosts
  cat renamed_hosts >>"$LAB/known_hosts"
  edit "s/$NET\./$1/"
}
