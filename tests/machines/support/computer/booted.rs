//! A system's files as a virtual machine, which is reached over SSH on a loopback port.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use super::script;
use crate::{
    shared::port::ReservedPort,
    support::{lab::wait_within, packages, user::output_of},
};

const TIMEOUT: Duration = Duration::from_mins(10);
/// With `-no-reboot`, QEMU ends at a reboot too. With `norandmaps`, it translates each program only once.
/// After a sleep, QEMU 7.2 can corrupt the flags in `cmpxchg16b`, and the kernel panics. So the CPU lacks `cx16`.
const QEMU: &str = "exec setpriv --pdeathsig KILL qemu-system-x86_64 -accel tcg,tb-size=1024 -smp 2 -m 3072 \
    -cpu qemu64,-cx16 -nodefaults -display none -no-reboot -serial file:console -kernel kernel -initrd initrd \
    -append 'root=/dev/vda rw console=ttyS0 mitigations=off norandmaps transparent_hugepage=never init_on_alloc=0' -drive file=disk,format=raw,if=virtio \
    -device virtio-rng -nic user,model=virtio-net-pci,ipv6=off,hostfwd=tcp:127.0.0.1:$1-:22";

pub(super) struct Booted {
    dir: PathBuf,
    port: ReservedPort,
    qemu: Option<Child>,
}

impl Drop for Booted {
    fn drop(&mut self) {
        self.cut_power();
    }
}

impl Booted {
    pub(super) fn start(dir: &Path) -> Self {
        packages::install("virtual");
        output_of(&mut script(include_str!("disk.sh"), dir)).assert_exit(0);
        let mut booted =
            Self { dir: dir.to_owned(), port: ReservedPort::on_loopback(), qemu: None };
        booted.boot();
        booted
    }

    pub(super) fn boot(&mut self) {
        // A new port, so that no command reuses an SSH connection from before this boot.
        self.port = ReservedPort::on_loopback();
        let port = self.port.address.port().to_string();
        let qemu = script(QEMU, &self.dir).arg(port).stdin(Stdio::null()).spawn();
        self.qemu = Some(qemu.expect("sh"));
        wait_within(TIMEOUT, "the computer has booted", || {
            assert!(!self.is_off(), "{:?}", fs::read_to_string(self.dir.join("console")));
            let state = output_of(&mut self.command("root", "systemctl is-system-running --wait"));
            !state.stdout.is_empty()
        });
    }

    pub(super) fn shut_down(&mut self) -> Duration {
        let began = Instant::now();
        // The connection may end before the answer.
        output_of(&mut self.command("root", "systemctl reboot"));
        wait_within(TIMEOUT, "the computer is off", || self.is_off());
        began.elapsed()
    }

    pub(super) fn cut_power(&mut self) {
        if let Some(mut qemu) = self.qemu.take() {
            // QEMU may have exited already.
            let _ = qemu.kill();
            let _ = qemu.wait();
        }
    }

    fn is_off(&mut self) -> bool {
        self.qemu.as_mut().is_none_or(|qemu| !matches!(qemu.try_wait(), Ok(None)))
    }

    /// A user stays logged in until the computer goes off, as on a desktop.
    pub(super) fn command(&self, user: &str, text: &str) -> Command {
        let mut ssh = Command::new("ssh");
        let port = self.port.address.port().to_string();
        ssh.current_dir(&self.dir).args(["-F", "none", "-i", "key", "-p", &port, "-l", user]);
        for option in [
            "BatchMode=yes",
            "ConnectTimeout=20",
            "ControlMaster=auto",
            "ControlPath=login-%r-%p",
            "ControlPersist=yes",
            "LogLevel=ERROR",
            // A kernel that has panicked closes no connection.
            "ServerAliveInterval=60",
            "StrictHostKeyChecking=accept-new",
            "UserKnownHostsFile=known_hosts",
        ] {
            ssh.args(["-o", option]);
        }
        ssh.args(["127.0.0.1", text]);
        ssh
    }
}
