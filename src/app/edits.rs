//! Keeps edits to the cluster file and its certificates in memory, until their plan is started or saved.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use super::{
    FailedTo, Result,
    certificates::{
        self,
        renewal::{self, Renewal, RenewalError},
    },
    cluster_file::{self, LoadedCluster},
    kept_cluster,
    launch::{LaunchError, needed_certificates, open_renewed_vault},
    releases::missing_archive,
    replacement,
};
use crate::{
    base::{
        atomic_file,
        file_set::Replaced,
        input_file::{FileKind, read_text},
    },
    cluster::{Cluster, MemberName},
    logic::steps::Operation,
    pki::Validity,
    runtime::{
        engine::{RunConfig, Vault},
        mirror_login,
    },
};

/// The cluster file, with the edits that are not written yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterFile {
    pub text: String,
    pub cluster: Arc<Cluster>,
}

/// The front end writes a job's changes only when the user starts or saves the plan that follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EditJob {
    Read,
    /// Replace the file's text, but only if it still equals `before`.
    Write {
        before: String,
        after: String,
        /// Gets a certificate, if it has none that is usable.
        new_member: Option<MemberName>,
    },
    Renew {
        validity: Validity,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EditReport {
    Read(Box<ClusterFile>),
    Done,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum EditError {
    #[error("{} was changed after the edit was planned", .0.display())]
    ChangedAfterPlan(PathBuf),
    #[error("the cluster file was changed meanwhile; check the edit, then press Enter again")]
    ChangedMeanwhile,
    #[error("the folder under \"Release from\" has no {0}")]
    NoArchive(String),
    #[error("{member} needs a certificate in {}, and quorate cannot issue it: {error}{}", path.display(), certificates::renew_advice(error, cluster))]
    NoCertificate { member: MemberName, path: PathBuf, error: Box<RenewalError>, cluster: Box<str> },
    #[error("{error}{}", certificates::renew_advice(error, cluster))]
    Renewal { error: RenewalError, cluster: String },
}

/// The edits to one cluster's files that are not written yet. Clones share them.
#[derive(Clone)]
pub(crate) struct PendingEdits {
    file: PathBuf,
    edits: Arc<Mutex<Edits>>,
}

#[derive(Default)]
struct Edits {
    text: Option<TextEdit>,
    renewals: Vec<Renewal>,
}

struct TextEdit {
    on_disk: String,
    edited: String,
}

impl PendingEdits {
    pub(crate) fn new(file: &Path) -> Self {
        Self { file: file.to_owned(), edits: Arc::default() }
    }

    /// Changes no file: see [`Self::write`].
    pub(crate) fn run(&self, job: EditJob) -> Result<EditReport> {
        match job {
            EditJob::Read => {
                let (text, loaded) = self.read(&mut self.lock())?;
                return Ok(EditReport::Read(Box::new(ClusterFile {
                    text,
                    cluster: loaded.cluster,
                })));
            }
            EditJob::Renew { validity } => {
                self.renew(validity).failed_to("renew the certificates")?;
            }
            EditJob::Write { before, after, new_member } => {
                self.edit_text(before, after, new_member.as_ref())?;
            }
        }
        Ok(EditReport::Done)
    }

    pub(crate) fn renew(&self, validity: Validity) -> Result<()> {
        let mut edits = self.lock();
        let (_, loaded) = self.read(&mut edits)?;
        let failed = |error| EditError::Renewal { error, cluster: loaded.argument() };
        edits.renewals.push(renewal::issue_all(&loaded, validity).map_err(failed)?);
        Ok(())
    }

    /// Edits the file as `--keep-version` and `--keep-data-dir` ask, and gives the run the result.
    pub(crate) fn adapt_to_kept_cluster(
        &self,
        loaded: &mut LoadedCluster,
        config: &mut RunConfig,
    ) -> Result<()> {
        let kept = &config.request.consents.kept;
        if kept.is_empty() {
            return Ok(());
        }

        let (before, current) = self.read(&mut self.lock())?;
        let after = kept_cluster::edit(&before, &current.cluster.etcd, kept)
            .failed_to("edit the cluster file")?;
        self.edit_text(before, after, None)?;

        loaded.cluster = self.load()?.cluster;
        loaded.leave_out(&config.request.consents.gone)?;
        config.cluster = Arc::clone(&loaded.cluster);
        config.vault = self.open_vault(loaded)?;
        Ok(())
    }

    /// Gives a run the certificates that it needs and the folder lacks.
    pub(crate) fn add_certificates(
        &self,
        loaded: &LoadedCluster,
        config: &mut RunConfig,
    ) -> Result<()> {
        if self.certify_new_machines(loaded, &config.request.operation) {
            config.vault = self.open_vault(loaded)?;
        }
        if let Some(renewal) = needed_certificates(loaded, config)? {
            self.lock().renewals.push(renewal);
            config.vault = self.open_vault(loaded)?;
        }
        Ok(())
    }

    /// Returns whether a replacement has needed a new certificate.
    pub(crate) fn certify_new_machines(
        &self,
        loaded: &LoadedCluster,
        operation: &Operation,
    ) -> bool {
        let mut edits = self.lock();
        let Some(renewal) = replacement::certificates(loaded, operation, &edits.renewals) else {
            return false;
        };
        edits.renewals.push(renewal);
        true
    }

    /// The cluster as it is with the edits.
    pub(crate) fn load(&self) -> Result<LoadedCluster> {
        Ok(self.read(&mut self.lock())?.1)
    }

    pub(crate) fn open_vault(&self, loaded: &LoadedCluster) -> Result<Arc<Vault>> {
        open_renewed_vault(loaded, &self.lock().renewals)
    }

    pub(crate) fn discard(&self) {
        *self.lock() = Edits::default();
    }

    pub(crate) fn is_empty(&self) -> bool {
        let edits = self.lock();
        edits.text.is_none() && edits.renewals.is_empty()
    }

    pub(crate) fn writes_certificate(&self, path: &Path) -> bool {
        self.lock().renewals.iter().any(|renewal| renewal.content(path).is_some())
    }

    /// Writes all edits, or none. Returns the paths of the new certificates and keys.
    pub(crate) fn write(&self) -> Result<Vec<PathBuf>> {
        let mut edits = self.lock();
        let mut renewed = Vec::new();
        if let Err(error) = self.write_files(&edits, &mut renewed) {
            renewed.iter().rev().for_each(Replaced::roll_back);
            return Err(error);
        }
        *edits = Edits::default();
        Ok(renewed.into_iter().flat_map(|files| files.written).collect())
    }

    /// The cluster file comes last: after a crash, it names no member that lacks a certificate.
    fn write_files(&self, edits: &Edits, renewed: &mut Vec<Replaced>) -> Result<()> {
        let file = &self.file;
        if self.is_outdated(edits) {
            return Err(EditError::ChangedAfterPlan(file.clone()).into());
        }
        for renewal in &edits.renewals {
            renewed.push(renewal.write().map_err(LaunchError::Renewal)?);
        }

        let Some(text) = &edits.text else { return Ok(()) };
        let edited = self.move_new_login(text)?;
        atomic_file::rewrite(file, edited.as_bytes()).failed_to(format!("write {}", file.display()))
    }

    /// Saves the login of a new `source` in its own file, and returns the edited text without it.
    fn move_new_login(&self, text: &TextEdit) -> Result<String> {
        let loaded = cluster_file::parse(&self.file, &text.edited)?;
        let Some(mirror) = loaded.cluster.etcd.source.mirror() else {
            return Ok(text.edited.clone());
        };
        let url = mirror.joined();
        if text.on_disk.contains(&url) || !text.edited.contains(&url) {
            return Ok(text.edited.clone());
        }

        mirror_login::save(loaded.dir(), &loaded.cluster.etcd.source)
            .failed_to("save the mirror's login")?;
        Ok(text.edited.replace(&url, &mirror.public))
    }

    fn lock(&self) -> MutexGuard<'_, Edits> {
        self.edits.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_outdated(&self, edits: &Edits) -> bool {
        let is_on_disk =
            |text: &str| read_text(&self.file, FileKind::CLUSTER).is_ok_and(|now| now == text);
        edits.text.as_ref().is_some_and(|text| !is_on_disk(&text.on_disk))
    }

    /// The user's own later changes to the file win over the edits.
    fn read(&self, edits: &mut Edits) -> Result<(String, LoadedCluster)> {
        if self.is_outdated(edits) {
            *edits = Edits::default();
        }
        let text = match &edits.text {
            Some(text) => text.edited.clone(),
            None => cluster_file::read_cluster_text(&self.file)?,
        };
        let loaded = cluster_file::parse(&self.file, &text)?;
        Ok((text, loaded))
    }

    fn edit_text(
        &self,
        before: String,
        after: String,
        new_member: Option<&MemberName>,
    ) -> Result<()> {
        let mut edits = self.lock();
        let (text, old) = self.read(&mut edits)?;
        if before != text {
            return Err(EditError::ChangedMeanwhile.into());
        }

        let new = cluster_file::parse(&self.file, &after)?;
        let (old_etcd, new_etcd) = (&old.cluster.etcd, &new.cluster.etcd);
        if (new_etcd.version, &new_etcd.source) != (old_etcd.version, &old_etcd.source)
            && let Some(name) = missing_archive(new_etcd)
        {
            return Err(EditError::NoArchive(name).into());
        }

        let earlier = edits.renewals.len();
        if let Some(name) = new_member {
            edits.renewals.extend(ensure_certificate(&new, name)?);
        }
        if let Err(error) = open_renewed_vault(&new, &edits.renewals) {
            edits.renewals.truncate(earlier);
            return Err(error);
        }

        let on_disk = edits.text.take().map_or(before, |text| text.on_disk);
        edits.text = (after != on_disk).then_some(TextEdit { on_disk, edited: after });
        Ok(())
    }
}

fn ensure_certificate(loaded: &LoadedCluster, name: &MemberName) -> Result<Option<Renewal>> {
    let tls = &loaded.cluster.tls;
    if certificates::are_usable(tls, loaded.member(name)?) {
        return Ok(None);
    }
    let failed = |error| EditError::NoCertificate {
        member: name.clone(),
        path: tls.cert_of(name),
        error: Box::new(error),
        cluster: loaded.argument().into(),
    };
    Ok(Some(renewal::issue_for(loaded, name).map_err(failed)?))
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeMap, fs};

    use tempfile::TempDir;

    use super::*;
    use crate::{
        cluster::{Login, file::edit::Edit},
        pki::{Pairs, issue_for},
    };

    const SAMPLE: &str = include_str!("../../tests/fixtures/cluster.toml");
    const ADD: Edit<'_> = Edit::AddMember {
        name: "n6",
        address: "192.0.2.6",
        ssh_host: "",
        login: &Login { user: None, port: None, identity: None, known_hosts: None },
    };

    fn folder(pairs: Pairs) -> (TempDir, PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("cluster.toml");
        let pair = if pairs == Pairs::Shared { "\"kubernetes" } else { "\"{member}" };
        fs::write(&file, SAMPLE.replace("\"kubernetes", pair)).unwrap();
        let cluster = cluster_file::read(&file).unwrap().cluster;
        let now = jiff::Timestamp::now();
        issue_for(&cluster, pairs, now.as_second(), 99).unwrap().write_set(dir.path()).unwrap();
        (dir, file)
    }

    fn files(dir: &TempDir) -> BTreeMap<PathBuf, Vec<u8>> {
        let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
        let paths = paths.filter(|path| !path.ends_with(".gitignore"));
        paths.map(|path| (path.clone(), fs::read(path).unwrap())).collect()
    }

    fn job(file: &Path, edit: Edit<'_>) -> EditJob {
        let before = read_text(file, FileKind::CLUSTER).unwrap();
        let new_member = matches!(edit, Edit::AddMember { .. }).then(|| "n6".parse().unwrap());
        EditJob::Write { after: edit.apply(&before).unwrap(), before, new_member }
    }

    #[test]
    fn a_plan_sees_the_edits_that_reach_the_disk_only_when_they_are_written() {
        for pairs in [Pairs::Shared, Pairs::PerMember] {
            let (dir, file) = folder(pairs);
            let pending = PendingEdits::new(&file);
            let before = files(&dir);
            assert_eq!(pending.run(job(&file, ADD)).unwrap(), EditReport::Done);
            assert_eq!(
                pending.run(EditJob::Renew { validity: Validity::Days(7) }).unwrap(),
                EditReport::Done
            );
            let planned = pending.open_vault(&pending.load().unwrap()).unwrap();
            assert_eq!(planned.node_files().len(), 6);
            assert!(files(&dir) == before, "{:?}", files(&dir).keys());

            pending.write().unwrap();
            let loaded = cluster_file::read(&file).unwrap();
            let written = Vault::open(&loaded.cluster).unwrap();
            for member in &loaded.cluster.members {
                assert!(ensure_certificate(&loaded, &member.name).unwrap().is_none());
                let [planned, written] =
                    [&*planned, &written].map(|vault| vault.files_for(&member.name).unwrap());
                assert_eq!((&planned.cert, &planned.key), (&written.cert, &written.key));
            }
            let kept = files(&dir);
            let mut old = before.iter().filter(|(path, _)| **path != file);
            assert!(old.all(|(_, old)| kept.values().any(|now| now == old)), "moved aside");
        }
    }

    #[test]
    fn promise_6_a_typed_login_gets_its_own_file_and_a_written_one_stays() {
        let (dir, file) = folder(Pairs::Shared);
        let pending = PendingEdits::new(&file);
        let upgrade = |version, source: &str| {
            pending.run(job(&file, Edit::Release { version, source })).unwrap();
            pending.write().unwrap();
            assert_eq!(pending.load().unwrap().cluster.etcd.source, source.parse().unwrap());
            fs::read_to_string(&file).unwrap()
        };

        let text = upgrade("3.6.17", "https://jo:sesame@m/etcd");
        assert!(text.contains("\"https://m/etcd\""), "{text}");

        fs::write(&file, text.replace("//m/", "//own:login@m/")).unwrap();
        assert!(upgrade("3.6.18", "https://own:login@m/etcd").contains("own:login@"));
        let saved = fs::read_to_string(dir.path().join("mirror-login")).unwrap();
        assert_eq!(saved, "https://jo:sesame@m\n");
    }

    #[test]
    fn edits_are_not_written_over_the_users_own_changes() {
        let (dir, file) = folder(Pairs::Shared);
        let pending = PendingEdits::new(&file);
        assert_eq!(pending.run(job(&file, ADD)).unwrap(), EditReport::Done);
        fs::write(&file, format!("{SAMPLE}# mine\n")).unwrap();
        let before = files(&dir);
        assert!(pending.write().unwrap_err().to_string().contains("was changed after"));
        assert_eq!(pending.load().unwrap().cluster.members.len(), 5);
        pending.write().unwrap();
        assert_eq!(files(&dir), before);
    }

    #[test]
    fn a_failed_job_names_its_cause_and_changes_no_file() {
        let (dir, file) = folder(Pairs::Shared);
        let pending = PendingEdits::new(&file);
        let stale = job(&file, Edit::RemoveMember("icc-etcd-5"));
        fs::write(&file, format!("{SAMPLE}# newer\n")).unwrap();
        fs::remove_file(dir.path().join("ca-key.pem")).unwrap();
        let before = files(&dir);
        for (job, cause) in [
            (stale, "changed meanwhile"),
            (job(&file, ADD), "ca-key.pem"),
            (EditJob::Renew { validity: Validity::Days(7) }, "ca-key.pem"),
            (job(&file, Edit::Release { version: "3.6.17", source: "." }), "etcd-v3.6.17"),
        ] {
            let error = pending.run(job).unwrap_err().to_string();
            assert!(error.contains(cause), "{error}");
            pending.write().unwrap();
            assert!(files(&dir) == before, "{cause}");
        }
    }
}
