//! The Certificates page with files that are on the nodes, and the lab's choice that follows.

use crossterm::event::KeyCode::{self, Down, Enter, Esc, Home, Right};
use quorate::{
    app::new_cluster::{NewCluster, Source},
    cluster::{Etcd, Member},
    logic::survey::pem_files::KeyMatch,
    pki::{Authority, Subject},
    runtime::{
        fetch::{
            offer::{CertificateFile, KeyFile, NodeFolder, Offer, Presence},
            search::{SearchRequest, SearchResult},
        },
        ssh::connect::RootAccess,
    },
    ui::screen::{
        Effect, Job, JobError, Model, Msg, PageId, update,
        wizard::{
            WizardJob, WizardResult,
            answers::{
                draft::Draft,
                nodes::{LoginResult, LoginStage},
            },
        },
    },
};

use super::navigation::{logged_in, welcome};
use crate::{key, snapshot, ui_text};

const NOW: i64 = 1_795_000_000;

fn press(model: &mut Model, keys: &[KeyCode]) -> Vec<Effect> {
    keys.iter().flat_map(|code| update(model, Msg::Key((*code).into()))).collect()
}

#[track_caller]
fn assert_shows(model: &Model, text: &str) {
    assert!(ui_text(model).contains(text), "no {text:?} on\n{}", ui_text(model));
}

/// The wizard after Nodes, while the logins are still being tried.
fn waiting() -> Model {
    let mut model = welcome();
    model.capabilities.fetch = true;
    press(&mut model, &[Down, Enter]);
    let list = (1..=5).map(|n| format!("icc-etcd-{n} 192.0.2.{n}\n")).collect();
    update(&mut model, Msg::Paste(list));
    key(&mut model, Enter);
    model
}

fn finish_logins(model: &mut Model, login: &LoginResult) -> Vec<Effect> {
    let finish = |n| {
        let address = format!("192.0.2.{n}").parse().expect("an address");
        update(
            model,
            Msg::Done(WizardResult::LoginFinished { address, login: login.clone() }.into()),
        )
    };
    (1..=5).flat_map(finish).collect()
}

fn search_request(effects: Vec<Effect>) -> SearchRequest {
    let request = effects.into_iter().find_map(|effect| match effect {
        Effect::Job(Job::Wizard(WizardJob::SearchNodes(request))) => Some(*request),
        _ => None,
    });
    request.expect("a search")
}

fn log_in(model: &mut Model) -> SearchRequest {
    search_request(finish_logins(model, &logged_in(RootAccess::Sudo, 9, None)))
}

fn deliver(model: &mut Model, request: &SearchRequest, offers: Vec<Offer>) {
    let result = SearchResult { offers, searched: request.nodes.clone() };
    let request = Box::new(request.clone());
    update(model, Msg::Done(WizardResult::NodesSearched { request, result }.into()));
}

/// The lab's files on every node, valid for a year and for the first `addresses`.
fn offer(request: &SearchRequest, addresses: usize, age_days: i64, matches: KeyMatch) -> Offer {
    let ca = Authority::new("Kubernetes", NOW, 1825).expect("a CA");
    let ips = request.members.iter().take(addresses).map(|member| member.address.ip()).collect();
    let subject = Subject { common_name: "kubernetes".to_owned(), dns: Vec::new(), ips };
    let pair = ca.issue(&subject, NOW, 365).expect("a pair");

    let folder = |member: &Member| {
        let root = CertificateFile::parse("ca.pem", ca.cert_pem().expect("PEM")).expect("a CA");
        let mut leaf =
            CertificateFile::parse("kubernetes.pem", pair.cert_pem.clone()).expect("PEM");
        leaf.key = Some(KeyFile { name: "kubernetes-key.pem".to_owned(), matches });
        NodeFolder {
            member: member.clone(),
            path: "/home/student".to_owned(),
            files: vec![root, leaf],
        }
    };
    let folders: Vec<_> = request.members.iter().map(folder).collect();
    let copies: Vec<_> = folders.iter().collect();
    let offer = Offer::choose(request, &copies, NOW + age_days * 86_400).expect("an offer");
    Offer { is_in_home: true, ..offer }
}

fn good(request: &SearchRequest) -> Offer {
    offer(request, 5, 1, KeyMatch::Yes)
}

fn page_with(offers: impl Fn(&SearchRequest) -> Vec<Offer>) -> Model {
    let mut model = waiting();
    let request = log_in(&mut model);
    deliver(&mut model, &request, offers(&request));
    model
}

pub(crate) fn searching() -> Model {
    let mut model = waiting();
    log_in(&mut model);
    model
}

pub(crate) fn found() -> Model {
    page_with(|request| vec![good(request)])
}

pub(crate) fn mixed() -> Model {
    page_with(|request| {
        let mut home = good(request);
        home.pairs[1].presence = Presence::Different;
        home.pairs[4].presence = Presence::Missing;
        vec![home, Offer { folder: "/etc/etcd".to_owned(), is_in_home: false, ..good(request) }]
    })
}

pub(crate) fn rejected() -> Model {
    page_with(|request| vec![offer(request, 4, 400, KeyMatch::No)])
}

/// Presses `keys`, and then saves from the etcd page.
fn save(model: &mut Model, keys: &[KeyCode]) -> NewCluster {
    press(model, keys);
    let answers = press(model, &[Enter]).into_iter().find_map(|effect| match effect {
        Effect::Job(Job::Wizard(WizardJob::Save { answers, .. })) => Some(*answers),
        _ => None,
    });
    answers.expect("it is saved")
}

#[test]
fn pages() {
    snapshot("certificates-made", page_with(|_| Vec::new()));
    snapshot("certificates-found", found());
    snapshot("certificates-found-mixed", mixed());
    snapshot("certificates-found-rejected", rejected());
    let mut model = found();
    key(&mut model, Enter);
    snapshot("etcd-used-for-lab", model);
}

#[test]
fn the_labs_files_preselect_the_labs_cluster() {
    let lab = save(&mut found(), &[Enter]);
    assert!(lab.cluster.purpose.is_lab());
    assert_eq!(
        (lab.cluster.token.as_str(), &*lab.cluster.etcd),
        ("etcd-cluster-0", &Etcd::default())
    );

    let mut elsewhere = page_with(|request| vec![Offer { is_in_home: false, ..good(request) }]);
    assert!(!save(&mut elsewhere, &[Enter]).cluster.purpose.is_lab());
}

#[test]
fn the_labs_files_in_a_named_folder_select_the_lab_unless_it_is_etcds_own() {
    for (folder, is_lab) in [("/home/student/Downloads", true), ("/etc/etcd", false)] {
        let mut model = page_with(|_| Vec::new());
        let typed = format!("icc-etcd-2:{folder}");
        let request = search_request(update(&mut model, Msg::Paste(typed)));
        let offer = Offer { folder: folder.to_owned(), is_in_home: false, ..good(&request) };
        deliver(&mut model, &request, vec![offer]);
        assert_eq!(save(&mut model, &[Enter]).cluster.purpose.is_lab(), is_lab, "{folder}");
    }
}

#[test]
fn a_new_ca_in_place_of_the_labs_faulty_files_keeps_the_lab() {
    let saved = save(&mut rejected(), &[Right, Right, Enter]);
    assert!(saved.source == Source::Generated && saved.cluster.purpose.is_lab());
}

#[test]
fn only_the_files_that_the_user_agrees_to_are_fetched() {
    let folder = |keys: &[KeyCode]| match save(&mut mixed(), keys).source {
        Source::OnNodes(offer) => Some(offer.folder),
        _ => None,
    };
    assert_eq!(folder(&[Enter]).as_deref(), Some("/home/student"));
    assert_eq!(folder(&[Down, Enter]).as_deref(), Some("/etc/etcd"));
    assert_eq!(folder(&[Enter, Esc, Right, Right, Enter]), None);

    for mut model in [searching(), rejected()] {
        key(&mut model, Enter);
        assert_shows(&model, "Looking for certificates");
    }
}

#[test]
fn an_early_enter_creates_a_ca_only_if_the_machines_have_none() {
    for (has_some, page) in [(false, PageId::ETCD), (true, PageId::CERTIFICATES)] {
        let mut model = waiting();
        let request = log_in(&mut model);
        press(&mut model, &[Enter, Enter]);
        deliver(&mut model, &request, Vec::from_iter(has_some.then(|| good(&request))));
        assert_eq!(model.page, page);
        assert!(!model.answers.certificates.on_nodes.is_accepted);
    }
}

#[test]
fn a_late_find_leaves_the_selection_and_the_field_alone() {
    let after = |keys: &[KeyCode]| {
        let mut model = waiting();
        let request = log_in(&mut model);
        press(&mut model, keys);
        deliver(&mut model, &request, vec![good(&request)]);
        model
    };
    assert_shows(&after(&[Down, Enter, KeyCode::Char('q')]), "▸ Folder     q");

    let mut model = after(&[Down]);
    assert_shows(&model, "▸ Use my files");
    assert!(matches!(save(&mut model, &[Down, Down, Enter, Enter]).source, Source::OnNodes(_)));
}

#[test]
fn a_folder_can_be_on_one_node_or_on_all() {
    for (typed, folder) in
        [("icc-etcd-2:~", ""), ("jo@192.0.2.2:~/tls", "tls"), ("icc-etcd-2:/a@b", "/a@b")]
    {
        let mut model = found();
        let request = search_request(update(&mut model, Msg::Paste(typed.to_owned())));
        assert_eq!((request.nodes.len(), request.folder.as_deref()), (1, Some(folder)));
        deliver(&mut model, &request, Vec::new());
        assert_shows(&model, "icc-etcd-2 has no certificate for a member in");
        assert_eq!(search_request(press(&mut model, &[Esc])).folder, None);
    }

    let mut model = page_with(|_| Vec::new());
    assert_shows(&model, "The machines have none.");
    let effect = update(&mut model, Msg::Paste("/srv/tls".to_owned())).pop();
    let Some(Effect::Job(Job::Wizard(WizardJob::ReadFolder(request)))) = effect else {
        panic!("not read")
    };
    let result = Err(JobError::new("No folder /srv/tls."));
    let request = search_request(update(
        &mut model,
        Msg::Done(WizardResult::FolderRead { request, result }.into()),
    ));
    assert_eq!((request.nodes.len(), request.folder.as_deref()), (5, Some("/srv/tls")));
    deliver(&mut model, &request, vec![good(&request)]);
    assert!(matches!(save(&mut model, &[Enter]).source, Source::OnNodes(_)));
}

#[test]
fn a_drafts_logins_that_turn_out_to_need_the_user_open_access() {
    let mut model = resume(&found());
    assert_eq!(model.page, PageId::CERTIFICATES);
    let refused = LoginResult::Failed { stage: LoginStage::NewKey, reason: "new".to_owned() };
    finish_logins(&mut model, &refused);
    assert_shows(&model, "▸ Access");
}

#[test]
fn machines_that_were_not_searched_are_not_said_to_have_no_certificates() {
    let mut model = waiting();
    let silent = LoginResult::Failed { stage: LoginStage::Connect, reason: "timeout".to_owned() };
    finish_logins(&mut model, &silent);
    assert_shows(&model, "Continue anyway");
    press(&mut model, &[Down, Enter]);
    assert_shows(&model, "quorate could not look on the machines");
}

fn resume(before: &Model) -> Model {
    let mut model = welcome();
    model.capabilities.fetch = true;
    model.pages.wizard.welcome.unfinished = Draft::unless_empty(before, &before.answers);
    press(&mut model, &[Down, Down, Enter]);
    model
}

#[test]
fn a_draft_asks_for_the_key_again_and_keeps_its_purpose() {
    for (keys, token) in [(&[][..], "etcd-cluster-0"), (&[Home][..], "icc-etcd-2026")] {
        let mut before = found();
        key(&mut before, Enter);
        press(&mut before, keys);

        let mut model = resume(&before);
        let request = log_in(&mut model);
        deliver(&mut model, &request, vec![good(&request)]);
        assert_shows(&model, "▸ Use them");

        let saved = save(&mut model, &[Enter]);
        assert_eq!(saved.cluster.token.as_str(), token);
        assert_eq!(
            [saved.cluster.purpose.is_lab(), saved.cluster.backup.policy.is_none()],
            [keys.is_empty(); 2]
        );
    }
}
