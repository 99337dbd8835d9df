set_aside /root/inside /root/me.pem /root/me.key
install_openssl
