//! A shell on a node, in its own SSH session with the run's login. Its output is searched for
//! mistakes that leave no other trace.

use std::{
    collections::BTreeMap,
    io,
    sync::{Arc, mpsc::SyncSender},
    time::{Duration, Instant},
};

use crate::{
    cluster::{Cluster, MemberName},
    runtime::{
        engine::{connector::ssh::SshConnector, diagnose::shell::ShellDiagnosis},
        ssh::shell::{ShellEnd, ShellEvent, ShellHandle, ShellInput, Size, handle},
    },
    ui::screen::Msg,
};

/// The same diagnosis is not repeated within this time.
const DEDUP_WINDOW: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub struct ShellOpener {
    /// The cluster as planned.
    pub cluster: Arc<Cluster>,
    pub connector: Arc<SshConnector>,
}

/// An open shell; dropping it ends the shell.
pub(crate) struct OpenShell(ShellHandle);

impl OpenShell {
    pub(crate) fn start(
        opener: &ShellOpener,
        node: &MemberName,
        (rows, cols): (u16, u16),
        messages: &SyncSender<Msg>,
    ) -> io::Result<Self> {
        let member = opener.cluster.member(node).ok_or(io::ErrorKind::NotFound)?.clone();
        let connector = Arc::clone(&opener.connector);
        let size = Size { cols, rows };
        let (mut diagnosis, mut last_seen) = (ShellDiagnosis::new(node.clone()), BTreeMap::new());
        let sender = messages.clone();
        let emit = move |event| match event {
            ShellEvent::Opened => true,
            ShellEvent::Output(bytes) => {
                let findings = diagnosis.feed(&bytes);
                let fresh = findings.into_iter().filter(|f| {
                    let last = last_seen.insert(f.id().to_owned(), Instant::now());
                    last.is_none_or(|seen_at| seen_at.elapsed() > DEDUP_WINDOW)
                });
                // Show the output first, then the explanation.
                let all = std::iter::once(Msg::Shell(bytes))
                    .chain(fresh.map(|found| Msg::ShellFinding(Box::new(found))));
                all.into_iter().all(|msg| sender.send(msg).is_ok())
            }
            ShellEvent::Ended(end) => sender.send(Msg::ShellEnded(describe_end(end))).is_ok(),
        };
        let open = move |cancel: &_| connector.shell(&member, size, cancel);
        handle::spawn(node.as_str(), open, emit).map(Self)
    }

    pub(crate) fn send_keys(&self, bytes: Vec<u8>) {
        self.0.send(ShellInput::Keys(bytes));
    }

    pub(crate) fn resize(&self, rows: u16, cols: u16) {
        self.0.send(ShellInput::Resize(Size { cols, rows }));
    }
}

/// Completes the sentence "The shell on NODE …".
fn describe_end(end: ShellEnd) -> String {
    match end {
        ShellEnd::Exit(_) | ShellEnd::Closed => "has ended".to_owned(),
        ShellEnd::Lost(reason) => format!("could not be opened: {reason}"),
    }
}
