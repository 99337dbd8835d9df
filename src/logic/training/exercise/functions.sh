[ ! -r /etc/profile.d/etcdctl.sh ] || . /etc/profile.d/etcdctl.sh
start=/var/lib/quorate-exercise

revisions_of() { etcdctl get --prefix "$1" -w fields | grep '^"ModRevision"'; }

# Lets the checks ignore what an earlier attempt has left.
mark_start() { revisions_of /mine/ >$start || :; }

# is_written PREFIX: such a key in /mine/ was written since the exercise began.
is_written() { revisions_of "$1" | grep -qvxFf $start; }

# etcd_logged TEXT: etcd has logged this since the exercise began.
etcd_logged() { journalctl -q -u etcd --since "@$(stat -c %Y $start)" | grep -qF "$1"; }

# The member list, for a node whose own member is down.
members_of_others() { etcdctl --endpoints "https://${other_addresses%% *}:2379" member list; }
