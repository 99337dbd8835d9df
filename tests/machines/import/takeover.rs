//! A cluster that someone else built keeps its version, settings, names and data.

use std::{fs, net::TcpStream, thread, time::Duration};

use quorate::{
    cluster::PEER_PORT,
    pki::{Authority, Subject},
    runtime::history::cluster_lock,
};

use crate::support::{
    foreign::unpack_release,
    import::{assert_imports, import},
    lab::Lab,
    releases::PREVIOUS,
    run::RunOutput,
    scenario::{N1, N3, Scenario, VARIABLE},
};

const CERTIFICATES: [&str; 3] = ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"];

pub(crate) fn a_cluster_with_flags_in_its_unit_is_taken_over(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    start_with_flags(lab, &cluster, |node| lab.address(node));
    let client = cluster.client();
    assert_imports(&cluster, &["kubernetes-key.pem"]);
    client.await_writes();
    let before = cluster.fingerprints(&cluster.nodes);
    let refusal = up_as_advised(&cluster);
    assert_eq!(cluster.fingerprints(&cluster.nodes), before, "{}", refusal.output());
    refusal.assert_exit(3).assert_prints(&format!("version = \"{PREVIOUS}\""));
    take_over(lab, &mut cluster);
    cluster.assert_healthy(client);
}

pub(crate) fn a_cluster_with_its_own_unit_user_paths_and_yaml_is_taken_over(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    let peers = initial_cluster(&cluster, |node| lab.address(node));
    let tls = "\n  client-cert-auth: true\n  trusted-ca-file: /srv/kv/root.crt\n  \
               cert-file: /srv/kv/node.crt\n  key-file: /srv/kv/node.key";
    let now = jiff::Timestamp::now().as_second();
    let ca = Authority::read(&lab.dir().join("ca.pem"), now).expect("the CA");
    for node in &cluster.nodes {
        install(lab, node, "/srv/kv", ["root.crt", "node.crt", "node.key"]);
        let ip = lab.address(node);
        let ips = vec![ip.parse().expect("an address")];
        let subject = Subject { common_name: (*node).to_owned(), dns: Vec::new(), ips };
        let pair = ca.issue(&subject, now, 365).expect("a certificate");
        let [cert, key] = [&pair.cert_pem, pair.key_pem.reveal()].map(String::from_utf8_lossy);
        // With a configuration file, this version's JSON gateway is off by default.
        let gateway = if *node == N3 { "" } else { "enable-grpc-gateway: true" };
        let script = format!(
            "set -e
printf %s '{cert}' >/srv/kv/node.crt; printf %s '{key}' >/srv/kv/node.key
cat >/srv/kv/config.yml <<'END'
name: {node}
data-dir: /var/lib/etcd
snapshot-count: 5000
initial-cluster: {peers}
listen-peer-urls: https://{ip}:2380
initial-advertise-peer-urls: https://{ip}:2380
listen-client-urls: https://{ip}:2379
advertise-client-urls: https://{ip}:2379
{gateway}
client-transport-security:{tls}
peer-transport-security:{tls}
END
cat >/etc/systemd/system/kv.service <<'END'
[Service]
User=kv
ExecStart=/usr/local/bin/etcd --config-file /srv/kv/config.yml
Restart=always
[Install]
WantedBy=multi-user.target
END
useradd --system kv; chown -R kv: /srv/kv; install -d -m 700 -o kv -g kv /var/lib/etcd
systemctl enable --now kv
"
        );
        lab.run_on(node, &script);
    }
    cluster.await_serving(&cluster.others(N3));
    let client = cluster.client();
    assert_imports(&cluster, &["icc-etcd-1.key", "icc-etcd-2.key", "icc-etcd-3.key"]);
    client.await_writes();
    take_over(lab, &mut cluster);
    cluster.on(&cluster.nodes, "! systemctl is-active kv && ! systemctl is-enabled kv\n");
    cluster.assert_healthy(client);
}

pub(crate) fn dns_names_in_urls_and_certificates_keep_working(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    let host = |node: &str| format!("{node}.lab.test");
    let hosts: String = cluster
        .nodes
        .iter()
        .map(|node| format!("{} {}\n", lab.address(node), host(node)))
        .collect();
    cluster.on(&cluster.nodes, &format!("echo '{hosts}' >>/etc/hosts\n"));
    let without_names = tempfile::tempdir().expect("a directory");
    cluster
        .run(&["certs", "issue", "--into", &without_names.path().to_string_lossy()])
        .assert_exit(0);
    let now = jiff::Timestamp::now().as_second();
    let dns = cluster.nodes.iter().map(|node| host(node)).collect();
    let subject = Subject { common_name: "kubernetes".to_owned(), dns, ips: Vec::new() };
    let ca = Authority::read(&lab.dir().join("ca.pem"), now).expect("the CA");
    let pair = ca.issue(&subject, now, 365).expect("a certificate");
    fs::write(lab.dir().join("kubernetes.pem"), pair.cert_pem).expect("a file");
    fs::write(lab.dir().join("kubernetes-key.pem"), pair.key_pem.reveal()).expect("a file");
    start_with_flags(lab, &cluster, host);
    // The usual client connects by address, so etcdctl writes instead, until the lab is deleted.
    let etcdctl = format!(
        "/srv/client/etcdctl --cacert /srv/client/ca.pem --cert /srv/client/kubernetes.pem \
         --key /srv/client/kubernetes-key.pem --endpoints https://{}:2379",
        host(N1)
    );
    lab.run_on(
        N1,
        &format!(
            "set -e; cp -r /etc/etcd /srv/client; cp /usr/local/bin/etcdctl /srv/client\n\
             for n in $(seq 9999); do {etcdctl} put k$n v && echo k$n >>/srv/acknowledged; sleep 1; \
             done </dev/null >/dev/null 2>&1 &\n"
        ),
    );

    let dir = tempfile::tempdir().expect("a directory");
    let imported = import(lab, dir.path(), &["--copy-keys"]);
    imported.assert_prints(&format!("{N3} ({})", lab.address(N3)));
    let status = lab.quorate(&["status", &dir.path().to_string_lossy()]);
    assert_eq!(imported.code == 0, status.code == 0, "{}{}", imported.output(), status.output());
    fs::copy(lab.dir().join("ca-key.pem"), dir.path().join("ca-key.pem")).expect("the CA's key");
    let folder = dir.path().to_string_lossy();
    lab.quorate(&["connect", "etcdctl", &folder, "--into", &folder]).assert_exit(0);
    let settings = fs::read_to_string(dir.path().join("etcdctl.env")).expect("the settings");
    assert!(settings.contains(&format!("https://{}:2379", host(N3))), "{settings}");

    cluster.version = Some(PREVIOUS);
    let check = cluster.run(&["check"]).output();
    without_names.path().clone_into(&mut cluster.certificates);
    let before = cluster.fingerprints(&cluster.nodes);
    cluster.run(&["up"]).assert_exit(3).assert_prints("To keep the cluster, run `quorate import");
    let lock = cluster_lock::read(&dir.path().join("cluster.toml")).expect("a readable lock");
    let id = lock.expect("the import's lock").cluster.to_string();
    let refusal = cluster.run(&["up", "--adopt", &id]);
    assert_eq!(cluster.fingerprints(&cluster.nodes), before, "{}", refusal.output());
    refusal.assert_exit(3).assert_prints(&host(N1));

    lab.dir().clone_into(&mut cluster.certificates);
    cluster.run(&["certs", "renew"]).assert_exit(0);
    take_over(lab, &mut cluster);
    let acknowledged = lab.run_on(N1, "cat /srv/acknowledged\n");
    let keys = lab.run_on(N1, &format!("{etcdctl} get k --prefix --keys-only\n"));
    assert!(
        acknowledged.lines().all(|key| keys.lines().any(|kept| kept == key)),
        "a write is lost"
    );
    assert!(!check.contains("is down"), "{check}");
}

pub(crate) fn the_data_of_a_single_etcd_is_never_left_behind_silently(lab: &Lab) {
    let cluster = Scenario::file_only(lab, 3);
    lab.run_on(
        N1,
        "set -e; apt-get update -q\n\
         DEBIAN_FRONTEND=noninteractive apt-get install -y -q etcd-server etcd-client </dev/null\n\
         systemctl start etcd; etcdctl put key precious\n",
    );
    cluster.refuses(&["up"]).assert_prints("/var/lib/etcd/default");
    let dir = tempfile::tempdir().expect("a directory");
    import(lab, dir.path(), &[]).assert_exit(0).assert_prints("Changes need the move to TLS");
    lab.quorate(&["backup", &dir.path().to_string_lossy()]).assert_prints("SHA-256 verified");
    lab.run_on(N1, "systemctl stop etcd\n");
    let runs = cluster.run_as_advised(&["up"]);
    runs[0].assert_prints("/var/lib/etcd/default").assert_prints("To keep the cluster");
    runs.last().expect("a run").assert_exit(0);
    lab.run_on(N1, "grep -rq --include=db precious /var/lib/etcd*\n");
}

fn up_as_advised(cluster: &Scenario<'_>) -> RunOutput {
    cluster.run_as_advised(&["up"]).pop().expect("a run")
}

fn take_over(lab: &Lab, cluster: &mut Scenario<'_>) {
    cluster.version = Some(PREVIOUS);
    let (up, kept_quorum) = thread::scope(|scope| {
        let up = scope.spawn(|| up_as_advised(cluster));
        let is_down = |node: &&&str| TcpStream::connect((lab.address(node), PEER_PORT)).is_err();
        let mut kept_quorum = true;
        while !up.is_finished() {
            kept_quorum &= cluster.nodes.iter().filter(is_down).count() <= 1;
            thread::sleep(Duration::from_millis(50));
        }
        (up.join().expect("a run"), kept_quorum)
    });
    up.assert_exit(0);
    assert!(kept_quorum, "two members were down at once:\n{}", up.output());
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0);
    cluster.restart_all();
    cluster.assert_version(PREVIOUS);
    assert_eq!(cluster.running_with(VARIABLE), 3, "{}", up.output());
}

/// Puts etcd into /usr/local/bin, and the lab's CA, certificate and key into `dir`.
fn install(lab: &Lab, node: &str, dir: &str, names: [&str; 3]) {
    unpack_release(lab, node, PREVIOUS, "/usr/local/bin");
    let write = |(from, to)| {
        let pem = fs::read_to_string(lab.dir().join(from)).expect("a certificate");
        format!("printf %s '{pem}' >{dir}/{to}\n")
    };
    let writes: String = CERTIFICATES.into_iter().zip(names).map(write).collect();
    lab.run_on(node, &format!("set -e; mkdir -p {dir}\n{writes}"));
}

fn initial_cluster(cluster: &Scenario<'_>, host: impl Fn(&str) -> String) -> String {
    let peers = cluster.nodes.iter().map(|node| format!("{node}=https://{}:2380", host(node)));
    peers.collect::<Vec<_>>().join(",")
}

/// As in Kubernetes the Hard Way: etcd runs as root, with all settings on its command line.
fn start_with_flags(lab: &Lab, cluster: &Scenario<'_>, host: impl Fn(&str) -> String) {
    let peers = initial_cluster(cluster, &host);
    let tls = ["--", "--peer-"].map(|prefix| {
        format!(
            "{prefix}client-cert-auth {prefix}trusted-ca-file /etc/etcd/ca.pem \
             {prefix}cert-file /etc/etcd/kubernetes.pem {prefix}key-file /etc/etcd/kubernetes-key.pem"
        )
    });
    for node in &cluster.nodes {
        install(lab, node, "/etc/etcd", CERTIFICATES);
        let (ip, host, tls) = (lab.address(node), host(node), tls.join(" "));
        let unit = format!(
            "[Service]\nType=notify\nExecStart=/usr/local/bin/etcd --name {node} \
             --data-dir /var/lib/etcd --initial-cluster {peers} --snapshot-count 5000 {tls} \
             --listen-peer-urls https://{ip}:2380 --initial-advertise-peer-urls https://{host}:2380 \
             --listen-client-urls https://{ip}:2379 --advertise-client-urls https://{host}:2379"
        );
        lab.run_on(node, &format!("echo '{unit}' >/etc/systemd/system/etcd.service\n"));
    }
    cluster.on(&cluster.nodes, "systemctl start etcd\n");
}
