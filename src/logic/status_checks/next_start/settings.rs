//! Compares the settings of the next start with those of the running etcd.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use super::{
    facts::{Settings, StartFacts},
    questions::Known,
};
use crate::logic::{
    reconcile::{NO_TICK_ADVANCE, PRE_VOTE},
    script::layout::APPLIED_RECORD,
    steps::{configure::env_file::normalize, install::drop_in},
    survey::Answer,
};

/// The package's unit passes this variable to etcd as flags.
const DAEMON_ARGS: &str = "DAEMON_ARGS";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ChangedSetting {
    pub variable: String,
    pub running: Option<String>,
    pub next: Option<String>,
}

/// Only root can read the process's variables. For other users, the record of the last run stands in
/// for them, if that run has seen this process.
pub(super) fn changes(facts: &StartFacts, known: &Known<'_>) -> Vec<ChangedSetting> {
    // Otherwise, a difference has a source that is not listed here, and no restart would end it.
    if !facts.knows_settings() || !may_have_changed(facts) {
        return Vec::new();
    }

    let recorded_at = facts.file(Path::new(APPLIED_RECORD)).found().map(|file| file.modified);
    let has_seen_process = facts.started.is_some() && recorded_at >= facts.started;
    match (&facts.running, known.record) {
        (Some(running), _) => differences(running, &facts.settings),
        (None, Some(record)) if has_seen_process => {
            let mut all = differences(&record.values.settings, known.in_own_file);
            all.retain(|change| record.setting(&change.variable) != Answer::Unknown);
            all
        }
        (None, _) => Vec::new(),
    }
}

fn differences(running: &Settings, next: &Settings) -> Vec<ChangedSetting> {
    // systemd adds variables of its own to those of the process.
    let of_etcd = running.keys().filter(|name| name.starts_with("ETCD_") || *name == DAEMON_ARGS);
    let variables: BTreeSet<_> = next.keys().chain(of_etcd).collect();
    let changes = variables.into_iter().map(|variable| {
        // etcd ignores an empty variable.
        let value = |all: &Settings| all.get(variable).filter(|value| !value.is_empty()).cloned();
        ChangedSetting { variable: variable.clone(), running: value(running), next: value(next) }
    });
    changes.filter(ChangedSetting::matters).collect()
}

pub(super) fn may_have_changed(facts: &StartFacts) -> bool {
    let files = facts.settings_files.iter().chain(&facts.unit_file).chain(&facts.drop_ins);
    let mut sources = files.map(PathBuf::as_path).chain([Path::new(drop_in::DIR)]);
    sources.any(|path| is_touched(facts, path) != Some(false))
}

/// Whether anything has happened to a file since etcd started, even if it has kept its date.
pub(super) fn is_touched(facts: &StartFacts, path: &Path) -> Option<bool> {
    let file = match facts.file(path) {
        Answer::Found(file) => file,
        // A file that is deleted changes its folder.
        Answer::Absent => return is_touched(facts, path.parent()?),
        _ => return None,
    };
    Some(file.changed > facts.started?)
}

impl ChangedSetting {
    fn matters(&self) -> bool {
        let Self { variable, running, next } = self;
        let meaning = |value: &Option<String>| Some(normalize(variable, value.as_ref()?));
        match (variable.as_str(), running.as_deref(), next.as_deref()) {
            // A member with data ignores these, and quorate rewrites them after the first start.
            ("ETCD_INITIAL_CLUSTER" | "ETCD_INITIAL_CLUSTER_TOKEN", ..)
            | ("ETCD_INITIAL_CLUSTER_STATE", _, None | Some("new" | "existing")) => false,
            // quorate's own restarts give these to the process, and to no file.
            (_, Some(value), None) => {
                ![PRE_VOTE, NO_TICK_ADVANCE].contains(&&*format!("{variable}={value}"))
            }
            _ => meaning(running) != meaning(next),
        }
    }
}
