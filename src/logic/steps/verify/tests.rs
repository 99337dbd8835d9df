//! The samples are responses recorded from etcd 3.3, 3.4 and 3.5.

use serde_json::Value;

use super::*;
use crate::{
    cluster::{ClusterId, EtcdVersion, MemberId},
    logic::survey::{
        MemberAnswer,
        response::{RangeResponse, StatusResponse},
    },
};

pub(crate) fn json<T: serde::de::DeserializeOwned>(text: &str) -> T {
    serde_json::from_str(text).unwrap()
}

fn member(node: &str, status: &str, members: &str) -> Option<MemberAnswer> {
    json::<StatusResponse>(status).answer(&node.parse().unwrap(), json(members))
}

fn parse_member(node: &str, status: &str, members: &str) -> MemberAnswer {
    member(node, status, members).unwrap()
}

pub(crate) fn sample_33() -> MemberAnswer {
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
