//! Step 5: all members are started together, one of them a moment before the others.
//!
//! etcd tells systemd that it is ready when a quorum stands, so a start one by one hangs at the
//! first. Here every node is told to start without waiting, and then each waits for its own.
//!
//! A new member asks its peers in turn whether the cluster is there already, and gives each a second
//! (etcd `server/etcdserver/cluster_util.go`, `isMemberBootstrapped`); an etcd listens before it
//! answers. Started at the very same moment, five wait for each other, up to four seconds. So the one
//! that all ask first is let come to where it answers.

pub mod restart_guard;

use std::time::Duration;

use super::{
    NodeContext, Script, Task,
    certificates::{CA, CLIENT_CA, client_pair},
    configure::{data_dir, env_file},
    install::{drop_in, tarball},
    task::script::fill,
    verify::{DENIALS, Question},
};
use crate::{event::Step, plan::Kind};

/// Sets `ActiveState` and `MainPID`: two words, by one question.
const UNIT: &str = "eval \"$(systemctl show etcd -p ActiveState,MainPID)\"\n";
/// The same, and `SubState`. The unit of a release is never `failed` at first: it tries again.
const UNIT_OF_RELEASE: &str = "eval \"$(systemctl show etcd -p ActiveState,SubState,MainPID)\"\n";
/// systemd gives etcd 90 s (`DefaultTimeoutStartSec=`), and may have begun before.
const WAIT: Duration = Duration::from_secs(100);

/// The task whose probe says whether etcd needs a start or a restart.
pub const STARTED: &str = "started";

/// Waits until etcd's process has its environment. The kernel shows a new executable first, and on a busy
/// machine, the probe of [`STARTED`] can run in between.
#[must_use]
pub fn await_environment() -> Script {
    Script::new(format!(
        "{UNIT}while [ -e \"/proc/$MainPID/exe\" ] && ! grep -q . \"/proc/$MainPID/environ\"; do sleep 0.02; done\n"
    ))
}

/// Settings loaded, started now, started at boot, ready.
#[must_use]
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    // Enabling takes the machines longest, and the members need a moment to elect: at the same time.
    vec![loaded(), started(node), enabled(), ready(node)]
}

pub(super) fn loaded() -> Task {
    // systemd does not notice the first drop-in of a unit by itself.
    let holds = format!(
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
        Script::new(holds),
        Script::new("systemctl daemon-reload\n"),
    )
}

/// Lets a member forget the others, and keep its data. etcd does that when it is told so at its start, and
/// must not be told again: others may have joined since. So it runs once outside of its unit.
///
/// First it starts as usual. If there is a quorum after all, it finds it; if it was removed, it ends.
pub(super) fn alone(node: &NodeContext<'_>) -> Task {
    let read = Question::Read.etcdctl(node.member.address, client_pair(&node.facts.etcd));
    let denials: String = DENIALS.iter().map(|denial| format!(" -e '{denial}'")).collect();
    let read = format!("{} 2>&1 | grep -q -e '^{{\"header\"'{denials}", read.trim_end());
    let holds = format!("{read} || {{ echo 'it waits for members that are gone'; exit 1; }}\n");
    let change = fill(
        include_str!("start/force_new_cluster.sh"),
        &[
            ("READ_UNIT", &UNIT),
            ("CAN_READ", &read),
            ("EXECUTABLE", &tarball::executable(node.cluster, node.facts)),
        ],
    );
    Task::new(
        Step::Start,
        "alone",
        "Let it forget the other members",
        Script::new(holds),
        Script::new(change).within(restart_guard::LIMIT),
    )
}

pub(super) fn enabled() -> Task {
    let holds = "state=$(systemctl is-enabled etcd 2>/dev/null)\n\
                 [ \"$state\" = enabled ] || \
                 { echo \"etcd is ${state:-unknown} at boot, should be enabled\"; exit 1; }\n";
    Task::new(
        Step::Start,
        "enabled",
        "Start etcd at boot",
        Script::new(holds),
        // The links for SysV's init are the package's business; tending them takes 0.3 s, and two
        // reloads of systemd.
        // With `--no-reload`, `systemctl status` would still say "disabled".
        Script::new("SYSTEMCTL_SKIP_SYSV=1 systemctl enable etcd\n"),
    )
    .undone_by("systemctl disable etcd\n")
}

/// The running etcd is compared with the plan by its own environment: a unit that was started
/// before its settings were written is green and wrong. It also reads the CA file only at its start.
///
/// What another environment file sets is left out: no restart would change it.
pub(super) fn started(node: &NodeContext<'_>) -> Task {
    let overridden: Vec<_> =
        node.facts.obstacles.overridden.iter().map(|set| set.key.clone()).collect();
    let (release, executable) =
        (node.facts.release(node.cluster).is_some(), tarball::executable(node.cluster, node.facts));
    let version = if release {
        format!(
            "exe=$(readlink \"/proc/$MainPID/exe\")\n\
             [ \"$exe\" = {executable} ] || {{ echo \"etcd runs from ${{exe:-nowhere}}, should be {executable}\"; exit 1; }}\n"
        )
    } else {
        String::new()
    };
    let older = |ca: &str| {
        format!(
            "[ \"$(stat -c %Y {ca})\" -le \"$start\" ] ||\n\
             \x20 {{ echo 'etcd runs with an older {ca}: it reads that only at its start'; exit 1; }}\n"
        )
    };
    let mut cas = older(CA);
    if node.facts.etcd.client_ca.is_some() {
        cas += &older(CLIENT_CA);
    }
    let restart = node.facts.request.restart_unix.map_or_else(String::new, |since| {
        let since_ms = since * 1000 + node.facts.ahead_ms;
        // Exact to a tick of 10 ms: a new process has its start in the same ticks.
        format!(
            "age=$(awk '{{ sub(/.*\\) /, \"\"); age = $20 - age }} END {{ printf \"%.0f\", age }}' \\\n\
             \x20 \"/proc/$MainPID/stat\" /proc/self/stat)\n\
             [ $(($(date +%s%N) / 1000000 - age * 10)) -ge {since_ms} ] ||\n\
             \x20 {{ echo 'etcd has not been restarted yet'; exit 1; }}\n"
        )
    });
    let holds = fill(
        include_str!("start/start_probe.sh"),
        &[
            ("READ_UNIT", &UNIT),
            ("CHECK_EXECUTABLE", &version),
            ("COMPARE_SETTINGS", &env_file::compared(node, "runs with: ", &overridden)),
            ("CHECK_REMOVED_SETTINGS", &env_file::runs_with_removed()),
            ("CHECK_CAS", &cas),
            ("CHECK_RESTARTED", &restart),
        ],
    );
    // restart, not start: an etcd that runs with other settings would go on with them. Then, until
    // its process is there: systemd stops the old one, forks, and becomes etcd, all after the
    // command has returned.
    // A starting member asks this one whether there is a cluster already.
    let first = node.cluster.asked_first().map(|first| &first.name);
    let answers = if first == Some(&node.member.name) {
        // It answers once it has asked the others itself, and then creates its log.
        format!(" &&\n    {}", data_dir::has_log(node.cluster))
    } else {
        String::new()
    };
    // A member may have come up since it was observed, unless there is no quorum that it could be part of.
    let serves = node
        .facts
        .stage
        .as_ref()
        .is_none_or(|stage| !matches!(stage.kind, Kind::StartQuorum | Kind::BringBackAddress));
    let not_restarting = if release { " && [ \"$SubState\" != auto-restart ]" } else { "" };
    let is_running = format!(r#"[ "$(readlink "/proc/$MainPID/exe")" = {executable} ]{answers}"#);
    let change = fill(
        include_str!("start/start.sh"),
        &[
            ("READ_UNIT", &if release { UNIT_OF_RELEASE } else { UNIT }),
            (
                "RESTART_IF_SERVING",
                &if serves { restart_guard::if_serving(node) } else { String::new() },
            ),
            ("AWAIT_OLD_PROCESS", &restart_guard::old_one_ends(node.facts)),
            ("NOT_FAILED", &format!("[ \"$ActiveState\" != failed ]{not_restarting}")),
            ("IS_RUNNING", &is_running),
        ],
    );
    Task::new(
        Step::Start,
        STARTED,
        "Start etcd, without waiting",
        Script::new(holds),
        Script::new(change).within(restart_guard::LIMIT),
    )
    .undone_by("systemctl stop etcd\n")
    .after(first.filter(|first| **first != node.member.name).cloned())
}

fn ready(node: &NodeContext<'_>) -> Task {
    let holds = format!(
        "state=$(systemctl is-active etcd)\n\
         [ \"$state\" = active ] || {{ echo \"etcd is $state\"; exit 1; }}\n{}",
        env_file::says_joined(node.member)
    );
    // Joins the start that is under way, and ends when etcd says it is ready.
    // The unit of a release waits for ever.
    let start = if node.facts.release(node.cluster).is_some() {
        "timeout 90 systemctl start etcd || { echo 'etcd is not ready'; exit 1; }\n"
    } else {
        "systemctl start etcd || exit 1\n"
    };
    let change = format!("{start}{}", env_file::say_joined(node.member));
    Task::new(
        Step::Start,
        "ready",
        "Wait for a quorum",
        Script::new(holds),
        Script::new(change).within(WAIT),
    )
}
