//! Edits a cluster file so that it has the etcd version and the data directory of an adopted cluster.

use super::releases::missing_archive;
use crate::{
    cluster::{
        Etcd,
        file::{
            FileError,
            edit::{Edit, written_source},
        },
    },
    logic::findings::{KeptSettings, KeptVersion},
};

/// Returns the file's `text` with the `kept` settings. `etcd` is what the file has now.
pub(super) fn edit(text: &str, etcd: &Etcd, kept: &KeptSettings) -> Result<String, FileError> {
    let mut text = text.to_owned();
    if let Some(version) = kept.version {
        text = set_version(&text, etcd, version)?;
    }
    if let Some(dir) = &kept.data_dir {
        text = Edit::DataDir(dir).apply(&text)?;
    }
    Ok(text)
}

fn set_version(text: &str, etcd: &Etcd, kept: KeptVersion) -> Result<String, FileError> {
    let Some(version) = kept.release() else { return Edit::Package.apply(text) };
    let wanted = Etcd { version: Some(version), ..etcd.clone() };
    let source = if missing_archive(&wanted).is_none() { written_source(text) } else { None };
    Edit::Release { version: &version.to_string(), source: &source.unwrap_or_default() }.apply(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_version_changes() {
        let text = "[etcd]\nversion = \"3.6.17\"\n[etcd.settings]\nmax-wals = 3 # ours\n";
        let etcd = Etcd { version: "3.6.17".parse().ok(), ..Etcd::safe() };
        for (kept, line) in [("package", ""), ("3.5.36", "version = \"3.5.36\"\n")] {
            let edited = set_version(text, &etcd, kept.parse().unwrap()).unwrap();
            assert_eq!(edited, format!("[etcd]\n{line}[etcd.settings]\nmax-wals = 3 # ours\n"));
        }
    }
}
