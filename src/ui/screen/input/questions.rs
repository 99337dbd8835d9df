//! A few text fields that are answered in order. The focused one is always being edited.

use tui_input::InputRequest;

use super::{
    key_hints::KeyHint,
    keymap::Command,
    old_form::{Field, Form},
};

#[derive(Clone, Debug, Default)]
pub struct Questions {
    pub form: Form,
    /// The user has edited the focused field since it got the focus.
    is_touched: bool,
    /// One answer is enough, so Enter submits from any field that has one.
    are_alternatives: bool,
}

impl Questions {
    /// Takes each field's label and suggested answer.
    pub(crate) fn new<'a>(fields: impl IntoIterator<Item = (&'static str, &'a str)>) -> Self {
        let fields = fields.into_iter().map(|(label, text)| Field::new(label, text));
        let mut form = Form::new(1, fields.collect());
        form.begin();
        Self { form, is_touched: false, are_alternatives: false }
    }

    pub(crate) fn answer(&self, index: usize) -> &str {
        self.form.text(index)
    }

    pub(crate) fn alternatives(self) -> Self {
        Self { are_alternatives: true, ..self }
    }

    pub(crate) fn enter_submits(&self) -> bool {
        self.is_at_last() || (self.are_alternatives && !self.answer(self.form.focus).is_empty())
    }

    fn is_at_last(&self) -> bool {
        self.form.focus + 1 >= self.form.fields.len()
    }

    /// The first character typed replaces the field's text. Other keys edit it.
    pub(crate) fn type_in(&mut self, request: InputRequest) {
        if !self.is_touched && matches!(request, InputRequest::InsertChar(_)) {
            self.form.set(self.form.focus, "");
        }
        self.is_touched = true;
        self.form.edit(request);
    }

    /// Moves to the previous or the next field.
    pub(crate) fn move_focus(&mut self, command: Command) {
        match command {
            Command::Up | Command::Previous => self.form.focus = self.form.focus.saturating_sub(1),
            _ if self.is_at_last() => return,
            _ => self.form.focus += 1,
        }
        self.is_touched = false;
    }

    pub(crate) fn focus(&mut self, index: usize) {
        self.is_touched &= self.form.focus == index;
        self.form.focus = index;
    }

    /// `submit` labels Enter where it submits the answers.
    pub(crate) fn key_hints(&self, submit: &'static str) -> Vec<KeyHint> {
        let fields = if self.form.fields.len() > 1 { "field" } else { "" };
        vec![
            KeyHint::new(&[Command::Enter], if self.enter_submits() { submit } else { "next" }),
            KeyHint::arrows_up_down(fields),
            KeyHint::new(&[Command::Next, Command::Previous], ""),
            KeyHint::new(&[Command::Back], "back"),
        ]
    }
}
