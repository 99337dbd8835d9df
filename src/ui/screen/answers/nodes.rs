//! State of the wizard's Nodes page, which lists the members. Logins are tried while the user
//! types. If an address has an obvious typo, Enter corrects it.

mod address_list;
mod login;
mod paste;
mod rows;
mod ssh_target;
mod suggestions;

use std::collections::{BTreeMap, BTreeSet};

use self::rows::default_name;
pub(crate) use self::{
    address_list::{address_list, fill_rows},
    login::{on_route_resolved, retry_logins, start_logins},
    paste::{check_paste_size, parse_lists, split_user},
    rows::{is_untouched, remove_untouched, row, touched_rows},
    suggestions::{follow_own_names, move_misplaced_name},
};
pub use self::{
    login::{LoginResult, LoginStage, SshRoute},
    paste::{PastedMembers, parse_paste},
    rows::{COLUMNS, RowError, describe_tolerance, member, members, rows},
    ssh_target::SshTarget,
};
use crate::{
    cluster::{Address, MemberName},
    ui::screen::input::old_form::Form,
};

/// The rows, and the results of trying to log in.
#[derive(Clone, Debug)]
pub struct State {
    /// Two fields per row: name and address.
    pub form: Form,
    /// The SSH route to each member looked up so far.
    pub routes: BTreeMap<MemberName, SshRoute>,
    /// Pasted host aliases, to give to ssh instead of the member's name.
    pub aliases: BTreeMap<MemberName, String>,
    /// The typed or pasted way to log in, by the text of the row's name.
    pub targets: BTreeMap<String, SshTarget>,
    /// Login results by address, so that they stay right when rows move.
    pub logins: BTreeMap<Address, LoginResult>,
    /// The result of the last paste, in a sentence.
    pub paste_summary: Option<String>,
    /// The addresses that the last paste skipped or chose between.
    pub paste_notes: Vec<String>,
}

impl Default for State {
    fn default() -> Self {
        let row = |n: usize| row(&default_name(n), "");
        let form = Form::new(COLUMNS, (1..=5).flat_map(row).collect());
        Self {
            form,
            routes: BTreeMap::new(),
            aliases: BTreeMap::new(),
            targets: BTreeMap::new(),
            logins: BTreeMap::new(),
            paste_summary: None,
            paste_notes: Vec::new(),
        }
    }
}

impl State {
    /// The members, if every row is valid.
    ///
    /// # Errors
    /// A sentence about the first row that is wrong.
    pub fn members(&self) -> Result<Vec<(MemberName, Address)>, String> {
        members(&self.form)
    }

    pub fn valid_members(&self) -> Vec<(MemberName, Address)> {
        (0..rows(&self.form)).filter_map(|row| member(&self.form, row).ok()).collect()
    }

    fn name_at(&self, address: Address) -> Option<MemberName> {
        self.valid_members().into_iter().find(|member| member.1 == address).map(|member| member.0)
    }

    /// What the user calls the machine.
    pub fn label(&self, address: Address) -> String {
        self.name_at(address).map_or_else(|| address.to_string(), |name| name.to_string())
    }

    pub fn route(&self, address: Address) -> Option<&SshRoute> {
        self.routes.get(&self.name_at(address)?)
    }

    pub fn set_route(&mut self, address: Address, route: SshRoute) {
        self.routes.extend(self.name_at(address).map(|name| (name, route)));
    }

    pub fn routes(&self) -> impl Iterator<Item = &SshRoute> {
        self.routes.values()
    }

    /// The SSH users that rows name for themselves.
    pub fn users(&self) -> BTreeSet<String> {
        self.targets.values().filter_map(|target| target.login.user.clone()).collect()
    }

    pub fn clear_users(&mut self) {
        for target in self.targets.values_mut() {
            target.login.user = None;
        }
        self.targets.retain(|_, target| !target.is_empty());
    }

    /// Lets every login and every unfinished lookup start again, after they were canceled.
    pub fn forget_logins(&mut self) {
        self.logins.clear();
        self.routes.retain(|_, route| route.target.is_some());
    }

    /// The SSH destination and settings for the cluster file.
    pub(crate) fn ssh_target(&self, name: &MemberName) -> SshTarget {
        match self.routes.get(name) {
            Some(SshRoute { host, login, .. }) => {
                SshTarget { host: host.clone(), login: login.clone() }
            }
            None => self.targets.get(name.as_str()).cloned().unwrap_or_default(),
        }
    }
}
