//! Draws the checklist above a shell that was opened to repair a member.

use ratatui::text::{Line, Span};

use super::ByHand;
use crate::{
    base::shell_rows,
    ui::screen::{
        cluster::live::{self, findings},
        frame::Context,
        kit::{row_writer::RowWriter, text, theme::Theme},
        lab::{exercise::help, repair_shell},
    },
};

/// Width of a checklist item, in cells.
const GOAL_WIDTH: usize = 24;

pub(super) fn draw(page: &ByHand, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let checklist = repair_shell::checklist(cx);
    let advice = advice(page, cx, theme, writer.width());

    // In a small window, leave out the headline to make room for the checklist.
    if writer.rows_left() > checklist.len() + advice.len().max(2)
        && let Some(status) = live::status(cx)
    {
        for line in text::wrap(&live::headline(cx, status), writer.width(), "", "") {
            writer.line(Span::styled(line, theme.strong));
        }
    }

    writer.lines(checklist.iter().map(|check| check_line(check, theme)));

    if page.done(cx) {
        let done = match live::down_members(cx).first() {
            Some(next) => format!("Done here. {} is next.", next.name),
            None => "All done.".to_owned(),
        };
        let keys = theme.key_hint(page.continue_hint());
        writer.line(Span::styled(format!("{done} {keys}"), theme.strong));
    } else {
        writer.lines(advice);
    }
}

/// The first check that fails, and the advice.
pub(super) fn next_task(
    page: &ByHand,
    cx: &Context,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let checklist = repair_shell::checklist(cx);
    let Some(open) = checklist.iter().find(|check| check.passed != Some(true)) else {
        return vec![Line::styled("Done here.", theme.strong)];
    };
    std::iter::once(check_line(open, theme)).chain(advice(page, cx, theme, width)).collect()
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
fn advice(page: &ByHand, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let wrap = |text: &str| text::wrap(text, width, "", "");
    let help = help::for_fault(cx).map(|help| wrap(&help)).unwrap_or_default();
    let next_action = if let Some(command) = repair_shell::next_command(cx) {
        shell_rows::wrap(&command, "", width)
    } else if repair_shell::guided_repair(cx).is_some() {
        wrap("Press F2, then g: guided mode shows each command, on the right node.")
    } else {
        remedy(page, cx).map(|remedy| wrap(&remedy)).unwrap_or_default()
    };

    let help = help.into_iter().map(|row| Line::styled(row, theme.warn));
    let next_action = next_action.into_iter().map(|row| Line::styled(row, theme.busy));
    help.chain(next_action).collect()
}

/// The remedy of the first finding about the shell's node, or else about the whole cluster.
fn remedy(page: &ByHand, cx: &Context) -> Option<String> {
    let faults = findings::current(cx).into_iter().filter(|found| found.diagnosis.is_blocker());
    let first = faults.min_by_key(|found| found.finding.node != page.node)?.finding;
    (first.node.is_none() || first.node == page.node).then_some(first.remedy)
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

pub(super) fn status_line(cx: &Context, node: &str) -> String {
    if cx.live.exam().is_some() {
        return "To hand it in, or for another node's shell, press F2, then Enter twice."
            .to_owned();
    }
    let has_help = help::next(cx).is_some();
    match (&cx.live.last_result, repair_shell::is_done(cx)) {
        (Some(repair), true) => repair.clone(),
        (None, true) => format!("{node} is up."),
        _ if has_help => format!("Checking {node} every 3 s. For help, press F2, then h."),
        _ => format!("Checking {node} every 3 s."),
    }
}
