//! What `quorate practice delete` removes, for the question before it.

use std::{fs, io, path::Path};

use super::{Result, cluster_file::CLUSTER_FILE};
use crate::{
    base::{
        sanitize,
        words::{count, list},
    },
    runtime::{
        backup,
        practice::{self, Options},
    },
};

/// More backups than this are counted, but not named.
const MAX_NAMED_BACKUPS: usize = 5;

/// Describes what would be lost. `None` if the folder has no practice machines.
pub(crate) fn describe(options: &Options) -> Result<Option<String>> {
    practice::ensure_manageable(options)?;
    if !practice::is_practice_dir(&options.dir) {
        return Ok(None);
    }

    let machines: Vec<_> =
        practice::status(options)?.into_iter().map(|machine| machine.name).collect();
    let mut lines = vec![format!("This deletes {}, with:", options.dir.display())];
    if !machines.is_empty() {
        lines.push(format!("  the machines {}, and all their data", list(&machines)));
    }

    let backups = backup::default_dir(&options.dir.join(CLUSTER_FILE));
    match backup_names(&backups) {
        Ok(names) if names.is_empty() => {}
        Ok(names) => {
            lines.push(format!("  {} in {}:", count(names.len(), "backup"), backups.display()));
            lines.extend(names.iter().take(MAX_NAMED_BACKUPS).map(|name| format!("    {name}")));
            if names.len() > MAX_NAMED_BACKUPS {
                lines.push(format!("    and {} more", names.len() - MAX_NAMED_BACKUPS));
            }
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(_) => lines.push(format!("  any backups in {}", backups.display())),
    }

    lines.push("  the Debian image, the keys, and every other file in the folder".to_owned());
    Ok(Some(lines.join("\n")))
}

/// Newest first, because the names end with their time.
fn backup_names(dir: &Path) -> io::Result<Vec<String>> {
    let files = fs::read_dir(dir)?.flatten().map(|entry| entry.file_name());
    let snapshots = files.filter(|name| Path::new(name).extension().is_some_and(|end| end == "db"));
    let mut names: Vec<_> = snapshots.map(|name| sanitize::line(name.as_encoded_bytes())).collect();
    names.sort_by(|a, b| b.cmp(a));
    Ok(names)
}
