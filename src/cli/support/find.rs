//! Resolves the cluster argument (a name, directory, file or `practice`) and loads the cluster
//! file.

use std::{
    env, fs, io,
    ops::Deref,
    path::{Path, PathBuf},
    sync::Arc,
};

use color_eyre::eyre::Result;

use super::user_files::{near_match, parse_path, read_text};
use crate::{
    cli::{
        args::Target,
        error::{file_error, usage_error},
    },
    cluster::{Cluster, Member, MemberName},
    logic::spec::Spec,
    runtime::{history::known, practice},
};

pub(crate) const CLUSTER_FILE: &str = "cluster.toml";

/// A parsed cluster file, which this type dereferences to, and its location.
#[derive(Clone)]
pub(crate) struct LoadedCluster {
    pub spec: Spec,
    /// Warnings about the cluster file, one sentence each.
    pub warnings: Vec<String>,
    pub file: PathBuf,
    /// Whether the nodes are practice machines.
    pub practice: bool,
    /// Tells the user which cluster was chosen by default.
    pub note: Option<String>,
}

/// Returns the directory that replaces the default one for the wizard and the name `practice`.
pub(crate) fn practice_dir_override() -> Option<PathBuf> {
    env::var_os("QUORATE_PRACTICE_DIR").filter(|dir| !dir.is_empty()).map(PathBuf::from)
}

pub(crate) fn find(target: &Target) -> Result<LoadedCluster> {
    let default_dir = practice_dir_override().unwrap_or_else(practice::existing_dir);
    let default_file = default_dir.join(CLUSTER_FILE);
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
            let hint = rename_hint(&local_file);
            let not_found = || {
                if let Some(hint) = &hint {
                    return usage_error(format!("no ./{CLUSTER_FILE}{hint}"));
                }
                usage_error(format!(
                    "no ./{CLUSTER_FILE} and no practice machines; name a cluster, or create practice \
                     machines with `quorate practice up`"
                ))
            };
            let file = practice_file().ok_or_else(not_found)?;
            let hint = hint.unwrap_or_default();
            (file, Some(format!("no ./{CLUSTER_FILE}, so using the practice machines{hint}")))
        }
    };
    let file = fs::canonicalize(&file).unwrap_or(file);
    let practice = is_practice(&file, &default_file);
    Ok(LoadedCluster { practice, note, ..read(&file)? })
}

impl Deref for LoadedCluster {
    type Target = Spec;

    fn deref(&self) -> &Spec {
        &self.spec
    }
}

impl LoadedCluster {
    /// Returns the directory of the practice machines, unless it is the default.
    pub(crate) fn custom_practice_dir(&self) -> Option<PathBuf> {
        let dir = self.file.parent().filter(|_| self.practice)?;
        let default_dir = fs::canonicalize(practice::existing_dir());
        (default_dir.ok().as_deref() != Some(dir)).then(|| dir.to_owned())
    }

    /// An argument that finds this cluster from any folder.
    pub(crate) fn argument(&self) -> String {
        let name = self.cluster.name.as_str();
        let is_known = known::file_of(name).is_some_and(|file| file == self.file);
        if is_known && self.custom_practice_dir().is_none() {
            name.to_owned()
        } else {
            self.file.display().to_string()
        }
    }

    /// Drops the members that `--gone` names.
    pub(crate) fn leave_out(&mut self, gone: &[String]) -> Result<()> {
        let members = &mut Arc::make_mut(&mut self.spec.cluster).members;
        members.retain(|member| !gone.iter().any(|gone| gone == member.name.as_str()));
        if members.is_empty() {
            return Err(usage_error("--gone names every member; leave out at least one"));
        }
        Ok(())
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
    let path = parse_path(text);
    if path.is_dir() {
        return Ok(path.join(CLUSTER_FILE));
    }
    if path.exists() || text.contains('/') {
        return Ok(path);
    }
    known::file_of(text).filter(|file| file.exists()).ok_or_else(|| {
        if let Some(hint) = rename_hint(&path) {
            return usage_error(format!("no cluster file {text}{hint}"));
        }
        usage_error(format!(
            "no cluster named {text:?} on this computer; give its folder or its {CLUSTER_FILE}"
        ))
    })
}

pub(crate) fn read(path: &Path) -> Result<LoadedCluster> {
    parse(path, &read_cluster_text(path)?)
}

pub(crate) fn read_cluster_text(path: &Path) -> Result<String> {
    let display_path = path.display();
    read_text(path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => usage_error(format!(
            "no cluster file {display_path}{}",
            rename_hint(path).as_deref().unwrap_or("; the wizard writes one: run `quorate`")
        )),
        _ => usage_error(format!("failed to read {display_path}: {error}")),
    })
}

/// Loads `text` as if it were the content of the file at `path`.
pub(crate) fn parse(path: &Path, text: &str) -> Result<LoadedCluster> {
    let display_path = path.display();
    let dir = path.parent().unwrap_or(Path::new("."));
    let home = env::home_dir();
    let spec = Spec::parse(text, dir, home.as_deref()).map_err(|error| file_error(path, &error))?;
    check_placeholders(&spec.cluster)
        .map_err(|error| usage_error(format!("{display_path}, {error}")))?;
    Ok(LoadedCluster {
        warnings: spec.warnings(),
        spec,
        file: path.to_owned(),
        practice: false,
        note: None,
    })
}

/// A clause to append to the message about a missing file, if another has a similar name.
fn rename_hint(missing: &Path) -> Option<String> {
    near_match(missing).map(|name| format!("; if you mean {name}, rename it"))
}

/// Rejects a placeholder other than `{member}`, unless the braces are part of a real name.
fn check_placeholders(cluster: &Cluster) -> Result<(), String> {
    let Some(Member { name, .. }) = cluster.members.first() else { return Ok(()) };
    for (key, path) in [("cert", cluster.tls.cert_of(name)), ("key", cluster.tls.key_of(name))] {
        let missing = path.ancestors().take_while(|path| matches!(path.try_exists(), Ok(false)));
        let mut parts = missing.filter_map(|path| path.file_name()?.to_str());
        if parts.any(|part| part.contains('{') && part.contains('}')) {
            return Err(format!(
                "{key} in [tls] has an unknown placeholder; did you mean {{member}}?"
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SAMPLE: &str = include_str!("../../../assets/cluster.toml");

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
    fn an_error_keeps_its_line() {
        let error = parse(Path::new("cluster.toml"), "version = 1\nname = \n").err().unwrap();
        assert_eq!(crate::cli::error::file_line(&error.wrap_err("context")), Some(2));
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
