//! How often and how soon to connect again after a lost connection, for runs and for backups.

use std::time::Duration;

/// The work fails after this many consecutive lost connections.
const MAX_LOSSES: u32 = 8;

#[derive(Debug, Default)]
pub(crate) struct Backoff {
    losses: u32,
}

impl Backoff {
    /// Counts a lost connection, and returns whether to try again. After the limit, it starts over.
    pub(crate) fn record_loss(&mut self) -> bool {
        self.losses = (self.losses + 1) % MAX_LOSSES;
        self.is_retrying()
    }

    pub(crate) fn is_retrying(&self) -> bool {
        self.losses > 0
    }

    /// The pause before the next attempt. The pauses add up to about a minute, enough for a reboot.
    pub(crate) fn delay(&self) -> Duration {
        match self.losses {
            0 | 1 => Duration::ZERO,
            n => Duration::from_secs(1 << (n - 2).min(5)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seven_retries_pause_for_about_a_minute() {
        let mut backoff = Backoff::default();
        let retries = std::iter::from_fn(|| backoff.record_loss().then(|| backoff.delay()));
        let seconds: Vec<_> = retries.take(20).map(|delay| delay.as_secs()).collect();
        assert_eq!(seconds, [0, 1, 2, 4, 8, 16, 32]);
        assert!(backoff.record_loss(), "a retry by the user starts over");
    }
}
