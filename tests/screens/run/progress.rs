//! A change to an existing cluster shows its plan and the real quorum: live, replayed and exported.

use quorate::{
    logic::record::{Event, Record, TaskOutcome},
    ui::{
        export::{
            frames::{RenderOptions, render_still},
            transcript,
        },
        screen::{Model, Overlay, PageId},
    },
};

use crate::{
    HEALTHY, model_at, parse_once, records, replay::playback::replayed, snapshot, ui_text, words,
};

/// icc-etcd-3 has lost its data, and a setting has changed: remove, add, promote, two restarts.
pub(crate) const REPAIR: &str = include_str!("../../fixtures/screens/repair.ndjson");
/// Written before the engine reported its progress.
const OLD_REPAIR: &str = include_str!("../../fixtures/screens/first-repair.ndjson");

/// When `task` began on `node`.
pub(crate) fn start_of(log: &str, node: &str, task: &str) -> u64 {
    let is_start = |record: &Record| {
        matches!(&record.event, Event::TaskStarted { node: n, task: t }
            if n.as_str() == node && t.to_string().starts_with(task))
    };
    records(log).find(is_start).expect("a task").ms
}

/// The live screen, the replay and the export, `ms` into the run.
fn screens(log: &'static str, ms: u64) -> [String; 3] {
    let still = render_still(&parse_once(log), ms, &RenderOptions::default());
    let exported = still.content.iter().map(ratatui::buffer::Cell::symbol).collect();
    [ui_text(&model_at(log, ms)), ui_text(&replayed(log, ms)), exported].map(|text| words(&text))
}

#[test]
fn each_change_shows_its_number_its_node_and_the_voters_that_are_up() {
    for (node, task, step, [count, member]) in [
        ("icc-etcd-1", "members.remove", "▸ 1 Remove icc-etcd-3's old entry", ["2 of 3 up", "✗ 3"]),
        ("icc-etcd-3", "start.started", "▸ 2 Add icc-etcd-3 as a learner", ["2 of 2 up", "● 1"]),
        ("icc-etcd-1", "members.promote", "▸ 3 Promote icc-etcd-3", ["2 of 2 up", "● 1"]),
        ("icc-etcd-1", "configure.rehearse", "▸ 4 Restart icc-etcd-1", ["3 of 3 up", "● 3"]),
        ("icc-etcd-2", "start.started", "▸ 5 Restart icc-etcd-2 restarting", ["2 of 3 up", "◌ 2"]),
    ] {
        for screen in screens(REPAIR, start_of(REPAIR, node, task)) {
            let node = if task.starts_with("members.") { "icc-etcd-3" } else { node };
            for text in [step, count, member, &format!("╭ {node} ─"), "▸ Changes", "· 6 Verify"]
            {
                assert!(screen.contains(text), "{text}\n{screen}");
            }
        }
    }
    let restart = model_at(REPAIR, start_of(REPAIR, "icc-etcd-1", "start.started"));
    assert!(!ui_text(&restart).contains("promoted in cluster"), "the output of an earlier step");
    snapshot("run-change", restart);
}

#[test]
fn a_serving_cluster_is_never_shown_without_its_quorum() {
    for log in [REPAIR, OLD_REPAIR] {
        let events = parse_once(log);
        let went = events.iter().position(|record| record.event == Event::Confirmed).expect("go");
        let mut times: Vec<_> = events[went..].iter().map(|record| record.ms).collect();
        times.dedup_by_key(|ms| *ms / 500);
        let models = times.into_iter().map(|ms| replayed(log, ms));
        let running: Vec<_> = models.filter(|model| model.page == PageId::Run).collect();
        assert!(running.len() > 10);
        for model in running {
            let screen = ui_text(&model);
            assert!(model.run.changes.has_quorum() && screen.contains("up, 2 needed"), "{screen}");
        }
    }
}

#[test]
fn nothing_is_claimed_before_the_plan_is_ready() {
    let unplanned = REPAIR.lines().take_while(|line| !line.contains("\"kind\":\"voters\""));
    let screen = ui_text(&model_at(&unplanned.collect::<Vec<_>>().join("\n"), u64::MAX));
    for text in ["▸ Preflight", " CHECKING ", "Checking every machine."] {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
    assert!(!screen.contains("of 3 up"), "{screen}");
}

#[test]
fn the_replay_of_a_repair_reviews_its_changes() {
    let screen = ui_text(&replayed(crate::ROLLED_BACK, 2000));
    assert!(screen.contains("1. Restart icc-etcd-2") && !screen.contains("Run all"), "{screen}");
}

#[test]
fn a_long_plan_keeps_its_current_step_and_the_quorum_in_the_smallest_window() {
    let model = model_at(REPAIR, start_of(REPAIR, "icc-etcd-2", "start.started"));
    let screen = words(&crate::draw(&model, 60, 16).backend().to_string());
    assert!(screen.contains("▸ 5 Restart icc-etcd-2") && screen.contains("2 of 3 up"), "{screen}");
}

#[test]
fn files_that_were_not_copied_are_not_counted() {
    let unchanged =
        HEALTHY.replace("\"changed\"", "\"unchanged\"").replace("\"done\"", "\"unchanged\"");
    let screen = ui_text(&model_at(&unchanged, 3000));
    assert!(screen.contains("✓ unchanged") && !screen.contains(" files"), "{screen}");
    let one_copied = HEALTHY.replacen("\"changed\"", "\"unchanged\"", 8);
    assert!(ui_text(&model_at(&one_copied, 3000)).contains("✓ 1 file "));
}

#[test]
fn the_transcript_has_the_plan_and_the_members_step() {
    let text = transcript::markdown(&parse_once(REPAIR), &[]);
    let row = "| 1 | Remove icc-etcd-3's old entry | 0:00 | 2 of 3 up, 2 needed | done in ";
    assert!(text.contains(row), "{text}");
    for text in [text, transcript::markdown(&parse_once(OLD_REPAIR), &[])] {
        for part in [" Members\n", "member remove", "member add", "| 2 | Add icc-etcd-3"] {
            assert!(text.contains(part), "{part}\n{text}");
        }
    }
}

#[test]
fn an_upload_shows_its_bytes() {
    let upload = r#""doing":"unpacks etcd-server","upload":{"sent":12000000,"bytes":25000000}}"#;
    let log = HEALTHY.replace(r#""doing":"unpacks etcd-server"}"#, upload);
    assert!(
        ui_text(&model_at(&log, 3000)).contains("12 MB of 25 MB"),
        "{}",
        ui_text(&model_at(&log, 3000))
    );
}

fn lesson(log: &str) -> String {
    let mut model = model_at(log, 3000);
    model.overlay = Some(Overlay::Why);
    crate::draw(&model, 200, 150).backend().to_string()
}

#[test]
fn the_install_lesson_follows_the_method() {
    let release = HEALTHY.replacen(r#""operation""#, r#""installs_release":true,"operation""#, 1);

    let (package, release) = (lesson(HEALTHY), lesson(&release));
    assert!(package.contains("systemctl mask etcd") && !package.contains("sha256sum"), "{package}");
    assert!(release.contains("sha256sum") && !release.contains("same package"), "{release}");
}

#[test]
fn an_operator_reads_nothing_about_the_lab() {
    let production = HEALTHY.replace("\"practice\":true", "\"practice\":false");
    assert!(lesson(HEALTHY).contains("original lab"));
    assert!(!lesson(&production).contains(" lab"), "{}", lesson(&production));
}

#[test]
fn an_internal_task_is_on_the_panels_of_a_setup_only_if_it_fails() {
    const TITLE: &str = "Keep etcd from starting without its data";
    const SETUP: &str = include_str!("../../fixtures/screens/three-members.ndjson");
    let screen = |model: &Model| words(&crate::draw(model, 160, 50).backend().to_string());
    let mut model = model_at(SETUP, start_of(SETUP, "ada", "start.joined"));
    let shown = screen(&model);
    assert!(shown.contains("Wait for a quorum"), "{shown}");
    for text in [TITLE, "Note which cluster file", "writing the settings"] {
        assert!(!shown.contains(text), "{text}\n{shown}");
    }

    model.overlay = Some(Overlay::Script);
    assert!(screen(&model).contains(TITLE), "{}", screen(&model));

    model.overlay = None;
    let mut tasks = model.run.nodes[0].tasks.iter_mut();
    let task = tasks.find(|task| task.plan.title == TITLE).expect("the task");
    let failed = TaskOutcome::Failed { error: "it exited with 1".to_owned(), tail: Vec::new() };
    task.outcome = Some((failed, 1));
    assert!(screen(&model).contains(TITLE), "{}", screen(&model));
}
