//! Carries out the screen's edits to local files, and undoes those whose plan is not run.

use std::{
    fs, io,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use color_eyre::eyre::{Result, WrapErr, bail, eyre};

use crate::{
    atomic_file,
    cli::support::{
        find::{self, LoadedCluster},
        launch::open_vault,
        machines::missing_archive,
        renewal::{self, Renewal},
        user_files::read_text,
    },
    cluster::MemberName,
    event::words::capitalize,
    pki::{Verdict, inspect_files},
    sanitize,
    screen::edits::{ClusterFile, EditJob, EditReport},
};

/// The edits since the last plan that was run or saved. Dropping this undoes them.
#[derive(Default)]
pub(super) struct PendingEdits(Arc<Mutex<Vec<Undo>>>);

enum Undo {
    Text { file: PathBuf, before: Vec<u8>, after: String },
    Certificates(Renewal),
}

/// Edits one cluster file, and adds each edit to the pending ones.
pub(super) struct Editor {
    file: PathBuf,
    pending: Arc<Mutex<Vec<Undo>>>,
}

impl Editor {
    pub(super) fn run(&self, job: EditJob) -> EditReport {
        // Holding the lock makes an undo wait for a job that is still running.
        let mut pending = lock(&self.pending);
        let earlier = pending.len();
        try_run(&self.file, job, &mut pending).unwrap_or_else(|error| {
            undo_all(pending.split_off(earlier));
            EditReport::Failed(format!("{}.", capitalize(&sanitize::text(&format!("{error:#}")))))
        })
    }
}

impl PendingEdits {
    pub(super) fn editor(&self, file: &Path) -> Editor {
        Editor { file: file.to_owned(), pending: Arc::clone(&self.0) }
    }

    pub(super) fn count(&self) -> usize {
        lock(&self.0).len()
    }

    /// Makes the first `count` edits final.
    pub(super) fn keep(&self, count: usize) {
        let mut pending = lock(&self.0);
        let count = count.min(pending.len());
        pending.drain(..count);
    }

    pub(super) fn undo(&self) {
        undo_all(std::mem::take(&mut *lock(&self.0)));
    }
}

impl Drop for PendingEdits {
    fn drop(&mut self) {
        self.undo();
    }
}

fn lock(pending: &Mutex<Vec<Undo>>) -> MutexGuard<'_, Vec<Undo>> {
    pending.lock().unwrap_or_else(PoisonError::into_inner)
}

fn undo_all(edits: Vec<Undo>) {
    for edit in edits.into_iter().rev() {
        match edit {
            Undo::Certificates(renewal) => renewal.undo(),
            // The user's own later edits must not be lost.
            Undo::Text { file, after, .. } if read_text(&file).is_ok_and(|now| now != after) => {}
            Undo::Text { file, before, .. } => {
                if let Err(error) = replace(&file, &before) {
                    tracing::warn!(%error, "failed to restore the cluster file");
                }
            }
        }
    }
}

fn try_run(file: &Path, job: EditJob, undo: &mut Vec<Undo>) -> Result<EditReport> {
    let loaded = find::read(file)?;
    let bytes = fs::read(file)?;
    let text = sanitize::decode(&bytes);
    match job {
        EditJob::Read => {
            return Ok(EditReport::Read(Box::new(ClusterFile { text, spec: loaded.spec })));
        }
        EditJob::Renew { days } => undo.push(Undo::Certificates(renewal::renew(&loaded, days)?)),
        EditJob::Write { before, .. } if before != text => {
            bail!("the cluster file was changed meanwhile; check the edit, then press Enter again")
        }
        EditJob::Write { before, after, new_member } => {
            if after != before {
                replace(file, after.as_bytes())
                    .wrap_err_with(|| format!("failed to write {}", file.display()))?;
                undo.push(Undo::Text { file: file.to_owned(), before: bytes, after });
            }
            let old_release = (loaded.etcd.version, &loaded.etcd.source);
            let loaded = find::read(file)?;
            if (loaded.etcd.version, &loaded.etcd.source) != old_release
                && let Some(name) = missing_archive(&loaded.etcd)
            {
                bail!("the folder under \"Release from\" has no {name}");
            }
            if let Some(name) = new_member {
                undo.extend(ensure_certificate(&loaded, &name)?.map(Undo::Certificates));
            }
            open_vault(&loaded)?;
        }
    }
    Ok(EditReport::Done)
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

fn replace(file: &Path, contents: &[u8]) -> io::Result<()> {
    atomic_file::write_with_mode(file, contents, fs::metadata(file)?.permissions().mode() & 0o777)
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
    fn a_new_member_gets_a_certificate_and_an_undo_restores_every_file() {
        for pairs in [Pairs::Shared, Pairs::PerMember] {
            let ((dir, file), pending) = (folder(pairs), PendingEdits::default());
            let before = files(&dir);
            assert_eq!(pending.editor(&file).run(job(&file, ADD)), EditReport::Done);
            let loaded = find::read(&file).unwrap();
            assert_eq!(loaded.cluster.members.len(), 6);
            for member in &loaded.cluster.members {
                assert!(ensure_certificate(&loaded, &member.name).unwrap().is_none());
            }
            let replaced = before.iter().filter(|(path, old)| fs::read(path).unwrap() != **old);
            assert_eq!(replaced.count(), if pairs == Pairs::Shared { 3 } else { 1 });
            assert_eq!(pending.editor(&file).run(EditJob::Renew { days: 7 }), EditReport::Done);
            drop(pending);
            assert!(files(&dir) == before, "{:?}", files(&dir).keys());
        }
    }

    #[test]
    fn an_edit_stays_if_its_plan_ran_or_the_user_built_on_it() {
        let ((_dir, file), pending) = (folder(Pairs::Shared), PendingEdits::default());
        let set = |value| {
            pending.editor(&file).run(job(&file, Edit::Setting { flag: "max-wals", value }))
        };
        set("7");
        let planned = pending.count();
        set("8");
        pending.keep(planned);
        pending.undo();
        assert_eq!(find::read(&file).unwrap().etcd.settings["max-wals"], "7");
        set("9");
        let mine = read_text(&file).unwrap() + "# mine\n";
        fs::write(&file, &mine).unwrap();
        pending.undo();
        assert_eq!(read_text(&file).unwrap(), mine);
    }

    #[test]
    fn a_failed_job_names_its_cause_and_changes_no_file() {
        let ((dir, file), pending) = (folder(Pairs::Shared), PendingEdits::default());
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
            let report = pending.editor(&file).run(job);
            assert!(
                matches!(&report, EditReport::Failed(why) if why.contains(cause)),
                "{report:?}"
            );
            assert!(files(&dir) == before, "{cause}");
        }
    }
}
