//! The dialogs that the pages of several folders can have.

use super::{Answer, ChoiceKind, Input};
use crate::{
    logic::script::Step,
    runtime::{
        engine::RunCommand,
        ssh::{host_keys::fingerprint_command, prompt::Prompt},
    },
    ui::screen::frame::{Choice, Context, DialogView, command_line},
};

#[derive(Clone, Debug)]
pub enum SharedDialog {
    /// Confirms stopping the run.
    Stop,
    /// Confirms undoing a step on the run's node with this index.
    Undo { node: usize, step: Step },
    /// Asks for a bookmark's name.
    Bookmark,
    /// An SSH prompt; the thread that sent it blocks until it is answered.
    Prompt { id: u64, prompt: Box<Prompt> },
}

impl SharedDialog {
    pub(crate) fn view(&self, cx: &Context) -> DialogView {
        match self {
            Self::Stop => stop(cx),
            Self::Undo { node, step } => undo(cx, *node, *step),
            Self::Bookmark => DialogView::new(
                "Bookmark this moment",
                ["Give it a short name. It becomes a chapter of the replay."],
                Input::text("save"),
            )
            .with_status_line("Type a name and press Enter, or Esc to cancel."),
            Self::Prompt { prompt, .. } => describe_prompt(cx, prompt),
        }
    }

    /// A prompt's reply is not made here, because it can be a secret.
    pub(crate) fn command(self, cx: &mut Context, answer: Answer) -> Option<RunCommand> {
        match (self, answer) {
            (Self::Stop, Answer::Chosen(index)) => Some(RunCommand::Stop { at_once: index > 0 }),
            (Self::Undo { node, step }, Answer::Chosen(_)) => {
                Some(RunCommand::Undo { node: cx.run.nodes.get(node)?.plan.name.clone(), step })
            }
            (Self::Bookmark, Answer::Typed(name)) if !name.is_empty() => {
                cx.notice = Some(format!("\"{name}\" is now a chapter of the replay."));
                Some(RunCommand::Bookmark(name))
            }
            _ => None,
        }
    }
}

fn stop(cx: &Context) -> DialogView {
    let command = command_line::to_continue(cx);
    let paragraphs = vec![
        format!(
            "\"Stop after this change\" is always safe: nothing is left half done, and \
             `{command}` continues from there."
        ),
        "\"Stop now\" leaves the current command running on the node; the next run checks \
         how it ended."
            .to_owned(),
    ];
    let choices = vec![
        Choice::new(ChoiceKind::Resume, "Keep going"),
        Choice::change("Stop after this change"),
        Choice::change("Stop now"),
    ];
    DialogView::new("Stop?", paragraphs, Input::Choices(choices))
        .with_status_line("Still running. Ctrl-C stops it.")
}

fn undo(cx: &Context, node: usize, step: Step) -> DialogView {
    let name = cx.run.nodes.get(node).map_or("this node", |node| node.plan.name.as_str());
    let paragraphs = vec![
        format!("This undoes {} on {name}, and any later steps there.", step.title()),
        "Files are renamed, never deleted. The other nodes are not touched.".to_owned(),
    ];
    DialogView::new("Undo this step?", paragraphs, Input::confirm("Undo it"))
        .with_status_line("You can always do it again.")
}

fn describe_prompt(cx: &Context, request: &Prompt) -> DialogView {
    match request {
        Prompt::HostKey { host, key_type, fingerprint, replaces, .. } => {
            new_host_key(host, key_type, fingerprint, replaces.as_deref())
        }
        Prompt::Passphrase { file, is_retry } => {
            login("Passphrase", &format!("Passphrase for {}:", cx.path(file)), *is_retry)
        }
        Prompt::Password { user, host, is_retry, .. } => {
            login("Password", &format!("Password for {user} on {host}:"), *is_retry)
        }
        Prompt::Interactive { host, prompt, is_retry, .. } => {
            login("The server asks", &format!("{host}: {prompt}"), *is_retry)
        }
        Prompt::EtcdLogin { user, is_retry } => {
            let question = match user {
                Some(user) => format!("Password for {user} in etcd:"),
                None => "etcd's authentication is on. User (Enter for root):".to_owned(),
            };
            login("Log in to etcd", &question, *is_retry)
        }
        Prompt::SudoPassword { owner: user, host, is_retry, .. } => {
            let question = format!(
                "sudo on {host} needs the password for {user}. It is tried on this machine first."
            );
            login("sudo password", &question, *is_retry)
        }
    }
}

fn login(title: &'static str, question: &str, is_retry: bool) -> DialogView {
    let prefix = if is_retry { "That did not work. " } else { "" };
    DialogView::new(title, [format!("{prefix}{question}")], Input::text("continue"))
        .with_status_line("Kept in memory only: never written to disk, logged or recorded.")
}

/// `replaces` is the key of the machine that this one replaces.
pub(crate) fn new_host_key(
    host: &str,
    key_type: &str,
    fingerprint: &str,
    replaces: Option<&str>,
) -> DialogView {
    let (introduction, closing) = match replaces {
        None => (
            format!("{host} is new to this computer. Its {key_type} key is"),
            format!("A machine posing as {host} would receive the cluster's private keys."),
        ),
        Some(old_key) => (
            format!("{host} is a new machine. Its {key_type} key is"),
            format!("The old machine had {old_key}."),
        ),
    };

    let paragraphs = vec![
        introduction,
        fingerprint.to_owned(),
        "On its console, run this, and paste the output here:".to_owned(),
        fingerprint_command(key_type),
        closing,
    ];
    DialogView::new("Is this the machine you mean?", paragraphs, Input::confirm("Accept this key"))
        .with_status_line("Nothing secret has been sent to this machine.")
}
