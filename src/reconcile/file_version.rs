//! Recognizes a copy of the cluster file that would undo what another copy has changed.

use std::collections::BTreeMap;

use super::Inputs;
use crate::{
    cluster::{Cluster, Digest, MemberName, backup::BackupPolicy},
    event::Step,
    script::{Script, Task, layout::STATE_DIR},
    steps::{NodeFiles, SurveyedNode},
    survey::records::FileVersion,
};

impl FileVersion {
    /// Hashes the configuration that is deployed to the nodes. Comments, local paths and logins may
    /// differ between copies.
    #[must_use]
    pub fn digest(cluster: &Cluster, materials: &BTreeMap<MemberName, NodeFiles>) -> Digest {
        let mut lines = Vec::new();
        for (name, files) in materials {
            lines.extend(cluster.member(name).map(|member| format!("{name} {}", member.address)));
            lines.extend([files.ca.clone(), files.cert.clone()]);
            lines.extend(files.client.iter().flat_map(|c| [c.ca.clone(), c.cert.clone()]));
            lines.extend(files.etcd.version.map(|version| version.to_string()));
            lines.extend(files.etcd.variables().map(|(key, value)| format!("{key}={value}")));
            if let Some(BackupPolicy { schedule, keep, dir, after }) = &files.etcd.backup {
                lines.push(format!("backup {schedule} {keep} {dir}"));
                lines.extend(after.clone());
            }
        }
        Digest::of(lines.join("\n").as_bytes())
    }

    /// Pairs the local file's digest with the highest serial on the nodes.
    #[must_use]
    pub fn with_newest_serial(
        digest: &Digest,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
    ) -> Self {
        Self { serial: newest(surveys).map_or(0, |newest| newest.serial), digest: digest.clone() }
    }

    pub(super) fn next(digest: &Digest, surveys: &BTreeMap<MemberName, SurveyedNode>) -> Self {
        let is_other = newest(surveys).is_none_or(|newest| newest.digest != *digest);
        let seen = Self::with_newest_serial(digest, surveys);
        Self { serial: seen.serial.saturating_add(u64::from(is_other)), ..seen }
    }

    pub(super) fn task(&self, step: Step) -> Task {
        let (line, path) =
            (format!("{} {}", self.serial, self.digest), format!("{STATE_DIR}/applied"));
        let probe = format!("grep -qsx '{line}' {path} || {{ echo 'not noted yet'; exit 1; }}\n");
        let change = Script::builder()
            .var("file", path)
            .var("version", line)
            .include(include_str!("file_version.sh"));
        let title = "Note which cluster file was applied";
        Task::new(step, "applied", title, Script::new(probe), change.build())
    }
}

fn newest(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Option<&FileVersion> {
    surveys
        .values()
        .filter_map(|node| node.facts.applied.as_ref())
        .max_by_key(|version| version.serial)
}

/// Whether another copy has changed the cluster since this one's last run.
pub(super) fn is_behind(inputs: Inputs<'_>, surveys: &BTreeMap<MemberName, SurveyedNode>) -> bool {
    let Some((known, newest)) = inputs.known.zip(newest(surveys)) else { return false };
    let has_seen_it = known.file.as_ref().is_some_and(|file| file.serial >= newest.serial);
    !has_seen_it && newest.digest != *inputs.digest && !inputs.request.consents.accept_older_file
}

/// Whether the file is behind and unedited. An edited one may still be the newest, since a pipeline
/// need not commit its lock.
pub(super) fn is_older(inputs: Inputs<'_>, surveys: &BTreeMap<MemberName, SurveyedNode>) -> bool {
    let last = inputs.known.and_then(|known| known.file.as_ref());
    is_behind(inputs, surveys) && last.is_some_and(|last| last.digest == *inputs.digest)
}
