//! What commit ca5c682, between 0.2 and 0.3, stored, opened by today's program.
//!
//! That program set up a cluster of three on practice machines, and then wrote these samples:
//!
//! | sample | what happened |
//! |---|---|
//! | `scheduled/` | `[backup]` was added to the cluster file, and `plan --live --save` ran |
//! | `restore.ndjson` | `quorate restore --plain` |
//! | `cluster-page.ndjson` | icc-etcd-3 went down and came back; a rolling restart; icc-etcd-2 was stopped, and repaired |
//! | `exercise.ndjson` | three faults: one repaired by quorate, one by hand after a hint, one by a restore |
//! | `report.md` | `quorate report exercise.ndjson`; `tests/export/verify.rs` verifies it |
//! | `imported/` | `quorate import`, without keys |
//! | `status-*.json` | `quorate status --json`; `tests/machines/health/status.rs` compares today's output with them |
//!
//! Commit fb63a35 added `connected/`, with `quorate connect`.

use std::{
    convert::Infallible,
    fs,
    path::{Path, PathBuf},
};

use quorate::{
    cluster::Cluster,
    logic::{record::RunOutcome, run_view::table},
    runtime::history::{cluster_lock, connections, run_log_reader::parse_log},
    ui::export::frames::{Frame, RenderOptions, render_frames, render_still},
};
use ratatui::buffer::Cell;

use super::{assert_has_line, folded, says, text};

/// Each log, and the members' IDs at its end.
const LOGS: [(&str, [&str; 3]); 3] = [
    ("restore.ndjson", RESTORED_IDS),
    ("cluster-page.ndjson", RESTORED_IDS),
    ("exercise.ndjson", LAST_IDS),
];
const RESTORED_IDS: [&str; 3] = ["e4db00dc37369966", "4425820914771137", "6b154feadbe56d7a"];
const LAST_IDS: [&str; 3] = ["7e76f748f471f559", "8343fe242c58d746", "336355a2f77ed1e5"];
const NAMES: [&str; 3] = ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3"];

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.3-dev").join(name)
}

/// Runs `quorate COMMAND SAMPLE OPTION…` in an empty folder, and returns its output.
fn run_on_sample(command: &str, name: &str, options: &[&str]) -> String {
    let (dir, path) = (tempfile::tempdir().unwrap(), sample(name));
    says(&dir, &[&[command, path.to_str().unwrap()], options].concat())
}

/// Asserts that the replay has a frame for each moment, in this order. A moment is the texts that
/// are on the screen together.
#[track_caller]
fn assert_replay_shows(log: &str, moments: &[&[&str]]) {
    let events = parse_log(&text(&sample(log)));
    let mut remaining = moments.iter().peekable();
    let on_frame = |frame: &Frame<'_>| {
        // Unlike a replay, an exported frame has no menu.
        let still = render_still(&events, frame.run_ms, &RenderOptions::default());
        let screen: String = still.content.iter().map(Cell::symbol).collect();
        remaining.next_if(|texts| texts.iter().all(|text| screen.contains(text)));
        Ok::<_, Infallible>(())
    };
    let Ok(()) = render_frames(&events, &[], &RenderOptions::default(), on_frame);
    assert_eq!(remaining.next(), None, "no frame of {log} shows this");
}

#[test]
fn each_log_loses_nothing_and_ends_with_the_members_of_its_time() {
    for (log, ids) in LOGS {
        let run = folded(&sample(log));
        assert_eq!((run.ended, run.is_confirmed()), (Some(RunOutcome::Succeeded), true), "{log}");
        let tables = [table::observed(&run).unwrap(), run_on_sample("replay", log, &["--plain"])];
        for table in tables {
            for (name, id) in NAMES.into_iter().zip(ids) {
                assert_has_line(&table, &[name, id]);
            }
        }
    }
}

#[test]
fn each_log_is_exported_in_every_format() {
    let dir = tempfile::tempdir().unwrap();
    for (log, ids) in LOGS {
        for format in ["html", "cast", "svg", "md"] {
            let file = dir.path().join(log).with_extension(format);
            run_on_sample("export", log, &[file.to_str().unwrap()]);
            assert!(text(&file).contains(ids[0]), "{}", file.display());
        }
    }
}

#[test]
fn a_restore_replays_as_a_restore() {
    assert_replay_shows("restore.ndjson", &[&["Restore the snapshot"], &["HEALTHY"]]);
    let lines = run_on_sample("replay", "restore.ndjson", &["--plain"]);
    assert_has_line(&lines, &["every write after revision", "is lost"]);
    let report = run_on_sample("report", "restore.ndjson", &[]);
    assert_has_line(&report, &["Restore the snapshot", "Finish the restore", "done"]);
}

#[test]
fn a_visit_to_the_cluster_page_replays_its_outages_and_changes() {
    assert_replay_shows(
        "cluster-page.ndjson",
        &[
            &["HEALTHY"],
            &["DEGRADED", "icc-etcd-3 is down", "etcd is stopped"],
            &["HEALTHY"],
            &["Restart icc-etcd-2", "Restart icc-etcd-3", "Restart icc-etcd-1"],
            &["HEALTHY"],
            &["DEGRADED", "icc-etcd-2 is down", "Repair"],
            &["HEALTHY"],
        ],
    );
}

#[test]
fn an_exercise_replays_its_faults_and_is_reported_with_who_repaired_them() {
    assert_replay_shows(
        "exercise.ndjson",
        &[
            &["DEGRADED", "icc-etcd-2 is down"],
            &["Add icc-etcd-2 as a learner"],
            &["HEALTHY"],
            &["DEGRADED", "icc-etcd-2 cannot serve clients"],
            &["NO QUORUM"],
            &["Restore the snapshot"],
            &["HEALTHY"],
        ],
    );
    let report = run_on_sample("report", "exercise.ndjson", &[]);
    for fault in [
        ["Lose a member's data", "icc-etcd-2", "none", "by quorate, after 12.8 s"],
        ["Cut a member off from the others", "icc-etcd-2", "a hint", "by hand, after 12.0 s"],
        ["Lose all data", "icc-etcd-1", "none", "by quorate, after 9.6 s"],
    ] {
        assert_has_line(&report, &fault);
    }
}

#[test]
fn the_cluster_file_keeps_its_backup_schedule_and_the_ids_of_its_saved_plan() {
    let file = text(&sample("scheduled/cluster.toml"));
    let cluster = Cluster::parse(&file, Path::new("/here"), None).unwrap();
    assert_eq!(cluster.warnings(), Vec::<String>::new());
    let backup = cluster.backup.policy.clone().unwrap();
    assert_eq!((backup.schedule.as_str(), backup.keep), ("03:30", 14));
    assert_eq!(backup.dir, "/var/backups/etcd");
    assert_eq!(
        backup.after.as_ref().map(quorate::cluster::backup::AfterCommand::reveal),
        Some(r#"cp "$1" /srv/"#)
    );

    let plan = run_on_sample("plan", "scheduled/cluster.toml", &[]);
    let saved = text(&sample("scheduled/plan-7e89-106e.txt"));
    let rows: Vec<_> = saved.lines().filter(|line| line.contains("| started |")).collect();
    assert_eq!(rows.len(), NAMES.len());
    for row in rows {
        assert_has_line(&plan, &[row]);
    }
}

#[test]
fn an_imported_folder_names_its_cluster_members_and_certificates() {
    let (folder, cluster_file) = (sample("imported"), sample("imported/cluster.toml"));
    let cluster = Cluster::parse(&text(&cluster_file), &folder, None).unwrap();
    assert_eq!(cluster.warnings(), Vec::<String>::new());
    let names: Vec<_> = cluster.members.iter().map(|member| member.name.as_str()).collect();
    assert_eq!(names, NAMES);
    for certificate in [&cluster.tls.ca, &cluster.tls.cert] {
        assert!(fs::exists(certificate).unwrap(), "{}", certificate.display());
    }

    let lock = cluster_lock::read(&cluster_file).unwrap().unwrap();
    assert_eq!(lock.cluster.to_string(), "c0577701d746f782");
    let ids: Vec<_> = lock.members.iter().map(|member| member.id.to_string()).collect();
    assert_eq!(ids, LAST_IDS);
}

#[test]
fn the_connected_applications_are_still_known() {
    let folder = sample("connected");
    let known = connections::read(&folder.join("cluster.toml")).unwrap();
    let [patroni] = &known[..] else { panic!("{known:?}") };
    assert_eq!(
        (&*patroni.client.label(), &patroni.folder),
        ("patroni-billing", &folder.join("pg"))
    );
    assert_eq!(patroni.install_dir.as_deref(), Some("/srv/tls"));
    assert!(patroni.expires_unix > Some(1_800_000_000));
}
