//! Tells a machine that is too slow for etcd from a network that is.
//!
//! etcd's own log is misleading. A member without CPU time logs slow disk syncs, and its peers log
//! network timeouts (measured with 3.4 and 3.6). So the kernel's pressure stall information (PSI)
//! decides which resource etcd has waited for. The network is blamed only between two machines that
//! show no sign of overload.

use std::net::IpAddr;

use super::{Histogram, gauge, whole};
use crate::{
    base::words::list,
    cluster::{MemberId, MemberName},
    logic::{
        findings::{Diagnosis, Key, found, journal, values},
        script::Script,
        survey::PROCESS_AGE,
    },
};

/// From this CPU pressure on, a lack of CPU time explains slow syncs, late heartbeats and timeouts.
const STARVED_PERCENT: u32 = 20;
/// From this CPU pressure on, a lack of CPU time is reported even without any other symptom.
const SEVERELY_STARVED_PERCENT: u32 = 50;
/// This CPU pressure, averaged over five minutes, is enough to time out a peer's connection. So the
/// network is not blamed for such a machine's timeouts.
const SUSPECT_PERCENT: u32 = 5;
/// The five-minute pressure, in hundredths of a percent, of a single wait of one second. That is
/// the shortest sync that etcd logs as slow.
const ONE_SLOW_SYNC: u32 = 33;
/// etcd's read timeout on a peer connection. A timeout counts only if the peer had been running for
/// longer than this; otherwise, the peer was simply down.
const PEER_TIMEOUT_SECS: u64 = 5;
/// A slower round trip points to a network problem: this is above the usual latency between
/// continents, and about TCP's shortest retransmission timeout. It is a bucket bound of etcd's
/// histogram.
const SLOW_ROUND_TRIP_SECS: f64 = 0.2048;
/// Fewer samples are not judged. etcd measures two round trips to each peer every 30 s.
const MIN_ROUND_TRIPS: f64 = 6.0;
/// etcd logs a sync as slow from 1 s on. This is the next bucket bound of its histogram.
const SLOW_SYNC_SECS: f64 = 1.024;
/// A longer sync holds up a heartbeat, which is due every 100 ms. This is the next bucket bound of
/// etcd's histogram. etcd recommends 10 ms, but tolerates anything in between.
const HARMFUL_SYNC_SECS: f64 = 0.128;
/// Fewer harmful syncs can come from one hiccup, such as a package installation.
const MIN_HARMFUL_SYNCS: f64 = 10.0;
const MAX_QUOTED_CHARS: usize = 200;

/// Returns the script whose output [`NodeOverload::parse`] reads.
pub fn script(active_pid: Option<u32>) -> Script {
    Script::builder()
        .args(active_pid)
        .include(PROCESS_AGE)
        .include(include_str!("strain.sh"))
        .build()
}

/// What a member's metrics have counted since etcd started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OverloadMetrics {
    /// Late heartbeats, slow syncs and reads, and changes of leader.
    incidents: u64,
    started_unix: Option<u64>,
    /// The peers to which most round trips were slow.
    slow_peers: Vec<MemberId>,
    /// More than 1 in 100 syncs have held up a heartbeat, and too many for one hiccup.
    pub has_slow_disk: bool,
}

impl OverloadMetrics {
    pub fn parse(metrics: &str) -> Self {
        let count = |name| gauge(metrics, name);
        let syncs = Histogram::of_fsyncs(metrics);
        let harmful = syncs.above(HARMFUL_SYNC_SECS);
        let incidents = [
            count("etcd_server_heartbeat_send_failures_total"),
            count("etcd_server_slow_read_indexes_total"),
            count("etcd_server_leader_changes_seen_total").map(|all| all.saturating_sub(1)),
            Some(whole(syncs.above(SLOW_SYNC_SECS))),
        ];
        Self {
            incidents: incidents.into_iter().flatten().fold(0, u64::saturating_add),
            started_unix: count("process_start_time_seconds"),
            slow_peers: Self::parse_slow_peers(metrics),
            has_slow_disk: harmful >= MIN_HARMFUL_SYNCS && harmful * 100.0 > syncs.total(),
        }
    }

    /// The peers to which most round trips are slow.
    fn parse_slow_peers(metrics: &str) -> Vec<MemberId> {
        const ROUND_TRIPS: &str = "etcd_network_peer_round_trip_time_seconds";
        // Extract these lines once, because they are scanned again for each peer's histogram.
        let round_trips: String =
            metrics.split_inclusive('\n').filter(|line| line.starts_with(ROUND_TRIPS)).collect();
        let counts = round_trips.lines().filter_map(|line| line.strip_prefix(ROUND_TRIPS));
        let peers =
            counts.filter_map(|line| Some(line.strip_prefix("_count{To=\"")?.split_once('"')?.0));

        let is_slow = |peer: &&str| {
            let times = Histogram::parse(&round_trips, ROUND_TRIPS, &format!("To=\"{peer}\","));
            times.total() >= MIN_ROUND_TRIPS
                && times.above(SLOW_ROUND_TRIP_SECS) * 2.0 > times.total()
        };
        peers.filter(is_slow).filter_map(|id| id.parse().ok()).collect()
    }

    /// Whether the metrics justify an SSH login to read the node's recent log. The counters never
    /// go down, so one incident per hour of uptime is tolerated.
    pub fn show_overload(&self, now_unix: u64) -> bool {
        let hours = self.started_unix.map(|started| now_unix.saturating_sub(started) / 3600);
        !self.slow_peers.is_empty() || hours.is_some_and(|hours| self.incidents > hours)
    }
}

/// The share of time in which etcd has waited for a resource, in hundredths of a percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Pressure {
    avg10: u32,
    avg60: u32,
    avg300: u32,
}

impl Pressure {
    /// Parses `avg10=73.33 avg60=22.87 avg300=5.33 total=17513099`.
    fn parse(line: &str) -> Option<Self> {
        let mut averages =
            line.split(' ').map(|word| word.split_once('=')?.1.replace('.', "").parse().ok());
        Some(Self { avg10: averages.next()??, avg60: averages.next()??, avg300: averages.next()?? })
    }

    fn highest_percent(self) -> u32 {
        self.avg10.max(self.avg60).max(self.avg300) / 100
    }
}

/// The signs of overload that the kernel and etcd's log on one node show for the last five minutes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeOverload {
    uptime_secs: u64,
    /// `None` on a kernel without pressure stall information, as is RHEL's by default.
    cpu: Option<Pressure>,
    io: Option<Pressure>,
    slow_syncs: Vec<String>,
    late_heartbeats: Vec<String>,
    /// Each line with its age in seconds.
    timeouts: Vec<(u64, String)>,
}

impl NodeOverload {
    /// Returns `None` if etcd does not run on the node.
    pub fn parse(output: &str) -> Option<Self> {
        let values = |key| output.lines().filter_map(move |line| line.strip_prefix(key));
        let log = values("log ").filter_map(|line| {
            let (age, text) = line.split_once(' ')?;
            Some((age.parse().ok()?, text.to_owned()))
        });
        let with = |patterns: &[&str]| -> Vec<(u64, String)> {
            log.clone().filter(|(_, text)| patterns.iter().any(|p| text.contains(p))).collect()
        };
        let texts = |patterns| with(patterns).into_iter().map(|(_, text)| text).collect();
        Some(Self {
            uptime_secs: values("uptime ").next()?.parse().ok()?,
            cpu: values("cpu ").find_map(Pressure::parse),
            io: values("io ").find_map(Pressure::parse),
            slow_syncs: texts(&["slow fdatasync", "sync duration of"]),
            late_heartbeats: texts(&["heartbeat on time"]),
            timeouts: with(&["i/o timeout", "Client.Timeout"]),
        })
    }

    fn last_stall(&self) -> Option<&String> {
        self.slow_syncs.last().or(self.late_heartbeats.last())
    }

    /// Whether the kernel rules out that the slow syncs were only waits for a CPU.
    fn has_waited_for_disk(&self) -> bool {
        self.cpu.is_some_and(|cpu| {
            cpu.avg300 < ONE_SLOW_SYNC || self.io.is_some_and(|io| io.avg300 > cpu.avg300)
        })
    }

    fn is_calm(&self) -> bool {
        self.last_stall().is_none()
            && self.cpu.is_none_or(|cpu| {
                cpu.highest_percent() < STARVED_PERCENT && cpu.avg300 / 100 < SUSPECT_PERCENT
            })
    }
}

/// A member whose node was inspected.
#[derive(Clone, Copy, Debug)]
pub struct InspectedMember<'a> {
    pub name: &'a MemberName,
    pub ip: IpAddr,
    /// `None` if the member has not answered.
    pub id: Option<MemberId>,
    pub node: &'a NodeOverload,
    pub metrics: Option<&'a OverloadMetrics>,
}

impl InspectedMember<'_> {
    /// The latest evidence that this member's messages were slow to reach `peer` while `peer` was
    /// running.
    fn slow_path_evidence(&self, peer: &Self) -> Option<String> {
        let host = if peer.ip.is_ipv6() { format!("[{}]", peer.ip) } else { peer.ip.to_string() };
        let destinations =
            [format!("->{host}:"), format!("dial tcp {host}:"), format!("//{host}:")];
        let timeout = self.node.timeouts.iter().rfind(|(age, line)| {
            age.saturating_add(PEER_TIMEOUT_SECS) < peer.node.uptime_secs
                && destinations.iter().any(|destination| line.contains(destination))
        });
        if let Some((_, line)) = timeout {
            return Some(quote(self.name, line));
        }

        let is_far = self.metrics?.slow_peers.contains(&peer.id?);
        is_far.then(|| format!("{}: most round trips to {} take over 200 ms", self.name, peer.name))
    }

    fn machine_finding(&self, all: &[Self]) -> Option<Diagnosis> {
        let Self { name, node, .. } = *self;
        let stall = node.last_stall().map(|line| quote(name, line));
        let peer_evidence = || all.iter().find_map(|peer| peer.slow_path_evidence(self));
        let sign = stall.clone().or_else(peer_evidence);
        let starved = node.cpu.filter(|cpu| {
            cpu.avg10 / 100 >= SEVERELY_STARVED_PERCENT
                || (sign.is_some() && cpu.highest_percent() >= STARVED_PERCENT)
        });

        let finding = if let Some(cpu) = starved {
            found(Key::STARVED_CPU, Some(name), values!(percent = cpu.highest_percent()))
        } else if !node.slow_syncs.is_empty() && node.has_waited_for_disk() {
            found(Key::DISK_STALLS, Some(name), values!())
        } else {
            // One heartbeat can be late on any machine.
            let is_repeated =
                !node.slow_syncs.is_empty() || node.late_heartbeats.len() >= all.len();
            if !is_repeated {
                return None;
            }
            found(Key::SLOW_MACHINE, Some(name), values!())
        };
        Some(finding.with_evidence(sign.into_iter().collect()))
    }
}

fn quote(node: &MemberName, line: &str) -> String {
    format!("{node}: {}", journal::message(line)).chars().take(MAX_QUOTED_CHARS).collect()
}

/// One finding for each machine that is too slow.
pub fn machine_findings(members: &[InspectedMember<'_>]) -> Vec<Diagnosis> {
    members.iter().filter_map(|member| member.machine_finding(members)).collect()
}

/// Reports the members that respond and show no overload, but had trouble reaching each other.
pub fn network_finding(members: &[InspectedMember<'_>]) -> Option<Diagnosis> {
    let calm: Vec<_> = members.iter().filter(|m| m.id.is_some() && m.node.is_calm()).collect();
    let mut pairs = Vec::new();
    let mut evidence = Vec::new();
    for (index, one) in calm.iter().enumerate() {
        for other in calm.iter().skip(index + 1) {
            if let Some(line) =
                one.slow_path_evidence(other).or_else(|| other.slow_path_evidence(one))
            {
                pairs.push([one.name, other.name]);
                evidence.push(line);
            }
        }
    }

    let is_in = |name: &&MemberName, pair: &[&MemberName; 2]| pair.contains(name);
    let common = pairs.first()?.iter().copied().find(|n| pairs.iter().all(|pair| is_in(n, pair)));
    let involved = calm.iter().map(|m| m.name).filter(|n| pairs.iter().any(|pair| is_in(n, pair)));
    let others: Vec<_> = involved.filter(|name| Some(*name) != common).collect();
    let between = match common {
        Some(common) if others.len() > 1 => format!("{common} and its peers {}", list(&others)),
        Some(common) => format!("{common} and {}", list(&others)),
        None => list(&others),
    };

    evidence.truncate(3);
    let [source, target] = *pairs.first()?;
    let address = calm.iter().find(|member| member.name == target)?.ip;
    let values = values!(nodes = between, source = source, address = address);
    Some(found(Key::SLOW_NETWORK, None, values).with_evidence(evidence))
}

#[cfg(test)]
mod tests;
