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
    cluster::Member,
    logic::{
        record::{Event, Observation},
        steps::verify::{PathFault, measurement::Measurement},
        survey::{
            endpoint::Port,
            observation::PathSeen,
            response::{DataHash, HashKvResponse},
            route,
        },
    },
    runtime::{
        engine::{
            etcd::{
                RequestError,
                client::{data_hash, hash_request},
                connection::{EtcdConnection, get},
            },
            exec::{elapsed_micros, run_all},
            scheduler::HashRequest,
        },
        ssh::{Cancel, Host, HostError, https::Request},
    },
};

/// The timeout for connecting, and for each response. It is ample, given etcd's election timeout of
/// 1 s.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The timeout for hashing a database of 10 MB.
const QUICK_HASH_TIMEOUT: Duration = Duration::from_secs(20);
/// The exit status of timeout(1).
const TIMED_OUT: i32 = 124;
/// Exceeds any MTU, including jumbo frames, as Raft messages can.
const PADDING_BYTES: usize = 10_000;

/// A port of another member.
type Path<'a> = (&'a Member, Port);

impl Verifier {
    /// Probes the path to each other member, and emits the results. Returns the requested hash.
    pub(super) fn check_paths(
        &self,
        node: &mut NodeConnection<'_>,
        wanted: Option<&HashRequest>,
        cancel: &Cancel,
        measurement: &mut Measurement,
        emit: &mut EventSink<'_>,
    ) -> Result<Option<DataHash>, HostError> {
        let started_at = Instant::now();
        let paths = self.paths();
        let mut target = wanted.and_then(|wanted| {
            Some((self.others.iter().find(|other| other.name == wanted.member)?, wanted))
        });

        // A small database is hashed on the probe's connection, which saves a handshake.
        let quick = target.filter(|(_, wanted)| wanted.timeout <= QUICK_HASH_TIMEOUT);
        let quick = quick.map(|(other, wanted)| ((other, Port::Peer), wanted.revision));
        let (answers, hash) = self.probe_all(node.host.as_mut(), &paths, quick);
        let answered: Vec<_> = paths
            .iter()
            .zip(answers)
            .filter(|(_, answer)| answer.is_ok())
            .map(|(to, _)| to)
            .collect();

        for other in self.others.iter().filter(|other| paths.iter().any(|(to, _)| to == other)) {
            let unanswered =
                paths.iter().filter(|path| path.0 == other && !answered.contains(path));
            let fault = self.first_fault(node, unanswered.copied(), started_at)?;
            if cancel.is_cancelled() {
                return Err(HostError::Cancelled);
            }
            if fault.is_some() {
                target.take_if(|(member, _)| member.name == other.name);
            }

            let observation = Observation::Path(PathSeen {
                from: self.member.name.clone(),
                to: other.name.clone(),
                address: other.address,
                fault: fault.as_ref().map(ToString::to_string),
                took_us: elapsed_micros(started_at),
            });
            emit(Event::Seen { what: observation });
            measurement.path_faults.extend(fault.map(|fault| (other.name.clone(), fault)));
        }

        Ok(hash.or_else(|| {
            let (member, HashRequest { revision, timeout, .. }) = target?;
            data_hash(node.host.as_mut(), member, &self.identity, *revision, *timeout)
        }))
    }

    /// Every other member's peer port, and the next member's client port.
    fn paths(&self) -> Vec<Path<'_>> {
        let mut paths = Vec::new();
        for (index, other) in self.others.iter().enumerate() {
            paths.push((other, Port::Peer));
            if index == 0 {
                paths.push((other, Port::Client));
            }
        }
        paths.retain(|(to, port)| self.identity.can_reach(to, *port));
        paths
    }

    /// Retries each path alone, to classify its failure. `started_at` is the time of the first probe.
    fn first_fault<'a>(
        &self,
        node: &mut NodeConnection<'_>,
        paths: impl Iterator<Item = Path<'a>>,
        started_at: Instant,
    ) -> Result<Option<PathFault>, HostError> {
        for (other, port) in paths {
            let mut fault = self.diagnose_path(node, other, port)?;
            // Tolerate a brief network outage.
            if matches!(fault, Some(PathFault::Timeout(_))) && started_at.elapsed() < SETTLE_TIMEOUT
            {
                fault = self.diagnose_path(node, other, port)?;
            }
            if fault.is_some() {
                return Ok(fault);
            }
        }
        Ok(None)
    }

    fn diagnose_path(
        &self,
        node: &mut NodeConnection<'_>,
        other: &Member,
        kind: Port,
    ) -> Result<Option<PathFault>, HostError> {
        let to = self.identity.endpoint(other, kind).address;
        let started_at = Instant::now();
        let port = to.port();
        let fault = match self.probe_all(node.host.as_mut(), &[(other, kind)], None).0.pop() {
            Some(Ok(())) => return Ok(None),
            Some(Err(RequestError::Node(error))) if is_fatal(&error) => return Err(error),
            Some(Err(fault)) => fault,
            None => RequestError::TimedOut,
        };

        Ok(Some(match fault {
            RequestError::NotListening(_) if started_at.elapsed() >= TIMEOUT => {
                PathFault::Timeout(port)
            }
            RequestError::NotListening(_) => connection_fault(node.host.as_mut(), to)?,
            RequestError::TimedOut if answers_a_small_packet(node.host.as_mut(), to) => {
                PathFault::LargePackets(port)
            }
            RequestError::TimedOut => PathFault::Timeout(port),
            other => PathFault::Other(other.to_string()),
        }))
    }

    /// Probes the addresses concurrently. If the result is shorter, the remaining ones were not
    /// tried. `hash_at` is a path that is also asked for its hash, and the revision.
    fn probe_all(
        &self,
        host: &mut dyn Host,
        to: &[Path<'_>],
        hash_at: Option<(Path<'_>, Option<u64>)>,
    ) -> (Vec<Result<(), RequestError>>, Option<DataHash>) {
        let revision_for = |to: &Path<'_>| Some(hash_at.filter(|(at, _)| at == to)?.1);

        let addresses =
            to.iter().map(|(member, port)| self.identity.endpoint(member, *port).address);
        let dialed = host.dial_all(&addresses.collect::<Vec<_>>(), TIMEOUT).into_iter().zip(to);
        let handshakes: Vec<Result<_, RequestError>> = dialed
            .map(|(wire, (member, port))| self.identity.start_handshake(wire?, member, *port))
            .collect();

        let connections: Vec<Result<_, RequestError>> = handshakes
            .into_iter()
            .zip(to)
            .map(|(handshake, to)| {
                let mut connection = EtcdConnection::from_handshake(handshake?)?;
                let second = revision_for(to).map(hash_request);
                connection.pipeline([&self.padded_request(*to)].into_iter().chain(&second))?;
                Ok(connection)
            })
            .collect();

        let mut hash = None;
        let answers = connections.into_iter().zip(to).map(|(connection, to)| {
            let mut connection = connection?;
            connection.receive::<IgnoredAny>()?;
            if let Some(revision) = revision_for(to) {
                let response = connection.receive::<HashKvResponse>();
                hash = response.ok().and_then(|response| response.data_hash(revision));
            }
            Ok(())
        });
        (answers.collect(), hash)
    }

    fn padded_request(&self, (member, port): Path<'_>) -> Request {
        // Without TLS, etcd takes a request with such a long first line for another protocol.
        let padding = if self.identity.endpoint(member, port).has_tls { PADDING_BYTES } else { 0 };
        get(&format!("/version?{}", "0".repeat(padding)))
    }
}

/// Asks the node why it cannot connect, because sshd reports every error in the same way.
fn connection_fault(host: &mut dyn Host, to: SocketAddr) -> Result<PathFault, HostError> {
    let ip = to.ip();
    let port = to.port();
    let seconds = TIMEOUT.as_secs();
    let connect =
        format!("LC_ALL=C timeout {seconds} bash -c 'exec 3<>/dev/tcp/{ip}/{port}' 2>&1\n");
    let output = run_all(host, &[&connect])?.pop();
    if output.as_ref().is_some_and(|output| output.status == TIMED_OUT) {
        return Ok(PathFault::Timeout(port));
    }
    let error =
        output.as_ref().and_then(|output| output.stdout.lines().next()?.split_once("connect: "));
    let Some(error) = error.map(|(_, error)| error.to_lowercase()) else {
        return Ok(PathFault::Refused(port));
    };

    let locate = format!("{}is_blocked_here {ip} {port}\n", route::FUNCTION);
    let is_local = run_all(host, &[&locate])?.pop().is_some_and(|output| output.status == 0);
    Ok(if !is_local && error == "connection refused" {
        PathFault::Refused(port)
    } else if !is_local && route::may_be_rejection(&error) {
        PathFault::Rejected(port, error)
    } else {
        PathFault::Unopened(port, error)
    })
}

/// Whether a small packet gets through. A TLS server either responds to it or closes the
/// connection.
fn answers_a_small_packet(host: &mut dyn Host, to: SocketAddr) -> bool {
    let Ok(mut wire) = host.dial(to, TIMEOUT) else { return false };
    wire.write_all(b"GET / HTTP/1.0\r\n\r\n").is_ok() && wire.read(&mut [0; 1]).is_ok()
}
