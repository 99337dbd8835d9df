//! Tests of copying packages from a peer to a failed node.

use std::sync::atomic::{AtomicBool, Ordering};

use super::*;
use crate::{
    cluster::{Digest, Member},
    logic::{
        findings::Severity,
        steps::install::{
            peer_copy::{self, MissingItem, PeerCopy},
            remedy::Remedy,
        },
    },
    runtime::ssh::{ByteStream, Call, Cancel, Host, ScriptOutput, Stream, transfer},
};

const DEB: &[u8] = b"!<arch>\nof that very node\0\xff";

/// The package listing that a donor prints.
fn package_listing() -> String {
    let line = |p| format!("deb {p} 3.4.23 amd64 {} {}\n", DEB.len(), Digest::of(DEB));
    format!("{}{}whole", line("etcd-server"), line("etcd-client"))
}

/// A fake host with etcd's packages, except on icc-etcd-4, where apt fails.
struct Donor {
    node: MemberName,
    inner: Box<dyn Host>,
    corrupt: Arc<AtomicBool>,
    installed: bool,
}

impl Host for Donor {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let text = String::from_utf8_lossy(calls[0].script).into_owned();
        if text.contains("survey ends") && self.node.as_str() != "icc-etcd-4" {
            let mut answers = self.inner.run(calls, sink)?;
            let package_line = |p| format!("package {p} installed 3.4.23\n");
            let packages = format!(
                "{}{}survey ends",
                package_line("etcd-server"),
                package_line("etcd-client")
            );
            answers[0].stdout = answers[0].stdout.replace("survey ends", &packages);
            return Ok(answers);
        }

        let stdout = if self.node.as_str() == "icc-etcd-4" && text.contains("--no-download") {
            assert!(!text.contains("apt-get update"), "{text}");
            self.installed = true;
            String::new()
        } else if self.node.as_str() == "icc-etcd-4" && text.contains("apt-get install") {
            "E: Failed to fetch http://mirror/etcd.deb  timed out\n".to_owned()
        } else if text.contains("apt-cache show") {
            package_listing()
        } else if text.contains("give() {") {
            let corrupt = self.corrupt.load(Ordering::SeqCst);
            let bytes = if corrupt { b"something else" } else { DEB };
            format!("{0}.\n{0}.\n", transfer::encode_base64(bytes))
        } else {
            let mut answers = self.inner.run(calls, sink)?;
            for (call, answer) in calls.iter().zip(&mut answers) {
                let is_package_probe =
                    call.script.starts_with(b"state=$(dpkg-query -W -f '${Package}");
                answer.status *= i32::from(!(is_package_probe && self.installed));
            }
            return Ok(answers);
        };

        stdout.lines().for_each(|line| sink(0, Stream::Out, line));
        let status = i32::from(stdout.starts_with("E:")) * 100;
        let output = |stdout| ScriptOutput {
            status,
            stdout,
            stderr: String::new(),
            duration: Duration::ZERO,
        };
        let mut answers = vec![output(stdout)];
        answers.extend(calls.iter().skip(1).map(|_| output(String::new())));
        Ok(answers)
    }

    fn dial(
        &mut self,
        to: std::net::SocketAddr,
        limit: Duration,
    ) -> Result<Box<dyn ByteStream + '_>, HostError> {
        self.inner.dial(to, limit)
    }
}

struct DonorConnector(FakeConnector, Arc<AtomicBool>);

impl Connector for DonorConnector {
    fn connect(&self, member: &Member, cancel: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        let connection = self.0.connect(member, cancel)?;
        let node = member.name.clone();
        let corrupt = Arc::clone(&self.1);
        let host = Box::new(Donor { node, inner: connection.host, corrupt, installed: false });
        Ok(Connection { host, ..connection })
    }
}

/// Accepts the remedy that is offered, and returns all events.
fn run_with_peer_copy(corrupt: bool) -> (Vec<Event>, Arc<FakeCluster>) {
    let dir = tempfile::tempdir().unwrap();
    let config = RunConfig { keep_open: true, ..config(dir.path()) };
    let mut world = FakeCluster::new(&config);
    let member = &config.cluster.members[0].name;
    let (copy, _) =
        peer_copy::parse_offer(&MissingItem::Packages, member, &package_listing()).unwrap();
    let PeerCopy::Packages { debs, .. } = copy else { panic!() };
    for task in peer_copy::receive_packages(member, &debs).iter().take(2) {
        let (before, after) = task.change.split_at_placeholder().unwrap();
        let change = format!("{before}{}{after}", transfer::encode_base64(DEB));
        world.changes.insert(task.probe.text.clone(), change);
    }

    let world = Arc::new(world);
    let donors = DonorConnector(
        FakeConnector(no_faults(), Arc::clone(&world)),
        Arc::new(AtomicBool::new(corrupt)),
    );
    let run = start(config, Arc::new(donors)).unwrap();

    let mut events = Vec::new();
    let mut offers = Vec::new();
    let mut verdicts = 0;
    for Record { event, ms, .. } in &run.events {
        assert!(ms < 60_000, "the run timed out");
        match &event {
            Event::Offered { node, remedy } => offers.push((node.clone(), remedy.clone())),
            Event::Judged { .. } => {
                verdicts += 1;
                let command = match (verdicts, offers.pop()) {
                    (1, Some((node, remedy))) => RunCommand::Remedy { node, remedy },
                    _ => RunCommand::Leave,
                };
                run.commands.send(command).unwrap();
            }
            _ => {}
        }
        let ended = matches!(event, Event::RunEnded { .. });
        events.push(event);
        if ended {
            run.join();
            return (events, world);
        }
    }
    panic!("the run ended without a final event");
}

#[test]
fn copied_packages_are_installed_and_the_run_continues() {
    let (events, world) = run_with_peer_copy(false);
    let offers = events.iter().filter(|e| matches!(e, Event::Offered { .. })).count();
    assert_eq!(offers, 1, "one of four is enough");
    let with = events.iter().find_map(|event| match event {
        Event::Retried { with, .. } => with.clone(),
        _ => None,
    });
    let Some(Remedy::Packages { from, bytes }) = with else { panic!("{with:?}") };
    assert_eq!(bytes, 2 * DEB.len() as u64);

    let changed = |node: &str, name: &str| {
        events.iter().any(|event| {
            matches!(event, Event::TaskEnded { node: n, task, outcome: TaskOutcome::Changed, .. }
                if n.as_str() == node && task.name == name)
        })
    };
    assert!(changed(from.as_str(), "lend"));

    let ran = world.executed.lock().unwrap();
    let sent = ran.iter().filter(|(node, _)| node.as_str() == "icc-etcd-4");
    let encoded = transfer::encode_base64(DEB);
    let uploads = sent.filter(|(_, text)| text.contains(&format!("<<'EOF'\n{encoded}EOF"))).count();
    assert_eq!(uploads, 2, "both packages arrive intact");
    let log = serde_json::to_string(&events).unwrap();
    assert!(!log.contains(encoded.trim_end()), "the log omits package contents");
}

#[test]
fn packages_with_wrong_checksums_are_rejected() {
    let (events, world) = run_with_peer_copy(true);
    let mismatch = events.iter().find_map(|event| match event {
        Event::Found { finding } if finding.id == "packages-not-lent" => Some(finding),
        _ => None,
    });
    let mismatch = mismatch.expect("the mismatch is reported");
    assert_eq!(mismatch.severity, Severity::Blocker);
    assert!(mismatch.headline.contains("do not match apt's checksums"), "{}", mismatch.headline);
    let ran = world.executed.lock().unwrap();
    assert!(!ran.iter().any(|(_, text)| text.contains("base64 -d")), "nothing is uploaded");
}
