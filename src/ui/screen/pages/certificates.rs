//! The page for certificates: your own from the nodes or a folder, or new ones that quorate creates.

mod actions;
mod found;
pub(crate) mod view;

use ratatui::buffer::Buffer;

use crate::{
    app::certificates::sorting::FolderContents,
    event::words::number,
    ui::screen::{
        Context, Effect, Exit, KeyHint, Page,
        answers::certificates::{
            CHECKS, Choice, Focus, Folder, count_problems, current_focus, focus_order,
            folder_contents, read,
        },
        input::{
            keymap::Command,
            mouse,
            old_form::{Form, LetterKeys},
        },
        widgets::{layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

/// Has no state of its own: the wizard's answers are in [`Context`].
#[derive(Debug, Default)]
pub struct Certificates;

fn shows_nodes(cx: &Context) -> bool {
    cx.answers.certificates.on_nodes.is_shown()
}

fn enter_label(focus: Focus) -> &'static str {
    match focus {
        Focus::Folder => "edit",
        Focus::Row(_) => "ask for new ones",
        Focus::Choice(Choice::Request) => "write request",
        Focus::Choice(Choice::Reload) => "read again",
        Focus::Choice(Choice::OtherFolder) => "name it",
        Focus::Choice(Choice::Generate) => "create them",
        Focus::Button => "continue",
    }
}

fn status_without_folder(focus: Focus) -> &'static str {
    match focus {
        Focus::Folder => "Press Enter to name the folder with the files from your CA.",
        Focus::Choice(_) => {
            "A key and a signing request for each member, and an email to the CA team."
        }
        _ => "No folder named: quorate creates a CA, and one certificate for all.",
    }
}

/// How many checks have passed, and how many other problems the folder has.
fn summarize_checks(contents: &FolderContents) -> String {
    let cells = contents.columns.len() * CHECKS.len();
    let message = match count_problems(contents) {
        (0, 0) => format!("All {cells} checks passed."),
        (0, warnings) => format!("All {cells} checks passed, {warnings} with a warning."),
        (failures, 0) => format!("{failures} of {cells} checks failed."),
        (failures, warnings) => {
            format!("{failures} of {cells} checks failed, {warnings} gave a warning.")
        }
    };

    let more = match contents.problems.len() {
        0 => String::new(),
        1 => " w lists one other problem.".to_owned(),
        more => format!(" w lists {} other problems.", number(more)),
    };
    message + &more
}

/// Gives the form the focus only on the folder field, so that letter keys type text only there.
fn update_form_focus(cx: &mut Context) {
    cx.answers.certificates.form.focus = usize::from(current_focus(cx) != Focus::Folder);
}

crate::ui::screen::input::form::without_controls!(Certificates);

impl Page for Certificates {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        if shows_nodes(cx) {
            return found::key_hints(&cx.answers.certificates.on_nodes);
        }
        if cx.answers.certificates.form.editing() {
            return vec![
                KeyHint::new(&[Command::Enter], "read it"),
                KeyHint::new(&[Command::Next], "complete"),
                KeyHint::new(&[Command::Back], "undo"),
            ];
        }

        let focus = current_focus(cx);
        let cells: &[Command] = &[Command::Up, Command::Down, Command::Left, Command::Right];
        let mut key_hints = vec![KeyHint::new(&[Command::Enter], enter_label(focus))];
        match focus {
            Focus::Row(_) => key_hints.push(KeyHint::new(cells, "cell")),
            _ => key_hints.extend([
                KeyHint::new(&[Command::Up, Command::Down], "choose"),
                KeyHint::new(&[Command::Left, Command::Right], ""),
            ]),
        }
        if cx.answers.certificates.folder != Folder::Unset {
            key_hints.push(KeyHint::new(&[Command::Retry], "again"));
        }

        key_hints.extend([
            KeyHint::new(&[Command::Next, Command::Previous], ""),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "quit"),
        ]);
        key_hints
    }

    fn status_line(&self, cx: &Context) -> String {
        if shows_nodes(cx) {
            return found::status_line(&cx.answers.certificates.on_nodes);
        }
        if cx.answers.certificates.form.editing() {
            return "The folder with the files from your CA. Tab completes the name.".to_owned();
        }

        match &cx.answers.certificates.folder {
            Folder::Unset => status_without_folder(current_focus(cx)).to_owned(),
            Folder::Reading(_) => "Reading every file. Nothing is changed.".to_owned(),
            Folder::Failed(..) if current_focus(cx) == Focus::Folder => {
                "Press Enter to correct the name. Tab completes it.".to_owned()
            }
            Folder::Failed(_, error) => error.to_string(),
            Folder::Read(_, contents) => summarize_checks(contents),
        }
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        if shows_nodes(cx) {
            return found::handle_command(cx, command);
        }

        let items = focus_order(cx);
        let columns = folder_contents(cx).map_or(0, |contents| contents.columns.len());
        let focused = current_focus(cx);
        let state = &mut cx.answers.certificates;

        match command {
            Command::Back => return actions::back(cx),
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            Command::Retry => return read(cx),
            Command::Left if matches!(focused, Focus::Row(_)) => {
                state.column = state.column.saturating_sub(1);
            }
            Command::Right if matches!(focused, Focus::Row(_)) => {
                state.column = (state.column + 1).min(columns.saturating_sub(1));
            }
            Command::Up | Command::Left | Command::Previous => {
                state.focus_index = state.focus_index.saturating_sub(1);
            }
            Command::Down | Command::Right | Command::Next => {
                state.focus_index = (state.focus_index + 1).min(items.len().saturating_sub(1));
            }
            Command::Enter => return actions::enter(cx, focused),
            _ => {}
        }

        update_form_focus(cx);
        Vec::new()
    }

    fn select(&mut self, cx: &mut Context, index: usize) -> bool {
        if shows_nodes(cx) {
            return found::select(&mut cx.answers.certificates.on_nodes, index);
        }
        let index = index.min(focus_order(cx).len().saturating_sub(1));
        let was_selected = mouse::select(&mut cx.answers.certificates.focus_index, index);
        update_form_focus(cx);
        was_selected
    }

    fn enter_changes_machines(&self, cx: &Context) -> bool {
        if shows_nodes(cx) {
            return false;
        }
        matches!(current_focus(cx), Focus::Row(_) | Focus::Choice(Choice::Request))
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        if shows_nodes(cx) {
            return found::draw(cx, theme, parts.body, buf);
        }
        view::draw(cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, cx: &Context) -> String {
        if shows_nodes(cx) {
            return "Certificates and keys".to_owned();
        }
        view::title(cx)
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        if shows_nodes(cx) {
            return sidebar::paragraphs(writer, &found::WHY.map(str::to_owned));
        }
        sidebar::paragraphs(writer, &view::sidebar_lines(cx));
    }

    fn form<'a>(&self, cx: &'a mut Context) -> Option<&'a mut Form> {
        if shows_nodes(cx) {
            return None;
        }
        Some(&mut cx.answers.certificates.form)
    }

    fn letter_keys(&self, cx: &Context) -> LetterKeys {
        if shows_nodes(cx) {
            return LetterKeys::Command;
        }
        cx.answers.certificates.form.letter_keys()
    }

    fn on_old_edit(&mut self, cx: &mut Context, _: usize, _: &str) -> Vec<Effect> {
        read(cx)
    }

    fn on_paste(&mut self, cx: &mut Context, text: &str) -> Option<Vec<Effect>> {
        Some(actions::paste(cx, text))
    }
}
