//! Reads a drill's acknowledged writes back.

use std::{
    sync::atomic::Ordering::SeqCst,
    time::{Duration, Instant},
};

use serde::de::IgnoredAny;

use super::context::{ClientContext, REQUEST_INTERVAL, connect};
use crate::{
    cluster::{Member, MemberName},
    logic::{
        record::drill::{
            DrillEvent,
            split::{Examination, SplitEvent},
        },
        training::drill::{self, split::minority_prefix},
    },
    runtime::{
        engine::etcd::{
            connection::{EtcdConnection, post},
            identity::TlsIdentity,
        },
        ssh::Host,
    },
};

const TIMEOUT: Duration = Duration::from_secs(20);

/// Reads all acknowledged writes back, and then deletes the drill's keys.
pub(super) fn finish(
    shared: &ClientContext,
    through: &MemberName,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) {
    let Some(member) = shared.config.cluster.member(through) else { return };
    report(shared, member, host, tls, |connection| {
        let Examination { written, lost, .. } = read_back(shared, connection)?;
        let delete = post(drill::delete_all(shared.version, &shared.prefix));
        let cleaned = connection.call::<IgnoredAny>(&delete).is_ok();
        Some(DrillEvent::Checked { by: through.clone(), written, lost, cleaned })
    });
}

/// Looks up what became of the writes of a split, while the drill continues.
pub(super) fn examine(
    shared: &ClientContext,
    member: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) {
    report(shared, member, host, tls, |connection| {
        Some(SplitEvent::Examined(read_back(shared, connection)?).into())
    });
}

/// Tries `check` on new connections to `member` until it succeeds, and emits its event.
fn report(
    shared: &ClientContext,
    member: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
    check: impl Fn(&mut EtcdConnection<'_>) -> Option<DrillEvent>,
) {
    let deadline = Instant::now() + TIMEOUT;
    while Instant::now() < deadline {
        if let Ok(Some(mut connection)) = connect(host, tls, member)
            && let Some(event) = check(&mut connection)
        {
            return shared.emit(event);
        }
        if shared.cancel.sleep(REQUEST_INTERVAL) {
            return;
        }
    }

    let (written, through) = (shared.acked.load(SeqCst), &member.name);
    let error = format!(
        "The {written} acknowledged writes could not be checked through {through} within 20 s."
    );
    shared.emit(DrillEvent::Failed { error });
}

/// Compares the stored writes with the acknowledged ones. `None` if a request fails.
fn read_back(shared: &ClientContext, connection: &mut EtcdConnection<'_>) -> Option<Examination> {
    let acked = shared.acked.load(SeqCst);
    let stored = stored_writes(shared, connection, &shared.prefix, acked)?;
    let mut written = acked;
    let mut lost = acked - stored.iter().filter(|sequence| **sequence < acked).count() as u64;

    let (sent, acknowledged) = {
        let state = shared.board.lock();
        (state.sent, state.acknowledged.clone())
    };
    let stored = stored_writes(shared, connection, &minority_prefix(&shared.prefix), sent)?;
    for sequence in acknowledged {
        written += 1;
        lost += u64::from(!stored.contains(&sequence));
    }
    Some(Examination { has_old_write: stored.contains(&0), written, lost })
}

/// The numbers of the stored writes, in as many pages as the first `count` writes take.
fn stored_writes(
    shared: &ClientContext,
    connection: &mut EtcdConnection<'_>,
    prefix: &str,
    count: u64,
) -> Option<Vec<u64>> {
    let mut stored = Vec::new();
    for page in 0..count.div_ceil(drill::PAGE_SIZE) {
        let request = post(drill::page(shared.version, prefix, page * drill::PAGE_SIZE));
        stored.extend(drill::stored_writes(&connection.call(&request).ok()?, prefix));
    }
    Some(stored)
}
