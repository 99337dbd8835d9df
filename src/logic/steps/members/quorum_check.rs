//! Shell functions that check the quorum right before a restart or a membership change.

use crate::{
    cluster::{Cluster, releases::Feature},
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
/// - `url_of ID` prints the client URL at which this node reaches a voter.
/// - `answers URL` succeeds if the member serves a linearizable read, which needs a quorum.
pub(crate) fn functions(cluster: &Cluster, facts: &Facts, inputs: &NodeInputs) -> String {
    let etcdctl =
        match inputs.assignment.as_ref().filter(|assignment| assignment.kind.stages_files()) {
            // Use the versioned path, because this change may repoint the link `/opt/etcd/current`.
            Some(_) => layout::program_path(inputs.release(cluster, facts), "etcdctl"),
            None => tarball::program(cluster, facts, inputs, "etcdctl"),
        };
    let version = inputs.release(cluster, facts).or(facts.installed).or(facts.offered);
    let is_v3 = version.is_some_and(|version| version.has(Feature::EtcdctlDefaultsToV3));
    let usual = || client_pair(&inputs.etcd, facts.has_root_user()).map(str::to_owned);
    let [cert, key] = peer_pair_before_takeover(facts).unwrap_or_else(usual);
    Script::builder()
        .var("etcdctl", etcdctl)
        .var("api", if is_v3 { "--unset=ETCDCTL_API" } else { "ETCDCTL_API=3" })
        .var("client_cert", cert)
        .var("client_key", key)
        .include(CONNECT)
        .include(include_str!("quorum_check.sh"))
        .into()
}

/// Until a takeover replaces it, the file at quorate's path can be someone else's server certificate,
/// which etcd refuses from a client. A peer certificate always suits one.
fn peer_pair_before_takeover(facts: &Facts) -> Option<[String; 2]> {
    let process = facts.process.as_ref()?;
    let cert = process.setting("ETCD_PEER_CERT_FILE").filter(|cert| *cert != layout::CERT)?;
    let key = process.setting("ETCD_PEER_KEY_FILE")?;
    (process.setting("ETCD_CERT_FILE") == Some(layout::CERT))
        .then(|| [cert, key].map(str::to_owned))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        cluster::{EtcdVersion, file::tests::lab},
        logic::script::node_shell,
    };

    #[test]
    fn a_voter_is_asked_at_its_peer_address_if_it_is_there() {
        // Member a has a client address. b moves to an address that c still has.
        let script = format!(
            "{}connect() {{ [ \"$1\" != 10.0.0.4 ]; }}\n\
             ctl() {{ case $1 in *.1:2379) echo \"$1, a, 3.6\" ;; *) echo \"$1, c, 3.6\" ;; esac; }}\n\
             members='a, started, a, https://10.0.0.1:2380, https://192.0.2.1:2379, false\n\
             b, started, b, https://10.0.0.3:2380, https://10.0.0.2:2379, false\n\
             c, started, c, https://10.0.0.4:2380, https://10.0.0.3:2379, false'\n\
             for id in a b c d; do url_of $id; done",
            include_str!("quorum_check.sh")
        );
        let output = node_shell().args(["-uc", &script]).output().unwrap();
        let expected = "https://10.0.0.1:2379\nhttps://10.0.0.2:2379\nhttps://10.0.0.3:2379\n";
        assert_eq!(String::from_utf8_lossy(&output.stdout), expected, "{output:?}");
    }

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
