//! Everything that can happen in a run.
//!
//! Logs store these events, and programs read them from `--json`. So variants and fields can be
//! added, but their names in JSON never change.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{
    By, FileChange, Hint, Observation, PageView, RunOutcome, RunStarted, StepOutcome, TaskOutcome,
    drill::DrillEvent,
    exercise::ExerciseEvent,
    guidance::{ManualMode, Pause},
    mistake::Mistake,
    prediction::PredictionEvent,
    release_note::ReleaseNote,
    shell::ShellScreen,
    wizard::WizardAnswers,
};
use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Finding},
        script::{Step, TaskId, TaskPlan, Transition},
        status::Status,
        steps::install::remedy::Remedy,
    },
};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
pub enum Event {
    /// Always a run's first event. Later runs in the same log keep the first one's clock and `at`.
    RunStarted(Box<RunStarted>),
    /// An SSH connection attempt started.
    Connecting {
        node: MemberName,
    },
    /// The SSH login succeeded.
    Connected {
        node: MemberName,
        user: String,
        /// How scripts get root access: `root`, `sudo` or `sudo with a password`.
        root: String,
        /// The SSH destination.
        host: String,
        took_ms: u64,
    },
    /// The connection to a node was lost.
    Lost {
        node: MemberName,
        reason: String,
        /// Whether quorate will try to reconnect.
        #[serde(rename = "again")]
        will_retry: bool,
    },
    /// Waiting for another run to release the node's lock.
    Waiting {
        node: MemberName,
        /// A phrase about the lock's owner, shown after the node's name.
        #[serde(rename = "doing")]
        activity: String,
    },
    /// The plan was assigned its number, which ties a review to this exact plan.
    Numbered {
        /// The number as `quorate plan` prints it: `7f3a-19c2`.
        plan: String,
        /// The plan as text, for a ticket.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        text: String,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        files: Vec<FileChange>,
    },
    /// After the plan's number, or after the preflight of a check.
    ReleaseNotes {
        notes: Vec<ReleaseNote>,
    },
    /// The tasks of a setup that has not started. Logged only if the user asks to see them.
    SetupScripts {
        tasks: Vec<(MemberName, TaskPlan)>,
        /// What a user would type instead, on each node.
        #[serde(default)]
        commands: BTreeMap<MemberName, Vec<String>>,
    },
    /// Preflight has found that the file's cluster does not exist yet, whatever else runs on its
    /// nodes.
    NoCluster,
    /// All checks are done and nothing has changed yet. The run is ready for confirmation.
    Ready,
    /// The user confirmed the run. Changes to the nodes start here.
    #[serde(rename = "went")]
    Confirmed,
    StepStarted {
        node: MemberName,
        step: Step,
    },
    /// The tasks of a step on a node, including those that are already satisfied.
    Planned {
        node: MemberName,
        step: Step,
        /// In execution order.
        tasks: Vec<TaskPlan>,
        /// What a user types to do a task by hand, by the name of the task.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        commands: BTreeMap<String, String>,
        /// How the user's work is checked; `None` if quorate runs the step.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        mode: Option<ManualMode>,
        /// How many of etcd's settings the step writes.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        settings: Option<usize>,
    },
    /// A task's probe ran.
    Probed {
        node: MemberName,
        task: TaskId,
        /// Whether the node is already in the desired state.
        #[serde(rename = "holds")]
        passed: bool,
        /// The differences that the probe printed.
        #[serde(rename = "says")]
        differences: Vec<String>,
    },
    /// A task's change script started.
    TaskStarted {
        node: MemberName,
        task: TaskId,
    },
    /// A task starts or stops the node's member.
    MemberTransition {
        node: MemberName,
        transition: Transition,
    },
    /// Output from a running task.
    Output {
        node: MemberName,
        task: TaskId,
        /// Sanitized for display.
        lines: Vec<String>,
        /// The number of lines dropped before `lines`.
        #[serde(default, skip_serializing_if = "is_zero")]
        left_out: u64,
    },
    /// Progress of a long-running task.
    Progress {
        node: MemberName,
        task: TaskId,
        /// 0 to 100.
        percent: u8,
        /// A description of the current activity.
        #[serde(rename = "doing")]
        activity: String,
        /// Set while a file is sent to the node.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        upload: Option<UploadProgress>,
    },
    TaskEnded {
        node: MemberName,
        task: TaskId,
        outcome: TaskOutcome,
        took_ms: u64,
    },
    StepEnded {
        node: MemberName,
        step: Step,
        outcome: StepOutcome,
        /// Excludes time spent waiting for other nodes.
        took_ms: u64,
        #[serde(default, skip_serializing_if = "By::is_default")]
        by: By,
    },
    /// The user is doing a step by hand, while quorate polls its probes.
    Watching {
        node: MemberName,
        step: Step,
        /// A read-only script that runs alongside the tasks' probes.
        #[serde(rename = "look", default, skip_serializing_if = "Option::is_none")]
        script: Option<String>,
    },
    /// A poll of a manual step finished. Events for changed probes precede this one.
    Watched {
        node: MemberName,
        step: Step,
        /// The current problems; `None` if unchanged since the last poll.
        #[serde(rename = "wrong", default, skip_serializing_if = "Option::is_none")]
        mistakes: Option<Vec<Finding>>,
    },
    /// Output in the user's shell matched a known error.
    #[serde(rename = "overheard")]
    ShellMistake {
        finding: Box<Finding>,
    },
    /// The user asked for help with a task.
    Hinted {
        node: MemberName,
        task: TaskId,
        hint: Hint,
    },
    /// A node started rolling back to its state before `step`.
    UndoStarted {
        node: MemberName,
        step: Step,
    },
    TaskUndone {
        node: MemberName,
        task: TaskId,
        outcome: TaskOutcome,
        took_ms: u64,
    },
    /// A node is back in its state before `step`.
    StepUndone {
        node: MemberName,
        step: Step,
    },
    /// An error or a warning was found.
    Found {
        finding: Box<Finding>,
    },
    /// A failed node was compared with the others.
    Compared {
        node: MemberName,
        /// One line for each difference from the other nodes.
        #[serde(rename = "unlike", default, skip_serializing_if = "Vec::is_empty")]
        differences: Vec<String>,
        /// Short descriptions of the checks that found no problem.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        ruled_out: Vec<String>,
    },
    /// Another node can supply the packages or file that the failed `node` is missing.
    Offered {
        node: MemberName,
        remedy: Remedy,
    },
    /// An observation about a node or the cluster.
    Seen {
        what: Observation,
    },
    /// The presenter changed the view. This is the only event that records screen state.
    #[serde(rename = "looked")]
    Viewed(PageView),
    /// The presenter set a marker.
    Marked {
        text: String,
    },
    /// The user asked to stop the run.
    StopAsked {
        /// Whether to stop without waiting for the running change.
        at_once: bool,
        /// Stopping right away would harm the cluster, so the run continues for a while.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        finishes_first: bool,
    },
    Drill {
        what: DrillEvent,
    },
    /// A failed node is being retried, which clears its earlier failure.
    Retried {
        node: MemberName,
        /// The remedy that the user accepted, if any.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        with: Option<Remedy>,
    },
    /// The requested work finished. The run stays open, so that the user can continue from here.
    Judged {
        ended: RunOutcome,
        /// The command that continues a run that did not finish.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        continue_with: Option<String>,
        /// Every member has given the same hash of its keys.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        has_proved_data_equal: bool,
    },
    /// Always the last event, unless the program was killed.
    RunEnded {
        ended: RunOutcome,
        /// The command that continues a run that did not finish.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        continue_with: Option<String>,
        /// Every member has given the same hash of its keys.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        has_proved_data_equal: bool,
    },
    /// Where the changes to an existing cluster wait for the user; `None` once they continue.
    Paused {
        pause: Option<Pause>,
    },
    /// A poll after the verdict, if its result differs from the previous one.
    StatusPolled(Status),
    /// The screen has offered to repair the fault that the latest poll has found.
    RepairOffered,
    /// Right after the start of a log, if the wizard has led to it.
    Wizard(WizardAnswers),

    // The lab.
    /// From now on, the run checks the user's work on all nodes.
    Following,
    /// The steps of a setup that are not done on a node: after Preflight, and whenever the user's
    /// work has changed them.
    OpenSteps {
        node: MemberName,
        steps: BTreeSet<Step>,
    },
    /// The user has opened the checklist of a step.
    ChecklistOpened {
        node: MemberName,
        step: Step,
        /// A command appears only when the user asks for it.
        hides_commands: bool,
    },
    /// The user has chosen whether checklists hide their commands from now on.
    CommandsChosen {
        are_hidden: bool,
    },
    /// The user has asked to see a hidden command.
    CommandRevealed {
        node: MemberName,
        task: TaskId,
    },
    /// quorate typed a command into the user's shell.
    CommandTyped {
        node: MemberName,
        /// `None` in a shell for a repair.
        task: Option<TaskId>,
    },
    /// A check has caught a mistake in work by hand. The same one can be logged again.
    MistakeCaught(Mistake),
    ShellScreen(ShellScreen),
    Exercise(ExerciseEvent),
    Prediction(PredictionEvent),

    /// An event from a newer version. quorate reads past it, and never writes it.
    #[serde(other)]
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UploadProgress {
    pub sent: u64,
    /// The size of the file.
    pub bytes: u64,
}

impl Event {
    /// Tasks that quorate runs, and for which it shows no commands.
    pub fn planned(node: MemberName, step: Step, tasks: Vec<TaskPlan>) -> Self {
        Self::Planned { node, step, tasks, commands: BTreeMap::new(), mode: None, settings: None }
    }
}

impl From<Diagnosis> for Event {
    fn from(diagnosis: Diagnosis) -> Self {
        Self::Found { finding: Box::new(diagnosis.finding()) }
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(n: &u64) -> bool {
    *n == 0
}
