//! Members and clients can still open new connections after addresses or firewalls have changed.
//!
//! The members start at other addresses, and move to those at which the lab reaches its machines.

use tempfile::TempDir;

use super::rules::is_open;
use crate::support::{
    firewall::start_firewalld,
    lab::Lab,
    run::RunOutput,
    scenario::{N1, N2, N3, Scenario},
};

const UP: [&str; 2] = ["up", "--accept-new-host-keys"];
const RICH_RULES: &str = "firewall-cmd --list-all-zones | grep 'priority=\"2379\"' || :\n";

/// Makes the other address the first one of each machine, and sets up the cluster there.
pub(crate) fn set_up_at_other_addresses(
    cluster: &mut Scenario<'_>,
    nodes: &[&'static str],
) -> TempDir {
    let lab = cluster.lab();
    for node in nodes {
        let original = format!("{}/24", lab.address(node));
        lab.change_address(node, &lab.address(node), &lab.other_address(node));
        lab.in_network_of(node, &["ip", "address", "add", &original, "dev", "host0"]);
    }
    cluster.moved = nodes.to_vec();
    let certificates = cluster.renew_certificates();
    cluster.run(&UP).assert_exit(0);
    certificates
}

/// Moves the members, follows the advice about their old addresses, and restarts all of them.
pub(crate) fn move_and_follow_advice(
    cluster: &mut Scenario<'_>,
    meanwhile: impl FnOnce(&Scenario<'_>, &RunOutput),
) -> TempDir {
    let (lab, moved) = (cluster.lab(), std::mem::take(&mut cluster.moved));
    let certificates = cluster.renew_certificates();
    let up = cluster.run(&UP);
    up.assert_exit(0);
    assert!(!up.output().contains("closes 2379"), "{}", up.output());
    meanwhile(cluster, &up);
    restart_each(cluster);
    cluster.run(&["check"]).assert_exit(0);

    let client = cluster.client();
    for node in &moved {
        lab.run_on(node, &printed(&up, &format!("On {node}: `"), "systemctl start etcd"));
        cluster.await_serving(&cluster.nodes);
    }
    let closes = format!("closes 2379 and 2380 to {}", lab.other_address(moved[0]));
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints(&closes);
    restart_each(cluster);
    cluster.assert_healthy(client);
    certificates
}

fn restart_each(cluster: &Scenario<'_>) {
    for node in &cluster.nodes {
        cluster.on(&[node], "timeout 30 systemctl restart etcd\n");
    }
    cluster.assert_new_connections_write();
}

/// The commands that a run has printed after `before`, up to the end of `last`.
#[track_caller]
fn printed(run: &RunOutput, before: &str, last: &str) -> String {
    let text = run.output().split_whitespace().collect::<Vec<_>>().join(" ");
    let commands = text.split_once(before).and_then(|(_, rest)| rest.split_once(last));
    format!("{}{last}\n", commands.unwrap_or_else(|| panic!("{before}…{last}: {text}")).0)
}

pub(crate) fn all_members_move_behind_ufw(lab: &Lab) {
    lab.run_on_all("ufw allow 22/tcp && ufw --force enable\n");
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.settings = "listen-metrics-urls = \"http://0.0.0.0:2381\"";
    cluster.firewall_clients = Some(vec![lab.own_address()]);
    let _old = set_up_at_other_addresses(&mut cluster, &[N1, N2, N3]);
    let _new = move_and_follow_advice(&mut cluster, |cluster, _| {
        restart_each(cluster);
        // The cluster lives on its open connections, until `up` repairs it.
        for old in [N1, N2, N3].map(|node| lab.other_address(node)) {
            let rule = format!("allow proto tcp from {old} port 1024:65535 to any port 2379:2380");
            lab.run_on_all(&format!("ufw delete {rule}\n"));
        }
        let opens = format!("opens 2379 and 2380 to {}", lab.other_address(N1));
        cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints(&opens);
    });
    assert!(!is_open(lab, N1, 2381));
    follow_ufws_settings(&mut cluster);
}

/// ufw is stopped on the second node, and has no IPv6 on the third. Then the first denies a client.
fn follow_ufws_settings(cluster: &mut Scenario<'_>) {
    let (lab, this_computer) = (cluster.lab(), cluster.lab().own_address());
    lab.run_on(N2, "systemctl stop ufw\n");
    lab.run_on(N3, "sed -i 's/^IPV6=.*/IPV6=no/' /etc/default/ufw && ufw reload\n");
    cluster.firewall_clients = None;
    cluster.firewall_table =
        format!("[firewall]\nclients = ['fd00:5::/64']\nmetrics = ['{this_computer}']\n");
    cluster
        .run(&["up"])
        .assert_exit(0)
        .assert_prints(&format!("ufw on {N3} cannot admit fd00:5::/64"))
        .assert_prints(&format!("The firewalls stop admitting {this_computer} on port 2379"));
    lab.run_on(N2, "ufw status | grep -q inactive && systemctl start ufw\n");
    for node in [N1, N2, N3] {
        assert!(is_open(lab, node, 2381) && !is_open(lab, node, 2379), "{node}");
    }

    lab.run_on(N1, &format!("ufw deny proto tcp from {this_computer} to any port 2379\n"));
    cluster.firewall_table = format!("[firewall]\nclients = ['{this_computer}']\n");
    let up = cluster.run(&["up"]);
    up.assert_exit(0)
        .assert_prints(&format!("A rule of yours in ufw on {N1} denies {this_computer}"));
    assert!(!is_open(lab, N1, 2379) && is_open(lab, N2, 2379) && !is_open(lab, N2, 2381));
    cluster.run(&["check"]).assert_exit(4);
    lab.run_on(N1, &printed(&up, &format!("run on {N1}: "), "port 2379"));
    assert!(is_open(lab, N1, 2379));
    cluster.run(&["check"]).assert_exit(0);
}

pub(crate) fn one_member_moves_behind_ufw_and_firewalld_that_were_opened_by_hand(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    start_firewalld(lab, N2);
    let this_computer = lab.own_address().to_string();
    for source in [this_computer, lab.address(N1), lab.address(N2), lab.other_address(N3)] {
        cluster
            .on(&[N1, N3], &format!("ufw allow proto tcp from {source} to any port 2379:2380\n"));
        let rule =
            format!("rule family=ipv4 source address={source} port port=2379-2380 protocol=tcp");
        lab.run_on(N2, &format!("firewall-cmd --add-rich-rule='{rule} accept'\n"));
    }
    cluster.on(&[N1, N3], "ufw allow 22/tcp && ufw --force enable\n");
    let _old = set_up_at_other_addresses(&mut cluster, &[N3]);
    assert_eq!(lab.run_on(N2, RICH_RULES), "");
    let _new = move_and_follow_advice(&mut cluster, |_, _| ());
    follow_firewallds_settings(&mut cluster);
}

fn follow_firewallds_settings(cluster: &mut Scenario<'_>) {
    let (lab, this_computer) = (cluster.lab(), cluster.lab().own_address());
    let firewalld = |options: &str| lab.run_on(N2, &format!("firewall-cmd {options}\n"));
    // A stopped firewalld comes back at the next boot, without the runtime rules from above.
    lab.run_on(N2, "systemctl stop firewalld\n");
    cluster.firewall_table = format!("[firewall]\nclients = ['{this_computer}']\n");
    cluster.run(&["up"]).assert_exit(0).assert_prints("changes firewalld (zone public)");
    start_firewalld(lab, N2);
    assert!(is_open(lab, N2, 2379));

    // Podman adds such a source while a container runs.
    firewalld("--zone=trusted --add-source=10.88.0.0/16");
    firewalld("--zone=internal --add-source=10.89.0.0/16");
    cluster.run(&["check"]).assert_exit(0);

    firewalld("--permanent --zone=work --add-interface=host+");
    firewalld("--permanent --new-zone=quarantine");
    firewalld("--permanent --zone=quarantine --set-target=DROP");
    firewalld("--permanent --zone=quarantine --add-source=10.0.9.0/24");
    firewalld("--reload");
    assert!(!is_open(lab, N2, 2379));
    cluster.run(&["up"]).assert_exit(0).assert_prints("changes firewalld (zone work)");
    assert!(is_open(lab, N2, 2379));

    cluster.firewall_table = format!("[firewall]\nclients = ['{this_computer}', '10.0.0.0/16']\n");
    let refusal = cluster.refuses(&["up"]);
    refusal.assert_prints(&format!("zone quarantine on {N2} blocks 10.0.9.0/24"));
    let runtime = printed(&refusal, &format!("run on {N2}: "), "accept'");
    lab.run_on(N2, &runtime);
    cluster.run(&["up"]).assert_exit(0);
    assert!(!firewalld("--zone=quarantine --list-rich-rules").contains("10.0.0.0/16"));

    firewalld("--zone=work --add-rich-rule='rule service name=etcd-client reject'");
    assert!(!is_open(lab, N2, 2379));
    let denies = format!("A rule of yours in firewalld (zone work) on {N2} denies");
    cluster.run(&["check"]).assert_prints(&denies);
    firewalld("--reload");
    restart_each(cluster);
}
