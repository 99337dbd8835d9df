//! Resolves the cluster argument (a name, directory, file or `practice`) and loads the cluster
//! file.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use super::{
    Result,
    user_files::{near_match, parse_path},
};
use crate::{
    base::{
        file_set,
        input_file::{FileKind, read_text, real_path},
    },
    cluster::{
        Cluster, Digest, Member, MemberName, backup::Backups, file::FileError,
        url_login::LOGIN_FILE,
    },
    logic::script::{layout::BACKUP_AFTER, quote},
    runtime::{
        after_file, engine::vault::key_gaps::StandIns, history::known, mirror_login, practice,
    },
};

/// A cluster's files cannot be found or used, or an argument does not fit them.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ClusterFileError {
    #[error("no practice machines yet; create them with `quorate practice up`")]
    NoPracticeMachines,
    #[error("no ./{CLUSTER_FILE}; name a cluster's folder, or run `quorate` to set one up")]
    NoDefault,
    #[error("no ./{CLUSTER_FILE}{}", rename_hint(.0))]
    MisnamedDefault(String),
    #[error("no cluster named {0:?} on this computer; give its folder or its {CLUSTER_FILE}")]
    UnknownName(String),
    #[error("no cluster file {}; the wizard writes one: run `quorate`", .0.display())]
    Missing(PathBuf),
    #[error("no cluster file {path}{}", rename_hint(similar))]
    Misnamed { path: String, similar: String },
    #[error("failed to read {}: {error}", path.display())]
    Unreadable { path: PathBuf, error: io::Error },
    #[error("{}, {error}", path.display())]
    Invalid { path: PathBuf, error: FileError },
    #[error("{}, {key} in [tls] has an unknown placeholder; did you mean {{member}}?", path.display())]
    UnknownPlaceholder { path: PathBuf, key: &'static str },
    #[error("{} cannot be read: {error}; restore it from a backup, or delete it if the cluster does \
             not exist", path.display())]
    UnreadableLock { path: PathBuf, error: io::Error },
    #[error("failed to read {}, which after_file names: {error}; if git ignores that file, copy it \
             from a colleague, or from {BACKUP_AFTER} on a node", path.display())]
    UnreadableAfterFile { path: PathBuf, error: io::Error },
    #[error("--gone names every member; leave out at least one")]
    AllGone,
    #[error("{name} is not a member; the members are {}", members.join(", "))]
    NotAMember { name: MemberName, members: Vec<String> },
    #[error(
        "{name} is not in the cluster file, and no new member has taken its place; add one, or \
             remove it from the cluster: quorate up {cluster} --remove {name}"
    )]
    NoSuccessor { name: MemberName, cluster: String },
}

pub(crate) const CLUSTER_FILE: &str = "cluster.toml";

/// A parsed cluster file and its location.
#[derive(Clone)]
pub(crate) struct LoadedCluster {
    pub cluster: Arc<Cluster>,
    /// Warnings about the cluster file, one sentence each.
    pub warnings: Vec<String>,
    pub file: PathBuf,
    /// Whether the nodes are practice machines on this computer, which quorate starts and deletes.
    /// [`machine_kind`](super::disposable::machine_kind) says whether they can host a course.
    pub practice: bool,
    /// Tells the user which cluster was chosen by default.
    pub note: Option<String>,
    /// The argument that the user gave, if any.
    pub typed: Option<String>,
    pub stand_ins: StandIns,
}

/// Returns the directory that replaces the default one for the wizard and the name `practice`.
pub(crate) fn practice_dir_override() -> Option<PathBuf> {
    env::var_os("QUORATE_PRACTICE_DIR").filter(|dir| !dir.is_empty()).map(PathBuf::from)
}

/// Loads the cluster that `argument` names, or else `./cluster.toml`, or else the practice cluster.
pub(crate) fn find(argument: Option<&str>) -> Result<LoadedCluster> {
    let (file, note) = locate(argument)?;
    let practice = is_practice(&file, &default_practice_file());
    let loaded =
        LoadedCluster { practice, note, typed: argument.map(str::to_owned), ..read(&file)? };
    super::copied_folder::check(&loaded)?;
    super::keys::ignore::complete(&loaded);
    Ok(loaded)
}

/// The file that `argument` names, if it exists.
pub(crate) fn file_of(argument: &str) -> Option<PathBuf> {
    let (file, _) = locate(Some(argument)).ok()?;
    file.exists().then_some(file)
}

fn default_practice_file() -> PathBuf {
    practice_dir_override().unwrap_or_else(practice::existing_dir).join(CLUSTER_FILE)
}

/// The file that [`find`] loads, and a note if it has chosen one by default.
fn locate(argument: Option<&str>) -> Result<(PathBuf, Option<String>)> {
    // If the default directory has no machines, fall back to those last used with `--dir`.
    let exists = |file: &PathBuf| file.exists();
    let practice_file = || {
        Some(default_practice_file())
            .filter(exists)
            .or_else(|| known::file_of("practice").filter(exists))
    };

    let local_file = PathBuf::from(CLUSTER_FILE);
    let (file, note) = match argument {
        Some("practice") => (practice_file().ok_or(ClusterFileError::NoPracticeMachines)?, None),
        Some(text) => (resolve_path(text)?, None),
        None if local_file.exists() => (local_file, None),
        None => {
            let similar = near_match(&local_file);
            let hint = similar.as_deref().map_or_default(rename_hint);
            let not_found =
                similar.map_or(ClusterFileError::NoDefault, ClusterFileError::MisnamedDefault);
            let file = practice_file().ok_or(not_found)?;
            (file, Some(format!("no ./{CLUSTER_FILE}, so using the practice machines{hint}")))
        }
    };
    Ok((real_path(&file), note))
}

/// Like [`find`], for the path of a cluster file.
pub(crate) fn find_file(path: &Path) -> Result<LoadedCluster> {
    find(Some(&path.to_string_lossy()))
}

impl LoadedCluster {
    /// Returns the directory of the practice machines, unless it is the default.
    pub(crate) fn custom_practice_dir(&self) -> Option<PathBuf> {
        if !self.practice {
            return None;
        }
        practice::custom_dir(self.file.parent()?).map(Path::to_owned)
    }

    /// Names this cluster in an advised command, quoted for a shell. Its name can lead to another
    /// copy of its folder; then this is the path that the user typed, or else that of the file.
    pub(crate) fn argument(&self) -> String {
        let file = real_path(&self.file);
        let leads_here = |word: &&str| locate(Some(word)).is_ok_and(|(found, _)| found == file);
        let mut words = [self.cluster.name.as_str()].into_iter().chain(self.typed.as_deref());
        words.find(leads_here).map_or_else(|| self.file_argument(), |word| quote(word).into_owned())
    }

    /// Names this cluster in a command that runs later and elsewhere, such as from cron.
    pub(crate) fn file_argument(&self) -> String {
        quote(&self.file.to_string_lossy()).into_owned()
    }

    /// The folder of the CA's certificate, quoted for a shell. `certs issue` needs it as `--into`.
    pub(crate) fn ca_folder_argument(&self) -> String {
        quote(&self.cluster.tls.ca.parent().unwrap_or(self.dir()).to_string_lossy()).into_owned()
    }

    /// This cluster after its file was read again, as `newer`.
    pub(crate) fn with_files_of(&self, newer: Self) -> Self {
        Self {
            practice: self.practice,
            typed: self.typed.clone(),
            stand_ins: self.stand_ins.clone(),
            ..newer
        }
    }

    /// Drops the members that `--gone` names.
    pub(crate) fn leave_out(&mut self, gone: &[String]) -> Result<()> {
        let members = &mut Arc::make_mut(&mut self.cluster).members;
        members.retain(|member| !gone.iter().any(|gone| gone == member.name.as_str()));
        if members.is_empty() {
            return Err(ClusterFileError::AllGone.into());
        }
        Ok(())
    }

    /// Looks up a member. The error lists the valid names.
    pub(crate) fn member(&self, name: &MemberName) -> Result<&Member> {
        self.cluster.member(name).ok_or_else(|| {
            let members = self.cluster.members.iter().map(|m| m.name.to_string()).collect();
            ClusterFileError::NotAMember { name: name.clone(), members }.into()
        })
    }

    /// The key of the lab's record on this computer. New practice machines get a new one.
    pub(crate) fn lab_key(&self) -> Digest {
        let machines = if self.practice { practice::identity(self.dir()) } else { None };
        Digest::of(format!("{}\0{}", self.file.display(), machines.unwrap_or_default()).as_bytes())
    }

    /// The folder of the cluster file.
    pub(crate) fn dir(&self) -> &Path {
        self.file.parent().unwrap_or(Path::new("."))
    }
}

/// Recognizes a practice cluster by its default path, or by the marker in its directory.
fn is_practice(file: &Path, default_file: &Path) -> bool {
    fs::canonicalize(default_file).is_ok_and(|default_file| default_file == file)
        || file.parent().is_some_and(practice::is_practice_dir)
}

fn resolve_path(text: &str) -> Result<PathBuf> {
    let path = parse_path(text);
    if path.is_dir() {
        return Ok(path.join(CLUSTER_FILE));
    }
    if path.exists() || text.contains('/') {
        return Ok(path);
    }
    let not_found = || match near_match(&path) {
        Some(similar) => ClusterFileError::Misnamed { path: text.to_owned(), similar },
        None => ClusterFileError::UnknownName(text.to_owned()),
    };
    Ok(known::file_of(text).filter(|file| file.exists()).ok_or_else(not_found)?)
}

pub(crate) fn read(path: &Path) -> Result<LoadedCluster> {
    let loaded = parse(path, &read_cluster_text(path)?)?;
    // An interrupted renewal can leave a new certificate beside its old key.
    for folder in loaded.cluster.tls.ca.parent().into_iter().chain([loaded.dir()]) {
        file_set::finish(folder);
    }
    Ok(loaded)
}

pub(crate) fn read_cluster_text(path: &Path) -> Result<String> {
    let explain = |error: io::Error| match (error.kind(), near_match(path)) {
        (io::ErrorKind::NotFound, None) => ClusterFileError::Missing(path.to_owned()),
        (io::ErrorKind::NotFound, Some(similar)) => {
            ClusterFileError::Misnamed { path: path.display().to_string(), similar }
        }
        _ => ClusterFileError::Unreadable { path: path.to_owned(), error },
    };
    Ok(read_text(path, FileKind::CLUSTER).map_err(explain)?)
}

/// Loads `text` as if it were the content of the file at `path`.
pub(crate) fn parse(path: &Path, text: &str) -> Result<LoadedCluster> {
    let dir = path.parent().unwrap_or(Path::new("."));
    let home = env::home_dir();
    let mut cluster = Cluster::parse(text, dir, home.as_deref())
        .map_err(|error| ClusterFileError::Invalid { path: path.to_owned(), error })?;
    if let Some(key) = unknown_placeholder(&cluster) {
        return Err(ClusterFileError::UnknownPlaceholder { path: path.to_owned(), key }.into());
    }

    if is_practice(path, &default_practice_file()) {
        cluster.follow_handout();
    } else {
        super::lock_file::add_defaults(&mut cluster, path);
    }

    read_after_file(&mut cluster.backup)?;

    // Only a download needs the login, so its file must not stop other commands.
    let mut warnings = cluster.warnings();
    if let Err(error) = mirror_login::complete(dir, &mut cluster.etcd_mut().source) {
        warnings.push(format!("{} is not used: {error}.", dir.join(LOGIN_FILE).display()));
    }
    Ok(LoadedCluster {
        warnings,
        cluster: Arc::new(cluster),
        file: path.to_owned(),
        practice: false,
        note: None,
        typed: None,
        stand_ins: StandIns::default(),
    })
}

fn read_after_file(backup: &mut Backups) -> Result<()> {
    if let (Some(path), Some(policy)) = (&backup.after_file, &mut backup.policy) {
        let explain = |error| ClusterFileError::UnreadableAfterFile { path: path.clone(), error };
        policy.after = Some(after_file::read(path).map_err(explain)?);
    }
    Ok(())
}

/// The end of the message about a missing file, if another file has a `similar` name.
fn rename_hint(similar: &str) -> String {
    format!("; if you mean {similar}, rename it")
}

/// The key in `[tls]` that has a placeholder other than `{member}`. Braces can also be part of a
/// real name.
fn unknown_placeholder(cluster: &Cluster) -> Option<&'static str> {
    let Member { name, .. } = cluster.members.first()?;
    let has_placeholder = |path: &Path| {
        let missing = path.ancestors().take_while(|path| matches!(path.try_exists(), Ok(false)));
        let mut parts = missing.filter_map(|path| path.file_name()?.to_str());
        parts.any(|part| part.contains('{') && part.contains('}'))
    };
    let paths = [("cert", cluster.tls.cert_of(name)), ("key", cluster.tls.key_of(name))];
    paths.into_iter().find(|(_, path)| has_placeholder(path)).map(|(key, _)| key)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE: &str = include_str!("../../assets/cluster.toml");

    fn save_and_read(dir: &Path, name: &str, bytes: impl AsRef<[u8]>) -> Result<usize, String> {
        fs::write(dir.join(name), bytes).unwrap();
        let loaded = read(&dir.join(CLUSTER_FILE)).map_err(|error| error.to_string())?;
        Ok(loaded.cluster.members.len())
    }

    #[test]
    fn a_cluster_file_opens_in_utf16_and_windows_1252() {
        let dir = tempfile::tempdir().unwrap();
        let utf16 = format!("\u{feff}{SAMPLE}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [utf16, [b"# J\xf6rg\n", SAMPLE.as_bytes()].concat()] {
            assert_eq!(save_and_read(dir.path(), CLUSTER_FILE, bytes), Ok(5));
        }
    }

    #[test]
    fn a_missing_or_blank_after_file_never_counts_as_no_command() {
        let dir = tempfile::tempdir().unwrap();
        let text = format!("{SAMPLE}\n[backup]\nafter_file = 'command'\n");
        let load = || parse(&dir.path().join(CLUSTER_FILE), &text).map_err(|e| e.to_string());
        assert!(load().err().unwrap().contains("command, which after_file names"));

        fs::write(dir.path().join("command"), "\n").unwrap();
        assert!(load().err().unwrap().contains("it has no command"));

        fs::write(dir.path().join("command"), "cd /mnt\r\ncp \"$1\" .\r\n").unwrap();
        let policy = load().unwrap().cluster.backup.policy.clone().unwrap();
        assert_eq!(policy.after.unwrap().reveal(), "cd /mnt\ncp \"$1\" .");
    }

    #[test]
    fn an_error_keeps_its_line() {
        let error = parse(Path::new("cluster.toml"), "version = 1\nname = \n").err().unwrap();
        assert_eq!(error.file_line(), Some(2));
    }

    #[test]
    fn a_file_with_a_similar_name_is_suggested() {
        for name in ["cluster.toml.txt", "Cluster (1).toml", "cluster.tmol", "cluster.lock"] {
            let dir = tempfile::tempdir().unwrap();
            let message = save_and_read(dir.path(), name, SAMPLE).unwrap_err();
            assert_eq!(message.contains(name), name != "cluster.lock", "{message}");
        }
    }

    #[test]
    fn an_unknown_placeholder_is_refused_unless_the_file_exists() {
        let dir = tempfile::tempdir().unwrap();
        let open =
            |cert| save_and_read(dir.path(), CLUSTER_FILE, SAMPLE.replace("kubernetes.pem", cert));
        assert_eq!(open("{member}.pem"), Ok(5));
        for cert in ["{host}/cert.pem", "{{member}}.pem", "{name}.pem"] {
            assert!(open(cert).unwrap_err().ends_with("did you mean {member}?"));
        }
        assert_eq!(save_and_read(dir.path(), "{name}.pem", ""), Ok(5));
    }
}
