//! The host programs that practice machines need, and the packages that provide them.

use std::{
    io::{self, BufRead, BufReader, Seek},
    path::Path,
    process::{Command, Stdio},
};

use super::{Mode, command, error::Error};
use crate::base::sanitize;

/// Runs apt-get for the scripts too. Its stdout has lines for the user, and its stderr has apt's.
const APT: &str = include_str!("../../../scripts/lib/apt.sh");

/// A required Debian or Ubuntu package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Package {
    pub name: &'static str,
    /// The package's purpose, as shown to the user.
    pub purpose: &'static str,
    /// A program name or absolute path that exists once the package is installed.
    provides: &'static str,
}

const PACKAGES: [Package; 7] = [
    Package { name: "mmdebstrap", purpose: "builds the machines' image", provides: "mmdebstrap" },
    Package {
        name: "debian-archive-keyring",
        purpose: "checks that the packages come from Debian",
        provides: "/usr/share/keyrings/debian-archive-keyring.gpg",
    },
    Package {
        name: "systemd-container",
        purpose: "boots the machines (systemd-nspawn)",
        provides: "systemd-nspawn",
    },
    Package { name: "iproute2", purpose: "connects them", provides: "ip" },
    Package { name: "util-linux", purpose: "starts and stops the build", provides: "unshare" },
    Package { name: "mount", purpose: "mounts their disks", provides: "mount" },
    Package { name: "uidmap", purpose: "gives them their user IDs", provides: "newuidmap" },
];

/// Searched instead of PATH, which may lack root's directories.
const BIN_DIRS: [&str; 4] = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];

pub fn required_tools(mode: Mode) -> impl Iterator<Item = Package> {
    let unused = if mode == Mode::Rootless { "systemd-container" } else { "uidmap" };
    PACKAGES.into_iter().filter(move |p| p.name != unused)
}

/// Returns the required packages that are not installed.
pub fn missing_tools(mode: Mode) -> Vec<Package> {
    required_tools(mode).filter(|p| !is_installed(p.provides)).collect()
}

/// Installs `tools` with apt-get, whose output is shown only on failure. `on_note` gets a line if
/// apt is busy, or a package source is dead.
///
/// # Errors
/// If the caller is not root, or apt-get fails.
pub fn install(tools: &[Package], on_note: &mut dyn FnMut(String)) -> Result<(), Error> {
    if super::needs_root() {
        return Err(Error::NeedsRoot);
    }
    install_in(command::command("sh"), tools, on_note)
}

fn install_in(
    mut shell: Command,
    tools: &[Package],
    on_note: &mut dyn FnMut(String),
) -> Result<(), Error> {
    // Errors name a short command, because the whole script would fill the screen.
    let mut apt_get = command::command("apt-get");
    apt_get.arg("install").args(tools.iter().map(|tool| tool.name));
    let cannot_run = |error| command::spawn_error("sh", &apt_get, &error);

    let mut log = tempfile::tempfile().map_err(cannot_run)?;
    shell.args(["-c", APT, "apt.sh"]).args(apt_get.get_args());
    shell.stdout(Stdio::piped()).stderr(log.try_clone().map_err(cannot_run)?);
    let mut child = shell.spawn().map_err(cannot_run)?;
    if let Some(notes) = child.stdout.take() {
        for note in BufReader::new(notes).split(b'\n').map_while(Result::ok) {
            on_note(sanitize::line(&note));
        }
    }

    let status = child.wait().map_err(cannot_run)?;
    if status.success() {
        return Ok(());
    }
    let mut output = Vec::new();
    log.rewind().and_then(|()| io::copy(&mut log, &mut output)).map_err(cannot_run)?;
    let end = command::last_lines(&String::from_utf8_lossy(&output), 3);
    Err(command::exit_error(&apt_get, status, &end))
}

/// Returns the required package that provides `program`, if any.
pub(super) fn package_of(program: &str) -> Option<&'static str> {
    PACKAGES.iter().find(|p| p.provides == program).map(|p| p.name)
}

fn is_installed(provides: &str) -> bool {
    if provides.starts_with('/') {
        return Path::new(provides).exists();
    }
    BIN_DIRS.iter().any(|dir| Path::new(dir).join(provides).exists())
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use super::*;

    /// Returns the result and the notes. `tests/try_script/apt.rs` runs the script with the real apt.
    fn install_with(apt_get: &str) -> (Result<(), Error>, Vec<String>) {
        let dir = tempfile::tempdir().unwrap();
        let stand_in = dir.path().join("apt-get");
        fs::write(&stand_in, format!("#!/bin/sh\necho Reading package lists\n{apt_get}")).unwrap();
        fs::set_permissions(&stand_in, fs::Permissions::from_mode(0o755)).unwrap();

        let mut shell = command::command("sh");
        shell
            .current_dir(dir.path())
            .env("PATH", format!("{}:/usr/bin:/bin", dir.path().display()));
        let mut notes = Vec::new();
        (install_in(shell, &PACKAGES[..1], &mut |note| notes.push(note)), notes)
    }

    #[test]
    fn a_busy_apt_and_a_dead_source_each_get_a_note_and_stop_nothing() {
        let (result, notes) = install_with(
            "mkdir waited 2>/dev/null && { echo 'E: Could not get lock' >&2; exit 100; }
            case $* in *update) : >updated; exit 100 ;; *'install mmdebstrap') [ -e updated ] ;; esac",
        );
        result.unwrap();
        assert_eq!(notes.len(), 2, "{notes:?}");
        assert!(
            notes[0].starts_with("Waiting") && notes[1].contains("package source"),
            "{notes:?}"
        );
    }

    #[test]
    fn a_failure_has_the_command_and_the_end_of_its_output() {
        let (result, notes) =
            install_with("case $* in *update) exit ;; esac; echo 'E: No space' >&2; exit 100");
        let error = result.unwrap_err().to_string();
        assert!(error.contains("apt-get install mmdebstrap") && error.ends_with("E: No space"));
        assert!(notes.is_empty() && error.len() < 200, "{notes:?} {error}");
    }

    #[test]
    fn a_program_is_found_without_the_callers_path() {
        assert!(is_installed("sh"));
        assert!(!is_installed("no-such-program-of-quorate"));
        assert!(!is_installed("/no/such/keyring.gpg"));
    }
}
