//! Draws the plan on one page that a colleague can read and approve.

use ratatui::text::{Line, Span};

use super::{Review, preflight_warnings, setup, steps};
use crate::{
    base::words::{capitalize, number},
    cluster::MemberName,
    logic::{
        findings::FindingId,
        machine_kind::MachineKind,
        record::change::{Cost, Subject},
        run_view::node::NodeState,
        script::{Step, layout},
        steps::OperationKind,
    },
    ui::screen::{
        frame::{Context, names, warnings},
        kit::{Panel, RowWriter, Theme, panel::FRAME_ROWS, text},
        run::{problems::unchecked_nodes, widgets::overview},
    },
};

const ROLLBACK_NOTE: &str = "A member that does not serve after a restart is rolled back.";

/// The note for a plan that only copies renewed certificates, and so restarts no member.
fn renewal_note(cx: &Context) -> Option<String> {
    let changed: Vec<_> = cx.run.files.iter().filter(|file| !file.diff.is_empty()).collect();
    let writes_only_certificates = !changed.is_empty()
        && changed.iter().all(|file| [layout::CERT, layout::KEY].contains(&file.path.as_str()));

    let mut differences = cx.run.changes.rows().iter().flat_map(|row| &row.change.differences);
    let needs_no_restart = differences.all(|difference| {
        matches!(difference.subject, Subject::Certificate | Subject::CertificateNames)
            && difference.cost == Some(Cost::Nothing)
    });

    let is_renewal = writes_only_certificates
        && needs_no_restart
        && cx.run.operation_kind() == OperationKind::Apply
        && cx.run.changes.voters().iter().all(|voter| cx.run.changes.is_up(voter));
    let (day, _) = cx.certificate_expiry()?;
    is_renewal.then(|| format!("The new certificates expire {day}. No member restarts."))
}

pub(crate) fn draw(page: &Review, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    if setup::is_first(cx) {
        setup::draw(cx, theme, &mut writer);
    } else if page.is_short(cx) {
        draw_overview(cx, theme, &mut writer);
    } else {
        draw_full_plan(cx, theme, &mut writer);
    }
}

/// Draws the short review for practice machines: an overview of the steps.
fn draw_overview(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let machines = match cx.run.nodes.len() {
        1 => "One machine becomes".to_owned(),
        total => format!("{} machines become", capitalize(&number(total))),
    };
    let title = format!("{machines} a cluster, in {} steps", number(Step::BOOTSTRAP.len()));
    let mut writer = Panel::new(title).active(true).fill(theme, writer, 0);

    writer.take(usize::from(writer.rows_left() > 14));
    overview::steps(cx, theme, &mut writer, 3);
    writer.take(usize::from(writer.rows_left() > 2));

    let kind = if cx.machines() == MachineKind::Disposable { "disposable" } else { "practice" };
    writer.paragraph(&format!("Only the {kind} machines change; nothing of yours is touched."));
    writer.line(
        theme.muted(theme.key_hint("d shows the whole plan: its number, the files, and the IDs.")),
    );
}

fn draw_full_plan(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let number = cx.run.plan.as_ref().map_or_default(|plan| format!("plan {plan}"));
    let panel = Panel::new(plan_heading(cx)).subtitle(number).active(true);

    let width = writer.width().saturating_sub(4);
    let max_rows = writer.rows_left().saturating_sub(FRAME_ROWS.into());
    let lines = plan_lines(cx, theme, width, max_rows);
    let members = member_lines(cx, theme, width);

    // If space is short, keep the plan and its warnings, and drop the member table.
    let needed_rows = lines.len() + members.len() + 1;
    if ends_interrupted_tls_move(cx) || needed_rows > max_rows {
        return panel.fill(theme, writer, 0).lines(lines);
    }
    panel.around(theme, writer, lines.len()).lines(lines);

    if let Some(panel) = member_panel(cx, theme) {
        panel.joined(needed_rows == max_rows).around(theme, writer, members.len()).lines(members);
    }
}

/// How many nodes have passed preflight.
fn checked_count(cx: &Context) -> usize {
    cx.run.nodes.iter().filter(|node| !node.failed()).count()
}

fn plan_heading(cx: &Context) -> String {
    let total = cx.run.nodes.len();
    if cx.run.has_nothing_to_do() && checked_count(cx) < total {
        "Not every machine could be checked".to_owned()
    } else if cx.run.has_nothing_to_do() {
        "Nothing to do".to_owned()
    } else if ends_interrupted_tls_move(cx) {
        "The interrupted move to TLS ends".to_owned()
    } else if !cx.run.changes.is_empty() {
        cx.run.operation_kind().plan_heading().to_owned()
    } else if total == 1 {
        "On the one machine".to_owned()
    } else {
        format!("On each of the {} machines", number(total))
    }
}

/// The frame of the member table, with the cluster's ID and the result of preflight. `None` until
/// the run has started.
fn member_panel(cx: &Context, theme: &Theme) -> Option<Panel> {
    let started = cx.run.started.as_ref()?;
    let title = if cx.run.has_nothing_to_do() {
        "The cluster as it is"
    } else if shows_ids(cx) && !replaces_ids(cx) {
        "The cluster you will get, IDs included"
    } else {
        "The cluster you will get"
    };

    let id = match unknown_id(cx) {
        Some(id) => format!("cluster ID: {id} · "),
        None if shows_ids(cx) => format!("cluster {} · ", started.cluster_id),
        None => String::new(),
    };
    let checked = checked_count(cx);
    let total = cx.run.nodes.len();
    let summary = vec![
        format!("{id}preflight: ").into(),
        if checked == total { theme.ok() } else { theme.error() },
        format!(" {checked} of {total}").into(),
    ];
    Some(Panel::new(title).summary(summary))
}

/// The changes or steps, the warnings, and what is never deleted.
fn plan_lines(cx: &Context, theme: &Theme, width: usize, max_rows: usize) -> Vec<Line<'static>> {
    let warnings = preflight_warnings(cx);
    let mut lines = failed_logins(cx, theme, width, max_rows / 2);

    if cx.run.has_nothing_to_do() {
        let machines = if lines.is_empty() { "any machine" } else { "the other machines" };
        lines.push(format!("quorate has found nothing that it would change on {machines}.").into());
    } else if cx.run.changes.is_empty() && !cx.run.has_existing_cluster() {
        lines.extend(earlier_etcd(cx, theme, width, max_rows / 2));
        for (label, text) in steps::changes(cx).into_iter().chain(steps::facts(cx)) {
            lines.extend(hanging(theme.muted(format!("{label:<14}")), &text, width));
        }
    } else {
        let notes = change_notes(cx, theme, width);
        let warning_rows = warnings::lines(&warnings, "", theme, (width, max_rows / 2)).len();
        let rows = max_rows.saturating_sub(lines.len() + notes.len() + warning_rows + 1);
        lines.extend(numbered_changes(cx, theme, width, rows));
        lines.extend(notes);
    }

    let rows = max_rows.saturating_sub(lines.len());
    lines.extend(warnings::lines(&warnings, "", theme, (width, rows)));

    for note in optional_notes(cx, theme, width) {
        if lines.len() + note.len() <= max_rows {
            lines.extend(note);
        }
    }
    lines
}

/// The notes below the numbered changes: how members restart, and what the plan costs.
fn change_notes(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    let is_rolling = !replaces_ids(cx)
        && cx.run.operation_kind() != OperationKind::Defragment
        && !cx.run.changes.is_empty();
    if is_rolling {
        let note = renewal_note(cx).unwrap_or_else(|| ROLLBACK_NOTE.to_owned());
        lines.extend(muted_lines(&note, theme, width));
    }

    for line in cx.run.restore_cost().iter().flat_map(|cost| &cost.evidence) {
        lines.extend(hanging("    ".into(), line, width));
    }
    for line in cx.run.tls_cost().iter().flat_map(|cost| &cost.evidence) {
        lines.extend(hanging(theme.muted("· "), line, width));
    }
    lines
}

/// The notes at the end of the plan. Each is shown only if all its lines fit.
fn optional_notes(cx: &Context, theme: &Theme, width: usize) -> Vec<Vec<Line<'static>>> {
    let mut notes = Vec::new();
    // A lab prescribes its release. The overlay has the notes that are left out here.
    if cx.run.course.is_none() {
        for note in &cx.run.release_notes {
            notes.push(hanging("".into(), &note.to_string(), width));
        }
    }

    // The changes to an existing cluster name what they remove.
    if !cx.run.has_nothing_to_do() && !cx.run.has_existing_cluster() {
        notes.push(muted_lines(&deletion_note(cx), theme, width));
    }
    notes
}

pub(super) fn deletion_note(cx: &Context) -> String {
    let deletions = [FindingId::AptCacheFull, FindingId::PackageReplaced];
    let deletes = cx.run.findings.iter().any(|found| deletions.iter().any(|id| found.id == *id));
    let nothing = if deletes { "Nothing else" } else { "Nothing" };
    format!("{nothing} is deleted. Anything in the way is renamed, with the date added.")
}

pub(super) fn muted_lines(text: &str, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    text::wrap(text, width, "", "").into_iter().map(|row| theme.muted(row).into()).collect()
}

/// What the setup stops and renames on each node. If that does not fit, the sidebar has it.
pub(super) fn earlier_etcd(
    cx: &Context,
    theme: &Theme,
    width: usize,
    max_rows: usize,
) -> Vec<Line<'static>> {
    let nodes = cx.run.replacement_cost().into_iter().flat_map(|cost| &cost.evidence);
    let mut lines: Vec<_> =
        nodes.flat_map(|node| hanging(theme.muted("· "), node, width)).collect();
    if lines.len() > max_rows {
        lines.truncate(max_rows.saturating_sub(1));
        lines.push("  … w lists all that is stopped and renamed".into());
    }
    lines
}

/// The nodes that the plan leaves out. If their reasons do not fit, the sidebar has them.
fn failed_logins(cx: &Context, theme: &Theme, width: usize, max_rows: usize) -> Vec<Line<'static>> {
    let mark = theme.error();
    let entry =
        |text: &str| hanging(Span::styled(format!("{} ", mark.content), mark.style), text, width);
    let problems = unchecked_nodes(cx);
    let lines: Vec<_> = problems.iter().flat_map(|problem| entry(&problem.message)).collect();
    if lines.len() <= max_rows {
        return lines;
    }

    let nodes = problems.iter().filter_map(|problem| problem.node.as_ref());
    let names: Vec<_> = nodes.map(MemberName::as_str).collect();
    entry(&format!("The login failed on {}; w shows why.", names.join(", ")))
}

/// Wraps `text` beside its label.
pub(super) fn hanging(label: Span<'static>, text: &str, width: usize) -> Vec<Line<'static>> {
    let indent = Span::raw(" ".repeat(label.width()));
    let lines = text::wrap(text, width.saturating_sub(label.width()), "", "");
    let leads = std::iter::once(label).chain(std::iter::repeat(indent));
    leads.zip(lines).map(|(lead, line)| Line::from(vec![lead, line.into()])).collect()
}

/// Numbers the changes that fit, and counts the rest, which the sidebar lists.
fn numbered_changes(
    cx: &Context,
    theme: &Theme,
    width: usize,
    max_rows: usize,
) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    let total = cx.run.changes.len();
    for (row, number) in cx.run.changes.rows().iter().zip(1..) {
        let label = Span::styled(format!("{number:>2}. "), theme.accent);
        let whole = row.change.to_string();
        let mut change = hanging(label.clone(), &whole, width);
        // A change that would fill the panel alone gets one row.
        if change.len() + usize::from(total > 1) > max_rows {
            let beginning = text::fit(&whole, width.saturating_sub(label.width()));
            change = vec![Line::from(vec![label, beginning.into()])];
        }
        if lines.len() + change.len() + usize::from(number < total) > max_rows {
            lines.push(format!("    … and {} more; w lists them all", total + 1 - number).into());
            break;
        }
        lines.extend(change);
    }
    lines
}

/// Whether the plan ends an interrupted move to TLS. That may bring back the old members instead of
/// those in the cluster file, so the member table is not shown.
fn ends_interrupted_tls_move(cx: &Context) -> bool {
    cx.run.operation_kind() == OperationKind::EnableTls && cx.run.tls_cost().is_none()
}

/// Whether the plan builds a new cluster from old data, so that its IDs cannot be predicted.
fn replaces_ids(cx: &Context) -> bool {
    let is_rebuild = matches!(
        cx.run.operation_kind(),
        OperationKind::Restore | OperationKind::Recover | OperationKind::EnableTls
    );
    is_rebuild && !cx.run.changes.is_empty()
}

/// The placeholder for IDs that cannot be predicted. A restore or a move to TLS always gives new
/// IDs. A recovery keeps those of the surviving member only if its etcd cannot raise the revision.
fn unknown_id(cx: &Context) -> Option<&'static str> {
    let is_new = cx.run.is_restore() || cx.run.tls_cost().is_some();
    replaces_ids(cx).then_some(if is_new { "new" } else { "not known yet" })
}

/// A restore replaces the IDs, and a lab teaches them. In other plans, they
/// help no decision.
fn shows_ids(cx: &Context) -> bool {
    (cx.is_lab() && !cx.run.has_existing_cluster()) || replaces_ids(cx) || cx.run.course.is_some()
}

fn is_added(cx: &Context, peer_url: &str) -> bool {
    let mut differences = cx.run.changes.rows().iter().flat_map(|row| &row.change.differences);
    differences.any(|difference| {
        difference.subject == Subject::Member && difference.new.as_deref() == Some(peer_url)
    })
}

/// The cluster after the run, with its IDs and peer URLs.
fn member_lines(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let plans = || cx.run.nodes.iter().map(|node| &node.plan);
    let url_width = plans().map(|plan| plan.address.peer_url().len()).max().unwrap_or_default();
    let longest = plans().map(|plan| text::width(plan.name.as_str())).max().unwrap_or_default();
    let name_width = longest.max(10).min(width.saturating_sub(url_width + 20));
    let has_clients = name_width + 2 * url_width + 22 <= width;
    let row = |id: &str, name: &str, peers: &str, clients: &str| {
        let name = text::pad_to_width(&names::of_node(cx, name, name_width), name_width);
        let clients = if has_clients { clients } else { "" };
        theme.labeled(id, 18, format!("{name}  {peers:<url_width$}  {clients}"))
    };

    let id_title = if shows_ids(cx) { "ID" } else { "MEMBER" };
    let head = row(id_title, "NAME", "PEER ADDRS", "CLIENT ADDRS").to_string();
    let mut lines = vec![theme.muted(head).into()];

    // A machine that was not reached cannot join.
    for node in cx.run.nodes.iter().filter(|node| !(node.is_outside() && node.failed())) {
        let id = id_cell(cx, node);
        let address = node.plan.address;
        lines.push(row(&id, node.plan.name.as_str(), &address.peer_url(), &address.client_url()));
    }

    for voter in cx.run.changes.voters().iter().map(|voter| &voter.name) {
        if cx.run.node(voter).is_none() && !is_removed(cx, voter) && !replaces_ids(cx) {
            lines.push(row("not in the file", voter.as_str(), "stays until you remove it", ""));
        }
    }
    lines
}

fn is_removed(cx: &Context, voter: &MemberName) -> bool {
    cx.run.changes.rows().iter().any(|row| {
        row.change.removes.as_deref() == Some(voter.as_str())
            || row.change.removed_id.is_some_and(|id| id.to_string() == voter.as_str())
    })
}

/// The first column of a member's row: its ID, or else what becomes of the member.
fn id_cell(cx: &Context, node: &NodeState) -> String {
    let unknown_id = if node.is_outside() { Some("new") } else { unknown_id(cx) };
    match unknown_id {
        Some(word) => word.to_owned(),
        None if shows_ids(cx) => node.plan.id.to_string(),
        None if !cx.run.has_existing_cluster() || is_added(cx, &node.plan.address.peer_url()) => {
            "new".to_owned()
        }
        None => "stays".to_owned(),
    }
}
