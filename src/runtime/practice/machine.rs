//! A practice machine: a directory with its disk, booted in its own namespaces.
//!
//! The disk is an overlayfs layer on top of the image. Everything else is recreated on each start.

mod cgroup;
mod disk;
mod runner;

use std::{
    fs::File,
    io::{Read as _, Seek as _, SeekFrom},
    net::{Ipv4Addr, SocketAddr, TcpStream},
    path::PathBuf,
    process::Stdio,
    time::{Duration, Instant},
};

pub(super) use self::disk::MachineConfig;
use super::{
    command,
    error::{Error, PathContext},
    lab_dir::remove,
    mounts, network, process,
    process::{Process, Role, SUPERVISOR_NAME},
};
use crate::cluster::MemberName;

/// The time allowed for sshd to answer. A boot takes two seconds, but longer on a laptop that
/// resumes with five machines.
const BOOT_TIMEOUT: Duration = Duration::from_mins(1);
/// The time allowed for a graceful shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(20);
const SSH_POLL_INTERVAL: Duration = Duration::from_millis(40);

/// Boots the machine, and again after each reboot. `$1` is the machine's directory, `$2` lists its
/// `cgroup.procs` files, `$3` is the runner's exit status for a reboot, and the remaining arguments
/// are the runner.
const SUPERVISOR_SCRIPT: &str = r#"
log=$1/console.log; groups=$2; reboot=$3; shift 3
for group in $groups; do echo $$ >"$group"; done
while "$@" >>"$log" 2>&1 </dev/null; [ $? -eq "$reboot" ]; do :; done
"#;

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
        let log = self.dir.join("console.log");
        File::create(&log).with_path(&log)?;
        self.spawn_supervisor()
    }

    /// The supervisor is detached, so it outlives quorate.
    fn spawn_supervisor(&self) -> Result<(), Error> {
        let runner = runner::of(self);
        let mut command = cgroup::detached(self);
        command.args(["sh", "-c", SUPERVISOR_SCRIPT, SUPERVISOR_NAME]).arg(&self.dir);
        command.arg(cgroup::create(self)?).arg(runner.reboot_status.to_string()).args(runner.args);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        command.spawn().map(drop).map_err(|e| command::spawn_error("systemd-nspawn", &command, &e))
    }

    /// Waits until sshd answers. Fails early if the supervisor exits.
    pub(super) fn wait_for_ssh(&self) -> Result<(), Error> {
        let deadline = Instant::now() + BOOT_TIMEOUT;
        let mut next_process_check = Instant::now() + Duration::from_secs(1);
        while Instant::now() < deadline {
            if has_ssh_banner(self.address) {
                return Ok(());
            }
            if Instant::now() > next_process_check {
                next_process_check = Instant::now() + Duration::from_secs(1);
                if !self.processes().iter().any(|p| p.role == Role::Supervisor) {
                    return Err(self.boot_error("stopped while booting"));
                }
            }
            std::thread::sleep(SSH_POLL_INTERVAL);
        }
        Err(self.boot_error("does not answer on port 22"))
    }

    fn boot_error(&self, problem: &'static str) -> Error {
        Error::Boot { machine: self.name.clone(), problem, tail: self.console_tail() }
    }

    fn console_tail(&self) -> String {
        let mut text = Vec::new();
        if let Ok(mut log) = File::open(self.dir.join("console.log")) {
            let _ = log.seek(SeekFrom::End(-8192));
            let _ = log.take(8192).read_to_end(&mut text);
        }
        command::last_lines(&String::from_utf8_lossy(&text), 12)
    }

    /// Shuts the machine down gracefully and keeps its disk.
    pub(super) fn stop(&self) -> Result<(), Error> {
        let processes = self.processes();
        // Kill the supervisor first, or it would restart a machine that is rebooting.
        processes.iter().filter(|p| p.role == Role::Supervisor).for_each(Process::kill);
        processes
            .iter()
            .filter(|p| p.role == Role::Runner)
            .for_each(|p| runner::shut_down(self, p));
        // Processes that outlast the timeout are killed below.
        let _ = processes.iter().all(|p| p.wait_for_exit(SHUTDOWN_TIMEOUT));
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
        remove(&self.dir)
    }
}

/// Whether an SSH server at `address` sends its identification string (RFC 4253, 4.2).
fn has_ssh_banner(address: Ipv4Addr) -> bool {
    let address = SocketAddr::from((address, 22));
    let Ok(mut stream) = TcpStream::connect_timeout(&address, Duration::from_secs(1)) else {
        return false;
    };
    let mut greeting = [0; 4];
    stream.set_read_timeout(Some(Duration::from_secs(2))).is_ok()
        && stream.read_exact(&mut greeting).is_ok()
        && &greeting == b"SSH-"
}
