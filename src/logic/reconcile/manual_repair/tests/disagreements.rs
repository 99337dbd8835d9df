//! Each disagreement beside the working cluster that is most like it.

use super::*;
use crate::cluster::EtcdVersion;

/// The third member of three. The other two are at `http://10.0.0.N:2380` in every respect.
#[derive(Clone, Copy)]
struct Third {
    listed: &'static str,
    advertised: &'static str,
    listener: &'static str,
    /// Its peers cannot connect to the listed URL.
    is_silent: bool,
}

const USUAL: &str = "http://10.0.0.3:2380";
const AGREEING: Third = Third::with_settings(USUAL);

impl Third {
    const fn with_settings(url: &'static str) -> Self {
        Self { listed: USUAL, advertised: url, listener: url, is_silent: false }
    }

    const fn silent(self) -> Self {
        Self { is_silent: true, ..self }
    }

    fn cluster(self) -> [Facts; 3] {
        let url =
            |n| if n == 3 { self.listed.to_owned() } else { format!("http://10.0.0.{n}:2380") };
        let list = [1, 2, 3].map(|n| KnownMember { peer_urls: vec![url(n)], ..entry(n) });

        let mut nodes = [1, 2, 3].map(|n| at(n, &url(n), &url(n), &list));
        nodes[2] = at(3, self.advertised, self.listener, &list);
        for (facts, n) in nodes.iter_mut().zip(1..) {
            let silent = list[2..].iter().filter(|_| self.is_silent && n != 3);
            facts.queries.silent_peers = Answer::Found(silent.cloned().collect());
            facts.queries.running = Answer::Found(MemberAnswer {
                serves_reads: true,
                leader: Some(MemberId(1)),
                members: list.to_vec(),
                ..MemberAnswer::new("n".parse().unwrap(), ClusterId(9), MemberId(n), VERSION)
            });
        }
        nodes
    }
}

const VERSION: EtcdVersion = EtcdVersion::new(3, 5, 37);

/// A running member without a quorum, on a machine with the address `10.0.0.N`.
fn at(n: u64, advertised: &str, listener: &str, list: &[KnownMember]) -> Facts {
    let mut facts = member(n, "/d", true);
    facts.addresses = vec![format!("10.0.0.{n}").parse().unwrap()];
    let service = facts.queries.service.found_mut().unwrap();
    service.stored_members = Some(list.to_vec());
    service.version = Some(VERSION);
    service.unit_files = vec!["/etc/kv.service".to_owned()];
    service.etcd.settings.extend([
        ("ETCD_NAME".to_owned(), format!("n{n}")),
        ("ETCD_INITIAL_CLUSTER".to_owned(), "n1=http://10.0.0.1:2380".to_owned()),
        (comparison::ADVERTISED_URLS.to_owned(), advertised.to_owned()),
        (comparison::LISTEN_URLS.to_owned(), listener.to_owned()),
    ]);
    facts.process = Some(service.etcd.clone());
    facts
}

/// Three members without a quorum. `N` in the URLs stands for the member's number.
fn without_quorum(listed: &str, set: &str) -> [Facts; 3] {
    let url = |url: &str, n: u64| url.replace('N', &n.to_string());
    let list = [1, 2, 3].map(|n| KnownMember { peer_urls: vec![url(listed, n)], ..entry(n) });
    [1, 2, 3].map(|n| at(n, &url(set, n), &url(set, n), &list))
}

fn text(nodes: &[Facts]) -> String {
    repair(nodes).map_or_default(|advice| advice.with_remedy())
}

#[test]
fn the_one_that_differs_from_the_other_two_is_corrected() {
    let update = |url| format!("member update 3 --peer-urls {url}`");
    let old = "http://10.9.9.3:2380";
    let everywhere = "http://0.0.0.0:2380";
    let named = "http://new.example:2380";
    for (third, both_values, command) in [
        (
            Third::with_settings("https://10.0.0.3:2380"),
            [USUAL, "https://"],
            update("https://10.0.0.3:2380"),
        ),
        (
            Third::with_settings("http://10.0.0.3:2390"),
            [USUAL, ":2390"],
            update("http://10.0.0.3:2390"),
        ),
        (Third { listed: old, ..AGREEING }, [old, USUAL], update(USUAL)),
        (
            Third { listed: "http://old.example:2380", advertised: named, ..AGREEING }.silent(),
            ["old.example", named],
            update(named),
        ),
        (
            Third { listener: "http://127.0.0.1:2380", ..AGREEING }.silent(),
            [USUAL, "127.0.0.1"],
            format!(r"s,\bhttp://127\.0\.0\.1:2380\b,{USUAL},g"),
        ),
        (
            Third { listener: "https://10.0.0.3:2380", ..AGREEING },
            [USUAL, "https://"],
            format!(r"s,\bhttps://10\.0\.0\.3:2380\b,{USUAL},g"),
        ),
        (
            Third { listed: old, advertised: old, listener: everywhere, is_silent: true },
            ["10.9.9.3", "has 10.0.0.3"],
            r"s,\b10\.9\.9\.3\b,10.0.0.3,g".to_owned(),
        ),
        (Third::with_settings(old).silent(), ["10.9.9.3", "has 10.0.0.3"], "10.0.0.3,g".to_owned()),
    ] {
        let advice = repair(&third.cluster()).unwrap().finding();
        assert!(both_values.iter().all(|value| advice.headline.contains(value)), "{advice:?}");
        assert!(
            advice.remedy.replace(r"\\", r"\").contains(&command),
            "{command}: {}",
            advice.remedy
        );
    }
}

#[test]
fn a_member_that_its_peers_reach_needs_no_repair() {
    let public = "http://203.0.113.3:2380";
    for (case, third) in [
        ("all three agree", AGREEING),
        ("it listens everywhere", Third { listener: "http://0.0.0.0:2380", ..AGREEING }),
        ("NAT", Third { listed: public, advertised: public, ..AGREEING }),
        ("a proxy", Third { listener: "http://127.0.0.1:12380", ..AGREEING }),
        ("the list has its name", Third { listed: "http://n3.example:2380", ..AGREEING }),
        ("only the first start reads it", Third { advertised: "http://10.0.0.3:1", ..AGREEING }),
        ("a firewall", AGREEING.silent()),
    ] {
        assert_eq!(text(&third.cluster()), "", "{case}");
    }
}

#[test]
fn a_client_url_is_wrong_only_if_it_leads_to_nothing_but_another_member() {
    let advice = |urls: &str| {
        let mut nodes = AGREEING.cluster();
        nodes[0].addresses.push("10.0.0.100".parse().unwrap());
        let settings = &mut nodes[2].queries.service.found_mut().unwrap().etcd.settings;
        settings.insert(comparison::CLIENT_URLS.to_owned(), urls.to_owned());
        text(&nodes)
    };
    let copied = advice("http://10.0.0.1:2379");
    assert!(copied.contains("replace http://10.0.0.1:2379 with http://10.0.0.3:2379"), "{copied}");

    let [floating, forwarded] = ["http://10.0.0.100:2379", "http://203.0.113.3:2379"];
    for working in [floating, forwarded, "http://10.0.0.1:2379,http://10.0.0.3:2379"] {
        assert_eq!(advice(working), "", "{working}");
    }
}

#[test]
fn a_member_that_was_added_at_a_wrong_url_joins_at_its_own() {
    let added = |listed| {
        let mut nodes = Third { listed, ..AGREEING }.cluster();
        for facts in &mut nodes {
            facts.queries.running.found_mut().unwrap().members[2].name.clear();
        }
        (nodes[2].process, nodes[2].queries.running) = (None, Answer::Absent);
        nodes[2].queries.service.found_mut().unwrap().data = None;
        nodes
    };
    let wrong = added("http://10.0.0.33:2380");
    let advice = text(&wrong);
    assert!(advice.contains(&format!("as http://10.0.0.33:2380, but its settings say {USUAL}")));
    assert!(advice.contains("member update 3") && !advice.contains("member remove"), "{advice}");

    assert_eq!(repair(&added(USUAL)).unwrap().key, "repair-first/join");
    assert_eq!(repair(&wrong[..2]).unwrap().key, "repair-first/never-started");
}

#[test]
fn without_a_quorum_one_member_runs_at_its_listed_url_and_changes_its_own_last() {
    let mut nodes = without_quorum("http://10.0.0.N:2380", "https://10.0.0.N:2380");
    nodes[1].queries.inspection.revision = Some(8);
    let advice = text(&nodes);
    assert!(advice.contains("--listen-peer-urls=http://10.0.0.2:2380"), "{advice}");
    let order: Vec<_> = advice.split("member update ").skip(1).map(|rest| &rest[..1]).collect();
    assert_eq!(order, ["1", "3", "2"]);
    assert!(!advice.contains("ETCDCTL_USER"));

    nodes[1].queries.service.found_mut().unwrap().has_authentication = Some(true);
    assert!(text(&nodes).contains("ETCDCTL_USER=root"));
}

#[test]
fn no_member_is_asked_to_run_where_it_cannot() {
    let key = |listed, set| repair(&without_quorum(listed, set)).unwrap().key;
    // The settings have no certificate any more.
    assert_eq!(key("https://10.0.0.N:2380", "http://10.0.0.N:2380"), "repair-first/listed");
    assert_eq!(key("http://10.9.9.N:2380", "http://10.0.0.N:2380"), "repair-first/listed/borrow");

    // A stopped member that agrees with the list is enough for a quorum.
    let mut nodes = without_quorum("http://10.0.0.N:2380", "http://10.0.0.N:2390");
    let list = nodes[0].queries.service.found().unwrap().stored_members.clone().unwrap();
    nodes[2] = Facts { process: None, ..at(3, USUAL, USUAL, &list) };
    assert_eq!(repair(&nodes).unwrap().key, "repair-first/stopped");
}

#[test]
fn members_that_have_swapped_addresses_give_theirs_up_first() {
    let mut nodes = AGREEING.cluster();
    for facts in &mut nodes {
        let members = &mut facts.queries.running.found_mut().unwrap().members;
        (members[1].peer_urls, members[2].peer_urls) =
            (members[2].peer_urls.clone(), members[1].peer_urls.clone());
    }
    let advice = text(&nodes);
    let hosts = advice.split("--peer-urls http://").skip(1).filter_map(|url| url.split(':').next());
    assert_eq!(Vec::from_iter(hosts), ["2.invalid", "3.invalid", "10.0.0.2", "10.0.0.3"]);
}

#[test]
fn only_a_member_that_serves_is_blamed_for_a_start_that_never_ends() {
    let mut nodes = AGREEING.cluster();
    nodes[2].queries.service.found_mut().unwrap().awaits_readiness = true;
    assert_eq!(repair(&nodes).unwrap().key, "repair-first/never-ready");
    nodes[2].queries.running = Answer::Unknown;
    assert_eq!(repair(&nodes), None);
}
