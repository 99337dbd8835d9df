//! One idempotent change on one node, and the probe that it holds.

pub mod context;
pub mod move_aside;
pub mod script;

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use super::{
    LocalFile, NodeContext, Script, certificates, configure, install, install::drop_in, reconcile,
    reset, start, verify,
};
use crate::{
    cluster::{Digest, Etcd, MemberName},
    event::{Step, TaskId, TaskPlan},
};

/// How a probe exits if the node works as it is, and its change would only bring it up to date: `up`
/// makes that change, `check` does not ask for it.
pub const OUTDATED: i32 = 10;

/// Whether a probe that exits so has found nothing that a person would have to change.
#[must_use]
pub fn works(status: i32) -> bool {
    matches!(status, 0 | OUTDATED)
}

/// One idempotent change on one node. No secret is in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// Its id.
    pub id: TaskId,
    /// What it does, in a line.
    pub title: String,
    /// The probe: read-only; exit 0 means already so, and what it prints says what differs. See also
    /// [`OUTDATED`].
    pub holds: Script,
    /// The change.
    pub change: Script,
    /// How to take it back.
    pub undo: Option<Script>,
    /// Afterwards the node is surveyed again, since later tasks depend on what it found.
    pub learns: bool,
    /// The member that begins the same task first.
    pub after: Option<MemberName>,
}

impl Task {
    /// A task with neither undo nor lesson for the survey.
    #[must_use]
    pub fn new(step: Step, name: &str, title: &str, holds: Script, change: Script) -> Self {
        let id = TaskId::new(step, name);
        let title = title.to_owned();
        Self { id, title, holds, change, undo: None, learns: false, after: None }
    }

    /// The same, with a way back.
    #[must_use]
    pub fn undone_by(mut self, undo: impl Into<String>) -> Self {
        self.undo = Some(Script::new(undo));
        self
    }

    /// The same; the node is surveyed again after its change.
    #[must_use]
    pub fn and_learns(mut self) -> Self {
        self.learns = true;
        self
    }

    /// Lets another member begin the same task first.
    #[must_use]
    pub fn after(mut self, other: Option<MemberName>) -> Self {
        self.after = other;
        self
    }

    /// As it is shown and logged.
    #[must_use]
    pub fn plan(&self) -> TaskPlan {
        TaskPlan {
            id: self.id.clone(),
            title: self.title.clone(),
            holds: self.holds.text.clone(),
            change: self.change.text.clone(),
            undo: self.undo.as_ref().map(|u| u.text.clone()),
        }
    }
}

/// What is copied to a node. The certificates are public and stand in the texts; of the key only
/// size and digest are known here.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Material {
    /// The CA certificate, as it is written on the node.
    pub ca: String,
    /// The member's certificate, as it is written on the node.
    pub cert: String,
    /// The member's key.
    pub key: LocalFile,
    /// Which etcd it gets, and how that is set.
    pub etcd: Arc<Etcd>,
    /// The archives of a release that this computer sends, by architecture: `amd64`.
    pub archives: Arc<BTreeMap<String, LocalFile>>,
    /// Where clients have a CA of their own: that, and a client's pair for the node itself.
    pub client: Option<ClientMaterial>,
}

/// What a node needs to connect to an etcd whose clients have a CA of their own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientMaterial {
    /// The clients' CA certificate.
    pub ca: String,
    /// A client's certificate.
    pub cert: String,
    /// Its key.
    pub key: LocalFile,
}

impl Material {
    /// Stands in where `plan` has no files to read.
    #[must_use]
    pub fn assumed(path: PathBuf, etcd: Arc<Etcd>) -> Self {
        let name = "kubernetes-key.pem".to_owned();
        let key = LocalFile { path, name, bytes: 0, digest: Digest::of(b"") };
        let client = etcd.client_ca.is_some().then(|| ClientMaterial {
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

/// What a person does in that step on a node who does it by hand, in order.
#[must_use]
pub fn by_hand(step: Step, node: &NodeContext<'_>) -> Vec<Task> {
    if step == Step::Verify {
        return vec![verify::by_hand()];
    }
    // No lesson asks for the drop-in; the next `up` adds it.
    tasks(step, node).into_iter().filter(|task| task.id.name != drop_in::TASK).collect()
}

/// What a step consists of on a node, in order. Preflight and verify change nothing and have none.
#[must_use]
pub fn tasks(step: Step, node: &NodeContext<'_>) -> Vec<Task> {
    if let Some(stage) = &node.facts.stage {
        return reconcile::tasks(step, stage, node);
    }
    match step {
        // The engine hands out those of the others, one by one.
        Step::Preflight | Step::Members | Step::Verify | Step::Drill => Vec::new(),
        Step::Certificates => certificates::tasks(node),
        Step::Install => install::tasks(node),
        Step::Configure => configure::tasks(node),
        Step::Start => start::tasks(node),
        Step::Reset => reset::tasks(node),
    }
}
