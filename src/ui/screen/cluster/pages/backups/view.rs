//! Draws the list of backups, and the running job.

use ratatui::text::{Line, Span};

use super::{Backups, Control, RunningJob, entries};
use crate::{
    base::{
        units::{self, age},
        words::count,
    },
    logic::steps::backup::status::BackupEntry,
    ui::screen::{
        cluster::{Live, live::backups},
        frame::{Context, Form, FormView, names},
        kit::{
            Panel, RowWriter, Theme,
            panel::{Emphasis, FRAME_COLUMNS},
            text,
        },
    },
};

const TITLE_WIDTH: usize = 17;
const NOTE_WIDTH: usize = 15;
/// The width of a row without its WHERE column, in cells: pointer, age, size and note.
const FIXED_WIDTH: usize = 2 + 10 + 9 + 2 + NOTE_WIDTH;

pub(super) fn draw(
    page: &Backups,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let listing = backups::listing(cx, live);
    if let Some(warning) = listing.and_then(|(status, _)| status.warning()) {
        draw_warning(&warning, theme, &mut writer);
    }

    let form = FormView::new(page, cx, live, theme);
    let footer = footer(page, cx, live, theme, writer.width().saturating_sub(FRAME_COLUMNS.into()));
    let header_rows = usize::from(!entries(cx, live).is_empty());
    let rows = page.controls(cx, live).outline.entries().count() + header_rows + footer.len();
    let summary =
        if listing.is_some() { count(entries(cx, live).len(), "backup") } else { String::new() };
    let panel = Panel::new("Backups").summary(summary).active(form.is_active());

    let mut list = panel.around(theme, &mut writer, rows);
    for id in [Control::RestoreNewest, Control::Take, Control::Schedule] {
        form.entry(&mut list, &id, TITLE_WIDTH);
    }
    draw_table(page, cx, live, theme, footer.len(), &mut list);
    list.lines(footer);
}

fn draw_warning(warning: &str, theme: &Theme, writer: &mut RowWriter<'_>) {
    let write = |writer: &mut RowWriter<'_>| writer.message(theme.warning(), warning);
    let rows = Panel::measure(writer, write);
    let panel = Panel::new("Warnings").emphasis(Emphasis::Warning);
    write(&mut panel.around(theme, writer, rows));
}

fn draw_table(
    page: &Backups,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    footer_rows: usize,
    writer: &mut RowWriter<'_>,
) {
    let Some((_, now)) = backups::listing(cx, live) else { return };
    let entries = entries(cx, live);
    if entries.is_empty() {
        return;
    }

    let widest = entries.iter().map(|entry| text::width(entry.place())).max();
    let place_width =
        widest.unwrap_or_default().min(writer.width().saturating_sub(FIXED_WIDTH)).max(5);
    writer.line(theme.muted(format!("  {:>8}  {:>7}  WHERE", "AGE", "SIZE")));

    let form = FormView::new(page, cx, live, theme);
    let selected = page.selected_entry(cx, live);
    let index = entries
        .iter()
        .position(|entry| matches!(&selected, Some(Control::Backup(backup)) if backup == entry));
    let visible = writer.visible(entries.len(), index.unwrap_or(0), footer_rows);
    for entry in entries.iter().take(visible.end).skip(visible.start) {
        let (note, style) =
            entry.caveat().map_or((entry.occasion(), theme.dim), |caveat| (caveat, theme.warn));
        let title = cells(cx, entry, now, place_width);
        form.styled_entry(
            writer,
            &Control::Backup(entry.clone()),
            &title,
            vec![Span::styled(note, style)],
        );
    }
}

/// The selected file's path, and the job or its result.
fn footer(
    page: &Backups,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let path = page.selected_backup(cx, live).map_or_default(|entry| entry.path);
    let mut lines = text::wrap_code(&path, width)
        .into_iter()
        .map(|row| Line::from(theme.muted(row)))
        .collect::<Vec<_>>();

    lines.extend(page.job.as_ref().map(|job| job_line(job, theme)));
    if let Some(notice) = page.job.as_ref().and_then(|job| job.notice.as_ref()) {
        let rows = text::wrap(notice, width.saturating_sub(2), "", "").into_iter();
        lines.extend(rows.map(|row| Line::from(format!("  {row}"))));
    }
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

fn cells(cx: &Context, entry: &BackupEntry, now_unix: i64, place_width: usize) -> String {
    format!(
        "{:>8}  {:>7}  {}",
        age(now_unix.saturating_sub(entry.taken_unix)),
        units::bytes(entry.bytes),
        text::pad_to_width(&names::of_node(cx, entry.place(), place_width), place_width),
    )
}

fn job_line(job: &RunningJob, theme: &Theme) -> Line<'static> {
    let mut line = Line::from(vec![theme.running(), format!(" {}  ", job.label).into()]);
    if let Some((bytes, total)) = job.progress {
        line.extend(theme.progress_bar(bytes, total));
        line.push_span(format!("  {}", text::bytes_of(bytes, Some(total))));
    }
    line
}
