//! The machines of the Access step, each with its host key and its login.

use std::net::IpAddr;

use itertools::Itertools;

use super::keys::HostKeyState;
use crate::{
    cluster::Address,
    runtime::ssh::prompt::PresentedHostKey,
    ui::screen::wizard::{Answers, answers::nodes::LoginResult},
};

#[derive(Clone, Debug)]
pub(crate) struct Row<'a> {
    /// The machine as the user has named it, or the SSH host name of a jump host.
    pub(crate) name: String,
    /// `None` for a jump host.
    pub(crate) address: Option<Address>,
    /// The host key, once it has been seen.
    pub(crate) key: Option<&'a HostKeyState>,
    pub(crate) login: Option<&'a LoginResult>,
    pub(crate) is_behind_jump_host: bool,
}

impl Row<'_> {
    pub(crate) fn is_pending(&self) -> bool {
        self.login == Some(&LoginResult::Pending)
    }

    pub(crate) fn is_logged_in(&self) -> bool {
        matches!(self.login, Some(LoginResult::LoggedIn { .. }))
    }

    /// Whether the machine has not shown its host key, but still may.
    pub(crate) fn is_connecting(&self) -> bool {
        self.is_pending() && self.key.is_none()
    }

    /// Whether the password waits for this machine's host key. Behind another member, the machine
    /// cannot show it before that member has got the password.
    pub(crate) fn delays_password(&self, answers: &Answers) -> bool {
        let route = self.address.and_then(|address| answers.nodes.route(address));
        let hops = route.map_or(0, |route| route.via.len());
        self.is_connecting()
            && hops <= rows(answers).iter().filter(|row| row.address.is_none()).count()
    }

    /// Whether the machine has answered, but the login has failed.
    pub(crate) fn is_refused(&self) -> bool {
        let Some(LoginResult::Failed { stage, .. }) = self.login else { return false };
        !stage.is_before_host_key() || self.key.is_some()
    }
}

/// Jump hosts first, then the members.
pub(crate) fn rows(answers: &Answers) -> Vec<Row<'_>> {
    let nodes = &answers.nodes;
    let addresses = addresses(answers);
    let keys = answers.access.keys.values();
    let keys: Vec<_> =
        keys.map(|key| (member_of(answers, &addresses, &key.presented), key)).collect();

    let jump_hosts = keys.iter().filter(|(member, _)| member.is_none()).map(|(_, key)| Row {
        name: key.presented.host.clone(),
        address: None,
        key: Some(key),
        login: None,
        is_behind_jump_host: false,
    });
    let members = addresses.iter().map(|&address| Row {
        name: nodes.label(address),
        address: Some(address),
        key: keys.iter().find(|(member, _)| *member == Some(address)).map(|(_, key)| *key),
        login: nodes.logins.get(&address),
        is_behind_jump_host: nodes.route(address).is_some_and(|route| !route.via.is_empty()),
    });
    jump_hosts.chain(members).collect()
}

/// The [`Row::name`] of the machine that ssh knows as `host`.
pub(crate) fn host_label(answers: &Answers, host: &str) -> String {
    let member = find_member(answers, &addresses(answers), host, None);
    member.map_or_else(|| host.to_owned(), |address| answers.nodes.label(address))
}

fn addresses(answers: &Answers) -> Vec<Address> {
    answers.nodes.valid_members().into_iter().map(|(_, address)| address).collect()
}

/// The member that showed the key; `None` for a jump host.
fn member_of(
    answers: &Answers,
    members: &[Address],
    presented: &PresentedHostKey,
) -> Option<Address> {
    let key_name = |address: &Address| answers.nodes.route(*address)?.key_name.as_ref();
    // Machines can share a host, and differ only in the port.
    members.iter().copied().find(|address| key_name(address) == Some(&presented.host)).or_else(
        || {
            let member =
                find_member(answers, members, strip_port(&presented.host), presented.address);
            member.filter(|address| key_name(address).is_none())
        },
    )
}

/// The only member that ssh knows by this name or address.
fn find_member(
    answers: &Answers,
    members: &[Address],
    host: &str,
    address_seen: Option<IpAddr>,
) -> Option<Address> {
    let is_match = |address: &Address| {
        let route = answers.nodes.route(*address);
        let target = route.and_then(|route| route.target.as_deref().or(route.host.as_deref()));
        address_seen == Some(address.ip())
            || host.parse() == Ok(address.ip())
            || target.is_some_and(|target| target.eq_ignore_ascii_case(host))
    };
    members.iter().copied().filter(is_match).exactly_one().ok()
}

/// The host without port and brackets.
pub(super) fn strip_port(host: &str) -> &str {
    let inner = host.strip_prefix('[').and_then(|rest| rest.split_once(']'));
    inner.map_or(host, |(inner, _)| inner)
}
