//! Certificates or their CA expire, in a cluster that may be in the middle of something else.

use quorate::{
    cluster::MemberName,
    logic::{
        findings::{Key, Variant, found, values},
        steps::Operation,
    },
};

use super::{
    day_two::follow_advice,
    events::apply_event,
    history::{heal, up},
    operator::Operator,
    world::World,
};

pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    operator.reads_output = true;
    let has_ca_expired = world.random.one_in(2);
    world.record(|| format!("all certificates expire; the CA too: {has_ca_expired}"));
    world.valid_from = operator.certificate + 1;
    world.settle();
    if world.random.one_in(2) {
        apply_event(world, operator, Some("power cut"));
    }
    let node = "n0".parse::<MemberName>().ok();
    let values = values!(day = "that day");
    let diagnosis = if has_ca_expired {
        found(Key::CA_EXPIRED, node.as_ref(), values)
    } else {
        found(Key::NO_ANSWER_EXPIRED, node.as_ref(), values)
            .with_variant(Variant::NO_ANSWER_RENEW, values!())
    };
    let remedy = diagnosis.finding().remedy;
    // The first sentence is for a CA whose key the operator has.
    let sentence = remedy.split(". ").next().unwrap();
    world.faults_disabled = false;
    for command in sentence.split("quorate ").skip(1) {
        match command.split([' ', '`', '.']).next() {
            Some("certs") if command.starts_with("certs renew") => {
                operator.certificate += 1;
                operator.ca += u8::from(has_ca_expired);
            }
            Some("up") => {
                operator.request.operation = Operation::Apply;
                up(world, operator, 2);
            }
            _ => world.fail("rule 5: the advice has no command"),
        }
    }
    heal(world, operator);
    follow_advice(world, operator);
    let mut members = world.machines.iter().filter(|m| operator.file.contains(&m.address));
    if members.any(|m| m.leader.is_none() || m.running_trusted_cas != 1 << operator.ca) {
        world.fail("30: the advice ends before all members serve with the new certificates");
    }
}
