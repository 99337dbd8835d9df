//! A cluster that someone else has set up, and its takeover.

use quorate::logic::{
    plan::Reason,
    steps::Operation,
    survey::{Answer, Facts, obstacles::LocalUnit, service::Service},
};

use super::{
    day_two::follow_advice,
    events::apply_event,
    history::{heal, up},
    names::{RELEASES, restored_cluster},
    operator::{Operator, RunOutcome},
    world::{Log, Machine, MachineIndex, Owner, Query, Settings, World},
};

/// Turns the healthy cluster into someone else's, and the operator's folder into a fresh import.
pub(crate) fn hand_over(world: &mut World, operator: &mut Operator, owner: Owner) {
    world.record(|| format!("the cluster is someone else's: {owner:?}"));
    world.shares_unit_name = world.random.one_in(2);
    // A cluster's ID follows from its peer URLs, and so from their scheme.
    let plain_id = quorate::cluster::ClusterId(7);
    let plain = (owner == Owner::Plain).then(|| restored_cluster(99, plain_id));
    for machine in world.machines.iter_mut().filter(|machine| machine.disk.is_some()) {
        (machine.owner, machine.settings, machine.installed) = (owner, Settings::Unwritten, false);
        (machine.applied, machine.converged) = (None, false);
        machine.disk = machine.disk.map(|log| Log { cluster: plain.unwrap_or(log.cluster), ..log });
    }
    let Some(known) = &mut operator.known else { return };
    known.file = None;
    if owner == Owner::Plain {
        known.cluster = plain_id;
        let urls = known.members.iter_mut().flat_map(|member| &mut member.peer_urls);
        urls.for_each(|url| *url = url.replace("https:", "http:"));
    }
    // Each member's data directory has its name.
    operator.data_dir += u8::from(world.random.one_in(2));
}

/// Corrects the facts of a machine on which someone else's unit starts etcd.
pub(crate) fn disguise(world: &World, node: MachineIndex, facts: &mut Facts) {
    let machine = &world.machines[node];
    if machine.owner == Owner::Quorate {
        return;
    }
    facts.obstacles.unit = world.shares_unit_name.then_some(LocalUnit::Foreign);
    let is_readable = world.timeout != Some((node, Query::Revision));
    let version = is_readable.then(|| RELEASES[machine.running_release]);
    let Some(process) = &mut facts.process else {
        facts.queries.inspection.data_version = version;
        return;
    };
    process.ignores_env_file = true;
    if world.is_expired(node) {
        facts.queries.service = Answer::Found(Service {
            is_enabled: true,
            unit: "etcd.service".to_owned(),
            user: "root".to_owned(),
            directory: "/".to_owned(),
            etcd: process.clone(),
            version,
            failure: None,
            lacks_program: false,
            awaits_readiness: false,
            has_authentication: None,
            unit_files: Vec::new(),
            wrong_owner: None,
            data_dir: "/data".to_owned(),
            data: facts.data,
            data_version: None,
            stored_members: None,
            settings_files: Vec::new(),
            evidence: None,
        });
    }
    let scheme = if machine.owner == Owner::Plain { "http:" } else { "https:" };
    process.settings.values_mut().for_each(|value| *value = value.replace("https:", scheme));
    if !machine.owner.has_tls_from_ca() {
        process.settings.remove("ETCD_PEER_CERT_FILE");
    }
    let members = facts.queries.running.found_mut().into_iter().flat_map(|etcd| &mut etcd.members);
    for url in members.flat_map(|member| &mut member.peer_urls) {
        *url = url.replace("https:", scheme);
    }
}

/// Gives the stopped member quorate's unit and files, and moves its data.
pub(crate) fn adopt(machine: &mut Machine, operator: &Operator) {
    (machine.owner, machine.installed, machine.enabled) = (Owner::Quorate, true, true);
    (machine.certificate, machine.signed_by) = (operator.certificate, operator.ca);
    (machine.data_dir, machine.settings) = (operator.data_dir, Settings::Joined);
}

pub(crate) fn disown(machine: &mut Machine, before: &Machine) {
    (machine.owner, machine.installed, machine.enabled) = (before.owner, false, true);
    (machine.data_dir, machine.settings) = (before.data_dir, before.settings);
}

/// Runs the operator's command while things go wrong. Afterwards, every machine is back.
pub(crate) fn try_with_faults(world: &mut World, operator: &mut Operator, operation: &Operation) {
    world.faults_disabled = false;
    for _ in 0..world.random.below(4) {
        operator.request.operation.clone_from(operation);
        world.stop = world.random.one_in(4).then(|| world.random.below(40).try_into().unwrap());
        let was_settled = world.machines.iter().all(|machine| machine.tls_move.is_none());
        let ended = up(world, operator, 2);
        let is_settled = world.machines.iter().all(|machine| machine.tls_move.is_none());
        if ended == RunOutcome::Stopped && was_settled && !is_settled {
            world.fail("promise 16: a polite stop leaves the move to TLS unfinished");
        }
        if ended == RunOutcome::NoChanges || world.failure.is_some() {
            break;
        }
        world.write();
        if world.random.one_in(2) {
            let event = ["power cut", "is off", "does not reach", "hangs"][world.random.below(4)];
            apply_event(world, operator, Some(event));
            world.write();
        }
        if world.random.one_in(3) {
            refuse_up_without_tls(world, operator);
        }
    }
    heal(world, operator);
    // The owner restarts what has died.
    for node in 0..world.machines.len() {
        let machine = &world.machines[node];
        if machine.owner != Owner::Quorate && machine.tls_move.is_none() {
            world.start(node);
        }
    }
    operator.request.operation.clone_from(operation);
}

fn refuse_up_without_tls(world: &mut World, operator: &mut Operator) {
    let is_plain = |node: &MachineIndex| {
        world.is_surveyed(*node) && world.machines[*node].owner == Owner::Plain
    };
    if (0..world.machines.len()).filter(is_plain).count() < 2 {
        return;
    }
    operator.request.operation = Operation::Apply;
    let ended = up(world, operator, usize::MAX);
    if !matches!(ended, RunOutcome::Refused(Reason::NoTls | Reason::TlsMoveUnfinished)) {
        world.fail("28: `up` is not refused on a cluster without TLS");
    }
}

/// Takes the cluster over while things go wrong, and then follows the advice.
pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    operator.reads_output = true;
    hand_over(world, operator, Owner::Foreign);
    try_with_faults(world, operator, &Operation::Apply);
    follow_advice(world, operator);
    check_adopted(world, operator);
}

/// `renew_in_place.sh`
pub(crate) fn renew(world: &mut World, operator: &Operator, node: MachineIndex) {
    let machine = &mut world.machines[node];
    (machine.certificate, machine.signed_by) = (operator.certificate, operator.ca);
    if machine.trusted_cas & 1 << operator.ca == 0 {
        machine.trusted_cas = operator.cas();
        world.restart(node);
    }
}

/// The certificates expire. The first file has no version, and the package is the oldest etcd.
pub(crate) fn outage(world: &mut World, operator: &mut Operator) {
    operator.reads_output = true;
    hand_over(world, operator, Owner::Foreign);
    operator.certificate += 1;
    operator.ca += u8::from(world.random.one_in(3));
    world.valid_from = operator.certificate;
    world.settle();
    if let Some(event) = ["power cut", "are stopped"].get(world.random.below(3)) {
        apply_event(world, operator, Some(*event));
    }

    if operator.release > 0 && world.random.one_in(2) {
        (world.uses_packages, world.package) = (true, Some(0));
        world.timeout = world.random.one_in(2).then_some((0, Query::Revision));
        up(world, operator, usize::MAX);
        if world.machines.iter().any(|m| m.disk.is_some() && m.release < operator.release) {
            return world.fail("12: a member gets an older etcd than its data allows");
        }
        (world.uses_packages, world.package, world.timeout) = (false, None, None);
    }

    heal(world, operator);
    for node in 0..world.machines.len() {
        if world.machines[node].owner == Owner::Foreign {
            world.start(node);
        }
    }
    world.settle();
    follow_advice(world, operator);
    check_adopted(world, operator);
}

/// All members are quorate's, have their data where the file says, and have every write.
pub(crate) fn check_adopted(world: &mut World, operator: &Operator) {
    let mut machines = world.machines.iter().filter(|m| operator.file.contains(&m.address));
    let is_adopted = |machine: &Machine| {
        (machine.owner, machine.data_dir) == (Owner::Quorate, operator.data_dir)
            && machine.leader.is_some()
    };
    if !machines.all(is_adopted) {
        return world.fail("29: the advice ends before all members are quorate's");
    }
    let log = world.leader().and_then(|leader| world.log(leader));
    if log.is_none_or(|log| world.acknowledged & !log.writes != 0) {
        world.fail("1: a step lost a write");
    }
}
