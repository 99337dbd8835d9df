//! What version 0.3 (commit 1932aa7a) stored, opened by today's program.
//!
//! That program built three practice machines for the student Zoë O'Neil. `student/` has their folder
//! without keys and disks, the state folder, and the report:
//!
//! | sample | what happened |
//! |---|---|
//! | the first log | a guided setup, with five predictions, and one step by hand with F3 |
//! | the second log | one tutorial done, with a hint and F3; the next one left after its first step |
//! | `report.md` | `quorate report last` |
//!
//! Then ufw was turned on, and the cluster file was copied to `operator/`. No command adds `[firewall]`
//! or `version` to a cluster file, so those lines were typed, and that program applied them:
//!
//! | sample | what happened |
//! |---|---|
//! | `firewall.ndjson` | `quorate up --plain`, after `[firewall]` was added |
//! | `cluster.clients` | `quorate connect`, for four applications |
//! | `upgrade.ndjson` | `quorate up --plain`, from Debian's etcd 3.4.23 to the release 3.5.36 |
//! | `cluster.toml`, `cluster.lock` | as they were after the upgrade |

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
};

use quorate::{
    cluster::{Cluster, EtcdVersion, etcd::Source},
    logic::{
        record::{
            By, Event, Hint, Observation, RunOutcome,
            change::{Cost, PlannedChange, Subject},
        },
        run_view::table,
        script::Step,
        training::{course::Course, exercise::Exercise},
    },
    runtime::{
        history::{
            cluster_lock, connections,
            exercises::{self, Ending},
            run_log_reader::{RunLogReader, parse_log},
            runs::{self, Run},
        },
        practice,
    },
};
use tempfile::TempDir;

use super::{assert_has_line, copy_folder, folded, quorate, says, text};

const SETUP: &str = "student/state/runs/practice/20261226T232635Z.ndjson";
const TUTORIALS: &str = "student/state/runs/practice/20261226T232718Z.ndjson";
const FIREWALL: &str = "operator/firewall.ndjson";
const UPGRADE: &str = "operator/upgrade.ndjson";
const LOGS: [&str; 4] = [SETUP, TUTORIALS, FIREWALL, UPGRADE];

const STUDENT: &str = "Zoë O'Neil";
const CLUSTER_ID: &str = "8f7224ac6a0b5df5";
/// Name, member ID and address.
const MEMBERS: [[&str; 3]; 3] = [
    ["icc-etcd-1", "5d43c1dd9f1c9f5b", "198.18.100.32"],
    ["icc-etcd-2", "e14763bf292b78fa", "198.18.100.33"],
    ["icc-etcd-3", "1cd35d8212b38cf7", "198.18.100.34"],
];
const FIREWALL_CLIENTS: [&str; 3] = ["10.0.5.0/24", "198.18.100.1", "fd00:5::/64"];

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.3").join(name)
}

/// A copy of `student/`, whose files name the copy instead of their original folder.
fn students_computer() -> TempDir {
    copy_folder(&sample("student"), |text, root| {
        text.replace("/var/lib/quorate-samples", root.to_str().unwrap())
    })
}

fn only_run(log: &str) -> Run {
    let reader = RunLogReader::open(&sample(log)).unwrap();
    let records: Vec<_> = reader.events(0).map(Result::unwrap).collect();
    let [run] = runs::split(&records).try_into().unwrap();
    run
}

fn events(run: &Run) -> impl Iterator<Item = &Event> {
    run.events.iter().map(|record| &record.event)
}

/// The changes as they were listed for the review.
fn planned_changes(run: &Run) -> &[PlannedChange] {
    let mut lists = events(run).filter_map(|event| match event {
        Event::Seen { what: Observation::Changes { remaining, .. } } => Some(remaining),
        _ => None,
    });
    lists.next().unwrap()
}

#[test]
fn each_log_loses_nothing_and_ends_with_the_members() {
    let dir = tempfile::tempdir().unwrap();
    for log in LOGS {
        let path = sample(log);
        let reader = RunLogReader::open(&path).unwrap();
        assert_eq!(reader.notes(), Vec::<String>::new(), "{log}");
        let records: Vec<_> = reader.events(0).map(Result::unwrap).collect();
        assert!(records == parse_log(&text(&path)), "{log}");
        let run = folded(&path);
        assert_eq!(run.ended, Some(RunOutcome::Succeeded), "{log}");
        let replay = says(&dir, &["replay", path.to_str().unwrap(), "--plain"]);
        for table in [table::observed(&run).unwrap(), replay] {
            for member in MEMBERS {
                assert_has_line(&table, &member);
            }
        }
    }
}

#[test]
fn each_log_is_exported_in_every_format() {
    let dir = tempfile::tempdir().unwrap();
    for log in LOGS.map(sample) {
        for format in ["html", "cast", "svg", "md"] {
            let file = dir.path().join(log.file_name().unwrap()).with_extension(format);
            says(&dir, &["export", log.to_str().unwrap(), file.to_str().unwrap()]);
            assert!(text(&file).contains(MEMBERS[0][1]), "{}", file.display());
        }
    }
}

#[test]
fn an_upgrade_keeps_its_versions_its_order_and_its_uploads() {
    let run = only_run(UPGRADE);
    assert!(run.state.installs_release);
    let [backup, upgrades @ .., last] = planned_changes(&run) else { panic!("too few changes") };
    assert_eq!(backup.title, "Save a backup on icc-etcd-1");
    let titles: Vec<_> = upgrades.iter().map(|change| change.title.as_str()).collect();
    assert_eq!(titles, ["Upgrade icc-etcd-1", "Upgrade icc-etcd-3", "Upgrade icc-etcd-2"]);
    for change in upgrades {
        let [version] = &change.differences[..] else { panic!("{change:?}") };
        assert_eq!(
            (&version.subject, &version.cost),
            (&Subject::EtcdVersion, &Some(Cost::Restart))
        );
        assert_eq!(
            [version.old.as_deref(), version.new.as_deref()],
            ["3.4.23", "3.5.36"].map(Some)
        );
    }
    assert_eq!(last.differences[0].subject, Subject::Package);
    assert!(events(&run).any(|event| matches!(event, Event::Progress { upload: Some(upload), .. } if upload.bytes == 23_332_606)));

    let (dir, log) = (tempfile::tempdir().unwrap(), sample(UPGRADE));
    let replay = says(&dir, &["replay", log.to_str().unwrap(), "--plain"]);
    assert_has_line(&replay, &["cannot roll back", "3.4.23"]);
    let report = says(&dir, &["report", log.to_str().unwrap()]);
    assert_has_line(&report, &["Upgrade icc-etcd-2", "3.4.23 → 3.5.36", "done"]);
}

#[test]
fn the_log_of_a_firewall_change_tells_members_from_clients() {
    let run = only_run(FIREWALL);
    let [change] = planned_changes(&run) else { panic!("not one change") };
    let sources = |subject: Subject| {
        let rules = change.differences.iter().filter(|rule| rule.subject == subject);
        rules.map(|rule| rule.new.as_deref().unwrap()).collect::<Vec<_>>()
    };
    assert_eq!(sources(Subject::FirewallMember), MEMBERS.map(|[.., address]| address));
    assert_eq!(sources(Subject::FirewallClient), FIREWALL_CLIENTS);
}

#[test]
fn the_cluster_file_keeps_its_firewall_clients_and_its_release() {
    let file = text(&sample("operator/cluster.toml"));
    let cluster = Cluster::parse(&file, Path::new("/here"), None).unwrap();
    assert_eq!(cluster.warnings(), Vec::<String>::new());
    let clients: Vec<_> =
        cluster.firewall.unwrap().clients.iter().map(ToString::to_string).collect();
    assert_eq!(clients, FIREWALL_CLIENTS);
    assert_eq!(cluster.etcd.version, Some(EtcdVersion::new(3, 5, 36)));
    assert_eq!(cluster.etcd.source, Source::Folder("/var/lib/quorate-samples/releases".into()));
}

#[test]
fn the_lock_names_the_cluster_its_members_and_the_applied_file() {
    let lock = cluster_lock::read(&sample("operator/cluster.toml")).unwrap().unwrap();
    assert_eq!(lock.cluster.to_string(), CLUSTER_ID);
    assert_eq!((lock.index, lock.serial), (Some(20), Some(2)));
    let digest = "2f5b9a1a7893e6cc77f98cb0365aa11973ad38946baec6448ed60cb20cc0affb";
    assert_eq!(lock.digest.as_deref(), Some(digest));
    let members = lock
        .members
        .iter()
        .map(|member| [member.name.clone(), member.id.to_string(), member.peer_urls.join(",")]);
    let expected = MEMBERS
        .map(|[name, id, address]| [name.into(), id.into(), format!("https://{address}:2380")]);
    assert_eq!(members.collect::<Vec<_>>(), expected);
}

#[test]
fn each_connected_application_keeps_its_folders_and_its_expiry() {
    let folder = sample("operator");
    let known: Vec<_> = connections::read(&folder.join("cluster.toml")).unwrap();
    let known: BTreeMap<_, _> = known
        .iter()
        .map(|c| (c.client.label(), (c.folder.clone(), c.install_dir.as_deref(), c.expires_unix)))
        .collect();
    let expected = [
        ("kubernetes", "kubernetes", None, 1_829_863_703),
        ("patroni-billing", "pg", Some("/srv/tls"), 1_829_863_704),
        ("patroni", "patroni", None, 1_829_863_705),
        ("prometheus", "/var/lib/quorate-samples/monitoring", None, 1_806_103_705),
    ];
    let expected = expected.map(|(label, into, install_dir, expires_unix)| {
        (label.to_owned(), (folder.join(into), install_dir, Some(expires_unix)))
    });
    assert_eq!(known, BTreeMap::from(expected));
}

#[test]
fn the_practice_folder_keeps_its_student_and_its_machines() {
    let dir = students_computer();
    let folder = dir.path().join("practice");
    let student = practice::student(&folder).unwrap();
    assert_eq!(student.to_string(), STUDENT);
    let cluster = Cluster::parse(&text(&folder.join("cluster.toml")), &folder, None).unwrap();
    assert!(student.owns(&cluster.token));

    let status = says(&dir, &["practice", "status", "--dir", folder.to_str().unwrap()]);
    for [name, _, address] in MEMBERS {
        assert_has_line(&status, &[name, address]);
    }
    assert!(!status.contains("icc-etcd-4"), "{status}");
}

#[test]
fn the_setup_keeps_its_student_predictions_and_typed_commands() {
    let run = only_run(SETUP).state;
    assert_eq!(run.student.as_deref(), Some(STUDENT));
    let predictions = run.predictions.all().iter().map(|prediction| {
        (prediction.question.step, prediction.predicted.as_deref(), prediction.is_right())
    });
    let expected = [
        (Step::Certificates, Some("no"), Some(true)),
        (Step::Install, Some("yes"), Some(false)),
        (Step::Configure, Some("all"), Some(true)),
        (Step::Start, Some("two"), Some(true)),
        (Step::Verify, Some("yes"), Some(true)),
    ];
    assert_eq!(predictions.collect::<Vec<_>>(), expected);
    let typed = run.typed_commands.iter();
    let typed: Vec<_> =
        typed.map(|(node, task)| (node.as_str(), task.as_ref().map(|task| task.step))).collect();
    assert_eq!(typed, [("icc-etcd-1", Some(Step::Certificates)); 4]);
}

#[test]
fn the_student_continues_with_one_tutorial_done_and_one_begun() {
    let progress = exercises::so_far(runs::newest_first(&sample(TUTORIALS)));
    let [done, begun] = &progress[..] else { panic!("{progress:?}") };
    assert_eq!((done.id.name.as_str(), done.steps_passed), ("own-key", 4));
    assert_eq!(done.end.map(|(ending, _)| ending), Some(Ending::Done(By::User)));
    assert_eq!(done.hints, [(Some(1), Hint::Hint), (Some(2), Hint::Line)]);
    assert_eq!((begun.id.name.as_str(), begun.steps_passed, begun.end), ("certificate", 1, None));
    assert_eq!(begun.hints, [(Some(0), Hint::Line)]);
    for record in &progress {
        assert!(record.id.is_tutorial, "{record:?}");
        assert_eq!(record.nodes, ["icc-etcd-3".parse().unwrap()]);
        let is_its_exercise = |exercise: &Exercise| exercise.name == record.id.name;
        assert!(
            Course::built_in().exercises.iter().any(is_its_exercise),
            "not offered: {record:?}"
        );
    }
}

#[test]
fn the_report_verifies_and_an_edited_one_does_not() {
    let dir = students_computer();
    let verdict = says(&dir, &["report", "--verify", "report.md"]);
    assert_has_line(&verdict, &["✓", "IDs", "zo-o-neil-92e4c41e"]);
    assert_has_line(&verdict, &["✓", STUDENT]);
    assert_has_line(&verdict, &["✓", "checksums"]);

    let report = text(&sample("student/report.md"));
    for (old, new) in [(STUDENT, "Ada Lovelace"), ("✗ wrong", "✓ right"), ("not finished", "done")]
    {
        fs::write(dir.path().join("edited.md"), report.replace(old, new)).unwrap();
        let output = quorate(&dir, &["report", "--verify", "edited.md"]);
        assert_eq!(output.status.code(), Some(1), "{old}: {output:?}");
    }
}

#[test]
fn a_new_report_from_the_old_logs_has_the_facts_of_the_stored_one() {
    let dir = students_computer();
    says(&dir, &["report", "last", "-o", "new.md"]);
    says(&dir, &["report", "--verify", "new.md"]);
    for (name, step) in [("report.md", "by hand, done, 4.7 s"), ("new.md", "by you, done, 4.7 s")] {
        let report = text(&dir.path().join(name));
        for row in [
            &["student", STUDENT][..],
            &["1 step, in 4.7 s", "4 right, 1 wrong"],
            &["icc-etcd-1", step],
            &["Will etcd be running once it is installed?", "systemd calls it inactive", "wrong"],
            &["icc-etcd-1", "Copy ca.pem", "typed with F3"],
            &["Store and watch a key", "1 hint, 1 command", "by hand, after 11.8 s"],
            &["Be refused without a certificate", "1 command", "not finished"],
            &["cluster", CLUSTER_ID],
        ] {
            assert_has_line(&report, row);
        }
    }
}

#[test]
fn what_an_older_report_does_not_state_is_unknown_in_the_table() {
    let dir = students_computer();
    let reports = [sample("student/report.md"), sample("../0.3-dev/report.md")];
    let [newer, oldest] = reports.each_ref().map(|path| path.to_str().unwrap());
    let table = says(&dir, &["report", "--verify", newer, oldest]);
    let words = table.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains(&format!("· {STUDENT} ? ? ? ? ? 7 ")), "{table}");
    assert_has_line(&table, &["done by hand: 1 step, in 4.7 s; predictions: 4 right, 1 wrong"]);
    assert_has_line(&table, &["not checked: whose cluster this is, and who did what"]);
    let json = says(&dir, &["report", "--verify", newer, oldest, "--json"]);
    assert_eq!(json.matches(r#""totals":null"#).count(), 2, "{json}");
    assert_eq!(json.matches(r#""missing":null"#).count(), 2, "{json}");
    let csv = says(&dir, &["report", "--verify", newer, "--csv"]);
    assert_has_line(&csv, &[&format!("{STUDENT},yes,,,,,,,,,,,,,,,7,")]);

    says(&dir, &["report", "last", "-o", "new.md"]);
    let totals = "steps=1 procedures=0 help=7 mistakes=unknown right=4 predicted=5 asked=5 \
                  exercises=1 begun=2";
    assert_has_line(&text(&dir.path().join("new.md")), &[totals]);
    assert_has_line(&text(&dir.path().join("new.md")), &["| 7 times |"]);
}
