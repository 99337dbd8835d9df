//! Notices a peer port that accepts the certificates of applications.

use crate::{
    cluster::{
        Etcd,
        defaults::{LOCALHOST, PEER_CN_FLAG, PEER_NAME_FLAG},
        etcd::variable,
        releases::Feature,
    },
    logic::{
        findings::{Diagnosis, Key, found, values},
        survey::Facts,
    },
};

/// Reports that the members set up by quorate accept any certificate of their CA on the peer port.
/// `have_name` returns whether all their certificates have [`LOCALHOST`].
pub fn open<'a>(
    etcd: &Etcd,
    nodes: impl Iterator<Item = &'a Facts>,
    have_name: impl FnOnce() -> bool,
) -> Option<Diagnosis> {
    let members = nodes.filter(|facts| facts.was_set_up() && !facts.is_foreign());
    let members = members.filter_map(|facts| Some((facts.process.as_ref()?, facts.installed?)));
    let members: Vec<_> = members.collect();
    let oldest = members.iter().map(|(_, version)| *version).min()?;

    // Suggest nothing if either flag is set, because etcd refuses to start with both.
    let is_set = |flag: &&str| {
        etcd.settings.contains_key(*flag)
            || members.iter().any(|(process, _)| process.setting(&variable(flag)).is_some())
    };
    if etcd.client_ca.is_some() || [PEER_NAME_FLAG, PEER_CN_FLAG].iter().any(is_set) {
        return None;
    }

    let key = if oldest.lacks(Feature::PeerAllowedHostname) {
        Key::PEER_PORT_OPEN_OLD_ETCD
    } else if have_name() {
        Key::PEER_PORT_OPEN
    } else {
        Key::PEER_PORT_OPEN_NO_NAME
    };
    let line = format!("{PEER_NAME_FLAG} = \"{LOCALHOST}\"");
    let values = values!(line = line, version = oldest);
    Some(found(key, None, values))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        cluster::EtcdVersion,
        logic::{findings::Tag, script::layout::PROFILE, survey::process::Process},
    };

    fn member(minor: u16, flags: &[&str]) -> Facts {
        let settings = flags.iter().map(|flag| (variable(flag), "x".to_owned())).collect();
        let unit = Some(crate::logic::survey::process::UNIT.to_owned());
        let executable = "/usr/bin/etcd".to_owned();
        Facts {
            process: Some(Process { executable, unit, settings, ..Process::default() }),
            installed: Some(EtcdVersion::new(3, minor, 0)),
            managed_files: [PROFILE.to_owned()].into(),
            ..Facts::default()
        }
    }

    #[test]
    fn the_advice_is_a_line_that_the_cluster_can_start_with() {
        let advice = |etcd: &Etcd, facts: Facts, have_name: bool| {
            let finding = open(etcd, [facts].iter(), || have_name)?;
            assert!(finding.has_tag(Tag::Informational));
            let remedy = finding.finding().remedy;
            assert!(remedy.ends_with(": peer-cert-allowed-hostname = \"localhost\""), "{remedy}");
            Some(remedy)
        };
        let standard = Etcd::default();
        assert!(advice(&standard, member(4, &[]), true).unwrap().starts_with("Add "));
        assert!(advice(&standard, member(3, &[]), true).unwrap().starts_with("Upgrade "));
        assert!(
            advice(&standard, member(6, &[]), false).unwrap().starts_with("To tell members from")
        );
        for flag in [PEER_NAME_FLAG, PEER_CN_FLAG] {
            assert_eq!(advice(&standard, member(6, &[flag]), true), None);
        }
        let with_client_ca = Etcd { client_ca: Some("ca".into()), ..Etcd::default() };
        assert_eq!(advice(&with_client_ca, member(6, &[]), true), None);
        assert_eq!(advice(&standard, Facts::default(), true), None);
    }
}
