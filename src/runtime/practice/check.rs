//! Checks whether this computer can run practice machines, and suggests a remedy for each problem.
//! Read-only, and does not need root.

#[cfg(test)]
mod tests;

use std::path::Path;

use super::{Mode, Options, State, command, lab_dir::LabDir, namespace, network, tools};
use crate::base::{
    platform::{self, Platform},
    sanitize,
};
pub use crate::pki::Verdict;

/// Has every check that `scripts/try` can make before quorate is compiled.
const SCRIPT: &str = include_str!("check/computer.sh");
/// The label of a problem that makes all other checks pointless.
const SYSTEM_LABEL: &str = "system";

/// The result of checking one requirement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// A short label.
    pub label: String,
    pub verdict: Verdict,
    /// The result, in one sentence.
    pub message: String,
    /// Empty if the check passed.
    pub remedy: String,
    /// The packages that quorate offers to install.
    pub to_install: Vec<&'static str>,
}

/// The label of the check that reports existing machines.
pub const MACHINES_LABEL: &str = "machines";
/// Takes the place of [`MACHINES_LABEL`] if the machines are the sample of `scripts/try`.
pub const SAMPLE_LABEL: &str = "sample";

/// Runs all checks on this computer.
pub fn check(options: &Options) -> Vec<Check> {
    if let Some(unsupported) = check_platform(platform::CURRENT) {
        return vec![unsupported];
    }
    let statuses = super::status(options).unwrap_or_default();
    let running = statuses.iter().filter(|status| status.state == State::Running).count();
    let mode = Mode::of(options);
    let (mut checks, passed): (Vec<_>, Vec<_>) = run_script(options, mode, running)
        .into_iter()
        .partition(|check| check.verdict == Verdict::Wrong);
    if checks.iter().any(|check| check.label == SYSTEM_LABEL) {
        return checks;
    }
    checks.push(check_root(mode, Path::new("/usr/bin/sudo").exists()));
    checks.push(check_packages(mode, &tools::missing_tools(mode)));
    checks.extend(passed);
    if !statuses.is_empty() {
        let label = if super::is_sample(&options.dir) { SAMPLE_LABEL } else { MACHINES_LABEL };
        checks.push(ok(label, format!("{running} of {} are running", statuses.len())));
    }
    checks
}

/// Fails where no machines can run at all.
pub fn check_platform(platform: &dyn Platform) -> Option<Check> {
    let remedy =
        "let scripts/try run them in a container, or use one virtual machine with Debian or Ubuntu";
    let unsupported =
        || problem(SYSTEM_LABEL, Verdict::Wrong, "practice machines need Linux", remedy);
    platform.containers().is_none().then(unsupported)
}

fn run_script(options: &Options, mode: Mode, running: usize) -> Vec<Check> {
    let kind = match mode {
        Mode::Rootless if namespace::owner().is_some() => "namespace",
        Mode::Rootless => "rootless",
        Mode::Root | Mode::Sudo => "root",
    };

    let lab_dir = LabDir::open(&options.dir);
    let settings = lab_dir.as_ref().and_then(LabDir::settings);
    let settings = settings.as_ref();
    let release = options.release.or(settings.map(|s| s.release)).unwrap_or_default();
    let subnet = options.subnet.or(settings.map(|s| s.subnet)).unwrap_or(super::DEFAULT_SUBNET);
    let named = options.course.as_ref().map(|course| course.names.len()).filter(|named| *named > 0);
    let machines = options.machines.or(settings.map(|s| s.machines)).or(named);
    let to_boot = machines.unwrap_or(super::DEFAULT_MACHINES).saturating_sub(running);
    let bridge = lab_dir.as_ref().map_or_default(network::bridge_name);

    let args = [
        kind,
        &options.dir.to_string_lossy(),
        release.code_name(),
        &to_boot.to_string(),
        &subnet.to_string(),
        &network::conflicting_interface(subnet, &bridge).unwrap_or_default(),
    ];

    let Ok(lines) = command::run("sh", &[&["-c", SCRIPT, "computer.sh"], &args[..]].concat())
    else {
        let message = "this computer could not be checked";
        return vec![problem("check", Verdict::Warning, message, "the machines may still start")];
    };
    lines.lines().filter_map(parse_line).collect()
}

fn parse_line(line: &str) -> Option<Check> {
    let line = sanitize::line(line.as_bytes());
    let (label, rest) = line.split_once('|')?;
    let (message, remedy) = rest.rsplit_once('|')?;
    let verdict = if remedy.is_empty() { Verdict::Ok } else { Verdict::Wrong };
    Some(problem(label, verdict, message, remedy))
}

fn ok(label: &str, message: impl Into<String>) -> Check {
    problem(label, Verdict::Ok, message, "")
}

fn problem(
    label: &str,
    verdict: Verdict,
    message: impl Into<String>,
    remedy: impl Into<String>,
) -> Check {
    let label = label.to_owned();
    let message = message.into();
    let remedy = remedy.into();
    Check { label, verdict, message, remedy, to_install: Vec::new() }
}

fn check_root(mode: Mode, sudo: bool) -> Check {
    let uses = "for the machines and their network";
    match (mode, sudo) {
        (Mode::Root, _) => ok("root", format!("you are root; needed {uses}")),
        (Mode::Rootless, _) => ok("root", "not needed: the machines run in a user namespace"),
        (Mode::Sudo, true) => {
            problem("root", Verdict::Warning, format!("sudo asks once, {uses}"), "sudo will ask")
        }
        (Mode::Sudo, false) => {
            let message = "these machines were built with root, and sudo is not installed";
            let remedy = "for machines that need no root, run `quorate practice --without-root`";
            problem("root", Verdict::Wrong, message, remedy)
        }
    }
}

fn check_packages(mode: Mode, missing: &[tools::Package]) -> Check {
    if missing.is_empty() {
        return ok("packages", "everything needed is installed");
    }
    let names: Vec<_> = missing.iter().map(|p| p.name).collect();
    let (verdict, action) = match mode {
        Mode::Rootless => (Verdict::Wrong, "ask an administrator to run"),
        Mode::Root | Mode::Sudo => (Verdict::Warning, "quorate asks, then runs"),
    };
    let remedy = format!("{action}: apt-get install {}", names.join(" "));
    let check =
        problem("packages", verdict, format!("not installed: {}", names.join(", ")), remedy);
    if verdict == Verdict::Warning { Check { to_install: names, ..check } } else { check }
}

/// Lists the commands that need root, each with its purpose, to show before sudo prompts.
pub fn privileged_commands(options: &Options) -> Vec<(String, &'static str)> {
    let dir = options.dir.display();
    let install: Vec<_> = tools::missing_tools(Mode::Sudo).iter().map(|p| p.name).collect();
    let mut list = Vec::new();
    if !install.is_empty() {
        let command = format!("apt-get install {}", install.join(" "));
        list.push((command, "missing tools, if you agree"));
    }
    list.extend([
        (format!("mmdebstrap … {dir}/image/…"), "builds the image, once"),
        (format!("mount -t overlay … {dir}/machines/…"), "gives each machine its disk"),
        (
            "ip link add qrt-… type bridge".to_owned(),
            "their network: no route out, no firewall rules",
        ),
        ("systemd-nspawn -D … -b".to_owned(), "boots each machine"),
        (format!("rm -r {dir}"), "when you delete the machines; nothing is left"),
    ]);
    list
}
