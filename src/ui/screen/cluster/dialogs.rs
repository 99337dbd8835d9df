//! The dialogs of the pages about a running cluster.

use super::{
    ClusterJob, Effect, Live,
    jobs::{Artifact, CertificateFiles},
    live::{applications, backups::BackupJob},
    pages::Pages,
};
use crate::{
    app::confirmation::{instruction, reset_warning_for},
    cluster::{MemberName, url_login},
    logic::{
        connect::{Client, ClientKey},
        steps::{backup::status::BackupEntry, install::remedy::Remedy},
    },
    ui::screen::{
        frame::{
            Choice, Context, DialogView, Exit, JobError,
            dialog::{self, Answer, Input},
        },
        kit::text,
    },
};

#[derive(Clone, Debug)]
pub enum ClusterDialog {
    /// Confirms resetting the cluster with this name.
    UndoAll(String),
    /// Confirms copying a file from another node.
    Remedy { node: MemberName, remedy: Remedy },
    /// Confirms replacing the CA in the cluster's folder.
    NewCa,
    /// Shows why a fix could not write its files. The status line is too short for that.
    NotSaved(JobError),
    /// Confirms writing an application's files, which can include a new private key.
    Connect { client: Client, key: ClientKey },
    /// Asks what to do with a backup.
    Backup(BackupEntry),
}

impl ClusterDialog {
    pub(super) fn undo_all(cx: &Context) -> Self {
        Self::UndoAll(cx.run.started.as_ref().map_or_default(|run| run.cluster.to_string()))
    }

    pub(crate) fn view(&self, live: &Live) -> DialogView {
        match self {
            Self::UndoAll(name) => {
                let effect = "This stops etcd on all machines, deletes its TLS keys, and renames \
                              its data. The packages stay. You then return to the review.";
                let input = Input::Name { name: name.clone(), action: "undo everything" };
                DialogView::new("Undo everything?", describe_reset(live, effect, name), input)
            }
            Self::Remedy { node, remedy } => DialogView::new(
                "Write this file?",
                preview(node, remedy),
                Input::confirm("Write it and try again"),
            )
            .with_status_line("Nothing is written yet. Afterwards, the node is tried again."),
            Self::NewCa => {
                let text = "This saves a new CA and new certificates in the cluster's folder. The \
                            old files get dated names. No member changes yet: the menu then leads \
                            through each step.";
                DialogView::new("Create a new CA?", [text], Input::confirm("Create it"))
            }
            Self::NotSaved(error) => DialogView::new(
                "Nothing was saved",
                [error.to_sentence()],
                Input::Choices(vec![Choice::cancel()]),
            ),
            Self::Connect { client, key } => connect(client, key),
            Self::Backup(_) => {
                let text = "A rehearsal restores it into a scratch etcd on one node, and leaves the \
                            cluster alone. A restore first shows its plan, and what would be lost.";
                let choices =
                    vec![Choice::cancel(), Choice::change("Rehearse"), Choice::change("Restore")];
                DialogView::new("Rehearse or restore this backup?", [text], Input::Choices(choices))
            }
        }
    }

    pub(crate) fn on_answer(self, pages: &mut Pages, answer: &Answer) -> Vec<Effect> {
        let Answer::Chosen(index) = answer else { return Vec::new() };
        match self {
            Self::UndoAll(_) => vec![Effect::Exit(Exit::UndoAll)],
            Self::Remedy { node, remedy } => pages.dashboard.failure.apply_remedy(node, remedy),
            Self::NewCa => vec![Effect::Job(ClusterJob::SaveArtifact(Artifact::Files(
                CertificateFiles::NewCa,
            )))],
            Self::NotSaved(_) => Vec::new(),
            Self::Connect { client, key } => pages.connect.on_confirmed(client, key),
            Self::Backup(entry) if *index == 0 => {
                pages.backups.start("Rehearsing", BackupJob::Rehearse(entry))
            }
            Self::Backup(entry) => pages.backups.start("Verifying", BackupJob::Open(entry)),
        }
    }
}

/// The paragraphs before a reset of the cluster `name`.
pub(crate) fn describe_reset(live: &Live, effect: &str, name: &str) -> Vec<String> {
    let clients = applications::statuses(live).iter().map(|status| &status.client);
    let mut paragraphs = vec![effect.to_owned()];
    paragraphs.extend(reset_warning_for(clients));
    paragraphs.push(instruction(name));
    paragraphs
}

fn connect(client: &Client, key: &ClientKey) -> DialogView {
    let text = match key {
        ClientKey::None => format!("{client} gets its settings. It needs no private key."),
        ClientKey::Own => format!(
            "{client} gets its settings and a private key, unless its key is still good. Anyone \
             with that key can connect to the cluster."
        ),
        ClientKey::Members { certificate } => {
            let file = certificate.file_name().unwrap_or_default().display();
            let paragraphs = [
                format!(
                    "The CA's key is not here, so quorate cannot issue a certificate. {client} can \
                     use the members' own {file}, as the lab does."
                ),
                "Anyone with its key can impersonate a member.".to_owned(),
            ];
            let input = Input::confirm("Use the members' certificate");
            return DialogView::new("Share the members' key?", paragraphs, input);
        }
    };
    DialogView::new("Connect this application?", [text], Input::confirm("Connect it"))
}

/// Limits the preview of a remedy's file.
const MAX_FILE_LINES: usize = 3;

/// Previews a file to copy from another node.
fn preview(node: &MemberName, remedy: &Remedy) -> Vec<String> {
    let Remedy::File { from, path, owner, lines } = remedy else { return Vec::new() };
    let mut paragraphs =
        vec![format!("{path} ({owner}), the same on all other nodes. From {from}:")];

    let content: Vec<_> = lines.iter().filter(|line| !line.trim().is_empty()).collect();
    paragraphs.extend(
        content
            .iter()
            .take(MAX_FILE_LINES)
            .map(|line| text::fit(line, usize::from(dialog::MAX_WIDTH) - 5)),
    );
    if content.len() > MAX_FILE_LINES {
        paragraphs.push(format!("… and {} more lines", content.len() - MAX_FILE_LINES));
    }

    if lines.iter().any(|line| url_login::is_hidden(line)) {
        paragraphs.push("It also contains a login, which is copied but never shown.".to_owned());
    }
    paragraphs.push(format!("Nothing else changes on {node}."));
    paragraphs
}
