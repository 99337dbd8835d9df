//! The samples are responses recorded from etcd 3.3, 3.4 and 3.5.

use serde_json::Value;

use super::*;
use crate::{
    cluster::{Address, ClusterId, EtcdVersion, MemberId, MemberPlan},
    logic::{
        findings::{Diagnosis, Severity},
        plan::Access,
        record::{Event, Intent, Observation, Record, RunStarted},
        run_view::RunView,
        script::Step,
        survey::{
            MemberAnswer,
            observation::PathSeen,
            response::{self, AlarmResponse, RangeResponse, StatusResponse},
        },
    },
};

fn json<T: serde::de::DeserializeOwned>(text: &str) -> T {
    serde_json::from_str(text).unwrap()
}

fn member(node: &str, status: &str, members: &str) -> Option<MemberAnswer> {
    json::<StatusResponse>(status).answer(&node.parse().unwrap(), json(members))
}

fn parse_member(node: &str, status: &str, members: &str) -> MemberAnswer {
    member(node, status, members).unwrap()
}

fn sample_33() -> MemberAnswer {
    let (status, members) = (
        include_str!("../../survey/samples/status-3.3.json"),
        include_str!("../../survey/samples/members-3.3.json"),
    );
    parse_member("icc-etcd-1", status, members)
}

#[test]
fn parses_member_status_in_each_version() {
    let sample_34 = parse_member(
        "icc-etcd-1",
        include_str!("../../survey/samples/status-3.4.json"),
        include_str!("../../survey/samples/members-3.4.json"),
    );
    let sample_35 = parse_member(
        "icc-etcd-1",
        include_str!("../../survey/samples/status-3.5.json"),
        include_str!("../../survey/samples/members-3.5.json"),
    );
    for (seen, version, leader, term) in [
        (sample_33(), EtcdVersion::new(3, 3, 25), 14_313_290_518_205_403_311, 3),
        (sample_34, EtcdVersion::new(3, 4, 23), 1_972_240_618_127_434_569, 3),
        (sample_35, EtcdVersion::new(3, 5, 16), 16_162_059_394_143_708_497, 2),
    ] {
        assert_eq!(seen.cluster, ClusterId(10_085_171_802_885_242_649));
        assert_eq!(seen.id, MemberId(17_449_035_675_666_204_720));
        assert_eq!((seen.version, seen.term, seen.db_bytes), (version, Some(term), 20_480));
        assert_eq!(seen.leader, Some(MemberId(leader)));
        assert_eq!((seen.members.len(), seen.errors.len()), (5, 0));
        let first = seen.members.first().unwrap();
        assert_eq!(first.id, MemberId(87_786_378_260_540_753));
        assert_eq!((first.name.as_str(), first.learner), ("icc-etcd-2", false));
        assert_eq!(first.peer_urls, ["https://198.19.40.33:2380"]);
    }
}

#[test]
fn omitted_fields_default_to_zero() {
    let status = r#"{"header":{"cluster_id":"1"},"version":"3.4.23","errors":["NOSPACE"]}"#;
    let members = r#"{"members":[{"peerURLs":["https://a:2380"],"isLearner":true}]}"#;
    let seen = parse_member("n", status, members);
    assert_eq!((seen.leader, seen.term, seen.db_bytes, seen.id), (None, Some(0), 0, MemberId(0)));
    assert_eq!(seen.errors, ["NOSPACE"]);
    let known = seen.members.first().unwrap();
    assert!(known.learner && known.name.is_empty() && known.client_urls.is_empty());
    let refusal = r#"{"error":"etcdserver: request timed out","code":14}"#;
    assert_eq!(member("n", refusal, members), None);
    assert_eq!(member("n", status, refusal), None);
}

#[test]
fn uses_the_gateway_path_of_each_version() {
    let (old, new) = (EtcdVersion::new(3, 3, 25), EtcdVersion::new(3, 4, 23));
    assert_eq!(status(EtcdVersion::new(3, 2, 26)).0, "/v3alpha/maintenance/status");
    assert_eq!(status(old).0, "/v3beta/maintenance/status");
    assert_eq!(member_list(new).0, "/v3/cluster/member/list");
    assert_eq!(read(new).1, r#"{"key":"cXVvcmF0ZS9wcm9vZg=="}"#);
    let (path, body) = write(new, "41");
    assert_eq!(
        (path.as_str(), json::<Value>(&body)["value"].as_str()),
        ("/v3/kv/put", Some("NDE="))
    );
    assert!(!json::<RangeResponse>("{}").first_value_is("41"));
}

#[test]
fn parses_the_fsync_histogram() {
    // In the 3.3 sample, one of 12 fsyncs took 16 to 32 ms. In the 3.5 sample, all 11 took at most
    // 16.
    assert_eq!(fsync_p99(include_str!("../../survey/samples/metrics-3.3.txt")), Some((32_000, 12)));
    assert_eq!(fsync_p99(include_str!("../../survey/samples/metrics-3.5.txt")), Some((16_000, 11)));
    let bucket = |edge: &str, count: u32| {
        format!("etcd_disk_wal_fsync_duration_seconds_bucket{{le=\"{edge}\"}} {count}\n")
    };
    let rare = bucket("0.001", 990) + &bucket("0.002", 999) + &bucket("+Inf", 1000);
    assert_eq!(fsync_p99(&rare), Some((1_000, 1000)));
    // Counts of a million or more have an exponent.
    let many = "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.016\"} 1.2e+06\n\
                etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} 1.234567e+06\n";
    assert_eq!(fsync_p99(&(bucket("0.001", 999_999) + many)), Some((3_600_000_000, 1_234_567)));
    assert_eq!(fsync_p99(&(bucket("0.001", 0) + &bucket("+Inf", 0))), None);
    assert_eq!(fsync_p99("404 page not found"), None);
}

#[test]
fn parses_the_backend_quota() {
    let metrics = "# TYPE etcd_server_quota_backend_bytes gauge\n\
                   etcd_server_quota_backend_bytes 2.147483648e+09\n";
    assert_eq!((quota(metrics), quota("404 page not found")), (Some(2_147_483_648), None));
}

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
        assert!(findings.iter().all(|finding| finding.severity() == Severity::Stop));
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
        assert!(warnings.iter().all(|slow| slow.finding().says.contains("longer than 128 ms")));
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
        let found = measurement::findings(&state, &measured.collect(), 300);
        found.into_iter().map(|finding| finding.finding().says).collect::<Vec<_>>()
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
    assert_eq!(found, [("etcd-users", Severity::Look)]);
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
    found.into_iter().map(|finding| finding.finding().says).collect()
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
        finding.finding().says.starts_with(&format!("{} and the other members", alone.name)),
        "{found:?}"
    );
    assert_eq!(finding.severity(), Severity::Stop);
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
