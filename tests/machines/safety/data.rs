//! Histories that lose data with other tools: no acknowledged write is lost, no second cluster appears.

use std::fs;

use crate::support::{
    lab::{Lab, wait_until},
    scenario::{ACCEPT_OLDER_FILE, Scenario},
};

const ETCDCTL: &str = ". /etc/profile.d/etcdctl.sh; etcdctl";

fn put(lab: &Lab, node: &str, key: &str) {
    lab.run_on(node, &format!("{ETCDCTL} put {key} gold\n"));
}

fn has(lab: &Lab, node: &str, key: &str) -> bool {
    lab.run_on(node, &format!("{ETCDCTL} get {key}\n")).ends_with("gold")
}

/// Two miss the last write, and two others come back with old disks: only one has it.
pub(crate) fn a_disk_from_a_backup_does_not_outvote_the_last_write(lab: &Lab) {
    let five = Scenario::prepared(lab);
    put(lab, "icc-etcd-1", "old");
    for node in ["icc-etcd-2", "icc-etcd-3"] {
        let copy =
            "systemctl stop etcd; cp -a /var/lib/etcd/member /root/backup; systemctl start etcd\n";
        lab.run_on(node, copy);
    }
    for node in ["icc-etcd-4", "icc-etcd-5"] {
        lab.run_on(node, "systemctl stop etcd\n");
    }
    put(lab, "icc-etcd-1", "precious");
    for node in ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3"] {
        lab.run_on(node, "systemctl stop etcd\n");
    }
    for node in ["icc-etcd-2", "icc-etcd-3"] {
        lab.run_on(node, "rm -r /var/lib/etcd/member; mv /root/backup /var/lib/etcd/member\n");
    }
    five.run(&["up"]).assert_exit(0).assert_prints("with the newest data");
    assert!(has(lab, "icc-etcd-4", "precious"), "the last write");
    five.assert_no_changes();
}

/// The file names other machines, while the old ones still serve.
pub(crate) fn fresh_machines_do_not_become_a_second_cluster(lab: &Lab) {
    let mut three = Scenario::prepared(lab);
    put(lab, "icc-etcd-1", "precious");
    three.nodes = vec!["icc-etcd-5", "icc-etcd-6", "icc-etcd-7"];
    three
        .run(&["up"])
        .assert_exit(3)
        .assert_prints("none of these machines is in it")
        .assert_prints("icc-etcd-1 (https:");
    let state = "systemctl is-active etcd || :\n";
    assert_ne!(lab.run_on("icc-etcd-5", state), "active");

    // With the old members in the file, the new ones join; then the old ones can leave.
    three.nodes =
        vec!["icc-etcd-1", "icc-etcd-2", "icc-etcd-3", "icc-etcd-5", "icc-etcd-6", "icc-etcd-7"];
    three.run(&["up"]).assert_exit(0);
    three.nodes = vec!["icc-etcd-5", "icc-etcd-6", "icc-etcd-7"];
    let old = ["--remove", "icc-etcd-1", "--remove", "icc-etcd-2", "--remove", "icc-etcd-3"];
    three.run(&[&["up"], &old[..]].concat()).assert_exit(0);
    assert!(has(lab, "icc-etcd-5", "precious"));
}

/// One machine is off. A stopped member starts, and a setting changes, all the same.
pub(crate) fn a_machine_that_is_off_does_not_block_the_others(lab: &Lab) {
    let mut five = Scenario::prepared(lab);
    lab.try_run_on("icc-etcd-5", "poweroff\n");
    wait_until("it is off", || !lab.try_run_on("icc-etcd-5", "true\n").status.success());
    lab.run_on("icc-etcd-4", "systemctl stop etcd\n");
    five.settings = "quota-backend-bytes = 4294967296";
    five.run(&["up"]).assert_exit(1).assert_prints("icc-etcd-5 cannot be used");
    for node in ["icc-etcd-1", "icc-etcd-4"] {
        let runs = "tr '\\0' '\\n' </proc/$(systemctl show etcd -p MainPID --value)/environ\n";
        assert!(lab.run_on(node, runs).contains("ETCD_QUOTA_BACKEND_BYTES=4294967296"), "{node}");
    }
    lab.up();
    five.run(&["up"]).assert_exit(0);
}

/// Others set the cluster up: its peer URLs are host names, where the file has addresses.
pub(crate) fn members_with_names_in_their_urls_are_the_same_members(lab: &Lab) {
    let three = Scenario::prepared(lab);
    put(lab, "icc-etcd-1", "precious");
    let nodes: Vec<_> = (1..=3).map(|n| format!("icc-etcd-{n}")).collect();
    let hosts = nodes.iter().map(|node| format!("{} {node}\\n", lab.address(node)));
    let hosts = format!("printf '{}' >>/etc/hosts\n", hosts.collect::<String>());
    for node in &nodes {
        lab.run_on(node, &hosts);
    }
    for node in &nodes {
        let member_id =
            format!("$({ETCDCTL} member list | grep '{}:2380' | cut -d, -f1)", lab.address(node));
        let update =
            format!("{ETCDCTL} member update {member_id} --peer-urls=https://{node}:2380\n");
        wait_until("its name is listed", || lab.try_run_on("icc-etcd-1", &update).status.success());
    }
    let list = format!("{ETCDCTL} member list\n");
    let before = lab.run_on("icc-etcd-1", &list);
    assert_eq!(before.matches("https://icc-etcd-").count(), 3, "{before}");
    three.assert_no_changes();
    assert_eq!(lab.run_on("icc-etcd-1", &list), before);
    assert!(has(lab, "icc-etcd-3", "precious"));
}

/// Two machines with the data of one member would both vote.
pub(crate) fn a_copy_of_a_member_is_never_started(lab: &Lab) {
    let mut three = Scenario::prepared(lab);
    for n in 1..=3 {
        lab.run_on(&format!("icc-etcd-{n}"), "systemctl stop etcd\n");
    }
    let copy = lab.run_on("icc-etcd-3", "tar -C /var/lib/etcd -czS member | base64 -w0\n");
    let unpack =
        format!("mkdir -p /var/lib/etcd; echo {copy} | base64 -d | tar -C /var/lib/etcd -xz\n");
    lab.run_on("icc-etcd-4", &unpack);
    three.nodes.push("icc-etcd-4");
    three
        .run(&["up"])
        .assert_exit(3)
        .assert_prints("icc-etcd-3")
        .assert_prints("icc-etcd-4")
        .assert_prints("same member");
    for node in ["icc-etcd-3", "icc-etcd-4"] {
        assert_ne!(lab.run_on(node, "systemctl is-active etcd || :\n"), "active", "{node}");
    }
    lab.run_on("icc-etcd-4", "rm -r /var/lib/etcd/member\n");
    three.nodes.pop();
    three.run(&["up"]).assert_exit(0);
}

/// Two machines have swapped their addresses, and the file follows. Of five members, the others keep the
/// quorum; of three, the last one has none until they are back.
pub(crate) fn swapped_addresses_are_no_new_members(lab: &Lab) {
    for count in [5, 3] {
        let mut members = Scenario::file_only(lab, count);
        members.run(&["up"]).assert_exit(0);
        put(lab, "icc-etcd-3", "precious");
        let urls = format!("{ETCDCTL} member list | cut -d, -f1,3,4 | sort\n");
        let before = lab.run_on("icc-etcd-3", &urls);
        let pair = ["icc-etcd-1", "icc-etcd-2"];
        let [one, two] = pair.map(|node| lab.address(node));
        let swapped =
            |text: &str| text.replace(&one, "other").replace(&two, &one).replace("other", &two);
        swap(lab, pair, swapped);
        members.edit(&one, "SWAPPED");
        members.edit(&two, &one);
        members.edit("SWAPPED", &two);
        members.run(&["up"]).assert_exit(0);
        assert_eq!(lab.run_on("icc-etcd-3", &urls), swapped(&before), "the same members");
        members.assert_no_changes();

        swap(lab, pair, swapped);
        members.undo_edits();
        members.run(&["up"]).assert_exit(0);
        assert_eq!(lab.run_on("icc-etcd-3", &urls), before, "the same members");
        assert!(has(lab, "icc-etcd-1", "precious"));
        members.reset();
    }
}

fn swap(lab: &Lab, nodes: [&str; 2], swapped: impl Fn(&str) -> String) {
    let [one, two] = nodes.map(|node| lab.address(node));
    // The machines that have these addresses now.
    let hosts = nodes.map(|node| lab.run_on(node, "hostname\n"));
    let address = |host: &str, what, address: &str| {
        lab.in_network_of(host, &["ip", "addr", what, &format!("{address}/24"), "dev", "host0"]);
    };
    // Both give up their own first. If one address were on two machines, even for a moment, others could look
    // for its owner on the wrong one for up to a minute.
    address(&hosts[0], "del", &one);
    address(&hosts[1], "del", &two);
    for (host, other) in hosts.iter().zip([&two, &one]) {
        address(host, "add", other);
        lab.in_network_of(host, &["ip", "neigh", "flush", "all"]);
    }
    // Each answers with the other's host key.
    let keys = lab.dir().join("known_hosts");
    let text = fs::read_to_string(&keys).expect("the host keys");
    fs::write(keys, swapped(&text)).expect("the host keys");
    for (node, other) in nodes.iter().zip(hosts.iter().rev()) {
        wait_until("it has the other's address", || {
            lab.try_run_on(node, "hostname\n").stdout == format!("{other}\n").as_bytes()
        });
    }
}

/// Two of three were replaced, and the last one has stopped. Somebody has a file from before that.
pub(crate) fn an_old_file_does_not_revive_those_that_left(lab: &Lab) {
    let (old, mut new) = (Scenario::file_only(lab, 3), Scenario::prepared(lab));
    // The leader is among those that leave, so that no node in the file leads.
    let lead = format!(
        ". /etc/profile.d/etcdctl.sh\n\
         id=$(etcdctl member list | grep icc-etcd-3 | cut -d, -f1)\n\
         for url in $(etcdctl member list | cut -d, -f5); do\n\
         \x20 etcdctl --endpoints \"$url\" move-leader \"$id\" >/dev/null 2>&1 || :\n\
         done\n\
         etcdctl --endpoints https://{}:2379 endpoint status | cut -d, -f5\n",
        lab.address("icc-etcd-3")
    );
    wait_until("icc-etcd-3 leads", || lab.run_on("icc-etcd-1", &lead).trim() == "true");
    new.nodes = vec!["icc-etcd-1", "icc-etcd-4", "icc-etcd-5"];
    new.run(&["up", "--remove", "icc-etcd-2", "--remove", "icc-etcd-3"]).assert_exit(0);
    put(lab, "icc-etcd-4", "precious");
    lab.run_on("icc-etcd-1", "systemctl stop etcd\n");
    let ids = format!("{ETCDCTL} member list | cut -d, -f1,3 | sort\n");
    let before = lab.run_on("icc-etcd-4", &ids);
    old.run(&["up"]).assert_exit(1);
    assert_eq!(lab.run_on("icc-etcd-4", &ids), before, "the same members");
    assert!(has(lab, "icc-etcd-4", "precious"));

    // By the old file alone, only one member still has its data. It finds the others all the same.
    fs::remove_file(old.lock()).expect("the failed run has stored the members");
    lab.run_on("icc-etcd-1", "systemctl stop etcd\n");
    for left in ["icc-etcd-2", "icc-etcd-3"] {
        lab.run_on(left, "systemctl stop etcd; rm -rf /var/lib/etcd/member\n");
    }
    old.run(&["up"]).assert_exit(3).assert_prints("Only 1 of 3 members still have their data");
    // The rest of the plan would then undo the change of members.
    lab.quorate(&["recover", old.save(), "--plain", "--yes"])
        .assert_exit(1)
        .assert_prints(ACCEPT_OLDER_FILE);
    let after = lab.run_on("icc-etcd-4", &ids);
    assert!(before.lines().all(|member| after.contains(member)), "{before} {after}");
    assert!(has(lab, "icc-etcd-4", "precious"));
    // The old copy has changed a node since the new one's last run.
    new.run(&["up", ACCEPT_OLDER_FILE]).assert_exit(0);
    assert!(has(lab, "icc-etcd-1", "precious"));
}
