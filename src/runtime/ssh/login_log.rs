//! Prepares text for the debug log (`QUORATE_LOG`), which users attach to bug reports.
//!
//! The log must have no password, passphrase, private key, answer to a prompt, argument of a proxy
//! command, script, or output of a script. Text from a server, an agent or a file goes through
//! [`printable`], and errors go through [`describe`], never through their `Display` or `Debug`.

use std::fmt::Display;

use tracing::{Span, info_span};

use super::{
    HostError,
    connect::{ConnectError, HostSpec},
    ssh_config::ConfigError,
    sudo::SudoError,
};
use crate::base::sanitize;

/// Enough for an error that lists every key that was tried.
const MAX_CHARS: usize = 1000;
/// How sudo and sudo-rs report that sudoers has no matching rule.
const SUDOERS_DENIALS: [&str; 4] =
    ["not in the sudoers", "not allowed to", "may not run sudo", "I'm afraid I can't do that"];

/// Names the node in every line, because nodes log in concurrently.
pub(super) fn node_span(spec: &HostSpec) -> Span {
    info_span!("ssh", node = %spec.name, host = %printable(&spec.host))
}

pub(super) fn jump_host_span(host: &str) -> Span {
    info_span!("jump", host = %printable(host))
}

/// One line of bounded length, without escape sequences.
pub(super) fn printable(text: impl Display) -> String {
    sanitize::truncated_line(&text.to_string(), MAX_CHARS)
}

/// The file name of the program that a shell command starts. `None` if the first word is anything
/// but a plain path: an assignment or a substitution can contain a token.
pub(super) fn program_name(command: &str) -> Option<String> {
    let word = shlex::Shlex::new(command).next()?;
    if !word.chars().all(|c| c.is_alphanumeric() || "/._-+~".contains(c)) {
        return None;
    }
    word.rsplit('/').next().map(printable)
}

/// The error's message, without any output of another program that it quotes.
#[deny(clippy::wildcard_enum_match_arm)]
pub(super) fn describe(error: &ConnectError) -> String {
    printable(match error {
        // A proxy command can print its arguments, on either stream.
        ConnectError::Proxy { .. } => "the ProxyCommand failed (output omitted)".to_owned(),
        ConnectError::NotSsh { endpoint, .. } => format!("{endpoint} is not an SSH server"),
        ConnectError::Busy { endpoint, .. } => {
            format!("{endpoint} is refusing logins for the moment")
        }
        // ssh can quote a command from its configuration.
        ConnectError::Config(ConfigError::Query { .. }) => {
            "`ssh -G` failed for this host (output omitted)".to_owned()
        }
        // A banner can have a link that completes the login.
        ConnectError::Waiting { host, .. } => {
            format!("{host} waits for something else before the login (banner omitted)")
        }
        ConnectError::WithBanner { error, .. } => format!("{} (banner omitted)", describe(error)),
        ConnectError::Jump { hop, error } => format!("at the jump host {hop}: {}", describe(error)),
        ConnectError::Sudo(error) => describe_sudo(error),
        ConnectError::NoShell(HostError::Lost { .. }) => {
            "cannot run commands there: the shell or the connection ended (output omitted)"
                .to_owned()
        }
        ConnectError::NoShell(HostError::NoRoot(_)) => {
            "cannot run commands there: sudo failed (output omitted)".to_owned()
        }
        ConnectError::NoShell(_)
        | ConnectError::Config(ConfigError::Pipe(_))
        | ConnectError::NameNotResolved { .. }
        | ConnectError::Refused { .. }
        | ConnectError::TimedOut { .. }
        | ConnectError::Silent { .. }
        | ConnectError::Unreachable { .. }
        | ConnectError::Flooded { .. }
        | ConnectError::Handshake { .. }
        | ConnectError::NoCommonAlgorithm { .. }
        | ConnectError::HostKeyUnknown { .. }
        | ConnectError::HostKeyChanged { .. }
        | ConnectError::OwnHostKeyOutdated { .. }
        | ConnectError::SharedHostKeyChanged { .. }
        | ConnectError::HostKeyRevoked { .. }
        | ConnectError::KnownHosts { .. }
        | ConnectError::LoginRefused { .. }
        | ConnectError::RefusedByThisComputer { .. }
        | ConnectError::NeedsUser { .. }
        | ConnectError::CannotAsk { .. }
        | ConnectError::Unsupported { .. }
        | ConnectError::NumericName(_)
        | ConnectError::Key { .. }
        | ConnectError::Declined
        | ConnectError::Cancelled
        | ConnectError::Lost { .. }
        | ConnectError::NotForwarded { .. }
        | ConnectError::Local(_) => error.to_string(),
    })
}

/// Like [`describe`]. The program that has read the sudo password can print it again.
#[deny(clippy::wildcard_enum_match_arm)]
pub(super) fn describe_sudo(error: &SudoError) -> String {
    printable(match error {
        SudoError::Refused { user, message }
            if SUDOERS_DENIALS.iter().any(|denial| message.contains(denial)) =>
        {
            format!("sudoers does not allow {user} a root shell")
        }
        SudoError::Refused { user, .. } => format!("{user} got no root shell (output omitted)"),
        SudoError::Logged { .. } => "sudo logs the shell, and named pipes do not work".to_owned(),
        SudoError::NoShell { .. } => {
            "neither sudo nor a shell answers there (output omitted)".to_owned()
        }
        SudoError::Missing
        | SudoError::NeedsTty { .. }
        | SudoError::NoExec { .. }
        | SudoError::PasswordRequired { .. }
        | SudoError::WrongPassword { .. }
        | SudoError::NeedsUser { .. }
        | SudoError::Declined
        | SudoError::Host(_) => error.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hostile_text_stays_on_one_short_line_without_escape_sequences() {
        assert_eq!(printable("a\r\n INFO b\x1b[2J\x1b]52;c;eA==\x07\u{2028}c"), "a INFO bc");
        assert_eq!(printable("x".repeat(100_000)).chars().count(), MAX_CHARS + 1);
    }

    #[test]
    fn only_the_program_of_a_proxy_command_is_named() {
        for (command, want) in [
            ("nc n1 22", Some("nc")),
            ("  '/usr/bin/sshpass' -p hunter2 ssh", Some("sshpass")),
            ("env TOKEN=hunter2 connect", Some("env")),
            ("TOKEN=hunter2 connect", None),
            ("'connect --token a/hunter2'", None),
            ("connect<hunter2", None),
            ("", None),
        ] {
            assert_eq!(program_name(command).as_deref(), want, "{command}");
        }
    }

    #[test]
    fn an_error_is_described_without_the_output_that_it_quotes() {
        let output = || "hunter2".to_owned();
        let name = || "n1".to_owned();
        let denial = "hunter2 is not in the sudoers file".to_owned();
        for error in [
            ConnectError::Proxy { message: output() },
            ConnectError::NotSsh { endpoint: name(), banner: output() },
            ConnectError::Busy { endpoint: name(), message: output() },
            ConnectError::Waiting { host: name(), banner: output() },
            ConnectError::WithBanner { error: Box::new(ConnectError::Declined), banner: output() },
            ConnectError::NoShell(HostError::Lost { reason: output() }),
            ConnectError::NoShell(HostError::NoRoot(output())),
            SudoError::NoShell { output: output() }.into(),
            SudoError::Refused { user: name(), message: output() }.into(),
            SudoError::Refused { user: name(), message: denial }.into(),
        ] {
            let error = ConnectError::Jump { hop: name(), error: Box::new(error) };
            assert!(error.to_string().contains("hunter2"), "{error}");
            assert!(!describe(&error).contains("hunter2"), "{error}");
        }
    }
}
