//! A row of the Nodes page: what the user has entered, and what was found out about it.

use serde::{Deserialize, Serialize};

use super::SshRoute;
use crate::{
    cluster::{Address, MemberName},
    logic::machine_list::{Entry, EntryError, Machine, Part, SshTarget},
    ui::screen::kit::Field,
};

/// Stays with a row while others come and go.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RowId(pub(super) usize);

#[derive(Clone, Debug)]
pub(super) enum Lookup {
    NotStarted,
    Running,
    Done(Box<SshRoute>),
}

#[derive(Clone, Debug)]
pub struct Row {
    pub id: RowId,
    /// The accepted texts. A field differs from its text while the user types in it.
    pub entry: Entry,
    line: Field,
    name: Field,
    address: Field,
    pub(super) machine: Result<Machine, EntryError>,
    pub(super) lookup: Lookup,
    /// The result of the last lookup that had one.
    pub(super) found_address: Option<Address>,
    /// The machine's own name, once a login has shown it.
    pub(super) host_name: Option<MemberName>,
}

/// A part of a saved draft: add fields, but never rename them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SavedRow {
    #[serde(flatten)]
    pub entry: Entry,
    pub found_address: Option<Address>,
    pub host_name: Option<MemberName>,
}

impl Row {
    pub(super) fn new(id: RowId, entry: Entry) -> Self {
        Self {
            id,
            line: Field::new(&entry.line),
            name: Field::new(&entry.name),
            address: Field::new(&entry.address),
            machine: entry.machine(),
            entry,
            lookup: Lookup::NotStarted,
            found_address: None,
            host_name: None,
        }
    }

    pub(super) fn blank(id: RowId) -> Self {
        Self::new(id, Entry::default())
    }

    /// The row with other texts. It keeps what was found out, if they lead to the same SSH server.
    pub(super) fn edited(&self, entry: Entry) -> Self {
        let mut row = Self::new(self.id, entry);
        if row.is_blank() && self.line.is_empty() {
            // The field remembers the deleted text, for Ctrl-Y.
            row.line = self.line.clone();
        }

        let server =
            |row: &Self| row.machine().map(|machine| (machine.host.clone(), machine.login.port));
        if server(&row) != server(self) {
            return row;
        }
        Self { found_address: self.found_address, host_name: self.host_name.clone(), ..row }
    }

    pub(crate) fn is_blank(&self) -> bool {
        self.entry.line.is_empty()
    }

    /// Whether a field has text that is not accepted yet.
    pub(crate) fn is_edited(&self) -> bool {
        self.typed() != self.entry
    }

    /// Why a field has refused a key.
    pub(crate) fn typing_error(&self) -> Option<&String> {
        [&self.line, &self.name, &self.address].into_iter().find_map(|field| field.error.as_ref())
    }

    pub fn field(&self, part: Part) -> &Field {
        match part {
            Part::Line => &self.line,
            Part::Name => &self.name,
            Part::Address => &self.address,
        }
    }

    pub(crate) fn field_mut(&mut self, part: Part) -> &mut Field {
        match part {
            Part::Line => &mut self.line,
            Part::Name => &mut self.name,
            Part::Address => &mut self.address,
        }
    }

    /// The texts in the fields, without suggestions.
    pub(crate) fn typed(&self) -> Entry {
        let text = |field: &Field| if field.is_suggestion() { "" } else { field.text() }.to_owned();
        Entry { line: text(&self.line), name: text(&self.name), address: text(&self.address) }
    }

    /// `None` if nothing is typed. What was found out does not apply to a half-edited line.
    pub(crate) fn to_saved(&self) -> Option<SavedRow> {
        let entry = Some(self.typed()).filter(|entry| !entry.line.is_empty())?;
        if entry.line != self.entry.line {
            return Some(SavedRow { entry, ..SavedRow::default() });
        }
        Some(SavedRow {
            entry,
            found_address: self.found_address,
            host_name: self.host_name.clone(),
        })
    }

    pub fn machine(&self) -> Option<&Machine> {
        self.machine.as_ref().ok()
    }

    pub fn address(&self) -> Option<Address> {
        self.machine()?.address.or(self.found_address)
    }

    pub(crate) fn route(&self) -> Option<&SshRoute> {
        if let Lookup::Done(route) = &self.lookup { Some(route) } else { None }
    }

    /// A line that leads nowhere, beside a typed address, is a name too.
    pub(super) fn given_name(&self) -> Option<MemberName> {
        let machine = self.machine()?;
        let uses_address = self.route().is_some_and(|route| route.host.is_none());
        if uses_address { machine.suggested_name() } else { machine.name.clone() }
    }

    pub(crate) fn label(&self) -> String {
        match self.machine() {
            Some(Machine { name: Some(name), .. }) => name.to_string(),
            Some(machine) => machine.host.clone(),
            None => self.entry.line.clone(),
        }
    }

    pub(crate) fn ssh_target(&self) -> Option<SshTarget> {
        match self.route() {
            Some(route) => Some(SshTarget { host: route.host.clone(), login: route.login.clone() }),
            None => self.machine().map(Machine::ssh_target),
        }
    }

    /// A mistake in the texts, or the address that is missing for good.
    pub(super) fn problem(&self) -> Option<EntryError> {
        let machine = match &self.machine {
            _ if self.is_blank() || self.address().is_some() => return None,
            Ok(machine) => machine,
            Err(error) => return Some(error.clone()),
        };

        let host = &machine.host;
        let is_address = |host: &String| host.parse::<Address>().is_ok();
        if is_address(host) || self.route()?.target.as_ref().is_some_and(is_address) {
            let message = "This is a forwarded port. Type the address for the other members.";
            return Some(EntryError::new(Part::Address, message.to_owned()));
        }
        let message = format!(
            "DNS and your SSH config have no address for {host}. Correct the name, or type the \
             address after it."
        );
        Some(EntryError::new(Part::Line, message))
    }
}
