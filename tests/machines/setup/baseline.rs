//! Compares this build with an older one, which `QUORATE_BASELINE` names.

use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

use crate::machines::support::lab::{self, Lab};

const ROUNDS: usize = 7;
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
            repeated[index].push(timed_up(lab, program));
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

pub(crate) fn check_and_status_take_at_most_a_tenth_longer(lab: &Lab) {
    let programs = [program().expect("a baseline"), lab::program()];
    let ratios = ["check", "status"].map(|command| {
        let mut times = [vec![], vec![]];
        for _ in 0..6 * ROUNDS {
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

pub(crate) fn its_cluster_needs_no_restart(lab: &Lab) {
    let invocations = || lab.run_on_all("systemctl show etcd -p InvocationID\n");
    timed_up(lab, &program().expect("a baseline"));
    let before = invocations();
    timed_up(lab, &lab::program());
    assert_eq!(invocations(), before);
}
