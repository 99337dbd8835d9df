//! The wizard's last step: saving the answers as a cluster file.

use std::path::PathBuf;

use super::{
    Answers, Effect, Outcome, WizardDialog, WizardJob,
    answers::{
        certificates, clients,
        etcd::{self, Setting, reject},
    },
    order,
};
use crate::{
    app::new_cluster::{NewCluster, SaveError, Source},
    ui::screen::frame::Context,
};

/// Saves the cluster, or shows the first validation error.
pub(crate) fn start(cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
    if answers.certificates.on_nodes.is_fetching {
        return Vec::new();
    }

    match new_cluster(answers) {
        Ok(cluster) => {
            answers.certificates.on_nodes.is_fetching =
                matches!(cluster.source, Source::OnNodes(_));
            vec![Effect::Job(WizardJob::Save { answers: Box::new(cluster), move_aside: false })]
        }
        Err(message) => {
            cx.notice = Some(message);
            Vec::new()
        }
    }
}

/// What Enter does on the wizard's last page.
pub(crate) fn describe_saving(answers: &Answers) -> String {
    if answers.certificates.on_nodes.is_fetching {
        return "Copying the certificates and keys to this computer.".to_owned();
    }
    let folder = answers.etcd.folder().trim_end_matches('/');
    format!("Enter saves {folder}/cluster.toml, then checks the machines.")
}

/// All answers, or the first validation error.
fn new_cluster(answers: &Answers) -> Result<NewCluster, String> {
    let cluster = etcd::cluster_file(answers)?;
    let source = certificates::source(answers)?;
    clients::policy(answers)?;

    Ok(NewCluster {
        has_members: etcd::has_members(answers),
        cluster,
        folder: answers.etcd.folder().to_owned(),
        source,
    })
}

/// Saves the cluster and moves the existing file aside, or else asks for another folder.
pub(crate) fn on_file_exists(
    cx: &mut Context,
    answers: &mut Answers,
    moves_aside: bool,
) -> Vec<Effect> {
    if !moves_aside {
        return reject(
            answers,
            Setting::Folder,
            "This folder has another cluster file.".to_owned(),
        );
    }

    let mut effects = start(cx, answers);
    for effect in &mut effects {
        if let Effect::Job(WizardJob::Save { move_aside, .. }) = effect {
            *move_aside = true;
        }
    }
    effects
}

pub(crate) fn on_saved(
    cx: &mut Context,
    answers: &mut Answers,
    result: Result<PathBuf, SaveError>,
) -> Vec<Effect> {
    answers.certificates.on_nodes.is_fetching = false;
    match result {
        Ok(file) => return answers.finish(Outcome::NewCluster(file)),
        Err(SaveError::Exists { file }) => {
            return vec![Effect::AskLater(WizardDialog::MoveAside { file })];
        }
        Err(SaveError::Release(message)) if order::may_save(cx.page) => {
            return reject(answers, Setting::Source, message);
        }
        Err(SaveError::Release(message) | SaveError::Other(message)) => cx.notice = Some(message),
    }
    Vec::new()
}
