//! A plan's changes as data, for `plan --json`. Add fields, and never rename one.

use serde::Serialize;

use crate::{
    cluster::{Cluster, MemberId, MemberName},
    logic::{
        plan::{Change, ChangeKind, formatter::PlanFormatter},
        record::change::{Difference, PlannedChange},
    },
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TypedChange {
    kind: ChangeKind,
    nodes: Vec<MemberName>,
    text: String,
    differences: Vec<Difference>,
    /// How many running members restart.
    restarts: usize,
    pauses_writes: bool,
    /// The member that leaves, which may have no node in the cluster file.
    removed_id: Option<MemberId>,
}

impl TypedChange {
    /// The changes of a setup are not `described`.
    pub(super) fn new(
        cluster: &Cluster,
        change: &Change,
        described: Option<&PlannedChange>,
    ) -> Self {
        let members = change.nodes.iter().filter_map(|index| cluster.members.get(*index));
        let title = || PlanFormatter::new(cluster).describe_change(change);
        Self {
            kind: change.kind,
            nodes: members.map(|member| member.name.clone()).collect(),
            text: described.map_or_else(title, PlannedChange::exact),
            differences: described.map_or_default(|described| described.differences.clone()),
            restarts: change.restarts(),
            pauses_writes: change.pauses_writes,
            removed_id: described.and_then(|described| described.removed_id),
        }
    }
}
