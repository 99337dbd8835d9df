//! Finds the changes that have not reached every node, without root. `check` compares every file.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use super::{Status, node_report::NodeReport};
use crate::{
    cluster::{Address, Digest, Etcd, MemberName, kubeadm},
    event::{observation::MemberSeen, words::list},
    logic::{
        findings::{Diagnosis, Key, found, values},
        script::{
            Script, ScriptBuilder,
            layout::{CERT, CLIENT_CERT, ENV_FILE, ROOT_USER_CERT},
        },
        steps::{NodeFiles, backup::schedule::TIMER},
        survey::settings::{KEY_LIST_PREFIX, READ_SETTINGS, parse_key_list},
    },
};

/// A node's public files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InstalledFiles {
    /// The variables that came from the cluster file. `None` if the settings cannot be read.
    listed: Option<BTreeSet<String>>,
    settings: BTreeMap<String, String>,
    /// The process is known to run with other settings than the file has.
    needs_restart: bool,
    schedule: Option<String>,
    /// The member's certificate as PEM; empty if it cannot be read.
    pub certificate: String,
    /// The SHA-256 of each certificate, by its path.
    digests: BTreeMap<String, String>,
}

impl InstalledFiles {
    pub(super) fn script() -> ScriptBuilder {
        Script::builder()
            .var("env_file", ENV_FILE)
            .var("key_list", KEY_LIST_PREFIX)
            .var("timer", TIMER)
            .var("certificate", CERT)
            .args([ROOT_USER_CERT, CLIENT_CERT])
            .include(READ_SETTINGS)
            .include(include_str!("installed.sh"))
    }

    pub(super) fn parse(output: &str) -> Self {
        let values =
            |key: &'static str| output.lines().filter_map(move |line| line.strip_prefix(key));
        let pairs = |key, separator: char| -> BTreeMap<String, String> {
            let pairs = values(key).filter_map(|line| line.split_once(separator));
            pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
        };
        Self {
            listed: values("listed").next().map(parse_key_list),
            settings: pairs("setting ", '='),
            needs_restart: values("needs-restart").next().is_some(),
            schedule: values("schedule ").next().map(str::to_owned),
            certificate: values("pem ").flat_map(|line| [line, "\n"]).collect(),
            digests: pairs("file ", ' '),
        }
    }

    fn differences(&self, wanted: &NodeFiles, data_dir: &Path) -> Vec<&'static str> {
        let etcd = &wanted.etcd;
        let renamed =
            etcd.version.and_then(|version| kubeadm::with_renamed_settings(etcd, version));
        let has_other_settings = self.lacks_settings(etcd)
            && renamed.is_none_or(|renamed| self.lacks_settings(&renamed));
        let has_other_dir =
            self.settings.get("ETCD_DATA_DIR").is_some_and(|dir| Path::new(dir) != data_dir);
        // A missing timer has its own finding.
        let has_other_schedule = self.schedule.as_ref().is_some_and(|installed| {
            etcd.backup.as_ref().is_none_or(|policy| policy.schedule != *installed)
        });
        let lacks = |path: &str, pem: &str| {
            self.digests
                .get(path)
                .is_some_and(|digest| digest != Digest::of(pem.as_bytes()).as_str())
        };

        subjects([
            (has_other_settings || self.needs_restart, "etcd's settings"),
            (has_other_dir, "the data directory"),
            (has_other_schedule, "the backup schedule"),
            (
                wanted.root_user.as_ref().is_some_and(|root| lacks(ROOT_USER_CERT, &root.cert)),
                "the root user's certificate",
            ),
            (
                wanted.client.as_ref().is_some_and(|client| lacks(CLIENT_CERT, &client.cert)),
                "the operator's certificate",
            ),
        ])
    }

    fn lacks_settings(&self, etcd: &Etcd) -> bool {
        let Some(listed) = &self.listed else { return false };
        let wanted: BTreeMap<_, _> = etcd.variables().collect();
        wanted.iter().any(|(key, value)| self.settings.get(key).map(String::as_str) != Some(*value))
            || listed.iter().any(|key| self.settings.contains_key(key) && !wanted.contains_key(key))
    }
}

/// One finding for each group of nodes with the same differences.
pub fn findings(
    wanted: &BTreeMap<MemberName, NodeFiles>,
    data_dir: &Path,
    status: &Status,
    reports: &BTreeMap<MemberName, NodeReport>,
) -> Vec<Diagnosis> {
    let mut groups: BTreeMap<Vec<&str>, Vec<&MemberName>> = BTreeMap::new();
    for seen in status.answers() {
        let Some(files) = wanted.get(&seen.node) else { continue };
        let mut differences = differences_in_answer(files, seen, status);
        if let Some(report) = reports.get(&seen.node) {
            differences.extend(report.files.differences(files, data_dir));
        }
        if !differences.is_empty() {
            groups.entry(differences).or_default().push(&seen.node);
        }
    }

    let findings = groups.into_iter().map(|(differences, nodes)| {
        found(
            Key::CHANGE_NOT_APPLIED,
            None,
            values!(nodes = list(&nodes), what = list(&differences)),
        )
    });
    findings.collect()
}

fn differences_in_answer(
    wanted: &NodeFiles,
    seen: &MemberSeen,
    status: &Status,
) -> Vec<&'static str> {
    // Mixed versions have their own finding.
    let awaits_upgrade = wanted.etcd.version.is_some_and(|version| version != seen.version)
        && status.answers().all(|other| other.version == seen.version);

    let entry =
        seen.knows.iter().find(|entry| entry.id == seen.id && !entry.client_urls.is_empty());
    let lacks_address = wanted.client_address.zip(entry).is_some_and(|(address, entry)| {
        entry.client_urls.iter().all(|url| Address::in_url(url) != Some(address))
    });
    subjects([(awaits_upgrade, "etcd's version"), (lacks_address, "the client address")])
}

fn subjects<const N: usize>(checks: [(bool, &'static str); N]) -> Vec<&'static str> {
    checks.into_iter().filter_map(|(differs, subject)| differs.then_some(subject)).collect()
}
