//! The drill's clients: a writer, a reader and a leader monitor. Each has its own SSH connection,
//! and none depends on the member being stopped.

mod context;
mod leader_monitor;
mod reader;
mod writer;

use std::{
    sync::{Arc, PoisonError, mpsc::SyncSender},
    thread::{self, JoinHandle},
};

use self::context::ClientContext;
use super::{config::RunConfig, connector::Connector, message::Message};
use crate::{
    cluster::{EtcdVersion, Member, MemberName},
    logic::{record::drill::DrillEvent, training::drill},
    runtime::{
        engine::etcd::identity::TlsIdentity,
        ssh::{Host, HostError},
    },
};

/// A client's main loop. Returns when the connection is lost or the drill ends.
type ClientLoop = fn(&ClientContext, &Member, &mut dyn Host, &TlsIdentity) -> Result<(), HostError>;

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
        let shared = Arc::new(ClientContext::new(
            config.clone(),
            version,
            prefix.clone(),
            connector,
            reports,
        ));

        let others: Vec<_> =
            config.cluster.members.iter().filter(|m| m.name != *avoid).cloned().collect();
        let nth = |n: usize| others.get(n % others.len().max(1)).cloned();
        let (Some(writer), Some(reader), Some(leader_monitor)) = (nth(0), nth(1), nth(2)) else {
            return Err(std::io::Error::other("no other member"));
        };
        shared.emit(DrillEvent::Began {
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
