//! `[backup]` in the cluster file.

use std::{fs, process::Command};

use tempfile::TempDir;

use crate::{
    machines::support::{
        lab::{Lab, wait_until},
        scenario::{N1, N2, Scenario},
    },
    support::commands::blocks,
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
    cluster.run(&["status"]).assert_exit(4).assert_prints("makes no scheduled backups");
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

fn run(command: &mut Command) -> Vec<u8> {
    let output = command.output().expect("the program starts");
    assert!(output.status.success(), "{command:?}: {output:?}");
    output.stdout
}
