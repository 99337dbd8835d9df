//! A member in a virtual machine, with Debian's SELinux policy enforcing.

use std::collections::BTreeSet;

use crate::machines::support::{
    lab::Lab,
    releases::{PREVIOUS, VERSION},
    scenario::{N1, Scenario},
    virtual_machine::VirtualMachine,
};

/// Each kind of denial so far: the access, the program, and the two labels.
fn denials(lab: &Lab) -> BTreeSet<String> {
    let script = r"sed -n 's/.*avc: *denied *\({.*}\).* \(comm=[^ ]*\).* scontext=/\1 \2 /p;t;/avc: *denied\|SELINUX_ERR/p' /var/log/audit/audit.log";
    lab.run_on(N1, script).lines().map(str::to_owned).collect()
}

pub(crate) fn a_member_lives_without_a_denial_and_a_wrong_label_is_diagnosed(lab: &Lab) {
    let mut machine = VirtualMachine::replace(lab, N1);
    // Debian's policy denies a few things to Debian's own services.
    machine.reboot();
    let without_etcd = denials(lab);
    println!("denied before the setup: {without_etcd:?}");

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
    assert_eq!(&denials(lab) - &without_etcd, BTreeSet::new());

    // A program that was unpacked in a home directory, and moved into place, has this label.
    lab.run_on(N1, "chcon -t user_home_t /opt/etcd/current/etcd && ! systemctl restart etcd\n");
    assert_ne!(denials(lab), without_etcd);
    let check = cluster.run(&["check"]);
    check.assert_exit(1).assert_prints("SELinux denies etcd").assert_prints("user_home_t");
    let output = check.output();
    lab.run_on(
        N1,
        output.split('`').find(|text| text.starts_with("restorecon")).expect("a remedy"),
    );
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_new_connections_write();
}
