//! Interprets a poll: whether clients can write, and how many more members can fail.

mod joining;
mod links;
pub mod monitoring;
mod no_answer;
mod obstacle;
mod reach;
mod revisions;
mod strangers;
pub mod verdict;

use std::collections::BTreeSet;

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use self::verdict::{ClusterHealth, Tally};
pub use self::{
    joining::is_new,
    links::Link,
    no_answer::{DownCause, NoAnswer, NoAnswerKind},
    obstacle::Obstacle,
    reach::Reach,
};

use crate::{
    base::words::{all, capitalize, list, number},
    cluster::{Address, MemberId, fault_tolerance, quorum},
    logic::{
        findings::Diagnosis,
        steps::verify::{
            measurement::{is_at_quota, nearly_full, nearly_full_finding, unstarted_learner},
            stall,
        },
        survey::{MemberAnswer, member_answer::Stall, observation::KnownMember},
    },
};

/// A read that takes longer is slow. This is half of etcd's default election timeout.
const SLOW_READ_US: u64 = 500_000;

/// The result of polling all members once.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Status {
    /// Members in cluster file order, followed by any that are only in etcd's member list.
    pub members: Vec<MemberStatus>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MemberStatus {
    pub name: String,
    pub address: Address,
    pub response: Result<MemberAnswer, NoAnswer>,
    /// The maximum database size, if known.
    pub quota_bytes: Option<u64>,
    /// The diagnosis, if the member is down.
    pub cause: Option<DownCause>,
    #[serde(default)]
    pub reach: Reach,
    /// The machine is being added, and has no vote yet. The cluster's health does not depend on it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_joining: bool,
}

/// A [`ClusterHealth`] as exit codes, JSON and metrics have it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Health {
    /// All members are up.
    Healthy,
    /// Clients can write, but not through every member.
    Degraded,
    /// Clients cannot write.
    NoWrites,
    /// No member could be queried.
    Unknown,
}

impl Health {
    /// A stable identifier for machine-readable output.
    pub fn id(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Degraded => "degraded",
            Self::NoWrites => "no-writes",
            Self::Unknown => "unknown",
        }
    }
}

impl MemberStatus {
    /// Whether the member served a linearizable read.
    pub fn is_up(&self) -> bool {
        self.response.as_ref().is_ok_and(|seen| seen.serves_reads)
    }

    /// Why the member does not count as up, as a lower-case clause.
    pub fn problem(&self) -> Option<String> {
        match &self.response {
            Err(why) => Some(why.to_string()),
            Ok(_) if self.is_learner() => Some("it is a learner, and has no vote yet".to_owned()),
            Ok(seen) => (!seen.serves_reads).then(|| "it answers, but has no quorum".to_owned()),
        }
    }

    /// Learners refuse linearizable reads by design.
    pub fn is_learner(&self) -> bool {
        self.response.as_ref().is_ok_and(MemberAnswer::is_learner)
    }

    /// Whether the member answers, but its status is available only over SSH, or with a password.
    pub fn needs_login(&self) -> bool {
        self.fails_with(NoAnswerKind::NeedsLogin) || self.fails_with(NoAnswerKind::NeedsPassword)
    }

    /// Whether the poll does not show if the member is up.
    pub fn is_unknown(&self) -> bool {
        self.needs_login()
            || self.fails_with(NoAnswerKind::OutOfReach)
            || self.fails_with(NoAnswerKind::NoRoute)
            || self.fails_with(NoAnswerKind::NoMetrics)
            || self.fails_with(NoAnswerKind::LocalCertificate)
    }

    /// Whether the member's node shows that it serves no client.
    fn is_down(&self) -> bool {
        self.fails_with(NoAnswerKind::NotListening)
            || self.fails_with(NoAnswerKind::Hung)
            || self.fails_with(NoAnswerKind::BrokenTls)
            || self.has_expired()
    }

    /// Whether the member's certificate has expired. etcd may still be running.
    fn has_expired(&self) -> bool {
        self.fails_with(NoAnswerKind::Expired)
    }

    pub fn fails_with(&self, kind: NoAnswerKind) -> bool {
        self.response.as_ref().is_err_and(|error| error.kind == kind)
    }

    /// Whether nothing changed that a page shows as a fault. Times and sizes differ in every poll.
    fn has_same_state(&self, other: &Self) -> bool {
        let has_same_response = match (&self.response, &other.response) {
            (Ok(ours), Ok(theirs)) => {
                ours.serves_reads == theirs.serves_reads
                    && ours.leader == theirs.leader
                    && ours.errors == theirs.errors
                    && ours.stall == theirs.stall
                    && ours.is_denied() == theirs.is_denied()
                    && ours.lacks_gateway == theirs.lacks_gateway
                    && ours.has_other_ca == theirs.has_other_ca
                    && ours.members == theirs.members
                    && ours.missing_revisions.is_some() == theirs.missing_revisions.is_some()
            }
            (Err(ours), Err(theirs)) => ours == theirs,
            _ => false,
        };
        let has_same_cause = match (&self.cause, &other.cause) {
            (Some(ours), Some(theirs)) => {
                ours.message == theirs.message && ours.can_start == theirs.can_start
            }
            (None, None) => true,
            _ => false,
        };
        has_same_response && has_same_cause && self.is_joining == other.is_joining
    }

    pub fn stall(&self) -> Option<Stall> {
        self.response.as_ref().ok()?.stall
    }

    /// The revision of a member that has answered.
    pub fn revision(&self) -> Option<u64> {
        self.response.as_ref().ok()?.revision
    }

    /// How long the linearizable read took, if it was measured.
    pub fn read_us(&self) -> Option<u64> {
        self.response.as_ref().ok()?.read_us
    }
}

/// The state of a healthy cluster, and what it means.
pub fn healthy_sentences(voters: usize) -> [String; 2] {
    let is = if voters == 1 { "is" } else { "are" };
    let tolerance = match fault_tolerance(voters) {
        0 => "None may fail.".to_owned(),
        spare => format!("You can lose {}.", number(spare)),
    };
    [format!("{} {is} up.", capitalize(&all(voters, "member"))), tolerance]
}

impl Status {
    /// The member list: from a consistent read, or the longest that any member knows.
    pub(crate) fn member_list(&self) -> &[KnownMember] {
        let seen = self.members.iter().filter_map(|member| member.response.as_ref().ok());
        let newest = seen.max_by_key(|seen| (seen.serves_reads, seen.members.len()));
        newest.map_or_default(|seen| seen.members.as_slice())
    }

    /// For each member that is not up and has no cause yet, uses the finding about its slow machine
    /// as the cause. A member that is cut off would not serve on a fast machine either.
    pub(crate) fn add_slow_machines(&mut self, findings: &[Diagnosis]) {
        let is_unexplained = |member: &&mut MemberStatus| {
            !member.is_up()
                && member.cause.is_none()
                && !member.response.as_ref().is_ok_and(links::is_cut_off)
        };
        for member in self.members.iter_mut().filter(is_unexplained) {
            let finding = findings.iter().find(|finding| {
                finding.node.as_ref().is_some_and(|node| node.as_str() == member.name)
            });
            if let Some(finding) = finding {
                member.cause = Some(DownCause { message: finding.short(), ..DownCause::default() });
            }
        }
    }

    /// Shows an expired certificate only as a failed TLS handshake, for an exercise in which the
    /// user has to find the cause.
    pub(crate) fn conceal_expiry(&mut self) {
        for member in self.members.iter_mut().filter(|member| member.has_expired()) {
            member.response = Err(NoAnswer::new(NoAnswerKind::Other, "the TLS handshake fails"));
        }
    }

    /// Whether this poll shows what `earlier` showed.
    pub fn has_same_state(&self, earlier: &Self) -> bool {
        self.members.len() == earlier.members.len()
            && self.cut_links() == earlier.cut_links()
            && self.members.iter().zip(&earlier.members).all(|(now, then)| now.has_same_state(then))
    }

    /// The highest share of its quota that a database uses, in percent, if it is nearly full.
    pub fn nearly_full(&self) -> Option<u64> {
        let usage = self.members.iter().filter_map(|member| {
            nearly_full(member.response.as_ref().ok()?.db_bytes, member.quota_bytes)
        });
        if self.is_full() { None } else { usage.max() }
    }

    /// The number of voting members. Falls back to the cluster file if no member responded.
    fn voters(&self) -> usize {
        match self.member_list().iter().filter(|entry| !entry.learner).count() {
            0 => self.members.len(),
            voters => voters,
        }
    }

    /// Counts the responding voters that match a predicate.
    fn count_voters(&self, predicate: impl Fn(&MemberStatus) -> bool) -> usize {
        let learners = self.member_list().iter().filter(|entry| entry.learner);
        let learners: BTreeSet<MemberId> = learners.map(|entry| entry.id).collect();
        let is_voter = |seen: &MemberAnswer| !learners.contains(&seen.id);
        let voters =
            self.members.iter().filter(|member| member.response.as_ref().is_ok_and(is_voter));
        voters.filter(|member| predicate(member)).count()
    }

    pub(crate) fn answers(&self) -> impl Iterator<Item = &MemberAnswer> {
        self.members.iter().filter_map(|member| member.response.as_ref().ok())
    }

    /// The answers of the members that are up.
    fn serving(&self) -> impl Iterator<Item = &MemberAnswer> {
        self.answers().filter(|seen| seen.serves_reads)
    }

    /// Whether an alarm, a full database or a stall blocks writes, even with a quorum.
    pub fn has_alarm(&self) -> bool {
        self.is_full() || verdict::refuses_writes(&self.answers().collect::<Vec<_>>())
    }

    /// Whether a member that may be running was slow to answer, or did not.
    pub fn is_slow(&self) -> bool {
        self.members.iter().any(|member| match &member.response {
            Ok(seen) if !seen.serves_reads => !seen.is_learner(),
            Ok(seen) => seen.stall.is_some() || seen.read_us > Some(SLOW_READ_US),
            Err(error) => error.kind == NoAnswerKind::TimedOut && self.health() != Health::Unknown,
        })
    }

    /// The problems that the members' answers show, and that have a remedy.
    pub fn findings(&self) -> Vec<Diagnosis> {
        let has_node = |entry: &KnownMember| {
            let mut addresses = entry.peer_urls.iter().filter_map(|url| Address::in_url(url));
            addresses.any(|address| self.members.iter().any(|member| member.address == address))
        };
        let unstarted = self.member_list().iter();
        let unstarted = unstarted.filter(|m| m.learner && m.name.is_empty() && !has_node(m));
        let learners = unstarted.map(unstarted_learner);

        let stall = stall::finding(&self.answers().collect::<Vec<_>>());
        let space = self.nearly_full().map(nearly_full_finding);
        let faults = [stall, self.revision_finding(), self.link_finding(), space];
        faults.into_iter().flatten().chain(learners).chain(self.former_cluster()).collect()
    }

    /// The members that have answered only to the certificates on their nodes.
    pub fn with_other_ca(&self) -> Vec<&str> {
        let has_other_ca = |seen: &MemberAnswer| seen.has_other_ca;
        let members = self.members.iter().filter(|m| m.response.as_ref().is_ok_and(has_other_ca));
        members.map(|member| member.name.as_str()).collect()
    }

    /// Whether the database has reached its quota.
    pub fn is_full(&self) -> bool {
        self.members.iter().any(|member| {
            let answer = member.response.as_ref();
            answer
                .is_ok_and(|seen| seen.is_full() || is_at_quota(seen.db_bytes, member.quota_bytes))
        })
    }

    /// All certificates have expired: no client can connect, even if the members are up.
    pub fn has_expired(&self) -> bool {
        self.members.iter().all(MemberStatus::has_expired)
    }

    /// No member completes a TLS handshake, so no client can connect.
    fn has_broken_tls(&self) -> bool {
        self.members.iter().all(|member| member.fails_with(NoAnswerKind::BrokenTls))
    }

    /// etcd refused a read because the certificate's user lacks the permission.
    pub fn has_authentication(&self) -> bool {
        self.answers().any(MemberAnswer::is_denied)
    }

    pub fn verdict(&self) -> ClusterHealth {
        let serves = |member: &MemberStatus| member.is_up() && member.stall().is_none();
        let tally = Tally {
            voters: self.voters(),
            up: self.count_voters(MemberStatus::is_up),
            waiting: self.count_voters(|member| !member.is_up()),
            down: self.members.iter().filter(|member| member.is_down()).count(),
            unknown: self.members.iter().filter(|member| member.is_unknown()).count(),
            has_fault: !self.established().all(serves),
            is_simultaneous: true,
            refuses_writes: self.has_alarm() || self.has_expired() || self.has_broken_tls(),
        };
        tally.health()
    }

    pub fn health(&self) -> Health {
        match self.verdict() {
            ClusterHealth::Healthy => Health::Healthy,
            ClusterHealth::Degraded => Health::Degraded,
            ClusterHealth::NoQuorum | ClusterHealth::NoWrites => Health::NoWrites,
            ClusterHealth::Unknown | ClusterHealth::NotStarted | ClusterHealth::Forming => {
                Health::Unknown
            }
        }
    }

    /// Summarizes the cluster's health in a sentence or two.
    pub fn headline(&self) -> String {
        self.sentences().join(" ").trim_end().to_owned()
    }

    /// The cluster's state, and what it means for clients unless that goes without saying.
    pub fn sentences(&self) -> [String; 2] {
        self.describe("cannot reach the others")
    }

    /// Like [`Self::sentences`], without naming the cause, for an exercise in which the user has to
    /// find it.
    pub fn symptoms(&self) -> [String; 2] {
        self.describe("cannot serve clients")
    }

    /// `if_isolated` follows the names of members that respond, but have no quorum.
    fn describe(&self, if_isolated: &str) -> [String; 2] {
        match self.health() {
            Health::Healthy => {
                let [all_up, tolerance] = healthy_sentences(self.voters());
                let event = format!("{all_up}{}", self.describe_joining());
                self.describe_links(&all_up).unwrap_or([event, tolerance])
            }
            Health::Degraded if self.members.iter().any(|member| member.stall().is_some()) => {
                let stalled = self.members.iter().filter(|member| member.stall().is_some());
                let names: Vec<_> = stalled.map(|member| &member.name).collect();
                let event = format!("Writes through {} time out.", list(&names));
                [event, "They still work through another member.".to_owned()]
            }
            Health::Degraded => [
                self.describe_unavailable(if_isolated),
                format!("Writes still work{}.", self.describe_tolerance()),
            ],
            Health::NoWrites => [self.why_no_writes(), String::new()],
            Health::Unknown => {
                self.obstacle().unwrap_or(Obstacle::Node).sentences().map(String::from)
            }
        }
    }

    /// A clause about how many more members can fail; empty if that is unknown.
    fn describe_tolerance(&self) -> String {
        if self.has_unseen_voters() {
            return String::new();
        }
        match self.spare_voters() {
            0 => ", but no other member may fail".to_owned(),
            1 => "; you can lose one more member".to_owned(),
            spare => format!("; you can lose {} more members", number(spare)),
        }
    }

    /// A sentence that names the members that are not up.
    fn describe_unavailable(&self, if_isolated: &str) -> String {
        let unavailable = self.established().filter(|member| !member.is_up());
        // A member and its successor can have the same name.
        let unavailable: Vec<_> = unavailable.unique_by(|member| member.name.clone()).collect();
        let names: Vec<_> = unavailable.iter().map(|member| member.name.as_str()).collect();
        let predicate = describe_fault(&unavailable, if_isolated);
        let expired = unavailable.iter().all(|member| member.has_expired());

        match names.as_slice() {
            [] => "Not all members could be asked.".to_owned(),
            [one] if expired => format!("{one}'s certificate has expired."),
            [one] => format!("{one} {predicate}."),
            [first @ .., last] if expired => {
                format!("The certificates of {} and {last} have expired.", first.join(", "))
            }
            [first @ .., last] => format!("{} and {last} {predicate}.", first.join(", ")),
        }
    }

    fn why_no_writes(&self) -> String {
        if self.is_full() {
            return "No writes: the database is full.".to_owned();
        }
        if self.answers().any(MemberAnswer::is_corrupt) {
            return "No writes: the members' data differs.".to_owned();
        }
        if stall::blocks_all_writes(self.answers()) {
            let is_behind =
                self.members.iter().any(|m| m.stall() == Some(Stall::LogBehindDatabase));
            return if is_behind {
                "No writes: the members' Raft log is behind their database.".to_owned()
            } else {
                "No writes: they time out, although reads work.".to_owned()
            };
        }
        if self.has_expired() {
            return "No client can connect: the members' certificates have expired.".to_owned();
        }
        if self.has_broken_tls() {
            return "No client can connect: the members cannot load their certificates or keys."
                .to_owned();
        }
        self.why_no_quorum()
    }

    fn why_no_quorum(&self) -> String {
        let voters = self.voters();
        let responding = self.count_voters(|_| true);
        let needed = quorum(voters);
        if responding >= needed {
            return "No writes: the members have no leader. They may not reach each other."
                .to_owned();
        }
        if voters == 1 {
            return "No writes: the only member is down.".to_owned();
        }

        let (only, are) = match responding {
            0 => ("none".to_owned(), "is"),
            1 => ("only one".to_owned(), "is"),
            _ => (format!("only {}", number(responding)), "are"),
        };
        format!(
            "No writes: {only} of {} members {are} up, and {} are needed.",
            number(voters),
            number(needed)
        )
    }
}

/// What the `unavailable` members have in common, as the predicate of a sentence about them.
fn describe_fault<'a>(unavailable: &[&MemberStatus], if_isolated: &'a str) -> &'a str {
    let all = |test: fn(&MemberStatus) -> bool| unavailable.iter().all(|member| test(member));
    let all_fail_with = |kind| unavailable.iter().all(|member| member.fails_with(kind));
    let by_count = |singular, plural| if unavailable.len() == 1 { singular } else { plural };

    if all_fail_with(NoAnswerKind::NotListening) {
        by_count("is down", "are down")
    } else if all_fail_with(NoAnswerKind::BrokenTls) {
        by_count("cannot load its certificate or key", "cannot load their certificates or keys")
    } else if all_fail_with(NoAnswerKind::FormerCluster) {
        by_count("still serves old data", "still serve old data")
    } else if all_fail_with(NoAnswerKind::Stranger) {
        by_count("runs a separate cluster", "are not part of this cluster")
    } else if unavailable.iter().any(|member| member.is_learner()) {
        by_count("is a learner", "do not serve clients")
    } else if all(|member| member.response.is_ok() && member.cause.is_some()) {
        by_count("is too slow", "are too slow")
    } else if all(|member| member.response.is_ok()) {
        if_isolated
    } else if all(MemberStatus::needs_login) {
        "cannot be checked without SSH"
    } else if all_fail_with(NoAnswerKind::NoMetrics) {
        by_count("does not answer on the metrics port", "do not answer on the metrics port")
    } else if all_fail_with(NoAnswerKind::LocalCertificate) {
        "cannot be checked with the certificate on this computer"
    } else if all(MemberStatus::is_unknown) {
        "cannot be reached from this computer"
    } else {
        by_count("does not answer", "do not answer")
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::{
        cluster::{ClusterId, EtcdVersion},
        logic::findings::{Key, found, values},
    };

    pub(crate) fn no_answer(kind: NoAnswerKind) -> Result<bool, NoAnswer> {
        Err(NoAnswer::new(kind, "no answer"))
    }

    /// Builds a status with one member per entry: `Ok(true)` is up, `Ok(false)` has no quorum, and
    /// `Err` does not respond.
    pub(crate) fn status(responses: &[Result<bool, NoAnswer>]) -> Status {
        let entry = |n: usize| KnownMember {
            id: MemberId(n as u64),
            name: format!("n{n}"),
            peer_urls: Vec::new(),
            client_urls: Vec::new(),
            learner: false,
        };
        let list: Vec<_> = (1..=responses.len()).map(entry).collect();

        let members = list.iter().zip(responses).map(|(entry, response)| MemberStatus {
            name: entry.name.clone(),
            address: format!("10.0.0.{}", entry.id.0).parse().unwrap(),
            response: response.clone().map(|reads| seen(entry, &list, reads)),
            quota_bytes: None,
            cause: None,
            reach: Reach::Direct,
            is_joining: false,
        });
        Status { members: members.collect() }
    }

    fn seen(entry: &KnownMember, list: &[KnownMember], reads: bool) -> MemberAnswer {
        let version = EtcdVersion::new(3, 6, 17);
        MemberAnswer {
            leader: Some(MemberId(1)),
            term: Some(2),
            serves_reads: reads,
            members: list.to_vec(),
            ..MemberAnswer::new(entry.name.parse().unwrap(), ClusterId(1), entry.id, version)
        }
    }

    #[test]
    fn the_headline_describes_cluster_health() {
        let up = || Ok(true);
        let down = || no_answer(NoAnswerKind::NotListening);
        let unavailable = || no_answer(NoAnswerKind::TimedOut);
        let no_login = || no_answer(NoAnswerKind::NeedsLogin);
        let expired = || no_answer(NoAnswerKind::Expired);
        let broken_tls = || no_answer(NoAnswerKind::BrokenTls);

        let cases = [
            (vec![up(); 5], Health::Healthy, "All five members are up. You can lose two."),
            (vec![up(); 2], Health::Healthy, "Both members are up. None may fail."),
            (vec![up()], Health::Healthy, "The member is up. None may fail."),
            (
                vec![up(), up(), up(), down(), up()],
                Health::Degraded,
                "n4 is down. Writes still work; you can lose one more member.",
            ),
            (
                vec![up(), unavailable(), up(), down(), up()],
                Health::Degraded,
                "n2 and n4 do not answer. Writes still work, but no other member may fail.",
            ),
            (
                vec![Ok(false), Ok(false), down(), down(), down()],
                Health::NoWrites,
                "No writes: only two of five members are up, and three are needed.",
            ),
            (
                vec![down(); 3],
                Health::NoWrites,
                "No writes: none of three members is up, and two are needed.",
            ),
            (
                vec![Ok(false); 3],
                Health::NoWrites,
                "No writes: the members have no leader. They may not reach each other.",
            ),
            (
                vec![up(), up(), Ok(false)],
                Health::Degraded,
                "n3 cannot reach the others. Writes still work, but no other member may fail.",
            ),
            (
                vec![up(), up(), up(), expired(), up()],
                Health::Degraded,
                "n4's certificate has expired. Writes still work; you can lose one more member.",
            ),
            (
                vec![expired(), up(), up(), expired(), up()],
                Health::Degraded,
                "The certificates of n1 and n4 have expired. Writes still work, but no other member may fail.",
            ),
            (
                vec![expired(); 3],
                Health::NoWrites,
                "No client can connect: the members' certificates have expired.",
            ),
            (
                vec![up(), up(), broken_tls()],
                Health::Degraded,
                "n3 cannot load its certificate or key. Writes still work, but no other member may fail.",
            ),
            (
                vec![broken_tls(); 3],
                Health::NoWrites,
                "No client can connect: the members cannot load their certificates or keys.",
            ),
            (
                vec![no_login(); 3],
                Health::Unknown,
                "etcd answers, but its status needs an SSH login. `quorate check` asks for one.",
            ),
            (vec![unavailable(); 3], Health::Unknown, "No member answers."),
        ];

        for (responses, health, headline) in cases {
            let status = status(&responses);
            assert_eq!((status.health(), status.headline().as_str()), (health, headline));
        }
    }

    /// The headline and health after `change` to the third of three healthy members.
    fn with_third(change: impl FnOnce(&mut MemberAnswer)) -> (String, Health) {
        let mut status = status(&[Ok(true), Ok(true), Ok(true)]);
        change(status.members[2].response.as_mut().unwrap());
        status.exclude_strangers(None);
        (status.headline(), status.health())
    }

    #[test]
    fn a_member_with_another_cluster_id_or_its_own_leader_is_not_up() {
        let separate =
            "n3 runs a separate cluster. Writes still work, but no other member may fail.";
        let expected = (separate.to_owned(), Health::Degraded);
        assert_eq!(with_third(|seen| seen.cluster = ClusterId(2)), expected);

        let split_off = |seen: &mut MemberAnswer| {
            seen.leader = Some(seen.id);
            seen.members.drain(..2);
        };
        assert_eq!(with_third(split_off), expected);

        let election = with_third(|seen| seen.leader = Some(seen.id));
        assert_eq!(election.1, Health::Healthy);
    }

    #[test]
    fn a_learner_is_called_a_learner() {
        let (headline, _) = with_third(|seen| {
            seen.serves_reads = false;
            seen.members[2].learner = true;
        });
        assert!(headline.starts_with("n3 is a learner."), "{headline}");
    }

    #[test]
    fn a_database_is_nearly_full_above_80_percent_of_a_known_quota() {
        for (quota, expected) in
            [(Some(1000), Some(90)), (Some(1125), None), (Some(0), None), (None, None)]
        {
            let mut status = status(&[Ok(true)]);
            status.members[0].response.as_mut().unwrap().db_bytes = 900;
            status.members[0].quota_bytes = quota;
            assert_eq!(status.nearly_full(), expected, "{quota:?}");
        }
    }

    #[test]
    fn members_that_complete_no_write_are_never_just_up() {
        let with_stall = |stall: Stall, count: usize| {
            let mut status = status(&[Ok(true), Ok(true), Ok(true)]);
            for member in &mut status.members[..count] {
                member.response.as_mut().unwrap().stall = Some(stall);
            }
            let found = status.findings();
            format!("{} {} {}", status.health().id(), found[0].finding().id, status.headline())
        };

        assert_eq!(
            with_stall(Stall::LogBehindDatabase, 3),
            "no-writes log-behind-database No writes: the members' Raft log is behind their database."
        );
        assert_eq!(
            with_stall(Stall::Unexplained, 3),
            "no-writes writes-time-out No writes: they time out, although reads work."
        );
        assert_eq!(
            with_stall(Stall::Unexplained, 1),
            "degraded writes-time-out Writes through n1 time out. They still work through another member."
        );
    }

    #[test]
    fn a_member_on_a_slow_machine_is_called_cut_off_only_without_its_peers() {
        for (peers, expected) in [
            (None, "n3 is too slow."),
            (Some([MemberId(1)].into()), "n3 is too slow."),
            (Some(BTreeSet::new()), "n3 cannot reach the others."),
        ] {
            let mut status = status(&[Ok(true), Ok(true), Ok(false)]);
            status.members[2].response.as_mut().unwrap().peers = peers;
            let slow = found(Key::DISK_STALLS, Some(&"n3".parse().unwrap()), values!());
            status.add_slow_machines(&[slow]);
            assert!(status.headline().starts_with(expected), "{}", status.headline());
        }
    }

    #[test]
    fn a_database_at_its_quota_is_full_before_the_alarm() {
        let mut status = status(&[Ok(true)]);
        status.members[0].response.as_mut().unwrap().db_bytes = 1000;
        status.members[0].quota_bytes = Some(1000);
        assert_eq!(status.headline(), "No writes: the database is full.");
    }

    #[test]
    fn a_learner_that_never_started_is_named_unless_the_file_has_its_node() {
        for (host, count) in [("10.0.0.9", 1), ("10.0.0.1", 0)] {
            let mut status = status(&[Ok(true)]);
            status.members[0].response.as_mut().unwrap().members.push(KnownMember {
                id: MemberId(9),
                name: String::new(),
                peer_urls: vec![format!("https://{host}:2380")],
                client_urls: Vec::new(),
                learner: true,
            });
            assert_eq!(status.health(), Health::Healthy);
            assert_eq!(status.findings().len(), count, "{host}");
        }
    }

    #[test]
    fn a_full_database_blocks_writes_with_all_members_up() {
        let mut full = status(&[Ok(true), Ok(true), Ok(true)]);
        let seen = full.members[0].response.as_mut().unwrap();
        seen.add_error("memberID:1 alarm:NOSPACE ".to_owned());
        assert_eq!(full.health(), Health::NoWrites);
        assert_eq!(full.headline(), "No writes: the database is full.");
    }
}
