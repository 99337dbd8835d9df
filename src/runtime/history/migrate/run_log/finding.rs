//! Gives a logged finding its diagnosis, from its sentences if the log has nothing else.
//!
//! The sentences matched here are a stored format, and stay as they are when the catalog is reworded.

use itertools::Itertools;
use serde::Deserialize;
use serde_json::Value;

use crate::{
    cluster::MemberName,
    logic::findings::{Diagnosis, FindingId, Fix, Key, Wording},
};

#[derive(Deserialize)]
struct OldFinding {
    id: String,
    node: Option<MemberName>,
    says: String,
    #[serde(default)]
    evidence: Vec<String>,
    remedy: String,
}

/// `members` are the nodes that are in the cluster. Returns `None` if `finding` is malformed.
pub(super) fn add_diagnosis(
    finding: &mut Value,
    logged: Option<Value>,
    members: &[MemberName],
) -> Option<()> {
    let old = OldFinding::deserialize(&*finding).ok()?;
    let mut diagnosis = match logged {
        Some(logged) => logged,
        None => serde_json::to_value(old.diagnosis(members)).ok()?,
    };

    diagnosis.as_object_mut()?.insert("severity".to_owned(), finding.get("severity")?.clone());
    finding["diagnosis"] = diagnosis;
    Some(())
}

/// Logs up to 0.3 have only the full headline of a mistake.
pub(super) fn add_local_headline(mistake: &mut Value, logged: &Value) -> Option<()> {
    let on_node = mistake["node"].as_str().map_or_default(|node| format!(" on {node}"));
    let derived = mistake["says"].as_str()?.replacen(&on_node, "", 1);
    mistake["local_headline"] = logged.as_str().unwrap_or(&derived).into();
    Some(())
}

impl OldFinding {
    /// The parts of the diagnosis that decisions need. Most values are lost, so the result must not
    /// be put into words again.
    fn diagnosis(&self, members: &[MemberName]) -> Diagnosis {
        let key = if self.id == FindingId::NoAnswer && self.says.contains("is for other addresses")
        {
            <Key>::NO_ANSWER_OTHER_ADDRESS.as_str()
        } else {
            self.id.as_str()
        };
        let diagnosis = Diagnosis::new(key, self.node.as_ref(), self.values(), Wording::Report);

        // The fix is the one that the remedy has offered, whatever the catalog has today.
        let offers_move_aside = self.node.is_some() && self.remedy.contains("--move-aside");
        match diagnosis.fixes().first() {
            _ if self.remedy.starts_with("Run `quorate up`") => diagnosis.with_fix(Fix::Up),
            Some(Fix::TakeOver { .. }) => {
                diagnosis.with_fix(Fix::TakeOver { nodes: members.to_vec() })
            }
            Some(Fix::MoveAside { .. }) if !offers_move_aside => diagnosis.without_fixes(),
            _ => diagnosis,
        }
    }

    /// The values that the evidence still shows.
    fn values(&self) -> Vec<(String, String)> {
        let value = |name: &str, text: String| (name.to_owned(), text);
        let lines = || self.evidence.iter();
        match FindingId::parse(&self.id) {
            Some(FindingId::StartWaits) => {
                let duration = lines().filter_map(|line| line.strip_prefix("starts since "));
                duration.map(|text| value("duration", text.to_owned())).collect()
            }
            Some(FindingId::Unfinished) => {
                let done = lines().filter(|line| line.starts_with("done: ")).count();
                let members = lines().filter(|line| !line.contains("done: ")).join("; ");
                vec![value("done", done.to_string()), value("members", members)]
            }
            _ => Vec::new(),
        }
    }
}
