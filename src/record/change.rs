//! A planned change to an existing cluster as typed differences, and the members that vote.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::event::TaskId;
pub use crate::event::changes::{Voter, VoterStatus};

/// One numbered step of the plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedChange {
    /// Unique within the run. The changes can run in another order than planned.
    pub serial: usize,
    /// One sentence, without a period.
    pub title: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<Difference>,
    /// The member that leaves the cluster, if it is not in the cluster file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removes: Option<String>,
}

/// One way in which a member differs from the cluster file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    pub subject: Subject,
    /// `None`: not set, or not a value.
    pub old: Option<String>,
    pub new: Option<String>,
    /// `None` in older logs.
    pub cost: Option<Cost>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Subject {
    Setting {
        flag: String,
    },
    EtcdVersion,
    /// A takeover writes these flags into quorate's settings, with their values.
    KeptSettings {
        flags: Vec<String>,
    },
    OldCa,
    /// The distribution's package, which a release has replaced.
    Package,
    /// A task whose probe fails. The old value is what the probe has printed.
    Task {
        task: TaskId,
    },
    /// Anything from another version. In older logs, the old value is its description.
    #[serde(other)]
    Other,
}

/// What removing a difference means for clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cost {
    Nothing,
    /// One member restarts, while the others serve.
    Restart,
    WritePause,
}

impl PlannedChange {
    /// The differences in one line; empty if the title says it all.
    #[must_use]
    pub fn details(&self) -> String {
        self.differences.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")
    }
}

impl fmt::Display for PlannedChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let colon = if self.differences.is_empty() { "" } else { ": " };
        write!(f, "{}{colon}{}", self.title, self.details())
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [old, new] = [&self.old, &self.new].map(|value| value.as_deref().unwrap_or("default"));
        match &self.subject {
            Subject::Setting { flag } => write!(f, "{flag} {old} → {new}"),
            Subject::EtcdVersion => write!(f, "etcd {old} → {new}"),
            Subject::KeptSettings { flags } => write!(f, "keeps {}", flags.join(", ")),
            Subject::OldCa => f.write_str("it stops accepting the old CA"),
            Subject::Package => f.write_str("remove the package"),
            Subject::Task { .. } | Subject::Other => {
                f.write_str(self.old.as_deref().unwrap_or("…"))
            }
        }
    }
}
