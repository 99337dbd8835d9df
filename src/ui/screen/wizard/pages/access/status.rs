//! The login page's sentences: errors, the hint and *Why*.

use super::Item;
use crate::{
    base::words::all,
    runtime::ssh::{prompt::Prompt, ssh_config::UserSource},
    ui::screen::{
        frame::Context,
        wizard::{
            Answers,
            answers::{
                access::{Row, host_label, login, rows},
                nodes::{LoginResult, LoginStage},
            },
        },
    },
};

/// The error below the password field.
pub(super) fn password_error(answers: &Answers) -> Option<String> {
    let secrets = &answers.access.secrets;
    if let Some(error) = secrets.password_prompt().and_then(|prompt| refusal(answers, prompt)) {
        return Some(error);
    }

    // After the third wrong password, a login fails instead of asking again.
    let machine = host_label(answers, secrets.trial_host()?);
    let row = rows(answers).into_iter().find(|row| row.name == machine)?;
    has_refused_login(&row).then(|| wrong_password(answers, &machine))
}

/// Why `prompt` is asked again; `None` the first time.
pub(super) fn refusal(answers: &Answers, prompt: &Prompt) -> Option<String> {
    Some(match prompt {
        Prompt::Password { host, is_retry: true, .. } => {
            wrong_password(answers, &host_label(answers, host))
        }
        Prompt::SudoPassword { host, is_retry: true, .. } => {
            format!("sudo on {} refused the password.", host_label(answers, host))
        }
        Prompt::Passphrase { is_retry: true, .. } => "That passphrase is wrong.".to_owned(),
        Prompt::Interactive { host, is_retry: true, .. } => {
            format!("{} refused the last login.", host_label(answers, host))
        }
        _ => return None,
    })
}

fn wrong_password(answers: &Answers, machine: &str) -> String {
    // A server does not say which of the answers was wrong.
    if answers.access.secrets.needs_code {
        format!("{machine} refused this user, password or answer.")
    } else {
        format!("{machine} refused this user or password.")
    }
}

/// What the answer to `prompt` is for.
pub(super) fn subject(cx: &Context, answers: &Answers, prompt: &Prompt) -> String {
    match prompt {
        Prompt::Passphrase { file, .. } => format!("for {}", cx.path(file)),
        Prompt::Password { user, host, .. } | Prompt::SudoPassword { owner: user, host, .. } => {
            format!("for {user} on {}", host_label(answers, host))
        }
        Prompt::Interactive { host, prompt, .. } => {
            format!("{} asks: {prompt}", host_label(answers, host))
        }
        Prompt::HostKey { .. } | Prompt::EtcdLogin { .. } => String::new(),
    }
}

fn has_refused_login(row: &Row<'_>) -> bool {
    matches!(row.login, Some(LoginResult::Failed { stage: LoginStage::Login, .. }))
}

pub(super) fn hint(cx: &Context, answers: &Answers, focus: Option<Item>) -> String {
    let secrets = &answers.access.secrets;
    match focus {
        Some(Item::KeyFile | Item::UseKeyFile) => {
            "A private key on this computer, as for `ssh -i`.".to_owned()
        }
        Some(Item::LogInLater) => "quorate tries again before it shows the plan.".to_owned(),
        Some(Item::Extra) if matches!(secrets.extra_prompt(), Some(Prompt::Passphrase { .. })) => {
            "quorate never saves it. Leave it empty to log in without this key.".to_owned()
        }
        Some(Item::Extra) => {
            outcome(answers).unwrap_or_else(|| "quorate never saves it.".to_owned())
        }
        Some(Item::User) => outcome(answers).unwrap_or_else(|| user_hint(cx, answers)),
        _ => outcome(answers).unwrap_or_else(|| {
            "quorate also uses this password for sudo, and never saves it.".to_owned()
        }),
    }
}

/// The result of the logins, or what holds them up. `None` while they run or ask.
fn outcome(answers: &Answers) -> Option<String> {
    let secrets = &answers.access.secrets;
    let mut rows = rows(answers);
    if let Some(row) = rows.iter().find(|row| row.key.is_some_and(|key| !key.is_trusted())) {
        return Some(format!("Continue shows the host key of {} first.", row.name));
    }
    if secrets.has_password()
        && let Some(row) = rows.iter().find(|row| row.delays_password(answers))
    {
        return Some(format!("The password waits for the host key of {}.", row.name));
    }

    rows.retain(|row| row.address.is_some());
    let logged_in = rows.iter().filter(|row| row.is_logged_in()).count();
    if rows.iter().any(Row::is_pending) {
        None
    } else if logged_in == rows.len() {
        Some(format!("Logged in to {}, with root access.", all(logged_in, "machine")))
    } else if logged_in > 0 && rows.iter().any(has_refused_login) {
        Some(
            "This user works elsewhere. Add your key to authorized_keys where it fails.".to_owned(),
        )
    } else if rows.iter().any(Row::is_refused) {
        Some("Type another user, or use a key file. Continue tries again.".to_owned())
    } else {
        Some(format!("Logged in to {logged_in} of {}. The run tries the rest again.", rows.len()))
    }
}

fn user_hint(cx: &Context, answers: &Answers) -> String {
    let field = &answers.access.account.user_field;
    let proposed = login::tried_user(answers).filter(|(user, _)| user == field.text());
    match proposed {
        Some((_, UserSource::LocalUser)) => {
            "This is your name on this computer. Type to replace it.".to_owned()
        }
        Some((_, UserSource::Config(file))) => {
            format!("This user is from {}. Type to replace it.", cx.path(file))
        }
        _ => "root, or a user with sudo. If you leave it empty, ssh decides.".to_owned(),
    }
}

pub(super) fn why(focus: Option<Item>) -> [String; 3] {
    let (first, second) = match focus {
        Some(Item::User) => (
            "quorate installs etcd as root. So it logs in as root, or as a user with sudo.",
            "If the machines have different users, write user@host on the Nodes page.",
        ),
        Some(Item::KeyFile | Item::UseKeyFile) => (
            "quorate already tries your SSH agent, and the keys that ssh would use.",
            "Name a file if your key is elsewhere. Its path goes into cluster.toml.",
        ),
        Some(Item::Extra) => (
            "The login needs one more answer, which quorate keeps only in memory.",
            "A passphrase or a password is asked for once, and a code at each login.",
        ),
        _ => (
            "The password is tried on one machine first, so that a typo locks no account.",
            "Leave it empty if you log in with a key, and sudo needs no password.",
        ),
    };
    [first, "", second].map(str::to_owned)
}
