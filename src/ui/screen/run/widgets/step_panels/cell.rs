//! What a step's panel shows for one node.

use ratatui::text::{Line, Span};

use super::{manual_watch, took_ms};
use crate::{
    base::{units, words::count},
    logic::{
        record::{StepOutcome, TaskOutcome, guidance::ManualMode},
        run_view::node::{Link, NodeState, TaskState},
        script::{Step, layout::ENV_FILE, task_name},
        training::feedback::has_mistake,
    },
    ui::screen::{
        frame::Context,
        kit::{Theme, text},
        run::widgets::task_words,
    },
};

pub(super) struct Cell {
    pub(super) status: Line<'static>,
    /// The second row, if the panel has room for one.
    pub(super) detail: Line<'static>,
}

impl From<Line<'static>> for Cell {
    fn from(status: Line<'static>) -> Self {
        Self { status, detail: Line::default() }
    }
}

/// Builds the cells of one panel.
pub(super) struct Cells<'a> {
    pub(super) cx: &'a Context,
    pub(super) theme: &'a Theme,
    pub(super) step: Step,
    pub(super) width: usize,
    pub(super) has_details: bool,
}

impl Cells<'_> {
    pub(super) fn of(&self, node: &NodeState) -> Cell {
        let theme = self.theme;
        if self.step == Step::Preflight {
            return preflight_status(node, theme).into();
        }
        if node.undoing.is_some_and(|undone| undone <= self.step) {
            return self.line(theme.running(), &["undoing"]).into();
        }

        match node.outcome(self.step) {
            None if self.cx.run.is_followed
                && has_mistake(&self.cx.run, &node.plan.name, self.step) =>
            {
                self.line(theme.error(), &["has a mistake", "mistake"]).into()
            }
            None if node.step == Some(self.step) => self.begun(node),
            None => self.pending(node).style(theme.dim).into(),
            Some(StepOutcome::Done | StepOutcome::Unchanged) => self.finished(node),
            Some(StepOutcome::Failed) => self.line(theme.error(), &["failed"]).into(),
            Some(StepOutcome::Differs) => self.line(theme.warning(), &["differs"]).into(),
            Some(StepOutcome::Stopped) => self.line(theme.warning(), &["stopped"]).into(),
        }
    }

    fn pending(&self, node: &NodeState) -> Line<'static> {
        let is_next =
            self.step == Step::Start && node.is_past(Step::Configure) && self.cx.running();
        if is_next && self.cx.step().is_some_and(|current| current < self.step) {
            self.line("·".into(), &["waits for the rest", "waits"])
        } else {
            "·".into()
        }
    }

    fn begun(&self, node: &NodeState) -> Cell {
        if matches!(node.link, Link::Lost(_)) {
            return self.line(self.theme.error(), &["connection lost", "no SSH"]).into();
        }
        if manual_watch(node, self.step).is_none() {
            let activity = task_words::activity(self.cx, node, self.width).unwrap_or_default();
            return Cell {
                status: self.progress(node),
                detail: Line::styled(activity, self.theme.busy),
            };
        }

        let checklist = self.cx.run.guidance.checklist(&node.plan.name, self.step);
        let is_followed = self.cx.run.is_followed;
        if is_followed && super::start_waits(node) {
            self.line(self.theme.running(), &["waits for a quorum", "waits"]).into()
        } else if is_followed || checklist.is_some_and(|list| list.mode == Some(ManualMode::Probe))
        {
            Line::styled("·", self.theme.dim).into()
        } else {
            self.line(self.theme.running(), &["by hand", "by you"]).into()
        }
    }

    /// A bar shows what apt or a transfer reports, or the share of a step's files that are in place.
    /// The tasks of other steps differ too much in length for their count to measure anything.
    fn progress(&self, node: &NodeState) -> Line<'static> {
        let running = |word| self.line(self.theme.running(), &[word, "busy"]);
        let total = self.tasks(node).count();
        let done = self.tasks(node).filter(|task| task.has_passed).count();

        match (&node.progress, self.step) {
            // A full bar would suggest that the step is done.
            (Some((percent @ 1..100, _)), _) => self.bar((*percent).into()),
            (Some(_), _) if !self.tasks(node).any(|task| task.running) => running("waiting"),
            _ if done == total || !self.cx.run.is_confirmed() => running("checking"),
            (_, Step::Certificates | Step::Configure) => self.bar((100 * done / total) as u64),
            (_, Step::Install) => running("installing"),
            (_, Step::Start) => running("starting"),
            _ => running("working"),
        }
    }

    fn bar(&self, percent: u64) -> Line<'static> {
        let label = format!(" {percent:>3}%");
        let cells = self.width.saturating_sub(label.len() + usize::from(self.has_details));
        let [done, rest] = self.theme.bar(percent, 100, cells, self.theme.busy);
        Line::from(vec![done, rest, label.into()])
    }

    fn finished(&self, node: &NodeState) -> Cell {
        if self.was_done_by_hand(node) {
            return self.done(&["by you"], "");
        }

        let took = took_ms(node, self.step).map_or_default(units::seconds);
        let changed = self.changed_tasks(node);
        match self.step {
            Step::Install => self.installed(node, &took),
            Step::Verify => match &node.member {
                Some(member) => self.done(&[&units::millis(member.took_us)], "to answer"),
                None => self.done(&[], ""),
            },
            _ if self.is_unchanged(node) => self.done(&["unchanged"], ""),
            Step::Certificates => {
                let files =
                    changed.iter().filter(|name| task_name::TLS_FILES.contains(name)).count();
                self.done(&[&count_or_empty(files, "file")], "in /etc/etcd")
            }
            Step::Configure if changed.contains(&task_name::SETTINGS) => {
                let total = self.cx.run.activities.settings(&node.plan.name);
                let settings = total.map_or_default(|total| count(total, "setting"));
                self.done(&[&settings, "written"], ENV_FILE)
            }
            Step::Start if self.has_details => self.done(&["up"], &took),
            Step::Start => self.done(&[&format!("up {took}"), "up"], ""),
            _ => self.done(&[&count_or_empty(changed.len(), "task")], &took),
        }
    }

    fn installed(&self, node: &NodeState, took: &str) -> Cell {
        match node.seen.as_ref().and_then(|seen| seen.installed.or(seen.offered)) {
            Some(version) => self.done(&[&format!("etcd {version}"), &version.to_string()], took),
            None => self.done(&[], took),
        }
    }

    /// A check mark with the first of `results` that fits, or else with "done".
    fn done(&self, results: &[&str], detail: &str) -> Cell {
        Cell {
            status: self.line(self.theme.ok(), &[results, &["done"]].concat()),
            detail: self.line(" ".into(), &[detail]).style(self.theme.dim),
        }
    }

    /// Whether the user has done the step on this node, in this run or on an earlier visit.
    fn was_done_by_hand(&self, node: &NodeState) -> bool {
        let was_done_earlier = (self.is_unchanged(node) || self.cx.run.is_followed)
            && self.step != Step::Verify
            && self.cx.lab_work().steps.contains(&(node.plan.name.clone(), self.step));
        was_done_earlier || node.by_hand.contains(&self.step)
    }

    fn is_unchanged(&self, node: &NodeState) -> bool {
        node.outcome(self.step) == Some(StepOutcome::Unchanged)
    }

    /// The names of the step's tasks that have changed the node.
    fn changed_tasks<'n>(&self, node: &'n NodeState) -> Vec<&'n str> {
        self.tasks(node)
            .filter(|task| matches!(task.outcome, Some((TaskOutcome::Changed, _))))
            .map(|task| task.plan.id.name.as_str())
            .collect()
    }

    fn tasks<'n>(&self, node: &'n NodeState) -> impl Iterator<Item = &'n TaskState> {
        node.tasks.iter().filter(|task| task.plan.id.step == self.step)
    }

    /// A symbol, and the first of `texts` that fits.
    fn line(&self, symbol: Span<'static>, texts: &[&str]) -> Line<'static> {
        let text =
            texts.iter().find(|text| !text.is_empty() && text::width(text) + 2 <= self.width);
        Line::from(vec![symbol, format!(" {}", text.unwrap_or(&"")).into()])
    }
}

fn count_or_empty(total: usize, noun: &str) -> String {
    if total > 0 { count(total, noun) } else { String::new() }
}

fn preflight_status(node: &NodeState, theme: &Theme) -> Line<'static> {
    let running = |text: String| Line::from(vec![theme.running(), Span::raw(format!(" {text}"))]);
    match (&node.link, node.outcome(Step::Preflight)) {
        (_, Some(StepOutcome::Failed | StepOutcome::Differs)) => {
            Line::from(vec![theme.error(), " needs attention; nothing was changed".into()])
        }
        (Link::Lost(reason), _) => {
            Line::from(vec![theme.error(), Span::raw(format!(" cannot be reached: {reason}"))])
        }
        (Link::Idle, _) => theme.muted("·").into(),
        (Link::Connecting, _) => running(format!("connecting to {}", node.plan.address)),
        (Link::Up { user, .. }, _) => match &node.seen {
            Some(survey) if node.is_past(Step::Preflight) => Line::from(vec![
                theme.ok(),
                format!(" {}, logged in as {user}", survey.system).into(),
            ]),
            Some(survey) => running(format!("{}, logged in as {user}; checking", survey.system)),
            None => running(format!("logged in as {user}; checking")),
        },
    }
}
