//! etcd's data directory. Only its folder `member` belongs to etcd; everything else there stays.

use std::time::Duration;

use crate::{
    cluster::{Cluster, ClusterId, MemberId},
    event::Step,
    steps::{Script, Task, survey::wal, task::script::quote},
};

/// What a data directory can already contain: files of etcd or the file system, and data moved aside.
pub(crate) const KNOWN: &str = r"member|lost\+found|aside\..*";

pub(crate) fn dir(cluster: &Cluster) -> String {
    quote(&cluster.data_dir.to_string_lossy()).into_owned()
}

/// True if etcd has created a log there.
#[must_use]
pub fn has_log(cluster: &Cluster) -> String {
    format!("[ -d {}/member/wal ]", dir(cluster))
}

/// Moves `member` into a new, dated directory: beside the data directory, or in it if that is a file
/// system of its own.
fn member_aside(cluster: &Cluster) -> String {
    format!(
        "dir=$(readlink -f {dir})\n\
         aside=$dir.{date}\n\
         ! mountpoint -q \"$dir\" || aside=$dir/aside.{date}\n\
         install -d -o etcd -g etcd -m 0700 \"$aside\"\n\
         mv \"$dir/member\" \"$aside\"\n",
        dir = dir(cluster),
        date = crate::steps::task::move_aside::DATE,
    )
}

/// True unless the directory has the data of another cluster, or of a `removed` member.
///
/// The log names the owner, as in the survey. So running the text again does not move our own data.
#[must_use]
pub fn no_other_data(cluster: &Cluster, own: ClusterId, removed: Option<MemberId>) -> String {
    let ours = wal::cluster_id_hex(own);
    let removed = removed.map_or_else(String::new, |id| {
        let theirs = wal::ids_hex(id, own);
        let dir = dir(cluster);
        format!("\x20 *{theirs}*) echo {dir} has the data of member {id}, which was removed; exit 1 ;;\n")
    });
    let dir = dir(cluster);
    let nobodys = wal::nobodys(&dir);
    format!(
        "[ -d {dir}/member ] || exit 0\n\
         {nobodys} && exit 0\n\
         set -- {dir}/member/wal/*.wal\n\
         case $(od -An -v -tx1 -N 256 \"$1\" 2>/dev/null | tr -d ' \\n') in\n{removed}\
         \x20 *{ours}*) ;;\n\
         \x20 *) echo {dir} has the data of another cluster; exit 1 ;;\n\
         esac\n"
    )
}

/// Moves aside the data that [`no_other_data`] finds.
#[must_use]
pub fn aside(cluster: &Cluster, own: ClusterId, removed: Option<MemberId>) -> Task {
    let change = format!("set -e\nsystemctl stop etcd\n{}", member_aside(cluster));
    Task::new(
        Step::Configure,
        "data-aside",
        if removed.is_some() {
            "Move the removed member's data aside"
        } else {
            "Move another cluster's data aside"
        },
        Script::new(no_other_data(cluster, own, removed)),
        Script::new(change).within(Duration::from_mins(2)),
    )
    .and_learns()
}

/// Creates the directory, for etcd only.
#[must_use]
pub fn made(cluster: &Cluster) -> Task {
    let dir = dir(cluster);
    let holds = format!(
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
         \x20 others=$(ls -A {dir}/ | grep -vxE '{KNOWN}' | head -n 3 | paste -sd ' ')\n\
         \x20 [ -z \"$others\" ] || {{ echo \"{dir} contains other files ($others). Use {dir}/etcd\"; exit 1; }}\n\
         fi\n\
         install -d -o etcd -g etcd -m 0700 {dir}/\n\
         [ ! -e {dir}/member ] || chown -R etcd:etcd {dir}/member\n"
    );
    Task::new(
        Step::Configure,
        "data-dir",
        "Create the data directory, for etcd only",
        Script::new(holds),
        Script::new(change),
    )
}

/// Moves the data aside, for `reset`.
#[must_use]
pub fn reset(cluster: &Cluster) -> Task {
    let holds =
        format!("[ ! -e {0}/member ] || {{ echo {0}/member is there; exit 1; }}\n", dir(cluster));
    Task::new(
        Step::Reset,
        "data",
        "Move the data aside",
        Script::new(holds),
        Script::new(format!("set -e\n{}", member_aside(cluster))),
    )
}
