//! An exercise of a course: a tutorial to do step by step, a fault to find and repair, or an exam.
//! docs/lab/courses.md describes its files.

mod exam;
mod placeholders;
mod scripts;

use serde::Deserialize;

pub use self::{exam::Exam, placeholders::Placeholders};
use crate::{
    cluster::{EtcdVersion, MemberName},
    logic::machine_kind::MachineKind,
};

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Exercise {
    /// The name in run logs: the folder's, without its number.
    #[serde(skip)]
    pub name: &'static str,
    /// For a fault, this names the cause.
    pub title: String,
    /// Shown before the exercise begins, so it must not give a fault away.
    pub summary: String,
    /// Shown at the end: the takeaway of a tutorial, or the explanation of a fault.
    pub conclusion: String,
    /// The tutorial breaks nothing, so it also runs on machines that are not disposable.
    #[serde(default)]
    pub harmless: bool,
    #[serde(default)]
    needs_root: bool,
    pub min_etcd: Option<EtcdVersion>,
    pub fault: Option<Fault>,
    pub exam: Option<Exam>,
    #[serde(rename = "step")]
    pub steps: Vec<ExerciseStep>,
    #[serde(skip)]
    pub(super) setup: &'static str,
    #[serde(skip)]
    pub(super) cleanup: &'static str,
}

/// Makes an exercise a fault: its setup takes members down, and it ends when all are up again.
#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fault {
    /// Replaces the title until the user knows the cause.
    pub symptom: String,
    /// Where to start looking.
    pub hint: String,
    members: Option<usize>,
    pub repair: Option<Repair>,
}

/// How quorate can repair a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Repair {
    Up,
    /// The fault hits every member, and a backup is saved before.
    Restore,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExerciseStep {
    /// The row in the checklist.
    pub goal: String,
    /// What to do; only in a tutorial.
    #[serde(default)]
    pub text: String,
    /// How to do it; only in a tutorial.
    #[serde(default)]
    pub hint: String,
    /// The solution. `None` if it is the fault's [`Repair`], and in an exam.
    pub command: Option<String>,
    pub(super) check: String,
    /// A later step undoes this one, so it is not checked again once it has passed.
    #[serde(default)]
    pub(super) once: bool,
    /// In an exam, the check has to pass on one node only, such as the one with a client's key.
    #[serde(default)]
    pub any_node: bool,
}

/// The result of checking an exercise's steps in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// How many steps pass before the first that fails.
    pub passed: usize,
    /// The last line that the failing check has printed, and on which node. A check of a step that
    /// is merely not done yet prints nothing.
    pub finding: Option<(MemberName, String)>,
}

impl Exercise {
    /// Whether it breaks things, and these machines must not be broken.
    pub fn is_locked_on(&self, machines: MachineKind) -> bool {
        !self.harmless && !machines.may_break()
    }

    /// The repair that guided mode teaches, if single commands on the broken node are not enough.
    pub fn guided_repair(&self) -> Option<Repair> {
        let lacks_command = self.steps.iter().any(|step| step.command.is_none());
        if lacks_command { self.repair() } else { None }
    }

    pub fn is_fault(&self) -> bool {
        self.fault.is_some()
    }

    pub fn is_exam(&self) -> bool {
        self.exam.is_some()
    }

    pub fn is_tutorial(&self) -> bool {
        !self.is_fault() && !self.is_exam()
    }

    pub fn repair(&self) -> Option<Repair> {
        self.fault.as_ref()?.repair
    }

    /// A title that gives no fault away.
    pub fn public_title(&self) -> &str {
        self.fault.as_ref().map_or(&self.title, |fault| &fault.symptom)
    }

    /// On how many nodes the exercise is set up.
    pub fn node_count(&self) -> usize {
        match &self.fault {
            Some(Fault { repair: Some(Repair::Restore), .. }) => usize::MAX,
            Some(Fault { members: Some(members), .. }) => *members,
            _ => self.exam.as_ref().map_or(1, |exam| exam.members),
        }
    }

    /// Whether the exercise works on these machines, as far as is known.
    pub fn works_with(&self, has_root: bool, version: Option<EtcdVersion>) -> bool {
        (has_root || !self.needs_root) && version >= self.min_etcd
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::training::course::Course;

    #[test]
    fn the_faults_in_stored_logs_keep_their_names() {
        let names = "two-stopped no-data wrong-setting partition full-disk expired-certificate \
                     all-data-lost";
        for name in names.split(' ') {
            assert!(Course::built_in().exercise(name).is_some_and(Exercise::is_fault), "{name}");
        }
    }

    #[test]
    fn every_step_has_a_solution_and_every_tutorial_explains_its_steps() {
        for exercise in &Course::built_in().exercises {
            assert!(!exercise.steps.is_empty(), "{}", exercise.name);
            if exercise.is_exam() {
                continue;
            }
            for step in &exercise.steps {
                let is_explained = !step.text.is_empty() && !step.hint.is_empty();
                assert!(step.command.is_some() || exercise.repair().is_some(), "{step:?}");
                assert!(exercise.is_fault() || is_explained, "{step:?}");
                assert!(step.command.iter().all(|command| !command.contains('\n')), "{step:?}");
            }
        }
    }
}
