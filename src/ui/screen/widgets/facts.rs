//! What is known about the cluster besides its members: one row for each fact.

use std::collections::BTreeSet;

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{
    panel::{FRAME_ROWS, Panel},
    row_writer::RowWriter,
    text,
    theme::Theme,
};
use crate::{
    base::units::{self, TimeStyle},
    event::words::{count, list},
    logic::{
        findings::FindingId,
        steps::verify::{self, measurement::nearly_full},
    },
    pki::inspect::SOON,
    ui::screen::{
        Context, applications, backups, live,
        verification::{VerificationLevel, verification_level},
    },
};

pub(crate) const LABEL_WIDTH: usize = 14;
/// A panel with all facts. Its height is fixed, so that a new fact does not move other panels.
pub(crate) const PANEL_ROWS: u16 = 8 + FRAME_ROWS;

const SECONDS_PER_DAY: i64 = 86_400;

pub(crate) struct Fact {
    label: &'static str,
    value: Line<'static>,
    /// Follows the value if there is room.
    note: String,
    /// If the panel is too small, facts without this flag are dropped first.
    needs_attention: bool,
}

impl Fact {
    fn new(label: &'static str, value: impl Into<Line<'static>>) -> Self {
        Self { label, value: value.into(), note: String::new(), needs_attention: false }
    }

    fn with_symbol(
        label: &'static str,
        symbol: Span<'static>,
        value: String,
        theme: &Theme,
    ) -> Self {
        let needs_attention = symbol != theme.ok();
        let style = if needs_attention { symbol.style } else { theme.plain };
        Self {
            needs_attention,
            ..Self::new(label, vec![symbol, " ".into(), Span::styled(value, style)])
        }
    }

    fn with_note(self, note: impl Into<String>) -> Self {
        Self { note: note.into(), ..self }
    }
}

/// In display order, which is also the order of importance. `width` is that of the panel's content.
pub(crate) fn all(cx: &Context, theme: &Theme, width: usize) -> Vec<Fact> {
    let width = width.saturating_sub(LABEL_WIDTH);
    let facts = [
        database(cx, theme, width),
        connected(cx, theme, width),
        disk(cx, theme),
        comparison(cx, theme),
        version(cx),
        certificates(cx, theme),
        last_backup(cx, theme),
        connections(cx, theme),
        tunneled(cx, width),
        test_write(cx),
        cluster_id(cx, theme),
    ];
    facts.into_iter().flatten().collect()
}

pub(crate) fn draw_panel(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer = Panel::new("Details").draw(theme, area, buf);
    draw(all(cx, theme, writer.width()), theme, &mut writer);
}

/// Draws as many facts as fit.
pub(crate) fn draw(mut facts: Vec<Fact>, theme: &Theme, writer: &mut RowWriter<'_>) {
    while facts.len() > writer.rows_left() {
        facts.remove(
            facts.iter().rposition(|fact| !fact.needs_attention).unwrap_or(facts.len() - 1),
        );
    }
    for Fact { label, value, note, .. } in facts {
        let mut line = Line::from(theme.muted(text::pad_to_width(label, LABEL_WIDTH)));
        line.extend(value);
        if line.width() + text::width(&note) <= writer.width() {
            line.push_span(theme.muted(note));
        }
        writer.line(line);
    }
}

fn database(cx: &Context, theme: &Theme, width: usize) -> Option<Fact> {
    let reports = cx.run.nodes.iter().filter_map(|node| live::report(cx, node.plan.name.as_str()));
    let largest = reports.map(|seen| seen.db_bytes).max()?;
    let quota = live::quota(cx);
    let size = text::bytes_of(largest, quota);
    let is_tight = nearly_full(largest, quota).is_some();
    let mut fact = if is_tight {
        Fact::with_symbol("database", theme.warning(), size, theme)
    } else {
        Fact::new("database", size)
    };
    let cells = width.saturating_sub(fact.value.width() + 2);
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
fn connected(cx: &Context, theme: &Theme, width: usize) -> Option<Fact> {
    let all = Some(applications::standings(cx)).filter(|all| !all.is_empty())?;
    let or_count = |names: String, width, counted: String| {
        if text::width(&names) <= width { names } else { counted }
    };
    let troubled = all.iter().filter(|known| known.problem.is_some());
    let troubled = troubled
        .map(|known| format!("{} {}", known.client, known.label(applications::has_file_cas(cx))));
    let troubled: Vec<_> = troubled.collect();
    if troubled.is_empty() {
        let names: Vec<_> = all.iter().map(|known| known.client.to_string()).collect();
        let value = or_count(names.join(", "), width, format!("{} connected", all.len()));
        return Some(Fact::new("applications", value));
    }
    let counted = format!("{} of {} to update", troubled.len(), all.len());
    let value = or_count(troubled.join(", "), width.saturating_sub(2), counted);
    let others = all.iter().filter(|known| known.problem.is_none());
    let others: Vec<_> = others.map(|known| format!(", {}", known.client)).collect();
    Some(
        Fact::with_symbol("applications", theme.warning(), value, theme).with_note(others.concat()),
    )
}

fn disk(cx: &Context, theme: &Theme) -> Option<Fact> {
    let (us, _) = cx.run.nodes.iter().filter_map(|node| node.fsync).max()?;
    let share = if cx.is_lab() { "nearly all take under" } else { "99% within" };
    let value = format!("{share} {}", units::millis(us));
    Some(match (cx.run.nodes.iter().any(verify::has_slow_disk), cx.is_lab()) {
        (false, _) => Fact::new("disk writes", value),
        (true, true) => {
            Fact::new("disk writes", "slow, fine for practice").with_note(format!("; {value}"))
        }
        (true, false) => Fact::with_symbol("disk writes", theme.warning(), value, theme)
            .with_note(", goal 10 ms"),
    })
}

fn comparison(cx: &Context, theme: &Theme) -> Option<Fact> {
    let is_missing = cx.run.findings.iter().any(|finding| finding.id == FindingId::DataNotCompared);
    // On practice machines, this only means that the computer was busy.
    (is_missing && !cx.practice())
        .then(|| Fact::with_symbol("data", theme.warning(), "not compared".to_owned(), theme))
}

fn version(cx: &Context) -> Option<Fact> {
    let reports = cx.run.nodes.iter().filter_map(|node| live::report(cx, node.plan.name.as_str()));
    let versions: BTreeSet<_> = reports.map(|seen| seen.version).collect();
    let versions: Vec<_> = versions.iter().map(ToString::to_string).collect();
    (!versions.is_empty()).then(|| Fact::new("etcd", versions.join(" and ")))
}

fn certificates(cx: &Context, theme: &Theme) -> Option<Fact> {
    let (day, days_left) = cx.certificate_expiry()?;
    if days_left < 0 {
        return Some(Fact::with_symbol(
            "certificates",
            theme.error(),
            format!("expired {day}"),
            theme,
        ));
    }
    let symbol = if days_left < i64::from(SOON) { theme.warning() } else { theme.ok() };
    let value = format!("{days_left} {} left", if days_left == 1 { "day" } else { "days" });
    Some(Fact::with_symbol("certificates", symbol, value, theme).with_note(format!(" ({day})")))
}

fn last_backup(cx: &Context, theme: &Theme) -> Option<Fact> {
    let (status, now) = backups::listing(cx)?;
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
        Some(last) => {
            let age = format!("{} ago", units::age(now.saturating_sub(last.taken_unix)));
            Fact::new("last backup", age).with_note(format!(", on {}", last.place()))
        }
        None if unasked > 0 => {
            Fact::with_symbol("last backup", theme.warning(), "unknown".to_owned(), theme)
                .with_note(format!(", {} not asked", count(unasked, "node")))
        }
        None if cx.is_lab() => Fact::new("last backup", theme.muted("none yet")),
        None => Fact::with_symbol("last backup", theme.warning(), "none found".to_owned(), theme),
    })
}

fn connections(cx: &Context, theme: &Theme) -> Option<Fact> {
    let paths = || cx.run.nodes.iter().flat_map(|node| &node.paths);
    let total = paths().count();
    let broken = cx.cluster().broken_paths.len();
    if broken > 0 {
        return Some(Fact::with_symbol(
            "connections",
            theme.error(),
            format!("{broken} of {total} broken"),
            theme,
        ));
    }
    // The run's measurement says nothing about a cluster that has had a fault since.
    let is_current = total > 0 && paths().all(|path| path.fault.is_none()) && !cx.run.was_unhealthy;
    is_current.then(|| {
        Fact::with_symbol("connections", theme.ok(), format!("all {total} work"), theme)
            .with_note(", member to member")
    })
}

/// The members that this computer can reach only through an SSH tunnel. That is not a fault of the
/// cluster.
fn tunneled(cx: &Context, width: usize) -> Option<Fact> {
    let status = live::status(cx)?;
    let names = Some(status.tunneled()).filter(|names| !names.is_empty())?;
    let note = if status.is_firewalled() { ", behind a firewall" } else { "" };
    let value = Some(list(&names)).filter(|names| text::width(names) + note.len() <= width);
    let value = value.unwrap_or_else(|| count(names.len(), "member"));
    Some(Fact::new("asked via SSH", value).with_note(note))
}

fn test_write(cx: &Context) -> Option<Fact> {
    if !cx.succeeded() {
        return None;
    }
    let time = cx.verdict_time()?;
    match verification_level(&cx.run) {
        VerificationLevel::Healthy => Some(Fact::new("test write", format!("read back at {time}"))),
        VerificationLevel::Consistent => {
            Some(Fact::new("test write", "none").with_note("; a check only reads"))
        }
        VerificationLevel::Unverified => None,
    }
}

fn cluster_id(cx: &Context, theme: &Theme) -> Option<Fact> {
    let seen = cx.run.nodes.iter().find_map(|node| live::report(cx, node.plan.name.as_str()))?;
    Some(Fact::new("cluster ID", theme.muted(seen.cluster.to_string())))
}
