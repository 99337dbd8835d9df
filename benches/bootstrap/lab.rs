//! The benchmark's five practice machines, which are deleted even after a failure.

use std::{
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use quorate::{
    cluster::Release,
    runtime::practice::{self, Options},
};

use super::Result;

const RELEASE: Release = Release::Bookworm;

/// Whether a machine shows that its etcd has run before.
#[derive(Clone, Copy, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Past {
    New,
    Used,
}

pub(super) struct Lab {
    options: Options,
    /// The name and address of each machine.
    pub(super) members: Vec<(String, String)>,
}

impl Drop for Lab {
    fn drop(&mut self) {
        // `quorate practice status --dir /var/lib/quorate-bench` lists any leftovers.
        let _ = practice::delete(&self.options);
    }
}

impl Lab {
    pub(super) fn new() -> Result<Self> {
        let options = Options {
            dir: "/var/lib/quorate-bench".into(),
            release: Some(RELEASE),
            subnet: Some("198.18.50.0".parse()?),
            ..Options::default()
        };
        let mut lab = Self { options, members: Vec::new() };
        let up = practice::up(&lab.options, &mut |_| ())?;
        let members = up.machines.iter();
        lab.members = members.map(|(n, a)| (n.to_string(), a.to_string())).collect();
        lab.reset(Past::New)?;
        Ok(lab)
    }

    /// Ansible needs it on every machine.
    pub(super) fn install_python(&self) -> Result<()> {
        let mut python = bench_script("python.sh");
        run_checked(python.arg(self.dir()).arg(RELEASE.to_string()).args(self.addresses()))
    }

    pub(super) fn dir(&self) -> &Path {
        &self.options.dir
    }

    pub(super) fn cluster(&self) -> PathBuf {
        self.dir().join("cluster.toml")
    }

    fn addresses(&self) -> impl Iterator<Item = &str> {
        self.members.iter().map(|(_, address)| address.as_str())
    }

    /// Saves the helper files of the running cluster, which the opponents then install.
    pub(super) fn save_helpers(&self) -> Result<()> {
        run_checked(bench_script("save_helpers.sh").arg(self.dir()).args(self.addresses()))
    }

    /// Resets the machines to "packages installed, nothing configured".
    pub(super) fn reset(&self, past: Past) -> Result<()> {
        let mut script = bench_script("as_new.sh");
        run_checked(script.arg(self.dir()).arg(past.to_string()).args(self.addresses()))
    }
}

/// A command that runs a script from `benches/`.
pub(super) fn bench_script(name: &str) -> Command {
    Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("benches").join(name))
}

/// Runs a command, and shows its output only if it fails.
pub(super) fn run_checked(command: &mut Command) -> Result<()> {
    let output = command.stdin(Stdio::null()).output()?;
    if output.status.success() {
        return Ok(());
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    Err(format!("{command:?} ended with {}: {stderr}", output.status).into())
}
