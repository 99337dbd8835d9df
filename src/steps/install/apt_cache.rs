//! Frees space on a full disk by cleaning apt's package cache. Nothing else is deleted.

use std::time::Duration;

use super::apt::{LOCK_MESSAGE, retry_while_locked};
use crate::{
    event::Step,
    script::{
        Script, Task,
        layout::{self, MIN_FREE_KIB},
    },
    steps::NodeContext,
    survey::Facts,
};

/// Whether etcd's disk is full, and has enough space once apt's package cache is clean.
#[must_use]
pub fn cleaning_helps(facts: &Facts) -> bool {
    let free = facts.disk.as_ref().map(|(free, _)| *free);
    free.is_some_and(|free| free < MIN_FREE_KIB && free + facts.apt_cache_kib >= MIN_FREE_KIB)
}

/// Cleans apt's package cache if that frees enough space. Must run before any download.
#[must_use]
pub fn task(node: &NodeContext<'_>) -> Option<Task> {
    let probe = format!(
        "at={}\n\
         until [ -d \"$at\" ]; do at=${{at%/*}}; at=${{at:-/}}; done\n\
         free=$(df -Pk \"$at\" | awk 'NR == 2 {{ print $4 }}')\n\
         [ \"$free\" -ge {MIN_FREE_KIB} ] ||\n\
         \x20 {{ echo \"only $((free / 1024)) MB free for etcd's data\"; exit 1; }}\n",
        layout::quoted_data_dir(node.cluster)
    );
    let change = retry_while_locked("apt-get clean", LOCK_MESSAGE);
    let task = Task::new(
        Step::Install,
        "disk-space",
        "Clean apt's package cache: the disk is full",
        Script::new(probe),
        // Allows for waiting on apt's lock.
        Script::new(change).with_timeout(Duration::from_mins(6)),
    );
    cleaning_helps(node.facts).then(|| task.with_resurvey())
}
