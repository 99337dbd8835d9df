//! Debian's etcd for arm64, under QEMU. It calls its platform unsupported at every start, and runs.

use crate::support::{
    image,
    lab::Lab,
    packages,
    scenario::{N3, Scenario},
};

const BLAME: &str = "this version does not support arm64";
const WARNING: &str = "etcd on unsupported platform without ETCD_UNSUPPORTED_ARCH=arm64 set";
const DROP_IN: &str = "/etc/systemd/system/etcd.service.d/50-site.conf";

pub(crate) fn a_failed_start_is_not_blamed_on_the_processor(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let replace_etcd = |command: &str| {
        let script = format!("printf '#!/bin/sh\\n%s\\n' '{command}' >/usr/bin/etcd");
        lab.run_on(N3, &format!("systemctl stop etcd; {script}\n"));
    };
    packages::install("emulator");
    let mut copy = lab.ssh(N3);
    copy.arg("mkdir /opt/arm64 && tar -x -C /opt/arm64").stdin(image::etcd_for_arm64());
    assert!(copy.status().expect("ssh").success());
    replace_etcd(
        r#"exec /opt/arm64/qemu-aarch64-static -L /opt/arm64 /opt/arm64/usr/bin/etcd "$@""#,
    );

    let setting = "Environment=ETCD_ELECTION_TIMEOUT=100";
    lab.run_on(
        N3,
        &format!("printf '[Service]\\n{setting}\\n' >{DROP_IN}; systemctl daemon-reload\n"),
    );
    let failed = cluster.run(&["up"]);
    failed.assert_exit(1).assert_prints(&format!("{DROP_IN} has {setting}"));
    assert!(!failed.output().contains(BLAME), "{}", failed.output());
    assert!(lab.run_on(N3, "journalctl -u etcd\n").contains(WARNING));

    lab.run_on(N3, &format!("rm {DROP_IN}; systemctl daemon-reload; systemctl restart etcd\n"));
    cluster.await_serving(&[N3]);

    // Upstream's etcd 3.4 ends with that line.
    replace_etcd(&format!(
        "case $1 in --version) echo etcd Version: 3.4.23 ;; *) echo {WARNING}; exit 1 ;; esac"
    ));
    cluster.run(&["up"]).assert_exit(1).assert_prints(BLAME);
}
