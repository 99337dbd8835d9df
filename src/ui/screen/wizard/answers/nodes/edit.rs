//! Changes the rows. Errors are sentences, and leave the rows as they were.

use super::{LoginResult, Row, RowId, SavedRow, State, row::Lookup};
use crate::{
    base::words::count,
    cluster::Address,
    logic::machine_list::{self, Entry, EntryError, MAX_MACHINES, MachineList, Part},
    ui::screen::frame::addresses,
};

impl State {
    pub(crate) fn restore(saved: impl Iterator<Item = SavedRow>) -> Self {
        let mut state = Self::default();
        for SavedRow { entry, found_address, host_name } in saved {
            let mut row = Row::new(state.new_id(), entry);
            (row.found_address, row.host_name) = (found_address, host_name);
            state.rows.insert(state.rows.len() - 1, row);
        }
        state
    }

    /// The blank row at the end.
    pub(crate) fn last_row(&self) -> RowId {
        self.rows.last().map_or_default(|row| row.id)
    }

    /// Accepts the text in a field, where a line or an address can be a list. A mistake stays in
    /// its row, as the row's problem.
    pub(super) fn accept(&mut self, id: RowId, part: Part) {
        let Some(mut typed) = self.row(id).map(Row::typed) else { return };
        // A name, Tab and an address mean the same as when they are pasted.
        if typed.address.is_empty() && typed.name.parse::<Address>().is_ok() {
            typed.address = std::mem::take(&mut typed.name);
        }

        // Tab between three addresses, on the only machine's row, lists three machines.
        let is_list = self.filled_rows().count() == 1
            && typed.line.parse::<Address>().is_ok()
            && typed.address.trim().contains(' ')
            && address_list(&typed.address).is_some();
        if is_list && let Some(row) = self.row_mut(id) {
            row.field_mut(Part::Address).set("");
            typed.line = format!("{} {}", typed.line, std::mem::take(&mut typed.address));
        }

        let result = if (part == Part::Line || is_list) && !typed.line.is_empty() {
            machine_list::parse(&typed.line)
                .map_err(String::from)
                .and_then(|list| self.insert(id, list))
        } else if let Some(addresses) = address_list(&typed.address) {
            self.fill_addresses(id, &addresses)
        } else {
            return self.replace(id, typed);
        };

        if let Err(message) = result {
            self.replace(id, typed);
            if let Some(row) = self.row_mut(id) {
                row.machine = Err(EntryError::new(part, message));
            }
        }
    }

    /// Puts the list in the place of row `id`. A single machine keeps that row's name and address,
    /// unless it has its own. Of a longer list, the machines that have a row already are left out.
    pub(crate) fn insert(&mut self, id: RowId, list: MachineList) -> Result<(), String> {
        let MachineList { mut entries, notes } = list;
        let Some(index) = self.rows.iter().position(|row| row.id == id) else { return Ok(()) };
        let others = self.filled_rows().filter(|row| row.id != id);
        if let [entry] = entries.as_mut_slice() {
            let before = &self.rows[index].entry;
            for (text, old) in
                [(&mut entry.name, &before.name), (&mut entry.address, &before.address)]
            {
                if text.is_empty() {
                    text.clone_from(old);
                }
            }
        } else {
            entries.retain(|entry| others.clone().all(|row| row.entry != *entry));
        }

        let total = others.count() + entries.len();
        if total > MAX_MACHINES {
            return Err(format!("That makes {total} machines; the limit is {MAX_MACHINES}."));
        }
        if entries.len() > 1 || !notes.is_empty() {
            self.notes = notes;
        }

        // The row keeps the last machine, so that Enter moves on from there.
        self.replace(id, entries.pop().unwrap_or_default());
        let rows: Vec<_> =
            entries.into_iter().map(|entry| Row::new(self.new_id(), entry)).collect();
        self.rows.splice(index..index, rows);
        Ok(())
    }

    /// Gives the addresses to row `id`, and to the rows below it that have no typed address.
    fn fill_addresses(&mut self, id: RowId, addresses: &[String]) -> Result<(), String> {
        let below = self.filled_rows().skip_while(|row| row.id != id);
        let open = below.filter(|row| row.id == id || row.entry.address.is_empty());
        let open: Vec<_> = open.map(|row| (row.id, row.entry.clone())).collect();
        if addresses.len() > open.len() {
            return Err(format!(
                "These are {} addresses for {}.",
                addresses.len(),
                count(open.len(), "machine")
            ));
        }

        for ((id, entry), address) in open.into_iter().zip(addresses) {
            self.replace(id, Entry { address: address.clone(), ..entry });
        }
        Ok(())
    }

    /// Drops the blank rows, except `kept` and the last one. A blank row with a name or an address
    /// stays too, so that typing its line again undoes the removal.
    pub(crate) fn drop_blank_rows(&mut self, kept: Option<RowId>) {
        let last = self.last_row();
        self.rows.retain(|row| {
            row.id == last || Some(row.id) == kept || row.typed() != Entry::default()
        });
    }

    /// Removes the `user@` of each line, because the user has chosen another for all machines.
    pub fn clear_users(&mut self) {
        for row in &mut self.rows {
            if let Some(line) = row.entry.line_without_user() {
                *row = row.edited(Entry { line, ..row.entry.clone() });
            }
        }
    }

    /// Also forgets the row's login.
    fn replace(&mut self, id: RowId, entry: Entry) {
        let Some(row) = self.rows.iter_mut().find(|row| row.id == id) else { return };
        let login = row.address().and_then(|address| self.logins.remove(&address));
        self.has_outdated_login |=
            matches!(row.lookup, Lookup::Running) || login == Some(LoginResult::Pending);
        *row = row.edited(entry);

        if !self.rows.last().is_some_and(Row::is_blank) {
            let id = self.new_id();
            self.rows.push(Row::blank(id));
        }
    }

    fn new_id(&mut self) -> RowId {
        self.last_id.0 += 1;
        self.last_id
    }
}

/// The addresses in `text`, if it has several and nothing else.
pub(crate) fn address_list(text: &str) -> Option<Vec<String>> {
    let items = addresses::expand(text);
    (items.len() > 1 && items.iter().all(|item| item.parse::<Address>().is_ok())).then_some(items)
}
