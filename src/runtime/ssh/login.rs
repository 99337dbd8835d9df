//! The login sequence for nodes and jump hosts: connect, handshake, verify the host key,
//! authenticate.

use std::{
    net::SocketAddr,
    os::fd::OwnedFd,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use ssh_key::PublicKey;
use ssh2::{ErrorCode, MethodType, Session};
use tracing::{debug, info, warn};

use super::{
    Cancel,
    auth::{self, Authenticator, Needs, Recollection},
    channel_source::MAX_CONNECTIONS,
    connect::{AuthMethod, ConnectError, HostSpec},
    host_keys::{
        self, EntryLocation, KnownHosts, Verdict,
        shared::VerifiedKey,
        trust::{Conflict, Trust},
    },
    login_log::{self, printable},
    metered::MeteredSocket,
    network::Network,
    passwords::{Scope, Trial},
    pool::{AuthenticatedSession, LoginPool, LoginRequest},
    prompt::{Attendance, HostKeyStatus, PresentedHostKey, Prompt, Prompter, Reply},
    proxy::{self, Proxy},
    script_runner::REQUEST_TIMEOUT,
    session::{ChannelKind, OpenError, SshSession, WaitError, reason},
    socket,
    ssh_config::{self, Settings, UserSource},
    tunnel,
};
use crate::base::{numeric_name::is_numeric_name, sanitize};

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

/// The connection under an SSH session.
struct Transport {
    socket: OwnedFd,
    /// The server's address; `None` behind a jump host or a proxy.
    address: Option<SocketAddr>,
    proxy: Option<Arc<Proxy>>,
}

/// Logs in to a node, unless the pool has a connection besides those of the `crowded` sessions.
pub(super) fn log_in(
    spec: &HostSpec,
    pool: &LoginPool,
    prompter: &dyn Prompter,
    cancel: &Cancel,
    crowded: &[SshSession],
) -> Result<AuthenticatedSession, ConnectError> {
    let _span = login_log::node_span(spec).entered();
    let route = SshRoute {
        pool,
        prompter,
        cancel,
        network: &spec.network,
        known_hosts: spec.known_hosts.as_deref(),
        fallback_known_hosts: spec.fallback_known_hosts.as_deref(),
        shared_known_hosts: spec.shared_known_hosts.as_deref(),
        accept_new: spec.accept_new_host_keys,
        replaced: spec.replaced,
        jump: spec.jump.as_deref(),
    };
    let settings = resolve_settings(spec, cancel);
    let login = settings.and_then(|settings| {
        let login = route.session(&settings, spec.identity.as_deref(), 0, crowded);
        pool.set_verified_key(spec, login.as_ref().ok().map(|login| verified(login, &settings)));
        login
    });
    login.inspect_err(|error| warn!("login failed: {}", login_log::describe(error)))
}

fn verified(login: &AuthenticatedSession, settings: &Settings) -> VerifiedKey {
    VerifiedKey { host: settings.known_hosts_name(), key: login.key.clone() }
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
        settings.jump = Vec::new();
        settings.proxy_command = None;
    }
    Ok(settings)
}

/// The settings shared by every connection on the route to a node.
struct SshRoute<'a> {
    pool: &'a LoginPool,
    prompter: &'a dyn Prompter,
    cancel: &'a Cancel,
    network: &'a Network,
    /// The `known_hosts` path from the cluster file.
    known_hosts: Option<&'a Path>,
    fallback_known_hosts: Option<&'a Path>,
    shared_known_hosts: Option<&'a Path>,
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
        self.prompter.ask(prompt).inspect(|_| self.prompted.store(true, Ordering::Relaxed))
    }

    fn wait_for_turn(&self) {
        self.prompter.wait_for_turn();
        self.prompted.store(true, Ordering::Relaxed);
    }

    fn attendance(&self) -> Attendance {
        self.prompter.attendance()
    }

    fn report_host_key(&self, key: &PresentedHostKey) {
        self.prompter.report_host_key(key);
    }
}

impl SshRoute<'_> {
    /// Shares an open connection, or logs in.
    fn session(
        &self,
        settings: &Settings,
        identity: Option<&Path>,
        depth: usize,
        crowded: &[SshSession],
    ) -> Result<AuthenticatedSession, ConnectError> {
        let _span = (depth > 0).then(|| login_log::jump_host_span(&settings.host).entered());
        let jump = self.jump.map(|jump| &jump.host);
        let way = (jump, &settings.jump, &settings.proxy_command, self.network);
        let request = LoginRequest {
            route: format!("{} {way:?}", settings.destination()),
            credentials: format!("{:?}", (identity, &settings.identities, &settings.agent)),
            host: &settings.host,
            attendance: self.prompter.attendance(),
            crowded,
            cancel: self.cancel,
        };

        let mut is_shared = true;
        let keys_at_hand = || auth::keys_at_hand(settings, identity, self.cancel);
        let login = self.pool.get(&request, keys_at_hand, |last_needs| {
            is_shared = false;
            let scope = Scope::Login(settings.destination());
            // The nodes share passwords, but each jump host has its own.
            let account = if depth > 0 { settings.destination() } else { settings.user.clone() };
            let group = format!("login {account}");
            let trial = self.pool.passwords.trial(scope, group, self.prompter, self.cancel);

            let mut known = Recollection { password: None, last_needs, was_cut_off: false };
            let result = self.log_in(settings, identity, &mut known, &trial, depth);
            trial.finish(known.password.as_ref(), result.as_ref().err());
            result
        })?;

        // The connection may have been opened with another `known_hosts` file.
        if is_shared {
            self.check_host_key(&self.read_trust(settings)?, login.address, &login.key, settings)
                .inspect_err(|_| login.session.retire())?;
        }
        Ok(login)
    }

    /// Logs in, retrying if the server is busy or timed out during a prompt. `trial` is only for this
    /// server, and not for its jump hosts.
    fn log_in(
        &self,
        settings: &Settings,
        identity: Option<&Path>,
        known: &mut Recollection,
        trial: &Trial<'_>,
        depth: usize,
    ) -> Result<AuthenticatedSession, ConnectError> {
        let Settings { host, port, user, .. } = settings;
        info!("logging in to {} port {port} as {}", printable(host), printable(user));

        let mut reconnects = 0;
        let mut backoff = BUSY_BACKOFF_SECS.into_iter();
        loop {
            let tracker = PromptTracker { prompter: trial, prompted: AtomicBool::new(false) };
            let route = SshRoute { prompter: &tracker, ..*self };

            let transport = self.open_transport(settings, depth)?;
            match route.attempt(transport, settings, identity, known, trial, depth) {
                Err(ConnectError::Lost { .. })
                    if tracker.prompted.load(Ordering::Relaxed) && reconnects < MAX_RECONNECTS =>
                {
                    debug!("the connection was lost after a prompt; reconnecting");
                    reconnects += 1;
                }
                Err(busy @ ConnectError::Busy { .. }) => match backoff.next() {
                    None => return Err(busy),
                    Some(s) if self.cancel.sleep(Duration::from_secs(s)) => {
                        return Err(ConnectError::Cancelled);
                    }
                    Some(s) => debug!("the server was busy; retrying after {s} s"),
                },
                result => return result,
            }
        }
    }

    fn attempt(
        &self,
        Transport { socket, address, proxy }: Transport,
        settings: &Settings,
        identity: Option<&Path>,
        known: &mut Recollection,
        trial: &Trial<'_>,
        depth: usize,
    ) -> Result<AuthenticatedSession, ConnectError> {
        let is_this_computer = address.is_some_and(|peer| socket::is_own_sshd(&socket, peer));

        let trust = self.read_trust(settings)?;
        let algorithms = trust.preference(&settings.known_hosts_name());
        let endpoint = address.map_or_else(|| settings.host.clone(), |peer| peer.to_string());
        let session = self.handshake(socket, proxy.clone(), &algorithms, &endpoint);
        log_handshake(&session, proxy.is_some());
        let session = session.map_err(|error| match &proxy {
            Some(proxy) => proxy.explain(error),
            None => error,
        })?;

        let key = host_key(&session, endpoint)?;
        self.check_host_key(&trust, address, &key, settings)?;

        if known.password.is_none() {
            known.password = trial.recall();
        }
        let authenticator = Authenticator {
            session: &session,
            settings,
            is_jump_host: depth > 0,
            is_this_computer,
            configured_key: identity,
            keys: &self.pool.keys,
            prompter: self.prompter,
            known,
            needs: Needs::Nothing,
            limit: None,
            lacks_answer: false,
            tried: Vec::new(),
            auth_method: AuthMethod::NotRequired,
        };
        let (auth_method, needs) = authenticator.run()?;
        session.finish_login(needs == Needs::User)?;
        // Behind a jump host or a proxy, TCP cannot notice an outage.
        if needs == Needs::User || address.is_none() {
            session.keep();
        }
        let user = settings.user.clone();
        info!("logged in as {}", printable(&user));
        Ok(AuthenticatedSession {
            session,
            user,
            destination: settings.destination(),
            auth_method,
            needs,
            address,
            key,
            sudo_refusal: Arc::default(),
        })
    }

    /// Opens the transport: direct TCP, a proxy command, or a tunnel through a jump host.
    fn open_transport(&self, settings: &Settings, depth: usize) -> Result<Transport, ConnectError> {
        // A jump host or a proxy would make up an address too.
        if is_numeric_name(&settings.host) {
            return Err(ConnectError::NumericName(settings.host.clone()));
        }

        if let Some(jump) = self.jump {
            debug!("route: the jump host {}, from the cluster file", printable(&jump.host));
            let transport = resolve_settings(jump, self.cancel)
                .and_then(|hop| self.forward(&hop, Some(jump), settings, depth));
            let hop = jump.host.clone();
            return transport.map_err(|error| ConnectError::Jump { hop, error: Box::new(error) });
        }
        if let Some(hop) = settings.jump.last() {
            debug!("route: the jump host {}, from ProxyJump", printable(hop));
            let jump_error =
                |error| ConnectError::Jump { hop: hop.clone(), error: Box::new(error) };
            let earlier_hops = settings.jump.get(..settings.jump.len() - 1).unwrap_or_default();
            return self.jump(settings, hop, earlier_hops, depth).map_err(jump_error);
        }
        if let Some(command) = &settings.proxy_command {
            let program = login_log::program_name(command);
            debug!("route: the proxy command {}", program.as_deref().unwrap_or("(name omitted)"));
            let (socket, proxy) = Proxy::start(command, settings.proxy_passes_socket, self.cancel)?;
            return Ok(Transport { socket, address: None, proxy: Some(proxy.into()) });
        }

        debug!("route: direct");
        let (socket, address) =
            socket::connect_host(self.network, &settings.host, settings.port, self.cancel)?;
        Ok(Transport { socket, address: Some(address), proxy: None })
    }

    /// Opens a tunnel from the jump host `hop` to the sshd of `to`. `spec` is given for the cluster
    /// file's jump host.
    fn forward(
        &self,
        hop: &Settings,
        spec: Option<&HostSpec>,
        to: &Settings,
        depth: usize,
    ) -> Result<Transport, ConnectError> {
        if let Some(command) = proxy::through_master(hop, to) {
            debug!("ssh's ControlMaster connection to the jump host is used");
            let (socket, proxy) = Proxy::start_without_terminal(&command)?;
            return Ok(Transport { socket, address: None, proxy: Some(proxy.into()) });
        }

        let route = Self { replaced: false, jump: None, ..*self };
        let kind = ChannelKind::Tunnel(to.host.clone(), to.port);
        let identity = spec.and_then(|spec| spec.identity.as_deref());
        let mut crowded = Vec::new();
        let channel = loop {
            let login = route.session(hop, identity, depth + 1, &crowded)?;
            if let Some(spec) = spec {
                self.pool.set_verified_key(spec, Some(verified(&login, hop)));
            }
            let session = login.session;
            // If the jump host is a node too, this may be that node's own connection.
            session.keep_for_shell();
            match session.open(&kind, REQUEST_TIMEOUT) {
                Err(OpenError::Crowded) if crowded.len() < MAX_CONNECTIONS => crowded.push(session),
                opened => break opened.map_err(|error| forward_error(error, hop, to))?,
            }
        };
        debug!("TCP connection from {}: established", printable(&hop.host));
        Ok(Transport { socket: tunnel::relay(channel)?, address: None, proxy: None })
    }

    fn jump(
        &self,
        settings: &Settings,
        hop: &str,
        earlier_hops: &[String],
        depth: usize,
    ) -> Result<Transport, ConnectError> {
        if depth >= MAX_JUMP_HOSTS {
            return Err(ConnectError::Local(format!(
                "go through more than {MAX_JUMP_HOSTS} jump hosts"
            )));
        }

        let Hop { user, host, port } = parse_hop(hop);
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

        self.forward(&hop_settings, None, settings, depth)
    }

    fn handshake(
        &self,
        socket: OwnedFd,
        proxy: Option<Arc<Proxy>>,
        host_key_algorithms: &str,
        endpoint: &str,
    ) -> Result<SshSession, ConnectError> {
        let mut inner = new_session(host_key_algorithms).map_err(|e| ConnectError::Handshake {
            endpoint: endpoint.to_owned(),
            reason: reason(&e),
        })?;
        let (metered, libssh2_end) = MeteredSocket::new(socket)?;
        inner.set_tcp_stream(libssh2_end);
        let session = SshSession::new(inner.clone(), metered, proxy, self.cancel.clone())?;

        let mut banner = Vec::new();
        let result = session.with_retry(HANDSHAKE_TIMEOUT, |_| {
            if banner.is_empty() {
                let mut buffer = [0; 256];
                let n = session.peek(&mut buffer);
                banner.extend_from_slice(buffer.get(..n).unwrap_or_default());
            }
            inner.handshake()
        });
        result.map_err(|stop| handshake_error(stop, &banner, endpoint.to_owned()))?;
        Ok(session)
    }

    fn read_trust(&self, settings: &Settings) -> Result<Trust, ConnectError> {
        let read = |files: Vec<PathBuf>| {
            KnownHosts::read(&files).map_err(|error| ConnectError::KnownHosts {
                host: settings.known_hosts_name(),
                reason: error.to_string(),
            })
        };
        let own = settings.known_hosts.iter().chain(&settings.global_known_hosts);
        let shared = self.shared_known_hosts.iter().map(PathBuf::from);
        Ok(Trust { own: read(own.cloned().collect())?, shared: read(shared.collect())? })
    }

    /// Verifies the host key. An unknown key is confirmed with the user and then saved. A key from
    /// the team's file is not saved, so that the user follows the team's later changes.
    fn check_host_key(
        &self,
        trust: &Trust,
        address: Option<SocketAddr>,
        key: &PublicKey,
        settings: &Settings,
    ) -> Result<(), ConnectError> {
        let presented = PresentedHostKey {
            host: settings.known_hosts_name(),
            address: address.map(|peer| peer.ip()),
            key_type: key.algorithm().to_string(),
            fingerprint: host_keys::fingerprint(key),
            status: HostKeyStatus::New,
            user: Some((settings.user.clone(), settings.user_source.clone())),
        };
        let report = |status| {
            self.prompter.report_host_key(&PresentedHostKey { status, ..presented.clone() });
        };

        let verdict = trust.verdict(&presented.host, key);
        log_host_key(&presented, &verdict);
        let replaces = match verdict {
            Verdict::Known(location) => {
                report(HostKeyStatus::Known(location));
                return Ok(());
            }
            Verdict::Changed(_, known) if self.replaced => Some(known),
            Verdict::Changed(location, known) => {
                report(HostKeyStatus::Changed { location: location.clone(), known: known.clone() });
                let conflict = trust.conflict(&presented.host, key);
                return Err(changed_key_error(presented, conflict, location, known));
            }
            Verdict::Revoked(location) => {
                report(HostKeyStatus::Revoked(location.clone()));
                return Err(ConnectError::HostKeyRevoked { host: presented.host, location });
            }
            Verdict::Unknown => None,
        };

        report(HostKeyStatus::New);
        let is_replacement = replaces.is_some();
        self.confirm_host_key(&trust.own, presented, replaces, settings)?;
        self.save_host_key(key, settings, is_replacement)
    }

    /// Asks the user about a new key, unless it is already accepted. `replaces` is the fingerprint
    /// of the replaced machine.
    fn confirm_host_key(
        &self,
        known_hosts: &KnownHosts,
        PresentedHostKey { host, address, key_type, fingerprint, .. }: PresentedHostKey,
        replaces: Option<String>,
        settings: &Settings,
    ) -> Result<(), ConnectError> {
        let was_accepted = self.pool.keys.unsaved_host_keys().get(&host) == Some(&fingerprint);
        if self.accept_new || was_accepted {
            debug!("the new host key is accepted without a prompt");
            return Ok(());
        }

        let prompt = Prompt::HostKey {
            host: host.clone(),
            address,
            key_type: key_type.clone(),
            fingerprint: fingerprint.clone(),
            replaces,
        };
        if matches!(self.prompter.ask(&prompt), Some(Reply::Yes)) {
            debug!("the user accepted the new host key");
            return Ok(());
        }

        let authority = known_hosts.authority(&host).cloned();
        let limit = settings.host_key_limit;
        Err(ConnectError::HostKeyUnknown { host, key_type, fingerprint, authority, limit })
    }

    fn save_host_key(
        &self,
        key: &PublicKey,
        settings: &Settings,
        is_replacement: bool,
    ) -> Result<(), ConnectError> {
        let name = settings.known_hosts_name();
        // The wizard has no cluster folder yet. The first login of its run saves the key there.
        let Some(file) = settings.known_hosts.first() else {
            self.pool.keys.unsaved_host_keys().insert(name, host_keys::fingerprint(key));
            return Ok(());
        };

        // Do not hash the cluster's own file: users read it, and may share it.
        let is_own_file = [self.known_hosts, self.fallback_known_hosts].contains(&Some(file));
        let hash = !is_own_file && ssh_config::hashes_names(&settings.host);

        let unwritable = |e: std::io::Error| ConnectError::KnownHosts {
            host: name.clone(),
            reason: format!("{} cannot be written: {e}", file.display()),
        };
        if is_replacement {
            host_keys::forget(file, &name).map_err(unwritable)?;
        }
        host_keys::add(file, &name, key, hash).map_err(unwritable)
    }
}

/// The entry at `location` has the key with the fingerprint `known`.
fn changed_key_error(
    PresentedHostKey { host, key_type, fingerprint, .. }: PresentedHostKey,
    conflict: Conflict,
    location: EntryLocation,
    known: String,
) -> ConnectError {
    match conflict {
        Conflict::Own => ConnectError::HostKeyChanged {
            host,
            location,
            known: known.into(),
            key_type,
            fingerprint,
        },
        Conflict::OwnOutdated(shared) => {
            ConnectError::OwnHostKeyOutdated { host, location, shared }
        }
        Conflict::Shared => {
            ConnectError::SharedHostKeyChanged { host, location, known, fingerprint }
        }
    }
}

/// Creates a session that prefers these host key algorithms, and the fastest ciphers.
fn new_session(host_key_algorithms: &str) -> Result<Session, ssh2::Error> {
    let session = Session::new()?;
    session.method_pref(MethodType::HostKey, host_key_algorithms)?;
    for direction in [MethodType::CryptCs, MethodType::CryptSc] {
        let mut ciphers = session.supported_algs(direction)?;
        // CPUs accelerate AES, while libssh2 implements ChaCha20 only in plain C.
        // It passes AES to OpenSSL in single blocks, which slows GCM down more than CTR.
        ciphers.sort_by_key(|cipher| (cipher != &"aes128-ctr", !cipher.contains("-gcm@")));
        session.method_pref(direction, &ciphers.join(","))?;
    }
    Ok(session)
}

/// `banner` has the first bytes that the server has sent.
fn handshake_error(stop: WaitError, banner: &[u8], endpoint: String) -> ConnectError {
    match stop {
        WaitError::Cancelled => ConnectError::Cancelled,
        _ if !banner.is_empty() && !banner.starts_with(b"SSH-") => {
            let line = sanitize::line(banner.split(|&b| b == b'\n').next().unwrap_or_default());
            if BUSY_MESSAGES.iter().any(|busy| line.contains(busy)) {
                ConnectError::Busy { endpoint, message: line }
            } else {
                ConnectError::NotSsh { endpoint, banner: line }
            }
        }
        WaitError::Flooded => ConnectError::Flooded { endpoint },
        WaitError::TimedOut(after) => ConnectError::TimedOut { endpoint, after },
        WaitError::Silent => ConnectError::Silent { host: endpoint },
        WaitError::Failed(e) if e.code() == NO_COMMON_ALGORITHM => {
            ConnectError::NoCommonAlgorithm { endpoint }
        }
        WaitError::Failed(e) => ConnectError::Handshake { endpoint, reason: reason(&e) },
    }
}

fn host_key(session: &SshSession, endpoint: String) -> Result<PublicKey, ConnectError> {
    let key = session.libssh2().host_key().and_then(|(blob, _)| PublicKey::from_bytes(blob).ok());
    key.ok_or_else(|| ConnectError::Handshake {
        endpoint,
        reason: "its host key cannot be read".to_owned(),
    })
}

fn log_handshake(result: &Result<SshSession, ConnectError>, has_proxy: bool) {
    match result {
        Ok(session) => {
            debug!("server version: {}", printable(session.libssh2().banner().unwrap_or_default()));
        }
        // With a proxy command, the line can be its own, and quote its arguments.
        Err(
            ConnectError::NotSsh { banner: line, .. } | ConnectError::Busy { message: line, .. },
        ) if !has_proxy => {
            debug!("the server answered: {}", printable(line));
        }
        Err(error) => debug!("handshake failed: {}", login_log::describe(error)),
    }
}

fn log_host_key(key: &PresentedHostKey, verdict: &Verdict) {
    debug!("host key: {} {}", printable(&key.key_type), key.fingerprint);
    match verdict {
        Verdict::Known(location) => debug!("the host key matches {}", printable(location)),
        Verdict::Unknown => debug!("known_hosts has no key for {}", printable(&key.host)),
        Verdict::Changed(location, known) => {
            warn!("the host key has changed: {} has {known}", printable(location));
        }
        Verdict::Revoked(location) => warn!("the host key is revoked in {}", printable(location)),
    }
}

fn forward_error(error: OpenError, hop: &Settings, to: &Settings) -> ConnectError {
    match error {
        OpenError::Wait(WaitError::Cancelled) => ConnectError::Cancelled,
        OpenError::Wait(WaitError::Flooded) => ConnectError::Flooded { endpoint: hop.host.clone() },
        OpenError::Wait(WaitError::Silent) => ConnectError::Silent { host: hop.host.clone() },
        OpenError::Wait(WaitError::TimedOut(after)) => {
            ConnectError::TimedOut { endpoint: to.host.clone(), after }
        }
        OpenError::Crowded | OpenError::Pending => {
            ConnectError::TimedOut { endpoint: to.host.clone(), after: REQUEST_TIMEOUT }
        }
        OpenError::Wait(WaitError::Failed(e)) | OpenError::Refused(e) => {
            ConnectError::NotForwarded { to: to.host.clone(), reason: reason(&e) }
        }
    }
}

/// One jump host in `ProxyJump`.
struct Hop<'a> {
    user: Option<&'a str>,
    host: &'a str,
    port: Option<u16>,
}

/// Parses a `ProxyJump` hop, `[user@]host[:port]`. An IPv6 address with a port is in brackets.
fn parse_hop(hop: &str) -> Hop<'_> {
    let hop = hop.strip_prefix("ssh://").unwrap_or(hop);
    let (user, rest) = hop.rsplit_once('@').map_or((None, hop), |(user, rest)| (Some(user), rest));
    let with_port = rest.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
    match with_port {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            Hop { user, host: host.trim_matches(['[', ']']), port: Some(port) }
        }
        _ => Hop { user, host: rest.trim_matches(['[', ']']), port: None },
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
            let Hop { user, host, port } = parse_hop(hop);
            assert_eq!((user, host, port), want, "{hop}");
        }
    }
}
