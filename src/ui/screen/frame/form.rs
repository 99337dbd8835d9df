//! The one form. A page lists its controls and says what they mean; it handles no movement key,
//! no Enter and no typing itself. It is not in `kit`, because its methods take the `Context`.

pub(crate) mod controls;
mod driver;
pub mod focus;
pub(crate) mod view;

pub(crate) use self::driver::FormDriver;
use super::{
    Context, Controls, Focus,
    page::{Effects, Folder},
};
use crate::ui::screen::kit::Field;

pub(crate) trait Form<S: Folder> {
    /// Names a field, a list entry or a button of this page.
    type Id: Clone + PartialEq;

    /// Called for every message and frame, so it has to be cheap.
    fn controls(&self, cx: &Context, state: &S) -> Controls<Self::Id>;

    fn focus(&self) -> &Focus<Self::Id>;

    /// Handles Enter on a list entry or a button.
    fn activate(&mut self, cx: &mut Context, state: &mut S, id: &Self::Id) -> Effects<S>;

    fn field<'a>(
        &'a mut self,
        _: &'a mut Context,
        _: &'a mut S,
        _: &Self::Id,
    ) -> Option<&'a mut Field> {
        None
    }

    /// Accepts a field's text, changed or not, when the user presses Enter in the field or leaves
    /// it. The error is a sentence: it appears under the field, and Enter stays there. If this
    /// sets the focus, Enter moves no further.
    fn commit(&mut self, _: &mut Context, _: &mut S, _: &Self::Id) -> Result<Effects<S>, String> {
        Ok(Vec::new())
    }

    /// Lets Enter in a field take up an offer, such as the correction of a typo. `None` commits
    /// the field as usual.
    fn on_enter(&mut self, _: &mut Context, _: &mut S, _: &Self::Id) -> Option<Effects<S>> {
        None
    }

    /// Whether Backspace in this field returns to the row above, as it does in an editor.
    fn is_empty_line(&self, _: &Context, _: &S, _: &Self::Id) -> bool {
        false
    }

    /// Called after each key or paste that has changed a field's text.
    fn on_edit(&mut self, _: &mut Context, _: &mut S, _: &Self::Id) -> Effects<S> {
        Vec::new()
    }

    /// Called when the user has moved the focus to a control.
    fn on_select(&mut self, _: &mut Context, _: &mut S, _: &Self::Id) -> Effects<S> {
        Vec::new()
    }

    /// Called when the user has chosen another value in a row of options.
    fn on_option(&mut self, _: &mut Context, _: &mut S, _: &Self::Id, _index: usize) -> Effects<S> {
        Vec::new()
    }

    /// Called when the user has moved the picker.
    fn on_pick(&mut self, cx: &mut Context, _: &mut S, index: usize) {
        cx.pick_node(index);
    }

    /// The controls, with the focus filled in.
    fn located(&self, cx: &Context, state: &S) -> Controls<Self::Id> {
        self.controls(cx, state).locate(self.focus())
    }

    /// `None` on *Help*, *Back* and *More*, and if the control has left the page.
    fn focused(&self, cx: &Context, state: &S) -> Option<Self::Id> {
        let controls = self.located(cx, state);
        controls.id(controls.outline.focus).filter(|_| !controls.outline.is_on_more)
    }

    /// The list's selection, even while the focus is on a button.
    fn selected_entry(&self, cx: &Context, state: &S) -> Option<Self::Id> {
        let controls = self.located(cx, state);
        controls.id(controls.outline.entry)
    }
}
