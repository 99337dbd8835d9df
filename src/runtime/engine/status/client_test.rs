//! Sends every member a request with an application's certificate, as that application would.

use std::{net::SocketAddr, time::Duration};

use serde::de::IgnoredAny;

use super::{DirectHost, StatusReader};
use crate::{
    base::parallel::in_parallel,
    cluster::{EtcdVersion, Member, MemberName},
    logic::{
        connect::{
            outcome::{Answer, Authentication, Proof, Route},
            profile::Api,
        },
        steps::verify::Query,
        survey::{
            endpoint::{Endpoint, Port},
            response::VersionResponse,
        },
    },
    runtime::{
        engine::etcd::{
            RequestError,
            connection::{EtcdConnection, get, post},
        },
        ssh::{
            Host,
            https::{PendingHandshake, TlsClient},
            network::Network,
        },
    },
};

/// The timeout for each response through SSH.
const TUNNEL_TIMEOUT: Duration = Duration::from_secs(5);

/// How an application connects.
pub struct ClientTest<'a> {
    pub entry: Entry,
    pub api: Api,
    /// The name that it expects in every member's certificate, instead of the URL's host.
    pub server_name: Option<&'a str>,
}

pub enum Entry {
    ClientPort(TlsClient),
    /// It serves only `/metrics`, without TLS.
    MetricsPort(u16),
}

impl StatusReader {
    /// Asks all members directly, or through SSH if none is reachable from this computer.
    ///
    /// # Errors
    /// The members that did not serve the request, each with the reason.
    pub fn test_client(
        &self,
        test: &ClientTest<'_>,
    ) -> Result<Proof, Vec<(MemberName, RequestError)>> {
        let mut results = self
            .ask_each(&|member| self.ask(&mut DirectHost(&self.network), member, test).map(Some));
        let is_unreachable = |result: &Result<_, _>| {
            matches!(result, Err(RequestError::TimedOut | RequestError::NotListening(_)))
        };
        let is_tunneled = self.connector.is_some() && results.iter().all(is_unreachable);
        if is_tunneled {
            let tunneled = self.ask_each(&|member| {
                let node = self.take_node(member).ok();
                node.map(|mut node| self.ask(node.host(), member, test)).transpose()
            });
            // Without a login, the direct error says more.
            for (direct, tunneled) in results.iter_mut().zip(tunneled) {
                if tunneled != Ok(None) {
                    *direct = tunneled;
                }
            }
        }
        let (mut answers, mut failures) = (Vec::new(), Vec::new());
        for (member, result) in self.cluster.members.iter().zip(results) {
            match result {
                Ok(answer) => answers.extend(answer),
                Err(error) => failures.push((member.name.clone(), error)),
            }
        }
        let route = match (is_tunneled, &self.network) {
            (true, _) => Route::Ssh,
            (_, Network::Host) => Route::Direct,
            (_, Network::Namespace(_)) => Route::Namespace,
        };
        if failures.is_empty() { Ok(Proof { answers, route }) } else { Err(failures) }
    }

    fn ask_each<T: Send>(
        &self,
        ask: &(dyn Fn(&Member) -> Result<T, RequestError> + Sync),
    ) -> Vec<Result<T, RequestError>> {
        let panicked = |_| Err(RequestError::Unusable("internal error; report it".to_owned()));
        let results = in_parallel(&self.cluster.members, ask);
        results.into_iter().map(|result| result.unwrap_or_else(panicked)).collect()
    }

    fn ask(
        &self,
        host: &mut dyn Host,
        member: &Member,
        test: &ClientTest<'_>,
    ) -> Result<Answer, RequestError> {
        let Endpoint { address, name, .. } =
            Endpoint::listed(member, Port::Client, self.vault.listed_members());
        let ip = self.vault.spec().client_address(member).ip();
        let answer = |version, authentication| Answer {
            member: member.name.clone(),
            version,
            authentication,
        };
        let tls = match &test.entry {
            Entry::ClientPort(tls) => tls,
            Entry::MetricsPort(port) => {
                let wire = host.dial(SocketAddr::new(ip, *port), TUNNEL_TIMEOUT)?;
                let handshake = PendingHandshake::plain(wire, ip);
                let metrics = read_metrics(&mut EtcdConnection::from_handshake(handshake)?)?;
                let version = version_in_metrics(&metrics)
                    .ok_or_else(|| RequestError::Unusable("its metrics have no version".into()))?;
                return Ok(answer(version, Authentication::Off));
            }
        };
        let wire = host.dial(SocketAddr::new(ip, address.port()), TUNNEL_TIMEOUT)?;
        let handshake = tls.start_handshake(wire, ip, test.server_name.or(name.as_deref()))?;
        let mut connection = EtcdConnection::from_handshake(handshake)?;
        let VersionResponse { server, .. } = connection.call(&get("/version"))?;
        let version: EtcdVersion = server
            .parse()
            .map_err(|_| RequestError::Unusable(format!("unknown version {server:?}")))?;
        let authentication = match test.api {
            Api::Metrics => read_metrics(&mut connection).map(|_| Authentication::Off)?,
            api => read_key(&mut connection, version, api)?,
        };
        Ok(answer(version, authentication))
    }
}

fn read_metrics(connection: &mut EtcdConnection<'_>) -> Result<String, RequestError> {
    connection.pipeline([&get("/metrics")])?;
    Some(connection.receive_text()?)
        .filter(|text| text.contains("\netcd_server_has_leader "))
        .ok_or_else(|| RequestError::Unusable("it serves no metrics".to_owned()))
}

/// The metrics port has no `/version`.
fn version_in_metrics(metrics: &str) -> Option<EtcdVersion> {
    let (_, rest) = metrics.split_once("\netcd_server_version{server_version=\"")?;
    rest.split_once('"')?.0.parse().ok()
}

/// Makes a linearizable read, and returns how etcd's authentication has taken it.
fn read_key(
    connection: &mut EtcdConnection<'_>,
    version: EtcdVersion,
    api: Api,
) -> Result<Authentication, RequestError> {
    match connection.call::<IgnoredAny>(&post(Query::Read.request(version))) {
        Ok(_) => Ok(Authentication::Off),
        // With `client-cert-auth`, the gateway would have refused this certificate's common name.
        Err(error) if error.lacks_user() && api == Api::Grpc => {
            Ok(Authentication::IgnoresCertificate)
        }
        Err(error) if error.is_permission_denied() => Ok(Authentication::NeedsUser),
        // A gRPC client needs no gateway. The health check makes the same read.
        Err(error) if error.is_gateway_unavailable() && api == Api::Grpc => {
            connection.call::<IgnoredAny>(&get("/health"))?;
            Ok(if error.refuses_common_name() {
                Authentication::NeedsUser
            } else {
                Authentication::Off
            })
        }
        Err(error) if error.refuses_common_name() => Err(RequestError::Unusable(
            "its JSON gateway refuses a certificate with a common name while authentication is on"
                .to_owned(),
        )),
        Err(error) if error.is_gateway_unavailable() => {
            Err(RequestError::Unusable(format!("its JSON gateway does not work ({error})")))
        }
        Err(RequestError::TimedOut) => Err(RequestError::Unusable(
            "it answers, but a read timed out, as it does without a quorum".to_owned(),
        )),
        Err(error) => Err(error),
    }
}
