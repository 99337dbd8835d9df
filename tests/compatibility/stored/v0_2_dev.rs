//! What commit 7119d78, between 0.1 and 0.2, stored, opened by today's program.
//!
//! That program set up a cluster of three from `cluster.toml`, and repaired icc-etcd-3 after its data
//! was deleted. It wrote the other files.

use std::path::{Path, PathBuf};

use quorate::{
    cluster::{Cluster, EtcdVersion, etcd::Source},
    logic::{record::RunOutcome, run_view::table},
    runtime::history::cluster_lock,
    ui::screen::PageId,
};

use super::{folded, resume_draft, screen, text};

/// Name, member ID and peer URL, after the repair.
const MEMBERS: [[&str; 3]; 3] = [
    ["icc-etcd-1", "fdddea90ceef752c", "https://198.18.55.32:2380"],
    ["icc-etcd-2", "3d1072acf3f2cbc5", "https://198.18.55.33:2380"],
    ["icc-etcd-3", "c6c4b628ed181c5c", "https://198.18.55.34:2380"],
];

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.2-dev").join(name)
}

#[test]
fn the_cluster_file_keeps_its_release_settings_and_client_ca() {
    let here = Path::new("/here");
    let cluster = Cluster::parse(&text(&sample("cluster.toml")), here, None).unwrap();
    assert_eq!(cluster.members.len(), MEMBERS.len());
    assert_eq!(cluster.etcd.version, Some(EtcdVersion::new(3, 6, 17)));
    assert_eq!(cluster.etcd.source, Source::Folder(here.join("releases")));
    assert_eq!(cluster.etcd.client_ca, Some(here.join("client-ca.pem")));
    let settings: Vec<_> =
        cluster.etcd.settings.iter().map(|(flag, value)| format!("{flag}={value}")).collect();
    assert_eq!(settings, ["auto-compaction-retention=1h", "quota-backend-bytes=4294967296"]);
}

#[test]
fn the_lock_names_the_cluster_and_its_members() {
    let lock = cluster_lock::read(&sample("cluster.toml")).unwrap().unwrap();
    assert_eq!(lock.cluster.to_string(), "389eb77955b18410");
    let members = lock
        .members
        .iter()
        .map(|member| [member.name.clone(), member.id.to_string(), member.peer_urls.join(",")]);
    assert_eq!(members.collect::<Vec<_>>(), MEMBERS);
}

#[test]
fn the_log_of_a_repair_loses_nothing_and_ends_with_the_new_member() {
    let log = sample("repair.ndjson");
    let run = folded(&log);
    assert_eq!((run.ended, run.is_confirmed()), (Some(RunOutcome::Succeeded), true));
    let table = table::observed(&run).unwrap();
    for member in MEMBERS {
        let is_its_row = |line: &str| member.iter().all(|cell| line.contains(cell));
        assert!(table.lines().any(is_its_row), "{member:?}: {table}");
    }
}

#[test]
fn a_wizard_draft_keeps_its_version_and_source() {
    let model = resume_draft(&sample("wizard.json"));
    assert_eq!(model.page, PageId::ETCD);
    let shown = screen(&model);
    assert!(shown.contains("3.5.36") && shown.contains("prod/releases"), "{shown}");
}
