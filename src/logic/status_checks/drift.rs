//! How the cluster differs from this folder, and whether that needs attention. It does not if the
//! folder is only out of date.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::{Observed, installed, members};
use crate::{
    event::words::list,
    logic::{
        findings::{Diagnosis, Key, found, values},
        reconcile::folder_age::FolderAge,
        record::change::{Difference, Subject},
    },
};

pub(super) struct Drift<'a> {
    observed: &'a Observed<'a>,
    differences: Vec<Difference>,
    /// The members that a newer folder has added and removed, as clauses.
    member_changes: Vec<String>,
    pub age: FolderAge,
}

impl<'a> Drift<'a> {
    pub(super) fn new(observed: &'a Observed<'a>) -> Self {
        let Observed { spec, polled, node_files, status, reports, records, served, .. } = observed;
        let differences = if observed.can_compare_with_folder() {
            installed::differences(node_files, &polled.data_dir, status, reports)
        } else {
            Vec::new()
        };
        let member_changes = members::changes(&spec.cluster, polled);
        let mut drift = Self { observed, differences, member_changes, age: FolderAge::Current };

        let has_other_members = !drift.member_changes.is_empty();
        let has_changed = has_other_members
            || drift.differences.iter().any(|found| drift.fits_another_folder(found))
            || !served.newer_than_folder().is_empty();
        drift.age = match records.is_folder_older(&drift.differences) {
            Some(true) => FolderAge::Older,
            _ if has_other_members => FolderAge::ProbablyOlder,
            None if has_changed && records.folder.is_applied() => FolderAge::ProbablyOlder,
            _ => FolderAge::Current,
        };
        drift
    }

    /// The differences that no newer folder explains.
    pub(super) fn warning(&self) -> Option<Diagnosis> {
        let unexplained: Vec<_> =
            self.differences.iter().filter(|found| !self.is_explained(found)).collect();
        let nodes: BTreeSet<_> = unexplained.iter().flat_map(|found| &found.only_on).collect();
        let nodes = Vec::from_iter(nodes);

        let folder = &self.observed.records.folder;
        let has_own_change = folder.last_file().is_some() && !folder.is_applied();
        let key =
            if has_own_change { Key::CHANGE_NOT_APPLIED } else { Key::CHANGE_NOT_APPLIED_NODE };
        let what = unexplained.iter().map(|found| self.describe(found)).join("; ");
        (!nodes.is_empty()).then(|| found(key, None, values!(nodes = list(&nodes), what = what)))
    }

    /// What a newer folder has changed. `renewed` are the members whose newer certificates have no
    /// other finding.
    pub(super) fn note(
        &self,
        renewed: &[&crate::cluster::MemberName],
        has_other_clients: bool,
    ) -> Option<Diagnosis> {
        let key = match self.age {
            FolderAge::Current if renewed.is_empty() => return None,
            FolderAge::Current => {
                return Some(found(
                    Key::OLDER_FOLDER_RENEWED,
                    None,
                    values!(nodes = list(renewed)),
                ));
            }
            FolderAge::ProbablyOlder => Key::OLDER_FOLDER_PROBABLY,
            FolderAge::Older => Key::OLDER_FOLDER,
        };

        let mut changes = self.member_changes.clone();
        if self.observed.has_new_id() && self.age == FolderAge::Older {
            changes.push("the cluster has a new ID, as after a restore".to_owned());
        }
        let explained = self.differences.iter().filter(|found| self.is_explained(found));
        changes.extend(explained.map(|found| self.describe(found)));
        if !renewed.is_empty() {
            changes.push("the members have newer certificates".to_owned());
        }
        if has_other_clients {
            changes.push("the firewalls admit other clients".to_owned());
        }
        (!changes.is_empty()).then(|| found(key, None, values!(what = changes.join("; "))))
    }

    fn is_explained(&self, difference: &Difference) -> bool {
        self.age != FolderAge::Current && self.fits_another_folder(difference)
    }

    /// Whether a finished run from another folder could have caused this. It leaves all nodes alike.
    fn fits_another_folder(&self, difference: &Difference) -> bool {
        match difference.subject {
            Subject::Process => false,
            Subject::ClientAddress => true,
            _ => difference.only_on.len() >= self.compared_nodes(),
        }
    }

    fn compared_nodes(&self) -> usize {
        let Observed { status, reports, .. } = self.observed;
        status.answers().filter(|seen| reports.contains_key(&seen.node)).count()
    }

    /// A clause with both values.
    fn describe(&self, difference: &Difference) -> String {
        let Difference { subject, old, new, only_on, .. } = difference;
        let is_everywhere = only_on.len() > 1 && only_on.len() >= self.compared_nodes();
        let nodes = if is_everywhere { "the nodes".to_owned() } else { list(only_on) };
        let name = match subject {
            Subject::Setting { flag } => flag,
            Subject::EtcdVersion => "etcd's version",
            Subject::DataDir => "the data directory",
            Subject::BackupTimer | Subject::BackupSetting { .. } => "the backup schedule",
            Subject::ClientAddress => "the client address",
            Subject::RootUserCertificate => {
                return format!("this folder's certificate for the root user is not on {nodes}");
            }
            Subject::OperatorCertificate => {
                return format!("this folder's certificate for the operator is not on {nodes}");
            }
            _ => {
                return format!("the etcd on {nodes} has not restarted since its settings changed");
            }
        };
        let [on_nodes, in_file] = [old, new].map(|value| value.as_deref().unwrap_or("not set"));
        format!("{name} is {on_nodes} on {nodes}, and {in_file} in the file")
    }
}
