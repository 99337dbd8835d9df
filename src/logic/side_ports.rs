//! The settings of the ports beside the client port: metrics without a certificate, and a peer port
//! that is closed to applications.
//!
//! Both are ordinary lines in `[etcd.settings]`, which only new cluster files get.

use std::net::SocketAddr;

use crate::{
    cluster::{CLIENT_PORT, Cluster, Etcd, PEER_PORT, releases::Feature, url::Url},
    logic::survey::Facts,
};

pub const METRICS_FLAG: &str = "listen-metrics-urls";
/// The port that kubeadm, RKE2 and Talos use too.
pub const METRICS_PORT: u16 = 2381;

pub const PEER_NAME_FLAG: &str = "peer-cert-allowed-hostname";
/// The host name that the peer port requires in a certificate. The members' certificates have it,
/// and those from `quorate connect` have no host names. Unlike a list of members, it needs no
/// restart before a member joins.
pub const PEER_NAME: &str = "localhost";
/// The other way to restrict the peer port, which excludes [`PEER_NAME_FLAG`].
pub const PEER_CN_FLAG: &str = "peer-cert-allowed-cn";

/// Adds the settings of a new cluster file.
pub fn add_defaults(etcd: &mut Etcd, cluster: &Cluster, closes_peer_port: bool) {
    etcd.settings.insert(METRICS_FLAG.to_owned(), metrics_urls(cluster));
    if closes_peer_port {
        etcd.settings.insert(PEER_NAME_FLAG.to_owned(), PEER_NAME.to_owned());
    }
}

/// Whether the node's etcd package is known to have [`PEER_NAME_FLAG`]. Without apt's package
/// lists, only the Debian release tells: Debian 12 has etcd 3.4.
pub fn package_can_close_peer_port(facts: &Facts) -> bool {
    match facts.installed.or(facts.offered) {
        Some(version) => version.has(Feature::PeerAllowedHostname),
        None => facts.os == "debian" && facts.os_version.parse().is_ok_and(|n: u32| n >= 12),
    }
}

/// The addresses for metrics that the node's etcd does not listen on yet. Other checks cover the
/// client port and the peer port.
pub fn new_metrics_listeners(etcd: &Etcd, facts: &Facts) -> Vec<SocketAddr> {
    let variable = crate::cluster::etcd::variable(METRICS_FLAG);
    let in_use = facts.process.as_ref().and_then(|process| process.setting(&variable));
    let urls = etcd.settings.get(METRICS_FLAG).into_iter().flat_map(|urls| urls.split(','));
    let new = urls.filter(|url| !in_use.unwrap_or_default().split(',').any(|used| used == *url));
    new.filter_map(Url::parse)
        .filter(|url| ![CLIENT_PORT, PEER_PORT].contains(&url.port))
        .filter_map(|url| Some(SocketAddr::new(url.ip()?, url.port)))
        .collect()
}

/// The port on which other machines can read the metrics without a certificate.
pub fn metrics_port(etcd: &Etcd) -> Option<u16> {
    let mut urls = etcd.settings.get(METRICS_FLAG)?.split(',').filter_map(Url::parse);
    urls.find(|url| !url.has_tls && !url.is_loopback()).map(|url| url.port)
}

/// The value to suggest for [`METRICS_FLAG`]. All members share it, so it names no member's
/// address.
pub fn metrics_urls(cluster: &Cluster) -> String {
    let has_ipv6 = cluster.members.iter().any(|member| member.address.ip().is_ipv6());
    format!("http://{}:{METRICS_PORT}", if has_ipv6 { "[::]" } else { "0.0.0.0" })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::file::tests::lab;

    fn with_metrics(urls: &str) -> Etcd {
        Etcd { settings: [(METRICS_FLAG.to_owned(), urls.to_owned())].into(), ..Etcd::default() }
    }

    #[test]
    fn only_plain_http_beyond_loopback_is_a_metrics_port() {
        for (urls, port) in [
            ("http://0.0.0.0:2381", Some(2381)),
            ("http://127.0.0.1:2381,http://[::]:9379", Some(9379)),
            ("https://0.0.0.0:2381", None),
            ("http://localhost:2381,http://[::1]:2381", None),
            ("unix://metrics:0", None),
            ("", None),
        ] {
            assert_eq!(metrics_port(&with_metrics(urls)), port, "{urls}");
        }
        assert_eq!(metrics_port(&Etcd::default()), None);
    }

    #[test]
    fn the_peer_port_is_closed_only_with_a_package_that_is_known_to_have_the_flag() {
        use crate::cluster::Release::{Bookworm, Bullseye, Trixie};
        for (release, expected) in [(Bullseye, false), (Bookworm, true), (Trixie, true)] {
            let facts = Facts::assumed(release);
            assert_eq!(package_can_close_peer_port(&facts), expected);
            assert_eq!(package_can_close_peer_port(&Facts { offered: None, ..facts }), expected);
        }
        assert!(!package_can_close_peer_port(&Facts::default()));
    }

    #[test]
    fn the_sample_has_the_settings_of_a_new_cluster() {
        let sample = include_str!("../../assets/cluster.toml");
        let (read, etcd) = crate::cluster::file::read_all(sample, "/lab".as_ref(), None).unwrap();
        let mut with_defaults = etcd.clone();
        add_defaults(&mut with_defaults, &read.cluster, true);
        assert_eq!(with_defaults, etcd);
        assert_eq!(etcd.version, Some(crate::cluster::releases::RECOMMENDED));
    }

    #[test]
    fn the_suggested_url_follows_the_members_address_family() {
        let mut cluster = lab();
        assert_eq!(metrics_urls(&cluster), "http://0.0.0.0:2381");
        cluster.members[0].address = "2001:db8::1".parse().unwrap();
        assert_eq!(metrics_urls(&cluster), "http://[::]:2381");
    }
}
