//! State of the wizard's Nodes page, which lists the machines. Each is looked up and tried as soon
//! as its line is entered.

mod edit;
pub(crate) mod login;
mod names;
mod row;
pub(crate) mod silent;

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

pub(crate) use self::{
    edit::address_list,
    login::{on_route_resolved, retry_logins, start_logins},
    names::{learn_host_name, suggest_cluster_name},
};
pub use self::{
    login::{LoginResult, LoginStage, SshRoute},
    row::{Row, RowId, SavedRow},
};
use self::{row::Lookup, silent::Silence};
use crate::{
    cluster::{
        Address, MemberName,
        address::{AddressError, stray_loopback},
        fault_tolerance, quorum,
    },
    logic::machine_list::{EntryError, Machine, Part, SshTarget, is_neutral_name},
    ui::screen::{
        frame::Destination,
        wizard::{Answers, Effect},
    },
};

/// The rows, and the results of trying to log in.
#[derive(Clone, Debug)]
pub struct State {
    /// The last one is always blank, for the next machine.
    rows: Vec<Row>,
    last_id: RowId,
    /// Login results by address, because a login can change the member's name.
    pub logins: BTreeMap<Address, LoginResult>,
    /// The addresses that the last list skipped or chose between.
    pub notes: Vec<String>,
    /// The user has asked to continue while a name was being looked up.
    pub(crate) is_waiting: bool,
    /// A row has changed while its login was running.
    has_outdated_login: bool,
    silence: Silence,
}

impl Default for State {
    fn default() -> Self {
        Self {
            rows: vec![Row::blank(RowId::default())],
            last_id: RowId::default(),
            logins: BTreeMap::new(),
            notes: Vec::new(),
            is_waiting: false,
            has_outdated_login: false,
            silence: Silence::default(),
        }
    }
}

impl State {
    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    /// The rows that have a line, even a wrong one.
    pub fn filled_rows(&self) -> impl Iterator<Item = &Row> + Clone {
        self.rows.iter().filter(|row| !row.is_blank())
    }

    pub(crate) fn row(&self, id: RowId) -> Option<&Row> {
        self.rows.iter().find(|row| row.id == id)
    }

    pub(crate) fn row_mut(&mut self, id: RowId) -> Option<&mut Row> {
        self.rows.iter_mut().find(|row| row.id == id)
    }

    pub(crate) fn row_at(&self, address: Address) -> Option<&Row> {
        self.rows.iter().find(|row| row.address() == Some(address))
    }

    /// The members, if every row is valid.
    ///
    /// # Errors
    /// A sentence about the first row that is wrong or incomplete.
    pub fn members(&self) -> Result<Vec<(MemberName, Address)>, String> {
        if let Some((_, problem)) = self.first_problem() {
            return Err(problem.message);
        }
        if let Some(row) = self.filled_rows().find(|row| row.address().is_none()) {
            return Err(format!("Looking up {}.", row.label()));
        }

        let members = self.valid_members();
        if members.is_empty() { Err("Type a machine first.".to_owned()) } else { Ok(members) }
    }

    pub fn valid_members(&self) -> Vec<(MemberName, Address)> {
        let mut names = self.names();
        self.rows.iter().filter_map(|row| Some((names.remove(&row.id)?, row.address()?))).collect()
    }

    pub(crate) fn first_problem(&self) -> Option<(RowId, EntryError)> {
        self.rows.iter().find_map(|row| Some((row.id, self.problem(row)?)))
    }

    /// What the user has to correct in the row. A failed login is not such a problem.
    pub(crate) fn problem(&self, row: &Row) -> Option<EntryError> {
        if let Some(problem) = row.problem() {
            return Some(problem);
        }

        let above = || self.filled_rows().take_while(|other| other.id != row.id);
        if let Some(name) = row.given_name()
            && above().any(|other| other.given_name().as_ref() == Some(&name))
        {
            let message = format!("Another machine is named {name}. Each needs its own name.");
            return Some(EntryError::new(Part::Name, message));
        }

        let address = row.address()?;
        let message = if above().any(|other| other.address() == Some(address)) {
            format!("Another machine has the address {address}. Each needs its own.")
        } else if stray_loopback(self.rows.iter().filter_map(Row::address)) == Some(address) {
            format!("The address {}.", AddressError::NotCallable(address.ip()))
        } else {
            return None;
        };
        let part = if row.entry.address.is_empty() { Part::Line } else { Part::Address };
        Some(EntryError::new(part, message))
    }

    /// The name or the address that the row has unless the user types one, once that is known.
    pub(crate) fn default_text(&self, row: &Row, part: Part) -> Option<String> {
        let address = row.address();
        let login = address.and_then(|address| self.logins.get(&address));
        let is_final = matches!(login, Some(LoginResult::LoggedIn { .. }));
        match part {
            Part::Line => None,
            Part::Name => {
                let name = self.names().remove(&row.id)?;
                (is_final || !is_neutral_name(&name)).then(|| name.to_string())
            }
            Part::Address => address.map(String::from),
        }
    }

    /// What the user calls the machine: its given name, or else its host.
    pub fn label(&self, address: Address) -> String {
        self.row_at(address).map_or_else(|| address.to_string(), Row::label)
    }

    pub fn route(&self, address: Address) -> Option<&SshRoute> {
        self.row_at(address)?.route()
    }

    pub fn set_route(&mut self, address: Address, route: SshRoute) {
        if let Some(row) = self.rows.iter_mut().find(|row| row.address() == Some(address)) {
            row.lookup = Lookup::Done(Box::new(route));
        }
    }

    pub fn routes(&self) -> impl Iterator<Item = &SshRoute> {
        self.rows.iter().filter_map(Row::route)
    }

    /// The SSH destination and settings for the cluster file, as far as they are the member's own.
    pub(crate) fn ssh_target(&self, name: &MemberName, cluster_user: &str) -> SshTarget {
        let id = self.names().into_iter().find(|(_, other)| other == name).map(|(id, _)| id);
        let mut target = id.and_then(|id| self.row(id)?.ssh_target()).unwrap_or_default();
        target.login.user.take_if(|user| user == cluster_user);
        target
    }

    fn machines(&self) -> impl Iterator<Item = &Machine> {
        self.rows.iter().filter_map(Row::machine)
    }

    /// The SSH users that rows name for themselves.
    pub fn users(&self) -> BTreeSet<String> {
        self.machines().filter_map(|machine| machine.login.user.clone()).collect()
    }

    /// Whether every row names its SSH user.
    pub(crate) fn has_all_users(&self) -> bool {
        self.machines().all(|machine| machine.login.user.is_some())
    }

    /// The SSH user, if every row names the same one.
    fn shared_user(&self) -> Option<String> {
        self.machines().map(|machine| machine.login.user.clone()).all_equal_value().ok()?
    }
}

/// Accepts the text in a field, if the user has changed it.
pub(crate) fn accept(answers: &mut Answers, id: RowId, part: Part) {
    if answers.nodes.row(id).is_some_and(Row::is_edited) {
        answers.nodes.accept(id, part);
        suggest_cluster_name(answers);
    }
}

/// Opens the next page if the rows are valid. If a name is still being looked up, its result does.
/// A user that all rows name becomes the user of the cluster.
pub(crate) fn submit(answers: &mut Answers) -> Vec<Effect> {
    let nodes = &mut answers.nodes;
    nodes.is_waiting =
        nodes.first_problem().is_none() && nodes.filled_rows().any(|row| row.address().is_none());
    if nodes.members().is_err() {
        return Vec::new();
    }

    if let Some(user) = nodes.shared_user() {
        answers.access.set_user(&user);
    }
    vec![Effect::Open(Destination::Next)]
}

/// How many members can fail, and whether another number would be better.
pub fn describe_tolerance(members: usize) -> String {
    let needed = quorum(members);
    let tolerance = fault_tolerance(members);
    match members {
        0 => "no members yet".to_owned(),
        1 => "none can fail; three, five or seven are better".to_owned(),
        2 => "both needed, none can fail: worse than one".to_owned(),
        n if n % 2 == 0 => {
            format!("{needed} needed, {tolerance} can fail: no better than {}", n - 1)
        }
        n if n > 7 => {
            format!("{needed} needed, {tolerance} can fail; more than seven only make it slower")
        }
        _ => format!("{needed} needed, {tolerance} can fail"),
    }
}
