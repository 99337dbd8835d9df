//! A temporary user without sudo, deleted when the test ends.

use std::{
    fs,
    os::unix::fs::chown,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};

use super::{
    cgroup,
    lab::{Lab, program},
    run::RunOutput,
};
use crate::shared::session::Session;

/// Moves into the cgroup `$1` unless that is empty, and runs the remaining arguments as the user `$2`
/// with the home `$3`. A user without machines falls back to those in the system's folder, so an empty
/// one covers it.
const LOG_IN: &str = r#"set -e
[ -z "$1" ] || echo $$ >"$1/cgroup.procs"
user=$2 home=$3; shift 3; cd "$home"
exec unshare --mount --propagation slave sh -ec '
  [ ! -d "$0" ] || mount -n -t tmpfs -o ro,mode=755 tmpfs "$0"
  exec "$@"' /var/lib/quorate \
  setpriv --reuid "$user" --regid "$user" --init-groups env -i HOME="$home" USER="$user" \
  PATH="$home/bin:/usr/bin:/bin" LANG=C.UTF-8 TERM=xterm-256color "$@"
"#;

pub(crate) struct User {
    pub(crate) name: String,
    pub(crate) home: PathBuf,
    /// Delegated to the user, as a systemd user instance would. This computer may not run systemd.
    cgroup: PathBuf,
    /// Whether the user's commands run in that cgroup.
    pub(crate) is_delegated: bool,
}

impl Drop for User {
    fn drop(&mut self) {
        self.remove();
    }
}

impl User {
    /// The user has subordinate IDs, and a home beside the lab with a copy of the program.
    pub(crate) fn create(lab: &Lab) -> Self {
        let name = format!("quorate-test-{}", lab.network());
        let (home, cgroup) = (lab.dir().with_file_name("home"), cgroup::path(&name));
        let user = Self { name, home, cgroup, is_delegated: true };
        // A killed run may have left the user behind.
        user.remove();
        let home = user.home.to_str().expect("a plain path");
        run("useradd", &["--create-home", "--user-group", "--home-dir", home, &user.name]);
        fs::create_dir(user.home.join("bin")).expect("a folder");
        fs::copy(program(), user.home.join("bin/quorate")).expect("a copy of the program");
        fs::create_dir(&user.cgroup).expect("a cgroup");
        let uid = run("id", &["-u", &user.name]).parse().expect("a user ID");
        for name in ["", "cgroup.procs", "cgroup.threads", "cgroup.subtree_control"] {
            chown(user.cgroup.join(name), Some(uid), None).expect("a delegated cgroup");
        }
        user
    }

    fn remove(&self) {
        cgroup::remove(&self.cgroup);
        // Both fail if there is nothing to remove. `--force` disregards zombies.
        let _ = Command::new("userdel").args(["--force", &self.name]).output();
        let _ = fs::remove_dir_all(&self.home);
    }

    pub(crate) fn has_processes(&self) -> bool {
        cgroup::has_processes(&self.cgroup)
    }

    /// The cgroups that the user has created.
    pub(crate) fn cgroups(&self) -> Vec<PathBuf> {
        let entries = fs::read_dir(&self.cgroup).expect("the cgroup").flatten();
        entries.map(|entry| entry.path()).filter(|path| path.is_dir()).collect()
    }

    pub(crate) fn remove_subordinate_ids(&self) {
        let all = "1-4294967294";
        run("usermod", &["--del-subuids", all, "--del-subgids", all, &self.name]);
    }

    /// The arguments with which `sh` runs `script` as this user.
    pub(crate) fn sh_args<'a>(&'a self, script: &'a str) -> Vec<&'a str> {
        let text = |path: &'a Path| path.to_str().expect("a plain path");
        let cgroup = if self.is_delegated { text(&self.cgroup) } else { "" };
        vec!["-c", LOG_IN, "sh", cgroup, &self.name, text(&self.home), "sh", "-c", script]
    }

    /// Runs a script to completion, without a terminal.
    pub(crate) fn sh(&self, script: &str) -> RunOutput {
        output_of(Command::new("setsid").arg("sh").args(self.sh_args(script)))
    }

    pub(crate) fn terminal(&self, script: &str) -> Session {
        Session::start(Path::new("/bin/sh"), &self.sh_args(&format!("exec {script}")), (80, 24))
    }
}

pub(crate) fn output_of(command: &mut Command) -> RunOutput {
    let started_at = Instant::now();
    let output = command.stdin(Stdio::null()).output().expect("the command starts");
    RunOutput::new(&output, started_at.elapsed())
}

fn run(program: &str, args: &[&str]) -> String {
    output_of(Command::new(program).args(args)).assert_exit(0).stdout.trim().to_owned()
}
