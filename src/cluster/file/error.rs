//! Cluster file errors. Each message is one sentence.

use std::fmt;

use crate::cluster::{
    address::AddressError,
    etcd::{ReleaseError, SourceError},
    name::NameError,
    url_login,
};

/// A problem in a cluster file, with its location.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct FileError {
    /// The 1-based line number; `None` if the problem concerns the whole file.
    pub line: Option<usize>,
    pub problem: Problem,
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(f, "line {line}: ")?;
        }
        f.write_str(&url_login::hide(&self.problem.to_string()))
    }
}

/// A validation failure. The message includes a suggested fix.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// Invalid TOML, with the parser's message.
    #[error("not valid TOML: {0}")]
    Syntax(String),
    /// An unsupported format version.
    #[error("this quorate does not know version {0}; use version = 1, or a newer quorate")]
    Version(i64),
    /// An unknown key, probably a typo.
    #[error("unknown key {key:?} {place}; {}", .nearest.map_or_else(
        || format!("use one of {}", .known.join(", ")),
        |nearest| format!("did you mean {nearest:?}?")
    ))]
    UnknownKey {
        key: String,
        /// The enclosing table, as a phrase: `in [ssh]`.
        place: &'static str,
        /// The most similar valid key, if any is close.
        nearest: Option<&'static str>,
        /// All valid keys of the table.
        known: &'static [&'static str],
    },
    /// A required key or table is missing.
    #[error("{key} is missing {place}; add {example}")]
    Missing {
        key: &'static str,
        /// The enclosing table, as a phrase: `in [tls]`.
        place: &'static str,
        /// A valid line to add.
        example: &'static str,
    },
    /// A value of the wrong TOML type, such as a number instead of a string.
    #[error("{key} {place} is {found}; it must be {wanted}")]
    WrongType {
        key: &'static str,
        /// The enclosing table, as a phrase: `in [ssh]`.
        place: &'static str,
        found: &'static str,
        wanted: &'static str,
    },
    /// An invalid name or token.
    #[error("{what} {text:?} {why}")]
    Name {
        /// "the name" or "the token".
        what: &'static str,
        text: String,
        why: NameError,
    },
    #[error("the address {0}")]
    Address(AddressError),
    /// Two members with the same name or address.
    #[error("the {what} {text} is already used in line {first}; each member needs its own")]
    Twice {
        /// "name" or "address".
        what: &'static str,
        text: String,
        /// The line of the first occurrence.
        first: usize,
    },
    /// `members = []`.
    #[error("no members; add at least three [[members]] tables, or better five")]
    NoMembers,
    /// A user or host name that ssh or a shell could misinterpret.
    #[error("{what} {text:?} {why}")]
    Word {
        /// "the user" or "the host".
        what: &'static str,
        text: String,
        /// The problem and its fix, as a clause.
        why: String,
    },
    /// A number outside the TCP port range.
    #[error("{0} is not a port; use a number from 1 to 65535")]
    Port(i64),
    /// A path that cannot be resolved.
    #[error("the path {text:?} {why}")]
    Path {
        text: String,
        /// The problem and its fix, as a clause.
        why: &'static str,
    },
    /// A separate CA for each member, which would keep the members from trusting each other.
    #[error("ca must be the same for all members; {{member}} works only in cert and key")]
    CaPerMember,
    /// A data directory that is not absolute, or not a plain path.
    #[error("the data directory {0:?} is not an absolute path; use one such as \"/var/lib/etcd\"")]
    DataDir(String),
    #[error("{0}")]
    Release(ReleaseError),
    #[error("{0}")]
    Source(SourceError),
    /// One of etcd's flags that quorate sets itself.
    #[error("{key} cannot be set in [etcd.settings]; {instead}")]
    OwnSetting {
        key: String,
        /// Advice on where to configure the value instead.
        instead: &'static str,
    },
    /// An invalid flag name or value.
    #[error("{key} in [etcd.settings] {why}")]
    Setting { key: String, why: &'static str },
    /// A list or a table where etcd takes one value.
    #[error("{key} in [etcd.settings] is {found}; it must be a text, a number, or true or false")]
    SettingType {
        key: String,
        /// The value's TOML type.
        found: &'static str,
    },
    /// A data directory that would need escaping in an environment file.
    #[error(
        "the data directory {text:?} contains {ch:?}; use letters, digits and '/', '.', '_', '-'"
    )]
    DataDirChar {
        text: String,
        /// The first invalid character.
        ch: char,
    },
}

/// Creates an error for `problem` at `line`.
pub(super) fn error_at(line: usize, problem: Problem) -> FileError {
    FileError { line: Some(line), problem }
}
