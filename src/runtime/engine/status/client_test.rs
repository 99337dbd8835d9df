//! Sends every member a request with an application's certificate, as that application would.

use std::net::SocketAddr;

use serde::de::IgnoredAny;

use super::{
    StatusReader,
    direct::DirectHost,
    internal_error,
    tunnels::{self, Effort},
};
use crate::{
    base::parallel::in_parallel,
    cluster::{EtcdVersion, Member, MemberName},
    logic::{
        connect::{
            outcome::{Answer, Authentication, Proof, Route},
            profile::Api,
        },
        steps::verify::{self, Query},
        survey::{
            endpoint::{Endpoint, Port},
            gateway_user::UserResponse,
            response::VersionResponse,
        },
    },
    pki::root_user,
    runtime::{
        engine::{
            etcd::{
                RequestError,
                connection::{EtcdConnection, get, post},
            },
            observe::tls,
        },
        ssh::{
            Host,
            https::{PendingHandshake, TlsClient},
            network::Network,
        },
    },
};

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

/// A request from this computer, without SSH.
struct DirectAttempt {
    result: Result<Answer, RequestError>,
    /// See [`DirectHost::is_shut_out`].
    is_shut_out: bool,
}

impl StatusReader {
    /// Asks each member directly, or over SSH if this computer cannot reach it.
    ///
    /// # Errors
    /// The members that did not serve the request, each with the reason.
    pub fn test_client(
        &self,
        test: &ClientTest<'_>,
    ) -> Result<Proof, Vec<(MemberName, RequestError)>> {
        let members = &self.cluster().members;
        let direct = in_parallel(members, |member| {
            let mut host = DirectHost::new(&self.network);
            let result = self.ask(&mut host, member, test);
            DirectAttempt { result, is_shut_out: host.is_shut_out() }
        });
        let panicked = || DirectAttempt { result: Err(internal_error()), is_shut_out: false };
        let direct: Vec<_> =
            direct.into_iter().map(|attempt| attempt.unwrap_or_else(|_| panicked())).collect();

        let is_silent = direct.iter().all(|attempt| {
            matches!(attempt.result, Err(RequestError::TimedOut | RequestError::NotListening(_)))
        });
        let results = in_parallel(members.iter().zip(direct), |(member, direct)| {
            self.retry_over_ssh(member, test, direct, is_silent)
        });

        let mut answers = Vec::new();
        let mut failures = Vec::new();
        let mut route =
            if self.network == Network::Host { Route::Direct } else { Route::Namespace };
        for (member, result) in members.iter().zip(results) {
            let (result, is_tunneled) = result.unwrap_or_else(|_| (Err(internal_error()), false));
            if is_tunneled {
                route = Route::Ssh;
            }
            match result {
                Ok(answer) => answers.push(answer),
                Err(error) => failures.push((member.name.clone(), error)),
            }
        }
        if failures.is_empty() { Ok(Proof { answers, route }) } else { Err(failures) }
    }

    /// Asks again over SSH if this computer cannot reach the member, or if no member has answered
    /// (`is_silent`). Returns the final result, and whether it came through a tunnel.
    fn retry_over_ssh(
        &self,
        member: &Member,
        test: &ClientTest<'_>,
        direct: DirectAttempt,
        is_silent: bool,
    ) -> (Result<Answer, RequestError>, bool) {
        let tunnels = match &self.tunnels {
            Some(tunnels) if direct.is_shut_out || is_silent => tunnels,
            _ => return (direct.result, false),
        };

        // One member that refuses is probably down, which is not worth a prompt.
        let is_refused = matches!(direct.result, Err(RequestError::NotListening(_)));
        let effort = if is_refused && !is_silent { Effort::BRIEF } else { Effort::FULL };
        match tunnels.ask(member, effort, &|host| self.ask(host, member, test)) {
            Ok(answer) => (answer.result, true),
            Err(reason) if direct.is_shut_out && !is_refused => {
                let message = format!("this computer cannot reach it; over SSH, {reason}");
                (Err(RequestError::Unusable(message)), false)
            }
            Err(_) => (direct.result, false),
        }
    }

    fn ask(
        &self,
        host: &mut dyn Host,
        member: &Member,
        test: &ClientTest<'_>,
    ) -> Result<Answer, RequestError> {
        let Endpoint { address, name, .. } =
            Endpoint::listed(member, Port::Client, self.vault.listed_members());
        let listener = self.vault.client_listeners().remove(&member.name);
        let ip = listener.unwrap_or_else(|| member.address_for_clients().ip());
        let answer = |version, authentication| Answer {
            member: member.name.clone(),
            version,
            authentication,
        };

        let tls = match &test.entry {
            Entry::ClientPort(tls) => tls,
            Entry::MetricsPort(port) => {
                let version = query_metrics_port(host, SocketAddr::new(ip, *port))?;
                return Ok(answer(version, Authentication::Off));
            }
        };

        let wire = host.dial(SocketAddr::new(ip, address.port()), tunnels::TIMEOUT)?;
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
        // The application cannot log in at all, which matters first.
        if authentication == Authentication::IgnoresCertificate {
            return Ok(answer(version, authentication));
        }

        let files = self.vault.files_for(&member.name);
        let gateway_user = files.and_then(|files| tls::user_name(files.gateway_cert().as_bytes()));
        let bypass = find_bypass(&mut connection, version, gateway_user);
        Ok(answer(version, bypass.unwrap_or(authentication)))
    }
}

/// Reads a member's metrics without TLS, and returns the version in them.
fn query_metrics_port(host: &mut dyn Host, to: SocketAddr) -> Result<EtcdVersion, RequestError> {
    let wire = host.dial(to, tunnels::TIMEOUT)?;
    let handshake = PendingHandshake::plain(wire, to.ip());
    let metrics = read_metrics(&mut EtcdConnection::from_handshake(handshake)?)?;
    version_in_metrics(&metrics)
        .ok_or_else(|| RequestError::Unusable("its metrics have no version".into()))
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

/// If the gateway denies the certificate a read, tries the two known ways past that.
fn find_bypass(
    connection: &mut EtcdConnection<'_>,
    version: EtcdVersion,
    gateway_user: Option<String>,
) -> Option<Authentication> {
    let read = post(Query::Read.request(version));
    connection.call::<IgnoredAny>(&read).err().filter(RequestError::is_permission_denied)?;

    let reads = connection.call_as_gateway::<IgnoredAny>(&read).is_ok();
    // A role need not cover the key that was read.
    let with_roles = gateway_user.filter(|name| {
        let user = connection.call_as_gateway::<UserResponse>(&post(verify::user(version, name)));
        user.is_ok_and(|user| !user.roles.is_empty())
    });
    if reads || with_roles.is_some() {
        let user = with_roles.filter(|name| name != root_user::NAME);
        return Some(Authentication::BorrowsRoles { user });
    }

    let nested = connection.call_as_gateway::<IgnoredAny>(&post(verify::nested_read(version)));
    nested.is_ok().then_some(Authentication::SkipsChecks)
}

/// Makes a linearizable read, and returns how etcd's authentication has taken it.
fn read_key(
    connection: &mut EtcdConnection<'_>,
    version: EtcdVersion,
    api: Api,
) -> Result<Authentication, RequestError> {
    // With an `Accept` header, etcd 3.3 would not show whether it takes users from certificates.
    match connection.call_as_gateway::<IgnoredAny>(&post(Query::Read.request(version))) {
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
