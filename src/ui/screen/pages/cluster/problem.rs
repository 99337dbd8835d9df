//! The text of the Problem panel: why members are not up, and what to do about it.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::ui::screen::{
    Context,
    live::{self, exercise, repair_options},
    widgets::{text, theme::Theme},
};

/// Empty if no poll has found a problem.
pub(super) fn lines(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    if live::if_unhealthy(cx).is_none() {
        return Vec::new();
    }
    let wrap = |text: &str, style: Style| {
        let rows = text::wrap(text, width, "", "").into_iter();
        rows.map(move |row| Line::from(Span::styled(row, style)))
    };
    let mut lines = Vec::new();
    for (names, cause) in causes(cx) {
        if text::width(&names) + 2 + text::width(&cause) <= width {
            lines.push(Line::from(vec![
                Span::styled(names, theme.strong),
                format!("  {cause}").into(),
            ]));
        } else {
            lines.extend(wrap(&names, theme.strong).chain(wrap(&cause, theme.plain)));
        }
    }
    let help = exercise::help::for_fault(cx);
    let style = if help.is_some() { theme.warn } else { theme.plain };
    if let Some(text) = help.as_deref().or_else(|| advice(cx).filter(|_| theme.has_keys)) {
        lines.extend(wrap(text, style));
    }
    lines
}

fn advice(cx: &Context) -> Option<&'static str> {
    exercise::status_line(cx).or_else(|| match repair_options::current(cx) {
        _ if cx.capabilities.renew && cx.certificates_expired() => {
            Some("New certificates fix this.")
        }
        Some(repair_options) if repair_options.can_repair => Some("quorate can repair this."),
        Some(repair_options) if repair_options.needs_restore => {
            Some("Only a backup brings the data back.")
        }
        Some(_) => Some("quorate has no repair for this. Press r for the full diagnosis."),
        None => {
            repair_options::is_pending(cx).then_some("Checking whether quorate can repair this.")
        }
    })
}

/// The members that are down, grouped by cause.
fn causes(cx: &Context) -> Vec<(String, String)> {
    let mut causes: Vec<(Vec<&str>, String)> = Vec::new();
    let down = live::down_members(cx);
    for member in &down {
        let Some(cause) = live::describe_problem(cx, member) else { continue };
        match causes.iter_mut().find(|(_, known)| *known == cause) {
            Some((members, _)) => members.push(&member.name),
            None => causes.push((vec![&member.name], cause)),
        }
    }
    causes.into_iter().map(|(names, cause)| (join_names(&names), cause)).collect()
}

/// Joins names without repeating their prefix: `icc-etcd-3, -4, -5`.
fn join_names(names: &[&str]) -> String {
    let split_names: Vec<_> =
        names.iter().map(|name| name.rsplit_once('-').unwrap_or(("", name))).collect();
    let same_prefix = split_names
        .windows(2)
        .all(|pair| matches!(pair, [(a, _), (b, _)] if a == b && !a.is_empty()));
    match names {
        [first, ..] if same_prefix => {
            let rest = split_names.iter().skip(1).map(|(_, end)| format!(", -{end}"));
            (*first).to_owned() + &rest.collect::<String>()
        }
        _ => names.join(", "),
    }
}
