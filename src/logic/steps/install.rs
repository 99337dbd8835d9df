//! Step 3: installs etcd without starting it, from packages or from an upstream release.

pub mod apt;
pub mod apt_cache;
pub mod drop_in;
pub mod peer_copy;
pub mod remedy;
mod remnants;
pub mod tarball;

use std::time::Duration;

pub use self::apt::parse_progress;
use self::peer_copy::PeerCopy;
use super::{NodeContext, preflight::obstacles};
use crate::logic::script::{Script, Step, Task, layout, task_name};

/// Returns the tasks that install etcd from an upstream release, a peer's packages, or apt.
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    let mut tasks: Vec<_> = apt_cache::task(node).into_iter().collect();
    tasks.extend(node.inputs.peer_copies.iter().filter_map(peer_copy::copy_file));
    tasks.extend(remnants::task(node));

    // The unit of a running member is replaced only during its guarded restart.
    let is_serving = node.is_member() && node.facts.running().is_some();
    if obstacles::has_conflicting_unit(node) && !is_serving {
        tasks.push(move_user_unit_aside());
    }

    if let Some(version) = node.release() {
        if node.facts.dpkg_broken {
            tasks.push(apt::repair_dpkg());
        }
        tasks.extend(tarball::tasks(node, version));
    } else {
        tasks.extend(package_tasks(node));
    }
    tasks
}

/// The tasks that install etcd from a peer's packages, or with apt.
fn package_tasks(node: &NodeContext<'_>) -> Vec<Task> {
    let mut tasks = vec![drop_in::task(node)];
    // Masked first, because finishing an interrupted installation starts etcd, too.
    tasks.push(apt::mask_unit().passed_in_survey(apt::is_installed(node.facts)));
    if node.facts.dpkg_broken {
        tasks.push(apt::repair_dpkg());
    }

    let copy_tasks = node.inputs.peer_copies.iter().find_map(|copy| match copy {
        PeerCopy::Packages { from, debs } => Some(peer_copy::receive_packages(from, debs)),
        PeerCopy::File { .. } => None,
    });
    if let Some(copy_tasks) = copy_tasks {
        tasks.extend(copy_tasks);
    } else {
        if node.facts.installed.is_none() && !node.facts.lists_have_etcd {
            tasks.push(apt::update_lists());
        }
        tasks.push(apt::install_packages(node.facts));
    }

    // A unit that is not masked yet must not count as unmasked again.
    let mut unmask = apt::unmask_unit(Step::Install);
    if !node.is_member() {
        unmask.probe.text.push_str(apt::INSTALLED_PROBE);
    }
    tasks.push(unmask);
    tasks
}

/// Moves the user's own `etcd.service` aside, if they agreed.
fn move_user_unit_aside() -> Task {
    let path = layout::LOCAL_UNIT_PATH;
    let probe = format!(
        "[ ! -e {path} ] || [ {path} -ef /dev/null ] || {{ echo '{path} is there'; exit 1; }}\n"
    );
    let change =
        Script::builder().var("unit", path).include(include_str!("install/move_unit_aside.sh"));
    Task::new(
        Step::Install,
        task_name::UNIT_ASIDE,
        "Move the other etcd.service aside",
        Script::new(probe),
        change.build().with_timeout(Duration::from_mins(2)),
    )
    .with_resurvey()
}
