//! What the user still has to do for an application, after `connect` has written its files.

use super::{Connection, outcome::Level, settings::CA_FILE};
use crate::logic::{findings::Diagnosis, side_ports::METRICS_FLAG};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FollowUp {
    /// The members do not have the new CA yet, so the application keeps its certificate.
    TrustsBothCas,
    /// The application has a certificate from the new CA, and the members still accept the old CA.
    LeftOldCa,
    /// The application has files from the new CA, which the members may not have yet.
    UntestedNewCa,
    /// The members' CA is an intermediate, and the application also needs the CA named `root`.
    MissingRoot { root: String },
    /// `[firewall]` admits no address to the application's port. `is_certain`: the firewall has
    /// blocked this computer, too.
    NotAdmitted { is_certain: bool },
    /// `[firewall]` admits clients only on the members' network, not on that of `client_address`.
    ClosedNetwork(Box<Diagnosis>),
    /// Without a metrics port, the application needs a certificate to read the metrics. `urls` is
    /// the value of `listen-metrics-urls` that would open such a port.
    NoMetricsPort { urls: String },
    /// The application now reads the metrics port, so its earlier certificate and key are unused.
    UnusedKey,
}

impl FollowUp {
    pub(super) fn level(&self) -> Level {
        match self {
            Self::NotAdmitted { is_certain: true }
            | Self::ClosedNetwork(_)
            | Self::MissingRoot { .. } => Level::Problem,
            _ => Level::Advice,
        }
    }

    /// `cluster` is the cluster's argument in a command.
    pub(super) fn note(&self, connection: &Connection, cluster: &str) -> String {
        let client = &connection.client;
        let again = client.command(cluster);
        let reload = client.reload_step();
        let up = format!("quorate up {cluster}");

        match self {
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
            Self::MissingRoot { root } => format!(
                "{} cannot connect with these files yet: it needs the root CA, and {CA_FILE} has \
                 only an intermediate. Append the certificate of {root} to {CA_FILE}.",
                client.kind
            ),
            Self::NotAdmitted { .. } => {
                let key = if connection.has_certificate() { "clients" } else { "metrics" };
                format!(
                    "quorate's firewall rules admit no client to this port, only the members. If \
                     {} runs on other machines, add their addresses to `{key}` in [firewall], and \
                     run `{up}`.",
                    client.kind
                )
            }
            Self::ClosedNetwork(diagnosis) => {
                Diagnosis::clone(diagnosis).for_cluster(cluster).with_remedy()
            }
            Self::NoMetricsPort { urls } => format!(
                "This certificate can also read and delete every key. To monitor without one, add \
                 {METRICS_FLAG} = \"{urls}\" to [etcd.settings]. Then run `{up}`, and then `{again}`."
            ),
            Self::UnusedKey => format!(
                "Delete the old certificate and key of {client} wherever you have put them. etcd \
                 accepts them until they expire."
            ),
        }
    }
}
