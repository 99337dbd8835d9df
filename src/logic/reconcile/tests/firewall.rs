//! Tests when firewalls get rules, and in which order.

use super::{decisions::install, *};
use crate::{
    cluster::firewall::FirewallPolicy,
    logic::{
        findings::{Diagnosis, Finding},
        plan::ChangeKind::{CloseFirewall, JoinAsLearner, OpenFirewall, Promote, Remove},
        steps::{
            NodeContext, NodeFiles, Operation, check_across_nodes, firewall::findings::left_over,
            preflight::check_node, request::Defragment,
        },
        survey::{Answer, facts::PortState, firewall::Firewall, interface::Interface},
    },
};

const ALL: [usize; 5] = [1, 2, 3, 4, 5];

/// Turns on ufw everywhere, with quorate's rules for these members and `clients`.
pub(super) fn turn_on(world: &mut World, members: &[usize], clients: &[&str]) {
    let members = members.iter().map(|n| format!("{} 2379-2380", lab().members[n - 1].address));
    let rules = members.chain(clients.iter().map(|client| format!("{client} 2379")));
    let rules: String = rules.map(|rule| format!("firewall rule ufw {rule}\n")).collect();
    for number in ALL {
        world.node(number).firewall =
            Firewall::parse(&format!("firewall tool ufw\nfirewall place ufw\n{rules}"));
        add_address(world, number, &address(number));
    }
}

fn address(number: usize) -> String {
    lab().members[number - 1].address.to_string()
}

fn add_address(world: &mut World, number: usize, address: &str) {
    world.node(number).interfaces.extend(Interface::parse(&["eth0", &format!("{address}/24")]));
}

/// Gives the first node a firewall from the survey's `lines`, with all members' rules in `place`.
fn first_has(world: &mut World, place: &str, lines: &[&str]) {
    let tool = if place == "ufw" { "ufw" } else { "firewalld" };
    let header = [format!("tool {tool}"), format!("place {place}")];
    let rules = ALL.map(|number| format!("rule {place} {} 2379-2380", address(number)));
    let all = header.iter().chain(&rules).map(String::as_str).chain(lines.iter().copied());
    let all: Vec<_> = all.map(|line| format!("firewall {line}")).collect();
    world.node(1).firewall = Firewall::parse(&all.join("\n"));
}

/// The firewalls' findings in the preflight.
fn preflight(world: &mut World) -> Vec<Finding> {
    world.assess();
    let cluster = &world.cluster;
    let member = &cluster.members[0];
    let files = NodeFiles::placeholder("/lab/key.pem".into(), Arc::default());
    let node = NodeContext::new(cluster, member, &files, &world.surveys[&member.name]);
    let found = [check_node(&node, &[]), check_across_nodes(cluster, &world.surveys)].concat();
    let found =
        found.iter().filter(|f| f.id().starts_with("firewall") || f.id().contains("metrics"));
    found.map(Diagnosis::finding).collect()
}

fn cost(world: &mut World) -> Option<Finding> {
    let assessment = world.assess();
    costs(&world.cluster, &assessment, &assessment.plan()).first().map(Diagnosis::finding)
}

fn name_clients(world: &mut World, clients: &[&str]) {
    let clients = clients.iter().map(|client| client.parse().unwrap()).collect();
    world.cluster.firewall = Some(FirewallPolicy { clients, ..FirewallPolicy::default() });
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
        w.node(5).data = None;
        w.node(5).queries.tls = Answer::NotAsked;
        w.node(5).settings_lines.clear();
        (1..=4).for_each(|number| w.etcd(number).members.clone_from(&list));
        w.known.as_mut().unwrap().members.retain(|member| member.id != fifth.id);
    });
    let joins = [(OpenFirewall, ALL.into()), (JoinAsLearner, vec![5]), (Promote, vec![5])];
    assert_eq!(world.changes(), joins);

    let mut world = serving(|w| {
        turn_on(w, &ALL, &[]);
        let fifth = w.etcd(5).clone();
        w.node(1).queries.remote_members = Answer::Found(vec![fifth]);
        w.power_off(5);
        w.cluster.members.pop();
    });
    assert_eq!(world.changes(), [], "the member has not left yet");
    world.request.consents.remove.push("icc-etcd-5".to_owned());
    assert_eq!(world.changes(), [(Remove, vec![]), (CloseFirewall, vec![1, 2, 3, 4])]);
    assert!(lines(&mut world)[1].ends_with(": changes ufw; closes 2379 and 2380 to 141.22.30.36"));
    // An application on that machine has connected through the member's rule.
    assert!(cost(&mut world).unwrap().remedy.contains(r#"`clients = ["141.22.30.36"]`"#));
}

#[test]
fn only_a_file_with_a_firewall_table_locks_a_client_out() {
    let mut world = serving(|w| turn_on(w, &ALL, &["10.0.5.0/24"]));
    assert_eq!(world.changes(), []);
    name_clients(&mut world, &["10.0.6.7"]);
    let lines = lines(&mut world);
    assert!(lines[0].ends_with(": changes ufw; opens 2379 to 10.0.6.7"), "{lines:?}");
    assert!(lines[1].ends_with(": changes ufw; closes 2379 to 10.0.5.0/24"), "{lines:?}");
    let Finding { headline, remedy, .. } = cost(&mut world).unwrap();
    assert_eq!(headline, "The firewalls stop admitting 10.0.5.0/24 on port 2379.");
    assert!(remedy.contains(r#"`clients = ["10.0.5.0/24", "10.0.6.7"]`"#), "{remedy}");
    name_clients(&mut world, &["10.0.0.0/16"]);
    assert_eq!(cost(&mut world), None, "the new subnet has the old one");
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

#[test]
fn a_metrics_address_gets_only_the_metrics_port() {
    let mut world = serving(|w| turn_on(w, &ALL, &[]));
    let metrics = ["10.0.6.9".parse().unwrap()].into();
    world.cluster.firewall = Some(FirewallPolicy { metrics, ..FirewallPolicy::default() });
    assert_eq!(world.changes(), []);
    assert_eq!(preflight(&mut world)[0].id, "no-metrics-port");

    for node in world.surveys.values_mut() {
        let settings = &mut Arc::make_mut(&mut node.inputs.etcd).settings;
        settings.insert("listen-metrics-urls".to_owned(), "http://0.0.0.0:9379".to_owned());
    }
    assert_eq!(preflight(&mut world), []);
    assert!(lines(&mut world)[0].ends_with(": changes ufw; opens 9379 to 10.0.6.9"));

    world.cluster.firewall = Some(FirewallPolicy::default());
    assert_eq!(world.changes(), [], "the port alone opens nothing");
    first_has(&mut world, "ufw", &["rule ufw 10.0.6.9 9379"]);
    assert!(cost(&mut world).unwrap().remedy.contains(r#"`metrics = ["10.0.6.9"]`"#));
}

#[test]
fn an_old_address_stays_admitted_until_it_is_gone_and_new_connections_work() {
    let mut world = serving(|w| turn_on(w, &ALL, &[]));
    first_has(&mut world, "ufw", &["rule ufw 10.0.0.9 2379-2380"]);
    assert_eq!(world.changes(), [(CloseFirewall, vec![1])]);
    let advice = |world: &World| left_over(&world.cluster, &world.surveys).unwrap().finding();

    let first = world.cluster.members[0].address.ip();
    world.node(2).peer_ports.insert(first, PortState::Timeout);
    assert_eq!(world.changes(), []);
    assert!(advice(&world).headline.contains("connections of icc-etcd-2 could not be verified"));
    world.node(2).peer_ports.insert(first, PortState::Open);

    add_address(&mut world, 2, "10.0.0.9");
    assert_eq!(world.changes(), []);
    assert!(advice(&world).remedy.contains("ip address del 10.0.0.9/24 dev eth0; systemctl start"));
}

#[test]
fn a_source_address_gets_a_rule_unless_another_rule_admits_it() {
    let mut world = serving(|w| turn_on(w, &ALL, &[]));
    let first = world.cluster.members[0].address.ip();
    world.node(2).sources.insert(first, "10.0.0.9".parse().unwrap());
    world.node(2).peer_ports.insert(first, PortState::Open);
    assert_eq!(world.changes(), []);
    world.node(2).peer_ports.insert(first, PortState::Timeout);
    assert_eq!(
        lines(&mut world),
        ["Open the firewall of icc-etcd-1: changes ufw; opens 2379 and 2380 to 10.0.0.9"]
    );
}

#[test]
fn only_zones_that_a_source_passes_get_its_rule() {
    let mut world = serving(|w| name_clients(w, &["10.0.0.0/16"]));
    let zones = [
        "zone runtime:trusted accepts 10.0.88.0/24",
        "zone runtime:dmz filters 192.168.0.0/24",
        "zone runtime:internal filters 10.0.5.1/24",
        "zone runtime:quarantine blocks ipset:suspects",
        "zone runtime:drop blocks ipset:attackers",
    ];
    first_has(&mut world, "runtime:public", &zones);

    let line = lines(&mut world).remove(0);
    assert!(line.contains("changes firewalld (zones internal, public and quarantine)"), "{line}");

    let node = &world.surveys[&world.cluster.members[0].name];
    let firewall =
        node.inputs.firewalls.managed(&world.cluster.members[0].name, &node.facts).unwrap();
    let clients = firewall.missing().into_iter().filter(|(_, rule)| rule.is_client());
    assert_eq!(
        clients.map(|(place, _)| place).collect::<Vec<_>>(),
        ["runtime:internal", "runtime:public"]
    );
}

#[test]
fn the_administrators_settings_that_block_a_source_are_named() {
    let stop = |id| Some((id, Severity::Blocker));
    let look = |id| Some((id, Severity::Warning));
    let quarantine = "zone runtime:quarantine blocks 10.0.9.0/24";
    let cases: [(&str, &[&str], _); 9] = [
        ("runtime:public", &[quarantine], stop("firewall-zone-blocks")),
        (
            "runtime:public",
            &[quarantine, "filter runtime:quarantine -32768 allow 10.0.9.0/24 2379"],
            None,
        ),
        (
            "runtime:public",
            &[quarantine, "rule runtime:quarantine 10.0.0.0/16 2379"],
            look("firewall-zone-blocks"),
        ),
        (
            "runtime:public",
            &["filter runtime:public 0 allow any 2379", "filter runtime:public 0 deny any 2379"],
            look("firewall-denies"),
        ),
        ("ufw", &["filter ufw 5 deny 0.0.0.0/0 22,2000-2379"], look("firewall-denies")),
        ("ufw", &["filter ufw 4 allow 10.0.0.0/8 any", "filter ufw 5 deny 0.0.0.0/0 2379"], None),
        ("ufw", &["filter ufw 5 deny 10.0.9.9 any"], None),
        ("ufw", &["filter ufw 5 deny 0.0.0.0/0 2380"], look("firewall-denies")),
        ("ufw", &["ipv4-only"], look("firewall-without-ipv6")),
    ];

    for (place, lines, expected) in cases {
        let mut world = serving(|w| name_clients(w, &["10.0.0.0/16", "fd00::/64"]));
        first_has(&mut world, place, lines);
        let found = preflight(&mut world);
        assert_eq!(found.first().map(|f| (f.id.as_str(), f.severity)), expected, "{lines:?}");
    }
}

#[test]
fn a_stopped_firewall_gets_rules_only_on_a_new_node_or_if_the_file_asks() {
    let stopped = "firewall tool firewalld\nfirewall stopped\nfirewall place offline:public";
    let mut world = serving(|w| w.node(1).firewall = Firewall::parse(stopped));
    assert_eq!(world.changes(), []);
    assert_eq!(preflight(&mut world)[0].id, "firewall-stopped");

    let mut new = super::world(|w| {
        let first = w.cluster.members[0].address.ip();
        for facts in w.nodes() {
            *facts = Facts::assumed(Release::Bookworm);
            facts.peer_ports.insert(first, PortState::Refused);
        }
        w.node(1).firewall = Firewall::parse(stopped);
        w.node(2).firewall = Firewall::parse("firewall tool ufw\nfirewall place ufw");
    });
    assert_eq!(
        preflight(&mut new)[0].headline,
        "quorate opens etcd's ports in firewalld (zone public) on icc-etcd-1, and in ufw on \
         icc-etcd-2, but only for the members."
    );
}

#[test]
fn clients_are_admitted_in_the_zone_of_the_client_address_too() {
    let mut world = serving(|w| name_clients(w, &["10.0.6.7"]));
    let others = ["other runtime:dmz 10.0.6.1", "other runtime:external 192.0.2.1"];
    first_has(&mut world, "runtime:public", &others);
    world.cluster.members[0].client_address = "10.0.6.1".parse().ok();
    let line = lines(&mut world).remove(0);
    assert!(line.ends_with("firewalld (zones dmz and public); opens 2379 to 10.0.6.7"), "{line}");
}
