//! Reports the voting members and the remaining changes.

use crate::{
    cluster::{Cluster, MemberName},
    logic::{
        plan::{Change, ChangeKind, MemberEntry, formatter::PlanFormatter},
        reconcile::Assessment,
        record::{
            Event, Observation,
            change::{PlannedChange, Voter, VoterStatus},
        },
    },
};

/// The voters, and then the changes. A reviewed change that is in neither list was not needed.
pub(super) fn events(
    voters: Vec<Voter>,
    remaining: Vec<PlannedChange>,
    finished: Vec<usize>,
) -> [Event; 2] {
    let sentences = remaining.iter().map(PlannedChange::exact).collect();
    [Observation::Voters { voters }, Observation::Changes { sentences, remaining, finished }]
        .map(|what| Event::Seen { what })
}

/// The voting members, in the order of the cluster file.
pub(super) fn voters(cluster: &Cluster, assessment: &Assessment) -> Vec<Voter> {
    let observed = &assessment.observed;
    let reports =
        || observed.reports.iter().filter(|report| Some(report.cluster) == observed.cluster);
    let current =
        reports().filter(|report| report.consistent).find_map(|report| report.members.clone());
    let members = current.unwrap_or_else(|| assessment.situation().last_known_members());

    let voters = members.iter().filter(|member| !member.learner);
    let mut voters: Vec<_> =
        voters.filter_map(|voter| Some((name(cluster, assessment, voter)?, voter.id))).collect();
    let position = |name: &MemberName| cluster.members.iter().position(|m| m.name == *name);
    voters.sort_by_key(|(name, _)| position(name).unwrap_or(usize::MAX));

    let observe = |(name, id)| {
        let status = match reports().find(|report| report.id == id) {
            Some(report) if report.consistent => VoterStatus::Serving,
            Some(_) => VoterStatus::Waiting,
            None => VoterStatus::Down,
        };
        Voter { name, status }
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

/// A user can add a member by hand without `--learner`. The log must then not claim a learner.
pub(super) fn retitle_if_voter(
    cluster: &Cluster,
    assessment: &Assessment,
    join: &Change,
    reviewed: &mut [(Change, PlannedChange)],
) {
    if join.kind != ChangeKind::JoinAsLearner {
        return;
    }

    let reports = assessment.observed.reports.iter().filter(|report| report.consistent);
    let mut entries = reports.flat_map(|report| report.members.iter().flatten());
    let is_voter = entries.any(|entry| {
        !entry.started && !entry.learner && entry.node.is_some_and(|node| join.nodes == [node])
    });

    let is_join = |change: &Change| change.kind == join.kind && change.nodes == join.nodes;
    if is_voter
        && let Some((_, planned)) = reviewed.iter_mut().find(|(change, _)| is_join(change))
        && let Some(member) = join.nodes.first().and_then(|node| cluster.members.get(*node))
    {
        planned.title = format!("Add {} as a voter", member.name);
    }
}

/// The unfinished changes, the current one first. The order can differ from the review, because the
/// leader can change. A cleanup that was not in the review is added to `reviewed`.
pub(super) fn remaining(
    cluster: &Cluster,
    reviewed: &mut Vec<(Change, PlannedChange)>,
    finished: &[Change],
    current: Option<&Change>,
) -> Vec<PlannedChange> {
    let mut open = reviewed.clone();
    for change in finished {
        take_description(&mut open, change);
    }

    let current = current.map(|change| {
        take_description(&mut open, change)
            .unwrap_or_else(|| add_to_review(cluster, reviewed, change))
    });
    current.into_iter().chain(open.into_iter().map(|(_, change)| change)).collect()
}

/// The serial numbers of the `finished` changes.
pub(super) fn serials(reviewed: &[(Change, PlannedChange)], finished: &[Change]) -> Vec<usize> {
    let mut open = reviewed.to_vec();
    finished.iter().filter_map(|change| Some(take_description(&mut open, change)?.serial)).collect()
}

/// Removes the first match for `change` from `open`, and returns its description.
fn take_description(
    open: &mut Vec<(Change, PlannedChange)>,
    change: &Change,
) -> Option<PlannedChange> {
    let index = open.iter().position(|(planned, _)| {
        // A joining member's ID is only a placeholder in the plan.
        planned.kind == change.kind
            && planned.nodes == change.nodes
            && (!change.nodes.is_empty() || planned.about == change.about)
    })?;
    Some(open.remove(index).1)
}

fn add_to_review(
    cluster: &Cluster,
    reviewed: &mut Vec<(Change, PlannedChange)>,
    change: &Change,
) -> PlannedChange {
    let description = PlannedChange {
        serial: reviewed.len(),
        title: PlanFormatter::new(cluster).describe_change(change),
        differences: Vec::new(),
        removes: None,
        removed_id: None,
    };
    reviewed.push((change.clone(), description.clone()));
    description
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::file::tests::lab;

    #[test]
    fn the_current_change_comes_first_even_if_it_was_not_reviewed() {
        let restart = |node| Change::for_nodes(ChangeKind::Restart, vec![node]);
        let planned = |(serial, node)| {
            let title = format!("restart {node}");
            (
                restart(node),
                PlannedChange {
                    serial,
                    title,
                    differences: Vec::new(),
                    removes: None,
                    removed_id: None,
                },
            )
        };
        let reviewed: Vec<_> = [0, 1, 2, 0].into_iter().enumerate().map(planned).collect();
        let after_one = |current: &Change| -> Vec<_> {
            let changes = remaining(&lab(), &mut reviewed.clone(), &[restart(0)], Some(current));
            changes.into_iter().map(|change| change.title).collect()
        };

        assert_eq!(after_one(&restart(2)), ["restart 2", "restart 1", "restart 0"]);
        assert_eq!(
            after_one(&Change::for_nodes(ChangeKind::Repair, vec![0])),
            ["Update icc-etcd-1 without a restart", "restart 1", "restart 2", "restart 0"]
        );
    }
}
