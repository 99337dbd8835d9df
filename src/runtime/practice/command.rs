//! Runs local commands, and includes their output in errors.

use std::{ffi::OsStr, io, process::Command};

use super::error::Error;
use crate::base::sanitize;

/// Creates a command with a predictable environment.
pub(super) fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.env("LC_ALL", "C.UTF-8").env_remove("TMPDIR").stdin(std::process::Stdio::null());
    command
}

/// Runs `program` to completion and returns its stdout. An error includes the tail of stderr.
pub(super) fn run<S: AsRef<OsStr>>(program: &'static str, args: &[S]) -> Result<String, Error> {
    let mut command = command(program);
    command.args(args);
    let output = command.output().map_err(|e| spawn_error(program, &command, &e))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    Err(exit_error(&command, output.status, &last_lines(&stderr, 3)))
}

/// Builds the error for a command that could not be spawned.
pub(super) fn spawn_error(program: &'static str, command: &Command, error: &io::Error) -> Error {
    match super::tools::package_of(program) {
        Some(package) if error.kind() == io::ErrorKind::NotFound => {
            Error::MissingTool { command: program, package }
        }
        _ => Error::Command {
            command: command_line(command),
            status: "no start".to_owned(),
            message: error.to_string(),
        },
    }
}

/// Builds the error for a command that exited with a failure status.
pub(super) fn exit_error(
    command: &Command,
    status: std::process::ExitStatus,
    message: &str,
) -> Error {
    Error::Command {
        command: command_line(command),
        status: status.to_string(),
        message: message.to_owned(),
    }
}

fn command_line(command: &Command) -> String {
    let args: Vec<_> = std::iter::once(command.get_program())
        .chain(command.get_args())
        .map(OsStr::to_string_lossy)
        .collect();
    args.join(" ")
}

/// Returns the last `count` non-blank lines, without escape sequences or control characters.
pub(super) fn last_lines(text: &str, count: usize) -> String {
    let lines: Vec<_> = text
        .lines()
        .map(|line| sanitize::line(line.as_bytes()))
        .filter(|l| !l.trim().is_empty())
        .collect();
    let from = lines.len().saturating_sub(count);
    lines.get(from..).unwrap_or_default().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escape_sequences_are_stripped() {
        let raw = "[\u{1b}[0;32m  OK  \u{1b}[0m] Reached\n\u{1b}]52;c;aGk=\u{7}text\u{9b}31m";
        assert_eq!(last_lines(raw, 2), "[  OK  ] Reached\ntext31m");
    }

    #[test]
    fn last_lines_skips_blank_lines() {
        assert_eq!(last_lines("one\n\ntwo\n \nthree\n", 2), "two\nthree");
    }

    #[test]
    fn the_error_includes_stderr() {
        let error = run("sh", &["-c", "echo nothing there >&2; exit 3"]).unwrap_err().to_string();
        assert!(error.ends_with("failed (exit status: 3): nothing there"), "{error}");
    }
}
