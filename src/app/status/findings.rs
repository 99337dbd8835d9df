//! Turns what the members, their nodes and the folder have shown into the list of findings.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use itertools::Itertools;

use super::{
    DIAGNOSIS_WAIT, Trust,
    drift::{self, Drift},
};
use crate::{
    app::{
        certificates::{client_expiry, served::ServedCertificates},
        cluster_file::LoadedCluster,
        keys, lock_file,
    },
    cluster::{Member, MemberName, extra_name::ExtraName},
    event::{observation::KnownMember, words::list},
    logic::{
        connect::{client_network, members_ca::MembersCa},
        findings::{Diagnosis, FindingId, Key, found, values},
        reconcile::{folder_age::FolderAge, unfinished_upgrade, unlisted_member},
        status::{
            Health, MemberStatus, NoAnswerKind, Status,
            client_port::{ClientPort, ClientPorts},
            installed,
            node_report::NodeReport,
        },
        steps::backup::status::BackupStatus,
        survey::endpoint::is_all_plain,
    },
    pki::extra_names,
    runtime::engine::{Vault, status::StatusReader},
};

pub(super) struct Evidence<'a> {
    pub loaded: &'a LoadedCluster,
    pub vault: &'a Arc<Vault>,
    pub status: &'a Status,
    /// Never prompts.
    pub reader: Arc<StatusReader>,
    pub served: &'a mut ServedCertificates,
    pub reports: &'a BTreeMap<MemberName, NodeReport>,
    pub trust: &'a Trust,
    pub now_unix: i64,
    pub warning_days: i32,
}

impl Evidence<'_> {
    /// `of_members` has the unfinished operations and the slow machines.
    pub(super) fn findings(
        &mut self,
        of_members: Vec<Diagnosis>,
        backups: &mut BackupStatus,
    ) -> Vec<Diagnosis> {
        let Self { loaded, status, trust, now_unix, warning_days, .. } = *self;
        let mut all = status.findings();
        if !lock_file::is_managed(loaded) {
            all = all.into_iter().map(before_takeover).collect();
        }
        all.extend_from_slice(&trust.local_faults);

        let mut of_nodes = of_members;
        of_nodes.extend(
            self.reports
                .iter()
                .filter_map(|(node, report)| report.disk?.warning(&loaded.cluster, node)),
        );
        let mut mismatches = Vec::new();
        if self.can_compare_with_folder() {
            let files = self.vault.node_files();
            mismatches =
                installed::mismatches(files, &loaded.cluster.data_dir, status, self.reports);
            of_nodes.extend(self.unapplied_changes());
        }
        of_nodes.extend(trust.application_warnings(self.vault.applications()));
        of_nodes.extend(client_network::finding(loaded));
        of_nodes.extend(self.lockouts());

        let mut drift = Drift {
            folder: self.vault.folder_version(),
            mismatches,
            member_changes: drift::member_changes(&self.vault.spec().cluster, &loaded.cluster),
            has_new_id: self.vault.listed_cluster().is_some_and(|locked| {
                status.answers().any(|seen| seen.reads && seen.cluster != locked)
            }),
            served: self.served,
        };
        let so_far = [of_nodes.as_slice(), &backups.warnings].concat();
        let age = drift.folder_age(&self.reader, status, &so_far);

        // A faulty certificate in the folder has to be replaced before anything is installed.
        if trust.local_faults.is_empty() {
            all.extend(drift.served.findings(now_unix, warning_days));
        }
        let renewals = [FindingId::CertificateDates, FindingId::CaExpires, FindingId::CaExpired];
        let members_are_due = all.iter().any(|finding| {
            renewals.iter().any(|id| finding.id() == *id)
                || finding.is(Key::CERTIFICATE_NOT_INSTALLED_OLDER_DUE)
        });
        all.extend(of_nodes);
        all.extend(client_expiry::warnings(loaded, now_unix, warning_days, members_are_due));
        all.extend(client_expiry::reminders(loaded, now_unix, warning_days));

        // The newer folder may have replaced the distribution's package with a release.
        let is_of_packages = |found: &mut Diagnosis| found.id() == FindingId::DistributionUpgrade;
        if age == FolderAge::Older && all.extract_if(.., is_of_packages).count() > 0 {
            let versions = || status.answers().map(|seen| seen.version);
            all.extend(unfinished_upgrade(versions().max(), versions()));
        }
        drift.report(age, &mut all);
        if age != FolderAge::Current {
            backups.warnings.iter_mut().for_each(drift::advise_newer_folder);
        }
        all
    }

    /// What could not be seen for lack of a key or a login.
    pub(super) fn blind_spots(&self, backups: &BackupStatus) -> Vec<Diagnosis> {
        let Self { loaded, status, trust, .. } = *self;
        let is_down = |node: &MemberName| {
            status.members.iter().any(|member| member.name == node.as_str() && !member.is_up())
        };
        // This computer may get a login for a new member only with the newer folder.
        let is_new = |node: &MemberName| self.vault.files_for(node).is_none();
        let mut all = backups.unreachable_warnings(|node| is_down(node) || is_new(node));

        if trust.is_refused && trust.local_faults.is_empty() {
            all.push(found(Key::OTHER_CERTIFICATES, None, values!()));
        }
        let was_not_asked =
            |member: &MemberStatus| member.fails_with(NoAnswerKind::LocalCertificate);
        if status.members.iter().any(was_not_asked) && !keys::missing(loaded).is_empty() {
            all.push(found(Key::KEY_MISSING, None, values!()));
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

    /// Not during an outage or a move to a new CA, where that advice would compete with the remedy.
    fn can_compare_with_folder(&self) -> bool {
        matches!(self.status.health(), Health::Healthy | Health::Degraded)
            && self.trust.members_ca.is_some_and(MembersCa::is_applied)
            && lock_file::is_managed(self.loaded)
    }

    /// The members, addresses and names that only the cluster or only its file has.
    fn unapplied_changes(&self) -> Vec<Diagnosis> {
        let files = self.vault.node_files();
        let mut all = self.membership_changes();
        all.extend(self.planned_moves());

        let names: BTreeSet<_> = files
            .values()
            .flat_map(|files| {
                extra_names::missing_in(files.cert.as_bytes(), &self.loaded.extra_names)
            })
            .collect();
        if !names.is_empty() {
            all.push(found(
                Key::EXTRA_NAMES_MISSING,
                None,
                values!(names = names.iter().join(", ")),
            ));
        }
        all
    }

    fn membership_changes(&self) -> Vec<Diagnosis> {
        let in_file = &self.loaded.cluster.members;
        let listed = self.status.member_list();
        let is_same = |member: &Member, entry: &KnownMember| {
            entry.name == member.name.as_str()
                || entry.peer_urls.contains(&member.address.peer_url())
        };

        let added =
            in_file.iter().filter(|member| !listed.iter().any(|entry| is_same(member, entry)));
        let removed = listed.iter().filter(|entry| {
            !entry.name.is_empty() && !in_file.iter().any(|member| is_same(member, entry))
        });

        let is_down = |entry: &KnownMember| {
            self.status
                .members
                .iter()
                .any(|member| member.name == entry.name && member.response.is_err())
        };
        if let (Ok(new), Ok(old)) = (added.clone().exactly_one(), removed.clone().exactly_one())
            && is_down(old)
        {
            return vec![found(
                Key::REPLACEMENT_PENDING,
                Some(&new.name),
                values!(member = old.name),
            )];
        }

        let added = added.map(|member| self.not_a_member(member));
        let learners = in_file
            .iter()
            .filter(|member| listed.iter().any(|entry| entry.learner && is_same(member, entry)))
            .map(|member| found(Key::LEARNER, Some(&member.name), values!()));
        added.chain(learners).chain(removed.map(|entry| unlisted_member(entry, listed))).collect()
    }

    fn not_a_member(&self, member: &Member) -> Diagnosis {
        let address = [ExtraName::Ip(member.address.ip())];
        let files = self.vault.node_files().get(&member.name);
        let is_certified = files.is_none_or(|files| {
            extra_names::missing_in(files.cert.as_bytes(), &address).is_empty()
        });
        let key = if is_certified { Key::NOT_A_MEMBER } else { Key::NOT_A_MEMBER_UNCERTIFIED };
        found(key, Some(&member.name), values!()).look()
    }

    /// Reports the members that answer at another address than the cluster file gives them.
    fn planned_moves(&self) -> Option<Diagnosis> {
        let serves_elsewhere = |member: &&Member| {
            self.status.members.iter().any(|polled| {
                polled.is_up()
                    && polled.name == member.name.as_str()
                    && polled.address != member.address
            })
        };
        let nodes: Vec<_> = self
            .loaded
            .cluster
            .members
            .iter()
            .filter(serves_elsewhere)
            .map(|member| &member.name)
            .collect();

        let key = if self.served.awaits_installation() {
            Key::CHANGE_NOT_APPLIED
        } else {
            Key::CHANGE_NOT_APPLIED_ADDRESS
        };
        (!nodes.is_empty())
            .then(|| found(key, None, values!(nodes = list(&nodes), what = "a new address")))
    }

    /// What keeps the connected applications out, as the nodes see it.
    fn lockouts(&self) -> Vec<Diagnosis> {
        let applications = self.vault.applications().iter();
        let clients: Vec<_> = applications
            .filter(|status| status.expires_unix.is_some())
            .map(|status| &status.client)
            .collect();
        if clients.is_empty() {
            return Vec::new();
        }

        // The applications' files are for a cluster with TLS.
        if is_all_plain(self.status.member_list()) {
            return vec![found(Key::NO_TLS, None, values!()).look()];
        }

        let ports = ClientPorts {
            nodes: self.read_client_ports(),
            cluster: &self.loaded.cluster,
            status: self.status,
            policy: self.loaded.firewall.as_ref(),
        };
        let mut all = ports.closed(&list(&clients));
        // If a member's own certificate has expired, its clients are not to blame.
        if self.served.end_unix().is_some_and(|end| end > self.now_unix) {
            all.extend(ports.refusals());
        }
        all
    }

    /// Reads them again as root, where sudo works without a prompt.
    fn read_client_ports(&self) -> BTreeMap<MemberName, ClientPort> {
        let mut ports: BTreeMap<_, _> = self
            .reports
            .iter()
            .map(|(node, report)| (node.clone(), report.client_port.clone()))
            .collect();
        let lacks_root = |member: &MemberStatus| {
            ports.iter().any(|(node, port)| node.as_str() == member.name && !port.is_read_as_root)
        };

        let script = ClientPort::script(&self.loaded.cluster).build();
        let outputs = self.reader.read_all(self.status, &script, DIAGNOSIS_WAIT, lacks_root);
        ports.extend(outputs.into_iter().map(|(node, output)| (node, ClientPort::parse(&output))));
        ports
    }
}

/// Replaces a remedy that needs a cluster which quorate manages.
fn before_takeover(finding: Diagnosis) -> Diagnosis {
    if finding.is(Key::ALARM_NOSPACE) || finding.is(Key::NEVER_STARTED) {
        finding.with_remedy_of(Key::REPAIR_FIRST)
    } else {
        finding
    }
}
