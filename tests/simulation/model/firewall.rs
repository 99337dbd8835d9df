//! Firewalls, and the addresses from which machines connect.
//!
//! Whoever could open a connection before a run can open one afterwards, unless the plan has named
//! them. Connections that are already open pass any firewall, and so prove nothing.

use std::{collections::BTreeSet, net::IpAddr};

use quorate::{
    cluster::{CLIENT_PORT, Cluster, MemberName, PEER_PORT, firewall::Network},
    logic::{
        findings::FindingId,
        plan::{Action, Plan},
        reconcile::costs,
        side_ports::METRICS_PORT,
        steps::firewall::findings::left_over,
        survey::{
            Facts,
            facts::PortState,
            firewall::{Firewall, Rule},
            interface::Interface,
        },
    },
};

use super::{
    events::{grow_file, shrink_file},
    foreign,
    history::{MAX_RETRIES, up},
    names::{PLACEHOLDERS, host},
    operator::{Operator, RunOutcome, View},
    tls_move,
    world::{Address, MachineIndex, Owner, Unit, World},
};

const APPLICATIONS: [&str; 3] = ["10.9.0.1", "10.9.0.2", "10.9.1.1"];
const NETWORKS: [&str; 4] = ["10.9.0.1", "10.9.0.2", "10.9.0.0/24", "10.9.1.0/24"];

/// Empty in other histories, where every connection passes.
#[derive(Default)]
pub(crate) struct Firewalls {
    hosts: Vec<Host>,
    /// The connections that members have opened, with their source addresses.
    open: BTreeSet<(MachineIndex, MachineIndex, IpAddr)>,
    /// What the last plan has said about those whom it shuts out.
    warning: String,
    last_address: Address,
}

#[derive(Clone, Default)]
struct Host {
    /// Where quorate's rules go. `None`: the machine has no firewall.
    place: Option<&'static str>,
    own_rules: BTreeSet<Rule>,
    quorates_rules: BTreeSet<Rule>,
    /// The machine's first address, if that is not the one in the file. It connects from there.
    first_address: Option<IpAddr>,
}

fn ip(address: Address) -> IpAddr {
    host(address).member.address.ip()
}

impl World {
    fn source(&self, node: MachineIndex) -> IpAddr {
        self.firewalls.hosts[node].first_address.unwrap_or(ip(self.machines[node].address))
    }

    fn admits(&self, node: MachineIndex, source: IpAddr, port: u16) -> bool {
        let Host { place, own_rules, quorates_rules, .. } = &self.firewalls.hosts[node];
        let has_port = |rule: &Rule| rule.port() == port || rule.is_member() && port == CLIENT_PORT;
        let mut rules = own_rules.iter().chain(quorates_rules);
        place.is_none() || rules.any(|rule| has_port(rule) && rule.source().contains(source))
    }

    /// Whether the firewalls let a machine open a new connection.
    pub(crate) fn can_dial(&self, from: MachineIndex, to: MachineIndex) -> bool {
        self.firewalls.hosts.is_empty()
            || from == to
            || self.admits(to, self.source(from), PEER_PORT)
    }

    /// Whether a member has a connection to another, or can open one.
    pub(crate) fn has_way(&self, from: MachineIndex, to: MachineIndex) -> bool {
        self.can_dial(from, to)
            || self.firewalls.open.iter().any(|link| (link.0, link.1) == (from, to))
    }

    /// Running members open the connections that they can, and those of stopped ones end.
    pub(crate) fn update_connections(&mut self) {
        let all = 0..self.firewalls.hosts.len();
        let listens = |node: MachineIndex| self.machines[node].is_listening();
        let pairs = all.clone().flat_map(|from| all.clone().map(move |to| (from, to)));
        let new = pairs.filter(|(from, to)| self.can_dial(*from, *to));
        let new = new.map(|(from, to)| (from, to, self.source(from)));
        let open = self.firewalls.open.iter().copied().chain(new);
        self.firewalls.open = open.filter(|(from, to, _)| listens(*from) && listens(*to)).collect();
    }
}

/// Adds what `survey.sh` reports about addresses, firewalls and new connections.
pub(crate) fn survey(world: &World, node: MachineIndex, file: &[Address], facts: &mut Facts) {
    let Some(firewall) = world.firewalls.hosts.get(node) else { return };
    let (machine, source) = (&world.machines[node], world.source(node));
    for address in facts.addresses.iter().copied().chain([source]) {
        let is_deprecated = address != source && address != ip(machine.address);
        let interface = Interface {
            device: "eth0".to_owned(),
            prefix_len: 8,
            is_deprecated,
            is_temporary: false,
        };
        facts.interfaces.insert(address, interface);
    }
    facts.firewall = firewall.place.and_then(|place| {
        let line =
            |rule: &Rule| format!("firewall rule {place} {} {}\n", rule.source(), rule.ports());
        let rules: String = firewall.quorates_rules.iter().map(line).collect();
        let tool = if place == "ufw" { "ufw" } else { "firewalld" };
        Firewall::parse(&format!("firewall tool {tool}\nfirewall place {place}\n{rules}"))
    });
    let tests = !machine.is_active()
        || firewall.place.is_some()
        || source != ip(machine.address)
        || machine.owner != Owner::Quorate;
    for to in file.iter().filter(|to| **to != machine.address) {
        facts.sources.insert(ip(*to), source);
        let state = match world.machine(*to) {
            Some(peer) if world.can_dial(node, peer) && world.listener(*to).is_some() => {
                PortState::Open
            }
            Some(peer) if world.can_dial(node, peer) => PortState::Refused,
            _ => PortState::Timeout,
        };
        facts.peer_ports.extend(tests.then_some((ip(*to), state)));
    }
}

pub(crate) fn read_plan(world: &mut World, cluster: &Cluster, view: &View, plan: &Plan) {
    if !world.firewalls.hosts.is_empty() {
        let costs = costs(cluster, &view.assessment, plan).into_iter();
        let mut warnings = costs.filter(|cost| cost.id() == FindingId::FirewallShutsOut);
        world.firewalls.warning = warnings.next().map_or_default(|cost| cost.finding().headline);
    }
}

/// The firewall's task, with the rules that the product has chosen.
pub(crate) fn apply(
    world: &mut World,
    operator: &Operator,
    view: &View,
    action: Action,
    node: MachineIndex,
) {
    let name: &MemberName = &host(world.machines[node].address).member.name;
    let surveyed = &view.surveys[name];
    let Some(managed) = surveyed.inputs.firewalls.managed(name, &surveyed.facts) else { return };
    let before = ways_in(world, operator);
    let rules = &mut world.firewalls.hosts[node].quorates_rules;
    rules.extend(managed.missing().into_iter().map(|(_, rule)| rule));
    if action == Action::RemoveFirewallRules {
        let stale: Vec<_> = managed.stale(|_| false).into_iter().map(|(_, rule)| rule).collect();
        rules.retain(|rule| !stale.contains(rule));
    }
    for (source, _, port) in before.difference(&ways_in(world, operator)) {
        let words = world.firewalls.warning.split([' ', ',']);
        let is_named =
            words.filter_map(|word| word.parse().ok()).any(|n: Network| n.contains(*source));
        if *port == PEER_PORT {
            world.fail("40: a firewall closes to a member");
        } else if !is_named {
            world.fail("41: a client is shut out, and the plan has not named it");
        }
    }
    world.settle();
}

fn members(world: &World, operator: &Operator) -> Vec<MachineIndex> {
    operator.file.iter().filter_map(|address| world.machine(*address)).collect()
}

/// Each source, machine and port for which a new connection passes.
fn ways_in(world: &World, operator: &Operator) -> BTreeSet<(IpAddr, MachineIndex, u16)> {
    let (members, mut ways) = (members(world, operator), BTreeSet::new());
    for &to in &members {
        let peers = members.iter().filter(|from| **from != to);
        ways.extend(peers.map(|from| (world.source(*from), to, PEER_PORT)));
        for source in APPLICATIONS {
            ways.extend(
                [CLIENT_PORT, METRICS_PORT].map(|port| (source.parse().unwrap(), to, port)),
            );
        }
    }
    ways.retain(|(source, to, port)| world.admits(*to, *source, *port));
    ways
}

pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    turn_on(world, operator);
    for _ in 0..=world.random.below(4) {
        match world.random.below(8) {
            0 => (0..operator.file.len()).for_each(|at| move_member(world, operator, at)),
            1 | 2 => {
                let at = world.random.below(operator.file.len());
                move_member(world, operator, at);
            }
            3 => grow_file(world, operator),
            4 => shrink_file(world, operator),
            5 => name_clients(world, operator),
            6 => connect_from_elsewhere(world, operator),
            _ => lose_rules(world, operator, 2),
        }
        converge(world, operator);
        if world.failure.is_none() && world.random.one_in(2) {
            remove_old_addresses(world, operator);
        }
        if world.failure.is_some() {
            return;
        }
    }
    remove_old_addresses(world, operator);
    if world.failure.is_none() && world.random.one_in(3) {
        lose_rules(world, operator, 1);
        let takes_over = world.random.one_in(2);
        if takes_over {
            foreign::history(world, operator);
        } else {
            tls_move::history(world, operator);
        }
        check_ways_in(world, operator);
    }
}

/// The administrator admits the members, and one application.
fn turn_on(world: &mut World, operator: &mut Operator) {
    let members = operator.file.iter().map(|address| Rule::Member(ip(*address).into()));
    let by_hand: BTreeSet<_> =
        members.chain([Rule::Client(NETWORKS[0].parse().unwrap())]).collect();
    for node in 0..world.machines.len() {
        let place = [None, Some("ufw"), Some("ufw"), Some("runtime:public")][world.random.below(4)];
        world.record(|| format!("machine {node} gets the firewall {place:?}"));
        world.firewalls.hosts.push(Host { place, own_rules: by_hand.clone(), ..Host::default() });
    }
    world.firewalls.last_address = 7;
    converge(world, operator);
    if world.firewalls.hosts.iter().any(|firewall| !firewall.quorates_rules.is_empty()) {
        world.fail("42: a cluster that works gets a rule by itself");
    }
    if world.random.one_in(2) {
        name_clients(world, operator);
        converge(world, operator);
        world.firewalls.hosts.iter_mut().for_each(|firewall| firewall.own_rules.clear());
    }
}

/// Every machine has ufw with no rules, and the cluster file names an application.
pub(crate) fn turn_on_everywhere(world: &mut World, operator: &mut Operator) {
    world.firewalls.hosts = vec![Host::default(); world.machines.len()];
    world.update_connections();
    world.firewalls.hosts.iter_mut().for_each(|firewall| firewall.place = Some("ufw"));
    operator.firewall.get_or_insert_default().clients.insert(NETWORKS[0].parse().unwrap());
}

fn name_clients(world: &mut World, operator: &mut Operator) {
    let mut some = || {
        let chosen = NETWORKS.iter().filter(|_| world.random.one_in(3));
        chosen.map(|network| network.parse().unwrap()).collect()
    };
    let policy = operator.firewall.get_or_insert_default();
    (policy.clients, policy.metrics) = (some(), some());
    world.record(|| format!("the file has {policy:?}"));
}

/// The machine gets its new address as a second one, and still connects from the first.
fn move_member(world: &mut World, operator: &mut Operator, at: usize) {
    let (old, new) = (operator.file[at], world.firewalls.last_address + 1);
    let node = world.machine(old).unwrap();
    if PLACEHOLDERS.contains(&new) || world.firewalls.hosts[node].first_address.is_some() {
        return;
    }
    world.record(|| format!("machine {node} moves from {old} to {new}"));
    (world.firewalls.last_address, world.firewalls.hosts[node].first_address) =
        (new, Some(ip(old)));
    (world.machines[node].address, world.machines[node].second_address) = (new, Some(old));
    operator.change_file(|file| file[at] = new);
}

/// A new route gives a machine's connections a source that is in no file.
fn connect_from_elsewhere(world: &mut World, operator: &Operator) {
    let members = members(world, operator);
    let node = members[world.random.below(members.len())];
    world.record(|| format!("machine {node} connects from another address"));
    world.firewalls.hosts[node]
        .first_address
        .get_or_insert(format!("10.1.{node}.1").parse().unwrap());
}

/// As after a reload that drops runtime rules. Without `[firewall]`, that shows only if at least
/// `witnesses` members have a firewall, because the others test no connections.
fn lose_rules(world: &mut World, operator: &Operator, witnesses: usize) {
    let mut nodes = members(world, operator);
    nodes.retain(|node| world.firewalls.hosts[*node].place.is_some());
    for node in nodes.iter().filter(|_| nodes.len() >= witnesses) {
        world.record(|| format!("machine {node} loses its rules"));
        let firewall = &mut world.firewalls.hosts[*node];
        (firewall.own_rules, firewall.quorates_rules) = Default::default();
    }
}

/// Runs `up`, which is killed at times, until it has nothing to do.
fn converge(world: &mut World, operator: &mut Operator) {
    for attempt in 0..MAX_RETRIES {
        let ended = up(world, operator, if attempt < 2 { 3 } else { usize::MAX });
        if world.failure.is_some() {
            return;
        }
        if ended == RunOutcome::NoChanges {
            return check_ways_in(world, operator);
        }
        operator.follow_advice(ended);
    }
    world.fail("43: `up` does not repair the firewalls");
}

fn check_ways_in(world: &mut World, operator: &Operator) {
    let members = members(world, operator);
    if members.iter().any(|from| members.iter().any(|to| !world.can_dial(*from, *to))) {
        world.fail("44: a member lives on its open connections");
    }
    let ways = ways_in(world, operator);
    for (&to, policy) in members.iter().filter_map(|to| Some((to, operator.firewall.as_ref()?))) {
        let firewall = world.firewalls.hosts[to].clone();
        for (port, named) in [(CLIENT_PORT, &policy.clients), (METRICS_PORT, &policy.metrics)] {
            for source in APPLICATIONS.map(|source| source.parse().unwrap()) {
                let is_named = named.iter().any(|network| network.contains(source));
                let is_up_to_quorate = firewall.place.is_some() && firewall.own_rules.is_empty();
                if (is_named || is_up_to_quorate) && is_named != ways.contains(&(source, to, port))
                {
                    world.fail("45: the firewalls do not admit exactly those in the file");
                }
            }
        }
    }
}

/// Follows quorate's advice word for word, and then restarts every member.
fn remove_old_addresses(world: &mut World, operator: &mut Operator) {
    let cluster = operator.cluster(world);
    let advice = left_over(&cluster, &operator.assess(world, &cluster).surveys);
    let advice = advice.map_or_default(|advice| advice.finding().remedy);
    world.record(|| format!("advice: {advice}"));
    for step in advice.split(" On ").skip(1) {
        let (name, rest) = step.split_once(": `").unwrap();
        let node = world.machine(name[1..].parse().unwrap()).unwrap();
        rest.split('`').next().unwrap().split(['&', ';']).for_each(|c| run(world, node, c.trim()));
        check_serving(world, operator);
    }
    converge(world, operator);
    let nodes = members(world, operator);
    let mut rules = nodes.iter().flat_map(|node| &world.firewalls.hosts[*node].quorates_rules);
    let is_used =
        |rule: &Rule| operator.file.iter().any(|address| rule.source().contains(ip(*address)));
    if rules.any(|rule| rule.is_member() && !is_used(rule)) {
        world.fail("46: the advice leaves a rule for an old address");
    }
    for node in nodes {
        world.restart(node);
    }
    check_serving(world, operator);
}

fn run(world: &mut World, node: MachineIndex, command: &str) {
    match command.split([' ', '/']).collect::<Vec<_>>()[..] {
        ["systemctl", "stop", "etcd"] => world.machines[node].unit = Unit::Stopped,
        ["systemctl", "start", "etcd"] => world.start(node),
        ["ip", "address", "del", address, ..] => {
            let address: IpAddr = address.parse().unwrap();
            if world.firewalls.open.iter().any(|(.., source)| *source == address) {
                world.fail("47: the advice removes an address that etcd's connections use");
            }
            world.firewalls.hosts[node].first_address.take_if(|first| *first == address);
            world.machines[node].second_address.take_if(|second| ip(*second) == address);
        }
        _ => {}
    }
    world.settle();
}

fn check_serving(world: &mut World, operator: &Operator) {
    if members(world, operator).iter().any(|node| world.machines[*node].leader.is_none()) {
        world.fail("48: a member does not come back after a restart");
    }
}
