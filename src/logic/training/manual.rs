//! The tasks of a step as a user does them by hand: one command each, and probes that check exactly
//! what the checklist says.
//!
//! quorate finishes the node: it runs its own tasks once the tasks before them are done.

mod early_start;
mod probes;
mod starter;
mod tls_files;
mod user;

use self::probes::with_exact_probe;
pub use self::user::ShellUser;
use crate::{
    cluster::Cluster,
    logic::{
        plan::{Change, ChangeKind},
        reconcile,
        script::{
            Script, Step, Task,
            layout::{PROFILE, profile_is_managed},
            move_aside, task_name,
        },
        steps::{NodeContext, backup::restore, configure::etcdctl_profile, setup_tasks, verify},
    },
};

/// What quorate does itself in a step by hand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Assistance {
    /// Nothing: the step is only checked.
    None,
    /// The tasks that no lesson teaches; see [`task_name::is_extra`].
    Extras,
    /// Starter files, and every task that has no [`Task::command`].
    Lab,
}

/// Whether a user can do every part of this change by hand.
pub fn supports(change: &Change) -> bool {
    let is_taught = change.kind.joins()
        || matches!(change.kind, ChangeKind::Remove | ChangeKind::Promote | ChangeKind::Restore);
    is_taught && !change.nodes.is_empty()
}

/// Returns a quick script whose output changes when a user does a task of a setup.
pub fn fingerprint(cluster: &Cluster) -> Script {
    let script = Script::builder().var("data", cluster.data_dir.display());
    script.include(include_str!("manual/fingerprint.sh")).build()
}

/// Like [`fingerprint`], for everything that the checklist of a setup reads.
pub fn checklist_fingerprint(cluster: &Cluster, user: ShellUser<'_>) -> Script {
    Script::builder()
        .var("data", cluster.data_dir.display())
        .var("user", user.0)
        .var("starter", starter::SETTINGS)
        .include(include_str!("manual/checklist_paths.sh"))
        .include(include_str!("manual/fingerprint.sh"))
        .build()
}

/// Whether the output of a fingerprint shows an etcd that is still starting.
pub fn is_starting(fingerprint: &str) -> bool {
    fingerprint.lines().any(|line| line == "ActiveState=activating")
}

/// The tasks that quorate would run itself, in a setup or in a change to an existing cluster.
pub fn automatic_tasks(step: Step, node: &NodeContext<'_>) -> Vec<Task> {
    match &node.inputs.assignment {
        None => setup_tasks(step, node),
        Some(assignment) => reconcile::assigned_tasks(step, assignment, node),
    }
}

/// Returns the tasks of `step`, in order.
pub fn tasks(
    step: Step,
    node: &NodeContext<'_>,
    assistance: Assistance,
    user: ShellUser<'_>,
) -> Vec<Task> {
    let all = if step == Step::Verify {
        vec![verify::manual_task()]
    } else {
        automatic_tasks(step, node)
    };
    let (mut extras, taught): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|task| task_name::is_extra(&task.id.name));
    let mut tasks: Vec<_> =
        taught.into_iter().map(|task| user.with_sudo(with_exact_probe(task, node, user))).collect();

    if assistance != Assistance::Lab {
        for task in tasks.iter_mut().filter(|task| task.command.is_none()) {
            task.change.text = user.typed_script(std::mem::take(&mut task.change.text));
        }
    } else if step == Step::Certificates {
        tasks = tls_files::assist(tasks, node, user);
    } else {
        tasks = tasks.into_iter().flat_map(|task| split(task, node, user)).collect();
        // Supply the starter files first, so that the user can do the tasks in any order.
        tasks.sort_by_key(|task| !task.id.name.ends_with(task_name::STARTER_SUFFIX));
    }

    if assistance == Assistance::Lab && node.inputs.assignment.is_none() {
        // As in the handout. After a start that waits, the user could not type the other command.
        let position = |name| tasks.iter().position(|task| task.id.name == name);
        if let Some((start, enable)) =
            position(task_name::STARTED).zip(position(task_name::ENABLED))
        {
            tasks.swap(start, enable);
        }
        early_start::add_check(&mut tasks, node, user);
        if let Some(drop_in) = extras.iter_mut().find(|task| task.id.name == task_name::AFTER_BOOT)
        {
            drop_in.change.text.push_str(include_str!("manual/reload_if_configured.sh"));
        }
    }
    if assistance != Assistance::None {
        tasks.extend(extras);
    }
    tasks
}

/// Splits a task that needs more than one command into tasks that need at most one each.
fn split(task: Task, node: &NodeContext<'_>, user: ShellUser<'_>) -> Vec<Task> {
    let record = node.inputs.assignment.as_ref().and_then(|assignment| assignment.restore.as_ref());
    let snapshot = node.inputs.request.operation.snapshot();
    let is_plain_script = task.command.is_none()
        && task.change.upload.is_none()
        && task.change.inline_file.is_none()
        && task.change.mirror_login.is_none();

    match (task.id.step, task.id.name.as_str(), record.zip(snapshot)) {
        (Step::Configure, task_name::SETTINGS, _) => starter::settings(task, node, user),
        (Step::Configure, task_name::ETCDCTL, _) => vec![replace_profile(node)],
        (Step::Configure, task_name::RESTORE, Some((record, snapshot))) => {
            restore::manual::stage(node, record, snapshot)
        }
        (Step::Configure, task_name::REPLACE_DATA, Some((record, _))) => {
            restore::manual::replace_data(node, record, task)
        }
        // As in the handout, so that the student sees a later start release this one.
        (Step::Start, task_name::STARTED, _) if node.inputs.assignment.is_none() => {
            vec![task.with_command(format!("{}systemctl start etcd", user.sudo()))]
        }
        (Step::Install, name, _) if is_plain_script => {
            let file = format!("quorate-{name}.sh");
            vec![
                starter::file(&task, &file, &task.change.text, user),
                task.with_command(format!("{}sh {file}", user.sudo())),
            ]
        }
        _ => vec![task],
    }
}

/// Moves the user's own etcdctl profile aside, because exercises and later runs rely on quorate's.
fn replace_profile(node: &NodeContext<'_>) -> Task {
    let mut task = etcdctl_profile::task(node);
    task.change = Script::builder()
        .include(profile_is_managed())
        .include(format!("profile_is_managed || {}", move_aside::rename(PROFILE)))
        .include(&task.change.text)
        .build();
    task
}
