//! Spares probes from asking again what the survey has just found out.
//!
//! Starting processes dominates a run that changes nothing. Shortcuts cover only checks that pass:
//! every difference is still found and worded by the probe itself.

use crate::{
    script::Script,
    steps::{
        certificates::{probe_content, probe_private, probe_world_readable},
        install::{apt::INSTALLED_PROBE, drop_in},
        start::{self, ACTIVE_PROBE, READ_UNIT},
    },
    survey::Facts,
};

/// The shell's no-op. Unlike an empty string, it is valid in a subshell.
const PASSED: &str = ":\n";
const BOOT_LINK: &str = "/etc/systemd/system/multi-user.target.wants/etcd.service";

/// Script fragments and their cheaper equivalents, valid right after a survey.
pub(crate) struct Shortcuts(Vec<(String, String)>);

impl Shortcuts {
    pub(crate) fn new(facts: &Facts) -> Self {
        let passed = passed_checks(facts).into_iter().map(|check| (check, PASSED.to_owned()));
        let mut shortcuts: Vec<_> = passed.collect();
        if unit_has(facts, "UnitFileState", "enabled") {
            // systemd caches this property, and misses a link that was deleted by hand.
            let probe = start::enable_etcd().probe.text;
            shortcuts.push((probe.clone(), format!("[ -L {BOOT_LINK} ] && exit 0\n{probe}")));
        }
        let pid = facts.unit.get("MainPID").and_then(|pid| pid.parse::<u32>().ok());
        if let Some(pid) = pid.filter(|_| unit_has(facts, "ActiveState", "active")) {
            // systemd is still asked if the process has exited since the survey.
            let unless_alive = |script| format!("[ -e /proc/{pid}/exe ] || {{\n{script}}}\n");
            let read_unit =
                format!("ActiveState=active MainPID={pid}\n{}", unless_alive(READ_UNIT));
            shortcuts.push((READ_UNIT.to_owned(), read_unit));
            shortcuts.push((ACTIVE_PROBE.to_owned(), unless_alive(ACTIVE_PROBE)));
        }
        Self(shortcuts)
    }

    /// Returns a script with the same result as the read-only `script`.
    pub(crate) fn apply(&self, script: &Script) -> Script {
        let mut script = script.clone();
        for (fragment, shortcut) in &self.0 {
            if script.text.contains(fragment) {
                script.text = script.text.replace(fragment, shortcut);
            }
        }
        script
    }
}

fn passed_checks(facts: &Facts) -> Vec<String> {
    let mut checks: Vec<_> =
        facts.files.iter().map(|(path, digest)| probe_content(path, digest)).collect();
    checks.extend(facts.file_modes.iter().filter_map(|(path, mode)| match mode & 0o007 {
        0 => Some(probe_private(path)),
        4.. => Some(probe_world_readable(path)),
        _ => None,
    }));
    if facts.installed.is_some() && facts.upstream.is_none() {
        checks.push(INSTALLED_PROBE.to_owned());
    }
    if unit_has(facts, "NeedDaemonReload", "no") && unit_has(facts, "DropInPaths", drop_in::PATH) {
        checks.push(start::reload_units().probe.text);
    }
    checks
}

fn unit_has(facts: &Facts, property: &str, expected: &str) -> bool {
    facts.unit.get(property).is_some_and(|value| value == expected)
}

#[cfg(test)]
mod tests {
    use std::process::{self, Command};

    use super::*;

    fn shorten(survey: &str, probe: &str) -> String {
        let facts = Facts::parse(&format!("survey 1\n{survey}\nsurvey ends\n"), 0).unwrap();
        Shortcuts::new(&facts).apply(&Script::new(probe)).text
    }

    #[test]
    fn only_checks_that_the_survey_saw_pass_are_skipped() {
        let server = "package etcd-server installed 3.4.23";
        let packages = format!("{server}\npackage etcd-client installed 3.4.23");
        let unit =
            |stale| format!("unit NeedDaemonReload={stale}\nunit DropInPaths={}", drop_in::PATH);
        for (probe, passing, failing) in [
            (probe_content("/a", &"12"), "file 12 /a", ["file 13 /a", "file 12 /b"]),
            (probe_private("/a"), "mode 640 /a", ["mode 644 /a", "mode 602 /a"]),
            (probe_world_readable("/a"), "mode 644 /a", ["mode 640 /a", "mode 643 /a"]),
            (INSTALLED_PROBE.to_owned(), &packages, [server, "upstream 3.6.17"]),
            (
                start::reload_units().probe.text,
                &unit("no"),
                [&unit("yes"), "unit NeedDaemonReload=no"],
            ),
        ] {
            assert_eq!(shorten(passing, &probe), PASSED, "{passing}");
            for survey in failing.into_iter().chain([""]) {
                assert_eq!(shorten(survey, &probe), probe, "{survey}");
            }
        }
    }

    #[test]
    fn systemd_is_asked_again_once_the_surveyed_process_is_gone() {
        let probe =
            format!("systemctl() {{ echo ActiveState=failed; }}\n{READ_UNIT}printf $ActiveState");
        for (pid, expected) in [(process::id(), "active"), (u32::MAX, "failed")] {
            let script = shorten(&format!("unit ActiveState=active\nunit MainPID={pid}"), &probe);
            let output = Command::new("sh").args(["-c", &script]).output().unwrap();
            assert_eq!(output.stdout, expected.as_bytes());
        }
    }
}
