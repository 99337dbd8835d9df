//! State of the wizard's Nodes page, which lists the members. Logins are tried while the user
//! types. If an address has an obvious typo, Enter corrects it.

mod address_list;
mod login;
mod paste;
mod rows;
mod ssh_target;
mod suggestions;

use std::collections::BTreeMap;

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
    /// While the cluster has this name, the user has not chosen one.
    suggested_cluster_name: String,
}

impl Default for State {
    fn default() -> Self {
        let row = |n: usize| row(&default_name(n), "");
        let form = Form::new(COLUMNS, (1..=5).flat_map(row).collect());
        Self {
            suggested_cluster_name: suggestions::cluster_name(&form),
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
