//! Compares `quorate up` with a manual setup and with Ansible, on five practice machines.
//!
//! Run `cargo bench --bench bootstrap` as root. The methods take turns on the same machines, from
//! "packages installed, nothing configured" to a cluster that passes `quorate check`. The output is
//! for docs/performance.md. `ROUNDS` (30) sets the number of rounds, half of them on machines whose etcd
//! has run. `QUORATE` overrides the binary, and `QUORATE_BASELINE` adds an older one.
//! With `-- --assert`, it fails if a limit is exceeded.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]
#![expect(clippy::print_stderr, reason = "progress goes to stderr")]

mod contest;
mod figures;
mod lab;

use std::{env, error::Error, time::Duration};

use self::{
    contest::{Contest, Measurement, Method},
    figures::{seconds, typical},
    lab::{Lab, Past},
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Ansible is slow, and far from any limit.
const ROUNDS_PER_PLAYBOOK: usize = 10;

fn main() -> Result<()> {
    let rounds: usize = env::var("ROUNDS").map_or(Ok(30), |n| n.parse())?;
    eprintln!("making five machines; the first time takes some minutes");
    let lab = Lab::new()?;
    let contest = Contest::new(&lab)?;
    let (peak_kib, _) = contest.peak_memory()?;
    lab.save_helpers()?;
    let mut all: Vec<Measurement> = Vec::new();
    for round in 0..rounds {
        let past = if round % 2 == 0 { Past::New } else { Past::Used };
        let mut order = vec![Method::ByHand, Method::Quorate];
        order.extend(contest.has_baseline().then_some(Method::Baseline));
        order.extend((round % ROUNDS_PER_PLAYBOOK == 0).then_some(Method::Ansible));
        let first = round / 2 % order.len();
        order.rotate_left(first);
        for player in order {
            let finishes = contest.measure(player, past)?;
            for finish in &finishes {
                eprintln!(
                    "round {} of {rounds}: {} {}",
                    round + 1,
                    finish.name,
                    seconds(finish.elapsed)
                );
            }
            all.extend(finishes);
        }
    }
    print(&all, peak_kib, rounds);
    let missed = exceeded_limits(&all, peak_kib);
    for limit in &missed {
        println!("MISSED: {limit}");
    }
    let fails = env::args().any(|word| word == "--assert") && !missed.is_empty();
    if fails { Err("a limit is missed".into()) } else { Ok(()) }
}

/// Describes each limit that was exceeded.
fn exceeded_limits(all: &[Measurement], peak_kib: u64) -> Vec<String> {
    let of = |name| typical_of(all, name).as_secs_f64();
    let up = of(Method::UP);
    let mut limits = vec![
        ("`up` takes at most 1.15 times as long as by hand", up / of(Method::BY_HAND), 1.15),
        ("`up` is at least 7 times faster than Ansible", 7.0 * up / of(Method::ANSIBLE), 1.0),
        ("`up` again takes at most 1.5 s", of(Method::AGAIN), 1.5),
        ("`up` has at most 33 MB", megabytes(peak_kib), 33.0),
    ];
    for (past, words) in [
        (Past::New, "on new machines, `up` takes at most 0.8 times as long as the baseline"),
        (Past::Used, "on used machines, `up` takes at most 0.8 times as long as the baseline"),
    ] {
        limits.extend(ratio_to_baseline(all, past).map(|ratio| (words, ratio, 0.8)));
    }
    let over = limits.into_iter().filter(|(_, value, limit)| value > limit);
    over.map(|(words, value, limit)| format!("{words}: {value:.2}, limit {limit}")).collect()
}

fn megabytes(kib: u64) -> f64 {
    f64::from(u32::try_from(kib).unwrap_or(u32::MAX)) * 1024.0 / 1e6
}

fn typical_of(all: &[Measurement], name: &str) -> Duration {
    typical(all.iter().filter(|f| f.name == name).map(|f| f.elapsed))
}

/// `None` without a baseline.
fn ratio_to_baseline(all: &[Measurement], past: Past) -> Option<f64> {
    let of =
        |name| typical(all.iter().filter(|f| f.name == name && f.past == past).map(|f| f.elapsed));
    let baseline = of(Method::BASELINE);
    (!baseline.is_zero()).then(|| of(Method::UP).div_duration_f64(baseline))
}

fn print(all: &[Measurement], peak_kib: u64, rounds: usize) {
    let of = |name| typical_of(all, name);
    let times = |a: Duration, b: Duration| format!("{:.2}", a.as_secs_f64() / b.as_secs_f64());
    let up = of(Method::UP);
    println!(
        "Five machines, Debian 12, packages installed; interquartile means of {rounds} rounds in turn.\n"
    );
    println!("| | time | against `quorate up` |\n|---|---|---|");
    let rows = [
        (Method::UP, "`quorate up`: changes and proofs"),
        (Method::BY_HAND, "by hand: one `ssh` per machine at once, no proofs"),
        (Method::ANSIBLE, "Ansible playbook, no proofs"),
        (Method::AGAIN, "`quorate up` again: nothing to change"),
    ];
    for (name, words) in rows {
        println!("| {words} | {} | {} |", seconds(of(name)), times(of(name), up));
    }
    for past in [Past::New, Past::Used] {
        if let Some(ratio) = ratio_to_baseline(all, past) {
            println!("\nOn {past} machines, `up` takes {ratio:.2} times as long as the baseline.");
        }
    }
    let first = typical(all.iter().filter(|f| f.name == Method::UP).map(|f| f.first_output));
    println!(
        "\nFirst output after {} ms, peak memory {:.0} MB.",
        first.as_millis(),
        megabytes(peak_kib)
    );
    println!("\n| step | `up` | again |\n|---|---|---|");
    for (step, _) in all.iter().find(|f| f.name == Method::UP).map_or(&[][..], |f| &f.steps) {
        let step_of = |name| {
            let run = all.iter().filter(|f| f.name == name).flat_map(|f| &f.steps);
            seconds(typical(run.filter(|(s, _)| s == step).map(|(_, took)| *took)))
        };
        println!("| {step} | {} | {} |", step_of(Method::UP), step_of(Method::AGAIN));
    }
}
