//! What release 0.6.0 stored.

use std::path::{Path, PathBuf};

use quorate::ui::screen::{PageId, answers::etcd};

use super::{assert_has_answers, lines, resume_draft, screen};

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.6").join(name)
}

#[test]
fn a_wizard_draft_opens_with_all_its_answers() {
    let (draft, model) = resume_draft(&sample("wizard.json"));
    assert_eq!(model.page, PageId::Etcd);
    assert_has_answers(&model, draft);
    assert_eq!(
        lines(&model),
        ["db1.localhost 127.0.9.1:1", "127.0.8.2:1 -i '~/keys/db2'", "127.0.9.3:1"]
    );

    let cluster = etcd::cluster(&model).unwrap();
    assert_eq!(cluster.login.user.as_deref(), Some("deploy"));
    assert_eq!(cluster.members[1].ssh_host.as_deref(), Some("127.0.8.2"));
}

#[test]
fn a_draft_of_the_first_page_keeps_its_typo_and_drops_the_unused_rows() {
    let (_, model) = resume_draft(&sample("wizard-nodes.json"));
    assert_eq!(lines(&model), ["127.0.9.1:1", "127.0.9.22380"]);

    let shown = screen(&model);
    assert!(shown.contains("icc-etcd-2") && shown.contains("changes it to 127.0.9.2."), "{shown}");
}
