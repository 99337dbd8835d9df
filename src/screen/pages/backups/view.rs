//! Draws the age of the last backup, the running job, and the list of backups.

use ratatui::text::{Line, Span};

use super::{BackupAction, Backups, RunningJob, entries};
use crate::{
    event::words::count,
    screen::{
        Context, backups,
        widgets::{buttons::choice, panel::Panel, row_writer::RowWriter, text, theme::Theme},
    },
    steps::backup::status::BackupEntry,
    units::{self, age},
};

const PLACE_WIDTH: usize = 15;
const NOTE_WIDTH: usize = 15;
/// The rows below the list: the selected file's path, and the job or its result.
const FOOTER_ROWS: u16 = 5;

pub(super) fn draw(page: &Backups, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let listing = backups::listing(cx);
    let headline = listing.map(|(status, now)| status.headline(now));
    writer.wrapped(" ", " ", headline.as_deref().unwrap_or("Looking for backups."), theme.strong);
    if let Some(warning) = listing.and_then(|(status, _)| status.warning()) {
        writer.put(1, theme.warning());
        writer.wrapped("   ", "   ", &warning, theme.plain);
    }
    let total = listing.map(|_| count(entries(cx).len(), "backup")).unwrap_or_default();
    let mut writer = Panel::new("Backups").active(true).summary(total).fill(theme, &mut writer, 0);
    let entry = ("Back up now".to_owned(), "saves a verified snapshot on this computer".to_owned());
    choice(&mut writer, theme, page.selected.is_none(), entry, 18);
    writer.blank();
    if let Some((_, now)) = listing.filter(|_| !entries(cx).is_empty()) {
        let head = format!("  {:>8}  {:>7}  WHERE", "AGE", "SIZE");
        writer.line(theme.muted(head));
        let selected = page.selected_index(cx).unwrap_or(0);
        let visible = writer.visible(entries(cx).len(), selected, FOOTER_ROWS.into());
        for entry in entries(cx).get(visible).into_iter().flatten() {
            writer.line(row(page, entry, now, theme));
        }
    }
    writer.skip_to_last(FOOTER_ROWS - 1);
    let path = page.selected.as_ref().map_or("", |entry| &entry.path);
    writer.line(theme.muted(text::fit_end(path, writer.width())));
    match (&page.job, &page.result) {
        (Some(job), _) => writer.line(job_line(job, theme)),
        (None, Some(result)) => {
            let (Ok(message) | Err(message)) = result;
            writer.message(if result.is_ok() { theme.ok() } else { theme.error() }, message);
        }
        (None, None) => {}
    }
}

fn row(page: &Backups, entry: &BackupEntry, now_unix: i64, theme: &Theme) -> Line<'static> {
    let is_selected = page.selected.as_ref() == Some(entry);
    let cells = format!(
        "{:>8}  {:>7}  {} {}",
        age(now_unix.saturating_sub(entry.taken_unix)),
        units::bytes(entry.bytes),
        text::pad_to_width(&text::fit_end(entry.place(), PLACE_WIDTH), PLACE_WIDTH),
        text::pad_to_width(entry.caveat().unwrap_or(entry.occasion()), NOTE_WIDTH),
    );
    let (pointer, style) = theme.pointer(is_selected);
    let mut line = Line::from(vec![pointer, Span::styled(cells, style)]);
    let actions = [(BackupAction::Rehearse, "Rehearse"), (BackupAction::Restore, "Restore")];
    for (action, title) in actions.into_iter().filter(|_| is_selected) {
        line.push_span(if action == page.action {
            Span::styled(format!("[{title}]"), theme.selected)
        } else {
            format!(" {title} ").into()
        });
    }
    line
}

fn job_line(job: &RunningJob, theme: &Theme) -> Line<'static> {
    let mut line = Line::from(vec![theme.running(), format!(" {}  ", job.label).into()]);
    if let Some((bytes, total)) = job.progress {
        line.extend(theme.progress_bar(bytes, total));
        line.push_span(format!("  {}", text::bytes_of(bytes, Some(total))));
    }
    line
}
