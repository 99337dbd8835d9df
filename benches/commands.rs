//! Measures commands that need no machines: a plan, exports, and the marking of reports.
//!
//! `cargo bench --bench commands` prints a table. With `-- --assert`, it fails if a limit is
//! exceeded. The limits also apply to the build of `scripts/try`, which `--profile dev` measures.
//! `QUORATE_BASELINE` adds a comparison with that build of 0.9.0, which needs the same profile.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]

#[path = "../tests/shared/isolation.rs"]
mod isolation;
#[path = "terminal/quickest.rs"]
mod quickest;
#[expect(clippy::expect_used, reason = "the samples are test code")]
#[path = "../tests/export/recorded_lab.rs"]
mod recorded_lab;
#[expect(clippy::expect_used, reason = "the samples are test code")]
#[path = "../tests/export/samples.rs"]
mod samples;
#[path = "terminal/table.rs"]
mod table;

use std::{
    env,
    error::Error,
    fs,
    path::Path,
    time::{Duration, Instant},
};

use assert_cmd::assert::OutputAssertExt;

use self::{quickest::quickest, table::Row};

fn main() -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let dir = folder.path();
    fs::write(dir.join("cluster.toml"), include_str!("../assets/cluster.toml"))?;
    quorate(dir, "certs issue --into .");
    samples::write_three_hundred_reports(&dir.join("class"));
    let flooded_run = samples::flooded_run();

    let seconds = Duration::from_secs;
    let times = [
        quickest("`plan`", seconds(1), || quorate(dir, "plan")),
        quickest("verifying 300 reports", seconds(2), || quorate(dir, "report --verify class")),
        quickest("the demo as a GIF", seconds(15), || quorate(dir, "export demo a.gif --force")),
        quickest("rendering 100,000 events", seconds(30), || {
            let started_at = Instant::now();
            samples::count_frames(&flooded_run);
            started_at.elapsed()
        }),
    ];
    table::print(times.into_iter().chain(lab_exports(dir)?))
}

/// Compares the CPU times of exports, which a busy computer changes little.
fn lab_exports(dir: &Path) -> Result<Vec<Row>, Box<dyn Error>> {
    fs::write(dir.join("short.ndjson"), recorded_lab::log(2 * 60))?;
    fs::write(dir.join("lab.ndjson"), recorded_lab::log(20 * 60))?;
    let this = isolation::program();
    let page = cpu_seconds(&this, dir, "export lab.ndjson a.html")?;
    let row = |other: f64, limit, unit| {
        Row(
            format!("a lab of 20 minutes as HTML, {page:.1} CPU seconds"),
            page / other,
            limit,
            unit,
        )
    };

    let mut rows = vec![
        row(cpu_seconds(&this, dir, "export lab.ndjson a.cast")?, 1.4, "× its cast"),
        row(cpu_seconds(&this, dir, "export short.ndjson b.html")?, 15.0, "× a tenth of it"),
    ];
    if let Some(older) = env::var_os("QUORATE_BASELINE") {
        let older = cpu_seconds(older.as_ref(), dir, "export lab.ndjson c.html")?;
        rows.push(row(older, 0.25, "× 0.9.0"));
    }
    Ok(rows)
}

/// Runs `program` in `dir`, and returns its user and system time.
fn cpu_seconds(program: &Path, dir: &Path, args: &str) -> Result<f64, Box<dyn Error>> {
    let mut time = isolation::command("/usr/bin/time", dir.join("state"));
    time.args(["-f", "%U %S", "-o", "time"]).arg(program).args(args.split(' ')).current_dir(dir);
    time.assert().success();
    let times = fs::read_to_string(dir.join("time"))?;
    Ok(times.split_whitespace().map(str::parse::<f64>).sum::<Result<_, _>>()?)
}

/// Runs quorate in `dir`, and returns how long it took.
fn quorate(dir: &Path, args: &str) -> Duration {
    let mut command = isolation::command(isolation::program(), dir.join("state"));
    command.args(args.split(' ')).current_dir(dir);

    let started_at = Instant::now();
    command.assert().success();
    started_at.elapsed()
}
