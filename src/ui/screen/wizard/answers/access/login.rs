//! The SSH user and the key file for all machines.

use std::path::PathBuf;

use itertools::Itertools;

use super::{State, drop_prompts, retry_refused, rows};
use crate::{
    cluster::Login,
    runtime::ssh::{prompt::Prompt, ssh_config::UserSource},
    ui::screen::{
        kit::Field,
        wizard::{Answers, Effect},
    },
};

/// The fields, and the values that the logins use. Text counts once the user leaves its field.
#[derive(Clone, Debug)]
pub(crate) struct Account {
    pub(crate) user_field: Field,
    /// `None` until the user asks for it.
    pub(crate) key_field: Option<Field>,
    user: String,
    key_file: String,
}

impl Default for Account {
    fn default() -> Self {
        let user_field = Field::suggested("");
        Self { user_field, key_field: None, user: String::new(), key_file: String::new() }
    }
}

impl Account {
    /// Whether the field has a user with whom no login has begun.
    pub(crate) fn has_new_user(&self) -> bool {
        !self.user_field.is_suggestion() && self.user_field.text() != self.user
    }

    pub(crate) fn show_key_field(&mut self) -> &mut Field {
        self.key_field.get_or_insert_with(|| Field::new("").path())
    }
}

impl State {
    /// The SSH user; empty if ssh decides.
    pub fn user(&self) -> &str {
        &self.account.user
    }

    /// The path of the private key, as typed; empty if ssh decides.
    pub fn key_file(&self) -> &str {
        &self.account.key_file
    }

    pub fn login(&self) -> Login {
        let identity = Some(self.key_file()).filter(|file| !file.is_empty()).map(PathBuf::from);
        Login { identity, ..Login::of(self.user()).unwrap_or_default() }
    }

    pub(crate) fn set_user(&mut self, user: &str) {
        if user != self.user() {
            user.clone_into(&mut self.account.user);
            self.account.user_field = Field::suggested(user);
        }
    }

    pub(crate) fn set_key_file(&mut self, file: &str) {
        file.clone_into(&mut self.account.key_file);
        if !file.is_empty() {
            self.account.show_key_field().set(file);
        }
    }
}

/// The user of the latest logins and its source, unless the machines differ.
pub(crate) fn tried_user(answers: &Answers) -> Option<&(String, UserSource)> {
    let members = rows(answers).into_iter().filter(|row| row.address.is_some());
    members.filter_map(|row| row.key?.presented.user.as_ref()).all_equal_value().ok()
}

/// Proposes the user that ssh would choose.
pub(crate) fn suggest_user(answers: &mut Answers) {
    if answers.access.user().is_empty() {
        let user = tried_user(answers).map_or_default(|(user, _)| user.clone());
        answers.access.account.user_field.suggest(&user);
    }
}

/// Logs in to all machines as the typed user.
pub(crate) fn commit_user(answers: &mut Answers) -> Result<Vec<Effect>, String> {
    let account = &mut answers.access.account;
    if !account.has_new_user() {
        return Ok(Vec::new());
    }
    let user = account.user_field.text();
    Login::of(user).map_err(|error| format!("The user {error}."))?;

    user.clone_into(&mut account.user);
    answers.nodes.clear_users();
    Ok(restart(answers))
}

/// Logs in to all machines with the typed key file.
pub(crate) fn commit_key_file(answers: &mut Answers) -> Vec<Effect> {
    let account = &mut answers.access.account;
    let file = account.key_field.as_ref().map_or("", Field::text);
    if file == account.key_file {
        return Vec::new();
    }

    file.clone_into(&mut account.key_file);
    restart(answers)
}

fn restart(answers: &mut Answers) -> Vec<Effect> {
    // The prompts are dropped, because a declined passphrase would rule out its key for good.
    let dropped = drop_prompts(&mut answers.access);
    let mut effects = vec![Effect::CancelLogins, dropped, Effect::AcceptPrompts(true)];
    answers.nodes.forget_logins();
    effects.extend(retry_refused(answers));
    effects
}

/// Whether the prompt is for an SSH user that has been changed since.
pub(super) fn is_stale(answers: &Answers, prompt: &Prompt) -> bool {
    let expected = answers.access.user();
    match prompt {
        Prompt::Password { user, is_jump_host: false, .. } | Prompt::SudoPassword { user, .. } => {
            !expected.is_empty() && user != expected && !answers.nodes.users().contains(user)
        }
        _ => false,
    }
}
