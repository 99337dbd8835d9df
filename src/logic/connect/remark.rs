//! What is left to do for an application's way in, after `connect` has written its files.

use super::{Connection, outcome::Level, settings::CA_FILE};
use crate::logic::{script::quote, side_ports::METRICS_FLAG};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remark {
    /// The members do not have the new CA yet, so the application keeps its certificate.
    TrustsBothCas,
    /// It has got a certificate from the new CA, and the members still accept the old one.
    LeftOldCa,
    /// It has got files from the new CA, which the members may not have yet.
    UntestedNewCa,
    /// `[firewall]` names no address for its port. `is_certain`: this computer was shut out too.
    NotAdmitted { is_certain: bool },
    /// It needs a certificate for the metrics. `urls` is the setting that would change that.
    NoMetricsPort { urls: String },
    /// It reads the metrics port now, and had a certificate before.
    UnusedKey,
}

impl Remark {
    /// `cluster` is the cluster's argument in a command.
    pub(super) fn note(&self, connection: &Connection, cluster: &str) -> (Level, String) {
        let client = &connection.client;
        let (again, reload) = (client.command(cluster), client.reload_step());
        let up = format!("quorate up {}", quote(cluster));
        let note = match self {
            Self::TrustsBothCas => format!(
                "The members do not have the new CA yet, so {CA_FILE} now has both. Copy it to \
                 each machine, and {reload}. Then run `{up}`, and then `{again}`."
            ),
            Self::LeftOldCa => {
                format!("Once every application has its new files, `{up}` drops the old CA.")
            }
            Self::UntestedNewCa => format!(
                "These files work only once the members have the new CA, and `{up}` will drop \
                 the old one. Without --offline, {client} moves over with no outage."
            ),
            Self::NotAdmitted { .. } => {
                let key = if connection.expires_unix.is_some() { "clients" } else { "metrics" };
                format!(
                    "quorate's firewall rules admit no client to this port, only the members. If \
                     {} runs on other machines, add their addresses to `{key}` in [firewall], and \
                     run `{up}`.",
                    client.kind
                )
            }
            Self::NoMetricsPort { urls } => format!(
                "This certificate can also read and delete every key. To monitor without one, add \
                 {METRICS_FLAG} = \"{urls}\" to [etcd.settings]. Then run `{up}`, and then `{again}`."
            ),
            Self::UnusedKey => format!(
                "Delete the old certificate and key of {client} wherever you have put them. etcd \
                 accepts them until they expire."
            ),
        };
        let is_problem = *self == Self::NotAdmitted { is_certain: true };
        (if is_problem { Level::Problem } else { Level::Advice }, note)
    }
}
