//! Draws the login's fields, and its result on each machine.

use ratatui::{style::Style, text::Span};

use super::{Access, Item, status};
use crate::{
    base::words::number,
    runtime::ssh::{
        connect::{AuthMethod, RootAccess},
        prompt::Prompt,
    },
    ui::screen::{
        frame::{Context, FormView},
        kit::{Field, Panel, RowWriter, Theme, text},
        wizard::{
            Answers,
            answers::{
                access::{Row, host_label, login, rows},
                nodes::LoginResult,
            },
            widgets::machine_table::{self, MachineRow},
        },
    },
};

pub(super) fn draw(
    page: &Access,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let mut machines = rows(answers);
    machines.retain(|row| row.address.is_some());
    let subtitle = match machines.len() {
        0 | 1 => String::new(),
        2 => "for both".to_owned(),
        count => format!("for all {}", number(count)),
    };

    let is_active = FormView::new(page, cx, answers, theme).is_active();
    let height =
        Panel::measure(&mut writer, |writer| draw_fields(page, cx, answers, theme, writer));
    let panel = Panel::new("Login").subtitle(subtitle).active(is_active);
    draw_fields(page, cx, answers, theme, &mut panel.around(theme, &mut writer, height));

    let table = machines.iter().map(|row| {
        let (symbol, text, style) = login_status(cx, answers, row, &machines, theme);
        MachineRow::new(&row.name, symbol, text, style)
    });
    machine_table::draw("Machines", &table.collect::<Vec<_>>(), theme, &mut writer);
}

fn draw_fields(
    page: &Access,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let account = &answers.access.account;
    let secrets = &answers.access.secrets;
    let longest_label = secrets.extra.as_ref().map_or(0, |extra| text::width(label(&extra.prompt)));
    let label_width = longest_label.max("Password".len()) + 3;
    let form = FormView::new(page, cx, answers, theme).label_width(label_width);
    let indent = " ".repeat(2 + label_width);

    // A default that was learned after the page opened is shown, but never enters the field.
    let default = login::tried_user(answers).map(|(user, _)| Field::suggested(user));
    let is_unset = account.user_field.is_empty() && account.user_field.is_suggestion();
    let user = default.as_ref().filter(|_| is_unset).unwrap_or(&account.user_field);
    form.field(writer, &Item::User, "User", user);
    if let Some(field) = &account.key_field {
        form.field(writer, &Item::KeyFile, "Key file", field);
    }

    let error = status::password_error(answers);
    let is_in_use = secrets.has_password() && secrets.password_prompt().is_none();
    let mut password = secrets.password_field.clone();
    if password.is_empty() && is_in_use && error.is_none() {
        password = Field::suggested("••••••••");
    }
    password.error = error;
    form.field(writer, &Item::Password, "Password", &password);
    if let Some(prompt) = secrets.password_prompt()
        && answers.nodes.users().iter().any(|user| user != account.user_field.text())
    {
        writer.wrapped(&indent, &indent, &status::subject(cx, answers, prompt), theme.dim);
    }

    if let Some(extra) = &secrets.extra {
        let mut field = extra.field.clone();
        field.error = secrets.extra_prompt().and_then(|prompt| status::refusal(answers, prompt));
        form.field(writer, &Item::Extra, label(&extra.prompt), &field);
        if let Some(prompt) = secrets.extra_prompt() {
            writer.wrapped(&indent, &indent, &status::subject(cx, answers, prompt), theme.dim);
        }
    }
}

fn label(prompt: &Prompt) -> &'static str {
    match prompt {
        Prompt::Passphrase { .. } => "Passphrase",
        Prompt::Password { .. } => "Jump host password",
        Prompt::SudoPassword { .. } => "sudo password",
        _ => "Answer",
    }
}

fn login_status(
    cx: &Context,
    answers: &Answers,
    row: &Row<'_>,
    machines: &[Row<'_>],
    theme: &Theme,
) -> (Span<'static>, String, Style) {
    match row.login {
        Some(LoginResult::LoggedIn { user, auth_method, root, .. }) => {
            let is_open = *auth_method == AuthMethod::NotRequired;
            let symbol = if is_open { theme.warning() } else { theme.ok() };
            let root = if *root == RootAccess::Login { String::new() } else { format!("; {root}") };
            (symbol, format!("{user}, {}{root}", credential(cx, auth_method)), theme.plain)
        }
        Some(LoginResult::Failed { reason, .. }) => (theme.error(), reason.clone(), theme.plain),
        Some(LoginResult::Pending) | None => pending_status(answers, row, machines, theme),
    }
}

fn pending_status(
    answers: &Answers,
    row: &Row<'_>,
    machines: &[Row<'_>],
    theme: &Theme,
) -> (Span<'static>, String, Style) {
    let secrets = &answers.access.secrets;
    let waiting = |text: &str| (theme.muted("·"), text.to_owned(), theme.dim);
    let is_here = |host: &str| host_label(answers, host) == row.name;
    for prompt in secrets.prompts() {
        return match prompt {
            Prompt::Password { host, is_retry: true, .. } if is_here(host) => {
                (theme.error(), "refused".to_owned(), theme.plain)
            }
            Prompt::SudoPassword { host, .. } if is_here(host) => {
                waiting("logged in; sudo needs a password")
            }
            Prompt::Interactive { host, .. } if is_here(host) => waiting("needs an answer"),
            _ => continue,
        };
    }

    let trial =
        secrets.trial_host().filter(|host| !is_here(host)).map(|host| host_label(answers, host));
    let is_after_trial =
        machines.iter().any(|other| other.is_pending() && trial.as_ref() == Some(&other.name));
    match row.key {
        None => (theme.running(), "connecting".to_owned(), theme.plain),
        Some(key) if key.is_unconfirmed() => waiting("new host key"),
        Some(_) if secrets.has_prompts() || is_after_trial => waiting("not tried yet"),
        Some(_) => (theme.running(), "logging in".to_owned(), theme.plain),
    }
}

fn credential(cx: &Context, method: &AuthMethod) -> String {
    match method {
        AuthMethod::Agent { file, comment } => {
            let key = file.as_ref().map_or_else(|| comment.clone(), |file| cx.path(file));
            format!("with {key} from your SSH agent")
        }
        AuthMethod::Key { file, .. } => format!("with {}", cx.path(file)),
        AuthMethod::Password => "with the password".to_owned(),
        AuthMethod::KeyboardInteractive => "with your answers".to_owned(),
        AuthMethod::NotRequired => "without a password or key, so anyone can log in".to_owned(),
    }
}
