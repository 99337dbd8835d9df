//! Verifies a member by querying etcd through its node's SSH connection.

mod reach;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use serde::de::IgnoredAny;

use super::{
    config::RunConfig,
    diagnose::failures,
    etcd::{
        RequestError,
        client::{EtcdClient, Extras, Reply},
        identity::TlsIdentity,
    },
    exec::{elapsed_micros, run_all, unix_ms},
    job::{JobResult, VerifyCheck},
    vault::Vault,
};
use crate::{
    cluster::{EtcdVersion, Member, MemberName},
    logic::{
        findings::Diagnosis,
        record::{Event, Intent, Observation},
        script::Script,
        steps::verify::{
            self, Query,
            measurement::{FailedRequest, Measurement},
            stall::{self, Position},
            strain::{self, NodeOverload},
        },
        survey::{MemberAnswer, PROCESS_AGE, response::RangeResponse},
    },
    pki::Bundle,
    runtime::ssh::{Cancel, Host, HostError, https::TlsFault},
};

/// How long a ready member may take to learn about all the others.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(5);
/// A connection that a firewall has blocked resumes only at TCP's next retransmission. Linux
/// waits up to 120 s between two of them.
const RESUME_TIMEOUT: Duration = Duration::from_secs(130);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// An etcd that has just started, and that systemd has restarted this often, is in a restart loop.
const MIN_LOOP_RESTARTS: u32 = 3;

/// The resolution of process start times in `/proc`.
const CLOCK_TICK: Duration = Duration::from_millis(10);

/// Prints etcd's unit state and uptime. systemd is not asked while `active_pid` runs.
fn uptime_script(active_pid: Option<u32>) -> Script {
    let functions = Script::builder().args(active_pid).include(PROCESS_AGE);
    functions.include(include_str!("verify/uptime.sh")).build()
}

pub struct Verifier {
    member: Member,
    others: Vec<Member>,
    identity: TlsIdentity,
    /// The certificates on this computer.
    vault: Arc<Vault>,
    /// When the run began, in Unix seconds.
    started_unix: i64,
    intent: Intent,
}

enum QueryOutcome {
    Responded,
    /// The cluster does not accept this certificate yet.
    CertificateRejected,
    NoResponse,
}

type EventSink<'a> = dyn FnMut(Event) + 'a;

/// A replaceable SSH connection to the member's node.
pub struct NodeConnection<'a> {
    pub host: &'a mut Box<dyn Host>,
    /// The etcd that was last seen active on this node.
    pub active_pid: Option<u32>,
    /// When this run last changed the node's firewall.
    pub firewall_changed_at: Option<Instant>,
}

impl Verifier {
    /// Creates a verifier that authenticates with the member's certificate and key.
    ///
    /// # Errors
    /// If the certificate or key is missing or invalid.
    pub fn new(config: &RunConfig, member: &Member) -> Result<Self, Box<Diagnosis>> {
        let identity = TlsIdentity::for_member(&config.vault, &member.name).map_err(|error| {
            Box::new(failures::unusable_certificate(&member.name, &error.to_string()))
        })?;

        // Start with the next member, so that each client port is checked by exactly one node.
        let members = &config.cluster.members;
        let own_index = members.iter().position(|m| m.name == member.name).unwrap_or_default();
        let after = members.iter().skip(own_index + 1);
        let others = after.chain(members.iter().take(own_index)).cloned().collect();

        let vault = Arc::clone(&config.vault);
        Ok(Self {
            member: member.clone(),
            others,
            identity,
            vault,
            started_unix: config.started_unix,
            intent: config.intent,
        })
    }

    /// Whether the local copy of the member's certificate has expired.
    fn local_certificate_expired(&self) -> bool {
        self.vault.tls(&self.member.name).is_some_and(|(files, key)| {
            let bundle = Bundle::read(files.ca.as_bytes(), files.cert.as_bytes(), key);
            bundle.is_ok_and(|bundle| bundle.ends().is_some_and(|end| end <= self.started_unix))
        })
    }

    /// Runs one check. Observations are emitted as events, or stored in `measurement`.
    ///
    /// # Errors
    /// If the SSH connection is lost. An unresponsive member is a finding, not an error.
    pub fn run_check(
        &self,
        check: &VerifyCheck,
        version: EtcdVersion,
        mut node: NodeConnection<'_>,
        cancel: &Cancel,
        measurement: &mut Measurement,
        emit: &mut EventSink<'_>,
    ) -> Result<JobResult, HostError> {
        match check {
            VerifyCheck::Member(hash) => {
                let started_at = Instant::now();
                let outcome =
                    self.query_until_settled(version, &mut node, cancel, measurement, emit)?;
                if !matches!(outcome, QueryOutcome::CertificateRejected) {
                    let fetched =
                        self.check_paths(&mut node, hash.as_ref(), cancel, measurement, emit)?;
                    measurement.peer_hash = hash.as_ref().map(|h| h.member.clone()).zip(fetched);
                }

                self.inspect_process(&mut node, &outcome, started_at.elapsed(), measurement, emit)?;
                Ok(JobResult::Verified)
            }
            VerifyCheck::Write(value) => {
                self.write(value, version, node.host.as_mut(), measurement, emit)
            }
            VerifyCheck::Read(value) => {
                self.read_back(value, version, node.host.as_mut(), measurement, emit)
            }
        }
    }

    /// Checks that an etcd that has answered has run for all of `elapsed`. A check also measures the
    /// node's load, in the same round trip.
    fn inspect_process(
        &self,
        node: &mut NodeConnection<'_>,
        outcome: &QueryOutcome,
        elapsed: Duration,
        measurement: &mut Measurement,
        emit: &mut EventSink<'_>,
    ) -> Result<(), HostError> {
        let has_answered = !matches!(outcome, QueryOutcome::NoResponse);
        let is_check = self.intent == Intent::Check;
        let unit = uptime_script(node.active_pid);
        let strain = strain::script(node.active_pid);
        let mut scripts = Vec::new();
        if has_answered {
            scripts.push(unit.text.as_str());
        }
        if is_check {
            scripts.push(strain.text.as_str());
        }
        let mut outputs = run_all(node.host.as_mut(), &scripts)?;

        if is_check {
            measurement.strain =
                outputs.pop().and_then(|output| NodeOverload::parse(&output.stdout));
        }
        if has_answered {
            let unit = outputs.pop().map_or_default(|answer| answer.stdout);
            let uptime_ms = uptime(&unit).and_then(|up| i64::try_from(up.as_millis()).ok());
            measurement.started_ms = uptime_ms.map(|ms| unix_ms() - ms);
            measurement.recent_restarts = recent_restarts(&unit);
            if !ran_for(&unit, elapsed) {
                emit(failures::restarted(&self.member.name, &unit).into());
            }
        }
        Ok(())
    }

    fn write(
        &self,
        value: &str,
        version: EtcdVersion,
        host: &mut dyn Host,
        measurement: &mut Measurement,
        emit: &mut EventSink<'_>,
    ) -> Result<JobResult, HostError> {
        let started_at = Instant::now();
        let value = verify::pad_beyond_mtu(value);
        let answer = self
            .client(version, host)
            .call::<IgnoredAny>(&Query::Write(&value))
            .map_err(|error| blame(host, error));

        self.report_outcome(answer.map(|_| JobResult::Written), measurement, emit, |by| {
            Observation::Written { by, took_us: elapsed_micros(started_at) }
        })
    }

    fn read_back(
        &self,
        value: &str,
        version: EtcdVersion,
        host: &mut dyn Host,
        measurement: &mut Measurement,
        emit: &mut EventSink<'_>,
    ) -> Result<JobResult, HostError> {
        let started_at = Instant::now();
        let value = verify::pad_beyond_mtu(value);
        let answer = self
            .client(version, host)
            .call::<RangeResponse>(&Query::Read)
            .map_err(|error| blame(host, error));

        let same = answer.as_ref().is_ok_and(|range| range.first_value_is(&value));
        let done = if same { JobResult::ReadBack } else { JobResult::Failed };
        self.report_outcome(answer.map(|_| done), measurement, emit, |by| Observation::Read {
            by,
            same,
            took_us: elapsed_micros(started_at),
        })
    }

    /// Queries the member's state. Retries until it has a leader, serves a linearizable read, and
    /// lists all other members as started. After a change to the firewall, it waits longer, and
    /// also for writes.
    fn query_until_settled(
        &self,
        version: EtcdVersion,
        node: &mut NodeConnection<'_>,
        cancel: &Cancel,
        measurement: &mut Measurement,
        emit: &mut EventSink<'_>,
    ) -> Result<QueryOutcome, HostError> {
        let started_at = Instant::now();
        let host = node.host.as_mut();
        for attempt in 1.. {
            let answer =
                self.client(version, host).query(Extras { metrics: true, write_path: true });
            match answer.map_err(|error| blame(host, error)) {
                Ok(reply) => {
                    measurement.position = Position::of(&reply.answer);
                    let is_overdue = attempt > 1 && started_at.elapsed() > SETTLE_TIMEOUT;
                    let may_resume = stall::may_be_cut_off(&reply.answer)
                        && node.firewall_changed_at.is_some_and(|at| at.elapsed() < RESUME_TIMEOUT);
                    if (self.has_settled(&reply.answer) || is_overdue) && !may_resume {
                        // A check shares its connection with `status`, which a hanging tunnel would hold up.
                        if self.intent == Intent::Up && node.firewall_changed_at.is_none() {
                            self.expect_connected_peers(host, &reply);
                        }
                        return Ok(self.report_member(reply, measurement, emit));
                    }
                }
                Err(RequestError::Node(error)) if is_fatal(&error) => return Err(error),
                // Retrying does not help if the member is down.
                Err(fault) => {
                    measurement.failure = Some(self.classify(&fault));
                    return Ok(QueryOutcome::NoResponse);
                }
            }

            if cancel.sleep(RETRY_INTERVAL) {
                return Err(HostError::Cancelled);
            }
        }
        Ok(QueryOutcome::NoResponse)
    }

    /// If the member is connected to all others, their machines are not silent, so the paths to them
    /// need no shell.
    fn expect_connected_peers(&self, host: &mut dyn Host, reply: &Reply) {
        let Some(connected) = &reply.metrics.peers else { return };
        let is_connected = |other: &Member| {
            let url = other.address.peer_url();
            let mut listed = reply.answer.members.iter();
            listed.any(|entry| connected.contains(&entry.id) && entry.peer_urls.contains(&url))
        };
        if self.others.iter().all(is_connected) {
            let machines: Vec<_> = self.others.iter().map(|other| other.address.ip()).collect();
            host.expect_answers_from(&machines);
        }
    }

    fn has_settled(&self, seen: &MemberAnswer) -> bool {
        // The cluster may have more members than the cluster file.
        let started = seen.members.iter().filter(|listed| !listed.client_urls.is_empty());
        let knows_all = started.count() > self.others.len();
        seen.leader.is_some() && seen.serves_reads && knows_all
    }

    fn report_member(
        &self,
        reply: Reply,
        measurement: &mut Measurement,
        emit: &mut EventSink<'_>,
    ) -> QueryOutcome {
        let Reply { answer: seen, metrics } = reply;
        let is_rejected = seen.has_other_ca;
        emit(Event::Seen { what: Observation::Member(seen) });

        measurement.quota_bytes = metrics.quota_bytes;
        measurement.revisions = metrics.revisions;
        measurement.strain_metrics = Some(metrics.strain);
        if let Some((p99_us, samples)) = metrics.fsync {
            let node = self.member.name.clone();
            emit(Event::Seen { what: Observation::Fsync { node, p99_us, of: samples } });
        }

        if is_rejected { QueryOutcome::CertificateRejected } else { QueryOutcome::Responded }
    }

    fn client<'a>(&'a self, version: EtcdVersion, host: &'a mut dyn Host) -> EtcdClient<'a> {
        EtcdClient { host, member: &self.member, version: Some(version), identity: &self.identity }
    }

    fn report_outcome(
        &self,
        result: Result<JobResult, RequestError>,
        measurement: &mut Measurement,
        emit: &mut EventSink<'_>,
        seen: impl FnOnce(MemberName) -> Observation,
    ) -> Result<JobResult, HostError> {
        match result {
            Ok(result) => {
                emit(Event::Seen { what: seen(self.member.name.clone()) });
                Ok(result)
            }
            Err(RequestError::Node(error)) if is_fatal(&error) => Err(error),
            // etcd's authentication denies access to the key. The final evaluation reports this.
            Err(fault) if fault.is_permission_denied() => Ok(JobResult::ReadBack),
            Err(fault) => {
                measurement.failure = Some(self.classify(&fault));
                Ok(JobResult::Failed)
            }
        }
    }

    fn classify(&self, error: &RequestError) -> FailedRequest {
        match error {
            _ if error.has_expired() => {
                FailedRequest::Expired { local_copy_too: self.local_certificate_expired() }
            }
            RequestError::Certificate { fault: TlsFault::OtherAddress, .. } => {
                FailedRequest::OtherAddress
            }
            _ if error.is_certificate_mismatch() => {
                FailedRequest::CertificateMismatch(error.to_string())
            }
            _ => FailedRequest::Other(error.to_string()),
        }
    }
}

/// A tunnel whose SSH connection is lost ends like one that the member has closed, so the member is
/// blamed only if that connection still works.
fn blame(host: &mut dyn Host, error: RequestError) -> RequestError {
    if !matches!(error, RequestError::Http { .. } | RequestError::Unusable(_)) {
        return error;
    }
    run_all(host, &[":"]).err().filter(is_fatal).map_or(error, RequestError::Node)
}

/// Whether the SSH connection can no longer be used.
fn is_fatal(error: &HostError) -> bool {
    matches!(error, HostError::Lost { .. } | HostError::Cancelled)
}

/// Parses the output of [`uptime_script`].
fn uptime(unit: &str) -> Option<Duration> {
    let age = unit.lines().find_map(|line| line.strip_prefix("running for ")?.strip_suffix(" s"));
    Duration::try_from_secs_f64(age?.parse().ok()?).ok()
}

/// How often systemd has restarted etcd by itself, if it did so repeatedly and just now.
fn recent_restarts(unit: &str) -> Option<u32> {
    let count = unit.lines().find_map(|line| line.strip_prefix("NRestarts=")?.parse().ok())?;
    (count >= MIN_LOOP_RESTARTS).then_some(count)
}

fn ran_for(unit: &str, time: Duration) -> bool {
    uptime(unit).is_some_and(|age| age + CLOCK_TICK >= time)
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use super::*;
    use crate::runtime::ssh::{ByteStream, Call, ScriptOutput, Stream, https::HttpsError};

    /// A connection on which every script has this result.
    struct Connection(Result<(), HostError>);

    impl Host for Connection {
        fn run(
            &mut self,
            _: &[Call<'_>],
            _: &mut dyn FnMut(usize, Stream, &str),
        ) -> Result<Vec<ScriptOutput>, HostError> {
            self.0.clone().map(|()| Vec::new())
        }

        fn dial(
            &mut self,
            _: SocketAddr,
            _: Duration,
        ) -> Result<Box<dyn ByteStream + '_>, HostError> {
            Err(HostError::Cancelled)
        }
    }

    #[test]
    fn a_lost_ssh_connection_is_not_blamed_on_the_member() {
        let closed = RequestError::from(HttpsError::Closed);
        let lost = HostError::Lost { reason: "reset".to_owned() };
        assert_eq!(blame(&mut Connection(Ok(())), closed.clone()), closed);
        assert_eq!(blame(&mut Connection(Err(lost.clone())), closed), RequestError::Node(lost));
    }

    #[test]
    fn a_single_restart_is_no_loop() {
        assert_eq!(["NRestarts=3", "NRestarts=1", ""].map(recent_restarts), [Some(3), None, None]);
    }

    #[test]
    fn a_short_uptime_reveals_a_restart() {
        let elapsed = Duration::from_millis(300);
        for (unit, expected) in [
            ("ActiveState=active\nrunning for 86400.12 s\n", true),
            ("ActiveState=active\nrunning for 0.29 s\n", true),
            ("ActiveState=active\nrunning for 0.1 s\n", false),
            // etcd is waiting for a quorum.
            ("ActiveState=activating\nrunning for 0.5 s\n", true),
            ("ActiveState=failed\n", false),
            ("", false),
        ] {
            assert_eq!(ran_for(unit, elapsed), expected, "{unit}");
        }
    }
}
