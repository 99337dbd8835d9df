//! The settings of a member whose clients are on another network than its peers.
//!
//! etcd advertises only the client address, because applications such as Patroni try every URL in
//! the member list. It keeps listening on the member's address, which quorate and the node scripts
//! use.

use std::net::{IpAddr, SocketAddr};

use super::env_file;
use crate::{
    cluster::{Address, CLIENT_PORT, url::Url},
    logic::survey::Facts,
};

pub(crate) const LISTEN: &str = "ETCD_LISTEN_CLIENT_URLS";
pub(crate) const ADVERTISE: &str = "ETCD_ADVERTISE_CLIENT_URLS";

/// The client address that quorate has written into a node's file.
pub fn on_node(facts: &Facts) -> Option<Address> {
    if facts.kept_keys.contains(ADVERTISE) || facts.is_foreign() {
        return None;
    }
    let url = env_file::value(facts, ADVERTISE)?;
    let peer_address = env_file::address(facts)?;
    Address::in_url(url).filter(|address| *address != peer_address && address.client_url() == url)
}

/// The client address of a member at `address`, whoever has set it up. Someone else's member has
/// one if it advertises a single other address of its machine, on the standard port. A takeover
/// keeps any other client URLs as they are.
pub fn to_import(address: Address, facts: &Facts) -> Option<Address> {
    if facts.was_set_up() && !facts.is_foreign() {
        return on_node(facts);
    }

    let is_local = |url: &&str| Url::parse(url).is_some_and(Url::is_loopback);
    let urls: Vec<_> =
        facts.process.as_ref()?.urls(ADVERTISE).filter(|url| !is_local(url)).collect();
    let [url] = urls[..] else { return None };

    // An address that several members advertise is a virtual IP, which may leave this machine.
    let members = facts.running().into_iter().flat_map(|etcd| &etcd.members);
    if members.filter(|member| member.client_urls.iter().any(|other| other == url)).count() > 1 {
        return None;
    }

    let url = Url::parse(url).filter(|url| url.port == CLIENT_PORT)?;
    let advertised: Address = url.host.parse().ok()?;
    (advertised != address && facts.addresses.contains(&advertised.ip())).then_some(advertised)
}

/// Where someone else's member serves clients, if its own `address` may not work for that: it does
/// not listen there, or its certificate may have only the client address.
pub fn foreign_listener(address: Address, facts: &Facts) -> Option<IpAddr> {
    if facts.was_set_up() && !facts.is_foreign() {
        return None;
    }

    let urls = facts.process.as_ref()?.urls(LISTEN).filter_map(Url::parse);
    let listeners: Vec<_> = urls.filter_map(Url::ip).filter(|ip| !ip.is_loopback()).collect();
    if listeners.contains(&address.ip()) {
        return None;
    }
    let first = || listeners.iter().copied().find(|ip| facts.addresses.contains(ip));
    to_import(address, facts).map(Address::ip).or_else(first)
}

/// Adds the client address to the value of a setting.
pub(crate) fn apply(address: Address, key: &str, value: &mut String) {
    let socket = SocketAddr::new(address.ip(), CLIENT_PORT);
    let is_covered =
        |urls: &str| urls.split(',').filter_map(Url::parse).any(|url| url.listens_on(socket));
    match key {
        ADVERTISE => *value = address.client_url(),
        LISTEN if !is_covered(value) => *value = format!("{value},{}", address.client_url()),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        cluster::file::tests::lab,
        logic::{
            steps::{NodeContext, NodeFiles, NodeInputs, configure::kept},
            survey::process::Process,
        },
    };

    const OWN: &str = "https://141.22.30.32:2379";

    /// Writes the settings with each client address in turn. Returns the listen and advertised
    /// URLs.
    fn urls_after(mut facts: Facts, addresses: &[Option<&str>]) -> [String; 2] {
        let cluster = lab();
        let files = NodeFiles::placeholder("key".into(), Arc::default());
        let inputs = NodeInputs::default();
        for address in addresses {
            let client_address = address.map(|address| address.parse().unwrap());
            let member = &crate::cluster::Member { client_address, ..cluster.members[0].clone() };
            let write = |facts: &Facts| {
                let node = NodeContext {
                    cluster: &cluster,
                    member,
                    files: &files,
                    facts,
                    inputs: &inputs,
                };
                let content = env_file::content(&node);
                let kept = kept::of_member(member, facts, &inputs).into_keys();
                Facts {
                    settings_lines: content.lines().map(|line| line.replace('"', "")).collect(),
                    kept_keys: kept.map(str::to_owned).collect(),
                    ..Facts::default()
                }
            };
            facts = write(&facts);
            assert_eq!(write(&facts), facts, "a second run");
            assert_eq!(on_node(&facts), client_address);
        }
        [LISTEN, ADVERTISE].map(|key| env_file::value(&facts, key).unwrap().to_owned())
    }

    #[test]
    fn someone_elses_member_is_asked_where_it_listens() {
        const OTHER: &str = "https://192.0.2.7:2379";
        const EVERYWHERE: &str = "https://0.0.0.0:2379";
        let address = lab().members[0].address;
        let other: Address = "192.0.2.7".parse().unwrap();
        let both = format!("{OWN},{OTHER}");
        for (listens, advertises, has_client_address, is_asked_there) in [
            (OWN, OWN, false, false),
            (OTHER, OTHER, true, true),
            (EVERYWHERE, OTHER, true, true),
            (both.as_str(), OTHER, true, false),
            (both.as_str(), both.as_str(), false, false),
            (OTHER, "https://a.test:2379", false, true),
            ("http://192.0.2.7:4001", "http://192.0.2.7:4001", false, true),
            // A load balancer's address.
            (EVERYWHERE, "https://192.0.2.99:2379", false, false),
        ] {
            let settings = [(LISTEN, listens), (ADVERTISE, advertises)];
            let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
            let facts = Facts {
                addresses: vec![address.ip(), other.ip()],
                process: Some(Process { settings, ..Process::default() }),
                ..Facts::default()
            };

            let found = (to_import(address, &facts), foreign_listener(address, &facts));
            let expected =
                (has_client_address.then_some(other), is_asked_there.then_some(other.ip()));
            assert_eq!(found, expected, "{listens} {advertises}");
        }
    }

    #[test]
    fn a_client_address_is_added_changed_and_removed() {
        let taken_over = |listen: &str| Facts {
            kept_keys: [LISTEN, ADVERTISE].map(str::to_owned).into(),
            settings_lines: vec![
                format!("{LISTEN}={listen}"),
                format!("{ADVERTISE}=https://a.test:2379"),
            ],
            ..Facts::default()
        };
        let standard = format!("{OWN},https://localhost:2379");
        let kept = format!("{OWN},http://127.0.0.1:2379");
        let steps = [Some("10.0.0.1"), Some("2001:db8::1"), None];
        for (facts, listen) in [(Facts::default(), standard), (taken_over(&kept), kept)] {
            for (count, url) in [(1, "https://10.0.0.1:2379"), (2, "https://[2001:db8::1]:2379")] {
                let expected = [format!("{listen},{url}"), url.to_owned()];
                assert_eq!(urls_after(facts.clone(), &steps[..count]), expected);
            }
            assert_eq!(urls_after(facts, &steps), [listen, OWN.to_owned()]);
        }
        let everywhere = "https://0.0.0.0:2379";
        assert_eq!(urls_after(taken_over(everywhere), &steps[..1])[0], everywhere);
    }
}
