//! The tasks of a step as a user does them by hand: one command each, and probes that check exactly
//! what the checklist says.
//!
//! On practice machines, quorate assists: it supplies starter files, and runs every task that has
//! no [`Task::command`] once the tasks before it are done.

mod probes;
mod starter;

use self::probes::{with_any_profile, with_exact_probe};
use crate::{
    event::Step,
    logic::{
        plan::{Change, ChangeKind},
        reconcile,
        script::{
            Script, Task,
            layout::{PROFILE, profile_is_managed},
            move_aside, task_name,
        },
        steps::{NodeContext, backup::restore, certificates, configure::etcdctl_profile, verify},
    },
};

/// Whether a user can do every part of this change by hand.
pub fn supports(change: &Change) -> bool {
    let is_taught = change.kind.joins()
        || matches!(change.kind, ChangeKind::Remove | ChangeKind::Promote | ChangeKind::Restore);
    is_taught && !change.nodes.is_empty()
}

/// Returns the tasks of `step`, in order.
pub fn tasks(step: Step, node: &NodeContext<'_>, is_assisted: bool) -> Vec<Task> {
    if step == Step::Verify {
        return vec![with_exact_probe(verify::manual_task(), node)];
    }
    let is_extra = |task: &Task| {
        [task_name::AFTER_BOOT, task_name::BACKUP_SCHEDULE, task_name::JOINED]
            .contains(&task.id.name.as_str())
    };
    let (extras, taught): (Vec<_>, Vec<_>) =
        reconcile::tasks(step, node).into_iter().partition(is_extra);
    let taught = taught.into_iter().map(|task| with_exact_probe(task, node));
    if is_assisted {
        let mut tasks: Vec<_> = taught.flat_map(|task| split(task, node)).chain(extras).collect();
        // Supply the starter files first, so that the user can do the tasks in any order.
        tasks.sort_by_key(|task| !task.id.name.ends_with(starter::SUFFIX));
        tasks
    } else {
        // The next `up` adds the extras.
        taught.collect()
    }
}

/// Supplies the files that the Certificates step copies, on a course's own (disposable) machines.
pub fn certificate_starters(node: &NodeContext<'_>) -> Vec<Task> {
    let taught = certificates::tasks(node);
    let starter = |supply: Task| {
        let copy = taught.iter().find(|task| task.id == supply.id)?;
        let probe = Script::builder()
            .subshell(&copy.probe.text, ">/dev/null 2>&1 && exit 0")
            .include(&supply.probe.text);
        let id = format!("{}{}", supply.id.name, starter::SUFFIX);
        let title = "Put a TLS file into /root";
        Some(Task::new(Step::Certificates, &id, title, probe.build(), supply.change))
    };
    certificates::starters(node).into_iter().filter_map(starter).collect()
}

/// Splits a task that needs more than one command into tasks that need at most one each.
fn split(task: Task, node: &NodeContext<'_>) -> Vec<Task> {
    let record = node.inputs.assignment.as_ref().and_then(|assignment| assignment.restore.as_ref());
    let snapshot = node.inputs.request.operation.snapshot();
    let is_plain_script =
        task.command.is_none() && task.change.upload.is_none() && task.change.inline_file.is_none();
    match (task.id.step, task.id.name.as_str(), record.zip(snapshot)) {
        (Step::Configure, task_name::SETTINGS, _) => starter::settings(task, node),
        (Step::Configure, task_name::ETCDCTL, _) => {
            let starter = starter::file(&task, "etcdctl.sh", &etcdctl_profile::profile(node));
            let mut wrapper = etcdctl_profile::task(node);
            let task = with_any_profile(wrapper.clone(), node);
            wrapper.id.name.push_str("-wrapper");
            // Exercises and later runs rely on quorate's profile.
            wrapper.change = Script::builder()
                .include(profile_is_managed())
                .include(format!("profile_is_managed || {}", move_aside::rename(PROFILE)))
                .include(&wrapper.change.text)
                .build();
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
                starter::file(&task, &file, &task.change.text),
                task.with_command(format!("sh {file}")),
            ]
        }
        _ => vec![task],
    }
}
