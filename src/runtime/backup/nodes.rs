//! The nodes of a cluster, as backups need them: all at once, with their surveys.

use std::sync::Arc;

use super::error::BackupError;
use crate::{
    base::parallel::in_parallel,
    cluster::{Cluster, ClusterId, Member},
    logic::survey::Facts,
    runtime::{
        engine::{
            Connector, Node,
            node::{Failure, NodeError},
            observe,
        },
        ssh::HostError,
    },
};

#[derive(Clone)]
pub struct Nodes {
    pub cluster: Arc<Cluster>,
    /// The ID in `cluster.lock`.
    pub locked: Option<ClusterId>,
    pub connector: Arc<dyn Connector>,
}

/// A login on a member's node, and the node's survey.
pub(super) struct SurveyedLogin<'a> {
    pub(super) member: &'a Member,
    pub(super) node: Node,
    pub(super) facts: Facts,
}

impl Nodes {
    /// Logs in to all nodes in parallel, and returns their results in the order of the cluster file.
    pub(super) fn each<'a, T: Send>(
        &'a self,
        work: impl Fn(&'a Member, Node) -> Result<T, BackupError> + Sync,
    ) -> Vec<Result<T, BackupError>> {
        let members = &self.cluster.members;
        let kept = self.connector.kept_nodes();
        let results =
            in_parallel(members, |member| work(member, kept.take(&*self.connector, member)?));
        let panicked = |member: &Member| Err(BackupError::node(&member.name, &"internal error"));
        members
            .iter()
            .zip(results)
            .map(|(member, result)| result.unwrap_or_else(|_| panicked(member)))
            .collect()
    }

    /// Surveys the nodes that can be reached. Fails only if there is none.
    pub(super) fn survey_all(&self) -> Result<Vec<SurveyedLogin<'_>>, BackupError> {
        let mut results = self.each(|member, mut node| {
            self.survey(member, &mut node).map(|facts| SurveyedLogin { member, node, facts })
        });
        if results.iter().any(Result::is_ok) {
            results.retain(Result::is_ok);
        }
        results.into_iter().collect()
    }

    pub(super) fn survey(&self, member: &Member, node: &mut Node) -> Result<Facts, BackupError> {
        let failed = |reason: String| BackupError::node(&member.name, &reason);
        match observe::survey(node.host(), &self.cluster, member) {
            Ok(facts) => facts.map_err(|error| failed(format!("the survey {error}"))),
            Err(HostError::EtcdLogin(error)) => Err(BackupError::Login(error)),
            Err(error) => {
                Err(NodeError { node: member.name.clone(), failure: Failure::Host(error) }.into())
            }
        }
    }
}
