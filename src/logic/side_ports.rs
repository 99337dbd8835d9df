//! The port that serves metrics without a certificate.

use std::net::SocketAddr;

use crate::{
    cluster::{CLIENT_PORT, Etcd, PEER_PORT, etcd::ADDRESS_PLACEHOLDER, url::Url},
    logic::survey::Facts,
};

pub const METRICS_FLAG: &str = "listen-metrics-urls";
/// The port that kubeadm, RKE2 and Talos use too.
pub const METRICS_PORT: u16 = 2381;
/// The value that opens the port on each member's address, and on no other network.
pub const METRICS_URL: &str = "http://{address}:2381";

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
    plain_url(etcd).map(|url| url.port)
}

/// Whether the metrics port listens only on each member's `address`.
pub fn has_metrics_on_address(etcd: &Etcd) -> bool {
    plain_url(etcd).is_some_and(|url| url.host == ADDRESS_PLACEHOLDER)
}

fn plain_url(etcd: &Etcd) -> Option<Url<'_>> {
    let mut urls = etcd.settings.get(METRICS_FLAG)?.split(',').filter_map(Url::parse);
    urls.find(|url| !url.has_tls && !url.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_metrics(urls: &str) -> Etcd {
        Etcd { settings: [(METRICS_FLAG.to_owned(), urls.to_owned())].into(), ..Etcd::default() }
    }

    #[test]
    fn only_plain_http_beyond_loopback_is_a_metrics_port() {
        for (urls, port) in [
            (METRICS_URL, Some(METRICS_PORT)),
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
    fn the_sample_opens_the_metrics_port_and_leaves_the_rest_to_the_defaults() {
        let sample = include_str!("../../assets/cluster.toml");
        let cluster = crate::cluster::Cluster::parse(sample, "/lab".as_ref(), None).unwrap();
        let version = Some(crate::cluster::releases::RECOMMENDED);
        let settings = with_metrics(METRICS_URL).settings;
        assert_eq!(*cluster.etcd, Etcd { version, settings, ..Etcd::safe() });
        assert_eq!(cluster.backup, crate::cluster::backup::Backups::daily());
    }
}
