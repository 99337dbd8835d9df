//! The proofs of a member, made through its node's SSH connection with the cluster's certificate.

mod reach;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use serde::de::IgnoredAny;

pub use super::etcd::NoAnswer;
use super::{
    config::RunConfig,
    diagnose::failures,
    etcd::{
        client::{EtcdClient, MemberSnapshot},
        identity::Identity,
        response::RangeResponse,
    },
    exec::{micros, run_all},
    job::{Done, Proof},
    vault::Vault,
};
use crate::{
    cluster::{EtcdVersion, Member, MemberName},
    event::{Finding, Observation, RunEvent},
    findings,
    pki::Bundle,
    ssh::{Cancel, Host, HostError},
    steps::verify::{self, Question},
};

/// How long a member may take to know all the others after it said that it is ready.
const SETTLE: Duration = Duration::from_secs(5);
/// How long to wait before asking such a member again.
const AGAIN: Duration = Duration::from_millis(50);

/// Whether etcd runs, and for how long: its process and a new one have their start in the same ticks.
const UNIT: &str = "eval \"$(systemctl show etcd -p ActiveState,MainPID)\"\n\
     echo \"ActiveState=$ActiveState\"\n\
     awk '{ sub(/.*\\) /, \"\"); start[NR] = $20 }\n\
     \x20 END { if (NR == 2) print \"running for\", (start[2] - start[1]) / 100, \"s\" }' \\\n\
     \x20 \"/proc/$MainPID/stat\" /proc/self/stat 2>/dev/null\n";
/// The kernel notes a process's start to this.
const TICK: Duration = Duration::from_millis(10);
/// What systemd and etcd logged about the last start, and nothing older. systemd's own lines name
/// the start in another field (`systemd.journal-fields(7)`).
pub(super) const JOURNAL: &str = "id=$(systemctl show etcd -p InvocationID --value)\n\
     [ -z \"$id\" ] || journalctl _SYSTEMD_INVOCATION_ID=\"$id\" + INVOCATION_ID=\"$id\" \
     -n 60 --no-pager -o cat 2>/dev/null\n";

/// Makes the proofs of one member.
pub struct Prover {
    member: Member,
    others: Vec<Member>,
    identity: Identity,
    /// The certificates on this computer.
    vault: Arc<Vault>,
    /// When the run began, in Unix seconds.
    at_unix: i64,
}

/// What came of asking a member.
enum Came {
    Answer,
    /// The cluster does not accept this certificate yet.
    Refusal,
    Nothing,
}

type Tell<'a> = dyn FnMut(RunEvent) + 'a;

/// The member's node, and how to connect to it again.
pub struct Node<'a> {
    /// Its connection.
    pub host: &'a mut Box<dyn Host>,
    /// Another connection. A tunnel that gets no answer blocks the one it was opened on.
    pub connect: &'a dyn Fn() -> Option<Box<dyn Host>>,
}

impl Prover {
    /// With the member's own certificate and key.
    ///
    /// # Errors
    /// A finding, if they cannot be used.
    pub fn new(config: &RunConfig, member: &Member) -> Result<Self, Box<Finding>> {
        let unusable = |reason: &str| Box::new(failures::unusable(&member.name, reason));
        let Some(identity) = Identity::of(&config.vault, &member.name) else {
            return Err(unusable("it is missing"));
        };
        let identity = identity.map_err(|error| unusable(&error.to_string()))?;
        // Beginning with the next one, so that each member's client port has one caller.
        let members = &config.cluster.members;
        let own = members.iter().position(|m| m.name == member.name).unwrap_or_default();
        let after = members.iter().skip(own + 1);
        let others = after.chain(members.iter().take(own)).cloned().collect();
        let vault = Arc::clone(&config.vault);
        Ok(Self { member: member.clone(), others, identity, vault, at_unix: config.at_unix })
    }

    /// The member's certificate on this computer has expired, too.
    fn expired_here(&self) -> bool {
        self.vault.tls(&self.member.name).is_some_and(|(files, key)| {
            let bundle = Bundle::read(files.ca.as_bytes(), files.cert.as_bytes(), key);
            bundle.is_ok_and(|bundle| bundle.ends().is_some_and(|end| end <= self.at_unix))
        })
    }

    /// Makes that proof; what was seen goes to `tell`.
    ///
    /// # Errors
    /// If the connection to the node is gone. A member that does not answer is no error: it is
    /// what was found out.
    pub fn prove(
        &self,
        proof: &Proof,
        version: EtcdVersion,
        mut node: Node<'_>,
        cancel: &Cancel,
        tell: &mut Tell<'_>,
    ) -> Result<Done, HostError> {
        match proof {
            Proof::Member => {
                let began = Instant::now();
                let came = self.member(version, node.host.as_mut(), cancel, tell)?;
                if !matches!(came, Came::Refusal) {
                    self.reach_others(&mut node, cancel, tell)?;
                }
                if !matches!(came, Came::Nothing) {
                    let took = began.elapsed();
                    let said = run_all(node.host.as_mut(), &[UNIT])?.pop();
                    let unit = said.map(|answer| answer.stdout).unwrap_or_default();
                    if !ran_for(&unit, took) {
                        let finding = failures::restarted(&self.member.name, &unit);
                        tell(RunEvent::Found { finding });
                    }
                }
                Ok(Done::Proved)
            }
            Proof::Write(value) => {
                let began = Instant::now();
                let value = verify::larger_than_a_packet(value);
                let answer = self
                    .asked(version, node.host.as_mut())
                    .call::<IgnoredAny>(&Question::Write(&value));
                self.outcome(answer.map(|_| Done::Written), &mut node, tell, |by| {
                    Observation::Written { by, took_us: micros(began) }
                })
            }
            Proof::Read(value) => {
                let began = Instant::now();
                let value = verify::larger_than_a_packet(value);
                let answer =
                    self.asked(version, node.host.as_mut()).call::<RangeResponse>(&Question::Read);
                let same = answer.as_ref().is_ok_and(|range| range.first_value_is(&value));
                let done = if same { Done::ReadBack } else { Done::Failed };
                self.outcome(answer.map(|_| done), &mut node, tell, |by| Observation::Read {
                    by,
                    same,
                    took_us: micros(began),
                })
            }
        }
    }

    /// Asks the member who it is, whom it knows, and for a read that needs a quorum. Asked again
    /// while it has not yet heard of members that are just starting, or if a read was lost.
    fn member(
        &self,
        version: EtcdVersion,
        host: &mut dyn Host,
        cancel: &Cancel,
        tell: &mut Tell<'_>,
    ) -> Result<Came, HostError> {
        let began = Instant::now();
        for attempt in 1.. {
            match self.asked(version, host).member(true) {
                Ok(MemberSnapshot { seen, metrics, .. }) => {
                    // Others may have been added since.
                    let started = seen.knows.iter().filter(|known| !known.client_urls.is_empty());
                    let knows_all = started.count() > self.others.len();
                    let settled = seen.leader.is_some() && seen.reads && knows_all;
                    if settled || attempt > 1 && began.elapsed() > SETTLE {
                        let accepted = seen.errors.iter().all(|error| error != verify::OLD_CA);
                        tell(RunEvent::Seen { what: Observation::Member(seen) });
                        if let Some((p99_us, of)) = metrics.fsync {
                            let node = self.member.name.clone();
                            let what = Observation::Fsync { node, p99_us, of };
                            tell(RunEvent::Seen { what });
                        }
                        return Ok(if accepted { Came::Answer } else { Came::Refusal });
                    }
                }
                Err(NoAnswer::Node(error)) if fatal(&error) => return Err(error),
                // A member that is down says so at once: waiting would not help.
                Err(fault) => return self.silent(&fault, host, tell).map(|()| Came::Nothing),
            }
            if cancel.sleep(AGAIN) {
                return Err(HostError::Cancelled);
            }
        }
        Ok(Came::Nothing)
    }

    fn asked<'a>(&'a self, version: EtcdVersion, host: &'a mut dyn Host) -> EtcdClient<'a> {
        EtcdClient { host, member: &self.member, version, identity: &self.identity }
    }

    fn outcome(
        &self,
        done: Result<Done, NoAnswer>,
        node: &mut Node<'_>,
        tell: &mut Tell<'_>,
        seen: impl FnOnce(MemberName) -> Observation,
    ) -> Result<Done, HostError> {
        match done {
            Ok(done) => {
                tell(RunEvent::Seen { what: seen(self.member.name.clone()) });
                Ok(done)
            }
            Err(NoAnswer::Node(error)) if fatal(&error) => Err(error),
            // With etcd's own users, nobody gave us the right to write. The judge says so.
            Err(fault) if fault.is_authorization() => Ok(Done::ReadBack),
            Err(fault) => {
                self.silent(&fault, node.host.as_mut(), tell)?;
                Ok(Done::Failed)
            }
        }
    }

    /// Reports a member that does not answer, with what its node says about it.
    fn silent(
        &self,
        fault: &NoAnswer,
        host: &mut dyn Host,
        tell: &mut Tell<'_>,
    ) -> Result<(), HostError> {
        let said = run_all(host, &[UNIT, JOURNAL])?;
        let mut said = said.iter().map(|answer| answer.stdout.as_str());
        let mut unit = said.next().unwrap_or_default().lines();
        let state = unit.find_map(|line| line.strip_prefix("ActiveState=")).unwrap_or_default();
        let log: Vec<_> = said.next().unwrap_or_default().lines().collect();
        if state != "active" {
            for finding in findings::journal(&self.member.name, &log) {
                tell(RunEvent::Found { finding });
            }
        }
        let last = log.get(log.len().saturating_sub(3)..).unwrap_or_default();
        let finding = if fault.has_expired() {
            failures::expired(&self.member.name, self.expired_here())
        } else {
            failures::no_answer(&self.member.name, &fault.to_string(), state, last)
        };
        tell(RunEvent::Found { finding });
        Ok(())
    }
}

/// The connection to the node itself is of no more use.
fn fatal(error: &HostError) -> bool {
    matches!(error, HostError::Lost { .. } | HostError::Cancelled)
}

/// Whether etcd has run for at least that long, by what [`UNIT`] said.
fn ran_for(unit: &str, time: Duration) -> bool {
    let age = unit.lines().find_map(|line| line.strip_prefix("running for ")?.strip_suffix(" s"));
    let age = age.and_then(|age| Duration::try_from_secs_f64(age.parse().ok()?).ok());
    age.is_some_and(|age| age + TICK >= time)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_etcd_that_is_younger_than_its_proof_restarted() {
        let took = Duration::from_millis(300);
        for (unit, want) in [
            ("ActiveState=active\nrunning for 86400.12 s\n", true),
            ("ActiveState=active\nrunning for 0.29 s\n", true),
            ("ActiveState=active\nrunning for 0.1 s\n", false),
            // It waits for a quorum.
            ("ActiveState=activating\nrunning for 0.5 s\n", true),
            ("ActiveState=failed\n", false),
            ("", false),
        ] {
            assert_eq!(ran_for(unit, took), want, "{unit}");
        }
    }
}
