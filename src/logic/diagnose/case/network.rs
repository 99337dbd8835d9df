//! Explains members that cannot connect to each other.

use super::Case;
use crate::{
    cluster::{Member, MemberName},
    event::words::list,
    logic::{
        diagnose::evidence::UnitState,
        findings::{Diagnosis, FindingId, Key, found, values},
    },
};

/// The IDs of the survey's findings for an address that is missing, or belongs to another member.
pub(super) const WRONG_ADDRESS_IDS: [FindingId; 2] =
    [FindingId::AddressNotThere, FindingId::AddressTaken];

impl<'a> Case<'a> {
    /// Replaces the findings about broken `paths` with their causes, where those were seen.
    pub(super) fn explain_network(self, mut paths: Vec<Diagnosis>) -> Vec<Diagnosis> {
        let broken = self.broken_pairs();
        let is_broken = |a: &Member, b: &Member| {
            broken.iter().any(|pair| [(a, b), (b, a)].contains(&(pair.0, pair.1)))
        };
        let mut causes = Vec::new();
        let mut culprits = Vec::new();
        for member in &self.cluster.members {
            let peers: Vec<_> =
                self.cluster.members.iter().filter(|peer| is_broken(member, peer)).collect();
            if self.has_wrong_address(member) {
                culprits.push(member);
            } else if let Some(finding) = self.wrong_route(member, &peers) {
                // Attach the finding about the broken path, whose headline states the effect on the
                // cluster.
                let effect = paths.iter().find(|path| path.node == finding.node);
                causes.push(match effect {
                    Some(path) => Diagnosis { effect: Some(Box::new(path.clone())), ..finding },
                    None => finding,
                });
                culprits.push(member);
            }
        }
        let unexplained: Vec<_> = broken
            .iter()
            .filter(|(from, to)| !culprits.contains(from) && !culprits.contains(to))
            .collect();
        if unexplained.is_empty() && !culprits.is_empty() {
            return causes;
        }
        if paths.is_empty() {
            paths.extend(self.blocked_port(&unexplained));
        }
        // A node that is part of every broken path is the likely place of the fault.
        let is_suspect = |member: &&Member| {
            !unexplained.is_empty()
                && unexplained.iter().all(|(from, to)| from == member || to == member)
        };
        let suspects: Vec<_> = self.cluster.members.iter().filter(is_suspect).collect();
        let differing = suspects.iter().find(|member| !self.differences(&member.name).is_empty());
        let sole_suspect = if suspects.len() == 1 { suspects.first() } else { None };
        let suspect = differing.or(sole_suspect);
        let up_opens_all = !unexplained.is_empty()
            && unexplained.iter().all(|(_, to)| self.opens_firewall(&to.name));
        if suspect.is_none() && !up_opens_all {
            return causes.into_iter().chain(paths).collect();
        }
        let mut paths = paths.into_iter();
        let Some(mut first) = paths.next() else { return causes };
        first.evidence.extend(paths.map(|other| other.finding().says));
        if let Some(suspect) = suspect {
            first = self.lead_with_difference(&suspect.name, first);
        }
        causes.push(if up_opens_all {
            first.with_remedy_of(Key::PATH_FIREWALL)
        } else if unexplained.iter().all(|(_, to)| self.has_unmanaged_firewall(to)) {
            first.with_remedy_of(Key::PATH_UNMANAGED_FIREWALL)
        } else {
            first
        });
        causes
    }

    /// `up` leaves such a firewall alone unless a peer has tested it, or the file has `[firewall]`.
    fn has_unmanaged_firewall(self, member: &Member) -> bool {
        let firewall = self.facts.get(&member.name).and_then(|facts| facts.firewall.as_ref());
        firewall.is_some_and(|firewall| !firewall.is_stopped && !firewall.has_rules())
    }

    fn has_wrong_address(self, member: &Member) -> bool {
        let mut on_node =
            self.state.findings.iter().filter(|f| f.node.as_ref() == Some(&member.name));
        on_node.any(|f| WRONG_ADDRESS_IDS.iter().any(|id| f.id == *id))
    }

    /// The connections that fail although their target listens.
    pub(super) fn broken_pairs(self) -> Vec<(&'a Member, &'a Member)> {
        let is_broken = |from: &Member, to: &Member| {
            let answers = self.state.node(&to.name).is_some_and(|node| node.member.is_some());
            let paths = self.state.node(&from.name).into_iter().flat_map(|node| &node.paths);
            answers && paths.filter(|path| path.to == to.name).any(|path| path.fault.is_some())
                || self.connection_error(from, to).is_some()
        };
        let members = &self.cluster.members;
        let pairs = members.iter().flat_map(|from| members.iter().map(move |to| (from, to)));
        pairs.filter(|(from, to)| is_broken(from, to)).collect()
    }

    fn connection_error(self, from: &Member, to: &Member) -> Option<&'a str> {
        self.evidence.get(&to.name).filter(|target| target.listens && !target.is_suspended)?;
        self.evidence.get(&from.name)?.unreached.get(&to.address.ip()).map(String::as_str)
    }

    /// An unusual route counts only if the peer's route back is not unusual too.
    fn wrong_route(self, member: &Member, peers: &[&Member]) -> Option<Diagnosis> {
        let route = |from: &Member, to: &Member| {
            self.evidence.get(&from.name)?.routes.get(&to.address.ip())
        };
        let anomaly = |from: &Member, to: &Member, name: &str| {
            let is_closed = self.evidence.get(&from.name)?.unreached.contains_key(&to.address.ip());
            let route = route(from, to)?;
            if is_closed {
                route.describe_misrouting(name)
            } else {
                route.other_source(from.address.ip(), name)
            }
        };
        let affected: Vec<_> = peers
            .iter()
            .filter(|peer| anomaly(member, peer, "").is_some())
            .filter(|peer| anomaly(peer, member, "").is_none())
            .collect();
        let names: Vec<&MemberName> = affected.iter().map(|peer| &peer.name).collect();
        let anomaly = anomaly(member, affected.first()?, &list(&names))?;
        let line = |peer: &&&Member| {
            Some(format!("ip route get {}: {}", peer.address, route(member, peer)?.line))
        };

        let first = affected.first()?;
        let connects =
            !self.evidence.get(&member.name)?.unreached.contains_key(&first.address.ip());
        let node = Some(&member.name);
        let finding = match route(member, first)?.source() {
            Some(source) if connects && !self.is_temporary(member, source) => {
                found(Key::WRONG_ROUTE_SOURCE, node, values!(anomaly = anomaly, address = source))
            }
            _ => found(Key::WRONG_ROUTE, node, values!(anomaly = anomaly)),
        };
        Some(Diagnosis { evidence: affected.iter().filter_map(line).collect(), ..finding })
    }

    /// No certificate can keep up with an address from IPv6's privacy extensions.
    fn is_temporary(self, member: &Member, address: &str) -> bool {
        let facts = self.facts.get(&member.name).into_iter();
        let mut interfaces = facts.flat_map(|facts| &facts.interfaces);
        interfaces.any(|(ip, interface)| interface.is_temporary && address.parse() == Ok(*ip))
    }

    /// Reports closed peer ports where a member is stuck starting. Verification misses these,
    /// because it reports only the paths to members that answer.
    fn blocked_port(self, pairs: &[&(&Member, &Member)]) -> Option<Diagnosis> {
        let is_stuck = |member: &Member| {
            self.evidence
                .get(&member.name)
                .is_some_and(|evidence| evidence.state() == UnitState::Starting)
        };
        let pairs = || pairs.iter().filter(|(from, to)| is_stuck(from) || is_stuck(to));
        let line = |(from, to): &&(&Member, &Member)| {
            Some(format!("{} → {}: {}", from.name, to.name, self.connection_error(from, to)?))
        };
        let evidence: Vec<_> = pairs().filter_map(line).collect();
        let members = self.cluster.members.iter();
        let targets = members.filter(|member| pairs().any(|(_, to)| to == member));
        let targets: Vec<_> = targets.map(|member| &member.name).collect();
        (!evidence.is_empty()).then(|| Diagnosis {
            evidence,
            ..found(Key::PEER_PORT_CLOSED, None, values!(nodes = list(&targets)))
        })
    }
}
