//! Recovers the details of logs that were written without them, up to version 0.2.
//!
//! Those versions encoded newer facts in the existing event types, and in English sentences. The
//! sentences matched here are part of that stored format, so they must not change when the findings
//! catalog is reworded.

use itertools::Itertools;

use super::changes::{ChangeStatus, Changes};
use crate::{
    cluster::MemberName,
    event::{
        Finding, Observation, RunEvent, RunState, Step, TaskId, TaskOutcome, state::NodeState,
    },
    logic::{
        findings::{Diagnosis, FindingId, Fix, Key},
        record::{
            Detail,
            change::{Difference, PlannedChange, Subject, Voter, VoterStatus},
            exercise::{ExerciseAction, ExerciseEvent, ExerciseId},
        },
        status::{DownCause, MemberStatus, NoAnswer, NoAnswerKind, Reach, Status},
        steps::OperationKind,
        survey::MemberAnswer,
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Decoder {
    /// The voters since the last list of changes, each logged as [`Observation::Quorum`].
    reported: Vec<Voter>,
    /// The oldest logs report no voters, and list the changes only once.
    has_reports: bool,
    last_serial: usize,
    pub(super) has_polls: bool,
}

impl Decoder {
    /// The detail that `event` would have today. `run` already includes the event.
    pub(super) fn decode(
        &mut self,
        run: &RunState,
        changes: &mut Changes,
        event: &RunEvent,
    ) -> Option<Detail> {
        match event {
            RunEvent::Found { finding } if finding.id == FindingId::RestoreLosesWrites => {
                Some(Detail::Operation {
                    kind: OperationKind::Restore,
                    installs_release: false,
                    is_for_kubeadm: false,
                    student: None,
                    course: None,
                    argument: None,
                })
            }
            RunEvent::Seen { what: Observation::Quorum { node, answers, decided } } => {
                self.report_voter(node, *answers, *decided);
                None
            }
            RunEvent::Seen { what: Observation::Changes { changes: sentences } } => {
                self.has_reports |= !self.reported.is_empty();
                let reported = std::mem::take(&mut self.reported);
                let voters =
                    if self.has_reports { reported } else { surveyed_voters(run).collect() };
                Some(Detail::Changes { remaining: self.match_changes(changes, sentences), voters })
            }
            RunEvent::Seen { what: Observation::Node(seen) } if !self.has_reports => {
                let voter = changes.voters.iter_mut().find(|voter| voter.name == seen.node)?;
                *voter = surveyed_voters(run).find(|voter| voter.name == seen.node)?;
                None
            }
            RunEvent::StepStarted { step: Step::Verify, .. } if !self.has_reports => {
                for row in changes.rows.iter_mut().filter(|row| !row.is_finished()) {
                    row.status = ChangeStatus::Done { took_ms: None };
                }
                None
            }
            RunEvent::Watched { step: Step::Drill, .. } => {
                self.has_polls = true;
                let members = run.nodes.iter().map(|node| polled_member(run, node));
                Some(Detail::StatusPolled(Status { members: members.collect::<Option<_>>()? }))
            }
            RunEvent::Watched { wrong: Some(findings), .. } => Some(Detail::Mistakes {
                diagnoses: findings.iter().map(|finding| diagnosis(run, finding)).collect(),
                local_headlines: Vec::new(),
            }),
            _ => exercise_event(event).map(Detail::Exercise),
        }
    }

    fn report_voter(&mut self, node: &MemberName, answers: bool, has_quorum: bool) {
        let status = match (answers, has_quorum) {
            (true, true) => VoterStatus::Serving,
            (true, false) => VoterStatus::Waiting,
            (false, _) => VoterStatus::Down,
        };
        self.reported.retain(|voter| voter.name != *node);
        self.reported.push(Voter { name: node.clone(), status });
    }

    /// Matches each logged sentence to an unfinished change, or else creates a change for it. The
    /// search runs backward: if only one of two equal changes remains, it is the later one.
    fn match_changes(&mut self, changes: &Changes, sentences: &[String]) -> Vec<PlannedChange> {
        let open = changes.rows.iter().filter(|row| !row.is_finished());
        let mut open: Vec<_> = open.map(|row| &row.change).collect();

        let mut remaining = Vec::new();
        for sentence in sentences.iter().rev() {
            self.last_serial += 1;
            let change = match open.iter().rposition(|change| change.to_string() == *sentence) {
                Some(index) => open.remove(index).clone(),
                None => planned_change(self.last_serial, sentence),
            };
            remaining.push(change);
        }
        remaining.reverse();
        remaining
    }
}

fn surveyed_voters(run: &RunState) -> impl Iterator<Item = Voter> {
    run.nodes.iter().filter_map(|node| {
        let status =
            if node.seen.as_ref()?.is_running { VoterStatus::Serving } else { VoterStatus::Down };
        Some(Voter { name: node.plan.name.clone(), status })
    })
}

fn planned_change(serial: usize, sentence: &str) -> PlannedChange {
    let mut title = sentence;
    let mut differences = Vec::new();
    if let Some((head, details)) = sentence.split_once(": ") {
        title = head;
        let difference = Difference::new(Subject::Other, Some(details.to_owned()), None);
        differences.push(Difference { cost: None, ..difference });
    }

    PlannedChange {
        serial,
        title: title.to_owned(),
        differences,
        removes: sentence.strip_prefix("Remove ").map(str::to_owned),
        removed_id: None,
    }
}

/// Reconstructs the parts of a finding's diagnosis that decisions need. Most placeholder values are
/// lost, so the result must not be turned into text again.
pub(super) fn diagnosis(run: &RunState, finding: &Finding) -> Diagnosis {
    let Finding { id, says, .. } = finding;
    let key = if *id == FindingId::NoAnswer && says.contains("is for other addresses") {
        <Key>::NO_ANSWER_OTHER_ADDRESS.as_str()
    } else {
        id.as_str()
    };

    with_logged_fix(Diagnosis::logged(finding, key, logged_values(finding)), run, finding)
}

/// The placeholder values that a finding's evidence still shows.
fn logged_values(Finding { id, evidence, .. }: &Finding) -> Vec<(String, String)> {
    let value = |name: &str, text: String| (name.to_owned(), text);
    match FindingId::parse(id) {
        Some(FindingId::StartWaits) => {
            let duration = evidence.iter().filter_map(|line| line.strip_prefix("starts since "));
            duration.map(|text| value("duration", text.to_owned())).collect()
        }
        Some(FindingId::Unfinished) => {
            let done = evidence.iter().filter(|line| line.starts_with("done: ")).count();
            let members = evidence.iter().filter(|line| !line.contains("done: ")).join("; ");
            vec![value("done", done.to_string()), value("members", members)]
        }
        _ => Vec::new(),
    }
}

/// Replaces the catalog's fix with the one that the finding's remedy has offered.
fn with_logged_fix(diagnosis: Diagnosis, run: &RunState, finding: &Finding) -> Diagnosis {
    let Finding { node, remedy, .. } = finding;
    if remedy.starts_with("Run `quorate up`") {
        return diagnosis.with_fix(Fix::Up);
    }

    match diagnosis.fixes().first() {
        Some(Fix::TakeOver { .. }) => {
            let members = run.nodes.iter().filter(|node| !node.is_outside());
            let nodes = members.map(|node| node.plan.name.clone()).collect();
            diagnosis.with_fix(Fix::TakeOver { nodes })
        }
        Some(Fix::MoveAside { .. }) if node.is_none() || !remedy.contains("--move-aside") => {
            diagnosis.without_fixes()
        }
        _ => diagnosis,
    }
}

/// Logs up to version 0.3 have only the full headline of a mistake.
pub(super) fn local_headline(mistake: &Finding) -> String {
    let on_node = mistake.node.as_ref().map(|node| format!(" on {node}"));
    mistake.says.replacen(&on_node.unwrap_or_default(), "", 1)
}

/// A polled member's problem was logged as a mistake in a drill step done by hand.
fn polled_member(run: &RunState, node: &NodeState) -> Option<MemberStatus> {
    let watch = node.watch.as_ref().filter(|watch| watch.step == Step::Drill);
    let (response, cause) = match watch.and_then(|watch| watch.wrong.first()) {
        Some(problem) if problem.id == FindingId::NoAnswer => {
            let (error, cause) = polled_error(problem);
            (Err(error), cause)
        }
        problem => (Ok(polled_report(run, node, problem.is_none())?), None),
    };

    Some(MemberStatus {
        name: node.plan.name.to_string(),
        address: node.plan.address,
        response,
        quota_bytes: None,
        cause,
        reach: Reach::Direct,
    })
}

fn polled_report(run: &RunState, node: &NodeState, reads: bool) -> Option<MemberAnswer> {
    if let Some(seen) = &node.member {
        return Some(MemberAnswer {
            node: node.plan.name.clone(),
            serves_reads: reads,
            ..seen.clone()
        });
    }

    // A member that was down during verification has no report, so the report of any other member
    // serves as a template.
    let template = run.nodes.iter().find_map(|peer| peer.member.clone())?;
    Some(MemberAnswer {
        node: node.plan.name.clone(),
        id: node.plan.id,
        serves_reads: reads,
        ..template
    })
}

fn polled_error(problem: &Finding) -> (NoAnswer, Option<DownCause>) {
    if problem.says.ends_with("'s certificate has expired.") {
        return (NoAnswer::new(NoAnswerKind::Expired, "its certificate has expired"), None);
    }

    let reason =
        problem.says.split_once(": ").map_or("", |(_, reason)| reason.trim_end_matches('.'));
    let kind = match reason {
        "nothing accepts connections on port 2379" => NoAnswerKind::NotListening,
        _ => NoAnswerKind::Other,
    };
    let cause = (!problem.cause.is_empty()).then(|| DownCause {
        message: problem.cause.clone(),
        can_start: problem.remedy == "Start etcd.",
        log: problem.evidence.clone(),
    });
    (NoAnswer::new(kind, reason), cause)
}

fn exercise_event(event: &RunEvent) -> Option<ExerciseEvent> {
    match event {
        RunEvent::Planned { node, tasks, .. } => {
            let task = tasks.first()?;
            fault_event(node, &task.id, ExerciseAction::SettingUp { title: task.title.clone() })
        }
        RunEvent::TaskEnded { node, task, outcome: TaskOutcome::Failed { .. }, .. } => {
            fault_event(node, task, ExerciseAction::SetupFailed)
        }
        RunEvent::TaskEnded { node, task, .. } => fault_event(node, task, ExerciseAction::SetUp),
        RunEvent::Hinted { node, task, hint } => {
            fault_event(node, task, ExerciseAction::Helped { hint: *hint, step: None })
        }
        RunEvent::TaskUndone { node, task, .. } => {
            fault_event(node, task, ExerciseAction::DoneByHand)
        }
        _ => None,
    }
}

/// A fault was known only by the name of a drill task: `fault-ID` or `surprise-ID`.
fn fault_event(node: &MemberName, task: &TaskId, action: ExerciseAction) -> Option<ExerciseEvent> {
    let (kind, fault) = task.name.split_once('-')?;
    if task.step != Step::Drill || !matches!(kind, "fault" | "surprise") {
        return None;
    }

    let exercise =
        ExerciseId { name: fault.to_owned(), is_surprise: kind == "surprise", is_tutorial: false };
    Some(ExerciseEvent { exercise, node: node.clone(), action })
}
