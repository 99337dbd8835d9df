//! The rows below the table: SSH user, login method, root access, and the password prompt.

use std::collections::BTreeMap;

use ratatui::text::{Line, Span};

use crate::{
    screen::{
        Asked, Context,
        answers::{
            access::{At, Row, member_called, refused, typing},
            nodes::Tried,
        },
        widgets::{field, row_writer::RowWriter, text, theme::Theme},
    },
    ssh::{connect::With, prompt::Prompt, ssh_config::UserBy},
};

/// Width of a label, in cells.
const LABEL: usize = 14;
/// Width of a value, in cells.
const FIELD: usize = 21;

pub(super) fn draw(cx: &Context, rows: &[Row<'_>], theme: &Theme, writer: &mut RowWriter<'_>) {
    let members = || rows.iter().filter(|row| row.member);
    let users = members().filter_map(|row| row.key?.seen.user.as_ref());
    writer.line(log_in_as(cx, most(users), theme));
    let within = || {
        members().filter_map(|row| match row.tried {
            Some(Tried::In { with, root, .. }) => Some((with, root)),
            _ => None,
        })
    };
    if let Some((with, others)) = most(within().map(|(with, _)| with)) {
        let (value, words) = means(cx, with);
        let sign = if *with == With::Nothing { theme.warning() } else { theme.ok() };
        writer.line(fact("With", &value, sign, &format!("{words}{others}")));
    }
    if let Some((root, others)) = most(within().map(|(_, root)| root)) {
        let words = match root.as_str() {
            "root" => "logged in as root",
            "sudo" => "no password needed",
            _ if others.is_empty() => "asked once, kept in memory only",
            _ => "asked once, kept in memory",
        };
        let value = text::fill(root, FIELD);
        writer.line(format!("   {}{value}{words}{others}", text::fill("Root access", LABEL)));
    }
    let asked = cx.access.secrets.front();
    for given in given(cx, asked) {
        // Leave room for the prompt: it matters more than earlier answers.
        if writer.left() > 1 + asked.map_or(0, |_| 2) {
            writer.line(tried(cx, given, rows, theme));
        }
    }
    if let Some(asked) = asked {
        field(cx, asked, theme, writer);
    }
}

/// The SSH user, which can be edited, and where it comes from.
fn log_in_as(
    cx: &Context,
    seen: Option<(&(String, UserBy), String)>,
    theme: &Theme,
) -> Line<'static> {
    let form = &cx.access.form;
    let (pointer, style) = theme.pointer(cx.access.at == At::Login);
    let mut line = Line::from(vec![pointer, text::fill("Log in as", LABEL).into()]);
    if form.editing() {
        line.extend(field::spans(form, 0, FIELD, theme));
        line.push_span("for all machines");
        return line;
    }
    let typed = "as you typed".to_owned();
    let (value, words) = match (cx.access.user(), seen) {
        ("", None) => ("…", "as ssh does".to_owned()),
        ("", Some(((user, by), others))) => {
            let words = match by {
                UserBy::Config(file) => format!("from {}", cx.path(file)),
                UserBy::Cluster => typed,
                UserBy::Computer => "your name on this computer".to_owned(),
            };
            (user.as_str(), words + &others)
        }
        (user, _) => (user, typed),
    };
    let value = text::fit_end(value, FIELD - 1);
    let pad = " ".repeat(FIELD.saturating_sub(text::width(&value)));
    let sign = if refused(cx) { theme.warning() } else { theme.ok() };
    line.extend([Span::styled(value, style), pad.into(), sign, format!(" {words}").into()]);
    line
}

/// The most common value, and on how many machines if not on all.
fn most<'a, T: Ord>(all: impl Iterator<Item = &'a T>) -> Option<(&'a T, String)> {
    let mut counts = BTreeMap::<&T, usize>::new();
    all.for_each(|one| *counts.entry(one).or_default() += 1);
    let of: usize = counts.values().sum();
    let (one, n) = counts.into_iter().max_by_key(|(_, n)| *n)?;
    Some((one, if n == of { String::new() } else { format!(", on {n} of {of}") }))
}

/// What the login used, and where that came from.
fn means(cx: &Context, with: &With) -> (String, &'static str) {
    let path = |file: &std::path::Path| cx.path(file);
    match with {
        With::Agent { file: Some(file), .. } => (path(file), "from your SSH agent"),
        With::Agent { file: None, comment } => (comment.clone(), "from your SSH agent"),
        With::Key { file, passphrase: true } => (path(file), "passphrase asked once"),
        With::Key { file, passphrase: false } => (path(file), "key without a passphrase"),
        With::Password => ("a password".to_owned(), "asked once, kept in memory"),
        With::Answers => ("answers".to_owned(), "to the machine's questions"),
        With::Nothing => ("nothing".to_owned(), "needed: anyone can log in"),
    }
}

fn fact(label: &str, value: &str, sign: Span<'static>, words: &str) -> Line<'static> {
    Line::from(vec![
        format!("   {}", text::fill(label, LABEL)).into(),
        // The end of a path says the most, so keep that.
        text::fill(&text::fit_end(value, FIELD - 1), FIELD).into(),
        sign,
        format!(" {words}").into(),
    ])
}

/// Earlier answers: the latest of each kind, except the kind being asked for now.
fn given<'a>(cx: &'a Context, asked: Option<&Asked>) -> Vec<&'a Prompt> {
    let mut given: Vec<&Prompt> = Vec::new();
    for ask in cx.access.given.iter().rev() {
        let same = |other: &Prompt| label(other) == label(ask);
        if !given.iter().any(|other| same(other)) && !asked.is_some_and(|asked| same(&asked.ask)) {
            given.insert(0, ask);
        }
    }
    given
}

/// Whether an answer worked.
fn tried(cx: &Context, ask: &Prompt, rows: &[Row<'_>], theme: &Theme) -> Line<'static> {
    let (host, only) = match ask {
        Prompt::Passphrase { file, .. } => {
            let words = format!("given once, for {}", cx.path(file));
            return fact(label(ask), HIDDEN, theme.ok(), &words);
        }
        Prompt::Password { host, .. } | Prompt::SudoPassword { host, .. } => {
            (name(cx, host), ", tried only there")
        }
        Prompt::Interactive { host, .. } | Prompt::HostKey { host, .. } => (name(cx, host), ""),
    };
    // A prompt for the sudo password means that the login password worked.
    let asked = cx.access.secrets.front().map(|asked| &asked.ask);
    let for_root = |ask: &Prompt| match ask {
        Prompt::SudoPassword { host: at, .. } => name(cx, at) == host,
        _ => false,
    };
    let within =
        matches!(ask, Prompt::Password { .. }) && cx.access.given.iter().chain(asked).any(for_root);
    let row = rows.iter().find(|row| row.name == host).and_then(|row| row.tried);
    match row {
        tried if within || matches!(tried, Some(Tried::In { .. })) => {
            fact(label(ask), HIDDEN, theme.ok(), &format!("works on {host}{only}"))
        }
        Some(Tried::Out { .. }) => {
            fact(label(ask), HIDDEN, theme.warning(), &format!("{host} rejected it"))
        }
        _ => fact(label(ask), HIDDEN, theme.running(), &format!("trying it on {host} only")),
    }
}

/// Shown in place of a secret, whatever its length.
const HIDDEN: &str = "••••••••";

/// The prompt, with what has been typed so far.
fn field(cx: &Context, asked: &Asked, theme: &Theme, writer: &mut RowWriter<'_>) {
    let marked = cx.access.at == At::Secret;
    let (pointer, _) = theme.pointer(marked);
    let under = if marked && typing(cx) { theme.marked } else { theme.strong };
    let (shown, cursor) = (field::seen(asked), asked.typed.0.cursor());
    let mut line = Line::from(vec![pointer, text::fill(label(&asked.ask), LABEL).into()]);
    line.extend(field::edited(&shown, cursor, FIELD, [theme.strong, under]));
    let room = writer.width().saturating_sub(line.width() + 1);
    line.push_span(text::fit(&whose(cx, &asked.ask), room));
    writer.line(line);
    if again(&asked.ask) {
        let words = "That did not work. Type it again.";
        writer.line(Span::styled(format!("   {}{words}", " ".repeat(LABEL)), theme.look));
    }
}

fn label(ask: &Prompt) -> &'static str {
    match ask {
        Prompt::Passphrase { .. } => "Passphrase",
        Prompt::Password { .. } => "Password",
        Prompt::SudoPassword { .. } => "sudo password",
        Prompt::Interactive { .. } => "Answer",
        Prompt::HostKey { .. } => "Key",
    }
}

/// What the secret is for, and which machine it is tried on first.
fn whose(cx: &Context, ask: &Prompt) -> String {
    match ask {
        Prompt::Passphrase { file, .. } => format!("for {}", cx.path(file)),
        Prompt::Password { user, host, hop: true, .. } => {
            format!("for {user} on {host}, the jump host")
        }
        Prompt::Password { user, host, .. } | Prompt::SudoPassword { user, host, .. } => {
            format!("for {user}, tried on {} first", name(cx, host))
        }
        Prompt::Interactive { host, prompt, .. } => format!("{}: {prompt}", name(cx, host)),
        Prompt::HostKey { host, .. } => name(cx, host),
    }
}

/// The member's name, or the SSH host name for other machines, such as a jump host.
fn name(cx: &Context, host: &str) -> String {
    member_called(cx, host).map_or_else(|| host.to_owned(), |name| name.to_string())
}

fn again(ask: &Prompt) -> bool {
    matches!(
        ask,
        Prompt::Passphrase { again: true, .. }
            | Prompt::Password { again: true, .. }
            | Prompt::SudoPassword { again: true, .. }
            | Prompt::Interactive { again: true, .. }
    )
}
