//! Finds the values in which the nodes differ from the folder, without root. `check` compares every file.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use super::node_report::NodeReport;
use crate::{
    cluster::{Address, Digest, Etcd, MemberName, file::flag_name, kubeadm, url::host_of},
    event::observation::MemberSeen,
    logic::{
        reconcile::merge_difference,
        record::change::{Difference, Subject},
        script::{
            Script, ScriptBuilder,
            layout::{CERT, CLIENT_CERT, ENV_FILE, ROOT_USER_CERT},
        },
        status::Status,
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

    fn differences(&self, wanted: &NodeFiles, data_dir: &Path) -> Vec<Difference> {
        let etcd = &wanted.etcd;
        let renamed =
            etcd.version.and_then(|version| kubeadm::with_renamed_settings(etcd, version));
        let mut all = self.other_settings(etcd);
        if renamed.is_some_and(|renamed| self.other_settings(&renamed).is_empty()) {
            all.clear();
        }
        if self.needs_restart && all.is_empty() {
            all.push(Difference::new(Subject::Process, None, None));
        }

        if let Some(dir) = self.settings.get("ETCD_DATA_DIR")
            && Path::new(dir) != data_dir
        {
            all.push(difference(Subject::DataDir, Some(dir), Some(data_dir.display())));
        }
        // A missing timer has its own finding.
        let schedule = etcd.backup.as_ref().map(|policy| &policy.schedule);
        if self.schedule.is_some() && self.schedule.as_ref() != schedule {
            let subject = match schedule {
                Some(_) => Subject::BackupSetting { key: "schedule".to_owned() },
                None => Subject::BackupTimer,
            };
            all.push(difference(subject, self.schedule.as_ref(), schedule));
        }

        let certificates = [
            (
                Subject::RootUserCertificate,
                ROOT_USER_CERT,
                wanted.root_user.as_ref().map(|root| &root.cert),
            ),
            (
                Subject::OperatorCertificate,
                CLIENT_CERT,
                wanted.client.as_ref().map(|client| &client.cert),
            ),
        ];
        for (subject, path, pem) in certificates {
            let in_folder = pem.map(|pem| Digest::of(pem.as_bytes()));
            if let (Some(on_node), Some(in_folder)) = (self.digests.get(path), in_folder)
                && on_node != in_folder.as_str()
            {
                all.push(difference(subject, Some(on_node), Some(in_folder)));
            }
        }
        all
    }

    fn other_settings(&self, etcd: &Etcd) -> Vec<Difference> {
        let Some(listed) = &self.listed else { return Vec::new() };
        let wanted: BTreeMap<_, _> = etcd.variables().collect();
        let keys: BTreeSet<_> = wanted.keys().chain(listed).collect();
        let pairs = keys.into_iter().map(|key| {
            let subject = Subject::Setting { flag: flag_name(key) };
            difference(subject, self.settings.get(key), wanted.get(key))
        });
        pairs.filter(|pair| pair.old != pair.new).collect()
    }
}

/// Compares the members that have answered with the files that they should have. Each difference
/// lists its nodes, even if all have it.
pub(super) fn differences(
    wanted: &BTreeMap<MemberName, NodeFiles>,
    data_dir: &Path,
    status: &Status,
    reports: &BTreeMap<MemberName, NodeReport>,
) -> Vec<Difference> {
    let mut all = Vec::new();
    for seen in status.answers() {
        let own = wanted.get(&seen.node);
        // All but the client address is the same for a member that a newer folder has added.
        let Some(files) = own.or_else(|| wanted.values().next()) else { continue };

        let mut on_node = Vec::from_iter(other_version(files, seen, status));
        on_node.extend(own.and_then(|own| other_client_address(own, seen)));
        if let Some(report) = reports.get(&seen.node) {
            on_node.extend(report.files.differences(files, data_dir));
        }
        for found in on_node {
            merge_difference(&mut all, Difference { only_on: vec![seen.node.clone()], ..found });
        }
    }
    all
}

/// Mixed versions have their own finding.
fn other_version(wanted: &NodeFiles, seen: &MemberSeen, status: &Status) -> Option<Difference> {
    let version = wanted.etcd.version.filter(|version| *version != seen.version)?;
    let is_uniform = status.answers().all(|other| other.version == seen.version);
    is_uniform.then(|| difference(Subject::EtcdVersion, Some(seen.version), Some(version)))
}

fn other_client_address(wanted: &NodeFiles, seen: &MemberSeen) -> Option<Difference> {
    let address = wanted.client_address?;
    let urls = &seen.knows.iter().find(|entry| entry.id == seen.id)?.client_urls;
    let first = urls.first()?;
    let is_missing = urls.iter().all(|url| Address::in_url(url) != Some(address));
    is_missing.then(|| difference(Subject::ClientAddress, host_of(first), Some(address)))
}

fn difference(
    subject: Subject,
    on_node: Option<impl ToString>,
    in_file: Option<impl ToString>,
) -> Difference {
    let on_node = on_node.map(|value| value.to_string());
    Difference::new(subject, on_node, in_file.map(|value| value.to_string()))
}
