//! Finds the values in which the nodes differ from the folder, without root. `check` compares every file.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use super::{
    Status,
    mismatch::{Mismatch, Reading, Topic},
    node_report::NodeReport,
};
use crate::{
    cluster::{Address, Digest, Etcd, MemberName, file::flag_name, kubeadm, url::host_of},
    event::observation::MemberSeen,
    logic::{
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
    pub schedule: Option<String>,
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

    fn differences(&self, wanted: &NodeFiles, data_dir: &Path) -> Vec<Reading> {
        let etcd = &wanted.etcd;
        let renamed =
            etcd.version.and_then(|version| kubeadm::with_renamed_settings(etcd, version));
        let mut all = self.other_settings(etcd);
        if renamed.is_some_and(|renamed| self.other_settings(&renamed).is_empty()) {
            all.clear();
        }
        if self.needs_restart && all.is_empty() {
            all.push(Reading::without_values(Topic::Process));
        }

        if let Some(dir) = self.settings.get("ETCD_DATA_DIR")
            && Path::new(dir) != data_dir
        {
            all.push(Reading::new(Topic::DataDir, Some(dir), Some(data_dir.display())));
        }
        // A missing timer has its own finding.
        let schedule = etcd.backup.as_ref().map(|policy| &policy.schedule);
        if self.schedule.is_some() && self.schedule.as_ref() != schedule {
            all.push(Reading::new(Topic::Schedule, self.schedule.as_ref(), schedule));
        }

        let lacks = |path: &str, pem: &str| {
            self.digests
                .get(path)
                .is_some_and(|digest| digest != Digest::of(pem.as_bytes()).as_str())
        };
        if wanted.root_user.as_ref().is_some_and(|root| lacks(ROOT_USER_CERT, &root.cert)) {
            all.push(Reading::without_values(Topic::RootUserCertificate));
        }
        if wanted.client.as_ref().is_some_and(|client| lacks(CLIENT_CERT, &client.cert)) {
            all.push(Reading::without_values(Topic::OperatorCertificate));
        }
        all
    }

    fn other_settings(&self, etcd: &Etcd) -> Vec<Reading> {
        let Some(listed) = &self.listed else { return Vec::new() };
        let wanted: BTreeMap<_, _> = etcd.variables().collect();
        let keys: BTreeSet<_> = wanted.keys().chain(listed).collect();
        let readings = keys.into_iter().map(|key| {
            Reading::new(Topic::Setting(flag_name(key)), self.settings.get(key), wanted.get(key))
        });
        readings.filter(|reading| reading.on_node != reading.in_file).collect()
    }
}

/// Compares the members that have answered with the files that they should have.
pub fn mismatches(
    wanted: &BTreeMap<MemberName, NodeFiles>,
    data_dir: &Path,
    status: &Status,
    reports: &BTreeMap<MemberName, NodeReport>,
) -> Vec<Mismatch> {
    let mut in_answers = Vec::new();
    let mut in_files = Vec::new();
    for seen in status.answers() {
        let own = wanted.get(&seen.node);
        if let Some(files) = own {
            in_answers.push((&seen.node, differences_in_answer(files, seen, status)));
        }
        // These files are the same for all members, even for one that a newer folder has added.
        if let Some(files) = own.or_else(|| wanted.values().next())
            && let Some(report) = reports.get(&seen.node)
        {
            in_files.push((&seen.node, report.files.differences(files, data_dir)));
        }
    }
    [Mismatch::group(&in_answers), Mismatch::group(&in_files)].concat()
}

fn differences_in_answer(wanted: &NodeFiles, seen: &MemberSeen, status: &Status) -> Vec<Reading> {
    let mut all = Vec::new();
    // Mixed versions have their own finding.
    if wanted.etcd.version.is_some_and(|version| version != seen.version)
        && status.answers().all(|other| other.version == seen.version)
    {
        all.push(Reading::new(Topic::Version, Some(seen.version), wanted.etcd.version));
    }

    if let Some(address) = wanted.client_address
        && let Some(entry) = seen.knows.iter().find(|entry| entry.id == seen.id)
        && let Some(first) = entry.client_urls.first()
        && entry.client_urls.iter().all(|url| Address::in_url(url) != Some(address))
    {
        all.push(Reading::new(Topic::ClientAddress, host_of(first), Some(address)));
    }
    all
}
