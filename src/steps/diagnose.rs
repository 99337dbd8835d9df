//! Explains a failure from evidence collected on the nodes.

pub mod case;
pub mod common_mistakes;
pub mod compare_nodes;
pub mod evidence;
mod properties;
pub mod route;
pub mod why_down;

/// Prints the journal of etcd's last start only, and sets `$id`. systemd's own messages carry the
/// invocation ID in a different field (`systemd.journal-fields(7)`).
pub const LAST_START_LOG: &str = "id=$(systemctl show etcd -p InvocationID --value)\n\
     [ -z \"$id\" ] || journalctl _SYSTEMD_INVOCATION_ID=\"$id\" + INVOCATION_ID=\"$id\" \
     -n 60 --no-pager -o cat 2>/dev/null\n";
