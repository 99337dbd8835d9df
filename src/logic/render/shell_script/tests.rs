use std::{
    collections::BTreeSet,
    io::Write,
    path::Path,
    process::{Command, Stdio},
};

use super::*;
use crate::{
    cluster::{ClusterId, Digest, Release, file::tests::lab},
    logic::render::ssh_arguments::ssh_config_path,
    logic::{script::LocalFile, steps::NodeInputs, survey::Facts},
};

/// Panics unless `/bin/sh` can parse the script.
fn assert_valid_sh(text: &str) {
    let mut sh = Command::new("/bin/sh")
        .arg("-n")
        .stdin(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    sh.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
    let out = sh.wait_with_output().unwrap();
    assert!(out.status.success() && out.stderr.is_empty(), "{out:?}\n{text}");
}

const KEY: &str = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n";

fn node_files(key: &Path) -> NodeFiles {
    let file = LocalFile {
        path: key.to_owned(),
        name: "kubernetes-key.pem".to_owned(),
        bytes: KEY.len(),
        digest: Digest::of(KEY.as_bytes()),
    };
    NodeFiles {
        ca: "ca\nEOF\n".to_owned(),
        cert: "cert\n".to_owned(),
        key: file,
        certificates: std::sync::Arc::default(),
        etcd: std::sync::Arc::default(),
        archives: None,
        client: None,
        root_user: None,
        folder_keys: std::sync::Arc::default(),
    }
}

fn script(cluster: &Cluster, release: Release, key: &Path) -> String {
    let name = |m: &Member| m.name.clone();
    let files = cluster.members.iter().map(|m| (name(m), node_files(key))).collect();
    let facts = cluster.members.iter().map(|m| (name(m), Facts::assumed(release).into())).collect();
    as_sh("cluster.toml".as_ref(), None, cluster, &files, &facts, Basis::Assumed(release))
}

/// A node with foreign data, settings and files, and a broken dpkg, which is to be reset.
fn busy_node(release: Release) -> SurveyedNode {
    let mut facts = Facts { lists_have_etcd: false, dpkg_broken: true, ..Facts::assumed(release) };
    facts.data = Some(crate::logic::survey::facts::Data::Unknown);
    facts.settings_lines = vec!["ETCD_NAME=other".to_owned()];
    facts.obstacles.unit = Some(crate::logic::survey::obstacles::LocalUnit::Foreign);

    let mut busy = SurveyedNode::from(facts);
    busy.inputs.request =
        std::sync::Arc::new(crate::logic::steps::Operation::Reset { remove_packages: true }.into());
    busy.facts.files.insert("/etc/etcd/ca.pem".to_owned(), "other".to_owned());
    busy
}

/// The tasks of a setup and of a reset.
fn all_tasks(node: &NodeContext<'_>) -> Vec<Task> {
    Step::BOOTSTRAP
        .into_iter()
        .chain([Step::Reset])
        .flat_map(|step| setup_tasks(step, node))
        .collect()
}

#[test]
fn every_task_script_is_valid_sh() {
    let cluster = lab();
    let files = &node_files(Path::new("/k"));
    let mut tasks = Vec::new();
    for release in Release::ALL {
        for surveyed in &[Facts::assumed(release).into(), busy_node(release)] {
            for member in &cluster.members {
                tasks.extend(all_tasks(&NodeContext::new(&cluster, member, files, surveyed)));
            }
        }
    }

    let mut scripts = BTreeSet::new();
    for task in tasks {
        for text in [Some(&task.probe), Some(&task.change), task.undo.as_ref()] {
            let text = text.map_or("", |script| script.text.as_str());
            assert!(text.is_empty() || text.ends_with('\n'), "{text}");
            scripts.insert(text.to_owned());
        }
    }

    assert!(scripts.len() > 50, "{}", scripts.len());
    for text in scripts {
        assert_valid_sh(&format!("run() {{\n{text}:\n}}\n"));
    }
}

/// Snapshots every script of the first member, labeled with the releases that use it.
#[test]
fn node_scripts_match_the_snapshot() {
    let cluster = lab();
    let mut scripts = Vec::<(String, Vec<&str>)>::new();
    for release in Release::ALL {
        let files = &node_files(Path::new("/k"));
        let facts = &Facts::assumed(release);
        let node = NodeContext {
            cluster: &cluster,
            member: &cluster.members[0],
            files,
            facts,
            inputs: &NodeInputs::default(),
        };

        for task in all_tasks(&node) {
            let undo = task.undo.map(|undo| format!("# {} undo\n{}", task.id, undo.text));
            let all = [
                format!("# {} holds\n{}", task.id, task.probe.text),
                format!("# {} change\n{}", task.id, task.change.text),
            ];
            for text in all.into_iter().chain(undo) {
                match scripts.iter_mut().find(|(script, _)| *script == text) {
                    Some((_, releases)) => releases.push(release.code_name()),
                    None => scripts.push((text, vec![release.code_name()])),
                }
            }
        }
    }

    let scripts = scripts
        .into_iter()
        .map(|(text, releases)| format!("# On {}\n{text}\n", releases.join(", ")));
    insta::assert_snapshot!("texts", scripts.collect::<String>());
}

#[test]
fn the_script_is_valid_sh_and_contains_no_secret() {
    for release in Release::ALL {
        let text = script(&lab(), release, Path::new("/lab/kubernetes-key.pem"));
        assert_valid_sh(&text);
        assert!(!text.contains("<kubernetes-key.pem:"), "a placeholder is left");
        assert!(!text.contains("c2VjcmV0"));
        let piped = format!("key /lab/kubernetes-key.pem {} || return 1\n", KEY.len());
        assert_eq!(text.matches(&piped).count(), 1);
        for mark in ["CLUSTER", "MEMBERS", "NODES", "FRAME", "LOGINS", "BASIS", "KEY", "SORTED_IDS"]
        {
            assert!(!text.contains(&format!("@{mark}@")), "{mark} is left");
        }
    }
}

/// Runs the exported script with a mock `ssh` that records its calls.
#[test]
fn hostile_paths_are_quoted() {
    let dir = tempfile::tempdir().unwrap();
    let hostile_dir = dir.path().join("it's $(touch pwned); \"%h\" `x`");
    std::fs::create_dir(&hostile_dir).unwrap();
    let key = hostile_dir.join("k=e y.pem");
    // The key must arrive intact even if its file has no final newline.
    std::fs::write(&key, KEY.trim_end()).unwrap();

    let mut cluster = lab();
    cluster.login.identity = Some(hostile_dir.join("id"));
    cluster.login.user = Some("o'brien".to_owned());
    for m in &mut cluster.members {
        m.ssh_host = Some("-oProxyCommand=touch pwned".to_owned());
    }
    let text = script(&cluster, Release::Bookworm, &key);
    assert_valid_sh(&text);

    let bin = dir.path().join("bin");
    std::fs::create_dir(&bin).unwrap();
    let out = dir.path().join("out");
    // Each call saves its arguments and standard input, and exits with 0.
    let ssh = format!(
        "#!/bin/sh\nat=$(mktemp -d {0}.XXXXXX)\nprintf '%s\\n' \"$@\" >$at/args\ncat >$at/text\n",
        out.display()
    );
    std::fs::write(bin.join("ssh"), ssh).unwrap();
    let chmod = Command::new("chmod").arg("+x").arg(bin.join("ssh")).status().unwrap();
    assert!(chmod.success());

    let path = format!("{}:{}", bin.display(), std::env::var("PATH").unwrap());
    let mut sh = Command::new("/bin/sh")
        .env("PATH", path)
        .current_dir(dir.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    sh.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
    let output = sh.wait_with_output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    assert!(!dir.path().join("pwned").exists());

    let identity = format!("IdentityFile={}", ssh_config_path(&hostile_dir.join("id")));
    let mut keys = 0;
    let mut calls = 0;
    for entry in std::fs::read_dir(dir.path()).unwrap() {
        let call_dir = entry.unwrap().path();
        if !call_dir.file_name().unwrap().to_string_lossy().starts_with("out.") {
            continue;
        }
        calls += 1;
        let args = std::fs::read_to_string(call_dir.join("args")).unwrap();
        for word in ["BatchMode=yes", "o'brien", &identity, "--", "-oProxyCommand=touch pwned"] {
            assert!(args.lines().any(|arg| arg == word), "{word:?} is not in {args}");
        }
        let text = std::fs::read_to_string(call_dir.join("text")).unwrap();
        assert_valid_sh(&text);
        keys += usize::from(text.contains(&format!("<<'EOF'\n{KEY}EOF\n")));
    }
    assert_eq!((calls, keys), (5 * 6 + 1, 5));
}

#[test]
fn a_node_that_cannot_be_reached_ends_the_script_before_any_change() {
    let dir = tempfile::tempdir().unwrap();
    let ssh = dir.path().join("ssh");
    std::fs::write(&ssh, "#!/bin/sh\ncat >>\"$0.text\"\ncase $* in *.34*) exit 255 ;; esac\n")
        .unwrap();
    assert!(Command::new("chmod").arg("+x").arg(&ssh).status().unwrap().success());
    let text = script(&lab(), Release::Bookworm, Path::new("/nowhere"));
    let file = dir.path().join("script");
    std::fs::write(&file, text).unwrap();

    let path = format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap());
    let output = Command::new("/bin/sh").arg(&file).env("PATH", path).output().unwrap();

    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        "icc-etcd-3: preflight FAILED, no connection\n"
    );
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(
        stderr,
        "stopped before the first change: failed on icc-etcd-3. Fix that, then run this script \
         again.\n"
    );
    let sent = std::fs::read_to_string(dir.path().join("ssh.text")).unwrap();
    assert!(sent.contains("proof preflight.data") && !sent.contains("change() {"), "{sent}");
}

/// Like the survey, the probe identifies the cluster by the first bytes of the WAL.
#[test]
fn own_data_is_never_moved_aside() {
    let dir = tempfile::tempdir().unwrap();
    let mut c = lab();
    c.data_dir = dir.path().join("etcd");
    let cluster_id = Identity::predict(&c).cluster;
    let probe = |cluster: ClusterId| {
        let text =
            crate::logic::steps::configure::data_dir::probe_no_foreign_data(&c, cluster, None);
        Command::new("/bin/sh")
            .args(["-c", &text])
            .stdout(Stdio::null())
            .status()
            .unwrap()
            .success()
    };

    assert!(probe(cluster_id), "nothing is there");

    let wal = c.data_dir.join("member/wal");
    std::fs::create_dir_all(&wal).unwrap();
    assert!(!probe(cluster_id), "a directory without a log is nobody's");

    let mark = crate::logic::survey::wal::cluster_id_hex(cluster_id);
    let digits = |index: usize| u8::from_str_radix(&mark[index..index + 2], 16).unwrap();
    let mut log = vec![0; 30];
    log.extend((0..mark.len() / 2).map(|index| digits(index * 2)));
    std::fs::write(wal.join("0000000000000000-0000000000000000.wal"), log).unwrap();
    assert!(probe(cluster_id));
    assert!(!probe(ClusterId(cluster_id.0 + 1)), "another cluster's");
}

#[test]
fn a_key_that_has_changed_since_is_not_sent() {
    let dir = tempfile::tempdir().unwrap();
    let ssh = dir.path().join("ssh");
    let key = dir.path().join("key.pem");
    // Like a node's shell, the mock rejects a truncated script.
    std::fs::write(&ssh, "#!/bin/sh\nexec /bin/sh -n\n").unwrap();
    assert!(Command::new("chmod").arg("+x").arg(&ssh).status().unwrap().success());
    std::fs::write(&key, format!("{KEY}more\n")).unwrap();
    let file = dir.path().join("script");
    std::fs::write(&file, script(&lab(), Release::Bookworm, &key)).unwrap();

    let path = format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap());
    let output = Command::new("/bin/sh").arg(&file).env("PATH", path).output().unwrap();

    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let stderr = String::from_utf8_lossy(&output.stderr);
    let refusal = format!("{} has changed since this script was created\n", key.display());
    assert_eq!(stderr.matches(&refusal).count(), 5, "{stderr}");
    assert!(stderr.contains("stopped before starting etcd: failed on icc-etcd-"), "{stderr}");
}

#[test]
fn promise_6_the_script_reads_passwords_from_the_clusters_folder() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name);
    std::fs::write(path("ssh"), "#!/bin/sh\ncat >\"$0.$$.sent\"\n").unwrap();
    assert!(Command::new("chmod").arg("+x").arg(path("ssh")).status().unwrap().success());
    std::fs::write(path("key"), KEY).unwrap();

    let settings = [("discovery-password", "Zq^ &1!"), ("discovery-proxy", "http://jo:Zq2@p")];
    let etcd = Arc::new(crate::cluster::Etcd {
        version: Some(crate::cluster::releases::RECOMMENDED),
        source: "https://jo:Zq3@m/etcd".parse().unwrap(),
        settings: settings.map(|(flag, value)| (flag.to_owned(), value.to_owned())).into(),
        ..Default::default()
    });
    let cluster = lab();
    let member = &cluster.members[0].name;
    let files = NodeFiles { etcd: Arc::clone(&etcd), ..node_files(&path("key")) };
    let mut node = SurveyedNode::from(Facts::assumed(Release::Bookworm));
    node.inputs.etcd = etcd;
    let (files, nodes) = ([(member.clone(), files)].into(), [(member.clone(), node)].into());
    let text = as_sh(&path("cluster.toml"), None, &cluster, &files, &nodes, Basis::Surveyed);
    assert!(!text.contains("Zq"));
    std::fs::write(path("script"), text).unwrap();

    let search_path = format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap());
    let run = || Command::new("/bin/sh").arg(path("script")).env("PATH", &search_path).output();
    let refusal = || String::from_utf8(run().unwrap().stderr).unwrap();
    let toml = "source = 'https://m/etcd'\n# discovery-proxy = 'old'\ndiscovery-password = 'Zq^ &1!' # ours\n";
    std::fs::write(path("cluster.toml"), toml).unwrap();
    assert!(refusal().contains("mirror-login has a login for m/etcd"));
    std::fs::write(path("mirror-login"), "https://jo:other@m.example\nhttps://jo:Zq3@m\n").unwrap();
    assert!(refusal().contains("no plain value for discovery-proxy"));

    let proxy = "\"ETCD_DISCOVERY_PROXY\"=\"http://jo:Zq2@p\"\n";
    std::fs::write(path("cluster.toml"), format!("{toml}{proxy}")).unwrap();
    assert!(run().unwrap().status.success());
    let files = std::fs::read_dir(dir.path()).unwrap().map(|entry| entry.unwrap().path());
    let sent = files.filter(|file| file.extension().is_some_and(|end| end == "sent"));
    let sent: String = sent.map(|file| std::fs::read_to_string(file).unwrap()).collect();
    assert_valid_sh(&sent);
    for line in [
        "\nETCD_DISCOVERY_PASSWORD=\"Zq^ &1!\"\n",
        "\nETCD_DISCOVERY_PROXY=\"http://jo:Zq2@p\"\n",
        "\nmirror_login='jo:Zq3'\n",
    ] {
        assert!(sent.contains(line), "{line}");
    }
    assert!(!sent.contains("<secret "));
}

#[test]
fn the_frame_probes_before_and_after_a_change() {
    let run = |probe: &str, change: &str| {
        let text = format!(
            "node=n\n{FRAME}holds() {{\n{probe}\n}}\nchange() {{\n{change}\n}}\n\
             task a.b\necho went on\n"
        );
        let out = Command::new("/bin/sh").args(["-c", &text]).output().unwrap();
        assert!(out.stderr.is_empty(), "{out:?}");
        String::from_utf8(out.stdout).unwrap().split_whitespace().join(" ")
    };

    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("f").display().to_string();
    assert_eq!(run(":", "exit 1"), "n a.b unchanged went on");
    assert_eq!(run(&format!("[ -e {file} ]"), &format!("touch {file}")), "n a.b changed went on");
    assert_eq!(run("echo no; false", "echo did"), "n a.b FAILED n did n no");
    // `set -e` takes effect: nothing runs after the failed command.
    assert_eq!(run("false", "set -e\nfalse\necho on"), "n a.b FAILED n");
}

#[test]
fn uploads_are_sent_with_the_script() {
    let dir = tempfile::tempdir().unwrap();
    let from = dir.path().join("it's here");
    let to = dir.path().join("new/there it is");
    let bytes: Vec<u8> = (0..=255).cycle().take(9001).collect();
    std::fs::write(&from, &bytes).unwrap();
    let file = LocalFile {
        path: from,
        name: "release".to_owned(),
        bytes: bytes.len(),
        digest: Digest::of(&bytes),
    };
    let to = to.display().to_string();
    let probe = Script::new(format!("[ -e {} ]\n", quote(&to)));
    let change = Script::new("echo changed\n").with_upload(file, to.clone());
    let task = Task::new(Step::Install, "release", "Install etcd", probe, change);

    let commands = super::print_task(&task);
    let text = Command::new("/bin/sh").args(["-c", &commands]).output().unwrap();
    assert!(text.stderr.is_empty(), "{text:?}");

    let text = format!("node=n\n{FRAME}{}", String::from_utf8(text.stdout).unwrap());
    let out = Command::new("/bin/sh").args(["-c", &text]).output().unwrap();
    assert!(String::from_utf8_lossy(&out.stdout).ends_with("changed\n"), "{out:?}");
    assert_eq!(std::fs::read(to).unwrap(), bytes);
}

#[test]
fn the_command_in_after_is_read_from_any_kind_of_toml_string_or_from_its_file() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let read_from = |is_after_file: bool, text: &str, command: &str| {
        std::fs::write(&file, text).unwrap();
        let script = Script::builder()
            .var("after_source", file.path().display())
            .flag("is_after_file", is_after_file)
            .var("after_sha256", Digest::of(command.as_bytes()))
            .include(include_str!("after_command.sh"))
            .line("after_command");
        let shell =
            crate::logic::script::node_shell().args(["-uc", &String::from(script)]).output();
        String::from_utf8(shell.unwrap().stdout).unwrap()
    };
    let read = |text: &str, command: &str| read_from(false, text, command);

    let command = "after='a\\n'\ncp \"$1\" .";
    assert_eq!(read_from(true, "\nafter='a\\n'\r\ncp \"$1\" .\r\n", command), command);
    for text in [
        "# after = 'old'\n[backup]\nafter = 'cp \"$1\" \\ # ü' # note\n",
        "backup = { keep = 2, \"after\"=\"a \\\"b\\\" \\\\ \\n'c'\" }\n",
        "backup.after = '''\r\n  a\r\n  'b''''\r\n",
        "[backup]\nafter = \"\"\"\na \\\n   \"b\"\"\"\"\nkeep = 2\n",
    ] {
        let parsed: toml_edit::DocumentMut = text.parse().unwrap();
        let command = parsed["backup"]["after"].as_str().unwrap().trim().replace("\r\n", "\n");
        assert_eq!(read(text, &command), command, "{text}");
    }
    assert_eq!(read("[backup]\nafter = 'new'\n", "old"), "", "an edited command is refused");
}
