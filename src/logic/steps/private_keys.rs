//! Records the private keys that quorate installs on a node, and deletes them when the machine leaves.
//!
//! The record, [`KEY_LEDGER`], is a stored format. `installed SHA256 PATH` names a key that quorate has
//! written, and `last SHA256 PATH` one that it has kept as the last copy. `complete` says that the
//! record is as old as the node's setup. Releases up to 0.9 kept none, so without that line, a key
//! counts as quorate's if the cluster folder has it.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::files::DURABLE;
use crate::logic::{
    findings::{Diagnosis, Key, found, values},
    script::{
        LocalFile, Script, ScriptBuilder,
        layout::{CLIENT_KEY, KEY, KEY_LEDGER, ROOT_USER_KEY, STATE_DIR, profile_is_managed},
    },
    survey::Facts,
};

const PATHS: [&str; 3] = [KEY, CLIENT_KEY, ROOT_USER_KEY];

/// The private keys in the cluster folder, with their dated copies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FolderKeys {
    /// The SHA-256 of each key, in the form that a node gets.
    pub digests: BTreeSet<String>,
    /// Students or the owner of an imported cluster may have put the same keys on the nodes.
    pub are_also_others: bool,
}

/// Records that quorate installs `key` at the path that the shell word `target` expands to.
pub(crate) fn record(key: &LocalFile, target: &str) -> String {
    format!("echo installed {} {target} >>{KEY_LEDGER}\n", key.digest)
}

/// Begins the record of a node that has never been set up. Precedes the write of etcdctl's profile.
pub(super) fn begin_record() -> ScriptBuilder {
    Script::builder()
        .include(profile_is_managed())
        .line(format!("profile_is_managed || echo complete >>{KEY_LEDGER}"))
}

/// Ends the record after a reset, unless it protects a last copy.
pub(super) fn end_record() -> String {
    format!("grep -qs '^last ' {KEY_LEDGER} || rm -f {KEY_LEDGER}\n")
}

/// The names of the keys that `nodes` have, as a list for the user.
pub(crate) fn names<'a>(nodes: impl IntoIterator<Item = &'a Facts>) -> String {
    let nodes: Vec<_> = nodes.into_iter().collect();
    let is_used = |path: &&str| *path == KEY || nodes.iter().any(|facts| facts.has_file(path));
    PATHS.into_iter().filter(is_used).filter_map(|path| path.rsplit('/').next()).join(", ")
}

/// The SHA-256 of each key that a node uses.
pub(crate) fn in_use(facts: &Facts) -> impl Iterator<Item = &String> {
    PATHS.into_iter().filter_map(|path| facts.files.get(path))
}

/// Defines the shell functions `probe_keys` and `delete_keys`. The members that stay have the keys
/// in `on_members`.
pub(super) fn functions(folder: &FolderKeys, on_members: &BTreeSet<String>) -> ScriptBuilder {
    let presumed = folder.digests.iter().filter(|_| !folder.are_also_others).join(" ");
    Script::builder()
        .var("key_paths", PATHS.join(" "))
        .var("ledger", KEY_LEDGER)
        .var("state", STATE_DIR)
        .var("kept_elsewhere", folder.digests.union(on_members).join(" "))
        .var("presumed_installed", presumed)
        .include(profile_is_managed())
        .include(DURABLE)
        .include(include_str!("private_keys/functions.sh"))
}

/// Reports the keys that stay on a machine, from the output of `probe_keys`.
pub(crate) fn kept(machine: &str, probe_output: &[String]) -> Vec<Diagnosis> {
    let reasons =
        [("keeps foreign key ", Key::KEYS_KEPT), ("keeps last copy ", Key::KEYS_KEPT_LAST_COPY)];
    let findings = reasons.into_iter().filter_map(|(prefix, key)| {
        let files = probe_output.iter().filter_map(|line| line.strip_prefix(prefix)).join(", ");
        (!files.is_empty()).then(|| found(key, None, values!(member = machine, files = files)))
    });
    findings.collect()
}

#[cfg(test)]
mod tests {
    use std::{fs, path::PathBuf};

    use tempfile::TempDir;

    use super::*;
    use crate::{
        cluster::Digest,
        logic::script::{
            layout::{PROFILE, PROFILE_HEADER},
            node_shell,
        },
    };

    /// A directory that stands for a node's root.
    struct Node(TempDir);

    fn pem(name: &str) -> String {
        format!("-----BEGIN PRIVATE KEY-----\n{name}\n")
    }

    fn digests(names: &[&str]) -> BTreeSet<String> {
        names.iter().map(|name| Digest::of(pem(name).as_bytes()).to_string()).collect()
    }

    fn folder(names: &[&str]) -> FolderKeys {
        FolderKeys { digests: digests(names), are_also_others: false }
    }

    impl Node {
        fn new(has_record: bool) -> Self {
            let node = Self(TempDir::new().unwrap());
            fs::create_dir_all(node.path("/var/lib")).unwrap();
            if has_record {
                node.run(begin_record());
            }
            node.write(PROFILE, &format!("{PROFILE_HEADER}\n"));
            node
        }

        fn path(&self, path: &str) -> PathBuf {
            self.0.path().join(path.trim_start_matches('/'))
        }

        fn write(&self, path: &str, content: &str) {
            fs::create_dir_all(self.path(path).parent().unwrap()).unwrap();
            fs::write(self.path(path), content).unwrap();
        }

        fn install(&self, path: &str, name: &str) {
            let digest = Digest::of(pem(name).as_bytes());
            let key = LocalFile { path: PathBuf::new(), name: String::new(), bytes: 0, digest };
            self.run(record(&key, path));
            self.write(path, &pem(name));
        }

        /// Staged keys are below the state directory under their full path, so `/etc` becomes relative.
        fn run(&self, script: impl Into<String>) -> (bool, Vec<String>) {
            let script = script.into().replace("/etc/", "./etc/").replace("/var/", "./var/");
            let output = node_shell().args(["-c", &script]).current_dir(&self.0).output().unwrap();
            assert!(output.stderr.is_empty(), "{output:?}");
            let text = String::from_utf8(output.stdout).unwrap().replace("./", "/");
            (output.status.success(), text.lines().map(str::to_owned).collect())
        }

        /// Returns what the probe prints afterwards.
        fn leave(&self, folder: &FolderKeys, on_members: &[&str]) -> Vec<String> {
            let functions = functions(folder, &digests(on_members));
            assert!(self.run(functions.clone().line("delete_keys")).0);
            let (passes, output) = self.run(functions.line("probe_keys"));
            assert!(passes, "{output:?}");
            output
        }

        fn keys(&self) -> Vec<String> {
            self.run("grep -rl 'PRIVATE KEY' . | sort").1
        }
    }

    #[test]
    fn installed_keys_are_deleted_with_all_their_copies() {
        let node = Node::new(true);
        node.install(KEY, "old");
        node.install(KEY, "current");
        node.install(ROOT_USER_KEY, "root");
        node.install("/etc/owner/server.key", "current");
        for copy in [
            "/etc/etcd/kubernetes-key.pem.20270101T000000Z",
            "/etc/etcd/kubernetes-key.pem.20270101T000000Z.~1~",
            "/var/lib/quorate-node/old/etc/etcd/kubernetes-key.pem",
            "/var/lib/quorate-node.20270101T000000Z/saving/etc/etcd/kubernetes-key.pem",
        ] {
            node.write(copy, &pem("old"));
        }
        for temporary in [
            "/etc/etcd/.client-key.pem.new.7",
            "/etc/etcd/.quorate-switch",
            "/var/lib/quorate-node/new/etc/etcd/kubernetes-key.pem",
        ] {
            node.write(temporary, &pem("cut o"));
        }

        let folder = folder(&["current"]);
        assert!(!node.run(functions(&folder, &digests(&[])).line("probe_keys")).0);
        assert_eq!(node.leave(&folder, &["root"]), [""; 0]);
        assert_eq!(node.keys(), [""; 0]);
    }

    #[test]
    fn promise_4_a_key_that_someone_else_has_put_there_stays() {
        let node = Node::new(true);
        node.write(KEY, &pem("current"));
        node.install("/etc/home/kubernetes-key.pem", "current");
        for _ in 0..2 {
            let output = node.leave(&folder(&["current"]), &["current"]);
            assert_eq!(output, [format!("keeps foreign key {KEY}")]);
            assert_eq!(kept("n1", &output).len(), 1);
            assert_eq!(node.keys(), [KEY]);
        }
    }

    #[test]
    fn promise_4_the_last_copy_stays_even_once_it_is_renamed() {
        let node = Node::new(true);
        node.install(KEY, "current");
        assert_eq!(node.leave(&folder(&["other"]), &[]), [format!("keeps last copy {KEY}")]);

        let dated = format!("{KEY}.20270101T000000Z");
        node.run(format!("mv {KEY} {dated}; rm {PROFILE}\n{}", end_record()));
        assert_eq!(node.leave(&folder(&[]), &[]), [format!("keeps last copy {dated}")]);

        node.leave(&folder(&["current"]), &[]);
        assert_eq!(node.keys(), [""; 0]);
        assert!(!node.path(KEY_LEDGER).exists());
    }

    #[test]
    fn without_a_record_only_the_folders_keys_count_and_not_in_a_lab() {
        let earlier = format!("{KEY}.20260101T000000Z");
        for (are_also_others, expected) in [(false, vec![&*earlier]), (true, vec![KEY, &earlier])] {
            let node = Node::new(false);
            node.write(KEY, &pem("current"));
            node.write(&earlier, &pem("was in the way"));
            node.install(ROOT_USER_KEY, "root");
            node.leave(&FolderKeys { are_also_others, ..folder(&["current", "root"]) }, &[]);
            assert_eq!(node.keys(), expected);
        }
    }
}
