//! The SSH command for a root shell whose streams stay out of sudo's I/O log.
//!
//! With `log_input` or `log_output`, sudo saves all that passes through a command's standard
//! streams. Scripts and their output have private keys, passwords and backups. sudo still
//! authenticates the user, and logs the command.

use itertools::Itertools;

/// Opens the pipes in the folder `$0`. Without 4, it would wait forever if the client has gone.
const OPEN_PIPES: &str =
    r#"exec 4<>"$0/in" <"$0/in" 4>&- >"$0/out" 2>"$0/err"; rm -rf "$0" 2>/dev/null"#;

/// The command for a client that answers sudo's prompts. `announce` is run as root when the shell is
/// ready. The client then sends the line `go`, and after that its scripts.
pub fn with_dialog(sudo_options: &str, announce: &str, go: &str) -> String {
    let relay = relay();
    format!(
        "exec sh -c '{relay}' sh {go} {sudo_options} sh -c '{OPEN_PIPES}; {announce} && exec sh -s'"
    )
}

/// The command for a client that sends its script at once. Root needs no sudo, and any other user
/// must need no password.
pub fn root_or_sudo() -> String {
    let relay = relay();
    format!(
        "exec sh -c '[ \"$(id -u)\" = 0 ] && exec sh -s; {relay}' sh '' -n sh -c '{OPEN_PIPES}; exec sh -s'"
    )
}

fn relay() -> String {
    let lines = include_str!("unlogged_sudo.sh").lines().map(str::trim);
    lines.filter(|line| !line.is_empty() && !line.starts_with('#')).join(" ")
}
