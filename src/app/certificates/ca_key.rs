//! What to do if a CA's key is not on this computer.

use std::path::Path;

use crate::{
    logic::findings::{Key, found, values},
    pki::{Authority, BadAuthority, files, issue::is_own_ca, pem},
};

pub(crate) fn is_missing(ca: &Path) -> bool {
    let now_unix = jiff::Timestamp::now().as_second();
    matches!(Authority::read(ca, now_unix), Err(BadAuthority::NoKey { .. }))
}

/// Whether quorate has created this CA, so that there is no CA team to ask.
pub(crate) fn is_own(ca: &Path) -> bool {
    let cas = files::read(ca).ok().and_then(|content| pem::certificates(&content).ok());
    cas.is_some_and(|cas| cas.iter().all(is_own_ca))
}

/// The sentences that continue the message of `error`. `None` unless it is about the missing key of a
/// CA that quorate has created. `cluster` is the cluster's argument in a command.
pub(crate) fn advice_for_own(error: &BadAuthority, cluster: &str) -> Option<String> {
    match error {
        BadAuthority::NoKey { ca, .. } if is_own(ca) => Some(advice(ca, cluster)),
        _ => None,
    }
}

/// Continues a message that says that the key of `ca` is missing.
pub(crate) fn advice(ca: &Path, cluster: &str) -> String {
    if is_own(ca) {
        let finding =
            found(Key::CA_KEY_MISSING_OWN, None, values!()).for_cluster(cluster).finding();
        format!("\n{}\n{}", finding.cause, finding.remedy)
    } else {
        format!("\n{}", found(Key::CA_KEY_MISSING, None, values!()).remedy_for(cluster))
    }
}
