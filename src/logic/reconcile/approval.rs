//! Keeps a change from correcting anything that the reviewed plan did not show.

use std::collections::{BTreeMap, BTreeSet};

use super::differences::corrective_action;
use crate::{
    cluster::{Cluster, MemberName},
    logic::{
        plan::{Action, ChangeKind, NodeIndex, Plan},
        script::TaskId,
        steps::SurveyedNode,
        survey::Facts,
    },
};

/// The tasks that the user has approved with a plan.
#[derive(Clone, Debug, Default)]
pub struct Approval {
    /// A node that is not listed has no restrictions, because the plan writes all its files, as for
    /// a node that joins.
    nodes: BTreeMap<MemberName, Corrections>,
}

#[derive(Clone, Debug)]
struct Corrections {
    /// The tasks whose probes had failed when the user reviewed the plan.
    tasks: BTreeSet<TaskId>,
    /// The actions whose tasks are approved too, because those tasks or the node's planned changes
    /// entail them.
    implied: Vec<Action>,
}

impl Corrections {
    /// Returns `None` if every task is approved on the node.
    fn for_node(index: NodeIndex, facts: &Facts, plan: &Plan) -> Option<Self> {
        if facts.interrupted {
            return None;
        }
        let tasks: BTreeSet<_> = facts.queries.drift.found()?.keys().cloned().collect();

        let mut implied = Vec::new();
        for action in tasks.iter().filter_map(corrective_action) {
            implied.extend(implied_by_correction(action));
        }
        for change in plan.changes.iter().filter(|change| change.nodes.contains(&index)) {
            implied.extend(implied_by_change(change.kind, change.version.is_some())?);
        }
        Some(Self { tasks, implied })
    }
}

impl Approval {
    pub fn new(
        cluster: &Cluster,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
        plan: &Plan,
    ) -> Self {
        let nodes = cluster.members.iter().enumerate().filter_map(|(index, member)| {
            let facts = &surveys.get(&member.name)?.facts;
            Some((member.name.clone(), Corrections::for_node(index, facts, plan)?))
        });
        Self { nodes: nodes.collect() }
    }

    pub fn covers(&self, node: &MemberName, task: &TaskId) -> bool {
        let Some(approved) = self.nodes.get(node) else { return true };
        let Some(action) = corrective_action(task) else { return true };
        approved.tasks.contains(task) || approved.implied.contains(&action)
    }
}

fn implied_by_correction(action: Action) -> &'static [Action] {
    match action {
        // A stopped member gets its certificate and key in other tasks than a running one.
        Action::WriteCaFiles | Action::WriteCertificates => {
            &[Action::WriteCaFiles, Action::WriteCertificates, Action::SetPermissions]
        }
        Action::Install => &[Action::Install, Action::Enable],
        _ => &[],
    }
}

/// The actions that a change entails. `None`: the change sets up the whole node, so every task is
/// approved.
fn implied_by_change(kind: ChangeKind, installs: bool) -> Option<&'static [Action]> {
    Some(match kind {
        ChangeKind::Restore | ChangeKind::TakeOver | ChangeKind::ContinueAlone => return None,
        _ if kind.joins() || kind.moves_to_tls() => return None,
        _ if installs => &[
            Action::Install,
            Action::ConfigureEtcdctl,
            Action::WriteMemberSettings,
            Action::Enable,
        ],
        ChangeKind::MoveData => &[Action::SetPermissions, Action::ScheduleBackups],
        // The node keeps its old address for a while, and its files are valid for that.
        ChangeKind::BringBackAddress => &[Action::WriteMemberSettings],
        _ => &[],
    })
}
