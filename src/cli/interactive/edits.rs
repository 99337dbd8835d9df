//! Keeps the screen's edits to local files in memory, until their plan is started or saved.

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use color_eyre::eyre::{Result, WrapErr, bail, eyre};

use crate::{
    base::{atomic_file, sanitize},
    cli::support::{
        find::{self, LoadedCluster},
        launch::open_renewed_vault,
        machines::missing_archive,
        renewal::{self, Renewal, RenewedFiles},
        user_files::read_text,
    },
    cluster::MemberName,
    event::words::capitalize,
    pki::{Verdict, inspect_files},
    runtime::engine::{RunConfig, Vault},
    ui::screen::edits::{ClusterFile, EditJob, EditReport},
};

/// The edits to one cluster's files that are not written yet. Clones share them.
#[derive(Clone)]
pub(super) struct PendingEdits {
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
    pub(super) fn new(file: &Path) -> Self {
        Self { file: file.to_owned(), edits: Arc::default() }
    }

    pub(super) fn run(&self, job: EditJob) -> EditReport {
        self.try_run(job).unwrap_or_else(|error| {
            EditReport::Failed(format!("{}.", capitalize(&sanitize::text(&format!("{error:#}")))))
        })
    }

    pub(super) fn renew(&self, days: u32) -> Result<()> {
        let mut edits = self.lock();
        let (_, loaded) = self.read(&mut edits)?;
        edits.renewals.push(renewal::issue_all(&loaded, days)?);
        Ok(())
    }

    /// Gives a run that applies the cluster file certificates with the file's extra names.
    pub(super) fn add_extra_names(
        &self,
        loaded: &LoadedCluster,
        config: &mut RunConfig,
    ) -> Result<()> {
        if config.applies_file()
            && let Some(renewal) = renewal::add_extra_names(loaded, &config.vault)
        {
            self.lock().renewals.push(renewal);
            config.vault = self.open_vault(loaded)?;
        }
        Ok(())
    }

    /// The cluster as it is with the edits.
    pub(super) fn load(&self) -> Result<LoadedCluster> {
        Ok(self.read(&mut self.lock())?.1)
    }

    pub(super) fn open_vault(&self, loaded: &LoadedCluster) -> Result<Arc<Vault>> {
        open_renewed_vault(loaded, &self.lock().renewals)
    }

    pub(super) fn discard(&self) {
        *self.lock() = Edits::default();
    }

    /// Writes all edits, or none.
    pub(super) fn write(&self) -> Result<()> {
        let mut edits = self.lock();
        let mut renewed = Vec::new();
        if let Err(error) = self.write_files(&edits, &mut renewed) {
            renewed.iter().rev().for_each(RenewedFiles::roll_back);
            return Err(error);
        }
        *edits = Edits::default();
        Ok(())
    }

    /// The cluster file comes last: after a crash, it names no member that lacks a certificate.
    fn write_files(&self, edits: &Edits, renewed: &mut Vec<RenewedFiles>) -> Result<()> {
        let file = &self.file;
        if self.is_outdated(edits) {
            bail!("{} was changed after the edit was planned", file.display());
        }
        for renewal in &edits.renewals {
            renewed.push(renewal.write().wrap_err("failed to write the certificates")?);
        }
        let Some(text) = &edits.text else { return Ok(()) };
        fs::metadata(file)
            .map(|metadata| metadata.permissions().mode() & 0o777)
            .and_then(|mode| atomic_file::write_with_mode(file, text.edited.as_bytes(), mode))
            .wrap_err_with(|| format!("failed to write {}", file.display()))
    }

    fn lock(&self) -> MutexGuard<'_, Edits> {
        self.edits.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_outdated(&self, edits: &Edits) -> bool {
        let is_on_disk = |text: &str| read_text(&self.file).is_ok_and(|now| now == text);
        edits.text.as_ref().is_some_and(|text| !is_on_disk(&text.on_disk))
    }

    /// The user's own later changes to the file win over the edits.
    fn read(&self, edits: &mut Edits) -> Result<(String, LoadedCluster)> {
        if self.is_outdated(edits) {
            *edits = Edits::default();
        }
        let text = match &edits.text {
            Some(text) => text.edited.clone(),
            None => find::read_cluster_text(&self.file)?,
        };
        let loaded = find::parse(&self.file, &text)?;
        Ok((text, loaded))
    }

    fn try_run(&self, job: EditJob) -> Result<EditReport> {
        match job {
            EditJob::Read => {
                let (text, loaded) = self.read(&mut self.lock())?;
                return Ok(EditReport::Read(Box::new(ClusterFile { text, spec: loaded.spec })));
            }
            EditJob::Renew { days } => {
                self.renew(days).wrap_err("failed to renew the certificates")?;
            }
            EditJob::Write { before, after, new_member } => {
                self.edit_text(before, after, new_member.as_ref())?;
            }
        }
        Ok(EditReport::Done)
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
            bail!("the cluster file was changed meanwhile; check the edit, then press Enter again");
        }
        let new = find::parse(&self.file, &after)?;
        if (new.etcd.version, &new.etcd.source) != (old.etcd.version, &old.etcd.source)
            && let Some(name) = missing_archive(&new.etcd)
        {
            bail!("the folder under \"Release from\" has no {name}");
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
    let (tls, now) = (&loaded.cluster.tls, jiff::Timestamp::now().as_second());
    let checks = inspect_files(tls, loaded.member(name)?, now);
    if checks.is_ok_and(|checks| checks.iter().all(|check| check.verdict != Verdict::Wrong)) {
        return Ok(None);
    }
    renewal::issue_for(loaded, name).map(Some).map_err(|error| {
        let path = tls.cert_of(name);
        eyre!(
            "{name} needs a certificate in {}, and quorate cannot issue it: {error}",
            path.display()
        )
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use tempfile::TempDir;

    use super::*;
    use crate::{
        cluster::file::edit::Edit,
        pki::{Pairs, issue_for},
    };

    const SAMPLE: &str = include_str!("../../../assets/cluster.toml");
    const ADD: Edit<'_> = Edit::AddMember { name: "n6", address: "192.0.2.6", ssh_host: "" };

    fn folder(pairs: Pairs) -> (TempDir, PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("cluster.toml");
        let pair = if pairs == Pairs::Shared { "\"kubernetes" } else { "\"{member}" };
        fs::write(&file, SAMPLE.replace("\"kubernetes", pair)).unwrap();
        let (cluster, now) = (find::read(&file).unwrap().spec.cluster, jiff::Timestamp::now());
        issue_for(&cluster, pairs, now.as_second(), 99).unwrap().write_set(dir.path()).unwrap();
        (dir, file)
    }

    fn files(dir: &TempDir) -> BTreeMap<PathBuf, Vec<u8>> {
        let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
        let paths = paths.filter(|path| !path.ends_with(".gitignore"));
        paths.map(|path| (path.clone(), fs::read(path).unwrap())).collect()
    }

    fn job(file: &Path, edit: Edit<'_>) -> EditJob {
        let before = read_text(file).unwrap();
        let new_member = matches!(edit, Edit::AddMember { .. }).then(|| "n6".parse().unwrap());
        EditJob::Write { after: edit.apply(&before).unwrap(), before, new_member }
    }

    #[test]
    fn a_plan_sees_the_edits_that_reach_the_disk_only_when_they_are_written() {
        for pairs in [Pairs::Shared, Pairs::PerMember] {
            let (dir, file) = folder(pairs);
            let (pending, before) = (PendingEdits::new(&file), files(&dir));
            assert_eq!(pending.run(job(&file, ADD)), EditReport::Done);
            assert_eq!(pending.run(EditJob::Renew { days: 7 }), EditReport::Done);
            let planned = pending.open_vault(&pending.load().unwrap()).unwrap();
            assert_eq!(planned.node_files().len(), 6);
            assert!(files(&dir) == before, "{:?}", files(&dir).keys());

            pending.write().unwrap();
            let loaded = find::read(&file).unwrap();
            let written = Vault::open(&loaded.spec).unwrap();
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
    fn edits_are_not_written_over_the_users_own_changes() {
        let (dir, file) = folder(Pairs::Shared);
        let pending = PendingEdits::new(&file);
        assert_eq!(pending.run(job(&file, ADD)), EditReport::Done);
        fs::write(&file, format!("{SAMPLE}# mine\n")).unwrap();
        let before = files(&dir);
        assert!(pending.write().unwrap_err().to_string().contains("was changed after"));
        assert_eq!(pending.load().unwrap().cluster.members.len(), 5);
        pending.write().unwrap();
        assert!(files(&dir) == before);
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
            (EditJob::Renew { days: 7 }, "ca-key.pem"),
            (job(&file, Edit::Release { version: "3.6.17", source: "." }), "etcd-v3.6.17"),
        ] {
            let report = pending.run(job);
            assert!(
                matches!(&report, EditReport::Failed(why) if why.contains(cause)),
                "{report:?}"
            );
            pending.write().unwrap();
            assert!(files(&dir) == before, "{cause}");
        }
    }
}
