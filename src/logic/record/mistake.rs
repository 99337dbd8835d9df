//! A mistake that a check has caught in work by hand.

use serde::{Deserialize, Serialize};

use super::Event;
use crate::{cluster::MemberName, logic::script::Step};

/// Something that the user did wrong. A task that is merely not done yet is no mistake.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mistake {
    pub node: MemberName,
    pub work: Work,
    /// What was wrong, in one line and without the node's name. Untrusted: it can quote the node.
    pub reason: String,
    /// The key of the wrong setting, or of the finding. Unlike `reason`, it has no values.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// The handout has this mistake, so it does not count.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_in_handout: bool,
    /// What else the same edit has made wrong. A later visit can find one of these first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_reasons: Vec<String>,
    /// Wrong settings lead to this, so it counts only if no check has caught those.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_symptom: bool,
}

impl Mistake {
    pub fn new(node: MemberName, work: Work, reason: String) -> Self {
        Self {
            node,
            work,
            reason,
            subject: None,
            is_in_handout: false,
            other_reasons: Vec::new(),
            is_symptom: false,
        }
    }
}

/// What the user was doing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "in", rename_all = "snake_case")]
pub enum Work {
    Step {
        step: Step,
        /// The name of the task; `None` if the shell's output or etcd's journal showed the mistake.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        task: Option<String>,
    },
    Exercise {
        /// See [`ExerciseId::name`](super::exercise::ExerciseId::name).
        name: String,
        /// The index of the exercise's step.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        step: Option<usize>,
    },
}

impl From<Mistake> for Event {
    fn from(mistake: Mistake) -> Self {
        Self::MistakeCaught(mistake)
    }
}
