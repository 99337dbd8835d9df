//! The one procedure that restarts a serving member: guard, switch, prove, roll back.

use std::time::Duration;

use super::takeover;
use crate::{
    cluster::{ClusterName, Digest, MemberName},
    event::Step,
    findings::{Diagnosis, found, journal::message},
    plan::ChangeKind,
    script::{
        Script, Task, here_doc,
        layout::{self, CA, CERT, CLIENT_CA, KEY, LOCAL_UNIT_PATH, STATE_DIR},
        quote,
    },
    steps::{
        Assignment, NodeContext,
        backup::{restore, save},
        certificates::probe_content,
        configure::env_file,
        defragment,
        install::tarball,
        start::{self, restart_guard},
        switch::file_functions,
    },
    survey::{Facts, inspect, obstacles::LocalUnit, process},
};

/// The script has its own timeouts, which grow with the database.
const TIMEOUT: Duration = Duration::from_hours(1);

/// Maps the prefix of a failed script's last line to a finding ID.
const FAILURE_PREFIXES: [(&str, &str); 8] = [
    (save::FAILURE, "backup-failed"),
    (restore::FAILURE, "not-restored"),
    (defragment::FAILURE, "not-defragmented"),
    ("rehearsal failed: ", "rehearsal-failed"),
    ("not restarted: ", "not-restarted"),
    ("rolled back: ", "rolled-back"),
    ("rolled back, but down: ", "rolled-back-but-down"),
    ("not rolled back: ", "not-rolled-back"),
];

/// The paths that a switch replaces, each with the script that stages it below `$new`.
pub(super) fn staged_files(
    assignment: &Assignment,
    node: &NodeContext<'_>,
) -> Vec<(String, String)> {
    let staged = |path: &str, write: &dyn Fn(&str) -> String| {
        let new = format!("$new{path}");
        (path.to_owned(), format!("mkdir -p \"$(dirname {new})\"\n{}", write(&new)))
    };
    let public = |path, content: &str| {
        staged(path, &|new| format!("cat >{new} {}\nchmod 0644 {new}\n", here_doc(content)))
    };
    let takes_over = assignment.kind == ChangeKind::TakeOver;
    let settings = if takes_over { takeover::settings } else { env_file::write_script };
    let mut files =
        vec![staged(layout::ENV_FILE, &|new| format!("{}chmod 0644 {new}\n", settings(node, new)))];
    if !assignment.kind.switches() {
        return files;
    }
    for (path, content) in ca_files(node) {
        let digest = Digest::of(content.as_bytes());
        if takes_over || node.facts.files.get(path).is_none_or(|sum| sum != digest.as_str()) {
            files.push(public(path, content));
        }
    }
    let release = node.release();
    if let Some(version) = assignment.version {
        let link = format!("{}/current", layout::RELEASES_DIR);
        files.push(staged(&link, &|new| format!("ln -s {version} {new}\n")));
    }
    if release.is_some() && node.facts.obstacles.unit != Some(LocalUnit::Managed) {
        files.push(public(LOCAL_UNIT_PATH, &tarball::unit::content(node.cluster)));
    }
    if takes_over {
        let key = here_doc(&format!("{}\n", node.files.key.placeholder()));
        files.push(public(CERT, &node.files.cert));
        files.push(staged(KEY, &|new| {
            format!("cat >{new} {key}\nchgrp etcd {new}\nchmod 0640 {new}\n")
        }));
        let removed = [
            Some(format!("{LOCAL_UNIT_PATH}.d")),
            release.is_none().then(|| LOCAL_UNIT_PATH.to_owned()),
        ];
        files.extend(removed.into_iter().flatten().map(|path| (path, String::new())));
    }
    files
}

fn ca_files<'a>(node: &NodeContext<'a>) -> impl Iterator<Item = (&'static str, &'a String)> {
    let client = node.files.client.as_ref().map(|client| (CLIENT_CA, &client.ca));
    [(CA, &node.files.ca)].into_iter().chain(client)
}

pub(super) fn task(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let facts = node.facts;
    let paths: Vec<_> = staged_files(assignment, node).into_iter().map(|(path, _)| path).collect();
    let old_unit = facts.process.as_ref().and_then(|process| process.unit.as_deref());
    let yes = |is: bool| if is { "yes" } else { "" };
    let ownership = if assignment.kind == ChangeKind::TakeOver {
        include_str!("takeover.sh")
    } else {
        "adopt() { :; }\ndisown_member() { :; }\n"
    };
    let change = format!(
        "{files}data={data} endpoints={endpoints}\n\
         own_id={id} own_url='{url}' old_unit={old_unit}\n\
         paths='{paths}' upgrades={upgrades} can_roll_back={can_roll_back}\n\
         election_setting={election_setting} setting_sources='{env_file} {removed_keys} {command_line}'\n\
         {fatal}{quorum_check}{ownership}\
         stop() {{\n\
         MainPID=$(systemctl show \"$1\" -p MainPID --value)\n\
         systemctl stop --no-block \"$1\"\n\
         {ends}\
         systemctl stop \"$1\"\n\
         }}\n\n\
         {switch}",
        files = file_functions(),
        data = layout::quoted_data_dir(node.cluster),
        endpoints = restart_guard::endpoints(node),
        id = facts.owner().map_or_else(|| "unknown".to_owned(), |(id, _)| id.to_string()),
        url = node.member.address.client_url(),
        old_unit = quote(old_unit.unwrap_or(process::UNIT)),
        paths = paths.join(" "),
        upgrades = yes(assignment.kind == ChangeKind::Upgrade),
        can_roll_back = yes(!facts.is_stranded()),
        election_setting = election_setting(assignment, facts).unwrap_or_default(),
        env_file = layout::ENV_FILE,
        removed_keys = env_file::REMOVED_KEYS_FILE,
        command_line =
            facts.process.iter().map(|p| format!("/proc/{}/cmdline", p.pid)).collect::<String>(),
        fatal = inspect::FATAL,
        quorum_check = restart_guard::quorum_check(node),
        ends = restart_guard::await_old_process(facts),
        switch = include_str!("restart_member.sh"),
    );
    let cas = ca_files(node).map(|(path, ca)| probe_content(path, &Digest::of(ca.as_bytes())));
    let probe = format!(
        "{}{}[ ! -e {STATE_DIR}/new ] || {{ echo 'the staged files are not in use yet'; exit 1; }}\n",
        start::start_etcd(node).probe.text,
        cas.collect::<String>(),
    );
    let title = "Restart etcd, and roll back unless it serves";
    Task::new(
        Step::Start,
        start::START_TASK,
        title,
        Script::new(probe),
        Script::new(change).with_timeout(TIMEOUT),
    )
}

/// etcd shortens its first election timeout, so a restarted member may call an election before it hears
/// from the leader. That pauses writes for over a second. Pre-vote prevents it, and is the default from 3.5.
fn election_setting(assignment: &Assignment, facts: &Facts) -> Option<&'static str> {
    match assignment.version.or(facts.installed)?.minor {
        // A takeover that is rolled back would later adopt the variable as the user's setting.
        _ if assignment.kind == ChangeKind::TakeOver => None,
        3 => Some("ETCD_INITIAL_ELECTION_TICK_ADVANCE=false"),
        4 => Some("ETCD_PRE_VOTE=true"),
        _ => None,
    }
}

fn end_of_switch(step: Step, name: &str, title: &str, commands: &str) -> Task {
    let probe =
        format!("[ ! -d {STATE_DIR}/old ] || {{ echo 'a restart was interrupted'; exit 1; }}\n");
    Task::new(step, name, title, Script::new(probe), Script::new(file_functions() + commands))
}

/// Rolls back an interrupted switch after which etcd has failed. An interrupted takeover is
/// finished instead.
pub(super) fn roll_back(facts: &Facts) -> Option<Task> {
    let commands = format!("grep -qx {KEY} $state/old/paths || put old || exit 1\nfinish\n");
    let title = "Roll back the interrupted restart";
    let task = || end_of_switch(Step::Certificates, "roll-back", title, &commands).with_resurvey();
    (facts.interrupted && facts.has_failed()).then(task)
}

/// Finishes an interrupted switch whose member is serving again.
pub(super) fn finish(facts: &Facts) -> Option<Task> {
    let title = "Finish the interrupted restart";
    facts.interrupted.then(|| end_of_switch(Step::Start, "finish", title, "finish\n"))
}

/// The finding for the output of a failed rehearsal or switch, with etcd's own reason.
#[must_use]
pub fn explain_failure(
    cluster: &ClusterName,
    node: &MemberName,
    lines: &[String],
) -> Option<Diagnosis> {
    let (id, reason) = lines.iter().find_map(|line| {
        FAILURE_PREFIXES.iter().find_map(|(prefix, id)| Some((*id, line.strip_prefix(prefix)?)))
    })?;
    Some(Diagnosis {
        evidence: vec![message(reason)],
        ..found(id, Some(node), &[("name", cluster)])
    })
}
