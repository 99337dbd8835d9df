//! The file that `after_file` names. It keeps a backup command, with any password in it, out of git.

use std::{io, path::Path};

use crate::{
    base::{
        atomic_file,
        input_file::{FileKind, read_text},
    },
    cluster::backup::AfterCommand,
    pki::gitignore,
};

/// The name that `import` gives the file.
pub(crate) const NAME: &str = "backup-after";

/// Saves `command` as [`NAME`] in `dir`, for this user alone.
pub(crate) fn save(dir: &Path, command: &AfterCommand) -> io::Result<()> {
    ignore(dir, NAME)?;
    let text = format!("{}\n", command.reveal());
    atomic_file::write_with_mode(&dir.join(NAME), text.as_bytes(), 0o600)
}

/// Keeps the file `name` in `dir`, and an editor's copies of it, out of git.
pub(crate) fn ignore(dir: &Path, name: &str) -> io::Result<()> {
    let patterns = [name.to_owned(), format!("{name}.*"), format!("{name}~")];
    gitignore::append(dir, "The backup command", patterns.iter().map(String::as_str))
}

/// # Errors
/// If the file cannot be read, or is blank. The next `up` would otherwise end the off-site copies.
pub(crate) fn read(path: &Path) -> io::Result<AfterCommand> {
    AfterCommand::new(&read_text(path, FileKind::SHELL_METADATA)?)
        .ok_or_else(|| io::Error::other("it has no command"))
}
