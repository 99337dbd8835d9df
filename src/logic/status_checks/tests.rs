//! Both directions in one table: a working cluster stays green, and a harm does not.
//!
//! In a cell, `.` is nothing, `n` a note, and `W` exit code 4 or 1. `?` is nothing or a note, where
//! `--verbose` says what could not be checked. The cells come in two groups: nodes that this version
//! has changed last, and nodes that 0.8 has. Each group has a current folder with and without sudo,
//! and then an older folder with and without sudo.

mod world;

use self::world::{Folder, Login, Outcome, World, Writer};

type Row = (&'static str, &'static str, fn(&mut World));

const WORKING: &[Row] = &[
    ("..nn ..nn", "nothing", |_| {}),
    ("..nn ..nn", "a new setting", |w| w.run(|file| file.set("snapshot-count", "30000"))),
    ("..nn ..nn", "a removed setting", |w| w.run(|file| file.unset("auto-compaction-retention"))),
    ("..nn ..nn", "an upgrade", |w| w.run(|file| file.version = "3.6.18")),
    ("..nn ..nn", "another backup schedule", |w| w.run(|file| file.schedule = "weekly")),
    ("..nn ..nn", "two more members", |w| w.run(|file| file.members = vec![1, 2, 3, 4, 5])),
    ("..nn ..nn", "a replaced member", |w| w.run(|file| file.members = vec![2, 3, 4])),
    ("..nn ..nn", "a moved application", |w| w.run(|file| file.clients = vec!["10.0.1.2"])),
    ("nnnn nnnn", "certificates from another tool", World::renew_elsewhere),
    ("..nn ..nn", "a setting of the user's own, and a restart", |w| {
        w.edit(&[2], "log-level", "warn");
        w.restart(&[2]);
    }),
    ("..nn ..nn", "the team's own firewall rule", |w| w.replace_rules("10.0.1.0/24")),
    ("..nn ..nn", "a run that was killed before its last record", |w| {
        let before = w.node(3).record.clone();
        w.run(|file| file.set("max-wals", "8"));
        w.node(3).record = before;
    }),
];

const HARMED: &[Row] = &[
    ("WWWW WWWW", "a member is down", |w| w.stop(&[3])),
    ("WWWW WWWW", "the quorum is lost", |w| w.stop(&[2, 3])),
    ("WWWW WWWW", "the database is at 91%", |w| w.db_bytes = 910),
    ("WWWW WWWW", "a disk is full", |w| w.node(2).free_kib = 0),
    ("WWWW WWWW", "the certificates expire", |w| w.days_left = 10),
    ("WWWW WWWW", "etcd is disabled at boot", |w| w.node(2).is_enabled = false),
    ("WWWW WWWW", "a setting is edited on one node", |w| w.edit(&[2], "max-wals", "9")),
    ("WWWW WWWW", "etcd cannot read its CA", |w| w.node(2).ca_mode = "600"),
    ("WWWW W?W?", "an edit waits for a restart", |w| w.edit(&[2], "max-txn-ops", "7d")),
    ("W?W? W?W?", "the same after a reboot", |w| {
        w.restart(&[2]);
        w.edit(&[2], "max-txn-ops", "7d");
    }),
    ("WWWW WWWW", "a change is not applied", |w| w.leave_unapplied("max-wals", "9")),
    ("WWWW W?W?", "a setting is edited on all nodes", |w| w.edit(&[1, 2, 3], "max-wals", "9")),
    ("WWWW WWWW", "a member would start alone", |w| w.edit(&[2], "force-new-cluster", "true")),
    ("WWWW WWWW", "etcdctl has removed a member", |w| w.remove(&[3])),
    ("WWWW WWWW", "etcdctl has removed two of three", |w| w.remove(&[2, 3])),
    ("WWWW W?W?", "etcdctl has removed one of five", |w| {
        w.run(|file| file.members = vec![1, 2, 3, 4, 5]);
        w.remove(&[2]);
    }),
    ("WWWW W?W?", "etcdctl has added a member", |w| w.add(4)),
    ("W?W? W?W?", "the application's rule is deleted", |w| w.replace_rules("")),
    ("W?W? W?W?", "its rule names another machine", |w| w.replace_rules("10.0.9.9")),
];

/// The cells of a row, each as `mark` describes it.
fn cells(situation: fn(&mut World), mark: impl Fn(&Outcome) -> char) -> String {
    let groups = [Writer::ThisVersion, Writer::Version0_8].map(|writer| {
        let mut group = String::new();
        for folder in [Folder::Current, Folder::Older] {
            let mut world = World::new(writer, folder);
            situation(&mut world);
            group.extend([Login::Sudo, Login::Plain].map(|login| mark(&world.status(login))));
        }
        group
    });
    groups.join(" ")
}

fn assert_rows(rows: &[Row], mark: impl Fn(&Outcome) -> char) {
    let wrong = rows.iter().filter_map(|(expected, name, situation)| {
        let cells = cells(*situation, &mark);
        (cells != *expected).then(|| format!("{name}: {cells}, not {expected}"))
    });
    assert_eq!(wrong.collect::<Vec<_>>(), [""; 0]);
}

fn mark(outcome: &Outcome) -> char {
    match outcome {
        _ if outcome.needs_attention() => 'W',
        Outcome { findings, .. } if findings.is_empty() => '.',
        _ => 'n',
    }
}

#[test]
fn a_working_cluster_is_green() {
    assert_rows(WORKING, mark);
}

#[test]
fn a_harm_needs_attention_unless_it_could_not_be_checked() {
    assert_rows(HARMED, |outcome| match mark(outcome) {
        '.' | 'n' if !outcome.unchecked.is_empty() => '?',
        other => other,
    });
}

#[test]
fn only_a_record_excuses_the_loss_of_all_fault_tolerance() {
    assert_eq!(cells(|w| w.run(|file| file.members = vec![1, 2]), mark), "..nn ..nW");
}

/// The key and the headline of each finding.
fn reported(folder: Folder, login: Login, situation: fn(&mut World)) -> Vec<String> {
    let mut world = World::new(Writer::ThisVersion, folder);
    situation(&mut world);
    let findings = world.status(login).findings;
    findings.iter().map(|found| format!("{}: {}", found.key, found.finding().headline)).collect()
}

#[test]
fn one_cause_gives_one_finding_that_names_it() {
    let refused = |w: &mut World| w.edit(&[1, 2, 3], "auto-compaction-retention", "7d");
    assert_eq!(
        reported(Folder::Current, Login::Plain, refused),
        [
            "change-not-applied/node: The cluster differs from its file: auto-compaction-retention is \
          7d on the nodes, and 1h in the file."
        ]
    );
    assert_eq!(
        reported(Folder::Current, Login::Plain, |w| w.edit(&[1, 3], "log-level", "warn")),
        [
            "restart-pending: A restart is pending on n1 and n3: ETCD_LOG_LEVEL is now warn, and was \
          not set at the start."
        ]
    );
    assert_eq!(
        reported(Folder::Current, Login::Plain, |w| w.remove(&[3])),
        ["not-a-member: n3 is in the cluster file, but not in the cluster."]
    );
    assert_eq!(
        reported(Folder::Current, Login::Sudo, |w| w.replace_rules("")),
        ["no-client-admitted/lost: ufw on n1, n2 and n3 admits no client, so Patroni cannot \
          connect from another machine."]
    );
    assert_eq!(
        reported(Folder::Current, Login::Plain, |w| w.leave_unapplied("max-wals", "9")),
        [
            "change-not-applied: A change in this folder has not reached n1, n2 and n3: max-wals is 7 \
          on the nodes, and 9 in the file."
        ]
    );
}

#[test]
fn an_older_folder_gets_the_last_runs_value_for_an_edit_and_a_short_note() {
    let situation = |w: &mut World| {
        w.run(|file| {
            file.set("max-wals", "8");
            (file.version, file.schedule) = ("3.6.18", "weekly");
        });
        w.edit(&[2], "max-wals", "9");
    };
    assert_eq!(
        reported(Folder::Older, Login::Plain, situation),
        [
            "change-not-applied/node: The cluster differs from its file: max-wals is 9 on n2, and 8 \
             after the last run.",
            "older-folder: This folder is older than the cluster: etcd's version has changed; \
             max-snapshots has changed; and 2 more changes."
        ]
    );
}

#[test]
fn an_edit_of_a_generated_setting_needs_a_record_or_root() {
    let typo = |w: &mut World| w.edit(&[1, 2, 3], "cert-file", "/etc/etcd/kubernets.pem");
    assert_eq!(cells(typo, mark), "WWWW W.Wn");
}

#[test]
fn verbose_names_the_firewall_and_a_missing_record_only_without_sudo() {
    let unchecked =
        |writer, login| World::new(writer, Folder::Current).status(login).unchecked.join(" ");
    assert_eq!(unchecked(Writer::Version0_8, Login::Sudo), "");
    assert!(unchecked(Writer::ThisVersion, Login::Plain).contains("firewall's rules"));
    assert!(!unchecked(Writer::ThisVersion, Login::Plain).contains("which folder"));
    assert!(unchecked(Writer::Version0_8, Login::Plain).contains("which folder"));
}
