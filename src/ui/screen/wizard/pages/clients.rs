//! Asks which machines the nodes' firewalls admit. The wizard skips it if no node has one.

mod view;

use itertools::Itertools;
use ratatui::buffer::Buffer;

use crate::{
    cluster::{CLIENT_PORT, file::edit::list_items},
    ui::screen::{
        frame::{Context, Controls, Destination, Exit, Focus, Form, Page, Question, sidebar},
        kit::{Command, Field, KeyHint, Parts, RowWriter, Theme},
        wizard::{Answers, Effect, answers::clients, save},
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

impl Form<Answers> for Clients {
    type Id = Item;

    fn controls(&self, _: &Context, answers: &Answers) -> Controls<Item> {
        let mut controls = Controls::new().field(Item::Addresses);
        if !clients::own_addresses(answers).is_empty() {
            let labels = ["No", "Yes"].map(str::to_owned).into();
            let current = answers.clients.admits_this_computer.into();
            controls = controls.options(Item::ThisComputer, labels, current);
        }
        controls.button(Item::Continue, "Continue").help().back()
    }

    fn focus(&self) -> &Focus<Item> {
        &self.focus
    }

    fn field<'a>(
        &'a mut self,
        _: &'a mut Context,
        answers: &'a mut Answers,
        item: &Item,
    ) -> Option<&'a mut Field> {
        (*item == Item::Addresses).then_some(&mut answers.clients.addresses)
    }

    fn commit(
        &mut self,
        _: &mut Context,
        answers: &mut Answers,
        _: &Item,
    ) -> Result<Vec<Effect>, String> {
        clients::policy(answers).map(|_| Vec::new())
    }

    fn on_option(
        &mut self,
        _: &mut Context,
        answers: &mut Answers,
        _: &Item,
        index: usize,
    ) -> Vec<Effect> {
        answers.clients.admits_this_computer = index == 1;
        Vec::new()
    }

    fn activate(&mut self, _: &mut Context, _: &mut Answers, _: &Item) -> Vec<Effect> {
        vec![Effect::Open(Destination::Next)]
    }
}

impl Page<Answers> for Clients {
    fn question(&self, _: &Context, answers: &Answers) -> Option<Question> {
        Some(Question::new(format!("Which machines run {}?", clients::application(answers))))
    }

    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let focused = self.focused(cx, answers);
        let has_next =
            focused == Some(Item::Addresses) && !clients::own_addresses(answers).is_empty();
        let sideways = if focused == Some(Item::Addresses) { "" } else { "choose" };
        vec![
            KeyHint::new(&[Command::Enter], if has_next { "next" } else { "continue" }),
            KeyHint::new(&[Command::Left, Command::Right], sideways),
            KeyHint::arrows_up_down("field"),
            KeyHint::new(&[Command::Back], "back"),
        ]
    }

    fn status_line(&self, cx: &Context, answers: &Answers) -> String {
        let hint = match self.focused(cx, answers) {
            _ if answers.certificates.on_nodes.is_fetching => {
                return save::describe_saving(answers);
            }
            Some(Item::Continue) => return save::describe_saving(answers),
            Some(Item::ThisComputer) => {
                "etcdctl on this computer needs that. quorate can use SSH instead."
            }
            Some(Item::Addresses) | None => {
                "Type or paste addresses, such as 10.0.5.7, 10.0.6.0/24."
            }
        };
        hint.to_owned()
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        _: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Back => {
                self.focus.reset();
                vec![Effect::Open(Destination::Previous)]
            }
            Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn draw(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        parts: &Parts,
        buf: &mut Buffer,
    ) {
        view::draw(self, cx, answers, theme, RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(&self, _: &Context, _: &Answers, _: &Theme, writer: &mut RowWriter<'_>) {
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
    fn on_paste(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        text: &str,
    ) -> Option<Vec<Effect>> {
        if self.focused(cx, answers) == Some(Item::Addresses) || !Field::takes_paste(text) {
            return None;
        }
        let field = &mut answers.clients.addresses;
        let list = list_items(field.text()).chain(list_items(text)).join(", ");
        field.set(&list.replace(char::is_control, ""));

        if let Err(message) = clients::policy(answers) {
            answers.clients.addresses.error = Some(message);
            self.focus.set(Item::Addresses);
        }
        Some(Vec::new())
    }
}
