//! Draws the title row, the breadcrumbs, and the borders between panes.

use ratatui::{
    buffer::Buffer,
    style::{Modifier, Style},
    text::{Line, Span},
};

use super::{layout::Parts, replay, row_writer::RowWriter, sidebar, text, theme::Theme};
use crate::{
    cluster::quorum,
    event::{Intent, words::count},
    screen::{
        Model, Overlay, PageId, RunMode, StepStatus,
        answers::{etcd, nodes},
        edits::member_count,
        health,
        navigation::wizard,
        verification::{VerificationLevel, verification_level},
    },
    units,
};

pub(crate) fn draw(model: &Model, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
    let right = run_summary(model, theme);
    let right_width = right.width();
    // The last column stays blank, as in the last two rows.
    let column = usize::from(parts.header.width).saturating_sub(right_width + 1);
    let mut writer = RowWriter::new(parts.header, buf);
    writer.put(0, text::fit(&cluster_label(model), column.saturating_sub(1)));
    writer.put(cells(column), right);

    let width = usize::from(parts.body.width);
    let mut writer = RowWriter::new(parts.breadcrumbs, buf);
    writer.put(0, "─".repeat(usize::from(parts.breadcrumbs.width)));
    match checked_at(model) {
        Some(time) => {
            let checked = format!(" checked {time} ");
            writer.put(cells(width.saturating_sub(checked.len() + 2)), checked);
        }
        None => writer.put(0, breadcrumbs(model, theme, width)),
    }
    RowWriter::new(parts.rule, buf).put(0, "─".repeat(usize::from(parts.rule.width)));
    if let Some(area) = parts.sidebar {
        let column = area.x - 1;
        let reaches_bottom = parts.bottom_pane.is_none();
        let title = text::fit(&sidebar_title(model), usize::from(area.width).saturating_sub(4));
        let title = Line::from(vec!["┬─ ".into(), Span::styled(title, theme.strong), " ".into()]);
        RowWriter::new(parts.breadcrumbs, buf).put(column, title);
        for y in area.top()..area.bottom() {
            buf.set_string(column, y, "│", Style::new());
        }
        if reaches_bottom {
            RowWriter::new(parts.rule, buf).put(column, "┴");
        }
    }
    if let Some(replay) = model.replay.as_ref().filter(|replay| !replay.following) {
        replay::draw_progress_bar(replay, theme, parts.rule, buf);
    }
}

fn sidebar_title(model: &Model) -> String {
    let chapters = model.replay.is_some() && model.overlay != Some(Overlay::Why);
    if chapters { "Chapters".to_owned() } else { sidebar::title(model) }
}

fn cluster_label(model: &Model) -> String {
    let Some(started) = &model.run.started else {
        if wizard::is_open(model) {
            let (name, total) = (etcd::name(model), nodes::rows(&model.nodes.form));
            return format!(
                " quorate  {name} · {} · quorum {}",
                count(total, "member"),
                quorum(total)
            );
        }
        return format!(" quorate  {}", env!("CARGO_PKG_VERSION"));
    };
    // While members join or leave, the cluster differs from its file.
    let total = match model.run.changes.voters().len() {
        0 => member_count(model),
        voters => voters,
    };
    let quorum = quorum(total);
    format!(" quorate  {} · {} · quorum {quorum}", started.cluster, count(total, "member"))
}

/// The right side of the title row: run mode, state and elapsed time.
fn run_summary(model: &Model, theme: &Theme) -> Line<'static> {
    if model.page == PageId::Unreadable {
        return Line::default();
    }
    let started = model.run.started.is_some() || model.page == PageId::Run;
    if !started && matches!(model.page, PageId::Welcome | PageId::Building | PageId::Import) {
        return Line::raw("no changes yet");
    }
    let mut mode = match &model.mode {
        RunMode::Live => Span::styled("LIVE", theme.strong.add_modifier(Modifier::REVERSED)),
        RunMode::Practice => Span::styled("PRACTICE", theme.strong),
        RunMode::Replay(day) => Span::raw(format!("REPLAY of {day}")),
    };
    if !started {
        return Line::from(vec![mode, " · no changes yet".into()]);
    }
    let health = is_about_cluster(model).then(|| health::health_label(model)).flatten();
    if let Some(replay) = &model.replay {
        if !replay.following {
            let position = format!(" · {}", replay::position_label(replay));
            return Line::from(vec![mode, position.into()]);
        }
        mode = Span::styled("READ-ONLY", theme.strong);
    }
    if let Some(state) = health {
        return Line::from(vec![mode, format!(" · {state}").into()]);
    }
    let elapsed = text::align_right(&units::elapsed(model.run_ms()), 5);
    Line::from(vec![mode, Span::raw(format!(" · {} · {elapsed}", state_label(model)))])
}

fn state_label(model: &Model) -> String {
    let run = &model.run;
    let drill = run.drill.as_ref().filter(|drill| !drill.ended);
    match drill.map(|drill| drill.stopped().count()) {
        None => {}
        Some(0) => return "drill".to_owned(),
        Some(count) => return format!("{count} stopped by you"),
    }
    if model.succeeded() {
        return if verification_level(run) == VerificationLevel::Unverified {
            "needs attention"
        } else {
            "healthy"
        }
        .to_owned();
    }
    // After a check of an existing cluster, its health is what matters.
    let is_check = run.has_intent(Intent::Check);
    let up = run.nodes.iter().filter(|node| node.up()).count();
    if is_check && run.ended.is_some() && up > 0 && up < run.nodes.len() {
        return if up < run.quorum() { "no writes" } else { "degraded" }.to_owned();
    }
    let label = match (run.went, model.running()) {
        (_, true) if model.page == PageId::ByHand => "by hand",
        (false, true) if run.nodes.iter().any(|n| !n.by_hand.is_empty()) => "running",
        (false, _) => "no changes yet",
        (true, true) if model.run_until.is_some() => "paused",
        (true, true) => "running",
        (true, false) => "stopped safely",
    };
    label.to_owned()
}

/// The time of the last health check, which replaces the breadcrumbs on the cluster's pages.
fn checked_at(model: &Model) -> Option<String> {
    health::checked_at(model).filter(|_| is_about_cluster(model))
}

fn is_about_cluster(model: &Model) -> bool {
    matches!(model.page, PageId::Cluster | PageId::Changes | PageId::Backups)
        || model.live.shell.is_some()
}

/// Labels every step if the line fits `width`, otherwise only current and failed steps.
fn breadcrumbs(model: &Model, theme: &Theme, width: usize) -> Line<'static> {
    let steps = model.breadcrumbs();
    let full = breadcrumb_line(&steps, theme, |_| true);
    if full.width() < width {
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
    for (status, name) in steps {
        line.push_span("─ ");
        line.push_span(theme.status(*status));
        line.push_span(" ");
        if shows_name(*status) {
            line.push_span(Span::styled(
                *name,
                if *status == StepStatus::Current { theme.strong } else { Style::new() },
            ));
            line.push_span(" ");
        }
    }
    line
}

/// Converts a cell count to ratatui's `u16`, saturating.
pub(crate) fn cells(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}
