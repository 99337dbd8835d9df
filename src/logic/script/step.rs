//! The steps of a run, and the IDs of their tasks.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

/// A step of a run. [`Step::BOOTSTRAP`] lists those that set up a cluster, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Check every machine before changing any.
    Preflight,
    /// Change the member list of an existing cluster, on one of its members.
    Members,
    /// Copy the CA certificate, the certificate and its key.
    Certificates,
    /// Install etcd's packages without starting it.
    Install,
    /// Write `/etc/default/etcd`, and give the key to etcd.
    Configure,
    /// Start all members together.
    Start,
    /// Query every member, and check that they agree.
    Verify,
    /// Undo the other steps.
    Reset,
    /// Stop members on purpose, after a run.
    Drill,
}

impl Step {
    /// The six steps that set up a cluster.
    pub const BOOTSTRAP: [Self; 6] = [
        Self::Preflight,
        Self::Certificates,
        Self::Install,
        Self::Configure,
        Self::Start,
        Self::Verify,
    ];

    /// The ID in logs and files: `certificates`.
    #[must_use]
    pub fn id(self) -> &'static str {
        match self {
            Self::Preflight => "preflight",
            Self::Members => "members",
            Self::Certificates => "certificates",
            Self::Install => "install",
            Self::Configure => "configure",
            Self::Start => "start",
            Self::Verify => "verify",
            Self::Reset => "reset",
            Self::Drill => "drill",
        }
    }

    /// The title on screen: `Certificates`.
    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::Preflight => "Preflight",
            Self::Members => "Members",
            Self::Certificates => "Certificates",
            Self::Install => "Install",
            Self::Configure => "Configure",
            Self::Start => "Start",
            Self::Verify => "Verify",
            Self::Reset => "Reset",
            Self::Drill => "Drill",
        }
    }

    /// Whether nodes wait here until all of them have finished the step before.
    #[must_use]
    pub fn behind_barrier(self) -> bool {
        matches!(self, Self::Certificates | Self::Start | Self::Verify)
    }

    /// Whether the step consists of per-node tasks.
    #[must_use]
    pub fn has_tasks(self) -> bool {
        !matches!(self, Self::Preflight | Self::Members | Self::Verify | Self::Drill)
    }

    /// Whether the user can do the step by hand.
    #[must_use]
    pub fn can_be_manual(self) -> bool {
        self.has_tasks() || self == Self::Verify
    }

    /// The step after this one, when a cluster is set up.
    #[must_use]
    pub fn next(self) -> Option<Self> {
        let index = Self::BOOTSTRAP.iter().position(|s| *s == self)?;
        Self::BOOTSTRAP.get(index + 1).copied()
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.id())
    }
}

/// A task's name inside its step: `install.packages`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct TaskId {
    pub step: Step,
    pub name: String,
}

impl TaskId {
    #[must_use]
    pub fn new(step: Step, name: &str) -> Self {
        Self { step, name: name.to_owned() }
    }
}

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}.{}", self.step.id(), self.name))
    }
}

/// An invalid task ID. The message follows the words "the task ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is none; install.packages would be one")]
pub struct TaskIdError(String);

impl FromStr for TaskId {
    type Err = TaskIdError;

    fn from_str(text: &str) -> Result<Self, TaskIdError> {
        let error = || TaskIdError(text.to_owned());
        let (step, name) = text.split_once('.').ok_or_else(error)?;
        let all = Step::BOOTSTRAP.into_iter().chain([Step::Members, Step::Reset, Step::Drill]);
        let step = all.into_iter().find(|s| s.id() == step).ok_or_else(error)?;
        Ok(Self::new(step, name))
    }
}

impl TryFrom<String> for TaskId {
    type Error = TaskIdError;

    fn try_from(text: String) -> Result<Self, TaskIdError> {
        text.parse()
    }
}

impl From<TaskId> for String {
    fn from(id: TaskId) -> Self {
        id.to_string()
    }
}
