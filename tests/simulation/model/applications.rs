//! Connected applications, while the cluster gets a new CA and other members.
//!
//! The product judges each application, and plans around it. `connect` itself is modeled: it gives
//! the files that the serving members accept.

use std::collections::BTreeSet;

use quorate::{
    cluster::application::Application,
    logic::{
        connect::{
            ClientAccess, Connection,
            client_status::{ClientStatus, Requirements},
        },
        findings::Diagnosis,
        steps::Operation,
    },
};

use super::{
    day_two::follow_advice,
    events::{change_ca, grow_file},
    history::{heal, up},
    operator::Operator,
    world::{Machine, World},
};

/// `connect`, `up`, `connect`, and one more round for a new member.
const MAX_COMMANDS: usize = 6;

pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    (operator.reads_output, operator.older) = (true, None);
    operator.request.operation = Operation::Apply;
    let mut all = [Application::Patroni, Application::K3s].map(|kind| Connection {
        client: kind.into(),
        folder: kind.id().into(),
        install_dir: None,
        expires_unix: Some(i64::MAX),
        way_in: new_files(operator),
    });
    change_ca(world, operator);
    if world.random.one_in(3) {
        grow_file(world, operator);
    }
    // Someone may not read the advice for the second application.
    for application in &mut all[..=world.random.below(2)] {
        connect(world, operator, application);
    }
    for _ in 0..world.random.below(3) {
        // The plan is shown again after each interruption, and so is a restart's.
        operator.request.operation = match world.random.below(4) {
            0 => Operation::Restart { before_ms: world.now_unix * 1000 },
            _ => Operation::Apply,
        };
        run(world, operator, &all, false);
    }
    operator.request.operation = Operation::Apply;
    heal(world, operator);
    for _ in 0..MAX_COMMANDS {
        judge(operator, &all);
        let has_file_cas = members(world, operator).all(|m| m.signed_by == operator.ca);
        let mut standings = operator.applications.iter().enumerate();
        let advice = standings.find_map(|(at, known)| Some((at, known.finding(has_file_cas)?)));
        let Some((index, finding)) = advice else { break };
        let remedy = finding.finding().remedy;
        world.record(|| format!("advice: {remedy}"));
        if remedy.starts_with("Run `quorate up") || remedy.starts_with("Once the members") {
            run(world, operator, &all, true);
        }
        connect(world, operator, &mut all[index]);
    }
    run(world, operator, &all, true);
    if operator.applications.iter().any(|known| known.problem.is_some()) {
        world.fail("rule 5: the advice for an application does not end");
    }
    if !all.iter().all(|known| can_connect(world, operator, &known.way_in)) {
        world.fail("31: an application is locked out, and quorate does not say so");
    }
    if members(world, operator).any(|machine| machine.running_trusted_cas != 1 << operator.ca) {
        world.fail("31: the members never drop the old CA");
    }
}

/// Whoever could connect before a run can connect afterwards, or its plan has said otherwise.
fn run(world: &mut World, operator: &mut Operator, all: &[Connection], finishes: bool) {
    judge(operator, all);
    let is_open = |known: &&Connection| can_connect(world, operator, &known.way_in);
    let open: Vec<_> = all.iter().filter(is_open).collect();
    up(world, operator, 1);
    let costs = operator.report.costs.clone();
    if finishes {
        follow_advice(world, operator);
    }
    for known in open {
        let names_it = |cost: &Diagnosis| {
            cost.finding().headline == format!("This plan locks out {}.", known.client)
        };
        if !can_connect(world, operator, &known.way_in) && !costs.iter().any(names_it) {
            world.fail("31: a run has closed a way in that its plan did not name");
        }
    }
}

fn judge(operator: &mut Operator, all: &[Connection]) {
    let ClientAccess { hosts, trusted_cas, .. } = new_files(operator);
    let (member_cas, client_cas) = (trusted_cas.clone(), trusted_cas);
    let required = Requirements { hosts, member_cas, client_cas, ..Requirements::default() };
    operator.applications =
        all.iter().map(|known| ClientStatus::new(known, &required, "prod", 0)).collect();
}

fn connect(world: &mut World, operator: &Operator, known: &mut Connection) {
    let new = new_files(operator);
    let trusted_cas = &new.trusted_cas | &known.way_in.trusted_cas;
    let both = ClientAccess { trusted_cas, issuer: known.way_in.issuer.clone(), ..new.clone() };
    let choices = [new, ClientAccess { keeps_issuer: true, ..both }];
    if let Some(files) = choices.into_iter().find(|files| can_connect(world, operator, files)) {
        known.way_in = files;
    }
    world.record(|| format!("connect: {known:?}"));
}

fn new_files(operator: &Operator) -> ClientAccess {
    ClientAccess {
        hosts: operator.file.iter().map(ToString::to_string).collect(),
        trusted_cas: BTreeSet::from([operator.ca.to_string()]),
        issuer: Some(operator.ca.to_string()),
        ..ClientAccess::default()
    }
}

/// Whether every running member would accept a new connection.
fn can_connect(world: &World, operator: &Operator, files: &ClientAccess) -> bool {
    let issuer: u8 = files.issuer.as_ref().unwrap().parse().unwrap();
    members(world, operator).all(|machine| {
        files.trusted_cas.contains(&machine.signed_by.to_string())
            && machine.running_trusted_cas & 1 << issuer != 0
    })
}

fn members<'a>(world: &'a World, operator: &'a Operator) -> impl Iterator<Item = &'a Machine> {
    let is_member = |m: &&Machine| m.disk.is_some() && operator.file.contains(&m.address);
    world.machines.iter().filter(is_member).filter(|machine| machine.is_running())
}
