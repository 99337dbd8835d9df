//! Logs in with a password, or with answers to the server's prompts.

use std::time::{Duration, Instant};

use tracing::debug;
use zeroize::Zeroizing;

use super::{
    AuthResult, Authenticator, Needs, is_disconnected, log_attempt,
    responder::{AbortReason, PromptKind, Responder},
};
use crate::{
    cluster::Secret,
    runtime::ssh::{
        connect::{AuthMethod, ConnectError},
        prompt::{Attendance, Prompt, Reply},
        script_runner::REQUEST_TIMEOUT,
        session::WaitError,
        ssh_config::Method,
    },
};

const MAX_ATTEMPTS: usize = 3;
/// A challenge without a prompt that takes longer has probably waited for an approval on a phone.
const MIN_APPROVAL_TIME: Duration = Duration::from_secs(2);

/// Answers that were sent to the server.
struct Attempt {
    result: Result<(), WaitError>,
    password: Option<Secret>,
    needs: Needs,
}

impl Authenticator<'_> {
    /// Returns `Refused` only if no answer was sent. After wrong answers, no other method is tried,
    /// because both lead to the same PAM.
    pub(super) fn try_prompts(
        &mut self,
        method: Method,
        methods: &str,
    ) -> Result<AuthResult, ConnectError> {
        let is_password = method == Method::Password;
        for index in 0..MAX_ATTEMPTS {
            let is_retry = index > 0 || self.known.was_cut_off;
            let attempt = if is_password {
                self.send_password(is_retry)?
            } else {
                self.answer_challenge(is_retry, methods)?
            };
            let Some(Attempt { result, password, needs }) = attempt else {
                return Ok(AuthResult::Refused);
            };
            if index == 0 {
                let name = if is_password { "a password" } else { "the server's questions" };
                self.tried.push(name.to_owned());
            }

            let result = match result {
                Ok(()) => self.success_or_partial()?,
                // libssh2 also reports a missing response as a rejection.
                Err(WaitError::Failed(e))
                    if e.message().starts_with("Waiting") && !is_disconnected(&e) =>
                {
                    self.methods()?;
                    break;
                }
                Err(WaitError::Failed(e)) if !is_disconnected(&e) => {
                    self.refused_or_partial(methods)?
                }
                Err(stop) => return Err(self.connect_error(stop)),
            };
            if matches!(result, AuthResult::Refused) {
                continue;
            }

            self.known.password = password;
            self.needs = self.needs.max(needs);
            if self.auth_method == AuthMethod::NotRequired {
                self.auth_method = match needs {
                    Needs::Password => AuthMethod::Password,
                    _ => AuthMethod::KeyboardInteractive,
                };
            }
            return Ok(result);
        }
        Err(self.refused(methods))
    }

    /// libssh2 reports partial success as a rejection, so only a new list of methods reveals it. That
    /// request counts against `MaxAuthTries`, so an ordinary server, which takes keys too, is spared.
    fn refused_or_partial(&mut self, before: &str) -> Result<AuthResult, ConnectError> {
        if Method::list(before).contains(&Method::PublicKey) {
            return Ok(AuthResult::Refused);
        }
        match self.methods() {
            Ok(None) => Ok(AuthResult::Success),
            Ok(Some(next)) if next == before => Ok(AuthResult::Refused),
            Ok(Some(next)) => Ok(AuthResult::Partial(next)),
            // The request has used up the user's second attempt, so they get a new connection.
            Err(error) if error.is_refusal() && !self.known.was_cut_off && self.can_ask() => {
                self.known.was_cut_off = true;
                Err(closed_during_prompt())
            }
            Err(error) => Err(error),
        }
    }

    fn can_ask(&self) -> bool {
        self.prompter.attendance() == Attendance::Present
    }

    /// `None` if no password is known, and prompting is unavailable.
    fn send_password(&mut self, is_retry: bool) -> Result<Option<Attempt>, ConnectError> {
        let user = &self.settings.user;
        let prompt = Prompt::Password {
            user: user.clone(),
            host: self.settings.host.clone(),
            is_jump_host: self.is_jump_host,
            is_retry,
        };
        let known = self.known.password.take().map(Reply::Secret);
        let password = match known.or_else(|| self.prompter.ask(&prompt)) {
            Some(Reply::Secret(password)) => password,
            Some(_) => return Err(ConnectError::Declined),
            None => {
                debug!("password: skipped (prompting is unavailable)");
                self.lacks_answer = true;
                return Ok(None);
            }
        };
        if self.session.is_closed() {
            self.known.password = Some(password);
            return Err(closed_during_prompt());
        }

        let text = Zeroizing::new(String::from_utf8_lossy(password.reveal()).into_owned());
        let result = self.session.with_retry(REQUEST_TIMEOUT, |s| s.userauth_password(user, &text));
        log_attempt("password", &result);
        Ok(Some(Attempt { result, password: Some(password), needs: Needs::Password }))
    }

    /// `None` if the prompts could not be answered, or if the server refuses without sending any.
    fn answer_challenge(
        &mut self,
        is_retry: bool,
        methods: &str,
    ) -> Result<Option<Attempt>, ConnectError> {
        let has_all_answers = match self.known.last_needs {
            Some(Needs::EmptyChallenge) => true,
            Some(Needs::Password) => self.known.password.is_some(),
            _ => false,
        };
        if !has_all_answers && !is_retry && self.can_ask() {
            self.prompter.wait_for_turn();
            if self.session.cancel.is_cancelled() {
                return Err(ConnectError::Cancelled);
            }
            if self.session.is_closed() {
                return Err(closed_during_prompt());
            }
        }
        if !has_all_answers && !self.can_ask() {
            debug!("keyboard-interactive: skipped (prompting is unavailable)");
            self.lacks_answer = true;
            return Ok(None);
        }

        let mut responder = Responder {
            settings: self.settings,
            is_jump_host: self.is_jump_host,
            prompter: self.prompter,
            password: self.known.password.take(),
            password_reused: false,
            prompted: PromptKind::Nothing,
            is_retry,
            session: self.session,
            aborted: None,
        };
        let started_at = Instant::now();
        let result = self.session.with_retry(REQUEST_TIMEOUT, |s| {
            s.userauth_keyboard_interactive(&self.settings.user, &mut responder)
        });
        let Responder { password, prompted, aborted, .. } = responder;
        log_keyboard_interactive(&result, aborted.as_ref(), prompted);

        match aborted {
            Some(AbortReason::Declined) => return Err(ConnectError::Declined),
            Some(AbortReason::NoPrompter) => {
                self.lacks_answer = true;
                return Err(self.refused(methods));
            }
            Some(AbortReason::Disconnected) => {
                self.known.password = password;
                return Err(closed_during_prompt());
            }
            None => {}
        }

        let is_refused = matches!(&result, Err(WaitError::Failed(e)) if !is_disconnected(e));
        let needs = match prompted {
            PromptKind::Nothing if is_refused => {
                self.known.password = password;
                return Ok(None);
            }
            PromptKind::Nothing if started_at.elapsed() < MIN_APPROVAL_TIME => {
                Needs::EmptyChallenge
            }
            PromptKind::Password => Needs::Password,
            PromptKind::Nothing | PromptKind::Other => Needs::User,
        };
        Ok(Some(Attempt { result, password, needs }))
    }
}

/// The server's prompts are not logged, because one can quote an earlier answer.
fn log_keyboard_interactive(
    result: &Result<(), WaitError>,
    aborted: Option<&AbortReason>,
    prompted: PromptKind,
) {
    let prompts = match prompted {
        PromptKind::Nothing => "nothing",
        PromptKind::Password => "a password",
        PromptKind::Other => "something other than a password",
    };
    debug!("keyboard-interactive: the server asked for {prompts}");

    match aborted {
        None => log_attempt("keyboard-interactive", result),
        Some(AbortReason::NoPrompter) => {
            debug!("keyboard-interactive: skipped (prompting is unavailable)");
        }
        Some(AbortReason::Declined) => debug!("keyboard-interactive: the user declined"),
        Some(AbortReason::Disconnected) => {
            debug!("keyboard-interactive: the server disconnected during the prompt");
        }
    }
}

/// The server closed the connection during a prompt. The user's answer is kept for the next one.
fn closed_during_prompt() -> ConnectError {
    ConnectError::Lost { reason: "the server closed the connection before answering".to_owned() }
}
