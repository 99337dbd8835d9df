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
        let name = node.clone();
        let emit = move |event| {
            let message = match event {
                // After quorate has closed a shell, the node may already have a new one.
                ShellEvent::Opened | ShellEvent::Ended(ShellEnd::Closed) => return true,
                ShellEvent::Output(bytes) => Msg::Shell(name.clone(), bytes),
                ShellEvent::Silent(is_silent) => Msg::ShellSilent(name.clone(), is_silent),
                ShellEvent::Ended(ShellEnd::Exit(_)) => Msg::ShellEnded(name.clone(), None),
                ShellEvent::Ended(ShellEnd::Lost(reason)) => {
                    Msg::ShellEnded(name.clone(), Some(reason))
                }
            };
            sender.send(message).is_ok()
        };

        let sender = messages.clone();
        let open = move |cancel: &_| {
            connector.shell(&member, account, size, cancel).inspect(|shell| {
                if let Some(password) = shell.sudo_password() {
                    drop(sender.send(Msg::SudoPassword(member.name.clone(), password.clone())));
                }
            })
        };
        handle::spawn(node.as_str(), open, emit).map(Self)
    }

    pub(crate) fn send(&self, input: ShellInput) {
        self.0.send(input);
    }
}
