cd /root || exit 1
# A CA from an earlier attempt may be in use.
for file in my-ca.pem my-ca.key node.key node.csr node.pem verified; do
  [ ! -e $file ] || mv --backup=numbered $file $file.old
done
install_openssl
