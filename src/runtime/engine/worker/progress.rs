//! Limits the progress events of a task, because each one is stored in the run log.

#[derive(Debug, Default)]
pub(super) struct ProgressFilter {
    last: Option<(u8, String)>,
    emitted: usize,
}

impl ProgressFilter {
    /// Several times as many as apt reports for a large installation.
    const MAX_EVENTS: usize = 1000;

    /// Records an update, and returns whether it is new and within the limit.
    pub(super) fn should_emit(&mut self, percent: u8, activity: &str) -> bool {
        let is_repeated = self.last.as_ref().is_some_and(|(last_percent, last_activity)| {
            *last_percent == percent && last_activity == activity
        });
        if is_repeated || self.emitted == Self::MAX_EVENTS {
            return false;
        }
        self.emitted += 1;
        self.last = Some((percent, activity.to_owned()));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_progress_does_not_fill_the_run_log() {
        let mut progress = ProgressFilter::default();
        assert!(progress.should_emit(1, "unpacking etcd"));
        assert!(!progress.should_emit(1, "unpacking etcd"), "nothing new");
        let emitted = (0..800_000).filter(|n| progress.should_emit(2, &n.to_string())).count();
        assert_eq!(emitted, ProgressFilter::MAX_EVENTS - 1);
    }
}
