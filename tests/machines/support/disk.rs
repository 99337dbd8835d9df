//! Real file systems under the machines, for faults that tmpfs cannot have.

use std::{
    fs::{self, File},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};

use tempfile::TempDir;

use super::lab::{Lab, wait_until};

/// The images are sparse.
const IMAGE_BYTES: u64 = 16 << 30;

/// XFS on a loop device, which is detached with the unmount.
struct Xfs {
    image: PathBuf,
    mount: PathBuf,
}

impl Xfs {
    fn create(dir: &Path, name: &str) -> Self {
        let (image, mount) = (dir.join(name).with_extension("img"), dir.join(name));
        File::create(&image).and_then(|file| file.set_len(IMAGE_BYTES)).expect("an image");
        fs::create_dir(&mount).expect("a mount point");
        run("mkfs.xfs", &["-q"], &[&image]);
        let xfs = Self { image, mount };
        xfs.mount();
        xfs
    }

    fn is_attached(&self) -> bool {
        let devices = Command::new("losetup").arg("--associated").arg(&self.image).output();
        !devices.expect("losetup").stdout.is_empty()
    }

    fn mount(&self) {
        run("mount", &["-o", "loop"], &[&self.image, &self.mount]);
    }
}

impl Drop for Xfs {
    fn drop(&mut self) {
        // Fails if a test has failed between an unmount and the next mount.
        let _ = Command::new("umount").arg("--lazy").arg(&self.mount).output();
    }
}

/// A machine's root file system. Its image is on a second one, which stands for the hardware.
struct Disk {
    node: &'static str,
    root: Xfs,
    hardware: Xfs,
}

/// A disk for each machine of a lab. Dropping it stops the machines.
pub(crate) struct Disks<'a> {
    lab: &'a Lab,
    all: Vec<Disk>,
    _dir: TempDir,
}

impl<'a> Disks<'a> {
    /// Moves each machine onto its disk, and boots it again.
    pub(crate) fn install(lab: &'a Lab) -> Self {
        lab.practice(&["stop"]).assert_exit(0);
        let dir = TempDir::new_in(lab.dir().parent().expect("the slot")).expect("a folder");
        let install = |node: &'static str| {
            let hardware = Xfs::create(dir.path(), node);
            let root = Xfs::create(&hardware.mount, "root");
            for layer in ["upper", "work"] {
                let path = lab.dir().join("machines").join(node).join(layer);
                run("cp", &["--archive", "--sparse=always"], &[&path, &root.mount]);
                fs::remove_dir_all(&path).expect("the old layer");
                symlink(root.mount.join(layer), path).expect("a link");
            }
            run("sync", &["--file-system"], &[&root.mount]);
            Disk { node, root, hardware }
        };
        let disks = Self { lab, all: lab.nodes().into_iter().map(install).collect(), _dir: dir };
        lab.up();
        disks
    }

    /// Drops whatever the machines have not synced, switches them off, and boots them again.
    ///
    /// The test must run alone. A machine that boots meanwhile copies the computer's mounts, and
    /// could keep the disks attached.
    pub(crate) fn cut_power(&self) {
        for disk in &self.all {
            run("xfs_io", &["-x", "-c", "shutdown"], &[&disk.root.mount]);
        }
        self.all.iter().for_each(|disk| self.lab.power_off(disk.node));
        self.lab.practice(&["stop"]).assert_exit(0);
        for Disk { root, .. } in &self.all {
            run("umount", &[], &[&root.mount]);
            // A mount would otherwise find the file system that was shut down.
            wait_until("the loop device is detached", || !root.is_attached());
            root.mount();
        }
        self.lab.up();
    }

    /// Lets every sync on these machines wait until `action` has returned.
    pub(crate) fn while_hanging<T>(&self, nodes: &[&str], action: impl FnOnce() -> T) -> T {
        let disks = || self.all.iter().filter(|disk| nodes.contains(&disk.node));
        disks().for_each(|disk| run("fsfreeze", &["--freeze"], &[&disk.hardware.mount]));
        let result = action();
        disks().for_each(|disk| run("fsfreeze", &["--unfreeze"], &[&disk.hardware.mount]));
        result
    }
}

impl Drop for Disks<'_> {
    fn drop(&mut self) {
        for disk in &self.all {
            // A disk is still frozen only after a panic.
            let _ = Command::new("fsfreeze").arg("--unfreeze").arg(&disk.hardware.mount).output();
        }
        self.lab.practice(&["stop"]);
    }
}

fn run(program: &str, options: &[&str], paths: &[&Path]) {
    let output = Command::new(program).args(options).args(paths).output().expect(program);
    assert!(output.status.success(), "{program} {options:?} {paths:?}: {output:?}");
}
