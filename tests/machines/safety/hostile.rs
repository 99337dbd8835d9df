//! A machine that talks without end beside two good ones.

use std::{
    fs,
    time::{Duration, Instant},
};

use quorate::logic::record::{Event, Observation, RunOutcome};
use rustix::process::{Pid, Signal};

use crate::{
    shared::hostile::{Flood, Hostile},
    speed,
    support::{
        background::BackgroundRun,
        lab::{Lab, NODES},
        scenario::Scenario,
    },
};

/// How long `check` may take, whatever one of the machines does.
const LIMIT: Duration = Duration::from_secs(20);
/// After this time, `check` counts as hanging, even on a busy computer.
const TIMEOUT: Duration = Duration::from_mins(3);
/// The most memory it may have had, in kB.
const MEMORY: u64 = 100_000;
const BAD: &str = NODES[2];

/// Checks the lab's cluster, with another server in place of the last machine's.
fn start_check(cluster: &mut Scenario<'_>, server: &Hostile) -> BackgroundRun {
    let lab = cluster.lab();
    let [original, copy] = [lab.dir(), lab.state()].map(|dir| dir.join("known_hosts"));
    fs::copy(&original, &copy).expect("known hosts");
    cluster.edit(&original.display().to_string(), &copy.display().to_string());

    let (name, ip, port) =
        (format!("name = \"{BAD}\""), server.address.ip(), server.address.port());
    cluster.edit(&name, &format!("{name}\nssh_host = \"{ip}\"\nssh_port = {port}"));
    BackgroundRun::spawn(&mut lab.program(&[
        "check",
        cluster.save(),
        "--json",
        "--accept-new-host-keys",
    ]))
}

/// Returns the exit code.
fn finish_in_time(check: &mut BackgroundRun) -> i32 {
    let check = check.finish();
    assert!(check.elapsed < TIMEOUT, "no end within {TIMEOUT:?}");
    speed::record_time("`check`", check.elapsed, LIMIT);
    check.code
}

/// In kB. `None` once the process has ended.
fn peak_memory(pid: Pid) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{}/status", pid.as_raw_nonzero())).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    line.trim().strip_suffix(" kB")?.parse().ok()
}

pub(crate) fn a_server_that_floods_is_named_and_the_others_are_checked(lab: &Lab) {
    for talks in [Flood::BeforeVersion, Flood::BeforeLogin, Flood::AfterLogin] {
        let server = Hostile::start(lab.own_address(), talks);
        let (mut answered, mut named, mut memory) = (Vec::new(), false, 0);
        let mut cluster = Scenario::file_only(lab, 3);
        let mut check = start_check(&mut cluster, &server);
        let pid = check.pid();
        check.wait_for_event("its end", |event| {
            memory = peak_memory(pid).unwrap_or_default().max(memory);
            match event {
                Event::Seen { what: Observation::Member(member) } => {
                    answered.push(member.node.to_string());
                }
                Event::Found { finding } => {
                    named |= finding.node.as_ref().is_some_and(|node| node.as_str() == BAD);
                }
                _ => {}
            }
            matches!(event, Event::RunEnded { .. })
        });
        finish_in_time(&mut check);
        answered.sort();
        assert_eq!(answered, NODES[..2], "{talks:?}");
        assert!(named, "{talks:?}: {BAD} is not named");
        assert!((1..MEMORY).contains(&memory), "{talks:?}: {memory} kB");
    }
}

pub(crate) fn ctrl_c_ends_a_check_of_a_server_that_drips(lab: &Lab) {
    let server = Hostile::start(lab.own_address(), Flood::Slowly);
    for (name, signal) in [("INT", Signal::INT), ("TERM", Signal::TERM)] {
        let mut cluster = Scenario::file_only(lab, 3);
        let mut check = start_check(&mut cluster, &server);
        // The two others are waiting for the third then.
        for node in &NODES[..2] {
            check.wait_for_event(node, |e| matches!(e, Event::Seen { what: Observation::Node(_) }));
        }
        check.signal(signal);
        let stopped = Instant::now();
        check.wait_for_event(name, |e| {
            matches!(e, Event::RunEnded { ended: RunOutcome::Stopped, .. })
        });
        assert_eq!(finish_in_time(&mut check), 130, "{name}");
        let label = format!("exit after `kill -{name}`");
        speed::record_time(&label, stopped.elapsed(), Duration::from_secs(2));
    }
}
