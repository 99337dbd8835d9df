//! What release 0.1 stored, opened by today's program.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
    time::{SystemTime, UNIX_EPOCH},
};

use crossterm::event::KeyCode;
use quorate::{
    cluster::{Cluster, Identity, Login, Member, TlsPaths, file},
    event::{
        Ended, Intent, RunEvent, RunState, Stamped, StepOutcome, TaskOutcome, state::TaskState,
        table,
    },
    logic::record::Record,
    pki::{Pairs, issue_for},
    ui::screen::{Context, MenuItem, Model, Msg, PageId, answers::draft::Draft, update, view},
};
use ratatui::{Terminal, backend::TestBackend};
use serde_json::Value;
use tempfile::TempDir;

fn stored(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.1").join(path)
}

pub(crate) fn text(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        files.extend(if path.is_dir() { self::files(&path) } else { vec![path] });
    }
    files.sort();
    files
}

/// All that was stored, in a folder of its own. Where it names the folders of the computer it was
/// stored on, it names that one.
fn copied() -> TempDir {
    copy_folder(&stored(""), |text, root| {
        text.replace("/var/lib/quorate-golden", root.join("practice").to_str().unwrap())
            .replace("/root/", &format!("{}/", root.display()))
    })
}

/// Copies `folder` to a temporary one. `relocate` gets each file's text, and the new folder.
pub(crate) fn copy_folder(folder: &Path, relocate: impl Fn(&str, &Path) -> String) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    let root = fs::canonicalize(dir.path()).unwrap();
    for from in files(folder) {
        let to = root.join(from.strip_prefix(folder).unwrap());
        fs::create_dir_all(to.parent().unwrap()).unwrap();
        fs::write(to, relocate(&text(&from), &root)).unwrap();
    }
    dir
}

/// New certificates where the cluster file has the old ones: no private key is stored here.
fn issue_certificates(cluster_file: &Path) -> Cluster {
    let read = file::read(&text(cluster_file), cluster_file.parent().unwrap(), None).unwrap();
    assert_eq!(read.warnings, Vec::<String>::new());
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let folder = read.cluster.tls.ca.parent().unwrap();
    fs::create_dir_all(folder).unwrap();
    let set = issue_for(&read.cluster, Pairs::Shared, now.try_into().unwrap(), 30).unwrap();
    set.write_set(folder).unwrap();
    read.cluster
}

pub(crate) fn quorate(dir: &TempDir, arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
    command.args(arguments).current_dir(dir.path()).env("QUORATE_STATE", dir.path().join("state"));
    command.env("QUORATE_PRACTICE_DIR", dir.path().join("no-machines"));
    command.output().unwrap()
}

pub(crate) fn says(dir: &TempDir, arguments: &[&str]) -> String {
    let Output { status, stdout, stderr } = quorate(dir, arguments);
    let error = String::from_utf8_lossy(&stderr);
    assert!(status.success(), "{arguments:?}: {status}: {error}");
    String::from_utf8(stdout).unwrap()
}

#[track_caller]
pub(crate) fn assert_has_line(text: &str, parts: &[&str]) {
    let has_parts = |line: &str| parts.iter().all(|part| line.contains(part));
    assert!(text.lines().any(has_parts), "{parts:?}: {text}");
}

fn members() -> Vec<Member> {
    let member = |number: u8| Member {
        name: format!("icc-etcd-{number}").parse().unwrap(),
        address: format!("198.18.60.{}", 31 + number).parse().unwrap(),
        login: Login::default(),
        ssh_host: None,
    };
    (1..=5).map(member).collect()
}

#[test]
fn cluster_files_are_read_in_full() {
    let here = Path::new("/here");
    let read = |path: &str| file::read(&text(&stored(path)), here, None).unwrap().cluster;
    let folder = Path::new("/var/lib/quorate-golden");
    let tls = |folder: &Path| TlsPaths {
        ca: folder.join("ca.pem"),
        cert: folder.join("kubernetes.pem"),
        key: folder.join("kubernetes-key.pem"),
    };
    let practice = Cluster {
        name: "practice".parse().unwrap(),
        token: "etcd-cluster-0".parse().unwrap(),
        login: Login {
            user: Some("root".to_owned()),
            port: None,
            identity: Some(folder.join("id_ed25519")),
            known_hosts: Some(folder.join("known_hosts")),
        },
        tls: tls(folder),
        data_dir: "/var/lib/etcd".into(),
        members: members(),
    };
    assert_eq!(read("practice/cluster.toml"), practice);
    let kubernetes = Cluster {
        name: "kubernetes".parse().unwrap(),
        token: "etcd-cluster-7".parse().unwrap(),
        login: Login::default(),
        tls: tls(Path::new("/root/certificates")),
        data_dir: "/srv/etcd".into(),
        members: members(),
    };
    assert_eq!(read("kubernetes/cluster.toml"), kubernetes);
}

/// Whether `new` says all that `old` says; it may say more, and leave out what is null.
fn says_all(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            let same = |(key, old)| says_all(new.get(key).unwrap_or(&Value::Null), old);
            old.iter().all(same)
        }
        (Value::Array(new), Value::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| says_all(new, old))
        }
        _ => new == old,
    }
}

/// A run log, every line of it read and none of its fields lost.
pub(crate) fn folded(log: &Path) -> RunState {
    let mut state = RunState::default();
    for line in text(log).lines() {
        let stamped: Stamped = serde_json::from_str(line).unwrap();
        let old: Value = serde_json::from_str(line).unwrap();
        // The public type has no `detail`, and a detail need not have a public event.
        let new = if old.get("detail").is_some() {
            serde_json::to_value(serde_json::from_str::<Record>(line).unwrap()).unwrap()
        } else {
            assert_ne!(stamped.event, RunEvent::Unknown, "{line}");
            serde_json::to_value(&stamped).unwrap()
        };
        assert!(says_all(&new, &old), "{line}\nis read as\n{new}");
        state.apply(stamped.ms, &stamped.event);
    }
    state
}

#[test]
fn run_logs_lose_nothing_and_end_as_they_did() {
    let runs = [
        ("kubernetes/20261217T203232Z", Intent::Up, Ended::Refused, false),
        ("kubernetes/20261217T203404Z", Intent::Up, Ended::Stopped, false),
        ("practice/20261217T201556Z", Intent::Up, Ended::Well, true),
        ("practice/20261217T203249Z", Intent::Reset, Ended::Well, true),
        ("practice/20261217T203427Z", Intent::Up, Ended::Stopped, true),
    ];
    assert_eq!(files(&stored("state/runs")).len(), runs.len());
    for (log, intent, ended, went) in runs {
        let run = folded(&stored(&format!("state/runs/{log}.ndjson")));
        let started = run.started.as_ref().unwrap();
        assert_eq!((started.intent, run.ended, run.went), (intent, Some(ended), went), "{log}");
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
        assert!(node.tasks.len() >= 15 && node.tasks.iter().all(|task| task.holds));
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
fn taken_up(name: &str) -> (Draft, Model) {
    resume_draft(&stored(&format!("drafts/{name}.json")))
}

pub(crate) fn resume_draft(path: &Path) -> (Draft, Model) {
    let draft: Draft = serde_json::from_str(&text(path)).unwrap();
    let mut model = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    model.pages.welcome.unfinished = Some(draft.clone());
    model.pages.welcome.select(&model.cx, &MenuItem::ResumeDraft);
    update(&mut model, Msg::Key(KeyCode::Enter.into()));
    (draft, model)
}

pub(crate) fn screen(model: &Model) -> String {
    let mut screen = Terminal::new(TestBackend::new(120, 40)).unwrap();
    screen.draw(|frame| view(model, frame)).unwrap();
    screen.backend().to_string()
}

/// Its answers are those of the draft. That one kept them under the words of its screen.
fn assert_same(model: &Model, mut draft: Draft) {
    let now = Draft::from_context(model).unwrap();
    let answers = |draft: &Draft| draft.etcd.values().cloned().collect::<BTreeSet<_>>();
    assert_eq!(answers(&now), answers(&draft));
    draft.etcd.clone_from(&now.etcd);
    assert_eq!(now, draft);
}

#[test]
fn half_finished_wizards_go_on_with_every_answer() {
    let rows: BTreeMap<_, _> =
        members().into_iter().map(|m| (m.name.to_string(), m.address.to_string())).collect();
    for (name, page, answers) in [
        ("nodes", PageId::Nodes, &[][..]),
        ("certificates", PageId::Certificates, &["~/certificates"][..]),
        (
            "review",
            PageId::Etcd,
            &["kubernetes", "./kubernetes", "etcd-cluster-7", "/srv/etcd"][..],
        ),
    ] {
        let (draft, mut model) = taken_up(name);
        assert_eq!(model.page, page, "{name}");
        assert_same(&model, draft);
        let shown = screen(&model);
        assert!(answers.iter().all(|answer| shown.contains(answer)), "{name}: {shown}");
        model.page = PageId::Nodes;
        let shown = screen(&model);
        assert!(rows.iter().all(|(n, a)| shown.contains(n) && shown.contains(a)), "{shown}");
    }
    let (draft, model) = taken_up("host-aliases");
    assert_same(&model, draft);
    let aliases: Vec<_> = model.nodes.aliases.values().map(String::as_str).collect();
    assert_eq!(aliases, ["etcd-1.lab", "etcd-2.lab", "etcd-3.lab"]);
    assert_eq!(model.access.user(), "root");
}

#[test]
fn the_connected_applications_are_still_known() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.3-dev/connected");
    let known = quorate::runtime::history::connections::read(&folder.join("cluster.toml")).unwrap();
    let [patroni] = &known[..] else { panic!("{known:?}") };
    assert_eq!(
        (&*patroni.client.label(), &patroni.folder),
        ("patroni-billing", &folder.join("pg"))
    );
    assert_eq!(patroni.install_dir.as_deref(), Some("/srv/tls"));
    assert!(patroni.expires_unix > Some(1_800_000_000));
}
