//! An upstream release, from a mirror in the machines' network.

use std::fs;

use tempfile::TempDir;

use crate::support::{
    lab::{Lab, NODES, wait_until},
    members::Members,
    mirror::{CUT, mirror},
    releases::{VERSION, releases},
    scenario::Scenario,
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
    up().assert_exit(3).assert_prints("The source has no such release");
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
    wait_until("etcd is back", || active(NODES[0]) && matches!(check().code, 0 | 4));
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
    up().assert_exit(3).assert_prints("The source has no such release");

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

pub(crate) fn the_ca_bundle_waits_for_apts_lock_and_does_not_blame_it(lab: &Lab) {
    let file = Members::first(lab, 3);
    file.set_etcd_options(&format!("version = \"{VERSION}\"\nsource = \"https://127.0.0.1:9\"\n"));
    // Another `apt-get update` holds the lock on the lists until quorate has run into it.
    lab.run_on(
        NODES[2],
        "rm -rf /var/lib/apt/lists/*\n\
         echo 'touch /run/held; until grep -qsa ca-certificate[s] /proc/*/cmdline; do :; done; sleep 2' >/run/hook\n\
         systemd-run -q apt-get -o 'APT::Update::Pre-Invoke::=sh /run/hook' update\n\
         until [ -e /run/held ]; do sleep 0.1; done\n",
    );
    // The machines' package source lacks the bundle, so the task fails after the wait.
    let up = file.up(lab, &[]);
    up.assert_exit(1).assert_prints("for the download\" failed on icc-etcd-3");
    assert!(!up.output().contains("is busy"), "{}", up.output());
    lab.run_on(NODES[2], "ls /var/lib/apt/lists/*_Packages*\n");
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
