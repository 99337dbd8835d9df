//! What a step's panel shows for one node.

use ratatui::text::{Line, Span};

use super::{manual_watch, took_ms};
use crate::{
    base::units,
    event::{
        Step, StepOutcome, TaskOutcome,
        state::{Link, NodeState, TaskState},
        words::count,
    },
    logic::{
        record::guidance::ManualMode,
        script::{layout::ENV_FILE, task_name},
    },
    ui::screen::{
        Context,
        widgets::{task_words, text, theme::Theme},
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
        if checklist.is_some_and(|list| list.mode == Some(ManualMode::Probe)) {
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
        let done = self.tasks(node).filter(|task| task.holds).count();

        match (&node.progress, self.step) {
            // A full bar would say that the step is done.
            (Some((percent @ 1..100, _)), _) => self.bar((*percent).into()),
            (Some(_), _) if !self.tasks(node).any(|task| task.running) => running("waiting"),
            _ if done == total || !self.cx.run.went => running("checking"),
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
        let (cx, step) = (self.cx, self.step);
        let cell = |results: &[&str], detail: &str| Cell {
            status: self.line(self.theme.ok(), &[results, &["done"]].concat()),
            detail: self.line(" ".into(), &[detail]).style(self.theme.dim),
        };

        let is_unchanged = node.outcome(step) == Some(StepOutcome::Unchanged);
        let was_by_user = is_unchanged
            && step != Step::Verify
            && cx.live.earlier.steps.contains(&(node.plan.name.clone(), step));
        if was_by_user || node.by_hand.contains(&step) {
            return cell(&["by you"], "");
        }

        let took = took_ms(node, step).map(units::seconds).unwrap_or_default();
        let changed =
            self.tasks(node).filter(|task| matches!(task.outcome, Some((TaskOutcome::Changed, _))));
        let changed: Vec<_> = changed.map(|task| task.plan.id.name.as_str()).collect();
        let counted = |total, noun| if total > 0 { count(total, noun) } else { String::new() };
        match step {
            Step::Install => {
                match node.seen.as_ref().and_then(|seen| seen.installed.or(seen.offered)) {
                    Some(version) => {
                        cell(&[&format!("etcd {version}"), &version.to_string()], &took)
                    }
                    None => cell(&[], &took),
                }
            }
            Step::Verify => match &node.member {
                Some(member) => cell(&[&units::millis(member.took_us)], "to answer"),
                None => cell(&[], ""),
            },
            _ if is_unchanged => cell(&["unchanged"], ""),
            Step::Certificates => {
                let files = changed.iter().filter(|name| **name != task_name::DIRECTORY).count();
                cell(&[&counted(files, "file")], "in /etc/etcd")
            }
            Step::Configure if changed.contains(&task_name::SETTINGS) => {
                let settings = cx
                    .run
                    .activities
                    .settings(&node.plan.name)
                    .map(|total| count(total, "setting"));
                cell(&[&settings.unwrap_or_default(), "written"], ENV_FILE)
            }
            Step::Start if self.has_details => cell(&["up"], &took),
            Step::Start => cell(&[&format!("up {took}"), "up"], ""),
            _ => cell(&[&counted(changed.len(), "task")], &took),
        }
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
