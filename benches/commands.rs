//! Measures commands that need no machines: a plan, exports, and the marking of reports.
//!
//! `cargo bench --bench commands` prints a table. With `-- --assert`, it fails if a limit is
//! exceeded. The limits also apply to the build of `scripts/try`, which `--profile dev` measures.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]

#[path = "../tests/shared/isolation.rs"]
mod isolation;
#[path = "terminal/quickest.rs"]
mod quickest;
#[expect(clippy::expect_used, reason = "the samples are test code")]
#[path = "../tests/export/samples.rs"]
mod samples;
#[path = "terminal/table.rs"]
mod table;

use std::{
    error::Error,
    fs,
    path::Path,
    time::{Duration, Instant},
};

use assert_cmd::assert::OutputAssertExt;

use self::quickest::quickest;

fn main() -> Result<(), Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let dir = folder.path();
    fs::write(dir.join("cluster.toml"), include_str!("../assets/cluster.toml"))?;
    quorate(dir, "certs issue --into .");
    samples::write_three_hundred_reports(&dir.join("class"));
    let flooded_run = samples::flooded_run();

    let seconds = Duration::from_secs;
    table::print([
        quickest("`plan`", seconds(1), || quorate(dir, "plan")),
        quickest("verifying 300 reports", seconds(2), || quorate(dir, "report --verify class")),
        quickest("the demo as a GIF", seconds(15), || quorate(dir, "export demo a.gif --force")),
        quickest("rendering 100,000 events", seconds(30), || {
            let started_at = Instant::now();
            samples::count_frames(&flooded_run);
            started_at.elapsed()
        }),
    ])
}

/// Runs quorate in `dir`, and returns how long it took.
fn quorate(dir: &Path, args: &str) -> Duration {
    let mut command = isolation::command(isolation::program(), dir.join("state"));
    command.args(args.split(' ')).current_dir(dir);

    let started_at = Instant::now();
    command.assert().success();
    started_at.elapsed()
}
