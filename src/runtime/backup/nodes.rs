//! Connections to a cluster's nodes, outside of a run.

use std::sync::Arc;

use super::error::BackupError;
use crate::{
    cluster::{Cluster, ClusterId, Etcd, Member},
    logic::{
        script::Script,
        survey::{Facts, response::is_denial},
    },
    runtime::{
        engine::{Connector, exec::root_call, observe},
        ssh::{Cancel, Host, HostError, ScriptOutput},
    },
};

#[derive(Clone)]
pub struct Nodes {
    pub cluster: Arc<Cluster>,
    pub etcd: Arc<Etcd>,
    /// The ID in `cluster.lock`.
    pub locked: Option<ClusterId>,
    pub connector: Arc<dyn Connector>,
}

pub(super) struct Node<'a> {
    pub(super) member: &'a Member,
    pub(super) host: Box<dyn Host>,
}

impl Nodes {
    pub(super) fn connect<'a>(&self, member: &'a Member) -> Result<Node<'a>, BackupError> {
        match self.connector.connect(member, &Cancel::default()) {
            Ok(connection) => Ok(Node { member, host: connection.host }),
            Err(failure) => Err(BackupError::node(&member.name, &failure.reason)),
        }
    }

    /// Logs in to all nodes in parallel, and returns their results in the order of the cluster file.
    pub(super) fn each<'a, T: Send>(
        &'a self,
        work: impl Fn(Node<'a>) -> Result<T, BackupError> + Sync,
    ) -> Vec<Result<T, BackupError>> {
        let members = &self.cluster.members;
        let results = observe::in_parallel(members, |member| work(self.connect(member)?));
        let panicked = |member: &Member| Err(BackupError::node(&member.name, &"internal error"));
        members
            .iter()
            .zip(results)
            .map(|(member, result)| result.unwrap_or_else(|| panicked(member)))
            .collect()
    }

    /// Surveys the nodes that can be reached. Fails only if there is none.
    pub(super) fn survey(&self) -> Result<Vec<(Node<'_>, Facts)>, BackupError> {
        let mut results = self.each(|mut node| node.survey(self).map(|facts| (node, facts)));
        if results.iter().any(Result::is_ok) {
            results.retain(Result::is_ok);
        }
        results.into_iter().collect()
    }
}

impl Node<'_> {
    pub(super) fn error(&self, reason: &dyn ToString) -> BackupError {
        BackupError::node(&self.member.name, reason)
    }

    pub(super) fn survey(&mut self, nodes: &Nodes) -> Result<Facts, BackupError> {
        match observe::survey(self.host.as_mut(), &nodes.cluster, self.member, &nodes.etcd) {
            Ok(facts) => facts.map_err(|error| self.error(&format!("the survey {error}"))),
            Err(HostError::EtcdLogin(error)) => Err(BackupError::Login(error)),
            Err(error) => Err(self.error(&error)),
        }
    }

    /// Returns the standard output of a script that succeeds.
    pub(super) fn run(&mut self, script: &Script) -> Result<String, BackupError> {
        let outputs = self.host.run(&[root_call(script)], &mut |_, _, _| {});
        self.check(outputs.and_then(|mut outputs| outputs.pop().ok_or(HostError::Cancelled)))
    }

    pub(super) fn check(
        &self,
        output: Result<ScriptOutput, HostError>,
    ) -> Result<String, BackupError> {
        let output = output.map_err(|error| self.error(&error))?;
        match output.stderr.lines().last() {
            _ if output.status == 0 => Ok(output.stdout),
            Some(line) if is_denial(line) => Err(BackupError::Denied(self.member.name.clone())),
            Some(line) => Err(self.error(&line)),
            None => Err(self.error(&format!("the script failed with status {}", output.status))),
        }
    }
}
