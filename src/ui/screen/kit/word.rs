//! Characters that are typed in a row where no field takes them: commands, the name of a choice,
//! or text that was meant for another page.

use std::{fmt, time::Duration};

use super::Command;

/// After a pause this long, the next character begins a new word.
const PAUSE: Duration = Duration::from_millis(1500);

#[derive(Default)]
pub struct Word {
    pub(crate) text: String,
    pub(crate) typed_at: Duration,
    /// One of the characters was no command, so the following ones are none either.
    pub(crate) is_text: bool,
    /// The selection before the first character, which returns if the word names no choice.
    pub(crate) selection_before: Option<usize>,
    /// The last character's command, and when it runs unless more characters follow.
    pub(crate) pending: Option<(Command, Duration)>,
}

impl Word {
    /// Whether `ch` belongs to this word. An answer does, however slowly it is typed.
    pub(crate) fn continues_with(&self, ch: char, now: Duration) -> bool {
        let is_answer = answer(&format!("{}{ch}", self.text)).is_some();
        !self.text.is_empty() && (is_answer || now < self.typed_at + PAUSE)
    }

    /// `true` for the beginning of `yes`, and `false` for that of `no`.
    pub(crate) fn answer(&self) -> Option<bool> {
        answer(&self.text)
    }

    /// The first label that begins with this word, or else the first in which a later word does.
    pub(crate) fn find_in<'a>(
        &self,
        labels: impl Iterator<Item = (usize, &'a str)>,
    ) -> Option<usize> {
        let wanted = format!(" {}", self.text.trim_start_matches('/').to_lowercase());
        let matches = labels.filter_map(|(index, label)| {
            let position = format!(" {}", label.to_lowercase()).find(&wanted)?;
            Some((position > 0, label.len() >= wanted.len(), index))
        });
        matches.min().map(|(.., index)| index)
    }
}

fn answer(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "y" | "ye" | "yes" => Some(true),
        "n" | "no" => Some(false),
        _ => None,
    }
}

/// Hides the text, which can be a password.
impl fmt::Debug for Word {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Word(…)")
    }
}
