//! The loop that changes an existing cluster: survey all nodes, ask the planner, run one round.

use std::{io, path::Path, time::Duration};

use super::{Coordinator, change_report, debug_log::Outcome};
use crate::{
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::{Change, ChangeKind, Decision, Reason, Reconciler, Scope},
        reconcile::{self, Advice, Approval, KnownCluster},
        record::{Event, Intent, Observation, RunOutcome, change::clauses, guidance::PausedChange},
        script::quote,
        survey::{MemberAnswer, records::FileVersion},
        training::manual,
    },
    runtime::engine::{
        config::RunConfig,
        evaluate::{self, Overview},
        scheduler::progress::{Phase, Round},
    },
};

/// The pause between two surveys while members start or elect a leader.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

impl Coordinator {
    /// Evaluates the latest survey. `None`: the nodes are surveyed again first.
    pub(super) fn assess_or_survey_again(&mut self) -> Option<Overview> {
        self.run.observing = false;
        self.run.survey_delay = Duration::ZERO;

        let mut overview = Overview::new(&self.config, self.run.surveys());
        self.run.share_assessment(&overview.assessment);
        if let Some(members) = overview.members_after_tls_move(&self.config) {
            self.config.vault.follow_move_to_tls(members);
        }

        let may_change_cluster =
            self.config.intent == Intent::Up && self.run.existing.is_some() && !self.run.stopping;
        if may_change_cluster
            && !self.run.lost_lock_race()
            && self.survey_again_if_incomplete(&overview)
        {
            return None;
        }
        if self.config.intent == Intent::Check
            && self.run.has_failed_corruption_check()
            && self.survey_data_hashes(&overview)
        {
            return None;
        }

        if !self.run.preflight_passed() && overview.continue_lab_setup(&self.config) {
            self.run.share_assessment(&overview.assessment);
        }
        if let Some(what) = evaluate::existing_cluster(&self.config, &overview) {
            self.emit(Event::Seen { what });
        }
        Some(overview)
    }

    /// Schedules another survey if the planner cannot rely on this one. Returns whether it did.
    fn survey_again_if_incomplete(&mut self, overview: &Overview) -> bool {
        if self.run.unreachable_at_survey != self.run.unreachable() {
            self.log_decision(overview, Outcome::SurveyAgain("the reachable nodes have changed"));
            self.run.observe();
            return true;
        }

        if self.in_grace_period() && self.survey_unsettled_members() {
            let reason = "members are starting or electing a leader";
            self.log_decision(overview, Outcome::SurveyAgain(reason));
            self.run.survey_delay = POLL_INTERVAL;
            return true;
        }

        self.survey_data_hashes(overview)
    }

    /// Returns whether a survey was scheduled, because members are electing a leader or starting.
    fn survey_unsettled_members(&mut self) -> bool {
        if self.run.survey_electing_members(&self.config) {
            return true;
        }
        !self.run.preflight_passed() && self.run.survey_starting_members(&self.config)
    }

    /// Returns whether a survey was scheduled, because the planner needs hashes of the data.
    fn survey_data_hashes(&mut self, overview: &Overview) -> bool {
        let run = &mut self.run;
        let is_undisputed = reconcile::outvoted(&overview.surveys).is_empty();
        // The alarm is cleared only if the hashes cover the members' last revision.
        let may_clear_alarm = run.has_corrupt_alarm() && is_undisputed;
        let is_unhashed_in_preflight = !run.preflight_passed() && run.hash_revision.is_none();
        let is_in_question = run.questions_data(&self.config) || run.has_failed_corruption_check();
        let needs_hashes = may_clear_alarm || (is_unhashed_in_preflight && is_in_question);

        let revision = run.common_revision();
        // During the alarm, only a member that catches up changes that revision.
        if needs_hashes && revision.is_some() && run.hash_revision != revision {
            run.hash_revision = revision;
            run.observe();
            self.log_decision(overview, Outcome::SurveyAgain("the members' data must be hashed"));
            return true;
        }

        // Hashing is slow, and needed only until the outvoted members have left.
        if is_undisputed && !run.has_corrupt_alarm() {
            run.hash_revision = None;
        }
        false
    }

    /// Shows the changes and what they cost.
    pub(super) fn review_changes(&mut self, overview: &Overview) {
        let Overview { surveys, assessment, plan, .. } = overview;
        self.reconciler = Some(Reconciler::new(plan));
        let descriptions = reconcile::describe(&self.config.cluster, surveys, plan);
        let deferred = reconcile::deferred(assessment, &descriptions);
        self.reviewed = plan.changes.iter().cloned().zip(descriptions).collect();
        self.run.approval = Approval::new(&self.config.cluster, surveys, plan);
        self.report_progress(overview);

        self.run.ignores_older_file = assessment.ignores_older_file();
        let has_pending_changes = !deferred.is_empty() && !self.run.ignores_older_file;
        if assessment.request.scope != Scope::WholeFile && has_pending_changes {
            self.run.defers_changes = true;
            let finding = found(Key::PENDING_CHANGES, None, values!());
            self.emit(finding.with_evidence(clauses(&deferred)));
        }
        self.run.defers_changes |=
            matches!(assessment.request.scope, Scope::Database | Scope::Files);

        if plan.changes.is_empty() {
            self.run.phase = Phase::Verifying;
            return;
        }

        // All nodes wait for approval. They are surveyed again only if the user is asked.
        self.run.phase = Phase::Deciding;
        self.run.observing = self.config.approved;
        if !self.config.approved
            && let Some(first) = plan.changes.first()
        {
            self.pause_before(first, 0);
        }

        self.report(reconcile::costs(&self.config.cluster, assessment, plan));
    }

    /// Begins the next survey or round if all nodes are idle. False if there is none.
    pub(super) fn next_round(&mut self) -> bool {
        let is_busy = self.is_any_node_busy();
        if !self.run.is_changing() || is_busy || self.run.stopping || !self.state.is_confirmed() {
            return false;
        }
        if self.run.is_before_change || self.run.is_in_manual_round() || self.run.lost_lock_race() {
            return false;
        }
        if !self.run.observing {
            return self.survey_after_round();
        }

        let Some(overview) = self.assess_or_survey_again() else { return true };
        if self.is_before_setup() {
            return self.continue_toward_setup(overview);
        }
        if let Some(known) = overview.assessment.new_lock() {
            self.write_lock(Some(known.clone()));
        }

        if !self.run.has_ended_round() {
            self.report_progress(&overview);
            self.overview = Some(overview);
            return false;
        }
        self.run.absent = self.run.unreachable().into_iter().collect();
        self.decide(overview);
        true
    }

    /// Returns whether a survey was scheduled. A failed round gets only one, for the summary. Then
    /// the user can retry the node.
    fn survey_after_round(&mut self) -> bool {
        if self.run.has_ended_round() {
            self.run.phase = Phase::Deciding;
        } else if self.reconciler.as_mut().is_some_and(Reconciler::abandon) {
            self.run.abandon_round(&self.config);
        } else if self.overview.is_some() {
            return false;
        }

        self.surveyed_at = None;
        self.run.observe();
        true
    }

    /// Asks the planner what comes next, and pauses if the user has not allowed that change.
    fn decide(&mut self, overview: Overview) {
        let in_grace_period = self.in_grace_period();
        let Some(reconciler) = &mut self.reconciler else { return };

        let mut serial = 0;
        let decision = reconciler.decide_if(overview.assessment.situation(), |finished, next| {
            let cluster = &self.config.cluster;
            let reviewed = &mut self.reviewed;
            let remaining = change_report::remaining(cluster, reviewed, finished, Some(next));
            serial = remaining.first().map_or(serial, |change| change.serial);
            self.run.change_limit.includes(serial)
        });

        match decision {
            Ok(decision) => {
                let is_expected =
                    matches!(decision, Decision::Stop(reason) if reconciler.is_expected(reason));
                self.apply_decision(decision, overview, in_grace_period && !is_expected);
            }
            Err(next) => {
                self.log_decision(&overview, Outcome::Paused(next.clone()));
                self.pause_before(&next, serial);
                self.report_changes(&overview, Some(&next));
                self.overview = Some(overview);
            }
        }
    }

    /// With `may_wait`, a decision to stop only leads to another survey.
    fn apply_decision(&mut self, decision: Decision, overview: Overview, may_wait: bool) {
        if decision == Decision::Done {
            self.reviewed.clear();
        }
        self.report_progress(&overview);

        match decision {
            Decision::Run(round) => {
                self.log_decision(&overview, Outcome::Run(round.clone()));
                let Overview { surveys, assessment, .. } = &overview;
                if let Some(assignments) =
                    reconcile::assignments(&self.config.cluster, assessment, surveys, &round)
                {
                    self.overview = None;
                    return self.run.begin_round(Round::new(assignments));
                }
                self.stop_changes(&overview, Reason::NoQuorum);
            }
            // Without a single survey, the planner's reason says nothing about the cluster.
            Decision::Stop(reason) if overview.surveys.is_empty() => {
                self.log_decision(&overview, Outcome::Refused(reason));
                for node in self.run.unreachable() {
                    self.emit(found(Key::CONNECTION_LOST, Some(&node), values!()));
                }
                self.run.stopping = true;
            }
            // Members need a moment to notice a change, and systemd to restart one that has crashed.
            Decision::Stop(reason) if may_wait => {
                self.log_decision(&overview, Outcome::Waiting(reason));
                self.run.survey_delay = POLL_INTERVAL;
                self.run.observe();
            }
            Decision::Stop(reason) if !reason.is_symptom() => self.stop_changes(&overview, reason),
            Decision::Stop(reason) => {
                self.log_decision(&overview, Outcome::Blocked(reason));
                self.run.begin_steps(Phase::Verifying);
            }
            Decision::Done => {
                self.log_decision(&overview, Outcome::Done);
                self.run.begin_steps(Phase::Verifying);
            }
        }
        self.overview = Some(overview);
    }

    /// Waits for the user. The nodes are surveyed again afterwards, so the change is still checked.
    fn pause_before(&mut self, change: &Change, serial: usize) {
        let can_be_manual = self.config.policy.allows_manual_changes && manual::supports(change);
        self.run.paused_change =
            Some(PausedChange { serial, kind: change.kind, can_be_manual, part: None });
        self.run.is_before_change = true;
    }

    /// Tells the screen where the changes are paused, if that has changed.
    pub(super) fn report_pause(&mut self) {
        let pause = if self.config.keep_open { self.run.pause() } else { None };
        if pause != self.pause {
            self.pause.clone_from(&pause);
            self.emit(Event::Paused { pause });
        }
    }

    fn report_progress(&mut self, overview: &Overview) {
        self.report_changes(overview, None);
    }

    /// Reports who is up, and which changes remain. `next` is a change that waits for the user.
    fn report_changes(&mut self, overview: &Overview, next: Option<&Change>) {
        let Some(reconciler) = &self.reconciler else { return };
        let cluster = &self.config.cluster;
        if let Some(join) = reconciler.current() {
            change_report::retitle_if_voter(
                cluster,
                &overview.assessment,
                join,
                &mut self.reviewed,
            );
        }

        let current = reconciler.current().or(next);
        let mut remaining =
            change_report::remaining(cluster, &mut self.reviewed, reconciler.finished(), current);
        // What was planned after a failed move to TLS no longer applies.
        if reconciler.abandoned().is_some() {
            remaining.truncate(usize::from(current.is_some()));
        }

        let voters = change_report::voters(cluster, &overview.assessment);
        let finished = change_report::serials(&self.reviewed, reconciler.finished());
        self.emit_all(change_report::events(voters, remaining, finished));
    }

    pub(super) fn stop_changes(&mut self, overview: &Overview, reason: Reason) {
        self.log_decision(overview, Outcome::Refused(reason));
        self.emit(overview.explain(&self.config, reason));
        self.run.stopping = true;
    }

    pub(super) fn advice(&self) -> Advice<'_> {
        let is_over =
            |change: &&Change| change.kind.rounds().len() == 1 && self.run.has_ended_round();
        let changes = self.reconciler.iter().flat_map(|reconciler| {
            reconciler.finished().iter().chain(reconciler.current().filter(is_over))
        });
        let finished = changes.map(|change| change.kind).collect();
        Advice { cluster: &self.config.argument, request: &self.config.request, finished }
    }

    /// Which members are up and which changes were made, for a run that did not finish.
    pub(super) fn summary(&self) -> Option<Diagnosis> {
        if self.is_before_setup() {
            return None;
        }
        let overview = self.overview.as_ref()?;
        let reconciler = self.reconciler.as_ref()?;

        let finished = reconciler.finished();
        // The rollback's own finding lists the members that are up.
        if finished.iter().any(|change| change.kind == ChangeKind::RollBackTlsMove) {
            return None;
        }

        let current = reconciler.current().or(reconciler.abandoned());
        Some(reconcile::summary(&self.config.cluster, &overview.assessment, finished, current))
    }

    /// Writes `cluster.lock` once a member has been verified, and removes it after a reset.
    pub(super) fn update_lock(&mut self, event: &Event) {
        match (event, self.config.intent, &self.overview) {
            (Event::Seen { what: Observation::Member(seen) }, Intent::Up, Some(overview))
                if seen.serves_reads
                    && !seen.members.is_empty()
                    && overview.assessment.observed.restore.is_none()
                    && !overview.assessment.ignores_older_file() =>
            {
                self.write_lock(Some(known_cluster(seen, overview, &self.config)));
            }
            (
                Event::Judged { ended: RunOutcome::Succeeded, .. }
                | Event::RunEnded { ended: RunOutcome::Succeeded, .. },
                Intent::Reset,
                _,
            ) => self.write_lock(None),
            (
                Event::Judged { ended: RunOutcome::Succeeded, .. }
                | Event::RunEnded { ended: RunOutcome::Succeeded, .. },
                Intent::Up,
                _,
            ) => self.release_former_cas(),
            _ => {}
        }
    }

    fn release_former_cas(&mut self) {
        let config = &self.config;
        let has_applied_ca = config.applies_file() || config.request.operation.snapshot().is_some();
        if has_applied_ca
            && config.vault.keeps_former_ca()
            && let Some(lock) = &config.lock
            && let Err(error) = lock.release_former_cas()
        {
            self.warn_of_lock(lock_not_written(&lock.path(), &error));
        }
    }

    /// `None` removes the file.
    fn write_lock(&mut self, mut known: Option<KnownCluster>) {
        if let Some(known) = &mut known {
            known.accepts_old_ca |= self.config.vault.keeps_former_ca();
        }

        let Some(lock) = &self.config.lock else { return };
        let is_removal = known.is_none();
        let written = lock.write(known);
        // Everyone can still accept the keys for themselves, so a read-only folder is no fault.
        if let Some(connector) = &self.connector
            && let Err(error) =
                lock.share_host_keys(connector.host_keys(&self.config.cluster.members))
        {
            tracing::warn!(%error, "failed to share the host keys");
        }

        match written {
            Ok(()) => {}
            Err(error) if is_removal => self.warn_of_lock(lock_not_removed(&lock.path(), &error)),
            Err(error) => self.warn_of_lock(lock_not_written(&lock.path(), &error)),
        }
    }

    /// A read-only folder does not stop the run, and is reported once.
    fn warn_of_lock(&mut self, warning: Diagnosis) {
        if self.state.findings.iter().all(|finding| finding.id != warning.id()) {
            self.emit(warning);
        }
    }
}

fn lock_not_written(path: &Path, error: &io::Error) -> Diagnosis {
    found(Key::LOCK_NOT_WRITTEN, None, values!(file = path.display(), reason = error))
}

fn lock_not_removed(path: &Path, error: &io::Error) -> Diagnosis {
    let path = path.to_string_lossy();
    found(Key::LOCK_NOT_REMOVED, None, values!(file = quote(&path), reason = error))
}

/// The new contents of `cluster.lock`: the cluster as a verified member reports it.
fn known_cluster(seen: &MemberAnswer, overview: &Overview, config: &RunConfig) -> KnownCluster {
    let Overview { assessment, surveys, .. } = overview;
    let previous = assessment.known.as_ref();
    KnownCluster {
        cluster: seen.cluster,
        members: seen.members.clone(),
        index: previous.and_then(|lock| lock.index),
        client_listeners: previous.map_or_default(|lock| lock.client_listeners.clone()),
        has_pending_changes: previous.is_some_and(|lock| lock.has_pending_changes),
        accepts_old_ca: previous.is_some_and(|lock| lock.accepts_old_ca),
        defaults: assessment.defaults.settings.clone(),
        // The surveys of a setup are older than its timers.
        has_default_backups: previous.map_or_else(
            || surveys.values().any(|node| node.inputs.backup.is_default()),
            |lock| lock.has_default_backups,
        ),
        file: Some(FileVersion::with_newest_serial(overview.inputs(config), surveys)),
    }
}
