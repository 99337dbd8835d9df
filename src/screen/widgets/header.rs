//! Draws the first two rows: the cluster's name, a badge with its state, and the steps.

use ratatui::{
    buffer::Buffer,
    style::Style,
    text::{Line, Span},
};

use super::{layout::Parts, replay, row_writer::RowWriter, text, theme::Theme};
use crate::{
    event::{Intent, words::count},
    screen::{
        Model, PageId, RunMode, StepStatus,
        answers::{etcd, nodes},
        edits::member_count,
        health,
        navigation::wizard,
    },
    units,
};

const NO_CHANGES: &str = "no changes yet";

pub(crate) fn draw(model: &Model, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
    let right = state(model, theme);
    // The last column stays blank, as in the last two rows.
    let column = usize::from(parts.header.width).saturating_sub(right.width() + 1);
    let mut writer = RowWriter::new(parts.header, buf);
    writer.put(1, title(model, theme, column.saturating_sub(2)));
    writer.put(cells(column), right);
    if !is_about_cluster(model) || health::checked_at(model).is_none() {
        let width = usize::from(parts.breadcrumbs.width).saturating_sub(1);
        RowWriter::new(parts.breadcrumbs, buf).put(1, breadcrumbs(model, theme, width));
    }
}

/// The cluster's name, size and kind. The size is left out first if they do not fit.
fn title(model: &Model, theme: &Theme, width: usize) -> Line<'static> {
    let mut line = Line::from(vec![Span::styled("quorate", theme.accent), "  ".into()]);
    let Some((name, total)) = cluster(model) else {
        line.push_span(theme.muted(env!("CARGO_PKG_VERSION")));
        return line;
    };
    let mode = match &model.mode {
        _ if model.replay.as_ref().is_some_and(|replay| replay.following) => {
            Span::styled("READ-ONLY", theme.strong)
        }
        RunMode::Live => Span::styled("LIVE", theme.warn),
        RunMode::Practice => theme.muted("practice"),
        RunMode::Replay(day) => theme.muted(format!("REPLAY of {day}")),
    };
    let available = width.saturating_sub(line.width() + mode.width() + 3);
    let size = format!(" · {}", count(total, "member"));
    let has_room = text::width(&name) + text::width(&size) <= available;
    line.push_span(text::fit_end(&name, available));
    line.extend(has_room.then(|| theme.muted(size)));
    line.extend((available > 0).then(|| theme.muted(" · ")));
    line.push_span(mode);
    line
}

/// The name and size of the cluster that is open, or that the wizard describes.
fn cluster(model: &Model) -> Option<(String, usize)> {
    let Some(started) = &model.run.started else {
        let draft = || (etcd::name(model).to_string(), nodes::rows(&model.nodes.form));
        return wizard::is_open(model).then(draft);
    };
    // While members join or leave, the cluster differs from its file.
    let total = match model.run.changes.voters().len() {
        0 => member_count(model),
        voters => voters,
    };
    Some((started.cluster.to_string(), total))
}

/// The right side of the title row: the badge, and a note such as the elapsed time.
fn state(model: &Model, theme: &Theme) -> Line<'static> {
    if model.page == PageId::Unreadable {
        return Line::default();
    }
    if model.run.started.is_none() {
        return theme.muted(NO_CHANGES).into();
    }
    let (label, activity) = badge(model);
    let checked = health::checked_at(model).filter(|_| is_about_cluster(model));
    let elapsed = units::elapsed(model.run_ms());
    let note = match (model.replay.as_ref().filter(|replay| !replay.following), checked) {
        (Some(replay), _) => replay::position_label(replay),
        (None, Some(time)) => format!("checked {time}"),
        (None, None) if activity.is_empty() => elapsed,
        (None, None) => format!("{activity} · {elapsed}"),
    };
    Line::from(vec![theme.badge(label, role(label, theme)), theme.muted(format!(" {note}"))])
}

fn role(label: &str, theme: &Theme) -> Style {
    match label {
        "HEALTHY" => theme.good,
        "DEGRADED" | "NEEDS ATTENTION" | "STOPPED" => theme.warn,
        "NO QUORUM" | "NO WRITES" => theme.bad,
        "UNKNOWN" => theme.plain,
        _ => theme.busy,
    }
}

/// The cluster's state and what the run is doing. A new cluster has only the run's state.
fn badge(model: &Model) -> (&'static str, String) {
    let run = &model.run;
    if let Some(drill) = run.drill.as_ref().filter(|drill| !drill.ended) {
        return match drill.stopped().count() {
            0 => ("HEALTHY", "drill".to_owned()),
            count if run.nodes.len().saturating_sub(count) < run.quorum() => {
                ("NO QUORUM", format!("{count} stopped by you"))
            }
            count => ("DEGRADED", format!("{count} stopped by you")),
        };
    }
    if let Some(label) = health::health_label(model) {
        return (label, String::new());
    }
    let up = run.nodes.iter().filter(|node| node.up()).count();
    if run.has_intent(Intent::Check) && run.ended.is_some() && up > 0 && up < run.nodes.len() {
        return (if up < run.quorum() { "NO WRITES" } else { "DEGRADED" }, String::new());
    }
    let (label, activity) = match (run.went, model.running()) {
        (_, true) if model.page == PageId::ByHand => ("BY HAND", ""),
        (false, true) if run.nodes.iter().any(|n| !n.by_hand.is_empty()) => ("RUNNING", ""),
        (false, true) if run.ready => ("READY", NO_CHANGES),
        (false, true) => ("CHECKING", NO_CHANGES),
        (false, false) => ("STOPPED", NO_CHANGES),
        (true, true) if model.run_until.is_some() => ("PAUSED", ""),
        (true, true) => ("RUNNING", ""),
        (true, false) => ("STOPPED", "safely"),
    };
    (label, activity.to_owned())
}

fn is_about_cluster(model: &Model) -> bool {
    matches!(model.page, PageId::Cluster | PageId::Changes | PageId::Backups | PageId::Edit)
        || model.live.shell.is_some()
}

/// Labels every step if the line fits `width`, otherwise only current and failed steps.
fn breadcrumbs(model: &Model, theme: &Theme, width: usize) -> Line<'static> {
    let steps = model.breadcrumbs();
    let full = breadcrumb_line(&steps, theme, |_| true);
    if full.width() <= width {
        return full;
    }
    breadcrumb_line(&steps, theme, |status| {
        matches!(status, StepStatus::Current | StepStatus::Failed)
    })
}

fn breadcrumb_line(
    steps: &[(StepStatus, &'static str)],
    theme: &Theme,
    shows_name: impl Fn(StepStatus) -> bool,
) -> Line<'static> {
    let mut line = Line::default();
    for (index, (status, name)) in steps.iter().enumerate() {
        line.extend((index > 0).then(|| theme.muted(" ─ ")));
        line.push_span(theme.status(*status));
        let style = match status {
            StepStatus::Current => theme.accent,
            StepStatus::Failed => theme.bad,
            StepStatus::Done | StepStatus::Pending => theme.dim,
        };
        line.extend(shows_name(*status).then(|| Span::styled(format!(" {name}"), style)));
    }
    line
}

/// Converts a cell count to ratatui's `u16`, saturating.
pub(crate) fn cells(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}
