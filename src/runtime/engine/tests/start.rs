//! Tests of the order in which members start.

use super::*;

const START: &str = "restart --no-block";

#[test]
fn the_first_member_responds_before_the_others_start() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let first = config.cluster.asked_first().unwrap().name.clone();
    let world = Arc::new(FakeCluster::new(&config));
    let mut others = Vec::new();
    let mut first_responded = false;
    run(config, &world, no_faults(), |event, _| match event {
        Event::TaskStarted { node, task, .. } if task.name == "started" && *node != first => {
            others.push(first_responded);
        }
        Event::TaskEnded { node, task, .. } if task.name == "started" && *node == first => {
            first_responded = true;
        }
        _ => {}
    });
    assert_eq!(others, [true; 4]);
    let scripts: BTreeSet<_> = world.applied_changes().into_iter().collect();
    let waits = scripts.iter().filter(|(_, script)| script.contains("starts_first=yes"));
    let waits: Vec<_> = waits.map(|(node, _)| node).collect();
    assert_eq!(waits, [&first], "only the first member waits for etcd");
}

#[test]
fn the_others_start_if_the_first_member_fails() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    let first = config.cluster.asked_first().unwrap().name.clone();
    let world = Arc::new(FakeCluster::new(&config));
    let failing_node = first.clone();
    let behavior: Behavior = Arc::new(move |node, script| {
        (*node == failing_node && script.contains(START)).then_some(Ok(1))
    });
    run(config, &world, behavior, |_, _| {});
    let starts = world.applied_changes().into_iter().filter(|(_, script)| script.contains(START));
    let started: BTreeSet<_> = starts.map(|(node, _)| node).collect();
    assert_eq!(started.len(), 4, "{started:?}");
    assert!(!started.contains(&first));
}
