//! Measures what a lab costs its machines while the student does nothing.

use std::{
    fs,
    thread::sleep,
    time::{Duration, Instant},
};

use super::any_order::Setup;
use crate::{
    setup::baseline,
    speed,
    support::{
        lab::{Lab, program},
        trace::Trace,
        university::University,
    },
};

/// How long each of the three nodes is on the screen.
const VISIT: Duration = Duration::from_secs(20);
/// How long the student reads before the minute begins.
const READING: Duration = Duration::from_secs(6);

/// The nodes are at Certificates, Configure and Start.
pub(crate) fn a_lab_at_rest_costs_its_machines_little(lab: &Lab) {
    let mut university = University::prepare(lab);
    university.program = baseline::program().unwrap_or_else(program);
    let mut setup = Setup::begin(lab, university);
    for node in [1, 1, 2, 2, 2] {
        setup.work_in_own_terminal(node);
        setup.wait_for_progress();
    }
    let of_baseline = baseline::program().map(|_| cpu_seconds_at_rest(lab, &mut setup));

    setup.quit();
    setup.university.program = program();
    setup.come_back();
    let seconds = cpu_seconds_at_rest(lab, &mut setup);
    println!("{seconds:.2} CPU seconds in a minute; the baseline takes {of_baseline:.2?}");
    if let Some(of_baseline) = of_baseline {
        speed::record_ratio("CPU time at rest, as a multiple", seconds / of_baseline, 0.33);
    }

    setup.student.switch_to(0);
    setup.student.wait_for_prose("/etc/etcd");
    setup.student.run_command("sudo true");
    sleep(READING);
    let ticks = |screen: &str| screen.matches('✓').count();
    let before = ticks(&setup.student.text());
    setup.student.run_command("sudo mkdir /etc/etcd");
    let finished_at = Instant::now();
    setup.student.wait_until("a tick", 1, |screen| ticks(screen) > before);
    speed::record_time("from a command to its tick", finished_at.elapsed(), Duration::from_secs(2));

    // strace slows every program down, so it gets a minute of its own.
    setup.quit();
    let traces: Vec<_> = lab.nodes().iter().map(|node| Trace::start(lab, node)).collect();
    setup.come_back();
    prepare_rest(&mut setup);
    let counts = Trace::count_each(&traces, || rest(&mut setup));
    println!("programs in a minute: {counts:?}");
    speed::record_count(
        "a minute at rest, on the busiest node",
        counts.into_iter().max().expect("a node"),
        280,
    );
}

/// Opens a shell on each node beforehand, so that the measurement leaves out the logins.
fn prepare_rest(setup: &mut Setup<'_>) {
    for node in [1, 2, 0] {
        setup.student.switch_to(node);
        setup.student.wait_for_prompt();
    }
    sleep(READING);
}

fn rest(setup: &mut Setup<'_>) {
    for node in [1, 2, 0] {
        setup.student.switch_to(node);
        sleep(VISIT);
    }
}

fn cpu_seconds_at_rest(lab: &Lab, setup: &mut Setup<'_>) -> f64 {
    prepare_rest(setup);
    let total = || lab.nodes().iter().map(|node| cpu_ticks(lab, node)).sum::<u32>();
    let before = total();
    rest(setup);
    f64::from(total() - before) / 100.0
}

/// The CPU time of all of a node's processes, and of those that they have waited for.
fn cpu_ticks(lab: &Lab, node: &str) -> u32 {
    let processes = fs::read_dir(format!("/proc/{}/root/proc", lab.init_pid(node)));
    let processes = processes.expect("the node's processes").flatten();
    let statuses = processes.filter_map(|entry| fs::read_to_string(entry.path().join("stat")).ok());
    let ticks = |status: String| {
        // The fields 14 to 17 in proc_pid_stat(5).
        let fields = status.rsplit_once(") ")?.1.split(' ').skip(11).take(4);
        fields.map(|field| field.parse::<u32>().ok()).sum::<Option<u32>>()
    };
    statuses.filter_map(ticks).sum()
}
