//! The tasks of a first setup, which a check probes too, and those of a reset.

use super::{NodeContext, certificates, configure, install, reset, start};
use crate::logic::script::{Script, Step, Task, task_name};

/// A node's tasks in one step, in order. A change to an existing cluster runs
/// `reconcile::assigned_tasks` instead.
pub fn setup_tasks(step: Step, node: &NodeContext<'_>) -> Vec<Task> {
    match step {
        // The engine schedules membership and drill tasks individually.
        Step::Preflight | Step::Members | Step::Verify | Step::Drill => Vec::new(),
        Step::Reset => {
            let cluster = &node.facts.before_data_move(node.cluster);
            reset::tasks(&NodeContext { cluster, ..*node })
        }
        // The step's own probes would list each of quorate's files as missing.
        _ if node.awaits_takeover() || node.has_stopped_foreign_member() => {
            let script = Script::new("echo 'not managed by quorate yet'; exit 1\n");
            let title = "Leave it to its owner";
            vec![Task::new(step, task_name::UNMANAGED, title, script.clone(), script)]
        }
        Step::Certificates => certificates::tasks(node),
        Step::Install => install::tasks(node),
        Step::Configure => configure::tasks(node),
        Step::Start => start::tasks(node),
    }
}
