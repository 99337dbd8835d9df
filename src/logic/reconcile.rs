//! Connects the planner to the nodes: facts become an observation, and planned actions become
//! tasks.

pub mod address;
mod advice;
mod applications;
mod approval;
pub mod as_found;
mod describe;
mod differences;
mod divergence;
mod existing;
mod file_version;
mod findings;
mod firewall;
mod first_start;
pub mod folder_age;
pub mod handover;
pub mod manual_repair;
mod observe;
mod obstacle;
mod preflight;
mod refusal;
mod rehearsal;
mod release_notes;
mod renew_in_place;
mod restart_member;
mod restore;
mod round;
pub mod start_over;
mod succession;
mod takeover;
mod tasks;
mod tls_move;
mod unfinished;

use std::{collections::BTreeMap, net::IpAddr, sync::Arc};

pub(crate) use self::differences::merge as merge_difference;
pub(crate) use self::restart_member::{NO_TICK_ADVANCE, PRE_VOTE};
use self::start_over::EarlierAttempt;
pub use self::{
    advice::Advice,
    approval::Approval,
    describe::{costs, deferred, describe, summary, whoever_leads},
    divergence::outvoted,
    findings::{blocker_to_report, findings, no_tls, occasion, reason, unlisted_member},
    observe::addresses_to_query,
    preflight::{findings as preflight, ignored_settings, missing_backup_login},
    release_notes::release_notes,
    round::assignments,
    takeover::offer as takeover_offer,
    tasks::{assigned_tasks, probes},
    unfinished::{tls_move_finding, unfinished_restore, unfinished_upgrade},
};
use crate::{
    cluster::{Cluster, ClusterId, Digest, MemberName, defaults::Defaults},
    logic::{
        connect::client_status::ClientStatus,
        plan::{self, Observed, Plan, Rules, Situation, Trust},
        record::change::Difference,
        steps::{
            ExistingCluster, Operation, Request, SurveyedNode,
            backup::{logins::LoginChange, v2::V2Api},
            defaults::ClusterDefaults,
            firewall::FirewallPlan,
        },
        survey::{
            observation::KnownMember,
            records::{FileVersion, ReplacedValue, RestoreRecord},
        },
    },
};

/// The content of `cluster.lock`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownCluster {
    pub cluster: ClusterId,
    pub members: Vec<KnownMember>,
    /// The Raft index when the members were listed.
    pub index: Option<u64>,
    /// The version of the local cluster file at its last run.
    pub file: Option<FileVersion>,
    /// Whether that run has left differences between the file and the nodes.
    pub has_pending_changes: bool,
    /// Whether a move to a new CA was unfinished at that run.
    pub accepts_old_ca: bool,
    /// The imported members that have to be asked at another address than their own.
    pub client_listeners: BTreeMap<MemberName, IpAddr>,
    pub defaults: Defaults,
    /// The nodes have the timers of the default backups.
    pub has_default_backups: bool,
}

impl KnownCluster {
    /// [`Self::client_listeners`] without the members that have been taken over, and so listen at
    /// their own address too.
    fn remaining_listeners(
        &self,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
    ) -> BTreeMap<MemberName, IpAddr> {
        let is_taken_over = |node: &SurveyedNode| node.facts.is_managed();
        let mut listeners = self.client_listeners.clone();
        listeners.retain(|name, _| !surveys.get(name).is_some_and(is_taken_over));
        listeners
    }

    /// Whether a member had no TLS, for its peers or for its clients.
    pub fn lacks_tls(&self) -> bool {
        let is_plain =
            |urls: &[String]| !urls.is_empty() && urls.iter().all(|url| url.starts_with("http:"));
        self.members.iter().any(|m| is_plain(&m.peer_urls) || is_plain(&m.client_urls))
    }
}

/// The planner's local inputs: everything that does not come from the nodes.
#[derive(Clone, Copy, Debug)]
pub struct Inputs<'a> {
    pub cluster: &'a Cluster,
    pub applications: &'a [ClientStatus],
    pub request: &'a Request,
    pub known: Option<&'a KnownCluster>,
    /// Whether the cluster has a `cluster.lock` at all. A practice cluster has none. It also has
    /// only one folder, so its file cannot be an outdated copy.
    pub keeps_lock: bool,
    /// See [`FileVersion::digest`].
    pub digest: &'a Digest,
    pub rules: Rules,
    /// When the run started.
    pub now_unix: i64,
}

impl Inputs<'_> {
    fn firewall_plan(
        self,
        existing: Option<&ExistingCluster>,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
    ) -> FirewallPlan {
        // A restored cluster has only the file's members.
        let is_restore = self.request.operation.snapshot().is_some();
        let locked = self.known.map(|lock| &lock.members);
        let listed = match existing {
            Some(existing) if !is_restore => existing.members.as_ref().or(locked),
            _ => None,
        };
        let listed = listed.map_or(&[][..], Vec::as_slice);
        FirewallPlan::new(self.cluster, surveys, listed, self.rules)
    }

    /// The new content for `cluster.lock`; `None` if no member of `existing` serves.
    fn next_lock(
        self,
        existing: &ExistingCluster,
        defaults: &ClusterDefaults,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
        differences: &[Difference],
        is_older_file: bool,
    ) -> Option<KnownCluster> {
        let etcd = existing::serving_member(surveys, existing.id)?;

        // An outdated copy of the file keeps its old serial in the lock, so that the next run still
        // recognizes it as outdated.
        let file = if is_older_file {
            self.known.and_then(|lock| lock.file.clone())
        } else {
            Some(FileVersion::with_newest_serial(self, surveys))
        };
        let client_listeners = self.known.map_or_default(|lock| lock.remaining_listeners(surveys));
        let mut tls = surveys.values().filter_map(|node| node.facts.tls());
        let accepts_old_ca = self.applications.iter().any(|client| client.kept_ca.is_some())
            || tls.any(|tls| tls.trust == Trust::Both);

        Some(KnownCluster {
            cluster: etcd.cluster,
            members: etcd.members.clone(),
            index: etcd.raft_index,
            file,
            has_pending_changes: !differences.is_empty() && !is_older_file,
            accepts_old_ca,
            client_listeners,
            defaults: defaults.settings.clone(),
            has_default_backups: surveys
                .values()
                .any(|node| node.inputs.backup.is_default() && node.facts.backup_timer.is_some()),
        })
    }
}

/// The interpretation of one survey of all nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assessment {
    /// `None`: no node belongs to the file's cluster.
    pub existing: Option<Arc<ExistingCluster>>,
    /// Has to end before the setup. All other fields then describe the nodes without it.
    pub attempt: Option<EarlierAttempt>,
    pub firewalls: Arc<FirewallPlan>,
    pub defaults: Arc<ClusterDefaults>,
    pub applications: Vec<ClientStatus>,
    pub observed: Observed,
    pub request: plan::ResolvedRequest,
    pub rules: Rules,
    /// The new content for `cluster.lock`; `None` if no quorum answers.
    pub known: Option<KnownCluster>,
    /// The version that a node records once it has been changed with this file.
    pub file: FileVersion,
    /// The old values that runs have replaced. A node records them beside that version, so that an
    /// outdated copy of the file can be recognized.
    pub replaced: Vec<ReplacedValue>,
    /// The values in which the cluster differs from its file.
    pub differences: Vec<Difference>,
    /// The differences that a run with another copy of the file has caused. Applying this file
    /// would undo that run.
    pub undone: Vec<Difference>,
    /// The cluster's last restore.
    pub restored: Option<RestoreRecord>,
    /// A recovery is unfinished.
    pub is_in_recovery: bool,
    /// Every ID that the file's cluster is known to have had.
    pub lineage: Vec<ClusterId>,
    pub v2_api: V2Api,
    /// What a restore or recovery does to etcd's authentication.
    pub logins: LoginChange,
    /// The size of the largest database.
    pub db_bytes: Option<u64>,
    pub now_unix: i64,
}

impl Assessment {
    /// Interprets the surveys. Also adds the existing cluster, its defaults and the firewall rules to
    /// each node's inputs, as its tasks depend on them, and removes an earlier attempt from its facts.
    pub fn new(inputs: Inputs<'_>, all: &mut BTreeMap<MemberName, SurveyedNode>) -> Self {
        match EarlierAttempt::detect(inputs, all) {
            Some(attempt) => attempt.assess(inputs, all),
            None => Self::as_found(inputs, all),
        }
    }

    /// Like [`Self::new`], for a caller that cannot start over.
    pub fn as_found(inputs: Inputs<'_>, all: &mut BTreeMap<MemberName, SurveyedNode>) -> Self {
        let locked = inputs.known.map(|lock| lock.cluster);
        let existing = ExistingCluster::detect(inputs.cluster, all, locked).map(Arc::new);
        let restored = RestoreRecord::latest(inputs.cluster, all, locked).cloned();

        for node in all.values_mut() {
            // In these cases, the planner decides which data may be replaced.
            node.inputs.may_move_aside |= inputs.request.operation.snapshot().is_some()
                || inputs.request.operation == Operation::EnableTls
                || restored.as_ref().is_some_and(|record| record.supersedes(&node.facts));
            node.inputs.existing.clone_from(&existing);
        }
        let firewalls = inputs.firewall_plan(existing.as_deref(), all).share(all);
        let locked_defaults = inputs.known.map(|lock| &lock.defaults);
        let defaults = ClusterDefaults::find(existing.as_deref(), all, locked_defaults).share(all);

        let differences: Vec<_> = existing
            .iter()
            .flat_map(|existing| differences::of_cluster(inputs.cluster, existing, all))
            .collect();
        let undone = file_version::undone(inputs, all, &differences);
        let (file, replaced) = file_version::next_record(inputs, all, &differences);

        let observer = observe::Observer { inputs, surveys: all, existing: existing.as_deref() };
        let observation = observer.observe(&differences);
        let known = existing.as_deref().and_then(|existing| {
            inputs.next_lock(existing, &defaults, all, &differences, observation.older_file)
        });

        Self {
            applications: inputs.applications.to_vec(),
            observed: observation,
            request: observer.request(),
            lineage: observer.lineage(),
            db_bytes: all.values().filter_map(|node| node.facts.db_bytes).max(),
            logins: restore::login_change(observer),
            v2_api: V2Api::of_cluster(all.values()),
            restored,
            is_in_recovery: restore::is_in_recovery(inputs.cluster, all),
            now_unix: inputs.now_unix,
            attempt: None,
            existing,
            firewalls,
            defaults,
            rules: inputs.rules,
            known,
            file,
            replaced,
            differences,
            undone,
        }
    }

    /// Whether the run maintains the database from an older folder. It applies nothing from that
    /// folder, and records nothing in it.
    pub fn ignores_older_file(&self) -> bool {
        self.observed.older_file && self.request.scope == plan::Scope::Database
    }

    /// The new content for `cluster.lock`, unless a restore or a move to TLS is unfinished. Until
    /// then, the old cluster ID in the lock tells `status` to ask the nodes.
    pub fn new_lock(&self) -> Option<&KnownCluster> {
        if self.observed.restore.is_some() || self.is_in_tls_move() || self.ignores_older_file() {
            None
        } else {
            self.known.as_ref()
        }
    }

    pub fn is_in_tls_move(&self) -> bool {
        self.observed.nodes.iter().flatten().any(|node| node.tls_move.is_some())
    }

    pub fn situation(&self) -> Situation<'_> {
        Situation { observed: &self.observed, request: &self.request, rules: self.rules }
    }

    pub fn plan(&self) -> Plan {
        plan::plan(self.situation())
    }
}

#[cfg(test)]
mod tests;
