//! Read-only surveys of nodes, used by the workers and by commands that need no run.

pub(crate) mod database;
pub(super) mod examine;
#[warn(clippy::disallowed_methods)] // pure
pub(super) mod restriction;
pub(crate) mod service;
#[warn(clippy::disallowed_methods)] // pure
pub(super) mod tls;

use std::{collections::BTreeMap, sync::Arc};

use self::examine::Examination;
use super::{
    connector::{Connection, Connector},
    diagnose::failures::{etcd_login, survey_failed},
    download,
    etcd::discover,
    exec::{output_lines, root_call, run_one, unix_ms},
    vault::Vault,
};
use crate::{
    base::parallel::in_parallel,
    cluster::{Cluster, Etcd, Member, MemberName},
    logic::{
        diagnose::common_mistakes,
        findings::{Diagnosis, FindingId},
        reconcile::KnownCluster,
        record::Intent,
        script::{Script, Step, Task, task::probe_passed},
        steps::{
            NodeContext, NodeFiles, SurveyedNode,
            install::tarball::{self, CAN_INSTALL_CA_BUNDLE, CANNOT_DOWNLOAD, RelayedArchive},
        },
        survey::{
            self, Answer, Facts, ParseFactsError,
            readiness::{self, Readiness},
        },
        training::manual::{self, Assistance, ShellUser},
    },
    runtime::ssh::{Call, Cancel, Host, HostError, ScriptOutput},
};

/// Surveys a node and queries its etcd. Returns `Ok(Err(_))` if the survey's output is malformed.
///
/// # Errors
/// If the survey script could not be run.
pub fn survey(
    host: &mut dyn Host,
    cluster: &Cluster,
    member: &Member,
) -> Result<Result<Facts, ParseFactsError>, HostError> {
    let (_, surveyed) = survey_after(None, host, cluster, member, &cluster.etcd)?;
    let mut facts = surveyed.map(|node| node.facts);
    if let Ok(facts) = &mut facts {
        facts.queries.running = discover::running_etcd(host, member, facts, None)?;
    }
    Ok(facts)
}

/// The address that the node's SSH connection comes from, if the node can tell.
pub fn caller(host: &mut dyn Host) -> Option<std::net::IpAddr> {
    let output = run_one(host, &survey::firewall_survey::caller_script()).ok()?;
    survey::firewall_survey::FirewallSurvey::parse(&output).caller
}

/// Why a node could not be surveyed. The message is a lower-case clause.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SurveyError {
    #[error(transparent)]
    Host(HostError),
    #[error("the survey {0}")]
    Malformed(ParseFactsError),
}

/// Surveys a node that is in no cluster file.
pub(crate) fn survey_alone(host: &mut dyn Host) -> Result<Facts, SurveyError> {
    let output = run_one(host, &survey::script_alone()).map_err(SurveyError::Host)?;
    Facts::parse(&output, unix_ms()).map_err(SurveyError::Malformed)
}

/// Runs `first` and then the survey, in one round trip.
pub(super) fn survey_after(
    first: Option<&Script>,
    host: &mut dyn Host,
    cluster: &Cluster,
    member: &Member,
    etcd: &Arc<Etcd>,
) -> Result<(Option<ScriptOutput>, Result<SurveyedNode, ParseFactsError>), HostError> {
    let script = survey::script(cluster, member);
    let mut clock_received_ms = 0;
    let calls: Vec<_> = first.into_iter().chain([&script]).map(root_call).collect();
    let mut answers = host.run(&calls, &mut |_, _, line| {
        if line.starts_with("clock ") {
            clock_received_ms = unix_ms();
        }
    })?;

    let output = answers.pop().map_or_default(|answer| answer.stdout);
    let surveyed = Facts::parse(&output, clock_received_ms).map(|mut facts| {
        facts.find_previous_data_dir(cluster);
        SurveyedNode::new(facts, etcd, &cluster.backup)
    });
    Ok((answers.pop(), surveyed))
}

/// Probes a node that may become a member. `known` is the cluster in `cluster.lock`.
pub(super) fn probe_readiness(
    host: &mut dyn Host,
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    known: Option<&KnownCluster>,
) -> Result<Answer<Readiness>, HostError> {
    let is_member = facts.owner().is_some_and(|(_, id)| {
        facts.was_set_up() || known.is_some_and(|known| known.cluster == id)
    });
    if is_member {
        return Ok(Answer::NotAsked);
    }
    let output = run_one(host, &readiness::script(cluster, member, facts))?;
    Ok(Answer::Found(Readiness::parse(&output)))
}

/// Checks whether a node can download the etcd release, if it needs to. If not, this computer tries.
pub(super) fn check_release_download(
    host: &mut dyn Host,
    cluster: &Cluster,
    member: &Member,
    SurveyedNode { facts, inputs }: &mut SurveyedNode,
    cancel: &Cancel,
    on_progress: &mut dyn FnMut(u64),
) -> Result<(), HostError> {
    let Some(script) = tarball::trial_download(cluster, member, facts, inputs) else {
        return Ok(());
    };
    let text = script.text_with_login();
    let call = Call { script: text.reveal(), ..root_call(&script) };
    let mut answers = host.run(&[call], &mut |_, _, _| {})?;
    for pause in download::RETRY_PAUSES {
        let is_interrupted =
            |trial| download::fails_with(&[FindingId::ReleaseInterrupted], &member.name, trial);
        if !answers.iter().any(is_interrupted) || cancel.sleep(pause) {
            break;
        }
        answers = host.run(&[call], &mut |_, _, _| {})?;
    }
    let Some(answer) = answers.first() else { return Ok(()) };

    let needs_upload = matches!(answer.status, CANNOT_DOWNLOAD | CAN_INSTALL_CA_BUNDLE);
    if needs_upload && let Some((version, url)) = tarball::missing_archive(cluster, facts, inputs) {
        // Any script keeps the node's lock.
        let mut heartbeat = Ok(String::new());
        let file = download::archive(&url, cancel, &mut |bytes| {
            on_progress(bytes);
            if heartbeat.is_ok() {
                heartbeat = run_one(host, &Script::new(":\n"));
            }
        });
        heartbeat?;
        if cancel.is_cancelled() {
            return Err(HostError::Cancelled);
        }
        if file.is_err() && answer.status == CAN_INSTALL_CA_BUNDLE {
            // The node may reach a source that this computer cannot, once it has installed the bundle.
            return Ok(());
        }
        inputs.relayed_archive = Some(RelayedArchive { version, file });
    }

    facts.queries.download_error = match answer.status {
        0 => Answer::Absent,
        status if needs_upload || status == 1 => Answer::or_unknown(output_lines(answer).pop()),
        _ => Answer::Unknown,
    };
    Ok(())
}

/// Logs in to a node and surveys it.
fn connect_and_survey(
    cluster: &Cluster,
    member: &Member,
    files: &NodeFiles,
    connector: &dyn Connector,
) -> Result<(Connection, SurveyedNode), Box<Diagnosis>> {
    let survey_failed = |reason: &str| Box::new(survey_failed(&member.name, reason));
    let connection = connector.connect(member, &Cancel::default());
    let mut connection = connection.map_err(|failure| Box::new(failure.finding))?;
    match survey_after(None, connection.host.as_mut(), cluster, member, &files.etcd)
        .map(|(_, surveyed)| surveyed)
    {
        Ok(Ok(surveyed)) => Ok((connection, surveyed.for_files(files))),
        Ok(Err(error)) => Err(survey_failed(&format!("the survey {error}"))),
        Err(error) => Err(survey_failed(&error.to_string())),
    }
}

/// Surveys all nodes in parallel.
///
/// # Errors
/// One finding for each node that could not be surveyed.
pub fn survey_all(
    cluster: &Cluster,
    node_files: &BTreeMap<MemberName, NodeFiles>,
    vault: Option<&Vault>,
    connector: &dyn Connector,
    known: Option<&KnownCluster>,
) -> Result<BTreeMap<MemberName, SurveyedNode>, Vec<Diagnosis>> {
    let survey_node = |member: &Member| -> Result<SurveyedNode, Box<Diagnosis>> {
        let files = node_files
            .get(&member.name)
            .ok_or_else(|| survey_failed(&member.name, "it has no certificate"))?;
        let (mut connection, mut surveyed) = connect_and_survey(cluster, member, files, connector)?;

        let examination = Examination {
            cluster,
            member,
            files,
            vault,
            known,
            unreachable: &[],
            intent: Intent::Up,
        };
        match complete_survey(&examination, connection.host.as_mut(), &mut surveyed) {
            Ok(()) => Ok(surveyed),
            Err(HostError::EtcdLogin(error)) => Err(etcd_login(&member.name, error).into()),
            Err(error) => Err(survey_failed(&member.name, &error.to_string()).into()),
        }
    };

    let mut surveys = BTreeMap::new();
    let mut findings = Vec::new();
    for (member, answer) in cluster.members.iter().zip(in_parallel(&cluster.members, survey_node)) {
        match answer {
            Ok(Ok(surveyed)) => {
                surveys.insert(member.name.clone(), surveyed);
            }
            Ok(Err(finding)) => findings.push(*finding),
            Err(_) => {
                findings.push(survey_failed(&member.name, "internal error; please report it"));
            }
        }
    }

    if !findings.is_empty() {
        return Err(findings);
    }
    Ok(surveys)
}

/// Adds everything to a survey that `up` would know before it plans.
fn complete_survey(
    examination: &Examination<'_>,
    host: &mut dyn Host,
    surveyed: &mut SurveyedNode,
) -> Result<(), HostError> {
    let Examination { cluster, member, known, .. } = *examination;
    examination.run(host, surveyed, &mut None)?;
    surveyed.facts.queries.readiness =
        probe_readiness(host, cluster, member, &surveyed.facts, known)?;
    check_release_download(host, cluster, member, surveyed, &Cancel::default(), &mut drop)
}

/// The probe results of one step on a node.
#[derive(Clone, Debug)]
pub struct ObservedStep {
    pub step: Step,
    pub tasks: Vec<ObservedTask>,
    /// The output of the probe for common mistakes.
    pub mistake_output: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct ObservedTask {
    pub task: Task,
    pub is_done: bool,
    /// The output of the task's probe.
    pub differences: Vec<String>,
}

/// Finds the first incomplete step on a node. Returns `None` if all steps are done.
///
/// # Errors
/// If the node could not be surveyed or probed.
pub fn first_incomplete_step(
    cluster: &Cluster,
    member: &Member,
    files: &NodeFiles,
    connector: &dyn Connector,
) -> Result<Option<ObservedStep>, Box<Diagnosis>> {
    let (mut connection, surveyed) = connect_and_survey(cluster, member, files, connector)?;
    let node = NodeContext::new(cluster, member, files, &surveyed);
    let host = connection.host.as_mut();

    for step in Step::BOOTSTRAP.into_iter().filter(|step| step.has_tasks()) {
        let step_tasks = manual::tasks(step, &node, Assistance::None, ShellUser(&connection.user));
        let mistake_probe = common_mistakes::probe(step);
        let scripts: Vec<_> =
            step_tasks.iter().map(|task| &task.probe).chain(&mistake_probe).collect();
        let calls: Vec<_> = scripts.into_iter().map(root_call).collect();
        let answers = host
            .run(&calls, &mut |_, _, _| {})
            .map_err(|error| Box::new(survey_failed(&member.name, &error.to_string())))?;

        if answers.iter().take(step_tasks.len()).any(|answer| answer.status != 0) {
            let mistake_output = answers.get(step_tasks.len()).map_or_default(output_lines);
            let tasks = step_tasks.into_iter().zip(&answers).map(|(task, answer)| ObservedTask {
                task,
                is_done: probe_passed(answer.status),
                differences: output_lines(answer),
            });
            return Ok(Some(ObservedStep { step, tasks: tasks.collect(), mistake_output }));
        }
    }
    Ok(None)
}
