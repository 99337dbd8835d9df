//! Which cluster is meant: a name, a folder, a file, the word practice, or nothing at all.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use color_eyre::eyre::Result;

use crate::{
    cli::{args::Target, error::wrong},
    cluster::{Cluster, Etcd, Member, MemberName, file},
    history::known,
    practice,
};

/// What a cluster's file is called in its folder.
pub(crate) const FILE: &str = "cluster.toml";

/// A cluster that was found and read.
#[derive(Clone)]
pub(crate) struct Found {
    pub cluster: Arc<Cluster>,
    /// Which etcd it runs, and how.
    pub etcd: Arc<Etcd>,
    /// What is unwise about it, a sentence each.
    pub warnings: Vec<String>,
    pub file: PathBuf,
    /// Its nodes are practice machines.
    pub practice: bool,
    /// A line that says which one was taken, where that was not said.
    pub note: Option<String>,
}

pub(crate) fn find(target: &Target) -> Result<Found> {
    let usual = practice::Options::default().dir.join(FILE);
    // Made with --dir, and worked on: they are as good where none are at the usual place.
    let there = |file: &PathBuf| file.exists();
    let machines =
        || Some(usual.clone()).filter(there).or_else(|| known::file_of("practice").filter(there));
    let here = PathBuf::from(FILE);
    let (file, note) = match target.cluster.as_deref() {
        Some("practice") => {
            let none = || wrong("no practice machines yet; create them with `quorate practice up`");
            (machines().ok_or_else(none)?, None)
        }
        Some(text) => (named(text)?, None),
        None if here.exists() => (here, None),
        None => {
            let none = || {
                wrong(format!(
                    "no ./{FILE} and no practice machines; name a cluster, or create practice \
                     machines with `quorate practice up`"
                ))
            };
            let file = machines().ok_or_else(none)?;
            (file, Some(format!("no ./{FILE}, so using the practice machines")))
        }
    };
    let file = fs::canonicalize(&file).unwrap_or(file);
    let practice = is_practice(&file, &usual);
    Ok(Found { practice, note, ..read(&file)? })
}

impl Found {
    /// The folder of its practice machines, if that is not the usual one.
    pub(crate) fn elsewhere(&self) -> Option<PathBuf> {
        let dir = self.file.parent().filter(|_| self.practice)?;
        let usual = fs::canonicalize(practice::Options::default().dir);
        (usual.ok().as_deref() != Some(dir)).then(|| dir.to_owned())
    }

    /// The member of that name.
    pub(crate) fn member(&self, name: &MemberName) -> Result<&Member> {
        let members = &self.cluster.members;
        let names = || members.iter().map(|m| m.name.as_str()).collect::<Vec<_>>().join(", ");
        let member = self.cluster.member(name);
        member.ok_or_else(|| wrong(format!("{name} is not a member; the members are {}", names())))
    }
}

/// Practice machines elsewhere than usual have their marker beside the file.
fn is_practice(file: &Path, usual: &Path) -> bool {
    fs::canonicalize(usual).is_ok_and(|usual| usual == file)
        || file.parent().is_some_and(practice::owns)
}

fn named(text: &str) -> Result<PathBuf> {
    let path = PathBuf::from(text);
    if path.is_dir() {
        return Ok(path.join(FILE));
    }
    if path.exists() || text.contains('/') {
        return Ok(path);
    }
    known::file_of(text).filter(|file| file.exists()).ok_or_else(|| {
        wrong(format!("no cluster named {text:?} on this computer; give its folder or its {FILE}"))
    })
}

pub(crate) fn read(path: &Path) -> Result<Found> {
    let shown = path.display();
    let text = fs::read_to_string(path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => {
            wrong(format!("no cluster file {shown}; the wizard writes one: run `quorate`"))
        }
        _ => wrong(format!("failed to read {shown}: {error}")),
    })?;
    let dir = path.parent().unwrap_or(Path::new("."));
    let home = env::home_dir();
    let (read, etcd) = file::read_all(&text, dir, home.as_deref())
        .map_err(|error| wrong(format!("{shown}, {error}")))?;
    Ok(Found {
        cluster: Arc::new(read.cluster),
        etcd: Arc::new(etcd),
        warnings: read.warnings,
        file: path.to_owned(),
        practice: false,
        note: None,
    })
}
