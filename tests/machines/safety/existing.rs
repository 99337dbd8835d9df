//! Clusters that exist already: whatever happened to them, quorate does them no harm.

use std::collections::BTreeSet;

use crate::support::{
    lab::{Lab, wait_until},
    run::RunOutput,
    scenario::Scenario,
};

/// `etcdctl` for root on a member, with the values that quorate leaves there.
const ETCDCTL: &str = ". /etc/profile.d/etcdctl.sh; etcdctl";
const KEYS: usize = 1000;

/// The options that agree to move aside what is on these nodes.
fn aside(nodes: &BTreeSet<String>) -> Vec<&str> {
    nodes.iter().flat_map(|node| ["--move-aside", node]).collect()
}

/// The nodes that a text says to name after `--move-aside`.
fn advised(ran: &RunOutput) -> BTreeSet<String> {
    let all = ran.output();
    let word = |text: &str| text.chars().take_while(|c| c.is_alphanumeric() || *c == '-').collect();
    all.split("--move-aside ").skip(1).map(word).collect()
}

fn count(lab: &Lab, node: &str) -> usize {
    let keys = lab.run_on(node, &format!("{ETCDCTL} get key --prefix --keys-only | grep -c key\n"));
    keys.parse().expect("a number")
}

/// Every key is there, and every member answers.
fn assert_whole(lab: &Lab, members: usize) {
    let healthy = format!("{ETCDCTL} endpoint health --cluster 2>&1 | grep -c 'is healthy' || :\n");
    wait_until("all are healthy", || lab.run_on("icc-etcd-1", &healthy) == members.to_string());
    assert_eq!(count(lab, "icc-etcd-1"), KEYS);
}

fn write_keys(lab: &Lab) {
    // A transaction takes 128 changes.
    let puts = format!(
        "{ETCDCTL} version >/dev/null\n\
         for part in $(seq 0 9); do\n\
         \x20 {{ echo; for n in $(seq 100); do echo \"put key$part-$n value\"; done; echo; echo; }} |\n\
         \x20   etcdctl txn >/dev/null || exit 1\n\
         done\n"
    );
    lab.run_on("icc-etcd-1", &puts);
    assert_eq!(count(lab, "icc-etcd-1"), KEYS);
}

pub(crate) fn a_running_etcd_of_somebody_else_is_never_stopped(lab: &Lab) {
    let three = Scenario::file_only(lab, 3);
    // Debian's package starts an etcd by itself, in a directory of its own. One is in use.
    let install = "apt-get update -q; apt-get install -y -q etcd-server etcd-client\n";
    let put = "ETCDCTL_API=3 etcdctl put precious yes\n";
    lab.run_on("icc-etcd-1", &format!("{install}{put}"));
    lab.run_on("icc-etcd-2", install);
    let pid = "systemctl show etcd -p MainPID --value\n";
    let before = (lab.run_on("icc-etcd-1", pid), lab.run_on("icc-etcd-2", pid));
    let refused = three.run(&["up"]);
    refused.assert_exit(3).assert_prints("A cluster with 1 key is already on icc-etcd-1.");
    // Consent for one node is none for another.
    three.run(&["up", "--move-aside", "icc-etcd-2"]).assert_exit(3);
    assert_eq!((lab.run_on("icc-etcd-1", pid), lab.run_on("icc-etcd-2", pid)), before);
    // Neither does a reset stop it by the way.
    let reset = lab.quorate(&["reset", three.save(), "--plain", "--confirm", "practice"]);
    reset.assert_exit(3).assert_prints("icc-etcd-1 runs an etcd that belongs to another cluster");
    assert_eq!(lab.run_on("icc-etcd-1", put), "OK");

    lab.run_on("icc-etcd-1", "systemctl stop etcd\n");
    three.run(&["up"]).assert_exit(3).assert_prints("To keep the cluster");
    lab.run_on("icc-etcd-1", "ls /var/lib/etcd/default/member/wal\n");

    three.run(&["up", "--move-aside", "icc-etcd-1", "--move-aside", "icc-etcd-2"]).assert_exit(0);
    lab.run_on("icc-etcd-1", "grep -rq --include=db precious /var/lib/etcd*\n");
}

pub(crate) fn promise_11_no_advice_costs_an_existing_cluster_its_data(lab: &Lab) {
    let (five, six) = (Scenario::prepared(lab), Scenario::file_only(lab, 6));
    write_keys(lab);

    // One is replaced by hand, by the book.
    let url = |node: &str| format!("https://{}:2380", lab.address(node));
    let member = |words: &str| lab.run_on("icc-etcd-1", &format!("{ETCDCTL} member {words}\n"));
    let list = member("list");
    let id = list.lines().find(|line| line.contains("icc-etcd-5")).expect("a member");
    let id = id.split(',').next().expect("an ID");
    lab.run_on("icc-etcd-5", "systemctl stop etcd; rm -r /var/lib/etcd/member\n");
    member(&format!("remove {id}"));
    let add = |node: &str| {
        let words = format!("member add {node} --peer-urls={}", url(node));
        let mut answer = String::new();
        // etcd wants all others to have been connected for five seconds.
        wait_until("a member is added", || {
            let tried = lab.try_run_on("icc-etcd-1", &format!("{ETCDCTL} {words}\n"));
            answer = String::from_utf8_lossy(&tried.stdout).into_owned();
            tried.status.success()
        });
        let all = answer.lines().find(|line| line.starts_with("ETCD_INITIAL_CLUSTER="));
        all.expect("the members").to_owned()
    };
    let joins = |node: &str| {
        let all = add(node);
        let settings = format!(
            "sed -i -e '/^ETCD_INITIAL_CLUSTER=/d' -e 's/^\\(ETCD_INITIAL_CLUSTER_STATE\\)=.*/\\1=existing/' /etc/default/etcd\n\
             echo '{all}' >>/etc/default/etcd\nsystemctl enable -q etcd; systemctl start etcd\n"
        );
        lab.run_on(node, &settings);
    };
    joins("icc-etcd-5");
    assert_whole(lab, 5);
    let check = lab.quorate(&["check", five.save(), "--plain"]);
    assert!(matches!(check.code, 0), "a replaced member is no fault: {}", check.output());

    // A sixth is added by hand.
    let files = lab.run_on("icc-etcd-1", "tar -C / -cz etc/etcd etc/default/etcd | base64 -w0\n");
    let (first, sixth) = (lab.address("icc-etcd-1"), lab.address("icc-etcd-6"));
    lab.run_on(
        "icc-etcd-6",
        &format!(
            "systemctl mask etcd; apt-get update -q; apt-get install -y -q etcd-server etcd-client\n\
             systemctl unmask etcd; echo {files} | base64 -d | tar -C / -xz; chgrp -R etcd /etc/etcd\n\
             sed -i -e 's/{first}:/{sixth}:/g' -e 's/^ETCD_NAME=.*/ETCD_NAME=icc-etcd-6/' /etc/default/etcd\n"
        ),
    );
    joins("icc-etcd-6");
    assert_whole(lab, 6);

    let none = BTreeSet::new();
    for file in [&five, &six] {
        let check = lab.quorate(&["check", file.save(), "--plain"]);
        let plan = lab.quorate(&["plan", file.save(), "--live"]);
        let up = file.run(&["up"]);
        let said: BTreeSet<_> = [&check, &plan, &up].into_iter().flat_map(advised).collect();
        assert_whole(lab, 6);
        let again = file.run(&[&["up"], &aside(&said)[..]].concat());
        assert_whole(lab, 6);
        assert_eq!(said, none, "{}{}{}", check.output(), plan.output(), up.output());
        up.assert_exit(0);
        again.assert_exit(0);
    }
    lab.quorate(&["check", five.save(), "--plain"]).assert_exit(4).assert_prints("icc-etcd-6");
    lab.quorate(&["check", six.save(), "--plain"]).assert_exit(0);
}

/// When each etcd was down last, by the clock that all machines share.
fn outages(lab: &Lab) -> Vec<(u64, u64)> {
    let nodes = (1..=6).map(|n| format!("icc-etcd-{n}"));
    let times = "systemctl show etcd -p InactiveEnterTimestampMonotonic -p ActiveEnterTimestampMonotonic --value\n";
    let mut all: Vec<(u64, u64)> = nodes
        .map(|node| {
            let times = lab.run_on(&node, times);
            let mut times = times.lines().map(|time| time.parse().expect("a time"));
            let (one, other): (u64, u64) = (times.next().expect("one"), times.next().expect("two"));
            (one.min(other), one.max(other))
        })
        .collect();
    all.sort_unstable();
    all
}

fn one_at_a_time(lab: &Lab) {
    let outages = outages(lab);
    for pair in outages.windows(2) {
        assert!(pair[0].1 < pair[1].0, "two were down together: {outages:?}");
    }
}

pub(crate) fn promise_12_settings_and_certificates_restart_one_member_at_a_time(lab: &Lab) {
    let mut six = Scenario::prepared(lab);
    write_keys(lab);
    let everybody: BTreeSet<_> = (1..=6).map(|n| format!("icc-etcd-{n}")).collect();
    // A client URL that is missing is one of quorate's own settings.
    for node in &everybody {
        let change =
            "sed -i 's/,https:..localhost:2379//' /etc/default/etcd; systemctl restart etcd\n";
        lab.run_on(node, change);
    }
    six.run(&[&["up"], &aside(&everybody)[..]].concat()).assert_exit(0);
    one_at_a_time(lab);
    assert_whole(lab, 6);

    // Certificates of a new CA would cut the members off from each other if all changed at once.
    let new = six.new_ca();
    six.certificates = new.path().into();
    let check = six.run(&["check"]);
    check.assert_exit(4).assert_prints("The new CA is not applied yet");
    assert!(!check.output().contains("could not be compared"), "{}", check.output());
    six.run(&["up"]).assert_exit(0);
    one_at_a_time(lab);
    assert_whole(lab, 6);
    six.assert_no_changes();
}

/// etcd 3.3 has no learners, so the second member has a vote before it starts.
pub(crate) fn the_only_disk_left_is_enough_for_a_recovery(lab: &Lab) {
    let three = Scenario::prepared(lab);
    lab.run_on("icc-etcd-1", &format!("{ETCDCTL} put precious gold\n"));
    for node in ["icc-etcd-1", "icc-etcd-2"] {
        lab.run_on(
            node,
            "systemctl kill -s KILL etcd; systemctl stop etcd; rm -r /var/lib/etcd/member\n",
        );
    }
    lab.quorate(&["recover", three.save(), "--plain", "--yes"])
        .assert_exit(0)
        .assert_prints("is healthy");
    let gold = lab.run_on("icc-etcd-1", &format!("{ETCDCTL} get --print-value-only precious\n"));
    assert_eq!(gold, "gold");
    three.assert_no_changes();
}

pub(crate) fn promise_11_lost_disks_get_a_recovery_and_never_an_empty_cluster(lab: &Lab) {
    let five = Scenario::prepared(lab);
    let put = |key: &str| lab.run_on("icc-etcd-1", &format!("{ETCDCTL} put {key} gold\n"));
    put("precious");
    // What it misses, icc-etcd-5 has.
    lab.run_on("icc-etcd-4", "systemctl stop etcd\n");
    put("newest");
    for n in 1..=5 {
        let gone = if n <= 3 { "rm -r /var/lib/etcd/member" } else { ":" };
        lab.run_on(&format!("icc-etcd-{n}"), &format!("systemctl stop etcd; {gone}\n"));
    }
    let refused = five.run(&["up"]);
    refused
        .assert_exit(3)
        .assert_prints("Only 2 of 5 members still have their data")
        .assert_prints("quorate recover");
    assert_eq!(advised(&refused), BTreeSet::new());
    for n in 1..=5 {
        let state = lab.run_on(&format!("icc-etcd-{n}"), "systemctl is-active etcd || :\n");
        assert_ne!(state, "active", "icc-etcd-{n}");
    }

    // As after a power cut: each waits for a quorum, and says nothing to clients.
    for node in ["icc-etcd-4", "icc-etcd-5"] {
        lab.run_on(node, "systemctl start --no-block etcd\n");
    }
    let recovered = lab.quorate(&["recover", five.save(), "--plain", "--yes"]);
    recovered
        .assert_exit(0)
        .assert_prints("the data of icc-etcd-5, the newest that is left")
        .assert_prints("is healthy");
    for key in ["precious", "newest"] {
        assert_eq!(
            lab.run_on("icc-etcd-1", &format!("{ETCDCTL} get --print-value-only {key}\n")),
            "gold"
        );
    }
    five.assert_no_changes();
}
