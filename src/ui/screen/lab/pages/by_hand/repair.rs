//! Draws the checklist above a shell that was opened to repair a member.

use ratatui::text::{Line, Span};

use super::ByHand;
use crate::{
    base::shell_rows,
    ui::screen::{
        frame::Context,
        kit::{RowWriter, Theme, text},
        lab::{LabState, exercise::help, repair_shell},
        run::polls,
    },
};

/// Width of a checklist item, in cells.
const GOAL_WIDTH: usize = 24;

pub(super) fn draw(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let checklist = repair_shell::checklist(cx, lab);
    let advice = advice(page, cx, lab, theme, writer.width());

    // In a small window, leave out the headline to make room for the checklist.
    if writer.rows_left() > checklist.len() + advice.len().max(2)
        && let Some(status) = polls::status(cx)
    {
        for line in text::wrap(&polls::headline(cx, status), writer.width(), "", "") {
            writer.line(Span::styled(line, theme.strong));
        }
    }

    writer.lines(checklist.iter().map(|check| check_line(check, theme)));

    if page.done(cx, lab) {
        let done = match polls::down_members(cx).first() {
            Some(next) => format!("Done here. {} is next.", next.name),
            None => "All done.".to_owned(),
        };
        let keys = theme.key_hint(page.continue_hint(cx));
        writer.line(Span::styled(format!("{done} {keys}"), theme.strong));
    } else {
        writer.lines(advice);
    }
}

/// The first check that fails, and the advice.
pub(super) fn next_task(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let checklist = repair_shell::checklist(cx, lab);
    let Some(open) = checklist.iter().find(|check| check.passed != Some(true)) else {
        return vec![Line::styled("Done here.", theme.strong)];
    };
    std::iter::once(check_line(open, theme)).chain(advice(page, cx, lab, theme, width)).collect()
}

fn check_line(check: &repair_shell::Check, theme: &Theme) -> Line<'static> {
    let symbol = match check.passed {
        Some(true) => theme.ok(),
        Some(false) => theme.error(),
        None => theme.muted("·"),
    };
    let row = format!(" {} {}", text::pad_to_width(check.goal, GOAL_WIDTH), check.problem);
    Line::from(vec![symbol, row.into()])
}

/// The help that the user has asked for, and what to do next.
fn advice(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let wrap = |text: &str| text::wrap(text, width, "", "");
    let help = help::for_fault(cx, lab).map_or_default(|help| wrap(&help));
    let next_action = if let Some(command) = repair_shell::next_command(cx, lab) {
        shell_rows::wrap(&command, "", width)
    } else if repair_shell::guided_repair(lab).is_some() {
        wrap("Press F2, then g: guided mode shows each command, on the right node.")
    } else {
        remedy(page, lab).map_or_default(|remedy| wrap(&remedy))
    };

    let help = help.into_iter().map(|row| Line::styled(row, theme.warn));
    let next_action = next_action.into_iter().map(|row| Line::styled(row, theme.busy));
    help.chain(next_action).collect()
}

/// The remedy of the first finding about the shell's node, or else about the whole cluster.
fn remedy(page: &ByHand, lab: &LabState) -> Option<String> {
    let first = lab.shell.as_ref()?.faults.iter().min_by_key(|fault| fault.node != page.node)?;
    (first.node.is_none() || first.node == page.node).then(|| first.remedy.clone())
}

/// Where to look for a fault's cause, without giving it away.
pub(super) fn draw_sidebar(theme: &Theme, writer: &mut RowWriter<'_>) {
    for (question, command) in [
        ("Is etcd running?", "systemctl status etcd"),
        ("What did it log last?", "journalctl -u etcd -n 20"),
        ("What are its settings?", "cat /etc/default/etcd"),
    ] {
        writer.paragraph(question);
        writer.line(Span::styled(command, theme.strong));
        writer.blank();
    }
}

pub(super) fn status_line(cx: &Context, lab: &LabState, node: &str) -> String {
    if lab.exam().is_some() {
        return "To hand it in, or for another node's shell, press F2, then Enter twice."
            .to_owned();
    }
    let has_help = help::next(cx, lab).is_some();
    match (&lab.last_result, repair_shell::is_done(cx, lab)) {
        (Some(repair), true) => repair.clone(),
        (None, true) => format!("{node} is up."),
        _ if has_help => format!("Checking {node} every 3 s. For help, press F2, then h."),
        _ => format!("Checking {node} every 3 s."),
    }
}
