//! Compares this build with an older one, which `QUORATE_BASELINE` names.

use std::{
    env,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use quorate::logic::steps::verify::strain::OverloadMetrics;

use crate::{
    shared::session::isolation,
    speed,
    support::{
        client,
        lab::{self, Lab, wait_until},
        scenario::{N1, Scenario},
    },
};

const ROUNDS: usize = 11;
/// How often a round repeats a command that takes under a second, because such times vary by a fifth.
const REPEATS: usize = 4;
/// The rounds for a command that takes many seconds.
const LONG_ROUNDS: usize = 7;
const MAX_RATIO: f64 = 1.1;

pub(crate) fn program() -> Option<PathBuf> {
    env::var_os("QUORATE_BASELINE").map(PathBuf::from)
}

fn timed_up(lab: &Lab, program: &Path) -> Duration {
    timed(lab, program, &["up"])
}

fn timed(lab: &Lab, program: &Path, command: &[&str]) -> Duration {
    let mut run = isolation::command(program, lab.state());
    run.args(command).args([&lab.file(), "--plain", "--yes"]);
    let started_at = Instant::now();
    let output = run.output().expect("a run");
    assert!(output.status.success(), "{output:?}");
    started_at.elapsed()
}

fn median_seconds(mut times: Vec<Duration>) -> f64 {
    times.sort_unstable();
    times[times.len() / 2].as_secs_f64()
}

/// `benches/bootstrap` compares the first `up`.
pub(crate) fn a_second_up_takes_at_most_a_tenth_longer(lab: &Lab) {
    let programs = [program().expect("a baseline"), lab::program()];
    let mut times = [vec![], vec![]];
    for _ in 0..ROUNDS {
        for (times, program) in times.iter_mut().zip(&programs) {
            // Each program has nothing to do only on a cluster with its own defaults.
            timed_up(lab, program);
            times.extend((0..REPEATS).map(|_| timed_up(lab, program)));
            lab.reset(false);
        }
    }
    let [old, new] = times.map(median_seconds);
    compare("up with nothing to do", old, new);
}

/// The median time of each program with its command. They take turns.
fn race<const N: usize>(lab: &Lab, rounds: usize, contestants: [(&Path, &[&str]); N]) -> [f64; N] {
    let mut times = [const { Vec::new() }; N];
    for _ in 0..rounds {
        for (times, (program, command)) in times.iter_mut().zip(contestants) {
            times.push(timed(lab, program, command));
        }
    }
    times.map(median_seconds)
}

fn compare(name: &str, old: f64, new: f64) {
    println!("{name}: {new:.3} s, baseline {old:.3} s");
    speed::record_ratio(&format!("{name}, as a multiple"), new / old, MAX_RATIO);
}

pub(crate) fn check_and_status_take_at_most_a_tenth_longer(lab: &Lab) {
    let baseline = program().expect("a baseline");
    let current = lab::program();
    // The baseline takes the newer defaults for differences, so it sets up the cluster.
    timed_up(lab, &baseline);
    let [old, new] = race(lab, REPEATS * ROUNDS, [(&baseline, &["check"]), (&current, &["check"])]);
    compare("check", old, new);

    let [old, usual, metrics] = race(
        lab,
        REPEATS * ROUNDS,
        [
            (&baseline, &["status"]),
            (&current, &["status"]),
            (&current, &["status", "--prometheus"]),
        ],
    );
    compare("status", old, usual);
    compare("status --prometheus", usual, metrics);
    hand_over_the_leadership(lab);
    let [after_election] = race(lab, REPEATS * ROUNDS, [(&current, &["status"])]);
    println!("status: {usual:.3} s, and {after_election:.3} s after an election");
}

pub(crate) fn backup_and_restart_take_at_most_a_tenth_longer(lab: &Lab) {
    let (baseline, current) = (program().expect("a baseline"), lab::program());
    timed_up(lab, &baseline);
    lab.run_on(
        N1,
        "set -e; for n in $(seq 100); do head -c 1000000 /dev/urandom | etcdctl put key-$n; done\n",
    );
    for command in ["backup", "restart"] {
        let [old, new] = race(lab, LONG_ROUNDS, [(&baseline, &[command]), (&current, &[command])]);
        compare(command, old, new);
    }
}

/// A leader that stops hands over to another member, which the others count as an election.
fn hand_over_the_leadership(lab: &Lab) {
    lab.run_on(Scenario::file_only(lab, 3).leader(), "systemctl restart etcd\n");
    wait_until("a member has counted the election", || {
        let now = jiff::Timestamp::now().as_second().unsigned_abs();
        let has_counted =
            |node: &_| OverloadMetrics::parse(&client::metrics(lab, node)).show_overload(now);
        lab.nodes().into_iter().any(has_counted)
    });
}

pub(crate) fn its_cluster_needs_no_restart_and_gets_no_new_rule_or_port(lab: &Lab) {
    lab.run_on_all("ufw allow 22/tcp && ufw --force enable\n");
    let state = || {
        lab.run_on_all(
            "set -e; systemctl show etcd -p InvocationID; cat /etc/default/etcd; ufw status\n\
             ss -Hltn | awk '{ print $4 }' | sort\n",
        )
    };
    timed_up(lab, &program().expect("a baseline"));
    let before = state();
    assert!(before.values().all(|node| node.contains("2379:2380/tcp") && node.contains(":2380\n")));
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_healthy();
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"])
        .assert_exit(0)
        .assert_prints("No changes");
    assert_eq!(state(), before);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_healthy();
}
