//! Guided mode for the changes to an existing cluster. The engine reports where it waits.

use ratatui::{buffer::Buffer, layout::Rect, text::Span};

use super::GuidedChoice;
use crate::{
    base::words::number,
    cluster::MemberName,
    logic::{
        record::{
            change::PlannedChange,
            guidance::{Part, Pause},
        },
        script::Step,
        training::lesson::for_change,
    },
    ui::screen::{
        frame::Context,
        kit::{
            Panel, RowWriter, Theme,
            layout::{split_bottom, split_right, split_top},
            text,
        },
        run::widgets::{activity, change_list, cluster_panel, lesson, member_table, progress},
    },
};

/// The height of the explanation in its panel, in rows.
const WHY_ROWS: u16 = 8;
/// The rows that the plan and the explanation need. The member table is drawn only if it fits below
/// them.
const MIN_ROWS_ABOVE_TABLE: u16 = 18;
const LABEL_WIDTH: usize = 6;
/// The longest title of a change that fits in the menu, in cells. A longer one is replaced by the
/// change's number.
const MAX_TITLE_WIDTH: usize = 48;

/// The step at which the run last paused. A pause before a whole change belongs to no step, and
/// counts as Members.
pub(super) fn step(cx: &Context) -> Step {
    match &cx.run.guidance.last_pause {
        Some(Pause::Change(change)) => change.part.as_ref().map_or(Step::Members, |part| part.step),
        Some(Pause::Verify) => Step::Verify,
        None => Step::Members,
    }
}

pub(super) fn choices(cx: &Context) -> Vec<GuidedChoice> {
    let change = match cx.run.guidance.pause() {
        None => return Vec::new(),
        Some(Pause::Verify) => {
            let all = cx.run.nodes.iter().map(|node| node.plan.name.clone());
            return vec![GuidedChoice::Run(all.collect())];
        }
        Some(Pause::Change(change)) => change,
    };

    let mut choices = Vec::new();
    if let Some(part) = &change.part {
        choices.extend(part.nodes.first().cloned().map(GuidedChoice::ByHand));
        // Once another node has finished this part, offer to run it first: doing it by hand once is
        // enough to learn it.
        let position = if part.is_begun { 0 } else { choices.len() };
        choices.insert(position, GuidedChoice::Run(part.nodes.clone()));
    }

    choices.push(GuidedChoice::RunChange(change.serial));
    if change.part.is_none() && change.can_be_manual && cx.capabilities.shell {
        choices.push(GuidedChoice::BeginByHand(change.serial));
    }
    choices.push(GuidedChoice::RunRemaining);
    choices
}

/// The change that waits or runs, and its number.
fn current(cx: &Context) -> Option<(usize, &PlannedChange)> {
    let serial = cx.run.guidance.last_pause.as_ref()?.change()?.serial;
    let mut numbered = (1..).zip(cx.run.changes.rows().iter().map(|row| &row.change));
    numbered.find(|(_, change)| change.serial == serial)
}

pub(super) fn status_line(cx: &Context, selected: Option<&GuidedChoice>) -> String {
    let Some(choice) = selected else {
        return "Running. quorate waits for you before the next step.".to_owned();
    };
    let hint = match choice {
        GuidedChoice::ByHand(_) | GuidedChoice::BeginByHand(_) if cx.hides_commands() => {
            "Opens a shell, with a checklist that hides its commands."
        }
        GuidedChoice::ByHand(_) | GuidedChoice::BeginByHand(_) => {
            "Opens a shell, with a checklist."
        }
        other => other.usual_hint(),
    };
    format!("Step {} of {}. {hint}", position(cx), cx.run.changes.len() + 1)
}

/// The number of the step that waits or runs. Verify follows the last change.
fn position(cx: &Context) -> usize {
    current(cx).map_or(cx.run.changes.len() + 1, |(position, _)| position)
}

fn describe_nodes(nodes: &[MemberName], is_rest: bool) -> String {
    match nodes {
        [one] => one.to_string(),
        _ if is_rest => format!("the other {}", number(nodes.len())),
        [_, _] => "both".to_owned(),
        _ => format!("all {}", number(nodes.len())),
    }
}

pub(super) fn label(cx: &Context, choice: &GuidedChoice) -> String {
    let title = current(cx).map_or("", |(_, change)| &change.title);
    match (choice, cx.run.guidance.part()) {
        (GuidedChoice::Run(nodes), Some(part)) => {
            format!("Run it on {}", describe_nodes(nodes, part.is_begun))
        }
        (GuidedChoice::TryOn(node), _) => format!("Run it on {node}"),
        (GuidedChoice::Run(_), None) => "Verify the cluster".to_owned(),
        (GuidedChoice::RunChange(_), Some(_)) => format!("Run the rest of step {}", position(cx)),
        (GuidedChoice::RunChange(_), None) if text::width(title) > MAX_TITLE_WIDTH => {
            format!("Run step {}", position(cx))
        }
        (GuidedChoice::RunChange(_), None) => title.to_owned(),
        (GuidedChoice::BeginByHand(_), _) => "Do it by hand".to_owned(),
        (GuidedChoice::ByHand(node), _) => format!("Do it by hand on {node}"),
        (GuidedChoice::Next(_) | GuidedChoice::RunRemaining, _) => {
            "Run all remaining steps".to_owned()
        }
    }
}

pub(super) fn draw(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    if choices(cx).is_empty() {
        let step = progress::step_of_change(cx);
        return progress::draw_changes(cx, theme, step, area, buf);
    }

    let (headline, body) = split_top(area, 1);
    RowWriter::new(headline, buf).put(1, progress::describe_cluster(&cx.cluster(), theme));

    let side_width = progress::side_width(area.width);
    if progress::is_tall(area) {
        draw_tall(cx, theme, side_width, body, buf);
    } else {
        draw_compact(cx, theme, side_width, body, buf);
    }
}

/// Draws the plan beside the picture, and the explanation below both.
fn draw_compact(cx: &Context, theme: &Theme, side_width: u16, area: Rect, buf: &mut Buffer) {
    let (top, why) = split_bottom(area, WHY_ROWS.min(area.height * 2 / 3));
    let (list, picture) = split_right(top, side_width);
    change_list::draw(cx, theme, list, buf);
    cluster_panel::draw(cx, theme, picture, buf);
    draw_explanation(cx, theme, why, buf);
}

/// Draws the plan and the explanation on the left, the picture and the node's activity on the
/// right, and the member table at the bottom.
fn draw_tall(cx: &Context, theme: &Theme, side_width: u16, area: Rect, buf: &mut Buffer) {
    let table_rows = member_table::height(cx);
    let has_table = area.height >= table_rows + MIN_ROWS_ABOVE_TABLE;
    let (body, table) = split_bottom(area, if has_table { table_rows } else { 0 });
    if has_table {
        member_table::draw(cx, None, theme, None, table, buf);
    }

    let (main, side) = split_right(body, side_width);
    let list_rows = change_list::rows(cx, theme, main.width);
    let (list, why) = split_top(main, list_rows.min(main.height.saturating_sub(WHY_ROWS)));
    change_list::draw(cx, theme, list, buf);
    draw_explanation(cx, theme, why, buf);

    let (picture, node) = split_top(side, cluster_panel::rows(side.width).min(side.height / 2));
    cluster_panel::draw(cx, theme, picture, buf);
    activity::draw(cx, theme, node, buf);
}

/// What Enter would change, and why.
fn draw_explanation(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let change = current(cx).map(|(_, change)| change);
    let title = change.map_or("Verify", |change| &change.title);
    let title = text::fit(title, usize::from(area.width).saturating_sub(8));
    let mut writer = Panel::new(title).summary(theme.key_hint("w: more")).draw(theme, area, buf);
    let width = writer.width().saturating_sub(LABEL_WIDTH);

    let what = cx.run.guidance.part().map(describe_part).or(change.map(PlannedChange::details));
    let what = text::wrap(&text::fit(&what.unwrap_or_default(), 2 * width), width, "", "");
    let what = what.into_iter().filter(|line| !line.is_empty());
    let what: Vec<_> = what.map(|line| Span::styled(line, theme.busy).into()).collect();

    let why = match cx.run.guidance.paused_change() {
        Some(paused) => for_change(paused.kind),
        None => lesson::of(cx, Step::Verify).purpose,
    };
    let why =
        lesson::first_sentences(&why, theme, width, writer.rows_left().saturating_sub(what.len()));

    for (label, lines) in [("What", what), ("Why", why)] {
        for (index, line) in lines.into_iter().enumerate() {
            writer.line(theme.labeled(if index == 0 { label } else { "" }, LABEL_WIDTH, line));
        }
    }
}

fn describe_part(part: &Part) -> String {
    format!("On {}: {}.", describe_nodes(&part.nodes, part.is_begun), part.tasks.join(". "))
}
