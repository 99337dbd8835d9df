# Names the PEM files in $folder. A relative $folder is in the home of $user.
case $folder in
  /*) ;;
  *) home=$(getent passwd "$user" | cut -d: -f6) && [ -n "$home" ] || exit 0; folder=$home/$folder ;;
esac
cd "$folder" 2>/dev/null || exit 0
printf 'folder %s\n' "$PWD"
for file in *.pem *.crt *.cer *.key; do
  [ -f "$file" ] || continue
  if head -c "$max_bytes" "./$file" | grep -q '^-----BEGIN CERTIFICATE-'; then printf 'certificate %s\n' "$file"; fi
  if head -c "$max_bytes" "./$file" | grep -q '^-----BEGIN .*PRIVATE KEY-'; then printf 'key %s\n' "$file"; fi
done
