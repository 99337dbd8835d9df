//! Becomes root through sudo, sending the password only if sudo prompts for it.
//!
//! `sudo -S` reads the password from the same stdin as the scripts. If sudo needed no password, the
//! shell would read it instead. So sudo gets an unguessable prompt, and the password is sent only
//! after that prompt appears. Scripts are sent only after the shell reports that it is ready.
//!
//! A sudo that logs a command's input or output gives it other streams than its own. The first shell
//! checks for that before it reads anything, and is then replaced by one of [`unlogged_sudo`].

use std::time::{Duration, Instant};

use tracing::debug;
use zeroize::Zeroizing;

use super::{
    HostError, Stream, channel_io,
    channel_source::ChannelSource,
    prompt::{Attendance, Prompt, Prompter, Reply},
    script_runner::{self, ScriptRunner},
    session::Channel,
};
use crate::{base::sanitize, cluster::Secret, logic::script::unlogged_sudo};

/// A failure to get root access through sudo.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SudoError {
    /// sudo is not installed.
    #[error("sudo is not installed there; log in as root, or install sudo")]
    Missing,
    /// `requiretty` is set.
    #[error(
        "sudo needs a terminal; log in as root, or add to sudoers: Defaults:{user} !requiretty"
    )]
    NeedsTty { user: String },
    /// `noexec` is set.
    #[error(
        "sudo lets a shell run no programs; log in as root, or add to sudoers: Defaults:{user} !noexec"
    )]
    NoExec { user: String },
    /// sudo has an I/O log, and the pipes that keep secrets out of it do not work.
    #[error(
        "sudo would log private keys, because quorate cannot use a named pipe in /dev/shm or /tmp \
         ({message}); log in as root, or add `Defaults:{user} !log_input, !log_output` to sudoers"
    )]
    Logged {
        user: String,
        /// The node's error message.
        message: String,
    },
    #[error("sudo refuses {user}: {message}")]
    Refused {
        user: String,
        /// sudo's error message.
        message: String,
    },
    /// A password is needed, but prompting is unavailable.
    #[error(
        "sudo needs {owner}'s password, and none was typed at a terminal; log in as root, or \
         give {user} NOPASSWD"
    )]
    PasswordRequired { user: String, owner: String },
    /// An optional attempt was left out.
    #[error(
        "sudo needs a password or has refused {user}, so quorate does not repeat it by itself; \
         `quorate check` tries again"
    )]
    NeedsUser { user: String },
    /// Three wrong passwords, or one without a way to ask again.
    #[error("sudo rejected {owner}'s password")]
    WrongPassword { owner: String },
    /// The server ran another program instead of the requested command (`ForceCommand`).
    #[error("neither sudo nor a shell answers there; it says {output:?} and closes the connection")]
    NoShell {
        /// The program's first output line, sanitized.
        output: String,
    },
    /// The user declined to answer.
    #[error("no password was given for sudo")]
    Declined,
    #[error(transparent)]
    Host(#[from] HostError),
}

/// The time sudo has to respond. PAM waits two seconds after a wrong password.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);
/// Every wrong password counts against the account (`pam_faillock`).
const MAX_PASSWORD_ATTEMPTS: usize = 3;
/// The limit on restarting sudo after its prompt timed out (`passwd_timeout`).
const MAX_RESTARTS: usize = 4;
/// sudo-rs prints only this (its `pam/error.rs`); sudo adds "reading password".
const PROMPT_TIMEOUT_MESSAGE: &str = "timed out";
/// What sudo and sudo-rs print when they stop asking.
const GIVE_UP_MESSAGES: [&str; 2] =
    ["incorrect password attempt", "incorrect authentication attempt"];
/// The words in the markers that the root shell prints.
const READY: &str = "go";
const LOGGED: &str = "logged";
/// A shell word that identifies the shell's three standard streams.
const STREAM_IDS: &str = r#""$(readlink /proc/$$/fd/0 /proc/$$/fd/1 /proc/$$/fd/2)""#;

/// Opens a root shell. `password` is tried first, and is updated to the password that worked. It
/// stays `None` if sudo needs none.
pub(super) fn open(
    channels: &mut ChannelSource,
    user: &str,
    host: &str,
    password: &mut Option<Secret>,
    prompter: &dyn Prompter,
) -> Result<ScriptRunner, SudoError> {
    let mut failures = 0;
    let mut restarts = 0;
    let mut streams = Streams::Direct;
    loop {
        let attempt = try_sudo(channels, streams, user, host, password, &mut failures, prompter);
        let attempt = attempt.map_err(|error| match error {
            // sudo has just admitted this user, so the pipes are at fault.
            SudoError::Refused { user, message } if streams == Streams::NamedPipes => {
                SudoError::Logged { user, message }
            }
            other => other,
        });
        match attempt? {
            Attempt::Root(shell) => return Ok(*shell),
            Attempt::Logged => {
                debug!("sudo logs the shell's streams; starting it again with named pipes");
                streams = Streams::NamedPipes;
            }
            // Keep the password for the next attempt.
            Attempt::PromptTimedOut if restarts < MAX_RESTARTS => {
                debug!("sudo's prompt timed out; starting sudo again");
                restarts += 1;
            }
            Attempt::PromptTimedOut => {
                debug!("sudo's prompt timed out too often");
                return Err(classify_failure(user, None, PROMPT_TIMEOUT_MESSAGE.as_bytes(), &[]));
            }
            Attempt::GaveUp => {}
        }
    }
}

/// Counts and forgets a rejected password. Fails if it was the last attempt.
fn reject(
    password: &mut Option<Secret>,
    failures: &mut usize,
    owner: String,
) -> Result<(), SudoError> {
    debug!("sudo rejected the password");
    *password = None;
    *failures += 1;
    if *failures < MAX_PASSWORD_ATTEMPTS { Ok(()) } else { Err(SudoError::WrongPassword { owner }) }
}

/// How scripts and their output pass sudo.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Streams {
    Direct,
    NamedPipes,
}

/// The result of one sudo invocation.
enum Attempt {
    /// The root shell is ready.
    Root(Box<ScriptRunner>),
    /// The shell has ended unused, because sudo can read its streams.
    Logged,
    /// sudo has ended after a wrong password (`passwd_tries`).
    GaveUp,
    /// sudo timed out before the user answered.
    PromptTimedOut,
}

/// Runs sudo once. It also gets the retries, because PAM would count its abandoned prompt as another
/// failure.
fn try_sudo(
    channels: &mut ChannelSource,
    streams: Streams,
    user: &str,
    host: &str,
    password: &mut Option<Secret>,
    failures: &mut usize,
    prompter: &dyn Prompter,
) -> Result<Attempt, SudoError> {
    let nonce = script_runner::nonce()?;
    let prompt = format!("[[password-{nonce}]]");
    // PAM counts a prompt that gets no answer as a wrong password.
    let can_answer = password.is_some() || prompter.attendance() == Attendance::Present;
    let mut channel = channels.exec(&sudo_command(streams, &prompt, &nonce, can_answer))?;

    let mut output = SudoOutput::default();
    let mut answer: Zeroizing<Vec<u8>>;
    let mut answered = 0;
    let mut input: &[u8] = &[];
    let mut deadline = Instant::now() + RESPONSE_TIMEOUT;
    loop {
        let mut sink = |stream, bytes: &[u8]| output.append(stream, bytes);
        let eof = channel_io::pump(&mut channel, &mut input, deadline, &mut sink)?;

        let owner = || password_owner(&output.stderr, &prompt).unwrap_or_else(|| user.to_owned());
        match SudoState::parse(&output.stderr, &prompt, &nonce) {
            SudoState::Logged if streams == Streams::Direct => return Ok(Attempt::Logged),
            SudoState::Logged => return Err(classify_failure(user, None, &output.stderr, &[])),
            SudoState::Ready => {
                if streams == Streams::NamedPipes {
                    send_line(&mut channel, &nonce)?;
                }
                return Ok(Attempt::Root(Box::new(ScriptRunner::from_channel(channel)?)));
            }
            SudoState::Prompts(count) if count > answered => {
                if answered > 0 {
                    reject(password, failures, owner())?;
                }

                debug!("sudo asks for a password");
                answer = password_line(user, owner(), host, password, *failures > 0, prompter)?;
                input = &answer;
                answered = count;
                deadline = Instant::now() + RESPONSE_TIMEOUT;
            }
            SudoState::Prompts(_) if eof => {
                if answered > 0 && output.reports(PROMPT_TIMEOUT_MESSAGE) {
                    return Ok(Attempt::PromptTimedOut);
                }
                if answered > 0 && GIVE_UP_MESSAGES.iter().any(|message| output.reports(message)) {
                    return reject(password, failures, owner()).map(|()| Attempt::GaveUp);
                }
                let status = exit_status(&mut channel);
                debug!(status, "sudo ended without starting a shell");
                return Err(classify_failure(user, status, &output.stderr, &output.stdout));
            }
            SudoState::Prompts(_) if Instant::now() >= deadline || output.is_flooding() => {
                debug!("sudo timed out, or printed too much");
                return Err(classify_failure(user, None, &output.stderr, &output.stdout));
            }
            SudoState::Prompts(_) => {}
        }
    }
}

/// The command that prints a marker with `nonce` as root, and then becomes a shell.
fn sudo_command(streams: Streams, prompt: &str, nonce: &str, can_answer: bool) -> String {
    // uutils's `env` would take sudo's short option `-S` for its own.
    let input = if can_answer { "--stdin" } else { "-n" };
    let options = format!("{input} -p '[[%p]]{prompt}'");
    // `env` fails under sudo's `noexec`. A refusal quotes the command, which so has no whole marker.
    let announce = |word: &str| format!("env printf \"[[{word}-%s]]\" {nonce} >&2");
    let (ready, logged) = (announce(READY), announce(LOGGED));

    match streams {
        Streams::NamedPipes => unlogged_sudo::with_dialog(&options, &ready, nonce),
        // `LC_ALL=C` keeps sudo's messages in English.
        Streams::Direct => format!(
            "exec sh -c 'exec env LC_ALL=C sudo \"$@\" {STREAM_IDS}' sh {options} sh -c \
             'if [ -n \"$0\" ] && [ \"$0\" = {STREAM_IDS} ]; then {ready} && exec sh -s; else {logged}; fi'"
        ),
    }
}

fn send_line(channel: &mut Channel, text: &str) -> Result<(), HostError> {
    let line = format!("{text}\n");
    let mut input = line.as_bytes();
    let deadline = Instant::now() + RESPONSE_TIMEOUT;
    while !input.is_empty() && !channel_io::pump(channel, &mut input, deadline, &mut |_, _| ())? {
        if Instant::now() >= deadline {
            return Err(HostError::TimedOut { after: RESPONSE_TIMEOUT });
        }
    }
    Ok(())
}

fn exit_status(channel: &mut Channel) -> Option<i32> {
    let status =
        |channel: &mut ssh2::Channel| channel.wait_close().and_then(|()| channel.exit_status());
    channel.request(script_runner::REQUEST_TIMEOUT, status).ok()
}

/// Whose password sudo asks for: root's with `targetpw`, which is the default on SUSE.
fn password_owner(stderr: &[u8], prompt: &str) -> Option<String> {
    let text = String::from_utf8_lossy(stderr);
    let (_, name) = text.split_once(prompt)?.0.strip_suffix("]]")?.rsplit_once("[[")?;
    let is_name = (1..=64).contains(&name.len())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "._-@".contains(c));
    is_name.then(|| name.to_owned())
}

/// The output before the root shell is ready.
#[derive(Default)]
struct SudoOutput {
    stdout: Vec<u8>,
    stderr: Vec<u8>,
}

impl SudoOutput {
    /// Larger than any sudo lecture.
    const MAX_BYTES: usize = 64 * 1024;

    fn append(&mut self, stream: Stream, bytes: &[u8]) {
        let output = if stream == Stream::Err { &mut self.stderr } else { &mut self.stdout };
        if output.len() < Self::MAX_BYTES {
            output.extend_from_slice(bytes);
        }
    }

    /// Whether the output is longer than any sudo lecture, and so comes from another program.
    fn is_flooding(&self) -> bool {
        self.stderr.len().max(self.stdout.len()) >= Self::MAX_BYTES
    }

    fn reports(&self, message: &str) -> bool {
        String::from_utf8_lossy(&self.stderr).contains(message)
    }
}

/// sudo's progress, parsed from its stderr.
enum SudoState {
    /// The root shell is ready.
    Ready,
    /// sudo is between the shell and its streams.
    Logged,
    /// The number of password prompts so far.
    Prompts(usize),
}

impl SudoState {
    fn parse(stderr: &[u8], prompt: &str, nonce: &str) -> Self {
        let text = String::from_utf8_lossy(stderr);
        let has_marker = |word| text.contains(&format!("[[{word}-{nonce}]]"));
        if has_marker(READY) {
            Self::Ready
        } else if has_marker(LOGGED) {
            Self::Logged
        } else {
            Self::Prompts(text.matches(prompt).count())
        }
    }
}

/// Returns the password followed by a newline, prompting the user if necessary.
fn password_line(
    user: &str,
    owner: String,
    host: &str,
    password: &mut Option<Secret>,
    is_retry: bool,
    prompter: &dyn Prompter,
) -> Result<Zeroizing<Vec<u8>>, SudoError> {
    let secret = if let Some(secret) = password.take() {
        secret
    } else {
        let prompt = Prompt::SudoPassword {
            user: user.to_owned(),
            owner: owner.clone(),
            host: host.to_owned(),
            is_retry,
        };
        match prompter.ask(&prompt) {
            Some(Reply::Secret(secret)) => secret,
            Some(_) => return Err(SudoError::Declined),
            None if is_retry => return Err(SudoError::WrongPassword { owner }),
            None => return Err(SudoError::PasswordRequired { user: user.to_owned(), owner }),
        }
    };

    let mut answer = Zeroizing::new(Vec::with_capacity(secret.reveal().len() + 1));
    answer.extend_from_slice(secret.reveal());
    answer.push(b'\n');
    *password = Some(secret);
    Ok(answer)
}

/// Classifies a sudo failure by its exit status and output.
fn classify_failure(user: &str, status: Option<i32>, stderr: &[u8], stdout: &[u8]) -> SudoError {
    let mut lines = stderr.split(|&b| b == b'\n').map(sanitize::line);
    let last = lines.rfind(|line| !line.trim().is_empty()).unwrap_or_default();

    if status == Some(127) {
        return SudoError::Missing;
    }
    // The second message is that of sudo-rs.
    if last.contains("a password is required") || last.contains("authentication is required") {
        return SudoError::PasswordRequired { user: user.to_owned(), owner: user.to_owned() };
    }
    if last.contains("must have a tty") {
        return SudoError::NeedsTty { user: user.to_owned() };
    }
    if last.ends_with("env: Permission denied") {
        return SudoError::NoExec { user: user.to_owned() };
    }
    if status == Some(0) {
        let first = stdout.split(|&b| b == b'\n').next().unwrap_or_default();
        return SudoError::NoShell { output: sanitize::line(first) };
    }
    let message = if last.is_empty() { "it says nothing".to_owned() } else { last };
    SudoError::Refused { user: user.to_owned(), message }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classifies_sudo_failures() {
        let refused =
            |said: &str| SudoError::Refused { user: "eve".to_owned(), message: said.to_owned() };
        for (status, said, want) in [
            (Some(127), "env: 'sudo': No such file or directory\n", SudoError::Missing),
            (
                Some(1),
                "sudo: sorry, you must have a tty to run sudo\n",
                SudoError::NeedsTty { user: "eve".to_owned() },
            ),
            (
                Some(1),
                "lecture\neve is not in the sudoers file.\n",
                refused("eve is not in the sudoers file."),
            ),
            (None, "", refused("it says nothing")),
            (Some(0), "", SudoError::NoShell { output: "hello".to_owned() }),
        ] {
            assert_eq!(classify_failure("eve", status, said.as_bytes(), b"hello\n"), want);
        }
    }
}
