//! Random histories of clusters, against a model of etcd. Whatever happens, `quorate up` loses no
//! acknowledged write, never costs the quorum, and comes to an end.
//!
//! A failure tells its history, and names its seed. `QUORATE_SEED=7` runs only that one.
#![expect(clippy::unwrap_used, reason = "helpers of tests, which clippy does not see as tests")]

#[path = "simulation/model.rs"]
mod model;

use std::{
    env,
    ops::Range,
    sync::atomic::{AtomicU64, Ordering},
    thread,
};

use model::history;
use quorate::plan::{Rule, Rules};

const HISTORIES: Range<u64> = 0..2_000;

/// The first seed whose history fails.
fn failure(rules: Rules, seeds: Range<u64>) -> Option<u64> {
    let next = AtomicU64::new(seeds.start);
    let end = AtomicU64::new(seeds.end);
    let run = || {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= end.load(Ordering::Relaxed) {
                break;
            }
            if history::run(seed, &[], rules, false).is_err() {
                end.fetch_min(seed, Ordering::Relaxed);
            }
        }
    };
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(run);
        }
    });
    Some(end.into_inner()).filter(|seed| *seed < seeds.end)
}

#[test]
fn every_history_ends_well() {
    let only: Option<u64> = env::var("QUORATE_SEED").ok().map(|seed| seed.parse().unwrap());
    let is_full = env::var_os("QUORATE_FULL_SIMULATION").is_some();
    let sample = if is_full { HISTORIES } else { 0..HISTORIES.end / 20 };
    let seeds = only.map_or(sample, |seed| seed..seed + 1);
    if let Some(seed) = failure(Rules::ALL, seeds) {
        let failure = history::run(seed, &[], Rules::ALL, true).unwrap_err();
        panic!("QUORATE_SEED={seed}: {}\n{}", failure.what, failure.story.join("\n"));
    }
}

#[test]
fn without_any_one_rule_a_history_ends_badly() {
    for rule in Rule::ALL {
        let seed = failure(Rules::ALL.without(*rule), HISTORIES);
        assert!(seed.is_some(), "nothing fails without {rule:?}");
    }
}
