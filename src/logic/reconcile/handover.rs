//! The one test of whether quorate can get someone else's cluster under its management. *Keep it*,
//! *Adopt*, the takeover and the move to TLS are offered only if it finds no hindrance.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    Assessment, Inputs, findings,
    manual_repair::{self, UnmanagedNodes, has_expired},
    obstacle,
    preflight::lost_names,
    reason,
};
use crate::{
    base::words::list,
    cluster::{Cluster, Member, MemberName},
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::{ChangeKind, Plan},
        steps::{Request, SurveyedNode},
        survey::Facts,
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// The first thing that has to change before a run with `request` can succeed.
pub(super) fn hindrance(
    inputs: Inputs<'_>,
    surveys: &Surveys,
    request: Request,
) -> Option<Diagnosis> {
    let adopted = request.consents.adopt;
    let hindrance = fault(surveys).or_else(|| trial(inputs, surveys.clone(), request))?;
    Some(hindrance.for_adopted(adopted))
}

/// The fault that the owner has to repair first. quorate repairs the members that it manages.
pub fn fault(surveys: &Surveys) -> Option<Diagnosis> {
    if surveys.values().any(|node| node.facts.is_managed()) {
        return None;
    }
    UnmanagedNodes::of(surveys).repair().or_else(|| manual_repair::masked_unit(surveys))
}

/// Why quorate can make no change at all to these members. Other findings would advise changes
/// which serve no purpose, or harm the cluster.
pub fn obstacles<'a>(members: impl Iterator<Item = (&'a Member, &'a Facts)>) -> Vec<Diagnosis> {
    members.filter_map(|(member, facts)| obstacle::finding(member, facts)).collect()
}

/// Plans the run, and returns what it would be refused for, or would end with.
fn trial(inputs: Inputs<'_>, mut surveys: Surveys, request: Request) -> Option<Diagnosis> {
    let request = Arc::new(request);
    let kept = &request.consents.kept;
    for (name, node) in &mut surveys {
        node.inputs.request = Arc::clone(&request);
        node.inputs.may_move_aside |= request.consents.move_aside.contains(name);
        if let Some(version) = kept.version {
            Arc::make_mut(&mut node.inputs.etcd).version = version.release();
        }
    }

    let inputs = Inputs { request: &request, ..inputs };
    let assessment = Assessment::as_found(inputs, &mut surveys);
    let existing = assessment.existing.as_ref()?;
    let members = inputs.cluster.members.iter().filter_map(|member| {
        let facts = &surveys.get(&member.name)?.facts;
        facts.owner().is_some_and(|(_, id)| id == existing.id).then_some((member, facts))
    });
    let members: Vec<_> = members.collect();
    if let Some(obstacle) = obstacles(members.iter().copied()).into_iter().next() {
        return Some(obstacle);
    }

    let plan = assessment.plan();
    let is_hindrance = |finding: &Diagnosis| {
        // The same page reports the starters, and starting over has to wait for them too.
        finding.is_blocker()
            && !finding.is(Key::ETCD_STARTER)
            && !(finding.is(Key::OTHER_DATA_DIR) && kept.data_dir.is_some())
    };
    running_apart(inputs.cluster, &surveys, &plan)
        .or_else(|| {
            findings(inputs, &assessment, &surveys, &plan, true).into_iter().find(is_hindrance)
        })
        .or_else(|| Some(reason(inputs, &assessment, &surveys, plan.blocker?, None)))
        .or_else(|| lost_names(&members, Some(existing)).filter(Diagnosis::is_blocker))
}

/// Members that run outside a quorum, for a reason that the plan does not remove. The planner would
/// restart them, because it trusts only settings of its own.
fn running_apart(cluster: &Cluster, surveys: &Surveys, plan: &Plan) -> Option<Diagnosis> {
    let reconnects = [ChangeKind::OpenFirewall, ChangeKind::RenewInPlace, ChangeKind::FinishJoin];
    if reconnects.into_iter().any(|kind| plan.has(kind)) {
        return None;
    }

    let has_quorum = surveys.values().any(|node| node.facts.has_quorum());
    let is_started = |index| {
        plan.changes.iter().any(|change| change.kind.starts() && change.nodes.contains(&index))
    };
    let nodes = cluster.members.iter().enumerate().filter_map(|(index, member)| {
        let facts = &surveys.get(&member.name)?.facts;
        let runs = facts.process.is_some() && facts.is_foreign();
        // The plan gives a member with an expired certificate a new one.
        let is_left_out = (is_started(index) || lacks_quorum(facts)) && !has_expired(facts);
        (runs && (!has_quorum || is_left_out)).then_some(&member.name)
    });
    let nodes: Vec<_> = nodes.collect();
    // The only one that runs may just be waiting for the others, which the plan starts.
    let is_apart = nodes.len() > usize::from(!has_quorum);
    is_apart.then(|| found(Key::REPAIR_FIRST_APART, None, values!(nodes = list(&nodes))))
}

/// Whether a running voter is known to have no quorum. One that merely cannot be asked may serve.
fn lacks_quorum(facts: &Facts) -> bool {
    facts.answers_without_quorum() || (facts.running().is_none() && !facts.may_be_ready())
}
