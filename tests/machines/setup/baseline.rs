//! Compares this build with an older one, which `QUORATE_BASELINE` names.

use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

use quorate::logic::steps::verify::strain::OverloadMetrics;

use crate::machines::support::{
    client,
    lab::{self, Lab, wait_until},
};

const ROUNDS: usize = 11;
/// How often a round repeats a command that takes under a second, because such times vary by a fifth.
const REPEATS: usize = 4;
const MAX_RATIO: f64 = 1.1;

pub(crate) fn program() -> Option<PathBuf> {
    env::var_os("QUORATE_BASELINE").map(PathBuf::from)
}

fn timed_up(lab: &Lab, program: &Path) -> Duration {
    timed(lab, program, "up")
}

fn timed(lab: &Lab, program: &Path, command: &str) -> Duration {
    let mut run = Command::new(program);
    run.args([command, &lab.file(), "--plain", "--yes"]).env("QUORATE_STATE", lab.state());
    let started_at = Instant::now();
    let output = run.output().expect("a run");
    assert!(output.status.success(), "{output:?}");
    started_at.elapsed()
}

fn median_seconds(mut times: Vec<Duration>) -> f64 {
    times.sort_unstable();
    times[times.len() / 2].as_secs_f64()
}

pub(crate) fn up_takes_at_most_a_tenth_longer(lab: &Lab) {
    let programs = [program().expect("a baseline"), lab::program()];
    let (mut first, mut repeated) = ([vec![], vec![]], [vec![], vec![]]);
    for _ in 0..ROUNDS {
        for (index, program) in programs.iter().enumerate() {
            first[index].push(timed_up(lab, program));
            repeated[index].extend((0..REPEATS).map(|_| timed_up(lab, program)));
            lab.reset(false);
        }
    }
    let ratios = [("first up", first), ("up with nothing to do", repeated)].map(|(name, times)| {
        let [old, new] = times.map(median_seconds);
        println!("{name}: {new:.2} s, baseline {old:.2} s, ratio {:.2}", new / old);
        new / old
    });
    assert!(ratios.iter().all(|ratio| *ratio <= MAX_RATIO), "{ratios:?}");
}

/// After an incident, such as a second election at boot, `status` logs in to look for its cause.
/// The baseline does not, so the members restart until they have counted none. They stop together,
/// because a leader that restarts alone causes an election, which the others count.
fn clear_incidents(lab: &Lab) {
    wait_until("no member has counted an incident", || {
        let now = jiff::Timestamp::now().as_second().unsigned_abs();
        let has_incident =
            |node| OverloadMetrics::parse(&client::metrics(lab, node)).show_overload(now);
        let strained: Vec<_> = lab.nodes().into_iter().filter(|node| has_incident(node)).collect();
        if !strained.is_empty() {
            println!("{strained:?} have counted an incident, so all members restart");
            lab.run_on_all("systemctl stop etcd\n");
            lab.run_on_all("systemctl start etcd\n");
        }
        strained.is_empty()
    });
}

pub(crate) fn check_and_status_take_at_most_a_tenth_longer(lab: &Lab) {
    let programs = [program().expect("a baseline"), lab::program()];
    let ratios = ["check", "status"].map(|command| {
        clear_incidents(lab);
        let mut times = [vec![], vec![]];
        for _ in 0..REPEATS * ROUNDS {
            for (times, program) in times.iter_mut().zip(&programs) {
                times.push(timed(lab, program, command));
            }
        }
        let [old, new] = times.map(median_seconds);
        println!("{command}: {new:.3} s, baseline {old:.3} s, ratio {:.2}", new / old);
        new / old
    });
    assert!(ratios.iter().all(|ratio| *ratio <= MAX_RATIO), "{ratios:?}");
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
    assert!(before.values().all(|own| own.contains("2379:2380/tcp") && own.contains(":2380\n")));
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"])
        .assert_exit(0)
        .assert_prints("No changes");
    assert_eq!(state(), before);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_healthy();
}

pub(crate) fn it_replays_a_new_log_and_its_saved_plan_is_checked(lab: &Lab) {
    let baseline = |args: &[&str]| {
        let mut command = Command::new(program().expect("a baseline"));
        let output = command.args(args).env("QUORATE_STATE", lab.state()).output().expect("a run");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    };
    let number = |plan: &str| {
        let rest = plan.lines().find_map(|line| line.strip_prefix("Plan ")).expect("a plan");
        rest.split(' ').next().expect("its number").to_owned()
    };
    let file = lab.file();
    let saved = number(&baseline(&["plan", &file, "--live", "--save"]));
    let is_same = saved == number(&lab.quorate(&["plan", &file, "--live"]).stdout);
    let before = lab.fingerprints();
    let up = lab.quorate(&["up", &file, "--plain", "--yes", "--plan", &saved]);
    println!("{}", up.stdout);
    if is_same {
        up.assert_exit(0);
    } else {
        up.assert_exit(3).assert_prints("plan-changed").assert_prints("Nothing was changed");
        assert!(!up.stdout.contains("There is no"), "the saved plan was not opened");
        assert_eq!(lab.fingerprints(), before);
        lab.quorate(&["up", &file, "--plain", "--yes"]).assert_exit(0);
    }
    let replay = baseline(&["replay", "last", "--plain"]);
    assert!(replay.contains("is healthy") && !replay.contains("Skipped"), "{replay}");
}
