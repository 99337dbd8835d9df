//! A shell on a node, in its own SSH session with the run's login.

use std::{
    io,
    sync::{Arc, mpsc::SyncSender},
};

use crate::{
    cluster::{Cluster, MemberName},
    runtime::{
        engine::connector::ssh::SshConnector,
        ssh::shell::{ShellAccount, ShellEnd, ShellEvent, ShellHandle, ShellInput, Size, handle},
    },
    ui::screen::Msg,
};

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
        account: ShellAccount,
        (rows, cols): (u16, u16),
        messages: &SyncSender<Msg>,
    ) -> io::Result<Self> {
        let member = opener.cluster.member(node).ok_or(io::ErrorKind::NotFound)?.clone();
        let connector = Arc::clone(&opener.connector);
        let size = Size { cols, rows };
        let sender = messages.clone();
        let emit = move |event| match event {
            ShellEvent::Opened => true,
            ShellEvent::Output(bytes) => sender.send(Msg::Shell(bytes)).is_ok(),
            ShellEvent::Ended(end) => sender.send(Msg::ShellEnded(describe_end(end))).is_ok(),
        };

        let sender = messages.clone();
        let open = move |cancel: &_| {
            connector.shell(&member, account, size, cancel).inspect(|shell| {
                if let Some(password) = shell.sudo_password() {
                    drop(sender.send(Msg::SudoPassword(password.clone())));
                }
            })
        };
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
