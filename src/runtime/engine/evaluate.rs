//! Evaluates the whole cluster: before the first change, and at the end of the run.

mod certificates;
mod missing_keys;
mod root_user;

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::Arc,
};

use crate::{
    cluster::{Digest, Identity, MemberName},
    event::{
        Ended, Intent, MemberPlan, Observation, RunEvent, Severity, StepOutcome,
        observation::KnownMember,
    },
    logic::{
        connect::{client_network, members_ca::MembersCa},
        findings::{self, Diagnosis, FindingId, Fix, Key, Tag, values},
        plan::{CertificateState, ChangeKind, Plan, Reason, Rules, Scope, Trust},
        reconcile::{self, Assessment, Inputs, KnownCluster, start_over},
        record::{Detail, Entry, release_note::ReleaseNote},
        render::plan_text::{Basis, PlanText, review::differences},
        run_view::RunView,
        script::quote,
        steps::{self, NodeContext, Operation, OperationKind, SurveyedNode, preflight, verify},
        survey::{facts::Tls, records::FileVersion},
    },
    runtime::engine::{
        config::RunConfig,
        scheduler::progress::{RunProgress, WriteCheck},
    },
};

/// The surveys of all nodes, with the assessment and plan derived from them.
pub struct Overview {
    pub surveys: BTreeMap<MemberName, SurveyedNode>,
    pub assessment: Assessment,
    pub plan: Plan,
    known: Option<KnownCluster>,
}

impl Overview {
    pub fn new(config: &RunConfig, mut surveys: BTreeMap<MemberName, SurveyedNode>) -> Self {
        preflight::cross_node::forget_unreached_peers(&config.cluster, &mut surveys);
        let known = config.known_cluster();
        let digest = FileVersion::digest(
            &config.cluster,
            config.vault.spec().firewall.as_ref(),
            config.vault.node_files(),
        );
        let inputs = inputs(config, known.as_ref(), &digest);

        // A check can verify any cluster that serves with TLS, even one that is not adopted.
        let serves = |SurveyedNode { facts, .. }: &SurveyedNode| {
            facts.running.as_ref().is_some_and(|etcd| etcd.quorum) && !facts.lacks_tls()
        };
        let assessment = if !config.is_mutating() && surveys.values().any(serves) {
            Assessment::as_found(inputs, &mut surveys)
        } else {
            Assessment::new(inputs, &mut surveys)
        };
        Self { plan: assessment.plan(), surveys, assessment, known }
    }

    fn inputs<'a>(&'a self, config: &'a RunConfig) -> Inputs<'a> {
        inputs(config, self.known.as_ref(), &self.assessment.file.digest)
    }

    /// Whether the file's cluster is known to have never formed.
    pub(super) fn has_no_cluster(&self) -> bool {
        self.plan.has(ChangeKind::SetUp) || self.assessment.situation().has_no_trace_of_cluster()
    }

    /// The members, if they have got TLS or their standard ports since `cluster.lock` was written.
    pub(super) fn members_after_tls_move(&self, config: &RunConfig) -> Option<&[KnownMember]> {
        let now = self.assessment.new_lock().filter(|now| !now.lacks_tls())?;
        let was_plain = self.known.as_ref().is_some_and(KnownCluster::lacks_tls);
        let is_asked = config.request.operation == Operation::EnableTls;
        let has_moved = !self.surveys.values().any(|node| node.facts.needs_tls_move());
        (has_moved && (was_plain || is_asked)).then_some(&now.members)
    }

    /// Converts the planner's reason for stopping into a finding.
    pub fn explain(&self, config: &RunConfig, reason: Reason) -> Diagnosis {
        let lock = config.lock.as_ref().map(|lock| lock.path());
        let mut finding = reconcile::reason(
            self.inputs(config),
            &self.assessment,
            &self.surveys,
            reason,
            lock.as_deref(),
        );
        if reason == Reason::NotReviewed {
            let changes = reconcile::describe(&config.cluster, &self.surveys, &self.plan);
            finding.evidence.extend(changes.first().map(|next| format!("needed now: {next}")));
            let failures = self.surveys.iter().flat_map(|(node, surveyed)| {
                surveyed
                    .facts
                    .inspection
                    .failures
                    .iter()
                    .map(move |line| format!("{node}: {}", findings::journal::message(line)))
            });
            finding.evidence.extend(failures);
        }
        finding
    }

    /// Explains why the plan ends early, unless another finding already does. The result is only a
    /// warning if the plan can still make progress.
    fn explain_blocker(&self, config: &RunConfig, found: &[Diagnosis]) -> Option<Diagnosis> {
        let reason = self.plan.blocker?;
        let is_reported = match reason {
            // A rollback is the plan's result, and has not happened yet.
            Reason::NotAnswering { .. } | Reason::NotReached(_) | Reason::RolledBack => true,
            Reason::ForeignData { .. } => found.iter().any(|f| f.severity == Severity::Stop),
            Reason::QuorumDataLost => {
                found.iter().any(|f| f.is(Key::DELETED_DATA_QUORUM) && f.severity == Severity::Stop)
            }
            Reason::DataUnknown(Some(_)) => self.assessment.existing.is_none(),
            // A check reports the alarm, or why the member is down. These refusals would repeat that,
            // or advise a check.
            Reason::ConfirmCluster(_)
            | Reason::Disconnected
            | Reason::Corrupt
            | Reason::NoSpace
            | Reason::DataInUse { .. }
            | Reason::TooFewHealthy { .. }
            | Reason::WaitsFor { node: Some(_), .. } => !config.is_mutating(),
            _ => false,
        };
        let finding = (!is_reported).then(|| self.explain(config, reason))?;
        let stops = self.plan.refusal().is_some()
            && (config.is_mutating() || !finding.has_tag(Tag::Refusal));
        Some(if stops { finding } else { finding.look() })
    }
}

fn inputs<'a>(
    config: &'a RunConfig,
    known: Option<&'a KnownCluster>,
    digest: &'a Digest,
) -> Inputs<'a> {
    Inputs {
        cluster: &config.cluster,
        firewall: config.vault.spec().firewall.as_ref(),
        applications: config.vault.applications(),
        request: &config.request,
        known,
        keeps_lock: config.lock.is_some(),
        digest,
        rules: Rules::ALL,
        now_unix: config.started_unix,
    }
}

/// Runs all preflight checks. Returns the earliest certificate expiry and the findings.
pub fn before_run(
    config: &RunConfig,
    overview: &Overview,
) -> (Option<Observation>, Vec<Diagnosis>) {
    let Overview { surveys, assessment, plan, .. } = overview;
    let bundles = certificates::bundles(config);
    let expiry = bundles.iter().filter_map(|(_, bundle)| bundle.as_ref().ok()?.ends()).min();
    let expiry = expiry.map(|at_unix| Observation::CertificatesEnd { at_unix });
    // Whatever else the nodes show is the student's work.
    if surveys.values().any(|node| node.facts.is_in_exam) {
        return (expiry, vec![findings::found(Key::EXAM_IN_PROGRESS, None, values!())]);
    }
    let mut found = reconcile::findings(
        overview.inputs(config),
        assessment,
        surveys,
        plan,
        config.is_mutating(),
    );
    match config.intent {
        Intent::Members => return (expiry, Vec::new()),
        // A reset must not stop an etcd that belongs to another cluster.
        Intent::Reset => {
            found.extend(overview.explain_blocker(config, &found));
            found.retain(|f| {
                f.id() == FindingId::ForeignEtcd || f.id() == FindingId::UnknownCluster
            });
            if config.vault.lacks_certificates() {
                found.extend(sole_findings(config, overview).into_iter().flatten());
            }
            return (expiry, found);
        }
        // The other findings would advise moving one half's data aside.
        _ if plan.blocker == Some(Reason::RestoreInterrupted) => {
            return (expiry, vec![overview.explain(config, Reason::RestoreInterrupted)]);
        }
        Intent::Up | Intent::Check => {}
    }
    let nodes = || NodeContext::all(&config.cluster, config.vault.node_files(), surveys);
    if let Some(only) = sole_findings(config, overview) {
        return (expiry, only);
    }
    // What keeps the file from being applied does not matter to a defragmentation.
    if assessment.request.scope != Scope::Database {
        let cluster = &config.cluster;
        let files = config.vault.node_files();
        found.extend(nodes().flat_map(|node| preflight::check_node(&node)));
        found.extend(reconcile::preflight(nodes()));
        found.extend(certificates::check(config, &bundles, surveys));
        found.extend(missing_keys::finding(config, surveys));
        found.extend(root_user::finding(config, surveys));
        found.extend(steps::install::tarball::findings(cluster, files, surveys));
        found.extend(steps::check_across_nodes(cluster, surveys));
        found.extend(client_network::finding(config.vault.spec()));
    }
    let is_students = |f: &Diagnosis| {
        f.is(Key::FILE_IN_THE_WAY)
            && f.node.as_ref().is_some_and(|node| config.begun_by_hand.contains(node))
    };
    found.retain(|f| !is_students(f));
    // A missed restore explains why the node's data looks foreign.
    let missed = found.iter().filter(|f| f.id() == FindingId::MissedRestore);
    let missed: Vec<_> = missed.map(|f| f.node.clone()).collect();
    let is_symptom = |f: &Diagnosis| {
        matches!(
            FindingId::parse(f.id()),
            Some(FindingId::ForeignData | FindingId::ForeignEtcd | FindingId::NotAMember)
        )
    };
    found.retain(|f| !(missed.contains(&f.node) && is_symptom(f)));
    // Whatever else is unusual on such a node belongs to the other cluster.
    let taken = found.iter().filter(|f| f.id() == FindingId::ForeignEtcd);
    let taken: Vec<_> = taken.map(|f| f.node.clone()).collect();
    found.retain(|f| f.id() == FindingId::ForeignEtcd || !taken.contains(&f.node));
    // These would advise the `up` that has just been refused.
    if matches!(
        plan.blocker,
        Some(
            Reason::UnknownRevision(_)
                | Reason::Damaged(_)
                | Reason::NewerData { .. }
                | Reason::CopyOfRunning { .. }
        )
    ) {
        found.retain(|f| f.id() != FindingId::RemovedMember && f.id() != FindingId::NotAMember);
    }
    complete_consents(&mut found);
    found.extend(unconfirmed_end(config, plan));
    // A refusal already names what is in the way.
    if found.iter().any(|f| f.severity == Severity::Stop) {
        found.retain(|f| !f.is(Key::REPLACES_ETCD));
    }

    let mut found = overview.explain_blocker(config, &found).into_iter().chain(found).collect();
    start_over::findings::merge_consents(&mut found);
    (expiry, without_presumed_new_ca(found))
}

/// Older releases of etcd refuse an expired certificate with the same alert as one from another CA.
fn without_presumed_new_ca(mut found: Vec<Diagnosis>) -> Vec<Diagnosis> {
    if found.iter().any(|f| f.is_blocker() && f.id() == FindingId::CertificateDates) {
        found.retain(|f| f.id() != FindingId::NewCa);
    }
    found
}

/// What Preflight finds wrong with the certificates on this computer, without asking a node.
pub fn local_faults(config: &RunConfig) -> Vec<Diagnosis> {
    let mut found = certificates::check(config, &certificates::bundles(config), &BTreeMap::new());
    found.retain(Diagnosis::is_blocker);
    found
}

/// Refuses a run that would end a cluster with keys, and that nobody will be asked about.
fn unconfirmed_end(config: &RunConfig, plan: &Plan) -> Option<Diagnosis> {
    let is_confirmed = !config.approved || config.request.consents.ends_used_cluster;
    if is_confirmed || !plan.has(ChangeKind::EndUsedCluster) {
        return None;
    }
    Some(findings::found(Key::START_OVER_UNCONFIRMED, None, values!(name = config.cluster.name)))
}

/// The findings that make all others pointless, if there are any.
fn sole_findings(config: &RunConfig, overview: &Overview) -> Option<Vec<Diagnosis>> {
    let report = |key| findings::found(key, None, values!());
    let blocker = overview.plan.blocker;
    if overview.assessment.is_in_tls_move() {
        let unfinished = (!config.is_mutating()).then_some(Reason::TlsMoveUnfinished);
        let refusal = overview.plan.refusal().or(unfinished);
        let refusal = refusal.map(|reason| overview.explain(config, reason));
        let refusal = refusal.or_else(|| missing_keys::finding(config, &overview.surveys));
        return Some(refusal.into_iter().collect());
    }
    let is_unconfirmed = |reason: &Reason| matches!(reason, Reason::ConfirmCluster(_));
    if config.is_mutating()
        && let Some(reason) = blocker.filter(is_unconfirmed)
    {
        return Some(vec![overview.explain(config, reason)]);
    }
    let nodes = NodeContext::all(&config.cluster, config.vault.node_files(), &overview.surveys);
    let mut found = reconcile::unmanageable(nodes);
    let is_managed = overview.surveys.values().any(|node| node.facts.applied.is_some());
    let is_asked = config.request.operation == Operation::EnableTls;
    let refusal = |reason| vec![overview.explain(config, reason)];
    match blocker {
        _ if !found.is_empty() => {}
        // New certificates would lock every client out.
        _ if is_managed && config.vault.lacks_certificates() => {
            found.push(report(Key::OLDER_FILE_HAS_TLS));
        }
        // Any other advice would adapt the cluster to an outdated file.
        Some(reason @ (Reason::OlderFile | Reason::NoTls)) => found = refusal(reason),
        Some(reason) if is_asked && overview.plan.refusal().is_some() => found = refusal(reason),
        _ if is_asked && overview.plan.changes.is_empty() => {
            return Some(vec![report(Key::HAS_TLS)]);
        }
        _ if config.vault.lacks_certificates() => {
            let folder = config.cluster.tls.ca.parent().unwrap_or(Path::new("."));
            let values = values!(folder = quote(&folder.to_string_lossy()));
            found.push(findings::found(Key::NO_CERTIFICATES, None, values));
        }
        _ => {}
    }
    let found = found.into_iter().map(|f| if config.is_mutating() { f } else { f.look() });
    Some(found.collect()).filter(|found: &Vec<_>| !found.is_empty())
}

/// A run is refused as long as any node has files in the way, so each remedy names all of them.
fn complete_consents(found: &mut [Diagnosis]) {
    let is_about_files =
        |f: &Diagnosis| f.id() == FindingId::FileInTheWay || f.id() == FindingId::OtherUnit;
    let nodes = found.iter().filter(|f| is_about_files(f)).filter_map(|f| f.node.clone());
    let nodes = Vec::from_iter(nodes.collect::<BTreeSet<_>>());
    for finding in found.iter_mut().filter(|f| is_about_files(f)) {
        *finding = finding.clone().with_fix(Fix::MoveAside { nodes: nodes.clone() });
    }
}

/// Describes the existing cluster, if its members or IDs differ from those the file predicts.
pub fn existing_cluster(config: &RunConfig, overview: &Overview) -> Option<Observation> {
    let existing = overview.assessment.existing.as_ref()?;
    let calculated = Identity::predict(&config.cluster);
    let survivor = overview.plan.survivor().and_then(|index| config.cluster.members.get(index));
    let removes = |id| {
        overview.plan.changes.iter().any(|c| c.kind == ChangeKind::Remove && c.about == Some(id))
    };
    let members = config.cluster.members.iter().filter_map(|m| {
        let id = match existing.role(&m.name).entry() {
            _ if survivor.is_some_and(|survivor| survivor.name != m.name) => return None,
            // The node will rejoin with a new member ID.
            Some(id) if config.is_mutating() && removes(id) => return None,
            Some(id) => id,
            None if existing.members.is_some() => return None,
            // Without a quorum, the member list is unknown.
            None => *calculated.members.get(&m.name)?,
        };
        Some(MemberPlan { name: m.name.clone(), address: m.address, id })
    });
    let members: Vec<_> = members.collect();
    let same = existing.id == calculated.cluster
        && members.len() == calculated.members.len()
        && members.iter().all(|m| calculated.members.get(&m.name) == Some(&m.id));
    // A move to TLS ends with the predicted IDs, which have to replace those that were shown before.
    let is_news = !same || config.request.operation == Operation::EnableTls;
    is_news.then_some(Observation::Existing { cluster: existing.id, members })
}

/// The plan with its number, as `quorate plan --live` shows it for a review.
pub fn numbered_plan(config: &RunConfig, overview: &Overview) -> Entry {
    let event = with_plan_text(config, overview, |plan| RunEvent::Numbered {
        plan: plan.number(),
        text: plan.ticket(),
        files: plan.files().to_vec(),
    });

    let notes =
        reconcile::release_notes(&config.cluster, &overview.surveys, &overview.plan.changes);
    if notes.is_empty() { event.into() } else { Entry::new(event, Detail::ReleaseNotes { notes }) }
}

/// The only release note of a check, because users turn authentication on without a plan.
pub fn authentication_note(config: &RunConfig, overview: &Overview) -> Option<Entry> {
    let mut notes = reconcile::release_notes(&config.cluster, &overview.surveys, &[]);
    notes.retain(|note| matches!(note, ReleaseNote::WeakAuthentication(_)));
    (!notes.is_empty()).then(|| Entry::new(RunEvent::Unknown, Detail::ReleaseNotes { notes }))
}

/// Stops the run if the plan has changed since it was reviewed.
pub fn differs_from_review(config: &RunConfig, overview: &Overview) -> Option<Diagnosis> {
    let reviewed = config.reviewed.as_ref()?;
    with_plan_text(config, overview, |plan| {
        let number = plan.number();
        let evidence = match &reviewed.text {
            _ if number == reviewed.number => return None,
            Some(text) => differences(text, &plan.ticket(), [&reviewed.number, &number]),
            None => {
                let file = reviewed.file.display();
                vec![format!("There is no {file}, so quorate cannot show what has changed.")]
            }
        };
        let values = values!(number = number, reviewed = reviewed.number);
        Some(Diagnosis { evidence, ..findings::found(Key::PLAN_CHANGED, None, values) })
    })
}

fn with_plan_text<T>(
    config: &RunConfig,
    overview: &Overview,
    read: impl FnOnce(&PlanText<'_>) -> T,
) -> T {
    // A reviewed plan covers only the file, not what the user asked for on top of it.
    let mut surveys = overview.surveys.clone();
    let is_own_plan =
        matches!(config.request.operation, Operation::Restore(_) | Operation::EnableTls);
    if !is_own_plan {
        for node in surveys.values_mut() {
            (node.inputs.may_move_aside, node.inputs.request) = (false, Arc::default());
        }
    }
    let materials = config.vault.node_files();
    let text = PlanText::new(&config.cluster, materials, &surveys, Basis::Surveyed)
        .for_cluster(&config.argument)
        .used_for(config.vault.spec().used_for);
    read(&text.with_changes(materials, &surveys, &overview.assessment, overview.plan.clone()))
}

/// Returns the findings of verification and the outcome of the run.
pub fn after_run(
    config: &RunConfig,
    run: &RunProgress,
    state: &RunView,
    is_stopped: bool,
) -> (Vec<Diagnosis>, Ended) {
    let verified = run.nodes.values().any(|progress| progress.verified);
    let mut found = if verified { verify::findings(state, &run.measurements) } else { Vec::new() };
    found.extend(verify::measurement::findings(state, &run.measurements, config.started_unix));
    if config.intent == Intent::Up && run.preflight_passed() && !run.reconciles() {
        found.extend(reconcile::ignored_settings(
            run.nodes.values().filter_map(|node| node.surveyed.as_ref()),
        ));
    }
    if verified && config.intent != Intent::Members {
        found.extend(steps::firewall::findings::left_over(&config.cluster, &run.surveys()));
    }
    let facts = || run.nodes.values().filter_map(|node| Some(&node.surveyed.as_ref()?.facts));
    if config.intent == Intent::Check && !config.vault.spec().is_lab {
        found.extend(verify::history::never_compacted(run.measurements.values(), facts()));
    }
    if verified && config.intent != Intent::Members {
        add_client_findings(config, run, state, &mut found);
        found.extend(verify::gateway::finding(facts()));
    }
    verify::data::merge_with_alarm(&mut found);
    let stopped = run.nodes.values().any(|s| s.ended.values().any(|o| *o == StepOutcome::Stopped));
    let last = config.steps().last();
    let adds_members =
        config.is_mutating() && config.request.operation.kind() != OperationKind::Defragment;
    let participants = run.nodes.iter().filter(|(name, _)| adds_members || !run.is_outside(name));
    let completed = participants.map(|(_, progress)| progress).all(|progress| {
        last.and_then(|step| progress.ended.get(step))
            .is_some_and(|o| is_success(config.intent, *o))
    });
    let agree = state.nodes.iter().all(|n| n.is_outside() || n.member.is_some())
        && run.measurements.values().all(|measurement| measurement.failure.is_none())
        && !state.findings.iter().any(|f| f.id == FindingId::Restarted)
        && !found.iter().any(|f| f.severity == Severity::Stop);
    // With authentication enabled, even a healthy cluster denies the test write.
    let write_verified =
        state.read_by.as_ref().is_some_and(|(_, same)| *same) || !verify::has_key_access(state);
    let has_warnings =
        found.iter().chain(&state.diagnoses()).any(|f| !f.has_tag(Tag::Informational));
    let mut outcomes = run.nodes.values().flat_map(|node| node.ended.values());
    let differs = !run.defers_changes && outcomes.any(|outcome| *outcome == StepOutcome::Differs);
    if differs && run.reconciles() && agree && completed {
        found.push(findings::found(Key::UNPLANNED_DIFFERENCE, None, values!()));
    }
    let ended = match config.intent {
        _ if !run.preflight_passed() && config.is_mutating() && !state.stopping => Ended::Refused,
        _ if run.lost_lock_race() => Ended::Refused,
        Intent::Up
            if run.write_check == WriteCheck::Finished
                && completed
                && agree
                && write_verified
                && !differs =>
        {
            Ended::Well
        }
        Intent::Reset if completed => Ended::Well,
        Intent::Up | Intent::Reset if stopped || is_stopped => Ended::Stopped,
        Intent::Up | Intent::Reset => Ended::Incomplete,
        Intent::Check | Intent::Members if stopped => Ended::Stopped,
        Intent::Check | Intent::Members if !verified || !completed || !agree => Ended::Incomplete,
        Intent::Check if differs || has_warnings => Ended::WithFindings,
        Intent::Check | Intent::Members => Ended::Well,
    };
    // During a fault, this advice to restart every member would compete with the remedy.
    // A lab leaves this setting out on purpose.
    if config.intent == Intent::Check && ended == Ended::Well && !config.is_lab() {
        let has_name = || certificates::disallowed::all_have_peer_name(config);
        found.extend(verify::peer_port::open(config.vault.etcd(), facts(), has_name));
    }
    (found, ended)
}

/// Adds the next step of a move to a new CA, and the applications that need new files.
fn add_client_findings(
    config: &RunConfig,
    run: &RunProgress,
    state: &RunView,
    found: &mut Vec<Diagnosis>,
) {
    let surveyed = run.nodes.values().filter_map(|node| node.surveyed.as_ref());
    let nodes: Vec<_> = surveyed.filter_map(|node| node.facts.tls.as_ref()).collect();
    let has_new_ca = |tls: &&Tls| {
        (tls.has_same_cas || tls.trust == Trust::Both) && tls.certificate != CertificateState::OldCa
    };
    let members_ca = if state.findings.iter().any(|finding| finding.id == FindingId::OlderFile) {
        MembersCa::Unseen
    } else if !nodes.iter().all(has_new_ca) {
        MembersCa::Old
    } else if config.vault.keeps_former_ca()
        || config.intent == Intent::Check && nodes.iter().any(|tls| tls.trust == Trust::Both)
    {
        MembersCa::Both
    } else {
        MembersCa::Current
    };
    // Verification reports the members that have refused the local certificate.
    let was_refused = found.iter().any(|finding| finding.id() == FindingId::OldCa);
    found.retain(|finding| finding.id() != FindingId::OldCa);
    // A wrong CA file on this computer only looks like a move to a new CA.
    if state.findings.iter().any(|finding| finding.id == FindingId::CertificateChain) {
        return;
    }

    let next_steps = members_ca.findings(config.vault.applications()).into_iter();
    found.extend(next_steps.filter(|finding| match members_ca {
        MembersCa::Unseen => false,
        MembersCa::Old => was_refused || finding.id() != FindingId::OldCa,
        MembersCa::Both | MembersCa::Current => true,
    }));
}

/// Whether the last step's outcome counts as success for `intent`.
fn is_success(intent: Intent, outcome: StepOutcome) -> bool {
    match intent {
        Intent::Check | Intent::Members => outcome == StepOutcome::Unchanged,
        Intent::Up | Intent::Reset => matches!(outcome, StepOutcome::Unchanged | StepOutcome::Done),
    }
}
