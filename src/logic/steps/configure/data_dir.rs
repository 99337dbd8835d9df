//! Tasks for etcd's data directory. Only the `member` subdirectory is ever moved.

use std::{path::Path, time::Duration};

use crate::{
    cluster::{Cluster, ClusterId, MemberId},
    logic::{
        script::{
            Script, ScriptBuilder, Step, Task,
            layout::{DATA_DIR_ENTRIES, quoted_data_dir},
            task_name,
        },
        steps::backup::shell::DATABASE_LOCK,
        survey::{Facts, wal},
    },
};

/// Returns a shell condition that is true once etcd has created its write-ahead log (WAL).
pub fn has_wal(cluster: &Cluster) -> String {
    format!("[ -d {}/member/wal ]", quoted_data_dir(cluster))
}

/// Defines the shell function `move_data_aside`, which needs `$data` and sets `$aside`.
pub(crate) const MOVE_DATA_ASIDE: &str = include_str!("data_dir/move_aside.sh");

/// Starts a script with the data directory in `$data`.
pub(crate) fn prelude(cluster: &Cluster) -> ScriptBuilder {
    Script::builder().var("data", cluster.data_dir.display())
}

/// Returns a probe that fails if the directory has data of another cluster or a `removed` member.
///
/// Like the survey, the probe reads the IDs from the WAL, so a rerun never moves this cluster's
/// data.
pub fn probe_no_foreign_data(
    cluster: &Cluster,
    cluster_id: ClusterId,
    removed: Option<MemberId>,
) -> String {
    prelude(cluster)
        .var("cluster_hex", wal::cluster_id_hex(cluster_id))
        .var("removed", removed.map_or_default(|id| id.to_string()))
        .var("removed_hex", removed.map_or_default(|id| wal::ids_hex(id, cluster_id)))
        .include(wal::HAS_NO_DATA)
        .include(include_str!("data_dir/probe_no_foreign_data.sh"))
        .into()
}

/// Moves aside the data that [`probe_no_foreign_data`] finds.
pub fn move_aside(cluster: &Cluster, cluster_id: ClusterId, removed: Option<MemberId>) -> Task {
    let change = prelude(cluster)
        .include(MOVE_DATA_ASIDE)
        .line("set -e")
        .line("systemctl stop etcd")
        .line("move_data_aside");
    Task::new(
        Step::Configure,
        task_name::DATA_ASIDE,
        if removed.is_some() {
            "Move the removed member's data aside"
        } else {
            "Move another cluster's data aside"
        },
        Script::new(probe_no_foreign_data(cluster, cluster_id, removed)),
        change.build().with_timeout(Duration::from_mins(2)),
    )
    .with_command(format!("systemctl stop etcd; {}", move_aside_command(cluster)))
    .with_resurvey()
}

/// The command that renames the data by hand.
pub(crate) fn move_aside_command(cluster: &Cluster) -> String {
    format!(r#"mv {0}/member {0}."$(date +%s)""#, quoted_data_dir(cluster))
}

/// Creates the data directory, accessible only to the `etcd` user.
pub fn create(cluster: &Cluster, facts: &Facts) -> Task {
    let empty = facts.obstacles.empty_folders.iter().map(|name| name.replace('.', r"\."));
    let allowed = [DATA_DIR_ENTRIES.to_owned()].into_iter().chain(empty).collect::<Vec<_>>();
    let dir = quoted_data_dir(cluster);
    let probe = prelude(cluster).include(include_str!("data_dir/probe.sh"));
    let change = prelude(cluster)
        .var("allowed", allowed.join("|"))
        .include(include_str!("data_dir/refuse_other_files.sh"))
        // uutils applies the umask to the parents that it creates.
        .line("umask 022")
        .line(format!("install -d -o etcd -g etcd -m 0700 {dir}/"))
        .line(format!("[ ! -e {dir}/member ] || chown -R etcd:etcd {dir}/member"));
    Task::new(
        Step::Configure,
        task_name::DATA_DIR,
        "Create the data directory, for etcd only",
        probe.build(),
        change.build(),
    )
    .with_command(format!("install -d -o etcd -g etcd -m 0700 {dir}"))
}

/// Defines the shell functions `move_data` and `move_data_back`, for a restart with the data in
/// `$data`.
pub(crate) fn move_functions(from: Option<&Path>) -> ScriptBuilder {
    let Some(from) = from else {
        return Script::builder().line("move_data() { :; }; move_data_back() { :; }");
    };
    Script::builder()
        .var("old_data", from.display())
        .include(MOVE_DATA_ASIDE)
        .include(include_str!("data_dir/move.sh"))
}

/// Deletes the temporary copies that an interrupted restore or move has left, if there are any.
pub fn remove_leftovers(facts: &Facts) -> Option<Task> {
    if facts.leftovers.is_empty() {
        return None;
    }

    let paths = Script::builder().args(&facts.leftovers);
    let probe = paths.clone().line(
        r#"for path; do [ ! -e "$path" ] || { echo "$path is left from an interrupted run"; exit 1; }; done"#,
    );
    // A restore that was killed may still be writing them.
    let change = paths
        .line(r#"fail() { echo "$*" >&2; exit 1; }"#)
        .include(DATABASE_LOCK)
        .line("lock_database")
        .line(r#"rm -rf -- "$@""#);
    let change = change.build().with_timeout(Duration::from_mins(20));
    let title = "Delete what an interrupted run has left";
    Some(Task::new(Step::Configure, task_name::LEFTOVERS, title, probe.build(), change))
}

/// Moves the data aside, for `reset`.
pub fn reset(cluster: &Cluster) -> Task {
    let probe = format!(
        "[ ! -e {0}/member ] || {{ echo {0}/member is there; exit 1; }}\n",
        quoted_data_dir(cluster)
    );
    Task::new(
        Step::Reset,
        task_name::DATA,
        "Move the data aside",
        Script::new(probe),
        prelude(cluster).include(MOVE_DATA_ASIDE).line("set -e").line("move_data_aside").build(),
    )
}
