install_openssl
writes_through_others >"$start.writes"
rm -f "$start.watched"
