set -- /var/lib/dpkg/updates/[0-9]*
if [ -e "$1" ] ||
  grep -qE '^Status: install [a-z]+ (half-configured|unpacked|triggers-)' /var/lib/dpkg/status; then
  echo 'dpkg was interrupted'
  exit 1
fi
