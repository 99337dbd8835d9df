//! The changes that edit the cluster file, and the ways to them from the Cluster page.

use std::path::Path;

use crossterm::event::KeyCode;
use quorate::{
    app::edits::{ClusterFile, EditJob, EditReport},
    cluster::Cluster,
    logic::{
        findings::{Diagnosis, Finding, Fix, Key, Wording, found, values, warning},
        record::{Event, Observation, Record, RunOutcome, change::PlannedChange},
        steps::Operation,
    },
    pki::Validity,
    runtime::ssh::prompt::Prompt,
    ui::screen::{
        Context, Effect, Exit, Job, JobError, JobResult, Model, Msg, OpenedFrom, Overlay, PageId,
        RunCommand,
        cluster::{
            ClusterJob, ClusterResult,
            edits::{EditKind, NewMember, NewMemberError},
            live::backups::BackupJob,
        },
        update,
    },
};

use super::changes::changes;
use crate::{
    FOREIGN_DATA, HEALTHY, NO_PACKAGES, assert_shows, enter, key, model_at, run::operations::emit,
    snapshot, ui_text, words,
};

const SAMPLE: &str = include_str!("../../fixtures/cluster.toml");

pub(crate) fn type_text(model: &mut Model, text: &str) {
    for ch in text.chars() {
        key(
            model,
            match ch {
                '\n' => KeyCode::Enter,
                '\t' => KeyCode::Tab,
                _ => KeyCode::Char(ch),
            },
        );
    }
}

pub(crate) fn read_file(model: &mut Model, text: &str) {
    let cluster = Cluster::parse(text, Path::new("/lab"), None).expect("a cluster file");
    let file = ClusterFile { text: text.to_owned(), cluster: cluster.into() };
    update(model, Msg::Done(ClusterResult::Edit(Ok(EditReport::Read(Box::new(file)))).into()));
}

pub(crate) fn menu() -> Model {
    let mut model = changes();
    (model.capabilities.edit, model.capabilities.backups) = (true, true);
    key(&mut model, KeyCode::Home);
    model
}

fn answered(kind: EditKind, answers: &str) -> Model {
    let mut model = menu();
    EditKind::ALL
        .iter()
        .take_while(|other| **other != kind)
        .for_each(|_| key(&mut model, KeyCode::Down));
    assert!(matches!(
        enter(&mut model)[..],
        [Effect::Job(Job::Cluster(ClusterJob::Edit(EditJob::Read)))]
    ));
    read_file(&mut model, SAMPLE);
    type_text(&mut model, answers);
    model
}

#[test]
fn an_older_copy_of_the_cluster_file_is_not_edited() {
    for position in 0..EditKind::ALL.len() {
        let mut model = menu();
        emit(&mut model, found(Key::OLDER_FILE, None, values!()));
        (0..position).for_each(|_| key(&mut model, KeyCode::Down));
        assert!(enter(&mut model).is_empty() && enter(&mut model).is_empty(), "no job");
        assert!(ui_text(&model).contains("This cluster file is older"), "{}", ui_text(&model));
        key(&mut model, KeyCode::Esc);
        assert_eq!(model.page, PageId::Changes);
    }
}

pub(crate) fn adding() -> Model {
    answered(EditKind::AddMember, "192.0.2.37")
}

pub(crate) fn upgrading() -> Model {
    answered(EditKind::Upgrade, "")
}

/// Submits the machines, and lets each login find this host name. A DNS name leads to 192.0.2.99.
fn log_in(model: &mut Model, host_name: Result<&str, NewMemberError>) -> Vec<Effect> {
    let result = login_result(model, host_name);
    update(model, result)
}

fn login_result(model: &mut Model, host_name: Result<&str, NewMemberError>) -> Msg {
    let machines = enter(model).into_iter().find_map(|effect| match effect {
        Effect::Job(Job::Cluster(ClusterJob::FindMembers(machines))) => Some(machines),
        _ => None,
    });
    let machines = machines.ok_or_else(|| ui_text(model)).expect("a login");
    let result = host_name.map(|name| {
        let members = machines.iter().map(|machine| NewMember {
            host_name: name.parse().ok(),
            address: machine.address.unwrap_or("192.0.2.99".parse().expect("an address")),
            ssh_host: machine.ssh_host(),
            login: machine.login.clone(),
        });
        members.collect()
    });
    Msg::Done(ClusterResult::MembersFound { machines, result }.into())
}

/// Does what the front end does when `effects` close the screen, and `next` follows.
fn switch(mut model: Model, effects: &[Effect], mut next: Model) -> Model {
    let exit = effects.iter().find_map(|effect| match effect {
        Effect::Exit(exit) => Some(*exit),
        _ => None,
    });
    let exit = exit.expect("the screen closes");
    next.capabilities = model.capabilities;
    next.capabilities.back =
        (exit == Exit::Requested).then_some(OpenedFrom::Cluster { in_wizard: false });
    next.inherit(model.take_origin(exit));
    next
}

/// The run that plans a new setting, after `ms` milliseconds.
fn plan_of_setting(answers: &str, ms: u64) -> Model {
    let mut form = answered(EditKind::Setting, answers);
    let effects = update(&mut form, Msg::Done(ClusterResult::Edit(Ok(EditReport::Done)).into()));
    switch(form, &effects, model_at(NO_PACKAGES, ms))
}

#[test]
fn back_from_a_plan_returns_to_the_filled_form_while_the_cluster_is_checked() {
    let mut plan = plan_of_setting("max-wals\n7\n", 500);
    assert_eq!(plan.page, PageId::Review);
    let effects = update(&mut plan, Msg::Key(KeyCode::Esc.into()));
    let mut model = switch(plan, &effects, Model::default());
    type_text(&mut model, "0");
    for line in crate::AGREES.lines() {
        update(&mut model, Msg::Run(Box::new(serde_json::from_str(line).expect("an event"))));
        assert_shows(&model, "Setting max-wals ▸ Value 70");
    }

    key(&mut model, KeyCode::Esc);
    assert_shows(&model, "▸ Change a setting");
    for code in [KeyCode::Up, KeyCode::Enter, KeyCode::Esc, KeyCode::Down, KeyCode::Enter] {
        key(&mut model, code);
    }
    assert_shows(&model, "▸ Setting max-wals Value 70");
}

#[test]
fn back_from_the_plan_of_a_restore_lists_the_backups_again() {
    let requested = [Effect::Exit(Exit::Requested)];
    let plan = switch(crate::cluster::backups::backups(), &requested, model_at(HEALTHY, 100));
    let mut model = switch(plan, &[Effect::Exit(Exit::Back)], model_at(HEALTHY, 100));
    model.capabilities.backups = true;

    let tick = Msg::Tick(model.now);
    assert!(matches!(
        update(&mut model, tick)[..],
        [Effect::Job(Job::Cluster(ClusterJob::Backup(BackupJob::List)))]
    ));
    assert_eq!(model.page, PageId::Backups);
}

#[test]
fn a_plan_that_has_started_does_not_lead_back_to_its_form() {
    let mut plan = plan_of_setting("max-wals\n7\n", 500);
    emit(&mut plan, Event::Confirmed);
    assert!(plan.take_origin(Exit::Back).is_none());
}

pub(crate) fn rejected(flag: &str, value: &str, message: &str) -> Model {
    let mut plan = plan_of_setting(&format!("{flag}\n{value}\n"), 0);
    let values = values!(flag = flag, value = value, version = "3.4.23");
    let mut refusal = found(Key::REJECTED_SETTING, None, values);
    refusal.evidence.push(message.to_owned());
    emit(&mut plan, refusal);
    let verdict = Record::new(
        1,
        Event::Judged {
            ended: RunOutcome::Refused,
            continue_with: None,
            has_proved_data_equal: false,
        },
    );
    let effects = update(&mut plan, Msg::Run(Box::new(verdict)));

    let mut model = switch(plan, &effects, model_at(crate::AGREES, u64::MAX));
    read_file(&mut model, SAMPLE);
    model
}

#[test]
fn a_setting_that_etcd_rejects_is_an_error_under_its_field() {
    snapshot("edit-rejected", rejected("quota-backend-bytes", "4G", "parse error"));
    for (flag, value, message, field, advice) in [
        ("quota-backend-bytes", "4G", "parse error", "Value 4G", "4294967296"),
        ("heartbeat-interval", "200ms", "parse error", "Value 200ms", "Give milliseconds"),
        ("max-walls", "7", "flag provided but not defined", "Setting max-walls", "no setting of"),
    ] {
        let model = rejected(flag, value, message);
        assert_shows(&model, &format!("▸ {field} ✗ etcd 3.4.23 does not accept"));
        assert_shows(&model, advice);
    }
}

#[test]
fn a_declined_host_key_returns_to_the_form_with_a_message() {
    let mut model = adding();
    assert!(log_in(&mut model, Err(NewMemberError::DeclinedKey("n6".to_owned()))).is_empty());
    assert_shows(&model, "✗ The host key of n6 was not accepted");
    assert_shows(&model, "▸ 192.0.2.37");

    let mut plan = plan_of_setting("max-wals\n7\n", 0);
    let [host, key_type, fingerprint] = ["n2", "ssh-ed25519", "SHA256:x"].map(str::to_owned);
    let prompt = Prompt::HostKey { host, address: None, key_type, fingerprint, replaces: None };
    update(&mut plan, Msg::Prompt { id: 0, prompt });
    let effects = enter(&mut plan);
    let model = switch(plan, &effects, Model::default());
    assert_shows(&model, "▸ Value 7 ✗ The host key of n2 was not accepted");
}

#[test]
fn a_new_member_is_one_line_and_has_its_machines_name_unless_it_is_given_one() {
    for (typed, host_name, entry) in [
        ("192.0.2.37", "db6", "name = db6 address = 192.0.2.37"),
        ("192.0.2.37", "icc-etcd-1", "name = member-6 address = 192.0.2.37"),
        ("queen 192.0.2.37", "db6", "name = queen address = 192.0.2.37"),
        ("192.0.2.37\tqueen", "db6", "name = queen address = 192.0.2.37"),
        (
            "jo@192.0.2.37:2222",
            "db6",
            "name = db6 address = 192.0.2.37 ssh_user = jo ssh_port = 2222",
        ),
        ("qa.example.org", "", "name = qa address = 192.0.2.99 ssh_host = qa.example.org"),
        ("192.0.2.7\t\t192.0.2.37", "db6", "name = db6 address = 192.0.2.37 ssh_host = 192.0.2.7"),
    ] {
        let effects = log_in(&mut answered(EditKind::AddMember, typed), Ok(host_name));
        let added = written(&effects).1.strip_prefix(SAMPLE).expect("the old text stays");
        assert_eq!(words(added), format!("[[members]] {entry}"), "{typed}");
    }
}

#[test]
fn a_login_leads_to_no_plan_once_the_user_has_typed_or_left() {
    for code in [KeyCode::Backspace, KeyCode::Esc] {
        let mut model = adding();
        let result = login_result(&mut model, Ok("db6"));
        assert!(matches!(update(&mut model, Msg::Key(code.into()))[..], [Effect::CancelLogins]));
        assert!(update(&mut model, result).is_empty());
    }
}

#[test]
fn text_that_is_typed_before_the_file_is_read_stays_and_tab_completes_the_release() {
    let mut model = menu();
    (0..2).for_each(|_| key(&mut model, KeyCode::Down));
    type_text(&mut model, "\n3.5.30\n/sr");
    read_file(&mut model, SAMPLE);
    assert_shows(&model, "Version 3.5.30");
    let effects = update(&mut model, Msg::Key(KeyCode::Tab.into()));
    assert!(matches!(&effects[..], [Effect::Job(Job::CompletePath { prefix })] if prefix == "/sr"));
}

pub(crate) fn unreadable() -> Model {
    let mut model = Model::from(Context { page: PageId::Unreadable, ..Context::default() });
    let page = &mut model.pages.run.unreadable;
    "/lab/cluster.toml, line 42: not valid TOML".clone_into(&mut page.error);
    let mut lines: Vec<_> = include_str!("../../fixtures/cluster.toml").lines().collect();
    lines.insert(41, "address = 192.0.2.37");
    (page.file, page.line) = (Some(lines.join("\n")), Some(42));
    model
}

#[test]
fn an_unreadable_file_is_shown_at_its_problem() {
    assert!(ui_text(&unreadable()).contains("✗  42  address = 192.0.2.37"));
    snapshot("unreadable", unreadable());
}

#[test]
fn each_change_shows_its_edit_and_then_asks_for_its_plan() {
    snapshot("changes-all", menu());
    snapshot("edit-add", adding());
    for (kind, answers, line) in [
        (EditKind::Setting, "snapshot-count=5000\n", "+ snapshot-count = 5000"),
        (EditKind::Setting, "--snapshot-count 5000\n", "+ snapshot-count = 5000"),
        (EditKind::Setting, "log-level = \"warn\"\n", "+ log-level = \"warn\""),
        (EditKind::RemoveMember, "icc-etcd-2", "- address = \"192.0.2.33\""),
        (EditKind::Upgrade, "\n", "+ version = \"3.5.37\""),
        (EditKind::Setting, "ETCD_SNAPSHOT_COUNT\n5000", "+ snapshot-count = 5000"),
    ] {
        let mut model = answered(kind, answers);
        assert!(ui_text(&model).contains(line), "{line}\n{}", ui_text(&model));
        let effects = enter(&mut model);
        let [
            Effect::Job(Job::Cluster(ClusterJob::Edit(EditJob::Write {
                before,
                after,
                new_member,
            }))),
        ] = effects.as_slice()
        else {
            panic!("no job on\n{}", ui_text(&model));
        };
        assert_eq!((before.as_str(), after.contains(&line[2..])), (SAMPLE, line.starts_with('+')));
        assert_eq!(*new_member, None);
        assert!(enter(&mut model).is_empty(), "one job at a time");
        let effects =
            update(&mut model, Msg::Done(ClusterResult::Edit(Ok(EditReport::Done)).into()));
        assert!(matches!(effects[..], [Effect::Exit(Exit::Requested)]));
        assert_eq!(
            model.inputs.request.consents.remove,
            Vec::from_iter((kind == EditKind::RemoveMember).then_some(answers))
        );
    }
    for (days, expected) in [("90", Validity::Days(90)), ("", Validity::AsLongAsCa)] {
        let effects = enter(&mut answered(EditKind::Renew, days));
        assert!(matches!(
            effects[..],
            [Effect::Job(Job::Cluster(ClusterJob::Edit(EditJob::Renew { validity })))]
                if validity == expected
        ));
    }
}

#[test]
fn a_wrong_answer_gets_one_sentence_and_writes_nothing() {
    for (kind, answers, message) in [
        (EditKind::AddMember, "", "Type the machine's name or address."),
        (EditKind::AddMember, "192.0.2.32", "192.0.2.32 is already used"),
        (EditKind::AddMember, "192.0.2.37\ta\"b", "contains '\"'"),
        (EditKind::Upgrade, "3.6\n", "is not an etcd release"),
        (EditKind::Setting, "\n1", "Type the setting's name."),
        (EditKind::Setting, "max-wals\n", "the file does not set max-wals"),
        (EditKind::Setting, "data-dir", "use data_dir"),
        (EditKind::Renew, "0", "Type a number of days from 1 to 3650."),
    ] {
        let mut model = answered(kind, answers);
        assert!(enter(&mut model).is_empty(), "{answers}");
        assert_shows(&model, &words(message));
        assert!(update(&mut model, Msg::Key(KeyCode::Esc.into())).is_empty());
        assert_eq!(model.page, PageId::Changes);
    }
}

#[test]
fn after_a_failed_write_the_answers_apply_to_the_newest_file() {
    let mut model = adding();
    log_in(&mut model, Ok("n6"));
    let effects = update(
        &mut model,
        Msg::Done(ClusterResult::Edit(Err(JobError::new("it was changed"))).into()),
    );
    assert!(matches!(effects[..], [Effect::Job(Job::Cluster(ClusterJob::Edit(EditJob::Read)))]));
    read_file(&mut model, &format!("# newer\n{SAMPLE}"));
    assert!(ui_text(&model).contains("✗ It was changed."));
    let effects = enter(&mut model);
    let [Effect::Job(Job::Cluster(ClusterJob::Edit(EditJob::Write { after, .. })))] =
        effects.as_slice()
    else {
        panic!("a job")
    };
    assert!(after.starts_with("# newer") && after.ends_with("\"n6\"\naddress = \"192.0.2.37\"\n"));
}

#[test]
fn a_member_that_was_deleted_from_the_file_is_counted_and_can_be_removed() {
    let mut model = model_at(HEALTHY, u64::MAX);
    model.capabilities.edit = true;
    model.run.nodes.pop();
    let screen = ui_text(&model);
    for text in ["· 5 members ·", "two of its five members", "▸ Remove icc-etcd-5"] {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
    enter(&mut model);
    let (text, _) = SAMPLE.rsplit_once("[[members]]").expect("a member");
    read_file(&mut model, text);
    type_text(&mut model, "icc-etcd-5");
    let effects = enter(&mut model);
    assert!(
        matches!(&effects[..], [Effect::Job(Job::Cluster(ClusterJob::Edit(EditJob::Write { after, .. })))] if after == text)
    );
    update(&mut model, Msg::Done(ClusterResult::Edit(Ok(EditReport::Done)).into()));
    assert_eq!(model.inputs.request.consents.remove, ["icc-etcd-5"]);
}

#[test]
fn the_plan_lists_a_member_that_stays_although_it_is_not_in_the_file() {
    let mut model = Model::default();
    for line in include_str!("../../fixtures/screens/rolled-back.ndjson").lines() {
        if model.page != PageId::Review {
            update(&mut model, Msg::Run(Box::new(serde_json::from_str(line).expect("an event"))));
        }
    }
    model.run.nodes.pop();
    let screen = crate::draw(&model, 80, 40).backend().to_string();
    assert!(screen.contains("not in the file   icc-etcd-5  stays until"), "{screen}");

    let id = model.run.nodes[0].plan.id;
    let mut voter = model.run.changes.voters()[0].clone();
    voter.name = id.to_string().parse().expect("a name");
    for removed_id in [None, Some(id)] {
        let title = "Remove old".to_owned();
        let change =
            PlannedChange { serial: 9, title, differences: Vec::new(), removes: None, removed_id };
        let (sentences, finished) = Default::default();
        let changes = Observation::Changes { sentences, remaining: vec![change], finished };
        for what in [Observation::Voters { voters: vec![voter.clone()] }, changes] {
            emit(&mut model, Event::Seen { what });
        }
        let screen = crate::draw(&model, 80, 40).backend().to_string();
        assert_eq!(screen.contains("stays until"), removed_id.is_none(), "{screen}");
    }
}

#[test]
fn a_member_is_selected_for_its_log_shell_or_replacement() {
    let on_member = || {
        let mut model = model_at(HEALTHY, u64::MAX);
        (model.capabilities.rerun, model.capabilities.shell) = (true, true);
        (0..3).for_each(|_| key(&mut model, KeyCode::Up));
        model
    };
    snapshot("member-selected", on_member());
    let mut model = on_member();
    assert!(enter(&mut model).is_empty(), "a healthy member needs no replacement");
    assert_eq!(model.overlay, Some(Overlay::Log));
    let mut model = on_member();
    model.capabilities.refresh = true;
    let status = Box::new(crate::cluster::live::status(&model, &[2]));
    update(&mut model, Msg::Done(JobResult::Refreshed(status)));
    assert!(matches!(enter(&mut model)[..], [Effect::Exit(Exit::Requested)]));
    assert_eq!(
        model.inputs.request.operation,
        Operation::Replace(model.run.nodes[2].plan.name.clone())
    );
    let effects = update(&mut on_member(), Msg::Key(KeyCode::Char('s').into()));
    assert!(
        effects
            .iter()
            .any(|e| matches!(e, Effect::OpenShell { node, .. } if node.as_str() == "icc-etcd-3"))
    );
    let mut model = on_member();
    key(&mut model, KeyCode::Char('l'));
    assert_eq!((model.overlay, model.node), (Some(Overlay::Log), 2));
    let mut model = on_member();
    (0..3).for_each(|_| key(&mut model, KeyCode::Down));
    assert!(ui_text(&model).contains("▸ Make changes"), "{}", ui_text(&model));
}

#[test]
fn a_new_ca_and_the_move_to_tls_need_the_name_of_the_cluster() {
    let plans = [
        (Key::CLIENTS_NEED_NEW_CA, "Clients will be locked out"),
        (Key::CLIENTS_NEED_NEW_CA_OLD_CA_STAYS, "Clients must trust the new CA"),
        (Key::TLS_OUTAGE, "Move the cluster to TLS?"),
    ];
    for (cost, warning) in plans {
        let mut model = model_at(NO_PACKAGES, 500);
        model.run.apply(&Record::new(500, found(cost, None, values!())));
        key(&mut model, KeyCode::Right);
        assert!(enter(&mut model).is_empty() && model.page == PageId::Review, "Guided asks, too");
        key(&mut model, KeyCode::Esc);
        key(&mut model, KeyCode::Left);
        let starts = |effects: Vec<Effect>| {
            effects.iter().any(|e| matches!(e, Effect::Send(RunCommand::Go)))
        };
        assert!(!starts(enter(&mut model)));
        assert!(ui_text(&model).contains(warning), "{}", ui_text(&model));
        assert!(!starts(enter(&mut model)));
        let name = model.run.started.as_ref().expect("a run").cluster.to_string();
        type_text(&mut model, &name);
        assert!(starts(enter(&mut model)));
    }
}

fn refused_with(id: &str) -> Model {
    let mut model = model_at(FOREIGN_DATA, u64::MAX);
    (model.capabilities.rerun, model.capabilities.renew) = (true, true);
    model.run.nodes[0].ruled_out = vec!["clock".to_owned()];

    let nodes: Vec<_> = model.run.nodes.iter().map(|node| node.plan.name.clone()).collect();
    let node = Some(nodes[0].clone());
    let mut diagnosis = Diagnosis::new(id, node.as_ref(), Vec::new(), Wording::Report);
    if id == "takeover" {
        diagnosis = diagnosis.with_fix(Fix::TakeOver { nodes });
    }
    let first = model.run.findings[0].clone();
    model.run.findings = vec![Finding { id: id.to_owned(), node, diagnosis, ..first }];
    model
}

#[test]
fn a_refusal_offers_the_renewal_or_takeover_that_resolves_it() {
    let screen = ui_text(&refused_with("certificate-names"));
    assert!(screen.contains("▸ Renew certificates") && !screen.contains("Ruled out"), "{screen}");
    let mut model = refused_with("takeover");
    assert!(matches!(enter(&mut model)[..], [Effect::Exit(Exit::Requested)]));
    assert_eq!(model.inputs.request.consents.move_aside.len(), model.run.nodes.len());
}

#[test]
fn a_cluster_without_tls_is_offered_the_move_instead_of_a_repair() {
    for id in ["no-tls", "tls-switch-unfinished"] {
        let mut model = refused_with(id);
        let screen = ui_text(&model);
        assert!(screen.contains("▸ Move to TLS") && !screen.contains("Repair"), "{screen}");
        assert!(matches!(enter(&mut model)[..], [Effect::Exit(Exit::Requested)]));
        assert_eq!(model.inputs.request.operation, Operation::EnableTls);
    }
}

#[test]
fn a_change_that_failed_leads_back_to_the_cluster_but_a_setup_does_not() {
    for (back, goes_back) in [
        (OpenedFrom::Cluster { in_wizard: false }, true),
        (OpenedFrom::Wizard { has_unnamed: false }, false),
    ] {
        let mut model =
            model_at(include_str!("../../fixtures/screens/rolled-back.ndjson"), u64::MAX);
        model.capabilities.back = Some(back);
        let effects = update(&mut model, Msg::Key(KeyCode::Esc.into()));
        assert_eq!(matches!(effects[..], [Effect::Exit(Exit::Back)]), goes_back);
    }
}

#[test]
fn data_in_the_way_can_be_moved_aside_but_not_by_enter_alone() {
    let mut model = refused_with("foreign-data");
    assert!(ui_text(&model).contains("▸ Try again"));
    key(&mut model, KeyCode::Down);
    assert!(ui_text(&model).contains("▸ Move aside on icc-etcd-1"));
    assert!(matches!(enter(&mut model)[..], [Effect::Exit(Exit::Requested)]));
    assert_eq!(
        model.inputs.request.consents.move_aside,
        [model.run.nodes[0].plan.name.clone()].into()
    );
}

fn written(effects: &[Effect]) -> (&str, &str, Option<&str>) {
    let [Effect::Job(Job::Cluster(ClusterJob::Edit(EditJob::Write { before, after, new_member })))] =
        effects
    else {
        panic!("no edit")
    };
    (before, after, new_member.as_ref().map(quorate::cluster::MemberName::as_str))
}

#[test]
fn two_members_are_added_with_one_plan_or_not_at_all() {
    let report =
        |model: &mut Model, report| update(model, Msg::Done(ClusterResult::Edit(report).into()));
    for has_failed in [false, true] {
        let mut model = answered(EditKind::AddMember, "192.0.2.37, 192.0.2.38");
        let (first, second) =
            (log_in(&mut model, Ok("icc-etcd-6")), report(&mut model, Ok(EditReport::Done)));
        let (first, second) = (written(&first), written(&second));
        assert_eq!((first.0, first.2), (SAMPLE, Some("icc-etcd-6")));
        assert_eq!((second.0, second.2), (first.1, Some("member-7")));
        assert!(second.1.contains("192.0.2.38"));
        if has_failed {
            let undo = report(&mut model, Err(JobError::new("no certificate")));
            assert_eq!(written(&undo), (first.1, SAMPLE, None));
        }
        let effects = report(&mut model, Ok(EditReport::Done));
        assert_eq!(matches!(effects[..], [Effect::Exit(Exit::Requested)]), !has_failed);
    }
}

#[test]
fn a_renewal_shows_the_new_date() {
    let screen = ui_text(&answered(EditKind::Renew, "10"));
    assert!(
        screen.contains("The new certificates expire 2 Dec 2026. No member restarts."),
        "{screen}"
    );
}

#[test]
fn an_upgrade_does_not_propose_the_folder_of_the_old_release() {
    let mut model = menu();
    (0..2).for_each(|_| key(&mut model, KeyCode::Down));
    enter(&mut model);
    let release = "\n[etcd]\nversion = \"3.4.23\"\nsource = \"/srv/v3.4.23\"\n";
    read_file(&mut model, &SAMPLE.replace("\n[etcd]\n", release));
    assert!(ui_text(&model).contains("Release from   /srv/v3.5.37"), "{}", ui_text(&model));
}

#[test]
fn the_plan_to_add_a_member_does_not_warn_that_it_is_missing() {
    let (mut model, node) = (Model::default(), "icc-etcd-3".parse().expect("a name"));
    for record in crate::records(include_str!("../../fixtures/screens/repair.ndjson")) {
        let is_ready = record.event == quorate::logic::record::Event::Ready;
        if is_ready {
            model.run.findings.push(warning(Key::NOT_A_MEMBER, Some(&node), values!()).finding());
        }
        update(&mut model, Msg::Run(Box::new(record)));
        if is_ready {
            break;
        }
    }
    assert_eq!(model.page, PageId::Review);
    assert!(!ui_text(&model).contains("not in the cluster"), "{}", ui_text(&model));
}

#[test]
fn the_arrows_or_a_name_select_the_member_to_remove() {
    assert!(enter(&mut answered(EditKind::RemoveMember, "icc-etcd-9")).is_empty());
    let mut model = answered(EditKind::RemoveMember, "");
    key(&mut model, KeyCode::Down);
    assert!(!written(&enter(&mut model)).1.contains("\"icc-etcd-2\""));

    for (typed, name) in [("ced\t", "cedar"), ("ced", "cedar"), ("ce", "ce")] {
        let mut model = answered(EditKind::RemoveMember, "");
        read_file(&mut model, &SAMPLE.replace("icc-etcd-4", "cedar").replace("icc-etcd-5", "ce"));
        assert_shows(&model, "cedar 192.0.2.35 ce 192.0.2.36");
        type_text(&mut model, typed);
        assert!(!written(&enter(&mut model)).1.contains(&format!("\"{name}\"")));
        assert_shows(&model, &format!("▸ {name} "));
        update(&mut model, Msg::Done(ClusterResult::Edit(Ok(EditReport::Done)).into()));
        assert_eq!(model.inputs.request.consents.remove, [name]);
    }
}

#[test]
fn the_proposed_release_folder_follows_the_version_until_it_is_edited() {
    let mut model = upgrading();
    let release = "\n[etcd]\nversion = \"3.4.23\"\nsource = \"/srv/v3.4.23\"\n";
    read_file(&mut model, &SAMPLE.replace("\n[etcd]\n", release));
    type_text(&mut model, "3.5.3");
    assert_shows(&model, "/srv/v3.5.3 ");

    type_text(&mut model, "\t/mine");
    key(&mut model, KeyCode::Up);
    type_text(&mut model, "5");
    assert_shows(&model, "Release from /mine");
}

#[test]
fn a_unique_beginning_names_a_common_setting() {
    for (typed, flag) in [("quota", "quota-backend-bytes"), ("auto", "auto"), ("logger", "logger")]
    {
        let mut model = answered(EditKind::Setting, &format!("{typed}\t"));
        assert_eq!(model.field_at(0).expect("the setting").text(), flag);
    }
}
