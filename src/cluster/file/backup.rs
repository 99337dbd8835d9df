//! `[backup]`: the schedule, the retention and the command for the off-site copy.

use std::path::{Path, PathBuf};

use super::{
    BaseDirs,
    error::{FileError, Problem, error_at},
    etcd::{is_absolute_path, unsafe_path_char},
    table::{Located, Table},
};
use crate::cluster::backup::{AfterCommand, BackupPolicy, Backups, check_schedule};

/// The schedule of a cluster that goes without backups.
pub(crate) const NO_SCHEDULE: &str = "none";

pub(super) fn backups(
    root: &Table<'_>,
    places: &BaseDirs<'_>,
    data_dir: &Path,
) -> Result<Backups, FileError> {
    let Some(table) = root.table("backup", "in [backup]")? else { return Ok(Backups::daily()) };
    let policy = policy(&table, data_dir)?;
    let after_file = after_file(&table, places)?.filter(|_| policy.is_some());
    Ok(Backups { after_file, ..Backups::from_file(policy) })
}

/// `None` for [`NO_SCHEDULE`].
fn policy(table: &Table<'_>, data_dir: &Path) -> Result<Option<BackupPolicy>, FileError> {
    table.reject_unknown_keys(&["schedule", "keep", "dir", "after", "after_file"])?;

    let mut policy = BackupPolicy::default();
    if let Some(Located { value: text, line }) = table.text("schedule")? {
        if text.trim().eq_ignore_ascii_case(NO_SCHEDULE) {
            return Ok(None);
        }
        if let Err(why) = check_schedule(&text) {
            return Err(error_at(line, Problem::Word { what: "the schedule", text, why }));
        }
        text.trim().clone_into(&mut policy.schedule);
    }

    if let Some(Located { value, line }) = table.integer("keep")? {
        let problem = Problem::WrongType {
            key: "keep",
            place: "in [backup]",
            found: "out of range",
            wanted: "1 or more, such as 7",
        };
        let keep = u32::try_from(value).ok().filter(|keep| *keep > 0);
        policy.keep = keep.ok_or(error_at(line, problem))?;
        policy.keeps_week = false;
    }

    if let Some(Located { value: text, line }) = table.text("dir")? {
        if let Some(why) = dir_problem(&text, data_dir) {
            return Err(error_at(line, Problem::Path { text, why }));
        }
        text.trim_end_matches('/').clone_into(&mut policy.dir);
    }

    policy.after = table.text("after")?.and_then(|after| AfterCommand::new(&after.value));
    Ok(Some(policy))
}

/// The local file that has the command, instead of `after`.
fn after_file(table: &Table<'_>, places: &BaseDirs<'_>) -> Result<Option<PathBuf>, FileError> {
    if let (Some(Located { value: text, line }), Some(_)) =
        (table.text("after_file")?, table.text("after")?)
    {
        let why = "would be a second command; keep either after or after_file";
        return Err(error_at(line, Problem::Path { text, why }));
    }
    table.path("after_file", places.dir, places.home)
}

fn dir_problem(dir: &str, data_dir: &Path) -> Option<&'static str> {
    if !is_absolute_path(dir) {
        Some("is not absolute; name a directory on the nodes, such as \"/var/backups/etcd\"")
    } else if unsafe_path_char(dir).is_some() {
        Some("has a special character; use letters, digits and '/', '.', '_', '-'")
    } else if Path::new(dir).starts_with(data_dir) {
        Some("is in etcd's data directory, and would be lost with it; use another directory")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::Cluster;

    fn parse(lines: &str) -> Result<Option<BackupPolicy>, String> {
        let text = format!("{}\n{lines}\n", include_str!("../../../assets/cluster.toml"));
        let cluster = Cluster::parse(&text, Path::new("/lab"), None).map_err(|e| e.to_string())?;
        assert_eq!(Cluster::parse(&cluster.to_toml(), Path::new("/lab"), None).unwrap(), cluster);
        Ok(cluster.backup.policy)
    }

    #[test]
    fn backups_are_daily_unless_the_file_says_otherwise() {
        assert_eq!(parse(""), Ok(Some(BackupPolicy::default())));
        assert_eq!(parse("[backup]\nschedule = 'none'\nkeep = 2"), Ok(None));
        assert_eq!(parse("[backup]"), Ok(Some(BackupPolicy::default())));
        for schedule in ["hourly", "03:30", "Mon..Fri *-*-* 00/6:00 Europe/Berlin", "daily UTC"] {
            let lines =
                format!("[backup]\nschedule = '{schedule}'\nkeep = 2\nafter = 'cp \"$1\" /x'");
            assert_eq!(parse(&lines).unwrap().unwrap().schedule, schedule);
        }
    }

    #[test]
    fn promise_6_a_command_from_its_own_file_is_not_written_into_the_cluster_file() {
        let sample = include_str!("../../../assets/cluster.toml");
        let text = format!("{sample}\n[backup]\nafter_file = 'command'\n");
        let mut cluster = Cluster::parse(&text, Path::new("/lab"), None).unwrap();
        assert_eq!(cluster.backup.after_file.as_deref(), Some(Path::new("/lab/command")));

        cluster.backup.policy.as_mut().unwrap().after = AfterCommand::new("PASSWORD=sesame true");
        let written = cluster.to_toml();
        assert!(written.contains("after_file = \"/lab/command\"") && !written.contains("sesame"));
    }

    #[test]
    fn mistakes_are_named() {
        for (line, expected) in [
            ("schedule = '0 3 * * *'", "not a systemd calendar event"),
            ("schedule = '0-5 3 * * *'", "not a systemd calendar event"),
            ("schedule = 'every 6 hours'", "not a systemd calendar event"),
            ("schedule = '3:30am'", "not a systemd calendar event"),
            ("schedule = 'Sun 3am'", "not a systemd calendar event"),
            ("schedule = 'daily 03:00'", "not a systemd calendar event"),
            ("schedule = \"03:00\\nUnit=x\"", "not a systemd calendar event"),
            ("keep = 0", "1 or more"),
            ("dir = 'backups'", "is not absolute"),
            ("dir = '/a b'", "special character"),
            ("dir = '/var/lib/etcd/backups'", "in etcd's data directory"),
            ("after = 'true'\nafter_file = 'command'", "keep either after or after_file"),
            ("shedule = 'daily'", "did you mean"),
        ] {
            let error = parse(&format!("[backup]\n{line}")).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
