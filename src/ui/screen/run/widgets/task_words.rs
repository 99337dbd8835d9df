//! What a node is doing, in the few words that fit into a step's panel.

use crate::{
    base::units,
    logic::{
        record::{TaskOutcome, UploadProgress},
        run_view::node::{NodeState, TaskState},
        script::{Step, TaskId, task_name},
    },
    ui::screen::{frame::Context, kit::text},
};

/// How apt's progress messages begin in the C locale, and the words for them.
const APT_STAGES: [(&str, &str); 7] = [
    ("Retrieving file ", "downloading"),
    ("Preparing to configure ", "preparing"),
    ("Preparing ", "preparing"),
    ("Unpacking ", "unpacking"),
    ("Installing ", "unpacking"),
    ("Configuring ", "setting up"),
    ("Installed ", "installed"),
];
/// How the lines begin in which apt and dpkg tell what they are working on.
const APT_OUTPUT: [&str; 8] = [
    "Get:",
    "Hit:",
    "Fetched ",
    "Waiting for ",
    "E: Could not get lock",
    "Preparing to unpack ",
    "Unpacking ",
    "Setting up ",
];

/// Whether the panels leave the task out: a student's starter file, or an internal task of a setup.
/// On a running cluster, an internal task can be the very change that the user has confirmed.
pub(crate) fn is_hidden(cx: &Context, task: &TaskState) -> bool {
    let name = task.plan.id.name.as_str();
    let is_internal = task_name::is_internal(name) && cx.run.changes.is_empty();
    let needs_attention =
        matches!(task.outcome, Some((TaskOutcome::Failed { .. } | TaskOutcome::Differs { .. }, _)));
    (is_internal || name.ends_with(task_name::STARTER_SUFFIX)) && !needs_attention
}

/// The most exact description of the running task that fits into `width`.
pub(crate) fn activity(cx: &Context, node: &NodeState, width: usize) -> Option<String> {
    let task = node.tasks.iter().find(|task| task.running && !is_hidden(cx, task))?;
    let general = of_task(&task.plan.id).map(str::to_owned);
    let verb = general.as_deref().and_then(|words| words.split(' ').next()).map(str::to_owned);
    [reported(cx, node), general, verb]
        .into_iter()
        .flatten()
        .find(|words| text::width(words) <= width)
}

/// The progress of apt or of an upload, while it lasts.
pub(crate) fn reported(cx: &Context, node: &NodeState) -> Option<String> {
    let (_, message) = node.progress.as_ref().filter(|(percent, _)| *percent < 100)?;
    if let Some(UploadProgress { sent, .. }) =
        cx.run.activities.of(&node.plan.name).and_then(|task| task.upload)
    {
        return Some(format!("uploading, {}", units::bytes(sent)));
    }
    if message == "Running dpkg" {
        return Some("running dpkg".to_owned());
    }

    APT_STAGES.iter().find_map(|(start, verb)| {
        let subject = message.strip_prefix(start)?.split(" (").next()?;
        Some(format!("{verb} {subject}"))
    })
}

/// A line of an installation's output, if it tells what is being worked on. The others look
/// alarming even when all is well: the package complains that its unit is masked.
pub(crate) fn installer_line(line: &str) -> Option<String> {
    let is_progress = APT_OUTPUT.iter().any(|start| line.starts_with(start));
    is_progress.then(|| line.trim_end().trim_end_matches(" ...").replace(".../", ""))
}

fn of_task(task: &TaskId) -> Option<&'static str> {
    Some(match (task.step, task.name.as_str()) {
        (Step::Reset, _) => return None,
        (Step::Certificates, task_name::DIRECTORY) => "creating /etc/etcd",
        (Step::Certificates, _) => "copying the files",
        (_, task_name::AFTER_BOOT | task_name::UNIT) => "writing the unit",
        (_, task_name::HOLD_BACK) => "masking etcd",
        (_, task_name::LISTS) => "updating the lists",
        (_, task_name::PACKAGES | task_name::CA_CERTIFICATES) => "running apt-get",
        (_, task_name::RELEASE) => "unmasking etcd",
        (_, task_name::UNPACK) => "unpacking the release",
        (_, task_name::USER) => "creating the user",
        (_, task_name::CURRENT) => "linking the programs",
        (_, task_name::PIN) => "pinning the package",
        (_, task_name::DATA_DIR) => "creating a directory",
        (_, task_name::KEY) => "setting permissions",
        (_, task_name::SETTINGS | task_name::JOINED) => "writing the settings",
        (_, task_name::ETCDCTL) => "configuring etcdctl",
        (_, task_name::BACKUP_SCHEDULE) => "scheduling backups",
        (_, task_name::FIREWALL) => "opening the firewall",
        (_, task_name::LOADED) => "reloading systemd",
        (_, task_name::STARTED) => "launching etcd",
        (_, task_name::ENABLED) => "enabling it at boot",
        (_, task_name::READY) => "waiting for a quorum",
        _ => return None,
    })
}
