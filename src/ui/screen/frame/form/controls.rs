//! What a page offers now: its fields, its list and its buttons, each under the page's own ID.

use super::focus::Slot;
use crate::ui::screen::{
    frame::Focus,
    kit::{
        Command,
        outline::{Control, Outline, Picker},
    },
};

/// Built in reading order, with the buttons last.
#[must_use]
pub(crate) struct Controls<Id> {
    /// One for each of the outline's controls.
    slots: Vec<Slot<Id>>,
    initial: Option<Id>,
    entry: Option<Id>,
    pub(super) is_stepwise: bool,
    pub(crate) outline: Outline,
}

impl<Id: Clone + PartialEq> Controls<Id> {
    pub(crate) fn new() -> Self {
        Self {
            slots: Vec::new(),
            initial: None,
            entry: None,
            is_stepwise: false,
            outline: Outline::default(),
        }
    }

    pub(crate) fn field(self, id: Id) -> Self {
        self.field_row([id])
    }

    /// Fields side by side. Tab visits each of them, and Enter goes to the next row.
    pub(crate) fn field_row(mut self, ids: impl IntoIterator<Item = Id>) -> Self {
        for (column, id) in ids.into_iter().enumerate() {
            self = self.with(Slot::Own(id), Control::Field { column });
        }
        self
    }

    /// A row of a form whose value is chosen with Left and Right, or by typing its label.
    pub(crate) fn options(self, id: Id, labels: Vec<String>, current: usize) -> Self {
        self.with(Slot::Own(id), Control::Options { labels, current })
    }

    pub(crate) fn entry(
        self,
        id: Id,
        title: impl Into<String>,
        description: impl Into<String>,
    ) -> Self {
        let entry = Control::Entry { title: title.into(), description: description.into() };
        self.with(Slot::Own(id), entry)
    }

    /// Enter in the last field presses the first button.
    pub(crate) fn button(self, id: Id, label: impl Into<String>) -> Self {
        self.with(Slot::Own(id), Control::Button { label: label.into(), command: None })
    }

    /// The *Help* button, for a page on which `?` is text.
    pub(crate) fn help(self) -> Self {
        self.key_button("Help", Command::Help)
    }

    /// The *Back* button, which does the same as Esc.
    pub(crate) fn back(self) -> Self {
        self.key_button("Back", Command::Back)
    }

    pub(crate) fn key_button(self, label: &str, command: Command) -> Self {
        let button = Control::Button { label: label.to_owned(), command: Some(command) };
        self.with(Slot::Key(command), button)
    }

    /// The control that has the focus at first, if that is not the first one.
    pub(crate) fn initial(self, id: Id) -> Self {
        Self { initial: Some(id), ..self }
    }

    /// The entry at which the focus enters the list, if the page keeps track of that itself.
    pub(crate) fn entering_at(self, id: Id) -> Self {
        Self { entry: Some(id), ..self }
    }

    /// Lets Down on a button move to the control with this index, instead of to the next button.
    pub(crate) fn down_from_buttons(mut self, index: usize) -> Self {
        self.outline.below_buttons = Some(index);
        self
    }

    /// For a page that offers the next step whenever one is done: the focus stays on the initial
    /// control, whichever that is, until the user moves it.
    pub(crate) fn stepwise(self) -> Self {
        Self { is_stepwise: true, ..self }
    }

    /// Lets `y` or `yes`, and `n` or `no`, select two of the controls added so far.
    pub(crate) fn yes_no(mut self, yes: Id, no: Id) -> Self {
        self.outline.yes_no = self.position(&Slot::Own(yes)).zip(self.position(&Slot::Own(no)));
        self
    }

    /// Adds a [`Picker`] among `len` items.
    pub(crate) fn picker(mut self, len: usize, current: usize) -> Self {
        self.outline.picker = Some(Picker { len, current });
        self
    }

    /// Puts all but the first `count` buttons behind *More*, even if they would fit.
    pub(crate) fn fold(mut self, count: usize) -> Self {
        self.outline.fold = Some(count);
        self
    }

    /// Finds `focus` among the controls.
    pub(super) fn locate(mut self, focus: &Focus<Id>) -> Self {
        let state = focus.state();
        let first = |is_kind: fn(&Control) -> bool| self.outline.controls.iter().position(is_kind);
        let initial = self.initial.as_ref().and_then(|id| self.index_of(id));
        let current = match &state.current {
            Some(slot) => self.position(slot),
            None => initial.or_else(|| first(|_| true)),
        };

        let among = |is_kind: fn(&Control) -> bool, last: &Option<Slot<Id>>| {
            let fits = |index: &usize| self.outline.controls.get(*index).is_some_and(is_kind);
            current.filter(fits).or_else(|| match last {
                Some(slot) => self.position(slot),
                None => initial.filter(fits).or_else(|| first(is_kind)),
            })
        };
        let last_entry = self.entry.clone().map(Slot::Own).or_else(|| state.entry.clone());
        let entry = among(Control::is_entry, &last_entry);
        let field = among(Control::is_field, &state.field).or_else(|| first(Control::is_field));

        let is_on_more = state.is_on_more;
        self.outline = Outline { focus: current, entry, field, is_on_more, ..self.outline };
        self
    }

    pub(crate) fn index_of(&self, id: &Id) -> Option<usize> {
        self.slots.iter().position(|slot| slot.id() == Some(id))
    }

    pub(super) fn slot(&self, index: Option<usize>) -> Option<Slot<Id>> {
        self.slots.get(index?).cloned()
    }

    pub(super) fn id(&self, index: Option<usize>) -> Option<Id> {
        self.slots.get(index?)?.id().cloned()
    }

    fn position(&self, slot: &Slot<Id>) -> Option<usize> {
        self.slots.iter().position(|other| other == slot)
    }

    fn with(mut self, slot: Slot<Id>, control: Control) -> Self {
        self.slots.push(slot);
        self.outline.controls.push(control);
        self
    }
}
