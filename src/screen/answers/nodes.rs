//! Page 2: the members. Logins are tried while you type. If an address has an obvious typo, Enter
//! corrects it.

mod login;
mod paste;
mod rows;

use std::collections::BTreeMap;

use self::rows::proposed;
pub use self::{
    login::{Gate, SshRoute, Tried},
    paste::{Pasted, read_pasted},
    rows::{COLUMNS, Wrong, count, member, members, rows},
};
pub(crate) use self::{
    login::{found, try_again, try_rows},
    paste::with_user,
    rows::row,
};
use crate::{
    cluster::{Address, MemberName},
    screen::input::form::Form,
};

/// The rows, and the results of trying to log in.
#[derive(Clone, Debug)]
pub struct State {
    /// Two fields per row: name and address.
    pub form: Form,
    /// The SSH route to each member looked up so far.
    pub ways: BTreeMap<MemberName, SshRoute>,
    /// Pasted host aliases, to give to ssh instead of the member's name.
    pub aliases: BTreeMap<MemberName, String>,
    /// Login results by address, so that they stay right when rows move.
    pub tried: BTreeMap<Address, Tried>,
    /// What the last paste contained, in a sentence.
    pub pasted: Option<String>,
}

impl Default for State {
    fn default() -> Self {
        let row = |n: usize| row(&proposed(n), "");
        Self {
            form: Form::new(COLUMNS, (1..=5).flat_map(row).collect()),
            ways: BTreeMap::new(),
            aliases: BTreeMap::new(),
            tried: BTreeMap::new(),
            pasted: None,
        }
    }
}
