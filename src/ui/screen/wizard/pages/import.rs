//! Imports a cluster that is already running. Asks for one machine, and for consent before any
//! private key is copied.

pub mod job;
mod view;

use std::path::PathBuf;

use ratatui::buffer::Buffer;

use self::job::{ImportJob, ImportReport};
use crate::{
    app::importing::{FoundCluster, SavedCluster},
    cluster::ClusterName,
    logic::machine_list::parse_machine,
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, Page, PageId, Question, StepStatus,
        },
        kit::{Command, Field, KeyHint, Parts, RowWriter, Theme},
        wizard::{Answers, Effect, WizardJob},
    },
};

#[derive(Debug)]
pub struct Import {
    machine: Field,
    folder: Field,
    focus: Focus<Control>,
    stage: Stage,
    running: Option<ImportJob>,
    /// Why the cluster that was found could not be saved.
    error: Option<String>,
}

impl Default for Import {
    fn default() -> Self {
        Self {
            machine: Field::default(),
            folder: Field::suggested("./etcd").path(),
            focus: Focus::default(),
            stage: Stage::Asking,
            running: None,
            error: None,
        }
    }
}

#[derive(Debug)]
enum Stage {
    Asking,
    /// The folder already has a cluster.
    Exists {
        name: ClusterName,
        file: PathBuf,
    },
    Found(FoundCluster),
    /// The files are written, but they are not enough for the Cluster page.
    Saved(SavedCluster),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Control {
    Machine,
    Folder,
    CopyKeys,
    WithoutKeys,
    OtherFolder,
    Continue,
}

impl Import {
    pub(crate) fn on_report(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        report: ImportReport,
    ) -> Vec<Effect> {
        let mut effects = vec![Effect::AcceptPrompts(false)];
        let is_asking = matches!(self.stage, Stage::Asking);
        if self.running.take().is_none() {
            return effects;
        }

        cx.notice = None;
        match report {
            ImportReport::Exists { name, file } => self.show(Stage::Exists { name, file }),
            ImportReport::Found(cluster) => self.show(Stage::Found(cluster)),
            ImportReport::Saved(saved) if saved.can_open => {
                effects.extend(self.open(cx, answers, saved.file));
            }
            ImportReport::Saved(saved) => self.show(Stage::Saved(saved)),
            ImportReport::NeedsRepair(fault) => {
                effects.push(Effect::Open(Destination::Commands(fault)));
            }
            ImportReport::BadFolder(error) => self.folder.error = Some(error.to_sentence()),
            ImportReport::Failed(error) if is_asking => {
                self.machine.error = Some(error.to_sentence());
            }
            ImportReport::Failed(error) => self.error = Some(error.to_sentence()),
        }
        effects
    }

    fn show(&mut self, stage: Stage) {
        self.stage = stage;
        self.error = None;
        self.focus.reset();
    }

    fn open(&mut self, cx: &mut Context, answers: &mut Answers, file: PathBuf) -> Vec<Effect> {
        *self = Self::default();
        job::open_cluster(cx, answers, file)
    }

    fn start(&mut self, job: ImportJob) -> Vec<Effect> {
        self.running = Some(job.clone());
        self.error = None;
        vec![Effect::AcceptPrompts(true), Effect::Job(WizardJob::Import(job))]
    }

    fn discovery(&self) -> ImportJob {
        let [machine, folder] = [&self.machine, &self.folder].map(|field| field.text().to_owned());
        ImportJob::Discover { machine, folder }
    }

    pub(crate) fn discover(&mut self) -> Vec<Effect> {
        // If the import fails, the correction belongs in this field.
        self.focus.set(Control::Machine);
        if self.machine.text().is_empty() {
            self.machine.error = Some("Type the machine's name or address.".to_owned());
            return Vec::new();
        }
        self.start(self.discovery())
    }
}

impl Form<Answers> for Import {
    type Id = Control;

    fn controls(&self, _: &Context, _: &Answers) -> Controls<Control> {
        let controls = Controls::new();
        let controls = match &self.stage {
            Stage::Asking => controls
                .field(Control::Machine)
                .field(Control::Folder)
                .button(Control::Continue, "Continue")
                .help(),
            Stage::Exists { .. } => controls
                .button(Control::Continue, "Open it")
                .button(Control::OtherFolder, "Choose another folder")
                .yes_no(Control::Continue, Control::OtherFolder),
            Stage::Found(cluster) if cluster.key_question.is_some() => controls
                .entry(Control::CopyKeys, "Copy the keys and open", "readable only by you")
                .entry(Control::WithoutKeys, "Save without keys", "only `quorate backup` works")
                .yes_no(Control::CopyKeys, Control::WithoutKeys)
                .button(Control::Continue, "Continue"),
            Stage::Found(_) => controls.button(Control::Continue, "Save and open"),
            Stage::Saved(_) => controls.button(Control::Continue, "Done"),
        };
        controls.back()
    }

    fn focus(&self) -> &Focus<Control> {
        &self.focus
    }

    fn field<'a>(
        &'a mut self,
        _: &'a mut Context,
        _: &'a mut Answers,
        id: &Control,
    ) -> Option<&'a mut Field> {
        match id {
            // Text typed during the search is meant for a prompt that has not appeared yet.
            _ if self.running.is_some() => None,
            Control::Machine => Some(&mut self.machine),
            Control::Folder => Some(&mut self.folder),
            _ => None,
        }
    }

    fn on_enter(&mut self, _: &mut Context, _: &mut Answers, _: &Control) -> Option<Vec<Effect>> {
        self.running.is_some().then(Vec::new)
    }

    fn commit(
        &mut self,
        _: &mut Context,
        _: &mut Answers,
        id: &Control,
    ) -> Result<Vec<Effect>, String> {
        match id {
            Control::Machine if !self.machine.text().is_empty() => {
                parse_machine(self.machine.text())?;
                Ok(Vec::new())
            }
            Control::Folder if self.folder.text().is_empty() => {
                Err("Type a folder for the cluster file.".to_owned())
            }
            _ => Ok(Vec::new()),
        }
    }

    fn activate(&mut self, cx: &mut Context, answers: &mut Answers, id: &Control) -> Vec<Effect> {
        match &self.stage {
            _ if self.running.is_some() => Vec::new(),
            Stage::Asking => self.discover(),
            Stage::Exists { .. } if *id == Control::OtherFolder => {
                self.show(Stage::Asking);
                self.folder = Field::suggested(self.folder.text()).path();
                self.focus.set(Control::Folder);
                Vec::new()
            }
            Stage::Exists { file, .. } => self.open(cx, answers, file.clone()),
            Stage::Found(_) => {
                let copy_keys = self.selected_entry(cx, answers) == Some(Control::CopyKeys);
                self.start(ImportJob::Save { copy_keys })
            }
            Stage::Saved(_) => {
                *self = Self::default();
                vec![
                    Effect::Job(WizardJob::Scan { check_host: false }),
                    Effect::Open(Destination::Page(PageId::Welcome)),
                ]
            }
        }
    }
}

impl Page<Answers> for Import {
    fn question(&self, _: &Context, _: &Answers) -> Option<Question> {
        Some(match &self.stage {
            Stage::Asking => Question::new("Where does the cluster run?")
                .detail("Any machine whose member is up, as you would give it to ssh."),
            Stage::Exists { name, .. } => {
                Question::new(format!("This folder already has the cluster {name}. Open it?"))
            }
            Stage::Found(FoundCluster { key_question: Some(reason), .. }) => {
                Question::new("Copy the cluster's keys to this computer?").detail(reason)
            }
            Stage::Found(_) => Question::new("Save this cluster's file?"),
            Stage::Saved(_) => Question::new("The cluster is saved. No machine was changed."),
        })
    }

    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let (enter, tab) = match (&self.stage, self.focused(cx, answers)) {
            (_, Some(Control::Machine)) => ("next", "field"),
            (_, Some(Control::Folder)) => ("find the cluster", "complete"),
            (Stage::Found(_), _) => ("save", "buttons"),
            _ => ("continue", "buttons"),
        };

        let mut hints = Vec::new();
        if self.running.is_none() {
            hints.extend([
                KeyHint::new(&[Command::Enter], enter),
                KeyHint::new(&[Command::Next], tab),
                KeyHint::new(&[Command::Why], "why"),
                KeyHint::new(&[Command::Back], "back"),
            ]);
        } else if matches!(self.stage, Stage::Asking) {
            hints.push(KeyHint::new(&[Command::Back], "cancel"));
        }
        hints.push(KeyHint::new(&[Command::Quit], "quit"));
        hints
    }

    fn status_line(&self, _: &Context, _: &Answers) -> String {
        match (&self.stage, &self.running) {
            (Stage::Asking, Some(_)) => "Checking the machines with read-only commands.",
            (_, Some(_)) => "Saving, and asking the members.",
            (Stage::Asking, _) => "Nothing changes on the machines, and no process restarts.",
            (Stage::Exists { .. }, _) => {
                "If this computer lacks its keys, quorate offers to copy them."
            }
            (Stage::Found(_), _) => "No file has been written yet, and no key has been read.",
            (Stage::Saved(_), _) => "From now on, the cluster is listed on Welcome.",
        }
        .to_owned()
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        _: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        match (command, &self.stage) {
            (Command::Quit | Command::Interrupt, _) => return vec![Effect::Exit(Exit::Quit)],
            (Command::Back, Stage::Asking) if self.running.is_some() => {
                self.running = None;
                return vec![Effect::CancelLogins, Effect::AcceptPrompts(false)];
            }
            (Command::Back, Stage::Asking) => {
                return vec![Effect::Open(Destination::Page(PageId::Welcome))];
            }
            (Command::Back, _) => self.show(Stage::Asking),
            _ => {}
        }
        Vec::new()
    }

    fn enter_changes_machines(&self, cx: &Context, answers: &Answers) -> bool {
        self.focused(cx, answers).is_some()
            && self.selected_entry(cx, answers) == Some(Control::CopyKeys)
    }

    fn on_open(&mut self, _: &mut Context, _: &mut Answers) -> Vec<Effect> {
        self.focus.reset();
        Vec::new()
    }

    fn draw(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        parts: &Parts,
        buf: &mut Buffer,
    ) {
        view::draw(self, cx, answers, theme, RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        writer: &mut RowWriter<'_>,
    ) {
        view::draw_why(self, cx, answers, theme, writer);
    }

    fn breadcrumbs(&self, _: &Context, _: &Answers) -> Vec<(StepStatus, &'static str)> {
        let current = match self.stage {
            Stage::Asking | Stage::Exists { .. } => 0,
            Stage::Found(_) => 1,
            Stage::Saved(_) => 2,
        };
        let steps = ["Login", "Keys", "Open"].into_iter().enumerate();
        steps.map(|(index, name)| (StepStatus::for_index(index, current), name)).collect()
    }
}
