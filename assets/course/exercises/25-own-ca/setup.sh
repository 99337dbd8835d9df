cd /root || exit 1
set_aside my-ca.pem my-ca.key node.key node.csr node.pem verified
install_openssl
