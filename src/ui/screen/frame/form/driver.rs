//! What the keys do in any [`Form`].

use tui_input::InputRequest;

use super::focus::Slot;
use crate::ui::screen::{
    frame::{
        Context, Effect, Form, buttons,
        page::{Effects, Folder},
    },
    kit::{
        Command, Field,
        outline::{Control, Outline},
    },
};

/// A [`Form`] without its type of ID, so that `update` can drive every page alike. An index is a
/// position in the [`Outline`].
pub(crate) trait FormDriver<S: Folder> {
    fn outline(&self, cx: &Context, state: &S) -> Outline;

    fn field_at<'a>(
        &'a mut self,
        cx: &'a mut Context,
        state: &'a mut S,
        index: usize,
    ) -> Option<&'a mut Field>;

    /// Stores the focus that the screen shows, so that the next message cannot move it.
    fn pin_focus(&self, cx: &Context, state: &S);

    fn focus_at(&mut self, cx: &mut Context, state: &mut S, index: usize) -> Effects<S>;

    /// Handles an arrow, Tab, Home or End.
    fn navigate(&mut self, cx: &mut Context, state: &mut S, command: Command) -> Effects<S>;

    fn press_enter(&mut self, cx: &mut Context, state: &mut S) -> Effects<S>;

    /// Edits the field that last had the focus, and returns the focus to it.
    fn apply_edits(
        &mut self,
        cx: &mut Context,
        state: &mut S,
        edits: &[InputRequest],
    ) -> Effects<S>;

    /// Chooses a value in the row of options that has the focus.
    fn choose_option(&mut self, cx: &mut Context, state: &mut S, option: usize) -> Effects<S>;
}

impl<S: Folder, F: Form<S>> FormDriver<S> for F {
    fn outline(&self, cx: &Context, state: &S) -> Outline {
        self.located(cx, state).outline
    }

    fn field_at<'a>(
        &'a mut self,
        cx: &'a mut Context,
        state: &'a mut S,
        index: usize,
    ) -> Option<&'a mut Field> {
        let controls = self.controls(cx, state);
        controls.outline.controls.get(index).filter(|control| control.is_field())?;
        self.field(cx, state, &controls.id(Some(index))?)
    }

    fn pin_focus(&self, cx: &Context, state: &S) {
        let controls = self.located(cx, state);
        if controls.is_stepwise {
            return;
        }
        let Outline { focus, entry, field, .. } = controls.outline;
        let mut pinned = self.focus().state_mut();
        pinned.current = controls.slot(focus).or(pinned.current.take());
        pinned.entry = controls.slot(entry).or(pinned.entry.take());
        pinned.field = controls.slot(field).or(pinned.field.take());
    }

    fn focus_at(&mut self, cx: &mut Context, state: &mut S, index: usize) -> Effects<S> {
        let controls = self.located(cx, state);
        if controls.outline.focus == Some(index) && !controls.outline.is_on_more {
            return Vec::new();
        }
        let mut effects = leave_field(self, cx, state);
        effects.extend(move_to(self, cx, state, controls.slot(Some(index))));
        effects
    }

    fn navigate(&mut self, cx: &mut Context, state: &mut S, command: Command) -> Effects<S> {
        let before = self.located(cx, state);
        let outline = &before.outline;
        if let Some(index) = outline.picked(command) {
            self.on_pick(cx, state, index);
            return Vec::new();
        }

        let is_forward = matches!(command, Command::Right | Command::Next)
            || (command == Command::Down && outline.below_buttons.is_none());
        match (outline.focused(), command) {
            (Some(Control::Options { current, .. }), Command::Left) => {
                return self.choose_option(cx, state, current.saturating_sub(1));
            }
            (Some(Control::Options { labels, current }), Command::Right) => {
                return self.choose_option(
                    cx,
                    state,
                    (current + 1).min(labels.len().saturating_sub(1)),
                );
            }
            (Some(Control::Field { .. }), Command::Next) => {
                let field = outline.focus.and_then(|index| self.field_at(cx, state, index));
                if let Some(prefix) = field.and_then(Field::take_path_to_complete) {
                    return vec![Effect::CompletePath { prefix }];
                }
            }
            (Some(_), Command::Left | Command::Previous) if outline.is_on_more => {
                return move_to(self, cx, state, before.slot(outline.focus));
            }
            _ if is_forward && !outline.is_on_more && buttons::is_before_more(cx, outline) => {
                self.focus().state_mut().is_on_more = true;
                return Vec::new();
            }
            _ => {}
        }

        // Accepting a field can add rows, or remove its own.
        let mut effects = leave_field(self, cx, state);
        let after = self.located(cx, state);
        let target = match before.slot(outline.target(command)) {
            Some(neighbor) if after.outline.focus.is_none() => Some(neighbor),
            _ => after.slot(after.outline.target(command)),
        };
        effects.extend(move_to(self, cx, state, target));
        effects
    }

    fn press_enter(&mut self, cx: &mut Context, state: &mut S) -> Effects<S> {
        let controls = self.located(cx, state);
        let outline = &controls.outline;
        let Some(id) = controls.id(outline.focus) else {
            self.focus().reset();
            return Vec::new();
        };

        match outline.focused() {
            Some(Control::Field { .. }) => {
                if let Some(effects) = self.on_enter(cx, state, &id) {
                    return effects;
                }
                let page = cx.page;
                let Some(mut effects) = accept(self, cx, state, &id) else { return Vec::new() };
                let has_moved_on = cx.page != page || effects.iter().any(Effect::opens_dialog);
                if !has_moved_on && self.focused(cx, state) == Some(id) {
                    effects.extend(advance(self, cx, state));
                }
                effects
            }
            Some(Control::Options { .. }) => advance(self, cx, state),
            _ if outline.focus == outline.first_button() => submit(self, cx, state),
            _ => self.activate(cx, state, &id),
        }
    }

    fn apply_edits(
        &mut self,
        cx: &mut Context,
        state: &mut S,
        edits: &[InputRequest],
    ) -> Effects<S> {
        let controls = self.located(cx, state);
        let Some(index) = controls.outline.field else { return Vec::new() };
        let Some(id) = controls.id(Some(index)) else { return Vec::new() };
        if edits == [InputRequest::DeletePrevChar] && self.is_empty_line(cx, state, &id) {
            return self.navigate(cx, state, Command::Up);
        }
        let mut effects = self.focus_at(cx, state, index);

        let Some(field) = self.field(cx, state, &id) else { return effects };
        let mut has_changed = false;
        for edit in edits {
            has_changed |= field.edit(*edit);
        }
        if has_changed {
            effects.extend(self.on_edit(cx, state, &id));
        }
        effects
    }

    fn choose_option(&mut self, cx: &mut Context, state: &mut S, option: usize) -> Effects<S> {
        let controls = self.located(cx, state);
        match (controls.outline.focused(), controls.id(controls.outline.focus)) {
            (Some(Control::Options { current, .. }), Some(id)) if *current != option => {
                self.on_option(cx, state, &id, option)
            }
            _ => Vec::new(),
        }
    }
}

fn move_to<S: Folder, F: Form<S>>(
    form: &mut F,
    cx: &mut Context,
    state: &mut S,
    slot: Option<Slot<F::Id>>,
) -> Effects<S> {
    let Some(slot) = slot else { return Vec::new() };
    form.focus().set_slot(slot.clone());
    slot.id().map_or_else(Vec::new, |id| form.on_select(cx, state, id))
}

/// Commits the field that has the focus, if one has. An error does not hold the user there.
fn leave_field<S: Folder, F: Form<S>>(form: &mut F, cx: &mut Context, state: &mut S) -> Effects<S> {
    let is_in_field = form.outline(cx, state).focused().is_some_and(Control::is_field);
    let id = form.focused(cx, state).filter(|_| is_in_field);
    id.and_then(|id| accept(form, cx, state, &id)).unwrap_or_default()
}

/// Commits a field. Returns `None` if the page refuses its text.
fn accept<S: Folder, F: Form<S>>(
    form: &mut F,
    cx: &mut Context,
    state: &mut S,
    id: &F::Id,
) -> Option<Effects<S>> {
    let result = form.commit(cx, state, id);
    if let Some(field) = form.field(cx, state, id) {
        field.finish(result.as_ref().err().cloned());
    }
    result.ok()
}

/// Moves to the next row of the form. After the last one, submits the form.
fn advance<S: Folder, F: Form<S>>(form: &mut F, cx: &mut Context, state: &mut S) -> Effects<S> {
    let controls = form.located(cx, state);
    let next = controls.outline.focus.and_then(|index| controls.outline.next_row(index));
    match next.and_then(|index| controls.outline.controls.get(index)) {
        Some(Control::Field { .. } | Control::Options { .. }) => {
            move_to(form, cx, state, controls.slot(next))
        }
        _ => submit(form, cx, state),
    }
}

/// Presses the first button, unless a field still has an error. That field then gets the focus.
fn submit<S: Folder, F: Form<S>>(form: &mut F, cx: &mut Context, state: &mut S) -> Effects<S> {
    let controls = form.located(cx, state);
    let mut effects = Vec::new();
    for (index, control) in controls.outline.controls.iter().enumerate() {
        let Some(id) = controls.id(Some(index)).filter(|_| control.is_field()) else { continue };
        if form.field(cx, state, &id).is_some_and(|field| field.error.is_some()) {
            let Some(accepted) = accept(form, cx, state, &id) else {
                form.focus().set(id);
                return effects;
            };
            effects.extend(accepted);
        }
    }

    if let Some(button) = controls.id(controls.outline.first_button()) {
        effects.extend(form.activate(cx, state, &button));
    }
    effects
}
