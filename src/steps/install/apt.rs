//! Tasks that install etcd from the distribution's packages.
//!
//! Debian's package starts etcd immediately, as a single-member cluster without TLS. Masking the
//! unit prevents that without affecting other services.

use std::time::Duration;

use crate::{
    event::Step,
    script::{Script, Task, fill, quote},
    survey::Facts,
};

/// How long apt waits for a lock, in seconds.
const LOCK_TIMEOUT_SECS: u64 = 300;
/// What apt prints while another process has a lock. `apt/install.sh` matches it too.
pub(super) const LOCK_MESSAGE: &str = "held by process";
/// apt's options: wait for locks, keep existing settings, and report the progress on fd 3.
pub(super) const OPTIONS: &str = "-o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confdef \
                                  -o Dpkg::Options::=--force-confold -o APT::Status-Fd=3";
/// Long enough for downloads over a slow connection.
const INSTALL_TIMEOUT: Duration = Duration::from_mins(20);

/// The packages to install. Since Debian 12, there is no `etcd` metapackage.
fn package_names(facts: &Facts) -> &'static [&'static str] {
    if facts.offers_etcd { &["etcd"] } else { &["etcd-server", "etcd-client"] }
}

/// A probe that fails unless both packages are fully installed.
pub(crate) const INSTALLED_PROBE: &str = "\
state=$(dpkg-query -W -f '${Package}:${db:Status-Status} ' etcd-server etcd-client 2>/dev/null)
for p in etcd-server etcd-client; do
  case $state in
    *$p:installed*) ;;
    *$p:*) state=${state#*$p:}; echo \"package $p: ${state%% *}\"; exit 1 ;;
    *) echo \"package $p: not installed\"; exit 1 ;;
  esac
done
";

/// Returns a script that retries `command` while its output contains `lock_message`.
pub(super) fn retry_while_locked(command: &str, lock_message: &str) -> String {
    format!(
        "for try in $(seq {LOCK_TIMEOUT_SECS}); do\n\
         \x20 say=$({command} 2>&1)\n\
         \x20 status=$?\n\
         \x20 printf '%s\\n' \"$say\"\n\
         \x20 case $say in *'{lock_message}'*) sleep 1 ;; *) exit $status ;; esac\n\
         done\n\
         exit 1\n"
    )
}

/// Removes the messages about a lock that `script` has waited out, as they do not explain its failure.
pub fn drop_outlasted_locks(script: &Script, took: Duration, output: &mut Vec<String>) {
    if script.text.contains(LOCK_MESSAGE) && took.as_secs() < LOCK_TIMEOUT_SECS {
        output.retain(|line| !line.contains(LOCK_MESSAGE));
    }
}

pub(super) fn repair_dpkg() -> Task {
    // Numbered files in `updates` are dpkg's unmerged journal, and make apt refuse to run.
    // Half-installed packages cannot be configured, so the install task reinstalls them instead.
    let probe = "! grep -qE '^Status: install [a-z]+ (half-configured|unpacked|triggers-)' \
                 /var/lib/dpkg/status && ! ls /var/lib/dpkg/updates | grep -q '^[0-9]' || \
                 { echo 'dpkg was interrupted'; exit 1; }\n";
    // A killed run may have left apt running, and dpkg does not wait for its lock.
    let change = retry_while_locked(
        "DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a",
        "locked by another process",
    );
    Task::new(
        Step::Install,
        "mend",
        "Finish the interrupted installation",
        Script::new(probe),
        Script::new(change).with_timeout(INSTALL_TIMEOUT),
    )
    .with_resurvey()
}

pub(crate) fn update_lists() -> Task {
    let probe = "set -- /var/lib/apt/lists/*_Packages*\n\
                 [ -e \"$1\" ] || { echo 'apt has no package lists'; exit 1; }\n";
    // apt-get update does not wait for the lock of its lists.
    let update = retry_while_locked("apt-get update -q", LOCK_MESSAGE);
    // A source that no longer works does no harm if the list with etcd has arrived.
    let change =
        format!("(\n{update}) || apt-cache show etcd-server >/dev/null 2>&1 || exit 100\n");
    Task::new(
        Step::Install,
        "lists",
        "Fetch apt's package lists",
        Script::new(probe),
        Script::new(change).with_timeout(INSTALL_TIMEOUT),
    )
    .with_resurvey()
}

pub(crate) fn mask_unit() -> Task {
    let probe = format!(
        "[ /etc/systemd/system/etcd.service -ef /dev/null ] && exit 0\n\
         (\n{INSTALLED_PROBE}) >/dev/null || {{ echo 'not masked, so the package would start it'; exit 1; }}\n"
    );
    Task::new(
        Step::Install,
        "hold-back",
        "Keep the package from starting etcd",
        Script::new(probe),
        Script::new("systemctl mask etcd\n"),
    )
    .with_undo("systemctl unmask etcd\n")
}

pub(super) fn install_packages(facts: &Facts) -> Task {
    let names: Vec<_> = package_names(facts).iter().map(|name| quote(name)).collect();
    let names = names.join(" ");
    // Fd 3 carries apt's progress. dpkg keeps its own pty, so a lost connection does not leave
    // packages half configured. apt waits for dpkg's locks, but not for its download and list
    // locks. Stale lists refer to files that are gone from the mirror, hence the retry after an
    // update. apt considers a half-installed package up to date, hence `--reinstall`.
    let change = fill(
        include_str!("apt/install.sh"),
        &[("LOCK_TIMEOUT", &LOCK_TIMEOUT_SECS), ("OPTIONS", &OPTIONS), ("PACKAGES", &names)],
    );
    Task::new(
        Step::Install,
        "packages",
        &format!("Install {}", package_names(facts).join(", ")),
        Script::new(INSTALLED_PROBE),
        Script::new(change).with_timeout(INSTALL_TIMEOUT),
    )
    .with_undo(remove_script())
    .with_resurvey()
}

/// The packages that [`crate::steps::reset`] removes on request.
pub const PACKAGES: &str = "etcd-server etcd-client";

pub(crate) fn remove_script() -> String {
    format!("DEBIAN_FRONTEND=noninteractive apt-get remove -y -q {PACKAGES}\n")
}

/// Unmasks the unit. `reset` needs this too, because an interrupted installation leaves it masked.
pub(crate) fn unmask_unit(step: Step) -> Task {
    // Checks for the symlink that `systemctl mask` creates, without a call to systemd.
    let probe = "[ ! /etc/systemd/system/etcd.service -ef /dev/null ] || \
                 { echo 'etcd is masked and cannot start'; exit 1; }\n";
    Task::new(
        step,
        "release",
        "Allow etcd to start again",
        Script::new(probe),
        Script::new("systemctl unmask etcd\n"),
    )
}

/// Parses a line from apt's status fd into the overall percentage and a message. The format is
/// `dlstatus:1:20.5:Retrieving file 1 of 2` (apt's README.progress-reporting).
#[must_use]
pub fn parse_progress(line: &str) -> Option<(u8, String)> {
    let (kind, rest) = line.split_once(':')?;
    // Downloading covers 0 to 50%, and dpkg covers the rest.
    let offset = match kind {
        "dlstatus" => 0.0,
        "pmstatus" => 50.0,
        _ => return None,
    };
    let mut parts = rest.splitn(3, ':');
    let (_, percent, message) = (parts.next()?, parts.next()?, parts.next()?);
    let percent: f64 = percent.parse().ok().filter(|p| (0.0..=100.0).contains(p))?;
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "0 to 100")]
    let overall = (offset + percent / 2.0) as u8;
    Some((overall, message.trim().to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dpkg_repair_waits_for_the_lock() {
        let dir = tempfile::tempdir().unwrap();
        let mock_dpkg = "#!/bin/sh\n[ -e \"$0.free\" ] && { echo Setting up; exit 0; }\n: >\"$0.free\"\n\
                    echo 'dpkg: error: dpkg frontend lock was locked by another process with pid 1' >&2\n\
                    exit 2\n";
        let program = dir.path().join("dpkg");
        std::fs::write(&program, mock_dpkg).unwrap();
        let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        std::fs::set_permissions(&program, mode).unwrap();
        let path = format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap());
        let mut sh = std::process::Command::new("sh");
        let output =
            sh.args(["-c", &repair_dpkg().change.text]).env("PATH", path).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stdout).ends_with("Setting up\n"), "{output:?}");
    }

    #[test]
    fn parses_apt_progress() {
        let line = "dlstatus:1:20.5:Retrieving file 1 of 2 (10s remaining)";
        let message = "Retrieving file 1 of 2 (10s remaining)".to_owned();
        assert_eq!(parse_progress(line), Some((10, message)));
        let line = "pmstatus:etcd-server:60.0000:Unpacking etcd-server (amd64)";
        assert_eq!(parse_progress(line), Some((80, "Unpacking etcd-server (amd64)".to_owned())));
        for other in ["Reading package lists...", "pmstatus:x:NaN:y", "dlstatus:1:900:z", "a:b"] {
            assert_eq!(parse_progress(other), None, "{other}");
        }
    }
}
