//! Asks a member on its metrics port, for a computer that has no key.

use std::{
    net::SocketAddr,
    sync::PoisonError,
    time::{Duration, Instant},
};

use super::{StatusReader, tunnels::TIMEOUT};
use crate::{
    cluster::Member,
    logic::{
        status::monitoring::{self, HealthCheck},
        survey::{MemberAnswer, endpoint::Port, observation::KnownMember},
    },
    runtime::{
        engine::{
            etcd::{
                RequestError,
                client::Metrics,
                connection::{EtcdConnection, get},
                identity::TlsIdentity,
            },
            exec::elapsed_micros,
        },
        ssh::{Host, HostError, https::PendingHandshake},
    },
};

/// A member that has restarted without a quorum never answers on its client port.
const CERTIFICATE_TIMEOUT: Duration = Duration::from_secs(2);

/// What a member serves without a user of etcd, on its metrics port or its client port.
pub(super) struct MonitoringPages {
    pub(super) metrics: String,
    health: HealthCheck,
    took_us: u64,
}

impl MonitoringPages {
    /// `started_at` is from before the connection was opened.
    pub(super) fn read(
        mut connection: EtcdConnection<'_>,
        started_at: Instant,
    ) -> Result<Self, RequestError> {
        connection.pipeline([&get("/metrics"), &get("/health")])?;
        let metrics = connection.receive_text()?;
        let took_us = elapsed_micros(started_at);

        let first = match connection.receive_text() {
            // The check waits for a quorum.
            Err(RequestError::TimedOut) => None,
            response => Some(response?),
        };
        let health = HealthCheck::of(first, |path| {
            connection.pipeline([&get(path)]).ok()?;
            connection.receive_text().ok()
        });
        Ok(Self { metrics, health, took_us })
    }
}

impl StatusReader {
    pub(super) fn query_metrics_port(
        &self,
        host: &mut dyn Host,
        member: &Member,
        port: u16,
    ) -> Result<MemberAnswer, RequestError> {
        let pages = match read_pages(host, SocketAddr::new(member.address.ip(), port)) {
            Ok(pages) => pages?,
            // The port may be behind a firewall, or only in a cluster file that is not applied yet.
            Err(_) if host.dial(self.client_address(member), CERTIFICATE_TIMEOUT).is_ok() => {
                return Err(RequestError::NoMetrics(port));
            }
            Err(error) => return Err(error.into()),
        };
        self.inspect_certificate(host, member)?;

        let no_metrics = || RequestError::Unusable(format!("port {port} has no metrics of etcd's"));
        let locked = self.vault.listed_members();
        let id = monitoring::own_id(&pages.metrics).ok_or_else(no_metrics)?;
        let listed = monitoring::list_with(member, id, locked, &pages.metrics);
        let listed = listed.ok_or(RequestError::Unlisted(id))?;
        let seen = self.observe(member, &listed, &pages).ok_or_else(no_metrics)?;
        if monitoring::has_split_off(&seen) { Err(RequestError::SplitOff) } else { Ok(seen) }
    }

    /// Turns the pages into an answer, and keeps what later polls need. `None` if they do not show the
    /// state of one of the `listed` members.
    pub(super) fn observe(
        &self,
        member: &Member,
        listed: &[KnownMember],
        pages: &MonitoringPages,
    ) -> Option<MemberAnswer> {
        let MonitoringPages { metrics, health, took_us } = pages;
        let cluster = self.vault.listed_cluster()?;
        let seen = monitoring::observation(&member.name, cluster, listed, metrics, health)?;

        let Metrics { quota_bytes, strain, .. } = Metrics::parse(metrics);
        let mut all_strain = self.strain.lock().unwrap_or_else(PoisonError::into_inner);
        all_strain.entry(member.address).or_insert(strain);
        self.remember(member, &seen, quota_bytes);
        Some(MemberAnswer { took_us: *took_us, ..seen })
    }

    /// Records the certificate that the member serves. Fails only if no client can connect.
    fn inspect_certificate(
        &self,
        host: &mut dyn Host,
        member: &Member,
    ) -> Result<(), RequestError> {
        let identity = TlsIdentity::onlooker(&self.vault)
            .map_err(|reason| RequestError::LocalCertificate(reason.to_string()))?;
        match identity.recording(&self.served).open(host, member, Port::Client, CERTIFICATE_TIMEOUT)
        {
            Err(error) if error.has_expired() || error.has_broken_tls() => Err(error),
            _ => Ok(()),
        }
    }
}

/// The outer error means that no connection could be opened.
fn read_pages(
    host: &mut dyn Host,
    to: SocketAddr,
) -> Result<Result<MonitoringPages, RequestError>, HostError> {
    let started_at = Instant::now();
    let handshake = PendingHandshake::plain(host.dial(to, TIMEOUT)?, to.ip());
    let connection = EtcdConnection::from_handshake(handshake);
    Ok(connection.and_then(|connection| MonitoringPages::read(connection, started_at)))
}
