//! The cluster files of clusters that were built in other ways.

use std::{fs, path::Path};

use super::{describe::*, *};
use crate::{
    cluster::{Cluster, ClusterId, Digest, EtcdVersion, Login, MemberId},
    logic::survey::{
        Answer, MemberAnswer,
        process::Process,
        records::{FileVersion, InstalledSchedule},
    },
    pki::{Authority, Subject},
    runtime::history::cluster_lock,
};

const PEM: [&str; 4] = [PEER_CA, CLIENT_CA, PEER_PAIR[0], SERVER_PAIR[0]];

fn running(nodes: &[Node]) -> MemberAnswer {
    let version = EtcdVersion::new(3, 5, 36);
    MemberAnswer {
        raft_index: Some(9),
        members: nodes.iter().map(|node| node.listed.clone()).collect(),
        leader: Some(MemberId(1)),
        serves_reads: true,
        revision: Some(5),
        ..MemberAnswer::new("n1".parse().unwrap(), ClusterId(7), MemberId(1), version)
    }
}

/// Member `n` with all flags in its unit, and the certificates that all members share.
fn node(n: u64) -> Node {
    let url = format!("https://10.0.0.{n}:2380");
    let settings = [
        ("ETCD_LISTEN_CLIENT_URLS", "https://0.0.0.0:2379"),
        (SERVER_PAIR[0], "/tls/server.crt"),
        ("ETCD_LISTEN_PEER_URLS", &url),
        ("ETCD_SNAPSHOT_COUNT", "5000"),
        (PEER_PAIR[0], "/tls/peer.crt"),
        (PEER_PAIR[1], "/tls/peer.key"),
        (SERVER_PAIR[1], "/tls/server.key"),
    ];
    let process = Process {
        pid: 40,
        executable: "/usr/local/bin/etcd".to_owned(),
        unit: Some("kv.service".to_owned()),
        settings: settings.iter().map(|&(key, value)| (key.into(), value.into())).collect(),
        ignores_env_file: true,
        data_dir: Some("/srv/kv".to_owned()),
        ..Process::default()
    };

    let mut facts = Facts { process: Some(process), ..Facts::default() };
    facts.queries.running = Answer::Found(running(&[]));
    let certificates = PEM.into_iter().zip(["ca", "ca", "peer", "server"].map(Vec::from)).collect();

    let name = format!("n{n}");
    let address = format!("10.0.0.{n}").parse().unwrap();
    Node {
        member: Member::new(name.parse().unwrap(), address),
        listed: KnownMember {
            id: MemberId(n),
            name,
            peer_urls: vec![url],
            client_urls: vec![],
            learner: false,
        },
        jump: None,
        stopped: None,
        may_be_up: false,
        survey: Ok(NodeSurvey { facts, certificates, problem: None, has_expired: false }),
    }
}

fn import(edit: impl Fn(u64, &mut Node)) -> Result<Discovery, ImportError> {
    let mut nodes = [2, 3, 1].map(node);
    for node in &mut nodes {
        edit(node.listed.id.0, node);
    }
    describe("prod".parse().unwrap(), Login::default(), (&running(&nodes)).into(), nodes.into())
}

fn process(node: &mut Node) -> &mut Process {
    node.survey.as_mut().unwrap().facts.process.as_mut().unwrap()
}

fn set(node: &mut Node, variable: &str, value: &str) {
    process(node).settings.insert(variable.to_owned(), value.to_owned());
}

fn set_pem(node: &mut Node, setting: &'static str, pem: &str) {
    node.survey.as_mut().unwrap().certificates.insert(setting, pem.into());
}

fn obstacle(found: &Discovery) -> Option<String> {
    found.hindrance.as_ref().map(|why| why.finding().headline).or_else(|| found.obstacle.clone())
}

fn keys(found: &Discovery) -> Vec<String> {
    let key = |key: &RemoteKey| format!("{}:{} {}", key.member.name, key.path, key.files[1]);
    found.keys.iter().map(key).collect()
}

#[test]
fn of_different_backup_commands_the_newest_or_most_common_one_is_imported() {
    for (nodes, expected) in [
        ([(1, "a"), (1, "a"), (1, "a")], "a"),
        ([(1, ""), (1, ""), (1, "a")], "a"),
        ([(1, "old"), (1, "a"), (1, "a")], "a"),
        ([(1, "a"), (1, "a"), (1, "old")], "a"),
        ([(1, "old"), (2, "a"), (1, "old")], "a"),
    ] {
        let found = import(|n, node| {
            let (serial, command) = nodes[usize::try_from(n).unwrap() - 1];
            let facts = &mut node.survey.as_mut().unwrap().facts;
            let header = "schedule=daily keep=7 prefix=/var/backups/etcd/prod_";
            facts.backup_schedule = InstalledSchedule::parse(header, command, 0);
            facts.applied = Some(FileVersion { serial, digest: Digest::of(b"") });
        });
        let found = found.unwrap();
        assert_eq!(found.after_command().unwrap().reveal(), expected, "{nodes:?}");
        let differ = nodes.iter().any(|(_, command)| *command != expected);
        assert_eq!(found.notes.concat().contains("backup settings differ"), differ, "{nodes:?}");
    }
}

#[test]
fn the_file_has_the_members_version_data_dir_and_shared_settings() {
    let found = import(|_, _| {}).unwrap();
    let cluster = written(&found);
    let etcd = &cluster.etcd;
    let members = "n1=https://10.0.0.1:2380,n2=https://10.0.0.2:2380,n3=https://10.0.0.3:2380";
    assert_eq!(cluster.initial_cluster(), members);
    assert_eq!(cluster.data_dir, Path::new("/srv/kv"));
    assert_eq!(etcd.version, Some(EtcdVersion::new(3, 5, 36)));
    assert_eq!(Vec::from_iter(etcd.settings.clone()), [("snapshot-count".into(), "5000".into())]);
    assert_eq!(keys(&found), ["n1:/tls/peer.key kubernetes-key.pem"]);
    assert_eq!((obstacle(&found), found.needs_takeover, found.notes), (None, true, vec![]));

    let packaged = import(|_, node| {
        process(node).executable = "/usr/bin/etcd".to_owned();
        node.survey.as_mut().unwrap().facts.installed = Some(EtcdVersion::new(3, 4, 23));
    });
    assert_eq!(packaged.unwrap().cluster.etcd.version, None);
}

#[test]
fn hostile_secret_and_local_settings_stay_out_of_the_file() {
    let found = import(|n, node| {
        set(node, "ETCD_X = 1 #", "a");
        set(node, "ETCD_LOG_LEVEL", "$(reboot)");
        set(node, "ETCD_MAX_WALS", &n.to_string());
        set(node, "ETCD_CLIENT_CRL_FILE", "/tls/crl.pem");
        set(node, "ETCD_ROOT_PASSWORD", "hunter2");
        set(node, "ETCD_DISTRIBUTED_TRACING_ADDRESS", "http://jo:hunter2@t");
        set(node, "ETCD_INITIAL_CLUSTER_TOKEN", "a\"\n[ssh]");
        set(node, "ETCD_CORS", "a # [b]");
    });
    let found = found.unwrap();
    let cluster = written(&found);
    let etcd = &cluster.etcd;
    assert_eq!(etcd.settings.values().collect::<Vec<_>>(), ["a # [b]", "5000"]);
    assert_eq!(cluster.token.as_str(), "etcd-cluster");
    let note = "These settings stay on the nodes, outside the file: client-crl-file, \
                distributed-tracing-address, log-level, max-wals, x = 1 #.";
    assert_eq!(found.notes, [note]);
}

#[test]
fn the_pair_that_the_client_port_accepts_is_copied() {
    let per_member = import(|n, node| set_pem(node, PEER_PAIR[0], &n.to_string())).unwrap();
    assert_eq!(keys(&per_member), [1, 2, 3].map(|n| format!("n{n}:/tls/peer.key n{n}.key")));
    assert_eq!(per_member.certificates["n2.crt"], b"2");

    let two_cas = import(|_, node| set_pem(node, CLIENT_CA, "clients")).unwrap();
    assert_eq!(keys(&two_cas), ["n1:/tls/server.key kubernetes-key.pem"]);
    assert_eq!(two_cas.certificates["ca.pem"], b"clients");

    let client_pair = import(|_, node| {
        set_pem(node, CLIENT_CA, "clients");
        set_pem(node, CLIENT_PAIR[0], "client");
        set(node, CLIENT_PAIR[1], "/tls/client.key");
    });
    let client_pair = client_pair.unwrap();
    let both = ["n1:/tls/peer.key kubernetes-key.pem", "n1:/tls/client.key operator-key.pem"];
    assert_eq!((keys(&client_pair), obstacle(&client_pair)), (both.map(Into::into).into(), None));
}

#[test]
fn on_arm64_only_an_etcd_that_needs_its_override_cannot_be_taken_over() {
    for (minor, is_package, is_refused) in [(4, false, true), (4, true, false), (5, false, false)] {
        let version = EtcdVersion::new(3, minor, 23);
        let found = import(|_, node| {
            set(node, "ETCD_UNSUPPORTED_ARCH", "arm64");
            let facts = &mut node.survey.as_mut().unwrap().facts;
            facts.arch = "aarch64".to_owned();
            facts.installed = is_package.then_some(version);
            facts.queries.running.found_mut().unwrap().version = version;
        });
        let obstacle = obstacle(&found.unwrap()).map(|why| why.contains("ETCD_UNSUPPORTED_ARCH"));
        assert_eq!(obstacle, is_refused.then_some(true), "3.{minor}, package: {is_package}");
    }
}

#[test]
fn what_quorate_cannot_manage_is_imported_with_the_reason() {
    type Edit = fn(u64, &mut Node);
    let cases: [(Edit, &str); 5] = [
        (|_, node| process(node).unit = None, "static pod"),
        (|_, node| node.survey.as_mut().unwrap().certificates.clear(), "do not connect with TLS"),
        (|_, node| set_pem(node, CLIENT_CA, "clients"), "share no CA"),
        (|_, node| process(node).data_dir = Some("/srv/a;b".to_owned()), "';'"),
        (|_, node| set(node, "ETCD_WAL_DIR", "/wal"), "ETCD_WAL_DIR"),
    ];
    for (edit, reason) in cases {
        let found = import(edit).unwrap();
        written(&found);
        let obstacle = obstacle(&found);
        assert!(obstacle.as_ref().is_some_and(|why| why.contains(reason)), "{obstacle:?}");
    }
}

#[test]
fn a_member_that_is_down_is_imported_only_if_the_others_share_its_certificate() {
    let down = |n, node: &mut Node| {
        if n == 3 {
            node.survey = Err("no route".to_owned());
        }
    };
    assert_eq!(import(down).unwrap().notes, ["n3 was not checked: no route."]);
    let own_pairs = import(|n, node| {
        set_pem(node, PEER_PAIR[0], &n.to_string());
        down(n, node);
    });
    let found = own_pairs.unwrap();
    assert_eq!((found.cluster.members.len(), found.keys.len()), (2, 2));
    assert!(found.notes[1].starts_with("n3 is not in the file"), "{:?}", found.notes);
}

#[test]
fn a_member_that_may_be_up_is_never_left_out_of_the_file() {
    let found = import(|n, node| {
        set_pem(node, PEER_PAIR[0], &n.to_string());
        if n == 3 {
            (node.survey, node.may_be_up) = (Err("the login fails".to_owned()), true);
        }
    });
    let message = found.err().unwrap().to_string();
    assert_eq!(message, "the certificate of n3 cannot be read: the login fails");
}

#[test]
fn a_file_that_its_parser_would_refuse_is_not_written() {
    let twice = import(|_, node| node.member.name = "n1".parse().unwrap());
    assert!(twice.err().unwrap().to_string().contains("each member needs its own"));
}

#[test]
fn the_first_machine_is_one_line_as_for_ssh() {
    for (text, host, user, port) in [
        (" jo@n1.lab ", "n1.lab", Some("jo"), None),
        ("192.0.2.1:2222", "192.0.2.1", None, Some(2222)),
        ("ssh -p 2222 jo@n1", "n1", Some("jo"), Some(2222)),
        ("n1 192.0.2.1", "192.0.2.1", None, None),
        ("db jo@n1", "n1", Some("jo"), None),
        ("2001:db8::1", "2001:db8::1", None, None),
        ("127.0.0.1", "127.0.0.1", None, None),
        ("jo@101", "101", Some("jo"), None),
        ("localhost", "localhost", None, None),
        ("My_Alias", "My_Alias", None, None),
        ("jo@corp.example@n1", "n1", Some("jo@corp.example"), None),
    ] {
        let Entry { host: parsed, login } = Entry::parse(text).expect(text);
        assert_eq!((parsed.as_str(), login.user.as_deref(), login.port), (host, user, port));
    }
    for text in ["", "-oProxyCommand=x", "n1:0", "n1;n2"] {
        assert!(matches!(Entry::parse(text), Err(ImportError::Login(_))), "{text}");
    }
}

#[test]
fn saving_writes_no_key_unasked_and_replaces_no_file() {
    let dir = tempfile::tempdir().unwrap();
    let found = import(|_, _| {}).unwrap();
    let file = dir.path().join("prod/cluster.toml");
    for _ in 0..2 {
        save(&found, &file, None).unwrap();
    }
    let entries = fs::read_dir(dir.path().join("prod")).unwrap();
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name()).collect();
    names.sort();
    assert_eq!(names, [".gitignore", "ca.pem", "cluster.lock", "cluster.toml", "kubernetes.pem"]);
    let lock = cluster_lock::read(&file).unwrap().unwrap();
    assert_eq!((lock.cluster, lock.members.len()), (ClusterId(7), 3));
    for name in ["ca.pem", "cluster.toml"] {
        let path = file.with_file_name(name);
        fs::write(&path, "mine").unwrap();
        let message = save(&found, &file, None).unwrap_err().to_string();
        assert!(message.contains(&format!("{name} already exists")), "{message}");
        assert_eq!(fs::read(path).unwrap(), b"mine");
    }
}

#[test]
fn settings_for_discovery_and_those_that_etcd_rejects_are_left_out() {
    let found = import(|_, node| {
        set(node, "ETCD_DISCOVERY_ENDPOINTS", "https://10.0.0.9:2379");
        set(node, "ETCD_PROXY", "off");
        let rejected = &mut node.survey.as_mut().unwrap().facts.queries.inspection.rejected;
        rejected.insert("proxy".to_owned(), "flag provided but not defined".to_owned());
    });
    let found = found.unwrap();
    assert_eq!(found.cluster.etcd.settings.keys().collect::<Vec<_>>(), ["snapshot-count"]);
    assert!(found.notes.concat().ends_with("not in the file: proxy."), "{:?}", found.notes);
    // A takeover keeps no managed setting.
    assert!(crate::logic::survey::settings::is_managed("ETCD_DISCOVERY_ENDPOINTS"));
}

fn written(found: &Discovery) -> Cluster {
    Cluster::parse(&found.text(), Path::new("/prod"), None).unwrap()
}

#[test]
fn only_the_members_that_need_the_jump_host_go_through_it() {
    let found = import(|n, node| node.jump = (n == 3).then(|| "10.0.0.1".to_owned())).unwrap();
    let cluster = written(&found);
    let routes: Vec<_> =
        cluster.members.iter().map(|m| m.jump_host(cluster.jump.as_deref())).collect();
    assert_eq!(routes, [None, None, Some("10.0.0.1")]);
    assert!(found.notes.concat().starts_with("n3 is reached through 10.0.0.1"));
}

/// Imports members whose certificates have their address and these names. `edit` comes last.
fn import_with_names(
    peer: &[&str],
    server: &[&str],
    edit: impl Fn(&Authority, &mut Node),
) -> Discovery {
    let ca = Authority::new("CA", 0, 1).unwrap();
    let found = import(|_, node| {
        let pem = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
        for (setting, dns) in [(PEER_PAIR[0], peer), (SERVER_PAIR[0], server)] {
            let (dns, ips) =
                (dns.iter().map(|&name| name.to_owned()).collect(), vec![node.member.address.ip()]);
            let pair = ca.issue(&Subject { common_name: setting.to_owned(), dns, ips }, 0, 1);
            set_pem(node, setting, &pem(pair.unwrap().cert_pem));
        }
        for setting in [PEER_CA, CLIENT_CA] {
            set_pem(node, setting, &pem(ca.cert_pem().unwrap()));
        }
        edit(&ca, node);
    });
    found.unwrap()
}

#[test]
fn no_name_of_a_server_certificate_is_lost() {
    type Edit = fn(&Authority, &mut Node);
    type Names = &'static [&'static str];
    let unchanged: Edit = |_, _| {};
    let checks_name: Edit = |_, node| set(node, "ETCD_PEER_CERT_ALLOWED_CN", PEER_PAIR[0]);
    let cases: [(Names, Names, Edit, &str, Names, &str); 5] = [
        (&["lb.test", "peer.test"], &["lb.test"], unchanged, "peer", &[], ""),
        (&[], &["lb.test"], unchanged, "server", &[], "peer certificates lack lb.test."),
        (&["peer.test"], &["lb.test"], unchanged, "peer", &["lb.test"], "in extra_names"),
        (&[], &["lb.test"], checks_name, "peer", &["lb.test"], "in extra_names"),
        (&["peer.test"], &["l_b"], unchanged, "peer", &[], "cannot issue: l_b."),
    ];
    for (peer, server, edit, pair, extra_names, note) in cases {
        let found = import_with_names(peer, server, edit);
        assert_eq!(keys(&found)[0], format!("n1:/tls/{pair}.key n1.key"), "{peer:?} {server:?}");
        let kept: Vec<_> = written(&found).extra_names.iter().map(ToString::to_string).collect();
        assert_eq!(kept, extra_names);
        let notes = found.notes.concat();
        assert!(notes.contains(note) && notes.is_empty() == note.is_empty(), "{notes}");
    }
}
