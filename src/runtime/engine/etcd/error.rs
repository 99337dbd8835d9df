//! Errors from requests to etcd.

use crate::{
    logic::{
        status::{NoAnswer, NoAnswerKind},
        survey::response,
    },
    runtime::ssh::{
        HostError,
        etcd_login::Denial,
        https::{HttpsError, TlsFault},
    },
};

/// A failed request to a member. The message follows a prefix such as "n1 does not answer: ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// The SSH connection is lost, or the run was stopped: nothing was learned about the member.
    #[error(transparent)]
    Node(HostError),
    /// Nothing accepts connections on the member's port: its etcd is down, or still starting.
    #[error("nothing accepts connections on port {0}")]
    NotListening(u16),
    /// The member hangs, or a firewall drops the packets.
    #[error("timed out")]
    TimedOut,
    /// One side rejected the other's certificate.
    #[error("{}", HttpsError::Tls { reason: reason.clone(), from_peer: *by_member, fault: *fault })]
    Certificate {
        /// `true` if the member rejected the client certificate.
        by_member: bool,
        fault: TlsFault,
        /// OpenSSL's error message.
        reason: String,
    },
    /// The member has TLS, but this computer has no CA to check its certificate with.
    #[error("its certificate is from no known CA")]
    NoCa,
    /// An error response, a malformed response, or an unusable local certificate.
    #[error("{0}")]
    Unusable(String),
}

impl RequestError {
    /// The member's certificate has expired, so no client can open a new connection.
    pub fn has_expired(&self) -> bool {
        matches!(self, Self::Certificate { by_member: false, fault: TlsFault::Expired, .. })
    }

    /// Whether etcd's role-based access control denied the request.
    pub(crate) fn is_permission_denied(&self) -> bool {
        matches!(self, Self::Unusable(error) if response::is_denial(error))
    }

    /// Whether authentication is on, and etcd has found no user in the request.
    pub(crate) fn lacks_user(&self) -> bool {
        matches!(self, Self::Unusable(error) if error.contains("user name is empty"))
    }

    /// How etcd's authentication has answered a request that quorate cannot do without.
    pub(super) fn denial(&self) -> Option<Denial> {
        if let Self::Unusable(error) = self { denial(error) } else { None }
    }

    /// Whether the JSON gateway is unavailable. It may be disabled, and since etcd 3.4 it rejects
    /// certificates with a common name when authentication is on. It also fails if etcd's server
    /// certificate is not valid for a client, because it connects with that.
    pub(crate) fn is_gateway_unavailable(&self) -> bool {
        let Self::Unusable(message) = self else { return *self == Self::NoCa };
        message.starts_with("HTTP 404")
            || self.refuses_common_name()
            || message.starts_with("HTTP 503") && !message.contains("etcdserver:")
    }

    /// Whether the gateway has rejected the certificate, which shows that authentication is on.
    pub(crate) fn refuses_common_name(&self) -> bool {
        matches!(self, Self::Unusable(message) if message.contains("CommonName of client"))
    }
}

/// Classifies the error message of a request that quorate cannot do without.
pub(crate) fn denial(error: &str) -> Option<Denial> {
    let is_wrong = error.contains(response::WRONG_PASSWORD).then_some(Denial::WrongPassword);
    is_wrong.or(response::is_denial(error).then_some(Denial::Blocking))
}

impl From<HostError> for RequestError {
    fn from(error: HostError) -> Self {
        match error {
            HostError::Unreachable { to, .. } => Self::NotListening(to.port()),
            HostError::TimedOut { .. } => Self::TimedOut,
            other => Self::Node(other),
        }
    }
}

impl From<HttpsError> for RequestError {
    fn from(error: HttpsError) -> Self {
        match error {
            HttpsError::Tls { reason, from_peer, fault } => {
                Self::Certificate { by_member: from_peer, fault, reason }
            }
            HttpsError::TimedOut => Self::TimedOut,
            other => Self::Unusable(other.to_string()),
        }
    }
}

impl From<RequestError> for NoAnswer {
    fn from(error: RequestError) -> Self {
        let kind = match error {
            _ if error.has_expired() => NoAnswerKind::Expired,
            RequestError::NotListening(_) => NoAnswerKind::NotListening,
            RequestError::TimedOut => NoAnswerKind::TimedOut,
            RequestError::Node(HostError::NoRoot(_)) => NoAnswerKind::NeedsLogin,
            RequestError::Node(HostError::EtcdLogin(_)) => NoAnswerKind::NeedsPassword,
            _ => NoAnswerKind::Other,
        };
        Self::new(kind, error.to_string())
    }
}
