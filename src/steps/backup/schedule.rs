//! The systemd timer with which each node backs up its member, even while this computer is off.

use super::{save, shell};
use crate::{
    cluster::{Digest, backup::BackupPolicy},
    event::Step,
    script::{Script, Task, here_doc, layout::STATE_DIR, quote},
    steps::{NodeContext, certificates::write_atomically},
};

pub const TASK_NAME: &str = "backup-schedule";
const SCRIPT: &str = "/usr/local/sbin/quorate-backup";
const SERVICE: &str = "/etc/systemd/system/quorate-backup.service";
pub(crate) const TIMER: &str = "/etc/systemd/system/quorate-backup.timer";

fn status_file() -> String {
    format!("{STATE_DIR}/backup")
}

/// Prints the line that [`super::status::TimerState`] parses.
#[must_use]
pub fn read_state() -> Script {
    Script::new(format!("cat {} 2>/dev/null || :\n", status_file()))
}

/// Installs the timer, or removes one that the cluster file no longer has.
#[must_use]
pub fn task(node: &NodeContext<'_>) -> Option<Task> {
    match &node.inputs.etcd.backup {
        Some(policy) => Some(install(node, policy)),
        None => node.facts.backup_timer.is_some().then(|| remove(Step::Configure)),
    }
}

fn install(node: &NodeContext<'_>, policy: &BackupPolicy) -> Task {
    let BackupPolicy { schedule, keep, dir, .. } = policy;
    let service = format!(
        "[Unit]\nDescription=Back up etcd\nAfter=etcd.service\nRequiresMountsFor={dir}\n\n\
         [Service]\nType=oneshot\nUser=root\nExecStart={SCRIPT}\nTimeoutStartSec=6h\nNice=10\nIOSchedulingPriority=7\n"
    );
    let timer = format!(
        "[Unit]\nDescription=Back up etcd on a schedule\n\n\
         [Timer]\nOnCalendar={schedule}\nPersistent=true\nAccuracySec=5s\n\n[Install]\nWantedBy=timers.target\n"
    );
    let files = [
        (SCRIPT, "0700", script(node, policy)),
        (SERVICE, "0644", service),
        (TIMER, "0644", timer),
    ];
    let digest = Digest::of(
        files.iter().map(|(.., content)| content.as_str()).collect::<String>().as_bytes(),
    );
    let probe = format!(
        "[ \"$(cat {SCRIPT} {SERVICE} {TIMER} 2>/dev/null | sha256sum)\" = '{digest}  -' ] && [ -e {status} ] ||\n\
         \x20 {{ echo 'backups should be scheduled ({schedule}, keep {keep} in {dir})'; exit 1; }}\n\
         [ \"$(systemctl show quorate-backup.timer -p ActiveState,UnitFileState,NeedDaemonReload |\n\
         \x20 grep -cE '=(active|enabled|no)$')\" = 3 ] || {{ echo 'the backup timer should be running'; exit 1; }}\n",
        status = status_file(),
    );
    let [script, service, timer] = files.map(|(path, mode, content)| {
        write_atomically(path, "root:root", mode, node.facts, |temp| {
            format!("cat >{temp} {}\n", here_doc(&content))
        })
    });
    let change = format!(
        "systemd-analyze calendar '{schedule}' || exit 1\n{script}{SCRIPT} --reschedule\n{service}{timer}\
         systemctl enable -q quorate-backup.timer\nsystemctl restart quorate-backup.timer\n"
    );
    Task::new(
        Step::Configure,
        TASK_NAME,
        "Schedule backups",
        Script::new(probe),
        Script::new(change),
    )
    .with_undo(remove(Step::Configure).change.text)
}

fn script(node: &NodeContext<'_>, policy: &BackupPolicy) -> String {
    format!(
        "#!/bin/sh\n# Backs up this node's etcd. quorate writes this file from [backup] in the cluster file.\n\
         umask 077\nexport LC_ALL=C\n\
         schedule='{}' keep={} status_file={}\nprefix={}\nfile={}\nafter={}\n{}\n{}",
        policy.schedule,
        policy.keep,
        status_file(),
        save::prefix(node),
        save::path(node, "scheduled"),
        quote(&after_command(policy)),
        // Both places, so that an upgrade does not change the script.
        shell::with_tools_in(node, "/opt/etcd/current:/usr/bin", ""),
        include_str!("scheduled.sh"),
    )
}

/// A command that does not refer to its arguments gets the file as its last one.
fn after_command(policy: &BackupPolicy) -> String {
    match &policy.after {
        None => ":".to_owned(),
        Some(command) if ["$1", "${1", "$@"].iter().any(|word| command.contains(word)) => {
            command.clone()
        }
        Some(command) => format!("{command} \"$1\""),
    }
}

/// Removes the timer. The backups stay.
#[must_use]
pub fn remove(step: Step) -> Task {
    let status = status_file();
    let probe =
        format!("[ ! -e {status} ] || {{ echo 'scheduled backups should stop'; exit 1; }}\n");
    let change = format!(
        "systemctl disable -q --now quorate-backup.timer 2>/dev/null\n\
         systemctl stop quorate-backup.service 2>/dev/null\n\
         rm -f {SCRIPT} {SERVICE} {TIMER} {status}\nsystemctl daemon-reload\n"
    );
    Task::new(
        step,
        TASK_NAME,
        "Stop the scheduled backups",
        Script::new(probe),
        Script::new(change),
    )
}
