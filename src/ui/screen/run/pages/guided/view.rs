//! Draws the progress of each node, the idea of the step, and one row of choices. While the step
//! runs, the selected node's output replaces the lesson.

use ratatui::{
    buffer::Buffer,
    layout::{Margin, Rect},
};

use super::{Guided, GuidedChoice, first_node_done};
use crate::{
    base::words::number,
    logic::script::Step,
    ui::screen::{
        frame::{Context, names},
        kit::{
            RowWriter, Theme,
            layout::{split_right, split_top},
        },
        run::widgets::{cluster_panel, lesson, progress, step_panels},
    },
};

/// The rows that the main part of a lesson takes at 80 columns.
const LESSON_ROWS: u16 = 9;
/// With a longer name, a lab's choices would not fit into 80 columns.
const MAX_NAME_WIDTH: usize = 13;

pub(crate) fn draw(page: &Guided, cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let step = page.step(cx);
    let choices = page.choices(cx);
    if choices.is_empty() && page.is_running(cx) {
        return progress::draw_setup(cx, theme, step, Some(step), area, buf);
    }

    // The blank rows around the panels give way to the lesson.
    let panel_rows = step_panels::rows_within(cx, area.height / 2);
    let spare_rows = area.height.saturating_sub(panel_rows + LESSON_ROWS);
    let (_, rest) = split_top(area, u16::from(spare_rows > 2));
    let (panels, rest) = split_top(rest, panel_rows);
    let (_, rest) = split_top(rest, u16::from(spare_rows > 0));
    step_panels::draw(cx, theme, Some(step), panels, buf);

    // The picture counts toward the quorum, which would answer a question about it.
    let is_covered = cx.additions.lesson_cover.is_some();
    if is_covered || !progress::is_tall(area) || !progress::has_picture(cx, step) {
        return draw_lesson(cx, step, theme, rest, buf);
    }
    let (main, side) = split_right(rest, progress::side_width(area.width));
    draw_lesson(cx, step, theme, main, buf);
    cluster_panel::draw(cx, theme, side, buf);
}

fn draw_lesson(cx: &Context, step: Step, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer = RowWriter::new(area.inner(Margin::new(2, 0)), buf);
    if let Some(cover) = cx.additions.lesson_cover {
        return writer.paragraph(cover);
    }
    lesson::summary(&lesson::of(cx, step), theme, &mut writer);
}

pub(super) fn label(cx: &Context, choice: &GuidedChoice) -> String {
    match choice {
        GuidedChoice::Run(_) => "Let quorate do it".to_owned(),
        GuidedChoice::TryOn(_) => "One node first".to_owned(),
        GuidedChoice::ByHand(node) if cx.is_lab() => {
            format!("Do it by hand on {}", names::of_node(cx, node.as_str(), MAX_NAME_WIDTH))
        }
        GuidedChoice::ByHand(_) | GuidedChoice::BeginByHand(_) => "Do it by hand".to_owned(),
        GuidedChoice::Next(next) => format!("Next: {}", next.title()),
        GuidedChoice::RunChange(_) | GuidedChoice::RunRemaining => {
            "Run all remaining steps".to_owned()
        }
    }
}

/// The sentence about the selected choice.
pub(super) fn hint(cx: &Context, step: Step, choice: &GuidedChoice) -> String {
    if let Some(hint) = cx.additions.hint {
        return hint.to_owned();
    }

    match (choice, first_node_done(cx, step)) {
        (GuidedChoice::TryOn(node), _) => format!("Runs this step on {node} only, and waits."),
        (GuidedChoice::ByHand(node), _) => format!("Opens a shell on {node}, with a checklist."),
        (GuidedChoice::Run(_), Some((node, true))) => {
            format!("quorate does the others as you did on {node}.")
        }
        (GuidedChoice::Run(_), Some((node, false))) => {
            format!("Done and checked on {node}. The others are next.")
        }
        (GuidedChoice::Run(nodes), None) => match nodes.as_slice() {
            [node] => format!("Runs this step on {node}, and waits."),
            nodes => format!("Runs this step on {} machines, and waits.", number(nodes.len())),
        },
        _ => choice.usual_hint().to_owned(),
    }
}
