//! Sends HTTPS requests to etcd over any [`ByteStream`], using mutual TLS with the cluster's CA only.
//! A cluster that has no TLS gets plain HTTP.
//!
//! The client covers etcd's JSON gateway, `/version`, `/health` and `/metrics`.
//! In TLS 1.3, the handshake completes before the server checks the client certificate, so only a
//! response proves that the connection works.

mod pipeline;

use std::{
    io::{self, ErrorKind, Read, Write},
    net::IpAddr,
};

use openssl::{
    error::ErrorStack,
    nid::Nid,
    pkey::PKey,
    ssl::{
        ErrorCode, Ssl, SslContext, SslContextBuilder, SslMethod, SslMode, SslStream,
        SslVerifyMode, SslVersion,
    },
    x509::{X509, X509VerifyResult, store::X509StoreBuilder, verify::X509VerifyFlags},
};

use self::pipeline::Pipeline;
use super::ByteStream;
use crate::cluster::Secret;

/// A client with a certificate from the cluster's CA, built once and shared by all connections.
#[derive(Clone)]
pub struct TlsClient(SslContext);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// `GET` or `POST`.
    pub method: &'static str,
    /// Includes the leading slash.
    pub path: String,
    /// JSON, for a `POST`.
    pub body: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    pub status: u16,
    pub body: Vec<u8>,
}

/// A failed request. The message follows a prefix such as "no path from n1 to n2: ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HttpsError {
    /// One side does not accept the other's certificate, or they share no cipher.
    #[error("{}", fault.with_reason(*from_peer, reason))]
    Tls {
        /// OpenSSL's error message.
        reason: String,
        /// `true` if the peer sent an alert, `false` if the client rejected the peer's certificate.
        from_peer: bool,
        fault: TlsFault,
    },
    /// The connection closed before a response arrived.
    #[error("it closed the connection without answering")]
    Closed,
    /// The response is not valid HTTP.
    #[error("it does not answer in HTTP: {0}")]
    Http(String),
    #[error("timed out")]
    TimedOut,
}

/// The cause of a TLS failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TlsFault {
    /// A certificate has expired. Peers send the same alert for one that is not valid yet.
    Expired,
    NotYetValid,
    /// A certificate is signed by a CA that the other side does not trust.
    UnknownCa,
    /// The server's certificate is for other addresses.
    OtherAddress,
    /// The server answers in another protocol, such as plain HTTP.
    NotTls,
    /// The server has failed on its own side. Go sends this alert if it cannot load its certificate
    /// or key, which etcd reads for each handshake.
    Internal,
    /// Anything else. Older releases of Go, and so of etcd, give no better reason.
    Other,
}

impl TlsFault {
    /// Classifies a verification error code (`X509_STORE_CTX_get_error(3)`).
    fn from_verification(result: X509VerifyResult) -> Self {
        match result.as_raw() {
            9 => Self::NotYetValid,
            10 => Self::Expired,
            // Missing issuer, self-signed, or signed by a different CA with the same name.
            2 | 7 | 18..=21 => Self::UnknownCa,
            62 | 64 => Self::OtherAddress,
            _ => Self::Other,
        }
    }

    /// Classifies a TLS alert code (RFC 8446, 6.2).
    fn from_alert(number: i32) -> Self {
        match number {
            45 => Self::Expired,
            48 => Self::UnknownCa,
            80 => Self::Internal,
            _ => Self::Other,
        }
    }

    fn with_reason(self, from_peer: bool, reason: &str) -> String {
        let message = self.message(from_peer);
        match self {
            // OpenSSL's reason would only repeat the message.
            Self::Expired | Self::NotYetValid if !from_peer => message.to_owned(),
            Self::NotTls => message.to_owned(),
            _ => format!("{message} ({reason})"),
        }
    }

    pub(crate) fn message(self, from_peer: bool) -> &'static str {
        match (self, from_peer) {
            (Self::Expired, true) => "it refuses this certificate as expired or not yet valid",
            (Self::Expired, false) => "its certificate has expired",
            (Self::NotYetValid, _) => "its certificate is not valid yet",
            (Self::UnknownCa, true) => "it does not trust the CA of this certificate",
            (Self::UnknownCa, false) => "its certificate is from another CA",
            (Self::OtherAddress, _) => "its certificate is for other addresses",
            (Self::NotTls, _) => "it answers without TLS",
            (Self::Internal, _) => "it cannot load its own certificate or key",
            (Self::Other, true) => "it refuses the TLS connection",
            (Self::Other, false) => "the TLS handshake fails",
        }
    }
}

impl TlsClient {
    /// Creates a client that trusts only `ca_pem`. `cert_pem` is the client certificate, followed
    /// by its chain.
    ///
    /// # Errors
    /// If an input cannot be parsed, or the key does not match the certificate.
    pub fn new(ca_pem: &[u8], cert_pem: &[u8], key: &Secret) -> Result<Self, ErrorStack> {
        let mut builder = Self::trusting(ca_pem)?;
        let mut chain = X509::stack_from_pem(cert_pem)?.into_iter();
        if let Some(leaf) = chain.next() {
            builder.set_certificate(&leaf)?;
        }
        for issuer in chain {
            builder.add_extra_chain_cert(issuer)?;
        }
        let key = PKey::private_key_from_pem(key.reveal())?;
        builder.set_private_key(&key)?;
        builder.check_private_key()?;
        Ok(Self(builder.build()))
    }

    /// Creates a client without a certificate, which ends each handshake once it has verified the
    /// server's. If it continued, etcd would log it like an application whose certificate is refused.
    ///
    /// # Errors
    /// If `ca_pem` cannot be parsed.
    pub fn onlooker(ca_pem: &[u8]) -> Result<Self, ErrorStack> {
        let mut builder = Self::trusting(ca_pem)?;
        builder.set_verify_callback(SslVerifyMode::PEER, |is_valid, context| {
            // OpenSSL checks the server's own certificate last.
            let is_done = is_valid && context.error_depth() == 0;
            if is_done {
                context.set_error(X509VerifyResult::APPLICATION_VERIFICATION);
            }
            is_valid && !is_done
        });
        Ok(Self(builder.build()))
    }

    fn trusting(ca_pem: &[u8]) -> Result<SslContextBuilder, ErrorStack> {
        // Avoid `SslConnector`, which loads all of the system's CAs.
        let mut builder = SslContext::builder(SslMethod::tls_client())?;
        builder.set_mode(SslMode::AUTO_RETRY);
        let mut trusted = X509StoreBuilder::new()?;
        for ca in X509::stack_from_pem(ca_pem)? {
            trusted.add_cert(ca)?;
        }
        // As in Go, every certificate in the CA file is an anchor, even without its root.
        trusted.set_flags(X509VerifyFlags::PARTIAL_CHAIN)?;
        // Replace the store: a cluster must not trust public CAs.
        builder.set_cert_store(trusted.build());
        builder.set_verify(SslVerifyMode::PEER);
        builder.set_min_proto_version(Some(SslVersion::TLS1_2))?;
        Ok(builder)
    }

    /// Opens a connection over `wire` to the server at `ip`, which its certificate must name.
    ///
    /// # Errors
    /// If the TLS handshake fails.
    pub fn open<W: ByteStream>(&self, wire: W, ip: IpAddr) -> Result<Connection<W>, HttpsError> {
        self.start_handshake(wire, ip, None)?.finish()
    }

    /// Starts the TLS handshake without waiting for the server, so that several handshakes can
    /// overlap. If the server has a `name`, its certificate must have that instead of `ip`.
    ///
    /// # Errors
    /// If the first handshake message cannot be sent.
    pub fn start_handshake<W: ByteStream>(
        &self,
        wire: W,
        ip: IpAddr,
        name: Option<&str>,
    ) -> Result<PendingHandshake<W>, HttpsError> {
        let tls = |e: &ErrorStack| HttpsError::Tls {
            reason: root_cause(e),
            from_peer: false,
            fault: TlsFault::Other,
        };
        let mut ssl = Ssl::new(&self.0).map_err(|e| tls(&e))?;
        let expected = ssl.param_mut();
        match name {
            Some(name) => expected.set_host(name),
            None => expected.set_ip(ip),
        }
        .map_err(|e| tls(&e))?;
        let wire = GatedWire { wire, reads_enabled: false };
        let mut stream = SslStream::new(ssl, wire).map_err(|e| tls(&e))?;
        match stream.connect() {
            Err(error) if error.code() != ErrorCode::WANT_READ => Err(map_ssl_error(&error)),
            _ => Ok(PendingHandshake { stream: Transport::Tls(stream), host: ip }),
        }
    }

    /// Sends one request on a new connection.
    ///
    /// # Errors
    /// If no valid response arrives.
    pub fn send<W: ByteStream>(
        &self,
        wire: W,
        ip: IpAddr,
        request: &Request,
    ) -> Result<Response, HttpsError> {
        self.open(wire, ip)?.send(request)
    }
}

/// A wire whose reads return `WouldBlock` until they are enabled.
struct GatedWire<W> {
    wire: W,
    reads_enabled: bool,
}

impl<W: Read> Read for GatedWire<W> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        if self.reads_enabled { self.wire.read(buf) } else { Err(ErrorKind::WouldBlock.into()) }
    }
}

impl<W: Write> Write for GatedWire<W> {
    fn write(&mut self, buf: &[u8]) -> io::Result<usize> {
        self.wire.write(buf)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.wire.flush()
    }
}

enum Transport<W> {
    Tls(SslStream<GatedWire<W>>),
    Plain(W),
}

impl<W: ByteStream> Transport<W> {
    fn bytes(&mut self) -> &mut dyn ByteStream {
        match self {
            Self::Tls(stream) => stream,
            Self::Plain(wire) => wire,
        }
    }
}

/// A connection whose TLS handshake has started but not finished.
pub struct PendingHandshake<W: ByteStream> {
    stream: Transport<W>,
    host: IpAddr,
}

impl<W: ByteStream> PendingHandshake<W> {
    /// A connection without TLS, which has no handshake to wait for.
    pub fn plain(wire: W, host: IpAddr) -> Self {
        Self { stream: Transport::Plain(wire), host }
    }

    /// Completes the handshake.
    ///
    /// # Errors
    /// If the TLS handshake fails.
    pub fn finish(self) -> Result<Connection<W>, HttpsError> {
        self.finish_and_inspect(drop)
    }

    /// Like [`Self::finish`]. `inspect` gets the server's chain, even one that is rejected.
    pub(crate) fn finish_and_inspect(
        self,
        inspect: impl FnOnce(Vec<X509>),
    ) -> Result<Connection<W>, HttpsError> {
        let Self { stream: mut transport, host } = self;
        let Transport::Tls(stream) = &mut transport else {
            return Ok(Connection { transport, pipeline: Pipeline::new(host) });
        };
        stream.get_mut().reads_enabled = true;
        let connected = stream.connect();
        if let Some(chain) = stream.ssl().peer_cert_chain() {
            inspect(chain.iter().map(ToOwned::to_owned).collect());
        }

        if let Err(error) = connected {
            let verdict = stream.ssl().verify_result();
            if verdict != X509VerifyResult::OK {
                let reason = verdict.error_string().to_owned();
                let fault = TlsFault::from_verification(verdict);
                return Err(HttpsError::Tls { reason, from_peer: false, fault });
            }
            return Err(map_ssl_error(&error));
        }
        Ok(Connection { transport, pipeline: Pipeline::new(host) })
    }
}

/// `Accept` keeps etcd's gateway from acting as its own user, but makes etcd log a warning. So it is
/// left out where authentication would refuse the request anyway, for the certificate's common name.
/// Only the gateway at `/v3/` refuses that, not the one of etcd 3.3.
fn needs_accept(path: &str, presents_common_name: bool) -> bool {
    !(presents_common_name && path.starts_with("/v3/"))
}

/// An open connection that can be reused for several requests.
pub struct Connection<W: ByteStream> {
    transport: Transport<W>,
    pipeline: Pipeline,
}

impl<W: ByteStream> Connection<W> {
    /// Sends a request and reads its response.
    ///
    /// # Errors
    /// If no valid response arrives. The connection is then unusable.
    pub fn send(&mut self, request: &Request) -> Result<Response, HttpsError> {
        self.write_request(request)?;
        self.read_response()
    }

    /// Sends a request without reading the response. Pipelined requests are answered in order, and
    /// share one round trip.
    ///
    /// # Errors
    /// If the request cannot be sent. The connection is then unusable.
    pub fn write_request(&mut self, request: &Request) -> Result<(), HttpsError> {
        let with_accept = needs_accept(&request.path, self.presents_common_name());
        self.pipeline.write(self.transport.bytes(), request, with_accept)
    }

    fn presents_common_name(&self) -> bool {
        let Transport::Tls(stream) = &self.transport else { return false };
        let certificate = stream.ssl().certificate();
        certificate
            .is_some_and(|cert| cert.subject_name().entries_by_nid(Nid::COMMONNAME).count() > 0)
    }

    /// Like [`Self::send`]. Without an `Accept` header, etcd's gateway makes the request as its own user.
    ///
    /// # Errors
    /// If no valid response arrives. The connection is then unusable.
    pub fn send_without_accept(&mut self, request: &Request) -> Result<Response, HttpsError> {
        self.pipeline.write(self.transport.bytes(), request, false)?;
        self.read_response()
    }

    /// Reads the response to the oldest pending request.
    ///
    /// # Errors
    /// If no valid response arrives. The connection is then unusable.
    pub fn read_response(&mut self) -> Result<Response, HttpsError> {
        self.pipeline.read(self.transport.bytes())
    }
}

/// OpenSSL's message for the oldest error, which is the root cause.
fn root_cause(errors: &ErrorStack) -> String {
    let first = errors.errors().first();
    first.and_then(openssl::error::Error::reason).map_or_else(|| errors.to_string(), str::to_owned)
}

fn map_ssl_error(error: &openssl::ssl::Error) -> HttpsError {
    if let Some(errors) = error.ssl_error() {
        // ssl(7): an alert that was received has the reason SSL_AD_REASON_OFFSET + its number.
        let alert = errors.errors().iter().map(|e| e.reason_code() - 1000).find(|n| *n >= 0);
        let reason = root_cause(errors);
        let fault = match reason.as_str() {
            // OpenSSL has tried to read another protocol as a record header.
            "wrong version number" | "packet length too long" => TlsFault::NotTls,
            _ => alert.map_or(TlsFault::Other, TlsFault::from_alert),
        };
        return HttpsError::Tls { reason, from_peer: alert.is_some(), fault };
    }
    error.io_error().map_or(HttpsError::Closed, map_io_error)
}

fn map_io_error(error: &io::Error) -> HttpsError {
    if let Some(ssl) = error.get_ref().and_then(|e| e.downcast_ref::<openssl::ssl::Error>()) {
        return map_ssl_error(ssl);
    }
    match error.kind() {
        ErrorKind::TimedOut | ErrorKind::WouldBlock => HttpsError::TimedOut,
        _ => HttpsError::Closed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::EtcdVersion;

    #[test]
    fn no_request_can_pass_as_the_gateways_own_user() {
        for (version, presents_common_name, needs_header) in [
            ("3.2.26", true, true),
            ("3.3.25", true, true),
            ("3.4.23", true, false),
            ("3.4.23", false, true),
        ] {
            let path = format!("{}/kv/range", version.parse::<EtcdVersion>().unwrap().gateway());
            assert_eq!(needs_accept(&path, presents_common_name), needs_header, "{version}");
        }
    }
}
