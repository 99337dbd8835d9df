//! Helpers for running read-only scripts on a node, and timing them.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use crate::{
    cluster::url_login,
    logic::{script::Script, steps},
    runtime::ssh::{Call, Host, HostError, ScriptOutput},
};

const SCRIPT_TIMEOUT: Duration = Duration::from_secs(10);

/// Prepares a script to run as root. Placeholders for secrets are not filled in.
pub(crate) fn root_call(script: &Script) -> Call<'_> {
    Call { script: script.text.as_bytes(), as_root: true, timeout: script.timeout() }
}

/// Runs a script as root, and returns its standard output.
pub(crate) fn run_one(host: &mut dyn Host, script: &Script) -> Result<String, HostError> {
    let outputs = host.run(&[root_call(script)], &mut |_, _, _| {})?;
    Ok(outputs.into_iter().map(|output| output.stdout).collect())
}

/// Runs short scripts as root, in one round trip.
pub(super) fn run_all(
    host: &mut dyn Host,
    scripts: &[&str],
) -> Result<Vec<ScriptOutput>, HostError> {
    let calls: Vec<_> = scripts
        .iter()
        .map(|script| Call { script: script.as_bytes(), as_root: true, timeout: SCRIPT_TIMEOUT })
        .collect();
    host.run(&calls, &mut |_, _, _| {})
}

/// Standard output without progress reports, followed by standard error.
pub(super) fn output_lines(output: &ScriptOutput) -> Vec<String> {
    let is_output = |line: &&str| steps::install::parse_progress(line).is_none();
    let all = output.stdout.lines().filter(is_output).chain(output.stderr.lines());
    all.map(|line| url_login::hide(line).into_owned()).collect()
}

pub(super) fn elapsed_micros(since: Instant) -> u64 {
    u64::try_from(since.elapsed().as_micros()).unwrap_or(u64::MAX)
}

pub(super) fn unix_ms() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or_default()
}
