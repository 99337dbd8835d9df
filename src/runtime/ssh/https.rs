//! Sends HTTPS requests to etcd over any [`ByteStream`], using mutual TLS with the cluster's CA only.
//! A cluster that has no TLS gets plain HTTP.
//!
//! This minimal HTTP/1.1 client covers etcd's JSON gateway, `/version`, `/health` and `/metrics`.
//! In TLS 1.3, the handshake completes before the server checks the client certificate, so only a
//! response proves that the connection works.

use std::{
    io::{self, BufRead, BufReader, ErrorKind, Read, Write},
    net::IpAddr,
};

use openssl::{
    error::ErrorStack,
    nid::Nid,
    pkey::PKey,
    ssl::{ErrorCode, Ssl, SslContext, SslMethod, SslMode, SslStream, SslVerifyMode, SslVersion},
    x509::{X509, X509VerifyResult, store::X509StoreBuilder, verify::X509VerifyFlags},
};

use super::ByteStream;
use crate::cluster::Secret;

/// For comparison, etcd's `/metrics` is about 100 KiB.
const MAX_BODY_BYTES: usize = 4 * 1024 * 1024;
const MAX_LINE_BYTES: u64 = 16 * 1024;
const MAX_HEADERS: usize = 100;
/// The limit on responses with a 1xx status before the final one.
const MAX_INTERIM_RESPONSES: usize = 8;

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

impl<W: ByteStream> Read for Transport<W> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        self.bytes().read(buf)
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
            return Ok(Connection { stream: BufReader::new(transport), host });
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
        Ok(Connection { stream: BufReader::new(transport), host })
    }
}

/// `Accept` keeps etcd's gateway from acting as its own user, but makes etcd log a warning. So it is
/// left out where authentication would refuse the request anyway, for the certificate's common name.
/// Only the gateway at `/v3/` refuses that, not the one of etcd 3.3.
fn accept_header(path: &str, presents_common_name: bool) -> &'static str {
    if presents_common_name && path.starts_with("/v3/") { "" } else { "Accept: */*\r\n" }
}

/// An open connection that can be reused for several requests.
pub struct Connection<W: ByteStream> {
    stream: BufReader<Transport<W>>,
    host: IpAddr,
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
        self.write_with_headers(request, accept_header(&request.path, self.presents_common_name()))
    }

    fn presents_common_name(&self) -> bool {
        let Transport::Tls(stream) = self.stream.get_ref() else { return false };
        let certificate = stream.ssl().certificate();
        certificate
            .is_some_and(|cert| cert.subject_name().entries_by_nid(Nid::COMMONNAME).count() > 0)
    }

    /// Like [`Self::send`]. Without an `Accept` header, etcd's gateway makes the request as its own user.
    ///
    /// # Errors
    /// If no valid response arrives. The connection is then unusable.
    pub fn send_without_accept(&mut self, request: &Request) -> Result<Response, HttpsError> {
        self.write_with_headers(request, "")?;
        self.read_response()
    }

    fn write_with_headers(&mut self, request: &Request, headers: &str) -> Result<(), HttpsError> {
        let body = request.body.as_deref().unwrap_or_default();
        let host = match self.host {
            IpAddr::V4(ip) => ip.to_string(),
            IpAddr::V6(ip) => format!("[{ip}]"),
        };
        let length = match &request.body {
            Some(body) => {
                format!("Content-Type: application/json\r\nContent-Length: {}\r\n", body.len())
            }
            None => String::new(),
        };
        let Request { method, path, .. } = request;
        let text =
            format!("{method} {path} HTTP/1.1\r\nHost: {host}\r\n{headers}{length}\r\n{body}");

        let stream = self.stream.get_mut().bytes();
        stream
            .write_all(text.as_bytes())
            .and_then(|()| stream.flush())
            .map_err(|e| map_io_error(&e))
    }

    /// Reads the response to the oldest pending request.
    ///
    /// # Errors
    /// If no valid response arrives. The connection is then unusable.
    pub fn read_response(&mut self) -> Result<Response, HttpsError> {
        read_response(&mut self.stream)
    }
}

/// Reads exactly one response, leaving later bytes in `reader`.
fn read_response(reader: &mut impl BufRead) -> Result<Response, HttpsError> {
    for _ in 0..=MAX_INTERIM_RESPONSES {
        let status = parse_status(&read_line(reader)?)?;
        let headers = read_headers(reader)?;
        let header = |name: &str| {
            headers.iter().find(|(n, _)| n.eq_ignore_ascii_case(name)).map(|(_, v)| v.as_str())
        };
        let chunked =
            header("transfer-encoding").is_some_and(|v| v.eq_ignore_ascii_case("chunked"));

        let body = match (status, chunked, header("content-length")) {
            (100..200, ..) => continue,
            (204 | 304, ..) => Vec::new(),
            (_, true, _) => read_chunked_body(reader)?,
            (_, false, Some(length)) => {
                let length: usize = length
                    .parse()
                    .map_err(|_| HttpsError::Http(format!("a length of {length:?}")))?;
                read_bytes(reader, check_body_size(length)?)?
            }
            (_, false, None) => {
                let mut body = Vec::new();
                let limit = u64::try_from(MAX_BODY_BYTES).unwrap_or(u64::MAX);
                reader.take(limit).read_to_end(&mut body).map_err(|e| map_io_error(&e))?;
                body
            }
        };
        return Ok(Response { status, body });
    }
    Err(HttpsError::Http(format!("more than {MAX_INTERIM_RESPONSES} interim responses")))
}

fn parse_status(line: &str) -> Result<u16, HttpsError> {
    let code = line.strip_prefix("HTTP/1.").and_then(|rest| rest.split(' ').nth(1));
    code.and_then(|code| code.parse().ok()).ok_or_else(|| {
        HttpsError::Http(format!(
            "it begins with {:?}",
            crate::base::sanitize::line(line.as_bytes())
        ))
    })
}

fn read_headers(reader: &mut impl BufRead) -> Result<Vec<(String, String)>, HttpsError> {
    let mut headers = Vec::new();
    loop {
        let line = read_line(reader)?;
        if line.is_empty() {
            return Ok(headers);
        }
        if headers.len() >= MAX_HEADERS {
            return Err(HttpsError::Http(format!("more than {MAX_HEADERS} headers")));
        }
        if let Some((name, value)) = line.split_once(':') {
            headers.push((name.trim().to_owned(), value.trim().to_owned()));
        }
    }
}

fn read_chunked_body(reader: &mut impl BufRead) -> Result<Vec<u8>, HttpsError> {
    let mut body = Vec::new();
    loop {
        let line = read_line(reader)?;
        let digits = line.split(';').next().unwrap_or_default().trim();
        let size = usize::from_str_radix(digits, 16)
            .map_err(|_| HttpsError::Http(format!("a chunk of {digits:?} bytes")))?;
        if size == 0 {
            read_headers(reader)?;
            return Ok(body);
        }
        check_body_size(body.len().saturating_add(size))?;
        body.append(&mut read_bytes(reader, size)?);
        read_bytes(reader, 2)?;
    }
}

fn check_body_size(size: usize) -> Result<usize, HttpsError> {
    if size > MAX_BODY_BYTES {
        Err(HttpsError::Http(format!("a body of {size} bytes")))
    } else {
        Ok(size)
    }
}

fn read_bytes(reader: &mut impl BufRead, size: usize) -> Result<Vec<u8>, HttpsError> {
    let mut bytes = vec![0; size];
    reader.read_exact(&mut bytes).map_err(|e| map_io_error(&e))?;
    Ok(bytes)
}

fn read_line(reader: &mut impl BufRead) -> Result<String, HttpsError> {
    let mut bytes = Vec::new();
    reader
        .by_ref()
        .take(MAX_LINE_BYTES)
        .read_until(b'\n', &mut bytes)
        .map_err(|e| map_io_error(&e))?;
    match bytes.strip_suffix(b"\n") {
        Some(line) => {
            let line = line.strip_suffix(b"\r").unwrap_or(line);
            Ok(String::from_utf8_lossy(line).into_owned())
        }
        None if bytes.is_empty() => Err(HttpsError::Closed),
        None => Err(HttpsError::Http("a line without an end".to_owned())),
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

    fn parse(text: &str) -> Result<(u16, String), HttpsError> {
        // Deliver one byte at a time, like a slow network.
        let mut bytes = BufReader::with_capacity(1, text.as_bytes());
        read_response(&mut bytes).map(|r| (r.status, String::from_utf8(r.body).unwrap()))
    }

    #[test]
    fn no_request_can_pass_as_the_gateways_own_user() {
        for (version, presents_common_name, needs_header) in [
            ("3.2.26", true, true),
            ("3.3.25", true, true),
            ("3.4.23", true, false),
            ("3.4.23", false, true),
        ] {
            let path = format!("{}/kv/range", version.parse::<EtcdVersion>().unwrap().gateway());
            let header = accept_header(&path, presents_common_name);
            assert_eq!(header.starts_with("Accept"), needs_header, "{version}");
        }
    }

    #[test]
    fn interim_responses_have_a_limit() {
        let text = "HTTP/1.1 100 Continue\r\n\r\n".repeat(99) + "HTTP/1.1 204 No Content\r\n\r\n";
        assert_eq!(parse(&text), Err(HttpsError::Http("more than 8 interim responses".to_owned())));
    }

    #[test]
    fn reads_exactly_one_response() {
        let ok = |status, body: &str| Ok((status, body.to_owned()));
        for (text, want) in [
            ("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhiNEXT", ok(200, "hi")),
            ("HTTP/1.1 503 No\r\ncontent-length:0\r\n\r\n", ok(503, "")),
            (
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3;x\r\nabc\r\nA\r\n0123456789\r\n0\r\nT: 1\r\n\r\nNEXT",
                ok(200, "abc0123456789"),
            ),
            ("HTTP/1.1 204 No Content\r\n\r\nNEXT", ok(204, "")),
            (
                "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx",
                ok(200, "x"),
            ),
            ("HTTP/1.0 200 OK\n\nto the end", ok(200, "to the end")),
            ("", Err(HttpsError::Closed)),
            ("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhi", Err(HttpsError::Closed)),
            ("\u{15}\u{3}", Err(HttpsError::Http("a line without an end".to_owned()))),
            ("SSH-2.0-x\r\n", Err(HttpsError::Http("it begins with \"SSH-2.0-x\"".to_owned()))),
            (
                "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n",
                Err(HttpsError::Http("a body of 99999999999 bytes".to_owned())),
            ),
        ] {
            assert_eq!(parse(text), want, "{text}");
        }
    }
}
