//! Shell functions that check the quorum right before a restart or a membership change.

use crate::{
    cluster::{Cluster, EtcdVersion},
    script::{
        fill,
        layout::{self, CA, CERT, KEY, client_pair},
    },
    steps::{NodeInputs, install::tarball},
    survey::Facts,
};

/// Whether anything listens at the URL `$1`. etcdctl would wait 5 s for a machine that is off.
const URL_IS_LISTENING: &str = r#"timeout 2 bash -c 'at=${0#*://}; at=${at//[][]/}; exec 3<>"/dev/tcp/${at%:*}/${at##*:}"' "$1""#;

/// Defines these shell functions:
///
/// - `ctl URL ARGS…` runs etcdctl against a member.
/// - `voters` prints the ID, external client URL, peer URLs and name of each voter in `$members`,
///   the output of `member list`.
/// - `answers URL` succeeds if the member serves a linearizable read, which needs a quorum.
#[must_use]
pub(crate) fn functions(cluster: &Cluster, facts: &Facts, inputs: &NodeInputs) -> String {
    let etcdctl = match inputs.assignment.as_ref().filter(|assignment| assignment.kind.switches()) {
        // The link to the current release changes during a switch.
        Some(_) => layout::program_path(inputs.release(cluster, facts), "etcdctl"),
        None => tarball::program(cluster, facts, inputs, "etcdctl"),
    };
    // etcdctl 3.3 defaults to API v2, while 3.6 warns if `ETCDCTL_API` is set.
    let version = inputs.release(cluster, facts).or(facts.installed).or(facts.offered);
    let is_v3 = version.is_some_and(|version| version >= EtcdVersion::new(3, 4, 0));
    let api = if is_v3 { "env -u ETCDCTL_API" } else { "ETCDCTL_API=3" };
    let command = |[cert, key]: [&str; 2]| {
        format!(
            "  {api} timeout 10 {etcdctl} --cacert {CA} --cert {cert} --key {key} --endpoints \"$@\""
        )
    };
    // While a separate client CA is rolled out, some members still trust only the members' CA.
    let (client, member) = (client_pair(&inputs.etcd), [CERT, KEY]);
    let fallback =
        if client == member { String::new() } else { format!(" ||\n{}", command(member)) };
    fill(
        include_str!("quorum_check.sh"),
        &[("ETCDCTL", &command(client)), ("FALLBACK", &fallback), ("LISTENS", &URL_IS_LISTENING)],
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::file::tests::lab;

    #[test]
    fn the_api_version_is_set_only_before_3_4() {
        for (minor, is_set) in [(3, true), (4, false), (6, false)] {
            let facts =
                Facts { installed: Some(EtcdVersion::new(3, minor, 0)), ..Facts::default() };
            let script = functions(&lab(), &facts, &NodeInputs::default());
            assert_eq!(script.contains("ETCDCTL_API=3"), is_set, "{script}");
            // An exported script is written before the installation.
            let bare = Facts { offered: facts.installed, ..Facts::default() };
            assert_eq!(functions(&lab(), &bare, &NodeInputs::default()), script);
        }
    }
}
