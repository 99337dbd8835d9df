//! Checks connectivity from a member's node to every other member's peer port, and to the next
//! member's client port.

use std::{
    io::{Read, Write},
    net::SocketAddr,
    time::{Duration, Instant},
};

use serde::de::IgnoredAny;

use super::{EventSink, NodeConnection, SETTLE_TIMEOUT, Verifier, is_fatal};
use crate::{
    cluster::{CLIENT_PORT, Member, PEER_PORT},
    engine::{
        etcd::{
            RequestError,
            connection::{EtcdConnection, get},
        },
        exec::elapsed_micros,
    },
    event::{Observation, RunEvent, observation::PathSeen},
    ssh::{Cancel, Host, HostError},
    steps::verify::PathFault,
};

/// The timeout for connecting, and for each response. It is ample, given etcd's election timeout of
/// 1 s.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Exceeds any MTU, including jumbo frames, as Raft messages can.
const PADDING_BYTES: usize = 10_000;

impl Verifier {
    /// Probes the path to each other member, and emits the results.
    pub(super) fn check_paths(
        &self,
        node: &mut NodeConnection<'_>,
        cancel: &Cancel,
        emit: &mut EventSink<'_>,
    ) -> Result<(), HostError> {
        let started_at = Instant::now();
        let ports = |index| if index == 0 { &[PEER_PORT, CLIENT_PORT][..] } else { &[PEER_PORT] };
        let addresses = self.others.iter().enumerate().flat_map(|(index, other)| {
            ports(index).iter().map(|port| SocketAddr::new(other.address.ip(), *port))
        });
        let addresses: Vec<_> = addresses.collect();
        let answers = self.probe_all(node.host.as_mut(), &addresses);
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
                fault = self.diagnose_path(node, other, *port)?;
                // Tolerate a brief network outage.
                if matches!(fault, Some(PathFault::Timeout(_)))
                    && started_at.elapsed() < SETTLE_TIMEOUT
                {
                    fault = self.diagnose_path(node, other, *port)?;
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
                took_us: elapsed_micros(started_at),
            });
            emit(RunEvent::Seen { what: observation });
        }
        Ok(())
    }

    fn diagnose_path(
        &self,
        node: &mut NodeConnection<'_>,
        other: &Member,
        port: u16,
    ) -> Result<Option<PathFault>, HostError> {
        let to = SocketAddr::new(other.address.ip(), port);
        let started_at = Instant::now();
        let fault = match self.probe_all(node.host.as_mut(), &[to]).pop() {
            Some(Ok(())) => return Ok(None),
            Some(Err(RequestError::Node(error))) if is_fatal(&error) => return Err(error),
            Some(Err(fault)) => fault,
            None => RequestError::TimedOut,
        };
        Ok(Some(match fault {
            RequestError::NotListening(_) if started_at.elapsed() >= TIMEOUT => {
                // sshd is still trying to connect, which blocks other tunnels on this connection.
                let reason = "no second connection to it".to_owned();
                *node.host = (node.reconnect)().ok_or(HostError::Lost { reason })?;
                PathFault::Timeout(port)
            }
            RequestError::NotListening(_) => PathFault::Refused(port),
            RequestError::TimedOut if answers_a_small_packet(node.host.as_mut(), to) => {
                PathFault::LargePackets(port)
            }
            RequestError::TimedOut => PathFault::Timeout(port),
            other => PathFault::Other(other.to_string()),
        }))
    }

    /// Probes the addresses concurrently. If the result is shorter, the remaining ones were not
    /// tried.
    fn probe_all(&self, host: &mut dyn Host, to: &[SocketAddr]) -> Vec<Result<(), RequestError>> {
        let request = get(&format!("/version?{}", "0".repeat(PADDING_BYTES)));
        let dialed = host.dial_all(to, TIMEOUT).into_iter().zip(to);
        let handshakes: Vec<Result<_, RequestError>> = dialed
            .map(|(wire, to)| {
                Ok(self.identity.for_port(to.port()).start_handshake(wire?, to.ip())?)
            })
            .collect();
        let connections: Vec<Result<_, RequestError>> = handshakes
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
    let Ok(mut wire) = host.dial(to, TIMEOUT) else { return false };
    wire.write_all(b"GET / HTTP/1.0\r\n\r\n").is_ok() && wire.read(&mut [0; 1]).is_ok()
}
