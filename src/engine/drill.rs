//! The drill's clients: a writer, a reader and a leader monitor. Each has its own SSH connection,
//! and none depends on the member being stopped.

mod leader_monitor;
mod reader;
mod writer;

use std::{
    net::SocketAddr,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering::SeqCst},
        mpsc::SyncSender,
    },
    thread::{self, JoinHandle},
    time::Duration,
};

use super::{
    config::RunConfig,
    connector::Connector,
    etcd::{NoAnswer, connection::EtcdConnection, identity::Identity},
    message::Message,
};
use crate::{
    cluster::{Address, CLIENT_PORT, EtcdVersion, Member, MemberName},
    event::{
        RunEvent,
        drill::{Drilled, Pulse},
    },
    ssh::{Cancel, Host, HostError, https::TlsClient},
    steps::training::drill,
};

const EVERY: Duration = Duration::from_millis(100);
/// Short, because a request forwarded to a stopped leader never gets a response.
const LIMIT: Duration = Duration::from_millis(400);

/// A client's main loop. Returns when the connection is lost or the drill ends.
type Act = fn(&Shared, &Member, &mut dyn Host, &TlsClient) -> Result<(), HostError>;

/// State shared by the client threads.
struct Shared {
    config: RunConfig,
    version: EtcdVersion,
    prefix: String,
    connect: Arc<dyn Connector>,
    reports: SyncSender<Message>,
    cancel: Cancel,
    /// Once set, writing stops and all writes are read back through this member.
    finish: Mutex<Option<MemberName>>,
    /// The number of acknowledged writes, which is also the next sequence number.
    acked: AtomicU64,
    due: AtomicU64,
    written: AtomicU64,
    read: AtomicU64,
    plain: AtomicU64,
    wrong: AtomicU64,
}

/// The threads of a drill.
pub(super) struct Clients {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
}

impl Clients {
    /// Starts the clients, connecting through nodes other than `avoid`.
    ///
    /// # Errors
    /// If a thread cannot be spawned.
    pub(super) fn start(
        config: &RunConfig,
        version: EtcdVersion,
        avoid: &MemberName,
        connector: Arc<dyn Connector>,
        reports: SyncSender<Message>,
    ) -> std::io::Result<Self> {
        let prefix = format!("{}{}/", drill::PREFIX, config.nonce);
        let shared = Arc::new(Shared {
            config: config.clone(),
            version,
            prefix: prefix.clone(),
            connect: connector,
            reports,
            cancel: Cancel::default(),
            finish: Mutex::default(),
            acked: AtomicU64::new(0),
            due: AtomicU64::new(0),
            written: AtomicU64::new(0),
            read: AtomicU64::new(0),
            plain: AtomicU64::new(0),
            wrong: AtomicU64::new(0),
        });
        let others: Vec<_> =
            config.cluster.members.iter().filter(|m| m.name != *avoid).cloned().collect();
        let nth = |n: usize| others.get(n % others.len().max(1)).cloned();
        let (Some(writer), Some(reader), Some(leader_monitor)) = (nth(0), nth(1), nth(2)) else {
            return Err(std::io::Error::other("no other member"));
        };
        shared.tell(Drilled::Began {
            writer: writer.name.clone(),
            reader: reader.name.clone(),
            prefix,
            back_s: drill::BACK_S,
        });
        let clients: [(&str, Member, Act); 3] = [
            ("writer", writer, writer::write),
            ("reader", reader, reader::read),
            ("leader_monitor", leader_monitor, leader_monitor::look),
        ];
        let mut threads = Vec::new();
        for (name, member, client_loop) in clients {
            let shared = Arc::clone(&shared);
            let run = move || shared.connected(name, &member, client_loop);
            threads.push(thread::Builder::new().name(format!("drill-{name}")).spawn(run)?);
        }
        let pulse = Arc::clone(&shared);
        let run = move || pulse.pulse();
        threads.push(thread::Builder::new().name("drill-pulse".to_owned()).spawn(run)?);
        Ok(Self { shared, threads })
    }

    /// Stops writing, verifies all writes through the given member, and deletes the drill's keys.
    pub(super) fn finish(&self, through: MemberName) {
        *self.shared.finish.lock().unwrap_or_else(PoisonError::into_inner) = Some(through);
    }

    /// Cancels and joins all threads.
    pub(super) fn end(self) {
        self.shared.cancel.cancel();
        for thread in self.threads {
            // The panic hook has already reported any panic.
            let _ = thread.join();
        }
    }
}

impl Shared {
    fn tell(&self, event: Drilled) {
        // The channel closes only during shutdown.
        let _ = self.reports.send(Message::Event(RunEvent::Drill { what: event }));
    }

    fn finishing(&self) -> Option<MemberName> {
        self.finish.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Runs a client on its own SSH connection, and reconnects whenever that is lost.
    fn connected(
        &self,
        name: &str,
        member: &Member,
        client_loop: impl Fn(&Self, &Member, &mut dyn Host, &TlsClient) -> Result<(), HostError>,
    ) {
        let identity = Identity::of(&self.config.vault, &member.name);
        let Some(Ok(identity)) = identity else { return };
        let tls = identity.on(CLIENT_PORT);
        while !self.cancel.is_cancelled() {
            match self.connect.connect(member, &self.cancel) {
                Ok(mut connection) => {
                    if client_loop(self, member, connection.host.as_mut(), tls).is_ok() {
                        return;
                    }
                }
                // Once writing has begun, the pulse events reveal a disconnected client.
                Err(failure) if self.due.load(SeqCst) == 0 && !self.cancel.is_cancelled() => {
                    let (node, reason) = (&member.name, &failure.reason);
                    let message = format!("The {name} cannot connect to {node} yet: {reason}.");
                    self.tell(Drilled::Failed { says: message });
                }
                Err(_) => {}
            }
            if self.cancel.sleep(Duration::from_secs(1)) {
                return;
            }
        }
    }

    fn pulse(&self) {
        while !self.cancel.sleep(EVERY) {
            if self.due.load(SeqCst) == 0 {
                continue;
            }
            let waiting = self.due.load(SeqCst).saturating_sub(self.acked.load(SeqCst));
            self.tell(Drilled::Pulse(Pulse {
                written: self.written.swap(0, SeqCst),
                waiting,
                read: self.read.swap(0, SeqCst),
                plain: self.plain.swap(0, SeqCst),
                wrong: self.wrong.swap(0, SeqCst),
            }));
        }
    }

    /// All member addresses in failover order, starting with `member`.
    fn endpoints(&self, member: &Member) -> Vec<Address> {
        let others = self.config.cluster.members.iter().filter(|m| m.name != member.name);
        std::iter::once(member).chain(others).map(|m| m.address).collect()
    }
}

/// Connects to a member's client port. Returns `None` if the member is unavailable, and an error if
/// the SSH connection is.
fn connect<'a>(
    host: &'a mut dyn Host,
    tls: &TlsClient,
    address: Address,
) -> Result<Option<EtcdConnection<'a>>, HostError> {
    match EtcdConnection::open(host, tls, SocketAddr::new(address.ip(), CLIENT_PORT), LIMIT) {
        Ok(connection) => Ok(Some(connection)),
        Err(NoAnswer::Node(error @ (HostError::Lost { .. } | HostError::Cancelled))) => Err(error),
        Err(_) => Ok(None),
    }
}
