//! The drill's write client, which also verifies all writes at the end.

use std::{
    sync::atomic::Ordering::SeqCst,
    time::{Duration, Instant},
};

use serde::de::IgnoredAny;

use super::context::{ClientContext, REQUEST_INTERVAL, connect};
use crate::{
    cluster::{Member, MemberName},
    event::drill::Drilled,
    logic::training::drill,
    runtime::{
        engine::etcd::{connection::post, identity::TlsIdentity},
        ssh::{Host, HostError},
    },
};

/// Longer pauses between acknowledged writes are reported as gaps.
const GAP_THRESHOLD: Duration = Duration::from_millis(200);
const VERIFY_TIMEOUT: Duration = Duration::from_secs(20);

/// Writes ten times a second. Each write is retried until acknowledged, while later ones queue up.
pub(super) fn write(
    shared: &ClientContext,
    member: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) -> Result<(), HostError> {
    let endpoints = shared.endpoints(member);
    let started_at = Instant::now();
    let initially_acked = shared.acked.load(SeqCst);
    let due_now = || {
        let intervals = started_at.elapsed().as_millis() / REQUEST_INTERVAL.as_millis();
        initially_acked + u64::try_from(intervals).unwrap_or(u64::MAX)
    };
    let mut last_ack = Instant::now();
    let mut ack_count = 0;
    for endpoint in endpoints.iter().cycle() {
        let mut session = connect(host, tls, endpoint)?;
        while let Some(connection) = &mut session {
            if shared.cancel.is_cancelled() {
                return Ok(());
            }
            if shared.finishing().is_some() {
                break;
            }
            let due = due_now() + 1;
            shared.writes_due.store(due, SeqCst);
            let sequence = shared.acked.load(SeqCst);
            if sequence >= due {
                if shared.cancel.sleep(Duration::from_millis(10)) {
                    return Ok(());
                }
                continue;
            }
            let request = post(drill::write(shared.version, &shared.prefix, sequence));
            if connection.call::<IgnoredAny>(&request).is_err() {
                session = None;
                continue;
            }
            let gap = last_ack.elapsed();
            (last_ack, ack_count) = (Instant::now(), ack_count + 1);
            shared.acked.store(sequence + 1, SeqCst);
            shared.written.fetch_add(1, SeqCst);
            if gap > GAP_THRESHOLD && ack_count > 1 {
                let ms = u64::try_from(gap.as_millis()).unwrap_or(u64::MAX);
                shared.emit(Drilled::Gap { ms, waited: due_now().saturating_sub(sequence) });
            }
        }
        drop(session);
        if let Some(through) = shared.finishing() {
            verify_writes(shared, &through, host, tls);
            return Ok(());
        }
        shared.writes_due.store(due_now(), SeqCst);
        if shared.cancel.sleep(Duration::from_millis(20)) {
            return Ok(());
        }
    }
    Ok(())
}

/// Reads all acknowledged writes back, then deletes them.
fn verify_writes(
    shared: &ClientContext,
    through: &MemberName,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) {
    let written = shared.acked.load(SeqCst);
    let deadline = Instant::now() + VERIFY_TIMEOUT;
    let Some(member) = shared.config.cluster.member(through) else { return };
    while Instant::now() < deadline && !shared.cancel.is_cancelled() {
        let Ok(Some(mut connection)) = connect(host, tls, member) else {
            if shared.cancel.sleep(REQUEST_INTERVAL) {
                return;
            }
            continue;
        };
        let mut found = 0;
        let mut from = 0;
        let mut complete = true;
        while from < written && complete {
            match connection.call(&post(drill::page(shared.version, &shared.prefix, from))) {
                Ok(response) => {
                    let stored = drill::stored_writes(&response, &shared.prefix);
                    found += stored.iter().filter(|n| **n < written).count();
                }
                Err(_) => complete = false,
            }
            from += drill::PAGE_SIZE;
        }
        if complete {
            let lost = written.saturating_sub(u64::try_from(found).unwrap_or(u64::MAX));
            let delete = post(drill::delete_all(shared.version, &shared.prefix));
            let cleaned = connection.call::<IgnoredAny>(&delete).is_ok();
            let by = through.clone();
            shared.emit(Drilled::Checked { by, written, lost, cleaned });
            return;
        }
    }
    let message = format!(
        "The {written} acknowledged writes could not be checked through {through} within 20 s."
    );
    shared.emit(Drilled::Failed { says: message });
}
