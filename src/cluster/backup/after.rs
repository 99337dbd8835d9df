//! The command in `after`. It may contain a password, so only its checksum is ever shown.

use std::fmt;

use crate::cluster::{Digest, Secret};

/// A shell command that runs on a node after each scheduled backup.
#[derive(Clone, PartialEq, Eq)]
pub struct AfterCommand(String);

impl AfterCommand {
    /// Returns `None` for a blank command.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        let command = text.trim().replace("\r\n", "\n");
        (!command.is_empty()).then_some(Self(command))
    }

    /// The text, for the cluster file and for hashes. Never log or print the result.
    #[must_use]
    pub fn reveal(&self) -> &str {
        &self.0
    }

    pub(crate) fn digest(&self) -> Digest {
        Digest::of(self.0.as_bytes())
    }

    /// One line of base64, which cannot end the here-document that carries it to a node.
    pub(crate) fn encoded(&self) -> Secret {
        Secret::from(openssl::base64::encode_block(self.0.as_bytes()) + "\n")
    }

    /// Whether the command refers to the backup, as `$1` or `$@`.
    pub(crate) fn names_backup(&self) -> bool {
        ["$1", "${1", "$@"].iter().any(|word| self.0.contains(word))
    }
}

impl fmt::Debug for AfterCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "AfterCommand({})", self.digest().short())
    }
}

/// Hides the value of `after` in the text of a cluster file, and keeps its line numbers. The text
/// is not parsed, because files with syntax errors are shown too.
pub(crate) fn hide_after(file: &str) -> String {
    let mut open_quotes = None;
    let mut shown = String::new();
    for line in file.split_inclusive('\n') {
        if let Some(quotes) = open_quotes {
            open_quotes = open_quotes.filter(|_| !line.contains(quotes));
            shown += "…\n";
        } else if let Some((key, value)) = split_at_value(line) {
            let is_open = |quotes: &&str| {
                value.trim_start().strip_prefix(quotes).is_some_and(|rest| !rest.contains(quotes))
            };
            open_quotes = ["'''", "\"\"\""].into_iter().find(is_open);
            shown.extend([key, " …\n"]);
        } else {
            shown += line;
        }
    }
    shown
}

/// Splits a line behind `after =`. The key may be quoted, dotted or in an inline table.
fn split_at_value(line: &str) -> Option<(&str, &str)> {
    line.match_indices('=').map(|(index, _)| line.split_at(index + 1)).find(|(key, _)| {
        let before = key.trim_end_matches(['=', ' ', '\t', '"', '\'']).strip_suffix("after");
        before.is_some_and(|before| !before.ends_with(|c: char| c.is_alphanumeric() || c == '-'))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_value_of_after_is_hidden() {
        for (file, shown) in [
            ("after = 'A=pw b'\nkeep = 2\n", "after = …\nkeep = 2\n"),
            ("backup = { keep = 2, \"after\"='pw' }\n", "backup = { keep = 2, \"after\"= …\n"),
            ("after = \"\"\"\npw\npw\"\"\"\nkeep = 2\n", "after = …\n…\n…\nkeep = 2\n"),
            ("after = \"\"\"pw\"\"\"\nkeep = 2\n", "after = …\nkeep = 2\n"),
            ("name = 'after'\nstop-after = 2\n", "name = 'after'\nstop-after = 2\n"),
        ] {
            assert_eq!(hide_after(file), shown);
        }
    }
}
