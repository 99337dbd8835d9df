//! Chooses the rules of each firewall, so that whoever could connect before can connect afterwards.
//!
//! Rules carry their own mark, a priority or a comment, so no list on the node can disagree with
//! them. A firewalld service or policy takes effect only with a reload, which drops the user's
//! runtime rules.
//!
//! A member is admitted at its address, and at the source address of each route to a peer. An old
//! rule is removed only if every node was reached, and no new connection failed.
//!
//! In firewalld, a rule goes into each zone that may see its traffic: those of the member's
//! interface, of its `client_address`, and with overlapping sources. Zones with the target ACCEPT
//! need none. A zone with DROP or REJECT that overlaps the source leads to a refusal. If such a
//! zone has an IP set or a MAC address, it gets only the members' rules; `drop` and `block` get
//! none.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
};

use super::LocatedRules;
use crate::{
    cluster::{
        Address, CLIENT_PORT, Cluster, Member, MemberId, MemberName, PEER_PORT,
        firewall::FirewallPolicy,
    },
    logic::{
        plan::{Rule as SafetyRule, Rules},
        side_ports::metrics_port,
        steps::SurveyedNode,
        survey::{
            Facts,
            facts::PortState,
            firewall::{Conflict, Firewall, Rule},
            observation::KnownMember,
        },
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// The rules that quorate keeps, and the nodes that get them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FirewallPlan {
    /// The rules for the members, clients and metrics addresses in the cluster file.
    pub(super) in_file: BTreeSet<Rule>,
    /// The rules for the addresses in etcd's member list. A member that leaves or moves needs its
    /// old rule until it has done so.
    listed: BTreeSet<(MemberId, Rule)>,
    /// The rules for every address of the members' machines, any of which can be a connection's
    /// source. quorate does not add these rules, but keeps those that exist.
    machine_rules: BTreeSet<Rule>,
    /// A node whose connections to its peers are not known to work. No member's rule is removed
    /// until they are.
    pub(super) unverified_node: Option<MemberName>,
    managed: BTreeMap<MemberName, NodeNeeds>,
    /// The rules that any managed node has.
    present: BTreeSet<Rule>,
    /// The nodes whose firewall lacks a rule for a member.
    closed: BTreeSet<IpAddr>,
    /// The file has `metrics`, but no metrics port.
    pub(super) lacks_metrics_port: bool,
}

/// What one node's rules depend on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct NodeNeeds {
    /// The rules for the source addresses from which the other members connect to this node. The
    /// kernel's routing chooses those addresses, not etcd.
    sources: BTreeSet<Rule>,
    /// The sources from which a new connection has just passed the firewall.
    passed: BTreeSet<Rule>,
    client_address: Option<IpAddr>,
}

fn member_rule(address: IpAddr) -> Rule {
    Rule::Member(address.into())
}

impl FirewallPlan {
    /// Adds the plan to each node's inputs, as its tasks depend on it.
    pub fn share(self, surveys: &mut Surveys) -> Arc<Self> {
        let plan = Arc::new(self);
        for node in surveys.values_mut() {
            node.inputs.firewalls = Arc::clone(&plan);
        }
        plan
    }

    /// `listed` is the member list of the existing cluster, if there is one.
    pub fn new(cluster: &Cluster, surveys: &Surveys, listed: &[KnownMember], rules: Rules) -> Self {
        let policy = cluster.firewall.as_ref();
        let port = surveys.values().find_map(|node| metrics_port(&node.inputs.etcd));
        let port = port.filter(|port| ![CLIENT_PORT, PEER_PORT].contains(port));
        let members = cluster.members.iter().map(|member| member_rule(member.address.ip()));
        let entries = listed.iter().flat_map(|entry| {
            let addresses = entry.peer_urls.iter().filter_map(|url| Address::in_url(url));
            addresses.map(|address| (entry.id, member_rule(address.ip())))
        });
        let mut plan = Self {
            in_file: members.chain(client_rules(policy, port, surveys)).collect(),
            listed: entries.collect(),
            lacks_metrics_port: port.is_none() && policy.is_some_and(|p| !p.metrics.is_empty()),
            ..Self::default()
        };

        let follows_sources = rules.has(SafetyRule::AdmitSourceAddresses);
        let is_asked = policy.is_some()
            || (rules.has(SafetyRule::OpenFirewallsForMove) && has_move(cluster, surveys, listed));
        for member in &cluster.members {
            let Some(node) = surveys.get(&member.name) else { continue };
            if !is_asked && !needs_rules(cluster, member, node, surveys) {
                continue;
            }
            let mut needs = NodeNeeds::new(member, node, surveys);
            if !follows_sources {
                needs.sources.clear();
            }
            plan.add_node(member, &node.facts, needs);
        }

        if follows_sources {
            let interfaces = surveys.values().flat_map(|node| &node.facts.interfaces);
            let lasting = interfaces.filter(|(_, interface)| !interface.is_deprecated);
            plan.machine_rules = lasting.map(|(address, _)| member_rule(*address)).collect();
            plan.unverified_node = plan.find_unverified_node(cluster, surveys);
        }
        plan
    }

    /// Makes quorate keep its rules in the firewall of `member`'s node.
    fn add_node(&mut self, member: &Member, facts: &Facts, needs: NodeNeeds) {
        self.managed.insert(member.name.clone(), needs);
        self.present.extend(facts.firewall.iter().flat_map(Firewall::rules));

        let missing = self.managed(&member.name, facts).map(NodeFirewall::missing);
        if missing.iter().flatten().any(|(_, rule)| rule.is_member()) {
            self.closed.insert(member.address.ip());
        }
    }

    /// Finds a node that was not surveyed, has unknown interfaces, or cannot reach a peer. A
    /// blocked connection does not count if the plan opens that firewall, because it is tested
    /// again before any rule is removed.
    fn find_unverified_node(&self, cluster: &Cluster, surveys: &Surveys) -> Option<MemberName> {
        let is_verified = |facts: &Facts| {
            let mut blocked = facts.peer_ports.iter().filter(|(_, state)| is_blocked(**state));
            !facts.interfaces.is_empty() && blocked.all(|(to, _)| self.opens(*to))
        };
        let mut names = cluster.members.iter().map(|member| &member.name);
        names.find(|name| !surveys.get(name).is_some_and(|node| is_verified(&node.facts))).cloned()
    }

    /// The node's firewall, if quorate keeps its rules there.
    pub fn managed<'a>(&'a self, node: &MemberName, facts: &'a Facts) -> Option<NodeFirewall<'a>> {
        let needs = self.managed.get(node)?;
        let firewall = facts.firewall.as_ref()?;
        Some(NodeFirewall { plan: self, needs, firewall })
    }

    /// The rules that the node needs if it has a firewall. `None` if it gets no rules.
    pub(super) fn wanted_on(&self, node: &MemberName) -> Option<BTreeSet<Rule>> {
        Some(&self.wanted(|_| false) | &self.managed.get(node)?.sources)
    }

    /// Whether the plan opens the firewall at `address` to a member.
    pub fn opens(&self, address: IpAddr) -> bool {
        self.closed.contains(&address)
    }

    /// The entries of the member list that have a rule.
    pub fn entries(&self) -> BTreeSet<MemberId> {
        self.listed.iter().map(|(id, _)| *id).collect()
    }

    /// The rules that all nodes need once the entries for which `is_gone` holds have left or moved.
    fn wanted(&self, is_gone: impl Fn(MemberId) -> bool) -> BTreeSet<Rule> {
        let staying = self.listed.iter().filter(|(id, _)| !is_gone(*id)).map(|(_, rule)| *rule);
        self.in_file.iter().copied().chain(staying).collect()
    }

    fn keeps(&self, rule: Rule) -> bool {
        rule.is_member() && (self.machine_rules.contains(&rule) || self.unverified_node.is_some())
    }

    /// The rules whose sources lose access: those of clients, of metrics addresses, and of the
    /// members for which `leaves` returns true, unless a rule in the cluster file admits the same
    /// source. A leaving member's rule is returned as a client rule, since its machine may still
    /// run clients.
    pub fn shut_out(&self, leaves: impl Fn(MemberId) -> bool) -> BTreeSet<Rule> {
        let leaving = self.listed.iter().filter(|(id, rule)| leaves(*id) && !self.keeps(*rule));
        let leaving = leaving.map(|(_, rule)| Rule::Client(rule.source()));
        let is_admitted = |rule: &Rule| {
            self.in_file.iter().any(|listed| {
                let has_port =
                    listed.port() == rule.port() || (listed.is_member() && rule.is_client());
                has_port && listed.source().covers(rule.source())
            })
        };
        let others = self.present.iter().copied().filter(|rule| !rule.is_member());
        others.chain(leaving).filter(|rule| !is_admitted(rule)).collect()
    }

    /// Whether the rule is no longer wanted, and stays only because a member's machine still has
    /// its address, or because a node's connections are not verified.
    pub(super) fn is_left_over(&self, rule: Rule) -> bool {
        self.present.contains(&rule) && self.keeps(rule) && !self.wanted(|_| false).contains(&rule)
    }

    /// Whether a rule is kept only until all connections are known to work.
    pub(super) fn awaits_verification(&self) -> bool {
        self.present
            .iter()
            .any(|rule| self.is_left_over(*rule) && !self.machine_rules.contains(rule))
    }
}

/// A firewall in which quorate keeps its rules.
#[derive(Clone, Copy, Debug)]
pub struct NodeFirewall<'a> {
    plan: &'a FirewallPlan,
    needs: &'a NodeNeeds,
    pub firewall: &'a Firewall,
}

impl<'a> NodeFirewall<'a> {
    fn wanted(self, is_gone: impl Fn(MemberId) -> bool) -> BTreeSet<Rule> {
        &self.plan.wanted(is_gone) | &self.needs.sources
    }

    fn present(self) -> impl Iterator<Item = (&'a str, Rule)> {
        let firewall = self.firewall;
        firewall
            .rules()
            .flat_map(move |rule| firewall.rule_sets_with(rule).map(move |set| (set, rule)))
    }

    /// The rules that the node needs now.
    pub(super) fn required(self) -> LocatedRules<'a> {
        let located = |rule| {
            let rule_sets = self.firewall.rule_sets_needing(rule, self.needs.client_address);
            rule_sets.into_iter().map(move |rule_set| (rule_set, rule))
        };
        self.wanted(|_| false).into_iter().flat_map(located).collect()
    }

    /// The rules that the node needs now, and lacks.
    pub fn missing(self) -> LocatedRules<'a> {
        let present: BTreeSet<_> = self.present().collect();
        self.required().into_iter().filter(|located| !present.contains(located)).collect()
    }

    /// The rules that the node has or gets, and no longer needs after the entries for which
    /// `is_gone` holds have left or moved.
    pub fn stale(self, is_gone: impl Fn(MemberId) -> bool) -> LocatedRules<'a> {
        let wanted = self.wanted(is_gone);
        let is_stale = |(rule_set, rule): &(&str, Rule)| {
            let is_needed = wanted.contains(rule) || self.plan.keeps(*rule);
            !self.firewall.is_in_use(rule_set) || !is_needed
        };
        self.present().chain(self.missing()).filter(is_stale).collect()
    }

    /// Whether the node loses the rule everywhere, and not only in a zone that is out of use.
    pub fn loses(self, rule: Rule, is_gone: impl Fn(MemberId) -> bool) -> bool {
        !self.wanted(is_gone).contains(&rule) && !self.plan.keeps(rule)
    }

    /// The existing rules that are neither required nor removed.
    pub(super) fn tolerated(self) -> LocatedRules<'a> {
        let decided = [self.required(), self.stale(|_| false)].concat();
        self.present().filter(|located| !decided.contains(located)).collect()
    }

    /// The rules that the node needs, but that would not admit their source.
    pub(super) fn conflicts(self, address: Address) -> Vec<(Rule, Conflict<'a>)> {
        // A node reaches itself through the loopback device.
        let is_open =
            |rule: &Rule| *rule == member_rule(address.ip()) || self.needs.passed.contains(rule);
        let rules = self.wanted(|_| false).into_iter().filter(|rule| !is_open(rule));
        let conflict =
            |rule| Some((rule, self.firewall.conflict(rule, self.needs.client_address)?));
        rules.filter_map(conflict).collect()
    }
}

impl NodeNeeds {
    fn new(member: &Member, node: &SurveyedNode, surveys: &Surveys) -> Self {
        let client_address = member.client_address.map(Address::ip);
        let mut needs = Self { client_address, ..Self::default() };
        let Some(firewall) = &node.facts.firewall else { return needs };

        let address = member.address.ip();
        for SurveyedNode { facts, .. } in surveys.values() {
            let Some(rule) = facts.sources.get(&address).copied().map(member_rule) else {
                continue;
            };
            let passed =
                !firewall.is_stopped && facts.peer_ports.get(&address) == Some(&PortState::Open);
            if passed {
                needs.passed.insert(rule);
            }
            // A source that the administrator's own rules admit needs none of quorate's.
            if !passed || firewall.rule_sets_with(rule).next().is_some() {
                needs.sources.insert(rule);
            }
        }
        needs
    }
}

fn is_blocked(state: PortState) -> bool {
    matches!(state, PortState::Timeout | PortState::Unreachable)
}

/// The rules for everyone but the members.
fn client_rules(
    policy: Option<&FirewallPolicy>,
    port: Option<u16>,
    surveys: &Surveys,
) -> Vec<Rule> {
    let Some(policy) = policy else {
        // A file without `[firewall]`, such as an imported one, locks no client out.
        let firewalls = surveys.values().filter_map(|node| node.facts.firewall.as_ref());
        return firewalls.flat_map(Firewall::rules).filter(|rule| !rule.is_member()).collect();
    };
    let metrics = policy.metrics.iter().filter_map(|source| Some(Rule::Metrics(*source, port?)));
    policy.clients.iter().copied().map(Rule::Client).chain(metrics).collect()
}

/// Whether a member gets another address. No connection can show beforehand that the
/// administrator's rules admit it, because the machine still connects from its old one.
fn has_move(cluster: &Cluster, surveys: &Surveys, listed: &[KnownMember]) -> bool {
    cluster.members.iter().any(|member| {
        let existing = surveys.get(&member.name).and_then(|node| node.inputs.existing.as_ref());
        let id = existing.and_then(|existing| existing.role(&member.name).entry());
        let urls = listed.iter().filter(|entry| Some(entry.id) == id).flat_map(|e| &e.peer_urls);
        let addresses: Vec<_> = urls.filter_map(|url| Address::in_url(url)).collect();
        !addresses.is_empty() && !addresses.contains(&member.address)
    })
}

/// Whether a node gets rules although the cluster file has no `[firewall]`. A member whose firewall
/// was opened by hand gets none, unless a peer's connection to it is blocked.
fn needs_rules(cluster: &Cluster, member: &Member, node: &SurveyedNode, surveys: &Surveys) -> bool {
    let Some(firewall) = &node.facts.firewall else { return false };
    if firewall.has_rules() {
        return true;
    }

    let address = member.address.ip();
    let is_blank = !node.facts.has_settings() && node.facts.owner().is_none();
    let is_new = node.inputs.existing.is_none() || is_blank;

    // A peer that still connects from its old address does not show that its new one is admitted.
    let mut sources = surveys.values().filter_map(|peer| peer.facts.sources.get(&address));
    let has_other_source =
        sources.any(|source| cluster.members.iter().all(|peer| peer.address.ip() != *source));
    let has_blocked_port = surveys
        .values()
        .filter_map(|peer| peer.facts.queries.readiness.found())
        .any(|readiness| readiness.blocked_ports.contains_key(&address));
    if is_new && (firewall.is_stopped || has_other_source || has_blocked_port) {
        return true;
    }

    // A missing test result counts as blocked only for a new node, because not every running member
    // tests its connections.
    let peers = surveys.iter().filter(|(name, _)| **name != member.name);
    let mut ports = peers.map(|(_, peer)| peer.facts.peer_ports.get(&address));
    ports.any(|port| port.map_or(is_new, |state| is_blocked(*state)))
}
