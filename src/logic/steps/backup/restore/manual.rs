//! The tasks of a restore, split into single commands for a user who does it by hand.

use super::{FAILURE, staged_dir, staged_variables};
use crate::{
    cluster::{EtcdVersion, Identity, releases::Feature},
    logic::{
        script::{
            Script, Step, Task,
            layout::{self, quoted_data_dir},
            quote, task_name,
        },
        steps::{
            NodeContext,
            backup::{shell, snapshot::Snapshot},
            configure::data_dir,
        },
        survey::{records::RestoreRecord, wal},
    },
};

/// In root's home, where the user's shell opens.
const SNAPSHOT_FILE: &str = "/root/snapshot.db";

fn task(name: &str, title: &str, probe: impl Into<String>, change: Script) -> Task {
    Task::new(Step::Configure, name, title, Script::new(probe), change)
}

fn user_task(name: &str, title: &str, probe: impl Into<String>, command: String) -> Task {
    task(name, title, probe, Script::new(format!("{command}\n"))).with_command(command)
}

/// The manual version of [`super::stage`].
pub fn stage(node: &NodeContext<'_>, record: &RestoreRecord, snapshot: &Snapshot) -> Vec<Task> {
    let members = node.cluster.members.iter().map(|member| (member.name.clone(), member.address));
    let id = Identity::of(&record.token, members).members.get(&node.member.name).copied();
    let staged = staged_variables(node, record);
    let is_restored = staged
        .clone()
        .var("ids_hex", id.map_or("none".to_owned(), |id| wal::ids_hex(id, record.cluster)))
        .include(include_str!("probe_restored.sh"));

    let is_owned = staged.clone().include(include_str!("probe_owner.sh"));
    let chown = format!("chown -R etcd:etcd {}", quote(&staged_dir(node.cluster)));
    let mark = staged.clone().line(r#"mkdir "$staged/$token""#).build();

    let title = "Restore the snapshot beside the current data";
    vec![
        copy_snapshot(node, snapshot),
        user_task(task_name::RESTORE, title, is_restored, restore_command(node, record, snapshot)),
        user_task(task_name::RESTORE_OWNER, "Give the restored data to etcd", is_owned, chown),
        task(
            task_name::RESTORE_COMPLETE,
            "Mark the restored data as complete",
            staged.line(r#"[ -d "$staged/$token" ]"#),
            mark,
        ),
    ]
}

fn copy_snapshot(node: &NodeContext<'_>, snapshot: &Snapshot) -> Task {
    let file = Script::builder()
        .include(shell::for_member(node, FAILURE))
        .var("file", SNAPSHOT_FILE)
        .var("checksum", &snapshot.file.digest);
    let is_uploaded = file.clone().line(
        r#"[ "$(checksum_in "$file" 2>/dev/null)" = "$checksum" ] || { echo 'quorate is copying it'; exit 1; }"#,
    );
    let upload = file.line(r#"require_upload "$file" "$checksum""#).build();
    let upload = upload.with_upload(snapshot.file.clone(), SNAPSHOT_FILE);
    task(task_name::SNAPSHOT, "Copy the snapshot", is_uploaded, upload)
}

fn restore_command(node: &NodeContext<'_>, record: &RestoreRecord, snapshot: &Snapshot) -> String {
    let version = node.release().or(node.facts.installed);
    let has_etcdutl = version.is_some_and(|version| version.has(Feature::Etcdutl));
    let tool = if has_etcdutl { "etcdutl" } else { "etcdctl" };
    // A release may be unpacked, but not in use yet.
    let tool =
        node.release().map_or(tool.to_owned(), |release| layout::program_path(Some(release), tool));

    let may_default_to_v2 =
        version.is_none_or(|version| version.lacks(Feature::EtcdctlDefaultsToV3));
    let api = if may_default_to_v2 { "ETCDCTL_API=3 " } else { "" };

    let bump = if version.is_some_and(EtcdVersion::can_bump_revision) {
        let revisions = record.revision.saturating_sub(snapshot.content.revision);
        format!(" --bump-revision {revisions} --mark-compacted")
    } else {
        String::new()
    };
    format!(
        "{api}{tool} snapshot restore {SNAPSHOT_FILE} --name {} --data-dir {} \
         --initial-cluster-token {} --initial-advertise-peer-urls {}{bump} --initial-cluster {}",
        node.member.name,
        quote(&staged_dir(node.cluster)),
        record.token,
        node.member.address.peer_url(),
        node.cluster.initial_cluster(),
    )
}

/// The manual version of `exchange`, the task from [`super::replace_data`].
pub fn replace_data(node: &NodeContext<'_>, record: &RestoreRecord, exchange: Task) -> Vec<Task> {
    let data = quoted_data_dir(node.cluster);
    let staged = staged_dir(node.cluster);
    let staged = quote(&staged);

    let is_aside = Script::builder()
        .line(format!("[ -e {data}/member ] || exit 0"))
        .subshell(&exchange.probe.text, ">/dev/null && exit 0")
        .line(format!("echo {data}/member has the old data; exit 1"));
    let is_in_place = Script::builder()
        .subshell(&exchange.probe.text, "|| exit 1")
        .line(format!("data={data} staged={staged}"))
        .include(include_str!("probe_in_place.sh"));
    let exchange = Task { probe: is_in_place.build(), ..exchange };

    let write_record = record.write_function().line("set -e").line("record_restore").build();
    let remove_staged = Script::new(format!("rm -r {staged}\n"));
    let stop = "systemctl stop etcd".to_owned();
    let move_aside = data_dir::move_aside_command(node.cluster);

    vec![
        user_task(task_name::STOPPED, "Stop etcd", include_str!("probe_stopped.sh"), stop),
        user_task(task_name::OLD_DATA, "Move the old data aside", is_aside, move_aside),
        task(task_name::RESTORE_RECORD, "Record the restore", record.probe_script(), write_record),
        exchange.with_command(format!("mv {staged}/member {data}/")),
        task(
            task_name::RESTORE_CLEANUP,
            "Remove the empty folder",
            format!("[ ! -e {staged} ]\n"),
            remove_staged,
        ),
    ]
}
