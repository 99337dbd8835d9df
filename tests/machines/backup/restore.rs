//! `quorate restore`, and the restore with which `recover` protects clients.

use std::{fs, path::Path, process::Command};

use quorate::runtime::ssh::https::Request;
use serde_json::Value;
use tempfile::TempDir;

use crate::{
    shared::session::Session,
    support::{
        access::install_root_user_as_advised,
        backup::{Backup, assert_watch_is_compacted},
        lab::{Lab, NODES, wait_until},
        releases::{PREVIOUS, VERSION, archive},
        run::RunOutput,
        scenario::{N1, N2, N3, Scenario},
        screen::{DOWN, LEFT},
    },
};

/// Prints a snapshot of a new cluster of one, which runs in a network of its own.
const OTHER_SNAPSHOT: &str = r#"cd "$(mktemp -d)" && exec env -i PATH="$PATH" unshare --net sh -ec '
ip link set lo up
etcd --name other >log 2>&1 &
trap "kill $!; wait; rm -r $PWD" EXIT
etcdctl --dial-timeout 30s --command-timeout 30s put writes/other value >&2
etcdctl snapshot save other.db >&2
cat other.db'
"#;

pub(crate) fn fresh_disks_get_every_key_with_the_package(lab: &Lab) {
    let (restore, _) = restore_on_fresh_disks(&Scenario::prepared(lab));
    // Debian 12's etcd cannot bump the revision.
    restore.assert_prints("restart all Kubernetes API servers");
}

pub(crate) fn fresh_disks_get_every_key_with_a_release(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let (restore, revision) = restore_on_fresh_disks(&cluster);
    assert_api_servers_need_no_restart(&restore);
    assert_watch_is_compacted(&cluster, revision);
    assert_lua_can_print(cluster.revision());
}

#[track_caller]
fn assert_api_servers_need_no_restart(run: &RunOutput) {
    run.assert_prints("API servers need no restart");
    assert!(!run.output().contains("restart all Kubernetes"), "{}", run.output());
}

/// Lua prints numbers as `%.14g`, and APISIX sends the result as the start of its watch.
#[track_caller]
fn assert_lua_can_print(revision: u64) {
    assert!(revision.to_string().len() <= 14, "{revision}");
}

pub(crate) fn a_copy_of_the_database_restores_and_the_revision_only_goes_up(lab: &Lab) {
    let cluster = Scenario::release(lab, 1, VERSION);
    let backup = Backup::take(&cluster, &[]);
    cluster.run(&backup.restore_command()).assert_exit(0);
    assert_lua_can_print(cluster.revision());

    // The compaction removes the last keys, so the database's revision is far above theirs.
    lab.run_on(N1, "etcdctl put gone 1; etcdctl del gone\n");
    lab.run_on(N1, &format!("etcdctl compact --physical {}\n", cluster.revision()));
    let copy = "systemctl stop etcd; cat /var/lib/etcd/member/snap/db; systemctl start etcd\n";
    let dir = TempDir::new().expect("a folder");
    let file = dir.path().join("db").display().to_string();
    fs::write(&file, lab.try_run_on(N1, copy).stdout).expect("a file");
    Backup::write_later_key(&cluster);
    let revision = cluster.revision();
    lab.run_on(N1, "systemctl stop etcd; rm -r /var/lib/etcd/member\n");

    cluster.run(&["restore", &file, "--rehearse"]).assert_exit(0);
    cluster.refuses(&["restore", &file]).assert_prints("the latest writes may be missing");
    cluster.run(&["restore", &file, "--confirm", "practice"]).assert_exit(0);
    backup.assert_restored(&cluster);
    assert_watch_is_compacted(&cluster, revision);
    assert_lua_can_print(cluster.revision());
}

pub(crate) fn v2_keys_survive_recover_and_a_restore_says_that_they_are_lost(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.version, cluster.settings) = (Some(PREVIOUS), "enable-v2 = true");
    cluster.run(&["up"]).assert_exit(0);
    let v2 = |method, path: &str| {
        let body = (method == "PUT").then(String::new);
        cluster.send(N1, &Request { method, path: format!("/v2/keys/{path}"), body })
    };
    v2("PUT", "x?value=kept").expect("a v2 key");
    lab.run_on(N1, "etcdctl put k v\n");

    cluster.on(&[N2, N3], "systemctl stop etcd; rm -r /var/lib/etcd/member\n");
    let recover = cluster.run(&["recover"]);
    recover.assert_exit(0);
    assert_eq!(v2("GET", "x").expect("the v2 key")["node"]["value"], "kept");
    recover.assert_prints("restart all Kubernetes API servers");

    let backup = cluster.run(&["backup", "--rehearse"]);
    backup.assert_exit(0).assert_prints("a snapshot has none of its keys");
    backup.assert_prints("restores, without the keys of the v2 API");
    let path = backup.stdout.split_whitespace().find(|word| word.contains(".db")).expect("a path");
    cluster.refuses(&["restore", path]).assert_prints("All keys of the v2 API are lost");
}

/// Returns the restore's output, and the last revision before the disks were lost.
fn restore_on_fresh_disks(cluster: &Scenario<'_>) -> (RunOutput, u64) {
    let backup = Backup::take(cluster, &["--rehearse"]);
    assert_eq!(backup.json["rehearsal"]["revision"], backup.json["backup"]["revision"]);
    let lock = Path::new(cluster.save()).with_extension("lock");
    let (old_lock, revision) = (fs::read(&lock).expect("cluster.lock"), cluster.revision());
    for node in &cluster.nodes {
        cluster.lab().practice(&["new", node, "--yes"]).assert_exit(0);
    }
    cluster.run(&["up"]).assert_exit(3).assert_prints("quorate restore");
    let restore = cluster.run(&backup.restore_command());
    restore.assert_exit(0).assert_prints("restoring a snapshot on 3 members");
    restore.assert_prints(&format!("✓ Restored revision {}.", backup.json["backup"]["revision"]));
    restore.assert_prints(&format!("file: {}", file_name(&backup))).assert_prints("s ago");
    assert!(!restore.output().contains("All members stop"), "{}", restore.output());
    backup.assert_restored(cluster);
    assert_ne!(fs::read(&lock).expect("cluster.lock"), old_lock);
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");
    (restore, revision)
}

fn file_name(backup: &Backup) -> &str {
    backup.path.rsplit('/').next().expect("a name")
}

pub(crate) fn in_a_terminal_a_restore_has_the_screen_of_up(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    let args = ["restore", &backup.path, cluster.save()];
    let mut screen = Session::open(lab, &args, (80, 24));
    screen.wait_for("The snapshot is restored on all members at once");
    screen.answer(file_name(&backup), "\r");
    screen.answer("Replace all data?", "practice\r");
    // The cluster is healthy before the restore, too.
    screen.wait_longer(&format!("Restored revision {}.", backup.json["backup"]["revision"]), 12);
    screen.wait_for("HEALTHY");
    assert!(!screen.text().contains("All members stop"), "{}", screen.text());
    backup.assert_restored(&cluster);

    // A repair from that screen must not restore again.
    lab.run_on(N3, "systemctl stop etcd\n");
    screen.wait_for("│ quorate can repair this.");
    screen.choose(LEFT, "▸ Repair");
    screen.answer("Start etcd on icc-etcd-3.", "\r");
    screen.wait_for("Bring back icc-etcd-3");
    assert!(!screen.text().contains("Restore the snapshot"), "{}", screen.text());
}

pub(crate) fn a_restore_offers_to_go_on_without_a_machine_that_is_off(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    // Only nodes whose etcd is down try the peer port of the others.
    cluster.on(&[N1, N2], "systemctl stop etcd\n");
    lab.power_off(N3);
    let refusal = cluster.run_sparing(&[N1, N2], &backup.restore_command());
    assert!(!refusal.assert_exit(3).output().contains("firewall"), "{}", refusal.output());
    refusal.assert_prints("icc-etcd-3 is not reachable");
    refusal.assert_prints(&format!("quorate restore {} practice --gone icc-etcd-3", backup.path));

    let args = ["restore", &backup.path, cluster.save()];
    let mut screen = Session::open(lab, &args, (120, 40));
    screen.wait_for("Continue without icc-etcd-3");
    screen.pick(DOWN, "Continue without icc-etcd-3");
    screen.answer("The old data stays on icc-etcd-3", "\r");
    screen.answer("Replace all data?", "practice\r");
    screen.wait_for("Restoring the snapshot");
    screen.wait_longer("Restored revision", 12);
    assert_eq!(lab.run_on(N2, "etcdctl member list | wc -l\n"), "2");
}

pub(crate) fn a_member_that_was_off_never_serves_its_old_data(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let backup = Backup::take(&cluster, &[]);
    let restore = backup.restore_command();
    let restore_without = [&restore[..], &["--gone", N3]].concat();
    lab.power_off(N3);
    cluster.run_sparing(&[N1, N2], &restore).assert_exit(3).assert_prints("--gone icc-etcd-3");

    // The restore stops halfway: N2 cannot record it, and so keeps its old data.
    let obstacle = "/var/lib/quorate-node/restored.new";
    lab.run_on(N2, &format!("mkdir -p {obstacle}\n"));
    cluster.run(&restore_without).assert_exit(1).assert_prints("quorate restore");
    cluster.run_sparing(&[N1, N2], &["up"]).assert_exit(3).assert_prints("restore was interrupted");
    lab.run_on(N2, &format!("rmdir {obstacle}\n"));
    cluster.run(&restore_without).assert_exit(0).assert_prints("The old data stays on icc-etcd-3");

    lab.up();
    let journal = "journalctl -b -u etcd | grep -qi 'cluster ID mismatch'\n";
    wait_until("the others reject it", || lab.try_run_on(N3, journal).status.success());
    assert_eq!(cluster.post(N3, "kv/range", r#"{"key":"aw=="}"#), None);
    cluster.refuses(&["up"]).assert_prints("--move-aside icc-etcd-3");
    cluster.run_sparing(&[N1, N2], &["up", "--move-aside", N3]).assert_exit(0);
    backup.assert_restored(&cluster);
}

pub(crate) fn every_obstacle_is_refused_before_a_member_stops(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let _folder = cluster.copy_certificates();
    lab.run_on(N1, "for n in $(seq 8); do head -c 1000000 /dev/zero | etcdctl put big-$n; done\n");
    let backup = Backup::take(&cluster, &[]);
    let (dir, good) = (TempDir::new().expect("a folder"), fs::read(&backup.path).expect("a file"));
    let file = dir.path().join("snapshot.db").display().to_string();
    let refuses = |bytes: &[u8], options: &[&str]| {
        fs::write(&file, bytes).expect("a file");
        cluster.refuses(&[&["restore", &file], options].concat())
    };
    let confirm = ["--confirm", "practice"];
    refuses(&good[..=good.len() / 2], &confirm).assert_prints("is truncated");
    let mut flipped = good.clone();
    flipped[good.len() / 2] ^= 1;
    refuses(&flipped, &confirm).assert_prints("does not match its SHA-256");
    refuses(&newer_snapshot(dir.path()), &confirm).assert_prints("The snapshot is from etcd 3.6");
    refuses(&good, &["--confirm", "other"]).assert_prints("is not practice");
    // `--yes` does not confirm a restore.
    let unconfirmed = refuses(&good, &[]);
    unconfirmed.assert_prints("writes to be lost").assert_prints("--confirm practice");
    assert!(!unconfirmed.output().contains("another cluster"), "{}", unconfirmed.output());
    // The path skips quorate's wrapper for etcdctl, which would ask the cluster.
    refuses(&lab.try_run_on(N1, &format!("PATH=/usr/bin\n{OTHER_SNAPSHOT}")).stdout, &[])
        .assert_prints("The snapshot is from another cluster")
        .assert_prints("other (http://localhost:2380)");

    // 310 MB are enough for etcd, but not for the snapshot and the restored data as well.
    lab.run_on(
        N3,
        "set -e; systemctl stop etcd; cd /var/lib; mv etcd/member /srv\n\
         mount -t tmpfs -o size=1g,mode=700,uid=etcd,gid=etcd tmpfs etcd; mv /srv/member etcd\n\
         systemctl start etcd; mount -o remount,size=$(($(du -sm etcd | cut -f1) + 310))m etcd\n",
    );
    refuses(&good, &confirm).assert_prints("icc-etcd-3 has").assert_prints("the restore needs");
    lab.run_on(N3, "mount -o remount,size=1g /var/lib/etcd\n");

    lab.run_on(
        N1,
        "etcdctl user add root:pw && etcdctl user grant-role root root && etcdctl auth enable\n",
    );
    for command in ["defrag", "backup"] {
        cluster.refuses(&[command]).assert_prints("--root-user");
    }
    install_root_user_as_advised(lab, &refuses(&good, &confirm));
    cluster.run(&["backup", "--rehearse"]).assert_exit(0).assert_prints("Authentication is on");
    // Without its metadata file, this is what `etcdctl snapshot save` makes.
    cluster.run(&["restore", &file, "--confirm", "practice"]).assert_exit(0);
    backup.assert_restored(&cluster);
}

fn newer_snapshot(dir: &Path) -> Vec<u8> {
    let archive = archive(VERSION);
    let script =
        format!("tar -xzf \"$1\" -C \"$2\" --strip-components 1; PATH=$2:$PATH\n{OTHER_SNAPSHOT}");
    let output = Command::new("sh").args(["-c", &script, "sh"]).args([&archive, dir]).output();
    output.expect("sh").stdout
}

pub(crate) fn recover_saves_a_backup_and_invalidates_caches(lab: &Lab) {
    let cluster = Scenario::release(lab, 5, VERSION);
    let client = cluster.client();
    client.finish(lab, N2);
    let read_keys = "etcdctl get writes/ --prefix\n";
    let keys = cluster.on(&[N1, N2], read_keys);
    // Clients see a write that the survivors never get. One survivor runs again, without a quorum.
    let revision = cluster.revision() + 1;
    cluster.on(&[N1, N2], "systemctl stop etcd\n");
    cluster.await_serving(&NODES[2..]);
    lab.run_on(N3, "etcdctl put writes/unseen lost\n");
    cluster.on(&NODES[2..], "systemctl stop etcd; rm -r /var/lib/etcd/member\n");
    lab.run_on(N2, "systemctl start --no-block etcd\n");

    let recover = cluster.run(&["recover"]);
    assert_api_servers_need_no_restart(recover.assert_exit(0));
    assert_eq!(cluster.on(&[N1, N2], read_keys), keys);
    assert_watch_is_compacted(&cluster, revision);
    cluster.assert_hashes_agree();
    cluster.run(&["backup", "--list"]).assert_exit(0).assert_prints("_before-recover.db");
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");
}

pub(crate) fn a_backup_over_the_quota_is_refused_before_any_member_stops(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    lab.run_on(N1, "for n in $(seq 34); do head -c 500000 /dev/zero | etcdctl put k$n; done\n");
    let backup = lab.quorate(&["backup", cluster.save(), "--json"]);
    let backup: Value = serde_json::from_str(&backup.assert_exit(0).stdout).expect("JSON");
    let path = backup["backup"]["path"].as_str().expect("a path");
    let restore = ["restore", path, "--confirm", "practice"];
    cluster.settings = "quota-backend-bytes = 16777216";
    let refusal = cluster.refuses(&restore);
    cluster.settings = "quota-backend-bytes = 67108864";
    refusal.assert_prints("16777216").assert_prints(cluster.settings);
    cluster.run(&restore).assert_exit(0);
}
