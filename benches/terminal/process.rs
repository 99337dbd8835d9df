//! Starts the program under test, and measures its startup time and memory.

use std::{
    env, fs,
    path::PathBuf,
    time::{Duration, Instant},
};

use super::{
    Result,
    session::{FRAME_END, Session, isolation},
};

/// Columns and rows.
pub(super) const WINDOW: (u16, u16) = (120, 40);
/// Multiplies the driver's timeout, to two minutes.
pub(super) const TIMEOUT_FACTOR: u32 = 6;

pub(super) fn quorate() -> PathBuf {
    env::var_os("QUORATE").map_or_else(isolation::program, PathBuf::from)
}

pub(super) fn ms(time: Duration) -> f64 {
    time.as_secs_f64() * 1000.0
}

/// Starts quorate and waits for its first frame. Also returns the milliseconds that took.
pub(super) fn launch(args: &[&str]) -> (Session, f64) {
    let start = Instant::now();
    let mut session = Session::start(&quorate(), args, WINDOW);
    session.wait_for_raw(FRAME_END, 1);
    let elapsed = ms(session.last_read - start);
    (session, elapsed)
}

pub(super) fn read_proc(session: &Session, file: &str) -> Result<String> {
    Ok(fs::read_to_string(format!("/proc/{}/{file}", session.pid.as_raw_nonzero()))?)
}

pub(super) fn peak_memory_mb(session: &Session) -> Result<f64> {
    let status = read_proc(session, "status")?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    let kib: f64 = peak.and_then(|p| p.split_whitespace().next()).ok_or("no VmHWM")?.parse()?;
    Ok(kib * 1024.0 / 1e6)
}
