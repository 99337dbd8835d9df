//! Undoes the setup: stops and disables etcd, deletes the keys that quorate has installed, and moves
//! the data and the other files aside. Packages are removed only on request.

use std::{collections::BTreeSet, time::Duration};

use super::{
    NodeContext,
    backup::schedule,
    configure::{data_dir, env_file, etcdctl_profile},
    firewall,
    install::{apt, drop_in, tarball},
    private_keys,
};
use crate::logic::{
    script::{
        Script, Step, Task, Transition,
        layout::{
            APPLIED_RECORD, CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, KEY, ROOT_USER_CERT,
            ROOT_USER_KEY, STATE_DIR,
        },
        move_aside, task_name,
    },
    steps::{Operation, switch::file_functions},
};

const STEP: Step = Step::Reset;

/// Defines the shell function `remove_dir`. It renames a directory that contains backups instead of
/// deleting it, because `dir` under `[backup]` can name any directory.
pub(super) const REMOVE_DIR: &str = include_str!("reset/remove_dir.sh");

/// Defines the shell function `forget_unit`, after which the package installs as on a new machine.
pub(crate) const FORGET_UNIT: &str = include_str!("reset/forget_unit.sh");

/// The data directory of the etcd that Debian's package starts by itself.
const PACKAGE_DATA_DIR: &str = "/var/lib/etcd/default";

/// Returns the tasks in reverse setup order. The settings are removed before the data. Otherwise,
/// an interrupted reset would look like a member that has lost its data.
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    let unmask = apt::unmask_unit(STEP).with_resurvey();
    let mut tasks = vec![stop_etcd(), unmask, disable_etcd(), delete_keys(node)];
    tasks.extend([etcdctl_profile::reset(), remove_settings(node)]);
    tasks.extend([data_dir::reset(node.cluster), drop_in::reset(node.cluster, node.member)]);

    let files = [(task_name::KEY, KEY), (task_name::CERTIFICATE, CERT), (task_name::CA, CA)];
    tasks.extend(files.map(|(name, path)| move_file_aside(name, path)));
    let clients = [
        (task_name::ROOT_USER_KEY, ROOT_USER_KEY),
        (task_name::ROOT_USER_CERT, ROOT_USER_CERT),
        (task_name::CLIENT_KEY, CLIENT_KEY),
        (task_name::CLIENT_CERT, CLIENT_CERT),
        (task_name::CLIENT_CA, CLIENT_CA),
    ];
    let clients = clients.into_iter().filter(|(_, path)| node.facts.has_file(path));
    tasks.extend(clients.map(|(name, path)| move_file_aside(name, path)));

    tasks.extend(tarball::reset(node));
    if node.facts.backup_timer.is_some() {
        tasks.push(schedule::remove(STEP));
    }
    if node.facts.has_state_dir {
        tasks.push(remove_state_dir());
    }
    tasks.extend(firewall::reset(node));

    let removes_packages =
        node.inputs.request.operation == Operation::Reset { remove_packages: true };
    if removes_packages && !node.facts.obstacles.lacks_apt {
        tasks.extend([move_package_data_aside(), remove_packages()]);
    }
    tasks
}

fn stop_etcd() -> Task {
    let probe = include_str!("reset/probe_stopped.sh");
    Task::new(STEP, task_name::STOPPED, "Stop etcd", Script::new(probe), {
        Script::new("systemctl stop etcd\n").with_timeout(Duration::from_secs(100))
    })
    .with_transition(Transition::Retired)
}

fn disable_etcd() -> Task {
    let probe = "[ \"$(systemctl is-enabled etcd 2>/dev/null)\" != enabled ] || \
                 { echo 'etcd starts at boot'; exit 1; }\n";
    Task::new(
        STEP,
        task_name::DISABLED,
        "Stop etcd from starting at boot",
        Script::new(probe),
        Script::new("systemctl disable etcd\n"),
    )
}

/// Comes before any directory is renamed, and while the profile still shows who has set up the node.
fn delete_keys(node: &NodeContext<'_>) -> Task {
    let functions = private_keys::functions(&node.files.folder_keys, &BTreeSet::new());
    let names = private_keys::names([node.facts]);
    Task::new(
        STEP,
        task_name::PRIVATE_KEYS,
        &format!("Delete quorate's copies of {names}"),
        functions.clone().line("probe_keys").build(),
        functions.line("delete_keys").build(),
    )
}

fn remove_settings(node: &NodeContext<'_>) -> Task {
    let change = Script::new(env_file::remove_managed(node.facts, node.inputs));
    let probe = Script::new(env_file::probe_unconfigured(node.facts, node.inputs));
    Task::new(STEP, task_name::SETTINGS, "Move the settings aside", probe, change)
}

fn move_file_aside(name: &str, path: &str) -> Task {
    Task::new(
        STEP,
        name,
        &format!("Move {path} aside"),
        Script::new(format!("[ ! -e {path} ] || {{ echo '{path} is there'; exit 1; }}\n")),
        Script::new(move_aside::rename(path)),
    )
}

fn move_package_data_aside() -> Task {
    let prelude = Script::builder().var("data", PACKAGE_DATA_DIR);
    let probe =
        prelude.clone().line(r#"[ ! -e "$data/member" ] || { echo "$data is there"; exit 1; }"#);
    let change = prelude.include(include_str!("reset/move_package_data.sh"));
    let title = format!("Move {PACKAGE_DATA_DIR} aside");
    Task::new(STEP, task_name::PACKAGE_DATA, &title, probe.build(), change.build())
}

fn remove_packages() -> Task {
    let probe = Script::builder()
        .args(apt::PACKAGES.split(' '))
        .include(include_str!("reset/probe_no_packages.sh"));
    let change = Script::builder()
        .include(FORGET_UNIT)
        .line("set -e")
        .include(apt::remove_script().text)
        .line("forget_unit")
        .build()
        .with_timeout(Duration::from_mins(10));
    Task::new(STEP, task_name::PACKAGES, "Remove the packages", probe.build(), change)
}

fn remove_state_dir() -> Task {
    let probe = format!("[ ! -e {STATE_DIR} ] || {{ echo '{STATE_DIR} is there'; exit 1; }}\n");
    let change = file_functions()
        .var("public", APPLIED_RECORD)
        .include(REMOVE_DIR)
        .line(r#"finish && rm -f "$public" && remove_dir "$state""#);
    Task::new(
        Step::Reset,
        task_name::STATE,
        "Remove quorate's notes",
        Script::new(probe),
        change.build(),
    )
}
