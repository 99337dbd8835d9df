//! Takes over members that were set up without quorate, preserving their settings.

use std::collections::BTreeMap;

use super::{Inputs, handover};
use crate::{
    cluster::{MemberName, url::Url},
    logic::{
        findings::{Diagnosis, Fix, Key, found, values},
        script::{Script, ScriptBuilder, here_doc, layout::PROFILE},
        steps::{
            NodeContext, NodeFiles, NodeInputs, SurveyedNode,
            configure::{env_file, etcdctl_profile},
            files::write_text,
        },
        survey::{Facts, process::Process, settings},
    },
};

/// Settings that a takeover drops: it moves the WAL into the data directory, and uses certificates
/// from a CA.
const DROPPED_SETTINGS: [&str; 3] = [WAL_DIR, "ETCD_AUTO_TLS", "ETCD_PEER_AUTO_TLS"];
pub(super) const WAL_DIR: &str = "ETCD_WAL_DIR";

/// The values of `log-outputs` that are not files.
const LOG_STREAMS: &str = "default stdout stderr systemd/journal";

/// Whether a setting of the running etcd refers to `path`.
pub(super) fn uses_file(facts: &Facts, path: &str) -> bool {
    facts.process.iter().flat_map(|process| process.settings.values()).any(|value| value == path)
}

/// The settings of the running etcd that the cluster file does not replace.
pub(super) fn kept_settings<'a>(
    facts: &'a Facts,
    inputs: &NodeInputs,
) -> impl Iterator<Item = (&'a String, &'a String)> {
    let is_name = |key: &str| key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    let settings = facts.process.iter().flat_map(|process| &process.settings);
    settings.filter(move |(key, _)| {
        is_name(key)
            && !settings::is_managed(key)
            && !DROPPED_SETTINGS.contains(&key.as_str())
            && inputs.etcd.variables().all(|(variable, _)| variable != **key)
    })
}

/// Writes the settings to `new`. Preserved settings are treated as user-managed.
pub(super) fn settings(node: &NodeContext<'_>, new: &str) -> ScriptBuilder {
    let escape = |value: &str| value.replace('\\', "\\\\").replace('"', "\\\"");
    let lines = kept_settings(node.facts, node.inputs)
        .map(|(key, value)| format!("{key}=\"{}\"\n", escape(value)));
    let kept = format!("# Kept from before the takeover:\n{}", lines.collect::<String>());
    let has_wal_dir = node.facts.process.as_ref().is_some_and(|process| process.wal_dir.is_some());
    env_file::write_managed(node, new)
        .include_if(has_wal_dir, env_file::SET_JOINED)
        .line(format!("cat >>{new} {}", here_doc(&kept)))
}

pub(super) fn log_files(process: &Process) -> impl Iterator<Item = &str> {
    let is_file = |output: &&str| LOG_STREAMS.split(' ').all(|stream| stream != *output);
    process.urls("ETCD_LOG_OUTPUTS").filter(is_file)
}

/// Stages the unit's folder of drop-ins at `new`. It has one only if etcd logs to a file.
pub(super) fn drop_ins(facts: &Facts, new: &str) -> ScriptBuilder {
    let files: Vec<_> = facts.process.iter().flat_map(log_files).collect();
    if files.is_empty() {
        return Script::builder();
    }

    let list = files.join(" ");
    let content = format!(
        "# From the takeover: lets etcd keep its log file, even if logrotate has replaced it.\n\
         [Service]\nExecStartPre=+/bin/sh -c 'touch {list} && chown -h etcd {list}'\nReadWritePaths=-{}\n",
        files.join(" -")
    );

    Script::builder()
        .args(&files)
        .include(include_str!("takeover_logs.sh"))
        .line(format!("install -d -m 0755 {new}"))
        .include(write_text(&content, &format!("{new}/20-log-file.conf"), "0644"))
}

/// Where the user's own profile for etcdctl goes, so that login shells still read it.
pub(super) const USER_PROFILE: &str = "/etc/profile.d/etcdctl-own.sh";

/// quorate's profile, if the node has someone else's at that path.
pub(super) fn replacement_profile(node: &NodeContext<'_>) -> Option<String> {
    let is_from_user = node.facts.has_file(PROFILE) && !node.facts.managed_files.contains(PROFILE);
    is_from_user.then(|| etcdctl_profile::profile(node))
}

/// Defines the shell functions `release_member`, `adopt`, `hold_member` and `disown_member`.
pub(super) fn ownership_functions(node: &NodeContext<'_>) -> ScriptBuilder {
    let process = node.facts.process.as_ref();
    let logs: Vec<_> = process.into_iter().flat_map(log_files).collect();
    // A move to TLS restores the database, and leaves the old WAL where it is.
    let restores =
        node.inputs.assignment.as_ref().is_some_and(|assignment| assignment.kind.moves_to_tls());
    let wal_dir =
        if restores { None } else { process.and_then(|process| process.wal_dir.as_deref()) };

    let closed = node.folder_to_open();

    Script::builder()
        .var("closed_folder", closed.map_or("", |folder| &folder.path))
        .var("closed_mode", closed.map_or("", |folder| &folder.mode))
        .var("log_files", logs.join(" "))
        .var("old_data", node.facts.data_dir(node.cluster).display())
        .var("wal_dir", wal_dir.unwrap_or_default())
        .include(include_str!("takeover.sh"))
}

/// Asks once for all members that would be taken over, and lists what each would lose. If the
/// takeover would fail, nothing is offered, and the reason is added unless it has been `reported`.
pub fn offer(
    inputs: Inputs<'_>,
    files: &BTreeMap<MemberName, NodeFiles>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    reported: &[&Diagnosis],
) -> Vec<Diagnosis> {
    let nodes = NodeContext::all(inputs.cluster, files, surveys);
    let foreign: Vec<_> =
        nodes.filter(|node| node.is_member() && node.facts.is_foreign()).collect();
    if foreign.iter().all(|node| node.inputs.may_move_aside) {
        return Vec::new();
    }

    let names: Vec<_> = foreign.iter().map(|node| node.member.name.as_str()).collect();
    let nodes: Vec<_> = foreign.iter().map(|node| node.member.name.clone()).collect();
    let mut request = inputs.request.clone();
    request.consents.move_aside.extend(nodes.clone());

    // The remedy of a hindrance may name a node, and has to lead to the complete consent.
    if inputs.request.consents.move_aside.is_empty()
        && let Some(hindrance) = handover::hindrance(inputs, surveys, request)
    {
        let is_new = |reason: &Diagnosis| reported.iter().all(|other| other.key != reason.key);
        let later = found(Key::TAKEOVER_LATER, None, values!(nodes = names.join(", ")));
        return Some(hindrance).filter(is_new).into_iter().chain([later]).collect();
    }

    let finding = found(Key::TAKEOVER, None, values!(nodes = names.join(", ")))
        .with_fix(Fix::TakeOver { nodes });
    vec![finding.with_evidence(foreign.iter().filter_map(loss).collect())]
}

fn loss(node: &NodeContext<'_>) -> Option<String> {
    let name = &node.member.name;
    node.facts
        .process
        .is_none()
        .then(|| format!("{name} is stopped, so its settings would be lost; start it to keep them"))
}

/// The host name in a URL; `None` if it has an address.
pub(super) fn host_name(url: &str) -> Option<&str> {
    Url::parse(url).filter(|url| url.ip().is_none()).map(|url| url.host)
}
