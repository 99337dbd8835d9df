//! Finds an etcd that a student has started before its settings were right. A member with data
//! ignores its token and member list, and so do the other probes.

use super::ShellUser;
use crate::{
    cluster::{Cluster, ClusterId},
    logic::{
        script::{Script, ScriptBuilder, Step, Task, layout::ENV_FILE, task_name},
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
            has_own_data(node.cluster, node.cluster_id()),
            r#">/dev/null || { echo '[symptom]'; mistake "$message" "$correction"; }"#,
        )
        .include(&task.probe.text)
        .build();
}

/// Only the log tells whose data it is, and a first start creates the database a moment before it.
fn has_own_data(cluster: &Cluster, id: ClusterId) -> ScriptBuilder {
    Script::builder()
        .line(format!("{} || exit 0", data_dir::has_wal(cluster)))
        .include(data_dir::probe_no_foreign_data(cluster, id, None))
}

/// Defines `compare_settings`, which after such a start compares the token and the member list too.
pub(super) fn compare_function(node: &NodeContext<'_>) -> ScriptBuilder {
    let function = env_file::compare_function(node, &[]);
    if node.inputs.assignment.is_some() {
        return function;
    }
    function
        .subshell(has_own_data(node.cluster, node.cluster_id()), ">/dev/null || data=/nonexistent")
}

/// Lets the probe of the settings fail for the line that has caused such a start.
pub(super) fn with_first_settings(mut task: Task, node: &NodeContext<'_>) -> Task {
    if node.inputs.assignment.is_none() {
        task.probe = Script::builder()
            .subshell(&task.probe.text, "|| exit")
            .subshell(has_own_data(node.cluster, node.cluster_id()), "&& exit 0")
            .include(compare_function(node))
            .include(READ_SETTINGS)
            .line(format!("read_settings {ENV_FILE} | compare_settings ''"))
            .build();
    }
    task
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::{cluster::file::tests::lab, logic::script::node_shell};

    #[test]
    fn a_member_in_the_middle_of_its_first_start_has_made_no_mistake() {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster { data_dir: dir.path().to_owned(), ..lab() };
        let probe = String::from(has_own_data(&cluster, ClusterId(7)));
        let passes_with = |file: &str, content: &[u8]| {
            let path = dir.path().join("member").join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
            node_shell().args(["-c", &probe]).output().unwrap().status.success()
        };

        assert!(passes_with("snap/db", &b"members ".repeat(4096)));
        assert!(passes_with("wal/0.wal", &[0x10, 7]));
        assert!(!passes_with("wal/0.wal", &[0x10, 8]), "the ID of another cluster");
    }
}
