//! A backup of a test cluster, with the keys that a restore has to bring back.

use serde_json::{Value, json};

use super::scenario::{N1, Scenario};

/// Written after the backup, so no restored member may have it.
const LATER_KEY: &str = "writes/later";
const READ_KEYS: &str = "etcdctl get writes/ --prefix";

pub(crate) struct Backup {
    pub(crate) path: String,
    /// The output of `quorate backup --json`.
    pub(crate) json: Value,
    keys: String,
}

impl Backup {
    /// Backs up under a writing client, and then writes one more key.
    pub(crate) fn take(cluster: &Scenario<'_>, options: &[&str]) -> Self {
        let client = cluster.client();
        let args = [&["backup", cluster.save(), "--json"], options].concat();
        let run = cluster.lab().quorate(&args);
        let json: Value = serde_json::from_str(&run.assert_exit(0).stdout).expect("JSON");
        cluster.assert_healthy(client);
        Self::with_keys(cluster, json)
    }

    /// Backs up what a client has written earlier. With `--json`, quorate would ask for no password.
    pub(crate) fn take_in_terminal(cluster: &Scenario<'_>) -> Self {
        let run = cluster.lab().quorate(&["backup", cluster.save(), "--quiet", "--rehearse"]);
        let path = run.assert_exit(0).stdout.lines().next().expect("a path");
        Self::with_keys(cluster, json!({"backup": {"path": path, "revision": cluster.revision()}}))
    }

    fn with_keys(cluster: &Scenario<'_>, json: Value) -> Self {
        let revision = &json["backup"]["revision"];
        let keys = cluster.lab().run_on(N1, &format!("{READ_KEYS} --rev {revision}\n"));
        assert!(keys.lines().count() > 20, "{keys}");
        let path = json["backup"]["path"].as_str().expect("a path").to_owned();
        Self::write_later_key(cluster);
        Self { path, json, keys }
    }

    pub(crate) fn write_later_key(cluster: &Scenario<'_>) {
        cluster.lab().run_on(N1, &format!("etcdctl put {LATER_KEY} lost\n"));
    }

    pub(crate) fn restore_command(&self) -> [&str; 4] {
        ["restore", &self.path, "--confirm", "practice"]
    }

    /// Asserts that every member serves exactly the keys of the backup.
    #[track_caller]
    pub(crate) fn assert_restored(&self, cluster: &Scenario<'_>) {
        cluster.await_serving(&cluster.nodes);
        for keys in cluster.on(&cluster.nodes, &format!("{READ_KEYS}\n")) {
            assert_eq!(keys, self.keys);
        }
        cluster.assert_hashes_agree();
    }
}

/// Asserts that a client which has seen `revision` is told to read everything again.
#[track_caller]
pub(crate) fn assert_watch_is_compacted(cluster: &Scenario<'_>, revision: u64) {
    assert!(cluster.revision() > revision);
    let watch = format!("timeout 20 etcdctl watch writes/ --prefix --rev {revision} 2>&1 || :\n");
    let output = cluster.lab().run_on(cluster.nodes[0], &watch);
    assert!(output.contains("required revision has been compacted"), "{output}");
}
