//! Draws the main menu with time estimates, and the known clusters.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{MenuItem, Welcome, logo};
use crate::{
    app::{cluster_list::Folder, known_clusters::ClusterSummary},
    base::{
        sanitize,
        words::{capitalize, number},
    },
    cluster::fault_tolerance,
    logic::{machine_kind::MachineKind, script::quote},
    pki::Verdict,
    runtime::practice::Check,
    ui::screen::{
        frame::{Context, FormView, command_line::practice_command},
        kit::{
            Panel, RowWriter, Theme,
            layout::split_left,
            panel::FRAME_ROWS,
            text::{self, cells},
        },
        wizard::{Answers, order},
    },
};

/// Checks that are always shown; the others appear only if something is wrong.
const ALWAYS_SHOWN: [&str; 4] = ["root", "disk", "packages", "network"];
/// The panel with the details of the selected choice, in rows.
const DETAIL_ROWS: usize = 7;
/// Where the message of a check begins, in cells.
const CHECK_INDENT: usize = 15;

pub(crate) fn draw(
    page: &Welcome,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let choices = page.choices(cx);
    let fixed_items = choices.iter().take_while(|(item, _)| is_fixed_item(item)).count();
    if writer.rows_left() >= logo::ROWS + fixed_items + DETAIL_ROWS + 4 {
        draw_banner(page, cx, theme, &mut writer, choices.len() == fixed_items);
    }

    let (start, clusters) = choices.split_at(fixed_items);
    let panel = Panel::new("Start")
        .active(page.selected(cx, answers).is_some_and(|item| is_fixed_item(&item)));
    draw_rows(page, cx, answers, theme, &mut panel.around(theme, &mut writer, fixed_items), start);

    // Failed checks and their remedies get all the rows that are left.
    if page.blocking_check().is_none() || page.selected(cx, answers) != Some(MenuItem::Practice) {
        draw_clusters(page, cx, answers, theme, &mut writer, clusters);
    }

    // The height does not depend on the choice, so that the frame stays in place.
    let check_rows = Panel::measure(&mut writer, |writer| draw_checks(page, cx, theme, writer));
    // The measurement leaves out the checks that passed and the row about undoing, so add their
    // rows.
    let detail_rows = check_rows + ALWAYS_SHOWN.len() + 1 + usize::from(FRAME_ROWS);
    let (area, buf) = writer.take(detail_rows.max(DETAIL_ROWS + 1));
    draw_details(page, cx, answers, theme, RowWriter::new(area, buf));
}

/// What the selected choice needs or does.
fn draw_details(
    page: &Welcome,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let (title, help): (_, &[&str]) = match page.selected(cx, answers) {
        Some(MenuItem::OwnServers) => ("What you need", &OWN_SERVERS_HELP),
        Some(MenuItem::Import) => ("What you need", &IMPORT_HELP),
        Some(MenuItem::Watch) => ("What you need", &WATCH_HELP),
        Some(MenuItem::ResumeDraft) => ("Where you left off", &RESUME_HELP),
        Some(MenuItem::KnownCluster(_)) => {
            return draw_cluster_details(page, cx, answers, theme, &mut writer);
        }
        Some(MenuItem::Practice) | None => {
            let panel = Panel::new("Practice on this computer: what you need");
            return draw_checks(page, cx, theme, &mut panel.fill(theme, &mut writer, 0));
        }
    };
    let mut writer = Panel::new(title).fill(theme, &mut writer, 0);
    for text in help {
        writer.paragraph(text);
    }
}

/// Draws the logo and the tagline. The logo is left out in ASCII mode, and below 80 columns.
fn draw_banner(
    page: &Welcome,
    cx: &Context,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    has_room: bool,
) {
    let has_logo = !cx.appearance.ascii && writer.width() >= 80;
    writer.take(has_room.into());
    let (area, buf) = writer.take(logo::ROWS);
    let (_, area) = split_left(area, 2);
    let (left, right) = split_left(area, if has_logo { cells(logo::WIDTH) + 4 } else { 0 });
    logo::draw(theme, RowWriter::new(left, buf));

    let mut tagline = RowWriter::new(right, buf);
    let count = page.machine_count();
    let machines = capitalize(&number(count));
    let losses = number(fault_tolerance(count));
    let text = format!(
        "etcd is a small database that keeps the same data on several machines. {machines} of them \
         survive the loss of any {losses}."
    );
    tagline.wrapped("", "", &text, theme.strong);
    writer.take(has_room.into());
}

fn is_fixed_item(choice: &MenuItem) -> bool {
    matches!(choice, MenuItem::Practice | MenuItem::OwnServers | MenuItem::Import | MenuItem::Watch)
}

/// Draws the known clusters, scrolled to keep the selected one visible.
fn draw_clusters(
    page: &Welcome,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    choices: &[(MenuItem, String)],
) {
    let rest = choices.len();
    if rest == 0 {
        return;
    }

    let selected = page.selected(cx, answers);
    let selected = choices.iter().position(|(item, _)| Some(item) == selected.as_ref());
    let below = DETAIL_ROWS + usize::from(FRAME_ROWS);
    let visible = writer.visible(rest, selected.unwrap_or_default(), below);
    let more = match (visible.start, rest - visible.end) {
        (0, 0) => String::new(),
        (0, more) => format!("{more} more below"),
        (above, 0) => format!("{above} more above"),
        (above, more) => format!("{above} more above and {more} below"),
    };

    let panel = Panel::new("Your clusters").summary(more).active(selected.is_some());
    let mut writer = panel.around(theme, writer, visible.len());
    draw_rows(page, cx, answers, theme, &mut writer, choices.get(visible).unwrap_or_default());
}

fn draw_rows(
    page: &Welcome,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    choices: &[(MenuItem, String)],
) {
    let form = FormView::new(page, cx, answers, theme);
    for choice @ (item, _) in choices {
        form.target(writer.next_row(), item);
        writer.line(menu_line(page, choice, form.has_focus(item), writer.width(), theme));
    }
}

fn menu_line(
    page: &Welcome,
    (choice, title): &(MenuItem, String),
    selected: bool,
    width: usize,
    theme: &Theme,
) -> Line<'static> {
    let (pointer, style) = theme.pointer(selected);
    let mut line = Line::from(pointer);

    let machines = format!("{} disposable Debian machines", number(page.machine_count()));
    let (text, duration) = match choice {
        MenuItem::Practice if page.has_machines() => ("continue where you left off", ""),
        MenuItem::Practice => (machines.as_str(), "~2 min"),
        MenuItem::OwnServers => ("or your course's machines, over SSH", "~5 min"),
        MenuItem::Import => ("from one SSH login; changes nothing", "~1 min"),
        MenuItem::Watch => ("no machines, no network, no root", "~1 min"),
        MenuItem::ResumeDraft => {
            line.extend(draft_spans(page, title, style, theme));
            return line;
        }
        MenuItem::KnownCluster(file) => {
            if let Some(cluster) = page.cluster(file) {
                line.extend(cluster_spans(page, cluster, style, width, theme));
            }
            return line;
        }
    };

    line.push_span(Span::styled(title.clone(), style));
    line.push_span(" ".repeat(29_usize.saturating_sub(text::width(title))));
    if line.width() + text::width(text) + duration.len() < width {
        let style = if selected { theme.plain } else { theme.dim };
        line.push_span(Span::styled(text.to_owned(), style));
    }
    line.push_span(theme.muted(text::align_right(duration, width.saturating_sub(line.width()))));
    line
}

fn draft_spans(page: &Welcome, title: &str, style: Style, theme: &Theme) -> Vec<Span<'static>> {
    let Some(draft) = &page.unfinished else { return Vec::new() };
    let done = order::page_index(draft.last_page()).unwrap_or_default();
    // The wizard's last page appears only if a node has a firewall, so it does not count until the
    // user has reached it.
    let pages = order::PAGES.len() - usize::from(done < order::PAGES.len() - 1);
    let message = format!("{done} of {pages} pages answered");
    let title = format!("{title} ");
    let pad = " ".repeat(22_usize.saturating_sub(text::width(&title)));
    vec![Span::styled(title, style), pad.into(), theme.running(), format!(" {message}").into()]
}

/// The widths of a known cluster's name and summary, in a row of `width` cells.
fn cluster_columns(page: &Welcome, width: usize) -> (usize, usize) {
    let longest = page.known.iter().map(|cluster| text::width(cluster.name.as_str())).max();
    let name_width = (longest.unwrap_or_default() + 1).min(width / 2).max(13);
    (name_width, width.saturating_sub(name_width + 14))
}

fn cluster_spans(
    page: &Welcome,
    known: &ClusterSummary,
    style: Style,
    width: usize,
    theme: &Theme,
) -> Vec<Span<'static>> {
    let mode = match known.machines {
        MachineKind::Live => "LIVE",
        MachineKind::Lab => "LAB",
        MachineKind::Disposable | MachineKind::Practice => "PRACTICE",
    };
    let (name_width, available) = cluster_columns(page, width);
    let name = text::fit_end(known.name.as_str(), name_width - 1);
    let pad = " ".repeat(name_width.saturating_sub(text::width(&name)));

    let summary = text::fit(&known.summary, available);
    let spare = available.saturating_sub(text::width(&summary));
    let time = if text::width(&known.time_label) < spare { &known.time_label } else { "" };
    vec![
        Span::styled(name, style),
        pad.into(),
        theme.muted(format!("{mode:<10}")),
        symbol(known, theme),
        format!(" {summary}").into(),
        theme.muted(text::align_right(time, spare)),
    ]
}

fn symbol(known: &ClusterSummary, theme: &Theme) -> Span<'static> {
    match known.verdict {
        Some(verdict) if verdict != Verdict::Ok || !known.unfinished => theme.verdict(verdict),
        _ => theme.muted("·"),
    }
}

/// Draws the prerequisite checks. Failed ones come first, each with its remedy.
fn draw_checks(page: &Welcome, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    if page.checks.is_empty() {
        writer.line(Line::from(vec![theme.running(), " checking this computer".into()]));
        return;
    }

    let indent = " ".repeat(CHECK_INDENT);
    for check in page.checks.iter().filter(|check| check.verdict == Verdict::Wrong) {
        draw_check(theme.verdict(check.verdict), &check.label, &check.message, theme, writer);
        writer.wrapped(&indent, &indent, &check.remedy, theme.strong);
    }
    if page.blocking_check().is_some() && cx.capabilities.watch {
        let advice = "choose \"Watch a recorded run\", which needs no machines";
        draw_check(theme.ok(), "meanwhile", advice, theme, writer);
    }

    // Checks that passed are shown only as far as there is room.
    for check in page.checks.iter().filter(|check| is_listed_after_failures(check)) {
        if writer.rows_left() > 0 || check.verdict != Verdict::Ok {
            draw_check(theme.verdict(check.verdict), &check.label, &check.message, theme, writer);
        }
    }
    if writer.rows_left() > 0 {
        draw_check(theme.ok(), "to undo", &practice_command(cx, Some("delete")), theme, writer);
    }
}

fn is_listed_after_failures(check: &Check) -> bool {
    check.verdict != Verdict::Wrong
        && (check.verdict == Verdict::Warning || ALWAYS_SHOWN.contains(&check.label.as_str()))
}

fn draw_check(
    symbol: Span<'static>,
    label: &str,
    message: &str,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let indent = " ".repeat(CHECK_INDENT);
    writer.put(0, Line::from(vec![symbol, theme.muted(format!(" {label}"))]));
    writer.wrapped(&indent, &indent, message, theme.plain);
}

fn draw_cluster_details(
    page: &Welcome,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let Some(known) = page.selected_cluster(cx, answers) else { return };
    let is_deleted = known.folder == Folder::Deleted;
    let verb = if is_deleted { "Forget" } else { "Open" };
    let mut writer = Panel::new(format!("{verb} {}", known.name)).fill(theme, writer, 0);
    if text::width(&known.summary) > cluster_columns(page, writer.width()).1 {
        writer.message(symbol(known, theme), &known.summary);
    }

    let command = if is_deleted {
        ("If moved", "open it with: quorate FOLDER".to_owned())
    } else {
        ("Same as", format!("quorate {}", opening_argument(known)))
    };
    let indent = " ".repeat(10);
    for (label, message) in [("File", known.file.display().to_string()), command] {
        let message = sanitize::text(&message);
        writer.put(0, theme.muted(label));
        writer.wrapped(&indent, &indent, &message, theme.plain);
    }
}

/// `quorate practice` is a command, which means the machines in the default folder.
fn opening_argument(known: &ClusterSummary) -> String {
    match known.file.parent() {
        Some(dir) if known.argument == "practice" => quote(&dir.to_string_lossy()).into_owned(),
        _ => quote(&known.argument).into_owned(),
    }
}

const OWN_SERVERS_HELP: [&str; 4] = [
    "The addresses of 3, 5 or 7 machines. quorate uses your SSH config and agent.",
    "Root access, directly or with sudo. Debian or Ubuntu with systemd.",
    "Certificates: quorate finds those of an earlier lab, or creates new ones.",
    "To start over: `quorate reset` moves data and files aside, and keeps the packages.",
];
const IMPORT_HELP: [&str; 2] = [
    "The address of one member that is up, whatever built the cluster.",
    "SSH and root access to all members. quorate asks before it copies a key.",
];
const WATCH_HELP: [&str; 1] = ["Nothing. It is a recording: pause it at any time and look around."];
const RESUME_HELP: [&str; 2] = [
    "You left before the end. Your answers are saved on this computer.",
    "No machine has been changed.",
];
