# Describes the files that any user can read. A file that this user cannot read gives no line.
if [ -r "$env_file" ]; then
  keys=$(sed -n "s/^$key_list//p" "$env_file")
  echo "listed $keys"
  read_settings "$env_file" | sed 's/^/setting /'
  # Only root can see whether the process has started with these settings.
  running=$({ tr '\0' '\n' <"/proc/$(systemctl show -p MainPID --value etcd)/environ"; } 2>/dev/null) || :
  if printf '%s\n' "$running" | grep -q '^ETCD_NAME='; then
    newline='
'
    compared="ETCD_(PEER_)?(CLIENT_CERT_AUTH|TRUSTED_CA_FILE)$(echo "$keys" | tr ' ' '|')"
    read_settings "$env_file" | grep -E "^($compared)=" | while read -r line; do
      case "$running$newline" in *"$line$newline"*) ;; *) echo needs-restart ;; esac
    done
  fi
fi
sed -n 's/^OnCalendar=/schedule /p' "$timer" 2>/dev/null || :
sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/s/^/pem /p' "$certificate" 2>/dev/null || :
for file; do
  if [ -r "$file" ]; then
    echo "file $file $(sha256sum <"$file" | cut -d ' ' -f 1)"
  elif [ -x "${file%/*}" ] && [ ! -e "$file" ]; then
    echo "file $file missing"
  fi
done
