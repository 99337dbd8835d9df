//! A system's files in their own namespaces, with cgroup v2 only, and a route through slirp4netns.

use std::{
    fs,
    io::Read,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use super::script;
use crate::support::cgroup;

/// Moves into the cgroup `$1`, and runs the remaining arguments.
const IN_CGROUP: &str = r#"echo $$ >"$1/cgroup.procs" && shift && exec "$@""#;
const PATH: &str = "PATH=/usr/local/bin:/usr/bin";

pub(super) struct Userland {
    cgroup: PathBuf,
    /// `unshare` and slirp4netns.
    children: Vec<Child>,
    /// The ID of the first process.
    init: String,
}

impl Drop for Userland {
    fn drop(&mut self) {
        cgroup::remove(&self.cgroup);
        for child in &mut self.children {
            let _ = child.wait();
        }
    }
}

impl Userland {
    pub(super) fn start(dir: &Path, number: u8) -> Self {
        let cgroup = cgroup::path(&format!("quorate-test-computer-{number}"));
        // A killed run may have left it behind.
        cgroup::remove(&cgroup);
        fs::create_dir_all(cgroup.join("session")).expect("a cgroup");
        let mut userland = Self { cgroup, children: Vec::new(), init: String::new() };
        let namespaces =
            ["--mount", "--uts", "--ipc", "--net", "--cgroup", "--pid", "--kill-child"];
        let init = ["sh", "-c", include_str!("userland.sh")];
        let unshare = userland.spawn(dir, &[&["unshare"], &namespaces[..], &init].concat());
        let children = fs::read_to_string(format!("/proc/{unshare}/task/{unshare}/children"));
        children.expect("its first process").trim().clone_into(&mut userland.init);
        let init = userland.init.clone();
        userland.spawn(
            dir,
            &[
                "slirp4netns",
                "--configure",
                "--disable-host-loopback",
                "--ready-fd=1",
                &init,
                "tap0",
            ],
        );
        userland
    }

    /// Returns the process ID once it has printed something, as both programs do when they are ready.
    fn spawn(&mut self, dir: &Path, args: &[&str]) -> u32 {
        let mut command = script(IN_CGROUP, dir);
        command.arg(&self.cgroup).args(args).stdin(Stdio::null()).stdout(Stdio::piped());
        let mut child = command.spawn().expect("sh");
        let read = child.stdout.as_mut().expect("a pipe").read_exact(&mut [0]);
        let id = child.id();
        self.children.push(child);
        assert!(read.is_ok(), "{} has ended", args[0]);
        id
    }

    pub(super) fn command(&self, user: &str, text: &str) -> Command {
        let home = if user == "root" { "/root".to_owned() } else { format!("/home/{user}") };
        let mut command = script(IN_CGROUP, Path::new("/"));
        command.arg(self.cgroup.join("session"));
        command.args(["setsid", "--wait", "nsenter", "--all", "--target", &self.init]);
        command.args(["setpriv", "--reuid", user, "--regid", user, "--init-groups"]);
        let path = if user == "root" { format!("{PATH}:/usr/sbin") } else { PATH.to_owned() };
        command.args(["env", "-i", &path, &format!("HOME={home}"), &format!("USER={user}")]);
        command.args(["LANG=C.UTF-8", "bash", "-c", text]);
        command
    }
}
