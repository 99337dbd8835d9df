//! The controls of a page or dialog, by position, and where each key moves the focus among them.

use super::Command;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Control {
    /// `column` counts from 0 in a row of several fields.
    Field { column: usize },
    /// A few values in one row, which Left and Right choose from.
    Options { labels: Vec<String>, current: usize },
    /// A row of the list.
    Entry { title: String, description: String },
    /// A button with a `command` does the same as that command's key.
    Button { label: String, command: Option<Command> },
}

impl Control {
    pub fn is_field(&self) -> bool {
        matches!(self, Self::Field { .. })
    }

    pub fn is_entry(&self) -> bool {
        matches!(self, Self::Entry { .. })
    }

    pub fn is_button(&self) -> bool {
        matches!(self, Self::Button { .. })
    }

    fn column(&self) -> usize {
        if let Self::Field { column } = self { *column } else { 0 }
    }
}

/// A second selection beside the focus, such as the node whose log is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Picker {
    pub len: usize,
    pub current: usize,
}

/// All numbers but `fold` are indexes into `controls`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outline {
    /// In reading order, so the buttons come last.
    pub controls: Vec<Control>,
    /// `None` if the control with the focus has left the page.
    pub focus: Option<usize>,
    /// The list's selection, which stays while the focus is on a button.
    pub entry: Option<usize>,
    /// The field that gets typed text: the last one that had the focus.
    pub field: Option<usize>,
    /// The focus is on *More*, which follows the button `focus`.
    pub is_on_more: bool,
    /// The controls that `yes` and `no` select.
    pub yes_no: Option<(usize, usize)>,
    pub picker: Option<Picker>,
    /// Where Down leads from a button, if not to the next one.
    pub below_buttons: Option<usize>,
    /// How many buttons are before *More* at most.
    pub fold: Option<usize>,
}

impl Outline {
    pub fn focused(&self) -> Option<&Control> {
        self.controls.get(self.focus?)
    }

    pub fn has_fields(&self) -> bool {
        self.controls.iter().any(Control::is_field)
    }

    pub(crate) fn first_button(&self) -> Option<usize> {
        self.controls.iter().position(Control::is_button)
    }

    pub(crate) fn button_labels(&self) -> Vec<String> {
        let label = |control: &Control| match control {
            Control::Button { label, .. } => Some(label.clone()),
            _ => None,
        };
        self.controls.iter().filter_map(label).collect()
    }

    /// The index and title of each entry of the list.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (usize, &str)> {
        self.controls.iter().enumerate().filter_map(|(index, control)| match control {
            Control::Entry { title, .. } => Some((index, title.as_str())),
            _ => None,
        })
    }

    /// The picker's next position, if `command` is for the picker. It takes the arrows that are
    /// free: Left and Right in a list, and otherwise Up and Down.
    pub(crate) fn picked(&self, command: Command) -> Option<usize> {
        let Picker { len, current } = self.picker?;
        let last = len.checked_sub(1)?;
        let has_list = self.entries().next().is_some();
        match (command, has_list) {
            _ if has_list && self.focused().is_some_and(Control::is_button) => None,
            (Command::Up, false) | (Command::Left, true) => Some(current.saturating_sub(1)),
            (Command::Down, false) | (Command::Right, true) => Some(last.min(current + 1)),
            _ if !self.controls.is_empty() => None,
            (Command::Left | Command::Previous, _) => Some(current.saturating_sub(1)),
            (Command::Right | Command::Next, _) => Some(last.min(current + 1)),
            (Command::First, _) => Some(0),
            (Command::Last, _) => Some(last),
            _ => None,
        }
    }

    /// The control that `command` moves the focus to; `None` if the focus stays.
    pub(crate) fn target(&self, command: Command) -> Option<usize> {
        let len = self.controls.len();
        let Some(from) = self.focus else {
            let has_list_first = self.controls.first()?.is_entry();
            // Without a selection in the list, the focus was on one of the buttons.
            let is_sideways = matches!(command, Command::Left | Command::Right | Command::Next);
            return self.first_button().filter(|_| has_list_first && is_sideways).or(Some(0));
        };
        let buttons = self.first_button().unwrap_or(len);
        let is_on_button = from >= buttons;

        let target = match command {
            Command::Next => self.tab_stop((from + 1..len).chain(0..from))?,
            Command::Previous => self.tab_stop((0..from).rev().chain((from + 1..len).rev()))?,
            Command::First if is_on_button => buttons,
            Command::First => 0,
            Command::Last if is_on_button => len - 1,
            Command::Last => buttons - 1,
            Command::Up if is_on_button && buttons > 0 => {
                self.row_start(self.tab_stop((0..buttons).rev())?)
            }
            Command::Up => self.in_column_of(from, self.row_start(from).checked_sub(1)?),
            Command::Down if is_on_button && self.below_buttons.is_some() => self.below_buttons?,
            Command::Down => self.in_column_of(from, self.next_row(from)?),
            Command::Left if is_on_button => from.checked_sub(1)?.max(buttons),
            Command::Right if is_on_button || buttons == len => from + 1,
            Command::Left if buttons == len => from.checked_sub(1)?,
            Command::Left | Command::Right => buttons,
            _ => return None,
        };
        (target < len && target != from).then_some(target)
    }

    /// The first control of the row below `index`. Each button counts as a row.
    pub(crate) fn next_row(&self, index: usize) -> Option<usize> {
        (index + 1..self.controls.len()).find(|next| self.column(*next) == 0)
    }

    /// The first of `candidates` that Tab stops at. Tab passes a list without changing its
    /// selection, unless the list is all there is.
    fn tab_stop(&self, mut candidates: impl Iterator<Item = usize>) -> Option<usize> {
        let is_only_list = self.controls.iter().all(Control::is_entry);
        let entry = self.entry.or_else(|| self.controls.iter().position(Control::is_entry));
        candidates.find(|index| {
            let is_entry = self.controls.get(*index).is_some_and(Control::is_entry);
            !is_entry || is_only_list || Some(*index) == entry
        })
    }

    fn column(&self, index: usize) -> usize {
        self.controls.get(index).map_or(0, Control::column)
    }

    fn row_start(&self, index: usize) -> usize {
        index - self.column(index)
    }

    /// The control in the row of `other` that is in the same column as `index`, or else the first.
    fn in_column_of(&self, index: usize, other: usize) -> usize {
        let (start, column) = (self.row_start(other), self.column(index));
        if self.column(start + column) == column { start + column } else { start }
    }
}

#[cfg(test)]
mod tests {
    use Command::{Down, First, Last, Left, Next, Previous, Right, Up};

    use super::*;

    /// A digit is a field in that column, `e` an entry, and `b` a button.
    fn outline(shape: &str, focus: usize) -> Outline {
        let control = |ch: char| match ch {
            'e' => Control::Entry { title: String::new(), description: String::new() },
            'b' => Control::Button { label: String::new(), command: None },
            digit => Control::Field { column: digit.to_string().parse().unwrap() },
        };
        let controls = shape.chars().map(control).collect();
        Outline { controls, focus: Some(focus), entry: Some(1), ..Outline::default() }
    }

    #[test]
    fn each_key_moves_the_focus_as_in_an_installer() {
        for (shape, from, command, to) in [
            ("0120120bb", 1, Down, Some(4)),
            ("0120120bb", 4, Down, Some(6)),
            ("0120120bb", 5, Up, Some(2)),
            ("0120120bb", 6, Down, Some(7)),
            ("0120120bb", 8, Up, Some(6)),
            ("0120120bb", 8, Next, Some(0)),
            ("0120120bb", 1, Up, None),
            ("eeebb", 1, Next, Some(3)),
            ("eeebb", 3, Previous, Some(1)),
            ("eeebb", 4, Up, Some(1)),
            ("eeebb", 1, Last, Some(2)),
            ("eeebb", 4, First, Some(3)),
            ("eeebb", 1, Right, Some(3)),
            ("eeebb", 1, Left, Some(3)),
            ("eeebb", 3, Left, None),
            ("eee", 1, Next, Some(2)),
            ("eee", 2, Down, None),
            ("bbb", 1, Up, Some(0)),
            ("bbb", 1, Down, Some(2)),
        ] {
            assert_eq!(outline(shape, from).target(command), to, "{shape} {from} {command:?}");
        }
    }
}
