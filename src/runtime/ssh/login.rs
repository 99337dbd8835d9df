//! The login sequence for nodes and jump hosts: connect, handshake, verify the host key,
//! authenticate.

use std::{
    net::SocketAddr,
    os::fd::OwnedFd,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use ssh_key::PublicKey;
use ssh2::{ErrorCode, MethodType, Session};

use super::{
    Cancel,
    auth::Authenticator,
    connect::{AuthMethod, ConnectError, HostSpec},
    host_keys::{self, KnownHosts, Verdict},
    keys::KeyCache,
    metered::MeteredSocket,
    network::Network,
    numeric_name::is_numeric_name,
    prompt::{HostKeyStatus, PresentedHostKey, Prompt, Prompter, Reply},
    proxy::Proxy,
    script_runner::REQUEST_TIMEOUT,
    session::{SshSession, WaitError, reason},
    socket,
    ssh_config::{self, Settings, UserSource},
    tunnel,
};
use crate::{base::sanitize, cluster::Secret};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(15);
/// The limit on chained jump hosts; a longer chain is treated as a loop.
const MAX_JUMP_HOSTS: usize = 8;
/// The limit on reconnects after a connection was lost during a prompt.
const MAX_RECONNECTS: usize = 4;
/// Delays before retrying a busy server, which limits concurrent logins.
const BUSY_BACKOFF_SECS: [u64; 3] = [1, 2, 4];
/// sshd's messages when it accepts no more logins, or none from this computer (OpenSSH `sshd.c`).
const BUSY_MESSAGES: [&str; 2] = ["Exceeded MaxStartups", "Not allowed at this time"];
const NO_COMMON_ALGORITHM: ErrorCode = ErrorCode::Session(libssh2_sys::LIBSSH2_ERROR_KEX_FAILURE);

pub(super) struct AuthenticatedSession {
    pub(super) session: SshSession,
    pub(super) proxy: Option<Proxy>,
    pub(super) user: String,
    pub(super) auth_method: AuthMethod,
    pub(super) address: Option<SocketAddr>,
    pub(super) key: PublicKey,
}

/// Logs in to a node.
pub(super) fn log_in(
    spec: &HostSpec,
    keys: &KeyCache,
    prompter: &dyn Prompter,
    cancel: &Cancel,
) -> Result<AuthenticatedSession, ConnectError> {
    let route = SshRoute {
        keys,
        prompter,
        cancel,
        network: &spec.network,
        known_hosts: spec.known_hosts.as_deref(),
        fallback_known_hosts: spec.fallback_known_hosts.as_deref(),
        accept_new: spec.accept_new_host_keys,
        replaced: spec.replaced,
        jump: spec.jump.as_deref(),
    };
    route.log_in(&resolve_settings(spec, cancel)?, spec.identity.as_deref(), 0)
}

/// The settings from the cluster file, completed by `~/.ssh/config`.
fn resolve_settings(spec: &HostSpec, cancel: &Cancel) -> Result<Settings, ConnectError> {
    let mut settings = if spec.ignores_ssh_config {
        Settings::defaults(&spec.host)
    } else {
        Settings::resolve(&spec.host, spec.user.as_deref(), spec.port, cancel)?
    };
    if let Some(user) = &spec.user {
        settings.user.clone_from(user);
        settings.user_source = UserSource::Cluster;
    }
    settings.port = spec.port.unwrap_or(settings.port);
    if let Some(file) = &spec.known_hosts {
        settings.known_hosts = vec![file.clone()];
    }
    if settings.discards_host_keys() {
        settings.known_hosts = spec.fallback_known_hosts.iter().cloned().collect();
    }
    // No jump host or proxy has a route into a namespace on this computer.
    if spec.network != Network::Host {
        (settings.jump, settings.proxy_command) = (Vec::new(), None);
    }
    Ok(settings)
}

/// The settings shared by every connection on the route to a node.
struct SshRoute<'a> {
    keys: &'a KeyCache,
    prompter: &'a dyn Prompter,
    cancel: &'a Cancel,
    network: &'a Network,
    /// The `known_hosts` path from the cluster file.
    known_hosts: Option<&'a Path>,
    fallback_known_hosts: Option<&'a Path>,
    accept_new: bool,
    /// The node's machine was replaced. This does not apply to jump hosts.
    replaced: bool,
    /// The cluster file's jump host, which is the last one before the node.
    jump: Option<&'a HostSpec>,
}

/// Records whether the user was prompted, since the server may time out during a prompt.
struct PromptTracker<'a> {
    prompter: &'a dyn Prompter,
    prompted: AtomicBool,
}

impl Prompter for PromptTracker<'_> {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        self.prompted.store(true, Ordering::Relaxed);
        self.prompter.ask(prompt)
    }

    fn report_host_key(&self, key: &PresentedHostKey) {
        self.prompter.report_host_key(key);
    }
}

impl SshRoute<'_> {
    /// Logs in, retrying if the server is busy or timed out during a prompt.
    fn log_in(
        &self,
        settings: &Settings,
        identity: Option<&Path>,
        depth: usize,
    ) -> Result<AuthenticatedSession, ConnectError> {
        let mut password = None;
        let mut reconnects = 0;
        let mut backoff = BUSY_BACKOFF_SECS.into_iter();
        loop {
            let tracker =
                PromptTracker { prompter: self.prompter, prompted: AtomicBool::new(false) };
            let route = SshRoute { prompter: &tracker, ..*self };
            match route.attempt(settings, identity, &mut password, depth) {
                Err(ConnectError::Lost { .. })
                    if tracker.prompted.load(Ordering::Relaxed) && reconnects < MAX_RECONNECTS =>
                {
                    reconnects += 1;
                }
                Err(busy @ ConnectError::Busy { .. }) => match backoff.next() {
                    None => return Err(busy),
                    Some(s) if self.cancel.sleep(Duration::from_secs(s)) => {
                        return Err(ConnectError::Cancelled);
                    }
                    Some(_) => {}
                },
                other => return other,
            }
        }
    }

    fn attempt(
        &self,
        settings: &Settings,
        identity: Option<&Path>,
        password: &mut Option<Secret>,
        depth: usize,
    ) -> Result<AuthenticatedSession, ConnectError> {
        let (socket, address, proxy) = self.open_transport(settings, depth)?;
        let is_this_computer = address.is_some_and(|peer| socket::is_own_sshd(&socket, peer));
        let name = settings.known_hosts_name();
        let unreadable = |e: host_keys::ReadError| ConnectError::KnownHosts {
            host: name.clone(),
            reason: e.to_string(),
        };
        let files: Vec<PathBuf> =
            settings.known_hosts.iter().chain(&settings.global_known_hosts).cloned().collect();
        let known = KnownHosts::read(&files).map_err(unreadable)?;
        let at = address.map_or_else(|| settings.host.clone(), |a| a.to_string());
        let link = self.handshake(socket, &known.preference(&name), &at);
        let link = link.map_err(|error| match &proxy {
            Some(proxy) => proxy.explain(error),
            None => error,
        })?;
        let key = link.inner.host_key().and_then(|(blob, _)| PublicKey::from_bytes(blob).ok());
        let key = key.ok_or_else(|| ConnectError::Handshake {
            endpoint: at,
            reason: "its host key cannot be read".to_owned(),
        })?;
        self.check_host_key(&known, &name, address, &key, settings)?;
        let login = Authenticator {
            session: &link,
            settings,
            is_jump_host: depth > 0,
            is_this_computer,
            configured_key: identity,
            keys: self.keys,
            prompter: self.prompter,
            password,
            tried: Vec::new(),
            auth_method: AuthMethod::NotRequired,
        };
        let with = login.run()?;
        Ok(AuthenticatedSession {
            session: link,
            proxy,
            user: settings.user.clone(),
            auth_method: with,
            address,
            key,
        })
    }

    /// Opens the transport: direct TCP, a proxy command, or a tunnel through a jump host.
    fn open_transport(
        &self,
        settings: &Settings,
        depth: usize,
    ) -> Result<(OwnedFd, Option<SocketAddr>, Option<Proxy>), ConnectError> {
        // A jump host or a proxy would make up an address too.
        if is_numeric_name(&settings.host) {
            return Err(ConnectError::NumericName(settings.host.clone()));
        }

        if let Some(jump) = self.jump {
            let route = self.for_jump_host();
            let transport = resolve_settings(jump, self.cancel)
                .and_then(|hop| route.log_in(&hop, jump.identity.as_deref(), depth + 1))
                .and_then(|session| forward(session, &jump.host, settings));
            let hop = jump.host.clone();
            return transport.map_err(|error| ConnectError::Jump { hop, error: Box::new(error) });
        }
        if let Some(hop) = settings.jump.last() {
            let jump_error =
                |error| ConnectError::Jump { hop: hop.clone(), error: Box::new(error) };
            let earlier_hops = settings.jump.get(..settings.jump.len() - 1).unwrap_or_default();
            return self.jump(settings, hop, earlier_hops, depth).map_err(jump_error);
        }
        if let Some(command) = &settings.proxy_command {
            let (socket, proxy) = Proxy::start(command, settings.proxy_passes_socket, self.cancel)?;
            return Ok((socket, None, Some(proxy)));
        }
        let (socket, address) =
            socket::connect_host(self.network, &settings.host, settings.port, self.cancel)?;
        Ok((socket, Some(address), None))
    }

    fn for_jump_host(&self) -> Self {
        Self { replaced: false, jump: None, ..*self }
    }

    fn jump(
        &self,
        settings: &Settings,
        hop: &str,
        earlier_hops: &[String],
        depth: usize,
    ) -> Result<(OwnedFd, Option<SocketAddr>, Option<Proxy>), ConnectError> {
        if depth >= MAX_JUMP_HOSTS {
            return Err(ConnectError::Local(format!(
                "go through more than {MAX_JUMP_HOSTS} jump hosts"
            )));
        }
        let (user, host, port) = parse_hop(hop);
        let mut hop_settings = Settings::resolve(host, user, port, self.cancel)?;
        if !earlier_hops.is_empty() {
            earlier_hops.clone_into(&mut hop_settings.jump);
        }
        // A jump host has its own settings, independent of the destination's (ssh_config(5),
        // ProxyJump). The cluster's `known_hosts` file applies in addition.
        hop_settings.known_hosts.splice(0..0, self.known_hosts.map(Path::to_owned));
        if hop_settings.discards_host_keys() {
            hop_settings.known_hosts =
                self.fallback_known_hosts.iter().map(PathBuf::from).collect();
        }
        forward(self.for_jump_host().log_in(&hop_settings, None, depth + 1)?, hop, settings)
    }

    fn handshake(
        &self,
        socket: OwnedFd,
        host_key_algorithms: &str,
        at: &str,
    ) -> Result<SshSession, ConnectError> {
        let failed = |e: &ssh2::Error| ConnectError::Handshake {
            endpoint: at.to_owned(),
            reason: reason(e),
        };
        let mut session = Session::new().map_err(|e| failed(&e))?;
        session.method_pref(MethodType::HostKey, host_key_algorithms).map_err(|e| failed(&e))?;
        for direction in [MethodType::CryptCs, MethodType::CryptSc] {
            let mut ciphers = session.supported_algs(direction).map_err(|e| failed(&e))?;
            // CPUs accelerate AES, while libssh2 implements ChaCha20 only in plain C.
            // It passes AES to OpenSSL in single blocks, which slows GCM down more than CTR.
            ciphers.sort_by_key(|cipher| (cipher != &"aes128-ctr", !cipher.contains("-gcm@")));
            session.method_pref(direction, &ciphers.join(",")).map_err(|e| failed(&e))?;
        }
        let local = |e: std::io::Error| ConnectError::Local(e.to_string());
        let (ours, theirs) = MeteredSocket::new(socket).map_err(local)?;
        session.set_tcp_stream(theirs);
        let link = SshSession::new(session.clone(), ours, self.cancel.clone());
        let mut banner = Vec::new();
        let result = link.with_retry(HANDSHAKE_TIMEOUT, |_| {
            if banner.is_empty() {
                let mut buffer = [0; 256];
                let n = link.peek(&mut buffer);
                banner.extend_from_slice(buffer.get(..n).unwrap_or_default());
            }
            session.handshake()
        });
        result.map_err(|stop| match stop {
            WaitError::Cancelled => ConnectError::Cancelled,
            _ if !banner.is_empty() && !banner.starts_with(b"SSH-") => {
                let said = sanitize::line(banner.split(|&b| b == b'\n').next().unwrap_or_default());
                let at = at.to_owned();
                if BUSY_MESSAGES.iter().any(|busy| said.contains(busy)) {
                    ConnectError::Busy { endpoint: at, message: said }
                } else {
                    ConnectError::NotSsh { endpoint: at, banner: said }
                }
            }
            WaitError::Flooded => ConnectError::Flooded { endpoint: at.to_owned() },
            WaitError::TimedOut(after) => ConnectError::TimedOut { endpoint: at.to_owned(), after },
            WaitError::Failed(e) if e.code() == NO_COMMON_ALGORITHM => {
                ConnectError::NoCommonAlgorithm { endpoint: at.to_owned() }
            }
            WaitError::Failed(e) => failed(&e),
        })?;
        Ok(link)
    }

    /// Verifies the host key. An unknown key is confirmed with the user and then saved.
    fn check_host_key(
        &self,
        known: &KnownHosts,
        name: &str,
        address: Option<SocketAddr>,
        key: &PublicKey,
        settings: &Settings,
    ) -> Result<(), ConnectError> {
        let host = name.to_owned();
        let key_type = key.algorithm().to_string();
        let fingerprint = host_keys::fingerprint(key);
        let address = address.map(|a| a.ip());
        let report_key = |status| {
            let key_type = key_type.clone();
            let fingerprint = fingerprint.clone();
            let host = host.clone();
            let user = Some((settings.user.clone(), settings.user_source.clone()));
            self.prompter.report_host_key(&PresentedHostKey {
                host,
                address,
                key_type,
                fingerprint,
                status,
                user,
            });
        };
        let replaces = match known.verdict(name, key) {
            Verdict::Known(at) => {
                report_key(HostKeyStatus::Known(at));
                return Ok(());
            }
            Verdict::Changed(_, known) if self.replaced => Some(known),
            Verdict::Changed(at, known) => {
                report_key(HostKeyStatus::Changed { location: at.clone(), known: known.clone() });
                return Err(ConnectError::HostKeyChanged {
                    host,
                    location: at,
                    known: known.into(),
                    key_type,
                    fingerprint,
                });
            }
            Verdict::Revoked(at) => {
                report_key(HostKeyStatus::Revoked(at.clone()));
                return Err(ConnectError::HostKeyRevoked { host, location: at });
            }
            Verdict::Unknown => None,
        };
        report_key(HostKeyStatus::New);
        let was_accepted = self.keys.unsaved_host_keys().get(name) == Some(&fingerprint);
        if !self.accept_new && !was_accepted {
            let prompt = Prompt::HostKey {
                host: host.clone(),
                address,
                key_type: key_type.clone(),
                fingerprint: fingerprint.clone(),
                replaces: replaces.clone(),
            };
            if !matches!(self.prompter.ask(&prompt), Some(Reply::Yes)) {
                let authority = known.authority(name).cloned();
                return Err(ConnectError::HostKeyUnknown {
                    host,
                    key_type,
                    fingerprint,
                    authority,
                });
            }
        }
        // The wizard has no cluster folder yet. The first login of its run saves the key there.
        let Some(file) = settings.known_hosts.first() else {
            self.keys.unsaved_host_keys().insert(host, fingerprint);
            return Ok(());
        };
        // Do not hash the cluster's own file: users read it, and may share it.
        let is_own_file = [self.known_hosts, self.fallback_known_hosts].contains(&Some(file));
        let hash = !is_own_file && ssh_config::hashes_names(&settings.host);
        let forgotten = replaces.map_or(Ok(()), |_| host_keys::forget(file, name));
        let added = forgotten.and_then(|()| host_keys::add(file, name, key, hash));
        added.map_err(|e| ConnectError::KnownHosts {
            host,
            reason: format!("{} cannot be written: {e}", file.display()),
        })
    }
}

/// Opens a tunnel from the jump host `hop` to the sshd of `to`.
fn forward(
    jump_host: AuthenticatedSession,
    hop: &str,
    to: &Settings,
) -> Result<(OwnedFd, Option<SocketAddr>, Option<Proxy>), ConnectError> {
    let opened = tunnel::open(&jump_host.session, &to.host, to.port, REQUEST_TIMEOUT);
    let channel = opened.map_err(|stop| match stop {
        WaitError::Cancelled => ConnectError::Cancelled,
        WaitError::TimedOut(after) => ConnectError::TimedOut { endpoint: to.host.clone(), after },
        WaitError::Flooded => ConnectError::Flooded { endpoint: hop.to_owned() },
        WaitError::Failed(e) => {
            ConnectError::NotForwarded { to: to.host.clone(), reason: reason(&e) }
        }
    })?;
    let local = |e: std::io::Error| ConnectError::Local(e.to_string());
    Ok((tunnel::relay(jump_host.session, channel).map_err(local)?, None, jump_host.proxy))
}

/// Parses a `ProxyJump` hop, `[user@]host[:port]`. An IPv6 address with a port is in brackets.
fn parse_hop(hop: &str) -> (Option<&str>, &str, Option<u16>) {
    let hop = hop.strip_prefix("ssh://").unwrap_or(hop);
    let (user, rest) = hop.rsplit_once('@').map_or((None, hop), |(user, rest)| (Some(user), rest));
    let with_port = rest.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
    match with_port {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            (user, host.trim_matches(['[', ']']), Some(port))
        }
        _ => (user, rest.trim_matches(['[', ']']), None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_proxy_jump_hops() {
        for (hop, want) in [
            ("j1", (None, "j1", None)),
            ("me@j1:2201", (Some("me"), "j1", Some(2201))),
            ("ssh://me@j1:22", (Some("me"), "j1", Some(22))),
            ("[fe80::1]:22", (None, "fe80::1", Some(22))),
            ("fe80::1", (None, "fe80::1", None)),
        ] {
            assert_eq!(parse_hop(hop), want, "{hop}");
        }
    }
}
