//! The progress grid: a row per node and a column per step. Its layout stays fixed during a run.

use ratatui::text::{Line, Span};

use super::{header::cells, quorum, row_writer::RowWriter, text, theme::Theme};
use crate::{
    event::{
        Step, StepOutcome, TaskOutcome,
        state::{Link, NodeState, WatchState},
    },
    screen::Context,
    units,
};

/// The width of the names at 80 columns, in cells.
const NAME_WIDTH: usize = 13;
/// The maximum width of a step, and the minimum for the last one, in cells.
const MAX_STEP_WIDTH: usize = 14;
const MIN_LAST_WIDTH: usize = 11;
/// Below 80 columns, the other steps need the space to show `✓ by you`.
const NARROW_LAST_WIDTH: usize = 8;
/// The longest progress bar, in cells.
const MAX_BAR_WIDTH: usize = 7;

/// The grid's height in rows: titles, nodes and the quorum.
pub(crate) fn rows(cx: &Context) -> usize {
    cx.run.nodes.len() + 2
}

/// Draws the grid. To fit `max_rows`, drops the quorum row first, then the titles, then the nodes
/// furthest from the selected one.
pub(crate) fn draw(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>, max_rows: usize) {
    let nodes = &cx.run.nodes;
    let columns = Columns::new(cx, writer.width());
    if max_rows > nodes.len() {
        for (step, column, _) in columns.steps() {
            writer.put(cells(column), title(step));
        }
        writer.blank();
    }
    let shown = nodes.len().min(max_rows);
    let first = (cx.node + 1).saturating_sub(shown).min(nodes.len() - shown);
    for (index, node) in nodes.iter().enumerate().skip(first).take(shown) {
        draw_row(cx, node, theme, index == cx.node, &columns, writer);
    }
    if max_rows >= rows(cx) {
        quorum::draw(cx, theme, writer);
    }
}

/// The title of a step's column. Preflight has no column: until it is done, the row shows its
/// result.
fn title(step: Step) -> &'static str {
    match step {
        Step::Preflight => "preflight",
        Step::Members => "members",
        Step::Certificates => "certs",
        Step::Install => "install",
        Step::Configure => "config",
        Step::Start => "start",
        Step::Verify => "verify",
        Step::Reset => "reset",
        Step::Drill => "drill",
    }
}

/// The layout of the columns, in cells.
struct Columns {
    /// The width of the names.
    name: usize,
    steps: Vec<Step>,
    step_width: usize,
}

impl Columns {
    fn new(cx: &Context, width: usize) -> Self {
        let names = cx.run.nodes.iter().map(|n| text::width(n.plan.name.as_str()));
        let widest = NAME_WIDTH + width.saturating_sub(80);
        let name = (names.max().unwrap_or_default() + 2).clamp(NAME_WIDTH, widest);
        let planned = cx.run.started.as_ref().map(|s| s.steps.as_slice()).unwrap_or_default();
        let steps: Vec<_> = planned.iter().copied().filter(|s| *s != Step::Preflight).collect();
        let last = if width < 80 { NARROW_LAST_WIDTH } else { MIN_LAST_WIDTH };
        let available = width.saturating_sub(3 + name + last);
        let step_width = (available / steps.len().saturating_sub(1).max(1)).min(MAX_STEP_WIDTH);
        Self { name, steps, step_width }
    }

    /// Each step with its column and width; the last one takes the rest.
    fn steps(&self) -> impl Iterator<Item = (Step, usize, Option<usize>)> {
        let last = self.steps.len().saturating_sub(1);
        self.steps.iter().enumerate().map(move |(index, step)| {
            (
                *step,
                3 + self.name + index * self.step_width,
                (index < last).then_some(self.step_width),
            )
        })
    }
}

fn draw_row(
    cx: &Context,
    node: &NodeState,
    theme: &Theme,
    selected: bool,
    columns: &Columns,
    writer: &mut RowWriter<'_>,
) {
    let (pointer, style) = theme.pointer(selected);
    let shown = text::fit(node.plan.name.as_str(), columns.name - 1);
    writer.put(0, Line::from(vec![pointer, Span::styled(shown, style)]));
    if !node.is_past(Step::Preflight) || cx.step() == Some(Step::Preflight) {
        writer.put(cells(3 + columns.name), preflight_status(node, theme));
        writer.blank();
        return;
    }
    for (step, column, width) in columns.steps() {
        let rest = writer.width().saturating_sub(column + 1);
        let running = node.undoing.is_some_and(|undone| undone <= step)
            || node.outcome(step).is_none() && node.step == Some(step);
        // A running step can use the cells of the steps after it.
        let available =
            if running { rest } else { width.map_or(rest, |width| rest.min(width - 1)) };
        writer.put(
            cells(column),
            step_cell(node, step, theme, width.unwrap_or(MIN_LAST_WIDTH), available),
        );
        if running && !has_bar(node) {
            break;
        }
    }
    writer.blank();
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
        (Link::Idle, _) => Line::raw("·"),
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

fn step_cell(
    node: &NodeState,
    step: Step,
    theme: &Theme,
    width: usize,
    available: usize,
) -> Line<'static> {
    if node.undoing.is_some_and(|undone| undone <= step) {
        return Line::from(vec![theme.running(), " undoing".into()]);
    }
    let ended = node.ended.iter().rev().find(|(s, ..)| *s == step);
    let Some((_, outcome, took_ms)) = ended else {
        return unfinished_cell(node, step, theme, width, available);
    };
    match outcome {
        StepOutcome::Done | StepOutcome::Unchanged => {
            let text = step_detail(node, step, *took_ms);
            let fits = text::width(&text) < available;
            Line::from(vec![theme.ok(), Span::raw(if fits { text } else { String::new() })])
        }
        StepOutcome::Failed => Line::from(vec![theme.error(), " failed".into()]),
        StepOutcome::Differs => Line::from(vec![theme.warning(), " differs".into()]),
        StepOutcome::Stopped => Line::from(vec![theme.warning(), " stopped".into()]),
    }
}

/// A detail worth showing for a finished step.
fn step_detail(node: &NodeState, step: Step, took_ms: u64) -> String {
    let survey = node.seen.as_ref();
    match step {
        _ if node.by_hand.contains(&step) => " by you".to_owned(),
        Step::Certificates | Step::Configure | Step::Start
            if node.outcome(step) == Some(StepOutcome::Unchanged) =>
        {
            " unchanged".to_owned()
        }
        Step::Certificates => {
            let tasks = node.tasks.iter().filter(|t| t.plan.id.step == step);
            let copied = tasks.filter(|t| matches!(t.outcome, Some((TaskOutcome::Changed, _))));
            match copied.filter(|t| t.plan.id.name != "directory").count() {
                0 => String::new(),
                1 => " 1 file".to_owned(),
                files => format!(" {files} files"),
            }
        }
        Step::Install => {
            let version = survey.and_then(|s| s.installed.or(s.offered));
            version.map(|version| format!(" {version}")).unwrap_or_default()
        }
        Step::Start => format!(" up {}", units::seconds(took_ms)),
        Step::Verify => {
            let latency = node.member.as_ref().map(|m| units::millis(m.took_us));
            latency.map(|latency| format!(" {latency}")).unwrap_or_default()
        }
        _ => String::new(),
    }
}

fn has_bar(node: &NodeState) -> bool {
    node.progress.as_ref().is_some_and(|(percent, _)| *percent > 0)
}

fn unfinished_cell(
    node: &NodeState,
    step: Step,
    theme: &Theme,
    width: usize,
    available: usize,
) -> Line<'static> {
    if node.step != Some(step) {
        return Line::raw("·");
    }
    if let Link::Lost(reason) = &node.link {
        let text = text::fit(&format!(" connection lost: {reason}"), available.saturating_sub(1));
        return Line::from(vec![theme.error(), Span::raw(text)]);
    }
    if manual_watch(node, step).is_some() {
        return Line::raw("· in progress");
    }
    if let Some((percent, _)) = node.progress.as_ref().filter(|_| has_bar(node)) {
        return progress_bar(*percent, width, theme);
    }
    let tasks: Vec<_> = node.tasks.iter().filter(|t| t.plan.id.step == step).collect();
    let current = tasks.iter().position(|t| t.running);
    let activity =
        match (&node.progress, current.and_then(|current| Some((current, tasks.get(current)?)))) {
            (Some((_, activity)), _) => activity.clone(),
            (None, Some(_)) if step == Step::Start => "starting".to_owned(),
            (None, Some((_, task))) if tasks.len() == 1 => task.plan.title.clone(),
            (None, Some((current, task))) => {
                let position = format!("{} of {}", current + 1, tasks.len());
                let full = format!("{position}: {}", task.plan.title);
                // The output pane has the whole title of the selected node's task.
                if text::width(&full) + 2 <= available { full } else { position }
            }
            (None, None) => "checking".to_owned(),
        };
    let text = text::fit(&format!(" {activity}"), available.saturating_sub(1));
    Line::from(vec![theme.running(), Span::raw(text)])
}

/// A progress bar and its percentage, at most `width` cells wide.
fn progress_bar(percent: u8, width: usize, theme: &Theme) -> Line<'static> {
    let number = format!("{percent:>3}%");
    let cells = MAX_BAR_WIDTH.min(width.saturating_sub(number.len() + 1));
    let filled = usize::from(percent.min(100)) * cells / 100;
    Line::from(vec![
        Span::styled("█".repeat(filled), theme.busy),
        Span::raw("░".repeat(cells - filled)),
        Span::raw(number),
    ])
}

/// The checks of this step on the node, if the user is doing it by hand.
pub(crate) fn manual_watch(node: &NodeState, step: Step) -> Option<&WatchState> {
    node.watch.as_ref().filter(|watch| watch.step == step)
}
