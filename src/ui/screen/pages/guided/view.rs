//! Draws the progress of each node, the idea of the step, and one row of choices. While the step
//! runs, the selected node's output replaces the lesson.

use ratatui::{buffer::Buffer, layout::Rect};

use super::{Guided, GuidedChoice, first_node_done, is_still_required};
use crate::{
    event::{Step, words::number},
    ui::screen::{
        Context, predictions,
        widgets::{
            cluster_panel,
            layout::{split_right, split_top},
            lesson::{self, first_sentences},
            menu,
            panel::Panel,
            progress, step_panels,
            theme::Theme,
        },
    },
};

/// Longer lines are hard to read.
const MAX_LESSON_WIDTH: usize = 90;

pub(crate) fn draw(page: &Guided, cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let step = page.step(cx);
    let choices = page.choices(cx);
    if choices.is_empty() && page.is_running(cx) || !theme.has_keys {
        return progress::draw_setup(cx, theme, step, Some(step), area, buf);
    }
    let labels: Vec<_> = choices.iter().map(|choice| label(cx, choice)).collect();
    let above = menu::draw(cx, theme, &labels, Some(page.choice), area, buf);
    let (panels, rest) = split_top(above, step_panels::rows(cx));
    step_panels::draw(cx, theme, Some(step), panels, buf);
    if !progress::is_tall(area) || !progress::has_picture(cx, step) {
        return draw_lesson(cx, step, theme, rest, buf);
    }
    let (main, side) = split_right(rest, progress::side_width(area.width));
    draw_lesson(cx, step, theme, main, buf);
    cluster_panel::draw(cx, theme, side, buf);
}

/// As much of the step's idea as fits, in whole sentences.
fn draw_lesson(cx: &Context, step: Step, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer =
        Panel::new(step.title()).summary(theme.key_hint("w: more")).draw(theme, area, buf);
    if predictions::awaits_answer(cx, step) {
        let text =
            "Predict first: press the number of your answer. The step is explained after that.";
        return writer.paragraph(text);
    }
    for paragraph in lesson::of(cx, step).purpose {
        let width = writer.width().min(MAX_LESSON_WIDTH);
        writer.lines(first_sentences(&[paragraph], theme, width, writer.rows_left()));
        if writer.rows_left() < 3 {
            return;
        }
        writer.blank();
    }
}

fn label(cx: &Context, choice: &GuidedChoice) -> String {
    let total = cx.run.nodes.len();
    match choice {
        GuidedChoice::Run(nodes) => match nodes.as_slice() {
            all if all.len() == total => format!("Run it on all {}", number(total)),
            [node] => format!("Run it on {node}"),
            others => format!("Run it on the other {}", number(others.len())),
        },
        GuidedChoice::ByHand(_) | GuidedChoice::BeginByHand(_) => "Do it by hand".to_owned(),
        GuidedChoice::Next(next) => format!("Next: {}", next.title()),
        GuidedChoice::RunChange(_) | GuidedChoice::RunRemaining => {
            "Run all remaining steps".to_owned()
        }
    }
}

/// The sentence about the selected choice.
pub(super) fn hint(cx: &Context, step: Step, choice: &GuidedChoice) -> String {
    let is_required = is_still_required(cx, step);
    let skips_required =
        || Step::BOOTSTRAP.into_iter().any(|later| later >= step && is_still_required(cx, later));
    match (choice, first_node_done(cx, step)) {
        (GuidedChoice::ByHand(node), _) if is_required => {
            format!("Opens a shell on {node}. Your course requires this.")
        }
        (GuidedChoice::ByHand(node), _) => format!("Opens a shell on {node}, with a checklist."),
        (GuidedChoice::RunRemaining, _) if skips_required() => {
            "This skips steps that your course requires by hand.".to_owned()
        }
        (GuidedChoice::Run(nodes), _) if is_required && nodes.len() == cx.run.nodes.len() => {
            "Your course requires this step by hand. This skips it.".to_owned()
        }
        (GuidedChoice::Run(_), Some((node, true))) => {
            format!("quorate does the others as you did on {node}.")
        }
        (GuidedChoice::Run(_), Some((node, false))) => {
            format!("Done and checked on {node}. The others are next.")
        }
        _ => choice.usual_hint().to_owned(),
    }
}
