//! A random history: a cluster is set up, things happen to it, and `quorate up` runs in between.

use quorate::plan::{Reason, Rules};

use super::{
    events::{boot, happen, mount},
    expected::{can_serve, needs_person},
    operator::{Ended, Operator},
    random::Random,
    world::{Log, Machine, Settings, World},
};

pub(crate) struct Failure {
    pub(crate) what: &'static str,
    pub(crate) story: Vec<String>,
}

/// Each `up` can run into one more disk that is damaged.
const RETRIES: usize = 6;

/// `script` names the events; without any, they are random too.
///
/// # Errors
/// A violated invariant, with the trace if one was requested.
pub(crate) fn run(seed: u64, script: &[&str], rules: Rules, tell: bool) -> Result<(), Failure> {
    let mut random = Random::new(seed);
    let members = [1, 2, 3, 3, 3, 4, 5, 5][random.below(8)];
    let mut world = World::new(random, members + 2);
    world.story = tell.then(Vec::new);
    let mut operator = Operator::new((0..members).collect(), rules);
    operator.release = world.random.below(3);
    up(&mut world, &mut operator, 4);
    if world.random.one_in(8) {
        leave_as_release_0_1(&mut world, &mut operator);
    }
    let events = if script.is_empty() { 1 + world.random.below(6) } else { script.len() };
    for event in 0..events {
        if world.failure.is_some() {
            break;
        }
        for _ in 0..world.random.below(4) {
            world.write();
            let node = world.random.below(world.machines.len());
            world.machines[node].backup = world.machines[node].disk;
        }
        happen(&mut world, &mut operator, script.get(event).copied());
        if world.over || world.random.one_in(2) {
            up(&mut world, &mut operator, 3);
        }
        if world.over {
            break;
        }
    }
    if world.failure.is_none() && !world.over {
        end(&mut world, &mut operator);
    }
    world.tell_state();
    let story = world.story.take().unwrap_or_default();
    world.failure.map_or(Ok(()), |what| Err(Failure { what, story }))
}

/// Release 0.1 leaves settings that say `new`, and no `cluster.lock`.
fn leave_as_release_0_1(world: &mut World, operator: &mut Operator) {
    if world.leader().is_none() {
        return;
    }
    (operator.lock, operator.known) = (None, None);
    let new = Settings::New(operator.urls());
    for machine in world.machines.iter_mut().filter(|machine| machine.disk.is_some()) {
        (machine.settings, machine.vouched) = (new, false);
    }
    let ended = operator.up(world, None);
    world.tell(|| format!("up in a cluster of release 0.1: {ended:?}"));
}

pub(crate) fn up(world: &mut World, operator: &mut Operator, crashes: usize) -> Ended {
    let crash =
        world.random.one_in(crashes).then(|| u32::try_from(world.random.below(32)).unwrap());
    world.tell(|| format!("up, crash {crash:?}"));
    let ended = operator.up(world, crash);
    world.tell(|| format!("  {ended:?}"));
    ended
}

/// Every machine comes back, and every question is answered: if a quorum still has its data, `up` must
/// end at "No changes".
fn end(world: &mut World, operator: &mut Operator) {
    world.calm = true;
    operator.setup += u8::from(world.full_with.is_some());
    if World::is_wrong(operator.setup) {
        operator.setup += 1;
    }
    if operator.lock.is_some() {
        start_what_is_there(world, operator);
    }
    if world.failure.is_some() {
        return;
    }
    for node in 0..world.machines.len() {
        let machine = &mut world.machines[node];
        (machine.reachable, machine.cut, machine.hangs) = (true, 0, false);
        if !machine.on {
            machine.on = true;
            boot(world, node);
        }
        mount(world, node);
    }
    world.settle();
    let possible = can_serve(world, operator, |_| true);
    world.tell(|| format!("the end, a quorum has its data: {possible}"));
    let mut ended = Ended::Crashed;
    for _ in 0..RETRIES {
        ended = operator.up(world, None);
        world.tell(|| format!("  {ended:?}"));
        operator.follow_advice(ended);
        if ended == Ended::NoChanges || world.failure.is_some() {
            break;
        }
    }
    let possible = possible && can_serve(world, operator, |_| true);
    if ended == Ended::Refused(Reason::Lost) && !possible && world.failure.is_none() {
        return recover(world, operator);
    }

    if possible && ended != Ended::NoChanges && !needs_person(world, operator, ended) {
        world.fail("17: not repaired, although a quorum has its data");
    }
}

/// Too few members have their data, but one is enough to go on with.
fn recover(world: &mut World, operator: &mut Operator) {
    operator.request.recover = true;
    let mut ended = Ended::Crashed;
    for attempt in 0..RETRIES {
        ended = up(world, operator, if attempt == 0 { 2 } else { usize::MAX });
        operator.follow_advice(ended);
        if ended == Ended::NoChanges || world.failure.is_some() {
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
    world.tell(|| format!("  {ended:?}"));
}

/// Some machines may never come back: if the others have a quorum of data, the cluster must serve.
fn start_what_is_there(world: &mut World, operator: &mut Operator) {
    let gone = |machine: &Machine| !machine.on || !machine.reachable;
    let untouched = |machine: &Machine| !machine.hangs && machine.cut == 0;
    if !world.machines.iter().any(gone) || !world.machines.iter().all(untouched) {
        return;
    }
    let possible = can_serve(world, operator, |node| !gone(&world.machines[node]));
    world.tell(|| format!("the others have a quorum of data: {possible}"));
    let mut ended = operator.up(world, None);
    // Damaged data shows only when etcd refuses it, and newer members only once the others run.
    for _ in 0..RETRIES {
        if matches!(ended, Ended::Failed(_) | Ended::NotApproved) {
            ended = operator.up(world, None);
        }
    }
    world.tell(|| format!("  {ended:?}"));
    if possible && world.leader().is_none() && !needs_person(world, operator, ended) {
        world.fail("17: no quorum, although it has its data");
    }
}
