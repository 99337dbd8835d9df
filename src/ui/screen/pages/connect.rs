//! Connects an application: the choice, an optional name, and the result.

mod offer;
pub(crate) mod view;

use ratatui::buffer::Buffer;
use tui_input::InputRequest;

use self::offer::Offer;
use crate::{
    logic::{
        connect::{Client, Connection, outcome::Outcome, profile::Api},
        findings::FixKind,
        spec::Application,
    },
    ui::screen::{
        Context, Destination, Effect, Exit, Job, JobError, Overlay, Page, PageId, applications,
        fixes,
        input::{
            key_hints::KeyHint, keymap::Command, mouse, old_form::LetterKeys, questions::Questions,
        },
        kubernetes,
        widgets::{layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

#[derive(Debug, Default)]
pub struct Connect {
    /// The applications that are already connected, which means that their files were written.
    connections: Vec<Connection>,
    /// Index into [`Connect::clients`].
    choice: usize,
    /// The page has been opened before. Only the first visit preselects the application that the
    /// cluster is meant for.
    was_open: bool,
    /// A finding advised new files for an application when the page was opened.
    is_repair: bool,
    /// The open form that asks for a name, to connect another application of the selected kind.
    naming: Option<Questions>,
    /// The client that the front end is connecting.
    busy_with: Option<Client>,
    /// The last client, and its result.
    result: Option<(Client, Result<Box<Outcome>, JobError>)>,
}

impl Connect {
    /// The rows of the list: each kind of application, followed by its named instances.
    fn clients(&self) -> Vec<Client> {
        let connected = self.connections.iter().map(|connection| connection.client.clone());
        let mut clients: Vec<_> = Application::all().map(Client::from).chain(connected).collect();
        clients.sort();
        clients.dedup();
        clients
    }

    fn selected(&self) -> Client {
        self.clients()
            .into_iter()
            .nth(self.choice)
            .unwrap_or_else(|| Application::Kubernetes.into())
    }

    /// The change that the selected application may need first.
    fn offer(&self, cx: &Context) -> Option<Offer> {
        let application = match &self.result {
            Some((client, _)) if cx.overlay == Some(Overlay::Connection) => client.kind,
            _ => self.selected().kind,
        };
        Offer::find(cx, application)
    }

    fn select(&mut self, client: &Client) {
        self.choice = self.clients().iter().position(|row| row == client).unwrap_or_default();
    }

    fn connection(&self, client: &Client) -> Option<&Connection> {
        self.connections.iter().find(|connection| connection.client == *client)
    }

    /// The client of the selected kind that has the typed name. The error is a sentence.
    fn named_client(&self, naming: &Questions) -> Result<Client, String> {
        let name = naming.answer(0).parse().map_err(|error| format!("The name {error}."))?;
        Ok(Client { kind: self.selected().kind, name: Some(name) })
    }

    fn start(&mut self, client: Client) -> Vec<Effect> {
        self.naming = None;
        self.busy_with = Some(client.clone());
        vec![Effect::Job(Job::Connect(client))]
    }

    pub(crate) fn on_listed(
        &mut self,
        cx: &mut Context,
        result: Result<Vec<Connection>, JobError>,
    ) {
        let selected = self.selected();
        match result {
            Ok(connections) => self.connections = connections,
            Err(error) => cx.notice = Some(format!("Cannot read {error}.")),
        }
        self.select(&self.most_urgent(cx).unwrap_or(selected));
    }

    /// In a repair, the client whose files are wrong, or else expire first.
    fn most_urgent(&self, cx: &Context) -> Option<Client> {
        if !self.is_repair {
            return None;
        }
        if let Some(wrong) =
            applications::statuses(cx).iter().find(|status| status.problem.is_some())
        {
            return Some(wrong.client.clone());
        }

        let expiring =
            self.connections.iter().filter(|connection| connection.expires_unix.is_some());
        let first = expiring.min_by_key(|connection| connection.expires_unix)?;
        Some(first.client.clone())
    }

    pub(crate) fn on_connected(
        &mut self,
        cx: &mut Context,
        result: Result<Box<Outcome>, JobError>,
    ) {
        let Some(client) = self.busy_with.take() else { return };
        if let Ok(outcome) = &result {
            self.connections.retain(|connection| connection.client != client);
            self.connections.push(outcome.connection.clone());
            self.select(&client);
        }
        self.result = Some((client, result));
        cx.open_overlay(Overlay::Connection);
        cx.notice = None;
    }

    /// The status line below the result.
    pub(crate) fn result_line(&self, cx: &Context) -> String {
        let command = self.result.as_ref().map(|(client, _)| client.command(&cx.cluster_arg()));
        format!("The same as a command: {}", command.unwrap_or_default())
    }
}

crate::ui::screen::input::form::without_controls!(Connect);

impl Page for Connect {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let mut key_hints = match (&self.busy_with, &self.naming) {
            (Some(_), _) => return vec![KeyHint::new(&[Command::Quit], "quit")],
            (_, Some(naming)) => return naming.key_hints("connect"),
            _ => vec![
                KeyHint::new(&[Command::Enter], "connect"),
                KeyHint::arrows_up_down("choose"),
                KeyHint::new(&[Command::Right], "add another"),
                KeyHint::new(&[Command::Why], "why"),
                KeyHint::new(&[Command::Back], "back"),
                KeyHint::new(&[Command::Quit], "quit"),
            ],
        };
        if let Some(offer) = self.offer(cx) {
            key_hints.insert(1, KeyHint::new(&[Command::Add], offer.label));
        }
        key_hints
    }

    fn status_line(&self, cx: &Context) -> String {
        if let Some(client) = &self.busy_with {
            return format!("Testing the connection of {client} to every member.");
        }

        let client = self.selected();
        if let Some(naming) = &self.naming {
            return match self.named_client(naming) {
                Err(error) if !naming.answer(0).is_empty() => error,
                _ => format!(
                    "A name, such as billing, gives another {} its own certificate.",
                    client.kind
                ),
            };
        }

        if client.kind.uses_kubeadm()
            && let Some(version) = kubernetes::refused(cx)
        {
            format!("kubeadm refuses etcd {version}; w shows why.")
        } else if self.connection(&client).is_some() {
            "Enter tests and updates its files, and renews a certificate that is due.".to_owned()
        } else if client.api() == Api::Metrics && offer::has_metrics_port(cx) {
            format!("Enter writes the settings for {client}. No member changes.")
        } else {
            format!("Enter writes a certificate and settings for {client}. No member changes.")
        }
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        match (command, &self.naming) {
            (Command::Quit | Command::Interrupt, _) => return vec![Effect::Exit(Exit::Quit)],
            (Command::Enter, Some(naming)) => match self.named_client(naming) {
                Ok(client) => return self.start(client),
                Err(message) => cx.notice = Some(message),
            },
            (Command::Back, Some(_)) => self.naming = None,
            (Command::Enter, None) => return self.start(self.selected()),
            // The repair may have another step, such as dropping the old CA.
            (Command::Back, None) if self.is_repair && self.result.is_some() => {
                return vec![Effect::Exit(Exit::Check)];
            }
            (Command::Back, None) => return vec![Effect::Open(Destination::Page(PageId::Cluster))],
            (Command::Add, None) => {
                let edit = self.offer(cx).map(|offer| Destination::Edit(offer.edit));
                return edit.map(Effect::Open).into_iter().collect();
            }
            (Command::Up, None) => self.choice = self.choice.saturating_sub(1),
            (Command::Down, None) => self.choice = (self.choice + 1).min(self.clients().len() - 1),
            (Command::Right, None) => self.naming = Some(Questions::new([("Name", "")])),
            _ => {}
        }
        Vec::new()
    }

    fn select(&mut self, _: &mut Context, index: usize) -> bool {
        self.naming.is_none() && self.busy_with.is_none() && mouse::select(&mut self.choice, index)
    }

    fn enter_changes_machines(&self, _: &Context) -> bool {
        true
    }

    fn on_open(&mut self, cx: &mut Context) -> Vec<Effect> {
        if !self.was_open
            && let Some(application) = cx.used_for
        {
            self.select(&application.into());
        }
        self.was_open = true;

        self.is_repair = fixes::find(cx, FixKind::Connect).is_some();
        if let Some(client) = self.most_urgent(cx) {
            self.select(&client);
        }

        let mut effects = vec![Effect::Job(Job::ListConnections)];
        if cx.capabilities.edit {
            effects.push(Effect::Job(Job::ReadFirewalls));
        }
        effects
    }

    fn letter_keys(&self, _: &Context) -> LetterKeys {
        if self.naming.is_some() { LetterKeys::Type } else { LetterKeys::Command }
    }

    fn type_in(&mut self, _: &mut Context, request: InputRequest) {
        if let Some(naming) = &mut self.naming {
            naming.type_in(request);
        }
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "Client certificates".to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        let client = self.selected();
        let mut lines =
            if client.kind.uses_kubeadm() { kubernetes::refusal(cx.version()) } else { Vec::new() };
        lines.extend([
            "etcd serves only clients with a certificate from its CA. Each application gets its own, so none \
             has a member's key.".to_owned(),
            String::new(),
            "quorate tests the certificate on every member before it writes a file. `quorate status` warns 30 \
             days before it expires.".to_owned(),
            String::new(),
            "The command can also choose the folder, the paths and the validity:".to_owned(),
            format!("  {}", client.command(&cx.cluster_arg())),
        ]);
        sidebar::paragraphs(writer, &lines);
    }
}
