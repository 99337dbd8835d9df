//! Findings about an existing cluster: its faults, and its differences from the cluster file.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use itertools::Itertools;

use super::{
    Assessment, Inputs, KnownCluster, divergence, file_version, handover,
    observe::{Observer, damage},
    refusal::{needs_version, refusal},
    restore, start_over, succession, unfinished,
};
use crate::{
    base::words::{count, list},
    cluster::{Cluster, EtcdVersion, Member, MemberName, quorum, releases::Feature, url::host_of},
    logic::{
        findings::{
            Command, Diagnosis, Fix, Key, Obstacle, Occasion, Preflight, Variant, found, values,
            warning,
        },
        plan::{
            self, ChangeKind, MemberEntry, NodeIndex, Plan, Reason, ResolvedRequest, Situation,
            voters,
        },
        record::change::Difference,
        script::{layout::BACKUP_AFTER, quote},
        steps::{
            ExistingCluster, Operation, Request, Role, SurveyedNode,
            verify::measurement::unstarted_learner,
        },
        survey::{Facts, facts::Tls, observation::KnownMember},
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// Reports how the cluster differs from its file. `changes` is set unless the run is read-only.
pub fn findings(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    surveys: &Surveys,
    plan: &Plan,
    changes: bool,
) -> Vec<Diagnosis> {
    let cluster = inputs.cluster;
    let mut findings = node_findings(inputs, assessment, surveys, plan, changes);
    let Some(existing) = assessment.existing.as_deref() else { return findings };

    for (member, node) in surveyed_members(cluster, surveys) {
        findings.extend(other_data_dir(cluster, member, &node.facts, existing));
    }
    if assessment.request.restore.is_some() {
        return findings;
    }

    findings.extend(unfinished::findings(inputs, assessment, surveys, changes));
    findings.extend(new_ca(surveys, existing));
    findings.extend(divergence::corrupt_peer(cluster, surveys));
    if changes && plan.has(ChangeKind::Upgrade) {
        findings.extend(old_programs(surveys));
    }
    if changes && file_version::is_behind(inputs, surveys) && !assessment.observed.older_file {
        findings.push(found(Key::CHANGED_ELSEWHERE, None, values!()));
    }

    let Some(members) = &existing.members else {
        if plan.survivor().is_some() {
            findings.push(lost_quorum(inputs, assessment, surveys, plan.survivor()));
        } else if plan.has(ChangeKind::Remove) {
            findings.extend(missing_data(cluster, existing, plan, changes));
        }
        return findings;
    };

    let replaces = inputs.request.operation.replaced().is_some();
    let of_roles = role_findings(cluster, surveys, existing, changes, replaces);
    if let Some(finding) = deleted_data_of_quorum(&of_roles, members, changes) {
        findings.insert(0, finding);
    }
    findings.extend(of_roles);
    if replaces
        && plan.has(ChangeKind::Remove)
        && !plan.changes.iter().any(|change| change.kind.joins())
        && plan.blocker.is_some()
    {
        findings.push(found(Key::ONLY_REMOVES, None, values!()));
    }
    // A copy has the ID of another member, so the entry of its own node would look unlisted.
    if duplicate_member(cluster, existing).is_none() {
        let removed = &assessment.request.remove;
        let staying = existing.extra_members().filter(|extra| !removed.contains(&extra.id));
        let observer = Observer { inputs, surveys, existing: Some(existing) };
        findings.extend(staying.map(|extra| match succession::pending(observer) {
            Some((id, replacement)) if id == extra.id => replacement,
            _ => unlisted_member(extra, members),
        }));
        findings.extend(unclear_removals(observer));
    }
    findings
}

fn surveyed_members<'a>(
    cluster: &'a Cluster,
    surveys: &'a Surveys,
) -> impl Iterator<Item = (&'a Member, &'a SurveyedNode)> {
    cluster.members.iter().filter_map(|member| Some((member, surveys.get(&member.name)?)))
}

/// The findings that apply whether or not the file's cluster exists.
fn node_findings(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    surveys: &Surveys,
    plan: &Plan,
    changes: bool,
) -> Vec<Diagnosis> {
    let nodes = || surveyed_members(inputs.cluster, surveys);
    let mut findings: Vec<_> =
        nodes().filter_map(|(member, node)| foreign_etcd(inputs.cluster, member, node)).collect();

    if plan.has(ChangeKind::Restore)
        && let Some(snapshot) = inputs.request.operation.snapshot()
    {
        findings.extend(restore::findings(inputs, assessment, surveys, snapshot));
    }
    for (member, node) in nodes() {
        findings.extend(restore::missed_restore(assessment, &member.name, node));
    }

    if changes || assessment.existing.is_none() {
        findings.extend(start_over::findings::starters(assessment, surveys, plan));
    }
    if changes {
        findings.extend(start_over::findings::cost(inputs, assessment, surveys, plan));
    } else {
        for (member, node) in nodes() {
            if let Some(timer) = &node.facts.backup_timer {
                findings.extend(timer.warning(&member.name, inputs.now_unix));
            }
        }
    }
    findings
}

/// Reports the nodes that are not members with their data.
fn role_findings(
    cluster: &Cluster,
    surveys: &Surveys,
    existing: &ExistingCluster,
    changes: bool,
    replaces: bool,
) -> Vec<Diagnosis> {
    let finding = |(member, node): (&Member, &SurveyedNode)| {
        let role = existing.role(&member.name);
        // Adding the new machine is what the user has asked for.
        if node.facts.unmounted.is_some() || (replaces && role == Role::NonMember) {
            return None;
        }
        member_finding(member, &node.facts, role, changes)
    };
    surveyed_members(cluster, surveys).filter_map(finding).collect()
}

/// Warns about each argument of `--remove` that does not select a member to remove.
fn unclear_removals(observer: Observer<'_>) -> Vec<Diagnosis> {
    let words = observer.inputs.request.consents.remove.iter();
    let problems = words.filter_map(|word| observer.resolve_removal(word).err());
    problems.map(|problem| *problem).collect()
}

/// Reports etcd programs that quorate did not install, because an upgrade does not replace them.
fn old_programs(surveys: &Surveys) -> Option<Diagnosis> {
    let paths = surveys.values().flat_map(|node| &node.facts.other_programs);
    let paths = Vec::from_iter(paths.map(|path| quote(path)).collect::<BTreeSet<_>>());
    (!paths.is_empty()).then(|| found(Key::OLD_PROGRAMS, None, values!(paths = paths.join(" "))))
}

/// The plan's blocker, unless it is not Preflight's to report. `changes` is as in [`findings`].
pub fn blocker_to_report(assessment: &Assessment, plan: &Plan, changes: bool) -> Option<Reason> {
    plan.blocker.filter(|reason| match reason {
        // A rollback is the plan's result, and has not happened yet.
        Reason::NotAnswering { .. } | Reason::NotReached(_) | Reason::RolledBack => false,
        Reason::DataUnknown(Some(_)) => assessment.existing.is_some(),
        // A check reports the alarm, or why the member is down. These refusals would repeat that,
        // or advise a check.
        Reason::ConfirmCluster(_)
        | Reason::Disconnected
        | Reason::Corrupt
        | Reason::NoSpace
        | Reason::DataInUse { .. }
        | Reason::TooFewHealthy { .. }
        | Reason::WaitsFor { node: Some(_), .. } => changes,
        _ => true,
    })
}

/// What the decision about Preflight's findings needs to know of the plan.
pub fn occasion(plan: &Plan, command: Command) -> Occasion<'static> {
    let obstacle = plan.blocker.and_then(|reason| match reason {
        Reason::ForeignData { .. } => Some(Obstacle::ForeignData),
        Reason::QuorumDataLost => Some(Obstacle::QuorumDataLost),
        Reason::WaitsFor { node: None, .. } => Some(Obstacle::UnlistedMember),
        Reason::UnknownRevision(_)
        | Reason::Damaged(_)
        | Reason::NewerData { .. }
        | Reason::CopyOfRunning { .. } => Some(Obstacle::DoubtfulData),
        _ => None,
    });
    Occasion::Preflight(Preflight { command, is_refused: plan.refusal().is_some(), obstacle })
}

/// Converts the planner's reason for stopping into a finding. `lock` is the path of `cluster.lock`.
pub fn reason(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    surveys: &Surveys,
    reason: Reason,
    lock: Option<&Path>,
) -> Diagnosis {
    detailed_reason(inputs, assessment, surveys, reason, lock)
        .unwrap_or_else(|| refusal(inputs.cluster, reason))
}

/// The finding for a reason, if the surveys add anything to its entry in the catalog.
fn detailed_reason(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    surveys: &Surveys,
    reason: Reason,
    lock: Option<&Path>,
) -> Option<Diagnosis> {
    let cluster = inputs.cluster;
    let existing = assessment.existing.as_deref();
    let node = |index: NodeIndex| surveys.get_key_value(&cluster.members.get(index)?.name);

    match reason {
        Reason::ConfirmCluster(_) => Some(unknown_cluster(inputs, surveys, existing?)),
        Reason::EarlierAttempt => start_over::findings::refusal(assessment, surveys),
        Reason::DuplicateMember { .. } => duplicate_member(cluster, existing?),
        Reason::IncompatibleVersion(has) => {
            Some(incompatible_version(surveys, has, assessment.observed.target_version?))
        }
        Reason::NeedsVersion { node: index, cluster: version } => {
            let (node, SurveyedNode { facts, inputs: node_inputs }) = node(index)?;
            let gets = node_inputs.etcd.version.or(facts.installed).or(facts.offered)?;
            if node_inputs.etcd.version.is_none() && gets.minor < version.minor {
                let values = values!(
                    subject = node,
                    version = version,
                    gets = gets,
                    release = version.latest_patch().unwrap_or(version)
                );
                return Some(found(Key::NODE_NEEDS_VERSION_PACKAGE, None, values));
            }
            (gets != version).then(|| needs_version(node.as_str(), version, &gets))
        }
        Reason::NotMounted(index) => {
            let (node, SurveyedNode { facts, .. }) = node(index)?;
            Some(found(Key::NOT_MOUNTED, Some(node), values!(dir = facts.unmounted.as_ref()?)))
        }
        Reason::Damaged(index) => {
            let (node, SurveyedNode { facts, .. }) = node(index)?;
            let differs = || divergence::compare(surveys).finding();
            damage(node, facts).map(|finding| with_other_damage(finding, surveys)).or_else(differs)
        }
        Reason::QuorumDataLost | Reason::DataUnknown(_) if existing.is_some() => {
            Some(lost_quorum(inputs, assessment, surveys, None))
        }
        Reason::NeededForRestore(_) => restore::unreached(inputs, surveys),
        Reason::OlderFile if inputs.known.is_some_and(KnownCluster::lacks_tls) => {
            Some(found(Key::OLDER_FILE_HAS_TLS, None, values!()))
        }
        Reason::NoTls => no_tls(inputs, surveys).into_iter().next(),
        Reason::OlderFile => Some(older_file(cluster, &assessment.undone, surveys)),
        Reason::TooFewHealthy { healthy, needed } => too_few_healthy(assessment, healthy, needed),
        Reason::RestoreInterrupted | Reason::NoCluster => None,
        _ if inputs.request.operation.snapshot().is_some() => None,
        _ if assessment.request.tls.is_some() || assessment.is_in_tls_move() => None,
        _ if existing.is_none() => {
            no_data_left(surveys).or_else(|| Some(known_cluster(inputs.known?, lock?)))
        }
        _ => None,
    }
}

/// Offers the move to TLS. If that would fail, the reason comes first, and nothing is offered.
pub fn no_tls(inputs: Inputs<'_>, surveys: &Surveys) -> Vec<Diagnosis> {
    if surveys.values().all(|node| node.facts.process.is_none()) {
        return vec![found(Key::NO_TLS_STOPPED, None, values!())];
    }
    let is_plain = surveys.values().any(|node| node.facts.lacks_tls());
    let finding = found(if is_plain { Key::NO_TLS } else { Key::NO_TLS_PARTIAL }, None, values!());

    let request = Request { operation: Operation::EnableTls, ..inputs.request.clone() };
    match handover::hindrance(inputs, surveys, request) {
        Some(hindrance) => vec![hindrance, finding.with_variant(Variant::NO_TLS_LATER, values!())],
        None => vec![finding],
    }
}

/// Refuses a folder that would bring back the `undone` values.
fn older_file(cluster: &Cluster, undone: &[Difference], surveys: &Surveys) -> Diagnosis {
    let mut files = undone.iter().map(|undo| file_version::after_file_of(undo, surveys));
    let finding = match files.all_equal_value() {
        Ok(Some(file)) => {
            let values = values!(file = file.display(), node_file = BACKUP_AFTER);
            found(Key::OLDER_FILE_AFTER_FILE, None, values)
        }
        _ => refusal(cluster, Reason::OlderFile),
    };
    let evidence = undone.iter().map(|undo| format!("it would undo a change: {undo}"));
    finding.with_evidence(evidence.collect())
}

/// Names the voters that are down; `None` if none is known to be.
fn too_few_healthy(assessment: &Assessment, healthy: usize, needed: usize) -> Option<Diagnosis> {
    let reports = &assessment.observed.reports;
    let serves = |id| reports.iter().any(|report| report.id == id && report.consistent);
    let members = assessment.existing.as_ref()?.members.iter().flatten();
    let down: Vec<_> = members
        .filter(|member| !member.learner && !serves(member.id))
        .map(
            |member| {
                if member.name.is_empty() { member.id.to_string() } else { member.name.clone() }
            },
        )
        .collect();
    if down.is_empty() {
        return None;
    }

    let values = values!(
        healthy = count(healthy, "healthy member"),
        needed = needed,
        members = down.join(", ")
    );
    Some(found(Key::TOO_FEW_HEALTHY_NAMED, None, values))
}

/// Reports that `cluster.lock`, at `path`, has a cluster which no node belongs to.
fn known_cluster(lock: &KnownCluster, path: &Path) -> Diagnosis {
    let members = lock
        .members
        .iter()
        .map(|member| format!("{} ({})", member.name, member.peer_urls.join(", ")))
        .join(", ");
    found(Key::KNOWN_CLUSTER, None, values!(members = members, file = path.display()))
}

fn incompatible_version(
    surveys: &Surveys,
    installed: EtcdVersion,
    wanted: EtcdVersion,
) -> Diagnosis {
    let (has, remedy) = if surveys.values().any(|node| node.facts.upstream == Some(installed)) {
        (installed.to_string(), format!("set version = \"{installed}\" under [etcd]"))
    } else {
        let package = format!("{installed} from the distribution's package");
        (package, "remove `version` from [etcd]".to_owned())
    };
    let mut remedy = format!("To keep what the cluster has, {remedy} in the cluster file.");
    if wanted.minor > installed.minor + 1 {
        let next = format!("{}.{}", installed.major, installed.minor + 1);
        remedy = format!("To upgrade, start with a release of etcd {next}. {remedy}");
    }

    let is_downgrade = installed.has(Feature::Downgrade) && wanted.minor + 1 == installed.minor;
    let key = if is_downgrade { Key::OTHER_VERSION_DOWNGRADE } else { Key::OTHER_VERSION };
    let series = format!("{}.{}", wanted.major, wanted.minor);
    found(key, None, values!(has = has, wanted = wanted, series = series, remedy = remedy))
}

/// Members can join again only while a quorum keeps its data.
fn deleted_data_of_quorum(
    of_roles: &[Diagnosis],
    members: &[KnownMember],
    changes: bool,
) -> Option<Diagnosis> {
    let with_key = |key| of_roles.iter().filter(move |finding| finding.is(key));
    let nodes: Vec<_> = with_key(Key::DELETED_DATA).filter_map(|f| f.node.as_ref()).collect();
    let without_data = nodes.len() + with_key(Key::LOST_DATA).count();
    let voters = members.iter().filter(|member| !member.learner).count();
    if nodes.is_empty() || voters.saturating_sub(without_data) >= quorum(voters) {
        return None;
    }

    let report = if changes { warning } else { found };
    Some(report(Key::DELETED_DATA_QUORUM, None, values!(nodes = list(&nodes))))
}

fn member_finding(member: &Member, facts: &Facts, role: Role, changes: bool) -> Option<Diagnosis> {
    let (key, listed) = match role {
        Role::Member(id) if facts.runs_on_deleted_data() => (Key::DELETED_DATA, Some(id)),
        Role::Joining(_) if facts.data.is_some() => (Key::OLD_DATA, None),
        Role::Member(_) | Role::Joining(_) => return None,
        Role::Removed(id) => (Key::REMOVED_MEMBER, Some(id)),
        // The planner reports a WAL that cannot be read.
        Role::Lost(_) if facts.data.is_some() => return None,
        Role::Lost(id) if facts.hidden_by.is_some() => (Key::LOST_DATA_HIDDEN, Some(id)),
        Role::Lost(id) => (Key::LOST_DATA, Some(id)),
        Role::NonMember => (Key::NOT_A_MEMBER, None),
    };

    let listed = listed.map_or_default(|id| id.to_string());
    let mount = quote(facts.hidden_by.as_deref().unwrap_or_default());
    // Only a warning if `up` will resolve the difference, or if a node has not joined yet.
    let is_warning = changes || matches!(role, Role::NonMember | Role::Removed(_));
    let report = if is_warning { warning } else { found };
    Some(report(key, Some(&member.name), values!(id = listed, mount = mount)))
}

pub fn unlisted_member(extra: &KnownMember, members: &[KnownMember]) -> Diagnosis {
    let url = extra.peer_urls.join(", ");
    if !extra.name.is_empty() {
        let host = extra.peer_urls.first().and_then(|url| host_of(url));
        let address = host.unwrap_or(&url);
        if extra.name.parse::<MemberName>().is_ok() {
            let values = values!(member = extra.name, address = address);
            return found(Key::UNLISTED_MEMBER, None, values);
        }
        // Neither the cluster file nor a command line could have that name as it is.
        let values = values!(member = extra.id, address = address);
        return found(Key::UNLISTED_MEMBER, None, values)
            .with_evidence(vec![format!("its name: {}", extra.name)]);
    }
    if extra.learner {
        return unstarted_learner(extra);
    }

    let voters = members.iter().filter(|member| !member.learner).count();
    let quorum = quorum(voters);
    let down = members.iter().filter(|m| !m.learner && m.name.is_empty()).count();
    let spare = match (voters - down).saturating_sub(quorum) {
        0 => "none".to_owned(),
        1 => "one".to_owned(),
        2 => "two".to_owned(),
        more => more.to_string(),
    };
    found(
        Key::NEVER_STARTED,
        None,
        values!(url = url, id = extra.id, quorum = quorum, count = voters, spare = spare),
    )
}

/// An unconfirmed cluster may be a different one that shares machines with this file.
fn unknown_cluster(inputs: Inputs<'_>, surveys: &Surveys, existing: &ExistingCluster) -> Diagnosis {
    let listed = existing.members.iter().flatten().map(|member| member.name.as_str());
    let listed: Vec<_> = listed.collect();
    let with_data = existing.roles.iter().filter(|(_, role)| matches!(role, Role::Member(_)));
    let with_data: Vec<_> = with_data.map(|(name, _)| name.as_str()).collect();
    let members = if listed.is_empty() { with_data } else { listed }.join(", ");

    let mut request = inputs.request.clone();
    let is_tried = request.consents.adopt.replace(existing.id) == Some(existing.id);
    let needs_handover = !is_tried && surveys.values().any(|node| node.facts.is_foreign());
    if needs_handover && let Some(hindrance) = handover::hindrance(inputs, surveys, request) {
        let (fault, steps) = hindrance.as_part();
        let values =
            values!(cluster = existing.id, members = members, fault = fault, steps = steps);
        return found(Key::UNKNOWN_CLUSTER_HINDERED, None, values).with_repair(hindrance);
    }
    found(Key::UNKNOWN_CLUSTER, None, values!(cluster = existing.id, members = members))
}

/// Reports a running etcd of another cluster, except the unused one that Debian's package starts.
fn foreign_etcd(cluster: &Cluster, member: &Member, node: &SurveyedNode) -> Option<Diagnosis> {
    let SurveyedNode { facts, inputs } = node;
    let running = inputs.foreign_etcd(cluster, facts)?;
    if inputs.may_move_aside {
        return None;
    }

    let dir = facts.elsewhere.as_ref().map_or(&cluster.data_dir, |elsewhere| &elsewhere.dir);
    let is_listed =
        |existing: &ExistingCluster| matches!(existing.role(&member.name), Role::Lost(_));
    let key = if inputs.existing.as_deref().is_some_and(is_listed) {
        Key::FOREIGN_ETCD_MEMBER
    } else {
        Key::FOREIGN_ETCD
    };
    let stop = facts.stop_command();
    let values = values!(cluster = running.cluster, dir = dir.display(), stop = stop);
    let finding = found(key, Some(&member.name), values);

    let names: Vec<_> = running.members.iter().map(|member| member.name.as_str()).collect();
    let mut evidence = vec![format!("its members: {}", names.join(", "))];
    evidence.extend(running.revision.map(|revision| format!("its revision: {revision}")));
    Some(finding.with_evidence(evidence))
}

fn other_data_dir(
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    existing: &ExistingCluster,
) -> Option<Diagnosis> {
    if facts.data_dir_is_private() {
        return None;
    }
    let actual_dir = existing.other_data_dir(facts)?;
    let values = values!(own = actual_dir.display(), dir = cluster.data_dir.display());
    Some(found(Key::OTHER_DATA_DIR, Some(&member.name), values))
}

fn duplicate_member(cluster: &Cluster, existing: &ExistingCluster) -> Option<Diagnosis> {
    let members: Vec<_> = existing
        .roles
        .iter()
        .filter_map(|(name, role)| match role {
            Role::Member(id) => Some((name, *id)),
            _ => None,
        })
        .collect();

    members.iter().enumerate().find_map(|(index, (name, id))| {
        let (other, _) = members.iter().skip(index + 1).find(|(_, theirs)| theirs == id)?;
        Some(found(
            Key::SAME_MEMBER_TWICE,
            Some(name),
            values!(other = other, id = id, dir = cluster.data_dir.display()),
        ))
    })
}

/// Reports a member that rejects the local certificate, unless a CA rotation would fix that.
fn new_ca(surveys: &Surveys, existing: &ExistingCluster) -> Option<Diagnosis> {
    let gets_other_cas = |facts: &Facts| {
        let differs = |tls: &Tls| !tls.has_same_cas && !facts.is_foreign();
        facts.tls().is_some_and(|tls| !tls.other_cas.is_empty() || differs(tls))
    };
    if surveys.values().any(|node| gets_other_cas(&node.facts)) {
        return None;
    }

    let mut running = surveys.values().filter_map(|node| node.facts.running());
    let refusing = running.find(|etcd| etcd.cluster == existing.id && etcd.has_other_ca)?;
    let reason = refusing.tls_error.as_deref().unwrap_or("the cluster still uses another CA");
    Some(found(Key::NEW_CA, None, values!(reason = reason)))
}

/// Reports the members of a stopped cluster that lost their data and will rejoin.
fn missing_data(
    cluster: &Cluster,
    existing: &ExistingCluster,
    plan: &Plan,
    changes: bool,
) -> Vec<Diagnosis> {
    let has_data = |member: &&Member| matches!(existing.role(&member.name), Role::Member(_));
    let others = cluster.members.iter().filter(has_data).map(|m| m.name.as_str()).join(", ");

    let removed = plan.changes.iter().filter(|change| change.kind == ChangeKind::Remove);
    let nodes = removed.filter_map(|change| cluster.members.get(*change.nodes.first()?));
    let report = if changes { warning } else { found };
    let missing =
        |member: &Member| report(Key::MISSING_DATA, Some(&member.name), values!(others = others));
    nodes.filter(|member| !has_data(member)).map(missing).collect()
}

/// The last known voters, by the state of their data.
#[derive(Default)]
struct VoterData {
    intact: Vec<MemberEntry>,
    /// All other voters. They include `unread` and `damaged`.
    missing: Vec<MemberEntry>,
    /// No node of theirs was read, and the user has not declared them gone.
    unread: Vec<MemberEntry>,
    damaged: Vec<MemberEntry>,
}

impl VoterData {
    fn new(assessment: &Assessment, members: &[MemberEntry]) -> Self {
        let nodes = &assessment.observed.nodes;
        let all_data = || nodes.iter().flatten().filter_map(|node| node.data);

        let mut voters = Self::default();
        for member in members.iter().filter(|member| !member.learner) {
            if all_data().any(|data| data.member == member.id && !data.damaged) {
                voters.intact.push(*member);
                continue;
            }

            voters.missing.push(*member);
            let node = member.node.and_then(|index| *nodes.get(index)?);
            if node.is_none() && !assessment.request.gone.contains(&member.id) {
                voters.unread.push(*member);
            }
            if all_data().any(|data| data.member == member.id) {
                voters.damaged.push(*member);
            }
        }
        voters
    }
}

/// Reports that too few of the last known members still have their data.
fn lost_quorum(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    surveys: &Surveys,
    survivor: Option<NodeIndex>,
) -> Diagnosis {
    let members = assessment.situation().last_known_members();
    let VoterData { intact, missing, unread, damaged } = VoterData::new(assessment, &members);
    let (key, reported) = match survivor {
        Some(index) if restore::is_damaged(assessment, index) => {
            (Key::RECOVERY_FROM_DATABASE, &missing)
        }
        Some(_) => (Key::NEWEST_DATA_LEFT, &missing),
        None if !unread.is_empty() => (Key::MEMBERS_UNREAD, &unread),
        None if damaged.is_empty() && cannot_recover(assessment) => {
            (Key::QUORUM_DATA_LOST, &missing)
        }
        None if damaged.is_empty() => (Key::LOST_QUORUM, &missing),
        None if cannot_recover(assessment) => (Key::TOO_MANY_DAMAGED_UNREADABLE, &damaged),
        None => (Key::TOO_MANY_DAMAGED, &damaged),
    };

    let observer = Observer { inputs, surveys, existing: assessment.existing.as_deref() };
    let names = |members: &[MemberEntry]| -> Vec<_> {
        members.iter().map(|member| member_name(observer, member)).collect()
    };
    let diagnosis = found(
        key,
        survivor.and_then(|index| inputs.cluster.members.get(index)).map(|member| &member.name),
        values!(
            count = intact.len(),
            all = voters(&members),
            quorum = quorum(voters(&members)),
            missing = names(reported).join(", "),
            others = names(&intact).join(", ")
        ),
    );

    if survivor.is_some() {
        diagnosis.with_evidence(Vec::new())
    } else if unread.is_empty() {
        diagnosis.with_evidence(damage_evidence(surveys))
    } else {
        let gone = [inputs.request.consents.gone.clone(), names(&unread)].concat();
        diagnosis.with_fix(Fix::RecoverWithout { gone })
    }
}

/// Whether even `recover` would find no data to continue with.
fn cannot_recover(assessment: &Assessment) -> bool {
    let request = ResolvedRequest { recover: true, ..assessment.request.clone() };
    let plan = plan::plan(Situation { request: &request, ..assessment.situation() });
    plan.refusal() == Some(Reason::QuorumDataLost)
}

/// The member's name in the file, or else in any member list, or else its ID.
fn member_name(observer: Observer<'_>, member: &MemberEntry) -> String {
    if let Some(node) = member.node.and_then(|index| observer.inputs.cluster.members.get(index)) {
        return node.name.to_string();
    }
    match observer.entries().find(|entry| entry.id == member.id && !entry.name.is_empty()) {
        Some(entry) => entry.name.clone(),
        None => member.id.to_string(),
    }
}

/// etcd's error on each node whose data it refuses.
fn damage_evidence(surveys: &Surveys) -> Vec<String> {
    let lines = surveys.iter().filter_map(|(name, node)| {
        Some(format!("{name}: {}", damage(name, &node.facts)?.evidence.first()?))
    });
    lines.collect()
}

/// Reports that all data is gone, although `ETCD_INITIAL_CLUSTER_STATE` shows that members had
/// joined.
fn no_data_left(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Option<Diagnosis> {
    let joined = |f: &Facts| {
        f.settings_lines.iter().any(|line| line == "ETCD_INITIAL_CLUSTER_STATE=existing")
    };
    let nodes = surveys
        .iter()
        .filter(|(_, node)| joined(&node.facts))
        .map(|(name, _)| name.as_str())
        .join(", ");
    (!nodes.is_empty()).then(|| found(Key::NO_DATA_LEFT, None, values!(nodes = nodes)))
}

/// Makes the fix cover all nodes with damaged data. Otherwise, each would take a run of its own.
fn with_other_damage(mut finding: Diagnosis, surveys: &Surveys) -> Diagnosis {
    let damaged = surveys.iter().filter(|(name, node)| {
        node.facts.running().is_none()
            && node.facts.data.is_some()
            && damage(name, &node.facts).is_some()
    });
    let mut others: Vec<_> = damaged.map(|(name, _)| name.clone()).collect();
    others.retain(|name| finding.node.as_ref() != Some(name));
    if others.is_empty() {
        return finding;
    }

    finding.evidence.push(format!("also damaged: {}", list(&others)));
    let nodes = finding.node.iter().cloned().chain(others).collect();
    finding.with_fix(Fix::MoveAside { nodes })
}
