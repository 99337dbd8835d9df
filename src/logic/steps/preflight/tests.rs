use std::{path::PathBuf, sync::Arc};

use super::*;
use crate::{
    cluster::{ClusterId, Etcd, EtcdVersion, MemberId, Release, file::tests::lab},
    logic::{
        findings::Severity,
        steps::{ExistingCluster, NodeFiles, NodeInputs, install},
        survey::{
            Answer, Facts,
            facts::OtherDataDir,
            observation::KnownMember,
            obstacles::{LocalUnit, Override},
            readiness::Readiness,
        },
    },
};

fn findings_after(change: impl FnOnce(&mut Facts)) -> Vec<(String, Severity)> {
    findings_with(&NodeInputs::default(), change)
}

fn findings_with(inputs: &NodeInputs, change: impl FnOnce(&mut Facts)) -> Vec<(String, Severity)> {
    let cluster = lab();
    let m = cluster.members.first().unwrap();
    let mut f = Facts::assumed(Release::Bookworm);
    f.hostname = "icc-etcd-1".to_owned();
    f.addresses = vec![m.address.ip()];
    f.disk = Some((RECOMMENDED_FREE_KIB, "ext4".to_owned()));
    change(&mut f);
    let files = NodeFiles::placeholder(PathBuf::from("/lab/kubernetes-key.pem"), Arc::default());
    let node = NodeContext { cluster: &cluster, member: m, files: &files, facts: &f, inputs };
    let findings = check_node(&node, &install::tasks(&node));
    assert!(findings.iter().all(|finding| finding.finding().headline.starts_with("icc-etcd-1 ")));
    findings.into_iter().map(|finding| (finding.id().to_owned(), finding.severity())).collect()
}

#[test]
fn nothing_is_wrong_with_a_fresh_machine() {
    assert_eq!(findings_after(|_| ()), []);
}

#[test]
fn a_host_with_another_members_name_is_the_wrong_machine_unless_it_runs_its_own_member() {
    let (cluster, inputs) = (lab(), NodeInputs::default());
    let files = NodeFiles::placeholder(PathBuf::from("/lab/kubernetes-key.pem"), Arc::default());
    for (name, key) in [("ICC_etcd_1", Key::OTHER_HOSTNAME), ("ICC_etcd_2", Key::WRONG_MACHINE)] {
        let (id, version) = (MemberId(1), EtcdVersion::new(3, 5, 37));
        let mut answer = MemberAnswer::new("local".parse().unwrap(), ClusterId(1), id, version);
        answer.members = vec![KnownMember {
            id,
            name: name.to_owned(),
            peer_urls: Vec::new(),
            client_urls: Vec::new(),
            learner: false,
        }];
        let stopped =
            Facts { hostname: "icc-etcd-2".to_owned(), ..Facts::assumed(Release::Bookworm) };
        let mut running = stopped.clone();
        running.queries.running = Answer::Found(answer);
        let setting = format!("ETCD_NAME={}", name.to_lowercase().replace('_', "-"));

        for facts in &[running, Facts { settings_lines: [setting].into(), ..stopped }] {
            let member = &cluster.members[0];
            let node =
                NodeContext { cluster: &cluster, member, files: &files, facts, inputs: &inputs };
            assert!(check_hostname(&node).unwrap().is(key), "{name}");
        }
    }
}

#[test]
fn lists_without_etcd_are_no_obstacle() {
    assert_eq!(findings_after(|f| (f.offered, f.lists_have_etcd) = (None, false)), []);
}

#[test]
fn a_name_that_the_wizard_would_choose_gets_no_warning() {
    let (cluster, inputs) = (lab(), NodeInputs::default());
    let files = NodeFiles::placeholder(PathBuf::from("/lab/kubernetes-key.pem"), Arc::default());
    let facts = Facts { hostname: "PG_1".to_owned(), ..Facts::assumed(Release::Bookworm) };
    for (name, warns) in [("pg-1", false), ("db1", false), ("member-2", false), ("db2", true)] {
        let mut member = cluster.members[0].clone();
        member.name = name.parse().unwrap();
        member.ssh_host = Some("db1.example.org".to_owned());
        let node = NodeContext {
            cluster: &cluster,
            member: &member,
            files: &files,
            facts: &facts,
            inputs: &inputs,
        };
        assert_eq!(check_hostname(&node).is_some(), warns, "{name}");
    }
}

#[test]
fn each_fault_produces_exactly_its_finding() {
    use Severity::{Blocker, Warning};
    type Fault = (&'static str, Severity, fn(&mut Facts));
    let faults: &[Fault] = &[
        ("no-debian", Blocker, |f| f.obstacles.lacks_apt = true),
        ("no-systemd", Blocker, |f| f.obstacles.lacks_systemd = true),
        ("no-systemd", Blocker, |f| f.obstacles.systemd_version = Some(219)),
        ("tools-missing", Blocker, |f| f.obstacles.missing_tools.push("flock".to_owned())),
        ("wrong-machine", Blocker, |f| f.hostname = "icc-etcd-2".to_owned()),
        ("other-hostname", Warning, |f| f.hostname = "web-7".to_owned()),
        ("address-not-there", Blocker, |f| f.addresses = vec!["10.0.0.1".parse().unwrap()]),
        ("disk-full", Blocker, |f| f.disk = Some((MIN_FREE_KIB - 1, "ext4".to_owned()))),
        ("apt-cache-full", Warning, |f| {
            f.disk = Some((0, "ext4".to_owned()));
            f.apt_cache_kib = MIN_FREE_KIB;
        }),
        ("disk-full", Blocker, |f| {
            f.disk = Some((0, "ext4".to_owned()));
            f.apt_cache_kib = MIN_FREE_KIB - 1;
        }),
        ("disk-small", Warning, |f| f.disk = Some((RECOMMENDED_FREE_KIB - 1, "ext4".to_owned()))),
        ("apt-locked", Warning, |f| f.apt_lock = Some((812, "unattended-upgr".to_owned()))),
        ("port-taken", Blocker, |f| f.listeners = vec![(77, "docker-proxy".to_owned())]),
        ("no-candidate", Blocker, |f| {
            f.offered = None;
            f.obstacles.pinned = vec!["/etc/apt/preferences".to_owned()];
        }),
        ("peer-port-blocked", Blocker, |f| {
            f.peer_ports.insert("141.22.30.33".parse().unwrap(), PortState::Timeout);
        }),
        ("foreign-data", Blocker, |f| f.data = Some(Data::Unknown)),
        ("foreign-data", Blocker, |f| f.data = Some(Data::Member(MemberId(1), ClusterId(2)))),
        ("file-in-the-way", Blocker, |f| {
            f.files.insert(CA.to_owned(), "0".to_owned());
        }),
        ("file-in-the-way", Blocker, |f| f.settings_lines = vec!["ETCD_NAME=old".to_owned()]),
        ("data-dir-in-use", Blocker, |f| f.obstacles.unrelated_files = vec!["www".to_owned()]),
        ("data-dir-read-only", Blocker, |f| f.obstacles.read_only = Some("/data".to_owned())),
        ("other-unit", Blocker, |f| f.obstacles.unit = Some(LocalUnit::Foreign)),
        ("other-unit", Blocker, |f| f.obstacles.unit = Some(LocalUnit::Compatible)),
        ("package-on-hold", Blocker, |f| f.obstacles.held = vec!["etcd-server".to_owned()]),
        ("etcd-not-executable", Blocker, |f| f.obstacles.not_executable = Some("644".to_owned())),
        ("setting-overridden", Warning, |f| {
            f.obstacles.overridden = vec![overridden("ETCD_NAME", "other")];
        }),
    ];

    for (id, severity, change) in faults {
        assert_eq!(findings_after(change), [((*id).to_owned(), *severity)], "{id}");
    }
}

#[test]
fn apts_lock_matters_only_to_a_task_that_needs_it() {
    const PACKAGES: &str =
        "package etcd-server installed 3.4.23\npackage etcd-client installed 3.4.23";
    for (release, survey, warns) in [
        (None, "", true),
        (None, PACKAGES, false),
        (None, &format!("{PACKAGES}\ndpkg broken"), true),
        (None, &format!("{PACKAGES}\ndisk 0 ext4\ncached 9000000"), true),
        (Some("3.6.18"), "", false),
        (Some("3.6.18"), "package etcd-server not-installed ", false),
        (Some("3.6.18"), "package etcd-client installed 3.4.23", false),
        (Some("3.6.18"), PACKAGES, true),
        (Some("3.6.18"), "package etcd-server config-files 3.4.23", true),
        (Some("3.6.18"), "nobundle", true),
        (Some("3.6.18"), "nobundle\nupstream 3.6.18", false),
    ] {
        let version = release.map(|version| version.parse().unwrap());
        let etcd = Arc::new(Etcd { version, ..Etcd::default() });
        let output = format!("survey 1\nlock 812 unattended-upgr\n{survey}\nsurvey ends\n");
        let found = findings_with(&NodeInputs { etcd, ..NodeInputs::default() }, |facts| {
            *facts = Facts::parse(&output, 0).unwrap();
        });
        assert_eq!(found.iter().any(|(id, _)| id == "apt-locked"), warns, "{release:?} {survey}");
    }
}

#[test]
fn only_what_would_fail_the_first_start_stops_a_setup() {
    use Severity::{Blocker, Warning};
    for (output, expected) in [
        (
            "problem inodes /etc/etcd/ca.pem /\nproblem inodes /etc/default/etcd /",
            Some(("no-inodes", Blocker)),
        ),
        ("problem link /etc/etcd/ca.pem /etc/etcd", Some(("broken-link", Blocker))),
        ("problem link /etc/etcd/ca.pem /etc/etcd/ca.pem", None),
        ("broken /usr/local/bin/etcdctl", Some(("broken-programs", Warning))),
        ("command /a.conf", Some(("file-in-the-way", Blocker))),
        ("no-command /a.conf", Some(("file-in-the-way", Blocker))),
        ("no-command /a.conf\ncommand --name /a.conf", Some(("file-in-the-way", Blocker))),
        ("no-command /a.conf\ncommand --log-level /b.conf", None),
        ("arguments --data-dir", Some(("flag-and-variable", Blocker))),
        ("arguments --log-level", None),
    ] {
        let found =
            findings_after(|f| f.queries.readiness = Answer::Found(Readiness::parse(output)));
        let expected = expected.map(|(id, severity)| (id.to_owned(), severity));
        assert_eq!(found, Vec::from_iter(expected), "{output}");
    }
}

#[test]
fn another_source_address_stops_a_setup_only_if_no_name_can_cover_it() {
    let cluster = lab();
    let member = &cluster.members[0];
    let peer = cluster.members[1].address.ip();
    let source: std::net::IpAddr = "192.0.2.9".parse().unwrap();
    let files = NodeFiles::placeholder(PathBuf::new(), Arc::default());
    for (certified, name, output, expected) in [
        (member.address.ip(), "localhost", "", Some(Severity::Blocker)),
        (member.address.ip(), "etcd.test", "", Some(Severity::Warning)),
        (member.address.ip(), "icc-etcd-1", "named 192.0.2.9", Some(Severity::Warning)),
        (source, "localhost", "", None),
    ] {
        let mut facts = Facts {
            addresses: vec![member.address.ip(), source],
            sources: [(peer, source)].into(),
            peer_ports: [(peer, PortState::Refused)].into(),
            ..Facts::default()
        };
        facts.queries.readiness = Answer::Found(Readiness::parse(output));
        let inputs = &NodeInputs::default();
        let node = NodeContext { cluster: &cluster, member, files: &files, facts: &facts, inputs };

        let found = network::check_source(&node, &[certified], &[name.to_owned()]);
        assert_eq!(found.map(|finding| finding.severity()), expected, "{name} {output}");
    }
}

#[test]
fn a_public_address_behind_nat_is_sent_to_ssh_host() {
    let cluster = lab();
    let facts = Facts { addresses: vec!["10.0.0.1".parse().unwrap()], ..Facts::default() };
    let files = NodeFiles::placeholder(PathBuf::from("/lab/kubernetes-key.pem"), Arc::default());
    let member = &cluster.members[0];
    let inputs = &NodeInputs::default();
    let node = NodeContext { cluster: &cluster, member, files: &files, facts: &facts, inputs };
    let remedy = check_address(&node).unwrap().finding().remedy;
    assert!(remedy.contains("set ssh_host to its public address"), "{remedy}");
}

/// Returns the env file lines of a member that has joined the cluster.
fn joined_settings() -> Vec<String> {
    let cluster = lab();
    let m = &cluster.members[0];
    let f = Facts { data: Some(own_data()), ..Facts::default() };
    let settings = env_file::planned_settings(&cluster, m, &f, &NodeInputs::default()).into_iter();
    settings.map(|(key, value)| format!("{key}={value}")).collect()
}

fn own_data() -> Data {
    Data::Member(MemberId(0xf150_71bb_2bcc_0510), ClusterId(0xcb4d_04d9_08f0_8a13))
}

fn overridden(key: &str, value: &str) -> Override {
    let path = "/etc/etcd/extra".to_owned();
    Override { path, key: key.to_owned(), value: value.to_owned() }
}

#[test]
fn extra_user_settings_do_not_conflict() {
    // Lost data has its own finding. Moving the settings aside would let the member vote again.
    assert_eq!(findings_after(|f| f.settings_lines = joined_settings()), []);
    assert_eq!(
        findings_after(|f| f.settings_lines = vec!["ETCD_QUOTA_BACKEND_BYTES=1".to_owned()]),
        []
    );
    assert_eq!(
        findings_after(|f| f.obstacles.overridden = vec![overridden("ETCD_LOG_LEVEL", "warn")]),
        []
    );
    let member = |f: &mut Facts| {
        f.settings_lines = joined_settings();
        f.settings_lines.push("ETCD_QUOTA_BACKEND_BYTES=1".to_owned());
        f.data = Some(own_data());
        f.installed = f.offered;
        f.obstacles.unit = Some(LocalUnit::Compatible);
        f.obstacles.held = vec!["etcd-server".to_owned()];
    };
    assert_eq!(findings_after(member), []);
}

#[test]
fn the_clusters_own_data_and_ports_do_not_conflict() {
    let cluster = lab();
    let ours = |f: &mut Facts| {
        f.data = Some(own_data());
        let settings = env_file::settings(&cluster, cluster.members.first().unwrap()).into_iter();
        f.settings_lines = settings.map(|(key, value)| format!("{key}={value}")).collect();
        f.listeners = vec![(427, "etcd".to_owned())];
        f.unit.insert("MainPID".to_owned(), "427".to_owned());
        f.peer_ports.insert("141.22.30.33".parse().unwrap(), PortState::Open);
    };
    assert_eq!(findings_after(ours), []);
}

/// The settings may still have the member's previous name.
#[test]
fn a_members_own_settings_are_not_in_the_way() {
    let cluster = lab();
    let first = cluster.members.first().unwrap();
    let Data::Member(member_id, id) = own_data() else { panic!("known data") };
    let findings_for = |role: Role, change: &dyn Fn(&mut Facts)| {
        let previous = Member { name: "old".parse().unwrap(), ..first.clone() };
        let roles = [(first.name.clone(), role)].into();
        let existing = ExistingCluster { id, members: None, roles, kept: [].into() };
        let inputs = NodeInputs { existing: Some(Arc::new(existing)), ..NodeInputs::default() };
        findings_with(&inputs, |f| {
            f.data = Some(own_data());
            let settings = env_file::settings(&cluster, &previous).into_iter();
            f.settings_lines = settings.map(|(key, value)| format!("{key}={value}")).collect();
            change(f);
        })
    };

    assert_eq!(findings_for(Role::Member(member_id), &|_| ()), []);
    let in_the_way = [("file-in-the-way".to_owned(), Severity::Blocker)];
    assert_eq!(findings_for(Role::NonMember, &|_| ()), in_the_way);

    // A changed data directory has its own finding, and is no reason to move settings aside.
    let move_data_dir = |f: &mut Facts| {
        f.elsewhere = Some(OtherDataDir {
            dir: "/srv/etcd".into(),
            data: own_data(),
            db_bytes: None,
            copy_kib: None,
        });
    };
    assert_eq!(findings_for(Role::NonMember, &move_data_dir), []);
}

#[test]
fn move_aside_suppresses_conflict_findings() {
    let agreed = |f: &mut Facts| {
        f.data = Some(Data::Unknown);
        f.settings_lines = vec!["ETCD_NAME=old".to_owned()];
        f.obstacles.unit = Some(LocalUnit::Foreign);
    };
    let inputs = NodeInputs { may_move_aside: true, ..NodeInputs::default() };
    assert_eq!(findings_with(&inputs, agreed), []);
}

#[test]
fn the_owner_of_data_is_named() {
    let cluster = lab();
    let m = cluster.members.first().unwrap();
    let data = Data::Member(MemberId(0x8e9e_05c5_2164_694d), ClusterId(0xcdf8_1819_4e3a_8c32));
    let f = Facts { data: Some(data), ..Facts::assumed(Release::Bookworm) };
    let files = NodeFiles::placeholder(PathBuf::new(), Arc::default());
    let node = NodeContext {
        cluster: &cluster,
        member: m,
        files: &files,
        facts: &f,
        inputs: &NodeInputs::default(),
    };
    let finding = foreign_data(&node).unwrap();
    assert_eq!(
        finding.finding().headline,
        "icc-etcd-1 has the data of member 8e9e05c52164694d of cluster cdf818194e3a8c32 in \
         /var/lib/etcd."
    );
    assert_eq!(
        finding.evidence,
        ["etcd is not running", "icc-etcd-1 is part of cluster cb4d04d908f08a13"]
    );
}
