//! A random history: a cluster is set up, things happen to it, and `quorate up` runs in between.

use quorate::logic::{
    machine_kind::MachineKind,
    plan::{Reason, Rules},
    steps::Operation,
};

use super::{
    applications, day_two, defragment, distribution,
    events::{apply_event, boot, mount},
    expected::{can_serve, needs_manual_repair},
    expiry, firewall, foreign,
    operator::{Operator, RunOutcome},
    pairs::{self, Feature},
    random::Random,
    replacement, restore, resumed_lab, start_over, tls_move,
    world::{Log, Machine, Settings, World},
};

pub(crate) struct Failure {
    pub(crate) message: &'static str,
    pub(crate) trace: Vec<String>,
}

/// Each `up` can run into one more disk that is damaged.
pub(crate) const MAX_RETRIES: usize = 6;

/// What the operator runs after the last event.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    Up,
    Restore,
    Defragment,
    /// Edits, operations, stops and stale copies of the folder, once the cluster is healthy.
    DayTwo,
    /// The healthy cluster gets firewalls, and its addresses and clients change.
    Firewalls,
    /// The healthy cluster turns out to be someone else's.
    Takeover,
    /// The same, and its certificates have expired.
    TakeoverInOutage,
    /// The same, and it has no TLS.
    MoveToTls,
    /// The same, and the operator has a new folder, and wants a new cluster.
    StartOver,
    Expiry,
    /// The first setup takes a student several visits.
    ResumedLab,
    /// A member gets a successor with another name and address.
    Replacement,
    /// The members use packages, which are upgraded one by one.
    DistributionUpgrade,
    /// Applications are connected, and the cluster gets a new CA or other members.
    Applications,
    /// The healthy cluster gets these features in this order, and goes through every operation.
    Pair([Feature; 2]),
}

/// `script` names the events; without any, they are random too.
///
/// # Errors
/// A violated invariant, with the trace if one was requested.
pub(crate) fn run(
    seed: u64,
    script: &[&str],
    ending: Ending,
    rules: Rules,
    tell: bool,
) -> Result<(), Failure> {
    let mut random = Random::new(seed);
    let members = [1, 2, 3, 3, 3, 4, 5, 5][random.below(8)];
    let mut world = World::new(random, members + 2);
    world.trace = tell.then(Vec::new);
    let mut operator = Operator::new((0..members).collect(), rules);
    operator.release = world.random.below(3);
    if ending == Ending::ResumedLab {
        operator.machines = MachineKind::Lab;
        resumed_lab::history(&mut world, &mut operator);
    } else {
        up(&mut world, &mut operator, 4);
    }
    let needs_no_event = matches!(
        ending,
        Ending::Firewalls
            | Ending::Takeover
            | Ending::TakeoverInOutage
            | Ending::MoveToTls
            | Ending::Expiry
            | Ending::ResumedLab
            | Ending::Replacement
            | Ending::DistributionUpgrade
            | Ending::StartOver
            | Ending::Applications
            | Ending::Pair(_)
    );
    if world.random.one_in(8) {
        leave_as_release_0_1(&mut world, &mut operator);
    }
    let events = if script.is_empty() { 1 + world.random.below(6) } else { script.len() };
    for event in (0..events).filter(|_| !needs_no_event) {
        if world.failure.is_some() {
            break;
        }
        for _ in 0..world.random.below(4) {
            world.write();
            let node = world.random.below(world.machines.len());
            world.machines[node].backup = world.machines[node].disk;
        }
        if ending == Ending::Restore && (event == 0 || world.random.one_in(2)) {
            restore::back_up(&mut world);
        }
        apply_event(&mut world, &mut operator, script.get(event).copied());
        if world.needs_manual_repair || world.random.one_in(2) {
            up(&mut world, &mut operator, 3);
        }
        if world.needs_manual_repair {
            break;
        }
    }
    if world.failure.is_none() && ending == Ending::Restore {
        restore::history(&mut world, &mut operator);
    } else if world.failure.is_none() && !world.needs_manual_repair {
        let ended = heal_and_converge(&mut world, &mut operator);
        match ending {
            _ if ended != RunOutcome::NoChanges || world.failure.is_some() => {}
            Ending::Defragment => defragment::history(&mut world, &mut operator),
            Ending::DayTwo => day_two::history(&mut world, &mut operator),
            Ending::Firewalls => firewall::history(&mut world, &mut operator),
            Ending::Takeover => foreign::history(&mut world, &mut operator),
            Ending::TakeoverInOutage => foreign::outage(&mut world, &mut operator),
            Ending::MoveToTls => tls_move::history(&mut world, &mut operator),
            Ending::StartOver => start_over::history(&mut world, &mut operator),
            Ending::Replacement => replacement::history(&mut world, &mut operator),
            Ending::DistributionUpgrade => distribution::history(&mut world, &mut operator),
            Ending::Expiry => expiry::history(&mut world, &mut operator),
            Ending::Applications => applications::history(&mut world, &mut operator),
            Ending::Pair(pair) => pairs::history(&mut world, &mut operator, pair),
            Ending::Up | Ending::Restore | Ending::ResumedLab => {}
        }
    }
    world.record_state();
    let story = world.trace.take().unwrap_or_default();
    world.failure.map_or(Ok(()), |what| Err(Failure { message: what, trace: story }))
}

/// Release 0.1 leaves settings that say `new`, and no `cluster.lock`.
fn leave_as_release_0_1(world: &mut World, operator: &mut Operator) {
    if world.leader().is_none() {
        return;
    }
    (operator.lock, operator.known) = (None, None);
    let new = Settings::New(operator.urls());
    for machine in world.machines.iter_mut().filter(|machine| machine.disk.is_some()) {
        (machine.settings, machine.converged) = (new, false);
    }
    let ended = operator.up(world, None);
    world.record(|| format!("up in a cluster of release 0.1: {ended:?}"));
}

pub(crate) fn up(world: &mut World, operator: &mut Operator, crashes: usize) -> RunOutcome {
    let crash =
        world.random.one_in(crashes).then(|| u32::try_from(world.random.below(32)).unwrap());
    world.record(|| format!("up, crash {crash:?}"));
    let ended = operator.up(world, crash);
    world.record(|| format!("  {ended:?}"));
    ended
}

/// Every machine comes back, and every question is answered: if a quorum still has its data, `up` must
/// end at "No changes".
fn heal_and_converge(world: &mut World, operator: &mut Operator) -> RunOutcome {
    operator.settings_version += u8::from(world.exceeded_quota.is_some());
    end_faults(world, operator);
    if operator.lock.is_some() {
        start_survivors(world, operator);
    }
    if world.failure.is_some() {
        return RunOutcome::Crashed;
    }
    heal(world, operator);
    let possible = can_serve(world, operator, |_| true);
    world.record(|| format!("the end, a quorum has its data: {possible}"));
    let mut ended = RunOutcome::Crashed;
    for _ in 0..MAX_RETRIES {
        ended = operator.up(world, None);
        world.record(|| format!("  {ended:?}"));
        operator.follow_advice(ended);
        if ended == RunOutcome::NoChanges || world.failure.is_some() {
            break;
        }
    }
    let possible = possible && can_serve(world, operator, |_| true);
    if ended == RunOutcome::Refused(Reason::QuorumDataLost) && !possible && world.failure.is_none()
    {
        recover(world, operator);
    } else if possible
        && ended != RunOutcome::NoChanges
        && !needs_manual_repair(world, operator, ended)
    {
        world.fail("17: not repaired, although a quorum has its data");
    }
    ended
}

/// No new fault happens from now on, and the operator corrects the settings.
fn end_faults(world: &mut World, operator: &mut Operator) {
    world.faults_disabled = true;
    if World::is_invalid(operator.settings_version) {
        operator.settings_version += 1;
    }
}

/// Every machine, link and disk comes back.
pub(crate) fn heal(world: &mut World, operator: &mut Operator) {
    end_faults(world, operator);
    for node in 0..world.machines.len() {
        let machine = &mut world.machines[node];
        (machine.reachable, machine.cut_links, machine.hangs) = (true, 0, false);
        if !machine.powered_on {
            machine.powered_on = true;
            boot(world, node);
        }
        mount(world, node);
    }
    world.settle();
}

/// Too few members have their data, but one is enough to go on with.
fn recover(world: &mut World, operator: &mut Operator) {
    operator.request.operation = Operation::Recover;
    let mut ended = RunOutcome::Crashed;
    for attempt in 0..MAX_RETRIES {
        ended = up(world, operator, if attempt == 0 { 2 } else { usize::MAX });
        operator.follow_advice(ended);
        if ended == RunOutcome::NoChanges || world.failure.is_some() {
            return;
        }
    }
    // Neither damage nor a removal shows before etcd starts.
    let votes = |log: &Log| log.members.voters().any(|member| member.id == log.member);
    let is_whole = |log: &Log| !log.damaged && log.revision > 1 && votes(log);
    let in_file = |machine: &&Machine| operator.file.contains(&machine.address);
    let disks = world.machines.iter().filter(in_file).filter_map(|machine| machine.disk.as_ref());
    let disks: Vec<_> = disks.collect();
    if !disks.is_empty() && disks.into_iter().all(is_whole) {
        world.fail("23: not recovered, although some data is left");
    }
    world.record(|| format!("  {ended:?}"));
}

/// Some machines may never come back: if the others have a quorum of data, the cluster must serve.
fn start_survivors(world: &mut World, operator: &mut Operator) {
    let gone = |machine: &Machine| !machine.powered_on || !machine.reachable;
    let untouched = |machine: &Machine| !machine.hangs && machine.cut_links == 0;
    if !world.machines.iter().any(gone) || !world.machines.iter().all(untouched) {
        return;
    }
    let possible = can_serve(world, operator, |node| !gone(&world.machines[node]));
    world.record(|| format!("the others have a quorum of data: {possible}"));
    let mut ended = operator.up(world, None);
    // Damaged data shows only when etcd refuses it, and newer members only once the others run.
    for _ in 0..MAX_RETRIES {
        if matches!(ended, RunOutcome::Failed(_) | RunOutcome::NotApproved) {
            ended = operator.up(world, None);
        }
    }
    world.record(|| format!("  {ended:?}"));
    if possible && world.leader().is_none() && !needs_manual_repair(world, operator, ended) {
        world.fail("17: no quorum, although it has its data");
    }
}
