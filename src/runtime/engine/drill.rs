//! The drill's clients, which write, read and watch the members. Each has its own SSH connection.

mod check;
mod context;
mod leader_monitor;
mod reader;
mod sides;
mod writer;

use std::{
    sync::{Arc, PoisonError, mpsc::SyncSender},
    thread::{self, JoinHandle},
};

use self::context::ClientContext;
pub(super) use self::sides::NetworkPhase;
use super::{config::RunConfig, connector::Connector, message::Message};
use crate::{
    cluster::{EtcdVersion, Member, MemberName},
    logic::{
        record::drill::{DrillEvent, split::Sides},
        training::drill,
    },
    runtime::{
        engine::etcd::identity::TlsIdentity,
        ssh::{Host, HostError},
    },
};

/// A client's main loop. Returns when the connection is lost or the drill ends.
type ClientLoop = fn(&ClientContext, &Member, &mut dyn Host, &TlsIdentity) -> Result<(), HostError>;

/// A client's name, the node that it connects from, and its loop.
type Client<'a> = (&'static str, &'a MemberName, ClientLoop);

/// What a drill does to the cluster.
#[derive(Clone, Debug)]
pub(super) enum Experiment {
    /// Stops members, beginning with this one.
    Stop(MemberName),
    Split(Sides),
}

impl Experiment {
    /// The member that the drill is about, and through which its writes are read back.
    pub(super) fn subject(&self) -> &MemberName {
        match self {
            Self::Stop(node) => node,
            Self::Split(sides) => &sides.leader,
        }
    }

    /// The writer first, and a reader next. `None` if there is no other member than the subject.
    fn clients<'a>(&'a self, members: &'a [Member]) -> Option<Vec<Client<'a>>> {
        Some(match self {
            // No client depends on the member that is stopped.
            Self::Stop(stopped) => {
                let others = members.iter().map(|member| &member.name);
                let mut others = others.filter(|name| *name != stopped).cycle();
                vec![
                    ("writer", others.next()?, writer::write),
                    ("reader", others.next()?, reader::read),
                    ("monitor", others.next()?, leader_monitor::poll),
                ]
            }
            Self::Split(Sides { leader, majority, minority }) => vec![
                ("writer", majority.first()?, sides::use_majority),
                ("reader", leader, sides::read_minority::<false>),
                ("reader", leader, sides::read_minority::<true>),
                ("writer", leader, sides::write_minority),
                ("monitor", majority.last()?, leader_monitor::poll),
                ("monitor", minority.last()?, leader_monitor::poll),
            ],
        })
    }
}

/// The threads of a drill.
pub(super) struct Clients {
    shared: Arc<ClientContext>,
    threads: Vec<JoinHandle<()>>,
}

impl Clients {
    /// # Errors
    /// If a thread cannot be spawned.
    pub(super) fn start(
        config: &RunConfig,
        version: EtcdVersion,
        experiment: &Experiment,
        connector: Arc<dyn Connector>,
        reports: SyncSender<Message>,
    ) -> std::io::Result<(Self, DrillEvent)> {
        let prefix = format!("{}{}/", drill::PREFIX, config.nonce);
        let clients = experiment.clients(&config.cluster.members).unwrap_or_default();
        let [(_, writer, _), (_, reader, _), ..] = clients[..] else {
            return Err(std::io::Error::other("no other member"));
        };
        let began = DrillEvent::Began {
            writer: writer.clone(),
            reader: reader.clone(),
            prefix: prefix.clone(),
            back_s: drill::RESTART_AFTER_SECS,
        };

        let shared = Arc::new(ClientContext::new(
            config.clone(),
            version,
            prefix,
            experiment.clone(),
            connector,
            reports,
        ));
        let mut threads = Vec::new();
        for (name, node, client_loop) in clients {
            let Some(member) = config.cluster.member(node).cloned() else { continue };
            let shared = Arc::clone(&shared);
            let run = move || shared.run_client(name, &member, client_loop);
            threads.push(thread::Builder::new().name(format!("drill-{name}")).spawn(run)?);
        }

        let pulse = Arc::clone(&shared);
        let run = move || pulse.emit_pulses();
        threads.push(thread::Builder::new().name("drill-pulse".to_owned()).spawn(run)?);
        Ok((Self { shared, threads }, began))
    }

    /// Tells the clients of a split how far it has come.
    pub(super) fn set_network(&self, phase: NetworkPhase) {
        self.shared.board.lock().phase = phase;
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
