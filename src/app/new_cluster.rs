//! The wizard's file access: certificate folders, signing requests and the cluster file. Existing
//! files are moved aside, never overwritten.

use std::{
    env, fs, io,
    path::{self, Path, PathBuf},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering::SeqCst},
    },
};

use super::{
    Error, Result,
    artifacts::move_aside,
    certificates::{
        self, client_ca,
        folder_scan::{self, FolderScan, UnreadableFolder, next_request_dir},
        renewal,
        sorting::{FolderContents, FolderRequest, SortedFolder, sort_folder},
    },
    cluster_file::{self, CLUSTER_FILE},
    launch::open_certificates,
    releases::{missing_archive, resolve_source},
    user_files::parse_path,
};
use crate::{
    base::{
        atomic_file,
        input_file::{self, FileKind, read_text},
        sanitize::decode_lossy,
        words::capitalize,
    },
    cluster::{Cluster, Etcd, Login, Member, MemberName, Secret, TlsPaths, url_login::LOGIN_FILE},
    pki::{IssueError, Need, Pairs, Set, Validity, gitignore, issue_for, request::request_for},
    runtime::{
        engine::Connector,
        fetch::{self, offer::Offer},
        history::cluster_lock,
        mirror_login,
        ssh::{
            host_keys::{FALLBACK_FILE, NO_FILE},
            prompt::Prompter,
        },
    },
};

/// Where the cluster's certificates come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// quorate creates a CA and one certificate for all members.
    Generated,
    /// The files are used where they are.
    InPlace(TlsPaths),
    /// The files are saved next to the cluster file, in the format etcd reads.
    Imported(TlsPaths),
    /// The files are on the nodes, and the user has agreed that they are fetched.
    OnNodes(Box<Offer>),
}

/// The complete answers, ready to be saved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewCluster {
    /// Certificates that will be saved next to the cluster file have bare file names as paths. A
    /// source folder for etcd is as typed.
    pub cluster: Cluster,
    /// The folder for the cluster file, as typed.
    pub folder: String,
    pub source: Source,
    /// A machine has a member already, whose clients a new CA would lock out.
    pub has_members: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SaveError {
    /// A different cluster file exists at this path.
    Exists { file: String },
    /// The source of the release cannot be used, with a message for the user.
    Release(String),
    /// Any other failure, with a message for the user.
    Other(String),
}

/// Why a folder of certificates cannot be used. The message is a sentence for the wizard's page.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FolderError {
    #[error(transparent)]
    Unreadable(#[from] UnreadableFolder),
    #[error("Cannot use the files in {}: {error}.", folder.display())]
    Unusable { folder: PathBuf, error: IssueError },
}

/// The wizard's state between its jobs on files.
pub(crate) struct LocalFiles {
    prompter: Box<dyn Prompter>,
    /// The certificates from the last scanned folder. Keys stay in memory until the user saves.
    imported: Mutex<Option<Set>>,
    /// Cached, so that each passphrase is asked for only once.
    passphrases: Mutex<Vec<Secret>>,
    /// Incremented for each scan, so that stale results can be discarded.
    generation: AtomicU64,
    own_file: Arc<OwnFile>,
}

/// The path and content of the cluster file that this wizard saved last.
pub(crate) type OwnFile = Mutex<Option<(PathBuf, String)>>;

impl LocalFiles {
    pub(crate) fn new(prompter: Box<dyn Prompter>, own_file: Arc<OwnFile>) -> Self {
        Self {
            prompter,
            own_file,
            imported: Mutex::default(),
            passphrases: Mutex::default(),
            generation: AtomicU64::new(0),
        }
    }

    /// Reads and classifies a folder of certificates. Returns `None` if a newer request has
    /// superseded this one.
    pub(crate) fn read_folder(
        &self,
        wanted: &FolderRequest,
    ) -> Option<Result<FolderContents, FolderError>> {
        let generation = self.generation.fetch_add(1, SeqCst) + 1;
        let scan = folder_scan::read(&parse_path(&wanted.folder)).map_err(FolderError::from);
        // The read may have blocked for minutes, while the user chose another folder.
        let is_current = || self.generation.load(SeqCst) == generation;
        if !is_current() {
            return None;
        }

        let sorted = scan.and_then(|scan| self.classify(wanted, scan));
        let mut imported = self.imported.lock().unwrap_or_else(PoisonError::into_inner);
        if !is_current() {
            return None;
        }
        Some(sorted.map(|(contents, set)| {
            *imported = Some(set);
            contents
        }))
    }

    /// Writes keys and signing requests for these members, or for all if there are none; returns
    /// the folder.
    pub(crate) fn write_csrs(
        cluster: &Cluster,
        cluster_dir: &str,
        members: &[MemberName],
        problems: &[String],
    ) -> Result<PathBuf> {
        let into = next_request_dir(&parse_path(cluster_dir))?;
        let wanted = |member: &&Member| members.is_empty() || members.contains(&member.name);
        let members: Vec<_> = cluster.members.iter().filter(wanted).collect();
        let set = request_for(cluster.name.as_str(), &members, problems);
        certificates::write_set(
            &set.map_err(|error| Error::other(IssueError::from(error)))?,
            &into,
        )?;
        Ok(into)
    }

    /// Writes the cluster file; `replace_existing` allows moving an existing one aside.
    pub(crate) fn save(
        &self,
        answers: &NewCluster,
        replace_existing: bool,
        connector: &dyn Connector,
    ) -> Result<PathBuf, SaveError> {
        let mut fetched = None;
        if let Source::OnNodes(offer) = &answers.source {
            let login = &answers.cluster.login;
            let set = fetch::with_keys(&offer.certificates, &offer.keys, connector, login);
            fetched = Some(
                set.map_err(|error| SaveError::Other(format!("Cannot copy the key: {error}.")))?,
            );
        }

        let imported = self.imported.lock().unwrap_or_else(PoisonError::into_inner);
        let mut own_file = self.own_file.lock().unwrap_or_else(PoisonError::into_inner);
        save(answers, fetched.as_ref().or(imported.as_ref()), replace_existing, &mut own_file)
    }

    fn classify(
        &self,
        wanted: &FolderRequest,
        scan: FolderScan,
    ) -> Result<(FolderContents, Set), FolderError> {
        let folder = scan.folder.clone();
        let cluster_dir = parse_path(&wanted.cluster_dir);
        let needs: Vec<Need> = wanted.needs.iter().map(|(need, _)| need.clone()).collect();
        let mut passphrases = self.passphrases.lock().unwrap_or_else(PoisonError::into_inner);
        let SortedFolder { sorted, assignment, request_keys, problems } =
            sort_folder(scan, &cluster_dir, &needs, &*self.prompter, &mut passphrases);
        drop(passphrases);

        let cluster_dir = path::absolute(&cluster_dir).unwrap_or(cluster_dir);
        let display_path = |file: &String| match Path::new(file).strip_prefix(&cluster_dir) {
            Ok(rest) => Path::new(&wanted.cluster_dir).join(rest),
            Err(_) => file.into(),
        };
        let now = jiff::Timestamp::now().as_second();
        let set = sorted
            .set_with_ca_key(&assignment)
            .map_err(|error| FolderError::Unusable { folder: folder.clone(), error })?;
        let contents = FolderContents {
            csr_keys: request_keys.iter().map(display_path).collect(),
            problems,
            ..FolderContents::new(wanted, &sorted, &assignment, &folder, now)
        };
        Ok((contents, set))
    }
}

/// Writes the cluster file and its certificates. Overwrites only `own_file`, and only while it is
/// unedited and no cluster was set up from it.
fn save(
    answers: &NewCluster,
    imported: Option<&Set>,
    replace_existing: bool,
    own_file: &mut Option<(PathBuf, String)>,
) -> Result<PathBuf, SaveError> {
    let etcd = resolve_release(&answers.cluster.etcd)?;
    let folder = parse_path(&answers.folder);
    fs::create_dir_all(&folder).map_err(|error| cannot_save(&folder, &error))?;
    let folder = fs::canonicalize(&folder).map_err(|error| cannot_save(&folder, &error))?;
    let path = folder.join(CLUSTER_FILE);
    let text = with_full_paths(answers, etcd).to_toml();

    // A file in another encoding can be replaced too.
    let existing = input_file::read(&path, FileKind::CLUSTER).map(|bytes| decode_lossy(&bytes).0);
    let is_unedited = matches!(
        (&*own_file, &existing),
        (Some((own_path, content)), Ok(existing)) if *own_path == path && content == existing
    );
    let is_own_draft = is_unedited && !cluster_lock::lock_path(&path).exists();
    let save_login = || {
        mirror_login::save(&folder, &answers.cluster.etcd.source)
            .map_err(|error| cannot_save(&folder.join(LOGIN_FILE), &error))
    };
    match existing {
        Ok(existing) if existing == text => {
            save_login()?;
            save_certificates(answers, imported, &folder, is_own_draft)?;
            return add_client_ca(answers, &path).map(|()| path);
        }
        Ok(_) if is_own_draft => {}
        Ok(_) if !replace_existing => {
            return Err(SaveError::Exists { file: path.display().to_string() });
        }
        // The user may have written a password into the earlier file.
        Ok(_) => gitignore::append(&folder, "Earlier cluster files", ["cluster.toml.2*"])
            .and_then(|()| move_aside(&path).map(drop))
            .map_err(|error| cannot_save(&path, &error))?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(cannot_save(&path, &error)),
    }

    save_certificates(answers, imported, &folder, is_own_draft)?;
    save_login()?;
    atomic_file::write(&path, text.as_bytes()).map_err(|error| cannot_save(&path, &error))?;
    add_client_ca(answers, &path)?;

    let text = read_text(&path, FileKind::CLUSTER).map_err(|error| cannot_save(&path, &error))?;
    *own_file = Some((path.clone(), text));
    Ok(path)
}

/// Gives the clients a CA of their own if the saved cluster has a shared one.
fn add_client_ca(answers: &NewCluster, file: &Path) -> Result<(), SaveError> {
    let describe = |error: Error| SaveError::Other(format!("No CA for the clients: {error}."));
    let loaded = cluster_file::read(file).map_err(describe)?;
    // The run reports certificates that cannot be read.
    let is_shared = || open_certificates(&loaded).is_ok_and(|vault| vault.has_shared_ca());
    if !answers.has_members && client_ca::is_open_question(&loaded) && is_shared() {
        client_ca::provide(&loaded).map_err(describe)?;
    }
    Ok(())
}

fn cannot_save(path: &Path, error: &io::Error) -> SaveError {
    SaveError::Other(format!("Cannot save {}: {error}.", path.display()))
}

/// Makes a release folder absolute, and checks that it has the archive.
fn resolve_release(etcd: &Etcd) -> Result<Etcd, SaveError> {
    let source = resolve_source(etcd.source.clone())
        .map_err(|error| SaveError::Release(format!("{}.", capitalize(&error.to_string()))))?;
    let etcd = Etcd { source, ..etcd.clone() };
    if let Some(name) = missing_archive(&etcd) {
        return Err(SaveError::Release(format!("This folder has no {name}.")));
    }
    Ok(etcd)
}

fn with_full_paths(answers: &NewCluster, etcd: Etcd) -> Cluster {
    let mut cluster = Cluster { etcd: Arc::new(etcd), ..answers.cluster.clone() };
    if let Source::InPlace(_) = answers.source {
        cluster.tls = cluster.tls.under(&env::current_dir().unwrap_or_default());
    }
    complete_paths(&mut cluster.login);
    for member in &mut cluster.members {
        complete_paths(&mut member.login);
    }
    cluster
}

/// Turns the paths of a pasted login into those that the cluster file needs.
fn complete_paths(login: &mut Login) {
    if let Some(file) = login.identity.as_mut().filter(|file| !file.starts_with("~")) {
        *file = path::absolute(&*file).unwrap_or_else(|_| file.clone());
    }
    // With its own file, `quorate shell` and exported scripts find the accepted key too.
    if let Some(file) = login.known_hosts.as_mut().filter(|file| *file == Path::new(NO_FILE)) {
        *file = FALLBACK_FILE.into();
    }
}

/// Writes the certificates next to the cluster file, unless they are used in place or already
/// there.
fn save_certificates(
    answers: &NewCluster,
    imported: Option<&Set>,
    folder: &Path,
    is_own_draft: bool,
) -> Result<(), SaveError> {
    let describe =
        |error: &dyn std::fmt::Display| SaveError::Other(format!("No certificates: {error}."));
    let issued;
    let set = match &answers.source {
        Source::InPlace(_) => return Ok(()),
        Source::Imported(_) | Source::OnNodes(_) => {
            imported.ok_or_else(|| describe(&"read their folder again"))?
        }
        Source::Generated => {
            let now = jiff::Timestamp::now().as_second();
            issued = issue_for(&answers.cluster, Pairs::Shared, now, Validity::default())
                .map_err(|e| describe(&e))?;
            &issued
        }
    };

    // Reuse the files from an earlier save if they still match the answers. If this wizard has saved
    // them without a CA's key, it has not created them.
    let is_other_answer = is_own_draft && !folder.join("ca-key.pem").exists();
    let tls = answers.cluster.tls.under(folder);
    if answers.source == Source::Generated
        && !is_other_answer
        && answers.cluster.members.iter().all(|m| certificates::are_usable(&tls, m))
    {
        return Ok(());
    }
    renewal::replace_ca(set.clone(), folder).map_err(|error| describe(&error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::{EtcdVersion, etcd::Source as ReleaseSource, file::tests::lab};

    fn answers(folder: &Path, token: &str) -> NewCluster {
        let cluster = Cluster { token: token.parse().unwrap(), ..lab() };
        let source = Source::InPlace(cluster.tls.clone());
        NewCluster { cluster, folder: folder.display().to_string(), source, has_members: false }
    }

    #[test]
    fn a_mirrors_password_is_saved_beside_the_cluster_file() {
        let dir = tempfile::tempdir().unwrap();
        let source = ReleaseSource::Mirror("https://ci:secret@mirror.example/etcd".to_owned());
        let etcd = Etcd { source, version: Some(EtcdVersion::new(3, 6, 17)), ..Etcd::safe() };
        let mut answers = answers(dir.path(), "one");
        answers.cluster.etcd = Arc::new(etcd);
        let path = save(&answers, None, false, &mut None).unwrap();
        assert!(!fs::read_to_string(&path).unwrap().contains("secret@"));
        assert_eq!(
            crate::app::cluster_file::read(&path).unwrap().cluster.etcd.source,
            answers.cluster.etcd.source
        );
    }

    #[test]
    fn a_release_folder_needs_the_archive() {
        let dir = tempfile::tempdir().unwrap();
        let source = ReleaseSource::Folder(dir.path().to_owned());
        let etcd = Etcd { source, version: Some(EtcdVersion::new(3, 6, 17)), ..Etcd::safe() };
        let mut answers = answers(&dir.path().join("new"), "one");
        answers.cluster.etcd = Arc::new(etcd);
        let message = "This folder has no etcd-v3.6.17-linux-amd64.tar.gz.";
        let refused = save(&answers, None, false, &mut None);
        assert_eq!(refused, Err(SaveError::Release(message.to_owned())));
        assert!(!dir.path().join("new").exists());
        fs::write(dir.path().join("etcd-v3.6.17-linux-arm64.tar.gz"), "").unwrap();
        save(&answers, None, false, &mut None).unwrap();
    }

    #[test]
    fn the_versions_subfolder_is_used_unless_the_folder_itself_has_the_archive() {
        let dir = tempfile::tempdir().unwrap();
        let top = dir.path().canonicalize().unwrap();
        let source = ReleaseSource::Folder(top.clone());
        let etcd = Etcd { source, version: Some(EtcdVersion::new(3, 6, 17)), ..Etcd::safe() };
        for folder in [top.join("v3.6.17"), top.clone()] {
            fs::create_dir_all(&folder).unwrap();
            fs::write(folder.join("etcd-v3.6.17-linux-amd64.tar.gz"), "").unwrap();
            assert_eq!(resolve_release(&etcd).unwrap().source, etcd.source);
            let found =
                crate::runtime::engine::vault::archives::locate(&top, etcd.version.unwrap());
            assert_eq!(found, Some(folder));
        }
    }

    #[test]
    fn the_wizard_updates_its_own_file_until_it_is_edited_or_used() {
        let dir = tempfile::tempdir().unwrap();
        let mut own_file = None;
        let mut save = |token| save(&answers(dir.path(), token), None, false, &mut own_file);
        save("first").unwrap();
        let path = save("second").unwrap();
        let saved = fs::read_to_string(&path).unwrap();
        assert!(saved.contains("\"second\""), "{saved}");
        fs::write(&path, format!("{saved}# mine\n")).unwrap();
        assert!(matches!(save("third"), Err(SaveError::Exists { .. })));
        fs::write(&path, saved).unwrap();
        fs::write(cluster_lock::lock_path(&path), "").unwrap();
        assert!(matches!(save("third"), Err(SaveError::Exists { .. })));
    }
}
