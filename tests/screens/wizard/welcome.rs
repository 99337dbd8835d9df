//! The Welcome page.

use std::path::PathBuf;

use crossterm::event::KeyCode;
use quorate::{
    app::{cluster_list::Folder, known_clusters::ClusterSummary},
    base::platform,
    runtime::practice::{self, Check, Verdict},
    ui::screen::{
        Context, Effect, Exit, Model, Msg, PageId, update,
        wizard::{
            Outcome, WizardProgress, WizardResult, answers::draft::Draft, pages::welcome::MenuItem,
        },
    },
};

use super::navigation::welcome;
use crate::{key, snapshot, ui_text};

pub(crate) fn states() -> Vec<Model> {
    vec![welcome(), with_new_and_deleted_folders(), without_root_or_prerequisites()]
}

fn file(name: &str) -> PathBuf {
    format!("/home/ops/{name}/cluster.toml").into()
}

fn cluster(name: &str) -> MenuItem {
    MenuItem::KnownCluster(file(name))
}

/// `icc-etcd` is new, and `old` is deleted and selected.
fn with_new_and_deleted_folders() -> Model {
    let mut model = welcome();
    for (index, folder, verdict, summary) in [
        (0, Folder::New, None, "not checked from this folder yet"),
        (2, Folder::Deleted, Some(Verdict::Warning), "its cluster file is missing"),
    ] {
        let known = &mut model.pages.wizard.welcome.known[index];
        let (summary, time_label) = (summary.to_owned(), String::new());
        *known = ClusterSummary { verdict, summary, time_label, folder, ..known.clone() };
    }
    key(&mut model, KeyCode::End);
    model
}

/// The Welcome page of a new user, with two long remedies.
fn without_root_or_prerequisites() -> Model {
    let mut model = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    model.capabilities.watch = true;
    let checks = [
        (
            "user IDs",
            "you need 65536 IDs in /etc/subuid and /etc/subgid",
            "ask an administrator to run: usermod --add-subuids 100000-165535 --add-subgids \
             100000-165535 jo",
        ),
        (
            "packages",
            "not installed: mmdebstrap, debian-archive-keyring, iproute2, uidmap",
            "ask an administrator to run: apt-get install mmdebstrap debian-archive-keyring \
             iproute2 uidmap",
        ),
    ];
    let check = |(label, message, remedy): (&'static str, &str, &str)| Check {
        to_install: Vec::new(),
        label: String::from(label),
        verdict: Verdict::Wrong,
        message: message.to_owned(),
        remedy: remedy.to_owned(),
    };
    update(&mut model, Msg::Done(WizardResult::HostChecked(checks.map(check).into()).into()));
    model
}

#[test]
fn the_page_in_its_states() {
    snapshot("welcome", welcome());
    let mut model = welcome();
    model.pages.wizard.welcome.checks.clear();
    let check = Check {
        to_install: Vec::new(),
        label: "addresses".to_owned(),
        verdict: Verdict::Wrong,
        message: "198.18.30.0/24 is already in use on wg0".to_owned(),
        remedy: "use another network, such as --subnet 10.99.30.0".to_owned(),
    };
    update(&mut model, Msg::Done(WizardResult::HostChecked(vec![check]).into()));
    key(&mut model, KeyCode::Enter);
    snapshot("welcome-not-here", model);
    snapshot("welcome-ask-administrator", without_root_or_prerequisites());
    let mut model = welcome();
    (0..2).for_each(|_| key(&mut model, KeyCode::Down));
    snapshot("welcome-known", model);
    let mut model = welcome();
    key(&mut model, KeyCode::Enter);
    snapshot("welcome-install", model);
    snapshot("welcome-deleted", with_new_and_deleted_folders());
}

#[test]
fn without_linux_welcome_names_a_virtual_machine_and_starts_no_practice() {
    assert_eq!(practice::check_platform(platform::CURRENT), None);
    let mut model = welcome();
    let checks = Vec::from_iter(practice::check_platform(&platform::Posix));
    update(&mut model, Msg::Done(WizardResult::HostChecked(checks).into()));
    assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
    snapshot("welcome-macos", model);
}

/// Building machines always needs a confirmation. Existing machines are just started.
#[test]
fn nothing_is_built_before_the_question() {
    let check = |what: &str, verdict| Check {
        to_install: Vec::from_iter(
            (what == "packages" && verdict == Verdict::Warning).then_some("mmdebstrap"),
        ),
        label: what.to_owned(),
        verdict,
        message: String::new(),
        remedy: String::new(),
    };
    let mut model = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    update(
        &mut model,
        Msg::Done(WizardResult::HostChecked(vec![check("packages", Verdict::Ok)]).into()),
    );
    assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
    assert!(ui_text(&model).contains("Build practice machines?"), "{}", ui_text(&model));
    key(&mut model, KeyCode::Enter);
    assert!(ui_text(&model).contains("Enter continue without a name"), "{}", ui_text(&model));
    "Ada|".chars().for_each(|letter| key(&mut model, KeyCode::Char(letter)));
    assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
    crate::save_pictures("welcome-name", &model);
    key(&mut model, KeyCode::Backspace);
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Done)]));
    assert_eq!(model.pages.wizard.welcome.student, "Ada".parse().ok());

    let mut model = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    let there = check(practice::MACHINES_LABEL, Verdict::Ok);
    update(
        &mut model,
        Msg::Done(WizardResult::HostChecked(vec![check("packages", Verdict::Ok), there]).into()),
    );
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Done)]));
}

/// An early Enter waits for the checks of this computer, and then prompts if needed.
#[test]
fn practising_never_installs_unasked_and_never_ends_in_a_dead_end() {
    let mut model = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
    assert!(ui_text(&model).contains("Practice starts right after"));
    let checks = welcome().pages.wizard.welcome.checks;
    assert!(
        update(&mut model, Msg::Done(WizardResult::HostChecked(checks.clone()).into())).is_empty(),
        "packages are asked for"
    );
    key(&mut model, KeyCode::Esc);
    assert!(model.answers.outcome.is_none() && model.dialogs.is_empty());
    key(&mut model, KeyCode::Enter);
    key(&mut model, KeyCode::Enter);
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Done)]));
    assert_eq!(
        (&model.answers.outcome, &model.pages.wizard.welcome.student),
        (&Some(Outcome::Practice), &None)
    );
    let mut model = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    let wrong = |mut check: Check| {
        check.verdict = Verdict::Wrong;
        check.remedy = "the way out".to_owned();
        check
    };
    update(
        &mut model,
        Msg::Done(WizardResult::HostChecked(checks.into_iter().map(wrong).collect()).into()),
    );
    assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
    assert!(ui_text(&model).contains("the way out"), "{}", ui_text(&model));
    assert!(model.dialogs.is_empty() && model.answers.outcome.is_none());
}

#[test]
fn practice_is_preselected_only_without_a_cluster_or_a_draft() {
    let mut page = with_new_and_deleted_folders().pages.wizard.welcome;
    assert_eq!(page.likeliest(None), cluster("icc-etcd"));
    page.known[0].unfinished = true;
    assert_eq!(page.likeliest(None), cluster("practice"));
    page.known.remove(1);
    assert_eq!(page.likeliest(None), MenuItem::Practice);

    page.unfinished = Some(Draft::default());
    assert_eq!(page.likeliest(None), MenuItem::ResumeDraft);
    assert_eq!(page.likeliest(Some(&file("icc-etcd"))), cluster("icc-etcd"));
}

#[test]
fn late_results_move_neither_the_selection_nor_a_row() {
    for steps in 0..5 {
        let mut model = welcome();
        (0..steps).for_each(|_| key(&mut model, KeyCode::Down));
        let before = model.pages.wizard.welcome.selected(&model, &model.answers);

        let old = model.pages.wizard.welcome.known[2].clone();
        let failed = ClusterSummary {
            verdict: Some(Verdict::Wrong),
            summary: "no writes".to_owned(),
            ..old
        };
        for late in [ClusterSummary { file: file("copy"), ..failed.clone() }, failed] {
            update(&mut model, Msg::Progress(WizardProgress::ClusterFound(late).into()));
        }

        let page = &model.pages.wizard.welcome;
        assert_eq!(page.selected(&model, &model.answers), before);
        let files: Vec<_> = page.known.iter().map(|known| known.file.clone()).collect();
        assert_eq!(files, ["icc-etcd", "practice", "old", "copy"].map(file));
        assert_eq!(page.known[2].summary, "no writes");
    }
}

#[test]
fn the_keys_of_other_menus_reach_the_second_entry() {
    for code in [KeyCode::Char('j'), KeyCode::Char('2'), KeyCode::Tab] {
        let mut model = welcome();
        key(&mut model, code);
        key(&mut model, KeyCode::Enter);
        assert_eq!(model.page, PageId::NODES, "{code}");
    }
}

#[test]
fn enter_opens_a_cluster_and_forgets_only_a_deleted_one() {
    let open = |name| Outcome::KnownCluster(file(name));
    let forget = Outcome::Forget("old".parse().expect("a name"));
    for (steps, choice) in [forget, open("practice"), open("icc-etcd")].into_iter().enumerate() {
        let mut model = with_new_and_deleted_folders();
        (0..steps).for_each(|_| key(&mut model, KeyCode::Up));
        key(&mut model, KeyCode::Enter);
        assert_eq!(model.answers.outcome, Some(choice));
    }
}

#[test]
fn the_hint_says_that_switched_off_machines_are_started() {
    let mut model = welcome();
    model.pages.wizard.welcome.known[1].is_switched_off = true;
    model.pages.wizard.welcome.select(&model.cx, &model.answers, &cluster("practice"));
    assert!(ui_text(&model).contains("Starts the machines, then checks"));
}
