//! What each step of a setup changes, in one line.

use crate::{
    base::{
        units,
        words::{count, number},
    },
    cluster::{EtcdVersion, MemberName, backup::BackupPolicy, kubeadm},
    logic::{
        findings::{FindingId, placeholder},
        record::{FileChange, Intent},
        script::layout,
        side_ports,
    },
    ui::screen::{
        frame::Context,
        run::{kubernetes, widgets::diffs},
    },
};

/// etcd's goal is 10 ms for 99 of 100 flushes, so an average above that is much too slow.
const SLOW_FLUSH_US: u64 = 10_000;

/// A label, and its text.
pub(super) type Row = (&'static str, String);

/// The steps that change the machines.
pub(super) fn changes(cx: &Context) -> Vec<Row> {
    if cx.run.has_intent(Intent::Reset) {
        let text = "stops etcd; deletes its TLS keys; renames data and settings";
        return vec![("Reset", text.to_owned())];
    }

    let mut rows = vec![
        ("Certificates", describe_certificates(cx)),
        ("Install", describe_install(cx)),
        ("Configure", describe_settings(cx)),
    ];
    if let Some(tools) = firewall_tools(cx) {
        rows.push(("Firewall", format!("opens etcd's ports in {tools}")));
    }
    rows.extend([
        ("Start", describe_start(cx)),
        ("Verify", "write through one member, read through another".to_owned()),
    ]);
    if let Some(BackupPolicy { schedule, keep, dir, .. }) = cx.backup_policy() {
        let stay = if *keep == 1 { "stays" } else { "stay" };
        let keep = usize::try_from(*keep).map_or_else(|_| keep.to_string(), number);
        rows.push(("Backups", format!("{schedule}; the last {keep} {stay} in {dir}")));
    }
    rows
}

/// What else is known about the new cluster.
pub(super) fn facts(cx: &Context) -> Vec<Row> {
    let mut rows = Vec::new();
    if cx.run.has_intent(Intent::Reset) {
        return rows;
    }

    if let (Some(signer), Some((day, _))) = (&cx.inputs.signer, cx.certificate_expiry()) {
        rows.push(("CA", format!("{signer}; the certificates expire {day}")));
    }
    if let Some(port) = open_metrics_port(cx) {
        rows.push(("Metrics", format!("on port {port}, for anyone who can reach the nodes")));
    }
    if let Some(version) = version(cx)
        && kubeadm::accepts(version)
        && kubernetes::is_for_kubeadm(cx)
    {
        rows.push(("Kubernetes", format!("kubeadm accepts etcd {version}")));
    }
    if let Some((us, node)) = &cx.run.slowest_disk {
        rows.push(("Disks", describe_disks(*us, node)));
    }
    rows
}

/// The version that the setup installs.
pub(super) fn version(cx: &Context) -> Option<EtcdVersion> {
    release(cx).or_else(|| cx.version())
}

fn release(cx: &Context) -> Option<EtcdVersion> {
    cx.inputs.cluster.as_ref()?.etcd.version
}

/// The metrics port of real machines, unless a firewall guards it.
pub(super) fn open_metrics_port(cx: &Context) -> Option<u16> {
    if cx.machines().may_break() || firewall_tools(cx).is_some() {
        return None;
    }
    side_ports::metrics_port(&cx.inputs.cluster.as_ref()?.etcd)
}

pub(super) fn slow_disk_note(cx: &Context) -> Option<String> {
    let (us, node) = cx.run.slowest_disk.as_ref().filter(|(us, _)| *us > SLOW_FLUSH_US)?;
    Some(format!("Disks: {}.", describe_disks(*us, node)))
}

fn firewall_tools(cx: &Context) -> Option<String> {
    let rules =
        cx.run.diagnoses().into_iter().find(|found| found.id() == FindingId::FirewallRules)?;
    rules.value(placeholder::tool).map(str::to_owned)
}

fn describe_install(cx: &Context) -> String {
    match nodes_to_clean(cx).as_slice() {
        [] => {}
        [node] => return format!("cleans apt's cache: the disk of {node} is full"),
        nodes => return format!("cleans apt's cache: the disks of {} are full", nodes.join(", ")),
    }

    if let Some(version) = release(cx) {
        return format!("etcd {version} in {}", layout::RELEASES_DIR);
    }

    let mut surveys = cx.run.nodes.iter().filter_map(|node| node.seen.as_ref());
    let installed = !cx.run.nodes.is_empty() && surveys.all(|survey| survey.installed.is_some());
    match cx.version() {
        Some(version) if installed => format!("nothing to do: etcd {version} is already installed"),
        Some(version) => format!("etcd {version}; not started yet"),
        None => "etcd-server, etcd-client; apt's lists are fetched first".to_owned(),
    }
}

fn describe_start(cx: &Context) -> String {
    let is_replaced = cx.run.replacement_cost().is_some();
    let surveys = cx.run.nodes.iter().filter_map(|node| node.seen.as_ref());
    let stopped: Vec<_> = surveys
        .filter(|survey| is_replaced || !survey.is_running)
        .map(|survey| survey.node.as_str())
        .collect();
    if stopped.len() == cx.run.nodes.len() {
        return "all together, and at every boot".to_owned();
    }

    match stopped.as_slice() {
        [] => "already running; will restart only for changed settings".to_owned(),
        [one] => format!("will start on {one}; running on the others"),
        [one, other] => format!("will start on {one} and {other}; running on the others"),
        more => format!("will start on {} members; running on the others", number(more.len())),
    }
}

fn describe_disks(us: u64, slowest: &MemberName) -> String {
    let latency = units::millis(us);
    if us > SLOW_FLUSH_US {
        format!("{latency} for a flush, on average on {slowest}: slow for etcd")
    } else {
        format!("{latency} for a flush, on average; {slowest} is the slowest")
    }
}

/// The nodes where apt's package cache has to make room for etcd.
fn nodes_to_clean(cx: &Context) -> Vec<&str> {
    let findings = cx.run.findings.iter().filter(|finding| finding.id == FindingId::AptCacheFull);
    findings.filter_map(|finding| finding.node.as_ref()).map(MemberName::as_str).collect()
}

/// How many certificate files are new.
fn describe_certificates(cx: &Context) -> String {
    let paths = [layout::CA, layout::CERT, layout::KEY];
    if cx.run.files.is_empty() {
        let names: Vec<_> = paths.iter().filter_map(|f| f.rsplit('/').next()).collect();
        return format!("/etc/etcd: {}", names.join(", "));
    }

    let is_new =
        |path: &str| cx.run.files.iter().any(|file| file.path == path && !file.diff.is_empty());
    match paths.into_iter().filter(|path| is_new(path)).count() {
        0 => "nothing to do: they are in /etc/etcd".to_owned(),
        1 => "one file in /etc/etcd".to_owned(),
        new => format!("{} files in /etc/etcd", number(new)),
    }
}

/// Summarizes the diff of etcd's settings, if the summary is the same for all machines.
fn describe_settings(cx: &Context) -> String {
    let path = layout::ENV_FILE;
    let env_files = cx.run.files.iter().filter(|file| file.path == path);
    let mut summaries: Vec<_> = env_files.map(summarize_settings).collect();
    summaries.dedup();
    match summaries.as_slice() {
        [] => format!("{path} and {}", layout::PROFILE),
        [one] => one.clone(),
        _ => format!("{path}: differs between machines; d shows it"),
    }
}

fn summarize_settings(file: &FileChange) -> String {
    match file.counts() {
        (added @ 1.., 0) => format!("{} in {}", count(added, "setting"), file.path),
        _ => format!("{}: {}", file.path, diffs::summarize(file)),
    }
}
