//! `[backup]` in the cluster file.

use std::{fs, process::Command};

use tempfile::TempDir;

use crate::{
    shared::commands::blocks,
    support::{
        lab::{Lab, wait_until},
        scenario::{N1, N2, Scenario},
    },
};

const DIR: &str = "/var/backups/etcd";
const BACK_UP_NOW: &str = "systemctl start quorate-backup\n";

pub(crate) fn nodes_back_up_by_themselves_and_a_failure_is_reported(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let pids = cluster.pids();
    let list = || lab.run_on(N1, &format!("ls {DIR}\n"));
    let manual = format!("practice_{N1}_19990101T000000Z_before-upgrade.db");
    lab.run_on(N1, &format!("mkdir -p {DIR}; mount -t tmpfs tmpfs {DIR}; : >{DIR}/{manual}\n"));
    cluster.backup = Some("schedule = '*:*:0/3'\nkeep = 2".to_owned());
    cluster.run(&["status"]).assert_exit(4).assert_prints("-3 make no scheduled backups");
    cluster.run(&["up"]).assert_exit(0);
    wait_until("the timer saves a backup", || list().contains("_scheduled.db"));
    let first = list().lines().find(|name| name.ends_with("_scheduled.db")).map(str::to_owned);
    wait_until("the oldest one is deleted", || !list().contains(first.as_ref().expect("a name")));

    // The example in the manual, with a key of this test.
    let dir = TempDir::new().expect("a folder");
    let identity = dir.path().join("identity");
    run(Command::new("age-keygen").arg("-o").arg(&identity));
    let recipient = run(Command::new("age-keygen").arg("-y").arg(&identity));
    let example = blocks("docs/backups.md", "toml").concat();
    let after = example.lines().find(|line| line.starts_with("after")).expect("an example");
    for node in &cluster.nodes {
        let mut copy = lab.ssh(node);
        copy.arg("cat >/usr/bin/age && chmod 755 /usr/bin/age");
        run(copy.stdin(fs::File::open("/usr/bin/age").expect("age")));
        let recipient = String::from_utf8_lossy(&recipient);
        lab.run_on(
            node,
            &format!("mkdir /mnt/offsite; echo '{recipient}' >/etc/etcd/backup.pub\n"),
        );
    }
    cluster.backup = Some(format!("schedule = 'yearly'\nkeep = 2\n{after}"));
    cluster.run(&["up"]).assert_exit(0);
    // A run of the previous script may still be active, and would absorb the first start.
    cluster.on(&cluster.nodes, &BACK_UP_NOW.repeat(2));
    cluster.run(&["status"]).assert_exit(0).assert_prints("s ago, on icc-etcd-");
    let [encrypted, decrypted] = ["copy.age", "copy.db"].map(|name| dir.path().join(name));
    let copy = lab.try_run_on(N1, "cat \"$(ls -d /mnt/offsite/* | tail -n 1)\"\n");
    fs::write(&encrypted, copy.stdout).expect("a file");
    run(Command::new("age")
        .args(["-d", "-i"])
        .args([&identity, &encrypted])
        .stdout(fs::File::create(&decrypted).expect("a file")));
    cluster.run(&["restore", &decrypted.display().to_string(), "--rehearse"]).assert_exit(0);

    let good = list();
    assert_eq!((good.lines().count(), good.contains(&manual)), (3, true), "{good}");
    lab.run_on(N1, &format!("mount -o remount,size=512k {DIR}; ! {BACK_UP_NOW}"));
    assert_eq!(list(), good, "a failed backup pushes out no good one");
    for command in ["status", "check"] {
        let run = cluster.run(&[command]);
        run.assert_exit(4).assert_prints("backup on icc-etcd-1 failed").assert_prints("MB free");
    }
    lab.run_on(N1, &format!("mount -o remount,size=1g {DIR}; {BACK_UP_NOW}"));
    cluster.run(&["status"]).assert_exit(0);

    cluster.backup = None;
    cluster.run(&["up"]).assert_exit(0);
    assert!(!lab.run_on(N2, "systemctl list-timers --all\n").contains("quorate"));
    assert_eq!(cluster.pids(), pids, "no member was restarted");
    let list = cluster.run(&["backup", "--list"]);
    let on_node = list.stdout.split_whitespace().find(|word| word.starts_with("icc-etcd-2:/"));
    let restore = ["restore", on_node.expect("a backup"), "--confirm", "practice"];
    cluster.run(&restore).assert_exit(0);
}

pub(crate) fn no_after_command_destroys_a_backup_unannounced(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let mut back_up_with = |after: &str| {
        cluster.backup = Some(format!("schedule = 'yearly'\nkeep = 1\nafter = '{after}'"));
        cluster.run(&["up"]).assert_exit(0);
        back_up(&cluster, N1);
        (cluster.run(&["status"]), intact_backups(lab))
    };
    let mut good = Vec::new();
    for after in ["echo done | tee -a /var/log/off.log", "rm -f /run/pending", "cp -t /srv"] {
        let (status, intact) = back_up_with(after);
        assert!(intact.len() == 1 && intact != good, "{after}: {intact:?}");
        status.assert_exit(0);
        good = intact;
    }
    lab.run_on(N1, &format!("cmp /srv/{0} {DIR}/{0}\n", good[0]));
    assert_eq!(lab.run_on(N1, &format!("ls -A {DIR}\n")).trim(), good[0], "no copy is left");
    for (after, problem) in [(r#"echo >>"$1""#, "is damaged"), (r#"rm "$1""#, "is gone")] {
        let (status, intact) = back_up_with(after);
        status.assert_exit(4).assert_prints(problem);
        assert_eq!(intact, good, "the last good backup stays");
    }

    // Damage at any later time, which keeps the size and the modification time.
    let (status, intact) = back_up_with(": $1");
    status.assert_exit(0).assert_prints("Last backup");
    lab.run_on(
        N1,
        &format!(
            "set -e; f={DIR}/{}; touch -r $f /run/then\n\
             echo damage | dd of=$f bs=1 seek=9000 conv=notrunc; touch -r /run/then $f\n",
            intact[0]
        ),
    );
    for command in ["status", "check"] {
        let run = cluster.run(&[command]);
        run.assert_exit(4).assert_prints("No good backup found").assert_prints("is damaged");
    }
    assert_eq!(cluster.run(&["backup", "--list"]).stdout.matches("(damaged)").count(), 2);

    // systemd prints no time in UTC for a zone that is at GMT all year.
    lab.run_on(N1, "TZ=GMT0 /usr/local/sbin/quorate-backup --reschedule\n");
}

pub(crate) fn retention_keeps_the_backups_of_an_earlier_cluster(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let write = |count: u32| lab.run_on(N1, &format!("seq {count} | xargs -n 1 etcdctl put k\n"));
    cluster.backup = Some("schedule = 'yearly'\nkeep = 2".to_owned());
    cluster.run(&["up"]).assert_exit(0);
    write(3);
    back_up(&cluster, N1);
    back_up(&cluster, N1);
    let old = intact_backups(lab);
    // `dir` can be anywhere, even in a directory that `reset` removes.
    lab.run_on(N2, &format!("touch /var/lib/quorate-node/{}\n", old[0]));

    cluster.run(&["reset", "--confirm", "practice"]).assert_exit(0);
    cluster.run(&["up"]).assert_exit(0);
    // The new cluster has the same ID, and now a higher revision.
    write(9);
    for _ in 0..3 {
        back_up(&cluster, N1);
    }
    let all = intact_backups(lab);
    assert_eq!((all.len(), &all[..2]), (4, &old[..]), "{all:?}");
    lab.run_on(N2, &format!("ls /var/lib/quorate-node.*/{}\n", old[0]));
    let list = cluster.run(&["backup", "--list"]).stdout;
    assert_eq!(list.matches("(earlier cluster)").count(), 2, "{list}");

    // A restore changes the ID.
    let restore = ["restore", &format!("{N1}:{DIR}/{}", all[3]), "--confirm", "practice"];
    cluster.run(&restore).assert_exit(0);
    back_up(&cluster, N1);
    assert_eq!(intact_backups(lab)[..4], all);
}

pub(crate) fn the_backups_of_a_timer_without_a_ledger_are_adopted(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.backup = Some("schedule = 'yearly'\nkeep = 3".to_owned());
    cluster.run(&["up"]).assert_exit(0);
    back_up(&cluster, N1);
    back_up(&cluster, N1);
    // The oldest file has the highest revision, so it is from an earlier cluster.
    let earlier = format!("practice_{N1}_19990101T000000Z_scheduled.db");
    lab.run_on(
        N1,
        &format!(
            "set -e; etcdctl put k v; etcdctl snapshot save {DIR}/{earlier}\n\
             sed -i '/^ledger=/d' /usr/local/sbin/quorate-backup; rm /var/lib/quorate-node/backup-ledger\n"
        ),
    );
    let before = intact_backups(lab);
    cluster.backup = Some("schedule = 'yearly'\nkeep = 2".to_owned());
    cluster.run(&["up"]).assert_exit(0);
    back_up(&cluster, N1);
    let after = intact_backups(lab);
    assert_eq!((after.len(), &after[0], &after[1]), (3, &earlier, &before[2]), "{before:?}");
}

/// Runs the timer's service in a new second, since the time is the backup's name.
fn back_up(cluster: &Scenario<'_>, node: &str) {
    let script = "now=$(date +%s); while [ $(date +%s) = $now ]; do sleep 0.1; done\n\
                  systemctl reset-failed; systemctl start quorate-backup || :\n";
    cluster.lab().run_on(node, script);
}

/// The names of the files on the first node that match their checksums, oldest first.
fn intact_backups(lab: &Lab) -> Vec<String> {
    let names = lab.run_on(N1, &format!("ls {DIR}\n"));
    let is_intact = |name: &&str| {
        let bytes = lab.try_run_on(N1, &format!("cat {DIR}/{name}\n")).stdout;
        bytes.split_last_chunk().is_some_and(|(data, sum)| openssl::sha::sha256(data) == *sum)
    };
    names.lines().filter(is_intact).map(str::to_owned).collect()
}

fn run(command: &mut Command) -> Vec<u8> {
    let output = command.output().expect("the program starts");
    assert!(output.status.success(), "{command:?}: {output:?}");
    output.stdout
}
