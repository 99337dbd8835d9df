//! Notices that a server has gone silent, on a connection that TCP keeps open meanwhile.
//!
//! This counts seconds instead of reading a clock, so that a suspended quorate blames no server.

/// As long as TCP takes to give up on any other connection.
const SILENT_AFTER_SECS: u32 = 9;
const PING_AFTER_SECS: u32 = 2;
/// After an outage, TCP needs a few round trips to deliver what has queued up.
const RECOVERY_SECS: u32 = 3;

#[derive(Default)]
pub(super) struct Silence {
    /// `None` if nobody has waited since the server was last heard.
    quiet_secs: Option<u32>,
    recovery_secs: u32,
}

impl Silence {
    pub(super) fn begin_waiting(&mut self) {
        self.quiet_secs.get_or_insert(0);
    }

    pub(super) fn end(&mut self) {
        self.quiet_secs = None;
    }

    pub(super) fn count_second(&mut self) {
        self.quiet_secs = self.quiet_secs.map(|seconds| seconds.saturating_add(1));
        self.recovery_secs =
            if self.is_outage() { RECOVERY_SECS } else { self.recovery_secs.saturating_sub(1) };
    }

    /// How long an answer has been awaited, once that is long enough for a ping.
    pub(super) fn overdue_secs(&self) -> Option<u32> {
        self.quiet_secs.filter(|seconds| *seconds >= PING_AFTER_SECS)
    }

    pub(super) fn is_outage(&self) -> bool {
        self.quiet_secs >= Some(SILENT_AFTER_SECS)
    }

    /// Whether replies may still be held up by an outage.
    pub(super) fn delays_replies(&self) -> bool {
        self.recovery_secs > 0
    }
}
