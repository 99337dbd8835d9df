//! Whether a member has the same data as a majority, which a good backup needs.
//!
//! The backup timer runs without this computer, so the comparison is a shell function on the node,
//! and every kind of backup uses that one.

use serde::{Deserialize, Serialize};

use super::shell;
use crate::{
    cluster::Cluster,
    logic::{
        script::{Script, ScriptBuilder, layout::CA},
        survey::Facts,
    },
};

/// Defines the shell function `compare_data`, which needs `own_ctl` and `other_ctl`.
pub(super) const COMPARE: &str = include_str!("compare.sh");

/// Precedes the reason in the output of a script that has found different data.
pub(crate) const FAILURE: &str = "no backup of different data: ";

/// What the members' hashes say about one member's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Agreement {
    /// A majority has the same data.
    Agrees,
    /// A majority has other data.
    Outvoted,
    /// The members have different data, and none has a majority.
    Disputed,
    /// Too few members have given a hash.
    Unknown,
}

impl Agreement {
    /// Parses the output of `compare_data`.
    pub fn parse(word: &str) -> Self {
        match word.trim() {
            "agrees" | "others-differ" => Self::Agrees,
            "outvoted" => Self::Outvoted,
            "disputed" => Self::Disputed,
            _ => Self::Unknown,
        }
    }

    /// Whether another member is known to have different data, which may be the right data.
    pub fn is_contradicted(self) -> bool {
        matches!(self, Self::Outvoted | Self::Disputed)
    }
}

/// Prints the [`Agreement`] of the node's running etcd.
pub fn script(cluster: &Cluster, facts: &Facts) -> Script {
    let script = Script::builder().include(shell::for_process(cluster, facts, ""));
    let script = script.include(for_process(facts)).line("compare_data");
    script.build().with_timeout(shell::timeout(facts.db_bytes))
}

/// Defines `compare_data` in a script with [`shell::for_process`].
pub(crate) fn for_process(facts: &Facts) -> ScriptBuilder {
    let ca = match facts.process.as_ref().filter(|_| facts.is_foreign()) {
        Some(process) => ["ETCD_TRUSTED_CA_FILE", "ETCD_PEER_TRUSTED_CA_FILE"]
            .into_iter()
            .find_map(|setting| Some(process.path(process.setting(setting)?))),
        None => Some(CA.to_owned()),
    };
    Script::builder()
        .var("members_ca", ca.unwrap_or_default())
        .include(include_str!("process_other_ctl.sh"))
        .include(COMPARE)
}

/// Ends the script if any member has different data. Sets `$note` for `keep_backup`.
pub(crate) fn before_change() -> ScriptBuilder {
    Script::builder().var("data_differs", FAILURE).include(include_str!("before_change.sh"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::node_shell;

    /// Stands in for etcdctl. Member N answers with the Nth of `$members`: `REVISION,COMPACTED,HASH`,
    /// or `down`. The first member is the node's own, and all advertise localhost.
    const ETCDCTL: &str = r#"
        db=/nonexistent
        sleep() { :; }
        own_ctl() { other_ctl https://n1:2379 "$@"; }
        other_ctl() (
          n=${1#https://n}; n=${n%:*}
          [ "$1" != https://localhost:2379 ] || n=1
          state=$(echo "$members" | cut -d ' ' -f "$n")
          [ "$state" != down ] || exit 1
          if [ "$2" = member ]; then
            seq "$(echo "$members" | wc -w)" | sed 's|.*|&, started, n&, https://n&:2380, https://localhost:2379, false|'
            echo 'f, started, learner, https://n9:2380, https://n9:2379, true'
          else
            echo "$n,$state" | awk -F , '{ print "{\"member_id\":" $1 ",\"revision\":" $2 ",\"hash\":" $4 ",\"compact_revision\":" $3 "}" }'
          fi
        )
    "#;

    #[test]
    fn only_a_majority_of_the_voters_confirms_or_outvotes_a_member() {
        for (members, expected) in [
            ("9,-1,7", "agrees"),
            ("9,-1,7 9,-1,7 9,-1,7", "agrees"),
            ("9,-1,7 down 9,-1,7", "agrees"),
            ("9,-1,7 9,-1,8 9,-1,7", "others-differ"),
            ("9,-1,8 9,-1,7 9,-1,7", "outvoted"),
            // It has lost writes, or has some that the others lack.
            ("8,-1,8 9,-1,7 9,-1,7", "outvoted"),
            ("9,-1,8 8,-1,7 8,-1,7", "outvoted"),
            ("9,-1,8 9,-1,7 down", "disputed"),
            ("9,-1,8 9,-1,7", "disputed"),
            ("9,-1,7 down down", "unknown"),
            ("9,-1,7 9,-1,7 down down down", "unknown"),
            ("down 9,-1,7 9,-1,7", "unknown"),
        ] {
            let script = Script::builder().var("members", members).include(ETCDCTL);
            let script = String::from(script.include(COMPARE).line("compare_data"));
            let output = node_shell().args(["-uc", &script]).output().unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stdout).trim(), expected, "{members}");
            assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{members}");
        }
    }

    #[test]
    fn only_a_hash_that_is_denied_is_not_requested_again() {
        for (error, requests) in [("permission denied", 1), ("revision has been compacted", 40)] {
            let script = Script::builder().var("members", "9,-1,7 9,-1,7").var("error", error);
            let failing = r#"own_ctl() {
                [ "$2" != hashkv ] || { echo request >&3; echo "Error: $error" >&2; return 1; }
                other_ctl https://n1:2379 "$@"
              }"#;
            let script = script.include(ETCDCTL).line(failing).include(COMPARE);
            let script = String::from(script.line("compare_data 3>&1"));
            let output = node_shell().args(["-uc", &script]).output().unwrap();
            let expected = "request\n".repeat(requests) + "unknown\n";
            assert_eq!(String::from_utf8_lossy(&output.stdout), expected, "{error}");
        }
    }
}
