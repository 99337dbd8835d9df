//! Tests of a run that follows the user on all nodes.

use super::{fake_host::*, manual_step::complete_task, *};
use crate::{
    cluster::Release,
    logic::{
        run_view::{credits::Credit, lab_work::LabWork, node_steps::StepState},
        steps::{NodeContext, NodeInputs, setup_tasks},
        survey::Facts,
    },
};

const STOP: RunCommand = RunCommand::Stop { at_once: false };

fn name(number: usize) -> MemberName {
    format!("icc-etcd-{number}").parse().unwrap()
}

fn copy_certificates(config: &RunConfig, world: &FakeCluster, name: &MemberName) {
    let node = NodeContext {
        cluster: &config.cluster,
        member: config.cluster.member(name).unwrap(),
        files: config.vault.files_for(name).unwrap(),
        facts: &Facts::assumed(Release::Bookworm),
        inputs: &NodeInputs::default(),
    };
    for task in setup_tasks(Step::Certificates, &node) {
        complete_task(world, name, &task.probe.text);
    }
}

#[test]
fn each_step_is_credited_to_whoever_did_it_even_between_two_visits() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let world = Arc::new(FakeCluster::new(&config));
    // Acts once all nodes were checked, and ends when `done` nodes have their certificates.
    let visit = |done: usize, act: &dyn Fn(&Sender<RunCommand>)| {
        let mut checked = BTreeSet::new();
        let mut ended = 0;
        let (view, _) = run(config.clone(), &world, no_faults(), |event, commands| match event {
            Event::Ready => commands.send(RunCommand::Follow(name(1))).unwrap(),
            Event::Watched { node, .. } if checked.insert(node.clone()) && checked.len() == 5 => {
                act(commands);
            }
            Event::StepEnded { step: Step::Certificates, .. } => {
                ended += 1;
                if ended == done {
                    commands.send(STOP).unwrap();
                }
            }
            _ => {}
        });
        view
    };

    copy_certificates(&config, &world, &name(1));
    let first = visit(3, &|commands| {
        copy_certificates(&config, &world, &name(2));
        let nodes = vec![name(2), name(3)];
        commands.send(RunCommand::RunUntil { nodes, step: Step::Certificates }).unwrap();
    });
    copy_certificates(&config, &world, &name(4));
    let mut second = visit(4, &|_| {});
    // The surveys of fake hosts are always those of fresh machines, which would begin a new lab.
    second.started = None;

    let work = LabWork::of([&first, &second]);
    assert_eq!(
        [1, 2, 3, 4, 5].map(|number| work.credit(&name(number), Step::Certificates)),
        [
            Some(Credit::InPlace),
            Some(Credit::User),
            Some(Credit::Quorate),
            Some(Credit::User),
            None
        ]
    );
}

#[test]
fn a_node_that_is_handed_over_starts_alone_and_waits_without_a_timeout() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let world = Arc::new(FakeCluster::new(&config));

    let (view, _) = run(config, &world, no_faults(), |event, commands| match event {
        Event::Ready => {
            commands.send(RunCommand::Follow(name(1))).unwrap();
            commands
                .send(RunCommand::RunUntil { nodes: vec![name(2)], step: Step::Start })
                .unwrap();
        }
        Event::Watched { step: Step::Start, .. } | Event::StepEnded { step: Step::Start, .. } => {
            commands.send(STOP).unwrap();
        }
        _ => {}
    });

    assert_eq!(view.step_state(&name(2), Step::Start), StepState::WaitsForQuorum);
    assert!(world.applied_changes().iter().all(|(node, _)| *node == name(2)));
}

#[test]
fn a_failure_gets_its_verdict_while_the_other_nodes_are_followed() {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { approved: false, ..config(dir.path()) };
    let world = Arc::new(FakeCluster::new(&config));
    let behavior = apt_fails_while(&Arc::new(Mutex::new(true)));

    let (view, ended) = run(config, &world, behavior, |event, commands| {
        if *event == Event::Ready {
            commands.send(RunCommand::Follow(name(1))).unwrap();
            commands
                .send(RunCommand::RunUntil { nodes: vec![name(4)], step: Step::Start })
                .unwrap();
        }
    });

    assert_eq!(ended, RunOutcome::Incomplete);
    assert_eq!(view.step_state(&name(4), Step::Install), StepState::Failed);
}
