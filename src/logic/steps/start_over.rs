//! Stops an earlier attempt's etcd on one node, and renames its data and settings.

use std::time::Duration;

use itertools::Itertools;

use super::configure::{data_dir, env_file};
use crate::{
    base::words::list,
    cluster::Cluster,
    logic::{
        script::{
            Script, Step, Task, Transition,
            layout::{ATTEMPT_NOTE, ENV_FILE},
            task_name,
        },
        survey::{Facts, process},
    },
};

/// What starting over stops and renames on one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Teardown {
    /// The units that run nothing but etcd.
    pub units: Vec<String>,
    /// An etcd that has no unit of its own.
    pub pid: Option<u32>,
    pub data_dirs: Vec<String>,
    pub renames_settings: bool,
}

impl Teardown {
    pub fn new(cluster: &Cluster, facts: &Facts) -> Self {
        let process = facts.process.as_ref();
        let mut units = Vec::from_iter(process.and_then(|process| process.unit.clone()));
        // Even beside another etcd, this unit would take the ports once they are free.
        if facts.is_unit_started() || facts.has_boot_link {
            units.push(process::UNIT.to_owned());
        }

        // So would the stopped unit of a used cluster, at the next boot.
        let attempt = facts.queries.attempt.found();
        if attempt.is_some_and(|attempt| !attempt.content.is_unused()) {
            let stopped = facts.queries.services().filter(|service| service.etcd.pid == 0);
            let enabled = stopped.filter(|service| service.is_enabled && service.data.is_some());
            units.extend(enabled.map(|service| service.unit.clone()));
        }

        Self {
            units: units.into_iter().unique().collect(),
            pid: process.filter(|process| process.unit.is_none()).map(|process| process.pid),
            data_dirs: attempt.map_or_default(|found| found.data_dirs.clone()),
            renames_settings: facts.has_settings() && !has_token(cluster, facts),
        }
    }

    /// The names of the process and the units.
    pub fn stopped(&self) -> Vec<String> {
        let process = self.pid.map(|pid| format!("process {pid}"));
        process.into_iter().chain(self.units.clone()).collect()
    }

    /// The paths of the data and the settings.
    pub fn renamed(&self) -> Vec<String> {
        let settings = self.renames_settings.then(|| ENV_FILE.to_owned());
        self.data_dirs.iter().cloned().chain(settings).collect()
    }

    pub fn stop(&self) -> Task {
        let prelude = Script::builder()
            .var("units", self.units.join(" "))
            .var("pid", self.pid.map_or_default(|pid| pid.to_string()))
            .var("note", ATTEMPT_NOTE)
            .include(process::IS_ETCD);
        let probe = prelude.clone().include(include_str!("start_over/probe_stopped.sh"));
        let change = prelude.args(&self.data_dirs).include(include_str!("start_over/stop.sh"));
        let change = change.build().with_timeout(Duration::from_mins(5));

        let title = match self.stopped().as_slice() {
            [] => "Note where the earlier etcd's data is".to_owned(),
            names => format!("Stop {}", list(names)),
        };
        Task::new(Step::Reset, task_name::STOPPED, &title, probe.build(), change)
            .with_transition(Transition::Retired)
    }

    pub fn move_aside(&self, cluster: &Cluster) -> Task {
        let prelude = Script::builder()
            .var("settings", if self.renames_settings { ENV_FILE } else { "" })
            .var("note", ATTEMPT_NOTE)
            .args(&self.data_dirs);
        let probe = prelude.clone().include(include_str!("start_over/probe_moved.sh"));
        let change = data_dir::prelude(cluster)
            .include(prelude)
            .include(include_str!("start_over/move_aside.sh"));

        let title = match self.renamed().as_slice() {
            [] => "Remove quorate's note".to_owned(),
            paths => format!("Move {} aside", list(paths)),
        };
        Task::new(Step::Reset, task_name::DATA, &title, probe.build(), change.build())
    }
}

/// Whether the node's settings have the cluster's token, which no other cluster should have.
pub(crate) fn has_token(cluster: &Cluster, facts: &Facts) -> bool {
    env_file::value(facts, "ETCD_INITIAL_CLUSTER_TOKEN") == Some(cluster.token.as_str())
}
