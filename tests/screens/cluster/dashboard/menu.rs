//! The menu suits its user, and the selection follows its entry when the menu changes.

use crossterm::event::KeyCode;
use quorate::{
    cluster::application::Application,
    logic::record::{Intent, RunOutcome},
    ui::screen::{
        Effect, Exit, JobResult, Msg, PageId, RunMode,
        cluster::{
            ClusterResult,
            live::repair_options::RepairOptions,
            pages::cluster::{ClusterAction, choices},
        },
        lab::menu::MenuEntry,
        update,
    },
};

use super::{
    CAN_REPAIR, assert_shows,
    scene::{SHORT, Scene},
};

/// Real machines, with *Connect Patroni* as the first entry.
fn for_patroni() -> Scene {
    let mut scene = Scene::new(3, SHORT);
    scene.model.mode = RunMode::default();
    scene.model.inputs_mut().used_for = Some(Application::Patroni);
    scene.model.pages.cluster.dashboard.focus.reset();
    assert_shows(&scene.model, &["▸ Connect Patroni"], &[]);
    scene
}

fn press(scene: &mut Scene, key: KeyCode) -> Vec<Effect> {
    update(&mut scene.model, Msg::Key(key.into()))
}

#[test]
fn enter_starts_nothing_once_its_entry_is_gone() {
    let mut scene = for_patroni();
    scene.poll("++t");
    scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(RepairOptions::default())));
    scene.poll("++t");
    assert_shows(&scene.model, &["The menu has changed.", "Shell"], &["▸ Shell", "Connect"]);
    assert!(press(&mut scene, KeyCode::Enter).is_empty());
    assert_eq!(scene.model.page, PageId::Cluster);
    assert_shows(&scene.model, &["▸ Shell"], &[]);
}

#[test]
fn an_entry_that_comes_back_is_selected_again() {
    let mut scene = for_patroni();
    scene.poll("++t");
    scene.poll("+++");
    assert_shows(&scene.model, &["▸ Connect Patroni"], &[]);
}

#[test]
fn an_entry_that_stays_keeps_the_selection() {
    let mut scene = for_patroni();
    press(&mut scene, KeyCode::Right);
    for signs in ["+++", "++x", "++x", "+++"] {
        scene.poll(signs);
        scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(CAN_REPAIR)));
        assert_shows(&scene.model, &["▸ Make changes"], &[]);
    }
}

#[test]
fn repair_is_selected_only_after_the_menu_has_shown_no_selection() {
    let mut scene = for_patroni();
    scene.poll("++x");
    assert_eq!(scene.model.pages.cluster.dashboard.selected(&scene.model, &scene.model.live), None);
    scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(CAN_REPAIR)));
    assert!(matches!(press(&mut scene, KeyCode::Enter)[..], [Effect::Exit(Exit::Repair)]));
    scene.poll("+++");
    assert!(press(&mut scene, KeyCode::Enter).is_empty());
    assert_eq!(scene.model.page, PageId::Cluster);
}

#[test]
fn a_failed_check_shows_no_menu_that_its_first_poll_would_replace() {
    let mut scene = for_patroni();
    let status = scene.status("++x");
    let run = &mut scene.model.run;
    run.started.as_mut().expect("a run").intent = Intent::Check;
    run.ended = Some(RunOutcome::Incomplete);
    run.was_running = true;
    run.apply_poll_during_run(0, &status);

    assert_shows(&scene.model, &["Asking the members"], &["Try again", "Leave"]);
    for key in [KeyCode::Down, KeyCode::Enter] {
        assert!(press(&mut scene, key).is_empty());
    }

    scene.finish(JobResult::Refreshed(Box::new(status)));
    assert_shows(&scene.model, &["Shell"], &["Asking the members"]);
}

/// A guided change polls while it waits, and its menu has no *Connect* yet.
#[test]
fn a_poll_during_a_run_selects_nothing() {
    let mut scene = for_patroni();
    let ended = scene.model.run.ended.take();
    scene.model.page = PageId::Guided;
    assert!(
        scene.model.running()
            && !choices(&scene.model, &scene.model.live).contains(&ClusterAction::Connect)
    );
    for signs in ["++x", "+++"] {
        scene.finish(JobResult::Refreshed(Box::new(scene.status(signs))));
    }
    (scene.model.run.ended, scene.model.page) = (ended, PageId::Cluster);
    assert_shows(&scene.model, &["▸ Connect Patroni"], &[]);
}

/// The entries in the menu's row, in a window with room for many more.
fn entries(scene: &Scene) -> Vec<String> {
    let screen = crate::draw(&scene.model, 200, 50).backend().to_string();
    let row = screen.lines().nth_back(2).expect("the menu").replace(['"', '▸', '←'], " ");
    row.split("  ").map(str::trim).filter(|entry| !entry.is_empty()).map(str::to_owned).collect()
}

#[test]
fn each_user_gets_six_entries_and_reaches_the_others_under_more() {
    let student = ["Drill", "Exercises", "Make changes", "Connect", "Report", "More"];
    let operator =
        ["Connect Patroni", "Make changes", "Backups", "Check again", "Vital signs", "More"];
    for (mut scene, first_row) in [(Scene::new(3, SHORT), student), (for_patroni(), operator)] {
        scene.model.capabilities.backups = true;
        assert_eq!(entries(&scene), first_row);

        let all = choices(&scene.model, &scene.model.live);
        assert!(
            all.contains(&ClusterAction::from(MenuEntry::Drill))
                && all.contains(&ClusterAction::Replay)
        );
        for action in all {
            if crate::ui_text(&scene.model).contains("▸ More") {
                assert!(press(&mut scene, KeyCode::Enter).is_empty());
            }
            assert_shows(
                &scene.model,
                &[&format!("▸ {}", action.title(&scene.model, &scene.model.live))],
                &[],
            );
            assert!(entries(&scene).len() <= 6);
            press(&mut scene, KeyCode::Right);
        }
        assert!(press(&mut scene, KeyCode::Esc).is_empty());
        assert_eq!(entries(&scene), first_row);
    }
}

#[test]
fn a_free_place_in_an_operators_menu_is_not_given_to_the_report() {
    assert_eq!(entries(&for_patroni())[3..], ["Vital signs", "More"]);
}

#[test]
fn keys_without_a_hint_still_work() {
    for (letter, hint, opened) in [
        ('l', "l log", "etcd's journal"),
        ('t', "t table", "etcdctl member list"),
        ('m', "m mark", "Bookmark this moment"),
    ] {
        let mut scene = for_patroni();
        assert!(!crate::draw(&scene.model, 200, 50).backend().to_string().contains(hint));
        press(&mut scene, KeyCode::Char(letter));
        assert_shows(&scene.model, &[opened], &[]);
    }
    let effects = press(&mut for_patroni(), KeyCode::Char('r'));
    assert!(matches!(effects[..], [Effect::Exit(Exit::Check)]));
}

#[test]
fn the_repair_takes_a_selection_that_the_user_has_not_moved() {
    let mut scene = for_patroni();
    scene.model.inputs_mut().used_for = None;
    assert_shows(&scene.model, &["▸ Make changes"], &[]);

    scene.poll("++x");
    scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(CAN_REPAIR)));
    assert_eq!(entries(&scene)[0], "Repair");
    assert_shows(&scene.model, &["▸ Repair"], &[]);
}

#[test]
fn a_degraded_lab_keeps_the_report_and_the_replay_under_more() {
    let mut scene = Scene::new(3, SHORT);
    scene.poll("++x");
    assert_shows(&scene.model, &["More"], &["Report", "Replay"]);

    crate::select_entry(&mut scene.model, "Report");
    crate::select_entry(&mut scene.model, "Replay");
    assert!(matches!(press(&mut scene, KeyCode::Enter)[..], [Effect::OpenReplay(_)]));
}
