//! The life of a healthy cluster: edits, operations, polite stops, and stale copies of its folder.
//!
//! The operator does what quorate prints, and nothing else.

use quorate::logic::{
    plan::{ChangeKind, Reason},
    record::change::{Difference, Subject},
    steps::{Operation, request::Defragment},
};

use super::{
    checks::serving_voters,
    events::{change_ca, grow_file, shrink_file},
    history::up,
    names::{RELEASES, host},
    operator::{Operator, RunOutcome},
    restore,
    world::{Machine, World},
};

/// More steps than any advice needs.
const MAX_ADVICE: usize = 6;

/// The values of a node that the cluster file decides, each with the subject that announces it.
type Value = (fn(&Machine) -> Option<u32>, fn(&Subject) -> bool);
const SETTINGS: Value = (
    |machine| Some(machine.running_settings.into()),
    |subject| matches!(subject, Subject::Setting { flag } if flag == "quota-backend-bytes"),
);
const CERTIFICATE: Value =
    (|machine| Some(machine.certificate.into()), |subject| *subject == Subject::Certificate);
const CA: Value = (|machine| Some(machine.trusted_cas.into()), |subject| *subject == Subject::Ca);
const RELEASE: Value =
    (|machine| machine.running_release.try_into().ok(), |subject| *subject == Subject::EtcdVersion);
const BACKUPS: Value = (
    |machine| machine.keep,
    |subject| matches!(subject, Subject::BackupTimer | Subject::BackupSetting { .. }),
);
const DATA_DIR: Value =
    (|machine| Some(machine.data_dir.into()), |subject| *subject == Subject::DataDir);
const VALUES: [Value; 6] = [SETTINGS, CERTIFICATE, CA, RELEASE, BACKUPS, DATA_DIR];

pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    (operator.reads_output, operator.older) = (true, None);
    operator.request.operation = Operation::Apply;
    // A pipeline starts each run from the lock that was once committed.
    let committed = world.random.one_in(4).then(|| operator.known.clone());
    for _ in 0..3 {
        let (mut copy, before) = (operator.clone(), world.machines.clone());
        for _ in 0..=world.random.below(3) {
            edit(world, operator, committed.is_some());
        }
        if let Some(lock) = &committed {
            operator.known.clone_from(lock);
        }
        operator.request.operation = choose_operation(world, operator);
        world.stop = world.random.one_in(2).then(|| world.random.below(24).try_into().unwrap());
        follow_advice(world, operator);
        if world.failure.is_some() {
            return;
        }
        operator.request.operation = Operation::Apply;
        follow_advice(world, operator);
        if world.failure.is_some() {
            return;
        }
        let is_stale = copy.file != operator.file
            || members(world, &before)
                .any(|(old, new)| VALUES.iter().any(|v| v.0(old) != v.0(new)));
        if is_stale {
            run_stale_copy(world, &mut copy);
        }
        if world.failure.is_some() {
            return;
        }
    }
}

/// Each edit gives a value that the file has never had. Only a folder with its lock can go back,
/// or drop a CA.
fn edit(world: &mut World, operator: &mut Operator, is_pipeline: bool) {
    let choice = world.random.below(9);
    world.record(|| format!("edit {choice}"));
    match choice {
        0 => raise_quota(operator),
        1 => operator.certificate += 1,
        2 if !is_pipeline => change_ca(world, operator),
        3 => {
            let runs = world.leader().map_or(0, |leader| world.machines[leader].running_release);
            operator.release = (runs + 1).min(RELEASES.len() - 1);
        }
        4 => operator.keep = Some(operator.keep.map_or(30, |keep| keep - 1)),
        5 => operator.data_dir += 1,
        6 if !is_pipeline => operator.keep = None,
        7 if !is_pipeline => grow_file(world, operator),
        8 if !is_pipeline => {
            let before = operator.clone();
            shrink_file(world, operator);
            // One member has to stay in the file.
            let serves = |m: &Machine| m.leader.is_some() && operator.file.contains(&m.address);
            if !world.machines.iter().any(serves) {
                *operator = before;
            }
        }
        _ => {}
    }
    // A new member can be given only the release in the file.
    if choice == 7
        || operator
            .file
            .iter()
            .any(|node| world.machine(*node).is_none_or(|n| world.log(n).is_none()))
    {
        operator.release =
            world.leader().map_or(operator.release, |n| world.machines[n].running_release);
    }
}

pub(crate) fn raise_quota(operator: &mut Operator) {
    operator.settings_version += 1;
    operator.settings_version += u8::from(World::is_invalid(operator.settings_version));
}

fn choose_operation(world: &mut World, operator: &Operator) -> Operation {
    let running = world.leader().map(|leader| world.machines[leader]);
    let leaves = |m: &Machine| m.leader.is_some() && !operator.file.contains(&m.address);
    match world.random.below(7) {
        // `restart` has no flag to remove a member.
        0 if !world.machines.iter().any(leaves) => {
            Operation::Restart { before_ms: world.now_unix * 1000 }
        }
        1 => Operation::Defragment(Defragment::KeepHistory),
        2 => {
            world.exceeded_quota = running.map(|machine| machine.running_settings);
            (world.compacted, world.has_large_values) = (false, world.random.one_in(2));
            world.machines.iter_mut().for_each(|machine| machine.defragmented_at = None);
            Operation::Defragment(Defragment::KeepHistory)
        }
        3 if running.is_some_and(|machine| machine.running_release == operator.release) => {
            restore::back_up(world);
            Operation::Restore(restore::snapshot(operator.release))
        }
        _ => Operation::Apply,
    }
}

/// Runs the operator's command, and then whatever quorate advises, until a run ends well.
pub(crate) fn follow_advice(world: &mut World, operator: &mut Operator) {
    let mut tried = Vec::new();
    for _ in 0..MAX_ADVICE {
        let ended = run_checked(world, operator);
        if ended == RunOutcome::NoChanges || world.failure.is_some() {
            return;
        }
        let advice = operator.report.advice.clone();
        world.record(|| format!("  advice: {advice}"));
        // A machine that a restore has left out still has the old cluster's data.
        if let RunOutcome::Refused(Reason::ForeignData { node, .. }) = ended
            && advice.contains("--move-aside")
        {
            let address = operator.file[node];
            world.machines.iter_mut().filter(|m| m.address == address).for_each(|m| m.disk = None);
            continue;
        }
        if matches!(ended, RunOutcome::Refused(_)) && !tried.is_empty() {
            return world.fail("rule 5: quorate refuses what it has advised");
        }
        if tried.contains(&advice) && ended != RunOutcome::Stopped {
            return world.fail("rule 5: the advice goes in a circle");
        }
        world.features.authenticates &= !advice.contains("`etcdctl auth disable`");
        if !obey(operator, &advice) {
            return world.fail("rule 5: the advice has no command");
        }
        tried.push(advice);
    }
    world.fail("rule 5: the advice does not end");
}

/// Does what the words say: the first command in them, after any edit that they name before it.
fn obey(operator: &mut Operator, advice: &str) -> bool {
    // Elsewhere in a sentence, the word names the program.
    let starts_command =
        |before: &str| before.is_empty() || before.ends_with('`') || before.ends_with(": ");
    let mut splits = advice
        .match_indices("quorate ")
        .map(|(at, word)| (&advice[..at], &advice[at + word.len()..]));
    let Some((edits, command)) = splits.find(|(before, _)| starts_command(before)) else {
        return false;
    };
    let command = command.split('`').next().unwrap_or(command);
    if edits.contains("Raise quota-backend-bytes") {
        raise_quota(operator);
    }
    let operation = &mut operator.request.operation;
    match command.split(' ').next() {
        // For a member that has stopped, `check` advises `up`.
        Some("check") if edits.starts_with("Repair") => *operation = Operation::Apply,
        Some("up") => *operation = Operation::Apply,
        Some("defrag") if command.contains("--compact") => {
            *operation = Operation::Defragment(Defragment::Compact);
        }
        Some("defrag") => *operation = Operation::Defragment(Defragment::KeepHistory),
        Some("enable-tls") => *operation = Operation::EnableTls,
        Some("restart") => return operation.restart_before().is_some(),
        Some("restore") => return operation.snapshot().is_some(),
        _ => return false,
    }
    true
}

/// One run, checked against rules 1 to 3.
fn run_checked(world: &mut World, operator: &mut Operator) -> RunOutcome {
    let (before, served) = (world.machines.clone(), serving_voters(world).len());
    let (operation, asks_to_stop) = (operator.request.operation.clone(), world.stop.is_some());
    world.record(|| format!("{:?}, stop {:?}", operation.kind(), asks_to_stop));
    let ended = up(world, operator, usize::MAX);
    let mut failures = Vec::new();
    let stays = |machine: &Machine| operator.file.contains(&machine.address);
    for (old, new) in members(world, &before).filter(|(old, _)| stays(old)) {
        let node_changes =
            operator.report.plan.iter().filter(|(nodes, _)| nodes.contains(&old.address));
        let name = &host(old.address).member.name;
        let applies = |d: &&Difference| d.only_on.is_empty() || d.only_on.contains(name);
        let announced = node_changes.flat_map(|(_, change)| &change.differences).filter(applies);
        let mut announced: Vec<_> = announced.map(|difference| &difference.subject).collect();
        // The title of this change says that the old data comes back, which is in its old directory.
        let is_rolled_back = operator.report.finished.contains(&ChangeKind::RollBackTlsMove);
        announced.extend(is_rolled_back.then_some(&Subject::DataDir));
        let changed = |(value, _): Value| value(old) != value(new);
        for value in VALUES {
            let is_announced = announced.iter().copied().any(value.1);
            if changed(value) && !is_announced {
                failures.push("rule 1: a node has changed in a way that was not in the plan");
            }
            if is_announced && !changed(value) && ended == RunOutcome::NoChanges {
                failures.push("rule 1: something in the plan has not happened");
            }
        }
        let forbidden: &[Value] = match operation {
            Operation::Defragment(_) => &VALUES,
            Operation::Restart { .. } => &[RELEASE, CA, DATA_DIR],
            _ => &[],
        };
        if forbidden.iter().copied().any(changed) {
            failures.push("rule 2: an operation has done more than its name says");
        }
    }
    if asks_to_stop && serving_voters(world).len() < served.min(operator.file.len()) {
        failures.push("rule 3: fewer members serve after a polite stop");
    }
    if ended == RunOutcome::Refused(Reason::OlderFile) {
        failures.push("rule 4: a folder that only moves forward is refused");
    }
    for failure in failures {
        world.fail(failure);
    }
    ended
}

/// Someone edits a copy of the folder that has missed the last changes, and runs `up` there.
fn run_stale_copy(world: &mut World, copy: &mut Operator) {
    copy.is_outdated = true;
    if world.random.one_in(3) {
        copy.known = None;
    }
    // A value that no other folder ever has, in a key that may or may not be the stale one.
    let before = world.machines.clone();
    copy.keep = Some(100);
    let members_before = serving_voters(world);
    world.record(|| "up in a stale copy".to_owned());
    up(world, copy, usize::MAX);
    let has_gone_back = |(old, new): (&Machine, &Machine)| {
        [SETTINGS, CERTIFICATE, CA, RELEASE, DATA_DIR].iter().any(|v| v.0(old) != v.0(new))
    };
    if members(world, &before).any(has_gone_back) || serving_voters(world) != members_before {
        world.fail("rule 4: a stale copy has undone a change");
    }
    // The other folder never learns of this run, so the model forgets it.
    for (machine, old) in world.machines.iter_mut().zip(before) {
        (machine.keep, machine.applied) = (old.keep, old.applied);
    }
}

/// The machines that were members before and still are, as they were and as they are.
fn members<'a>(
    world: &'a World,
    before: &'a [Machine],
) -> impl Iterator<Item = (&'a Machine, &'a Machine)> {
    let serves = |machine: &Machine| machine.leader.is_some();
    before.iter().zip(&world.machines).filter(move |(old, new)| serves(old) && serves(new))
}
