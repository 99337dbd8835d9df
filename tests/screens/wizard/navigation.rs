//! The way through the wizard, its drafts, and the Building page.

mod pages;

use crossterm::event::KeyCode;
use quorate::{
    app::new_cluster::{self, NewCluster, SaveError},
    runtime::history::migrate::draft::upgrade,
    ui::screen::{
        Effect, Exit, Job, Model, Msg, OpenedFrom, PageId, update,
        wizard::{
            Outcome, WizardJob, WizardResult,
            answers::{draft::Draft, etcd::Setting},
            pages::welcome::MenuItem,
        },
    },
};

pub(crate) use self::pages::{building, etcd, facts, logged_in, nodes, welcome};
use crate::{
    FOREIGN_DATA, NO_PACKAGES, draw, key, model_at, shared::snapshots::assert_snapshot, snapshot,
    ui_text,
};

#[test]
fn the_wizard() {
    snapshot("etcd", etcd());
}

#[test]
fn the_minute_of_building() {
    let [model, failed] = building();
    snapshot("building", model);
    snapshot("building-failed", failed);
}

#[test]
fn the_waiting_game_has_as_many_members_as_there_will_be_machines() {
    let mut model = Model::default();
    model.pages.wizard.welcome.machines = Some(3);
    model.page = PageId::Building;
    model.pages.lab.building.members_up =
        vec![true; model.pages.wizard.welcome.machines.unwrap_or_default()];
    let screen = crate::ui_text(&model);
    assert!(screen.contains("1-3 switch members") && screen.contains("3 of 3 up"), "{screen}");
}

#[test]
fn the_wizard_ends_in_a_cluster_file() {
    let mut model = etcd();
    crate::wizard::purpose::change(&mut model, Setting::Name, "my-icc-etcd");
    let answered = Draft::unless_empty(&model, &model.answers);
    for (code, goal) in [(KeyCode::Esc, PageId::Welcome), (KeyCode::Enter, PageId::ETCD)] {
        let arrives = (0..8).any(|_| {
            key(&mut model, code);
            model.page == goal
        });
        assert!(arrives, "{}", ui_text(&model));
    }
    assert_eq!(Draft::unless_empty(&model, &model.answers), answered, "back loses nothing");

    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    let [Effect::Job(Job::Wizard(WizardJob::Save { answers: made, move_aside: false }))] =
        effects.as_slice()
    else {
        panic!("not saved")
    };
    let NewCluster { cluster, source, .. } = made.as_ref();
    assert!(cluster.members.iter().any(|m| m.address.to_string() == "198.18.30.35"));
    assert!(
        *source == new_cluster::Source::Generated && cluster.token.as_str() == "my-icc-etcd-2026"
    );
    // The file exists. The dialog defaults to keeping it, and opens again on the next attempt.
    let exists = || SaveError::Exists { file: "/home/ops/icc-etcd/cluster.toml".to_owned() };
    update(&mut model, Msg::Done(WizardResult::Saved(Err(exists())).into()));
    assert_snapshot!("etcd-aside", draw(&model, 80, 24).backend());
    key(&mut model, KeyCode::Enter);
    assert!(ui_text(&model).contains("▸ Saved in"), "{}", ui_text(&model));
    key(&mut model, KeyCode::Esc);
    update(&mut model, Msg::Done(WizardResult::Saved(Err(exists())).into()));
    key(&mut model, KeyCode::Down);
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(
        effects.as_slice(),
        [Effect::Job(Job::Wizard(WizardJob::Save { move_aside: true, .. }))]
    ));
    let effects = update(
        &mut model,
        Msg::Done(WizardResult::Saved(Ok("/home/ops/icc-etcd/cluster.toml".into())).into()),
    );
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Done)]));
    assert!(matches!(model.answers.outcome, Some(Outcome::NewCluster(_))));
}

/// An unfinished wizard is offered again, with exactly the answers given.
#[test]
fn answers_outlive_the_wizard() {
    assert_eq!(Draft::unless_empty(&welcome(), &welcome().answers), None, "nothing was answered");
    let model = etcd();
    let draft = Draft::unless_empty(&model, &model.answers).expect("answers");
    let text = serde_json::to_string(&draft).expect("JSON");
    let mut again = welcome();
    again.pages.wizard.welcome.unfinished = serde_json::from_str(&text).expect("the same");
    again.pages.wizard.welcome.select(&again.cx, &again.answers, &MenuItem::ResumeDraft);
    snapshot("welcome-go-on", {
        let mut model = welcome();
        model.pages.wizard.welcome.unfinished = Some(draft.clone());
        model.pages.wizard.welcome.select(&model.cx, &model.answers, &MenuItem::ResumeDraft);
        model
    });
    let effects = update(&mut again, Msg::Key(KeyCode::Enter.into()));
    assert_eq!(again.page, PageId::ETCD);
    assert_eq!(Draft::unless_empty(&again, &again.answers), Some(draft));
    let tried = effects
        .iter()
        .filter(|e| matches!(e, Effect::Job(Job::Wizard(WizardJob::TryLogin(_)))))
        .count();
    assert_eq!(tried, 5, "every row is tried again");
}

/// Release 0.1 stored answers under their on-screen labels.
#[test]
fn answers_kept_by_an_older_release_still_open() {
    let kept = include_str!("../../fixtures/screens/wizard-0.1.json");
    let kept = upgrade(serde_json::from_str(kept).expect("JSON"));
    let mut model = welcome();
    model.pages.wizard.welcome.unfinished = serde_json::from_value(kept).expect("a draft");
    model.pages.wizard.welcome.select(&model.cx, &model.answers, &MenuItem::ResumeDraft);
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::ETCD);
    let fields = [0, 1, 2, 3].map(|at| model.answers.etcd.text(Setting::ALL[at]).to_owned());
    assert_eq!(fields, ["icc-etcdx", "./icc-etcdx", "etcd-cluster-07", "/var/lib/etcd2"]);
    let members = model.answers.nodes.valid_members().into_iter();
    let rows: Vec<_> = members.map(|(name, ip)| format!("{name} {ip}")).collect();
    assert_eq!(rows, ["etcd-a 127.0.9.1", "etcd-b 127.0.9.2", "etcd-c 127.0.9.3"]);
    let draft = Draft::unless_empty(&model, &model.answers).expect("answers");
    assert_eq!(draft.name(), "icc-etcdx");
}

/// At the review, Back and Esc return to the wizard, and q quits.
#[test]
fn not_yet_leads_back() {
    for code in [KeyCode::Enter, KeyCode::Esc] {
        let mut model = model_at(NO_PACKAGES, 500);
        model.capabilities.back = Some(OpenedFrom::Wizard { has_unnamed: false });
        assert!(ui_text(&model).contains("▸ Review"), "{}", ui_text(&model));
        update(&mut model, Msg::Key(KeyCode::End.into()));
        let effects = update(&mut model, Msg::Key(code.into()));
        let back = |effect: &Effect| matches!(effect, Effect::Exit(Exit::Back));
        assert!(effects.iter().any(back), "{code:?}");
    }
    let mut model = model_at(FOREIGN_DATA, u64::MAX);
    model.capabilities.back = Some(OpenedFrom::Wizard { has_unnamed: false });
    let effects = update(&mut model, Msg::Key(KeyCode::Esc.into()));
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Back)]));
}

#[test]
fn machines_that_exist_are_started_not_built() {
    let [mut model, _] = building();
    model.pages.lab.building.machines_exist = true;
    let screen = crate::ui_text(&model);
    assert!(screen.contains("Starting the machines") && !screen.contains("Building"), "{screen}");
}
