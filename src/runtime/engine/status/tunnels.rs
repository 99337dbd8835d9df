//! The SSH connections through which members are asked that this computer cannot reach. Logins run in
//! the background, because one to a machine that is off takes longer than a poll may.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
    sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc::channel},
    thread,
    time::{Duration, Instant},
};

use super::direct::needs_root;
use crate::{
    cluster::{Address, Member},
    runtime::{
        engine::{
            connector::{Connector, Tunnel, TunnelLogin},
            etcd::RequestError,
        },
        ssh::{ByteStream, Call, Host, HostError, ScriptOutput, Stream},
    },
};

/// The timeout for connecting through a tunnel, and for each response.
pub(super) const TIMEOUT: Duration = Duration::from_secs(5);
/// The pause after a failed login.
const RETRY_PAUSE: Duration = Duration::from_secs(10);
const NO_ANSWER: &str = "the login gets no answer";

/// How to log in, and how long to wait for that.
#[derive(Clone, Copy)]
pub(super) struct Effort {
    pub(super) login: TunnelLogin,
    pub(super) wait: Duration,
}

impl Effort {
    /// For a machine that may be off.
    pub(super) const BRIEF: Self =
        Self { login: TunnelLogin::Silent, wait: Duration::from_secs(3) };
    pub(super) const PATIENT: Self = Self { login: TunnelLogin::Silent, wait: Duration::MAX };
    pub(super) const FULL: Self = Self { login: TunnelLogin::Full, wait: Duration::MAX };
}

/// A member's answer through a tunnel.
pub(super) struct TunnelAnswer<T> {
    pub(super) result: Result<T, RequestError>,
    /// See [`Tunnel::address`].
    pub(super) node_address: Option<IpAddr>,
}

enum Slot {
    Open(Tunnel),
    Closed {
        reason: String,
        /// `None` while a login runs.
        failed_at: Option<Instant>,
    },
}

#[derive(Clone)]
pub(super) struct Tunnels {
    connector: Arc<dyn Connector>,
    slots: Arc<Mutex<BTreeMap<Address, Slot>>>,
    /// The nodes that have answered the last login, and refused it.
    refused: Arc<Mutex<BTreeSet<Address>>>,
}

impl Tunnels {
    pub(super) fn new(connector: Arc<dyn Connector>) -> Self {
        Self { connector, slots: Arc::default(), refused: Arc::default() }
    }

    pub(super) fn is_refused(&self, member: &Member) -> bool {
        self.refused().contains(&member.address)
    }

    /// Sends `request` from the member's node.
    ///
    /// # Errors
    /// A lower-case clause, if SSH has failed. That says nothing about the member.
    pub(super) fn ask<T>(
        &self,
        member: &Member,
        effort: Effort,
        request: &dyn Fn(&mut dyn Host) -> Result<T, RequestError>,
    ) -> Result<TunnelAnswer<T>, String> {
        let was_open = matches!(self.slots().get(&member.address), Some(Slot::Open(_)));
        let mut tunnel = self.take(member, effort)?;
        let started_at = Instant::now();
        let result = request(&mut DialOnly(tunnel.host.as_mut()));

        let reason = match &result {
            // A node refuses a connection to itself at once, so this was a timeout of SSH.
            Err(RequestError::NotListening(_)) if started_at.elapsed() >= TIMEOUT => {
                "the connection gets no answer".to_owned()
            }
            Err(RequestError::Node(error))
                if !matches!(error, HostError::NoRoot(_) | HostError::EtcdLogin(_)) =>
            {
                error.to_string()
            }
            _ => {
                let node_address = tunnel.address;
                self.slots().insert(member.address, Slot::Open(tunnel));
                return Ok(TunnelAnswer { result, node_address });
            }
        };

        // A connection from an earlier poll may just have gone stale.
        if was_open {
            return self.ask(member, effort, request);
        }
        self.fail(member.address, reason.clone());
        Err(reason)
    }

    /// Waits only for a first login. After a failure, a later call finds the result of the next one.
    fn take(&self, member: &Member, effort: Effort) -> Result<Tunnel, String> {
        loop {
            let mut slots = self.slots();
            let (reason, wait) = match slots.remove(&member.address) {
                Some(Slot::Open(tunnel)) => return Ok(tunnel),
                None => (NO_ANSWER.to_owned(), effort.wait),
                Some(Slot::Closed { reason, failed_at: Some(at) })
                    if at.elapsed() >= RETRY_PAUSE =>
                {
                    (reason, Duration::ZERO)
                }
                Some(Slot::Closed { reason, failed_at }) => {
                    let closed = Slot::Closed { reason: reason.clone(), failed_at };
                    slots.insert(member.address, closed);
                    return Err(reason);
                }
            };
            slots.insert(member.address, Slot::Closed { reason, failed_at: None });
            drop(slots);
            self.log_in(member, Effort { wait, ..effort });
        }
    }

    /// Starts a login, which puts its result into the member's slot.
    fn log_in(&self, member: &Member, effort: Effort) {
        let (done, has_ended) = channel::<()>();
        let tunnels = self.clone();
        let target = member.clone();
        let spawned = thread::Builder::new().name("tunnel".to_owned()).spawn(move || {
            let result = tunnels.connector.open_tunnel(&target, effort.login);
            if result.as_ref().is_err_and(|failure| !failure.retryable) {
                tunnels.refused().insert(target.address);
            } else {
                tunnels.refused().remove(&target.address);
            }
            match result {
                Ok(tunnel) => drop(tunnels.slots().insert(target.address, Slot::Open(tunnel))),
                Err(failure) => tunnels.fail(target.address, failure.reason),
            }
            drop(done);
        });
        if let Err(error) = spawned {
            self.fail(member.address, error.to_string());
        }
        // The slot tells whether the login has ended.
        let _ = has_ended.recv_timeout(effort.wait);
    }

    fn fail(&self, address: Address, reason: String) {
        self.slots().insert(address, Slot::Closed { reason, failed_at: Some(Instant::now()) });
    }

    fn refused(&self) -> MutexGuard<'_, BTreeSet<Address>> {
        self.refused.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn slots(&self) -> MutexGuard<'_, BTreeMap<Address, Slot>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs no scripts, because sudo without its password can count against the account (`pam_faillock`).
struct DialOnly<'a>(&'a mut dyn Host);

impl Host for DialOnly<'_> {
    fn run(
        &mut self,
        _: &[Call<'_>],
        _: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        Err(needs_root())
    }

    fn dial(
        &mut self,
        to: SocketAddr,
        timeout: Duration,
    ) -> Result<Box<dyn ByteStream + '_>, HostError> {
        self.0.dial(to, timeout)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{
        atomic::{AtomicUsize, Ordering},
        mpsc::Receiver,
    };

    use super::*;
    use crate::{
        cluster::Cluster,
        logic::findings::{Key, found, values},
        runtime::{
            engine::connector::{ConnectFailure, Connection},
            ssh::{
                Cancel,
                connect::{AuthMethod, RootAccess},
                scripted::ScriptedHost,
            },
        },
    };

    /// Each login waits for a message, which says whether it succeeds.
    struct GatedConnector {
        results: Mutex<Receiver<bool>>,
        logins: AtomicUsize,
    }

    impl Connector for GatedConnector {
        fn connect(&self, _: &Member, _: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
            self.logins.fetch_add(1, Ordering::SeqCst);
            if self.results.lock().unwrap().recv() != Ok(true) {
                let reason = "no key".to_owned();
                let finding = found(Key::BACKUP_FAILED, None, values!());
                return Err(Box::new(ConnectFailure { reason, retryable: false, finding }));
            }
            let host = Box::new(ScriptedHost::default());
            let user = String::new();
            let auth_method = AuthMethod::NotRequired;
            let root = RootAccess::Login;
            Ok(Connection { host, user, auth_method, root })
        }
    }

    fn member() -> Member {
        let text = include_str!("../../../../assets/cluster.toml");
        Cluster::parse(text, "/".as_ref(), None).unwrap().members[0].clone()
    }

    #[test]
    fn a_tunnel_is_kept_and_replaced_and_a_failed_login_is_not_repeated_at_once() {
        let (sender, results) = channel();
        let connector =
            Arc::new(GatedConnector { results: results.into(), logins: AtomicUsize::new(0) });
        let tunnels = Tunnels::new(Arc::clone(&connector) as _);
        let member = member();
        let ask = |results: &[Result<(), RequestError>]| {
            let results = Mutex::new(results.iter());
            let request = |_: &mut dyn Host| results.lock().unwrap().next().unwrap().clone();
            let answer = tunnels.ask(&member, Effort::PATIENT, &request);
            (answer.map(|answer| answer.result), connector.logins.load(Ordering::SeqCst))
        };

        for succeeds in [true, true, false] {
            sender.send(succeeds).unwrap();
        }
        let down = || Err(RequestError::NotListening(2379));
        let lost = || Err(RequestError::Node(HostError::Lost { reason: String::new() }));

        assert_eq!(ask(&[Ok(())]), (Ok(Ok(())), 1));
        assert_eq!(ask(&[down()]), (Ok(down()), 1));
        assert_eq!(ask(&[lost(), Ok(())]), (Ok(Ok(())), 2));
        assert_eq!(ask(&[lost()]), (Err("no key".to_owned()), 3));
        assert_eq!(ask(&[]), (Err("no key".to_owned()), 3));
    }

    #[test]
    fn only_the_first_request_waits_for_a_machine_that_is_off() {
        let (_sender, results) = channel();
        let connector = GatedConnector { results: results.into(), logins: AtomicUsize::new(0) };
        let tunnels = Tunnels::new(Arc::new(connector));
        for effort in [Effort { wait: Duration::from_millis(1), ..Effort::BRIEF }, Effort::PATIENT]
        {
            let answer = tunnels.ask(&member(), effort, &|_| Ok(()));
            assert_eq!(answer.err().as_deref(), Some(NO_ANSWER));
        }
    }
}
