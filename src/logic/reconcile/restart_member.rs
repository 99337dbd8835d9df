//! The only procedure that restarts a serving member, called a switch. It checks that the others
//! have a quorum, restarts etcd with the staged files, and rolls back unless the member serves.

use std::time::Duration;

use itertools::Itertools;

use super::takeover;
use crate::{
    cluster::{Digest, releases::Feature},
    logic::{
        plan::{CaStage, ChangeKind},
        script::{
            Script, ScriptBuilder, Step, Task, Transition,
            layout::{self, CA, CERT, CLIENT_CA, KEY, LOCAL_UNIT_PATH, STATE_DIR},
            task_name,
        },
        steps::{
            Assignment, NodeContext,
            configure::{data_dir, env_file},
            files::{probe_content, write_text, write_text_for_group},
            install::{drop_in, tarball},
            private_keys,
            start::{self, restart_guard},
            switch::file_functions,
        },
        survey::{Facts, inspect, obstacles::LocalUnit, process},
    },
};

/// The script has its own timeouts, which grow with the database.
const TIMEOUT: Duration = Duration::from_hours(1);

/// The two values of [`election_setting`].
pub(crate) const PRE_VOTE: &str = "ETCD_PRE_VOTE=true";
pub(crate) const NO_TICK_ADVANCE: &str = "ETCD_INITIAL_ELECTION_TICK_ADVANCE=false";

/// Defines the shell functions `stop` and `start`.
pub(super) const UNIT_FUNCTIONS: &str = include_str!("restart_member/unit.sh");

/// A path that a switch replaces, and the script that stages it below `$new`.
type StagedFile = (String, ScriptBuilder);

pub(super) fn staged_files(assignment: &Assignment, node: &NodeContext<'_>) -> Vec<StagedFile> {
    let takes_over = assignment.kind.takes_over();
    let settings = if takes_over { takeover::settings } else { env_file::write_script };
    let mode = env_file::mode(node);
    let write = |new: &str| settings(node, new).line(format!("chmod {mode} {new}"));
    let mut files = vec![stage(layout::ENV_FILE, write)];
    if !assignment.kind.stages_files() {
        return files;
    }

    for (path, content) in ca_files(assignment, node) {
        let digest = Digest::of(content.as_bytes());
        if takes_over || node.facts.files.get(path).is_none_or(|sum| sum != digest.as_str()) {
            files.push(stage_public(path, content));
        }
    }

    if let Some(version) = assignment.version {
        let link = format!("{}/current", layout::RELEASES_DIR);
        files.push(stage(&link, |new| Script::builder().line(format!("ln -s {version} {new}"))));
    }

    // Both the unit and the drop-in name the data directory.
    let moves_data = assignment.kind == ChangeKind::MoveData;
    let has_managed_unit = node.facts.obstacles.unit == Some(LocalUnit::Managed);
    if node.release().is_some() && (moves_data || !has_managed_unit) {
        files.push(stage_public(LOCAL_UNIT_PATH, &tarball::unit::content(node.cluster)));
    } else if moves_data {
        files.push(stage_public(layout::DROP_IN, &drop_in::content(node.cluster, node.member)));
    }

    if takes_over {
        files.extend(takeover_files(node));
    }
    files
}

/// The files that only a takeover stages.
fn takeover_files(node: &NodeContext<'_>) -> Vec<StagedFile> {
    let key = format!("{}\n", node.files.key.placeholder());
    let mut files = vec![
        stage_public(CERT, &node.files.cert),
        stage(KEY, |new| {
            Script::builder()
                .include(private_keys::record(&node.files.key, KEY))
                .include(write_text_for_group(&key, new, "etcd", "0640"))
        }),
        stage(&format!("{LOCAL_UNIT_PATH}.d"), |new| takeover::drop_ins(node.facts, new)),
    ];

    if node.release().is_none() {
        files.push((LOCAL_UNIT_PATH.to_owned(), Script::builder()));
    }
    if let Some(profile) = takeover::replacement_profile(node) {
        files.push(stage(takeover::USER_PROFILE, |new| {
            Script::builder().line(format!("cp -a {} {new}", layout::PROFILE))
        }));
        files.push(stage_public(layout::PROFILE, &profile));
    }
    files
}

/// Stages `path` with the script that `write` returns for the staged copy's path.
fn stage(path: &str, write: impl FnOnce(&str) -> ScriptBuilder) -> StagedFile {
    let new = format!("$new{path}");
    let folder = Script::builder().line(format!(r#"mkdir -p "$(dirname {new})""#));
    (path.to_owned(), folder.include(write(&new)))
}

/// Stages a file that anyone can read.
fn stage_public(path: &str, content: &str) -> StagedFile {
    stage(path, |new| write_text(content, new, "0644"))
}

fn ca_files<'a>(
    assignment: &Assignment,
    node: &NodeContext<'a>,
) -> Vec<(&'static str, &'a String)> {
    if assignment.ca_stage == CaStage::Keep {
        return Vec::new();
    }

    let mut files = vec![(CA, &node.files.ca)];
    if let Some(client) = &node.files.client {
        files.push((CLIENT_CA, &client.ca));
    }
    files
}

pub(super) fn task(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let change = switch_script(assignment, node).build().with_timeout(TIMEOUT);
    let probe = switch_probe(assignment, node).build();
    let title = "Restart etcd, and roll back unless it serves";
    Task::new(Step::Start, task_name::STARTED, title, probe, change)
        .with_transition(Transition::Starting)
        .with_caption("systemctl restart etcd")
}

fn switch_script(assignment: &Assignment, node: &NodeContext<'_>) -> ScriptBuilder {
    let facts = node.facts;
    let paths = staged_files(assignment, node).into_iter().map(|(path, _)| path).join(" ");
    let old_unit = facts.process.as_ref().and_then(|process| process.unit.as_deref());

    let ownership = if assignment.kind == ChangeKind::TakeOver {
        takeover::ownership_functions(node)
    } else {
        Script::builder().line(
            "release_member() { :; }; adopt() { :; }; hold_member() { :; }; disown_member() { :; }",
        )
    };
    // The new release can have a program that the old one lacked.
    let links = if assignment.kind == ChangeKind::Upgrade {
        Script::builder().var("releases", layout::RELEASES_DIR).include(tarball::LINK_PROGRAMS)
    } else {
        Script::builder().line("link_programs() { :; }")
    };

    Script::builder()
        .var("data", node.cluster.data_dir.display())
        .var("own_id", facts.owner().map_or_else(|| "unknown".to_owned(), |(id, _)| id.to_string()))
        .var("own_url", node.member.address.client_url())
        .var("old_unit", old_unit.unwrap_or(process::UNIT))
        .var("paths", paths)
        .flag("upgrades", assignment.kind == ChangeKind::Upgrade)
        .flag("can_roll_back", !facts.is_stranded())
        .var("election_setting", election_setting(assignment, facts).unwrap_or_default())
        .var("setting_sources", setting_sources(facts))
        .include(file_functions())
        .include(inspect::FATAL)
        .include(restart_guard::functions(node))
        .include(restart_guard::await_exit(facts))
        .include(ownership)
        .include(links)
        .include(data_dir::move_functions(node.moves_data_from()))
        .include(UNIT_FUNCTIONS)
        .include(include_str!("restart_member.sh"))
}

fn switch_probe(assignment: &Assignment, node: &NodeContext<'_>) -> ScriptBuilder {
    ca_files(assignment, node)
        .into_iter()
        .map(|(path, ca)| probe_content(path, &Digest::of(ca.as_bytes())))
        .fold(start::probe_started(node), ScriptBuilder::include)
        .line(format!(
            "[ ! -e {STATE_DIR}/new ] || {{ echo 'the staged files are not in use yet'; exit 1; }}"
        ))
}

/// The files in which the member's settings can appear, separated by spaces.
fn setting_sources(facts: &Facts) -> String {
    let files = format!("{} {}", layout::ENV_FILE, env_file::REMOVED_KEYS_FILE);
    match &facts.process {
        Some(process) => format!("{files} /proc/{}/cmdline", process.pid),
        None => files,
    }
}

/// etcd shortens its first election timeout, so a restarted member may call an election before it
/// hears from the leader. That pauses writes for over a second. Pre-vote prevents it, and is the
/// default from 3.5.
fn election_setting(assignment: &Assignment, facts: &Facts) -> Option<&'static str> {
    let version = assignment.version.or(facts.installed)?;

    // A takeover that is rolled back would later adopt the variable as the user's setting.
    if assignment.kind == ChangeKind::TakeOver || version.has(Feature::PreVoteByDefault) {
        None
    } else if version.has(Feature::PreVote) {
        Some(PRE_VOTE)
    } else if version.has(Feature::ElectionTickFlag) {
        Some(NO_TICK_ADVANCE)
    } else {
        None
    }
}

fn end_of_switch(step: Step, name: &str, title: &str, commands: &str) -> Task {
    let probe =
        format!("[ ! -d {STATE_DIR}/old ] || {{ echo 'a restart was interrupted'; exit 1; }}\n");
    Task::new(step, name, title, Script::new(probe), file_functions().line(commands).build())
}

/// Rolls back an interrupted switch after which etcd has failed. An interrupted takeover is
/// finished instead.
pub(super) fn roll_back(facts: &Facts) -> Option<Task> {
    if !facts.interrupted || !facts.has_failed() {
        return None;
    }

    let commands = format!(r#"grep -qx {KEY} "$state/old/paths" || put old || exit 1; finish"#);
    let title = "Roll back the interrupted restart";
    Some(end_of_switch(Step::Certificates, task_name::ROLL_BACK, title, &commands).with_resurvey())
}

/// Finishes an interrupted switch whose member is serving again.
pub(super) fn finish(facts: &Facts) -> Option<Task> {
    let title = "Finish the interrupted restart";
    facts.interrupted.then(|| end_of_switch(Step::Start, task_name::FINISH, title, "finish"))
}
