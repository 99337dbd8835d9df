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
    let intro = intro(&machines, unconfirmed, duplicates.as_ref());
    draw_intro(&intro, duplicates.is_some(), theme, &mut writer);

    let focus = &cx.answers.access.focus;
    let panel = Panel::new("Host keys").active(matches!(focus, Focus::Row(_)));
    let below = ROWS_BELOW.min(writer.rows_left() / 2);
    let mut table = panel.fill(theme, &mut writer, below);
    draw_keys(cx, &machines, duplicates.as_ref(), theme, &mut table);

    let panel = Panel::new("Login").active(matches!(focus, Focus::Login | Focus::Secret));
    login::draw(cx, &machines, theme, &mut panel.fill(theme, &mut writer, 1));

    let label = match unconfirmed {
        0 => "Continue".to_owned(),
        1 => "Continue (1 key left)".to_owned(),
        n => format!("Continue ({n} keys left)"),
    };
    buttons(cx, &mut writer, theme, *focus == Focus::Continue, &label);
}

fn draw_intro(intro: &[String; 2], is_warning: bool, theme: &Theme, writer: &mut RowWriter<'_>) {
    if is_warning {
        writer.put(1, theme.warning());
    }

    let indent = if is_warning { "   " } else { " " };
    for (sentence, style) in intro.iter().zip([theme.strong, theme.plain]) {
        if !sentence.is_empty() {
            writer.wrapped(indent, indent, sentence, style);
        }
    }
}

/// A visible row of the table of host keys.
struct KeyRow<'a> {
    /// The position among all machines.
    index: usize,
    machine: &'a Row<'a>,
    is_selected: bool,
    status: RowStatus,
    /// The status text, wrapped to its column.
    status_lines: Vec<String>,
}

fn draw_keys(
    cx: &Context,
    machines: &[Row<'_>],
    duplicates: Option<&(String, String)>,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let name_width = NAME_WIDTH + writer.width().saturating_sub(76) / 3;
    let status_width = writer.width().saturating_sub(2 + name_width + KEY_WIDTH);
    let header = format!("  {:<name_width$}{:<KEY_WIDTH$}SHA-256 FINGERPRINT", "MACHINE", "KEY");
    writer.line(theme.muted(header));

    let selected =
        machines.iter().position(|row| cx.answers.access.focus == Focus::Row(row.name.clone()));
    let visible = writer.visible(machines.len(), selected.unwrap_or(0), 0);

    let mut rows = Vec::new();
    for (index, machine) in machines.iter().enumerate().skip(visible.start).take(visible.len()) {
        let is_selected = selected == Some(index);
        let status = row_status(cx, machine, duplicates, theme);
        let status_lines = status.lines(status_width);
        rows.push(KeyRow { index, machine, is_selected, status, status_lines });
    }

    let spare_rows = writer.rows_left().saturating_sub(rows.len());
    share_spare_rows(&mut rows, spare_rows, status_width);

    for row in rows {
        draw_key_row(cx, row, machines, name_width, theme, writer);
    }
}

/// Lets long statuses wrap into the spare rows, the selected row's first, and truncates the rest.
fn share_spare_rows(rows: &mut [KeyRow<'_>], mut spare_rows: usize, status_width: usize) {
    let (selected, others): (Vec<_>, Vec<_>) = rows.iter_mut().partition(|row| row.is_selected);
    for row in selected.into_iter().chain(others) {
        let extra = row.status_lines.len().saturating_sub(1).min(spare_rows);
        spare_rows -= extra;

        let width = status_width.saturating_sub(row.status.symbol_width());
        text::truncate_lines(&mut row.status_lines, extra + 1, width);
    }
}

fn draw_key_row(
    cx: &Context,
    row: KeyRow<'_>,
    machines: &[Row<'_>],
    name_width: usize,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let KeyRow { index, machine, is_selected, status, status_lines } = row;
    let (pointer, style) = theme.pointer(is_selected);
    let all_names = machines.iter().map(|machine| machine.name.as_str());
    let name = names::fit(&machine.name, all_names, name_width - 1);
    let pad = " ".repeat(name_width.saturating_sub(text::width(&name)));
    let key_type =
        machine.key.map_or("", |key| parse_key_type(&key.presented.key_type).unwrap_or("other"));

    let mut line = Line::from(pointer);
    line.extend([Span::styled(name, style), pad.into()]);
    line.push_span(theme.muted(text::pad_to_width(key_type, KEY_WIDTH)));
    let status_column = line.width() + status.symbol_width();
    if let Some(symbol) = status.symbol {
        line.extend([symbol, " ".into()]);
    }

    for (nth, text) in status_lines.into_iter().enumerate() {
        if nth > 0 {
            line = " ".repeat(status_column).into();
        }
        line.push_span(Span::styled(text, status.style));
        cx.add_target(writer.next_row(), Target::Entry(index));
        writer.line(std::mem::take(&mut line));
    }
}

/// The two lines above the table.
fn intro(
    rows: &[Row<'_>],
    unconfirmed: usize,
    duplicates: Option<&(String, String)>,
) -> [String; 2] {
    if let Some((one, other)) = duplicates {
        return [
            format!("{one} and {other} have the same key: one machine twice, or a clone."),
            format!("On a clone, as root: {NEW_HOST_KEYS}"),
        ];
    }
    if unconfirmed > 1 {
        let machines = text::capitalize(&number(unconfirmed));
        return [
            format!("{machines} machines are new to this computer. Compare their keys first:"),
            "an impostor would receive the cluster's private keys.".to_owned(),
        ];
    }

    let has_changed_key = rows
        .iter()
        .filter_map(|row| row.key)
        .any(|key| matches!(key.presented.status, HostKeyStatus::Changed { .. }));
    let lines = if unconfirmed == 1 {
        [
            "A machine is new to this computer. Compare its key before you accept it:",
            "a machine posing as it would receive the cluster's private keys.",
        ]
    } else if has_changed_key {
        [
            "A machine's host key has changed. Nothing is sent to it.",
            "It was reinstalled, or someone is intercepting the connection.",
        ]
    } else {
        ["You answer each question once, for all machines.", ""]
    };
    lines.map(str::to_owned)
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
    let Some(key) = row.key else { return status_without_key(row.login, theme) };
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

/// The status of a machine that has not shown its host key.
fn status_without_key(login: Option<&LoginResult>, theme: &Theme) -> RowStatus {
    let plain = Style::new();
    match login {
        Some(LoginResult::Failed { reason, .. }) => {
            RowStatus::new(theme.error(), reason, theme.bad)
        }
        Some(LoginResult::LoggedIn { .. }) => RowStatus::new(theme.ok(), "logged in", plain),
        _ => RowStatus::new(theme.running(), "connecting", plain),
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
