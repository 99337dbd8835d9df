//! Completes a node's survey with everything else that the planner needs. Read-only.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use super::{tls, unix_ms};
use crate::{
    cluster::{Cluster, Member, MemberName},
    engine::{
        etcd::{client, discover},
        exec::{lines, read_only, run_one},
        vault::Vault,
    },
    event::{Intent, TaskId},
    plan::Rules,
    ssh::{Answer, Host, HostError},
    steps,
    steps::{
        Facts, Material, NodeContext, Script, reconcile,
        reconcile::KnownCluster,
        survey::{inspect, inspect::Inspection},
    },
};

/// Only `up` waits longer than this for the revision of a large database.
const QUICK_READ: Duration = Duration::from_secs(10);
/// How long a node that looks unchanged is not probed again.
const MAX_DRIFT_AGE: Duration = Duration::from_mins(5);
/// How long a probe's result is cached.
const MAX_ANSWER_AGE: Duration = Duration::from_secs(3);

pub(crate) struct Examination<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) member: &'a Member,
    pub(crate) files: &'a Material,
    /// `None`: this computer has no certificates yet.
    pub(crate) vault: Option<&'a Vault>,
    pub(crate) known: Option<&'a KnownCluster>,
    pub(crate) unreachable: &'a [MemberName],
    pub(crate) intent: Intent,
}

/// The last probes of a node. They are valid only until a task changes it.
pub(crate) struct Probes {
    at: Instant,
    facts: Facts,
    /// Keyed by the probe's script.
    answers: BTreeMap<String, (TaskId, Answer)>,
}

impl Probes {
    pub(crate) fn recent_answer(&self, script: &Script) -> Option<Answer> {
        let (_, answer) = self.answers.get(&script.text)?;
        (self.at.elapsed() < MAX_ANSWER_AGE).then(|| answer.clone())
    }

    fn still_apply(&self, now: &Facts) -> bool {
        let old = &self.facts;
        self.at.elapsed() < MAX_DRIFT_AGE
            && (&old.unit, &old.process, &old.files, &old.settings_lines, old.interrupted)
                == (&now.unit, &now.process, &now.files, &now.settings_lines, now.interrupted)
    }

    fn drift(&self) -> BTreeMap<TaskId, Vec<String>> {
        let failed = self.answers.values().filter(|(_, answer)| answer.status != 0);
        failed.map(|(id, answer)| (id.clone(), lines(answer))).collect()
    }
}

impl Examination<'_> {
    pub(crate) fn run(
        &self,
        host: &mut dyn Host,
        facts: &mut Facts,
        probes: &mut Option<Probes>,
    ) -> Result<(), HostError> {
        let timeout =
            if self.intent == Intent::Up { inspect::read_timeout(facts) } else { QUICK_READ };
        if facts.data.is_some() {
            self.inspect(host, facts, probes, timeout)?;
        } else if inspect::has_flags_to_check(facts) {
            let output = run_one(host, &inspect::script(self.cluster, facts, timeout, false))?;
            facts.inspection = Inspection::read(&output);
        }
        facts.running = discover::ask(host, self.member, facts, self.vault)?;
        // No peer can reach a stranded member, so only its revision matters.
        if facts.is_stranded() && facts.data.is_some() {
            facts.inspection.revision = facts.running.take().and_then(|etcd| etcd.revision);
        }
        let has_list = facts.running.as_ref().is_some_and(|etcd| !etcd.members.is_empty());
        let listens = facts.process.is_some() && !facts.is_stranded();
        if let Some(vault) =
            self.vault.filter(|_| listens && !has_list && self.intent == Intent::Up)
        {
            facts.peer_members = client::members_without_quorum(host, self.member, vault);
            if facts.is_silent() && facts.peer_members.is_some() {
                facts.inspection.revision =
                    client::revision_without_quorum(host, self.member, vault, timeout);
            }
        }
        let others = reconcile::addresses_to_ask(
            self.cluster,
            facts,
            self.known,
            self.unreachable,
            Rules::ALL,
        );
        if !others.is_empty() && facts.owner().is_some() {
            let output = run_one(host, &steps::survey::local_etcd::others(facts, &others))?;
            let answer =
                |address: &_| steps::survey::local_etcd::read(&output, &format!("{address}"));
            facts.others = others.iter().filter_map(answer).collect();
        }
        Ok(())
    }

    /// The inspection and all probes take one round trip.
    fn inspect(
        &self,
        host: &mut dyn Host,
        facts: &mut Facts,
        probes: &mut Option<Probes>,
        timeout: Duration,
    ) -> Result<(), HostError> {
        probes.take_if(|probes| !probes.still_apply(facts));
        let Self { cluster, member, files, .. } = *self;
        let is_due = probes.is_none() && matches!(self.intent, Intent::Up | Intent::Check);
        let tasks =
            is_due.then(|| reconcile::probes(&NodeContext { cluster, member, files, facts }));
        let script = inspect::script(cluster, facts, timeout, !tls::is_identical(files, facts));
        let scripts = tasks.iter().flatten().map(|task| &task.holds).chain([&script]);
        let mut answers =
            host.run(&scripts.map(read_only).collect::<Vec<_>>(), &mut |_, _, _| {})?;
        if let Some(answer) = answers.pop() {
            facts.inspection = Inspection::read(&answer.stdout);
        }
        if let Some(tasks) = tasks {
            let answers = tasks.into_iter().zip(answers);
            let answers =
                answers.map(|(task, answer)| (task.holds.text, (task.id, answer))).collect();
            *probes = Some(Probes { at: Instant::now(), facts: facts.clone(), answers });
        }
        facts.drift = probes.as_ref().map(Probes::drift);
        facts.tls =
            self.vault.map(|_| tls::compare(files, facts, (unix_ms() + facts.ahead_ms) / 1000));
        Ok(())
    }
}
