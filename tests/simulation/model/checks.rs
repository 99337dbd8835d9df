//! Numbered invariants that are checked against the model after each step.

use std::collections::BTreeMap;

use quorate::{
    cluster::MemberName,
    logic::{plan::Action, reconcile::Approval, steps::Assignment},
};

use super::{
    names::{host, member_id},
    operator::Operator,
    world::{Log, Machine, MachineIndex, Query, Settings, World},
};

impl Operator {
    /// "No changes" promises that each member is as safe as it can be.
    pub(crate) fn check_converged(&self, world: &mut World) {
        let leader = world.leader().and_then(|node| Some((node, *world.log(node)?)));
        let serves = |(leader, log): &(MachineIndex, Log)| {
            let served = |node: &MachineIndex| world.follows(*node, *leader);
            let ids =
                || (0..world.machines.len()).filter(served).filter_map(|node| world.log(node));
            log.members.all().iter().all(|member| ids().any(|log| log.member == member.id))
        };
        if !leader.as_ref().is_some_and(serves) {
            world.fail("18: \"No changes\", but a member does not serve");
        }
        for machine in &mut world.machines {
            machine.converged |= self.file.contains(&machine.address) && machine.is_running();
        }
    }

    /// The engine refuses a task that the review did not cover. That must take an outside event.
    pub(crate) fn check_approved(
        &self,
        world: &mut World,
        approval: &Approval,
        assignments: &BTreeMap<MemberName, Assignment>,
    ) {
        let is_refused = |machine: &Machine| {
            let name = &host(machine.address).member.name;
            let Some(assignment) = assignments.get(name).filter(|_| machine.disk.is_some()) else {
                return false;
            };
            let runs = |task: &str| {
                assignment.actions.iter().any(|action| match action {
                    Action::WriteCaFiles => task == "ca",
                    Action::WriteCertificates => task == "certificate",
                    Action::WriteMemberSettings => task == "settings",
                    Action::ScheduleBackups => task == "backup-schedule",
                    Action::Start | Action::Enable => task == "enabled",
                    _ => false,
                })
            };
            self.drift(machine).keys().any(|task| runs(&task.name) && !approval.covers(name, task))
        };
        if world.machines.iter().any(is_refused) {
            check_unplanned(world);
        }
    }

    /// After a disk went back in time, a write can be only where nobody can read it.
    pub(crate) fn check_writes(&self, world: &mut World, before: u64) {
        world.settle();
        let readable = |m: &&Machine| {
            m.powered_on && m.reachable && !m.hangs && self.file.contains(&m.address)
        };
        let disks = world.machines.iter().filter(readable).filter_map(|m| m.disk.as_ref());
        let votes = |log: &&Log| log.members.voters().any(|member| member.id == log.member);
        let saved =
            disks.filter(|log| !log.damaged && votes(log)).fold(0, |saved, log| saved | log.writes);
        let lost = world.lost & !before;
        if lost & saved != 0 || lost != 0 && !world.rolled_back {
            world.fail("1: a step lost a write");
        }
        if world.leading_clusters() > 1 {
            world.fail("2: there is a second cluster");
        }
    }
}

/// The members that serve, and how many votes there are, as nobody but the simulation knows it.
pub(crate) fn healthy(world: &World) -> Option<(Vec<u32>, Log)> {
    let leader = world.leader()?;
    let log = *world.log(leader)?;
    let ids = (0..world.machines.len()).filter(|node| world.follows(*node, leader));
    let ids = ids.filter_map(|node| Some(world.log(node)?.member));
    Some((ids.filter(|id| log.members.voters().any(|voter| voter.id == *id)).collect(), log))
}

pub(crate) fn check_remove(world: &mut World, id: u32, operator: &Operator) {
    let Some((healthy, log)) = healthy(world) else { return };
    // The newer file may have added it.
    let newer = |(node, m): (usize, &Machine)| {
        m.powered_on
            && m.reachable
            && world.timeout != Some((node, Query::Survey))
            && m.file > operator.serial
            && operator.file.contains(&m.address)
    };
    if operator.is_outdated && world.machines.iter().enumerate().any(newer) {
        world.fail("21: an older file undoes a change");
    }
    // A machine that took another one's address hides it.
    let moved = (0..world.machines.len()).any(|node| {
        let listed = log.members.get(id).map(|member| member.address);
        world.log(node).is_some_and(|log| log.member == id)
            && listed != Some(world.machines[node].address)
    });
    if !moved
        && healthy.contains(&id)
        && !operator.request.consents.remove.contains(&member_id(id).to_string())
        && operator
            .request
            .operation
            .replaced()
            .is_none_or(|name| name.as_str() != super::names::member_name(id))
    {
        world.fail("15: a live member is removed, and nobody agreed");
    }
    let left = log.members.voters().filter(|member| member.id != id).count();
    if healthy.iter().filter(|member| **member != id).count() < left / 2 + 1 {
        world.fail("4: a removal costs the quorum");
    }
}

pub(crate) fn check_add(world: &mut World, is_voter: bool) {
    let Some((healthy, log)) = healthy(world) else { return };
    let voters = log.members.voters().count();
    if is_voter && voters > 1 && healthy.len() < usize::midpoint(voters, 1) + 1 {
        world.fail("5: a new voter costs the quorum");
    }
}

pub(crate) fn check_move_aside(world: &mut World, node: MachineIndex) {
    let Some(data) = world.log(node).copied() else { return };
    if world.restores.supersedes(&data) {
        return;
    }
    // A setup that broke off before any write, and whose file has changed since.
    let is_abandoned =
        healthy(world).map_or(world.acknowledged == 0, |(_, log)| log.cluster != data.cluster);
    if is_abandoned && data.revision == 1 {
        return;
    }
    let newest = world.newest_running().copied();
    let Some(log) = healthy(world).map(|(_, log)| log).or(newest) else {
        return world.fail("6: data moves aside while nobody runs");
    };
    let foreign = data.cluster != log.cluster;
    if foreign || log.members.get(data.member).is_some() || data.revision > log.revision {
        world.fail("6: data that is needed moves aside");
    }
}

pub(crate) fn check_start(world: &mut World, node: MachineIndex) {
    let disks = world.machines.iter().flat_map(|machine| [&machine.disk, &machine.unmounted]);
    let written = disks.flatten().any(|log| log.writes & world.acknowledged != 0);
    let is_new = |node: MachineIndex| matches!(world.machines[node].settings, Settings::New(_));
    // The others of the same setup may have a quorum already, and clients.
    let is_first = !world.machines.iter().any(Machine::is_running);
    if written && is_first && world.log(node).is_none() && is_new(node) {
        return world.fail("8: a new cluster starts, although there is a written one");
    }
    let identity = world.log(node).map(|log| (log.cluster, log.member));
    let twin = |other: MachineIndex| {
        let log = world.log(other).map(|log| (log.cluster, log.member));
        other != node && identity.is_some() && log == identity && world.machines[other].is_running()
    };
    if (0..world.machines.len()).any(twin) {
        world.fail("7: two nodes start as the same member");
    }
}

pub(crate) fn check_restart(world: &mut World, node: MachineIndex) {
    let Some((healthy, log)) = healthy(world) else { return };
    let member_id = world.log(node).map(|log| log.member);
    let others = healthy.iter().filter(|member| Some(**member) != member_id).count();
    // With one or two members, any restart costs the quorum; the user has agreed to that.
    if log.members.voters().count() > 2 && others < log.members.quorum() {
        world.fail("3: a restart costs the quorum");
    }
}

pub(crate) fn check_join(world: &mut World, node: MachineIndex) {
    let Some((_, log)) = healthy(world).filter(|_| world.log(node).is_none()) else { return };
    let belongs = |other: &MachineIndex| {
        let member_id = world.log(*other).map(|log| log.member);
        world.machines[*other].is_running()
            && member_id.is_some_and(|id| log.members.get(id).is_some())
    };
    let release = world.machines[node].release;
    let members = || (0..world.machines.len()).filter(belongs).map(|other| &world.machines[other]);
    // quorate may not know the release of one that hangs.
    let lowest = members().map(|member| member.running_release).min();
    let lowest_known = members().filter(|m| !m.hangs).map(|member| member.running_release).min();
    // quorate cannot choose the version of a package, and etcd admits the next one.
    let lead = usize::from(world.uses_packages);
    if lowest.is_some_and(|lowest| release < lowest)
        || lowest_known.is_some_and(|l| release > l + lead)
    {
        world.fail("12: a member joins in another version");
    }
}

/// If nothing else has happened, quorate does exactly what it has announced.
pub(crate) fn check_unplanned(world: &mut World) {
    if world.quiet {
        world.fail("20: the plan changed, although nothing else happened");
    }
}

/// The cluster still serves. One or two members have no quorum without each.
pub(crate) fn check_quorum(world: &mut World) {
    let logs = (0..world.machines.len()).filter_map(|node| world.log(node));
    let voters =
        logs.max_by_key(|log| (log.term, log.index)).map(|log| log.members.voters().count());
    if world.leader().is_none() && voters > Some(2) {
        world.fail("4: a change costs the quorum");
    }
}

/// Also members that are off must be able to come back, other than the originals of clones.
pub(crate) fn check_upgrade(world: &mut World, node: MachineIndex) {
    let Some((_, log)) = healthy(world).filter(|_| !world.needs_manual_repair) else { return };
    let release = world.machines[node].release;
    let left_behind = |machine: &Machine| {
        let member = machine.disk.as_ref().map(|log| log.member);
        let listed = member.is_some_and(|member| log.members.get(member).is_some());
        listed && machine.running_release + 2 <= release
    };
    if world.machines.iter().any(left_behind) {
        world.fail("12: a member is left two versions behind");
    }
}

/// The voters that serve.
pub(crate) fn serving_voters(world: &World) -> Vec<u32> {
    // A single member leads even with an expired certificate, or at an address that its machine has
    // lost. No client accepts the one, or reaches the other.
    let is_valid = world
        .leader()
        .is_some_and(|node| !world.is_expired(node) && world.machines[node].is_listening());
    healthy(world).filter(|_| is_valid).map_or_default(|(ids, _)| ids)
}

/// Every member that served before a run serves after it, unless it has left the cluster.
pub(crate) fn check_still_serving(world: &mut World, before: &[u32]) {
    let now = healthy(world);
    let is_fine = |id: &u32| {
        now.as_ref().is_some_and(|(ids, log)| ids.contains(id) || log.members.get(*id).is_none())
    };
    // etcd 3.3 has no learners: a single member that adds a second one has no quorum until that one starts.
    let awaits_second = world.newest_running().is_some_and(|log| {
        log.members.voters().count() == 2 && log.members.voters().any(|voter| !voter.started)
    });
    if !world.disturbed && !awaits_second && !before.iter().all(is_fine) {
        world.fail("promise 13: a member served before the run, but not after it");
    }
}
