//! The links between the members. A follower needs only its link to the leader, so a broken link
//! between two followers harms nobody until the next election.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::Status;
use crate::{
    base::words::{list, number},
    cluster::{MemberId, MemberName, quorum},
    logic::{
        findings::{Diagnosis, Key, found, values},
        survey::MemberAnswer,
    },
};

/// Two members, in the order of the poll.
pub type Link = [MemberName; 2];

/// Whether both members report the other as inactive. Raft's messages travel both ways if only one
/// of them can open connections, and that one then reports its peer as active.
fn is_cut(one: &MemberAnswer, other: &MemberAnswer) -> bool {
    let lacks = |seen: &MemberAnswer, peer: MemberId| {
        seen.peers.as_ref().is_some_and(|peers| !peers.contains(&peer))
    };
    lacks(one, other.id) && lacks(other, one.id)
}

/// Whether the member reports too few active peers for a quorum.
pub(super) fn is_cut_off(seen: &MemberAnswer) -> bool {
    let voters = seen.members.iter().filter(|member| !member.learner).count();
    seen.peers.as_ref().is_some_and(|peers| peers.len() + 1 < quorum(voters))
}

impl Status {
    /// The broken links between members that are up.
    pub fn cut_links(&self) -> BTreeSet<Link> {
        let serving: Vec<_> = self.serving().collect();
        let pairs = serving.into_iter().array_combinations();
        pairs
            .filter(|[one, other]| is_cut(one, other))
            .map(|pair| pair.map(|m| m.node.clone()))
            .collect()
    }

    /// Keeps a link broken only if it still is in a `later` poll. A member that has just started
    /// serves as soon as it reaches the leader, and one that stops loses its links first.
    pub(crate) fn confirm_links(&mut self, later: &Self) {
        let answers = self.members.iter_mut().filter_map(|member| member.response.as_mut().ok());
        for seen in answers.filter(|seen| seen.serves_reads) {
            let again = later.serving().find(|again| again.id == seen.id);
            let both = seen.peers.as_ref().zip(again.and_then(|again| again.peers.as_ref()));
            seen.peers = both.map(|(first, second)| first | second);
        }
    }

    /// How many more members may fail before writes stop, whichever they are.
    ///
    /// The rest needs a quorum whose members all reach each other. One member that reaches a quorum
    /// is not enough, because the others refuse it their votes if its log is behind.
    pub fn spare_voters(&self) -> usize {
        let needed = quorum(self.voters());
        let up: Vec<_> = self.serving().collect();
        let by_count = self.count_voters(super::MemberStatus::is_up).saturating_sub(needed);
        if self.cut_links().is_empty() {
            return by_count;
        }

        let is_linked = |group: Vec<&&MemberAnswer>| {
            !group.into_iter().array_combinations().any(|[one, other]| is_cut(one, other))
        };
        let survives = |lost: &usize| {
            let mut rests = up.iter().copied().combinations(up.len() - lost);
            rests.all(|rest| rest.iter().combinations(needed).any(is_linked))
        };
        (1..=by_count).take_while(survives).count()
    }

    /// The state of a cluster whose members are all up, and what it means. `None` if no link is broken.
    pub(super) fn describe_links(&self, all_up: &str) -> Option<[String; 2]> {
        let links = self.cut_links();
        let fault = match links.iter().exactly_one() {
            Ok([one, other]) => format!("{one} and {other} cannot reach each other"),
            Err(_) if links.is_empty() => return None,
            Err(_) => format!("{} links between them are down", number(links.len())),
        };
        let tolerance = match self.spare_voters() {
            0 => "Writes can stop if one member fails.".to_owned(),
            spare => format!("You can lose {}.", number(spare)),
        };
        Some([format!("{}, but {fault}.", all_up.trim_end_matches('.')), tolerance])
    }

    pub(super) fn link_finding(&self) -> Option<Diagnosis> {
        let links = self.cut_links();
        let pairs =
            links.iter().map(|[one, other]| format!("between {one} and {other}")).join(", and ");
        (!links.is_empty()).then(|| found(Key::LINK_DOWN, None, values!(pairs = pairs)))
    }

    /// A sentence about the members that are up, but have not reported their links.
    pub(crate) fn unchecked_links(&self) -> Option<String> {
        let silent = self.serving().filter(|seen| seen.peers.is_none());
        let nodes: Vec<_> = silent.map(|seen| &seen.node).collect();
        (!nodes.is_empty() && self.serving().count() > 1).then(|| {
            format!(
                "Not checked on {}: the links to the other members, which need etcd's metrics.",
                list(&nodes)
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::status::{
        NoAnswerKind,
        tests::{no_answer, status},
    };

    /// Members that are all up. In each pair of `inactive`, the first reports the second as inactive.
    fn with_links(members: u64, inactive: &[(u64, u64)]) -> Status {
        let mut status = status(&(0..members).map(|_| Ok(true)).collect::<Vec<_>>());
        for member in &mut status.members {
            let seen = member.response.as_mut().unwrap();
            let own = seen.id.0;
            let peers =
                (1..=members).filter(|peer| *peer != own && !inactive.contains(&(own, *peer)));
            seen.peers = Some(peers.map(MemberId).collect());
        }
        status
    }

    fn with_cuts(members: u64, cuts: &[(u64, u64)]) -> Status {
        with_links(members, &cuts.iter().flat_map(|&(a, b)| [(a, b), (b, a)]).collect::<Vec<_>>())
    }

    #[test]
    fn the_tolerance_needs_a_quorum_whose_members_all_reach_each_other() {
        for (members, cuts, spare) in [
            (3, &[][..], 1),
            (3, &[(2, 3)], 0),
            (5, &[], 2),
            (5, &[(4, 5)], 1),
            (5, &[(3, 5), (4, 5)], 1),
            (5, &[(2, 3), (4, 5)], 0),
            (7, &[(6, 7)], 2),
        ] {
            assert_eq!(with_cuts(members, cuts).spare_voters(), spare, "{members} {cuts:?}");
        }
    }

    #[test]
    fn a_broken_link_is_named_in_the_headline_and_in_one_finding() {
        let three = with_cuts(3, &[(2, 3)]);
        assert_eq!(
            three.headline(),
            "All three members are up, but n2 and n3 cannot reach each other. Writes can stop if one member fails."
        );
        assert!(!three.has_same_state(&with_cuts(3, &[])));

        let five = with_cuts(5, &[(3, 5), (4, 5)]);
        assert_eq!(
            five.headline(),
            "All five members are up, but two links between them are down. You can lose one."
        );
        let [finding] = &five.findings()[..] else { panic!("one finding") };
        assert_eq!(
            finding.finding().headline,
            "There is no connection between n3 and n5, and between n4 and n5."
        );
    }

    #[test]
    fn a_member_that_is_down_counts_along_with_a_broken_link() {
        let mut status = with_cuts(5, &[(3, 4), (1, 5), (2, 5)]);
        status.members[4].response = Err(no_answer(NoAnswerKind::NotListening).unwrap_err());
        assert_eq!(status.cut_links().len(), 1);
        assert_eq!(
            status.headline(),
            "n5 is down. Writes still work, but no other member may fail."
        );
    }

    #[test]
    fn a_link_is_broken_only_if_both_ends_say_so() {
        assert_eq!(with_links(3, &[(2, 3)]).findings(), []);

        let mut unknown = with_cuts(3, &[(2, 3)]);
        assert_eq!(unknown.unchecked_links(), None);
        unknown.members[2].response.as_mut().unwrap().peers = None;
        assert_eq!(unknown.findings(), []);
        assert!(unknown.unchecked_links().unwrap().starts_with("Not checked on n3:"));
    }

    #[test]
    fn a_member_that_starts_or_stops_breaks_no_link() {
        let mut stopped = with_cuts(3, &[(2, 3)]);
        stopped.members[2].response = Err(no_answer(NoAnswerKind::NotListening).unwrap_err());
        for (later, count) in [
            (with_cuts(3, &[(2, 3)]), 1),
            (with_cuts(3, &[]), 0),
            (with_cuts(3, &[(1, 2)]), 0),
            (stopped, 0),
        ] {
            let mut status = with_cuts(3, &[(2, 3)]);
            status.confirm_links(&later);
            assert_eq!(status.cut_links().len(), count, "{later:?}");
        }
    }
}
