//! The menu of changes to a running cluster.

use ratatui::{buffer::Buffer, text::Span};

use crate::{
    screen::{
        Context, Destination, Effect, Exit, Page, PageId,
        input::{key_hints::KeyHint, keymap::Command},
        widgets::{buttons::choice, layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
    steps::reconcile::operation::{APPLY, OPERATIONS, Operation},
};

const DESCRIPTION_COLUMN: usize = 28;

#[derive(Debug, Default)]
pub struct Changes {
    choice: usize,
}

fn title(cx: &Context, operation: &Operation) -> String {
    let node = cx.selected().filter(|_| operation.per_node);
    node.map_or_else(
        || operation.title.to_owned(),
        |node| format!("{} {}", operation.title, node.plan.name),
    )
}

impl Page for Changes {
    fn key_hints(&self, _: &Context) -> Vec<KeyHint> {
        vec![
            KeyHint::new(&[Command::Enter], "see the plan"),
            KeyHint::arrows_up_down("choose"),
            KeyHint::new(&[Command::Left, Command::Right], "node"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "quit"),
        ]
    }

    fn status_line(&self, _: &Context) -> String {
        "Each of these shows its plan first. Nothing changes until you say go.".to_owned()
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        match command {
            Command::Up => self.choice = self.choice.saturating_sub(1),
            Command::Down => self.choice = (self.choice + 1).min(OPERATIONS.len() - 1),
            Command::Left => cx.select_previous_node(),
            Command::Right => cx.select_next_node(),
            Command::Enter => {
                let operation = OPERATIONS.get(self.choice).copied().unwrap_or(&APPLY);
                return vec![Effect::Exit(Exit::Operate { operation, node: cx.node })];
            }
            Command::Back => return vec![Effect::Open(Destination::Page(PageId::Cluster))],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            _ => {}
        }
        Vec::new()
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        let mut writer = RowWriter::new(parts.body, buf);
        writer.blank();
        writer.line(Span::styled("   Make changes", theme.strong));
        writer.blank();
        for (index, operation) in OPERATIONS.iter().enumerate() {
            let entry = (title(cx, operation), operation.description.into());
            choice(&mut writer, theme, index == self.choice, entry, DESCRIPTION_COLUMN);
        }
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "The cluster file".to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>, skip: usize) {
        let lines = [
            "The file says what the cluster should be: its members, their addresses, etcd's version and \
             settings. Edit it, then apply it here, or run"
                .to_owned(),
            format!("  quorate up {}", cx.cluster_arg()),
            String::new(),
            "quorate changes one member at a time, and only while the others have a quorum.".to_owned(),
        ];
        sidebar::paragraphs(writer, &lines, skip);
    }
}
