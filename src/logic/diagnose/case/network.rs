//! Explains members that cannot connect to each other.

use super::Case;
use crate::{
    base::words::list,
    cluster::{Member, MemberName},
    logic::{
        diagnose::evidence::UnitState,
        findings::{Diagnosis, FindingId, Key, found, values},
        survey::route::Route,
    },
};

/// The IDs of the survey's findings for an address that is missing, or belongs to another member.
const WRONG_ADDRESS_IDS: [FindingId; 2] = [FindingId::AddressNotThere, FindingId::AddressTaken];

impl<'a> Case<'a> {
    /// Replaces the findings about broken `paths` with their causes, where those were seen.
    pub(super) fn explain_network(self, mut paths: Vec<Diagnosis>) -> Vec<Diagnosis> {
        let broken = self.broken_pairs();
        let is_either_way_broken = |a: &Member, b: &Member| {
            broken.iter().any(|pair| [(a, b), (b, a)].contains(&(pair.0, pair.1)))
        };

        let mut causes = Vec::new();
        let mut culprits = Vec::new();
        for member in &self.cluster.members {
            let peers: Vec<_> = self
                .cluster
                .members
                .iter()
                .filter(|peer| is_either_way_broken(member, peer))
                .collect();
            if self.has_wrong_address(member) {
                culprits.push(member);
            } else if let Some(mut finding) = self.wrong_route(member, &peers) {
                // Attach the finding about the broken path, whose headline states the effect on the
                // cluster.
                let effect = paths.iter().find(|path| path.node == finding.node);
                finding.effect = effect.cloned().map(Box::new);
                causes.push(finding);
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
        causes.extend(self.merge_path_findings(paths, &unexplained));
        causes
    }

    /// Merges the findings about the `broken` pairs into one, if a single node or firewalls that
    /// `up` would open are likely at fault.
    fn merge_path_findings(
        self,
        paths: Vec<Diagnosis>,
        broken: &[&(&Member, &Member)],
    ) -> Vec<Diagnosis> {
        let suspect = self.find_suspect(broken);
        let up_opens_all =
            !broken.is_empty() && broken.iter().all(|(_, to)| self.opens_firewall(&to.name));
        if suspect.is_none() && !up_opens_all {
            return paths;
        }

        let mut paths = paths.into_iter();
        let Some(mut merged) = paths.next() else { return Vec::new() };
        merged.evidence.extend(paths.map(|path| path.finding().headline));
        if let Some(suspect) = suspect {
            merged = self.lead_with_difference(&suspect.name, merged);
        }

        if up_opens_all {
            merged = merged.with_remedy_of(Key::PATH_FIREWALL);
        } else if broken.iter().all(|(_, to)| self.has_unmanaged_firewall(to)) {
            merged = merged.with_remedy_of(Key::PATH_UNMANAGED_FIREWALL);
        }
        vec![merged]
    }

    /// A node that is part of every broken path is the likely place of the fault.
    fn find_suspect(self, broken: &[&(&Member, &Member)]) -> Option<&'a Member> {
        if broken.is_empty() {
            return None;
        }

        let is_suspect =
            |member: &&Member| broken.iter().all(|(from, to)| from == member || to == member);
        let suspects: Vec<_> = self.cluster.members.iter().filter(is_suspect).collect();
        let differing = suspects.iter().find(|member| !self.differences(&member.name).is_empty());
        let sole_suspect = if suspects.len() == 1 { suspects.first() } else { None };
        differing.or(sole_suspect).copied()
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
        let members = &self.cluster.members;
        let pairs = members.iter().flat_map(|from| members.iter().map(move |to| (from, to)));
        pairs.filter(|(from, to)| self.is_broken(from, to)).collect()
    }

    fn is_broken(self, from: &Member, to: &Member) -> bool {
        let answers = self.state.node(&to.name).is_some_and(|node| node.member.is_some());
        let mut paths = self.state.node(&from.name).into_iter().flat_map(|node| &node.paths);
        let has_fault = paths.any(|path| path.to == to.name && path.fault.is_some());
        (answers && has_fault) || self.connection_error(from, to).is_some()
    }

    fn connection_error(self, from: &Member, to: &Member) -> Option<&'a str> {
        self.evidence.get(&to.name).filter(|target| target.listens && !target.is_suspended)?;
        self.evidence.get(&from.name)?.unreached.get(&to.address.ip()).map(String::as_str)
    }

    /// An unusual route counts only if the peer's route back is not unusual too.
    fn wrong_route(self, member: &Member, peers: &[&Member]) -> Option<Diagnosis> {
        let affected: Vec<_> = peers
            .iter()
            .filter(|peer| self.route_anomaly(member, peer, "").is_some())
            .filter(|peer| self.route_anomaly(peer, member, "").is_none())
            .collect();
        let first = affected.first()?;
        let names: Vec<&MemberName> = affected.iter().map(|peer| &peer.name).collect();
        let anomaly = self.route_anomaly(member, first, &list(&names))?;

        let connects =
            !self.evidence.get(&member.name)?.unreached.contains_key(&first.address.ip());
        let node = Some(&member.name);
        let finding = match self.route(member, first)?.source() {
            Some(source) if connects && !self.is_temporary(member, source) => {
                found(Key::WRONG_ROUTE_SOURCE, node, values!(anomaly = anomaly, address = source))
            }
            _ => found(Key::WRONG_ROUTE, node, values!(anomaly = anomaly)),
        };

        let evidence = affected.iter().filter_map(|peer| {
            Some(format!("ip route get {}: {}", peer.address, self.route(member, peer)?.line))
        });
        Some(finding.with_evidence(evidence.collect()))
    }

    fn route(self, from: &Member, to: &Member) -> Option<&'a Route> {
        self.evidence.get(&from.name)?.routes.get(&to.address.ip())
    }

    /// Describes what is unusual about a route. The description calls its target `target_name`.
    fn route_anomaly(self, from: &Member, to: &Member, target_name: &str) -> Option<String> {
        let is_closed = self.evidence.get(&from.name)?.unreached.contains_key(&to.address.ip());
        let route = self.route(from, to)?;
        if is_closed {
            route.describe_misrouting(target_name)
        } else {
            route.other_source(from.address.ip(), target_name)
        }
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
        if evidence.is_empty() {
            return None;
        }

        let members = self.cluster.members.iter();
        let targets = members.filter(|member| pairs().any(|(_, to)| to == member));
        let targets: Vec<_> = targets.map(|member| &member.name).collect();
        Some(
            found(Key::PEER_PORT_CLOSED, None, values!(nodes = list(&targets)))
                .with_evidence(evidence),
        )
    }
}
