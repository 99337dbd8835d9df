//! Refused before anything was changed, and why.

use std::{fs, process::Command};

use tempfile::TempDir;

use crate::support::{
    lab::{Lab, NODES, wait_until},
    run::RunOutput,
    scenario::Scenario,
};

/// `up` must refuse, and leave every machine as it is.
fn refused(lab: &Lab, args: &[&str]) -> RunOutput {
    let before = lab.fingerprints();
    let ran = lab.quorate(args);
    ran.assert_exit(3);
    assert_eq!(lab.fingerprints(), before);
    ran
}

/// The lab's cluster file with other words in it, in a folder of its own.
fn other_file(lab: &Lab, changes: &[(&str, &str)]) -> (TempDir, String) {
    let dir = TempDir::new().expect("a directory");
    let mut text = fs::read_to_string(lab.file()).expect("the cluster file");
    for (from, to) in changes {
        let line = text.lines().find(|l| l.starts_with(from)).expect("that line").to_owned();
        text = text.replace(&line, &format!("{from} = \"{to}\""));
    }
    let file = dir.path().join("cluster.toml");
    fs::write(&file, text).expect("a file");
    let file = file.display().to_string();
    (dir, file)
}

pub(crate) fn promise_3_nothing_before_go(lab: &Lab) {
    refused(lab, &["up", &lab.file(), "--plain"])
        .assert_prints("nothing was changed")
        .assert_prints("--yes");
    refused(lab, &["up", &lab.file(), "--json"]);
}

pub(crate) fn promise_7_host_keys_are_checked(lab: &Lab) {
    let correct = fs::read_to_string(lab.dir().join("known_hosts")).expect("known hosts");
    let known = TempDir::new().expect("a directory");
    let path = known.path().join("known_hosts");
    let (_dir, file) = other_file(lab, &[("known_hosts", path.to_str().expect("a path"))]);
    let up = ["up", &file, "--plain", "--yes"];
    let and_new = [&up[..], &["--accept-new-host-keys"]].concat();

    fs::write(&path, "").expect("a file");
    refused(lab, &up).assert_prints("SHA256:").assert_prints("--accept-new-host-keys");
    assert_eq!(fs::read_to_string(&path).expect("a file"), "", "nobody said yes");

    // The first two have each other's keys.
    let swapped = correct
        .replace(NODES[0], "first")
        .replace(NODES[1], NODES[0])
        .replace("first", NODES[1])
        .replace(".32 ", ".first ")
        .replace(".33 ", ".32 ")
        .replace(".first ", ".33 ");
    assert_ne!(swapped, correct);
    fs::write(&path, swapped).expect("a file");
    for args in [&up[..], &and_new] {
        refused(lab, args).assert_prints("icc-etcd-1 cannot be used").assert_prints("has changed:");
    }

    // A known machine that shows a key of another type has a changed key, as for ssh.
    let other = known.path().join("other");
    let mut keygen = Command::new("ssh-keygen");
    let made = keygen.args(["-q", "-t", "ecdsa", "-N", "", "-f"]).arg(&other).status();
    assert!(made.expect("ssh-keygen").success());
    let key = fs::read_to_string(other.with_extension("pub")).expect("a key");
    let other_type = correct.lines().map(|line| match line.split_once(' ') {
        Some((names, _)) if names.starts_with(NODES[0]) => format!("{names} {key}"),
        _ => format!("{line}\n"),
    });
    fs::write(&path, other_type.collect::<String>()).expect("a file");
    for args in [&up[..], &and_new] {
        refused(lab, args).assert_prints("icc-etcd-1 cannot be used").assert_prints("has changed:");
    }

    fs::remove_file(&path).expect("gone");
    fs::create_dir(&path).expect("a directory in its place");
    for args in [&up[..], &and_new] {
        refused(lab, args).assert_prints("known_hosts");
    }
}

pub(crate) fn certificates_with_another_key_are_refused(lab: &Lab) {
    let others = TempDir::new().expect("a directory");
    let into = others.path().display().to_string();
    lab.quorate(&["certs", "issue", &lab.file(), "--new-ca", "--into", &into]).assert_exit(0);
    // The new CA's key must not get into a repository.
    let ignored = fs::read_to_string(others.path().join(".gitignore")).expect("a list");
    assert!(ignored.contains("*-key.pem"), "{ignored}");
    let key = others.path().join("kubernetes-key.pem").display().to_string();
    let in_lab = |name: &str| lab.dir().join(name).display().to_string();
    let (_dir, file) = other_file(
        lab,
        &[("ca", &in_lab("ca.pem")), ("cert", &in_lab("kubernetes.pem")), ("key", &key)],
    );
    refused(lab, &["up", &file, "--plain", "--yes"])
        .assert_prints("key")
        .assert_prints("certificate");
}

pub(crate) fn a_port_that_is_taken_is_refused(lab: &Lab) {
    lab.run_on(
        "icc-etcd-3",
        // No variable in it: systemd would expand it.
        "systemd-run -q --unit squatter perl -MSocket -e 'socket(S, PF_INET, SOCK_STREAM, 0) && \
         bind(S, sockaddr_in(2380, INADDR_ANY)) && listen(S, 1) or die; sleep'\n",
    );
    wait_until("the squatter", || {
        lab.try_run_on("icc-etcd-3", "grep -q ':094C 00000000:0000 0A' /proc/net/tcp\n")
            .status
            .success()
    });
    refused(lab, &["up", &lab.file(), "--plain", "--yes"])
        .assert_prints("etcd's port 2379 or 2380: perl (process ");
    lab.run_on("icc-etcd-3", "systemctl stop squatter\n");
}

pub(crate) fn a_pin_that_blocks_etcd_is_refused(lab: &Lab) {
    let pin =
        "printf 'Package: etcd*\\nPin: version *\\nPin-Priority: -1\\n' >/etc/apt/preferences";
    lab.run_on("icc-etcd-3", &format!("{pin}; apt-get update\n"));
    refused(lab, &["up", &lab.file(), "--plain", "--yes"])
        .assert_prints("icc-etcd-3 has no etcd packages in apt")
        .assert_prints("/etc/apt/preferences restricts");
}

pub(crate) fn a_machine_that_is_off_is_refused(lab: &Lab) {
    let off = "icc-etcd-3";
    let on = |lab: &Lab| {
        let all = lab.nodes().into_iter().filter(|n| *n != off);
        all.map(|n| lab.run_on(n, "ls -lR /etc/etcd; systemctl is-active etcd || :\n"))
            .collect::<Vec<_>>()
    };
    let before = on(lab);
    lab.try_run_on(off, "systemctl poweroff\n");
    wait_until("the end of it", || !lab.try_run_on(off, "true\n").status.success());
    let ran = lab.quorate(&["up", &lab.file(), "--plain", "--yes"]);
    ran.assert_exit(3)
        .assert_prints("icc-etcd-3 cannot be used")
        .assert_prints("Nothing was changed on any machine");
    assert_eq!(on(lab), before);
    lab.up();
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
}

pub(crate) fn a_common_name_that_the_certificates_lack_is_refused(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.settings = "peer-cert-allowed-cn = \"etcd-member\"";
    cluster.refuses(&["up"]).assert_prints("etcd would refuse the members' own certificates");
}
