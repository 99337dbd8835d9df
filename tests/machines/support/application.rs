//! An application on a spare machine, which gets nothing but the files of `quorate connect`.

use std::{
    fs,
    path::PathBuf,
    thread,
    time::{Duration, Instant},
};

use quorate::logic::script::here_doc;
use tempfile::TempDir;

use super::{image, lab::Lab, run::RunOutput, scenario::Scenario};

/// Not a member of a cluster of three.
pub(crate) const SPARE: &str = "icc-etcd-4";

/// The folder that `quorate connect` writes.
pub(crate) struct Files<'a> {
    kind: &'a str,
    parent: TempDir,
}

impl<'a> Files<'a> {
    pub(crate) fn new(kind: &'a str) -> Self {
        Self { kind, parent: TempDir::new().expect("a directory") }
    }

    pub(crate) fn folder(&self) -> PathBuf {
        self.parent.path().join("jo's files")
    }

    pub(crate) fn connect(&self, cluster: &Scenario<'_>, options: &[&str]) -> RunOutput {
        let folder = self.folder().display().to_string();
        cluster.run(&[&["connect", self.kind, "--into", &folder], options].concat())
    }

    /// A script that copies each file to the folder that `connect` has printed beside its name.
    pub(crate) fn install_script(&self, printed: &str, owner: &str) -> String {
        let rows = printed.lines().filter(|line| line.starts_with("  "));
        let copies = rows.filter_map(|row| match row.split_whitespace().collect::<Vec<_>>()[..] {
            [name, dir, ..] if dir.starts_with('/') && dir.ends_with('/') => {
                Some(self.copy_script(name, dir, owner))
            }
            _ => None,
        });
        copies.collect()
    }

    pub(crate) fn copy_script(&self, name: &str, dir: &str, owner: &str) -> String {
        let content = fs::read_to_string(self.folder().join(name)).expect("a written file");
        format!(
            "mkdir -p {dir}; cat >{dir}/{name} {}\nchown {owner} {dir}/{name}; chmod 600 {dir}/{name}\n",
            here_doc(&content)
        )
    }
}

/// Installs Debian's packages on the spare machine, and starts none of their services.
pub(crate) fn install_packages(lab: &Lab, packages: &[&str]) {
    install_packages_on(lab, SPARE, packages);
}

pub(crate) fn install_packages_on(lab: &Lab, node: &str, packages: &[&str]) {
    let script = "set -e; mkdir /srv/debs; tar -x -C /srv/debs\n\
                  printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d\n\
                  DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends /srv/debs/*.deb\n\
                  rm -r /srv/debs\n";
    let output = lab.ssh(node).arg(script).stdin(image::packages(lab.release(), packages)).output();
    assert!(output.as_ref().is_ok_and(|output| output.status.success()), "{output:?}");
}

/// Waits until `script` succeeds on the spare machine. Applications take minutes to notice a change.
#[track_caller]
pub(crate) fn await_script(cluster: &Scenario<'_>, unit: &str, script: &str) {
    let deadline = Instant::now() + Duration::from_mins(4);
    while !cluster.lab().try_run_on(SPARE, script).status.success() {
        let journal =
            || cluster.lab().run_on(SPARE, &format!("journalctl -u {unit} -n 60 -o cat\n"));
        assert!(Instant::now() < deadline, "still fails: {script}\n{}", journal());
        thread::sleep(Duration::from_secs(1));
    }
}
