//! Writes the pending edits between the user's "go" and the run's first change.

use std::{
    io,
    sync::mpsc::{Sender, channel},
    thread,
};

use super::PendingEdits;
use crate::{base::sanitize, logic::findings::found, runtime::engine::RunCommand};

/// Returns the screen's end of the run's commands. If the edits cannot be written, the run stops
/// instead of starting.
pub(crate) fn spawn(
    run: Sender<RunCommand>,
    edits: PendingEdits,
) -> io::Result<Sender<RunCommand>> {
    let (commands, received) = channel::<RunCommand>();
    thread::Builder::new().name("start-gate".to_owned()).spawn(move || {
        let mut has_started = false;
        for command in received {
            // The edits that follow a start belong to the next run.
            if command.is_approval() && !has_started {
                if let Err(error) = edits.write() {
                    let reason = sanitize::text(&error.to_string());
                    let problem = found("edit-not-saved", None, &[("reason", &reason)]);
                    // A send fails once the run has ended.
                    let _ = run.send(RunCommand::Record(vec![problem.into()]));
                    let _ = run.send(RunCommand::Stop { at_once: false });
                    continue;
                }
                has_started = true;
            }
            let _ = run.send(command);
        }
    })?;
    Ok(commands)
}
