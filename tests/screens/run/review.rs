//! The Review page, and saving its plan.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use super::operations::{emit, list_changes};
use crossterm::event::KeyCode;
use quorate::{
    cluster::{Cluster, Etcd, Release, kubeadm},
    logic::{
        findings::{Key, found, values},
        record::{
            Event, Observation, Record, RunOutcome, StepOutcome,
            change::{Voter, VoterStatus},
            release_note::ReleaseNote,
        },
        render::plan_text::{Basis, PlanText},
        run_view::node::NodeState,
        script::Step,
        steps::{NodeFiles, Operation},
        survey::Facts,
    },
    ui::screen::{
        Effect, Exit, Job, JobError, Model, Msg, OpenedFrom, PageId, RunCommand, RunMode,
        exit_summary,
        run::{RunJob, RunResult},
        update,
    },
};

use crate::{
    HEALTHY, NO_PACKAGES, draw, key, shared::snapshots::assert_snapshot, snapshot, ui_text,
};

/// The cluster of the recorded runs.
fn cluster() -> Cluster {
    let members: String = (1..=5)
        .map(|n| {
            format!("[[members]]\nname = \"icc-etcd-{n}\"\naddress = \"198.18.30.3{}\"\n", n + 1)
        })
        .collect();
    let text = format!(
        "version = 1\nname = \"icc-etcd\"\ntoken = \"etcd-cluster-0\"\n[tls]\nca = \"ca.pem\"\n\
         cert = \"kubernetes.pem\"\nkey = \"kubernetes-key.pem\"\n{members}"
    );
    Cluster::parse(&text, Path::new("/home/ops/icc-etcd"), None).expect("a cluster file")
}

/// The plan for fresh machines, with `edit` applied to the third machine's facts.
fn numbered(edit: impl Fn(&mut Facts)) -> Event {
    let cluster = cluster();
    let (mut materials, mut facts) = (BTreeMap::new(), BTreeMap::new());
    for (nth, member) in cluster.members.iter().enumerate() {
        let mut found = Facts::assumed(Release::Bookworm);
        if nth == 2 {
            edit(&mut found);
        }
        materials.insert(
            member.name.clone(),
            NodeFiles::placeholder("/home/ops/key.pem".into(), Arc::default()),
        );
        facts.insert(member.name.clone(), found.into());
    }
    let plan = PlanText::new(&cluster, &materials, &facts, Basis::Surveyed);
    Event::Numbered { plan: plan.number(), text: plan.ticket(), files: plan.files().to_vec() }
}

/// The Review page of a run whose plan can be saved.
fn review(log: &str, mut numbered: Event) -> Model {
    // The real number changes with every script.
    if let Event::Numbered { plan, text, .. } = &mut numbered {
        *text = text.replace(&*plan, "7f3a-19c2");
        "7f3a-19c2".clone_into(plan);
    }

    let mut model = crate::model_at(log, 0);
    model.capabilities.save = true;
    let mut numbered = Some(numbered);
    for record in crate::records(log).skip(1) {
        if record.event == Event::Confirmed {
            break;
        }
        let (ms, ready) = (record.ms, record.event == Event::Ready);
        if let Some(event) = numbered.take_if(|_| ready) {
            update(&mut model, Msg::Run(Box::new(Record::new(ms, event))));
        }
        update(&mut model, Msg::Run(Box::new(record)));
        if ready {
            break;
        }
    }
    let now = std::time::Duration::from_millis(model.run.ms);
    update(&mut model, Msg::Tick(now));
    model
}

#[test]
fn a_note_on_the_release_is_no_warning() {
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    let notes = vec![ReleaseNote::Unsupported(Release::Bookworm.etcd())];
    let entry = Event::ReleaseNotes { notes };
    let record = Record::new(model.run.ms, entry);
    update(&mut model, Msg::Run(Box::new(record)));

    let screen = ui_text(&model);
    assert!(screen.contains(" Note: etcd 3.4.23 is no longer supported"), "{screen}");
    assert!(!screen.contains("! ") && !screen.contains("warning"), "{screen}");
}

#[test]
fn what_is_reviewed() {
    let mut ticket = review(NO_PACKAGES, numbered(|_| ()));
    ticket.inputs_mut().signer = Some("Example Corp CA 7".to_owned());
    ticket.run.certificates_end = Some(1_829_088_000);
    for (node, average_us) in [("icc-etcd-2", 800), ("icc-etcd-4", 2300), ("icc-etcd-5", 900)] {
        let node = node.parse().expect("a name");
        let event = Event::Seen { what: Observation::Flush { node, average_us } };
        let ms = ticket.run.ms;
        update(&mut ticket, Msg::Run(Box::new(Record::new(ms, event))));
    }
    key(&mut ticket, KeyCode::Char('w'));
    for text in
        ["Example Corp CA 7", "18 Dec 2027", "icc-etcd-4 is the slowest", "2adff5e6143d7266"]
    {
        assert!(ui_text(&ticket).contains(text), "{text}\n{}", ui_text(&ticket));
    }
    key(&mut ticket, KeyCode::Esc);
    snapshot("review-ticket", ticket);
    let mut practice = review(HEALTHY, numbered(|_| ()));
    snapshot("review-practice", review(HEALTHY, numbered(|_| ())));
    key(&mut practice, KeyCode::Char('d'));
    snapshot("review-practice-in-full", practice);
    let mut guided = review(HEALTHY, numbered(|_| ()));
    (guided.page, guided.pages.run.guided.step) = (PageId::Guided, Some(Step::Configure));
    snapshot("guided-configure", guided);
    snapshot("review-diffs", review_diffs());
}

/// The Review page with the diff overlay open.
pub(crate) fn review_diffs() -> Model {
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    key(&mut model, KeyCode::Char('d'));
    (0..8).for_each(|_| key(&mut model, KeyCode::Down));
    model
}

/// Saving changes nothing, and shows the command that runs the plan.
#[test]
fn saved_for_the_ticket() {
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    crate::select_entry(&mut model, "Save the plan");
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    let [Effect::Job(Job::Run(RunJob::SavePlan { number, text }))] = effects.as_slice() else {
        panic!("it is saved");
    };
    assert!(text.contains(&format!("quorate up icc-etcd --plan {number}")), "{text}");
    assert_snapshot!("ticket", text.replace(number, "7f3a-19c2"));
    // If saving fails, the page stays open and shows the error.
    let how = Err(JobError::new("there is another"));
    assert!(update(&mut model, Msg::Done(RunResult::PlanSaved(how).into())).is_empty());
    let shown = draw(&model, 80, 24).backend().to_string();
    assert!(shown.contains("Not saved: there is another."), "{shown}");
    let how = Ok("/home/ops/icc-etcd/plan.txt".to_owned());
    let effects = update(&mut model, Msg::Done(RunResult::PlanSaved(how).into()));
    assert!(matches!(
        effects.as_slice(),
        [Effect::Send(RunCommand::Stop { at_once: false }), Effect::Exit(Exit::Saved)]
    ));
    let output = exit_summary::lines(&model).join("\n");
    assert!(output.contains("/home/ops/icc-etcd/plan.txt"), "{output}");
    assert!(output.contains(&format!("quorate up icc-etcd --plan {number}")), "{output}");
}

#[test]
fn quitting_at_the_plan_is_not_blamed_on_the_nodes() {
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    key(&mut model, KeyCode::Char('q'));
    let summary = exit_summary::lines(&model).join("\n");
    for text in ["You quit without running the plan.", "Changed       nothing", "quorate up"] {
        assert!(summary.contains(text), "{text}\n{summary}");
    }

    let mut model = crate::model_at(HEALTHY, 3000);
    assert!(exit_summary::lines(&model)[0].ends_with("You quit before it was complete."));
    model.run.ended = Some(RunOutcome::Incomplete);
    assert!(exit_summary::lines(&model)[0].ends_with("Not every node finished."));
}

#[test]
fn the_footer_names_each_page_behind_the_plan_and_c_copies_it() {
    let footer = |model: &Model| {
        draw(model, 80, 24).backend().to_string().lines().last().expect("a row").to_owned()
    };
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    for hint in ["x commands", "d diffs", "t table", "w why"] {
        assert!(footer(&model).contains(hint), "{}", footer(&model));
    }

    let node = model.run.nodes[0].plan.name.clone();
    let task = crate::model_at(HEALTHY, 3000).run.nodes[0].tasks[0].plan.clone();
    model.run.setup_scripts.push((node.clone(), task));
    model.run.setup_commands.insert(node, vec!["mkdir /etc/etcd".to_owned()]);
    for (page, text) in [
        ('x', Some("mkdir /etc/etcd")),
        ('d', Some("\n+ ETCD_NAME=")),
        ('t', Some("| icc-etcd-5 |")),
        ('w', None),
    ] {
        key(&mut model, KeyCode::Char(page));
        assert_eq!(footer(&model).contains("c copy"), text.is_some(), "{}", footer(&model));
        match (update(&mut model, Msg::Key(KeyCode::Char('c').into())).as_slice(), text) {
            ([Effect::Copy(copied)], Some(text)) => assert!(copied.contains(text), "{copied}"),
            (effects, text) => assert!(effects.is_empty() && text.is_none(), "{page}"),
        }
        key(&mut model, KeyCode::Esc);
    }
}

/// The plan's number changes with outside changes to the machines, but not with the run's own.
#[test]
fn the_number_is_that_of_the_machines_too() {
    let number = |edit: fn(&mut Facts)| match numbered(edit) {
        Event::Numbered { plan, .. } => plan,
        _ => String::new(),
    };
    let reviewed = number(|_| ());
    assert_ne!(number(|f| f.offered = "3.5.16".parse().ok()), reviewed);
    assert_ne!(number(|f| f.os_version = "13".to_owned()), reviewed);
    assert_eq!(number(|f| f.installed = f.offered), reviewed);
    assert_eq!(review(NO_PACKAGES, numbered(|_| ())).page, PageId::Review);
}

#[test]
fn promise_3_on_own_servers_running_is_preselected_but_enter_alone_never_starts_it() {
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    for _ in 0..2 {
        for expected in ["▸ Run all steps", "▸ Cancel"] {
            assert!(ui_text(&model).contains(expected), "{}", ui_text(&model));
            assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
        }
    }
    let reset = NO_PACKAGES.replace("\"intent\":\"up\"", "\"intent\":\"reset\"");
    assert!(ui_text(&review(&reset, numbered(|_| ()))).contains("▸ Leave"));
}

#[test]
fn members_that_run_are_not_said_to_be_started() {
    let runs = HEALTHY.replace(crate::FRESH_NODE, crate::RUNNING_NODE);
    let text = |log: &str| {
        let mut model = crate::model_at(log, 500);
        key(&mut model, KeyCode::Char('d'));
        draw(&model, 80, 24).backend().to_string()
    };
    assert!(text(&runs).contains("already running; will restart only for changed settings"));
    assert!(text(HEALTHY).contains("all together, and at every boot"));
    let runs_on = |n| HEALTHY.replacen(crate::FRESH_NODE, crate::RUNNING_NODE, n);
    assert!(text(&runs_on(4)).contains("will start on icc-etcd-5; running on the others"));
    assert!(text(&runs_on(2)).contains("will start on three members; running on the others"));
}

/// A running cluster gets its changes listed instead of the steps.
#[test]
fn what_changes_in_an_existing_cluster_comes_first() {
    let mut model = review(HEALTHY, numbered(|_| ()));
    let joins = |n| {
        [
            format!("Add icc-etcd-{n} as a learner"),
            format!("Promote icc-etcd-{n} to a voting member"),
        ]
    };
    let changes: Vec<_> = ["Remove icc-etcd-5's old entry".to_owned()]
        .into_iter()
        .chain((5..8).flat_map(joins))
        .collect();
    let down = |node: &NodeState| Voter { name: node.plan.name.clone(), status: VoterStatus::Down };
    let voters = model.run.nodes.iter().map(down).collect();
    emit(&mut model, Event::Seen { what: Observation::Voters { voters } });
    emit(&mut model, list_changes(&changes));
    snapshot("review-changes", model);
}

#[test]
fn a_change_that_is_longer_than_the_panel_shows_its_beginning() {
    let mut model = review(HEALTHY, numbered(|_| ()));
    let long = |n| format!("Start icc-etcd-{n}: {}", "another setting, ".repeat(200));
    let seen = list_changes(&[long(1), long(2)]);
    let ms = model.run.ms;
    update(&mut model, Msg::Run(Box::new(Record::new(ms, seen))));
    crate::assert_shows(&model, "1. Start icc-etcd-1");
    crate::assert_shows(&model, "2. Start icc-etcd-2");
}

#[test]
fn cleaning_a_full_disk_is_in_the_review() {
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    let node = "icc-etcd-3".parse().expect("a name");
    let finding =
        found(Key::APT_CACHE_FULL, Some(&node), values!(space = "no space", cache_mb = 900));
    let ms = model.run.ms;
    let event = Event::from(finding);
    update(&mut model, Msg::Run(Box::new(Record::new(ms, event))));
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("cleans apt's cache: the disk of icc-etcd-3 is full"), "{screen}");
    assert!(screen.contains("Nothing else is deleted."), "{screen}");

    let wide = draw(&model, 200, 50).backend().to_string();
    assert_eq!(wide.matches("apt's").count(), 1, "the sidebar repeats the warning: {wide}");
}

#[test]
fn the_review_of_a_setup_has_a_row_for_the_firewalls() {
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    let tools = "firewalld (zone public) on db2, and in ufw on db1";
    let (ms, finding) = (model.run.ms, found(Key::FIREWALL_RULES, None, values!(tool = tools)));
    update(&mut model, Msg::Run(Box::new(Record::new(ms, finding))));
    let screen = draw(&model, 80, 24).backend().to_string();
    let row = "Firewall       opens etcd's ports in firewalld (zone public) on db2";
    assert!(screen.contains(row), "{screen}");
}

/// `up --plan` would do only what the file says.
#[test]
fn a_plan_that_does_more_than_the_file_says_cannot_be_saved() {
    let mut model = review(NO_PACKAGES, numbered(|_| ()));
    let saves = |model: &Model| draw(model, 80, 24).backend().to_string().contains("Save the plan");
    assert!(saves(&model));
    model.inputs_mut().request = Arc::new(Operation::Restart { before_ms: 0 }.into());
    assert!(!saves(&model));
}

#[test]
fn the_costs_of_a_change_are_in_the_review_in_full() {
    let mut model = review(HEALTHY, numbered(|_| ()));
    let changes = vec!["Restart icc-etcd-1".to_owned(); 9];
    let cost = |key| Event::from(found(key, None, values!()));
    let listed = list_changes(&changes);
    for event in [listed, cost(Key::WRITES_PAUSE), cost(Key::CLIENTS_NEED_NEW_CA)] {
        let ms = model.run.ms;
        update(&mut model, Msg::Run(Box::new(Record::new(ms, event))));
    }
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("Writes pause for a few seconds at each restart."), "{screen}");
    assert!(screen.contains("Clients need the new CA, and certificates from it."), "{screen}");
}

#[test]
fn a_failed_login_is_shown_as_failed_and_offers_the_replacement() {
    let mut model = Model::default();
    model.capabilities.rerun = true;
    let node: quorate::cluster::MemberName = "icc-etcd-2".parse().expect("a name");
    let mut lines = include_str!("../../fixtures/screens/upgrade.ndjson").lines();
    while model.page != PageId::Review {
        let mut record: Record =
            serde_json::from_str(lines.next().expect("a review")).expect("an event");
        if let Event::StepEnded { node: ended_on, outcome, .. } = &mut record.event
            && *ended_on == node
        {
            *outcome = StepOutcome::Failed;
            let reason = "the host key has changed";
            let finding = found(Key::HOST_KEY_CHANGED, Some(&node), values!(reason = reason));
            update(&mut model, Msg::Run(Box::new(Record::new(record.ms, finding))));
        }
        update(&mut model, Msg::Run(Box::new(record)));
    }
    assert!(ui_text(&model).contains("✗ icc-etcd-2 cannot be used"), "{}", ui_text(&model));
    let screen = draw(&model, 120, 40).backend().to_string();
    assert!(screen.contains("preflight: ✗ 2 of 3"), "{screen}");
    (0..2).for_each(|_| key(&mut model, KeyCode::Right));
    assert!(ui_text(&model).contains("▸ Replace icc-etcd-2"), "{}", ui_text(&model));
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Requested)]));
    assert_eq!(model.inputs.request.operation, Operation::Replace(node));
}

#[test]
fn the_wizards_first_setup_is_one_list() {
    let log = crate::frame::legibility::with_members(NO_PACKAGES, 3);
    let mut model = review(&log, numbered(|_| ()));
    let mut etcd = Etcd { version: Some(kubeadm::RECOMMENDED), ..Etcd::safe() };
    etcd.settings.insert("listen-metrics-urls".to_owned(), "http://{address}:2381".to_owned());
    model.inputs_mut().cluster = Some(Cluster { etcd: etcd.into(), ..cluster() }.into());
    model.capabilities.back = Some(OpenedFrom::Wizard { has_unnamed: false });
    snapshot("review-first-setup", model);
}

#[test]
fn promise_3_guided_mode_asks_before_it_changes_real_machines() {
    let upgrade = include_str!("../../fixtures/screens/upgrade.ndjson");
    for log in [NO_PACKAGES, upgrade] {
        let mut model =
            review(&log.replace("\"practice\":true", "\"practice\":false"), numbered(|_| ()));
        key(&mut model, KeyCode::Right);
        for _ in 0..6 {
            assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
            assert_eq!(model.page, PageId::Review);
        }

        crate::select_entry(&mut model, "Guided, step by step");
        crate::cluster::edits::type_text(&mut model, "\ny\n");
        assert_eq!(model.page, PageId::Guided);
    }
}

#[test]
fn promise_3_an_unfinished_lab_skips_the_review_only_on_practice_machines() {
    let mut earlier = crate::model_at(HEALTHY, 500);
    let node = "icc-etcd-1".parse().expect("a name");
    let opened = Event::ChecklistOpened { node, step: Step::Install, hides_commands: false };
    earlier.run.apply(&Record::new(500, opened));

    let begun = HEALTHY.replace(crate::FRESH_NODE, crate::BEGUN_NODE);
    for (mode, page) in [(RunMode::Practice, PageId::Guided), (RunMode::Live, PageId::Review)] {
        let mut model = crate::model_at(&begun, 500);
        (model.mode, model.page) = (mode, PageId::Run);
        model.capabilities.back = Some(OpenedFrom::Welcome);
        model.run.course = Some(model.inputs.course.syllabus.clone());
        model.lab.earlier = Arc::new(earlier.lab_work());
        model.sync();
        update(&mut model, Msg::Run(Box::new(Record::new(500, Event::Ready))));
        assert_eq!(model.page, page);
    }
}

#[test]
fn a_student_who_returns_sees_their_work_and_is_asked_before_the_rest_is_skipped() {
    let begun = HEALTHY.replace(crate::FRESH_NODE, crate::BEGUN_NODE);
    let mut model = crate::model_at(&begun, 500);
    (model.mode, model.page) = (RunMode::Live, PageId::Run);
    model.run.course = Some(model.inputs.course.syllabus.clone());
    model.run.student = Some("Ada".to_owned());
    Arc::make_mut(&mut model.lab.earlier)
        .steps
        .insert(("icc-etcd-1".parse().expect("a name"), Step::Certificates));
    model.sync();
    update(&mut model, Msg::Run(Box::new(Record::new(500, Event::Ready))));

    let screen = ui_text(&model);
    assert!(
        screen.contains("Ready to continue") && screen.contains("Done by you: 1 of"),
        "{screen}"
    );

    key(&mut model, KeyCode::Left);
    assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty());
    assert!(ui_text(&model).contains("Skip required work?"), "{}", ui_text(&model));
}
