//! What a wrong setting would cause, for a student whose checklist stops it before etcd can fail.

use super::feedback::WrongSetting;

/// One sentence, which fits on a row of the checklist at 80 columns. `None` for a setting that the
/// lab does not have.
pub fn of(setting: &WrongSetting<'_>) -> Option<&'static str> {
    if setting.misspelled.is_some() {
        return Some("etcd would ignore this line, and use its default.");
    }

    Some(match (setting.key, setting.actual) {
        ("ETCD_NAME", _) => "etcd would not find itself in the member list, and exit.",
        ("ETCD_DATA_DIR", _) => {
            "etcd would keep its data elsewhere, or exit if it cannot write there."
        }
        ("ETCD_LISTEN_PEER_URLS", _) => {
            "etcd could exit, or listen where no other member reaches it."
        }
        ("ETCD_LISTEN_CLIENT_URLS", _) => "etcd could exit, or listen where no client reaches it.",
        ("ETCD_INITIAL_ADVERTISE_PEER_URLS", _) => {
            "etcd would exit, because its entry in the member list has another URL."
        }
        ("ETCD_ADVERTISE_CLIENT_URLS", _) => {
            "etcd could exit, or send clients to the wrong address."
        }
        ("ETCD_INITIAL_CLUSTER", _) => {
            "etcd could exit, or belong to another cluster than its peers."
        }
        ("ETCD_INITIAL_CLUSTER_TOKEN", _) => {
            "Members with different tokens ignore each other's messages."
        }

        ("ETCD_INITIAL_CLUSTER_STATE", Some("existing")) => {
            "etcd would look for a running cluster to join, and exit without one."
        }
        ("ETCD_INITIAL_CLUSTER_STATE", None | Some("new")) => {
            "etcd would assume a new cluster, even if it has to join a running one."
        }
        ("ETCD_INITIAL_CLUSTER_STATE", _) => {
            "etcd would exit, because it knows only new and existing."
        }

        ("ETCD_CERT_FILE" | "ETCD_KEY_FILE" | "ETCD_PEER_CERT_FILE" | "ETCD_PEER_KEY_FILE", _) => {
            "etcd exits if it cannot load a certificate and the key that matches."
        }
        ("ETCD_TRUSTED_CA_FILE", _) => {
            "etcd could exit, or reject the certificates of your clients."
        }
        ("ETCD_PEER_TRUSTED_CA_FILE", _) => {
            "etcd could exit, or reject the other members' certificates."
        }
        // etcd demands a certificate as soon as it has a trusted CA.
        ("ETCD_CLIENT_CERT_AUTH" | "ETCD_PEER_CLIENT_CERT_AUTH", None | Some("false")) => {
            "Only the line with the trusted CA would still keep strangers out."
        }
        ("ETCD_CLIENT_CERT_AUTH" | "ETCD_PEER_CLIENT_CERT_AUTH", _) => {
            "etcd exits if it cannot read this value as true or false."
        }

        ("ETCD_FORCE_NEW_CLUSTER", _) => {
            "At a restart, this member would drop all others from its list."
        }
        ("ETCD_CONFIG_FILE", _) => "etcd would read that file, and ignore all of these settings.",
        ("ETCD_DISCOVERY" | "ETCD_DISCOVERY_SRV", _) => {
            "etcd would exit, because it takes either discovery or a member list."
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cluster::file::tests::lab, logic::steps::configure::env_file};

    #[test]
    fn every_setting_of_the_lab_has_a_consequence_of_one_row() {
        let cluster = lab();
        for (key, expected) in env_file::settings(&cluster, &cluster.members[0]) {
            for actual in [None, Some("existing"), Some("x")] {
                let setting =
                    WrongSetting { key, actual, expected: Some(&expected), misspelled: None };
                assert!(of(&setting).is_some_and(|sentence| sentence.len() <= 70), "{key}");
            }
        }
    }
}
