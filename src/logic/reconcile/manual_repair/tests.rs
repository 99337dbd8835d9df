//! When a manual repair is safe to advise. The generated tests on machines run the commands.

mod disagreements;

use super::*;
use crate::{
    cluster::{ClusterId, MemberId},
    logic::survey::{Answer, facts::Data, service::HiddenData},
};

fn entry(n: u64) -> KnownMember {
    KnownMember {
        id: MemberId(n),
        name: format!("n{n}"),
        peer_urls: vec![format!("http://n{n}:2380")],
        client_urls: vec![format!("http://n{n}:2379")],
        learner: false,
    }
}

/// A stopped member of three, with its data in `dir`.
fn member(n: u64, dir: &str, has_data: bool) -> Facts {
    let output = format!(
        "process 0 /bin/etcd\nprocess-unit kv.service\nprocess-data {dir}\nuser kv\ndirectory /\n\
         process-env ETCD_INITIAL_ADVERTISE_PEER_URLS=http://n{n}:2380\n\
         process-env ETCD_INITIAL_CLUSTER=n1=http://n1:2380\nservice ends\n"
    );
    let mut facts = Facts::default();
    facts.queries.service = Answer::Found(Service {
        is_enabled: true,
        data: has_data.then_some(Data::Member(MemberId(n), ClusterId(9))),
        stored_members: has_data.then(|| [1, 2, 3].map(entry).into()),
        ..Service::parse(&output).unwrap()
    });
    facts
}

/// A running member of `size`, which cannot connect to the `silent` ones.
fn running(n: u64, size: u64, silent: &[u64]) -> Facts {
    let mut facts = member(n, "/d", true);
    let service = facts.queries.service.found_mut().unwrap();
    service.stored_members = Some((1..=size).map(entry).collect());
    facts.process = Some(service.etcd.clone());
    facts.queries.silent_peers = Answer::Found(silent.iter().copied().map(entry).collect());
    facts
}

fn repair(nodes: &[Facts]) -> Option<Diagnosis> {
    UnmanagedNodes::new(["n1", "n2", "n3"].into_iter().zip(nodes)).repair()
}

#[test]
fn a_member_continues_alone_only_if_all_others_are_known_to_have_no_data() {
    let unmounted = Facts { unmounted: Some("/d".to_owned()), ..member(3, "/d", false) };
    let key = |third| repair(&[member(1, "/d", true), member(2, "/d", false), third]).unwrap().key;
    assert_eq!(key(member(3, "/d", false)), "repair-first/survivor");
    for third in [member(3, "/d", true), Facts::default(), unmounted] {
        assert_eq!(key(third), "repair-first/stopped");
    }
}

#[test]
fn a_path_from_a_node_cannot_add_a_command() {
    let advice = |dir| repair(&[1, 2, 3].map(|n| member(n, dir, n == 1)));
    let remedy = advice("/d; reboot").unwrap().finding().remedy;
    assert_eq!(remedy.matches("reboot").count(), 3, "{remedy}");
    assert_eq!(remedy.matches("'/d; reboot'").count(), 3, "{remedy}");
    assert_eq!(advice("/d`, then run `reboot"), None);
}

#[test]
fn no_advice_starts_an_etcd_that_is_older_than_its_data() {
    let mut nodes = [1, 2, 3].map(|n| member(n, "/d", n == 1));
    let service = nodes[0].queries.service.found_mut().unwrap();
    (service.version, service.data_version) = ("3.5.36".parse().ok(), "3.6.0".parse().ok());
    assert_eq!(repair(&nodes).unwrap().key, "repair-first/too-old");
}

#[test]
fn a_member_counts_as_gone_only_if_no_running_member_reaches_it() {
    for (nodes, key) in [
        (vec![running(1, 3, &[2, 3])], Some("repair-first/last-up")),
        (vec![running(1, 3, &[3])], None),
        (vec![running(1, 3, &[2, 3]), member(2, "/d", true)], Some("repair-first/stopped")),
        (
            vec![running(1, 5, &[3, 4, 5]), running(2, 5, &[3, 4, 5])],
            Some("repair-first/majority-down"),
        ),
        (vec![running(1, 5, &[3, 4, 5]), running(2, 5, &[4, 5])], None),
    ] {
        assert_eq!(repair(&nodes).map(|advice| advice.key).as_deref(), key);
    }
}

#[test]
fn a_member_whose_unit_cannot_be_read_is_not_gone_while_it_has_data() {
    let mut survivor = running(1, 3, &[2, 3]);
    survivor.queries.silent_peers.found_mut().unwrap()[0].peer_urls =
        vec!["http://10.0.0.2:2380".to_owned()];
    let with_data =
        |n| Facts { data: Some(Data::Member(MemberId(n), ClusterId(9))), ..Facts::default() };
    let with_hidden_data = |address: &str| {
        let mut facts = Facts { addresses: vec![address.parse().unwrap()], ..Facts::default() };
        let hidden =
            HiddenData { unit: Some("kv.service".to_owned()), dirs: vec!["/srv".to_owned()] };
        facts.queries.hidden_data = Answer::Found(hidden);
        facts
    };
    let advice = |second| repair(&[survivor.clone(), second]).map(|advice| advice.key);
    assert_eq!(advice(with_data(2)), None);
    assert_eq!(advice(with_hidden_data("10.0.0.2")), None);
    for unrelated in [with_data(7), with_hidden_data("10.0.0.7")] {
        assert_eq!(advice(unrelated).as_deref(), Some("repair-first/last-up"));
    }
}

/// The evidence of each fault that the advice scripts plant in one member of a managed cluster.
#[test]
fn a_failed_member_has_the_cause_that_a_managed_one_would_get() {
    use crate::logic::diagnose::{evidence::Evidence, unit::down_cause};

    let failed = |line: &str| format!("unit ActiveState=failed\nunit Result=exit-code\n{line}");
    let edit = "${EDITOR:-vi} /etc/kv.conf";
    for (evidence, id, command) in [
        (failed("fatal invalid value \"often\" for ETCD_SNAPSHOT_COUNT: x"), "wrong-setting", edit),
        (
            failed("fatal URL address does not have the form \"host:port\": http://a2380. See x"),
            "peer-url-without-port",
            edit,
        ),
        (
            failed("fatal couldn't find local name \"b\" in the initial cluster"),
            "name-not-in-cluster",
            edit,
        ),
        (
            failed("fatal listen tcp 192.0.2.1:2380: bind: cannot assign requested address"),
            "address-not-here",
            edit,
        ),
        (failed("fatal tls: private key does not match public key"), "key-mismatch", edit),
        (
            failed("fatal open /etc/a.pem: no such file or directory"),
            "file-missing",
            "namei -l /etc/a.pem",
        ),
        (
            failed("fatal listen tcp 192.0.2.1:2379: bind: address already in use"),
            "port-taken",
            "ss -ltnp",
        ),
        (
            failed("fatal write /d/member/snap/db: no space left on device"),
            "data-disk-full",
            "df -h /d",
        ),
        (failed("fatal error listing data dir: /d"), "data-dir-not-ours", "chmod u+rwx /d"),
        (failed("disk full"), "data-disk-full", "df -h /d"),
        (failed("fatal wal: crc mismatch"), "damaged-data", "mv -b /d/member"),
        (failed("fatal the database cannot be read: panic"), "damaged-data", "mv -b /d/member"),
        (failed("fatal tocommit(9) is out of range"), "member-forgot-its-log", "mv -b /d/member"),
        (
            failed("data no-log\nfatal member 3 has already been bootstrapped"),
            "damaged-data",
            "mv -b /d/member",
        ),
        (
            "unit ActiveState=inactive\nblocked requires a.service, which is masked".to_owned(),
            "unit-dependency",
            "systemctl cat kv.service",
        ),
        (
            "unit ActiveState=active\nprocess T (stopped)".to_owned(),
            "process-suspended",
            "--signal CONT kv.service",
        ),
        ("unit ActiveState=activating\nlocked 7 bbolt".to_owned(), "database-locked", "kill 7"),
    ] {
        let mut facts = member(3, "/d", true);
        let service = facts.queries.service.found_mut().unwrap();
        service.settings_files = vec!["/etc/kv.conf".to_owned()];
        service.evidence = Some(evidence.clone());

        let cause = Cause::find("n3", service).unwrap();
        let managed = down_cause(&"n3".parse().unwrap(), &Evidence::parse_service(&evidence));
        assert_eq!(cause.diagnosis.id(), id);
        assert_eq!(cause.diagnosis.short(), managed.unwrap().message);

        let advice = cause.repair(Some(MemberId(3))).finding();
        assert_eq!(advice.headline, cause.diagnosis.finding().headline.replace('`', "'"));
        assert!(advice.remedy.contains(command), "{id}: {}", advice.remedy);
        // Without a quorum, this may be the only copy of the data.
        assert!(!cause.repair(None).finding().remedy.contains("mv "), "{id}");
    }
}
