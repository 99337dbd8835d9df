//! Chooses the revision at which the members' data is compared, and who fetches each hash.

use std::time::Duration;

use super::progress::RunProgress;
use crate::{
    cluster::MemberName,
    logic::{
        record::Intent,
        survey::{Facts, MemberAnswer, inspect::read_timeout},
    },
    runtime::engine::config::RunConfig,
};

/// A request for another member's hash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HashRequest {
    pub member: MemberName,
    /// `None`: the member's current revision.
    pub revision: Option<u64>,
    pub timeout: Duration,
}

impl RunProgress {
    fn facts(&self, name: &MemberName) -> Option<&Facts> {
        Some(&self.nodes.get(name)?.surveyed.as_ref()?.facts)
    }

    /// The newest revision that every serving member has.
    pub(crate) fn common_revision(&self) -> Option<u64> {
        let cluster = self.existing.as_ref()?.id;
        let running = self.nodes.keys().filter_map(|name| self.facts(name)?.running());
        let serving = running.filter(|etcd| etcd.has_quorum() && etcd.cluster == cluster);
        serving.filter_map(|etcd| etcd.revision).min()
    }

    /// Each node fetches the next member's hash, on the connection that tests the path to it.
    pub(super) fn hash_request(
        &self,
        config: &RunConfig,
        node: &MemberName,
    ) -> Option<HashRequest> {
        let names = || config.cluster.members.iter().map(|member| &member.name);
        let after = names().skip_while(|name| *name != node).skip(1);
        let mut others = after.chain(names().take_while(|name| *name != node));
        // After a step by hand, a node has no facts until it is surveyed again.
        let is_reachable = |name: &MemberName| {
            self.facts(name).is_some() || self.nodes.get(name).is_some_and(|other| !other.failed())
        };
        let member = others.find(|name| is_reachable(name) && !self.is_outside(name))?;
        let facts = self.facts(member).or_else(|| self.facts(node))?;

        (config.intent != Intent::Members).then(|| HashRequest {
            member: member.clone(),
            revision: self.common_revision(),
            timeout: read_timeout(facts),
        })
    }

    pub(crate) fn has_corrupt_alarm(&self) -> bool {
        let mut running = self.nodes.keys().filter_map(|name| self.facts(name)?.running());
        running.any(MemberAnswer::is_corrupt)
    }

    /// Whether etcd's corruption check keeps a member down. Only hashes tell whose data is wrong.
    pub(crate) fn has_failed_corruption_check(&self) -> bool {
        let mut all = self.nodes.keys().filter_map(|name| self.facts(name));
        all.any(|facts| facts.queries.inspection.has_failed_corruption_check())
    }

    /// Whether the user has named a serving member whose data may be moved aside.
    pub(crate) fn questions_data(&self, config: &RunConfig) -> bool {
        let mut named =
            config.request.consents.move_aside.iter().filter_map(|name| self.facts(name));
        named.any(|facts| !facts.is_foreign() && facts.has_quorum())
    }
}
