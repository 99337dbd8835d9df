//! The way to log in to a machine, where that differs from its member's address.

use std::{fmt, path::PathBuf};

use serde::Deserialize;

use super::{machine::is_address, pattern};
use crate::{
    base::numeric_name::is_numeric_name,
    cluster::{CLIENT_PORT, Login, PEER_PORT, member::check_host},
    logic::script::quote,
};

/// The value of `UserKnownHostsFile` with which ssh remembers no key.
pub(super) const NO_FILE: &str = "/dev/null";
const UNSUPPORTED: &str = "Use one host, -p, -l and -i. Put the rest into ~/.ssh/config.";

/// `history::migrate::draft` reads these fields by their names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct SshTarget {
    /// `None` for the member's address.
    pub host: Option<String>,
    /// Paths are as typed.
    pub login: Login,
}

impl SshTarget {
    /// Reads the arguments of `ssh`. The error is a sentence.
    pub(super) fn parse(arguments: &str) -> Result<Self, String> {
        // Unlike a shell, this keeps the backslash in `DOMAIN\user`.
        let has_quotes = arguments.contains(['"', '\'']) || arguments.contains("\\ ");
        let arguments =
            if has_quotes { arguments.to_owned() } else { arguments.replace('\\', "\\\\") };
        let words = shlex::split(&arguments).ok_or("A quote is not closed.")?;
        let mut words = words.iter().map(String::as_str).filter(|word| !is_session_flag(word));
        let mut target = Self::default();
        while let Some(word) = words.next() {
            let (option, attached) = word.split_at_checked(2).unwrap_or((word, ""));
            if !matches!(option, "-p" | "-l" | "-i" | "-o") {
                target.read_destination(word)?;
                continue;
            }

            let value = if attached.is_empty() { words.next() } else { Some(attached) };
            let value = value.ok_or_else(|| format!("{option} needs a value."))?;
            match option {
                "-p" => target.set_port(value)?,
                "-l" => target.set_user(value)?,
                "-o" => target.set_option(value)?,
                _ => target.login.identity = Some(PathBuf::from(value)),
            }
        }
        Ok(target)
    }

    fn set_option(&mut self, option: &str) -> Result<(), String> {
        let (keyword, value) = option.split_once(['=', ' ']).ok_or(UNSUPPORTED)?;
        match keyword.to_ascii_lowercase().as_str() {
            "port" => self.set_port(value)?,
            "user" => self.set_user(value)?,
            "identityfile" => self.login.identity = Some(value.into()),
            "userknownhostsfile" if value == NO_FILE => self.login.known_hosts = Some(value.into()),
            _ => return Err(UNSUPPORTED.to_owned()),
        }
        Ok(())
    }

    /// Leaves the host unchecked, so that its entry can offer to correct a typo.
    fn read_destination(&mut self, word: &str) -> Result<(), String> {
        if word.starts_with('-') || self.host.is_some() {
            return Err(UNSUPPORTED.to_owned());
        }
        let Destination { user, host, port } = Destination::split(word);
        if let Some(user) = user {
            self.set_user(user)?;
        }
        if let Some(port) = port {
            self.set_port(port)?;
        }
        self.host = Some(host.to_owned());
        Ok(())
    }

    pub(super) fn set_destination(&mut self, word: &str) -> Result<(), String> {
        self.read_destination(word)?;
        self.set_host(Destination::split(word).host)
    }

    pub(super) fn set_host(&mut self, host: &str) -> Result<(), String> {
        check_host(host).map_err(|error| format!("The host {host:?} {}.", error.problem()))?;
        // A single number can be an alias in ssh's configuration.
        if host.contains('.') && is_numeric_name(host) {
            return Err(format!("The host {host:?} is not a valid address."));
        }
        self.host = Some(host.to_owned()).filter(|host| !host.is_empty());
        Ok(())
    }

    pub(super) fn set_port(&mut self, port: &str) -> Result<(), String> {
        let number = port.parse().ok().filter(|port| *port > 0);
        self.login.port = Some(number.ok_or_else(|| format!("{port:?} is not a port."))?);
        Ok(())
    }

    pub(super) fn set_user(&mut self, user: &str) -> Result<(), String> {
        self.login.user = Login::of(user).map_err(|error| format!("The user {error}."))?.user;
        Ok(())
    }

    /// The shortest text that [`Self::parse`] reads as this login at `host`.
    pub(super) fn arguments(&self, host: &str) -> String {
        let Login { user, port, identity, known_hosts } = &self.login;
        let user = user.as_ref().map_or_default(|user| format!("{}@", quote(user)));
        let mut words = vec![match *port {
            None => format!("{user}{host}"),
            Some(port) if is_etcd_port(port) || host.contains(':') => {
                format!("{user}{host} -p {port}")
            }
            Some(port) => format!("{user}{host}:{port}"),
        }];

        for (option, file) in [("-i ", identity), ("-o UserKnownHostsFile=", known_hosts)] {
            words.extend(
                file.iter().map(|file| format!("{option}{}", quote(&file.to_string_lossy()))),
            );
        }
        words.join(" ")
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// As the user would type it.
impl fmt::Display for SshTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Login { user, port, identity, .. } = &self.login;
        f.write_str("ssh")?;
        match (user, &self.host) {
            (Some(user), Some(host)) => write!(f, " {user}@{host}")?,
            (Some(user), None) => write!(f, " -l {user}")?,
            (None, Some(host)) => write!(f, " {host}")?,
            (None, None) => {}
        }
        if let Some(port) = port {
            write!(f, " -p {port}")?;
        }
        if let Some(file) = identity {
            write!(f, " -i {}", quote(&file.to_string_lossy()))?;
        }
        Ok(())
    }
}

/// The parts of `[ssh://][USER@]HOST[:PORT]`, unchecked.
pub(super) struct Destination<'a> {
    pub user: Option<&'a str>,
    pub host: &'a str,
    /// `None` for etcd's own ports, which come along when an endpoint is copied.
    pub port: Option<&'a str>,
}

impl<'a> Destination<'a> {
    pub(super) fn split(word: &'a str) -> Self {
        let word = word.strip_prefix("ssh://").unwrap_or(word);
        let (user, rest) =
            word.rsplit_once('@').map_or((None, word), |(user, rest)| (Some(user), rest));
        let (host, port) = match rest.split_once(':') {
            Some((host, port)) if !host.contains('[') && !port.contains(':') => (host, Some(port)),
            _ => pattern::split_port(rest),
        };

        let bare = host.trim_matches(['[', ']']);
        let host = if is_address(bare) { bare } else { host };
        Self { user, host, port: port.filter(|port| !port.parse().is_ok_and(is_etcd_port)) }
    }
}

/// Whether the word has only flags such as `-A` and `-t`, which do not affect the way to the host.
fn is_session_flag(word: &str) -> bool {
    word.strip_prefix('-')
        .is_some_and(|flags| !flags.is_empty() && flags.chars().all(|c| "AaCqTtvXxY".contains(c)))
}

fn is_etcd_port(port: u16) -> bool {
    [CLIENT_PORT, PEER_PORT].contains(&port)
}

/// Whether the host is an address, a mistyped one, or a range of them. No domain ends in a number.
pub(super) fn is_meant_as_address(host: &str) -> bool {
    let is_number = |part: &str| !part.starts_with(char::is_alphabetic);
    let is_dotted = host.contains('.') && host.split('.').all(is_number);
    is_dotted || (host.contains(':') && !host.contains('['))
}

/// Splits `user@host`; `None` if either part is missing or the user is invalid.
pub(super) fn split_user(word: &str) -> Option<(&str, &str)> {
    let (user, host) = word.rsplit_once('@')?;
    let has_both = !user.is_empty() && !host.trim().is_empty();
    (has_both && Login::of(user).is_ok()).then_some((user, host))
}
