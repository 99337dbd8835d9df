//! Speed limits. Only a benchmark run looks at them, so that no test depends on the load.
//!
//! `cargo bench --test machines` runs the entries that `suite.rs` marks with `.timed()` or
//! `.benchmark()`, and prints a table. With `-- --assert`, it fails if a limit is exceeded.

#[path = "../../benches/terminal/quickest.rs"]
mod quickest;
#[path = "../../benches/terminal/table.rs"]
mod table;

use std::{env, process::ExitCode, sync::Mutex, thread, time::Duration};

use self::table::Row;
use crate::support::fixture::Role;

/// The arguments that are for this module, and not for the test harness.
pub(crate) const FLAGS: [&str; 2] = ["--bench", "--assert"];

static ROWS: Mutex<Vec<Row>> = Mutex::new(Vec::new());

/// `cargo bench` passes the flag.
pub(crate) fn is_benchmark_run() -> bool {
    env::args().any(|arg| arg == "--bench")
}

/// Whether this run includes the entries with `role`.
pub(crate) fn selects(role: Role) -> bool {
    match role {
        Role::Test => !is_benchmark_run(),
        Role::Benchmark => is_benchmark_run(),
        Role::Both => true,
    }
}

pub(crate) fn record_time(label: &str, time: Duration, limit: Duration) {
    record(Row(label.to_owned(), time.as_secs_f64(), limit.as_secs_f64(), "s"));
}

pub(crate) fn record_ratio(label: &str, ratio: f64, limit: f64) {
    record(Row(label.to_owned(), ratio, limit, ""));
}

pub(crate) fn record_count(label: &str, count: u32, limit: u32) {
    record(Row(label.to_owned(), count.into(), limit.into(), "programs"));
}

/// A benchmark records the best of up to three runs of `scenario`. A test runs it once.
pub(crate) fn record_quickest(
    label: &str,
    limit: Duration,
    mut scenario: impl FnMut() -> Duration,
) {
    if is_benchmark_run() {
        record(quickest::quickest(label, limit, scenario));
    } else {
        scenario();
    }
}

fn record(Row(label, value, limit, unit): Row) {
    // The pool names each thread after its test.
    let label = format!("`{}`: {label}", thread::current().name().unwrap_or_default());
    ROWS.lock().expect("the rows").push(Row(label, value, limit, unit));
}

pub(crate) fn print_table() -> ExitCode {
    if crate::setup::baseline::program().is_none() {
        println!(
            "To compare with an older build too: QUORATE_BASELINE=$(scripts/baseline --profile dist)\n"
        );
    }
    if let Err(missed) = table::print(ROWS.lock().expect("the rows").drain(..)) {
        println!("{missed}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}
