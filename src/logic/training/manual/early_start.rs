//! Finds an etcd that a student has started before its settings were right. A member with data
//! ignores its token and member list, and so do the other probes.

use super::ShellUser;
use crate::{
    event::Step,
    logic::{
        script::{Script, ScriptBuilder, Task, layout::ENV_FILE, task_name},
        steps::{
            NodeContext,
            configure::{data_dir, env_file},
        },
        survey::settings::READ_SETTINGS,
    },
};

const MESSAGE: &str = "etcd first started with a wrong token or member list, and keeps those in \
                       its data. Once the settings are right, move the data aside.";

/// Adds the check to the task of a setup that it belongs to.
pub(super) fn add_check(tasks: &mut [Task], node: &NodeContext<'_>, user: ShellUser<'_>) {
    let is_affected = |task: &&mut Task| {
        let id = (task.id.step, task.id.name.as_str());
        matches!(id, (Step::Configure, task_name::DATA_DIR) | (Step::Start, task_name::STARTED))
    };
    let Some(task) = tasks.iter_mut().find(is_affected) else { return };

    let move_aside = data_dir::move_aside_command(node.cluster);
    task.probe = Script::builder()
        .include(user.tags())
        .var("message", MESSAGE)
        .line("# shellcheck disable=SC2016 # the user's shell expands it")
        .var("correction", format!("systemctl stop etcd && {}{move_aside}", user.sudo()))
        .subshell(
            has_own_data(node),
            r#">/dev/null || { echo '[symptom]'; mistake "$message" "$correction"; }"#,
        )
        .include(&task.probe.text)
        .build();
}

fn has_own_data(node: &NodeContext<'_>) -> ScriptBuilder {
    Script::builder().include(data_dir::probe_no_foreign_data(
        node.cluster,
        node.cluster_id(),
        None,
    ))
}

/// Defines `compare_settings`, which after such a start compares the token and the member list too.
pub(super) fn compare_function(node: &NodeContext<'_>) -> ScriptBuilder {
    let function = env_file::compare_function(node, &[]);
    if node.inputs.assignment.is_some() {
        return function;
    }
    function.subshell(has_own_data(node), ">/dev/null || data=/nonexistent")
}

/// Lets the probe of the settings fail for the line that has caused such a start.
pub(super) fn with_first_settings(mut task: Task, node: &NodeContext<'_>) -> Task {
    if node.inputs.assignment.is_none() {
        task.probe = Script::builder()
            .subshell(&task.probe.text, "|| exit")
            .subshell(has_own_data(node), "&& exit 0")
            .include(compare_function(node))
            .include(READ_SETTINGS)
            .line(format!("read_settings {ENV_FILE} | compare_settings ''"))
            .build();
    }
    task
}
