//! The wizard's answers, with which the log of a new cluster begins.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use strum::VariantArray;

use crate::cluster::{Address, MemberName};

/// The pages that a replay shows. Those about passwords and keys are not logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, VariantArray)]
#[serde(rename_all = "snake_case")]
pub enum WizardPage {
    Nodes,
    Etcd,
}

impl WizardPage {
    /// The key of the page's chapter.
    pub fn key(self) -> &'static str {
        match self {
            Self::Nodes => "wizard-nodes",
            Self::Etcd => "wizard-etcd",
        }
    }

    pub fn title(self) -> &'static str {
        match self {
            Self::Nodes => "Nodes",
            Self::Etcd => "Settings",
        }
    }
}

/// One page, as it was when the user saved the answers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WizardAnswers {
    pub page: WizardPage,
    pub nodes: Vec<WizardNode>,
    /// The fields of the etcd page, with the keys of a saved draft.
    pub etcd: BTreeMap<String, String>,
}

impl WizardAnswers {
    pub fn survey(&self, address: Address) -> Option<&SurveySummary> {
        self.nodes.iter().find(|node| node.address == address)?.survey.as_ref()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WizardNode {
    pub name: MemberName,
    pub address: Address,
    /// Jump hosts.
    pub via: Vec<String>,
    /// `None` unless the wizard has logged in.
    pub login: Option<WizardLogin>,
    pub survey: Option<SurveySummary>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WizardLogin {
    pub user: String,
    pub uses_sudo: bool,
    pub took_ms: Option<u64>,
}

/// A machine's survey, formatted for the wizard's table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SurveySummary {
    /// The distribution and its version, for example `Debian 12`.
    pub system: String,
    /// The installed etcd version, or else the one apt offers.
    pub etcd: String,
    /// Free disk space, for example `18 GB`.
    pub free: String,
    /// The difference from the median of all clocks, for example `0.1 s`.
    pub clock: String,
    /// The clock is off by more than 1 s, which makes etcd log warnings.
    pub skewed: bool,
    /// For example `ufw`.
    pub firewall: Option<String>,
    /// Any etcd already on the machine, for example `packages`.
    pub existing: String,
    /// Whether the machine has an etcd or data that does not belong to this member.
    pub foreign: bool,
}
