//! What quorate must be able to repair, judged by everything there is, not by what it sees.

use quorate::plan::{Action, Reason};

use super::{
    members::{Member, Members},
    operator::{Ended, Operator},
    world::{At, Settings, World},
};

/// Whether only a person can help: a member that is not in the file lacks a valid certificate, or is not
/// at its listed address. Or nobody can go back to such an address, because another machine has it or
/// the certificate for it has expired.
pub(crate) fn needs_person(world: &World, operator: &Operator, ended: Ended) -> bool {
    // A node remembers only one old address.
    if world.moved_twice && world.leader().is_none() {
        return true;
    }
    let reason = match ended {
        Ended::Left(reason) | Ended::Refused(reason) => reason,
        Ended::Failed(Action::AddSecondAddress) => Reason::Disconnected,
        _ => return false,
    };
    let logs = || (0..world.machines.len()).filter_map(|at| Some((at, world.log(at)?)));
    let Some((_, newest)) = logs().max_by_key(|(_, log)| (log.term, log.index)) else {
        return false;
    };
    let new_ca = 1 << operator.authority;
    let members = || logs().filter_map(|(at, log)| Some((at, newest.members.get(log.member)?)));
    let stuck = members().any(|(at, own)| {
        let machine = &world.machines[at];
        let trusted = machine.accepts == new_ca && machine.signed_by == operator.authority;
        let cut_off = machine.runs() && (world.is_expired(at) || !trusted);
        !operator.file.contains(&machine.address) && (cut_off || own.address != machine.address)
    });
    let taken = members().any(|(at, own)| {
        own.address != world.machines[at].address
            && (world.machine(own.address).is_some() || world.is_expired(at))
    });
    stuck || reason == Reason::Disconnected && taken
}

/// Whether enough voters of the newest member list have their data, or have never had any, on machines
/// that quorate finds.
pub(crate) fn can_serve(world: &World, operator: &Operator, reached: impl Fn(At) -> bool) -> bool {
    // A setup can only be finished with the file that it was started with.
    let begun = operator.lock.is_none();
    let is_other = world.clusters().any(|cluster| cluster != operator.urls());
    // Without a lock, a minority of the file's nodes does not show whose cluster it is.
    let with_data =
        world.machines.iter().filter(|m| m.disk.is_some() && operator.file.contains(&m.address));
    let is_minority = with_data.count() <= operator.file.len() / 2;
    if begun && is_other && (world.leader().is_none() || is_minority) {
        return false;
    }
    let logs = || (0..world.machines.len()).filter_map(|at| Some((at, world.log(at)?)));
    // Two sides acknowledged different writes: only a person can choose.
    if logs().any(|(_, log)| log.writes & world.lost != 0) {
        return false;
    }
    let never_ran = |at: At| match world.machines[at].settings {
        Settings::New(_) => true,
        Settings::Unwritten => operator.lock.is_none(),
        Settings::Join(_) | Settings::Joined => false,
    };
    let in_file = |at: At| operator.file.contains(&world.machines[at].address) && reached(at);
    let Some((_, newest)) = logs().max_by_key(|(_, log)| (log.term, log.index)) else {
        let fresh = |at: At| reached(at) && never_ran(at);
        return begun
            && operator.file.iter().all(|address| world.machine(*address).is_some_and(fresh));
    };
    let known = known_addresses(world, operator);
    let answers = |at: At| {
        world.machines[at].is_active()
            && world.machines[at].is_listening()
            && known & 1 << world.machines[at].address != 0
    };
    // A member that joins asks the others at their listed addresses.
    let moved = logs().any(|(at, log)| {
        let listed = newest.members.get(log.member);
        listed.is_some_and(|listed| listed.address != world.machines[at].address)
    });
    let is_unused =
        |at: At| world.log(at).is_none() && world.machines[at].settings != Settings::Joined;
    let has_data = |member: &&Member| {
        let found = |at: At| reached(at) && (answers(at) || in_file(at));
        let can_start =
            |at: At| !member.started && !moved && in_file(at) && (never_ran(at) || is_unused(at));
        logs().any(|(at, log)| log.member == member.id && !log.damaged && found(at))
            || world.machine(member.address).is_some_and(can_start)
    };
    // quorate reaches the cluster only through the nodes in the file.
    let votes = |id| newest.members.voters().any(|voter| voter.id == id);
    if !logs().any(|(at, log)| !log.damaged && log.index > 0 && in_file(at) && votes(log.member)) {
        return false;
    }
    let enough = |members: &Members| members.voters().filter(has_data).count() >= members.quorum();
    // While nobody runs, only the stored list says who is needed.
    let stored = operator.lock.filter(|_| !logs().any(|(at, _)| answers(at)));
    enough(&newest.members) && stored.is_none_or(|lock| enough(&lock.members))
}

/// As bits: the addresses in the file, in the lock, and in the lists of members that run on its nodes.
fn known_addresses(world: &World, operator: &Operator) -> u32 {
    let file = operator.urls();
    let running = world
        .machines
        .iter()
        .filter(|machine| machine.runs() && machine.reachable && file & 1 << machine.address != 0);
    let lists = running.filter_map(|machine| machine.disk.as_ref()).map(|log| &log.members);
    let stored = operator.lock.as_ref().map(|lock| &lock.members);
    lists.chain(stored).fold(file, |known, members| known | members.urls())
}
