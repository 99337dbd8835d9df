//! Draws the certificates in a table: a column for each member, a row for each check.

use itertools::Itertools;
use ratatui::text::{Line, Span};

use crate::{
    app::certificates::sorting::FolderContents,
    pki::{Verdict, sort::Column},
    ui::screen::{
        Context,
        answers::certificates::{
            CHECKS, Choice, Focus, Folder, count_problems, current_focus, explained_cell,
            focus_order, folder_contents, on_nodes,
        },
        input::mouse::Target,
        widgets::{
            buttons::buttons, field, header::cells, names, panel::Panel, row_writer::RowWriter,
            text, theme::Theme,
        },
    },
};

/// Where the members' columns begin, in cells.
const TABLE_COLUMN: usize = 29;
/// Minimum width of the folder field, in cells.
const FIELD_WIDTH: usize = 18;

/// The choices that share a row.
const CHOICES: [(Choice, &str); 3] = [
    (Choice::Reload, "Read again, after replacing files"),
    (Choice::OtherFolder, "Other folder"),
    (Choice::Generate, "Create them for me"),
];

const NO_FOLDER_HELP: [&str; 2] = [
    "Without a folder, quorate creates a CA and certificates: one certificate and key \
     for all members, valid for each name and address, localhost and 127.0.0.1. They are saved with \
     the cluster file, and so is the CA's key.",
    "If your company has its own CA, name the folder with the files it gave you: chains, bundles or \
     .p12, under any names. quorate finds out what each file is, and whether etcd would accept it.",
];

const NEW_FILES: [(&str, &str); 4] = [
    ("ca.pem", "the CA's certificate; every node gets it"),
    ("ca-key.pem", "signs certificates; stays on this computer"),
    ("kubernetes.pem", "the members' certificate, for any application"),
    ("kubernetes-key.pem", "its private key; every node gets it"),
];
/// The longest row of [`NEW_FILES`], in cells.
const NEW_FILES_WIDTH: usize = 68;

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let has_request = is_offered(cx, Choice::Request);
    let has_choices = is_offered(cx, Choice::OtherFolder);
    let rows_below = 1 + usize::from(has_request) + usize::from(has_choices);

    let has_focus = matches!(current_focus(cx), Focus::Folder | Focus::Row(_));
    let panel = Panel::new("Certificates").active(has_focus);
    draw_folder(cx, theme, &mut panel.fill(theme, &mut writer, rows_below));

    if has_request {
        draw_request_choice(cx, theme, &mut writer);
    }
    if has_choices {
        draw_choices(cx, theme, &mut writer);
    }
    draw_button(cx, theme, &mut writer);
}

fn is_offered(cx: &Context, choice: Choice) -> bool {
    focus_order(cx).contains(&Focus::Choice(choice))
}

fn draw_request_choice(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let (pointer, style) = theme.pointer(current_focus(cx) == Focus::Choice(Choice::Request));
    let text = Span::styled("Write a request for the CA team", style);
    writer.put(2, Line::from(vec![pointer, text]));
    cx.add_target(writer.next_row(), Target::Entry(entry(cx, Focus::Choice(Choice::Request))));
    writer.put(38, theme.muted("keys, CSRs and the text of the email"));
    writer.blank();
}

fn draw_choices(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let mut line = Line::default();
    for (choice, text) in CHOICES.into_iter().filter(|(choice, _)| is_offered(cx, *choice)) {
        let area = writer.next_cells(2 + line.width(), 2 + text.len());
        cx.add_target(area, Target::Entry(entry(cx, Focus::Choice(choice))));

        let (pointer, style) = theme.pointer(current_focus(cx) == Focus::Choice(choice));
        line.extend([pointer, Span::styled(text, style), " ".into()]);
    }
    writer.put(2, line);
    writer.blank();
}

/// The position of `focus` in the focus order, which a click passes to `Page::select`.
fn entry(cx: &Context, focus: Focus) -> usize {
    focus_order(cx).iter().position(|item| *item == focus).unwrap_or_default()
}

fn draw_folder(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    draw_folder_field(cx, theme, writer);
    if folder_contents(cx).is_none() || writer.rows_left() > CHECKS.len() + 5 {
        writer.blank();
    }

    match &cx.answers.certificates.folder {
        Folder::Unset => {
            draw_empty_search(cx, theme, writer);
            draw_new_files(theme, writer);
        }
        Folder::Reading(_) => writer.message(theme.running(), "reading every file"),
        Folder::Failed(_, error) => {
            writer.message(theme.error(), error.as_str());
            draw_empty_search(cx, theme, writer);
        }
        Folder::Read(_, contents) => {
            draw_table(cx, contents, theme, writer);
            writer.blank();
            draw_explanation(cx, contents, writer);
            writer.overflow_hint(theme.more("w"));
        }
    }
}

fn draw_empty_search(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    if let Some(sentence) = on_nodes::describe_empty_search(cx) {
        writer.wrapped("", "", &sentence, theme.dim);
    }
}

fn draw_new_files(theme: &Theme, writer: &mut RowWriter<'_>) {
    let [new_ca_help, company_ca_help] = NO_FOLDER_HELP;
    writer.paragraph(new_ca_help);
    writer.blank();

    let needed = NEW_FILES.len() + 1 + text::wrap(company_ca_help, writer.width(), "", "").len();
    if needed <= writer.rows_left() && writer.width() >= NEW_FILES_WIDTH {
        for (name, purpose) in NEW_FILES {
            let name = Span::styled(format!("  {name:21}"), theme.strong);
            writer.line(vec![name, theme.muted(purpose)]);
        }
        writer.blank();
    }
    writer.paragraph(company_ca_help);
}

fn draw_button(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let word = match folder_contents(cx).map(count_problems) {
        Some((failures, _)) if failures > 0 => format!("Continue ({failures} ✗ to fix)"),
        _ => "Continue".to_owned(),
    };
    buttons(cx, writer, theme, current_focus(cx) == Focus::Button, &word);
}

fn draw_folder_field(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    cx.add_target(writer.next_row(), Target::Entry(entry(cx, Focus::Folder)));
    let form = &cx.answers.certificates.form;
    let (pointer, _) = theme.pointer(current_focus(cx) == Focus::Folder);
    let mut line = Line::from(vec![pointer, theme.muted(text::pad_to_width("Folder", 8))]);

    if form.editing() {
        // The counts belong to the previous folder, so leave them out.
        line.extend(field::spans(form, 0, writer.width().saturating_sub(10), theme));
        writer.line(line);
        return;
    }

    let available = (text::width(form.text(0)) + 2)
        .max(FIELD_WIDTH)
        .min(writer.width().saturating_sub(line.width()));
    line.extend(field::spans(form, 0, available, theme));

    let message = match (&cx.answers.certificates.folder, folder_contents(cx)) {
        (_, Some(contents)) => describe_counts(contents),
        (Folder::Unset, _) => "for your own; if empty, quorate creates them".to_owned(),
        _ => String::new(),
    };
    if line.width() + text::width(&message) <= writer.width() {
        line.push_span(theme.muted(message));
    }
    writer.line(line);
}

fn describe_counts(contents: &FolderContents) -> String {
    let counts = &contents.counts;
    let mut parts = Vec::new();
    for (total, noun) in [
        (counts.roots, "root"),
        (counts.between, "intermediate"),
        (counts.leaves, "certificate"),
        (counts.keys, "key"),
    ] {
        match total {
            0 => {}
            1 => parts.push(format!("1 {noun}")),
            _ => parts.push(format!("{total} {noun}s")),
        }
    }
    if parts.is_empty() { "no certificates or keys in it".to_owned() } else { parts.join(", ") }
}

/// Lists the keys that were found outside the folder, next to the signing requests.
fn csr_keys_note(contents: &FolderContents) -> Option<String> {
    let keys = match contents.csr_keys.as_slice() {
        [] => return None,
        [one] => one.file_name().unwrap_or_default().to_string_lossy().into_owned(),
        many => format!("{} keys", many.len()),
    };
    let folders = contents.csr_keys.iter().filter_map(|file| file.parent()).dedup();
    let folders = folders.map(|folder| folder.display()).join(" and ");
    Some(format!("Found in {folders}, with the requests: {keys}."))
}

fn draw_table(cx: &Context, contents: &FolderContents, theme: &Theme, writer: &mut RowWriter<'_>) {
    let column_width =
        (writer.width().saturating_sub(TABLE_COLUMN) / contents.columns.len().max(1)).clamp(4, 14);
    writer.line(table_header(contents, column_width, theme));

    for (row, check) in CHECKS.into_iter().enumerate() {
        let selected = current_focus(cx) == Focus::Row(row);
        let (pointer, _) = theme.pointer(selected);
        let entry = entry(cx, Focus::Row(row));
        let current = cx.answers.certificates.column;
        cx.add_target(writer.next_row(), Target::Entry(entry));
        writer.put(0, pointer);
        writer.put(2, check.title());

        for (index, column) in contents.columns.iter().enumerate() {
            let focused = selected && index == current;
            let x = cells(TABLE_COLUMN + index * column_width);
            cx.add_target(
                writer.next_cells(x.into(), column_width),
                Target::Value { entry, index, current },
            );
            writer.put(x, cell(column, row, column_width, focused, theme));
        }
        writer.blank();
    }
}

fn table_header(contents: &FolderContents, column_width: usize, theme: &Theme) -> Line<'static> {
    let mut header = Line::from(" ".repeat(TABLE_COLUMN));
    for column in &contents.columns {
        let all = contents.columns.iter().map(|column| column.member.as_str());
        let name = names::fit(column.member.as_str(), all, column_width.saturating_sub(2));
        header.push_span(Span::styled(text::pad_to_width(&name, column_width), theme.dim));
    }
    header
}

fn cell(
    column: &Column,
    row: usize,
    column_width: usize,
    focused: bool,
    theme: &Theme,
) -> Line<'static> {
    let requirement = CHECKS.get(row).and_then(|check| column.cell(*check));
    let mut symbol =
        theme.verdict(requirement.map_or(Verdict::Wrong, |requirement| requirement.verdict));
    if focused {
        symbol.style = theme.selected;
    }
    let brief = requirement.map(|requirement| requirement.brief.as_str()).unwrap_or_default();
    let brief = shorten(brief, column_width.saturating_sub(3));
    Line::from(vec![symbol, theme.muted(format!(" {brief}"))])
}

/// The text of a cell. A narrow column drops the unit: `364 d` becomes `364`, never `36…`.
fn shorten(brief: &str, cells: usize) -> String {
    let word = brief.split(' ').next().unwrap_or_default();
    let fits = [brief, word].into_iter().find(|text| text::width(text) <= cells);
    fits.map_or_else(|| text::fit(brief, cells), str::to_owned)
}

/// Explains the selected cell, or else the worst one, and lists the folder's other problems.
fn draw_explanation(cx: &Context, contents: &FolderContents, writer: &mut RowWriter<'_>) {
    let mut lines: Vec<String> = Vec::new();
    match explained_cell(cx) {
        Some((column, None)) => lines.push(format!(
            "No certificate in this folder is for {}: none has its name or address.",
            column.member
        )),
        Some((_, Some(cell))) if cell.verdict != Verdict::Ok => {
            let remedy = cell.remedy.as_deref().map(|text| format!(" {text}"));
            lines.push(format!("{}.{}", cell.says, remedy.unwrap_or_default()));
        }
        Some(_) | None => {}
    }

    let problems = contents.problems.iter().map(|(file, message)| format!("{file} {message}."));
    // If a check failed, the other problems may explain it, so they come first.
    if count_problems(contents).0 > 0 {
        lines.extend(problems.chain(csr_keys_note(contents)));
    } else {
        lines.extend(csr_keys_note(contents).into_iter().chain(problems));
    }

    for line in lines {
        writer.paragraph(&line);
    }
}

/// The sidebar's title.
pub(super) fn title(cx: &Context) -> String {
    match (explained_cell(cx), current_focus(cx)) {
        (Some((column, _)), Focus::Row(row)) => {
            let check = CHECKS.get(row).map(|check| check.title()).unwrap_or_default();
            format!("{} · {check}", column.member)
        }
        (Some((column, _)), _) => column.member.to_string(),
        (None, _) => "What etcd checks".to_owned(),
    }
}

/// The sidebar: what the certificate contains, and what etcd needs.
pub(super) fn sidebar_lines(cx: &Context) -> Vec<String> {
    let explanation = "A member uses the same certificate to connect to the others (client) and to accept \
               their connections (server). Company templates for web servers lack the client part.";
    let Some((column, _)) = explained_cell(cx) else {
        return vec![
            "Members show each other their certificates. On every connection, both sides check."
                .to_owned(),
            String::new(),
            "So a certificate must contain the member's address, and be valid for server and client."
                .to_owned(),
            String::new(),
            explanation.to_owned(),
        ];
    };

    let mut lines = describe_certificate(column);
    let Folder::Read(request, contents) = &cx.answers.certificates.folder else { return lines };

    if let Some((need, _)) = request.needs.iter().find(|(need, _)| need.name == column.member) {
        lines.extend([
            String::new(),
            "What etcd needs:".to_owned(),
            format!("  IP:{}, IP:127.0.0.1,", need.address),
            format!("  DNS:{}, DNS:localhost,", need.name),
            "  Server AND Client Authentication".to_owned(),
        ]);
    }

    if !contents.problems.is_empty() {
        lines.extend([String::new(), "Other problems in this folder:".to_owned()]);
        lines.extend(contents.problems.iter().map(|(file, message)| format!("{file} {message}.")));
    }
    lines.extend([String::new(), explanation.to_owned()]);
    lines
}

/// The names, usage, expiry and files of a member's certificate.
fn describe_certificate(column: &Column) -> Vec<String> {
    let mut lines = vec!["This certificate:".to_owned()];
    if column.rows.is_empty() {
        lines.push("  there is none".to_owned());
        return lines;
    }

    let facts = &column.facts;
    lines.push("  X509v3 Subject Alternative Name:".to_owned());
    lines.extend(facts.names.iter().map(|name| format!("    {name}")));
    lines.push("  X509v3 Extended Key Usage:".to_owned());
    lines.extend(facts.usage.iter().map(|usage| format!("    {usage}")));
    lines.push(format!("  expires {}", facts.to));
    lines.extend(facts.files.iter().map(|file| format!("  in {file}")));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_of_days_is_never_truncated() {
        for (brief, cells, expected) in [
            ("364 d", 6, "364 d"),
            ("364 d", 3, "364"),
            ("RSA 2048", 6, "RSA"),
            ("P-256", 3, "P-…"),
            ("", 3, ""),
        ] {
            assert_eq!(shorten(brief, cells), expected, "{brief} in {cells}");
        }
    }
}
