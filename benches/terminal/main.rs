//! How fast the screen is for the person before it, in a real pty, against its limits.
//!
//! `cargo bench --bench terminal` prints a table; with `-- --assert` it fails where a limit is
//! missed. The first frame is the program's own; the flood goes through the real engine and the
//! real loop, and only the node that floods is pretended. `QUORATE` names another program.
#![expect(clippy::print_stdout, reason = "a table is what a bench is for")]
#![expect(clippy::print_stderr, reason = "what is going on, meanwhile")]

mod flooded;
mod process;
#[expect(dead_code, reason = "benchmarks use a part of the driver")]
#[expect(clippy::expect_used, reason = "the driver is test code")]
#[path = "../../tests/support/session.rs"]
mod session;
mod table;

use std::{
    env,
    error::Error,
    fs,
    path::Path,
    process::Command,
    thread,
    time::{Duration, Instant},
};

use quorate::{
    event::Stamped,
    screen::{Model, Msg, update, view},
};
use ratatui::{Terminal, backend::TestBackend};
use rustix::time::{ClockId, clock_gettime};

use self::{
    process::{TIMEOUT_FACTOR, WINDOW, launch, ms, peak_memory_mb, quorate, read_proc},
    session::Session,
    table::Row,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// How long nothing happens.
const IDLE: Duration = Duration::from_secs(20);

fn main() -> Result<()> {
    if let Some(cluster) = env::var_os(flooded::CLUSTER) {
        return flooded::screen(Path::new(&cluster));
    }
    let place = Path::new(env!("CARGO_TARGET_TMPDIR")).join("terminal");
    fs::create_dir_all(&place)?;
    let mut rows = vec![first_frame(), draw()];
    rows.extend(idle()?);
    rows.extend(flood(&place)?);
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

/// Of 100, how many are at most that long; the last one for 100.
fn of_hundred(mut times: Vec<f64>, n: usize) -> f64 {
    times.sort_by(f64::total_cmp);
    let at = (times.len() * n).div_ceil(100).saturating_sub(1);
    times.get(at).copied().unwrap_or(f64::INFINITY)
}

/// From exec to the end of the first frame: the middle one of 21.
fn first_frame() -> Row {
    eprintln!("first frame");
    let times = (0..21).map(|_| launch(&[]).1).collect();
    Row("first frame after exec".to_owned(), of_hundred(times, 50), 10.0, "ms")
}

/// A full window, with another model each time. In the thread's own time: whatever else the computer
/// does meanwhile is not drawing.
fn draw() -> Row {
    eprintln!("drawing");
    let mut model = Model::default();
    let log = include_str!("../../tests/screens/healthy.ndjson").lines();
    let log: Vec<Stamped> = log.filter_map(|line| serde_json::from_str(line).ok()).collect();
    let Ok(mut screen) = Terminal::new(TestBackend::new(200, 60));
    let mut times = Vec::new();
    for _ in 0..20 {
        for stamped in &log {
            update(&mut model, Msg::Run(Box::new(stamped.clone())));
            let began = cpu_time();
            let _ = screen.draw(|frame| view(&model, frame));
            times.push(ms(cpu_time().saturating_sub(began)));
        }
    }
    Row("drawing 200×60, 99 of 100".to_owned(), of_hundred(times, 99), 1.0, "ms")
}

/// The first page, left alone.
fn idle() -> Result<[Row; 2]> {
    eprintln!("idle");
    let (mut session, _) = launch(&[]);
    // Until what it looks at on this computer has been looked at.
    while session.read(Duration::from_secs(3)) {}
    let (cpu, bytes) = (cpu_seconds(&session)?, session.raw.len());
    let began = Instant::now();
    while let Some(left) = IDLE.checked_sub(began.elapsed()) {
        session.read(left);
    }
    #[expect(clippy::cast_precision_loss, reason = "few bytes")]
    let written = (session.raw.len() - bytes) as f64;
    let share = (cpu_seconds(&session)? - cpu) / began.elapsed().as_secs_f64() * 100.0;
    Ok([
        Row("CPU while nothing happens".to_owned(), share, 0.2, "%"),
        Row("written meanwhile".to_owned(), written, 0.0, "bytes"),
    ])
}

/// Help is opened and closed again and again while a node says a million lines.
fn flood(place: &Path) -> Result<[Row; 2]> {
    eprintln!("a flood");
    let dir = place.join("cluster");
    fs::create_dir_all(&dir)?;
    let file = dir.join("cluster.toml");
    fs::write(&file, flooded::cluster_file())?;
    if !dir.join("ca.pem").exists() {
        let mut certs = Command::new(quorate());
        certs.args(["certs", "issue"]).arg(&file).arg("--into").arg(&dir);
        if !certs.output()?.status.success() {
            return Err(format!("{certs:?} failed").into());
        }
    }
    let said = dir.join("said");
    fs::write(&said, "0")?;
    let vars = [(flooded::CLUSTER, file.as_path()), (flooded::SAID, said.as_path())];
    let mut session = Session::start_with_env(&env::current_exe()?, &[], WINDOW, &vars);
    let lines = || fs::read_to_string(&said).ok().and_then(|n| n.parse::<u64>().ok()).unwrap_or(0);
    session.wait_until("the flood", TIMEOUT_FACTOR, |_| lines() > 0);
    let mut times = Vec::new();
    while times.len() < 300 || lines() < flooded::LINES {
        let open = times.len() % 2 == 0;
        let began = Instant::now();
        session.press(if open { "?" } else { "\u{1b}" });
        session.wait_until("the help", TIMEOUT_FACTOR, |screen| {
            screen.contains("Keys on this page") == open
        });
        times.push(ms(session.last_read - began));
        // No two keys in the same frame.
        thread::sleep(Duration::from_millis(7 * (times.len() as u64 % 10)));
    }
    let memory = peak_memory_mb(&session)?;
    eprintln!("{} lines while {} keys were pressed", lines(), times.len());
    Ok([
        Row("key to frame in a flood, 99 of 100".to_owned(), of_hundred(times, 99), 20.0, "ms"),
        Row("memory after a million lines".to_owned(), memory, 40.0, "MB"),
    ])
}
