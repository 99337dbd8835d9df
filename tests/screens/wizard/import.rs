//! *Open an existing cluster*.

use crossterm::event::KeyCode;
use quorate::{
    app::importing::{FoundCluster, SavedCluster},
    ui::screen::{
        Effect, Exit, Job, JobError, Model, Msg, PageId, update,
        wizard::{
            Outcome, WizardJob, WizardResult,
            pages::{
                import::job::{ImportJob, ImportReport},
                welcome::MenuItem,
            },
        },
    },
};

use super::navigation::welcome;
use crate::{cluster::edits::type_text, enter, key, snapshot, ui_text};

pub(crate) fn asking() -> Model {
    let mut model = welcome();
    model.capabilities.import = true;
    model.pages.wizard.welcome.select(&model.cx, &model.answers, &MenuItem::Import);
    assert!(ui_text(&model).contains("▸ Open an existing cluster"));
    key(&mut model, KeyCode::Enter);
    model
}

fn job(model: &mut Model) -> ImportJob {
    let effects = enter(model);
    let job = match effects.as_slice() {
        [Effect::AcceptPrompts(true), Effect::Job(Job::Wizard(WizardJob::Import(job)))] => {
            Some(job.clone())
        }
        _ => None,
    };
    job.expect("a job that may prompt")
}

pub(crate) fn found() -> Model {
    let mut model = asking();
    type_text(&mut model, "jo@n1:2222\nprod");
    assert_eq!(
        job(&mut model),
        ImportJob::Discover { machine: "jo@n1:2222".into(), folder: "prod".into() }
    );
    assert!(enter(&mut model).is_empty(), "one job at a time");
    let found = FoundCluster {
        headline: "Found etcd 3.5.36 with 1 member, cluster ID 7: n1 (192.0.2.1).".to_owned(),
        notes: vec!["n2 was not checked: no route.".to_owned()],
        file: include_str!("../../fixtures/0.3-dev/imported/cluster.toml").to_owned(),
        key_question: Some("`status` needs the private key /tls/peer.key from n1.".to_owned()),
    };
    update(&mut model, Msg::Done(WizardResult::Import(ImportReport::Found(found)).into()));
    model
}

#[test]
fn the_default_copies_the_keys_that_the_cluster_page_needs() {
    snapshot("import", asking());
    snapshot("import-found", found());
    assert_eq!(job(&mut found()), ImportJob::Save { copy_keys: true });
    let mut model = found();
    key(&mut model, KeyCode::Down);
    assert_eq!(job(&mut model), ImportJob::Save { copy_keys: false });
}

#[test]
fn after_a_failure_the_machine_is_corrected_and_back_forgets_nothing() {
    let mut model = asking();
    type_text(&mut model, "n1\n");
    job(&mut model);
    update(
        &mut model,
        Msg::Done(
            WizardResult::Import(ImportReport::Failed(JobError::new("no etcd is running on n1")))
                .into(),
        ),
    );
    assert!(ui_text(&model).contains("✗ No etcd is running on n1."));
    key(&mut model, KeyCode::Backspace);
    type_text(&mut model, "2");
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::Welcome);
    type_text(&mut model, "\n\n");
    assert_eq!(
        job(&mut model),
        ImportJob::Discover { machine: "n2".into(), folder: "./etcd".into() }
    );
}

fn report(model: &mut Model, report: ImportReport) -> Vec<Effect> {
    update(model, Msg::Done(WizardResult::Import(report).into()))
}

pub(crate) fn saved(can_open: bool) -> Model {
    let mut model = found();
    job(&mut model);
    let saved = SavedCluster {
        file: "/prod/cluster.toml".into(),
        verdict: "`backup` works.".into(),
        status_works: can_open,
        can_open,
    };
    let effects = report(&mut model, ImportReport::Saved(saved));
    assert_eq!(matches!(effects[..], [.., Effect::Exit(Exit::Done)]), can_open);
    model
}

#[test]
fn the_cluster_page_opens_only_if_the_members_answer() {
    let model = saved(true);
    assert_eq!(model.answers.outcome, Some(Outcome::Imported("/prod/cluster.toml".into())));
    assert_eq!(model.page, PageId::Welcome);

    let mut model = saved(false);
    assert!(ui_text(&model).contains("`backup` works."));
    enter(&mut model);
    assert_eq!((model.page, &model.answers.outcome), (PageId::Welcome, &None));
}

pub(crate) fn existing() -> Model {
    let mut model = asking();
    type_text(&mut model, "n1\nprod\n");
    let name = "prod".parse().expect("a name");
    report(&mut model, ImportReport::Exists { name, file: "/prod/cluster.toml".into() });
    model
}

#[test]
fn a_folder_that_has_a_cluster_is_opened_or_exchanged() {
    snapshot("import-exists", existing());
    let mut model = existing();
    assert!(matches!(enter(&mut model)[..], [Effect::Exit(Exit::Done)]));
    assert_eq!(model.answers.outcome, Some(Outcome::Imported("/prod/cluster.toml".into())));

    let mut model = existing();
    type_text(&mut model, "no\nqa");
    let effects = update(&mut model, Msg::Key(KeyCode::Tab.into()));
    assert!(matches!(effects[..], [Effect::Job(Job::CompletePath { .. })]));
    assert_eq!(job(&mut model), ImportJob::Discover { machine: "n1".into(), folder: "qa".into() });
}

#[test]
fn text_that_is_typed_during_the_search_is_dropped() {
    let mut model = asking();
    type_text(&mut model, "n1\n");
    let search = job(&mut model);
    for ch in "q?yes".chars() {
        assert!(update(&mut model, Msg::Key(KeyCode::Char(ch).into())).is_empty(), "{ch}");
    }
    assert!(update(&mut model, Msg::Paste("yes".to_owned())).is_empty());
    assert!(enter(&mut model).is_empty());

    report(&mut model, ImportReport::Failed(JobError::new("no route")));
    assert!(ui_text(&model).contains("▸ Machine"), "{}", ui_text(&model));
    enter(&mut model);
    assert_eq!(job(&mut model), search);
}

#[test]
fn esc_cancels_the_search_so_that_a_typo_can_be_corrected() {
    let mut model = asking();
    type_text(&mut model, "n1\n");
    job(&mut model);
    let effects = update(&mut model, Msg::Key(KeyCode::Esc.into()));
    assert!(matches!(effects[..], [Effect::CancelLogins, Effect::AcceptPrompts(false)]));

    type_text(&mut model, "2\n");
    assert!(matches!(job(&mut model), ImportJob::Discover { machine, .. } if machine == "n12"));
}
