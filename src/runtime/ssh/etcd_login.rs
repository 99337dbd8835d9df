//! The user and password for etcd's authentication, and their way to `etcdctl` on a node.
//!
//! They are used only once etcd has denied a request. A script that mentions `$etcd_login` then
//! arrives with that shell variable set, so the text that is shown and logged has no secret.
//!
//! `ETCDCTL_USER` may be set for another cluster, and must not break this one. Only `etcdctl` gets
//! the password, because the JSON gateway refuses it in some setups, and is off in others.

use std::{
    net::{IpAddr, SocketAddr},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use zeroize::Zeroizing;

use super::{
    ByteStream, Call, Host, HostError, Received, ScriptOutput, Stream, Upload,
    prompt::{Prompt, Reply},
};
use crate::cluster::Secret;

/// The shell variable that has `USER:PASSWORD`.
const VARIABLE: &[u8] = b"etcd_login";
const MAX_PROMPTS: u8 = 3;

/// How etcd's authentication has answered a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Denial {
    /// quorate can do without this request, so it is not worth a prompt.
    Minor,
    Blocking,
    WrongPassword,
}

/// Why there is no further login to try.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoginError {
    #[error(
        "etcd's authentication is on; run quorate in a terminal to be asked for a user and password, \
         or set ETCDCTL_USER and ETCDCTL_PASSWORD"
    )]
    Missing,
    #[error(
        "etcd's authentication is on, and rejects the user or password; check ETCDCTL_USER, or type them again"
    )]
    Rejected,
    #[error("etcd's authentication denies this user the request; use one with the role root")]
    TooFewRights,
}

/// Asks the user. `None` if nobody can be asked.
pub type Ask = Box<dyn Fn(&Prompt) -> Option<Reply> + Send>;

/// The login that all connections to one cluster share.
#[derive(Default)]
pub struct EtcdLogin {
    /// The login in use, and how often it has changed.
    current: Mutex<(Option<Secret>, u32)>,
    /// Locked during a prompt, so that the user is asked once.
    sources: Mutex<Sources>,
}

#[derive(Default)]
struct Sources {
    has_read_variables: bool,
    prompts: u8,
    was_rejected: bool,
}

impl EtcdLogin {
    fn current(&self) -> (Option<Secret>, u32) {
        self.current.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Moves on to the next login, unless another connection has done so since `denied_serial`.
    fn advance(&self, denied_serial: u32, denial: Denial, ask: &Ask) -> Result<(), LoginError> {
        let mut sources = self.sources.lock().unwrap_or_else(PoisonError::into_inner);
        let (current, serial) = self.current();
        if serial != denied_serial {
            return Ok(());
        }
        sources.was_rejected |= denial == Denial::WrongPassword;
        // Without the wrong password, the certificate may be enough.
        let next = if denial == Denial::WrongPassword && current.is_some() {
            None
        } else {
            let missing = match current {
                Some(_) => LoginError::TooFewRights,
                None if sources.was_rejected => LoginError::Rejected,
                None => LoginError::Missing,
            };
            Some(sources.next(denial == Denial::Blocking, ask).ok_or(missing)?)
        };
        *self.current.lock().unwrap_or_else(PoisonError::into_inner) = (next, serial + 1);
        Ok(())
    }
}

impl Sources {
    fn next(&mut self, may_prompt: bool, ask: &Ask) -> Option<Secret> {
        if !std::mem::replace(&mut self.has_read_variables, true)
            && let Some(login) = login_from_env()
        {
            return Some(login);
        }

        if !may_prompt || self.prompts == MAX_PROMPTS {
            return None;
        }
        self.prompt(ask)
    }

    fn prompt(&mut self, ask: &Ask) -> Option<Secret> {
        let is_retry = self.was_rejected;
        let mut read = |user, is_retry| match ask(&Prompt::EtcdLogin { user, is_retry })? {
            Reply::Secret(text) => Some(text),
            Reply::Yes | Reply::No => {
                self.prompts = MAX_PROMPTS;
                None
            }
        };

        let typed = String::from_utf8_lossy(read(None, is_retry)?.reveal()).trim().to_owned();
        // `USER:PASSWORD`, as etcdctl takes it, must not be shown again in the next prompt.
        let login = if typed.contains(':') {
            Secret::from(typed)
        } else {
            let user = if typed.is_empty() { "root".to_owned() } else { typed };
            join(user.as_bytes(), &read(Some(user.clone()), false)?)
        };
        self.prompts += 1;
        Some(login)
    }
}

fn login_from_env() -> Option<Secret> {
    let variable = |name| std::env::var(name).ok().filter(|v| !v.is_empty()).map(Secret::from);
    let user = variable("ETCDCTL_USER")?;
    match variable("ETCDCTL_PASSWORD") {
        Some(password) => Some(join(user.reveal(), &password)),
        None if user.reveal().contains(&b':') => Some(user),
        None => None,
    }
}

fn join(user: &[u8], password: &Secret) -> Secret {
    Secret::new([user, b":", password.reveal()].concat())
}

/// `script`, preceded by the assignment of the login. `None` if it has no use for one.
fn with_login(script: &[u8], login: &Secret) -> Option<Zeroizing<Vec<u8>>> {
    memchr::memmem::find(script, VARIABLE)?;
    // Allocate once: a reallocation could leave a copy of the password in memory.
    let capacity = VARIABLE.len() + 4 * login.reveal().len() + 4 + script.len();
    let mut bytes = Zeroizing::new(Vec::with_capacity(capacity));
    bytes.extend(VARIABLE.iter().chain(b"='"));
    for byte in login.reveal() {
        bytes.extend(if *byte == b'\'' { b"'\\''" } else { std::slice::from_ref(byte) });
    }
    bytes.extend(b"'\n".iter().chain(script));
    Some(bytes)
}

/// A host whose scripts get the login.
pub struct LoginHost<H> {
    host: H,
    login: Arc<EtcdLogin>,
    ask: Ask,
    /// Identifies the login that this connection has last used.
    serial: u32,
}

impl<H> LoginHost<H> {
    pub fn new(host: H, login: Arc<EtcdLogin>, ask: Ask) -> Self {
        Self { host, login, ask, serial: 0 }
    }

    fn scripts(&mut self, calls: &[Call<'_>]) -> Vec<Option<Zeroizing<Vec<u8>>>> {
        let (login, serial) = self.login.current();
        self.serial = serial;

        calls
            .iter()
            .map(|call| if call.as_root { with_login(call.script, login.as_ref()?) } else { None })
            .collect()
    }
}

fn replace_script<'a>(call: Call<'a>, script: Option<&'a Zeroizing<Vec<u8>>>) -> Call<'a> {
    Call { script: script.map_or(call.script, |script| script.as_slice()), ..call }
}

impl<H: Host> Host for LoginHost<H> {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let scripts = self.scripts(calls);
        let calls =
            calls.iter().zip(&scripts).map(|(call, new)| replace_script(*call, new.as_ref()));
        self.host.run(&calls.collect::<Vec<_>>(), sink)
    }

    fn download(
        &mut self,
        call: Call<'_>,
        sink: &mut dyn FnMut(Received<'_>) -> bool,
    ) -> Result<ScriptOutput, HostError> {
        let script = self.scripts(&[call]).pop().flatten();
        self.host.download(replace_script(call, script.as_ref()), sink)
    }

    fn has_etcd_login(&self) -> bool {
        self.login.current().0.is_some()
    }

    fn next_etcd_login(&mut self, denial: Denial) -> Result<(), LoginError> {
        self.login.advance(self.serial, denial, &self.ask)?;
        self.serial = self.login.current().1;
        Ok(())
    }

    fn upload(&mut self, upload: &Upload<'_>, sink: &mut dyn FnMut(u64)) -> Result<(), HostError> {
        self.host.upload(upload, sink)
    }

    fn dial(
        &mut self,
        to: SocketAddr,
        timeout: Duration,
    ) -> Result<Box<dyn ByteStream + '_>, HostError> {
        self.host.dial(to, timeout)
    }

    fn dial_all(
        &mut self,
        to: &[SocketAddr],
        timeout: Duration,
    ) -> Vec<Result<Box<dyn ByteStream + '_>, HostError>> {
        self.host.dial_all(to, timeout)
    }

    fn expect_answers_from(&mut self, machines: &[IpAddr]) {
        self.host.expect_answers_from(machines);
    }
}

#[cfg(test)]
mod tests {
    use std::{ffi::OsStr, os::unix::ffi::OsStrExt, process::Command};

    use super::*;

    #[test]
    fn promise_6_only_a_script_that_uses_the_login_gets_it_and_unchanged() {
        let text = "root:it's $(id) `id` \\ \"a\"";
        let login = Secret::from(text.to_owned());
        assert!(with_login(b"uptime\n", &login).is_none());
        let script =
            with_login(b"printf %s \"$etcd_login\"; env | grep 'root:i[t]'", &login).unwrap();
        let output = Command::new("sh").arg("-c").arg(OsStr::from_bytes(&script)).output().unwrap();
        assert_eq!(output.stdout, text.as_bytes());
    }

    #[test]
    fn the_user_is_asked_only_if_the_request_matters_and_at_most_three_times() {
        let login = EtcdLogin::default();
        login.sources.lock().unwrap().has_read_variables = true;
        let ask: Ask = Box::new(|prompt| {
            let is_for_user = matches!(prompt, Prompt::EtcdLogin { user: None, .. });
            Some(Reply::Secret(if is_for_user { "" } else { "guess" }.to_owned().into()))
        });
        let advance = |denial| login.advance(login.current().1, denial, &ask);
        assert_eq!(advance(Denial::Minor), Err(LoginError::Missing));
        for _ in 0..MAX_PROMPTS {
            advance(Denial::Blocking).unwrap();
            assert_eq!(login.current().0.unwrap().reveal(), b"root:guess");
            assert_eq!(login.advance(0, Denial::WrongPassword, &ask), Ok(()), "a stale denial");
            assert!(login.current().0.is_some());
            advance(Denial::WrongPassword).unwrap();
            assert!(login.current().0.is_none());
        }
        assert_eq!(advance(Denial::Blocking), Err(LoginError::Rejected));
    }
}
