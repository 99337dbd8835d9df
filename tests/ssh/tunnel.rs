//! HTTPS with mutual TLS, tunneled through a node.

use std::{
    io::{BufRead, BufReader, Write},
    net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream},
    sync::{Arc, Barrier},
    thread,
    time::{Duration, Instant},
};

use openssl::{
    ssl::{SslAcceptor, SslMethod, SslVerifyMode, SslVersion},
    x509::verify::X509VerifyFlags,
};
use quorate::{
    cluster::Secret,
    runtime::ssh::{
        Host, HostError,
        https::{HttpsError, Request, TlsClient},
        ssh_host::SshHost,
    },
};
use rustix::net::{AddressFamily, SocketType};

use super::{
    authority::Authority,
    client::{FakePrompter, TIMEOUT, connect, run},
    server::Server,
};
use crate::shared::port::ReservedPort;

const LOOPBACK: [u8; 4] = [127, 0, 0, 1];

fn get(path: &str) -> Request {
    Request { method: "GET", path: path.to_owned(), body: None }
}

/// Starts a server that echoes the request path. `/metrics` is chunked, and `/silent` hangs.
fn serve(authority: &Authority, ip: [u8; 4], version: SslVersion) -> SocketAddr {
    serve_in_group(authority, ip, version, Arc::new(Barrier::new(1)))
}

/// Answers a handshake, and the first request, only once every server of the `group` has one.
fn serve_in_group(
    authority: &Authority,
    ip: [u8; 4],
    version: SslVersion,
    group: Arc<Barrier>,
) -> SocketAddr {
    let (cert, key) = authority.issue(ip);
    let mut tls = SslAcceptor::mozilla_intermediate_v5(SslMethod::tls_server()).unwrap();
    tls.set_max_proto_version(Some(version)).unwrap();
    tls.set_certificate(&cert).unwrap();
    tls.set_private_key(&key).unwrap();
    tls.set_verify(SslVerifyMode::PEER | SslVerifyMode::FAIL_IF_NO_PEER_CERT);
    tls.cert_store_mut().add_cert(authority.cert.clone()).unwrap();
    tls.cert_store_mut().set_flags(X509VerifyFlags::PARTIAL_CHAIN).unwrap();
    let tls = tls.build();

    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        while let Ok((peer, _)) = listener.accept() {
            drop(peer.peek(&mut [0]));
            group.wait();
            // Some tests expect the handshake to fail.
            if let Ok(mut stream) = tls.accept(peer) {
                drop(stream.ssl_peek(&mut [0]));
                group.wait();
                drop(handle_connection(stream));
            }
        }
    });
    address
}

fn handle_connection(stream: impl std::io::Read + Write) -> std::io::Result<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut line = String::new();
        stream.read_line(&mut line)?;
        let Some(path) = line.split(' ').nth(1).map(str::to_owned) else { return Ok(()) };
        while line.trim() != "" {
            line.clear();
            stream.read_line(&mut line)?;
        }
        let text = match path.as_str() {
            "/silent" => {
                // Until the client hangs up.
                drop(stream.read_line(&mut line));
                return Ok(());
            }
            "/metrics" => "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n\
                3\r\nabc\r\n3\r\ndef\r\n0\r\n\r\n"
                .to_owned(),
            _ => format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{path}", path.len()),
        };
        stream.get_mut().write_all(text.as_bytes())?;
    }
}

fn client(authority: &Authority, issuer: &Authority) -> TlsClient {
    let (cert, key) = issuer.issue(LOOPBACK);
    let key = Secret::new(key.private_key_to_pem_pkcs8().unwrap());
    TlsClient::new(&authority.cert.to_pem().unwrap(), &cert.to_pem().unwrap(), &key).unwrap()
}

fn fetch(
    ssh: &mut SshHost,
    client: &TlsClient,
    to: SocketAddr,
    path: &str,
) -> Result<String, HttpsError> {
    let wire = ssh.dial(to, TIMEOUT).unwrap();
    let response = client.send(wire, to.ip(), &get(path))?;
    assert_eq!(response.status, 200);
    Ok(String::from_utf8(response.body).unwrap())
}

/// A tunnel has one timeout for opening and for responses. It grows until the tunnel opens.
fn assert_silence_times_out(ssh: &mut SshHost, client: &TlsClient, to: SocketAddr) {
    let response = [Duration::from_secs(1), Duration::from_secs(10), TIMEOUT].into_iter().find_map(
        |timeout| {
            let wire = ssh.dial(to, timeout).ok()?;
            Some(client.send(wire, to.ip(), &get("/silent")))
        },
    );
    assert_eq!(response.expect("a tunnel").err(), Some(HttpsError::TimedOut));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn requests_go_through_a_node_with_certificates_on_both_sides() {
    let server = Server::start();
    for version in [SslVersion::TLS1_2, SslVersion::TLS1_3] {
        request_through(&server, version);
    }
}

/// Returns how long the first 20 requests took, each of which has its own tunnel.
pub(crate) fn request_through(server: &Server, version: SslVersion) -> Duration {
    let mut ssh = connect(&server.spec("bob"), &FakePrompter::default()).unwrap();
    let authority = Authority::new("ours");
    let client = client(&authority, &authority);
    let to = serve(&authority, LOOPBACK, version);

    let started_at = Instant::now();
    for i in 0..20 {
        assert_eq!(fetch(&mut ssh, &client, to, &format!("/{i}")).unwrap(), format!("/{i}"));
    }
    let took = started_at.elapsed();

    let wire = ssh.dial(to, TIMEOUT).unwrap();
    let mut connection = client.open(wire, to.ip()).unwrap();
    for (path, body) in [("/version", "/version"), ("/metrics", "abcdef"), ("/x", "/x")] {
        assert_eq!(connection.send(&get(path)).unwrap().body, body.as_bytes());
    }
    drop(connection);

    assert_silence_times_out(&mut ssh, &client, to);
    assert_eq!(run(&mut ssh, "echo still here").unwrap().stdout, "still here\n");
    took
}

/// Go, and so etcd, trusts every certificate in the CA file; a company often gives only the issuing one.
#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_ca_file_without_its_root_is_enough() {
    let server = Server::start();
    let mut ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    let issuing = Authority::new("root").intermediate("issuing");
    for version in [SslVersion::TLS1_2, SslVersion::TLS1_3] {
        let to = serve(&issuing, LOOPBACK, version);
        assert_eq!(fetch(&mut ssh, &client(&issuing, &issuing), to, "/").unwrap(), "/");
    }
}

/// Pipelines two requests to each server. Returns the joined bodies per server.
fn fetch_all(ssh: &mut SshHost, client: &TlsClient, servers: &[SocketAddr]) -> Vec<Option<String>> {
    let wires = ssh.dial_all(servers, TIMEOUT);
    let handshakes: Vec<_> = wires
        .into_iter()
        .map(|wire| Some(client.start_handshake(wire.ok()?, LOOPBACK.into(), None)))
        .collect();
    let connections = handshakes.into_iter().enumerate().map(|(i, handshake)| {
        let mut connection = handshake?.unwrap().finish().unwrap();
        for path in [format!("/{i}"), "/again".to_owned()] {
            connection.write_request(&get(&path)).unwrap();
        }
        Some(connection)
    });
    let connections: Vec<_> = connections.collect();
    let bodies = connections.into_iter().map(|connection| {
        let mut connection = connection?;
        let bodies =
            [connection.read_response().unwrap().body, connection.read_response().unwrap().body];
        Some(String::from_utf8(bodies.concat()).unwrap())
    });
    bodies.collect()
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn requests_to_several_servers_share_round_trips() {
    let server = Server::start();
    let ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    request_all(ssh, &SECOND_OF_FIVE_DOWN);
}

pub(crate) const SECOND_OF_FIVE_DOWN: [bool; 5] = [true, false, true, true, true];

/// Asks servers that wait for each other, so serial requests would time out. Returns the time taken.
pub(crate) fn request_all(mut ssh: SshHost, are_up: &[bool]) -> Duration {
    let authority = Authority::new("ours");
    let client = client(&authority, &authority);
    let closed = ReservedPort::on_loopback();
    let group = Arc::new(Barrier::new(are_up.iter().filter(|is_up| **is_up).count()));
    let start = || serve_in_group(&authority, LOOPBACK, SslVersion::TLS1_3, Arc::clone(&group));
    let servers: Vec<_> =
        are_up.iter().map(|&is_up| if is_up { start() } else { closed.address }).collect();

    let started_at = Instant::now();
    let bodies = fetch_all(&mut ssh, &client, &servers);
    let took = started_at.elapsed();

    let expected = are_up.iter().enumerate().map(|(i, is_up)| is_up.then(|| format!("/{i}/again")));
    assert_eq!(bodies, expected.collect::<Vec<_>>());
    took
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn where_nothing_is_forwarded_bash_on_the_node_connects() {
    let authority = Authority::new("ours");
    let client = client(&authority, &authority);
    let to = serve(&authority, LOOPBACK, SslVersion::TLS1_3);
    let closed = ReservedPort::on_loopback();
    for setting in ["AllowTcpForwarding no", "DisableForwarding yes"] {
        let server = Server::with_config(setting);
        let mut ssh = connect(&server.spec("bob"), &FakePrompter::default()).unwrap();
        for i in 0..20 {
            assert_eq!(fetch(&mut ssh, &client, to, &format!("/{i}")).unwrap(), format!("/{i}"));
        }
        assert_silence_times_out(&mut ssh, &client, to);
        let error = ssh.dial(closed.address, TIMEOUT).err().unwrap();
        assert!(
            matches!(error, HostError::Unreachable { to, .. } if to == closed.address),
            "{error}"
        );
        let HostError::Unreachable { reason, .. } = &error else { panic!("{error}") };
        assert!(reason.contains("Connection refused"), "at once, not after a while: {reason}");
        assert_eq!(run(&mut ssh, "echo still here").unwrap().stdout, "still here\n");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn tunnels_through_bash_stay_within_max_sessions() {
    let authority = Authority::new("ours");
    let client = client(&authority, &authority);
    let to = serve(&authority, LOOPBACK, SslVersion::TLS1_3);
    let server = Server::with_config("DisableForwarding yes\nMaxSessions 2");
    let mut ssh = connect(&server.spec("bob"), &FakePrompter::default()).unwrap();
    assert!(matches!(ssh.dial_all(&[to; 4], TIMEOUT)[..], [Ok(_)]), "the root shell has the other");
    for i in 0..20 {
        assert_eq!(fetch(&mut ssh, &client, to, &format!("/{i}")).unwrap(), format!("/{i}"));
    }

    let server = Server::with_config("DisableForwarding yes\nMaxSessions 1");
    let mut ssh = connect(&server.spec("bob"), &FakePrompter::default()).unwrap();
    assert_eq!(ssh.dial(to, TIMEOUT).err(), Some(HostError::SessionLimit));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_tls_error_names_the_side_that_refused() {
    let server = Server::start();
    let mut ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    let (authority, stranger) = (Authority::new("ours"), Authority::new("theirs"));
    let mut refused = |client: &TlsClient, to| match fetch(&mut ssh, client, to, "/") {
        Err(HttpsError::Tls { from_peer, reason, .. }) => (from_peer, reason),
        other => panic!("{other:?}"),
    };
    for version in [SslVersion::TLS1_2, SslVersion::TLS1_3] {
        let to = serve(&authority, LOOPBACK, version);
        let (from_peer, reason) = refused(&client(&authority, &stranger), to);
        assert!(from_peer && reason.contains("unknown ca"), "{reason}");
        let (from_peer, reason) = refused(&client(&stranger, &authority), to);
        assert!(!from_peer && reason.contains("self-signed certificate"), "{reason}");
        let elsewhere = serve(&authority, [10, 9, 8, 7], version);
        let (from_peer, reason) = refused(&client(&authority, &authority), elsewhere);
        assert!(!from_peer && reason.contains("IP address mismatch"), "{reason}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_tunnel_to_a_closed_port_is_unreachable() {
    let closed = ReservedPort::on_loopback();
    let server = Server::with_config("");
    let mut ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    let error = ssh.dial(closed.address, TIMEOUT).err().unwrap();
    assert!(matches!(error, HostError::Unreachable { to, .. } if to == closed.address), "{error}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn the_session_survives_a_tunnel_timeout() {
    // A listener with a full backlog drops packets, like a firewall.
    let full = rustix::net::socket(AddressFamily::INET, SocketType::STREAM, None).unwrap();
    rustix::net::bind(&full, &SocketAddr::from((Ipv4Addr::LOCALHOST, 0))).unwrap();
    rustix::net::listen(&full, 0).unwrap();
    let full = TcpListener::from(full);
    let silent = full.local_addr().unwrap();
    let timeout = Duration::from_millis(200);
    let mut waiting = Vec::new();
    while let Ok(socket) = TcpStream::connect_timeout(&silent, timeout) {
        waiting.push(socket);
    }
    let server = Server::with_config("");
    let mut ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    for _ in 0..2 {
        let error = ssh.dial(silent, timeout).err().unwrap();
        assert!(matches!(error, HostError::Unreachable { to, .. } if to == silent), "{error}");
        assert_eq!(run(&mut ssh, "echo on").unwrap().stdout, "on\n");
    }
    for _ in &waiting {
        full.accept().unwrap();
    }
    let authority = Authority::new("ours");
    let to = serve(&authority, LOOPBACK, SslVersion::TLS1_3);
    let wire = ssh.dial(to, TIMEOUT).unwrap();
    let response = client(&authority, &authority).send(wire, to.ip(), &get("/after")).unwrap();
    assert_eq!(response.body, b"/after");
}
