//! Answers keyboard-interactive prompts (RFC 4256).

use ssh2::KeyboardInteractivePrompt;

use crate::{
    base::sanitize,
    cluster::Secret,
    runtime::ssh::{
        prompt::{Prompt, Prompter, Reply},
        session::SshSession,
        ssh_config::Settings,
    },
};

/// Relays the server's prompts to the user, reusing a known password once.
pub(super) struct Responder<'a> {
    pub(super) settings: &'a Settings,
    pub(super) is_jump_host: bool,
    pub(super) prompter: &'a dyn Prompter,
    /// The password, if the user has already entered one.
    pub(super) password: Option<Secret>,
    /// Whether the known password was sent. A second password prompt means that it was wrong.
    pub(super) password_reused: bool,
    pub(super) prompted: PromptKind,
    pub(super) is_retry: bool,
    pub(super) session: &'a SshSession,
    pub(super) aborted: Option<AbortReason>,
}

/// The kind of prompts that the server has sent so far.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PromptKind {
    Nothing,
    Password,
    /// At least one prompt for something other than the password.
    Other,
}

/// The reason why a prompt could not be answered on this session.
pub(super) enum AbortReason {
    NoPrompter,
    Declined,
    Disconnected,
}

impl KeyboardInteractivePrompt for Responder<'_> {
    fn prompt(&mut self, _: &str, _: &str, prompts: &[ssh2::Prompt<'_>]) -> Vec<String> {
        let answers: Option<_> = prompts.iter().map(|prompt| self.answer(prompt)).collect();
        answers.unwrap_or_else(|| {
            // libssh2 cannot abort here. It would send empty answers, which PAM takes for wrong ones.
            self.session.hang_up();
            Vec::new()
        })
    }
}

impl Responder<'_> {
    fn answer(&mut self, prompt: &ssh2::Prompt<'_>) -> Option<String> {
        let is_password = !prompt.echo && is_password_prompt(&prompt.text);
        if !is_password {
            self.prompted = PromptKind::Other;
        } else if self.prompted == PromptKind::Nothing {
            self.prompted = PromptKind::Password;
        }

        if is_password
            && !self.password_reused
            && let Some(known) = self.password.as_ref()
        {
            self.password_reused = true;
            return Some(String::from_utf8_lossy(known.reveal()).into_owned());
        }

        match self.prompter.ask(&self.question(prompt, is_password)) {
            Some(Reply::Secret(secret)) => {
                let text = String::from_utf8_lossy(secret.reveal()).into_owned();
                if is_password {
                    self.password = Some(secret);
                    self.password_reused = true;
                }
                self.aborted = self.session.is_closed().then_some(AbortReason::Disconnected);
                return Some(text);
            }
            Some(_) => self.aborted = Some(AbortReason::Declined),
            None => self.aborted = Some(AbortReason::NoPrompter),
        }
        None
    }

    fn question(&self, prompt: &ssh2::Prompt<'_>, is_password: bool) -> Prompt {
        let Self { is_jump_host, is_retry, .. } = *self;
        let host = self.settings.host.clone();
        if is_password {
            Prompt::Password { user: self.settings.user.clone(), host, is_jump_host, is_retry }
        } else {
            let text = sanitize::line(prompt.text.trim().as_bytes());
            Prompt::Interactive { host, is_jump_host, prompt: text, echo: prompt.echo, is_retry }
        }
    }
}

/// Whether `prompt` asks for the login password, for which PAM prints `Password: ` (`PAM_AUTHTOK`).
/// A one-time password does not count, because it cannot be reused.
fn is_password_prompt(prompt: &str) -> bool {
    let prompt = prompt.trim_start().to_ascii_lowercase();
    let subject = prompt.split(" for ").next().unwrap_or_default();
    subject.starts_with("password")
        && !["code", "otp", "token"].iter().any(|word| subject.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_one_time_password_is_not_the_login_password() {
        for (prompt, want) in [
            ("Password: ", true),
            ("Password for alice@n1:", true),
            ("One-time password (OATH) for `alice': ", false),
            ("Verification code: ", false),
            ("Password & verification code: ", false),
            ("Password for alice@codex:", true),
            ("пароль: ", false),
            ("", false),
        ] {
            assert_eq!(is_password_prompt(prompt), want, "{prompt:?}");
        }
    }
}
