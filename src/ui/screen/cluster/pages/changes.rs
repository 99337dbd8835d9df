//! The menu of changes to a running cluster.

use ratatui::buffer::Buffer;

use crate::{
    logic::steps::Operation,
    ui::screen::{
        cluster::{
            Effect, Live,
            edits::{self, EditKind},
            fixes::is_unmanaged,
            operations,
        },
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, FormView, Page, PageId, Question,
            sidebar,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
    },
};

#[derive(Debug, Default)]
pub struct Changes {
    focus: Focus<Control>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Control {
    Edit(EditKind),
    Backups,
    /// An index into [`operations::menu`], whose values change with the time and the selected node.
    Operation(usize),
    Continue,
}

impl Changes {
    fn selected_operation(&self, cx: &Context, live: &Live) -> Option<Operation> {
        let Control::Operation(index) = self.selected_entry(cx, live)? else { return None };
        operations::menu(cx).into_iter().nth(index)
    }
}

impl Form<Live> for Changes {
    type Id = Control;

    fn controls(&self, cx: &Context, _: &Live) -> Controls<Control> {
        let mut controls = Controls::new();
        if cx.capabilities.edit && !is_unmanaged(cx) {
            for kind in EditKind::ALL {
                controls = controls.entry(Control::Edit(kind), kind.title(), kind.description());
            }
        }
        if cx.capabilities.backups {
            controls = controls.entry(Control::Backups, "Back up", "or restore a backup");
        }

        for (index, operation) in operations::menu(cx).iter().enumerate() {
            let id = Control::Operation(index);
            let (title, description) = operations::label(operation);
            controls = controls.entry(id, title, description);
            if operation.replaced().is_some() && self.focus.get() == Some(id) {
                controls = controls.picker(cx.run.nodes.len(), cx.node);
            }
        }
        controls.button(Control::Continue, "Continue").back()
    }

    fn focus(&self) -> &Focus<Control> {
        &self.focus
    }

    fn activate(&mut self, cx: &mut Context, live: &mut Live, _: &Control) -> Vec<Effect> {
        match self.selected_entry(cx, live) {
            Some(Control::Edit(kind)) => edits::open(live, kind),
            Some(Control::Backups) => vec![Effect::Open(Destination::Page(PageId::Backups))],
            _ => self
                .selected_operation(cx, live)
                .map_or_else(Vec::new, |operation| operations::start(cx, live, operation)),
        }
    }
}

impl Page<Live> for Changes {
    fn question(&self, cx: &Context, _: &Live) -> Option<Question> {
        let question = Question::new("What do you want to change?");
        if is_unmanaged(cx) {
            return Some(question.detail("All other changes need a cluster that quorate manages."));
        }
        Some(question)
    }

    fn key_hints(&self, cx: &Context, live: &Live) -> Vec<KeyHint> {
        let (enter, arrows) = match self.selected_operation(cx, live) {
            Some(Operation::Replace(_)) => ("see the plan", "node"),
            Some(_) => ("see the plan", ""),
            None => ("continue", ""),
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

    fn status_line(&self, _: &Context, _: &Live) -> String {
        "Each change shows its plan first. Nothing changes until you confirm it.".to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, _: &mut Live, command: Command) -> Vec<Effect> {
        match command {
            Command::Back => vec![Effect::Open(Destination::Page(PageId::Cluster))],
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn on_open(&mut self, cx: &mut Context, live: &mut Live) -> Vec<Effect> {
        if let Some(entry) = self.selected_entry(cx, live) {
            self.focus.set(entry);
        }
        Vec::new()
    }

    fn draw(&self, cx: &Context, live: &Live, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        FormView::new(self, cx, live, theme)
            .list_panel(&mut RowWriter::new(parts.body, buf), "Changes");
    }

    fn draw_sidebar(&self, cx: &Context, live: &Live, _: &Theme, writer: &mut RowWriter<'_>) {
        if let Some(Control::Edit(kind)) = self.selected_entry(cx, live) {
            return sidebar::paragraphs(writer, &kind.why(cx));
        }
        writer.paragraph(match self.selected_operation(cx, live) {
            None => "Replication does not undo a wrong write or a deletion. A backup does.",
            Some(Operation::Apply) => {
                "The file says what the cluster should be: its members, their addresses, etcd's \
                 version and settings. The plan lists every difference."
            }
            Some(Operation::Replace(_)) => {
                "The new machine joins in the old member's place, and gets the data from the others."
            }
            Some(Operation::Defragment(_)) => {
                "Compaction discards old revisions, but the database keeps its size. \
                 Defragmentation returns the unused space to the disk."
            }
            Some(_) => "quorate stops one member at a time, and only while the others have a quorum.",
        });
    }
}
