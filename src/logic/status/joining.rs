//! Machines that are being added to the cluster. They do not count as down until they have
//! had a vote.

use super::{MemberStatus, NoAnswer, NoAnswerKind, Status};
use crate::{base::words::list, cluster::Member, logic::survey::observation::KnownMember};

/// Whether the `locked` members show that `member` has never voted. One that has lost its vote is
/// missing, and without a lock, no member is known to be new.
pub fn is_new(member: &Member, locked: &[KnownMember]) -> bool {
    !locked.is_empty() && !votes(member, locked)
}

/// A member that moves keeps its name, and one that is renamed keeps its address.
fn votes(member: &Member, list: &[KnownMember]) -> bool {
    let mut voters = list.iter().filter(|entry| !entry.learner);
    voters.any(|entry| entry.is_at(member) || entry.may_be_called(&member.name))
}

impl Status {
    /// Marks those of the members `in_file` that are new, and have no vote yet. `self` starts with
    /// their answers.
    pub(crate) fn mark_joining(&mut self, in_file: &[Member], locked: &[KnownMember]) {
        // Only a member with a quorum is sure to have the current list.
        if !self.members.iter().any(MemberStatus::is_up) {
            return;
        }

        let listed = self.member_list().to_vec();
        for (member, polled) in in_file.iter().zip(&mut self.members) {
            let serves_other_data = polled.fails_with(NoAnswerKind::Stranger)
                || polled.fails_with(NoAnswerKind::FormerCluster);
            polled.is_joining = is_new(member, locked)
                && !votes(member, &listed)
                && !polled.is_up()
                && !serves_other_data;
            if polled.is_joining && polled.response.is_err() {
                polled.response = Err(NoAnswer::new(NoAnswerKind::Other, "it has not joined yet"));
            }
        }
    }

    /// The members, without the machines that are being added.
    pub fn established(&self) -> impl Iterator<Item = &MemberStatus> {
        self.members.iter().filter(|member| !member.is_joining)
    }

    /// A sentence after a space; empty if no machine is being added.
    pub(super) fn describe_joining(&self) -> String {
        let joining = self.members.iter().filter(|member| member.is_joining);
        match joining.map(|member| &member.name).collect::<Vec<_>>().as_slice() {
            [] => String::new(),
            [one] => format!(" {one} has yet to join."),
            names => format!(" {} have yet to join.", list(names)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::status::{
        Health::{self, Degraded, Healthy, NoWrites},
        tests::{no_answer, status},
    };

    /// `+` is up, `w` has no quorum, `x` is down, `l` is a learner, and `-` and the stranger `s` are
    /// not in the member list. The lock has the first `locked` members as voters.
    fn poll(signs: &str, locked: usize) -> (Health, String) {
        let response = |sign| match sign {
            'x' | '-' => no_answer(NoAnswerKind::NotListening),
            's' => no_answer(NoAnswerKind::Stranger),
            _ => Ok(sign == '+'),
        };
        let mut status = status(&signs.chars().map(response).collect::<Vec<_>>());
        let all = status.member_list().to_vec();
        let listed = all.iter().zip(signs.chars()).filter(|(_, sign)| !"-s".contains(*sign));
        let listed: Vec<_> = listed
            .map(|(entry, sign)| KnownMember { learner: sign == 'l', ..entry.clone() })
            .collect();
        for seen in status.members.iter_mut().filter_map(|member| member.response.as_mut().ok()) {
            seen.members.clone_from(&listed);
        }

        let in_file = status.members.iter();
        let in_file: Vec<_> = in_file
            .map(|polled| Member::new(polled.name.parse().unwrap(), polled.address))
            .collect();
        status.mark_joining(&in_file, &all[..locked]);
        (status.health(), status.headline())
    }

    #[test]
    fn only_a_machine_that_has_never_voted_can_be_absent_from_a_healthy_cluster() {
        for (signs, locked, health, start) in [
            ("+++--", 3, Healthy, "All three members are up. n4 and n5 have yet to join. You"),
            ("+++l", 3, Healthy, "All three members are up. n4 has yet to join. You can lose one."),
            ("++x--", 3, Degraded, "n3 is down. Writes still work, but no other member may fail."),
            ("+++x", 3, Degraded, "n4 is down."),
            ("+++s", 3, Degraded, "n4 runs a separate cluster."),
            ("++-", 3, Degraded, "n3 is down."),
            ("++l", 3, Degraded, "n3 is a learner."),
            ("+++-", 0, Degraded, "n4 is down."),
            ("wxx--", 3, NoWrites, "No writes: only one of three members is up"),
        ] {
            let (actual, headline) = poll(signs, locked);
            assert!(actual == health && headline.starts_with(start), "{signs}: {headline}");
        }
    }
}
