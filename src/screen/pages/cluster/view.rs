//! Draws how the cluster is: what that means, the members or what is wrong with them, and the choices.

use std::collections::BTreeSet;

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    cluster::fault_tolerance,
    engine::status::all_up,
    event::{Intent, observation::KnownMember, words::number},
    pki::inspect::SOON,
    screen::{
        Context, kubernetes,
        live::{self, Health, Status},
        pages::cluster::{Cluster, Proof, choices, done_by_you, in_a_row, proof},
        widgets::{buttons::choice, member_table, row_writer::RowWriter, text, theme::Theme},
    },
};

pub(crate) fn draw(page: &Cluster, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    writer.blank();
    proved(cx, theme, &mut writer);
    writer.blank();
    if live::ill(cx).is_some() {
        causes(cx, &mut writer);
        writer.blank();
        return one_below_the_other(page, cx, theme, &mut writer);
    }
    members(cx, theme, &mut writer);
    writer.blank();
    facts(cx, theme, &mut writer);
    writer.down_to(2);
    side_by_side(page, cx, theme, &mut writer);
}

fn side_by_side(page: &Cluster, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let titles: Vec<_> = choices(cx).into_iter().map(|next| next.title(cx)).collect();
    let row = in_a_row(cx);
    for (nth, some) in titles.chunks(row).enumerate() {
        let mut line = Line::default();
        for (at, title) in (nth * row..).zip(some) {
            let (pointer, style) = theme.pointer(at == page.choice);
            // Align each choice with the one above or below it.
            let below = titles.get(at + row).or_else(|| titles.get(at.wrapping_sub(row)));
            let wide = below.map_or(0, |title| text::width(title));
            line.push_span(pointer);
            line.push_span(Span::styled(title.clone(), style));
            line.push_span(" ".repeat(wide.saturating_sub(text::width(title))));
        }
        writer.line(line);
    }
}

fn one_below_the_other(page: &Cluster, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    for (at, next) in choices(cx).into_iter().enumerate() {
        let told = (next.title(cx), next.about(cx).into());
        choice(writer, theme, at == page.choice, told, 38);
    }
}

/// The cluster's current health, and what it means.
pub(super) fn now(status: &Status, theme: &Theme, writer: &mut RowWriter<'_>) {
    let sign = match status.health() {
        Health::Healthy => theme.ok(),
        Health::Degraded => theme.warning(),
        Health::NoWrites | Health::Unknown => theme.wrong(),
    };
    writer.put(3, Line::from(sign));
    writer.wrapped("     ", "     ", &status.says(), theme.strong);
}

/// Why members are down, one line for each cause.
fn causes(cx: &Context, writer: &mut RowWriter<'_>) {
    let mut causes: Vec<(String, Vec<&str>)> = Vec::new();
    for member in live::down(cx) {
        let why = live::why(cx, member).map(|why| why.says.clone());
        let Some(why) = why.or_else(|| member.trouble()) else { continue };
        match causes.iter_mut().find(|(known, _)| *known == why) {
            Some((_, members)) => members.push(&member.name),
            None => causes.push((why, vec![&member.name])),
        }
    }
    let causes: Vec<_> =
        causes.into_iter().map(|(why, members)| (together(&members), why)).collect();
    let widest = causes.iter().map(|(who, _)| text::width(who)).max().unwrap_or_default();
    for (who, why) in causes {
        let lead = format!("   {}   ", text::fill(&who, widest));
        writer.wrapped(&lead, &" ".repeat(text::width(&lead)), &why, Style::new());
    }
}

/// `icc-etcd-3, -4, -5`.
fn together(names: &[&str]) -> String {
    let ends: Vec<_> =
        names.iter().map(|name| name.rsplit_once('-').unwrap_or(("", name))).collect();
    let alike =
        ends.windows(2).all(|two| matches!(two, [(a, _), (b, _)] if a == b && !a.is_empty()));
    match names {
        [first, ..] if alike => {
            let rest = ends.iter().skip(1).map(|(_, end)| format!(", -{end}"));
            (*first).to_owned() + &rest.collect::<String>()
        }
        _ => names.join(", "),
    }
}

fn proved(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let run = &cx.run;
    // The members' latest answers replace what the run found.
    if let Some(status) = live::status(cx).filter(|_| live::ill(cx).is_some() || !cx.ended_well()) {
        return now(status, theme, writer);
    }
    let is_new = run.started.as_ref().is_some_and(|started| started.intent == Intent::Up);
    let all = run.nodes.len();
    let (sign, words) = match proof(run) {
        Proof::Nothing => (
            theme.warning(),
            "Not every member answered as it should. The table shows which.".to_owned(),
        ),
        Proof::Healthy if is_new => (theme.ok(), format!("Your cluster is up. {}", can_lose(all))),
        Proof::Healthy | Proof::Agrees => (theme.ok(), all_up(all)),
    };
    writer.put(3, Line::from(sign));
    writer.wrapped("     ", "     ", &words, theme.strong);
}

fn can_lose(all: usize) -> String {
    match (all, fault_tolerance(all)) {
        (1, _) => "It has one member, which must not fail.".to_owned(),
        (2, _) => "Neither of its two members may fail.".to_owned(),
        (_, spare) => format!("You can lose {} of its {} members.", number(spare), number(all)),
    }
}

/// In the order of the cluster file.
fn members(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let (mut members, _) = member_table::members(&cx.run);
    let place = |name: &str| cx.run.nodes.iter().position(|node| node.plan.name.as_str() == name);
    members.sort_by_key(|member| (place(&member.name).is_none(), place(&member.name)));
    let widest =
        members.iter().map(|member| role(cx, member).len()).max().unwrap_or_default().max(4);
    let role = |member: &KnownMember| format!("{:widest$}", role(cx, member));
    let title = format!("{:widest$}", "ROLE");
    let lines = member_table::narrow(&members, Some((&title, &role)), writer.width());
    let mut lines = lines.into_iter();
    writer.line(Span::styled(lines.next().unwrap_or_default(), theme.strong));
    lines.for_each(|line| writer.line(line));
}

fn role(cx: &Context, member: &KnownMember) -> &'static str {
    let now = live::member(cx, &member.name).map(|asked| asked.said.as_ref().ok());
    let node = cx.run.nodes.iter().find(|node| node.plan.name.as_str() == member.name);
    let seen = now.unwrap_or_else(|| node.and_then(|node| node.member.as_ref()));
    match (seen, node) {
        _ if member.learner => "learner",
        (None, Some(_)) => "down",
        (Some(seen), Some(node)) if seen.id != node.plan.id => "new ID",
        (Some(seen), _) if seen.leader == Some(seen.id) => "leader",
        _ => "",
    }
}

fn facts(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    // What the run found before the outage ended is old news.
    if !cx.ended_well() {
        return kept(cx, theme, writer, true);
    }
    let run = &cx.run;
    let all = run.nodes.len();
    version(cx, theme, writer);
    let paths: Vec<_> = run.nodes.iter().flat_map(|n| &n.paths).collect();
    let fault = paths.iter().find(|p| p.fault.is_some());
    match fault {
        _ if paths.is_empty() => {}
        None => writer.line(format!(
            "   Connections   all {} work: every member can reach the other {}",
            paths.len(),
            number(all.saturating_sub(1))
        )),
        Some(p) => writer.line(Line::from(vec![
            "   Connections   ".into(),
            theme.wrong(),
            format!(" {} to {}: {}", p.from, p.to, p.fault.as_deref().unwrap_or_default()).into(),
        ])),
    }
    // Certificates and disk share a row if space is short.
    let below = 2 + usize::from(done_by_you(run).is_some()) + usize::from(!run.findings.is_empty());
    kept(cx, theme, writer, writer.left() > below + 2);
    if let Some(version) = cx.version().filter(|_| writer.left() > below) {
        writer.line(format!("   Kubernetes    {}", kubernetes::verdict(cx, version)));
    }
    if let Some(words) = done_by_you(run) {
        let room = writer.width().saturating_sub(17);
        writer.line(format!("   Done by you   {}", text::fit(&words, room)));
    }
    if let [first, rest @ ..] = run.findings.as_slice() {
        let more =
            if rest.is_empty() { String::new() } else { format!(" (and {} more)", rest.len()) };
        let room = writer.width().saturating_sub(20 + text::width(&more));
        writer.line(Line::from(vec![
            "   Warning       ".into(),
            theme.warning(),
            format!(" {}{more}", text::fit(&first.says, room)).into(),
        ]));
    }
}

fn version(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let members = || {
        cx.run.nodes.iter().filter_map(|node| {
            let now = live::member(cx, node.plan.name.as_str());
            now.and_then(|asked| asked.said.as_ref().ok()).or(node.member.as_ref())
        })
    };
    let versions: BTreeSet<_> = members().map(|member| member.version).collect();
    let versions: Vec<_> = versions.iter().map(ToString::to_string).collect();
    let Some(largest) = members().map(|member| member.db_bytes).max() else { return };
    let etcd = format!("etcd {}", versions.join(" and "));
    let quota = live::quota(cx);
    let size = text::bytes_of(largest, quota);
    let mut line = Line::from(format!("   Version       {etcd:<19}   Database   {size}"));
    // A full database takes no writes.
    if quota.is_some_and(|quota| largest > quota / 5 * 4) {
        line.push_span(Span::styled(" !", theme.look));
    }
    writer.line(line);
}

/// When the certificates expire, and how fast the slowest disk is. `apart` gives each its own row.
fn kept(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>, apart: bool) {
    let mut line = Line::default();
    if let Some((day, left)) = cx.certificates_end() {
        let soon = left < i64::from(SOON);
        line.push_span("   Certificates  ");
        line.push_span(match left {
            ..0 => Span::styled(format!("expired {day}"), theme.bad),
            _ if soon => format!("expire {day}, in {left} days").into(),
            _ => format!("expire {day}").into(),
        });
        line.push_span(if soon { Span::styled("  ! ", theme.look) } else { "    ".into() });
    }
    if let Some((us, _)) = cx.run.nodes.iter().filter_map(|n| n.fsync).max() {
        if apart && !line.spans.is_empty() {
            writer.line(std::mem::take(&mut line));
        }
        line.push_span(if line.spans.is_empty() { "   Disk          " } else { "Disk  " });
        line.push_span(format!("99% of writes within {}", text::millis(us)));
        if us > 10_000 {
            line.push_span(Span::styled(" !", theme.look));
            if apart {
                let fine = if cx.practice() { "; fine for practice" } else { "" };
                line.push_span(format!(" (goal: 10 ms{fine})"));
            }
        }
    }
    if !line.spans.is_empty() {
        writer.line(line);
    }
}

/// Where the files for Kubernetes go. Indented lines are names and commands, so they keep their
/// line breaks.
pub(crate) fn kubernetes(page: &Cluster, cx: &Context, mut writer: RowWriter<'_>) {
    let room = writer.width().saturating_sub(4);
    let lines = page.kubernetes.lines().flat_map(|line| match line {
        "" => vec![String::new()],
        _ if line.starts_with(' ') => text::broken(line, room),
        _ => text::wrap(line, room, "", ""),
    });
    writer.blank();
    for line in lines.skip(cx.scrolled) {
        writer.line(format!("   {line}"));
    }
    writer.where_the_rest_is("   … PgDn: more");
}

/// The sidebar: what to type next, on a node and for Kubernetes.
pub(super) fn next(cx: &Context) -> Vec<String> {
    let mut lines = kubernetes::refusal(cx.version());
    lines.extend([
        "On any node, as root:".to_owned(),
        "  etcdctl member list -w table".to_owned(),
        String::new(),
        "For Kubernetes: a client certificate, and what to do with it.".to_owned(),
        format!("  quorate kubernetes {}", cx.called()),
        String::new(),
    ]);
    lines.push("Make your first backup now:".to_owned());
    lines.push("  etcdctl snapshot save first.db".to_owned());
    lines
}
