//! The `quorate practice` commands that messages advise. Without the right `--dir`, such a command
//! would act on another set of machines.

use std::path::Path;

use super::mode::custom_dir;
use crate::logic::script::quote;

/// The command that runs `subcommand` on the machines in `dir`. Without a subcommand, it opens the
/// wizard.
pub fn advised_command(subcommand: Option<&str>, dir: &Path) -> String {
    command_line(subcommand, custom_dir(dir))
}

/// The pure part of [`advised_command`], for callers that already know the [`custom_dir`].
pub fn command_line(subcommand: Option<&str>, custom_dir: Option<&Path>) -> String {
    let dir_option = custom_dir.map(|dir| format!("--dir {}", quote(&dir.to_string_lossy())));
    let parts = [Some("quorate practice"), subcommand, dir_option.as_deref()];
    parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
}
