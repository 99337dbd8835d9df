//! Models the defragmentation of a database that its history has filled.

use quorate::logic::{
    plan::Reason,
    steps::{Operation, request::Defragment},
};

use super::{
    checks::check_restart,
    history::{MAX_RETRIES, heal, up},
    operator::{Operator, RunOutcome},
    world::{Address, MachineIndex, World},
};

/// Fills a healthy cluster, runs `defrag --compact` while things go wrong, and then again until it
/// is finished.
pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    if operator.known.is_some() && world.random.one_in(4) {
        return from_older_copy(world, operator);
    }

    (world.exceeded_quota, world.faults_disabled) = (Some(operator.settings_version), false);
    operator.request.operation = Operation::Defragment(Defragment::Compact);
    let mut ended = up(world, operator, 3);
    heal(world, operator);
    for _ in 0..MAX_RETRIES {
        if ended == RunOutcome::NoChanges || world.failure.is_some() {
            break;
        }
        // `defrag` starts no member, and says to repair one that has died first.
        let defragment = std::mem::take(&mut operator.request.operation);
        up(world, operator, usize::MAX);
        operator.request.operation = defragment;
        ended = up(world, operator, usize::MAX);
    }
    let mut nodes = operator.file.iter().filter_map(|address| world.machine(*address));
    let is_complete = nodes.all(|node| world.machines[node].defragmented_at.is_some());
    if ended != RunOutcome::NoChanges || !is_complete || world.exceeded_quota.is_some() {
        world.fail("28: the database is still full after a defragmentation");
    }
}

/// A copy of the folder that has missed a change frees the database, and stays as outdated as it was.
fn from_older_copy(world: &mut World, operator: &mut Operator) {
    let mut copy = Operator { is_outdated: true, ..operator.clone() };
    copy.request.consents.accept_older_file = false;
    operator.certificate += 1;
    up(world, operator, usize::MAX);

    world.exceeded_quota = Some(operator.settings_version);
    let deployed = |world: &World| -> Vec<_> {
        world.machines.iter().map(|m| (m.certificate, m.applied)).collect()
    };
    let before = (deployed(world), copy.known.clone());
    copy.request.operation = Operation::Defragment(Defragment::Compact);
    if up(world, &mut copy, usize::MAX) != RunOutcome::NoChanges || world.exceeded_quota.is_some() {
        world.fail("28: the database is still full after a defragmentation from an older copy");
    }

    copy.request.operation = Operation::Apply;
    if (deployed(world), copy.known.clone()) != before
        || up(world, &mut copy, usize::MAX) != RunOutcome::Refused(Reason::OlderFile)
    {
        world.fail("rule 4: a defragmentation has applied or recorded an older copy");
    }
}

/// `defragment.sh`, after its quorum check. False if the member has not caught up.
pub(crate) fn run(world: &mut World, node: MachineIndex, file: &[Address]) -> bool {
    let Some(leader) = world.leader().filter(|leader| world.follows(node, *leader)) else {
        return false;
    };
    check_restart(world, node);
    world.machines[node].defragmented_at = Some(world.now_unix);
    let waits = |other: MachineIndex| {
        world.follows(other, leader)
            && file.contains(&world.machines[other].address)
            && world.machines[other].defragmented_at != Some(world.now_unix)
    };
    if node == leader && world.quiet && (0..world.machines.len()).any(waits) {
        world.fail("29: the leader is not defragmented last");
    }
    true
}
