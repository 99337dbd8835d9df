//! Step 4: writes etcd's settings, creates its data directory, and lets it read its key.

pub mod client_address;
pub mod data_dir;
pub mod env_file;
pub mod etcdctl_profile;
pub mod kept;

use super::{NodeContext, NodeInputs, backup::schedule, files::write_atomically, firewall};
use crate::logic::{
    script::{
        Script, Step, Task,
        layout::{self, CA, CERT, CLIENT_KEY, KEY},
        task_name,
    },
    survey::facts::Data,
};

const STEP: Step = Step::Configure;

/// Moves foreign data aside, then sets up the data directory, the key, the settings, etcdctl,
/// backups and the firewall.
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    let files = [settings(node), etcdctl_profile::task(node)];
    let tasks = move_foreign_data(node).into_iter().chain(permissions(node)).chain(files);
    tasks.chain(schedule::task(node)).chain(firewall::task(node)).collect()
}

pub(crate) fn permissions(node: &NodeContext<'_>) -> [Task; 2] {
    [data_dir::create(node.cluster, node.facts), key_permissions(node.inputs)]
}

pub(crate) fn move_foreign_data(node: &NodeContext<'_>) -> Option<Task> {
    node.foreign_data().map(|data| {
        let removed = match data {
            Data::Member(member, cluster) if cluster == node.cluster_id() => Some(member),
            _ => None,
        };
        data_dir::move_aside(node.cluster, node.cluster_id(), removed)
    })
}

fn key_permissions(inputs: &NodeInputs) -> Task {
    let keys: &[_] = if inputs.etcd.client_ca.is_some() { &[KEY, CLIENT_KEY] } else { &[KEY] };
    let probe = Script::builder()
        .var("key", KEY)
        .args([CA, CERT].iter().chain(keys))
        .include(include_str!("configure/key_probe.sh"));
    let change = Script::builder()
        .line("set -e")
        .line("case $(stat -c %A /etc/etcd) in *x) ;; *) chgrp etcd /etc/etcd; chmod g+rx /etc/etcd ;; esac")
        .line(format!("chown root:etcd {}", keys.join(" ")))
        .line(format!("chmod 0640 {}", keys.join(" ")));
    Task::new(STEP, task_name::KEY, "Let etcd read its key", probe.build(), change.build())
        .with_command("chgrp etcd /etc/etcd/*key.pem; chmod 640 /etc/etcd/*key.pem")
        .with_undo(format!("[ ! -e {KEY} ] || {{ chown root:root {KEY} && chmod 0600 {KEY}; }}\n"))
}

pub(crate) fn settings(node: &NodeContext<'_>) -> Task {
    let path = layout::ENV_FILE;
    let probe = Script::builder()
        .line(format!("[ -e {path} ] || {{ echo '{path} does not exist'; exit 1; }}"))
        .include(env_file::probe_planned(node));
    let write = write_atomically(path, node.facts, |temp| env_file::write_script(node, temp));
    let change = Script::builder().include(env_file::record_removed_keys(node)).include(write);
    let undo = Script::builder()
        .line(format!("[ -e {path} ] || exit 0"))
        .include(env_file::remove_managed(node.facts, node.inputs));
    Task::new(STEP, task_name::SETTINGS, "Write /etc/default/etcd", probe.build(), change.build())
        .with_caption(format!("nano {path}"))
        .with_undo(undo)
}
