//! Polls all members in parallel on their client ports, which needs a certificate but no login.
//! Without a key, it polls their metrics ports. SSH is the fallback for both, and is also used to find
//! out why a member is down.

pub mod client_test;
mod confirm;
mod direct;
mod metrics_port;
mod older_folder;
pub mod reports;
mod route;
mod tunnels;
mod without_root;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicUsize, Ordering},
        mpsc::channel,
    },
    thread,
    time::{Duration, Instant},
};

use self::{route::Detour, tunnels::Tunnels};
use crate::{
    cluster::{Address, Cluster, EtcdVersion, Member, MemberId, MemberName},
    logic::{
        diagnose::{
            evidence::{self, Evidence},
            unit::down_cause,
        },
        findings::Diagnosis,
        script::Script,
        status::{DownCause, Link, MemberStatus, NoAnswerKind, Reach, Status},
        steps::verify::{
            measurement::is_at_quota,
            strain::{self, InspectedMember, NodeOverload, OverloadMetrics},
        },
        survey::{
            MemberAnswer,
            journal::{self, JournalTail},
            listed_name::file_name,
            observation::KnownMember,
            records::RecordedState,
        },
    },
    runtime::{
        engine::{
            connector::Connector,
            etcd::{
                RequestError,
                client::{Extras, Reply, identity_for, query_as_client},
                identity::ServedChains,
            },
            exec::unix_ms,
            kept_nodes::KeptNodes,
            node::{Failure, Node},
            vault::Vault,
        },
        ssh::{Host, network::Network},
    },
};

/// How long a poll waits for diagnoses. Slower ones appear in the next poll.
const DIAGNOSIS_WAIT: Duration = Duration::from_millis(500);

/// How far the diagnosis of a member is.
enum Stage {
    LoggedIn,
    Done,
}

/// Why a script's output could not be read from a node. The message is a lower-case clause that
/// does not name the node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("it is not a member of the cluster")]
    UnknownMember,
    #[error(transparent)]
    Login(RequestError),
    /// The script has failed, or has not finished.
    #[error(transparent)]
    Script(Failure),
}

/// Polls the members directly, and over SSH those that this computer cannot reach.
pub struct StatusReader {
    /// With the members of the file, until a poll finds that a newer folder has changed them.
    cluster: Mutex<Arc<Cluster>>,
    vault: Arc<Vault>,
    network: Network,
    connector: Option<Arc<dyn Connector>>,
    tunnels: Option<Tunnels>,
    detours: Mutex<BTreeMap<Address, Detour>>,
    /// The member list for polls that cannot use etcd's API. At first, it is the one in `cluster.lock`.
    last_members: Mutex<Vec<KnownMember>>,
    nodes: KeptNodes,
    causes: Mutex<Causes>,
    /// For the members that answered the last poll.
    cached: Mutex<BTreeMap<Address, Cached>>,
    /// The broken links of the last poll.
    cut_links: Mutex<BTreeSet<Link>>,
    /// From each member's first answer.
    strain: Mutex<BTreeMap<Address, OverloadMetrics>>,
    served: Arc<Mutex<ServedChains>>,
    /// The polls since the first, or since one found a stall.
    quiet_polls: AtomicUsize,
}

/// What rarely changes. Asking for it again would cost each poll a round trip, and etcd's 100 KiB of
/// metrics.
struct Cached {
    version: EtcdVersion,
    quota_bytes: Option<u64>,
    peers: Option<BTreeSet<MemberId>>,
    /// The member was not connected to all others, so `peers` must not be used again.
    lacks_peer: bool,
}

/// Diagnoses of the members that are down.
#[derive(Default)]
struct Causes {
    known: BTreeMap<MemberName, DownCause>,
    /// Members whose diagnosis is still running.
    pending: BTreeSet<MemberName>,
}

impl StatusReader {
    /// Creates a reader. Without a `connector`, SSH is never used.
    pub fn new(
        cluster: Arc<Cluster>,
        vault: Arc<Vault>,
        network: Network,
        connector: Option<Arc<dyn Connector>>,
    ) -> Self {
        Self {
            cluster: Mutex::new(cluster),
            last_members: Mutex::new(vault.listed_members().to_vec()),
            vault,
            network,
            tunnels: connector.clone().map(Tunnels::new),
            nodes: connector.as_ref().map_or_default(|ssh| ssh.kept_nodes()),
            connector,
            detours: Mutex::default(),
            causes: Mutex::default(),
            cached: Mutex::default(),
            cut_links: Mutex::default(),
            strain: Mutex::default(),
            served: Arc::default(),
            quiet_polls: AtomicUsize::new(0),
        }
    }

    /// The cluster whose members are polled.
    pub fn cluster(&self) -> Arc<Cluster> {
        Arc::clone(&self.cluster.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Polls all members, and diagnoses those that are down.
    pub fn poll_and_diagnose(self: &Arc<Self>) -> Status {
        let mut status = self.poll();
        self.add_causes(&mut status, DIAGNOSIS_WAIT, DIAGNOSIS_WAIT, |member| {
            member.response.is_err() && !member.is_joining
        });
        status
    }

    /// Diagnoses the members that `is_down` selects, and waits at most `wait` for the results. For a
    /// node that has let quorate log in by then, it waits up to `wait_after_login`.
    pub fn add_causes(
        self: &Arc<Self>,
        status: &mut Status,
        wait: Duration,
        wait_after_login: Duration,
        is_down: impl Fn(&MemberStatus) -> bool,
    ) {
        // `status.members` starts with these members, in the same order.
        let cluster = self.cluster();
        let pairs = cluster.members.iter().zip(&mut status.members);
        let (down, up): (Vec<_>, Vec<_>) =
            pairs.partition(|(_, member_status)| is_down(member_status));
        for (member, _) in up {
            self.causes().known.remove(&member.name);
        }

        let members = down.iter().map(|(member, _)| (*member).clone());
        self.diagnose_all(members, wait, wait_after_login);
        for (member, member_status) in down {
            member_status.cause = self.causes().known.get(&member.name).cloned();
        }
    }

    /// Diagnoses each member on a background thread, because connecting to a machine that is off
    /// takes too long to wait for.
    fn diagnose_all(
        self: &Arc<Self>,
        down: impl Iterator<Item = Member>,
        wait: Duration,
        wait_after_login: Duration,
    ) {
        let (progress, reports) = channel();
        let mut pending = BTreeMap::new();
        for member in down {
            if self.connector.is_none() || !self.causes().pending.insert(member.name.clone()) {
                continue;
            }
            let reader = Arc::clone(self);
            let progress = progress.clone();
            let name = member.name.clone();
            let spawned = thread::Builder::new().name("cause".to_owned()).spawn(move || {
                // The receiver is gone if the report is late.
                let report = |stage| drop(progress.send((member.name.clone(), stage)));
                let cause = reader.diagnose(&member, || report(Stage::LoggedIn));
                let mut causes = reader.causes();
                causes.pending.remove(&member.name);
                causes.known.remove(&member.name);
                if let Some(cause) = cause {
                    causes.known.insert(member.name.clone(), cause);
                }
                drop(causes);
                report(Stage::Done);
            });
            if spawned.is_ok() {
                pending.insert(name, wait);
            }
        }

        let start = Instant::now();
        while let Some(longest) = pending.values().max() {
            match reports.recv_timeout(longest.saturating_sub(start.elapsed())) {
                Ok((name, Stage::LoggedIn)) => pending.insert(name, wait_after_login),
                Ok((name, Stage::Done)) => pending.remove(&name),
                Err(_) => return,
            };
        }
    }

    fn diagnose(&self, member: &Member, on_login: impl FnOnce()) -> Option<DownCause> {
        let cluster = self.cluster();
        let script = evidence::unit_script(&cluster);
        let mut node = self.take_node(member).ok()?;
        on_login();
        let output = node.output(&script).ok()?;
        self.nodes.keep(member, node);
        down_cause(&member.name, &Evidence::parse(&cluster, member, &output.stdout))
    }

    /// Reads quorate's records on the nodes of the members that `ask` selects. Nodes that take longer
    /// than `wait` are left out.
    pub fn read_records(
        self: &Arc<Self>,
        status: &Status,
        wait: Duration,
        ask: impl Fn(&MemberStatus) -> bool,
    ) -> RecordedState {
        RecordedState::parse(self.read_all(status, &RecordedState::script(), wait, ask).values())
    }

    /// The certificates that the members have presented to the polls so far.
    pub fn served_chains(&self) -> ServedChains {
        self.served.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The counters of the members that have answered a poll.
    pub fn strain_metrics(&self) -> BTreeMap<Address, OverloadMetrics> {
        self.strain.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Tells a slow machine from a slow network. Logs in only if `status` or `metrics` show a sign of
    /// either. Nodes that take longer than `wait` are left out.
    pub fn explain_strain(
        self: &Arc<Self>,
        status: &Status,
        metrics: &BTreeMap<Address, OverloadMetrics>,
        wait: Duration,
    ) -> Vec<Diagnosis> {
        let now_unix = unix_ms().unsigned_abs() / 1000;
        if !metrics.values().any(|sample| sample.show_overload(now_unix)) && !status.is_slow() {
            return Vec::new();
        }

        let may_run = |member: &MemberStatus| {
            member.reach != Reach::Unreachable && !member.fails_with(NoAnswerKind::NotListening)
        };
        let outputs = self.read_all(status, &strain::script(None), wait, may_run);
        let cluster = self.cluster();
        let nodes = cluster.members.iter().zip(&status.members).filter_map(|(member, polled)| {
            Some((member, polled, NodeOverload::parse(outputs.get(&member.name)?)?))
        });
        let nodes: Vec<_> = nodes.collect();

        let inspected = nodes.iter().map(|(member, polled, node)| InspectedMember {
            name: &member.name,
            ip: member.address.ip(),
            id: polled.response.as_ref().ok().map(|seen| seen.id),
            node,
            metrics: metrics.get(&member.address),
        });
        let inspected: Vec<_> = inspected.collect();
        let network = strain::network_finding(&inspected);
        strain::machine_findings(&inspected).into_iter().chain(network).collect()
    }

    /// Runs a read-only script on the nodes that `ask` selects. Returns the outputs that arrive
    /// within `wait`.
    pub fn read_all(
        self: &Arc<Self>,
        status: &Status,
        script: &Script,
        wait: Duration,
        ask: impl Fn(&MemberStatus) -> bool,
    ) -> BTreeMap<MemberName, String> {
        let (done, answers) = channel();
        let cluster = self.cluster();
        let pairs = cluster.members.iter().zip(&status.members);
        for (member, _) in pairs.filter(|(_, member_status)| ask(member_status)) {
            let reader = Arc::clone(self);
            let name = member.name.clone();
            let script = script.clone();
            let done = done.clone();
            // A thread that cannot start is like a node that does not answer.
            let _ = thread::Builder::new().name("read".to_owned()).spawn(move || {
                let _ = done.send(reader.read(&name, &script).ok().map(|output| (name, output)));
            });
        }
        drop(done);

        let deadline = Instant::now() + wait;
        let next = || answers.recv_timeout(deadline.saturating_duration_since(Instant::now())).ok();
        std::iter::from_fn(next).flatten().collect()
    }

    /// Reads the end of etcd's journal on a member's node; `None` if it still ends at `cursor`.
    ///
    /// # Errors
    /// If the node cannot be reached.
    pub fn read_journal(
        &self,
        name: &MemberName,
        cursor: &str,
        topic: journal::Topic,
    ) -> Result<Option<JournalTail>, ReadError> {
        self.read(name, &journal::script(cursor, topic)).map(|output| JournalTail::parse(&output))
    }

    /// Runs a read-only script on a member's node, and returns its output.
    ///
    /// # Errors
    /// If the node cannot be reached or the script fails.
    pub fn read(&self, name: &MemberName, script: &Script) -> Result<String, ReadError> {
        let cluster = self.cluster();
        let member = cluster.member(name).ok_or(ReadError::UnknownMember)?;
        let mut node = self.take_node(member).map_err(ReadError::Login)?;
        let output = node.output(script).map_err(|error| ReadError::Script(error.failure))?;
        let result = node.require_success(output).map_err(|error| ReadError::Script(error.failure));
        self.nodes.keep(member, node);
        result
    }

    /// Polls the members in the cluster file, then any others in etcd's member list. Does not
    /// diagnose those that are down.
    pub fn poll(&self) -> Status {
        let cluster = self.cluster();
        let mut status = Status { members: self.query_each(&cluster.members, &[]) };
        if status.members.iter().all(|member| member.response.is_err()) {
            self.query_former_addresses(&mut status);
        }
        status.complete_leaders();
        status.exclude_strangers(self.vault.listed_cluster());

        let listed = status.member_list().iter();
        let not_in_file: Vec<_> =
            listed.filter_map(|listed| self.member_outside_file(listed, &status)).collect();
        let others = self.query_each(&not_in_file, &status.members);
        status.members.extend(others);
        let asked = [cluster.members.clone(), not_in_file].concat();
        self.query_through_peers(&asked, &mut status);
        self.follow_newer_folder(&asked, &mut status);
        status.complete_leaders();
        status.mark_joining(&self.cluster().members, self.vault.listed_members());
        status.mark_out_of_reach();

        for member_status in &mut status.members {
            member_status.quota_bytes =
                self.cached().get(&member_status.address).and_then(|cached| cached.quota_bytes);
        }

        if status.members.iter().any(|member| member.stall().is_some()) {
            self.quiet_polls.store(0, Ordering::Relaxed);
        } else {
            self.quiet_polls.fetch_add(1, Ordering::Relaxed);
        }
        self.confirm(&asked, &mut status);
        status
    }

    /// How to reach an entry of etcd's member list. `None` if `status` already covers it.
    fn member_outside_file(&self, listed: &KnownMember, status: &Status) -> Option<Member> {
        let has_client_addresses =
            self.vault.cluster().members.iter().any(|member| member.client_address.is_some());
        // quorate's own requests never use a client address.
        let urls = if has_client_addresses { &listed.peer_urls } else { &listed.client_urls };
        let address = urls.iter().find_map(|url| Address::in_url(url))?;

        // A member that advertises a client address has been asked at its main address.
        let was_asked = |member: &Member| {
            let has_answered = status
                .members
                .iter()
                .any(|polled| polled.address == member.address && polled.is_up());
            listed.peer_urls.contains(&member.address.peer_url())
                && (member.client_address.is_some() || has_answered)
        };
        let in_file = &self.cluster().members;
        if in_file.iter().any(|member| member.address == address || was_asked(member))
            || status.members.iter().any(|polled| polled.address == address)
        {
            return None;
        }

        let first = in_file.first()?;
        let name = file_name(listed, status.member_list())?;
        Some(Member { login: first.login.clone(), ..Member::new(name, address) })
    }

    /// Each test of the write path adds a Raft entry, and the metrics are large. So the members take
    /// turns while all is well.
    fn has_turn(&self, member: &Member) -> bool {
        let polls = self.quiet_polls.load(Ordering::Relaxed);
        let members = &self.cluster().members;
        polls == 0 || members.get(polls % members.len().max(1)) == Some(member)
    }

    fn query_over_ssh(
        &self,
        mut node: Node,
        member: &Member,
    ) -> Result<MemberAnswer, RequestError> {
        let response = self.query_one(node.host(), member);
        // After any other error, the SSH connection may be broken.
        if matches!(response, Ok(_) | Err(RequestError::NotListening(_))) {
            self.nodes.keep(member, node);
        }
        response
    }

    fn query_one(
        &self,
        host: &mut dyn Host,
        member: &Member,
    ) -> Result<MemberAnswer, RequestError> {
        let cached = self.cached().remove(&member.address);
        if let Some(port) = self.vault.keyless_port() {
            return self.query_metrics_port(host, member, port);
        }

        let identity = identity_for(&self.vault, &member.name)?.recording(&self.served);
        let version = cached.as_ref().map(|cached| cached.version);
        let write_path = cached.is_none() || self.has_turn(member);
        let lacks_peer = cached.as_ref().is_some_and(|cached| cached.lacks_peer);
        let extras = Extras { metrics: write_path || lacks_peer, write_path };
        let Reply { answer: mut seen, metrics } =
            query_as_client(host, member, identity, version, extras)?;

        seen.peers = metrics.peers;
        let quota_bytes = match cached {
            // A restart between two polls may have raised the quota.
            Some(cached) if is_at_quota(seen.db_bytes, cached.quota_bytes) => {
                return self.query_one(host, member);
            }
            Some(cached) => {
                if !extras.metrics {
                    seen.peers = cached.peers;
                }
                cached.quota_bytes
            }
            None => {
                let mut strain = self.strain.lock().unwrap_or_else(PoisonError::into_inner);
                strain.insert(member.address, metrics.strain);
                metrics.quota_bytes
            }
        };
        self.remember(member, &seen, quota_bytes);
        Ok(seen)
    }

    fn remember(&self, member: &Member, seen: &MemberAnswer, quota_bytes: Option<u64>) {
        let mut others = seen.members.iter().filter(|entry| entry.id != seen.id);
        let peers = seen.peers.clone();
        let lacks_peer =
            peers.as_ref().is_some_and(|peers| others.any(|entry| !peers.contains(&entry.id)));
        let cached = Cached { version: seen.version, quota_bytes, peers, lacks_peer };
        self.cached().insert(member.address, cached);
    }

    /// Takes the cached connection to a member's node, or opens a new one.
    fn take_node(&self, member: &Member) -> Result<Node, RequestError> {
        let connector = self.connector.as_deref().ok_or(RequestError::TimedOut)?;
        self.nodes
            .take(connector, member)
            .map_err(|error| RequestError::Unusable(error.failure.to_string()))
    }

    fn detours(&self) -> MutexGuard<'_, BTreeMap<Address, Detour>> {
        self.detours.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn causes(&self) -> MutexGuard<'_, Causes> {
        self.causes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn cached(&self) -> MutexGuard<'_, BTreeMap<Address, Cached>> {
        self.cached.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The result of a request whose thread has panicked.
fn internal_error() -> RequestError {
    RequestError::Unusable("internal error; report it".to_owned())
}
