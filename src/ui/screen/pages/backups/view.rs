//! Draws the age of the last backup, the running job, and the list of backups.

use ratatui::text::{Line, Span};

use super::{BackupAction, Backups, RunningJob, entries};
use crate::{
    base::units::{self, age},
    event::words::count,
    logic::steps::backup::status::BackupEntry,
    ui::screen::{
        Context, backups,
        input::{keymap::Command, mouse::Target},
        widgets::{
            buttons::{Values, append_values, choice},
            cluster_overview, names,
            panel::{Emphasis, FRAME_COLUMNS, Panel},
            row_writer::RowWriter,
            text,
            theme::Theme,
        },
    },
};

const NOTE_WIDTH: usize = 15;
/// The width of a row without its WHERE column, in cells: pointer, age, size, note and buttons.
const FIXED_WIDTH: usize = 2 + 10 + 9 + 2 + NOTE_WIDTH + 19;

pub(super) fn draw(page: &Backups, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let listing = backups::listing(cx);
    let headline = listing.map(|(status, now)| status.headline(now));
    writer.wrapped(" ", " ", headline.as_deref().unwrap_or("Looking for backups."), theme.strong);
    if let Some(warning) = listing.and_then(|(status, _)| status.warning()) {
        draw_warning(&warning, theme, &mut writer);
    }

    let footer = footer(page, theme, writer.width().saturating_sub(FRAME_COLUMNS.into()));
    let rows = 3 + entries(cx).len() + footer.len();
    let summary =
        if listing.is_some() { count(entries(cx).len(), "backup") } else { String::new() };
    let panel = Panel::new("Backups").summary(summary).active(true);
    let mut list = panel.around(theme, &mut writer, rows);
    draw_menu(page, cx, theme, &mut list);
    draw_table(page, cx, theme, footer.len(), &mut list);
    list.lines(footer);

    cluster_overview::draw(cx, theme, &mut writer);
}

fn draw_warning(warning: &str, theme: &Theme, writer: &mut RowWriter<'_>) {
    let write = |writer: &mut RowWriter<'_>| writer.message(theme.warning(), warning);
    let rows = Panel::measure(writer, write);
    let panel = Panel::new("Warnings").emphasis(Emphasis::Warning);
    write(&mut panel.around(theme, writer, rows));
}

/// Draws the two rows above the table: *Back up now*, and the schedule.
fn draw_menu(page: &Backups, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let entry = ("Back up now".to_owned(), "saves a verified snapshot on this computer".to_owned());
    cx.add_target(writer.next_row(), Target::Entry(0));
    choice(writer, theme, page.selected.is_none(), entry, 19);

    if cx.capabilities.edit {
        let schedule = match backups::policy(cx) {
            Some(policy) => {
                format!("{}, keeps {}; press a to change it", policy.schedule, policy.keep)
            }
            None => "none; press a to add one".to_owned(),
        };
        cx.add_target(writer.next_row(), Target::Key(Command::Add));
        writer.line(theme.muted(format!("  {:<19}{schedule}", "Schedule")));
    } else {
        writer.take(1);
    }
}

fn draw_table(
    page: &Backups,
    cx: &Context,
    theme: &Theme,
    footer_rows: usize,
    writer: &mut RowWriter<'_>,
) {
    let Some((_, now)) = backups::listing(cx) else { return };
    let entries = entries(cx);
    if entries.is_empty() {
        return;
    }

    let widest = entries.iter().map(|entry| text::width(entry.place())).max();
    let place_width =
        widest.unwrap_or_default().min(writer.width().saturating_sub(FIXED_WIDTH)).max(5);
    writer.line(theme.muted(format!("  {:>8}  {:>7}  WHERE", "AGE", "SIZE")));

    let selected = page.selected_index(cx).unwrap_or(0);
    let visible = writer.visible(entries.len(), selected, footer_rows);
    for (index, entry) in (1..).zip(entries).take(visible.end).skip(visible.start) {
        cx.add_target(writer.next_row(), Target::Entry(index));
        let mut line = row(page, cx, entry, now, place_width, theme);
        if page.selected.as_ref() == Some(entry) {
            append_values(cx, writer, &mut line, index, actions(page, theme));
        }
        writer.line(line);
    }
}

/// The selected file's path, and the job or its result.
fn footer(page: &Backups, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let path = page.selected.as_ref().map_or("", |entry| &entry.path);
    let mut lines = text::wrap_code(path, width)
        .into_iter()
        .map(|row| Line::from(theme.muted(row)))
        .collect::<Vec<_>>();

    lines.extend(page.job.as_ref().map(|job| job_line(job, theme)));
    if let Some(result) = &page.result {
        let (symbol, message) = match result {
            Ok(summary) => (theme.ok(), summary.clone()),
            Err(error) => (theme.error(), error.to_sentence()),
        };
        let leads = std::iter::once(symbol).chain(std::iter::repeat(" ".into()));
        let rows = leads.zip(text::wrap(&message, width.saturating_sub(2), "", ""));
        lines.extend(rows.map(|(lead, row)| Line::from(vec![lead, format!(" {row}").into()])));
    }
    lines
}

fn row(
    page: &Backups,
    cx: &Context,
    entry: &BackupEntry,
    now_unix: i64,
    place_width: usize,
    theme: &Theme,
) -> Line<'static> {
    let is_selected = page.selected.as_ref() == Some(entry);
    let cells = format!(
        "{:>8}  {:>7}  {}  ",
        age(now_unix.saturating_sub(entry.taken_unix)),
        units::bytes(entry.bytes),
        text::pad_to_width(&names::of_node(cx, entry.place(), place_width), place_width),
    );
    let (note, note_style) =
        entry.caveat().map_or((entry.occasion(), theme.dim), |caveat| (caveat, theme.warn));
    let (pointer, style) = theme.pointer(is_selected);
    let note = Span::styled(text::pad_to_width(note, NOTE_WIDTH), note_style);
    Line::from(vec![pointer, Span::styled(cells, style), note])
}

fn actions(page: &Backups, theme: &Theme) -> Values {
    let actions = [(BackupAction::Rehearse, "Rehearse"), (BackupAction::Restore, "Restore")];
    let values = actions.map(|(action, title)| {
        vec![if action == page.action {
            Span::styled(format!("[{title}]"), theme.selected)
        } else {
            format!(" {title} ").into()
        }]
    });
    (values.into(), usize::from(page.action == BackupAction::Restore))
}

fn job_line(job: &RunningJob, theme: &Theme) -> Line<'static> {
    let mut line = Line::from(vec![theme.running(), format!(" {}  ", job.label).into()]);
    if let Some((bytes, total)) = job.progress {
        line.extend(theme.progress_bar(bytes, total));
        line.push_span(format!("  {}", text::bytes_of(bytes, Some(total))));
    }
    line
}
