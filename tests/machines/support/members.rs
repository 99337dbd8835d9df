//! Cluster files that tests edit.

use std::{
    fs,
    path::{Path, PathBuf},
};

use tempfile::TempDir;

use super::{fixture::Stage, lab::Lab, run::RunOutput};

/// Allows applying a cluster file that reverts a newer file's changes.
pub(crate) const ACCEPT_OLDER_FILE: &str = "--accept-older-file";

/// A temporary cluster file that lists a subset of the lab's machines.
pub(crate) struct Members {
    _dir: TempDir,
    file: String,
    text: String,
}

impl Members {
    /// The file of the cluster that the test starts with, and its `cluster.lock`.
    pub(crate) fn prepared(lab: &Lab) -> Self {
        let Stage::Cluster { members } = lab.fixture().stage else {
            panic!("this test does not start with a cluster")
        };
        let file = Self::first(lab, members);
        fs::copy(lab.dir().join("cluster.lock"), file.lock()).expect("cluster.lock");
        file
    }

    pub(crate) fn lock(&self) -> PathBuf {
        Path::new(&self.file).with_extension("lock")
    }

    pub(crate) fn first(lab: &Lab, count: usize) -> Self {
        Self::of(lab, &(1..=count).map(|n| format!("icc-etcd-{n}")).collect::<Vec<_>>())
    }

    pub(crate) fn of(lab: &Lab, nodes: &[String]) -> Self {
        let dir = TempDir::new().expect("a directory");
        let file = dir.path().join("cluster.toml");
        let text = Self::text(lab, nodes);
        fs::write(&file, &text).expect("a file");
        Self { file: file.display().to_string(), text, _dir: dir }
    }

    pub(crate) fn file(&self) -> &str {
        &self.file
    }

    /// Rewrites the file with these members.
    pub(crate) fn set_members(&self, lab: &Lab, nodes: &[&str]) {
        self.write(lab, &nodes.iter().map(|&node| node.to_owned()).collect::<Vec<_>>(), "");
    }

    /// Rewrites the file with these members, preceded by `lines`.
    pub(crate) fn write(&self, lab: &Lab, nodes: &[String], lines: &str) {
        let text =
            Self::text(lab, nodes).replacen("[[members]]", &format!("{lines}\n[[members]]"), 1);
        fs::write(&self.file, text).expect("a file");
    }

    fn text(lab: &Lab, nodes: &[String]) -> String {
        let text = fs::read_to_string(lab.file()).expect("the cluster file");
        let (head, members) = text.split_once("[[members]]").expect("members");
        let is_wanted = |part: &&str| nodes.iter().any(|n| part.contains(&format!("\"{n}\"")));
        let members: Vec<_> = members.split("[[members]]").filter(is_wanted).collect();
        format!("{head}[[members]]{}", members.join("[[members]]"))
    }

    /// Replaces the extra lines in the `[etcd]` table.
    pub(crate) fn set_etcd_options(&self, lines: &str) {
        let data_dir = self.text.lines().find(|line| line.starts_with("data_dir")).expect("a line");
        let text = self.text.replace(data_dir, &format!("{data_dir}\n{lines}"));
        fs::write(&self.file, text).expect("a file");
    }

    pub(crate) fn set_data_dir(&self, dir: &str) {
        let text = fs::read_to_string(&self.file).expect("the file");
        let line = text.lines().find(|line| line.starts_with("data_dir")).expect("a line");
        fs::write(&self.file, text.replace(line, &format!("data_dir = \"{dir}\"")))
            .expect("a file");
    }

    pub(crate) fn set_ssh_user(&self, user: &str) {
        let text = fs::read_to_string(&self.file).expect("the file");
        let text = text.replace("user = \"root\"", &format!("user = \"{user}\""));
        fs::write(&self.file, text).expect("a file");
    }

    /// Points the file at the certificates in `folder`.
    pub(crate) fn use_certificates(&self, lab: &Lab, folder: &Path) {
        let text = fs::read_to_string(&self.file).expect("the file");
        let old = |name: &str| lab.dir().join(name).display().to_string();
        let new = |name: &str| folder.join(name).display().to_string();
        let names = ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"];
        let text = names.iter().fold(text, |text, name| text.replace(&old(name), &new(name)));
        fs::write(&self.file, text).expect("a file");
    }

    /// Removes the prefix `icc-` from all member names.
    pub(crate) fn rename(&self) {
        let text = fs::read_to_string(&self.file).expect("the file");
        fs::write(&self.file, text.replace("name = \"icc-", "name = \"")).expect("a file");
    }

    /// Changes a member's address in the file.
    pub(crate) fn set_address(&self, lab: &Lab, node: &str, address: &str) {
        let text = fs::read_to_string(&self.file).expect("the file");
        let text = text.replace(&format!("\"{}\"", lab.address(node)), &format!("\"{address}\""));
        fs::write(&self.file, text).expect("a file");
    }

    pub(crate) fn add_client_address(&self, node: &str, address: &str) {
        let text = fs::read_to_string(&self.file).expect("the file");
        let name = format!("name = \"{node}\"\n");
        let text = text.replace(&name, &format!("{name}client_address = \"{address}\"\n"));
        fs::write(&self.file, text).expect("a file");
    }

    /// Issues certificates for the members into a new directory.
    pub(crate) fn issue(&self, lab: &Lab, options: &[&str]) -> TempDir {
        let folder = TempDir::new().expect("a directory");
        let into = folder.path().display().to_string();
        lab.quorate(&[&["certs", "issue", &self.file, "--into", &into], options].concat())
            .assert_exit(0);
        folder
    }

    pub(crate) fn replace(&self, lab: &Lab, node: &str) -> RunOutput {
        let args = ["replace", node, &self.file, "--plain", "--yes", "--accept-new-host-keys"];
        lab.quorate(&args)
    }

    pub(crate) fn up(&self, lab: &Lab, options: &[&str]) -> RunOutput {
        lab.quorate(&[&["up", &self.file, "--plain", "--yes"], options].concat())
    }

    pub(crate) fn restart(&self, lab: &Lab) {
        lab.quorate(&["restart", &self.file, "--plain", "--yes"]).assert_exit(0);
    }

    /// Stops the members, and moves their data aside.
    pub(crate) fn reset(&self, lab: &Lab) {
        lab.quorate(&["reset", &self.file, "--plain", "--confirm", "practice"]).assert_exit(0);
    }

    pub(crate) fn check(&self, lab: &Lab) -> RunOutput {
        lab.quorate(&["check", &self.file, "--plain"])
    }
}
