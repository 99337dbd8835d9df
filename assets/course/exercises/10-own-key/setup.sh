install_openssl
writes_through_others >"$start.writes"
