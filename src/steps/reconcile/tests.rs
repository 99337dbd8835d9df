//! Who is who in clusters that were changed by hand, and what is said about them.

use super::*;
use crate::{
    cluster::{Release, file::tests::lab},
    event::Severity,
    plan::Kind,
    steps::{facts::Running, members::placeholder_url},
};

/// Five members that run as the file says; `change` is what happened since.
fn world(change: impl FnOnce(&mut World)) -> World {
    let cluster = lab();
    let who = Identity::predict(&cluster);
    let entry = |m: &Member| KnownMember {
        id: who.members[&m.name],
        name: m.name.to_string(),
        peer_urls: vec![m.address.peer_url()],
        client_urls: vec![m.address.client_url()],
        learner: false,
    };
    let list: Vec<_> = cluster.members.iter().map(entry).collect();
    let node = |m: &Member| {
        let mut facts = Facts::assumed(Release::Bookworm);
        facts.data = Some(Data::Of(who.members[&m.name], who.cluster));
        (m.name.clone(), facts)
    };
    let facts = cluster.members.iter().map(node).collect();
    let mut world = World { cluster, id: who.cluster, list: Some(list), facts };
    change(&mut world);
    world
}

struct World {
    cluster: Cluster,
    id: ClusterId,
    /// What all that run and have data answer; `None`: all are stopped.
    list: Option<Vec<KnownMember>>,
    facts: BTreeMap<MemberName, Facts>,
}

impl World {
    fn node(&mut self, number: usize) -> &mut Facts {
        let name = self.cluster.members[number - 1].name.clone();
        self.facts.get_mut(&name).unwrap()
    }

    fn list(&mut self) -> &mut Vec<KnownMember> {
        self.list.as_mut().unwrap()
    }

    /// Those that have data of a listed member run, and answer with the list.
    fn run(&mut self) {
        for facts in self.facts.values_mut().filter(|facts| facts.running.is_none()) {
            let (Some(Data::Of(id, cluster)), Some(list)) = (facts.data, &self.list) else {
                continue;
            };
            if cluster == self.id && list.iter().any(|member| member.id == id) {
                let others = list.iter().filter(|member| member.name == "icc-etcd-6");
                let others = others.map(|member| member.id).collect();
                facts.running = Some(Running { others, ..running(id, cluster, list.clone()) });
            }
        }
    }

    /// Each finding's name, severity, and node.
    fn found(mut self, changes: bool) -> Vec<String> {
        self.run();
        let existing = Existing::of(&self.cluster, &self.facts, &Request::default(), None)
            .map(std::sync::Arc::new);
        for facts in self.facts.values_mut() {
            facts.existing.clone_from(&existing);
        }
        let found = findings(&self.cluster, existing.as_deref(), &self.facts, changes);
        let told = |finding: &crate::event::Finding| {
            let mark = if finding.severity == Severity::Stop { "!" } else { "" };
            let node = finding.node.as_ref().map(|node| format!(" {node}")).unwrap_or_default();
            assert!(!finding.remedy.contains("--move-aside") || finding.id != "lost-data");
            format!("{mark}{}{node}", finding.id)
        };
        found.iter().map(told).collect()
    }
}

fn running(id: MemberId, cluster: ClusterId, members: Vec<KnownMember>) -> Running {
    let leader = members.first().map(|member| member.id);
    Running {
        cluster,
        id,
        members,
        leader,
        quorum: true,
        revision: None,
        others: Vec::new(),
        distrust: None,
        db_bytes: 0,
        is_full: false,
    }
}

fn entry(id: u64, name: &str, host: &str) -> KnownMember {
    KnownMember {
        id: MemberId(id),
        name: name.to_owned(),
        peer_urls: vec![format!("https://{host}:2380")],
        client_urls: Vec::new(),
        learner: false,
    }
}

const SIXTH: &str = "141.22.30.37";

/// Removed and added again at the same address: the cluster gave it another ID.
fn replaced(world: &mut World) {
    world.list()[2].id = MemberId(77);
    let cluster = world.id;
    world.node(3).data = Some(Data::Of(MemberId(77), cluster));
}

fn swapped(world: &mut World) {
    let (first, second) = (world.list()[0].peer_urls.clone(), world.list()[1].peer_urls.clone());
    (world.list()[0].peer_urls, world.list()[1].peer_urls) = (second, first);
}

#[test]
fn a_cluster_that_was_changed_by_hand_is_still_the_same_cluster() {
    type Case = (&'static str, fn(&mut World), &'static [&'static str], &'static [&'static str]);
    // What happened; what `check` says, and what `up` says.
    let cases: &[Case] = &[
        ("nothing", |_| (), &[], &[]),
        ("all are stopped", |w| w.list = None, &[], &[]),
        ("one was replaced", replaced, &[], &[]),
        (
            "a sixth was added",
            |w| w.list().push(entry(66, "icc-etcd-6", SIXTH)),
            &["unlisted-member"],
            &["unlisted-member"],
        ),
        (
            "a sixth was added, and never started",
            |w| w.list().push(entry(66, "", SIXTH)),
            &["never-started"],
            &["never-started"],
        ),
        (
            "one was removed",
            |w| drop(w.list().remove(4)),
            &["removed-member icc-etcd-5"],
            &["removed-member icc-etcd-5"],
        ),
        (
            "one was removed, and its data too",
            |w| {
                w.list().remove(4);
                w.node(5).data = None;
            },
            &["not-a-member icc-etcd-5"],
            &["not-a-member icc-etcd-5"],
        ),
        (
            "one has lost its data",
            |w| w.node(2).data = None,
            &["!lost-data icc-etcd-2"],
            &["lost-data icc-etcd-2"],
        ),
        (
            "one was removed and added, and can join",
            |w| {
                w.list()[1] = entry(78, "", "141.22.30.33");
                w.node(2).data = None;
            },
            &[],
            &[],
        ),
        (
            "the same, but its old data is there",
            |w| w.list()[1] = entry(78, "", "141.22.30.33"),
            &["!old-data icc-etcd-2"],
            &["old-data icc-etcd-2"],
        ),
        ("two swapped their addresses", swapped, &[], &[]),
        (
            "all were restored with another token",
            |w| {
                w.id = ClusterId(0xabc);
                for number in 1..=5 {
                    let id = w.list()[number - 1].id;
                    w.node(number).data = Some(Data::Of(id, ClusterId(0xabc)));
                }
            },
            &[],
            &["!unknown-cluster"],
        ),
        (
            "one machine is a copy of another",
            |w| {
                w.list = None;
                w.node(4).data = w.node(5).data;
            },
            &["!same-member-twice icc-etcd-4"],
            &["!same-member-twice icc-etcd-4"],
        ),
    ];
    for (what, change, check, up) in cases {
        assert_eq!(world(change).found(false), *check, "{what}");
        assert_eq!(world(change).found(true), *up, "{what}");
    }
}

/// The plan and the review show it.
#[test]
fn the_member_list_to_come_has_who_joins_and_not_who_leaves() {
    let outcome = |change: fn(&mut World)| {
        let mut world = world(change);
        world.run();
        let existing = Existing::of(&world.cluster, &world.facts, &Request::default(), None);
        existing.unwrap().outcome(&world.cluster).unwrap()
    };
    let same = world(|_| ()).list.unwrap();
    assert_eq!(outcome(|_| ()), same);
    let second = KnownMember { id: MemberId::NONE, ..same[1].clone() };
    for change in [
        |w: &mut World| w.node(2).data = None,
        |w: &mut World| {
            w.list().remove(1);
            w.node(2).data = None;
        },
    ] {
        let new = outcome(change);
        assert_eq!(new.len(), 5, "{new:?}");
        assert!(new.contains(&second), "{new:?}");
    }
    let mut moved = outcome(swapped);
    moved.sort_by_key(|member| member.name.clone());
    assert_eq!(moved, same);
}

/// Each change is planned from what the one before left behind.
#[test]
fn members_that_swapped_their_addresses_are_all_listed_where_they_are() {
    let right = world(|_| ()).list;
    let mut world = world(swapped);
    let mut changes = Vec::new();
    loop {
        world.facts.values_mut().for_each(|facts| facts.running = None);
        world.run();
        let request = Request::default();
        let existing = Existing::of(&world.cluster, &world.facts, &request, None).unwrap();
        let Some(phase) = existing.changes.phases.first() else { break };
        let id = phase.change.about.unwrap();
        let url = match phase.change.kind {
            Kind::FreeAddress => placeholder_url(id),
            Kind::MoveAddress => world.cluster.member(&phase.nodes[0]).unwrap().address.peer_url(),
            other => panic!("{other:?}"),
        };
        world.list().iter_mut().find(|member| member.id == id).unwrap().peer_urls = vec![url];
        changes.push(phase.change.kind);
    }
    assert_eq!(changes, [Kind::FreeAddress, Kind::MoveAddress, Kind::MoveAddress]);
    assert_eq!(world.list, right);
}

/// `up` was interrupted after the list had changed.
#[test]
fn a_member_that_is_called_at_its_new_address_restarts_there_before_others_move() {
    let mut world = world(|w| {
        for number in 1..=5 {
            let old = format!("10.0.0.{number}").parse().ok();
            let facts = w.node(number);
            (facts.called_at, facts.addresses) =
                (old, old.map(|old: crate::cluster::Address| old.ip()).into_iter().collect());
            facts.unit.insert("ActiveState".to_owned(), "active".to_owned());
            if number != 3 {
                w.list()[number - 1].peer_urls = vec![format!("https://10.0.0.{number}:2380")];
            }
        }
    });
    world.run();
    let existing = Existing::of(&world.cluster, &world.facts, &Request::default(), None).unwrap();
    let phases = existing.changes.phases.iter();
    let phases: Vec<_> = phases.map(|p| (p.change.kind, p.nodes[0].as_str())).collect();
    assert_eq!(phases[0], (Kind::MoveAddress, "icc-etcd-3"));
    assert_eq!(phases.len(), 5, "{phases:?}");
}

#[test]
fn promise_11_an_existing_cluster_is_never_mistaken_for_a_new_one() {
    let stopped = |without: &[usize], unused: bool| {
        let mut world = world(|w| w.list = None);
        for number in 1..=5 {
            let gone = without.contains(&number);
            let node = world.node(number);
            node.data = node.data.filter(|_| !gone);
            node.never_written = unused && !gone;
        }
        world
    };
    assert_eq!(stopped(&[2], false).found(true), ["missing-data icc-etcd-2"]);
    assert_eq!(stopped(&[1, 2, 3], false).found(true), ["!lost-quorum"]);
    // A setup that broke off before anybody could write continues.
    assert_eq!(stopped(&[1, 2, 3], true).found(true), Vec::<String>::new());
    // No disk is mounted, but the settings remember.
    let mut none = stopped(&[1, 2, 3, 4, 5], false);
    assert_eq!(none.node(1).data, None);
    none.node(1).settings_lines = vec!["ETCD_INITIAL_CLUSTER_STATE=existing".to_owned()];
    assert_eq!(none.found(true), ["!no-data-left"]);
    assert_eq!(stopped(&[1, 2, 3, 4, 5], false).found(true), Vec::<String>::new());
}

/// Debian's package starts an etcd by itself, with the same IDs on every machine.
#[test]
fn only_an_etcd_that_nobody_has_used_may_be_replaced() {
    let lone = |revision: u64| {
        world(|w| {
            w.list = None;
            for facts in w.facts.values_mut() {
                let (id, cluster) = (MemberId(0x8e9e), ClusterId(0xcdf8));
                let list = vec![entry(0x8e9e, "host", "localhost")];
                facts.data = None;
                facts.running =
                    Some(Running { revision: Some(revision), ..running(id, cluster, list) });
            }
        })
    };
    assert_eq!(lone(1).found(true), Vec::<String>::new());
    let wanted: Vec<_> = (1..=5).map(|n| format!("!foreign-etcd icc-etcd-{n}")).collect();
    assert_eq!(lone(2).found(true), wanted);
}

#[test]
fn a_new_ca_that_nobody_trusts_is_refused() {
    let mut world = world(|_| ());
    let (id, cluster) = (world.list()[0].id, world.id);
    let list = world.list().clone();
    let distrust = Some("unknown certificate authority".to_owned());
    world.node(1).running = Some(Running { distrust, ..running(id, cluster, list) });
    assert_eq!(world.found(true), ["!new-ca"]);
}

/// A member of another minor version can stop the others.
#[test]
fn a_member_joins_in_the_version_that_the_cluster_runs() {
    let joins = |version: &str| {
        let mut world = world(|world| {
            let gone = world.list().pop().unwrap();
            assert_eq!(gone.name, "icc-etcd-5");
            world.node(5).data = None;
        });
        for facts in world.facts.values_mut() {
            facts.installed = "3.5.36".parse().ok();
        }
        world.node(5).installed = version.parse().ok();
        world.found(true)
    };
    assert_eq!(joins("3.5.24"), ["not-a-member icc-etcd-5"]);
    assert_eq!(joins("3.6.17"), ["not-a-member icc-etcd-5", "!cannot-change"]);
}

/// Those with the newest data come first: a disk from a backup must not outvote the last writes.
#[test]
fn after_a_full_stop_a_quorum_with_the_newest_data_starts_first() {
    let mut world = world(|world| world.list = None);
    for (facts, revision) in world.facts.values_mut().zip([7, 7, 3, 9, 8]) {
        facts.revision = Some(revision);
    }
    let existing = Existing::of(&world.cluster, &world.facts, &Request::default(), None).unwrap();
    let [first] = &existing.changes.phases[..] else { panic!("{:?}", existing.changes) };
    let nodes: Vec<_> = first.nodes.iter().map(MemberName::as_str).collect();
    assert_eq!(nodes, ["icc-etcd-4", "icc-etcd-5", "icc-etcd-1"]);
}

#[test]
fn a_cluster_from_another_file_is_taken_over_only_by_its_id() {
    let id = ClusterId(7);
    let mut world = world(|_| ());
    for facts in world.facts.values_mut() {
        if let Some(Data::Of(member, _)) = facts.data {
            facts.data = Some(Data::Of(member, id));
        }
    }
    let unknown = |facts: &BTreeMap<_, _>, adopt, known| {
        let request = Request { adopt, ..Request::default() };
        Existing::of(&world.cluster, facts, &request, known).unwrap().unknown
    };
    assert!(unknown(&world.facts, None, None));
    assert!(unknown(&world.facts, Some(ClusterId(8)), None), "another one was confirmed");
    assert!(!unknown(&world.facts, Some(id), None));
    assert!(!unknown(&world.facts, None, Some(id)), "`cluster.lock` has it");
    let mut facts = world.facts.clone();
    let last = facts.values_mut().last().unwrap();
    last.settings_lines = vec![format!("ETCD_INITIAL_CLUSTER_TOKEN={}", world.cluster.token)];
    assert!(!unknown(&facts, None, None), "it was set up from this file, and changed since");
}

/// `cluster.lock` names the cluster where few nodes are in it. An old one does no harm.
#[test]
fn a_cluster_that_is_known_is_recognized_by_few_of_its_members() {
    let world = world(|world| {
        for number in 3..=5 {
            world.node(number).data = None;
        }
    });
    let id = ClusterId(7);
    let mut facts = world.facts.clone();
    for facts in facts.values_mut() {
        if let Some(Data::Of(member, _)) = facts.data {
            facts.data = Some(Data::Of(member, id));
        }
    }
    let of = |known| Existing::of(&world.cluster, &facts, &Request::default(), known);
    assert!(of(None).is_none(), "two of five may be somebody else's");
    assert_eq!(of(Some(id)).map(|existing| existing.id), Some(id));
    let calculated = Identity::predict(&world.cluster).cluster;
    let existing = Existing::of(&world.cluster, &world.facts, &Request::default(), Some(id));
    assert_eq!(existing.map(|existing| existing.id), Some(calculated));
}
