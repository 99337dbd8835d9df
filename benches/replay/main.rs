//! Measures how fast a replay opens and seeks in very long logs, and a report's memory for very many.
//!
//! `cargo bench --bench replay` prints a table. With `-- --assert`, it fails if a limit is
//! exceeded. Two logs of a million events are generated from the demo run: one repeats its output,
//! the other all its steps. `QUORATE` overrides the binary, and `QUORATE_BASELINE` adds a comparison
//! with that older build.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]
#![expect(clippy::print_stderr, reason = "progress goes to stderr")]

mod baseline;
mod history;
mod long;
#[path = "../terminal/process.rs"]
mod process;
#[expect(dead_code, reason = "benchmarks use a part of the driver")]
#[expect(clippy::expect_used, reason = "the driver is test code")]
#[path = "../../tests/shared/session.rs"]
mod session;
#[path = "../terminal/table.rs"]
mod table;

use std::{env, error::Error, fs, path::Path, time::Instant};

use quorate::runtime::history::run_log_reader::RunLogReader;

use self::{
    long::Shape,
    process::{TIMEOUT_FACTOR, launch, ms, peak_memory_mb},
    table::Row,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// How many events a long log has.
const EVENTS: usize = 1_000_000;
/// The number of seeks measured on the log reader.
const SEEKS: u64 = 300;

fn main() -> Result<()> {
    let work_dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join("replay");
    fs::create_dir_all(&work_dir)?;
    let mut rows = vec![demo(), history::measure(&work_dir)?];
    if let Some(older) = env::var_os("QUORATE_BASELINE") {
        rows.extend(baseline::measure(Path::new(&older), &work_dir)?);
    }
    for shape in [Shape::Output, Shape::Changes] {
        let file = work_dir.join(format!("{shape:?}.ndjson"));
        eprintln!("a log that {shape:?}");
        long::write(shape, EVENTS, &file)?;
        rows.extend(screen(shape, &file)?);
        rows.push(measure_seeks(shape, &file)?);
        fs::remove_file(&file)?;
    }
    table::print(rows)
}

fn median(mut times: Vec<f64>) -> f64 {
    times.sort_by(f64::total_cmp);
    times.get(times.len() / 2).copied().unwrap_or(f64::INFINITY)
}

fn demo() -> Row {
    eprintln!("the demo");
    let times = (0..11).map(|_| launch(&["demo"]).1).collect();
    Row("demo: first frame after exec".to_owned(), median(times), 100.0, "ms")
}

/// Measures the first frame, jumps to the end and back, and peak memory.
fn screen(shape: Shape, file: &Path) -> Result<[Row; 3]> {
    let args = ["replay", file.to_str().ok_or("no name")?];
    let mut startup_times = Vec::new();
    for _ in 0..4 {
        startup_times.push(launch(&args).1);
    }
    let (mut session, first) = launch(&args);
    startup_times.push(first);
    session.press(" ");
    session.wait_longer("paused", TIMEOUT_FACTOR);
    // The rest of the log loads after the first frame.
    session.press("\u{1b}[F");
    session.wait_longer("Your cluster is up.", TIMEOUT_FACTOR);
    session.press("\u{1b}[H");
    session.wait_longer("▸ Preflight", TIMEOUT_FACTOR);
    let mut longest: f64 = 0.0;
    for _ in 0..20 {
        for (key, page) in [("\u{1b}[F", "Your cluster is up."), ("\u{1b}[H", "▸ Preflight")] {
            let started_at = Instant::now();
            session.press(key);
            session.wait_longer(page, TIMEOUT_FACTOR);
            longest = longest.max(ms(session.last_read - started_at));
        }
    }
    let memory = peak_memory_mb(&session)?;
    let name = |label: &str| format!("{}: {label}", shape.name());
    Ok([
        Row(name("first frame after exec"), median(startup_times), 1000.0, "ms"),
        Row(name("key to the other end's frame, longest"), longest, 100.0, "ms"),
        Row(name("memory, at its highest"), memory, 200.0, "MB"),
    ])
}

/// Seeks all over the log, in an order that defeats read-ahead.
fn measure_seeks(shape: Shape, file: &Path) -> Result<Row> {
    let reader = RunLogReader::open(file)?;
    assert_eq!(reader.len(), EVENTS, "{:?}", reader.notes());
    let mut longest: f64 = 0.0;
    for nth in 0..SEEKS {
        let moment = reader.end_ms() / SEEKS * (nth * 127 % SEEKS) + nth;
        let started_at = Instant::now();
        let (state, _) = reader.seek(moment);
        longest = longest.max(ms(started_at.elapsed()));
        assert!(state.ms <= moment, "{} is after {moment}", state.ms);
    }
    let label = format!("{}: seeking any of {SEEKS} moments, longest", shape.name());
    Ok(Row(label, longest, 100.0, "ms"))
}
