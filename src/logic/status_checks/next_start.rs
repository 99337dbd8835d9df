//! Finds what a running member would stumble over at its next start, whatever the folder says.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::Observed;
use crate::{
    base::words::list,
    cluster::{MemberName, etcd::variable, secret_setting},
    logic::{
        findings::{Diagnosis, Key, found, values},
        reconcile::folder_age::FolderAge,
        script::{Script, ScriptBuilder, layout::CA},
        survey::{
            inspect::{EXCLUDED_FLAGS, FATAL},
            settings::MANAGED_PATTERN,
        },
    },
};

/// With this setting, a member drops all others from its member list at its next start.
const FORCE_NEW_CLUSTER: &str = "ETCD_FORCE_NEW_CLUSTER";
/// The spellings that Go takes for true.
const TRUE: [&str; 6] = ["1", "t", "T", "TRUE", "true", "True"];

/// Something on a node that does no harm until etcd or the node restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Trap {
    LeavesCluster,
    NoCa,
    Disabled,
    TimerDisabled,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NextStart {
    traps: BTreeSet<Trap>,
    /// The variables in the settings file with which the installed etcd does not start.
    pub refused: BTreeSet<String>,
}

impl NextStart {
    /// Needs the functions and variables of `NodeValues::function`.
    pub(super) fn script() -> ScriptBuilder {
        let excluded = EXCLUDED_FLAGS.map(variable).join("|");
        Script::builder()
            .var("untried", format!("{MANAGED_PATTERN}|ETCD_DISCOVERY_[A-Z_]*|{excluded}"))
            .var("ca", CA)
            .include(FATAL)
            .include(include_str!("next_start.sh"))
    }

    pub(super) fn parse(output: &str) -> Self {
        let trap = |line: &str| match line {
            "no-ca" => Some(Trap::NoCa),
            "not-enabled" => Some(Trap::Disabled),
            "timer-not-enabled" => Some(Trap::TimerDisabled),
            _ => {
                let (key, value) = line.strip_prefix("setting ")?.split_once('=')?;
                (key == FORCE_NEW_CLUSTER && TRUE.contains(&value)).then_some(Trap::LeavesCluster)
            }
        };
        let refused = output.lines().filter_map(|line| line.strip_prefix("refuses "));
        Self {
            traps: output.lines().filter_map(trap).collect(),
            refused: refused.map(str::to_owned).collect(),
        }
    }
}

/// An older folder cannot run `up`, so it gets a remedy by hand, where there is a short one.
pub(super) fn findings(observed: &Observed<'_>, age: FolderAge) -> Vec<Diagnosis> {
    let can_run_up = age == FolderAge::Current;
    let is_in_file =
        |key: &String| observed.cluster.etcd.variables_in_file().any(|(wanted, _)| wanted == *key);

    let mut traps: BTreeMap<_, Vec<&MemberName>> = BTreeMap::new();
    let mut refusals: BTreeMap<_, Vec<&MemberName>> = BTreeMap::new();
    for (node, report) in observed.reports_of_running_members() {
        for trap in &report.next_start.traps {
            traps.entry(*trap).or_default().push(node);
        }
        let refused = &report.next_start.refused;
        if !refused.is_empty() {
            let settings = &report.files.values.settings;
            let line = |key: &String| {
                Some(format!("{key}={}", secret_setting::shown(key, settings.get(key)?)))
            };
            let lines = refused.iter().filter_map(line).join(" with ");
            refusals.entry((lines, refused.iter().all(is_in_file))).or_default().push(node);
        }
    }

    let refusals = refusals.into_iter().map(|((lines, is_in_file), nodes)| {
        let key = if can_run_up && is_in_file {
            Key::WILL_NOT_START_IN_FILE
        } else {
            Key::WILL_NOT_START
        };
        found(key, None, values!(nodes = list(&nodes), what = lines))
    });
    let traps = traps.into_iter().map(|(trap, nodes)| {
        let key = match trap {
            Trap::LeavesCluster => Key::WILL_NOT_START_ALONE,
            Trap::NoCa => Key::WILL_NOT_START_CA,
            Trap::Disabled if can_run_up => Key::NOT_ENABLED,
            Trap::Disabled => Key::NOT_ENABLED_BY_HAND,
            Trap::TimerDisabled => Key::NOT_ENABLED_TIMER,
        };
        found(key, None, values!(nodes = list(&nodes)))
    });
    refusals.chain(traps).collect()
}
