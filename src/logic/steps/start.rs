//! Step 5: starts all members together, giving one a short head start.
//!
//! etcd reports readiness to systemd only once there is a quorum, so starting members one by one
//! would hang at the first. Instead, every node starts etcd without blocking, and then waits.
//!
//! A new member asks each peer in turn whether the cluster exists, with a one-second timeout (etcd
//! `server/etcdserver/cluster_util.go`, `isMemberBootstrapped`). etcd listens before it can
//! respond, so five members started at once wait up to four seconds for each other. To avoid that,
//! the others wait until the member that they ask first can respond.
//!
//! The start task keeps its own quorum check. An exported script has no planner, and a stopped
//! member may come up just before its start.

pub mod restart_guard;

use std::time::Duration;

use super::{NodeContext, configure::env_file, files::DURABLE, install::tarball};
use crate::{
    cluster::Member,
    logic::{
        plan::ChangeKind,
        script::{
            Script, ScriptBuilder, Step, Task, Transition,
            layout::{CA, CLIENT_CA, DROP_IN},
            task_name,
        },
        survey::{Facts, PROCESS_AGE},
    },
};

/// Defines `read_unit`, which sets `$ActiveState`, `$MainPID` and other properties with one call
/// to systemd.
pub(crate) const READ_UNIT: &str = include_str!("start/read_unit.sh");
/// Slightly longer than the 90 s that systemd gives etcd to start (`DefaultTimeoutStartSec=`).
const READY_TIMEOUT: Duration = Duration::from_secs(100);

/// Waits until etcd's environment is readable in `/proc`. During an `exec`, the kernel shows the
/// new executable before its environment. On a busy machine, the probe of [`task_name::STARTED`]
/// can run in between.
pub fn await_environment() -> Script {
    Script::builder().include(READ_UNIT).include(include_str!("start/await_environment.sh")).build()
}

/// Returns the tasks that reload systemd, start and enable etcd, wait for a quorum, and mark the
/// member as joined. In a new cluster, the last task records what was applied.
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    let is_joined = env_file::has_joined(node.member, node.facts) && node.facts.data.is_some();
    let mut tasks = vec![
        reload_units(node.facts),
        start_etcd(node),
        // Enabling the unit is slow, so it overlaps with the leader election.
        enable_etcd(node.facts),
        await_quorum(node),
        mark_joined(Step::Start, node.member).passed_in_survey(is_joined),
    ];
    // In an existing cluster, only a change writes the record, so a node without one does not differ.
    if node.inputs.existing.is_none() {
        tasks.push(super::applied::task(Step::Start, node.cluster, None));
    }
    tasks
}

fn unit_has(facts: &Facts, property: &str, expected: &str) -> bool {
    facts.unit.get(property).is_some_and(|value| value == expected)
}

pub(crate) fn reload_units(facts: &Facts) -> Task {
    Task::new(
        Step::Start,
        task_name::LOADED,
        "Reload systemd's unit files",
        Script::new(include_str!("start/probe_loaded.sh")),
        Script::new("systemctl daemon-reload\n"),
    )
    .with_command("systemctl daemon-reload")
    .passed_in_survey(
        unit_has(facts, "NeedDaemonReload", "no") && unit_has(facts, "DropInPaths", DROP_IN),
    )
}

pub(crate) fn enable_etcd(facts: &Facts) -> Task {
    Task::new(
        Step::Start,
        task_name::ENABLED,
        "Start etcd at boot",
        Script::new(include_str!("start/probe_enabled.sh")),
        // The package manages the SysV init links. Updating them costs 0.3 s and two systemd
        // reloads. With `--no-reload`, `systemctl status` would still print "disabled".
        Script::builder()
            .line("SYSTEMCTL_SKIP_SYSV=1 systemctl enable etcd || exit")
            .include(DURABLE)
            .line("fsync /etc/systemd/system/multi-user.target.wants")
            .build(),
    )
    .with_command("systemctl enable etcd")
    .with_undo("systemctl disable etcd\n")
    .passed_in_survey(facts.has_boot_link && unit_has(facts, "UnitFileState", "enabled"))
}

/// Compares the process's environment with the plan, because a unit started before its settings
/// were written is active but misconfigured. etcd also reads the CA file only at startup.
///
/// Settings overridden by another environment file are skipped, since no restart would change them.
pub(crate) fn probe_started(node: &NodeContext<'_>) -> ScriptBuilder {
    let overridden: Vec<_> =
        node.facts.lasting_overrides().iter().map(|set| set.key.clone()).collect();
    let ca_files: &[_] =
        if node.inputs.etcd.client_ca.is_some() { &[CA, CLIENT_CA] } else { &[CA] };
    let probe = env_file::compare_function(node, &overridden)
        .var("release_program", node.release().map_or_default(|_| tarball::executable(node)))
        .var("ca_files", ca_files.join(" "))
        .var("removed_keys_file", env_file::REMOVED_KEYS_FILE)
        .include(READ_UNIT)
        .include(PROCESS_AGE)
        .include(include_str!("start/start_probe.sh"));
    match node.inputs.request.operation.restart_before() {
        Some(since) => probe
            .var("restart_since_ms", since + node.facts.ahead_ms)
            .include(include_str!("start/probe_restarted.sh")),
        None => probe,
    }
}

pub(crate) fn start_etcd(node: &NodeContext<'_>) -> Task {
    // A starting member asks this member first whether the cluster exists.
    let first = node.cluster.asked_first().map(|first| &first.name);
    // The member may have started serving since the survey. That is impossible only if the cluster
    // has no quorum that it could be part of.
    let may_be_serving = node.inputs.assignment.as_ref().is_none_or(|assignment| {
        !matches!(assignment.kind, ChangeKind::StartQuorum | ChangeKind::BringBackAddress)
    });

    // The script uses `restart`, because `start` would leave a running etcd with its old settings.
    // It then polls for the new process, since systemd acts only after `systemctl` returns.
    let change = Script::builder()
        .var("data", node.cluster.data_dir.display())
        .var("program", tarball::executable(node))
        .flag("is_release", node.release().is_some())
        .flag("starts_first", first == Some(&node.member.name))
        .include(READ_UNIT)
        .include(restart_guard::await_exit(node.facts))
        .line("read_unit")
        .line("# Earlier starts count toward systemd's limit.")
        .line(r#"[ "$ActiveState,$InactiveExitTimestampMonotonic" = inactive,0 ] || systemctl reset-failed etcd 2>/dev/null"#)
        .include_if(may_be_serving, restart_guard::restart_if_serving(node))
        .include(include_str!("start/start.sh"));

    Task::new(
        Step::Start,
        task_name::STARTED,
        "Start etcd, without waiting",
        probe_started(node).build(),
        change.build().with_timeout(restart_guard::TIMEOUT),
    )
    .with_transition(Transition::Starting)
    .with_command("systemctl restart --no-block etcd")
    .with_undo("systemctl stop etcd\n")
    .after(first.filter(|first| **first != node.member.name).cloned())
}

fn await_quorum(node: &NodeContext<'_>) -> Task {
    // `systemctl start` joins the pending start job, and returns once etcd is ready.
    // An upstream release's unit has no start timeout of its own.
    let start = if node.release().is_some() {
        "timeout 90 systemctl start etcd || { echo 'etcd is not ready'; exit 1; }\n"
    } else {
        "systemctl start etcd || exit 1\n"
    };
    Task::new(
        Step::Start,
        task_name::READY,
        "Wait for a quorum",
        Script::new(include_str!("start/probe_active.sh")),
        Script::new(start).with_timeout(READY_TIMEOUT),
    )
    .with_command("systemctl start etcd")
    .passed_in_survey(node.facts.active_pid().is_some())
}

/// Rewrites the two settings that etcd reads only while it has no data.
pub(crate) fn mark_joined(step: Step, member: &Member) -> Task {
    let probe = env_file::probe_joined(member);
    let change = env_file::mark_joined(member);
    let title = "Keep etcd from starting without its data";
    Task::new(step, task_name::JOINED, title, Script::new(probe), Script::new(change))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_probe_is_skipped_only_if_the_survey_saw_all_of_it_pass() {
        let facts =
            |lines: &str| Facts::parse(&format!("survey 1\n{lines}\nsurvey ends\n"), 0).unwrap();
        let unit = |stale| format!("unit NeedDaemonReload={stale}\nunit DropInPaths={DROP_IN}");
        assert!(reload_units(&facts(&unit("no"))).passed_in_survey);
        for lines in [&unit("yes"), "unit NeedDaemonReload=no", ""] {
            assert!(!reload_units(&facts(lines)).passed_in_survey, "{lines}");
        }
        assert!(enable_etcd(&facts("unit UnitFileState=enabled\nbootlink there")).passed_in_survey);
        for lines in ["unit UnitFileState=enabled", "unit UnitFileState=masked\nbootlink there", ""]
        {
            assert!(!enable_etcd(&facts(lines)).passed_in_survey, "{lines}");
        }
    }
}
