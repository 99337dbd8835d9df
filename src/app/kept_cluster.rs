//! Edits a cluster file so that it has the etcd version and the data directory of an adopted cluster.

use std::collections::BTreeMap;

use super::releases::missing_archive;
use crate::{
    cluster::{
        Etcd, EtcdVersion,
        file::{
            FileError,
            edit::{Edit, written_source},
        },
        kubeadm,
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
    let mut text = match kept.release() {
        None => Edit::Package.apply(text)?,
        Some(version) => {
            let wanted = Etcd { version: Some(version), ..etcd.clone() };
            let source =
                if missing_archive(&wanted).is_none() { written_source(text) } else { None };
            Edit::Release { version: &version.to_string(), source: &source.unwrap_or_default() }
                .apply(text)?
        }
    };

    // The wizard has chosen these for the other version, and the kept one may reject them.
    let still_valid = recommended_settings(kept.release());
    for (flag, value) in recommended_settings(etcd.version) {
        if etcd.settings.get(&flag) == Some(&value) && !still_valid.contains_key(&flag) {
            text = Edit::Setting { flag: &flag, value: "" }.apply(&text)?;
        }
    }
    Ok(text)
}

fn recommended_settings(version: Option<EtcdVersion>) -> BTreeMap<String, String> {
    version.map(kubeadm::settings).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_version_and_the_settings_that_came_with_it_change() {
        let text = "[etcd]\nversion = \"3.6.17\"\n[etcd.settings]\n\
                    feature-gates = \"InitialCorruptCheck=true\"\nmax-wals = 3 # ours\n";
        let etcd = kubeadm::etcd(EtcdVersion::new(3, 6, 17));
        for (kept, line) in [("package", ""), ("3.5.36", "version = \"3.5.36\"\n")] {
            let edited = set_version(text, &etcd, kept.parse().unwrap()).unwrap();
            assert_eq!(edited, format!("[etcd]\n{line}[etcd.settings]\nmax-wals = 3 # ours\n"));
        }
    }
}
