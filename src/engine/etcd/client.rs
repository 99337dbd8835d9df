//! Queries a member through its JSON gateway, falling back to `etcdctl` on its node.

use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};

use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;

use super::{
    connection::{EtcdConnection, decode, get, post},
    error::NoAnswer,
    identity::Identity,
    response::{
        AlarmResponse, HashKvResponse, ListedMember, MemberListResponse, StatusResponse,
        VersionResponse,
    },
};
use crate::{
    cluster::{CLIENT_PORT, EtcdVersion, Member, MemberName, PEER_PORT},
    engine::{
        exec::{micros, run_all},
        vault::Vault,
    },
    event::observation::{KnownMember, MemberSeen},
    plan::Access,
    sanitize,
    ssh::{Answer, Host, https::Request},
    steps::{survey::facts::Running, verify, verify::Question},
};

/// The timeout for connecting, and for each response.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Asks a single member, over its node's SSH connection, who it is, whom it knows, who leads, and
/// whether it answers a consistent read; also its revision. It shows the certificate from `vault` that
/// etcd accepts.
///
/// # Errors
/// [`NoAnswer`] tells a member that is down from one that does not accept our certificate.
pub(crate) fn ask_member(
    host: &mut dyn Host,
    member: &Member,
    version: EtcdVersion,
    vault: &Vault,
) -> Result<Running, NoAnswer> {
    let identity = identity_for(vault, &member.name)?;
    either(identity, |identity| EtcdClient { host, member, version, identity }.member(false)).map(
        |told| {
            let access = if told.seen.errors.iter().any(|error| error == verify::USERS) {
                Access::Denied
            } else if told.has_users {
                Access::Granted
            } else {
                Access::Open
            };
            let running = Running::new(&told.seen, &Value::Null, access);
            Running {
                index: told.status.raft_index,
                revision: Some(told.status.header.revision),
                ..running
            }
        },
    )
}

/// What to show to that member. One that the file lacks accepts the same clients as the others.
pub(crate) fn identity_for(vault: &Vault, name: &MemberName) -> Result<Identity, NoAnswer> {
    let unusable = |reason: String| NoAnswer::Unusable(format!("the certificate here: {reason}"));
    let another = || vault.materials().keys().next().and_then(|name| Identity::of(vault, name));
    let identity = Identity::of(vault, name).or_else(another);
    let identity = identity.ok_or_else(|| unusable("missing".to_owned()))?;
    identity.map_err(|error| unusable(error.to_string()))
}

/// The same with a client certificate, whatever the member's version is. `with_quota` also asks how large its
/// database may become.
///
/// # Errors
/// As [`ask_member`].
pub(crate) fn ask_as_client(
    host: &mut dyn Host,
    member: &Member,
    identity: Identity,
    with_quota: bool,
) -> Result<(MemberSeen, Option<u64>), NoAnswer> {
    either(identity, |identity| {
        let version = EtcdVersion::new(3, 5, 0);
        let mut asked = EtcdClient { host, member, version, identity };
        let response: VersionResponse = asked.open(CLIENT_PORT)?.call(&get("/version"))?;
        asked.version = response.server.parse().unwrap_or(version);
        asked.member(with_quota).map(|told| (told.seen, told.metrics.quota_bytes))
    })
}

/// Asks as a client, and otherwise as a member: its clients may get a CA of their own only now.
fn either<T>(
    identity: Identity,
    mut ask: impl FnMut(&Identity) -> Result<T, NoAnswer>,
) -> Result<T, NoAnswer> {
    match ask(&identity) {
        Err(NoAnswer::Certificate { by_member: true, .. }) if identity.has_client() => {
            ask(&identity.as_member())
        }
        answer => answer,
    }
}

/// The member list of an etcd that finds no quorum, and so answers only its peers.
pub(crate) fn members_without_quorum(
    host: &mut dyn Host,
    member: &Member,
    vault: &Vault,
) -> Option<Vec<KnownMember>> {
    let members: Vec<ListedMember> = ask_as_peer(host, member, vault, &get("/members"), TIMEOUT)?;
    (!members.is_empty()).then(|| members.into_iter().map(KnownMember::from).collect())
}

/// The revision of such an etcd. It reads all of its data for that.
pub(crate) fn revision_without_quorum(
    host: &mut dyn Host,
    member: &Member,
    vault: &Vault,
    timeout: Duration,
) -> Option<u64> {
    let request = Request { body: Some(r#"{"revision":0}"#.to_owned()), ..get("/members/hashkv") };
    ask_as_peer::<HashKvResponse>(host, member, vault, &request, timeout)?.revision()
}

fn ask_as_peer<T: DeserializeOwned + Default>(
    host: &mut dyn Host,
    member: &Member,
    vault: &Vault,
    request: &Request,
    timeout: Duration,
) -> Option<T> {
    let identity = Identity::of(vault, &member.name)?.ok()?;
    let address = SocketAddr::new(member.address.ip(), PEER_PORT);
    EtcdConnection::open(host, identity.on(PEER_PORT), address, timeout).ok()?.call(request).ok()
}

/// What a member measures, as far as it was asked.
#[derive(Default)]
pub(crate) struct Metrics {
    /// How long 99 of 100 log writes took at most, in microseconds, and of how many.
    pub(crate) fsync: Option<(u64, u64)>,
    /// How large its database may become.
    quota_bytes: Option<u64>,
}

/// All that a member says about itself.
pub(crate) struct MemberSnapshot {
    pub(crate) seen: MemberSeen,
    status: StatusResponse,
    /// The gateway's refusal shows that authentication is on.
    has_users: bool,
    pub(crate) metrics: Metrics,
}

/// A member, and the ways to it.
pub(crate) struct EtcdClient<'a> {
    pub(crate) host: &'a mut dyn Host,
    pub(crate) member: &'a Member,
    pub(crate) version: EtcdVersion,
    pub(crate) identity: &'a Identity,
}

impl EtcdClient<'_> {
    fn open(&mut self, port: u16) -> Result<EtcdConnection<'_>, NoAnswer> {
        let address = SocketAddr::new(self.member.address.ip(), port);
        EtcdConnection::open(self.host, self.identity.on(port), address, TIMEOUT)
    }

    /// All that a member says about itself; what it measures, only `with_metrics`.
    pub(crate) fn member(&mut self, with_metrics: bool) -> Result<MemberSnapshot, NoAnswer> {
        match self.by_gateway(with_metrics) {
            Err(refusal) if refusal.is_gateway() => {
                let mut told = self.by_etcdctl()?;
                told.has_users = refusal.to_string().contains("CommonName");
                told.seen.errors.push(verify::NO_GATEWAY.to_owned());
                if with_metrics
                    && let Ok(mut open) = self.open(CLIENT_PORT)
                    && open.pipeline([&get("/metrics")]).is_ok()
                {
                    told.metrics = metrics(&mut open);
                }
                Ok(told)
            }
            // The node's own certificate still counts.
            Err(NoAnswer::Certificate { by_member: true, .. }) if self.identity.has_old_ca() => {
                let mut told = self.by_etcdctl()?;
                told.seen.errors.push(verify::OLD_CA.to_owned());
                Ok(told)
            }
            other => other,
        }
    }

    /// A single question, whichever way the member answers it.
    pub(crate) fn call<T: DeserializeOwned + Default>(
        &mut self,
        question: &Question<'_>,
    ) -> Result<T, NoAnswer> {
        let request = question.request(self.version);
        match self.open(CLIENT_PORT).and_then(|mut open| open.call(&post(request))) {
            Err(refusal) if refusal.is_gateway() => {
                let mut answers = self.etcdctl(&[question])?;
                answers.pop().unwrap_or_else(|| Err(nothing())).map(decode)
            }
            other => other,
        }
    }

    /// All over one connection.
    fn by_gateway(&mut self, with_metrics: bool) -> Result<MemberSnapshot, NoAnswer> {
        let (began, member, version) = (Instant::now(), self.member, self.version);
        let mut open = self.open(CLIENT_PORT)?;
        let status: StatusResponse = open.call(&post(Question::Status.request(version)))?;
        let took_us = micros(began);
        // The list comes after the read, so that it is at least as new.
        let mut others = vec![post(Question::Members.request(version))];
        if !verify::status_has_alarms(version) {
            others.push(post(Question::Alarms.request(version)));
        }
        if with_metrics {
            others.push(get("/metrics"));
        }
        // Without a leader, a consistent read would only end with its timeout.
        let read = if status.leader().is_some() {
            let read = post(Question::Read.request(version));
            open.pipeline(std::iter::once(&read).chain(&others))?;
            Some(open.receive())
        } else {
            open.pipeline(&others)?;
            None
        };
        if matches!(read, Some(Err(NoAnswer::TimedOut))) {
            drop(open);
            open = self.open(CLIENT_PORT)?;
            open.pipeline(&others)?;
        }
        let list = open.receive();
        let alarms = if verify::status_has_alarms(version) {
            AlarmResponse::default()
        } else {
            open.receive()?
        };
        let metrics = if with_metrics { metrics(&mut open) } else { Metrics::default() };
        drop(open);
        let list = match list {
            // A learner tells its clients nothing, but its peers.
            Err(NoAnswer::Unusable(said)) if said.contains("learner") => {
                let members = self.open(PEER_PORT)?.call(&get("/members"))?;
                MemberListResponse { members: Some(members) }
            }
            list => list?,
        };
        let seen = seen(member, &status, list, read.as_ref())?;
        let errors = seen.errors.iter().cloned().chain(alarms.status_errors()).collect();
        Ok(MemberSnapshot {
            seen: MemberSeen { took_us, errors, ..seen },
            status,
            has_users: false,
            metrics,
        })
    }

    fn by_etcdctl(&mut self) -> Result<MemberSnapshot, NoAnswer> {
        let (began, member) = (Instant::now(), self.member);
        let questions = [&Question::Status, &Question::Read, &Question::Members];
        let mut answers = self.etcdctl(&questions)?.into_iter();
        let mut next = || answers.next().unwrap_or_else(|| Err(nothing()));
        let (status, read, list) = (decode(next()?), next().map(decode), decode(next()?));
        let seen = seen(member, &status, list, Some(&read))?;
        let seen = MemberSeen { took_us: micros(began), ..seen };
        Ok(MemberSnapshot { seen, status, has_users: false, metrics: Metrics::default() })
    }

    /// `etcdctl` on the node, with the member's own files.
    fn etcdctl(
        &mut self,
        questions: &[&Question<'_>],
    ) -> Result<Vec<Result<Value, NoAnswer>>, NoAnswer> {
        let pair = self.identity.on_node();
        let texts: Vec<_> =
            questions.iter().map(|q| q.etcdctl(self.member.address, pair)).collect();
        let texts: Vec<_> = texts.iter().map(String::as_str).collect();
        Ok(run_all(self.host, &texts)?.iter().map(of_etcdctl).collect())
    }
}

fn seen(
    member: &Member,
    status: &StatusResponse,
    list: MemberListResponse,
    read: Option<&Result<IgnoredAny, NoAnswer>>,
) -> Result<MemberSeen, NoAnswer> {
    let seen = status
        .observation(&member.name, list)
        .ok_or_else(|| NoAnswer::Unusable("its answer is not one of etcd's".to_owned()))?;
    let refused = matches!(read, Some(Err(refusal)) if refusal.is_authorization());
    let reads = refused || matches!(read, Some(Ok(_)));
    let users = refused.then(|| verify::USERS.to_owned());
    let errors = seen.errors.iter().cloned().chain(users).collect();
    Ok(MemberSeen { reads, errors, ..seen })
}

fn of_etcdctl(answer: &Answer) -> Result<Value, NoAnswer> {
    let last = answer.stderr.lines().last().unwrap_or("etcdctl said nothing");
    if answer.status != 0 {
        return Err(NoAnswer::Unusable(last.trim_start_matches("Error: ").to_owned()));
    }
    let value =
        serde_json::from_str(&answer.stdout).map(sanitize::answer).map_err(|_| nothing())?;
    // The status comes as a list of endpoints.
    Ok(value.pointer("/0/Status").cloned().unwrap_or(value))
}

fn nothing() -> NoAnswer {
    NoAnswer::Unusable("etcdctl gave no JSON".to_owned())
}

/// The answer to `/metrics`. A member may serve them elsewhere (`listen-client-http-urls`); it is none the
/// worse for that.
fn metrics(open: &mut EtcdConnection<'_>) -> Metrics {
    let Ok(text) = open.receive_text() else { return Metrics::default() };
    Metrics { fsync: verify::fsync(&text), quota_bytes: verify::quota(&text) }
}
