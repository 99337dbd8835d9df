//! The planner's queries on an observation.

use std::borrow::Cow;

use super::{
    observed::{
        CertificateState, Data, InitialState, InstallSource, MemberEntry, MemberReport, Node,
        NodeIndex, Observed, OldAddress, ResolvedRequest, Trust, Unit,
    },
    rules::{Rule, Rules},
};
use crate::cluster::{ClusterId, EtcdVersion, MemberId, quorum};

/// Everything that the planner decides from: the observed state, the user's request and the safety
/// rules in effect.
#[derive(Clone, Copy)]
pub struct Situation<'a> {
    pub observed: &'a Observed,
    pub request: &'a ResolvedRequest,
    pub rules: Rules,
}

pub fn voters(members: &[MemberEntry]) -> usize {
    members.iter().filter(|member| !member.learner).count()
}

impl<'a> Situation<'a> {
    /// The nodes that were reached.
    pub(super) fn nodes(self) -> impl Iterator<Item = (NodeIndex, &'a Node)> {
        let nodes = self.observed.nodes.iter().enumerate();
        nodes.filter_map(|(index, node)| Some((index, node.as_ref()?)))
    }

    pub(super) fn node(self, index: NodeIndex) -> Option<&'a Node> {
        self.observed.nodes.get(index)?.as_ref()
    }

    /// The first node that was not reached.
    pub(super) fn first_unreached(self) -> Option<NodeIndex> {
        self.observed.nodes.iter().position(Option::is_none)
    }

    /// The file's cluster, if there is one already.
    pub(super) fn cluster(self) -> Option<ClusterId> {
        self.observed.cluster
    }

    /// Running members of the file's cluster.
    pub(super) fn reports(self) -> impl Iterator<Item = &'a MemberReport> {
        let ours = self.cluster();
        self.observed.reports.iter().filter(move |answer| Some(answer.cluster) == ours)
    }

    pub(super) fn report(self, id: MemberId) -> Option<&'a MemberReport> {
        let answer = self.observed.reports.iter().find(|answer| answer.id == id)?;
        (Some(answer.cluster) == self.cluster()).then_some(answer)
    }

    pub(super) fn is_healthy(self, id: MemberId) -> bool {
        self.report(id).is_some_and(|answer| answer.consistent)
    }

    /// The member list from a consistent read. `None`: no quorum answers.
    pub(super) fn members(self) -> Option<&'a [MemberEntry]> {
        let accepts_stale = !self.rules.has(Rule::ConsistentLists);
        let mut answers = self.reports().filter(|answer| answer.consistent || accepts_stale);
        answers.find_map(|answer| answer.members.as_deref())
    }

    /// The newest member list available without a quorum.
    pub fn last_known_members(self) -> Vec<MemberEntry> {
        if !self.rules.has(Rule::CountKnownMembers) {
            return self.presumed_members();
        }

        // A member with an empty log only repeats its initial settings.
        let answers = self.reports().filter(|answer| answer.index != Some(0));
        let lists = answers.filter_map(|answer| {
            let list = answer.members.as_ref()?;
            // An etcd that never found a quorum reports no index, but an added member shows that
            // its list is newer.
            let older = self.observed.lock.as_ref().filter(|lock| only_adds(list, &lock.members));
            Some((answer.index.or(older.and_then(|lock| lock.index)), list))
        });
        let locked = self.observed.lock.iter().map(|lock| (lock.index, &lock.members));

        let newest = locked.chain(lists).max_by_key(|(index, _)| *index);
        newest.map_or_else(|| self.presumed_members(), |(_, members)| members.clone())
    }

    /// Infers the members from the nodes. A node that was never set up counts only if the cluster
    /// ID shows that the cluster began with the members in the file.
    fn presumed_members(self) -> Vec<MemberEntry> {
        let cluster = self.cluster();
        let is_original = cluster == Some(self.observed.bootstrap_id);
        let voter = |id, node| MemberEntry { id, node, started: true, learner: false };

        let mut members = Vec::new();
        for (index, node) in self.observed.nodes.iter().enumerate() {
            let data = node.and_then(|node| node.data).filter(|data| Some(data.cluster) == cluster);
            let is_bare = node.is_some_and(|node| node.settings.initial == InitialState::Unwritten);
            if data.is_none() && is_bare && !is_original {
                continue;
            }

            let place = match node.and_then(|node| node.old_address) {
                None => Some(index),
                Some(OldAddress::TakenBy(occupant)) => Some(occupant),
                Some(OldAddress::Free) => None,
            };
            let id = data.map_or(placeholder_id(index), |data| data.member);
            members.push(voter(id, place));
        }

        members.extend(self.request.gone.iter().map(|id| voter(*id, None)));
        members
    }

    /// The member list from a consistent read, or else the newest one available.
    pub(super) fn members_or_last_known(self) -> Cow<'a, [MemberEntry]> {
        self.members().map_or_else(|| self.last_known_members().into(), Cow::Borrowed)
    }

    /// Whether a node with a serving member is available to send membership requests.
    pub(super) fn can_send_requests(self, members: &[MemberEntry]) -> bool {
        members.iter().any(|m| !m.learner && self.is_healthy(m.id) && self.data_of(m).is_some())
    }

    /// Whether a member has to restart before it accepts the names in the local certificates.
    pub(super) fn is_restricted(self) -> bool {
        let refuses = |node: &Node| node.data.is_some() && node.refuses_new_certificates;
        self.rules.has(Rule::LiftRestrictionFirst) && self.nodes().any(|(_, node)| refuses(node))
    }

    /// Whether etcd would start with this data.
    pub(super) fn is_accepted(self, data: &Data) -> bool {
        !data.damaged || !self.rules.has(Rule::DamagedIsLost)
    }

    /// The node with a member's data, and that data, if etcd accepts it.
    pub(super) fn data_of(self, member: &MemberEntry) -> Option<(NodeIndex, Data)> {
        let member_data = |node: &Option<Node>| {
            node.as_ref().and_then(|node| node.data).filter(|data| data.member == member.id)
        };
        let index = self.observed.nodes.iter().position(|node| member_data(node).is_some())?;
        let data = member_data(self.observed.nodes.get(index)?)?;
        let expected = member.node == Some(index) || self.rules.has(Rule::MatchByMemberId);
        let ours = Some(data.cluster) == self.cluster();
        (expected && ours && self.is_accepted(&data)).then_some((index, data))
    }

    /// Like [`Self::has_accepted_process`], but an etcd that has outdated settings and never became
    /// ready counts as stopped.
    pub(super) fn is_running(self, index: NodeIndex) -> bool {
        let works = |node: &Node| node.unit == Unit::Running || node.settings.up_to_date;
        self.has_accepted_process(index) && self.node(index).is_some_and(works)
    }

    /// Whether the node's etcd is running with a certificate that its peers accept.
    pub(super) fn has_accepted_process(self, index: NodeIndex) -> bool {
        let Some(node) = self.node(index) else { return false };
        node.unit.has_process() && self.has_accepted_certificate(node)
    }

    fn has_accepted_certificate(self, node: &Node) -> bool {
        match node.certificate {
            CertificateState::Unusable => !self.rules.has(Rule::RenewFirst),
            CertificateState::OldCa
                if self.refuses_serving_peers(node) || self.is_locked_out(node) =>
            {
                false
            }
            // Without a quorum, all members can safely switch to the new CA at once.
            CertificateState::OldCa => node.runs_with_new_ca || self.members().is_some(),
            CertificateState::Current | CertificateState::Differs => node.runs_with_new_ca,
        }
    }

    /// Whether the node's etcd waits for serving members whose CA it does not trust.
    fn refuses_serving_peers(self, node: &Node) -> bool {
        node.unit == Unit::Starting
            && self.trusts_only_new_ca(node)
            && self.serving_nodes().any(|peer| peer.certificate == CertificateState::OldCa)
    }

    /// Whether a member that does not serve has a certificate that serving members no longer trust.
    /// A restore changes the CA on all nodes at once, so an interrupted one can leave them mixed.
    pub(super) fn is_locked_out(self, node: &Node) -> bool {
        let has_dropped_old_ca = |peer: &Node| {
            self.trusts_only_new_ca(peer)
                && matches!(peer.certificate, CertificateState::Current | CertificateState::Differs)
        };
        node.unit != Unit::Running
            && node.certificate == CertificateState::OldCa
            && self.serving_nodes().any(has_dropped_old_ca)
    }

    fn trusts_only_new_ca(self, node: &Node) -> bool {
        node.trust == Trust::New && !self.observed.keeps_old_ca
    }

    fn serving_nodes(self) -> impl Iterator<Item = &'a Node> {
        let nodes = self.nodes().map(|(_, node)| node);
        nodes.filter(move |node| node.data.is_some_and(|data| self.is_healthy(data.member)))
    }

    /// Whether the member answers and its peers accept its certificate.
    pub(super) fn is_up(self, id: MemberId) -> bool {
        let has_member_data = |node: &Node| node.data.is_some_and(|data| data.member == id);
        let node = self.nodes().find(|(_, node)| has_member_data(node));
        self.report(id).is_some() && node.is_none_or(|(index, _)| self.is_running(index))
    }

    /// The node on which a member has its data, but is not up.
    pub(super) fn stopped(self, member: &MemberEntry) -> Option<(NodeIndex, Data)> {
        self.data_of(member).filter(|(index, _)| !self.is_running(*index))
    }

    /// Whether the member neither answers nor has its data on any node.
    pub(super) fn is_gone(self, member: &MemberEntry) -> bool {
        let answers = self.rules.has(Rule::MatchByMemberId) && self.report(member.id).is_some();
        !answers && self.data_of(member).is_none()
    }

    /// The member list entry for a node, matched by data or else by address.
    pub(super) fn member_at(
        self,
        index: NodeIndex,
        members: &[MemberEntry],
    ) -> Option<MemberEntry> {
        let by_url = |member: &&MemberEntry| member.node == Some(index);
        if !self.rules.has(Rule::MatchByMemberId) {
            return members.iter().find(by_url).copied();
        }

        let data = self.node(index).and_then(|node| node.data);
        let by_data =
            members.iter().find(|member| data.is_some_and(|data| data.member == member.id));
        let free =
            |member: &&MemberEntry| self.data_of(member).is_none_or(|(node, _)| node == index);
        by_data.or_else(|| members.iter().filter(free).find(by_url)).copied()
    }

    /// The version in which members join and start: the lowest one that is running or would start.
    pub fn version(self) -> Option<EtcdVersion> {
        self.members_or_last_known().iter().filter_map(|member| self.version_of(member)).min()
    }

    fn version_of(self, member: &MemberEntry) -> Option<EtcdVersion> {
        // A hung or removed member can still have a process.
        if let Some(running) = self.report(member.id).and_then(|answer| answer.version) {
            return Some(running);
        }
        let (index, data) = self.data_of(member)?;
        let node = self.node(index)?;
        // Someone else's unit may start another etcd than the installed one.
        if node.install_source == InstallSource::Foreign && node.unit.has_process() {
            return data.version;
        }
        node.installed_version.max(data.version)
    }

    /// Whether a node without data may have lost it, rather than never started. The initial cluster
    /// state is `new` only until the first start. Once there is a `cluster.lock`, every member has
    /// had settings, so a node without any has lost them.
    pub(super) fn is_data_missing(self) -> bool {
        let never_started = |node: &Node| match node.settings.initial {
            InitialState::New => true,
            InitialState::Unwritten => self.observed.lock.is_none(),
            InitialState::Join | InitialState::Joined => false,
        };
        self.nodes().any(|(_, node)| node.data.is_none() && !never_started(node))
    }

    /// Whether nothing shows that the cluster has existed, and too few nodes are unseen to hide it.
    pub fn has_no_trace_of_cluster(self) -> bool {
        let nodes = &self.observed.nodes;
        let unseen = nodes.iter().filter(|node| node.is_none()).count();
        self.cluster().is_none() && !self.is_data_missing() && unseen < quorum(nodes.len())
    }
}

/// Whether `list` is `old` plus members that have never started.
fn only_adds(list: &[MemberEntry], old: &[MemberEntry]) -> bool {
    list.len() > old.len()
        && old.iter().all(|member| list.contains(member))
        && list.iter().all(|member| !member.started || old.contains(member))
}

/// A placeholder for a member ID that is not known yet. Real ones are hashes.
pub fn placeholder_id(index: NodeIndex) -> MemberId {
    MemberId(u64::MAX - index as u64)
}
