//! Asks which machines the nodes' firewalls admit. The wizard skips it if no node has one.

mod view;

use itertools::Itertools;
use ratatui::buffer::Buffer;

use crate::{
    cluster::{CLIENT_PORT, file::edit::list_items},
    ui::screen::{
        frame::{
            Context, Destination, DialogKind, Effect, Exit, Form, Page, Question,
            dialog::choice::Choice,
            form::{controls::Controls, focus::Focus},
            sidebar,
        },
        kit::{
            field::Field, key_hint::KeyHint, keymap::Command, layout::Parts, row_writer::RowWriter,
            theme::Theme,
        },
        wizard::answers::{clients, etcd},
    },
};

#[derive(Debug, Default)]
pub struct Clients {
    focus: Focus<Item>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Item {
    Addresses,
    ThisComputer,
    Continue,
}

impl Form for Clients {
    type Id = Item;

    fn controls(&self, cx: &Context) -> Controls<Item> {
        let mut controls = Controls::new().field(Item::Addresses);
        if !clients::own_addresses(cx).is_empty() {
            let labels = ["No", "Yes"].map(str::to_owned).into();
            let current = cx.answers.clients.admits_this_computer.into();
            controls = controls.options(Item::ThisComputer, labels, current);
        }
        controls.button(Item::Continue, "Continue").help().back()
    }

    fn focus(&self) -> &Focus<Item> {
        &self.focus
    }

    fn field<'a>(&'a mut self, cx: &'a mut Context, item: &Item) -> Option<&'a mut Field> {
        (*item == Item::Addresses).then_some(&mut cx.answers.clients.addresses)
    }

    fn commit(&mut self, cx: &mut Context, _: &Item) -> Result<Vec<Effect>, String> {
        clients::policy(cx).map(|_| Vec::new())
    }

    fn on_option(&mut self, cx: &mut Context, _: &Item, index: usize) -> Vec<Effect> {
        cx.answers.clients.admits_this_computer = index == 1;
        Vec::new()
    }

    fn activate(&mut self, _: &mut Context, _: &Item) -> Vec<Effect> {
        vec![Effect::Open(Destination::Next)]
    }
}

impl Page for Clients {
    fn question(&self, cx: &Context) -> Option<Question> {
        Some(Question::new(format!("Which machines run {}?", clients::application(cx))))
    }

    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let focused = self.focused(cx);
        let has_next = focused == Some(Item::Addresses) && !clients::own_addresses(cx).is_empty();
        let sideways = if focused == Some(Item::Addresses) { "" } else { "choose" };
        vec![
            KeyHint::new(&[Command::Enter], if has_next { "next" } else { "continue" }),
            KeyHint::new(&[Command::Left, Command::Right], sideways),
            KeyHint::arrows_up_down("field"),
            KeyHint::new(&[Command::Back], "back"),
        ]
    }

    fn status_line(&self, cx: &Context) -> String {
        let hint = match self.focused(cx) {
            _ if cx.answers.certificates.on_nodes.is_fetching => return etcd::describe_saving(cx),
            Some(Item::Continue) => return etcd::describe_saving(cx),
            Some(Item::ThisComputer) => {
                "etcdctl on this computer needs that. quorate can use SSH instead."
            }
            Some(Item::Addresses) | None => {
                "Type or paste addresses, such as 10.0.5.7, 10.0.6.0/24."
            }
        };
        hint.to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, command: Command) -> Vec<Effect> {
        match command {
            Command::Back => {
                self.focus.reset();
                vec![Effect::Open(Destination::Previous)]
            }
            Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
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

    /// A second line of addresses arrives below the field, and adds to the first.
    fn on_paste(&mut self, cx: &mut Context, text: &str) -> Option<Vec<Effect>> {
        if self.focused(cx) == Some(Item::Addresses) {
            return None;
        }
        let field = &mut cx.answers.clients.addresses;
        let list = list_items(field.text()).chain(list_items(text)).join(", ");
        field.set(&list.replace(char::is_control, ""));

        if let Err(message) = clients::policy(cx) {
            cx.answers.clients.addresses.error = Some(message);
            self.focus.set(Item::Addresses);
        }
        Some(Vec::new())
    }

    fn on_answer(&mut self, cx: &mut Context, _: DialogKind, choice: Choice) -> Vec<Effect> {
        etcd::on_file_exists(cx, choice)
    }
}
