//! Remembers what each member was last seen doing, and derives the [`ClusterState`] from that.
//!
//! Surveys, the start, verification, drills and polls all end up here; the latest one counts.

use std::collections::BTreeMap;

use super::cluster::{ClusterHealth, ClusterState, Member, MemberState, Role};
use crate::{
    cluster::{Address, MemberId, MemberName, quorum},
    event::{
        Intent, Observation, RunEvent, RunState, Severity, Step, StepOutcome, TaskOutcome,
        drill::Drilled,
        observation::{KnownMember, MemberSeen, NodeSeen},
        state::Link,
    },
    logic::{
        findings::{Tag, has_tag},
        record::change::{Voter, VoterStatus},
        script::task_name,
        status::{
            Health, NoAnswerKind, Status,
            monitoring::UNKNOWN_TERM,
            verdict::{self, Tally},
        },
        steps::verify::stall::Stall,
    },
};

/// How long an observation of a member stays valid: ten polls.
pub const FRESH_MS: u64 = 30_000;
/// How long an observation stays valid during a change, when a whole download can pass between two
/// surveys.
const FRESH_DURING_CHANGE_MS: u64 = 180_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct MemberTracker {
    by_name: BTreeMap<String, MemberObservation>,
    membership: Membership,
    /// The verdict of the latest poll, until something newer is seen.
    polled: Option<ClusterHealth>,
    refuses_writes: bool,
    age: Age,
    broken_paths: Vec<(MemberName, MemberName)>,
    /// The state may have changed since [`Self::take_dirty`] was last called.
    is_dirty: bool,
}

/// Whether there is a cluster that could lose its quorum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Age {
    /// Not known yet, or its first members have just come up.
    #[default]
    Undecided,
    /// Preflight has found no cluster, and no member has served since.
    Unformed,
    /// The cluster is past its first start, so a member that does not run is down.
    Established,
}

/// The latest observation of one member.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct MemberObservation {
    state: MemberState,
    ms: u64,
    id: Option<MemberId>,
    /// The leader that the member has named, and its term. Surveys report no term.
    leader: Option<(MemberId, Option<u64>)>,
}

/// The best source for who belongs to the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum Membership {
    /// The cluster file, until a survey or etcd reports the members.
    #[default]
    File,
    /// The names of the voters that a survey has found.
    Voters(Vec<String>),
    /// etcd's member list.
    Listed(Vec<KnownMember>),
}

impl MemberTracker {
    /// `run` already includes the event.
    pub(super) fn apply(&mut self, ms: u64, run: &RunState, event: &RunEvent) {
        match event {
            RunEvent::Seen { what } => self.observe(ms, run, what),
            RunEvent::TaskStarted { node, task } => match (task.step, task.name.as_str()) {
                (Step::Start, task_name::STARTED | task_name::START_NEW) => {
                    self.set(ms, node.as_str(), MemberState::Starting);
                }
                (
                    Step::Configure,
                    task_name::REPLACE_DATA | task_name::STOP_OLD | task_name::HALT_NEW,
                ) => {
                    self.set(ms, node.as_str(), MemberState::Down);
                }
                _ => {}
            },
            RunEvent::TaskEnded { node, task, outcome: TaskOutcome::Changed, .. }
                if task.step == Step::Reset && task.name == task_name::STOPPED =>
            {
                self.set(ms, node.as_str(), MemberState::NotStarted);
            }
            RunEvent::StepUndone { node, step } if *step <= Step::Start && !self.has_existed() => {
                self.set(ms, node.as_str(), MemberState::NotStarted);
            }
            RunEvent::StepEnded { node, step, outcome, .. } => {
                self.end_step(ms, run, node, *step, *outcome);
            }
            RunEvent::Drill { what } => self.follow_drill(ms, run, what),
            _ => {}
        }
    }

    fn observe(&mut self, ms: u64, run: &RunState, observation: &Observation) {
        match observation {
            Observation::Node(seen) => {
                let intent = run.started.as_ref().map(|run| run.intent);
                let is_check = matches!(intent, Some(Intent::Check | Intent::Members));
                if is_check && !seen.there.is_empty() && !self.is_unformed() {
                    self.age = Age::Established;
                }
                self.apply_survey(ms, seen);
            }
            Observation::Member(seen) => {
                self.apply_report(ms, seen.node.as_str(), seen);
                let answers: Vec<_> = run.nodes.iter().filter_map(|n| n.member.as_ref()).collect();
                self.refuses_writes = verdict::refuses_writes(&answers);
                let is_first = !matches!(self.membership, Membership::Listed(_));
                if !seen.knows.is_empty() && (seen.reads || is_first) {
                    self.membership = Membership::Listed(seen.knows.clone());
                }
            }
            Observation::Quorum { node, answers, decided } => {
                let state = match (answers, decided, self.state(node.as_str())) {
                    (true, true, _) => MemberState::Up,
                    (true, false, _) => MemberState::Waiting,
                    (.., state @ (MemberState::Starting | MemberState::NotStarted)) => state,
                    _ => MemberState::Down,
                };
                self.set(ms, node.as_str(), state);
            }
            Observation::Path(path) => {
                let ends = (path.from.clone(), path.to.clone());
                self.broken_paths.retain(|known| *known != ends);
                self.broken_paths.extend(path.fault.is_some().then_some(ends));
            }
            Observation::Existing { .. } => self.age = Age::Established,
            _ => {}
        }
    }

    /// A survey shows only whether the process runs. It cannot tell a member that serves from one
    /// that is cut off or keeps failing to start, so it never marks a member as up.
    fn apply_survey(&mut self, ms: u64, seen: &NodeSeen) {
        let state = match (seen.runs(), self.state(seen.node.as_str())) {
            (true, MemberState::Down | MemberState::NotStarted) => MemberState::Unknown,
            (true, _) => return,
            (false, MemberState::Unknown | MemberState::NotStarted) => MemberState::NotStarted,
            (false, _) => MemberState::Down,
        };
        self.set(ms, seen.node.as_str(), state);
    }

    fn end_step(
        &mut self,
        ms: u64,
        run: &RunState,
        node: &MemberName,
        step: Step,
        outcome: StepOutcome,
    ) {
        let state = match (step, outcome, self.state(node.as_str())) {
            // The step ends only once the member has found a quorum.
            (Step::Start, StepOutcome::Done, state)
                if !self.has_existed() || state == MemberState::Starting =>
            {
                MemberState::Up
            }
            (Step::Start, StepOutcome::Failed | StepOutcome::Stopped, MemberState::Starting) => {
                MemberState::Unknown
            }
            (Step::Verify, StepOutcome::Failed | StepOutcome::Unchanged, MemberState::Unknown)
                if was_asked_in_vain(run, node) =>
            {
                MemberState::NoAnswer
            }
            _ => return,
        };
        self.set(ms, node.as_str(), state);
    }

    fn follow_drill(&mut self, ms: u64, run: &RunState, event: &Drilled) {
        match event {
            Drilled::Member { node, up, leader, term } => {
                let seen = run.drill.as_ref().and_then(|drill| drill.member(node));
                let state = match (up, leader) {
                    (false, _) if seen.is_some_and(|seen| seen.stopped.is_some()) => {
                        MemberState::Down
                    }
                    // On a busy computer, a member that runs can miss a poll.
                    (false, _) => MemberState::Unknown,
                    (true, None) => MemberState::Waiting,
                    (true, Some(_)) => MemberState::Up,
                };
                self.set(ms, node.as_str(), state);
                self.last_seen_mut(node.as_str()).leader =
                    leader.map(|leader| (leader, Some(*term)));
            }
            Drilled::Stopped { node } => self.set(ms, node.as_str(), MemberState::Down),
            Drilled::Starting { node } => self.set(ms, node.as_str(), MemberState::Starting),
            Drilled::Stopping { .. } | Drilled::Back { .. } => self.is_dirty = true,
            // A drill watches all members until it ends, but reports only changes.
            Drilled::Ended => self.by_name.values_mut().for_each(|last_seen| last_seen.ms = ms),
            _ => {}
        }
    }

    /// The database has reached its quota, which etcd's own alarm shows only after the next write.
    pub(super) fn set_full(&mut self) {
        self.refuses_writes = true;
        self.is_dirty = true;
    }

    pub(super) fn set_unformed(&mut self) {
        self.age = Age::Unformed;
        self.is_dirty = true;
    }

    pub(super) fn is_unformed(&self) -> bool {
        self.age == Age::Unformed
    }

    pub(super) fn is_undecided(&self) -> bool {
        self.age == Age::Undecided
    }

    fn has_existed(&self) -> bool {
        self.age == Age::Established
    }

    /// Records the ID and the leader that a member has reported to a survey.
    pub(super) fn set_leader(&mut self, node: &MemberName, id: MemberId, leader: Option<MemberId>) {
        let last_seen = self.last_seen_mut(node.as_str());
        last_seen.id = Some(id);
        last_seen.leader = leader.map(|id| (id, None));
    }

    /// Records the voters that a survey has found. Any other node that runs etcd is a learner, or
    /// not in the cluster.
    pub(super) fn set_voters(&mut self, ms: u64, run: &RunState, voters: &[Voter]) {
        if voters.is_empty() {
            return;
        }
        self.age = Age::Established;
        for node in &run.nodes {
            if voters.iter().all(|voter| voter.name != node.plan.name) {
                let runs = node.seen.as_ref().is_some_and(NodeSeen::runs);
                let state = if runs { MemberState::Learner } else { MemberState::NotStarted };
                self.set(ms, node.plan.name.as_str(), state);
            }
        }
        for Voter { name, status } in voters {
            let survey = run.node(name).and_then(|node| node.seen.as_ref());
            let state = match status {
                VoterStatus::Serving => MemberState::Up,
                VoterStatus::Waiting => MemberState::Waiting,
                VoterStatus::Starting | VoterStatus::Restarting => MemberState::Starting,
                VoterStatus::Down if survey.is_none_or(NodeSeen::runs) => MemberState::NoAnswer,
                VoterStatus::Down => MemberState::Down,
            };
            self.set(ms, name.as_str(), state);
        }
        self.membership = Membership::Voters(voters.iter().map(|v| v.name.to_string()).collect());
    }

    pub(super) fn set_status(&mut self, ms: u64, status: &Status) {
        let health = status.health();
        let was_healthy = self.all_are(MemberState::Up);
        for member in &status.members {
            let state = match &member.response {
                Ok(seen) => {
                    self.apply_report(ms, &member.name, seen);
                    continue;
                }
                Err(error) => match error.kind {
                    NoAnswerKind::NotListening => MemberState::Down,
                    NoAnswerKind::Stranger | NoAnswerKind::FormerCluster => MemberState::Outside,
                    _ if member.is_unknown() => MemberState::Unknown,
                    // If no member answers, the fault may be on this computer.
                    _ if health == Health::Unknown => MemberState::Unknown,
                    _ => MemberState::NoAnswer,
                },
            };
            self.set(ms, &member.name, state);
        }
        if !status.member_list().is_empty() {
            self.membership = Membership::Listed(status.member_list().to_vec());
        }
        // The cluster has recovered, so the broken paths that were measured earlier are outdated.
        if health == Health::Healthy && !was_healthy {
            self.broken_paths.clear();
        }
        self.age = Age::Established;
        self.refuses_writes = status.has_alarm();
        self.polled = Some(status.verdict());
    }

    fn apply_report(&mut self, ms: u64, name: &str, seen: &MemberSeen) {
        let state = match (seen.is_learner(), seen.reads) {
            (true, _) => MemberState::Learner,
            (_, true) => MemberState::Up,
            (_, false) => MemberState::Waiting,
        };
        self.set(ms, name, state);
        let last_seen = self.last_seen_mut(name);
        last_seen.id = Some(seen.id);
        last_seen.leader =
            seen.leader.map(|id| (id, Some(seen.term).filter(|term| *term != UNKNOWN_TERM)));
        if self.all_are(MemberState::Up) {
            self.age = Age::Established;
        }
    }

    fn set(&mut self, ms: u64, name: &str, state: MemberState) {
        self.polled = None;
        if state == MemberState::Up && self.is_unformed() {
            self.age = Age::Undecided;
        }

        let last_seen = self.last_seen_mut(name);
        let has_stopped = matches!(state, MemberState::Starting | MemberState::Down)
            && last_seen.state == MemberState::Up;
        last_seen.state = state;
        last_seen.ms = ms;
        // When the leader stops, forget all reports that name it as the leader of this term.
        // Otherwise, it would be shown as the leader again as soon as it is back up.
        if has_stopped
            && let Some((leader, term)) = last_seen.leader.take()
            && last_seen.id == Some(leader)
        {
            for other in self.by_name.values_mut() {
                other.leader.take_if(|named| *named == (leader, term));
            }
        }
    }

    fn last_seen_mut(&mut self, name: &str) -> &mut MemberObservation {
        self.is_dirty = true;
        self.by_name.entry(name.to_owned()).or_default()
    }

    /// Whether the state may have changed since the last call. Most records are only output.
    pub(super) fn take_dirty(&mut self) -> bool {
        std::mem::take(&mut self.is_dirty)
    }

    fn state(&self, name: &str) -> MemberState {
        self.by_name.get(name).map(|last_seen| last_seen.state).unwrap_or_default()
    }

    fn all_are(&self, state: MemberState) -> bool {
        self.by_name.values().all(|last_seen| last_seen.state == state)
    }

    /// The state at `now_ms`. Without a time, nothing expires.
    pub(super) fn state_at(&self, run: &RunState, now_ms: Option<u64>) -> ClusterState {
        let is_changing = run.went && run.ended.is_none();
        let is_watched = run.drill.as_ref().is_some_and(|drill| !drill.ended) && !run.over;
        let limit_ms = if is_changing { FRESH_DURING_CHANGE_MS } else { FRESH_MS };
        let is_fresh = |last_seen: &&MemberObservation| {
            // A member of a new cluster that is not up yet stays so until the run reports
            // otherwise: the run has locked the nodes, and reports every start.
            let is_settled =
                !run.over && !self.has_existed() && !matches!(last_seen.state, MemberState::Up);
            is_watched || is_settled || now_ms.is_none_or(|now| now <= last_seen.ms + limit_ms)
        };
        let fresh = |name: &str| self.by_name.get(name).filter(is_fresh);
        // A member that a drill stops does not count as up from the stop request until the drill
        // has seen it return.
        let drill = run.drill.as_ref().filter(|drill| is_watched && drill.trouble.is_none());
        let stopped = |name: &str| {
            let seen = drill?.stopped().find(|seen| seen.node.as_str() == name)?;
            Some(if seen.starting { MemberState::Starting } else { MemberState::Down })
        };
        let mut members = self.members(run);
        for member in members.iter_mut().filter(|member| member.state != MemberState::Outside) {
            member.state = match fresh(&member.name).map(|last_seen| last_seen.state) {
                Some(MemberState::Up) if !member.is_voter => MemberState::Learner,
                Some(MemberState::Up) => stopped(&member.name).unwrap_or(MemberState::Up),
                Some(MemberState::Waiting) => stopped(&member.name).unwrap_or(MemberState::Waiting),
                Some(MemberState::NotStarted) if member.is_voter && self.has_existed() => {
                    MemberState::Down
                }
                state => state.unwrap_or_default(),
            };
        }
        if is_watched {
            mark_election(&mut members);
        }
        let serves =
            |member: &Member| matches!(member.state, MemberState::Up | MemberState::Learner);
        let leader_of = |member: &Member| fresh(&member.name).filter(|_| serves(member))?.leader;
        let newest = members.iter().filter_map(leader_of).max_by_key(|(_, term)| *term);
        let leads = |member: &Member| serves(member) && member.id == newest.map(|(id, _)| id);
        let leader = newest.filter(|_| members.iter().any(leads));
        if leader.is_some() {
            for member in &mut members {
                let follows = (leader_of(member) == leader).then_some(Role::Follower);
                member.role = if leads(member) { Some(Role::Leader) } else { follows };
            }
        }
        let index = |name: &MemberName| {
            let is_known = |member: &Member| member.state != MemberState::Unknown;
            members.iter().position(|member| member.name == name.as_str() && is_known(member))
        };
        let paths = self.broken_paths.iter().filter_map(|(from, to)| index(from).zip(index(to)));
        let mut state = ClusterState {
            broken_paths: paths.collect(),
            term: leader.and_then(|(_, term)| term),
            seen_ms: self.by_name.values().map(|last_seen| last_seen.ms).max(),
            health: ClusterHealth::Unknown,
            members,
        };
        let polled = self.polled.filter(|_| self.by_name.values().any(|seen| is_fresh(&seen)));
        state.health = polled.unwrap_or_else(|| self.health(run, &state));
        state
    }

    /// The nodes and members, each with its place in the cluster but no state yet.
    fn members(&self, run: &RunState) -> Vec<Member> {
        let new = |name: String, id, is_voter, entry| Member {
            name,
            state: MemberState::Unknown,
            is_voter,
            role: None,
            id,
            entry,
        };
        let mut unmatched: Vec<_> = match &self.membership {
            Membership::Listed(list) => list.iter().collect(),
            Membership::File | Membership::Voters(_) => Vec::new(),
        };
        let mut members = Vec::new();
        for node in &run.nodes {
            let name = node.plan.name.to_string();
            let planned = (!node.is_outside()).then_some(node.plan.id);
            let id = self.by_name.get(&name).and_then(|last_seen| last_seen.id).or(planned);
            let member = match &self.membership {
                Membership::File => planned.map(|_| new(name.clone(), id, true, None)),
                Membership::Voters(voters) if voters.contains(&name) => {
                    Some(new(name.clone(), planned.or(id), true, None))
                }
                Membership::Voters(_) => planned.map(|_| new(name.clone(), planned, false, None)),
                Membership::Listed(_) => {
                    let is_there = |url: &String| Address::in_url(url) == Some(node.plan.address);
                    let by_id = unmatched.iter().position(|entry| Some(entry.id) == id);
                    let index = by_id.or_else(|| {
                        let mut entries = unmatched.iter();
                        entries.position(|e| e.name == name || e.peer_urls.iter().any(is_there))
                    });
                    let entry = index.map(|index| unmatched.remove(index));
                    entry.map(|e| new(name.clone(), Some(e.id), !e.learner, Some(e.clone())))
                }
            };
            let outside = || Member { state: MemberState::Outside, ..new(name, None, false, None) };
            members.push(member.unwrap_or_else(outside));
        }
        if let Membership::Voters(voters) = &self.membership {
            let is_node = |name: &&String| run.nodes.iter().any(|n| n.plan.name.as_str() == *name);
            let others = voters.iter().filter(|name| !is_node(name));
            members.extend(others.map(|name| new(name.clone(), name.parse().ok(), true, None)));
        }
        members.extend(unmatched.into_iter().map(|entry| {
            let name =
                if entry.name.is_empty() { entry.id.to_string() } else { entry.name.clone() };
            new(name, Some(entry.id), !entry.learner, Some(entry.clone()))
        }));
        members
    }

    fn health(&self, run: &RunState, state: &ClusterState) -> ClusterHealth {
        let all = |wanted: &[MemberState]| state.members.iter().all(|m| wanted.contains(&m.state));
        let unknown = state.count(MemberState::Unknown);
        let starting = state.count(MemberState::Starting);
        let waiting = state.count(MemberState::Waiting);
        let down = state.count(MemberState::Down);

        if self.is_unformed() {
            return if starting + waiting > 0 {
                ClusterHealth::Forming
            } else {
                ClusterHealth::NotStarted
            };
        }
        if all(&[MemberState::Unknown]) {
            return ClusterHealth::Unknown;
        }
        let is_new = !self.has_existed() && down == 0 && unknown == 0;
        if is_new && self.all_are(MemberState::NotStarted) {
            return ClusterHealth::NotStarted;
        }
        if is_new && !all(&[MemberState::Up]) && !self.refuses_writes {
            return ClusterHealth::Forming;
        }

        let mut answers = run.nodes.iter().filter_map(|node| node.member.as_ref());
        let has_stall = answers.any(|seen| Stall::of(seen).is_some());
        let tally = Tally {
            voters: state.voters().count(),
            up: state.count(MemberState::Up) + state.count(MemberState::Electing),
            waiting,
            down: down + starting + state.count(MemberState::NotStarted),
            unknown,
            has_fault: has_stall || !all(&[MemberState::Up, MemberState::Unknown]),
            is_simultaneous: false,
            refuses_writes: self.refuses_writes,
        };
        tally.health()
    }
}

pub(super) fn has_local_fault(run: &RunState) -> bool {
    let mut blockers = run.findings.iter().filter(|finding| finding.severity == Severity::Stop);
    blockers.any(|finding| has_tag(&finding.id, Tag::Local))
}

/// Whether verification got no answer from the member, although nothing kept it from asking.
fn was_asked_in_vain(run: &RunState, name: &MemberName) -> bool {
    !has_local_fault(run)
        && run
            .node(name)
            .is_some_and(|node| node.member.is_none() && matches!(node.link, Link::Up { .. }))
}

/// A drill cuts no connection. So unless a majority is known to be stopped, the members that have
/// no leader are electing one.
fn mark_election(members: &mut [Member]) {
    let voters = || members.iter().filter(|member| member.is_voter);
    let is_stopped =
        |member: &&Member| matches!(member.state, MemberState::Down | MemberState::Starting);
    if voters().count() - voters().filter(is_stopped).count() < quorum(voters().count()) {
        return;
    }
    for member in members.iter_mut().filter(|member| member.state == MemberState::Waiting) {
        member.state = MemberState::Electing;
    }
}

#[cfg(test)]
mod tests;
