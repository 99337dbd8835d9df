//! Measures `report last` for a lab of a thousand runs, whose logs are in format 1.

use std::{fs, path::Path, process::Command};

use super::{Result, process::quorate, session::isolation, table::Row};

const LOGS: usize = 1000;
/// A rolling restart of the cluster `db`.
pub(super) const LOG: &str = include_str!("../../tests/fixtures/0.9/operator/restart.ndjson");

pub(super) fn write_logs(state: &Path) -> Result<()> {
    let runs = state.join("runs/db");
    fs::create_dir_all(&runs)?;
    for number in 0..LOGS {
        fs::write(runs.join(format!("20270101T{number:06}Z.ndjson")), LOG)?;
    }
    Ok(())
}

pub(super) fn measure(work_dir: &Path) -> Result<Row> {
    let state = tempfile::tempdir_in(work_dir)?;
    write_logs(state.path())?;

    let mut time = Command::new("/usr/bin/time");
    time.envs(isolation::variables(state.path()));
    let output = time.args(["-f", "%M"]).arg(quorate()).args(["report", "last"]).output()?;
    let report = String::from_utf8(output.stdout)?;
    assert!(report.contains(&format!("| runs | {LOGS}, ")), "{report}");

    let kib: f64 = String::from_utf8(output.stderr)?.trim().parse()?;
    let label = "the report of a thousand older logs: memory, at its highest".to_owned();
    Ok(Row(label, kib * 1024.0 / 1e6, 150.0, "MB"))
}
