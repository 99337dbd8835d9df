//! The drill's write client, which also verifies all writes at the end.

use std::{
    ops::ControlFlow,
    sync::atomic::Ordering::SeqCst,
    time::{Duration, Instant},
};

use serde::de::IgnoredAny;

use super::context::{ClientContext, REQUEST_INTERVAL, connect};
use crate::{
    cluster::{Member, MemberName},
    logic::{record::drill::DrillEvent, training::drill},
    runtime::{
        engine::etcd::{
            connection::{EtcdConnection, post},
            identity::TlsIdentity,
        },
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
    let mut writer = Writer {
        shared,
        started_at: Instant::now(),
        initially_acked: shared.acked.load(SeqCst),
        last_ack: None,
    };
    for endpoint in shared.endpoints(member).iter().cycle() {
        if let Some(mut connection) = connect(host, tls, endpoint)?
            && writer.write_through(&mut connection).is_break()
        {
            return Ok(());
        }

        if let Some(through) = shared.finishing() {
            verify_writes(shared, &through, host, tls);
            return Ok(());
        }

        shared.writes_due.store(writer.writes_due(), SeqCst);
        if shared.cancel.sleep(Duration::from_millis(20)) {
            return Ok(());
        }
    }
    Ok(())
}

/// The writer's state during one SSH connection.
struct Writer<'a> {
    shared: &'a ClientContext,
    started_at: Instant,
    initially_acked: u64,
    last_ack: Option<Instant>,
}

impl Writer<'_> {
    /// Writes through one member until a write fails or the drill ends. Breaks if it is canceled.
    fn write_through(&mut self, connection: &mut EtcdConnection<'_>) -> ControlFlow<()> {
        let shared = self.shared;
        loop {
            if shared.cancel.is_cancelled() {
                return ControlFlow::Break(());
            }
            if shared.finishing().is_some() {
                return ControlFlow::Continue(());
            }

            let due = self.writes_due() + 1;
            shared.writes_due.store(due, SeqCst);
            let sequence = shared.acked.load(SeqCst);
            if sequence >= due {
                if shared.cancel.sleep(Duration::from_millis(10)) {
                    return ControlFlow::Break(());
                }
                continue;
            }

            let request = post(drill::write(shared.version, &shared.prefix, sequence));
            if connection.call::<IgnoredAny>(&request).is_err() {
                return ControlFlow::Continue(());
            }
            self.record_ack(sequence);
        }
    }

    fn record_ack(&mut self, sequence: u64) {
        let gap = self.last_ack.replace(Instant::now()).map(|previous| previous.elapsed());
        self.shared.acked.store(sequence + 1, SeqCst);
        self.shared.written.fetch_add(1, SeqCst);

        if let Some(gap) = gap
            && gap > GAP_THRESHOLD
        {
            let ms = u64::try_from(gap.as_millis()).unwrap_or(u64::MAX);
            self.shared
                .emit(DrillEvent::Gap { ms, waited: self.writes_due().saturating_sub(sequence) });
        }
    }

    /// How many writes there would have been by now, had none been delayed.
    fn writes_due(&self) -> u64 {
        let intervals = self.started_at.elapsed().as_millis() / REQUEST_INTERVAL.as_millis();
        self.initially_acked + u64::try_from(intervals).unwrap_or(u64::MAX)
    }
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
        let Some(found) = count_stored(shared, &mut connection, written) else { continue };

        let lost = written.saturating_sub(u64::try_from(found).unwrap_or(u64::MAX));
        let delete = post(drill::delete_all(shared.version, &shared.prefix));
        let cleaned = connection.call::<IgnoredAny>(&delete).is_ok();
        shared.emit(DrillEvent::Checked { by: through.clone(), written, lost, cleaned });
        return;
    }

    let message = format!(
        "The {written} acknowledged writes could not be checked through {through} within 20 s."
    );
    shared.emit(DrillEvent::Failed { error: message });
}

/// How many of the first `written` writes the member has. `None` if a request fails.
fn count_stored(
    shared: &ClientContext,
    connection: &mut EtcdConnection<'_>,
    written: u64,
) -> Option<usize> {
    let mut found = 0;
    let mut from = 0;
    while from < written {
        let request = post(drill::page(shared.version, &shared.prefix, from));
        let stored = drill::stored_writes(&connection.call(&request).ok()?, &shared.prefix);
        found += stored.iter().filter(|sequence| **sequence < written).count();
        from += drill::PAGE_SIZE;
    }
    Some(found)
}
