//! The exam, on the screen: with its solution, with a cluster that is built another way, and with
//! the mistakes that it has to name.

use quorate::logic::training::course::Course;

use super::{
    by_hand::STEP_TIMEOUT_FACTOR,
    exercises::{cluster_in, leave_shell, open_cluster, open_known, open_page, shell_node},
    guided::open,
};
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, wait_until},
        screen::{DOWN, ESC},
    },
};

/// Handing in restarts three members, and then installs the lab's packages.
const HAND_IN_FACTOR: u32 = 3 * STEP_TIMEOUT_FACTOR;
const NODES: [&str; 3] = ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3"];

/// Runs a script that must not read the rest of itself from standard input.
fn run(lab: &Lab, node: &str, script: &str) -> String {
    lab.run_on(node, &format!("{{\nset -e\n{script}\n}} </dev/null\n"))
}

fn start(lab: &Lab) -> Session {
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    run(lab, NODES[0], "etcdctl put /mine/kept yes");
    let mut session = open_cluster(lab.state());
    open_page(&mut session);
    session.choose(DOWN, "▸ · Build a cluster unaided");
    answer(&mut session, "Start the exam");
    session.wait_longer("root@icc-etcd-1", HAND_IN_FACTOR);
    leave_shell(&mut session);
    session
}

fn answer(session: &mut Session, choice: &str) {
    session.press("\r");
    session.wait_for("Esc close");
    session.choose(DOWN, &format!("▸ {choice}"));
    session.press("\r");
    session.wait_until_gone("Esc close");
}

/// Hands the exam in, and returns the words on the screen once it has a result.
fn hand_in(session: &mut Session) -> String {
    answer(session, "Hand it in");
    session.wait_until("a result", HAND_IN_FACTOR, |screen| {
        ["Not passed.", "· passed", "Not checked", "is not back"]
            .iter()
            .any(|end| screen.contains(end))
    });
    session.text().replace('│', " ").split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_result(session: &mut Session, expected: &str) {
    let result = hand_in(session);
    assert!(result.contains(expected), "{expected}\n{}", session.text());
}

fn assert_lab_is_back(lab: &Lab, session: &mut Session) {
    session.wait_longer("Your lab's cluster is back.", HAND_IN_FACTOR);
    session.press(ESC);
    session.wait_longer(" HEALTHY ", STEP_TIMEOUT_FACTOR);
    assert_eq!(run(lab, NODES[1], "etcdctl get /mine/kept --print-value-only"), "yes");
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
    run(
        lab,
        NODES[0],
        "[ -s /root/kubernetes.pem ]; [ \"$(grep -c exam /root/.ssh/authorized_keys)\" = 0 ]",
    );
}

pub(crate) fn the_exam_is_passed_with_its_solution_and_the_lab_comes_back(lab: &Lab) {
    let mut session = start(lab);
    let left = "command -v etcd etcdctl || :; ls -d /etc/etcd /etc/default/etcd /etc/profile.d/etcd* \
                /root/*.pem /var/lib/etcd/* 2>/dev/null || :";
    assert_eq!(run(lab, NODES[2], left), "");
    session.press("q");
    session.wait_for_exit();

    let file = lab.file();
    for command in
        [&["status", &file][..], &["check", &file, "--plain"], &["up", &file, "--plain", "--yes"]]
    {
        let output = lab.quorate(command).output();
        assert!(output.contains("set aside for an exam"), "{command:?}: {output}");
    }
    let reset = lab.quorate(&["reset", &file, "--plain", "--confirm", "practice"]).output();
    assert!(reset.contains("set aside for an exam"), "{reset}");
    assert_eq!(run(lab, NODES[2], left), "");

    let mut session = open(lab, &[]);
    session.wait_longer("exam in progress", STEP_TIMEOUT_FACTOR);
    let mut session = open_known(session);
    session.wait_longer("▸ … Build a cluster unaided", STEP_TIMEOUT_FACTOR);
    answer(&mut session, "Open a shell on icc-etcd-2");
    assert_eq!(shell_node(&mut session), "icc-etcd-2");
    session.press("ssh icc-etcd-3\r");
    session.wait_longer("root@icc-etcd-3:~#", STEP_TIMEOUT_FACTOR);
    leave_shell(&mut session);
    assert_result(&mut session, "On icc-etcd-1: etcd is not running.");

    let exam = Course::built_in().exercise("exam").and_then(|exercise| exercise.exam.as_ref());
    let cluster = cluster_in(lab.dir());
    run(lab, NODES[0], &exam.expect("an exam").solution_script(&cluster, &cluster.members[0]).text);
    assert_result(&mut session, "· passed");
    assert_lab_is_back(lab, &mut session);
    run(lab, NODES[1], "ls /root/exam.*/etc/default/etcd /root/exam.*/var/lib/etcd/exam/member");

    // The second attempt is given up, with the lab's packages still missing.
    open_page(&mut session);
    session.choose(DOWN, "▸ ✓ Build a cluster unaided");
    answer(&mut session, "Start the exam");
    session.wait_longer("root@icc-etcd-1", HAND_IN_FACTOR);
    leave_shell(&mut session);
    answer(&mut session, "Give it up");
    assert_lab_is_back(lab, &mut session);

    // The third attempt is ended without the screen, as `check` advises.
    open_page(&mut session);
    session.choose(DOWN, "▸ ✓ Build a cluster unaided");
    answer(&mut session, "Start the exam");
    session.wait_longer("root@icc-etcd-1", HAND_IN_FACTOR);
    leave_shell(&mut session);
    session.press("q");
    session.wait_for_exit();
    let check = || lab.quorate(&["check", &file, "--plain"]);
    let output = check().output();
    let advice = output.lines().find_map(|line| line.split_once("on every node: "));
    lab.run_on_all(&format!("{} </dev/null\n", advice.expect("a command").1));
    wait_until("the lab is back", || check().code == 0);
    assert_eq!(run(lab, NODES[1], "etcdctl get /mine/kept --print-value-only"), "yes");
}

/// Elliptic keys in /srv. The members share a certificate, and only the last node has a client's.
const CERTIFICATES: &str = r#"
mkdir /srv/tls; cd /srv/tls
new='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
for ca in peers clients; do openssl req -x509 $new -subj /CN=$ca -keyout $ca-secret -out $ca.crt; done
issue() {
  openssl req $new -subj /CN=$1 -keyout $1-secret -out request
  echo "$3" >extensions
  openssl x509 -req -in request -CA $2.crt -CAkey $2-secret -CAcreateserial -extfile extensions -out $1.crt
}
issue member peers "subjectAltName=DNS:icc-etcd-1,DNS:icc-etcd-2,DNS:icc-etcd-3,$addresses"
issue user clients extendedKeyUsage=clientAuth
scp user.crt 'icc-etcd-3:/home/my user.txt'; scp user-secret icc-etcd-3:/home/
rm user* peers-secret clients-secret
for node in icc-etcd-2 icc-etcd-3; do scp -r /srv/tls $node:/srv/; done
"#;

/// Starts a new cluster from flags, in a unit with another name. Nodes beyond `members` run alone.
fn build(lab: &Lab, scheme: &str, members: usize, tls: &str) {
    for node in NODES {
        run(
            lab,
            node,
            "systemctl kill -s KILL store || :; systemctl stop store || :; rm -rf /srv/data",
        );
    }
    for (index, node) in NODES.into_iter().enumerate() {
        let peer = |node: &str| format!("{scheme}://{}:2380", lab.address(node));
        let peers = if index < members { &NODES[..members] } else { &NODES[index..=index] };
        let peers: Vec<_> = peers.iter().map(|node| format!("{node}={}", peer(node))).collect();
        let command = format!(
            "/usr/bin/etcd --name {node} --data-dir /srv/data --initial-cluster {} \
             --initial-advertise-peer-urls {} --listen-peer-urls {scheme}://0.0.0.0:2380 \
             --advertise-client-urls {scheme}://{node}:2379 --listen-client-urls {scheme}://0.0.0.0:2379 {tls}",
            peers.join(","),
            peer(node),
        );
        let unit = format!(
            "[Service]\nType=notify\nExecStart={command}\n[Install]\nWantedBy=multi-user.target"
        );
        let start = "systemctl daemon-reload; systemctl start --no-block store";
        run(lab, node, &format!("echo '{unit}' >/etc/systemd/system/store.service; {start}"));
    }
    for node in NODES {
        run(lab, node, "systemctl start store");
    }
}

fn tls_flags(certificate: &str, key: &str, peer_ca: &str, client_ca: Option<&str>) -> String {
    let clients = client_ca.map(|ca| format!("--client-cert-auth --trusted-ca-file {ca}"));
    format!(
        "--cert-file {certificate} --key-file {key} --peer-cert-file {certificate} --peer-key-file {key} \
         --peer-client-cert-auth --peer-trusted-ca-file {peer_ca} {}",
        clients.unwrap_or_default()
    )
}

pub(crate) fn the_exam_names_what_is_wrong_and_accepts_another_way(lab: &Lab) {
    // Debian keeps notes on the unit only where the package was installed without a mask.
    run(lab, NODES[0], "apt-get update; apt-get install -y --reinstall etcd-server");
    let mut session = start(lab);
    for node in NODES {
        run(lab, node, "apt-get update; apt-get install -y etcd-server etcd-client");
        assert_eq!(run(lab, node, "systemctl is-enabled etcd"), "enabled");
        run(lab, node, "systemctl mask --now etcd");
    }
    let addresses = NODES.map(|node| format!("IP:{}", lab.address(node))).join(",");
    run(lab, NODES[0], &format!("addresses={addresses}{CERTIFICATES}"));

    build(lab, "http", 3, "");
    assert_result(&mut session, "answers plain HTTP, without TLS.");

    let [certificate, key, ca] = ["kubernetes.pem", "kubernetes-key.pem", "ca.pem"]
        .map(|file| format!("/var/lib/quorate-exam/lab/etc/etcd/{file}"));
    build(lab, "https", 3, &tls_flags(&certificate, &key, &ca, Some(&ca)));
    assert_result(&mut session, "The certificate on port 2379 is from quorate's CA.");

    let custom_tls = |clients| {
        tls_flags("/srv/tls/member.crt", "/srv/tls/member-secret", "/srv/tls/peers.crt", clients)
    };
    build(lab, "https", 3, &custom_tls(None));
    assert_result(&mut session, ":2379 admits a client that has no certificate.");

    run(
        lab,
        NODES[0],
        "systemctl kill -s KILL store; systemctl stop store; rm -r /srv/data\n\
         sed -i 's/ --name/ --initial-cluster-token other&/' /etc/systemd/system/store.service\n\
         systemctl daemon-reload; systemctl start --no-block store",
    );
    wait_until("etcd notices", || {
        run(lab, NODES[0], "journalctl -u store -n 50").contains("cluster ID mismatch")
    });
    assert_result(&mut session, "On icc-etcd-1: etcd logs a cluster ID mismatch.");
    session.wait_for("✗  Each member finds a quorum");

    build(lab, "https", 2, &custom_tls(Some("/srv/tls/clients.crt")));
    // Only the third node has a client, and its member is alone.
    assert_result(&mut session, "On icc-etcd-3: The member list has 1, not 3.");
    run(lab, NODES[2], "scp /home/*user* icc-etcd-1:/home/");
    assert_result(&mut session, "On icc-etcd-1: The member list has 2, not 3.");
    run(lab, NODES[0], "rm /home/*user*");

    build(lab, "https", 3, &custom_tls(Some("/srv/tls/clients.crt")));
    assert_result(&mut session, "store.service is not enabled");
    for node in NODES {
        run(lab, node, "systemctl enable store");
    }
    run(lab, NODES[1], "chmod 0755 /srv/tls; chmod 0644 /srv/tls/member-secret");
    assert_result(&mut session, "Every user can read the private key");
    run(lab, NODES[1], "chmod 0600 /srv/tls/member-secret");
    assert_result(&mut session, "· passed, attempt 9");
    assert_lab_is_back(lab, &mut session);
    let report = lab.quorate(&["report"]).assert_exit(0).stdout.clone();
    assert!(report.contains("passed, attempt 9") && !report.contains("peer port"), "{report}");
    run(
        lab,
        NODES[0],
        "[ ! -e /etc/systemd/system/store.service ]; ls /root/exam.*/etc/systemd/system/store.service",
    );
}
