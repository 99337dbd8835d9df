//! An upstream release, from a mirror in the machines' network.

use std::{env, fs, os::unix::fs::PermissionsExt};

use tempfile::TempDir;

use crate::support::{
    lab::{Lab, NODES, program, wait_until},
    mirror::{CUT, mirror},
    releases::{self, PREVIOUS, VERSION, releases},
    scenario::{N1, N2, N3, Scenario},
    user::output_of,
};

pub(crate) fn an_upstream_release_comes_back_after_every_crash_and_is_undone(lab: &Lab) {
    let releases = releases();
    let mirror = mirror(lab.own_address(), releases.clone());
    let dir = TempDir::new().expect("a directory");
    let file = dir.path().join("cluster.toml").display().to_string();
    let text = fs::read_to_string(lab.file()).expect("the cluster file");
    let write_from = |source: &str, version: &str| {
        let lines = format!("[etcd]\nversion = \"{version}\"\nsource = \"{source}\"\n");
        fs::write(&file, text.replace("[etcd]\n", &lines)).expect("a file");
    };
    let write = |version: &str| write_from(&format!("http://{mirror}/v{{version}}"), version);
    let up = || lab.quorate(&["up", &file, "--plain", "--yes"]);
    let check = || lab.quorate(&["check", &file, "--plain"]);

    let bare = lab.fingerprints();
    write("3.6.0");
    up().assert_exit(3).assert_prints("The download source has no such release");
    write_from(&format!("http://{mirror}/{CUT}v{{version}}"), VERSION);
    up().assert_exit(3).assert_prints("damaged, or is not the original");
    assert_eq!(lab.fingerprints(), bare, "nothing was changed");

    write(VERSION);
    up().assert_exit(0)
        .assert_prints(&format!("etcd {VERSION}"))
        .assert_prints("practice is healthy");
    let before = lab.fingerprints();
    up().assert_exit(0);
    assert_eq!(lab.fingerprints(), before, "a second run changes nothing");
    check().assert_healthy();

    let active = |node| lab.try_run_on(node, "systemctl is-active -q etcd\n").status.success();
    lab.run_on(NODES[0], "kill -9 $(pidof etcd)\n");
    wait_until("etcd is back", || active(NODES[0]) && check().code == 0);
    let booted = "systemctl show -p UserspaceTimestampMonotonic --value\n";
    let boots = lab.run_on_all(booted);
    for node in lab.nodes() {
        lab.try_run_on(node, "systemctl reboot\n");
    }
    let rebooted = |node| {
        let out = lab.try_run_on(node, booted);
        out.status.success() && String::from_utf8_lossy(&out.stdout).trim() != boots[node]
    };
    wait_until("all machines are back", || {
        lab.nodes().into_iter().all(|node| rebooted(node) && active(node))
    });
    check().assert_healthy();

    write("3.8.0");
    up().assert_exit(3)
        .assert_prints(&format!("The cluster has etcd {VERSION}, but the cluster file says 3.8.0"));
    check().assert_exit(4);
    write("3.7.0");
    up().assert_exit(3).assert_prints("The download source has no such release");

    write(VERSION);
    let reset = || lab.quorate(&["reset", &file, "--plain", "--confirm", "practice"]);
    reset().assert_exit(0);
    let left = "ls -d /opt/etcd /etc/systemd/system/etcd.service /usr/local/bin/etcd* \\\n\
                \x20 /etc/apt/preferences.d/*etcd* 2>/dev/null || :\n";
    assert!(lab.run_on_all(left).values().all(String::is_empty), "all of it is undone");

    // The same from a folder on this computer.
    write_from(&format!("{}/v{VERSION}", releases.display()), VERSION);
    up().assert_exit(0).assert_prints(&format!("etcd {VERSION}"));
    check().assert_healthy();
    reset().assert_exit(0);
}

/// The first command of many guides. It starts a cluster of one, in `/var/lib/etcd/default`.
const INSTALL_PACKAGE: &str = "apt update -q && apt install -y -q etcd-server </dev/null\n";
/// Passes if the release runs instead of the package, whose data etcd still owns.
const IS_REPLACED: &str = "set -ex\n\
    test ! -e /usr/bin/etcd\n\
    test /proc/$(pidof etcd)/exe -ef /opt/etcd/current/etcd\n\
    systemctl is-enabled etcd\n\
    test $(stat -c %U:%G /var/lib/etcd/default/member/wal) = etcd:etcd\n";

pub(crate) fn a_release_replaces_a_freshly_installed_package_in_one_run(lab: &Lab) {
    // The second node also has the client, and the third has a disk for the data.
    lab.run_on(N3, "mkdir /var/lib/etcd /srv/disk && mount --bind /srv/disk /var/lib/etcd\n");
    lab.run_on_all(INSTALL_PACKAGE);
    // The package leaves an existing folder to root, so its etcd has failed there.
    lab.run_on(N3, "! test -e /var/lib/etcd/default && chown etcd: /var/lib/etcd\n");
    lab.run_on_all("systemctl start etcd && ls /var/lib/etcd/default/member/wal\n");
    lab.run_on(N2, "apt install -y -q etcd-client </dev/null\n");
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.version = Some(VERSION);

    let plan = cluster.run_sparing(&cluster.nodes, &["plan", "--live"]);
    plan.assert_exit(0)
        .assert_prints(&format!("Deleted: only etcd's package, on {N1}, {N2}, {N3}"));
    cluster
        .run(&["up"])
        .assert_exit(0)
        .assert_prints(&format!("removes the package etcd-server from {N1}, {N2} and {N3}"))
        .assert_prints("practice is healthy");

    lab.run_on_all(IS_REPLACED);
    cluster.run(&["check"]).assert_healthy();
    cluster.assert_no_changes();
}

pub(crate) fn a_held_or_removed_package_and_that_of_a_new_member_are_replaced(lab: &Lab) {
    lab.run_on_all(INSTALL_PACKAGE);
    lab.run_on(N1, "apt-mark hold etcd-server\n");
    lab.run_on(N2, "apt remove -y -q etcd-server </dev/null\n");
    let mut cluster = Scenario::file_only(lab, 2);
    cluster.version = Some(VERSION);

    let remedy = "apt-mark unhold etcd-server";
    cluster.refuses(&["up"]).assert_prints(remedy);
    lab.run_on(N1, &format!("{remedy}\n"));
    cluster.run(&["up"]).assert_exit(0);

    cluster.nodes.push(N3);
    let added = cluster.run(&["up"]);
    added.assert_exit(0).assert_prints(&format!("removes the package etcd-server from {N3},"));
    lab.run_on_all(IS_REPLACED);
    cluster.run(&["check"]).assert_healthy();
}

/// Stands in for curl on this computer: etcd's release page is the folder `$RELEASE_PAGE`.
const CURL: &str = r#"#!/bin/sh
read -r _ _ url
exec cat "$RELEASE_PAGE/${url#https://*/releases/download/}"
"#;

/// Makes a machine's apt offer ca-certificates. The package's file does not exist.
const OFFER_CA_BUNDLE: &str = "cat >>/srv/quorate/repo/Packages <<END

Package: ca-certificates
Version: 1
Architecture: all
Filename: ./ca-certificates_1_all.deb
Size: 1
END
apt-get update -q
";

pub(crate) fn nodes_without_a_ca_bundle_are_upgraded_from_the_default_source(lab: &Lab) {
    releases::build(&[PREVIOUS]);
    lab.run_on_all("test ! -e /etc/ssl/certs/ca-certificates.crt\n");
    // A bundle would not help this node either, since it has no route to the source.
    lab.run_on(NODES[0], OFFER_CA_BUNDLE);

    let bin = TempDir::new().expect("a directory");
    let curl = bin.path().join("curl");
    fs::write(&curl, CURL).expect("a file");
    fs::set_permissions(&curl, fs::Permissions::from_mode(0o755)).expect("a mode");
    let path = format!("{}:{}", bin.path().display(), env::var("PATH").expect("PATH"));

    let mut file = Scenario::prepared(lab);
    file.add_line("etcd", &format!("version = \"{PREVIOUS}\"\n"));
    let upgrade_from = |release_page| {
        let mut up = lab.isolated_command();
        up.arg(program()).args(["up", file.save(), "--plain", "--yes"]);
        output_of(up.env("PATH", &path).env("RELEASE_PAGE", release_page))
    };

    let before = lab.fingerprints();
    let refusal = upgrade_from(bin.path().join("offline"));
    refusal.assert_exit(3).assert_prints("the node or this computer can reach that URL");
    assert_eq!(lab.fingerprints(), before, "nothing was changed");

    upgrade_from(releases::folder()).assert_exit(0).assert_prints("this computer uploads it");
    for version in lab.run_on_all("/proc/$(pidof etcd)/exe --version\n").values() {
        assert!(version.contains(PREVIOUS), "{version}");
    }
}

pub(crate) fn the_ca_bundle_waits_for_apts_lock_and_does_not_blame_it(lab: &Lab) {
    let mut file = Scenario::file_only(lab, 3);
    file.add_line("etcd", &format!("version = \"{VERSION}\"\nsource = \"https://127.0.0.1:9\"\n"));
    // This computer cannot download either, so the nodes need the bundle.
    lab.run_on_all(OFFER_CA_BUNDLE);
    // Another `apt-get update` holds the lock on the lists until quorate has run into it.
    lab.run_on(
        NODES[2],
        "echo 'touch /run/held; until grep -qsa 300.ca-certificate[s] /proc/*/cmdline; do :; done; sleep 2; rm /run/held' >/run/hook\n\
         systemd-run -q apt-get -o 'APT::Update::Pre-Invoke::=sh /run/hook' update\n\
         until [ -e /run/held ]; do sleep 0.1; done\n",
    );
    // The machines' package source lacks the bundle's file, so the task fails after the wait.
    let up = file.run(&["up"]);
    up.assert_exit(1).assert_prints("icc-etcd-3 cannot reach its package mirror");
    assert!(!up.output().contains("is busy"), "{}", up.output());
    lab.run_on(NODES[2], "test ! -e /run/held\n");
}

pub(crate) fn preflight_names_a_noexec_mount_and_a_missing_localhost(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.version = Some(VERSION);
    lab.run_on("icc-etcd-2", "mount -t tmpfs -o noexec,mode=755 tmpfs /opt\n");
    lab.run_on(
        "icc-etcd-3",
        "hosts=$(sed '/localhost/s/^/# /' /etc/hosts); echo \"$hosts\" >/etc/hosts\n",
    );
    let remedies = [
        ("icc-etcd-2", "mount -o remount,exec /opt"),
        ("icc-etcd-3", "echo '127.0.0.1 localhost' >>/etc/hosts"),
    ];
    let refusal = cluster.refuses(&["up"]);
    refusal.assert_prints("/opt is mounted with the option noexec");
    refusal.assert_prints("icc-etcd-3 cannot resolve the name localhost");
    for (node, remedy) in remedies {
        refusal.assert_prints(remedy);
        lab.run_on(node, &format!("{remedy}\n"));
    }
    cluster.run(&["up"]).assert_exit(0);
}
