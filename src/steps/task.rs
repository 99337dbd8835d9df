//! Tasks: idempotent changes to a node, each with a probe that checks whether it is done.

pub mod context;
pub mod inputs;
pub mod move_aside;
pub mod script;

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use super::{
    LocalFile, NodeContext, Script, backup::schedule, certificates, configure, install,
    install::drop_in, reconcile, reset, start, verify,
};
use crate::{
    cluster::{Digest, Etcd, MemberName},
    event::{Step, TaskId, TaskPlan},
};

/// A probe's exit status if the node works but is not up to date. `up` applies the change, and
/// `check` does not require it.
pub const OUTDATED: i32 = 10;

/// Whether a probe's exit status means that the node needs no repair.
#[must_use]
pub fn probe_passed(status: i32) -> bool {
    matches!(status, 0 | OUTDATED)
}

/// One idempotent change on one node. Contains no secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    pub id: TaskId,
    /// A one-line description for the user.
    pub title: String,
    /// A read-only script that exits with 0 if the task is done, and otherwise prints the
    /// difference. See also [`OUTDATED`].
    pub probe: Script,
    pub change: Script,
    pub undo: Option<Script>,
    /// Whether to survey the node again after the change, because later tasks depend on the result.
    pub resurvey: bool,
    /// The member that begins the same task first.
    pub after: Option<MemberName>,
}

impl Task {
    /// Creates a task with no undo script and no follow-up survey.
    #[must_use]
    pub fn new(step: Step, name: &str, title: &str, probe: Script, change: Script) -> Self {
        let id = TaskId::new(step, name);
        let title = title.to_owned();
        Self { id, title, probe, change, undo: None, resurvey: false, after: None }
    }

    /// Adds an undo script.
    #[must_use]
    pub fn with_undo(mut self, undo: impl Into<String>) -> Self {
        self.undo = Some(Script::new(undo));
        self
    }

    /// Requests a new survey of the node after the change.
    #[must_use]
    pub fn with_resurvey(mut self) -> Self {
        self.resurvey = true;
        self
    }

    /// Lets another member begin the same task first.
    #[must_use]
    pub fn after(mut self, other: Option<MemberName>) -> Self {
        self.after = other;
        self
    }

    /// Returns the form of the task that is displayed and logged.
    #[must_use]
    pub fn plan(&self) -> TaskPlan {
        TaskPlan {
            id: self.id.clone(),
            title: self.title.clone(),
            holds: self.probe.text.clone(),
            change: self.change.text.clone(),
            undo: self.undo.as_ref().map(|u| u.text.clone()),
        }
    }
}

/// The files to copy to a node. Certificates are public and embedded in the scripts. Keys are
/// represented only by their path, size and digest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeFiles {
    /// The CA certificate, as it is written on the node.
    pub ca: String,
    /// The member's certificate, as it is written on the node.
    pub cert: String,
    /// The member's key.
    pub key: LocalFile,
    /// The etcd version and settings from the cluster file.
    pub etcd: Arc<Etcd>,
    /// The release archives to upload, by architecture (such as `amd64`).
    pub archives: Arc<BTreeMap<String, LocalFile>>,
    /// Present if clients have a separate CA.
    pub client: Option<ClientFiles>,
}

/// The files that a node needs to connect to etcd when clients have a separate CA.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientFiles {
    /// The clients' CA certificate.
    pub ca: String,
    /// The client certificate that the node itself uses.
    pub cert: String,
    pub key: LocalFile,
}

impl NodeFiles {
    /// Returns placeholders, for a `plan` that has no certificates to read yet.
    #[must_use]
    pub fn placeholder(path: PathBuf, etcd: Arc<Etcd>) -> Self {
        let name = "kubernetes-key.pem".to_owned();
        let key = LocalFile { path, name, bytes: 0, digest: Digest::of(b"") };
        let client = etcd.client_ca.is_some().then(|| ClientFiles {
            ca: "(client-ca.pem)\n".to_owned(),
            cert: "(client.pem)\n".to_owned(),
            key: LocalFile { name: "client-key.pem".to_owned(), ..key.clone() },
        });
        Self {
            ca: "(ca.pem)\n".to_owned(),
            cert: "(kubernetes.pem)\n".to_owned(),
            key,
            etcd,
            archives: Arc::default(),
            client,
        }
    }
}

/// Returns the tasks for a user who performs the step by hand, in order.
#[must_use]
pub fn manual_tasks(step: Step, node: &NodeContext<'_>) -> Vec<Task> {
    if step == Step::Verify {
        return vec![verify::manual_task()];
    }
    // No lesson asks for these; the next `up` adds them.
    let skipped = [drop_in::TASK_NAME, schedule::TASK_NAME];
    tasks(step, node).into_iter().filter(|task| !skipped.contains(&task.id.name.as_str())).collect()
}

/// Returns a step's tasks for a node, in order. Preflight and verify have none.
#[must_use]
pub fn tasks(step: Step, node: &NodeContext<'_>) -> Vec<Task> {
    if let Some(stage) = &node.inputs.stage {
        return reconcile::tasks(step, stage, node);
    }
    match step {
        // The engine schedules membership and drill tasks individually.
        Step::Preflight | Step::Members | Step::Verify | Step::Drill => Vec::new(),
        Step::Certificates => certificates::tasks(node),
        Step::Install => install::tasks(node),
        Step::Configure => configure::tasks(node),
        Step::Start => start::tasks(node),
        Step::Reset => reset::tasks(node),
    }
}
