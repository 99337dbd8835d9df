//! Tasks and inputs for surveys that were recorded on real machines.

use std::sync::Arc;

use super::{
    NodeContext, NodeFiles, NodeInputs, SurveyedNode, configure::env_file, install, start,
};
use crate::{
    cluster::{Cluster, Etcd, file::tests::lab},
    logic::survey::{Facts, facts::Data, process::Process},
};

/// The cluster that the samples were recorded from.
fn sample_cluster() -> Cluster {
    let mut cluster = lab();
    cluster.token = "lsn-0".parse().unwrap();
    for (member, last) in cluster.members.iter_mut().zip(32..) {
        member.address = format!("198.19.40.{last}").parse().unwrap();
    }
    cluster
}

#[test]
fn a_running_member_matches_only_its_own_cluster() {
    let facts = Facts::parse(include_str!("../survey/samples/survey-running.txt"), 0).unwrap();
    let cluster = sample_cluster();
    let member = cluster.members.first().unwrap();
    let inputs = NodeInputs::default();
    assert!(!env_file::differs(&cluster, member, &facts, &inputs));
    assert_eq!(inputs.foreign_data(&cluster, &facts), None);
    // A different token gives a different cluster ID, so the data is foreign.
    assert!(matches!(inputs.foreign_data(&lab(), &facts), Some(Data::Member(..))));
    // A changed token matters only if the node has no data.
    assert!(env_file::differs(&lab(), member, &Facts { data: None, ..facts.clone() }, &inputs));
}

#[test]
fn a_takeover_proves_the_settings_that_the_old_unit_had_in_its_own_file() {
    let files = &NodeFiles::placeholder("/lab/key.pem".into(), Arc::default());
    let cluster = &lab();
    let inputs = &NodeInputs::default();
    let compares_name = |facts: &Facts| {
        let node = NodeContext { cluster, member: &cluster.members[0], files, facts, inputs };
        String::from(start::probe_started(&node)).contains("ETCD_NAME=icc-etcd-1")
    };
    let mut facts = Facts::parse(include_str!("../survey/samples/survey-running.txt"), 0).unwrap();
    facts.obstacles.parse_line("override", &["/etc/etcd.env", "ETCD_NAME=etcd1"]);
    assert!(!compares_name(&facts));
    facts.process =
        Some(Process { executable: "/usr/local/bin/etcd".to_owned(), ..Process::default() });
    assert!(compares_name(&facts));
}

#[test]
fn an_interrupted_install_is_repaired_first() {
    let facts = &Facts::parse(include_str!("../survey/samples/survey-interrupted.txt"), 0).unwrap();
    let files = &NodeFiles::placeholder("/lab/key.pem".into(), Arc::default());
    let cluster = &lab();
    let inputs = &NodeInputs::default();
    let node = NodeContext { cluster, member: &cluster.members[0], files, facts, inputs };
    let tasks = install::tasks(&node);
    let names: Vec<_> = tasks.iter().map(|task| task.id.name.as_str()).collect();
    assert_eq!(names, ["after-boot", "hold-back", "mend", "packages", "release"]);
}

#[test]
fn preflight_refuses_a_release_that_would_exit_on_the_nodes_architecture() {
    let fresh = Facts::parse(include_str!("../survey/samples/survey-fresh.txt"), 0).unwrap();
    let cluster = lab();
    let name = &cluster.members[0].name;
    for (arch, version, expected) in [
        ("aarch64", Some("3.4.37"), &["release-too-old"][..]),
        ("s390x", Some("3.4.37"), &["release-too-old"]),
        ("aarch64", Some("3.5.0"), &[]),
        ("aarch64", None, &[]),
        ("x86_64", Some("3.4.37"), &[]),
    ] {
        let etcd =
            Arc::new(Etcd { version: version.map(|v| v.parse().unwrap()), ..Etcd::default() });
        let files = NodeFiles::placeholder("/lab/key.pem".into(), Arc::clone(&etcd));
        let facts = Facts { arch: arch.to_owned(), ..fresh.clone() };
        let node = SurveyedNode { facts, inputs: NodeInputs { etcd, ..NodeInputs::default() } };
        let (files, surveys) = ([(name.clone(), files)].into(), [(name.clone(), node)].into());
        let found = install::tarball::findings(&cluster, &files, &surveys);
        let ids: Vec<_> = found.iter().map(crate::logic::findings::Diagnosis::id).collect();
        assert_eq!(ids, expected, "{version:?} on {arch}");
    }
}
