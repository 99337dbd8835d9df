//! The result page keeps polling. It shows a member that fails later, and preselects its repair.

use std::time::Duration;

use crossterm::event::KeyCode;
use quorate::{
    logic::{
        findings::{FixKind, Key, found, values},
        record::Record,
        status::{DownCause, MemberStatus, Reach, Status},
        training::course::Course,
    },
    runtime::{engine::etcd::RequestError, ssh::https::TlsFault},
    ui::screen::{
        Effect, Exit, Job, JobResult, Model, Msg, RunMode,
        cluster::{
            ClusterJob, ClusterResult,
            jobs::Artifact,
            live::repair_options::RepairOptions,
            pages::cluster::{ClusterAction, choices},
        },
        lab::{LabDialog, menu::MenuEntry},
        update,
    },
};

use crate::{AGREES, HEALTHY, draw, model_at, snapshot};

fn result() -> Model {
    let mut model = model_at(HEALTHY, u64::MAX);
    (model.capabilities.refresh, model.capabilities.rerun, model.capabilities.archive) =
        (true, true, true);
    model
}

/// All members, as the run saw them; those in `down` have died since.
pub(crate) fn status(model: &Model, down: &[usize]) -> Status {
    let left = model.run.nodes.len() - down.len();
    let reads = left > model.run.nodes.len() / 2;
    let asked = model.run.nodes.iter().enumerate().map(|(at, node)| {
        let mut seen = node.member.clone().expect("a member");
        seen.serves_reads = reads;
        let output = if down.contains(&at) {
            Err(RequestError::NotListening(2379).into())
        } else {
            Ok(seen)
        };
        let why = output.is_err().then(|| DownCause {
            message: "etcd is stopped; the data is still there".to_owned(),
            can_start: true,
            log: vec!["Stopping etcd - highly-available key value store...".to_owned()],
        });
        MemberStatus {
            name: node.plan.name.to_string(),
            address: node.plan.address,
            response: output,
            quota_bytes: None,
            cause: why,
            reach: Reach::Direct,
            is_joining: false,
        }
    });
    Status { members: asked.collect() }
}

fn after(model: &mut Model, seconds: u64) -> Vec<Effect> {
    let now = model.now + Duration::from_secs(seconds);
    update(model, Msg::Tick(now))
}

fn report_status(model: &mut Model, down: &[usize]) {
    assert!(matches!(after(model, 3).as_slice(), [Effect::Job(Job::Cluster(ClusterJob::Refresh))]));
    assert!(after(model, 3).is_empty(), "one question at a time");
    let status = status(model, down);
    let effects = update(model, Msg::Done(JobResult::Refreshed(Box::new(status))));
    if effects
        .iter()
        .any(|effect| matches!(effect, Effect::Job(Job::Cluster(ClusterJob::CheckRepair))))
    {
        let repair_options = RepairOptions { can_repair: true, ..RepairOptions::default() };
        update(model, Msg::Done(ClusterResult::RepairChecked(repair_options).into()));
    }
}

#[test]
fn a_member_that_dies_later_is_seen_and_can_be_repaired() {
    let mut model = result();
    let before = draw(&model, 80, 24).backend().to_string();
    // Check again is in the menu before the fault, and during it.
    crate::select_entry(&mut model, "Check again");
    assert!(after(&mut model, 0).is_empty(), "the run has just asked");
    report_status(&mut model, &[3]);
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("icc-etcd-4 is down. Writes still work"), "{screen}");
    assert!(screen.contains("▸ Check again"), "{screen}");
    select_first(&mut model);
    snapshot("live-degraded", result_with(&[3]));
    snapshot("live-no-quorum", result_with(&[1, 2, 3]));
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects.as_slice(), [Effect::Exit(Exit::Repair)]));

    // The member recovers without a repair.
    report_status(&mut model, &[]);
    select_first(&mut model);
    let screen = draw(&model, 80, 24).backend().to_string();
    let lines = |screen: &str| {
        // The ticks have gone with the fault.
        let rows = screen.lines().enumerate().filter(|(row, _)| !(11..=20).contains(row));
        rows.skip(2).map(|(_, text)| text.to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(lines(&screen), lines(&before));
}

#[test]
fn after_a_check_there_are_faults_to_practice_on_too_but_no_drill() {
    let model = fault_menu(false);
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("▸ Stop two members"), "{screen}");
    assert!(!screen.contains("Stop members one by one"), "{screen}");

    let failed = HEALTHY.replace(r#""ended":"well""#, r#""ended":"incomplete""#);
    let mut model = model_at(&failed, u64::MAX);
    model.capabilities.exercises = true;
    assert!(
        !choices(&model, &model.live).contains(&ClusterAction::from(MenuEntry::InjectFault)),
        "there is enough to repair"
    );
}

#[test]
fn the_database_is_shown_with_its_quota_and_a_warning_before_it_is_full() {
    let mut model = result();
    let mut shown = |db_bytes| {
        after(&mut model, 3);
        let mut status = status(&model, &[]);
        for member in &mut status.members {
            member.quota_bytes = Some(8_000_000_000);
            member.response.as_mut().expect("it is up").db_bytes = db_bytes;
        }
        update(&mut model, Msg::Done(JobResult::Refreshed(Box::new(status))));
        let screen = draw(&model, 80, 24).backend().to_string();
        let row = screen.lines().find_map(|line| line.split_once("database   "));
        row.expect("the database").1.trim().split("  ").next().expect("a size").to_owned()
    };
    assert_eq!(shown(612_000_000), "612 MB of 8 GB");
    assert_eq!(shown(7_000_000_000), "! 7 GB of 8 GB");
}

/// Practice machines, with the menu *Break something* open.
fn fault_menu(drill: bool) -> Model {
    let mut model = result();
    (model.capabilities.exercises, model.capabilities.drill) = (true, drill);
    model.pages.cluster.dashboard.choose(ClusterAction::from(MenuEntry::InjectFault));
    update(&mut model, Msg::Key(KeyCode::Enter.into()));
    model
}

fn result_with(down: &[usize]) -> Model {
    let mut model = result();
    report_status(&mut model, down);
    select_first(&mut model);
    model
}

fn select_first(model: &mut Model) {
    for _ in choices(model, &model.live) {
        update(model, Msg::Key(KeyCode::Left.into()));
    }
}

#[test]
fn where_no_member_can_be_reached_from_here_nothing_is_claimed() {
    let mut model = result();
    after(&mut model, 3);
    let mut status = status(&model, &[]);
    for member in &mut status.members {
        member.response = Err(RequestError::TimedOut.into());
    }
    update(&mut model, Msg::Done(JobResult::Refreshed(Box::new(status))));
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains(" UNKNOWN ") && !screen.contains("Repair"), "{screen}");
}

#[test]
fn the_menu_of_faults_fits() {
    let mut model = result();
    (model.capabilities.exercises, model.capabilities.drill) = (true, true);
    model
        .ask(LabDialog::faults(Course::built_in().exercises.iter().filter(|e| e.is_fault()), true));
    snapshot("live-break", model);
}

#[test]
fn certificates_that_end_soon_are_renewed_with_enter() {
    let mut model = result();
    let started_at: jiff::Timestamp =
        model.run.started.as_ref().expect("a run").at.parse().expect("a time");
    model.run.certificates_end = Some(started_at.as_second() + 10 * 86_400);
    assert!(
        !choices(&model, &model.live).contains(&ClusterAction::Fix(FixKind::Renew)),
        "the CA's key is elsewhere"
    );
    model.capabilities.renew = true;
    assert_eq!(choices(&model, &model.live).first(), Some(&ClusterAction::Fix(FixKind::Renew)));
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(
        effects.as_slice(),
        [Effect::Job(Job::Cluster(ClusterJob::SaveArtifact(Artifact::Certificates)))]
    ));
    let kept = Msg::Done(
        ClusterResult::ArtifactSaved {
            artifact: Artifact::Certificates,
            result: Ok(String::new()),
        }
        .into(),
    );
    assert!(matches!(update(&mut model, kept).as_slice(), [Effect::Exit(Exit::Repair)]));
}

/// All members have the same expired certificate, so no client can connect.
#[test]
fn certificates_that_have_expired_everywhere_are_renewed_with_enter() {
    let failed = AGREES.replace(r#""ended":"well""#, r#""ended":"incomplete""#);
    let mut model = model_at(&failed, u64::MAX);
    (model.capabilities.refresh, model.capabilities.rerun, model.capabilities.renew) =
        (true, true, true);
    let started_at: jiff::Timestamp =
        model.run.started.as_ref().expect("a run").at.parse().expect("a time");
    model.run.certificates_end = Some(started_at.as_second() - 1);
    after(&mut model, 3);
    let mut status = status(&model, &[]);
    for member in &mut status.members {
        let (fault, reason) = (TlsFault::Expired, String::new());
        member.response = Err(RequestError::Certificate { by_member: false, fault, reason }.into());
    }
    update(&mut model, Msg::Done(JobResult::Refreshed(Box::new(status))));
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("NO WRITES") && screen.contains("No client can connect"), "{screen}");
    assert!(screen.contains("▸ Renew certificates"), "{screen}");
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(
        effects.as_slice(),
        [Effect::Job(Job::Cluster(ClusterJob::SaveArtifact(Artifact::Certificates)))]
    ));
}

/// The page explains a dead member that a check found, and updates once the member is back.
#[test]
fn a_failed_check_is_about_the_cluster_again_once_all_members_answer() {
    let failed = AGREES.replace(r#""ended":"well""#, r#""ended":"incomplete""#);
    let mut model = model_at(&failed, u64::MAX);
    (model.capabilities.refresh, model.capabilities.rerun) = (true, true);
    assert!(!model.succeeded());
    let node = model.run.nodes[3].plan.name.clone();
    let down = found(Key::NO_ANSWER_FAILED, Some(&node), values!(reason = "refused", ago = ""));
    model.run.apply(&Record::new(0, down.with_remedy_of(Key::NO_ANSWER_REPAIRABLE)));
    report_status(&mut model, &[3]);
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("icc-etcd-4 is down. Writes still work"), "{screen}");
    assert!(screen.contains("▸ Repair"), "{screen}");
    report_status(&mut model, &[]);
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("All five members are up. You can lose two."), "{screen}");
    assert!(screen.contains("The menu has changed.") && !screen.contains("Repair"), "{screen}");
}

#[test]
fn a_difference_that_a_check_has_found_stays_although_all_members_are_up() {
    let failed = AGREES.replace(r#""ended":"well""#, r#""ended":"incomplete""#);
    let mut model = model_at(&failed, u64::MAX);
    (model.capabilities.refresh, model.capabilities.rerun) = (true, true);
    let before = draw(&model, 80, 24).backend().to_string();
    report_status(&mut model, &[]);
    let body = |screen: &str| screen.lines().skip(2).map(str::to_owned).collect::<Vec<_>>();
    assert_eq!(body(&draw(&model, 80, 24).backend().to_string()), body(&before));
}

#[test]
fn a_disk_is_marked_only_if_the_run_has_found_it_slow() {
    for (p99_us, is_marked) in [(128_000, false), (256_000, true)] {
        let mut model = result();
        model.run.nodes[0].fsync = Some((p99_us, 5_000));
        let slow = found(Key::SLOW_DISK, None, values!(ms = 128, nodes = "icc-etcd-1"));
        model.run.findings.extend(is_marked.then(|| slow.finding()));
        let screen = draw(&model, 80, 24).backend().to_string();
        assert_eq!(screen.contains("slow, fine for practice"), is_marked, "{screen}");
        model.mode = RunMode::Live;
        let screen = draw(&model, 80, 24).backend().to_string();
        assert_eq!(screen.contains("! 99% within"), is_marked, "{screen}");
    }
}
