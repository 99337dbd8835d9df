//! Surveys nodes without changing anything: for a worker, and for a plan without a run.

pub(super) mod examine;
#[warn(clippy::disallowed_methods)] // pure
pub(super) mod tls;

use std::{
    collections::BTreeMap,
    sync::Arc,
    thread,
    time::{SystemTime, UNIX_EPOCH},
};

use self::examine::Examination;
use super::{
    connector::{Connection, Connector},
    diagnose::failures::no_survey,
    etcd::discover,
    exec::{lines, read_only},
    vault::Vault,
};
use crate::{
    cluster::{Cluster, Etcd, Member, MemberName},
    event::{Finding, Intent, Step},
    ssh::{Answer, Call, Cancel, Host, HostError},
    steps,
    steps::{
        BadAnswer, Facts, Material, NodeContext, Script, Task, diagnose::common_mistakes,
        reconcile::KnownCluster, task::works, tasks,
    },
};

/// Surveys a node, and asks the etcd that runs there. `Ok(Err(…))` is an answer that is no survey.
///
/// # Errors
/// If the node gave no answer.
pub fn survey(
    host: &mut dyn Host,
    cluster: &Cluster,
    member: &Member,
    etcd: &Arc<Etcd>,
) -> Result<Result<Facts, BadAnswer>, HostError> {
    let (_, mut facts) = survey_after(None, host, cluster, member, etcd)?;
    if let Ok(facts) = &mut facts {
        facts.running = discover::ask(host, member, facts, None)?;
    }
    Ok(facts)
}

/// Surveys a node after it has run another text, which has its answer in the same round trip.
pub(super) fn survey_after(
    first: Option<&Script>,
    host: &mut dyn Host,
    cluster: &Cluster,
    member: &Member,
    etcd: &Arc<Etcd>,
) -> Result<(Option<Answer>, Result<Facts, BadAnswer>), HostError> {
    let script = steps::survey(cluster, member);
    let mut arrived = 0;
    let calls: Vec<_> = first.into_iter().chain([&script]).map(read_only).collect();
    let mut answers = host.run(&calls, &mut |_, _, line| {
        if line.starts_with("clock ") {
            arrived = unix_ms();
        }
    })?;
    let output = answers.pop().map(|a| a.stdout).unwrap_or_default();
    Ok((answers.pop(), Facts::read(&output, arrived).map(|facts| facts.wanting(etcd))))
}

/// Asks a node that lacks its release whether it can get it.
pub(super) fn try_release(
    host: &mut dyn Host,
    cluster: &Cluster,
    member: &Member,
    facts: &mut Facts,
) -> Result<(), HostError> {
    let Some(script) = steps::install::tarball::trial(cluster, member, facts) else {
        return Ok(());
    };
    let answers = host.run(&[read_only(&script)], &mut |_, _, _| {})?;
    let said = answers.first().filter(|answer| answer.status == 1).map(lines);
    facts.release_fault = said.and_then(|mut lines| lines.pop());
    Ok(())
}

/// Logs in to a node and surveys it.
fn enter(
    cluster: &Cluster,
    member: &Member,
    etcd: &Arc<Etcd>,
    connect: &dyn Connector,
) -> Result<(Connection, Facts), Box<Finding>> {
    let no = |reason: &str| Box::new(no_survey(&member.name, reason));
    let entry = connect.connect(member, &Cancel::default());
    let mut entry = entry.map_err(|no_entry| Box::new(no_entry.finding))?;
    match survey_after(None, entry.host.as_mut(), cluster, member, etcd).map(|(_, facts)| facts) {
        Ok(Ok(facts)) => Ok((entry, facts)),
        Ok(Err(error)) => Err(no(&format!("the survey {error}"))),
        Err(error) => Err(no(&error.to_string())),
    }
}

/// Surveys all nodes at once, and changes nothing.
///
/// # Errors
/// What is wrong with each node that gave no answer.
pub fn survey_all(
    cluster: &Cluster,
    materials: &BTreeMap<MemberName, Material>,
    vault: Option<&Vault>,
    connect: &dyn Connector,
    known: Option<&KnownCluster>,
) -> Result<BTreeMap<MemberName, Facts>, Vec<Finding>> {
    let look = |member: &Member| -> Result<Facts, Box<Finding>> {
        let files = materials
            .get(&member.name)
            .ok_or_else(|| no_survey(&member.name, "it has no certificate"))?;
        let (mut entry, mut facts) = enter(cluster, member, &files.etcd, connect)?;
        let host = entry.host.as_mut();
        Examination { cluster, member, files, vault, known, unreachable: &[], intent: Intent::Up }
            .run(host, &mut facts, &mut None)
            .and_then(|()| try_release(host, cluster, member, &mut facts))
            .map_err(|error| Box::new(no_survey(&member.name, &error.to_string())))?;
        Ok(facts)
    };
    let (mut facts, mut findings) = (BTreeMap::new(), Vec::new());
    let answers: Vec<_> = thread::scope(|scope| {
        let asked: Vec<_> = cluster.members.iter().map(|m| (m, scope.spawn(|| look(m)))).collect();
        asked.into_iter().map(|(m, thread)| (m, thread.join())).collect()
    });
    for (member, answer) in answers {
        match answer {
            Ok(Ok(found)) => {
                facts.insert(member.name.clone(), found);
            }
            Ok(Err(finding)) => findings.push(*finding),
            // A bug there is that node's failure.
            Err(_) => findings.push(no_survey(&member.name, "internal error; please report it")),
        }
    }
    if !findings.is_empty() {
        return Err(findings);
    }
    Ok(facts)
}

/// A step on a node, as it was looked at.
#[derive(Clone, Debug)]
pub struct ObservedStep {
    /// Which.
    pub step: Step,
    /// Its tasks, whether each holds, and what its probe said.
    pub tasks: Vec<(Task, bool, Vec<String>)>,
    /// What was read beside them.
    pub beside: Vec<String>,
}

/// The first step that does not hold on a node as a whole; `None`: all hold.
///
/// # Errors
/// What is wrong with a node that gave no answer.
pub fn first_open(
    cluster: &Cluster,
    member: &Member,
    files: &Material,
    connect: &dyn Connector,
) -> Result<Option<ObservedStep>, Box<Finding>> {
    let (mut entry, facts) = enter(cluster, member, &files.etcd, connect)?;
    let node = NodeContext { cluster, member, files, facts: &facts };
    let host = entry.host.as_mut();
    for step in Step::BOOTSTRAP.into_iter().filter(|step| step.has_tasks()) {
        let (todo, look) = (tasks(step, &node), common_mistakes::probe(step));
        let scripts: Vec<_> = todo.iter().map(|task| &task.holds).chain(&look).collect();
        let calls: Vec<_> = scripts.into_iter().map(read_only).collect();
        let answers = host
            .run(&calls, &mut |_, _, _| {})
            .map_err(|error| Box::new(no_survey(&member.name, &error.to_string())))?;
        if answers.iter().zip(&todo).any(|(answer, _)| answer.status != 0) {
            let beside = answers.get(todo.len()).map(lines).unwrap_or_default();
            let seen =
                |(task, answer): (Task, &Answer)| (task, works(answer.status), lines(answer));
            let tasks = todo.into_iter().zip(&answers).map(seen).collect();
            return Ok(Some(ObservedStep { step, tasks, beside }));
        }
    }
    Ok(None)
}

pub(super) fn unix_ms() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or_default()
}
