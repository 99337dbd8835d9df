//! Keeps `enable-tls` from writing a CA that the cluster will never have.
//!
//! In a folder without certificates, the run starts with a new CA in memory. The cluster may turn
//! out to have TLS already, such as when a colleague has begun the move from another folder.

use crate::{
    app::edits::PendingEdits,
    logic::{findings::FindingId, record::Event},
};

/// A cluster's first CA, which is pending until the plan shows whether the nodes get it.
pub(super) struct FirstCa {
    edits: PendingEdits,
    is_needed: bool,
}

impl FirstCa {
    pub(super) fn new(edits: PendingEdits) -> Self {
        Self { edits, is_needed: false }
    }

    /// Has to see each event before the front end can answer it.
    pub(super) fn observe(&mut self, event: &Event) {
        match event {
            Event::Found { finding } => {
                self.is_needed |=
                    finding.id == FindingId::TlsOutage || finding.id == FindingId::ClientsNeedNewCa;
            }
            Event::Ready | Event::Judged { .. } if !self.is_needed => self.edits.discard(),
            _ => {}
        }
    }
}
