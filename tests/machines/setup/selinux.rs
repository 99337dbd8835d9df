//! A member in a virtual machine, with Debian's SELinux policy enforcing.

use crate::support::{
    lab::Lab,
    releases::{PREVIOUS, VERSION},
    scenario::{N1, Scenario},
    virtual_machine::VirtualMachine,
};

/// The audit log's denials, except for one that Debian's own agetty gets at each boot.
const DENIALS: &str =
    r#"grep -E 'avc: +denied|SELINUX_ERR' /var/log/audit/audit.log | grep -v 'comm="agetty"' || :"#;

pub(crate) fn a_member_lives_without_a_denial_and_a_wrong_label_is_diagnosed(lab: &Lab) {
    let mut machine = VirtualMachine::replace(lab, N1);
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.version, cluster.backup) = (Some(PREVIOUS), Some("schedule = 'yearly'".to_owned()));
    cluster.run(&["up"]).assert_exit(0);
    cluster.version = Some(VERSION);
    cluster.run(&["up"]).assert_exit(0);
    let backups = lab.run_on(N1, "systemctl start quorate-backup && ls /var/backups/etcd\n");
    assert!(backups.contains("_scheduled.db"), "{backups}");
    machine.reboot();
    cluster.assert_new_connections_write();
    cluster.assert_version(VERSION);
    assert_eq!(lab.run_on(N1, DENIALS), "");

    // In Debian's policy, systemd may run any file. Another service's label confines etcd to that one's rights.
    lab.run_on(
        N1,
        "chcon -t memcached_exec_t /opt/etcd/current/etcd && ! systemctl restart etcd\n",
    );
    assert_ne!(lab.run_on(N1, DENIALS), "");
    let check = cluster.run(&["check"]);
    check.assert_exit(1).assert_prints("SELinux denies etcd").assert_prints("memcached_t");
    let output = check.output();
    println!("{output}");
    lab.run_on(
        N1,
        output.split('`').find(|text| text.starts_with("restorecon")).expect("a remedy"),
    );
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_new_connections_write();
}
