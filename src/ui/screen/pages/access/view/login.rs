//! The rows below the table: SSH user, login method, root access, and the password prompt.

use std::collections::BTreeMap;

use ratatui::text::{Line, Span};

use crate::{
    runtime::ssh::{
        connect::{AuthMethod, RootAccess},
        prompt::Prompt,
        ssh_config::UserSource,
    },
    ui::screen::{
        Context, PendingPrompt,
        answers::{
            access::{Focus, Row, is_refused, is_typing_secret, member_by_host},
            nodes::LoginResult,
        },
        input::mouse::Target,
        widgets::{field, row_writer::RowWriter, text, theme::Theme},
    },
};

/// Width of a label, in cells.
const LABEL_WIDTH: usize = 14;
/// Width of a value, in cells.
const FIELD_WIDTH: usize = 20;

pub(super) fn draw(cx: &Context, rows: &[Row<'_>], theme: &Theme, writer: &mut RowWriter<'_>) {
    let members = rows.iter().filter(|row| row.is_member);
    let users = members.clone().filter_map(|row| row.key?.presented.user.as_ref());
    cx.add_target(writer.next_row(), Target::Entry(rows.len()));
    writer.line(user_line(cx, most_common(users), theme));

    let logins = members.filter_map(|row| match row.login {
        Some(LoginResult::LoggedIn { auth_method, root, .. }) => Some((auth_method, root)),
        _ => None,
    });
    if let Some((method, share)) = most_common(logins.clone().map(|(method, _)| method)) {
        writer.line(auth_line(cx, method, &share, theme));
    }
    if let Some((root, share)) = most_common(logins.map(|(_, root)| root)) {
        writer.line(root_access_line(*root, &share, theme));
    }

    draw_prompts(cx, rows, theme, writer);
}

/// How the logins were authenticated. `share` is the suffix from [`most_common`].
fn auth_line(cx: &Context, method: &AuthMethod, share: &str, theme: &Theme) -> Line<'static> {
    let (value, text) = describe_auth(cx, method);
    let symbol = if *method == AuthMethod::NotRequired { theme.warning() } else { theme.ok() };
    labeled_line(theme, "With", &value, symbol, &format!("{text}{share}"))
}

/// How the logins become root. `share` is the suffix from [`most_common`].
fn root_access_line(root: RootAccess, share: &str, theme: &Theme) -> Line<'static> {
    let text = match root {
        RootAccess::Login => "logged in as root",
        RootAccess::Sudo => "no password needed",
        RootAccess::SudoPassword if share.is_empty() => "asked once, kept in memory only",
        RootAccess::SudoPassword => "asked once, kept in memory",
    };
    let value = format!("{root:width$} ", width = FIELD_WIDTH - 1);
    theme.labeled("  Root access", LABEL_WIDTH + 2, format!("{value}{text}{share}"))
}

/// Draws the prompts that were answered, and below them the one that waits for an answer.
fn draw_prompts(cx: &Context, rows: &[Row<'_>], theme: &Theme, writer: &mut RowWriter<'_>) {
    let pending = cx.answers.access.secrets.front();

    // Leave room for the prompt: it matters more than earlier answers.
    let reserved_rows = if pending.is_some() { 2 } else { 0 };
    for answered in answered_prompts(cx, pending) {
        if writer.rows_left() > reserved_rows {
            writer.line(answer_status(cx, answered, rows, theme));
        }
    }

    if let Some(pending) = pending {
        cx.add_target(writer.next_row(), Target::Entry(rows.len() + 1));
        draw_prompt(cx, pending, theme, writer);
    }
}

/// The SSH user, which can be edited, and where it comes from.
fn user_line(
    cx: &Context,
    common_user: Option<(&(String, UserSource), String)>,
    theme: &Theme,
) -> Line<'static> {
    let form = &cx.answers.access.form;
    let (pointer, style) = theme.pointer(cx.answers.access.focus == Focus::Login);
    let mut line =
        Line::from(vec![pointer, theme.muted(text::pad_to_width("Log in as", LABEL_WIDTH))]);

    if form.editing() {
        line.extend(field::spans(form, 0, FIELD_WIDTH, theme));
        line.push_span("for all machines");
        return line;
    }

    let typed = "as you typed".to_owned();
    let (value, text) = match (cx.answers.access.user(), common_user) {
        ("", None) => ("…", "as ssh does".to_owned()),
        ("", Some(((user, origin), share))) => {
            let text = match origin {
                UserSource::Config(file) => format!("from {}", cx.path(file)),
                UserSource::Cluster => typed,
                UserSource::LocalUser => "your name on this computer".to_owned(),
            };
            (user.as_str(), text + &share)
        }
        (user, _) => (user, typed),
    };

    let value = text::fit_end(value, FIELD_WIDTH - 1);
    let pad = " ".repeat(FIELD_WIDTH.saturating_sub(text::width(&value)));
    let symbol = if is_refused(cx) { theme.warning() } else { theme.ok() };
    line.extend([Span::styled(value, style), pad.into(), symbol, format!(" {text}").into()]);
    line
}

/// The most common value, with a suffix like `, on 3 of 5` unless all values are equal.
fn most_common<'a, T: Ord>(values: impl Iterator<Item = &'a T>) -> Option<(&'a T, String)> {
    let mut counts = BTreeMap::<&T, usize>::new();
    values.for_each(|value| *counts.entry(value).or_default() += 1);
    let total: usize = counts.values().sum();
    let (value, n) = counts.into_iter().max_by_key(|(_, n)| *n)?;
    Some((value, if n == total { String::new() } else { format!(", on {n} of {total}") }))
}

/// Returns the credential that the login used, and a note on its source.
fn describe_auth(cx: &Context, method: &AuthMethod) -> (String, &'static str) {
    let path = |file: &std::path::Path| cx.path(file);
    match method {
        AuthMethod::Agent { file: Some(file), .. } => (path(file), "from your SSH agent"),
        AuthMethod::Agent { file: None, comment } => (comment.clone(), "from your SSH agent"),
        AuthMethod::Key { file, passphrase: true } => (path(file), "passphrase asked once"),
        AuthMethod::Key { file, passphrase: false } => (path(file), "key without a passphrase"),
        AuthMethod::Password => ("a password".to_owned(), "asked once, kept in memory"),
        AuthMethod::KeyboardInteractive => ("answers".to_owned(), "to the machine's questions"),
        AuthMethod::NotRequired => ("nothing".to_owned(), "needed: anyone can log in"),
    }
}

fn labeled_line(
    theme: &Theme,
    label: &str,
    value: &str,
    symbol: Span<'static>,
    text: &str,
) -> Line<'static> {
    Line::from(vec![
        theme.muted(format!("  {}", text::pad_to_width(label, LABEL_WIDTH))),
        // Truncate from the left, because a path's end identifies it best.
        text::pad_to_width(&text::fit_end(value, FIELD_WIDTH - 1), FIELD_WIDTH).into(),
        symbol,
        format!(" {text}").into(),
    ])
}

/// Earlier answers: the latest of each kind, except the kind being asked for now.
fn answered_prompts<'a>(cx: &'a Context, pending: Option<&PendingPrompt>) -> Vec<&'a Prompt> {
    let mut answered: Vec<&Prompt> = Vec::new();
    for prompt in cx.answers.access.answered.iter().rev() {
        let is_listed = answered.iter().any(|listed| label(listed) == label(prompt));
        let is_pending = pending.is_some_and(|pending| label(&pending.prompt) == label(prompt));
        if !is_listed && !is_pending {
            answered.insert(0, prompt);
        }
    }
    answered
}

/// A row that shows whether the answer to `prompt` was accepted.
fn answer_status(cx: &Context, prompt: &Prompt, rows: &[Row<'_>], theme: &Theme) -> Line<'static> {
    let (host, suffix) = match prompt {
        Prompt::Passphrase { file, .. } => {
            let text = format!("given once, for {}", cx.path(file));
            return labeled_line(theme, label(prompt), SECRET_MASK, theme.ok(), &text);
        }
        Prompt::Password { host, .. } | Prompt::SudoPassword { host, .. } => {
            (display_name(cx, host), ", tried only there")
        }
        Prompt::Interactive { host, .. } | Prompt::HostKey { host, .. } => {
            (display_name(cx, host), "")
        }
        Prompt::EtcdLogin { .. } => (String::new(), ""),
    };

    // A prompt for the sudo password means that the login password worked.
    let has_reached_sudo = matches!(prompt, Prompt::Password { .. }) && has_sudo_prompt(cx, &host);
    let login = rows.iter().find(|row| row.name == host).and_then(|row| row.login);
    let is_accepted = has_reached_sudo || matches!(login, Some(LoginResult::LoggedIn { .. }));

    let (symbol, text) = match login {
        _ if is_accepted => (theme.ok(), format!("works on {host}{suffix}")),
        Some(LoginResult::Failed { .. }) => (theme.warning(), format!("{host} rejected it")),
        _ => (theme.running(), format!("trying it on {host} only")),
    };
    labeled_line(theme, label(prompt), SECRET_MASK, symbol, &text)
}

/// Whether the machine with this display name has asked for its sudo password.
fn has_sudo_prompt(cx: &Context, machine: &str) -> bool {
    let pending = cx.answers.access.secrets.front().map(|pending| &pending.prompt);
    cx.answers.access.answered.iter().chain(pending).any(|prompt| match prompt {
        Prompt::SudoPassword { host, .. } => display_name(cx, host) == machine,
        _ => false,
    })
}

/// Shown in place of a secret, whatever its length.
const SECRET_MASK: &str = "••••••••";

/// Draws the prompt with its masked input.
fn draw_prompt(cx: &Context, pending: &PendingPrompt, theme: &Theme, writer: &mut RowWriter<'_>) {
    let selected = cx.answers.access.focus == Focus::Secret;
    let (pointer, _) = theme.pointer(selected);
    let cursor_style = if selected && is_typing_secret(cx) { theme.selected } else { theme.strong };
    let shown = field::masked_input(pending);
    let cursor = pending.input.0.cursor();

    let mut line =
        Line::from(vec![pointer, text::pad_to_width(label(&pending.prompt), LABEL_WIDTH).into()]);
    line.extend(field::editing_spans(&shown, cursor, FIELD_WIDTH, [theme.strong, cursor_style]));
    let available = writer.width().saturating_sub(line.width());
    line.push_span(text::fit(&prompt_target(cx, &pending.prompt), available));
    writer.line(line);

    if is_retry(&pending.prompt) {
        let text = "That did not work. Type it again.";
        writer.line(Span::styled(format!("  {}{text}", " ".repeat(LABEL_WIDTH)), theme.warn));
    }
}

fn label(prompt: &Prompt) -> &'static str {
    match prompt {
        Prompt::Passphrase { .. } => "Passphrase",
        Prompt::Password { .. } => "Password",
        Prompt::SudoPassword { .. } => "sudo password",
        Prompt::Interactive { .. } | Prompt::EtcdLogin { .. } => "Answer",
        Prompt::HostKey { .. } => "Key",
    }
}

/// Names the key file or account that the secret is for, and the machine it is tried on first.
fn prompt_target(cx: &Context, request: &Prompt) -> String {
    match request {
        Prompt::Passphrase { file, .. } => format!("for {}", cx.path(file)),
        Prompt::Password { user, host, is_jump_host: true, .. } => {
            format!("for {user} on {host}, the jump host")
        }
        Prompt::Password { user, host, .. } | Prompt::SudoPassword { owner: user, host, .. } => {
            format!("for {user}, tried on {} first", display_name(cx, host))
        }
        Prompt::Interactive { host, prompt, .. } => format!("{}: {prompt}", display_name(cx, host)),
        Prompt::HostKey { host, .. } => display_name(cx, host),
        Prompt::EtcdLogin { .. } => "for etcd".to_owned(),
    }
}

/// The member's name, or the SSH host name for other machines, such as a jump host.
fn display_name(cx: &Context, host: &str) -> String {
    member_by_host(cx, host).map_or_else(|| host.to_owned(), |name| name.to_string())
}

fn is_retry(prompt: &Prompt) -> bool {
    matches!(
        prompt,
        Prompt::Passphrase { is_retry: true, .. }
            | Prompt::Password { is_retry: true, .. }
            | Prompt::SudoPassword { is_retry: true, .. }
            | Prompt::Interactive { is_retry: true, .. }
    )
}
