//! Trying to log in to each row's machine: the SSH route and the result.

use std::net::IpAddr;

use super::{Row, RowId, State, row::Lookup};
use crate::{
    cluster::{Address, Cluster, Login, Member, TlsPaths, file::DATA_DIR},
    logic::{machine_list::Machine, survey::Facts},
    runtime::ssh::connect::{AuthMethod, RootAccess},
    ui::screen::{
        frame::{Context, PageId},
        wizard::{Answers, Effect, WizardJob, jobs::LoginRequest},
    },
};

/// How ssh reaches a host, according to the user's own configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SshRoute {
    /// The host name to give to ssh, if not the address.
    pub host: Option<String>,
    /// The settings that ssh gets besides that name.
    pub login: Login,
    /// The machine's name in `known_hosts`.
    pub key_name: Option<String>,
    /// The address the name resolves to, if this computer knows it.
    pub address: Option<Address>,
    /// Jump hosts.
    pub via: Vec<String>,
    pub has_proxy_command: bool,
    /// The name or address that ssh finally connects to.
    pub target: Option<String>,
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
    /// Nothing answers, or the connection breaks.
    Connect,
    /// The connection fails for a reason that waiting does not change, such as a wrong SSH option.
    Unusable,
    /// The host key is not known yet.
    NewKey,
    /// The host key differs from the known one.
    ChangedKey,
    /// The login was refused.
    Login,
    /// Logged in, but cannot become root.
    Root,
}

impl LoginStage {
    pub(crate) fn is_before_host_key(self) -> bool {
        self < Self::NewKey
    }
}

/// The cluster so far: the valid rows, and the answers from the other pages.
fn draft_cluster(answers: &Answers) -> Option<Cluster> {
    let data = answers.etcd.data_dir();
    let members = answers.nodes.valid_members().into_iter();
    let members = members.map(|(name, address)| Member::new(name, address)).collect();
    let tls = TlsPaths { ca: "".into(), cert: "".into(), key: "".into() };
    Some(Cluster {
        login: answers.access.login(),
        data_dir: if data.starts_with('/') { data } else { DATA_DIR }.into(),
        ..Cluster::new("sketch".parse().ok()?, "sketch".parse().ok()?, tls, members)
    })
}

impl State {
    /// Lets every login start again, after they were canceled.
    pub fn forget_logins(&mut self) {
        self.logins.clear();
        self.forget_running();
    }

    fn forget_running(&mut self) {
        self.silence.forget_retries();
        self.logins.retain(|_, login| *login != LoginResult::Pending);
        for row in self.rows.iter_mut().filter(|row| matches!(row.lookup, Lookup::Running)) {
            row.lookup = Lookup::NotStarted;
        }
    }

    /// Why the row's machine does not answer, as a lower-case clause.
    pub(crate) fn connect_error(&self, row: &Row) -> Option<&str> {
        match self.logins.get(&row.address()?)? {
            LoginResult::Failed { stage, reason } if stage.is_before_host_key() => Some(reason),
            _ => None,
        }
    }

    /// Lets the row be tried again if its machine was not found, or did not answer.
    pub(crate) fn forget_failure(&mut self, id: RowId) {
        let has_failed = self.row(id).is_some_and(|row| {
            self.connect_error(row).is_some() || (row.route().is_some() && row.address().is_none())
        });
        if has_failed && let Some(row) = self.row_mut(id) {
            row.lookup = Lookup::NotStarted;
        }
    }
}

/// Repeats every login and survey that is not still running.
pub(crate) fn retry_logins(answers: &mut Answers) -> Vec<Effect> {
    answers.nodes.logins.retain(|_, login| *login == LoginResult::Pending);
    start_logins(answers)
}

/// `None` for a row that is blank, or has a mistake.
pub(super) fn request_for(answers: &Answers, row: &Row) -> Option<LoginRequest> {
    let machine = row.machine().filter(|_| answers.nodes.problem(row).is_none())?;
    Some(LoginRequest {
        name: answers.nodes.names().remove(&row.id)?,
        machine: Box::new(machine.clone()),
        address: row.address(),
        cluster: Box::new(draft_cluster(answers)?),
    })
}

/// Looks up and tries every valid row that has not been tried yet.
pub(crate) fn start_logins(answers: &mut Answers) -> Vec<Effect> {
    let mut effects = Vec::new();

    // The timeout of a mistyped port must not replace the result for the corrected one.
    if std::mem::take(&mut answers.nodes.has_outdated_login) {
        effects.push(Effect::CancelLogins);
        answers.nodes.forget_running();
    }

    for index in 0..answers.nodes.rows.len() {
        let row = &answers.nodes.rows[index];
        let address = row.address();
        let is_due = matches!(row.lookup, Lookup::NotStarted)
            || address.is_some_and(|address| !answers.nodes.logins.contains_key(&address));
        let Some(request) = is_due.then(|| request_for(answers, row)).flatten() else { continue };
        effects.push(Effect::Job(WizardJob::TryLogin(request)));

        let nodes = &mut answers.nodes;
        if nodes.rows[index].route().is_none() {
            nodes.rows[index].lookup = Lookup::Running;
        }
        if let Some(address) = address {
            nodes.logins.insert(address, LoginResult::Pending);
            nodes.silence.forget_retry(address);
        }
    }
    effects
}

/// Stores the route in the row that still has this machine, and continues if the user waits for it.
pub(crate) fn on_route_resolved(
    cx: &Context,
    answers: &mut Answers,
    machine: &Machine,
    route: &SshRoute,
) -> Vec<Effect> {
    let nodes = &mut answers.nodes;
    for row in nodes.rows.iter_mut().filter(|row| row.machine() == Some(machine)) {
        row.lookup = Lookup::Done(Box::new(route.clone()));
        let Some(address) = route.address.filter(|_| machine.address.is_none()) else { continue };
        if let Some(before) = row.found_address.replace(address).filter(|before| *before != address)
        {
            nodes.logins.remove(&before);
        }
        nodes.logins.entry(address).or_insert(LoginResult::Pending);
    }

    if nodes.is_waiting && cx.page == PageId::NODES { super::submit(answers) } else { Vec::new() }
}
