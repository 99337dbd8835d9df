//! The wizard's etcd page, and the form of its settings.

use crossterm::event::KeyCode::{Down, End, Enter, Esc, Home};
use quorate::{
    app::new_cluster::{NewCluster, SaveError},
    cluster::{
        EtcdVersion,
        application::Application,
        backup::BackupPolicy,
        etcd::{Baseline, Source},
        kubeadm,
    },
    logic::survey::{Facts, restrictions::PackageRestriction},
    runtime::ssh::connect::RootAccess,
    ui::screen::{
        Effect, Job, Model, Msg, PageId, update,
        wizard::{WizardJob, WizardResult, answers::etcd::Setting, pages::welcome::MenuItem},
    },
};

use super::navigation::{etcd, facts, logged_in, welcome};
use crate::{assert_snapshot, cluster::edits::type_text, draw, key, snapshot, ui_text};

/// The form, with the focus on `setting`.
fn open(model: &mut Model, setting: Setting) {
    type_text(model, "\t\t\n");
    assert_eq!(model.page, PageId::SETTINGS);
    (0..setting as usize).for_each(|_| key(model, Down));
}

pub(crate) fn change(model: &mut Model, setting: Setting, text: &str) {
    open(model, setting);
    type_text(model, text);
    key(model, Esc);
}

pub(crate) fn settings() -> Model {
    let mut model = etcd();
    open(&mut model, Setting::Name);
    model
}

pub(crate) fn mistyped() -> Model {
    let mut model = etcd();
    open(&mut model, Setting::Version);
    type_text(&mut model, "3.6\n");
    model
}

#[track_caller]
fn saved(model: &mut Model) -> NewCluster {
    let answers = match update(model, Msg::Key(Enter.into())).pop() {
        Some(Effect::Job(Job::Wizard(WizardJob::Save { answers, .. }))) => Some(*answers),
        _ => None,
    };
    answers.expect("it is saved")
}

fn survey(model: &mut Model, address: &str, facts: Box<Facts>) {
    let address = address.parse().expect("an address");
    let login = logged_in(RootAccess::Sudo, 9, Some(facts));
    update(model, Msg::Done(WizardResult::LoginFinished { address, login }.into()));
}

#[test]
fn pages() {
    let mut model = welcome();
    key(&mut model, Down);
    key(&mut model, Enter);
    update(&mut model, Msg::Paste("db1 192.0.2.11\ndb2 192.0.2.12\ndb3 192.0.2.13\n".to_owned()));
    for address in ["192.0.2.11", "192.0.2.12", "192.0.2.13"] {
        survey(&mut model, address, facts(0));
    }
    type_text(&mut model, "\n\njj");
    update(&mut model, Msg::Resized(120, 36));
    assert_snapshot!("etcd-purpose-120x36", draw(&model, 120, 36).backend());
    update(&mut model, Msg::Resized(80, 24));
    snapshot("etcd-purpose", model);
    snapshot("settings", settings());
    snapshot("settings-mistyped", mistyped());
}

#[test]
fn every_purpose_but_the_lab_leaves_the_cluster_its_defaults() {
    let mut model = etcd();
    for (used_for, is_lab) in [
        (Some(Application::Kubernetes), false),
        (Some(Application::K3s), false),
        (Some(Application::Patroni), false),
        (Some(Application::Apisix), false),
        (None, true),
        (None, false),
    ] {
        let cluster = saved(&mut model).cluster;
        assert_eq!((cluster.purpose.application(), cluster.purpose.is_lab()), (used_for, is_lab));

        let settings = cluster.etcd.settings.iter().map(|(flag, value)| format!("{flag}={value}"));
        let metrics = (!is_lab).then_some("listen-metrics-urls=http://{address}:2381");
        assert_eq!(settings.collect::<Vec<_>>(), Vec::from_iter(metrics));
        assert_eq!(cluster.etcd.baseline, if is_lab { Baseline::Handout } else { Baseline::Safe });
        assert_eq!(cluster.backup.in_file(), None);
        assert_eq!(cluster.etcd.version, (!is_lab).then_some(kubeadm::RECOMMENDED));
        assert_eq!(cluster.backup.policy, (!is_lab).then(BackupPolicy::default));
        key(&mut model, Down);
    }
}

#[test]
fn every_letter_is_text_and_enter_moves_to_the_next_setting() {
    let mut model = settings();
    type_text(&mut model, "qa-etcd\n\nrandom1\n/data\n3.5.36\nhttps://mirror/{version}\nweekly");
    let effects = update(&mut model, Msg::Key(Enter.into()));
    let surveys = effects
        .iter()
        .filter(|effect| matches!(effect, Effect::Job(Job::Wizard(WizardJob::TryLogin(_)))));
    assert_eq!(surveys.count(), 5, "the new data directory may have data");

    let NewCluster { cluster, folder, .. } = saved(&mut model);
    assert_eq!(
        [cluster.name.as_str(), &folder, cluster.token.as_str()],
        ["qa-etcd", "./qa-etcd", "random1"]
    );
    assert_eq!(cluster.data_dir.to_str(), Some("/data"));
    assert_eq!(cluster.etcd.version, Some(EtcdVersion::new(3, 5, 36)));
    assert_eq!(cluster.etcd.source, Source::Mirror("https://mirror/{version}".to_owned()));
    assert_eq!(cluster.backup.policy.expect("a schedule").schedule, "weekly");

    type_text(&mut model, "d");
    assert!(ui_text(&model).contains("token = \"random1\""), "{}", ui_text(&model));
}

#[test]
fn typed_settings_outlive_every_purpose() {
    let mut model = etcd();
    change(&mut model, Setting::Version, "package");
    change(&mut model, Setting::Backups, "none");
    type_text(&mut model, "jjjjj");
    key(&mut model, Home);
    let cluster = saved(&mut model).cluster;
    assert_eq!((cluster.etcd.version, cluster.backup.policy), (None, None));
}

#[track_caller]
fn assert_error_below_focus(model: &Model, typed: &str, error: &str) {
    let screen = ui_text(model);
    let rows: Vec<_> = screen.lines().skip_while(|row| !row.contains("│ ▸")).collect();
    assert!(
        rows[0].contains(typed) && rows[1].contains('✗') && rows[1].contains(error),
        "{screen}"
    );
}

#[test]
fn an_error_is_below_its_field_and_nothing_is_saved_until_it_is_corrected() {
    for (setting, wrong, error) in [
        (Setting::Name, "Icc", "The name contains 'I'"),
        (Setting::Folder, "", "Name a folder"),
        (Setting::Token, "a b", "The token contains ' '"),
        (Setting::DataDir, "var/lib/etcd", "must start with /"),
        (Setting::DataDir, "/", "must start with /"),
        (Setting::Version, "3.6", "is not an etcd release"),
        (Setting::Backups, "0 3 * * *", "The schedule"),
    ] {
        let mut model = etcd();
        open(&mut model, setting);
        model.answers.etcd.field_mut(setting).set("");
        type_text(&mut model, &format!("{wrong}\n"));
        assert_error_below_focus(&model, wrong, error);

        key(&mut model, Esc);
        assert!(update(&mut model, Msg::Key(Enter.into())).is_empty());
        assert_error_below_focus(&model, wrong, error);
    }
}

#[test]
fn a_folder_without_the_release_leads_back_to_its_field() {
    let mut model = etcd();
    change(&mut model, Setting::Source, "./releases");
    saved(&mut model);
    let error = SaveError::Release("This folder has no archive.".to_owned());
    update(&mut model, Msg::Done(WizardResult::Saved(Err(error)).into()));
    assert_error_below_focus(&model, "./releases", "has no archive");
}

#[test]
fn a_machine_that_cannot_install_the_package_gets_a_release() {
    let (mut without_apt, mut immutable) = (facts(0), facts(0));
    without_apt.obstacles.lacks_apt = true;
    immutable.obstacles.restrictions.packages = Some(PackageRestriction::ReadOnlyUsr);
    for (facts, reason) in [(without_apt, "Without apt"), (immutable, "Because")] {
        let mut model = etcd();
        key(&mut model, End);
        type_text(&mut model, "k");
        assert_eq!(saved(&mut model).cluster.etcd.version, None);

        survey(&mut model, "198.18.30.33", facts);
        assert_eq!(saved(&mut model).cluster.etcd.version, Some(kubeadm::RECOMMENDED));
        open(&mut model, Setting::Version);
        type_text(&mut model, "package\n");
        assert_error_below_focus(&model, "package", reason);
    }
}

#[test]
fn a_draft_keeps_the_labs_name_for_other_machines() {
    let draft = r#"{"page": "etcd", "machines": [{"line": "192.0.2.11", "name": "db1"}]}"#;
    let mut model = welcome();
    model.pages.wizard.welcome.unfinished = serde_json::from_str(draft).expect("a draft");
    model.pages.wizard.welcome.select(&model.cx, &model.answers, &MenuItem::ResumeDraft);
    key(&mut model, Enter);
    model.answers.etcd.suggest_name("db-etcd");
    assert_eq!(saved(&mut model).cluster.name.as_str(), "icc-etcd");
}
