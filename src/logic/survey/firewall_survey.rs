//! Reads a node's firewall rules, and this computer's address as the node sees it.

use std::net::IpAddr;

use super::firewall::{Firewall, READ_FIREWALL};
use crate::{cluster::Member, logic::script::Script};

pub(crate) const PRINT_CALLER: &str = include_str!("firewall_survey.sh");

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FirewallSurvey {
    pub firewall: Option<Firewall>,
    /// The source of the SSH connection. Behind a jump host, that is the jump host.
    pub caller: Option<IpAddr>,
}

impl FirewallSurvey {
    /// Parses the output of [`script`] or [`caller_script`].
    pub fn parse(output: &str) -> Self {
        let caller = output.lines().find_map(|line| line.strip_prefix("caller ")?.parse().ok());
        let caller = caller.map(|ip: IpAddr| ip.to_canonical()).filter(|ip| !ip.is_loopback());
        Self { firewall: Firewall::parse(output), caller }
    }
}

pub fn script(member: &Member) -> Script {
    Script::builder()
        .var("own_address", member.address)
        .include(READ_FIREWALL)
        .include(PRINT_CALLER)
        .include("(read_firewall \"$own_address\")\n")
        .build()
}

/// Prints only this computer's address, for a node whose survey has already read the firewall.
pub fn caller_script() -> Script {
    Script::new(PRINT_CALLER.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_address_that_a_rule_can_name_is_a_caller() {
        for (output, caller) in [
            ("caller 10.0.0.7", Some("10.0.0.7")),
            ("caller ::ffff:10.0.0.7", Some("10.0.0.7")),
            ("caller 127.0.0.1", None),
            ("caller fe80::1%eth0", None),
            ("caller UNKNOWN", None),
            ("", None),
        ] {
            let parsed = FirewallSurvey::parse(output).caller.map(|ip| ip.to_string());
            assert_eq!(parsed.as_deref(), caller, "{output}");
        }
    }
}
