//! Tests the roles and findings for clusters that were changed by hand.

mod applications;
mod combined_faults;
mod decisions;
mod elections;
mod firewall;
mod handover;
mod observation;
mod start_over;

use std::collections::BTreeSet;

use super::*;
use crate::{
    cluster::{EtcdVersion, Identity, Member, MemberId, Release, file::tests::lab},
    logic::{
        findings::{Command, Diagnosis, Severity, Source, decide},
        plan::{Access, CertificateState, ChangeKind, Reason, Trust},
        script::layout,
        steps::{Consents, members::placeholder_url},
        survey::{
            Answer, Facts, MemberAnswer,
            facts::{Data, OtherDataDir, Replacement, Tls},
            process::{self, Process},
        },
    },
};

const PEER_URLS: &str = "ETCD_INITIAL_ADVERTISE_PEER_URLS";

/// Builds five members that match the file, then applies `change`.
fn world(change: impl FnOnce(&mut World)) -> World {
    world_of(5, change)
}

fn world_of(members: usize, change: impl FnOnce(&mut World)) -> World {
    let mut cluster = lab();
    cluster.members.truncate(members);
    let identity = Identity::predict(&cluster);

    let entry = |member: &Member| KnownMember {
        id: identity.members[&member.name],
        name: member.name.to_string(),
        peer_urls: vec![member.address.peer_url()],
        client_urls: vec![member.address.client_url()],
        learner: false,
    };
    let list: Vec<_> = cluster.members.iter().map(entry).collect();
    let surveys = cluster
        .members
        .iter()
        .map(|member| (member.name.clone(), stopped_member(member, &identity).into()))
        .collect();

    let mut world = World {
        cluster,
        id: identity.cluster,
        list: Some(list),
        surveys,
        request: Request::default(),
        known: None,
    };
    change(&mut world);
    world
}

/// The facts of a member that matches the file, but is not running.
fn stopped_member(member: &Member, identity: &Identity) -> Facts {
    let mut facts = Facts::assumed(Release::Bookworm);
    facts.data = Some(Data::Member(identity.members[&member.name], identity.cluster));
    facts.queries.inspection.revision = Some(7);
    facts.queries.drift = Answer::Found(BTreeMap::new());
    facts.queries.tls = Answer::Found(Tls {
        trust: Trust::New,
        certificate: CertificateState::Current,
        has_same_cas: true,
        keeps_old_ca: false,
        is_server_only: false,
        other_client_cas: [].into(),
        other_cas: BTreeSet::new(),
        local_names: BTreeSet::new(),
        other_names: BTreeSet::new(),
        new_names: BTreeSet::new(),
        ca_change: None,
        certificate_change: None,
    });
    facts.settings_lines = vec![
        format!("ETCD_INITIAL_CLUSTER={}={}", member.name, member.address.peer_url()),
        "ETCD_INITIAL_CLUSTER_STATE=existing".to_owned(),
    ];
    facts
}

/// Builds five serving members and their lock. The first is the leader.
fn serving(change: impl FnOnce(&mut World)) -> World {
    world(|w| {
        w.run();
        w.known = w.assess().known;
        change(w);
    })
}

struct World {
    cluster: Cluster,
    id: ClusterId,
    /// The member list that all running members return; `None` if all are stopped.
    list: Option<Vec<KnownMember>>,
    surveys: BTreeMap<MemberName, SurveyedNode>,
    request: Request,
    known: Option<KnownCluster>,
}

impl World {
    fn node(&mut self, number: usize) -> &mut Facts {
        let name = self.cluster.members[number - 1].name.clone();
        &mut self.surveys.get_mut(&name).unwrap().facts
    }

    fn nodes(&mut self) -> impl Iterator<Item = &mut Facts> {
        self.surveys.values_mut().map(|node| &mut node.facts)
    }

    fn list(&mut self) -> &mut Vec<KnownMember> {
        self.list.as_mut().unwrap()
    }

    fn etcd(&mut self, number: usize) -> &mut MemberAnswer {
        self.node(number).queries.running.found_mut().unwrap()
    }

    fn tls(&mut self, number: usize) -> &mut Tls {
        self.node(number).queries.tls.found_mut().unwrap()
    }

    fn set_target_version(&mut self, version: &str) {
        for node in self.surveys.values_mut() {
            Arc::make_mut(&mut node.inputs.etcd).version = version.parse().ok();
        }
    }

    fn stop(&mut self, numbers: impl IntoIterator<Item = usize>) {
        for number in numbers {
            let facts = self.node(number);
            facts.queries.running = Answer::Absent;
            facts.process = None;
            facts.unit.clear();
        }
    }

    fn power_off(&mut self, number: usize) {
        self.surveys.remove(&self.cluster.members[number - 1].name);
    }

    fn unmount(&mut self, number: usize) {
        self.stop([number]);
        let facts = self.node(number);
        facts.data = None;
        facts.unmounted = Some("/var/lib/etcd".to_owned());
    }

    fn damage(&mut self, number: usize) {
        self.stop([number]);
        let facts = self.node(number);
        facts.unit.insert("Result".to_owned(), "exit-code".to_owned());
        facts.queries.inspection.failures.push("walpb: crc mismatch".to_owned());
    }

    fn set_hashes(&mut self, hashes: [u64; 5]) {
        for (facts, hash) in self.nodes().zip(hashes) {
            let hash =
                crate::logic::survey::response::DataHash { revision: 7, compacted: -1, hash };
            facts.queries.data_hash = Answer::Found(hash);
        }
    }

    /// The cluster file has certificates from a new CA.
    fn change_ca(&mut self) {
        for tls in self.nodes().filter_map(|facts| facts.queries.tls.found_mut()) {
            tls.trust = Trust::Old;
            tls.certificate = CertificateState::OldCa;
            tls.ca_change = Some(Replacement {
                old: Some("old".to_owned()),
                new: "new".to_owned(),
                expiries: <_>::default(),
            });
        }
    }

    /// The cluster file names another data directory than `dir`.
    fn keep_data_in(&mut self, dir: &str) {
        for facts in self.nodes() {
            let previous =
                |data| OtherDataDir { dir: dir.into(), data, db_bytes: None, copy_kib: None };
            facts.previous_data_dir = facts.data.map(previous);
        }
    }

    /// Another copy of the cluster file has changed a node.
    fn change_elsewhere(&mut self) {
        self.node(2).applied = Some(FileVersion { serial: 1, digest: Digest::of(b"other") });
    }

    /// Nodes with the data of a listed member are running, and return the member list.
    fn run(&mut self) {
        let nodes = self.surveys.values_mut().map(|node| &mut node.facts);
        for facts in nodes.filter(|facts| facts.running().is_none()) {
            let (Some(Data::Member(id, cluster)), Some(list)) = (facts.data, &self.list) else {
                continue;
            };
            if cluster == self.id && list.iter().any(|member| member.id == id) {
                let others = list.iter().filter(|member| member.name == "icc-etcd-6");
                facts.queries.remote_members = Answer::Found(
                    others.map(|other| running(other.id, cluster, list.clone())).collect(),
                );
                let answer = running(id, cluster, list.clone());
                let version = facts.installed.unwrap_or(answer.version);
                facts.queries.running = Answer::Found(MemberAnswer { version, ..answer });
            }
        }

        for facts in self.nodes().filter(|facts| facts.running().is_some()) {
            facts.process.get_or_insert_with(etcd_process);
            facts.unit.insert("ActiveState".to_owned(), "active".to_owned());
        }
    }

    fn inputs<'a>(&'a self, digest: &'a Digest) -> Inputs<'a> {
        let Self { cluster, request, known, .. } = self;
        Inputs {
            cluster,
            applications: &[],
            request,
            known: known.as_ref(),
            keeps_lock: true,
            digest,
            rules: Rules::ALL,
            now_unix: 0,
        }
    }

    fn assess(&mut self) -> Assessment {
        let mut surveys = self.surveys.clone();
        let assessment = Assessment::new(self.inputs(&Digest::of(b"file")), &mut surveys);
        self.surveys = surveys;
        assessment
    }

    /// Each planned change, with the numbers of its nodes.
    fn changes(&mut self) -> Vec<(ChangeKind, Vec<usize>)> {
        let changes = self.assess().plan().changes.into_iter();
        changes
            .map(|change| (change.kind, change.nodes.iter().map(|index| index + 1).collect()))
            .collect()
    }

    /// Each finding's name, severity, and node.
    fn findings(mut self, changes: bool) -> Vec<String> {
        self.run();
        let assessment = self.assess();
        let inputs = self.inputs(&assessment.file.digest);
        let plan = assessment.plan();

        let mut found =
            Source::Check.of(findings(inputs, &assessment, &self.surveys, &plan, changes));
        let refusal = plan.refusal().filter(|refusal| match refusal {
            Reason::ConfirmCluster(_) => changes,
            _ => true,
        });
        let refusal = refusal.map(|why| reason(inputs, &assessment, &self.surveys, why, None));
        found.extend(Source::Planner.of(refusal));
        let found = decide(found, occasion(&plan, Command::Up));

        let summary = |finding: &Diagnosis| {
            let mark = if finding.is_blocker() { "!" } else { "" };
            let node = finding.node.as_ref().map_or_default(|node| format!(" {node}"));
            assert!(
                !finding.finding().remedy.contains("--move-aside") || finding.id() != "lost-data"
            );
            format!("{mark}{}{node}", finding.id())
        };
        found.iter().map(summary).collect()
    }
}

fn etcd_process() -> Process {
    Process {
        pid: 1,
        executable: "/usr/bin/etcd".to_owned(),
        unit: Some(process::UNIT.to_owned()),
        settings: [
            ("ETCD_LISTEN_PEER_URLS", "https://0.0.0.0:2380"),
            ("ETCD_LISTEN_CLIENT_URLS", "https://0.0.0.0:2379"),
            ("ETCD_CERT_FILE", layout::CERT),
            ("ETCD_PEER_CERT_FILE", layout::CERT),
            ("ETCD_CLIENT_CERT_AUTH", "true"),
        ]
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .into(),
        ignores_env_file: false,
        ..Process::default()
    }
}

fn running(id: MemberId, cluster: ClusterId, members: Vec<KnownMember>) -> MemberAnswer {
    let leader = members.first().map(|member| member.id);
    MemberAnswer {
        members,
        leader,
        serves_reads: true,
        revision: Some(7),
        raft_index: Some(20),
        ..MemberAnswer::new("n".parse().unwrap(), cluster, id, "3.4.23".parse().unwrap())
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

const SIXTH_ADDRESS: &str = "141.22.30.37";

/// Removed and added again at the same address: the cluster gave it another ID.
fn replaced(world: &mut World) {
    world.list()[2].id = MemberId(77);
    let cluster = world.id;
    world.node(3).data = Some(Data::Member(MemberId(77), cluster));
}

fn swapped(world: &mut World) {
    let first = world.list()[0].peer_urls.clone();
    let second = world.list()[1].peer_urls.clone();
    world.list()[0].peer_urls = second;
    world.list()[1].peer_urls = first;
}

#[test]
fn a_cluster_that_was_changed_by_hand_is_still_the_same_cluster() {
    type Case = (&'static str, fn(&mut World), &'static [&'static str], &'static [&'static str]);
    // Each case: the history, the findings of `check`, and those of `up`.
    let cases: &[Case] = &[
        ("nothing", |_| (), &[], &[]),
        ("all are stopped", |w| w.list = None, &[], &[]),
        ("one was replaced", replaced, &[], &[]),
        (
            "a sixth was added",
            |w| w.list().push(entry(66, "icc-etcd-6", SIXTH_ADDRESS)),
            &["unlisted-member"],
            &["unlisted-member"],
        ),
        (
            "a sixth was added, and never started",
            |w| w.list().push(entry(66, "", SIXTH_ADDRESS)),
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
                    w.node(number).data = Some(Data::Member(id, ClusterId(0xabc)));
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
        assert_eq!(world(change).findings(false), *check, "{what}");
        assert_eq!(world(change).findings(true), *up, "{what}");
    }
}

#[test]
fn the_predicted_member_list_has_joining_members_and_no_leaving_ones() {
    let outcome = |change: fn(&mut World)| {
        let mut world = world(change);
        world.run();
        let assessment = world.assess();
        assessment
            .existing
            .as_ref()
            .unwrap()
            .members_after(&world.cluster, &assessment.plan())
            .unwrap()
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

/// Each change is planned from the result of the previous one.
#[test]
fn members_that_swapped_their_addresses_are_all_listed_where_they_are() {
    let right = world(|_| ()).list;
    let mut world = world(swapped);
    let mut changes = Vec::new();

    loop {
        world.nodes().for_each(|facts| facts.queries.running = Answer::Unknown);
        world.run();
        let Some(change) = world.assess().plan().changes.into_iter().next() else { break };
        let id = change.about.unwrap();
        let url = match change.kind {
            ChangeKind::FreeAddress => placeholder_url(id),
            ChangeKind::MoveAddress => world.cluster.members[change.nodes[0]].address.peer_url(),
            other => panic!("{other:?}"),
        };
        world.list().iter_mut().find(|member| member.id == id).unwrap().peer_urls = vec![url];
        changes.push(change.kind);
    }

    assert_eq!(
        changes,
        [ChangeKind::FreeAddress, ChangeKind::MoveAddress, ChangeKind::MoveAddress]
    );
    assert_eq!(world.list, right);
}

/// `up` was interrupted after the list had changed.
#[test]
fn a_member_that_is_called_at_its_new_address_restarts_there_before_others_move() {
    let mut world = world(|w| {
        for number in 1..=5 {
            let facts = w.node(number);
            let settings = &mut facts.process.insert(etcd_process()).settings;
            settings.insert(PEER_URLS.to_owned(), format!("https://10.0.0.{number}:2380"));
            facts.addresses = vec![format!("10.0.0.{number}").parse().unwrap()];
            if number != 3 {
                w.list()[number - 1].peer_urls = vec![format!("https://10.0.0.{number}:2380")];
            }
        }
    });

    world.run();
    let phases = world.changes();
    assert_eq!(phases[0], (ChangeKind::MoveAddress, vec![3]));
    assert_eq!(phases.len(), 5, "{phases:?}");
}

#[test]
fn promise_11_an_existing_cluster_is_never_mistaken_for_a_new_one() {
    let stopped = |without: &[usize], unused: bool| {
        let mut world = world(|w| w.list = None);
        for number in 1..=5 {
            let gone = without.contains(&number);
            let node = world.node(number);
            if gone {
                node.data = None;
            }
            node.settings_lines.clear();
            node.queries.inspection.data_version = "3.4.0".parse().ok();
            node.never_written = unused && !gone;
        }
        world
    };

    assert_eq!(stopped(&[2], false).findings(true), ["missing-data icc-etcd-2"]);
    assert_eq!(stopped(&[1, 2, 3], false).findings(true), ["!lost-quorum"]);
    // A setup that was interrupted before the first write continues.
    assert_eq!(stopped(&[1, 2, 3], true).findings(true), Vec::<String>::new());
    // No disk is mounted, but the settings show that the members had joined.
    let mut none = stopped(&[1, 2, 3, 4, 5], false);
    assert_eq!(none.node(1).data, None);
    none.node(1).settings_lines = vec!["ETCD_INITIAL_CLUSTER_STATE=existing".to_owned()];
    assert_eq!(none.findings(true), ["!no-data-left"]);
    assert_eq!(stopped(&[1, 2, 3, 4, 5], false).findings(true), Vec::<String>::new());
}

/// Debian's package starts an etcd by itself, with the same IDs on every machine.
#[test]
fn only_an_etcd_that_nobody_has_used_may_be_replaced() {
    let lone = |revision: u64| {
        world(|w| {
            w.list = None;
            for facts in w.nodes() {
                let id = MemberId(0x8e9e);
                let cluster = ClusterId(0xcdf8);
                let list = vec![entry(0x8e9e, "host", "localhost")];
                facts.data = None;
                facts.settings_lines.clear();
                facts.queries.running = Answer::Found(MemberAnswer {
                    revision: Some(revision),
                    ..running(id, cluster, list)
                });
            }
        })
    };

    assert_eq!(lone(1).findings(true), Vec::<String>::new());
    let wanted: Vec<_> = (1..=5).map(|n| format!("!foreign-etcd icc-etcd-{n}")).collect();
    assert_eq!(lone(2).findings(true), wanted);
}

#[test]
fn a_new_ca_that_nobody_trusts_is_refused() {
    let mut world = world(|_| ());
    let id = world.list()[0].id;
    let cluster = world.id;
    let list = world.list().clone();
    world.node(1).queries.running =
        Answer::Found(MemberAnswer { has_other_ca: true, ..running(id, cluster, list) });
    assert_eq!(world.findings(true), ["!new-ca"]);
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
        for facts in world.nodes() {
            facts.installed = "3.5.36".parse().ok();
        }
        world.node(5).settings_lines.clear();
        world.node(5).installed = version.parse().ok();
        world.findings(true)
    };

    assert_eq!(joins("3.5.24"), ["not-a-member icc-etcd-5"]);
    assert_eq!(joins("3.6.17"), ["not-a-member icc-etcd-5", "!node-needs-version"]);
}

/// Members with the newest data start first: a disk from a backup must not outvote the last writes.
#[test]
fn after_a_full_stop_a_quorum_with_the_newest_data_starts_first() {
    let mut world = world(|world| world.list = None);
    for (facts, revision) in world.nodes().zip([7, 7, 3, 9, 8]) {
        facts.queries.inspection.revision = Some(revision);
    }
    assert_eq!(world.changes()[0], (ChangeKind::StartQuorum, vec![4, 5, 1]));
}

#[test]
fn a_cluster_from_another_file_is_taken_over_only_by_its_id() {
    let id = ClusterId(7);
    let mut world = world(|_| ());
    for facts in world.nodes() {
        if let Some(Data::Member(member, _)) = facts.data {
            facts.data = Some(Data::Member(member, id));
        }
    }

    let unknown = |surveys: &BTreeMap<_, _>, adopt, known: Option<ClusterId>| {
        let request =
            Request { consents: Consents { adopt, ..Consents::default() }, ..Request::default() };
        let known = known.map(|cluster| KnownCluster {
            defaults: crate::cluster::defaults::Defaults::default(),
            has_default_backups: false,
            cluster,
            members: Vec::new(),
            index: None,
            file: None,
            has_pending_changes: false,
            accepts_old_ca: false,
            client_listeners: [].into(),
        });
        let digest = Digest::of(b"file");
        let inputs = Inputs { request: &request, known: known.as_ref(), ..world.inputs(&digest) };
        Assessment::new(inputs, &mut surveys.clone()).observed.unconfirmed
    };

    assert!(unknown(&world.surveys, None, None));
    assert!(unknown(&world.surveys, Some(ClusterId(8)), None), "another one was confirmed");
    assert!(!unknown(&world.surveys, Some(id), None));
    assert!(!unknown(&world.surveys, None, Some(id)), "`cluster.lock` has it");

    let mut surveys = world.surveys.clone();
    let last = &mut surveys.values_mut().last().unwrap().facts;
    last.settings_lines = vec![format!("ETCD_INITIAL_CLUSTER_TOKEN={}", world.cluster.token)];
    assert!(!unknown(&surveys, None, None), "it was set up from this file, and changed since");
}

/// `cluster.lock` identifies a cluster that only few nodes belong to. A stale lock is harmless.
#[test]
fn a_cluster_that_is_known_is_recognized_by_few_of_its_members() {
    let world = world(|world| {
        for number in 3..=5 {
            world.node(number).data = None;
        }
    });
    let id = ClusterId(7);
    let mut surveys = world.surveys.clone();
    for SurveyedNode { facts, .. } in surveys.values_mut() {
        if let Some(Data::Member(member, _)) = facts.data {
            facts.data = Some(Data::Member(member, id));
        }
    }

    let of = |known| ExistingCluster::detect(&world.cluster, &surveys, known);
    assert!(of(None).is_none(), "two of five may be somebody else's");
    assert_eq!(of(Some(id)).map(|existing| existing.id), Some(id));

    let calculated = Identity::predict(&world.cluster).cluster;
    let existing = ExistingCluster::detect(&world.cluster, &world.surveys, Some(id));
    assert_eq!(existing.map(|existing| existing.id), Some(calculated));
}

#[test]
fn those_that_moved_find_each_other_through_one_old_address() {
    let move_away = |count: usize| {
        let mut world = world(|_| ());
        for number in 1..=count {
            world
                .node(number)
                .settings_lines
                .push(format!("{PEER_URLS}=https://10.0.0.{number}:2380"));
        }
        world.node(2).queries.inspection.revision = Some(9);
        let changes = world.changes().into_iter();
        changes.map(|(kind, nodes)| (kind, nodes[0])).collect::<Vec<_>>()
    };

    assert_eq!(
        move_away(2)[0].0,
        ChangeKind::StartQuorum,
        "the others can start, and have a quorum"
    );

    let changes = move_away(3);
    assert_eq!(changes[0], (ChangeKind::BringBackAddress, 2), "it has the newest data");
    let later = [1, 3].map(|number| (ChangeKind::Start, number));
    assert_eq!(changes[1..3], later, "with the two in place, either could outvote it");
    assert_eq!(changes[5], (ChangeKind::MoveAddress, 2), "the others need it until then");
    assert_eq!(changes.len(), 6, "only the three that moved get a new address");
}

/// Every old address now belongs to another machine, so none can be restored.
#[test]
fn those_that_swapped_start_where_the_one_in_place_is_found() {
    let mut world = world_of(3, |w| {
        for (number, old) in [(1, 1), (2, 0)] {
            let line = format!("{PEER_URLS}={}", w.cluster.members[old].address.peer_url());
            w.node(number).settings_lines.push(line);
        }
    });

    let changes = world.changes();
    assert_eq!(changes[0], (ChangeKind::StartQuorum, vec![3, 1]));
    let changes: Vec<_> = changes.iter().filter(|(kind, _)| !kind.starts()).collect();
    assert_eq!(changes[0].0, ChangeKind::FreeAddress);
    let mut moves: Vec<_> = changes[1..].iter().flat_map(|(_, nodes)| nodes).collect();
    moves.sort();
    assert_eq!(moves, [&1, &2]);
}

#[test]
fn an_unfinished_run_blames_the_cluster_only_if_it_could_ask() {
    let says = |change: fn(&mut World)| {
        let mut world = serving(change);
        let assessment = world.assess();
        summary(&world.cluster, &assessment, &[], None).finding().headline
    };
    assert!(says(|w| w.surveys.clear()).contains("could not ask the cluster"));
    assert!(says(|w| w.power_off(5)).contains("has a quorum"));
    assert!(says(|w| w.stop(1..=5)).contains("did not answer a consistent read"));

    let restarts_one_and_loses_the_rest = |w: &mut World| {
        w.stop([1]);
        (2..=5).for_each(|number| w.power_off(number));
    };
    assert!(says(restarts_one_and_loses_the_rest).contains("could not ask the cluster"));
}
