//! Tests of scheduling and coordination, against fake hosts.

mod election;
#[cfg(test)]
pub(crate) mod fake_host;
mod follow;
mod manual_step;
mod peer_copy;
mod start;
mod story;

use std::{
    collections::BTreeSet,
    sync::{Arc, Condvar, Mutex},
    time::Duration,
};

use self::fake_host::*;
use super::*;
use crate::{
    cluster::MemberName,
    logic::{
        record::{Event, Intent, RunOutcome, StepOutcome, TaskOutcome},
        render::plan_text::{Basis, PlanText},
        run_view::{RunPhase, RunView},
        script::Step,
    },
    runtime::ssh::HostError,
};

#[test]
fn promise_1_only_the_logged_scripts_run() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let member = config.cluster.members[0].name.clone();
    let key = config.vault.files_for(&member).unwrap().key.clone();
    let secret = String::from_utf8(config.vault.tls(&member).unwrap().1.reveal().to_vec()).unwrap();
    let world = Arc::new(FakeCluster::new(&config));
    let mut shown = BTreeSet::new();

    run(config, &world, no_faults(), |event, _| {
        if let Event::Planned { tasks, .. } = event {
            shown.extend(tasks.iter().flat_map(|t| [t.probe.clone(), t.change.clone()]));
        }
    });

    let placeholder = format!("{}\n", key.placeholder());
    let sent: BTreeSet<_> = shown.iter().map(|t| t.replace(&placeholder, &secret)).collect();
    assert!(sent != shown, "a key was copied");
    for (node, script) in world.executed.lock().unwrap().iter() {
        let internal_markers = ["survey ends", "running for", "flock", "3<>/dev/tcp/"];
        let is_internal = internal_markers.iter().any(|w| script.contains(w))
            || script.contains(include_str!("../../logic/diagnose/evidence/process.sh"))
            || script.contains(include_str!("../../logic/survey/readiness/machine.sh"));
        assert!(is_internal || sent.contains(script), "{node} ran what nobody was shown: {script}");
    }
}

#[test]
fn promise_3_nothing_is_changed_before_go() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let world = Arc::new(FakeCluster::new(&config));
    let (state, ended) = run(config, &world, no_faults(), |event, commands| {
        if *event == Event::Ready {
            commands.send(RunCommand::Stop { at_once: false }).unwrap();
        }
    });
    assert_eq!(state.phase, RunPhase::Review);
    assert_eq!((world.applied_changes(), ended), (vec![], RunOutcome::Stopped));
}

#[test]
fn each_task_is_applied_once_and_then_probed() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    let (state, ended) = run(config, &world, no_faults(), |_, _| {});
    // Fake hosts run no etcd, so verification fails.
    assert_eq!(ended, RunOutcome::Incomplete);
    for node in &state.nodes {
        let setup_steps = [Step::Certificates, Step::Install, Step::Configure, Step::Start];
        let done = outcomes(node).iter().filter(|(_, o)| *o == StepOutcome::Done).count();
        assert_eq!(done, setup_steps.len(), "{:?}", outcomes(node));
        let changed = |t: &&crate::logic::run_view::node::TaskState| {
            matches!(t.outcome, Some((TaskOutcome::Changed, _)))
        };
        assert_eq!(node.tasks.iter().filter(changed).count(), node.tasks.len());
    }
}

#[test]
fn a_failed_node_stops_the_others_at_the_barrier_only() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    let behavior: Behavior = Arc::new(|node, script| {
        (node.as_str() == "icc-etcd-4" && script.contains("apt-get install")).then_some(Ok(100))
    });

    let (state, ended) = run(config, &world, behavior, |_, _| {});

    assert_eq!(ended, RunOutcome::Incomplete);
    for node in &state.nodes {
        let failed = node.plan.name.as_str() == "icc-etcd-4";
        let last = if failed { Step::Install } else { Step::Configure };
        let outcome = if failed { StepOutcome::Failed } else { StepOutcome::Done };
        assert_eq!(outcomes(node).last(), Some(&(last, outcome)), "{}", node.plan.name);
    }
    let started = world
        .applied_changes()
        .into_iter()
        .any(|(_, script)| script.contains("restart --no-block"));
    assert!(!started, "no member starts before all are ready to");
}

#[test]
fn a_node_reconnects_and_repeats_its_step() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    let (state, _) = run(config, &world, disconnect_once(), |_, _| {});
    let node = state.node(&"icc-etcd-2".parse().unwrap()).unwrap();
    assert_eq!(node.outcome(Step::Install), Some(StepOutcome::Done));
    assert_eq!(world.logins.lock().unwrap().get(&node.plan.name), Some(&2));
}

#[test]
fn a_task_that_always_loses_its_connection_is_given_up_and_named() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    let attempts = Mutex::new(0);
    let behavior: Behavior = Arc::new(move |node, script| {
        let is_target = node.as_str() == "icc-etcd-2" && script.contains("apt-get install");
        let mut attempts = attempts.lock().unwrap();
        *attempts += u32::from(is_target);
        // Without a limit, the test must fail, and not hang.
        (is_target && *attempts < 20).then(|| Err(HostError::Lost { reason: "reset".to_owned() }))
    });

    let (state, _) = run(config, &world, behavior, |_, _| {});

    let node = state.node(&"icc-etcd-2".parse().unwrap()).unwrap();
    assert_eq!(node.outcome(Step::Install), Some(StepOutcome::Failed));
    let crate::logic::run_view::node::Link::Lost(reason) = &node.link else {
        panic!("{:?}", node.link)
    };
    assert!(reason.starts_with("the task \"Install") && reason.ends_with("reset"), "{reason}");
    assert!(state.findings.iter().any(|f| f.id == "connection-lost"), "{:?}", state.findings);
}

#[test]
fn the_test_write_is_repeated_after_a_lost_connection() {
    use super::{
        job::{Job, JobResult, VerifyCheck},
        scheduler::progress::{RunProgress, WriteCheck},
    };
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let mut run = RunProgress::new(&config);
    let node = config.cluster.members[0].name.clone();
    run.mark_busy(&[(node.clone(), Job::Verify(VerifyCheck::Write(config.nonce.clone())))]);
    let lost = JobResult::Disconnected { reason: "reset".to_owned(), will_retry: true };
    run.apply_report(&config, &node, lost, 0);
    assert_eq!(run.write_check, WriteCheck::Pending);
}

#[test]
fn a_node_stopped_in_mid_job_ends_as_stopped() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    let behavior: Behavior = Arc::new(|node, script| {
        (node.as_str() == "icc-etcd-5" && script.contains("-d /etc/etcd"))
            .then_some(Err(HostError::Cancelled))
    });
    let (state, ended) = run(config, &world, behavior, |_, _| {});
    let node = state.node(&"icc-etcd-5".parse().unwrap()).unwrap();
    assert_eq!(outcomes(node).last().map(|(_, o)| *o), Some(StepOutcome::Stopped));
    assert_eq!(ended, RunOutcome::Stopped);
}

#[test]
fn a_survey_that_a_stop_has_canceled_is_not_repeated() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let mut run = scheduler::progress::RunProgress::new(&config);
    run.observe();
    let surveys = scheduler::schedule(&config, &run);
    assert_eq!(surveys.len(), 5);
    run.stopping = true;
    for (node, _) in surveys {
        run.apply_report(&config, &node, job::JobResult::Cancelled, 0);
    }
    assert!(scheduler::schedule(&config, &run).is_empty());
}

#[test]
fn a_panic_fails_only_its_node() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    let behavior: Behavior = Arc::new(|node, script| {
        assert!(
            node.as_str() != "icc-etcd-3" || !script.contains("chmod 0640"),
            "a bug, for the test"
        );
        None
    });
    let config = RunConfig { intent: Intent::Up, ..config };
    let mut lost = 0;
    let mut ended = std::collections::BTreeSet::new();

    let (state, _) = run(config, &world, behavior, |event, commands| {
        match event {
            Event::Lost { reason, .. } => {
                assert!(reason.contains("internal error"), "{reason}");
                lost += 1;
            }
            Event::StepEnded { node, step: Step::Certificates, .. } => {
                ended.insert(node.clone());
            }
            _ => return,
        }
        // Stop early, because exhausting the retries takes a minute.
        if lost > 0 && ended.iter().filter(|node| node.as_str() != "icc-etcd-3").count() == 4 {
            commands.send(RunCommand::Stop { at_once: true }).unwrap();
        }
    });

    assert!(lost > 0);
    let others = state.nodes.iter().filter(|n| n.plan.name.as_str() != "icc-etcd-3");
    assert!(others.into_iter().all(|n| n.outcome(Step::Certificates) == Some(StepOutcome::Done)));
}

#[test]
fn a_stop_begins_no_new_change() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    // Block apt until the stop command has arrived, however slow this thread is.
    let stop_signal = Arc::new((Mutex::new(false), Condvar::new()));
    let gate = Arc::clone(&stop_signal);
    let behavior: Behavior = Arc::new(move |_, script| {
        if script.contains("apt-get") && script.contains("install") {
            let stopped = stop_signal.0.lock().unwrap();
            let timeout = Duration::from_mins(1);
            drop(stop_signal.1.wait_timeout_while(stopped, timeout, |stopped| !*stopped).unwrap());
        }
        None
    });

    let (state, ended) = run(config, &world, behavior, |event, commands| match event {
        Event::TaskStarted { task, .. } if task.name == "packages" => {
            let _ = commands.send(RunCommand::Stop { at_once: false });
        }
        Event::StopAsked { .. } => {
            *gate.0.lock().unwrap() = true;
            gate.1.notify_all();
        }
        _ => {}
    });

    assert_eq!(ended, RunOutcome::Stopped);
    assert!(state.nodes.iter().all(|n| n.outcome(Step::Start).is_none()));
}

#[test]
fn run_until_stops_at_the_given_step() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let names: Vec<_> = config.cluster.members.iter().map(|m| m.name.clone()).collect();
    let world = Arc::new(FakeCluster::new(&config));
    let mut ended_certificates = 0;

    let (state, _) = run(config, &world, no_faults(), |event, commands| match event {
        Event::Ready => {
            let one = names.iter().take(1).cloned().collect();
            commands.send(RunCommand::RunUntil { nodes: one, step: Step::Certificates }).unwrap();
        }
        Event::StepEnded { step: Step::Certificates, .. } => {
            ended_certificates += 1;
            commands.send(RunCommand::Stop { at_once: false }).unwrap();
        }
        _ => {}
    });

    assert_eq!(ended_certificates, 1);
    let entered = state.nodes.iter().filter(|n| n.tasks.iter().any(|t| t.outcome.is_some()));
    assert_eq!(entered.count(), 1);
}

#[test]
fn a_run_has_the_same_plan_number_as_its_review() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    let facts = observe::survey_all(
        &config.cluster,
        config.vault.node_files(),
        None,
        &FakeConnector(no_faults(), Arc::clone(&world)),
        None,
    )
    .unwrap();
    let cluster = Arc::clone(&config.cluster);
    let node_files = config.vault.node_files().clone();
    let reviewed = PlanText::new(&cluster, &node_files, &facts, Basis::Surveyed).number();
    let (state, _) = run(config, &world, no_faults(), |_, _| ());
    assert_eq!(state.plan, Some(reviewed));
}

#[test]
fn promise_8_a_log_replays_to_the_state_it_recorded() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let world = Arc::new(FakeCluster::new(&config));
    let mut log = String::new();

    let run = start(config, Arc::new(FakeConnector(no_faults(), world))).unwrap();
    let mut live = RunView::default();
    for record in &run.events {
        live.apply(&record);
        log += &(serde_json::to_string(&record).unwrap() + "\n");
        if matches!(record.event, Event::RunEnded { .. }) {
            break;
        }
    }
    run.join();

    let mut replayed = RunView::default();
    for line in log.lines() {
        let record: Record = serde_json::from_str(line).unwrap();
        replayed.apply(&record);
    }
    assert_eq!(replayed, live);
    assert!(!log.contains("PRIVATE KEY"), "no secret is in the log");
}

#[test]
fn an_open_run_accepts_a_retry_after_its_verdict() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { keep_open: true, ..config(dir.path()) };
    let world = Arc::new(FakeCluster::new(&config));
    let broken = Arc::new(Mutex::new(true));
    let behavior = apt_fails_while(&broken);
    let node: MemberName = "icc-etcd-4".parse().unwrap();
    let mut verdicts = Vec::new();
    let mut retried = 0;

    let (state, ended) = run(config, &world, behavior, |event, commands| match event {
        Event::Judged { ended, .. } => {
            verdicts.push(*ended);
            let mut broken = broken.lock().unwrap();
            let command = if *broken { RunCommand::Retry(node.clone()) } else { RunCommand::Leave };
            *broken = false;
            commands.send(command).unwrap();
        }
        Event::Retried { .. } => retried += 1,
        _ => {}
    });

    assert_eq!((verdicts.len(), retried, ended), (2, 1, RunOutcome::Incomplete));
    // Every node reached the verify step, which always fails on fake hosts.
    assert!(state.nodes.iter().all(|n| n.outcome(Step::Start) == Some(StepOutcome::Done)));
}

#[test]
fn a_drill_is_refused_on_an_unhealthy_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { keep_open: true, ..config(dir.path()) };
    let world = Arc::new(FakeCluster::new(&config));
    let node: MemberName = "icc-etcd-1".parse().unwrap();
    let mut refused = 0;

    let (state, _) = run(config, &world, no_faults(), |event, commands| match event {
        // Fake hosts run no etcd, so the cluster is unhealthy.
        Event::Judged { .. } => {
            let step = DrillStep::Stop { node: node.clone(), typed: None };
            commands.send(RunCommand::Drill(step)).unwrap();
        }
        Event::Drill { what: crate::logic::record::drill::DrillEvent::Refused { .. } } => {
            refused += 1;
            commands.send(RunCommand::Leave).unwrap();
        }
        _ => {}
    });

    assert_eq!((refused, state.drill), (1, None));
    let is_drill = |script: &String| script.contains("quorate-drill");
    assert!(!world.executed.lock().unwrap().iter().any(|(_, script)| is_drill(script)));
}
