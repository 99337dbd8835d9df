//! The open dialogs of all folders, with what the user has selected or typed.

use super::{Model, wrap};
use crate::{
    runtime::ssh::prompt::Prompt,
    ui::screen::{
        cluster::ClusterDialog,
        frame::{
            Choice, DialogView,
            dialog::{Input, shared::SharedDialog},
        },
        kit::{
            Command, Field, KeyHint,
            outline::{Control, Outline},
        },
        lab::LabDialog,
        run::RunDialog,
        wizard::WizardDialog,
    },
};

#[derive(Clone, Debug)]
pub enum Dialog {
    Shared(SharedDialog),
    Run(RunDialog),
    Wizard(WizardDialog),
    Cluster(ClusterDialog),
    Lab(LabDialog),
}

wrap!(
    Dialog: Shared(SharedDialog), Run(RunDialog), Wizard(WizardDialog), Cluster(ClusterDialog),
    Lab(LabDialog)
);

#[derive(Clone, Debug)]
pub struct OpenDialog {
    pub dialog: Dialog,
    /// Index into [`DialogView::choices`].
    pub selected: usize,
    pub(crate) input: Field,
}

impl OpenDialog {
    pub(crate) fn new(dialog: impl Into<Dialog>) -> Self {
        let mut open = Self { dialog: dialog.into(), selected: 0, input: Field::default() };
        if open
            .prompt()
            .is_some_and(|prompt| !matches!(prompt, Prompt::Interactive { echo: true, .. }))
        {
            open.input = Field::secret();
        }
        open
    }

    pub fn is_stop(&self) -> bool {
        matches!(self.dialog, Dialog::Shared(SharedDialog::Stop))
    }

    pub(crate) fn prompt(&self) -> Option<&Prompt> {
        match &self.dialog {
            Dialog::Shared(SharedDialog::Prompt { prompt, .. }) => Some(prompt),
            _ => None,
        }
    }

    /// The dialog's field, or its choices as a list.
    pub(super) fn outline(&self, view: &DialogView) -> Outline {
        let entry = |choice: &Choice| Control::Entry {
            title: choice.label.clone(),
            description: String::new(),
        };
        let mut controls: Vec<_> = view.choices().iter().map(entry).collect();
        controls.extend(view.takes_text().then_some(Control::Field { column: 0 }));
        let focus = Some(self.selected);
        Outline { controls, focus, entry: focus, yes_no: view.yes_no(), ..Outline::default() }
    }

    pub(super) fn key_hints(&self, view: &DialogView) -> Vec<KeyHint> {
        // An empty label hides the hint.
        let action = match &view.input {
            Input::Choices(choices) => {
                choices.get(self.selected).map_or("close", |choice| choice.action)
            }
            Input::Name { .. } if self.input.is_empty() => "",
            Input::Text { action_if_empty, .. } if self.input.is_empty() => action_if_empty,
            Input::Name { action, .. } | Input::Text { action, .. } => action,
        };

        let mut key_hints = vec![KeyHint::new(&[Command::Enter], action.to_lowercase())];
        if view.choices().len() > 1 {
            let arrows = &[Command::Up, Command::Down, Command::Left, Command::Right];
            key_hints.push(KeyHint::new(arrows, "choose"));
            key_hints.push(KeyHint::new(Command::MOVEMENTS, ""));
        }
        let back = if view.takes_text() { "cancel" } else { "close" };
        key_hints.push(KeyHint::new(&[Command::Back], back));
        key_hints
    }
}

impl Model {
    /// Opens a dialog in front of any other.
    pub fn ask(&mut self, dialog: impl Into<Dialog>) {
        self.dialogs.push_front(OpenDialog::new(dialog));
        self.sync();
    }

    /// The dialog that is shown.
    pub fn dialog(&self) -> Option<(&OpenDialog, DialogView)> {
        let open = self.dialogs.front()?;
        let view = match &open.dialog {
            Dialog::Shared(dialog) => dialog.view(self),
            Dialog::Run(dialog) => dialog.view(self),
            Dialog::Wizard(dialog) => dialog.view(self, &self.answers),
            Dialog::Cluster(dialog) => dialog.view(&self.live),
            Dialog::Lab(dialog) => dialog.view(self, &self.live, &self.lab),
        };
        Some((open, view))
    }
}
