//! Draws the table of host keys, and the fields for passwords below it.

mod login;

use std::collections::BTreeSet;

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    event::words::number,
    logic::steps::preflight::cross_node::NEW_HOST_KEYS,
    runtime::ssh::{host_keys::fingerprint_command, prompt::HostKeyStatus},
    ui::screen::{
        Context,
        answers::{
            access::{
                Focus, HostKeyState, Row, duplicate_keys, parse_key_type, rows, unconfirmed_count,
            },
            nodes::{LoginResult, LoginStage},
        },
        input::mouse::Target,
        widgets::{
            buttons::buttons, names, panel::Panel, row_writer::RowWriter, text, theme::Theme,
        },
    },
};

/// Column widths, in cells.
const NAME_WIDTH: usize = 15;
const KEY_WIDTH: usize = 9;
/// The rows that the host keys leave for the login panel and the button.
const ROWS_BELOW: usize = 8;

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let machines = rows(cx);
    let unconfirmed = unconfirmed_count(cx);
    let duplicates = duplicate_keys(&machines);
    let text = intro(&machines, unconfirmed, duplicates.as_ref());
    if duplicates.is_some() {
        writer.put(1, theme.warning());
    }
    let indent = if duplicates.is_some() { "   " } else { " " };
    for (text, style) in text.iter().zip([theme.strong, theme.plain]).filter(|(t, _)| !t.is_empty())
    {
        writer.wrapped(indent, indent, text, style);
    }
    let panel = Panel::new("Host keys").active(matches!(cx.answers.access.focus, Focus::Row(_)));
    let below = ROWS_BELOW.min(writer.rows_left() / 2);
    draw_keys(
        cx,
        &machines,
        duplicates.as_ref(),
        theme,
        &mut panel.fill(theme, &mut writer, below),
    );
    let panel =
        Panel::new("Login").active(matches!(cx.answers.access.focus, Focus::Login | Focus::Secret));
    login::draw(cx, &machines, theme, &mut panel.fill(theme, &mut writer, 1));
    let label = match unconfirmed {
        0 => "Continue".to_owned(),
        1 => "Continue (1 key left)".to_owned(),
        n => format!("Continue ({n} keys left)"),
    };
    buttons(cx, &mut writer, theme, cx.answers.access.focus == Focus::Continue, &label);
}

fn draw_keys(
    cx: &Context,
    machines: &[Row<'_>],
    duplicates: Option<&(String, String)>,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let name_width = NAME_WIDTH + writer.width().saturating_sub(76) / 3;
    let header = format!("  {:<name_width$}{:<KEY_WIDTH$}SHA-256 FINGERPRINT", "MACHINE", "KEY");
    writer.line(theme.muted(header));
    let current =
        machines.iter().position(|row| cx.answers.access.focus == Focus::Row(row.name.clone()));
    let visible = writer.visible(machines.len(), current.unwrap_or(0), 0);
    let shown: Vec<_> =
        machines.iter().enumerate().skip(visible.start).take(visible.len()).collect();
    let cells = writer.width().saturating_sub(2 + name_width + KEY_WIDTH);
    let mut status: Vec<(bool, Vec<String>, RowStatus)> = shown
        .iter()
        .map(|(index, row)| (current == Some(*index), row_status(cx, row, duplicates, theme)))
        .map(|(selected, status)| (selected, status.lines(cells), status))
        .collect();
    // Text too long for its row wraps into the spare rows, the selected row's first.
    let mut spare = writer.rows_left().saturating_sub(shown.len());
    for selected in [true, false] {
        for (_, lines, status) in
            status.iter_mut().filter(|(is_selected, ..)| *is_selected == selected)
        {
            let extra = lines.len().saturating_sub(1).min(spare);
            spare -= extra;
            text::truncate_lines(lines, extra + 1, cells.saturating_sub(status.symbol_width()));
        }
    }
    for ((index, row), (selected, lines, status)) in shown.into_iter().zip(status) {
        let (pointer, style) = theme.pointer(selected);
        let mut line = Line::from(pointer);
        let name =
            names::fit(&row.name, machines.iter().map(|row| row.name.as_str()), name_width - 1);
        let pad = " ".repeat(name_width.saturating_sub(text::width(&name)));
        line.extend([Span::styled(name, style), pad.into()]);
        let kind =
            row.key.map_or("", |key| parse_key_type(&key.presented.key_type).unwrap_or("other"));
        line.push_span(theme.muted(text::pad_to_width(kind, KEY_WIDTH)));
        let column = line.width();
        line.extend(status.symbol.iter().flat_map(|symbol| [symbol.clone(), " ".into()]));
        for (nth, text) in lines.into_iter().enumerate() {
            if nth > 0 {
                line = " ".repeat(column + status.symbol_width()).into();
            }
            line.push_span(Span::styled(text, status.style));
            cx.add_target(writer.next_row(), Target::Entry(index));
            writer.line(std::mem::take(&mut line));
        }
    }
}

/// The two lines above the table.
fn intro(
    rows: &[Row<'_>],
    unconfirmed: usize,
    duplicates: Option<&(String, String)>,
) -> [String; 2] {
    let changed = rows.iter().filter(|row| {
        row.key.is_some_and(|key| matches!(key.presented.status, HostKeyStatus::Changed { .. }))
    });
    let changed = changed.count();
    if let Some((one, other)) = duplicates {
        return [
            format!("{one} and {other} have the same key: one machine twice, or a clone."),
            format!("On a clone, as root: {NEW_HOST_KEYS}"),
        ];
    }
    match (unconfirmed, changed) {
        (0, 0) => ["You answer each question once, for all machines.", ""],
        (0, _) => [
            "A machine's host key has changed. Nothing is sent to it.",
            "It was reinstalled, or someone is intercepting the connection.",
        ],
        (1, _) => [
            "A machine is new to this computer. Compare its key before you accept it:",
            "a machine posing as it would receive the cluster's private keys.",
        ],
        _ => {
            return [
                format!(
                    "{} machines are new to this computer. Compare their keys first:",
                    text::capitalize(&number(unconfirmed))
                ),
                "an impostor would receive the cluster's private keys.".to_owned(),
            ];
        }
    }
    .map(str::to_owned)
}

/// A machine's status: a symbol and an explanation.
struct RowStatus {
    symbol: Option<Span<'static>>,
    text: String,
    style: Style,
}

impl RowStatus {
    fn new(symbol: Span<'static>, text: impl Into<String>, style: Style) -> Self {
        Self { symbol: Some(symbol), text: text.into(), style }
    }

    /// The width of the symbol and the space after it, in cells.
    fn symbol_width(&self) -> usize {
        self.symbol.as_ref().map_or(0, |symbol| symbol.width() + 1)
    }

    fn lines(&self, cells: usize) -> Vec<String> {
        text::wrap(&self.text, cells.saturating_sub(self.symbol_width()), "", "")
    }
}

fn row_status(
    cx: &Context,
    row: &Row<'_>,
    duplicates: Option<&(String, String)>,
    theme: &Theme,
) -> RowStatus {
    let plain = Style::new();
    let Some(key) = row.key else {
        return match row.login {
            Some(LoginResult::Failed { reason, .. }) => {
                RowStatus::new(theme.error(), reason, theme.bad)
            }
            Some(LoginResult::LoggedIn { .. }) => RowStatus::new(theme.ok(), "logged in", plain),
            _ => RowStatus::new(theme.running(), "connecting", plain),
        };
    };
    if key.is_unconfirmed() {
        return unconfirmed_status(key, theme);
    }
    match (&key.presented.status, row.login) {
        (HostKeyStatus::Changed { .. }, _) => RowStatus::new(
            theme.error(),
            "CHANGED, never accepted; Enter shows both keys",
            theme.bad,
        ),
        (HostKeyStatus::Revoked(location), _) => RowStatus::new(
            theme.error(),
            format!("revoked in {}", cx.describe_location(location)),
            theme.bad,
        ),
        (
            _,
            Some(LoginResult::Failed {
                stage: LoginStage::Login | LoginStage::Root | LoginStage::Connect,
                reason,
            }),
        ) => RowStatus::new(theme.warning(), reason, theme.warn),
        _ if duplicates.is_some_and(|(_, other)| *other == row.name) => {
            let text = format!("same key as {}", duplicates.map_or("", |(one, _)| one));
            RowStatus::new(theme.warning(), text, theme.warn)
        }
        _ if key.matches_paste == Some(true) => {
            RowStatus::new(theme.ok(), "matches what you pasted", plain)
        }
        _ if key.accepted => RowStatus::new(theme.ok(), "accepted by you", plain),
        (HostKeyStatus::Known(location), _) => {
            RowStatus::new(theme.ok(), format!("known, {}", cx.describe_location(location)), plain)
        }
        (HostKeyStatus::New, _) => unconfirmed_status(key, theme),
    }
}

fn unconfirmed_status(key: &HostKeyState, theme: &Theme) -> RowStatus {
    if key.differs() {
        return RowStatus::new(theme.error(), "not what you pasted", theme.bad);
    }
    RowStatus { symbol: None, text: key.presented.fingerprint.clone(), style: Style::new() }
}

/// Sidebar text on verifying host keys, with a command for each type that the machines have shown.
pub(super) fn key_help(cx: &Context) -> Vec<String> {
    let rows = rows(cx);
    let types = rows.iter().filter_map(|row| Some(row.key?.presented.key_type.as_str()));
    let mut commands: BTreeSet<_> = types.map(fingerprint_command).collect();
    if commands.is_empty() {
        commands.insert(fingerprint_command("ssh-ed25519"));
    }
    // On one line, a command is wider than the sidebar.
    let commands: Vec<_> = commands
        .iter()
        .map(|command| format!("  {}", command.replace(" /", " \\\n   /")))
        .collect();
    let intro = ["Run this on the machine's own console, or ask the person who set it up:", ""];
    let rest = [
        "",
        "Then paste the output here, for all machines at once. quorate compares the keys.",
        "",
        "Accepted keys are added to ~/.ssh/known_hosts. If your SSH config discards them, they go beside the cluster file.",
        "",
        "A key that has CHANGED is never accepted here. Press Enter on it to see both keys, and the \
         command that removes the old one.",
    ];
    let commands = commands.iter().flat_map(|command| command.lines());
    intro.into_iter().chain(commands).chain(rest).map(str::to_owned).collect()
}
