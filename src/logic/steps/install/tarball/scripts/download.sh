fetch_with_apt() {
  {
    said=$(
      ulimit -f 2097152
      exec 2>&1 >/dev/null 3>&4
      exec "$apt_helper" -o APT::Sandbox::User=root -o APT::Status-Fd=3 \
        -o Acquire::Retries=3 -o Acquire::http::Timeout=30 -o Acquire::https::Timeout=30 \
        ${apt_logins:+-o "Dir::Etc::netrc=$apt_logins"} download-file "$1" "$2"
    )
  } 4>&1 || retry_without_apt "$1" "$2"
}
fetch() {
  if [ -x "$apt_helper" ]; then fetch_with_apt "$1" "$2"; else fetch_directly "$1" "$2"; fi && return
  # What has come of the archive stays for the next try.
  [ -s "$file" ] || refuse "$said"
  echo "$said"
  exit 1
}
install -d -m 0700 "$new"
rm -f "$new/SHA256SUMS"
[ -z "$apt_logins" ] || { trap 'rm -f "$apt_logins"' EXIT; trap 'exit 1' HUP PIPE TERM; write_apt_logins; }
fetch_checksum
fetch "$url" "$file"
