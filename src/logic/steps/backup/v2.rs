//! Whether a member serves etcd's v2 API. Its keys are outside the database, and so in no snapshot.

use crate::{
    cluster::{Etcd, releases::Feature},
    logic::{
        steps::{SurveyedNode, configure::env_file},
        survey::Facts,
    },
};

const VARIABLE: &str = "ETCD_ENABLE_V2";

/// For the output of a backup.
pub const WARNING: &str =
    "The v2 API is on, but a snapshot has none of its keys. Save them separately.";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum V2Api {
    Off,
    /// On without a setting, as before etcd 3.4.
    OnByDefault,
    On,
}

impl V2Api {
    /// The API is on if the node's etcd has it now, or the cluster file asks for it.
    pub fn of(facts: &Facts, etcd: &Etcd) -> Self {
        let on_node = match &facts.process {
            Some(process) => process.setting(VARIABLE),
            None => env_file::value(facts, VARIABLE),
        };
        let in_file = etcd.settings.get("enable-v2").map(String::as_str);
        // These are the values that Go's `strconv.ParseBool` takes for true.
        let is_true = |value: &str| matches!(value, "1" | "t" | "T" | "true" | "True" | "TRUE");
        let running = facts.running().map(|etcd| etcd.version);
        let version = running.or(facts.installed).or(etcd.version).or(facts.offered);
        if on_node.into_iter().chain(in_file).any(is_true) {
            Self::On
        } else if on_node.is_none()
            && version.is_some_and(|version| version.lacks(Feature::V2ApiOffByDefault))
        {
            Self::OnByDefault
        } else {
            Self::Off
        }
    }

    /// The highest state among the nodes that have data, or among all nodes if none has.
    pub fn of_cluster<'a>(nodes: impl Iterator<Item = &'a SurveyedNode>) -> Self {
        let states =
            nodes.map(|node| (node.facts.data.is_some(), Self::of(&node.facts, &node.inputs.etcd)));
        states.max().map_or(Self::Off, |(_, state)| state)
    }

    pub fn is_on(self) -> bool {
        self != Self::Off
    }
}
