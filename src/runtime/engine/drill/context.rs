//! The state and connection handling that the drill's clients share.

use std::{
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering::SeqCst},
        mpsc::SyncSender,
    },
    time::Duration,
};

use super::{Experiment, leader_monitor::Monitor, sides::Board};
use crate::{
    cluster::{EtcdVersion, Member, MemberName},
    logic::{
        record::{
            Event,
            drill::{DrillEvent, Pulse},
        },
        survey::endpoint::Port,
    },
    runtime::{
        engine::{
            config::RunConfig,
            connector::Connector,
            etcd::{RequestError, connection::EtcdConnection, identity::TlsIdentity},
            message::Message,
        },
        ssh::{Cancel, Host, HostError},
    },
};

pub(super) const REQUEST_INTERVAL: Duration = Duration::from_millis(100);
/// Short, because a request forwarded to a stopped leader never gets a response.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_millis(400);

/// State shared by the client threads.
pub(super) struct ClientContext {
    pub(super) config: RunConfig,
    pub(super) version: EtcdVersion,
    pub(super) prefix: String,
    pub(super) experiment: Experiment,
    pub(super) monitor: Mutex<Monitor>,
    pub(super) board: Board,
    pub(super) connector: Arc<dyn Connector>,
    pub(super) reports: SyncSender<Message>,
    pub(super) cancel: Cancel,
    /// Once set, writing stops and all writes are read back through this member.
    pub(super) verify_through: Mutex<Option<MemberName>>,
    /// The number of acknowledged writes, which is also the next sequence number.
    pub(super) acked: AtomicU64,
    pub(super) writes_due: AtomicU64,
    pub(super) written: AtomicU64,
    pub(super) linearizable_reads: AtomicU64,
    pub(super) serializable_reads: AtomicU64,
    pub(super) mismatched_reads: AtomicU64,
}

impl ClientContext {
    pub(super) fn new(
        config: RunConfig,
        version: EtcdVersion,
        prefix: String,
        experiment: Experiment,
        connector: Arc<dyn Connector>,
        reports: SyncSender<Message>,
    ) -> Self {
        Self {
            config,
            version,
            prefix,
            experiment,
            monitor: Mutex::default(),
            board: Board::default(),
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
        }
    }

    pub(super) fn emit(&self, event: DrillEvent) {
        // The channel closes only during shutdown.
        let _ = self.reports.send(Message::Event(Event::Drill { what: event }));
    }

    pub(super) fn finishing(&self) -> Option<MemberName> {
        self.verify_through.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Runs a client on its own SSH connection, and reconnects whenever that is lost.
    pub(super) fn run_client(
        &self,
        name: &str,
        member: &Member,
        client_loop: impl Fn(&Self, &Member, &mut dyn Host, &TlsIdentity) -> Result<(), HostError>,
    ) {
        let Ok(tls) = &TlsIdentity::for_member(&self.config.vault, &member.name) else { return };
        while !self.cancel.is_cancelled() {
            match self.connector.connect(member, &self.cancel) {
                Ok(mut connection) => {
                    if client_loop(self, member, connection.host.as_mut(), tls).is_ok() {
                        return;
                    }
                }
                Err(failure) => {
                    // Once writing has begun, the pulse events reveal a disconnected client.
                    if self.writes_due.load(SeqCst) == 0 && !self.cancel.is_cancelled() {
                        let node = &member.name;
                        let reason = &failure.reason;
                        let message = format!("The {name} cannot connect to {node} yet: {reason}.");
                        self.emit(DrillEvent::Failed { error: message });
                    }
                    if !failure.retryable {
                        return;
                    }
                }
            }

            if self.cancel.sleep(Duration::from_secs(1)) {
                return;
            }
        }
    }

    pub(super) fn emit_pulses(&self) {
        let mut last_replies = None;
        while !self.cancel.sleep(REQUEST_INTERVAL) {
            if self.writes_due.load(SeqCst) == 0 {
                continue;
            }
            let waiting = self.writes_due.load(SeqCst).saturating_sub(self.acked.load(SeqCst));
            self.emit(DrillEvent::Pulse(Pulse {
                written: self.written.swap(0, SeqCst),
                waiting,
                read: self.linearizable_reads.swap(0, SeqCst),
                plain: self.serializable_reads.swap(0, SeqCst),
                wrong: self.mismatched_reads.swap(0, SeqCst),
            }));

            let replies = self.board.replies();
            if matches!(self.experiment, Experiment::Split(_))
                && last_replies.replace(replies.clone()).as_ref() != Some(&replies)
            {
                self.emit(replies.into());
            }
        }
    }

    /// The members that a client on `member`'s node can reach throughout the drill.
    pub(super) fn side_of(&self, member: &Member) -> Vec<&Member> {
        let is_on_side = |other: &&Member| match &self.experiment {
            Experiment::Stop(_) => true,
            Experiment::Split(sides) => {
                sides.minority.contains(&other.name) == sides.minority.contains(&member.name)
            }
        };
        self.config.cluster.members.iter().filter(is_on_side).collect()
    }

    /// All members in failover order, starting with `member`.
    pub(super) fn endpoints<'a>(&'a self, member: &'a Member) -> Vec<&'a Member> {
        let others = self.config.cluster.members.iter().filter(|m| m.name != member.name);
        std::iter::once(member).chain(others).collect()
    }
}

/// Connects to a member's client port. Returns `None` if the member is unavailable, and an error if
/// the SSH connection is.
pub(super) fn connect<'a>(
    host: &'a mut dyn Host,
    tls: &TlsIdentity,
    member: &Member,
) -> Result<Option<EtcdConnection<'a>>, HostError> {
    match tls.open(host, member, Port::Client, REQUEST_TIMEOUT) {
        Ok(connection) => Ok(Some(connection)),
        Err(RequestError::Node(error @ (HostError::Lost { .. } | HostError::Cancelled))) => {
            Err(error)
        }
        Err(_) => Ok(None),
    }
}
