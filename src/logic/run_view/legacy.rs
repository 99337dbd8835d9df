//! Recovers the details of logs that were written without them, up to version 0.2.
//!
//! Those versions encoded newer facts in the existing event types, and in English sentences. The
//! sentences matched here are part of that stored format, so they must not change when the findings
//! catalog is reworded.

use super::changes::{ChangeStatus, Changes};
use crate::{
    cluster::MemberName,
    event::{
        Finding, Observation, RunEvent, RunState, Step, TaskId, TaskOutcome,
        observation::MemberSeen, state::NodeState,
    },
    logic::{
        findings::{Diagnosis, FindingId, Fix, Key, Wording},
        record::{
            Detail,
            change::{Difference, PlannedChange, Subject, Voter, VoterStatus},
            exercise::{ExerciseAction, ExerciseEvent, ExerciseId},
        },
        status::{DownCause, MemberStatus, NoAnswer, NoAnswerKind, Reach, Readings, Status},
        steps::OperationKind,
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
                let status = match (answers, decided) {
                    (true, true) => VoterStatus::Serving,
                    (true, false) => VoterStatus::Waiting,
                    (false, _) => VoterStatus::Down,
                };
                self.reported.retain(|voter| voter.name != *node);
                self.reported.push(Voter { name: node.clone(), status });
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

    /// Matches each logged sentence to an unfinished change, or else creates a change for it. The
    /// search runs backward: if only one of two equal changes remains, it is the later one.
    fn match_changes(&mut self, changes: &Changes, sentences: &[String]) -> Vec<PlannedChange> {
        let open = changes.rows.iter().filter(|row| !row.is_finished());
        let mut open: Vec<_> = open.map(|row| &row.change).collect();
        let mut remaining = Vec::new();
        for sentence in sentences.iter().rev() {
            let known = open.iter().rposition(|change| change.to_string() == *sentence);
            self.last_serial += 1;
            let new = || planned_change(self.last_serial, sentence);
            remaining.push(known.map_or_else(new, |index| open.remove(index).clone()));
        }
        remaining.reverse();
        remaining
    }
}

fn surveyed_voters(run: &RunState) -> impl Iterator<Item = Voter> {
    run.nodes.iter().filter_map(|node| {
        let status =
            if node.seen.as_ref()?.runs() { VoterStatus::Serving } else { VoterStatus::Down };
        Some(Voter { name: node.plan.name.clone(), status })
    })
}

fn planned_change(serial: usize, sentence: &str) -> PlannedChange {
    let (title, details) = sentence.split_once(": ").unzip();
    let difference = |text: &str| Difference {
        subject: Subject::Other,
        old: Some(text.to_owned()),
        new: None,
        cost: None,
        only_on: Vec::new(),
        expiries: None,
    };
    PlannedChange {
        serial,
        title: title.unwrap_or(sentence).to_owned(),
        differences: details.map(difference).into_iter().collect(),
        removes: sentence.strip_prefix("Remove ").map(str::to_owned),
    }
}

/// Reconstructs the parts of a finding's diagnosis that decisions need. Most placeholder values are
/// lost, so the result must not be turned into text again.
pub(super) fn diagnosis(run: &RunState, finding: &Finding) -> Diagnosis {
    let Finding { id, node, severity, says, evidence, remedy, .. } = finding;
    let key = if *id == FindingId::NoAnswer && says.contains("is for other addresses") {
        <Key>::NO_ANSWER_OTHER_ADDRESS.as_str()
    } else {
        id.as_str()
    };
    let value = |name: &str, text: String| (name.to_owned(), text);
    let values = match FindingId::parse(id) {
        Some(FindingId::StartWaits) => {
            let duration = evidence.iter().filter_map(|line| line.strip_prefix("starts since "));
            duration.map(|text| value("duration", text.to_owned())).collect()
        }
        Some(FindingId::Unfinished) => {
            let done = evidence.iter().filter(|line| line.starts_with("done: ")).count();
            let members = evidence.iter().filter(|line| !line.contains("done: "));
            let members = members.map(String::as_str).collect::<Vec<_>>().join("; ");
            vec![value("done", done.to_string()), value("members", members)]
        }
        _ => Vec::new(),
    };
    let diagnosis = Diagnosis::new(key, node.as_ref(), values, Wording::Report);
    let diagnosis = Diagnosis { severity: *severity, ..diagnosis };
    match diagnosis.fixes().first() {
        _ if remedy.starts_with("Run `quorate up`") => diagnosis.with_fix(Fix::Up),
        Some(Fix::TakeOver { .. }) => {
            let members = run.nodes.iter().filter(|node| !node.is_outside());
            let nodes = members.map(|node| node.plan.name.clone()).collect();
            diagnosis.with_fix(Fix::TakeOver { nodes })
        }
        Some(Fix::MoveAside { .. }) if node.is_none() || !remedy.contains("--move-aside") => {
            Diagnosis { named_fixes: Vec::new(), ..diagnosis }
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
        problem => {
            // A member that was down during verification has no report, so the report of any other
            // member serves as a template.
            let any = || run.nodes.iter().find_map(|other| other.member.as_ref());
            let seen = node.member.as_ref().or_else(any)?.clone();
            let id = node.member.as_ref().map_or(node.plan.id, |member| member.id);
            let node = node.plan.name.clone();
            let reads = problem.is_none();
            (Ok(MemberSeen { node, id, reads, ..seen }), None)
        }
    };
    let name = node.plan.name.to_string();
    let address = node.plan.address;
    Some(MemberStatus {
        name,
        address,
        response,
        quota_bytes: None,
        cause,
        readings: Readings::default(),
        reach: Reach::Direct,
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

/// A fault was known only by the name of a drill task: `fault-ID` or `surprise-ID`.
fn exercise_event(event: &RunEvent) -> Option<ExerciseEvent> {
    let to_event = |node: &MemberName, task: &TaskId, action| {
        if task.step != Step::Drill {
            return None;
        }
        let (kind, fault) = task.name.split_once('-')?;
        let exercise = ExerciseId {
            name: fault.to_owned(),
            is_surprise: kind == "surprise",
            is_tutorial: false,
        };
        let is_fault = exercise.is_surprise || kind == "fault";
        is_fault.then(|| ExerciseEvent { exercise, node: node.clone(), action })
    };
    match event {
        RunEvent::Planned { node, tasks, .. } => {
            let task = tasks.first()?;
            to_event(node, &task.id, ExerciseAction::SettingUp { title: task.title.clone() })
        }
        RunEvent::TaskEnded { node, task, outcome: TaskOutcome::Failed { .. }, .. } => {
            to_event(node, task, ExerciseAction::SetupFailed)
        }
        RunEvent::TaskEnded { node, task, .. } => to_event(node, task, ExerciseAction::SetUp),
        RunEvent::Hinted { node, task, hint } => {
            to_event(node, task, ExerciseAction::Helped { hint: *hint, step: None })
        }
        RunEvent::TaskUndone { node, task, .. } => to_event(node, task, ExerciseAction::DoneByHand),
        _ => None,
    }
}
