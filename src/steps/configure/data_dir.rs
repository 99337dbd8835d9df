//! Tasks for etcd's data directory. Only the `member` subdirectory is ever moved.

use std::time::Duration;

use crate::{
    cluster::{Cluster, ClusterId, MemberId},
    event::Step,
    script::{
        Script, Task,
        layout::{DATA_DIR_ENTRIES, quoted_data_dir},
    },
    survey::wal,
};

/// Returns a shell condition that is true once etcd has created its write-ahead log (WAL).
#[must_use]
pub fn has_wal(cluster: &Cluster) -> String {
    format!("[ -d {}/member/wal ]", quoted_data_dir(cluster))
}

/// Moves `member` into a new, dated directory next to the data directory, or inside it if the data
/// directory is a mount point.
pub(crate) fn move_member_dir(cluster: &Cluster) -> String {
    format!(
        "dir=$(readlink -f {dir})\n\
         aside=$dir.{date}\n\
         ! mountpoint -q \"$dir\" || aside=$dir/aside.{date}\n\
         install -d -o etcd -g etcd -m 0700 \"$aside\"\n\
         mv \"$dir/member\" \"$aside\"\n",
        dir = quoted_data_dir(cluster),
        date = crate::script::move_aside::TIMESTAMP,
    )
}

/// Returns a probe that fails if the directory has data of another cluster or a `removed` member.
///
/// Like the survey, the probe reads the IDs from the WAL, so a rerun never moves this cluster's
/// data.
#[must_use]
pub fn probe_no_foreign_data(
    cluster: &Cluster,
    cluster_id: ClusterId,
    removed: Option<MemberId>,
) -> String {
    let cluster_hex = wal::cluster_id_hex(cluster_id);
    let removed = removed.map_or_else(String::new, |id| {
        let member_hex = wal::ids_hex(id, cluster_id);
        let dir = quoted_data_dir(cluster);
        format!("\x20 *{member_hex}*) echo {dir} has the data of member {id}, which was removed; exit 1 ;;\n")
    });
    let dir = quoted_data_dir(cluster);
    let has_no_owner = wal::no_data_condition(&dir);
    format!(
        "[ -d {dir}/member ] || exit 0\n\
         {has_no_owner} && exit 0\n\
         set -- {dir}/member/wal/*.wal\n\
         case $(od -An -v -tx1 -N 256 \"$1\" 2>/dev/null | tr -d ' \\n') in\n{removed}\
         \x20 *{cluster_hex}*) ;;\n\
         \x20 *) echo {dir} has the data of another cluster; exit 1 ;;\n\
         esac\n"
    )
}

/// Moves aside the data that [`probe_no_foreign_data`] finds.
#[must_use]
pub fn move_aside(cluster: &Cluster, cluster_id: ClusterId, removed: Option<MemberId>) -> Task {
    let change = format!("set -e\nsystemctl stop etcd\n{}", move_member_dir(cluster));
    Task::new(
        Step::Configure,
        "data-aside",
        if removed.is_some() {
            "Move the removed member's data aside"
        } else {
            "Move another cluster's data aside"
        },
        Script::new(probe_no_foreign_data(cluster, cluster_id, removed)),
        Script::new(change).with_timeout(Duration::from_mins(2)),
    )
    .with_resurvey()
}

/// Creates the data directory, accessible only to the `etcd` user.
#[must_use]
pub fn create(cluster: &Cluster) -> Task {
    let dir = quoted_data_dir(cluster);
    let probe = format!(
        "[ -d {dir} ] || {{ echo {dir} does not exist; exit 1; }}\n\
         owner=$(stat -L -c '%U %a' {dir})\n\
         [ \"$owner\" = 'etcd 700' ] || {{ echo \"{dir} is $owner, should be etcd 700\"; exit 1; }}\n\
         file=$(find {dir}/member/ ! -user etcd -print -quit 2>/dev/null)\n\
         [ -z \"$file\" ] || {{ echo \"$file belongs to $(stat -c %U \"$file\"), should be etcd's\"; exit 1; }}\n"
    );
    // A directory with other files is never taken over.
    let change = format!(
        "set -e\n\
         if [ -d {dir} ] && [ \"$(stat -L -c %U {dir})\" != etcd ]; then\n\
         \x20 others=$(ls -A {dir}/ | grep -vxE '{DATA_DIR_ENTRIES}' | head -n 3 | paste -sd ' ')\n\
         \x20 [ -z \"$others\" ] || {{ echo \"{dir} contains other files ($others). Use {dir}/etcd\"; exit 1; }}\n\
         fi\n\
         install -d -o etcd -g etcd -m 0700 {dir}/\n\
         [ ! -e {dir}/member ] || chown -R etcd:etcd {dir}/member\n"
    );
    Task::new(
        Step::Configure,
        "data-dir",
        "Create the data directory, for etcd only",
        Script::new(probe),
        Script::new(change),
    )
}

/// Moves the data aside, for `reset`.
#[must_use]
pub fn reset(cluster: &Cluster) -> Task {
    let probe = format!(
        "[ ! -e {0}/member ] || {{ echo {0}/member is there; exit 1; }}\n",
        quoted_data_dir(cluster)
    );
    Task::new(
        Step::Reset,
        "data",
        "Move the data aside",
        Script::new(probe),
        Script::new(format!("set -e\n{}", move_member_dir(cluster))),
    )
}
