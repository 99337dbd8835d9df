//! Certificates that are not valid yet on most nodes, as when a computer with a fast clock has
//! issued them.

use std::collections::BTreeMap;

use super::MemberBundle;
use crate::{
    base::units::age,
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key, found, values},
        steps::{SurveyedNode, preflight::cross_node::median_ahead_ms},
    },
    pki::Bundle,
};

/// `local_unix` is this computer's time.
pub(super) fn finding(
    local_unix: i64,
    bundles: &[MemberBundle<'_>],
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Option<Diagnosis> {
    let nodes_unix = local_unix + median_ahead_ms(surveys.values().map(|node| &node.facts))? / 1000;
    let readable = || bundles.iter().filter_map(|(_, bundle)| bundle.as_ref().ok());
    let begins = readable().filter_map(Bundle::begins).max()?;
    if begins <= nodes_unix {
        return None;
    }

    let is_ca = readable().filter_map(Bundle::ca_begins).any(|begins| begins > nodes_unix);
    let is_valid_here = begins <= local_unix;
    let key = match (is_ca, is_valid_here) {
        (true, true) => Key::CERTIFICATE_POSTDATED_CA_BY_CLOCK,
        (true, false) => Key::CERTIFICATE_POSTDATED_CA,
        (false, true) => Key::CERTIFICATE_POSTDATED_BY_CLOCK,
        (false, false) => Key::CERTIFICATE_POSTDATED,
    };
    Some(found(key, None, values!(duration = age(begins - nodes_unix))))
}
