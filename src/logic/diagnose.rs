//! Explains a failure from evidence collected on the nodes.

pub mod case;
pub mod common_mistakes;
pub mod compare_nodes;
pub mod evidence;
pub mod task_output;
pub mod unit;

use crate::logic::{script::Script, survey::inspect};

/// Prints the journal of etcd's last start only.
pub const LAST_START_LOG: &str = concat!(
    include_str!("survey/start_log.sh"),
    "id=$(systemctl show etcd -p InvocationID --value)\n\
     [ -z \"$id\" ] || start_log etcd \"$id\" -n 60\n"
);

/// Prints the end of a failed start's journal, and its fatal error, which a stack trace can push out.
pub fn failed_start_log() -> Script {
    Script::new(format!("{}{}", inspect::FATAL, include_str!("diagnose/failed_start.sh")))
}
