//! The systemd timer with which each node backs up its member, even while this computer is off.

use super::{save, shell};
use crate::{
    cluster::{
        Cluster, Digest,
        backup::{AfterCommand, BackupPolicy},
    },
    logic::{
        script::{
            LocalFile, Script, ScriptBuilder, Step, Task, here_doc,
            layout::{
                BACKUP_AFTER, BACKUP_ENVIRONMENT, BACKUP_LEDGER, BACKUP_SCRIPT, BACKUP_SUMMARY,
                FALLBACK_BACKUP_SCRIPT, STATE_DIR,
            },
            quote,
            task::OUTDATED,
            task_name,
        },
        steps::{
            NodeContext,
            files::{DURABLE, write_atomically, write_text},
        },
    },
};

/// Defines the shell function `prune`.
const RETENTION: &str = include_str!("retention.sh");
const SERVICE: &str = "/etc/systemd/system/quorate-backup.service";
pub(crate) const TIMER: &str = "/etc/systemd/system/quorate-backup.timer";

fn status_file() -> String {
    format!("{STATE_DIR}/backup")
}

/// Prints the lines that [`crate::logic::survey::records::TimerState::find_in`] parses.
pub fn read_state(cluster: &Cluster) -> Script {
    Script::builder()
        .line(format!("sed 's/^/timer /' {} 2>/dev/null || :", status_file()))
        .include(look_for_backups(cluster))
        .build()
}

/// Prints whether the node has any scheduled backup, if the user can tell.
pub fn look_for_backups(cluster: &Cluster) -> ScriptBuilder {
    Script::builder()
        .var("backup_prefix", format!("{}/{}_", cluster.backup.dir(), cluster.name))
        .var("backup_summary", BACKUP_SUMMARY)
        .include(include_str!("presence.sh"))
}

/// Installs the timer, or removes one that the cluster file no longer has.
pub fn task(node: &NodeContext<'_>) -> Option<Task> {
    match &node.inputs.backup.policy {
        Some(policy) => Some(install(node, policy, Delivery::Inline)),
        None => node.facts.backup_timer.is_some().then(|| remove(Step::Configure)),
    }
}

/// How the command in `after` gets onto the node.
#[derive(Clone, Copy)]
pub(crate) enum Delivery {
    /// It replaces a placeholder when the script is sent.
    Inline,
    /// The user has written it to [`BACKUP_AFTER`].
    ByUser,
}

/// The file that stands for the command in `after`, in the script that installs it.
pub(crate) fn after_file(command: &AfterCommand) -> LocalFile {
    LocalFile {
        path: BACKUP_AFTER.into(),
        name: "after".to_owned(),
        bytes: command.reveal().len(),
        digest: command.digest(),
    }
}

/// The commands that make [`BACKUP_AFTER`] match the policy.
fn install_after(node: &NodeContext<'_>, policy: &BackupPolicy, how: Delivery) -> ScriptBuilder {
    let script = Script::builder();
    match (&policy.after, how) {
        (None, _) => script.line(format!("rm -f {BACKUP_AFTER}")),
        (Some(command), Delivery::Inline) => {
            let content = here_doc(&format!("{}\n", after_file(command).placeholder()));
            write_atomically(BACKUP_AFTER, node.facts, |temp| {
                script
                    .line(format!("install -m 0600 /dev/null {temp}"))
                    .line(format!("base64 -d >{temp} {content}"))
            })
        }
        (Some(command), Delivery::ByUser) => script
            .var("after_file", BACKUP_AFTER)
            .var("after_sha256", command.digest())
            .include(include_str!("require_after.sh")),
    }
}

pub(crate) fn install(node: &NodeContext<'_>, policy: &BackupPolicy, how: Delivery) -> Task {
    let schedule = &policy.schedule;
    let is_fallback = node.facts.obstacles.restrictions.has_read_only_local;
    let (path, unused) = if is_fallback {
        (FALLBACK_BACKUP_SCRIPT, BACKUP_SCRIPT)
    } else {
        (BACKUP_SCRIPT, FALLBACK_BACKUP_SCRIPT)
    };
    // /var may be mounted noexec, and SELinux lets systemd run nothing there.
    let command = if is_fallback { format!("/bin/sh {path}") } else { path.to_owned() };
    let script = script(node, policy);
    let service = service_unit(policy, &command);
    let timer = timer_unit(schedule);

    let digest = Digest::of(format!("{script}{service}{timer}").as_bytes());
    let probe = Script::builder()
        .var("sha256", digest)
        .var("status_file", status_file())
        .var("after_file", BACKUP_AFTER)
        .var("after_sha256", policy.after.as_ref().map_or(Digest::of(b""), AfterCommand::digest))
        .flag("has_policy", has_policy(node, policy))
        .var("outdated", OUTDATED)
        .var("policy", policy.summary())
        .args([path, SERVICE, TIMER])
        .include(include_str!("probe_schedule.sh"));

    let write = |path, mode, content: &str| {
        write_atomically(path, node.facts, |temp| write_text(content, temp, mode))
    };
    let change = Script::builder()
        .line(format!("systemd-analyze calendar {} || exit 1", quote(schedule)))
        .var("script", BACKUP_SCRIPT)
        .var("ledger", BACKUP_LEDGER)
        .include(DURABLE)
        .include(include_str!("start_ledger.sh"))
        .include(install_after(node, policy, how))
        .include(write(path, "0700", &script))
        .line(format!("{command} --reschedule"))
        .include(write(SERVICE, "0644", &service))
        .include(write(TIMER, "0644", &timer))
        .line("systemctl enable -q quorate-backup.timer")
        .line("flush /etc/systemd/system/timers.target.wants")
        .line("systemctl restart quorate-backup.timer")
        .line(format!("[ ! -w {unused} ] || rm {unused}"));
    let mut change = change.build();
    if let (Some(command), Delivery::Inline) = (&policy.after, how) {
        change = change.with_inline_file(after_file(command));
    }

    Task::new(
        Step::Configure,
        task_name::BACKUP_SCHEDULE,
        "Schedule backups",
        probe.build(),
        change,
    )
    .with_caption(format!("systemctl enable --now {TIMER}"))
    .with_undo(remove(Step::Configure).change.text)
}

/// Whether the node's timer has the policy's keys, whichever version of quorate has installed it.
fn has_policy(node: &NodeContext<'_>, policy: &BackupPolicy) -> bool {
    let installed = node.facts.backup_schedule.as_ref().map(|timer| timer.policy.clone());
    installed.is_some_and(|old| BackupPolicy { keeps_week: policy.keeps_week, ..old } == *policy)
}

fn service_unit(policy: &BackupPolicy, command: &str) -> String {
    let dir = &policy.dir;
    format!(
        "[Unit]\nDescription=Back up etcd\nAfter=etcd.service\nRequiresMountsFor={dir}\n\n\
         [Service]\nType=oneshot\nUser=root\nEnvironmentFile=-{BACKUP_ENVIRONMENT}\n\
         ExecStart={command}\nTimeoutStartSec=6h\nNice=10\nIOSchedulingPriority=7\n"
    )
}

fn timer_unit(schedule: &str) -> String {
    format!(
        "[Unit]\nDescription=Back up etcd on a schedule\n\n\
         [Timer]\nOnCalendar={schedule}\nPersistent=true\nAccuracySec=5s\n\n[Install]\nWantedBy=timers.target\n"
    )
}

/// [`crate::logic::survey::records::InstalledSchedule`] parses the variables at the top.
fn script(node: &NodeContext<'_>, policy: &BackupPolicy) -> String {
    // A command that does not name the backup gets a disposable copy as its last argument.
    // `cp -t DIR` needs such an argument, and `tee -a LOG` would damage the original.
    let gets_copy = policy.after.as_ref().is_some_and(|command| !command.names_backup());
    format!(
        "#!/bin/sh\n# Backs up this node's etcd. quorate writes this file from [backup] in the cluster file.\n\
         umask 077\nexport LC_ALL=C\n\
         schedule='{}' keep={} keeps_week={} status_file={}\nprefix={}\nfile={}\n\
         after_file={} environment={BACKUP_ENVIRONMENT}\n\
         ledger={BACKUP_LEDGER} summary={BACKUP_SUMMARY} gets_copy={}\n{}\n{}",
        policy.schedule,
        policy.keep,
        if policy.keeps_week { "yes" } else { "''" },
        status_file(),
        save::prefix(node),
        save::path(node, "scheduled"),
        quote(if policy.after.is_some() { BACKUP_AFTER } else { "" }),
        if gets_copy { "yes" } else { "''" },
        shell::for_timer(node),
        [RETENTION, include_str!("scheduled.sh")].concat(),
    )
}

/// Removes the timer. The backups stay.
pub fn remove(step: Step) -> Task {
    let status = status_file();
    let probe =
        format!("[ ! -e {status} ] || {{ echo 'scheduled backups should stop'; exit 1; }}\n");
    let change = Script::builder()
        .args([
            BACKUP_SCRIPT,
            FALLBACK_BACKUP_SCRIPT,
            BACKUP_AFTER,
            SERVICE,
            TIMER,
            BACKUP_SUMMARY,
            &status,
        ])
        .include(include_str!("remove_schedule.sh"));
    Task::new(
        step,
        task_name::BACKUP_SCHEDULE,
        "Stop the scheduled backups",
        Script::new(probe),
        change.build(),
    )
}

#[cfg(test)]
mod tests {
    use std::fs;

    use itertools::Itertools;

    use super::*;
    use crate::logic::script::node_shell;

    /// Prunes backups of 1 KiB, newest first, and returns those that remain. Each is `DAY-HOUR` in
    /// January, with an optional note. Today is the 20th.
    fn remaining(backups: &str, keeps_week: bool, free_kib: u32) -> String {
        let dir = tempfile::tempdir().unwrap();
        let path = |backup: &str| dir.path().join(format!("c_202701{backup}"));
        let mut ledger = String::new();
        for backup in backups.split(' ') {
            fs::write(path(backup), [0; 1024]).unwrap();
            if let Some((_, note)) = backup.split_once(':') {
                fs::write(path(&format!("{backup}.note")), note).unwrap();
            }
            ledger.extend(["1 1 ", &path(backup).to_string_lossy(), "\n"]);
        }

        let script = Script::builder()
            .var("data", dir.path().display())
            .var("prefix", dir.path().join("c_").display())
            .flag("keeps_week", keeps_week)
            .include(shell::VERIFY)
            .include(RETENTION)
            .line("verdicts=$data; is_intact() { :; }")
            .line(r#"date() { if [ "$1" = +%s ]; then echo 1800446400; else command date "$@"; fi; }"#)
            .line(format!("df() {{ echo - - - {free_kib}; }}"))
            .line(format!("prune 2 {}", here_doc(&ledger)));
        let output = node_shell().args(["-uc", &String::from(script)]).output().unwrap();

        let left: Vec<_> = backups.split(' ').filter(|backup| path(backup).exists()).collect();
        assert_eq!(String::from_utf8_lossy(&output.stdout).lines().count(), left.len());
        left.iter().join(" ")
    }

    #[test]
    fn without_keep_the_newest_backup_of_each_of_seven_days_stays_too() {
        let hourly = "20-3 20-2 20-1 19-9 19-8 14-9 14-8 13-9";
        assert_eq!(remaining(hourly, true, 1000), "20-3 20-2 19-9 14-9");
        assert_eq!(remaining(hourly, false, 1000), "20-3 20-2");
    }

    #[test]
    fn no_backup_pushes_out_a_better_one() {
        let backups = "20-6:disputed 20-5:no-quorum 20-4:disputed 20-3:unknown 20-2 20-1 20-0";
        let expected = "20-6:disputed 20-5:no-quorum 20-3:unknown 20-2 20-1";
        assert_eq!(remaining(backups, false, 1000), expected);
    }

    #[test]
    fn without_keep_backups_leave_half_of_the_free_space_to_etcd() {
        let daily = "20-0 19-0 18-0 17-0";
        assert_eq!(remaining(daily, true, 4), daily);
        assert_eq!(remaining(daily, true, 2), "20-0 19-0 18-0");
        assert_eq!(remaining("20-0:disputed 19-0 18-0", true, 0), "20-0:disputed 19-0");
        assert_eq!(remaining(daily, false, 0), "20-0 19-0");
    }
}
