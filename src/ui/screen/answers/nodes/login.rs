//! Trying to log in to each row's machine: the SSH route and the result.

use std::net::IpAddr;

use super::{
    SshTarget, State,
    rows::{COLUMNS, RowError, member, rows},
};
use crate::{
    cluster::{Address, Cluster, Login, Member, MemberName, TlsPaths, file::DATA_DIR},
    logic::survey::Facts,
    runtime::ssh::connect::{AuthMethod, RootAccess},
    ui::screen::{Context, Effect, Job, LoginRequest, input::old_form::Field},
};

/// How ssh reaches a host, according to the user's own configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SshRoute {
    /// The host name to give to ssh, if not the address.
    pub host: Option<String>,
    /// The settings that ssh gets besides that name.
    pub login: Login,
    /// The machine's name in `known_hosts`, if that is not just its address.
    pub key_name: Option<String>,
    /// The address the name resolves to, if this computer knows it.
    pub address: Option<Address>,
    /// Jump hosts.
    pub via: Vec<String>,
    /// The name or address that ssh finally connects to.
    pub target: Option<String>,
}

impl SshRoute {
    fn unresolved(target: &SshTarget) -> Self {
        Self { host: target.host.clone(), login: target.login.clone(), ..Self::default() }
    }
}

/// The result of trying to log in to a node.
#[derive(Clone, Debug, PartialEq)]
pub enum LoginResult {
    Pending,
    LoggedIn {
        user: String,
        /// How the login was authenticated.
        auth_method: AuthMethod,
        /// How to become root, for example `sudo`.
        root: RootAccess,
        /// `None` if the time may include waiting for the user.
        took_ms: Option<u64>,
        /// The survey, if it worked.
        facts: Option<Box<Facts>>,
        /// The source address of the SSH connection, as the node sees it. Only read on a node with
        /// a firewall.
        caller: Option<IpAddr>,
    },

    Failed {
        stage: LoginStage,
        /// The error, as a lower-case clause.
        reason: String,
    },
}

/// What can stop a login on its way to root, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LoginStage {
    /// Nothing answers, or it is not an SSH server.
    Connect,
    /// The host key is not known yet.
    NewKey,
    /// The host key differs from the known one.
    ChangedKey,
    /// The login was refused.
    Login,
    /// Logged in, but cannot become root.
    Root,
}

/// The cluster so far: the valid rows, and the answers from the other pages.
fn draft_cluster(cx: &Context) -> Option<Cluster> {
    let form = &cx.answers.nodes.form;
    let data = cx.answers.etcd.data_dir();
    let member = |row| {
        let (name, address) = member(form, row).ok()?;
        Some(Member { name, address, login: Login::default(), ssh_host: None })
    };
    Some(Cluster {
        name: "sketch".parse().ok()?,
        token: "sketch".parse().ok()?,
        login: cx.answers.access.login(),
        tls: TlsPaths { ca: "".into(), cert: "".into(), key: "".into() },
        data_dir: if data.starts_with('/') { data } else { DATA_DIR }.into(),
        members: (0..rows(form)).filter_map(member).collect(),
    })
}

/// Repeats every login and survey that is not still running.
pub(crate) fn retry_logins(cx: &mut Context) -> Vec<Effect> {
    cx.answers.nodes.logins.retain(|_, login| *login == LoginResult::Pending);
    cx.answers.nodes.routes.clear();
    start_logins(cx)
}

/// Tries every row not tried yet. If a row has only a name, looks for its address in ssh's
/// configuration.
pub(crate) fn start_logins(cx: &mut Context) -> Vec<Effect> {
    let Some(cluster) = draft_cluster(cx) else { return Vec::new() };
    let State { form, logins, routes, aliases, targets, .. } = &mut cx.answers.nodes;
    let mut effects = Vec::new();
    for row in 0..rows(form) {
        let (name, address) = match member(form, row) {
            Ok((name, address)) if !logins.contains_key(&address) => (name, Some(address)),
            Err(RowError::Empty) => match form.text(row * COLUMNS).parse::<MemberName>() {
                Ok(name) if !routes.contains_key(&name) => (name, None),
                _ => continue,
            },
            _ => continue,
        };

        let target = targets.get(name.as_str()).cloned().unwrap_or_default();
        match address {
            Some(address) => drop(logins.insert(address, LoginResult::Pending)),
            None => drop(routes.insert(name.clone(), SshRoute::unresolved(&target))),
        }

        let alias = aliases.get(&name).map_or(name.as_str(), String::as_str).to_owned();
        effects.push(Effect::Job(Job::TryLogin(LoginRequest {
            name,
            alias,
            target: Box::new(target),
            address,
            cluster: Box::new(cluster.clone()),
        })));
    }
    effects
}

/// Stores the SSH route to a member, and fills in its address if the row has none yet.
pub(crate) fn on_route_resolved(
    cx: &mut Context,
    name: MemberName,
    route: SshRoute,
) -> Vec<Effect> {
    let form = &mut cx.answers.nodes.form;
    let row = (0..rows(form)).find(|row| form.text(row * COLUMNS) == name.as_str());
    if let (Some(row), Some(address)) = (row, route.address) {
        let index = row * COLUMNS + 1;
        let is_editing = form.editing() && form.focus == index;
        if !is_editing
            && form.text(index).is_empty()
            && let Some(field) = form.fields.get_mut(index)
        {
            *field = Field::new("address", &address.to_string());
            cx.answers.nodes.logins.entry(address).or_insert(LoginResult::Pending);
        }
    }
    cx.answers.nodes.routes.insert(name, route);
    Vec::new()
}
