//! Reads a cluster's most recent run from its logs.

use std::path::{Path, PathBuf};

use super::{exercises, paths::runs_dir, run_log_reader, runs};
use crate::{cluster::ClusterName, logic::run_view::RunView};

/// Returns the final state of the cluster's most recent run, if any.
pub fn last_run(cluster: &ClusterName) -> Option<RunView> {
    latest_runs(cluster).next()
}

/// The final states of the cluster's runs, newest first. Each log is read on demand.
pub(crate) fn latest_runs(cluster: &ClusterName) -> impl Iterator<Item = RunView> {
    logs(cluster).unwrap_or_default().into_iter().rev().filter_map(|log| replay(&log))
}

/// The name of the exercise that the cluster's last visit has left unfinished.
pub fn open_exercise(cluster: &ClusterName) -> Option<String> {
    let last = exercises::so_far(runs::newest_first(logs(cluster)?.last()?)).pop()?;
    last.end.is_none().then_some(last.id.name)
}

/// Oldest first.
fn logs(cluster: &ClusterName) -> Option<Vec<PathBuf>> {
    Some(runs::logs_in(&runs_dir(cluster).ok()?))
}

/// Folds a log into the state of its last run.
fn replay(log: &Path) -> Option<RunView> {
    let mut state = RunView::default();
    for record in run_log_reader::stream(log).ok()?.map_while(Result::ok) {
        state.apply(&record);
    }
    state.started.is_some().then_some(state)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_truncated_log_gives_a_partial_state() {
        let dir = tempfile::tempdir().unwrap();
        let complete = include_str!("../../../tests/fixtures/screens/healthy.ndjson");
        let (log, truncated) = (dir.path().join("a.ndjson"), dir.path().join("b.ndjson"));
        fs::write(&log, complete).unwrap();
        fs::write(&truncated, complete.get(..complete.len() / 2).unwrap()).unwrap();
        assert!(replay(&log).is_some_and(|state| state.ended.is_some()));
        assert!(
            replay(&truncated).is_some_and(|state| state.ended.is_none() && state.nodes.len() == 5)
        );
        fs::write(&truncated, "not a log\n").unwrap();
        assert!(replay(&truncated).is_none());
    }
}
