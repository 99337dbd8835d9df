//! Describes a plan to the user: old and new values, its costs, and its outcome.

use std::collections::BTreeMap;

use super::{
    Assessment,
    differences::{self, action_for, corrective_action, failed_probe, merge},
    firewall, restore, round, takeover, tls_move,
};
use crate::{
    cluster::{Cluster, EtcdVersion, Member, MemberName, file::flag_name},
    logic::{
        findings::{Diagnosis, Findings, Key, Occasion, decide, found, values},
        plan::{
            Action, CaStage, Change, ChangeKind, NodeIndex, Plan, Scope, Trust,
            formatter::PlanFormatter,
        },
        record::change::{Cost, Difference, PlannedChange, Subject},
        steps::{SurveyedNode, backup::v2::V2Api, configure::kept, private_keys},
        survey::{Facts, observation::KnownMember},
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// Lists the differences that each change removes. Each appears once for its node.
pub fn describe(cluster: &Cluster, surveys: &Surveys, plan: &Plan) -> Vec<PlannedChange> {
    let mut open = BTreeMap::new();
    let mut planned = Vec::new();
    for (serial, change) in plan.changes.iter().enumerate() {
        let mut differences = differences_of_change(cluster, surveys, plan, change, &mut open);
        adapt_to_change(&mut differences, change);
        differences.sort_by_cached_key(ToString::to_string);

        let removes = removed_name(surveys, change);
        let title = if let Some(name) = &removes {
            format!("Remove {name}")
        } else if let Some(node) = downgrade(cluster, surveys, change) {
            format!("Downgrade {node}")
        } else {
            PlanFormatter::new(cluster).describe_change(change)
        };
        let removed_id = removed_entry(surveys, change).map(|entry| entry.id);
        planned.push(PlannedChange { serial, title, differences, removes, removed_id });
    }
    planned
}

/// The `described` changes of a plan, without what depends on the current leader: their order, and
/// the follower that saves a backup.
pub fn whoever_leads(plan: &Plan, described: &[PlannedChange]) -> Vec<String> {
    let line = |(change, described): (&Change, &PlannedChange)| match change.kind {
        ChangeKind::BackUp => "Save a backup".to_owned(),
        _ => described.exact(),
    };
    let mut lines: Vec<_> = plan.changes.iter().zip(described).map(line).collect();
    lines.sort();
    lines
}

/// The differences that one change removes. `open` has those that earlier changes have left on each
/// node.
fn differences_of_change(
    cluster: &Cluster,
    surveys: &Surveys,
    plan: &Plan,
    change: &Change,
    open: &mut BTreeMap<NodeIndex, Vec<Difference>>,
) -> Vec<Difference> {
    let mut differences = membership(cluster, surveys, change);
    for index in &change.nodes {
        let Some(member) = cluster.members.get(*index) else { continue };
        let Some(node) = surveys.get(&member.name) else { continue };
        let open = open.entry(*index).or_insert_with(|| {
            let version = first_release(plan, *index);
            let values = differences::values(cluster, member, node, version);
            [differences::drift(&node.facts, &values), values].concat()
        });

        let mut removed: Vec<_> =
            open.extract_if(.., |difference| removes(change, &node.facts, difference)).collect();
        removed.extend(reasons(member, node, change, plan, removed.is_empty()));
        removed.extend(replaced_member(cluster, &node.facts, change.kind));
        removed.extend(firewall::differences(&member.name, node, change, plan));

        for difference in removed {
            let only_on = vec![member.name.clone()];
            merge(&mut differences, Difference { only_on, ..difference });
        }
    }
    differences
}

/// The first release that the plan installs on a node.
fn first_release(plan: &Plan, index: NodeIndex) -> Option<EtcdVersion> {
    let changes = plan.changes.iter();
    changes.filter(|change| change.nodes.contains(&index)).find_map(|change| change.version)
}

/// Omits the nodes of a difference that all of the change's nodes have, and adds the cost of the
/// change's restart.
fn adapt_to_change(differences: &mut [Difference], change: &Change) {
    for difference in differences {
        if difference.only_on.len() == change.nodes.len() {
            difference.only_on.clear();
        }
        if change.kind.switches() && difference.cost == Some(Cost::Nothing) {
            difference.cost =
                Some(if change.pauses_writes { Cost::WritePause } else { Cost::Restart });
        }
    }
}

/// The name of the member that the change removes, if that member has no node in the file.
fn removed_name(surveys: &Surveys, change: &Change) -> Option<String> {
    let entry = removed_entry(surveys, change)?;
    (change.nodes.is_empty() && !entry.name.is_empty()).then(|| entry.name.clone())
}

/// The node, if the change gives it an older etcd.
fn downgrade<'a>(
    cluster: &'a Cluster,
    surveys: &Surveys,
    change: &Change,
) -> Option<&'a MemberName> {
    let name = &cluster.members.get(*change.nodes.first()?)?.name;
    let is_older = change.version? < surveys.get(name)?.facts.installed?;
    (change.kind == ChangeKind::Upgrade && is_older).then_some(name)
}

/// The differences from the file that the plan does not resolve. Operations other than `up` leave
/// some for later.
pub fn deferred(assessment: &Assessment, planned: &[PlannedChange]) -> Vec<Difference> {
    // Halfway through a move to TLS, the survey describes neither cluster.
    if assessment.is_in_tls_move() {
        return Vec::new();
    }

    let planned = || planned.iter().flat_map(|change| &change.differences);
    let open = assessment.differences.iter().filter(|difference| {
        // The review names a member that is not in the file, and how to remove it.
        let is_extra_member = difference.subject == Subject::Member && difference.new.is_none();
        !is_extra_member && !planned().any(|resolved| resolved.is_same(difference))
    });
    open.cloned().collect()
}

/// Whether the change removes a difference of one of its nodes.
fn removes(change: &Change, facts: &Facts, difference: &Difference) -> bool {
    // Preparing a move to TLS or saving a backup changes nothing about the running members.
    if matches!(change.kind, ChangeKind::PrepareTls | ChangeKind::BackUp)
        || change.kind.settles_tls_move()
    {
        return false;
    }

    match (&difference.subject, action_for(&difference.subject)) {
        (Subject::EtcdVersion, _) => change.version.is_some(),
        (_, Some(Action::WriteCaFiles)) if change.kind == ChangeKind::RenewInPlace => true,
        (Subject::DataDir, _) => change.kind.moves_data() || change.kind.joins(),
        (_, Some(Action::WriteCaFiles | Action::WriteCertificates))
            if change.ca_stage == CaStage::Keep =>
        {
            false
        }
        (Subject::Certificate | Subject::CertificateNames, _)
            if change.ca_stage == CaStage::AcceptBoth && facts.has_usable_certificate() =>
        {
            false
        }
        (_, action) => action.is_some_and(|action| has_effect_of(change.kind, action)),
    }
}

/// Whether a change corrects what the action `wanted` corrects, even as a part of another action.
fn has_effect_of(kind: ChangeKind, wanted: Action) -> bool {
    kind.actions().any(|action| match action {
        Action::Switch | Action::ExchangeMember => {
            matches!(wanted, Action::WriteCaFiles | Action::WriteMemberSettings)
        }
        Action::WriteJoinSettings => wanted == Action::WriteMemberSettings,
        Action::Start => wanted == Action::Enable,
        action => action == wanted,
    })
}

fn removed_entry<'a>(surveys: &'a Surveys, change: &Change) -> Option<&'a KnownMember> {
    if change.kind != ChangeKind::Remove {
        return None;
    }
    let id = change.about?;
    let members =
        surveys.values().find_map(|node| node.inputs.existing.as_ref()?.members.as_ref())?;
    members.iter().find(|entry| entry.id == id)
}

/// What a change does to the member list.
fn membership(cluster: &Cluster, surveys: &Surveys, change: &Change) -> Vec<Difference> {
    if let Some(entry) = removed_entry(surveys, change) {
        let url = entry.peer_urls.first().cloned();
        let mut differences = vec![Difference::new(Subject::Member, url, None)];
        if round::former_address(cluster, entry).is_some() {
            let keys = private_keys::names(surveys.values().map(|node| &node.facts));
            differences.push(Difference::new(Subject::FormerMember, Some(keys), None));
        }
        return differences;
    }

    let adds = matches!(change.kind, ChangeKind::JoinAsLearner | ChangeKind::JoinAsVoter);
    if !adds {
        return Vec::new();
    }
    let members = change.nodes.iter().filter_map(|n| cluster.members.get(*n));
    members
        .map(|new| Difference::new(Subject::Member, None, Some(new.address.peer_url())))
        .collect()
}

/// The unit that a takeover stops, and the data that it renames.
fn replaced_member(cluster: &Cluster, facts: &Facts, kind: ChangeKind) -> Vec<Difference> {
    let mut differences = Vec::new();
    if matches!(kind, ChangeKind::TakeOver | ChangeKind::MoveToTls)
        && let Some(unit) = facts.process.as_ref().and_then(|process| process.unit.clone())
    {
        differences.push(Difference::new(Subject::OldUnit, Some(unit), None));
    }
    if kind == ChangeKind::MoveToTls {
        let dir = facts.data_dir(cluster).display().to_string();
        differences.push(Difference::new(Subject::OldData, Some(dir), None));
    }
    differences
}

/// What a change does besides removing differences from the file. `needs_reason` is set if nothing
/// explains the change yet.
fn reasons(
    member: &Member,
    SurveyedNode { facts, inputs }: &SurveyedNode,
    change: &Change,
    plan: &Plan,
    needs_reason: bool,
) -> Vec<Difference> {
    let only = |subject| vec![Difference::new(subject, None, None)];
    let has_old_ca = facts.tls().is_some_and(|tls| tls.trust != Trust::New);
    let has_package = facts.upstream.is_none()
        && (facts.installed.is_some() || facts.has_server_package)
        && !facts.is_foreign();

    match change.kind {
        ChangeKind::TakeOver | ChangeKind::MoveToTls => {
            let kept_keys = takeover::kept_settings(facts, inputs).map(|(key, _)| key.as_str());
            let flags: Vec<_> = kept::of_member(member, facts, inputs)
                .into_keys()
                .map(flag_name)
                .chain(kept_keys.map(flag_name))
                .collect();
            if flags.is_empty() { Vec::new() } else { only(Subject::KeptSettings { flags }) }
        }
        ChangeKind::Restart if has_old_ca && change.ca_stage == CaStage::OnlyNew => {
            only(Subject::OldCa)
        }
        ChangeKind::Repair if has_package && plan.has(ChangeKind::Upgrade) => {
            only(Subject::Package)
        }
        kind if has_package
            && change.version.is_some()
            && kind.actions().any(|a| a == Action::Install) =>
        {
            only(Subject::Package)
        }
        ChangeKind::Restart | ChangeKind::Repair if needs_reason && !facts.is_foreign() => {
            let failed = facts.queries.drift.items();
            let failed = failed.filter(|(task, _)| corrective_action(task).is_none());
            failed.map(|(task, lines)| failed_probe(task, lines)).collect()
        }
        _ => Vec::new(),
    }
}

/// The consequences, other than restarts, that the user accepts by starting the plan.
pub fn costs(cluster: &Cluster, assessment: &Assessment, plan: &Plan) -> Findings {
    let mut costs = Vec::new();
    if plan.changes.iter().any(|change| change.pauses_writes) {
        costs.push(found(Key::WRITES_PAUSE, None, values!()));
    }
    costs.extend(super::applications::costs(assessment, plan));
    costs.extend(super::applications::patroni_note(cluster, assessment, plan));

    let last = plan.changes.iter().rfind(|change| change.kind == ChangeKind::Upgrade);
    if let Some(last) = last
        && let Some(old) = assessment.situation().version()
        && last.version.is_some_and(|new| new.minor > old.minor)
    {
        let key =
            if plan.has(ChangeKind::BackUp) { Key::NO_WAY_BACK } else { Key::NO_WAY_BACK_DENIED };
        costs.push(found(key, None, values!(version = old)));
        if assessment.v2_api == V2Api::OnByDefault {
            costs.push(found(Key::V2_API_ENDS, None, values!()));
        }
    }

    costs.extend(machines_without_address(assessment, plan));
    costs.extend(restore::login_costs(assessment, plan));
    costs
        .extend(plan.changes.iter().flat_map(|change| restore::costs(cluster, assessment, change)));
    costs.extend(firewall::cost(assessment, plan));
    costs.extend(tls_move::costs::of_plan(cluster, assessment, plan));
    if plan.has(ChangeKind::Compact) {
        costs.push(found(Key::HISTORY_DISCARDED, None, values!()));
    }
    decide(costs, Occasion::Review)
}

/// The members that leave, and whose machines quorate cannot log in to.
fn machines_without_address(assessment: &Assessment, plan: &Plan) -> Vec<Diagnosis> {
    let leaves = |entry: &&KnownMember| {
        plan.changes
            .iter()
            .any(|change| change.kind == ChangeKind::Remove && change.about == Some(entry.id))
    };
    let extra = assessment.existing.iter().flat_map(|existing| existing.extra_members());
    let unknown = extra.filter(leaves).filter(|entry| round::listed_address(entry).is_none());
    unknown
        .map(|entry| {
            let reason = "the member list has no IP address for it";
            let values = values!(member = entry.peer_urls.join(" "), reason = reason);
            found(Key::FORMER_MEMBER_ENABLED, None, values)
        })
        .collect()
}

/// The state in which an unfinished run leaves the cluster, from a fresh observation.
pub fn summary(
    cluster: &Cluster,
    assessment: &Assessment,
    finished: &[Change],
    failed: Option<&Change>,
) -> Diagnosis {
    let names = PlanFormatter::new(cluster);
    let groups = nodes_by_state(cluster, assessment);
    let done = finished.iter().map(|change| format!("done: {}", names.describe_change(change)));
    let is_restore = failed.is_some_and(|change| change.kind == ChangeKind::Restore);
    let failed = failed.map(|change| format!("not done: {}", names.describe_change(change)));

    let state = if assessment.known.is_some() {
        "has a quorum"
    } else {
        "did not answer a consistent read"
    };
    let (key, work) = match assessment.request.scope {
        Scope::Database => (Key::UNFINISHED_DEFRAGMENT, "defragmentation"),
        _ if is_restore => (Key::UNFINISHED_RESTORE, "restore"),
        _ => (Key::UNFINISHED, "change"),
    };

    // The screen builds its summary of the run from the values `done` and `members`.
    let (count, members) = (finished.len(), groups.join("; "));
    let summary = if could_not_ask(cluster, assessment) {
        found(Key::UNFINISHED_UNKNOWN, None, values!(work = work, done = count, members = members))
    } else {
        found(key, None, values!(state = state, done = count, members = members))
    };
    summary.with_evidence(groups.into_iter().chain(done).chain(failed).collect())
}

/// Whether no member has answered, while the nodes that were not reached could form a quorum.
fn could_not_ask(cluster: &Cluster, assessment: &Assessment) -> bool {
    let observed = &assessment.observed;
    let unreached = observed.nodes.iter().filter(|node| node.is_none()).count();
    observed.reports.is_empty() && unreached >= cluster.quorum()
}

/// One line each for the nodes that serve, do not serve, and could not be asked.
fn nodes_by_state(cluster: &Cluster, assessment: &Assessment) -> Vec<String> {
    let observed = &assessment.observed;
    let mut serving = Vec::new();
    let mut not_serving = Vec::new();
    let mut unreached = Vec::new();
    for (member, node) in cluster.members.iter().zip(&observed.nodes) {
        let id =
            assessment.existing.as_ref().and_then(|existing| existing.role(&member.name).entry());
        if observed.reports.iter().any(|report| Some(report.id) == id && report.consistent) {
            serving.push(member.name.as_str());
        } else if node.is_some() {
            not_serving.push(member.name.as_str());
        } else {
            unreached.push(member.name.as_str());
        }
    }

    [("serving", serving), ("not serving", not_serving), ("could not be asked", unreached)]
        .iter()
        .filter(|(_, nodes)| !nodes.is_empty())
        .map(|(label, nodes)| format!("{label}: {}", nodes.join(", ")))
        .collect()
}
