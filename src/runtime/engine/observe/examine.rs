//! Completes a node's survey with everything else that the planner needs. Read-only.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use super::{database, restriction, service, tls};
use crate::{
    cluster::{Cluster, Member, MemberName},
    logic::{
        plan::Rules,
        reconcile::{self, KnownCluster, start_over},
        record::Intent,
        script::{Task, TaskId, task_name},
        side_ports,
        steps::{NodeContext, NodeFiles, NodeInputs, Operation, SurveyedNode},
        survey::{
            self, Answer, Facts,
            attempt::{self, Attempt},
            inspect::{self, Inspection},
            listener,
        },
    },
    runtime::{
        engine::{
            etcd::{client, discover, gateway_user},
            exec::{output_lines, root_call, run_one, unix_ms},
            vault::Vault,
        },
        ssh::{Host, HostError, ScriptOutput},
    },
};

/// Only `up` waits longer than this for the revision of a large database.
const SHORT_READ_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a node that looks unchanged is not probed again.
const MAX_DRIFT_AGE: Duration = Duration::from_mins(5);
/// How long a probe's result is cached.
const MAX_OUTPUT_AGE: Duration = Duration::from_secs(3);
/// The logged output of a probe that did not run.
const SKIPPED: &str = "probe skipped: the survey has just checked this\n";

pub(crate) struct Examination<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) member: &'a Member,
    pub(crate) files: &'a NodeFiles,
    /// `None`: this computer has no certificates yet.
    pub(crate) vault: Option<&'a Vault>,
    pub(crate) known: Option<&'a KnownCluster>,
    pub(crate) unreachable: &'a [MemberName],
    pub(crate) intent: Intent,
}

/// The last probes of a node. They are valid only until a task changes it.
pub(crate) struct ProbeCache {
    probed_at: Instant,
    facts: Facts,
    /// Keyed by the probe's script.
    outputs: BTreeMap<String, (TaskId, ScriptOutput)>,
}

impl ProbeCache {
    /// The result of a probe that has just run, or that the survey has just answered.
    pub(crate) fn recent_output(&self, task: &Task) -> Option<ScriptOutput> {
        if !self.is_recent() {
            return None;
        }
        if let Some((_, answer)) = self.outputs.get(&task.probe.text) {
            return Some(answer.clone());
        }
        task.passed_in_survey.then(|| ScriptOutput {
            status: 0,
            stdout: SKIPPED.to_owned(),
            stderr: String::new(),
            duration: Duration::ZERO,
        })
    }

    /// The process of an etcd that the survey has just seen active.
    pub(crate) fn active_pid(&self) -> Option<u32> {
        if self.is_recent() { self.facts.active_pid() } else { None }
    }

    fn is_recent(&self) -> bool {
        self.probed_at.elapsed() < MAX_OUTPUT_AGE
    }

    fn is_valid_for(&self, now: &Facts) -> bool {
        let old = &self.facts;
        self.probed_at.elapsed() < MAX_DRIFT_AGE
            && old.unit == now.unit
            && old.process == now.process
            && old.files == now.files
            && old.generated_files == now.generated_files
            && old.file_modes == now.file_modes
            && old.settings_lines == now.settings_lines
            && old.interrupted == now.interrupted
            && old.leftovers == now.leftovers
            && old.departures == now.departures
    }

    fn drift(&self) -> BTreeMap<TaskId, Vec<String>> {
        let failed = self.outputs.values().filter(|(_, answer)| answer.status != 0);
        failed.map(|(id, answer)| (id.clone(), output_lines(answer))).collect()
    }
}

impl Examination<'_> {
    pub(crate) fn run(
        &self,
        host: &mut dyn Host,
        SurveyedNode { facts, inputs }: &mut SurveyedNode,
        probes: &mut Option<ProbeCache>,
    ) -> Result<(), HostError> {
        let timeout = if self.intent == Intent::Up {
            inspect::read_timeout(facts)
        } else {
            SHORT_READ_TIMEOUT
        };
        let applies_file =
            self.intent == Intent::Up && inputs.request.operation == Operation::Apply;
        // A member that records any defaults was set up with the backups too.
        if facts.data.is_some() && facts.defaults.is_none() && !applies_file {
            inputs.postpone_default_backups(facts);
        }
        // Clients are waiting, and the record of the move has all that the planner needs.
        if facts.tls_move.is_some() && facts.process.is_none() {
            return Ok(());
        }

        if facts.data.is_some() {
            self.inspect(host, facts, inputs, probes, timeout)?;
        } else if inspect::has_flags_to_check(facts, &inputs.etcd)
            || inspect::has_failed_without_data(facts)
        {
            let output =
                run_one(host, &inspect::script(self.cluster, facts, &inputs.etcd, timeout, false))?;
            facts.queries.inspection = Inspection::parse(&output);
        }
        check_metrics_ports(host, facts, inputs)?;

        facts.queries.running = discover::running_etcd(host, self.member, facts, self.vault)?;
        self.postpone_backups_without_login(facts, inputs);
        if matches!(self.intent, Intent::Up | Intent::Check) {
            facts.queries.gateway_users = gateway_user::find(host, self.files, facts)?;
            service::read(host, facts)?;
            facts.queries.attempt = self.read_attempt(host, facts, inputs)?;
        }

        let is_restore =
            matches!(inputs.request.operation, Operation::Restore(_) | Operation::Recover)
                || facts.restored.as_ref().is_some_and(|record| {
                    record.pending.is_some() || record.awaits_members(self.cluster, facts)
                });
        if is_restore && facts.owner().is_some() {
            facts.queries.authentication =
                Answer::or_unknown(database::authentication(host, facts.data_dir(self.cluster)));
        }

        // No peer can reach a stranded member, so only its revision matters.
        if facts.is_stranded() && facts.data.is_some() {
            facts.queries.inspection.revision = facts.running().and_then(|etcd| etcd.revision);
            facts.queries.running = Answer::Unknown;
        }
        self.query_peer_port(host, facts, timeout);
        self.query_remote_members(host, facts, inputs)
    }

    /// A default must not block a run, so backups that could not log in to etcd wait for a later one.
    fn postpone_backups_without_login(&self, facts: &mut Facts, inputs: &mut NodeInputs) {
        if inputs.backup.policy.is_none()
            || reconcile::missing_backup_login(facts, self.files).is_none()
        {
            return;
        }
        inputs.postpone_default_backups(facts);
        if inputs.backup.policy.is_none()
            && let Some(drift) = facts.queries.drift.found_mut()
        {
            drift.retain(|task, _| task.name != task_name::BACKUP_SCHEDULE);
        }
    }

    /// Asks a member that has given no member list on its peer port, which needs no quorum.
    fn query_peer_port(&self, host: &mut dyn Host, facts: &mut Facts, timeout: Duration) {
        let Some(vault) = self.vault else { return };
        let has_list = facts.running().is_some_and(|etcd| !etcd.members.is_empty());
        let listens = facts.process.is_some() && !facts.is_stranded();
        if has_list || !listens || self.intent != Intent::Up {
            return;
        }

        facts.queries.peer_members =
            Answer::or_unknown(client::members_without_quorum(host, self.member, vault));
        if facts.is_unresponsive() && facts.queries.peer_members.is_found() {
            facts.queries.inspection.revision =
                client::revision_without_quorum(host, self.member, vault, timeout);
        }
    }

    /// Asks, from this node, the members that the run does not survey itself.
    fn query_remote_members(
        &self,
        host: &mut dyn Host,
        facts: &mut Facts,
        inputs: &NodeInputs,
    ) -> Result<(), HostError> {
        let others = reconcile::addresses_to_query(
            self.cluster,
            facts,
            self.known,
            self.unreachable,
            Rules::ALL,
        );
        if others.is_empty() || facts.owner().is_none() {
            return Ok(());
        }

        let output =
            run_one(host, &survey::local_etcd::query_remote(facts, &inputs.etcd, &others))?;
        let answer = |address: &_| survey::local_etcd::parse(&output, &format!("{address}"));
        facts.queries.remote_members = Answer::Found(others.iter().filter_map(answer).collect());
        Ok(())
    }

    fn read_attempt(
        &self,
        host: &mut dyn Host,
        facts: &Facts,
        inputs: &NodeInputs,
    ) -> Result<Answer<Attempt>, HostError> {
        if !start_over::is_possible(&inputs.request, self.known)
            || start_over::is_known_member(self.cluster, facts)
        {
            return Ok(Answer::NotAsked);
        }
        if !attempt::has_traces(facts) {
            return Ok(Answer::Absent);
        }

        let output = run_one(host, &attempt::script(self.cluster, facts))?;
        Ok(Answer::or_absent(Attempt::parse(&output, facts)))
    }

    /// Adds the hash of a serving member's data to its facts.
    pub(crate) fn hash_data(&self, host: &mut dyn Host, facts: &mut Facts, revision: u64) {
        let serves = facts.has_quorum();
        let vault = if serves { self.vault } else { None };
        let identity = vault.and_then(|vault| client::identity_for(vault, &self.member.name).ok());
        let timeout = inspect::read_timeout(facts);
        facts.queries.data_hash = Answer::or_unknown(identity.and_then(|identity| {
            client::data_hash(host, self.member, &identity, Some(revision), timeout)
        }));
    }

    /// The inspection and all probes take one round trip.
    fn inspect(
        &self,
        host: &mut dyn Host,
        facts: &mut Facts,
        inputs: &NodeInputs,
        probes: &mut Option<ProbeCache>,
        timeout: Duration,
    ) -> Result<(), HostError> {
        probes.take_if(|probes| !probes.is_valid_for(facts));
        let Self { member, files, .. } = *self;
        let cluster = &*facts.before_data_move(self.cluster);
        let is_due = probes.is_none() && matches!(self.intent, Intent::Up | Intent::Check);
        let tasks = is_due.then(|| {
            let mut tasks =
                reconcile::probes(&NodeContext { cluster, member, files, facts, inputs });
            tasks.retain(|task| !task.passed_in_survey);
            tasks
        });

        let script = inspect::script(
            cluster,
            facts,
            &inputs.etcd,
            timeout,
            !tls::is_identical(files, facts),
        );
        let scripts = tasks.iter().flatten().map(|task| &task.probe).chain([&script]);
        let mut answers =
            host.run(&scripts.map(root_call).collect::<Vec<_>>(), &mut |_, _, _| {})?;

        if let Some(answer) = answers.pop() {
            facts.queries.inspection = Inspection::parse(&answer.stdout);
        }
        if let Some(tasks) = tasks {
            let answers = tasks.into_iter().zip(answers);
            let answers =
                answers.map(|(task, answer)| (task.probe.text, (task.id, answer))).collect();
            *probes = Some(ProbeCache {
                probed_at: Instant::now(),
                facts: facts.clone(),
                outputs: answers,
            });
        }
        facts.queries.drift =
            probes.as_ref().map(ProbeCache::drift).map_or(Answer::NotAsked, Answer::Found);

        self.compare_certificates(facts, inputs);
        Ok(())
    }

    fn compare_certificates(&self, facts: &mut Facts, inputs: &NodeInputs) {
        let Some(vault) = self.vault.filter(|vault| !vault.lacks_certificates()) else { return };
        let now = (unix_ms() + facts.ahead_ms) / 1000;
        facts.queries.tls = Answer::Found(tls::compare(self.files, facts, now));
        facts.queries.refuses_local_certificates = Answer::Found(
            restriction::refuses_local_certificates(facts, &inputs.etcd, vault.node_files()),
        );
    }
}

/// Finds other programs on the ports where etcd would begin to serve its metrics.
fn check_metrics_ports(
    host: &mut dyn Host,
    facts: &mut Facts,
    inputs: &NodeInputs,
) -> Result<(), HostError> {
    let wanted = side_ports::new_metrics_listeners(&inputs.etcd, facts);
    if !wanted.is_empty() {
        let output = run_one(host, &listener::script(&wanted))?;
        facts.queries.on_metrics_port =
            Answer::or_absent(listener::in_the_way(&output, &wanted, facts));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::{Script, Step};

    #[test]
    fn promise_1_a_probe_is_skipped_whole_only_right_after_the_survey_and_says_so() {
        let cache = |age| ProbeCache {
            probed_at: Instant::now().checked_sub(age).unwrap(),
            facts: Facts::default(),
            outputs: BTreeMap::new(),
        };
        let task = Task::new(Step::Start, "a", "A", Script::new("true\n"), Script::new(":\n"));
        assert!(cache(Duration::ZERO).recent_output(&task).is_none());
        let task = task.passed_in_survey(true);
        let output = cache(Duration::ZERO).recent_output(&task).unwrap();
        assert_eq!((output.status, output.stdout.as_str()), (0, SKIPPED));
        assert!(cache(MAX_OUTPUT_AGE).recent_output(&task).is_none());
    }
}
