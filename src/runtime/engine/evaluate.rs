//! Runs the checks of the whole cluster on what the run knows: before the first change, and at the end.

mod certificates;
pub mod client_ca;
mod lab;
mod missing_keys;
mod repair_first;
mod root_user;
mod shared_ca;

use std::{collections::BTreeMap, path::Path, sync::Arc};

use crate::{
    cluster::{Digest, MemberName},
    logic::{
        connect::{client_network, members_ca::MembersCa},
        findings::{
            self, Command, Detected, Diagnosis, FindingId, Findings, Key, Occasion, Preflight,
            Source, decide, values,
        },
        plan::{ChangeKind, Plan, Reason, Rules, Scope},
        reconcile::{self, Assessment, Inputs, KnownCluster, as_found, handover},
        record::{Event, Intent, Observation, RunOutcome, StepOutcome, release_note::ReleaseNote},
        render::plan_text::{Basis, PlanText, review},
        run_view::RunView,
        script::quote,
        steps::{self, NodeContext, Operation, OperationKind, SurveyedNode, preflight, verify},
        survey::{Facts, observation::KnownMember, records::FileVersion},
        verification::{
            self,
            outcome::{RunResults, is_success},
        },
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
        lab::accept_own_files(config, &mut surveys);
        let known = config.known_cluster();
        let digest = FileVersion::digest(&config.cluster, config.vault.node_files());
        let inputs = inputs(config, known.as_ref(), &digest);

        // A check can verify any cluster that serves with TLS, even one that is not adopted.
        let serves =
            |SurveyedNode { facts, .. }: &SurveyedNode| facts.has_quorum() && !facts.lacks_tls();
        let assessment = if !config.is_mutating() && surveys.values().any(serves) {
            Assessment::as_found(inputs, &mut surveys)
        } else {
            Assessment::new(inputs, &mut surveys)
        };
        Self { plan: assessment.plan(), surveys, assessment, known }
    }

    pub(super) fn inputs<'a>(&'a self, config: &'a RunConfig) -> Inputs<'a> {
        inputs(config, self.known.as_ref(), &self.assessment.file.digest)
    }

    /// Whether the file's cluster is known to have never formed.
    pub(super) fn has_no_cluster(&self) -> bool {
        self.plan.has(ChangeKind::SetUp) || self.assessment.situation().has_no_trace_of_cluster()
    }

    /// Whether there may be a cluster that was not stopped on purpose.
    pub(super) fn should_serve(&self) -> bool {
        !self.has_no_cluster()
            && !self.assessment.is_in_tls_move()
            && !lab::is_in_exam(&self.surveys)
    }

    /// The members, if they have moved to TLS or their standard ports since `cluster.lock` was written.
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
            for (node, surveyed) in &self.surveys {
                for line in &surveyed.facts.queries.inspection.failures {
                    finding.evidence.push(format!("{node}: {}", findings::journal::message(line)));
                }
            }
        }
        finding
    }

    /// Explains why the plan ends early, if that is Preflight's to report.
    fn explain_blocker(&self, config: &RunConfig) -> Option<Detected> {
        let reason =
            reconcile::blocker_to_report(&self.assessment, &self.plan, config.is_mutating())?;
        Some(Detected::new(Source::Planner, self.explain(config, reason)))
    }
}

fn inputs<'a>(
    config: &'a RunConfig,
    known: Option<&'a KnownCluster>,
    digest: &'a Digest,
) -> Inputs<'a> {
    Inputs {
        cluster: &config.cluster,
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
pub fn before_run(config: &RunConfig, overview: &Overview) -> (Option<Observation>, Findings) {
    let bundles = certificates::bundles(config);
    let expiry = bundles.iter().filter_map(|(_, bundle)| bundle.as_ref().ok()?.ends()).min();
    let expiry = expiry.map(|at_unix| Observation::CertificatesEnd { at_unix });

    let command = match config.intent {
        Intent::Up => Command::Up,
        Intent::Check | Intent::Members => Command::Check,
        Intent::Reset => Command::Reset,
    };
    let occasion = reconcile::occasion(&overview.plan, command);
    (expiry, decide(preflight_findings(config, overview, &bundles), occasion))
}

fn preflight_findings(
    config: &RunConfig,
    overview: &Overview,
    bundles: &[certificates::MemberBundle<'_>],
) -> Vec<Detected> {
    let Overview { surveys, assessment, plan, .. } = overview;
    if lab::is_in_exam(surveys) {
        return Source::Precondition.of([findings::found(Key::EXAM_IN_PROGRESS, None, values!())]);
    }
    if config.intent == Intent::Members {
        return Vec::new();
    }

    // Any other advice would take such a node from its cluster.
    let taken = members_of_other_clusters(config, overview);
    if !taken.is_empty() {
        return Source::Precondition.of(taken);
    }

    let check_cluster = || {
        let inputs = overview.inputs(config);
        reconcile::findings(inputs, assessment, surveys, plan, config.is_mutating())
    };
    if config.intent == Intent::Reset {
        let mut found = Source::Check.of(check_cluster());
        found.extend(overview.explain_blocker(config));
        if config.vault.lacks_certificates() {
            let unmet =
                unmet_precondition(config, overview).or_else(|| sole_findings(config, overview));
            found.extend(Source::Precondition.of(unmet.unwrap_or_default()));
        }
        return found;
    }

    // The other findings would advise moving one half's data aside.
    if plan.blocker == Some(Reason::RestoreInterrupted) {
        return Source::Precondition.of([overview.explain(config, Reason::RestoreInterrupted)]);
    }
    if let Some(unmet) = unmet_precondition(config, overview) {
        return Source::Precondition.of(unmet);
    }
    if let Some(only) = sole_findings(config, overview) {
        return Source::Check.of(only);
    }

    // The differences from an older file are no faults, and their remedies would undo a newer change.
    if assessment.ignores_older_file() {
        return Vec::from_iter(overview.explain_blocker(config));
    }

    let mut found = check_cluster();
    // What keeps the file from being applied does not matter to a defragmentation.
    if assessment.request.scope != Scope::Database {
        found.extend(check_nodes(config, overview, bundles));
    }
    found.extend(unconfirmed_end(config, overview));
    found.extend(shared_ca::finding(config, plan));
    found.extend(client_ca::finding(config, overview));
    let mut found: Vec<_> =
        overview.explain_blocker(config).into_iter().chain(Source::Check.of(found)).collect();

    if assessment.request.scope != Scope::Database {
        let reported: Vec<&Diagnosis> = found.iter().map(|one| &**one).collect();
        let files = config.vault.node_files();
        let offer = reconcile::takeover_offer(overview.inputs(config), files, surveys, &reported);
        found.extend(Source::Check.of(offer));
    }
    found
}

/// The nodes that belong to another of the user's clusters, unless their data may be moved aside.
fn members_of_other_clusters(config: &RunConfig, overview: &Overview) -> Vec<Diagnosis> {
    let nodes = overview
        .surveys
        .iter()
        .filter(|(node, _)| !config.request.consents.move_aside.contains(*node));
    let found = nodes.filter_map(|(node, surveyed)| {
        let (member, cluster) =
            surveyed.facts.owner().filter(|(_, id)| !overview.assessment.lineage.contains(id))?;
        let name = config.lock.as_ref()?.other_owner(member, cluster)?;
        Some(findings::found(Key::MEMBER_OF_OTHER_CLUSTER, Some(node), values!(name = name)))
    });
    found.collect()
}

/// Checks whether the cluster file can be applied to the nodes.
fn check_nodes(
    config: &RunConfig,
    overview: &Overview,
    bundles: &[certificates::MemberBundle<'_>],
) -> Vec<Diagnosis> {
    let (cluster, surveys) = (&config.cluster, &overview.surveys);
    let files = config.vault.node_files();
    let nodes = || NodeContext::all(cluster, files, surveys);

    // Planning every task takes time, and only the check of apt's lock reads them.
    let is_apt_locked = surveys.values().any(|node| node.facts.apt_lock.is_some());
    let planned = if config.is_mutating() && is_apt_locked {
        with_plan_text(config, overview, |plan: &PlanText<'_>| plan.tasks_by_node())
    } else {
        BTreeMap::new()
    };
    let tasks =
        |node: &NodeContext<'_>| planned.get(&node.member.name).map_or(&[][..], Vec::as_slice);

    let mut found: Vec<_> =
        nodes().flat_map(|node| preflight::check_node(&node, tasks(&node))).collect();
    found.extend(reconcile::preflight(nodes()));
    found.extend(certificates::check(config, bundles, surveys));
    found.extend(missing_keys::finding(config, surveys));
    found.extend(root_user::finding(config, surveys));
    found.extend(steps::install::tarball::findings(cluster, files, surveys));
    found.extend(steps::check_across_nodes(cluster, surveys));
    found.extend(client_network::finding(&config.cluster));
    found
}

/// The blockers that `check` finds in the certificates on this computer, without asking a node.
pub fn local_faults(config: &RunConfig) -> Vec<Diagnosis> {
    let found = certificates::check(config, &certificates::bundles(config), &BTreeMap::new());
    let found = decide(found, Occasion::Preflight(Preflight::without_plan(Command::Check)));
    found.into_iter().filter(Diagnosis::is_blocker).collect()
}

/// Refuses a run that would end a cluster with keys, and that nobody will be asked about.
fn unconfirmed_end(config: &RunConfig, overview: &Overview) -> Option<Diagnosis> {
    let is_confirmed = !config.approved
        || config.request.consents.ends_used_cluster
        || overview.assessment.attempt.as_ref()?.is_covered_by_move_aside();
    if is_confirmed || !overview.plan.has(ChangeKind::EndUsedCluster) {
        return None;
    }
    Some(findings::found(Key::START_OVER_UNCONFIRMED, None, values!(name = config.cluster.name)))
}

/// What the user has to finish, confirm or repair before any other check makes sense.
fn unmet_precondition(config: &RunConfig, overview: &Overview) -> Option<Vec<Diagnosis>> {
    if overview.assessment.is_in_tls_move() {
        return Some(tls_move_refusal(config, overview).into_iter().collect());
    }
    if config.is_mutating()
        && let Some(reason @ Reason::ConfirmCluster(_)) = overview.plan.blocker
    {
        return Some(vec![overview.explain(config, reason)]);
    }
    repair_first::finding(config, overview).map(|repair| vec![repair])
}

/// Why this folder cannot manage the cluster at all, which makes the other checks pointless.
fn sole_findings(config: &RunConfig, overview: &Overview) -> Option<Vec<Diagnosis>> {
    let nodes = NodeContext::all(&config.cluster, config.vault.node_files(), &overview.surveys);
    let members = nodes.filter(NodeContext::is_member);
    let unmanageable = handover::obstacles(members.map(|node| (node.member, node.facts)));
    let is_managed = overview.surveys.values().any(|node| node.facts.applied.is_some());
    let enables_tls = config.request.operation == Operation::EnableTls;
    let report = |key| vec![findings::found(key, None, values!())];
    let refusal = |reason| vec![overview.explain(config, reason)];

    let found = match overview.plan.blocker {
        _ if !unmanageable.is_empty() => unmanageable,
        // New certificates would lock every client out.
        _ if is_managed && config.vault.lacks_certificates() => report(Key::OLDER_FILE_HAS_TLS),
        // Any other advice would adapt the cluster to an outdated file.
        Some(reason @ Reason::OlderFile) => refusal(reason),
        Some(Reason::NoTls) => reconcile::no_tls(overview.inputs(config), &overview.surveys),
        Some(reason) if enables_tls && overview.plan.refusal().is_some() => refusal(reason),
        _ if enables_tls && overview.plan.changes.is_empty() => report(Key::HAS_TLS),
        _ if config.vault.lacks_certificates() => vec![no_certificates(config)],
        _ => return None,
    };
    Some(found)
}

/// Why this run cannot finish an interrupted move to TLS.
fn tls_move_refusal(config: &RunConfig, overview: &Overview) -> Option<Diagnosis> {
    if let Some(reason) = overview.plan.refusal() {
        Some(overview.explain(config, reason))
    } else if config.is_mutating() {
        missing_keys::finding(config, &overview.surveys)
    } else {
        Some(overview.explain(config, Reason::TlsMoveUnfinished))
    }
}

fn no_certificates(config: &RunConfig) -> Diagnosis {
    let folder = config.cluster.tls.ca.parent().unwrap_or(Path::new("."));
    findings::found(Key::NO_CERTIFICATES, None, values!(folder = quote(&folder.to_string_lossy())))
}

/// Describes the existing cluster, if its members or IDs differ from those the file predicts.
pub fn existing_cluster(config: &RunConfig, overview: &Overview) -> Option<Observation> {
    let Overview { assessment, plan, .. } = overview;
    as_found::existing_cluster(overview.inputs(config), assessment, plan, config.is_mutating())
}

/// The plan with its number, as `quorate plan --live` shows it for a review.
pub fn numbered_plan(config: &RunConfig, overview: &Overview) -> Vec<Event> {
    let event = with_plan_text(config, overview, |plan| Event::Numbered {
        plan: plan.number(),
        text: plan.ticket(),
        files: plan.files().to_vec(),
    });

    let notes =
        reconcile::release_notes(&config.cluster, &overview.surveys, &overview.plan.changes);
    if notes.is_empty() { vec![event] } else { vec![event, Event::ReleaseNotes { notes }] }
}

/// The scripts of every step of a setup, as `quorate plan --live -v` prints them.
pub fn setup_scripts(config: &RunConfig, overview: &Overview) -> Event {
    with_plan_text(config, overview, |plan| {
        let tasks = plan.steps().into_iter().flat_map(|(_, tasks)| tasks);
        let commands = plan.tasks_by_node().into_iter().map(|(node, tasks)| {
            (node, tasks.into_iter().filter_map(|task| task.command.or(task.caption)).collect())
        });
        Event::SetupScripts {
            tasks: tasks.map(|(node, task)| (node.clone(), task)).collect(),
            commands: commands.collect(),
        }
    })
}

/// The only release note of a check, because users turn authentication on without a plan.
pub fn authentication_note(config: &RunConfig, overview: &Overview) -> Option<Event> {
    let mut notes = reconcile::release_notes(&config.cluster, &overview.surveys, &[]);
    notes.retain(|note| matches!(note, ReleaseNote::WeakAuthentication(_)));
    (!notes.is_empty()).then_some(Event::ReleaseNotes { notes })
}

/// Stops the run if the plan has changed since it was reviewed.
pub fn differs_from_review(config: &RunConfig, overview: &Overview) -> Option<Diagnosis> {
    let reviewed = config.reviewed.as_ref()?;
    with_plan_text(config, overview, |plan| {
        let number = plan.number();
        if number == reviewed.number {
            return None;
        }

        let Some(text) = &reviewed.text else {
            let file = reviewed.file.display();
            let evidence = format!("There is no {file}, so quorate cannot show what has changed.");
            let values = values!(number = number, reviewed = reviewed.number);
            let found = findings::found(Key::PLAN_CHANGED_NOT_SAVED, None, values);
            return Some(found.with_evidence(vec![evidence]));
        };

        let evidence = review::differences(text, &plan.ticket(), [&reviewed.number, &number]);
        let found = match review::saved_by(text) {
            Some(review::VERSION) => {
                let values = values!(number = number, reviewed = reviewed.number);
                findings::found(Key::PLAN_CHANGED, None, values)
            }
            other => {
                let values = values!(
                    number = number,
                    reviewed = reviewed.number,
                    saved_by = other.unwrap_or("0.9.0 or older"),
                    version = review::VERSION
                );
                findings::found(Key::PLAN_CHANGED_OTHER_VERSION, None, values)
            }
        };
        Some(found.with_evidence(evidence))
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
            node.inputs.may_move_aside = false;
            node.inputs.request = Arc::default();
        }
    }

    let materials = config.vault.node_files();
    let text = PlanText::new(&config.cluster, materials, &surveys, Basis::Surveyed)
        .for_cluster(&config.argument)
        .used_for(config.cluster.purpose.application());
    read(&text.with_changes(materials, &surveys, &overview.assessment, overview.plan.clone()))
}

/// Returns the findings of verification and the outcome of the run.
pub fn after_run(
    config: &RunConfig,
    run: &RunProgress,
    state: &RunView,
    is_stopped: bool,
) -> (Vec<Diagnosis>, RunOutcome) {
    let mut found = verification_findings(config, run, state);
    let results = run_results(config, run, state, &found);
    if results.differs && run.reconciles() && results.members_agree && results.is_complete {
        found.push(findings::found(Key::UNPLANNED_DIFFERENCE, None, values!()));
    }

    let is_refused_in_preflight =
        !run.preflight_passed() && config.is_mutating() && !state.is_stopping;
    let ended = if is_refused_in_preflight || run.lost_lock_race() {
        RunOutcome::Refused
    } else {
        results.verdict(config.intent, is_stopped)
    };

    // During a fault, this advice to restart every member would compete with the remedy.
    if config.intent == Intent::Check
        && ended == RunOutcome::Succeeded
        && !lab::leaves_peer_port_open(config)
    {
        let has_name = || certificates::disallowed::all_have_peer_name(config);
        found.extend(verify::peer_port::open(config.vault.etcd(), surveyed_facts(run), has_name));
    }
    (found, ended)
}

fn verification_findings(config: &RunConfig, run: &RunProgress, state: &RunView) -> Vec<Diagnosis> {
    let verified = run.nodes.values().any(|progress| progress.verified);
    let mut found =
        if verified { verification::findings(state, &run.measurements) } else { Vec::new() };
    if verified && config.intent == Intent::Members && verification::was_refused(state) {
        found.push(findings::found(Key::OLD_CA, None, values!()));
    }
    found.extend(verification::measured::findings(state, &run.measurements, config.started_unix));

    if config.intent == Intent::Up && run.preflight_passed() && !run.reconciles() {
        found.extend(reconcile::ignored_settings(
            run.nodes.values().filter_map(|node| node.surveyed.as_ref()),
        ));
    }
    if verified && config.intent != Intent::Members {
        found.extend(steps::firewall::findings::left_over(&config.cluster, &run.surveys()));
    }
    if config.intent == Intent::Check && !lab::never_compacts(config) {
        let facts = surveyed_facts(run);
        found.extend(verify::history::never_compacted(run.measurements.values(), facts));
    }
    if verified && config.intent != Intent::Members {
        found.extend(client_findings(config, run, state));
        found.extend(verify::gateway::finding(surveyed_facts(run)));
    }
    found
}

fn surveyed_facts(run: &RunProgress) -> impl Iterator<Item = &Facts> + Clone {
    run.nodes.values().filter_map(|node| Some(&node.surveyed.as_ref()?.facts))
}

fn run_results(
    config: &RunConfig,
    run: &RunProgress,
    state: &RunView,
    found: &[Diagnosis],
) -> RunResults {
    let has_outcome = |outcome| {
        run.nodes.values().flat_map(|node| node.ended.values()).any(|ended| *ended == outcome)
    };
    let members_agree = state.nodes.iter().all(|n| n.is_outside() || n.member.is_some())
        && run.measurements.values().all(|measurement| measurement.failure.is_none())
        && !state.findings.iter().any(|f| f.id == FindingId::Restarted)
        && !found.iter().any(Diagnosis::is_blocker);
    // With authentication enabled, even a healthy cluster denies the test write.
    let is_read_back_or_denied = state.read_by.as_ref().is_some_and(|(_, same)| *same)
        || !verification::has_key_access(state);
    let has_warnings = found.iter().chain(&state.diagnoses()).any(|f| !f.is_note());

    RunResults {
        is_verified: run.nodes.values().any(|progress| progress.verified),
        is_complete: has_passed_last_step(config, run),
        members_agree,
        is_write_verified: run.write_check == WriteCheck::Finished && is_read_back_or_denied,
        differs: !run.defers_changes && has_outcome(StepOutcome::Differs),
        has_warnings,
        has_stopped_step: has_outcome(StepOutcome::Stopped),
    }
}

fn has_passed_last_step(config: &RunConfig, run: &RunProgress) -> bool {
    let last = config.steps().last();
    let adds_members =
        config.is_mutating() && config.request.operation.kind() != OperationKind::Defragment;
    let mut participants =
        run.nodes.iter().filter(|(name, _)| adds_members || !run.is_outside(name));
    participants.all(|(_, progress)| {
        let outcome = last.and_then(|step| progress.ended.get(step));
        outcome.is_some_and(|outcome| is_success(config.intent, *outcome))
    })
}

/// The next step of a move to a new CA, and the applications that need new files.
fn client_findings(config: &RunConfig, run: &RunProgress, state: &RunView) -> Vec<Diagnosis> {
    let has_reported = |id: FindingId| state.findings.iter().any(|finding| finding.id == id);
    // A wrong CA file on this computer only looks like a move to a new CA, and an older folder
    // knows nothing about the applications' present files.
    let is_older = has_reported(FindingId::OlderFile) || run.ignores_older_file;
    if has_reported(FindingId::CertificateChain) || is_older {
        return Vec::new();
    }

    let keeps_former_ca = config.vault.keeps_former_ca();
    let members_ca = as_found::members_ca(surveyed_facts(run), keeps_former_ca, config.intent);
    if members_ca == MembersCa::Old && !verification::was_refused(state) {
        members_ca.application_findings(config.vault.applications())
    } else {
        members_ca.findings(config.vault.applications())
    }
}
