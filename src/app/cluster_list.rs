//! Lists the clusters that a user can open: those in the current folder and its subfolders, and
//! those used before. Listing writes nothing, and connects to nothing.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use itertools::Itertools;

use super::cluster_file::{self, CLUSTER_FILE};
use crate::{
    base::{input_file::real_path, sanitize},
    cluster::ClusterName,
    runtime::history::known,
};

pub(crate) struct ListedCluster {
    pub name: ClusterName,
    pub file: PathBuf,
    pub folder: Folder,
}

/// What this computer knows about a cluster's folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Folder {
    /// The last run with this cluster's name has used it.
    Known,
    /// Anyone may have written it, so its addresses get no connection until the user opens it.
    New,
    /// It was known, but its cluster file is gone.
    Deleted,
}

impl ListedCluster {
    pub(crate) fn new(name: ClusterName, file: PathBuf) -> Self {
        let folder = if matches!(file.try_exists(), Ok(false)) {
            Folder::Deleted
        } else if known::file_of(name.as_str()).is_some_and(|known| real_path(&known) == file) {
            Folder::Known
        } else {
            Folder::New
        };
        Self { name, file, folder }
    }

    /// Names the cluster in a command: by its name if that leads here, or else by its path.
    pub(crate) fn argument(&self) -> String {
        if cluster_file::file_of(self.name.as_str()).as_ref() == Some(&self.file) {
            return self.name.to_string();
        }

        let folder = self.file.parent().filter(|_| self.file.ends_with(CLUSTER_FILE));
        let path = folder.unwrap_or(&self.file);
        match env::current_dir().ok().and_then(|here| path.strip_prefix(here).ok()) {
            Some(below) => format!("./{}", below.display()),
            None => path.display().to_string(),
        }
    }
}

/// The cluster in the current folder comes first, then the known ones from the most recently used,
/// then the new ones in subfolders.
pub(crate) fn all() -> Vec<ListedCluster> {
    let known = known::all().into_iter();
    let known = known.map(|(name, file)| ListedCluster::new(name, real_path(&file)));
    let entries = fs::read_dir(".").into_iter().flatten().flatten();
    let below = entries.map(|entry| entry.path()).sorted().filter_map(|dir| in_folder(&dir));

    let clusters = in_folder(Path::new(".")).into_iter().chain(known).chain(below);
    clusters.unique_by(|cluster| cluster.file.clone()).collect()
}

/// The [argument](ListedCluster::argument) of each cluster whose file exists.
pub(crate) fn arguments() -> Vec<String> {
    let existing = all().into_iter().filter(|cluster| cluster.folder != Folder::Deleted);
    existing.map(|cluster| cluster.argument()).collect()
}

fn in_folder(dir: &Path) -> Option<ListedCluster> {
    let file = fs::canonicalize(dir.join(CLUSTER_FILE)).ok()?;
    // The path is printed as a part of commands.
    let path = file.to_str()?;
    if sanitize::line(path.as_bytes()) != path {
        return None;
    }

    let name = match cluster_file::read(&file) {
        Ok(loaded) => loaded.cluster.name.clone(),
        Err(_) => file.parent()?.file_name()?.to_str()?.parse().ok()?,
    };
    Some(ListedCluster::new(name, file))
}
