//! A TCP connection from a node through bash. Unlike sshd's forwarding, it holds up no other channel
//! while the destination is silent, and it works with `AllowTcpForwarding no`.

use std::{
    io::{ErrorKind, Read},
    net::SocketAddr,
    time::{Duration, Instant},
};

use ssh2::ExtendedData;

use super::{
    HostError,
    script_runner::{self, REQUEST_TIMEOUT},
    session::Channel,
    tunnel::Tunnel,
};
use crate::base::sanitize;

/// Prints $2, connects to host $0 on port $1, prints $2 again, and relays bytes both ways. The first
/// job ends an attempt whose channel has closed, because sshd counts a session until its process ends.
///
/// `cat` cannot relay: that of uutils 0.8 and 0.9 uses splice(2), which keeps sshd's pipe locked while
/// the socket is idle or full, and so hangs the whole connection. With `bs`, `dd` passes on each partial
/// read at once. `status_checks/client_port.sh` knows these programs by name, to tell them from applications.
const SCRIPT: &str = "printf %s \"$2\"; { read -r _; kill $$; } <&0 >&- 2>&- & \
     exec 3<>\"/dev/tcp/$0/$1\"; failed=$?; exec 2>/dev/null; kill -9 %%; wait; [ $failed = 0 ] || exit; \
     printf %s \"$2\"; dd bs=65536 <&3 & exec >&-; dd bs=65536 >&3; kill %%";

/// The limit on the output of the login shell.
const MAX_BANNER_BYTES: usize = 64 * 1024;

/// A relay that has not connected yet.
pub(super) struct Relay {
    channel: Channel,
    to: SocketAddr,
    nonce: String,
}

impl Relay {
    pub(super) fn start(mut channel: Channel, to: SocketAddr) -> Result<Self, HostError> {
        let nonce = script_runner::nonce()?;
        let command = format!("exec bash --norc -c '{SCRIPT}' {} {} {nonce}", to.ip(), to.port());
        // Unread data on stderr would hide the EOF.
        channel.request(REQUEST_TIMEOUT, |raw| raw.handle_extended_data(ExtendedData::Merge))?;
        channel.request(REQUEST_TIMEOUT, |raw| raw.exec(&command))?;
        Ok(Self { channel, to, nonce })
    }

    /// Waits until bash runs. The time of a slow login shell says nothing about the destination.
    pub(super) fn await_bash(mut self, timeout: Duration) -> Result<Self, HostError> {
        match self.read_nonce(Instant::now(), timeout) {
            Err(HostError::Unreachable { reason, .. }) => Err(HostError::NoForwarding { reason }),
            result => result.map(|()| self),
        }
    }

    /// `timeout` counts from `since`, and then applies to each response.
    pub(super) fn connect(
        mut self,
        since: Instant,
        timeout: Duration,
    ) -> Result<Tunnel, HostError> {
        self.read_nonce(since, timeout)?;
        // From here on, stderr must not mix with the tunneled data.
        self.channel.request(timeout, |raw| raw.handle_extended_data(ExtendedData::Ignore))?;
        Ok(Tunnel::new(self.channel, timeout))
    }

    fn read_nonce(&mut self, since: Instant, timeout: Duration) -> Result<(), HostError> {
        let mut output = Vec::new();
        let mut byte = [0];
        let reason = loop {
            if output.ends_with(self.nonce.as_bytes()) {
                return Ok(());
            }
            match self.channel.read(&mut byte) {
                Ok(0) => break last_line(&output),
                Ok(_) if output.len() < MAX_BANNER_BYTES => output.extend(byte),
                Ok(_) => break "the login shell there prints too much".to_owned(),
                Err(error) if error.kind() != ErrorKind::WouldBlock => {
                    return Err(HostError::Lost { reason: error.to_string() });
                }
                Err(_) if since.elapsed() < timeout => {
                    self.channel.session.wait(since + timeout)?;
                }
                Err(_) => break format!("no answer within {} ms", timeout.as_millis()),
            }
        };
        Err(HostError::Unreachable { to: self.to, reason })
    }
}

fn last_line(output: &[u8]) -> String {
    let mut lines = output.rsplit(|byte| *byte == b'\n');
    sanitize::line(lines.find(|line| !line.is_empty()).unwrap_or_default())
}
