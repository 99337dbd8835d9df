//! Runs scripts on nodes. The engine depends only on the [`Host`] trait.
//!
//! [`ssh_host`] implements the trait over SSH, and `scripted` is a mock for unit tests.

pub mod aliases;
mod auth;
mod bash_relay;
pub mod cancel;
mod channel_io;
mod channel_source;
mod config_file;
pub mod connect;
mod dialer;
mod download;
pub mod etcd_login;
pub mod frame;
pub mod host_keys;
pub mod https;
pub mod keys;
mod login;
mod login_history;
mod login_log;
mod metered;
pub mod network;
mod passwords;
pub mod pool;
pub mod prompt;
mod proxy;
mod script_runner;
#[cfg(test)]
pub(crate) mod scripted;
mod session;
pub mod shell;
mod socket;
pub mod ssh_config;
pub mod ssh_host;
pub mod sudo;
pub mod transfer;
mod tunnel;
mod turn;
mod upload;

use std::{
    io::{Read, Write},
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use self::etcd_login::{Denial, LoginError};
pub use self::{cancel::Cancel, download::Received, upload::Upload};

/// A script to run on a node.
#[derive(Clone, Copy)]
pub struct Call<'a> {
    /// The POSIX `sh` source. It can contain a private key, so this module never logs it.
    pub script: &'a [u8],
    /// Whether to run as root, through sudo if necessary, instead of as the login user.
    pub as_root: bool,
    /// The timeout.
    pub timeout: Duration,
}

/// Which of the two output streams a line came from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    Out,
    Err,
}

/// The result of a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScriptOutput {
    /// The exit status, 0 to 255.
    pub status: i32,
    /// Sanitized, and truncated to [`ScriptOutput::MAX_CAPTURED_BYTES`] bytes.
    pub stdout: String,
    /// Sanitized and truncated like `stdout`.
    pub stderr: String,
    /// The duration, measured locally.
    pub duration: Duration,
}

impl ScriptOutput {
    /// The maximum number of bytes kept per stream. The sink still receives every line.
    pub const MAX_CAPTURED_BYTES: usize = 256 * 1024;

    /// The last line of `stdout` that is not blank.
    pub fn last_line(&self) -> Option<&str> {
        self.stdout.lines().map(str::trim).rfind(|line| !line.is_empty())
    }
}

/// A failed operation on a node. The message follows a prefix such as "failed to start etcd on n3:
/// ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HostError {
    /// The connection was lost; a running script may or may not have finished.
    #[error("lost the connection: {reason}")]
    Lost { reason: String },
    /// The operation timed out, but may still be running on the node.
    #[error("not finished after {} s", after.as_secs())]
    TimedOut { after: Duration },
    /// The server keeps sending unsolicited data; retrying does not help.
    #[error("it keeps sending data that quorate did not ask for")]
    Flooded,
    #[error("stopped")]
    Cancelled,
    /// The node's sshd does not forward connections.
    #[error("the SSH server does not forward connections ({reason})")]
    NoForwarding {
        /// The server's error message.
        reason: String,
    },
    #[error("the SSH server allows no more sessions; set MaxSessions in sshd_config to at least 2")]
    SessionLimit,
    /// The node cannot connect to the address `to`.
    #[error("cannot connect from there to {to}: nothing is listening, or there is no route")]
    Unreachable {
        to: SocketAddr,
        /// The server's error message.
        reason: String,
    },
    /// The file cannot be read locally, or cannot be stored on the node.
    #[error("{0}")]
    UploadFailed(String),
    /// A cloud image lets root log in only to name its own user.
    #[error("this machine wants you to log in as {user}")]
    OtherUser { user: String },
    /// Root access was denied.
    #[error("{0}")]
    NoRoot(String),
    /// etcd cannot be queried without a user and password.
    #[error(transparent)]
    EtcdLogin(#[from] LoginError),
}

/// A bidirectional byte stream from a node to another address.
pub trait ByteStream: Read + Write {}

impl<T: Read + Write> ByteStream for T {}

/// One thread's access to a node, with its own shells.
pub trait Host: Send {
    /// Runs the scripts sequentially, and returns their results in order.
    ///
    /// The scripts are pipelined, so a batch costs one round trip. A failing script does not stop
    /// the next one. `sink` receives each sanitized output line as it arrives, with the index of
    /// its call.
    ///
    /// # Errors
    /// If any script did not finish. The results of the finished ones are discarded.
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError>;

    /// Whether scripts get a user and password for etcd.
    fn has_etcd_login(&self) -> bool {
        false
    }

    /// Reports that etcd's authentication has denied a request. On success, it is worth repeating.
    ///
    /// # Errors
    /// If there is no other login to try.
    fn next_etcd_login(&mut self, _: Denial) -> Result<(), LoginError> {
        Err(LoginError::Missing)
    }

    /// Uploads a local file to the node, reporting the number of bytes sent to `sink`.
    ///
    /// The file gets its final name only once it is complete. An interrupted upload resumes where
    /// it stopped. The default implementation, for fake hosts, accepts every file.
    ///
    /// # Errors
    /// If the file was not transferred completely.
    fn upload(&mut self, _: &Upload<'_>, _sink: &mut dyn FnMut(u64)) -> Result<(), HostError> {
        Ok(())
    }

    /// Runs a script as root, and passes its output to `sink` as it arrives. `sink` returns
    /// `false` to cancel. The call's timeout applies to each pause in the output.
    ///
    /// # Errors
    /// If the script did not finish.
    fn download(
        &mut self,
        _: Call<'_>,
        _sink: &mut dyn FnMut(Received<'_>) -> bool,
    ) -> Result<ScriptOutput, HostError> {
        Err(HostError::Lost { reason: "this connection cannot transfer files".to_owned() })
    }

    /// Connects from the node to `to`, through the SSH connection.
    ///
    /// # Errors
    /// If the server does not forward connections, or `to` is unreachable.
    fn dial(
        &mut self,
        to: SocketAddr,
        timeout: Duration,
    ) -> Result<Box<dyn ByteStream + '_>, HostError>;

    /// Connects to several addresses, so that they can be queried concurrently. The result can be
    /// shorter than `to`: the first address is always tried, and those without a result were not.
    fn dial_all(
        &mut self,
        to: &[SocketAddr],
        timeout: Duration,
    ) -> Vec<Result<Box<dyn ByteStream + '_>, HostError>> {
        to.first().map(|to| self.dial(*to, timeout)).into_iter().collect()
    }

    /// Names the machines that have just answered the node. For a while, connections to them take a
    /// quicker way, with the same results.
    fn expect_answers_from(&mut self, _machines: &[IpAddr]) {}
}
