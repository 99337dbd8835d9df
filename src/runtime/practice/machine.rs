//! A practice machine: a directory with its disk, booted in its own namespaces.
//!
//! The disk is an overlayfs layer on top of the image. Everything else is recreated on each start.

mod boot_wait;
mod cgroup;
mod disk;
mod runner;

use std::{
    fs::File,
    net::Ipv4Addr,
    path::PathBuf,
    time::{Duration, Instant},
};

pub(super) use self::disk::MachineConfig;
use super::{
    error::{Error, PathContext},
    lab_dir::remove,
    mounts, network, process,
    process::{Process, Role, SUPERVISOR_NAME},
};
use crate::cluster::MemberName;

/// The time allowed for a graceful shutdown, also when this computer shuts down.
pub(super) const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(20);
const SUPERVISOR_SCRIPT: &str = include_str!("machine/supervise.sh");

/// A machine, running or not.
#[derive(Clone, Debug)]
pub(super) struct Machine {
    pub(super) name: MemberName,
    pub(super) address: Ipv4Addr,
    pub(super) dir: PathBuf,
    /// The directory of all machines.
    pub(super) lab_dir: PathBuf,
    pub(super) image: PathBuf,
    /// The nspawn machine name, unique on this computer. The interface name is derived from it.
    pub(super) handle: String,
    pub(super) bridge: String,
    /// Runs in a user namespace.
    pub(super) rootless: bool,
}

impl Machine {
    /// The name of the host-side interface (systemd-nspawn(1), --network-veth).
    pub(super) fn link(&self) -> String {
        format!("vb-{}", self.handle)
    }

    /// A quick test that reads no list of processes. It can miss a running machine: the interface
    /// disappears briefly during a reboot.
    pub(super) fn seems_up(&self) -> bool {
        if self.rootless {
            cgroup::is_populated(self) && network::holder::is_listening(&self.lab_dir)
        } else {
            network::exists(&self.link())
        }
    }

    /// The mount point of the machine's root file system.
    fn root(&self) -> PathBuf {
        self.dir.join("root")
    }

    /// The log of the machine's console.
    fn console(&self) -> PathBuf {
        self.dir.join("console.log")
    }

    /// The path of the public host key, which exists once the disk is prepared.
    pub(super) fn host_key(&self) -> PathBuf {
        self.dir.join("host_key.pub")
    }

    pub(super) fn processes(&self) -> Vec<Process> {
        process::all(&self.dir)
    }

    /// Whether the supervisor, the runner and at least one guest process are all alive. Without
    /// root, so must be the holder of the network.
    pub(super) fn is_running(&self) -> bool {
        let processes = self.processes();
        [Role::Supervisor, Role::Runner, Role::Guest]
            .iter()
            .all(|r| processes.iter().any(|p| p.role == *r))
            && (!self.rootless || network::holder::find(&self.lab_dir).is_some())
    }

    /// Creates the disk if needed, mounts it, and boots the machine.
    pub(super) fn start(&self, config: &MachineConfig) -> Result<(), Error> {
        disk::mount(self)?;
        disk::prepare(self, config)?;
        File::create(self.console()).with_path(&self.console())?;
        self.spawn_supervisor()
    }

    /// The supervisor is detached, so it outlives quorate.
    fn spawn_supervisor(&self) -> Result<(), Error> {
        let runner = runner::of(self);
        let mut args = Vec::from(["sh", "-c", SUPERVISOR_SCRIPT, SUPERVISOR_NAME].map(Into::into));
        args.extend([
            self.dir.clone().into(),
            cgroup::create(self)?.into(),
            runner.reboot_status.to_string().into(),
            runner.shutdown_signal.into(),
        ]);
        args.extend(runner.args);
        cgroup::start_detached(self, &args)
    }

    pub(super) fn wait_for_ssh(&self) -> Result<(), Error> {
        boot_wait::wait_for_ssh(self)
    }

    /// Shuts the machine down gracefully and keeps its disk.
    pub(super) fn stop(&self) -> Result<(), Error> {
        let deadline = Instant::now() + SHUTDOWN_TIMEOUT;
        let await_exit = |process: &Process| {
            process.wait_for_exit(deadline.saturating_duration_since(Instant::now()));
        };
        let processes = self.processes();
        let with_role = |role| processes.iter().filter(move |p| p.role == role);
        with_role(Role::Supervisor).for_each(Process::terminate);
        with_role(Role::Supervisor).for_each(await_exit);
        // A runner outlives a supervisor that was killed, or that quorate 0.4 has started.
        with_role(Role::Runner).for_each(|p| runner::shut_down(self, p));
        processes.iter().for_each(await_exit);
        self.kill()
    }

    /// Kills the machine and cleans up after its runner.
    pub(super) fn kill(&self) -> Result<(), Error> {
        process::kill_all(|| self.processes())?;
        network::remove_link(&self.link())?;
        cgroup::remove(self);
        runner::remove_shared_dirs(self)?;
        for mount in mounts::under(&self.dir).iter().rev() {
            runner::remove_lock(self, &mount.point)?;
            disk::unmount(mount, &self.dir)?;
        }
        Ok(())
    }

    /// The machine must be stopped first.
    pub(super) fn delete_disk(&self) -> Result<(), Error> {
        // Without this file, what an interruption leaves of the disk is never booted.
        remove(&self.host_key())?;
        remove(&self.dir)
    }
}
