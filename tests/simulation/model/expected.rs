//! The oracle: decides from the whole model whether quorate must be able to repair the cluster.

use quorate::logic::plan::{Action, Reason};

use super::{
    members::{Member, Members},
    operator::{Operator, RunOutcome},
    world::{Machine, MachineIndex, Settings, World},
};

/// Whether only the operator can help: a member that is not in the file lacks a valid certificate, or is not
/// at its listed address. Or nobody can go back to such an address, because another machine has it or
/// the certificate for it has expired.
pub(crate) fn needs_manual_repair(world: &World, operator: &Operator, ended: RunOutcome) -> bool {
    // A node remembers only one old address.
    if world.moved_twice && world.leader().is_none() {
        return true;
    }
    let reason = match ended {
        RunOutcome::Blocked(reason) | RunOutcome::Refused(reason) => reason,
        RunOutcome::Failed(Action::AddSecondAddress) => Reason::Disconnected,
        _ => return false,
    };
    if reason == Reason::QuorumDataLost && may_be_recreated(world, operator) {
        return true;
    }
    let logs = || (0..world.machines.len()).filter_map(|node| Some((node, world.log(node)?)));
    let Some((_, newest)) = logs().max_by_key(|(_, log)| (log.term, log.index)) else {
        return false;
    };
    let new_ca = 1 << operator.ca;
    let members = || logs().filter_map(|(node, log)| Some((node, newest.members.get(log.member)?)));
    let stuck = members().any(|(node, member)| {
        let machine = &world.machines[node];
        let trusted = machine.trusted_cas == new_ca && machine.signed_by == operator.ca;
        let cut_off = machine.is_running() && (world.is_expired(node) || !trusted);
        !operator.file.contains(&machine.address) && (cut_off || member.address != machine.address)
    });
    let taken = members().any(|(node, member)| {
        member.address != world.machines[node].address
            && (world.machine(member.address).is_some() || world.is_expired(node))
    });
    stuck || reason == Reason::Disconnected && taken
}

/// A member that had joined has lost its disk, and the others have only what etcd creates on an empty
/// one. Nothing tells that from a cluster whose writes are on disks that are not mounted.
fn may_be_recreated(world: &World, operator: &Operator) -> bool {
    let nodes = || world.machines.iter().filter(|m| operator.file.contains(&m.address));
    let is_blank = |machine: &Machine| {
        machine
            .disk
            .is_none_or(|log| log.revision == 1 && matches!(machine.settings, Settings::New(_)))
    };
    nodes().any(|machine| machine.disk.is_none() && machine.already_bootstrapped)
        && nodes().all(is_blank)
}

/// Whether enough voters of the newest member list have their data, or have never had any, on machines
/// that quorate finds.
pub(crate) fn can_serve(
    world: &World,
    operator: &Operator,
    reached: impl Fn(MachineIndex) -> bool,
) -> bool {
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
    let logs = || (0..world.machines.len()).filter_map(|node| Some((node, world.log(node)?)));
    // Two sides acknowledged different writes: only the operator can choose.
    if logs().any(|(_, log)| log.writes & world.lost != 0) {
        return false;
    }
    let never_ran = |node: MachineIndex| match world.machines[node].settings {
        Settings::New(_) => true,
        Settings::Unwritten => operator.lock.is_none(),
        Settings::Join(_) | Settings::Joined => false,
    };
    let in_file =
        |node: MachineIndex| operator.file.contains(&world.machines[node].address) && reached(node);
    let Some((_, newest)) = logs().max_by_key(|(_, log)| (log.term, log.index)) else {
        let fresh = |node: MachineIndex| reached(node) && never_ran(node);
        return begun
            && operator.file.iter().all(|address| world.machine(*address).is_some_and(fresh));
    };
    let known = known_addresses(world, operator);
    let answers = |node: MachineIndex| {
        world.machines[node].is_active()
            && world.machines[node].is_listening()
            && known & 1 << world.machines[node].address != 0
    };
    // A member that joins asks the others at their listed addresses.
    let moved = logs().any(|(node, log)| {
        let listed = newest.members.get(log.member);
        listed.is_some_and(|listed| listed.address != world.machines[node].address)
    });
    let is_unused = |node: MachineIndex| {
        world.log(node).is_none() && world.machines[node].settings != Settings::Joined
    };
    let has_data = |member: &&Member| {
        let found = |node: MachineIndex| reached(node) && (answers(node) || in_file(node));
        let can_start = |node: MachineIndex| {
            !member.started && !moved && in_file(node) && (never_ran(node) || is_unused(node))
        };
        logs().any(|(node, log)| log.member == member.id && !log.damaged && found(node))
            || world.machine(member.address).is_some_and(can_start)
    };
    // quorate reaches the cluster only through the nodes in the file.
    let votes = |id| newest.members.voters().any(|voter| voter.id == id);
    if !logs()
        .any(|(node, log)| !log.damaged && log.index > 0 && in_file(node) && votes(log.member))
    {
        return false;
    }
    let enough = |members: &Members| members.voters().filter(has_data).count() >= members.quorum();
    // While no member runs, only the stored list shows which members are needed.
    let stored = operator.lock.filter(|_| !logs().any(|(node, _)| answers(node)));
    enough(&newest.members) && stored.is_none_or(|lock| enough(&lock.members))
}

/// As bits: the addresses in the file, in the lock, and in the lists of members that run on its nodes.
fn known_addresses(world: &World, operator: &Operator) -> u32 {
    let file = operator.urls();
    let running = world.machines.iter().filter(|machine| {
        machine.is_running() && machine.reachable && file & 1 << machine.address != 0
    });
    let lists = running.filter_map(|machine| machine.disk.as_ref()).map(|log| &log.members);
    let stored = operator.lock.as_ref().map(|lock| &lock.members);
    lists.chain(stored).fold(file, |known, members| known | members.urls())
}
