//! Findings for connections between future members that would fail once etcd runs.

use std::{collections::BTreeMap, net::IpAddr};

use crate::{
    base::words::list,
    cluster::{CLIENT_PORT, Cluster, Member, MemberName, PEER_PORT},
    logic::{
        findings::{Diagnosis, Key, found, values, warning},
        steps::{NodeContext, NodeInputs, SurveyedNode},
        survey::facts::PortState,
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

pub(super) fn findings(cluster: &Cluster, nodes: &Surveys) -> Vec<Diagnosis> {
    let ports = [PEER_PORT, CLIENT_PORT].map(|port| check_port(cluster, nodes, port));
    ports.into_iter().flatten().chain(check_large_packets(cluster, nodes)).collect()
}

/// Only a first setup stops for these faults. A repair or a restore is worth more than they cost.
fn is_first_setup(inputs: &NodeInputs) -> bool {
    inputs.existing.is_none() && inputs.request.operation.snapshot().is_none()
}

fn check_port(cluster: &Cluster, nodes: &Surveys, port: u16) -> Option<Diagnosis> {
    let mut targets = Vec::new();
    let mut evidence = Vec::new();
    let mut stops = false;
    for target in &cluster.members {
        let address = target.address.ip();
        for (name, SurveyedNode { facts, inputs }) in nodes {
            let Some(readiness) = facts.queries.readiness.found() else { continue };
            let Some(blocked) = readiness.blocked_ports.get(&address) else {
                continue;
            };
            if blocked.port == port && !inputs.firewalls.opens(address) {
                targets.push(&target.name);
                evidence.push(format!("{name} → {}: {}", target.name, blocked.error));
                let fails_setup = port == PEER_PORT || next_member(cluster, name) == Some(target);
                stops |= fails_setup && is_first_setup(inputs);
            }
        }
    }
    if targets.is_empty() {
        return None;
    }

    targets.dedup();
    let report = if stops { found } else { warning };
    let values = values!(port = port, nodes = list(&targets));
    Some(report(Key::PORT_FILTERED, None, values).with_evidence(evidence))
}

/// The only member whose client port Verify tests from the node `name`.
fn next_member<'a>(cluster: &'a Cluster, name: &MemberName) -> Option<&'a Member> {
    let index = cluster.members.iter().position(|member| member.name == *name)?;
    cluster.members.get(index + 1).or(cluster.members.first())
}

/// TCP uses the smaller MTU of its two ends, so packets above a peer's own MTU may be lost.
fn check_large_packets(cluster: &Cluster, nodes: &Surveys) -> Option<Diagnosis> {
    let mtu_of = |name: &MemberName| nodes.get(name)?.facts.queries.readiness.found()?.mtu;
    let mut evidence = Vec::new();
    for (name, node) in nodes {
        let Some(readiness) = node.facts.queries.readiness.found() else { continue };
        let Some(mtu) = readiness.mtu else { continue };
        let lost = &readiness.large_packets_lost;
        for peer in cluster.members.iter().filter(|peer| lost.contains(&peer.address.ip())) {
            if mtu_of(&peer.name).is_some_and(|peer_mtu| peer_mtu >= mtu) {
                evidence.push(format!("{name} → {}: no answer to {mtu} bytes", peer.name));
            }
        }
    }
    if evidence.is_empty() {
        return None;
    }
    Some(found(Key::LARGE_PACKETS_LOST, None, values!()).with_evidence(evidence))
}

/// Finds a source address that the peers would refuse. `addresses` and `names` are those in the
/// member's certificate.
pub fn check_source(
    node: &NodeContext<'_>,
    addresses: &[IpAddr],
    names: &[String],
) -> Option<Diagnosis> {
    let NodeContext { cluster, member, facts, inputs, .. } = *node;
    // A missing or temporary address, and a peer that does not answer, have their own findings.
    if node.is_member() || !facts.addresses.contains(&member.address.ip()) {
        return None;
    }
    let source = cluster.members.iter().find_map(|peer| refused_source(node, peer, addresses))?;

    let peers =
        cluster.members.iter().filter(|peer| refused_source(node, peer, addresses) == Some(source));
    let peers = list(&peers.map(|peer| &peer.name).collect::<Vec<_>>());
    let anomaly = format!("sends traffic for {peers} from {source}, not from {}", member.address);
    let values = values!(anomaly = anomaly, address = source);

    let stops = is_first_setup(inputs) && !may_be_accepted(node, source, names);
    let report = if stops { found } else { warning };
    Some(report(Key::WRONG_ROUTE_SOURCE, Some(&member.name), values))
}

/// The address from which the node connects to `peer`, if it is not among the `certified` ones.
fn refused_source(node: &NodeContext<'_>, peer: &Member, certified: &[IpAddr]) -> Option<IpAddr> {
    let NodeContext { member, facts, inputs, .. } = *node;
    let to = peer.address.ip();
    let source = *facts.sources.get(&to)?;
    let answers = matches!(facts.peer_ports.get(&to), Some(PortState::Open | PortState::Refused))
        || inputs.firewalls.opens(to);
    let is_temporary = facts.interfaces.get(&source).is_some_and(|link| link.is_temporary);
    let is_known = [to, member.address.ip()].contains(&source) || certified.contains(&source);
    (answers && !is_temporary && !is_known).then_some(source)
}

/// etcd also accepts a source to which a name in the certificate resolves on the peer
/// (`client/pkg/transport/listener_tls.go`), and two of its settings avoid the problem.
fn may_be_accepted(node: &NodeContext<'_>, source: IpAddr, names: &[String]) -> bool {
    let is_standard = |name: &String| {
        name == "localhost" || node.cluster.members.iter().any(|m| m.name.as_str() == name)
    };
    let avoids_check = node.inputs.etcd.settings.iter().any(|(flag, value)| {
        flag.ends_with("peer-skip-client-san-verification") || value.contains("SetMemberLocalAddr")
    });
    let readiness = node.facts.queries.readiness.found();
    avoids_check
        || !names.iter().all(is_standard)
        || readiness.is_some_and(|readiness| readiness.named_sources.contains(&source))
}
