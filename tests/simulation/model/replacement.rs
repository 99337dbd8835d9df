//! Models `replace` for a successor with another name and address, without any `--remove`.

use super::{
    history::{MAX_RETRIES, up},
    names::{host, member_name},
    operator::{Operator, Removals, RunOutcome},
    world::World,
};

/// The old machine is dead or alive. The command is killed, and repeated until it has finished.
pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    let place = world.random.below(operator.file.len());
    let old = world.machine(operator.file[place]).unwrap();
    let old_name = member_name(world.log(old).unwrap().member).parse().unwrap();
    let new = world.machines.last().unwrap().address;
    // Requests need a serving member that stays in the file.
    if operator.file.len() == 1 {
        return;
    }

    let is_dead = operator.file.len() > 2 && !world.random.one_in(3);
    world.machines[old].powered_on = !is_dead;
    operator.change_file(|file| file[place] = new);
    let names_successor = is_dead && world.random.one_in(2);
    operator.replace = Some(if names_successor { host(new).member.name.clone() } else { old_name });
    operator.removals = Removals::Withheld;

    up(world, operator, 2);
    let is_finished =
        (0..MAX_RETRIES).any(|_| up(world, operator, usize::MAX) == RunOutcome::NoChanges);
    let members = world.leader().and_then(|leader| world.log(leader)).map(|log| log.members.urls());
    if !is_finished || members != Some(operator.urls()) {
        world.fail("one command does not replace a machine");
    }
}
