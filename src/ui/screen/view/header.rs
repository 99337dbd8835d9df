//! Draws the first two rows: the cluster's name, a badge with its state, and the steps.

use ratatui::{
    buffer::Buffer,
    style::Style,
    text::{Line, Span},
};

use crate::{
    base::{units, words::count},
    logic::{
        record::{Intent, drill::split::Sides},
        run_view::{RunPhase, cluster::ClusterHealth},
        script::Step,
    },
    ui::screen::{
        Model, PageId, RunMode, StepStatus,
        cluster::{
            edits::member_count,
            live::{folder, health},
        },
        kit::{
            Parts, RowWriter, Theme,
            text::{self, cells},
        },
        replay,
        run::hand_over,
        wizard::{answers::etcd, order},
    },
};

const NO_CHANGES: &str = "no changes yet";

pub(crate) fn draw(model: &Model, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
    let right = state(model, theme);
    // The last column stays blank, as in the last two rows.
    let column = usize::from(parts.header.width).saturating_sub(right.width() + 1);
    let mut writer = RowWriter::new(parts.header, buf);
    writer.put(1, title(model, theme, column.saturating_sub(2)));
    writer.put(cells(column), right);

    // The step that fails a check would give the fault of an exercise away.
    let is_running_steps = health::checked_at(model, &model.live).is_none()
        && !model.hides_cause()
        && !model.is_set_aside();
    if !is_about_cluster(model) || is_running_steps {
        let width = usize::from(parts.breadcrumbs.width).saturating_sub(1);
        RowWriter::new(parts.breadcrumbs, buf).put(1, breadcrumbs(model, theme, width));
    }
}

/// The cluster's name, size and kind. The size is left out first if they do not fit.
fn title(model: &Model, theme: &Theme, width: usize) -> Line<'static> {
    let mut line = Line::from(vec![Span::styled("quorate", theme.accent), "  ".into()]);
    let Some((name, total)) = cluster(model) else {
        if !order::is_open(model) {
            line.push_span(theme.muted(env!("CARGO_PKG_VERSION")));
        }
        return line;
    };

    let mode = match &model.mode {
        _ if model.replay.as_ref().is_some_and(|replay| replay.following) => {
            Span::styled("READ-ONLY", theme.strong)
        }
        RunMode::Live if order::is_open(model) => Span::default(),
        RunMode::Live if model.is_lab() => theme.muted("lab"),
        RunMode::Live => Span::styled("LIVE", theme.strong),
        // The cluster's default name already shows that these are practice machines.
        RunMode::Disposable | RunMode::Practice if name == "practice" => Span::default(),
        RunMode::Disposable | RunMode::Practice => theme.muted("practice"),
        RunMode::Replay(day) => theme.muted(format!("REPLAY of {day}")),
    };

    let available = width.saturating_sub(line.width() + mode.width() + 3);
    let size = format!(" · {}", count(total, "member"));
    let has_room = text::width(&name) + text::width(&size) <= available;
    line.push_span(text::fit_end(&name, available));
    if has_room {
        line.push_span(theme.muted(size));
    }
    if available > 0 && mode.width() > 0 {
        line.push_span(theme.muted(" · "));
    }
    line.push_span(mode);
    line
}

/// The name and size of the cluster that is open, or that the wizard describes.
fn cluster(model: &Model) -> Option<(String, usize)> {
    let Some(started) = &model.run.started else {
        // The cluster is named after its machines, whose names come with the logins.
        let is_named = order::page_index(model.page) >= order::page_index(PageId::CERTIFICATES);
        let total = model.answers.nodes.members().ok()?.len();
        return is_named.then(|| (etcd::name(&model.answers).to_string(), total));
    };
    // While members join or leave, the cluster differs from its file.
    let total = match model.run.changes.voters().len() {
        0 if folder::is_older(model, &model.live) => model.cluster().voters().count(),
        0 => member_count(model),
        voters => voters,
    };
    Some((started.cluster.to_string(), total))
}

/// The right side of the title row: the badge, and a note such as the elapsed time.
fn state(model: &Model, theme: &Theme) -> Line<'static> {
    if matches!(model.page, PageId::Unreadable | PageId::Keys) {
        return Line::default();
    }
    if model.run.started.is_none() || (order::is_open(model) && !has_changed(model)) {
        return theme.muted(NO_CHANGES).into();
    }
    if model.is_set_aside() {
        return theme.badge("EXAM", theme.busy).into();
    }

    let (label, role) = badge(model, theme);
    Line::from(vec![theme.badge(label, role), theme.muted(format!(" {}", time_note(model)))])
}

/// The position of a replay, the time of the last check, or the run's elapsed time.
fn time_note(model: &Model) -> String {
    if let Some(replay) = model.replay.as_ref().filter(|replay| !replay.following) {
        return replay::view::position_label(replay);
    }

    if is_about_cluster(model)
        && let Some(time) = health::checked_at(model, &model.live)
    {
        let time = if health::is_checked_just_now(model) { "just now" } else { &time };
        return format!("checked {time}");
    }

    let elapsed = units::elapsed(model.run_ms());
    match activity(model) {
        Some(activity) => format!("{activity} · {elapsed}"),
        None => elapsed,
    }
}

/// The badge's label and style: the cluster's health once that is verified, and until then the
/// state of the run.
fn badge(model: &Model, theme: &Theme) -> (&'static str, Style) {
    let run = &model.run;
    let is_checking =
        model.running() && (run.has_intent(Intent::Check) || (run.phase == RunPhase::Preflight));
    let is_unverified = run.has_intent(Intent::Up)
        && !model.succeeded()
        && run.status.is_none()
        && run.changes.voters().is_empty();

    match model.cluster().health {
        _ if split_sides(model).is_some() => ("SPLIT", theme.warn),
        _ if model.is_setup_by_hand() && model.running() => ("BY HAND", theme.busy),
        _ if is_checking => ("CHECKING", theme.busy),
        ClusterHealth::NotStarted => run_badge(model, theme),
        ClusterHealth::Unknown if model.running() && model.resumes_at_verify() => {
            run_badge(model, theme)
        }
        ClusterHealth::Healthy if is_unverified => {
            (if model.step() == Some(Step::Start) { "STARTING" } else { "STARTED" }, theme.busy)
        }
        ClusterHealth::Healthy
            if model.running() && run.ended.is_none() && run.changes.is_verifying() =>
        {
            ("CHECKING", theme.busy)
        }
        health => (health.label(), theme.health(health)),
    }
}

fn run_badge(model: &Model, theme: &Theme) -> (&'static str, Style) {
    let label = match (has_changed(model), model.running()) {
        (_, false) if model.succeeded() => return (ClusterHealth::NotStarted.label(), theme.plain),
        (_, false) => return ("STOPPED", theme.warn),
        _ if model.page == PageId::ByHand => "BY HAND",
        (false, true) => "READY",
        (true, true) if is_paused(model) => "PAUSED",
        (true, true) => "RUNNING",
    };
    (label, theme.busy)
}

fn is_paused(model: &Model) -> bool {
    let is_at_lesson = model.page == PageId::Guided && hand_over::is_idle(model);
    is_at_lesson || model.pacing.run_until.is_some() || model.run.guidance.pause().is_some()
}

/// Whether the run, or the user in its shell, may have changed a node.
fn has_changed(model: &Model) -> bool {
    model.run.may_have_changed_nodes() || model.page == PageId::ByHand
}

/// A note on the run for beside the badge, such as "paused"; `None` if it would add nothing.
fn activity(model: &Model) -> Option<String> {
    if let Some(sides) = split_sides(model) {
        return Some(format!("{} and {}", sides.majority.len(), sides.minority.len()));
    }
    if let Some(drill) = model.run.drill.as_ref().filter(|drill| !drill.ended) {
        return Some(match drill.stopped().count() {
            0 => "drill".to_owned(),
            count => format!("{count} stopped by you"),
        });
    }
    let activity = match (has_changed(model), model.running()) {
        _ if model.succeeded() || model.is_setup_by_hand() => return None,
        (false, _) => NO_CHANGES,
        (true, true) if model.cluster().health == ClusterHealth::NotStarted => return None,
        (true, true) if is_paused(model) => "paused",
        (true, true) => "running",
        (true, false) => "stopped safely",
    };
    Some(activity.to_owned())
}

/// The sides, while a drill has split the network.
fn split_sides(model: &Model) -> Option<&Sides> {
    let split = model.run.drill.as_ref().filter(|drill| !drill.ended)?.split.as_ref()?;
    split.is_cut().then_some(&split.sides)
}

fn is_about_cluster(model: &Model) -> bool {
    matches!(
        model.page,
        PageId::Cluster
            | PageId::Changes
            | PageId::Backups
            | PageId::Connect
            | PageId::Edit
            | PageId::Exercises
    ) || model.lab.shell.is_some()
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
        if index > 0 {
            line.push_span(theme.muted(" ─ "));
        }

        let style = match status {
            StepStatus::Current => theme.accent,
            StepStatus::Failed => theme.bad,
            StepStatus::Done | StepStatus::Pending => theme.dim,
        };
        let symbol = theme.status(*status);
        let name = Span::styled(*name, style);
        if !shows_name(*status) {
            line.push_span(symbol);
        } else if *status == StepStatus::Pending {
            line.push_span(name);
        } else {
            line.extend([symbol, Span::raw(" "), name]);
        }
    }
    line
}
