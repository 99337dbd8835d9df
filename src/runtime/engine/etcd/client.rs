//! Queries a member through its JSON gateway, falling back to `etcdctl` on its node.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;

use super::{
    connection::{EtcdConnection, decode, get, post},
    error::RequestError,
    identity::TlsIdentity,
};
use crate::{
    base::sanitize,
    cluster::{
        EtcdVersion, Member, MemberId, MemberName,
        releases::{self, Feature},
    },
    logic::{
        plan::Access,
        status::monitoring,
        steps::verify::{
            self, Query,
            stall::{self, Position},
            strain::OverloadMetrics,
        },
        survey::{
            Facts, MemberAnswer,
            endpoint::{Endpoint, Port},
            member_answer::Stall,
            observation::KnownMember,
            process::{self, Process},
            response::{
                AlarmResponse, DataHash, HashKvResponse, ListedMember, MemberListResponse,
                StatusResponse, VersionResponse,
            },
        },
    },
    runtime::{
        engine::{
            exec::{elapsed_micros, run_all, run_one},
            vault::Vault,
        },
        ssh::{Host, HostError, ScriptOutput, etcd_login::Denial, https::Request},
    },
};

/// The timeout for connecting, and for each response.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Queries a member's status and member list through its node's SSH connection, and tries a
/// linearizable read. Authenticates with a certificate from `vault`.
///
/// # Errors
/// [`RequestError`] distinguishes a member that is down from one that rejects the certificate.
pub(crate) fn query_member(
    host: &mut dyn Host,
    member: &Member,
    version: EtcdVersion,
    vault: &Vault,
) -> Result<MemberAnswer, RequestError> {
    let identity = identity_for(vault, &member.name)?;
    let reply = with_certificate_fallback(identity, |identity| {
        EtcdClient { host, member, version: Some(version), identity }.query(Extras::default())
    })?;
    Ok(reply.answer)
}

pub(crate) fn identity_for(vault: &Vault, name: &MemberName) -> Result<TlsIdentity, RequestError> {
    TlsIdentity::for_member(vault, name)
        .map_err(|reason| RequestError::LocalCertificate(reason.to_string()))
}

/// Queries a member. Without the `version` from an earlier answer, asks for it first.
///
/// # Errors
/// See [`query_member`].
pub(crate) fn query_as_client(
    host: &mut dyn Host,
    member: &Member,
    identity: TlsIdentity,
    version: Option<EtcdVersion>,
    extras: Extras,
) -> Result<Reply, RequestError> {
    let has_client_ca = identity.has_client();
    with_certificate_fallback(identity, |identity| {
        let mut client = EtcdClient { host, member, version, identity };
        match client.query(extras) {
            Ok(mut reply) => {
                reply.answer.has_other_ca |= has_client_ca && !identity.has_client();
                Ok(reply)
            }
            // The member has gone since its last answer, so asking again would only take time.
            Err(error @ (RequestError::TimedOut | RequestError::NotListening(_)))
                if version.is_some() =>
            {
                Err(error)
            }
            Err(error) if client.version.is_none() => Err(error),
            Err(error) => client.query_learner().map(Reply::from).ok_or(error),
        }
    })
}

/// Queries a member that has another CA than this computer, with the certificates on its node.
///
/// # Errors
/// See [`query_member`].
pub(crate) fn query_with_node_files(
    host: &mut dyn Host,
    member: &Member,
    identity: &TlsIdentity,
) -> Result<MemberAnswer, RequestError> {
    EtcdClient { host, member, version: None, identity }.query_with_old_ca()
}

/// Tries the client certificate, then the member certificate, because the member may not trust a
/// newly configured client CA yet.
fn with_certificate_fallback<T>(
    identity: TlsIdentity,
    mut ask: impl FnMut(&TlsIdentity) -> Result<T, RequestError>,
) -> Result<T, RequestError> {
    match ask(&identity) {
        Err(RequestError::Certificate { by_member: true, .. }) if identity.has_client() => {
            ask(&identity.without_client())
        }
        answer => answer,
    }
}

/// Gets the member list from the peer port, which responds even without a quorum.
pub(crate) fn members_without_quorum(
    host: &mut dyn Host,
    member: &Member,
    vault: &Vault,
) -> Option<Vec<KnownMember>> {
    let members: Vec<ListedMember> =
        query_peer_port(host, member, vault, &get("/members"), TIMEOUT)?;
    (!members.is_empty()).then(|| members.into_iter().map(KnownMember::from).collect())
}

/// Gets the revision from the peer port. This is slow, because etcd hashes its whole keyspace.
pub(crate) fn revision_without_quorum(
    host: &mut dyn Host,
    member: &Member,
    vault: &Vault,
    timeout: Duration,
) -> Option<u64> {
    query_peer_port::<HashKvResponse>(host, member, vault, &hash_request(None), timeout)?.revision()
}

/// Unlike the gateway, the peer port has the same path in all versions, and needs no role.
pub(crate) fn hash_request(revision: Option<u64>) -> Request {
    // etcd reads 0 as "the current revision".
    let body = format!(r#"{{"revision":{}}}"#, revision.unwrap_or(0));
    Request { body: Some(body), ..get("/members/hashkv") }
}

/// Gets a member's hash at `revision`. etcd refuses the revision of its last compaction, even if that
/// is the current one, so the current one is the fallback.
pub(crate) fn data_hash(
    host: &mut dyn Host,
    member: &Member,
    identity: &TlsIdentity,
    revision: Option<u64>,
    timeout: Duration,
) -> Option<DataHash> {
    let mut connection = identity.open(host, member, Port::Peer, timeout).ok()?;
    match connection.call::<HashKvResponse>(&hash_request(revision)) {
        Err(RequestError::Http { .. } | RequestError::Unusable(_)) if revision.is_some() => {
            connection.call::<HashKvResponse>(&hash_request(None)).ok()?.data_hash(None)
        }
        response => response.ok()?.data_hash(revision),
    }
}

fn query_peer_port<T: DeserializeOwned>(
    host: &mut dyn Host,
    member: &Member,
    vault: &Vault,
    request: &Request,
    timeout: Duration,
) -> Option<T> {
    let identity = TlsIdentity::for_member(vault, &member.name).ok()?;
    identity.open(host, member, Port::Peer, timeout).ok()?.call(request).ok()
}

/// What a query finds out besides a member's status, member list and linearizable read.
#[derive(Clone, Copy, Default)]
pub(crate) struct Extras {
    pub(crate) metrics: bool,
    /// Whether a write would complete. See [`verify::stall`].
    pub(crate) write_path: bool,
}

/// Values from `/metrics`. Empty if they were not requested.
#[derive(Default)]
pub(crate) struct Metrics {
    /// The 99th percentile of WAL fsync latency in microseconds, and the sample count.
    pub(crate) fsync: Option<(u64, u64)>,
    /// The maximum database size.
    pub(crate) quota_bytes: Option<u64>,
    pub(crate) revisions: Option<verify::history::Revisions>,
    pub(crate) strain: OverloadMetrics,
    /// The members that this one is connected to.
    pub(crate) peers: Option<BTreeSet<MemberId>>,
}

impl Metrics {
    pub(crate) fn parse(text: &str) -> Self {
        // Each value below scans the text, most of which is about gRPC and Go.
        let is_used = |line: &&str| line.starts_with("etcd_") || line.starts_with("process_");
        let text: String = text.split_inclusive('\n').filter(is_used).collect();
        Self {
            fsync: verify::fsync_p99(&text),
            quota_bytes: verify::quota(&text),
            revisions: verify::history::Revisions::from_metrics(&text),
            strain: OverloadMetrics::parse(&text),
            peers: monitoring::active_peers(&text),
        }
    }
}

pub(crate) struct Reply {
    pub(crate) answer: MemberAnswer,
    pub(crate) metrics: Metrics,
}

impl From<MemberAnswer> for Reply {
    fn from(answer: MemberAnswer) -> Self {
        Self { answer, metrics: Metrics::default() }
    }
}

/// A client for one member.
pub(crate) struct EtcdClient<'a> {
    pub(crate) host: &'a mut dyn Host,
    pub(crate) member: &'a Member,
    /// If this is `None`, a query asks the member for it.
    pub(crate) version: Option<EtcdVersion>,
    pub(crate) identity: &'a TlsIdentity,
}

impl EtcdClient<'_> {
    fn open(&mut self, port: Port) -> Result<EtcdConnection<'_>, RequestError> {
        self.identity.open(self.host, self.member, port, TIMEOUT)
    }

    fn request(&self, query: &Query<'_>) -> Request {
        post(query.request(self.version.unwrap_or(releases::ASSUMED)))
    }

    /// Queries the member's status, member list and alarms.
    pub(crate) fn query(&mut self, extras: Extras) -> Result<Reply, RequestError> {
        let mut reply = self.query_with_login(extras)?;
        // A change of leader can drop one request.
        if reply.answer.stall.is_some() {
            let first = Position::of(&reply.answer);
            reply = self.query_with_login(extras)?;
            let second = Position::of(&reply.answer);
            reply.answer.stall = reply.answer.stall.map(|_| stall::explain(first, second));
        }
        if self.host.has_etcd_login() && !reply.answer.is_denied() {
            reply.answer.access = Access::Password;
        }
        Ok(reply)
    }

    fn query_with_login(&mut self, extras: Extras) -> Result<Reply, RequestError> {
        loop {
            let result = self.query_once(extras);
            let denial = match &result {
                Ok(reply) => reply.answer.is_denied().then_some(Denial::Minor),
                Err(error) => error.denial(),
            };
            let Some(denial) = denial else { return result };

            match self.host.next_etcd_login(denial) {
                Ok(()) => {}
                Err(error) if result.is_err() => return Err(HostError::from(error).into()),
                Err(_) => return result,
            }
        }
    }

    /// Only `etcdctl` gets the user and password.
    fn query_once(&mut self, extras: Extras) -> Result<Reply, RequestError> {
        match self.query_gateway(extras) {
            // Even without its gateway, etcd serves `/version`.
            Err(error) if self.version.is_none() && error != RequestError::NoCa => Err(error),
            Ok(reply) if reply.answer.is_denied() && self.host.has_etcd_login() => {
                self.query_without_gateway(extras, Access::Password)
            }
            // The certificate on the node may have more rights, but asking there needs a login.
            Ok(reply) if reply.answer.is_denied() => {
                Ok(self.query_without_gateway(extras, Access::Granted).unwrap_or(reply))
            }
            Err(error) if error.is_gateway_unavailable() || error.is_permission_denied() => {
                let has_authentication =
                    error.is_permission_denied() || error.refuses_common_name();
                let access = if has_authentication { Access::Granted } else { Access::Open };
                self.query_without_gateway(extras, access)
            }
            Err(error) if self.needs_old_certificate(&error) => {
                self.query_with_old_ca().map(Reply::from)
            }
            other => other,
        }
    }

    fn query_with_old_ca(&mut self) -> Result<MemberAnswer, RequestError> {
        Ok(MemberAnswer { has_other_ca: true, ..self.query_etcdctl()? })
    }

    /// The member's `access` is as given, unless it denies the read.
    fn query_without_gateway(
        &mut self,
        extras: Extras,
        access: Access,
    ) -> Result<Reply, RequestError> {
        let mut answer = MemberAnswer { lacks_gateway: true, ..self.query_etcdctl()? };
        answer.access = answer.access.max(access);
        if extras.write_path
            && answer.serves_reads
            && self.etcdctl(&[&Query::Alarms])?.iter().any(has_timed_out)
        {
            answer.stall = Some(Stall::Unexplained);
        }

        let mut reply = Reply::from(answer);
        if extras.metrics
            && let Ok(mut connection) = self.open(Port::Client)
            && connection.pipeline([&get("/metrics")]).is_ok()
        {
            reply.metrics = read_metrics(&mut connection);
        }
        Ok(reply)
    }

    /// Whether the member accepts only the certificate on its node, because the local one is from a new CA.
    fn needs_old_certificate(&self, error: &RequestError) -> bool {
        matches!(error, RequestError::Certificate { by_member: true, .. })
            && self.identity.has_old_ca()
    }

    /// A learner has the member list only on its peer port, which refuses a client's address.
    fn query_learner(&mut self) -> Option<MemberAnswer> {
        let started_at = Instant::now();
        let request = self.request(&Query::Status);
        let status: StatusResponse = self.open(Port::Client).ok()?.call(&request).ok()?;
        let seen = status.answer(&self.member.name, status.list_of_learner()?)?;
        Some(MemberAnswer { took_us: elapsed_micros(started_at), revision: None, ..seen })
    }

    /// Sends one request, through `etcdctl` if the gateway is unavailable.
    pub(crate) fn call<T: DeserializeOwned>(
        &mut self,
        question: &Query<'_>,
    ) -> Result<T, RequestError> {
        let request = self.request(question);
        match self.open(Port::Client).and_then(|mut connection| connection.call(&request)) {
            Err(error)
                if error.is_gateway_unavailable()
                    || self.needs_old_certificate(&error)
                    || error.is_permission_denied() =>
            {
                decode_next(&mut self.etcdctl(&[question])?.into_iter())
            }
            other => other,
        }
    }

    /// Pipelines the requests on one connection, and reconnects only if the read times out.
    fn query_gateway(&mut self, extras: Extras) -> Result<Reply, RequestError> {
        let mut started_at = Instant::now();
        let member = self.member;
        let mut connection = self.identity.open(self.host, member, Port::Client, TIMEOUT)?;
        let version = if let Some(version) = self.version {
            version
        } else {
            let asked_at = Instant::now();
            let VersionResponse { server, .. } = connection.call(&get("/version"))?;
            // The latency is that of a handshake and one request, whether or not the version was known.
            started_at += asked_at.elapsed();
            *self.version.insert(server.parse().unwrap_or(releases::ASSUMED))
        };
        let status: StatusResponse = connection.call(&post(Query::Status.request(version)))?;
        let took_us = elapsed_micros(started_at);

        let requests = requests_after_read(version, extras);
        // Sent last, so that its timeout costs no other answer.
        let write_path = extras.write_path.then(|| post(Query::Alarms.request(version)));
        let read_started_at = Instant::now();
        // Without a leader, a linearizable read would only time out.
        let read = if status.leader().is_some() {
            let read = post(Query::Read.request(version));
            connection.pipeline(std::iter::once(&read).chain(&requests).chain(&write_path))?;
            Some(connection.receive())
        } else {
            connection.pipeline(&requests)?;
            None
        };
        let read_us = matches!(read, Some(Ok(_))).then(|| elapsed_micros(read_started_at));

        if matches!(read, Some(Err(RequestError::TimedOut))) {
            drop(connection);
            connection = self.open(Port::Client)?;
            connection.pipeline(&requests)?;
        }

        let list = connection.receive();
        let alarms = if version.has(Feature::AlarmsInStatus) {
            AlarmResponse::default()
        } else {
            connection.receive()?
        };
        let metrics =
            if extras.metrics { read_metrics(&mut connection) } else { Metrics::default() };
        let write_path_timed_out = write_path.is_some()
            && matches!(read, Some(Ok(_)))
            && has_timed_out(&connection.receive::<IgnoredAny>());
        drop(connection);

        let list = match list {
            // A learner serves the member list only on its peer port.
            Err(error) if error.mentions("learner") => self.list_on_peer_port()?,
            list => list?,
        };
        let mut answer = observe_member(member, &status, list, read.as_ref())?;
        alarms.status_errors().for_each(|error| answer.add_error(error));
        let stall = write_path_timed_out.then_some(Stall::Unexplained);
        Ok(Reply { answer: MemberAnswer { took_us, read_us, stall, ..answer }, metrics })
    }

    fn list_on_peer_port(&mut self) -> Result<MemberListResponse, RequestError> {
        let members = self.open(Port::Peer)?.call(&get("/members"))?;
        Ok(MemberListResponse { members: Some(members) })
    }

    fn query_etcdctl(&mut self) -> Result<MemberAnswer, RequestError> {
        let started_at = Instant::now();
        let member = self.member;
        let status: StatusResponse =
            decode_next(&mut self.etcdctl(&[&Query::Status])?.into_iter())?;

        // Without a quorum, the read only times out. Since etcd 3.5, so does `etcdctl member list`.
        let seen = if status.leader().is_none()
            && let Ok(list) = self.list_on_peer_port()
        {
            observe_member(member, &status, list, None)?
        } else {
            let mut responses = self.etcdctl(&[&Query::Read, &Query::Members])?.into_iter();
            let read = decode_next(&mut responses);
            let mut list = decode_next(&mut responses);
            if has_timed_out(&list) {
                list = self.list_on_peer_port().or(list);
            }
            observe_member(member, &status, list?, Some(&read))?
        };

        Ok(MemberAnswer { took_us: elapsed_micros(started_at), ..seen })
    }

    /// Runs `etcdctl` on the node, with the certificates installed there.
    fn etcdctl(
        &mut self,
        questions: &[&Query<'_>],
    ) -> Result<Vec<Result<Value, RequestError>>, RequestError> {
        let member = self.member;
        let run = |host: &mut dyn Host, script: &dyn Fn(&Query<'_>) -> String| {
            let scripts: Vec<_> = questions.iter().map(|question| script(question)).collect();
            run_all(host, &scripts.iter().map(String::as_str).collect::<Vec<_>>())
        };

        let mut outputs = Vec::new();
        if self.identity.endpoint(member, Port::Client) == Endpoint::standard(member, Port::Client)
        {
            for pair in self.identity.node_pairs() {
                outputs = run(self.host, &|question| question.etcdctl(member.address, pair))?;
                if outputs.iter().any(|output| output.status == 0) {
                    break;
                }
            }
        }

        // A member that was not taken over has its files elsewhere, and its etcdctl may be off the path.
        let lacks_files = |output: &ScriptOutput| {
            output.status == 127 || output.stderr.to_lowercase().contains("no such file")
        };
        if outputs.iter().all(lacks_files) {
            let process = Process::parse(&run_one(self.host, &process::script())?);
            let facts = Facts { process, ..Facts::default() };
            if facts.process.is_some() {
                outputs = run(self.host, &|question| question.foreign_etcdctl(&facts))?;
            }
        }
        Ok(outputs.iter().map(parse_etcdctl_output).collect())
    }
}

/// The list comes after the linearizable read, so that it is at least as new.
fn requests_after_read(version: EtcdVersion, extras: Extras) -> Vec<Request> {
    let mut requests = vec![post(Query::Members.request(version))];
    if version.lacks(Feature::AlarmsInStatus) {
        requests.push(post(Query::Alarms.request(version)));
    }
    if extras.metrics {
        requests.push(get("/metrics"));
    }
    requests
}

fn observe_member(
    member: &Member,
    status: &StatusResponse,
    list: MemberListResponse,
    read: Option<&Result<IgnoredAny, RequestError>>,
) -> Result<MemberAnswer, RequestError> {
    let mut seen = status
        .answer(&member.name, list)
        .ok_or_else(|| RequestError::Unusable("its answer is not one of etcd's".to_owned()))?;
    let refused = matches!(read, Some(Err(error)) if error.is_permission_denied());
    seen.serves_reads = refused || matches!(read, Some(Ok(_)));
    if refused {
        seen.access = Access::Denied;
    }
    Ok(seen)
}

/// Whether the client or etcd has given up waiting. Any other error says nothing about writes.
fn has_timed_out<T>(answer: &Result<T, RequestError>) -> bool {
    match answer {
        Err(RequestError::TimedOut) => true,
        Err(error) => error.mentions("request timed out") || error.mentions("deadline exceeded"),
        Ok(_) => false,
    }
}

fn parse_etcdctl_output(output: &ScriptOutput) -> Result<Value, RequestError> {
    if output.status != 0 {
        // `endpoint status` reports a denial before its last line.
        let denial = output.stderr.lines().rfind(|line| super::error::denial(line).is_some());
        let last_error = denial.or(output.stderr.lines().last()).unwrap_or("etcdctl said nothing");
        return Err(RequestError::Unusable(last_error.trim_start_matches("Error: ").to_owned()));
    }
    let value = serde_json::from_str(&output.stdout)
        .map(sanitize::json_response)
        .map_err(|_| no_json_error())?;
    // `etcdctl endpoint status` prints one entry per endpoint.
    Ok(value.pointer("/0/Status").cloned().unwrap_or(value))
}

fn decode_next<T: DeserializeOwned>(
    responses: &mut impl Iterator<Item = Result<Value, RequestError>>,
) -> Result<T, RequestError> {
    decode(responses.next().ok_or_else(no_json_error)??)
}

fn no_json_error() -> RequestError {
    RequestError::Unusable("etcdctl gave no JSON".to_owned())
}

/// Reads the response to `/metrics`. Errors are ignored, because a healthy member may serve metrics
/// on another port (`listen-client-http-urls`).
fn read_metrics(connection: &mut EtcdConnection<'_>) -> Metrics {
    connection.receive_text().map_or_default(|text| Metrics::parse(&text))
}
