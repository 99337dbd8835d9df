//! Finds an earlier attempt that has to end before the first setup.
//!
//! The surveys are then replaced with a forecast of the nodes without it. This way, preflight and
//! the plan show the setup that follows, and all obstacles come in one list.

pub mod findings;
mod keep;

use std::{collections::BTreeMap, path::Path};

use super::{Assessment, Inputs, KnownCluster};
use crate::{
    cluster::{Cluster, ClusterId, Identity, MemberName},
    logic::{
        findings::Keep,
        plan::{AttemptNode, Content, NodeIndex},
        steps::{
            ExistingCluster, Operation, Request, SurveyedNode,
            configure::env_file,
            start_over::{Teardown, has_token},
        },
        survey::{
            Answer, Facts, MemberAnswer, Queries, attempt,
            process::{Process, UNIT},
        },
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// An etcd on the file's machines that neither the folder nor quorate knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EarlierAttempt {
    /// In the order of the cluster file.
    pub parts: Vec<Part>,
    /// The cluster that most nodes belong to, if there is one.
    cluster: Option<ClusterId>,
    /// Whether the planner can take that cluster over.
    keep: Result<Keep, keep::Hindrance>,
    /// The number of keys, if the nodes have only one cluster with keys, and it has reported them.
    keys: Option<usize>,
    /// The names of its members on machines that are not in the file.
    other_members: Vec<String>,
}

/// An earlier attempt on one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    pub name: MemberName,
    pub teardown: Teardown,
    pub(super) observed: AttemptNode,
    process: Option<Process>,
}

impl Part {
    /// Returns `None` if the node has no trace of an attempt.
    fn find(cluster: &Cluster, node: NodeIndex, name: &MemberName, facts: &Facts) -> Option<Self> {
        let teardown = Teardown::new(cluster, facts);
        let content = match facts.queries.attempt.found() {
            Some(attempt) => attempt.content,
            None if teardown.renames_settings || facts.is_unit_started() => Content::NeverQuorate,
            None => return None,
        };

        Some(Self {
            name: name.clone(),
            teardown,
            observed: AttemptNode { node, content, is_running: facts.process.is_some() },
            process: facts.process.clone(),
        })
    }
}

/// Whether the run could start over at all.
pub fn is_possible(request: &Request, known: Option<&KnownCluster>) -> bool {
    request.operation == Operation::Apply && request.consents.adopt.is_none() && known.is_none()
}

/// Whether the node is or was a member of the file's cluster, or of another one of quorate's.
pub fn is_known_member(cluster: &Cluster, facts: &Facts) -> bool {
    let has_joined = env_file::value(facts, "ETCD_INITIAL_CLUSTER_STATE") == Some("existing");
    let is_configured =
        facts.was_set_up() || (has_token(cluster, facts) && !may_have_keys_without_tls(facts));
    (is_configured && (facts.data.is_some() || has_joined))
        || facts.tls_move.is_some()
        || facts.restored.is_some()
        || facts.is_in_exam
        || facts.owner().is_some_and(|(_, id)| id == Identity::predict(cluster).cluster)
}

/// A guide's token can equal the file's. Such a member would not find its peers if it were started
/// with TLS, because its data has their old URLs. Once it runs, the planner sees that.
fn may_have_keys_without_tls(facts: &Facts) -> bool {
    let peer_url = env_file::value(facts, "ETCD_INITIAL_ADVERTISE_PEER_URLS");
    facts.process.is_none()
        && peer_url.is_some_and(|url| url.starts_with("http:"))
        && !facts.queries.attempt.found().is_some_and(|attempt| attempt.content.is_unused())
}

impl EarlierAttempt {
    pub(super) fn detect(inputs: Inputs<'_>, surveys: &Surveys) -> Option<Self> {
        let cluster = inputs.cluster;
        let nodes = || surveys.values().map(|node| &node.facts);
        let content =
            nodes().filter_map(|facts| Some(facts.queries.attempt.found()?.content)).max()?;
        if !is_possible(inputs.request, inputs.known)
            || nodes().any(|facts| is_known_member(cluster, facts))
        {
            return None;
        }
        // Its runtime would start a container again, and has its data.
        if content != Content::Kubernetes && nodes().any(Facts::may_be_in_container) {
            return None;
        }

        let existing = ExistingCluster::detect(cluster, surveys, None).map(|existing| existing.id);
        if existing.is_none() && nodes().all(|facts| is_replaced_by_setup(cluster, facts)) {
            return None;
        }

        // A user who names nodes need not name those that a setup would take without consent.
        let named = &inputs.request.consents.move_aside;
        let may_skip = !named.is_empty() && existing.is_none() && content != Content::Kubernetes;
        let parts = cluster.members.iter().enumerate().filter_map(|(node, member)| {
            let facts = &surveys.get(&member.name)?.facts;
            let is_harmless = !facts.has_settings() && is_replaced_by_setup(cluster, facts);
            if may_skip && is_harmless && !named.contains(&member.name) {
                return None;
            }
            Part::find(cluster, node, &member.name, facts)
        });
        Some(Self {
            parts: parts.collect(),
            cluster: existing,
            keep: keep::offer(inputs, surveys, existing),
            keys: key_count(surveys),
            other_members: other_members(surveys),
        })
    }

    /// Assesses the nodes as they will be once the attempt has ended.
    pub(super) fn assess(self, inputs: Inputs<'_>, surveys: &mut Surveys) -> Assessment {
        for part in &self.parts {
            if let Some(node) = surveys.get_mut(&part.name) {
                forecast(inputs.cluster, &part.teardown, &mut node.facts);
            }
        }

        let mut assessment = Assessment::as_found(inputs, surveys);
        assessment.observed.attempt = self.parts.iter().map(|part| part.observed).collect();
        assessment.attempt = Some(self);
        assessment
    }

    /// Whether `--move-aside` with `--yes` may end the attempt, even if it has keys. Scripts rely on
    /// that for nodes that share no cluster, and whose etcd is stopped or runs as `etcd.service`.
    pub fn is_covered_by_move_aside(&self) -> bool {
        let mut processes = self.parts.iter().filter_map(|part| part.process.as_ref());
        self.cluster.is_none() && processes.all(|process| process.unit.as_deref() == Some(UNIT))
    }

    fn content(&self) -> Content {
        self.parts.iter().map(|part| part.observed.content).max().unwrap_or(Content::Unreadable)
    }
}

/// Whether the setup's own tasks deal with the node: it has no etcd, an unused one in the package's
/// unit, or only unused data that is not in the way.
fn is_replaced_by_setup(cluster: &Cluster, facts: &Facts) -> bool {
    let Some(attempt) = facts.queries.attempt.found() else { return true };
    let nested = attempt::nested_dirs(cluster, facts);
    if attempt.is_ending || attempt.data_dirs.iter().any(|dir| nested.contains(&dir.into())) {
        return false;
    }
    if !attempt.content.is_unused() {
        return false;
    }
    if facts.process.is_none() && facts.data.is_none() && !facts.has_settings() {
        return true;
    }

    !facts.is_foreign() && facts.running().is_none_or(MemberAnswer::is_fresh)
}

fn key_count(surveys: &Surveys) -> Option<usize> {
    let mut owners = Vec::new();
    let mut counts = Vec::new();
    for SurveyedNode { facts, .. } in surveys.values() {
        if let Some(attempt) = facts.queries.attempt.found()
            && !attempt.content.is_unused()
        {
            owners.push(facts.owner()?);
            counts.extend(attempt.keys);
        }
    }

    // The lone members that a package starts have the same IDs on every machine.
    let ((first_member, first_cluster), others) = owners.split_first()?;
    if others.iter().any(|(member, cluster)| member == first_member || cluster != first_cluster) {
        return None;
    }
    counts.into_iter().max()
}

fn other_members(surveys: &Surveys) -> Vec<String> {
    let nodes = || surveys.values().map(|node| &node.facts);
    let listed = nodes().filter_map(Facts::running).flat_map(|etcd| &etcd.members);
    let others = listed.filter(|member| {
        let has_run = !member.client_urls.is_empty();
        has_run && nodes().filter_map(Facts::owner).all(|(id, _)| id != member.id)
    });

    let mut names: Vec<_> = others.map(|member| member.name.clone()).collect();
    names.sort();
    names.dedup();
    names
}

/// Changes a node's facts to those after its `teardown`.
fn forecast(cluster: &Cluster, teardown: &Teardown, facts: &mut Facts) {
    let pid = facts.process.as_ref().map(|process| process.pid);
    facts.listeners.retain(|(listener, _)| Some(*listener) != pid);
    facts.unit.retain(|key, _| !["ActiveState", "MainPID", "Result"].contains(&key.as_str()));
    facts.queries.inspection.failures.clear();

    let service = facts.queries.service.found();
    let etcd = facts.process.as_ref().or(service.map(|service| &service.etcd));
    let wal_dir = etcd.and_then(|etcd| etcd.wal_dir.as_ref()).filter(|_| facts.data.is_some());
    facts.obstacles.unrelated_files.retain(|name| {
        !teardown
            .data_dirs
            .iter()
            .chain(wal_dir)
            .any(|dir| Path::new(dir) == cluster.data_dir.join(name))
    });
    facts.obstacles.stray_data.retain(|dir| !teardown.data_dirs.contains(dir));
    if let Some(hidden) = facts.queries.hidden_data.found_mut() {
        hidden.dirs.retain(|dir| !teardown.data_dirs.contains(dir));
    }
    if teardown.renames_settings {
        facts.settings_lines.clear();
    }

    facts.queries = Queries {
        attempt: Answer::Absent,
        running: Answer::Absent,
        service: Answer::Absent,
        idle_services: Vec::new(),
        peer_members: Answer::NotAsked,
        remote_members: Answer::NotAsked,
        gateway_users: Answer::NotAsked,
        drift: Answer::NotAsked,
        tls: Answer::NotAsked,
        ..std::mem::take(&mut facts.queries)
    };
    *facts = Facts {
        process: None,
        data: None,
        db_bytes: None,
        elsewhere: None,
        previous_data_dir: None,
        ..std::mem::take(facts)
    };
}
