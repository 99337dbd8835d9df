//! Draws a row for each member, and how far the login to it got.

use itertools::Itertools;
use ratatui::text::{Line, Span};

use super::{long_problem, used_rows};
use crate::{
    base::units,
    cluster::{Address, MemberName, address::stray_loopback},
    event::words::{count, number},
    runtime::ssh::connect::RootAccess,
    ui::screen::{
        Context,
        answers::nodes::{
            COLUMNS, LoginResult, LoginStage, RowError, describe_tolerance, is_untouched, member,
            members, rows, touched_rows,
        },
        input::{keymap::Command, mouse::Target, old_form::Form},
        widgets::{
            buttons::buttons, field, names, panel::Panel, row_writer::RowWriter, text, theme::Theme,
        },
    },
};

/// Column widths, in cells.
const NAME_WIDTH: usize = 13;
const ADDRESS_WIDTH: usize = 16;
const REACHED_WIDTH: usize = 9;
const KEY_WIDTH: usize = 10;
const LOGIN_WIDTH: usize = 9;
const ROOT_WIDTH: usize = 8;
/// The rows that the table leaves for the panel about the network, and the button.
const ROWS_BELOW: usize = 6;
/// The maximum lines of notes about pasted text, which leaves room for five members at 80×24.
const MAX_NOTE_LINES: usize = 3;

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let form = &cx.answers.nodes.form;
    let total = touched_rows(form);
    let error = long_problem(cx);
    let below = if writer.rows_left() >= 18 { ROWS_BELOW } else { 1 };
    let panel = Panel::new("Nodes").active(!form.on_button()).summary(count(total, "row"));
    draw_table(cx, error.as_deref(), theme, &mut panel.fill(theme, &mut writer, below));
    if below > 1 {
        draw_network(cx, theme, &mut Panel::new("The cluster").fill(theme, &mut writer, 1));
    }
    buttons(cx, &mut writer, theme, form.on_button(), &continue_label(form));
}

fn continue_label(all_rows: &Form) -> String {
    let form = &used_rows(all_rows);
    let total = rows(form);
    let missing = (0..total).filter(|row| member(form, *row).is_err()).count();
    let addresses = (0..total).filter_map(|row| Some(member(form, row).ok()?.1));
    match (missing, members(form)) {
        (0, Err(_)) if stray_loopback(addresses).is_some() => "Continue (loopback row)".to_owned(),
        (0, Err(_)) => "Continue (duplicate row)".to_owned(),
        (0, Ok(_)) if total < rows(all_rows) => format!("Continue with {}", number(total)),
        (0, Ok(_)) => "Continue".to_owned(),
        _ if touched_rows(form) == 0 => "Continue (no address yet)".to_owned(),
        (1, _) => "Continue (1 row left)".to_owned(),
        (n, _) => format!("Continue ({n} rows left)"),
    }
}

fn draw_table(cx: &Context, error: Option<&str>, theme: &Theme, writer: &mut RowWriter<'_>) {
    let form = &cx.answers.nodes.form;
    let name_width = NAME_WIDTH + writer.width().saturating_sub(76) / 3;
    writer.line(theme.muted(format!(
        "  #  {:<name_width$}{:<ADDRESS_WIDTH$}{:<REACHED_WIDTH$}{:<KEY_WIDTH$}{:<LOGIN_WIDTH$}{:<ROOT_WIDTH$}SYSTEM",
        "NAME", "ADDRESS", "REACHED", "HOST KEY", "LOGIN", "ROOT"
    )));

    let notes = note_lines(&cx.answers.nodes.paste_notes, writer.width());
    let footer_rows = message_rows(cx, error, writer.width()) + notes.len();
    let hidden = draw_rows(cx, name_width, 1 + footer_rows, theme, writer);

    let more = if hidden > 0 { format!(" ({hidden} more: ↑↓)") } else { String::new() };
    if !form.editing() {
        cx.add_target(writer.next_row(), Target::Key(Command::Add));
    }
    let hint = "type a name, or paste a list, SSH hosts or INITIAL_CLUSTER";
    writer.line(theme.muted(format!("  +  {hint}{more}")));

    if writer.rows_left() > footer_rows {
        writer.blank();
    }
    if let Some(error) = error {
        writer.message(theme.error(), error);
    }
    draw_paste_result(cx, notes, theme, writer);
}

/// The rows below the table for the error, the summary of a paste, and the selected row's typo.
fn message_rows(cx: &Context, error: Option<&str>, width: usize) -> usize {
    let form = &cx.answers.nodes.form;
    let has_typo = matches!(member(form, form.row()), Err(RowError::Typo(..)));
    let error_rows = error.map_or(0, |error| text::wrap(error, width, "  ", "  ").len());
    error_rows + usize::from(cx.answers.nodes.paste_summary.is_some()) + 2 * usize::from(has_typo)
}

/// Draws the members that fit above `rows_below`, and returns how many are scrolled out of view.
fn draw_rows(
    cx: &Context,
    name_width: usize,
    rows_below: usize,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) -> usize {
    let form = &cx.answers.nodes.form;
    let targets = &cx.answers.nodes.targets;
    let total = rows(form);

    // Without room for every login, only the selected row shows its own.
    let has_room = total + targets.len() + rows_below <= writer.rows_left();
    let login_rows = if has_room { targets.len() } else { targets.len().min(1) };
    let shown = writer.visible(total, form.row(), rows_below + login_rows);
    let hidden = total - shown.len();

    for row in shown {
        draw_row(cx, row, name_width, theme, writer);

        let shows_login = has_room || row == form.row();
        if shows_login && let Some(target) = targets.get(form.text(row * COLUMNS)) {
            let indent = " ".repeat(5 + name_width);
            writer.line(theme.muted(text::fit(&format!("{indent}{target}"), writer.width())));
        }
    }
    hidden
}

fn draw_row(
    cx: &Context,
    row: usize,
    name_width: usize,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let form = &cx.answers.nodes.form;
    let name_field = row * COLUMNS;
    let address_field = name_field + 1;

    let (pointer, _) = theme.pointer(!form.on_button() && row == form.row());
    let mut line = Line::from(vec![pointer, theme.muted(format!("{:<3}", row + 1))]);
    cx.add_target(writer.next_row(), Target::Entry(address_field));
    cx.add_target(writer.next_cells(0, line.width() + name_width), Target::Entry(name_field));

    // A row with a mistake has no login to show, which leaves room for what was typed.
    let typed = if member(form, row).is_err() { text::width(form.text(address_field)) } else { 0 };
    let address_width = (typed + 2).clamp(ADDRESS_WIDTH, 2 * ADDRESS_WIDTH);

    line.extend(name_spans(form, name_field, name_width, theme));
    line.extend(field::spans(form, address_field, address_width, theme));
    line.extend(row_status(cx, row, writer.width().saturating_sub(line.width()), theme));
    writer.line(line);
}

/// The name field at `index`. A long name is shortened, unless it is being edited.
fn name_spans(form: &Form, index: usize, width: usize, theme: &Theme) -> Vec<Span<'static>> {
    let is_edited = form.editing() && form.focus == index;
    if is_edited || text::width(form.text(index)) < width {
        return field::spans(form, index, width, theme);
    }

    let all_names = (0..rows(form)).map(|row| form.text(row * COLUMNS));
    let name = names::fit(form.text(index), all_names, width - 1);
    let style = if form.focus == index { theme.selected } else { theme.plain };
    vec![Span::styled(text::pad_to_width(&name, width - 1), style), " ".into()]
}

fn draw_network(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let total = touched_rows(&cx.answers.nodes.form);
    let size = if total == 0 {
        ("Size".to_owned(), "three members survive one failure, and five survive two.".to_owned())
    } else {
        (text::capitalize(&number(total)), format!("{}.", describe_tolerance(total)))
    };
    let login_note = match cx.answers.access.user() {
        "" => String::new(),
        user => format!("; quorate logs in as {user}"),
    };

    for (label, text) in [
        ("SSH".to_owned(), describe_route(cx)),
        ("Members".to_owned(), format!("reach each other at ADDRESS{login_note}")),
        size,
    ] {
        writer.line(theme.labeled(&label, 9, text));
    }
}

/// The jump hosts from the user's SSH configuration, if there are any.
fn describe_route(cx: &Context) -> String {
    let mut via: Vec<_> = cx.answers.nodes.routes.values().flat_map(|route| &route.via).collect();
    via.sort_unstable();
    via.dedup();
    if via.is_empty() {
        "direct; ProxyJump in ~/.ssh/config works too".to_owned()
    } else {
        format!("{} (ProxyJump, ~/.ssh/config)", via.iter().join(", "))
    }
}

/// The row's status: the mistake in it, or how far the login got.
fn row_status(cx: &Context, row: usize, available: usize, theme: &Theme) -> Vec<Span<'static>> {
    let form = &cx.answers.nodes.form;
    match member(form, row) {
        Err(RowError::Empty) => vec![empty_row_hint(cx, row, theme)],
        Err(RowError::Typo(..)) => vec![theme.error(), " not an address".into()],
        Err(RowError::Invalid(message)) => {
            let has_address = form.text(row * COLUMNS + 1).parse::<Address>().is_ok();
            let summary = if has_address { "not a valid name" } else { "not an address" };
            failure_spans(&message, summary, available, theme)
        }
        Ok((_, address)) => login_cells(cx, address, available, theme),
    }
}

/// The status of a row that has no address yet.
fn empty_row_hint(cx: &Context, row: usize, theme: &Theme) -> Span<'static> {
    let nodes = &cx.answers.nodes;
    let name = nodes.form.text(row * COLUMNS);
    let was_looked_up = name.parse().is_ok_and(|name: MemberName| nodes.routes.contains_key(&name));
    let is_forwarded = nodes.targets.contains_key(name)
        || nodes.routes.iter().any(|(member, route)| {
            member.as_str() == name && route.target.as_deref() == Some("127.0.0.1")
        });

    if is_forwarded {
        "· type the address for the other members".into()
    } else if is_untouched(&nodes.form, row) && !name.is_empty() {
        theme.muted("· a suggested name; type your own")
    } else if was_looked_up && nodes.form.text(row * COLUMNS + 1).is_empty() {
        "· your SSH config has no address for it".into()
    } else {
        "·".into()
    }
}

/// The `message` if it fits, or else its `summary`. Selecting the row shows the whole message.
fn failure_spans(
    message: &str,
    summary: &str,
    available: usize,
    theme: &Theme,
) -> Vec<Span<'static>> {
    let shown = if text::width(message) + 2 <= available { message } else { summary };
    vec![theme.error(), format!(" {shown}").into()]
}

/// The columns from REACHED to SYSTEM.
fn login_cells(
    cx: &Context,
    address: Address,
    available: usize,
    theme: &Theme,
) -> Vec<Span<'static>> {
    match cx.answers.nodes.logins.get(&address) {
        None => vec!["·".into()],
        Some(LoginResult::Pending) => pending_login_cells(theme),
        Some(LoginResult::LoggedIn { user, root, took_ms, facts, .. }) => {
            let root_method = if *root == RootAccess::Login { "root" } else { "sudo" };
            let took = match took_ms {
                None => "yes".to_owned(),
                Some(ms @ ..100) => format!("{ms} ms"),
                Some(ms) => units::seconds(*ms),
            };
            let logged = || Some(cx.run.wizard.as_ref()?.survey(address)?.system.clone());
            let system = facts.as_ref().map(|facts| facts.system()).or_else(logged);

            [
                cell(theme.ok(), &took, REACHED_WIDTH),
                cell(theme.ok(), "known", KEY_WIDTH),
                cell(theme.ok(), user, LOGIN_WIDTH),
                cell(theme.ok(), root_method, ROOT_WIDTH),
                vec![system.map_or_else(|| "?".to_owned(), |system| abbreviate(&system)).into()],
            ]
            .concat()
        }
        Some(LoginResult::Failed { stage: LoginStage::Connect, reason }) => {
            failure_spans(reason, "cannot connect", available, theme)
        }
        Some(LoginResult::Failed { stage, .. }) => failed_login_cells(*stage, theme),
    }
}

fn pending_login_cells(theme: &Theme) -> Vec<Span<'static>> {
    let mut cells = cell(theme.running(), "trying", REACHED_WIDTH);
    for width in [KEY_WIDTH, LOGIN_WIDTH, ROOT_WIDTH] {
        cells.push(Span::raw(text::pad_to_width("·", width)));
    }
    cells.push("·".into());
    cells
}

/// The columns of a login that reached the machine, and then failed.
fn failed_login_cells(failed_at: LoginStage, theme: &Theme) -> Vec<Span<'static>> {
    let host_key = match failed_at {
        LoginStage::NewKey => cell(theme.muted("·"), "new", KEY_WIDTH),
        LoginStage::ChangedKey => cell(theme.error(), "changed", KEY_WIDTH),
        _ => cell(theme.ok(), "known", KEY_WIDTH),
    };
    [
        cell(theme.ok(), "yes", REACHED_WIDTH),
        host_key,
        login_stage_cell(failed_at, LoginStage::Login, LOGIN_WIDTH, theme),
        login_stage_cell(failed_at, LoginStage::Root, ROOT_WIDTH, theme),
        vec!["·".into()],
    ]
    .concat()
}

/// A stage of the login that succeeded, failed, or was not reached.
fn login_stage_cell(
    failed_at: LoginStage,
    stage: LoginStage,
    width: usize,
    theme: &Theme,
) -> Vec<Span<'static>> {
    match failed_at.cmp(&stage) {
        std::cmp::Ordering::Less => cell(Span::raw("·"), "", width),
        std::cmp::Ordering::Equal => cell(theme.error(), "no", width),
        std::cmp::Ordering::Greater => cell(theme.ok(), "yes", width),
    }
}

fn cell(symbol: Span<'static>, text: &str, width: usize) -> Vec<Span<'static>> {
    vec![symbol, format!(" {}", text::pad_to_width(text, width.saturating_sub(2))).into()]
}

/// Shortens the system's name for a narrow column: `Deb 12`, or `Rocky` if the version is too long.
fn abbreviate(system: &str) -> String {
    match system.split_once(' ') {
        Some((os, version)) if version.len() <= 2 => {
            format!("{} {version}", os.chars().take(3).collect::<String>())
        }
        Some((os, _)) => os.to_owned(),
        None => system.to_owned(),
    }
}

/// The notes that fit below the table. The sidebar has all of them.
fn note_lines(notes: &[String], width: usize) -> Vec<String> {
    let wrapped = notes.iter().flat_map(|note| text::wrap(note, width, "", "  "));
    let mut lines: Vec<_> = wrapped.take(MAX_NOTE_LINES + 1).collect();
    if lines.len() > MAX_NOTE_LINES {
        lines.truncate(MAX_NOTE_LINES - 1);
        lines.push(match notes.len() {
            1 => "Press w to see the rest.".to_owned(),
            n => format!("Press w to see all {n} notes."),
        });
    }
    lines
}

/// Sums up the pasted text, and points at the typo in the selected row.
fn draw_paste_result(cx: &Context, notes: Vec<String>, theme: &Theme, writer: &mut RowWriter<'_>) {
    let form = &cx.answers.nodes.form;
    let typos = (0..rows(form)).filter(|row| matches!(member(form, *row), Err(RowError::Typo(..))));
    if let Some(pasted) = &cx.answers.nodes.paste_summary {
        let typos = match typos.count() {
            0 => String::new(),
            1 => ", 1 typo".to_owned(),
            n => format!(", {n} typos"),
        };
        writer.line(format!("{pasted}{typos}"));
    }
    writer.lines(notes);

    if let Err(RowError::Typo(corrected, _)) = member(form, form.row())
        && !form.on_button()
    {
        let text = form.text(form.row() * COLUMNS + 1);
        let expected = corrected.to_string();
        // The missing character belongs where the two first differ.
        let index = text.bytes().zip(expected.bytes()).take_while(|(a, b)| a == b).count();
        writer.line(Line::from(vec!["    ".into(), Span::styled(text.to_owned(), theme.bad)]));
        let pad = " ".repeat(4 + index);
        writer.line(format!("{pad}↑ Did you mean {expected}? Press Enter to correct it."));
    }
}

/// The sidebar: what is known about the selected row, and how to test it by hand.
pub(super) fn sidebar_lines(cx: &Context) -> Vec<String> {
    let form = &cx.answers.nodes.form;
    let mut lines = Vec::new();
    match member(form, form.row()) {
        _ if form.on_button() => lines.push(
            "Every row needs a valid name and address. A machine that cannot be reached yet does not \
             keep you here: preflight checks all of them again."
                .to_owned(),
        ),
        Err(RowError::Empty) => lines.push("This row is still empty.".to_owned()),
        Err(RowError::Invalid(message)) => lines.push(format!("{}.", text::capitalize(&message))),
        Err(RowError::Typo(corrected, message)) => lines.extend([
            // The message ends with a question mark, so it needs no period.
            text::capitalize(&message),
            String::new(),
            "The colon between address and port is missing. etcd would fail with"
                .to_owned(),
            "  URL address does not have the form".to_owned(),
            "  \"host:port\"".to_owned(),
            String::new(),
            "quorate builds that setting from this table, so the typo cannot come back.".to_owned(),
            String::new(),
            format!("Press Enter to change it to {corrected}."),
        ]),
        Ok((name, address)) => {
            lines.extend(describe_login(cx, &name, address));
            lines.push(String::new());
            lines.extend(describe_ssh_command(cx, &name, address));
        }
    }

    if !cx.answers.nodes.paste_notes.is_empty() {
        lines.extend([String::new(), "From the pasted text:".to_owned()]);
        lines.extend_from_slice(&cx.answers.nodes.paste_notes);
    }
    lines
}

fn describe_login(cx: &Context, name: &MemberName, address: Address) -> Vec<String> {
    match cx.answers.nodes.logins.get(&address) {
        Some(LoginResult::Failed { stage: LoginStage::NewKey, .. }) => vec![
            format!("{name} has a host key that is new to this computer. Nothing secret was sent."),
            String::new(),
            "You will be asked to compare it with the key shown on the machine's console."
                .to_owned(),
        ],
        Some(LoginResult::Failed { reason, .. }) => {
            vec![format!("Cannot log in to {name}: {reason}.")]
        }
        Some(LoginResult::LoggedIn { user, root, .. }) => {
            vec![format!("Logged in as {user}, with root access ({root}).")]
        }
        Some(LoginResult::Pending) | None => vec![format!("Connecting to {name}.")],
    }
}

/// The `ssh` command that logs in as quorate does, and where its host comes from.
fn describe_ssh_command(cx: &Context, name: &MemberName, address: Address) -> Vec<String> {
    let nodes = &cx.answers.nodes;
    let mut target = nodes.ssh_target(name);
    let host = target.host.get_or_insert_with(|| address.to_string()).clone();

    let origin = if nodes.targets.contains_key(name.as_str()) {
        format!("quorate logs in like that. The members use {address}.")
    } else if nodes.routes.get(name).is_some_and(|route| route.host.is_some()) {
        format!(
            "Your SSH config has an entry for {host}, and quorate uses it. The members use \
             {address}."
        )
    } else {
        format!(
            "Your SSH config has no entry for {name}, so quorate uses its address. To log in \
             elsewhere, type: {address} ssh USER@HOST"
        )
    };
    vec!["To try it yourself:".to_owned(), format!("  {target}"), String::new(), origin]
}
