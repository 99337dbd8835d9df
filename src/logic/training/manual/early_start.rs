//! Finds an etcd that a student has started before its settings were right. A member with data
//! ignores its token and member list, and so do the other probes.

use super::ShellUser;
use crate::{
    event::Step,
    logic::{
        script::{Script, Task, task_name},
        steps::{NodeContext, configure::data_dir},
    },
};

const MESSAGE: &str = "etcd first started with a wrong token or member list, and keeps those in \
                       its data. Move the data aside, and correct /etc/default/etcd.";

/// Adds the check to the task of a setup that it belongs to.
pub(super) fn add_check(tasks: &mut [Task], node: &NodeContext<'_>, user: ShellUser<'_>) {
    let is_affected = |task: &&mut Task| {
        let id = (task.id.step, task.id.name.as_str());
        matches!(id, (Step::Configure, task_name::DATA_DIR) | (Step::Start, task_name::STARTED))
    };
    let Some(task) = tasks.iter_mut().find(is_affected) else { return };

    let has_own_data = data_dir::probe_no_foreign_data(node.cluster, node.cluster_id(), None);
    let move_aside = data_dir::move_aside_command(node.cluster);
    task.probe = Script::builder()
        .include(user.tags())
        .var("message", MESSAGE)
        .line("# shellcheck disable=SC2016 # the user's shell expands it")
        .var("correction", format!("systemctl stop etcd; {}{move_aside}", user.sudo()))
        .subshell(has_own_data, r#">/dev/null || mistake "$message" "$correction""#)
        .include(&task.probe.text)
        .build();
}
