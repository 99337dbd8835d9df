//! Explains a failure from evidence collected on the nodes.

pub mod case;
pub mod common_mistakes;
pub mod compare_nodes;
pub mod evidence;
pub mod task_output;
pub mod unit;

/// Prints the journal of etcd's last start only, and sets `$id`.
pub const LAST_START_LOG: &str = concat!(
    include_str!("survey/start_log.sh"),
    "id=$(systemctl show etcd -p InvocationID --value)\n\
     [ -z \"$id\" ] || start_log etcd \"$id\" -n 60\n"
);
