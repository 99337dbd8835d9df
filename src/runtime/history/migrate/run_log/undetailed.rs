//! Recovers the details of a run that was logged without them, up to release 0.2.
//!
//! Those releases put newer facts into the events that they had, and into English sentences.

use std::mem;

use serde_json::{Value, json};

use crate::logic::record::change::{Difference, PlannedChange, Subject};

/// What earlier events of the run have told.
#[derive(Clone, Debug, Default)]
pub(super) struct Run {
    nodes: Vec<Node>,
    /// The voters since the last list of changes, each logged as an observation of the quorum.
    reported: Vec<Value>,
    /// The oldest logs report no voters, and list the changes only once.
    has_reports: bool,
    /// The latest list of changes.
    remaining: Vec<PlannedChange>,
    last_serial: usize,
}

#[derive(Clone, Debug, Default)]
struct Node {
    /// Its name, address and ID.
    plan: Value,
    /// `None` before its first survey.
    is_running: Option<bool>,
    /// The step that it has started last, and the one that the user does by hand, or null.
    step: Value,
    watched: Value,
    /// Its member's latest answer.
    answer: Option<Value>,
    /// The finding of the latest poll.
    problem: Option<Value>,
}

impl Run {
    pub(super) fn new(start: &Value) -> Self {
        let plans =
            start["members"].as_array().into_iter().flatten().filter(|plan| plan.is_object());
        let nodes = plans.map(|plan| Node { plan: plan.clone(), ..Node::default() }).collect();
        Self { nodes, ..Self::default() }
    }

    /// The detail that `event` would have had in later releases, and today's events that follow it.
    pub(super) fn recover(&mut self, event: &Value) -> (Value, Vec<Value>) {
        let detail = match text(&event["is"]) {
            "seen" => self.observe(&event["what"]),
            "step_started" if event["step"] == "verify" && !self.has_reports => {
                return (Value::Null, self.finish_changes().into_iter().collect());
            }
            // Those releases offered a repair for any fault.
            "watching" | "watched" if event["step"] == "drill" => match self.poll(event) {
                Some(status) => return (status, vec![json!({ "is": "repair_offered" })]),
                None => None,
            },
            "drill" => {
                self.follow_leader(&event["what"]);
                None
            }
            _ => exercise(event).or_else(|| self.checklist(event)),
        };
        (detail.unwrap_or_default(), Vec::new())
    }

    fn observe(&mut self, what: &Value) -> Option<Value> {
        match text(&what["kind"]) {
            "changes" => return Some(self.list_changes(&what["changes"])),
            "quorum" => self.report_voter(what),
            "member" => self.update(&what["node"], |node| node.answer = Some(what.clone())),
            "existing" => {
                for member in what["members"].as_array().into_iter().flatten() {
                    self.update(&member["name"], |node| node.plan["id"] = member["id"].clone());
                }
            }
            "node" => {
                let mut present = what["there"].as_array().into_iter().flatten();
                let is_running = present.any(|one| one == "etcd is running" || one == "etcd runs");
                self.update(&what["node"], |node| node.is_running = Some(is_running));
            }
            _ => {}
        }
        None
    }

    /// A step's tasks are a checklist if they are planned while the step is watched.
    fn checklist(&mut self, event: &Value) -> Option<Value> {
        let node = self.nodes.iter_mut().find(|node| node.plan["name"] == event["node"])?;
        let step = &event["step"];
        match text(&event["is"]) {
            "watching" => node.watched = step.clone(),
            // quorate enters a step again when it finishes what the user has begun.
            "step_started" if mem::replace(&mut node.step, step.clone()) != *step => {}
            "step_started" | "step_ended" | "step_undone" => node.watched = Value::Null,
            "planned" if node.watched == *step => {
                return Some(json!({ "is": "checklist", "mode": "watch" }));
            }
            _ => {}
        }
        None
    }

    fn update(&mut self, name: &Value, change: impl FnOnce(&mut Node)) {
        if let Some(node) = self.nodes.iter_mut().find(|node| node.plan["name"] == *name) {
            change(node);
        }
    }

    fn report_voter(&mut self, what: &Value) {
        let status = match (what["answers"] == true, what["decided"] == true) {
            (true, true) => "serving",
            (true, false) => "waiting",
            (false, _) => "down",
        };
        self.reported.retain(|voter| voter["name"] != what["node"]);
        self.reported.push(json!({ "name": what["node"], "status": status }));
    }

    fn surveyed_voters(&self) -> Value {
        let voter = |node: &Node| {
            let status = if node.is_running? { "serving" } else { "down" };
            Some(json!({ "name": node.plan["name"], "status": status }))
        };
        self.nodes.iter().filter_map(voter).collect()
    }

    /// Matches each sentence to a change of the previous list, or else creates a change for it. The
    /// search runs backward: if only one of two equal changes remains, it is the later one.
    fn list_changes(&mut self, sentences: &Value) -> Value {
        let mut open = mem::take(&mut self.remaining);
        for sentence in sentences.as_array().into_iter().flatten().rev().map(text) {
            self.last_serial += 1;
            let change = match open.iter().rposition(|change| change.to_string() == sentence) {
                Some(index) => open.remove(index),
                None => planned_change(self.last_serial, sentence),
            };
            self.remaining.insert(0, change);
        }

        self.has_reports |= !self.reported.is_empty();
        let reported = mem::take(&mut self.reported);
        let voters = if self.has_reports { reported.into() } else { self.surveyed_voters() };
        json!({ "is": "changes", "remaining": self.remaining, "voters": voters })
    }

    /// Verification began only after the last change.
    fn finish_changes(&mut self) -> Option<Value> {
        let finished: Vec<_> = self.remaining.drain(..).map(|change| change.serial).collect();
        let what =
            json!({ "kind": "changes", "changes": [], "remaining": [], "finished": finished });
        (!finished.is_empty()).then(|| json!({ "is": "seen", "what": what }))
    }

    fn follow_leader(&mut self, what: &Value) {
        if what["kind"] == "member" && what["up"] == true {
            self.update(&what["node"], |node| {
                if let Some(answer) = &mut node.answer {
                    answer["leader"] = what["leader"].clone();
                    answer["term"] = what["term"].clone();
                }
            });
        }
    }

    /// A poll was logged as a drill by hand, and a member's problem as a mistake in it.
    fn poll(&mut self, event: &Value) -> Option<Value> {
        let is_first = event["is"] == "watching";
        if is_first || event["wrong"].is_array() {
            self.update(&event["node"], |node| node.problem = event["wrong"].get(0).cloned());
        }
        if is_first {
            return None;
        }

        let members = self.nodes.iter().map(|node| self.polled_member(node));
        Some(json!({ "is": "status_polled", "members": members.collect::<Option<Value>>()? }))
    }

    fn polled_member(&self, node: &Node) -> Option<Value> {
        let Node { plan, answer, problem, .. } = node;
        let mut member = json!({ "name": plan["name"], "address": plan["address"] });
        if let Some(problem) = problem.as_ref().filter(|problem| problem["id"] == "no-answer") {
            (member["response"], member["cause"]) = polled_error(problem);
            return Some(member);
        }

        // A member that was down during verification has no answer, so any other serves as a template.
        let template = || {
            let mut other = self.nodes.iter().find_map(|peer| peer.answer.clone())?;
            other["id"] = plan["id"].clone();
            Some(other)
        };
        let mut answer = answer.clone().or_else(template)?;
        answer["node"] = plan["name"].clone();
        answer["reads"] = problem.is_none().into();
        member["response"] = json!({ "Ok": answer });
        Some(member)
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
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

/// The response of a member that has not answered, and its cause.
fn polled_error(problem: &Value) -> (Value, Value) {
    let error = |kind: &str, message: &str| json!({ "Err": { "kind": kind, "message": message } });
    let headline = text(&problem["says"]);
    if headline.ends_with("'s certificate has expired.") {
        return (error("expired", "its certificate has expired"), Value::Null);
    }

    let reason = headline.split_once(": ").map_or("", |(_, reason)| reason.trim_end_matches('.'));
    let is_refused = reason == "nothing accepts connections on port 2379";
    let cause = (problem["cause"] != "").then(|| {
        let can_start = problem["remedy"] == "Start etcd.";
        json!({ "message": problem["cause"], "can_start": can_start, "log": problem["evidence"] })
    });
    (error(if is_refused { "not_listening" } else { "other" }, reason), cause.into())
}

/// A fault was known only by the name of a task: `drill.fault-NAME` or `drill.surprise-NAME`.
fn exercise(event: &Value) -> Option<Value> {
    let planned = &event["tasks"][0];
    let task = event.get("task").unwrap_or(&planned["id"]);
    let (kind, name) = text(task).strip_prefix("drill.")?.split_once('-')?;
    if !matches!(kind, "fault" | "surprise") {
        return None;
    }

    let action = match text(&event["is"]) {
        "planned" => json!({ "kind": "injecting", "title": planned["title"] }),
        "task_ended" if event["outcome"]["kind"] == "failed" => {
            json!({ "kind": "injection_failed" })
        }
        "task_ended" => json!({ "kind": "injected" }),
        "hinted" => json!({ "kind": "helped", "hint": event["hint"] }),
        "task_undone" => json!({ "kind": "repaired_by_hand" }),
        _ => return None,
    };
    let exercise = json!({ "fault": name, "is_surprise": kind == "surprise" });
    Some(json!({ "is": "exercise", "exercise": exercise, "node": event["node"], "action": action }))
}
