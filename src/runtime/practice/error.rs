//! The error type for practice machines.

use std::{io, net::Ipv4Addr, path::PathBuf};

use super::advised_command;
use crate::cluster::{EtcdVersion, MemberName, address::AddressError, name::NameError};

/// An operation on practice machines failed. Messages are worded to follow "failed to …: ".
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("practice machines need root; run the same command with sudo")]
    NeedsRoot,
    /// The path is relative, is too close to `/`, or would need quoting.
    #[error(
        "{0:?} cannot be used for practice machines; use an absolute path below a top-level \
         folder, such as /var/lib/mine, with only letters, digits and '._-/'"
    )]
    BadDir(PathBuf),
    #[error("{0} contains other files; choose another --dir")]
    DirNotEmpty(PathBuf),
    #[error(
        "the practice machines in {dir} belong to another user (ID {uid}); for your own, choose \
         another --dir and --subnet"
    )]
    OwnedByOtherUser { dir: PathBuf, uid: u32 },
    #[error(
        "the practice machines in {dir} run without root; run the same command as user {uid}, without sudo"
    )]
    BuiltWithoutRoot { dir: PathBuf, uid: u32 },
    #[error(
        "the practice machines in {0} need root; leave out --without-root, or choose another --dir"
    )]
    BuiltWithRoot(PathBuf),
    #[error("--without-root does not work for root; run the same command as another user")]
    RootlessAsRoot,
    /// The process has no cgroup v2 membership, or the hierarchy is not mounted.
    #[error("this computer has no cgroup v2 hierarchy; machines without root need one")]
    NoCgroup,
    /// Another process has locked the directory.
    #[error("quorate is already running for {dir}{}; wait for it to finish, or stop it", pid_suffix(*pid))]
    Busy {
        dir: PathBuf,
        /// The lock holder, if /proc/locks lists it.
        pid: Option<i32>,
    },
    /// An option conflicts with the existing machines.
    #[error(
        "{setting} of the existing machines is {existing}, not {requested}; to keep the machines in \
         {dir}, choose another --dir and --subnet; to replace them, first run `{}`",
        advised_command(Some("delete"), dir)
    )]
    SettingConflict { dir: PathBuf, setting: &'static str, existing: String, requested: String },
    #[error("cannot create {0} machines; choose 3, 5 or 7")]
    InvalidCount(usize),
    #[error(
        "the course names only {0} machines; leave out --machines, or add names to its course.toml"
    )]
    TooFewNames(usize),
    #[error("{0} is not a /24 network; the last number must be 0, as in 198.18.30.0")]
    InvalidSubnet(Ipv4Addr),
    #[error(
        "the network {subnet}/24 is already in use on {interface}; choose another one, such as --subnet \
         10.99.30.0"
    )]
    SubnetTaken {
        subnet: Ipv4Addr,
        /// The interface that uses the subnet.
        interface: String,
    },
    #[error("no machine named {name}; the machines are {existing}")]
    NoSuchMachine {
        name: MemberName,
        /// The existing names, separated by commas.
        existing: String,
    },
    #[error(
        "no practice machines in {dir}; create them with `{}`",
        advised_command(Some("up"), dir)
    )]
    NoMachines { dir: PathBuf },
    /// A machine exited while booting, or its sshd never answered.
    #[error("{machine} {problem}; the last lines of its console:\n{tail}")]
    Boot {
        machine: MemberName,
        /// The symptom, worded to follow the machine's name.
        problem: &'static str,
        tail: String,
    },
    #[error("systemd cannot start {machine}: {message}")]
    Unit { machine: MemberName, message: String },
    /// The directory contains a mount that quorate did not create.
    #[error("something is mounted on {0}, in the machines' folder; unmount it, then try again")]
    Mounted(PathBuf),
    #[error("process {0} cannot be killed; it is probably waiting for a disk")]
    Unkillable(i32),
    #[error("{command} is not installed; install the package {package}")]
    MissingTool {
        command: &'static str,
        /// The Debian package that provides the command.
        package: &'static str,
    },
    /// A local command failed.
    #[error("`{command}` failed ({status}): {message}")]
    Command {
        command: String,
        status: String,
        /// The last lines of the command's output.
        message: String,
    },
    #[error(
        "cannot download etcd {version}: {message}; if you have it elsewhere, name the folder or URL \
         with --etcd-source"
    )]
    Download { version: EtcdVersion, message: String },
    /// A file could not be read or written.
    #[error("{path}: {source}")]
    File { path: PathBuf, source: io::Error },
    #[error("failed to create an SSH key: {0}")]
    Key(#[from] ssh_key::Error),
    /// OpenSSL could not generate random bytes, or the certificates could not be created.
    #[error("failed to create certificates: {0}")]
    Certificates(String),
    /// A built-in name is invalid. A test guards against this.
    #[error("the name {0}")]
    Name(#[from] NameError),
    /// A built-in address is invalid.
    #[error("the address {0}")]
    Address(#[from] AddressError),
}

impl Error {
    /// Whether the command line was invalid, in which case nothing was changed.
    pub fn is_usage(&self) -> bool {
        matches!(
            self,
            Self::BadDir(_)
                | Self::DirNotEmpty(_)
                | Self::BuiltWithRoot(_)
                | Self::RootlessAsRoot
                | Self::SettingConflict { .. }
                | Self::InvalidCount(_)
                | Self::TooFewNames(_)
                | Self::InvalidSubnet(_)
                | Self::NoSuchMachine { .. }
        )
    }
}

fn pid_suffix(pid: Option<i32>) -> String {
    pid.map_or_default(|pid| format!(" (process {pid})"))
}

/// Attaches a path to an I/O error.
pub(super) trait PathContext<T> {
    /// Wraps the error in [`Error::File`].
    fn with_path(self, path: &std::path::Path) -> Result<T, Error>;
}

impl<T, E: Into<io::Error>> PathContext<T> for Result<T, E> {
    fn with_path(self, path: &std::path::Path) -> Result<T, Error> {
        self.map_err(|e| Error::File { path: path.to_owned(), source: e.into() })
    }
}
