//! The probes for the checklist of a step that is done by hand. A task's usual probe only decides
//! whether quorate can skip the task. These are stricter: a ticked item must be exactly right, and
//! a mistake has to be told apart from a task that is not done yet.

use super::ShellUser;
use crate::logic::{
    script::{
        Script, ScriptBuilder, Step, Task,
        layout::{CA, CERT, KEY, PROFILE, quoted_data_dir},
        task::OUTDATED,
        task_name,
    },
    steps::{NodeContext, members, verify},
};

/// Defines `package_etcd_runs`.
const PACKAGE_ETCD: &str = include_str!("package_etcd.sh");

/// Makes a failure of `probe` count as a mistake once `path` exists. `path` must already be quoted
/// for the shell.
fn wrong_if_present(path: &str) -> ScriptBuilder {
    Script::builder()
        .line(format!("said=$(probe) || [ $? = {OUTDATED} ] && exit 0"))
        .line(format!(r#"[ ! -e {path} ] || mistake "$said""#))
        .line(r#"echo "$said"; exit 1"#)
}

pub(super) fn with_exact_probe(task: Task, node: &NodeContext<'_>, user: ShellUser<'_>) -> Task {
    // In this script, the function `probe` runs quorate's own probe of the task.
    let script = user.tags().line("probe() (").include(&task.probe.text).line(")");
    let tls_file =
        |path| Script::builder().var("file", path).include(include_str!("probe_tls_file.sh"));
    let key_owner = include_str!("probe_key_owner.sh");

    let probe = match (task.id.step, task.id.name.as_str()) {
        (Step::Certificates, task_name::DIRECTORY) => script.line("refuse_file /etc/etcd; probe"),
        (Step::Certificates, task_name::CA) => script.include(tls_file(CA)),
        // On a running member, this task replaces the key too.
        (Step::Certificates, task_name::CERTIFICATE) => script.include(tls_file(CERT)),
        (Step::Certificates, task_name::KEY) => {
            let is_copied =
                user.home().var("file", KEY).include(include_str!("key_from_download.sh"));
            script
                .subshell(&is_copied.build().text, ">/dev/null 2>&1 && echo '[handout]'")
                .include(tls_file(KEY))
                .include(key_owner)
        }
        (Step::Install, task_name::HOLD_BACK) => {
            script.include(PACKAGE_ETCD).include(include_str!("probe_held_back.sh"))
        }
        (Step::Install, task_name::PACKAGES) => script.include(include_str!("probe_packages.sh")),
        (Step::Install, task_name::RELEASE) => script.include(include_str!("probe_unmasked.sh")),
        (Step::Configure, task_name::DATA_DIR) => {
            let dir = quoted_data_dir(node.cluster);
            script.line(format!("refuse_file {dir}")).include(wrong_if_present(&dir))
        }
        (Step::Configure, task_name::KEY) => {
            script.var("file", KEY).include(include_str!("probe_key_access.sh")).include(key_owner)
        }
        // The etcdctl wrapper script is not part of the lesson, so an outdated one passes.
        (Step::Configure, task_name::ETCDCTL) => script.include(wrong_if_present(PROFILE)),
        (Step::Start, task_name::STARTED) => {
            script.include(PACKAGE_ETCD).include(include_str!("probe_started.sh"))
        }
        (Step::Start, task_name::ENABLED) => script.include(include_str!("probe_enabled.sh")),
        (Step::Start, task_name::READY) => {
            script.include(PACKAGE_ETCD).include(include_str!("probe_leader.sh"))
        }
        (Step::Members, name) if task_name::verb(name) == task_name::ADD => {
            let Some(prelude) = task.probe.text.strip_suffix(members::PROBE_ADDED) else {
                return task;
            };
            user.tags().include(prelude).include(include_str!("probe_added.sh"))
        }
        (Step::Verify, task_name::WRITTEN) => {
            script.var("key", verify::KEY).include(include_str!("probe_written.sh"))
        }
        _ => return task,
    };
    Task { probe: Script { text: probe.into(), ..task.probe }, ..task }
}
