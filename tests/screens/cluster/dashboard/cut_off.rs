//! This computer has no network while a run checks or changes the cluster.

use quorate::{
    logic::{
        findings::{Key, found, values},
        record::{By, Event, Intent, RunOutcome, StepOutcome},
        script::Step,
        status::Reach,
    },
    ui::screen::{Context, Effect, Exit, JobResult, Model, RunMode},
};

use super::{
    assert_shows,
    scene::{SHORT, Scene},
};
use crate::run::operations::emit;

const CUT_OFF: &str = "No member can be reached from this computer.";

/// A new screen, whose run has reached none of the three nodes.
fn without_logins(intent: Intent) -> Scene {
    let mut scene = Scene::new(3, SHORT);
    let mut started = scene.model.run.started.clone().expect("a run");
    started.intent = intent;
    let mut capabilities = scene.model.capabilities;
    capabilities.folder = true;
    let cx = Context { window: (80, 24), mode: RunMode::Live, capabilities, ..Context::default() };
    scene.model = Model::from(cx);

    emit(&mut scene.model, Event::RunStarted(Box::new(started.clone())));
    for node in started.members.into_iter().map(|member| member.name) {
        let finding = found(Key::NO_WAY_IN, Some(&node), values!(reason = "no answer"));
        emit(&mut scene.model, finding.with_remedy_of(Key::NO_WAY_IN_ALL));
        let (step, outcome, by) = (Step::Preflight, StepOutcome::Failed, By::Quorate);
        emit(&mut scene.model, Event::StepEnded { node, step, outcome, took_ms: 0, by });
    }
    let ended = if intent == Intent::Check { RunOutcome::Incomplete } else { RunOutcome::Refused };
    emit(
        &mut scene.model,
        Event::Judged { ended, continue_with: None, has_proved_data_equal: false },
    );
    scene
}

fn poll_in_vain(scene: &mut Scene) {
    let mut status = scene.status("ttt");
    for member in &mut status.members {
        member.reach = Reach::Unreachable;
    }
    scene.wait(3);
    scene.finish(JobResult::Refreshed(Box::new(status)));
}

fn checks_again(effects: &[Effect]) -> bool {
    effects.iter().any(|effect| matches!(effect, Effect::Exit(Exit::AutomaticCheck)))
}

#[test]
fn a_new_page_says_that_no_member_can_be_reached_and_checks_again_when_one_can() {
    let mut scene = without_logins(Intent::Check);
    assert_shows(&scene.model, &["Asking the members"], &["cannot be used"]);
    poll_in_vain(&mut scene);
    assert_shows(&scene.model, &[CUT_OFF, "keeps trying"], &["cannot be used", "details below"]);
    assert!(checks_again(&scene.poll("+++")));
}

#[test]
fn a_check_that_only_lacks_ssh_shows_its_problem_and_is_not_repeated() {
    let mut scene = without_logins(Intent::Check);
    assert!(!checks_again(&scene.poll("+++")));
    assert_shows(&scene.model, &["icc-etcd-1 cannot be used"], &["keeps trying"]);
}

#[test]
fn a_change_that_reaches_no_member_says_so_and_is_repeated_only_by_the_user() {
    let mut scene = without_logins(Intent::Up);
    poll_in_vain(&mut scene);
    assert_shows(&scene.model, &[&format!("? {CUT_OFF}"), "Try again"], &["eplace"]);
    assert!(!checks_again(&scene.poll("+++")));
}
