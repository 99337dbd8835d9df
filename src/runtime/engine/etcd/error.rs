//! Errors from requests to etcd.

use crate::{
    cluster::MemberId,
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
    /// The member answered with another status than 200.
    #[error("HTTP {status}: {excerpt}")]
    Http {
        status: u16,
        /// The start of the response's body, sanitized.
        excerpt: String,
    },
    /// The member's metrics port cannot be reached, although its client port can.
    #[error("it is running, but its metrics port {0} cannot be reached")]
    NoMetrics(u16),
    /// The member's metrics have nothing in common with the members in `cluster.lock`.
    #[error("its ID {0} is not in cluster.lock")]
    Unlisted(MemberId),
    /// The member's metrics show a quorum without any other member.
    #[error("it has split off, and is its own leader")]
    SplitOff,
    /// The member was not asked.
    #[error("the certificate on this computer cannot be used: {0}")]
    LocalCertificate(String),
    /// An error from `etcdctl`, or a missing or malformed response.
    #[error("{0}")]
    Unusable(String),
}

impl RequestError {
    /// The member's certificate has expired, so no client can open a new connection.
    pub fn has_expired(&self) -> bool {
        matches!(self, Self::Certificate { by_member: false, fault: TlsFault::Expired, .. })
    }

    /// The member fails before it has seen any certificate, so no client can open a new connection.
    pub(crate) fn has_broken_tls(&self) -> bool {
        matches!(self, Self::Certificate { fault: TlsFault::Internal, .. })
    }

    /// Whether the two sides trust different CAs. Renewing a certificate fixes the other TLS faults.
    pub(crate) fn is_ca_mismatch(&self) -> bool {
        use TlsFault::{Expired, Internal, NotYetValid, OtherAddress};
        let Self::Certificate { fault, .. } = self else { return false };
        !matches!(fault, Expired | Internal | NotYetValid | OtherAddress)
    }

    /// Whether the certificates on this computer may be the fault, as well as the member's.
    pub(crate) fn is_certificate_mismatch(&self) -> bool {
        matches!(
            self,
            Self::Certificate { by_member: true, .. }
                | Self::Certificate { fault: TlsFault::UnknownCa, .. }
        ) && !self.has_broken_tls()
    }

    /// Whether the client or etcd has given up waiting. etcd words that in several ways.
    pub(crate) fn is_timeout(&self) -> bool {
        *self == Self::TimedOut || self.mentions("timed out") || self.mentions("deadline exceeded")
    }

    /// Whether etcd's role-based access control denied the request.
    pub(crate) fn is_permission_denied(&self) -> bool {
        self.detail().is_some_and(response::is_denial)
    }

    /// Whether authentication is on, and etcd has found no user in the request.
    pub(crate) fn lacks_user(&self) -> bool {
        self.mentions("user name is empty")
    }

    /// How etcd's authentication has answered a request that quorate cannot do without.
    pub(super) fn denial(&self) -> Option<Denial> {
        self.detail().and_then(denial)
    }

    /// Whether the JSON gateway is unavailable. It may be disabled, and since etcd 3.4 it rejects
    /// certificates with a common name when authentication is on. It also fails if etcd's server
    /// certificate is not valid for a client, because it connects with that.
    pub(crate) fn is_gateway_unavailable(&self) -> bool {
        match self {
            Self::NoCa | Self::Http { status: 404, .. } => true,
            // An error from etcd itself has come through a working gateway.
            Self::Http { status: 503, excerpt } if !excerpt.contains("etcdserver:") => true,
            _ => self.refuses_common_name(),
        }
    }

    /// Whether the gateway has rejected the certificate, which shows that authentication is on.
    pub(crate) fn refuses_common_name(&self) -> bool {
        self.mentions("CommonName of client")
    }

    /// Whether the error from etcd or `etcdctl` contains `phrase`.
    pub(super) fn mentions(&self, phrase: &str) -> bool {
        self.detail().is_some_and(|detail| detail.contains(phrase))
    }

    /// The text that can hold etcd's own error, whether it came over HTTP or from `etcdctl`.
    fn detail(&self) -> Option<&str> {
        match self {
            Self::Http { excerpt: detail, .. } | Self::Unusable(detail) => Some(detail),
            _ => None,
        }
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
            _ if error.has_broken_tls() => NoAnswerKind::BrokenTls,
            _ if error.is_certificate_mismatch() => NoAnswerKind::CertificateMismatch,
            RequestError::LocalCertificate(_) => NoAnswerKind::LocalCertificate,
            RequestError::NotListening(_) => NoAnswerKind::NotListening,
            RequestError::TimedOut => NoAnswerKind::TimedOut,
            RequestError::NoMetrics(_) => NoAnswerKind::NoMetrics,
            RequestError::Unlisted(_) | RequestError::SplitOff => NoAnswerKind::Stranger,
            RequestError::Node(HostError::NoRoot(_)) => NoAnswerKind::NeedsLogin,
            RequestError::Node(HostError::EtcdLogin(_)) => NoAnswerKind::NeedsPassword,
            _ => NoAnswerKind::Other,
        };
        match error {
            RequestError::Certificate { by_member, fault, .. } => {
                Self::new(kind, fault.message(by_member))
            }
            _ => Self::new(kind, error.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COMMON_NAME: &str =
        "CommonName of client sending a request against gateway will be ignored";

    fn http(status: u16, excerpt: &str) -> RequestError {
        RequestError::Http { status, excerpt: excerpt.to_owned() }
    }

    #[test]
    fn an_unavailable_gateway_is_told_from_a_failing_member() {
        for (error, expected) in [
            (http(404, "404 page not found"), true),
            (http(404, "etcdserver: member not found"), true),
            (http(503, "connection closed"), true),
            (http(503, ""), true),
            (http(400, COMMON_NAME), true),
            (RequestError::Unusable(format!("no JSON: {COMMON_NAME}")), true),
            (RequestError::NoCa, true),
            (http(503, "etcdserver: no leader"), false),
            (http(403, "etcdserver: permission denied"), false),
            (http(500, "HTTP 404"), false),
            (HttpsError::Closed.into(), false),
            (RequestError::TimedOut, false),
            (RequestError::NotListening(2379), false),
            (RequestError::Node(HostError::Cancelled), false),
        ] {
            assert_eq!(error.is_gateway_unavailable(), expected, "{error:?}");
        }
    }

    #[test]
    fn a_denial_is_recognized_over_http_and_from_etcdctl() {
        let message = "etcdserver: user name is empty";
        for error in [http(400, message), RequestError::Unusable(message.to_owned())] {
            assert!(error.is_permission_denied() && error.lacks_user(), "{error:?}");
            assert!(matches!(error.denial(), Some(Denial::Blocking)), "{error:?}");
        }
    }
}
