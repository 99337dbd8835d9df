//! Whether the nodes let the applications in. quorate never logs in to an application's machine.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr},
};

use crate::{
    cluster::{Cluster, MemberName, firewall::FirewallPolicy},
    event::words::list,
    logic::{
        findings::{Diagnosis, Key, found, values},
        script::{Script, ScriptBuilder},
        status::Status,
        survey::{
            firewall::READ_FIREWALL,
            firewall_survey::{FirewallSurvey, PRINT_CALLER},
        },
    },
};

/// One node's view of its client port.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientPort {
    /// Only root is sure to see the firewall's rules and etcd's log.
    pub is_read_as_root: bool,
    /// The firewall that closes the port, unless a rule admits the source.
    filtered_by: Option<String>,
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
            is_read_as_root: output.lines().any(|line| line == "root"),
            filtered_by: values("filtered-by ").next().map(str::to_owned),
            survey: FirewallSurvey::parse(output),
            refused: sources("refused "),
            connected: sources("connected "),
            has_local_client: !sources("local-client ").is_empty(),
        }
    }
}

/// The client ports of the nodes that have answered, and what they are compared with.
pub struct ClientPorts<'a> {
    pub nodes: BTreeMap<&'a MemberName, &'a ClientPort>,
    pub cluster: &'a Cluster,
    pub status: &'a Status,
    pub policy: Option<&'a FirewallPolicy>,
}

/// Why a firewall keeps the applications out.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Closure {
    NoRule,
    RuleNotInstalled,
}

impl ClientPorts<'_> {
    /// `clients` names the connected applications.
    pub fn closed(&self, clients: &str) -> Vec<Diagnosis> {
        let mut groups: BTreeMap<_, Vec<&MemberName>> = BTreeMap::new();
        for (&node, &port) in &self.nodes {
            if let Some(tool) = &port.filtered_by
                && let Some(closure) = self.closure(node, port)
            {
                groups.entry((closure, tool)).or_default().push(node);
            }
        }

        let findings = groups.into_iter().map(|((closure, tool), nodes)| {
            let key = match closure {
                Closure::NoRule => Key::NO_CLIENT_ADMITTED,
                Closure::RuleNotInstalled => Key::NO_CLIENT_ADMITTED_NOT_APPLIED,
            };
            found(key, None, values!(tool = tool, nodes = list(&nodes), clients = clients))
        });
        findings.collect()
    }

    /// Reports nothing if the firewall's rules could not be read.
    fn closure(&self, node: &MemberName, port: &ClientPort) -> Option<Closure> {
        let firewall = port.survey.firewall.as_ref().filter(|firewall| !firewall.is_stopped)?;
        let mut wanted = self.policy.iter().flat_map(|policy| &policy.clients);
        if wanted.any(|client| firewall.lacks_client(*client)) {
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
        (may_be_closed && !has_client && !firewall.admits_a_client()).then_some(Closure::NoRule)
    }

    /// Reports the machines that are refused for a certificate, and have no connection to any member.
    pub fn refusals(&self) -> Option<Diagnosis> {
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
