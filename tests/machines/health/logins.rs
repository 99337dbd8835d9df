//! What the logins of `status` and the cluster page cost: in failures, and in time.

use std::{
    thread,
    time::{Duration, Instant},
};

use super::reach::{PASSWORD, add_operator, in_terminal};
use crate::{
    speed,
    support::{
        firewall::Firewall,
        lab::{Lab, wait_until},
        scenario::{N1, N2, N3, Scenario},
    },
};

/// Debian 13 has `PerSourcePenalties` by default.
const START_GUARDS: &str = r"set -e
cat >/etc/pam.d/common-auth <<END
auth requisite pam_faillock.so preauth
auth [success=1 default=bad] pam_unix.so
auth [default=die] pam_faillock.so authfail
auth required pam_permit.so
END
sshd -T | grep -q '^persourcepenalties .*authfail'
systemctl restart ssh fail2ban
";
const LIST_FAILURES: &str = r"faillock --user ops | grep ' V$' | sed 's/^/faillock: /'
fail2ban-client status sshd | grep -E 'Total (failed|banned):\s+[1-9]'
journalctl -u ssh | grep -E 'Failed|uthentication failure|activating .* penalty|drop connection' || :
";

pub(crate) fn status_and_the_cluster_page_leave_no_failed_login(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.run(&["up"]).assert_exit(0);
    add_operator(lab);
    cluster.ssh_user = "ops";
    for (node, rule) in [
        (N1, "AuthenticationMethods keyboard-interactive"),
        (N2, "AuthenticationMethods publickey,keyboard-interactive"),
        (N3, "AuthorizedKeysFile none"),
    ] {
        let config = format!("Match User ops\nKbdInteractiveAuthentication yes\n{rule}");
        lab.run_on(node, &format!("echo '{config}' >>/etc/ssh/sshd_config\n{START_GUARDS}"));
        wait_until("fail2ban runs", || {
            lab.try_run_on(node, "fail2ban-client status sshd\n").status.success()
        });
    }
    let assert_no_failure = || {
        let failures = lab.run_on_all(LIST_FAILURES);
        assert!(failures.values().all(String::is_empty), "{failures:#?}");
    };

    for _ in 0..20 {
        cluster.run(&["status"]).assert_prints("All three members are up");
    }
    assert_no_failure();

    // From here on, the members answer only over SSH.
    let rule = format!("ip saddr {} tcp dport 2379 reject with tcp reset", lab.own_address());
    let _firewalls = [N1, N2, N3].map(|node| Firewall::new(lab, node, &[&rule]));
    for _ in 0..20 {
        cluster.run(&["status"]).assert_exit(1);
    }
    assert_no_failure();

    let mut page = in_terminal(lab, &[]);
    page.answer("Enter open", "\r");
    page.answer("Password", &format!("{PASSWORD}\r"));
    page.wait_for("behind a firewall");
    let opened_at = Instant::now();
    while opened_at.elapsed() < Duration::from_mins(3) {
        page.read(Duration::from_secs(1));
        assert!(!page.text().contains(" DEGRADED "), "{}", page.text());
    }
    page.wait_for(" HEALTHY ");
    drop(page);
    assert_no_failure();
    let logins = lab.run_on_all("journalctl -u ssh | grep -c 'Accepted .* for ops'\n");
    assert!(logins.values().all(|count| count == "1"), "{logins:?}");

    // The guards do count a mistyped password, on one machine.
    let mut status = in_terminal(lab, &["status", cluster.save()]);
    status.answer("Password for ops", "mistyped\r");
    status.wait_for("That was wrong");
    wait_until("both guards of one machine have counted", || {
        let failures = lab.run_on_all(LIST_FAILURES);
        let failures: Vec<_> = failures.values().filter(|text| !text.is_empty()).collect();
        matches!(failures[..], [text] if text.contains("faillock:") && text.contains("Total failed"))
    });
}

pub(crate) fn status_keeps_up_with_etcdctl_over_ssh(lab: &Lab) {
    const ROUNDS: usize = 21;
    let status = || {
        lab.quorate(&["status", &lab.file()]).assert_prints("All three members are up");
    };
    let health = |node| {
        let output =
            lab.ssh(node).arg(". /etc/profile.d/etcdctl.sh; etcdctl endpoint health").output();
        assert!(output.expect("ssh starts").status.success());
    };
    let by_hand = || {
        thread::scope(|scope| {
            for node in lab.nodes() {
                scope.spawn(move || health(node));
            }
        });
    };
    let seconds = |work: &dyn Fn()| {
        let started_at = Instant::now();
        work();
        started_at.elapsed().as_secs_f64()
    };

    let mut ratios = [(); ROUNDS].map(|()| seconds(&status) / seconds(&by_hand));
    ratios.sort_by(f64::total_cmp);
    speed::record_ratio("status, as a multiple of etcdctl over ssh", ratios[ROUNDS / 2], 1.5);
}

pub(crate) fn one_password_shows_the_backups_and_the_disks(lab: &Lab) {
    add_operator(lab);
    let mut cluster = Scenario::prepared(lab);
    cluster.backup = Some("schedule = 'yearly'".to_owned());
    cluster.run(&["up"]).assert_exit(0);
    lab.run_on_all(
        "printf 'Match User ops\\nPasswordAuthentication yes\\nPubkeyAuthentication no\\n' \
         >>/etc/ssh/sshd_config; systemctl try-restart ssh\n",
    );
    cluster.ssh_user = "ops";
    cluster.run(&["status"]).assert_prints("disk space");

    let mut status = in_terminal(lab, &["status", cluster.save()]);
    status.answer("Password for ops", &format!("{PASSWORD}\r"));
    let (code, screen) = status.wait_for_exit();
    assert_eq!(code, 0, "{screen}");
    assert!(screen.contains("first backup is due") && !screen.contains("disk space"), "{screen}");
}
