//! Finds what is wrong with a cluster that someone else runs, and the commands that repair it.
//!
//! quorate's operations need its own unit and files, and a takeover needs a healthy cluster. So the
//! owner makes this repair first, with the members' own programs and settings.

mod cause;
mod commands;
mod comparison;
mod disagreement;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use itertools::Itertools;

use self::cause::Cause;
use crate::{
    base::words::list,
    cluster::{MemberId, MemberName, url::host_of},
    logic::{
        findings::{Diagnosis, Key, found, journal, values},
        plan::CertificateState,
        script::quote,
        steps::{
            SurveyedNode,
            quota::{QUOTA_VARIABLE, parse_quota},
        },
        survey::{Facts, MemberAnswer, observation::KnownMember, service::Service},
    },
};

#[derive(Clone, Copy)]
struct Node<'a> {
    name: &'a str,
    facts: &'a Facts,
    service: &'a Service,
}

impl<'a> Node<'a> {
    fn serving(self) -> Option<&'a MemberAnswer> {
        self.facts.running().filter(|etcd| etcd.has_quorum())
    }

    fn is(self, entry: &KnownMember) -> bool {
        self.service.owner().is_some_and(|(id, _)| id == entry.id)
            || self.service.peer_url().is_some_and(|url| entry.has_peer_url(url))
    }

    /// Only the next write raises the alarm, also after someone has cleared it too early.
    fn is_full(self) -> bool {
        let quota = parse_quota(self.service.etcd.setting(QUOTA_VARIABLE));
        self.serving().is_some_and(|etcd| etcd.is_full() || etcd.db_bytes >= quota)
    }

    fn has_lost_data(self) -> bool {
        let may_be_hidden = self.facts.unmounted.is_some() || self.facts.hidden_by.is_some();
        self.service.data.is_none() && self.facts.running().is_none() && !may_be_hidden
    }
}

/// The nodes on which someone else's unit starts etcd.
pub struct UnmanagedNodes<'a> {
    nodes: Vec<Node<'a>>,
    /// The nodes without a unit that quorate can read.
    others: Vec<&'a Facts>,
}

impl<'a> UnmanagedNodes<'a> {
    /// Takes each node with the name by which the advice calls it.
    pub fn new(nodes: impl IntoIterator<Item = (&'a str, &'a Facts)>) -> Self {
        let mut unmanaged = Self { nodes: Vec::new(), others: Vec::new() };
        for (name, facts) in nodes {
            match facts.queries.service.found() {
                Some(service) => unmanaged.nodes.push(Node { name, facts, service }),
                None => unmanaged.others.push(facts),
            }
        }
        unmanaged
    }

    pub fn of(surveys: &'a BTreeMap<MemberName, SurveyedNode>) -> Self {
        Self::new(surveys.iter().map(|(name, node)| (name.as_str(), &node.facts)))
    }

    /// The fault to repair first.
    pub fn repair(&self) -> Option<Diagnosis> {
        let repair = self
            .lone_survivor()
            .or_else(|| self.without_other_clusters())
            .or_else(|| self.blocked())
            .or_else(|| self.disagreement())
            .or_else(|| self.stopped())
            .or_else(|| self.never_ready())
            .or_else(|| self.full())
            .or_else(|| self.removed())
            .or_else(|| self.separate())
            .or_else(|| self.never_started())
            .or_else(|| self.gone())
            .or_else(|| self.lost_data())
            .or_else(|| self.left_out())
            .or_else(|| self.majority_down());
        repair.filter(can_be_copied)
    }

    /// Reports the running members whose certificates have expired.
    pub fn expiry(&self) -> Option<Diagnosis> {
        let expired = self.nodes().filter(|node| has_expired(node.facts));
        expiry(&expired.map(|node| node.name).collect::<Vec<_>>())
    }

    /// What takes the place of `quorate defrag`.
    pub fn defragmentation(&self, compacts: bool) -> Option<Diagnosis> {
        let (node, etcd) = self.serving()?;
        let commands = commands::FreeSpace::new(node.service, etcd, compacts, etcd.is_full())?;
        let values = values!(subject = node.name, command = commands.one_line());
        let advice = found(Key::REPAIR_FIRST_DEFRAGMENT, None, values);
        Some(advice.with_step_values(commands.step_values())).filter(can_be_copied)
    }

    fn nodes(&self) -> impl Iterator<Item = Node<'a>> {
        self.nodes.iter().copied()
    }

    fn serving(&self) -> Option<(Node<'a>, &'a MemberAnswer)> {
        let serving = self.nodes().filter_map(|node| Some((node, node.serving()?)));
        serving.min_by_key(|(_, etcd)| std::cmp::Reverse(etcd.members.len()))
    }

    /// The members that have run before, whose units and data are not found, and that no running
    /// member reaches.
    fn unseen(&self) -> Vec<&'a KnownMember> {
        let reports = || self.nodes().filter_map(|node| node.facts.queries.silent_peers.found());
        let is_unseen = |entry: &&KnownMember| {
            !entry.client_urls.is_empty()
                && !self.nodes().any(|node| node.is(entry))
                && !self.others.iter().any(|facts| may_hold_data_of(entry, facts))
                && reports().all(|silent| silent.iter().any(|other| other.id == entry.id))
        };
        reports().next().into_iter().flatten().filter(is_unseen).collect()
    }

    /// An added member that was started as `new` has a cluster of its own, and so has never joined.
    fn without_other_clusters(&self) -> Option<Diagnosis> {
        self.nodes().find_map(|node| {
            let (_, cluster) = node.service.owner()?;
            let may_belong =
                |other: &Node<'_>| other.service.owner().is_none_or(|(_, id)| id == cluster);
            let nodes = self.nodes().filter(may_belong).collect();
            let repair = Self { nodes, others: self.others.clone() }.lone_survivor();
            repair.filter(|repair| repair.is(Key::REPAIR_FIRST_NO_QUORUM))
        })
    }

    /// A member whose fellow voters all have no data, or are down, so that it may continue alone.
    fn lone_survivor(&self) -> Option<Diagnosis> {
        let mut with_data = self.nodes().filter(|node| !node.has_lost_data());
        let node = with_data.next().filter(|_| with_data.next().is_none())?;
        let (id, _) = node.service.owner()?;
        let voters = node.service.stored_members.iter().flatten().filter(|entry| !entry.learner);
        let (own, others): (Vec<_>, Vec<_>) = voters.partition(|entry| entry.id == id);
        // A member without client URLs has never been part of a quorum.
        if own.first()?.client_urls.is_empty()
            || others.is_empty()
            || node.service.downgrade().is_some()
        {
            return None;
        }

        let command = commands::continue_alone(node.service);
        if let [added] = others.as_slice()
            && added.name.is_empty()
        {
            if let Some(advice) = self.alone_until_listed(node, added) {
                return Some(advice);
            }
            if let Some(waiting) = self.nodes().find(|other| other.is(added))
                && self.disagreements().is_empty()
            {
                return join(waiting, &own);
            }
            let url = added.peer_urls.join(", ");
            let values = values!(subject = node.name, url = url, command = command);
            return Some(found(Key::REPAIR_FIRST_NO_QUORUM, None, values));
        }

        let unseen = self.unseen();
        let is_lost = |entry: &&KnownMember| {
            self.nodes().any(|other| other.is(entry))
                || unseen.iter().any(|gone| gone.id == entry.id)
        };
        let key =
            if unseen.is_empty() { Key::REPAIR_FIRST_SURVIVOR } else { Key::REPAIR_FIRST_LAST_UP };
        let values = values!(subject = node.name, nodes = names(&unseen), command = command);
        others.iter().all(is_lost).then(|| found(key, None, values))
    }

    /// Members whose machines are off or reinstalled, while the others have a quorum.
    fn gone(&self) -> Option<Diagnosis> {
        let (node, etcd) = self.serving()?;
        let mut gone = self.unseen();
        gone.retain(|entry| etcd.members.iter().any(|listed| listed.id == entry.id));
        if gone.is_empty() {
            return None;
        }

        let ids = gone.iter().map(|entry| entry.id);
        let command = commands::change_members(node.service, etcd, ids, None)?;
        let values = values!(subject = node.name, nodes = names(&gone), command = command);
        Some(found(Key::REPAIR_FIRST_GONE, None, values))
    }

    /// Several members are left, but too few. Only the owner can choose the one that continues.
    fn majority_down(&self) -> Option<Diagnosis> {
        let listed = self.nodes().find_map(|node| node.service.stored_members.as_ref())?;
        let voters = listed.iter().filter(|entry| !entry.learner).count();
        let unseen = self.unseen();
        let down = unseen.iter().filter(|entry| !entry.learner).count();
        (self.serving().is_none() && down > 0 && 2 * down >= voters)
            .then(|| found(Key::REPAIR_FIRST_MAJORITY_DOWN, None, values!(nodes = names(&unseen))))
    }

    /// A member whose process is suspended, or waits for its database.
    fn blocked(&self) -> Option<Diagnosis> {
        let mut causes = self.nodes().filter_map(|node| Cause::find(node.name, node.service));
        Some(causes.find(Cause::blocks_process)?.repair(None))
    }

    /// The node's ID in the list of a member that has a quorum. Damaged data may not show its owner.
    fn listed_id(&self, node: Node<'_>) -> Option<MemberId> {
        let (_, etcd) = self.serving()?;
        let is_own = |entry: &&KnownMember| match node.service.owner() {
            Some((id, _)) => entry.id == id,
            None => node.service.data.is_some() && node.is(entry),
        };
        etcd.members.iter().find(is_own).map(|entry| entry.id)
    }

    fn stopped(&self) -> Option<Diagnosis> {
        let is_member = |node: Node<'_>| match self.serving() {
            Some(_) => self.listed_id(node).is_some(),
            // The etcd that the package starts is no member of a larger cluster.
            None => {
                node.service.owner().is_some()
                    && (self.nodes.len() == 1 || node.service.initial_members().next().is_some())
            }
        };
        let stopped =
            || self.nodes().filter(|node| node.facts.process.is_none() && is_member(*node));
        let first = stopped().min_by_key(|node| !is_only_stopped(node.name, node.service))?;
        if !is_only_stopped(first.name, first.service) {
            // The lone members that a package starts have the same IDs, but share no data.
            let replaceable = self
                .listed_id(first)
                .filter(|id| self.serving().is_some_and(|(_, etcd)| etcd.id != *id));
            return Some(cannot_start(first.name, first.service, replaceable));
        }

        let alike = stopped().filter(|node| {
            node.service.unit == first.service.unit && is_only_stopped(node.name, node.service)
        });
        Some(start(first.service, &alike.map(|node| node.name).collect::<Vec<_>>()))
    }

    /// Members that serve, although systemd still waits for their start.
    fn never_ready(&self) -> Option<Diagnosis> {
        let waiting = || {
            self.nodes().filter(|node| node.service.awaits_readiness && node.serving().is_some())
        };
        let service = waiting().next()?.service;
        let alike = waiting().filter(|node| node.service.unit == service.unit);
        let values = values!(
            nodes = list(&alike.map(|node| node.name).collect::<Vec<_>>()),
            unit = service.unit,
            command = commands::start_without_waiting(service)
        );
        Some(found(Key::REPAIR_FIRST_NEVER_READY, None, values))
    }

    fn full(&self) -> Option<Diagnosis> {
        let (node, etcd) = self.serving()?;
        if etcd.is_corrupt() || !self.nodes().any(Node::is_full) {
            return None;
        }
        let commands = commands::FreeSpace::new(node.service, etcd, true, true)?;
        let values = values!(subject = node.name, command = commands.one_line());
        let advice = found(Key::REPAIR_FIRST_FULL, None, values);
        Some(advice.with_step_values(commands.step_values()))
    }

    /// A node whose data belongs to a member that has left the cluster.
    fn removed(&self) -> Option<Diagnosis> {
        let (_, etcd) = self.serving()?;
        self.nodes().filter(|node| node.serving().is_none()).find_map(|node| {
            let (id, cluster) = node.service.owner()?;
            if cluster != etcd.cluster || etcd.members.iter().any(|entry| entry.id == id) {
                return None;
            }
            let values =
                values!(nodes = node.name, command = commands::move_aside(node.service, id));
            Some(found(Key::REPAIR_FIRST_REMOVED, None, values))
        })
    }

    /// A listed member's machine that has another cluster's data, as after a package's first start.
    fn separate(&self) -> Option<Diagnosis> {
        let (_, etcd) = self.serving()?;
        self.nodes().find_map(|node| {
            let (id, _) = node.service.owner().filter(|(_, cluster)| *cluster != etcd.cluster)?;
            let url = node.service.peer_url()?;
            etcd.members.iter().find(|entry| entry.has_peer_url(url))?;
            let values =
                values!(nodes = node.name, command = commands::move_aside(node.service, id));
            Some(found(Key::REPAIR_FIRST_SEPARATE, None, values))
        })
    }

    /// A member that runs outside the quorum, and whose log says why. quorate renews expired
    /// certificates itself.
    fn left_out(&self) -> Option<Diagnosis> {
        if self.nodes().any(|node| has_expired(node.facts)) {
            return None;
        }
        let mut members = self.nodes().filter(|node| self.listed_id(*node).is_some());
        members.find_map(|node| cause::left_out(node.name, node.facts, node.service))
    }

    fn never_started(&self) -> Option<Diagnosis> {
        let (node, etcd) = self.serving()?;
        let added = etcd
            .members
            .iter()
            .find(|entry| entry.name.is_empty() && !self.nodes().any(|other| other.is(entry)))?;

        let command = commands::change_members(node.service, etcd, Some(added.id), None)?;
        let url = added.peer_urls.join(", ");
        let values = values!(subject = node.name, url = url, command = command);
        Some(found(Key::REPAIR_FIRST_NEVER_STARTED, None, values))
    }

    /// Continues from wherever an earlier try has stopped: the old entry may be gone, and the new
    /// one there.
    fn lost_data(&self) -> Option<Diagnosis> {
        let (helper, etcd) = self.serving()?;
        let entry_of = |node: Node<'_>| etcd.members.iter().find(|entry| node.is(entry));
        let knows_helper = |node: Node<'_>| {
            node.service.initial_members().any(|(_, url)| Some(url) == helper.service.peer_url())
        };
        let lost = || self.nodes().filter(|node| node.has_lost_data());
        let node = lost()
            .find(|node| entry_of(*node).is_some())
            .or_else(|| lost().find(|node| knows_helper(*node)))?;

        // etcd adds no member while another one is down.
        let is_lost = |entry: &&KnownMember| lost().any(|node| node.is(entry));
        let (dead, others): (Vec<_>, Vec<_>) = etcd.members.iter().partition(is_lost);
        if matches!(dead.as_slice(), [entry] if entry.name.is_empty()) {
            return join(node, &others);
        }

        let dead = dead.iter().map(|entry| entry.id);
        let values = values!(
            subject = node.name,
            dir = node.service.data_dir,
            unit = quote(&node.service.unit),
            other = helper.name,
            commands = commands::change_members(helper.service, etcd, dead, Some(node.service))?,
            command = commands::join(node.service, &others)?
        );
        Some(found(Key::REPAIR_FIRST_LOST_DATA, None, values))
    }
}

/// Reports that the certificates of these nodes have expired. quorate repairs that itself.
pub fn expiry(nodes: &[&str]) -> Option<Diagnosis> {
    (!nodes.is_empty())
        .then(|| found(Key::REPAIR_FIRST_EXPIRED, None, values!(nodes = list(nodes))))
}

/// The package's unit, if it is masked beside data that clients have used. systemd shows no settings
/// for a masked unit, so it is not among the [`UnmanagedNodes`].
pub(super) fn masked_unit(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Option<Diagnosis> {
    let is_masked = |facts: &Facts| {
        facts.unit.get("LoadState").is_some_and(|state| state == "masked")
            && facts.package.is_some()
            && facts.process.is_none()
            && facts.queries.attempt.found().is_some_and(|attempt| !attempt.content.is_unused())
    };
    let masked = surveys.iter().filter(|(_, node)| is_masked(&node.facts));
    let nodes: Vec<_> = masked.map(|(name, _)| name).collect();
    let command = "systemctl unmask etcd && systemctl unmask --runtime etcd && systemctl start --no-block etcd";
    (!nodes.is_empty()).then(|| {
        found(Key::REPAIR_FIRST_STOPPED, None, values!(nodes = list(&nodes), command = command))
    })
}

/// Whether someone else's etcd runs with TLS, and with a certificate that has expired.
pub(super) fn has_expired(facts: &Facts) -> bool {
    facts.process.is_some()
        && facts.is_foreign()
        && !facts.needs_tls_move()
        && facts.tls().is_some_and(|tls| tls.certificate == CertificateState::Unusable)
}

/// Advice for the only machine that is known so far, if its etcd is stopped or has no data.
pub fn first_machine(host: &str, service: &Service) -> Option<Diagnosis> {
    let own_url = service.peer_url();
    let peers = service.initial_members().filter(|(_, url)| Some(*url) != own_url);
    let peers: Vec<_> = peers.filter_map(|(_, url)| host_of(url)).collect();

    let dir = &service.data_dir;
    let advice = match (service.data, peers.first()) {
        (Some(_), _) if !is_only_stopped(host, service) => cannot_start(host, service, None),
        (Some(_), None) => start(service, &[host]),
        (Some(_), Some(_)) => {
            let command = commands::start(service);
            let values = values!(subject = host, nodes = list(&peers), command = command);
            found(Key::REPAIR_FIRST_STOPPED_FIRST, None, values)
        }
        (None, Some(other)) => {
            let values = values!(subject = host, dir = dir, other = other);
            found(Key::REPAIR_FIRST_ASK_PEER, None, values)
        }
        (None, None) => {
            let values = values!(subject = host, dir = dir, command = commands::start(service));
            found(Key::REPAIR_FIRST_NO_COPY, None, values)
        }
    };
    Some(advice).filter(can_be_copied)
}

/// A member that is only stopped, behind a start script for example, must not be called gone.
fn may_hold_data_of(entry: &KnownMember, facts: &Facts) -> bool {
    let mut addresses = entry.peer_urls.iter().filter_map(|url| host_of(url)?.parse().ok());
    facts.owner().is_some_and(|(id, _)| id == entry.id)
        || (facts.queries.hidden_data.found().is_some()
            && addresses.any(|address| facts.addresses.contains(&address)))
}

fn names(members: &[&KnownMember]) -> String {
    list(&members.iter().map(|member| member.name.as_str()).sorted().collect::<Vec<_>>())
}

fn join(node: Node<'_>, others: &[&KnownMember]) -> Option<Diagnosis> {
    let values = values!(subject = node.name, command = commands::join(node.service, others)?);
    Some(found(Key::REPAIR_FIRST_JOIN, None, values))
}

fn is_only_stopped(node: &str, service: &Service) -> bool {
    service.failure.is_none()
        && Cause::find(node, service).is_none()
        && !service.lacks_program
        && service.wrong_owner.is_none()
        && service.downgrade().is_none()
}

fn start(service: &Service, nodes: &[&str]) -> Diagnosis {
    found(
        Key::REPAIR_FIRST_STOPPED,
        None,
        values!(nodes = list(nodes), command = commands::start(service)),
    )
}

/// `replaceable` is the member's ID, if the others have a quorum, and so all the data.
fn cannot_start(node: &str, service: &Service, replaceable: Option<MemberId>) -> Diagnosis {
    if let Some((version, data)) = service.downgrade() {
        let series = format!("{}.{}", data.major, data.minor);
        let values = values!(
            nodes = node,
            program = service.etcd.executable,
            version = version,
            series = series
        );
        return found(Key::REPAIR_FIRST_TOO_OLD, None, values);
    }
    if let Some(owner) = &service.wrong_owner {
        let command = commands::return_data(service);
        let values = values!(nodes = node, other = owner, user = service.user, command = command);
        return found(Key::REPAIR_FIRST_OWNER, None, values);
    }

    if !service.lacks_program
        && let Some(cause) = Cause::find(node, service)
    {
        return cause.repair(replaceable);
    }

    let member = format!("{}/member", service.data_dir);
    let dirs: Vec<_> = [&member].into_iter().chain(&service.etcd.wal_dir).collect();
    let key = if service.lacks_program {
        Key::REPAIR_FIRST_NO_PROGRAM
    } else if replaceable.is_some() {
        Key::REPAIR_FIRST_MAY_REJOIN
    } else {
        Key::REPAIR_FIRST_FAILED
    };
    let values = values!(
        nodes = node,
        unit = quote(&service.unit),
        program = service.etcd.executable,
        reason = journal::message(service.failure.as_deref().unwrap_or_default()).replace('`', "'"),
        paths = list(&dirs),
        command = commands::start(service)
    );
    found(key, None, values)
}

/// The values come from the nodes. A backtick in one would seem to end the command inside its quotes.
pub(super) fn can_be_copied(advice: &Diagnosis) -> bool {
    advice.values.iter().all(|(_, value)| !value.contains('`'))
}
