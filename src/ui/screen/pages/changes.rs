//! The menu of changes to a running cluster.

use ratatui::buffer::Buffer;

use crate::{
    logic::steps::Operation,
    ui::screen::{
        Context, Destination, Effect, Exit, Page, PageId,
        edits::EditKind,
        input::{key_hints::KeyHint, keymap::Command, mouse},
        operations,
        widgets::{
            buttons, cluster_overview, layout::Parts, panel::Panel, row_writer::RowWriter, sidebar,
            theme::Theme,
        },
    },
};

#[derive(Debug, Default)]
pub struct Changes {
    choice: usize,
}

#[expect(clippy::large_enum_variant, reason = "a menu has a dozen entries")]
enum Entry {
    Edit(EditKind),
    Backups,
    Operation(Operation),
}

fn entries(cx: &Context) -> Vec<Entry> {
    let mut entries = Vec::new();
    if cx.capabilities.edit {
        entries.extend(EditKind::ALL.map(Entry::Edit));
    }
    if cx.capabilities.backups {
        entries.push(Entry::Backups);
    }
    entries.extend(operations::menu(cx).into_iter().map(Entry::Operation));
    entries
}

impl Entry {
    fn title_and_description(&self) -> (String, String) {
        let (title, description) = match self {
            Self::Edit(kind) => (kind.title().to_owned(), kind.description()),
            Self::Backups => ("Back up".to_owned(), "or restore a backup"),
            Self::Operation(operation) => operations::label(operation),
        };
        (title, description.to_owned())
    }

    fn choose(&self, cx: &mut Context) -> Vec<Effect> {
        match self {
            Self::Edit(kind) => vec![Effect::Open(Destination::Edit(*kind))],
            Self::Backups => vec![Effect::Open(Destination::Page(PageId::Backups))],
            Self::Operation(operation) => cx.start(operation.clone()),
        }
    }
}

crate::ui::screen::input::form::without_controls!(Changes);

impl Page for Changes {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let (enter, arrows) = match entries(cx).get(self.choice) {
            Some(Entry::Operation(Operation::Replace(_))) => ("see the plan", "node"),
            Some(Entry::Operation(_)) => ("see the plan", ""),
            _ => ("continue", ""),
        };
        vec![
            KeyHint::new(&[Command::Enter], enter),
            KeyHint::arrows_up_down("choose"),
            KeyHint::new(&[Command::Left, Command::Right], arrows),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "quit"),
        ]
    }

    fn status_line(&self, _: &Context) -> String {
        "Each change shows its plan first. Nothing changes until you say go.".to_owned()
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let entries = entries(cx);
        match command {
            Command::Up => self.choice = self.choice.saturating_sub(1),
            Command::Down => self.choice = (self.choice + 1).min(entries.len() - 1),
            Command::Left => cx.select_previous_node(),
            Command::Right => cx.select_next_node(),
            Command::Enter => {
                return entries.get(self.choice).map_or_else(Vec::new, |entry| entry.choose(cx));
            }
            Command::Back => return vec![Effect::Open(Destination::Page(PageId::Cluster))],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            _ => {}
        }
        Vec::new()
    }

    fn select(&mut self, _: &mut Context, index: usize) -> bool {
        mouse::select(&mut self.choice, index)
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        let mut writer = RowWriter::new(parts.body, buf);
        let entries: Vec<_> = entries(cx).iter().map(Entry::title_and_description).collect();
        let panel = Panel::new("Make changes").active(true);
        let mut list = panel.around(theme, &mut writer, entries.len());
        buttons::choices(cx, &mut list, theme, entries, self.choice);
        cluster_overview::draw(cx, theme, &mut writer);
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "The cluster file".to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        let lines = [
            "The file says what the cluster should be: its members, their addresses, etcd's version and \
             settings. These changes edit it, and keep your comments."
                .to_owned(),
            String::new(),
            "You can also edit it yourself. Then apply it here, or run".to_owned(),
            format!("  quorate up {}", cx.cluster_arg()),
            String::new(),
            "quorate changes one member at a time, and only while the others have a quorum.".to_owned(),
        ];
        sidebar::paragraphs(writer, &lines);
    }
}
