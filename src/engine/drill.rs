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
    etcd::{RequestError, connection::EtcdConnection, identity::TlsIdentity},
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

const REQUEST_INTERVAL: Duration = Duration::from_millis(100);
/// Short, because a request forwarded to a stopped leader never gets a response.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(400);

/// A client's main loop. Returns when the connection is lost or the drill ends.
type ClientLoop = fn(&ClientContext, &Member, &mut dyn Host, &TlsClient) -> Result<(), HostError>;

/// State shared by the client threads.
struct ClientContext {
    config: RunConfig,
    version: EtcdVersion,
    prefix: String,
    connector: Arc<dyn Connector>,
    reports: SyncSender<Message>,
    cancel: Cancel,
    /// Once set, writing stops and all writes are read back through this member.
    verify_through: Mutex<Option<MemberName>>,
    /// The number of acknowledged writes, which is also the next sequence number.
    acked: AtomicU64,
    writes_due: AtomicU64,
    written: AtomicU64,
    linearizable_reads: AtomicU64,
    serializable_reads: AtomicU64,
    mismatched_reads: AtomicU64,
}

/// The threads of a drill.
pub(super) struct Clients {
    shared: Arc<ClientContext>,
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
        let shared = Arc::new(ClientContext {
            config: config.clone(),
            version,
            prefix: prefix.clone(),
            connector,
            reports,
            cancel: Cancel::default(),
            verify_through: Mutex::default(),
            acked: AtomicU64::new(0),
            writes_due: AtomicU64::new(0),
            written: AtomicU64::new(0),
            linearizable_reads: AtomicU64::new(0),
            serializable_reads: AtomicU64::new(0),
            mismatched_reads: AtomicU64::new(0),
        });
        let others: Vec<_> =
            config.cluster.members.iter().filter(|m| m.name != *avoid).cloned().collect();
        let nth = |n: usize| others.get(n % others.len().max(1)).cloned();
        let (Some(writer), Some(reader), Some(leader_monitor)) = (nth(0), nth(1), nth(2)) else {
            return Err(std::io::Error::other("no other member"));
        };
        shared.emit(Drilled::Began {
            writer: writer.name.clone(),
            reader: reader.name.clone(),
            prefix,
            back_s: drill::RESTART_AFTER_SECS,
        });
        let clients: [(&str, Member, ClientLoop); 3] = [
            ("writer", writer, writer::write),
            ("reader", reader, reader::read),
            ("leader_monitor", leader_monitor, leader_monitor::poll),
        ];
        let mut threads = Vec::new();
        for (name, member, client_loop) in clients {
            let shared = Arc::clone(&shared);
            let run = move || shared.run_client(name, &member, client_loop);
            threads.push(thread::Builder::new().name(format!("drill-{name}")).spawn(run)?);
        }
        let pulse = Arc::clone(&shared);
        let run = move || pulse.emit_pulses();
        threads.push(thread::Builder::new().name("drill-pulse".to_owned()).spawn(run)?);
        Ok(Self { shared, threads })
    }

    /// Stops writing, verifies all writes through the given member, and deletes the drill's keys.
    pub(super) fn finish(&self, through: MemberName) {
        *self.shared.verify_through.lock().unwrap_or_else(PoisonError::into_inner) = Some(through);
    }

    /// Cancels and joins all threads.
    pub(super) fn shut_down(self) {
        self.shared.cancel.cancel();
        for thread in self.threads {
            // The panic hook has already reported any panic.
            let _ = thread.join();
        }
    }
}

impl ClientContext {
    fn emit(&self, event: Drilled) {
        // The channel closes only during shutdown.
        let _ = self.reports.send(Message::Event(RunEvent::Drill { what: event }));
    }

    fn finishing(&self) -> Option<MemberName> {
        self.verify_through.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Runs a client on its own SSH connection, and reconnects whenever that is lost.
    fn run_client(
        &self,
        name: &str,
        member: &Member,
        client_loop: impl Fn(&Self, &Member, &mut dyn Host, &TlsClient) -> Result<(), HostError>,
    ) {
        let identity = TlsIdentity::for_member(&self.config.vault, &member.name);
        let Some(Ok(identity)) = identity else { return };
        let tls = identity.for_port(CLIENT_PORT);
        while !self.cancel.is_cancelled() {
            match self.connector.connect(member, &self.cancel) {
                Ok(mut connection) => {
                    if client_loop(self, member, connection.host.as_mut(), tls).is_ok() {
                        return;
                    }
                }
                // Once writing has begun, the pulse events reveal a disconnected client.
                Err(failure)
                    if self.writes_due.load(SeqCst) == 0 && !self.cancel.is_cancelled() =>
                {
                    let (node, reason) = (&member.name, &failure.reason);
                    let message = format!("The {name} cannot connect to {node} yet: {reason}.");
                    self.emit(Drilled::Failed { says: message });
                }
                Err(_) => {}
            }
            if self.cancel.sleep(Duration::from_secs(1)) {
                return;
            }
        }
    }

    fn emit_pulses(&self) {
        while !self.cancel.sleep(REQUEST_INTERVAL) {
            if self.writes_due.load(SeqCst) == 0 {
                continue;
            }
            let waiting = self.writes_due.load(SeqCst).saturating_sub(self.acked.load(SeqCst));
            self.emit(Drilled::Pulse(Pulse {
                written: self.written.swap(0, SeqCst),
                waiting,
                read: self.linearizable_reads.swap(0, SeqCst),
                plain: self.serializable_reads.swap(0, SeqCst),
                wrong: self.mismatched_reads.swap(0, SeqCst),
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
    match EtcdConnection::open(
        host,
        tls,
        SocketAddr::new(address.ip(), CLIENT_PORT),
        REQUEST_TIMEOUT,
    ) {
        Ok(connection) => Ok(Some(connection)),
        Err(RequestError::Node(error @ (HostError::Lost { .. } | HostError::Cancelled))) => {
            Err(error)
        }
        Err(_) => Ok(None),
    }
}
