//! A machine that talks without end beside two good ones.

use std::{
    fs,
    io::{BufRead, BufReader},
    net::{IpAddr, Ipv4Addr},
    process::{Child, Command, Stdio},
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

use quorate::event::{Ended, Observation, RunEvent, Stamped};
use tempfile::TempDir;

use crate::{
    shared::hostile::{Flood, Hostile},
    speed,
    support::lab::{Lab, NODES, program},
};

/// How long `check` may take, whatever one of the machines does.
const LIMIT: Duration = Duration::from_secs(20);
/// After this time, `check` counts as hanging, even on a busy computer.
const TIMEOUT: Duration = Duration::from_mins(3);
/// The most memory it may have had, in kB.
const MEMORY: u64 = 100_000;
const BAD: &str = NODES[2];

/// A `check` under way; killed when dropped.
struct Check {
    child: Child,
    _folder: TempDir,
}

impl Drop for Check {
    fn drop(&mut self) {
        // It may have ended long ago.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Check {
    /// Of the lab's cluster, with another server in place of the last machine's.
    fn start(lab: &Lab, server: &Hostile) -> Self {
        let folder = TempDir::new().expect("a directory");
        let (known, file) = (folder.path().join("known_hosts"), folder.path().join("cluster.toml"));
        fs::copy(lab.dir().join("known_hosts"), &known).expect("known hosts");
        let text = fs::read_to_string(lab.file()).expect("the cluster file");
        let original = lab.dir().join("known_hosts").display().to_string();
        let bad = format!("name = \"{BAD}\"");
        let there = format!(
            "{bad}\nssh_host = \"{}\"\nssh_port = {}",
            server.address.ip(),
            server.address.port()
        );
        let text = text.replace(&original, &known.display().to_string()).replace(&bad, &there);
        assert!(text.contains("ssh_port"), "{text}");
        fs::write(&file, text).expect("a file");
        let mut check = Command::new("setsid");
        check.arg(program()).arg("check").arg(&file).args(["--json", "--accept-new-host-keys"]);
        check.env("QUORATE_STATE", lab.state()).stdin(Stdio::null()).stdout(Stdio::piped());
        Self { child: check.spawn().expect("quorate starts"), _folder: folder }
    }

    /// The most memory it has had so far, in kB; none once it has ended.
    fn memory(&self) -> Option<u64> {
        let status = fs::read_to_string(format!("/proc/{}/status", self.child.id())).ok()?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
        line.trim().strip_suffix(" kB")?.parse().ok()
    }

    /// Hears all it tells, for as long as it may take.
    fn events(&mut self, mut hear: impl FnMut(&Self, &RunEvent)) {
        let out = BufReader::new(self.child.stdout.take().expect("its output"));
        let (tx, lines) = mpsc::channel();
        thread::spawn(move || out.lines().map_while(Result::ok).try_for_each(|l| tx.send(l)));
        let started_at = Instant::now();
        loop {
            match lines.recv_timeout(TIMEOUT.saturating_sub(started_at.elapsed())) {
                Ok(line) => {
                    let stamped: Stamped = serde_json::from_str(&line).expect("an event");
                    hear(self, &stamped.event);
                }
                Err(mpsc::RecvTimeoutError::Disconnected) => break,
                Err(mpsc::RecvTimeoutError::Timeout) => {
                    panic!("no end within {TIMEOUT:?}, with {:?} kB of memory", self.memory())
                }
            }
        }
        speed::record_time("`check`", started_at.elapsed(), LIMIT);
    }
}

fn bridge(lab: &Lab) -> IpAddr {
    let subnet: Ipv4Addr = lab.subnet().parse().expect("a subnet");
    Ipv4Addr::from_bits(subnet.to_bits() + 1).into()
}

pub(crate) fn a_server_that_floods_is_named_and_the_others_are_checked(lab: &Lab) {
    for talks in [Flood::BeforeVersion, Flood::BeforeLogin, Flood::AfterLogin] {
        let server = Hostile::start(bridge(lab), talks);
        let (mut answered, mut named, mut memory) = (Vec::new(), false, 0);
        Check::start(lab, &server).events(|check, event| {
            memory = check.memory().unwrap_or_default().max(memory);
            match event {
                RunEvent::Seen { what: Observation::Member(member) } => {
                    answered.push(member.node.to_string());
                }
                RunEvent::Found { finding } => {
                    named |= finding.node.as_ref().is_some_and(|node| node.as_str() == BAD);
                }
                _ => {}
            }
        });
        answered.sort();
        assert_eq!(answered, NODES[..2], "{talks:?}");
        assert!(named, "{talks:?}: {BAD} is not named");
        assert!((1..MEMORY).contains(&memory), "{talks:?}: {memory} kB");
    }
}

pub(crate) fn ctrl_c_ends_a_check_of_a_server_that_drips(lab: &Lab) {
    let server = Hostile::start(bridge(lab), Flood::Slowly);
    for signal in ["-INT", "-TERM"] {
        let mut check = Check::start(lab, &server);
        let pid = check.child.id().to_string();
        let (mut surveyed, mut stopped, mut ended) = (0, None, None);
        check.events(|_, event| match event {
            // The two others are waiting for the third then.
            RunEvent::Seen { what: Observation::Node(_) } => {
                surveyed += 1;
                if surveyed == 2 {
                    let kill = Command::new("kill").args([signal, &pid]).status();
                    assert!(kill.is_ok_and(|status| status.success()));
                    stopped = Some(Instant::now());
                }
            }
            RunEvent::RunEnded { ended: how } => ended = Some(*how),
            _ => {}
        });
        let took = stopped.expect("a signal").elapsed();
        speed::record_time(&format!("exit after `kill {signal}`"), took, Duration::from_secs(2));
        assert_eq!(ended, Some(Ended::Stopped), "{signal}");
        assert_eq!(check.child.wait().expect("its end").code(), Some(130), "{signal}");
    }
}
