//! Connects an application: the choice, an optional name, and the result.

mod offer;
pub(crate) mod view;

use ratatui::buffer::Buffer;

use self::offer::Offer;
use crate::{
    cluster::application::Application,
    logic::{
        connect::{
            Client, ClientKey, Connection, outcome::Outcome, profile::Api,
            settings::split_at_commands,
        },
        findings::{FixKind, ManualStep},
    },
    ui::screen::{
        cluster::{ClusterDialog, ClusterJob, Effect, Live, edits, fixes, live::applications},
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, JobError, Overlay, Page, PageId,
            Question, sidebar,
        },
        kit::{Command, Field, KeyHint, Parts, RowWriter, Theme, text},
        run::kubernetes,
    },
};

#[derive(Debug, Default)]
pub struct Connect {
    /// The applications that are already connected, which means that their files were written.
    connections: Vec<Connection>,
    focus: Focus<Control>,
    /// A finding advised new files for an application when the page was opened.
    is_repair: bool,
    /// The page asks for the name of an application.
    naming: Option<Naming>,
    name: Field,
    /// The client whose key the front end is looking for, before the user confirms.
    previewed: Option<Client>,
    /// The client that the front end is connecting.
    busy_with: Option<Client>,
    /// The last client, and its result.
    result: Option<(Client, Result<Box<Outcome>, JobError>)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Control {
    Client(Client),
    /// The last entry of the list, for an application that has no kind of its own.
    Other,
    Name,
    Connect,
    AddAnother,
}

const OTHER_TITLE: &str = "Other";

/// What the user is naming.
#[derive(Clone, Copy, Debug)]
enum Naming {
    /// A further application of this kind.
    Another(Application),
    /// The application of [`Control::Other`]. It gets the files of etcdctl.
    Other,
}

impl Naming {
    fn kind(self) -> Application {
        match self {
            Self::Another(kind) => kind,
            Self::Other => Application::Etcdctl,
        }
    }

    /// The entry of the list that has led here.
    fn entry(self) -> Control {
        match self {
            Self::Another(kind) => Control::Client(kind.into()),
            Self::Other => Control::Other,
        }
    }
}

/// The client whose files are wrong, or else expire first.
fn most_urgent(live: &Live) -> Option<Client> {
    let statuses = applications::statuses(live);
    let wrong = statuses.iter().find(|status| status.problem.is_some());
    let expiring = statuses.iter().filter(|status| status.expires_unix.is_some());
    Some(wrong.or_else(|| expiring.min_by_key(|status| status.expires_unix))?.client.clone())
}

fn needs_key(cx: &Context, client: &Client) -> bool {
    client.api() != Api::Metrics || !offer::has_metrics_port(cx)
}

impl Connect {
    /// The rows of the list: each kind of application, followed by its named instances.
    fn clients(&self, live: &Live) -> Vec<Client> {
        let connected = self.connections.iter().map(|connection| &connection.client);
        let checked = applications::statuses(live).iter().map(|status| &status.client);
        let tried = self.busy_with.iter().chain(self.result.iter().map(|(client, _)| client));
        let named = connected.chain(checked).chain(tried).cloned();

        let mut clients: Vec<_> = Application::all().map(Client::from).chain(named).collect();
        clients.sort();
        clients.dedup();
        clients
    }

    /// The selected client, or the kind that is being named.
    fn selected(&self, cx: &Context, live: &Live) -> Option<Client> {
        match self.selected_entry(cx, live) {
            Some(Control::Client(client)) => Some(client),
            Some(Control::Other) => Some(Naming::Other.kind().into()),
            _ => self.naming.map(|naming| naming.kind().into()),
        }
    }

    /// Whether the entry for any other application is selected, or is being named.
    fn is_on_other(&self, cx: &Context, live: &Live) -> bool {
        self.naming.map(Naming::entry).or_else(|| self.selected_entry(cx, live))
            == Some(Control::Other)
    }

    /// The change that the selected application may need first.
    fn offer(&self, cx: &Context, live: &Live) -> Option<Offer> {
        let application = match &self.result {
            Some((client, _)) if cx.overlay == Some(Overlay::Connection) => client.kind,
            _ => self.selected(cx, live)?.kind,
        };
        Offer::find(cx, live, application)
    }

    fn connection(&self, client: &Client) -> Option<&Connection> {
        self.connections.iter().find(|connection| connection.client == *client)
    }

    fn list(&self, cx: &Context, live: &Live) -> Controls<Control> {
        let mut controls = Controls::new();
        for client in self.clients(live) {
            let title = client.to_string();
            controls = controls.entry(Control::Client(client), title, "");
        }
        controls = controls.entry(Control::Other, OTHER_TITLE, "");

        // A repair can open the page before the check has named its application.
        if self.is_repair && !applications::are_checked(live) && self.focus.get().is_none() {
            controls = controls.stepwise();
        }
        let urgent = if self.is_repair { most_urgent(live) } else { None };
        match urgent.or(cx.inputs.used_for.map(Client::from)) {
            Some(client) => controls.initial(Control::Client(client)),
            None => controls,
        }
    }

    pub(crate) fn on_listed(
        &mut self,
        cx: &mut Context,
        result: Result<Vec<Connection>, JobError>,
    ) {
        match result {
            Ok(connections) => self.connections = connections,
            Err(error) => cx.notice = Some(format!("Cannot read {error}.")),
        }
    }

    /// Asks for confirmation, unless connecting is certain to fail.
    pub(crate) fn on_previewed(
        &mut self,
        cx: &mut Context,
        key: Result<ClientKey, JobError>,
    ) -> Vec<Effect> {
        let Some(client) = self.previewed.take().filter(|_| cx.page == PageId::Connect) else {
            return Vec::new();
        };
        match key {
            Ok(key) => vec![Effect::Ask(ClusterDialog::Connect { client, key })],
            Err(error) => {
                self.result = Some((client, Err(error)));
                cx.open_overlay(Overlay::Connection);
                Vec::new()
            }
        }
    }

    /// The user has agreed to connect `client`.
    pub(crate) fn on_confirmed(&mut self, client: Client, key: ClientKey) -> Vec<Effect> {
        if self.naming.take().is_some() {
            self.name = Field::default();
        }
        self.focus.set(Control::Client(client.clone()));
        self.busy_with = Some(client.clone());
        vec![Effect::Job(ClusterJob::Connect(client, key))]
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
        }
        self.result = Some((client, result));
        cx.open_overlay(Overlay::Connection);
        cx.notice = None;
    }

    /// The last result's commands, after the sentence that says where to run them.
    fn commands(&self) -> Option<(&str, String)> {
        let (_, Ok(outcome)) = self.result.as_ref()? else { return None };
        let (before, commands, _) = split_at_commands(&outcome.instructions)?;
        Some((before.lines().last()?, commands))
    }

    pub(crate) fn rows_on_exit(&self, width: usize) -> Vec<String> {
        let Some((sentence, line)) = self.commands() else { return Vec::new() };
        [text::wrap(sentence, width, "", ""), ManualStep::command_rows(&line, width)].concat()
    }

    /// The status line below the result.
    pub(crate) fn result_line(&self, cx: &Context) -> String {
        let command = self.result.as_ref().map(|(client, _)| client.command(&cx.cluster_arg()));
        format!("The same as a command: {}", command.unwrap_or_default())
    }
}

impl Form<Live> for Connect {
    type Id = Control;

    fn controls(&self, cx: &Context, live: &Live) -> Controls<Control> {
        if self.naming.is_some() {
            return Controls::new()
                .field(Control::Name)
                .button(Control::Connect, "Connect")
                .help()
                .back();
        }

        self.list(cx, live)
            .button(Control::Connect, "Connect")
            .button(Control::AddAnother, "Add another")
            .back()
    }

    fn focus(&self) -> &Focus<Control> {
        &self.focus
    }

    fn field<'a>(
        &'a mut self,
        _: &'a mut Context,
        _: &'a mut Live,
        _: &Control,
    ) -> Option<&'a mut Field> {
        Some(&mut self.name)
    }

    fn activate(&mut self, cx: &mut Context, live: &mut Live, id: &Control) -> Vec<Effect> {
        let is_idle = self.busy_with.is_none() && self.previewed.is_none();
        let Some(mut client) = self.selected(cx, live).filter(|_| is_idle) else {
            return Vec::new();
        };
        let is_other = self.is_on_other(cx, live);
        if self.naming.is_none() && (is_other || *id == Control::AddAnother) {
            self.naming = Some(if is_other { Naming::Other } else { Naming::Another(client.kind) });
            self.focus.set(Control::Name);
            return Vec::new();
        }

        if self.naming.is_some() {
            match self.name.text().parse() {
                Ok(name) => client.name = Some(name),
                Err(error) => {
                    self.name.error = Some(format!("The name {error}."));
                    self.focus.set(Control::Name);
                    return Vec::new();
                }
            }
        }
        self.previewed = Some(client.clone());
        vec![Effect::Job(ClusterJob::PreviewConnection(client))]
    }
}

impl Page<Live> for Connect {
    fn question(&self, _: &Context, _: &Live) -> Option<Question> {
        Some(match self.naming {
            Some(Naming::Another(kind)) => {
                Question::new(format!("What do you call the other {kind}?"))
            }
            Some(Naming::Other) => Question::new("What do you call the application?"),
            None => Question::new("Which application do you want to connect?"),
        })
    }

    fn key_hints(&self, cx: &Context, live: &Live) -> Vec<KeyHint> {
        let quit = KeyHint::new(&[Command::Quit], "quit");
        if self.busy_with.is_some() {
            return vec![quit];
        }

        let enter = if self.focused(cx, live) == Some(Control::AddAnother) {
            "add another"
        } else {
            "connect"
        };
        let mut key_hints = vec![KeyHint::new(&[Command::Enter], enter)];
        if cx.overlay == Some(Overlay::Connection) && self.commands().is_some() {
            key_hints.push(KeyHint::copy());
        }
        if self.naming.is_none() {
            key_hints.extend(
                self.offer(cx, live).map(|offer| KeyHint::new(&[Command::Add], offer.label)),
            );
            key_hints.push(KeyHint::arrows_up_down("choose"));
            key_hints.push(KeyHint::new(&[Command::Next], "buttons"));
        }
        key_hints.extend([
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Back], "back"),
            quit,
        ]);
        key_hints
    }

    fn status_line(&self, cx: &Context, live: &Live) -> String {
        if let Some(client) = &self.busy_with {
            return format!("Testing the connection of {client} to every member.");
        }
        let Some(client) = self.selected(cx, live) else { return String::new() };

        if self.is_on_other(cx, live) {
            "A name, such as milvus, gives the application its own certificate.".to_owned()
        } else if self.naming.is_some() || self.focused(cx, live) == Some(Control::AddAnother) {
            format!("A name, such as billing, gives another {} its own certificate.", client.kind)
        } else if client.kind.uses_kubeadm()
            && let Some(version) = kubernetes::refused(cx)
        {
            format!("kubeadm refuses etcd {version}; w shows why.")
        } else if self.connection(&client).is_some() {
            "quorate tests and updates its files, and renews a certificate that is due.".to_owned()
        } else if needs_key(cx, &client) {
            format!("{client} gets a certificate and settings, once you confirm.")
        } else {
            format!("{client} gets its settings, once you confirm.")
        }
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        live: &mut Live,
        command: Command,
    ) -> Vec<Effect> {
        match (command, self.naming) {
            (Command::Quit | Command::Interrupt, _) => vec![Effect::Exit(Exit::Quit)],
            (Command::Back, Some(naming)) => {
                self.naming = None;
                self.focus.set(naming.entry());
                Vec::new()
            }
            // The repair may have another step, such as dropping the old CA.
            (Command::Back, None) if self.is_repair && self.result.is_some() => {
                vec![Effect::Exit(Exit::Check)]
            }
            (Command::Back, None) => vec![Effect::Open(Destination::Page(PageId::Cluster))],
            (Command::TypeCommand, _) => {
                self.commands().map_or_else(Vec::new, |(_, line)| vec![Effect::Copy(line)])
            }
            (Command::Add, None) => {
                let edit = self.offer(cx, live).map(|offer| offer.edit);
                edit.map_or_else(Vec::new, |kind| edits::open(live, kind))
            }
            _ => Vec::new(),
        }
    }

    fn on_open(&mut self, cx: &mut Context, live: &mut Live) -> Vec<Effect> {
        self.is_repair = fixes::find(cx, live, FixKind::Connect).is_some();
        if self.is_repair {
            self.focus.reset();
        } else if self.is_on_other(cx, live) {
            self.focus.set(Control::Other);
        } else if let Some(client) = self.selected(cx, live) {
            self.focus.set(Control::Client(client));
        }

        let mut effects = vec![Effect::Job(ClusterJob::ListConnections)];
        if cx.capabilities.edit {
            effects.push(Effect::Job(ClusterJob::ReadFirewalls));
        }
        effects
    }

    fn draw(&self, cx: &Context, live: &Live, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, live, theme, RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(&self, cx: &Context, live: &Live, _: &Theme, writer: &mut RowWriter<'_>) {
        let Some(client) = self.selected(cx, live) else { return };
        let name = if self.is_on_other(cx, live) { " --name NAME" } else { "" };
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
            format!("  {}{name}", client.command(&cx.cluster_arg())),
        ]);
        sidebar::paragraphs(writer, &lines);
    }
}
