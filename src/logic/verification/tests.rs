use super::*;
use crate::{
    cluster::{Address, ClusterId, EtcdVersion, MemberId, MemberPlan},
    logic::{
        findings::{Diagnosis, Severity},
        plan::Access,
        record::{Event, Intent, Observation, Record, RunStarted},
        run_view::RunView,
        script::Step,
        steps::verify::{
            PathFault, Query, fsync_p99, measurement, strain,
            tests::{json, sample_33},
        },
        survey::{
            MemberAnswer,
            observation::PathSeen,
            response::{self, AlarmResponse},
        },
    },
};

/// Builds the run state from the five sample members, applying `change` to each response.
fn state(change: impl Fn(usize, &mut MemberAnswer)) -> RunView {
    let sample = sample_33();
    let mut plans = Vec::new();
    for known in &sample.members {
        let address: Address = known.peer_urls[0]
            .trim_start_matches("https://")
            .trim_end_matches(":2380")
            .parse()
            .unwrap();
        plans.push(MemberPlan { name: known.name.parse().unwrap(), address, id: known.id });
    }

    let started = RunStarted {
        practice: true,
        cluster: "icc-etcd".parse().unwrap(),
        cluster_id: sample.cluster,
        steps: vec![Step::Verify],
        ..RunStarted::sample(Intent::Check, &plans)
    };
    let mut state = RunView::default();
    state.apply(&Record::new(0, Event::RunStarted(Box::new(started))));

    for (index, plan) in plans.iter().enumerate() {
        let mut seen = MemberAnswer {
            node: plan.name.clone(),
            id: plan.id,
            serves_reads: true,
            ..sample.clone()
        };
        change(index, &mut seen);
        if seen.term.is_some() {
            state.apply(&Record::new(1, Event::Seen { what: Observation::Member(seen) }));
        }
    }
    state
}

#[test]
fn consistent_members_have_no_findings() {
    assert_eq!(findings_of(&state(|_, _| ())), []);
}

#[test]
fn one_member_that_differs_is_found() {
    type Fault = (&'static [&'static str], fn(&mut MemberAnswer));
    let faults: &[Fault] = &[
        // The fixture treats term 0 as no response.
        (&["no-answer"], |m| m.term = None),
        (&["other-cluster"], |m| m.cluster = ClusterId(1)),
        (&["other-member"], |m| m.id = MemberId(1)),
        (&["other-members"], |m| m.members.truncate(4)),
        (&["other-members"], |m| m.members[0].id = MemberId(1)),
        (&["no-read"], |m| m.serves_reads = false),
        (&["alarm"], |m| m.add_error("NOSPACE".to_owned())),
        (&["no-leader"], |m| m.leader = None),
        (&["no-leader"], |m| m.leader = Some(MemberId(1))),
    ];
    for (ids, change) in faults {
        let state = state(|index, seen| {
            if index == 2 {
                change(seen);
            }
        });
        let findings = findings_of(&state);
        let found: Vec<_> = findings.iter().map(Diagnosis::id).collect();
        assert_eq!(&found, ids);
        assert!(findings.iter().all(|finding| finding.severity() == Severity::Blocker));
    }
}

#[test]
fn a_disk_is_slow_only_if_it_keeps_holding_up_heartbeats() {
    // The number of syncs that took up to 8 ms, up to 128 ms, and up to 256 ms.
    for ([fast, borderline, harmful], is_slow) in [
        ([0, 5_000, 0], false),
        ([100, 0, 9], false),
        ([5_000, 0, 50], false),
        ([5_000, 0, 51], true),
        ([0, 0, 10], true),
    ] {
        let all = fast + borderline + harmful;
        let buckets =
            [("0.008", fast), ("0.128", fast + borderline), ("0.256", all), ("+Inf", all)];
        let metrics = buckets
            .map(|(le, n)| {
                format!("etcd_disk_wal_fsync_duration_seconds_bucket{{le=\"{le}\"}} {n}\n")
            })
            .concat();
        let mut state = state(|_, _| ());
        state.nodes[0].fsync = fsync_p99(&metrics);
        let strain_metrics = Some(strain::OverloadMetrics::parse(&metrics));
        let measured = measurement::Measurement { strain_metrics, ..<_>::default() };
        let measurements = [(state.nodes[0].plan.name.clone(), measured)].into();

        let warnings = findings(&state, &measurements);
        assert_eq!(warnings.len(), usize::from(is_slow), "{metrics}");
        assert!(warnings.iter().all(|slow| slow.finding().headline.contains("longer than 128 ms")));
    }
}

#[test]
fn a_simultaneous_restart_and_a_missing_hash_are_reported() {
    let mut state = state(|_, seen| seen.version = EtcdVersion::new(3, 6, 17));
    state.started.as_mut().unwrap().practice = false;
    let headlines = |gap_ms: i64, hashes: usize| {
        let hash = response::DataHash { revision: 3, compacted: -1, hash: 7 };
        let measured = state.nodes.iter().zip(0..).enumerate().map(|(index, (node, n))| {
            let name = node.plan.name.clone();
            let peer_hash = (index < hashes).then(|| (name.clone(), hash));
            (
                name,
                measurement::Measurement {
                    started_ms: Some(n * gap_ms),
                    peer_hash,
                    ..<_>::default()
                },
            )
        });
        let found = measured::findings(&state, &measured.collect(), 300);
        found.into_iter().map(|finding| finding.finding().headline).collect::<Vec<_>>()
    };
    assert_eq!(headlines(1000, 5), [""; 0]);
    assert_eq!(
        headlines(100, 5),
        ["All five members started within 1 s of each other, 5 min ago."]
    );
    let last = &state.nodes[4].plan.name;
    let unknown = format!("The data of {last} could not be compared with the other members' data.");
    assert_eq!(headlines(1000, 4), [unknown]);
}

const NOSPACE: &str = "memberID:1 alarm:NOSPACE ";

#[test]
fn an_alarm_is_reported_once_for_the_member_that_raised_it() {
    let answer = json(r#"{"alarms":[{"memberID":"1","alarm":"NOSPACE"}]}"#);
    let alarms = |response: &AlarmResponse| response.status_errors().collect::<Vec<_>>();
    assert_eq!(alarms(&answer), [NOSPACE.trim()]);
    assert_eq!(alarms(&json("{}")), [""; 0]);
    assert_eq!(Query::Alarms.request(EtcdVersion::new(3, 3, 25)).0, "/v3beta/maintenance/alarm");
    let alarmed = state(|index, seen| {
        let id = state(|_, _| ()).nodes[3].plan.id;
        seen.add_error(format!("memberID:{} alarm:NOSPACE ", id.0));
        if index == 0 {
            seen.add_error("etcdserver: no leader".to_owned());
        }
    });
    let found = findings_of(&alarmed);
    let [finding] = found.as_slice() else { panic!("{found:?}") };
    assert_eq!(finding.node.as_ref(), Some(&alarmed.nodes[3].plan.name));
}

#[test]
fn authentication_is_only_a_warning_but_prevents_drills() {
    let with_users = state(|_, seen| seen.access = Access::Denied);
    assert!(may_drill(&with_users).is_err());
    let found = findings_of(&with_users);
    let found: Vec<_> = found.iter().map(|f| (f.id(), f.severity())).collect();
    assert_eq!(found, [("etcd-users", Severity::Warning)]);
    let without_gateway = state(|_, seen| seen.lacks_gateway = true);
    assert_eq!(findings_of(&without_gateway), []);
    assert!(may_drill(&without_gateway).is_err() && may_drill(&state(|_, _| ())).is_ok());
}

#[test]
fn a_learner_needs_no_quorum_to_be_up() {
    let learner = |index, seen: &mut MemberAnswer| {
        if index == 1 {
            seen.serves_reads = false;
            let id = seen.id;
            seen.members.iter_mut().filter(|entry| entry.id == id).for_each(|k| k.learner = true);
        }
    };
    assert_eq!(findings_of(&state(learner)), []);
}

fn findings_of(state: &RunView) -> Vec<Diagnosis> {
    findings(state, &measurement::Measurements::new())
}

/// Returns the headlines when `broken(from, to)` gives the fault of each connection.
fn path_headlines(broken: impl Fn(usize, usize) -> Option<PathFault>) -> Vec<String> {
    let found = path_findings(state(|_, _| ()), broken);
    found.into_iter().map(|finding| finding.finding().headline).collect()
}

/// The events have no usable message, so only the measurements can tell the faults apart.
fn path_findings(
    mut state: RunView,
    broken: impl Fn(usize, usize) -> Option<PathFault>,
) -> Vec<Diagnosis> {
    let plans: Vec<_> = state.nodes.iter().map(|node| node.plan.clone()).collect();
    let mut measurements = measurement::Measurements::new();
    for (a, from) in plans.iter().enumerate() {
        for (b, to) in plans.iter().enumerate().filter(|(b, _)| *b != a) {
            let what = Observation::Path(PathSeen {
                from: from.name.clone(),
                to: to.name.clone(),
                address: to.address,
                fault: broken(a, b).map(|_| "reworded".to_owned()),
                took_us: 0,
            });
            state.apply(&Record::new(2, Event::Seen { what }));
            let faults = &mut measurements.entry(from.name.clone()).or_default().path_faults;
            faults.extend(broken(a, b).map(|fault| (to.name.clone(), fault)));
        }
    }
    findings(&state, &measurements)
}

#[test]
fn every_path_fault_has_a_finding() {
    let faults = [
        PathFault::Refused(2380),
        PathFault::Unopened(2380, "no route to host".to_owned()),
        PathFault::Rejected(2380, "no route to host".to_owned()),
        PathFault::Timeout(2380),
        PathFault::LargePackets(2380),
        PathFault::Other("bad certificate".to_owned()),
    ];
    for fault in faults {
        let messages = path_headlines(|_, to| (to == 0).then(|| fault.clone()));
        assert!(messages[0].ends_with(&format!(": {fault}.")), "{messages:?}");
    }
}

#[test]
fn paths_with_a_common_fault_are_grouped() {
    let names: Vec<_> = state(|_, _| ()).nodes.iter().map(|n| n.plan.name.to_string()).collect();
    let [first, second, third, ..] = names.as_slice() else { panic!("{names:?}") };
    let silent = || Some(PathFault::Timeout(2380));
    let reason = "no answer on port 2380";
    assert_eq!(path_headlines(|_, _| None), [""; 0]);
    assert_eq!(
        path_headlines(|_, to| if to == 0 { silent() } else { None }),
        [format!("No other member can reach {first}: {reason}.")]
    );
    assert_eq!(
        path_headlines(|from, _| if from == 0 { silent() } else { None }),
        [format!("{first} cannot reach any other member: {reason}.")]
    );
    assert_eq!(
        path_headlines(|from, to| if from == 0 || to == 0 { silent() } else { None }),
        [format!("{first} and the other members cannot reach each other: {reason}.")]
    );
    let one = path_headlines(|from, to| if (from, to) == (0, 1) { silent() } else { None });
    assert!(one[0].starts_with(&format!("{first} cannot reach {second} (")), "{one:?}");
    let clients = |from, to| ((from, to) == (1, 2)).then_some(PathFault::Timeout(2379));
    let prefix = format!("{third} answers on port 2379 locally, but not from {second}: ");
    assert!(path_headlines(clients)[0].starts_with(&prefix), "{:?}", path_headlines(clients));
}

/// With blackhole routes, the member's own connections fail at once, and the others' time out.
#[test]
fn a_member_that_is_cut_off_is_one_problem() {
    let state = state(|index, seen| {
        if index == 4 {
            (seen.serves_reads, seen.leader) = (false, None);
        }
    });
    let alone = state.nodes[4].plan.clone();
    let found = path_findings(state, |from, to| match (from, to) {
        (4, _) => Some(PathFault::Refused(2380)),
        (_, 4) => Some(PathFault::Timeout(2380)),
        _ => None,
    });
    let [finding] = found.as_slice() else { panic!("{found:?}") };
    assert!(
        finding.finding().headline.starts_with(&format!("{} and the other members", alone.name)),
        "{found:?}"
    );
    assert_eq!(finding.severity(), Severity::Blocker);
}

#[test]
fn a_failed_write_keeps_the_faults_of_the_members_paths() {
    let faults = [("n2".parse().unwrap(), PathFault::Timeout(2380))];
    let mut measured =
        measurement::Measurement { path_faults: faults.clone().into(), ..Default::default() };
    let failure = Some(measurement::FailedRequest::Other("timed out".to_owned()));
    measured.replace(measurement::Measurement { failure: failure.clone(), ..Default::default() });
    assert_eq!((measured.path_faults, measured.failure), (faults.into(), failure));
}
