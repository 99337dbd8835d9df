//! The wizard's Welcome, Nodes and etcd pages.

mod pages;

use crossterm::event::KeyCode;
use quorate::{
    app::new_cluster::{self, NewCluster, SaveError},
    cluster::{Etcd, EtcdVersion, Release, backup::BackupPolicy, etcd::Source, kubeadm},
    logic::{spec::Application, survey::Facts},
    runtime::ssh::connect::RootAccess,
    ui::screen::{
        Context, Effect, Exit, Job, JobProgress, JobResult, LoginRequest, MenuItem, Model, Msg,
        OpenedFrom, PageId,
        answers::{
            draft::Draft,
            etcd::{BACKUPS_FIELD, PURPOSE_FIELD, VERSION_FIELD, purpose, version::PACKAGE},
            nodes::{LoginResult, SshRoute},
        },
        update,
    },
};

use self::pages::facts;
pub(super) use self::pages::{building, etcd, logged_in, nodes, welcome};
use super::{FOREIGN_DATA, NO_PACKAGES, draw, key, model_at, snapshot, ui_text};
use crate::shared::snapshots::assert_snapshot;

#[test]
fn a_machine_without_apt_makes_the_wizard_choose_a_release() {
    let mut model = etcd();
    let release = |model: &Model| model.answers.etcd.etcd().expect("valid answers").version;
    let recommended = release(&model).expect("a release");
    model.cx.answers.etcd.form.set(VERSION_FIELD, PACKAGE);
    assert_eq!(release(&model), None);

    let mut rocky = facts(0);
    (rocky.os, rocky.os_version) = ("rocky".to_owned(), "9.6".to_owned());
    (rocky.offered, rocky.obstacles.lacks_apt) = (None, true);
    let (address, login) =
        ("198.18.30.33".parse().expect("one"), logged_in(RootAccess::Sudo, 9, Some(rocky)));
    update(&mut model, Msg::Done(JobResult::LoginFinished { address, login }));
    assert_eq!(release(&model), Some(recommended));
    snapshot("etcd-without-apt", model);
}

#[test]
fn a_read_only_usr_makes_the_wizard_choose_a_release() {
    use quorate::logic::survey::restrictions::PackageRestriction;
    let mut model = etcd();
    model.cx.answers.etcd.form.set(VERSION_FIELD, PACKAGE);
    let mut immutable = facts(0);
    immutable.obstacles.restrictions.packages = Some(PackageRestriction::ReadOnlyUsr);
    let (address, login) =
        ("198.18.30.33".parse().expect("one"), logged_in(RootAccess::Sudo, 9, Some(immutable)));
    update(&mut model, Msg::Done(JobResult::LoginFinished { address, login }));
    assert_ne!(model.answers.etcd.form.text(VERSION_FIELD), PACKAGE);
}

#[test]
fn without_apt_no_key_chooses_the_package() {
    let mut model = etcd();
    for login in model.cx.answers.nodes.logins.values_mut() {
        if let LoginResult::LoggedIn { facts: Some(facts), .. } = login {
            facts.obstacles.lacks_apt = true;
        }
    }
    for row in [PURPOSE_FIELD, VERSION_FIELD] {
        model.cx.answers.etcd.form.focus = row;
        for _ in 0..5 {
            key(&mut model, KeyCode::Right);
            assert_ne!(model.answers.etcd.form.text(VERSION_FIELD), PACKAGE);
        }
    }
    assert!(ui_text(&model).contains("Type a version"), "{}", ui_text(&model));
}

#[test]
fn the_wizard() {
    snapshot("nodes", nodes());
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
    let mut model = Model::from(Context { practice_machines: Some(3), ..Context::default() });
    model.page = PageId::Building;
    model.pages.building.members_up = vec![true; model.practice_machines.unwrap_or_default()];
    let screen = super::ui_text(&model);
    assert!(screen.contains("1-3 switch members") && screen.contains("3 of 3 up"), "{screen}");
}

/// Enter corrects the typo, typing edits a field, Esc reverts it, and Back keeps all answers.
#[test]
fn the_wizard_ends_in_a_cluster_file() {
    let mut model = nodes();
    assert!(ui_text(&model).contains("198.18.30.352380"));
    key(&mut model, KeyCode::Enter);
    assert!(!ui_text(&model).contains("198.18.30.352380"), "{}", ui_text(&model));
    (0..2).for_each(|_| key(&mut model, KeyCode::Down));
    key(&mut model, KeyCode::Enter);
    // One host key is new. If left unconfirmed, it is prompted for before the run.
    assert_eq!(model.page, PageId::Access);
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Certificates);
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Etcd);
    key(&mut model, KeyCode::Enter);
    key(&mut model, KeyCode::Home);
    "my-".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.answers.etcd.form.text(1), "./my-icc-etcd", "the folder follows the name");
    let fields = |model: &Model| -> Vec<String> {
        model.answers.etcd.form.fields.iter().map(|field| field.text().to_owned()).collect()
    };
    let answered = fields(&model);
    (0..2).for_each(|_| key(&mut model, KeyCode::Down));
    key(&mut model, KeyCode::Enter);
    key(&mut model, KeyCode::Char('q'));
    assert_eq!(model.answers.etcd.form.text(2), "q", "a letter replaces the suggestion");
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.answers.etcd.form.text(2), "my-icc-etcd-2026", "the token follows the name");
    for page in [PageId::Certificates, PageId::Nodes, PageId::Welcome] {
        key(&mut model, KeyCode::Esc);
        assert_eq!(model.page, page);
    }
    (0..3).for_each(|_| key(&mut model, KeyCode::Enter));
    assert_eq!((model.page, fields(&model)), (PageId::Etcd, answered), "back loses nothing");
    (0..8).for_each(|_| key(&mut model, KeyCode::Down));
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    let [Effect::Job(Job::Save { answers: made, move_aside: false })] = effects.as_slice() else {
        panic!("not saved")
    };
    let NewCluster { cluster, source, .. } = made.as_ref();
    assert!(cluster.members.iter().any(|m| m.address.to_string() == "198.18.30.35"));
    assert!(
        *source == new_cluster::Source::Generated && cluster.token.as_str() == "my-icc-etcd-2026"
    );
    // The file exists. The dialog defaults to keeping it, and opens again on the next attempt.
    let exists = || SaveError::Exists { file: "/home/ops/icc-etcd/cluster.toml".to_owned() };
    update(&mut model, Msg::Done(JobResult::Saved(Err(exists()))));
    assert_snapshot!("etcd-aside", draw(&model, 80, 24).backend());
    key(&mut model, KeyCode::Enter);
    assert_eq!(
        (model.dialogs.len(), model.answers.etcd.form.focus),
        (0, 1),
        "at the folder's field"
    );
    update(&mut model, Msg::Done(JobResult::Saved(Err(exists()))));
    key(&mut model, KeyCode::Down);
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects.as_slice(), [Effect::Job(Job::Save { move_aside: true, .. })]));
    let effects = update(
        &mut model,
        Msg::Done(JobResult::Saved(Ok("/home/ops/icc-etcd/cluster.toml".into()))),
    );
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::MenuChoice)]));
    assert!(matches!(model.menu_choice, Some(MenuItem::NewCluster(_))));
}

/// Kubernetes gets a release that kubeadm accepts, unless the user picks the lab's package or types
/// another version.
#[test]
fn what_the_cluster_is_for_decides_which_etcd_it_gets() {
    let mut model = etcd();
    let answered = |model: &mut Model| {
        (0..9).for_each(|_| key(model, KeyCode::Down));
        let effects = update(model, Msg::Key(KeyCode::Enter.into()));
        let [Effect::Job(Job::Save { answers: made, .. })] = effects.as_slice() else {
            panic!("{}", ui_text(model))
        };
        assert_eq!(made.used_for, purpose::current(&model.answers.etcd));
        model.answers.etcd.form.focus = PURPOSE_FIELD;
        let mut etcd = made.etcd.clone();
        assert_eq!(etcd.backup.take(), Some(BackupPolicy::default()), "backups are proposed");
        assert_eq!(
            etcd.settings.remove("listen-metrics-urls").as_deref(),
            Some("http://0.0.0.0:2381")
        );
        etcd.settings.remove("peer-cert-allowed-hostname");
        etcd
    };
    assert_eq!(answered(&mut model), kubeadm::etcd(kubeadm::RECOMMENDED));
    snapshot("etcd-purpose", at_purpose());
    choose_other_purpose(&mut model);
    assert_eq!(answered(&mut model).version, Some(kubeadm::RECOMMENDED), "any other purpose");
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Right);
    let mut package = Etcd::default();
    package.settings.insert("auto-compaction-retention".to_owned(), "1".to_owned());
    assert_eq!(answered(&mut model), package);
    let mut lab = at_purpose();
    let address = "198.18.30.36".parse().expect("an address");
    update(
        &mut lab,
        Msg::Done(JobResult::LoginFinished {
            address,
            login: logged_in(RootAccess::Sudo, 9, Some(facts(0))),
        }),
    );
    choose_other_purpose(&mut lab);
    for code in [KeyCode::Down, KeyCode::Right, KeyCode::Up] {
        key(&mut lab, code);
    }
    snapshot("etcd-lab", lab);

    // The choice right of the lab's package is a custom version. Esc reverts it.
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Right);
    assert!(ui_text(&model).contains("Type a version"), "{}", ui_text(&model));
    key(&mut model, KeyCode::Esc);
    assert_eq!(answered(&mut model), package);
    // Typing a digit also starts a custom version, but typing a letter does not.
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Char('k'));
    assert!(!model.typing());
    "3.6".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
    key(&mut model, KeyCode::Enter);
    assert!(ui_text(&model).contains("\"3.6\" is not an etcd release; use one such as"));
    key(&mut model, KeyCode::Enter);
    ".17".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
    key(&mut model, KeyCode::Enter);
    key(&mut model, KeyCode::Down);
    "https://mirror/{version}".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
    snapshot("etcd-source", {
        let mut model = at_purpose();
        key(&mut model, KeyCode::Down);
        "3.5.36".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
        for code in [KeyCode::Enter, KeyCode::Down] {
            key(&mut model, code);
        }
        model
    });
    key(&mut model, KeyCode::Enter);
    let etcd = answered(&mut model);
    assert_eq!(etcd.version, Some(EtcdVersion::new(3, 6, 17)));
    assert_eq!(etcd.source, Source::Mirror("https://mirror/{version}".to_owned()));
    // The draft includes these answers.
    let draft = Draft::from_context(&model).expect("answers");
    assert_eq!(draft.etcd.get("purpose").map(String::as_str), Some("3.6.17"));
    assert_eq!(draft.etcd.get("source").map(String::as_str), Some("https://mirror/{version}"));
}

#[test]
fn a_new_file_closes_the_peer_port_only_if_every_member_can_still_get_in() {
    let is_closed = |model: &Model| {
        let cluster = quorate::ui::screen::answers::etcd::cluster(model).expect("valid answers");
        let etcd =
            quorate::ui::screen::answers::etcd::section(model, &cluster).expect("valid answers");
        etcd.settings.get("peer-cert-allowed-hostname").is_some_and(|name| name == "localhost")
    };
    let mut model = at_purpose();
    assert!(is_closed(&model), "a release");
    choose_other_purpose(&mut model);
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Right);
    for (release, expected) in [(Release::Bullseye, false), (Release::Bookworm, true)] {
        let login = logged_in(RootAccess::Sudo, 9, Some(Box::new(Facts::assumed(release))));
        model.answers.nodes.logins.insert("198.18.30.36".parse().expect("an address"), login);
        assert_eq!(is_closed(&model), expected, "the package of {release}");
    }
}

/// Moves from the first application past the last one.
fn choose_other_purpose(model: &mut Model) {
    for _ in Application::with_data() {
        key(model, KeyCode::Right);
    }
    assert!(ui_text(model).contains("[Other]"), "{}", ui_text(model));
}

/// The etcd page, with the cluster's purpose selected.
fn at_purpose() -> Model {
    let mut model = etcd();
    (0..PURPOSE_FIELD).for_each(|_| key(&mut model, KeyCode::Down));
    model
}

/// An unfinished wizard is offered again, with exactly the answers given.
#[test]
fn answers_outlive_the_wizard() {
    assert_eq!(Draft::from_context(&welcome()), None, "nothing was answered");
    let model = etcd();
    let draft = Draft::from_context(&model).expect("answers");
    let text = serde_json::to_string(&draft).expect("JSON");
    let mut again = welcome();
    again.pages.welcome.unfinished = serde_json::from_str(&text).expect("the same");
    again.pages.welcome.select(&again.cx, &MenuItem::ResumeDraft);
    snapshot("welcome-go-on", {
        let mut model = welcome();
        model.pages.welcome.unfinished = Some(draft.clone());
        model.pages.welcome.select(&model.cx, &MenuItem::ResumeDraft);
        model
    });
    let effects = update(&mut again, Msg::Key(KeyCode::Enter.into()));
    assert_eq!(again.page, PageId::Etcd);
    assert_eq!(Draft::from_context(&again), Some(draft));
    let tried = effects.iter().filter(|e| matches!(e, Effect::Job(Job::TryLogin(_)))).count();
    assert_eq!(tried, 5, "every row is tried again");
}

/// Release 0.1 stored answers under their on-screen labels.
#[test]
fn answers_kept_by_an_older_release_still_open() {
    let kept = include_str!("../fixtures/screens/wizard-0.1.json");
    let mut model = welcome();
    model.pages.welcome.unfinished = serde_json::from_str(kept).expect("a draft");
    model.pages.welcome.select(&model.cx, &MenuItem::ResumeDraft);
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Etcd);
    let fields = [0, 1, 2, 3].map(|at| model.answers.etcd.form.text(at).to_owned());
    assert_eq!(fields, ["icc-etcdx", "./icc-etcdx", "etcd-cluster-07", "/var/lib/etcd2"]);
    let rows = [0, 1, 4, 5].map(|at| model.answers.nodes.form.text(at).to_owned());
    assert_eq!(rows, ["etcd-a", "127.0.9.1", "etcd-c", "127.0.9.3"]);
    let draft = Draft::from_context(&model).expect("answers");
    assert_eq!(draft.name(), "icc-etcdx");
    let kept = serde_json::to_value(&draft).expect("JSON");
    let keys: Vec<_> = kept["etcd"].as_object().expect("a table").keys().collect();
    assert_eq!(keys, ["data_dir", "folder", "name", "token"], "no word from the screen");
}

/// Resolved ssh aliases fill in addresses, but never overwrite typed input.
#[test]
fn host_aliases_get_the_addresses_they_stand_for() {
    let mut model = welcome();
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Enter);
    let effects = update(&mut model, Msg::Paste("etcd-a\netcd-b.lab.example\netcd-c\n".to_owned()));
    let asked: Vec<_> = effects
        .iter()
        .filter_map(|effect| match effect {
            Effect::Job(Job::TryLogin(LoginRequest { alias, address: None, .. })) => {
                Some(alias.as_str())
            }
            _ => None,
        })
        .collect();
    assert_eq!(asked, ["etcd-a", "etcd-b.lab.example", "etcd-c"]);
    let way = |host: &str, address: Option<&str>| SshRoute {
        host: Some(host.to_owned()),
        address: address.map(|address| address.parse().expect("one")),
        via: vec!["bastion.example".to_owned()],
        ..SshRoute::default()
    };
    for (name, way) in [
        ("etcd-a", way("etcd-a", Some("192.0.2.1"))),
        ("etcd-b", way("etcd-b.lab.example", Some("192.0.2.2"))),
        ("etcd-c", SshRoute::default()),
    ] {
        update(
            &mut model,
            Msg::Progress(JobProgress::RouteResolved {
                name: name.parse().expect("one"),
                route: way,
            }),
        );
    }
    snapshot("nodes-aliases", {
        let mut copy = welcome();
        copy.page = PageId::Nodes;
        copy.answers.nodes = model.answers.nodes.clone();
        copy
    });
    assert_eq!(model.answers.nodes.form.text(1), "192.0.2.1");
    assert_eq!(model.answers.nodes.form.text(3), "192.0.2.2");
    assert_eq!(model.answers.nodes.form.text(5), "");
}

/// Each error in a row is explained, and Continue jumps to it.
#[test]
fn an_operator_who_errs_in_every_field_is_told_in_words() {
    let mut model = welcome();
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Enter);
    for (paste, says) in [
        ("N1 192.0.2.1", "the name contains 'N'"),
        ("n1 192.0.2.300", "192.0.2.300"),
        ("n1 0.0.0.0", "cannot be reached from other machines"),
        ("n1 192.0.2.1:2380", "has a port"),
        ("n1 192.0.2.1\nn1 192.0.2.2", "repeats n1"),
        ("n1 192.0.2.1\nn2 192.0.2.1", "repeats n1"),
    ] {
        update(&mut model, Msg::Paste(paste.to_owned()));
        model.answers.nodes.form.focus = model.answers.nodes.form.fields.len();
        assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
        assert_eq!(model.page, PageId::Nodes, "{paste}");
        assert!(ui_text(&model).contains(says), "{paste}: {}", ui_text(&model));
    }
    // Terminals send pasted line breaks as CR.
    update(&mut model, Msg::Paste("n1 192.0.2.1\rn2 192.0.2.2\r\nn3 192.0.2.3\r".to_owned()));
    (0..2).for_each(|_| key(&mut model, KeyCode::Enter));
    assert_eq!(model.page, PageId::Etcd);
    for (field, wrong, says) in [
        (0, "Icc", "The name contains 'I'"),
        (1, "", "Name a folder"),
        (2, "a b", "The token contains ' '"),
        (3, "var/lib/etcd", "must start with /"),
        (3, "/", "must start with /"),
    ] {
        let right = model.answers.etcd.form.text(field).to_owned();
        if let Some(field) = model.answers.etcd.form.fields.get_mut(field) {
            field.input = wrong.into();
        }
        model.answers.etcd.form.focus = 5;
        assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty(), "{wrong}");
        assert!(ui_text(&model).contains(says), "{wrong}: {}", ui_text(&model));
        if let Some(field) = model.answers.etcd.form.fields.get_mut(field) {
            field.input = right.into();
        }
    }
}

/// At the review, Back and Esc return to the wizard, and q quits.
#[test]
fn not_yet_leads_back() {
    for code in [KeyCode::Enter, KeyCode::Esc] {
        let mut model = model_at(NO_PACKAGES, 500);
        model.capabilities.back = Some(OpenedFrom::Pages);
        assert!(ui_text(&model).contains("▸ Review"), "{}", ui_text(&model));
        update(&mut model, Msg::Key(KeyCode::Left.into()));
        let effects = update(&mut model, Msg::Key(code.into()));
        let back = |effect: &Effect| matches!(effect, Effect::Exit(Exit::Back));
        assert!(effects.iter().any(back), "{code:?}");
    }
    let mut model = model_at(FOREIGN_DATA, u64::MAX);
    model.capabilities.back = Some(OpenedFrom::Pages);
    let effects = update(&mut model, Msg::Key(KeyCode::Esc.into()));
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Back)]));
}

#[test]
fn machines_that_exist_are_started_not_built() {
    let [mut model, _] = building();
    model.pages.building.machines_exist = true;
    let screen = super::ui_text(&model);
    assert!(screen.contains("Starting the machines") && !screen.contains("Building"), "{screen}");
}

#[test]
fn the_backup_schedule_is_checked_and_can_be_left_out() {
    let mut state = etcd().cx.answers.etcd;
    state.form.set(BACKUPS_FIELD, "0 3 * * *");
    assert!(state.etcd().is_err_and(|message| message.contains("not a systemd calendar event")));
    state.form.set(BACKUPS_FIELD, "");
    assert_eq!(state.etcd().map(|etcd| etcd.backup), Ok(None));
}
