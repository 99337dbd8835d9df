//! The cluster handed over to Kubernetes, which then uses it with the files that were written.

use std::{
    fs,
    net::TcpStream,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use quorate::{
    cluster::Secret,
    runtime::ssh::https::{HttpsError, Request, Response, TlsClient},
};
use tempfile::TempDir;

use crate::support::lab::Lab;

/// What kubeadm's preflight asks: `/version` at each endpoint of its configuration, with the client
/// certificate (`ExternalEtcdVersionCheck` in its `checks.go`).
fn asked(folder: &Path, endpoint: &str) -> Result<Response, HttpsError> {
    let files = ["ca.crt", "apiserver-etcd-client.crt", "apiserver-etcd-client.key"];
    asked_with(files.map(|name| folder.join(name)), endpoint)
}

fn asked_with(files: [PathBuf; 3], endpoint: &str) -> Result<Response, HttpsError> {
    let [ca, cert, key] = files.map(|file| fs::read(file).expect("a CA, certificate and key"));
    let tls = TlsClient::new(&ca, &cert, &Secret::new(key));
    let address = endpoint.strip_prefix("https://").expect("HTTPS");
    let wire = TcpStream::connect(address).expect("a connection");
    let ip = wire.peer_addr().expect("its address").ip();
    let request = Request { method: "GET", path: "/version".to_owned(), body: None };
    tls.expect("good files").send(wire, ip, &request)
}

fn endpoints(folder: &Path) -> Vec<String> {
    let text = fs::read_to_string(folder.join("kubeadm-config.yaml")).expect("a configuration");
    let urls = text.lines().filter_map(|line| line.trim().strip_prefix("- "));
    urls.map(str::to_owned).collect()
}

pub(crate) fn kubeadms_preflight_gets_its_answers_with_the_files_written(lab: &Lab) {
    let dir = TempDir::new().expect("a directory");
    let folder = dir.path().join("kubernetes");
    let into = folder.display().to_string();
    let hand_over = ["kubernetes", &lab.file(), "--into", &into];
    // No Debian release has an etcd that kubeadm accepts. The version comes from the last run's log.
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_healthy();
    let version = lab.release().etcd();
    lab.quorate(&hand_over).assert_exit(4).assert_prints(&format!(
        "this version of kubeadm only supports external etcd version >= 3.5.24-0. Current version: \
         {version}"
    ));
    let key = folder.join("apiserver-etcd-client.key");
    let mode = fs::metadata(&key).expect("a key").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    let endpoints = endpoints(&folder);
    assert_eq!(endpoints.len(), 3);
    for endpoint in &endpoints {
        let answer = asked(&folder, endpoint).expect("an answer");
        let said = String::from_utf8_lossy(&answer.body);
        assert_eq!(answer.status, 200, "{said}");
        assert!(said.contains(&format!("\"etcdserver\":\"{version}\"")), "{said}");
    }

    // The API server's own flags, for a client that writes.
    let flags = fs::read_to_string(folder.join("kube-apiserver.flags")).expect("flags");
    let flag = |name: &str| {
        let value = flags.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('='));
        value.expect("that flag").to_owned()
    };
    let install = [
        ("ca.crt", flag("--etcd-cafile")),
        ("apiserver-etcd-client.crt", flag("--etcd-certfile")),
        ("apiserver-etcd-client.key", flag("--etcd-keyfile")),
    ]
    .map(|(name, at)| {
        let text = fs::read_to_string(folder.join(name)).expect("a file");
        format!("mkdir -p $(dirname {at}); cat >{at} <<'EOF'\n{text}EOF\n")
    });
    let script = format!(
        "set -e; umask 077\n{}\
         export ETCDCTL_API=3; ctl() {{ /usr/bin/etcdctl --endpoints {} --cacert {} --cert {} \
         --key {} \"$@\"; }}\n\
         ctl put /registry/test kept >&2; ctl get /registry/test --print-value-only\n\
         ctl del /registry/test >&2; rm -r /etc/kubernetes\n",
        install.concat(),
        flag("--etcd-servers"),
        flag("--etcd-cafile"),
        flag("--etcd-certfile"),
        flag("--etcd-keyfile"),
    );
    assert_eq!(lab.run_on("icc-etcd-1", &script), "kept");

    // A second run changes nothing, and never gives the API server another certificate.
    let before = fs::read(&key).expect("a key");
    lab.quorate(&hand_over).assert_exit(4);
    assert_eq!(fs::read(&key).expect("a key"), before);
}

/// The members have certificates of a company's CA, whose key is elsewhere.
pub(crate) fn etcd_refuses_clients_with_a_certificate_of_the_companys_ca(lab: &Lab) {
    let dir = TempDir::new().expect("a directory");
    let (path, into) = (|name: &str| dir.path().join(name), dir.path().display().to_string());
    lab.quorate(&["certs", "issue", &lab.file(), "--new-ca", "--into", &into]).assert_exit(0);
    fs::remove_file(path("ca-key.pem")).expect("the CA's key");
    let text = fs::read_to_string(lab.file()).expect("the cluster file");
    let text: String = text
        .lines()
        .map(|line| match line.split_once(" = ") {
            Some(("ca", _)) => "ca = \"ca.pem\"\nclient_ca = \"client-ca.pem\"\n".to_owned(),
            Some(("cert", _)) => "cert = \"kubernetes.pem\"\n".to_owned(),
            Some(("key", _)) => "key = \"kubernetes-key.pem\"\n".to_owned(),
            _ => format!("{line}\n"),
        })
        .collect();
    fs::write(path("cluster.toml"), text).expect("a file");
    let file = path("cluster.toml").display().to_string();
    lab.quorate(&["certs", "issue", &file, "--into", &into])
        .assert_exit(0)
        .assert_prints("client-ca-key.pem");

    let up = ["up", &file, "--plain", "--yes"];
    lab.quorate(&up).assert_exit(0).assert_prints("practice is healthy");
    let pids = lab.run_on_all("systemctl show etcd -p MainPID\n");
    lab.quorate(&up).assert_exit(0);
    assert_eq!(lab.run_on_all("systemctl show etcd -p MainPID\n"), pids, "nothing was restarted");
    lab.quorate(&["check", &file, "--plain"]).assert_exit(0);
    lab.run_on("icc-etcd-2", "bash -lc 'etcdctl member list'\n");

    let folder = path("kubernetes");
    lab.quorate(&["kubernetes", &file, "--into", &folder.display().to_string()]);
    // The JSON gateway connects to etcd with a certificate of its own, which the client CA must cover.
    lab.quorate(&["connect", "patroni", &file, "--into", &into]).assert_exit(0);
    let members = ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"];
    for endpoint in endpoints(&folder) {
        assert_eq!(asked(&folder, &endpoint).expect("an answer").status, 200);
        // It works between members, and opens nothing else.
        let refused = asked_with(members.map(path), &endpoint);
        assert!(matches!(refused, Err(HttpsError::Tls { from_peer: true, .. })), "{refused:?}");
    }
    lab.quorate(&["reset", &file, "--plain", "--confirm", "practice"]).assert_exit(0);
    assert_eq!(lab.run_on("icc-etcd-2", "ls /etc/etcd | grep -c '^[a-z-]*.pem$' || true\n"), "0");
}
