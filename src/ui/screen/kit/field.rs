//! One line of text, edited with the keys of readline(3).

pub(crate) mod view;

use std::{fmt, mem::take};

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use tui_input::{Input, InputRequest};

use crate::cluster::url_login;

/// Ctrl-W, which deletes a whole path or address. `tui_input` lacks that edit, so it borrows the
/// name of one that no key has.
const DELETE_TO_SPACE: InputRequest = InputRequest::DeleteLine;

#[derive(Clone, Default)]
pub struct Field {
    input: Input,
    content: Content,
    /// The text is a default that the user has not touched, so typing replaces it.
    is_suggestion: bool,
    /// The text is from an earlier visit to the form. Typing replaces it, but no new default does.
    is_leftover: bool,
    /// The user has typed since the last Tab, or since the field got the focus.
    has_new_input: bool,
    /// A sentence below the field, until its text changes or is accepted.
    pub error: Option<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Content {
    #[default]
    Text,
    Path,
    Secret,
}

impl Field {
    /// As long as the longest path. Each character is an edit, whose cost grows with the text.
    pub(crate) const MAX_CHARS: usize = 4096;

    pub(crate) fn takes_paste(text: &str) -> bool {
        text.chars().count() <= Self::MAX_CHARS
    }

    /// A field with the user's own text. Typing adds to it.
    pub fn new(text: &str) -> Self {
        Self { input: Input::new(text.to_owned()), ..Self::default() }
    }

    /// A field with a default. Typing replaces it, and all other keys edit it.
    pub fn suggested(text: &str) -> Self {
        Self { is_suggestion: true, ..Self::new(text) }
    }

    /// An empty field whose text is shown as dots.
    pub fn secret() -> Self {
        Self { content: Content::Secret, ..Self::default() }
    }

    /// Makes this the field for a path on this computer, which Tab completes.
    #[must_use]
    pub fn path(self) -> Self {
        Self { content: Content::Path, ..self }
    }

    /// The text, trimmed.
    pub fn text(&self) -> &str {
        self.input.value().trim()
    }

    /// The text with its spaces, which can be part of a password.
    pub(crate) fn untrimmed(&self) -> &str {
        self.input.value()
    }

    pub fn is_empty(&self) -> bool {
        self.input.value().is_empty()
    }

    pub fn is_suggestion(&self) -> bool {
        self.is_suggestion
    }

    /// Replaces the text, as if the user had typed it.
    pub fn set(&mut self, text: &str) {
        *self = Self { content: self.content, ..Self::new(text) };
    }

    /// Replaces the default. Does nothing once the user has touched the field.
    pub fn suggest(&mut self, text: &str) {
        if self.is_suggestion && self.input.value() != text {
            self.input = Input::new(text.to_owned());
            self.error = None;
        }
    }

    /// Lets typing replace the text, because the user may have forgotten it.
    pub(crate) fn mark_as_leftover(&mut self) {
        self.is_leftover = true;
        self.input.handle(InputRequest::GoToEnd);
    }

    /// Whether the next character replaces the text.
    pub(crate) fn is_replaceable(&self) -> bool {
        self.is_suggestion || self.is_leftover
    }

    /// Whether Ctrl-Y would bring back deleted text.
    pub(crate) fn can_yank(&self) -> bool {
        self.input.clone().handle(InputRequest::Yank).is_some_and(|change| change.value)
    }

    /// The text as the screen shows it.
    pub fn display(&self) -> String {
        match self.content {
            Content::Secret => "•".repeat(self.input.value().chars().count()),
            Content::Text | Content::Path => url_login::mask_typed(self.input.value()),
        }
    }

    /// The cursor's position, in characters.
    pub(crate) fn cursor(&self) -> usize {
        self.input.cursor()
    }

    /// Returns whether the text has changed.
    pub(crate) fn edit(&mut self, request: InputRequest) -> bool {
        // People press Space to select a field. That must not wipe its default.
        if self.is_replaceable() && request == InputRequest::InsertChar(' ') {
            return false;
        }
        if self.is_replaceable() && matches!(request, InputRequest::InsertChar(_)) {
            self.input.reset();
        }
        self.is_suggestion = false;
        self.is_leftover = false;

        // Some terminals send a paste as keys.
        if matches!(request, InputRequest::InsertChar(_)) && self.is_full() {
            self.error =
                Some(format!("The text is cut off: a field takes {} characters.", Self::MAX_CHARS));
            return false;
        }

        let (request, count) = match request {
            DELETE_TO_SPACE => (InputRequest::DeletePrevChar, self.chars_back_to_space()),
            InputRequest::DeleteNextWord => {
                (InputRequest::DeleteNextChar, self.chars_to_word_end())
            }
            other => (other, 1),
        };
        let mut has_changed = false;
        for _ in 0..count {
            has_changed |= self.input.handle(request).is_some_and(|change| change.value);
        }

        if has_changed {
            self.error = None;
            self.has_new_input = true;
        }
        has_changed
    }

    /// The path up to the cursor, if Tab should complete it. A second Tab leaves the field.
    pub(crate) fn take_path_to_complete(&mut self) -> Option<String> {
        let has_new_input = take(&mut self.has_new_input);
        (has_new_input && self.content == Content::Path && !self.is_empty())
            .then(|| self.before_cursor())
    }

    /// Inserts a completion at the cursor; false if the path has changed since it was requested.
    pub(crate) fn complete(&mut self, prefix: &str, suffix: &str) -> bool {
        let is_current = self.content == Content::Path && self.before_cursor() == prefix;
        if is_current {
            for ch in suffix.chars() {
                self.input.handle(InputRequest::InsertChar(ch));
            }
        }
        is_current
    }

    /// Stores the verdict on the text that the user has entered.
    pub(crate) fn finish(&mut self, error: Option<String>) {
        self.has_new_input = false;
        self.error = error;
    }

    fn is_full(&self) -> bool {
        self.input.value().chars().count() >= Self::MAX_CHARS
    }

    fn chars_back_to_space(&self) -> usize {
        let before = self.before_cursor();
        self.cursor() - before.trim_end().trim_end_matches(|ch| ch != ' ').chars().count()
    }

    /// Unlike `tui_input`, readline stops in front of the punctuation after a word.
    fn chars_to_word_end(&self) -> usize {
        let after = self.input.value().chars().skip(self.cursor());
        let rest = after.clone().skip_while(|ch| !ch.is_alphanumeric());
        after.count() - rest.skip_while(|ch| ch.is_alphanumeric()).count()
    }

    fn before_cursor(&self) -> String {
        self.input.value().chars().take(self.cursor()).collect()
    }
}

impl fmt::Debug for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = if self.content == Content::Secret { "…" } else { &self.display() };
        write!(f, "Field({text:?})")
    }
}

/// The character that `key` types, if any.
pub(crate) fn typed_char(key: &KeyEvent) -> Option<char> {
    let ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
    let alt = key.modifiers.contains(KeyModifiers::ALT);
    // Some terminals report AltGr, which types a character, as Ctrl+Alt.
    key.code.as_char().filter(|_| ctrl == alt)
}

/// The edit that `key` makes in a field, if any.
pub(crate) fn edit_for(key: &KeyEvent) -> Option<InputRequest> {
    use InputRequest as Edit;
    use KeyCode::{Backspace, Char, Delete, End, Home, Left, Right};
    const NONE: KeyModifiers = KeyModifiers::NONE;
    const CTRL: KeyModifiers = KeyModifiers::CONTROL;
    const ALT: KeyModifiers = KeyModifiers::ALT;

    if let Some(ch) = typed_char(key) {
        return Some(Edit::InsertChar(ch));
    }
    Some(match (key.code, key.modifiers.difference(KeyModifiers::SHIFT)) {
        (Backspace, NONE) | (Char('h'), CTRL) => Edit::DeletePrevChar,
        (Backspace, _) => Edit::DeletePrevWord,
        (Char('w'), CTRL) => DELETE_TO_SPACE,
        (Delete, NONE) | (Char('d'), CTRL) => Edit::DeleteNextChar,
        (Delete, _) | (Char('d'), ALT) => Edit::DeleteNextWord,
        (Left, NONE) | (Char('b'), CTRL) => Edit::GoToPrevChar,
        (Left, _) | (Char('b'), ALT) => Edit::GoToPrevWord,
        (Right, NONE) | (Char('f'), CTRL) => Edit::GoToNextChar,
        (Right, _) | (Char('f'), ALT) => Edit::GoToNextWord,
        (Home, _) | (Char('a'), CTRL) => Edit::GoToStart,
        (End, _) | (Char('e'), CTRL) => Edit::GoToEnd,
        (Char('u'), CTRL) => Edit::DeleteFromStart,
        (Char('k'), CTRL) => Edit::DeleteTillEnd,
        (Char('y'), CTRL) => Edit::Yank,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A capital letter stands for that letter with Ctrl.
    fn type_into(field: &mut Field, keys: &str) {
        for ch in keys.chars() {
            let mods = if ch.is_uppercase() { KeyModifiers::CONTROL } else { KeyModifiers::NONE };
            let key = KeyEvent::new(KeyCode::Char(ch.to_ascii_lowercase()), mods);
            field.edit(edit_for(&key).unwrap());
        }
    }

    #[test]
    fn typing_replaces_a_default_and_readlines_keys_edit_it() {
        for (keys, text) in [
            ("qa", "qa"),
            (" ", "prod"),
            ("H4", "pro4"),
            ("Aeu-", "eu-prod"),
            ("ADE1", "rod1"),
            ("BBFK", "pro"),
            ("E /var/lib Wx", "prod x"),
            ("UxY", "xprod"),
        ] {
            let mut field = Field::suggested("prod");
            type_into(&mut field, keys);
            assert_eq!(field.text(), text, "{keys}");
        }
    }

    #[test]
    fn a_leftover_outlasts_a_new_default_but_not_typing() {
        let mut field = Field::new("04:30");
        field.mark_as_leftover();
        field.suggest("daily");
        assert_eq!(field.text(), "04:30");
        type_into(&mut field, "weekly");
        assert_eq!(field.text(), "weekly");
    }

    #[test]
    fn a_new_default_never_replaces_typed_text() {
        let mut field = Field::suggested("");
        field.suggest("db");
        type_into(&mut field, "E1");
        field.suggest("web");
        assert_eq!(field.text(), "db1");
    }

    #[test]
    fn a_path_is_completed_at_the_cursor_unless_it_has_changed() {
        let mut field = Field::new("~/i/old").path();
        assert_eq!(field.take_path_to_complete(), None, "nothing was typed");
        type_into(&mut field, "BBBBc");
        assert_eq!(field.take_path_to_complete().as_deref(), Some("~/ic"));
        assert!(!field.complete("~/i", "cc"), "more was typed meanwhile");
        assert!(field.complete("~/ic", "c-certs"));
        assert_eq!(field.text(), "~/icc-certs/old");
        assert_eq!(field.take_path_to_complete(), None, "the second Tab moves on");
    }

    #[test]
    fn a_secret_is_neither_shown_nor_logged() {
        let mut field = Field::secret();
        type_into(&mut field, "xyz ");
        assert_eq!(field.display(), "••••");
        assert!(!format!("{field:?}").contains("xyz"));
    }
}
