//! Shell functions that check the quorum right before a restart or a membership change.

use crate::{
    cluster::{Cluster, EtcdVersion},
    logic::{
        script::{
            Script,
            layout::{self, client_pair},
        },
        steps::{NodeInputs, install::tarball},
        survey::{CONNECT, Facts},
    },
};

/// Defines these shell functions:
///
/// - `ctl URL ARGS…` runs etcdctl against a member.
/// - `voters` prints the ID, external client URL, peer URLs and name of each voter in `$members`,
///   the output of `member list`.
/// - `answers URL` succeeds if the member serves a linearizable read, which needs a quorum.
#[must_use]
pub(crate) fn functions(cluster: &Cluster, facts: &Facts, inputs: &NodeInputs) -> String {
    let etcdctl =
        match inputs.assignment.as_ref().filter(|assignment| assignment.kind.stages_files()) {
            // The link to the current release changes during a switch.
            Some(_) => layout::program_path(inputs.release(cluster, facts), "etcdctl"),
            None => tarball::program(cluster, facts, inputs, "etcdctl"),
        };
    // etcdctl 3.3 defaults to API v2, while 3.6 warns if `ETCDCTL_API` is set.
    let version = inputs.release(cluster, facts).or(facts.installed).or(facts.offered);
    let is_v3 = version.is_some_and(|version| version >= EtcdVersion::new(3, 4, 0));
    let [cert, key] = client_pair(&inputs.etcd);
    Script::builder()
        .var("etcdctl", etcdctl)
        .var("api", if is_v3 { "--unset=ETCDCTL_API" } else { "ETCDCTL_API=3" })
        .var("client_cert", cert)
        .var("client_key", key)
        .include(CONNECT)
        .include(include_str!("quorum_check.sh"))
        .into()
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
