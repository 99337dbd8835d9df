//! Measures the screen's responsiveness in a real pty.
//!
//! `cargo bench --bench terminal` prints a table. With `-- --assert`, it fails if a limit is
//! exceeded. The first frame and the demo are measured on the quorate binary, which `QUORATE`
//! overrides. The flood uses the real engine and event loop, with fake nodes.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]
#![expect(clippy::print_stderr, reason = "progress goes to stderr")]

mod flooded;
mod process;
mod quickest;
#[expect(dead_code, reason = "benchmarks use a part of the driver")]
#[expect(clippy::expect_used, reason = "the driver is test code")]
#[path = "../../tests/shared/session.rs"]
mod session;
mod table;

use std::{
    env,
    error::Error,
    fs,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use quorate::{
    logic::record::Record,
    ui::screen::{Model, Msg, update, view},
};
use ratatui::{Terminal, backend::TestBackend};
use rustix::time::{ClockId, clock_gettime};

use self::{
    process::{TIMEOUT_FACTOR, WINDOW, launch, ms, peak_memory_mb, quorate, read_proc},
    quickest::quickest,
    session::Session,
    table::Row,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// How long the idle screen is observed.
const IDLE: Duration = Duration::from_secs(20);

fn main() -> Result<()> {
    if let Some(cluster) = env::var_os(flooded::CLUSTER_VAR) {
        return flooded::screen(Path::new(&cluster));
    }
    let work_dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join("terminal");
    fs::create_dir_all(&work_dir)?;
    let mut rows = vec![first_frame(), closed_terminal(), keys_in_the_demo(), draw()];
    rows.extend(idle()?);
    rows.extend(flood(&work_dir)?);
    table::print(rows)
}

/// The processor time of this thread.
fn cpu_time() -> Duration {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    Duration::new(time.tv_sec.unsigned_abs(), u32::try_from(time.tv_nsec).unwrap_or_default())
}

/// Returns the program's CPU time. The kernel counts hundredths of a second (proc(5), `stat`).
fn cpu_seconds(session: &Session) -> Result<f64> {
    let stat = read_proc(session, "stat")?;
    let after_name = stat.rsplit(')').next().unwrap_or_default();
    let ticks = after_name.split_whitespace().skip(11).take(2);
    Ok(ticks.filter_map(|n| n.parse::<f64>().ok()).sum::<f64>() / 100.0)
}

/// Returns the `n`th percentile, by nearest rank.
fn percentile(mut times: Vec<f64>, n: usize) -> f64 {
    times.sort_by(f64::total_cmp);
    let index = (times.len() * n).div_ceil(100).saturating_sub(1);
    times.get(index).copied().unwrap_or(f64::INFINITY)
}

/// The time from exec to the end of the first frame, as the median of 21 runs.
fn first_frame() -> Row {
    eprintln!("first frame");
    let times = (0..21).map(|_| launch(&[]).1).collect();
    Row("first frame after exec".to_owned(), percentile(times, 50), 10.0, "ms")
}

/// The time from closing the terminal to the exit, while a run plays.
fn closed_terminal() -> Row {
    eprintln!("a closed terminal");
    let log = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/screens/healthy.ndjson");
    quickest("exit after the terminal is closed", Duration::from_millis(500), || {
        launch(&["replay", log]).0.close()
    })
}

/// Draws a full window after each event. Measures the thread's CPU time, to exclude other load.
fn draw() -> Row {
    eprintln!("drawing");
    let mut model = Model::default();
    let log = include_str!("../../tests/fixtures/screens/healthy.ndjson").lines();
    let log: Vec<Record> =
        log.filter_map(|line| serde_json::from_str::<Record>(line).ok()).collect();
    let Ok(mut screen) = Terminal::new(TestBackend::new(200, 60));
    let mut times = Vec::new();
    for _ in 0..20 {
        for record in &log {
            update(&mut model, Msg::Run(Box::new(record.clone())));
            let started_at = cpu_time();
            let _ = screen.draw(|frame| view(&model, frame));
            times.push(ms(cpu_time().saturating_sub(started_at)));
        }
    }
    Row("drawing 200×60, 99 of 100".to_owned(), percentile(times, 99), 1.0, "ms")
}

/// Measures CPU use and output while the Welcome page is idle.
fn idle() -> Result<[Row; 2]> {
    eprintln!("idle");
    let (mut session, _) = launch(&[]);
    // Wait for the checks of this computer to finish.
    while session.read(Duration::from_secs(3)) {}
    let (cpu, bytes) = (cpu_seconds(&session)?, session.raw.len());
    let started_at = Instant::now();
    while let Some(left) = IDLE.checked_sub(started_at.elapsed()) {
        session.read(left);
    }
    #[expect(clippy::cast_precision_loss, reason = "the byte count is small")]
    let written = (session.raw.len() - bytes) as f64;
    let share = (cpu_seconds(&session)? - cpu) / started_at.elapsed().as_secs_f64() * 100.0;
    Ok([
        Row("CPU while nothing happens".to_owned(), share, 0.2, "%"),
        Row("written meanwhile".to_owned(), written, 0.0, "bytes"),
    ])
}

/// Opens the help in an even round, and closes it in an odd one. Returns the milliseconds that took.
fn toggle_help(session: &mut Session, round: usize) -> f64 {
    let open = round.is_multiple_of(2);
    let started_at = Instant::now();
    session.press(if open { "?" } else { "\u{1b}" });
    session.wait_until("the help", TIMEOUT_FACTOR, |screen| {
        screen.contains("Keys on this page") == open
    });
    let time = ms(session.last_read - started_at);
    // No two keys in the same frame.
    thread::sleep(Duration::from_millis(7 * (round as u64 % 10)));
    time
}

/// The limit also holds for the unoptimized build of `scripts/install`.
fn keys_in_the_demo() -> Row {
    eprintln!("keys in the demo");
    let (mut session, _) = launch(&["demo"]);
    // The End key, so that the page no longer changes by itself.
    session.press("\u{1b}[F");
    session.wait_for("Space play");
    let times = (0..300).map(|round| toggle_help(&mut session, round)).collect();
    Row("key to frame in the demo, 99 of 100".to_owned(), percentile(times, 99), 50.0, "ms")
}

/// Toggles the help repeatedly while a node prints a million lines.
fn flood(work_dir: &Path) -> Result<[Row; 2]> {
    eprintln!("a flood");
    let dir = work_dir.join("cluster");
    fs::create_dir_all(&dir)?;
    let file = dir.join("cluster.toml");
    fs::write(&file, flooded::cluster_file())?;
    if !dir.join("ca.pem").exists() {
        let mut certs = session::isolation::command(quorate(), dir.join("state"));
        certs.args(["certs", "issue"]).arg(&file).arg("--into").arg(&dir);
        if !certs.output()?.status.success() {
            return Err(format!("{certs:?} failed").into());
        }
    }
    let count_file = dir.join("said");
    fs::write(&count_file, "0")?;
    let vars =
        [(flooded::CLUSTER_VAR, file.as_path()), (flooded::COUNT_FILE_VAR, count_file.as_path())];
    let mut session = Session::start_with_env(&env::current_exe()?, &[], WINDOW, &vars);
    let lines =
        || fs::read_to_string(&count_file).ok().and_then(|n| n.parse::<u64>().ok()).unwrap_or(0);
    session.wait_until("the flood", TIMEOUT_FACTOR, |_| lines() > 0);
    let mut times = Vec::new();
    while times.len() < 300 || lines() < flooded::LINES {
        times.push(toggle_help(&mut session, times.len()));
    }
    let memory = peak_memory_mb(&session)?;
    eprintln!("{} lines while {} keys were pressed", lines(), times.len());
    Ok([
        Row("key to frame in a flood, 99 of 100".to_owned(), percentile(times, 99), 20.0, "ms"),
        Row("memory after a million lines".to_owned(), memory, 40.0, "MB"),
    ])
}
