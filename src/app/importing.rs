//! The steps of an import and their wording, for both the command and the wizard.

use std::{
    path::{self, Path, PathBuf},
    sync::Arc,
};

use itertools::Itertools;

use super::{
    Result,
    cluster_file::{self, CLUSTER_FILE, LoadedCluster},
    keys,
    launch::open_certificates,
};
use crate::{
    base::words::{count, number},
    cluster::{Cluster, ClusterName, Member, backup::hide_after},
    logic::findings::{Diagnosis, Finding},
    runtime::{
        engine::{Connector, connector::ssh::SshConnector, status::StatusReader},
        history::known,
        import::{self, Discovery, Entry, ImportError},
        ssh::{Cancel, host_keys::shared},
    },
};

/// All texts but the file are sentences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundCluster {
    pub headline: String,
    pub notes: Vec<String>,
    /// The content of `cluster.toml`.
    pub file: String,
    /// Which keys would be copied, and why. `None` if the cluster has none.
    pub key_question: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedCluster {
    pub file: PathBuf,
    /// What quorate can and cannot do with the cluster, in sentences.
    pub verdict: String,
    /// Whether the members answer with the saved files.
    pub status_works: bool,
    /// Whether the cluster page can show the members, or else their repair.
    pub can_open: bool,
}

/// The cluster file that an import's folder already has. Fails if `dir` cannot be a folder.
pub(crate) fn existing_file(dir: &Path) -> Result<Option<PathBuf>> {
    let file = path::absolute(dir.join(CLUSTER_FILE))?;
    let exists =
        file.try_exists().map_err(|error| ImportError::Io { path: dir.to_owned(), error })?;
    Ok(exists.then_some(file))
}

/// A cluster that was found, but is not saved yet.
pub(crate) struct PendingImport {
    found: Discovery,
    file: PathBuf,
    /// Has the login for this cluster's etcd.
    ssh: SshConnector,
}

impl PendingImport {
    /// The fault that the owner has to repair before a takeover.
    pub(crate) fn repair(&self) -> Option<&Diagnosis> {
        self.found.repair.as_ref().or(self.found.hindrance.as_ref())
    }

    pub(crate) fn discover(
        ssh: &SshConnector,
        entry: &Entry,
        dir: &Path,
        cancel: &Cancel,
    ) -> Result<Self> {
        let dir = dir.canonicalize().or_else(|_| path::absolute(dir))?;
        let file = dir.join(CLUSTER_FILE);
        let is_taken = |name: &ClusterName| {
            known::file_of(name.as_str()).is_some_and(|other| other != file && other.exists())
        };
        let name =
            ClusterName::derive(&dir.file_name().unwrap_or_default().to_string_lossy(), is_taken);
        let ssh = ssh.for_another_cluster();
        let found = import::discover(&ssh, entry, name, cancel)?;
        let ssh = ssh.with_login(entry.login.clone()).with_jump(found.cluster.jump.clone());
        Ok(Self { found, file, ssh })
    }

    /// The connector that has the login for this cluster's etcd.
    pub(crate) fn into_connector(self) -> SshConnector {
        self.ssh
    }

    pub(crate) fn summary(&self) -> FoundCluster {
        let Discovery { cluster, running, keys, notes, .. } = &self.found;
        let version = running.version.map_or_default(|version| format!(" {version}"));
        let mut members = cluster.members.iter().map(|m| format!("{} ({})", m.name, m.address));
        let keys = match keys.as_slice() {
            [] => None,
            [key] => Some(format!("the private key {} from {}", key.path, key.member.name)),
            keys => Some(format!("{} private keys from the members", number(keys.len()))),
        };

        FoundCluster {
            headline: format!(
                "Found etcd{version} with {}, cluster ID {}: {}.",
                count(cluster.members.len(), "member"),
                running.cluster,
                members.join(", ")
            ),
            notes: notes.clone(),
            file: hide_after(&self.found.text()),
            key_question: keys.map(|keys| {
                format!(
                    "`status` and the cluster page need {keys}. Anyone with a key can read and write \
                     all data."
                )
            }),
        }
    }

    pub(crate) fn save(&self, copy_keys: bool) -> Result<SavedCluster> {
        let ssh = &self.ssh;
        import::save(&self.found, &self.file, copy_keys.then_some(ssh))?;
        shared::update(&self.file, &ssh.host_keys(&self.found.cluster.members))
            .map_err(|error| ImportError::Io { path: shared::path(&self.file), error })?;
        let loaded = cluster_file::read(&self.file)?;
        known::remember(&loaded.cluster.name, &self.file)?;

        let has_keys = keys::can_connect(&loaded, &keys::missing(&loaded));
        let status_problem = if has_keys {
            status_problem(&loaded, &self.found.cluster.members, ssh)?
                .map(|why| format!("`status` gets no answer ({why})"))
        } else {
            Some(format!(
                "`quorate status {} --copy-keys` copies the keys later",
                loaded.argument()
            ))
        };
        let works = match &status_problem {
            None => "`status`, the cluster page and `backup` work.".to_owned(),
            Some(problem) => format!("`backup` works; {problem}."),
        };

        let sentences = match self.found.repair.clone() {
            Some(repair) => {
                let repair = repair.for_cluster(&loaded.argument());
                let Finding { headline, cause, remedy, .. } = repair.finding();
                let mut sentences = vec![headline, cause, remedy];
                if repair.fixes().is_empty() {
                    sentences.push(next_step(&loaded.argument()));
                }
                sentences.extend((!has_keys).then_some(works));
                sentences
            }
            None => vec![self.describe_changes(&loaded.argument()), works],
        };
        Ok(SavedCluster {
            file: self.file.clone(),
            verdict: sentences.into_iter().chain(self.found.user_advice()).join(" "),
            status_works: status_problem.is_none(),
            can_open: status_problem.is_none() || (has_keys && self.found.repair.is_some()),
        })
    }

    /// A sentence on what it takes for quorate to change the cluster.
    fn describe_changes(&self, cluster: &str) -> String {
        if let Some(hindrance) = self.found.hindrance.clone() {
            let has_commands = !hindrance.manual_steps().is_empty();
            let advice = hindrance.for_cluster(cluster).with_remedy();
            if has_commands { format!("{advice} {}", next_step(cluster)) } else { advice }
        } else if self.found.needs_tls_move {
            format!("Changes need the move to TLS: `quorate enable-tls {cluster}` shows the way.")
        } else if let Some(why) = &self.found.obstacle {
            format!("quorate cannot make changes to it, because of this: {why}.")
        } else if self.found.needs_takeover {
            format!("Changes need a takeover, which `quorate plan {cluster} --live` shows.")
        } else {
            format!("`quorate plan {cluster} --live` shows what `up` would change.")
        }
    }
}

fn next_step(cluster: &str) -> String {
    format!("Then `quorate plan {cluster} --live` shows the next step.")
}

/// Asks the `members` as `status` does, with the logins that have found them. Returns the first
/// error if none answers.
fn status_problem(
    loaded: &LoadedCluster,
    members: &[Member],
    ssh: &SshConnector,
) -> Result<Option<String>> {
    let ssh = ssh.with_login(loaded.cluster.login.clone()).non_interactive();
    let network = ssh.network().clone();
    let reader = StatusReader::new(
        Arc::new(Cluster { members: members.to_vec(), ..Cluster::clone(&loaded.cluster) }),
        open_certificates(loaded)?,
        network,
        Some(Arc::new(ssh)),
    );

    let members = reader.poll().members;
    let errors: Option<Vec<_>> =
        members.iter().map(|member| member.response.as_ref().err()).collect();
    Ok(errors.and_then(|errors| errors.first().map(ToString::to_string)))
}
