//! Writes the pending edits between the user's "go" and the run's first change.

use std::{
    io,
    path::PathBuf,
    sync::mpsc::{Receiver, Sender, channel},
    thread,
};

use crate::{
    app::{Error, edits::PendingEdits, launch::LaunchError},
    base::sanitize,
    logic::findings::{Key, found, values},
    runtime::engine::RunCommand,
};

/// If the edits cannot be written, the run logs a finding and stops instead of starting.
#[derive(Clone)]
pub(super) struct StartGate {
    engine: Sender<RunCommand>,
    edits: PendingEdits,
    failures: Sender<Error>,
}

impl StartGate {
    /// Returns the gate, and the errors of its failed writes.
    pub(super) fn new(engine: Sender<RunCommand>, edits: PendingEdits) -> (Self, Receiver<Error>) {
        let (failures, received) = channel();
        (Self { engine, edits, failures }, received)
    }

    /// Returns the front end's end of the run's commands.
    pub(super) fn spawn(self, mut has_started: bool) -> io::Result<Sender<RunCommand>> {
        let (commands, received) = channel::<RunCommand>();
        thread::Builder::new().name("start-gate".to_owned()).spawn(move || {
            for command in received {
                // The edits that follow a start belong to the next run.
                if command.is_approval() && !has_started {
                    if self.write().is_none() {
                        continue;
                    }
                    has_started = true;
                }
                if self.engine.send(command).is_err() {
                    return;
                }
            }
        })?;
        Ok(commands)
    }

    /// Returns the paths of the new certificates, or `None` if the write has failed.
    pub(super) fn write(&self) -> Option<Vec<PathBuf>> {
        self.edits.write().map_err(|error| self.refuse(error)).ok()
    }

    /// Logs the `error` of a write, and stops the run.
    pub(super) fn refuse(&self, error: Error) {
        let problem = if let Error::Launch(LaunchError::Renewal(cause)) = &error {
            let reason = sanitize::text(&cause.to_string());
            found(Key::EDIT_NOT_SAVED_CERTIFICATES, None, values!(reason = reason))
        } else {
            found(Key::EDIT_NOT_SAVED, None, values!(reason = sanitize::text(&error.to_string())))
        };
        // A send fails once the run has ended.
        let _ = self.failures.send(error);
        let _ = self.engine.send(RunCommand::Record(vec![problem.into()]));
        let _ = self.engine.send(RunCommand::Stop { at_once: false });
    }
}
