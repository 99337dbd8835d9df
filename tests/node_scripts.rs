//! Runs shellcheck on node scripts as they are sent. Only there do their variables have values.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
    time::Duration,
};

use quorate::{
    cluster::{
        Cluster, ClusterId, Digest, Etcd, EtcdVersion, MemberId, Release,
        backup::{AfterCommand, BackupPolicy, Backups},
        defaults::Defaults,
        etcd::Source,
    },
    logic::{
        diagnose::{common_mistakes, compare_nodes, evidence, failed_start_log},
        plan::{Change, ChangeKind},
        reconcile,
        render::{plan_text::Basis, puppet, shell_script},
        script::{LocalFile, Script, Step, Task},
        status_checks::node_report::NodeReport,
        steps::{
            Assignment, NodeContext, NodeFiles, NodeInputs, Operation, RootUserFiles, SurveyedNode,
            backup::{
                compare, restore, save, schedule,
                snapshot::{Snapshot, SnapshotContent},
                status::Scope,
            },
            firewall::FirewallPlan,
            install::{
                peer_copy::{self, Deb, MissingItem, PeerCopy},
                tarball,
            },
            members,
            node_lock::NodeLock,
            setup_tasks, start,
        },
        survey::{
            self, Answer, Facts,
            facts::{Data, OtherDataDir},
            firewall::Firewall,
            gateway_user, inspect, local_etcd,
            obstacles::LocalUnit,
            pem_files::{KeyMatch, Listing},
            process::Process,
            records::{FileVersion, RestoreRecord},
        },
        training::{
            course::Course,
            drill,
            exercise::{Exam, Placeholders},
            manual::{self, Assistance, ShellUser},
        },
    },
};

/// The modules whose `.sh` files are parts of node scripts. `.ci/shellcheck` checks all others.
const MODULES: [&str; 7] = [
    "logic/diagnose",
    "logic/reconcile",
    "logic/render",
    "logic/steps",
    "logic/survey",
    "logic/training",
    "runtime/engine",
];

/// These predate the check and do not pass it. Do not add to the list.
const LEGACY: [&str; 3] = [
    include_str!("../src/logic/survey/survey.sh"),
    include_str!("../src/logic/render/shell_script/frame.sh"),
    include_str!("../src/logic/render/shell_script/verify.sh"),
];

const CHANGE_KINDS: [ChangeKind; 34] = {
    use ChangeKind as Kind;
    [
        Kind::SetUp,
        Kind::EndAttempt,
        Kind::PrepareTls,
        Kind::MoveToTls,
        Kind::HaltTlsMove,
        Kind::RollBackTlsMove,
        Kind::FinishTlsMove,
        Kind::StartQuorum,
        Kind::Start,
        Kind::RenewCertificates,
        Kind::ProtectVotes,
        Kind::ContinueAlone,
        Kind::FinishJoin,
        Kind::JoinAsLearner,
        Kind::JoinAsVoter,
        Kind::Promote,
        Kind::Remove,
        Kind::MoveAddress,
        Kind::Restart,
        Kind::MoveData,
        Kind::Upgrade,
        Kind::TakeOver,
        Kind::Repair,
        Kind::Disarm,
        Kind::BringBackAddress,
        Kind::FreeAddress,
        Kind::BackUp,
        Kind::Restore,
        Kind::StopOldCluster,
        Kind::FinishRestore,
        Kind::Compact,
        Kind::Defragment,
        Kind::OpenFirewall,
        Kind::CloseFirewall,
    ]
};
const RELEASE: EtcdVersion = EtcdVersion::new(3, 6, 17);

/// Each distinct script, with the name under which it was first seen.
#[derive(Default)]
struct Scripts(BTreeMap<String, String>);

impl Scripts {
    fn add(&mut self, name: &str, scripts: impl IntoIterator<Item = Script>) {
        for script in scripts {
            self.0.entry(script.text).or_insert_with(|| name.to_owned());
        }
    }

    fn add_tasks(&mut self, tasks: impl IntoIterator<Item = Task>) {
        for Task { id, probe, change, undo, .. } in tasks {
            self.add(&format!("{id}.probe"), [probe]);
            self.add(&format!("{id}.undo"), undo);
            // Some changes write a script to the node.
            let files = here_documents(&change.text)
                .filter(|file| file.starts_with("#!/bin/sh") || file.starts_with("# etcdctl asks"));
            self.add(&format!("{id}.file"), files.map(Script::new));
            self.add(&format!("{id}.change"), [change]);
        }
    }
}

fn here_documents(text: &str) -> impl Iterator<Item = &str> {
    text.split("<<'EOF'\n").skip(1).filter_map(|rest| Some(rest.split_once("\nEOF\n")?.0))
}

fn local_file(name: &str) -> LocalFile {
    LocalFile { path: name.into(), name: name.to_owned(), bytes: 1, digest: Digest::of(b"") }
}

fn snapshot() -> Snapshot {
    let content =
        SnapshotContent { revision: 7, version: None, members: vec![], alarms: BTreeSet::new() };
    Snapshot {
        file: local_file("a.db"),
        content,
        authentication: None,
        cluster: None,
        taken_unix: None,
    }
}

/// The package; a release with every option; and a release that is uploaded.
fn configurations(sample: &Cluster) -> [Cluster; 3] {
    let (mut full, mut uploaded) = (Etcd::default(), Etcd::default());
    full.version = Some(RELEASE);
    full.source = Source::Mirror("https://jo:secret@mirror.example/etcd".to_owned());
    full.client_ca = Some("client-ca.pem".into());
    let policy = BackupPolicy { after: AfterCommand::new("cp -t /mnt"), ..BackupPolicy::default() };
    full.settings.insert("snapshot-count".to_owned(), "10000".to_owned());
    full.settings.insert("discovery-password".to_owned(), "secret".to_owned());
    full.defaults = Defaults::parse("compaction=1 corruption-check=gate peer-names=localhost");
    (uploaded.version, uploaded.source) = (Some(RELEASE), Source::Folder("releases".into()));
    [(Etcd::default(), None), (full, Some(policy)), (uploaded, None)].map(|(etcd, policy)| {
        Cluster { etcd: Arc::new(etcd), backup: Backups::from_file(policy), ..sample.clone() }
    })
}

/// A new machine, a running member, and a machine with everything in the way.
fn machines(cluster: &Cluster, operation: &Operation) -> [SurveyedNode; 3] {
    let fresh = Facts::assumed(Release::Bookworm);
    let mut member =
        Facts::parse(include_str!("../src/logic/survey/samples/survey-running.txt"), 0).unwrap();
    let status = include_str!("../src/logic/survey/samples/status-3.5.json");
    let status = format!(r#"own status [{{"Endpoint":"own","Status":{status}}}]"#);
    member.queries.running = Answer::or_unknown(local_etcd::parse(&status, "own"));
    member.queries.inspection.revision = Some(7);
    member.process = Some(Process {
        pid: 7,
        executable: "/usr/bin/etcd".to_owned(),
        unit: Some("etcd.service".to_owned()),
        ..Process::default()
    });
    member.set_by_file.insert("ETCD_LOG_LEVEL".to_owned());
    member.interrupted = true;
    member.firewall = Firewall::parse("firewall tool ufw\nfirewall rule ufw 192.0.2.1 2379");
    let mut busy = fresh.clone();
    (busy.lists_have_etcd, busy.dpkg_broken, busy.has_state_dir) = (false, true, true);
    (busy.data, busy.obstacles.unit) = (Some(Data::Unknown), Some(LocalUnit::Foreign));
    (busy.disk, busy.apt_cache_kib) = (Some((0, "ext4".to_owned())), 1 << 20);
    busy.leftovers.push("/var/lib/etcd/aside.restoring".to_owned());
    let (dir, data) = ("/old".into(), Data::Unknown);
    busy.previous_data_dir = Some(OtherDataDir { dir, data, db_bytes: None, copy_kib: None });
    let mut nodes =
        [fresh, member, busy].map(|facts| SurveyedNode::new(facts, &cluster.etcd, &cluster.backup));
    for node in &mut nodes[1..] {
        node.inputs.request = Arc::new(operation.clone().into());
        let surveys = cluster.members.iter().map(|member| (member.name.clone(), node.clone()));
        node.inputs.firewalls = Arc::new(FirewallPlan::new(
            cluster,
            &surveys.collect(),
            &[],
            quorate::logic::plan::Rules::ALL,
        ));
    }
    nodes
}

fn add_changes(scripts: &mut Scripts, node: &NodeContext<'_>) {
    let NodeContext { cluster, member, facts, inputs, .. } = *node;
    let host = members::Host { cluster, member, facts, inputs, address: member.address };
    for kind in CHANGE_KINDS {
        let change = Change::for_nodes(kind, Vec::new());
        let mut assignment = Assignment::new(&change, kind.actions().collect());
        assignment.version = node.inputs.etcd.version;
        assignment.request = vec![members::add(&host, member)];
        assignment.run_unix = Some(1);
        assignment.file = Some(FileVersion { serial: 1, digest: Digest::of(b"") });
        assignment.restore = Some(RestoreRecord {
            serial: 1,
            token: node.cluster.token.clone(),
            cluster: ClusterId(1),
            replaces: Vec::new(),
            revision: 7,
            pending: Some(Digest::of(b"")),
            superseded: BTreeSet::new(),
            rejoining: BTreeSet::new(),
        });
        for step in assignment.steps() {
            scripts.add_tasks(reconcile::assigned_tasks(step, &assignment, node));
            let inputs = NodeInputs { assignment: Some(assignment.clone()), ..node.inputs.clone() };
            let node = NodeContext { inputs: &inputs, ..*node };
            scripts.add_tasks(manual::tasks(step, &node, Assistance::Lab, ShellUser::ROOT));
        }
    }
    scripts.add_tasks([
        members::add(&host, member),
        members::promote(&host, MemberId(2), "b"),
        members::remove(&host, MemberId(1), MemberId(2), "b"),
        members::update_peer_url(&host, MemberId(2), "b", &member.address.peer_url()),
        members::disarm(&host),
    ]);

    let (name, address) = (member.name.clone(), member.address);
    let leaving = quorate::logic::survey::records::Departure {
        cluster: ClusterId(1),
        id: MemberId(2),
        name,
        address,
    };
    let removal = members::remove(&host, MemberId(1), MemberId(2), "b");
    scripts.add_tasks(members::departure::around(removal, &host, &leaving, &[].into()));
    scripts.add_tasks([members::departure::forget(node, &leaving)]);
}

fn add_queries(scripts: &mut Scripts, node: &NodeContext<'_>) {
    let NodeContext { cluster, member, facts, inputs, .. } = *node;
    let etcd = &inputs.etcd;
    scripts.add("inspect", [inspect::script(cluster, facts, etcd, Duration::from_secs(9), true)]);
    scripts.add("readiness", [survey::readiness::script(cluster, member, facts)]);
    scripts.add("hidden_data", [survey::service::HiddenData::script("kv.service", [].into_iter())]);
    scripts.add("attempt", [survey::attempt::script(cluster, facts)]);
    scripts.add("database", [survey::database_blocks::script("/var/lib/a b".as_ref(), 0)]);
    scripts.add("query", [local_etcd::query_remote(facts, etcd, &[member.address])]);
    scripts.add("query", [local_etcd::query_local(facts), survey::process::script()]);
    let settings = [("ETCD_CERT_FILE".to_owned(), "/etc/etcd/a b.pem".to_owned())].into();
    let certificates =
        gateway_user::certificates_script(&Process { settings, ..Process::default() });
    scripts
        .add("gateway", certificates.into_iter().chain([gateway_user::roles_script(facts, "a b")]));
    let mut foreign = facts.clone();
    foreign.process = foreign.process.map(|process| Process {
        executable: "/usr/local/bin/etcd".to_owned(),
        settings: [("ETCD_LOG_OUTPUTS".to_owned(), "/var/log/etcd.log".to_owned())].into(),
        tools: ["etcdctl", "etcdutl"].map(str::to_owned).into(),
        ..process
    });
    foreign.queries.running.found_mut().unwrap().version = RELEASE;
    let foreign = NodeContext { facts: &foreign, ..*node };
    for kind in [ChangeKind::PrepareTls, ChangeKind::BackUp, ChangeKind::MoveToTls] {
        let change = Change { version: Some(RELEASE), ..Change::for_nodes(kind, Vec::new()) };
        let assignment = Assignment::new(&change, kind.actions().collect());
        for step in Step::BOOTSTRAP {
            scripts.add_tasks(reconcile::assigned_tasks(step, &assignment, &foreign));
        }
    }
    scripts.add("trial", tarball::trial_download(cluster, member, facts, inputs));
    scripts.add("backup", [save::stream(cluster, facts), save::list(cluster, member, Scope::All)]);
    scripts.add("backup", [save::read_revision(cluster, facts), compare::script(cluster, facts)]);
    scripts.add("rehearsal", restore::rehearsal(cluster, facts, &snapshot(), 1));
}

fn add_independent_scripts(scripts: &mut Scripts, cluster: &Cluster) {
    let member = &cluster.members[0];
    scripts.add("survey", [survey::script(cluster, member), survey::script_alone()]);
    scripts.add("pem_files", [Listing::script("jo", ""), KeyMatch::script("/a.key", &["00"])]);
    scripts.add(
        "journal",
        [survey::journal::Topic::All, survey::journal::Topic::Elections]
            .map(|topic| survey::journal::script("s=1;i=2", topic)),
    );
    scripts.add("firewall_survey", [survey::firewall_survey::script(member)]);
    scripts.add("node report", [NodeReport::script(cluster, true)]);
    scripts.add("evidence", [evidence::script(cluster, member, &["an error".to_owned()])]);
    scripts.add("mistakes", common_mistakes::probe(Step::Start));
    scripts.add("failed_start", [failed_start_log()]);
    scripts.add("query", [compare_nodes::dns_check(), start::await_environment()]);
    let (run, user, host) = ("1".to_owned(), "jo".to_owned(), "laptop".to_owned());
    let lock = NodeLock { run, user, host, cluster: cluster.name.clone() };
    scripts.add("lock", [lock.acquire(), lock.release()]);
    scripts.add_tasks([drill::stop(), drill::start(), schedule::remove(Step::Reset)]);
    let cut = drill::split::cut(&[member.address.ip()], &[2379, 2380].into());
    scripts.add_tasks([drill::split::set_timer(), cut, drill::split::heal()]);
    scripts.add("fingerprint", [manual::checklist_fingerprint(cluster, ShellUser("jo"))]);
    scripts.add("renewal", [drill::renew_timer(drill::TIMER)]);
    let members: Vec<_> =
        cluster.members.iter().map(|member| (&member.name, member.address)).collect();
    let placeholders = Placeholders::new(&member.name, &members, None);
    for exercise in &Course::built_in().exercises {
        let (name, expired) = (exercise.name, || Ok::<_, ()>("a\n".into()));
        scripts.add(name, exercise.setup_script(cluster, member, expired));
        scripts.add(name, exercise.cleanup_script(cluster, member));
        scripts.add(name, exercise.checks(cluster, member, 0).into_iter().map(|(_, check)| check));
        if let Some(exam) = &exercise.exam {
            let connect = Exam::connect_script(&[(member, "user-key a b\n".to_owned())]);
            scripts.add(name, [connect, exam.solution_script(cluster, member)]);
        }
        let commands = exercise.steps.iter().filter_map(|step| step.command.as_ref());
        scripts.add(name, commands.map(|command| Script::new(placeholders.fill(command))));
    }

    let (from, path) = (member.name.clone(), "/etc/apt/apt.conf".to_owned());
    let (package, version) = ("etcd-server".to_owned(), "3.4".to_owned());
    let debs = [Deb { package, version, content: local_file("a.deb") }];
    let missing =
        [MissingItem::Packages, MissingItem::File { path: path.clone(), sum: "1".into() }];
    scripts.add("offer", missing.iter().map(peer_copy::query_script));
    scripts.add_tasks(peer_copy::receive_packages(&from, &debs));
    scripts.add_tasks([peer_copy::send_packages(&debs, &from)]);
    let (owner, mode) = ("root:root".to_owned(), "644".to_owned());
    let copy = PeerCopy::File { from, path, owner, mode, content: local_file("apt.conf") };
    scripts.add_tasks(peer_copy::copy_file(&copy));
}

/// The exported script and its checks, and the commands of the Puppet manifest.
fn add_exports(scripts: &mut Scripts, node: &NodeContext<'_>, surveyed: &SurveyedNode) {
    let name = &node.member.name;
    let (files, surveys) =
        ([(name.clone(), node.files.clone())], [(name.clone(), surveyed.clone())]);
    let text = shell_script::as_sh(
        "cluster.toml".as_ref(),
        None,
        node.cluster,
        &files.into(),
        &surveys.into(),
        Basis::Surveyed,
    );
    let checks = text.split("holds() {\n").filter_map(|rest| rest.split_once("}\nproof "));
    scripts.add("exported-check", checks.map(|(check, _)| Script::new(check)));
    scripts.add("exported", [Script::new(&text)]);

    let manifest = puppet::manifest(node.cluster, &[*node], Basis::Surveyed);
    let has_secret = node.files.etcd.settings.contains_key("discovery-password");
    let secret = has_secret.then_some("secret discovery-password");
    for key in ["preflight", "service status", "joined"].into_iter().chain(secret) {
        let (_, rest) = manifest.split_once(&format!("    '{key}' => @")).unwrap();
        let lines = rest.lines().skip(1).map(|line| line.strip_prefix("      ").unwrap_or(line));
        let lines = lines.take_while(|line| !line.starts_with('|'));
        scripts.add(
            "puppet",
            [Script::new(lines.map(|line| format!("{line}\n")).collect::<String>())],
        );
    }
}

fn render_all() -> Scripts {
    let sample = include_str!("../assets/cluster.toml");
    let cluster = &Cluster::parse(sample, Path::new("/lab"), None).unwrap();
    let member = cluster.asked_first().unwrap();
    let mut scripts = Scripts::default();
    add_independent_scripts(&mut scripts, cluster);
    let operations = [
        Operation::Restart { before_ms: 1 },
        Operation::Restore(snapshot()),
        Operation::Reset { remove_packages: true },
    ];
    for (cluster, operation) in itertools::iproduct!(&configurations(cluster), &operations) {
        let etcd = &cluster.etcd;
        let mut files = NodeFiles::placeholder("key.pem".into(), Arc::clone(etcd));
        let is_uploaded = matches!(etcd.source, Source::Folder(_));
        if is_uploaded {
            files.archives =
                Some(Arc::new([("amd64".to_owned(), local_file("etcd.tar.gz"))].into()));
        }
        if etcd.client_ca.is_some() {
            let (cert, key) = ("(root-user.pem)\n".to_owned(), local_file("root-user-key.pem"));
            files.root_user = Some(RootUserFiles { cert, key });
        }
        let [fresh, running, busy] = &machines(cluster, operation);
        let context = |surveyed| NodeContext::new(cluster, member, &files, surveyed);
        for node in &[fresh, running, busy].map(context) {
            for step in Step::BOOTSTRAP.into_iter().chain([Step::Reset]) {
                scripts.add_tasks(setup_tasks(step, node));
                scripts.add_tasks(manual::tasks(step, node, Assistance::Lab, ShellUser("jo")));
            }
        }
        if !is_uploaded {
            add_changes(&mut scripts, &context(running));
            add_queries(&mut scripts, &context(running));
            add_exports(&mut scripts, &context(fresh), fresh);
        }
    }
    scripts
}

fn shell_files(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths
        .flat_map(|path| if path.is_dir() { shell_files(&path) } else { vec![path] })
        .filter(|path| path.extension().is_some_and(|extension| extension == "sh"))
        .collect()
}

#[test]
#[ignore = "needs shellcheck"]
fn every_rendered_script_passes_shellcheck() {
    let mut scripts = render_all();
    assert!(scripts.0.len() > 150, "{}", scripts.0.len());
    // A file that no fixture reaches has to pass without a prelude.
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    for path in MODULES.iter().flat_map(|module| shell_files(&source.join(module))) {
        let text = fs::read_to_string(&path).unwrap();
        let is_template = path.ends_with("shell_script/workstation.sh");
        if !is_template && !scripts.0.keys().any(|script| script.contains(&text)) {
            let name = path.file_stem().unwrap().to_string_lossy();
            scripts.add(&format!("in-no-fixture-{name}"), [Script::new(text)]);
        }
    }

    let folder = tempfile::tempdir().unwrap();
    let (mut current, mut legacy) = (Vec::new(), Vec::new());
    for (number, (text, name)) in scripts.0.iter().enumerate() {
        let file = format!("{name}.{number}");
        fs::write(folder.path().join(&file), text).unwrap();
        let is_legacy = LEGACY.iter().any(|part| text.contains(part));
        if is_legacy { &mut legacy } else { &mut current }.push(file);
    }
    // Sourced files are on the node (SC1091), a script need not use every variable and function that
    // it includes (SC2034, SC2317), and dash has `test -ef` (SC3013). Each part of a script includes the
    // functions that it calls, so a later part can define one again (SC2218). Legacy scripts are
    // checked only for unassigned variables (SC2154).
    let reports =
        [("--exclude=SC1091,SC2034,SC2218,SC2317,SC3013", current), ("--include=SC2154", legacy)]
            .map(|(rules, files)| {
                let mut shellcheck = Command::new("shellcheck");
                shellcheck.args([
                    "--norc",
                    "--shell=sh",
                    "--enable=check-unassigned-uppercase",
                    rules,
                ]);
                shellcheck.args(files).current_dir(&folder).output().unwrap()
            });
    let text = reports.iter().flat_map(|report| [&report.stdout, &report.stderr]);
    let text: String = text.map(|bytes| String::from_utf8_lossy(bytes)).collect();
    assert!(reports.iter().all(|report| report.status.success()), "{text}");
}
