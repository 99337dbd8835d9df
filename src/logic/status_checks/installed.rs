//! Finds the values in which the nodes differ from the folder, without root. `check` compares every file.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::Arc,
};

use super::{Observed, node_report::NodeReport};
use crate::{
    cluster::{
        Address, Cluster, Digest, Etcd, Member, defaults::Defaults, file::flag_name, url::host_of,
    },
    logic::{
        reconcile::merge_difference,
        record::change::{Difference, Subject},
        script::{
            ScriptBuilder,
            layout::{CERT, CLIENT_CERT, ROOT_USER_CERT},
        },
        status::Status,
        steps::{NodeFiles, NodeInputs, applied::NodeValues, configure::env_file},
        survey::{
            Answer, MemberAnswer,
            settings::{DEFAULTS_PREFIX, KEPT_LIST_PREFIX, KEY_LIST_PREFIX, parse_key_list},
        },
    },
};

const DATA_DIR: &str = "ETCD_DATA_DIR";

/// A node's public files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InstalledFiles {
    pub values: NodeValues,
    /// The variables that came from the cluster file. `None` if the settings cannot be read.
    listed: Option<BTreeSet<String>>,
    /// The variables whose values a takeover has left to the user.
    kept: BTreeSet<String>,
    /// The cluster's defaults, if the settings file records any.
    defaults: Option<Defaults>,
    /// The member's certificate as PEM; empty if it cannot be read.
    pub certificate: String,
}

impl InstalledFiles {
    pub(super) fn script() -> ScriptBuilder {
        NodeValues::function()
            .var("key_list", KEY_LIST_PREFIX)
            .var("kept_list", KEPT_LIST_PREFIX)
            .var("defaults", DEFAULTS_PREFIX)
            .var("certificate", CERT)
            .include(include_str!("installed.sh"))
    }

    pub(super) fn parse(output: &str) -> Self {
        let values =
            |key: &'static str| output.lines().filter_map(move |line| line.strip_prefix(key));
        Self {
            values: NodeValues::parse(&output.lines().collect::<Vec<_>>()),
            listed: values(KEY_LIST_PREFIX).next().map(parse_key_list),
            kept: values(KEPT_LIST_PREFIX).flat_map(parse_key_list).collect(),
            defaults: values(DEFAULTS_PREFIX).next().map(Defaults::parse),
            certificate: values("pem ").flat_map(|line| [line, "\n"]).collect(),
        }
    }

    pub(super) fn has_readable_settings(&self) -> bool {
        self.listed.is_some()
    }

    fn differences(&self, wanted: &NodeFiles, cluster: &Cluster) -> Vec<Difference> {
        let defaults = self.defaults.as_ref().unwrap_or(&wanted.etcd.defaults).clone();
        let etcd = &Etcd { defaults, ..Etcd::clone(&wanted.etcd) };
        let renamed = etcd.version.and_then(|version| etcd.renamed_for(version));
        let mut all = self.other_settings(etcd);
        if renamed.is_some_and(|renamed| self.other_settings(&renamed).is_empty()) {
            all.clear();
        }

        if let Some(dir) = self.values.settings.get(DATA_DIR)
            && Path::new(dir) != cluster.data_dir
        {
            all.push(difference(Subject::DataDir, Some(dir), Some(cluster.data_dir.display())));
        }
        // A missing timer has its own finding.
        let schedule = cluster.backup.policy.as_ref().map(|policy| &policy.schedule);
        if self.values.schedule.is_some() && self.values.schedule.as_ref() != schedule {
            let subject = match schedule {
                Some(_) => Subject::BackupSetting { key: "schedule".to_owned() },
                None => Subject::BackupTimer,
            };
            all.push(difference(subject, self.values.schedule.as_ref(), schedule));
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
            if let (Some(on_node), Some(in_folder)) = (self.values.digests.get(path), in_folder)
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
            difference(subject, self.values.settings.get(key), wanted.get(key))
        });
        pairs.filter(|pair| pair.old != pair.new).collect()
    }
}

/// Compares the members that have answered with the files that they should have. Each difference
/// lists its nodes, even if all have it.
pub(super) fn differences(observed: &Observed<'_>) -> Vec<Difference> {
    let Observed { cluster, polled, node_files: wanted, status, reports, .. } = *observed;
    let mut all = Vec::new();
    for seen in status.answers() {
        let own = wanted.get(&seen.node);
        // A member that a newer folder has added is compared with the files of the first one.
        let Some(files) = own.or_else(|| wanted.values().next()) else { continue };

        let mut on_node = Vec::from_iter(other_version(files, seen, status));
        on_node.extend(
            cluster.member(&seen.node).and_then(|member| other_client_address(member, seen)),
        );
        if let Some(report) = reports.get(&seen.node) {
            on_node.extend(report.files.differences(files, polled));
            if let Some((member, own)) = polled.member(&seen.node).zip(own) {
                on_node.extend(edited_generated_settings(polled, member, own, report));
            }
        }
        for found in on_node {
            merge_difference(&mut all, Difference { only_on: vec![seen.node.clone()], ..found });
        }
    }
    all
}

/// The settings that quorate generates, if they equal neither the folder nor the node's record. Any
/// other difference in them follows from one that has a subject of its own, such as an address.
fn edited_generated_settings(
    cluster: &Cluster,
    member: &Member,
    files: &NodeFiles,
    report: &NodeReport,
) -> Vec<Difference> {
    let installed = &report.files;
    let record = report.history.record.as_ref().filter(|_| installed.has_readable_settings());
    let Some(record) = record else { return Vec::new() };

    let on_node = &installed.values.settings;
    let inputs = NodeInputs { etcd: Arc::clone(&files.etcd), ..NodeInputs::default() };
    let unplanned = env_file::unplanned_settings(cluster, member, &inputs, on_node).into_iter();
    let edited = unplanned.filter_map(|(key, planned)| {
        let value = on_node.get(key.as_ref());
        let is_edited = record.setting(&key) != Answer::or_absent(value.cloned());
        let subject = Subject::Setting { flag: flag_name(&key) };
        (is_edited && key != DATA_DIR && !installed.kept.contains(key.as_ref()))
            .then(|| difference(subject, value, Some(planned)))
    });
    edited.collect()
}

/// Mixed versions have their own finding.
fn other_version(wanted: &NodeFiles, seen: &MemberAnswer, status: &Status) -> Option<Difference> {
    let version = wanted.etcd.version.filter(|version| *version != seen.version)?;
    let is_uniform = status.answers().all(|other| other.version == seen.version);
    is_uniform.then(|| difference(Subject::EtcdVersion, Some(seen.version), Some(version)))
}

fn other_client_address(wanted: &Member, seen: &MemberAnswer) -> Option<Difference> {
    let address = wanted.client_address?;
    let urls = &seen.members.iter().find(|entry| entry.id == seen.id)?.client_urls;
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
