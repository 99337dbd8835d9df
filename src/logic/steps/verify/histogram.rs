//! A histogram in etcd's metrics.

/// Each bucket's upper bound in seconds, and the number of samples up to it. Counts are floats,
/// printed like 1.234567e+06 from a million up.
pub(super) struct Histogram(Vec<(f64, f64)>);

impl Histogram {
    /// `labels` are those before `le`, each followed by a comma.
    pub(super) fn parse(metrics: &str, name: &str, labels: &str) -> Self {
        let prefix = format!("{name}_bucket{{{labels}le=\"");
        let bucket = |line: &str| {
            let (upper_bound, count) = line.strip_prefix(&prefix)?.split_once("\"} ")?;
            Some((upper_bound.parse().ok()?, count.trim().parse().ok()?))
        };
        Self(metrics.lines().filter_map(bucket).collect())
    }

    pub(super) fn of_fsyncs(metrics: &str) -> Self {
        Self::parse(metrics, "etcd_disk_wal_fsync_duration_seconds", "")
    }

    pub(super) fn total(&self) -> f64 {
        self.0.last().map_or(0.0, |(_, count)| *count)
    }

    /// The number of samples above the first bucket that reaches `seconds`.
    pub(super) fn above(&self, seconds: f64) -> f64 {
        let bucket = self.0.iter().find(|(bound, _)| *bound >= seconds);
        bucket.map_or(0.0, |(_, count)| self.total() - count)
    }

    /// The upper bound of the bucket that has the sample with this rank.
    pub(super) fn bound_of(&self, rank: f64) -> Option<f64> {
        self.0.iter().find(|(_, count)| *count >= rank).map(|(bound, _)| *bound)
    }
}
