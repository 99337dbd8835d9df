//! The Connect page: choosing an application, naming a second one, and the result.

use std::path::Path;

use crossterm::event::KeyCode;
use quorate::{
    cluster::{EtcdVersion, MemberName, application::Application},
    logic::connect::{
        Client, ClientAccess, ClientKey, Connection,
        client_status::{ClientStatus, Requirements},
        outcome::{Answer, Authentication, Certificate, CertificateChange, Outcome, Proof, Route},
        settings::Settings,
    },
    ui::screen::{
        Effect, Job, JobError, Model, Msg, PageId,
        cluster::{ClusterJob, ClusterResult},
        update,
    },
};

use super::edits::type_text;
use crate::{AGREES, key, model_at, press, snapshot, ui_text, words};

const DAY: i64 = 24 * 60 * 60;

fn started(model: &Model) -> i64 {
    let at = &model.run.started.as_ref().expect("a run").at;
    at.parse::<jiff::Timestamp>().expect("a time").as_second()
}

pub(crate) fn connection(model: &Model, client: Client, days: i64) -> Connection {
    let folder = Path::new("/home/ops/icc-etcd").join(client.label());
    Connection {
        client,
        folder,
        install_dir: None,
        expires_unix: Some(started(model) + days * DAY + 3600),
        way_in: ClientAccess::default(),
    }
}

/// The page of a cluster for Patroni, which has Prometheus and another Patroni already.
pub(crate) fn page() -> Model {
    let mut model = model_at(AGREES, u64::MAX);
    model.capabilities.save = true;
    model.inputs_mut().used_for = Some(Application::Patroni);
    assert!(ui_text(&model).contains("Connect Patroni"), "{}", ui_text(&model));
    let effects = press(&mut model, KeyCode::Enter);
    assert!(matches!(effects[..], [Effect::Job(Job::Cluster(ClusterJob::ListConnections))]));
    let billing = Client { kind: Application::Patroni, name: "billing".parse().ok() };
    let known = vec![
        connection(&model, Application::Prometheus.into(), 200),
        connection(&model, billing, 12),
    ];
    update(&mut model, Msg::Done(ClusterResult::ConnectionsListed(Ok(known)).into()));
    model
}

pub(crate) fn naming() -> Model {
    let mut model = page();
    type_text(&mut model, "\t\t\nqueue");
    model
}

/// Presses Enter, and answers the page's question about the application's key.
fn ask(model: &mut Model, key: Result<ClientKey, JobError>) {
    let effects = press(model, KeyCode::Enter);
    assert!(matches!(effects[..], [Effect::Job(Job::Cluster(ClusterJob::PreviewConnection(_)))]));
    update(model, Msg::Done(ClusterResult::ConnectionPreviewed(key).into()));
}

#[test]
fn the_members_key_takes_one_warning_and_a_deliberate_choice() {
    let members = ClientKey::Members { certificate: "/home/jo/kubernetes.pem".into() };
    let mut model = page();
    ask(&mut model, Ok(members.clone()));
    crate::assert_shows(&model, "Anyone with its key can impersonate a member.");
    assert!(press(&mut model, KeyCode::Enter).is_empty());

    ask(&mut model, Ok(members.clone()));
    key(&mut model, KeyCode::Down);
    let effects = press(&mut model, KeyCode::Enter);
    assert!(
        matches!(&effects[..], [Effect::Job(Job::Cluster(ClusterJob::Connect(_, key)))] if *key == members)
    );
}

#[test]
fn a_connection_that_is_certain_to_fail_asks_for_no_confirmation() {
    let mut model = page();
    ask(&mut model, Err(JobError::new("nothing was written: no certificate for Patroni")));
    assert!(model.dialogs.is_empty());
    crate::assert_shows(&model, "no certificate for Patroni");
}

/// Presses Enter, confirms, and returns the client that the page asks for.
pub(crate) fn submit(model: &mut Model) -> Client {
    ask(model, Ok(ClientKey::Own));
    type_text(model, "yes");
    let effects = press(model, KeyCode::Enter);
    let client = effects.into_iter().find_map(|effect| match effect {
        Effect::Job(Job::Cluster(ClusterJob::Connect(client, _))) => Some(client),
        _ => None,
    });
    client.expect("a job")
}

pub(crate) fn succeed(model: &mut Model, client: &Client) {
    let (connection, version) =
        (connection(model, client.clone(), 365), EtcdVersion::new(3, 6, 18));
    let members: Vec<MemberName> =
        model.run.nodes.iter().map(|node| node.plan.name.clone()).collect();
    let settings = Settings {
        client,
        cluster: &"icc-etcd".parse().expect("a name"),
        members: (model.run.nodes.iter())
            .map(|node| (node.plan.name.clone(), format!("{}:2379", node.plan.address)))
            .collect(),
        server_name: None,
        has_certificate: true,
        version: Some(version),
        folder: &connection.folder,
        install_dir: None,
    };
    let answers = members.into_iter().map(|member| Answer {
        member,
        version,
        authentication: Authentication::Off,
    });
    let outcome = Outcome {
        instructions: settings.instructions("icc-etcd"),
        certificate: connection.expires_unix.map(|end_unix| Certificate {
            is_members: false,
            change: CertificateChange::Issued,
            end_unix,
            is_due: false,
            user: None,
        }),
        connection,
        follow_ups: Vec::new(),
        cluster: "icc-etcd".to_owned(),
        written: Vec::new(),
        moved_aside: Vec::new(),
        proof: Some(Proof { answers: answers.collect(), route: Route::Direct }),
        version: Some(version),
        compacts: true,
        earlier: Vec::new(),
        unrecorded: None,
        now_unix: started(model),
    };
    update(model, Msg::Done(ClusterResult::Connected(Ok(Box::new(outcome))).into()));
}

#[test]
fn the_result_page_offers_the_application_that_the_cluster_is_for() {
    snapshot("connect", page());
    let mut model = page();
    let client = submit(&mut model);
    assert_eq!(client, Application::Patroni.into());
    assert!(press(&mut model, KeyCode::Enter).is_empty(), "one job at a time");
    succeed(&mut model, &client);
    snapshot("connect-patroni", model);
}

#[test]
fn every_application_shows_where_its_files_go() {
    let mut model = page();
    (0..2).for_each(|_| key(&mut model, KeyCode::Up));
    for _ in 0..=Application::all().count() {
        let client = submit(&mut model);
        succeed(&mut model, &client);
        let file = match client.kind {
            Application::Etcdctl => "/etcdctl.env".to_owned(),
            _ => format!("  {}.key  /", client.file_stem()),
        };
        assert!(ui_text(&model).contains(&file), "{}", ui_text(&model));
        key(&mut model, KeyCode::Esc);
        key(&mut model, KeyCode::Down);
    }
    let issued = ui_text(&model).matches("expires in 365 days").count();
    assert_eq!(issued, Application::all().count() + 1, "{}", ui_text(&model));
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::Cluster);
}

#[test]
fn any_other_application_gets_a_name_three_files_and_the_urls() {
    let mut model = page();
    key(&mut model, KeyCode::End);
    crate::assert_shows(&model, "▸ Other");
    assert!(press(&mut model, KeyCode::Enter).is_empty());
    crate::assert_shows(&model, "What do you call the application?");
    key(&mut model, KeyCode::Esc);
    crate::assert_shows(&model, "▸ Other");

    type_text(&mut model, "\nmilvus");
    let client = submit(&mut model);
    assert_eq!(client.label(), "etcdctl-milvus");
    succeed(&mut model, &client);
    snapshot("connect-other", model);
}

#[test]
fn enter_alone_issues_no_key() {
    for mut model in [page(), naming()] {
        for _ in 0..2 {
            ask(&mut model, Ok(ClientKey::Own));
            assert!(press(&mut model, KeyCode::Enter).is_empty());
        }
        ask(&mut model, Ok(ClientKey::Own));
        assert!(ui_text(&model).contains("Connect this application?"), "{}", ui_text(&model));
    }
}

#[test]
fn a_second_application_needs_a_valid_name() {
    snapshot("connect-name", naming());
    let mut model = naming();
    key(&mut model, KeyCode::Char('_'));
    assert!(press(&mut model, KeyCode::Enter).is_empty());
    assert!(ui_text(&model).contains("The name contains '_'"), "{}", ui_text(&model));
    key(&mut model, KeyCode::Backspace);
    assert_eq!(submit(&mut model).label(), "patroni-queue");
}

#[test]
fn a_refusal_is_shown_in_full_and_connects_nothing() {
    let mut model = page();
    submit(&mut model);
    let error =
        "nothing was written: 1 of 5 members did not serve Patroni\n  icc-etcd-2: timed out";
    update(&mut model, Msg::Done(ClusterResult::Connected(Err(JobError::new(error))).into()));
    for part in
        ["Nothing was written: 1 of 5 members", "icc-etcd-2: timed out", "quorate connect patroni"]
    {
        assert!(words(&ui_text(&model)).contains(part), "{}", ui_text(&model));
    }
    key(&mut model, KeyCode::Esc);
    assert_eq!(ui_text(&model).matches("its certificate expires").count(), 2);
}

#[test]
fn an_application_that_needs_new_files_has_a_warning_until_it_gets_them() {
    let mut model = page();
    let mut outdated = connection(&model, Application::Patroni.into(), 200);
    outdated.way_in.hosts.insert("old".to_owned());
    let mut moving = connection(&model, Application::Etcdctl.into(), 200);
    moving.way_in.keeps_issuer = true;
    let required = Requirements { hosts: ["new".to_owned()].into(), ..Requirements::default() };
    let standing = ClientStatus::new(&outdated, &required, "pg", 0);

    update(&mut model, Msg::Done(ClusterResult::ApplicationsChecked(Some(vec![standing])).into()));
    update(
        &mut model,
        Msg::Done(ClusterResult::ConnectionsListed(Ok(vec![outdated, moving])).into()),
    );
    let text = ui_text(&model);
    assert!(text.contains("! out of date") && text.contains("from the old CA"), "{text}");

    let client = submit(&mut model);
    succeed(&mut model, &client);
    key(&mut model, KeyCode::Esc);
    let text = ui_text(&model);
    assert!(!text.contains("! out of date") && text.contains("from the old CA"), "{text}");
}
