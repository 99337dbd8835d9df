//! `up` brings a running cluster in line with its file while a client writes without pause.

use std::{fs, path::Path, time::Duration};

use crate::{
    speed,
    support::{
        client::Client,
        lab::{Lab, NODES, wait_until},
        releases::{PREVIOUS, VERSION},
        scenario::{ACCEPT_OLDER_FILE, Scenario},
    },
};

const ETCDCTL: &str = ". /etc/profile.d/etcdctl.sh; etcdctl";
/// How long clients may wait for a write.
const GAP: Duration = Duration::from_secs(1);
/// A gap this long is an outage, even on a busy computer.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// Five members and 10,000 keys.
fn five(lab: &Lab) -> Scenario<'_> {
    let five = Scenario::prepared(lab);
    let puts = format!(
        "{ETCDCTL} version >/dev/null\n\
         for part in $(seq 100); do\n\
         \x20 {{ echo; for n in $(seq 100); do echo \"put many/$part-$n value\"; done; echo; echo; }} |\n\
         \x20   etcdctl txn >/dev/null || exit 1\n\
         done\n"
    );
    lab.run_on("icc-etcd-1", &puts);
    five
}

/// Something happens to the cluster; then `up` resolves it with these options, and the next one has
/// nothing to do.
#[track_caller]
fn resolves(lab: &Lab, what: &str, file: &Scenario<'_>, options: &[&str], happens: impl FnOnce()) {
    resolves_for(&[lab.dir()], lab, what, file, options, happens);
}

/// The same for a client that has the certificates in these folders.
#[track_caller]
fn resolves_for(
    folders: &[&Path],
    lab: &Lab,
    what: &str,
    file: &Scenario<'_>,
    options: &[&str],
    happens: impl FnOnce(),
) {
    let nodes = ["icc-etcd-1", "icc-etcd-2"];
    let client = Client::with_certificates(lab, &what.replace(' ', "-"), &nodes, folders);
    happens();
    let up = file.run(&[&["up"], options].concat());
    let writes = client.finish(lab, "icc-etcd-1");
    up.assert_exit(0);
    println!(
        "{what}: {:.1} s, longest gap {} ms",
        up.elapsed.as_secs_f32(),
        writes.gap.as_millis()
    );
    record_gap(lab, what, writes.gap);
    file.assert_no_changes();
    file.run(&["check"]).assert_healthy();
}

#[track_caller]
fn record_gap(lab: &Lab, what: &str, gap: Duration) {
    speed::record_time(&format!("longest gap between writes, {what}"), gap, GAP);
    if gap > GAP {
        println!("{what}: {:#?}", elections(lab));
    }
    assert!(gap < WRITE_TIMEOUT, "{what}: no write for {gap:?}");
}

/// Each node's most recent elections, which explain most gaps.
fn elections(lab: &Lab) -> impl std::fmt::Debug {
    lab.run_on_all(
        "journalctl -u etcd -o short-precise | grep -E 'new election|MsgTimeoutNow' | tail -n 4\n",
    )
}

fn leader(lab: &Lab) -> String {
    let status = format!("{ETCDCTL} endpoint status --cluster 2>/dev/null\n");
    let status = lab.run_on("icc-etcd-1", &status);
    let leads = |line: &&str| line.split(", ").nth(4) == Some("true");
    let line = status.lines().find(leads).expect("a leader");
    let nodes = (1..=7).map(|n| format!("icc-etcd-{n}"));
    nodes.into_iter().find(|n| line.contains(&format!("{}:", lab.address(n)))).expect("its name")
}

/// One that does not lead, and that no client writes through: writes stop for an election if the leader dies.
fn follower(lab: &Lab) -> &'static str {
    if leader(lab) == "icc-etcd-5" { "icc-etcd-3" } else { "icc-etcd-5" }
}

pub(crate) fn a_member_comes_back_without_its_data_or_on_a_new_machine(lab: &Lab) {
    let five = five(lab);
    let gone = "systemctl stop etcd; rm -r /var/lib/etcd/member\n";
    resolves(lab, "data deleted", &five, &[], || drop(lab.run_on("icc-etcd-4", gone)));
    resolves(lab, "data deleted under a running etcd", &five, &[], || {
        drop(lab.run_on("icc-etcd-4", "rm -r /var/lib/etcd/member\n"));
    });
    let dies = follower(lab);
    resolves(lab, "a new machine", &five, &[], || {
        lab.practice(&["new", dies, "--yes"]).assert_exit(0);
    });
    resolves(lab, "two are stopped", &five, &[], || {
        for node in ["icc-etcd-3", "icc-etcd-4"] {
            lab.run_on(node, "systemctl stop etcd\n");
        }
    });
}

pub(crate) fn members_join_and_leave_the_leader_included(lab: &Lab) {
    let five = five(lab);
    let seven = Scenario::file_only(lab, 7);
    resolves(lab, "seven", &seven, &[], || ());
    // The leader is one of those that leave.
    let leaves = leader(lab);
    let other = if leaves == "icc-etcd-6" { "icc-etcd-7" } else { "icc-etcd-6" };
    let mut fewer = Scenario::file_only(lab, 7);
    fewer.nodes.retain(|node| *node != leaves && *node != other);
    // A folder without the lock may not undo the addition.
    fs::copy(seven.lock(), fewer.lock()).expect("cluster.lock");
    fewer
        .run(&["up"])
        .assert_exit(0)
        .assert_prints("is not in the cluster file")
        .assert_prints(&format!("--remove {other}"));
    let options = ["--remove", &leaves, "--remove", other];
    let client = Client::start(lab, "fewer", &fewer.nodes[..2]);
    fewer.run(&[&["up"], &options[..]].concat()).assert_exit(0);
    let writes = client.finish(lab, fewer.nodes[0]);
    println!("two leave, {leaves} led: longest gap {} ms", writes.gap.as_millis());
    record_gap(lab, "two leave", writes.gap);
    fewer.assert_no_changes();
    fewer.run(&["check"]).assert_healthy();
    // Those that left come back with the data of members that no longer exist.
    resolves(lab, "seven again", &seven, &[ACCEPT_OLDER_FILE], || ());
    let six_and_seven = ["--remove", "icc-etcd-6", "--remove", "icc-etcd-7", ACCEPT_OLDER_FILE];
    resolves(lab, "five again", &five, &six_and_seven, || ());
}

/// From Debian's package on, one minor version after the other, as far as there are releases.
pub(crate) fn an_upgrade_costs_no_write(lab: &Lab) {
    let mut five = five(lab);
    for version in [PREVIOUS, VERSION] {
        five.version = Some(version);
        resolves(lab, &format!("to v{version}"), &five, &[], || ());
        lab.quorate(&["check", five.save(), "--plain", "-v"])
            .assert_prints(&format!(" · etcd {version} · "));
    }
    // The package would delete the data if it were purged now.
    lab.run_on(
        "icc-etcd-1",
        "DEBIAN_FRONTEND=noninteractive apt-get purge -y -q etcd-server etcd-client\n",
    );
    five.assert_no_changes();
}

pub(crate) fn a_setting_restarts_one_member_at_a_time(lab: &Lab) {
    let mut five = five(lab);
    five.settings = "quota-backend-bytes = 4294967296";
    resolves(lab, "a setting", &five, &[], || ());
    five.edit("name = \"icc-", "name = \"");
    five.run(&["up", "-v"]).assert_exit(0).assert_prints("| etcd-1 ");
    five.assert_no_changes();
    five.undo_edits();
    five.settings = "";
    resolves(lab, "the old setting", &five, &[], || ());
    lab.quorate(&["plan", five.save(), "--live"]).assert_exit(0).assert_prints("No changes");
    let process = "systemctl show etcd -p MainPID --value\n";
    let before = lab.run_on_all(process);
    resolves(lab, "a restart", &five, &[], || {
        five.run(&["restart"]).assert_exit(0);
    });
    assert!(
        lab.run_on_all(process).iter().all(|(node, pid)| before[node] != *pid),
        "all were restarted"
    );
    assert_election_timeout_keeps_leader(lab);
    for (node, environment) in lab.run_on_all("systemctl show-environment\n") {
        assert!(!environment.contains("ETCD_"), "{node}: {environment}");
    }
}

/// A restarted member's election timeout can expire before it hears from the leader. That is rare, so
/// this forces the timeout with a partition.
fn assert_election_timeout_keeps_leader(lab: &Lab) {
    let term = format!("{ETCDCTL} endpoint status -w fields | grep -m 1 RaftTerm\n");
    let node = follower(lab);
    let before = lab.run_on(node, &term);
    let partition = format!(
        "since=$(date +%s)\n\
         routes() {{ for peer in {peers}; do ip route \"$1\" blackhole \"$peer\"; done; }}\n\
         routes add\n\
         timeout 30 sh -c \"until journalctl -u etcd -S @$since | grep -q 'new election'; do sleep 0.2; done\" &&\n\
         routes del\n",
        peers = NODES
            .iter()
            .filter(|peer| **peer != node)
            .map(|peer| lab.address(peer) + " ")
            .collect::<String>(),
    );
    lab.run_on(node, &partition);
    wait_until("the member has rejoined", || {
        lab.run_on(node, &format!("{ETCDCTL} get key >/dev/null 2>&1; echo $?\n")) == "0"
    });
    assert_eq!(lab.run_on(node, &term), before);
}

pub(crate) fn new_certificates_and_a_new_ca_cost_no_write(lab: &Lab) {
    let mut five = five(lab);
    let old_ca_dir = lab.dir();
    lab.quorate(&["certs", "renew", five.save()]).assert_exit(0);
    let process = "systemctl show etcd -p MainPID --value\n";
    let before = lab.run_on_all(process);
    resolves(lab, "certificates renewed", &five, &[], || ());
    assert_eq!(lab.run_on_all(process), before, "that needs no restart");

    let new = five.new_ca();
    five.certificates = new.path().into();
    resolves_for(&[old_ca_dir, new.path()], lab, "a new CA", &five, &[], || ());
    five.certificates = old_ca_dir.into();
    resolves_for(&[old_ca_dir, new.path()], lab, "the old CA again", &five, &[], || ());
}

pub(crate) fn members_get_new_addresses_or_machines(lab: &Lab) {
    let five = five(lab);
    // A leader that vanishes stops writes for as long as an election takes.
    let node = if leader(lab) == "icc-etcd-4" { "icc-etcd-3" } else { "icc-etcd-4" };
    let (old, new) = (lab.address(node), lab.other_address(node));
    let mut moved = Scenario::file_only(lab, 5);
    moved.moved.push(node);
    let certificates = moved.issue(&[]);
    moved.certificates = certificates.path().into();
    resolves(lab, "a new address", &moved, &["--accept-new-host-keys"], || {
        lab.change_address(node, &old, &new);
    });
    resolves(lab, "the old address", &five, &[ACCEPT_OLDER_FILE], || {
        lab.change_address(node, &new, &old);
    });

    // A new machine has another host key.
    let known = fs::read(lab.dir().join("known_hosts")).expect("the host keys");
    let dies = follower(lab);
    resolves(lab, "a machine that is replaced", &five, &[], || {
        lab.practice(&["new", dies, "--yes"]).assert_exit(0);
        fs::write(lab.dir().join("known_hosts"), known).expect("the old ones");
        five.run(&["up"])
            .assert_exit(1)
            .assert_prints("has changed")
            .assert_prints(&format!("quorate replace {dies}"));
        five.run(&["replace", dies, "--accept-new-host-keys"]).assert_exit(0);
    });
}

/// Each machine has both addresses for a while. That is the careful way to move a cluster.
pub(crate) fn members_move_while_their_old_addresses_still_work(lab: &Lab) {
    let five = five(lab);
    let mut moved = Scenario::file_only(lab, 5);
    for node in NODES {
        let new = lab.other_address(node);
        lab.run_on(node, &format!("ip addr add {new}/24 dev host0\n"));
        moved.moved.push(node);
    }
    let certificates = moved.issue(&[]);
    moved.certificates = certificates.path().into();
    let both = NODES.iter().flat_map(|node| [lab.address(node), lab.other_address(node)]);
    let both: Vec<_> = both.collect();
    for (what, file) in [("there", &moved), ("back", &five)] {
        let client = Client::at_addresses(&both, &format!("moves-{what}"), &[lab.dir()]);
        let up = file.run(&["up", "--accept-new-host-keys", ACCEPT_OLDER_FILE]);
        let writes = client.finish(lab, "icc-etcd-1");
        up.assert_exit(0);
        println!("moves {what}: {:.1} s, {} ms", up.elapsed.as_secs_f32(), writes.gap.as_millis());
        record_gap(lab, what, writes.gap);
        file.assert_no_changes();
    }
    for node in NODES {
        lab.run_on(node, &format!("ip addr del {}/24 dev host0\n", lab.other_address(node)));
    }
}

pub(crate) fn what_was_changed_by_hand_is_continued(lab: &Lab) {
    let five = five(lab);
    let member = |words: &str| lab.run_on("icc-etcd-1", &format!("{ETCDCTL} member {words}\n"));
    let id = |node: &str| {
        let list = member("list");
        let line = list.lines().find(|line| line.contains(&format!("{}:2380", lab.address(node))));
        line.expect("a member").split(',').next().expect("an ID").to_owned()
    };
    let add = |node: &str| {
        let words =
            format!("{ETCDCTL} member add {node} --peer-urls=https://{}:2380\n", lab.address(node));
        // etcd wants all others to have been connected for five seconds.
        wait_until("a member is added", || lab.try_run_on("icc-etcd-1", &words).status.success());
    };
    let gone = follower(lab);
    resolves(lab, "removed and added again by hand", &five, &[], || {
        let words = format!("{ETCDCTL} member remove {}\n", id(gone));
        wait_until("a member is removed", || lab.try_run_on("icc-etcd-1", &words).status.success());
        add(gone);
    });
    let six = Scenario::file_only(lab, 6);
    resolves(lab, "added by hand, then in the file", &six, &[], || add("icc-etcd-6"));
    resolves(lab, "five once more", &five, &["--remove", "icc-etcd-6", ACCEPT_OLDER_FILE], || ());
    assert_eq!(member("list").lines().count(), NODES.len());
}
