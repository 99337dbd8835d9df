//! Asks which machines the nodes' firewalls admit. The wizard skips it if no node has one.

mod view;

use itertools::Itertools;
use ratatui::buffer::Buffer;
use tui_input::InputRequest;

use crate::{
    cluster::{CLIENT_PORT, file::edit::list_items},
    ui::screen::{
        BottomPane, Choice, Context, Destination, DialogKind, Effect, Exit, KeyHint, Page,
        answers::{
            clients::{self, ADDRESSES_FIELD, THIS_COMPUTER_FIELD},
            etcd,
        },
        input::{
            keymap::Command,
            old_form::{Form, LetterKeys},
        },
        widgets::{draft, layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

/// The Clients page. Its state is in [`Context::answers`].
#[derive(Debug, Default)]
pub struct Clients;

/// Whether the selected row has options, which Left and Right switch between.
fn is_choosing(cx: &Context) -> bool {
    cx.answers.clients.form.focus == THIS_COMPUTER_FIELD && !clients::own_addresses(cx).is_empty()
}

/// Whether Enter starts editing the selected row. On an empty field, Enter moves on, and typing
/// starts the edit.
fn is_editable(form: &Form) -> bool {
    form.focus == ADDRESSES_FIELD && !form.text(ADDRESSES_FIELD).is_empty()
}

crate::ui::screen::input::form::without_controls!(Clients);

impl Page for Clients {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let form = &cx.answers.clients.form;
        if form.editing() {
            return vec![
                KeyHint::new(&[Command::Enter], "keep"),
                KeyHint::new(&[Command::Next], "next field"),
                KeyHint::new(&[Command::Back], "undo"),
            ];
        }

        let label = if is_editable(form) { "edit" } else { "next" };
        let mut key_hints = vec![
            KeyHint::new(&[Command::Enter], if form.on_button() { "continue" } else { label }),
            KeyHint::new(&[Command::Next], "field"),
            KeyHint::new(&[Command::Up, Command::Down, Command::Previous], ""),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "quit"),
        ];
        if is_choosing(cx) {
            key_hints.insert(1, KeyHint::new(&[Command::Left, Command::Right], "choose"));
        }
        key_hints
    }

    fn status_line(&self, cx: &Context) -> String {
        match cx.answers.clients.form.focus {
            ADDRESSES_FIELD => "Type or paste addresses, such as 10.0.5.7, 10.0.6.0/24.".to_owned(),
            THIS_COMPUTER_FIELD => {
                "etcdctl on this computer needs that. quorate can use SSH instead.".to_owned()
            }
            _ => etcd::describe_saving(cx),
        }
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let is_valid = clients::policy(cx).is_ok();
        let form = &mut cx.answers.clients.form;
        match command {
            Command::Left | Command::Right => {
                cx.answers.clients.admits_this_computer = command == Command::Right;
            }
            Command::Back => return vec![Effect::Open(Destination::Previous)],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            Command::Enter if form.on_button() && is_valid => {
                return vec![Effect::Open(Destination::Next)];
            }
            Command::Enter if form.on_button() => form.focus = ADDRESSES_FIELD,
            Command::Enter if is_editable(form) => form.begin(),
            Command::Enter => drop(form.move_focus(Command::Down)),
            _ => drop(form.move_focus(command)),
        }
        Vec::new()
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(cx, theme, RowWriter::new(parts.body, buf));
    }

    fn bottom_pane(&self, _: &Context) -> Option<BottomPane> {
        Some(draft::draw)
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "Firewalls".to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        let lines = [
            format!(
                "quorate opens etcd's ports between the members, and port {CLIENT_PORT} to the \
                 addresses on this page. A client still needs a certificate."
            ),
            String::new(),
            "Your own rules stay, and no firewall is turned on or off.".to_owned(),
            String::new(),
            "To admit more machines later, open the cluster, and choose Make changes.".to_owned(),
        ];
        sidebar::paragraphs(writer, &lines);
    }

    fn form<'a>(&self, cx: &'a mut Context) -> Option<&'a mut Form> {
        Some(&mut cx.answers.clients.form)
    }

    /// No address starts with a letter that is a command, so those keys keep working.
    fn letter_keys(&self, cx: &Context) -> LetterKeys {
        if cx.answers.clients.form.editing() { LetterKeys::Type } else { LetterKeys::Command }
    }

    fn begin_typing(&mut self, cx: &mut Context, request: InputRequest) -> bool {
        cx.answers.clients.form.focus == ADDRESSES_FIELD
            && cx.answers.clients.form.begin_with(request)
    }

    fn on_old_edit(&mut self, cx: &mut Context, _: usize, _: &str) -> Vec<Effect> {
        let is_valid = clients::policy(cx).is_ok();
        cx.answers.clients.form.focus =
            if is_valid { THIS_COMPUTER_FIELD } else { ADDRESSES_FIELD };
        Vec::new()
    }

    fn on_paste(&mut self, cx: &mut Context, text: &str) -> Option<Vec<Effect>> {
        let form = &mut cx.answers.clients.form;
        if form.editing() {
            return None;
        }

        let list = list_items(form.text(ADDRESSES_FIELD)).chain(list_items(text)).join(", ");
        form.set(ADDRESSES_FIELD, &list.replace(char::is_control, ""));
        Some(self.on_old_edit(cx, ADDRESSES_FIELD, ""))
    }

    fn on_answer(&mut self, cx: &mut Context, _: DialogKind, choice: Choice) -> Vec<Effect> {
        etcd::on_file_exists(cx, choice)
    }
}
