//! Shows which members are up while the cluster starts.
//!
//! Until there is a quorum, etcd answers no clients, but its peer port answers `GET /version` from
//! the start. The monitor has its own connection, because the workers are busy starting etcd.

use std::{
    collections::BTreeMap,
    sync::{Arc, mpsc::SyncSender},
    thread,
    time::Duration,
};

use super::{connection::post, identity::TlsIdentity};
use crate::{
    cluster::{EtcdVersion, Member, MemberId, MemberName},
    logic::{
        record::{Event, Observation},
        steps::verify,
        survey::{endpoint::Port, response::StatusResponse},
    },
    runtime::{
        engine::{config::RunConfig, connector::Connector, message::Message, scheduler::by_hand},
        ssh::{Cancel, Host},
    },
};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// Who starts the members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Starter {
    Quorate,
    /// The user takes minutes, and is told who was elected.
    User,
}

/// Spawns a thread that reports changes until `stop` is cancelled. Connection failures are ignored,
/// because the workers verify the start.
///
/// # Errors
/// If a thread cannot be spawned.
pub fn start(
    config: RunConfig,
    connector: Arc<dyn Connector>,
    starter: Starter,
    stop: Cancel,
    reports: SyncSender<Message>,
) -> std::io::Result<()> {
    thread::Builder::new().name("quorum-monitor".to_owned()).spawn(move || {
        for member in &config.cluster.members {
            if let Ok(tls) = TlsIdentity::for_member(&config.vault, &member.name)
                && let Ok(mut connection) = connector.connect(member, &stop)
            {
                poll_members(&config, connection.host.as_mut(), &tls, starter, &stop, &reports);
                return;
            }
            if stop.is_cancelled() {
                return;
            }
        }
    })?;
    Ok(())
}

fn poll_members(
    config: &RunConfig,
    host: &mut dyn Host,
    tls: &TlsIdentity,
    starter: Starter,
    stop: &Cancel,
    reports: &SyncSender<Message>,
) {
    let interval = match starter {
        Starter::Quorate => POLL_INTERVAL,
        Starter::User => by_hand::POLL_INTERVAL,
    };
    let mut reported: BTreeMap<&MemberName, Vec<Observation>> = BTreeMap::new();
    loop {
        let mut all_have_decided = true;
        for member in &config.cluster.members {
            let (answers, version) = probe_peer_port(host, tls, member);
            let decided = version.is_some();
            all_have_decided &= decided;

            let mut seen =
                vec![Observation::Quorum { node: member.name.clone(), answers, decided }];
            if starter == Starter::User {
                seen.extend(version.and_then(|version| ask_for_leader(host, tls, member, version)));
            }
            if stop.is_cancelled() {
                return;
            }

            let before = reported.insert(&member.name, seen.clone()).unwrap_or_default();
            for what in seen.into_iter().filter(|what| !before.contains(what)) {
                if reports.send(Message::Event(Event::Seen { what })).is_err() {
                    return;
                }
            }
        }
        if (all_have_decided && starter == Starter::Quorate) || stop.sleep(interval) {
            return;
        }
    }
}

/// Returns whether the member responds on its peer port, and its version once it has seen a leader.
fn probe_peer_port(
    host: &mut dyn Host,
    tls: &TlsIdentity,
    member: &Member,
) -> (bool, Option<EtcdVersion>) {
    tls.open(host, member, Port::Peer, REQUEST_TIMEOUT)
        .and_then(|mut connection| connection.version_with_leader())
        .map_or((false, None), |version| (true, version))
}

fn ask_for_leader(
    host: &mut dyn Host,
    tls: &TlsIdentity,
    member: &Member,
    version: EtcdVersion,
) -> Option<Observation> {
    let mut connection = tls.open(host, member, Port::Client, REQUEST_TIMEOUT).ok()?;
    let status: StatusResponse = connection.call(&post(verify::status(version))).ok()?;
    Some(Observation::Elected {
        node: member.name.clone(),
        id: MemberId(status.header.member_id),
        leader: status.leader()?,
        term: status.header.raft_term,
    })
}
