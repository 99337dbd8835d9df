# Describes the files that any user can read.
print_values
if [ -r "$env_file" ]; then
  keys=$(sed -n "s/^$key_list//p" "$env_file")
  echo "listed $keys"
  sed -n "s/^$kept_list/kept/p; s/^$defaults/defaults/p" "$env_file"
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
sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/s/^/pem /p' "$certificate" 2>/dev/null || :
