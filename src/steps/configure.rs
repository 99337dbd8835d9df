//! Step 4: writes etcd's settings, creates its data directory, and lets it read its key.

pub mod data_dir;
pub mod env_file;
pub mod etcdctl_profile;

use super::{NodeContext, NodeInputs, backup::schedule, certificates::write_atomically};
use crate::{
    event::Step,
    script::{
        Script, Task, fill,
        layout::{self, CA, CERT, CLIENT_KEY, KEY},
    },
    survey::{facts::Data, settings},
};

const STEP: Step = Step::Configure;

/// Moves foreign data aside, then sets up the data directory, the key, the settings, etcdctl and backups.
#[must_use]
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    let files = [settings(node), etcdctl_profile::task(node)];
    let tasks = move_foreign_data(node).into_iter().chain(permissions(node)).chain(files);
    tasks.chain(schedule::task(node)).collect()
}

pub(crate) fn permissions(node: &NodeContext<'_>) -> [Task; 2] {
    [data_dir::create(node.cluster), key_permissions(node.inputs)]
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
    let keys = if inputs.etcd.client_ca.is_some() {
        format!("{KEY} {CLIENT_KEY}")
    } else {
        KEY.to_owned()
    };
    let probe = fill(
        include_str!("configure/key_probe.sh"),
        &[("CA", &CA), ("CERT", &CERT), ("KEYS", &keys), ("KEY", &KEY)],
    );
    let change = format!("set -e\nchown root:etcd {keys}\nchmod 0640 {keys}\n");
    Task::new(STEP, "key", "Let etcd read its key", Script::new(probe), Script::new(change))
        .with_undo(format!("[ ! -e {KEY} ] || {{ chown root:root {KEY} && chmod 0600 {KEY}; }}\n"))
}

pub(crate) fn settings(node: &NodeContext<'_>) -> Task {
    let path = layout::ENV_FILE;
    let probe = format!(
        "[ -e {path} ] || {{ echo '{path} does not exist'; exit 1; }}\n{read} {path} | {compared}",
        read = settings::READ_COMMAND,
        compared = env_file::compare_command(node, "is:        ", &[]),
    );
    let change = env_file::record_removed_keys(node)
        + &write_atomically(path, "root:root", "0644", node.facts, |temp| {
            env_file::write_script(node, temp)
        });
    Task::new(STEP, "settings", "Write /etc/default/etcd", Script::new(probe), Script::new(change))
        .with_undo(format!(
            "[ -e {path} ] || exit 0\n{}",
            env_file::remove_managed(node.facts, node.inputs)
        ))
}
