//! What is already on a node stays as it is, and a member is never a danger to its cluster.

use std::fs;

use quorate::logic::record::Event;
use tempfile::TempDir;

use crate::support::lab::{Lab, NODES, wait_until};

/// The etcd that runs, and what it was started with.
const PROCESS: &str = "systemctl show etcd -p MainPID --value\n";

/// A cluster as release 0.1 left it: no drop-in, variables for every login shell, settings that say
/// `new`.
const AS_BEFORE: &str = r#"set -e
rm -rf /etc/systemd/system/etcd.service.d /usr/local/bin/etcdctl
systemctl daemon-reload
all=$(etcdctl --cacert /etc/etcd/ca.pem --cert /etc/etcd/kubernetes.pem --key /etc/etcd/kubernetes-key.pem \
  --endpoints https://localhost:2379 member list | awk -F', ' '{ printf "%s%s=%s", (NR > 1 ? "," : ""), $3, $4 }')
sed -i -e "s|^ETCD_INITIAL_CLUSTER=.*|ETCD_INITIAL_CLUSTER=\"$all\"|" \
  -e 's|^ETCD_INITIAL_CLUSTER_STATE=.*|ETCD_INITIAL_CLUSTER_STATE="new"|' /etc/default/etcd
cat >/etc/profile.d/etcdctl.sh <<'END'
# etcdctl talks to the cluster practice with this; only root can read the key.
if [ -r /etc/etcd/kubernetes-key.pem ]; then
  export ETCDCTL_API=3
  export ETCDCTL_ENDPOINTS='https://localhost:2379,https://127.0.0.1:2379'
fi
END
"#;

pub(crate) fn a_cluster_of_release_0_1_is_fine_and_gets_what_is_new_without_a_restart(lab: &Lab) {
    lab.run_on_all(AS_BEFORE);
    let before = lab.run_on_all(PROCESS);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    assert_eq!(lab.run_on_all(PROCESS), before, "no etcd was restarted");
    for (node, state) in lab.run_on_all("systemctl show etcd -p After; cat /etc/default/etcd\n") {
        assert!(state.contains("network-online.target"), "{node}: {state}");
        assert!(state.contains("ETCD_INITIAL_CLUSTER_STATE=\"existing\""), "{node}: {state}");
    }
    etcdctl_works_as_every_guide_writes_it(lab);
}

fn etcdctl_works_as_every_guide_writes_it(lab: &Lab) {
    let (node, other) = ("icc-etcd-1", lab.address("icc-etcd-2"));
    let flags = format!(
        "--endpoints=https://{other}:2379 --cacert=/etc/etcd/ca.pem \
         --cert=/etc/etcd/kubernetes.pem --key=/etc/etcd/kubernetes-key.pem"
    );
    for line in [
        "etcdctl endpoint health".to_owned(),
        format!("etcdctl {flags} endpoint health"),
        format!("bash -lc 'set -u; etcdctl {flags} endpoint health'"),
        "bash -lc 'etcdctl snapshot save /root/first.db'".to_owned(),
        "sh -uc '. /etc/profile.d/etcdctl.sh; etcdctl get a'".to_owned(),
        // What sudo leaves of the environment.
        "env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin etcdctl member list"
            .to_owned(),
        "env -i PATH=/usr/bin:/bin sh -c '. /etc/profile.d/etcdctl.sh; etcdctl get a'".to_owned(),
        format!("ETCDCTL_ENDPOINTS=https://{other}:2379 etcdctl endpoint status | grep {other}"),
    ] {
        let ran = lab.ssh(node).arg(&line).output().expect("ssh");
        assert!(ran.status.success(), "{line}: {ran:?}");
    }
}

pub(crate) fn a_users_own_settings_survive_and_restart_nothing(lab: &Lab) {
    let node = "icc-etcd-2";
    lab.run_on(
        node,
        "echo ETCD_MAX_WALS=9 >>/etc/default/etcd\n\
         printf '[Service]\\nEnvironment=ETCD_LISTEN_METRICS_URLS=http://127.0.0.1:2381\\n' \\\n\
         \x20 >/etc/systemd/system/etcd.service.d/metrics.conf\n\
         systemctl daemon-reload; systemctl restart etcd\n",
    );
    let before = lab.run_on_all(PROCESS);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    assert_eq!(lab.run_on_all(PROCESS), before);

    // One of ours is wrong: it is written again, beside theirs.
    lab.run_on(
        node,
        "sed -i 's/^ETCD_CLIENT_CERT_AUTH=.*/ETCD_CLIENT_CERT_AUTH=false/' /etc/default/etcd\n",
    );
    let up = ["up", &lab.file(), "--plain", "--yes"];
    lab.quorate(&up).assert_exit(3).assert_prints("/etc/default/etcd");
    lab.quorate(&[&up[..], &["--move-aside", node]].concat()).assert_exit(0);
    assert_eq!(lab.run_on_all(PROCESS), before, "what runs had the right one");
    let settings = lab.run_on(
        node,
        "cat /etc/default/etcd; rm /etc/systemd/system/etcd.service.d/metrics.conf\n",
    );
    for line in [
        "ETCD_MAX_WALS=9",
        "ETCD_CLIENT_CERT_AUTH=\"true\"",
        "ETCD_INITIAL_CLUSTER_STATE=\"existing\"",
    ] {
        assert!(settings.lines().any(|l| l == line), "{line}: {settings}");
    }
}

/// The disk of a member is not mounted when it boots: as a new member, it would vote without its memory.
pub(crate) fn a_member_without_its_disk_does_not_start_and_one_without_its_address_waits(
    lab: &Lab,
) {
    let node = "icc-etcd-3";
    let without = "systemctl stop etcd; mv /var/lib/etcd/member /root/; systemctl start etcd\n\
                   systemctl is-failed etcd; rm -rf /var/lib/etcd/member; mv /root/member /var/lib/etcd/\n";
    assert_eq!(lab.run_on(node, without), "failed");

    // Its address comes 5 s after everything else.
    let boot = lab.run_on(
        node,
        "cat >/etc/systemd/system/late.service <<'END'\n\
         [Unit]\nAfter=network.target practice-address.service systemd-networkd.service\n\
         Before=etcd.service\n\
         [Service]\nType=oneshot\nKillMode=none\nRemainAfterExit=yes\n\
         ExecStart=/bin/sh -c 'a=$$(ip -o -4 address show dev host0 scope global | awk \"{print \\\\$$4}\"); \
         ip address flush dev host0 scope global; (sleep 5; ip address replace $$a dev host0) &'\n\
         [Install]\nWantedBy=multi-user.target\nEND\n\
         systemctl enable late.service 2>/dev/null; cat /proc/sys/kernel/random/boot_id >/dev/null\n\
         systemctl show -p UserspaceTimestampMonotonic --value\n",
    );
    lab.try_run_on(node, "systemctl reboot\n");
    wait_until("it boots, and its etcd is up", || {
        let now = lab.try_run_on(
            node,
            "systemctl show -p UserspaceTimestampMonotonic --value; systemctl is-active etcd\n",
        );
        let now = String::from_utf8_lossy(&now.stdout).into_owned();
        !now.starts_with(&boot) && now.trim_end().ends_with("\nactive")
    });
    lab.run_on(node, "systemctl disable late.service; rm /etc/systemd/system/late.service\n");
}

/// The text of a task, as a run shows it.
fn change(events: &[Event], node: &str, name: &str) -> String {
    let tasks = events.iter().filter_map(|event| match event {
        Event::Planned { node: on, tasks, .. } if on.as_str() == node => Some(tasks),
        _ => None,
    });
    tasks.flatten().find(|task| task.id.name == name).expect("that task").change.clone()
}

pub(crate) fn a_member_that_serves_is_restarted_only_while_the_others_have_a_quorum(lab: &Lab) {
    let node = "icc-etcd-4";
    let before = lab.run_on_all(PROCESS);
    // etcd reads the CA file at its start, and never again.
    lab.run_on(node, "sleep 1; touch /etc/etcd/ca.pem\n");
    let up = lab.quorate(&["up", &lab.file(), "--json", "--yes"]);
    let text = change(&up.assert_exit(0).events(), node, "started");
    let after = lab.run_on_all(PROCESS);
    for name in NODES {
        assert_eq!(after[name] == before[name], name != node, "{name}");
    }

    for other in ["icc-etcd-3", "icc-etcd-5"] {
        lab.run_on(other, "systemctl stop etcd\n");
    }
    // The same text with less patience.
    let refused = lab.try_run_on(node, &text.replace("+ 30))", "+ 1))"));
    for other in ["icc-etcd-3", "icc-etcd-5"] {
        lab.run_on(other, "systemctl start etcd\n");
    }
    let said = String::from_utf8_lossy(&refused.stdout).into_owned();
    assert_eq!(refused.status.code(), Some(1), "{refused:?}");
    assert!(said.contains("no answer from icc-etcd-"), "{said}");
    assert_eq!(lab.run_on(node, PROCESS), after[node]);
}

pub(crate) fn unrelated_files_and_units_on_a_node_are_kept(lab: &Lab) {
    let dir = TempDir::new().expect("a directory");
    let file = |data: &str| {
        let text = fs::read_to_string(lab.file()).expect("the cluster file");
        let path = dir.path().join("cluster.toml");
        fs::write(&path, text.replace("/var/lib/etcd", data)).expect("a file");
        path.display().to_string()
    };
    let up = |file: &str, more: &[&str]| {
        lab.quorate(&[&["up", file, "--plain", "--yes"], more].concat())
    };
    // A web server's folder, a disk with a folder of somebody's, a link, and an old unit.
    lab.run_on_all("mkdir -p /srv/www; echo hello >/srv/www/index.html\n");
    lab.run_on("icc-etcd-1", "printf '[Service]\\nExecStart=/usr/local/bin/etcd\\n' >/etc/systemd/system/etcd.service; systemctl daemon-reload\n");
    lab.run_on("icc-etcd-2", "chmod -x /usr/bin/etcd\n");
    let before = lab.run_on_all("stat -c '%U %a' /srv /srv/www\n");
    let refused = up(&file("/srv"), &[]);
    refused
        .assert_exit(3)
        .assert_prints("/srv contains other files (quorate, www)")
        .assert_prints("Use /srv/etcd");
    refused.assert_prints("not from the package: /etc/systemd/system/etcd.service");
    refused.assert_prints("not executable (mode 644)");
    assert_eq!(lab.run_on_all("stat -c '%U %a' /srv /srv/www\n"), before);

    lab.run_on("icc-etcd-2", "chmod 755 /usr/bin/etcd\n");
    lab.run_on("icc-etcd-3", "mkdir -p /srv/disk; ln -s /srv/disk /srv/etcd\n");
    lab.run_on(
        "icc-etcd-4",
        "mkdir /srv/etcd; mount -t tmpfs none /srv/etcd; mkdir /srv/etcd/lost+found\n",
    );
    let mounted_file = file("/srv/etcd");
    up(&mounted_file, &["--move-aside", "icc-etcd-1"]).assert_exit(0);
    lab.quorate(&["check", &mounted_file, "--plain"]).assert_exit(0);
    lab.run_on("icc-etcd-1", "grep -q /usr/local/bin/etcd /etc/systemd/system/etcd.service.2*\n");

    lab.quorate(&["reset", &mounted_file, "--plain", "--confirm", "practice"]).assert_exit(0);
    assert_eq!(lab.run_on("icc-etcd-3", "ls -d /srv/disk.2*/member | wc -l\n"), "1");
    assert_eq!(lab.run_on("icc-etcd-4", "ls -d /srv/etcd/aside.2*/member | wc -l\n"), "1");
    lab.run_on("icc-etcd-4", "umount /srv/etcd\n");
    lab.run_on_all("cat /srv/www/index.html; rm -r /srv/etcd* /srv/www\n");
    up(&lab.file(), &[]).assert_exit(0);
}
