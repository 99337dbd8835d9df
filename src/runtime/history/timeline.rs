//! Maps run time to playback time, shortening long pauses. Pure.

use super::run_log_reader::Gap;

/// Converts between run time and playback time, both in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    cuts: Vec<Cut>,
    end_ms: u64,
}

/// The part of a pause that playback skips.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Cut {
    /// The start of the cut, in run time.
    ms: u64,
    duration_ms: u64,
    /// The total duration of all earlier cuts.
    skipped_before: u64,
}

impl Timeline {
    /// Creates a timeline for a run that ends at `end_ms`. If set, `idle` caps each pause, in
    /// milliseconds.
    #[must_use]
    pub fn new(gaps: &[Gap], end_ms: u64, idle: Option<u64>) -> Self {
        let Some(idle) = idle else { return Self { cuts: Vec::new(), end_ms } };
        let mut skipped_before = 0;
        let long = gaps.iter().filter(|gap| gap.duration_ms > idle);
        let cuts = long.map(|gap| {
            let cut =
                Cut { ms: gap.ms + idle, duration_ms: gap.duration_ms - idle, skipped_before };
            skipped_before += cut.duration_ms;
            cut
        });
        Self { cuts: cuts.collect(), end_ms }
    }

    /// Converts run time to playback time.
    #[must_use]
    pub fn to_playback_ms(&self, run_ms: u64) -> u64 {
        let after = self.cuts.partition_point(|cut| cut.ms <= run_ms);
        match after.checked_sub(1).and_then(|index| self.cuts.get(index)) {
            Some(cut) => run_ms - cut.skipped_before - cut.duration_ms.min(run_ms - cut.ms),
            None => run_ms,
        }
    }

    /// Converts playback time to run time. At a cut, returns the end of the cut.
    #[must_use]
    pub fn to_run_ms(&self, playback_ms: u64) -> u64 {
        let after = self.cuts.partition_point(|cut| cut.ms - cut.skipped_before <= playback_ms);
        match after.checked_sub(1).and_then(|index| self.cuts.get(index)) {
            Some(cut) => playback_ms + cut.skipped_before + cut.duration_ms,
            None => playback_ms,
        }
    }

    /// The total playback time.
    #[must_use]
    pub fn duration_ms(&self) -> u64 {
        self.to_playback_ms(self.end_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_pauses_are_shortened_and_every_event_keeps_its_place() {
        let gaps = [
            Gap { ms: 1000, duration_ms: 10_000 },
            Gap { ms: 12_000, duration_ms: 1500 },
            Gap { ms: 20_000, duration_ms: 2500 },
        ];
        let timeline = Timeline::new(&gaps, 30_000, Some(2000));
        assert_eq!(timeline.duration_ms(), 30_000 - 8000 - 500);
        for (run, shown) in [
            (0, 0),
            (1000, 1000),
            (3000, 3000),
            (7000, 3000),
            (11_000, 3000),
            (12_000, 4000),
            (22_000, 14_000),
            (22_500, 14_000),
            (30_000, 21_500),
        ] {
            assert_eq!(timeline.to_playback_ms(run), shown, "{run}");
        }
        // The event after a pause appears as soon as the shortened pause ends.
        assert_eq!(
            (timeline.to_run_ms(2999), timeline.to_run_ms(3000), timeline.to_run_ms(3001)),
            (2999, 11_000, 11_001)
        );
        for shown in (0..=21_500).step_by(7) {
            assert_eq!(timeline.to_playback_ms(timeline.to_run_ms(shown)), shown);
        }
        let uncut = Timeline::new(&gaps, 30_000, None);
        assert_eq!(
            (uncut.duration_ms(), uncut.to_run_ms(7000), uncut.to_playback_ms(7000)),
            (30_000, 7000, 7000)
        );
    }
}
