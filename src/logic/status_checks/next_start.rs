//! Finds what a running member would stumble over at its next start, whatever the folder says.
//!
//! There is no list of mistakes. The running etcd proves that its start has worked, so the next one
//! works too if everything that it needs is there, is usable, and is still the same.

mod facts;
mod file;
mod needs;
mod questions;
mod settings;
#[cfg(test)]
pub(super) mod tests;

use std::{collections::BTreeMap, path::Path};

use itertools::Itertools;

use self::{
    facts::StartFacts,
    questions::{Answers, Fault, Known},
    settings::ChangedSetting,
};
use super::{Observed, drift::Drift, node_report::NodeReport};
use crate::{
    base::words::{count, list},
    cluster::{MemberName, fault_tolerance, secret_setting},
    logic::{
        connect::members_ca::MembersCa,
        findings::{Diagnosis, Key, values, warning},
        reconcile::folder_age::FolderAge,
        script::{
            Script, ScriptBuilder,
            layout::{
                CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, DROP_IN, ENV_FILE, KEY,
                LOCAL_UNIT_PATH, RELEASES_DIR,
            },
        },
        status::NoAnswerKind,
        steps::install::{drop_in, tarball},
    },
};

/// With this setting, a member drops all others from its member list at each start.
const FORCE_NEW_CLUSTER: &str = "ETCD_FORCE_NEW_CLUSTER";
/// The spellings that Go takes for true.
const TRUE: [&str; 6] = ["1", "t", "T", "TRUE", "true", "True"];
/// A finding names this many faults or changes on a node, and counts the others.
const NAMED: usize = 3;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NextStart {
    is_disabled: bool,
    is_timer_disabled: bool,
    /// `None` if etcd is not running, or if systemd does not answer this user.
    facts: Option<StartFacts>,
}

impl NextStart {
    /// Needs the functions and variables of `NodeValues::function`.
    pub(super) fn script() -> ScriptBuilder {
        Script::builder().include(include_str!("next_start/boot.sh")).include(StartFacts::script())
    }

    pub(super) fn parse(output: &str) -> Self {
        let has_line = |wanted| output.lines().any(|line| line == wanted);
        Self {
            is_disabled: has_line("not-enabled"),
            is_timer_disabled: has_line("timer-not-enabled"),
            facts: StartFacts::parse(output),
        }
    }
}

/// Nodes with the same kind of problem, in the same words, share a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Kind {
    LostData,
    /// A fault in a file that `up` writes again.
    OwnFile,
    OtherFault,
    LeavesCluster,
    Disabled,
    TimerDisabled,
    RestartPending,
}

/// A member that runs counts even if it does not answer: it may have lost its key. An older folder
/// cannot run `up`, so it gets a remedy by hand.
pub(super) fn findings(observed: &Observed<'_>, drift: &Drift<'_>) -> Vec<Diagnosis> {
    let can_run_up = drift.age == FolderAge::Current;
    let mut groups: BTreeMap<_, Vec<&MemberName>> = BTreeMap::new();
    for (node, report) in observed.reports {
        for problem in of_start(observed, drift, node, report) {
            groups.entry(problem).or_default().push(node);
        }
    }
    for (node, report) in observed.reports_of_running_members() {
        for kind in of_boot(report) {
            groups.entry((kind, String::new())).or_default().push(node);
        }
    }

    let with_lost_data = groups.iter().filter(|((kind, _), _)| *kind == Kind::LostData);
    let with_lost_data: Vec<_> = with_lost_data.flat_map(|(_, nodes)| nodes).copied().collect();
    let can_rejoin = with_lost_data.len() <= fault_tolerance(observed.polled.members.len());

    let mut all = Vec::new();
    if !can_rejoin {
        all.push(warning(Key::DELETED_DATA_QUORUM, None, values!(nodes = list(&with_lost_data))));
    }
    for ((kind, what), nodes) in groups {
        let key = match kind {
            Kind::LostData => {
                let of_node =
                    |node| warning(Key::DELETED_DATA_IN_STATUS, Some(node), values!(what = what));
                all.extend(nodes.into_iter().filter(|_| can_rejoin).map(of_node));
                continue;
            }
            Kind::OwnFile if can_run_up => Key::WILL_NOT_START_OWN_FILE,
            Kind::OwnFile | Kind::OtherFault => Key::WILL_NOT_START,
            Kind::LeavesCluster => Key::WILL_NOT_START_ALONE,
            Kind::Disabled if can_run_up => Key::NOT_ENABLED,
            Kind::Disabled => Key::NOT_ENABLED_BY_HAND,
            Kind::TimerDisabled => Key::NOT_ENABLED_TIMER,
            Kind::RestartPending => Key::RESTART_PENDING,
        };
        all.push(warning(key, None, values!(nodes = list(&nodes), what = what)));
    }
    all
}

/// What a start needs on a node, but could not be checked, as the end of a sentence.
pub(super) fn unchecked(
    observed: &Observed<'_>,
    node: &MemberName,
    report: &NodeReport,
) -> Option<String> {
    if !observed.is_managed {
        return Some("whether etcd can start again, because quorate has not set it up".to_owned());
    }
    let Some(answers) = ask(observed, node, report) else {
        return Some("whether etcd can start again, which systemd has not shown".to_owned());
    };
    let paths: Vec<_> = answers.unknown.iter().map(|path| path.display()).collect();
    (!paths.is_empty()).then(|| {
        format!("whether etcd can start again with {}, which this user cannot tell", list(&paths))
    })
}

fn ask(observed: &Observed<'_>, node: &MemberName, report: &NodeReport) -> Option<Answers> {
    let cluster = observed.polled;
    let mut texts = BTreeMap::from([(LOCAL_UNIT_PATH, tarball::unit::content(cluster))]);
    texts.extend(cluster.member(node).map(|own| (DROP_IN, drop_in::content(cluster, own))));
    // The folder's CA is known to work only if the members' certificates are from it.
    let files = observed.node_files.values().next();
    if let Some(files) = files.filter(|_| observed.members_ca.is_some_and(MembersCa::is_applied)) {
        texts.insert(CA, files.ca.clone());
        texts.extend(files.client.as_ref().map(|client| (CLIENT_CA, client.ca.clone())));
    }

    let known = Known {
        texts,
        record: report.history.record.as_ref(),
        in_own_file: &report.files.values.settings,
    };
    Some(questions::ask(report.next_start.facts.as_ref()?, &known))
}

/// What does harm although the running etcd has started with it.
fn of_boot(report: &NodeReport) -> impl Iterator<Item = Kind> {
    let NextStart { is_disabled, is_timer_disabled, .. } = report.next_start;
    let force = report.files.values.settings.get(FORCE_NEW_CLUSTER);
    let kinds = [
        force.is_some_and(|value| TRUE.contains(&value.as_str())).then_some(Kind::LeavesCluster),
        is_disabled.then_some(Kind::Disabled),
        is_timer_disabled.then_some(Kind::TimerDisabled),
    ];
    kinds.into_iter().flatten()
}

/// No restart is advised while one is known to do harm.
fn of_start(
    observed: &Observed<'_>,
    drift: &Drift<'_>,
    node: &MemberName,
    report: &NodeReport,
) -> Vec<(Kind, String)> {
    let Some(answers) = ask(observed, node, report) else { return Vec::new() };
    let Answers { faults, changed_files, changed_settings, .. } = answers;
    if !faults.is_empty() {
        let groups = faults.iter().into_group_map_by(|fault| kind_of(fault, observed));
        let describe =
            |faults: Vec<&Fault>| summary(faults.into_iter().map(describe_fault), "fault");
        return groups.into_iter().map(|(kind, faults)| (kind, describe(faults))).collect();
    }

    // A value that differs from the cluster file has its own finding, whose remedy restarts etcd.
    let settings =
        changed_settings.iter().filter(|change| !drift.reports_setting(node, &change.variable));
    let files = changed_files.iter().map(|path| format!("{} has changed", path.display()));
    let what = summary(settings.map(describe_change).chain(files), "change");
    let would_leave = of_boot(report).any(|kind| kind == Kind::LeavesCluster);
    Vec::from_iter((!what.is_empty() && !would_leave).then_some((Kind::RestartPending, what)))
}

fn kind_of(fault: &Fault, observed: &Observed<'_>) -> Kind {
    let is_release = observed.cluster.etcd.version.is_some();
    match fault {
        Fault::LostData(_) => Kind::LostData,
        // While members run without a quorum, `up` corrects no file's owner or mode.
        Fault::Denied { .. } if has_lost_quorum_to_tls(observed) => Kind::OtherFault,
        Fault::Missing(path) | Fault::Empty(path) | Fault::Denied { path, .. }
            if is_installed_by_up(path, observed) =>
        {
            Kind::OwnFile
        }
        Fault::Missing(path) if is_release && path.starts_with(RELEASES_DIR) => Kind::OwnFile,
        Fault::NoUnit if is_release => Kind::OwnFile,
        _ => Kind::OtherFault,
    }
}

fn has_lost_quorum_to_tls(observed: &Observed<'_>) -> bool {
    let members = &observed.status.members;
    let broken = members.iter().filter(|member| member.fails_with(NoAnswerKind::BrokenTls));
    broken.count() > fault_tolerance(members.len())
}

fn is_installed_by_up(path: &Path, observed: &Observed<'_>) -> bool {
    let files = ["/etc/etcd", CA, CERT, KEY, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, ENV_FILE];
    files.map(Path::new).contains(&path) || path.starts_with(&observed.polled.data_dir)
}

fn summary(clauses: impl Iterator<Item = String>, noun: &str) -> String {
    let mut clauses: Vec<_> = clauses.collect();
    let unnamed = clauses.len().saturating_sub(NAMED);
    clauses.truncate(NAMED);
    if unnamed > 0 {
        clauses.push(format!("and {}", count(unnamed, &format!("more {noun}"))));
    }
    clauses.join("; ")
}

fn describe_fault(fault: &Fault) -> String {
    match fault {
        Fault::Missing(path) => format!("{} is missing", path.display()),
        Fault::NoAccount(name) => format!("{name} does not exist"),
        Fault::UnknownHost(name) => format!("the name {name} is missing from /etc/hosts"),
        Fault::NoUnit => "its unit etcd.service is missing".to_owned(),
        Fault::BadUnit => "systemd cannot load its unit".to_owned(),
        Fault::Empty(path) => format!("{} is empty", path.display()),
        Fault::NoFile(path) => format!("{} is a folder", path.display()),
        Fault::NoFolder(path) => format!("{} is not a folder", path.display()),
        Fault::Denied { user, path, action } => {
            let user = if user.is_empty() { "root" } else { user };
            format!("the user {user} cannot {action} {}", path.display())
        }
        Fault::LostData(path) => format!("{} was deleted or replaced", path.display()),
        Fault::DataElsewhere(path) => {
            format!("its settings need {}, which is not the data that it has", path.display())
        }
    }
}

/// Only etcd's own variables are known well enough to tell which values are secret.
fn describe_change(ChangedSetting { variable, running, next }: &ChangedSetting) -> String {
    if !variable.starts_with("ETCD_") {
        return format!("{variable} has changed");
    }
    let [running, next] = [running, next].map(|value| {
        value.as_deref().map_or("not set".into(), |value| secret_setting::shown(variable, value))
    });
    format!("{variable} is now {next}, and was {running} at the start")
}
