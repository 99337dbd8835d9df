//! The probes for the checklist of a step that is done by hand. A task's usual probe only decides
//! whether quorate can skip the task. These are stricter: a ticked item must be exactly right, and
//! a mistake has to be told apart from a task that is not done yet.

use crate::{
    event::Step,
    logic::{
        script::{
            Script, ScriptBuilder, Task,
            layout::{CA, CERT, KEY, PROFILE, quoted_data_dir},
            task::OUTDATED,
            task_name,
        },
        steps::{NodeContext, members, verify},
    },
};

/// Defines `mistake`, whose output [`Feedback`](crate::logic::training::feedback::Feedback) reads.
pub(super) const TAGS: &str = include_str!("tags.sh");

/// Starts a script in which the function `probe` runs quorate's own probe of `task`.
fn wrap_probe(task: &Task) -> ScriptBuilder {
    Script::builder().include(TAGS).line("probe() (").include(&task.probe.text).line(")")
}

/// Wraps the probe of `task` so that its failure counts as a mistake once `path` exists. `path`
/// must already be quoted for the shell.
fn wrong_if_present(task: &Task, path: &str) -> ScriptBuilder {
    wrap_probe(task)
        .line(format!("said=$(probe) || [ $? = {OUTDATED} ] && exit 0"))
        .line(format!(r#"[ ! -e {path} ] || mistake "$said""#))
        .line(r#"echo "$said"; exit 1"#)
}

/// Accepts any profile with which etcdctl reaches the cluster.
pub(super) fn with_any_profile(task: Task, node: &NodeContext<'_>) -> Task {
    let [cert, key] = node.client_pair();
    let urls: Vec<_> =
        node.cluster.members.iter().map(|member| member.address.client_url()).collect();
    let probe = wrap_probe(&task)
        .var("outdated", OUTDATED)
        .var("profile", PROFILE)
        .var("ca", CA)
        .var("cert", cert)
        .var("key", key)
        .var("urls", urls.join(" "))
        .include(include_str!("probe_profile.sh"));
    Task { probe: probe.build(), ..task }
}

pub(super) fn with_exact_probe(task: Task, node: &NodeContext<'_>) -> Task {
    let tls_file =
        |path| wrap_probe(&task).var("file", path).include(include_str!("probe_tls_file.sh"));
    let key_owner = include_str!("probe_key_owner.sh");
    let probe = match (task.id.step, task.id.name.as_str()) {
        (Step::Certificates, task_name::CA) => tls_file(CA),
        // On a running member, this task replaces the key too.
        (Step::Certificates, task_name::CERTIFICATE) => tls_file(CERT),
        (Step::Certificates, task_name::KEY) => tls_file(KEY).include(key_owner),
        (Step::Install, task_name::HOLD_BACK) => {
            wrap_probe(&task).include(include_str!("probe_held_back.sh"))
        }
        (Step::Install, task_name::RELEASE) => {
            wrap_probe(&task).include(include_str!("probe_unmasked.sh"))
        }
        (Step::Configure, task_name::DATA_DIR) => {
            wrong_if_present(&task, &quoted_data_dir(node.cluster))
        }
        (Step::Configure, task_name::KEY) => {
            let access = include_str!("probe_key_access.sh");
            wrap_probe(&task).var("file", KEY).include(access).include(key_owner)
        }
        // The etcdctl wrapper script is not part of the lesson, so an outdated one passes.
        (Step::Configure, task_name::ETCDCTL) => wrong_if_present(&task, PROFILE),
        (Step::Start, task_name::ENABLED) => {
            wrap_probe(&task).include(include_str!("probe_enabled.sh"))
        }
        // The unit stays active when the quorum is lost, so also check that etcd has a leader.
        (Step::Start, task_name::READY) => Script::builder()
            .include(&task.probe.text)
            .line(format!(". {PROFILE}"))
            .line(r#"etcdctl endpoint status -w fields 2>/dev/null | grep -q '^"Leader" : [1-9]' || { echo 'etcd has no leader'; exit 1; }"#),
        (Step::Members, name) if task_name::verb(name) == task_name::ADD => {
            let Some(prelude) = task.probe.text.strip_suffix(members::PROBE_ADDED) else {
                return task;
            };
            Script::builder().include(TAGS).include(prelude).include(include_str!("probe_added.sh"))
        }
        (Step::Verify, task_name::WRITTEN) => {
            wrap_probe(&task).var("key", verify::KEY).include(include_str!("probe_written.sh"))
        }
        _ => return task,
    };
    Task { probe: Script { text: probe.into(), ..task.probe }, ..task }
}
