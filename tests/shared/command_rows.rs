//! Reads a step of *Show the commands*, as a selection with the mouse would.

/// The first row of the selected step's heading, and the rows of its commands.
pub(crate) fn selected_step(screen: &str) -> (&str, String) {
    let mut rows = screen.lines().map(str::trim_end).skip_while(|row| !row.starts_with(" ▸ "));
    let heading = rows.next().expect("a selected step");
    let below = rows.skip_while(|row| !row.is_empty()).skip(1);
    let commands: Vec<_> = below.take_while(|row| !row.is_empty() && !row.contains('─')).collect();
    (heading, commands.join("\n"))
}
