//! How etcd starts, elects a leader, writes, and changes its members.
//!
//! Time is left out: after [`World::settle`], every member that can follow a leader does.

use super::{
    members::{Member, Members},
    world::{Address, Log, Machine, MachineIndex, Settings, Unit, World},
};

/// IDs of first members follow from their address; later ones are new each time.
pub(crate) const FIRST_ID: u32 = 1;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MembershipError {
    NoQuorum,
    Unhealthy,
    Exists,
    TooManyLearners,
    /// Before 3.4.
    NoLearners,
    NotInSync,
    NotFound,
}

/// The members of a new cluster with these peer URLs.
pub(crate) fn initial_members(urls: u32) -> Members {
    let mut members = Members::default();
    for address in (0..32).filter(|address| urls & 1 << address != 0) {
        let id = FIRST_ID + u32::from(address);
        members.add(Member { id, address, started: false, learner: false });
    }
    members
}

impl World {
    /// Two machines with etcd reach each other if one of them knows the other's address.
    fn connected(&self, a: MachineIndex, b: MachineIndex) -> bool {
        let (one, other) = (&self.machines[a], &self.machines[b]);
        if a == b {
            return one.is_running();
        }
        let accepts =
            |one: &Machine, other: &Machine| one.running_trusted_cas & 1 << other.signed_by != 0;
        if self.is_expired(a) || self.is_expired(b) || !accepts(one, other) || !accepts(other, one)
        {
            return false;
        }
        if one.owner.has_tls_from_ca() != other.owner.has_tls_from_ca() {
            return false;
        }
        if !one.is_listening()
            || !other.is_listening()
            || one.cut_links & 1 << b != 0
            || other.cut_links & 1 << a != 0
        {
            return false;
        }
        let (Some(log), Some(others)) = (&one.disk, &other.disk) else { return false };
        let knows = |log: &Log, member: u32, machine: &Machine| {
            let listed = log.members.get(member).map(|member| member.address);
            listed == Some(machine.running_address)
        };
        log.cluster == others.cluster
            && (knows(log, others.member, other) && self.has_way(a, b)
                || knows(others, log.member, one) && self.has_way(b, a))
    }

    /// `--force-new-cluster`: the other members learn that they were removed, and exit. What only they
    /// had is lost.
    pub(crate) fn start_alone(&mut self, node: MachineIndex) {
        self.rolled_back = true;
        for machine in &mut self.machines {
            (machine.unit, machine.leader) = (Unit::Stopped, None);
        }
        if let Some(log) = &mut self.machines[node].disk {
            let members = log.members;
            let others = members.all().iter().filter(|member| member.id != log.member);
            others.for_each(|member| log.members.remove(member.id));
        }
        let is_removed = self.log(node).is_some_and(|log| log.members.get(log.member).is_none());
        if is_removed {
            self.machines[node].unit = Unit::Failed;
        } else {
            self.start(node);
        }
    }

    /// A hanging one does not, but etcd itself does not notice.
    pub(crate) fn follows(&self, node: MachineIndex, leader: MachineIndex) -> bool {
        self.seems_to_follow(node, leader) && !self.machines[node].hangs
    }

    fn seems_to_follow(&self, node: MachineIndex, leader: MachineIndex) -> bool {
        self.machines[node].is_running() && self.machines[node].leader == Some(leader)
    }

    /// Counts the voters in `members` whose machines match the predicate.
    fn voters(&self, members: &Members, fits: impl Fn(MachineIndex) -> bool) -> usize {
        let runs = |member: &&Member| {
            (0..self.machines.len())
                .any(|node| self.log(node).is_some_and(|log| log.member == member.id) && fits(node))
        };
        members.voters().filter(runs).count()
    }

    /// Leaders step down or are elected, and the others catch up.
    pub(crate) fn settle(&mut self) {
        self.update_connections();
        let all = self.machines.len();
        for node in 0..all {
            let removed = |log: &Log| log.members.get(log.member).is_none();
            if self.follows(node, node) && self.log(node).is_some_and(removed) {
                (self.machines[node].unit, self.machines[node].leader) = (Unit::Stopped, None);
            }
        }
        for node in 0..all {
            if let Some(leader) = self.machines[node].leader
                && !(self.connected(node, leader) && self.follows(leader, leader))
            {
                self.machines[node].leader = None;
            }
        }
        for leader in 0..all {
            if self.follows(leader, leader) && !self.has_quorum(leader) {
                self.machines
                    .iter_mut()
                    .filter(|m| m.leader == Some(leader))
                    .for_each(|m| m.leader = None);
            }
        }
        self.elect();
        // A member that cannot reach the leader forces elections until a better connected one wins.
        let left_over = |node: &MachineIndex| {
            self.machines[*node].is_running() && self.machines[*node].leader.is_none()
        };
        if (0..all).any(|node| left_over(&node)) && self.leader().is_some() {
            let reach =
                |node: MachineIndex| (0..all).filter(|other| self.connected(node, *other)).count();
            let best = (0..all).max_by_key(|node| reach(*node));
            let leader = self.leader().unwrap();
            if let Some(best) = best.filter(|best| reach(*best) > reach(leader)) {
                self.machines.iter_mut().for_each(|machine| machine.leader = None);
                self.campaign(best);
                self.elect();
            }
        }
        for machine in &mut self.machines {
            machine.ready |= machine.leader.is_some();
        }
    }

    fn elect(&mut self) {
        let all = self.machines.len();
        self.follow_leaders();
        let first = self.random.below(all);
        for candidate in (first..all).chain(0..first) {
            self.campaign(candidate);
        }
        self.follow_leaders();
    }

    fn has_quorum(&self, leader: MachineIndex) -> bool {
        let Some(log) = self.log(leader) else { return false };
        self.voters(&log.members, |node| self.follows(node, leader)) >= log.members.quorum()
    }

    fn follow_leaders(&mut self) {
        for node in 0..self.machines.len() {
            if !self.machines[node].is_running() || self.machines[node].hangs {
                continue;
            }
            let leader = self.machines[node].leader.or_else(|| {
                (0..self.machines.len()).find(|l| self.follows(*l, *l) && self.connected(node, *l))
            });
            if let Some(leader) = leader.filter(|leader| *leader != node) {
                self.follow(node, leader);
            }
        }
    }

    fn follow(&mut self, node: MachineIndex, leader: MachineIndex) {
        let position = |node: MachineIndex| self.log(node).map(|log| (log.term, log.index));
        if self.machines[node].leader == Some(leader) && position(node) == position(leader) {
            return;
        }
        let (Some(local_log), Some(mut log)) =
            (self.machines[node].disk, self.machines[leader].disk)
        else {
            return;
        };
        let Some(member) = log.members.get(local_log.member).copied() else {
            // The member learns that it was removed, and exits.
            (self.machines[node].unit, self.machines[node].leader) = (Unit::Stopped, None);
            return;
        };
        if local_log.writes & self.acknowledged & !log.writes != 0 {
            // The member hangs, because its log disagrees about the committed entries.
            return;
        }
        if !member.started {
            if let Some(member) = log.members.get_mut(local_log.member) {
                member.started = true;
            }
            log.index += 1;
            self.machines[leader].disk = Some(log);
        }
        self.machines[node].disk = Some(Log { member: local_log.member, ..log });
        self.machines[node].leader = Some(leader);
    }

    fn campaign(&mut self, node: MachineIndex) {
        if self.machines[node].leader.is_some() {
            return;
        }
        let works = self.machines[node].is_running() && !self.machines[node].hangs;
        let Some(log) = self.machines[node].disk.filter(|_| works) else { return };
        let votes = |voter: MachineIndex| {
            self.machines[voter].leader.is_none()
                && !self.machines[voter].hangs
                && self.connected(node, voter)
                && self.log(voter).is_some_and(|voter_log| {
                    (voter_log.term, voter_log.index) <= (log.term, log.index)
                })
        };
        let is_voter =
            log.index > 0 && log.members.get(log.member).is_some_and(|member| !member.learner);
        if !is_voter || self.voters(&log.members, votes) < log.members.quorum() {
            return;
        }
        let followers: Vec<MachineIndex> =
            (0..self.machines.len()).filter(|node| votes(*node)).collect();
        self.term += 1;
        let mut log = Log { term: self.term, index: log.index + 1, ..log };
        if let Some(member) = log.members.get_mut(log.member) {
            member.started = true;
        }
        self.machines[node].disk = Some(log);
        for follower in followers {
            self.machines[follower].leader = Some(node);
        }
        self.lost |= self.acknowledged & !log.writes;
    }

    /// A leader with a quorum that quorate or a client reaches.
    pub(crate) fn leader(&self) -> Option<MachineIndex> {
        (0..self.machines.len()).find(|node| self.follows(*node, *node) && self.has_quorum(*node))
    }

    pub(crate) fn leading_clusters(&self) -> usize {
        let leads = |node: &MachineIndex| self.follows(*node, *node) && self.has_quorum(*node);
        let leaders = (0..self.machines.len()).filter(leads);
        let mut clusters: Vec<u32> =
            leaders.filter_map(|node| Some(self.log(node)?.cluster)).collect();
        clusters.dedup();
        clusters.len()
    }

    /// A client writes. Only some members have it on disk when the client is told that it is safe.
    pub(crate) fn write(&mut self) {
        if self.writes == u64::BITS || self.exceeded_quota.is_some() {
            return;
        }
        let Some(leader) = self.leader() else { return };
        let Some(mut log) = self.machines[leader].disk else { return };
        log.writes |= 1 << self.writes;
        self.acknowledged |= 1 << self.writes;
        self.writes += 1;
        (log.index, log.revision) = (log.index + 1, log.revision + 1);
        self.append(leader, log);
    }

    /// Puts a leader's new log on a random majority.
    fn append(&mut self, leader: MachineIndex, log: Log) {
        self.machines[leader].disk = Some(log);
        let all = self.machines.len();
        let first = self.random.below(all);
        let own_vote = log.members.voters().any(|member| member.id == log.member);
        let mut have = if own_vote { vec![log.member] } else { Vec::new() };
        for node in (first..all).chain(0..first) {
            let Some(local_log) = self.machines[node].disk else { continue };
            let votes = log.members.get(local_log.member).is_some_and(|member| !member.learner);
            let enough = have.len() >= log.members.quorum();
            if node == leader || !self.follows(node, leader) || enough && self.random.one_in(2) {
                continue;
            }
            self.machines[node].disk = Some(Log { member: local_log.member, ..log });
            if votes && !have.contains(&local_log.member) {
                have.push(local_log.member);
            }
        }
    }

    pub(crate) fn restart(&mut self, node: MachineIndex) {
        self.machines[node].unit = Unit::Stopped;
        self.start(node);
    }

    pub(crate) fn start(&mut self, node: MachineIndex) {
        let machine = self.machines[node];
        if machine.is_running() || !machine.powered_on {
            return;
        }
        self.update_connections();
        self.machines[node].already_bootstrapped = false;
        let refuses = Self::is_invalid(machine.settings_version)
            || !machine.has_address(machine.listen_address)
            || machine.disk.as_ref().is_some_and(|log| log.damaged);
        let disk = machine.disk.or_else(|| match machine.settings {
            _ if refuses => None,
            Settings::New(urls) => self.bootstrap(node, urls),
            Settings::Join(urls) => self.join(node, urls),
            Settings::Unwritten | Settings::Joined => None,
        });
        let machine = &mut self.machines[node];
        machine.unit = if disk.is_some() && !refuses { Unit::Running } else { Unit::Failed };
        (machine.disk, machine.leader, machine.hangs) = (disk, None, false);
        (machine.running_settings, machine.running_release) =
            (machine.settings_version, machine.release);
        machine.running_trusted_cas = machine.trusted_cas;
        (machine.running_address, machine.ready) = (machine.listen_address, false);

        self.skip_a_version(node);
        self.settle();
    }

    /// Two minor versions apart, the older members die, and cannot be started again.
    fn skip_a_version(&mut self, node: MachineIndex) {
        let release = self.machines[node].running_release;
        if !self.machines[node].is_running() {
            return;
        }
        for other in 0..self.machines.len() {
            if self.connected(node, other) && self.machines[other].running_release + 2 <= release {
                let machine = &mut self.machines[other];
                machine.unit = Unit::Failed;
                machine.disk = machine.disk.map(|log| Log { damaged: true, ..log });
            }
        }
    }

    /// A new member of a new cluster, unless a peer says that this member exists already.
    fn bootstrap(&mut self, node: MachineIndex, urls: u32) -> Option<Log> {
        let address = self.machines[node].address;
        let member_id = FIRST_ID + u32::from(address);
        let peer = self.peer(node, urls).and_then(|peer| self.log(peer)).map(|log| log.members);
        if peer.is_some_and(|members| members.get(member_id).is_some_and(|member| member.started)) {
            self.machines[node].already_bootstrapped = true;
            return None;
        }
        let members = initial_members(urls);
        let index = u32::try_from(members.all().len()).unwrap();
        self.check_vote_without_log(node, urls, member_id);
        Some(Log {
            cluster: urls,
            member: member_id,
            term: 1,
            index,
            revision: 1,
            writes: 0,
            members,
            damaged: false,
        })
    }

    /// A new member with an empty log, or one that has lost it.
    fn join(&mut self, node: MachineIndex, urls: u32) -> Option<Log> {
        let address = self.machines[node].address;
        let peer = *self.log(self.peer(node, urls)?)?;
        let listed = peer.members.all().iter().find(|member| member.address == address)?;
        let panics = listed.started && self.leader().is_some();
        if peer.members.urls() != urls || panics {
            return None;
        }
        self.check_vote_without_log(node, peer.cluster, listed.id);
        let (cluster, member, members) = (peer.cluster, listed.id, peer.members);
        Some(Log {
            cluster,
            member,
            term: 0,
            index: 0,
            revision: 1,
            writes: 0,
            members,
            damaged: false,
        })
    }

    /// Finds a running etcd at one of these URLs that can provide the member list.
    fn peer(&self, node: MachineIndex, urls: u32) -> Option<MachineIndex> {
        let machine = &self.machines[node];
        (0..self.machines.len()).find(|other| {
            let peer = &self.machines[*other];
            let cut = machine.cut_links & 1 << other != 0
                || peer.cut_links & 1 << node != 0
                || !self.can_dial(node, *other)
                || machine.trusted_cas & 1 << peer.signed_by == 0
                || peer.running_trusted_cas & 1 << machine.signed_by == 0;
            *other != node && peer.is_listening() && !cut && urls & 1 << peer.running_address != 0
        })
    }

    /// A member that has had a log must not vote without it.
    fn check_vote_without_log(&mut self, node: MachineIndex, cluster: u32, member: u32) {
        let had = |log: &Log| {
            log.cluster == cluster && log.members.get(member).is_some_and(|listed| listed.started)
        };
        let known = (0..self.machines.len()).any(|node| self.log(node).is_some_and(had));
        if known && self.machines[node].converged {
            self.fail("9: a member votes without its memory");
        }
    }

    pub(crate) fn add(&mut self, address: Address, learner: bool) -> Result<(), MembershipError> {
        let leader = self.leader().ok_or(MembershipError::NoQuorum)?;
        let mut log = *self.log(leader).ok_or(MembershipError::NoQuorum)?;
        let voters = log.members.voters().count();
        let up = self.voters(&log.members, |node| self.seems_to_follow(node, leader));
        if log.members.all().iter().any(|member| member.address == address) {
            return Err(MembershipError::Exists);
        }
        if learner && self.machines[leader].running_release == 0 {
            return Err(MembershipError::NoLearners);
        }
        if learner && log.members.all().iter().any(|member| member.learner) {
            return Err(MembershipError::TooManyLearners);
        }
        let needed = if self.strict { voters } else { usize::midpoint(voters, 1) + 1 };
        if up < needed.min(voters) {
            return Err(MembershipError::Unhealthy);
        }
        self.last_id += 1;
        log.members.add(Member { id: self.last_id, address, started: false, learner });
        self.change_members(leader, log);
        Ok(())
    }

    pub(crate) fn promote(&mut self, id: u32) -> Result<(), MembershipError> {
        let leader = self.leader().ok_or(MembershipError::NoQuorum)?;
        let mut log = *self.log(leader).ok_or(MembershipError::NoQuorum)?;
        let in_sync = (0..self.machines.len()).any(|node| {
            self.follows(node, leader) && self.log(node).is_some_and(|log| log.member == id)
        });
        log.members.get_mut(id).ok_or(MembershipError::NotFound)?.learner = false;
        if !in_sync {
            return Err(MembershipError::NotInSync);
        }
        self.change_members(leader, log);
        Ok(())
    }

    pub(crate) fn remove(&mut self, id: u32) -> Result<(), MembershipError> {
        let leader = self.leader().ok_or(MembershipError::NoQuorum)?;
        let mut log = *self.log(leader).ok_or(MembershipError::NoQuorum)?;
        log.members.get(id).ok_or(MembershipError::NotFound)?;
        log.members.remove(id);
        if self.voters(&log.members, |node| self.seems_to_follow(node, leader))
            < log.members.quorum()
        {
            return Err(MembershipError::Unhealthy);
        }
        self.change_members(leader, log);
        Ok(())
    }

    pub(crate) fn update(&mut self, id: u32, address: Address) -> Result<(), MembershipError> {
        let leader = self.leader().ok_or(MembershipError::NoQuorum)?;
        let mut log = *self.log(leader).ok_or(MembershipError::NoQuorum)?;
        if log.members.all().iter().any(|member| member.address == address) {
            return Err(MembershipError::Exists);
        }
        log.members.get_mut(id).ok_or(MembershipError::NotFound)?.address = address;
        self.change_members(leader, log);
        Ok(())
    }

    fn change_members(&mut self, leader: MachineIndex, mut log: Log) {
        // A disk from before can be a quorum by its own list, and only its data shows that. Nothing
        // that quorate reads would tell it from others, so such backups are left out.
        self.machines.iter_mut().for_each(|machine| machine.backup = None);
        log.index += 1;
        self.append(leader, log);
        self.settle();
    }
}
