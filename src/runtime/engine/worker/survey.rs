//! Surveys the node, and reports what it has found.

use std::sync::Arc;

use super::{Worker, connection_lost, not_connected};
use crate::{
    base::units,
    cluster::MemberName,
    logic::{
        record::{Event, Intent, Observation},
        script::Script,
        steps::{self, NodeContext, SurveyedNode},
        survey::{Answer, Facts, ParseFactsError, readiness::Readiness},
    },
    runtime::{
        engine::{
            job::JobResult,
            message::Message,
            observe::{self, examine::Examination},
        },
        ssh::{HostError, ScriptOutput},
    },
};

/// An average over fewer disk flushes is not meaningful.
const MIN_FLUSH_SAMPLES: u64 = 100;

impl Worker {
    pub(super) fn survey(
        &mut self,
        unreachable: &[MemberName],
        hash_revision: Option<u64>,
    ) -> Result<JobResult, HostError> {
        let lock = self.lock.script_for_survey();
        let (locked, mut surveyed) = self.survey_after(lock.as_ref())?;
        if let Some(locked) = &locked {
            if let Some(conflict) = self.wait_for_lock(locked)? {
                return Ok(conflict);
            }
            // A survey taken while another run held the lock is stale.
            if locked.status != 0 {
                (_, surveyed) = self.survey_after(None)?;
            }
        }

        let mut surveyed = match surveyed {
            Ok(surveyed) => surveyed,
            Err(error) => return Ok(connection_lost(format!("the survey {error}"))),
        };
        surveyed.inputs.request = Arc::clone(&self.config.request);
        if let Some(files) = self.config.vault.files_for(&self.member.name) {
            surveyed.inputs.folder_keys = Arc::clone(&files.folder_keys);
        }

        self.examine(&mut surveyed, unreachable, hash_revision)?;
        if matches!(self.config.intent, Intent::Up | Intent::Check) {
            surveyed.facts.queries.readiness = self.probe_readiness(&surveyed.facts)?;
        }
        if let Some(host) = &mut self.host {
            host.expect_answers_from(&surveyed.facts.answering_peers());
        }
        self.check_release_download(&mut surveyed)?;

        self.version = surveyed.facts.installed;
        let process = surveyed.facts.process.as_ref().filter(|process| process.is_foreign());
        self.foreign_pid = process.map(|process| process.pid);
        // The tasks will be new, and have not been checked.
        self.last_probe = super::by_hand::LastProbe::default();

        self.report_survey(&surveyed);
        Ok(JobResult::Surveyed(Box::new(surveyed)))
    }

    /// See [`observe::survey_after`].
    fn survey_after(
        &mut self,
        first: Option<&Script>,
    ) -> Result<(Option<ScriptOutput>, Result<SurveyedNode, ParseFactsError>), HostError> {
        let host = self.host.as_mut().ok_or_else(not_connected)?;
        let files = self.config.vault.files_for(&self.member.name).ok_or_else(not_connected)?;
        let (output, surveyed) = observe::survey_after(
            first,
            host.as_mut(),
            &self.config.cluster,
            &self.member,
            &files.etcd,
        )?;
        Ok((output, surveyed.map(|surveyed| surveyed.for_files(files))))
    }

    fn examine(
        &mut self,
        surveyed: &mut SurveyedNode,
        unreachable: &[MemberName],
        hash_revision: Option<u64>,
    ) -> Result<(), HostError> {
        let Some(host) = &mut self.host else { return Ok(()) };
        let Some(files) = self.config.vault.files_for(&self.member.name) else { return Ok(()) };
        let known = self.config.known_cluster();
        let examination = Examination {
            cluster: &self.config.cluster,
            member: &self.member,
            files,
            vault: Some(&self.config.vault),
            known: known.as_ref(),
            unreachable,
            intent: self.config.intent,
        };

        examination.run(host.as_mut(), surveyed, &mut self.probes)?;
        if let Some(revision) = hash_revision {
            examination.hash_data(host.as_mut(), &mut surveyed.facts, revision);
        }
        Ok(())
    }

    /// Tests the download only before the first change. Later, the install step reports failures.
    fn check_release_download(&mut self, surveyed: &mut SurveyedNode) -> Result<(), HostError> {
        if self.config.intent == Intent::Up && !self.tried_release {
            let host = self.host.as_mut().ok_or_else(not_connected)?;
            observe::check_release_download(
                host.as_mut(),
                &self.config.cluster,
                &self.member,
                surveyed,
                &self.stopping,
                &mut |bytes| {
                    let activity =
                        format!("this computer is downloading etcd: {}", units::bytes(bytes));
                    let event = Event::Waiting { node: self.member.name.clone(), activity };
                    // The channel closes only during shutdown.
                    let _ = self.reports.send(Message::Event(event));
                },
            )?;
            self.tried_release = true;
            self.relayed_archive = surveyed.inputs.relayed_archive.take();
        }

        surveyed.inputs.relayed_archive.clone_from(&self.relayed_archive);
        Ok(())
    }

    fn report_survey(&self, surveyed: &SurveyedNode) {
        if let Some(files) = self.config.vault.files_for(&self.member.name) {
            let node = NodeContext::new(&self.config.cluster, &self.member, files, surveyed);
            let what = Observation::Node(steps::preflight::summarize(&node));
            self.emit(Event::Seen { what });
        }

        if let Some((count, ms)) = surveyed.facts.flushes
            && count >= MIN_FLUSH_SAMPLES
        {
            let node = self.member.name.clone();
            let average_us = ms * 1000 / count;
            self.emit(Event::Seen { what: Observation::Flush { node, average_us } });
        }
    }

    fn probe_readiness(&mut self, facts: &Facts) -> Result<Answer<Readiness>, HostError> {
        if let Some(readiness) = &self.readiness {
            return Ok(readiness.clone());
        }

        let host = self.host.as_mut().ok_or_else(not_connected)?;
        let known = self.config.known_cluster();
        let cluster = &self.config.cluster;
        let readiness =
            observe::probe_readiness(host.as_mut(), cluster, &self.member, facts, known.as_ref())?;
        if !readiness.found().is_some_and(Readiness::has_obstacle) {
            self.readiness = Some(readiness.clone());
        }
        Ok(readiness)
    }
}
