//! A reader who follows `docs/access.md`.

use std::{path::Path, process::Command};

use super::{
    lab::Lab,
    run::RunOutput,
    scenario::{N1, Scenario},
};
use crate::shared::commands::text;

pub(crate) const PAGE: &str = "docs/access.md";
/// The password that the reader types for every user.
pub(crate) const PASSWORD: &str = "secret";
/// The page's `SCOPE`.
pub(crate) const SCOPE: &str = "demo";

/// A page's text from `heading` to the next one.
pub(crate) fn section(page: &str, heading: &str) -> String {
    let text = text(page);
    let (_, rest) = text.split_once(&format!("\n## {heading}\n")).expect("the heading");
    rest.split("\n## ").next().expect("a section").to_owned()
}

/// The lines in a section's code blocks.
pub(crate) fn commands(page: &str, heading: &str) -> Vec<String> {
    let section = section(page, heading);
    let blocks = section.split("```").skip(1).step_by(2);
    let lines = blocks.flat_map(|block| block.lines().skip(1)).map(str::trim);
    lines.filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// The commands in a remedy: those in backticks, and the one after its last colon.
pub(crate) fn advised_commands(run: &RunOutput, start: &str) -> Vec<String> {
    let output = run.output();
    let line = output.lines().find(|line| line.contains(start));
    let line = line.unwrap_or_else(|| panic!("{start}: {output}"));
    let quoted = line.split('`').skip(1).step_by(2);
    let last = line.rsplit_once("on a node: ").map(|(_, command)| command);
    quoted.chain(last).map(str::to_owned).collect()
}

/// Runs the two commands with which a refusal offers the nodes a certificate for the user root.
#[track_caller]
pub(crate) fn install_root_user_as_advised(lab: &Lab, refusal: &RunOutput) {
    for command in &advised_commands(refusal, "--root-user")[..2] {
        let args = command.split(' ').skip(1).chain(["--plain", "--yes"]);
        lab.quorate(&args.collect::<Vec<_>>()).assert_exit(0);
    }
}

/// Runs a shell command on this computer.
#[track_caller]
pub(crate) fn shell(dir: &Path, script: &str) {
    let output = Command::new("sh").args(["-ec", script]).current_dir(dir).output().expect("sh");
    assert!(output.status.success(), "{script}: {output:?}");
}

/// These need a folder from [`Scenario::copy_with_certificates`].
impl Scenario<'_> {
    /// Creates the certificates that are missing.
    pub(crate) fn issue_missing(&self) {
        self.run(&["certs", "issue", "--into", &self.path("").display().to_string()])
            .assert_exit(0);
    }

    /// Runs quorate's commands on this computer, and etcdctl's on a node. Each has to succeed.
    #[track_caller]
    pub(crate) fn follow(&self, commands: &[impl AsRef<str>]) {
        assert!(!commands.is_empty(), "nothing to follow");
        self.save();
        for command in commands {
            let command = command.as_ref().replace("SCOPE", SCOPE);
            println!("$ {command}");
            if let Some(args) = command.strip_prefix("quorate ") {
                let folder = self.path("").display().to_string();
                let args = args.replace("icc-etcd/", &folder);
                let args = args.split(' ').chain(["--plain", "--yes"]);
                self.lab().quorate(&args.collect::<Vec<_>>()).assert_exit(0);
            } else if command.contains("user add") && !command.contains("--no-password") {
                self.lab()
                    .run_on(N1, &format!("echo {PASSWORD} | {command} --interactive=false\n"));
            } else {
                self.lab().run_on(N1, &format!("set -e; {command}\n"));
            }
        }
    }

    /// Turns authentication on as the manual of version 0.4 said: the gateway's `users` become root.
    pub(crate) fn follow_old_manual(&self, users: &[&str]) {
        self.follow(&["etcdctl user add root", "etcdctl user grant-role root root"]);
        for user in users {
            // etcdctl 3.3 has no --no-password.
            self.follow(&[
                format!("etcdctl user add {user}"),
                format!("etcdctl user grant-role {user} root"),
            ]);
        }
        self.follow(&[
            "etcdctl user add patroni",
            "etcdctl role add patroni",
            "etcdctl role grant-permission patroni --prefix readwrite /service/SCOPE/",
            "etcdctl user grant-role patroni patroni",
            "etcdctl auth enable",
        ]);
    }

    /// Starts the timer's service on every member, and takes a backup from this computer.
    #[track_caller]
    pub(crate) fn assert_backups_work(&self, members: &[&str]) {
        for node in members {
            let script = "systemctl start quorate-backup; cat /var/lib/quorate-node/backup\n";
            let state = self.lab().run_on(node, script);
            assert!(state.ends_with(" ok"), "{node}: {state}");
        }
        self.run(&["backup"]).assert_exit(0);
    }
}
