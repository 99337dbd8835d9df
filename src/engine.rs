//! Carries out a run. The scheduler is pure and decides what each node does next; the workers do it.
//!
//! The engine knows no front end: it takes orders, and reports events.

pub mod command;
#[warn(clippy::disallowed_methods)] // pure
pub mod config;
pub mod connector;
mod coordinator;
pub mod diagnose;
mod drill;
pub mod etcd;
#[warn(clippy::disallowed_methods)] // pure
pub mod evaluate;
mod exec;
#[warn(clippy::disallowed_methods)] // pure
pub mod job;
pub mod message;
pub mod observe;
#[warn(clippy::disallowed_methods)] // pure
pub mod scheduler;
pub mod status;
#[cfg(test)]
mod tests;
pub mod vault;
pub mod verify;
pub mod worker;

use std::{
    io,
    sync::{
        Arc,
        mpsc::{self, Receiver, Sender},
    },
    thread::{self, JoinHandle},
};

pub use self::{
    command::{DrillStep, Order},
    config::RunConfig,
    connector::{ConnectFailure, Connection, Connector},
    vault::{Vault, VaultError},
};
use self::{coordinator::Coordinator, message::Message};
use crate::{
    event::{Intent, Stamped, StepOutcome},
    ssh::Cancel,
};

/// Messages that may wait for the coordinator. A node that floods is slowed down, not buffered.
const WAITING: usize = 4_096;

/// A run in progress.
pub struct Run {
    pub orders: Sender<Order>,
    /// The last one is [`RunEnded`](crate::event::RunEvent::RunEnded).
    pub events: Receiver<Stamped>,
    thread: JoinHandle<()>,
}

impl Run {
    /// Waits until all threads of the run have ended.
    pub fn join(self) {
        drop(self.events);
        // The panic hook has already reported a panic there.
        let _ = self.thread.join();
    }
}

/// Starts a run on threads of its own.
///
/// # Errors
/// If the system has no thread to give.
pub fn start(config: RunConfig, connect: Arc<dyn Connector>) -> io::Result<Run> {
    let (orders, wanted) = mpsc::channel::<Order>();
    let (events, happened) = mpsc::channel();
    let (inbox, messages) = mpsc::sync_channel(WAITING);
    let cancel = Cancel::default();
    let forward = inbox.clone();
    let stop_now = cancel.clone();
    // A thread of its own, because "Stop now" must work even while the inbox is full.
    thread::Builder::new().name("orders".to_owned()).spawn(move || {
        for order in wanted {
            if matches!(order, Order::Stop { at_once: true }) {
                stop_now.cancel();
            }
            if forward.send(Message::Order(order)).is_err() {
                return;
            }
        }
    })?;
    let thread = thread::Builder::new().name("engine".to_owned()).spawn(move || {
        Coordinator::new(config, events).run_to_end(&connect, &cancel, &inbox, &messages);
    })?;
    Ok(Run { orders, events: happened, thread })
}

/// Whether that outcome of the last step is what the command was meant to achieve.
#[must_use]
pub fn went_well(intent: Intent, outcome: StepOutcome) -> bool {
    match intent {
        Intent::Check | Intent::Members => outcome == StepOutcome::Unchanged,
        Intent::Up | Intent::Reset => matches!(outcome, StepOutcome::Unchanged | StepOutcome::Done),
    }
}
