//! How the cluster differs from this folder, and whether that needs attention. It does not if the
//! folder is only out of date.

use std::collections::BTreeSet;

use itertools::Itertools;

use crate::{
    app::certificates::served::ServedCertificates,
    cluster::{Cluster, Member},
    event::words::list,
    logic::{
        findings::{Diagnosis, FindingId, Fix, Key, found, values},
        reconcile::folder_age::{FolderAge, FolderVersion},
        record::change::{Difference, Subject},
        status::{
            Status,
            mismatch::{Mismatch, Topic},
        },
    },
    runtime::engine::status::StatusReader,
};

pub(super) struct Drift<'a> {
    pub folder: FolderVersion,
    pub mismatches: Vec<Mismatch>,
    /// The members that a newer folder has added and removed, as clauses.
    pub member_changes: Vec<String>,
    /// The members have another cluster ID than `cluster.lock`.
    pub has_new_id: bool,
    pub served: &'a mut ServedCertificates,
}

impl Drift<'_> {
    /// Reads the nodes' records only if something differs, because that takes sudo.
    pub(super) fn folder_age(
        &mut self,
        reader: &StatusReader,
        status: &Status,
        findings: &[Diagnosis],
    ) -> FolderAge {
        let has_other_members = !self.member_changes.is_empty();
        let has_changed = has_other_members
            || self.mismatches.iter().any(Mismatch::fits_another_folder)
            || !self.served.newer_than_folder().is_empty();
        let advises_up = !self.mismatches.is_empty()
            || self.served.awaits_installation()
            || findings.iter().any(|finding| finding.fixes().contains(&Fix::Up));
        let may_be_from_run = self.has_new_id
            || findings.iter().any(|finding| finding.id() == FindingId::DistributionUpgrade);
        if !has_changed && !advises_up && !may_be_from_run {
            return FolderAge::Current;
        }

        let differences: Vec<_> = self.mismatches.iter().filter_map(as_difference).collect();
        let age = match reader.is_folder_older(status, &differences) {
            Some(true) => FolderAge::Older,
            _ if has_other_members => FolderAge::ProbablyOlder,
            None if has_changed && self.folder.is_applied() => FolderAge::ProbablyOlder,
            _ => FolderAge::Current,
        };
        if age == FolderAge::Older && !self.folder.is_edited() {
            self.served.rule_out_local_renewal();
        }
        age
    }

    /// Adds at most one warning and one note to `findings`.
    pub(super) fn report(self, age: FolderAge, findings: &mut Vec<Diagnosis>) {
        let (explained, unexplained): (Vec<_>, Vec<_>) = self
            .mismatches
            .iter()
            .partition(|mismatch| age != FolderAge::Current && mismatch.fits_another_folder());
        findings.extend(self.warning(&unexplained));

        let is_reported = findings.iter().any(|finding| {
            finding.is(Key::CERTIFICATE_NOT_INSTALLED_OLDER)
                || finding.is(Key::CERTIFICATE_NOT_INSTALLED_OLDER_DUE)
        });
        let renewed = if is_reported { Vec::new() } else { self.served.newer_than_folder() };
        if age == FolderAge::Current {
            if !renewed.is_empty() {
                findings.push(found(
                    Key::OLDER_FOLDER_RENEWED,
                    None,
                    values!(nodes = list(&renewed)),
                ));
            }
            return;
        }

        let mut changes = self.member_changes;
        if self.has_new_id && age == FolderAge::Older {
            changes.push("the cluster has a new ID, as after a restore".to_owned());
        }
        changes.extend(explained.iter().map(ToString::to_string));
        if !renewed.is_empty() {
            changes.push("the members have newer certificates".to_owned());
        }
        let is_about_rules = |found: &mut Diagnosis| found.is(Key::NO_CLIENT_ADMITTED_NOT_APPLIED);
        if age == FolderAge::Older && findings.extract_if(.., is_about_rules).count() > 0 {
            changes.push("the firewalls admit other clients".to_owned());
        }

        findings.iter_mut().for_each(advise_newer_folder);
        if !changes.is_empty() {
            let key = if age == FolderAge::Older {
                Key::OLDER_FOLDER
            } else {
                Key::OLDER_FOLDER_PROBABLY
            };
            findings.push(found(key, None, values!(what = changes.join("; "))));
        }
    }

    fn warning(&self, mismatches: &[&Mismatch]) -> Option<Diagnosis> {
        let nodes: BTreeSet<_> = mismatches.iter().flat_map(|mismatch| &mismatch.nodes).collect();
        let nodes = Vec::from_iter(nodes);
        let has_own_change = self.folder.last_file().is_some() && !self.folder.is_applied();
        let key =
            if has_own_change { Key::CHANGE_NOT_APPLIED } else { Key::CHANGE_NOT_APPLIED_NODE };
        let values = values!(nodes = list(&nodes), what = mismatches.iter().join("; "));
        (!nodes.is_empty()).then(|| found(key, None, values))
    }
}

/// Replaces a remedy that would change the cluster from an older folder, which `up` refuses.
pub(super) fn advise_newer_folder(finding: &mut Diagnosis) {
    let fixes = [finding.fixes(), &finding.conditional_fixes()].concat();
    if fixes.iter().any(Fix::needs_current_folder) && finding.id() != FindingId::OlderFile {
        *finding = finding.clone().with_remedy_of(Key::OLDER_FOLDER);
    }
}

/// Describes how the `polled` members differ from those `in_file`.
pub(super) fn member_changes(in_file: &Cluster, polled: &Cluster) -> Vec<String> {
    let describe = |member: &Member, other: &Cluster, verb| match other.member(&member.name) {
        Some(same_name) if same_name.address == member.address => None,
        Some(_) => Some(format!("{} has a new address", member.name)),
        None => Some(format!("{} has {verb}", member.name)),
    };
    let joined = polled.members.iter().filter_map(|member| describe(member, in_file, "joined"));
    let left = in_file.members.iter().filter_map(|member| describe(member, polled, "left"));
    joined.chain(left).unique().collect()
}

/// The mismatch as a plan would list it, if the nodes record such a value when a run replaces it.
fn as_difference(mismatch: &Mismatch) -> Option<Difference> {
    let subject = match &mismatch.topic {
        Topic::Setting(flag) => Subject::Setting { flag: flag.clone() },
        Topic::Version => Subject::EtcdVersion,
        Topic::DataDir => Subject::DataDir,
        Topic::Schedule if mismatch.in_file.is_none() => Subject::BackupTimer,
        Topic::Schedule => Subject::BackupSetting { key: "schedule".to_owned() },
        _ => return None,
    };
    Some(Difference::new(subject, mismatch.on_nodes.clone(), mismatch.in_file.clone()))
}
