//! The firewalls of a running cluster's nodes, for the pages that admit clients.

use std::{collections::BTreeSet, net::IpAddr};

use crate::{
    base::words::list,
    cluster::firewall::FirewallPolicy,
    logic::survey::{
        firewall::{Firewall, Rule},
        firewall_survey::FirewallSurvey,
    },
    ui::screen::frame::JobError,
};

#[derive(Clone, Debug, Default)]
pub enum State {
    #[default]
    Pending,
    /// No node has answered.
    Unknown(JobError),
    /// The nodes that have answered.
    Known { nodes: Vec<FirewallSurvey>, is_complete: bool },
}

impl State {
    pub(crate) fn new(answers: Vec<Result<FirewallSurvey, JobError>>) -> Self {
        let error = answers.iter().find_map(|answer| answer.as_ref().err().cloned());
        let nodes: Vec<_> = answers.into_iter().flatten().collect();
        match error {
            Some(error) if nodes.is_empty() => Self::Unknown(error),
            _ => Self::Known { nodes, is_complete: error.is_none() },
        }
    }

    fn nodes(&self) -> &[FirewallSurvey] {
        if let Self::Known { nodes, .. } = self { nodes } else { &[] }
    }

    fn firewalls(&self) -> impl Iterator<Item = &Firewall> {
        self.nodes().iter().filter_map(|node| node.firewall.as_ref())
    }

    /// Such as "firewalld and ufw". `None` if no firewall is known.
    pub(crate) fn tools(&self) -> Option<String> {
        tools(self.firewalls())
    }

    /// Whether each firewall has some rule that opens the client port.
    pub(crate) fn admit_a_client(&self) -> bool {
        self.firewalls().all(Firewall::admits_a_client)
    }

    /// Whether every node has answered, and none has a firewall.
    pub(crate) fn has_no_firewalls(&self) -> bool {
        matches!(self, Self::Known { is_complete: true, .. }) && self.tools().is_none()
    }

    /// The addresses that the nodes see quorate's SSH connections come from.
    pub(crate) fn callers(&self) -> BTreeSet<IpAddr> {
        self.nodes().iter().filter_map(|node| node.caller).collect()
    }

    /// The addresses that are admitted besides those of the members. If the cluster file has no
    /// `[firewall]` table, they are read from the nodes' current rules, so that adding the table
    /// does not remove those rules. The error is a sentence.
    pub(crate) fn policy(
        &self,
        in_file: Option<&FirewallPolicy>,
    ) -> Result<FirewallPolicy, String> {
        match (in_file, self) {
            (Some(policy), _) => return Ok(policy.clone()),
            (None, Self::Pending) => {
                return Err("The nodes' firewalls are still being read.".into());
            }
            (None, Self::Unknown(why)) => return Err(format!("Cannot read the firewalls: {why}.")),
            (None, Self::Known { .. }) => {}
        }

        let mut policy = FirewallPolicy::default();
        for rule in self.firewalls().flat_map(Firewall::rules) {
            match rule {
                Rule::Client(source) => drop(policy.clients.insert(source)),
                Rule::Metrics(source, _) => drop(policy.metrics.insert(source)),
                Rule::Member(_) => {}
            }
        }
        Ok(policy)
    }
}

/// Names the programs of these firewalls, each once. `None` if there are none.
pub(crate) fn tools<'a>(firewalls: impl Iterator<Item = &'a Firewall>) -> Option<String> {
    let tools: BTreeSet<_> = firewalls.flat_map(|firewall| firewall.tool.split(" and ")).collect();
    (!tools.is_empty()).then(|| list(&Vec::from_iter(tools)))
}
