//! A read-only follow-up to the survey, for a node on which etcd has run before the first setup.
//!
//! An earlier attempt is judged by its write-ahead log, because it often has no quorum to answer a
//! request. The log is read again after the stop: only then can no client write.

use std::{collections::BTreeMap, path::PathBuf, time::Duration};

use super::{Facts, local_etcd, wal};
use crate::{
    cluster::Cluster,
    logic::{
        plan::{Access, Content},
        script::{Script, layout::ATTEMPT_NOTE},
    },
};

/// The data of an etcd that was not set up from the cluster file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The directories that have a member's data.
    pub data_dirs: Vec<String>,
    pub content: Content,
    /// The number of keys of the v3 API, if etcd has reported it.
    pub keys: Option<usize>,
    /// A run has begun to end the attempt.
    pub is_ending: bool,
}

/// Whether the survey has found anything for [`script`] to read.
pub fn has_traces(facts: &Facts) -> bool {
    facts.process.is_some()
        || facts.data.is_some()
        || facts.elsewhere.is_some()
        || facts.queries.services().any(|service| service.data.is_some())
        || facts.has_state_dir
        || !facts.obstacles.unrelated_files.is_empty()
}

/// Where a stopped etcd may have left data inside the file's directory, such as `default.etcd`.
pub fn nested_dirs(cluster: &Cluster, facts: &Facts) -> Vec<PathBuf> {
    facts.obstacles.unrelated_files.iter().map(|name| cluster.data_dir.join(name)).collect()
}

pub fn script(cluster: &Cluster, facts: &Facts) -> Script {
    let others = facts.previous_data_dir.iter().chain(&facts.elsewhere).map(|other| &other.dir);
    let nested = nested_dirs(cluster, facts);
    let service = facts.queries.service.found();
    let own: Vec<_> = facts.queries.services().map(|unit| PathBuf::from(&unit.data_dir)).collect();
    let wal_dir = service.and_then(|service| service.etcd.wal_dir.as_deref());
    let dirs =
        others.chain([&cluster.data_dir]).chain(&nested).chain(&own).map(|dir| dir.display());
    local_etcd::process_ctl(facts)
        .var("note", ATTEMPT_NOTE)
        .flag("answers", facts.running().is_some())
        .var("own", service.map_or("", |service| &service.data_dir))
        .var("wal_dir", wal_dir.unwrap_or_default())
        .args(dirs)
        .include(wal::HAS_NO_DATA)
        .include(include_str!("attempt.sh"))
        .build()
        .with_timeout(Duration::from_mins(2))
}

/// Like [`script`], for one directory whose etcd is stopped.
pub fn script_for_dir(dir: &str) -> Script {
    Script::builder()
        .var("note", "")
        .flag("answers", false)
        .var("own", "")
        .var("wal_dir", "")
        .args([dir])
        .include(wal::HAS_NO_DATA)
        .include(include_str!("attempt.sh"))
        .build()
        .with_timeout(Duration::from_mins(2))
}

impl Attempt {
    /// Parses the output of [`script`]. Returns `None` if the node has no etcd and no data.
    pub fn parse(output: &str, facts: &Facts) -> Option<Self> {
        let has_line = |wanted| output.lines().any(|line| line == wanted);
        let logs = logs_by_dir(output);
        let is_ending = has_line("note there");
        let expects_data = facts.process.is_some() || facts.data.is_some();
        if logs.is_empty() && !expects_data && !is_ending {
            return None;
        }

        let mut contents: Vec<_> = logs.values().map(|log| wal::content(log)).collect();
        if !has_line("attempt ends") || (logs.is_empty() && expects_data) {
            contents.push(Content::Unreadable);
        }
        let has_users = facts.running().is_some_and(|etcd| etcd.access != Access::Open);
        if has_users || facts.revision().is_some_and(|revision| revision > 1) {
            contents.push(Content::Written);
        }
        if has_line("owner kubernetes") {
            contents.push(Content::Kubernetes);
        }

        Some(Self {
            data_dirs: logs.into_keys().map(str::to_owned).collect(),
            content: contents.into_iter().max().unwrap_or(Content::NeverQuorate),
            keys: output.lines().find_map(|line| line.strip_prefix("keys ")?.parse().ok()),
            is_ending,
        })
    }
}

fn logs_by_dir(output: &str) -> BTreeMap<&str, Vec<u8>> {
    let mut logs = Vec::new();
    for line in output.lines() {
        if let Some(dir) = line.strip_prefix("dir ") {
            logs.push((dir, Vec::new()));
        } else if let Some(hex) = line.strip_prefix("log ")
            && let Some((_, log)) = logs.last_mut()
        {
            log.extend(wal::decode_hex(hex));
        }
    }
    logs.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use openssl::base64::decode_block;

    use super::*;
    use crate::{cluster::file::tests::lab, logic::script::node_shell};

    fn content_of(log: &[u8], database: &str) -> Content {
        let dir = tempfile::tempdir().unwrap();
        let member = dir.path().join("member");
        fs::create_dir_all(member.join("wal")).unwrap();
        fs::create_dir(member.join("snap")).unwrap();
        fs::write(member.join("wal/0000000000000000-0000000000000000.wal"), log).unwrap();
        fs::write(member.join("snap/db"), database).unwrap();

        let cluster = Cluster { data_dir: dir.path().to_owned(), ..lab() };
        let facts = Facts::default();
        let output = node_shell().args(["-c", &script(&cluster, &facts).text]).output().unwrap();
        Attempt::parse(&String::from_utf8(output.stdout).unwrap(), &facts).unwrap().content
    }

    fn logs(sample: &str) -> Vec<Vec<u8>> {
        sample.lines().map(|log| decode_block(log).unwrap()).collect()
    }

    #[test]
    fn the_log_of_each_version_shows_how_far_an_attempt_has_come() {
        for sample in [
            include_str!("samples/wal-3.3.txt"),
            include_str!("samples/wal-3.4.txt"),
            include_str!("samples/wal-3.5.txt"),
            include_str!("samples/wal-3.6.txt"),
            include_str!("samples/wal-3.7.txt"),
        ] {
            let contents: Vec<_> = logs(sample).iter().map(|log| content_of(log, "")).collect();
            assert_eq!(contents, [Content::NeverQuorate, Content::Empty, Content::Written]);
        }
    }

    #[test]
    fn hours_of_elections_hide_nothing() {
        let vote = [4, 0, 0, 0, 0, 0, 0, 0x84, 0x08, 0x03, 0x10, 0x00, 0, 0, 0, 0];
        let logs = logs(include_str!("samples/wal-3.4.txt"));
        let after_votes =
            |log: &[u8]| content_of(&[vote.repeat(10_000).as_slice(), log].concat(), "");
        assert_eq!(after_votes(&logs[0]), Content::NeverQuorate);
        assert_eq!(after_votes(&logs[2]), Content::Written);
    }

    #[test]
    fn promise_11_a_damaged_log_is_not_an_empty_one() {
        let empty = &logs(include_str!("samples/wal-3.5.txt"))[1];
        for log in [&empty[..200], &[0; 64], b"not a log at all", b""] {
            assert_eq!(content_of(log, ""), Content::Unreadable, "{log:?}");
        }
    }

    #[test]
    fn kubernetes_is_recognized_by_its_keys() {
        assert_eq!(content_of(b"", "\0/registry/namespaces/kube-system\0"), Content::Kubernetes);
    }
}
