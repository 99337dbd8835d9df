sh -c "$remove_rules"
# If a rule is left, the timer tries again.
has_rules || systemctl stop quorate-split.timer 2>/dev/null || :
