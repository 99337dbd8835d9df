//! Matches what the user types with the logins' prompts, whichever comes first.
//!
//! One password goes to all machines, to each only after its own key was checked. So it is held
//! back until every machine has shown its key or cannot be reached. That way, the user notices a
//! man-in-the-middle at one machine before a password is sent to any of them.

use std::fmt;

use super::{Phase, keys, rows};
use crate::{
    cluster::Secret,
    runtime::ssh::prompt::{Prompt, Reply},
    ui::screen::{
        kit::Field,
        wizard::{Answers, Effect},
    },
};

#[derive(Clone, Debug)]
pub(crate) struct Secrets {
    pub(crate) password_field: Field,
    /// Stays after its answer, so that the focus does.
    pub(crate) extra: Option<ExtraField>,
    /// A server has asked for something other than a password.
    pub(crate) needs_code: bool,
    /// Unanswered prompts with their IDs, oldest first.
    prompts: Vec<(u64, Prompt)>,
    password: Option<Password>,
}

/// The field for a prompt that the password does not answer, such as a passphrase or a code.
#[derive(Clone, Debug)]
pub(crate) struct ExtraField {
    pub(crate) prompt: Prompt,
    pub(crate) field: Field,
}

impl ExtraField {
    fn new(prompt: Prompt) -> Self {
        let is_visible = matches!(prompt, Prompt::Interactive { echo: true, .. });
        let field = if is_visible { Field::new("") } else { Field::secret() };
        Self { prompt, field }
    }
}

/// A submitted password. It answers one login and one sudo, so a wrong one costs a single attempt.
/// The connector passes it on to the other machines once it has worked.
#[derive(Clone)]
struct Password {
    secret: Secret,
    /// The user and the host of the login that it has answered.
    login: Option<(String, String)>,
    has_answered_sudo: bool,
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Password(…)")
    }
}

impl Password {
    fn answers(&self, prompt: &Prompt) -> bool {
        match prompt {
            Prompt::Password { is_jump_host: false, .. } => self.login.is_none(),
            Prompt::SudoPassword { user, owner, .. } => {
                let is_same_user = self.login.as_ref().is_none_or(|(name, _)| name == user);
                user == owner && is_same_user && !self.has_answered_sudo
            }
            _ => false,
        }
    }
}

impl Default for Secrets {
    fn default() -> Self {
        let password_field = Field::secret();
        Self { password_field, extra: None, needs_code: false, prompts: Vec::new(), password: None }
    }
}

impl Secrets {
    pub(crate) fn has_prompts(&self) -> bool {
        !self.prompts.is_empty()
    }

    pub(crate) fn has_password(&self) -> bool {
        self.password.is_some()
    }

    /// The host on which the submitted password was tried.
    pub(crate) fn trial_host(&self) -> Option<&str> {
        self.password.as_ref()?.login.as_ref().map(|(_, host)| host.as_str())
    }

    pub(crate) fn prompts(&self) -> impl Iterator<Item = &Prompt> {
        self.prompts.iter().map(|(_, prompt)| prompt)
    }

    /// The prompt that waits for the user to fill in the password field.
    pub(crate) fn password_prompt(&self) -> Option<&Prompt> {
        self.prompts().find(|prompt| !self.is_extra(prompt) && !self.can_answer(prompt))
    }

    /// The prompt that waits for the user to fill in the extra field.
    pub(crate) fn extra_prompt(&self) -> Option<&Prompt> {
        let extra = self.extra.as_ref()?;
        self.prompts().find(|prompt| **prompt == extra.prompt)
    }

    fn can_answer(&self, prompt: &Prompt) -> bool {
        self.password.as_ref().is_some_and(|password| password.answers(prompt))
    }

    fn is_extra(&self, prompt: &Prompt) -> bool {
        match prompt {
            Prompt::Password { is_jump_host, .. } => *is_jump_host,
            // After a login with a key, the password field is free for sudo.
            Prompt::SudoPassword { user, owner, .. } => {
                user != owner || (self.trial_host().is_some() && !self.can_answer(prompt))
            }
            _ => true,
        }
    }

    pub(super) fn add_prompt(&mut self, id: u64, prompt: Prompt) {
        // One login at a time asks for a passphrase, so an older prompt is from a canceled login.
        if matches!(prompt, Prompt::Passphrase { .. }) {
            self.prompts.retain(|(_, older)| *older != prompt);
        }
        // The connector has already given sudo the login's password.
        if let Some(password) = &mut self.password
            && password.login.is_some()
            && matches!(prompt, Prompt::SudoPassword { is_retry: true, .. })
        {
            password.has_answered_sudo = true;
        }
        self.needs_code |= matches!(prompt, Prompt::Interactive { .. });
        self.prompts.push((id, prompt));
    }

    /// Forgets the prompts and the submitted password. An open question keeps its field, because
    /// the next login asks it again; sudo's question depends on the password.
    pub(super) fn reset(&mut self) {
        if matches!(self.extra_prompt(), None | Some(Prompt::SudoPassword { .. })) {
            self.extra = None;
        }
        self.prompts.clear();
        self.password = None;
        self.needs_code = false;
    }

    /// Moves the typed password out of its field, so that a refusal need not touch the field.
    pub(crate) fn submit_password(&mut self) {
        let secret = take_secret(&mut self.password_field);
        if !secret.reveal().is_empty() {
            self.password = Some(Password { secret, login: None, has_answered_sudo: false });
        }
    }

    fn send_password(&mut self) -> Option<Effect> {
        let password = self.password.as_mut()?;
        let index = self.prompts.iter().position(|(_, prompt)| password.answers(prompt))?;
        let (id, prompt) = self.prompts.remove(index);
        match prompt {
            Prompt::Password { user, host, .. } => password.login = Some((user, host)),
            _ => password.has_answered_sudo = true,
        }
        Some(Effect::Reply { id, reply: Reply::Secret(password.secret.clone()) })
    }

    fn send_extra(&mut self, allows_empty: bool) -> Option<Effect> {
        let ExtraField { prompt, field } = self.extra.as_mut()?;
        let index = self.prompts.iter().position(|(_, open)| open == prompt)?;
        let secret = take_secret(field);
        let is_empty = secret.reveal().is_empty();
        if is_empty && (!allows_empty || prompt.needs_text()) {
            return None;
        }

        let skips_key = is_empty && matches!(prompt, Prompt::Passphrase { .. });
        let reply = if skips_key { Reply::No } else { Reply::Secret(secret) };
        Some(Effect::Reply { id: self.prompts.remove(index).0, reply })
    }

    /// Text that was typed for one question never answers another.
    fn show_extra(&mut self, prompt: Prompt) {
        let mut extra = ExtraField::new(prompt);
        if let Some(shown) = self.extra.take()
            && is_same_question(&shown.prompt, &extra.prompt)
        {
            extra.field = shown.field;
        }
        self.extra = Some(extra);
    }
}

fn take_secret(field: &mut Field) -> Secret {
    let secret = Secret::from(field.untrimmed().to_owned());
    field.set("");
    secret
}

fn is_same_question(one: &Prompt, other: &Prompt) -> bool {
    let first_try = |prompt: &Prompt| {
        let mut prompt = prompt.clone();
        if let Prompt::Passphrase { is_retry, .. }
        | Prompt::Password { is_retry, .. }
        | Prompt::SudoPassword { is_retry, .. }
        | Prompt::Interactive { is_retry, .. } = &mut prompt
        {
            *is_retry = false;
        }
        prompt
    };
    first_try(one) == first_try(other)
}

/// Answers the prompts for which the user has submitted something, and shows the next question.
/// `allows_empty` is for Enter in the extra field itself.
pub(crate) fn answer_prompts(answers: &mut Answers, allows_empty: bool) -> Vec<Effect> {
    let trusts_shown_keys = keys::untrusted(answers).is_empty();
    let trusts_all_keys =
        trusts_shown_keys && !rows(answers).iter().any(|row| row.delays_password(answers));
    let may_answer = |prompt: &Prompt| match prompt {
        // A passphrase stays on this computer, where it unlocks a key file.
        Prompt::Passphrase { .. } => true,
        // Machines behind a jump host show their keys only after the login to the jump host.
        Prompt::Password { is_jump_host: true, .. }
        | Prompt::Interactive { is_jump_host: true, .. } => trusts_shown_keys,
        _ => trusts_all_keys,
    };

    let is_submitted = answers.access.phase == Phase::Submitted;
    let secrets = &mut answers.access.secrets;
    let mut effects = Vec::new();
    if is_submitted && secrets.extra_prompt().is_some_and(may_answer) {
        effects.extend(secrets.send_extra(allows_empty));
    }
    if trusts_all_keys {
        effects.extend(std::iter::from_fn(|| secrets.send_password()));
    }

    let next = secrets.prompts().find(|prompt| secrets.is_extra(prompt) && may_answer(prompt));
    if let Some(prompt) = next.cloned()
        && !secrets.extra_prompt().is_some_and(may_answer)
    {
        secrets.show_extra(prompt);
    }
    effects
}
