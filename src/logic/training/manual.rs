//! The tasks of a step as a user does them by hand: one command each, and probes that check exactly
//! what the checklist says.
//!
//! On practice machines, quorate assists: it supplies starter files, and runs every task that has
//! no [`Task::command`] once the tasks before it are done.

use crate::{
    cluster::Digest,
    event::Step,
    logic::{
        plan::{Change, ChangeKind},
        reconcile,
        script::{
            Script, Task,
            layout::{ENV_FILE, PROFILE},
            task::OUTDATED,
            task_name,
        },
        steps::{
            NodeContext,
            backup::restore,
            configure::{env_file, etcdctl_profile},
            files::cat,
            verify,
        },
        survey::settings::READ_SETTINGS,
    },
};

/// The lab's name for the settings file before it is moved into place.
const SETTINGS_STARTER: &str = "etcd.default";
/// Ends the name of a task that supplies a starter file.
const STARTER_SUFFIX: &str = "-starter";

/// Whether a user can do every part of this change by hand.
#[must_use]
pub fn supports(change: &Change) -> bool {
    let is_taught = change.kind.joins()
        || matches!(change.kind, ChangeKind::Remove | ChangeKind::Promote | ChangeKind::Restore);
    is_taught && !change.nodes.is_empty()
}

/// Returns the tasks of `step`, in order.
#[must_use]
pub fn tasks(step: Step, node: &NodeContext<'_>, is_assisted: bool) -> Vec<Task> {
    if step == Step::Verify {
        return vec![verify::manual_task()];
    }
    let is_extra = |task: &Task| {
        [task_name::AFTER_BOOT, task_name::BACKUP_SCHEDULE, task_name::JOINED]
            .contains(&task.id.name.as_str())
    };
    let (extras, taught): (Vec<_>, Vec<_>) =
        reconcile::tasks(step, node).into_iter().partition(is_extra);
    let taught = taught.into_iter().map(with_exact_probe);
    if is_assisted {
        let mut tasks: Vec<_> = taught.flat_map(|task| split(task, node)).chain(extras).collect();
        // The user can then do the tasks in any order.
        tasks.sort_by_key(|task| !task.id.name.ends_with(STARTER_SUFFIX));
        tasks
    } else {
        // The next `up` adds the extras.
        taught.collect()
    }
}

/// quorate's probe asks whether a task can be skipped. A tick claims more.
fn with_exact_probe(task: Task) -> Task {
    let probe = match (task.id.step, task.id.name.as_str()) {
        (Step::Install, task_name::HOLD_BACK) => Script::builder()
            .line(r#"[ "$(systemctl show etcd -p MainPID)" = MainPID=0 ] || { echo 'etcd is running, alone and without TLS'; exit 1; }"#)
            .include(&task.probe.text),
        // The unit stays active when the quorum is lost.
        (Step::Start, task_name::READY) => Script::builder()
            .include(&task.probe.text)
            .line(format!(". {PROFILE}"))
            .line(r#"etcdctl endpoint status -w fields 2>/dev/null | grep -q '^"Leader" : [1-9]' || { echo 'etcd has no leader'; exit 1; }"#),
        // The wrapper for scripts is not part of the lesson.
        (Step::Configure, task_name::ETCDCTL) => Script::builder()
            .subshell(&task.probe.text, format!("|| [ $? = {OUTDATED} ]")),
        _ => return task,
    };
    Task { probe: probe.build(), ..task }
}

/// Replaces a task that needs more than one command.
fn split(task: Task, node: &NodeContext<'_>) -> Vec<Task> {
    let record = node.inputs.assignment.as_ref().and_then(|own| own.restore.as_ref());
    let snapshot = node.inputs.request.operation.snapshot();
    let is_plain_script =
        task.command.is_none() && task.change.upload.is_none() && task.change.inline_file.is_none();
    match (task.id.step, task.id.name.as_str(), record.zip(snapshot)) {
        (Step::Configure, task_name::SETTINGS, _) => settings(task, node),
        (Step::Configure, task_name::ETCDCTL, _) => {
            let starter = starter_file(&task, "etcdctl.sh", &etcdctl_profile::profile(node));
            let mut wrapper = etcdctl_profile::task(node);
            wrapper.id.name.push_str("-wrapper");
            vec![starter, task.with_command(format!("mv etcdctl.sh {PROFILE}")), wrapper]
        }
        (Step::Configure, task_name::RESTORE, Some((record, snapshot))) => {
            restore::manual::stage(node, record, snapshot)
        }
        (Step::Configure, task_name::REPLACE_DATA, Some((record, _))) => {
            restore::manual::replace_data(node, record, task)
        }
        (Step::Install, name, _) if is_plain_script => {
            let file = format!("{name}.sh");
            vec![
                starter_file(&task, &file, &task.change.text),
                task.with_command(format!("sh {file}")),
            ]
        }
        _ => vec![task],
    }
}

/// Puts a file for `task` into root's home, where the user's shell opens. The user's edits stay.
fn starter_file(task: &Task, name: &str, content: &str) -> Task {
    let variables = Script::builder()
        .var("file", format!("/root/{name}"))
        .var("stamp", format!("/root/.{name}.sha256"))
        .var("sha256", Digest::of(content.as_bytes()));
    let probe = Script::builder()
        .subshell(&task.probe.text, ">/dev/null 2>&1 && exit 0")
        .include(variables.clone())
        .line(r#"[ -e "$file" ] && grep -qsx "$sha256" "$stamp""#);
    let change = variables
        .line("set -e")
        .include(cat(content, r#""$file""#))
        .line(r#"chmod 0644 "$file""#)
        .line(r#"echo "$sha256" >"$stamp""#);
    let (id, title) =
        (format!("{}{STARTER_SUFFIX}", task.id.name), format!("Put {name} into /root"));
    Task::new(task.id.step, &id, &title, probe.build(), change.build())
}

/// The settings file with blanks for what differs between members, and between a setup and a join.
fn settings(task: Task, node: &NodeContext<'_>) -> Vec<Task> {
    let content = env_file::content(node);
    let (name, address) = (node.member.name.as_str(), node.member.address.to_string());
    let is_new = content.contains(r#"ETCD_INITIAL_CLUSTER_STATE="new""#);
    let state = if is_new { "new" } else { "existing" };
    let with_blank = |line: &str| match line.split_once('=') {
        Some((key @ "ETCD_NAME", _)) => format!("{key}=\"__NAME__\"\n"),
        Some((key @ "ETCD_INITIAL_CLUSTER_STATE", _)) => format!("{key}=\"__STATE__\"\n"),
        Some((key, _)) if key.ends_with("_URLS") => line.replace(&address, "__IP__") + "\n",
        _ => format!("{line}\n"),
    };
    let starter: String = content.lines().map(with_blank).collect();
    let probe = Script::builder()
        .subshell(&task.probe.text, ">/dev/null 2>&1 && exit 0")
        .include(env_file::compare_function(node, &[]))
        .include(READ_SETTINGS)
        .var("file", format!("/root/{SETTINGS_STARTER}"))
        .include(include_str!("manual/probe_blanks.sh"));
    let command = format!(
        r#"sed -i "s/__NAME__/{name}/; s/__IP__/{address}/; s/__STATE__/{state}/" {SETTINGS_STARTER}"#
    );
    let change = Script::new(format!("{command}\n"));
    let fill =
        Task::new(Step::Configure, task_name::BLANKS, "Fill in the blanks", probe.build(), change);
    vec![
        starter_file(&task, SETTINGS_STARTER, &starter),
        fill.with_command(command),
        task.with_command(format!("mv {SETTINGS_STARTER} {ENV_FILE}")),
    ]
}
