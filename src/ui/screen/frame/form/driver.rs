//! What the keys do in any [`Form`].

use tui_input::InputRequest;

use super::focus::Slot;
use crate::ui::screen::{
    frame::{Context, Effect, Form, buttons as menu},
    kit::{
        field::Field,
        keymap::Command,
        outline::{Control, Outline},
    },
    model::job::Job,
};

/// A [`Form`] without its type of ID, so that `update` can drive every page alike. An index is a
/// position in the [`Outline`].
pub(crate) trait FormDriver {
    fn outline(&self, cx: &Context) -> Outline;

    fn field_at<'a>(&'a mut self, cx: &'a mut Context, index: usize) -> Option<&'a mut Field>;

    /// Stores the focus that the screen shows, so that the next message cannot move it.
    fn pin_focus(&self, cx: &Context);

    fn focus_at(&mut self, cx: &mut Context, index: usize) -> Vec<Effect>;

    /// Handles an arrow, Tab, Home or End.
    fn navigate(&mut self, cx: &mut Context, command: Command) -> Vec<Effect>;

    fn press_enter(&mut self, cx: &mut Context) -> Vec<Effect>;

    /// Edits the field that last had the focus, and returns the focus to it.
    fn apply_edits(&mut self, cx: &mut Context, edits: &[InputRequest]) -> Vec<Effect>;

    /// Chooses a value in the row of options that has the focus.
    fn choose_option(&mut self, cx: &mut Context, option: usize) -> Vec<Effect>;
}

impl<F: Form> FormDriver for F {
    fn outline(&self, cx: &Context) -> Outline {
        self.located(cx).outline
    }

    fn field_at<'a>(&'a mut self, cx: &'a mut Context, index: usize) -> Option<&'a mut Field> {
        let controls = self.controls(cx);
        controls.outline.controls.get(index).filter(|control| control.is_field())?;
        self.field(cx, &controls.id(Some(index))?)
    }

    fn pin_focus(&self, cx: &Context) {
        let controls = self.located(cx);
        if controls.is_stepwise {
            return;
        }
        let Outline { focus, entry, field, .. } = controls.outline;
        let mut state = self.focus().state_mut();
        state.current = controls.slot(focus).or(state.current.take());
        state.entry = controls.slot(entry).or(state.entry.take());
        state.field = controls.slot(field).or(state.field.take());
    }

    fn focus_at(&mut self, cx: &mut Context, index: usize) -> Vec<Effect> {
        let controls = self.located(cx);
        if controls.outline.focus == Some(index) && !controls.outline.is_on_more {
            return Vec::new();
        }
        let mut effects = leave_field(self, cx);
        effects.extend(move_to(self, cx, controls.slot(Some(index))));
        effects
    }

    fn navigate(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let before = self.located(cx);
        let outline = &before.outline;
        if let Some(index) = outline.picked(command) {
            self.on_pick(cx, index);
            return Vec::new();
        }

        let is_forward = matches!(command, Command::Right | Command::Next)
            || (command == Command::Down && outline.below_buttons.is_none());
        match (outline.focused(), command) {
            (Some(Control::Options { current, .. }), Command::Left) => {
                return self.choose_option(cx, current.saturating_sub(1));
            }
            (Some(Control::Options { labels, current }), Command::Right) => {
                return self.choose_option(cx, (current + 1).min(labels.len().saturating_sub(1)));
            }
            (Some(Control::Field { .. }), Command::Next) => {
                let field = outline.focus.and_then(|index| self.field_at(cx, index));
                if let Some(prefix) = field.and_then(Field::take_path_to_complete) {
                    return vec![Effect::Job(Job::CompletePath { prefix })];
                }
            }
            (Some(_), Command::Left | Command::Previous) if outline.is_on_more => {
                return move_to(self, cx, before.slot(outline.focus));
            }
            _ if is_forward && !outline.is_on_more && menu::is_before_more(cx, outline) => {
                self.focus().state_mut().is_on_more = true;
                return Vec::new();
            }
            _ => {}
        }

        // Accepting a field can add rows, or remove its own.
        let mut effects = leave_field(self, cx);
        let after = self.located(cx);
        let target = match before.slot(outline.target(command)) {
            Some(neighbor) if after.outline.focus.is_none() => Some(neighbor),
            _ => after.slot(after.outline.target(command)),
        };
        effects.extend(move_to(self, cx, target));
        effects
    }

    fn press_enter(&mut self, cx: &mut Context) -> Vec<Effect> {
        let controls = self.located(cx);
        let outline = &controls.outline;
        let Some(id) = controls.id(outline.focus) else {
            self.focus().reset();
            return Vec::new();
        };

        match outline.focused() {
            Some(Control::Field { .. }) => {
                if let Some(effects) = self.on_enter(cx, &id) {
                    return effects;
                }
                let page = cx.page;
                let Some(mut effects) = accept(self, cx, &id) else { return Vec::new() };
                if cx.page == page && cx.dialogs.is_empty() && self.focused(cx) == Some(id) {
                    effects.extend(advance(self, cx));
                }
                effects
            }
            Some(Control::Options { .. }) => advance(self, cx),
            _ if outline.focus == outline.first_button() => submit(self, cx),
            _ => self.activate(cx, &id),
        }
    }

    fn apply_edits(&mut self, cx: &mut Context, edits: &[InputRequest]) -> Vec<Effect> {
        let controls = self.located(cx);
        let Some(index) = controls.outline.field else { return Vec::new() };
        let Some(id) = controls.id(Some(index)) else { return Vec::new() };
        if edits == [InputRequest::DeletePrevChar] && self.is_empty_line(cx, &id) {
            return self.navigate(cx, Command::Up);
        }
        let mut effects = self.focus_at(cx, index);

        let Some(field) = self.field(cx, &id) else { return effects };
        let mut has_changed = false;
        for edit in edits {
            has_changed |= field.edit(*edit);
        }
        if has_changed {
            effects.extend(self.on_edit(cx, &id));
        }
        effects
    }

    fn choose_option(&mut self, cx: &mut Context, option: usize) -> Vec<Effect> {
        let controls = self.located(cx);
        match (controls.outline.focused(), controls.id(controls.outline.focus)) {
            (Some(Control::Options { current, .. }), Some(id)) if *current != option => {
                self.on_option(cx, &id, option)
            }
            _ => Vec::new(),
        }
    }
}

fn move_to<F: Form>(form: &mut F, cx: &mut Context, slot: Option<Slot<F::Id>>) -> Vec<Effect> {
    let Some(slot) = slot else { return Vec::new() };
    form.focus().set_slot(slot.clone());
    slot.id().map_or_else(Vec::new, |id| form.on_select(cx, id))
}

/// Commits the field that has the focus, if one has. An error does not hold the user there.
fn leave_field<F: Form>(form: &mut F, cx: &mut Context) -> Vec<Effect> {
    let is_in_field = form.outline(cx).focused().is_some_and(Control::is_field);
    let id = form.focused(cx).filter(|_| is_in_field);
    id.and_then(|id| accept(form, cx, &id)).unwrap_or_default()
}

/// Commits a field. Returns `None` if the page refuses its text.
fn accept<F: Form>(form: &mut F, cx: &mut Context, id: &F::Id) -> Option<Vec<Effect>> {
    let result = form.commit(cx, id);
    if let Some(field) = form.field(cx, id) {
        field.finish(result.as_ref().err().cloned());
    }
    result.ok()
}

/// Moves to the next row of the form. After the last one, submits the form.
fn advance<F: Form>(form: &mut F, cx: &mut Context) -> Vec<Effect> {
    let controls = form.located(cx);
    let next = controls.outline.focus.and_then(|index| controls.outline.next_row(index));
    match next.and_then(|index| controls.outline.controls.get(index)) {
        Some(Control::Field { .. } | Control::Options { .. }) => {
            move_to(form, cx, controls.slot(next))
        }
        _ => submit(form, cx),
    }
}

/// Presses the first button, unless a field still has an error. That field then gets the focus.
fn submit<F: Form>(form: &mut F, cx: &mut Context) -> Vec<Effect> {
    let controls = form.located(cx);
    let mut effects = Vec::new();
    for (index, control) in controls.outline.controls.iter().enumerate() {
        let Some(id) = controls.id(Some(index)).filter(|_| control.is_field()) else { continue };
        if form.field(cx, &id).is_some_and(|field| field.error.is_some()) {
            let Some(accepted) = accept(form, cx, &id) else {
                form.focus().set(id);
                return effects;
            };
            effects.extend(accepted);
        }
    }

    if let Some(button) = controls.id(controls.outline.first_button()) {
        effects.extend(form.activate(cx, &button));
    }
    effects
}
