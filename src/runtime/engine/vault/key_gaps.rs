//! The keys that a copy of the cluster's folder lacks.

use std::{collections::BTreeSet, path::PathBuf};

use crate::cluster::Secret;

#[derive(Default)]
pub(crate) struct KeyGaps {
    /// The files that are missing, or do not belong to their certificates.
    pub paths: BTreeSet<PathBuf>,
    pub stand_ins: StandIns,
}

/// The pairs that the nodes use, for a folder with no usable pair of its own. quorate connects with
/// them, but never writes or installs them.
#[derive(Clone, Default)]
pub(crate) struct StandIns {
    pub member: Option<StandIn>,
    pub client: Option<StandIn>,
}

#[derive(Clone)]
pub(crate) struct StandIn {
    pub certificate: String,
    pub key: Secret,
}

impl StandIn {
    pub(super) fn pair(&self) -> (&str, &Secret) {
        (&self.certificate, &self.key)
    }
}
