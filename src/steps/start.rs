//! Step 5: starts all members together, giving one a short head start.
//!
//! etcd reports readiness to systemd only once there is a quorum, so starting members one by one
//! would hang at the first. Instead, every node starts etcd without blocking, and then waits.
//!
//! A new member asks each peer in turn whether the cluster exists, with a one-second timeout (etcd
//! `server/etcdserver/cluster_util.go`, `isMemberBootstrapped`). etcd listens before it can
//! respond, so five members started at once wait up to four seconds for each other. To avoid that,
//! the others wait until the member that they ask first can respond.

pub mod restart_guard;

use std::time::Duration;

use super::{
    NodeContext,
    backup::restore,
    configure::{data_dir, env_file},
    install::{drop_in, tarball},
    verify::Query,
};
use crate::{
    event::Step,
    plan::ChangeKind,
    script::{
        Script, Task, fill,
        layout::{CA, CLIENT_CA, client_pair},
    },
    survey::{inspect, records::RestoreRecord, response::DENIALS},
};

/// Sets `$ActiveState` and `$MainPID` with a single call to systemd.
pub(crate) const READ_UNIT: &str = "eval \"$(systemctl show etcd -p ActiveState,MainPID)\"\n";
/// Also sets `$SubState`, because an upstream release's unit restarts instead of becoming `failed`.
const READ_RELEASE_UNIT: &str = "eval \"$(systemctl show etcd -p ActiveState,SubState,MainPID)\"\n";
pub(super) const ACTIVE_PROBE: &str = "state=$(systemctl is-active etcd)\n\
     [ \"$state\" != failed ] || { echo 'etcd has failed'; exit 1; }\n\
     [ \"$state\" = active ] || { echo \"etcd is $state\"; exit 1; }\n";
/// Slightly longer than the 90 s that systemd gives etcd to start (`DefaultTimeoutStartSec=`).
const READY_TIMEOUT: Duration = Duration::from_secs(100);

/// The name of the task whose probe detects whether etcd needs a start or a restart.
pub const START_TASK: &str = crate::event::changes::START_TASK;
/// The name of the task that waits for a quorum.
pub const READY_TASK: &str = "ready";

/// Waits until etcd's process has its environment. The kernel shows a new executable first, and on a busy
/// machine, the probe of [`START_TASK`] can run in between.
#[must_use]
pub fn await_environment() -> Script {
    Script::new(format!(
        "{READ_UNIT}while [ -e \"/proc/$MainPID/exe\" ] && ! grep -q . \"/proc/$MainPID/environ\"; do sleep 0.02; done\n"
    ))
}

/// Returns the tasks that reload systemd, start and enable etcd, and wait for a quorum.
#[must_use]
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    // Enabling the unit is slow, so it overlaps with the leader election.
    vec![reload_units(), start_etcd(node), enable_etcd(), await_quorum(node)]
}

pub(crate) fn reload_units() -> Task {
    // systemd does not notice the first drop-in of a unit by itself.
    let probe = format!(
        "case $(systemctl show etcd -p NeedDaemonReload,DropInPaths) in\n\
         \x20 *NeedDaemonReload=yes*) ;;\n\
         \x20 *{unit}*) exit 0 ;;\n\
         \x20 *) [ -e {unit} ] || exit 0 ;;\n\
         esac\n\
         echo 'systemd has not reloaded the unit since it changed'\n\
         exit 1\n",
        unit = drop_in::PATH,
    );
    Task::new(
        Step::Start,
        "loaded",
        "Reload systemd's unit files",
        Script::new(probe),
        Script::new("systemctl daemon-reload\n"),
    )
}

/// Turns a member into a single-member cluster that keeps its data. `--force-new-cluster` must not
/// apply to later starts, when others may have joined, so etcd runs once in a transient unit.
///
/// A normal start comes first, to detect that there is a quorum after all or the member was
/// removed.
pub(crate) fn force_new_cluster(node: &NodeContext<'_>, record: Option<&RestoreRecord>) -> Task {
    let [back_up, bump_revision] = restore::around_recovery(node, record);
    let read = Query::Read.etcdctl(node.member.address, client_pair(&node.inputs.etcd));
    let denials: String = DENIALS.iter().map(|denial| format!(" -e '{denial}'")).collect();
    let read = format!("{} 2>&1 | grep -q -e '^{{\"header\"'{denials}", read.trim_end());
    let probe = format!("{read} || {{ echo 'it waits for members that are gone'; exit 1; }}\n");
    let change = fill(
        include_str!("start/force_new_cluster.sh"),
        &[
            ("READ_UNIT", &READ_UNIT),
            ("CAN_READ", &read),
            ("BACK_UP", &back_up),
            ("BUMP_REVISION", &bump_revision),
            ("EXECUTABLE", &tarball::executable(node)),
        ],
    );
    Task::new(
        Step::Start,
        "alone",
        "Save a backup, and drop the other members",
        Script::new(probe),
        Script::new(change)
            .with_timeout(restart_guard::TIMEOUT + 4 * inspect::read_timeout(node.facts)),
    )
}

pub(crate) fn enable_etcd() -> Task {
    let probe = "state=$(systemctl is-enabled etcd 2>/dev/null)\n\
                 [ \"$state\" = enabled ] || \
                 { echo \"etcd is ${state:-unknown} at boot, should be enabled\"; exit 1; }\n";
    Task::new(
        Step::Start,
        "enabled",
        "Start etcd at boot",
        Script::new(probe),
        // The package manages the SysV init links. Updating them costs 0.3 s and two systemd
        // reloads. With `--no-reload`, `systemctl status` would still print "disabled".
        Script::new("SYSTEMCTL_SKIP_SYSV=1 systemctl enable etcd\n"),
    )
    .with_undo("systemctl disable etcd\n")
}

/// The probe compares the process's environment with the plan, because a unit started before its
/// settings were written is active but misconfigured. etcd also reads the CA file only at startup.
///
/// Settings overridden by another environment file are skipped, since no restart would change them.
pub(crate) fn start_etcd(node: &NodeContext<'_>) -> Task {
    let overridden: Vec<_> =
        node.facts.obstacles.overridden.iter().map(|set| set.key.clone()).collect();
    let (is_release, executable) = (node.release().is_some(), tarball::executable(node));
    let executable_check = if is_release {
        format!(
            "exe=$(readlink \"/proc/$MainPID/exe\")\n\
             [ \"$exe\" = {executable} ] || {{ echo \"etcd runs from ${{exe:-nowhere}}, should be {executable}\"; exit 1; }}\n"
        )
    } else {
        String::new()
    };
    let check_ca = |ca: &str| {
        format!(
            "[ \"$(stat -c %Y {ca})\" -le \"$start\" ] ||\n\
             \x20 {{ echo 'etcd runs with an older {ca}: it reads that only at its start'; exit 1; }}\n"
        )
    };
    let mut ca_checks = check_ca(CA);
    if node.inputs.etcd.client_ca.is_some() {
        ca_checks += &check_ca(CLIENT_CA);
    }
    let restart_check = node.inputs.request.operation.restart_before().map_or_else(String::new, |since| {
        let since_ms = since * 1000 + node.facts.ahead_ms;
        // Accurate to one 10 ms tick: etcd's start time is compared with that of a new process.
        format!(
            "age=$(awk '{{ sub(/.*\\) /, \"\"); age = $20 - age }} END {{ printf \"%.0f\", age }}' \\\n\
             \x20 \"/proc/$MainPID/stat\" /proc/self/stat)\n\
             [ $(($(date +%s%N) / 1000000 - age * 10)) -ge {since_ms} ] ||\n\
             \x20 {{ echo 'etcd has not been restarted yet'; exit 1; }}\n"
        )
    });
    let probe = fill(
        include_str!("start/start_probe.sh"),
        &[
            ("READ_UNIT", &READ_UNIT),
            ("CHECK_EXECUTABLE", &executable_check),
            ("COMPARE_SETTINGS", &env_file::compare_command(node, "runs with: ", &overridden)),
            ("CHECK_REMOVED_SETTINGS", &env_file::probe_removed_keys()),
            ("CHECK_CAS", &ca_checks),
            ("CHECK_RESTARTED", &restart_check),
        ],
    );
    // A starting member asks this member first whether the cluster exists.
    let first = node.cluster.asked_first().map(|first| &first.name);
    let wal_check = if first == Some(&node.member.name) {
        // etcd responds to peers once it has queried them itself, and then creates its WAL.
        format!(" &&\n    {}", data_dir::has_wal(node.cluster))
    } else {
        String::new()
    };
    // A member may have come up since it was observed, unless there is no quorum that it could be part of.
    let may_be_serving = node.inputs.assignment.as_ref().is_none_or(|assignment| {
        !matches!(assignment.kind, ChangeKind::StartQuorum | ChangeKind::BringBackAddress)
    });
    let not_restarting = if is_release { " && [ \"$SubState\" != auto-restart ]" } else { "" };
    let is_running = format!(r#"[ "$(readlink "/proc/$MainPID/exe")" = {executable} ]{wal_check}"#);
    // The script uses `restart`, because `start` would leave a running etcd with its old settings.
    // It then polls for the new process, since systemd acts only after `systemctl` returns.
    let change = fill(
        include_str!("start/start.sh"),
        &[
            ("READ_UNIT", &if is_release { READ_RELEASE_UNIT } else { READ_UNIT }),
            (
                "RESTART_IF_SERVING",
                &if may_be_serving {
                    restart_guard::restart_if_serving(node)
                } else {
                    String::new()
                },
            ),
            ("AWAIT_OLD_PROCESS", &restart_guard::await_old_process(node.facts)),
            ("NOT_FAILED", &format!("[ \"$ActiveState\" != failed ]{not_restarting}")),
            ("IS_RUNNING", &is_running),
        ],
    );
    Task::new(
        Step::Start,
        START_TASK,
        "Start etcd, without waiting",
        Script::new(probe),
        Script::new(change).with_timeout(restart_guard::TIMEOUT),
    )
    .with_undo("systemctl stop etcd\n")
    .after(first.filter(|first| **first != node.member.name).cloned())
}

fn await_quorum(node: &NodeContext<'_>) -> Task {
    let probe = format!("{ACTIVE_PROBE}{}", env_file::probe_joined(node.member));
    // `systemctl start` joins the pending start job, and returns once etcd is ready.
    // An upstream release's unit has no start timeout of its own.
    let start = if node.release().is_some() {
        "timeout 90 systemctl start etcd || { echo 'etcd is not ready'; exit 1; }\n"
    } else {
        "systemctl start etcd || exit 1\n"
    };
    let change = format!("{start}{}", env_file::mark_joined(node.member));
    Task::new(
        Step::Start,
        READY_TASK,
        "Wait for a quorum",
        Script::new(probe),
        Script::new(change).with_timeout(READY_TIMEOUT),
    )
}
