//! A machine with its own kernel and SELinux enforcing, under QEMU's software emulation.

use std::{
    fs,
    process::{Child, Command, Stdio},
    time::Duration,
};

use tempfile::TempDir;

use super::{
    lab::{Lab, wait_within},
    packages,
};

const BOOT_TIMEOUT: Duration = Duration::from_mins(10);

/// Powered off when dropped.
pub(crate) struct VirtualMachine<'a> {
    lab: &'a Lab,
    node: &'static str,
    qemu: Child,
    dir: TempDir,
    boot_id: Vec<u8>,
}

impl Drop for VirtualMachine<'_> {
    fn drop(&mut self) {
        // QEMU may have exited already.
        let _ = self.qemu.kill();
        let _ = self.qemu.wait();
    }
}

impl<'a> VirtualMachine<'a> {
    /// Takes the place of `node`, in a lab of [`super::fixture::with_selinux`].
    pub(crate) fn replace(lab: &'a Lab, node: &'static str) -> Self {
        packages::install("virtual");
        lab.power_off(node);
        let dir = TempDir::new().expect("a directory");
        let qemu = Command::new("sh")
            .args(["-c", include_str!("virtual_machine.sh"), "sh"])
            .args([&lab.root(node), dir.path()])
            .arg(lab.address(node))
            .stdin(Stdio::null())
            .spawn()
            .expect("sh");
        let mut machine = Self { lab, node, qemu, dir, boot_id: Vec::new() };
        machine.await_boot();
        machine
    }

    pub(crate) fn reboot(&mut self) {
        self.lab.try_run_on(self.node, "systemctl reboot\n");
        self.await_boot();
    }

    fn await_boot(&mut self) {
        wait_within(BOOT_TIMEOUT, "the virtual machine has booted", || {
            let console = || fs::read_to_string(self.dir.path().join("console"));
            assert!(matches!(self.qemu.try_wait(), Ok(None)), "QEMU has ended: {:?}", console());
            let id = self.lab.try_run_on(self.node, "cat /proc/sys/kernel/random/boot_id\n").stdout;
            !id.is_empty() && id != std::mem::replace(&mut self.boot_id, id.clone())
        });
        let script = "systemctl is-system-running --wait >/dev/null; getenforce; systemctl is-active auditd\n";
        assert_eq!(self.lab.run_on(self.node, script), "Enforcing\nactive");
    }
}
