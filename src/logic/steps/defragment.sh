trap '' HUP PIPE
lock_database
number() { echo "$status" | sed -n "s/.*\"$1\":\([0-9]*\).*/\1/p"; }
status=$(own_ctl endpoint status -w json 2>&1) || fail "$(error_in "$status")"
before=$(number dbSize) in_use=$(number dbSizeInUse)
# etcd writes a second database, and older releases crash if that fails. Keep room for one WAL file.
reserve_kib=65536
require_space "$data" "${in_use:-$before}"

members=$(ctl "$own_url" member list) || fail 'the member does not answer'
end=$(($(date +%s) + health_timeout))
require_quorum_without "$(voters | awk -v id="$own_id" '$1 == id "" { print $3 }')" 'not defragmented'

if [ "$(number leader)" = "$(number member_id)" ]; then
  voters | while read -r id _; do
    [ "$id" != "$own_id" ] && answers "$(url_of "$id")" && own_ctl move-leader "$id" && break
  done
fi
answers "$own_url" || fail 'the member has not caught up'

if ! output=$(own_ctl --command-timeout 4h defrag 2>&1); then
  # A member that answers is no longer writing this file.
  ! answers "$own_url" || rm -f "$db".tmp*
  fail "$(error_in "$output")"
fi
end=$(($(date +%s) + 60))
until answers "$own_url"; do
  [ "$(date +%s)" -lt "$end" ] || fail 'the member has not answered for 60 s'
  sleep 0.2
done
status=$(own_ctl endpoint status -w json) && echo "The database went from $((before / 1000)) kB to $(($(number dbSize) / 1000)) kB."
