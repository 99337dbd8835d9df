//! Compares three things for each member: its entry in the member list, its settings, and the
//! addresses of its machine. Whichever differs from the other two is the one to correct.
//!
//! The settings decide where a member listens, but its peers dial the URL in the member list.

use std::net::IpAddr;

use itertools::Itertools;

use super::{Node, UnmanagedNodes};
use crate::{
    cluster::url::Url,
    logic::survey::{observation::KnownMember, service::Service},
};

pub(super) const LISTEN_URLS: &str = "ETCD_LISTEN_PEER_URLS";
pub(super) const ADVERTISED_URLS: &str = "ETCD_INITIAL_ADVERTISE_PEER_URLS";
pub(super) const CLIENT_URLS: &str = "ETCD_ADVERTISE_CLIENT_URLS";
/// The default of both settings for peers.
const DEFAULT_URL: &str = "http://localhost:2380";

#[derive(Clone, Copy)]
pub(super) struct Disagreement<'a> {
    pub(super) node: Node<'a>,
    pub(super) entry: &'a KnownMember,
    pub(super) outlier: Outlier,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outlier {
    /// The settings name this address, which the machine does not have.
    Address(IpAddr),
    /// etcd listens neither at its listed URL, nor at the one that it advertises.
    Listener,
    /// etcd listens at the URL that it advertises, but the member list has another.
    List,
    /// The member tells its clients to use this address, which is another member's.
    ClientAddress(IpAddr),
}

impl<'a> UnmanagedNodes<'a> {
    pub(super) fn disagreements(&self) -> Vec<Disagreement<'a>> {
        let compare = |node: Node<'a>| {
            let entry = self.entry_of(node)?;
            let outlier = self.outlier(node, entry).or_else(|| self.copied_client_url(node))?;
            Some(Disagreement { node, entry, outlier })
        };
        self.nodes().filter_map(compare).collect()
    }

    /// The list of a quorum, or else the one in the node's own database.
    pub(super) fn member_list(&self, node: Node<'a>) -> Option<&'a [KnownMember]> {
        match self.serving() {
            Some((_, etcd)) => Some(&etcd.members),
            None => node.service.stored_members.as_deref(),
        }
    }

    fn entry_of(&self, node: Node<'a>) -> Option<&'a KnownMember> {
        let members = self.member_list(node)?;
        if node.has_lost_data() {
            return self.entry_to_start_as(node, members);
        }

        let (id, cluster) = node.service.owner()?;
        let is_separate = self.serving().is_some_and(|(_, etcd)| etcd.cluster != cluster);
        // A package's first start lists localhost, which is harmless until a second member joins.
        let has_no_peer = members.len() == 1 && !self.nodes().any(Node::has_lost_data);
        let entry = members.iter().find(|entry| entry.id == id && !is_separate)?;
        let is_local = urls(&entry.peer_urls).all(Url::is_loopback);
        // The lone members that a package starts have the same IDs, but share no data.
        let is_twin = |other: Node<'_>| {
            other.name != node.name && other.service.owner() == Some((id, cluster))
        };
        let is_exempt = (is_local && has_no_peer) || self.nodes().any(is_twin);
        (!is_exempt).then_some(entry)
    }

    /// The member that has been added, but has never started, if it is meant for this node.
    fn entry_to_start_as(
        &self,
        node: Node<'a>,
        members: &'a [KnownMember],
    ) -> Option<&'a KnownMember> {
        if let Some(entry) = members.iter().find(|entry| node.is(entry)) {
            return entry.name.is_empty().then_some(entry);
        }

        let is_listed = |url: &str| members.iter().any(|entry| entry.has_peer_url(url));
        let knows_cluster = node.service.initial_members().any(|(_, url)| is_listed(url));
        let has_run = members.iter().any(|entry| entry.name == node.service.name());
        let is_unclaimed = |entry: &&KnownMember| {
            entry.name.is_empty() && !self.nodes().any(|other| other.is(entry))
        };
        members.iter().find(is_unclaimed).filter(|_| knows_cluster && !has_run)
    }

    fn outlier(&self, node: Node<'_>, entry: &KnownMember) -> Option<Outlier> {
        let listed: Vec<_> = urls(&entry.peer_urls).collect();
        let listeners: Vec<_> = urls(setting(node.service, LISTEN_URLS)).collect();
        let advertised: Vec<_> = urls(setting(node.service, ADVERTISED_URLS)).collect();
        // quorate does not compare Unix sockets.
        if listed.is_empty() || listeners.is_empty() || advertised.is_empty() {
            return None;
        }

        let is_reached = node.facts.process.as_ref().and(self.is_reached(entry));
        let is_cut_off = is_reached == Some(false);
        let works = node.serving().is_some() && is_reached == Some(true);
        if !works && let Some(address) = node.missing_address(&listeners) {
            return Some(Outlier::Address(address));
        }

        let is_advertised = listed.iter().any(|url| advertised.contains(url));
        let accepts = |url: &Url<'_>| {
            node.has_host_of(*url) && listeners.iter().any(|listener| covers(*listener, *url))
        };
        let can_advertise = advertised.iter().any(|url| accepts(url) && !url.is_loopback());
        // A new member finds its entry by the URL that it advertises. No peer can use loopback.
        let needs_own_url = node.has_lost_data() || listed.iter().all(|url| url.is_loopback());
        if needs_own_url && !is_advertised && can_advertise {
            return Some(Outlier::List);
        }

        if listed.iter().any(accepts) {
            // Only the peers can tell whether a host name still leads to this machine.
            let has_dead_name = is_cut_off && listed.iter().all(|url| url.ip().is_none());
            return (has_dead_name && !is_advertised && can_advertise).then_some(Outlier::List);
        }
        if !is_advertised && can_advertise {
            return Some(Outlier::List);
        }

        // NAT or a proxy may forward the listed URL, unless etcd itself has that port.
        let takes_port = |url: &Url<'_>| {
            [true, false].into_iter().any(|has_tls| accepts(&Url { has_tls, ..*url }))
        };
        if !is_cut_off && !listed.iter().any(takes_port) {
            return None;
        }
        Some(node.missing_address(&advertised).map_or(Outlier::Listener, Outlier::Address))
    }

    /// Settings that were copied from another member. A floating address is nobody's peer address.
    fn copied_client_url(&self, node: Node<'_>) -> Option<Outlier> {
        // The repair takes a restart, which can wait until the cluster can lose a member.
        if self.nodes().any(|other| other.serving().is_none()) || !self.unseen().is_empty() {
            return None;
        }
        let advertised: Vec<_> = urls(node.service.etcd.urls(CLIENT_URLS)).collect();
        let address = node.missing_address(&advertised)?;
        let has_it = |other: Node<'_>| {
            other.facts.addresses.contains(&address) && other.peer_address() == Some(address)
        };
        self.nodes().any(has_it).then_some(Outlier::ClientAddress(address))
    }

    /// Whether any other member can connect to the entry's URL; `None` if none has tried.
    fn is_reached(&self, entry: &KnownMember) -> Option<bool> {
        let peers = self.nodes().filter(|node| !node.is(entry));
        let reports = peers.filter_map(|node| node.facts.queries.silent_peers.found());
        reports.map(|silent| silent.iter().all(|other| other.id != entry.id)).max()
    }
}

impl Node<'_> {
    pub(super) fn peer_address(self) -> Option<IpAddr> {
        Url::parse(self.service.peer_url()?)?.ip()
    }

    /// A host name may lead anywhere, and so may count as the machine's.
    pub(super) fn has_host_of(self, url: Url<'_>) -> bool {
        let addresses = &self.facts.addresses;
        url.ip().is_none_or(|ip| {
            ip.is_unspecified()
                || ip.is_loopback()
                || addresses.is_empty()
                || addresses.contains(&ip)
        })
    }

    /// The address in these URLs, if the machine has none of them but loopback.
    fn missing_address(self, urls: &[Url<'_>]) -> Option<IpAddr> {
        let mut external = urls.iter().filter(|url| !url.is_loopback());
        let lacks_all = external.clone().all(|url| !self.has_host_of(*url));
        external.next().filter(|_| lacks_all)?.ip()
    }
}

impl Disagreement<'_> {
    /// The address that should take the place of `missing`; `None` if several could.
    pub(super) fn address_instead_of(self, missing: IpAddr) -> Option<IpAddr> {
        let facts = self.node.facts;
        let listed = urls(&self.entry.peer_urls).filter_map(Url::ip);
        let is_own = |ip: &IpAddr| facts.addresses.contains(ip) && !ip.is_loopback();
        let sole = |addresses: Vec<IpAddr>| {
            let alike = addresses.into_iter().filter(|ip| ip.is_ipv4() == missing.is_ipv4());
            alike.filter(is_own).all_equal_value().ok()
        };
        sole(listed.collect())
            .or_else(|| sole(facts.sources.values().copied().collect()))
            .or_else(|| sole(facts.addresses.clone()))
    }
}

/// The URLs in one of the two settings.
pub(super) fn setting<'a>(service: &'a Service, variable: &str) -> Vec<&'a str> {
    let urls: Vec<_> = service.etcd.urls(variable).collect();
    if urls.is_empty() { vec![DEFAULT_URL] } else { urls }
}

pub(super) fn urls<'a, T: AsRef<str> + ?Sized + 'a>(
    texts: impl IntoIterator<Item = &'a T>,
) -> impl Iterator<Item = Url<'a>> {
    texts.into_iter().filter_map(|text| Url::parse(text.as_ref()))
}

/// Whether a `listener` accepts a connection to `url` that has reached its machine.
fn covers(listener: Url<'_>, url: Url<'_>) -> bool {
    let has_host = match (listener.ip(), url.ip()) {
        (Some(own), Some(wanted)) => own.is_unspecified() || own == wanted,
        _ => !listener.is_loopback(),
    };
    has_host && listener.port == url.port && listener.has_tls == url.has_tls
}
