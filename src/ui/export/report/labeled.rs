//! Reads a report's lines for marking, such as ``Totals: `steps=5` ``.

use itertools::Itertools;

/// The text in backticks after `label`, even if an editor has wrapped it.
pub(super) fn read(lines: &[&str], label: &str) -> Option<String> {
    let start = lines.iter().position(|line| line.trim_start().starts_with(label))?;
    let paragraph = lines.iter().skip(start).take_while(|line| !line.trim().is_empty());
    let text = paragraph.copied().join(" ");
    text.split('`').nth(1).map(str::to_owned)
}
