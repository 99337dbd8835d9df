//! Time limits that tolerate a busy computer.

use std::time::Duration;

/// Asserts that the best of three measurements is within `limit`. Slow code misses the limit every
/// time, but a spike in load does not.
#[track_caller]
pub(crate) fn quickest(limit: Duration, measure: impl FnMut() -> Duration) {
    let mut times = Vec::new();
    for time in std::iter::repeat_with(measure).take(3) {
        times.push(time);
        if time <= limit {
            return;
        }
    }
    assert!(times.is_empty(), "{times:?}, not {limit:?}");
}
