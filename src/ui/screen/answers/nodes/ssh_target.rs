//! The way to log in to a machine, where that differs from its member's address.

use std::{fmt, path::PathBuf};

use serde::{Deserialize, Serialize};

use super::split_user;
use crate::{
    base::numeric_name::is_numeric_name,
    cluster::{Login, member::check_host},
    logic::script::quote,
};

/// A part of a saved draft: add fields, but never rename them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SshTarget {
    /// `None` for the member's address.
    pub host: Option<String>,
    /// Paths are as typed.
    pub login: Login,
}

impl SshTarget {
    /// Splits `ADDRESS ssh ARGUMENTS` at the word `ssh`. The address can be missing.
    pub(crate) fn split_field(text: &str) -> Option<(&str, &str)> {
        let text = text.trim();
        if text.contains('\n') {
            return None;
        }

        let (first, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let rest = rest.trim_start();
        let (second, arguments) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
        match (first, second) {
            ("ssh", _) => Some(("", rest)),
            (address, "ssh") => Some((address, arguments)),
            _ => None,
        }
    }

    /// Reads the arguments of `ssh`. The error is a sentence.
    pub(crate) fn parse(arguments: &str) -> Result<Self, String> {
        let words = shlex::split(arguments).ok_or("A quote is not closed.")?;
        let mut words = words.iter().map(String::as_str);
        let mut target = Self::default();
        while let Some(word) = words.next() {
            let (option, attached) = word.split_at_checked(2).unwrap_or((word, ""));
            if !matches!(option, "-p" | "-l" | "-i") {
                target.set_destination(word)?;
                continue;
            }

            let value = if attached.is_empty() { words.next() } else { Some(attached) };
            let value = value.ok_or_else(|| format!("{option} needs a value."))?;
            match option {
                "-p" => target.set_port(value)?,
                "-l" => target.set_user(value)?,
                _ => target.login.identity = Some(PathBuf::from(value)),
            }
        }
        Ok(target)
    }

    pub(super) fn set_destination(&mut self, word: &str) -> Result<(), String> {
        if word.starts_with('-') || self.host.is_some() {
            return Err("Use one host, -p, -l and -i. Put the rest into ~/.ssh/config.".to_owned());
        }
        let (user, host) = split_user(word).map_or((None, word), |(user, host)| (Some(user), host));
        if let Some(user) = user {
            self.set_user(user)?;
        }
        self.set_host(host)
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

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Option<(&str, String)> {
        let (address, arguments) = SshTarget::split_field(text)?;
        Some((address, SshTarget::parse(arguments).map_or_else(|error| error, |ok| ok.to_string())))
    }

    #[test]
    fn an_address_field_takes_the_arguments_of_ssh() {
        for (text, address, target) in [
            ("192.0.2.1 ssh jo@gate -p 2222", "192.0.2.1", "ssh jo@gate -p 2222"),
            ("ssh -i 'my key' -p22 -l jo gate", "", "ssh jo@gate -p 22 -i 'my key'"),
            ("192.0.2.1 ssh", "192.0.2.1", "ssh"),
            ("ssh -p x", "", "\"x\" is not a port."),
            ("ssh 192.0.2", "", "The host \"192.0.2\" is not a valid address."),
            ("ssh gate -p", "", "-p needs a value."),
            ("ssh -J gate n1", "", "Use one host, -p, -l and -i. Put the rest into ~/.ssh/config."),
        ] {
            assert_eq!(read(text), Some((address, target.to_owned())));
        }
        assert_eq!(read("192.0.2.1 192.0.2.2"), None);
    }
}
