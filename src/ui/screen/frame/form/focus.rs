//! Where a page's focus is. It is stored by ID and not by position, so a result that adds or
//! removes controls cannot move it.

use std::cell::{Ref, RefCell, RefMut};

use crate::ui::screen::kit::Command;

/// Identifies a control: by the page's ID, or by the key that a button stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Slot<Id> {
    Own(Id),
    Key(Command),
}

impl<Id> Slot<Id> {
    pub(super) fn id(&self) -> Option<&Id> {
        if let Self::Own(id) = self { Some(id) } else { None }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Focus<Id>(RefCell<FocusState<Id>>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FocusState<Id> {
    /// `None` stands for the page's initial control, until the user can have seen it.
    pub(super) current: Option<Slot<Id>>,
    /// The list entry and the field that last had the focus.
    pub(super) entry: Option<Slot<Id>>,
    pub(super) field: Option<Slot<Id>>,
    pub(super) is_on_more: bool,
}

impl<Id> Default for Focus<Id> {
    fn default() -> Self {
        let state = FocusState { current: None, entry: None, field: None, is_on_more: false };
        Self(RefCell::new(state))
    }
}

impl<Id> Focus<Id> {
    /// Moves the focus. Only a key of the user is a reason for that.
    pub fn set(&self, id: Id) {
        self.set_slot(Slot::Own(id));
    }

    /// Returns to the initial control, when the page asks a new question.
    pub fn reset(&self) {
        self.0.swap(&Self::default().0);
    }

    /// The stored control, even if it has left the page.
    pub(crate) fn get(&self) -> Option<Id>
    where
        Id: Clone,
    {
        self.state().current.as_ref()?.id().cloned()
    }

    pub(super) fn set_slot(&self, slot: Slot<Id>) {
        let mut state = self.state_mut();
        state.current = Some(slot);
        state.is_on_more = false;
    }

    pub(super) fn state(&self) -> Ref<'_, FocusState<Id>> {
        self.0.borrow()
    }

    pub(super) fn state_mut(&self) -> RefMut<'_, FocusState<Id>> {
        self.0.borrow_mut()
    }
}
