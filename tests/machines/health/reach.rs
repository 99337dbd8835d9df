//! Members that this computer cannot reach, and nodes whose sudo needs a password.

use std::fs;

use crate::{
    shared::session::Session,
    support::{
        application::Files,
        firewall::{Firewall, start_firewalld},
        lab::Lab,
        run::RunOutput,
        scenario::{N1, N2, N3, Scenario},
        screen::RIGHT,
    },
};

pub(super) const PASSWORD: &str = "correct-horse";

/// Creates the user `ops`, whose sudo needs [`PASSWORD`].
pub(super) fn add_operator(lab: &Lab) {
    lab.run_on_all(&format!(
        "set -e; useradd --create-home --groups sudo ops; echo ops:{PASSWORD} | chpasswd\n\
         cp -r /root/.ssh /home/ops; chown -R ops /home/ops/.ssh\n"
    ));
}

pub(super) fn in_terminal(lab: &Lab, arguments: &[&str]) -> Session {
    Session::open(lab, arguments, (120, 40))
}

fn status_without_login(lab: &Lab, cluster: &Scenario<'_>) -> RunOutput {
    let [known, aside] = ["known_hosts", "aside"].map(|name| lab.dir().join(name));
    fs::rename(&known, &aside).expect("the host keys");
    fs::remove_file(cluster.path("cluster.known_hosts")).expect("the team's host keys");
    let status = cluster.run(&["status"]);
    fs::rename(&aside, &known).expect("the host keys");
    status
}

pub(crate) fn ufw_firewalld_and_no_firewall_make_a_healthy_cluster(lab: &Lab) {
    lab.run_on(N1, "ufw allow 22/tcp && ufw --force enable\n");
    start_firewalld(lab, N2);
    add_operator(lab);
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.run(&["up"]).assert_exit(0);

    // A tunnel needs no sudo.
    for user in ["ops", "root"] {
        cluster.ssh_user = user;
        cluster
            .run(&["status"])
            .assert_exit(0)
            .assert_prints("All three members are up")
            .assert_prints("Port 2379 of icc-etcd-1 and icc-etcd-2 cannot be reached")
            .assert_prints("A firewall does not admit this computer");
    }
    status_without_login(lab, &cluster)
        .assert_exit(4)
        .assert_prints("icc-etcd-1 and icc-etcd-2 cannot be reached from this computer")
        .assert_prints("host key");
    Files::new("patroni")
        .connect(&cluster, &[])
        .assert_prints("all three members served a read")
        .assert_prints("over SSH")
        .assert_exit(0);

    let mut page = in_terminal(lab, &[]);
    page.answer("Enter open", "\r");
    page.wait_for("behind a firewall");
    page.wait_for("applications   Patroni");
    // Only an entry that the user has moved to keeps the selection during a fault.
    page.choose(RIGHT, "▸ Check again");
    let logins = || lab.run_on(N2, "journalctl -u ssh | grep -c Accepted\n").parse::<u32>();
    let before = logins().expect("a number");
    for _ in 0..3 {
        let size =
            |screen: &str| screen.lines().find(|row| row.contains("│ database")).map(str::to_owned);
        let last = size(&page.text());
        lab.run_on("icc-etcd-1", ". /etc/profile.d/etcdctl.sh; seq 100000 | etcdctl put filler\n");
        page.wait_until("the next poll", 3, |screen| size(screen) != last);
        assert!(page.text().contains(" HEALTHY "), "{}", page.text());
    }
    assert_eq!(logins(), Ok(before + 1), "only the test has logged in");

    lab.run_on(N2, "systemctl stop etcd\n");
    page.wait_for("icc-etcd-2 is down");
    assert!(page.text().contains("▸ Check again"), "{}", page.text());
    drop(page);
    cluster
        .run(&["status"])
        .assert_exit(4)
        .assert_prints("icc-etcd-2 is down")
        .assert_prints("etcd is stopped");
    Files::new("etcdctl").connect(&cluster, &[]).assert_exit(3).assert_prints("1 of 3 members");
}

pub(crate) fn a_machine_that_answers_nothing_is_reported_before_ssh_gives_up(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let _silence = Firewall::new(lab, N3, &["drop"]);
    cluster.await_serving(&[N1, N2]);
    let status = cluster.run(&["status"]);
    status.assert_exit(4).assert_prints("icc-etcd-3 does not answer");
    status.assert_prints("over SSH, the login gets no answer");
}

pub(crate) fn a_schedule_behind_a_sudo_password_is_seen_or_reported(lab: &Lab) {
    add_operator(lab);
    let mut cluster = Scenario::prepared(lab);
    cluster.backup = Some("schedule = 'yearly'".to_owned());
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["status"]).assert_exit(0).assert_prints("The first backup is due in");
    lab.run_on_all("systemctl start quorate-backup\n");

    // The timer of an earlier quorate publishes no summary. Without a terminal, nothing can be asked.
    lab.run_on_all("rm /var/lib/quorate-backup-summary\n");
    cluster.ssh_user = "ops";
    cluster.run(&["status"]).assert_exit(4).assert_prints("could not be checked: sudo");

    let status_asks_and_sees_the_backup = || {
        let mut status = in_terminal(lab, &["status", cluster.save()]);
        status.answer("sudo password for ops", &format!("{PASSWORD}\r"));
        let (code, screen) = status.wait_for_exit();
        assert_eq!(code, 0, "{screen}");
        assert!(screen.contains("Last backup:") && !screen.contains("could not be"), "{screen}");
    };
    status_asks_and_sees_the_backup();

    let mut check = in_terminal(lab, &["check", cluster.save(), "--plain"]);
    check.answer("sudo password for ops", &format!("{PASSWORD}\r"));
    check.wait_for("Last backup:");
    assert_eq!(check.wait_for_exit().0, 0);

    let rule = format!("ip saddr {} tcp dport 2379 drop", lab.own_address());
    let _firewalls = [N1, N2, N3].map(|node| Firewall::new(lab, node, &[&rule]));
    status_asks_and_sees_the_backup();
}
