//! A machine as the three texts that the user can edit.

use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

use super::{
    Machine, SshTarget,
    machine::{member_name, short_name},
    ssh_target::{Destination, is_meant_as_address},
};
use crate::cluster::{Address, address::AddressError, member::check_host};

/// A part of a saved draft: add fields, but never rename them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Entry {
    /// The arguments of `ssh`, possibly after the machine's name.
    pub line: String,
    /// Empty unless the user has given a name.
    pub name: String,
    /// The address for the other members; empty if it is that of the host in `line`.
    pub address: String,
}

/// One of the texts of an [`Entry`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Line,
    Name,
    Address,
}

/// Why an entry is not a machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntryError {
    pub part: Part,
    pub message: String,
    /// The part's text without the typo, if that is obvious.
    pub correction: Option<String>,
}

impl EntryError {
    pub(crate) fn new(part: Part, message: String) -> Self {
        Self { part, message, correction: None }
    }
}

impl Entry {
    /// The entry for a machine that a list calls `alias`. Each of the texts can be empty.
    pub(crate) fn new(name: &str, alias: &str, address: &str, target: &SshTarget) -> Self {
        let default_host = if address.is_empty() { alias } else { address };
        let host = target.host.as_deref().unwrap_or(default_host);
        let arguments = target.arguments(host);

        let line = if ["", name, host].contains(&alias) {
            arguments
        } else if is_meant_as_address(host) {
            format!("{alias} {arguments}")
        } else {
            format!("{alias} ssh {arguments}")
        };
        let address = if address == host { "" } else { address };
        Self { line, name: name.to_owned(), address: address.to_owned() }
    }

    /// Parses the three texts.
    ///
    /// # Errors
    /// The first mistake.
    pub fn machine(&self) -> Result<Machine, EntryError> {
        let in_line = |message| EntryError::new(Part::Line, message);
        let Line { label, host, target } = Line::parse(&self.line).map_err(in_line)?;
        let address_in_line = |text: &str| {
            let is_address = is_meant_as_address(text);
            is_address.then(|| parse_address(text, Part::Line, &self.line)).transpose()
        };
        let host_address = address_in_line(&host)?;
        let label_address = address_in_line(label)?;
        for word in [label, &host] {
            check_host(word)
                .map_err(|error| in_line(format!("The host {word:?} {}.", error.problem())))?;
        }

        let label = Some(label).filter(|label| !label.is_empty() && label_address.is_none());
        let name = if self.name.is_empty() {
            label.and_then(member_name)
        } else {
            let invalid = |error| EntryError::new(Part::Name, format!("The name {error}."));
            Some(self.name.parse().map_err(invalid)?)
        };
        let alias = label.map(str::to_owned).or_else(|| name.as_ref().map(ToString::to_string));

        // A port on this computer is forwarded to the machine, as Vagrant's are.
        let is_forwarded = host.parse() == Ok(Ipv4Addr::LOCALHOST) && target.login.port.is_some();
        let address = if self.address.is_empty() {
            label_address.or(host_address.filter(|_| !is_forwarded))
        } else {
            Some(parse_address(&self.address, Part::Address, &self.address)?)
        };
        Ok(Machine { host, login: target.login, name, alias, address })
    }

    /// The line without its SSH user; `None` if it has none.
    pub fn line_without_user(&self) -> Option<String> {
        let Line { label, host, mut target } = Line::parse(&self.line).ok()?;
        target.login.user.take()?;
        target.host = Some(host);
        let arguments = Self::new("", "", "", &target).line;
        Some(if label.is_empty() { arguments } else { format!("{label} ssh {arguments}") })
    }
}

/// `address` is a word of `text`, which is the entry's `part`.
fn parse_address(address: &str, part: Part, text: &str) -> Result<Address, EntryError> {
    address.parse().map_err(|error| {
        let correction = match &error {
            AddressError::MissingColon { address: ip, .. }
            | AddressError::HasPort { address: ip, .. } => {
                Some(text.replace(address, &ip.to_string()))
            }
            _ => None,
        };
        let period = if matches!(error, AddressError::MissingColon { .. }) { "" } else { "." };
        EntryError { part, message: format!("The address {error}{period}"), correction }
    })
}

/// `[LABEL] [ssh] ARGUMENTS`. Its label and its host have not been checked.
pub(super) struct Line<'a> {
    /// The machine's name or the member's address; empty if there is neither.
    pub label: &'a str,
    pub host: String,
    pub target: SshTarget,
}

impl<'a> Line<'a> {
    pub(super) fn parse(text: &'a str) -> Result<Self, String> {
        let (first, rest) = split_word(text);
        let (second, after_second) = split_word(rest);
        let (label, arguments) = match (first, second) {
            ("ssh", _) => ("", rest),
            (_, "ssh") => (first, after_second),
            _ if is_name_of(first, second) => (first, rest),
            _ => ("", text),
        };

        let target = SshTarget::parse(arguments)?;
        let host = target.host.clone().unwrap_or_else(|| label.to_owned());
        if host.is_empty() {
            return Err("The host is missing.".to_owned());
        }
        Ok(Self { label, host, target })
    }
}

/// Whether two words are a name and its machine, and not two machines.
pub(super) fn is_name_of(name: &str, destination: &str) -> bool {
    let Destination { user, host, .. } = Destination::split(destination);
    let is_name = name.starts_with(char::is_alphanumeric)
        && !name.contains(['@', ':', ',', ';', '='])
        && !is_meant_as_address(name);
    let is_its_host = short_name(host) == name || (user.is_some() && !name.contains('.'));
    is_name && (is_its_host || is_meant_as_address(host))
}

fn split_word(text: &str) -> (&str, &str) {
    let text = text.trim();
    text.split_once(char::is_whitespace).unwrap_or((text, ""))
}
