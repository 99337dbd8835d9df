//! HTTPS with mutual TLS, tunneled through a node.

use std::{
    io::{BufRead, BufReader, Write},
    net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream},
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
    proxy::{ROUND_TRIP, connect_with_latency},
    server::Server,
};
use crate::shared::{port::ReservedPort, quickest::quickest};

const LOOPBACK: [u8; 4] = [127, 0, 0, 1];

fn get(path: &str) -> Request {
    Request { method: "GET", path: path.to_owned(), body: None }
}

/// Starts a server that echoes the request path. `/metrics` is chunked, and `/silent` hangs.
fn serve(authority: &Authority, ip: [u8; 4], version: SslVersion) -> SocketAddr {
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
            // Some tests expect the handshake to fail.
            if let Ok(stream) = tls.accept(peer) {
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
    let wire = ssh.dial(to, Duration::from_secs(1)).unwrap();
    let response = client.send(wire, to.ip(), &get(path))?;
    assert_eq!(response.status, 200);
    Ok(String::from_utf8(response.body).unwrap())
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn requests_go_through_a_node_with_certificates_on_both_sides() {
    let server = Server::start();
    let mut ssh = connect(&server.spec("bob"), &FakePrompter::default()).unwrap();
    let authority = Authority::new("ours");
    let client = client(&authority, &authority);
    for version in [SslVersion::TLS1_2, SslVersion::TLS1_3] {
        let to = serve(&authority, LOOPBACK, version);
        quickest(Duration::from_secs(2), || {
            let started_at = Instant::now();
            for i in 0..20 {
                assert_eq!(
                    fetch(&mut ssh, &client, to, &format!("/{i}")).unwrap(),
                    format!("/{i}")
                );
            }
            started_at.elapsed()
        });
        let wire = ssh.dial(to, TIMEOUT).unwrap();
        let mut connection = client.open(wire, to.ip()).unwrap();
        for (path, body) in [("/version", "/version"), ("/metrics", "abcdef"), ("/x", "/x")] {
            assert_eq!(connection.send(&get(path)).unwrap().body, body.as_bytes());
        }
        drop(connection);
        assert_eq!(fetch(&mut ssh, &client, to, "/silent"), Err(HttpsError::TimedOut));
        assert_eq!(run(&mut ssh, "echo still here").unwrap().stdout, "still here\n");
    }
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

/// Pipelines two requests to each server. Returns the joined bodies per server, and the time taken.
fn request_all(
    mut ssh: SshHost,
    client: &TlsClient,
    servers: &[SocketAddr],
) -> (Vec<Option<String>>, Duration) {
    let start = Instant::now();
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
    (bodies.collect(), start.elapsed())
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn requests_to_several_servers_share_round_trips() {
    let server = Server::start();
    let authority = Authority::new("ours");
    let client = client(&authority, &authority);
    let closed = ReservedPort::on_loopback();
    let mut to = [(); 5].map(|()| serve(&authority, LOOPBACK, SslVersion::TLS1_3));
    to[1] = closed.address;
    let single = [serve(&authority, LOOPBACK, SslVersion::TLS1_3)];
    let [first, second] = [(); 2].map(|()| connect_with_latency(&server));
    // Measured side by side, so that both run under the same load.
    let ((_, one), (bodies, five)) = thread::scope(|scope| {
        let one = scope.spawn(|| request_all(first, &client, &single));
        let five = request_all(second, &client, &to);
        (one.join().unwrap(), five)
    });
    let body = |text: &str| Some(text.to_owned());
    assert_eq!(
        bodies,
        [body("/0/again"), None, body("/2/again"), body("/3/again"), body("/4/again")]
    );
    // Each tunnel takes a round trip to open. All handshakes share one, and so do all requests.
    // Serial handshakes or serial requests would add three. Both limits have one to spare.
    assert!(five < one + ROUND_TRIP * (4 + 1), "{five:?} for five, {one:?} for one");
    assert!(five < ROUND_TRIP * (5 + 2 + 1), "{five:?} at {ROUND_TRIP:?} per round trip");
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
        assert_eq!(fetch(&mut ssh, &client, to, "/silent"), Err(HttpsError::TimedOut));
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
