//! The metrics port, and the peer port that only members can use.

use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
    path::{Path, PathBuf},
    time::Duration,
};

use openssl::ssl::{SslConnector, SslFiletype, SslMethod};

use crate::support::{
    application::{Files, SPARE},
    lab::{Lab, wait_until},
    scenario::{N1, N2, Scenario},
};

const METRICS: &str = "listen-metrics-urls = \"http://{address}:2381\"";
const OPEN_PEER_PORT: &str = "peer-cert-allowed-hostname = \"\"";
pub(crate) const BOTH: &str =
    "listen-metrics-urls = \"http://0.0.0.0:2381\"\npeer-cert-allowed-hostname = \"localhost\"";

fn connect(address: &str, port: u16) -> TcpStream {
    let stream = TcpStream::connect((address, port)).expect("an open port");
    stream.set_read_timeout(Some(Duration::from_secs(20))).expect("a timeout");
    stream
}

/// The response, as far as it has arrived.
fn exchange(mut stream: impl Read + Write, path: &str) -> String {
    let mut response = Vec::new();
    // A refusal can end the connection at any point.
    let _ = write!(stream, "GET {path} HTTP/1.0\r\n\r\n")
        .and_then(|()| stream.read_to_end(&mut response));
    String::from_utf8_lossy(&response).into_owned()
}

/// Asks the metrics port, without a certificate.
pub(crate) fn get(address: &str, path: &str) -> String {
    exchange(connect(address, 2381), path)
}

/// Whether the peer port tells the owner of this certificate and key who the members are.
fn peer_port_admits(lab: &Lab, node: &str, [cert, key]: &[PathBuf; 2]) -> bool {
    let mut tls = SslConnector::builder(SslMethod::tls_client()).expect("a TLS client");
    tls.set_ca_file(lab.dir().join("ca.pem")).expect("the CA");
    tls.set_certificate_chain_file(cert).expect("a certificate");
    tls.set_private_key_file(key, SslFiletype::PEM).expect("a key");
    let address = lab.address(node);
    let stream = tls.build().connect(&address, connect(&address, 2380));
    stream.is_ok_and(|stream| exchange(stream, "/members").contains("peerURLs"))
}

fn pair_in(folder: &Path) -> [PathBuf; 2] {
    let mut paths = fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path());
    let is_key =
        |path: &PathBuf| fs::read_to_string(path).is_ok_and(|text| text.contains("PRIVATE KEY"));
    let key = paths.find(is_key).expect("a key");
    [key.with_extension("crt"), key]
}

pub(crate) fn metrics_need_no_certificate_and_only_members_use_the_peer_port(lab: &Lab) {
    let (mut cluster, files) = (Scenario::prepared(lab), Files::new("patroni"));
    files.connect(&cluster, &[]).assert_exit(0);
    let application = pair_in(&files.folder());
    cluster.settings = OPEN_PEER_PORT;
    cluster.run(&["up"]).assert_exit(0);
    assert!(peer_port_admits(lab, N1, &application));

    cluster.settings = METRICS;
    lab.run_on(N2, "systemd-run -u squatter /usr/sbin/sshd -D -p 2381\n");
    wait_until("the port is taken", || TcpStream::connect((lab.address(N2), 2381)).is_ok());
    cluster.refuses(&["up"]).assert_prints("icc-etcd-2 has another program on port 2381");
    lab.run_on(N2, "systemctl stop squatter\n");

    let client = cluster.client();
    cluster.run(&["up"]).assert_exit(0);
    cluster.nodes.push(SPARE);
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_healthy(client);
    for node in &cluster.nodes {
        let address = lab.address(node);
        assert!(get(&address, "/metrics").contains("etcd_server_has_leader 1"), "{node}");
        assert!(get(&address, "/v3/kv/range").starts_with("HTTP/1.0 404"), "{node}");
        assert!(!peer_port_admits(lab, node, &application), "{node}");
    }
    files.connect(&cluster, &[]).assert_exit(0).assert_prints("all four members served a read");
    let check = cluster.run(&["check"]);
    check.assert_healthy();
    assert!(!check.output().contains("peer-port-open"), "{}", check.output());
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");
}

pub(crate) fn etcd_3_3_serves_metrics_and_is_told_to_upgrade_first(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.run(&["check"]).assert_prints("Upgrade to etcd 3.4").assert_healthy();
    cluster.settings = BOTH;
    cluster.refuses(&["up"]).assert_prints("does not accept peer-cert-allowed-hostname");
    cluster.settings = METRICS;
    cluster.run(&["up"]).assert_exit(0);
    assert!(get(&lab.address(N1), "/metrics").contains("etcd_server_has_leader 1"));
}
