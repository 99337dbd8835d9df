//! Killed, interrupted, or cut off: running again is the only way on, and it is enough.

use std::cell::Cell;

use quorate::logic::{record::Event, script::Step};

use crate::support::{
    background::BackgroundRun,
    lab::{Lab, MANAGED_FILES, wait_until},
    run::is_task_end,
    scenario::Scenario,
};

/// What a member's settings say before and after it has joined, and that the two other lines are there.
const SETTLED: &str = "\
sort /etc/default/etcd | grep -v -e '^ETCD_INITIAL_CLUSTER\\(_STATE\\)\\?=' -e '^# Rewritten after the join' | sha256sum
grep -c '^ETCD_INITIAL_CLUSTER\\(_STATE\\)\\?=' /etc/default/etcd
";

/// `up`, killed when that happens, leaves no file half written; `up` again ends healthy.
fn killed_when(lab: &Lab, packages: bool, what: &str, when: impl Fn(&Event) -> bool) {
    let sums = format!("for f in {MANAGED_FILES}; do [ ! -e $f ] || sha256sum $f; done\n");
    let whole = lab.run_on_all(&sums);
    let settled = lab.run_on_all(SETTLED);
    lab.reset(packages);
    let comments = lab.run_on("icc-etcd-1", "sha256sum /etc/default/etcd || :\n");

    // The fixture was set up from such a file, and so has the defaults that the practice machines' own lacks.
    let cluster = Scenario::file_only(lab, 3);
    let mut going =
        BackgroundRun::spawn(&mut lab.program(&["up", cluster.save(), "--json", "--yes"]));
    going.wait_for_event(what, when);
    going.kill();
    for node in lab.nodes() {
        for line in lab.run_on(node, &sums).lines() {
            // The package's own settings are comments alone, and whole as well. Those of a member that
            // has not joined yet differ in two lines and a comment.
            let settings = line.ends_with(" /etc/default/etcd");
            let right = whole[node].contains(line)
                || line == comments
                || bare(lab, node, line)
                || settings && lab.run_on(node, SETTLED) == settled[node];
            assert!(right, "half written on {node}: {line}");
        }
    }
    cluster.run(&["up"]).assert_exit(0).assert_prints("practice is healthy");
    for node in lab.nodes() {
        assert_eq!(lab.run_on(node, &sums), whole[node], "{node}");
        assert_eq!(
            lab.run_on(node, "ls -A /etc/etcd /etc/default /etc/profile.d | grep new || :\n"),
            ""
        );
    }
}

/// Settings that set nothing.
fn bare(lab: &Lab, node: &str, line: &str) -> bool {
    let settings = line.ends_with(" /etc/default/etcd");
    settings && !lab.try_run_on(node, "grep -q '^ETCD_' /etc/default/etcd\n").status.success()
}

pub(crate) fn promise_5_files_appear_whole_killed_after_the_first_certificate(lab: &Lab) {
    killed_when(lab, false, "a certificate", |e| is_task_end(e, Step::Certificates, "ca"));
}

pub(crate) fn killed_during_packages(lab: &Lab) {
    killed_when(
        lab,
        true,
        "apt's progress",
        |e| matches!(e, Event::Progress { percent, .. } if *percent > 60),
    );
}

pub(crate) fn killed_after_packages(lab: &Lab) {
    killed_when(lab, true, "the packages", |e| is_task_end(e, Step::Install, "packages"));
}

pub(crate) fn killed_after_settings(lab: &Lab) {
    killed_when(lab, false, "the settings", |e| is_task_end(e, Step::Configure, "settings"));
}

pub(crate) fn killed_during_the_start(lab: &Lab) {
    killed_when(lab, false, "a start", |e| is_task_end(e, Step::Start, "started"));
}

/// Ends all connections to a machine, this one included, and the next one as soon as it is logged in.
const CUT_TWICE: &str = "\
cat >/etc/ssh/sshrc <<'EOF'
rm /etc/ssh/sshrc
pkill -f 'sshd: root'
EOF
pkill -f 'sshd: root'
";

/// A member without its data leaves and joins again; at many moments, quorate is killed, or all its
/// connections are. `QUORATE_MOMENTS` is how many.
pub(crate) fn a_replacement_continues_whenever_it_is_killed_or_cut_off(lab: &Lab) {
    let moments = std::env::var("QUORATE_MOMENTS").map_or(4, |n| n.parse().expect("a number"));
    let lose =
        || drop(lab.run_on("icc-etcd-3", "systemctl stop etcd; rm -r /var/lib/etcd/member\n"));
    lose();
    let mut going = BackgroundRun::up_with_json(lab);
    assert_eq!(going.wait_for_exit(), 0);
    let went = |event: &Event| matches!(event, Event::Confirmed);
    let (all, began) = (going.seen.len(), going.seen.iter().position(went).expect("a go"));
    for moment in 0..moments {
        lose();
        let count = Cell::new(0);
        let last = began + (all - began) * moment / moments;
        let mut going = BackgroundRun::up_with_json(lab);
        going.wait_for_event("that moment", |_| {
            count.set(count.get() + 1);
            count.get() > last
        });
        let what = format!("{moment}: after {:?}", going.seen.last());
        if moment % 2 == 0 {
            going.kill();
            lab.quorate(&["up", &lab.file(), "--plain", "--yes"])
                .assert_exit(0)
                .assert_prints("practice is healthy");
        } else {
            lab.try_run_on_all(CUT_TWICE);
            assert_eq!(going.wait_for_exit(), 0, "{what}: {:#?}", going.recent_events());
            // Where it did not log in again, this does.
            lab.try_run_on_all(":\n");
        }
        println!("{what}");
    }
}

pub(crate) fn ctrl_c_stops_between_changes(lab: &Lab) {
    lab.reset(true);
    let mut going = BackgroundRun::up_with_json(lab);
    for _ in lab.nodes() {
        going.wait_for_event(
            "apt starts on each node",
            |e| matches!(e, Event::TaskStarted { task, .. } if task.name == "packages"),
        );
    }
    going.wait_for_event("apt at work", |e| matches!(e, Event::Progress { .. }));
    going.interrupt();
    assert_eq!(going.wait_for_exit(), 130);
    // What ran was let come to its end, and nothing was begun after it.
    let asked = going.seen.iter().position(|e| matches!(e, Event::StopAsked { .. }));
    let after = going.seen.get(asked.expect("it was heard")..).unwrap_or_default();
    assert!(after.iter().any(|e| is_task_end(e, Step::Install, "packages")), "{after:?}");
    assert!(!after.iter().any(|e| matches!(e, Event::TaskStarted { .. })), "{after:?}");
    lab.run_on_all("dpkg --audit; dpkg-query -W etcd-server\n");
    assert_eq!(lab.run_on("icc-etcd-1", "systemctl is-active etcd || :\n"), "inactive");

    lab.quorate(&["up", &lab.file(), "--plain", "--yes"])
        .assert_exit(0)
        .assert_prints("practice is healthy");
}

pub(crate) fn a_run_reconnects_to_a_machine_that_reboots_during_packages(lab: &Lab) {
    const NODE: &str = "icc-etcd-3";
    lab.reset(true);
    let boot = lab.run_on(NODE, "cat /proc/sys/kernel/random/boot_id\n");
    let mut going = BackgroundRun::up_with_json(lab);
    going.wait_for_event("dpkg at work there", |e| match e {
        Event::Progress { node, percent, .. } => node.as_str() == NODE && *percent > 60,
        _ => false,
    });
    lab.try_run_on(NODE, "reboot -f\n");
    going.wait_for_event("the loss", |e| matches!(e, Event::Lost { will_retry: true, .. }));
    assert_eq!(going.wait_for_exit(), 0, "{:#?}", going.recent_events());
    wait_until("the reboot", || lab.run_on(NODE, "cat /proc/sys/kernel/random/boot_id\n") != boot);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_prints("practice is up");
}
