//! Checks connectivity from a member's node to every other member's peer port, and to the next
//! member's client port.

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

/// The timeout for connecting, and for each response. It is ample, given etcd's election timeout of
/// 1 s.
const LIMIT: Duration = Duration::from_secs(2);
/// Exceeds any MTU, including jumbo frames, as Raft messages can.
const LARGE: usize = 10_000;

impl Prover {
    /// Probes the path to each other member, and emits the results.
    pub(super) fn reach_others(
        &self,
        node: &mut Node<'_>,
        cancel: &Cancel,
        emit: &mut Tell<'_>,
    ) -> Result<(), HostError> {
        let started_at = Instant::now();
        let ports = |index| if index == 0 { &[PEER_PORT, CLIENT_PORT][..] } else { &[PEER_PORT] };
        let addresses = self.others.iter().enumerate().flat_map(|(index, other)| {
            ports(index).iter().map(|port| SocketAddr::new(other.address.ip(), *port))
        });
        let addresses: Vec<_> = addresses.collect();
        let answers = self.requests(node.host.as_mut(), &addresses);
        let answered =
            addresses.iter().zip(answers).filter_map(|(to, answer)| answer.ok().map(|()| to));
        let answered: Vec<_> = answered.collect();
        for (index, other) in self.others.iter().enumerate() {
            let mut fault = None;
            for port in ports(index) {
                if answered.contains(&&SocketAddr::new(other.address.ip(), *port)) {
                    continue;
                }
                // Retry this address alone, to classify the failure.
                fault = self.reach(node, other, *port)?;
                // Tolerate a brief network outage.
                if matches!(fault, Some(PathFault::Silent(_))) && started_at.elapsed() < SETTLE {
                    fault = self.reach(node, other, *port)?;
                }
                if fault.is_some() {
                    break;
                }
            }
            if cancel.is_cancelled() {
                return Err(HostError::Cancelled);
            }
            let observation = Observation::Path(PathSeen {
                from: self.member.name.clone(),
                to: other.name.clone(),
                address: other.address,
                fault: fault.map(|fault| fault.to_string()),
                took_us: micros(started_at),
            });
            emit(RunEvent::Seen { what: observation });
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
        let started_at = Instant::now();
        let fault = match self.requests(node.host.as_mut(), &[to]).pop() {
            Some(Ok(())) => return Ok(None),
            Some(Err(NoAnswer::Node(error))) if fatal(&error) => return Err(error),
            Some(Err(fault)) => fault,
            None => NoAnswer::TimedOut,
        };
        Ok(Some(match fault {
            NoAnswer::NotListening(_) if started_at.elapsed() >= LIMIT => {
                // sshd is still trying to connect, which blocks other tunnels on this connection.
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

    /// Probes the addresses concurrently. If the result is shorter, the remaining ones were not
    /// tried.
    fn requests(&self, host: &mut dyn Host, to: &[SocketAddr]) -> Vec<Result<(), NoAnswer>> {
        let request = get(&format!("/version?{}", "0".repeat(LARGE)));
        let dialed = host.dial_all(to, LIMIT).into_iter().zip(to);
        let handshakes: Vec<Result<_, NoAnswer>> = dialed
            .map(|(wire, to)| Ok(self.identity.on(to.port()).greet(wire?, to.ip())?))
            .collect();
        let connections: Vec<Result<_, NoAnswer>> = handshakes
            .into_iter()
            .map(|handshake| {
                let mut connection = EtcdConnection::from_handshake(handshake?)?;
                connection.pipeline([&request])?;
                Ok(connection)
            })
            .collect();
        connections
            .into_iter()
            .map(|connection| connection?.receive::<IgnoredAny>().map(drop))
            .collect()
    }
}

/// Whether a small packet gets through. A TLS server either responds to it or closes the
/// connection.
fn answers_a_small_packet(host: &mut dyn Host, to: SocketAddr) -> bool {
    let Ok(mut wire) = host.dial(to, LIMIT) else { return false };
    wire.write_all(b"GET / HTTP/1.0\r\n\r\n").is_ok() && wire.read(&mut [0; 1]).is_ok()
}
