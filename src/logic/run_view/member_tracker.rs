//! Remembers what each member was last seen doing, and derives the [`ClusterState`] from that.
//!
//! Surveys, the start, verification, drills and polls all end up here; the latest one counts.

use std::collections::BTreeMap;

use super::cluster::{ClusterHealth, ClusterState, Member, MemberState, Role};
use crate::{
    cluster::{Address, MemberId, MemberName, quorum},
    logic::{
        findings::{Key, Severity, Tag, has_tag},
        record::{
            Event, Intent, Observation, StepOutcome,
            change::{Voter, VoterStatus},
            drill::DrillEvent,
        },
        run_view::{
            RunView,
            node::{Link, NodeState},
        },
        script::{Step, Transition},
        status::{
            Health, MemberStatus, NoAnswerKind, Status,
            verdict::{self, Tally},
        },
        survey::{
            MemberAnswer,
            observation::{KnownMember, Leadership, NodeSeen},
        },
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

/// By member name.
type FreshObservations<'a> = BTreeMap<&'a str, &'a MemberObservation>;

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
    pub(super) fn apply(&mut self, ms: u64, run: &RunView, event: &Event) {
        match event {
            Event::Seen { what } => self.observe(ms, run, what),
            Event::MemberTransition { node, transition } => {
                let state = match transition {
                    Transition::Starting => MemberState::Starting,
                    Transition::Stopping => MemberState::Down,
                    Transition::Retired => MemberState::NotStarted,
                };
                self.set(ms, node.as_str(), state);
            }
            Event::NoCluster => {
                self.age = Age::Unformed;
                self.is_dirty = true;
            }
            // etcd's own alarm shows a database at its quota only after the next write.
            Event::Found { finding } if finding.diagnosis.is(Key::ALARM_NOSPACE) => {
                self.refuses_writes = true;
                self.is_dirty = true;
            }
            Event::StepUndone { node, step } if *step <= Step::Start && !self.has_existed() => {
                self.set(ms, node.as_str(), MemberState::NotStarted);
            }
            Event::StepEnded { node, step, outcome, .. } => {
                if *step == Step::Start {
                    self.forget_other_cluster(run, node);
                }
                self.end_step(ms, run, node, *step, *outcome);
            }
            Event::Drill { what } => self.follow_drill(ms, run, what),
            _ => {}
        }
    }

    fn observe(&mut self, ms: u64, run: &RunView, observation: &Observation) {
        match observation {
            Observation::Node(seen) => {
                let intent = run.started.as_ref().map(|run| run.intent);
                let is_check = matches!(intent, Some(Intent::Check | Intent::Members));
                if is_check && !seen.is_fresh() && !self.is_unformed() {
                    self.age = Age::Established;
                }
                self.apply_survey(ms, seen);
                if let Some(leadership) = seen.leadership {
                    self.set_leader(&seen.node, leadership);
                }
            }
            Observation::Voters { voters } => self.set_voters(ms, run, voters),
            Observation::Member(seen) => self.observe_member(ms, run, seen),
            Observation::Quorum { node, answers, decided } => {
                self.forget_other_cluster(run, node);
                let state = match (answers, decided, self.state(node.as_str())) {
                    (true, true, _) => MemberState::Up,
                    (true, false, _) => MemberState::Waiting,
                    (.., state @ (MemberState::Starting | MemberState::NotStarted)) => state,
                    _ => MemberState::Down,
                };
                self.set(ms, node.as_str(), state);
            }
            Observation::Elected { node, id, leader, term } => {
                let last_seen = self.last_seen_mut(node.as_str());
                last_seen.id = Some(*id);
                last_seen.leader = Some((*leader, Some(*term)));
            }
            Observation::Path(path) => {
                let ends = (path.from.clone(), path.to.clone());
                self.broken_paths.retain(|broken| *broken != ends);
                if path.fault.is_some() {
                    self.broken_paths.push(ends);
                }
            }
            Observation::Existing { .. } => self.age = Age::Established,
            _ => {}
        }
    }

    /// Before a member's first start, a survey can have met the package's etcd, which leads a
    /// cluster of its own.
    fn forget_other_cluster(&mut self, run: &RunView, node: &MemberName) {
        let planned = run.node(node).map(|node| node.plan.id);
        if !self.has_existed()
            && let Some(last_seen) = self.by_name.get_mut(node.as_str())
            && last_seen.id != planned
        {
            (last_seen.id, last_seen.leader) = (None, None);
        }
    }

    fn observe_member(&mut self, ms: u64, run: &RunView, seen: &MemberAnswer) {
        self.apply_report(ms, seen.node.as_str(), seen);

        let answers: Vec<_> = run.nodes.iter().filter_map(|node| node.member.as_ref()).collect();
        self.refuses_writes = verdict::refuses_writes(&answers);

        let is_first = !matches!(self.membership, Membership::Listed(_));
        if !seen.members.is_empty() && (seen.serves_reads || is_first) {
            self.membership = Membership::Listed(seen.members.clone());
        }
    }

    /// A survey shows only whether the process runs. It cannot tell a member that serves from one
    /// that is cut off or keeps failing to start, so it never marks a member as up.
    fn apply_survey(&mut self, ms: u64, seen: &NodeSeen) {
        let state = match (seen.is_running, self.state(seen.node.as_str())) {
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
        run: &RunView,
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

    fn follow_drill(&mut self, ms: u64, run: &RunView, event: &DrillEvent) {
        match event {
            DrillEvent::Member { node, up, leader, term } => {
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
            DrillEvent::Stopped { node } => self.set(ms, node.as_str(), MemberState::Down),
            DrillEvent::Starting { node } => self.set(ms, node.as_str(), MemberState::Starting),
            DrillEvent::Stopping { .. } | DrillEvent::Back { .. } => self.is_dirty = true,
            // A drill watches all members until it ends, but reports only changes.
            DrillEvent::Ended => self.by_name.values_mut().for_each(|last_seen| last_seen.ms = ms),
            _ => {}
        }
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
    fn set_leader(&mut self, node: &MemberName, leadership: Leadership) {
        let last_seen = self.last_seen_mut(node.as_str());
        last_seen.id = Some(leadership.id);
        last_seen.leader = leadership.leader.map(|id| (id, None));
        self.refuses_writes = leadership.has_alarm.unwrap_or(self.refuses_writes);
    }

    /// Records the voters that a survey has found. Any other node that runs etcd is a learner, or
    /// not in the cluster.
    fn set_voters(&mut self, ms: u64, run: &RunView, voters: &[Voter]) {
        if voters.is_empty() {
            return;
        }
        self.age = Age::Established;

        for node in &run.nodes {
            if voters.iter().all(|voter| voter.name != node.plan.name) {
                let runs = node.seen.as_ref().is_some_and(|seen| seen.is_running);
                let state = if runs { MemberState::Learner } else { MemberState::NotStarted };
                self.set(ms, node.plan.name.as_str(), state);
            }
        }

        // If no member answers, a lost connection may be the fault of this computer's network.
        let has_answer =
            voters.iter().any(|v| matches!(v.status, VoterStatus::Serving | VoterStatus::Waiting));
        for Voter { name, status } in voters {
            let is_lost = run.node(name).is_some_and(|node| matches!(node.link, Link::Lost(_)));
            let survey = run.node(name).and_then(|node| node.seen.as_ref());
            let state = match status {
                VoterStatus::Serving => MemberState::Up,
                VoterStatus::Waiting => MemberState::Waiting,
                VoterStatus::Starting | VoterStatus::Restarting => MemberState::Starting,
                VoterStatus::Down if is_lost && !has_answer => MemberState::Unknown,
                VoterStatus::Down if survey.is_none_or(|seen| seen.is_running) => {
                    MemberState::NoAnswer
                }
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
            match &member.response {
                Ok(seen) => self.apply_report(ms, &member.name, seen),
                Err(error) => {
                    self.set(ms, &member.name, state_without_answer(member, error.kind, health));
                }
            }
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

    /// Keeps a survey current. A poll asks at the addresses and with the certificates of the plan, so
    /// its failure does not prove that a member is down. Such a member's state expires instead.
    pub(super) fn refresh(&mut self, ms: u64, status: &Status) {
        for member in &status.members {
            match &member.response {
                Ok(seen) => {
                    // A survey names a member that is not in the cluster file by its ID.
                    let id = seen.id.to_string();
                    let name = if self.by_name.contains_key(&id) { &id } else { &member.name };
                    self.apply_report(ms, name, seen);
                    self.refuses_writes = status.has_alarm();
                }
                Err(_) => match self.state(&member.name) {
                    MemberState::Up | MemberState::Unknown => {}
                    state => self.set(ms, &member.name, state),
                },
            }
        }
    }

    fn apply_report(&mut self, ms: u64, name: &str, seen: &MemberAnswer) {
        let state = match (seen.is_learner(), seen.serves_reads) {
            (true, _) => MemberState::Learner,
            (_, true) => MemberState::Up,
            (_, false) => MemberState::Waiting,
        };

        self.set(ms, name, state);
        let last_seen = self.last_seen_mut(name);
        last_seen.id = Some(seen.id);
        last_seen.leader = seen.leader.map(|id| (id, seen.term));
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
            for observation in self.by_name.values_mut() {
                observation.leader.take_if(|named| *named == (leader, term));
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
        self.by_name.get(name).map_or_default(|last_seen| last_seen.state)
    }

    fn all_are(&self, state: MemberState) -> bool {
        self.by_name.values().all(|last_seen| last_seen.state == state)
    }

    /// The state at `now_ms`. Without a time, nothing expires.
    pub(super) fn state_at(&self, run: &RunView, now_ms: Option<u64>) -> ClusterState {
        let fresh = self.fresh_observations(run, now_ms);

        let mut members = self.members(run);
        for member in members.iter_mut().filter(|member| member.state != MemberState::Outside) {
            if let Some(last_seen) = fresh.get(member.name.as_str()) {
                member.state = self.current_state(run, member, last_seen.state);
            }
        }
        if is_watched_by_drill(run) {
            mark_election(run, &mut members);
        }
        let term = assign_roles(&mut members, &fresh);

        let mut state = ClusterState {
            broken_paths: self.broken_paths_between(run, &members),
            term,
            seen_ms: self.by_name.values().map(|last_seen| last_seen.ms).max(),
            health: ClusterHealth::Unknown,
            members,
        };
        state.health = match self.polled {
            Some(polled) if !fresh.is_empty() => polled,
            _ => self.health(run, &state),
        };
        state
    }

    /// The observations that have not expired at `now_ms`.
    fn fresh_observations(&self, run: &RunView, now_ms: Option<u64>) -> FreshObservations<'_> {
        let is_changing = run.is_confirmed() && run.ended.is_none();
        let limit_ms = if is_changing { FRESH_DURING_CHANGE_MS } else { FRESH_MS };
        let is_watched = is_watched_by_drill(run) || is_started_by_hand(run);

        let fresh = self.by_name.iter().filter(|(_, last_seen)| {
            // A member of a new cluster that is not up yet stays so until the run reports
            // otherwise: the run has locked the nodes, and reports every start.
            let is_settled =
                !run.is_over && !self.has_existed() && last_seen.state != MemberState::Up;
            is_watched || is_settled || now_ms.is_none_or(|now| now <= last_seen.ms + limit_ms)
        });
        fresh.map(|(name, last_seen)| (name.as_str(), last_seen)).collect()
    }

    /// The state to show for a member that was last seen in the state `seen`.
    fn current_state(&self, run: &RunView, member: &Member, seen: MemberState) -> MemberState {
        match seen {
            MemberState::Up if !member.is_voter => MemberState::Learner,
            MemberState::Up | MemberState::Waiting => {
                stopped_by_drill(run, &member.name).unwrap_or(seen)
            }
            MemberState::NotStarted if member.is_voter && self.has_existed() => MemberState::Down,
            _ => seen,
        }
    }

    /// The broken paths as indices into `members`, without those of members in an unknown state, or
    /// of machines that have yet to join.
    fn broken_paths_between(&self, run: &RunView, members: &[Member]) -> Vec<(usize, usize)> {
        let index = |name: &MemberName| {
            let is_known =
                |member: &Member| member.state != MemberState::Unknown && !run.is_joining(member);
            members.iter().position(|member| member.name == name.as_str() && is_known(member))
        };
        self.broken_paths.iter().filter_map(|(from, to)| Some((index(from)?, index(to)?))).collect()
    }

    /// The nodes and members, each with its place in the cluster but no state yet.
    fn members(&self, run: &RunView) -> Vec<Member> {
        match &self.membership {
            Membership::File => self.members_in_file(run),
            Membership::Voters(voters) => self.surveyed_members(run, voters),
            Membership::Listed(list) => self.listed_members(run, list),
        }
    }

    fn members_in_file(&self, run: &RunView) -> Vec<Member> {
        let members = run.nodes.iter().map(|node| {
            if node.is_outside() {
                outside(node)
            } else {
                voter(node.plan.name.to_string(), self.id_of(node))
            }
        });
        members.collect()
    }

    fn surveyed_members(&self, run: &RunView, voters: &[String]) -> Vec<Member> {
        let mut members = Vec::new();
        for node in &run.nodes {
            let name = node.plan.name.to_string();
            let member = match (voters.contains(&name), node.is_outside()) {
                (true, true) => voter(name, self.id_of(node)),
                (false, true) => outside(node),
                (is_voter, false) => Member { is_voter, ..voter(name, Some(node.plan.id)) },
            };
            members.push(member);
        }

        for name in voters {
            if run.nodes.iter().all(|node| node.plan.name.as_str() != name) {
                members.push(voter(name.clone(), name.parse().ok()));
            }
        }
        members
    }

    fn listed_members(&self, run: &RunView, list: &[KnownMember]) -> Vec<Member> {
        let mut unmatched: Vec<_> = list.iter().collect();
        let mut members = Vec::new();
        for node in &run.nodes {
            let member = match self.position_of(node, &unmatched) {
                Some(index) => listed(node.plan.name.to_string(), unmatched.remove(index)),
                None => outside(node),
            };
            members.push(member);
        }

        for entry in unmatched {
            let name =
                if entry.name.is_empty() { entry.id.to_string() } else { entry.name.clone() };
            members.push(listed(name, entry));
        }
        members
    }

    /// Finds a node among `entries` by its member ID, or else by its name or address.
    fn position_of(&self, node: &NodeState, entries: &[&KnownMember]) -> Option<usize> {
        let id = self.id_of(node);
        let is_at_node = |url: &String| Address::in_url(url) == Some(node.plan.address);

        let by_id = entries.iter().position(|entry| Some(entry.id) == id);
        by_id.or_else(|| {
            entries.iter().position(|entry| {
                entry.name == node.plan.name.as_str() || entry.peer_urls.iter().any(is_at_node)
            })
        })
    }

    /// The member ID that a node has reported, or else its planned one.
    fn id_of(&self, node: &NodeState) -> Option<MemberId> {
        let reported = self.by_name.get(node.plan.name.as_str()).and_then(|last_seen| last_seen.id);
        let planned = (!node.is_outside()).then_some(node.plan.id);
        reported.or(planned)
    }

    fn health(&self, run: &RunView, state: &ClusterState) -> ClusterHealth {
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
        let has_stall = answers.any(|seen| seen.stall.is_some());
        // A node that a waiting plan would add is not missing yet. Only the cluster's own list tells
        // such a node from a member that has lost its data.
        let is_plan = !run.is_confirmed()
            && !matches!(self.membership, Membership::File)
            && run.started.as_ref().is_some_and(|started| started.intent == Intent::Up);
        let is_faulty = |member: &Member| match member.state {
            MemberState::Up | MemberState::Unknown => false,
            _ if run.is_joining(member) => false,
            MemberState::Outside | MemberState::NotStarted => member.is_voter || !is_plan,
            _ => true,
        };
        let tally = Tally {
            voters: state.voters().count(),
            up: state.count(MemberState::Up) + state.count(MemberState::Electing),
            waiting,
            down: down + starting + state.count(MemberState::NotStarted),
            unknown,
            has_fault: has_stall || state.members.iter().any(is_faulty),
            is_simultaneous: false,
            refuses_writes: self.refuses_writes,
        };
        tally.health()
    }
}

fn voter(name: String, id: Option<MemberId>) -> Member {
    Member { name, state: MemberState::Unknown, is_voter: true, role: None, id, entry: None }
}

fn listed(name: String, entry: &KnownMember) -> Member {
    Member { is_voter: !entry.learner, entry: Some(entry.clone()), ..voter(name, Some(entry.id)) }
}

fn outside(node: &NodeState) -> Member {
    let name = node.plan.name.to_string();
    Member { state: MemberState::Outside, is_voter: false, ..voter(name, None) }
}

/// The state of a member that has failed to answer a poll, which found the cluster's `health`.
fn state_without_answer(member: &MemberStatus, kind: NoAnswerKind, health: Health) -> MemberState {
    match kind {
        _ if member.is_joining => MemberState::NotStarted,
        NoAnswerKind::NotListening => MemberState::Down,
        NoAnswerKind::Stranger | NoAnswerKind::FormerCluster => MemberState::Outside,
        _ if member.is_unknown() => MemberState::Unknown,
        // If no member answers, the fault may be on this computer.
        _ if health == Health::Unknown => MemberState::Unknown,
        _ => MemberState::NoAnswer,
    }
}

fn is_watched_by_drill(run: &RunView) -> bool {
    run.drill.as_ref().is_some_and(|drill| !drill.ended) && !run.is_over
}

/// Until the user has started all members, the run watches them, but reports only changes.
fn is_started_by_hand(run: &RunView) -> bool {
    run.is_followed
        && run.ended.is_none()
        && run.nodes.iter().any(|node| node.has_answered)
        && run.nodes.iter().any(|node| !node.is_past(Step::Start))
}

/// A member that a drill stops does not count as up from the stop request until the drill has seen
/// it return.
fn stopped_by_drill(run: &RunView, name: &str) -> Option<MemberState> {
    let drill = run.drill.as_ref()?;
    if !is_watched_by_drill(run) || drill.trouble.is_some() {
        return None;
    }

    let seen = drill.stopped().find(|seen| seen.node.as_str() == name)?;
    Some(if seen.starting { MemberState::Starting } else { MemberState::Down })
}

/// Marks the leader of the newest term and its followers, if that leader serves. Returns its term.
fn assign_roles(members: &mut [Member], fresh: &FreshObservations<'_>) -> Option<u64> {
    let serves = |member: &Member| matches!(member.state, MemberState::Up | MemberState::Learner);
    let leader_of = |member: &Member| {
        if serves(member) { fresh.get(member.name.as_str())?.leader } else { None }
    };

    let (leader, term) = members.iter().filter_map(leader_of).max_by_key(|(_, term)| *term)?;
    let leads = |member: &Member| serves(member) && member.id == Some(leader);
    if !members.iter().any(leads) {
        return None;
    }

    for member in members {
        if leads(member) {
            member.role = Some(Role::Leader);
        } else if [Some((leader, term)), Some((leader, None))].contains(&leader_of(member)) {
            member.role = Some(Role::Follower);
        }
    }
    term
}

pub(super) fn has_local_fault(run: &RunView) -> bool {
    let mut blockers = run.findings.iter().filter(|finding| finding.severity == Severity::Blocker);
    blockers.any(|finding| has_tag(&finding.id, Tag::Local))
}

/// Whether verification got no answer from the member, although nothing kept it from asking.
fn was_asked_in_vain(run: &RunView, name: &MemberName) -> bool {
    !has_local_fault(run)
        && run
            .node(name)
            .is_some_and(|node| node.member.is_none() && matches!(node.link, Link::Up { .. }))
}

/// Unless a drill has stopped a majority, the members that have no leader are electing one, except
/// for those that it has cut off.
fn mark_election(run: &RunView, members: &mut [Member]) {
    let voters = || members.iter().filter(|member| member.is_voter);
    let is_stopped =
        |member: &&Member| matches!(member.state, MemberState::Down | MemberState::Starting);
    if voters().count() - voters().filter(is_stopped).count() < quorum(voters().count()) {
        return;
    }
    let split = run.drill.as_ref().and_then(|drill| drill.split.as_ref());
    for member in members.iter_mut().filter(|member| member.state == MemberState::Waiting) {
        if !split.is_some_and(|split| split.cuts_off(&member.name)) {
            member.state = MemberState::Electing;
        }
    }
}

#[cfg(test)]
mod tests;
