//! Tests of the built program on practice machines, with real systemd, sshd, apt and etcd.
//! `suite.rs` lists them.
//!
//! They need root and take long, so they run only on request:
//! `cargo test --test machines -- --ignored [FILTER]`. The filter `[gate]` selects the tests of the gate.
//! `speed.rs` describes how the same program runs as a benchmark.

#![expect(
    clippy::print_stdout,
    reason = "tests without the usual harness, which clippy does not see as tests"
)]

mod advice;
mod gate;
mod parts;
mod queue;
mod speed;
mod suite;

mod addresses {
    pub(crate) mod client_address;
    pub(crate) mod ipv6;
    pub(crate) mod outage;
}

mod authentication {
    pub(crate) mod access_table;
    pub(crate) mod gateway_role;
}

mod backup {
    pub(crate) mod interrupted;
    pub(crate) mod restore;
    pub(crate) mod save;
    pub(crate) mod schedule;
}

mod certificates {
    pub(crate) mod applications;
    pub(crate) mod new_ca;
}

mod changes {
    pub(crate) mod campaign;
    pub(crate) mod data_dir;
    pub(crate) mod every_operation;
    pub(crate) mod model_conformance;
    pub(crate) mod operations;
    pub(crate) mod polite_stop;
    pub(crate) mod rollback;
    pub(crate) mod small_clusters;
    pub(crate) mod while_writing;
    pub(crate) mod whole_plan;
}

mod connect {
    pub(crate) mod clients;
    pub(crate) mod kubernetes;
    pub(crate) mod patroni;
    pub(crate) mod prometheus;
}

mod firewall {
    pub(crate) mod new_addresses;
    pub(crate) mod rules;
}

mod health {
    pub(crate) mod arm64;
    pub(crate) mod check;
    pub(crate) mod data;
    pub(crate) mod diagnosis;
    pub(crate) mod latency;
    pub(crate) mod logins;
    pub(crate) mod node_diff;
    pub(crate) mod open_page;
    pub(crate) mod reach;
    pub(crate) mod start_needs;
    pub(crate) mod status;
    pub(crate) mod strain;
    pub(crate) mod writes;
}

mod import {
    pub(crate) mod installers;
    pub(crate) mod opening;
    pub(crate) mod takeover;
    pub(crate) mod tls;
}

mod members {
    pub(crate) mod exchange;
}

mod network {
    pub(crate) mod backups;
    pub(crate) mod downloads;
    pub(crate) mod outages;
    mod route;
}

mod practice {
    pub(crate) mod computers;
    pub(crate) mod rootless;
}

mod raft_log {
    pub(crate) mod truncated;
}

mod recovery {
    pub(crate) mod recover;
}

mod repair {
    pub(crate) mod one_member;
}

mod safety {
    pub(crate) mod crash;
    pub(crate) mod data;
    pub(crate) mod existing;
    pub(crate) mod foreign;
    pub(crate) mod hostile;
    pub(crate) mod locking;
    pub(crate) mod markers;
    pub(crate) mod node;
    pub(crate) mod power_cut;
    pub(crate) mod refusal;
    pub(crate) mod secret;
}

mod setup {
    pub(crate) mod baseline;
    pub(crate) mod bootstrap;
    pub(crate) mod documents;
    pub(crate) mod programs;
    pub(crate) mod puppet;
    pub(crate) mod release;
    pub(crate) mod reset;
    pub(crate) mod rocky;
    pub(crate) mod saved_plan;
    pub(crate) mod script;
    pub(crate) mod selinux;
    pub(crate) mod side_ports;
    pub(crate) mod variants;
}

mod space {
    pub(crate) mod defragment;
}

mod support {
    pub(crate) mod access;
    pub(crate) mod admission;
    pub(crate) mod application;
    pub(crate) mod background;
    pub(crate) mod backup;
    pub(crate) mod cgroup;
    pub(crate) mod client;
    pub(crate) mod computer;
    pub(crate) mod disk;
    pub(crate) mod etcd_clients;
    pub(crate) mod expiry;
    pub(crate) mod firewall;
    pub(crate) mod fixture;
    pub(crate) mod foreign;
    pub(crate) mod image;
    pub(crate) mod import;
    pub(crate) mod lab;
    pub(crate) mod mirror;
    pub(crate) mod packages;
    pub(crate) mod password;
    pub(crate) mod pool;
    pub(crate) mod proxy;
    pub(crate) mod reader;
    pub(crate) mod releases;
    pub(crate) mod run;
    pub(crate) mod scenario;
    pub(crate) mod screen;
    pub(crate) mod slot;
    pub(crate) mod trace;
    pub(crate) mod unit_log;
    pub(crate) mod university;
    pub(crate) mod user;
    pub(crate) mod variant;
    pub(crate) mod verdict;
    pub(crate) mod virtual_machine;
    pub(crate) mod wizard;
}

mod team {
    pub(crate) mod clone;
    pub(crate) mod stale_copy;
}

mod tui {
    pub(crate) mod any_order;
    pub(crate) mod at_rest;
    pub(crate) mod attempts;
    pub(crate) mod by_hand;
    pub(crate) mod checklist;
    pub(crate) mod clients;
    pub(crate) mod common_mistakes;
    pub(crate) mod confirmation;
    pub(crate) mod continuing;
    pub(crate) mod course;
    pub(crate) mod dashboard;
    pub(crate) mod drill;
    pub(crate) mod exam;
    pub(crate) mod exercise_checks;
    pub(crate) mod exercises;
    pub(crate) mod failure;
    pub(crate) mod faultless;
    pub(crate) mod faults;
    pub(crate) mod guided;
    pub(crate) mod handout;
    mod lab_recording;
    pub(crate) mod lab_student;
    pub(crate) mod operator;
    pub(crate) mod other_ways;
    pub(crate) mod own_certificates;
    mod planted;
    pub(crate) mod replay;
    pub(crate) mod review;
    pub(crate) mod split;
    pub(crate) mod student;
    pub(crate) mod terminal;
    pub(crate) mod visits;
    pub(crate) mod walkthroughs;
    pub(crate) mod wizard;
}

mod upgrade {
    pub(crate) mod obstacles;
}

#[path = "../simulation"]
mod simulation {
    #[allow(dead_code, reason = "the program `simulation` uses all of it")]
    pub(crate) mod model;
}

#[path = "../shared"]
mod shared {
    pub(crate) mod command_rows;
    pub(crate) mod commands;
    pub(crate) mod hostile;
    pub(crate) mod link;
    pub(crate) mod port;
    pub(crate) mod session;
}

use std::{
    env, panic,
    process::ExitCode,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Instant,
};

use libtest_mimic::{Arguments, Completion, Trial};
use signal_hook::{consts::TERM_SIGNALS, flag};
use support::{
    admission::Admission,
    pool::{Pool, Test},
};

fn main() -> ExitCode {
    let mut args =
        Arguments::from_iter(env::args().filter(|arg| !speed::FLAGS.contains(&arg.as_str())));
    args.include_ignored |= speed::is_benchmark_run();
    let (pool, interrupted) = (Arc::new(Pool::new()), interrupt_flag());
    let mut tests = parts::select(suite::tests());
    tests.retain(|test| speed::selects(test.fixture.role));
    // Between the others, each test that runs alone would wait for all labs to finish.
    tests.sort_by_key(|test| test.fixture.alone);
    queue::select(&mut tests);
    let admission = Arc::new(Admission::new(args.test_threads, largest_lab(&tests, &args)));
    args.test_threads = Some(admission.max_labs);
    let started_at = Instant::now();
    let trials = tests.into_iter().map(|test| {
        let (pool, interrupted) = (Arc::clone(&pool), Arc::clone(&interrupted));
        let admission = Arc::clone(&admission);
        let kind = kind_of(&test);
        let trial = Trial::ignorable_test(test.name.clone(), move || {
            if quorate::runtime::practice::needs_root() {
                return Err("practice machines need root".into());
            }
            let _ticket = admission.admit(test.fixture);
            if interrupted.load(Ordering::Relaxed) {
                return Err("interrupted".into());
            }
            if !queue::has_time_for(&test, started_at.elapsed()) {
                return Ok(Completion::ignored());
            }
            let result = panic::catch_unwind(panic::AssertUnwindSafe(|| pool.run(&test))).flatten();
            // Ctrl-C also ends a test's programs, so the result would mean nothing.
            if queue::exists() && !interrupted.load(Ordering::Relaxed) {
                queue::record(&test.name, result.is_ok(), pool.time_of(&test));
            }
            result.map(|()| Completion::Completed).map_err(|payload| panic::resume_unwind(payload))
        });
        trial.with_kind(kind).with_ignored_flag(true)
    });
    if queue::exists() {
        // The script sums up the results.
        let _ = libtest_mimic::run(&Arguments { quiet: true, ..args }, trials.collect());
        return ExitCode::from(u8::from(interrupted.load(Ordering::Relaxed)));
    }
    let coverage =
        advice::coverage_tests().into_iter().chain([gate::coverage_test(), parts::coverage_test()]);
    let conclusion = libtest_mimic::run(&args, trials.chain(coverage).collect());
    pool.print_slowest(10);
    if conclusion.num_ignored > 0 {
        println!("To run the tests on machines, as root: cargo test --test machines -- --ignored");
    }
    if speed::is_benchmark_run() && !args.list && speed::print_table() == ExitCode::FAILURE {
        return ExitCode::FAILURE;
    }
    conclusion.exit_code()
}

fn kind_of(test: &Test) -> &'static str {
    if test.fixture.in_gate { "gate" } else { "" }
}

/// The most machines that one of the selected tests has.
fn largest_lab(tests: &[Test], args: &Arguments) -> usize {
    let selected = tests.iter().filter(|test| {
        let trial = Trial::test(&test.name, || Ok(()));
        !args.is_filtered_out(&trial.with_kind(kind_of(test)).with_ignored_flag(true))
    });
    selected.map(|test| test.fixture.machines).max().unwrap_or(1)
}

/// After one Ctrl-C, the running tests end and their labs are deleted. A second one exits at once.
fn interrupt_flag() -> Arc<AtomicBool> {
    let interrupted = Arc::default();
    for &signal in TERM_SIGNALS {
        flag::register_conditional_default(signal, Arc::clone(&interrupted)).expect("a handler");
        flag::register(signal, Arc::clone(&interrupted)).expect("a handler");
    }
    interrupted
}
