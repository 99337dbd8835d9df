//! Models a cluster with packages, while one machine after another gets the next distribution.

use super::{
    history::{MAX_RETRIES, up},
    operator::{Operator, RunOutcome},
    world::{Unit, World},
};

/// After each machine but the last, the cluster needs a repair or a renewal.
pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    world.uses_packages = true;
    let nodes: Vec<_> =
        operator.file.iter().filter_map(|address| world.machine(*address)).collect();

    for &upgraded in &nodes[1..] {
        world.machines[upgraded].release += 1;
        world.restart(upgraded);
        world.settle();

        match world.random.below(3) {
            0 => operator.certificate += 1,
            1 if nodes.len() > 2 => {
                world.machines[upgraded].unit = Unit::Stopped;
                world.machines[upgraded].disk = None;
            }
            _ => {
                let stopped = nodes[world.random.below(nodes.len())];
                world.machines[stopped].unit = Unit::Stopped;
            }
        }

        up(world, operator, 2);
        if !(0..MAX_RETRIES).any(|_| up(world, operator, usize::MAX) == RunOutcome::NoChanges) {
            return world.fail("mixed packages keep a cluster from being repaired");
        }
    }
}
