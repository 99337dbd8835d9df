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
# Unlike apt, curl and wget report no progress, so the reader of their error reports the file's size.
fetch_with_progress() {
  {
    said=$({ fetch_directly "$1" "$2" || echo "$said"; } |
      while timeout 5 cat; [ $? = 124 ]; do echo "download: $(stat -c %s "$2") bytes" >&4; done)
  } 4>&1
  [ -z "$said" ]
}
fetch() {
  for pause in 1 2 4 none; do
    if [ -x "$apt_helper" ]; then fetch_with_apt "$1" "$2"; else fetch_with_progress "$1" "$2"; fi && return
    # Preflight has reached the server, so even a failure of DNS may pass. A refusal will not.
    case $pause,$said in none,* | *': 40'[134]* | *'Invalid response from proxy'* | *'neither curl nor wget'*) break ;; esac
    echo 'download: retrying'
    sleep "$pause"
  done
  # What has come of the archive stays for the next run.
  [ -s "$file" ] || refuse "$said"
  echo "$said"
  exit 1
}
install -d -m 0700 "$new"
rm -f "$new/SHA256SUMS"
[ -z "$apt_logins" ] || { trap 'rm -f "$apt_logins"' EXIT; trap 'exit 1' HUP PIPE TERM; write_apt_logins; }
fetch_checksum
fetch "$url" "$file"
