//! A run's records: the public event, plus a detail with what the frozen event types cannot hold.
//!
//! In the log and in `--json`, the detail is one more key on the event's line, which older readers
//! ignore. A detail that this version cannot read is ignored, too. Pure.

pub mod change;
pub mod exercise;
pub mod guidance;
pub mod mistake;
pub mod prediction;
pub mod release_note;
pub mod shell;
pub mod syllabus;
pub mod wizard;

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use serde::{Deserialize, Deserializer, Serialize};

use self::{
    change::{PlannedChange, Voter},
    exercise::ExerciseEvent,
    guidance::{ManualMode, Pause},
    mistake::Mistake,
    prediction::PredictionEvent,
    release_note::ReleaseNote,
    shell::ShellPurpose,
    syllabus::Syllabus,
    wizard::WizardAnswers,
};
use crate::{
    cluster::{EtcdVersion, MemberId, MemberName, url_login},
    event::{RunEvent, Step, TaskId, TaskPlan},
    logic::{findings::Diagnosis, status::Status, steps::OperationKind},
};

/// One line of a run log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// Milliseconds since the run began.
    pub ms: u64,
    /// [`RunEvent::Unknown`] if no public event describes the detail truthfully.
    pub event: RunEvent,
    #[serde(default, deserialize_with = "if_known", skip_serializing_if = "Option::is_none")]
    pub detail: Option<Box<Detail>>,
}

/// A record before the engine has added its time.
#[derive(Clone, Debug, PartialEq)]
pub struct Entry {
    pub event: RunEvent,
    pub detail: Option<Box<Detail>>,
}

/// The internal data of a record. It is stored in logs, so variants and fields can be added, but
/// never renamed. "With" names the public event that a variant is logged with.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
pub enum Detail {
    /// With [`RunEvent::RunStarted`]. A run without it is from before details existed.
    Operation {
        kind: OperationKind,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        installs_release: bool,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_for_kubeadm: bool,
        /// The name that the practice machines were built for.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        student: Option<String>,
        /// The course that the run follows; `None` outside a lab, and in older logs.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        course: Option<Box<Syllabus>>,
        /// Names the cluster in a command, if its name leads to another copy of its folder.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        argument: Option<String>,
    },
    /// With [`RunEvent::Progress`], while a file is sent to the node.
    Upload {
        sent: u64,
        bytes: u64,
    },
    /// With [`RunEvent::Found`].
    Diagnosis(Diagnosis),
    /// With [`RunEvent::Watched`], if the mistakes in a manual step have changed.
    Mistakes {
        diagnoses: Vec<Diagnosis>,
        /// Each finding's [`Diagnosis::local_headline`]. Empty in logs up to version 0.3.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        local_headlines: Vec<String>,
    },
    /// With [`RunEvent::Overheard`].
    ShellMistake {
        local_headline: String,
    },
    /// With [`RunEvent::Planned`], for a step that the user does by hand.
    Checklist {
        /// What to type, by the name of the task.
        commands: BTreeMap<String, String>,
        mode: ManualMode,
    },
    /// With [`RunEvent::Planned`], for a step that quorate runs.
    Tasks {
        /// What a user would type instead, by the name of the task.
        commands: BTreeMap<String, String>,
        /// How many of etcd's settings the step writes.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        settings: Option<usize>,
    },
    /// Where the changes to an existing cluster wait for the user; `None` once they continue.
    Paused {
        pause: Option<Pause>,
    },
    /// The remaining changes. Logged for the review of the plan, and again after each survey of an
    /// existing cluster.
    Changes {
        /// The current change comes first.
        remaining: Vec<PlannedChange>,
        voters: Vec<Voter>,
    },
    /// Preflight has found that the file's cluster does not exist yet, whatever else runs on its
    /// nodes.
    NoCluster,
    /// With [`RunEvent::Numbered`], or after the preflight of a check.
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
    /// With a node's survey, if its member has answered.
    Leadership {
        id: MemberId,
        /// The leader according to this member.
        leader: Option<MemberId>,
        /// The version that the member runs. `None` in older logs.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        version: Option<EtcdVersion>,
        /// Whether an alarm blocks writes. `None` in older logs.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        has_alarm: Option<bool>,
    },
    /// The text in a shell that the user has chosen to record; empty once that ends.
    ShellScreen {
        node: MemberName,
        rows: Vec<String>,
        /// `None` once the recording ends, and in older logs.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        purpose: Option<ShellPurpose>,
        /// An editor or a pager runs.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_full_screen: bool,
        /// The columns and rows of quorate's window. `None` once the recording ends, and in older logs.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        window: Option<(u16, u16)>,
    },
    /// With [`RunEvent::Looked`]: a setup's chapters follow the views. Logs up to version 0.7 lack
    /// this, and keep the chapters that their captions were written for.
    ChapterView,
    /// Right after the start of a log, if the wizard has led to it.
    Wizard(WizardAnswers),
    /// With [`RunEvent::StopAsked`], if stopping right away would harm the cluster.
    FinishingFirst,
    /// With the verdict of a run that did not finish: the command that continues it.
    Unfinished {
        command: String,
    },
    /// With the verdict, if every member has given the same hash of its keys.
    DataEqual,
    /// A poll after the verdict, if its result differs from the previous one.
    StatusPolled(Status),
    Exercise(ExerciseEvent),
    Prediction(PredictionEvent),
    /// quorate typed a command into the user's shell.
    CommandTyped {
        node: MemberName,
        /// `None` in a shell for a repair.
        task: Option<TaskId>,
    },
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
    /// A check has caught a mistake in work by hand. The same one can be logged again.
    MistakeCaught(Mistake),
}

/// Deserializes a detail. One that this version cannot read becomes `None` instead of an error.
fn if_known<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Box<Detail>>, D::Error> {
    Ok(serde_json::from_value(serde_json::Value::deserialize(deserializer)?).ok())
}

impl Record {
    /// Hides the logins in free text, such as a node's output or a setting's value.
    #[must_use]
    pub(crate) fn without_url_logins(mut self) -> Self {
        // Only these come in floods. The others are searched as JSON, which misses no new field.
        let texts = match (&mut self.event, self.detail.as_deref()) {
            (RunEvent::Output { lines, .. } | RunEvent::Probed { says: lines, .. }, None) => {
                lines.as_mut_slice()
            }
            (RunEvent::Progress { doing, .. }, None | Some(Detail::Upload { .. })) => {
                std::slice::from_mut(doing)
            }
            _ => return self.hidden_as_json().unwrap_or(self),
        };
        for text in texts {
            if let Cow::Owned(hidden) = url_login::hide(text) {
                *text = hidden;
            }
        }
        self
    }

    /// `None` if there is nothing to hide.
    fn hidden_as_json(&self) -> Option<Self> {
        let json = serde_json::to_string(self).ok()?;
        let Cow::Owned(hidden) = url_login::hide(&json) else { return None };
        serde_json::from_str(&hidden).ok()
    }

    pub fn new(ms: u64, entry: impl Into<Entry>) -> Self {
        let Entry { event, detail } = entry.into();
        Self { ms, event, detail }
    }

    /// Whether the line is from a newer version, and this one can read neither its event nor its
    /// detail.
    pub fn is_unknown(&self) -> bool {
        self.event == RunEvent::Unknown && self.detail.is_none()
    }
}

impl Entry {
    pub fn new(event: RunEvent, detail: Detail) -> Self {
        Self { event, detail: Some(Box::new(detail)) }
    }

    /// A known mistake that the output of the user's shell has shown.
    pub fn overheard(mistake: &Diagnosis) -> Self {
        let detail = Detail::ShellMistake { local_headline: mistake.local_headline() };
        Self::new(RunEvent::Overheard { finding: mistake.finding() }, detail)
    }
}

impl From<RunEvent> for Entry {
    fn from(event: RunEvent) -> Self {
        Self { event, detail: None }
    }
}

impl From<Diagnosis> for Entry {
    fn from(diagnosis: Diagnosis) -> Self {
        Self::new(RunEvent::Found { finding: diagnosis.finding() }, Detail::Diagnosis(diagnosis))
    }
}

impl From<Status> for Entry {
    fn from(status: Status) -> Self {
        Self::new(RunEvent::Unknown, Detail::StatusPolled(status))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        event::Stamped,
        logic::findings::{Key, found, values},
    };

    #[test]
    fn promise_6_every_kind_of_record_loses_a_urls_login() {
        let records = |url: &str| {
            let node = || "n1".parse().unwrap();
            let task = || serde_json::from_str(r#""install.unpack""#).unwrap();
            let lines = vec![url.to_owned()];
            [
                RunEvent::Output { node: node(), task: task(), lines, left_out: 0 },
                RunEvent::Progress { node: node(), task: task(), percent: 1, doing: url.into() },
                RunEvent::Marked { text: url.into() },
            ]
            .map(|event| Record::new(1, event))
        };
        assert_eq!(
            records("http://jo:pw@m").map(Record::without_url_logins),
            records("http://…@m")
        );
    }

    #[test]
    fn a_reader_of_the_public_events_ignores_the_detail() {
        let record = Record::new(7, found(Key::OLDER_FILE, None, values!()));
        let line = serde_json::to_string(&record).unwrap();
        assert_eq!(serde_json::from_str::<Record>(&line).unwrap(), record);
        let stamped: Stamped = serde_json::from_str(&line).unwrap();
        assert_eq!(stamped, Stamped { ms: 7, event: record.event });
    }

    #[test]
    fn a_detail_of_a_newer_version_leaves_its_event_intact() {
        for detail in [r#"{"is":"new"}"#, r#"{"is":"changes","remaining":1}"#, "[]", "null"] {
            let line = format!(r#"{{"ms":1,"event":{{"is":"ready"}},"detail":{detail}}}"#);
            assert_eq!(
                serde_json::from_str::<Record>(&line).unwrap(),
                Record::new(1, RunEvent::Ready)
            );
        }
    }
}
