//! Takes over members that were set up without quorate, preserving their settings.

use crate::{
    cluster::{Address, PEER_PORT},
    findings::{Diagnosis, Fix, found},
    script::{ScriptBuilder, here_doc},
    steps::{NodeContext, NodeInputs, configure::env_file},
    survey::{Facts, settings},
};

/// Settings that move the WAL or the HTTP API away from where quorate expects them.
const UNSUPPORTED: [&str; 2] = ["ETCD_WAL_DIR", "ETCD_LISTEN_CLIENT_HTTP_URLS"];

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
            && inputs.etcd.variables().all(|(own, _)| own != **key)
    })
}

/// Writes the settings to `new`. Preserved settings are treated as user-managed.
pub(super) fn settings(node: &NodeContext<'_>, new: &str) -> ScriptBuilder {
    let escape = |value: &str| value.replace('\\', "\\\\").replace('"', "\\\"");
    let lines = kept_settings(node.facts, node.inputs)
        .map(|(key, value)| format!("{key}=\"{}\"\n", escape(value)));
    let kept = format!("# Kept from before the takeover:\n{}", lines.collect::<String>());
    env_file::write_managed(node, new).line(format!("cat >>{new} {}", here_doc(&kept)))
}

/// Refuses a member that quorate cannot manage at all.
pub(super) fn obstacle(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let why = obstacle_in(node.facts)?;
    Some(found("cannot-take-over", Some(&node.member.name), &[("why", &why)]))
}

/// Why quorate cannot manage a member, as a clause.
#[must_use]
pub fn obstacle_in(facts: &Facts) -> Option<String> {
    let running = |key| facts.process.as_ref()?.setting(key);
    let is_set = |key: &&'static str| {
        running(*key).or(env_file::value(facts, key)).is_some_and(|v| !v.is_empty())
    };
    let unsupported = UNSUPPORTED.into_iter().find(is_set).map(|key| format!("it uses {key}"));
    unsupported.or_else(|| {
        let process = facts.process.as_ref().filter(|_| facts.is_foreign())?;
        let is_usual =
            |url: &str| url.starts_with("https:") && url.ends_with(&format!(":{PEER_PORT}"));
        let why = if process.unit.is_none() {
            "no systemd service starts it, so it may be a container or a static pod"
        } else if let Some(part) = process.unreadable.first() {
            return Some(format!("{part} in its configuration would be lost"));
        } else if !running("ETCD_LISTEN_PEER_URLS").is_some_and(is_usual) {
            "its peers do not connect with TLS on port 2380, and would lose it"
        } else if running("ETCD_PEER_CERT_FILE").is_none() {
            "it has no peer certificate from a CA"
        } else if facts.tls.as_ref().is_some_and(|tls| !tls.other_cas.is_empty()) {
            "it trusts a CA that is not in the cluster file, whose clients would be locked out"
        } else {
            return None;
        };
        Some(why.to_owned())
    })
}

/// Asks once for all members that would be taken over, and lists what each would lose.
pub(super) fn confirmation(members: &[NodeContext<'_>]) -> Option<Diagnosis> {
    let foreign: Vec<_> = members.iter().filter(|node| node.facts.is_foreign()).collect();
    let name = &foreign.iter().find(|node| !node.inputs.may_move_aside)?.cluster.name;
    let names: Vec<_> = foreign.iter().map(|node| node.member.name.as_str()).collect();
    let nodes = foreign.iter().map(|node| node.member.name.clone()).collect();
    let finding = found("takeover", None, &[("nodes", &names.join(", ")), ("name", name)])
        .with_fix(Fix::TakeOver { nodes });
    Some(Diagnosis { evidence: foreign.into_iter().flat_map(losses).collect(), ..finding })
}

fn losses(node: &NodeContext<'_>) -> Vec<String> {
    let name = &node.member.name;
    let Some(process) = &node.facts.process else {
        return vec![format!(
            "{name} is stopped, so its settings would be lost; start it to keep them"
        )];
    };
    let wanted = env_file::settings(node.cluster, node.member);
    let mut losses = Vec::new();
    for (key, ours) in wanted.iter().filter(|(key, _)| key.ends_with("CLIENT_URLS")) {
        let urls = process.setting(key).into_iter().flat_map(|urls| urls.split(','));
        let lost = urls.filter(|url| !ours.contains(&url.replace("127.0.0.1", "localhost")));
        let verb = if key.contains("LISTEN") { "listen on" } else { "advertise" };
        losses.extend(lost.map(|url| format!("{name} would no longer {verb} {url}")));
    }
    if process.setting("ETCD_TRUSTED_CA_FILE").is_none() {
        losses.push(format!("{name} would refuse clients without a certificate"));
    }
    losses
}

/// The host name in a URL; `None` if it has an address.
pub(super) fn host_name(url: &str) -> Option<&str> {
    let (host, _) = url.split_once("://")?.1.rsplit_once(':')?;
    (Address::in_url(url).is_none() && host != "localhost").then_some(host)
}
