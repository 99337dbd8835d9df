//! Scripts that run on a node, in POSIX `sh` on a minimal Linux.
//!
//! A script consists of `.sh` files and a prelude of quoted variables: see [`ScriptBuilder`].
//!
//! A script is shown, logged, exported and run byte for byte. Secrets are added only when it is
//! sent: a placeholder line represents a file's content, and a variable represents a mirror's login.

mod builder;
pub mod excerpt;
pub mod layout;
pub mod move_aside;
mod step;
pub mod task;
pub mod task_name;
pub mod unlogged_sudo;

use std::{borrow::Cow, fmt::Display, path::PathBuf, time::Duration};

pub use self::{
    builder::ScriptBuilder,
    step::{Step, TaskId},
    task::{Task, TaskPlan, Transition},
};
use crate::cluster::{
    Digest, Secret,
    url_login::{SplitUrl, UrlLogin},
};

/// Defines the shell function `logged_in`.
pub const LOGGED_IN: &str = include_str!("script/logged_in.sh");

/// Defines the shell function `relabel`.
pub const RELABEL: &str = include_str!("script/relabel.sh");

/// A shell script with its input files and timeout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// The shell source, which may contain a [`LocalFile::placeholder`].
    pub text: String,
    /// The file whose content replaces the placeholder.
    pub inline_file: Option<LocalFile>,
    /// The value of `$mirror_login`.
    pub mirror_login: Option<UrlLogin>,
    /// A file to upload before the script runs.
    pub upload: Option<Upload>,
    pub relay: Option<Relay>,
    pub timeout_secs: u64,
}

/// A snapshot that passes through this computer. It does not exist yet when the plan is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Relay {
    /// After the script, copy this file from the node into the cluster's backups.
    Fetch { from: String },
    /// Before the script, upload the file that the run has fetched `from` this path on any node.
    Send { from: String, to: String },
}

/// A file whose content is not shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalFile {
    /// Its path on this computer, or on the donor.
    pub path: PathBuf,
    /// The file name on the node, such as `kubernetes-key.pem`.
    pub name: String,
    /// The file size.
    pub bytes: usize,
    pub digest: Digest,
}

/// A local file that is uploaded for a script to use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upload {
    pub file: LocalFile,
    /// The path on the node. Only root can write to its directory.
    pub to: String,
}

impl LocalFile {
    /// The line shown instead of the content: `<kubernetes-key.pem: 1704 bytes, sha256 b1f3…>`.
    pub fn placeholder(&self) -> String {
        format!("<{}: {} bytes, sha256 {}…>", self.name, self.bytes, self.digest.short())
    }
}

/// Enough for a probe or for writing a file.
const DEFAULT_TIMEOUT_SECS: u64 = 20;

impl Script {
    pub fn builder() -> ScriptBuilder {
        ScriptBuilder::default()
    }

    /// Creates a script with the default timeout.
    pub fn new(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            inline_file: None,
            mirror_login: None,
            upload: None,
            relay: None,
            timeout_secs: DEFAULT_TIMEOUT_SECS,
        }
    }

    #[must_use]
    pub fn with_timeout(mut self, timeout: Duration) -> Self {
        self.timeout_secs = timeout.as_secs();
        self
    }

    /// Attaches the file whose content replaces the placeholder.
    #[must_use]
    pub fn with_inline_file(mut self, file: LocalFile) -> Self {
        self.inline_file = Some(file);
        self
    }

    /// Uploads `file` to the path `to` before the script runs. The script must verify its checksum.
    #[must_use]
    pub fn with_upload(mut self, file: LocalFile, to: impl Into<String>) -> Self {
        self.upload = Some(Upload { file, to: to.into() });
        self
    }

    #[must_use]
    pub fn with_relay(mut self, relay: Relay) -> Self {
        self.relay = Some(relay);
        self
    }

    #[must_use]
    pub(crate) fn with_login_of(mut self, url: &SplitUrl) -> Self {
        self.mirror_login.clone_from(&url.login);
        self
    }

    /// The source to send, which begins by assigning `$mirror_login` if it needs that.
    pub(crate) fn text_with_login(&self) -> Secret {
        Secret::from(match &self.mirror_login {
            Some(login) => format!("mirror_login={}\n{}", quote(login.reveal()), self.text),
            None => self.text.clone(),
        })
    }

    /// Returns the source before and after the placeholder line.
    pub fn split_at_placeholder(&self) -> Option<(&str, &str)> {
        self.text.split_once(&format!("{}\n", self.inline_file.as_ref()?.placeholder()))
    }

    pub fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_secs)
    }
}

/// Quotes a word for `sh` if necessary. All shell quoting goes through this function.
///
/// NUL bytes cannot be quoted and are dropped. Validated inputs never contain them.
pub fn quote(word: &str) -> Cow<'_, str> {
    shlex::try_quote(word).unwrap_or_else(|_| Cow::Owned(word.replace('\0', "")))
}

/// A here-document of `content`, which ends in a newline, with a delimiter that is not in it.
pub fn here_doc(content: &str) -> String {
    let taken = |word: &str| content.lines().any(|line| line == word);
    // There are more candidates than lines, so one is always free.
    let delimiter = std::iter::once("EOF".to_owned())
        .chain((1..=content.lines().count()).map(|n| format!("EOF{n}")))
        .find(|word| !taken(word))
        .unwrap_or_default();
    format!("<<'{delimiter}'\n{content}{delimiter}")
}

/// Replaces each `@NAME@` in the template of a file with its value. Values are not quoted, so node
/// scripts use [`ScriptBuilder`] instead.
///
/// This is a single pass, so a placeholder inside a value is never expanded. A value that consists
/// of zero or more complete lines also replaces the newline after its placeholder.
pub fn fill(template: &str, values: &[(&str, &dyn Display)]) -> String {
    let mut script = String::new();
    let mut rest = template;
    while let Some((literal, tail)) = rest.split_once('@') {
        script.push_str(literal);
        let placeholder = values
            .iter()
            .find_map(|(name, value)| Some((value, tail.strip_prefix(name)?.strip_prefix('@')?)));
        if let Some((value, tail)) = placeholder {
            script.push_str(&value.to_string());
            let at_line_start = script.is_empty() || script.ends_with('\n');
            rest = if at_line_start { tail.strip_prefix('\n').unwrap_or(tail) } else { tail };
        } else {
            script.push('@');
            rest = tail;
        }
    }
    script + rest
}

/// A shell with the locale that scripts have on a node, and none of this user's settings.
#[cfg(test)]
pub(crate) fn node_shell() -> std::process::Command {
    let mut shell = std::process::Command::new("/bin/sh");
    shell.env_clear().env("PATH", std::env::var_os("PATH").unwrap());
    shell.env("LC_ALL", "C").env("HOME", "/nonexistent");
    shell
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fill_expands_only_the_templates_own_placeholders() {
        let script = fill("echo \"$@\" @A@@AB@ @C@\n", &[("A", &"@AB@"), ("AB", &1)]);
        assert_eq!(script, "echo \"$@\" @AB@1 @C@\n");
    }

    #[test]
    fn fill_adds_no_blank_lines() {
        for (value, expected) in [("", "a\nc\n"), ("b", "a\nb\nc\n"), ("b\n", "a\nb\nc\n")] {
            assert_eq!(fill("a\n@B@\nc\n", &[("B", &value)]), expected);
        }
        assert_eq!(fill("a@B@\nc\n", &[("B", &"")]), "a\nc\n");
    }

    #[test]
    fn arguments_cannot_break_out() {
        assert_eq!(quote("/var/lib/etcd"), "/var/lib/etcd");
        assert_eq!(quote("it's; rm -rf /"), "\"it's; rm -rf /\"");
        assert_eq!(quote(""), "''");
    }

    #[test]
    fn content_cannot_end_its_own_here_document() {
        assert_eq!(here_doc("a\n"), "<<'EOF'\na\nEOF");
        assert_eq!(here_doc("EOF\n"), "<<'EOF1'\nEOF\nEOF1");
    }
}
