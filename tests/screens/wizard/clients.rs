//! Clients, monitoring and backup schedules: in the setup, and for a running cluster.

use std::{collections::BTreeSet, path::Path};

use crossterm::event::KeyCode;
use quorate::{
    app::{edits::EditJob, new_cluster::SaveError},
    cluster::{Cluster, application::Application},
    logic::survey::{firewall::Firewall, firewall_survey::FirewallSurvey},
    ui::screen::{
        Effect, Job, JobError, Model, Msg, PageId,
        cluster::{ClusterJob, ClusterResult},
        update,
        wizard::{
            WizardJob, WizardResult,
            answers::{
                clients,
                draft::Draft,
                etcd::{Purpose, Setting},
                nodes::{LoginResult, SshRoute},
            },
            pages::welcome::MenuItem,
        },
    },
};

use super::navigation::{etcd, welcome};
use crate::{
    NO_PACKAGES, assert_shows,
    cluster::{
        backups::backups,
        connect,
        edits::{read_file, type_text},
    },
    enter, key, model_at, snapshot, ui_text,
};

const SAMPLE: &str = include_str!("../../fixtures/cluster.toml");
const UFW: &str = "caller 198.18.30.1\nfirewall tool ufw\nfirewall place ufw\n";

/// The etcd page of a cluster for Patroni. One node has ufw, and one has firewalld.
pub(crate) fn machines() -> Model {
    let mut model = etcd();
    model.answers.etcd.set_purpose(Purpose::Application(Application::Patroni));
    for (login, tool) in model.answers.nodes.logins.values_mut().zip(["ufw", "firewalld"]) {
        if let LoginResult::LoggedIn { facts: Some(facts), caller, .. } = login {
            facts.firewall = Firewall::parse(&format!("firewall tool {tool}"));
            *caller = "198.18.30.1".parse().ok();
        }
    }
    model
}

pub(crate) fn question() -> Model {
    let mut model = machines();
    enter(&mut model);
    model
}

pub(crate) fn answered() -> Model {
    let mut model = question();
    type_text(&mut model, "10.0.5.7-8, 10.0.6.0/24\n");
    key(&mut model, KeyCode::Right);
    model
}

pub(crate) fn mistyped() -> Model {
    let mut model = question();
    type_text(&mut model, "10.0.5.7 10.0.6.1/24\n");
    model
}

fn list<T: ToString>(networks: &BTreeSet<T>) -> String {
    networks.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

/// Presses Enter until the file is saved, and returns the clients in its `[firewall]`.
fn saved_clients(model: &mut Model) -> Option<String> {
    let saved = (0..3).flat_map(|_| enter(model)).find_map(|effect| match effect {
        Effect::Job(Job::Wizard(WizardJob::Save { answers, .. })) => Some(answers),
        _ => None,
    });
    saved.expect("a saved file").cluster.firewall.map(|policy| list(&policy.clients))
}

#[test]
fn a_firewall_leads_to_the_question_and_its_answer_into_the_file() {
    snapshot("clients", question());
    snapshot("clients-answered", answered());
    let all = "10.0.5.7 10.0.5.8 10.0.6.0/24 198.18.30.1";
    assert_eq!(saved_clients(&mut answered()).as_deref(), Some(all));
    assert_eq!(saved_clients(&mut question()), None, "Enter alone admits nobody");
    for is_editing in [false, true] {
        let mut model = question();
        type_text(&mut model, if is_editing { " " } else { "" });
        update(&mut model, Msg::Paste("10.0.5.7\r10.0.5.9\r".to_owned()));
        enter(&mut model);
        assert_eq!(saved_clients(&mut model).as_deref(), Some("10.0.5.7 10.0.5.9"));
    }
}

#[test]
fn a_second_line_of_addresses_adds_to_the_first() {
    let mut model = question();
    type_text(&mut model, "10.0.5.7\n10.0.5.9\nyes");
    assert_eq!(saved_clients(&mut model).as_deref(), Some("10.0.5.7 10.0.5.9 198.18.30.1"));
}

#[test]
fn a_paste_below_the_field_adds_to_it_unless_it_is_very_long() {
    let mut model = question();
    type_text(&mut model, "10.0.5.7\n");
    update(&mut model, Msg::Paste("a ".repeat(30_000)));
    assert_shows(&model, "a field takes 4096");
    update(&mut model, Msg::Paste("10.0.5.9".to_owned()));
    assert_eq!(model.answers.clients.addresses.text(), "10.0.5.7, 10.0.5.9");
}

#[test]
fn a_mistake_is_shown_whole_on_its_own_page_and_nothing_is_saved() {
    snapshot("clients-mistyped", mistyped());
    let mut model = mistyped();
    (0..2).for_each(|_| key(&mut model, KeyCode::Down));
    assert!(enter(&mut model).is_empty());
    assert_shows(&model, "or 10.0.6.0/24 for its subnet.");

    let mut model = machines();
    model.answers.etcd.field_mut(Setting::Folder).set("");
    enter(&mut model);
    assert_eq!(model.page, PageId::SETTINGS);

    let mut model = answered();
    let exists = SaveError::Exists { file: "cluster.toml".to_owned() };
    update(&mut model, Msg::Done(WizardResult::Saved(Err(exists)).into()));
    enter(&mut model);
    assert_shows(&model, "▸ Saved in");
}

#[test]
fn a_jump_host_is_not_offered_as_this_computer() {
    let mut model = answered();
    for (_, address) in model.answers.nodes.valid_members().into_iter().take(2) {
        let route = SshRoute { via: vec!["gate".to_owned()], ..SshRoute::default() };
        model.answers.nodes.set_route(address, route);
    }
    assert_shows(&model, "its address is not known");
    assert_eq!(saved_clients(&mut model).as_deref(), Some("10.0.5.7 10.0.5.8 10.0.6.0/24"));
}

#[test]
fn the_draft_keeps_the_answer() {
    let first = answered();
    let text = serde_json::to_string(&Draft::unless_empty(&first, &first.answers)).expect("JSON");
    let mut model = welcome();
    model.pages.wizard.welcome.unfinished = serde_json::from_str(&text).expect("a draft");
    model.pages.wizard.welcome.select(&model.cx, &model.answers, &MenuItem::ResumeDraft);
    assert_shows(&model, "4 of 5 pages answered");
    enter(&mut model);
    assert_eq!(model.page, PageId::ETCD);
    model.answers.nodes.logins = first.answers.nodes.logins.clone();
    assert_eq!(clients::policy(&model.answers), clients::policy(&first.answers));
}

fn cluster(text: &str) -> Cluster {
    Cluster::parse(text, Path::new("/lab"), None).expect("a cluster file")
}

fn read_firewalls(model: &mut Model, answer: Result<&str, &str>) {
    let answer = answer.map(FirewallSurvey::parse).map_err(JobError::new);
    update(model, Msg::Done(ClusterResult::FirewallsRead(vec![answer]).into()));
}

/// The Connect page with Patroni selected. The nodes have ufw, with these further lines.
pub(crate) fn connect_page(rules: &str) -> Model {
    let mut model = connect::page();
    model.capabilities.edit = true;
    model.inputs_mut().cluster = Some(cluster(SAMPLE).into());
    read_firewalls(&mut model, Ok(&format!("{UFW}{rules}")));
    model
}

fn open_edit(model: &mut Model, file: &str, answers: &str) {
    if model.page == PageId::Backups {
        key(model, KeyCode::Up);
        enter(model);
    } else {
        crate::letter(model, 'a');
    }
    assert_eq!(model.page, PageId::Edit, "{}", ui_text(model));
    read_file(model, file);
    type_text(model, answers);
}

/// Submits the answers, and returns the edited file.
fn edited(model: &mut Model) -> Cluster {
    let after = enter(model).into_iter().find_map(|effect| match effect {
        Effect::Job(Job::Cluster(ClusterJob::Edit(EditJob::Write { after, .. }))) => Some(after),
        _ => None,
    });
    assert!(after.is_some(), "{}", ui_text(model));
    cluster(&after.unwrap_or_default())
}

#[test]
fn connect_offers_to_admit_the_application_only_behind_a_firewall() {
    snapshot("connect-firewall", connect_page(""));
    assert_shows(
        &connect_page("firewall filter ufw 1 allow any 2379"),
        "Your own rules in ufw open",
    );
    let mut model = connect_page("");
    let client = connect::submit(&mut model);
    connect::succeed(&mut model, &client);
    assert_shows(&model, "Press a to add the machines that run Patroni.");
    open_edit(&mut model, SAMPLE, "10.0.5.7");
    assert_shows(&model, "Which machines run Patroni?");
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::Connect);

    read_firewalls(&mut model, Ok(""));
    crate::letter(&mut model, 'a');
    assert_eq!(model.page, PageId::Connect);
}

#[test]
fn an_edit_shuts_out_only_the_clients_that_it_names() {
    let with_table = format!("{SAMPLE}[firewall]\nclients = ['10.0.1.1', '10.0.1.2']\n");
    for (file, answers, expected) in [
        (SAMPLE, "10.0.5.7\n", "10.0.5.7 10.0.9.0/24"),
        (SAMPLE, "\n10.0.9.0/24", ""),
        (&with_table, "10.0.5.7\t10.0.1.1", "10.0.1.2 10.0.5.7"),
    ] {
        let mut model = connect_page("firewall rule ufw 10.0.9.0/24 2379");
        open_edit(&mut model, file, answers);
        assert_eq!(list(&edited(&mut model).firewall.expect("a table").clients), expected);
    }
}

#[test]
fn a_wrong_list_or_unknown_rules_get_one_sentence() {
    for (answers, firewall, message) in [
        ("\n", Ok(UFW), "Type an address to add or to remove."),
        ("10.0.5.7", Ok(""), "✗ There is no firewall on the nodes"),
        ("db1", Ok(UFW), "db1 is not an IP address or a subnet"),
        ("\n10.0.5.7", Ok(UFW), "10.0.5.7 is not in the list"),
        ("10.0.5.7", Err("timed out"), "✗ Cannot read the firewalls: timed out."),
    ] {
        let mut model = connect_page("");
        open_edit(&mut model, SAMPLE, answers);
        read_firewalls(&mut model, firewall);
        assert!(enter(&mut model).is_empty());
        assert_shows(&model, message);
    }
}

fn prometheus() -> Model {
    let mut model = connect_page("firewall rule ufw 10.0.9.0/24 2379");
    while !ui_text(&model).contains(&format!("▸ {}", Application::Prometheus)) {
        key(&mut model, KeyCode::Down);
    }
    let mut file = cluster(SAMPLE);
    file.etcd_mut().settings.clear();
    model.inputs_mut().cluster = Some(file.into());
    model
}

/// The sample file, with only this value for the metrics port.
fn with_metrics(urls: &str) -> String {
    let mut file = cluster(SAMPLE);
    let setting = Some(("listen-metrics-urls".to_owned(), urls.to_owned()));
    file.etcd_mut().settings = setting.filter(|_| !urls.is_empty()).into_iter().collect();
    file.to_toml()
}

pub(crate) fn monitoring() -> Model {
    let mut model = prometheus();
    open_edit(&mut model, &with_metrics(""), "10.0.7.7");
    model
}

#[test]
fn prometheus_is_offered_a_metrics_port_and_the_clients_keep_their_rules() {
    snapshot("connect-prometheus", prometheus());
    snapshot("edit-monitoring", monitoring());
    for (before, after) in [
        ("", "http://{address}:2381"),
        (
            "http://127.0.0.1:2381,https://0.0.0.0:9379",
            "https://0.0.0.0:9379,http://{address}:2381",
        ),
        ("http://0.0.0.0:9379", "http://0.0.0.0:9379"),
    ] {
        let mut model = prometheus();
        open_edit(&mut model, &with_metrics(before), "10.0.7.7\n");
        let file = edited(&mut model);
        assert_eq!(file.etcd.settings["listen-metrics-urls"], after);
        let policy = file.firewall.expect("a table");
        assert_eq!([list(&policy.clients), list(&policy.metrics)], ["10.0.9.0/24", "10.0.7.7"]);
    }
    let mut model = prometheus();
    open_edit(&mut model, &with_metrics("https://0.0.0.0:2381"), "\n");
    assert!(enter(&mut model).is_empty());
    assert_shows(&model, "already serves metrics with TLS");
}

pub(crate) fn backups_page() -> Model {
    let mut model = backups();
    model.capabilities.edit = true;
    model.inputs_mut().cluster = Some(cluster(SAMPLE).into());
    model
}

#[test]
fn the_backups_page_adds_a_schedule() {
    snapshot("backups-schedule", backups_page());
    let mut model = backups_page();
    open_edit(&mut model, SAMPLE, "03:30\n14");
    let policy = edited(&mut model).backup.policy.clone().expect("a schedule");
    assert_eq!((policy.schedule.as_str(), policy.keep), ("03:30", 14));
    for (answers, message) in
        [("0 3 * * *\n", "not a systemd calendar event"), ("\n0", "how many backups to keep")]
    {
        let mut model = backups_page();
        open_edit(&mut model, SAMPLE, answers);
        assert!(enter(&mut model).is_empty());
        assert_shows(&model, message);
        key(&mut model, KeyCode::Esc);
        assert_eq!(model.page, PageId::Backups);
    }
}

#[test]
fn the_review_of_a_first_setup_lists_the_backup_timer() {
    let mut model = model_at(NO_PACKAGES, 500);
    model.inputs_mut().cluster = Some(cluster(&format!("{SAMPLE}[backup]\n")).into());
    assert_shows(&model, "Backups daily; the last seven stay in /var/backups/etcd");
}

#[test]
fn enter_passes_the_addresses_to_remove_and_leads_to_the_plan() {
    let mut model = monitoring();
    enter(&mut model);
    let screen = crate::ui_text(&model);
    assert!(screen.contains("▸ Remove") && screen.contains("Enter see the plan"), "{screen}");
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects[..], [Effect::Job(Job::Cluster(ClusterJob::Edit(_)))]));
}
