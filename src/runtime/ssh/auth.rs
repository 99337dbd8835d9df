//! SSH authentication. Tries the configured key, the agent's keys and the default keys, then
//! prompts the user.
//!
//! Every rejected key counts against `MaxAuthTries` (6), so the most likely key goes first.
//! Decrypted keys are cached for the other hosts ([`super::keys`]).

mod banner;
mod certificate_agent;
mod responder;

use std::{
    io::{self, Read, Write},
    os::unix::net::UnixStream,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use ssh2::{Agent, ErrorCode};
use tracing::debug;
use zeroize::Zeroizing;

use self::{
    certificate_agent::CertificateAgent,
    responder::{AbortReason, PromptKind, Responder},
};
use super::{
    connect::{AuthMethod, ConnectError},
    host_keys::fingerprint,
    keys::{KeyCache, KeyFile, wire_format},
    login_log::printable,
    prompt::{Prompt, Prompter, Reply},
    script_runner::REQUEST_TIMEOUT,
    session::{SshSession, WaitError, reason},
    ssh_config::Settings,
};
use crate::{base::sanitize, cluster::Secret};

const MAX_PASSWORD_ATTEMPTS: usize = 3;
/// The time an agent has to list its keys.
const AGENT_TIMEOUT: Duration = Duration::from_secs(4);
/// Generous, because the user may have to confirm the signature or touch a token.
const SIGNING_TIMEOUT: Duration = Duration::from_mins(2);
/// The limit on authentication methods that a server can require in sequence.
const MAX_AUTH_ROUNDS: usize = 8;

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
    /// A password that worked before, or was entered for a connection that has since closed.
    pub(super) password: &'a mut Option<Secret>,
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
    /// The credential was accepted, but the server requires another one.
    Partial,
    Refused,
}

impl Authenticator<'_> {
    /// Logs in, and returns the method.
    pub(super) fn run(self) -> Result<AuthMethod, ConnectError> {
        let session = self.session;
        self.authenticate().map_err(|error| banner::add_to(error, session))
    }

    fn authenticate(mut self) -> Result<AuthMethod, ConnectError> {
        // A stage returns no methods once the user is logged in.
        let Some(methods) = self.auth_methods_after_banner()? else { return Ok(self.auth_method) };
        let Some(methods) = self.try_keys(methods)? else { return Ok(self.auth_method) };
        self.finish_with_prompts(methods)?;
        Ok(self.auth_method)
    }

    /// Returns the methods that the server accepts after the keys; `None` once authenticated.
    fn try_keys(&mut self, mut methods: String) -> Result<Option<String>, ConnectError> {
        if !methods.contains("publickey") {
            debug!("keys: skipped (the server does not offer publickey)");
            return Ok(Some(methods));
        }

        let agent = self.agent()?.map(Arc::new);
        for offer in self.offers(agent.as_deref())? {
            match self.try_offer(agent.as_ref(), &offer)? {
                AuthResult::Success => {
                    self.auth_method = offer.method();
                    return Ok(None);
                }
                AuthResult::Refused => {}
                AuthResult::Partial => {
                    self.auth_method = offer.method();
                    let Some(remaining) = self.methods()? else { return Ok(None) };
                    methods = remaining;
                    if !methods.contains("publickey") {
                        break;
                    }
                }
            }
        }
        Ok(Some(methods))
    }

    /// Prompts for each further method that the server requires.
    fn finish_with_prompts(&mut self, mut methods: String) -> Result<(), ConnectError> {
        for _ in 0..MAX_AUTH_ROUNDS {
            let (outcome, method) = self.try_prompts(&methods)?;
            if self.auth_method == AuthMethod::NotRequired
                && !matches!(outcome, AuthResult::Refused)
            {
                self.auth_method = method;
            }

            match outcome {
                AuthResult::Success => return Ok(()),
                AuthResult::Refused => return Err(self.refused(&methods)),
                AuthResult::Partial => match self.methods()? {
                    None => return Ok(()),
                    Some(same) if same == methods => return Err(self.refused(&methods)),
                    Some(remaining) => methods = remaining,
                },
            }
        }
        Err(self.refused(&methods))
    }

    fn refused(&self, methods: &str) -> ConnectError {
        let tried =
            if self.tried.is_empty() { "nothing".to_owned() } else { self.tried.join(", ") };
        let user = self.settings.user.clone();
        let host = self.settings.host.clone();

        if self.is_this_computer && methods.contains("publickey") {
            return ConnectError::RefusedByThisComputer { user, host, tried };
        }
        let accepted_methods = sanitize::line(methods.as_bytes());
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
        let ping = cancel.run_detached("agent", AGENT_TIMEOUT, move || ping_agent(&path));
        if !matches!(ping, Some(Ok(()))) {
            let reason =
                ping.and_then(Result::err).map_or_else(|| "no answer".to_owned(), printable);
            debug!("agent: skipped ({reason})");
            self.tried.push(no_response);
            return if cancel.is_cancelled() { Err(ConnectError::Cancelled) } else { Ok(None) };
        }

        let log_skip =
            |error: &ssh2::Error| debug!("agent: skipped ({})", printable(reason(error)));
        let Ok(mut agent) = self.session.inner.agent().inspect_err(log_skip) else {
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

    /// An agent that lists only `certificate`, and that entry.
    fn certificate_agent(
        &self,
        certificate: &[u8],
        key: &ssh2::PublicKey,
    ) -> Option<(Agent, ssh2::PublicKey)> {
        let socket = self.settings.agent.as_ref()?;
        let relay =
            CertificateAgent::start(socket, certificate.to_vec(), key.blob().to_vec()).ok()?;
        let mut agent = self.session.inner.agent().ok()?;
        agent.set_identity_path(&relay.socket()).ok()?;
        agent.connect().and_then(|()| agent.list_identities()).ok()?;
        let listed = agent.identities().ok()?.pop()?;
        Some((agent, listed))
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
                let result = self.try_agent_key(agent, key)?;
                self.classify_key_result(name, result)
            }
            Offer::Certificate { certificate, key, file } => {
                let name = format!("the certificate of the key {}", file.display());
                let Some((agent, listed)) = self.certificate_agent(certificate, key) else {
                    return Ok(self.skip_key(&name, "the agent cannot sign for it"));
                };
                let result = self.try_agent_key(&Arc::new(agent), &Arc::new(listed))?;
                self.classify_key_result(name, result)
            }
            Offer::File(file) => self.try_key_file(file),
        }
    }

    /// Tries the key's certificates, and then the key alone.
    fn try_key_file(&mut self, file: &KeyFile) -> Result<AuthResult, ConnectError> {
        let name = format!("the key {}", file.path.display());
        if file.is_public_only {
            return Ok(self.skip_key(&name, "only its public half: load it with ssh-add"));
        }
        if file.is_security_key() {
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
    fn success_or_partial(&self) -> AuthResult {
        if self.session.inner.authenticated() { AuthResult::Success } else { AuthResult::Partial }
    }

    /// libssh2 first asks whether the server accepts the key, so an "unverified" signature means
    /// partial success.
    fn classify_key_result(
        &mut self,
        name: String,
        result: Result<(), WaitError>,
    ) -> Result<AuthResult, ConnectError> {
        log_attempt(&name, &result);
        let Err(error) = result else { return Ok(self.success_or_partial()) };
        self.tried.push(name);

        match error {
            WaitError::Failed(e) if e.code() == KEY_UNVERIFIED => Ok(AuthResult::Partial),
            WaitError::Failed(e) if !is_disconnected(&e) => Ok(AuthResult::Refused),
            stop => Err(self.connect_error(stop)),
        }
    }

    /// Tries keyboard-interactive before password authentication, as ssh does. Both can use PAM,
    /// but only the former can answer a second PAM prompt.
    fn try_prompts(&mut self, methods: &str) -> Result<(AuthResult, AuthMethod), ConnectError> {
        let accepts = |method: &str| methods.split(',').any(|m| m == method);
        if accepts("keyboard-interactive") {
            let (outcome, prompted) = self.try_keyboard_interactive()?;
            let method = if prompted == PromptKind::Password {
                AuthMethod::Password
            } else {
                AuthMethod::KeyboardInteractive
            };
            // If the server sent no prompts, password authentication may still work.
            if prompted != PromptKind::Nothing || !matches!(outcome, AuthResult::Refused) {
                return Ok((outcome, method));
            }
        }

        if accepts("password") {
            return Ok((self.try_password()?, AuthMethod::Password));
        }
        Ok((AuthResult::Refused, AuthMethod::NotRequired))
    }

    fn try_password(&mut self) -> Result<AuthResult, ConnectError> {
        for attempt in 0..MAX_PASSWORD_ATTEMPTS {
            let Some(secret) = self.take_or_ask_password(attempt > 0)? else {
                debug!("password: skipped (prompting is unavailable)");
                return Ok(AuthResult::Refused);
            };
            let text = Zeroizing::new(String::from_utf8_lossy(secret.reveal()).into_owned());
            if self.session.is_closed() {
                *self.password = Some(secret);
                return Err(closed_during_prompt());
            }

            let user = &self.settings.user;
            let result =
                self.session.with_retry(REQUEST_TIMEOUT, |s| s.userauth_password(user, &text));
            log_attempt("password", &result);
            match result {
                Ok(()) => {
                    *self.password = Some(secret);
                    return Ok(self.success_or_partial());
                }
                Err(WaitError::Failed(e)) if !is_disconnected(&e) => {}
                Err(stop) => {
                    self.tried.push("a password".to_owned());
                    return Err(self.connect_error(stop));
                }
            }
        }

        self.tried.push("a password".to_owned());
        Ok(AuthResult::Refused)
    }

    /// Returns `None` if no password is known, and prompting is unavailable.
    fn take_or_ask_password(&mut self, is_retry: bool) -> Result<Option<Secret>, ConnectError> {
        if let Some(secret) = self.password.take() {
            return Ok(Some(secret));
        }

        let prompt = Prompt::Password {
            user: self.settings.user.clone(),
            host: self.settings.host.clone(),
            is_jump_host: self.is_jump_host,
            is_retry,
        };
        match self.prompter.ask(&prompt) {
            Some(Reply::Secret(secret)) => Ok(Some(secret)),
            Some(_) => Err(ConnectError::Declined),
            None => Ok(None),
        }
    }

    fn try_keyboard_interactive(&mut self) -> Result<(AuthResult, PromptKind), ConnectError> {
        let user = self.settings.user.clone();
        let mut prompted = PromptKind::Nothing;
        for attempt in 0..MAX_PASSWORD_ATTEMPTS {
            let mut responder = Responder {
                settings: self.settings,
                is_jump_host: self.is_jump_host,
                prompter: self.prompter,
                password: self.password.take(),
                password_reused: false,
                prompted,
                is_retry: attempt > 0,
                session: self.session,
                aborted: None,
            };
            let result = self.session.with_retry(REQUEST_TIMEOUT, |s| {
                s.userauth_keyboard_interactive(&user, &mut responder)
            });
            let aborted = responder.aborted;
            let entered = responder.password;
            prompted = responder.prompted;
            log_keyboard_interactive(&result, aborted.as_ref(), prompted);

            match (result, aborted) {
                (_, Some(AbortReason::Declined)) => return Err(ConnectError::Declined),
                (_, Some(AbortReason::NoPrompter)) => return Ok((AuthResult::Refused, prompted)),
                (_, Some(AbortReason::Disconnected)) => {
                    *self.password = entered;
                    return Err(closed_during_prompt());
                }
                (Ok(()), None) => {
                    *self.password = entered;
                    return Ok((self.success_or_partial(), prompted));
                }
                // The server sent no prompts.
                (Err(WaitError::Failed(e)), None)
                    if !is_disconnected(&e) && prompted == PromptKind::Nothing =>
                {
                    return Ok((AuthResult::Refused, prompted));
                }
                // libssh2 also reports a missing response as a rejection.
                (Err(WaitError::Failed(e)), None) if e.message().starts_with("Waiting") => {
                    self.tried.push("the server's questions".to_owned());
                    self.methods()?;
                    return Ok((AuthResult::Refused, prompted));
                }
                (Err(WaitError::Failed(e)), None) if !is_disconnected(&e) => {}
                (Err(stop), None) => return Err(self.connect_error(stop)),
            }
        }

        self.tried.push("the server's questions".to_owned());
        Ok((AuthResult::Refused, prompted))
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
        Err(WaitError::Flooded) => "failed (the server sends too much data)".to_owned(),
        Err(WaitError::Cancelled) => "stopped".to_owned(),
    };
    debug!("{}: {}", printable(name), printable(outcome));
}

/// The server's prompts are not logged, because one can quote an earlier answer.
fn log_keyboard_interactive(
    result: &Result<(), WaitError>,
    aborted: Option<&AbortReason>,
    prompted: PromptKind,
) {
    let prompts = match prompted {
        PromptKind::Nothing => "nothing",
        PromptKind::Password => "a password",
        PromptKind::Other => "something other than a password",
    };
    debug!("keyboard-interactive: the server asked for {prompts}");

    match aborted {
        None => log_attempt("keyboard-interactive", result),
        Some(AbortReason::NoPrompter) => {
            debug!("keyboard-interactive: skipped (prompting is unavailable)");
        }
        Some(AbortReason::Declined) => debug!("keyboard-interactive: the user declined"),
        Some(AbortReason::Disconnected) => {
            debug!("keyboard-interactive: the server disconnected during the prompt");
        }
    }
}

/// The server closed the connection during a prompt. The user's answer is kept for the next one.
fn closed_during_prompt() -> ConnectError {
    ConnectError::Lost { reason: "the server closed the connection before answering".to_owned() }
}

/// Requests the agent's keys to check that it responds, because libssh2 would wait forever for a
/// frozen agent. `SSH_AGENTC_REQUEST_IDENTITIES` is 11 (draft-miller-ssh-agent, 6.1).
fn ping_agent(socket: &Path) -> io::Result<()> {
    let mut agent = UnixStream::connect(socket)?;
    agent.set_read_timeout(Some(AGENT_TIMEOUT))?;
    agent.set_write_timeout(Some(AGENT_TIMEOUT))?;
    agent.write_all(&[0, 0, 0, 1, 11])?;
    agent.read_exact(&mut [0; 5])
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
