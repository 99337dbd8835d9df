//! The wizard's drafts of every version: the page on which each continues, and its answers.

use std::{
    fs,
    path::{Path, PathBuf},
};

use quorate::{
    runtime::history::run_log_reader::RunLogReader,
    ui::screen::{
        PageId,
        wizard::answers::{draft::Draft, etcd::Setting},
    },
};
use serde_json::Value;

use super::{resume_draft, says_all, text};

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(name)
}

/// `answers` has the purpose, and then the settings in the order of their form.
#[track_caller]
fn assert_resumes(name: &str, page: PageId, answers: &str) {
    let model = resume_draft(&sample(name));
    let etcd = &model.answers.etcd;
    let settings = Setting::ALL.map(|setting| etcd.text(setting)).join("|");
    assert_eq!(model.page, page, "{name}");
    assert_eq!(format!("{:?}|{settings}", etcd.purpose()), answers, "{name}");

    let stored: Value = serde_json::from_str(&text(&sample(name))).unwrap();
    let saved = Draft::unless_empty(&model, &model.answers).unwrap();
    assert_eq!(stored["user"], saved.user, "{name}");
    assert_eq!(stored["certificates"], saved.certificates, "{name}");
}

#[test]
fn every_draft_continues_on_its_page_with_its_settings() {
    let kubernetes = |name: &str, token: &str, data_dir: &str, version: &str| {
        format!("Application(Kubernetes)|{name}|./{name}|{token}|{data_dir}|{version}||daily")
    };
    let first = |token| kubernetes("icc-etcd", token, "/var/lib/etcd", "3.6.17");
    let later = |name| kubernetes(name, &format!("{name}-2027"), "/var/lib/etcd", "3.6.18");

    assert_resumes("0.1/drafts/nodes.json", PageId::NODES, &first("etcd-cluster-0"));
    assert_resumes("0.1/drafts/host-aliases.json", PageId::NODES, &first("etcd-cluster-0"));
    assert_resumes("0.1/drafts/certificates.json", PageId::CERTIFICATES, &first("etcd-cluster-0"));
    assert_resumes(
        "0.1/drafts/review.json",
        PageId::ETCD,
        &kubernetes("kubernetes", "etcd-cluster-7", "/srv/etcd", "3.6.17"),
    );
    assert_resumes(
        "0.2-dev/wizard.json",
        PageId::ETCD,
        "Other|icc-etcd|./icc-etcd|icc-etcd-2026|/var/lib/etcd|3.5.36|prod/releases|daily",
    );
    assert_resumes("0.5/wizard.json", PageId::NODES, &first("icc-etcd-2027"));
    assert_resumes("0.6/wizard-nodes.json", PageId::NODES, &first("icc-etcd-2027"));
    for name in ["0.6/wizard.json", "0.10-dev/wizard.json"] {
        assert_resumes(
            name,
            PageId::ETCD,
            "Application(K3s)|shop|./shop|shop-token|/srv/etcd|3.5.36|/srv/releases|weekly",
        );
    }
    assert_resumes("0.7/wizard.json", PageId::NODES, &later("db-etcd"));
    assert_resumes("0.8/wizard.json", PageId::NODES, &later("etcd"));
    assert_resumes(
        "0.9/wizard.json",
        PageId::ETCD,
        "Lab|db-etcd|./db-etcd|etcd-cluster-0|/var/lib/etcd|package||",
    );
}

#[test]
fn a_draft_of_version_2_is_saved_again_without_a_loss() {
    let file = sample("0.10-dev/wizard.json");
    let model = resume_draft(&file);
    let saved = serde_json::to_value(Draft::unless_empty(&model, &model.answers)).unwrap();
    assert!(says_all(&saved, &serde_json::from_str(&text(&file)).unwrap()), "{saved}");
}

#[test]
fn the_answers_in_an_older_log_get_their_names() {
    let line = r#"{"ms":1,"event":{"is":"unknown"},"detail":{"is":"wizard","page":"etcd","nodes":[],"etcd":{"name":"shop","purpose":"3.5.36","used_for":"k3s"}}}"#;
    let run = text(&sample("0.9/operator/restart.ndjson"));
    let log = tempfile::NamedTempFile::new().unwrap();
    fs::write(&log, format!("{}\n{line}\n", run.lines().next().unwrap())).unwrap();

    let reader = RunLogReader::open(log.path()).unwrap();
    let etcd = reader.state_at(reader.end_ms()).wizard.unwrap().etcd;
    assert_eq!((etcd.name.as_str(), etcd.version.as_str()), ("shop", "3.5.36"));
    assert_eq!(etcd.purpose.as_deref(), Some("k3s"));
}

#[test]
fn rows_of_a_name_and_an_address_become_the_same_members() {
    for name in [
        "0.1/drafts/nodes.json",
        "0.1/drafts/host-aliases.json",
        "0.1/drafts/certificates.json",
        "0.1/drafts/review.json",
        "0.2-dev/wizard.json",
        "0.5/wizard.json",
        "0.6/wizard.json",
    ] {
        let stored: Value = serde_json::from_str(&text(&sample(name))).unwrap();
        let members = resume_draft(&sample(name)).answers.nodes.members().unwrap();
        assert_eq!(serde_json::to_value(members).unwrap(), stored["rows"], "{name}");
    }
}
