//! Asks the planner whether one run can turn an earlier attempt into the file's cluster.

use std::sync::Arc;

use super::Surveys;
use crate::{
    cluster::{Cluster, ClusterId, MemberName},
    event::Severity,
    logic::{
        findings::{FindingId, Keep, KeptSettings, KeptVersion, Key},
        reconcile::{self, Assessment, Inputs, existing::serving_member, obstacle},
        steps::{Request, SurveyedNode},
        survey::Facts,
    },
};

/// Why a cluster cannot be kept as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Hindrance {
    NoQuorum,
    /// It trusts the CA in this file on a node, and the cluster file has another.
    OtherCa(String),
    /// This node has the data of a second cluster.
    Separate(MemberName),
    /// A run with `--adopt` gives the reason.
    Other,
}

pub(super) fn offer(
    inputs: Inputs<'_>,
    surveys: &Surveys,
    cluster: Option<ClusterId>,
) -> Result<Keep, Hindrance> {
    let cluster = cluster.ok_or(Hindrance::Other)?;
    serving_member(surveys, cluster).ok_or(Hindrance::NoQuorum)?;
    for member in &inputs.cluster.members {
        let facts = &surveys.get(&member.name).ok_or(Hindrance::Other)?.facts;
        if obstacle::clause(member, facts).is_some() {
            return Err(other_ca(facts).map_or(Hindrance::Other, Hindrance::OtherCa));
        }
    }

    let is_member = |node: &SurveyedNode| node.facts.owner().is_some_and(|(_, id)| id == cluster);
    let members = || surveys.iter().filter(|(_, node)| is_member(node));
    let keep = Keep {
        cluster,
        needs_tls: members().any(|(_, node)| node.facts.needs_tls_move()),
        nodes: members().map(|(name, _)| name.clone()).collect(),
        settings: KeptSettings {
            version: members().find_map(|(_, node)| version_to_keep(node)),
            data_dir: data_dir_to_keep(inputs.cluster, members().map(|(_, node)| &node.facts)),
        },
    };
    if can_work(inputs, surveys, &keep) {
        return Ok(keep);
    }

    let mut others = surveys.iter().filter(|(_, node)| !is_member(node));
    let separate = others.find(|(_, node)| node.facts.owner().is_some());
    Err(separate.map_or(Hindrance::Other, |(name, _)| Hindrance::Separate(name.clone())))
}

fn other_ca(facts: &Facts) -> Option<String> {
    if facts.tls()?.other_cas.is_empty() {
        return None;
    }
    facts.process.as_ref()?.setting("ETCD_TRUSTED_CA_FILE").map(str::to_owned)
}

fn can_work(inputs: Inputs<'_>, surveys: &Surveys, keep: &Keep) -> bool {
    let request = Arc::new(Request::from(keep.clone()));
    let mut surveys = surveys.clone();
    for node in surveys.values_mut() {
        node.inputs.request = Arc::clone(&request);
        if let Some(version) = keep.settings.version {
            Arc::make_mut(&mut node.inputs.etcd).version = version.release();
        }
    }

    let inputs = Inputs { request: &request, ..inputs };
    let assessment = Assessment::as_found(inputs, &mut surveys);
    let plan = assessment.plan();
    let mut findings = reconcile::findings(inputs, &assessment, &surveys, &plan, true);
    // The same page reports these, and starting over has to wait for them too.
    findings.retain(|finding| finding.id() != FindingId::EtcdStarter);
    if keep.settings.data_dir.is_some() {
        findings.retain(|finding| !finding.is(Key::OTHER_DATA_DIR));
    }
    plan.blocker.is_none() && findings.iter().all(|finding| finding.severity != Severity::Stop)
}

/// The members' common data directory, if it is a package's or inside the file's. A takeover moves
/// the data out of any other.
fn data_dir_to_keep<'a>(
    cluster: &'a Cluster,
    mut members: impl Iterator<Item = &'a Facts>,
) -> Option<String> {
    let first = members.next()?;
    let dir = first.data_dir(cluster);
    if dir == cluster.data_dir || members.any(|member| member.data_dir(cluster) != dir) {
        return None;
    }

    let stays = !first.is_foreign() || dir.starts_with(&cluster.data_dir);
    stays.then(|| dir.display().to_string())
}

/// The member's etcd, unless the cluster file already has one of the same minor version.
fn version_to_keep(SurveyedNode { facts, inputs }: &SurveyedNode) -> Option<KeptVersion> {
    let running = facts.running()?.version?;
    let wanted = inputs.etcd.version.or(facts.installed);
    if wanted.is_some_and(|wanted| wanted.minor == running.minor && wanted >= running) {
        None
    } else if facts.package == Some(running) {
        Some(KeptVersion::Package)
    } else {
        Some(KeptVersion::Release(running))
    }
}
