//! The failure page: the problem, its cause, the evidence, the changes so far, and the remedies.

use crossterm::event::KeyCode;
use quorate::{
    cluster::MemberName,
    logic::{
        record::{Event, Record},
        script::Step,
        steps::{Operation, install::remedy::Remedy},
    },
    ui::screen::{
        Effect, Exit, Job, JobError, Model, Msg, PageId, RunCommand, StepStatus,
        cluster::{
            ClusterJob, ClusterResult, jobs::Artifact, pages::cluster::failure::FailureAction,
        },
        run::problems,
        update,
    },
};

use crate::{NO_PACKAGES, key, snapshot, ui_text};

/// The proxy setting as it appears in the event, with the password redacted.
const PROXY: &str = "Acquire::http::Proxy \"http://…@proxy.example:3128/\";";

/// A run that is still open, in which one of five nodes cannot reach the package mirror.
pub(crate) fn failure() -> Model {
    let mut model = Model::default();
    (model.capabilities.shell, model.capabilities.save, model.capabilities.rerun) =
        (true, true, true);
    for line in NO_PACKAGES.lines().filter(|line| !line.contains("\"is\":\"run_ended\"")) {
        let mut record: Record = serde_json::from_str(line).expect("an event of a run");
        if let Event::Found { finding } = &mut record.event {
            // Keep the catalog's evidence. The comparison with the other nodes is a separate event.
            finding.evidence.truncate(2);
        }
        update(&mut model, Msg::Run(Box::new(record)));
    }
    let ms = model.run.ms;
    let node: MemberName = "icc-etcd-4".parse().expect("a name");
    let from: MemberName = "icc-etcd-1".parse().expect("a name");
    let unlike =
        vec!["missing on icc-etcd-4, but on the other 4: /etc/apt/apt.conf.d/95proxy (2f3a91bc)"];
    let ruled_out = vec!["apt's lock", "name resolution", "disk", "package name", "clock"];
    for event in [
        Event::Offered {
            node: node.clone(),
            remedy: Remedy::Packages { from: from.clone(), bytes: 13_082_616 },
        },
        Event::Offered {
            node: node.clone(),
            remedy: Remedy::File {
                from,
                path: "/etc/apt/apt.conf.d/95proxy".to_owned(),
                owner: "root:root 644".to_owned(),
                lines: vec![PROXY.to_owned()],
            },
        },
        Event::Compared {
            node,
            differences: unlike.into_iter().map(str::to_owned).collect(),
            ruled_out: ruled_out.into_iter().map(str::to_owned).collect(),
        },
        Event::Judged {
            ended: quorate::logic::record::RunOutcome::Incomplete,
            continue_with: None,
            has_proved_data_equal: false,
        },
    ] {
        update(&mut model, Msg::Run(Box::new(Record::new(ms, event))));
    }
    update(&mut model, Msg::Tick(std::time::Duration::from_millis(ms)));
    model
}

fn typed(model: &mut Model, words: &str) -> Vec<Effect> {
    words.chars().for_each(|ch| key(model, KeyCode::Char(ch)));
    update(model, Msg::Key(KeyCode::Enter.into()))
}

#[test]
fn the_odd_one_out() {
    snapshot("failure-sisters", failure());
}

/// However long the finding is, all remedies and the node's differences stay visible.
#[test]
fn the_ways_out_always_have_their_rows() {
    let mut model = failure();
    model.capabilities.archive = true;
    model.mode = quorate::ui::screen::RunMode::Practice;
    for finding in &mut model.run.findings {
        finding.cause = "One thing after another. ".repeat(8);
        finding.remedy = "Do this, then that. ".repeat(8);
    }
    let shown = ui_text(&model);
    for words in
        ["Try again", "See this step succeed", "Undo everything", "quorate explain ", "95proxy"]
    {
        assert!(shown.contains(words), "{words}: {shown}");
    }
}

/// Selects the matching remedy, and asserts that the key hints name it.
fn mark(model: &mut Model, wanted: impl Fn(&FailureAction) -> bool, hint: &str) {
    let at = model
        .pages
        .cluster
        .dashboard
        .failure
        .actions(model, &model.live)
        .iter()
        .position(wanted)
        .expect("it is offered");
    (0..at).for_each(|_| key(model, KeyCode::Down));
    assert!(ui_text(model).contains(hint), "{}", ui_text(model));
}

fn order(effects: &[Effect]) -> Option<&Remedy> {
    match effects {
        [Effect::Send(RunCommand::Remedy { node, remedy }), ..]
            if node.as_str() == "icc-etcd-4" =>
        {
            Some(remedy)
        }
        _ => None,
    }
}

/// Copying packages from another node needs no confirmation, and the run continues.
#[test]
fn the_packages_of_a_sister_are_taken_and_the_run_goes_on() {
    let mut model = failure();
    mark(&mut model, |way| *way == FailureAction::Remedy(0), "Enter copy them");
    snapshot("failure-packages", model);

    let mut model = failure();
    key(&mut model, KeyCode::Down);
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    let Some(Remedy::Packages { from, .. }) = order(&effects) else { panic!("no order") };
    assert_eq!((from.as_str(), model.page), ("icc-etcd-1", PageId::Run));

    // No remedy is offered during a retry, or after the run has ended.
    let node = "icc-etcd-4".parse().expect("a name");
    let event = Event::Retried { node, with: None };
    let ms = model.run.ms;
    update(&mut model, Msg::Run(Box::new(Record::new(ms, event))));
    assert!(model.pages.cluster.dashboard.failure.remedies(&model).is_empty());
    let mut over = failure();
    update(&mut over, Msg::EngineExited);
    assert!(
        !over
            .pages
            .cluster
            .dashboard
            .failure
            .actions(&over, &over.live)
            .iter()
            .any(|way| matches!(way, FailureAction::Remedy(_)))
    );
}

/// A file is shown before it is written, and the dialog defaults to canceling.
#[test]
fn a_file_of_the_sisters_is_shown_and_written_after_a_yes() {
    let mut model = failure();
    mark(&mut model, |way| *way == FailureAction::Remedy(1), "Enter show it");
    key(&mut model, KeyCode::Enter);
    assert!(ui_text(&model).contains("http://…@proxy.example:3128/"), "{}", ui_text(&model));
    snapshot("failure-file", model);

    let mut model = failure();
    mark(&mut model, |way| *way == FailureAction::Remedy(1), "Enter show it");
    key(&mut model, KeyCode::Enter);
    assert!(update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty(), "not yet");
    assert_eq!(model.page, PageId::Cluster);
    key(&mut model, KeyCode::Enter);
    key(&mut model, KeyCode::Down);
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(order(&effects), Some(Remedy::File { .. })));
    assert_eq!(model.page, PageId::Run);
}

/// Harmless remedies come first. Undoing everything needs a typed confirmation.
#[test]
fn everything_is_taken_back_once_the_clusters_name_is_typed() {
    let mut model = failure();
    let ways = model.pages.cluster.dashboard.failure.actions(&model, &model.live);
    assert_eq!(ways.first(), Some(&FailureAction::Retry));
    assert_eq!(ways.last(), Some(&FailureAction::UndoAll));
    (0..ways.len()).for_each(|_| key(&mut model, KeyCode::Down));
    key(&mut model, KeyCode::Enter);
    snapshot("take-back", model);

    let mut model = failure();
    (0..ways.len()).for_each(|_| key(&mut model, KeyCode::Down));
    key(&mut model, KeyCode::Enter);
    assert!(typed(&mut model, "icc").is_empty(), "that is not its name");
    let effects = typed(&mut model, "-etcd");
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::UndoAll)]));

    // There is nothing to undo before the first change.
    let refused = crate::model_at(crate::FOREIGN_DATA, u64::MAX);
    assert!(
        !refused
            .pages
            .cluster
            .dashboard
            .failure
            .actions(&refused, &refused.live)
            .contains(&FailureAction::UndoAll)
    );
}

#[test]
fn a_bundle_is_written_and_said_where() {
    let mut model = failure();
    let effects = crate::letter(&mut model, 'b');
    assert!(matches!(
        effects.as_slice(),
        [Effect::Job(Job::Cluster(ClusterJob::SaveArtifact(Artifact::Bundle)))]
    ));
    let how = Ok("/home/ops/quorate-help-icc-etcd".to_owned());
    update(
        &mut model,
        Msg::Done(ClusterResult::ArtifactSaved { artifact: Artifact::Bundle, result: how }.into()),
    );
    assert!(ui_text(&model).contains("/home/ops/quorate-help-icc-etcd"), "{}", ui_text(&model));
    let how = Err(JobError::new("/home/ops: no space left"));
    update(
        &mut model,
        Msg::Done(ClusterResult::ArtifactSaved { artifact: Artifact::Bundle, result: how }.into()),
    );
    assert!(ui_text(&model).contains("not saved: /home/ops: no space left."));
}

/// A bookmark needs a name.
#[test]
fn a_mark_is_typed() {
    let mut model = failure();
    crate::letter(&mut model, 'm');
    assert!(ui_text(&model).contains("Bookmark this moment"));
    assert!(typed(&mut model, "").is_empty());
    crate::letter(&mut model, 'm');
    let effects = typed(&mut model, "the mirror");
    assert!(
        matches!(effects.as_slice(), [Effect::Send(RunCommand::Bookmark(word))] if word == "the mirror")
    );
    assert!(ui_text(&model).contains("\"the mirror\" is now a chapter"));
}

/// The page must not tell the user to take their time while members are down.
#[test]
fn there_is_no_time_to_lose_while_members_are_down() {
    let running = |count| NO_PACKAGES.replacen(crate::FRESH_NODE, crate::RUNNING_NODE, count);
    let says = |log: &str| quorate::ui::screen::status_line(&crate::model_at(log, u64::MAX));
    assert!(says(&running(0)).ends_with("You have all the time you want."));
    assert_eq!(says(&running(2)), "At most 2 of 5 members are up, and writes need 3.");
    // Four processes may or may not be a quorum.
    assert_eq!(says(&running(4)), "Nothing changes until you say go.");
}

/// Stops a second run on a cluster that is already set up.
#[test]
fn what_was_there_already_is_not_told_as_changed_by_this_run() {
    let log = crate::HEALTHY
        .replace(crate::FRESH_NODE, crate::RUNNING_NODE)
        .replace("\"changed\"", "\"unchanged\"");
    let after =
        log.lines().find(|line| line.contains("step_ended") && line.contains("\"install\""));
    let record: Record = serde_json::from_str(after.expect("a step")).expect("an event");
    let model = crate::model_at(&log, record.ms);
    assert!(
        model.run.is_confirmed() && model.run.nodes.iter().all(|n| n.is_past(Step::Certificates))
    );
    assert_eq!(problems::describe_changes(&model), "nothing so far.");
    // The same moment of a run that does it all for the first time.
    let model = crate::model_at(crate::HEALTHY, record.ms);
    let told = problems::describe_changes(&model);
    assert!(told.starts_with("certificates on 5 of 5"), "{told}");
    assert!(told.ends_with(". etcd is not running."), "{told}");
}

#[test]
fn what_preflight_refuses_is_wrong_in_preflight() {
    // Preflight passes on each node, but the cross-node check fails.
    let log = crate::FOREIGN_DATA.replace("\"failed\"", "\"unchanged\"");
    let refused = crate::model_at(&log, u64::MAX);
    let way = refused.breadcrumbs();
    assert_eq!(way.first(), Some(&(StepStatus::Failed, "Preflight")));
    assert!(way.iter().skip(1).all(|(mark, _)| *mark == StepStatus::Pending), "{way:?}");
}

#[test]
fn after_most_disks_are_lost_enter_leads_to_what_is_left() {
    let mut model =
        crate::model_at(include_str!("../../fixtures/screens/lost-disks.ndjson"), u64::MAX);
    model.capabilities.rerun = true;
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects[..], [Effect::Exit(Exit::Requested)]));
    assert_eq!(model.inputs.request.operation, Operation::Recover);
    snapshot("lost-disks", model);
}

#[test]
fn a_reset_is_never_offered_as_the_undo_of_a_change() {
    let mut model = failure();
    assert!(crate::ui_text(&model).contains("Undo everything"), "a setup can be undone");
    let changes = crate::run::operations::list_changes(&["Restart icc-etcd-4".to_owned()]);
    model.run.apply(&Record::new(0, changes));
    assert!(!crate::ui_text(&model).contains("Undo everything"));
}

#[test]
fn after_a_rollback_only_the_step_that_failed_is_marked() {
    let mut model = Model::default();
    for line in crate::ROLLED_BACK.lines() {
        update(&mut model, Msg::Run(Box::new(serde_json::from_str(line).expect("an event"))));
    }
    let screen = ui_text(&model);
    assert!(screen.contains("was rolled back") && screen.contains("✗ Start"), "{screen}");
    assert!(!screen.contains("✗ Certificates"), "{screen}");
}

#[test]
fn long_evidence_is_wrapped() {
    let mut model = failure();
    let line = "listen tcp 198.18.30.35:2380: bind: cannot assign the requested address on eth0";
    model.run.findings.iter_mut().for_each(|finding| finding.evidence = vec![line.to_owned()]);
    let screen = crate::draw(&model, 80, 30).backend().to_string();
    assert!(crate::words(&screen).contains(line), "{screen}");
}
