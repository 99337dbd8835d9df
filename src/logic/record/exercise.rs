//! What happens in an exercise: its setup, the help that is used, and how it ends.

use serde::{Deserialize, Serialize};

use super::{Event, Hint};
use crate::{
    cluster::MemberName,
    logic::script::{Step, TaskId},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExerciseId {
    #[serde(rename = "fault")]
    pub name: String,
    /// quorate chose the fault.
    pub is_surprise: bool,
    /// A tutorial breaks nothing, so unlike a fault, it does not end when a later run succeeds.
    #[serde(default)]
    pub is_tutorial: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExerciseEvent {
    pub exercise: ExerciseId,
    pub node: MemberName,
    pub action: ExerciseAction,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ExerciseAction {
    #[serde(rename = "injecting")]
    SettingUp {
        title: String,
    },
    #[serde(rename = "injected")]
    SetUp,
    #[serde(rename = "injection_failed")]
    SetupFailed,
    Helped {
        hint: Hint,
        /// The step's index; `None` for the hint and the answer of a fault.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        step: Option<usize>,
    },
    /// The step with this index has passed its check for the first time; only in a tutorial.
    StepPassed {
        step: usize,
    },
    /// An exam was handed in, and has failed a check.
    NotPassed,
    /// The user has finished the exercise by hand. A repair by quorate has no such event; the log
    /// shows it as a later run that succeeds.
    #[serde(rename = "repaired_by_hand")]
    DoneByHand,
    GivenUp,
}

impl ExerciseId {
    /// The task under which the setup script is logged.
    pub fn task(&self) -> TaskId {
        let kind = match self {
            Self { is_tutorial: true, .. } => "exercise",
            Self { is_surprise: true, .. } => "surprise",
            _ => "fault",
        };
        TaskId::new(Step::Drill, &format!("{kind}-{}", self.name))
    }

    pub fn event(&self, node: &MemberName, action: ExerciseAction) -> Event {
        Event::Exercise(ExerciseEvent { exercise: self.clone(), node: node.clone(), action })
    }
}
