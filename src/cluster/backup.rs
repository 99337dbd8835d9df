//! Scheduled backups: the `[backup]` table of the cluster file.

mod after;

use std::path::PathBuf;

pub use self::after::AfterCommand;
pub(crate) use self::after::hide_after;

/// Where a node keeps its backups, unless the cluster file names another directory.
pub const DEFAULT_DIR: &str = "/var/backups/etcd";

/// A cluster's scheduled backups. The default is a lab's: none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Backups {
    /// `None`: the nodes make no scheduled backups.
    pub policy: Option<BackupPolicy>,
    pub origin: BackupOrigin,
    /// The local file that has the policy's `after`. Whoever loads the cluster file has to read it.
    pub after_file: Option<PathBuf>,
}

/// Who has decided on [`Backups::policy`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BackupOrigin {
    #[default]
    File,
    /// The file has no `[backup]`. A running cluster may not have the timers before its next `up`.
    Default,
    /// Like `Default`, and `cluster.lock` says that the nodes have got their timers.
    InstalledDefault,
}

impl Backups {
    /// What a cluster file without `[backup]` describes.
    #[must_use]
    pub fn daily() -> Self {
        Self { origin: BackupOrigin::Default, ..Self::from_file(Some(BackupPolicy::default())) }
    }

    #[must_use]
    pub fn from_file(policy: Option<BackupPolicy>) -> Self {
        Self { policy, origin: BackupOrigin::File, after_file: None }
    }

    /// The policy that the file spells out.
    pub fn in_file(&self) -> Option<&BackupPolicy> {
        self.policy.as_ref().filter(|_| self.origin == BackupOrigin::File)
    }

    /// Whether the nodes make backups that the file does not mention.
    pub fn is_default(&self) -> bool {
        self.policy.is_some() && self.origin != BackupOrigin::File
    }

    /// Whether the nodes are not known to have the default backups yet.
    pub fn awaits_default(&self) -> bool {
        self.origin == BackupOrigin::Default
    }

    /// The policy whose timers a running cluster has to have.
    pub fn expected(&self) -> Option<&BackupPolicy> {
        self.policy.as_ref().filter(|_| !self.awaits_default())
    }

    /// Where the nodes keep their backups, scheduled or not.
    pub fn dir(&self) -> &str {
        self.policy.as_ref().map_or(DEFAULT_DIR, |policy| &policy.dir)
    }

    /// The command for the off-site copy.
    pub fn after(&self) -> Option<&AfterCommand> {
        self.policy.as_ref()?.after.as_ref()
    }
}

/// When and how each node backs up its member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupPolicy {
    /// A calendar event as in systemd.time(7), such as `daily` or `*-*-* 00/6:00`.
    pub schedule: String,
    /// How many scheduled backups each node keeps. At least 1.
    pub keep: u32,
    /// The file has no `keep`. The newest backup of each of the last seven days then stays too,
    /// unless etcd needs the space.
    pub keeps_week: bool,
    /// An absolute path on the nodes.
    pub dir: String,
    /// A shell command that gets each finished backup's path as `$1`.
    pub after: Option<AfterCommand>,
}

impl BackupPolicy {
    /// For example, `daily, keep 7 and one a day in /var/backups/etcd`.
    pub(crate) fn summary(&self) -> String {
        let Self { schedule, keep, keeps_week, dir, .. } = self;
        let week = if *keeps_week { " and one a day" } else { "" };
        format!("{schedule}, keep {keep}{week} in {dir}")
    }
}

impl Default for BackupPolicy {
    fn default() -> Self {
        Self {
            schedule: "daily".to_owned(),
            keep: 7,
            keeps_week: true,
            dir: DEFAULT_DIR.to_owned(),
            after: None,
        }
    }
}

/// Catches cron syntax and plain English early. systemd has the last word, on the nodes.
pub(crate) fn check_schedule(text: &str) -> Result<(), String> {
    const SHORTHANDS: [&str; 9] = [
        "minutely",
        "hourly",
        "daily",
        "weekly",
        "monthly",
        "quarterly",
        "semiannually",
        "yearly",
        "annually",
    ];
    const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
    let is_safe = text.chars().all(|c| c.is_ascii_alphanumeric() || " *-:/,.~_+".contains(c));
    let is_date_or_time =
        |word: &str| word.contains([':', '-']) && !word.contains(char::is_alphabetic);
    let is_zone = |word: &str| word.starts_with(char::is_alphabetic);
    let is_plausible = match text.to_ascii_lowercase().split_whitespace().collect::<Vec<_>>()[..] {
        [word] if SHORTHANDS.contains(&word) => true,
        [word, zone] if SHORTHANDS.contains(&word) => is_zone(zone),
        [first, ref rest @ ..] => {
            (is_date_or_time(first) || WEEKDAYS.iter().any(|day| first.starts_with(day)))
                && rest.iter().rev().skip(1).all(|word| is_date_or_time(word))
                && rest.last().is_none_or(|word| is_date_or_time(word) || is_zone(word))
        }
        [] => false,
    };
    if is_safe && is_plausible {
        return Ok(());
    }
    Err("is not a systemd calendar event; use one such as \"daily\", \"03:30\", or \"00/6:00\" for every six hours".to_owned())
}
