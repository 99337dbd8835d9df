//! Offers to copy the keys that this computer lacks from the nodes. Shown before a run.

use ratatui::buffer::Buffer;

use crate::{
    app::keys::WARNING,
    ui::screen::{
        frame::{Context, Controls, Exit, Focus, Form, Page, StepStatus, sidebar},
        kit::{Command, KeyHint, Panel, Parts, RowWriter, Theme},
        run::{Effect, Pacing},
    },
};

#[derive(Debug, Default)]
pub struct Keys {
    pub stage: Stage,
    pub focus: Focus<Exit>,
    /// A sentence for each missing key.
    pub missing: Vec<String>,
    /// Why they could not be copied, in sentences.
    pub obstacles: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stage {
    #[default]
    Offer,
    Copying,
    /// Some keys are still missing, but the members can be asked.
    Incomplete,
    Failed,
}

impl Stage {
    /// The label of the first button.
    fn action(self) -> Option<&'static str> {
        match self {
            Self::Offer => Some("Copy keys"),
            Self::Copying => None,
            Self::Incomplete => Some("Continue"),
            Self::Failed => Some("Try again"),
        }
    }
}

impl Form<Pacing> for Keys {
    type Id = Exit;

    fn controls(&self, cx: &Context, _: &Pacing) -> Controls<Exit> {
        let Some(label) = self.stage.action() else { return Controls::new() };
        let controls = Controls::new().button(Exit::Rerun, label);
        if cx.capabilities.back.is_some() { controls.back() } else { controls }
    }

    fn activate(&mut self, _: &mut Context, _: &mut Pacing, exit: &Exit) -> Vec<Effect> {
        vec![Effect::Exit(*exit)]
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<Pacing> for Keys {
    fn key_hints(&self, cx: &Context, _: &Pacing) -> Vec<KeyHint> {
        let quit = KeyHint::new(&[Command::Quit], "quit");
        let Some(action) = self.stage.action() else { return vec![quit] };

        let mut hints = vec![KeyHint::new(&[Command::Enter], action.to_lowercase())];
        if cx.capabilities.back.is_some() {
            hints.push(KeyHint::new(&[Command::Back], "back"));
        }
        hints.push(quit);
        hints
    }

    fn status_line(&self, _: &Context, _: &Pacing) -> String {
        match self.stage {
            Stage::Offer => "Press Enter to copy the keys from the nodes. No node changes.",
            Stage::Copying => "Logging in to the nodes.",
            Stage::Incomplete => {
                "You can open the cluster. A plan that needs these keys will say so."
            }
            Stage::Failed => "Without a key, quorate cannot ask the members. They may well be up.",
        }
        .to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, _: &mut Pacing, command: Command) -> Vec<Effect> {
        vec![Effect::Exit(match command {
            Command::Back => Exit::Back,
            _ => Exit::Quit,
        })]
    }

    fn draw(&self, _: &Context, _: &Pacing, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        let mut writer =
            Panel::new("This computer lacks a key").active(true).draw(theme, parts.body, buf);
        for sentence in &self.missing {
            writer.message(theme.warning(), sentence);
        }
        writer.blank();

        if self.obstacles.is_empty() {
            writer.paragraph(&format!(
                "quorate can copy the keys from the nodes over SSH. {WARNING}"
            ));
        }
        for sentence in &self.obstacles {
            writer.paragraph(sentence);
        }
    }

    fn sidebar_title(&self, _: &Context, _: &Pacing) -> String {
        "Why is it missing?".to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &Pacing, _: &Theme, writer: &mut RowWriter<'_>) {
        let text = "Private keys stay out of git. So a clone has none, and after a renewal, a pull \
                    brings only the new certificates. An old key is kept under a dated name.";
        sidebar::paragraphs(writer, &[text.to_owned()]);
    }

    fn breadcrumbs(&self, _: &Context, _: &Pacing) -> Vec<(StepStatus, &'static str)> {
        Vec::new()
    }
}
