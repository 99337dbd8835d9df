//! What a modal dialog shows and returns. It has at most 60×14 cells, and a safe answer preselected.
//!
//! Each folder has an enum of its dialogs, which describes them with these types.

pub(crate) mod shared;

pub(crate) const MAX_WIDTH: u16 = 60;

pub use self::shared::SharedDialog;
use super::Context;
use crate::app::confirmation::{self, Confirmation};

pub struct DialogView {
    pub title: &'static str,
    pub paragraphs: Vec<String>,
    pub input: Input,
    /// `None` for the usual sentence about this kind of input.
    status_line: Option<&'static str>,
}

pub enum Input {
    /// The first one is preselected.
    Choices(Vec<Choice>),
    /// The user confirms by typing `name`. `action` is the key hint for Enter.
    Name { name: String, action: &'static str },
    Text {
        action: &'static str,
        /// The key hint while nothing is typed.
        action_if_empty: &'static str,
        /// The error is a sentence, and keeps the dialog open.
        check: fn(&str) -> Result<(), &'static str>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    pub label: String,
    /// The key hint for Enter.
    pub(crate) action: &'static str,
    pub(crate) kind: ChoiceKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ChoiceKind {
    Decline,
    /// Declines, and the next choice is the answer "yes", however many follow.
    Resume,
    /// Changes nothing by itself, so a mouse click may submit it.
    Harmless,
    /// A harmless choice that its number submits, as it does for a question on a page.
    Numbered,
    Change,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// The user has pressed Esc or Ctrl-C.
    Closed,
    Declined,
    /// The index among the choices that do not decline. A typed name counts as the first.
    Chosen(usize),
    Typed(String),
}

impl Choice {
    pub(crate) fn new(kind: ChoiceKind, label: &'static str) -> Self {
        Self { label: label.to_owned(), action: label, kind }
    }

    pub fn cancel() -> Self {
        Self::new(ChoiceKind::Decline, "Cancel")
    }

    pub fn change(label: &'static str) -> Self {
        Self::new(ChoiceKind::Change, label)
    }

    pub(crate) fn declines(&self) -> bool {
        matches!(self.kind, ChoiceKind::Decline | ChoiceKind::Resume)
    }
}

impl Input {
    /// *Cancel*, and one choice that changes something.
    pub(crate) fn confirm(label: &'static str) -> Self {
        Self::Choices(vec![Choice::cancel(), Choice::change(label)])
    }

    /// Any text, even none.
    pub(crate) fn text(action: &'static str) -> Self {
        Self::Text { action, action_if_empty: "", check: |_| Ok(()) }
    }
}

impl DialogView {
    pub(crate) fn new(
        title: &'static str,
        paragraphs: impl IntoIterator<Item: Into<String>>,
        input: Input,
    ) -> Self {
        let paragraphs = paragraphs.into_iter().map(Into::into).collect();
        Self { title, paragraphs, input, status_line: None }
    }

    /// Asks for the cluster's name before a dangerous change, in the words of plain output.
    pub(crate) fn confirmation(cx: &Context, asked: Confirmation, name: &str) -> Self {
        let confirmation::Question { title, warning, action } = asked.question(name);
        let mut paragraphs = vec![warning];
        // The dialog covers the plan, which has the writes that a restore loses.
        paragraphs.extend(cx.run.restore_cost().into_iter().flat_map(|loss| loss.evidence.clone()));
        paragraphs.push(confirmation::instruction(name));
        Self::new(title, paragraphs, Input::Name { name: name.to_owned(), action })
    }

    pub(crate) fn with_status_line(self, line: &'static str) -> Self {
        Self { status_line: Some(line), ..self }
    }

    pub(crate) fn status_line(&self) -> &'static str {
        self.status_line.unwrap_or(match self.input {
            Input::Name { .. } | Input::Text { .. } => {
                "Type the name and press Enter. Esc changes nothing."
            }
            Input::Choices(_) if self.yes_no().is_some() => {
                "Nothing has been changed yet. Choose, or type y or n, and then press Enter."
            }
            Input::Choices(_) => "Nothing has been changed yet.",
        })
    }

    /// Empty if the dialog takes text.
    pub fn choices(&self) -> &[Choice] {
        match &self.input {
            Input::Choices(choices) => choices,
            Input::Name { .. } | Input::Text { .. } => &[],
        }
    }

    pub(crate) fn takes_text(&self) -> bool {
        self.choices().is_empty()
    }

    /// The indices of the choices that `y` and `n` select.
    pub(crate) fn yes_no(&self) -> Option<(usize, usize)> {
        match self.choices() {
            [first, _] if first.declines() => Some((1, 0)),
            [first, ..] if first.kind == ChoiceKind::Resume => Some((1, 0)),
            [_, last] if last.declines() => Some((0, 1)),
            _ => None,
        }
    }
}
