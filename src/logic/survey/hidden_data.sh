# shellcheck disable=SC2154 # the caller sets $stopped_unit
# Searches for the data of a stopped unit whose settings are unknown. Read-only.
# The arguments are the data directories of the node's other units.
paths() { grep -Ihso -m 200 -D skip -d skip '/[A-Za-z0-9_./@-]*' "$@" | grep -vE '^/+(dev|proc|sys)' | sort -u | head -n 200; }

# The unit names a script, which names a settings file, which names the data directory.
named=$(systemctl cat "$stopped_unit" | paths)
for _ in 1 2; do
  # shellcheck disable=SC2086 # these paths have no spaces or wildcards
  named=$({ echo "$named" && paths /dev/null $named; } | sort -u)
done

# A large disk can use up the time, so the named folders come first.
# shellcheck disable=SC2016,SC2046,SC2086 # the inner shell expands them, and these paths have no spaces
timeout 15 sh -c 'for folder; do
  find -H "$folder" -xdev \( -path /usr/lib -o -path /usr/share -o -name overlay2 -o -name snapshots \) -prune \
    -o -path "*/member/snap/db" -exec echo {} \;
done' sh $(echo "$named" | sed -n 's|^\(/[^/][^/]*/..*\)|\1|p') / $(findmnt -n -l -o TARGET -t ext3,ext4,xfs,btrfs,zfs) 2>/dev/null |
  sed 's|//*|/|g' | report_stray_data "$@"
