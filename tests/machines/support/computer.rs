//! A student's computer with Debian 13, and a clone of this source in the student's home.

mod booted;
mod userland;

use std::{
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use self::{booted::Booted, userland::Userland};
use super::{
    image::{self, Content},
    lab::{Lab, program, wait_until},
    run::RunOutput,
    user::output_of,
};
use crate::shared::commands::text;

/// What any installation has.
const BASIC: &str = "sudo,procps,ca-certificates,git";
/// What `scripts/packages` would install for practice machines.
const PRACTICE: &str =
    "mmdebstrap,debian-archive-keyring,systemd-container,iproute2,uidmap,openssh-client,libssl3t64";
const PODMAN: &str = "podman,runc,nftables";
const LAPTOP: &str = "linux-image-cloud-amd64,initramfs-tools,udev,systemd-sysv,libpam-systemd,\
                    dbus-user-session,openssh-server,ufw,docker.io,docker-cli,apparmor";
/// The first two commands of the first lab leave a student here.
const IN_CLONE: &str = "cd ~/quorate; export PATH=$PWD/target/debug:$PATH";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum System {
    /// Debian 13's files in new namespaces, on this computer's kernel. No systemd runs.
    Userland,
    /// A virtual machine, under QEMU's software emulation.
    Booted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Build {
    /// Downloads and compiles everything, as a student does.
    Source,
    /// cargo and apt are stubs that supply the program under test. With root, the machines' image is prebuilt too.
    Prebuilt,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Kind {
    pub(crate) system: System,
    pub(crate) build: Build,
    pub(crate) has_sudo: bool,
    /// With `podman` or `docker`, the computer has neither apt nor Rust.
    pub(crate) engine: Option<&'static str>,
}

enum Running {
    Userland(Userland),
    Booted(Booted),
}

/// Powered off and deleted when dropped.
pub(crate) struct Computer {
    pub(crate) kind: Kind,
    running: Running,
    _dir: tempfile::TempDir,
}

impl Computer {
    /// Needs the fixture [`super::fixture::nothing`].
    pub(crate) fn start(lab: &Lab, kind: Kind) -> Self {
        let slot = lab.dir().parent().expect("the lab's slot");
        let dir = tempfile::tempdir_in(slot).expect("a folder");
        let with = |packages: &str| image::debian_13(&format!("{BASIC},{packages}"));
        let prepared = || with(&format!("{PRACTICE},{PODMAN}"));
        // The engine's copy of Debian 13 and of Rust takes the place of the public image, which tests do not download.
        let base = if kind.build == Build::Source { image::debian_13(BASIC) } else { prepared() };
        let system = match (kind.system, kind.engine) {
            (System::Booted, _) | (_, Some("docker")) => with(&format!("{PRACTICE},{LAPTOP}")),
            (System::Userland, Some(_)) => prepared(),
            (System::Userland, None) => base.clone(),
        };
        let mut install = script(include_str!("computer/install.sh"), dir.path());
        install.env("SYSTEM", system).env("BASE", base).env("SOURCE", env!("CARGO_MANIFEST_DIR"));
        install.env("ENGINE", kind.engine.unwrap_or_default());
        install.env("SUDO", if kind.has_sudo { "yes" } else { "" });
        match kind.build {
            Build::Source => install.env("TOOLCHAIN", toolchain()),
            Build::Prebuilt => {
                image::link(lab.release(), Content::DebianWithEtcd, lab.dir());
                let image = lab.dir().join("image").join(lab.release().code_name());
                install.env("PROGRAM", program()).env("IMAGE", image)
            }
        };
        output_of(&mut install).assert_exit(0);
        let running = match kind.system {
            System::Userland => Running::Userland(Userland::start(dir.path(), lab.network())),
            System::Booted => Running::Booted(Booted::start(dir.path())),
        };
        let computer = Self { kind, running, _dir: dir };
        if kind.engine == Some("docker") {
            computer.as_root("setsid --fork dockerd >/var/log/dockerd 2>&1").assert_exit(0);
            wait_until("Docker answers", || computer.as_root("docker version").code == 0);
        }
        if let Some(engine) = kind.engine {
            let import =
                "import --change 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin' /srv/base.tar";
            let script = format!("{engine} {import} {}", base_image());
            computer.as_root(&format!("{script} && rm /srv/base.tar")).assert_exit(0);
        }
        computer
    }

    /// Runs a script as the student, in the clone, without a terminal.
    pub(crate) fn sh(&self, script: &str) -> RunOutput {
        self.run("student", &format!("{IN_CLONE}\n{script}"))
    }

    pub(crate) fn as_root(&self, script: &str) -> RunOutput {
        self.run("root", script)
    }

    fn run(&self, user: &str, script: &str) -> RunOutput {
        let output = output_of(&mut match &self.running {
            Running::Userland(userland) => userland.command(user, script),
            Running::Booted(booted) => booted.command(user, script),
        });
        let summary = script.lines().last().unwrap_or_default();
        println!("{:5} s, exit {}: {summary}", output.elapsed.as_secs(), output.code);
        output
    }

    /// Returns how long the shutdown took.
    pub(crate) fn reboot(&mut self) -> Duration {
        let booted = self.booted();
        let took = booted.shut_down();
        booted.boot();
        took
    }

    pub(crate) fn cut_power_and_boot(&mut self) {
        let booted = self.booted();
        booted.cut_power();
        booted.boot();
    }

    fn booted(&mut self) -> &mut Booted {
        match &mut self.running {
            Running::Booted(booted) => booted,
            Running::Userland(_) => panic!("only a virtual machine boots"),
        }
    }
}

/// A command that runs `text` with `sh` in `dir`.
fn script(text: &str, dir: &Path) -> Command {
    let mut sh = Command::new("sh");
    sh.args(["-c", text, "sh"]).current_dir(dir);
    sh
}

/// The public image that the container of `scripts/try` is based on.
fn base_image() -> String {
    let dockerfile = text(".devcontainer/Dockerfile");
    dockerfile.lines().find_map(|line| line.strip_prefix("FROM ")).expect("an image").to_owned()
}

/// The folder of the toolchain that has built these tests.
fn toolchain() -> PathBuf {
    Path::new(env!("CARGO")).ancestors().nth(2).expect("a toolchain").to_owned()
}
