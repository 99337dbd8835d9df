//! Frees space on a full disk by cleaning apt's package cache. Nothing else is deleted.

use std::time::Duration;

use super::apt::{LOCK_MESSAGE, retry_function};
use crate::logic::{
    script::{Step, Task, layout::MIN_FREE_KIB, task_name},
    steps::{NodeContext, configure::data_dir},
    survey::Facts,
};

/// Whether etcd's disk is full, and has enough space once apt's package cache is clean.
pub fn cleaning_helps(facts: &Facts) -> bool {
    let free = facts.disk.as_ref().map(|(free, _)| *free);
    free.is_some_and(|free| free < MIN_FREE_KIB && free + facts.apt_cache_kib >= MIN_FREE_KIB)
}

/// Cleans apt's package cache if that frees enough space. Must run before any download.
pub fn task(node: &NodeContext<'_>) -> Option<Task> {
    if !cleaning_helps(node.facts) {
        return None;
    }

    let probe = data_dir::prelude(node.cluster)
        .var("min_free_kib", MIN_FREE_KIB)
        .include(include_str!("apt_cache.sh"));
    let change = retry_function(LOCK_MESSAGE).line("retry apt-get clean");
    let task = Task::new(
        Step::Install,
        task_name::DISK_SPACE,
        "Clean apt's package cache: the disk is full",
        probe.build(),
        // Allows for waiting on apt's lock.
        change.build().with_timeout(Duration::from_mins(6)),
    );
    Some(task.with_command("apt-get clean").locks_apt(true).with_resurvey())
}
