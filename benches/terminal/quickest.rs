//! Time limits that tolerate a spike in load.

use std::time::Duration;

use super::table::Row;

/// The best of up to three measurements. Slow code misses `limit` every time.
pub(crate) fn quickest(label: &str, limit: Duration, mut measure: impl FnMut() -> Duration) -> Row {
    let mut best = Duration::MAX;
    for _ in 0..3 {
        best = best.min(measure());
        if best <= limit {
            break;
        }
    }
    Row(label.to_owned(), best.as_secs_f64(), limit.as_secs_f64(), "s")
}
