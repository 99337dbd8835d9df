//! What the lab adds to the pages of other folders, which therefore never name the lab's own state.
//!
//! The model takes these values from the lab after each message. An operator's screen has only the
//! menu's entries.

use std::sync::Arc;

use super::Context;
use crate::{
    cluster::MemberName,
    logic::{
        record::Intent, run_view::lab_work::LabWork, script::Step, training::exercise::Repair,
    },
};

#[derive(Clone, Debug, Default)]
pub struct Additions {
    /// Returns the further entries of the Cluster page's menu.
    pub(crate) entries: Option<fn(&Context) -> Vec<AddedEntry>>,
    pub(crate) disturbance: Option<Disturbance>,
    /// A shell is open to repair a member, and its checklist needs the polls.
    pub(crate) has_repair_shell: bool,
    /// The repair whose lesson replaces that of the current step.
    pub(crate) repair_lesson: Option<Repair>,
    /// What the user has done in the earlier runs on these machines.
    pub(crate) earlier: Arc<LabWork>,
    /// Replaces the lesson of the step shown.
    pub(crate) lesson_cover: Option<&'static str>,
    /// Why the first choice of the step shown has to wait.
    pub(crate) hold: Option<&'static str>,
    /// Replaces the sentence about the selected choice.
    pub(crate) hint: Option<&'static str>,
    /// The lab confirms *Run all steps* itself.
    pub(crate) confirms_run: bool,
}

/// A deliberate change to the nodes, which the pages must not report as a problem of their own.
#[derive(Clone, Debug)]
pub(crate) enum Disturbance {
    /// The user changes a node by following instructions.
    Tutorial,
    Fault(PlannedFault),
    /// The cluster is stopped, or has not been checked since. The run's view of it is out of date.
    SetAside,
}

/// A fault that was caused for the user to repair.
#[derive(Clone, Debug)]
pub(crate) struct PlannedFault {
    pub(crate) nodes: Vec<MemberName>,
    pub(crate) stage: FaultStage,
    /// `None` if quorate has no repair, or if that would reveal the cause.
    pub(crate) repair: Option<Repair>,
    /// The repair is a lesson, to be run step by step.
    pub(crate) is_guided: bool,
    /// What the user has to do, as a sentence.
    pub(crate) task: &'static str,
    /// The help that the user has asked for.
    pub(crate) help: Option<String>,
    /// What `h` gives next, such as "hint".
    pub(crate) next_help: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FaultStage {
    /// Members may go down and come back.
    BeingCaused,
    /// The user is searching for the cause.
    Hidden,
    Revealed,
}

/// An entry of the Cluster page's menu. Enter on it returns [`Effect::Choose`](super::Effect).
#[derive(Clone, Debug)]
pub(crate) struct AddedEntry {
    pub(crate) id: EntryId,
    pub(crate) place: Place,
    pub(crate) title: String,
    /// The sentence below the menu.
    pub(crate) description: &'static str,
    /// The key hint for Enter.
    pub(crate) enter_label: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EntryId(pub(crate) usize);

/// Where an entry goes among the page's own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    First,
    /// After *Shell* during a fault, and otherwise before *Backups*.
    Middle,
    /// Behind *More*, before *Replay*.
    More,
    /// Before *Leave*.
    Last,
}

impl Context {
    pub(crate) fn added_entries(&self) -> Vec<AddedEntry> {
        self.additions.entries.map_or_else(Vec::new, |entries| entries(self))
    }

    pub(crate) fn planned_fault(&self) -> Option<&PlannedFault> {
        match &self.additions.disturbance {
            Some(Disturbance::Fault(fault)) => Some(fault),
            _ => None,
        }
    }

    /// Whether the user is still searching for the cause of a planned fault.
    pub(crate) fn hides_cause(&self) -> bool {
        self.planned_fault().is_some_and(|fault| fault.stage != FaultStage::Revealed)
    }

    pub(crate) fn is_set_aside(&self) -> bool {
        matches!(self.additions.disturbance, Some(Disturbance::SetAside))
    }

    /// What the user has done in this lab, including this run.
    pub fn lab_work(&self) -> LabWork {
        LabWork::clone(&self.additions.earlier).with(&self.run)
    }

    /// Whether the checklist of a step shows a command only when the user asks for it.
    pub(crate) fn hides_commands(&self) -> bool {
        let chosen = self.run.by_hand.hides_commands.or(self.additions.earlier.hides_commands);
        self.is_lab() && chosen.unwrap_or(self.inputs.course.hides_commands)
    }

    /// Whether the student has left a setup after Start, so that only Verify is still to do.
    pub(crate) fn resumes_at_verify(&self) -> bool {
        let has_done = |step| self.additions.earlier.finished.iter().any(|(_, done)| *done == step);
        self.is_lab() && has_done(Step::Start) && !has_done(Step::Verify)
    }

    /// The step at which an unfinished setup resumes: the first one that earlier sessions did not
    /// finish on all nodes. `None` if they did not get past Certificates.
    pub(crate) fn resumed_step(&self) -> Option<Step> {
        let is_finished = |step: &Step| {
            let mut names = self.run.nodes.iter().map(|node| node.plan.name.clone());
            names.all(|name| self.additions.earlier.finished.contains(&(name, *step)))
        };
        let is_setup = self.run.has_intent(Intent::Up) && self.run.changes.is_empty();
        let unfinished = Step::BOOTSTRAP.into_iter().skip(1).find(|step| !is_finished(step))?;
        (is_setup && unfinished > Step::Certificates).then_some(unfinished)
    }

    /// Whether the course requires this step by hand.
    pub(crate) fn requires_by_hand(&self, step: Step) -> bool {
        self.run.course.as_ref().is_some_and(|course| course.required.by_hand.contains(&step))
    }
}
