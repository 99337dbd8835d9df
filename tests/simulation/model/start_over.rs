//! An earlier attempt that the operator's folder does not know, and starting over.

use quorate::logic::{plan::Content, survey::attempt::Attempt};

use super::{
    events::apply_event,
    foreign::hand_over,
    history::{MAX_RETRIES, heal, up},
    names::cluster_id,
    operator::{Operator, RunOutcome},
    world::{Machine, MachineIndex, Owner, Query, Unit, World},
};

fn has_attempt(machine: &Machine) -> bool {
    machine.owner != Owner::Quorate && machine.disk.is_some()
}

pub(crate) fn survey(world: &World, node: MachineIndex) -> Option<Attempt> {
    let machine = &world.machines[node];
    let log = machine.disk.filter(|_| has_attempt(machine))?;
    let content = if world.timeout == Some((node, Query::Revision)) {
        Content::Unreadable
    } else if log.revision > 1 {
        Content::Written
    } else {
        Content::Empty
    };
    let data_dirs = vec!["/srv/etcd".to_owned()];
    Some(Attempt { data_dirs, content, keys: None, is_ending: machine.has_attempt_note })
}

pub(crate) fn write(world: &mut World) {
    world.disturb(|| "a client writes to the attempt".to_owned());
    world.write();
}

pub(crate) fn stop(world: &mut World, node: MachineIndex) {
    if world.random.one_in(6) {
        write(world);
    }

    // The operator has agreed to the outage.
    world.disturb(|| format!("the attempt on {node} stops"));
    let is_restarted = world.crash.is_some() && world.random.one_in(10);
    let machine = &mut world.machines[node];
    machine.has_attempt_note = true;
    machine.enabled = false;
    if !is_restarted {
        machine.unit = Unit::Stopped;
    }
    world.settle();
}

pub(crate) fn move_aside(world: &mut World, operator: &Operator, node: MachineIndex) {
    let mut logs = world.machines.iter().filter_map(|machine| machine.disk);
    if logs.any(|log| log.writes != 0) && !operator.report.has_asked_for_name {
        world.fail("promise 11: a cluster with keys is ended as an empty one");
    }
    if world.machines.iter().any(Machine::is_running) {
        world.fail("an attempt's data is renamed while one of its members runs");
    }

    world.machines[node] = Machine::new(world.machines[node].address);
    world.acknowledged = 0;
}

/// Starts over while things go wrong, until the file's cluster serves.
pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    hand_over(world, operator, Owner::Plain);
    operator.known = None;
    operator.lock = None;
    if !world.random.one_in(3) {
        world.acknowledged = 0;
        for log in world.machines.iter_mut().flat_map(|machine| &mut machine.disk) {
            log.revision = 1;
            log.writes = 0;
        }
    }

    for _ in 0..3 {
        if world.machines.iter().any(has_attempt) && world.random.one_in(3) {
            let event = ["power cut", "is off", "does not reach", "hangs"][world.random.below(4)];
            apply_event(world, operator, Some(event));
        }
        up(world, operator, 2);
        heal(world, operator);
    }

    let is_healthy =
        (0..MAX_RETRIES).any(|_| up(world, operator, usize::MAX) == RunOutcome::NoChanges);
    let known = operator.known.as_ref().map(|known| known.cluster);
    if !is_healthy || known != Some(cluster_id(operator.urls())) {
        world.fail("starting over does not end with the file's cluster");
    }
}
