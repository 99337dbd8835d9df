//! Imports a running cluster, and checks what has to work without a takeover.

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use serde_json::Value;

use super::{
    lab::Lab,
    releases::PREVIOUS,
    run::RunOutput,
    scenario::{N1, Scenario},
};
use crate::shared::session::Session;

/// Runs `quorate import` on the first machine, without a terminal.
pub(crate) fn import(lab: &Lab, into: &Path, options: &[&str]) -> RunOutput {
    let arguments = import_arguments(lab, into);
    lab.quorate(
        &arguments.iter().map(String::as_str).chain(options.iter().copied()).collect::<Vec<_>>(),
    )
}

pub(crate) fn import_arguments(lab: &Lab, into: &Path) -> [String; 8] {
    let [into, identity, known_hosts] =
        [into.to_owned(), lab.dir().join("id_ed25519"), lab.dir().join("known_hosts")]
            .map(|path| path.display().to_string());
    let host = format!("root@{}", lab.address(N1));
    ["import", &host, "--into", &into, "--identity", &identity, "--known-hosts", &known_hosts]
        .map(str::to_owned)
}

/// Asserts that `status` describes the running members, and that a backup verifies.
pub(crate) fn assert_status_and_backup(cluster: &Scenario<'_>, dir: &Path) {
    let (lab, dir) = (cluster.lab(), dir.to_string_lossy());
    let status = lab.quorate(&["status", &dir, "--json"]);
    status.assert_exit(0);
    let status: Value = serde_json::from_str(&status.stdout).expect("JSON");
    assert_eq!(
        (&status["health"], &status["can_lose"]),
        (&"healthy".into(), &1.into()),
        "{status}"
    );
    let members = status["members"].as_array().expect("members");
    let first_status = cluster.status(N1);
    let id: u64 =
        first_status["header"]["member_id"].as_str().and_then(|id| id.parse().ok()).expect("an ID");
    assert_eq!(u64::from_str_radix(members[0]["id"].as_str().expect("an ID"), 16), Ok(id));
    assert_eq!(members.iter().filter(|member| member["leader"] == true).count(), 1, "{status}");
    for (member, node) in members.iter().zip(&cluster.nodes) {
        assert_eq!(
            (&member["name"], &member["version"]),
            (&(*node).into(), &first_status["version"])
        );
    }
    lab.quorate(&["backup", &dir]).assert_exit(0).assert_prints("SHA-256 verified");
}

/// The processes and files of all machines. Under another unit's name, a fingerprint includes the
/// data, which the client keeps changing.
fn state_without_data(cluster: &Scenario<'_>) -> Vec<String> {
    let fingerprints = cluster.lab().fingerprints();
    let lines = fingerprints.values().flat_map(|text| text.lines());
    let lines = lines.filter(|line| !line.contains("/var/lib/etcd/member/"));
    lines.map(str::to_owned).chain(cluster.pids()).collect()
}

/// Imports a cluster of [`PREVIOUS`] that needs a takeover. `keys` are the files that it may copy.
pub(crate) fn assert_imports(cluster: &Scenario<'_>, keys: &[&str]) {
    let (lab, parent) = (cluster.lab(), tempfile::tempdir().expect("a directory"));
    let (dir, before) = (parent.path().join("prod"), state_without_data(cluster));
    let private_keys = || {
        let files = fs::read_dir(&dir).expect("the folder").flatten();
        let is_key = |file: &fs::DirEntry| {
            fs::read_to_string(file.path()).is_ok_and(|text| text.contains("PRIVATE KEY"))
        };
        let mut names: Vec<_> = files.filter(is_key).map(|file| file.file_name()).collect();
        names.sort();
        names
    };
    import(lab, &dir, &["--yes"]).assert_exit(4).assert_prints("--copy-keys");
    assert!(private_keys().is_empty());
    import(lab, &dir, &["--copy-keys"])
        .assert_exit(0)
        .assert_prints("✓ Kept ")
        .assert_prints("Changes need a takeover");
    assert_eq!(private_keys(), keys);
    let mode = fs::metadata(dir.join(keys[0])).expect("a key").permissions().mode();
    assert_eq!(mode & 0o077, 0);
    assert_status_and_backup(cluster, &dir);

    let file = dir.join("cluster.toml");
    let text = fs::read_to_string(&file).expect("the file");
    let version = format!("version = \"{PREVIOUS}\"\n");
    assert!(text.contains(&version) && text.contains("snapshot-count = 5000"), "{text}");
    let plan = lab.quorate(&["plan", "prod", "--live"]);
    for node in &cluster.nodes {
        plan.assert_prints(&format!("Take over {node}"));
    }

    let mut session = Session::open(lab, &[], (80, 24));
    session.wait_for("3 of 3 up");
    session.answer("▸ prod", "\r");
    session.wait_for("All three members are up.");
    session.answer("▸ Take over", "\r");
    session.wait_for("▸ Run all steps");
    assert!(session.text().contains("Take over icc-etcd-"), "{}", session.text());
    session.press("q");
    session.wait_for_exit();
    assert_eq!(state_without_data(cluster), before);
}
