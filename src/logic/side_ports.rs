//! The settings of the ports beside the client port: metrics without a certificate, and a peer port
//! that is closed to applications.
//!
//! Both are ordinary lines in `[etcd.settings]`, which only new cluster files get.

use crate::{
    cluster::{Cluster, Etcd},
    logic::survey::endpoint::Url,
};

pub const METRICS_FLAG: &str = "listen-metrics-urls";
/// The port that kubeadm, RKE2 and Talos use too.
pub const METRICS_PORT: u16 = 2381;

/// The port on which other machines can read the metrics without a certificate.
#[must_use]
pub fn metrics_port(etcd: &Etcd) -> Option<u16> {
    let mut urls = etcd.settings.get(METRICS_FLAG)?.split(',').filter_map(Url::parse);
    urls.find(|url| !url.has_tls && !url.is_loopback()).map(|url| url.port)
}

/// The value to suggest for [`METRICS_FLAG`]. All members share it, so it names no member's address.
#[must_use]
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
    fn the_suggested_url_follows_the_members_address_family() {
        let mut cluster = lab();
        assert_eq!(metrics_urls(&cluster), "http://0.0.0.0:2381");
        cluster.members[0].address = "2001:db8::1".parse().unwrap();
        assert_eq!(metrics_urls(&cluster), "http://[::]:2381");
    }
}
