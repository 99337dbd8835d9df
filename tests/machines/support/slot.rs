//! A folder and a subnet for one lab at a time, with a snapshot of the lab that was prepared there.
//!
//! Certificates and etcd's data contain the machines' addresses, so a snapshot works only in its own
//! slot. The program under test prepares every snapshot, and none outlives the run.

use std::{
    ffi::OsStr,
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
};

use super::{
    fixture::{Fixture, Stage, nothing},
    image::{self, Content},
    lab::{Lab, wait_until},
    scenario::Scenario,
};

/// Followed by the slot's network.
const DIR_PREFIX: &str = "/var/lib/quorate-test-";

pub(crate) struct Slot {
    dir: PathBuf,
    /// The third byte of the machines' addresses.
    network: u8,
    _lock: File,
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.clear();
    }
}

impl Slot {
    /// `None` if another test run has the slot.
    fn lock(network: u8) -> Option<Self> {
        let lock = File::create(format!("/run/quorate-test-{network}.lock")).expect("a lock file");
        lock.try_lock().ok()?;
        Some(Self { dir: format!("{DIR_PREFIX}{network}").into(), network, _lock: lock })
    }

    /// Deletes the slots that killed runs have left behind.
    pub(crate) fn delete_abandoned() {
        let exists = |network: &u8| Path::new(&format!("{DIR_PREFIX}{network}")).exists();
        (0..=u8::MAX).filter(exists).filter_map(Self::lock).for_each(drop);
    }

    /// An empty slot for `network`, unless another test run has it, or the subnet is in use.
    pub(crate) fn claim(network: u8) -> Option<Self> {
        let slot = Self::lock(network)?;
        slot.clear();
        if is_in_use(network) {
            return None;
        }
        fs::create_dir(&slot.dir).expect("the slot's folder");
        // On a shared disk, one lab's dpkg would delay the fsync of another lab's etcd. The size is
        // only a limit, high enough for quorate's checks of free space.
        run("mount", &["-t", "tmpfs", "-o", "size=32g,mode=755", "tmpfs"], &[&slot.dir]);
        Some(slot)
    }

    fn clear(&self) {
        if !self.dir.exists() {
            return;
        }
        self.lab(nothing()).delete();
        // Fails if a run was killed before the mount. Any other failure shows in the next line.
        let _ = Command::new("umount").arg("--lazy").arg(&self.dir).output();
        fs::remove_dir(&self.dir).expect("an empty mount point");
    }

    fn lab(&self, fixture: Fixture) -> Lab {
        Lab::new(self.dir.join("lab"), self.network, fixture)
    }

    pub(crate) fn prepare(&self, fixture: Fixture) -> Lab {
        let lab = self.lab(fixture);
        match fixture.stage {
            Stage::Nothing => {}
            Stage::Image => image::link(fixture.release, Content::Debian, lab.dir()),
            Stage::Bare => {
                image::link(fixture.release, Content::Debian, lab.dir());
                lab.up();
            }
            Stage::Custom(content) => {
                image::link(fixture.release, content, lab.dir());
                lab.up();
            }
            Stage::Installed | Stage::Cluster { .. } => {
                copy(&self.snapshot(fixture), lab.dir());
                lab.up();
            }
        }
        if matches!(fixture.stage, Stage::Cluster { .. }) {
            let members = Scenario::prepared(&lab);
            wait_until("the prepared cluster is healthy", || {
                lab.quorate(&["status", members.save()]).code == 0
            });
        }
        lab
    }

    /// The folder of a stopped lab, prepared on first use. The first test boots from the snapshot
    /// like all others, so the order of the tests makes no difference.
    fn snapshot(&self, fixture: Fixture) -> PathBuf {
        let snapshot = self.dir.join(fixture.snapshot_name().expect("a fixture with a snapshot"));
        if snapshot.exists() {
            return snapshot;
        }
        let lab = self.lab(fixture);
        let content =
            if fixture.etcd.is_some() { Content::Debian } else { Content::DebianWithEtcd };
        image::link(fixture.release, content, lab.dir());
        lab.up();
        let members =
            if let Stage::Cluster { members } = fixture.stage { members } else { fixture.machines };
        let file = Scenario::file_only(&lab, members);
        file.run(&["up"]).assert_exit(0);
        fs::copy(file.lock(), lab.dir().join("cluster.lock")).expect("cluster.lock");
        if fixture.stage == Stage::Installed {
            lab.reset(false);
        } else {
            // If all stopped at once, the leader would try for 7 s to hand over to one of the others.
            for node in &file.nodes {
                lab.run_on(node, "systemctl stop etcd\n");
            }
        }
        lab.practice(&["stop"]).assert_exit(0);
        copy(lab.dir(), &snapshot);
        snapshot
    }
}

/// Whether this computer has a route to the subnet, such as that of the user's own practice machines.
fn is_in_use(network: u8) -> bool {
    let script = include_str!("../../../src/runtime/practice/network/conflict.sh");
    let subnet = format!("198.18.{network}.0");
    let output = Command::new("sh").args(["-c", script, "sh", &subnet]).output().expect("sh");
    !output.stdout.is_empty()
}

fn copy(from: &Path, to: &Path) {
    // etcd preallocates 64 MB for each WAL file.
    run("cp", &["--archive", "--sparse=always", "--no-target-directory"], &[from, to]);
}

fn run(program: &str, options: &[&str], paths: &[impl AsRef<OsStr>]) {
    let output = Command::new(program).args(options).args(paths).output().expect(program);
    assert!(output.status.success(), "{program} {options:?}: {output:?}");
}
