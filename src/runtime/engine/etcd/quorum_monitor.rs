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

use super::identity::TlsIdentity;
use crate::{
    cluster::{Member, MemberName},
    logic::{
        record::{Event, Observation},
        survey::endpoint::Port,
    },
    runtime::{
        engine::{config::RunConfig, connector::Connector, message::Message},
        ssh::{Cancel, Host},
    },
};

pub const POLL_INTERVAL: Duration = Duration::from_millis(200);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

/// Spawns a thread that reports changes until `stop` is cancelled. Connection failures are ignored,
/// because the workers verify the start.
///
/// # Errors
/// If a thread cannot be spawned.
pub fn start(
    config: RunConfig,
    connector: Arc<dyn Connector>,
    interval: Duration,
    stop: Cancel,
    reports: SyncSender<Message>,
) -> std::io::Result<()> {
    thread::Builder::new().name("quorum-monitor".to_owned()).spawn(move || {
        for member in &config.cluster.members {
            if let Ok(tls) = TlsIdentity::for_member(&config.vault, &member.name)
                && let Ok(mut connection) = connector.connect(member, &stop)
            {
                poll_members(&config, connection.host.as_mut(), &tls, interval, &stop, &reports);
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
    interval: Duration,
    stop: &Cancel,
    reports: &SyncSender<Message>,
) {
    let mut last_states: BTreeMap<MemberName, (bool, bool)> = BTreeMap::new();
    loop {
        for member in &config.cluster.members {
            let state = probe_peer_port(host, tls, member);
            if stop.is_cancelled() {
                return;
            }
            if last_states.insert(member.name.clone(), state) == Some(state) {
                continue;
            }
            let (answers, decided) = state;
            let observation = Observation::Quorum { node: member.name.clone(), answers, decided };
            if reports.send(Message::Event(Event::Seen { what: observation })).is_err() {
                return;
            }
        }
        if last_states.values().all(|state| *state == (true, true)) || stop.sleep(interval) {
            return;
        }
    }
}

/// Returns whether the member responds on its peer port, and whether it has seen a leader.
fn probe_peer_port(host: &mut dyn Host, tls: &TlsIdentity, member: &Member) -> (bool, bool) {
    tls.open(host, member, Port::Peer, REQUEST_TIMEOUT)
        .and_then(|mut connection| connection.has_seen_leader())
        .map_or((false, false), |decided| (true, decided))
}
