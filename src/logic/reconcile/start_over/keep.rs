//! Asks the planner whether one run can turn an earlier attempt into the file's cluster.

use std::sync::Arc;

use super::Surveys;
use crate::{
    cluster::ClusterId,
    logic::{
        findings::{Keep, KeptVersion},
        reconcile::{Assessment, Inputs, existing::serving_member, obstacle},
        steps::{Request, SurveyedNode},
    },
};

pub(super) fn offer(inputs: Inputs<'_>, surveys: &Surveys, cluster: ClusterId) -> Option<Keep> {
    serving_member(surveys, cluster)?;
    for member in &inputs.cluster.members {
        if obstacle::clause(member, &surveys.get(&member.name)?.facts).is_some() {
            return None;
        }
    }

    let is_member = |node: &SurveyedNode| node.facts.owner().is_some_and(|(_, id)| id == cluster);
    let members = || surveys.iter().filter(|(_, node)| is_member(node));
    let keep = Keep {
        cluster,
        needs_tls: members().any(|(_, node)| node.facts.needs_tls_move()),
        nodes: members().map(|(name, _)| name.clone()).collect(),
        version: members().find_map(|(_, node)| version_to_keep(node)),
    };

    let request = Arc::new(Request::from(keep.clone()));
    let mut surveys = surveys.clone();
    for node in surveys.values_mut() {
        node.inputs.request = Arc::clone(&request);
        if let Some(version) = keep.version {
            Arc::make_mut(&mut node.inputs.etcd).version = version.release();
        }
    }
    let plan = Assessment::as_found(Inputs { request: &request, ..inputs }, &mut surveys).plan();
    plan.blocker.is_none().then_some(keep)
}

/// The member's etcd, unless the cluster file already has one of the same minor version.
fn version_to_keep(SurveyedNode { facts, inputs }: &SurveyedNode) -> Option<KeptVersion> {
    let running = facts.running.as_ref()?.version?;
    let wanted = inputs.etcd.version.or(facts.installed);
    if wanted.is_some_and(|wanted| wanted.minor == running.minor && wanted >= running) {
        None
    } else if facts.package == Some(running) {
        Some(KeptVersion::Package)
    } else {
        Some(KeptVersion::Release(running))
    }
}
