//! What is known about the cluster besides its members: one row for each fact.

mod proofs;

use std::collections::BTreeSet;

use itertools::Itertools;
use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use crate::{
    base::{
        units::{self, TimeStyle},
        words::{count, list},
    },
    logic::{
        findings::FindingId, record::StepOutcome, run_view::cluster::ClusterHealth, script::Step,
        steps::verify::measurement::nearly_full,
    },
    pki::inspect::SOON,
    ui::screen::{
        cluster::{
            Live,
            live::{applications, backups, findings},
        },
        frame::Context,
        kit::{
            Panel, Theme,
            panel::FRAME_ROWS,
            text::{self, cells},
        },
        run::polls,
    },
};

pub(crate) const LABEL_WIDTH: usize = 15;
/// Five facts, a blank row and four proofs. These rows stay, so that a late fact moves no panel.
const USUAL_ROWS: usize = 10;
const MAX_BAR_WIDTH: usize = 26;

const SECONDS_PER_DAY: i64 = 86_400;

/// A small panel drops the least important facts first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
    /// Dropped even before the proofs.
    Minor,
    Ordinary,
    NeedsAttention,
}

struct Fact {
    label: &'static str,
    value: Line<'static>,
    /// Follows the value if there is room.
    note: String,
    /// A note that only the full list has.
    aside: String,
    importance: Importance,
}

impl Fact {
    fn new(label: &'static str, value: impl Into<Line<'static>>) -> Self {
        Self {
            label,
            value: value.into(),
            note: String::new(),
            aside: String::new(),
            importance: Importance::Ordinary,
        }
    }

    /// A fact that needs attention, in the color of its symbol.
    fn with_symbol(label: &'static str, symbol: Span<'static>, value: String) -> Self {
        let value = Span::styled(value, symbol.style);
        Self {
            importance: Importance::NeedsAttention,
            ..Self::new(label, vec![symbol, " ".into(), value])
        }
    }

    fn with_note(self, note: impl Into<String>) -> Self {
        Self { note: note.into(), ..self }
    }

    fn with_aside(self, aside: String) -> Self {
        Self { aside, ..self }
    }

    fn minor(self) -> Self {
        Self { importance: Importance::Minor, ..self }
    }

    fn line(self, theme: &Theme, width: usize) -> Line<'static> {
        let mut line = theme.labeled(self.label, LABEL_WIDTH, self.value);
        if line.width() + text::width(&self.note) <= width {
            line.push_span(theme.muted(self.note));
        }
        line
    }
}

/// In display order. `width` is that of the panel's content.
fn all(cx: &Context, live: &Live, theme: &Theme, width: usize) -> Vec<Fact> {
    let width = width.saturating_sub(LABEL_WIDTH);
    let facts = [
        version(cx),
        database(cx, theme, width),
        disk(cx, theme),
        certificates(cx, live, theme),
        last_backup(cx, live, theme),
        connected(cx, live, theme, width),
        tunneled(cx, width),
        comparison(cx, theme),
        broken_connections(cx, theme),
    ];
    facts.into_iter().flatten().collect()
}

/// The height of a panel that leaves nothing out.
pub(crate) fn panel_rows(cx: &Context, live: &Live, theme: &Theme) -> u16 {
    let rows = all(cx, live, theme, 0).len() + 1 + proofs::lines(cx, theme, 0).len();
    cells(rows.max(USUAL_ROWS)) + FRAME_ROWS
}

pub(crate) fn need_attention(cx: &Context, live: &Live, theme: &Theme) -> bool {
    all(cx, live, theme, 0).iter().any(|fact| fact.importance == Importance::NeedsAttention)
}

/// Draws as many facts as fit, and below them what was verified. `hint` goes into the lower edge.
pub(crate) fn draw_panel(
    cx: &Context,
    live: &Live,
    theme: &Theme,
    hint: Option<&str>,
    area: Rect,
    buf: &mut Buffer,
) {
    let notes = proofs::age_note(cx).into_iter().chain(hint.map(str::to_owned)).join(" · ");
    let panel = Panel::new("Details").summary(notes);
    let mut writer = panel.draw(theme, area, buf);

    let width = writer.width();
    let mut facts = all(cx, live, theme, width);
    let mut proofs = proofs::lines(cx, theme, width);
    shrink_to_fit(&mut facts, &mut proofs, writer.rows_left());

    writer.lines(facts.into_iter().map(|fact| fact.line(theme, width)));
    if writer.rows_left() > proofs.len() {
        writer.blank();
    }
    writer.lines(proofs);
}

/// Drops minor facts first, then proofs, then the other facts by importance, each from the end.
fn shrink_to_fit(facts: &mut Vec<Fact>, proofs: &mut Vec<Line<'static>>, rows: usize) {
    while facts.len() + proofs.len() > rows {
        let least = facts.iter().enumerate().rev().min_by_key(|(_, fact)| fact.importance);
        match least {
            Some((index, fact)) if fact.importance == Importance::Minor || proofs.is_empty() => {
                facts.remove(index);
            }
            _ => drop(proofs.pop()),
        }
    }
}

/// Every fact and proof, with what the panel leaves out.
pub(crate) fn full_list(
    cx: &Context,
    live: &Live,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for mut fact in all(cx, live, theme, width).into_iter().chain(cluster_id(cx, theme)) {
        fact.note.push_str(&fact.aside);
        lines.push(fact.line(theme, width));
    }
    lines.extend(proofs::lines(cx, theme, width));
    lines
}

fn database(cx: &Context, theme: &Theme, width: usize) -> Option<Fact> {
    let reports = cx.run.nodes.iter().filter_map(|node| polls::report(cx, node.plan.name.as_str()));
    let largest = reports.map(|seen| seen.db_bytes).max()?;
    let quota = polls::quota(cx);

    let size = text::bytes_of(largest, quota);
    let is_tight = nearly_full(largest, quota).is_some();
    let mut fact = if is_tight {
        Fact::with_symbol("database", theme.warning(), size)
    } else {
        Fact::new("database", size)
    };

    let cells = width.saturating_sub(fact.value.width() + 2).min(MAX_BAR_WIDTH);
    if let Some(quota) = quota
        && cells >= 8
    {
        // A database is never empty, so its bar has at least one cell.
        let used = largest.max(quota.div_ceil(cells as u64));
        fact.value.push_span("  ");
        fact.value.extend(theme.bar(
            used,
            quota,
            cells,
            if is_tight { theme.warn } else { theme.busy },
        ));
    }
    Some(fact)
}

/// The connected applications, or those of them that have a problem. If the names do not fit, shows
/// their number instead.
fn connected(cx: &Context, live: &Live, theme: &Theme, width: usize) -> Option<Fact> {
    let all = applications::statuses(live);
    if all.is_empty() {
        return None;
    }

    let (troubled, working): (Vec<_>, Vec<_>) =
        all.iter().partition(|status| status.problem.is_some());
    if troubled.is_empty() {
        let names = all.iter().map(|status| &status.client).join(", ");
        let value = fitting_or(names, width, format!("{} recorded", all.len()));
        return Some(
            Fact::new("applications", value).with_aside(", as recorded in the folder".to_owned()),
        );
    }

    let has_file_cas = applications::has_file_cas(cx);
    let problems = troubled
        .iter()
        .map(|status| format!("{} {}", status.client, status.label(has_file_cas)))
        .join(", ");
    let counted = format!("{} of {} to update", troubled.len(), all.len());
    let value = fitting_or(problems, width.saturating_sub(2), counted);
    let note: String = working.iter().map(|status| format!(", {}", status.client)).collect();
    Some(Fact::with_symbol("applications", theme.warning(), value).with_note(note))
}

fn fitting_or(preferred: String, width: usize, fallback: String) -> String {
    if text::width(&preferred) <= width { preferred } else { fallback }
}

fn disk(cx: &Context, theme: &Theme) -> Option<Fact> {
    let (us, _) = cx.run.nodes.iter().filter_map(|node| node.fsync).max()?;
    let share = if cx.is_lab() { "nearly all take under" } else { "99% within" };
    let value = format!("{share} {}", units::millis(us));
    let misses_goal = us > 10_000;
    let is_slow = misses_goal && cx.run.findings.iter().any(|f| f.id == FindingId::SlowDisk);
    Some(match (is_slow, cx.is_lab()) {
        (false, _) => Fact::new("disk writes", value).minor(),
        (true, true) => Fact::new("disk writes", "slow, fine for practice")
            .with_aside(format!("; {value}"))
            .minor(),
        (true, false) => {
            Fact::with_symbol("disk writes", theme.warning(), value).with_note(", goal 10 ms")
        }
    })
}

fn comparison(cx: &Context, theme: &Theme) -> Option<Fact> {
    let is_missing = cx.run.findings.iter().any(|finding| finding.id == FindingId::DataNotCompared);
    // On practice machines, this only means that the computer was busy.
    (is_missing && !cx.machines().may_break())
        .then(|| Fact::with_symbol("data", theme.warning(), "not compared".to_owned()))
}

fn version(cx: &Context) -> Option<Fact> {
    let reports = cx.run.nodes.iter().filter_map(|node| polls::report(cx, node.plan.name.as_str()));
    let versions: BTreeSet<_> = reports.map(|seen| seen.version).collect();
    (!versions.is_empty()).then(|| Fact::new("etcd", versions.iter().join(" and ")))
}

fn certificates(cx: &Context, live: &Live, theme: &Theme) -> Option<Fact> {
    let served = findings::served_expiry(cx, live);
    let is_installed = cx.succeeded()
        && cx
            .run
            .nodes
            .iter()
            .all(|node| node.outcome(Step::Certificates) != Some(StepOutcome::Differs));
    let source = if served.is_some() || is_installed { "" } else { " in the folder" };
    let (day, days_left) = served.or_else(|| cx.certificate_expiry())?;
    if days_left < 0
        || polls::status(cx).is_some_and(|status| days_left == 0 && status.has_expired())
    {
        return Some(Fact::with_symbol("certificates", theme.error(), format!("expired {day}")));
    }

    let value = match days_left {
        0 => format!("under a day left{source}"),
        1 => format!("1 day left{source}"),
        _ => format!("{days_left} days left{source}"),
    };
    let day = format!(" ({day})");
    Some(if days_left < i64::from(SOON) {
        Fact::with_symbol("certificates", theme.warning(), value).with_note(day)
    } else {
        Fact::new("certificates", value).with_aside(day)
    })
}

fn last_backup(cx: &Context, live: &Live, theme: &Theme) -> Option<Fact> {
    let (status, now) = backups::listing(cx, live)?;
    let unasked = status.unreachable.len();
    if let Some(due) = status.first_due_unix() {
        let time = jiff::Timestamp::from_second(due).ok()?;
        let value = match due - now {
            ..=0 => "due now".to_owned(),
            1..=SECONDS_PER_DAY => format!("at {}", cx.local_time(time, TimeStyle::Minute)),
            _ => format!("on {}", cx.local_time(time, TimeStyle::DayAndMinute)),
        };
        return Some(Fact::new("first backup", value));
    }

    Some(match status.last_good() {
        Some(last) => Fact::new("last backup", describe_time(cx, last.taken_unix, now)?)
            .with_aside(format!(", on {}", last.place())),
        None if unasked > 0 => {
            Fact::with_symbol("last backup", theme.warning(), "unknown".to_owned())
                .with_note(format!(", {} not asked", count(unasked, "node")))
        }
        None if cx.is_lab() || is_new_cluster(cx) => {
            Fact::new("last backup", theme.muted("none yet"))
        }
        None => Fact::with_symbol("last backup", theme.warning(), "none found".to_owned()),
    })
}

/// Whether the cluster has first started during this visit, so that no backup can be missing.
fn is_new_cluster(cx: &Context) -> bool {
    cx.run.history.moments().iter().any(|moment| moment.health == ClusterHealth::Forming)
}

/// A time in the past, as `today at 03:00` or `2 days ago`.
fn describe_time(cx: &Context, then_unix: i64, now_unix: i64) -> Option<String> {
    let local = |unix, style| Some(cx.local_time(jiff::Timestamp::from_second(unix).ok()?, style));
    Some(if local(then_unix, TimeStyle::IsoDay) == local(now_unix, TimeStyle::IsoDay) {
        format!("today at {}", local(then_unix, TimeStyle::Minute)?)
    } else {
        format!("{} ago", units::age(now_unix.saturating_sub(then_unix)))
    })
}

fn broken_connections(cx: &Context, theme: &Theme) -> Option<Fact> {
    let broken = cx.cluster().broken_paths.len();
    if broken == 0 {
        return None;
    }

    let total = cx.run.nodes.iter().flat_map(|node| &node.paths).count();
    Some(Fact::with_symbol("connections", theme.error(), format!("{broken} of {total} broken")))
}

/// The members that this computer can reach only through an SSH tunnel. That is not a fault of the
/// cluster.
fn tunneled(cx: &Context, width: usize) -> Option<Fact> {
    let status = polls::status(cx)?;
    let names = status.tunneled();
    if names.is_empty() {
        return None;
    }

    let note = if status.is_firewalled() { ", behind a firewall" } else { "" };
    let listed = list(&names);
    let fits = text::width(&listed) + note.len() <= width;
    let value = if fits { listed } else { count(names.len(), "member") };
    Some(Fact::new("asked via SSH", value).with_note(note))
}

fn cluster_id(cx: &Context, theme: &Theme) -> Option<Fact> {
    let seen = cx.run.nodes.iter().find_map(|node| polls::report(cx, node.plan.name.as_str()))?;
    Some(Fact::new("cluster ID", theme.muted(seen.cluster.to_string())))
}
