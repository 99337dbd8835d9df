//! Executes a run. A pure scheduler picks each node's next job, and one worker per node runs it.
//!
//! The engine is independent of the front ends: it receives commands and emits events.

pub(crate) mod backoff;
pub mod command;
#[warn(clippy::disallowed_methods)] // pure
pub mod config;
pub mod connector;
mod coordinator;
pub mod diagnose;
mod download;
mod drill;
pub mod etcd;
#[warn(clippy::disallowed_methods)] // pure
pub mod evaluate;
pub(crate) mod exec;
#[warn(clippy::disallowed_methods)] // pure
pub mod job;
pub mod kept_nodes;
pub mod message;
pub mod node;
pub mod observe;
mod policy;
#[warn(clippy::disallowed_methods)] // pure
pub mod scheduler;
pub mod status;
#[cfg(test)]
pub(crate) mod tests;
pub mod vault;
pub mod verify;
pub mod worker;

use std::{
    io,
    sync::{
        Arc,
        mpsc::{self, Receiver, Sender, SyncSender},
    },
    thread::{self, JoinHandle},
};

pub(crate) use self::coordinator::debug_log::log_assessment;
pub use self::{
    command::{DrillStep, RunCommand},
    config::{Lab, RunConfig},
    connector::{ConnectFailure, Connection, Connector},
    node::{Node, NodeError},
    policy::Policy,
    vault::{Vault, VaultError},
};
use self::{coordinator::Coordinator, message::Message};
use crate::{logic::record::Record, runtime::ssh::Cancel};

/// Bounded, so that a node that floods the coordinator with output gets backpressure.
const INBOX_CAPACITY: usize = 4_096;

/// A run in progress.
pub struct Run {
    pub commands: Sender<RunCommand>,
    /// Always ends with [`RunEnded`](crate::logic::record::Event::RunEnded).
    pub events: Receiver<Record>,
    thread: JoinHandle<()>,
}

impl Run {
    /// Waits until all threads of the run have ended.
    pub fn join(self) {
        drop(self.events);
        // The panic hook has already reported any panic.
        let _ = self.thread.join();
    }
}

/// Starts a run on background threads.
///
/// # Errors
/// If a thread cannot be spawned.
pub fn start(config: RunConfig, connector: Arc<dyn Connector>) -> io::Result<Run> {
    let (commands, command_receiver) = mpsc::channel::<RunCommand>();
    let (events, event_receiver) = mpsc::channel();
    let (inbox, messages) = mpsc::sync_channel(INBOX_CAPACITY);
    let cancel = Cancel::default();

    spawn_command_forwarder(command_receiver, inbox.clone(), cancel.clone())?;
    let thread = thread::Builder::new().name("engine".to_owned()).spawn(move || {
        Coordinator::new(config, events).run_to_end(&connector, &cancel, &inbox, &messages);
    })?;
    Ok(Run { commands, events: event_receiver, thread })
}

/// A separate thread, because "Stop now" must work even while the inbox is full.
fn spawn_command_forwarder(
    commands: Receiver<RunCommand>,
    inbox: SyncSender<Message>,
    cancel: Cancel,
) -> io::Result<()> {
    thread::Builder::new().name("orders".to_owned()).spawn(move || {
        for command in commands {
            if matches!(command, RunCommand::Stop { at_once: true }) {
                cancel.cancel();
            }
            if inbox.send(Message::Command(command)).is_err() {
                return;
            }
        }
    })?;
    Ok(())
}
