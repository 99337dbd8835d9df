//! What a job gets from `--json` without machines. `tests/advice/team/json_fields.test` has the rest.

use std::{collections::BTreeSet, fs, net::TcpListener, thread};

use clap::CommandFactory;
use quorate::{cli::Cli, logic::record::Record};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{cluster_folder, quorate};

/// The values on standard output, which must have nothing else.
fn run(dir: &TempDir, args: &str, code: i32) -> Vec<Value> {
    let output = quorate(dir, &format!("{args} --json")).output().unwrap();
    let stdout = String::from_utf8(output.stdout).unwrap();
    let context = format!("{args}: {stdout}{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(output.status.code(), Some(code), "{context}");
    let values = serde_json::Deserializer::from_str(&stdout).into_iter();
    values.collect::<Result<_, _>>().expect(&context)
}

/// The `error` of a command that prints only that, as one value that is also a record.
#[track_caller]
fn failure(dir: &TempDir, args: &str, code: i32, kind: &str) -> Value {
    let values = run(dir, args, code);
    let [value] = values.as_slice() else { panic!("{args}: {values:?}") };
    serde_json::from_value::<Record>(value.clone()).unwrap();

    let error = &value["error"];
    assert_eq!((&error["kind"], &error["exit"]), (&json!(kind), &json!(code)), "{args}: {error}");
    error.clone()
}

fn text(error: &Value) -> &str {
    error["text"].as_str().unwrap()
}

/// Every command, such as `certs issue`.
fn commands() -> Vec<String> {
    let mut all = Vec::new();
    for command in Cli::command().get_subcommands() {
        let name = command.get_name();
        all.extend(command.get_subcommands().map(|inner| format!("{name} {}", inner.get_name())));
        if !command.is_subcommand_required_set() {
            all.push(name.to_owned());
        }
    }
    all
}

/// A folder for one member, whose SSH port on loopback closes every connection.
fn folder_without_login() -> TempDir {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || listener.incoming().for_each(drop));

    let dir = TempDir::new().unwrap();
    let file = format!(
        "version = 1\nname = 'icc-etcd'\ntoken = 't'\nssh = {{ port = {port} }}\n\
         tls = {{ ca = 'ca.pem', cert = 'kubernetes.pem', key = 'kubernetes-key.pem' }}\n\
         members = [{{ name = 'n1', address = '127.0.0.1' }}]\n"
    );
    fs::write(dir.path().join("cluster.toml"), file).unwrap();
    assert!(quorate(&dir, "certs issue --into .").output().unwrap().status.success());
    dir
}

#[test]
fn every_command_reports_a_mistake_in_its_command_line() {
    let dir = TempDir::new().unwrap();
    for command in commands() {
        let error = failure(&dir, &format!("{command} --nonsense"), 2, "usage");
        assert!(text(&error).contains("--nonsense"), "{error}");
    }

    for args in ["nonsense", "certs", "--plain"] {
        failure(&dir, args, 2, "usage");
    }
    for args in ["plan --nonsense", "plan --nonsense -- --json", "plan missing/"] {
        assert_eq!(quorate(&dir, args).output().unwrap().stdout, b"", "{args}");
    }
}

#[test]
fn every_command_reports_the_file_that_it_cannot_use() {
    let dir = TempDir::new().unwrap();
    fs::write(dir.path().join("cluster.toml"), "version = 1\nname =\n").unwrap();

    for command in commands() {
        let (arguments, kind) = match command.as_str() {
            // These read no file, or would change this computer.
            "completions" | "man" | "demo" => continue,
            name if name.starts_with("practice") => continue,
            "replace" | "shell" => (" n1", "cluster_file"),
            "restore" | "certs sort" => (" saved", "cluster_file"),
            "connect" => (" patroni", "cluster_file"),
            "import" => (" jo@ --into new", "usage"),
            "course new" => (" cluster.toml", "usage"),
            "course test" => (" missing --dir machines", "usage"),
            "export" => (" ./missing out.cast", "usage"),
            "explain" | "replay" | "report" => (" ./missing", "usage"),
            _ => ("", "cluster_file"),
        };
        let error = failure(&dir, &format!("{command}{arguments}"), 2, kind);
        assert!(kind == "usage" || text(&error).contains("line 2"), "{command}: {error}");
    }
    failure(&dir, "plan missing/", 2, "cluster_file");
}

#[test]
fn a_missing_key_a_missing_confirmation_and_a_wrong_certificate_are_reported() {
    let dir = folder_without_login();
    for args in ["reset --confirm other", "up --confirm other", "restore saved --confirm other"] {
        failure(&dir, args, 3, "not_confirmed");
    }

    fs::create_dir(dir.path().join("empty")).unwrap();
    assert!(text(&failure(&dir, "certs sort empty", 1, "incomplete")).contains("n1"));
    let other = cluster_folder();
    fs::copy(other.path().join("ca.pem"), dir.path().join("ca.pem")).unwrap();
    assert!(text(&failure(&dir, "certs inspect", 1, "incomplete")).contains('✗'));

    let lock = include_str!("../fixtures/0.9/operator/cluster.lock");
    let lock = lock.replace("\"db\"", "'icc-etcd'").replace("db-2027", "t");
    fs::write(dir.path().join("cluster.lock"), lock).unwrap();
    fs::remove_file(dir.path().join("kubernetes-key.pem")).unwrap();
    let error = failure(&dir, "plan --live", 2, "missing_key");
    assert!(text(&error).contains("--copy-keys"), "{error}");
}

#[test]
fn a_failed_login_is_a_finding_of_the_failure_and_a_run_still_ends_with_run_ended() {
    let dir = folder_without_login();
    let error = failure(&dir, "plan --live", 3, "refused");
    assert_eq!(error["findings"][0]["nodes"], json!(["n1"]), "{error}");

    let records = run(&dir, "up --yes", 3);
    let (last, earlier) = records.split_last().unwrap();
    assert_eq!(last["event"]["is"], "run_ended");
    assert_eq!(last["error"]["kind"], "refused");
    assert_eq!(last["error"]["findings"][0]["severity"], "blocker", "{last}");
    assert!(earlier.iter().all(|record| record.get("error").is_none()));
}

#[test]
fn a_plan_without_machines_has_the_local_findings_and_does_not_know_of_changes() {
    let dir = cluster_folder();
    let plan = || run(&dir, "plan", 0).remove(0);
    let first_finding = || plan()["findings"][0]["id"].clone();

    let healthy = plan();
    assert_eq!((&healthy["has_changes"], &healthy["findings"]), (&Value::Null, &json!([])));
    assert_eq!(healthy["planned_changes"][0]["kind"], "set_up");
    assert_eq!(healthy["planned_changes"][0]["nodes"][4], "icc-etcd-5");

    fs::copy(cluster_folder().path().join("ca.pem"), dir.path().join("ca.pem")).unwrap();
    assert_eq!(first_finding(), "certificate-chain");
    fs::remove_file(dir.path().join("kubernetes-key.pem")).unwrap();
    assert_eq!(first_finding(), "key-missing");
    fs::remove_file(dir.path().join("kubernetes.pem")).unwrap();
    assert_eq!(first_finding(), "no-certificates");
}

#[test]
fn the_manual_lists_exactly_the_fields_of_a_plan_a_finding_and_a_failure() {
    let dir = cluster_folder();
    fs::remove_file(dir.path().join("kubernetes-key.pem")).unwrap();
    let mut plan = run(&dir, "plan", 0).remove(0);
    plan["error"] = failure(&dir, "explain nonsense", 2, "usage");

    for (heading, prefix, value) in [
        ("`plan --json`", "", &plan),
        ("`plan --json`", "planned_changes[].", &plan["planned_changes"][0]),
        ("Findings", "", &plan["findings"][0]),
        ("Failures", "error.", &plan["error"]),
    ] {
        let manual = include_str!("../../docs/automation.md");
        let (_, section) = manual.split_once(&format!("### {heading}\n")).unwrap();
        let rows = section.lines().take_while(|line| !line.starts_with('#'));
        let cells = rows.filter_map(|row| row.strip_prefix("| ")?.split('|').next());
        let paths = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2));
        let listed = paths.filter_map(|path| path.strip_prefix(prefix)?.split(['[', '.']).next());

        let printed = value.as_object().unwrap().keys().map(String::as_str);
        assert_eq!(listed.collect::<BTreeSet<_>>(), printed.collect(), "{heading}");
    }
}
