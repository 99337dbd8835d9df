//! The user and mount namespaces in which machines run without root.
//!
//! quorate runs itself again inside them, as it otherwise does through sudo. There, the user is
//! root, and the machines' other users are the user's subordinate IDs (subuid(5)).
//!
//! Only the boot differs: `unshare` and a short script replace systemd-nspawn, which expects real
//! root. The wizard stays outside the namespace, and gets its sockets from a process inside, so it
//! reaches both practice machines and real servers.

use std::{env, fs, path::Path, process::Command, sync::LazyLock};

use super::{lab_dir::LabDir, machine::SHUTDOWN_TIMEOUT, network::holder};

/// Tells this namespace from that of an unprivileged container, whose root user takes the usual way.
const INSIDE_ENV: &str = "QUORATE_IN_NAMESPACE";

static OWNER: LazyLock<Option<u32>> = LazyLock::new(|| {
    env::var_os(INSIDE_ENV)?;
    root_outside(&fs::read_to_string("/proc/self/uid_map").ok()?)
});

/// Returns the user's real ID if this process is inside the namespace.
pub(super) fn owner() -> Option<u32> {
    *OWNER
}

/// Returns the unprivileged user that root is mapped to (`user_namespaces(7)`).
fn root_outside(uid_map: &str) -> Option<u32> {
    uid_map.lines().find_map(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        ["0", outside, "1"] => outside.parse().ok().filter(|uid| *uid != 0),
        _ => None,
    })
}

/// Returns a command that runs `program` in the namespaces of the machines in `dir`, or in new ones
/// if the machines are off. The network is still this computer's, for downloads.
pub fn in_namespace(dir: &Path, program: &Path) -> Command {
    let mut command = Command::new("env");
    // A user's PATH lacks root's programs, such as pivot_root.
    let mut path = env::var_os("PATH").unwrap_or_else(|| "/usr/bin:/bin".into());
    path.push(":/usr/sbin:/sbin");
    command.env("PATH", path).env(INSIDE_ENV, "1");

    // Machines get their cgroups below this scope, and systemd ends it with its last process.
    if has_user_systemd() {
        command.args(["systemd-run", "--user", "--scope", "--quiet", "--collect"]);
        command.arg("--property=Delegate=yes");
        // At a shutdown, every process gets this signal. It halts a machine's systemd, which would
        // take SIGTERM as a request to restart itself (systemd(1), SIGNALS).
        command.arg("--property=KillSignal=SIGRTMIN+3");
        command.arg(format!("--property=TimeoutStopSec={}", SHUTDOWN_TIMEOUT.as_secs()));
    }

    if let Some(holder) = LabDir::open(dir).and_then(|lab_dir| holder::find(lab_dir.dir())) {
        command.args(["nsenter", "--user", "--mount", "--preserve-credentials", "--target"]);
        command.arg(holder.pid.to_string());
        // Entering a mount namespace resets the working directory.
        if let Ok(dir) = env::current_dir() {
            command.args(["env", "--chdir"]).arg(dir);
        }
    } else {
        command.args(["unshare", "--map-root-user", "--map-auto"]);
        command.args(["--mount", "--propagation=slave"]);
    }
    command.arg(program);
    command
}

fn has_user_systemd() -> bool {
    env::var_os("XDG_RUNTIME_DIR")
        .is_some_and(|dir| Path::new(&dir).join("systemd/private").exists())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_user_mapped_to_root_is_an_owner() {
        assert_eq!(root_outside("   1 100000 65535\n   0   1000     1\n"), Some(1000));
        assert_eq!(root_outside("0 0 4294967295\n"), None, "real root");
        assert_eq!(root_outside("0 100000 65536\n"), None, "a container");
    }
}
