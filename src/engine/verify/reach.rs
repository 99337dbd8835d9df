//! Whether the others can be reached from a member's node: on the peer port, as its etcd does it,
//! and the next one on its client port too.

use std::{
    io::{Read, Write},
    net::SocketAddr,
    time::{Duration, Instant},
};

use serde::de::IgnoredAny;

use super::{Node, Prover, SETTLE, Tell, fatal};
use crate::{
    cluster::{CLIENT_PORT, Member, PEER_PORT},
    engine::{
        etcd::{
            NoAnswer,
            connection::{EtcdConnection, get},
        },
        exec::micros,
    },
    event::{Observation, RunEvent, observation::PathSeen},
    ssh::{Cancel, Host, HostError},
    steps::verify::PathFault,
};

/// How long connecting may take, and each answer. Members are near each other: an election begins
/// after 1 s.
const LIMIT: Duration = Duration::from_secs(2);
/// More bytes than fit into any packet, jumbo frames included: raft sends such requests too.
const LARGE: usize = 10_000;

impl Prover {
    /// Calls all other members; what was seen goes to `tell`.
    pub(super) fn reach_others(
        &self,
        node: &mut Node<'_>,
        cancel: &Cancel,
        tell: &mut Tell<'_>,
    ) -> Result<(), HostError> {
        let first = Instant::now();
        let ports = |nth| if nth == 0 { &[PEER_PORT, CLIENT_PORT][..] } else { &[PEER_PORT] };
        let all = self.others.iter().enumerate().flat_map(|(nth, other)| {
            ports(nth).iter().map(|port| SocketAddr::new(other.address.ip(), *port))
        });
        let all: Vec<_> = all.collect();
        let answers = self.requests(node.host.as_mut(), &all);
        let answered = all.iter().zip(answers).filter_map(|(to, answer)| answer.ok().map(|()| to));
        let answered: Vec<_> = answered.collect();
        for (nth, other) in self.others.iter().enumerate() {
            let mut fault = None;
            for port in ports(nth) {
                if answered.contains(&&SocketAddr::new(other.address.ip(), *port)) {
                    continue;
                }
                // Asked again alone, to learn why there was no answer.
                fault = self.reach(node, other, *port)?;
                // A short loss of the network passes.
                if matches!(fault, Some(PathFault::Silent(_))) && first.elapsed() < SETTLE {
                    fault = self.reach(node, other, *port)?;
                }
                if fault.is_some() {
                    break;
                }
            }
            if cancel.is_cancelled() {
                return Err(HostError::Cancelled);
            }
            let what = Observation::Path(PathSeen {
                from: self.member.name.clone(),
                to: other.name.clone(),
                address: other.address,
                fault: fault.map(|fault| fault.to_string()),
                took_us: micros(first),
            });
            tell(RunEvent::Seen { what });
        }
        Ok(())
    }

    fn reach(
        &self,
        node: &mut Node<'_>,
        other: &Member,
        port: u16,
    ) -> Result<Option<PathFault>, HostError> {
        let to = SocketAddr::new(other.address.ip(), port);
        let began = Instant::now();
        let fault = match self.requests(node.host.as_mut(), &[to]).pop() {
            Some(Ok(())) => return Ok(None),
            Some(Err(NoAnswer::Node(error))) if fatal(&error) => return Err(error),
            Some(Err(fault)) => fault,
            None => NoAnswer::TimedOut,
        };
        Ok(Some(match fault {
            NoAnswer::NotListening(_) if began.elapsed() >= LIMIT => {
                // The node still tries, and opens no other tunnel on that connection meanwhile.
                let reason = "no second connection to it".to_owned();
                *node.host = (node.connect)().ok_or(HostError::Lost { reason })?;
                PathFault::Silent(port)
            }
            NoAnswer::NotListening(_) => PathFault::Refused(port),
            NoAnswer::TimedOut if answers_a_small_packet(node.host.as_mut(), to) => {
                PathFault::LargePackets(port)
            }
            NoAnswer::TimedOut => PathFault::Silent(port),
            other => PathFault::Other(other.to_string()),
        }))
    }

    /// Asks them all at the same time. Those whose answer is missing have not been tried.
    fn requests(&self, host: &mut dyn Host, to: &[SocketAddr]) -> Vec<Result<(), NoAnswer>> {
        let version = get(&format!("/version?{}", "0".repeat(LARGE)));
        let dialed = host.dial_all(to, LIMIT).into_iter().zip(to);
        let greeted: Vec<Result<_, NoAnswer>> = dialed
            .map(|(wire, to)| Ok(self.identity.on(to.port()).greet(wire?, to.ip())?))
            .collect();
        let asked: Vec<Result<_, NoAnswer>> = greeted
            .into_iter()
            .map(|greeted| {
                let mut open = EtcdConnection::from_handshake(greeted?)?;
                open.pipeline([&version])?;
                Ok(open)
            })
            .collect();
        asked.into_iter().map(|open| open?.receive::<IgnoredAny>().map(drop)).collect()
    }
}

/// Whether anything comes back for a few bytes: a TLS server answers them, or hangs up.
fn answers_a_small_packet(host: &mut dyn Host, to: SocketAddr) -> bool {
    let Ok(mut wire) = host.dial(to, LIMIT) else { return false };
    wire.write_all(b"GET / HTTP/1.0\r\n\r\n").is_ok() && wire.read(&mut [0; 1]).is_ok()
}
