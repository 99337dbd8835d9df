//! The checks of `status`: they turn the members' answers, the nodes' reports and the cluster's
//! folder into findings.

pub mod client_port;
mod drift;
pub mod installed;
pub mod members;
pub mod next_start;
pub mod node_report;
pub mod records;
pub mod served;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use self::{
    client_port::ClientPorts, drift::Drift, node_report::NodeReport, records::Records,
    served::ServedCertificates,
};
use crate::{
    base::words::list,
    cluster::{Cluster, ClusterId, MemberName, extra_name::ExtraName},
    logic::{
        connect::{client_network, client_status::ClientStatus, members_ca::MembersCa},
        findings::{Diagnosis, FindingId, Fix, Key, found, values, warning},
        reconcile::{
            folder_age::{FolderAge, FolderVersion},
            unfinished_upgrade,
        },
        status::{Health, Status},
        steps::{
            NodeFiles,
            quota::{QUOTA_VARIABLE, parse_quota},
        },
        survey::{Answer, endpoint::is_all_plain},
    },
};

/// The facts about a cluster and its folder.
pub struct Observed<'a> {
    pub cluster: &'a Cluster,
    /// Has other members than the cluster file if a newer folder has changed them.
    pub polled: &'a Cluster,
    pub node_files: &'a BTreeMap<MemberName, NodeFiles>,
    pub applications: &'a [ClientStatus],
    pub folder: &'a FolderVersion,
    /// `false` for an imported cluster that no run has changed yet.
    pub is_managed: bool,
    /// The cluster's ID in `cluster.lock`.
    pub locked_id: Option<ClusterId>,
    /// The `extra_names` that the folder's certificates lack.
    pub missing_names: BTreeSet<ExtraName>,
    /// The members whose certificate in the folder lacks their address.
    pub uncertified: BTreeSet<MemberName>,
    /// A certificate in the folder has to be replaced before anything is installed.
    pub has_local_fault: bool,

    pub status: &'a Status,
    /// `None` if no member has answered, or if a local certificate is faulty.
    pub members_ca: Option<MembersCa>,
    pub served: &'a ServedCertificates,
    pub reports: &'a BTreeMap<MemberName, NodeReport>,

    pub now_unix: i64,
    pub warning_days: i32,
}

pub struct CheckResults {
    pub findings: Vec<Diagnosis>,
    pub age: FolderAge,
}

impl Observed<'_> {
    pub fn detect(&self) -> CheckResults {
        let histories = self.reports.iter().map(|(node, report)| (node, &report.history));
        let members = members::in_both(&self.polled.members, self.status);
        let records = Records::new(self.folder, histories.collect(), &members);
        let drift = Drift::new(self, &records);
        let ports = self.client_ports(&records);
        let mut served = self.served.clone();
        if drift.age == FolderAge::Older && !self.folder.is_edited() {
            served.rule_out_local_renewal();
        }

        let mut all = self.status.findings();
        if self.is_managed {
            all.extend(next_start::findings(self, &drift));
        } else {
            all = all.into_iter().map(before_takeover).collect();
        }
        if !self.has_local_fault {
            all.extend(served.findings(self.now_unix, self.warning_days));
        }
        all.extend(self.mixed_versions(drift.age));
        all.extend(self.full_disks());
        if self.can_compare_with_folder() {
            all.extend(members::findings(self));
            all.extend(self.names_without_certificate());
        }
        all.extend(self.outdated_applications());
        all.extend(client_network::finding(self.cluster));
        all.extend(self.lockouts(&ports));
        all.extend(drift.warning());

        // A certificate that is due has a warning, which says the same.
        let is_due = served.is_older_copy_due(self.now_unix, self.warning_days);
        let renewed = if is_due { Vec::new() } else { served.newer_than_folder() };
        all.extend(drift.note(&renewed, ports.has_newer_rules()));
        CheckResults { findings: all, age: drift.age }
    }

    /// Sentences about what could not be checked, so that nobody takes it for checked.
    pub fn unchecked(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        let mut add = |what: &str, lacks: &dyn Fn(Option<&NodeReport>) -> bool| {
            let answers = self.status.answers().map(|seen| &seen.node);
            let nodes: Vec<_> = answers.filter(|node| lacks(self.reports.get(*node))).collect();
            if !nodes.is_empty() {
                sentences.push(format!("Not checked on {}: {what}.", list(&nodes)));
            }
        };
        let without_root = |report: Option<&NodeReport>, test: fn(&NodeReport) -> bool| {
            report.is_some_and(|report| !report.history.is_read_as_root() && test(report))
        };

        add("the files and the firewall, which need an SSH login without a prompt", &|report| {
            report.is_none()
        });
        add("the settings, which this user cannot read", &|report| {
            without_root(report, |report| !report.files.has_readable_settings())
        });
        add("whether the backups still exist, in a folder that this user cannot read", &|report| {
            let timer = report.and_then(|report| report.timer.as_ref());
            timer.is_some_and(|timer| timer.has_succeeded() && timer.has_backups.is_none())
        });
        add("the firewall's rules, which only root can read", &|report| {
            without_root(report, |report| report.client_port.filtered_by.is_some())
        });
        add(
            "which folder has made the last change, which only root can read until the next one",
            &|report| without_root(report, |report| report.history.last_run == Answer::Unknown),
        );

        let of_start = self
            .reports_of_running_members()
            .filter_map(|(node, report)| Some((next_start::unchecked(self, node, report)?, node)));
        for (what, nodes) in of_start.into_group_map().into_iter().sorted() {
            sentences.push(format!("Not checked on {}: {what}.", list(&nodes)));
        }
        sentences
    }

    fn reports_of_running_members(&self) -> impl Iterator<Item = (&MemberName, &NodeReport)> {
        self.status.answers().filter_map(|seen| self.reports.get_key_value(&seen.node))
    }

    /// Whether the members have another cluster ID than `cluster.lock`.
    fn has_new_id(&self) -> bool {
        self.locked_id.is_some_and(|locked| {
            self.status.answers().any(|seen| seen.serves_reads && seen.cluster != locked)
        })
    }

    /// Not during an outage or a move to a new CA, where that advice would compete with the remedy.
    fn can_compare_with_folder(&self) -> bool {
        matches!(self.status.health(), Health::Healthy | Health::Degraded)
            && self.members_ca.is_some_and(MembersCa::is_applied)
            && self.is_managed
    }

    fn mixed_versions(&self, age: FolderAge) -> Option<Diagnosis> {
        let versions = || self.status.answers().map(|seen| seen.version);
        let minors = versions().map(|version| version.minor);
        // The newer folder may have replaced the distribution's package with a release.
        let newer_release =
            versions().max().filter(|_| age == FolderAge::Older && minors.unique().count() > 1);
        unfinished_upgrade(self.cluster.etcd.version.or(newer_release), versions())
    }

    fn full_disks(&self) -> impl Iterator<Item = Diagnosis> {
        self.reports.iter().filter_map(|(node, report)| {
            let quota = report.files.values.settings.get(QUOTA_VARIABLE).map(String::as_str);
            report.disk?.warning(self.polled, node, parse_quota(quota))
        })
    }

    fn names_without_certificate(&self) -> Option<Diagnosis> {
        let names = self.missing_names.iter().join(", ");
        (!names.is_empty()).then(|| found(Key::EXTRA_NAMES_MISSING, None, values!(names = names)))
    }

    fn outdated_applications(&self) -> Vec<Diagnosis> {
        match self.members_ca {
            Some(members_ca) => members_ca.findings(self.applications),
            None => self.applications.iter().filter_map(|client| client.finding(false)).collect(),
        }
    }

    fn client_ports<'r>(&'r self, records: &'r Records<'r>) -> ClientPorts<'r> {
        ClientPorts {
            nodes: self.reports.iter().map(|(node, report)| (node, &report.client_port)).collect(),
            cluster: self.polled,
            status: self.status,
            policy: self.cluster.firewall.as_ref(),
            records,
        }
    }

    /// What keeps the connected applications out, as the nodes see it.
    fn lockouts(&self, ports: &ClientPorts<'_>) -> Vec<Diagnosis> {
        let connected = self.applications.iter().filter(|status| status.expires_unix.is_some());
        let clients: Vec<_> = connected.map(|status| &status.client).collect();
        if clients.is_empty() {
            return Vec::new();
        }

        // The applications' files are for a cluster with TLS.
        if is_all_plain(self.status.member_list()) {
            return vec![warning(Key::NO_TLS, None, values!())];
        }

        let mut all = ports.closed(&list(&clients));
        // If a member's own certificate has expired, its clients are not to blame.
        if self.served.end_unix().is_some_and(|end| end > self.now_unix) {
            all.extend(ports.refusals());
        }
        all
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

/// Replaces a remedy that would change the cluster from an older folder, which `up` refuses.
pub fn advise_newer_folder(finding: &mut Diagnosis) {
    let fixes = [finding.fixes(), &finding.conditional_fixes()].concat();
    if finding.fixes() == [Fix::Compact] {
        *finding = finding.clone().with_remedy_of(Key::DATABASE_NEARLY_FULL_OLDER_FOLDER);
    } else if fixes.iter().any(Fix::needs_current_folder) && finding.id() != FindingId::OlderFile {
        *finding = finding.clone().with_remedy_of(Key::OLDER_FOLDER);
    }
}
