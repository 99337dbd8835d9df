//! The samples were recorded on a Debian 12 machine, before and after it became a member.

use itertools::Itertools;

use super::*;
use crate::logic::survey::{Answer, readiness::Readiness};

const FRESH: &str = include_str!("../samples/survey-fresh.txt");
const RUNNING: &str = include_str!("../samples/survey-running.txt");

#[test]
fn reads_a_fresh_machine() {
    let facts = Facts::parse(FRESH, 1_795_391_364_000).unwrap();
    assert_eq!((facts.system().as_str(), facts.hostname.as_str()), ("Debian 12", "icc-etcd-1"));
    assert_eq!((facts.ahead_ms, facts.arch.as_str()), (298, "x86_64"));
    assert_eq!(facts.addresses, ["198.19.40.32".parse::<IpAddr>().unwrap()]);
    assert_eq!(facts.disk, Some((73_597_312, "overlay".to_owned())));
    assert_eq!(facts.peer_ports.len(), 4);
    assert!(facts.peer_ports.values().all(|result| *result == PortState::Refused));
    assert_eq!((facts.installed, facts.offered), (None, Some(EtcdVersion::new(3, 4, 23))));
    // apt knows the name `etcd` and has no candidate for it.
    assert!(facts.lists_have_etcd && !facts.dpkg_broken && !facts.offers_etcd);
    assert_eq!(
        (facts.apt_lock.clone(), facts.listeners.clone(), facts.data),
        (None, Vec::new(), None)
    );
    assert!(facts.files.is_empty() && !facts.has_settings() && !facts.etcd_runs());
}

#[test]
fn a_peer_answers_only_if_both_of_its_ports_were_tested_and_have_answered() {
    let mut facts = Facts::parse(FRESH, 0).unwrap();
    assert_eq!(facts.answering_peers(), [] as [IpAddr; 0]);

    let peers: Vec<_> = facts.peer_ports.keys().copied().collect();
    facts.peer_ports.insert(peers[0], PortState::Timeout);
    let blocked = format!("blocked {} 2379 timeout\n", peers[1]);
    facts.queries.readiness = Answer::Found(Readiness::parse(&blocked));
    assert_eq!(facts.answering_peers(), peers[2..]);
}

#[test]
fn reads_a_running_member() {
    let facts = Facts::parse(RUNNING, 0).unwrap();
    assert_eq!(facts.installed, Some(EtcdVersion::new(3, 4, 23)));
    assert!(facts.etcd_runs());
    assert_eq!(facts.listeners, [(427, "etcd".to_owned())]);
    assert_eq!(facts.files.len(), 4);
    assert_eq!(facts.settings_lines.len(), 17);
    assert!(facts.managed_files.contains(crate::logic::script::layout::PROFILE));
}

/// After `kill -9` of apt and dpkg, the binaries exist but the packages are not installed.
#[test]
fn an_interrupted_install_does_not_count_as_installed() {
    let facts = &Facts::parse(include_str!("../samples/survey-interrupted.txt"), 0).unwrap();
    assert!(facts.dpkg_broken);
    assert_eq!((facts.installed, facts.offered), (None, Some(EtcdVersion::new(3, 4, 23))));
}

#[test]
fn rejects_truncated_and_unexpected_output() {
    let whole: Vec<_> = RUNNING.lines().collect();
    for end in 1..whole.len() {
        let cut = whole.iter().take(end).join("\n");
        assert!(matches!(Facts::parse(&cut, 0), Err(ParseFactsError::Truncated(_))), "{cut}");
    }
    for foreign in ["", "This account is not available.", "\u{1b}[2Jsurvey 1"] {
        assert_eq!(
            Facts::parse(foreign, 0),
            Err(ParseFactsError::UnexpectedOutput(foreign.to_owned()))
        );
    }
}

#[test]
fn ignores_malformed_lines() {
    let text = "survey 1\nclock x\naddress \ndisk -1 x\nreach a b\nlock x y\nport\nfile\n\
                data zz\noffer etcd\nunit\npackage etcd-server installed x\n\
                survey ends\n";
    let facts = Facts::parse(text, 0).unwrap();
    let nothing = Facts { data: Some(Data::Unknown), ..Facts::default() };
    assert_eq!(facts, nothing);
}

#[test]
fn parses_the_usage_of_a_full_disk() {
    let text = "survey 1\ndisk 0 ext4\ncached 2048\nlarge 9216 /srv/old films\nsurvey ends\n";
    let facts = Facts::parse(text, 0).unwrap();
    assert_eq!(
        (facts.apt_cache_kib, facts.largest_dirs),
        (2048, vec![(9216, "/srv/old films".to_owned())])
    );
}

#[test]
fn a_host_name_is_compared_without_its_domain() {
    let facts =
        Facts::parse("survey 1\nhostname icc-etcd-1.example.org\nsurvey ends\n", 0).unwrap();
    assert_eq!(facts.hostname, "icc-etcd-1");
}
