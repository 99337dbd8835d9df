//! What happens in an exercise: a fault is injected for practice, and repaired.

use serde::{Deserialize, Serialize};

use super::{Detail, Entry};
use crate::{
    cluster::MemberName,
    event::{Hint, RunEvent, Step, TaskId},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExerciseId {
    pub fault: String,
    /// quorate chose the fault.
    pub is_surprise: bool,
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
    Injecting {
        title: String,
    },
    Injected,
    InjectionFailed,
    Helped {
        hint: Hint,
    },
    /// A repair by quorate has no event: it is a later run that succeeds.
    RepairedByHand,
}

impl ExerciseId {
    /// The task under which the fault's script is logged.
    #[must_use]
    pub fn task(&self) -> TaskId {
        let kind = if self.is_surprise { "surprise" } else { "fault" };
        TaskId::new(Step::Drill, &format!("{kind}-{}", self.fault))
    }

    /// Logs `action` beside the public `event` that is closest to it.
    #[must_use]
    pub fn entry(&self, node: &MemberName, action: ExerciseAction, event: RunEvent) -> Entry {
        let (exercise, node) = (self.clone(), node.clone());
        Entry::new(event, Detail::Exercise(ExerciseEvent { exercise, node, action }))
    }
}
