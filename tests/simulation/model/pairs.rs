//! A healthy cluster gets two features, one after the other, and then goes through its operations.
//!
//! The planner and its advice are the product's. The checks of certificates before a run are not
//! simulated: the operator does here what they advise, and `tests/advice/pairs` follows them.

use quorate::logic::{
    plan::Reason,
    steps::{Operation, request::Defragment},
};

use super::{
    checks::serving_voters,
    day_two::{follow_advice, raise_quota},
    events::{change_ca, grow_file},
    firewall, foreign,
    history::up,
    operator::{Operator, RunOutcome},
    restore,
    world::{Owner, World},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Feature {
    ClientCa,
    ClientAddress,
    Authentication,
    Firewall,
    ClosedPeerPort,
    Schedule,
    CompanyCa,
    Import,
    OlderCopy,
}

impl Feature {
    pub(crate) const ALL: [Self; 9] = [
        Self::ClientCa,
        Self::ClientAddress,
        Self::Authentication,
        Self::Firewall,
        Self::ClosedPeerPort,
        Self::Schedule,
        Self::CompanyCa,
        Self::Import,
        Self::OlderCopy,
    ];
}

type Edit = fn(&mut World, &mut Operator);

/// Each history has all of them, in its own order.
const OPERATIONS: [(&str, Edit); 8] = [
    ("a renewal", |_, operator| operator.certificate += 1),
    ("a new CA", change_ca),
    ("a new member", grow_file),
    ("a lost disk", lose_disk),
    ("an upgrade", |_, operator| operator.release = (operator.release + 1).min(2)),
    ("a restart", |world, operator| {
        operator.request.operation = Operation::Restart { before_ms: world.now_unix * 1000 };
    }),
    ("a defragmentation", |_, operator| {
        operator.request.operation = Operation::Defragment(Defragment::KeepHistory);
    }),
    ("a restore", |world, operator| {
        restore::back_up(world);
        operator.request.operation = Operation::Restore(restore::snapshot(operator.release));
    }),
];

/// A CA and a certificate that no other folder ever has.
const COPYS_CA: u8 = 7;
const COPYS_CERTIFICATE: u8 = 200;

pub(crate) fn history(world: &mut World, operator: &mut Operator, pair: [Feature; 2]) {
    (operator.reads_output, operator.older) = (true, None);
    let mut copy = None;
    for feature in pair {
        world.record(|| format!("the cluster gets {feature:?}"));
        if feature == Feature::OlderCopy {
            copy = Some(operator.clone());
        }
        turn_on(world, operator, feature);
        apply(world, operator);
    }
    let mut operations = OPERATIONS.to_vec();
    while !operations.is_empty() && world.failure.is_none() {
        let (name, edit) = operations.swap_remove(world.random.below(operations.len()));
        world.record(|| name.to_owned());
        edit(world, operator);
        apply(world, operator);
        if let Some(copy) = copy.as_ref().filter(|copy| copy.ca != operator.ca) {
            replace_ca_from(world, copy.clone());
        }
    }
}

fn turn_on(world: &mut World, operator: &mut Operator, feature: Feature) {
    let from_now_on = |operator: &mut Operator| {
        raise_quota(operator);
        operator.settings_version..u8::MAX
    };
    match feature {
        Feature::ClientCa => world.features.client_ca = from_now_on(operator),
        Feature::ClientAddress => {
            operator.certificate += 1;
            world.features.client_address = from_now_on(operator);
        }
        Feature::Authentication => {
            operator.has_root_user = true;
            apply(world, operator);
            world.features.authenticates = true;
        }
        Feature::Firewall => firewall::turn_on_everywhere(world, operator),
        Feature::ClosedPeerPort => {
            if world.features.nameless.contains(&operator.certificate) {
                operator.certificate += 1;
                world.features.nameless.end = operator.certificate;
                apply(world, operator);
            }
            world.features.closed_peer_port = from_now_on(operator);
        }
        Feature::Schedule => operator.keep = Some(30),
        Feature::CompanyCa => {
            // The company may have signed the cluster's first certificates too.
            operator.certificate += 1;
            if world.random.one_in(2) {
                change_ca(world, operator);
            }
            world.features.nameless = operator.certificate..u8::MAX;
            if !world.features.closed_peer_port.is_empty() {
                world.features.closed_peer_port.end = from_now_on(operator).start;
            }
        }
        Feature::Import => foreign::hand_over(world, operator, Owner::Foreign),
        Feature::OlderCopy => {}
    }
}

fn lose_disk(world: &mut World, operator: &mut Operator) {
    if operator.file.len() >= 3 {
        let address = operator.file[world.random.below(operator.file.len())];
        let node = world.machine(address).unwrap();
        (world.machines[node].disk, world.machines[node].unit) = Default::default();
    }
}

/// Runs the operator's command, which may be killed once. Afterwards, every member restarts.
fn apply(world: &mut World, operator: &mut Operator) {
    if world.failure.is_some() {
        return;
    }
    if operator.request.operation == Operation::Apply && world.random.one_in(3) {
        up(world, operator, 1);
    }
    let authenticates = world.features.authenticates;
    follow_advice(world, operator);
    // The advice for an upgrade turns authentication off, and then on again.
    world.features.authenticates = authenticates;
    operator.request.operation = Operation::Apply;
    world.write();
    for node in
        operator.file.iter().filter_map(|address| world.machine(*address)).collect::<Vec<_>>()
    {
        world.restart(node);
    }
    if serving_voters(world).len() != operator.file.len() {
        world.fail("52: a member does not serve after its restart");
    }
}

/// A colleague finds that the members refuse the older folder's certificates, and replaces its CA.
fn replace_ca_from(world: &mut World, mut copy: Operator) {
    (copy.is_outdated, copy.ca, copy.certificate) = (true, COPYS_CA, COPYS_CERTIFICATE);
    world.record(|| "a new CA in the older copy".to_owned());
    let ended = up(world, &mut copy, usize::MAX);
    // After a restore, the copy does not know the cluster.
    let is_refused =
        matches!(ended, RunOutcome::Refused(Reason::OlderFile | Reason::ConfirmCluster(_)));
    if !is_refused || world.machines.iter().any(|machine| machine.trusted_cas & 1 << COPYS_CA != 0)
    {
        world.fail("53: an older copy drops a CA that it has never seen");
    }
}
