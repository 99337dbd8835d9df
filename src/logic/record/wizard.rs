//! The wizard's answers, with which the log of a new cluster begins.

use serde::{Deserialize, Serialize};
use strum::VariantArray;

use crate::cluster::{Address, EtcdVersion, MemberName};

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
    pub etcd: EtcdAnswers,
}

impl WizardAnswers {
    pub fn survey(&self, address: Address) -> Option<&SurveySummary> {
        self.nodes.iter().find(|node| node.address == address)?.survey.as_ref()
    }
}

/// The answers of the etcd page, in a run log and in a draft. The settings are as typed, and so may
/// be invalid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EtcdAnswers {
    /// The ID of an application, `lab` or `other`; `None` while the wizard may still propose one.
    pub purpose: Option<String>,
    /// The release that the wizard proposes, which a later quorate must not change.
    pub recommended_version: EtcdVersion,
    pub name: String,
    /// The folder for the cluster file.
    pub folder: String,
    pub token: String,
    pub data_dir: String,
    /// A release, or `package` for the distribution's.
    pub version: String,
    /// A mirror's URL, or a folder with the release; empty for upstream.
    pub source: String,
    /// The backup schedule; empty for none.
    pub backups: String,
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
