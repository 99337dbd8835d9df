//! Draws the main menu with time estimates, and the known clusters.

use std::path::Path;

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    pki::Verdict,
    practice::{self, Check},
    screen::{
        Context,
        navigation::wizard,
        pages::welcome::{ClusterSummary, MenuItem, Welcome},
        widgets::{row_writer::RowWriter, text, theme::Theme},
    },
};

/// Checks that are always shown; the others appear only if something is wrong.
const ALWAYS_SHOWN: [&str; 4] = ["root", "disk", "packages", "network"];
/// Rows below the choices, for details of the selected one.
const ROWS_BELOW: usize = 7;

pub(crate) fn draw(page: &Welcome, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let choices = page.choices(cx);
    writer.blank();
    for text in [
        "Five machines become one etcd cluster that survives the loss of any two.",
        "Nothing changes until you say go.",
    ] {
        writer.wrapped("   ", "   ", text, Style::new());
    }
    writer.blank();
    let selected = page.choice;
    let fixed_items = choices.iter().take_while(|choice| is_fixed_item(choice)).count();
    for (index, choice) in choices.iter().take(fixed_items).enumerate() {
        writer.line(menu_line(page, choice, index == selected, theme));
    }
    writer.blank();
    draw_clusters(page, theme, &mut writer, &choices, fixed_items);
    // Failed checks and their remedies get all the rows that are left.
    if page.blocking_check().is_none() || page.selected(cx) != Some(MenuItem::Practice) {
        writer.skip_to_last(u16::try_from(ROWS_BELOW).unwrap_or(u16::MAX));
    } else if choices.len() > fixed_items {
        writer.blank();
    }
    match page.selected(cx) {
        Some(MenuItem::OwnServers | MenuItem::NewCluster(_)) => {
            draw_section(theme, &mut writer, "What you need", &OWN_SERVERS_HELP);
        }
        Some(MenuItem::Import | MenuItem::Imported(_)) => {
            draw_section(theme, &mut writer, "What you need", &IMPORT_HELP);
        }
        Some(MenuItem::Watch) => draw_section(theme, &mut writer, "What you need", &WATCH_HELP),
        Some(MenuItem::ResumeDraft) => {
            draw_section(theme, &mut writer, "Where you left off", &RESUME_HELP);
        }
        Some(MenuItem::KnownCluster(..)) => draw_cluster_details(page, cx, theme, &mut writer),
        Some(MenuItem::Practice) | None => {
            writer.rule("Practice on this computer: what you need", theme.strong);
            draw_checks(page, cx, theme, &mut writer);
        }
    }
}

fn is_fixed_item(choice: &MenuItem) -> bool {
    matches!(choice, MenuItem::Practice | MenuItem::OwnServers | MenuItem::Import | MenuItem::Watch)
}

/// Draws the known clusters, scrolled to keep the selected one visible.
fn draw_clusters(
    page: &Welcome,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    choices: &[MenuItem],
    fixed_items: usize,
) {
    let rest = choices.len() - fixed_items;
    if rest == 0 {
        return;
    }
    let selected = page.choice;
    let visible = writer.visible(rest, selected.saturating_sub(fixed_items), ROWS_BELOW + 1);
    let title = match (visible.start, rest - visible.end) {
        (0, 0) => "Your clusters".to_owned(),
        (0, more) => format!("Your clusters, {more} more below"),
        (above, 0) => format!("Your clusters, {above} more above"),
        (above, more) => format!("Your clusters, {above} more above and {more} below"),
    };
    writer.line(Span::styled(format!("   {title}"), theme.strong));
    for (index, choice) in
        choices.iter().enumerate().skip(fixed_items + visible.start).take(visible.len())
    {
        writer.line(menu_line(page, choice, index == selected, theme));
    }
}

fn menu_line(page: &Welcome, choice: &MenuItem, selected: bool, theme: &Theme) -> Line<'static> {
    let (pointer, style) = theme.pointer(selected);
    let mut line = Line::from(pointer);
    let (title, text, duration) = match choice {
        MenuItem::Practice => {
            ("Practice on this computer", "five disposable Debian machines", "~2 min")
        }
        MenuItem::OwnServers => {
            ("Set up your own servers", "3, 5 or 7 machines over SSH", "~5 min")
        }
        MenuItem::Import => {
            ("Open an existing cluster", "from one SSH login; changes nothing", "~1 min")
        }
        MenuItem::Watch => ("Watch a recorded run", "no machines, no network, no root", "~2 min"),
        MenuItem::ResumeDraft => {
            line.extend(draft_spans(page, style, theme));
            return line;
        }
        MenuItem::KnownCluster(name, _) => {
            let known = page.known.iter().find(|known| known.name == *name);
            line.extend(known.map(|known| cluster_spans(known, style, theme)).unwrap_or_default());
            return line;
        }
        MenuItem::NewCluster(_) | MenuItem::Imported(_) => return line,
    };
    line.push_span(Span::styled(title, style));
    line.push_span(" ".repeat(29_usize.saturating_sub(text::width(title))));
    line.push_span(text::pad_to_width(text, 38));
    line.push_span(text::align_right(duration, 8));
    line
}

fn draft_spans(page: &Welcome, style: Style, theme: &Theme) -> Vec<Span<'static>> {
    let Some(draft) = &page.unfinished else { return Vec::new() };
    let pages = wizard::PAGES.len();
    let message = format!("{} of {pages} pages answered", draft.done.min(pages));
    let title = text::fit(&format!("Continue {}", draft.name()), 21);
    let pad = " ".repeat(22_usize.saturating_sub(text::width(&title)));
    vec![Span::styled(title, style), pad.into(), theme.running(), format!(" {message}").into()]
}

fn cluster_spans(known: &ClusterSummary, style: Style, theme: &Theme) -> Vec<Span<'static>> {
    let symbol = match known.verdict {
        Verdict::Ok if known.unfinished => Span::raw("·"),
        verdict => theme.verdict(verdict),
    };
    let mode = if known.practice { "PRACTICE" } else { "LIVE" };
    let name = text::fit(known.name.as_str(), 12);
    let pad = " ".repeat(13_usize.saturating_sub(text::width(&name)));
    vec![
        Span::styled(name, style),
        pad.into(),
        format!("{mode:<9}").into(),
        symbol,
        format!(" {}", text::pad_to_width(&known.summary, 33)).into(),
        text::align_right(&known.time_label, 18).into(),
    ]
}

/// Draws the prerequisite checks. Failed ones come first, each with its remedy.
fn draw_checks(page: &Welcome, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    if page.checks.is_empty() {
        writer.line(Line::from(vec![
            "   ".into(),
            theme.running(),
            " checking this computer".into(),
        ]));
        return;
    }
    let failed = |check: &&Check| check.verdict == Verdict::Wrong;
    let is_listed = |check: &&Check| {
        !failed(check) && (check.verdict == Verdict::Look || ALWAYS_SHOWN.contains(&check.label))
    };
    let all = &page.checks;
    let lead = " ".repeat(18);
    for check in all.iter().filter(failed) {
        let label = format!(" {}", check.label);
        writer.put(3, Line::from(vec![theme.verdict(check.verdict), label.into()]));
        writer.wrapped(&lead, &lead, &check.message, Style::new());
        writer.wrapped(&lead, &lead, &check.remedy, theme.strong);
    }
    if page.blocking_check().is_some() && cx.capabilities.watch {
        let offer = " meanwhile    choose \"Watch a recorded run\", which needs no machines";
        writer.line(Line::from(vec!["   ".into(), theme.ok(), offer.into()]));
    }
    for check in all.iter().filter(is_listed) {
        let symbol = theme.verdict(check.verdict);
        let available = writer.width().saturating_sub(lead.len());
        let label = text::pad_to_width(check.label, 12);
        let text = text::fit(&check.message, available);
        writer.line(Line::from(vec!["   ".into(), symbol, format!(" {label} {text}").into()]));
    }
    let undo_hint = Line::from(vec![
        "   ".into(),
        theme.ok(),
        " to undo      `quorate practice delete` removes everything".into(),
    ]);
    writer.line(undo_hint);
}

fn draw_cluster_details(page: &Welcome, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let Some(MenuItem::KnownCluster(name, unfinished)) = page.selected(cx) else { return };
    let Some(known) = page.known.iter().find(|known| known.name == name) else { return };
    writer.rule(&format!("Open {name}"), theme.strong);
    let available = writer.width().saturating_sub(18);
    let action = if unfinished {
        ["every machine, then asks before it changes anything", "quorate up"]
    } else {
        ["every node and member; changes nothing", "quorate check"]
    };
    // A practice cluster outside the default folder is opened by its path, not by its name.
    let default_dir = practice::Options::default().dir;
    let custom_dir =
        Path::new(&known.file).parent().filter(|dir| known.practice && *dir != default_dir);
    let cluster_arg = custom_dir.map_or_else(|| name.to_string(), |dir| dir.display().to_string());
    for (label, message) in [
        ("Checks", action[0].to_owned()),
        ("Same as", format!("{} {cluster_arg}", action[1])),
        ("File", known.file.clone()),
    ] {
        writer.line(format!(
            "     {} {}",
            text::pad_to_width(label, 12),
            text::fit(&message, available)
        ));
    }
}

fn draw_section(theme: &Theme, writer: &mut RowWriter<'_>, title: &str, lines: &[&str]) {
    writer.rule(title, theme.strong);
    for text in lines {
        writer.line(format!("   {text}"));
    }
}

const OWN_SERVERS_HELP: [&str; 4] = [
    "Their addresses, and SSH access; quorate uses your SSH config and agent.",
    "Root access, directly or with sudo. Debian or Ubuntu with systemd.",
    "Certificates: your own, or quorate creates them.",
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
