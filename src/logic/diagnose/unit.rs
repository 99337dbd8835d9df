//! What the state of etcd's unit says about a member that is down. `up`, `check`, `status` and the
//! Cluster page share these rules; a [`Case`](super::case::Case) adds what other nodes show.

use super::evidence::{Evidence, UnitState};
use crate::{
    base::units::age,
    cluster::MemberName,
    logic::{
        findings::{self, Diagnosis, FindingId, Key, Tag, Variant, found, values},
        status::DownCause,
        steps::preflight::paths,
    },
};

/// What the state of its unit shows about a member whose failure has no known cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symptom {
    Unknown,
    BadUnit,
    Masked,
    Inactive,
    /// The unit is stopped, but something else has started etcd.
    OutsideUnit,
    Failed,
    /// etcd is starting, and waits for a quorum.
    Activating,
    /// etcd is starting, although the others have a quorum.
    LeftOut,
    Active,
}

impl Symptom {
    /// The finding for a member whose request has failed for `reason`. `ago` is when its etcd
    /// failed, such as " 5 min ago", or empty.
    pub(super) fn no_answer(self, name: &MemberName, reason: &str, ago: &str) -> Diagnosis {
        let node = Some(name);
        let key = match self {
            Self::Unknown => Key::NO_ANSWER,
            Self::BadUnit => Key::NO_ANSWER_BAD_UNIT,
            Self::Masked | Self::Inactive => Key::NO_ANSWER_INACTIVE,
            Self::OutsideUnit => Key::NO_ANSWER_OUTSIDE_UNIT,
            Self::Failed => {
                return found(Key::NO_ANSWER_FAILED, node, values!(reason = reason, ago = ago));
            }
            Self::Activating => Key::NO_ANSWER_ACTIVATING,
            Self::LeftOut => Key::NO_ANSWER_LEFT_OUT,
            Self::Active => Key::NO_ANSWER_ACTIVE,
        };
        let finding = found(key, node, values!(reason = reason));
        if self == Self::Masked {
            finding.with_variant(Variant::NO_ANSWER_MASKED, values!())
        } else {
            finding
        }
    }

    /// The finding for a member that did not start.
    pub(super) fn start_failed(self, name: &MemberName) -> Diagnosis {
        let key = match self {
            Self::Unknown | Self::OutsideUnit => Key::START_FAILED,
            Self::BadUnit => Key::START_FAILED_BAD_UNIT,
            Self::Masked | Self::Inactive => Key::START_FAILED_INACTIVE,
            Self::Failed => Key::START_FAILED_FAILED,
            Self::Activating => Key::START_FAILED_ACTIVATING,
            Self::LeftOut => Key::START_FAILED_LEFT_OUT,
            Self::Active => Key::START_FAILED_ACTIVE,
        };
        let finding = found(key, Some(name), values!());
        if self == Self::Masked {
            finding.with_variant(Variant::START_FAILED_MASKED, values!())
        } else {
            finding
        }
    }
}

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
        return Some(found(Key::PROCESS_SUSPENDED, node, values!()));
    }
    if let Some((pid, program)) = &evidence.lock_holder
        && evidence.state() == UnitState::Starting
    {
        return Some(found(Key::DATABASE_LOCKED, node, values!(pid = pid, program = program)));
    }
    let is_down = matches!(evidence.state(), UnitState::Stopped | UnitState::Failed);
    if !is_down {
        return None;
    }
    let dependency = evidence.dependency.as_ref()?;
    Some(found(Key::UNIT_DEPENDENCY, node, values!(dependency = dependency)))
}

/// The cause that etcd's log names, or else the finding that `report` builds for the symptom.
pub(super) fn diagnose(
    name: &MemberName,
    evidence: &Evidence,
    has_quorum: bool,
    report: impl Fn(Symptom) -> Diagnosis,
) -> Diagnosis {
    let quoting = |line: Option<String>, symptom: Symptom| {
        report(symptom).with_evidence(line.into_iter().collect())
    };
    match evidence.state() {
        UnitState::Unknown => report(Symptom::Unknown),
        UnitState::Stopped if evidence.runs_outside_unit => report(Symptom::OutsideUnit),
        UnitState::Stopped if evidence.has_bad_unit() => report(Symptom::BadUnit),
        UnitState::Stopped if evidence.is_masked() => report(Symptom::Masked),
        UnitState::Stopped => report(Symptom::Inactive),
        UnitState::Failed => {
            let line = evidence.decisive_line();
            cause_of_failure(name, evidence, line.as_deref())
                .unwrap_or_else(|| quoting(line, Symptom::Failed))
        }
        UnitState::Starting if !has_quorum => report(Symptom::Activating),
        UnitState::Starting => quoting(evidence.last_warning(), Symptom::LeftOut),
        UnitState::Active => quoting(evidence.last_warning(), Symptom::Active),
    }
}

/// Why etcd has ended, from the decisive `line` of its log or the state of its disk.
fn cause_of_failure(
    name: &MemberName,
    evidence: &Evidence,
    line: Option<&str>,
) -> Option<Diagnosis> {
    match line.and_then(|line| cause_in_log(name, &[line])) {
        // etcd logs the same error whether all its data is gone, or only the write-ahead log.
        Some(logged) if logged.id() == FindingId::MemberWasWiped && evidence.lacks_log => {
            let damaged = found(Key::DAMAGED_DATA, Some(name), values!());
            Some(damaged.with_evidence(logged.evidence))
        }
        // A full disk can also keep etcd's error out of the journal.
        None if evidence.has_full_disk => Some(
            found(Key::DATA_DISK_FULL, Some(name), values!())
                .with_evidence(line.into_iter().map(str::to_owned).collect()),
        ),
        logged => logged,
    }
}

/// Why a member cannot run, as far as its own node shows that. `then` is appended to the command
/// that repairs a path.
pub fn own_cause(name: &MemberName, evidence: &Evidence, then: &str) -> Option<Diagnosis> {
    let by_path = || {
        let (problem, _) = evidence.failed_path()?;
        paths::describe(name, problem, &format!("etcd on {name} cannot start"), then).or_else(
            || {
                let (path, actual) =
                    (&problem.place, evidence.properties.permissions(&problem.place)?);
                let values = values!(path = path, actual = actual, owner = "", mode = "");
                Some(found(Key::PATH_DENIED, Some(name), values))
            },
        )
    };
    let by_log = || {
        let line = evidence.decisive_line();
        let has_failed = evidence.state() == UnitState::Failed;
        cause_of_failure(name, evidence, line.as_deref()).filter(|_| has_failed)
    };
    observed_cause(name, evidence).or_else(by_path).or_else(by_log)
}

/// Why a polled member is down. `None` if its unit shows nothing wrong.
pub fn down_cause(name: &MemberName, evidence: &Evidence) -> Option<DownCause> {
    let ago = match evidence.ended_secs.and_then(|seconds| i64::try_from(seconds).ok()) {
        Some(..120) => " just now".to_owned(),
        Some(seconds) => format!(" {} ago", age(seconds)),
        None => String::new(),
    };
    // Only the short message is shown, and it does not quote the request's error.
    let reason = "";
    let no_answer = |key| found(key, Some(name), values!(reason = reason, ago = ago));

    let (diagnosis, can_start) = match (observed_cause(name, evidence), evidence.state()) {
        (Some(cause), _) => (cause, false),
        (_, UnitState::Active | UnitState::Unknown) => return None,
        (_, UnitState::Stopped) if evidence.runs_outside_unit => {
            (no_answer(Key::NO_ANSWER_OUTSIDE_UNIT), false)
        }
        // A new machine has lost nothing, but it looks the same as one with a new disk.
        (_, UnitState::Stopped) if evidence.lacks_data && evidence.lacks_unit() => {
            (no_answer(Key::NO_ANSWER_NOT_SET_UP), false)
        }
        (_, UnitState::Stopped | UnitState::Failed) if evidence.lacks_data => {
            (no_answer(Key::NO_ANSWER_NO_DATA), false)
        }
        (_, UnitState::Failed) if evidence.was_killed() => {
            let key = if evidence.was_out_of_memory() {
                Key::NO_ANSWER_OUT_OF_MEMORY
            } else {
                Key::NO_ANSWER_KILLED
            };
            (no_answer(key), true)
        }
        (_, state) => {
            let is_loaded = !evidence.has_bad_unit() && !evidence.is_masked();
            let report = |symptom: Symptom| symptom.no_answer(name, reason, &ago);
            (diagnose(name, evidence, false, report), state == UnitState::Stopped && is_loaded)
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
            (
                "unit ActiveState=inactive\ndata none\noutside unit",
                "etcd is running outside etcd.service",
                false,
            ),
            (&format!("{failed}\ndata none"), "etcd's data is gone", false),
            (
                "unit LoadState=not-found\nunit ActiveState=inactive\ndata none",
                "etcd is not set up",
                false,
            ),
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
            (&format!("{failed}\ndisk full"), "its disk is full", false),
            (
                &format!("{failed}\nfatal cannot access data directory: no space left on device"),
                "its disk is full",
                false,
            ),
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
