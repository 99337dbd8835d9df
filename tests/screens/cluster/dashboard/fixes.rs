//! The page shows the findings of `check`, and carries out their fixes.

use std::sync::Arc;

use crossterm::event::KeyCode;
use quorate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, FixKind, Key, found, values},
        steps::Operation,
    },
    ui::screen::{
        Effect, Exit, Job, JobError, JobResult, RunMode,
        cluster::{
            ClusterJob, ClusterResult, fixes,
            jobs::{Artifact, CertificateFiles},
            live::repair_options::RepairOptions,
            pages::cluster::ClusterAction,
        },
    },
};

use super::{
    assert_shows, open,
    scene::{SHORT, Scene},
    starts_check,
};
use crate::{enter, key, run::operations::emit};

fn node(number: usize) -> MemberName {
    format!("{SHORT}{number}").parse().expect("a name")
}

/// Real machines, on which a fault appears while the page is open.
fn with_fault(signs: &str, diagnoses: impl IntoIterator<Item = Diagnosis>) -> Scene {
    let mut scene = Scene::new(signs.len(), SHORT);
    scene.model.mode = RunMode::Live;
    assert!(starts_check(&scene.poll(signs)));

    let findings = diagnoses.into_iter().map(|found| found.for_cluster("pg").finding()).collect();
    scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(RepairOptions {
        findings,
        ..RepairOptions::default()
    })));
    scene
}

#[test]
fn a_reinstalled_machine_is_replaced_but_not_behind_a_changed_jump_host() {
    let reason = || values!(reason = "its host key has changed");
    let mut scene = with_fault("++x", [found(Key::HOST_KEY_CHANGED, Some(&node(3)), reason())]);
    assert_shows(&scene.model, &["its host key has changed", "▸ Replace icc-etcd-3"], &["Repair"]);
    assert!(matches!(enter(&mut scene.model)[..], [Effect::Exit(Exit::Requested)]));
    assert_eq!(scene.model.inputs.request.command("pg"), "quorate replace icc-etcd-3 pg");

    let scene =
        with_fault("++x", [found(Key::HOST_KEY_CHANGED_JUMP_HOST, Some(&node(3)), reason())]);
    assert_eq!(fixes::offers(&scene.model, &scene.model.live), []);
}

#[test]
fn a_fix_that_needs_a_decision_is_never_selected_and_repeats_no_finished_operation() {
    let id = "cdf818194e3a8c32";
    for (diagnosis, kind) in [
        (found(Key::OLDER_FILE, None, values!()), FixKind::AcceptOlderFile),
        (found(Key::UNKNOWN_CLUSTER, None, values!(cluster = id, members = "a")), FixKind::Adopt),
        (found(Key::NODE_NOT_REACHED, None, values!(subject = node(3))), FixKind::Replace),
        (found(Key::UNKNOWN_REVISION, None, values!(subject = node(3))), FixKind::MoveAside),
        (found(Key::MEMBER_NOT_ANSWERING_UNLISTED, None, values!(member = id)), FixKind::Remove),
    ] {
        let remedy = diagnosis.clone().for_cluster("pg").finding().remedy;
        let mut model = with_fault("++x", [diagnosis]).model;
        assert!(!matches!(
            model.pages.cluster.dashboard.selected(&model, &model.live),
            Some(ClusterAction::Fix(_))
        ));

        model.inputs_mut().request = Arc::new(Operation::Recover.into());
        open(&mut model, ClusterAction::Fix(kind));
        let command = model.inputs.request.command("pg");
        assert!(remedy.contains(&command) && command != "quorate up pg", "{command}: {remedy}");
    }
}

#[test]
fn a_command_for_the_node_stays_above_its_shell() {
    let mut scene = with_fault("++t", [found(Key::PROCESS_SUSPENDED, Some(&node(3)), values!())]);
    assert_shows(&scene.model, &["is suspended", "CONT etcd", "Shell"], &["Repair", "Press r"]);
    key(&mut scene.model, KeyCode::Char('s'));
    assert_shows(
        &scene.model,
        &["root@icc-etcd-3", "systemctl thaw etcd; systemctl kill --signal CONT etcd"],
        &[],
    );

    assert!(!starts_check(&scene.poll("++t")));
    key(&mut scene.model, KeyCode::F(2));
    key(&mut scene.model, KeyCode::Esc);
    assert!(starts_check(&scene.poll("++t")), "the remedy may have a second step");
}

#[test]
fn a_long_headline_and_seven_members_leave_room_for_the_whole_remedy() {
    let reason = values!(reason = "a long fingerprint ".repeat(30));
    let scene = with_fault("++++++x", [found(Key::HOST_KEY_CHANGED, Some(&node(7)), reason)]);
    assert_shows(&scene.model, &["icc-etcd-7 cannot be used", "Find out why", " pg "], &[]);
}

#[test]
fn a_cluster_that_nobody_reaches_is_checked_too_and_a_failed_check_says_why() {
    let mut scene = with_fault("ttt", []);
    scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(RepairOptions::failed(
        "ca.pem is missing",
    ))));
    assert_shows(&scene.model, &["could not run: ca.pem is missing."], &["no cause"]);
}

#[test]
fn a_new_ca_is_saved_only_after_a_question_and_then_checked() {
    let mut scene = Scene::new(3, SHORT);
    emit(&mut scene.model, found(Key::CA_EXPIRES, None, values!(day = "1 May")));
    scene.poll("+++");
    assert_shows(&scene.model, &["Ask the CA team"], &["▸ Create a new CA"]);

    scene.model.capabilities.renew = true;
    scene.poll("+++");
    assert!(enter(&mut scene.model).is_empty());
    assert_shows(&scene.model, &["Create a new CA?", "▸ Cancel"], &[]);
    key(&mut scene.model, KeyCode::Down);
    let artifact = Artifact::Files(CertificateFiles::NewCa);
    let effects = enter(&mut scene.model);
    assert!(
        matches!(&effects[..], [Effect::Job(Job::Cluster(ClusterJob::SaveArtifact(saved)))] if *saved == artifact)
    );

    let saved = |result| {
        JobResult::Cluster(ClusterResult::ArtifactSaved { artifact: artifact.clone(), result })
    };
    assert!(matches!(scene.finish(saved(Ok(String::new())))[..], [Effect::Exit(Exit::Check)]));
    assert!(scene.finish(saved(Err(JobError::new("the disk is full")))).is_empty());
    assert_shows(&scene.model, &["The disk is full."], &[]);
}
