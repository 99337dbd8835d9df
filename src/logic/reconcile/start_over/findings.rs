//! Tells the user what an earlier attempt has left, and what a setup does with it.

use super::{EarlierAttempt, Part, Surveys, keep::Hindrance};
use crate::{
    base::words::{count, list},
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Fix, Key, Values, Variant, found, values, warning},
        plan::{ChangeKind, Content, Plan},
        reconcile::{Assessment, Inputs},
        script::{layout::LOCAL_UNIT_PATH, quote},
        steps::{SurveyedNode, start_over::Teardown},
        survey::{Facts, obstacles::LocalUnit, process::UNIT, starter::Starter},
    },
};

/// The units in which a login, cron or rc.local leaves a process. They do not watch it.
const LAUNCHERS: [&str; 11] = [
    "atd",
    "cloud-final",
    "console-getty",
    "cron",
    "crond",
    "getty",
    "rc-local",
    "serial-getty",
    "ssh",
    "sshd",
    "tailscaled",
];

/// Describes the earlier attempt, and offers to start over or to keep it.
pub(in crate::logic::reconcile) fn refusal(
    assessment: &Assessment,
    surveys: &Surveys,
) -> Option<Diagnosis> {
    let attempt = assessment.attempt.as_ref()?;
    let content = attempt.content();
    let keys = attempt.keys.filter(|keys| *keys > 0).map(|keys| count(keys, "key"));
    let key = match content {
        Content::NeverQuorate => Key::EARLIER_ATTEMPT,
        Content::Empty => Key::EARLIER_ATTEMPT_EMPTY,
        Content::Unreadable => Key::EARLIER_ATTEMPT_UNREADABLE,
        Content::Written if keys.is_some() => Key::EARLIER_ATTEMPT_KEYS,
        Content::Written => Key::EARLIER_ATTEMPT_WRITTEN,
        Content::Kubernetes => Key::EARLIER_ATTEMPT_KUBERNETES,
    };
    let with_content = attempt.parts.iter().filter(|part| part.observed.content == content);
    let names: Vec<_> = with_content.map(|part| &part.name).collect();
    let mut finding =
        found(key, None, values!(nodes = list(&names), keys = keys.unwrap_or_default()));

    if content != Content::Kubernetes {
        finding = with_offers(finding, attempt);
    }
    if content == Content::NeverQuorate {
        finding.evidence.extend(closed_firewall(assessment, surveys));
    }
    finding.evidence.extend(other_members(attempt));
    finding.evidence.extend(attempt.parts.iter().map(describe_part));
    Some(finding)
}

fn with_offers(finding: Diagnosis, attempt: &EarlierAttempt) -> Diagnosis {
    let is_unused = attempt.content().is_unused();
    let mut finding = match &attempt.keep {
        Ok(keep) => {
            let variant = if keep.needs_tls {
                Variant::EARLIER_ATTEMPT_KEEP_PLAIN
            } else {
                Variant::EARLIER_ATTEMPT_KEEP
            };
            finding.with_variant(variant, values!(cluster = keep.cluster, flags = keep.flags()))
        }
        Err(Hindrance::Fault(repair)) if !is_unused => {
            let (fault, steps) = repair.as_part();
            finding
                .with_variant(
                    Variant::EARLIER_ATTEMPT_REPAIR,
                    values!(fault = fault, steps = steps),
                )
                .with_repair(Diagnosis::clone(repair))
        }
        Err(Hindrance::OtherCertificates { command, expiry }) if !is_unused => match expiry {
            Some(expiry) => {
                let values = values!(fault = expiry.finding().headline, command = command);
                finding.with_variant(Variant::EARLIER_ATTEMPT_EXPIRED, values)
            }
            None => {
                finding.with_variant(Variant::EARLIER_ATTEMPT_IMPORT, values!(command = command))
            }
        },
        Err(Hindrance::Outsiders { members, others }) if !is_unused => {
            let values = values!(members = list(members), others = list(others));
            finding.with_variant(Variant::EARLIER_ATTEMPT_OUTSIDERS, values)
        }
        Err(_) => finding,
    };

    let nodes = attempt.parts.iter().map(|part| part.name.clone()).collect();
    finding.named_fixes = vec![Fix::StartOver { nodes, is_unused }];
    match &attempt.keep {
        Ok(keep) => finding.named_fixes.push(Fix::Keep(keep.clone())),
        Err(_) if is_unused => {}
        Err(hindrance) => finding.evidence.extend(describe_hindrance(hindrance)),
    }
    finding
}

fn describe_hindrance(hindrance: &Hindrance) -> Option<String> {
    let condition = match hindrance {
        Hindrance::NoQuorum => "start its members, so that it has a quorum".to_owned(),
        Hindrance::Separate(node) => {
            format!(
                "rename the data on {node}, which is a separate cluster's, and restart etcd there"
            )
        }
        Hindrance::Outsiders { .. }
        | Hindrance::Fault(_)
        | Hindrance::OtherCertificates { .. }
        | Hindrance::NoCluster => {
            return None;
        }
    };
    Some(format!("to keep it, first {condition}"))
}

fn closed_firewall(assessment: &Assessment, surveys: &Surveys) -> Option<String> {
    if assessment.observed.firewalls.with_missing_rules.is_empty() {
        return None;
    }
    let firewall = surveys.values().find_map(|node| node.facts.firewall.as_ref())?;
    Some(format!("{} lacks rules for etcd's ports; the setup adds them", firewall.tool))
}

fn other_members(attempt: &EarlierAttempt) -> Option<String> {
    if attempt.other_members.is_empty() {
        return None;
    }
    Some(format!("its other members may lose their quorum: {}", list(&attempt.other_members)))
}

fn describe_part(Part { name, teardown, process, .. }: &Part) -> String {
    let state = match process {
        Some(process) => match &process.unit {
            Some(unit) => format!("running as {unit}"),
            None => format!("running as process {}", process.pid),
        },
        None => "not running".to_owned(),
    };
    match teardown.data_dirs.as_slice() {
        [] => format!("{name}: {state}, no data"),
        dirs => format!("{name}: {state}, data in {}", list(dirs)),
    }
}

/// Reports what would start another etcd on the nodes of a new or an adopted cluster.
pub(in crate::logic::reconcile) fn starters(
    assessment: &Assessment,
    surveys: &Surveys,
    plan: &Plan,
) -> Vec<Diagnosis> {
    let attempt = assessment.attempt.as_ref();
    if plan.has(ChangeKind::TakeOver) || plan.has(ChangeKind::MoveToTls) {
        return dependents(surveys);
    }
    if attempt.is_none() && !plan.has(ChangeKind::SetUp) {
        return Vec::new();
    }

    let mut findings = Vec::new();
    for (name, node) in surveys {
        let part = attempt.and_then(|attempt| attempt.parts.iter().find(|part| part.name == *name));
        for starter in starters_of_node(&node.facts, part) {
            // Without an attempt, nothing shows that this etcd would use the cluster's ports.
            findings.push(starter_finding(name, &starter, attempt.is_some()));
        }
    }
    findings
}

/// An old unit that starts again without its data would create an empty cluster with the same IDs.
fn dependents(surveys: &Surveys) -> Vec<Diagnosis> {
    let mut findings = Vec::new();
    for (name, node) in surveys {
        let starters = node.facts.obstacles.starters.iter();
        let dependents = starters.filter(|starter| matches!(starter, Starter::Dependent { .. }));
        findings.extend(dependents.map(|starter| starter_finding(name, starter, true)));
    }
    findings
}

fn starters_of_node(facts: &Facts, part: Option<&Part>) -> Vec<Starter> {
    let mut starters = facts.obstacles.starters.clone();
    let Some(Part { teardown, process, .. }) = part else { return starters };
    starters
        .retain(|starter| !matches!(starter, Starter::Unit(unit) if teardown.units.contains(unit)));

    // Any other service may restart its etcd, or end with it.
    if starters.is_empty()
        && let Some(unit) = process.as_ref().and_then(|process| process.shared_unit.as_ref())
        && let Some(service) = unit.strip_suffix(".service")
        && !service.split('@').next().is_some_and(|name| LAUNCHERS.contains(&name))
    {
        starters.push(Starter::Unit(unit.clone()));
    }
    starters
}

pub(in crate::logic::reconcile) fn starter_finding(
    name: &MemberName,
    starter: &Starter,
    stops: bool,
) -> Diagnosis {
    match starter {
        Starter::Command { path, first, last } => {
            let lines = if first == last { first.to_string() } else { format!("{first},{last}") };
            node_finding(
                Key::ETCD_STARTER,
                name,
                stops,
                values!(path = quote(path), line = first, lines = lines),
            )
        }
        Starter::Supervisor { path, line } => node_finding(
            Key::ETCD_STARTER_SUPERVISOR,
            name,
            stops,
            values!(path = path, line = line),
        ),
        Starter::Unit(unit) => {
            node_finding(Key::ETCD_STARTER_UNIT, name, stops, values!(unit = quote(unit)))
        }
        Starter::StaticPod(path) => {
            node_finding(Key::ETCD_STARTER_STATIC_POD, name, stops, values!(path = quote(path)))
        }
        Starter::Loop(pid) => node_finding(Key::ETCD_STARTER_LOOP, name, stops, values!(pid = pid)),
        Starter::Dependent { unit, etcd_unit } => match unit.rsplit('.').next() {
            Some("timer" | "path" | "socket") => {
                node_finding(Key::ETCD_STARTER_TIMER, name, stops, values!(unit = quote(unit)))
            }
            _ => node_finding(
                Key::ETCD_STARTER_DEPENDENT,
                name,
                stops,
                values!(unit = unit, subject = etcd_unit),
            ),
        },
    }
}

fn node_finding<V>(key: Key<V>, node: &MemberName, stops: bool, values: Values<V>) -> Diagnosis {
    let report = if stops { found } else { warning };
    report(key, Some(node), values)
}

/// Names each unit and process that a setup stops, and all data that it renames.
pub(in crate::logic::reconcile) fn cost(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    surveys: &Surveys,
    plan: &Plan,
) -> Option<Diagnosis> {
    if !plan.has(ChangeKind::SetUp) {
        return None;
    }

    let attempt = assessment.attempt.as_ref();
    let mut evidence = Vec::from_iter(attempt.and_then(other_members));
    for (name, node) in surveys {
        let part = attempt.and_then(|attempt| attempt.parts.iter().find(|part| part.name == *name));
        let teardown = match part {
            Some(part) => part.teardown.clone(),
            None => replaced_by_setup(inputs, node),
        };
        if let Some(effects) = describe_teardown(&teardown, &node.facts) {
            evidence.push(format!("{name}: {effects}"));
        }
    }

    let key = if plan.has(ChangeKind::EndUsedCluster) {
        Key::REPLACES_ETCD_USED
    } else if attempt.is_some() {
        Key::REPLACES_ETCD_UNUSED
    } else if evidence.is_empty() {
        return None;
    } else {
        Key::REPLACES_ETCD
    };
    Some(found(key, None, values!()).with_evidence(evidence))
}

/// What is stopped and renamed on a node; `None` if nothing is.
fn describe_teardown(teardown: &Teardown, facts: &Facts) -> Option<String> {
    let mut renamed = teardown.renamed();
    if facts.obstacles.unit == Some(LocalUnit::Foreign) {
        renamed.push(LOCAL_UNIT_PATH.to_owned());
    }

    let clauses: Vec<_> = [("stops", teardown.stopped()), ("renames", renamed)]
        .iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(verb, names)| format!("{verb} {}", list(names)))
        .collect();
    (!clauses.is_empty()).then(|| clauses.join("; "))
}

/// What the setup's own tasks stop and rename on a node.
fn replaced_by_setup(inputs: Inputs<'_>, node: &SurveyedNode) -> Teardown {
    let facts = &node.facts;
    let is_other_etcd =
        facts.queries.attempt.is_found() || facts.obstacles.unit == Some(LocalUnit::Foreign);
    let mut teardown = Teardown::default();
    if is_other_etcd && facts.is_unit_started() {
        teardown.units.push(UNIT.to_owned());
    }
    if node.inputs.foreign_data(inputs.cluster, facts).is_some()
        && facts.previous_data_dir.is_none()
    {
        teardown.data_dirs.push(inputs.cluster.data_dir.display().to_string());
    }
    teardown
}
