//! Shown between two runs if the cluster file or its certificates can no longer be read.

use ratatui::buffer::Buffer;

use crate::screen::{
    Context, Effect, Exit, Page, StepStatus,
    input::{key_hints::KeyHint, keymap::Command},
    widgets::{
        layout::Parts,
        panel::{Emphasis, Panel},
        row_writer::RowWriter,
        sidebar,
        theme::Theme,
    },
};

#[derive(Debug, Default)]
pub struct Unreadable {
    /// Names the file and its problem.
    pub error: String,
}

impl Page for Unreadable {
    fn key_hints(&self, _: &Context) -> Vec<KeyHint> {
        vec![KeyHint::new(&[Command::Enter], "read again"), KeyHint::new(&[Command::Quit], "quit")]
    }

    fn status_line(&self, _: &Context) -> String {
        "Correct the file, then press Enter.".to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, command: Command) -> Vec<Effect> {
        vec![Effect::Exit(if command == Command::Enter { Exit::Rerun } else { Exit::Quit })]
    }

    fn draw(&self, _: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        let mut writer = RowWriter::new(parts.body, buf);
        let panel = Panel::new("A file has changed, and cannot be used").emphasis(Emphasis::Failed);
        let mut writer = panel.fill(theme, &mut writer, 0);
        writer.message(theme.error(), &self.error);
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "Why now?".to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &Theme, writer: &mut RowWriter<'_>, skip: usize) {
        let text =
            "quorate reads the cluster file and the certificates again for every plan and check.";
        sidebar::paragraphs(writer, &[text.to_owned()], skip);
    }

    fn breadcrumbs(&self, _: &Context) -> Vec<(StepStatus, &'static str)> {
        Vec::new()
    }
}
