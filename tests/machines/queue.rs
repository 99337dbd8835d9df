//! Runs the tests that `scripts/testing/record` has chosen, and adds to its results.

use std::{env, fs, io::Write, time::Duration};

use crate::support::pool::Test;

/// About what a test that is marked `.long()` can take.
const LONG_TEST: Duration = Duration::from_hours(1);

pub(crate) fn exists() -> bool {
    env::var_os("QUORATE_QUEUE").is_some()
}

/// Keeps the queue's tests, in its order.
pub(crate) fn select(tests: &mut Vec<Test>) {
    let Some(file) = env::var_os("QUORATE_QUEUE") else { return };
    let queue = fs::read_to_string(file).expect("the queue");
    let names: Vec<_> = queue.lines().filter_map(|line| line.strip_prefix("machines/")).collect();
    tests.retain(|test| names.contains(&test.name.as_str()));
    tests.sort_by_cached_key(|test| names.iter().position(|name| *name == test.name));
}

/// Whether `scripts/test --for` still has the time to start `test`.
pub(crate) fn has_time_for(test: &Test, elapsed: Duration) -> bool {
    let Ok(seconds) = env::var("QUORATE_SECONDS") else { return true };
    let needed = if test.fixture.is_long { LONG_TEST } else { Duration::ZERO };
    elapsed + needed < Duration::from_secs(seconds.parse().expect("a number of seconds"))
}

pub(crate) fn record(name: &str, has_passed: bool, time: Duration) {
    let [folder, commit, code] = ["QUORATE_RECORDS", "QUORATE_COMMIT", "QUORATE_CODE"]
        .map(|variable| env::var(variable).expect(variable));
    let result = if has_passed { "passed" } else { "failed" };
    let (now, seconds) = (jiff::Timestamp::now(), time.as_secs_f64());
    // One write, because other tests append at the same time.
    let line = format!("{now:.0}\t{commit}\t{code}\t{result}\t{seconds:.3}\tmachines/{name}\n");
    let file = fs::File::options().append(true).open(format!("{folder}/results"));
    file.and_then(|mut file| file.write_all(line.as_bytes())).expect("the results");
}
