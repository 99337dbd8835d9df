//! Saves plans and support bundles. Existing files are never overwritten.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use super::{
    Result,
    cluster_file::{CLUSTER_FILE, LoadedCluster},
};
use crate::{
    base::{
        atomic_file, file_set,
        input_file::{self, FileKind},
        platform,
    },
    cluster::{Cluster, Purpose},
    logic::{record::Record, render::plan_text::review},
    runtime::history::run_log_reader,
};

/// Why a plan or a support bundle was not saved.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ArtifactError {
    #[error(transparent)]
    NoFolder(io::Error),
    #[error("{}: {error}", path.display())]
    Io { path: PathBuf, error: io::Error },
    #[error("{} is the file of another cluster; it was not changed", .0.display())]
    OtherCluster(PathBuf),
    #[error("{} already exists, with other content", .0.display())]
    OtherPlan(PathBuf),
    #[error("no free name for it")]
    NoFreeName,
}

impl ArtifactError {
    fn io(path: &Path) -> impl Fn(io::Error) -> Self {
        |error| Self::Io { path: path.to_owned(), error }
    }
}

pub(crate) fn plan_file_name(plan_id: &str) -> String {
    format!("plan-{plan_id}.txt")
}

/// Yields candidate paths by calling `path_of` with an empty suffix, then `-2`, `-3` and so on.
pub(crate) fn numbered_paths(path_of: impl Fn(&str) -> PathBuf) -> impl Iterator<Item = PathBuf> {
    let suffixes = (1..100).map(|n| if n == 1 { String::new() } else { format!("-{n}") });
    suffixes.map(move |suffix| path_of(&suffix))
}

/// Returns the first numbered path that does not exist.
pub(crate) fn unused_path(path_of: impl Fn(&str) -> PathBuf) -> Option<PathBuf> {
    numbered_paths(path_of).find(|path| path.symlink_metadata().is_err())
}

/// Appends a timestamp to a file's name, and returns the new path.
pub(crate) fn move_aside(path: &Path) -> io::Result<PathBuf> {
    let dated = file_set::dated_path(path)?;
    fs::rename(path, &dated).map(|()| dated)
}

/// Returns the directory for a cluster's artifacts: the cluster file's directory if it is named
/// after the cluster, otherwise a subdirectory with that name.
pub(crate) fn artifact_dir(loaded: &LoadedCluster) -> io::Result<PathBuf> {
    let file = std::path::absolute(&loaded.file)?;
    let name = loaded.cluster.name.as_str();
    let parent = file.parent().unwrap_or(Path::new("/"));
    let named_after_cluster = file.file_name().is_some_and(|f| f == CLUSTER_FILE)
        && parent.file_name().is_some_and(|f| f == name);
    // Practice machines keep all their files in one directory.
    Ok(if named_after_cluster || loaded.practice { parent.to_owned() } else { parent.join(name) })
}

/// Writes the cluster file and the plan to the cluster's directory, and returns the plan's path. A
/// cluster file that may have a secret is not copied.
pub(crate) fn save_plan(
    loaded: &LoadedCluster,
    plan_id: &str,
    text: &str,
) -> Result<PathBuf, ArtifactError> {
    let folder = artifact_dir(loaded).map_err(ArtifactError::NoFolder)?;
    fs::create_dir_all(&folder).map_err(ArtifactError::io(&folder))?;
    let create = |path: &Path, text: &str, conflict: fn(PathBuf) -> ArtifactError| {
        create_or_match(path, text).map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => conflict(path.to_owned()),
            _ => ArtifactError::io(path)(error),
        })
    };
    let cluster = folder.join(CLUSTER_FILE);
    if !same_file(&cluster, &loaded.file) && !may_have_secret(&loaded.cluster) {
        // Outside the practice machines' folder, only this key keeps the handout's settings.
        let mut copy = Cluster::clone(&loaded.cluster);
        if loaded.practice {
            copy.purpose = Purpose::Lab;
        }
        create(&cluster, &copy.to_toml(), ArtifactError::OtherCluster)?;
    }

    let plan = folder.join(plan_file_name(plan_id));
    // The same plan reads differently after an election, or in another version. The reviewed text stays.
    let has_same_id = |saved: String| review::number(&saved) == Some(plan_id);
    if !input_file::read_text(&plan, FileKind::PLAN).is_ok_and(has_same_id) {
        create(&plan, text, ArtifactError::OtherPlan)?;
    }
    Ok(plan)
}

fn may_have_secret(Cluster { etcd, backup, .. }: &Cluster) -> bool {
    etcd.source.mirror().is_some_and(|url| url.login.is_some())
        || etcd.secret_flags().next().is_some()
        || backup.after().is_some()
}

/// Writes the run log, its report and version information to a new directory. The bundle contains
/// no secrets, because the log has none.
pub(crate) fn save_bundle(
    loaded: &LoadedCluster,
    log: &Path,
    report: fn(&[Record]) -> String,
) -> Result<PathBuf, ArtifactError> {
    let current_dir = std::env::current_dir().map_err(ArtifactError::NoFolder)?;
    save_bundle_in(&current_dir, loaded.cluster.name.as_str(), log, report)
}

fn save_bundle_in(
    parent: &Path,
    name: &str,
    log: &Path,
    report: fn(&[Record]) -> String,
) -> Result<PathBuf, ArtifactError> {
    let stem = log.file_stem().unwrap_or_default().to_string_lossy();
    let bundle_dir =
        unused_path(|suffix| parent.join(format!("quorate-help-{name}-{stem}{suffix}")));
    let bundle_dir = bundle_dir.ok_or(ArtifactError::NoFreeName)?;
    fs::create_dir_all(&bundle_dir).map_err(ArtifactError::io(&bundle_dir))?;

    let events = fs::read_to_string(log).map_err(ArtifactError::io(log))?;
    // The last line may be incomplete while the run is in progress.
    let parsed = run_log_reader::parse_log(&events);

    for (name, text) in [
        ("run.ndjson", events.as_str()),
        ("report.md", &report(&parsed)),
        ("versions.txt", &versions()),
    ] {
        let path = bundle_dir.join(name);
        create_or_match(&path, text).map_err(ArtifactError::io(&path))?;
    }
    Ok(bundle_dir)
}

/// Describes the quorate version, operating system and architecture.
fn versions() -> String {
    format!(
        "quorate {}\nthis computer: {}, {}\n",
        env!("CARGO_PKG_VERSION"),
        platform::CURRENT.description(),
        std::env::consts::ARCH
    )
}

/// Creates a file atomically. An existing file is an error unless its contents are identical.
fn create_or_match(path: &Path, text: &str) -> io::Result<()> {
    match atomic_file::write_new(path, text.as_bytes()) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            if input_file::read_start(path, text.len() as u64 + 1)? == text.as_bytes() {
                Ok(())
            } else {
                Err(error)
            }
        }
        result => result,
    }
}

fn same_file(one: &Path, other: &Path) -> bool {
    match (fs::canonicalize(one), fs::canonicalize(other)) {
        (Ok(one), Ok(other)) => one == other,
        _ => false,
    }
}

/// Reads a saved plan from the cluster's directory, or from next to the cluster file.
pub(crate) fn read_saved_plan(loaded: &LoadedCluster, plan_id: &str) -> Option<String> {
    // The ID comes from the command line, so guard against path traversal.
    if !plan_id.chars().all(|c| c.is_ascii_hexdigit() || c == '-') {
        return None;
    }
    let parent = loaded.file.parent().map(Path::to_owned);
    let mut folders = artifact_dir(loaded).ok().into_iter().chain(parent);
    folders.find_map(|folder| {
        input_file::read_text(&folder.join(plan_file_name(plan_id)), FileKind::PLAN).ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cluster::file::tests::lab, logic::render::plan_text::review::differences};

    fn cluster_at(file: PathBuf) -> LoadedCluster {
        LoadedCluster {
            cluster: lab().into(),
            warnings: Vec::new(),
            file,
            practice: false,
            note: None,
            typed: None,
            stand_ins: crate::runtime::engine::vault::key_gaps::StandIns::default(),
        }
    }

    #[test]
    fn saving_a_plan_never_overwrites_a_file() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("icc-etcd");
        fs::create_dir(&folder).unwrap();
        let cluster = folder.join(CLUSTER_FILE);
        fs::write(&cluster, "as it is").unwrap();
        let loaded = cluster_at(cluster.clone());
        let plan = save_plan(&loaded, "7f3a-19c2", "a plan").unwrap();
        assert_eq!(plan, folder.join("plan-7f3a-19c2.txt"));
        assert_eq!(fs::read_to_string(&cluster).unwrap(), "as it is");
        assert!(save_plan(&loaded, "7f3a-19c2", "a plan").is_ok(), "saving is idempotent");
        let error = save_plan(&loaded, "7f3a-19c2", "another plan").unwrap_err().to_string();
        assert!(error.ends_with("already exists, with other content"), "{error}");
        assert_eq!(fs::read_to_string(&plan).unwrap(), "a plan");
        assert_eq!(read_saved_plan(&loaded, "7f3a-19c2").as_deref(), Some("a plan"));
        assert_eq!(read_saved_plan(&loaded, "../../etc/passwd"), None);

        let reviewed = "Plan 48ed-05b0 for icc-etcd\nSave a backup on icc-etcd-2\n";
        let plan = save_plan(&loaded, "48ed-05b0", reviewed).unwrap();
        assert!(save_plan(&loaded, "48ed-05b0", &reviewed.replace("-2", "-1")).is_ok());
        assert_eq!(fs::read_to_string(plan).unwrap(), reviewed);
    }

    /// Saved by release 0.1, from the wizard's last page and by `plan --save`.
    #[test]
    fn a_plan_that_an_older_release_saved_is_found_and_compared() {
        let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.1");
        for (folder, plan_id) in [("kubernetes", "48ed-05b0"), ("practice", "cf68-c696")] {
            let plan =
                read_saved_plan(&cluster_at(stored.join(folder).join(CLUSTER_FILE)), plan_id)
                    .unwrap();
            assert!(plan.contains(&format!("Plan {plan_id} for {folder}: 5 members")), "{plan}");
            assert_eq!(review::number(&plan), Some(plan_id));
            let now = plan.replace("icc-etcd-5: Debian 12", "icc-etcd-5: Debian 13");
            assert!(
                differences(&plan, &now, [plan_id; 2]).concat().contains("Debian 13"),
                "{plan}"
            );
        }
    }

    #[test]
    fn a_bundle_has_the_log_its_report_and_the_versions() {
        let dir = tempfile::tempdir().unwrap();
        let log = dir.path().join("2026-11-28T06-00-00.ndjson");
        let lines = include_str!("../../tests/fixtures/screens/no-packages.ndjson");
        fs::write(&log, format!("{lines}{{\"ms\":1,\"ev")).unwrap();
        let report = |records: &[Record]| format!("{} records", records.len());
        let first = save_bundle_in(dir.path(), "icc-etcd", &log, report).unwrap();
        assert!(first.ends_with("quorate-help-icc-etcd-2026-11-28T06-00-00"), "{first:?}");
        let second = save_bundle_in(dir.path(), "icc-etcd", &log, report).unwrap();
        assert_ne!(first, second, "nothing is overwritten");
        let read = |name: &str| fs::read_to_string(first.join(name)).unwrap();
        assert!(read("run.ndjson").starts_with(lines));
        assert_eq!(read("report.md"), format!("{} records", lines.lines().count()));
        assert!(read("versions.txt").starts_with("quorate "));
    }
}
