//! Runs the checks of the verify step, and collects the evidence for a diagnosis.

use super::{Worker, not_connected};
use crate::{
    cluster::releases,
    logic::{
        diagnose::evidence::{self, Evidence},
        steps::verify::measurement::Measurement,
    },
    runtime::{
        engine::{
            job::{JobResult, VerifyCheck},
            message::Message,
            observe::examine::ProbeCache,
            verify::{self, Verifier},
        },
        ssh::HostError,
    },
};

impl Worker {
    pub(super) fn verify(&mut self, check: &VerifyCheck) -> Result<JobResult, HostError> {
        if self.verifier.is_none() {
            match Verifier::new(&self.config, &self.member) {
                Ok(verifier) => self.verifier = Some(verifier),
                Err(finding) => {
                    self.emit(*finding);
                    return Ok(JobResult::Failed);
                }
            }
        }

        let surveyed_pid = self.probes.as_ref().and_then(ProbeCache::active_pid);
        let active_pid = self.foreign_pid.or(surveyed_pid);
        let (Some(verifier), Some(host)) = (&self.verifier, &mut self.host) else {
            return Err(not_connected());
        };
        let version = self.version.unwrap_or(releases::ASSUMED);
        let firewall_changed_at = self.firewall_changed_at;
        let node = verify::NodeConnection { host, active_pid, firewall_changed_at };

        let mut measurement = Measurement::default();
        let result = verifier.run_check(
            check,
            version,
            node,
            &self.cancel,
            &mut measurement,
            &mut |event| {
                let _ = self.reports.send(Message::Event(event));
            },
        )?;

        if matches!(check, VerifyCheck::Member(_)) || measurement.failure.is_some() {
            let _ = self.reports.send(Message::Measured(self.member.name.clone(), measurement));
        }
        Ok(result)
    }

    /// The verdict does not depend on evidence, so a node that does not answer is just left out.
    pub(super) fn collect_evidence(&mut self, errors: &[String]) -> JobResult {
        let script = evidence::script(&self.config.cluster, &self.member, errors);
        let output = self.run(&[&script], &mut |_, _, _| {}).ok().and_then(|mut all| all.pop());
        let parse = |output: &str| Evidence::parse(&self.config.cluster, &self.member, output);
        JobResult::Evidence(output.map(|output| parse(&output.stdout).into()))
    }
}
