//! Text fields: Enter or typing starts editing, Enter ends it, Esc undoes it.

use std::mem::take;

use tui_input::{Input, InputRequest};

use super::keymap::Command;

/// How letter keys are interpreted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LetterKeys {
    /// Run commands. Letters without a command start editing the selected field.
    Command,
    /// Start editing the selected field.
    StartTyping,
    /// Insert text into the field being edited.
    Type,
}

/// A text field.
#[derive(Clone, Debug, Default)]
pub struct Field {
    pub label: &'static str,
    pub input: Input,
    /// Whether the field holds a local path, which enables tab completion.
    pub path: bool,
    /// The text is a default that the user has not touched. Typing replaces it, even after Enter.
    pub is_suggestion: bool,
}

impl Field {
    pub fn new(label: &'static str, text: &str) -> Self {
        Self { label, input: Input::new(text.to_owned()), path: false, is_suggestion: false }
    }

    pub fn suggested(label: &'static str, text: &str) -> Self {
        Self { is_suggestion: true, ..Self::new(label, text) }
    }

    /// A field for a folder on this computer.
    pub fn path(label: &'static str, text: &str) -> Self {
        Self { path: true, ..Self::new(label, text) }
    }

    pub fn set(&mut self, text: &str) {
        self.input = Input::new(text.to_owned());
    }

    /// The text, trimmed.
    pub fn text(&self) -> &str {
        self.input.value().trim()
    }
}

/// Fields in rows, with a button below them to continue.
#[derive(Clone, Debug)]
pub struct Form {
    /// In row-major order.
    pub fields: Vec<Field>,
    /// Fields per row; at least 1.
    pub columns: usize,
    /// Index of the focused field; one past the last field is the button.
    pub focus: usize,
    /// The selected field's text before editing; `None` while nothing is edited.
    pub original: Option<String>,
}

impl Default for Form {
    fn default() -> Self {
        Self::new(1, Vec::new())
    }
}

impl Form {
    pub fn new(columns: usize, fields: Vec<Field>) -> Self {
        Self { fields, columns: columns.max(1), focus: 0, original: None }
    }

    pub fn editing(&self) -> bool {
        self.original.is_some()
    }

    /// Whether the button is selected.
    pub fn on_button(&self) -> bool {
        self.focus >= self.fields.len()
    }

    /// The index of the focused row.
    pub fn row(&self) -> usize {
        self.focus / self.columns
    }

    /// The trimmed text of the field at `index`.
    pub fn text(&self, index: usize) -> &str {
        self.fields.get(index).map_or("", Field::text)
    }

    /// Starts editing the selected field.
    pub fn begin(&mut self) {
        self.original = self.fields.get(self.focus).map(|f| f.input.value().to_owned());
    }

    /// Replaces the selected field's text with this input; false if the button is selected.
    pub fn begin_with(&mut self, request: InputRequest) -> bool {
        if self.on_button() {
            return false;
        }
        self.begin();
        self.set(self.focus, "");
        self.edit(request);
        true
    }

    pub fn letter_keys(&self) -> LetterKeys {
        if self.editing() {
            LetterKeys::Type
        } else if !self.on_button() && self.text(self.focus).is_empty() {
            LetterKeys::StartTyping
        } else {
            LetterKeys::Command
        }
    }

    /// Ends editing; true if the text has changed.
    pub fn end(&mut self) -> bool {
        let before = self.original.take();
        let current = self.fields.get(self.focus).map(|f| f.input.value());
        before.as_deref().is_some_and(|before| current != Some(before))
    }

    /// Ends editing and restores the old text.
    pub fn undo(&mut self) {
        if let (Some(before), Some(field)) = (self.original.take(), self.fields.get_mut(self.focus))
        {
            field.set(&before);
        }
    }

    /// Applies a key to the field being edited.
    pub fn edit(&mut self, request: InputRequest) {
        if self.editing()
            && let Some(field) = self.fields.get_mut(self.focus)
        {
            if take(&mut field.is_suggestion) && matches!(request, InputRequest::InsertChar(_)) {
                field.input.reset();
            }
            field.input.handle(request);
        }
    }

    /// The path being edited, up to the cursor.
    pub fn path_prefix(&self) -> Option<String> {
        let field = self.fields.get(self.focus).filter(|field| field.path && self.editing())?;
        Some(field.input.value().chars().take(field.input.cursor()).collect())
    }

    /// The key hint for Tab while a field is being edited.
    pub fn tab_label(&self) -> &'static str {
        if self.path_prefix().is_some() { "complete" } else { "next field" }
    }

    /// Inserts a completion at the cursor; false if the path has changed since it was requested.
    pub fn complete(&mut self, prefix: &str, suffix: &str) -> bool {
        let unchanged = self.path_prefix().as_deref() == Some(prefix);
        if unchanged {
            suffix.chars().for_each(|ch| self.edit(InputRequest::InsertChar(ch)));
        }
        unchanged
    }

    pub fn set(&mut self, index: usize, text: &str) {
        if let Some(field) = self.fields.get_mut(index) {
            field.set(text);
        }
    }

    /// Returns `false` if `command` is not a navigation command.
    pub fn move_focus(&mut self, command: Command) -> bool {
        let button = self.fields.len();
        self.focus = match command {
            Command::Up if self.on_button() => button.saturating_sub(self.columns),
            Command::Up => self.focus.checked_sub(self.columns).unwrap_or(self.focus),
            Command::Down => self.focus.saturating_add(self.columns).min(button),
            Command::Left | Command::Previous => self.focus.saturating_sub(1),
            Command::Right | Command::Next => self.focus.saturating_add(1).min(button),
            Command::Last => button,
            _ => return false,
        };
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn esc_undoes_and_enter_keeps() {
        let mut form = Form::new(1, vec![Field::new("token", "abc")]);
        form.begin();
        form.edit(InputRequest::InsertChar('d'));
        assert_eq!(form.text(0), "abcd");
        form.undo();
        assert_eq!((form.text(0), form.editing()), ("abc", false));

        form.begin();
        form.edit(InputRequest::InsertChar('e'));
        assert!(form.end());
        assert_eq!(form.text(0), "abce");

        form.begin();
        assert!(!form.end(), "nothing was typed");
    }

    #[test]
    fn a_path_is_completed_at_the_cursor_unless_it_has_changed() {
        let mut form =
            Form::new(1, vec![Field::path("folder", "~/ic/old"), Field::new("name", "")]);
        assert_eq!(form.path_prefix(), None, "it is not edited");

        form.begin();
        (0..4).for_each(|_| form.edit(InputRequest::GoToPrevChar));
        assert_eq!(form.path_prefix().as_deref(), Some("~/ic"));
        assert!(!form.complete("~/i", "cc"), "more was typed meanwhile");
        assert!(form.complete("~/ic", "c-certs"));
        assert_eq!(form.text(0), "~/icc-certs/old");
        assert_eq!(form.path_prefix().as_deref(), Some("~/icc-certs"));

        form.end();
        form.focus = 1;
        form.begin();
        assert_eq!(form.path_prefix(), None, "a name is no path");
    }

    #[test]
    fn arrows_reach_every_field_and_the_button() {
        let mut form = Form::new(2, vec![Field::default(); 4]);
        for (command, index) in [
            (Command::Right, 1),
            (Command::Down, 3),
            (Command::Down, 4),
            (Command::Down, 4),
            (Command::Up, 2),
            (Command::Up, 0),
            (Command::Up, 0),
            (Command::Previous, 0),
        ] {
            form.move_focus(command);
            assert_eq!(form.focus, index, "{command:?}");
        }
        assert!(!form.move_focus(Command::Enter));
    }
}
