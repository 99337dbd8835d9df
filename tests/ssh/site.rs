//! A user's home directory with a cluster file, and the servers that are its nodes.

use std::{env, fmt::Write as _, fs, path::PathBuf, process::Output};

use tempfile::TempDir;

use super::{server::Server, wizard};
use crate::shared::session::isolation;

/// ssh knows the servers as `etcd-1` and so on, with their host keys. They accept `~/key`, and
/// `~/locked`, which has a passphrase. `~/.ssh/id` and the agent at `~/agent` do not exist yet.
pub(crate) struct Site {
    pub(crate) servers: Vec<Server>,
    pub(crate) home: TempDir,
}

impl Site {
    /// The first `nodes` servers are members. In `ssh_config`, `~` is the home directory.
    pub(crate) fn new(sshd_configs: &[&str], nodes: usize, ssh_config: &str) -> Self {
        let servers = (1..)
            .zip(sshd_configs)
            .map(|(n, config)| Server::start_at(&format!("127.0.8.{n}"), config));
        let servers: Vec<_> = servers.collect();
        let site = Self { home: wizard::home(&servers, ""), servers };

        let mut config = format!(
            "{ssh_config}\nHost *\nUser alice\nIdentityFile ~/.ssh/id\nIdentityAgent ~/agent\n\
 UserKnownHostsFile ~/.ssh/known_hosts\nKexAlgorithms curve25519-sha256\n"
        );
        let mut cluster = "version = 1\nname = 'site'\ntoken = 'site-0'\n[tls]\nca = 'ca.pem'\n\
                           cert = 'kubernetes.pem'\nkey = 'kubernetes-key.pem'\n"
            .to_owned();
        let mut script =
            format!("cp {0}/key* {0}/locked* .\n", site.servers[0].folder.path().display());
        for (n, server) in (1..).zip(&site.servers) {
            let (ip, port) = (server.address.ip(), server.address.port());
            let _ = writeln!(config, "Host etcd-{n}\nHostName {ip}\nPort {port}");
            if n <= nodes {
                let _ = writeln!(
                    cluster,
                    "[[members]]\nname = 'n{n}'\naddress = '{ip}'\nssh_host = 'etcd-{n}'"
                );
            }
            let folder = server.folder.path().display();
            let _ =
                writeln!(script, "ln -s {folder} server{n}; cat key.pub >>server{n}/authorized");
            server.sudoers("alice ALL=(ALL:ALL) NOPASSWD: ALL");
        }
        fs::write(
            site.file(".ssh/config"),
            config.replace('~', site.home.path().to_str().unwrap()),
        )
        .unwrap();
        fs::create_dir(site.file(".site")).unwrap();
        fs::write(site.file(".site/cluster.toml"), cluster).unwrap();
        site.shell(&script);
        site.shell(
            "cat server*/known_hosts >.ssh/known_hosts; quorate certs issue .site/ --into .site",
        );
        site
    }

    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    /// Runs commands in the home directory, without a terminal.
    pub(crate) fn try_shell(&self, script: &str) -> Output {
        let programs = isolation::program().with_file_name("");
        let path = format!(
            "{}:{}:{}",
            self.file("bin").display(),
            programs.display(),
            env::var("PATH").unwrap()
        );
        let mut shell = isolation::command("setsid", self.file("state"));
        shell.args(["-w", "sh", "-ec", script]).current_dir(&self.home);
        shell.env("HOME", self.home.path()).env("PATH", path);
        shell.env("SSH_AUTH_SOCK", self.file("agent")).output().unwrap()
    }

    pub(crate) fn shell(&self, script: &str) {
        let output = self.try_shell(script);
        assert!(output.status.success(), "{script}: {output:?}");
    }

    /// Runs a command of quorate on the cluster, without a terminal. Returns its output as one line.
    pub(crate) fn unattended(&self, command: &str) -> String {
        let output = self.try_shell(&format!("quorate {command} .site/ 2>&1"));
        String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// The number of lines that start with `text`, in each server's log.
    pub(crate) fn count(&self, text: &str) -> Vec<usize> {
        self.servers.iter().map(|server| server.count(text)).collect()
    }
}
