//! The text that a server sends before the login (RFC 4252, 5.4). Most are legal notices, so one is
//! shown only if the login fails, or if the server waits for the user, as Tailscale's check mode does.

use std::time::Duration;

use tracing::debug;

use super::Authenticator;
use crate::{
    base::sanitize,
    runtime::ssh::{
        connect::ConnectError,
        prompt::{Prompt, Reply},
        session::{SshSession, WaitError},
    },
};

/// An ordinary server lists its methods right after its banner.
const ANSWER_TIME: Duration = Duration::from_secs(3);
/// The end of a banner is kept, because a reason or a link follows the legal notice.
const MAX_CHARS: usize = 240;

impl Authenticator<'_> {
    /// Like [`Self::methods`], but asks the user to act on a banner after which the server waits.
    pub(super) fn auth_methods_after_banner(&self) -> Result<Option<String>, ConnectError> {
        match self.request_methods(ANSWER_TIME) {
            Err(WaitError::TimedOut(_)) => debug!("the server has not listed its methods yet"),
            answer => return answer.map_err(|stop| self.connect_error(stop)),
        }

        let host = self.settings.host.clone();
        let question = read(self.session).map(|banner| Prompt::Interactive {
            host: host.clone(),
            is_jump_host: self.is_jump_host,
            prompt: format!("{banner} (Press Enter when that is done.)"),
            echo: true,
            is_retry: false,
        });
        if matches!(question.and_then(|question| self.prompter.ask(&question)), Some(Reply::No)) {
            return Err(ConnectError::Declined);
        }

        self.methods().map_err(|error| match (error, read(self.session)) {
            (ConnectError::TimedOut { .. }, Some(banner)) => ConnectError::Waiting { host, banner },
            (error, _) => error,
        })
    }
}

/// Adds the banner to the errors that it may explain.
pub(super) fn add_to(error: ConnectError, session: &SshSession) -> ConnectError {
    if !matches!(
        error,
        ConnectError::LoginRefused { .. }
            | ConnectError::CannotAsk { .. }
            | ConnectError::Lost { .. }
    ) {
        return error;
    }
    match read(session) {
        Some(banner) => ConnectError::WithBanner { error: Box::new(error), banner },
        None => error,
    }
}

/// The banner as one sanitized line.
fn read(session: &SshSession) -> Option<String> {
    let banner = session.libssh2().userauth_banner().ok()??;
    let lines: Vec<_> = banner.lines().map(|line| sanitize::line(line.as_bytes())).collect();
    let words = lines.iter().flat_map(|line| line.split_whitespace());
    // This drops frames and comment marks.
    let words: Vec<_> = words.filter(|word| word.contains(char::is_alphanumeric)).collect();

    let text: Vec<char> = words.join(" ").chars().collect();
    let (start, end) = text.split_at(text.len().saturating_sub(MAX_CHARS));
    let ellipsis = (!start.is_empty()).then_some(&'…');
    (!end.is_empty()).then(|| ellipsis.into_iter().chain(end).collect())
}
