//! Asks the user to confirm that the machines are disposable, as the cluster file claims. Shown
//! before each run until the user has confirmed it.

use ratatui::buffer::Buffer;

use crate::ui::screen::{
    frame::{Context, Controls, Exit, Focus, Form, Page, StepStatus, sidebar},
    kit::{Command, KeyHint, Panel, Parts, RowWriter, Theme, text},
    lab::{Effect, LabDialog, LabState},
};

#[derive(Debug, Default)]
pub struct Disposable {
    focus: Focus<()>,
}

impl Form<LabState> for Disposable {
    type Id = ();

    fn controls(&self, _: &Context, _: &LabState) -> Controls<()> {
        Controls::new().button((), "Confirm").key_button("Quit", Command::Quit)
    }

    fn activate(&mut self, cx: &mut Context, _: &mut LabState, (): &()) -> Vec<Effect> {
        let name = cx.inputs.cluster.as_ref().map(|cluster| cluster.name.to_string());
        Vec::from_iter(name.map(|name| Effect::Ask(LabDialog::Disposable(name))))
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<LabState> for Disposable {
    fn key_hints(&self, _: &Context, _: &LabState) -> Vec<KeyHint> {
        vec![KeyHint::new(&[Command::Enter], "confirm"), KeyHint::new(&[Command::Quit], "quit")]
    }

    fn status_line(&self, _: &Context, _: &LabState) -> String {
        "If these are your course's machines, press Enter.".to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, _: &mut LabState, _: Command) -> Vec<Effect> {
        vec![Effect::Exit(Exit::Quit)]
    }

    fn draw(&self, cx: &Context, _: &LabState, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        let Some(cluster) = &cx.inputs.cluster else { return };
        let mut writer =
            Panel::new("Are these machines disposable?").active(true).draw(theme, parts.body, buf);
        let warning = format!(
            "The cluster file of {} says so. A course runs its scripts on them as root, stops their \
             members, and destroys their data.",
            cluster.name
        );
        writer.message(theme.warning(), &warning);
        writer.blank();

        let members = &cluster.members;
        let column =
            members.iter().map(|member| member.name.as_str().len()).max().unwrap_or_default();
        for member in members {
            let route = match (&member.ssh_host, &cluster.jump) {
                (Some(host), _) => format!(", as {host}"),
                (None, Some(jump)) => format!(", through {jump}"),
                (None, None) => String::new(),
            };
            let name = text::pad_to_width(member.name.as_str(), column);
            writer.paragraph(&format!("  {name}  {}{route}", member.address));
        }

        writer.blank();
        writer
            .paragraph("If anything on them matters, quit, and remove `disposable` from the file.");
    }

    fn sidebar_title(&self, _: &Context, _: &LabState) -> String {
        "Why ask?".to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &LabState, _: &Theme, writer: &mut RowWriter<'_>) {
        let text = "A cluster file can be copied and edited. So your answer counts only for these \
                    machines, and quorate asks again if the file leads to others.";
        sidebar::paragraphs(writer, &[text.to_owned()]);
    }

    fn breadcrumbs(&self, _: &Context, _: &LabState) -> Vec<(StepStatus, &'static str)> {
        Vec::new()
    }
}
