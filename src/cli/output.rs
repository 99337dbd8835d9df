//! What several commands print: notes, progress bars and the member table.

use std::io::{self, IsTerminal, Write};

use indicatif::{ProgressBar, ProgressStyle};

use super::{args::GlobalArgs, stream};
use crate::{
    logic::{findings::Diagnosis, run_view::RunView},
    runtime::backup::{Progress, Update},
    ui::{plain::wrap::for_terminal, screen::run::widgets::member_table},
};

/// The columns of standard output. A pipe or a file has no limit.
pub(crate) fn terminal_width() -> usize {
    width_of(&io::stdout())
}

/// Lays out a message for standard error; see [`for_terminal`].
pub(crate) fn for_stderr<'a>(
    text: &str,
    findings: impl IntoIterator<Item = &'a Diagnosis>,
) -> String {
    for_terminal(text, findings, width_of(&io::stderr()))
}

fn width_of(stream: &impl IsTerminal) -> usize {
    if !stream.is_terminal() {
        return usize::MAX;
    }
    match crossterm::terminal::size() {
        // A serial line reports a width of zero.
        Ok((columns, _)) if columns > 0 => usize::from(columns),
        _ => usize::MAX,
    }
}

/// The table that fits the terminal. A pipe or a file gets that of `etcdctl`, for scripts.
pub(crate) fn terminal_table(state: &RunView) -> String {
    member_table::lines(state, terminal_width()).join("\n")
}

pub(crate) fn print_note(global: &GlobalArgs, text: &str) -> io::Result<()> {
    if !global.quiet {
        writeln!(stream::stderr(), "{}", for_stderr(text, None))?;
    }
    Ok(())
}

/// Runs a transfer with a progress bar, which appears only on a terminal.
pub(crate) fn with_progress_bar<T>(
    global: &GlobalArgs,
    label: &'static str,
    transfer: impl FnOnce(Progress<'_>) -> T,
) -> T {
    let template =
        "{msg} {bar:24} {decimal_bytes} of {decimal_total_bytes}, {decimal_bytes_per_sec}";
    with_bar(global, label, template, |bar| {
        transfer(&mut |update| match update {
            Update::Transferred { bytes, total } => advance(bar, bytes, total),
            // A closed standard error is no reason to give up a backup.
            Update::Notice(sentence) => drop(bar.suspend(|| print_note(global, &sentence))),
        })
    })
}

/// Like [`with_progress_bar`], for work that is not counted in bytes.
pub(crate) fn with_percent_bar<T>(
    global: &GlobalArgs,
    label: &'static str,
    work: impl FnOnce(&mut dyn FnMut(u64, u64)) -> T,
) -> T {
    with_bar(global, label, "{msg} {bar:24} {percent}%", |bar| {
        work(&mut |done, total| advance(bar, done, total))
    })
}

fn with_bar<T>(
    global: &GlobalArgs,
    label: &'static str,
    template: &str,
    work: impl FnOnce(&ProgressBar) -> T,
) -> T {
    let mut bar =
        if global.quiet || global.json { ProgressBar::hidden() } else { ProgressBar::no_length() };
    if let Ok(style) = ProgressStyle::with_template(template) {
        bar = bar.with_style(style).with_message(label);
    }
    let result = work(&bar);
    bar.finish_and_clear();
    result
}

fn advance(bar: &ProgressBar, done: u64, total: u64) {
    if bar.length() != Some(total) {
        bar.set_length(total);
    }
    bar.set_position(done);
}
