//! The repair of a [`Disagreement`]: an edit of the settings, or an update of the member list.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use super::{
    Node, UnmanagedNodes, commands,
    comparison::{ADVERTISED_URLS, CLIENT_URLS, Disagreement, LISTEN_URLS, Outlier, setting, urls},
    is_only_stopped,
};
use crate::{
    base::words::list,
    cluster::{quorum, url::Url},
    logic::{
        findings::{Diagnosis, Key, Variant, found, values},
        survey::observation::KnownMember,
    },
};

impl<'a> UnmanagedNodes<'a> {
    /// The settings are corrected first, because the member list is to follow them.
    pub(super) fn disagreement(&self) -> Option<Diagnosis> {
        let all = self.disagreements();
        if let Some(edit) = all.iter().copied().find_map(Disagreement::edit) {
            return Some(edit);
        }

        let in_list = all.into_iter().filter(|one| one.outlier == Outlier::List);
        let (unstarted, started): (Vec<_>, Vec<_>) =
            in_list.partition(|one| one.node.has_lost_data());
        if started.is_empty() {
            return self.readdress_and_join(*unstarted.first()?);
        }

        let advice = match self.serving() {
            Some((helper, etcd)) => {
                let command = commands::update_list(helper.service, etcd, &updates(&started))?;
                let values = values!(other = helper.name, command = command);
                listed_elsewhere(*started.first()?)
                    .with_variant(Variant::REPAIR_FIRST_UPDATE, values)
            }
            None => self.update_without_quorum(&started)?,
        };
        Some(advice.with_evidence(started.iter().skip(1).map(|one| one.describe()).collect()))
    }

    /// The only member with data is listed where the new one cannot reach it. It has no quorum
    /// to correct that until the `added` member is gone.
    pub(super) fn alone_until_listed(
        &self,
        node: Node<'a>,
        added: &KnownMember,
    ) -> Option<Diagnosis> {
        let is_own =
            |one: &Disagreement<'_>| one.node.name == node.name && one.outlier == Outlier::List;
        let own = self.disagreements().into_iter().find(is_own)?;
        let command = commands::update_alone(node.service, &updates(&[own]), added);
        let values = values!(other = node.name, command = command);
        Some(listed_elsewhere(own).with_variant(Variant::REPAIR_FIRST_ALONE, values))
    }

    /// A member that was added with another URL than its settings have.
    fn readdress_and_join(&self, added: Disagreement<'a>) -> Option<Diagnosis> {
        let (helper, etcd) = self.serving()?;
        let others: Vec<_> = etcd.members.iter().filter(|one| one.id != added.entry.id).collect();
        let values = values!(
            subject = added.node.name,
            listed = added.listed(),
            url = added.advertised(),
            other = helper.name,
            commands = commands::update_list(helper.service, etcd, &updates(&[added]))?,
            command = commands::join(added.node.service, &others)?
        );
        Some(found(Key::REPAIR_FIRST_ADDED_ELSEWHERE, None, values))
    }

    /// Members that dial one peer at its listed URL can form a quorum through it. So one member, the
    /// anchor, runs at that URL until the list is up to date.
    fn update_without_quorum(&self, all: &[Disagreement<'a>]) -> Option<Diagnosis> {
        let first = *all.first()?;
        let members = self.member_list(first.node)?;
        let has_data = |node: &Node<'_>| {
            node.service.owner().is_some_and(|(id, _)| members.iter().any(|one| one.id == id))
        };
        let nodes: Vec<_> = self.nodes().filter(has_data).collect();

        // Otherwise, another repair comes first: a member that agrees with the list is enough.
        let can_run = |node: &Node<'_>| {
            node.facts.process.is_some()
                || (all.iter().any(|one| one.node.name == node.name)
                    && node.service.unit == first.node.service.unit
                    && is_only_stopped(node.name, node.service))
        };
        let voters = members.iter().filter(|entry| !entry.learner).count();
        if nodes.len() < quorum(voters).max(2) || !nodes.iter().all(can_run) {
            return None;
        }

        // Among five members, only the anchor can collect enough votes, so it needs the newest data.
        let candidates = all.iter().filter_map(|one| Some((*one, one.anchor_url(&nodes)?)));
        let Some((anchor, url)) = candidates.min_by_key(|(one, url)| {
            (!one.node.has_host_of(*url), std::cmp::Reverse(one.node.facts.revision()))
        }) else {
            return Some(listed_elsewhere(first));
        };

        let others = nodes.iter().filter(|node| node.name != anchor.node.name);
        let others = list(&others.map(|node| node.name).collect::<Vec<_>>());
        let start = commands::start(first.node.service);
        let update =
            commands::update_as_anchor(anchor.node.service, &listener_for(url), &updates(all));

        let advice = listed_elsewhere(first);
        let Some(old) = url.ip().filter(|_| !anchor.node.has_host_of(url)) else {
            let values = values!(
                nodes = others,
                commands = start,
                other = anchor.node.name,
                command = update
            );
            return Some(advice.with_variant(Variant::REPAIR_FIRST_ANCHOR, values));
        };

        let new = anchor.address_instead_of(old)?;
        let values = values!(
            nodes = others,
            commands = format!("ip route replace {old} via {new} && {start}"),
            other = anchor.node.name,
            command = format!(
                "ip address add {old} dev lo && {update}; ip address del {} dev lo",
                host_prefix(old)
            ),
            address = old
        );
        Some(advice.with_variant(Variant::REPAIR_FIRST_BORROW, values))
    }
}

impl<'a> Disagreement<'a> {
    /// The advice for settings that are wrong; `None` if the member list is.
    fn edit(self) -> Option<Diagnosis> {
        let Self { node, entry, outlier } = self;
        let (advice, old, new) = match outlier {
            Outlier::List => return None,
            Outlier::Address(old) => {
                let own = node.facts.addresses.iter().filter(|ip| !ip.is_loopback());
                let values = values!(
                    subject = node.name,
                    address = old,
                    list = list(&own.collect::<Vec<_>>())
                );
                let new = self.address_instead_of(old).map(|new| new.to_string());
                (found(Key::REPAIR_FIRST_NO_ADDRESS, None, values), Some(old.to_string()), new)
            }
            Outlier::ClientAddress(other) => {
                let mut advertised = node.service.etcd.urls(CLIENT_URLS);
                let old =
                    advertised.find(|url| Url::parse(url).and_then(Url::ip) == Some(other))?;
                let own = node.peer_address()?;
                let values = values!(subject = node.name, url = old, address = own);
                let new = old.replace(&other.to_string(), &own.to_string());
                (found(Key::REPAIR_FIRST_CLIENT_URL, None, values), Some(old.to_owned()), Some(new))
            }
            Outlier::Listener => {
                let listeners = setting(node.service, LISTEN_URLS);
                let values = values!(
                    subject = node.name,
                    listed = self.listed(),
                    url = listeners.join(", ")
                );
                let old = node.service.etcd.urls(LISTEN_URLS).next().map(str::to_owned);
                let new = urls(&entry.peer_urls).next().filter(|url| node.has_host_of(*url));
                (found(Key::REPAIR_FIRST_LISTENER, None, values), old, new.map(listener_for))
            }
        };

        let replacement = old.zip(new).and_then(|(old, new)| {
            let command = commands::replace(node.service, &old, &new)?;
            Some(values!(subject = node.name, command = command, old = old, new = new))
        });
        if let Some(values) = replacement {
            return Some(advice.with_variant(Variant::REPAIR_FIRST_REPLACE, values));
        }

        let edit = commands::edit_settings(node.service);
        let apply = commands::apply_edit(node.service);
        let values = values!(subject = node.name, commands = edit, command = apply);
        Some(advice.with_variant(Variant::REPAIR_FIRST_EDIT, values))
    }

    /// The listed URL, if the member can run there once more, and the other `nodes` can dial it.
    fn anchor_url(self, nodes: &[Node<'_>]) -> Option<Url<'a>> {
        let has_peer_tls = |node: &Node<'_>| {
            let etcd = &node.service.etcd;
            etcd.setting("ETCD_PEER_CERT_FILE").is_some() || etcd.is_on("ETCD_PEER_AUTO_TLS")
        };
        let is_taken = |ip: IpAddr| {
            nodes
                .iter()
                .any(|node| node.name != self.node.name && node.facts.addresses.contains(&ip))
        };
        urls(&self.entry.peer_urls).find(|url| {
            !self.entry.learner
                && (!url.has_tls || nodes.iter().all(has_peer_tls))
                && !url.ip().is_some_and(is_taken)
        })
    }

    fn listed(self) -> String {
        self.entry.peer_urls.join(", ")
    }

    fn advertised(self) -> String {
        setting(self.node.service, ADVERTISED_URLS).join(", ")
    }

    fn describe(self) -> String {
        format!("{}: listed at {}, set to {}", self.node.name, self.listed(), self.advertised())
    }
}

fn listed_elsewhere(one: Disagreement<'_>) -> Diagnosis {
    let values = values!(subject = one.node.name, listed = one.listed(), url = one.advertised());
    found(Key::REPAIR_FIRST_LISTED, None, values)
}

fn updates<'a>(all: &[Disagreement<'a>]) -> Vec<commands::Update<'a>> {
    let update = |one: &Disagreement<'a>| commands::Update {
        entry: one.entry,
        urls: setting(one.node.service, ADVERTISED_URLS),
    };
    all.iter().map(update).collect()
}

/// etcd listens only at addresses, so a host name becomes all of them.
fn listener_for(url: Url<'_>) -> String {
    let scheme = if url.has_tls { "https" } else { "http" };
    let ip = url.ip().unwrap_or(Ipv4Addr::UNSPECIFIED.into());
    format!("{scheme}://{}", SocketAddr::new(ip, url.port))
}

fn host_prefix(address: IpAddr) -> String {
    format!("{address}/{}", if address.is_ipv4() { 32 } else { 128 })
}
