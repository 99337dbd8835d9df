//! Completes the facts about a cluster and its folder, and hands them to the checks of `status`.

use std::{collections::BTreeMap, sync::Arc};

use super::Trust;
use crate::{
    app::{certificates::client_expiry, cluster_file::LoadedCluster, keys, lock_file},
    cluster::{Member, MemberName, extra_name::ExtraName},
    logic::{
        findings::{Diagnosis, Key, found, values},
        reconcile::folder_age::{FolderAge, FolderVersion},
        status::{Health, MemberStatus, NoAnswerKind, Status},
        status_checks::{
            CheckResults, Observed, advise_newer_folder, node_report::NodeReport,
            served::ServedCertificates,
        },
        steps::backup::status::BackupStatus,
    },
    pki::extra_names,
    runtime::engine::Vault,
};

pub(super) struct Evidence<'a> {
    pub loaded: &'a LoadedCluster,
    pub vault: &'a Arc<Vault>,
    pub status: &'a Status,
    pub served: &'a ServedCertificates,
    pub reports: &'a BTreeMap<MemberName, NodeReport>,
    pub trust: &'a Trust,
    pub now_unix: i64,
    pub warning_days: i32,
}

impl Evidence<'_> {
    /// The findings, and sentences about what could not be checked. `of_members` has the unfinished
    /// operations and the slow machines.
    pub(super) fn findings(
        &self,
        of_members: Vec<Diagnosis>,
        backups: &mut BackupStatus,
    ) -> (Vec<Diagnosis>, Vec<String>) {
        let Self { loaded, vault, trust, now_unix, warning_days, .. } = *self;
        let folder = vault.folder_version();

        let observed = self.observed(&folder);
        let CheckResults { findings, age } = observed.detect();
        let mut all = [trust.local_faults.clone(), of_members, findings].concat();
        all.extend(client_expiry::warnings(loaded, now_unix, warning_days));
        all.extend(client_expiry::reminders(loaded, now_unix, warning_days));
        if age != FolderAge::Current {
            all.iter_mut().chain(&mut backups.warnings).for_each(advise_newer_folder);
        }
        (all, observed.unchecked())
    }

    fn observed<'a>(&'a self, folder: &'a FolderVersion) -> Observed<'a> {
        let Self { loaded, vault, status, served, reports, trust, now_unix, warning_days, .. } =
            *self;
        let node_files = vault.node_files();
        let certificates = node_files.values().map(|files| files.cert.as_bytes());
        let lacks_address = |member: &&Member| {
            let address = [ExtraName::Ip(member.address.ip())];
            let files = node_files.get(&member.name);
            files.is_some_and(|files| {
                !extra_names::missing_in(files.cert.as_bytes(), &address).is_empty()
            })
        };
        let uncertified = loaded.cluster.members.iter().filter(lacks_address);

        Observed {
            cluster: vault.cluster(),
            polled: &loaded.cluster,
            node_files,
            applications: vault.applications(),
            is_managed: lock_file::is_managed(loaded),
            locked_id: vault.listed_cluster(),
            missing_names: certificates
                .flat_map(|pem| extra_names::missing_in(pem, &loaded.cluster.extra_names))
                .cloned()
                .collect(),
            uncertified: uncertified.map(|member| member.name.clone()).collect(),
            has_local_fault: !trust.local_faults.is_empty(),
            status,
            members_ca: trust.members_ca,
            served,
            reports,
            folder,
            now_unix,
            warning_days,
        }
    }

    /// What could not be seen for lack of a key or a login.
    pub(super) fn blind_spots(&self, backups: &BackupStatus) -> Vec<Diagnosis> {
        let Self { loaded, status, trust, .. } = *self;
        let is_down = |node: &MemberName| {
            status.members.iter().any(|member| member.name == node.as_str() && !member.is_up())
        };
        // This computer may get a login for a new member only with the newer folder.
        let is_new = |node: &MemberName| self.vault.files_for(node).is_none();
        // A monitor needs no login. Its output still says that the nodes could not be asked.
        let is_monitor = self.vault.lacks_members_keys();
        let mut all =
            backups.unreachable_warnings(|node| is_monitor || is_down(node) || is_new(node));

        if trust.is_refused && trust.local_faults.is_empty() {
            all.push(found(Key::OTHER_CERTIFICATES, None, values!()));
        }
        let was_not_asked =
            |member: &MemberStatus| member.fails_with(NoAnswerKind::LocalCertificate);
        if status.members.iter().any(was_not_asked) && !keys::missing(loaded).is_empty() {
            all.push(keys::no_way_in());
        }
        all
    }

    /// A sentence about an edit that only a full comparison can find on the nodes.
    pub(super) fn edit_note(&self) -> Option<String> {
        (self.status.health() == Health::Healthy && self.vault.folder_version().is_edited()).then(|| {
            format!(
                "This folder has changed since its last run. To compare it with the nodes: quorate check {}",
                self.loaded.argument()
            )
        })
    }
}
