//! The logins of one command, or of one visit to the screen. Each stays open for all who need it,
//! and a refused one is not repeated in the background.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    path::PathBuf,
    sync::{Arc, Mutex, OnceLock, PoisonError},
    time::{Duration, Instant},
};

use ssh_key::PublicKey;
use tracing::debug;

use super::{
    Cancel,
    auth::Needs,
    connect::{AuthMethod, ConnectError, HostSpec},
    host_keys::shared::VerifiedKey,
    keys::KeyCache,
    login_history::{LAPSE_PAUSE, LoginHistory},
    passwords::Passwords,
    prompt::Attendance,
    session::SshSession,
    sudo::SudoError,
    turn::Turns,
};

/// How long a silent connection is awaited, before a new login is tried. That may be the only way
/// back, because this computer can have another address by now.
const OUTAGE_PATIENCE: Duration = Duration::from_secs(30);

/// Dropping it closes the connections that have no user.
#[derive(Default)]
pub struct LoginPool {
    pub(super) keys: KeyCache,
    pub(super) passwords: Passwords,
    history_folder: Option<PathBuf>,
    /// By SSH destination and port. A login that fails removes its entry.
    verified_keys: Mutex<BTreeMap<(String, Option<u16>), VerifiedKey>>,
    slots: Mutex<BTreeMap<String, Slot>>,
    pub(super) turns: Turns,
}

#[derive(Clone)]
pub(super) struct AuthenticatedSession {
    pub(super) session: SshSession,
    pub(super) user: String,
    /// `user@host:port`, after ssh's configuration has been applied.
    pub(super) destination: String,
    pub(super) auth_method: AuthMethod,
    pub(super) needs: Needs,
    pub(super) address: Option<SocketAddr>,
    pub(super) key: PublicKey,
    /// sudo reports each refusal to the administrator. A new group only counts in a new login.
    pub(super) sudo_refusal: Arc<OnceLock<SudoError>>,
}

pub(super) struct LoginRequest<'a> {
    /// The user, the server and the route to it.
    pub(super) route: String,
    /// The settings that choose the keys.
    pub(super) credentials: String,
    pub(super) host: &'a str,
    pub(super) attendance: Attendance,
    /// Sessions whose connections have no room.
    pub(super) crowded: &'a [SshSession],
    pub(super) cancel: &'a Cancel,
}

/// The logins to one server.
#[derive(Clone, Default)]
struct Slot {
    open: Vec<AuthenticatedSession>,
    /// What the last login took, unless one was refused since.
    needs: Option<Needs>,
    failure: Option<Failure>,
}

#[derive(Clone)]
struct Failure {
    error: ConnectError,
    attendance: Attendance,
    at: Instant,
}

impl Failure {
    /// Whether this is also the result of a request that was made at `asked_at`.
    fn answers(&self, attendance: Attendance, asked_at: Instant) -> bool {
        let is_transient = self.error.is_transient();
        if self.at >= asked_at {
            return is_transient || attendance <= self.attendance;
        }
        // A jump host has its own slot.
        let is_lasting = !is_transient && !matches!(self.error, ConnectError::Jump { .. });
        attendance == Attendance::Background && is_lasting && self.at.elapsed() < LAPSE_PAUSE
    }
}

impl LoginPool {
    /// `history_folder` keeps what later commands need to know about these logins.
    pub fn new(keys: KeyCache, history_folder: Option<PathBuf>) -> Self {
        Self { keys, history_folder, ..Self::default() }
    }

    /// The host key of the last login with `spec`, unless that login has failed.
    pub fn verified_key(&self, spec: &HostSpec) -> Option<VerifiedKey> {
        let keys = self.verified_keys.lock().unwrap_or_else(PoisonError::into_inner);
        keys.get(&(spec.host.clone(), spec.port)).cloned()
    }

    pub(super) fn set_verified_key(&self, spec: &HostSpec, key: Option<VerifiedKey>) {
        let mut keys = self.verified_keys.lock().unwrap_or_else(PoisonError::into_inner);
        let destination = (spec.host.clone(), spec.port);
        match key {
            Some(key) => keys.insert(destination, key),
            None => keys.remove(&destination),
        };
    }

    pub(super) fn sudo_history(&self, destination: &str) -> Option<LoginHistory> {
        Some(LoginHistory::read(self.history_folder.as_ref()?, &format!("sudo {destination}"), &[]))
    }

    /// Returns an open session, or else calls `log_in` with what the last login took.
    /// `keys_at_hand` identifies the keys that it would offer.
    pub(super) fn get(
        &self,
        request: &LoginRequest<'_>,
        keys_at_hand: impl FnOnce() -> Vec<u8>,
        log_in: impl FnOnce(Option<Needs>) -> Result<AuthenticatedSession, ConnectError>,
    ) -> Result<AuthenticatedSession, ConnectError> {
        let LoginRequest { attendance, cancel, .. } = *request;
        let asked_at = Instant::now();
        let name = format!("{} {}", request.route, request.credentials);
        let turn = self.turns.take(&name, cancel);
        if cancel.is_cancelled() {
            return Err(ConnectError::Cancelled);
        }
        if turn.is_none() {
            return Err(ConnectError::Local("the jump hosts form a loop".to_owned()));
        }

        let slots = || self.slots.lock().unwrap_or_else(PoisonError::into_inner);
        let mut slot = slots().get(&name).cloned().unwrap_or_default();
        if let Some(shared) = slot.share(request)? {
            debug!("an open connection is used");
            slots().remove(&name);
            // The others were opened during a fault, or while this one was full.
            slot.open.retain(|open| open.needs == Needs::User || !open.session.is_unused());
            slots().insert(name, slot);
            return Ok(shared);
        }
        if slot.awaits_end_of_outage(attendance) {
            return Err(ConnectError::Silent { host: request.host.to_owned() });
        }
        if let Some(failure) = slot.failure.take().filter(|f| f.answers(attendance, asked_at)) {
            debug!("the last login has failed, and is not repeated");
            return Err(failure.error);
        }

        let folder = self.history_folder.as_ref();
        let history =
            folder.map(|folder| LoginHistory::read(folder, &request.route, &keys_at_hand()));
        let is_optional = attendance == Attendance::Background;
        let works_alone = match slot.needs {
            Some(needs) => needs != Needs::User,
            None => history.as_ref().is_none_or(LoginHistory::allows_optional_login),
        };
        if is_optional && !works_alone {
            return Err(ConnectError::NeedsUser { host: request.host.to_owned() });
        }

        let has_empty_challenge = history.as_ref().is_some_and(LoginHistory::has_empty_challenge);
        let result = log_in(slot.needs.or(has_empty_challenge.then_some(Needs::EmptyChallenge)));
        if result.is_ok() || !cancel.is_cancelled() {
            slot.record(&result, attendance, history.as_ref());
            slots().insert(name, slot);
        }
        result
    }
}

impl Slot {
    fn awaits_end_of_outage(&self, attendance: Attendance) -> bool {
        let has_no_choice = self.needs == Some(Needs::User) && attendance == Attendance::Background;
        let mut outages = self.open.iter().filter_map(|open| open.session.overdue());
        outages.any(|outage| has_no_choice || outage < OUTAGE_PATIENCE)
    }

    fn share(
        &mut self,
        request: &LoginRequest<'_>,
    ) -> Result<Option<AuthenticatedSession>, ConnectError> {
        let is_optional = request.attendance == Attendance::Background;
        self.open.retain(|open| {
            open.session.is_usable() && (is_optional || open.sudo_refusal.get().is_none())
        });

        for open in &self.open {
            if request.crowded.iter().any(|crowded| crowded.shares_connection(&open.session)) {
                continue;
            }
            let session = open.session.share(request.cancel.clone())?;
            if session.responds() {
                return Ok(Some(AuthenticatedSession { session, ..open.clone() }));
            }
        }
        Ok(None)
    }

    fn record(
        &mut self,
        result: &Result<AuthenticatedSession, ConnectError>,
        attendance: Attendance,
        history: Option<&LoginHistory>,
    ) {
        match result {
            Ok(login) => {
                self.needs = Some(login.needs);
                for silent in
                    self.open.extract_if(.., |open| open.session.overdue() >= Some(OUTAGE_PATIENCE))
                {
                    silent.session.give_way();
                }
                self.open.push(login.clone());
                if let Some(history) = history {
                    history.record_success(login.needs, attendance == Attendance::Background);
                }
            }
            Err(error) => {
                self.failure =
                    Some(Failure { error: error.clone(), attendance, at: Instant::now() });
                if error.is_refusal() {
                    self.needs = None;
                    if let Some(history) = history {
                        history.record_refusal();
                    }
                }
            }
        }
    }
}
