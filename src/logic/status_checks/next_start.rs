//! Finds what a running member would stumble over at its next start, whatever the folder says.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::Observed;
use crate::{
    cluster::{MemberName, etcd::variable},
    event::words::list,
    logic::{
        findings::{Diagnosis, Key, found, values},
        reconcile::folder_age::FolderAge,
        script::{Script, ScriptBuilder},
        survey::{
            inspect::{EXCLUDED_FLAGS, FATAL},
            settings::MANAGED_PATTERN,
        },
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NextStart {
    /// systemd is known not to start etcd at boot.
    is_disabled: bool,
    /// The variables in the settings file with which the installed etcd does not start.
    pub refused: BTreeSet<String>,
}

impl NextStart {
    /// Needs the functions and variables of `NodeValues::function`.
    pub(super) fn script() -> ScriptBuilder {
        let excluded = EXCLUDED_FLAGS.map(variable).join("|");
        Script::builder()
            .var("untried", format!("{MANAGED_PATTERN}|ETCD_DISCOVERY_[A-Z_]*|{excluded}"))
            .include(FATAL)
            .include(include_str!("next_start.sh"))
    }

    pub(super) fn parse(output: &str) -> Self {
        let refused = output.lines().filter_map(|line| line.strip_prefix("refuses "));
        Self {
            is_disabled: output.lines().any(|line| line == "not-enabled"),
            refused: refused.map(str::to_owned).collect(),
        }
    }
}

/// An older folder cannot run `up`, so it gets the remedy by hand.
pub(super) fn findings(observed: &Observed<'_>, age: FolderAge) -> Vec<Diagnosis> {
    let can_run_up = age == FolderAge::Current;
    let is_in_file =
        |key: &String| observed.spec.etcd.variables().any(|(wanted, _)| wanted == *key);

    let mut disabled = Vec::new();
    let mut refusals: BTreeMap<_, Vec<&MemberName>> = BTreeMap::new();
    for (node, report) in observed.reports_of_running_members() {
        let NextStart { is_disabled, refused } = &report.next_start;
        if *is_disabled {
            disabled.push(node);
        }
        if !refused.is_empty() {
            let settings = &report.files.values.settings;
            let line = |key| Some(format!("{key}={}", settings.get(key)?));
            let lines = refused.iter().filter_map(line).join(" with ");
            refusals.entry((lines, refused.iter().all(is_in_file))).or_default().push(node);
        }
    }

    let refusals = refusals.into_iter().map(|((lines, is_in_file), nodes)| {
        let key = if can_run_up && is_in_file {
            Key::SETTING_REFUSED_IN_FILE
        } else {
            Key::SETTING_REFUSED
        };
        found(key, None, values!(nodes = list(&nodes), what = lines))
    });
    let key = if can_run_up { Key::NOT_ENABLED } else { Key::NOT_ENABLED_BY_HAND };
    let disabled =
        (!disabled.is_empty()).then(|| found(key, None, values!(nodes = list(&disabled))));
    refusals.chain(disabled).collect()
}
