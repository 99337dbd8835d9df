//! Builds the whole plan, by planning each change from the expected result of the previous one.
//!
//! This way, a foreseeable refusal comes before the first change.

use std::collections::BTreeSet;

use super::{
    ca_rotation::CaStage,
    change::{Action, Change, ChangeKind},
    firewall,
    next::next,
    observed::{
        Access, CertificateState, Data, InitialState, InstallSource, MemberEntry, MemberLocation,
        MemberReport, Node, NodeIndex, Observed, Scope, Settings, Space, TlsProgress, Trust, Unit,
    },
    reason::Reason,
    reconciler::is_redundant,
    situation::{Situation, placeholder_id},
};
use crate::cluster::{ClusterId, MemberId};

/// Stops a plan whose changes repeat forever. No real plan has this many changes.
const MAX_CHANGES: usize = 200;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    pub changes: Vec<Change>,
    /// Why the cluster will still not match its file afterwards.
    pub blocker: Option<Reason>,
}

impl Plan {
    pub fn has(&self, kind: ChangeKind) -> bool {
        self.changes.iter().any(|change| change.kind == kind)
    }

    /// The node with whose data the cluster continues, if most others have lost theirs.
    pub fn survivor(&self) -> Option<NodeIndex> {
        let change = self.changes.iter().find(|change| change.kind == ChangeKind::ContinueAlone)?;
        change.nodes.first().copied()
    }

    /// The reason, if the cluster differs from its file but no change is possible.
    pub fn refusal(&self) -> Option<Reason> {
        self.blocker.filter(|reason| self.changes.is_empty() && !reason.is_symptom())
    }
}

/// Plans all changes, one member at a time.
pub fn plan(situation: Situation<'_>) -> Plan {
    let mut changes: Vec<Change> = Vec::new();
    let mut expected = None;
    loop {
        let observed = expected.as_ref().unwrap_or(situation.observed);
        let now = Situation { observed, request: &situation.request.after(&changes), ..situation };
        match next(now) {
            Ok(None) => return Plan { changes, blocker: None },
            Ok(Some(change)) if change.kind == ChangeKind::SetUp => {
                changes.retain(|earlier| earlier.kind.starts_over());
                changes.push(change);
                return Plan { changes, blocker: None };
            }
            Ok(Some(change)) if change.kind == ChangeKind::Restore => {
                changes.extend(whole_restore(now, change));
                return Plan { changes, blocker: None };
            }
            Ok(Some(change)) if change.kind.settles_tls_move() => {
                changes.extend(end_of_tls_move(now, change));
                let is_undone = changes.iter().any(|c| c.kind == ChangeKind::RollBackTlsMove);
                let blocker = if is_undone {
                    Some(Reason::RolledBack)
                } else {
                    now.first_unreached().map(Reason::NotReached)
                };
                return Plan { changes, blocker };
            }
            Ok(Some(change)) if changes.len() < MAX_CHANGES => {
                expected = Some(Forecast::after(now, &change));
                changes.push(change);
            }
            Ok(Some(_)) => return Plan { changes: Vec::new(), blocker: Some(Reason::Cycle) },
            Err(reason) => return blocked_plan(changes, reason, situation.request.scope),
        }
    }
}

/// The plan with those `changes` that are still worth making, although `reason` blocks the rest.
fn blocked_plan(mut changes: Vec<Change>, reason: Reason, scope: Scope) -> Plan {
    if reason.rejects_file() {
        changes = changes.into_iter().take_while(restores_service).collect();
        changes.pop_if(|last| last.kind == ChangeKind::OpenFirewall);
    }

    // A compaction cannot be undone, and frees no space by itself.
    let defragments = changes.iter().any(|change| change.kind == ChangeKind::Defragment);
    if scope == Scope::Database && !defragments {
        changes.clear();
    }

    Plan { changes, blocker: Some(reason) }
}

/// A restore replaces every member, so what follows it does not depend on the cluster's state.
fn whole_restore(situation: Situation<'_>, restore: Change) -> Vec<Change> {
    let finish = Change::for_nodes(ChangeKind::FinishRestore, restore.nodes.clone());
    let to_clean_up = situation.nodes().filter(|(_, node)| node.needs_housekeeping);
    let repair =
        Change::for_nodes(ChangeKind::Repair, to_clean_up.map(|(index, _)| index).collect());
    let stale = situation.observed.firewalls.with_stale_rules.clone();
    let close = Change::for_nodes(ChangeKind::CloseFirewall, stale);
    [restore, finish, repair, close].into_iter().filter(|change| !change.nodes.is_empty()).collect()
}

/// The changes that finish or roll back a move to TLS, beginning with `first`. The list is fixed:
/// halfway through a move, the nodes have data of two clusters, so [`Forecast`] does not apply.
fn end_of_tls_move(situation: Situation<'_>, first: Change) -> Vec<Change> {
    let stale = situation.observed.firewalls.with_stale_rules.clone();
    let rest = match first.kind {
        ChangeKind::HaltTlsMove => {
            vec![Change { kind: ChangeKind::RollBackTlsMove, ..first.clone() }]
        }
        // As after a takeover, a repair installs the remaining files, such as the backup timer.
        ChangeKind::FinishTlsMove => vec![
            Change::for_nodes(ChangeKind::Repair, situation.nodes().map(|(at, _)| at).collect()),
            Change::for_nodes(ChangeKind::CloseFirewall, stale),
        ],
        _ => Vec::new(),
    };
    [first].into_iter().chain(rest).filter(|change| !change.nodes.is_empty()).collect()
}

/// Whether a change is worth making even though the rest of the file is refused.
fn restores_service(change: &Change) -> bool {
    let kinds = [
        ChangeKind::ContinueAlone,
        ChangeKind::BringBackAddress,
        ChangeKind::RenewCertificates,
        ChangeKind::RenewInPlace,
        ChangeKind::StopOldCluster,
        ChangeKind::FinishRestore,
        ChangeKind::OpenFirewall,
    ];
    change.kind.starts() || kinds.contains(&change.kind)
}

/// The observation that is expected after a successful change.
struct Forecast<'a> {
    change: &'a Change,
    observed: Observed,
    cluster: ClusterId,
    members: Vec<MemberEntry>,
}

impl Forecast<'_> {
    fn after(situation: Situation<'_>, change: &Change) -> Observed {
        let members = situation.members_or_last_known().into_owned();
        let cluster = situation.cluster().unwrap_or(situation.observed.bootstrap_id);
        let observed = situation.observed.clone();
        let mut expected = Forecast { change, observed, cluster, members };

        expected.apply_rounds(situation);
        // New rules change what the members report only if the old ones have kept them apart.
        if change.kind.is_firewall() && !firewall::is_cause_of_outage(situation, &expected.members)
        {
            return expected.observed;
        }

        if matches!(
            change.kind,
            ChangeKind::BringBackAddress | ChangeKind::OpenFirewall | ChangeKind::RenewInPlace
        ) {
            expected.end_waiting();
        }
        expected.update_reports(situation);
        expected.observed
    }

    fn apply_rounds(&mut self, before: Situation<'_>) {
        let change = self.change;
        let outside_before = self.members_outside_file();

        let rounds =
            change.kind.rounds().iter().filter(|round| !is_redundant(before, change, round));
        for action in rounds.copied().flatten() {
            self.apply(*action);
        }

        for id in outside_before.difference(&self.members_outside_file()) {
            self.observed.firewalls.release(*id);
        }
    }

    /// Predicts which members serve after the change, and gives all of them the new member list.
    fn update_reports(&mut self, before: Situation<'_>) {
        let change = self.change;
        let changed: Vec<_> = change.nodes.iter().filter_map(|index| self.member(*index)).collect();
        let revives = !matches!(
            change.kind,
            ChangeKind::ProtectVotes | ChangeKind::Repair | ChangeKind::FreeAddress
        );
        let refused = refused_members(&self.observed);
        let was_refused = refused_members(before.observed);

        for report in &mut self.observed.reports {
            if Some(report.id) == change.about && change.kind == ChangeKind::MoveAddress {
                report.location = MemberLocation::Listed;
            }
            let is_helped = before.members().is_none()
                || (revives && changed.contains(&report.id))
                || was_refused.contains(&report.id);
            report.consistent |= is_helped && !refused.contains(&report.id);
            report.members = Some(self.members.clone());
        }
    }

    fn members_outside_file(&self) -> BTreeSet<MemberId> {
        self.members.iter().filter(|member| member.node.is_none()).map(|member| member.id).collect()
    }

    /// Members that have waited for a quorum become ready.
    fn end_waiting(&mut self) {
        for node in self.observed.nodes.iter_mut().flatten() {
            if node.unit == Unit::Starting && node.old_address.is_none() {
                node.unit = Unit::Running;
            }
        }
    }

    fn member(&self, index: NodeIndex) -> Option<MemberId> {
        Some(self.observed.nodes.get(index)?.as_ref()?.data?.member)
    }

    fn entry(&mut self, id: Option<MemberId>) -> Option<&mut MemberEntry> {
        self.members.iter_mut().find(|member| Some(member.id) == id)
    }

    fn apply(&mut self, action: Action) {
        let change = self.change;
        match action {
            Action::Remove => {
                self.members.retain(|member| Some(member.id) != change.about);
                self.observed.reports.retain(|answer| Some(answer.id) != change.about);
            }
            Action::AddFirewallRules => self.observed.firewalls.with_missing_rules.clear(),
            Action::RemoveFirewallRules => self.observed.firewalls.with_stale_rules.clear(),
            Action::Disarm if change.kind == ChangeKind::ClearCorruptAlarm => {
                self.observed.corrupt = false;
            }
            Action::Disarm => self.observed.space = Space::Enough,
            // Only the next observation can tell whether enough space was freed.
            Action::Defragment if self.observed.space == Space::Full => {
                self.observed.space = Space::StaleAlarm;
            }
            Action::MoveAside if change.kind == ChangeKind::StopOldCluster => {
                self.observed.serving_old_data.clear();
            }
            Action::MoveAttemptAside => self.observed.attempt.clear(),
            Action::FinishRestore => {
                // Alarms are cleared only until the first node has the final record.
                self.observed.corrupt &= self.observed.restore.take().is_none();
                self.observed.unrecorded_restore.retain(|index| !change.nodes.contains(index));
            }
            Action::UpdateAddress => self.list_member_at(change.nodes.first().copied()),
            Action::UpdateToPlaceholder => self.list_member_at(None),
            _ => {
                for index in change.nodes.iter().filter(|index| change.applies(action, **index)) {
                    self.apply_to_node(action, *index);
                }
            }
        }
    }

    /// Gives the member that the change is about the peer URL of `node`, or one outside the file.
    fn list_member_at(&mut self, node: Option<NodeIndex>) {
        if let Some(member) = self.entry(self.change.about) {
            member.node = node;
        }
    }

    fn apply_to_node(&mut self, action: Action, index: NodeIndex) {
        let change = self.change;
        if let Some(Some(node)) = self.observed.nodes.get_mut(index) {
            change_node(node, action, change);
            // If the local CA file has both CAs, a node that trusts both matches that file, which
            // is what `Trust::New` means.
            if (self.observed.keeps_old_ca || change.lifts_restriction) && node.trust == Trust::Both
            {
                node.trust = Trust::New;
            }
        }

        self.change_membership(action, index);
        if action == Action::WriteCertificates && change.kind != ChangeKind::RenewInPlace {
            self.install_root_user(index);
        }
    }

    /// Records that the node has the root user's certificate. Once every node has it, etcd's
    /// authentication no longer denies quorate's requests.
    fn install_root_user(&mut self, index: NodeIndex) {
        if matches!(self.change.ca_stage, CaStage::AcceptBoth | CaStage::Keep) {
            return;
        }
        let Observed { access, lacking_root_user, .. } = &mut self.observed;
        if *lacking_root_user == [index] && *access == Some(Access::Denied) {
            *access = Some(Access::Granted);
        }
        lacking_root_user.retain(|node| *node != index);
    }

    fn change_membership(&mut self, action: Action, index: NodeIndex) {
        let entry = |id, started, learner| MemberEntry { id, node: Some(index), started, learner };
        let member_id = self.member(index);
        match action {
            Action::AddLearner | Action::AddVoter => {
                self.members.push(entry(
                    placeholder_id(index),
                    false,
                    action == Action::AddLearner,
                ));
            }
            Action::Promote => {
                if let Some(member) = self.entry(member_id) {
                    member.learner = false;
                }
            }
            Action::StartAlone => {
                self.observed.reports.retain(|answer| Some(answer.id) == member_id);
                self.members = member_id.map(|id| entry(id, true, false)).into_iter().collect();
            }
            Action::Start | Action::Switch | Action::StartNewMember => self.start(index),
            _ => {}
        }
    }

    fn start(&mut self, index: NodeIndex) {
        let revision = self.observed.reports.iter().filter_map(|answer| answer.revision).max();
        let id = self.change.about.or(self.member(index)).unwrap_or(placeholder_id(index));
        if let Some(member) = self.entry(Some(id)) {
            member.started = true;
        }

        let Some(Some(node)) = self.observed.nodes.get_mut(index) else { return };
        let data = *node.data.get_or_insert(Data {
            cluster: self.cluster,
            member: id,
            revision,
            version: None,
            unused: false,
            has_v2_keys: None,
            damaged: false,
        });

        let reports = &mut self.observed.reports;
        if let Some(report) = reports.iter_mut().find(|report| report.id == id) {
            report.version = node.installed_version;
            return;
        }
        reports.push(MemberReport {
            id,
            cluster: self.cluster,
            version: node.installed_version,
            revision: data.revision,
            index: None,
            is_leader: false,
            location: MemberLocation::Listed,
            has_new_ca: true,
            consistent: false,
            members: None,
        });
    }
}

fn change_node(node: &mut Node, action: Action, change: &Change) {
    match action {
        Action::WriteCaFiles | Action::WriteCertificates if change.ca_stage == CaStage::Keep => {}
        Action::WriteCaFiles if change.kind != ChangeKind::Repair => {
            let only_new = change.ca_stage == CaStage::OnlyNew;
            node.trust = if only_new { Trust::New } else { Trust::Both };
        }
        Action::WriteCertificates if change.kind == ChangeKind::RenewInPlace => {
            node.certificate = CertificateState::Differs;
            node.trust = Trust::New;
            node.runs_with_new_ca = true;
        }
        Action::WriteCertificates => {
            let keeps = change.ca_stage == CaStage::AcceptBoth;
            if !keeps || node.certificate == CertificateState::Unusable {
                node.certificate = CertificateState::Current;
            }
        }
        Action::StartAlone => node.data = node.data.map(|data| Data { damaged: false, ..data }),
        Action::MoveAside => {
            node.data = None;
            node.unit = Unit::Stopped;
            node.moves_data = false;
            node.refuses_new_certificates = false;
        }
        Action::ScheduleBackups => node.needs_housekeeping = false,
        Action::Install => {
            install(node, change);
            node.needs_repair = false;
        }
        Action::AddSecondAddress => node.second_address = true,
        Action::WriteJoinSettings | Action::WriteMemberSettings => {
            node.old_address = None;
            node.second_address = false;
        }
        Action::MarkJoined => node.settings.initial = InitialState::Joined,
        Action::Start => {
            node.unit = Unit::Running;
            node.refuses_new_certificates = false;
            node.runs_with_new_ca = node.trust != Trust::Old;
            node.settings = Settings { initial: InitialState::Joined, up_to_date: true };
        }
        Action::ExchangeMember => {
            change_node(node, Action::Switch, change);
            node.needs_tls = false;
            node.tls_move = Some(TlsProgress::Exchanged { revision: None });
        }
        Action::Switch => {
            let before = node.install_source;
            install(node, change);
            node.needs_repair |= node.install_source != before;
            node.moves_data &= !change.kind.moves_data();
            for action in [Action::WriteCaFiles, Action::WriteMemberSettings, Action::Start] {
                change_node(node, action, change);
            }
        }
        _ => {}
    }
}

fn install(node: &mut Node, change: &Change) {
    node.installed_version = change.version.or(node.installed_version).or(node.candidate_version);
    if change.version.is_some() {
        node.install_source = InstallSource::Release;
    } else if node.install_source == InstallSource::Foreign {
        node.install_source = InstallSource::Package;
    }
}

/// While some members accept only the old CA, they refuse those with a certificate of the new one.
fn refused_members(observed: &Observed) -> Vec<MemberId> {
    let nodes = || observed.nodes.iter().flatten();
    if nodes().all(|node| !node.unit.has_process() || node.runs_with_new_ca) {
        return Vec::new();
    }
    nodes()
        .filter(|node| {
            matches!(node.certificate, CertificateState::Current | CertificateState::Differs)
        })
        .filter_map(|node| Some(node.data?.member))
        .collect()
}
