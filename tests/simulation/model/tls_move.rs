//! Models the functions of `tls_move.sh`, and the history of a cluster that gets TLS.

use quorate::logic::{
    plan::{Action, Reason, TlsProgress},
    steps::Operation,
    survey::{Answer, Facts},
};

use super::{
    day_two::follow_advice,
    etcd::initial_members,
    foreign,
    history::up,
    operator::{Operator, RunOutcome},
    world::{Log, Machine, MachineIndex, Owner, Settings, Unit, World},
};

/// A node's record of the move, with the data that it has beside the member's.
#[derive(Clone, Copy)]
pub(crate) struct MoveRecord {
    old: OldMember,
    stopped_revision: u32,
    staged: Option<Log>,
    restored_revision: Option<u32>,
    /// The old member's data, once it is exchanged.
    aside: Option<Log>,
    has_written: Option<bool>,
}

#[derive(Clone, Copy)]
struct OldMember {
    owner: Owner,
    data_dir: u8,
}

pub(crate) fn add_progress(machine: &Machine, facts: &mut Facts) {
    let Some(record) = machine.tls_move else { return };
    facts.tls_move = Some(match record {
        MoveRecord { aside: None, stopped_revision, .. } => {
            TlsProgress::Stopped { revision: Some(stopped_revision.into()) }
        }
        MoveRecord { has_written: Some(_), .. } => {
            TlsProgress::Halted { has_written: record.has_written }
        }
        _ => TlsProgress::Exchanged { revision: record.restored_revision.map(Into::into) },
    });
    // A stopped member is not examined.
    if !machine.is_running() {
        facts.queries.tls = Answer::NotAsked;
        facts.queries.drift = Answer::NotAsked;
        facts.queries.inspection.revision = None;
    }
}

pub(crate) fn serves(world: &World, node: MachineIndex) -> bool {
    world.machines[node].is_running() && world.machines[node].leader.is_some()
}

/// False if the script fails.
pub(crate) fn apply(
    world: &mut World,
    operator: &Operator,
    action: Action,
    node: MachineIndex,
) -> bool {
    let can_fail = matches!(
        action,
        Action::FetchData | Action::StageData | Action::ExchangeMember | Action::StartNewMember
    );
    if can_fail && !world.faults_disabled && world.random.one_in(25) {
        world.disturb(|| format!("{action:?} fails on machine {node}"));
        return false;
    }
    let is_done = run(world, operator, action, node).is_some();
    world.settle();
    is_done
}

fn run(world: &mut World, operator: &Operator, action: Action, node: MachineIndex) -> Option<()> {
    let machine = &mut world.machines[node];
    match action {
        Action::StopOldMember => {
            stop(machine);
            machine.tls_move = Some(MoveRecord {
                old: OldMember { owner: machine.owner, data_dir: machine.data_dir },
                stopped_revision: machine.disk?.revision,
                staged: None,
                restored_revision: None,
                aside: None,
                has_written: None,
            });
        }
        Action::FetchData => world.fetched = machine.disk,
        Action::StageData => {
            let (data, members) = (world.fetched?, initial_members(operator.urls()));
            let member = members.all().iter().find(|listed| listed.address == machine.address)?.id;
            let record = machine.tls_move.as_mut()?;
            let cluster = operator.urls();
            record.staged = Some(Log { cluster, member, term: 1, index: 1, members, ..data });
            record.restored_revision = Some(data.revision);
        }
        Action::ExchangeMember => {
            let is_unchanged = machine.disk?.revision == machine.tls_move?.stopped_revision;
            (is_unchanged && !machine.is_running()).then_some(())?;
            exchange(machine, operator)?;
        }
        Action::StartNewMember => world.start(node),
        Action::HaltNewMember => halt(machine)?,
        Action::RestoreOldMember => {
            halt(machine)?;
            let MoveRecord { old, aside, .. } = machine.tls_move.take()?;
            machine.disk = aside.or(machine.disk);
            (machine.owner, machine.data_dir) = (old.owner, old.data_dir);
            (machine.installed, machine.enabled) = (false, true);
            (machine.settings, machine.applied) = (Settings::Unwritten, None);
            world.start(node);
        }
        Action::KeepNewMember => {
            if machine.tls_move?.aside.is_none() {
                stop(machine);
                exchange(machine, operator)?;
            }
            (machine.tls_move, machine.enabled) = (None, true);
            world.start(node);
        }
        _ => unreachable!("the model lacks {action:?}"),
    }
    Some(())
}

fn stop(machine: &mut Machine) {
    (machine.unit, machine.leader) = (Unit::Stopped, None);
}

fn exchange(machine: &mut Machine, operator: &Operator) -> Option<()> {
    let record = machine.tls_move.as_mut()?;
    record.aside = machine.disk.replace(record.staged.take()?);
    foreign::adopt(machine, operator);
    Some(())
}

fn halt(machine: &mut Machine) -> Option<()> {
    let record = machine.tls_move.as_mut()?;
    if record.aside.is_some() {
        record.has_written = Some(machine.disk?.revision > record.restored_revision?);
        machine.enabled = false;
        stop(machine);
    }
    Some(())
}

/// Moves the cluster to TLS while things go wrong, and then follows the advice.
pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    operator.reads_output = true;
    let owner = if world.random.one_in(3) { Owner::AutoTls } else { Owner::Plain };
    foreign::hand_over(world, operator, owner);
    let mut colleague = operator.clone();
    foreign::try_with_faults(world, operator, &Operation::EnableTls);
    follow_advice(world, operator);
    operator.request.operation = Operation::Apply;
    follow_advice(world, operator);
    foreign::check_adopted(world, operator);

    // The colleague's copy of the import has got a CA of its own.
    (colleague.ca, colleague.certificate) = (operator.ca + 1, operator.certificate + 1);
    colleague.is_outdated = true;
    for operation in [Operation::EnableTls, Operation::Apply] {
        colleague.request.operation = operation;
        if up(world, &mut colleague, usize::MAX) != RunOutcome::Refused(Reason::OlderFile) {
            world.fail("rule 4: a stale copy is not refused after the move to TLS");
        }
    }
}
