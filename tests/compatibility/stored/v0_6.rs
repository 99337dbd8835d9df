//! What release 0.6.0 stored.
//!
//! In `operator/`, `up --move-aside --confirm` has ended a cluster with a key, and set up a new one.
//! That has got Patroni and a backup, and the plan for a new setting is saved.

use std::path::{Path, PathBuf};

use quorate::{
    logic::record::RunOutcome,
    runtime::history::{cluster_lock, connections},
    ui::screen::{PageId, wizard::answers::etcd},
};

use super::{
    assert_has_line, assert_plans_saved_members, folded, lines, resume_draft, says, screen,
};

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.6").join(name)
}

#[test]
fn a_wizard_draft_opens_with_all_its_answers() {
    let model = resume_draft(&sample("wizard.json"));
    assert_eq!(model.page, PageId::ETCD);
    assert_eq!(
        lines(&model),
        ["db1.localhost 127.0.9.1:1", "127.0.8.2:1 -i '~/keys/db2'", "127.0.9.3:1"]
    );

    let cluster = etcd::cluster(&model.answers).unwrap();
    assert_eq!(cluster.login.user.as_deref(), Some("deploy"));
    assert_eq!(cluster.members[1].ssh_host.as_deref(), Some("127.0.8.2"));
}

#[test]
fn a_draft_of_the_first_page_keeps_its_typo_and_drops_the_unused_rows() {
    let model = resume_draft(&sample("wizard-nodes.json"));
    assert_eq!(lines(&model), ["127.0.9.1:1", "127.0.9.22380"]);

    let shown = screen(&model);
    assert!(shown.contains("icc-etcd-2") && shown.contains("changes it to 127.0.9.2."), "{shown}");
}

#[test]
fn the_log_of_starting_over_loses_nothing_and_ends_with_the_members() {
    let log = sample("operator/start-over.ndjson");
    assert_eq!(folded(&log).ended, Some(RunOutcome::Succeeded));

    let replay = says(&tempfile::tempdir().unwrap(), &["replay", log.to_str().unwrap(), "--plain"]);
    assert_has_line(&replay, &["store.service"]);
    assert_has_line(&replay, &["bccdab4a75402957", "started", "icc-etcd-2"]);
}

#[test]
fn an_operators_folder_keeps_its_cluster_and_its_application() {
    let cluster_file = sample("operator/cluster.toml");
    let lock = cluster_lock::read(&cluster_file).unwrap().unwrap();
    assert_eq!((lock.cluster.to_string().as_str(), lock.serial), ("c84bc0919943956d", Some(0)));

    let [patroni] = connections::read(&cluster_file).unwrap().try_into().unwrap();
    assert_eq!(patroni.client.label(), "patroni");
    assert_eq!((patroni.way_in.hosts.len(), patroni.way_in.trusted_cas.len()), (3, 1));

    assert_plans_saved_members(&sample("operator"), "plan-5e4a-2fa0.txt");
}
