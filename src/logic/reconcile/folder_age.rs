//! Decides without a survey whether a folder that differs from its cluster is only out of date.

pub use super::file_version::ChangeHistory;
use crate::{
    cluster::Digest,
    logic::{record::change::Difference, survey::records::FileVersion},
};

/// What `cluster.lock` says about the last run from its folder.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum LastRun {
    /// The folder has no lock, or only that of an import.
    #[default]
    Unknown,
    /// A practice cluster needs no lock, because no other folder changes it.
    OnlyCopy,
    Recorded {
        file: FileVersion,
        is_finished: bool,
    },
}

#[derive(Clone, Debug)]
pub struct FolderVersion {
    /// The [`FileVersion::digest`] of the present files.
    pub digest: Digest,
    pub last_run: LastRun,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FolderAge {
    /// Nothing points to a run from another folder.
    Current,
    /// The nodes' records could not be read, but the cluster has changed, and this folder has not.
    ProbablyOlder,
    /// `up` would refuse this folder.
    Older,
}

impl FolderVersion {
    pub fn last_file(&self) -> Option<&FileVersion> {
        match &self.last_run {
            LastRun::Recorded { file, .. } => Some(file),
            LastRun::Unknown | LastRun::OnlyCopy => None,
        }
    }

    /// Whether the folder is known to have changed since its last run.
    pub fn is_edited(&self) -> bool {
        self.last_file().is_some_and(|file| file.digest != self.digest)
    }

    /// Whether the last run is known to have applied the present files in full.
    pub fn is_applied(&self) -> bool {
        matches!(self.last_run, LastRun::Recorded { is_finished: true, .. }) && !self.is_edited()
    }

    /// Whether the folder, which has these `differences`, has missed a run.
    pub fn is_older_than(&self, history: &ChangeHistory, differences: &[Difference]) -> bool {
        history.outdates(self.last_file(), &self.digest, differences)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::{record::change::Subject, survey::records::ReplacedValue};

    #[test]
    fn a_folder_is_older_if_it_has_missed_a_run_and_brings_nothing_new() {
        let digest = |text: &str| Digest::of(text.as_bytes());
        let replaced = digest("version=3.5.1");
        let replaced = ReplacedValue::parse(&format!("2:{}", replaced.short())).unwrap();
        let newest = FileVersion { serial: 2, digest: digest("second") };
        let history = ChangeHistory::new(&[(Some(newest), vec![replaced]), (None, Vec::new())]);

        for (serial, locked, present, version, is_older) in [
            (1, "first", "first", "3.6.2", true),
            (2, "second", "second", "3.6.2", false),
            (1, "first", "second", "3.6.2", false),
            (1, "first", "edited", "3.6.2", false),
            (1, "first", "edited", "3.5.1", true),
            (2, "second", "edited", "3.5.1", false),
        ] {
            let file = FileVersion { serial, digest: digest(locked) };
            let last_run = LastRun::Recorded { file, is_finished: true };
            let folder = FolderVersion { digest: digest(present), last_run };
            let wanted = Difference::new(Subject::EtcdVersion, None, Some(version.to_owned()));
            assert_eq!(folder.is_older_than(&history, &[wanted]), is_older, "{serial} {present}");
        }
    }
}
