//! The parameters, result and errors of an SSH connection attempt.

use std::{fmt, net::SocketAddr, path::PathBuf, time::Duration};

use super::{
    HostError, host_keys::EntryLocation, network::Network, ssh_config::ConfigError, sudo::SudoError,
};
use crate::cluster::{Login, Member, MemberName};

/// Every build has these, and so has OpenSSH since 7.4. With OpenSSL 3.5, libssh2 prefers newer
/// methods, but sshd does not start if its configuration names one that it lacks.
pub const ADVISED_KEY_EXCHANGES: [&str; 3] =
    ["curve25519-sha256", "ecdh-sha2-nistp256", "diffie-hellman-group16-sha512"];

/// A node, as configured. `None` leaves a setting to `~/.ssh/config` and its defaults.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostSpec {
    pub name: MemberName,
    /// The SSH destination: a host name, an IP address or an alias.
    pub host: String,
    pub port: Option<u16>,
    pub user: Option<String>,
    /// A private key file, tried first.
    pub identity: Option<PathBuf>,
    /// A `known_hosts` file, instead of the user's own.
    pub known_hosts: Option<PathBuf>,
    /// The file for new host keys if ssh's settings discard them, as Vagrant's do.
    pub fallback_known_hosts: Option<PathBuf>,
    /// The team's host keys, for the hosts that the user's own `known_hosts` lacks.
    pub shared_known_hosts: Option<PathBuf>,
    /// `~/.ssh/config` does not apply, as for practice machines.
    pub ignores_ssh_config: bool,
    /// Accept the key of an unknown host without asking. Does not apply to a changed key.
    pub accept_new_host_keys: bool,
    /// The machine was replaced, so a changed key counts as a new one.
    pub replaced: bool,
    pub network: Network,
    /// The cluster file's jump host. It replaces any route from `~/.ssh/config`.
    pub jump: Option<Box<Self>>,
}

impl HostSpec {
    /// Builds the spec for a member's node, with the cluster's `login` as the default. New host
    /// keys need confirmation.
    pub fn for_member(login: &Login, member: &Member) -> Self {
        let login = member.login.or(login);
        Self {
            name: member.name.clone(),
            host: member.host(),
            port: login.port,
            user: login.user,
            identity: login.identity,
            known_hosts: login.known_hosts,
            fallback_known_hosts: None,
            shared_known_hosts: None,
            ignores_ssh_config: false,
            accept_new_host_keys: false,
            replaced: false,
            network: Network::Host,
            jump: None,
        }
    }
}

/// Details of an established connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectionInfo {
    pub user: String,
    /// The authentication method. If the server required several, this is the key.
    pub auth_method: AuthMethod,
    /// The server's address; `None` behind a proxy.
    pub address: Option<SocketAddr>,
    /// For example `ssh-ed25519`.
    pub key_type: String,
    /// The host key's fingerprint, as `ssh-keygen -l` prints it.
    pub fingerprint: String,
    pub root: RootAccess,
    /// The time to connect, including prompts.
    pub duration: Duration,
}

/// The authentication method that succeeded.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuthMethod {
    /// The server required no authentication.
    NotRequired,
    /// A key from the SSH agent.
    Agent {
        /// The matching identity file, if any.
        file: Option<PathBuf>,
        /// The key's comment, sanitized.
        comment: String,
    },
    /// A key file.
    Key {
        file: PathBuf,
        /// Whether the key needed a passphrase.
        passphrase: bool,
    },
    Password,
    /// Keyboard-interactive authentication.
    KeyboardInteractive,
}

/// How scripts get root access on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RootAccess {
    /// The login user is root.
    Login,
    /// Passwordless sudo.
    Sudo,
    SudoPassword,
}

impl fmt::Display for RootAccess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Login => "root",
            Self::Sudo => "sudo",
            Self::SudoPassword => "sudo with a password",
        })
    }
}

/// A failed connection attempt. The message follows a prefix such as "failed to connect to n3: ".
#[derive(Clone, Debug, thiserror::Error)]
pub enum ConnectError {
    #[error(
        "cannot find the address of {host} ({reason}); use an IP address, or a name that this \
         computer can resolve"
    )]
    NameNotResolved {
        host: String,
        /// The resolver's error message.
        reason: String,
    },
    /// The machine is up, but nothing listens on the port.
    #[error("{address} refused the connection; make sure that sshd runs on that port")]
    Refused { address: SocketAddr },
    #[error("{endpoint} did not answer within {} s; the machine may be off, or the address wrong", after.as_secs())]
    TimedOut { endpoint: String, after: Duration },
    /// An open connection has an outage.
    #[error("{host} has stopped answering; the network or the machine is down")]
    Silent { host: String },
    #[error("{address} cannot be reached: {reason}")]
    Unreachable {
        address: SocketAddr,
        /// The operating system's error message.
        reason: String,
    },
    #[error("{endpoint} is not an SSH server; it answered {banner:?}")]
    NotSsh {
        endpoint: String,
        /// The server's first line, sanitized.
        banner: String,
    },
    /// The server is temporarily refusing logins.
    #[error("{endpoint} is refusing logins for the moment: {message:?}")]
    Busy {
        endpoint: String,
        /// The server's message.
        message: String,
    },
    /// The server keeps sending unsolicited data.
    #[error(
        "{endpoint} keeps sending data that quorate did not ask for; it may be the wrong machine"
    )]
    Flooded { endpoint: String },
    /// The SSH protocol negotiation failed.
    #[error("cannot open an SSH session with {endpoint}: {reason}")]
    Handshake {
        endpoint: String,
        /// libssh2's error message.
        reason: String,
    },
    /// The server and libssh2 agree on no key exchange, cipher or host key type.
    #[error(
        "{endpoint} allows no algorithm that this build of quorate has; KexAlgorithms in its \
         sshd_config needs one of {}",
        ADVISED_KEY_EXCHANGES.join(", ")
    )]
    NoCommonAlgorithm { endpoint: String },
    /// The user's `ProxyCommand` has failed, and printed `message`.
    #[error("the ProxyCommand in your SSH config failed: {message}")]
    Proxy { message: String },
    /// The server has sent a banner, and waits for the user to act on it.
    #[error("{host} waits for something else before the login: {banner}")]
    Waiting { host: String, banner: String },
    /// The login has failed after the server's banner, which may give the reason.
    #[error("{error}; the server wrote: {banner}")]
    WithBanner { error: Box<Self>, banner: String },
    /// The host is unknown, and its key was not accepted.
    #[error(
        "the host key of {host} is new ({key_type} {fingerprint}) and was not accepted{}{}",
        authority.as_ref().map_or_else(String::new, |at| {
            format!("; quorate does not support the @cert-authority line in {at}")
        }),
        limit.map_or_else(String::new, |limit| format!("; {limit}"))
    )]
    HostKeyUnknown {
        /// The host name in `known_hosts` format.
        host: String,
        /// For example `ssh-ed25519`.
        key_type: String,
        /// As `ssh-keygen -l` prints it.
        fingerprint: String,
        /// The entry with which ssh would trust the host's certificate.
        authority: Option<EntryLocation>,
        /// The setting with which ssh may accept the key.
        limit: Option<Limit>,
    },
    /// `known_hosts` has a different key for the host.
    #[error(
        "the host key of {host} has changed: {location} has {known}, but the machine now has {key_type} \
         {fingerprint}. It was reinstalled, or someone is intercepting the connection; if you \
         know why, remove that line"
    )]
    HostKeyChanged {
        /// The host name in `known_hosts` format.
        host: String,
        /// The location of the known key.
        location: EntryLocation,
        /// The fingerprint of the known key.
        known: Box<str>,
        /// For example `ssh-ed25519`.
        key_type: String,
        /// The fingerprint of the presented key.
        fingerprint: String,
    },
    /// The user's `known_hosts` has a different key for the host, but the team's has this one.
    #[error(
        "the host key of {host} has changed: {location} has another key, but {shared} has the \
         machine's key. If a colleague has replaced the machine, remove the first of these lines"
    )]
    OwnHostKeyOutdated {
        /// The host name in `known_hosts` format.
        host: String,
        location: EntryLocation,
        shared: EntryLocation,
    },
    /// Only the team's `known_hosts` has a key for the host, and that is a different one.
    #[error(
        "the host key of {host} has changed: {location} has {known}, but the machine now has \
         {fingerprint}. If a colleague has replaced it, pull the cluster folder. Otherwise, it was \
         reinstalled, or someone is intercepting the connection; if you know why, remove that line"
    )]
    SharedHostKeyChanged {
        /// The host name in `known_hosts` format.
        host: String,
        location: EntryLocation,
        /// The fingerprint of the team's key.
        known: String,
        /// The fingerprint of the presented key.
        fingerprint: String,
    },
    #[error("the host key of {host} is marked as revoked in {location}")]
    HostKeyRevoked {
        /// The host name in `known_hosts` format.
        host: String,
        /// The location of the `@revoked` entry.
        location: EntryLocation,
    },
    /// A `known_hosts` file cannot be read or written.
    #[error("the host key of {host} cannot be checked: {reason}")]
    KnownHosts {
        /// The host name in `known_hosts` format.
        host: String,
        reason: String,
    },
    #[error(
        "{host} rejected the login as {user}: tried {tried}; the server accepts {accepted_methods}"
    )]
    LoginRefused {
        user: String,
        host: String,
        /// A description of the credentials that were tried.
        tried: String,
        /// The methods that the server accepts.
        accepted_methods: String,
    },
    /// An optional login was left out.
    #[error(
        "the last login to {host} needed you or was refused, so quorate does not repeat it by itself"
    )]
    NeedsUser { host: String },
    /// The keys were not enough, and there is no way to prompt.
    #[error(
        "{host} wants a password or a code for {user}, and none was typed at a terminal; tried {tried}"
    )]
    CannotAsk { user: String, host: String, tried: String },
    /// ssh may be able to log in, in a way that libssh2 lacks.
    #[error("cannot log in to {host}: {limit}")]
    Unsupported { host: String, limit: Limit },
    /// Users copy their key to the other machines, and forget the one that they work on.
    #[error(
        "{host} is this computer; add your public key to ~{user}/.ssh/authorized_keys here \
         (tried {tried})"
    )]
    RefusedByThisComputer { user: String, host: String, tried: String },
    #[error("{0} is neither a valid address nor a host name")]
    NumericName(String),
    /// The configured private key cannot be used.
    #[error("the private key {} cannot be used: {reason}", file.display())]
    Key { file: PathBuf, reason: String },
    #[error(transparent)]
    Sudo(#[from] SudoError),
    /// The login succeeded, but no shell responds.
    #[error("cannot run commands there: {0}")]
    NoShell(HostError),
    /// The user declined to answer.
    #[error("a question was not answered")]
    Declined,
    #[error("stopped")]
    Cancelled,
    #[error("the connection was lost while logging in: {reason}")]
    Lost { reason: String },
    /// A jump host cannot connect onward, or its sshd does not allow that.
    #[error("no connection from there to {to} ({reason})")]
    NotForwarded { to: String, reason: String },
    /// A jump host failed.
    #[error("at the jump host {hop}: {error}")]
    Jump { hop: String, error: Box<Self> },
    /// `~/.ssh/config` cannot be evaluated.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// A failure on the local machine.
    #[error("this computer cannot connect: {0}")]
    Local(String),
}

/// A way to log in that only OpenSSH has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Limit {
    #[error("quorate does not support Kerberos (GSSAPI)")]
    Kerberos,
    #[error("quorate does not support host-based authentication")]
    HostBased,
    #[error("quorate supports a security key only in an agent; load it with ssh-add")]
    SecurityKeyFile,
    #[error("quorate supports a PKCS11Provider only in an agent; load it with ssh-add -s")]
    Pkcs11,
    #[error("quorate does not support KnownHostsCommand")]
    KnownHostsCommand,
    #[error("quorate ignores StrictHostKeyChecking")]
    LaxHostKeyChecking,
}

impl From<std::io::Error> for ConnectError {
    fn from(error: std::io::Error) -> Self {
        Self::Local(error.to_string())
    }
}

impl ConnectError {
    /// Whether the server has seen an authentication that did not succeed.
    pub(super) fn is_refusal(&self) -> bool {
        match self {
            Self::LoginRefused { .. }
            | Self::RefusedByThisComputer { .. }
            | Self::CannotAsk { .. }
            | Self::Unsupported { .. }
            | Self::Waiting { .. }
            | Self::Declined => true,
            Self::WithBanner { error, .. } => error.is_refusal(),
            _ => false,
        }
    }

    /// Whether a retry may help: the server did not respond, or the connection was lost, even after
    /// the login.
    pub fn is_transient(&self) -> bool {
        match self {
            Self::Refused { .. }
            | Self::TimedOut { .. }
            | Self::Silent { .. }
            | Self::Unreachable { .. }
            | Self::NotForwarded { .. }
            | Self::Busy { .. }
            | Self::Handshake { .. }
            | Self::Proxy { .. }
            | Self::Lost { .. } => true,
            Self::NoShell(error) | Self::Sudo(SudoError::Host(error)) => {
                matches!(error, HostError::Lost { .. } | HostError::TimedOut { .. })
            }
            Self::Jump { error, .. } | Self::WithBanner { error, .. } => error.is_transient(),
            _ => false,
        }
    }
}
