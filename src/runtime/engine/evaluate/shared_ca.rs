//! Warns before a new cluster gets the CA that quorate has created for another one.

use crate::{
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::{ChangeKind, Plan},
    },
    pki::{describe, issue::is_own_ca, pem},
    runtime::engine::config::RunConfig,
};

pub(super) fn finding(config: &RunConfig, plan: &Plan) -> Option<Diagnosis> {
    if !plan.has(ChangeKind::SetUp) || super::lab::shares_ca(config) {
        return None;
    }

    let files = config.vault.node_files().values().next()?;
    let ca = pem::certificates(files.ca.as_bytes()).ok()?.into_iter().find(is_own_ca)?;
    let subject = describe::subject(&ca);
    let owner = subject.strip_suffix(" CA")?;
    // A CA's subject may have only the start of a long name.
    let is_other = format!("{owner:.50}") != format!("{:.50}", config.cluster.name.as_str());
    is_other.then(|| found(Key::SHARED_CA, None, values!(name = owner)))
}
