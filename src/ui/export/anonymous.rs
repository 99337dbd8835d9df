//! Anonymizes a run, so that it shows what was done but not where or by whom.
//!
//! Names, addresses, users, the cluster name and the token are replaced consistently, including in
//! scripts and node output. Planned IDs are recomputed from the replacements, and others are
//! numbered. Times, versions, program paths and checksums are kept.

mod replacer;

use std::{collections::BTreeMap, net::IpAddr};

use serde_json::Value;

use self::replacer::Replacer;
use crate::{
    cluster::{Address, Identity, MemberName, MemberPlan, Token},
    logic::record::{Event, Observation, Record, RunStarted},
    runtime::history::chapters::Chapter,
};

/// Names too common to identify a machine.
const GENERIC_NAMES: [&str; 10] = [
    "root",
    "etcd",
    "practice",
    "cluster",
    "localhost",
    "debian",
    "ubuntu",
    "admin",
    "user",
    "node",
];
const PLACEHOLDER_TOKEN: &str = "token";
const PLACEHOLDER_ID: u64 = 0xa000_0000_0000_0000;

/// A log cannot be anonymized. Messages follow "failed to leave out the names: ".
#[derive(Debug, thiserror::Error)]
pub enum AnonymizeError {
    /// The log has no start event.
    #[error("the log does not say which run it is about")]
    NoRun,
    /// Anonymizing an event made it invalid.
    #[error("{0}")]
    Json(#[from] serde_json::Error),
}

/// Returns an anonymized copy of the events, and makes the same replacements in `chapters`.
///
/// # Errors
/// If the start event is missing, or a replacement makes an event invalid.
pub fn anonymize(
    events: &[Record],
    chapters: &mut [Chapter],
) -> Result<Vec<Record>, AnonymizeError> {
    let started = super::start_event(events).ok_or(AnonymizeError::NoRun)?;
    let mut replacer = Replacer::default();
    collect_names(&mut replacer, started, events);
    collect_other_ids(&mut replacer, events);

    // Domains are recognized by the host names before them, so names must be collected first.
    let values = events
        .iter()
        .filter(|record| !is_wizard_page(record))
        .map(serde_json::to_value)
        .collect::<Result<Vec<_>, _>>()?;
    for value in &values {
        visit_strings(value, &mut |text| replacer.learn_domains(text));
    }

    let events = values.into_iter().map(|value| replace_strings(value, &mut replacer));
    let mut events: Vec<Record> = events.map(serde_json::from_value).collect::<Result<_, _>>()?;
    for record in &mut events {
        if let Event::RunStarted(started) = &mut record.event {
            started.student = None;
        }
    }

    for Chapter { title, key, caption, .. } in chapters {
        for text in [title, key].into_iter().chain(caption) {
            replacer.learn_domains(text);
            *text = serde_json::from_value(replace_strings(text.as_str().into(), &mut replacer))?;
        }
    }
    Ok(events)
}

/// The wizard's answers have folders and jump hosts, which cannot be recognized as names.
fn is_wizard_page(record: &Record) -> bool {
    matches!(record.event, Event::Wizard(_))
}

fn collect_names(replacer: &mut Replacer, started: &RunStarted, events: &[Record]) {
    collect_first_members(replacer, started);
    if let Some(token) = &started.token {
        replacer.add_name(token.as_str(), PLACEHOLDER_TOKEN);
    }
    replacer.add_name_unless(started.cluster.as_str(), "cluster", &GENERIC_NAMES);

    let mut members: Vec<_> = started.members.iter().collect();
    for record in events {
        match &record.event {
            Event::RunStarted(later) => collect_later_members(replacer, later, &mut members),
            Event::Connected { node, user, host, .. } => {
                replacer.add_name_unless(user, "user", &GENERIC_NAMES);
                if host.parse::<IpAddr>().is_err()
                    && let Some(new) = replacer.replacement_for(node.as_str())
                {
                    replacer.add_host(host, &new);
                }
            }
            Event::Seen { what: Observation::Node(seen) } => {
                if let Some(new) = replacer.replacement_for(seen.node.as_str()) {
                    replacer.add_host(&seen.hostname, &new);
                }
            }
            _ => {}
        }
    }
}

/// Numbers the members of the first run, and recomputes their IDs from the replacements.
fn collect_first_members(replacer: &mut Replacer, started: &RunStarted) {
    let mut members = BTreeMap::new();
    for (nth, member) in (1_u8..).zip(&started.members) {
        let name = format!("node-{nth}");
        let address = format!("192.0.2.{nth}");
        replacer.add_name(member.name.as_str(), &name);
        replacer.add_address(member.address.ip(), &address);
        if let (Ok(name), Ok(address)) = (name.parse::<MemberName>(), address.parse::<Address>()) {
            members.insert(name, (address, member.id));
        }
    }

    let Ok(token) = PLACEHOLDER_TOKEN.parse::<Token>() else { return };
    let addresses = members.iter().map(|(name, (address, _))| (name.clone(), *address));
    let identity = Identity::of(&token, addresses);
    for (name, (_, id)) in &members {
        let new = identity.members.get(name).map_or_default(ToString::to_string);
        replacer.add_name(&id.to_string(), &new);
    }
    replacer.add_name(&started.cluster_id.to_string(), &identity.cluster.to_string());
}

/// Numbers the members of a `later` run that are not yet in `numbered`, and adds them to it.
fn collect_later_members<'a>(
    replacer: &mut Replacer,
    later: &'a RunStarted,
    numbered: &mut Vec<&'a MemberPlan>,
) {
    for member in &later.members {
        if numbered.iter().any(|m| m.name == member.name && m.address == member.address) {
            continue;
        }

        numbered.push(member);
        let nth = numbered.len();
        if replacer.replacement_for(member.name.as_str()).is_none() {
            replacer.add_name(member.name.as_str(), &format!("node-{nth}"));
        }
        replacer.add_address(member.address.ip(), &format!("192.0.2.{nth}"));
    }
}

/// Numbers the IDs that the first plan did not have, such as that of a member that joined later.
fn collect_other_ids(replacer: &mut Replacer, events: &[Record]) {
    let mut ids = Vec::new();
    for record in events {
        match &record.event {
            Event::RunStarted(started) => {
                ids.push(started.cluster_id.to_string());
                ids.extend(started.members.iter().map(|member| member.id.to_string()));
            }
            Event::Seen { what: Observation::Node(seen) } => {
                let named =
                    seen.leadership.iter().flat_map(|member| [member.leader, Some(member.id)]);
                ids.extend(named.flatten().map(|id| id.to_string()));
            }
            Event::Seen { what: Observation::Member(seen) } => {
                ids.extend([seen.cluster.to_string(), seen.id.to_string()]);
                ids.extend(seen.members.iter().map(|member| member.id.to_string()));
            }
            _ => {}
        }
    }

    let mut placeholder = PLACEHOLDER_ID;
    for id in ids {
        if replacer.replacement_for(&id).is_none() {
            placeholder += 1;
            replacer.add_name(&id, &format!("{placeholder:x}"));
        }
    }
}

fn visit_strings(value: &Value, visit: &mut impl FnMut(&str)) {
    match value {
        Value::String(text) => visit(text),
        Value::Array(values) => values.iter().for_each(|value| visit_strings(value, visit)),
        Value::Object(fields) => fields.values().for_each(|value| visit_strings(value, visit)),
        _ => {}
    }
}

fn replace_strings(value: Value, replacer: &mut Replacer) -> Value {
    match value {
        Value::String(text) => replacer.replace(&text).into(),
        Value::Array(values) => {
            values.into_iter().map(|value| replace_strings(value, replacer)).collect()
        }
        Value::Object(fields) => fields
            .into_iter()
            .map(|(name, value)| {
                let value = replace_field(&name, value, replacer);
                (name, value)
            })
            .collect(),
        other => other,
    }
}

fn replace_field(name: &str, value: Value, replacer: &mut Replacer) -> Value {
    // The ID of a membership request ends with the member: `members.add-NAME`.
    if matches!(name, "task" | "id")
        && let Some(id) = value.as_str()
        && id.starts_with("members.")
        && let Some((verb, member)) = id.split_once('-')
    {
        return format!("{verb}-{}", replacer.replace(member)).into();
    }

    // These values are identifiers of the log format, and must not change.
    let is_schema_field = matches!(
        name,
        "is" | "kind"
            | "access"
            | "stall"
            | "alarm"
            | "key"
            | "remedy_key"
            | "status"
            | "step"
            | "steps"
            | "task"
            | "id"
    );
    if is_schema_field && !is_hex_id(&value) { value } else { replace_strings(value, replacer) }
}

/// Distinguishes member and cluster IDs from task and finding IDs.
fn is_hex_id(value: &Value) -> bool {
    value.as_str().is_some_and(|text| text.bytes().all(|b| b.is_ascii_hexdigit()))
}
