//! `check` and `members`: looking changes nothing, and green means proved.

use std::{fs, net::TcpStream};

use quorate::{
    cluster::{CLIENT_PORT, Release, Secret},
    logic::record::{Event, TaskOutcome},
    runtime::ssh::https::{Request, TlsClient},
};

use crate::support::{
    firewall::Firewall,
    lab::{Lab, wait_until},
    run::task_outcomes,
    verdict::assert_agreement,
};

pub(crate) fn promise_9_green_means_proved_a_dead_member_is_seen(lab: &Lab) {
    lab.quorate(&["check", &lab.file(), "--plain"])
        .assert_prints("practice is up: all three members");
    lab.run_on("icc-etcd-3", "systemctl stop etcd\n");
    // What the others list, and call healthy, still has three that are "started".
    let list = "bash -lc 'ETCDCTL_ENDPOINTS=https://localhost:2379 etcdctl member list'";
    let list = lab.ssh("icc-etcd-1").arg(list).output();
    let list = String::from_utf8_lossy(&list.expect("ssh").stdout).into_owned();
    assert_eq!(list.matches(", started, ").count(), 3, "{list}");

    let check = lab.quorate(&["check", &lab.file(), "--plain"]);
    check
        .assert_exit(1)
        .assert_prints("icc-etcd-3 does not answer")
        .assert_prints("practice is degraded: 2 of 3 members answered. Writes still work.");
    check.assert_prints("etcd is inactive");
    lab.quorate(&["members", &lab.file()])
        .assert_exit(1)
        .assert_prints("icc-etcd-3 does not answer");
    // Running again goes on.
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"])
        .assert_exit(0)
        .assert_prints("practice is healthy");
}

pub(crate) fn check_reports_what_matches_and_what_differs_and_changes_nothing(lab: &Lab) {
    // Half finished: one has a wrong settings file, one its certificates, one nothing but packages.
    lab.run_on("icc-etcd-1", "echo 'ETCD_NAME=\"icc-etcd-9\"' >>/etc/default/etcd\n");
    lab.run_on("icc-etcd-2", "cp -p $(ls -d /etc/etcd/ca.pem.2* | tail -1) /etc/etcd/ca.pem\n");
    let before = lab.fingerprints();
    let check = lab.quorate(&["check", &lab.file(), "--json"]);
    let after = lab.fingerprints();
    lab.run_on("icc-etcd-1", "sed -i '/^ETCD_NAME/d' /etc/default/etcd\n");
    assert_eq!(after, before);

    let events = check.assert_exit(1).events();
    let tasks = task_outcomes(&events);
    let of = |name: &str| {
        let found = tasks.iter().find(|(task, _)| task == name);
        found.unwrap_or_else(|| panic!("{name}: {tasks:?}")).1.clone()
    };
    assert_eq!(of("icc-etcd-2 certificates.ca"), TaskOutcome::Unchanged);
    assert_eq!(of("icc-etcd-3 install.packages"), TaskOutcome::Unchanged);
    let differs =
        |differences: &str| TaskOutcome::Differs { differences: vec![differences.to_owned()] };
    assert_eq!(of("icc-etcd-3 certificates.ca"), differs("/etc/etcd/ca.pem does not exist"));
    let TaskOutcome::Differs { differences } = of("icc-etcd-1 configure.settings") else {
        panic!("{tasks:?}");
    };
    assert!(differences.contains(&"is:        ETCD_NAME=icc-etcd-9".to_owned()), "{differences:?}");
    assert!(differences.contains(&"should be: ETCD_NAME=icc-etcd-1".to_owned()), "{differences:?}");
    assert!(!events.iter().any(|e| matches!(e, Event::TaskStarted { .. })));
}

pub(crate) fn a_members_name_cannot_reach_the_terminal(lab: &Lab) {
    let odd = "/usr/local/bin/odd-etcd";
    let drop_in = "/etc/systemd/system/etcd.service.d/odd.conf";
    lab.run_on(
        "icc-etcd-3",
        &format!(
            "cat >{odd} <<'EOF'\n\
             #!/bin/sh\n\
             unset ETCD_NAME\n\
             exec /usr/bin/etcd --name \"$(printf 'odd\\033]52;c;aGk=\\007name')\"\n\
             EOF\n\
             chmod 755 {odd}; mkdir -p \"$(dirname {drop_in})\"\n\
             printf '[Service]\\nExecStart=\\nExecStart={odd}\\n' >{drop_in}\n\
             systemctl daemon-reload; systemctl restart etcd\n"
        ),
    );
    wait_until("its new name", || lab.quorate(&["members", &lab.file()]).output().contains("odd"));
    for arguments in [&["members", &lab.file()][..], &["check", &lab.file(), "--plain", "-v"]] {
        let said = lab.quorate(arguments).output();
        assert!(!said.contains(['\u{1b}', '\u{7}']) && !said.contains("aGk="), "{said:?}");
    }
    lab.run_on(
        "icc-etcd-3",
        &format!("rm {odd} {drop_in}; systemctl daemon-reload; systemctl restart etcd\n"),
    );
    wait_until("its own name", || !lab.quorate(&["members", &lab.file()]).output().contains("odd"));
}

pub(crate) fn status_tells_degraded_from_no_quorum(lab: &Lab) {
    let status = || lab.quorate(&["status", &lab.file()]);
    status()
        .assert_exit(0)
        .assert_prints("All five members are up. You can lose two.")
        .assert_prints("leader");
    lab.run_on("icc-etcd-3", "systemctl stop etcd\n");
    status()
        .assert_exit(4)
        .assert_prints("icc-etcd-3 is down. Writes still work; you can lose one more");
    // The cause is left out if the login takes long.
    wait_until("status names the cause", || status().stdout.contains("etcd is stopped; the data"));
    for node in ["icc-etcd-4", "icc-etcd-5"] {
        lab.run_on(node, "systemctl stop etcd\n");
    }
    let quiet = lab.quorate(&["status", &lab.file(), "--quiet"]);
    quiet.assert_exit(1);
    assert_eq!(
        quiet.stdout,
        "✗ practice: No writes: only two of five members are up, and three are needed.\n"
    );
    for node in ["icc-etcd-3", "icc-etcd-4", "icc-etcd-5"] {
        lab.run_on(node, "systemctl start --no-block etcd\n");
    }
    wait_until("all are up again", || status().code == 0);
    let told: serde_json::Value =
        serde_json::from_str(&lab.quorate(&["status", &lab.file(), "--json"]).stdout)
            .expect("JSON");
    assert_eq!((&told["health"], &told["can_lose"]), (&"healthy".into(), &2.into()));
}

/// Each of these once made quorate say that a healthy cluster does not answer.
pub(crate) fn a_healthy_cluster_is_up_whatever_its_settings(lab: &Lab) {
    let members = || lab.quorate(&["members", &lab.file(), "--plain"]);
    lab.run_on(
        "icc-etcd-3",
        "mkdir -p /etc/systemd/system/etcd.service.d\n\
         printf '[Service]\\nEnvironment=ETCD_ENABLE_GRPC_GATEWAY=false\\n' \
         >/etc/systemd/system/etcd.service.d/gateway.conf\n\
         systemctl daemon-reload; systemctl restart etcd\n",
    );
    let sshd = |setting: &str| {
        lab.run_on(
            "icc-etcd-2",
            &format!("echo '{setting}' >/etc/ssh/sshd_config.d/hard.conf; systemctl reload ssh\n"),
        )
    };
    sshd("AllowTcpForwarding no");
    members().assert_exit(0);
    sshd("DisableForwarding yes");
    members().assert_exit(0);
    let left = "rm /etc/ssh/sshd_config.d/hard.conf; systemctl reload ssh; pgrep -x dd || :\n";
    assert_eq!(lab.run_on("icc-etcd-2", left), "", "nothing that carried a connection is left");
    lab.run_on(
        "icc-etcd-3",
        "rm -r /etc/systemd/system/etcd.service.d/gateway.conf\n\
         systemctl daemon-reload; systemctl restart etcd\n",
    );

    let etcdctl = |words: &str| {
        let address = lab.address("icc-etcd-1");
        lab.run_on(
            "icc-etcd-1",
            &format!(
                "ask() {{ env -i PATH=\"$PATH\" ETCDCTL_API=3 etcdctl --endpoints=https://{address}:2379 \
                 --cacert=/etc/etcd/ca.pem --cert=/etc/etcd/kubernetes.pem \
                 --key=/etc/etcd/kubernetes-key.pem \"$@\"; }}\n{words}\n"
            ),
        )
    };
    etcdctl("ask user add root:pw && ask user grant-role root root && ask auth enable");
    let (check, table) = (lab.quorate(&["check", &lab.file(), "--plain"]), members());
    let up = lab.quorate(&["up", &lab.file(), "--plain", "--yes"]);
    etcdctl("ask --user root:pw auth disable && ask user delete root");
    table.assert_exit(0);
    for run in [&check, &up] {
        run.assert_exit(0).assert_prints("The cluster is up. etcd authentication is enabled");
    }
    assert!(!up.output().contains("is healthy"), "nothing was written: {}", up.output());
    members().assert_exit(0);
}

/// An alarm is one member's, though each member lists those of all; up to 3.3 not even where 3.4 does.
pub(crate) fn a_nospace_alarm_is_found_in_every_version(lab: &Lab) {
    let prefix = if lab.release() == Release::Bullseye { "/v3beta" } else { "/v3" };
    let status = gateway(lab, "icc-etcd-3", &format!("{prefix}/maintenance/status"), "{}");
    let id = status.pointer("/header/member_id").and_then(|id| id.as_str()).expect("an ID");
    let alarm = |action: &str| {
        let body = format!(r#"{{"action":"{action}","memberID":"{id}","alarm":"NOSPACE"}}"#);
        gateway(lab, "icc-etcd-1", &format!("{prefix}/maintenance/alarm"), &body);
    };
    alarm("ACTIVATE");
    let check = lab.quorate(&["check", &lab.file(), "--plain"]);
    assert_agreement(lab, &lab.file());
    alarm("DEACTIVATE");
    check.assert_exit(1).assert_prints("The database of icc-etcd-3 is full");
    assert!(!check.output().contains("The database of icc-etcd-1"), "{}", check.output());
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
}

/// Packets are dropped at one node, in three ways; what is common to the broken paths is said once.
pub(crate) fn a_broken_network_is_found_and_reported_once(lab: &Lab) {
    let members = || lab.quorate(&["members", &lab.file(), "--plain"]);
    let clients = Firewall::new(lab, "icc-etcd-3", &["tcp dport 2379 drop"]);
    let blocked = members();
    assert_agreement(lab, &lab.file());
    drop(clients);
    blocked
        .assert_exit(1)
        .assert_prints("icc-etcd-3 answers on port 2379 locally, but not from icc-etcd-2");

    let peers = Firewall::new(lab, "icc-etcd-1", &["tcp dport 2380 ct state new drop"]);
    let blocked = members();
    // The members are still connected, so `up` expects an answer, and its first tunnel hangs.
    let up = lab.quorate(&["up", &lab.file(), "--plain"]);
    drop(peers);
    up.assert_exit(1)
        .assert_prints("No other member can reach icc-etcd-1: no answer on port 2380.");
    blocked
        .assert_exit(1)
        .assert_prints("No other member can reach icc-etcd-1: no answer on port 2380.");
    assert_eq!(blocked.output().matches("cannot reach").count(), 0, "{}", blocked.output());

    let large = ["tcp dport { 2379, 2380 } meta length > 1400 drop"];
    let large = Firewall::new(lab, "icc-etcd-5", &large);
    let blocked = members();
    drop(large);
    blocked
        .assert_exit(1)
        .assert_prints("small packets get through, large ones do not")
        .assert_prints("MTU");
    wait_until("all is well again", || members().code == 0);
}

/// What the gateway of that member says.
fn gateway(lab: &Lab, node: &str, path: &str, body: &str) -> serde_json::Value {
    let file = |name: &str| fs::read(lab.dir().join(name)).expect("a file");
    let key = Secret::new(file("kubernetes-key.pem"));
    let tls = TlsClient::new(&file("ca.pem"), &file("kubernetes.pem"), &key).expect("a client");
    let address = lab.address(node).parse().expect("an address");
    let wire = TcpStream::connect((address, CLIENT_PORT)).expect("a connection");
    let (path, body) = (path.to_owned(), Some(body.to_owned()));
    let answer = tls.send(wire, address, &Request { method: "POST", path, body });
    serde_json::from_slice(&answer.expect("an answer").body).expect("JSON")
}
