//! Finds a run log by path, by date, or as `last`.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use super::paths::state_dir;

/// No run log was found. Messages need no prefix.
#[derive(Debug, thiserror::Error)]
pub enum FindError {
    #[error(
        "no run log in {0} yet; `quorate up`, `check` and `reset` write one. For a recorded \
         example: quorate demo"
    )]
    NoLogs(PathBuf),
    /// No log matches the date. Has the query, the directory and the newest timestamp.
    #[error("no run log from {0:?} in {1}; the latest is {2}")]
    NoMatch(String, PathBuf, String),
    #[error("no file {0}; name a log by 'last', its file, or a day such as 2026-11-22")]
    NoFile(PathBuf),
    /// The log directory cannot be read.
    #[error("failed to look for run logs: {0}")]
    Io(#[from] io::Error),
}

/// Returns the newest log that matches `query`: `last`, a path, or a UTC start date with an
/// optional time (`2026-11-22`, `2026-11-22T12:03`).
///
/// # Errors
/// If no log matches, or the log directory cannot be read.
pub fn log(query: &str) -> Result<PathBuf, FindError> {
    find_in(&state_dir()?.join("runs"), query)
}

fn find_in(runs: &Path, query: &str) -> Result<PathBuf, FindError> {
    let path = PathBuf::from(query);
    if query != "last" && ((path.exists() && !path.is_dir()) || query.contains('/')) {
        return if path.exists() { Ok(path) } else { Err(FindError::NoFile(path)) };
    }

    let stamp: String = query.chars().filter(|c| !matches!(c, '-' | ':')).collect();
    let is_date = stamp.len() >= 8 && stamp.bytes().take(8).all(|b| b.is_ascii_digit());
    if query != "last" && !is_date {
        return Err(FindError::NoFile(path));
    }

    let logs = list_logs(runs)?;
    let Some((newest, last)) = logs.last() else { return Err(FindError::NoLogs(runs.to_owned())) };
    if query == "last" {
        return Ok(last.clone());
    }
    let matching = logs.iter().rev().find(|(name, _)| name.starts_with(&stamp));
    matching
        .map(|(_, path)| path.clone())
        .ok_or_else(|| FindError::NoMatch(query.to_owned(), runs.to_owned(), newest.clone()))
}

/// Returns the logs of all clusters with their timestamps, newest last.
fn list_logs(runs: &Path) -> io::Result<Vec<(String, PathBuf)>> {
    let clusters = match fs::read_dir(runs) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        other => other?,
    };

    let mut logs = Vec::new();
    for cluster in clusters {
        let cluster = cluster?.path();
        if !cluster.is_dir() {
            continue;
        }
        for log in fs::read_dir(&cluster)? {
            let path = log?.path();
            let stem = path.file_stem().and_then(|stem| stem.to_str()).map(ToOwned::to_owned);
            // Skip the empty log of a run that was killed before its first event.
            let has_events = fs::metadata(&path).is_ok_and(|metadata| metadata.len() > 0);
            if path.extension().is_some_and(|e| e == "ndjson") && has_events {
                logs.extend(stem.map(|stem| (stem, path)));
            }
        }
    }

    logs.sort_by_cached_key(|(stem, path)| {
        // Break ties within one second by modification time.
        (
            stem.split('-').next().map(ToOwned::to_owned),
            fs::metadata(path).and_then(|m| m.modified()).ok(),
        )
    });
    Ok(logs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_a_log_by_date_path_or_last() {
        let dir = tempfile::tempdir().unwrap();
        let runs = dir.path().join("runs");
        assert!(matches!(find_in(&runs, "last"), Err(FindError::NoLogs(_))));

        for file in [
            "a/20261121T120300Z.ndjson",
            "a/20261122T120300Z.ndjson",
            "b/20261122T130000Z.ndjson",
            "b/20261122T130000Z-2.ndjson",
            "a/20261123T090000Z.ndjson",
            "a/.lock",
        ] {
            fs::create_dir_all(runs.join(file).parent().unwrap()).unwrap();
            fs::write(runs.join(file), "{}\n").unwrap();
        }
        fs::write(runs.join("b/20261124T000000Z.ndjson"), "").unwrap();

        for (query, want) in [
            ("last", "a/20261123T090000Z.ndjson"),
            ("2026-11-22", "b/20261122T130000Z-2.ndjson"),
            ("2026-11-22T12:03", "a/20261122T120300Z.ndjson"),
            ("20261121T120300Z", "a/20261121T120300Z.ndjson"),
        ] {
            assert_eq!(find_in(&runs, query).unwrap(), runs.join(want), "{query}");
        }

        let file = runs.join("a/20261121T120300Z.ndjson");
        assert_eq!(find_in(&runs, file.to_str().unwrap()).unwrap(), file);
        assert!(matches!(find_in(&runs, "2025-01-01"), Err(FindError::NoMatch(..))));
        for query in ["nothing", "no/such.ndjson", "11-22"] {
            assert!(matches!(find_in(&runs, query), Err(FindError::NoFile(_))), "{query}");
        }
    }
}
