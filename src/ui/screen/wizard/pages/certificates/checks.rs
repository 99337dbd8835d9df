//! Draws the certificates in a table: a column for each member, a row for each check.

use std::cmp::Reverse;

use itertools::Itertools;
use ratatui::text::{Line, Span};

use crate::{
    app::certificates::sorting::FolderContents,
    pki::{Requirement, Verdict, sort::Column},
    ui::screen::{
        frame::{Context, Overlay, names},
        kit::{
            RowWriter, Theme,
            text::{self, cells},
        },
        wizard::{
            Answers,
            answers::certificates::{CHECKS, Folder, count_problems},
        },
    },
};

/// Where the members' columns begin, in cells.
const TABLE_COLUMN: usize = 29;

const REQUIREMENTS: &str = "Members check each other's certificates on every connection. So a \
    certificate must contain the member's address, and be valid for server and client. Company \
    templates for web servers lack the client part.";

/// Draws the table, its worst cell in words, and the folder's other problems.
pub(super) fn draw(contents: &FolderContents, theme: &Theme, writer: &mut RowWriter<'_>) {
    draw_table(contents, theme, writer);

    let mut lines = Vec::from_iter(worst_first(contents).flat_map(problems).next());
    // If a check failed, the other problems may explain it, so they come first.
    if count_problems(contents).0 > 0 {
        lines.extend(file_problems(contents).chain(csr_keys_note(contents)));
    } else {
        lines.extend(csr_keys_note(contents).into_iter().chain(file_problems(contents)));
    }
    for line in lines {
        writer.paragraph(&line);
    }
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

fn draw_table(contents: &FolderContents, theme: &Theme, writer: &mut RowWriter<'_>) {
    let column_width =
        (writer.width().saturating_sub(TABLE_COLUMN) / contents.columns.len().max(1)).clamp(4, 14);
    writer.line(table_header(contents, column_width, theme));

    for check in CHECKS {
        writer.put(2, check.title());
        for (index, column) in contents.columns.iter().enumerate() {
            let x = cells(TABLE_COLUMN + index * column_width);
            writer.put(x, cell(column.cell(check), column_width, theme));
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

fn cell(requirement: Option<&Requirement>, column_width: usize, theme: &Theme) -> Line<'static> {
    let symbol =
        theme.verdict(requirement.map_or(Verdict::Wrong, |requirement| requirement.verdict));
    let brief = requirement.map_or_default(|requirement| requirement.brief.as_str());
    let brief = shorten(brief, column_width.saturating_sub(3));
    Line::from(vec![symbol, theme.muted(format!(" {brief}"))])
}

/// The text of a cell. A narrow column drops the unit: `364 d` becomes `364`, never `36…`.
fn shorten(brief: &str, cells: usize) -> String {
    let word = brief.split(' ').next().unwrap_or_default();
    let fits = [brief, word].into_iter().find(|text| text::width(text) <= cells);
    fits.map_or_else(|| text::fit(brief, cells), str::to_owned)
}

fn worst_first(contents: &FolderContents) -> impl Iterator<Item = &Column> {
    contents.columns.iter().sorted_by_key(|column| {
        Reverse((column.rows.is_empty(), column.rows.iter().map(|row| row.verdict).max()))
    })
}

/// A member's failures and then its warnings, each with its remedy.
fn problems(column: &Column) -> Vec<String> {
    if column.rows.is_empty() {
        return vec![format!(
            "No certificate in this folder is for {}: none has its name or address.",
            column.member
        )];
    }
    let cells = column.rows.iter().filter(|cell| cell.verdict != Verdict::Ok);
    let sentences =
        cells.sorted_by_key(|cell| Reverse(cell.verdict)).map(|cell| match &cell.remedy {
            Some(remedy) => format!("{}. {remedy}", cell.message),
            None => format!("{}.", cell.message),
        });
    sentences.collect()
}

fn file_problems(contents: &FolderContents) -> impl Iterator<Item = String> {
    contents.problems.iter().map(|(file, message)| format!("{file} {message}."))
}

/// What etcd needs. *Details* adds every problem, and what each certificate contains.
pub(super) fn details(cx: &Context, answers: &Answers) -> Vec<String> {
    let mut lines = Vec::new();
    if let Folder::Read(request, contents) = &answers.certificates.folder
        && cx.overlay == Some(Overlay::Why)
    {
        lines.extend(file_problems(contents).chain(csr_keys_note(contents)));
        for column in worst_first(contents) {
            lines.extend(problems(column));
            lines.extend(describe_certificate(column));
            if let Some((need, _)) =
                request.needs.iter().find(|(need, _)| need.name == column.member)
            {
                lines.extend([
                    "What etcd needs:".to_owned(),
                    format!("  IP:{}, IP:127.0.0.1,", need.address),
                    format!("  DNS:{}, DNS:localhost,", need.name),
                    "  Server AND Client Authentication".to_owned(),
                ]);
            }
            lines.push(String::new());
        }
    }
    lines.push(REQUIREMENTS.to_owned());
    lines
}

/// The names, usage, expiry and files of a member's certificate.
fn describe_certificate(column: &Column) -> Vec<String> {
    let mut lines = vec![format!("The certificate of {}:", column.member)];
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
