//! What release 0.1 stored, opened by today's program.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use quorate::{
    cluster::{Cluster, Identity, Login, Member, TlsPaths},
    logic::{
        record::{Intent, RunOutcome, StepOutcome, TaskOutcome},
        run_view::{node::TaskState, table},
    },
    pki::{Pairs, issue_for},
    ui::screen::{Model, PageId},
};
use tempfile::TempDir;

use super::{copy_folder, files, folded, resume_draft, says, screen, text};

fn stored(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.1").join(path)
}

/// All that was stored, in a folder of its own. Where it names the folders of the computer it was
/// stored on, it names that one.
fn copied() -> TempDir {
    copy_folder(&stored(""), |text, root| {
        text.replace("/var/lib/quorate-golden", root.join("practice").to_str().unwrap())
            .replace("/root/", &format!("{}/", root.display()))
    })
}

/// New certificates where the cluster file has the old ones: no private key is stored here.
fn issue_certificates(cluster_file: &Path) -> Cluster {
    let cluster =
        Cluster::parse(&text(cluster_file), cluster_file.parent().unwrap(), None).unwrap();
    assert_eq!(cluster.warnings(), Vec::<String>::new());
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let folder = cluster.tls.ca.parent().unwrap();
    fs::create_dir_all(folder).unwrap();
    let set = issue_for(&cluster, Pairs::Shared, now.try_into().unwrap(), 30).unwrap();
    set.write_set(folder).unwrap();
    cluster
}

fn members() -> Vec<Member> {
    let member = |number: u8| {
        let name = format!("icc-etcd-{number}").parse().unwrap();
        Member::new(name, format!("198.18.60.{}", 31 + number).parse().unwrap())
    };
    (1..=5).map(member).collect()
}

#[test]
fn cluster_files_are_read_in_full() {
    let here = Path::new("/here");
    let read = |path: &str| Cluster::parse(&text(&stored(path)), here, None).unwrap();
    let folder = Path::new("/var/lib/quorate-golden");
    let tls = |folder: &Path| TlsPaths {
        ca: folder.join("ca.pem"),
        cert: folder.join("kubernetes.pem"),
        key: folder.join("kubernetes-key.pem"),
    };
    let cluster = |name: &str, token: &str, folder| {
        Cluster::new(name.parse().unwrap(), token.parse().unwrap(), tls(folder), members())
    };
    let practice = Cluster {
        login: Login {
            user: Some("root".to_owned()),
            port: None,
            identity: Some(folder.join("id_ed25519")),
            known_hosts: Some(folder.join("known_hosts")),
        },
        data_dir: "/var/lib/etcd".into(),
        ..cluster("practice", "etcd-cluster-0", folder)
    };
    assert_eq!(read("practice/cluster.toml"), practice);
    let kubernetes = Cluster {
        data_dir: "/srv/etcd".into(),
        ..cluster("kubernetes", "etcd-cluster-7", Path::new("/root/certificates"))
    };
    assert_eq!(read("kubernetes/cluster.toml"), kubernetes);
}

#[test]
fn run_logs_lose_nothing_and_end_as_they_did() {
    let runs = [
        ("kubernetes/20261217T203232Z", Intent::Up, RunOutcome::Refused, false),
        ("kubernetes/20261217T203404Z", Intent::Up, RunOutcome::Stopped, false),
        ("practice/20261217T201556Z", Intent::Up, RunOutcome::Succeeded, true),
        ("practice/20261217T203249Z", Intent::Reset, RunOutcome::Succeeded, true),
        ("practice/20261217T203427Z", Intent::Up, RunOutcome::Stopped, true),
    ];
    assert_eq!(files(&stored("state/runs")).len(), runs.len());
    for (log, intent, ended, went) in runs {
        let run = folded(&stored(&format!("state/runs/{log}.ndjson")));
        let started = run.started.as_ref().unwrap();
        assert_eq!(
            (started.intent, run.ended, run.is_confirmed()),
            (intent, Some(ended), went),
            "{log}"
        );
        let names: Vec<_> = run.nodes.iter().map(|node| node.plan.name.as_str()).collect();
        assert_eq!(names, ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3", "icc-etcd-4", "icc-etcd-5"]);
    }
    for log in files(&stored("../logs")) {
        if log.file_name().unwrap().to_str().unwrap().starts_with("v1-") {
            // One was cut in the middle of a line.
            let whole = tempfile::NamedTempFile::new().unwrap();
            let text = text(&log);
            fs::write(&whole, &text[..=text.rfind('\n').unwrap()]).unwrap();
            assert!(folded(whole.path()).started.is_some(), "{}", log.display());
        }
    }
}

#[test]
fn the_run_that_made_a_cluster_is_told_in_full() {
    let run = folded(&stored("state/runs/practice/20261217T201556Z.ndjson"));
    for node in &run.nodes {
        let steps: Vec<_> = node.ended.iter().map(|(_, outcome, _)| *outcome).collect();
        assert_eq!(steps.len(), 6, "{steps:?}");
        assert!(!steps.contains(&StepOutcome::Failed));
        assert!(node.tasks.len() >= 15 && node.tasks.iter().all(|task| task.has_passed));
        let changed = |task: &&TaskState| matches!(task.outcome, Some((TaskOutcome::Changed, _)));
        assert!(node.tasks.iter().filter(changed).count() > 9);
        assert_eq!(node.member.as_ref().unwrap().id, node.plan.id);
    }
    let listed = table::observed(&run).unwrap();
    for (id, name) in [("f79da2ad22beeb5d", "icc-etcd-1"), ("4f64078f6af1d888", "icc-etcd-5")] {
        assert!(listed.lines().any(|line| line.contains(id) && line.contains(name)), "{listed}");
    }
}

#[test]
fn known_clusters_are_found_by_name_and_the_last_run_by_its_log() {
    let dir = copied();
    for name in ["kubernetes", "practice"] {
        let known = text(&dir.path().join("state/clusters").join(name));
        let cluster = issue_certificates(Path::new(&known));
        let plan = says(&dir, &["plan", &known]);
        let identity = Identity::predict(&cluster);
        assert!(plan.contains(&identity.cluster.to_string()), "{plan}");
        for (name, id) in identity.members {
            let row = |line: &str| line.contains(name.as_str()) && line.contains(&id.to_string());
            assert!(plan.lines().any(row), "{name} {id} in {plan}");
        }
    }
    assert!(says(&dir, &["plan", "kubernetes"]).contains("5b617af0b3397235"));
    // The newest log of all clusters.
    let report = says(&dir, &["report", "last"]);
    assert!(report.contains("90972605f2a497f9") && report.contains("20:34:27"), "{report}");
    for log in files(&stored("state/runs")) {
        let report = says(&dir, &["report", log.to_str().unwrap()]);
        assert!(report.contains("icc-etcd-5"), "{report}");
    }
}

#[test]
fn practice_machines_are_known_again() {
    let dir = copied();
    let folder = dir.path().join("practice");
    let status = says(&dir, &["practice", "status", "--dir", folder.to_str().unwrap()]);
    for member in members() {
        let row = |line: &str| {
            let mut words = line.split_whitespace();
            words.next() == Some(member.name.as_str())
                && words.next() == Some(&member.address.to_string())
        };
        assert!(status.lines().any(row), "{status}");
    }
}

/// The wizard, as it goes on with these answers.
fn taken_up(name: &str) -> Model {
    resume_draft(&stored(&format!("drafts/{name}.json")))
}

#[test]
fn half_finished_wizards_go_on_with_every_answer() {
    let rows: BTreeMap<_, _> =
        members().into_iter().map(|m| (m.name.to_string(), m.address.to_string())).collect();
    for (name, page, answers) in [
        ("nodes", PageId::NODES, &[][..]),
        ("certificates", PageId::CERTIFICATES, &["~/certificates"][..]),
        (
            "review",
            PageId::ETCD,
            &["kubernetes", "./kubernetes", "etcd-cluster-7", "/srv/etcd"][..],
        ),
    ] {
        let mut model = taken_up(name);
        assert_eq!(model.page, page, "{name}");
        let shown = screen(&model);
        assert!(answers.iter().all(|answer| shown.contains(answer)), "{name}: {shown}");
        model.page = PageId::NODES;
        let shown = screen(&model);
        assert!(rows.iter().all(|(n, a)| shown.contains(n) && shown.contains(a)), "{shown}");
    }
    let model = taken_up("host-aliases");
    let aliases: Vec<_> = model
        .answers
        .nodes
        .rows()
        .iter()
        .filter_map(|row| row.machine()?.alias.as_deref())
        .collect();
    assert_eq!(aliases, ["etcd-1.lab", "etcd-2.lab", "etcd-3.lab"]);
    assert_eq!(model.answers.access.user(), "root");
}
