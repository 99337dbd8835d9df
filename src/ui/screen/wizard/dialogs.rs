//! The wizard's dialogs.

use super::{
    Answers, Effect, Outcome,
    answers::nodes::silent,
    order,
    pages::{Pages, host_keys},
    save,
};
use crate::{
    base::words::list,
    cluster::Address,
    logic::{machine_list::MachineList, student::Student},
    runtime::ssh::prompt::{HostKeyStatus, PresentedHostKey},
    ui::screen::frame::{
        Choice, Context, DialogView, command_line,
        dialog::{Answer, ChoiceKind, Input, shared::new_host_key},
    },
};

/// As many as fit into a dialog.
pub(super) const MAX_LISTS: usize = 7;

#[derive(Clone, Debug)]
pub enum WizardDialog {
    /// Confirms building practice machines, and installing the local packages that they need.
    Install { packages: String, replaces_sample: bool },
    /// Asks for the name to build new practice machines for.
    Student,
    /// Asks which of several pasted lists has the members. Each has its title.
    PastedLists(Vec<(String, MachineList)>),
    /// Names the machines that do not answer, before the wizard continues without them.
    Silent(Vec<Address>),
    /// Asks the user to verify a host key.
    HostKey(Box<PresentedHostKey>),
    /// Confirms moving an existing cluster file aside.
    MoveAside { file: String },
}

impl WizardDialog {
    pub(crate) fn view(&self, cx: &Context, answers: &Answers) -> DialogView {
        match self {
            Self::Install { packages, replaces_sample } => install(cx, packages, *replaces_sample),
            Self::Student => student(),
            Self::PastedLists(lists) => pasted_lists(lists),
            Self::Silent(addresses) => silent_machines(answers, addresses),
            Self::HostKey(presented) => host_key(cx, answers, presented),
            Self::MoveAside { file } => move_aside(file),
        }
    }

    pub(crate) fn on_answer(
        self,
        cx: &mut Context,
        answers: &mut Answers,
        pages: &mut Pages,
        answer: Answer,
    ) -> Vec<Effect> {
        let is_accepted = matches!(answer, Answer::Chosen(_));
        match (self, answer) {
            (Self::Silent(addresses), Answer::Chosen(_)) => {
                answers.nodes.accept_silence(&addresses);
                order::go_forward(cx, answers)
            }
            (Self::Silent(addresses), _) => {
                pages.nodes.open_at(cx, answers, addresses.first().copied());
                Vec::new()
            }
            (_, Answer::Closed) => Vec::new(),
            (Self::Install { .. }, Answer::Chosen(_)) => pages.welcome.on_install(answers),
            (Self::Student, Answer::Typed(name)) => {
                pages.welcome.student = name.parse().ok();
                answers.finish(Outcome::Practice)
            }
            (Self::PastedLists(lists), Answer::Chosen(index)) => {
                let list = lists.into_iter().nth(index);
                list.map_or_else(Vec::new, |(_, list)| pages.nodes.add_list(cx, answers, Ok(list)))
            }
            (Self::HostKey(shown), _) => host_keys::on_compared(cx, answers, &shown, is_accepted),
            (Self::MoveAside { .. }, _) if order::may_save(cx.page) => {
                save::on_file_exists(cx, answers, is_accepted)
            }
            _ => Vec::new(),
        }
    }

    /// Nodes shows what has become of the machines that were silent.
    pub(crate) fn on_withdrawn(&self, cx: &mut Context, answers: &Answers, pages: &mut Pages) {
        if let Self::Silent(_) = self {
            pages.nodes.open_at(cx, answers, None);
        }
    }

    /// Whether the dialog still has a question, after a login's result or pasted host keys.
    pub(crate) fn is_needed(&self, answers: &Answers) -> bool {
        match self {
            Self::HostKey(presented) => {
                answers.access.keys.get(&presented.host).is_some_and(|key| !key.accepted)
            }
            Self::Silent(addresses) => {
                silent::machines(answers).iter().any(|address| addresses.contains(address))
            }
            _ => true,
        }
    }
}

/// The field for a student's name, which can stay empty.
pub(crate) fn student_name() -> Input {
    let check = |name: &str| {
        let is_valid = name.is_empty() || name.parse::<Student>().is_ok();
        is_valid
            .then_some(())
            .ok_or("Use letters, digits, spaces and .,'- for the name; at most 60.")
    };
    Input::Text { action: "continue", action_if_empty: "continue without a name", check }
}

fn student() -> DialogView {
    let reason = "If you hand in a report, type your name. The cluster's token and all its IDs are \
                  derived from it, so it cannot be added later.";
    DialogView::new("Your name", [reason], student_name()).with_status_line(
        "The name goes into your run logs and your report. You can leave it empty.",
    )
}

fn silent_machines(answers: &Answers, addresses: &[Address]) -> DialogView {
    let nodes = &answers.nodes;
    let labels: Vec<_> = addresses.iter().map(|address| nodes.label(*address)).collect();
    let (title, verb) = match labels.len() {
        1 => ("Continue without this machine?", "does"),
        _ => ("Continue without these machines?", "do"),
    };
    let mut paragraphs = vec![format!(
        "{} {verb} not answer. You can plan for machines that do not exist yet, but the setup \
         needs all of them.",
        list(&labels)
    )];

    let names: Vec<_> =
        addresses.iter().filter_map(|address| nodes.placeholder(*address)).collect();
    if !names.is_empty() {
        paragraphs.push(format!(
            "Without an answer or a typed name, the cluster file gets {}.",
            list(&names)
        ));
    }
    let choices = vec![
        Choice::new(ChoiceKind::Decline, "Wait, or correct the address"),
        Choice::new(ChoiceKind::Harmless, "Continue anyway"),
    ];
    DialogView::new(title, paragraphs, Input::Choices(choices))
        .with_status_line("Nothing is changed on the machines before you confirm a plan.")
}

fn pasted_lists(lists: &[(String, MachineList)]) -> DialogView {
    let choices = lists.iter().take(MAX_LISTS).map(|(title, members)| {
        let choice = Choice::new(ChoiceKind::Harmless, "This list");
        Choice { label: pasted_list_label(title, members).unwrap_or(choice.label), ..choice }
    });
    let advice = "Choose the addresses at which the members reach each other.";
    DialogView::new("Which list has the members?", [advice], Input::Choices(choices.collect()))
}

/// `None` if the list is empty.
fn pasted_list_label(title: &str, members: &MachineList) -> Option<String> {
    let first = &members.entries.first()?.line;
    Some(match members.entries.len() - 1 {
        0 => format!("{title}: {first}"),
        more => format!("{title}: {first} and {more} more"),
    })
}

/// Preselects yes, because the user has just chosen to build the machines.
fn install(cx: &Context, packages: &str, replaces_sample: bool) -> DialogView {
    let delete = command_line::practice_command(cx, Some("delete"));
    let mut paragraphs = vec![format!(
        "The machines run on this computer, in a network of their own. \
         `{delete}` removes everything."
    )];

    if replaces_sample {
        let sample = "They replace the sample cluster of `scripts/try`, with its data and backups.";
        paragraphs.push(sample.to_owned());
    }
    if !packages.is_empty() {
        let names = packages.replace(',', "");
        paragraphs
            .push(format!("This installs what they need, here, as root: apt-get install {names}"));
    }
    DialogView::new(
        "Build practice machines?",
        paragraphs,
        Input::Choices(vec![Choice::change("Build them"), Choice::cancel()]),
    )
}

/// Only a new key can be accepted. A changed one is shown with the previous one.
fn host_key(cx: &Context, answers: &Answers, presented: &PresentedHostKey) -> DialogView {
    let host = &presented.host;
    let fingerprint = &presented.fingerprint;
    let refusal = |title, paragraphs| {
        DialogView::new(title, paragraphs, Input::Choices(vec![Choice::cancel()]))
            .with_status_line("Nothing is sent to a machine whose key has changed.")
    };
    match &presented.status {
        HostKeyStatus::Changed { location, known } => {
            let entry = cx.describe_location(location);
            let paragraphs = vec![
                format!("{host} had the key {known} ({entry}). Now it shows"),
                fingerprint.clone(),
                "The machine was reinstalled, or someone is intercepting the connection. If you \
                 know why, remove the old key:"
                    .to_owned(),
                format!("ssh-keygen -R '{host}' -f {}", cx.path(&location.file)),
            ];
            refusal("The host key has changed", paragraphs)
        }
        HostKeyStatus::Revoked(location) => {
            let entry = cx.describe_location(location);
            let warning = format!("{host} shows {fingerprint}, which is revoked in {entry}.");
            refusal("This key was revoked", vec![warning])
        }
        HostKeyStatus::New | HostKeyStatus::Known(_) => {
            let key = answers.access.keys.get(host);
            let replaces = key.and_then(|key| key.replaces.as_deref());
            new_host_key(host, &presented.key_type, fingerprint, replaces).with_status_line(
                "Nothing secret has been sent to this machine. Paste its key to compare.",
            )
        }
    }
}

fn move_aside(file: &str) -> DialogView {
    let paragraphs = vec![
        format!("{file} differs from your answers."),
        "It is never overwritten. You can keep it, or rename it with the date added.".to_owned(),
    ];
    let choices = vec![
        Choice::new(ChoiceKind::Decline, "Choose another folder"),
        Choice::change("Rename the old file, and save mine"),
    ];
    DialogView::new("There is already a cluster file", paragraphs, Input::Choices(choices))
}
