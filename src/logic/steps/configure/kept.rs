//! The managed settings that a takeover leaves as they are, because clients depend on them.
//!
//! A comment in `/etc/default/etcd` lists them, and their values there are the user's from then on.

use std::{collections::BTreeMap, net::SocketAddr};

use itertools::Itertools;

use super::{
    client_address::{self, ADVERTISE, LISTEN},
    env_file,
};
use crate::{
    cluster::{Address, CLIENT_PORT, Member, url::Url},
    logic::{
        plan::Access,
        steps::{NodeInputs, Role},
        survey::{Facts, process::Process},
    },
};

const CERT_AUTH: &str = "ETCD_CLIENT_CERT_AUTH";
const CLIENT_CA: &str = "ETCD_TRUSTED_CA_FILE";
const KEYS: [&str; 4] = [LISTEN, ADVERTISE, CERT_AUTH, CLIENT_CA];

/// Values by variable. etcd ignores an empty one.
pub type KeptSettings = BTreeMap<&'static str, String>;

/// The settings that replace quorate's own on a member's node. A node without settings gets those
/// of the other members.
pub(crate) fn of_member(member: &Member, facts: &Facts, inputs: &NodeInputs) -> KeptSettings {
    let existing = inputs.existing.as_deref();
    let role = existing.map(|existing| existing.role(&member.name));
    let is_member = matches!(role, Some(Role::Member(_)));
    let is_managed = !facts.is_foreign() && facts.has_settings();
    let mut kept = match existing {
        _ if is_managed && !facts.kept_keys.is_empty() => of_node(member.address, facts),
        _ if is_member && (is_managed || facts.process.is_some()) => of_node(member.address, facts),
        Some(existing) => existing.kept.clone(),
        None => KeptSettings::new(),
    };

    if let Some(urls) = kept.get_mut(LISTEN) {
        // quorate added the listen URL for the old `client_address`, so it removes that URL when
        // the address changes.
        let old = client_address::on_node(facts).filter(|old| Some(*old) != member.client_address);
        let old = old.map(Address::client_url);
        let others: Vec<_> = urls.split(',').filter(|url| Some(*url) != old.as_deref()).collect();
        *urls = with_own_listener(&others.join(","), member.address);
    }
    if member.client_address.is_some() {
        kept.remove(ADVERTISE);
    }
    kept
}

/// The kept settings that a new member needs to accept the same clients. URLs that are specific to
/// `member`'s machine are left out.
pub(crate) fn for_new_members(member: &Member, facts: &Facts) -> KeptSettings {
    let mut kept = of_node(member.address, facts);
    kept.remove(ADVERTISE);
    let is_portable =
        |url: &Url<'_>| url.ip().is_some_and(|ip| ip.is_loopback() || ip.is_unspecified());
    if let Some(urls) = kept.remove(LISTEN) {
        let urls = urls
            .split(',')
            .filter(|url| Url::parse(url).is_some_and(|url| is_portable(&url)))
            .join(",");
        if !urls.is_empty() {
            kept.insert(LISTEN, urls);
        }
    }
    kept
}

fn of_node(address: Address, facts: &Facts) -> KeptSettings {
    match &facts.process {
        Some(process) if facts.lacks_tls() => return with_tls(address, process, facts),
        Some(process) if facts.is_foreign() => return of_process(address, process),
        _ => {}
    }

    // The URLs follow the member to a new address.
    let host = |address: Address| format!("//{}:", address.url_host());
    let old = host(env_file::address(facts).unwrap_or(address));
    let new = host(address);
    let value = |key| env_file::value(facts, key).unwrap_or_default().replace(&old, &new);
    let listed = KEYS.into_iter().filter(|key| facts.kept_keys.contains(*key));
    listed.map(|key| (key, value(key))).filter(|(_, value)| is_safe(value)).collect()
}

fn of_process(address: Address, process: &Process) -> KeptSettings {
    let member_url = address.client_url();
    let local = ["localhost", "127.0.0.1"].map(|host| format!("https://{host}:{CLIENT_PORT}"));
    let urls_unless = |key, is_standard: &dyn Fn(&str) -> bool| {
        let urls = process.urls(key).join(",");
        (!process.urls(key).all(is_standard) && is_safe(&urls)).then_some((key, urls))
    };

    let mut kept = KeptSettings::new();
    kept.extend(urls_unless(LISTEN, &|url| {
        url == member_url || local.iter().any(|local| local == url)
    }));
    kept.extend(urls_unless(ADVERTISE, &|url| url == member_url));

    // With `client-cert-auth`, the JSON gateway refuses a password from a client whose certificate
    // has a common name. So it stays off if it is off.
    if !process.is_on(CERT_AUTH) {
        kept.insert(CERT_AUTH, false.to_string());
    }
    // With a trusted CA, etcd demands a certificate from every client. So none is added.
    if process.setting(CLIENT_CA).is_none() {
        kept.insert(CLIENT_CA, String::new());
    }
    kept
}

/// The kept settings of a member that moves to TLS. It keeps its listen addresses and ports, and
/// its clients can still log in with passwords. It keeps advertising those host names that are in
/// its new certificate.
fn with_tls(address: Address, process: &Process, facts: &Facts) -> KeptSettings {
    let is_certified = |url: &&str| {
        let (Some(url), Some(tls)) = (Url::parse(url), facts.tls()) else { return false };
        url.ip().is_none() && tls.local_names.contains(url.host)
    };
    let names = process.urls(ADVERTISE).filter(is_certified).join(",");

    let mut secured = process.clone();
    secured.settings.insert(ADVERTISE.to_owned(), names);
    secured.settings.retain(|_, value| !value.is_empty());
    for key in [LISTEN, ADVERTISE] {
        secured
            .settings
            .entry(key.to_owned())
            .and_modify(|urls| *urls = urls.replace("http:", "https:"));
    }

    let mut kept = of_process(address, &secured);
    let has_users = facts.running().is_some_and(|etcd| etcd.access != Access::Open);
    kept.retain(|key, _| [LISTEN, ADVERTISE].contains(key) || (*key == CERT_AUTH && has_users));
    kept
}

/// Adds the member's own client URL to `urls`, unless one of them already covers it. quorate and
/// the other members connect to that address.
fn with_own_listener(urls: &str, address: Address) -> String {
    let socket = SocketAddr::new(address.ip(), CLIENT_PORT);
    let others = urls.split(',').filter(|url| !url.is_empty());
    let is_covered = others.clone().filter_map(Url::parse).any(|url| url.listens_on(socket));
    let added_url = (!is_covered).then(|| address.client_url());
    added_url.as_deref().into_iter().chain(others).join(",")
}

/// Why a takeover cannot keep the process's client URLs, as a clause, and the URL.
pub(crate) fn obstacle(address: Address, process: &Process) -> Option<(String, &str)> {
    let socket = SocketAddr::new(address.ip(), CLIENT_PORT);
    let is_in_the_way =
        |url: &&str| Url::parse(url).is_some_and(|url| url.listens_on(socket) && !url.has_tls);
    let plain = process.urls(LISTEN).find(is_in_the_way);
    let odd = process.urls(LISTEN).chain(process.urls(ADVERTISE)).find(|url| !is_safe(url));
    let plain = plain.map(|url| (format!("it listens on {url}, where quorate needs TLS"), url));
    let unwritable = |url| format!("the URL {url:?} cannot be written into an environment file");
    plain.or(odd.map(|url| (unwritable(url), url)))
}

fn is_safe(value: &str) -> bool {
    value.chars().all(|c| c.is_ascii_alphanumeric() || ":/.,[]-_%".contains(c))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        cluster::{ClusterId, MemberId, file::tests::lab},
        logic::steps::ExistingCluster,
    };

    #[test]
    fn a_takeover_keeps_every_way_in_and_a_new_member_gets_them_too() {
        let cluster = lab();
        let (member, new) = (&cluster.members[0], &cluster.members[1]);
        let (member_url, other) = (member.address.client_url(), new.address.client_url());
        let settings = [
            (LISTEN, format!("{member_url},http://127.0.0.1:2379,https://192.0.2.7:2379")),
            (ADVERTISE, "https://a.test:2379".to_owned()),
            (CLIENT_CA, "/ca".to_owned()),
            ("ETCD_LISTEN_PEER_URLS", member.address.peer_url()),
        ];
        let settings = settings.map(|(key, value)| (key.to_owned(), value)).into();
        let facts =
            Facts { process: Some(Process { settings, ..Process::default() }), ..Facts::default() };
        let existing = ExistingCluster {
            id: ClusterId(1),
            members: None,
            roles: [(member.name.clone(), Role::Member(MemberId(1)))].into(),
            kept: for_new_members(member, &facts),
        };
        let inputs = NodeInputs { existing: Some(Arc::new(existing)), ..NodeInputs::default() };

        let values =
            |member, facts| of_member(member, facts, &inputs).into_values().collect::<Vec<_>>();
        let listen = format!("{member_url},http://127.0.0.1:2379,https://192.0.2.7:2379");
        assert_eq!(values(member, &facts), ["https://a.test:2379", "false", &listen]);
        let bare = Facts::default();
        assert_eq!(values(new, &bare), ["false", &format!("{other},http://127.0.0.1:2379")]);

        let moved = Facts {
            kept_keys: [LISTEN.to_owned()].into(),
            settings_lines: vec![
                format!("ETCD_INITIAL_ADVERTISE_PEER_URLS={}", member.address.peer_url()),
                format!("{LISTEN}={listen}"),
            ],
            ..Facts::default()
        };
        assert_eq!(values(new, &moved), [listen.replace(&member_url, &other)]);
        assert!(of_member(member, &facts, &NodeInputs::default()).is_empty(), "a new cluster");
    }
}
