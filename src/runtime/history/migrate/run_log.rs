//! Converts the lines of a run log in format 1, which releases up to 0.9 wrote, into today's records.
//!
//! A line of format 1 has an `event`, and sometimes a `detail` with more facts. A fact without an
//! event of its own is the detail of an `unknown` event.

mod after_command;
mod finding;
mod member;
#[cfg(test)]
mod tests;
mod undetailed;

use serde::Deserialize;
use serde_json::{Value, json};

use self::after_command::AfterCommands;
use super::draft;
use crate::{
    cluster::MemberName,
    logic::{record::Record, script::Transition},
};

/// Follows a log from its first line. A copy continues from the same place, so a reader can seek.
#[derive(Clone, Debug, Default)]
pub(crate) struct Migration {
    /// `None` unless the current run is in format 1.
    run: Option<OldRun>,
}

#[derive(Clone, Debug, Default)]
struct OldRun {
    /// The nodes that are in the cluster.
    members: Vec<MemberName>,
    has_changes: bool,
    /// Set if the run was logged without any details.
    undetailed: Option<undetailed::Run>,
    after_commands: AfterCommands,
}

#[derive(Deserialize)]
struct OldRecord {
    ms: u64,
    event: Value,
    #[serde(default)]
    detail: Value,
}

impl Migration {
    /// Returns `None` if the line needs no conversion, or cannot be read.
    pub(crate) fn convert(&mut self, line: &[u8]) -> Option<Vec<Record>> {
        if self.is_unchanged(line) == Some(true) {
            return None;
        }

        let parse =
            || serde_json::from_slice(line).ok().filter(|old: &OldRecord| old.event.is_object());
        let old = parse()?;
        if old.event["is"] == "run_started" {
            self.run = (old.event["format"] == 1).then(|| OldRun::new(&old));
        }

        let run = self.run.as_mut()?;
        let mut convert = |mut old: OldRecord| {
            if AfterCommands::may_be_in(line) {
                run.after_commands.hide(&mut old.detail);
                run.after_commands.hide(&mut old.event);
            }
            run.convert(old)
        };
        // A detail that cannot be read leaves its event intact.
        convert(old).or_else(|| convert(OldRecord { detail: Value::Null, ..parse()? }))
    }

    /// Saves parsing most lines twice. `None` unless the line has quorate's exact layout.
    fn is_unchanged(&self, line: &[u8]) -> Option<bool> {
        let after_time = line.get(memchr::memchr(b',', line)?..)?;
        let name = until_quote(after_time.strip_prefix(br#","event":{"is":""#)?)?;
        let Some(run) = &self.run else { return Some(name != "run_started") };
        let after = |key: &[u8]| line.get(memchr::memmem::find(line, key)? + key.len()..);

        Some(match name {
            "output" | "probed" | "connecting" | "connected" | "waiting" | "lost" => true,
            "step_started" | "step_ended" | "drill" => run.undetailed.is_none(),
            "progress" => after(br#""detail":"#).is_none(),
            "task_started" | "task_ended" => {
                let task = until_quote(after(br#""task":""#)?)?;
                transition_of(task).is_none() && !task.starts_with("drill.")
            }
            _ => false,
        })
    }
}

fn until_quote(bytes: &[u8]) -> Option<&str> {
    str::from_utf8(bytes.get(..memchr::memchr(b'"', bytes)?)?).ok()
}

impl OldRun {
    fn new(OldRecord { event, detail, .. }: &OldRecord) -> Self {
        let undetailed = detail.is_null().then(|| undetailed::Run::new(event));
        Self { members: member_names(event), undetailed, ..Self::default() }
    }

    fn convert(&mut self, old: OldRecord) -> Option<Vec<Record>> {
        let OldRecord { ms, event, mut detail } = old;
        let mut events = Vec::new();
        if let Some(run) = &mut self.undetailed
            && detail.is_null()
        {
            (detail, events) = run.recover(&event);
        }
        if !detail.is_object() {
            detail = json!({});
        }

        let merged = self.merge(event, detail)?;
        let record = |event| Some(Record { ms, event: serde_json::from_value(event).ok()? });
        merged.into_iter().chain(events).map(record).collect()
    }

    /// Today's events for an event and its detail, which are both objects.
    fn merge(&mut self, mut event: Value, mut detail: Value) -> Option<Vec<Value>> {
        let name = event["is"].as_str()?.to_owned();
        let detail_name = detail["is"].as_str().unwrap_or_default().to_owned();
        match detail_name.as_str() {
            "status_polled" => member::upgrade_status(&mut detail),
            "wizard" => draft::upgrade_etcd_answers(detail.get_mut("etcd")?),
            _ => {}
        }

        match (name.as_str(), detail_name.as_str()) {
            // The end of an exercise was logged as an undo, which it is not.
            ("unknown", _) | ("task_undone", "exercise") => return Some(vec![detail]),
            (_, "exercise" | "release_notes" | "status_polled") => {
                return Some([self.merge(event, json!({}))?, vec![detail]].concat());
            }
            ("seen", _) => return self.merge_observation(event, detail),
            ("task_started" | "task_ended", _) => return Some(with_transition(event)),
            ("run_started", _) => {
                event["format"] = 2.into();
                event["operation"] = detail.get_mut("kind").map_or("apply".into(), Value::take);
                let fields =
                    ["installs_release", "is_for_kubeadm", "student", "course", "argument"];
                move_fields(&mut detail, &mut event, &fields);
            }
            ("planned", _) => {
                move_fields(&mut detail, &mut event, &["commands", "mode", "settings"]);
            }
            ("progress", "upload") => event["upload"] = detail,
            ("found", _) => {
                let logged = (detail_name == "diagnosis").then_some(detail);
                finding::add_diagnosis(&mut event["finding"], logged, &self.members)?;
            }
            ("overheard", _) => {
                finding::add_diagnosis(&mut event["finding"], None, &self.members)?;
                finding::add_local_headline(&mut event["finding"], &detail["local_headline"])?;
            }
            ("watched", _) => {
                let mistakes = event["wrong"].as_array_mut().into_iter().flatten();
                for (index, mistake) in mistakes.enumerate() {
                    let logged = detail["diagnoses"].get(index).cloned();
                    finding::add_diagnosis(mistake, logged, &self.members)?;
                    finding::add_local_headline(mistake, &detail["local_headlines"][index])?;
                }
            }
            // Logs up to 0.7 lack this detail, and keep the chapters that their captions are for.
            ("looked", "chapter_view") => event["leads_chapters"] = (!self.has_changes).into(),
            ("stop_asked", "finishing_first") => event["finishes_first"] = true.into(),
            (_, "unfinished") => event["continue_with"] = detail["command"].take(),
            (_, "data_equal") => event["has_proved_data_equal"] = true.into(),
            _ => {}
        }
        Some(vec![event])
    }

    fn merge_observation(&mut self, mut event: Value, mut detail: Value) -> Option<Vec<Value>> {
        let what = event.get_mut("what")?;
        member::upgrade_observation(what);
        match what.get("kind")?.as_str()? {
            "node" if detail["is"] == "leadership" => what["leadership"] = detail,
            "existing" => self.members = member_names(what),
            "changes" => {
                self.has_changes |= what["changes"].get(0).is_some();
                what["remaining"] = detail["remaining"].take();
                let voters = json!({ "kind": "voters", "voters": detail["voters"] });
                return Some(vec![json!({ "is": "seen", "what": voters }), event]);
            }
            _ => {}
        }
        Some(vec![event])
    }
}

fn move_fields(from: &mut Value, to: &mut Value, names: &[&str]) {
    for name in names {
        if let Some(value) = from.get_mut(name) {
            to[name] = value.take();
        }
    }
}

fn member_names(object: &Value) -> Vec<MemberName> {
    let members = object["members"].as_array().into_iter().flatten();
    members.filter_map(|member| member["name"].as_str()?.parse().ok()).collect()
}

/// Only a task's name told that it starts or stops a member.
fn transition_of(task: &str) -> Option<Transition> {
    match task {
        "start.started" | "start.start-new" => Some(Transition::Starting),
        "configure.replace-data" | "configure.stop-old" | "configure.halt-new" => {
            Some(Transition::Stopping)
        }
        "reset.stopped" => Some(Transition::Retired),
        _ => None,
    }
}

fn with_transition(event: Value) -> Vec<Value> {
    let is_due = |transition: &Transition| match transition {
        Transition::Starting | Transition::Stopping => event["is"] == "task_started",
        Transition::Retired => event["outcome"]["kind"] == "changed",
    };
    let Some(transition) = event["task"].as_str().and_then(transition_of).filter(is_due) else {
        return vec![event];
    };
    let logged =
        json!({ "is": "member_transition", "node": event["node"], "transition": transition });
    vec![event, logged]
}
