//! The systemd timer with which each node backs up its member, even while this computer is off.

use super::{save, shell};
use crate::{
    cluster::{Digest, backup::BackupPolicy},
    event::Step,
    logic::survey::records::InstalledSchedule,
    logic::{
        script::{
            Script, Task,
            layout::{
                BACKUP_LEDGER, BACKUP_SCRIPT, BACKUP_SUMMARY, FALLBACK_BACKUP_SCRIPT, STATE_DIR,
            },
            quote, task_name,
        },
        steps::{
            NodeContext,
            files::{DURABLE, cat, write_atomically},
        },
    },
};

const COPY_ARGUMENT: &str = " \"$backup_copy\"";
const SERVICE: &str = "/etc/systemd/system/quorate-backup.service";
pub(crate) const TIMER: &str = "/etc/systemd/system/quorate-backup.timer";

fn status_file() -> String {
    format!("{STATE_DIR}/backup")
}

/// Prints the line that [`crate::logic::survey::records::TimerState`] parses.
pub fn read_state() -> Script {
    Script::new(format!("cat {} 2>/dev/null || :\n", status_file()))
}

/// Installs the timer, or removes one that the cluster file no longer has.
pub fn task(node: &NodeContext<'_>) -> Option<Task> {
    match &node.inputs.etcd.backup {
        Some(policy) => Some(install(node, policy)),
        None => node.facts.backup_timer.is_some().then(|| remove(Step::Configure)),
    }
}

fn install(node: &NodeContext<'_>, policy: &BackupPolicy) -> Task {
    let BackupPolicy { schedule, keep, dir, .. } = policy;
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
        .var("policy", format!("{schedule}, keep {keep} in {dir}"))
        .args([path, SERVICE, TIMER])
        .include(include_str!("probe_schedule.sh"));

    let write = |path, mode, content: &str| {
        write_atomically(path, "root:root", mode, node.facts, |temp| cat(content, temp))
    };
    let change = Script::builder()
        .line(format!("systemd-analyze calendar {} || exit 1", quote(schedule)))
        .var("script", BACKUP_SCRIPT)
        .var("ledger", BACKUP_LEDGER)
        .include(DURABLE)
        .include(include_str!("start_ledger.sh"))
        .include(write(path, "0700", &script))
        .line(format!("{command} --reschedule"))
        .include(write(SERVICE, "0644", &service))
        .include(write(TIMER, "0644", &timer))
        .line("systemctl enable -q quorate-backup.timer")
        .line("flush /etc/systemd/system/timers.target.wants")
        .line("systemctl restart quorate-backup.timer")
        .line(format!("[ ! -w {unused} ] || rm {unused}"));

    Task::new(
        Step::Configure,
        task_name::BACKUP_SCHEDULE,
        "Schedule backups",
        probe.build(),
        change.build(),
    )
    .with_caption(format!("systemctl enable --now {TIMER}"))
    .with_undo(remove(Step::Configure).change.text)
}

fn service_unit(policy: &BackupPolicy, command: &str) -> String {
    let dir = &policy.dir;
    format!(
        "[Unit]\nDescription=Back up etcd\nAfter=etcd.service\nRequiresMountsFor={dir}\n\n\
         [Service]\nType=oneshot\nUser=root\nExecStart={command}\nTimeoutStartSec=6h\nNice=10\nIOSchedulingPriority=7\n"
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
    format!(
        "#!/bin/sh\n# Backs up this node's etcd. quorate writes this file from [backup] in the cluster file.\n\
         umask 077\nexport LC_ALL=C\n\
         schedule='{}' keep={} status_file={}\nprefix={}\nfile={}\nafter={}\n\
         ledger={BACKUP_LEDGER} summary={BACKUP_SUMMARY} gets_copy={}\n{}\n{}",
        policy.schedule,
        policy.keep,
        status_file(),
        save::prefix(node),
        save::path(node, "scheduled"),
        quote(after_command(policy).as_deref().unwrap_or(":")),
        if after_command(policy) == policy.after { "''" } else { "yes" },
        shell::for_timer(node),
        include_str!("scheduled.sh"),
    )
}

/// The policy's `after` command as the timer runs it. If it does not refer to the backup as `$1` or
/// `$@`, a disposable copy is appended as its last argument. `cp -t DIR` needs such an argument,
/// and `tee -a LOG` would damage the original.
pub fn after_command(policy: &BackupPolicy) -> Option<String> {
    let command = policy.after.as_ref()?;
    let names_backup = ["$1", "${1", "$@"].iter().any(|word| command.contains(word));
    Some(if names_backup { command.clone() } else { format!("{command}{COPY_ARGUMENT}") })
}

/// The policy from which a node has got its timer.
pub fn policy_of(installed: &InstalledSchedule) -> BackupPolicy {
    let InstalledSchedule { schedule, keep, dir, after, .. } = installed.clone();
    let after =
        after.map(|command| command.strip_suffix(COPY_ARGUMENT).unwrap_or(&command).to_owned());
    BackupPolicy { schedule, keep, dir, after }
}

/// Removes the timer. The backups stay.
pub fn remove(step: Step) -> Task {
    let status = status_file();
    let probe =
        format!("[ ! -e {status} ] || {{ echo 'scheduled backups should stop'; exit 1; }}\n");
    let change = Script::builder()
        .args([BACKUP_SCRIPT, FALLBACK_BACKUP_SCRIPT, SERVICE, TIMER, BACKUP_SUMMARY, &status])
        .include(include_str!("remove_schedule.sh"));
    Task::new(
        step,
        task_name::BACKUP_SCHEDULE,
        "Stop the scheduled backups",
        Script::new(probe),
        change.build(),
    )
}
