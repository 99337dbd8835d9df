//! Tests when firewalls get rules, and in which order.

use super::{decisions::install, *};
use crate::logic::{
    plan::ChangeKind::{CloseFirewall, JoinAsLearner, OpenFirewall, Promote, Remove},
    steps::{Operation, request::Defragment},
    survey::{facts::PortState, firewall::Firewall},
};

const ALL: [usize; 5] = [1, 2, 3, 4, 5];

/// Turns on ufw everywhere, with quorate's rules for these members and `clients`.
pub(super) fn turn_on(world: &mut World, members: &[usize], clients: &[&str]) {
    let members = members.iter().map(|n| format!("{} 2379-2380", lab().members[n - 1].address));
    let rules = members.chain(clients.iter().map(|client| format!("{client} 2379")));
    let rules: String = rules.map(|rule| format!("firewall rule ufw {rule}\n")).collect();
    for facts in world.nodes() {
        facts.firewall =
            Firewall::parse(&format!("firewall tool ufw\nfirewall place ufw\n{rules}"));
    }
}

fn name_clients(world: &mut World, clients: &[&str]) {
    let clients = clients.iter().map(|client| client.parse().unwrap()).collect();
    world.firewall = Some(FirewallPolicy { clients, ..FirewallPolicy::default() });
}

fn lines(world: &mut World) -> Vec<String> {
    let plan = world.assess().plan();
    describe(&world.cluster, &world.surveys, &plan).iter().map(ToString::to_string).collect()
}

#[test]
fn a_cluster_that_works_gets_no_rules_by_itself() {
    let mut world = serving(|w| turn_on(w, &[], &[]));
    assert_eq!(world.changes(), []);
    let second = world.cluster.members[1].address.ip();
    world.node(1).peer_ports.insert(second, PortState::Timeout);
    assert_eq!(world.changes(), [(OpenFirewall, vec![2])]);
    name_clients(&mut world, &[]);
    assert_eq!(world.changes(), [(OpenFirewall, ALL.into())]);
    world.request.operation = Operation::Defragment(Defragment::Compact);
    assert!(!world.assess().plan().has(OpenFirewall));
}

#[test]
fn firewalls_open_before_a_member_joins_and_close_after_one_has_left() {
    let mut world = serving(|w| {
        turn_on(w, &[1, 2, 3, 4], &[]);
        let fifth = w.list().pop().unwrap();
        let list = w.list().clone();
        w.stop([5]);
        (w.node(5).data, w.node(5).tls, w.node(5).settings_lines) = (None, None, Vec::new());
        (1..=4).for_each(|number| w.etcd(number).members.clone_from(&list));
        w.known.as_mut().unwrap().members.retain(|member| member.id != fifth.id);
    });
    let joins = [(OpenFirewall, ALL.into()), (JoinAsLearner, vec![5]), (Promote, vec![5])];
    assert_eq!(world.changes(), joins);

    let mut world = serving(|w| {
        turn_on(w, &ALL, &[]);
        let fifth = w.etcd(5).clone();
        w.node(1).remote_members.push(fifth);
        w.power_off(5);
        w.cluster.members.pop();
    });
    assert_eq!(world.changes(), [], "the member has not left yet");
    world.request.consents.remove.push("icc-etcd-5".to_owned());
    assert_eq!(world.changes(), [(Remove, vec![]), (CloseFirewall, vec![1, 2, 3, 4])]);
    assert!(lines(&mut world)[1].ends_with(": closes 2379 and 2380 to 141.22.30.36"));
}

#[test]
fn only_a_file_with_a_firewall_table_locks_a_client_out() {
    let mut world = serving(|w| turn_on(w, &ALL, &["10.0.5.0/24"]));
    assert_eq!(world.changes(), []);
    name_clients(&mut world, &["10.0.6.7"]);
    let lines = lines(&mut world);
    assert!(lines[0].ends_with(": opens 2379 to 10.0.6.7"), "{lines:?}");
    assert!(lines[1].ends_with(": closes 2379 to 10.0.5.0/24"), "{lines:?}");
}

#[test]
fn a_file_that_is_refused_opens_no_firewall() {
    let mut world = serving(|w| {
        turn_on(w, &ALL, &[]);
        name_clients(w, &["10.0.6.7"]);
        (1..=5).for_each(|number| install(w, number, "3.5.36"));
        w.set_target_version("3.7.4");
    });
    assert_eq!(world.changes(), []);
}
