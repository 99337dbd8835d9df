//! The drill's write client while members are stopped.

use std::{
    ops::ControlFlow,
    sync::atomic::Ordering::SeqCst,
    time::{Duration, Instant},
};

use serde::de::IgnoredAny;

use super::{
    check,
    context::{ClientContext, REQUEST_INTERVAL, connect},
};
use crate::{
    cluster::Member,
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

/// Writes ten times a second. Each write is retried until acknowledged, while later ones queue up.
pub(super) fn write(
    shared: &ClientContext,
    member: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) -> Result<(), HostError> {
    let mut writer = Writer::new(shared);
    for endpoint in shared.endpoints(member).iter().cycle() {
        if let Some(mut connection) = connect(host, tls, endpoint)?
            && writer.write_through(&mut connection).is_break()
        {
            return Ok(());
        }

        if let Some(through) = shared.finishing() {
            check::finish(shared, &through, host, tls);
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
pub(super) struct Writer<'a> {
    shared: &'a ClientContext,
    started_at: Instant,
    initially_acked: u64,
    last_ack: Option<Instant>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(shared: &'a ClientContext) -> Self {
        let initially_acked = shared.acked.load(SeqCst);
        Self { shared, started_at: Instant::now(), initially_acked, last_ack: None }
    }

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

    pub(super) fn record_ack(&mut self, sequence: u64) {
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
