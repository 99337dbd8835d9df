//! Questions in a box of at most 60×12 cells, with a safe answer preselected.

mod choice;
mod text_input;

use tui_input::Input;

pub use self::choice::Choice;
pub(crate) use self::text_input::{compare, edit};
use super::{
    DrillStep, Effect, Exit, Model, Order,
    input::{key_hints::KeyHint, keymap::Command},
};
use crate::{
    cluster::{MemberName, Secret},
    event::{Remedy, Step},
    ssh::prompt::{PresentedHostKey, Prompt, Reply, Standing},
    steps::training::faults::Mishap,
};

/// A question to the user.
#[derive(Clone, Debug)]
pub enum Dialog {
    /// A question from the screen itself, with answers to choose from.
    Choose {
        about: About,
        /// The selected answer, counted from 0.
        at: usize,
    },
    /// A question from a thread of the run, which waits for the answer.
    Ask(Box<Asked>),
    /// A line to type: a name that confirms something dangerous, or the name of a bookmark.
    Type {
        about: About,
        /// What has to be typed; empty if anything will do.
        name: String,
        typed: Typed,
    },
}

/// The question that a dialog asks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum About {
    /// Stop the run?
    Stop,
    /// Change the user's own machines now?
    Go,
    /// Undo a step on a node?
    Undo {
        /// Counted from 0.
        node: usize,
        step: Step,
    },
    /// Install what practice machines need on this computer?
    Install {
        /// The names of the missing ones.
        packages: String,
    },
    /// Undo everything that the run did?
    TakeBack,
    /// What is the bookmark called?
    Mark,
    /// Which fault to practice on?
    Break {
        /// A drill can begin: it stops members one by one.
        drill: bool,
    },
    /// Stop one more member, and lose the quorum?
    BeyondQuorum { node: MemberName },
    /// Is this the machine's host key?
    Compare(Box<PresentedHostKey>),
    /// Write a file that another node has?
    Remedy { node: MemberName, remedy: Remedy },
    /// Move an existing cluster file aside?
    Aside { file: String },
}

/// A question from a thread, and its answer so far.
#[derive(Clone, Debug)]
pub struct Asked {
    /// Sent back with the answer.
    pub id: u64,
    pub ask: Prompt,
    pub typed: Typed,
    /// The selected answer, if there is nothing to type.
    pub at: usize,
}

/// A line being typed. `Debug` hides it, since it can be a password.
#[derive(Clone, Default)]
pub struct Typed(pub Input);

impl std::fmt::Debug for Typed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TextInput(…)")
    }
}

/// The faults to practice on; the first one is a drill.
const FAULTS: &[Choice] = &[
    Choice::OneByOne,
    Choice::Break(Mishap::TwoStopped),
    Choice::Break(Mishap::NoData),
    Choice::Break(Mishap::WrongSetting),
    Choice::Break(Mishap::CutOff),
    Choice::Break(Mishap::FullDisk),
    Choice::Break(Mishap::ExpiredCertificate),
    Choice::NotYet,
];

impl Dialog {
    #[must_use]
    pub fn stop() -> Self {
        Self::Choose { about: About::Stop, at: 0 }
    }

    #[must_use]
    pub fn go() -> Self {
        Self::Choose { about: About::Go, at: 0 }
    }

    #[must_use]
    pub fn undo(node: usize, step: Step) -> Self {
        Self::Choose { about: About::Undo { node, step }, at: 0 }
    }

    /// Preselects yes, because the user has just chosen to build the machines.
    #[must_use]
    pub fn install(packages: String) -> Self {
        Self::Choose { about: About::Install { packages }, at: 0 }
    }

    #[must_use]
    pub fn faults(drill: bool) -> Self {
        Self::Choose { about: About::Break { drill }, at: 0 }
    }

    #[must_use]
    pub fn aside(file: String) -> Self {
        Self::Choose { about: About::Aside { file }, at: 0 }
    }

    /// Asks whether to write a file that another node has.
    #[must_use]
    pub fn remedy(node: MemberName, remedy: Remedy) -> Self {
        Self::Choose { about: About::Remedy { node, remedy }, at: 0 }
    }

    /// Only a new key can be accepted, not a changed or revoked one.
    #[must_use]
    pub fn host_key(presented: PresentedHostKey) -> Self {
        Self::Choose { about: About::Compare(Box::new(presented)), at: 0 }
    }

    /// The host key to compare, if the dialog asks about one.
    #[must_use]
    pub fn compares(&self) -> Option<&PresentedHostKey> {
        match self {
            Self::Choose { about: About::Compare(presented), .. } => Some(presented),
            _ => None,
        }
    }

    #[must_use]
    pub fn is_stop(&self) -> bool {
        matches!(self, Self::Choose { about: About::Stop, .. })
    }

    /// A question from a thread.
    #[must_use]
    pub fn ask(id: u64, prompt: Prompt) -> Self {
        Self::Ask(Box::new(Asked { id, ask: prompt, typed: Typed::default(), at: 0 }))
    }

    /// The user confirms by typing the member's name.
    #[must_use]
    pub fn beyond_quorum(node: MemberName) -> Self {
        let name = node.to_string();
        Self::Type { about: About::BeyondQuorum { node }, name, typed: Typed::default() }
    }

    /// The user confirms by typing the cluster's name.
    #[must_use]
    pub fn take_back(name: String) -> Self {
        Self::Type { about: About::TakeBack, name, typed: Typed::default() }
    }

    #[must_use]
    pub fn bookmark() -> Self {
        Self::Type { about: About::Mark, name: String::new(), typed: Typed::default() }
    }

    /// Whether the answer is typed.
    #[must_use]
    pub fn typing(&self) -> bool {
        if let Self::Type { .. } = self {
            return true;
        }
        matches!(self, Self::Ask(pending) if !matches!(pending.ask, Prompt::HostKey { .. }))
    }

    /// The answers, the preselected one first.
    #[must_use]
    pub fn choices(&self) -> &'static [Choice] {
        match self {
            Self::Choose { about: About::Stop, .. } => {
                &[Choice::GoOn, Choice::Stop, Choice::StopAtOnce]
            }
            Self::Choose { about: About::Compare(presented), .. }
                if presented.standing != Standing::New =>
            {
                &[Choice::NotYet]
            }
            Self::Choose { about: About::Break { drill }, .. } => match FAULTS {
                [_one_by_one, others @ ..] if !drill => others,
                all => all,
            },
            Self::Choose { about: About::Undo { .. }, .. } => &[Choice::NotYet, Choice::TakeBack],
            Self::Choose { about: About::Go, .. } => &[Choice::NotYet, Choice::Go],
            Self::Choose { about: About::Install { .. }, .. } => &[Choice::Install, Choice::NotYet],
            Self::Choose { about: About::Aside { .. }, .. } => &[Choice::Other, Choice::Aside],
            Self::Choose { about: About::Remedy { .. }, .. } => &[Choice::NotYet, Choice::Write],
            Self::Type { .. } => &[Choice::Give],
            Self::Ask(_) if self.typing() => &[Choice::Give],
            Self::Choose {
                about: About::BeyondQuorum { .. } | About::TakeBack | About::Mark,
                ..
            } => &[Choice::NotYet],
            Self::Choose { about: About::Compare(_), .. } | Self::Ask(_) => {
                &[Choice::NotYet, Choice::Accept]
            }
        }
    }

    /// The selected answer, counted from 0.
    #[must_use]
    pub fn at(&self) -> usize {
        match self {
            Self::Choose { at: selected, .. } => *selected,
            Self::Ask(pending) => pending.at,
            Self::Type { .. } => 0,
        }
    }

    pub(crate) fn key_hints(&self) -> Vec<KeyHint> {
        let typed = match self {
            Self::Type { typed, .. } => Some(typed),
            Self::Ask(pending) if self.typing() => Some(&pending.typed),
            _ => None,
        };
        let label = match self {
            // There is nothing to send yet.
            _ if typed.is_some_and(|typed| typed.0.value().is_empty()) => "",
            Self::Type { about: About::TakeBack, .. } => "undo everything",
            Self::Type { about: About::BeyondQuorum { .. }, .. } => "stop it",
            Self::Type { about: About::Mark, .. } => "save",
            Self::Ask(_) if self.typing() => "continue",
            _ => self.choices().get(self.at()).map_or("close", |c| c.title()),
        };
        let mut key_hints = vec![KeyHint::new(&[Command::Enter], label.to_lowercase())];
        if self.choices().len() > 1 {
            let arrows = &[Command::Up, Command::Down, Command::Left, Command::Right];
            key_hints.push(KeyHint::new(arrows, "choose"));
        }
        let back = if self.typing() { "cancel" } else { "close" };
        key_hints.push(KeyHint::new(&[Command::Back], back));
        key_hints.push(KeyHint::new(&[Command::Interrupt, Command::Suspend], ""));
        key_hints
    }
}

/// Handles a command while a dialog is open.
pub(crate) fn handle_command(model: &mut Model, command: Command) -> Vec<Effect> {
    let Some(dialog) = model.dialogs.front_mut() else { return Vec::new() };
    let last = dialog.choices().len().saturating_sub(1);
    let mut unused = 0;
    let selected = match dialog {
        Dialog::Choose { at: selected, .. } => selected,
        Dialog::Ask(pending) => &mut pending.at,
        Dialog::Type { .. } => &mut unused,
    };
    match command {
        Command::Up | Command::Left => *selected = selected.saturating_sub(1),
        Command::Down | Command::Right => *selected = (*selected + 1).min(last),
        Command::Enter => return answer(model),
        Command::Back => return decline(model),
        Command::Interrupt => return interrupt(model),
        _ => {}
    }
    Vec::new()
}

/// Ctrl-C declines a dialog and asks whether to stop the run. Pressed again, it stops the run.
fn interrupt(model: &mut Model) -> Vec<Effect> {
    if !model.dialogs.front().is_some_and(Dialog::is_stop) {
        let effects = decline(model);
        if model.run.started.is_none() {
            return effects;
        }
        model.dialogs.push_front(Dialog::stop());
        return effects;
    }
    model.dialogs.pop_front();
    stop(model)
}

/// Asks the engine to stop after the current change, or at once if that was asked before.
pub(crate) fn stop(model: &Model) -> Vec<Effect> {
    vec![Effect::Order(Order::Stop { at_once: model.run.stopping })]
}

fn decline(model: &mut Model) -> Vec<Effect> {
    match model.dialogs.pop_front() {
        Some(Dialog::Ask(pending)) => vec![Effect::Reply { id: pending.id, reply: Reply::No }],
        Some(Dialog::Choose { about: About::Go, .. }) => answered(model, About::Go, Choice::NotYet),
        _ => Vec::new(),
    }
}

fn answer(model: &mut Model) -> Vec<Effect> {
    let Some(dialog) = model.dialogs.pop_front() else { return Vec::new() };
    let choice = dialog.choices().get(dialog.at()).copied();
    match (dialog, choice) {
        (Dialog::Type { about: kind, name, typed }, _) => named(model, kind, name, typed),
        (_, Some(Choice::Stop)) => {
            vec![Effect::Order(Order::Stop { at_once: false })]
        }
        (_, Some(Choice::StopAtOnce)) => {
            vec![Effect::Order(Order::Stop { at_once: true })]
        }
        (Dialog::Ask(mut pending), choice) => {
            let reply = match choice {
                Some(Choice::Accept) => Reply::Yes,
                Some(Choice::Give) => {
                    Reply::Secret(Secret::from(pending.typed.0.value_and_reset()))
                }
                _ => Reply::No,
            };
            vec![Effect::Reply { id: pending.id, reply }]
        }
        (Dialog::Choose { about: About::Undo { node, step }, .. }, Some(Choice::TakeBack)) => {
            let node = model.run.nodes.get(node).map(|n| n.plan.name.clone());
            let undo = node.map(|node| Effect::Order(Order::Undo { node, step }));
            undo.into_iter().collect()
        }
        (Dialog::Choose { about: kind, .. }, choice) => {
            answered(model, kind, choice.unwrap_or(Choice::NotYet))
        }
    }
}

/// Passes the answer to the page that asked.
fn answered(model: &mut Model, kind: About, choice: Choice) -> Vec<Effect> {
    let (page, cx) = model.front_mut();
    page.answered(cx, kind, choice)
}

/// Checks a typed name; the dialog stays open until it is right.
fn named(model: &mut Model, kind: About, name: String, typed: Typed) -> Vec<Effect> {
    if kind == About::Mark {
        return marked(model, typed.0.value().trim());
    }
    if typed.0.value().trim() != name {
        model.said = Some(format!("That is not {name}. Type it again, or press Esc to cancel."));
        model.dialogs.push_front(Dialog::Type { about: kind, name, typed });
        return Vec::new();
    }
    match kind {
        About::BeyondQuorum { node } => {
            vec![Effect::Order(Order::Drill(DrillStep::Stop { node, typed: Some(name) }))]
        }
        About::TakeBack => vec![Effect::Exit(Exit::TakeBack)],
        _ => Vec::new(),
    }
}

/// Saves a bookmark in the log, where it becomes a chapter of the replay.
fn marked(model: &mut Model, name: &str) -> Vec<Effect> {
    if name.is_empty() {
        return Vec::new();
    }
    model.said = Some(format!("\"{name}\" is now a chapter of the replay."));
    vec![Effect::Order(Order::Mark(name.to_owned()))]
}
