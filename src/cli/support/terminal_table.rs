//! The member table for standard output.

use std::io::{self, IsTerminal};

use crate::{event::RunState, ui::screen::widgets::member_table};

/// The table that fits the terminal. A pipe or a file gets that of `etcdctl`, for scripts.
pub(crate) fn terminal_table(state: &RunState) -> String {
    let size = io::stdout().is_terminal().then(crossterm::terminal::size).and_then(Result::ok);
    // A serial line reports a width of zero.
    let columns = size.map(|(columns, _)| usize::from(columns)).filter(|columns| *columns > 0);
    member_table::lines(state, columns.unwrap_or(usize::MAX)).join("\n")
}
