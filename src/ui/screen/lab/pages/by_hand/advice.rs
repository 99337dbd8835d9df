//! The lines below a step's checklist: a failure, a mistake, a hint, or else the lesson's note.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{
    ByHand,
    checklist::{command_rows, first_mistake},
    emulator::InputState,
};
use crate::{
    base::words::number,
    logic::{
        findings::{Finding, FindingId, Tag, Wording},
        record::Hint,
        run_view::node_steps::StepState,
        script::Step,
        training::{
            checklist::checklist_item,
            feedback::{Feedback, has_mistake},
            lesson::Block,
        },
    },
    ui::screen::{
        frame::Context,
        kit::{Theme, text},
        lab::LabState,
    },
};

/// Maximum height of a step's note, in lines.
pub(super) const NOTE_LINES: usize = 2;
/// What a member notices of another node's outage or wrong settings.
const PEER_PROBLEMS: [FindingId; 5] = [
    FindingId::OtherCluster,
    FindingId::ClusterIdMismatch,
    FindingId::PeerUnreachable,
    FindingId::PeerPortBlocked,
    FindingId::PeerPortClosed,
];
const INDENT: &str = "  ";

pub(super) fn lines(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    note: &[Block<'_>],
    width: usize,
) -> Vec<Line<'static>> {
    let mut lines = match last_command(page, cx, lab) {
        Some(mistake) => marked(theme.warning(), &mistake, theme.plain, width),
        None => Vec::new(),
    };
    if let Some(command) = page.correction_without_task(cx, lab).filter(|_| !lines.is_empty()) {
        lines.extend(command_rows(&command, theme, width));
    }
    if page.done(cx, lab) {
        lines.extend(done_lines(page, cx, theme, width));
    }
    if !lines.is_empty() {
        return lines;
    }

    if let Some(hint) = requested_hint(page, cx) {
        return paragraph(&format!("Hint: {hint}"), theme.warn, width);
    }
    if let Some(failure) = page.failure(cx) {
        let detail = failure.evidence.last().unwrap_or(&failure.cause);
        let mut lines = marked(theme.error(), &failure.message, theme.strong, width);
        lines.extend(paragraph(&text::fit(detail, width * NOTE_LINES), theme.plain, width));
        return lines;
    }
    let is_handed_over = match page.step_state(cx) {
        Some(state) => state == StepState::Running,
        None => page.hint == Some(Hint::Done),
    };
    if is_handed_over && cx.running() {
        return paragraph("quorate is doing it. Watch the checklist.", theme.busy, width);
    }

    // One mistake at a time: the checklist explains its own.
    if first_mistake(page, cx).is_some() {
        return Vec::new();
    }
    if let Some(finding) = page.problems(cx).first() {
        let problem = with_remedy(page, cx, lab, finding.local_headline().to_owned(), finding);
        return marked(theme.warning(), &problem, theme.plain, width);
    }
    if !page.unstarted_peers(cx).is_empty() {
        return paragraph(&waiting_start(cx, theme), theme.plain, width);
    }

    if note.is_empty() {
        risks_of_last_step(page, cx, theme, width)
    } else {
        note_lines(note, theme, width)
    }
}

/// In a setup by hand, the next checklist replaces a finished one before the user can read it.
fn risks_of_last_step(
    page: &ByHand,
    cx: &Context,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let Some(node) = page.node(cx).filter(|_| page.is_setup() && !page.has_worked_here) else {
        return Vec::new();
    };
    let last = Step::BOOTSTRAP.into_iter().rfind(|step| Some(*step) < page.step());
    let tasks = node.tasks.iter().filter(|task| task.has_passed && Some(task.plan.id.step) == last);

    let mut lines = Vec::new();
    for task in tasks {
        for (index, risk) in Feedback(&task.differences).risk().enumerate() {
            let symbol = if index == 0 { theme.warning() } else { " ".into() };
            lines.extend(marked(symbol, risk, theme.warn, width));
        }
    }
    lines
}

pub(super) fn wrapped(text: &str, style: Style, width: usize) -> Vec<Line<'static>> {
    text::wrap(text, width, "", "").into_iter().map(|row| Span::styled(row, style).into()).collect()
}

/// The risks that remain after the step, and how to continue.
fn done_lines(page: &ByHand, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    // Skip the first sentence of each risk: the task's row in the checklist shows it.
    let risks =
        page.tasks(cx).into_iter().flat_map(|task| Feedback(&task.differences).risk().skip(1));
    let mut lines: Vec<_> = risks.flat_map(|risk| paragraph(risk, theme.warn, width)).collect();

    let done = format!("All done. {}", theme.key_hint(page.continue_hint(cx)));
    lines.extend(paragraph(&done, theme.strong, width));
    lines
}

/// The hint for the first open task, once the user has asked for it.
fn requested_hint(page: &ByHand, cx: &Context) -> Option<&'static str> {
    if !matches!(page.hint, Some(Hint::Hint | Hint::Line)) || !page.has_current_results(cx) {
        return None;
    }
    Some(checklist_item(&page.open_task(cx)?.plan.id)?.hint)
}

/// The first paragraph of the lesson's note, cut to [`NOTE_LINES`].
fn note_lines(note: &[Block<'_>], theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let note = note.iter().find_map(|block| match block {
        Block::Text(note) => Some(note.replace('\n', " ")),
        Block::Code(_) => None,
    });
    let cells = width.saturating_sub(INDENT.len()) * NOTE_LINES;
    paragraph(&text::fit(&note.unwrap_or_default(), cells), theme.plain, width)
}

/// What was wrong with the last command, and why.
fn last_command(page: &ByHand, cx: &Context, lab: &LabState) -> Option<String> {
    // The command that runs now may be the correction.
    let terminal = &page.shell.terminal;
    if terminal.input_state() == InputState::Running && !terminal.is_scrolled() {
        return None;
    }

    let found = page.shell_diagnosis(cx)?;
    // The note about the quorum explains a timeout better.
    if found.has_tag(Tag::Symptom) && page.step_state(cx) == Some(StepState::WaitsForQuorum) {
        return None;
    }
    let finding = found.finding();
    let message = match found.wording {
        // The line may come from an old log. Its general cause is too long for this place.
        Wording::LogLine if page.done(cx, lab) => return None,
        Wording::LogLine => found.local_headline(),
        Wording::Report | Wording::Correction => {
            format!("{} {}", found.local_headline(), finding.cause)
        }
    };
    Some(with_remedy(page, cx, lab, message, &finding))
}

/// Appends the remedy, unless it could give away a hidden command.
fn with_remedy(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    message: String,
    finding: &Finding,
) -> String {
    match cause_on_other_node(page, cx, finding) {
        Some(cause) => format!("{message} {cause}"),
        None if page.hides_command(cx, lab) => message,
        None => format!("{message} {}", finding.remedy),
    }
}

/// Names the node whose outage or mistake explains why this member cannot work with its peers.
fn cause_on_other_node(page: &ByHand, cx: &Context, finding: &Finding) -> Option<String> {
    let is_about_peers = PEER_PROBLEMS.into_iter().any(|id| finding.id == id);
    if !is_about_peers || first_mistake(page, cx).is_some() {
        return None;
    }

    let nodes = (1..).zip(cx.run.nodes.iter().map(|node| &node.plan.name));
    let others = || nodes.clone().filter(|(_, name)| Some(*name) != page.node.as_ref());
    let is_silence =
        finding.id != FindingId::OtherCluster && finding.id != FindingId::ClusterIdMismatch;
    if is_silence
        && let Some((_, name)) = others().find(|(_, name)| page.lacks_connection(cx, name))
    {
        return Some(format!("quorate cannot reach {name} either. Wait until it is back."));
    }

    let is_set_up_wrong = |name| {
        [Step::Configure, Step::Start].into_iter().any(|step| has_mistake(&cx.run, name, step))
    };
    let (number, name) = others().find(|(_, name)| is_set_up_wrong(name))?;
    let keys = if page.is_replay() { String::new() } else { format!(" Ctrl-Y {number} opens it.") };
    Some(format!("The mistake is on {name}.{keys}"))
}

fn waiting_start(cx: &Context, theme: &Theme) -> String {
    let quorum = number(cx.run.quorum());
    let keys = theme.key_hint("Press F2, then Enter, to start the others.");
    format!(
        "`systemctl start` waits until {quorum} members are up; after Ctrl-C, etcd still does. {keys}"
    )
}

fn paragraph(text: &str, style: Style, width: usize) -> Vec<Line<'static>> {
    marked(" ".into(), text, style, width)
}

/// A paragraph with `symbol` in front of its first row.
fn marked(symbol: Span<'static>, text: &str, style: Style, width: usize) -> Vec<Line<'static>> {
    let mut symbol = Some(symbol);
    let rows = text::wrap(text, width.saturating_sub(INDENT.len()), "", "").into_iter();
    rows.map(|row| {
        let lead = symbol.take().unwrap_or_else(|| " ".into());
        Line::from(vec![lead, " ".into(), Span::styled(row, style)])
    })
    .collect()
}
