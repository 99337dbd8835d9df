//! Opens etcd's ports in firewalld or ufw. quorate changes only its own rules, and never turns a
//! firewall on or off.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::Duration,
};

use super::{NodeContext, SurveyedNode, files::DURABLE};
use crate::{
    cluster::{Address, Cluster, Member, MemberId, MemberName, firewall::FirewallPolicy},
    event::{Step, observation::KnownMember},
    logic::{
        findings::{Diagnosis, found},
        script::{Script, Task, task_name},
        survey::{
            Facts,
            facts::PortState,
            firewall::{Firewall, READ_FIREWALL, Rule},
        },
    },
};

/// ufw takes a call for each rule, and each call starts Python.
const TIMEOUT: Duration = Duration::from_mins(5);

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// The rules that quorate keeps, and the nodes that get them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FirewallPlan {
    /// For the file's members and clients.
    in_file: BTreeSet<Rule>,
    /// For the addresses in the member list. A member that leaves or moves needs its rule until then.
    listed: BTreeSet<(MemberId, Rule)>,
    managed: BTreeSet<MemberName>,
    /// The nodes whose firewall lacks a rule for a member.
    closed: BTreeSet<IpAddr>,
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
    #[must_use]
    pub fn new(
        cluster: &Cluster,
        policy: Option<&FirewallPolicy>,
        surveys: &Surveys,
        listed: &[KnownMember],
    ) -> Self {
        let member_rule = |address: Address| Rule::Member(address.ip().into());
        let clients: Vec<_> = if let Some(policy) = policy {
            policy.clients.iter().copied().map(Rule::Client).collect()
        } else {
            // A file without `[firewall]`, such as an imported one, locks no client out.
            let firewalls = surveys.values().filter_map(|node| node.facts.firewall.as_ref());
            firewalls.flat_map(Firewall::rules).filter(|rule| rule.is_client()).collect()
        };
        let members = cluster.members.iter().map(|member| member_rule(member.address));
        let listed = listed.iter().flat_map(|entry| {
            let addresses = entry.peer_urls.iter().filter_map(|url| Address::in_url(url));
            addresses.map(|address| (entry.id, member_rule(address)))
        });
        let mut plan = Self {
            in_file: members.chain(clients).collect(),
            listed: listed.collect(),
            ..Self::default()
        };
        for member in &cluster.members {
            let Some(node) = surveys.get(&member.name) else { continue };
            if policy.is_none() && !needs_rules(member, node, surveys) {
                continue;
            }
            plan.managed.insert(member.name.clone());
            if plan.missing(&member.name, &node.facts).iter().any(|rule| !rule.is_client()) {
                plan.closed.insert(member.address.ip());
            }
        }
        plan
    }

    /// The node's firewall, if quorate keeps its rules there.
    #[must_use]
    pub fn managed<'f>(&self, node: &MemberName, facts: &'f Facts) -> Option<&'f Firewall> {
        facts.firewall.as_ref().filter(|_| self.managed.contains(node))
    }

    /// Whether the plan opens the firewall at `address` to a member.
    #[must_use]
    pub fn opens(&self, address: IpAddr) -> bool {
        self.closed.contains(&address)
    }

    /// The rules that are needed once the entries for which `is_gone` holds have left or moved.
    fn wanted(&self, is_gone: impl Fn(MemberId) -> bool) -> BTreeSet<Rule> {
        let staying = self.listed.iter().filter(|(id, _)| !is_gone(*id)).map(|(_, rule)| *rule);
        self.in_file.iter().copied().chain(staying).collect()
    }

    /// The rules that the node needs now, and lacks.
    #[must_use]
    pub fn missing(&self, node: &MemberName, facts: &Facts) -> Vec<Rule> {
        let Some(firewall) = self.managed(node, facts) else { return Vec::new() };
        self.wanted(|_| false).into_iter().filter(|rule| !firewall.has(*rule)).collect()
    }

    /// The rules that the node has or gets, and no longer needs after the entries for which
    /// `is_gone` holds have left or moved.
    #[must_use]
    pub fn stale(
        &self,
        node: &MemberName,
        facts: &Facts,
        is_gone: impl Fn(MemberId) -> bool,
    ) -> Vec<Rule> {
        let Some(firewall) = self.managed(node, facts) else { return Vec::new() };
        let mut rules = self.wanted(|_| false);
        rules.extend(firewall.rules());
        Vec::from_iter(&rules - &self.wanted(is_gone))
    }

    /// Whether the node has rules to remove now.
    #[must_use]
    pub fn has_stale(&self, node: &MemberName, facts: &Facts) -> bool {
        let is_misplaced = |firewall: &Firewall| firewall.rules().any(|r| firewall.is_misplaced(r));
        !self.stale(node, facts, |_| false).is_empty()
            || self.managed(node, facts).is_some_and(is_misplaced)
    }
}

/// Whether a node gets rules although the file has no `[firewall]`. A member whose firewall was
/// opened by hand gets none, until a peer has seen it block.
fn needs_rules(member: &Member, node: &SurveyedNode, surveys: &Surveys) -> bool {
    let Some(firewall) = &node.facts.firewall else { return false };
    let peers = surveys.iter().filter(|(name, _)| **name != member.name);
    let is_new = node.inputs.existing.is_none()
        || !node.facts.has_settings() && node.facts.owner().is_none();
    firewall.has_rules()
        || peers.map(|(_, peer)| peer.facts.peer_ports.get(&member.address.ip())).any(|port| {
            match port {
                Some(PortState::Timeout | PortState::Unreachable) => true,
                Some(PortState::Open | PortState::Refused) => false,
                // A running etcd's node tests no connections.
                None => is_new,
            }
        })
}

/// Announces a firewall's first rules, and warns if they admit no application.
pub(super) fn announcement(surveys: &Surveys) -> Option<Diagnosis> {
    surveys.iter().find_map(|(name, SurveyedNode { facts, inputs })| {
        let firewall = inputs.firewalls.managed(name, facts).filter(|own| !own.has_rules())?;
        let has_clients = inputs.firewalls.in_file.iter().any(|rule| rule.is_client());
        let key = if has_clients { "firewall-rules" } else { "firewall-rules/without-clients" };
        Some(found(key, None, &[("tool", &firewall.tool)]))
    })
}

/// Gives the node exactly the rules that it needs.
#[must_use]
pub fn task(node: &NodeContext<'_>) -> Option<Task> {
    open(node, false).map(|task| task.with_undo(removal(Step::Configure, node).change.text))
}

/// Adds the rules that the node lacks.
pub(crate) fn add_rules(node: &NodeContext<'_>) -> Option<Task> {
    open(node, true)
}

/// Removes the rules that the node no longer needs.
pub(crate) fn remove_rules(node: &NodeContext<'_>) -> Option<Task> {
    let title = "Remove the firewall rules that are no longer needed".to_owned();
    open(node, false).map(|task| Task { title, ..task })
}

pub(super) fn reset(node: &NodeContext<'_>) -> Option<Task> {
    node.facts
        .firewall
        .as_ref()
        .is_some_and(Firewall::has_rules)
        .then(|| removal(Step::Reset, node))
}

fn open(node: &NodeContext<'_>, adds_only: bool) -> Option<Task> {
    let plan =
        Some(&node.inputs.firewalls).filter(|plan| plan.managed.contains(&node.member.name))?;
    let title = match &node.facts.firewall {
        Some(firewall) => format!("Open etcd's ports in {}", firewall.tool),
        None => "Open etcd's ports, if a firewall is active".to_owned(),
    };
    Some(set_rules(Step::Configure, &title, node, &plan.wanted(|_| false), adds_only))
}

fn removal(step: Step, node: &NodeContext<'_>) -> Task {
    set_rules(step, "Remove quorate's firewall rules", node, &BTreeSet::new(), false)
}

fn set_rules(
    step: Step,
    title: &str,
    node: &NodeContext<'_>,
    rules: &BTreeSet<Rule>,
    adds_only: bool,
) -> Task {
    let (mut members, mut clients) = (Vec::new(), Vec::new());
    for rule in rules {
        match rule {
            Rule::Member(source) => members.push(source.to_string()),
            Rule::Client(source) => clients.push(source.to_string()),
        }
    }
    let script = |last: &str| {
        Script::builder()
            .var("members", members.join(" "))
            .var("clients", clients.join(" "))
            .var("own_address", node.member.address)
            .flag("adds_only", adds_only)
            .include(READ_FIREWALL)
            .include(include_str!("firewall/pending.sh"))
            .include(last)
            .build()
    };
    let probe = include_str!("firewall/probe.sh");
    let change = &[DURABLE, include_str!("firewall/change.sh")].concat();
    Task::new(step, task_name::FIREWALL, title, script(probe), script(change).with_timeout(TIMEOUT))
}
