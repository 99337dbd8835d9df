//! How soon a run is shown again, however long its log is, against the limits.
//!
//! `cargo bench --bench replay` prints a table; with `-- --assert` it fails where a limit is missed.
//! The logs of a million events are the shipped one's events over and over, with times that go on:
//! once with a node that talks very much, once with a run that changes things again and again.
//! `QUORATE` names another program.
#![expect(clippy::print_stdout, reason = "a table is what a bench is for")]
#![expect(clippy::print_stderr, reason = "what is going on, meanwhile")]

mod long;
#[path = "../terminal/process.rs"]
mod process;
#[expect(dead_code, reason = "benchmarks use a part of the driver")]
#[expect(clippy::expect_used, reason = "the driver is test code")]
#[path = "../../tests/support/session.rs"]
mod session;
#[path = "../terminal/table.rs"]
mod table;

use std::{error::Error, fs, path::Path, time::Instant};

use quorate::history::run_log_reader::RunLogReader;

use self::{
    long::Shape,
    process::{TIMEOUT_FACTOR, launch, ms, peak_memory_mb},
    table::Row,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// How many events a long log has.
const EVENTS: usize = 1_000_000;
/// Moments that are sought in the log itself.
const MOMENTS: u64 = 300;

fn main() -> Result<()> {
    let place = Path::new(env!("CARGO_TARGET_TMPDIR")).join("replay");
    fs::create_dir_all(&place)?;
    let mut rows = vec![demo()];
    for shape in [Shape::Talks, Shape::Changes] {
        let file = place.join(format!("{shape:?}.ndjson"));
        eprintln!("a log that {shape:?}");
        long::write(shape, EVENTS, &file)?;
        rows.extend(screen(shape, &file)?);
        rows.push(moments(shape, &file)?);
        fs::remove_file(&file)?;
    }
    table::print(rows)
}

/// The middle one.
fn middle(mut times: Vec<f64>) -> f64 {
    times.sort_by(f64::total_cmp);
    times.get(times.len() / 2).copied().unwrap_or(f64::INFINITY)
}

fn demo() -> Row {
    eprintln!("the demo");
    let times = (0..11).map(|_| launch(&["demo"]).1).collect();
    Row("demo: first frame after exec".to_owned(), middle(times), 100.0, "ms")
}

/// As a viewer has it: the first frame, the ways to the end and back, and the memory of all that.
fn screen(shape: Shape, file: &Path) -> Result<[Row; 3]> {
    let words = ["replay", file.to_str().ok_or("no name")?];
    let mut firsts = Vec::new();
    for _ in 0..4 {
        firsts.push(launch(&words).1);
    }
    let (mut session, first) = launch(&words);
    firsts.push(first);
    session.press(" ");
    session.wait_longer("paused", TIMEOUT_FACTOR);
    // What is left of the log is read behind the first frame.
    session.press("\u{1b}[F");
    session.wait_longer("Your cluster is up.", TIMEOUT_FACTOR);
    session.press("\u{1b}[H");
    session.wait_longer("Preflight:", TIMEOUT_FACTOR);
    let mut longest: f64 = 0.0;
    for _ in 0..20 {
        for (key, page) in [("\u{1b}[F", "Your cluster is up."), ("\u{1b}[H", "Preflight:")] {
            let began = Instant::now();
            session.press(key);
            session.wait_longer(page, TIMEOUT_FACTOR);
            longest = longest.max(ms(session.last_read - began));
        }
    }
    let memory = peak_memory_mb(&session)?;
    let name = |what: &str| format!("{}: {what}", shape.name());
    Ok([
        Row(name("first frame after exec"), middle(firsts), 1000.0, "ms"),
        Row(name("key to the other end's frame, longest"), longest, 100.0, "ms"),
        Row(name("memory, at its highest"), memory, 200.0, "MB"),
    ])
}

/// Moments all over the log, in an order that no reading ahead would help.
fn moments(shape: Shape, file: &Path) -> Result<Row> {
    let tape = RunLogReader::open(file)?;
    assert_eq!(tape.len(), EVENTS, "{:?}", tape.notes());
    let mut longest: f64 = 0.0;
    for nth in 0..MOMENTS {
        let moment = tape.end_ms() / MOMENTS * (nth * 127 % MOMENTS) + nth;
        let began = Instant::now();
        let (state, _) = tape.seek(moment);
        longest = longest.max(ms(began.elapsed()));
        assert!(state.ms <= moment, "{} is after {moment}", state.ms);
    }
    let what = format!("{}: seeking any of {MOMENTS} moments, longest", shape.name());
    Ok(Row(what, longest, 100.0, "ms"))
}
