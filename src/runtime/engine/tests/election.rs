//! A survey that was taken during an election is repeated, because a plan from it would be refused.

use std::{collections::BTreeMap, sync::Arc};

use super::fake_host::config;
use crate::{
    cluster::{ClusterId, MemberId, Release},
    logic::{
        steps::ExistingCluster,
        survey::{Answer, Facts, MemberAnswer, response::StatusResponse},
    },
    runtime::engine::scheduler::progress::RunProgress,
};

/// `+` serves, `w` waits for a leader, and `x` is stopped.
fn facts(sign: char) -> Facts {
    let mut facts = Facts::assumed(Release::Bookworm);
    if sign != 'x' {
        facts.unit.insert("ActiveState".to_owned(), "active".to_owned());
        let status = include_str!("../../../logic/survey/samples/status-3.5.json");
        let members = include_str!("../../../logic/survey/samples/members-3.5.json");
        let status: StatusResponse = serde_json::from_str(status).unwrap();
        let etcd = status.answer(&"n".parse().unwrap(), serde_json::from_str(members).unwrap());
        let (cluster, id, serves_reads) = (ClusterId(1), MemberId(1), sign == '+');
        facts.queries.running =
            Answer::Found(MemberAnswer { cluster, id, serves_reads, ..etcd.unwrap() });
    }
    facts
}

#[test]
fn a_run_waits_while_its_members_can_elect_a_leader_and_none_of_them_serves() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    for (signs, has_member_list, waits) in [
        ("+++++", true, false),
        ("ww+++", true, false),
        ("wwwww", false, true),
        ("wwwxx", false, true),
        ("wwxxx", false, false),
        // Only a member outside the file has seen the election end.
        ("wwwwx", true, true),
    ] {
        let mut run = RunProgress::new(&config);
        run.existing = Some(Arc::new(ExistingCluster {
            id: ClusterId(1),
            members: has_member_list.then(Vec::new),
            roles: BTreeMap::new(),
            kept: BTreeMap::new(),
        }));
        for (node, sign) in run.nodes.values_mut().zip(signs.chars()) {
            node.surveyed = Some(facts(sign).into());
        }
        assert_eq!(run.survey_electing_members(&config), waits, "{signs}");
    }
}
