//! Tasks that install etcd from the distribution's packages.
//!
//! Debian's package starts etcd immediately, as a single-member cluster without TLS. Masking the
//! unit prevents that without affecting other services.

use std::time::Duration;

use crate::logic::{
    script::{Script, ScriptBuilder, Step, Task, task_name},
    survey::Facts,
};

/// How long apt waits for a lock, in seconds.
const LOCK_TIMEOUT_SECS: u64 = 300;
/// What apt prints while another process has a lock.
pub(crate) const LOCK_MESSAGE: &str = "held by process";
/// What dpkg prints in that case.
pub(crate) const DPKG_LOCK_MESSAGE: &str = "locked by another process";
/// Begins the line with which [`update_lists`] reports that no source has etcd.
pub(crate) const MISSING_PREFIX: &str = "not offered: ";
/// Precedes the path of the pin that blocks etcd, in the output of [`update_lists`].
pub(crate) const PINNED_PREFIX: &str = "blocked by a pin: ";
/// apt's options: wait for locks, keep existing settings, and report the progress on fd 3.
const OPTIONS: &str = "-o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confdef \
                       -o Dpkg::Options::=--force-confold -o APT::Status-Fd=3";
/// Long enough for downloads over a slow connection.
const INSTALL_TIMEOUT: Duration = Duration::from_mins(20);

/// The packages to install. Since Debian 12, there is no `etcd` metapackage.
fn package_names(facts: &Facts) -> &'static [&'static str] {
    if facts.offers_etcd { &["etcd"] } else { &["etcd-server", "etcd-client"] }
}

/// A probe that fails unless both packages are fully installed.
pub(crate) const INSTALLED_PROBE: &str = include_str!("apt/probe_installed.sh");

/// Whether [`INSTALLED_PROBE`] would have passed at the time of the survey.
pub(super) fn is_installed(facts: &Facts) -> bool {
    facts.installed.is_some() && facts.upstream.is_none()
}

/// Defines `apt_install OPTION…`, which installs `packages`. The lesson quotes this line.
pub(super) fn install_function(packages: &str) -> String {
    format!(
        r#"apt_install() {{ DEBIAN_FRONTEND=noninteractive apt-get install -y -q "$@" {OPTIONS} {packages}; }}"#
    )
}

fn lock_variables(lock_message: &str) -> ScriptBuilder {
    Script::builder().var("lock_message", lock_message).var("lock_timeout", LOCK_TIMEOUT_SECS)
}

/// Defines `retry COMMAND…`, which repeats the command while its output contains `lock_message`.
pub(super) fn retry_function(lock_message: &str) -> ScriptBuilder {
    lock_variables(lock_message).include(include_str!("apt/retry.sh"))
}

/// Removes apt's messages about a lock from the output of a failed `script`, if it ended before the
/// lock timeout. The lock was released then, so it did not cause the failure.
pub fn drop_outlasted_locks(script: &Script, took: Duration, output: &mut Vec<String>) {
    if script.text.contains(LOCK_MESSAGE) && took.as_secs() < LOCK_TIMEOUT_SECS {
        output.retain(|line| !line.contains(LOCK_MESSAGE));
    }
}

pub(super) fn repair_dpkg() -> Task {
    // Numbered files in `updates` are dpkg's unmerged journal, and make apt refuse to run.
    // Half-installed packages cannot be configured, so the install task reinstalls them instead.
    let probe = include_str!("apt/probe_dpkg.sh");
    // A killed run may have left apt running, and dpkg does not wait for its lock.
    let change = retry_function(DPKG_LOCK_MESSAGE)
        .line("retry env DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a");
    Task::new(
        Step::Install,
        task_name::MEND,
        "Finish the interrupted installation",
        Script::new(probe),
        change.build().with_timeout(INSTALL_TIMEOUT),
    )
    .with_command("dpkg --configure -a")
    .locks_apt(true)
    .with_resurvey()
}

/// Makes apt offer etcd. That apt has lists proves nothing: Ubuntu's cloud images enable universe,
/// where etcd is, but come without its list.
pub(crate) fn update_lists() -> Task {
    let probe = include_str!("apt/probe_lists.sh");
    // `apt-get update` does not wait for the lock on its lists, hence the retry.
    let change = retry_function(LOCK_MESSAGE)
        .var("missing_prefix", MISSING_PREFIX)
        .var("pinned_prefix", PINNED_PREFIX)
        .line(format!("offers_etcd() (\n{probe})"))
        .include(include_str!("apt/update_lists.sh"));
    Task::new(
        Step::Install,
        task_name::LISTS,
        "Update the package lists",
        Script::new(probe),
        change.build().with_timeout(INSTALL_TIMEOUT),
    )
    .with_command("apt-get update")
    .locks_apt(true)
    .with_resurvey()
}

pub(crate) fn mask_unit() -> Task {
    let probe = Script::builder()
        .line("[ /etc/systemd/system/etcd.service -ef /dev/null ] && exit 0")
        .subshell(
            INSTALLED_PROBE,
            ">/dev/null || { echo 'not masked, so the package would start it'; exit 1; }",
        );
    Task::new(
        Step::Install,
        task_name::HOLD_BACK,
        "Keep etcd from starting",
        probe.build(),
        Script::new("systemctl mask etcd\n"),
    )
    .with_command("systemctl mask --now etcd")
    .with_undo("systemctl unmask etcd\n")
}

pub(super) fn install_packages(facts: &Facts) -> Task {
    // Fd 3 carries apt's progress. dpkg keeps its own pty, so a lost connection does not leave
    // packages half configured. apt waits for dpkg's locks, but not for its download and list
    // locks. Stale lists refer to files that are gone from the mirror, hence the retry after an
    // update. apt considers a half-installed package up to date, hence `--reinstall`.
    let change = lock_variables(LOCK_MESSAGE)
        .line(install_function(&package_names(facts).join(" ")))
        .include(include_str!("apt/install.sh"));
    Task::new(
        Step::Install,
        task_name::PACKAGES,
        &format!("Install {}", package_names(facts).join(", ")),
        Script::new(INSTALLED_PROBE),
        change.build().with_timeout(INSTALL_TIMEOUT),
    )
    .with_command(format!("apt-get install -y {}", package_names(facts).join(" ")))
    .with_caption(format!("apt-get install {}", package_names(facts).join(" ")))
    .with_undo_script(remove_script())
    .passed_in_survey(is_installed(facts))
    .locks_apt(!is_installed(facts))
    .with_resurvey()
}

/// The packages that [`crate::logic::steps::reset`] removes on request.
pub const PACKAGES: &str = "etcd-server etcd-client";

pub(crate) fn remove_script() -> Script {
    let remove = format!("env DEBIAN_FRONTEND=noninteractive apt-get remove -y -q {PACKAGES}");
    let script = retry_function(LOCK_MESSAGE).line(format!("retry {remove} || exit"));
    script.build().with_timeout(INSTALL_TIMEOUT)
}

/// Unmasks the unit. `reset` needs this too, because an interrupted installation leaves it masked.
pub(crate) fn unmask_unit(step: Step) -> Task {
    // Checks for the symlink that `systemctl mask` creates, without a call to systemd.
    let probe = "if [ /etc/systemd/system/etcd.service -ef /dev/null ] ||\n  \
                 [ /run/systemd/system/etcd.service -ef /dev/null ]; then\n  \
                 echo 'etcd is masked and cannot start'; exit 1\n\
                 fi\n";
    Task::new(
        step,
        task_name::RELEASE,
        "Allow etcd to start again",
        Script::new(probe),
        Script::new("systemctl unmask etcd\nsystemctl unmask --runtime etcd\n"),
    )
    .with_command("systemctl unmask etcd")
}

/// Parses a line from apt's status fd into the overall percentage and a message. The format is
/// `dlstatus:1:20.5:Retrieving file 1 of 2` (apt's README.progress-reporting).
pub fn parse_progress(line: &str) -> Option<(u8, String)> {
    let (kind, rest) = line.split_once(':')?;
    // Downloading covers 0 to 50%, and dpkg covers the rest.
    let offset = match kind {
        "dlstatus" => 0.0,
        "pmstatus" => 50.0,
        _ => return None,
    };

    let (_, rest) = rest.split_once(':')?;
    let (percent, message) = rest.split_once(':')?;
    let percent: f64 = percent.parse().ok().filter(|p| (0.0..=100.0).contains(p))?;
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "0 to 100")]
    let overall = (offset + percent / 2.0) as u8;
    Some((overall, message.trim().to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::node_shell;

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
        let mut sh = node_shell();
        let output =
            sh.args(["-c", &repair_dpkg().change.text]).env("PATH", path).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stdout).ends_with("Setting up\n"), "{output:?}");
    }

    #[test]
    fn the_probe_is_skipped_only_if_the_survey_saw_both_packages() {
        let server = "package etcd-server installed 3.4.23";
        let both = format!("{server}\npackage etcd-client installed 3.4.23");
        for (lines, passed) in
            [(both.as_str(), true), (server, false), ("upstream 3.6.17", false), ("", false)]
        {
            let facts = Facts::parse(&format!("survey 1\n{lines}\nsurvey ends\n"), 0).unwrap();
            assert_eq!(install_packages(&facts).passed_in_survey, passed, "{lines}");
        }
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
