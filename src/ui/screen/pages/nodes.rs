//! The page for the nodes: a row for each member.

pub(crate) mod view;

use std::collections::BTreeMap;

use ratatui::buffer::Buffer;
use tui_input::InputRequest;

use crate::{
    event::words::count,
    ui::screen::{
        Choice, Context, Destination, Dialog, DialogKind, Effect, Exit, KeyHint, Page,
        answers::nodes::{
            COLUMNS, LoginResult, LoginStage, PastedMembers, RowError, SshTarget, address_list,
            describe_tolerance, fill_rows, follow_own_names, member, members, move_misplaced_name,
            parse_lists, parse_paste, remove_untouched, retry_logins, row, rows, split_user,
            start_logins,
        },
        input::{
            keymap::Command,
            old_form::{Field, Form, LetterKeys},
        },
        status_line,
        widgets::{layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

const SEE_BELOW: &str = "See the error below the table.";

/// Has no state of its own: the wizard's answers are in [`Context`].
#[derive(Debug, Default)]
pub struct Nodes;

crate::ui::screen::input::form::without_controls!(Nodes);

impl Page for Nodes {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let form = &cx.answers.nodes.form;
        if form.editing() {
            return vec![
                KeyHint::new(&[Command::Enter], "keep"),
                KeyHint::new(&[Command::Next], "next field"),
                KeyHint::new(&[Command::Back], "undo"),
            ];
        }

        let label = match member(form, form.row()) {
            _ if form.on_button() => "continue",
            Err(RowError::Typo(..)) => "correct",
            _ => "edit",
        };
        let tab_label = if form.on_button() {
            ""
        } else if next_missing(form) == form.fields.len() {
            "continue"
        } else {
            "next gap"
        };

        vec![
            KeyHint::new(&[Command::Enter], label),
            KeyHint::new(&[Command::Up, Command::Down], "row"),
            KeyHint::new(&[Command::Next], tab_label),
            KeyHint::new(&[Command::Previous, Command::Left, Command::Right, Command::Last], ""),
            KeyHint::new(&[Command::Add], "add"),
            KeyHint::new(&[Command::Remove], "remove"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Retry], "try again"),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "quit"),
        ]
    }

    fn status_line(&self, cx: &Context) -> String {
        let form = &cx.answers.nodes.form;
        if form.editing() {
            return "Enter keeps it, Tab goes to the next field, Esc undoes it.".to_owned();
        }
        if let Some(problem) = problem(cx) {
            return in_status_line(cx, problem);
        }

        match member(form, form.row()) {
            _ if form.on_button() => {
                let total = rows(&used_rows(form));
                format!("{}: {}.", count(total, "member"), describe_tolerance(total))
            }
            Err(RowError::Typo(corrected, _)) => {
                format!("Press Enter to change row {} to {corrected}.", form.row() + 1)
            }
            Err(_) if form.focus.is_multiple_of(COLUMNS) => {
                "Type a name or an address, or paste a list. Unused rows are dropped.".to_owned()
            }
            Err(_) => "Type an address, or paste a list. Each row is checked as you go.".to_owned(),
            Ok((name, address)) if has_new_key(cx.answers.nodes.logins.get(&address)) => {
                format!("{name} answers. You will compare its host key on the next page.")
            }
            Ok((name, address)) => {
                format!("The other members reach {name} at {address}. Checking changes nothing.")
            }
        }
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let form = &mut cx.answers.nodes.form;
        if command == Command::Next {
            form.focus = next_missing(form);
            start_with_missing_name(form);
            return Vec::new();
        }
        if form.move_focus(command) {
            if command == Command::Down {
                start_with_missing_name(form);
            }
            return Vec::new();
        }

        match command {
            Command::Back => return vec![Effect::Open(Destination::Previous)],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            Command::Add => {
                form.fields.extend(row("", ""));
                form.focus = form.fields.len().saturating_sub(COLUMNS);
                form.begin();
            }
            Command::Remove if !form.on_button() => {
                let from = form.row() * COLUMNS;
                cx.answers.nodes.targets.remove(form.text(from));
                form.fields.drain(from..(from + COLUMNS).min(form.fields.len()));
                form.focus = form.focus.min(form.fields.len());
            }
            Command::Retry => return retry_logins(cx),
            Command::Enter if form.on_button() => return submit(cx),
            Command::Enter => return edit_or_correct(cx),
            _ => {}
        }
        Vec::new()
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, cx: &Context) -> String {
        if cx.answers.nodes.form.on_button() { "These rows" } else { "This row" }.to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(writer, &view::sidebar_lines(cx));
    }

    fn form<'a>(&self, cx: &'a mut Context) -> Option<&'a mut Form> {
        Some(&mut cx.answers.nodes.form)
    }

    fn letter_keys(&self, cx: &Context) -> LetterKeys {
        cx.answers.nodes.form.letter_keys()
    }

    fn begin_typing(&mut self, cx: &mut Context, request: InputRequest) -> bool {
        skip_to_address(cx, request);
        cx.answers.nodes.form.begin_with(request)
    }

    fn on_old_edit(&mut self, cx: &mut Context, field: usize, before: &str) -> Vec<Effect> {
        let text = cx.answers.nodes.form.text(field).to_owned();
        if field.is_multiple_of(COLUMNS) {
            rename_target(cx, before.trim(), &text);
        } else if let Some((address, arguments)) = SshTarget::split_field(&text) {
            let address = if address.is_empty() { before } else { address };
            return set_target(cx, field, address, arguments, before);
        }

        if !is_list(field, &text) {
            if !field.is_multiple_of(COLUMNS) && before.is_empty() {
                move_misplaced_name(&mut cx.answers.nodes.form, field);
            }
            return on_row_edited(cx, field);
        }

        cx.answers.nodes.form.set(field, before);
        apply_list(cx, field, &text)
    }

    fn on_paste(&mut self, cx: &mut Context, text: &str) -> Option<Vec<Effect>> {
        let form = &mut cx.answers.nodes.form;
        if SshTarget::split_field(text).is_some() && !form.on_button() && !form.editing() {
            form.focus = form.row() * COLUMNS + 1;
            let field = form.focus;
            let before = form.text(field).to_owned();
            form.set(field, text.trim());
            return Some(self.on_old_edit(cx, field, &before));
        }

        if !form.editing() {
            return Some(paste(cx, text));
        }

        // A single address belongs at the cursor.
        let field = form.focus;
        if !is_list(field, text) {
            return None;
        }
        form.undo();
        Some(apply_list(cx, field, text))
    }

    fn on_answer(&mut self, cx: &mut Context, kind: DialogKind, choice: Choice) -> Vec<Effect> {
        let (DialogKind::PastedLists(lists), Choice::List(index)) = (kind, choice) else {
            return Vec::new();
        };
        lists.into_iter().nth(index).map_or_else(Vec::new, |(_, list)| replace_rows(cx, list))
    }
}

/// Drops the untouched rows and opens the next page, or else selects the first row with a mistake.
fn submit(cx: &mut Context) -> Vec<Effect> {
    let form = &mut cx.answers.nodes.form;
    remove_untouched(form);
    let Err(message) = members(form) else { return vec![Effect::Open(Destination::Next)] };

    let invalid = (0..rows(form)).find(|row| member(form, *row).is_err());
    form.focus = invalid.map_or(form.focus, |row| row * COLUMNS + 1);
    cx.notice = Some(in_status_line(cx, message));
    Vec::new()
}

/// Corrects the typo in the selected row, if it has one. Otherwise, starts editing the field.
fn edit_or_correct(cx: &mut Context) -> Vec<Effect> {
    let form = &mut cx.answers.nodes.form;
    let row = form.row();
    let Err(RowError::Typo(corrected, _)) = member(form, row) else {
        form.begin();
        return Vec::new();
    };

    if let Some(field) = form.fields.get_mut(row * COLUMNS + 1) {
        *field = Field::new("address", &corrected.to_string());
    }
    start_logins(cx)
}

/// The rows that Continue would keep.
fn used_rows(form: &Form) -> Form {
    let mut form = form.clone();
    remove_untouched(&mut form);
    form
}

fn has_new_key(login: Option<&LoginResult>) -> bool {
    matches!(login, Some(LoginResult::Failed { stage: LoginStage::NewKey, .. }))
}

/// What is wrong with the selected row, or with all rows if Continue is selected.
fn problem(cx: &Context) -> Option<String> {
    let form = &cx.answers.nodes.form;
    match member(form, form.row()) {
        _ if form.editing() => None,
        _ if form.on_button() => members(&used_rows(form)).err(),
        Err(RowError::Invalid(message)) => Some(format!("Row {}: {message}.", form.row() + 1)),
        Err(RowError::Empty | RowError::Typo(..)) => None,
        Ok((name, address)) => match cx.answers.nodes.logins.get(&address)? {
            LoginResult::Failed { stage, reason } if *stage != LoginStage::NewKey => {
                Some(format!("{name}: {reason}"))
            }
            _ => None,
        },
    }
}

/// A problem for which neither its row nor the status line has room.
fn long_problem(cx: &Context) -> Option<String> {
    // The user pressed Continue with a mistake in the table, and the status line refers to the
    // error below it.
    if cx.notice.as_deref() == Some(SEE_BELOW) {
        return members(&cx.answers.nodes.form).err();
    }
    match problem(cx) {
        None if cx.answers.nodes.form.on_button() => first_failed_connection(cx),
        problem => problem.filter(|problem| !status_line::fits(cx, problem)),
    }
}

fn first_failed_connection(cx: &Context) -> Option<String> {
    let form = &cx.answers.nodes.form;
    let mut all = (0..rows(form)).filter_map(|row| member(form, row).ok());
    all.find_map(|(name, address)| match cx.answers.nodes.logins.get(&address)? {
        LoginResult::Failed { stage: LoginStage::Connect, reason } => {
            Some(format!("{name}: {reason}. To log in elsewhere, type: {address} ssh USER@HOST"))
        }
        _ => None,
    })
}

fn in_status_line(cx: &Context, problem: String) -> String {
    if status_line::fits(cx, &problem) { problem } else { SEE_BELOW.to_owned() }
}

/// Whether `text`, in this field, has the addresses of several machines.
fn is_list(field: usize, text: &str) -> bool {
    let addresses = || parse_paste(text).rows.into_iter().filter(|(_, ip)| !ip.is_empty()).count();
    !field.is_multiple_of(COLUMNS)
        && SshTarget::split_field(text).is_none()
        && (address_list(text).is_some() || addresses() > 1)
}

/// Handles a list that was entered in an address field. Plain addresses fill the rows from that
/// field on. A list with names replaces all rows, like any other paste.
fn apply_list(cx: &mut Context, field: usize, text: &str) -> Vec<Effect> {
    let Some(list) = address_list(text) else { return paste(cx, text) };
    let form = &mut cx.answers.nodes.form;
    if let Err(message) = fill_rows(form, field / COLUMNS, &list) {
        form.focus = field;
        cx.notice = Some(message);
        return Vec::new();
    }

    follow_own_names(cx);
    let form = &mut cx.answers.nodes.form;
    form.focus = 0;
    form.focus = next_missing(form);
    cx.answers.nodes.paste_summary = Some(format!("Read a list of {} addresses", list.len()));
    cx.answers.nodes.paste_notes.clear();
    start_logins(cx)
}

/// Where Tab goes: to the next incomplete row, or to Continue if there is none.
fn next_missing(form: &Form) -> usize {
    let is_on_name = form.focus.is_multiple_of(COLUMNS);
    let from = if is_on_name { form.row() } else { form.row() + 1 };
    let row = (from..rows(form)).find(|row| member(form, *row).is_err());
    row.map_or(form.fields.len(), |row| row * COLUMNS + 1)
}

/// Selects the row's name instead of its address, if the row has no name yet.
fn start_with_missing_name(form: &mut Form) {
    if form.text(form.row() * COLUMNS).is_empty() {
        form.focus = form.row() * COLUMNS;
    }
}

/// A digit typed on a name starts the missing address, instead of changing the name.
fn skip_to_address(cx: &mut Context, request: InputRequest) {
    let form = &mut cx.answers.nodes.form;
    let digit = matches!(request, InputRequest::InsertChar(ch) if ch.is_ascii_digit());
    let is_on_name = form.focus.is_multiple_of(COLUMNS) && !form.on_button();
    if digit && is_on_name && form.text(form.focus + 1).is_empty() {
        form.focus += 1;
    }
}

/// Keeps a row's login when its name changes.
fn rename_target(cx: &mut Context, before: &str, name: &str) {
    let targets = &mut cx.answers.nodes.targets;
    if let Some(target) = targets.remove(before) {
        targets.insert(name.to_owned(), target);
    }
}

/// Handles `ADDRESS ssh ARGUMENTS` in an address field. A mistake stays there, to be corrected.
fn set_target(
    cx: &mut Context,
    field: usize,
    address: &str,
    arguments: &str,
    before: &str,
) -> Vec<Effect> {
    follow_own_names(cx);
    let nodes = &mut cx.answers.nodes;
    let target = match SshTarget::parse(arguments) {
        Ok(target) => target,
        Err(message) => {
            nodes.form.focus = field;
            nodes.form.original = Some(before.to_owned());
            cx.notice = Some(message);
            return Vec::new();
        }
    };

    let name = nodes.form.text(field - 1).to_owned();
    nodes.form.set(field, address);
    nodes.routes.retain(|member, _| member.as_str() != name);
    nodes.targets.insert(name, target);
    nodes.targets.retain(|_, target| !target.is_empty());
    on_row_edited(cx, field)
}

/// Retries the login for an edited row. In `user@host`, `user` becomes the SSH user.
fn on_row_edited(cx: &mut Context, index: usize) -> Vec<Effect> {
    let text = cx.answers.nodes.form.text(index).to_owned();
    let login = split_user(&text);
    if let Some((_, host)) = login {
        cx.answers.nodes.form.set(index, host);
    }
    follow_own_names(cx);
    start_with_missing_name(&mut cx.answers.nodes.form);

    if let Some((user, _)) = login
        && let Some(effects) = adopt_user(cx, &[user.to_owned()].into())
    {
        return effects;
    }
    if let Ok((_, address)) = member(&cx.answers.nodes.form, index / COLUMNS) {
        cx.answers.nodes.logins.remove(&address);
    }
    start_logins(cx)
}

/// Replaces the rows with the machines in pasted text. If the text has several lists, asks which
/// one to use.
fn paste(cx: &mut Context, text: &str) -> Vec<Effect> {
    let text = &address_list(text).map_or_else(|| text.to_owned(), |list| list.join("\n"));
    let lists = parse_lists(text, Choice::LISTS.len());
    if lists.is_empty() {
        return replace_rows(cx, parse_paste(text).with_valid_names());
    }
    cx.dialogs.push_front(Dialog::Choose { kind: DialogKind::PastedLists(lists), selected: 0 });
    Vec::new()
}

fn replace_rows(cx: &mut Context, pasted: PastedMembers) -> Vec<Effect> {
    let PastedMembers { rows, aliases, targets, users, summary, notes } = pasted;
    if rows.is_empty() {
        reject_paste(cx, summary);
        return Vec::new();
    }

    let fields = rows.iter().flat_map(|(name, address)| row(name, address));
    cx.answers.nodes.form = Form::new(COLUMNS, fields.collect());
    follow_own_names(cx);
    cx.answers.nodes.paste_summary = Some(summary);
    cx.answers.nodes.paste_notes = notes;
    cx.answers.nodes.aliases = aliases.into_iter().collect();

    // Only a new login looks the route up again. Without it, the cluster file would lack `ssh_host`.
    cx.answers.nodes.routes.clear();
    cx.answers.nodes.logins.clear();

    let targets =
        targets.into_iter().filter_map(|(row, target)| Some((rows.get(row)?.0.clone(), target)));
    let targets: BTreeMap<_, _> = targets.collect();
    let needs_address =
        rows.iter().position(|(name, address)| address.is_empty() && targets.contains_key(name));
    cx.answers.nodes.targets = targets;

    // Select the first row with a mistake, so that Enter can correct it.
    let form = &mut cx.answers.nodes.form;
    let row = first_invalid_row(form).or(needs_address);
    form.focus = row.map_or(form.fields.len(), |row| row * COLUMNS + 1);

    adopt_user(cx, &users).unwrap_or_else(|| start_logins(cx))
}

/// Shows why the pasted text has no machines: in the status line, or else below the table.
fn reject_paste(cx: &mut Context, reason: String) {
    if status_line::fits(cx, &reason) {
        cx.notice = Some(reason);
    } else {
        cx.notice = Some("Nothing pasted. The reason is below the table.".to_owned());
        cx.answers.nodes.paste_summary = None;
        cx.answers.nodes.paste_notes = vec![reason];
    }
}

/// The first row with a mistake. A row that only lacks its address does not count.
fn first_invalid_row(form: &Form) -> Option<usize> {
    (0..rows(form)).find(|row| !matches!(member(form, *row), Ok(_) | Err(RowError::Empty)))
}

fn adopt_user(cx: &mut Context, users: &std::collections::BTreeSet<String>) -> Option<Vec<Effect>> {
    let user =
        users.first().filter(|user| users.len() == 1 && *user != cx.answers.access.user())?;
    cx.answers.access.set_user(user);
    cx.answers.nodes.forget_logins();
    Some([Effect::CancelLogins].into_iter().chain(start_logins(cx)).collect())
}
