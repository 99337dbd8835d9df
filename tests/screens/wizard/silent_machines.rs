//! A machine that does not answer: the wizard keeps trying it, names it, and learns its name late.

use std::time::Duration;

use quorate::ui::screen::{
    Effect, Exit, Job, Model, Msg, OpenedFrom, PageId, update,
    wizard::{
        WizardJob,
        answers::nodes::{LoginStage, SshRoute},
    },
};

use super::nodes::{fail, log_in, members, press, typed};
use crate::{HEALTHY, assert_shows, records, ui_text};

const LATE: &str = "192.0.2.13";

fn one_is_off(stage: LoginStage) -> Model {
    let mut model = typed("192.0.2.11\n192.0.2.12\n192.0.2.13\n");
    log_in(&mut model, "192.0.2.11", "db1");
    log_in(&mut model, "192.0.2.12", "db2");
    fail(&mut model, LATE, stage);
    model
}

/// Lets the time pass as the main loop does, and returns how many logins have started.
fn logins_within(model: &mut Model, seconds: u64) -> usize {
    let end = model.now + Duration::from_secs(seconds);
    let mut effects = Vec::new();
    while let Some(wait) = model.redraw_after().filter(|wait| model.now + *wait <= end) {
        effects.extend(update(model, Msg::Tick(model.now + wait)));
    }
    let is_login =
        |effect: &&Effect| matches!(effect, Effect::Job(Job::Wizard(WizardJob::TryLogin(_))));
    effects.iter().filter(is_login).count()
}

#[test]
fn it_is_tried_again_one_attempt_at_a_time_until_it_brings_its_name() {
    let mut model = one_is_off(LoginStage::Connect);
    assert_eq!(logins_within(&mut model, 2), 0);
    assert_eq!(logins_within(&mut model, 60), 1);
    assert_shows(&model, "cannot connect");
    assert_shows(&model, "quorate keeps trying 192.0.2.13.");

    fail(&mut model, LATE, LoginStage::Connect);
    assert_eq!(logins_within(&mut model, 60), 1);
    log_in(&mut model, LATE, "db3");
    assert_eq!(members(&model), "db1 192.0.2.11, db2 192.0.2.12, db3 192.0.2.13");
    assert_eq!(model.redraw_after(), None);
}

#[test]
fn nothing_is_repeated_that_could_cost_a_login_or_a_prompt() {
    for stage in [LoginStage::Unusable, LoginStage::NewKey, LoginStage::Login, LoginStage::Root] {
        assert_eq!(logins_within(&mut one_is_off(stage), 60), 0, "{stage:?}");
    }

    let mut model = one_is_off(LoginStage::Connect);
    let route = SshRoute { has_proxy_command: true, ..SshRoute::default() };
    model.answers.nodes.set_route(LATE.parse().expect("an address"), route);
    assert_eq!(logins_within(&mut model, 60), 0);
}

#[test]
fn continuing_without_it_takes_a_choice_and_is_asked_once() {
    let mut model = one_is_off(LoginStage::Connect);
    press(&mut model, "\n");
    assert_shows(&model, "192.0.2.13 does not answer.");
    assert_shows(&model, "member-3");
    press(&mut model, "\n");
    assert_shows(&model, "▸ 192.0.2.13");

    press(&mut model, "↓\n↓\n");
    assert_eq!(model.page, PageId::CERTIFICATES);
    press(&mut model, "\n");
    assert_eq!(model.page, PageId::ETCD);
    assert!(model.answers.nodes.has_unnamed_member());
}

#[test]
fn the_question_is_withdrawn_when_it_answers() {
    let mut model = one_is_off(LoginStage::Connect);
    press(&mut model, "\n");
    log_in(&mut model, LATE, "db3");
    assert!(model.dialogs.is_empty() && !model.answers.nodes.has_unnamed_member());
    assert_shows(&model, "db3");
}

#[test]
fn a_late_machine_that_needs_a_login_gets_one_before_the_file_is_saved() {
    for (needs_login, page) in [(true, PageId::ACCESS), (false, PageId::ETCD)] {
        let mut model = one_is_off(LoginStage::Connect);
        press(&mut model, "\n↓\n");
        assert_eq!(logins_within(&mut model, 60), 1);
        if needs_login {
            fail(&mut model, LATE, LoginStage::Login);
        } else {
            log_in(&mut model, LATE, "db3");
        }
        assert_eq!(model.page, PageId::CERTIFICATES);
        press(&mut model, "\n");
        assert_eq!(model.page, page, "{}", ui_text(&model));
    }
}

#[test]
fn a_machine_that_first_answers_in_preflight_leads_back_for_its_name() {
    for has_unnamed in [true, false] {
        let mut model = Model::default();
        model.capabilities.back = Some(OpenedFrom::Wizard { has_unnamed });
        let mut effects =
            records(HEALTHY).flat_map(|record| update(&mut model, Msg::Run(Box::new(record))));
        assert_eq!(
            effects.any(|effect| matches!(effect, Effect::Exit(Exit::BackToNodes))),
            has_unnamed
        );
    }
}
