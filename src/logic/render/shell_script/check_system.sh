[ -d /run/systemd/system ] || { echo 'this machine does not run systemd'; exit 1; }
for tool; do
  command -v "$tool" >/dev/null && continue
  echo "this machine lacks $tool"
  [ "$tool" != apt-get ] || echo 'export the script for this system with: quorate plan --live --as sh'
  exit 1
done
