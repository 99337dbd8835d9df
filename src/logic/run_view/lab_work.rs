//! What the user has done in all runs of a lab, and with how much help. The screen and the
//! report both count with it.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    RunView, by_hand::CommandsSeen, credits::Credit, node_steps::StepState, predictions::Prediction,
};
use crate::{
    base::words::{all, list, number},
    cluster::MemberName,
    logic::{
        record::{
            Hint, RunOutcome, StepOutcome,
            change::{Difference, Subject},
            exercise::ExerciseAction,
        },
        script::{Step, TaskId},
    },
};

/// The steps of a setup that can be done by hand.
const SETUP_STEPS: [Step; 5] =
    [Step::Certificates, Step::Install, Step::Configure, Step::Start, Step::Verify];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LabWork {
    /// The steps of the setup that the user has done by hand, each with its node.
    pub steps: BTreeSet<(MemberName, Step)>,
    /// The later work on the cluster, oldest first.
    pub procedures: Vec<ManualProcedure>,
    /// How often the user has used help in steps, procedures and exercises.
    pub help_uses: usize,
    /// The step and the question of each prediction that was answered before its step began.
    pub predictions: BTreeSet<(Step, String)>,
    /// The first answer to the question before each step of the setup, by step and question.
    pub first_answers: BTreeMap<(Step, String), String>,
    pub has_drilled: bool,
    /// The node whose shell was on the screen last.
    pub last_node: Option<MemberName>,
    /// Whether checklists hide their commands; `None` if the user has never chosen.
    pub hides_commands: Option<bool>,
    /// The steps of the setup that are done, by the user or by quorate.
    pub finished: BTreeSet<(MemberName, Step)>,
    /// Who has done the steps of the setup that are not in `steps`.
    other_credits: BTreeMap<(MemberName, Step), Credit>,
    /// The steps that a run has found open, each with who gets the credit once it is done.
    claims: BTreeMap<(MemberName, Step), Credit>,
    /// The nodes on which a run of the lab has followed the user.
    followed: BTreeSet<MemberName>,
    /// The steps of the setup, each with its node, whose checklist the user has opened.
    begun: BTreeSet<(MemberName, Step)>,
    /// The steps, each with its node, whose checklist showed the commands without a request.
    /// Includes steps done by hand for which the log does not record this.
    commands_shown: BTreeSet<(MemberName, Step)>,
    /// The members of all finished runs, to tell a rejoin from the join of a new node.
    members: BTreeSet<MemberName>,
}

/// Changes to an existing cluster that belong together, such as removing, adding and promoting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Procedure {
    Rejoin,
    Join,
    Removal,
    Restore,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ManualProcedure {
    pub procedure: Procedure,
    pub steps: BTreeSet<(MemberName, Step)>,
    /// The user has left none of its changes to quorate.
    is_all_by_hand: bool,
    is_finished: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Help {
    Hint(Hint),
    /// A hidden command was shown on request.
    Revealed,
    /// quorate typed the command.
    Typed,
}

impl Procedure {
    pub fn noun(self) -> &'static str {
        match self {
            Self::Rejoin => "rejoin",
            Self::Join => "join",
            Self::Removal => "removal",
            Self::Restore => "restore",
        }
    }
}

impl ManualProcedure {
    pub fn is_complete(&self) -> bool {
        self.is_all_by_hand && self.is_finished
    }
}

impl RunView {
    /// Whether the first survey found nothing of etcd on any node. Such a run begins a lab.
    pub fn began_on_fresh_nodes(&self) -> bool {
        let fresh = self.credits.was_fresh.values().filter(|is_fresh| **is_fresh);
        self.started.as_ref().is_some_and(|started| started.members.len() == fresh.count())
    }

    /// Each use of help in a step by hand.
    pub fn help_uses(&self) -> Vec<HelpUse<'_>> {
        let mut uses = Vec::new();
        for node in &self.nodes {
            for (task, hint) in &node.hints {
                uses.push(HelpUse { node: &node.plan.name, task, help: Help::Hint(*hint) });
            }
        }
        for (node, task) in &self.by_hand.revealed {
            uses.push(HelpUse { node, task, help: Help::Revealed });
        }
        for (node, task) in &self.typed_commands {
            if let Some(task) = task {
                uses.push(HelpUse { node, task, help: Help::Typed });
            }
        }

        // Exercises are logged as tasks of the drill.
        uses.retain(|help_use| help_use.task.step != Step::Drill);
        uses
    }
}

#[derive(Clone, Copy, Debug)]
pub struct HelpUse<'a> {
    pub node: &'a MemberName,
    pub task: &'a TaskId,
    pub help: Help,
}

impl LabWork {
    /// Adds up the runs of a lab, oldest first.
    pub fn of<'a>(runs: impl IntoIterator<Item = &'a RunView>) -> Self {
        runs.into_iter().fold(Self::default(), Self::with)
    }

    /// Adds the next run.
    #[must_use]
    pub fn with(mut self, run: &RunView) -> Self {
        if run.began_on_fresh_nodes() {
            self = Self::default();
        }

        self.add_setup_steps(run);
        self.add_checklists(run);
        self.add_predictions(run);

        let actions = run.exercise_events.iter().map(|(_, event)| &event.action);
        let in_exercises = actions.filter(|action| matches!(action, ExerciseAction::Helped { .. }));
        self.help_uses += run.help_uses().len() + in_exercises.count();
        let last_view = run.view.as_ref().filter(|view| view.by_hand);
        self.last_node = last_view.map(|view| view.node.clone()).or(self.last_node);
        self.has_drilled |= run.drill_began_ms.is_some();
        self.hides_commands = run.by_hand.hides_commands.or(self.hides_commands);

        if run.is_confirmed() && !run.changes.is_empty() {
            self.add_changes(run);
        }
        if is_finished(run) {
            self.members.extend(run.nodes.iter().map(|node| node.plan.name.clone()));
        }
        self
    }

    /// Updates the steps of the setup that are done, by the user or by quorate.
    fn add_setup_steps(&mut self, run: &RunView) {
        for (undone_node, undone_step) in &run.credits.undone {
            for steps in [&mut self.steps, &mut self.finished] {
                steps.retain(|(node, step)| node != undone_node || step < undone_step);
            }
            for credits in [&mut self.other_credits, &mut self.claims] {
                credits.retain(|(node, step), _| node != undone_node || step < undone_step);
            }
        }

        for credited in run.credits.steps.iter().filter(|credited| credited.change.is_none()) {
            // The cluster is verified once, whichever node is on the screen at a later visit.
            if run.is_followed && credited.step == Step::Verify && self.has_step(Step::Verify) {
                continue;
            }
            self.steps.insert((credited.node.clone(), credited.step));
            // A report must not claim that the commands were hidden if the log does not tell.
            if run.by_hand.commands_seen(&credited.node, credited.step).is_none() {
                self.commands_shown.insert((credited.node.clone(), credited.step));
            }
        }

        self.add_claims(run);
        self.add_unwatched_steps(run);
        for node in &run.nodes {
            let finished = SETUP_STEPS.into_iter().filter(|step| node.is_past(*step));
            self.finished.extend(finished.map(|step| (node.plan.name.clone(), step)));
        }
    }

    /// An open step is the user's, unless quorate works on it.
    fn add_claims(&mut self, run: &RunView) {
        for (node, steps) in &run.credits.first_open {
            let undone = run.credits.undone.iter().filter(|(name, _)| name == node);
            let first_undone = undone.map(|(_, step)| *step).min().unwrap_or(Step::Verify);
            for step in SETUP_STEPS {
                if steps.contains(&step) || (first_undone..Step::Verify).contains(&step) {
                    self.claims.insert((node.clone(), step), Credit::User);
                    self.other_credits.remove(&(node.clone(), step));
                }
            }
            if run.is_followed && run.machines().is_lab() {
                self.followed.insert(node.clone());
            }
        }

        for (node, task) in &run.credits.run_by_quorate {
            self.claims.insert((node.clone(), task.step), Credit::Quorate);
        }
    }

    /// Credits the finished steps that no checklist has seen the user finish, such as those that
    /// were done between two visits.
    fn add_unwatched_steps(&mut self, run: &RunView) {
        // quorate writes its own test value only when it finishes Verify.
        let is_verified = self.finished.iter().any(|(_, step)| *step == Step::Verify);
        if let Some(node) = &run.credits.verified_on
            && self.followed.contains(node)
            && !is_verified
            && !self.has_step(Step::Verify)
        {
            self.add_credit((node.clone(), Step::Verify), Credit::User);
        }

        for node in &run.nodes {
            let name = &node.plan.name;
            let was_probed = run.credits.first_open.contains_key(name);
            for step in SETUP_STEPS {
                if run.step_state(name, step) != StepState::Done
                    || self.credit(name, step).is_some()
                {
                    continue;
                }

                let work = (name.clone(), step);
                let was_changed = !was_probed && node.outcome(step) == Some(StepOutcome::Done);
                let credit = match self.claims.get(&work) {
                    Some(credit) => *credit,
                    None if was_changed || step == Step::Verify => Credit::Quorate,
                    None => Credit::InPlace,
                };
                self.add_credit(work, credit);
            }
        }
    }

    fn add_credit(&mut self, work: (MemberName, Step), credit: Credit) {
        if credit == Credit::User {
            // Nothing shows that the user has worked without the commands.
            self.commands_shown.insert(work.clone());
            self.steps.insert(work);
        } else {
            self.other_credits.insert(work, credit);
        }
    }

    /// Records the checklists of a setup that the user has opened.
    fn add_checklists(&mut self, run: &RunView) {
        if !run.changes.is_empty() {
            return;
        }

        for node in run.nodes.iter().map(|node| &node.plan.name) {
            for step in SETUP_STEPS {
                let Some(seen) = run.by_hand.commands_seen(node, step) else { continue };
                self.begun.insert((node.clone(), step));
                if seen == CommandsSeen::All {
                    self.commands_shown.insert((node.clone(), step));
                }
            }
        }
    }

    fn add_predictions(&mut self, run: &RunView) {
        for Prediction { question, predicted, has_begun, .. } in run.predictions.all() {
            let Some(answer) = predicted else { continue };
            let key = (question.step, question.text.clone());
            if *has_begun {
                self.predictions.insert(key.clone());
            }
            if question.step != Step::Drill {
                self.first_answers.entry(key).or_insert_with(|| answer.clone());
            }
        }
    }

    fn add_changes(&mut self, run: &RunView) {
        let procedure = self.procedure_of(run);
        let in_changes = run.credits.steps.iter().filter(|credited| credited.change.is_some());
        let steps = in_changes.map(|credited| (credited.node.clone(), credited.step)).collect();

        // An unfinished run has offered its last change, but nobody has done it. So only the
        // completed changes are considered.
        let is_all_by_hand = if is_finished(run) {
            run.guidance.is_all_by_hand()
        } else {
            let mut done = run.changes.rows().iter().filter(|row| row.is_done());
            done.all(|row| run.credits.has_change(row.change.serial))
        };
        let mut manual =
            ManualProcedure { procedure, steps, is_all_by_hand, is_finished: is_finished(run) };

        // A procedure that an earlier run left unfinished is merged with this one. After its
        // removal, the rest of a rejoin looks like a join.
        let is_continued = |last: &mut ManualProcedure| {
            let finishes_rejoin =
                (last.procedure, procedure) == (Procedure::Rejoin, Procedure::Join);
            !last.is_finished && (last.procedure == procedure || finishes_rejoin)
        };
        if let Some(begun) = self.procedures.pop_if(is_continued) {
            manual.procedure = begun.procedure;
            manual.steps.extend(begun.steps);
            manual.is_all_by_hand &= begun.is_all_by_hand;
        }

        if !manual.steps.is_empty() {
            self.procedures.push(manual);
        }
    }

    /// Classifies the changes of `run`. Only meaningful for changes that can be done by hand.
    fn procedure_of(&self, run: &RunView) -> Procedure {
        let changes = || run.changes.rows().iter().map(|row| &row.change);
        let removes_entry = |difference: &Difference| {
            difference.subject == Subject::Member && difference.new.is_none()
        };
        if run.is_restore() {
            Procedure::Restore
        } else if changes().any(|change| change.removes.is_some()) {
            Procedure::Removal
        } else if changes().any(|change| change.differences.iter().any(removes_entry))
            || run.nodes.iter().all(|node| self.members.contains(&node.plan.name))
        {
            Procedure::Rejoin
        } else {
            Procedure::Join
        }
    }

    /// The steps of the setup that the user has begun by hand, and that nobody has finished.
    pub fn unfinished(&self) -> impl Iterator<Item = &(MemberName, Step)> {
        self.begun.difference(&self.finished)
    }

    /// The nodes on which the user may have left work by hand unfinished.
    pub fn unfinished_nodes(&self) -> BTreeSet<&MemberName> {
        let is_open = |node: &&MemberName| !self.finished.contains(&((*node).clone(), Step::Start));
        let begun = self.unfinished().map(|(node, _)| node);
        self.followed.iter().filter(is_open).chain(begun).collect()
    }

    /// Who has done this step of the setup; `None` if it is not done.
    pub fn credit(&self, node: &MemberName, step: Step) -> Option<Credit> {
        let work = (node.clone(), step);
        if self.steps.contains(&work) {
            Some(Credit::User)
        } else {
            self.other_credits.get(&work).copied()
        }
    }

    /// Whether the user has done this step of the setup on some node.
    pub fn has_step(&self, step: Step) -> bool {
        self.steps.iter().any(|(_, done)| *done == step)
    }

    /// Whether a step of the setup was done with commands that appeared only on request.
    pub fn had_hidden_commands(&self, work: &(MemberName, Step)) -> bool {
        self.steps.contains(work) && !self.commands_shown.contains(work)
    }

    /// `3 of 5 steps on icc-etcd-1`, `11 steps on four nodes`, `every step on all five nodes`.
    fn describe_steps(&self) -> Option<String> {
        let nodes: BTreeSet<_> = self.steps.iter().map(|(node, _)| node).collect();
        let first = nodes.first()?;
        let done = self.steps.len();
        let mut on_nodes = self.finished.iter().filter(|(_, step)| step.has_tasks());

        Some(if nodes.len() == 1 {
            format!("{done} of {} steps on {first}", SETUP_STEPS.len())
        } else if self.has_step(Step::Verify) && on_nodes.all(|work| self.steps.contains(work)) {
            format!("every step on {}", all(nodes.len(), "node"))
        } else {
            format!("{done} steps on {} nodes", number(nodes.len()))
        })
    }

    /// `a rejoin`, `two restores`, `part of a join`.
    pub fn describe_procedures(&self) -> Vec<String> {
        let kinds: Vec<_> = self
            .procedures
            .iter()
            .map(|manual| (manual.procedure.noun(), manual.is_complete()))
            .collect();

        let mut phrases = Vec::new();
        for kind @ (noun, is_complete) in &kinds {
            let phrase = match (kinds.iter().filter(|other| *other == kind).count(), is_complete) {
                (1, true) => format!("a {noun}"),
                (1, false) => format!("part of a {noun}"),
                (many, true) => format!("{} {noun}s", number(many)),
                (many, false) => format!("parts of {} {noun}s", number(many)),
            };
            if !phrases.contains(&phrase) {
                phrases.push(phrase);
            }
        }
        phrases
    }

    /// `3 of 5 steps on icc-etcd-1 and a rejoin, with help three times`; `None` if quorate did it all.
    pub fn summary(&self) -> Option<String> {
        let parts: Vec<_> =
            self.describe_steps().into_iter().chain(self.describe_procedures()).collect();
        let help = match self.help_uses {
            0 => "without help".to_owned(),
            1 => "with help once".to_owned(),
            many => format!("with help {} times", number(many)),
        };
        (!parts.is_empty()).then(|| format!("{}, {help}", list(&parts)))
    }
}

fn is_finished(run: &RunView) -> bool {
    let rows = run.changes.rows();
    matches!(run.ended, Some(RunOutcome::Succeeded | RunOutcome::WithWarnings))
        || (!rows.is_empty() && rows.iter().all(super::changes::ChangeRow::is_finished))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::record::{By, Event, Record, StepOutcome};

    const SETUP: &str = include_str!("../../../tests/fixtures/screens/by-hand.ndjson");

    fn view(log: &str, more: impl IntoIterator<Item = Event>) -> RunView {
        let logged = log.lines().map(|line| serde_json::from_str(line).unwrap());
        let mut view = RunView::default();
        logged
            .chain(more.into_iter().map(|event| Record::new(0, event)))
            .for_each(|r| view.apply(&r));
        view
    }

    #[test]
    fn visits_add_up_until_a_step_is_undone_or_the_machines_are_fresh() {
        let node = || "icc-etcd-1".parse().unwrap();
        let ended = |step, by| Event::StepEnded {
            node: node(),
            step,
            outcome: StepOutcome::Done,
            took_ms: 0,
            by,
        };
        let first = view(SETUP, []);
        let start = SETUP.lines().next().unwrap();
        let summary = |next: RunView| LabWork::of([&first, &next]).summary().unwrap();

        let again = [ended(Step::Start, By::Quorate), ended(Step::Verify, By::User)];
        assert_eq!(summary(view(start, again)), "5 of 5 steps on icc-etcd-1, with help two times");

        let undone = Event::StepUndone { node: node(), step: Step::Configure };
        assert_eq!(
            summary(view(start, [undone])),
            "2 of 5 steps on icc-etcd-1, with help two times"
        );
        assert_eq!(summary(first.clone()), "4 of 5 steps on icc-etcd-1, with help two times");
    }
}
