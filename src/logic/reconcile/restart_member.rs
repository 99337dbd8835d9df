//! The only procedure that restarts a serving member, called a switch. It checks that the others
//! have a quorum, restarts etcd with the staged files, and rolls back unless the member serves.

use std::time::Duration;

use super::takeover;
use crate::{
    cluster::{Digest, releases::Feature},
    event::Step,
    logic::{
        plan::{CaStage, ChangeKind},
        script::{
            Script, ScriptBuilder, Task,
            layout::{self, CA, CERT, CLIENT_CA, KEY, LOCAL_UNIT_PATH, STATE_DIR},
            task_name,
        },
        steps::{
            Assignment, NodeContext,
            configure::{data_dir, env_file},
            files::{cat, probe_content},
            install::{drop_in, tarball},
            start::{self, restart_guard},
            switch::file_functions,
        },
        survey::{Facts, inspect, obstacles::LocalUnit, process},
    },
};

/// The script has its own timeouts, which grow with the database.
const TIMEOUT: Duration = Duration::from_hours(1);

/// Defines the shell functions `stop` and `start`.
pub(super) const UNIT_FUNCTIONS: &str = include_str!("restart_member/unit.sh");

/// The paths that a switch replaces, each with the script that stages it below `$new`.
pub(super) fn staged_files(
    assignment: &Assignment,
    node: &NodeContext<'_>,
) -> Vec<(String, ScriptBuilder)> {
    let staged = |path: &str, write: &dyn Fn(&str) -> ScriptBuilder| {
        let new = format!("$new{path}");
        let folder = Script::builder().line(format!(r#"mkdir -p "$(dirname {new})""#));
        (path.to_owned(), folder.include(write(&new)))
    };
    let public = |path, content: &str| {
        staged(path, &|new| cat(content, new).line(format!("chmod 0644 {new}")))
    };
    let takes_over = assignment.kind.takes_over();
    let settings = if takes_over { takeover::settings } else { env_file::write_script };
    let mut files = vec![staged(layout::ENV_FILE, &|new| {
        settings(node, new).line(format!("chmod 0644 {new}"))
    })];
    if !assignment.kind.stages_files() {
        return files;
    }
    for (path, content) in ca_files(assignment, node) {
        let digest = Digest::of(content.as_bytes());
        if takes_over || node.facts.files.get(path).is_none_or(|sum| sum != digest.as_str()) {
            files.push(public(path, content));
        }
    }
    let release = node.release();
    if let Some(version) = assignment.version {
        let link = format!("{}/current", layout::RELEASES_DIR);
        files.push(staged(&link, &|new| Script::builder().line(format!("ln -s {version} {new}"))));
    }
    // Both the unit and the drop-in name the data directory.
    let moves_data = assignment.kind == ChangeKind::MoveData;
    if release.is_some() && (moves_data || node.facts.obstacles.unit != Some(LocalUnit::Managed)) {
        files.push(public(LOCAL_UNIT_PATH, &tarball::unit::content(node.cluster)));
    } else if moves_data {
        files.push(public(drop_in::PATH, &drop_in::content(node.cluster, node.member)));
    }
    if takes_over {
        let key = format!("{}\n", node.files.key.placeholder());
        files.push(public(CERT, &node.files.cert));
        files.push(staged(KEY, &|new| {
            cat(&key, new).line(format!("chgrp etcd {new}")).line(format!("chmod 0640 {new}"))
        }));
        let drop_ins = format!("{LOCAL_UNIT_PATH}.d");
        files.push(staged(&drop_ins, &|new| takeover::drop_ins(node.facts, new)));
        files.extend(release.is_none().then(|| (LOCAL_UNIT_PATH.to_owned(), Script::builder())));
        if let Some(profile) = takeover::replacement_profile(node) {
            let copy =
                |new: &str| Script::builder().line(format!("cp -a {} {new}", layout::PROFILE));
            files
                .extend([staged(takeover::USER_PROFILE, &copy), public(layout::PROFILE, &profile)]);
        }
    }
    files
}

fn ca_files<'a>(
    assignment: &Assignment,
    node: &NodeContext<'a>,
) -> impl Iterator<Item = (&'static str, &'a String)> + use<'a> {
    let replaces = assignment.ca_stage != CaStage::Keep;
    let client = node.files.client.as_ref().map(|client| (CLIENT_CA, &client.ca));
    [(CA, &node.files.ca)].into_iter().chain(client).filter(move |_| replaces)
}

pub(super) fn task(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let facts = node.facts;
    let paths: Vec<_> = staged_files(assignment, node).into_iter().map(|(path, _)| path).collect();
    let old_unit = facts.process.as_ref().and_then(|process| process.unit.as_deref());
    let command_line =
        facts.process.iter().map(|process| format!(" /proc/{}/cmdline", process.pid));
    let setting_sources = format!(
        "{} {}{}",
        layout::ENV_FILE,
        env_file::REMOVED_KEYS_FILE,
        command_line.collect::<String>()
    );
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
    let change = Script::builder()
        .var("data", node.cluster.data_dir.display())
        .var("own_id", facts.owner().map_or_else(|| "unknown".to_owned(), |(id, _)| id.to_string()))
        .var("own_url", node.member.address.client_url())
        .var("old_unit", old_unit.unwrap_or(process::UNIT))
        .var("paths", paths.join(" "))
        .flag("upgrades", assignment.kind == ChangeKind::Upgrade)
        .flag("can_roll_back", !facts.is_stranded())
        .var("election_setting", election_setting(assignment, facts).unwrap_or_default())
        .var("setting_sources", setting_sources)
        .include(file_functions())
        .include(inspect::FATAL)
        .include(restart_guard::functions(node))
        .include(restart_guard::await_exit(facts))
        .include(ownership)
        .include(links)
        .include(data_dir::move_functions(node.moves_data_from()))
        .include(UNIT_FUNCTIONS)
        .include(include_str!("restart_member.sh"));
    let probe = ca_files(assignment, node)
        .map(|(path, ca)| probe_content(path, &Digest::of(ca.as_bytes())))
        .fold(start::probe_started(node), ScriptBuilder::include)
        .line(format!(
            "[ ! -e {STATE_DIR}/new ] || {{ echo 'the staged files are not in use yet'; exit 1; }}"
        ));
    let title = "Restart etcd, and roll back unless it serves";
    Task::new(
        Step::Start,
        task_name::STARTED,
        title,
        probe.build(),
        change.build().with_timeout(TIMEOUT),
    )
    .with_caption("systemctl restart etcd")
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
        Some("ETCD_PRE_VOTE=true")
    } else if version.has(Feature::ElectionTickFlag) {
        Some("ETCD_INITIAL_ELECTION_TICK_ADVANCE=false")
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
    let commands = format!(r#"grep -qx {KEY} "$state/old/paths" || put old || exit 1; finish"#);
    let title = "Roll back the interrupted restart";
    let task = || {
        end_of_switch(Step::Certificates, task_name::ROLL_BACK, title, &commands).with_resurvey()
    };
    (facts.interrupted && facts.has_failed()).then(task)
}

/// Finishes an interrupted switch whose member is serving again.
pub(super) fn finish(facts: &Facts) -> Option<Task> {
    let title = "Finish the interrupted restart";
    facts.interrupted.then(|| end_of_switch(Step::Start, task_name::FINISH, title, "finish"))
}
