//! What the state of etcd's unit says about a member that is down. `up`, `check`, `status` and the
//! Cluster page share these rules; a [`Case`](super::case::Case) adds what other nodes show.

use super::evidence::{Evidence, UnitState};
use crate::{
    base::units::age,
    cluster::MemberName,
    logic::{
        findings::{self, Diagnosis, Tag, found},
        status::DownCause,
    },
};

/// The most specific cause that etcd's log names.
pub fn cause_in_log(node: &MemberName, lines: &[&str]) -> Option<Diagnosis> {
    let is_cause = |found: &Diagnosis| found.is_blocker() && !found.has_tag(Tag::Symptom);
    findings::journal(node, lines).into_iter().find(is_cause)
}

/// A cause that the evidence shows without the log: a suspended process, a locked database, or
/// another unit that blocks etcd.
pub(super) fn observed_cause(name: &MemberName, evidence: &Evidence) -> Option<Diagnosis> {
    let node = Some(name);
    if evidence.is_suspended {
        return Some(found("process-suspended", node, &[]));
    }
    if let Some((pid, program)) = &evidence.lock_holder
        && evidence.state() == UnitState::Starting
    {
        return Some(found("database-locked", node, &[("pid", pid), ("program", program)]));
    }
    let is_down = matches!(evidence.state(), UnitState::Stopped | UnitState::Failed);
    if !is_down {
        return None;
    }
    let dependency = evidence.dependency.as_ref()?;
    Some(found("unit-dependency", node, &[("dependency", dependency)]))
}

/// The cause that etcd's log names, or else a symptom. `symptom` builds that finding from a suffix
/// of its ID, such as `/inactive`, which depends on the unit's state.
pub(super) fn diagnose(
    name: &MemberName,
    evidence: &Evidence,
    has_quorum: bool,
    symptom: impl Fn(&str) -> Diagnosis,
) -> Diagnosis {
    let quoting = |line: Option<String>, variant| Diagnosis {
        evidence: line.into_iter().collect(),
        ..symptom(variant)
    };
    match evidence.state() {
        UnitState::Unknown => symptom(""),
        UnitState::Stopped if evidence.has_bad_unit() => symptom("/bad-unit"),
        UnitState::Stopped if evidence.is_masked() => symptom("/inactive/masked"),
        UnitState::Stopped => symptom("/inactive"),
        UnitState::Failed => {
            let line = evidence.decisive_line();
            let known = line.as_deref().and_then(|line| cause_in_log(name, &[line]));
            match known {
                // etcd logs the same error whether all its data is gone, or only the write-ahead
                // log.
                Some(known) if known.id() == "member-was-wiped" && evidence.lacks_log => {
                    Diagnosis { evidence: known.evidence, ..found("damaged-data", Some(name), &[]) }
                }
                known => known.unwrap_or_else(|| quoting(line, "/failed")),
            }
        }
        UnitState::Starting if !has_quorum => symptom("/activating"),
        UnitState::Starting => quoting(evidence.last_warning(), "/left-out"),
        UnitState::Active => quoting(evidence.last_warning(), "/active"),
    }
}

/// Why a polled member is down. `None` if its unit shows nothing wrong.
pub fn down_cause(name: &MemberName, evidence: &Evidence) -> Option<DownCause> {
    let ago = match evidence.ended_secs.and_then(|seconds| i64::try_from(seconds).ok()) {
        Some(..120) => " just now".to_owned(),
        Some(seconds) => format!(" {} ago", age(seconds)),
        None => String::new(),
    };
    let symptom =
        |variant: &str| found(&format!("no-answer{variant}"), Some(name), &[("ago", &ago)]);
    let (diagnosis, can_start) = match (observed_cause(name, evidence), evidence.state()) {
        (Some(cause), _) => (cause, false),
        (_, UnitState::Active | UnitState::Unknown) => return None,
        (_, UnitState::Stopped | UnitState::Failed) if evidence.lacks_data => {
            (symptom("/no-data"), false)
        }
        (_, UnitState::Failed) if evidence.was_killed() => {
            (symptom(if evidence.was_out_of_memory() { "/out-of-memory" } else { "/killed" }), true)
        }
        (_, state) => {
            let is_loaded = !evidence.has_bad_unit() && !evidence.is_masked();
            (diagnose(name, evidence, false, symptom), state == UnitState::Stopped && is_loaded)
        }
    };
    Some(DownCause { message: diagnosis.short(), can_start, log: evidence.recent_log() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::file::tests::lab;

    fn cause(output: &str) -> Option<(String, bool)> {
        let cluster = lab();
        let member = &cluster.members[3];
        let cause = down_cause(&member.name, &Evidence::parse(&cluster, member, output))?;
        Some((cause.message, cause.can_start))
    }

    #[test]
    fn derives_the_cause_from_unit_state_and_log() {
        let failed = "unit ActiveState=failed\nunit Result=exit-code";
        let killed = "log etcd.service: Main process exited, code=killed, status=9/KILL";
        let setting = "fatal invalid value \"fast\" for ETCD_HEARTBEAT_INTERVAL: strconv";
        let full =
            "fatal cannot commit tx (write /var/lib/etcd/member/snap/db: no space left on device)";
        for (output, want, can_start) in [
            (
                "unit ActiveState=inactive\nunit Result=success",
                "etcd is stopped; the data is still there",
                true,
            ),
            (
                "unit ActiveState=failed\nunit Result=oom-kill\nended 725",
                "etcd was killed 12 min ago: the machine was out of memory",
                true,
            ),
            (
                &format!("unit ActiveState=failed\nunit Result=signal\nended 7300\n{killed}"),
                "etcd was killed 2 h ago",
                true,
            ),
            (&format!("{failed}\ndata none"), "etcd's data is gone", false),
            (
                &format!("{failed}\ndata no-log\nfatal member 58a4 has already been bootstrapped"),
                "etcd has its database, but no Raft log",
                false,
            ),
            (&format!("{failed}\nended 12"), "etcd failed just now", false),
            (
                &format!("{failed}\n{setting}"),
                "etcd does not accept ETCD_HEARTBEAT_INTERVAL=fast",
                false,
            ),
            (&format!("{failed}\n{full}"), "its disk is full", false),
            (
                "unit ActiveState=activating\nunit SubState=start\nunit Result=success",
                "etcd is starting, and waits for the others",
                false,
            ),
            ("unit ActiveState=active\nprocess T (stopped)", "etcd is suspended", false),
        ] {
            assert_eq!(cause(output), Some((want.to_owned(), can_start)), "{output}");
        }
        assert_eq!(cause("unit ActiveState=active\nunit Result=success"), None);
    }
}
