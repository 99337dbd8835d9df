//! Converts what format 1 has stored about members and nodes.
//!
//! That format kept some facts as English phrases, which are matched here and nowhere else. Each
//! function leaves a value alone that is already converted, or that has another shape.

use serde_json::{Value, json};

use crate::logic::{
    plan::Access,
    survey::{
        member_answer::{Alarm, Stall},
        trace::Trace,
    },
};

/// Stood for an unknown Raft term. Real terms start at 1.
const UNKNOWN_TERM: u64 = 0;

/// Converts the `what` of the event `seen`.
pub(super) fn upgrade_observation(what: &mut Value) {
    match what.get("kind").and_then(Value::as_str) {
        Some("member") => upgrade_answer(what),
        Some("node") => upgrade_survey(what),
        _ => {}
    }
}

/// Converts a poll's result, which had each member's revision and read time beside its answer.
pub(super) fn upgrade_status(status: &mut Value) {
    let members = status.get_mut("members").and_then(Value::as_array_mut);
    for member in members.into_iter().flatten().filter_map(Value::as_object_mut) {
        let readings = member.remove("readings");
        let answer = member.get_mut("response").and_then(|response| response.get_mut("Ok"));
        let Some(answer) = answer else { continue };

        upgrade_answer(answer);
        if let (Value::Object(answer), Some(Value::Object(readings))) = (answer, readings) {
            answer.extend(readings);
        }
    }
}

/// Moves quorate's own markers out of a member's `errors`.
fn upgrade_answer(answer: &mut Value) {
    let Some(fields) = answer.as_object().filter(|fields| !fields.contains_key("alarms")) else {
        return;
    };
    let errors = fields.get("errors").map_or(Ok(Vec::new()), serde::Deserialize::deserialize);
    let Ok::<Vec<String>, _>(mut errors) = errors else { return };

    let mut take = |marker: &str| errors.extract_if(.., |error| error == marker).count() > 0;
    let access = if take("authentication is enabled") { Access::Denied } else { Access::Open };
    let is_behind = take("the Raft log is behind the database").then_some(Stall::LogBehindDatabase);
    let times_out = take("writes time out").then_some(Stall::Unexplained);
    answer["access"] = json!(access);
    answer["stall"] = json!(is_behind.or(times_out));
    answer["lacks_gateway"] = json!(take("the JSON gateway is not available"));
    answer["has_other_ca"] = json!(take("the cluster still uses another CA"));

    answer["alarms"] = json!(Vec::from_iter(errors.iter().filter_map(|error| Alarm::parse(error))));
    answer["errors"] = json!(errors);
    if answer["term"] == UNKNOWN_TERM {
        answer["term"] = Value::Null;
    }
}

/// A replay shows the phrases as they were logged, so they keep their text.
fn upgrade_survey(survey: &mut Value) {
    let Some(phrases) = survey.get("there").filter(|_| survey.get("traces").is_none()) else {
        return;
    };
    let Ok::<Vec<String>, _>(phrases) = serde::Deserialize::deserialize(phrases) else { return };

    // Release 0.1 wrote the second one.
    let is_running = phrases.iter().any(|text| text == "etcd is running" || text == "etcd runs");
    survey["is_running"] = json!(is_running);
    survey["traces"] = json!(Vec::from_iter(phrases.into_iter().map(|text| Trace::Other { text })));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::{
        status::Status,
        survey::{MemberAnswer, observation::NodeSeen},
    };

    fn old_answer(term: u64, errors: &[&str]) -> Value {
        json!({
            "kind": "member", "node": "n1", "cluster": "c", "id": "1", "leader": "1", "term": term,
            "version": "3.6.17", "db_bytes": 1, "reads": true, "took_us": 1, "knows": [],
            "errors": errors,
        })
    }

    /// Converts twice, which must change nothing more.
    fn upgraded<T: serde::de::DeserializeOwned>(mut value: Value, upgrade: fn(&mut Value)) -> T {
        upgrade(&mut value);
        let once = value.clone();
        upgrade(&mut value);
        assert_eq!(value, once);
        serde_json::from_value(value).unwrap()
    }

    #[test]
    fn each_marker_becomes_its_field_and_leaves_the_errors() {
        let answer = |errors: &[&str]| -> MemberAnswer {
            upgraded(old_answer(2, errors), upgrade_observation)
        };
        let plain = answer(&[]);
        assert_eq!((plain.term, plain.access, plain.stall), (Some(2), Access::Open, None));
        assert!(!plain.lacks_gateway && !plain.has_other_ca && plain.alarms.is_empty());

        let stalled = |stall| MemberAnswer { stall: Some(stall), ..plain.clone() };
        for (marker, expected) in [
            ("authentication is enabled", MemberAnswer { access: Access::Denied, ..plain.clone() }),
            (
                "the JSON gateway is not available",
                MemberAnswer { lacks_gateway: true, ..plain.clone() },
            ),
            (
                "the cluster still uses another CA",
                MemberAnswer { has_other_ca: true, ..plain.clone() },
            ),
            ("the Raft log is behind the database", stalled(Stall::LogBehindDatabase)),
            ("writes time out", stalled(Stall::Unexplained)),
        ] {
            assert_eq!(answer(&[marker]), expected);
        }

        let of_etcd = ["memberID:1 alarm:NOSPACE ", "etcdserver: no leader"];
        let full = answer(&[of_etcd[0], "writes time out", of_etcd[1]]);
        assert_eq!(full.errors, of_etcd);
        assert!(full.is_full() && full.alarms.len() == 1);
    }

    #[test]
    fn a_poll_keeps_its_readings_and_loses_the_term_0() {
        let member = |response| {
            json!({
                "name": "n1", "address": "10.0.0.1", "response": response, "quota_bytes": null,
                "cause": null, "readings": {"revision": 63, "read_us": 5912}, "reach": "direct",
            })
        };
        let old = json!({"members": [member(json!({"Ok": old_answer(0, &[])}))]});
        let status: Status = upgraded(old, upgrade_status);
        let answer = status.members[0].response.as_ref().unwrap();
        assert_eq!((answer.term, answer.revision, answer.read_us), (None, Some(63), Some(5912)));
    }

    #[test]
    fn a_survey_keeps_its_phrases_and_tells_whether_etcd_runs() {
        for (phrases, is_running) in [
            (json!([]), false),
            (json!(["etcd 3.4.23 installed", "its own data"]), false),
            (json!(["etcd runs", "3 of 5 files"]), true),
            (json!(["etcd is running"]), true),
        ] {
            let old = json!({
                "kind": "node", "node": "n1", "system": "Debian 12", "hostname": "n1",
                "installed": null, "offered": null, "free_bytes": 1, "ahead_ms": 0, "there": phrases,
            });
            let survey: NodeSeen = upgraded(old, upgrade_observation);
            assert_eq!((survey.is_running, &json!(survey)["there"]), (is_running, &phrases));
        }
    }

    #[test]
    fn a_damaged_value_stays_as_it_is() {
        for damaged in [
            json!(1),
            json!({"kind": "member", "errors": 1}),
            json!({"kind": "node", "there": [1]}),
            json!({"members": [1, {"response": {"Ok": []}}]}),
        ] {
            let mut value = damaged.clone();
            upgrade_observation(&mut value);
            upgrade_status(&mut value);
            assert_eq!(value, damaged);
        }
    }
}
