//! Compares a failed node with its peers, and retries it, optionally with files copied from one.

use super::Coordinator;
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::compare_nodes,
        findings::{Finding, FindingId},
        record::Event,
        steps::install::{peer_copy::MissingItem, remedy::Remedy},
    },
};

impl Coordinator {
    /// Reports how a node that failed to install etcd differs from the others, and what was ruled
    /// out. If it could not download something, the search for a donor begins.
    pub(super) fn compare(&mut self, node: MemberName, resolves: Option<bool>) {
        let ruled_out = compare_nodes::ruled_out(&self.surveyed, &node, resolves);
        let is_download_failure = |finding: &Finding| {
            finding.id == FindingId::NoRouteToMirror && finding.node.as_ref() == Some(&node)
        };
        if self.state.findings.iter().any(is_download_failure)
            && let Some(facts) = self.surveyed.get(&node)
        {
            let file = compare_nodes::missing_file(&self.surveyed, &node);
            // The packages are of no use to a node that gets an upstream release.
            let packages =
                self.config.vault.etcd().version.is_none().then_some(MissingItem::Packages);
            for missing in [packages, file].into_iter().flatten() {
                self.run.start_donor_search(&node, facts, missing);
            }
        }

        self.report_differences(node, ruled_out);
    }

    pub(super) fn report_differences(&mut self, node: MemberName, ruled_out: Vec<String>) {
        let differences = compare_nodes::differences(&self.surveyed, &node);
        self.emit(Event::Compared { node, differences, ruled_out });
    }

    /// Retries a failed node, applying the remedy if the user accepted one.
    pub(super) fn retry(&mut self, node: MemberName, with: Option<Remedy>) {
        let retried = match &with {
            Some(remedy) => self.run.accept_copy(&node, remedy),
            None => self.run.retry(&node),
        };
        if retried {
            self.verdict = None;
            if self.run.is_changing() || !self.run.preflight_passed() {
                self.overview = None;
            }
            self.emit(Event::Retried { node, with });
        }
    }
}
