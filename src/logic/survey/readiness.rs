//! Probes a future member for the faults that would otherwise show only once etcd runs. Read-only.
//!
//! The survey leaves these probes out, because it runs many times, and on every healthy member.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    time::Duration,
};

use super::{
    CONNECT, Facts,
    facts::PortState,
    path_problem::{self, PathProblem, ProblemKind},
};
use crate::{
    cluster::{Cluster, Member},
    logic::script::{Script, layout},
};

/// The headers of IP and UDP together.
const IPV4_HEADER_BYTES: u32 = 28;
const IPV6_HEADER_BYTES: u32 = 48;

/// What the probes have found. A probe without a clear result adds nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Readiness {
    pub paths: Vec<PathProblem>,
    /// Those of [`Facts::other_programs`] that this machine cannot run.
    pub broken_programs: Vec<String>,
    /// The `ExecStart=` lines in the drop-ins of etcd's unit, in systemd's order.
    pub start_lines: Vec<StartLine>,
    /// The flags in `DAEMON_ARGS`, without their values.
    pub daemon_flags: Vec<String>,
    /// A drop-in's demand that cannot be met: `requires disk.service, which is masked`.
    pub dependency: Option<String>,
    pub is_loopback_down: bool,
    /// The source addresses, other than the member's, that have a host name.
    pub named_sources: BTreeSet<IpAddr>,
    /// By the peer's address.
    pub blocked_ports: BTreeMap<IpAddr, BlockedPort>,
    /// The MTU of the device that has the member's address.
    pub mtu: Option<u32>,
    /// The peers that answer a small packet, but none of the size [`Self::mtu`].
    pub large_packets_lost: BTreeSet<IpAddr>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartLine {
    pub path: String,
    /// The command's flags, without their values. `None` for an empty line, which discards the
    /// earlier commands.
    pub flags: Option<Vec<String>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockedPort {
    pub port: u16,
    pub error: String,
}

/// Builds the script whose output [`Readiness::parse`] reads. `facts` are the node's survey.
pub fn script(cluster: &Cluster, member: &Member, facts: &Facts) -> Script {
    let address = member.address.ip();
    let ports = facts.peer_ports.iter();
    let peers = ports.filter(|(_, state)| matches!(state, PortState::Open | PortState::Refused));
    let other_sources = facts.sources.values().filter(|source| **source != address);
    let device = facts.interfaces.get(&address).map_or("", |interface| interface.device.as_str());

    let data = cluster.data_dir.join("member").display().to_string();
    let paths = [layout::CA, layout::CERT, layout::KEY, layout::ENV_FILE, layout::PROFILE, &data];

    Script::builder()
        .var("programs", word_list(facts.other_programs.iter()))
        .var("peers", word_list(peers.map(|(peer, _)| peer)))
        .var("other_sources", word_list(other_sources))
        .var("device", device)
        .var("header_bytes", if address.is_ipv6() { IPV6_HEADER_BYTES } else { IPV4_HEADER_BYTES })
        .args(paths)
        .include(CONNECT)
        .include(path_problem::FUNCTIONS)
        .include(include_str!("readiness/machine.sh"))
        .include(include_str!("readiness/network.sh"))
        .build()
        .with_timeout(Duration::from_mins(2))
}

fn word_list(items: impl Iterator<Item = impl ToString>) -> String {
    let distinct: BTreeSet<_> = items.map(|item| item.to_string()).collect();
    Vec::from_iter(distinct).join(" ")
}

impl Readiness {
    pub fn parse(output: &str) -> Self {
        let words = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        let mut found = Self::default();
        for (key, rest) in output.lines().filter_map(|line| line.split_once(' ')) {
            match key {
                "problem" => found.paths.extend(PathProblem::parse(rest)),
                "broken" => found.broken_programs.push(rest.to_owned()),
                "command" | "no-command" => {
                    let Some((flags, path)) = rest.split_once('/') else { continue };
                    let flags = (key == "command").then(|| words(flags));
                    found.start_lines.push(StartLine { path: format!("/{path}"), flags });
                }
                "arguments" => found.daemon_flags = words(rest),
                "dependency" => found.dependency = Some(rest.to_owned()),
                "loopback" => found.is_loopback_down = true,
                "named" => found.named_sources.extend(rest.parse::<IpAddr>()),
                "blocked" => {
                    // A rejection comes first, and explains a later timeout.
                    if let Some((peer, blocked)) = BlockedPort::parse(rest) {
                        found.blocked_ports.entry(peer).or_insert(blocked);
                    }
                }
                "mtu" => found.mtu = rest.parse().ok(),
                "lost" => found.large_packets_lost.extend(rest.parse::<IpAddr>()),
                _ => {}
            }
        }
        found
    }

    /// Whether the result has something that the user or a task has to change.
    pub fn has_obstacle(&self) -> bool {
        !self.paths.is_empty()
            || !self.broken_programs.is_empty()
            || !self.start_lines.is_empty()
            || !self.daemon_flags.is_empty()
            || self.dependency.is_some()
            || self.is_loopback_down
            || !self.blocked_ports.is_empty()
    }

    pub fn is_immutable(&self, place: &str) -> bool {
        let mut problems = self.paths.iter();
        problems.any(|problem| problem.kind == ProblemKind::Immutable && problem.place == place)
    }
}

impl BlockedPort {
    /// Parses `PEER PORT ERROR`.
    fn parse(text: &str) -> Option<(IpAddr, Self)> {
        let mut fields = text.splitn(3, ' ');
        let peer = fields.next()?.parse().ok()?;
        let port = fields.next()?.parse().ok()?;
        Some((peer, Self { port, error: fields.next()?.to_lowercase() }))
    }
}
