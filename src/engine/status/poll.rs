//! Asks all members at the same time, as a client does: with a certificate, and without root. SSH is
//! the fallback where that fails, and finds out why a member is down.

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

/// How long a connection or an answer may take.
const LIMIT: Duration = Duration::from_secs(2);
/// How long a status waits for the causes; later ones are in the next status.
const PATIENCE: Duration = Duration::from_millis(500);

/// Logs in to a member's node.
pub type LogIn = dyn Fn(&Member) -> Result<Box<dyn Host>, NoAnswer> + Send + Sync;

/// Logs in to a member's node over that connector.
///
/// # Errors
/// If the node cannot be reached, or refuses.
pub fn log_in(connect: &dyn Connector, member: &Member) -> Result<Box<dyn Host>, NoAnswer> {
    let connection = connect.connect(member, &Cancel::default());
    connection.map(|open| open.host).map_err(|no| NoAnswer::Unusable(no.reason))
}

/// Asks the members as often as you like: from this computer, or through SSH if none can be reached from here.
pub struct StatusReader {
    cluster: Arc<Cluster>,
    vault: Arc<Vault>,
    log_in: Option<Box<LogIn>>,
    /// SSH was needed the last time.
    far: AtomicBool,
    /// Logins that stay open until the next time.
    hosts: Mutex<BTreeMap<MemberName, Box<dyn Host>>>,
    causes: Mutex<Causes>,
    /// How large each member's database may become, if it says so. That changes only when etcd is restarted.
    quotas: Mutex<BTreeMap<Address, Option<u64>>>,
}

/// Why members are down.
#[derive(Default)]
struct Causes {
    known: BTreeMap<MemberName, WhyDown>,
    /// Their machines have not answered yet.
    asked: BTreeSet<MemberName>,
}

impl StatusReader {
    /// Without `log_in`, it never uses SSH.
    #[must_use]
    pub fn new(cluster: Arc<Cluster>, vault: Arc<Vault>, log_in: Option<Box<LogIn>>) -> Self {
        let (far, hosts) = (AtomicBool::new(false), Mutex::default());
        let (causes, quotas) = (Mutex::default(), Mutex::default());
        Self { cluster, vault, log_in, far, hosts, causes, quotas }
    }

    /// Asks all members, and the machines of those that are down.
    pub fn with_causes(self: &Arc<Self>) -> Status {
        let mut status = self.members();
        // Those in the file come first, in its order.
        let both = self.cluster.members.iter().zip(&mut status.members);
        let (down, up): (Vec<_>, Vec<_>) = both.partition(|(_, asked)| asked.said.is_err());
        for (member, _) in up {
            self.causes().known.remove(&member.name);
        }
        self.ask_why(down.iter().map(|(member, _)| (*member).clone()));
        for (member, asked) in down {
            asked.why = self.causes().known.get(&member.name).cloned();
        }
        status
    }

    /// Each on a thread of its own: a machine that is off takes longer than anyone wants to wait.
    fn ask_why(self: &Arc<Self>, down: impl Iterator<Item = Member>) {
        let (done, answers) = channel();
        let mut open = 0;
        for member in down {
            if self.log_in.is_none() || !self.causes().asked.insert(member.name.clone()) {
                continue;
            }
            let (reader, done) = (Arc::clone(self), done.clone());
            let asking = thread::Builder::new().name("cause".to_owned()).spawn(move || {
                let why = reader.why(&member);
                let mut causes = reader.causes();
                causes.asked.remove(&member.name);
                causes.known.remove(&member.name);
                causes.known.extend(why.map(|why| (member.name, why)));
                drop(causes);
                // The receiver is gone if the answer is late.
                let _ = done.send(());
            });
            open += usize::from(asking.is_ok());
        }
        let until = Instant::now() + PATIENCE;
        for _ in 0..open {
            let left = until.saturating_duration_since(Instant::now());
            if answers.recv_timeout(left).is_err() {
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

    /// Asks all members.
    pub fn members(&self) -> Status {
        let mut refused = BTreeMap::new();
        if !self.is_tunneled() {
            let status = self.ask(&|member| self.directly(member));
            let answers = status.members.iter().any(|member| member.said.is_ok());
            // A firewall's REJECT looks like a closed port (iptables-extensions(8)).
            let unreachable = |member: &Asked| {
                matches!(member.said, Err(NoAnswer::TimedOut | NoAnswer::NotListening(_)))
            };
            if answers || self.log_in.is_none() || !status.members.iter().any(unreachable) {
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

    /// Asks those in the file, then those that only the cluster knows.
    fn ask(&self, one: &AskOne<'_>) -> Status {
        let in_file = &self.cluster.members;
        let mut status = Status { members: side_by_side(in_file, one) };
        let unlisted = status.list().iter().filter_map(|known| {
            let address = known.client_urls.iter().find_map(|url| Address::in_url(url))?;
            let is_in_file = in_file.iter().any(|member| member.address == address);
            let first = in_file.first().filter(|_| !is_in_file)?;
            let name = known.name.parse().unwrap_or_else(|_| first.name.clone());
            Some(Member { name, address, ..first.clone() })
        });
        let unlisted: Vec<_> = unlisted.collect();
        status.members.extend(side_by_side(&unlisted, one));
        for asked in &mut status.members {
            asked.quota_bytes = self.quotas().get(&asked.address).copied().flatten();
        }
        status
    }

    fn through_ssh(
        &self,
        mut host: Box<dyn Host>,
        member: &Member,
    ) -> Result<MemberSeen, NoAnswer> {
        let said = self.one(host.as_mut(), member);
        // Any other answer may mean that the connection is lost.
        if matches!(said, Ok(_) | Err(NoAnswer::NotListening(_))) {
            self.hosts().insert(member.name.clone(), host);
        }
        said
    }

    fn one(&self, host: &mut dyn Host, member: &Member) -> Result<MemberSeen, NoAnswer> {
        let identity = identity_for(&self.vault, &member.name)?;
        let with_quota = !self.quotas().contains_key(&member.address);
        let told = ask_as_client(host, member, identity, with_quota);
        match &told {
            Ok((_, quota)) if with_quota => drop(self.quotas().insert(member.address, *quota)),
            Ok(_) => {}
            Err(_) => drop(self.quotas().remove(&member.address)),
        }
        told.map(|(seen, _)| seen)
    }

    /// The open login to a member's node, or a new one.
    fn host(&self, member: &Member) -> Result<Box<dyn Host>, NoAnswer> {
        let open = self.hosts().remove(&member.name);
        let log_in = || match &self.log_in {
            Some(log_in) => log_in(member),
            None => Err(NoAnswer::TimedOut),
        };
        open.map_or_else(log_in, Ok)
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

/// From this computer straight to the members.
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

/// Asks a member.
type AskOne<'a> = dyn Fn(&Member) -> Result<MemberSeen, NoAnswer> + Sync + 'a;

fn side_by_side(members: &[Member], one: &AskOne<'_>) -> Vec<Asked> {
    thread::scope(|scope| {
        let asked: Vec<_> =
            members.iter().map(|member| (member, scope.spawn(move || one(member)))).collect();
        let answers = asked.into_iter().map(|(member, thread)| {
            let broken = |_| Err(NoAnswer::Unusable("internal error; please report it".to_owned()));
            let said = thread.join().unwrap_or_else(broken);
            let (name, address) = (member.name.to_string(), member.address);
            Asked { name, address, said, quota_bytes: None, why: None }
        });
        answers.collect()
    })
}
