//! Reports the voting members and the remaining changes, for [`crate::event::changes`].

use crate::{
    cluster::{Cluster, MemberName},
    event::Observation,
    plan::{Change, MemberEntry, formatter::PlanFormatter},
    reconcile::Assessment,
};

/// The changes that the user has reviewed, with their descriptions.
pub(super) type Reviewed = [(Change, String)];

/// One observation for each voting member, in the order of the cluster file.
pub(super) fn voters(cluster: &Cluster, assessment: &Assessment) -> Vec<Observation> {
    let observed = &assessment.observed;
    let reports =
        || observed.reports.iter().filter(|report| Some(report.cluster) == observed.cluster);
    let current = reports().filter(|report| report.consistent).find_map(|r| r.members.clone());
    let members = current.unwrap_or_else(|| assessment.situation().last_known_members());
    let voters = members.iter().filter(|member| !member.learner);
    let mut voters: Vec<_> =
        voters.filter_map(|voter| Some((name(cluster, assessment, voter)?, voter.id))).collect();
    let position = |name: &MemberName| cluster.members.iter().position(|m| m.name == *name);
    voters.sort_by_key(|(name, _)| position(name).unwrap_or(usize::MAX));
    let observe = |(node, id)| {
        let report = reports().find(|report| report.id == id);
        let decided = report.is_some_and(|report| report.consistent);
        Observation::Quorum { node, answers: report.is_some(), decided }
    };
    voters.into_iter().map(observe).collect()
}

/// The name of the member's node. A member that is not in the file goes by its ID, which is unique.
fn name(cluster: &Cluster, assessment: &Assessment, member: &MemberEntry) -> Option<MemberName> {
    let has_data = assessment.observed.nodes.iter().position(|node| {
        node.as_ref().and_then(|node| node.data).is_some_and(|data| data.member == member.id)
    });
    let node = has_data.or(member.node).and_then(|index| cluster.members.get(index));
    node.map(|node| node.name.clone()).or_else(|| member.id.to_string().parse().ok())
}

/// The descriptions of the unfinished changes, the current one first. The order can differ from
/// the review, because the leader can change, and a cleanup can come on top.
pub(super) fn remaining(
    cluster: &Cluster,
    reviewed: &Reviewed,
    finished: &[Change],
    current: Option<&Change>,
) -> Vec<String> {
    let mut open: Vec<_> = reviewed.iter().collect();
    let mut take = |change: &Change| {
        // A joining member's ID is only a placeholder in the plan.
        let is_same = |planned: &Change| {
            (planned.kind, &planned.nodes) == (change.kind, &change.nodes)
                && (!change.nodes.is_empty() || planned.about == change.about)
        };
        let index = open.iter().position(|(planned, _)| is_same(planned))?;
        Some(open.remove(index).1.clone())
    };
    for change in finished {
        take(change);
    }
    let current = current.map(|change| {
        take(change).unwrap_or_else(|| PlanFormatter::new(cluster).describe_change(change))
    });
    current.into_iter().chain(open.into_iter().map(|(_, text)| text.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cluster::file::tests::lab, plan::ChangeKind};

    #[test]
    fn the_current_change_comes_first_even_if_it_was_not_reviewed() {
        let restart = |node| Change::for_nodes(ChangeKind::Restart, vec![node]);
        let reviewed = [0, 1, 2, 0].map(|node| (restart(node), format!("restart {node}")));
        let after_one =
            |current: &Change| remaining(&lab(), &reviewed, &[restart(0)], Some(current));
        assert_eq!(after_one(&restart(2)), ["restart 2", "restart 1", "restart 0"]);
        assert_eq!(
            after_one(&Change::for_nodes(ChangeKind::Repair, vec![0])),
            ["Update icc-etcd-1 without a restart", "restart 1", "restart 2", "restart 0"]
        );
    }
}
