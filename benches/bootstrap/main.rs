//! Compares `quorate up` with a manual setup and with Ansible, on five practice machines.
//!
//! Run `cargo bench --bench bootstrap` as root. The methods take turns on the same machines, from
//! "packages installed, nothing configured" to a cluster that passes `quorate check`. The output is
//! for docs/performance.md. `ROUNDS` (9) sets the number of rounds, and `QUORATE` overrides the binary.
//! With `-- --assert`, it fails if a limit is exceeded.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]
#![expect(clippy::print_stderr, reason = "progress goes to stderr")]

mod contest;
mod figures;
mod lab;

use std::{env, error::Error, time::Duration};

use self::{
    contest::{Contest, Measurement, Method},
    figures::{median, seconds},
    lab::Lab,
};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    let rounds: usize = env::var("ROUNDS").map_or(Ok(9), |n| n.parse())?;
    eprintln!("making five machines; the first time takes some minutes");
    let lab = Lab::new()?;
    let contest = Contest::new(&lab)?;
    let (peak_kib, _) = contest.peak_memory()?;
    lab.save_helpers()?;
    let mut all: Vec<Measurement> = Vec::new();
    for round in 0..rounds {
        let mut order = Method::ALL;
        order.rotate_left(round % Method::ALL.len());
        for player in order {
            let finishes = contest.measure(player)?;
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
    let of = |name| median_of(all, name).as_secs_f64();
    let up = of(Method::UP);
    let limits = [
        ("`up` takes at most 1.3 times as long as by hand", up / of(Method::BY_HAND), 1.3),
        ("`up` is at least 7 times faster than Ansible", 7.0 * up / of(Method::ANSIBLE), 1.0),
        ("`up` again takes at most 1.5 s", of(Method::AGAIN), 1.5),
        ("`up` has at most 33 MB", megabytes(peak_kib), 33.0),
    ];
    let over = limits.into_iter().filter(|(_, value, limit)| value > limit);
    over.map(|(words, value, limit)| format!("{words}: {value:.2}, limit {limit}")).collect()
}

fn megabytes(kib: u64) -> f64 {
    f64::from(u32::try_from(kib).unwrap_or(u32::MAX)) * 1024.0 / 1e6
}

fn median_of(all: &[Measurement], name: &str) -> Duration {
    median(all.iter().filter(|f| f.name == name).map(|f| f.elapsed))
}

fn print(all: &[Measurement], peak_kib: u64, rounds: usize) {
    let of = |name| median_of(all, name);
    let times = |a: Duration, b: Duration| format!("{:.2}", a.as_secs_f64() / b.as_secs_f64());
    let up = of(Method::UP);
    println!("Five machines, Debian 12, packages installed; medians of {rounds} rounds in turn.\n");
    println!("| | median | against `quorate up` |\n|---|---|---|");
    let rows = [
        (Method::UP, "`quorate up`: changes and proofs"),
        (Method::BY_HAND, "by hand: one `ssh` per machine at once, no proofs"),
        (Method::ANSIBLE, "Ansible playbook, no proofs"),
        (Method::AGAIN, "`quorate up` again: nothing to change"),
    ];
    for (name, words) in rows {
        println!("| {words} | {} | {} |", seconds(of(name)), times(of(name), up));
    }
    let first = median(all.iter().filter(|f| f.name == Method::UP).map(|f| f.first_output));
    println!(
        "\nFirst output after {} ms, peak memory {:.0} MB.",
        first.as_millis(),
        megabytes(peak_kib)
    );
    println!("\n| step | `up` | again |\n|---|---|---|");
    for (step, _) in all.iter().find(|f| f.name == Method::UP).map_or(&[][..], |f| &f.steps) {
        let step_of = |name| {
            let run = all.iter().filter(|f| f.name == name).flat_map(|f| &f.steps);
            seconds(median(run.filter(|(s, _)| s == step).map(|(_, took)| *took)))
        };
        println!("| {step} | {} | {} |", step_of(Method::UP), step_of(Method::AGAIN));
    }
}
