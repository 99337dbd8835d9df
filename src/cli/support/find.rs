//! Resolves the cluster argument (a name, directory, file or `practice`) and loads the cluster
//! file.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use color_eyre::eyre::Result;

use crate::{
    cli::{args::Target, error::usage_error},
    cluster::{Cluster, Etcd, Member, MemberName, file},
    history::known,
    practice,
};

pub(crate) const CLUSTER_FILE: &str = "cluster.toml";

/// A parsed cluster file and its location.
#[derive(Clone)]
pub(crate) struct LoadedCluster {
    pub cluster: Arc<Cluster>,
    /// The etcd version and settings.
    pub etcd: Arc<Etcd>,
    /// Warnings about the cluster file, one sentence each.
    pub warnings: Vec<String>,
    pub file: PathBuf,
    /// Whether the nodes are practice machines.
    pub practice: bool,
    /// Tells the user which cluster was chosen by default.
    pub note: Option<String>,
}

/// Returns the directory in which the wizard and the name `practice` find practice machines.
pub(crate) fn practice_dir() -> PathBuf {
    let dir = std::env::var_os("QUORATE_PRACTICE_DIR").filter(|dir| !dir.is_empty());
    dir.map_or_else(|| practice::DEFAULT_DIR.into(), PathBuf::from)
}

pub(crate) fn find(target: &Target) -> Result<LoadedCluster> {
    let default_file = practice_dir().join(CLUSTER_FILE);
    // If the default directory has no machines, fall back to those last used with `--dir`.
    let exists = |file: &PathBuf| file.exists();
    let practice_file = || {
        Some(default_file.clone())
            .filter(exists)
            .or_else(|| known::file_of("practice").filter(exists))
    };
    let local_file = PathBuf::from(CLUSTER_FILE);
    let (file, note) = match target.cluster.as_deref() {
        Some("practice") => {
            let not_found =
                || usage_error("no practice machines yet; create them with `quorate practice up`");
            (practice_file().ok_or_else(not_found)?, None)
        }
        Some(text) => (resolve_path(text)?, None),
        None if local_file.exists() => (local_file, None),
        None => {
            let not_found = || {
                usage_error(format!(
                    "no ./{CLUSTER_FILE} and no practice machines; name a cluster, or create practice \
                     machines with `quorate practice up`"
                ))
            };
            let file = practice_file().ok_or_else(not_found)?;
            (file, Some(format!("no ./{CLUSTER_FILE}, so using the practice machines")))
        }
    };
    let file = fs::canonicalize(&file).unwrap_or(file);
    let practice = is_practice(&file, &default_file);
    Ok(LoadedCluster { practice, note, ..read(&file)? })
}

impl LoadedCluster {
    /// Returns the directory of the practice machines, unless it is the default.
    pub(crate) fn custom_practice_dir(&self) -> Option<PathBuf> {
        let dir = self.file.parent().filter(|_| self.practice)?;
        let default_dir = fs::canonicalize(practice::Options::default().dir);
        (default_dir.ok().as_deref() != Some(dir)).then(|| dir.to_owned())
    }

    /// Looks up a member. The error lists the valid names.
    pub(crate) fn member(&self, name: &MemberName) -> Result<&Member> {
        let members = &self.cluster.members;
        let names = || members.iter().map(|m| m.name.as_str()).collect::<Vec<_>>().join(", ");
        let member = self.cluster.member(name);
        member.ok_or_else(|| {
            usage_error(format!("{name} is not a member; the members are {}", names()))
        })
    }
}

/// Recognizes a practice cluster by its default path, or by the marker in its directory.
fn is_practice(file: &Path, default_file: &Path) -> bool {
    fs::canonicalize(default_file).is_ok_and(|default_file| default_file == file)
        || file.parent().is_some_and(practice::is_practice_dir)
}

fn resolve_path(text: &str) -> Result<PathBuf> {
    let path = PathBuf::from(text);
    if path.is_dir() {
        return Ok(path.join(CLUSTER_FILE));
    }
    if path.exists() || text.contains('/') {
        return Ok(path);
    }
    known::file_of(text).filter(|file| file.exists()).ok_or_else(|| {
        usage_error(format!(
            "no cluster named {text:?} on this computer; give its folder or its {CLUSTER_FILE}"
        ))
    })
}

pub(crate) fn read(path: &Path) -> Result<LoadedCluster> {
    let display_path = path.display();
    let text = fs::read_to_string(path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => usage_error(format!(
            "no cluster file {display_path}; the wizard writes one: run `quorate`"
        )),
        _ => usage_error(format!("failed to read {display_path}: {error}")),
    })?;
    let dir = path.parent().unwrap_or(Path::new("."));
    let home = env::home_dir();
    let (read, etcd) = file::read_all(&text, dir, home.as_deref())
        .map_err(|error| usage_error(format!("{display_path}, {error}")))?;
    Ok(LoadedCluster {
        cluster: Arc::new(read.cluster),
        etcd: Arc::new(etcd),
        warnings: read.warnings,
        file: path.to_owned(),
        practice: false,
        note: None,
    })
}
