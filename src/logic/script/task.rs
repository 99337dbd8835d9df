//! Tasks: idempotent changes to a node, each with a probe that checks whether it is done.

use serde::{Deserialize, Serialize};

use super::{Script, Step, TaskId};
use crate::cluster::{Member, MemberName};

/// A probe's exit status if the node works but is not up to date. `up` applies the change, and
/// `check` does not require it.
pub const OUTDATED: i32 = 10;

/// Whether a probe's exit status means that the node needs no repair.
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
    /// The command that a user types to do the task by hand. It uses only double quotes, so that it
    /// can be wrapped at any point.
    pub command: Option<String>,
    /// The command that the progress page shows, if not `command`. It is never run, so it can leave
    /// out details, such as the content of a file.
    pub caption: Option<String>,
    /// Whether to survey the node again after the change, because later tasks depend on the result.
    pub resurvey: bool,
    /// Another member that must begin the same task before this node does.
    pub after: Option<MemberName>,
    /// The survey has seen everything that the probe checks, and it passes. Right after that
    /// survey, the probe is skipped.
    pub passed_in_survey: bool,
    /// The change needs apt's lock, and the survey has not shown that it is unnecessary.
    pub locks_apt: bool,
    /// A former member, on whose machine the scripts run instead. If that machine is unreachable or
    /// a script fails there, the run warns and continues.
    pub former_member: Option<Box<Member>>,
    /// What the change does to the node's member, if it starts or stops it.
    pub transition: Option<Transition>,
}

/// A change in a member's state that quorate causes, and so knows without asking the member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Transition {
    /// The member starts or restarts. Logged when the task begins.
    Starting,
    /// The member stops, until a later task starts it. Logged when the task begins.
    Stopping,
    /// The member has stopped for good. Logged when the task has succeeded.
    Retired,
}

/// A task as it is shown, run and exported.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TaskPlan {
    pub id: TaskId,
    /// A one-line description.
    pub title: String,
    /// The probe script. Exit status 0 means that no change is needed.
    #[serde(rename = "holds")]
    pub probe: String,
    /// The script that makes the change.
    pub change: String,
    /// The script that reverts the change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<String>,
}

impl TaskPlan {
    /// Frees their memory.
    pub fn drop_scripts(&mut self) {
        (self.probe, self.change, self.undo) = Default::default();
    }
}

impl Task {
    /// Creates a task with no undo script and no follow-up survey.
    pub fn new(step: Step, name: &str, title: &str, probe: Script, change: Script) -> Self {
        let id = TaskId::new(step, name);
        let title = title.to_owned();
        Self {
            id,
            title,
            probe,
            change,
            undo: None,
            command: None,
            caption: None,
            resurvey: false,
            after: None,
            passed_in_survey: false,
            locks_apt: false,
            former_member: None,
            transition: None,
        }
    }

    /// Adds an undo script.
    #[must_use]
    pub fn with_undo(self, undo: impl Into<String>) -> Self {
        self.with_undo_script(Script::new(undo))
    }

    /// Like [`Self::with_undo`], for a script with a timeout of its own.
    #[must_use]
    pub fn with_undo_script(mut self, undo: Script) -> Self {
        self.undo = Some(undo);
        self
    }

    /// Adds the command for doing the task by hand.
    #[must_use]
    pub fn with_command(mut self, command: impl Into<String>) -> Self {
        self.command = Some(command.into());
        self
    }

    /// Adds the command that the progress page shows.
    #[must_use]
    pub fn with_caption(mut self, command: impl Into<String>) -> Self {
        self.caption = Some(command.into());
        self
    }

    /// Records that the change starts or stops the member.
    #[must_use]
    pub fn with_transition(mut self, transition: Transition) -> Self {
        self.transition = Some(transition);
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

    /// Records whether the survey has already shown that the probe would pass.
    #[must_use]
    pub fn passed_in_survey(mut self, passed: bool) -> Self {
        self.passed_in_survey = passed;
        self
    }

    /// Records whether the change is going to run apt or dpkg, and so has to wait for their lock.
    #[must_use]
    pub fn locks_apt(mut self, locks: bool) -> Self {
        self.locks_apt = locks;
        self
    }

    /// Returns the form of the task that is displayed and logged.
    pub fn plan(&self) -> TaskPlan {
        TaskPlan {
            id: self.id.clone(),
            title: self.title.clone(),
            probe: self.probe.text.clone(),
            change: self.change.text.clone(),
            undo: self.undo.as_ref().map(|u| u.text.clone()),
        }
    }
}
