//! Turns facts and `cluster.lock` into the planner's observation. Missing facts stay unknown.

use std::collections::BTreeMap;

use super::{
    Inputs, KnownCluster, address, divergence, existing::responding_members, file_version,
    firewall, succession,
};
use crate::{
    cluster::{Address, Cluster, ClusterId, Digest, Identity, Member, MemberId, MemberName},
    logic::{
        findings::{self, Diagnosis, FindingId, Key, values, warning},
        plan::{
            self, CertificateState, InitialState, InstallSource, Lock, MemberEntry, MemberLocation,
            MemberReport, Node, NodeIndex, Observed, OldAddress, ResolvedRequest, RestoreProgress,
            RestoreRequest, Rule, Rules, Scope, Settings, Space, TlsProgress, TlsRequest, Trust,
            Unit, placeholder_id,
        },
        record::change::Difference,
        script::{Step, TaskId, task_name},
        steps::{
            ExistingCluster, NodeInputs, Operation, OperationKind, Role, SurveyedNode,
            configure::env_file,
            members::placeholder_url,
            quota::{QUOTA_VARIABLE, fits_quota, leaves_room},
            request::Defragment,
            start_over::has_token,
        },
        survey::{
            Answer, Facts, MemberAnswer, facts::Data, observation::KnownMember,
            records::RestoreRecord,
        },
    },
};

#[derive(Clone, Copy)]
pub(super) struct Observer<'a> {
    pub(super) inputs: Inputs<'a>,
    pub(super) surveys: &'a BTreeMap<MemberName, SurveyedNode>,
    pub(super) existing: Option<&'a ExistingCluster>,
}

impl<'a> Observer<'a> {
    pub(super) fn observe(self, differences: &[Difference]) -> Observed {
        let kept_trust = self.kept_trust();
        let members = &self.inputs.cluster.members;
        let calculated = Identity::predict(self.inputs.cluster).cluster;
        let is_unmounted = |member: &Member| self.facts(member).is_some_and(lacks_disk);

        Observed {
            cluster: self.cluster(),
            bootstrap_id: calculated,
            unconfirmed: self.is_unconfirmed(calculated),
            lock: self
                .lock()
                .map(|lock| Lock { index: lock.index, members: self.lock_members(lock) }),
            has_member_list: self.member_list().is_some(),
            older_file: file_version::is_older(self.inputs, self.surveys, differences)
                || self.drops_unseen_ca()
                || self.has_missed_takeover(),
            kept_trust,
            keeps_old_ca: self.keeps_old_ca(),
            lists_peers: self.surveys.values().any(|node| node.inputs.etcd.lists_peers()),
            target_version: self.surveys.values().find_map(|node| node.inputs.etcd.version),
            downgrade: self.running().find_map(|etcd| etcd.downgrade),
            corrupt: self.running().any(MemberAnswer::is_corrupt),
            agreeing: divergence::agreeing(self.surveys),
            access: self.running().filter(|etcd| etcd.has_quorum()).map(|etcd| etcd.access).max(),
            lacking_root_user: self
                .indexes(|member| self.facts(member).is_some_and(lacks_root_user)),
            space: self.space(),
            nodes: members.iter().map(|member| self.node(member, kept_trust.is_some())).collect(),
            reports: self.reports(),
            unmounted: members.iter().position(is_unmounted),
            restore: self.restore_progress(),
            unrecorded_restore: self.indexes(|member| self.pending_snapshot(member).is_some()),
            serving_old_data: self.indexes(|member| self.serves_old_data(member)),
            firewalls: firewall::observe(self.inputs.cluster, self.surveys),
            attempt: Vec::new(),
        }
    }

    /// Whether this folder would drop a CA, although it has missed the run that may have brought it.
    fn drops_unseen_ca(self) -> bool {
        file_version::is_behind(self.inputs, self.surveys)
            && self.nodes().any(|(_, facts)| trust(facts) != Trust::New)
    }

    /// Whether a run from another cluster folder has set the members up with another CA, while this
    /// folder has been imported but never applied.
    fn has_missed_takeover(self) -> bool {
        let has_other_ca = |facts: &Facts| facts.applied.is_some() && trust(facts) == Trust::Old;
        self.inputs.known.is_some_and(|lock| lock.file.is_none())
            && !self.inputs.request.consents.accept_older_file
            && self.nodes().any(|(_, facts)| has_other_ca(facts))
    }

    /// The user's request, with IDs instead of names.
    pub(super) fn request(self) -> ResolvedRequest {
        let asked = self.inputs.request;
        let replaced = self.member_list().into_iter().flatten().filter(|entry| {
            asked.operation.replaced().is_some_and(|name| name.as_str() == entry.name)
        });
        let remove =
            asked.consents.remove.iter().filter_map(|word| self.resolve_removal(word).ok());
        let defragments = asked.operation.kind() == OperationKind::Defragment;

        ResolvedRequest {
            scope: match asked.operation {
                Operation::Apply | Operation::Reset { .. } => Scope::WholeFile,
                Operation::Defragment(_) => Scope::Database,
                Operation::EnableTls => Scope::Files,
                _ => Scope::Members,
            },
            needs_cluster: matches!(
                asked.operation,
                Operation::Restart { .. } | Operation::Recover | Operation::Defragment(_)
            ),
            replace: replaced.map(|entry| entry.id).collect(),
            remove: remove.chain(succession::predecessor(self)).collect(),
            move_aside: self.indexes(|member| asked.consents.move_aside.contains(&member.name)),
            gone: self.gone_members(),
            recover: asked.operation == Operation::Recover,
            restore: self.restore_request(),
            tls: (asked.operation == Operation::EnableTls).then_some(TlsRequest::Asked),
            compact: asked.operation == Operation::Defragment(Defragment::Compact),
            defragment: if defragments {
                (0..self.inputs.cluster.members.len()).collect()
            } else {
                Vec::new()
            },
            has_backup: false,
        }
    }

    /// Machines declared gone count as former members, even without a member list.
    fn gone_members(self) -> Vec<MemberId> {
        let unused_indexes = self.inputs.cluster.members.len()..;
        let mut gone = Vec::new();
        for (word, index) in self.inputs.request.consents.gone.iter().zip(unused_indexes) {
            let named = self.entries().filter(|entry| matches_selector(entry, word));
            let ids: Vec<_> = named.map(|entry| entry.id).collect();
            if ids.is_empty() {
                gone.push(placeholder_id(index));
            } else {
                gone.extend(ids);
            }
        }
        gone
    }

    /// The CAs that the members trust, if this operation has to leave a CA rotation where it is. It
    /// must not take the first step, or the last, which locks out old clients; `up` does that.
    /// `None` if the members are between those steps or a certificate has expired, since that
    /// cannot wait.
    fn kept_trust(self) -> Option<Trust> {
        let operation = &self.inputs.request.operation;
        if matches!(operation, Operation::Apply | Operation::Restore(_) | Operation::EnableTls) {
            return None;
        }

        let with_data = self.nodes().filter(|(_, facts)| facts.data.is_some());
        let mut states = with_data.map(|(_, facts)| trust_that_can_stay(facts));
        let first = states.next()?;
        if states.all(|state| state == first) { first } else { None }
    }

    fn keeps_old_ca(self) -> bool {
        let all = || self.nodes().filter_map(|(_, facts)| facts.tls());
        all().any(|tls| tls.keeps_old_ca)
            && all().all(|tls| tls.other_cas.is_empty() && tls.other_client_cas.is_empty())
    }

    fn restored(self) -> Option<&'a RestoreRecord> {
        let locked = self.inputs.known.map(|lock| lock.cluster);
        RestoreRecord::latest(self.inputs.cluster, self.surveys, locked)
    }

    /// Whether clients use the restored cluster, or have written to it before it went down.
    fn is_restored_data_in_use(self, record: &RestoreRecord) -> bool {
        if self.running().any(|etcd| etcd.has_quorum() && etcd.cluster == record.cluster) {
            return true;
        }

        // An older etcd cannot bump the revision, and continues from the snapshot's.
        let snapshot = self.inputs.request.operation.snapshot();
        let is_unchanged = |revision: u64| {
            revision == record.revision
                || (revision < record.revision
                    && snapshot.is_none_or(|snapshot| revision == snapshot.content.revision))
        };

        let usable = self.nodes().filter(|(member, facts)| {
            record.is_applied(facts) && damage(&member.name, facts).is_none()
        });
        let revisions: Vec<_> = usable.map(|(_, facts)| facts.revision()).collect();
        let known = || revisions.iter().flatten().copied();

        // An acknowledged write is on a quorum, so any other quorum would show it.
        let quorum = self.inputs.cluster.quorum();
        let is_unwritten = known().all(is_unchanged) && known().count() >= quorum;
        revisions.len() >= quorum && !is_unwritten
    }

    fn restore_progress(self) -> Option<RestoreProgress> {
        let record = self.restored().filter(|record| record.pending.is_some())?;
        let is_replaced = self.is_restored_data_in_use(record)
            || self.surveys.values().all(|node| record.is_applied(&node.facts));
        Some(if is_replaced { RestoreProgress::Replaced } else { RestoreProgress::Mixed })
    }

    fn indexes(self, fits: impl Fn(&Member) -> bool) -> Vec<NodeIndex> {
        let members = self.inputs.cluster.members.iter().enumerate();
        members.filter(|(_, member)| fits(member)).map(|(index, _)| index).collect()
    }

    /// The snapshot of the last restore, if the node's own record calls that restore unfinished.
    fn pending_snapshot(self, member: &Member) -> Option<&'a Digest> {
        let latest = self.restored()?;
        let record = self.facts(member)?.restored.as_ref()?;
        if record.cluster == latest.cluster { record.pending.as_ref() } else { None }
    }

    /// Whether the node serves a cluster that an unfinished restore replaces, and its data may move
    /// aside.
    fn serves_old_data(self, member: &Member) -> bool {
        let Some(record) = self.restored() else { return false };
        let Some(facts) = self.facts(member) else { return false };

        let is_old = |etcd: &MemberAnswer| record.replaces.contains(&etcd.cluster);
        record.pending.is_some()
            && Some(record.cluster) == self.cluster()
            && facts.running().is_some_and(|etcd| etcd.has_quorum() && is_old(etcd))
            && facts.data.is_some()
            && self.data(member, facts).is_none()
    }

    /// An interrupted restore starts over, unless clients may have written to its result.
    fn restore_request(self) -> Option<RestoreRequest> {
        let snapshot = self.inputs.request.operation.snapshot()?;
        let is_in_use = self.restored().is_some_and(|record| {
            let on_nodes = self.nodes().filter_map(|(member, _)| self.pending_snapshot(member));
            record.pending.iter().chain(on_nodes).any(|digest| *digest == snapshot.file.digest)
                && self.is_restored_data_in_use(record)
        });
        (!is_in_use).then_some(RestoreRequest { version: snapshot.content.version })
    }

    /// Every ID that the file's cluster is known to have had, the most relevant first.
    pub(super) fn lineage(self) -> Vec<ClusterId> {
        let mut ids = vec![Identity::predict(self.inputs.cluster).cluster];
        let current = self.cluster().into_iter().chain(self.inputs.known.map(|lock| lock.cluster));
        let earlier =
            self.restored().into_iter().flat_map(|r| [&r.cluster].into_iter().chain(&r.replaces));
        for id in current.chain(earlier.copied()) {
            if !ids.contains(&id) {
                ids.push(id);
            }
        }
        ids
    }

    /// Resolves an argument of `--remove`.
    pub(super) fn resolve_removal(self, word: &str) -> Result<MemberId, Box<Diagnosis>> {
        let listed = self.member_list().or(self.lock().map(|lock| &lock.members));
        let matching: Vec<_> =
            listed.into_iter().flatten().filter(|m| matches_selector(m, word)).collect();
        let key = match matching.as_slice() {
            // The member may have left in an interrupted run.
            [] => Key::REMOVAL_UNCLEAR,
            [entry] if self.member_with(entry.id).is_some() => Key::REMOVAL_UNCLEAR_IN_FILE,
            [entry] => return Ok(entry.id),
            _ => Key::REMOVAL_UNCLEAR_AMBIGUOUS,
        };
        Err(Box::new(warning(key, None, values!(member = word, count = matching.len()))))
    }

    /// The entries of all member lists, old ones included.
    pub(super) fn entries(self) -> impl Iterator<Item = &'a KnownMember> {
        let local = self.nodes().filter_map(|(_, facts)| facts.local_member_list());
        let answered = self.running().map(|etcd| &etcd.members);
        local.chain(answered).chain(self.lock().map(|lock| &lock.members)).flatten()
    }

    fn cluster(self) -> Option<ClusterId> {
        self.existing.map(|existing| existing.id).or(self.inputs.known.map(|lock| lock.cluster))
    }

    /// The lock, if it has this cluster's ID. A restore from a snapshot changes the ID.
    fn lock(self) -> Option<&'a KnownCluster> {
        self.inputs.known.filter(|lock| Some(lock.cluster) == self.cluster())
    }

    fn running(self) -> impl Iterator<Item = &'a MemberAnswer> {
        responding_members(self.surveys).filter(move |etcd| Some(etcd.cluster) == self.cluster())
    }

    /// The nodes with an etcd or data of this cluster.
    fn surveyed_nodes(self) -> impl Iterator<Item = (&'a Member, &'a SurveyedNode)> {
        let nodes = self.inputs.cluster.members.iter();
        let nodes = nodes.filter_map(move |member| Some((member, self.surveys.get(&member.name)?)));
        nodes.filter(move |(_, node)| {
            node.facts.owner().is_some_and(|(_, id)| Some(id) == self.cluster())
        })
    }

    /// The facts of [`Self::surveyed_nodes`].
    fn nodes(self) -> impl Iterator<Item = (&'a Member, &'a Facts)> {
        self.surveyed_nodes().map(|(member, node)| (member, &node.facts))
    }

    /// Whether the member's node has an etcd or data of this cluster.
    fn is_in_cluster(self, member: &Member) -> bool {
        self.nodes().any(|(node, _)| node == member)
    }

    fn facts(self, member: &Member) -> Option<&'a Facts> {
        self.surveys.get(&member.name).map(|node| &node.facts)
    }

    fn member_with(self, id: MemberId) -> Option<(usize, &'a Member)> {
        let existing = self.existing?;
        let mut members = self.inputs.cluster.members.iter().enumerate();
        members.find(|(_, member)| existing.role(&member.name).entry() == Some(id))
    }

    fn is_unconfirmed(self, calculated: ClusterId) -> bool {
        let expected = [
            None,
            Some(calculated),
            self.inputs.request.consents.adopt,
            self.restored().map(|record| record.cluster),
        ];

        // The settings may have stayed while the disk changed. A restore replaces that data, so it
        // does not trust the token against `cluster.lock`.
        let trusts_token =
            self.inputs.request.operation.snapshot().is_none() || self.inputs.known.is_none();
        let is_ours =
            trusts_token && self.nodes().any(|(_, facts)| has_token(self.inputs.cluster, facts));
        self.lock().is_none() && !expected.contains(&self.cluster()) && !is_ours
    }

    /// Classifies the NOSPACE alarm. A database just below the new quota still counts as full.
    fn space(self) -> Space {
        if !self.running().any(MemberAnswer::is_full) {
            Space::Enough
        } else if self.running().all(|etcd| self.fits_every_quota(etcd.db_bytes)) {
            Space::StaleAlarm
        } else {
            Space::Full
        }
    }

    fn fits_every_quota(self, db_bytes: u64) -> bool {
        self.surveyed_nodes().all(|(_, SurveyedNode { facts, inputs })| {
            if inputs.request.operation.kind() == OperationKind::Defragment {
                let in_use = facts.process.as_ref().and_then(|p| p.setting(QUOTA_VARIABLE));
                leaves_room(in_use, db_bytes)
            } else {
                fits_quota(facts, inputs, db_bytes)
            }
        })
    }

    fn lock_members(self, lock: &KnownCluster) -> Vec<MemberEntry> {
        let mut entries = self.list(&lock.members);
        for entry in &mut entries {
            if let Some(id) = self.successor(entry, lock) {
                entry.id = id;
            }
        }
        entries
    }

    /// A member that was replaced without this lock has a new ID on the same node.
    fn successor(self, entry: &MemberEntry, lock: &KnownCluster) -> Option<MemberId> {
        let node = self.inputs.cluster.members.get(entry.node?)?;
        let (id, cluster) = self.facts(node)?.owner()?;
        let is_new = cluster == lock.cluster && lock.members.iter().all(|locked| locked.id != id);
        (is_new && entry.started && self.member_with(entry.id).is_none()).then_some(id)
    }

    /// Sorts the entries in the order of the cluster file.
    fn list(self, members: &[KnownMember]) -> Vec<MemberEntry> {
        let urls: Vec<_> =
            self.inputs.cluster.members.iter().map(|m| m.address.peer_url()).collect();
        let mut list: Vec<_> = members.iter().map(|listed| self.entry(listed, &urls)).collect();
        list.sort_by_key(|member| (member.node.is_none(), member.node));
        list
    }

    /// Matches an entry of the member list to the node with its address, or, if it has a host name
    /// instead, to the node with its data. An entry has no node yet if it has a placeholder URL, or
    /// if its member has not restarted at its new address.
    fn entry(self, listed: &KnownMember, node_urls: &[String]) -> MemberEntry {
        let is_name =
            |url: &String| Address::in_url(url).is_none() && *url != placeholder_url(listed.id);
        let by_address = node_urls.iter().position(|url| listed.peer_urls.contains(url));

        let node = if by_address.is_some() && !self.awaits_restart_at_new_address(listed) {
            by_address
        } else if listed.peer_urls.iter().any(is_name) {
            self.member_with(listed.id).map(|(index, _)| index)
        } else {
            None
        };
        MemberEntry {
            id: listed.id,
            node,
            started: !listed.name.is_empty(),
            learner: listed.learner,
        }
    }

    fn awaits_restart_at_new_address(self, listed: &KnownMember) -> bool {
        let Some((_, member)) = self.member_with(listed.id) else { return false };
        self.facts(member)
            .is_some_and(|facts| address::needs_restart_at_new_address(member, facts, listed))
    }

    fn reports(self) -> Vec<MemberReport> {
        let with_data = self.nodes().filter(|(member, facts)| {
            !facts.runs_on_deleted_data() && !self.is_outvoted(member, facts)
        });
        let mut answers: Vec<_> =
            with_data.filter_map(|(_, facts)| self.local_report(facts)).collect();

        // Remote members were queried with the nodes' certificates.
        let has_new_ca =
            self.nodes().all(|(_, facts)| trust(facts) == Trust::New) && !self.keeps_old_ca();
        let mut others: Vec<_> =
            self.nodes().flat_map(|(_, facts)| facts.queries.remote_members.items()).collect();
        others.sort_by_key(|etcd| !etcd.has_quorum());
        for etcd in others.into_iter().filter(|etcd| Some(etcd.cluster) == self.cluster()) {
            if answers.iter().all(|answer| answer.id != etcd.id) {
                let list = Some(&etcd.members).filter(|list| !list.is_empty());
                answers.push(self.report(etcd, list, has_new_ca));
            }
        }
        answers
    }

    fn is_outvoted(self, member: &Member, facts: &Facts) -> bool {
        facts.queries.data_hash.is_found()
            && divergence::outvoted(self.surveys).contains(&&member.name)
    }

    /// Whether the member was queried after all others, and the Raft entries written in between
    /// explain any higher revision that it has.
    fn has_seen_only_later_writes(self, facts: &Facts) -> bool {
        let Some(etcd) = facts.running() else { return false };
        self.running().filter(|peer| peer.id != etcd.id).all(|peer| {
            let is_ahead = match (divergence::position(etcd), divergence::position(peer)) {
                (Some(position), Some(peer_position)) => position.is_ahead_of(peer_position),
                _ => false,
            };
            peer.raft_index < etcd.raft_index && !is_ahead
        })
    }

    fn local_report(self, facts: &Facts) -> Option<MemberReport> {
        let is_new =
            matches!(certificate(facts), CertificateState::Current | CertificateState::Differs);
        let has_new_ca = is_new && runs_with_new_ca(facts);
        if let Some(etcd) = facts.running() {
            return Some(self.report(etcd, facts.local_member_list(), has_new_ca));
        }
        if !facts.is_unresponsive() {
            return None;
        }

        let (id, cluster) = facts.owner()?;
        Some(MemberReport {
            id,
            cluster,
            version: None,
            revision: facts.queries.inspection.revision,
            index: None,
            is_leader: false,
            location: self.location(id),
            has_new_ca,
            consistent: false,
            members: facts.local_member_list().map(|members| self.list(members)),
        })
    }

    fn report(
        self,
        etcd: &MemberAnswer,
        list: Option<&Vec<KnownMember>>,
        has_new_ca: bool,
    ) -> MemberReport {
        // A learner answers no reads. It has caught up, as far as it can tell, once it knows the
        // leader.
        let is_learner = self.find_entry(etcd.id).is_some_and(|entry| entry.learner);
        let has_caught_up =
            is_learner && etcd.leader.is_some() && self.running().any(MemberAnswer::has_quorum);

        MemberReport {
            id: etcd.id,
            cluster: etcd.cluster,
            version: Some(etcd.version),
            revision: etcd.revision,
            index: etcd.raft_index,
            is_leader: etcd.leader == Some(etcd.id),
            location: self.location(etcd.id),
            has_new_ca,
            consistent: etcd.has_quorum() || has_caught_up,
            members: if has_caught_up { None } else { list.map(|members| self.list(members)) },
        }
    }

    fn member_list(self) -> Option<&'a Vec<KnownMember>> {
        self.existing?.members.as_ref()
    }

    fn find_entry(self, id: MemberId) -> Option<&'a KnownMember> {
        self.member_list()?.iter().find(|entry| entry.id == id)
    }

    fn location(self, id: MemberId) -> MemberLocation {
        if self.find_entry(id).is_some_and(|entry| self.awaits_restart_at_new_address(entry)) {
            MemberLocation::Moved
        } else {
            MemberLocation::Listed
        }
    }

    fn node(self, member: &Member, keeps_ca: bool) -> Option<Node> {
        let SurveyedNode { facts, inputs } =
            self.surveys.get(&member.name).filter(|node| !lacks_disk(&node.facts))?;
        let data = self.data(member, facts);
        let old = if data.is_some() { address::old_address(member, facts) } else { None };
        // An unrelated etcd, such as the one that the package starts, does not count.
        let is_unrelated = data.is_none() && !self.is_in_cluster(member);

        Some(Node {
            old_address: old.map(|old| self.classify_old_address(old)),
            second_address: old.is_some_and(|old| facts.addresses.contains(&old.ip())),
            unit: if is_unrelated { Unit::Stopped } else { unit(facts) },
            data,
            settings: Settings {
                initial: initial_state(&member.name, facts),
                up_to_date: is_up_to_date(facts),
            },
            certificate: if keeps_ca { CertificateState::Current } else { certificate(facts) },
            trust: if keeps_ca { Trust::New } else { trust(facts) },
            runs_with_new_ca: keeps_ca || runs_with_new_ca(facts),
            refuses_new_certificates: facts.queries.refuses_local_certificates
                == Answer::Found(true),
            install_source: install_source(facts),
            installed_version: facts.installed,
            candidate_version: facts.offered,
            needs_repair: needs_repair(facts, keeps_ca),
            needs_housekeeping: needs_housekeeping(facts, inputs),
            moves_data: facts.previous_data_dir.is_some(),
            awaits_mount: facts.unmounted.is_some(),
            needs_tls: self.needs_tls(member, facts),
            tls_move: tls_progress(facts),
        })
    }

    fn classify_old_address(self, old: Address) -> OldAddress {
        let occupant = self.inputs.cluster.members.iter().position(|member| member.address == old);
        occupant.map_or(OldAddress::Free, OldAddress::TakenBy)
    }

    /// Whether the member needs a move to TLS. For a stopped member, only `cluster.lock` shows that
    /// it has no TLS.
    fn needs_tls(self, member: &Member, facts: &Facts) -> bool {
        let was_plain = self.lock().is_some_and(KnownCluster::lacks_tls) && !facts.was_set_up();
        // The etcd that the package starts is no member.
        self.is_in_cluster(member)
            && (facts.needs_tls_move() || (was_plain && facts.process.is_none()))
    }

    /// The node's data. Another cluster's data is ignored if it is unused, or may be moved aside.
    fn data(self, member: &Member, facts: &Facts) -> Option<plan::Data> {
        if facts.runs_on_deleted_data() {
            return None;
        }

        let is_unreadable = facts.data == Some(Data::Unknown) && facts.running().is_none();
        let (id, cluster) = facts.owner().or_else(|| match self.existing?.role(&member.name) {
            Role::Lost(id) if is_unreadable => Some((id, self.cluster()?)),
            _ => None,
        })?;
        if Some(cluster) != self.cluster() && self.is_dispensable(member, facts, cluster) {
            return None;
        }

        let is_outvoted = self.is_outvoted(member, facts);
        let hides_revision = is_outvoted && self.has_seen_only_later_writes(facts);
        Some(plan::Data {
            cluster,
            member: id,
            revision: if hides_revision { None } else { facts.revision() },
            version: if facts.is_unresponsive() {
                facts.running_version()
            } else {
                facts.queries.inspection.data_version
            },
            unused: facts.never_written,
            has_v2_keys: facts.queries.inspection.has_v2_keys,
            damaged: is_unreadable || is_outvoted || damage(&member.name, facts).is_some(),
        })
    }

    /// Whether the node's data, which belongs to `cluster`, is unused or may be moved aside.
    fn is_dispensable(self, member: &Member, facts: &Facts, cluster: ClusterId) -> bool {
        let request = self.inputs.request;
        facts.never_written
            || facts.running().is_some_and(MemberAnswer::is_fresh)
            || request.consents.move_aside.contains(&member.name)
            || self.restored().is_some_and(|record| record.supersedes(facts))
            || (request.operation.snapshot().is_some() && self.lineage().contains(&cluster))
    }
}

/// The addresses of members to query from a node, because their own nodes are not surveyed.
pub fn addresses_to_query(
    cluster: &Cluster,
    facts: &Facts,
    known: Option<&KnownCluster>,
    unreachable: &[MemberName],
    rules: Rules,
) -> Vec<Address> {
    let mut addresses = Vec::new();
    if rules.has(Rule::AskKnownMembers) {
        let is_in_file = |address| cluster.members.iter().any(|member| member.address == address);
        addresses.extend(listed_addresses(facts, known).filter(|address| !is_in_file(*address)));
    }
    if rules.has(Rule::AskThroughOthers) {
        addresses.extend(unreachable.iter().filter_map(|name| Some(cluster.member(name)?.address)));
    }

    addresses.sort_by_key(|address| address.ip());
    addresses.dedup();
    addresses
}

/// The addresses in the node's own member list, and in the lock unless the node has a quorum.
fn listed_addresses<'a>(
    facts: &'a Facts,
    lock: Option<&'a KnownCluster>,
) -> impl Iterator<Item = Address> {
    let has_quorum = facts.has_quorum();
    let locked = if has_quorum { None } else { lock.map(|lock| &lock.members) };

    facts.local_member_list().into_iter().chain(locked).flatten().filter_map(|entry| {
        entry.peer_urls.iter().chain(&entry.client_urls).find_map(|url| Address::in_url(url))
    })
}

/// The finding that quotes etcd's error from the journal, if etcd cannot use the node's data.
pub(super) fn damage(node: &MemberName, facts: &Facts) -> Option<Diagnosis> {
    // etcd mistakes some damage in its WAL for a torn last write, and drops everything after it.
    // Such a member has forgotten part of its log, which counts as damage too.
    failure(node, facts, &[FindingId::DamagedData, FindingId::MemberForgotItsLog])
}

/// The finding for etcd's last failure, if it has one of these IDs.
fn failure(node: &MemberName, facts: &Facts, ids: &[FindingId]) -> Option<Diagnosis> {
    let lines: Vec<_> = facts.queries.inspection.failures.iter().map(String::as_str).collect();
    let is_wanted = |finding: &Diagnosis| ids.iter().any(|id| finding.id() == *id);
    findings::journal(node, &lines).into_iter().find(is_wanted)
}

fn matches_selector(entry: &KnownMember, word: &str) -> bool {
    entry.name == word || entry.id.to_string() == word || entry.peer_urls.iter().any(|u| u == word)
}

/// The tasks whose probes have failed on the node.
fn drifted_tasks(facts: &Facts) -> impl Iterator<Item = &TaskId> {
    facts.queries.drift.items().map(|(task, _)| task)
}

fn lacks_root_user(facts: &Facts) -> bool {
    facts.running().is_some()
        && drifted_tasks(facts).any(|task| task.name == task_name::ROOT_USER_CERT)
}

fn unit(facts: &Facts) -> Unit {
    match facts.process {
        Some(_) if facts.may_be_ready() => Unit::Running,
        Some(_) => Unit::Starting,
        None if facts.has_failed() => Unit::Failed,
        None => Unit::Stopped,
    }
}

fn install_source(facts: &Facts) -> InstallSource {
    if facts.is_foreign() {
        InstallSource::Foreign
    } else if facts.upstream.is_some() {
        InstallSource::Release
    } else {
        InstallSource::Package
    }
}

/// Whether the node was probed, and its etcd needs no restart.
fn is_up_to_date(facts: &Facts) -> bool {
    // During a CA rotation, the CA files are expected to differ.
    let has_expected_cas =
        facts.tls().is_none_or(|tls| tls.has_same_cas || tls.trust != Trust::New);
    facts.queries.drift.is_found()
        && drifted_tasks(facts).all(|task| task.name != task_name::STARTED)
        && has_expected_cas
}

/// Whether a probe has failed that no restart, renewal or housekeeping accounts for.
fn needs_repair(facts: &Facts, keeps_ca: bool) -> bool {
    let ignores_certificates = keeps_ca || certificate(facts) != CertificateState::Current;
    drifted_tasks(facts).any(|task| {
        let is_ignored = ignores_certificates && task.step == Step::Certificates;
        task.name != task_name::STARTED && !is_ignored && !is_housekeeping(task)
    })
}

fn needs_housekeeping(facts: &Facts, inputs: &NodeInputs) -> bool {
    // A node without data is not probed, so its timer is assumed to need an update after it has
    // joined.
    if !facts.queries.drift.is_found() {
        return inputs.backup.policy.is_some() || facts.backup_timer.is_some();
    }
    drifted_tasks(facts).any(is_housekeeping)
}

fn is_housekeeping(task: &TaskId) -> bool {
    [task_name::BACKUP_SCHEDULE, task_name::LEFTOVERS].contains(&task.name.as_str())
        || task_name::is_departure(&task.name)
}

/// A halted member that runs again may have stored a write since.
fn tls_progress(facts: &Facts) -> Option<TlsProgress> {
    match facts.tls_move {
        Some(TlsProgress::Halted { .. }) if facts.process.is_some() => {
            Some(TlsProgress::Exchanged { revision: None })
        }
        progress => progress,
    }
}

fn lacks_disk(facts: &Facts) -> bool {
    facts.unmounted.is_some() && facts.data.is_none()
}

fn initial_state(node: &MemberName, facts: &Facts) -> InitialState {
    let members = env_file::value(facts, "ETCD_INITIAL_CLUSTER");
    match (env_file::value(facts, "ETCD_INITIAL_CLUSTER_STATE"), members) {
        (Some("existing"), Some(members)) if !members.contains(',') => InitialState::Joined,
        (Some("existing"), _) => InitialState::Join,
        (None, None) => InitialState::Unwritten,
        _ if was_wiped(node, facts) => InitialState::Joined,
        _ => InitialState::New,
    }
}

/// Whether peers rejected the node's empty etcd because it had joined before. If a setup is
/// interrupted, members can serve while their settings still say `new`.
fn was_wiped(node: &MemberName, facts: &Facts) -> bool {
    facts.data.is_none() && failure(node, facts, &[FindingId::MemberWasWiped]).is_some()
}

/// The state of the node's certificate. One that could not be compared counts as different, so that
/// it is replaced.
fn certificate(facts: &Facts) -> CertificateState {
    facts.tls().map_or(CertificateState::Differs, |tls| tls.certificate)
}

fn trust(facts: &Facts) -> Trust {
    facts.tls().map_or(Trust::New, |tls| tls.trust)
}

/// The CAs that the node trusts, if it is before the first or the last step of a CA rotation.
fn trust_that_can_stay(facts: &Facts) -> Option<Trust> {
    match (trust(facts), certificate(facts)) {
        (Trust::Old, CertificateState::OldCa) => Some(Trust::Old),
        (Trust::Both, CertificateState::Current | CertificateState::Differs) => Some(Trust::Both),
        _ => None,
    }
}

fn runs_with_new_ca(facts: &Facts) -> bool {
    let has_read_file = !facts.queries.inspection.ca_changed;
    let accepted = facts.running().is_some_and(|etcd| !etcd.has_other_ca);
    trust(facts) != Trust::Old && (has_read_file || accepted)
}
