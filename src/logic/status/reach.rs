//! How this computer reaches the members. A member that it cannot reach is not necessarily down.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::{Health, MemberStatus, NoAnswer, NoAnswerKind, Status};
use crate::{
    base::words::list,
    cluster::{Cluster, quorum},
};

/// The way by which a member was asked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reach {
    /// Over SSH, because this computer cannot reach the client port.
    Ssh,
    /// Over SSH, which reaches the address whose client port is unreachable. So a firewall blocks
    /// that port.
    Firewalled,
    /// The same, and as intended: the cluster file's firewall rules leave this computer out.
    Excluded,
    /// Neither the client port nor SSH has worked.
    Unreachable,
    /// Nothing is known to be in the way.
    #[default]
    #[serde(other)]
    Direct,
}

impl Reach {
    /// The way to a member whose firewall blocks connections from `source`.
    pub fn through_firewall(cluster: &Cluster, source: Option<IpAddr>) -> Self {
        let (Some(policy), Some(source)) = (&cluster.firewall, source) else {
            return Self::Firewalled;
        };
        let is_admitted = policy.clients.iter().any(|client| client.contains(source))
            || cluster.members.iter().any(|member| member.address.ip() == source);
        if is_admitted { Self::Firewalled } else { Self::Excluded }
    }
}

impl Status {
    /// The members that were asked over SSH.
    pub fn tunneled(&self) -> Vec<&str> {
        self.names_with(&[Reach::Ssh, Reach::Firewalled, Reach::Excluded])
    }

    /// Whether a firewall is proved for every member that was asked over SSH.
    pub fn is_firewalled(&self) -> bool {
        !self.tunneled().is_empty() && self.names_with(&[Reach::Ssh]).is_empty()
    }

    /// [`Self::tunnel_note`], unless the cluster file's own firewall rules explain every tunnel.
    pub fn unexpected_tunnel_note(&self, port: u16) -> Option<String> {
        let is_expected = self.names_with(&[Reach::Ssh, Reach::Firewalled]).is_empty();
        if is_expected { None } else { self.tunnel_note(port) }
    }

    /// Sentences about the members that were asked over SSH, at `port`.
    pub fn tunnel_note(&self, port: u16) -> Option<String> {
        let names = self.tunneled();
        let of = match names.len() {
            0 => return None,
            count if count == self.members.len() => String::new(),
            _ => format!(" of {}", list(&names)),
        };
        let cause = if self.is_firewalled() {
            "A firewall does not admit this computer."
        } else {
            "`quorate check` tests that port between the nodes."
        };
        Some(format!(
            "Port {port}{of} cannot be reached from this computer, so quorate asked over SSH. {cause}"
        ))
    }

    /// A caveat for an outage whose only evidence is refused connections.
    pub(crate) fn unconfirmed_outage_note(&self) -> Option<String> {
        let is_shut_out = self.members.iter().all(|member| member.reach == Reach::Unreachable);
        if !is_shut_out || self.health() != Health::NoWrites {
            return None;
        }

        let note = "No SSH login has confirmed the outage. A firewall that rejects this computer \
                    would look the same.";
        Some(note.to_owned())
    }

    /// Whether a member serves reads although too few have answered for a quorum. Then some of the
    /// others are up.
    pub(crate) fn has_unseen_voters(&self) -> bool {
        self.members.iter().any(MemberStatus::is_up)
            && self.count_voters(|_| true) < quorum(self.voters())
    }

    /// Marks the unreachable members as out of reach instead of down, if a working quorum proves
    /// that some of them are up.
    pub(crate) fn mark_out_of_reach(&mut self) {
        if !self.has_unseen_voters() {
            return;
        }
        let established = self.members.iter_mut().filter(|member| !member.is_joining);
        for member in established.filter(|member| member.reach == Reach::Unreachable) {
            if let Err(NoAnswer { kind, .. }) = &mut member.response {
                *kind = NoAnswerKind::OutOfReach;
            }
        }
    }

    fn names_with(&self, reaches: &[Reach]) -> Vec<&str> {
        let members = self.members.iter().filter(|member| reaches.contains(&member.reach));
        members.map(|member| member.name.as_str()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{Reach::*, *};
    use crate::logic::status::tests::{no_answer, status};

    fn with_reaches(reaches: [Reach; 3]) -> Status {
        let refused = || no_answer(NoAnswerKind::NotListening);
        let mut status =
            status(&reaches.map(|reach| if reach == Unreachable { refused() } else { Ok(true) }));
        for (member, reach) in status.members.iter_mut().zip(reaches) {
            member.reach = reach;
        }
        status.mark_out_of_reach();
        status
    }

    #[test]
    fn a_firewall_is_named_only_with_evidence() {
        assert_eq!(with_reaches([Direct; 3]).tunnel_note(2379), None);
        for (reaches, port, is_named) in [
            ([Firewalled, Firewalled, Direct], "Port 2379 of n1 and n2 cannot", true),
            ([Firewalled; 3], "Port 2379 cannot", true),
            ([Ssh, Firewalled, Direct], "Port 2379 of n1 and n2 cannot", false),
        ] {
            let note = with_reaches(reaches).tunnel_note(2379).unwrap();
            assert!(note.starts_with(port), "{note}");
            assert_eq!(note.contains("firewall"), is_named, "{note}");
        }
    }

    #[test]
    fn a_tunnel_is_news_unless_the_files_own_rules_call_for_it() {
        for (reaches, is_news) in [
            ([Excluded; 3], false),
            ([Excluded, Direct, Direct], false),
            ([Excluded, Excluded, Firewalled], true),
            ([Excluded, Excluded, Ssh], true),
        ] {
            let status = with_reaches(reaches);
            assert!(status.tunnel_note(2379).is_some());
            assert_eq!(status.unexpected_tunnel_note(2379).is_some(), is_news, "{reaches:?}");
        }
    }

    #[test]
    fn an_outage_has_a_caveat_until_a_node_confirms_it() {
        let mut refused = with_reaches([Unreachable; 3]);
        assert!(refused.unconfirmed_outage_note().is_some());

        refused.members.first_mut().unwrap().reach = Direct;
        assert_eq!(refused.unconfirmed_outage_note(), None);
    }

    #[test]
    fn members_that_the_quorum_needs_are_not_called_down() {
        assert_eq!(
            with_reaches([Unreachable, Unreachable, Direct]).headline(),
            "n1 and n2 cannot be reached from this computer. Writes still work."
        );
        let one = with_reaches([Unreachable, Direct, Direct]).headline();
        assert!(one.starts_with("n1 is down."), "{one}");
    }
}
