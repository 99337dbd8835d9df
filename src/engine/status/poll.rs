//! Polls all members in parallel on their client ports, which needs a certificate but no login. SSH
//! is the fallback, and is also used to find out why a member is down.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    net::{SocketAddr, TcpStream},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc::channel,
    },
    thread,
    time::{Duration, Instant},
};

use super::{Asked, Status, needs_login};
use crate::{
    cluster::{Address, Cluster, Member, MemberName},
    engine::{
        connector::Connector,
        etcd::{
            NoAnswer,
            client::{ask_as_client, identity_for},
        },
        vault::Vault,
    },
    event::observation::MemberSeen,
    ssh::{Answer, Call, Cancel, Host, HostError, Stream, Wire},
    steps::diagnose::{why_down, why_down::WhyDown},
};

/// The timeout for connecting, and for each response.
const LIMIT: Duration = Duration::from_secs(2);
/// How long a poll waits for diagnoses. Slower ones appear in the next poll.
const PATIENCE: Duration = Duration::from_millis(500);

/// Logs in to a member's node.
pub type LogIn = dyn Fn(&Member) -> Result<Box<dyn Host>, NoAnswer> + Send + Sync;

/// Logs in to a member's node through a [`Connector`].
///
/// # Errors
/// If the node is unreachable or rejects the login.
pub fn log_in(connector: &dyn Connector, member: &Member) -> Result<Box<dyn Host>, NoAnswer> {
    let connection = connector.connect(member, &Cancel::default());
    connection.map(|open| open.host).map_err(|failure| NoAnswer::Unusable(failure.reason))
}

/// Polls the members directly, or through SSH if none is reachable from this computer.
pub struct StatusReader {
    cluster: Arc<Cluster>,
    vault: Arc<Vault>,
    log_in: Option<Box<LogIn>>,
    /// The last poll needed SSH.
    far: AtomicBool,
    /// SSH connections kept open between polls.
    hosts: Mutex<BTreeMap<MemberName, Box<dyn Host>>>,
    causes: Mutex<Causes>,
    /// Cached database quotas in bytes. A quota changes only when etcd restarts.
    quotas: Mutex<BTreeMap<Address, Option<u64>>>,
}

/// Diagnoses of the members that are down.
#[derive(Default)]
struct Causes {
    known: BTreeMap<MemberName, WhyDown>,
    /// Members whose diagnosis is still running.
    asked: BTreeSet<MemberName>,
}

impl StatusReader {
    /// Creates a reader. Without `log_in`, SSH is never used.
    #[must_use]
    pub fn new(cluster: Arc<Cluster>, vault: Arc<Vault>, log_in: Option<Box<LogIn>>) -> Self {
        let (tunneled, hosts) = (AtomicBool::new(false), Mutex::default());
        let (causes, quotas) = (Mutex::default(), Mutex::default());
        Self { cluster, vault, log_in, far: tunneled, hosts, causes, quotas }
    }

    /// Polls all members, and diagnoses those that are down.
    pub fn with_causes(self: &Arc<Self>) -> Status {
        let mut status = self.members();
        // `status.members` starts with the cluster file's members, in the same order.
        let pairs = self.cluster.members.iter().zip(&mut status.members);
        let (down, up): (Vec<_>, Vec<_>) =
            pairs.partition(|(_, member_status)| member_status.said.is_err());
        for (member, _) in up {
            self.causes().known.remove(&member.name);
        }
        self.ask_why(down.iter().map(|(member, _)| (*member).clone()));
        for (member, member_status) in down {
            member_status.why = self.causes().known.get(&member.name).cloned();
        }
        status
    }

    /// Diagnoses each member on a background thread, because connecting to a machine that is off
    /// takes too long to wait for.
    fn ask_why(self: &Arc<Self>, down: impl Iterator<Item = Member>) {
        let (done, answers) = channel();
        let mut pending = 0;
        for member in down {
            if self.log_in.is_none() || !self.causes().asked.insert(member.name.clone()) {
                continue;
            }
            let (reader, done) = (Arc::clone(self), done.clone());
            let spawned = thread::Builder::new().name("cause".to_owned()).spawn(move || {
                let cause = reader.why(&member);
                let mut causes = reader.causes();
                causes.asked.remove(&member.name);
                causes.known.remove(&member.name);
                causes.known.extend(cause.map(|cause| (member.name, cause)));
                drop(causes);
                // The receiver is gone if the answer is late.
                let _ = done.send(());
            });
            pending += usize::from(spawned.is_ok());
        }
        let deadline = Instant::now() + PATIENCE;
        for _ in 0..pending {
            let remaining = deadline.saturating_duration_since(Instant::now());
            if answers.recv_timeout(remaining).is_err() {
                return;
            }
        }
    }

    fn why(&self, member: &Member) -> Option<WhyDown> {
        let script = why_down::script(&self.cluster);
        let call = Call { text: script.text.as_bytes(), root: true, limit: script.limit() };
        let mut host = self.host(member).ok()?;
        let answers = host.run(&[call], &mut |_, _, _| {}).ok()?;
        self.hosts().insert(member.name.clone(), host);
        why_down::read(&member.name, &answers.first()?.stdout)
    }

    /// Polls all members, without diagnosing those that are down.
    pub fn members(&self) -> Status {
        let mut refused = BTreeMap::new();
        if !self.is_tunneled() {
            let status = self.ask(&|member| self.directly(member));
            let any_responded = status.members.iter().any(|member| member.said.is_ok());
            // A firewall's REJECT looks like a closed port (iptables-extensions(8)).
            let unreachable = |member: &Asked| {
                matches!(member.said, Err(NoAnswer::TimedOut | NoAnswer::NotListening(_)))
            };
            if any_responded || self.log_in.is_none() || !status.members.iter().any(unreachable) {
                return status;
            }
            let errors =
                status.members.into_iter().filter_map(|m| Some((m.address, m.said.err()?)));
            refused.extend(errors.filter(|(_, error)| *error != NoAnswer::TimedOut));
        }
        let status = self.ask(&|member| {
            // Monitoring often has no login, and must still see an outage.
            let direct_error = |error| refused.get(&member.address).cloned().unwrap_or(error);
            self.through_ssh(self.host(member).map_err(direct_error)?, member)
        });
        self.far.store(status.members.iter().any(|member| member.said.is_ok()), Ordering::Relaxed);
        status
    }

    /// Whether the members last answered over SSH, but not on their client port from this computer.
    pub fn is_tunneled(&self) -> bool {
        self.far.load(Ordering::Relaxed)
    }

    /// Logs in only if the member answers, but its JSON gateway cannot be used.
    fn directly(&self, member: &Member) -> Result<MemberSeen, NoAnswer> {
        match self.one(&mut Direct, member) {
            Err(error) if needs_login(&error) => {
                self.through_ssh(self.host(member).map_err(|_| error)?, member)
            }
            answer => answer,
        }
    }

    /// Queries the members in the cluster file, then any others in etcd's member list.
    fn ask(&self, query: &AskOne<'_>) -> Status {
        let in_file = &self.cluster.members;
        let mut status = Status { members: side_by_side(in_file, query) };
        let unlisted = status.list().iter().filter_map(|known| {
            let address = known.client_urls.iter().find_map(|url| Address::in_url(url))?;
            let is_in_file = in_file.iter().any(|member| member.address == address);
            let first = in_file.first().filter(|_| !is_in_file)?;
            let name = known.name.parse().unwrap_or_else(|_| first.name.clone());
            Some(Member { name, address, ..first.clone() })
        });
        let unlisted: Vec<_> = unlisted.collect();
        status.members.extend(side_by_side(&unlisted, query));
        for member_status in &mut status.members {
            member_status.quota_bytes =
                self.quotas().get(&member_status.address).copied().flatten();
        }
        status
    }

    fn through_ssh(
        &self,
        mut host: Box<dyn Host>,
        member: &Member,
    ) -> Result<MemberSeen, NoAnswer> {
        let response = self.one(host.as_mut(), member);
        // After any other error, the SSH connection may be broken.
        if matches!(response, Ok(_) | Err(NoAnswer::NotListening(_))) {
            self.hosts().insert(member.name.clone(), host);
        }
        response
    }

    fn one(&self, host: &mut dyn Host, member: &Member) -> Result<MemberSeen, NoAnswer> {
        let identity = identity_for(&self.vault, &member.name)?;
        let with_quota = !self.quotas().contains_key(&member.address);
        let result = ask_as_client(host, member, identity, with_quota);
        match &result {
            Ok((_, quota)) if with_quota => drop(self.quotas().insert(member.address, *quota)),
            Ok(_) => {}
            Err(_) => drop(self.quotas().remove(&member.address)),
        }
        result.map(|(seen, _)| seen)
    }

    /// Takes the cached connection to a member's node, or opens a new one.
    fn host(&self, member: &Member) -> Result<Box<dyn Host>, NoAnswer> {
        let cached = self.hosts().remove(&member.name);
        let log_in = || match &self.log_in {
            Some(log_in) => log_in(member),
            None => Err(NoAnswer::TimedOut),
        };
        cached.map_or_else(log_in, Ok)
    }

    fn hosts(&self) -> MutexGuard<'_, BTreeMap<MemberName, Box<dyn Host>>> {
        self.hosts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn causes(&self) -> MutexGuard<'_, Causes> {
        self.causes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn quotas(&self) -> MutexGuard<'_, BTreeMap<Address, Option<u64>>> {
        self.quotas.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A [`Host`] that dials from this computer, without SSH. It cannot run scripts.
struct Direct;

impl Host for Direct {
    fn run(
        &mut self,
        _: &[Call<'_>],
        _: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<Answer>, HostError> {
        Err(HostError::NoRoot(
            "it answers, but has authentication on or its JSON gateway off".to_owned(),
        ))
    }

    fn dial(&mut self, to: SocketAddr, _: Duration) -> Result<Box<dyn Wire + '_>, HostError> {
        let connected = TcpStream::connect_timeout(&to, LIMIT).and_then(|wire| {
            wire.set_read_timeout(Some(LIMIT))?;
            wire.set_nodelay(true)?;
            Ok(wire)
        });
        match connected {
            Ok(wire) => Ok(Box::new(wire)),
            Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {
                Err(HostError::Unreachable { to, reason: error.to_string() })
            }
            Err(_) => Err(HostError::TimedOut { after: LIMIT }),
        }
    }
}

type AskOne<'a> = dyn Fn(&Member) -> Result<MemberSeen, NoAnswer> + Sync + 'a;

fn side_by_side(members: &[Member], query: &AskOne<'_>) -> Vec<Asked> {
    thread::scope(|scope| {
        let threads: Vec<_> =
            members.iter().map(|member| (member, scope.spawn(move || query(member)))).collect();
        let answers = threads.into_iter().map(|(member, thread)| {
            let panicked =
                |_| Err(NoAnswer::Unusable("internal error; please report it".to_owned()));
            let response = thread.join().unwrap_or_else(panicked);
            let (name, address) = (member.name.to_string(), member.address);
            Asked { name, address, said: response, quota_bytes: None, why: None }
        });
        answers.collect()
    })
}
