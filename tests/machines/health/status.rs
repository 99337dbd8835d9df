//! `status` does not take "could not ask" for "down".

use std::{fs, mem::discriminant};

use serde_json::Value;

use crate::support::{
    firewall::Firewall,
    lab::{Lab, wait_until},
    scenario::{N3, Scenario},
};

/// Makes the diagnosis of a stopped member take longer than `status` waits for a login.
const SLOW_JOURNAL: &str = r#"cat >/usr/local/bin/journalctl <<'END'
#!/bin/sh
case "$*" in *JOB_TYPE=start*) sleep 3 ;; esac
exec /bin/journalctl "$@"
END
chmod +x /usr/local/bin/journalctl
"#;

pub(crate) fn a_firewall_authentication_or_a_disabled_gateway_is_no_outage(lab: &Lab) {
    let file = Scenario::prepared(lab);
    let status = || lab.quorate(&["status", file.save()]);
    let without_login = || {
        let [known, aside] = ["known_hosts", "aside"].map(|name| lab.dir().join(name));
        fs::rename(&known, &aside).expect("the host keys");
        let status = status();
        fs::rename(&aside, &known).expect("the host keys");
        status
    };

    let reject = |node| Firewall::new(lab, node, &["tcp dport 2379 reject"]);
    let firewalls: Vec<_> = lab.nodes().into_iter().map(reject).collect();
    status()
        .assert_exit(0)
        .assert_prints("All three members are up")
        .assert_prints("cannot be reached from this computer");
    drop(firewalls);

    lab.run_on(
        "icc-etcd-3",
        "echo ETCD_ENABLE_GRPC_GATEWAY=false >>/etc/default/etcd; systemctl restart etcd\n",
    );
    wait_until("it serves", || lab.try_run_on("icc-etcd-3", "etcdctl get key\n").status.success());
    status().assert_exit(0).assert_prints("All three members are up");

    lab.run_on(
        "icc-etcd-1",
        "etcdctl user add root:pw && etcdctl user grant-role root root && etcdctl auth enable\n",
    );
    status()
        .assert_exit(0)
        .assert_prints("All three members are up")
        .assert_prints("Authentication is enabled");
    without_login().assert_exit(0).assert_prints("All three members are up");

    lab.run_on_all("systemctl stop etcd\n");
    status().assert_exit(1).assert_prints("none of three members is up");
    without_login().assert_exit(1).assert_prints("none of three members is up");
}

pub(crate) fn a_restart_of_all_members_is_named(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    // On a busy computer, the starts can be too far apart to count as one.
    wait_until("all members have started together", || {
        // With a plain restart, the leader is 7 s late: it first tries to hand over to a member that is down.
        cluster.on(&cluster.nodes, "systemctl stop etcd\n");
        cluster.restart_all();
        cluster.await_serving(&cluster.nodes);
        let check = cluster.run(&["check"]);
        check.assert_healthy();
        check.output().contains("All three members started within ")
    });
}

/// Monitoring scripts read these fields.
pub(crate) fn the_json_has_every_field_that_older_releases_printed(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let parse = |text: &str| serde_json::from_str::<Value>(text).expect("JSON");
    let status =
        |code| parse(&lab.quorate(&["status", cluster.save(), "--json"]).assert_exit(code).stdout);
    let assert_like = |new: &Value, sample: &str| {
        let mut old = parse(sample);
        // This cluster has no application.
        old["applications"] = Value::Array(Vec::new());
        assert_has_fields(new, &old, "status");
        assert_eq!((&new["health"], &new["can_lose"]), (&old["health"], &old["can_lose"]));
    };
    cluster.run(&["backup"]).assert_exit(0);
    let healthy = status(0);
    assert_like(&healthy, include_str!("../../fixtures/0.3-dev/status-healthy.json"));
    assert_like(&healthy, include_str!("../../fixtures/0.9/operator/status-healthy.json"));

    lab.run_on(N3, &format!("systemctl stop etcd\n{SLOW_JOURNAL}"));
    cluster.await_serving(&cluster.others(N3));
    let mut degraded = Value::Null;
    // On a busy computer, even the login can be too slow.
    wait_until("status names the cause", || {
        degraded = status(4);
        degraded["members"][2].get("cause").is_some()
    });
    assert_like(&degraded, include_str!("../../fixtures/0.3-dev/status-degraded.json"));
    assert_like(&degraded, include_str!("../../fixtures/0.9/operator/status-one-stopped.json"));
}

/// Asserts that `new` has every field of `old`, with a value of the same type.
fn assert_has_fields(new: &Value, old: &Value, path: &str) {
    assert_eq!(discriminant(new), discriminant(old), "{path} was {old}, and is {new}");
    for (key, old) in old.as_object().into_iter().flatten() {
        let path = format!("{path}.{key}");
        assert_has_fields(new.get(key).unwrap_or_else(|| panic!("{path} is missing")), old, &path);
    }
    for (index, old) in old.as_array().into_iter().flatten().enumerate() {
        assert_has_fields(&new[index], old, &format!("{path}[{index}]"));
    }
}
