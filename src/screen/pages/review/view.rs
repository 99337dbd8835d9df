//! Draws the plan on one page that a colleague can read and approve.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    cluster::MemberName,
    event::{Intent, Step, words::number},
    screen::{
        Context, kubernetes,
        pages::review::{Review, preflight_warnings},
        widgets::{diffs, row_writer::RowWriter, text, theme::Theme, warnings},
    },
    script::layout,
    steps::OperationKind,
    units,
};

const ROLLBACK_NOTE: &str = "A member that does not serve after a restart is rolled back.";

pub(crate) fn draw(page: &Review, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    if page.is_short(cx) {
        draw_overview(cx, theme, &mut writer);
    } else {
        draw_full_plan(cx, theme, &mut writer);
    }
    writer.skip_to_last(1);
    let mut line = Line::default();
    for (index, action) in page.actions(cx).into_iter().enumerate() {
        let (pointer, style) = theme.pointer(index == page.choice);
        line.push_span(pointer);
        line.push_span(Span::styled(action.title(cx.capabilities.back.is_some()), style));
        line.push_span("  ");
    }
    writer.line(line);
}

/// Draws the short review for practice machines: an overview of the steps.
fn draw_overview(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    writer.blank();
    let machines = match cx.run.nodes.len() {
        1 => "One machine becomes".to_owned(),
        total => format!("{} machines become", text::capitalize(&number(total))),
    };
    writer.line(Span::styled(
        format!("   {machines} a cluster, in {} steps", number(Step::BOOTSTRAP.len())),
        theme.strong,
    ));
    writer.blank();
    let etcd = cx.version().map_or_else(|| "etcd".to_owned(), |version| format!("etcd {version}"));
    for (number, (title, text)) in (1..).zip([
        ("Preflight", "done: every machine was checked".to_owned()),
        ("Certificates", "each member can prove who it is".to_owned()),
        ("Install", format!("{etcd}, on every machine")),
        ("Configure", format!("{}, which names all members", layout::ENV_FILE)),
        ("Start", "all members together".to_owned()),
        ("Verify", "writes through one member, reads from another".to_owned()),
    ]) {
        writer.line(format!("   {number}  {title:<15}{text}"));
    }
    writer.blank();
    writer.wrapped(
        "   ",
        "   ",
        "Only the practice machines change; nothing of yours is touched.",
        Style::new(),
    );
    writer.line("   d shows the whole plan: its number, the files, and the IDs.");
}

fn draw_full_plan(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let total = cx.run.nodes.len();
    writer.blank();
    let planned: Vec<_> = cx.run.changes.rows().iter().map(|row| row.change.to_string()).collect();
    let heading = match total {
        _ if cx.run.has_nothing_to_do() => "   Nothing to do".to_owned(),
        _ if !planned.is_empty() => format!("   {}", cx.run.operation_kind().plan_heading()),
        1 => "   On the one machine".to_owned(),
        _ => format!("   On each of the {} machines", number(total)),
    };
    let plan = cx.run.plan.as_ref().map(|plan| format!("plan {plan}")).unwrap_or_default();
    // The plan's number ends at the right edge of an 80-column page.
    let pad = 76_usize.saturating_sub(text::width(&heading) + text::width(&plan));
    writer.line(Line::from(vec![
        Span::styled(heading, theme.strong),
        " ".repeat(pad).into(),
        Span::styled(plan, theme.strong),
    ]));
    let is_rolling = !replaces_ids(cx) && cx.run.operation_kind() != OperationKind::Defragment;
    let rollback = (!planned.is_empty() && is_rolling).then(|| ROLLBACK_NOTE.to_owned());
    for line in numbered_changes(&planned).into_iter().chain(rollback) {
        if planned.len() > 2 {
            writer.line(format!("   {}", text::fit(&line, writer.width().saturating_sub(4))));
            continue;
        }
        // One or two changes are wrapped instead of truncated.
        let lead = if line.starts_with(' ') { "    " } else { "   " };
        writer.wrapped(lead, "       ", line.trim_start(), Style::new());
    }
    for line in cx.run.restore_cost().iter().flat_map(|cost| &cost.evidence) {
        writer.wrapped("       ", "       ", line, Style::new());
    }
    if cx.run.has_nothing_to_do() {
        writer.line("   quorate has found nothing that it would change on any machine.");
    }
    for (label, text) in step_changes(cx).into_iter().filter(|_| !cx.run.has_existing_cluster()) {
        let label = text::pad_to_width(label, 15);
        writer.line(format!("   {label}{}", text::fit(&text, writer.width().saturating_sub(19))));
    }
    // Keep the last row for the choices.
    let max_rows = writer.rows_left().saturating_sub(1);
    let warnings =
        warnings::lines(&preflight_warnings(cx), "   ", theme, (writer.width(), max_rows));
    let has_warnings = !warnings.is_empty();
    for line in warnings {
        writer.line(line);
    }
    if has_warnings && writer.rows_left() < 2 {
        return;
    }
    let deleted = if nodes_to_clean(cx).is_empty() { "Nothing" } else { "Nothing else" };
    if !cx.run.has_nothing_to_do() {
        writer.line(format!(
            "   {deleted} is deleted. Anything in the way is renamed, with the date added."
        ));
    }
    // If space is short, keep the warnings and drop the member table.
    if has_warnings && writer.rows_left() < total + 4 {
        return;
    }
    // Leave room for the members, three lines around them, and the choices.
    if writer.rows_left() > total + 4 {
        writer.blank();
    }
    draw_planned_cluster(cx, theme, writer);
}

/// Numbers the first few changes and counts the rest, which the full plan lists.
fn numbered_changes(changes: &[String]) -> Vec<String> {
    const MAX_CHANGES: usize = 5;
    let numbered = changes.iter().zip(1..).map(|(change, n)| format!("{n:>2}. {change}"));
    let (available, more) = match changes.len() {
        0 => return Vec::new(),
        total if total > MAX_CHANGES => (
            MAX_CHANGES - 1,
            format!("    … and {} more, for the other members", total + 1 - MAX_CHANGES),
        ),
        total => (total, String::new()),
    };
    numbered.take(available).chain(Some(more).filter(|more| !more.is_empty())).collect()
}

/// A one-line summary of each step's changes.
fn step_changes(cx: &Context) -> Vec<(&'static str, String)> {
    let is_reset = cx.run.has_intent(Intent::Reset);
    if is_reset {
        let text = "stops etcd; renames its data, settings and certificates";
        return vec![("Reset", text.to_owned())];
    }
    let surveys = || cx.run.nodes.iter().filter_map(|n| n.seen.as_ref());
    let installed = !cx.run.nodes.is_empty() && surveys().all(|s| s.installed.is_some());
    let version = cx.version();
    let install = match version {
        _ if !nodes_to_clean(cx).is_empty() => match nodes_to_clean(cx).as_slice() {
            [node] => format!("cleans apt's cache: the disk of {node} is full"),
            nodes => format!("cleans apt's cache: the disks of {} are full", nodes.join(", ")),
        },
        Some(version) if installed => format!("nothing to do: etcd {version} is already installed"),
        Some(version) => format!("etcd {version}; not started yet"),
        None => "etcd-server, etcd-client; apt's lists are fetched first".to_owned(),
    };
    let total = cx.run.nodes.len();
    let stopped: Vec<_> = surveys().filter(|s| !s.runs()).map(|s| s.node.as_str()).collect();
    let start = match (stopped.as_slice(), total - stopped.len()) {
        ([], 1..) => "already running; will restart only for changed settings".to_owned(),
        ([one], 1..) => format!("will start on {one}; running on the others"),
        ([one, other], 1..) => {
            format!("will start on {one} and {other}; running on the others")
        }
        (more, 1..) => {
            format!("will start on {} members; running on the others", number(more.len()))
        }
        (_, 0) => "will start together, and at every boot".to_owned(),
    };
    let mut changes = vec![
        ("Certificates", describe_certificates(cx)),
        ("Install", install),
        ("Configure", describe_settings(cx)),
        ("Start", start),
        ("Verify", "checks every member; writes through one, reads from another".to_owned()),
    ];
    changes.extend(version.map(|version| ("Kubernetes", kubernetes::verdict(cx, version))));
    changes.extend(
        cx.run.slowest_disk.as_ref().map(|(us, node)| ("Disks", describe_disks(*us, node))),
    );
    changes
}

/// etcd's goal is 10 ms for 99 of 100 flushes, so an average above that is much too slow.
fn describe_disks(us: u64, slowest: &MemberName) -> String {
    let latency = units::millis(us);
    if us > 10_000 {
        format!("{latency} for a flush, on average on {slowest}: slow for etcd")
    } else {
        format!("{latency} for a flush, on average; {slowest} is the slowest")
    }
}

/// The nodes where apt's package cache has to make room for etcd.
fn nodes_to_clean(cx: &Context) -> Vec<&str> {
    let findings = cx.run.findings.iter().filter(|finding| finding.id == "apt-cache-full");
    findings.filter_map(|finding| finding.node.as_ref()).map(MemberName::as_str).collect()
}

/// How many certificate files are new, who signed them, and until when they are valid.
fn describe_certificates(cx: &Context) -> String {
    let paths = [layout::CA, layout::CERT, layout::KEY];
    if cx.run.files.is_empty() {
        let names: Vec<_> = paths.iter().filter_map(|f| f.rsplit('/').next()).collect();
        return format!("/etc/etcd: {}", names.join(", "));
    }
    let new =
        |path: &&&str| cx.run.files.iter().any(|file| file.path == **path && !file.diff.is_empty());
    let files = match paths.iter().filter(new).count() {
        0 => "nothing to do".to_owned(),
        1 => "1 new file".to_owned(),
        n => format!("{n} new files"),
    };
    let Some((signer, (day, _))) = cx.signer.as_ref().zip(cx.certificate_expiry()) else {
        return files + " in /etc/etcd, key readable only by root and etcd";
    };
    format!("{files}; signed by {signer}, expire {day}")
}

/// Summarizes the diff of etcd's settings, if the summary is the same for all machines.
fn describe_settings(cx: &Context) -> String {
    let path = layout::ENV_FILE;
    let env_files = cx.run.files.iter().filter(|file| file.path == path);
    let mut summaries: Vec<_> = env_files.map(diffs::summarize).collect();
    summaries.dedup();
    match summaries.as_slice() {
        [] => format!("{path} and {}", layout::PROFILE),
        [one] => format!("{path}: {one}"),
        _ => format!("{path}: differs between machines; d shows it"),
    }
}

/// Whether the plan builds a new cluster from old data, whose IDs cannot be told beforehand.
pub(super) fn replaces_ids(cx: &Context) -> bool {
    let is_rebuild =
        matches!(cx.run.operation_kind(), OperationKind::Restore | OperationKind::Recover);
    is_rebuild && !cx.run.changes.is_empty()
}

/// The cluster after the run, with its IDs and peer URLs.
fn draw_planned_cluster(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    // A recovery keeps the survivor's ID only if its etcd cannot raise the revision.
    let unknown_id =
        replaces_ids(cx).then(|| if cx.run.is_restore() { "new" } else { "not known yet" });
    let heading = match unknown_id {
        Some(_) => "   The cluster you will get",
        None if cx.run.has_nothing_to_do() => "   The cluster as it is",
        None => "   The cluster you will get, IDs included",
    };
    writer.line(Span::styled(heading, theme.strong));
    let longest = cx.run.nodes.iter().map(|n| text::width(n.plan.name.as_str())).max();
    let name = longest.unwrap_or_default().clamp(10, 20);
    let title = text::pad_to_width("NAME", name);
    writer.line(format!("   {:<16}   {title}   {:<27}   CLIENTS", "ID", "PEERS"));
    for node in &cx.run.nodes {
        let plan = &node.plan;
        let shown = text::pad_to_width(plan.name.as_str(), name);
        let unknown_id = if node.is_outside() { Some("new") } else { unknown_id };
        let id = unknown_id.map_or_else(|| plan.id.to_string(), str::to_owned);
        writer.line(format!("   {id:<16}   {shown}   {:<27}   … :2379", plan.address.peer_url()));
    }
    let is_removed = |name: &MemberName| {
        cx.run.changes.rows().iter().any(|c| c.change.removes.as_deref() == Some(name.as_str()))
    };
    for voter in cx.run.changes.voters().iter().map(|voter| &voter.name) {
        if cx.run.node(voter).is_none() && !is_removed(voter) && unknown_id.is_none() {
            let shown = text::pad_to_width(voter.as_str(), name);
            writer.line(format!(
                "   {:<16}   {shown}   stays until you remove it",
                "not in the file"
            ));
        }
    }
    let Some(started) = &cx.run.started else { return };
    let cluster = match unknown_id {
        Some(id) => format!("   cluster ID: {id}"),
        None => format!("   cluster {}", started.cluster_id),
    };
    let mut line = Line::from(text::pad_to_width(&cluster, 35));
    let total = cx.run.nodes.len();
    line.push_span("preflight: ");
    line.push_span(theme.ok());
    line.push_span(format!(" {total} of {total}"));
    writer.line(line);
}

/// The sidebar: what saving the plan is for, and how to start over.
pub(super) fn sidebar_lines(page: &Review, cx: &Context) -> Vec<String> {
    if page.is_short(cx) {
        return vec![
            "Every machine was checked with read-only commands. Nothing has been changed.".to_owned(),
            String::new(),
            "Guided explains each step before it runs. You can also do a step by hand, in a shell with a \
             checklist."
                .to_owned(),
            String::new(),
            format!("To start over: quorate reset {}", cx.cluster_arg()),
        ];
    }
    let name = cx.run.started.as_ref().map(|s| s.cluster.to_string()).unwrap_or_default();
    let plan = cx.run.plan.clone().unwrap_or_default();
    let mut lines = warnings::paragraphs(&cx.run.findings);
    lines.extend(kubernetes::refusal(cx.version()));
    if cx.can_save_plan() && !cx.run.has_nothing_to_do() {
        lines.extend([
            "Save the plan writes".to_owned(),
            format!("  {name}/cluster.toml"),
            format!("  {name}/plan-{plan}.txt"),
            "and quits. In your maintenance window, run:".to_owned(),
            format!("  quorate up {name} \\"),
            format!("    --plan {plan}"),
            "It runs only if nothing has changed since this review; otherwise it tells you what \
             has."
                .to_owned(),
        ]);
    } else {
        lines.push(
            "Every machine was checked with read-only commands. Nothing has been changed."
                .to_owned(),
        );
    }
    // A script and a reset make sense only for the first setup.
    if cx.run.has_existing_cluster() {
        return lines;
    }
    lines.extend([
        String::new(),
        "The same plan as a shell script:".to_owned(),
        "  quorate plan --live --as sh \\".to_owned(),
        format!("    {name}"),
        String::new(),
        "quorate calculates the IDs from the addresses and the token, exactly as etcd does."
            .to_owned(),
        String::new(),
        format!(
            "To start over: `quorate reset {name}` moves data and files aside, and keeps the packages."
        ),
    ]);
    lines
}
