//! Line-based prompts on the controlling terminal. Without a terminal, they return `None`.

use std::{
    fs::{File, OpenOptions},
    io::{BufRead, BufReader, Write},
    path::Path,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};

use rustix::termios::{OptionalActions, Termios, tcgetattr, tcsetattr};

use super::held_output;
use crate::{
    base::platform,
    cluster::Secret,
    runtime::ssh::{
        host_keys::fingerprint_command,
        prompt::{Attendance, Prompt, Prompter, Reply},
    },
};

/// Prompts on `/dev/tty`.
#[derive(Clone, Copy, Debug, Default)]
pub struct TerminalPrompter;

/// Set when Ctrl-C or Ctrl-D ends a prompt of a node. The next node gets its turn before Ctrl-C has
/// canceled the run, and PAM would count that node's unanswered prompt as another failure.
static HAS_GIVEN_UP: AtomicBool = AtomicBool::new(false);

impl Prompter for TerminalPrompter {
    fn attendance(&self) -> Attendance {
        let is_present = terminal().is_some() && !HAS_GIVEN_UP.load(Ordering::SeqCst);
        if is_present { Attendance::Present } else { Attendance::Absent }
    }

    fn ask(&self, request: &Prompt) -> Option<Reply> {
        /// Serializes prompts from different threads.
        static PROMPT_LOCK: Mutex<()> = Mutex::new(());
        let _guard = PROMPT_LOCK.lock().unwrap_or_else(PoisonError::into_inner);

        let reply = read_reply(request);
        let is_from_node = matches!(
            request,
            Prompt::Password { .. } | Prompt::SudoPassword { .. } | Prompt::Interactive { .. }
        );
        if is_from_node && reply.is_none() {
            HAS_GIVEN_UP.store(true, Ordering::SeqCst);
        }
        reply
    }
}

fn read_reply(request: &Prompt) -> Option<Reply> {
    match request {
        Prompt::HostKey { host, key_type, fingerprint, replaces, .. } => {
            confirm_host_key(host, key_type, fingerprint, replaces.as_deref())
        }
        Prompt::Passphrase { file, is_retry } => {
            let keychain_command = platform::CURRENT.keychain_command().filter(|_| !is_retry);
            read_secret(*is_retry, &passphrase_question(file, keychain_command))
        }
        Prompt::Password { user, host, is_retry, .. } => {
            read_secret(*is_retry, &format!("Password for {user} on {host}: "))
        }
        Prompt::SudoPassword { owner, host, is_retry, .. } => {
            // The refused password can be that of the login, which was not wrong.
            let refusal = if *is_retry { "sudo refused that password.\n" } else { "" };
            let text = format!("{refusal}sudo password for {owner} (tried on {host} first): ");
            read_secret(false, &text)
        }
        Prompt::EtcdLogin { user: None, is_retry } => {
            let text = "etcd's authentication is on. User (Enter for root): ";
            line(&format!("{}{text}", retry_prefix(*is_retry)))
                .map(|user| Reply::Secret(user.into()))
        }
        Prompt::EtcdLogin { user: Some(user), is_retry } => {
            read_secret(*is_retry, &format!("Password for {user} in etcd: "))
        }
        Prompt::Interactive { host, prompt, echo: true, is_retry, .. } => {
            let text = format!("{}{host} asks: {prompt} ", retry_prefix(*is_retry));
            line(&text).map(|text| Reply::Secret(text.into()))
        }
        Prompt::Interactive { host, prompt, echo: false, is_retry, .. } => {
            read_secret(*is_retry, &format!("{host} asks: {prompt} "))
        }
    }
}

fn passphrase_question(file: &Path, keychain_command: Option<&str>) -> String {
    let hint = keychain_command.map_or_else(String::new, |command| {
        format!("To use a passphrase from your keychain, first run: {command}\n")
    });
    format!("{hint}Passphrase for {}: ", file.display())
}

/// `replaces` is the fingerprint of the machine that this one replaces.
fn confirm_host_key(
    host: &str,
    key_type: &str,
    fingerprint: &str,
    replaces: Option<&str>,
) -> Option<Reply> {
    let mut text = match replaces {
        None => format!(
            "{host} is new here: its host key is not in known_hosts.\n  {key_type} {fingerprint}\n"
        ),
        Some(known) => format!(
            "{host} has another host key, as a new machine does.\n  \
             {key_type} {fingerprint}\n  The old machine had {known}.\n"
        ),
    };
    text += "On the machine's own console, run: ";
    text += &fingerprint_command(key_type);
    text += "\nDo they match? (yes or no) ";

    Some(if confirm(&text, "yes")? { Reply::Yes } else { Reply::No })
}

fn read_secret(is_retry: bool, text: &str) -> Option<Reply> {
    let saved = terminal().and_then(|terminal| tcgetattr(terminal).ok());
    *SAVED_TERMIOS.lock().unwrap_or_else(PoisonError::into_inner) = saved;
    let secret = held_output::during(|| {
        rpassword::prompt_password(format!("{}{text}", retry_prefix(is_retry)))
    });
    *SAVED_TERMIOS.lock().unwrap_or_else(PoisonError::into_inner) = None;
    secret.ok().map(|secret| Reply::Secret(Secret::from(secret)))
}

/// The terminal settings to restore, while a password prompt has echo turned off.
static SAVED_TERMIOS: Mutex<Option<Termios>> = Mutex::new(None);

/// Gives up a question that is still open: prints the held output, and turns echo back on.
pub fn abandon() {
    held_output::release();
    let saved = SAVED_TERMIOS.lock().unwrap_or_else(PoisonError::into_inner).take();
    if let (Some(saved), Some(terminal)) = (saved, terminal()) {
        // This fails if the terminal has hung up, which leaves nothing to restore.
        let _ = tcsetattr(terminal, OptionalActions::Now, &saved);
    }
}

fn terminal() -> Option<File> {
    OpenOptions::new().read(true).write(true).open("/dev/tty").ok()
}

fn retry_prefix(is_retry: bool) -> &'static str {
    if is_retry { "That was wrong. Try again. " } else { "" }
}

/// Asks until the user agrees with `word`, or declines. An empty line and the end of input decline.
pub fn confirm(question: &str, word: &str) -> Option<bool> {
    let mut answer = line(question)?;
    while answer.trim() != word {
        if ["", "n", "no", "q", "quit"].contains(&answer.trim().to_lowercase().as_str()) {
            return Some(false);
        }
        answer = line(&format!("Type {word} to continue, or no to stop: ")).unwrap_or_default();
    }
    Some(true)
}

/// Prompts for a line on `/dev/tty`, even if stdin is redirected.
pub fn line(text: &str) -> Option<String> {
    let mut terminal = terminal()?;
    held_output::during(|| {
        write!(terminal, "{text}").and_then(|()| terminal.flush()).ok()?;
        let mut answer = String::new();
        BufReader::new(terminal).read_line(&mut answer).ok()?;
        Some(answer.trim_end_matches('\n').to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::platform::{Platform, Posix};

    #[test]
    fn only_a_computer_with_a_keychain_gets_its_command_before_a_passphrase() {
        assert_eq!(passphrase_question(Path::new("id"), None), "Passphrase for id: ");
        let on_mac = passphrase_question(Path::new("id"), Posix.keychain_command());
        assert!(on_mac.ends_with("ssh-add --apple-load-keychain\nPassphrase for id: "), "{on_mac}");
    }
}
