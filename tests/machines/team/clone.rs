//! A new colleague's first visit: a clone of the cluster's folder, without its keys.

use std::{fs, path::Path};

use tempfile::TempDir;

use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, program},
        scenario::Scenario,
    },
};

pub(crate) fn a_clone_without_keys_opens_from_welcome_and_by_its_folder(lab: &Lab) {
    let home = TempDir::new().expect("a directory");
    let clone = home.path().join("pg-etcd");
    fs::create_dir(&clone).expect("a folder");
    let mut cluster = Scenario::prepared(lab);
    cluster.certificates.clone_from(&clone);
    fs::copy(cluster.save(), clone.join("cluster.toml")).expect("the cluster file");
    for name in ["cluster.lock", "ca.pem", "kubernetes.pem"] {
        fs::copy(lab.dir().join(name), clone.join(name)).expect("a committed file");
    }
    let before = cluster.fingerprints(&cluster.nodes);
    let start = |dir: &Path, arguments: &[&str]| {
        Session::start_with_env(&program(), arguments, (100, 30), &[("cd", dir)])
    };

    let mut session = start(&clone, &[]);
    session.answer("not checked from this folder yet", "\r");
    session.answer("This computer lacks a key", "\r");
    session.wait_for("HEALTHY");
    session.close();
    assert!(clone.join("kubernetes-key.pem").exists());

    let mut session = start(home.path(), &["pg-etcd"]);
    session.wait_for("HEALTHY");
    session.close();
    assert_eq!(cluster.fingerprints(&cluster.nodes), before);
}
