//! The read-only image that all machines share: a minimal Debian with systemd, sshd and a local apt
//! repository. Built once per release in a staging directory, and renamed when complete.
//!
//! The image contains no keys or host names. Each machine's identity is on its own disk.

mod customize;
mod gauge;
mod repository;
#[cfg(test)]
mod tests;

use std::{
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{ChildStderr, Stdio},
};

use super::{
    Progress, command,
    error::{Error, PathContext},
    lab_dir::{LabDir, remove, write_atomic},
};
use crate::{base::sanitize, cluster::Release};

/// Bootstraps Debian with systemd, D-Bus, sshd and the tools that the setup scripts call.
const BOOTSTRAP: &str = include_str!("image/bootstrap.sh");
/// Debian's public keys, for computers whose own are too old. An unchanged copy of the file in
/// `/usr/share/keyrings`, from Debian's package `debian-archive-keyring` 2023.3+deb12u2.
const KEYRING: &[u8] = include_bytes!("image/debian-archive-keyring.gpg");
/// Arguments of `setpriv` that run a command in a PID namespace, which ends with this process.
const ISOLATION: [&str; 7] =
    ["--pdeathsig", "KILL", "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"];
/// Where `scripts/try` bootstraps an image while quorate compiles. The name starts like the
/// marker's, so the directory still counts as empty and can be claimed.
const PREBUILT_DIR: &str = ".quorate-practice-image";

pub(super) fn is_built(lab_dir: &LabDir, release: Release) -> bool {
    lab_dir.image(release).is_dir()
}

/// Builds the image, unless it already exists.
pub(super) fn build(
    lab_dir: &LabDir,
    release: Release,
    progress: &mut dyn FnMut(Progress),
) -> Result<(), Error> {
    if is_built(lab_dir, release) {
        return Ok(());
    }

    fs::create_dir_all(lab_dir.images()).with_path(&lab_dir.images())?;
    let staging_dir = lab_dir.images().join(format!("{release}.new"));
    remove(&staging_dir)?;
    let prebuilt = lab_dir.file(PREBUILT_DIR).join(release.code_name());
    if prebuilt.is_dir() {
        fs::rename(&prebuilt, &staging_dir).with_path(&prebuilt)?;
    } else {
        bootstrap(&staging_dir, release, progress)?;
    }

    progress(Progress {
        percent: 97,
        activity: "preparing the machines' package mirror".to_owned(),
    });
    repository::index(&staging_dir, release)?;
    progress(Progress { percent: 99, activity: "configuring the image".to_owned() });
    customize::customize(&staging_dir)?;

    // Otherwise, a power cut could leave empty files in an image that looks complete.
    command::run("sync", &["--file-system".as_ref(), staging_dir.as_os_str()])?;
    fs::rename(&staging_dir, lab_dir.image(release)).with_path(&staging_dir)?;
    progress(Progress { percent: 100, activity: format!("{} is ready", release.title()) });
    Ok(())
}

fn bootstrap(
    root: &Path,
    release: Release,
    progress: &mut dyn FnMut(Progress),
) -> Result<(), Error> {
    let keyring = root.with_extension("gpg");
    write_atomic(&keyring, KEYRING, 0o644)?;

    let mut command = command::command("setpriv");
    command.args(ISOLATION).args(["sh", "-c", BOOTSTRAP, "bootstrap.sh"]);
    command.arg(root).arg(release.code_name()).arg(&keyring);
    command.stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|e| command::spawn_error("setpriv", &command, &e))?;

    let output = match child.stderr.take() {
        Some(stderr) => follow_output(stderr, progress),
        None => Vec::new(),
    };
    let status = child.wait().with_path(root)?;
    remove(&keyring)?;
    if status.success() {
        return Ok(());
    }

    let errors: Vec<_> =
        output.iter().filter(|l| l.starts_with("E: ") || l.starts_with("W: ")).cloned().collect();
    let message = if errors.is_empty() { output.join("\n") } else { errors.join("\n") };
    // Report a short command, because the whole script would fill the screen.
    let mut shown = command::command("mmdebstrap");
    shown.arg(release.code_name()).arg(root);
    Err(command::exit_error(&shown, status, &command::last_lines(&message, 6)))
}

/// Reports progress until `stderr` ends, and returns its last few hundred lines.
fn follow_output(stderr: ChildStderr, progress: &mut dyn FnMut(Progress)) -> Vec<String> {
    let mut gauge = gauge::Gauge::default();
    let mut output = Vec::new();
    for line in BufReader::new(stderr).split(b'\n').map_while(Result::ok) {
        let line = sanitize::line(&line);
        if let Some(step) = gauge.read(&line) {
            progress(step);
        }
        output.push(line);
        if output.len() > 400 {
            output.drain(..200);
        }
    }
    output
}
