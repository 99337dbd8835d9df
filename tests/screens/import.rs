//! *Open an existing cluster*.

use crossterm::event::KeyCode;
use quorate::{
    app::importing::{FoundCluster, SavedCluster},
    ui::screen::{
        Effect, Exit, Job, JobError, JobResult, MenuItem, Model, Msg, PageId,
        importing::{ImportJob, ImportReport},
        update,
    },
};

use super::{
    edits::{enter, type_text},
    key, snapshot, ui_text,
    wizard::welcome,
};

pub(super) fn asking() -> Model {
    let mut model = welcome();
    model.capabilities.import = true;
    model.pages.welcome.select(&model.cx, &MenuItem::Import);
    assert!(ui_text(&model).contains("▸ Open an existing cluster"));
    key(&mut model, KeyCode::Enter);
    model
}

fn job(model: &mut Model) -> ImportJob {
    let effects = enter(model);
    let job = match effects.as_slice() {
        [Effect::AcceptPrompts(true), Effect::Job(Job::Import(job))] => Some(job.clone()),
        _ => None,
    };
    job.expect("a job that may prompt")
}

pub(super) fn found() -> Model {
    let mut model = asking();
    type_text(&mut model, "jo@n1\nprod");
    assert_eq!(
        job(&mut model),
        ImportJob::Discover { login: "jo@n1".into(), folder: "prod".into() }
    );
    assert!(enter(&mut model).is_empty(), "one job at a time");
    let found = FoundCluster {
        headline: "Found etcd 3.5.36 with 1 member, cluster ID 7: n1 (192.0.2.1).".to_owned(),
        notes: vec!["n2 was not checked: no route.".to_owned()],
        file: include_str!("../fixtures/0.3-dev/imported/cluster.toml").to_owned(),
        key_question: Some("`status` needs the private key /tls/peer.key from n1.".to_owned()),
    };
    update(&mut model, Msg::Done(JobResult::Import(ImportReport::Found(found))));
    model
}

#[test]
fn keys_are_copied_only_if_the_user_chooses_that() {
    snapshot("import", asking());
    snapshot("import-found", found());
    assert_eq!(job(&mut found()), ImportJob::Save { copy_keys: false });
    let mut model = found();
    key(&mut model, KeyCode::Down);
    assert_eq!(job(&mut model), ImportJob::Save { copy_keys: true });
}

#[test]
fn a_failure_keeps_the_answers() {
    let mut model = asking();
    type_text(&mut model, "n1\n");
    job(&mut model);
    update(
        &mut model,
        Msg::Done(JobResult::Import(ImportReport::Failed(JobError::new(
            "no etcd is running on n1",
        )))),
    );
    assert!(ui_text(&model).contains("✗ No etcd is running on n1."));
    assert_eq!(
        job(&mut model),
        ImportJob::Discover { login: "n1".into(), folder: "./etcd".into() }
    );
}

#[test]
fn the_cluster_page_opens_only_if_the_members_answer() {
    for can_open in [false, true] {
        let mut model = found();
        let saved = SavedCluster {
            file: "/prod/cluster.toml".into(),
            verdict: "`backup` works.".into(),
            can_open,
        };
        update(&mut model, Msg::Done(JobResult::Import(ImportReport::Saved(saved))));
        assert!(ui_text(&model).contains("`backup` works."));
        assert_eq!(matches!(enter(&mut model)[..], [Effect::Exit(Exit::MenuChoice)]), can_open);
        assert_eq!(
            model.menu_choice,
            can_open.then(|| MenuItem::Imported("/prod/cluster.toml".into()))
        );
        assert_eq!(model.page == PageId::Welcome, can_open);
    }
}
