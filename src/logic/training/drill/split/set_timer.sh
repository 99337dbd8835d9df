command -v ip >/dev/null || { echo 'ip is missing; install iproute2'; exit 1; }
systemctl stop quorate-split.timer 2>/dev/null
systemd-run --quiet --collect --unit=quorate-split --on-active="$heal_after" \
  --timer-property=AccuracySec=1s sh -c "$remove_rules"
