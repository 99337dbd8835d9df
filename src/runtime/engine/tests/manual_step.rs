//! Tests of manual steps and undo.

use std::sync::Arc;

use super::{fake_host::*, *};
use crate::logic::record::By;

/// Simulates the user completing a task, so that its probe passes.
pub(super) fn complete_task(world: &FakeCluster, node: &MemberName, probe: &str) {
    if let Some(change) = world.changes.get(probe) {
        world.executed.lock().unwrap().push((node.clone(), change.clone()));
    }
}

#[test]
fn a_manual_step_is_credited_to_the_user() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let first = config.cluster.members[0].name.clone();
    let world = Arc::new(FakeCluster::new(&config));
    let shared_world = Arc::clone(&world);
    let mut probes = Vec::new();
    let mut checks = 0;

    let (state, _) = run(config, &world, no_faults(), |event, commands| match event {
        Event::Ready => {
            let nodes = vec![first.clone()];
            commands.send(RunCommand::Watch { nodes, step: Step::Certificates }).unwrap();
        }
        Event::Planned { tasks, .. } => {
            probes = tasks.iter().map(|t| t.probe.clone()).collect();
        }
        Event::Watched { .. } => {
            checks += 1;
            for probe in &probes {
                complete_task(&shared_world, &first, probe);
            }
        }
        Event::StepEnded { step: Step::Certificates, .. } => {
            commands.send(RunCommand::Stop { at_once: false }).unwrap();
        }
        _ => {}
    });

    assert_eq!(checks, 2, "one failing check, then one passing");
    let node = state.node(&first).unwrap();
    assert_eq!(node.outcome(Step::Certificates), Some(StepOutcome::Done));
    assert_eq!(node.by_hand, [Step::Certificates]);
    assert!(!state.is_confirmed() && node.watch.is_some(), "the finished step is still watched");
    let others = state.nodes.iter().filter(|n| n.plan.name != first);
    assert!(others.into_iter().all(|n| n.step == Some(Step::Preflight)));
}

#[test]
fn quorate_adds_what_no_lesson_teaches_once_the_user_has_done_the_rest() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let first = config.cluster.members[0].name.clone();
    let world = Arc::new(FakeCluster::new(&config));
    let mut taught = Vec::new();
    let mut started = Vec::new();

    let (state, _) = run(config, &world, no_faults(), |event, commands| match event {
        Event::Ready => {
            let nodes = vec![first.clone()];
            commands.send(RunCommand::RunUntil { nodes, step: Step::Certificates }).unwrap();
        }
        Event::StepEnded { step: Step::Certificates, .. } => {
            let nodes = vec![first.clone()];
            commands.send(RunCommand::Watch { nodes, step: Step::Install }).unwrap();
        }
        Event::Planned { step: Step::Install, tasks, .. } => {
            taught.extend(tasks.iter().filter(|task| task.id.name != "after-boot").cloned());
        }
        Event::Watched { .. } => {
            for task in taught.drain(..) {
                complete_task(&world, &first, &task.probe);
            }
        }
        Event::TaskStarted { task, .. } if task.step == Step::Install => {
            started.push((task.name.clone(), taught.len()));
        }
        Event::StepEnded { step: Step::Install, .. } => {
            commands.send(RunCommand::Stop { at_once: false }).unwrap();
        }
        _ => {}
    });

    assert_eq!(started, [("after-boot".to_owned(), 0)]);
    assert_eq!(state.node(&first).unwrap().by_hand, [Step::Install]);
}

#[test]
fn all_members_are_verified_even_after_manual_verification() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let all: Vec<_> = config.cluster.members.iter().map(|m| m.name.clone()).collect();
    let first = all[0].clone();
    let world = Arc::new(FakeCluster::new(&config));
    let task = crate::logic::steps::verify::manual_task();

    let written = Arc::new(std::sync::atomic::AtomicBool::new(false));
    let mut checks = 0;
    let holds = task.probe.text.clone();
    let written_flag = Arc::clone(&written);
    let behavior: Behavior = Arc::new(move |_, text| {
        let written = written_flag.load(std::sync::atomic::Ordering::SeqCst);
        text.contains(&holds).then(|| Ok(i32::from(!written)))
    });
    let mut verified = Vec::new();

    let (state, _) = run(config, &world, behavior, |event, commands| match event {
        Event::Ready => {
            let nodes = all.clone();
            commands.send(RunCommand::RunUntil { nodes, step: Step::Start }).unwrap();
        }
        Event::StepEnded { node, step: Step::Start, .. } if *node == first => {
            let nodes = vec![first.clone()];
            commands.send(RunCommand::Watch { nodes, step: Step::Verify }).unwrap();
        }
        Event::Watched { step: Step::Verify, .. } => {
            checks += 1;
            written.store(true, std::sync::atomic::Ordering::SeqCst);
        }
        Event::TaskEnded { task, .. } if task.step == Step::Verify => {
            assert_eq!(checks, 2, "one failing check, then one passing");
            let nodes = all.clone();
            let step = Step::Verify;
            commands.send(RunCommand::Unwatch).unwrap();
            commands.send(RunCommand::RunUntil { nodes, step }).unwrap();
        }
        Event::StepEnded { node, step: Step::Verify, by, .. } => {
            verified.push((node.clone(), *by));
        }
        Event::Judged { .. } => commands.send(RunCommand::Leave).unwrap(),
        _ => {}
    });

    assert!(world.applied_changes().iter().all(|(_, text)| *text != task.change.text));
    assert_eq!(verified.len(), 5, "{verified:?}");
    for (node, by) in verified {
        assert_eq!(by == By::User, node == first, "{node}");
    }
    assert_eq!(state.node(&first).unwrap().by_hand, [Step::Verify]);
}

#[test]
fn watching_is_read_only_and_quorate_can_take_over() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let first = config.cluster.members[0].name.clone();
    let world = Arc::new(FakeCluster::new(&config));
    let shared_world = Arc::clone(&world);
    let mut changed_before = None;

    let (state, _) = run(config, &world, no_faults(), |event, commands| match event {
        Event::Ready => {
            let nodes = vec![first.clone()];
            commands.send(RunCommand::Watch { nodes, step: Step::Certificates }).unwrap();
        }
        Event::Watched { .. } => {
            changed_before = Some(shared_world.applied_changes());
            let nodes = vec![first.clone()];
            commands.send(RunCommand::Unwatch).unwrap();
            commands.send(RunCommand::RunUntil { nodes, step: Step::Certificates }).unwrap();
        }
        Event::StepEnded { step: Step::Certificates, .. } => {
            commands.send(RunCommand::Stop { at_once: false }).unwrap();
        }
        _ => {}
    });

    assert_eq!(changed_before, Some(vec![]));
    let node = state.node(&first).unwrap();
    assert_eq!(node.outcome(Step::Certificates), Some(StepOutcome::Done));
    assert!(node.by_hand.is_empty(), "the program did it");
}

#[test]
fn undo_runs_in_reverse_and_returns_to_the_previous_step() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let first = config.cluster.members[0].name.clone();
    let world = Arc::new(FakeCluster::new(&config));
    let mut undone = Vec::new();

    let (state, _) = run(config, &world, no_faults(), |event, commands| match event {
        Event::Ready => {
            let nodes = vec![first.clone()];
            commands.send(RunCommand::RunUntil { nodes, step: Step::Install }).unwrap();
        }
        Event::StepEnded { step: Step::Install, .. } => {
            let node = first.clone();
            commands.send(RunCommand::Undo { node, step: Step::Certificates }).unwrap();
        }
        Event::TaskUndone { task, outcome, .. } => {
            assert_eq!(*outcome, TaskOutcome::Changed);
            undone.push(task.to_string());
        }
        Event::StepUndone { .. } => commands.send(RunCommand::Stop { at_once: false }).unwrap(),
        _ => {}
    });

    let install_tasks = ["install.packages", "install.hold-back", "install.after-boot"];
    let files = ["certificates.key", "certificates.certificate", "certificates.ca"];
    assert_eq!(undone, [&install_tasks[..], &files].concat());
    let node = state.node(&first).unwrap();
    assert_eq!(outcomes(node), [(Step::Preflight, StepOutcome::Unchanged)]);
}

/// Simulates the user reverting a task, so that its probe fails.
fn revert_task(world: &FakeCluster, node: &MemberName, probe: &str) {
    let change = world.changes.get(probe);
    world.executed.lock().unwrap().retain(|(name, text)| name != node || Some(text) != change);
}

#[test]
fn a_finished_step_is_still_probed_but_keeps_its_outcome() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let first = config.cluster.members[0].name.clone();
    let world = Arc::new(FakeCluster::new(&config));
    let shared_world = Arc::clone(&world);
    let mut probe = String::new();
    let mut results = Vec::new();

    let (state, _) = run(config, &world, no_faults(), |event, commands| match event {
        Event::Ready => {
            let nodes = vec![first.clone()];
            commands.send(RunCommand::RunUntil { nodes, step: Step::Certificates }).unwrap();
        }
        Event::Planned { tasks, .. } => {
            let key = tasks.iter().find(|task| task.id.name == "key");
            probe = key.map_or_default(|task| task.probe.clone());
        }
        Event::StepEnded { step: Step::Certificates, .. } => {
            revert_task(&shared_world, &first, &probe);
            let nodes = vec![first.clone()];
            commands.send(RunCommand::Watch { nodes, step: Step::Certificates }).unwrap();
        }
        Event::Probed { task, passed, .. } if task.name == "key" => results.push(*passed),
        Event::Watched { .. } if results.last() == Some(&false) => {
            complete_task(&shared_world, &first, &probe);
            commands.send(RunCommand::Recheck { delayed: false }).unwrap();
        }
        Event::Watched { .. } => commands.send(RunCommand::Stop { at_once: false }).unwrap(),
        _ => {}
    });

    assert_eq!(results, [false, false, true], "initial, broken, fixed");
    let node = state.node(&first).unwrap();
    assert_eq!(node.outcome(Step::Certificates), Some(StepOutcome::Done));
    assert!(node.by_hand.is_empty() && node.watch.is_some());
}

#[test]
fn a_manually_fixed_step_continues_only_on_retry() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { keep_open: true, ..config(dir.path()) };
    let world = Arc::new(FakeCluster::new(&config));
    let node: MemberName = "icc-etcd-4".parse().unwrap();
    let failing_node = node.clone();
    let fails: Behavior = Arc::new(move |node, text| {
        (*node == failing_node && text.contains("apt-get install")).then_some(Ok(100))
    });
    let shared_world = Arc::clone(&world);
    let mut probe = String::new();
    let mut log = Vec::new();

    let (state, ended) = run(config, &world, fails, |event, commands| match event {
        Event::Planned { node: name, tasks, .. } if *name == node => {
            let packages = tasks.iter().find(|task| task.id.name == "packages");
            probe = packages.map_or(std::mem::take(&mut probe), |task| task.probe.clone());
        }
        Event::Judged { .. } if log.is_empty() => {
            log.push("judged");
            let nodes = vec![node.clone()];
            commands.send(RunCommand::Watch { nodes, step: Step::Install }).unwrap();
        }
        Event::Judged { .. } => commands.send(RunCommand::Leave).unwrap(),
        Event::Probed { task, passed, .. } if task.name == "packages" && !log.is_empty() => {
            log.push(if *passed { "holds" } else { "differs" });
        }
        Event::Watched { .. } if log.last() == Some(&"differs") => {
            complete_task(&shared_world, &node, &probe);
            commands.send(RunCommand::Recheck { delayed: false }).unwrap();
        }
        Event::Watched { .. } if log.last() == Some(&"holds") => {
            log.push("retried");
            commands.send(RunCommand::Unwatch).unwrap();
            commands.send(RunCommand::Retry(node.clone())).unwrap();
        }
        Event::StepEnded { node: name, step: Step::Install, .. } if *name == node => {
            assert!(log.is_empty() || log.contains(&"retried"), "nothing moves on by itself");
        }
        _ => {}
    });

    assert_eq!(&log[..4], ["judged", "differs", "holds", "retried"]);
    assert_eq!(ended, RunOutcome::Incomplete, "fake hosts fail verification");
    let node = state.node(&node).unwrap();
    assert_eq!(node.outcome(Step::Start), Some(StepOutcome::Done));
}
