//! SSH authentication. Tries the configured key, the agent's keys and the default keys, then
//! prompts the user.
//!
//! Every rejected key counts against `MaxAuthTries` (6), so the most likely key goes first.
//! Decrypted keys are cached for the other hosts ([`super::keys`]).

mod banner;
mod prompts;
mod relay_agent;
mod responder;

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use ssh2::{Agent, ErrorCode};
use tracing::debug;

use self::relay_agent::{RelayAgent, request_identities};
use super::{
    Cancel,
    connect::{AuthMethod, ConnectError, Limit},
    host_keys::fingerprint,
    keys::{KeyCache, KeyFile, is_certificate, is_security_key, wire_format},
    login_log::printable,
    prompt::{Attendance, Prompter},
    script_runner::REQUEST_TIMEOUT,
    session::{SshSession, WaitError, reason},
    ssh_config::{Method, Settings},
};
use crate::{base::sanitize, cluster::Secret};

/// The time an agent has to list its keys.
const AGENT_TIMEOUT: Duration = Duration::from_secs(4);
/// Generous, because the user may have to confirm the signature or touch a token.
const SIGNING_TIMEOUT: Duration = Duration::from_mins(2);
/// The limit on authentication methods that a server can require in sequence.
const MAX_AUTH_ROUNDS: usize = 8;

/// What a login takes from the user, least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Needs {
    Nothing,
    /// Nothing, although it has a keyboard-interactive step, as for an account without a second factor.
    EmptyChallenge,
    Passphrase,
    Password,
    /// Something new each time: a code, a touch or an approval.
    User,
}

/// What earlier connections to the server have shown.
pub(super) struct Recollection {
    /// A password that worked before, or was entered for a connection that has since closed.
    pub(super) password: Option<Secret>,
    pub(super) last_needs: Option<Needs>,
    /// The server has ended the last connection after a wrong answer.
    pub(super) was_cut_off: bool,
}

/// The state of authentication on one session.
pub(super) struct Authenticator<'a> {
    pub(super) session: &'a SshSession,
    pub(super) settings: &'a Settings,
    /// Whether the server is a jump host.
    pub(super) is_jump_host: bool,
    pub(super) is_this_computer: bool,
    /// The key that the user configured, if any; it must be usable.
    pub(super) configured_key: Option<&'a Path>,
    pub(super) keys: &'a KeyCache,
    pub(super) prompter: &'a dyn Prompter,
    pub(super) known: &'a mut Recollection,
    /// What the login has taken so far.
    pub(super) needs: Needs,
    /// What has kept a key from being offered.
    pub(super) limit: Option<Limit>,
    /// A method was left out, because the user cannot be asked.
    pub(super) lacks_answer: bool,
    pub(super) tried: Vec<String>,
    /// The method that has succeeded so far.
    pub(super) auth_method: AuthMethod,
}

/// A key to offer.
enum Offer {
    File(KeyFile),
    /// An agent key, with its path if it matches an identity file.
    Agent(Arc<ssh2::PublicKey>, Option<PathBuf>),
    /// A certificate, in wire format, for the agent's copy of the identity `file`.
    Certificate {
        certificate: Vec<u8>,
        key: Arc<ssh2::PublicKey>,
        file: PathBuf,
    },
}

impl Offer {
    fn needs(&self) -> Needs {
        match self {
            Self::File(file) if file.encrypted => Needs::Passphrase,
            Self::Agent(key, _) | Self::Certificate { key, .. } if is_security_key(key.blob()) => {
                Needs::User
            }
            _ => Needs::Nothing,
        }
    }

    fn method(&self) -> AuthMethod {
        match self {
            Self::File(key) => {
                AuthMethod::Key { file: key.path.clone(), passphrase: key.encrypted }
            }
            Self::Agent(key, file) => {
                let comment = sanitize::line(key.comment().as_bytes());
                AuthMethod::Agent { file: file.clone(), comment }
            }
            Self::Certificate { key, file, .. } => {
                Self::Agent(Arc::clone(key), Some(file.clone())).method()
            }
        }
    }
}

/// The agent's entries for one identity file.
struct AgentEntries {
    keys: Vec<Arc<ssh2::PublicKey>>,
    certificates: Vec<Arc<ssh2::PublicKey>>,
}

impl AgentEntries {
    /// Removes the entries for `file` from `agent_keys`.
    fn take(agent_keys: &mut Vec<Arc<ssh2::PublicKey>>, file: &KeyFile) -> Self {
        let matching = agent_keys.extract_if(.., |key| file.is_in(key.blob()));
        let (keys, certificates) =
            matching.partition(|key| Some(key.blob()) == file.public.as_deref());
        let entries = Self { keys, certificates };
        if !entries.keys.is_empty() {
            debug!("the key {}: the agent's copy is used", printable(file.path.display()));
        }
        entries
    }

    /// Certificates come before their key, as in ssh.
    fn offers(&self, file: &KeyFile, certificate_files: &[PathBuf]) -> Vec<Offer> {
        let certificate_offer = |certificate, key: &Arc<_>| Offer::Certificate {
            certificate,
            key: Arc::clone(key),
            file: file.path.clone(),
        };
        let mut offers = Vec::new();
        for entry in &self.certificates {
            offers.push(certificate_offer(entry.blob().to_vec(), entry));
        }

        for line in file.certificates(certificate_files) {
            if let Some(key) = self.keys.first()
                && let Some(certificate) = wire_format(&line)
                && self.certificates.iter().all(|entry| entry.blob() != certificate)
            {
                offers.push(certificate_offer(certificate, key));
            }
        }

        for key in &self.keys {
            offers.push(Offer::Agent(Arc::clone(key), Some(file.path.clone())));
        }
        offers
    }
}

/// The result of one authentication attempt.
enum AuthResult {
    Success,
    /// The credential was accepted, but the server requires one of these methods too.
    Partial(String),
    Refused,
}

impl Authenticator<'_> {
    /// Logs in, and returns how.
    pub(super) fn run(mut self) -> Result<(AuthMethod, Needs), ConnectError> {
        self.authenticate().map_err(|error| banner::add_to(error, self.session))?;
        Ok((self.auth_method, self.needs))
    }

    /// Follows the server through the methods that it requires, in whatever order.
    fn authenticate(&mut self) -> Result<(), ConnectError> {
        let Some(mut methods) = self.auth_methods_after_banner()? else { return Ok(()) };
        if !Method::list(&methods).contains(&Method::PublicKey) {
            debug!("keys: skipped (the server does not offer publickey)");
        }

        let mut remaining = self.settings.methods.clone();
        for _ in 0..MAX_AUTH_ROUNDS {
            let offered = Method::list(&methods);
            let Some(&method) = remaining.iter().find(|method| offered.contains(method)) else {
                break;
            };
            let result = match method {
                Method::PublicKey => self.try_keys(&methods)?,
                Method::KeyboardInteractive | Method::Password => {
                    self.try_prompts(method, &methods)?
                }
            };
            match result {
                AuthResult::Success => return Ok(()),
                AuthResult::Partial(next) => methods = next,
                AuthResult::Refused => remaining.retain(|other| *other != method),
            }
        }
        Err(self.refused(&methods))
    }

    /// Offers keys until the login is complete, or the server wants other `methods`.
    fn try_keys(&mut self, methods: &str) -> Result<AuthResult, ConnectError> {
        let agent = self.agent()?.map(Arc::new);
        for offer in self.offers(agent.as_deref())? {
            let result = self.try_offer(agent.as_ref(), &offer)?;
            if matches!(result, AuthResult::Refused) {
                continue;
            }
            self.auth_method = offer.method();
            self.needs = self.needs.max(offer.needs());
            if !matches!(&result, AuthResult::Partial(next) if next == methods) {
                return Ok(result);
            }
        }
        if self.settings.has_pkcs11_provider {
            self.limit = Some(Limit::Pkcs11);
        }
        Ok(AuthResult::Refused)
    }

    fn refused(&self, methods: &str) -> ConnectError {
        let tried =
            if self.tried.is_empty() { "nothing".to_owned() } else { self.tried.join(", ") };
        let user = self.settings.user.clone();
        let host = self.settings.host.clone();

        if self.is_this_computer && methods.contains("publickey") {
            return ConnectError::RefusedByThisComputer { user, host, tried };
        }

        let unsupported = [("gssapi", Limit::Kerberos), ("hostbased", Limit::HostBased)]
            .into_iter()
            .find_map(|(name, limit)| methods.contains(name).then_some(limit));
        let has_common_method =
            Method::list(methods).iter().any(|method| self.settings.methods.contains(method));
        if let Some(limit) = self.limit.or(unsupported.filter(|_| !has_common_method)) {
            return ConnectError::Unsupported { host, limit };
        }
        if self.lacks_answer {
            return ConnectError::CannotAsk { user, host, tried };
        }

        let note = unsupported.map_or_default(|limit| format!(", but {limit}"));
        let accepted_methods = sanitize::line(methods.as_bytes()) + &note;
        ConnectError::LoginRefused { user, host, tried, accepted_methods }
    }

    /// The methods that the server accepts next; `None` if already authenticated.
    fn methods(&self) -> Result<Option<String>, ConnectError> {
        self.request_methods(REQUEST_TIMEOUT).map_err(|stop| self.connect_error(stop))
    }

    /// After a timeout, another call continues to wait for the same answer.
    fn request_methods(&self, timeout: Duration) -> Result<Option<String>, WaitError> {
        let methods = self.session.with_retry(timeout, |s| {
            let methods = s.auth_methods(&self.settings.user).map(str::to_owned);
            if s.authenticated() { Ok(None) } else { methods.map(Some) }
        })?;

        if let Some(methods) = &methods {
            debug!("the server offers: {}", printable(methods));
        }
        Ok(methods)
    }

    /// Lists the keys in the order to try them. If the agent has a file's key, the agent is used.
    fn offers(&self, agent: Option<&Agent>) -> Result<Vec<Offer>, ConnectError> {
        let agent_keys = agent.and_then(|a| a.identities().ok()).unwrap_or_default();
        let mut agent_keys: Vec<_> = agent_keys.into_iter().map(Arc::new).collect();
        if agent.is_some() {
            log_agent_keys(&agent_keys);
        }

        let mut preferred = Vec::new();
        if let Some(path) = self.configured_key {
            let unusable = |reason| ConnectError::Key { file: path.to_owned(), reason };
            let file = KeyFile::read(path).map_err(|e| unusable(e.to_string()))?;
            let in_agent = AgentEntries::take(&mut agent_keys, &file);
            preferred.extend(in_agent.offers(&file, &self.settings.certificates));
            if in_agent.keys.is_empty() {
                preferred.push(Offer::File(file));
            }
        }

        let mut unencrypted = Vec::new();
        let mut encrypted = Vec::new();
        for file in self.other_identity_files() {
            let in_agent = AgentEntries::take(&mut agent_keys, &file);
            preferred.extend(in_agent.offers(&file, &self.settings.certificates));
            if in_agent.keys.is_empty() {
                let group = if file.encrypted { &mut encrypted } else { &mut unencrypted };
                group.push(Offer::File(file));
            }
        }

        if self.settings.identities_only {
            for key in agent_keys {
                debug!("the agent's key {}: skipped (IdentitiesOnly)", printable(key.comment()));
            }
        } else {
            preferred.extend(agent_keys.into_iter().map(|key| Offer::Agent(key, None)));
        }
        // Try keys that need a passphrase last.
        Ok(preferred.into_iter().chain(unencrypted).chain(encrypted).collect())
    }

    /// The identity files that can be read, except the configured key.
    fn other_identity_files(&self) -> impl Iterator<Item = KeyFile> {
        let paths = self.settings.identities.iter();
        paths.filter(|path| Some(path.as_path()) != self.configured_key).filter_map(|path| {
            let file = KeyFile::read(path).inspect_err(|error| {
                debug!("the key {}: skipped ({})", printable(path.display()), printable(error));
            });
            file.ok()
        })
    }

    /// Connects to the agent, if one is configured and responds.
    fn agent(&mut self) -> Result<Option<Agent>, ConnectError> {
        let Some(socket) = self.settings.agent.clone() else {
            debug!("agent: none is configured");
            return Ok(None);
        };
        debug!("agent: {}", printable(socket.display()));
        let cancel = &self.session.cancel;
        let no_response = format!("the agent at {} (does not answer)", socket.display());

        let path = socket.clone();
        let ping = cancel.run_detached("agent", AGENT_TIMEOUT, move || request_identities(&path));
        if !matches!(ping, Some(Ok(_))) {
            let reason =
                ping.and_then(Result::err).map_or_else(|| "no answer".to_owned(), printable);
            debug!("agent: skipped ({reason})");
            self.tried.push(no_response);
            return if cancel.is_cancelled() { Err(ConnectError::Cancelled) } else { Ok(None) };
        }

        let log_skip =
            |error: &ssh2::Error| debug!("agent: skipped ({})", printable(reason(error)));
        let Ok(mut agent) = self.session.libssh2().agent().inspect_err(log_skip) else {
            return Ok(None);
        };
        if agent.set_identity_path(&socket).inspect_err(log_skip).is_err() {
            return Ok(None);
        }

        let listed = cancel.run_detached("agent", AGENT_TIMEOUT, move || {
            let listed = agent.connect().and_then(|()| agent.list_identities());
            listed.map(|()| agent)
        });
        match listed {
            Some(Ok(agent)) => Ok(Some(agent)),
            Some(Err(error)) => {
                log_skip(&error);
                self.tried.push(no_response);
                Ok(None)
            }
            None => Err(self.agent_stalled_error()),
        }
    }

    /// An agent that lists only `listed`, and that entry. The user's agent signs with `key`, if any.
    fn relay_agent(
        &self,
        listed: &[u8],
        key: Option<&[u8]>,
    ) -> Option<(Arc<Agent>, Arc<ssh2::PublicKey>)> {
        let signer = key.and(self.settings.agent.as_deref());
        let relay =
            RelayAgent::start(signer, listed.to_vec(), key.unwrap_or_default().to_vec()).ok()?;
        let mut agent = self.session.libssh2().agent().ok()?;
        agent.set_identity_path(&relay.socket()).ok()?;
        agent.connect().and_then(|()| agent.list_identities()).ok()?;
        let listed = agent.identities().ok()?.pop()?;
        Some((Arc::new(agent), Arc::new(listed)))
    }

    /// The error after abandoning an agent call. The thread that still waits for the agent blocks
    /// the session.
    fn agent_stalled_error(&self) -> ConnectError {
        if self.session.cancel.is_cancelled() {
            return ConnectError::Cancelled;
        }
        ConnectError::Local("get a signature: the SSH agent does not answer".to_owned())
    }

    /// Signs on another thread, because libssh2 waits for the agent without a timeout.
    fn try_agent_key(
        &self,
        agent: &Arc<Agent>,
        key: &Arc<ssh2::PublicKey>,
    ) -> Result<Result<(), WaitError>, ConnectError> {
        let mut abandoned = false;
        let result = self.session.with_retry(REQUEST_TIMEOUT, |_| {
            let agent = Arc::clone(agent);
            let key = Arc::clone(key);
            let user = self.settings.user.clone();
            let sign = move || agent.userauth(&user, &key);
            self.session.cancel.run_detached("agent", SIGNING_TIMEOUT, sign).unwrap_or_else(|| {
                abandoned = true;
                Err(ssh2::Error::unknown())
            })
        });
        if abandoned { Err(self.agent_stalled_error()) } else { Ok(result) }
    }

    fn try_offer(
        &mut self,
        agent: Option<&Arc<Agent>>,
        offer: &Offer,
    ) -> Result<AuthResult, ConnectError> {
        match offer {
            Offer::Agent(key, _) => {
                let Some(agent) = agent else { return Ok(AuthResult::Refused) };
                let name = format!("the agent's key {}", sanitize::line(key.comment().as_bytes()));
                if is_security_key(key.blob()) || is_certificate(key.blob()) {
                    return self.try_relayed(name, key.blob(), key.blob());
                }
                let result = self.try_agent_key(agent, key)?;
                self.classify_key_result(name, result)
            }
            Offer::Certificate { certificate, key, file } => {
                let name = format!("the certificate of the key {}", file.display());
                self.try_relayed(name, certificate, key.blob())
            }
            Offer::File(file) => self.try_key_file(file),
        }
    }

    /// Offers `listed`, for which the agent signs with `key`.
    fn try_relayed(
        &mut self,
        name: String,
        listed: &[u8],
        key: &[u8],
    ) -> Result<AuthResult, ConnectError> {
        if is_security_key(key) && self.prompter.attendance() == Attendance::Background {
            return Ok(self.skip_key(&name, "it needs a touch"));
        }
        let Some((agent, listed)) = self.relay_agent(listed, Some(key)) else {
            return Ok(self.skip_key(&name, "the agent cannot sign for it"));
        };
        let result = self.try_agent_key(&agent, &listed)?;
        self.classify_key_result(name, result)
    }

    /// Offers the public key without signing, as ssh does before it asks for a passphrase. Returns the
    /// failure, unless the server may accept the key.
    fn preview(&self, file: &KeyFile) -> Result<Option<WaitError>, ConnectError> {
        let has_certificate = !file.certificates(&self.settings.certificates).is_empty();
        let public = file.public.as_ref().filter(|_| !has_certificate);
        let Some((agent, listed)) = public.and_then(|key| self.relay_agent(key, None)) else {
            return Ok(None);
        };
        let failure = self.try_agent_key(&agent, &listed)?.err();
        Ok(failure
            .filter(|stop| !matches!(stop, WaitError::Failed(e) if e.code() == KEY_UNVERIFIED)))
    }

    /// Tries the key's certificates, and then the key alone.
    fn try_key_file(&mut self, file: &KeyFile) -> Result<AuthResult, ConnectError> {
        let name = format!("the key {}", file.path.display());
        if file.is_public_only {
            return Ok(self.skip_key(&name, "only its public half: load it with ssh-add"));
        }
        let is_attended = self.prompter.attendance() == Attendance::Present;
        if (file.is_security_key() || (file.encrypted && is_attended))
            && let Some(failure) = self.preview(file)?
        {
            return self.classify_key_result(name, Err(failure));
        }
        if file.is_security_key() {
            self.limit = Some(Limit::SecurityKeyFile);
            return Ok(self.skip_key(&name, "a security key: load it with ssh-add"));
        }

        let Some(pem) = self.keys.open(file, self.prompter) else {
            return Ok(self.skip_key(&name, "its passphrase was not given"));
        };
        let Ok(pem) = std::str::from_utf8(pem.reveal()) else {
            return Ok(self.skip_key(&name, "not a key"));
        };

        for certificate in file.certificates(&self.settings.certificates) {
            let result = self.try_private_key(pem, Some(&certificate));
            match self.classify_key_result(format!("the certificate of {name}"), result)? {
                AuthResult::Refused => {}
                accepted => return Ok(accepted),
            }
        }

        match self.try_private_key(pem, None) {
            Err(WaitError::Failed(e)) if e.code() == KEY_UNREADABLE => {
                Ok(self.skip_key(&name, "the file is not a private key in a supported format"))
            }
            result => self.classify_key_result(name, result),
        }
    }

    fn try_private_key(&self, pem: &str, certificate: Option<&str>) -> Result<(), WaitError> {
        self.session.with_retry(REQUEST_TIMEOUT, |session| {
            session.userauth_pubkey_memory(&self.settings.user, certificate, pem, None)
        })
    }

    /// Records a key that cannot be offered.
    fn skip_key(&mut self, name: &str, reason: &str) -> AuthResult {
        debug!("{}: skipped ({reason})", printable(name));
        self.tried.push(format!("{name} ({reason})"));
        AuthResult::Refused
    }

    /// After a valid credential, checks whether the server requires another one.
    fn success_or_partial(&self) -> Result<AuthResult, ConnectError> {
        if self.session.libssh2().authenticated() {
            return Ok(AuthResult::Success);
        }
        Ok(self.methods()?.map_or(AuthResult::Success, AuthResult::Partial))
    }

    /// libssh2 first asks whether the server accepts the key, so an "unverified" signature means
    /// partial success, unless the callback that signs has failed.
    fn classify_key_result(
        &mut self,
        name: String,
        result: Result<(), WaitError>,
    ) -> Result<AuthResult, ConnectError> {
        log_attempt(&name, &result);
        let Err(error) = result else { return self.success_or_partial() };
        self.tried.push(name);

        match error {
            WaitError::Failed(e)
                if e.code() == KEY_UNVERIFIED && !e.message().starts_with("Callback") =>
            {
                self.success_or_partial()
            }
            WaitError::Failed(e) if !is_disconnected(&e) => Ok(AuthResult::Refused),
            stop => Err(self.connect_error(stop)),
        }
    }

    /// Explains why a session ended during authentication. After too many attempts, the server
    /// sends a disconnect message (RFC 4253, 11.1). After `LoginGraceTime`, it just closes the
    /// connection.
    fn connect_error(&self, stop: WaitError) -> ConnectError {
        match stop {
            WaitError::Cancelled => ConnectError::Cancelled,
            WaitError::TimedOut(after) => {
                ConnectError::TimedOut { endpoint: self.settings.host.clone(), after }
            }
            WaitError::Silent => ConnectError::Silent { host: self.settings.host.clone() },
            WaitError::Flooded => ConnectError::Flooded { endpoint: self.settings.host.clone() },
            WaitError::Failed(e) if e.code() == DISCONNECTED && !self.tried.is_empty() => {
                self.refused("no more attempts (MaxAuthTries); set the right key as identity")
            }
            WaitError::Failed(e) => ConnectError::Lost { reason: reason(&e) },
        }
    }
}

fn log_agent_keys(keys: &[Arc<ssh2::PublicKey>]) {
    if keys.is_empty() {
        debug!("the agent has no keys");
    }
    for key in keys {
        let comment = printable(key.comment());
        if let Ok(public) = ssh_key::PublicKey::from_bytes(key.blob()) {
            debug!("the agent has {comment}: {}", fingerprint(&public));
        } else {
            debug!("the agent has {comment}: a certificate, or a key of an unknown type");
        }
    }
}

/// `name` says which key or method was tried. libssh2's messages quote no credentials.
fn log_attempt(name: &str, result: &Result<(), WaitError>) {
    let outcome = match result {
        Ok(()) => "accepted".to_owned(),
        // libssh2 has no code for partial success, and uses this one for a failure to sign too.
        Err(WaitError::Failed(e))
            if e.code() == KEY_UNVERIFIED && e.message().starts_with("Invalid signature") =>
        {
            "accepted, but the login is not complete".to_owned()
        }
        // It also reports a missing response as a rejection.
        Err(WaitError::Failed(e))
            if e.code() == AUTHENTICATION_FAILED && !e.message().starts_with("Waiting") =>
        {
            "refused".to_owned()
        }
        Err(WaitError::Failed(e)) => format!("failed ({})", reason(e)),
        Err(WaitError::TimedOut(_)) => "timed out".to_owned(),
        Err(WaitError::Silent) => "failed (no answer)".to_owned(),
        Err(WaitError::Flooded) => "failed (the server sends too much data)".to_owned(),
        Err(WaitError::Cancelled) => "stopped".to_owned(),
    };
    debug!("{}: {}", printable(name), printable(outcome));
}

/// Bytes that change whenever a login would offer other keys or certificates. They are not secret.
pub(super) fn keys_at_hand(
    settings: &Settings,
    configured_key: Option<&Path>,
    cancel: &Cancel,
) -> Vec<u8> {
    let in_agent = settings.agent.clone().and_then(|socket| {
        cancel.run_detached("agent", AGENT_TIMEOUT, move || request_identities(&socket))?.ok()
    });
    let mut bytes = in_agent.unwrap_or_default();

    let paths = configured_key.into_iter().chain(settings.identities.iter().map(PathBuf::as_path));
    for file in paths.filter_map(|path| KeyFile::read(path).ok()) {
        bytes.extend(file.path.as_os_str().as_encoded_bytes());
        bytes.extend(file.certificates(&settings.certificates).concat().bytes());
        bytes.push(file.encrypted.into());
        bytes.extend(file.public.unwrap_or_default());
    }
    bytes
}

const AUTHENTICATION_FAILED: ErrorCode =
    ErrorCode::Session(libssh2_sys::LIBSSH2_ERROR_AUTHENTICATION_FAILED);
/// libssh2 cannot parse the key, so the server has not seen it.
const KEY_UNREADABLE: ErrorCode = ErrorCode::Session(libssh2_sys::LIBSSH2_ERROR_FILE);
/// The server accepts the key, but the signature has not completed the login.
const KEY_UNVERIFIED: ErrorCode =
    ErrorCode::Session(libssh2_sys::LIBSSH2_ERROR_PUBLICKEY_UNVERIFIED);
/// The server sent `SSH_MSG_DISCONNECT`.
const DISCONNECTED: ErrorCode = ErrorCode::Session(libssh2_sys::LIBSSH2_ERROR_SOCKET_DISCONNECT);

/// Whether the session is dead, so that no further attempt can succeed.
fn is_disconnected(error: &ssh2::Error) -> bool {
    use libssh2_sys::{LIBSSH2_ERROR_SOCKET_RECV as RECV, LIBSSH2_ERROR_SOCKET_SEND as SEND};
    error.code() == DISCONNECTED || matches!(error.code(), ErrorCode::Session(RECV | SEND))
}
