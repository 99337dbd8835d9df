//! What a member answers when it is asked for its status: to a survey, to Verify or to a poll.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::{
    cluster::{ClusterId, EtcdVersion, MemberId, MemberName},
    logic::{plan::Access, survey::observation::KnownMember},
};

/// Run logs, `--json` and `status --json` have each field, so add fields, and never rename one. A
/// new field is an `Option`, because stored answers lack it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberAnswer {
    /// The member's name in the cluster file, or else in etcd's member list.
    pub node: MemberName,
    pub cluster: ClusterId,
    pub id: MemberId,
    /// `None` if the member knows of no leader.
    pub leader: Option<MemberId>,
    /// The Raft term. An answer from `/metrics` lacks it.
    pub term: Option<u64>,
    pub version: EtcdVersion,
    pub db_bytes: u64,
    /// Whether a quorum has confirmed a linearizable read, even if authentication then denied it.
    #[serde(rename = "reads")]
    pub serves_reads: bool,
    /// The response time.
    pub took_us: u64,
    /// The member list according to this member; empty if that request failed.
    #[serde(rename = "knows")]
    pub members: Vec<KnownMember>,
    /// The errors and alarms, in etcd's own words.
    pub errors: Vec<String>,
    /// Every member reports all of the cluster's alarms.
    pub alarms: BTreeSet<Alarm>,

    /// The store's revision. It is 1 until the first write, and each write adds one.
    pub revision: Option<u64>,
    /// The index of the last Raft log entry.
    pub raft_index: Option<u64>,
    /// The index of the last entry that the member has applied. Since etcd 3.4.
    pub applied_index: Option<u64>,
    /// The version to which the cluster is being downgraded.
    pub downgrade: Option<EtcdVersion>,
    /// The members that this one is connected to, if a poll has read its metrics.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peers: Option<BTreeSet<MemberId>>,
    /// Set if a poll has proved that another member has more revisions from the same Raft entries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_revisions: Option<u64>,

    /// How long the linearizable read took, if it went through the gateway.
    pub read_us: Option<u64>,
    /// Set if a test of the write path has timed out.
    pub stall: Option<Stall>,
    /// `Open` unless a request has shown that authentication is on.
    pub access: Access,
    /// The JSON gateway could not be used. That is healthy, but rules out a drill.
    pub lacks_gateway: bool,
    /// The member has refused the certificate on this computer, so another one was used.
    pub has_other_ca: bool,
    /// The error of that refusal, if a survey has met it.
    #[serde(skip)]
    pub tls_error: Option<String>,
}

/// Why a member that serves reads completes no write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stall {
    /// The member started with an empty log over an old database. etcd skips every entry up to the
    /// index that the database has recorded, and answers none of them.
    LogBehindDatabase,
    Unexplained,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Alarm {
    #[serde(rename = "alarm")]
    pub kind: AlarmKind,
    /// The member that has raised the alarm, if etcd names it.
    pub member: Option<MemberId>,
}

#[derive(
    Clone,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    strum::Display,
    strum::EnumString,
)]
#[serde(rename_all = "UPPERCASE")]
#[strum(serialize_all = "UPPERCASE")]
pub enum AlarmKind {
    Corrupt,
    NoSpace,
    #[serde(untagged)]
    #[strum(default)]
    Other(String),
}

impl Alarm {
    /// Parses an error such as `memberID:1240489986 alarm:NOSPACE`. Returns `None` for one that is
    /// not an alarm, such as `etcdserver: no leader`.
    pub fn parse(error: &str) -> Option<Self> {
        let error = error.trim();
        if error.starts_with("etcdserver: ") {
            return None;
        }

        let (member, kind) = match error.strip_prefix("memberID:").and_then(|e| e.split_once(' ')) {
            Some((id, kind)) => (id.parse().ok().map(MemberId), kind),
            None => (None, error),
        };
        Some(Self { kind: kind.trim().trim_start_matches("alarm:").parse().ok()?, member })
    }
}

impl MemberAnswer {
    /// The answer of a member that has reported nothing but its identity.
    pub fn new(node: MemberName, cluster: ClusterId, id: MemberId, version: EtcdVersion) -> Self {
        Self {
            node,
            cluster,
            id,
            leader: None,
            term: None,
            version,
            db_bytes: 0,
            serves_reads: false,
            took_us: 0,
            members: Vec::new(),
            errors: Vec::new(),
            alarms: BTreeSet::new(),
            revision: None,
            raft_index: None,
            applied_index: None,
            downgrade: None,
            peers: None,
            missing_revisions: None,
            read_us: None,
            stall: None,
            access: Access::Open,
            lacks_gateway: false,
            has_other_ca: false,
            tls_error: None,
        }
    }

    /// Adds an error that etcd has reported, and the alarm that it names.
    pub fn add_error(&mut self, error: String) {
        self.alarms.extend(Alarm::parse(&error));
        self.errors.push(error);
    }

    /// Whether the member is part of a quorum, which makes its member list authoritative.
    pub fn has_quorum(&self) -> bool {
        self.serves_reads && self.leader.is_some() && !self.members.is_empty()
    }

    /// Whether the member lists itself as a learner, which has no vote and refuses reads.
    pub fn is_learner(&self) -> bool {
        self.members.iter().any(|member| member.id == self.id && member.learner)
    }

    /// Whether this is the unused single-member cluster that Debian's package starts.
    pub fn is_fresh(&self) -> bool {
        self.members.len() == 1 && self.revision == Some(1)
    }

    /// Whether authentication denies quorate's certificate access to the test key.
    pub fn is_denied(&self) -> bool {
        self.access == Access::Denied
    }

    /// Whether the alarm NOSPACE is active, which blocks writes.
    pub fn is_full(&self) -> bool {
        self.alarms.iter().any(|alarm| alarm.kind == AlarmKind::NoSpace)
    }

    /// Whether the alarm CORRUPT is active, which blocks writes.
    pub fn is_corrupt(&self) -> bool {
        self.alarms.iter().any(|alarm| alarm.kind == AlarmKind::Corrupt)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_alarm_among_the_errors_becomes_one() {
        for (error, expected) in [
            ("memberID:26 alarm:NOSPACE ", json!({"alarm": "NOSPACE", "member": "1a"})),
            ("memberID:26  alarm:CORRUPT", json!({"alarm": "CORRUPT", "member": "1a"})),
            ("memberID:26 alarm:NEWER", json!({"alarm": "NEWER", "member": "1a"})),
            ("NOSPACE", json!({"alarm": "NOSPACE", "member": null})),
            ("etcdserver: no leader", json!(null)),
        ] {
            let alarm = Alarm::parse(error);
            assert_eq!(json!(alarm), expected, "{error}");
            assert_eq!(serde_json::from_value::<Option<Alarm>>(expected).unwrap(), alarm);
        }
    }
}
