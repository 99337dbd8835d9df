//! Shown between two runs if the cluster file or its certificates can no longer be read.

use ratatui::buffer::Buffer;

use crate::ui::screen::{
    frame::{Context, Controls, Exit, Focus, Form, Page, StepStatus, cluster_file, sidebar},
    kit::{Command, KeyHint, Panel, Parts, RowWriter, Theme, panel::Emphasis},
    run::{Effect, Pacing},
};

#[derive(Debug, Default)]
pub struct Unreadable {
    /// Names the file and its problem.
    pub error: String,
    /// The text of the cluster file, if it can be read at all.
    pub file: Option<String>,
    /// The line of the cluster file that has the problem, from 1.
    pub line: Option<usize>,
    pub focus: Focus<Exit>,
}

impl Form<Pacing> for Unreadable {
    type Id = Exit;

    fn controls(&self, _: &Context, _: &Pacing) -> Controls<Exit> {
        Controls::new().button(Exit::Rerun, "Read again").key_button("Quit", Command::Quit)
    }

    fn activate(&mut self, _: &mut Context, _: &mut Pacing, exit: &Exit) -> Vec<Effect> {
        vec![Effect::Exit(*exit)]
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<Pacing> for Unreadable {
    fn key_hints(&self, _: &Context, _: &Pacing) -> Vec<KeyHint> {
        vec![KeyHint::new(&[Command::Enter], "read again"), KeyHint::new(&[Command::Quit], "quit")]
    }

    fn status_line(&self, _: &Context, _: &Pacing) -> String {
        "Correct the file, then press Enter.".to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, _: &mut Pacing, _: Command) -> Vec<Effect> {
        vec![Effect::Exit(Exit::Quit)]
    }

    fn draw(&self, _: &Context, _: &Pacing, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        let mut writer = RowWriter::new(parts.body, buf);
        let panel = Panel::new("A file has changed, and cannot be used").emphasis(Emphasis::Failed);
        let write = |writer: &mut RowWriter<'_>| writer.message(theme.error(), &self.error);
        let rows = Panel::measure(&mut writer, write);
        write(&mut panel.around(theme, &mut writer, rows));
        if let Some(file) = &self.file {
            cluster_file::draw_numbered(file, self.line, theme, writer);
        }
    }

    fn sidebar_title(&self, _: &Context, _: &Pacing) -> String {
        "Why now?".to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &Pacing, _: &Theme, writer: &mut RowWriter<'_>) {
        let text =
            "quorate reads the cluster file and the certificates again for every plan and check.";
        sidebar::paragraphs(writer, &[text.to_owned()]);
    }

    fn breadcrumbs(&self, _: &Context, _: &Pacing) -> Vec<(StepStatus, &'static str)> {
        Vec::new()
    }
}
