//! Describes a plan to the user: old and new values, its costs, and its outcome.

use std::{collections::BTreeMap, fmt::Display};

use super::{Assessment, restore, takeover};
use crate::{
    cluster::{Cluster, Member, MemberName},
    findings::{Diagnosis, found},
    plan::{CaStage, Change, ChangeKind, Plan, Trust, formatter::PlanFormatter},
    record::change::{Cost, Difference, PlannedChange, Subject},
    steps::{NodeInputs, SurveyedNode, backup::v2::V2Api, configure::env_file},
    survey::{Facts, settings},
};

/// Lists the differences that each change removes.
#[must_use]
pub fn describe(
    cluster: &Cluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    plan: &Plan,
) -> Vec<PlannedChange> {
    let names = PlanFormatter::new(cluster);
    let mut configured = Vec::new();
    let describe = |(serial, change): (usize, &Change)| {
        let mut differences = Vec::new();
        for index in &change.nodes {
            let Some(member) = cluster.members.get(*index) else { continue };
            let Some(SurveyedNode { facts, inputs }) = surveys.get(&member.name) else { continue };
            let is_first = !configured.contains(index);
            if is_first && (change.kind.switches() || change.kind.starts()) {
                configured.push(*index);
                differences.extend(new_settings(cluster, member, facts, inputs, change));
            }
            let reasons = reasons(facts, inputs, change, is_first && differences.is_empty());
            differences.extend(reasons);
        }
        differences.sort_by_cached_key(ToString::to_string);
        differences.dedup();
        let removes = removed_name(surveys, change).map(str::to_owned);
        let title = match &removes {
            Some(name) => format!("Remove {name}"),
            None => names.describe_change(change),
        };
        PlannedChange { serial, title, differences, removes }
    };
    plan.changes.iter().enumerate().map(describe).collect()
}

fn difference(
    change: &Change,
    subject: Subject,
    old: Option<&str>,
    new: Option<&str>,
) -> Difference {
    let cost = match change.kind.switches() {
        _ if change.pauses_writes => Cost::WritePause,
        true => Cost::Restart,
        false => Cost::Nothing,
    };
    Difference {
        subject,
        old: old.map(str::to_owned),
        new: new.map(str::to_owned),
        cost: Some(cost),
    }
}

fn removed_name<'a>(
    surveys: &'a BTreeMap<MemberName, SurveyedNode>,
    change: &Change,
) -> Option<&'a str> {
    let id =
        change.about.filter(|_| change.kind == ChangeKind::Remove && change.nodes.is_empty())?;
    let members =
        surveys.values().find_map(|node| node.inputs.existing.as_ref()?.members.as_ref())?;
    members.iter().find(|known| known.id == id && !known.name.is_empty()).map(|known| &*known.name)
}

fn flag(variable: &str) -> String {
    variable.trim_start_matches("ETCD_").to_ascii_lowercase().replace('_', "-")
}

fn new_settings(
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    inputs: &NodeInputs,
    change: &Change,
) -> Vec<Difference> {
    let mut inputs = inputs.clone();
    inputs.follow_renames(facts, change.version);
    let old = |key: &str| match &facts.process {
        Some(process) => process.setting(key),
        None => env_file::value(facts, key),
    };
    let wanted = env_file::planned_settings(cluster, member, facts, &inputs);
    let wanted = wanted.iter().map(|(key, value)| (key.as_ref(), Some(value.as_str())));
    let dropped = env_file::removed_keys(facts, &inputs).map(|key| (key.as_str(), None));
    // Omit settings that the change implies: the four URLs of a move, and the paths of a takeover.
    let is_implied = |key: &str| match change.kind {
        ChangeKind::TakeOver => settings::is_managed(key),
        ChangeKind::MoveAddress => key.ends_with("_URLS") && key != "ETCD_LISTEN_PEER_URLS",
        _ => false,
    };
    wanted
        .chain(dropped)
        .filter(|(key, new)| {
            old(key) != *new && !settings::is_bootstrap_setting(key) && !is_implied(key)
        })
        .map(|(key, new)| difference(change, Subject::Setting { flag: flag(key) }, old(key), new))
        .collect()
}

/// A change's differences other than settings. `needs_reason` is set if nothing explains the change
/// yet.
fn reasons(
    facts: &Facts,
    inputs: &NodeInputs,
    change: &Change,
    needs_reason: bool,
) -> Vec<Difference> {
    let has_old_ca = facts.tls.as_ref().is_some_and(|tls| tls.trust != Trust::New);
    let only = |subject| vec![difference(change, subject, None, None)];
    let probes = facts.drift.iter().flatten().filter_map(|(task, lines)| {
        Some(difference(change, Subject::Task { task: task.clone() }, Some(lines.first()?), None))
    });
    match (change.kind, facts.installed.zip(change.version)) {
        (ChangeKind::Upgrade, Some((old, new))) => {
            let (old, new) = (old.to_string(), new.to_string());
            vec![difference(change, Subject::EtcdVersion, Some(&old), Some(&new))]
        }
        (ChangeKind::TakeOver, _) => {
            let flags: Vec<_> =
                takeover::kept_settings(facts, inputs).map(|(key, _)| flag(key)).collect();
            if flags.is_empty() { Vec::new() } else { only(Subject::KeptSettings { flags }) }
        }
        (ChangeKind::Restart, _) if change.ca_stage != CaStage::OnlyNew => Vec::new(),
        (ChangeKind::Restart, _) if has_old_ca => only(Subject::OldCa),
        (ChangeKind::Restart | ChangeKind::Repair, _) if needs_reason => probes.collect(),
        (ChangeKind::Repair, _)
            if facts.upstream.is_none() && facts.installed.is_some() && !facts.is_foreign() =>
        {
            only(Subject::Package)
        }
        _ => Vec::new(),
    }
}

/// The consequences, other than restarts, that the user accepts by starting the plan.
#[must_use]
pub fn costs(cluster: &Cluster, assessment: &Assessment, plan: &Plan) -> Vec<Diagnosis> {
    let mut costs = Vec::new();
    if plan.changes.iter().any(|change| change.pauses_writes) {
        costs.push(found("writes-pause", None, &[]));
    }
    let mut nodes = assessment.observed.nodes.iter().flatten();
    let is_member = |trust, has_data| has_data && trust != Trust::New;
    if plan.has(ChangeKind::Restart) && nodes.any(|node| is_member(node.trust, node.data.is_some()))
    {
        costs.push(found("clients-need-new-ca", None, &[]));
    }
    let last = plan.changes.iter().rfind(|change| change.kind == ChangeKind::Upgrade);
    if let Some((last, old)) = last.zip(assessment.situation().version())
        && last.version.is_some_and(|new| new.minor > old.minor)
    {
        let key = if plan.has(ChangeKind::BackUp) { "no-way-back" } else { "no-way-back/denied" };
        costs.push(found(key, None, &[("version", &old), ("name", &cluster.name)]));
        costs.extend(
            (assessment.v2_api == V2Api::OnByDefault).then(|| found("v2-api-ends", None, &[])),
        );
    }
    costs.extend(plan.changes.iter().flat_map(|change| restore::costs(assessment, change)));
    costs.extend(plan.has(ChangeKind::Compact).then(|| found("history-discarded", None, &[])));
    costs
}

/// The state in which an unfinished run leaves the cluster, from a fresh observation.
#[must_use]
pub fn summary(
    cluster: &Cluster,
    assessment: &Assessment,
    finished: &[Change],
    failed: Option<&Change>,
) -> Diagnosis {
    let (names, observed) = (PlanFormatter::new(cluster), &assessment.observed);
    let mut groups: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for (member, node) in cluster.members.iter().zip(&observed.nodes) {
        let id =
            assessment.existing.as_ref().and_then(|existing| existing.role(&member.name).entry());
        let serves =
            observed.reports.iter().any(|answer| Some(answer.id) == id && answer.consistent);
        let group = match node {
            _ if serves => (0, "serving"),
            Some(_) => (1, "not serving"),
            None => (2, "could not be asked"),
        };
        groups.entry(group).or_default().push(member.name.as_str());
    }
    let groups = groups.iter().map(|((_, label), nodes)| format!("{label}: {}", nodes.join(", ")));
    let groups: Vec<_> = groups.collect();
    let done = finished.iter().map(|change| format!("done: {}", names.describe_change(change)));
    let is_restore = failed.is_some_and(|change| change.kind == ChangeKind::Restore);
    let failed = failed.map(|change| format!("not done: {}", names.describe_change(change)));
    let state = if assessment.known.is_some() {
        "has a quorum"
    } else {
        "did not answer a consistent read"
    };
    // The screen summarizes the run with the last two.
    let values: [(&str, &dyn Display); 4] = [
        ("state", &state),
        ("name", &cluster.name),
        ("done", &finished.len()),
        ("members", &groups.join("; ")),
    ];
    let key = if is_restore { "unfinished/restore" } else { "unfinished" };
    Diagnosis {
        evidence: groups.into_iter().chain(done).chain(failed).collect(),
        ..found(key, None, &values)
    }
}
