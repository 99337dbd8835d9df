//! Whether the nodes let the applications in. quorate never logs in to an application's machine.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
};

use super::records::{Origin, Records};
use crate::{
    base::words::list,
    cluster::{
        Cluster, MemberName,
        firewall::{FirewallPolicy, Network},
    },
    logic::{
        findings::{Diagnosis, Key, found, values},
        script::{Script, ScriptBuilder},
        status::Status,
        survey::{
            firewall::{Firewall, READ_FIREWALL},
            firewall_survey::{FirewallSurvey, PRINT_CALLER},
        },
    },
};

/// One node's view of its client port. Only root is sure to see the firewall's rules and etcd's log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientPort {
    /// The firewall that closes the port, unless a rule admits the source.
    pub(super) filtered_by: Option<String>,
    survey: FirewallSurvey,
    /// The sources whose handshake has failed on a certificate in the last minute.
    refused: BTreeSet<IpAddr>,
    connected: BTreeSet<IpAddr>,
    /// A program on this node is connected to etcd.
    has_local_client: bool,
}

impl ClientPort {
    pub fn script(cluster: &Cluster) -> ScriptBuilder {
        Script::builder()
            .include(READ_FIREWALL)
            .include(PRINT_CALLER)
            .args(cluster.members.iter().map(|member| member.address))
            .include(include_str!("client_port.sh"))
    }

    pub fn parse(output: &str) -> Self {
        let values =
            |key: &'static str| output.lines().filter_map(move |line| line.strip_prefix(key));
        let sources = |key| -> BTreeSet<IpAddr> {
            let sockets = values(key).filter_map(|text| text.parse::<SocketAddr>().ok());
            sockets.map(|socket| socket.ip().to_canonical()).collect()
        };
        Self {
            filtered_by: values("filtered-by ").next().map(str::to_owned),
            survey: FirewallSurvey::parse(output),
            refused: sources("refused "),
            connected: sources("connected "),
            has_local_client: !sources("local-client ").is_empty(),
        }
    }

    fn running_firewall(&self) -> Option<&Firewall> {
        self.survey.firewall.as_ref().filter(|firewall| !firewall.is_stopped)
    }
}

/// The client ports of the nodes that have answered, and what they are compared with.
pub(super) struct ClientPorts<'a> {
    pub nodes: BTreeMap<&'a MemberName, &'a ClientPort>,
    pub cluster: &'a Cluster,
    pub status: &'a Status,
    pub policy: Option<&'a FirewallPolicy>,
    pub records: &'a Records<'a>,
}

/// Why a firewall keeps the applications out.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Closure {
    /// No rule admits a client, and this folder has none to add.
    NoRule,
    /// No rule admits a client, although the folder's were applied.
    RulesLost,
    /// These clients of the folder have lost their rules. Others may still get in.
    SomeRulesLost(Vec<Network>),
    RuleNotInstalled,
}

impl ClientPorts<'_> {
    /// `clients` names the connected applications.
    pub(super) fn closed(&self, clients: &str) -> Vec<Diagnosis> {
        let mut groups: BTreeMap<_, Vec<&MemberName>> = BTreeMap::new();
        for (&node, &port) in &self.nodes {
            if let Some(tool) = &port.filtered_by
                && let Some(closure) = self.closure(node, port)
            {
                groups.entry((closure, tool)).or_default().push(node);
            }
        }

        let findings = groups.into_iter().map(|((closure, tool), nodes)| {
            let (key, lost) = match closure {
                Closure::NoRule => (Key::NO_CLIENT_ADMITTED, Vec::new()),
                Closure::RulesLost => (Key::NO_CLIENT_ADMITTED_LOST, Vec::new()),
                Closure::SomeRulesLost(lost) => (Key::NO_CLIENT_ADMITTED_SOME_LOST, lost),
                Closure::RuleNotInstalled => (Key::NO_CLIENT_ADMITTED_NOT_APPLIED, Vec::new()),
            };
            let (nodes, sources) = (list(&nodes), list(&lost));
            found(
                key,
                None,
                values!(tool = tool, nodes = nodes, clients = clients, sources = sources),
            )
        });
        findings.collect()
    }

    /// Whether a newer folder has removed the rule for one of this folder's clients.
    pub(super) fn has_newer_rules(&self) -> bool {
        let mut firewalls = self.nodes.values().filter_map(|port| port.running_firewall());
        firewalls.any(|firewall| !self.missing_rules(firewall, Origin::NewerFolder).is_empty())
    }

    /// Reports nothing if the firewall's rules could not be read.
    fn closure(&self, node: &MemberName, port: &ClientPort) -> Option<Closure> {
        let firewall = port.running_firewall()?;
        if !self.missing_rules(firewall, Origin::ThisFolder).is_empty() {
            return Some(Closure::RuleNotInstalled);
        }

        // A direct answer to any other computer than a node proves that some rule admits a client.
        let may_be_closed = self.status.tunneled().contains(&node.as_str())
            || port.survey.caller.is_some_and(|caller| self.is_member(caller));
        let has_client = self.nodes.values().any(|port| port.has_local_client)
            || port
                .connected
                .iter()
                .any(|source| !source.is_loopback() && !self.is_member(*source));
        let is_closed = may_be_closed && !has_client && !firewall.admits_a_client();

        let lost = self.missing_rules(firewall, Origin::Hand);
        match (is_closed, lost.is_empty()) {
            (true, true) => Some(Closure::NoRule),
            (true, false) => Some(Closure::RulesLost),
            (false, false) => Some(Closure::SomeRulesLost(lost)),
            (false, true) => None,
        }
    }

    /// The folder's clients that have no rule in `firewall` because of `origin`.
    fn missing_rules(&self, firewall: &Firewall, origin: Origin) -> Vec<Network> {
        let wanted = self.policy.iter().flat_map(|policy| &policy.clients).copied();
        let missing = wanted.filter(|client| firewall.lacks_client(*client));
        missing.filter(|client| self.records.origin_of_missing_rule(*client) == origin).collect()
    }

    /// Reports the machines that are refused for a certificate, and have no connection to any member.
    pub(super) fn refusals(&self) -> Option<Diagnosis> {
        // quorate's own requests come from this computer and from the nodes.
        let is_excused = |source: IpAddr| {
            source.is_loopback()
                || self.is_member(source)
                || self.nodes.values().any(|port| {
                    port.survey.caller == Some(source) || port.connected.contains(&source)
                })
        };
        let refused: BTreeSet<_> = self.nodes.values().flat_map(|port| &port.refused).collect();
        let sources: Vec<_> = refused.into_iter().filter(|source| !is_excused(**source)).collect();
        (!sources.is_empty())
            .then(|| found(Key::CLIENT_REFUSED, None, values!(sources = list(&sources))))
    }

    fn is_member(&self, address: IpAddr) -> bool {
        self.cluster.members.iter().any(|member| member.address.ip() == address)
    }
}
