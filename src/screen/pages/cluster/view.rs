//! Draws the cluster's health, its members or their problems, and the choices.

use std::collections::BTreeSet;

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    cluster::fault_tolerance,
    event::{Intent, observation::KnownMember, words::number},
    pki::inspect::SOON,
    screen::{
        Context, backups,
        edits::member_count,
        kubernetes,
        live::{self, Health, Status},
        pages::cluster::{Cluster, choices, choices_per_row, manual_work_summary},
        verification::{VerificationLevel, verification_level},
        widgets::{
            buttons::choice, header::cells, member_table, row_writer::RowWriter, text,
            theme::Theme, warnings,
        },
    },
    status::healthy_headline,
    steps::verify,
    units,
};

pub(crate) fn draw(page: &Cluster, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    writer.blank();
    draw_headline(cx, theme, &mut writer);
    writer.blank();
    if live::if_unhealthy(cx).is_some() {
        draw_causes(cx, &mut writer);
        writer.blank();
        if let Some(help) = cx.live.exercise.as_ref().and_then(live::Exercise::help_text) {
            writer.wrapped("   ", "   ", &help, theme.warn);
            writer.blank();
        }
        return draw_choice_list(page, cx, theme, &mut writer);
    }
    draw_members(page, cx, theme, &mut writer);
    writer.blank();
    draw_facts(cx, theme, &mut writer);
    writer.skip_to_last(cells(choice_rows(cx)));
    draw_choice_grid(page, cx, theme, &mut writer);
}

fn choice_rows(cx: &Context) -> usize {
    choices(cx).len().div_ceil(choices_per_row(cx)).max(2)
}

fn draw_choice_grid(page: &Cluster, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let titles: Vec<_> = choices(cx).into_iter().map(|action| action.title(cx)).collect();
    let row = choices_per_row(cx);
    for (nth, chunk) in titles.chunks(row).enumerate() {
        let mut line = Line::default();
        for (index, title) in (nth * row..).zip(chunk) {
            let (pointer, style) = theme.pointer(index == page.choice && !page.is_on_member(cx));
            let column = titles.iter().skip(index % row).step_by(row);
            let column_width = column.map(|title| text::width(title)).max().unwrap_or_default();
            line.push_span(pointer);
            line.push_span(Span::styled(title.clone(), style));
            line.push_span(" ".repeat(column_width.saturating_sub(text::width(title))));
        }
        writer.line(line);
    }
}

fn draw_choice_list(page: &Cluster, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    for (index, action) in choices(cx).into_iter().enumerate() {
        let entry = (action.title(cx), action.description(cx).into());
        choice(writer, theme, index == page.choice, entry, 38);
    }
}

pub(super) fn draw_health(status: &Status, theme: &Theme, writer: &mut RowWriter<'_>) {
    let symbol = match status.health() {
        Health::Healthy => theme.ok(),
        Health::Degraded => theme.warning(),
        Health::NoWrites | Health::Unknown => theme.error(),
    };
    writer.put(3, Line::from(symbol));
    writer.wrapped("     ", "     ", &status.headline(), theme.strong);
}

/// Lists the members that are down, grouped by cause.
fn draw_causes(cx: &Context, writer: &mut RowWriter<'_>) {
    let mut causes: Vec<(String, Vec<&str>)> = Vec::new();
    for member in live::down_members(cx) {
        let Some(cause) = live::describe_problem(cx, member) else { continue };
        match causes.iter_mut().find(|(known, _)| *known == cause) {
            Some((_, members)) => members.push(&member.name),
            None => causes.push((cause, vec![&member.name])),
        }
    }
    let causes: Vec<_> =
        causes.into_iter().map(|(cause, members)| (join_names(&members), cause)).collect();
    let widest = causes.iter().map(|(names, _)| text::width(names)).max().unwrap_or_default();
    for (names, cause) in causes {
        let lead = format!("   {}   ", text::pad_to_width(&names, widest));
        writer.wrapped(&lead, &" ".repeat(text::width(&lead)), &cause, Style::new());
    }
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

fn draw_headline(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let run = &cx.run;
    // The polled status is newer than the run's result.
    if let Some(status) =
        live::status(cx).filter(|_| live::if_unhealthy(cx).is_some() || !cx.succeeded())
    {
        return draw_health(status, theme, writer);
    }
    let is_new = run.has_intent(Intent::Up);
    let total = member_count(cx);
    let (symbol, text) = match verification_level(run) {
        VerificationLevel::Unverified => (
            theme.warning(),
            "Not every member answered as it should. The table shows which.".to_owned(),
        ),
        VerificationLevel::Healthy if is_new => {
            (theme.ok(), format!("Your cluster is up. {}", describe_tolerance(total)))
        }
        VerificationLevel::Healthy | VerificationLevel::Consistent => {
            (theme.ok(), healthy_headline(total))
        }
    };
    writer.put(3, Line::from(symbol));
    writer.wrapped("     ", "     ", &(run.restore_result() + &text), theme.strong);
}

fn describe_tolerance(total: usize) -> String {
    match (total, fault_tolerance(total)) {
        (1, _) => "It has one member, which must not fail.".to_owned(),
        (2, _) => "Neither of its two members may fail.".to_owned(),
        (_, spare) => format!("You can lose {} of its {} members.", number(spare), number(total)),
    }
}

/// Draws the members in the order of the cluster file.
fn draw_members(page: &Cluster, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let (mut members, _) = member_table::members(&cx.run);
    let position =
        |name: &str| cx.run.nodes.iter().position(|node| node.plan.name.as_str() == name);
    members.sort_by_key(|member| (position(&member.name).is_none(), position(&member.name)));
    let widest =
        members.iter().map(|member| role(cx, member).len()).max().unwrap_or_default().max(4);
    let role = |member: &KnownMember| format!("{:widest$}", role(cx, member));
    let title = format!("{:widest$}", "ROLE");
    let lines = member_table::compact_lines(&members, Some((&title, &role)), writer.width());
    let mut lines = lines.into_iter();
    writer.line(Span::styled(lines.next().unwrap_or_default(), theme.strong));
    let selected = cx.selected().filter(|_| page.is_on_member(cx));
    let selected = members.iter().find(|m| selected.is_some_and(|node| node.plan.id == m.id));
    let selected = selected.map(|member| member.id.to_string());
    for line in lines {
        match selected.as_ref().and_then(|id| line.trim_start().strip_prefix(id).zip(Some(id))) {
            Some((rest, id)) => {
                let (pointer, style) = theme.pointer(true);
                writer.line(vec![pointer, Span::styled(format!("{id}{rest}"), style)]);
            }
            None => writer.line(line),
        }
    }
}

fn role(cx: &Context, member: &KnownMember) -> &'static str {
    let latest = live::member(cx, &member.name).map(|status| status.response.as_ref().ok());
    let node = cx.run.nodes.iter().find(|node| node.plan.name.as_str() == member.name);
    let report = latest.unwrap_or_else(|| node.and_then(|node| node.member.as_ref()));
    match (report, node) {
        _ if member.learner => "learner",
        (None, Some(_)) => "down",
        (Some(report), Some(node)) if report.id != node.plan.id => "new ID",
        (Some(report), _) if report.leader == Some(report.id) => "leader",
        _ => "",
    }
}

fn draw_facts(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    // After a recovery, the failed run's observations are stale.
    if !cx.succeeded() {
        return draw_expiry_and_disk(cx, theme, writer, true);
    }
    let run = &cx.run;
    let total = run.nodes.len();
    draw_version(cx, theme, writer);
    let listing = backups::listing(cx);
    // Without a backup, the page stays as its recording will show it.
    let last = listing.and_then(|(status, now)| Some(status.last_good()?.describe(now)));
    if let Some(last) = &last {
        writer.line(format!("   Last backup   {last}"));
    }
    let paths: Vec<_> = run.nodes.iter().flat_map(|n| &n.paths).collect();
    let fault = paths.iter().find(|p| p.fault.is_some());
    match fault {
        _ if paths.is_empty() => {}
        // Good news gives way to the backup and to warnings.
        None if last.is_some() && writer.rows_left() < choice_rows(cx) + 5 => {}
        None => writer.line(format!(
            "   Connections   all {} work: every member can reach the other {}",
            paths.len(),
            number(total.saturating_sub(1))
        )),
        Some(p) => writer.line(Line::from(vec![
            "   Connections   ".into(),
            theme.error(),
            format!(" {} to {}: {}", p.from, p.to, p.fault.as_deref().unwrap_or_default()).into(),
        ])),
    }
    // Warnings come before the other facts. Keep one row for the certificates, and the choices.
    let manual_rows = usize::from(manual_work_summary(run).is_some());
    let max_rows = writer.rows_left().saturating_sub(choice_rows(cx) + manual_rows + 1).max(1);
    let mut warnings: Vec<_> = run.findings.iter().map(|finding| finding.says.clone()).collect();
    // A check reports failed backups, too.
    let backup = listing.filter(|(status, _)| {
        !status.warnings.iter().any(|w| warnings.contains(&w.finding().says))
    });
    warnings.extend(backup.and_then(|(status, _)| status.warning()));
    let warnings =
        warnings::lines(&warnings, "   Warning       ", theme, (writer.width(), max_rows));
    // Certificates and disk share a row if space is short.
    let below = choice_rows(cx) + manual_rows + warnings.len();
    draw_expiry_and_disk(cx, theme, writer, writer.rows_left() > below + 2);
    if let Some(version) = cx.version().filter(|_| writer.rows_left() > below) {
        writer.line(format!("   Kubernetes    {}", kubernetes::verdict(cx, version)));
    }
    if let Some(text) = manual_work_summary(run) {
        let available = writer.width().saturating_sub(17);
        writer.line(format!("   Done by you   {}", text::fit(&text, available)));
    }
    for line in warnings {
        writer.line(line);
    }
}

fn draw_version(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let members = || {
        cx.run.nodes.iter().filter_map(|node| {
            let latest = live::member(cx, node.plan.name.as_str());
            latest.and_then(|status| status.response.as_ref().ok()).or(node.member.as_ref())
        })
    };
    let versions: BTreeSet<_> = members().map(|member| member.version).collect();
    let versions: Vec<_> = versions.iter().map(ToString::to_string).collect();
    let Some(largest) = members().map(|member| member.db_bytes).max() else { return };
    let etcd = format!("etcd {}", versions.join(" and "));
    let quota = live::quota(cx);
    let size = text::bytes_of(largest, quota);
    let mut line = Line::from(format!("   Version       {etcd:<19}   Database   {size}"));
    // Warn above 80% of the quota, because a full database rejects writes.
    if quota.is_some_and(|quota| largest > quota / 5 * 4) {
        line.push_span(Span::styled(" !", theme.warn));
    }
    writer.line(line);
}

/// Draws the certificates' expiry date and the slowest disk's latency.
fn draw_expiry_and_disk(
    cx: &Context,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    separate_rows: bool,
) {
    let mut line = Line::default();
    if let Some((day, days_left)) = cx.certificate_expiry() {
        let expires_soon = days_left < i64::from(SOON);
        line.push_span("   Certificates  ");
        line.push_span(match days_left {
            ..0 => Span::styled(format!("expired {day}"), theme.bad),
            _ if expires_soon => format!("expire {day}, in {days_left} days").into(),
            _ => format!("expire {day}").into(),
        });
        line.push_span(if expires_soon { Span::styled("  ! ", theme.warn) } else { "    ".into() });
    }
    if let Some((us, _)) = cx.run.nodes.iter().filter_map(|n| n.fsync).max() {
        if separate_rows && !line.spans.is_empty() {
            writer.line(std::mem::take(&mut line));
        }
        line.push_span(if line.spans.is_empty() { "   Disk          " } else { "Disk  " });
        line.push_span(format!("99% of writes within {}", units::millis(us)));
        if cx.run.nodes.iter().any(verify::has_slow_disk) {
            line.push_span(Span::styled(" !", theme.warn));
            if separate_rows {
                let practice_note = if cx.practice() { "; fine for practice" } else { "" };
                line.push_span(format!(" (goal: 10 ms{practice_note})"));
            }
        }
    }
    if !line.spans.is_empty() {
        writer.line(line);
    }
}

/// Draws the instructions for connecting Kubernetes. Indented lines are file names and commands, so
/// they are wrapped as code.
pub(crate) fn draw_kubernetes_help(page: &Cluster, cx: &Context, mut writer: RowWriter<'_>) {
    let available = writer.width().saturating_sub(4);
    let lines = page.kubernetes.lines().flat_map(|line| match line {
        "" => vec![String::new()],
        _ if line.starts_with(' ') => text::wrap_code(line, available),
        _ => text::wrap(line, available, "", ""),
    });
    writer.blank();
    for line in lines.skip(cx.scroll_offset) {
        writer.line(format!("   {line}"));
    }
    writer.overflow_hint("   … PgDn: more".into());
}

/// Sidebar text with suggested commands, for a node and for Kubernetes.
pub(super) fn next_steps(cx: &Context) -> Vec<String> {
    let mut lines = warnings::paragraphs(&cx.run.findings);
    lines.extend(kubernetes::refusal(cx.version()));
    lines.extend([
        "On any node, as root:".to_owned(),
        "  etcdctl member list -w table".to_owned(),
        String::new(),
        "For Kubernetes: a client certificate, and what to do with it.".to_owned(),
        format!("  quorate kubernetes {}", cx.cluster_arg()),
        String::new(),
    ]);
    lines.push("Save a backup, and prove that it restores:".to_owned());
    lines.push(format!("  quorate backup {} --rehearse", cx.cluster_arg()));
    lines
}
