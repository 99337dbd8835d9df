//! The record that each run leaves on the nodes that it has changed: what was last applied there.
//!
//! Comparing a node with a folder cannot tell an older folder from an edit by hand; this third state
//! can. The record is a stored format. Its first line has the [`FileVersion`], or `0` after a setup.
//! A `change` line follows, a `member` line for each peer URL in the cluster file, and the lines of
//! [`NodeValues`]. The record has no secret, and every user can read it through a hard link.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::{Assignment, backup::schedule::TIMER, files::DURABLE};
use crate::{
    cluster::{Cluster, Digest, EtcdVersion},
    logic::{
        script::{
            Script, ScriptBuilder, Step, Task,
            layout::{
                APPLIED_RECORD, CLIENT_CERT, ENV_FILE, RELEASES_DIR, ROOT_USER_CERT, STATE_DIR,
            },
            task_name,
        },
        survey::{
            Answer,
            records::{FileVersion, ReplacedValue},
            settings::READ_SETTINGS,
        },
    },
};

/// A setting with one of these words in its name may be a secret, or changes after the first start.
const UNRECORDED_WORDS: [&str; 4] = ["DISCOVERY", "INITIAL_CLUSTER", "PASSWORD", "TOKEN"];

/// Records the change that a node's `assignment` is part of, or else the setup.
pub fn task(step: Step, cluster: &Cluster, assignment: Option<&Assignment>) -> Task {
    let file = assignment.and_then(|assignment| assignment.file.as_ref());
    let version = file.map(|file| format!("{} {}", file.serial, file.digest));
    let mut replaced = assignment.iter().flat_map(|assignment| &assignment.replaced);
    let functions = NodeValues::function()
        .var("state", STATE_DIR)
        .var("version", version.unwrap_or_default())
        .var("replaced", replaced.join(" "))
        .var("change", assignment.map_or_else(|| "setup".to_owned(), change_id))
        .var("unrecorded", UNRECORDED_WORDS.join("|"))
        .args(cluster.members.iter().map(|member| member.address.peer_url()))
        .include(include_str!("applied/record.sh"));

    let probe = functions.clone().include(include_str!("applied/probe.sh"));
    let change = functions
        .var("public", APPLIED_RECORD)
        .include(DURABLE)
        .include(include_str!("applied/write.sh"));
    let title = "Note which cluster file was applied";
    Task::new(step, task_name::APPLIED, title, probe.build(), change.build())
}

/// Tells a change from the ones before it. A step's probes run before its first task, so the record's
/// would otherwise pass on the values that the step is about to replace.
fn change_id(assignment: &Assignment) -> String {
    let Assignment { kind, actions, ca_stage, version, run_unix, .. } = assignment;
    let parts = format!("{run_unix:?} {kind:?} {actions:?} {ca_stage:?} {version:?}");
    Digest::of(parts.as_bytes()).short().to_owned()
}

/// What a node has now, or had after its last run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeValues {
    /// By variable. Empty if the settings file cannot be read.
    pub settings: BTreeMap<String, String>,
    pub schedule: Option<String>,
    /// `None` for the distribution's package.
    pub release: Option<EtcdVersion>,
    /// The SHA-256 of each client certificate, by its path.
    pub digests: BTreeMap<String, String>,
}

impl NodeValues {
    /// Defines the shell functions `print_values` and `read_settings`, and `$env_file`.
    pub fn function() -> ScriptBuilder {
        Script::builder()
            .var("env_file", ENV_FILE)
            .var("timer", TIMER)
            .var("current_release", format!("{RELEASES_DIR}/current"))
            .var("certificates", format!("{ROOT_USER_CERT} {CLIENT_CERT}"))
            .include(READ_SETTINGS)
            .include(include_str!("applied/values.sh"))
    }

    pub fn parse(lines: &[&str]) -> Self {
        let values =
            |key: &'static str| lines.iter().filter_map(move |line| line.strip_prefix(key));
        let pairs = |key, separator: char| {
            let pairs = values(key).filter_map(|line| line.split_once(separator));
            pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
        };
        Self {
            settings: pairs("setting ", '='),
            schedule: values("schedule ").next().map(str::to_owned),
            release: values("release ").find_map(|version| version.parse().ok()),
            digests: pairs("file ", ' '),
        }
    }
}

/// What the last run has left on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppliedRecord {
    /// The peer URLs in that run's cluster file.
    pub members: BTreeSet<String>,
    pub values: NodeValues,
}

impl AppliedRecord {
    pub fn setting(&self, variable: &str) -> Answer<String> {
        if UNRECORDED_WORDS.iter().any(|word| variable.contains(word)) {
            return Answer::Unknown;
        }
        Answer::or_absent(self.values.settings.get(variable).cloned())
    }
}

/// What one user could read on a node about the runs that have changed it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeHistory {
    /// Absent if no run has changed the node since its setup.
    pub last_run: Answer<FileVersion>,
    /// `None` if a release before 0.9 has changed the node last.
    pub record: Option<AppliedRecord>,
    /// Only root can read these.
    pub replaced: Option<Vec<ReplacedValue>>,
}

impl NodeHistory {
    /// Needs the shell function `runs_as_root`.
    pub fn script() -> ScriptBuilder {
        Script::builder()
            .var("state", STATE_DIR)
            .var("public", APPLIED_RECORD)
            .include(include_str!("applied/history.sh"))
    }

    pub fn parse(output: &str) -> Self {
        let values =
            |key: &'static str| output.lines().filter_map(move |line| line.strip_prefix(key));
        let recorded: Vec<_> = values("recorded ").collect();
        let members = values("recorded member ").map(str::to_owned);
        let replaced = |line: &str| line.split(' ').filter_map(ReplacedValue::parse).collect();
        Self {
            last_run: values("last-run")
                .next()
                .map_or(Answer::Unknown, |line| Answer::or_absent(FileVersion::parse(line.trim()))),
            record: (!recorded.is_empty()).then(|| AppliedRecord {
                members: members.collect(),
                values: NodeValues::parse(&recorded),
            }),
            replaced: values("replaced").next().map(replaced),
        }
    }

    pub fn is_read_as_root(&self) -> bool {
        self.replaced.is_some()
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt, path::Path};

    use super::*;
    use crate::{
        cluster::file::tests::lab,
        logic::{
            plan::{Change, ChangeKind},
            script::node_shell,
        },
    };

    /// Runs a script with its files in `dir`, as a user who is not root. Returns its success and output.
    fn run(dir: &Path, script: &Script) -> (bool, String) {
        let text =
            [STATE_DIR, APPLIED_RECORD, ENV_FILE].iter().fold(script.text.clone(), |text, path| {
                text.replace(
                    path,
                    &dir.join(Path::new(path).file_name().unwrap()).to_string_lossy(),
                )
            });
        let text = format!("runs_as_root() {{ false; }}\n{text}");
        let output = node_shell().args(["-c", &text]).output().unwrap();
        (output.status.success(), String::from_utf8(output.stdout).unwrap())
    }

    #[test]
    fn the_record_is_public_has_no_secret_and_ends_with_a_change_by_an_older_release() {
        let folder = tempfile::tempdir().unwrap();
        let dir = folder.path();
        let history = || NodeHistory::parse(&run(dir, &NodeHistory::script().build()).1);
        let apply = |assignment: Option<&Assignment>| {
            let task = task(Step::Start, &lab(), assignment);
            assert!(
                !run(dir, &task.probe).0 && run(dir, &task.change).0 && run(dir, &task.probe).0
            );
        };
        assert_eq!((history().last_run, history().record), (Answer::Absent, None));
        // A restore on a new disk records its data before the node has settings.
        apply(None);

        let settings =
            "ETCD_MAX_WALS=\"7\"\nETCD_DISCOVERY_PASSWORD=hush\nETCD_INITIAL_CLUSTER_TOKEN=hush\n";
        fs::write(dir.join("etcd"), settings).unwrap();
        apply(None);
        let record = history().record.unwrap();
        assert_eq!((history().last_run, record.members.len()), (Answer::Absent, 5));
        assert_eq!(record.setting("ETCD_MAX_WALS"), Answer::Found("7".to_owned()));
        assert_eq!(record.setting("ETCD_MAX_SNAPSHOTS"), Answer::Absent);
        assert_eq!(record.setting("ETCD_DISCOVERY_PASSWORD"), Answer::Unknown);
        let public = dir.join("quorate-applied");
        assert_eq!(fs::metadata(&public).unwrap().permissions().mode() & 0o777, 0o644);
        assert!(!fs::read_to_string(&public).unwrap().contains("hush"));

        let version = FileVersion { serial: 4, digest: Digest::of(b"file") };
        // Each change of a run writes the record, although the probe sees nothing new before it.
        for kind in [ChangeKind::Repair, ChangeKind::Restart] {
            let assignment = Assignment::new(&Change::for_nodes(kind, vec![0]), Vec::new());
            apply(Some(&Assignment { file: Some(version.clone()), ..assignment }));
        }
        fs::write(dir.join("etcd"), "ETCD_MAX_WALS=8\n").unwrap();
        apply(None);
        assert_eq!(history().last_run, Answer::Found(version));

        fs::write(dir.join("new"), format!("5 {}\n", Digest::of(b"other"))).unwrap();
        fs::rename(dir.join("new"), dir.join("quorate-node/applied")).unwrap();
        assert_eq!((history().last_run, history().record), (Answer::Unknown, None));
    }
}
