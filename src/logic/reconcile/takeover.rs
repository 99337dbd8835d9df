//! Takes over members that were set up without quorate, preserving their settings.

use crate::{
    cluster::{Member, PEER_PORT},
    event::Step,
    logic::{
        findings::{Diagnosis, Fix, found},
        script::{Script, ScriptBuilder, Task, here_doc, layout::PROFILE, task_name},
        steps::{
            NodeContext, NodeInputs,
            configure::{env_file, etcdctl_profile, kept},
            files::cat,
        },
        survey::{Facts, endpoint::Url, process::Process, settings},
    },
};

/// Settings that move the WAL or the HTTP API away from where quorate expects them.
const UNSUPPORTED: [&str; 2] = ["ETCD_WAL_DIR", "ETCD_LISTEN_CLIENT_HTTP_URLS"];

/// The values of `log-outputs` that are not files.
const STREAMS: &str = "default stdout stderr systemd/journal";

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

/// Whether someone else's member runs on the node.
pub(super) fn is_pending(node: &NodeContext<'_>) -> bool {
    let facts = node.facts;
    node.is_member() && facts.process.is_some() && (facts.is_foreign() || facts.lacks_tls())
}

/// Replaces a step's tasks on such a node. Their probes would list each of quorate's files as missing.
pub(super) fn placeholder(step: Step) -> Task {
    let script = Script::new("echo 'not managed by quorate yet'; exit 1\n");
    Task::new(step, task_name::UNMANAGED, "Leave it to its owner", script.clone(), script)
}

pub(super) fn log_files(process: &Process) -> impl Iterator<Item = &str> {
    let is_file = |output: &&str| STREAMS.split(' ').all(|stream| stream != *output);
    process.urls("ETCD_LOG_OUTPUTS").filter(is_file)
}

fn is_plain_path(path: &str) -> bool {
    path.starts_with('/') && path.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c))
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
        .include(cat(&content, &format!("{new}/20-log-file.conf")))
        .line(format!("chmod 0644 {new}/20-log-file.conf"))
}

/// Where the user's own profile for etcdctl goes, so that login shells still read it.
pub(super) const OWN_PROFILE: &str = "/etc/profile.d/etcdctl-own.sh";

/// quorate's profile, if the node has someone else's at that path.
pub(super) fn replacement_profile(node: &NodeContext<'_>) -> Option<String> {
    let is_own = node.facts.has_file(PROFILE) && !node.facts.managed_files.contains(PROFILE);
    is_own.then(|| etcdctl_profile::profile(node))
}

/// Defines the shell functions `adopt` and `disown_member`.
pub(super) fn ownership_functions(facts: &Facts) -> ScriptBuilder {
    let logs: Vec<_> = facts.process.iter().flat_map(log_files).collect();
    Script::builder().var("log_files", logs.join(" ")).include(include_str!("takeover.sh"))
}

/// Refuses a member that quorate cannot manage at all.
pub(super) fn obstacle(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let has_own_dir =
        node.facts.is_foreign() && node.facts.data_dir(node.cluster) != node.cluster.data_dir;
    // One `data_dir` cannot be right for all members then.
    let is_named = node.facts.data_dir(node.cluster).extension().is_some_and(|end| end == "etcd");
    let named_dir = || {
        (has_own_dir && is_named).then(|| "each member's data directory has its name".to_owned())
    };
    let why = obstacle_in(node.member, node.facts).or_else(named_dir)?;
    Some(found("cannot-take-over", Some(&node.member.name), &[("why", &why)]))
}

/// Why quorate cannot manage a member, as a clause.
#[must_use]
pub fn obstacle_in(member: &Member, facts: &Facts) -> Option<String> {
    unit_obstacle(facts).or_else(|| {
        let process = facts.process.as_ref().filter(|_| facts.is_foreign())?;
        let is_usual =
            |url| Url::parse(url).is_some_and(|url| url.has_tls && url.port == PEER_PORT);
        let why = if !process.urls("ETCD_LISTEN_PEER_URLS").all(is_usual) {
            "its peers do not connect with TLS on port 2380, and would lose it"
        } else if process.setting("ETCD_PEER_CERT_FILE").is_none() {
            "it has no peer certificate from a CA"
        } else if process.setting("ETCD_CERT_FILE").is_none() {
            "it has no server certificate from a CA"
        } else if facts.tls.as_ref().is_some_and(|tls| !tls.other_cas.is_empty()) {
            "it trusts a CA that is not in the cluster file, whose clients would be locked out"
        } else {
            return kept::obstacle(member.address, process);
        };
        Some(why.to_owned())
    })
}

/// Why quorate's unit cannot run a member as it runs now, as a clause.
pub(super) fn unit_obstacle(facts: &Facts) -> Option<String> {
    let running = |key| facts.process.as_ref()?.setting(key);
    let is_set = |key: &&'static str| {
        running(*key).or(env_file::value(facts, key)).is_some_and(|v| !v.is_empty())
    };
    let unsupported = UNSUPPORTED.into_iter().find(is_set).map(|key| format!("it uses {key}"));
    unsupported.or_else(|| {
        let process = facts.process.as_ref().filter(|_| facts.is_foreign())?;
        let why = if process.unit.is_none() {
            "no systemd service starts it, so it may be a container or a static pod"
        } else if process.has_private_network || facts.data_dir_is_private() {
            "it runs in a container"
        } else if let Some(part) = process.unreadable.first() {
            return Some(format!("{part} in its configuration would be lost"));
        } else if needs_unsupported_arch(facts, process) {
            "its etcd runs only with ETCD_UNSUPPORTED_ARCH; upgrade it to 3.5 first"
        } else if process.is_on("ETCD_ENABLE_LOG_ROTATION") {
            "it rotates its own log file, which quorate's unit would not let it do"
        } else if log_files(process).any(|path| !is_plain_path(path)) {
            "the path of its log file is relative, or has a character that a unit cannot have"
        } else {
            return None;
        };
        Some(why.to_owned())
    })
}

/// Before 3.5, upstream's etcd exits on arm64 without this variable. Debian's package does not.
fn needs_unsupported_arch(facts: &Facts, process: &Process) -> bool {
    let version = facts.running.as_ref().and_then(|etcd| etcd.version);
    process.setting("ETCD_UNSUPPORTED_ARCH").is_some()
        && facts.arch == "aarch64"
        && facts.installed.is_none()
        && version.is_some_and(|version| version.minor < 5)
}

/// Asks once for all members that would be taken over, and lists what each would lose.
pub(super) fn confirmation(members: &[NodeContext<'_>]) -> Option<Diagnosis> {
    let foreign: Vec<_> = members.iter().filter(|node| node.facts.is_foreign()).collect();
    let name = &foreign.iter().find(|node| !node.inputs.may_move_aside)?.cluster.name;
    let names: Vec<_> = foreign.iter().map(|node| node.member.name.as_str()).collect();
    let nodes = foreign.iter().map(|node| node.member.name.clone()).collect();
    let finding = found("takeover", None, &[("nodes", &names.join(", ")), ("name", name)])
        .with_fix(Fix::TakeOver { nodes });
    Some(Diagnosis { evidence: foreign.into_iter().filter_map(loss).collect(), ..finding })
}

fn loss(node: &NodeContext<'_>) -> Option<String> {
    let name = &node.member.name;
    let text =
        || format!("{name} is stopped, so its settings would be lost; start it to keep them");
    node.facts.process.is_none().then(text)
}

/// The host name in a URL; `None` if it has an address.
pub(super) fn host_name(url: &str) -> Option<&str> {
    Url::parse(url).filter(|url| url.ip().is_none()).map(|url| url.host)
}
