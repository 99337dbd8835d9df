//! How the nodes differ from this folder, and whether that needs attention. It does not if the
//! folder is only out of date.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::{
    Observed, installed, members,
    records::{Origin, Records},
};
use crate::{
    base::words::{count, list},
    cluster::{MemberName, etcd::variable, secret_setting},
    logic::{
        findings::{Diagnosis, Key, found, values},
        reconcile::{folder_age::FolderAge, merge_difference},
        record::change::{Difference, Subject},
        survey::Answer,
    },
};

/// The note about an older folder names this many changes, and counts the others.
const NAMED_CHANGES: usize = 2;

pub(super) struct Drift<'a> {
    observed: &'a Observed<'a>,
    records: &'a Records<'a>,
    /// One entry for each difference on each node.
    all: Vec<(MemberName, Difference, Origin)>,
    /// The members that a newer folder has added and removed, as clauses.
    member_changes: Vec<String>,
    pub age: FolderAge,
}

impl<'a> Drift<'a> {
    pub(super) fn new(observed: &'a Observed<'a>, records: &'a Records<'a>) -> Self {
        let Observed { cluster, polled, folder, served, .. } = observed;
        let differences = if observed.can_compare_with_folder() {
            installed::differences(observed)
        } else {
            Vec::new()
        };
        let of_members = members::differences(&cluster.members, &polled.members);
        let is_older = records.is_folder_older(&[differences.as_slice(), &of_members].concat());

        let mut all = Vec::new();
        for difference in differences {
            let is_everywhere = difference.subject == Subject::ClientAddress
                || difference.only_on.len() >= observed.reports_of_running_members().count();
            for node in &difference.only_on {
                let origin = records.origin(node, &difference, is_older, is_everywhere);
                all.push((node.clone(), difference.clone(), origin));
            }
        }

        let has_newer_certificates = folder.is_applied() && !served.newer_than_folder().is_empty();
        let seems_older = !of_members.is_empty()
            || all.iter().any(|(.., origin)| *origin == Origin::NewerFolder)
            || (is_older.is_none() && has_newer_certificates);
        let age = match is_older {
            Some(true) => FolderAge::Older,
            _ if seems_older => FolderAge::ProbablyOlder,
            _ => FolderAge::Current,
        };
        Self { observed, records, all, member_changes: members::changes(cluster, polled), age }
    }

    /// The differences that no newer folder explains.
    pub(super) fn warning(&self) -> Option<Diagnosis> {
        let unexplained = || self.all.iter().filter(|(.., origin)| *origin != Origin::NewerFolder);

        // An older folder's value is no guide for the user, if the last run's is known.
        let (mut from_file, mut from_run) = (Vec::new(), Vec::new());
        for (node, difference, _) in unexplained() {
            let difference = Difference { only_on: vec![node.clone()], ..difference.clone() };
            match self.records.recorded(node, &difference.subject) {
                recorded if self.age == FolderAge::Older && recorded != Answer::Unknown => {
                    let new = recorded.found().cloned();
                    merge_difference(&mut from_run, Difference { new, ..difference });
                }
                _ => merge_difference(&mut from_file, difference),
            }
        }
        let from_file = from_file.iter().map(|found| self.describe(found, "in the file"));
        let from_run = from_run.iter().map(|found| self.describe(found, "after the last run"));
        let what = from_file.chain(from_run).join("; ");

        let nodes = Vec::from_iter(unexplained().map(|(node, ..)| node).collect::<BTreeSet<_>>());
        let is_own = unexplained().all(|(.., origin)| *origin == Origin::ThisFolder);
        let key = if is_own { Key::CHANGE_NOT_APPLIED } else { Key::CHANGE_NOT_APPLIED_NODE };
        (!nodes.is_empty()).then(|| found(key, None, values!(nodes = list(&nodes), what = what)))
    }

    /// Whether [`Self::warning`] has the value of this variable on `node`.
    pub(super) fn reports_setting(&self, node: &MemberName, name: &str) -> bool {
        self.all.iter().any(|(on, difference, origin)| {
            let is_setting =
                matches!(&difference.subject, Subject::Setting { flag } if variable(flag) == name);
            on == node && is_setting && *origin != Origin::NewerFolder
        })
    }

    /// What a newer folder has changed. `renewed` are the members with a newer certificate.
    pub(super) fn note(
        &self,
        renewed: &[&MemberName],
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
        let newer = self.all.iter().filter(|(.., origin)| *origin == Origin::NewerFolder);
        changes.extend(
            newer.map(|(_, found, _)| format!("{} has changed", name(&found.subject))).unique(),
        );
        if !renewed.is_empty() {
            changes.push("the members have newer certificates".to_owned());
        }
        if has_other_clients {
            changes.push("the firewalls admit other clients".to_owned());
        }

        let unnamed = changes.len().saturating_sub(NAMED_CHANGES);
        changes.truncate(NAMED_CHANGES);
        if unnamed > 0 {
            changes.push(format!("and {}", count(unnamed, "more change")));
        }
        (!changes.is_empty()).then(|| found(key, None, values!(what = changes.join("; "))))
    }

    /// A clause with both values. `source` says where the wanted one is from.
    fn describe(&self, difference: &Difference, source: &str) -> String {
        let Difference { subject, old, new, only_on, .. } = difference;
        let compared = self.observed.reports_of_running_members().count();
        let is_everywhere = only_on.len() > 1 && only_on.len() >= compared;
        let nodes = if is_everywhere { "the nodes".to_owned() } else { list(only_on) };

        let name = name(subject);
        let [on_nodes, wanted] = [old, new].map(|value| {
            value.as_deref().map_or("not set".into(), |value| secret_setting::shown(name, value))
        });
        match subject {
            Subject::RootUserCertificate | Subject::OperatorCertificate => {
                format!("this folder's {} is not on {nodes}", name.trim_start_matches("the "))
            }
            _ => format!("{name} is {on_nodes} on {nodes}, and {wanted} {source}"),
        }
    }
}

fn name(subject: &Subject) -> &str {
    match subject {
        Subject::Setting { flag } => flag,
        Subject::EtcdVersion => "etcd's version",
        Subject::DataDir => "the data directory",
        Subject::BackupTimer | Subject::BackupSetting { .. } => "the backup schedule",
        Subject::ClientAddress => "the client address",
        Subject::RootUserCertificate => "the certificate for the root user",
        Subject::OperatorCertificate => "the certificate for the operator",
        _ => "the configuration",
    }
}
