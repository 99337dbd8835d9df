//! Keeps the program under test away from what this computer has of quorate, for reading and for
//! writing. `scripts/testing/isolate.sh` does the same for scripts.
//!
//! No variable replaces the default folder and subnet of `quorate practice`, so that command also
//! needs `--dir`, and `--subnet` to start machines.

use std::{
    env,
    ffi::OsStr,
    path::{Path, PathBuf},
    process::Command,
};

/// The program under test. `QUORATE_BIN` names another build of it, such as an older release that
/// a new test must fail on.
pub(crate) fn program() -> PathBuf {
    env::var_os("QUORATE_BIN").unwrap_or_else(|| env!("CARGO_BIN_EXE_quorate").into()).into()
}

/// The variables that move quorate's folders into `state`, and turn off the user's settings.
pub(crate) fn variables(state: &Path) -> [(&'static str, PathBuf); 7] {
    [
        ("QUORATE_STATE", state.to_owned()),
        // The wizard's machines, and the cluster of a command that names none.
        ("QUORATE_PRACTICE_DIR", state.join("practice")),
        // Downloaded releases.
        ("XDG_CACHE_HOME", state.join("cache")),
        // Practice machines without root.
        ("XDG_DATA_HOME", state.join("data")),
        // The record of `scripts/container`.
        ("XDG_STATE_HOME", state.join("scripts")),
        ("QUORATE_LOG", PathBuf::new()),
        ("QUORATE_NO_MOUSE", PathBuf::new()),
    ]
}

/// A command with these [`variables`]. `program` is quorate, or something that starts it.
pub(crate) fn command(program: impl AsRef<OsStr>, state: impl AsRef<Path>) -> Command {
    let mut command = Command::new(program);
    command.envs(variables(state.as_ref()));
    command
}
