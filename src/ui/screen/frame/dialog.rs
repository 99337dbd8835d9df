//! Modal dialogs of at most 60×14 cells, with a safe answer preselected.

pub(crate) mod choice;
mod text_input;

use std::path::PathBuf;

pub use self::choice::Choice;
pub(crate) use self::text_input::{compare_fingerprint, edit};
use super::{Destination, Effect, Exit, HandOver, JobError};
use crate::{
    app::confirmation::{self, Confirmation},
    cluster::{MemberName, Secret},
    event::{Remedy, Step},
    logic::{
        connect::Client, machine_list::MachineList, steps::backup::status::BackupEntry,
        training::exercise::Exercise,
    },
    runtime::{
        engine::{DrillStep, RunCommand},
        fetch::offer::Offer,
        ssh::prompt::{HostKeyStatus, PresentedHostKey, Prompt, Reply},
    },
    ui::screen::{
        kit::{
            field::Field,
            key_hint::KeyHint,
            keymap::Command,
            outline::{Control, Outline},
        },
        lab::exercise::{self, exam::ExamChoice},
        model::{
            Model,
            job::{Artifact, CertificateFiles, Job},
            pages::page,
        },
        run::hand_over,
    },
};

#[derive(Clone, Debug)]
pub enum Dialog {
    /// A multiple-choice question.
    Choose {
        kind: DialogKind,
        /// Index into [`Dialog::choices`].
        selected: usize,
    },
    /// An SSH prompt; the thread that sent it blocks until it is answered.
    Prompt(Box<PendingPrompt>),
    /// A text input, for a bookmark's name or to confirm a dangerous action.
    Input {
        kind: DialogKind,
        /// The text that the user must type; empty to accept any.
        name: String,
        input: Field,
    },
}

/// The question that a dialog asks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DialogKind {
    /// Confirms stopping the run.
    Stop,
    /// Confirms changing the user's own machines.
    StartRun,
    /// Confirms leaving work to quorate that the student's report needs.
    SkipWork(HandOver),
    /// Confirms undoing a step on a node.
    Undo {
        /// Index into the run's nodes.
        node: usize,
        step: Step,
    },
    /// Confirms installing the local packages that practice machines need.
    Install {
        /// The names of the missing packages.
        packages: String,
        replaces_sample: bool,
    },
    /// Confirms undoing the whole run.
    UndoAll,
    /// A dangerous change that plain output asks about in the same words.
    Confirm(Confirmation),
    /// Confirms resetting a lab's machines.
    StartOver,
    /// Asks for the name to put into this report, or else to build new practice machines for.
    Student { report: Option<PathBuf> },
    /// Asks for a bookmark's name.
    Bookmark,
    /// Asks which fault to inject.
    InjectFault(Vec<Choice>),
    /// Confirms starting an exam on these nodes, or asks what to do about the one in progress.
    Exam { nodes: Vec<MemberName>, choices: Vec<Choice> },
    /// Confirms stopping a member that the quorum needs.
    LoseQuorum { node: MemberName },
    /// Asks the user to verify a host key.
    HostKey(Box<PresentedHostKey>),
    /// Confirms copying a file from another node.
    Remedy { node: MemberName, remedy: Remedy },
    /// Confirms using the certificates that the user has copied by hand.
    OtherCa(Box<Offer>),
    /// Confirms replacing the CA in the cluster's folder.
    NewCa,
    /// Confirms writing an application's files, which can include a new private key.
    Connect { client: Client, needs_key: bool },
    /// Asks what to do with a backup.
    Backup(BackupEntry),
    /// Shows why a fix could not write its files. The status line is too short for that.
    NotSaved(JobError),
    /// Confirms moving an existing cluster file aside.
    MoveAside { file: String },
    /// Asks which of several pasted lists has the members. Each has its title.
    PastedLists(Vec<(String, MachineList)>),
}

impl DialogKind {
    /// The answers of a [`Dialog::Choose`], the preselected one first.
    fn choices(&self) -> &[Choice] {
        match self {
            Self::Stop => &[Choice::KeepGoing, Choice::Stop, Choice::StopNow],
            Self::HostKey(presented) if presented.status != HostKeyStatus::New => &[Choice::Cancel],
            Self::HostKey(_) => &[Choice::Cancel, Choice::Accept],
            Self::InjectFault(choices) | Self::Exam { choices, .. } => choices,
            Self::Undo { .. } => &[Choice::Cancel, Choice::Undo],
            Self::SkipWork(_) => &[Choice::Cancel, Choice::Skip],
            Self::StartRun => &[Choice::Cancel, Choice::StartRun],
            Self::Install { .. } => &[Choice::Install, Choice::Cancel],
            Self::MoveAside { .. } => &[Choice::OtherFolder, Choice::MoveAside],
            Self::OtherCa(_) => &[Choice::Cancel, Choice::UseCertificates],
            Self::Connect { .. } => &[Choice::Cancel, Choice::Connect],
            Self::Backup(_) => &[Choice::Cancel, Choice::Rehearse, Choice::Restore],
            Self::NewCa => &[Choice::Cancel, Choice::CreateCa],
            Self::Remedy { .. } => &[Choice::Cancel, Choice::Write],
            Self::PastedLists(lists) => Choice::LISTS.get(..lists.len()).unwrap_or(Choice::LISTS),
            Self::LoseQuorum { .. }
            | Self::NotSaved(_)
            | Self::UndoAll
            | Self::Confirm(_)
            | Self::StartOver
            | Self::Student { .. }
            | Self::Bookmark => &[Choice::Cancel],
        }
    }
}

/// An unanswered SSH prompt, with the user's input so far.
#[derive(Clone, Debug)]
pub struct PendingPrompt {
    /// Matches the reply to the prompt.
    pub id: u64,
    pub prompt: Prompt,
    pub input: Field,
    /// The selected answer, if there is nothing to type.
    pub selected: usize,
}

impl Dialog {
    pub fn stop() -> Self {
        Self::Choose { kind: DialogKind::Stop, selected: 0 }
    }

    pub fn start_run() -> Self {
        Self::Choose { kind: DialogKind::StartRun, selected: 0 }
    }

    pub fn undo(node: usize, step: Step) -> Self {
        Self::Choose { kind: DialogKind::Undo { node, step }, selected: 0 }
    }

    /// Preselects yes, because the user has just chosen to build the machines.
    pub fn install(packages: String, replaces_sample: bool) -> Self {
        Self::Choose { kind: DialogKind::Install { packages, replaces_sample }, selected: 0 }
    }

    /// With `has_drill`, the first choice stops members one by one.
    pub fn faults(faults: impl Iterator<Item = &'static Exercise>, has_drill: bool) -> Self {
        let mut choices = Vec::new();
        if has_drill {
            choices.push(Choice::StopOneByOne);
        }
        choices.extend(faults.map(Choice::InjectFault));
        choices.extend([Choice::Surprise, Choice::Cancel]);
        Self::Choose { kind: DialogKind::InjectFault(choices), selected: 0 }
    }

    pub fn move_aside(file: String) -> Self {
        Self::Choose { kind: DialogKind::MoveAside { file }, selected: 0 }
    }

    /// Asks whether to write a file that another node has.
    pub fn remedy(node: MemberName, remedy: Remedy) -> Self {
        Self::Choose { kind: DialogKind::Remedy { node, remedy }, selected: 0 }
    }

    /// Only a new key can be accepted, not a changed or revoked one.
    pub fn host_key(presented: PresentedHostKey) -> Self {
        Self::Choose { kind: DialogKind::HostKey(Box::new(presented)), selected: 0 }
    }

    /// The host key to compare, if the dialog asks about one.
    pub fn presented_key(&self) -> Option<&PresentedHostKey> {
        match self {
            Self::Choose { kind: DialogKind::HostKey(presented), .. } => Some(presented),
            _ => None,
        }
    }

    pub fn is_stop(&self) -> bool {
        matches!(self, Self::Choose { kind: DialogKind::Stop, .. })
    }

    pub fn prompt(id: u64, prompt: Prompt) -> Self {
        let is_shown = matches!(prompt, Prompt::Interactive { echo: true, .. });
        let input = if is_shown { Field::default() } else { Field::secret() };
        Self::Prompt(Box::new(PendingPrompt { id, prompt, input, selected: 0 }))
    }

    /// The user confirms by typing the member's name.
    pub fn lose_quorum(node: MemberName) -> Self {
        let name = node.to_string();
        Self::Input { kind: DialogKind::LoseQuorum { node }, name, input: Field::default() }
    }

    /// The user confirms by typing the cluster's name.
    pub fn undo_all(name: String) -> Self {
        Self::Input { kind: DialogKind::UndoAll, name, input: Field::default() }
    }

    /// The user confirms by typing the cluster's name.
    pub fn confirm(asked: Confirmation, name: String) -> Self {
        Self::Input { kind: DialogKind::Confirm(asked), name, input: Field::default() }
    }

    /// The user confirms by typing the cluster's name.
    pub fn start_over(name: String) -> Self {
        Self::Input { kind: DialogKind::StartOver, name, input: Field::default() }
    }

    pub fn bookmark() -> Self {
        Self::Input { kind: DialogKind::Bookmark, name: String::new(), input: Field::default() }
    }

    pub fn student(report: Option<PathBuf>) -> Self {
        Self::Input {
            kind: DialogKind::Student { report },
            name: String::new(),
            input: Field::default(),
        }
    }

    pub fn takes_text(&self) -> bool {
        match self {
            Self::Input { .. } => true,
            Self::Prompt(pending) => !matches!(pending.prompt, Prompt::HostKey { .. }),
            Self::Choose { .. } => false,
        }
    }

    /// The answers, the preselected one first.
    pub fn choices(&self) -> &[Choice] {
        match self {
            Self::Choose { kind, .. } => kind.choices(),
            Self::Input { .. } => &[Choice::Submit],
            Self::Prompt(_) if self.takes_text() => &[Choice::Submit],
            Self::Prompt(_) => &[Choice::Cancel, Choice::Accept],
        }
    }

    /// The label of one of [`Self::choices`].
    pub fn label(&self, choice: Choice) -> String {
        let Self::Choose { kind, .. } = self else { return choice.title().to_owned() };
        let specific_label = match (kind, choice) {
            (DialogKind::PastedLists(lists), Choice::List(index)) => {
                lists.get(index).and_then(|(title, members)| pasted_list_label(title, members))
            }
            (DialogKind::Exam { nodes, .. }, Choice::Exam(ExamChoice::Shell(index))) => {
                nodes.get(index).map(|node| format!("{} on {node}", choice.title()))
            }
            _ => None,
        };
        specific_label.unwrap_or_else(|| choice.title().to_owned())
    }

    /// The index of the selected choice.
    pub fn selected(&self) -> usize {
        match self {
            Self::Choose { selected, .. } => *selected,
            Self::Prompt(pending) => pending.selected,
            Self::Input { .. } => 0,
        }
    }

    pub(crate) fn select(&mut self, index: usize) {
        let index = index.min(self.choices().len().saturating_sub(1));
        match self {
            Self::Choose { selected, .. } => *selected = index,
            Self::Prompt(pending) => pending.selected = index,
            Self::Input { .. } => {}
        }
    }

    /// The dialog's field, or its choices as a list.
    pub(crate) fn outline(&self) -> Outline {
        let control = |choice: &Choice| match choice {
            Choice::Submit => Control::Field { column: 0 },
            _ => Control::Entry { title: self.label(*choice), description: String::new() },
        };
        let yes_no = match self.choices() {
            [Choice::Cancel | Choice::OtherFolder, _] | [Choice::KeepGoing, ..] => Some((1, 0)),
            [_, Choice::Cancel] => Some((0, 1)),
            _ => None,
        };

        let controls = self.choices().iter().map(control).collect();
        let focus = Some(self.selected());
        Outline { controls, focus, entry: focus, yes_no, ..Outline::default() }
    }

    /// Whether the selected choice changes nothing by itself, so that a mouse click may submit it.
    pub(crate) fn is_selection_harmless(&self) -> bool {
        matches!(
            self.choices().get(self.selected()),
            Some(
                Choice::Cancel
                    | Choice::KeepGoing
                    | Choice::OtherFolder
                    | Choice::StopOneByOne
                    | Choice::List(_)
            )
        )
    }

    pub(crate) fn key_hints(&self) -> Vec<KeyHint> {
        let mut key_hints =
            vec![KeyHint::new(&[Command::Enter], self.enter_label().to_lowercase())];
        if self.choices().len() > 1 {
            let arrows = &[Command::Up, Command::Down, Command::Left, Command::Right];
            key_hints.push(KeyHint::new(arrows, "choose"));
            key_hints.push(KeyHint::new(Command::MOVEMENTS, ""));
        }
        let back = if self.takes_text() { "cancel" } else { "close" };
        key_hints.push(KeyHint::new(&[Command::Back], back));
        key_hints
    }

    fn enter_label(&self) -> &str {
        let is_input_empty = match self {
            Self::Input { input, .. } => input.is_empty(),
            Self::Prompt(pending) => self.takes_text() && pending.input.is_empty(),
            Self::Choose { .. } => false,
        };

        match self {
            Self::Input { kind: DialogKind::Student { .. }, .. } if is_input_empty => {
                "continue without a name"
            }
            Self::Input { kind: DialogKind::Student { .. }, .. } => "continue",
            // An empty label hides the hint.
            _ if is_input_empty => "",
            Self::Input { kind: DialogKind::UndoAll, .. } => "undo everything",
            Self::Input { kind: DialogKind::Confirm(asked), name, .. } => {
                asked.question(name).action
            }
            Self::Input { kind: DialogKind::StartOver, .. } => "start over",
            Self::Input { kind: DialogKind::LoseQuorum { .. }, .. } => "stop it",
            Self::Input { kind: DialogKind::Bookmark, .. } => "save",
            Self::Prompt(_) if self.takes_text() => "continue",
            _ => self.choices().get(self.selected()).map_or("close", |choice| choice.title()),
        }
    }
}

/// `None` if the list is empty.
fn pasted_list_label(title: &str, members: &MachineList) -> Option<String> {
    let first = &members.entries.first()?.line;
    Some(match members.entries.len() - 1 {
        0 => format!("{title}: {first}"),
        more => format!("{title}: {first} and {more} more"),
    })
}

/// Handles a command while a dialog is open.
pub(crate) fn handle_command(model: &mut Model, command: Command) -> Vec<Effect> {
    let Some(dialog) = model.dialogs.front_mut() else { return Vec::new() };
    match command {
        Command::Enter => return submit(model),
        Command::Back => return decline(model),
        Command::Interrupt => return on_interrupt(model),
        _ => {
            if let Some(index) = dialog.outline().target(command) {
                dialog.select(index);
            }
        }
    }
    Vec::new()
}

/// Ctrl-C declines a dialog. If a run is at work, it also asks whether to stop that run, and
/// stops it when pressed again.
fn on_interrupt(model: &mut Model) -> Vec<Effect> {
    if model.dialogs.front().is_some_and(Dialog::is_stop) {
        model.dialogs.pop_front();
        return stop(model);
    }

    let is_prompt = matches!(model.dialogs.front(), Some(Dialog::Prompt(_)));
    let effects = decline(model);
    if model.running() && (model.run.went || is_prompt) {
        model.dialogs.push_front(Dialog::stop());
    }
    effects
}

/// Stops the run after the current change, or immediately if it is already stopping.
pub(crate) fn stop(model: &Model) -> Vec<Effect> {
    vec![Effect::Send(RunCommand::Stop { at_once: model.run.stopping })]
}

fn decline(model: &mut Model) -> Vec<Effect> {
    match model.dialogs.pop_front() {
        Some(Dialog::Prompt(pending)) => answer(model, &pending, Reply::No),
        Some(Dialog::Choose { kind: DialogKind::StartRun, .. }) => {
            forward_answer(model, DialogKind::StartRun, Choice::Cancel)
        }
        _ => Vec::new(),
    }
}

/// Replies to an SSH prompt. If the user declines a host key while a change from the Cluster page
/// is being planned, this also stops the run and goes back to the form.
fn answer(model: &mut Model, pending: &PendingPrompt, reply: Reply) -> Vec<Effect> {
    let is_declined = matches!(reply, Reply::No);
    let mut effects = vec![Effect::Reply { id: pending.id, reply }];
    if let Prompt::HostKey { host, .. } = &pending.prompt
        && is_declined
        && model.is_from_cluster_page()
        && model.needs_review()
        && !model.page.is_below_cluster()
    {
        model.note_declined_key(host);
        effects
            .extend([Effect::Send(RunCommand::Stop { at_once: false }), Effect::Exit(Exit::Back)]);
    }
    effects
}

fn submit(model: &mut Model) -> Vec<Effect> {
    let Some(dialog) = model.dialogs.pop_front() else { return Vec::new() };
    let choice = dialog.choices().get(dialog.selected()).copied().unwrap_or(Choice::Cancel);
    match dialog {
        Dialog::Choose { kind, .. } => submit_choice(model, kind, choice),
        Dialog::Prompt(pending) => submit_prompt(model, pending, choice),
        Dialog::Input { kind: DialogKind::Bookmark, input, .. } => {
            add_bookmark(model, input.text())
        }
        Dialog::Input { kind: DialogKind::Student { report }, input, .. } => {
            set_student(model, report, input)
        }
        Dialog::Input { kind, name, input } => confirm_name(model, kind, name, input),
    }
}

fn submit_choice(model: &mut Model, kind: DialogKind, choice: Choice) -> Vec<Effect> {
    match (kind, choice) {
        (_, Choice::Stop) => vec![Effect::Send(RunCommand::Stop { at_once: false })],
        (_, Choice::StopNow) => vec![Effect::Send(RunCommand::Stop { at_once: true })],
        (DialogKind::Undo { node, step }, Choice::Undo) => {
            let Some(node) = model.run.nodes.get(node) else { return Vec::new() };
            vec![Effect::Send(RunCommand::Undo { node: node.plan.name.clone(), step })]
        }
        (DialogKind::OtherCa(offer), Choice::UseCertificates) => {
            vec![Effect::Job(Job::AdoptCertificates(offer))]
        }
        (DialogKind::SkipWork(work), Choice::Skip) => hand_over::start(model, work),
        (_, Choice::CreateCa) => {
            vec![Effect::Job(Job::SaveArtifact(Artifact::Files(CertificateFiles::NewCa)))]
        }
        (_, Choice::StopOneByOne) => vec![Effect::Open(Destination::Drill { breaks_quorum: true })],
        (_, Choice::InjectFault(fault)) => inject(model, Some(fault)),
        (_, Choice::Surprise) => inject(model, None),
        (kind, _) => forward_answer(model, kind, choice),
    }
}

fn submit_prompt(model: &mut Model, pending: Box<PendingPrompt>, choice: Choice) -> Vec<Effect> {
    // An empty password would count as a failed login.
    let lacks_text = pending.prompt.needs_text() && pending.input.is_empty();
    if choice == Choice::Submit && lacks_text {
        model.dialogs.push_front(Dialog::Prompt(pending));
        return Vec::new();
    }

    let reply = match choice {
        Choice::Accept => Reply::Yes,
        Choice::Submit => Reply::Secret(Secret::from(pending.input.untrimmed().to_owned())),
        _ => Reply::No,
    };
    answer(model, &pending, reply)
}

/// Passes the answer to the page that asked.
fn forward_answer(model: &mut Model, kind: DialogKind, choice: Choice) -> Vec<Effect> {
    page!(mut model, on_answer(kind, choice))
}

/// Checks the typed name, and keeps the dialog open until it matches.
fn confirm_name(model: &mut Model, kind: DialogKind, name: String, input: Field) -> Vec<Effect> {
    if !confirmation::is_match(input.text(), &name) {
        model.notice = Some(format!("That is not {name}. Type it again, or press Esc to cancel."));
        model.dialogs.push_front(Dialog::Input { kind, name, input });
        return Vec::new();
    }

    match kind {
        DialogKind::LoseQuorum { node } => {
            vec![Effect::Send(RunCommand::Drill(DrillStep::Stop { node, typed: Some(name) }))]
        }
        DialogKind::UndoAll => vec![Effect::Exit(Exit::UndoAll)],
        DialogKind::Confirm(Confirmation::Disposable) => {
            forward_answer(model, kind, Choice::Submit)
        }
        DialogKind::Confirm(_) => forward_answer(model, kind, Choice::StartRun),
        DialogKind::StartOver => vec![Effect::Exit(Exit::StartOver)],
        _ => Vec::new(),
    }
}

/// Takes the typed name, if there is one. The dialog stays open until it is valid.
fn set_student(model: &mut Model, report: Option<PathBuf>, input: Field) -> Vec<Effect> {
    let typed = input.text();
    if typed.is_empty() {
        model.pages.wizard.welcome.student = None;
    } else if let Ok(student) = typed.parse() {
        model.pages.wizard.welcome.student = Some(student);
    } else {
        model.notice =
            Some("Use letters, digits, spaces and .,'- for the name; at most 60.".to_owned());
        model.dialogs.push_front(Dialog::Input {
            kind: DialogKind::Student { report },
            name: String::new(),
            input,
        });
        return Vec::new();
    }

    match (report, model.pages.wizard.welcome.student.clone()) {
        (None, _) => forward_answer(model, DialogKind::Student { report: None }, Choice::Submit),
        (Some(path), Some(student)) => vec![Effect::Job(Job::SignReport { path, student })],
        (Some(_), None) => Vec::new(),
    }
}

/// Saves a bookmark in the log, where it becomes a chapter of the replay.
fn add_bookmark(model: &mut Model, name: &str) -> Vec<Effect> {
    if name.is_empty() {
        return Vec::new();
    }
    model.notice = Some(format!("\"{name}\" is now a chapter of the replay."));
    vec![Effect::Send(RunCommand::Bookmark(name.to_owned()))]
}

fn inject(model: &mut Model, fault: Option<&'static Exercise>) -> Vec<Effect> {
    let effects = exercise::begin(&mut model.cx, &mut model.lab, fault);
    if model.lab.fault().is_some() {
        model.pages.cluster.dashboard.focus.reset();
    }
    effects
}
