//! Where the checks of a lab differ from those of an operator's cluster.

use std::collections::BTreeMap;

use super::Overview;
use crate::{
    cluster::{Identity, MemberName},
    logic::steps::{ExistingFiles, SurveyedNode},
    runtime::engine::config::RunConfig,
};

impl Overview {
    /// Makes the plan a setup again, if a student has left one halfway. Returns whether it did.
    pub(crate) fn continue_lab_setup(&mut self, config: &RunConfig) -> bool {
        let first = Identity::predict(&config.cluster);
        let is_begun = config.lab.as_ref().is_some_and(|lab| !lab.begun_by_hand.is_empty());
        let continues = config.awaits_student()
            && self.known.is_none()
            && self.assessment.is_in_first_start(&first, &self.plan, is_begun);
        if continues {
            self.plan = self.assessment.continue_setup(&mut self.surveys);
        }
        continues
    }
}

/// Where the student has begun the setup by hand, even the wrong files are their own.
pub(super) fn accept_own_files(config: &RunConfig, nodes: &mut BTreeMap<MemberName, SurveyedNode>) {
    let Some(lab) = &config.lab else { return };
    for (_, node) in nodes.iter_mut().filter(|(name, _)| lab.begun_by_hand.contains(name)) {
        node.inputs.existing_files = ExistingFiles::Accept;
    }
}

/// During an exam, whatever else the nodes show is the student's work.
pub(super) fn is_in_exam(nodes: &BTreeMap<MemberName, SurveyedNode>) -> bool {
    nodes.values().any(|node| node.facts.is_in_exam)
}

/// A class shares its teacher's CA.
pub(super) fn shares_ca(config: &RunConfig) -> bool {
    config.lab.is_some()
}

/// A lab leaves out the setting that closes the port, on purpose.
pub(super) fn leaves_peer_port_open(config: &RunConfig) -> bool {
    config.lab.is_some()
}

pub(super) fn never_compacts(config: &RunConfig) -> bool {
    config.cluster.purpose.is_lab()
}
