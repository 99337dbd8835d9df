//! The student's shell on a node, into which a course's test types the solutions.

use std::{
    io,
    sync::{Arc, Mutex, PoisonError},
};

use crate::{
    base::sanitize,
    cluster::Member,
    runtime::{
        engine::connector::ssh::SshConnector,
        ssh::shell::{ShellAccount, ShellEvent, ShellHandle, ShellInput, Size, spawn},
    },
};

/// Wide enough that no command wraps.
const SIZE: Size = Size { cols: 250, rows: 24 };
const KEPT_BYTES: usize = 4096;

pub(super) struct StudentShell {
    handle: ShellHandle,
    /// The end of the output.
    tail: Arc<Mutex<Vec<u8>>>,
}

impl StudentShell {
    pub(super) fn open(connector: &Arc<SshConnector>, member: &Member) -> io::Result<Self> {
        let tail = Arc::<Mutex<Vec<u8>>>::default();
        let connector = Arc::clone(connector);
        let target = member.clone();
        let output = Arc::clone(&tail);
        let emit = move |event| {
            if let ShellEvent::Output(bytes) = event {
                let mut tail = output.lock().unwrap_or_else(PoisonError::into_inner);
                tail.extend(bytes);
                let excess = tail.len().saturating_sub(KEPT_BYTES);
                tail.drain(..excess);
            }
            true
        };
        let open = move |cancel: &_| connector.shell(&target, ShellAccount::Root, SIZE, cancel);
        Ok(Self { handle: spawn(member.name.as_str(), open, emit)?, tail })
    }

    pub(super) fn enter(&self, command: &str) {
        self.handle.send(ShellInput::Keys(format!("{command}\r").into_bytes()));
    }

    /// The last whole line that the shell shows, which is the one above its prompt.
    pub(super) fn last_line(&self) -> String {
        let tail = self.tail.lock().unwrap_or_else(PoisonError::into_inner);
        let mut lines = tail.split(|byte| *byte == b'\n').rev().skip(1).map(sanitize::line);
        lines.find(|line| !line.trim().is_empty()).unwrap_or_default()
    }
}
