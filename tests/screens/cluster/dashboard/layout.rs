//! Which panels the page has, for each size of the cluster and of the window.

use crossterm::event::KeyCode;
use quorate::{
    logic::steps::backup::status::{BackupEntry, BackupStatus},
    ui::{
        export::svg,
        screen::{
            JobResult,
            cluster::{ClusterResult, live::backups::BackupReport, pages::cluster::ClusterAction},
        },
    },
};

use super::{
    open,
    scene::{SHORT, Scene},
};
use crate::{
    draw,
    frame::legibility::{frame, text},
    key, save_pictures,
    shared::{calm_frames::flaws, snapshots::assert_snapshot},
    snapshot,
};

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 40), (200, 50)];

/// A healthy cluster with a backup, after five polls.
fn watched(members: usize) -> Scene {
    let mut scene = Scene::new(members, SHORT);
    for _ in 0..5 {
        scene.poll(&"+".repeat(members));
    }

    let node = &scene.model.run.nodes[0].plan.name;
    let backups = vec![BackupEntry::parse(node, "10800 5 /new.db").expect("a backup")];
    let status = BackupStatus { backups, ..BackupStatus::default() };
    scene.finish(JobResult::Cluster(ClusterResult::Backup(Box::new(BackupReport::Listed {
        status,
        now_unix: 43_200,
    }))));
    scene
}

#[test]
fn the_page_at_its_designed_size() {
    let screen = draw(&watched(5).model, 120, 36);
    if let Some(dir) = std::env::var_os("QUORATE_PICTURES") {
        let file = std::path::Path::new(&dir).join("cluster-120x36.svg");
        std::fs::write(file, svg::still(screen.backend().buffer(), "cluster")).expect("a folder");
    }
    assert_snapshot!("cluster-120x36", screen.backend());
}

#[test]
fn a_healthy_cluster_of_any_size_is_whole_and_calm_in_every_window() {
    for members in [1, 3, 5, 7] {
        let mut scene = watched(members);
        save_pictures(&format!("cluster-of-{members}"), &scene.model);
        for size in SIZES {
            let screen = text(&frame(&mut scene.model, size));
            let mut expected = vec!["checked just now", "today at 03:00", "╭ Cluster", "   More"];
            if size != (80, 24) {
                expected.extend([
                    "RESPONSE",
                    "✓ a value",
                    "elected leader, in term 2",
                    "writes work",
                ]);
            }

            assert!(expected.iter().all(|text| screen.contains(text)), "{expected:?}\n{screen}");
            assert_eq!(screen.matches("● started").count(), members, "{screen}");
            assert!(!screen.contains(['!', '✗', '…']) && flaws(&screen).is_empty(), "{screen}");
        }
    }
}

#[test]
fn a_problem_gets_the_whole_width_before_the_picture_gets_any_room() {
    for signs in ["x", "++x", "+t+x+", "+xt+w++"] {
        let mut scene = watched(signs.len());
        scene.poll(signs);
        for size in SIZES {
            let screen = text(&frame(&mut scene.model, size));
            let edge = screen.lines().find(|row| row.contains("╭ Problem")).expect("the panel");
            assert_eq!(edge.matches('╭').count(), 1, "{screen}");
            assert!(screen.contains("the data is still there"), "{screen}");
            assert!(!screen.contains("w: more") || !screen.contains("╭ Details"), "{screen}");
        }
    }
}

#[test]
fn what_happened_tells_a_fault_and_its_end() {
    let mut scene = watched(3);
    scene.poll("x++");
    scene.poll("+++");

    let screen = text(&frame(&mut scene.model, (120, 40)));
    let mut rest = screen.as_str();
    for event in [
        "all three members started",
        "writes work",
        "icc-etcd-1 is down",
        "icc-etcd-2 was elected leader",
        "icc-etcd-1 is up",
        "all members are up",
    ] {
        assert!(rest.contains(event), "{event}\n{screen}");
        (_, rest) = rest.split_once(event).expect("the event");
    }
}

#[test]
fn vital_signs_has_what_the_page_leaves_out() {
    let mut scene = watched(5);
    open(&mut scene.model, ClusterAction::Vitals);
    snapshot("dashboard-vital-signs", scene.model);
}

#[test]
fn a_dialog_leaves_the_frames_beside_it() {
    let edges = |scene: &Scene| -> Vec<String> {
        let screen = draw(&scene.model, 120, 40);
        let cells = (4..36).flat_map(|y| [(1, y), (118, y)]);
        cells.map(|at: (u16, u16)| screen.backend().buffer()[at].symbol().to_owned()).collect()
    };
    for letter in ['m', '?'] {
        let mut scene = watched(5);
        let before = edges(&scene);
        assert!(before.iter().all(|symbol| symbol != " "), "{before:?}");

        key(&mut scene.model, KeyCode::Char(letter));
        assert_eq!(edges(&scene), before);
    }
}

#[test]
fn a_small_window_shows_what_happened_or_at_least_the_key_for_the_journal() {
    for members in [1, 3, 5, 7] {
        let screen = text(&frame(&mut watched(members).model, (80, 24)));
        assert!(screen.contains("l shows etcd's own log"), "{screen}");
        assert_eq!(screen.contains("│ writes work"), members <= 3, "{screen}");
    }

    let mut scene = watched(3);
    scene.poll("++x");
    super::assert_shows(&scene.model, &["╭ What happened", "the cluster is degraded"], &[]);
}

#[test]
fn followers_have_their_role_at_every_width() {
    let mut scene = watched(3);
    for width in 60..=90 {
        let screen = text(&frame(&mut scene.model, (width, 24)));
        assert_eq!(screen.matches("follower").count(), 2, "{screen}");
    }
}
