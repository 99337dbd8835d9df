//! Models a student who leaves the first setup at any point, and returns without a `cluster.lock`.

use super::{events::apply_event, history::up, operator::Operator, world::World};

const VISITS: usize = 4;
/// What can happen between two visits. A member that has run and lost its data must not start again
/// under its first identity.
const BREAKS: [&str; 3] = ["a disk is emptied", "all etcd are stopped", "power cut"];

/// Ends with the visit that finishes the setup, or with the last one.
pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    let mut had_quorum = false;
    for _ in 0..VISITS {
        up(world, operator, 1);
        if operator.known.is_some() || world.failure.is_some() {
            return;
        }

        had_quorum |= world.leader().is_some();
        world.write();
        if let Some(event) = BREAKS.get(world.random.below(2 * BREAKS.len())) {
            apply_event(world, operator, Some(event));
        }

        // Members that have never run cannot make up for lost data, so the student has to start over.
        let with_data = world.machines.iter().filter(|machine| machine.disk.is_some()).count();
        if had_quorum && with_data <= operator.file.len() / 2 {
            up(world, operator, usize::MAX);
            world.needs_manual_repair = true;
            return;
        }
    }
}
