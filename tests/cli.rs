//! End-to-end tests of the commands that need no machines.

#[path = "cli/connect.rs"]
mod connect;
#[path = "cli/encodings.rs"]
mod encodings;
#[path = "cli/habits.rs"]
mod habits;
#[path = "shared/isolation.rs"]
mod isolation;
#[path = "cli/json.rs"]
mod json;
#[path = "cli/kills.rs"]
mod kills;

use std::{
    env, fs,
    net::{TcpListener, TcpStream},
    os::unix::fs::PermissionsExt,
    process::Command,
    time::Duration,
};

use assert_cmd::assert::OutputAssertExt;
use openssl::{asn1::Asn1Time, x509::X509};
use quorate::pki::{Authority, Subject, describe};
use tempfile::TempDir;

/// A folder with a cluster file, a CA and one shared certificate.
fn cluster_folder() -> TempDir {
    let dir = TempDir::new().unwrap();
    // The lab's addresses give the IDs that it prints. No test here connects to them.
    let text = include_str!("fixtures/cluster.toml").replace("192.0.2.", "141.22.30.");
    fs::write(dir.path().join("cluster.toml"), text).unwrap();
    quorate(&dir, "certs issue --into .").assert().success();
    dir
}

fn quorate(dir: &TempDir, args: &str) -> Command {
    let mut command = isolation::command(isolation::program(), dir.path().join("state"));
    command.args(args.split(' ')).current_dir(dir).env("HOME", dir.path());
    command
}

#[test]
fn a_plan_connects_to_no_machine_and_predicts_the_member_ids() {
    let dir = cluster_folder();
    let plan = quorate(&dir, "plan").assert().success();
    let text = String::from_utf8_lossy(&plan.get_output().stdout).into_owned();
    // The IDs that etcd gave these members in the course's lab.
    for id in ["f15071bb2bcc0510", "ca225d371e604f6c", "3d9ce7c381e7f003", "3d0fa8ceae1b7a61"] {
        assert!(text.contains(&format!("| {id} | started | icc-etcd-")), "{text}");
    }
    let last = "| f65430d6c44d7a2a | started | icc-etcd-5 | https://141.22.30.36:2380 |";
    assert!(text.contains(last), "{text}");
}

#[test]
fn a_plan_notes_an_unsupported_or_untested_release_and_succeeds() {
    let dir = cluster_folder();
    let file = dir.path().join("cluster.toml");
    let text = fs::read_to_string(&file).unwrap();

    for (line, expected) in [
        ("", Some("3.4.23 is no longer supported")),
        ("version = '3.5.36'", None),
        ("version = '3.6.17'", None),
        ("version = '3.7.99'", None),
        ("version = '3.20.0'", Some("3.20.0 is newer")),
    ] {
        fs::write(&file, text.replace("[etcd]\n", &format!("[etcd]\n{line}\n"))).unwrap();
        let plan = quorate(&dir, "plan").assert().success();
        let plan = String::from_utf8_lossy(&plan.get_output().stdout);
        assert_eq!(plan.matches("Note: ").count(), usize::from(expected.is_some()), "{plan}");
        assert!(expected.is_none_or(|note| plan.contains(note)), "{plan}");
    }
}

#[test]
fn an_import_without_a_valid_login_writes_nothing() {
    let dir = tempfile::tempdir().expect("a directory");
    let output = quorate(&dir, "import jo@ --into").arg(dir.path().join("prod")).assert().code(2);
    let message = String::from_utf8_lossy(&output.get_output().stderr).into_owned();
    assert!(message.contains("as [USER@]HOST[:PORT]. No machine found."), "{message}");
    assert!(!dir.path().join("prod").exists());
}

/// `plan` starts by hashing a key, as `up` does. glibc's `atexit` calls `__cxa_atexit`.
#[test]
fn openssl_registers_no_exit_handler_that_could_crash_a_running_thread() {
    let dir = cluster_folder();
    let source = r#"
        #include <stdio.h>
        __attribute__((constructor)) static void loaded(void) { fputs("[loaded]", stderr); }
        int __cxa_atexit(void (*handler)(void *), void *argument, void *library) {
            return fputs("[handler]", stderr) < 0;
        }
    "#;
    fs::write(dir.path().join("trace.c"), source).unwrap();
    let args = ["-shared", "-fPIC", "-o", "trace.so", "trace.c"];
    Command::new("cc").args(args).current_dir(&dir).assert().success();
    let library = dir.path().join("trace.so");
    quorate(&dir, "plan").env("LD_PRELOAD", library).assert().success().stderr("[loaded]");
}

#[test]
fn diagnostics_are_appended_to_a_private_log_without_keys() {
    let dir = cluster_folder();
    for args in ["plan", "certs renew"] {
        quorate(&dir, args).env("QUORATE_LOG", "debug.log").assert().success();
    }
    let path = dir.path().join("debug.log");
    assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    let log = fs::read_to_string(path).unwrap();
    assert_eq!(log.matches(" started\n").count(), 2, "{log}");
    assert!(!log.contains("PRIVATE KEY"));
}

#[test]
fn a_log_that_cannot_be_opened_is_a_usage_error() {
    let dir = TempDir::new().unwrap();
    quorate(&dir, "explain").env("QUORATE_LOG", "").assert().success().stderr("");
    quorate(&dir, "explain").env("QUORATE_LOG", "missing/log").assert().code(2).stderr(
        "quorate: failed to open missing/log: No such file or directory (os error 2); set \
         QUORATE_LOG to a file you can write\n",
    );
}

#[test]
fn a_certificate_lasts_as_long_as_its_ca_unless_days_are_given() {
    let dir = cluster_folder();
    let ends_with_ca =
        |name| certificate(&dir, name).not_after() == certificate(&dir, "ca.pem").not_after();
    assert!(ends_with_ca("kubernetes.pem"));

    for (command, file) in [
        ("certs renew", "kubernetes.pem"),
        ("certs renew --new-ca", "root-user.pem"),
        ("connect etcdctl --offline --renew --into app", "app/etcdctl-etcd-client.crt"),
    ] {
        quorate(&dir, "certs issue --root-user").assert().success();
        assert!(ends_with_ca("root-user.pem"));
        quorate(&dir, &format!("{command} --days 90")).assert().success();
        assert!(!ends_with_ca(file), "{command}");
        quorate(&dir, command).assert().success();
        assert!(ends_with_ca(file), "{command}");
    }
}

fn certificate(dir: &TempDir, name: &str) -> X509 {
    X509::from_pem(&fs::read(dir.path().join(name)).unwrap()).unwrap()
}

#[test]
fn a_renewed_certificate_keeps_its_names_and_gains_those_of_the_members() {
    let dir = cluster_folder();
    let mut expected = describe::names(&certificate(&dir, "kubernetes.pem"));
    let subject = Subject {
        common_name: "etcd-admin".to_owned(),
        dns: vec!["localhost".to_owned(), "*.lab.test".to_owned()],
        ips: vec!["192.0.2.7".parse().unwrap()],
    };
    let now = jiff::Timestamp::now().as_second();
    let ca = Authority::read(&dir.path().join("ca.pem"), now).unwrap();
    let old = ca.issue(&subject, now, 2).unwrap();
    fs::write(dir.path().join("kubernetes.pem"), old.cert_pem).unwrap();

    quorate(&dir, "certs renew").assert().success();
    let renewed = certificate(&dir, "kubernetes.pem");
    expected.dns.push("*.lab.test".to_owned());
    expected.ips.extend(subject.ips);
    assert_eq!(describe::names(&renewed), expected);
    assert_eq!(describe::subject(&renewed), "etcd-admin");
    quorate(&dir, "certs inspect").assert().success();
}

#[test]
fn extra_names_reach_every_new_certificate_and_a_plan_writes_none() {
    let dir = cluster_folder();
    let file = dir.path().join("cluster.toml");
    let line = "[tls]\nextra_names = ['LB.etcd.test', '192.0.2.10']\n";
    fs::write(&file, fs::read_to_string(&file).unwrap().replace("[tls]\n", line)).unwrap();
    let names = || describe::names(&certificate(&dir, "kubernetes.pem"));
    let before = names();
    quorate(&dir, "certs inspect").assert().code(4);
    quorate(&dir, "plan").assert().success();
    assert_eq!(names(), before);

    quorate(&dir, "certs renew").assert().success();
    assert_eq!(names().dns, [before.dns, vec!["lb.etcd.test".to_owned()]].concat());
    assert_eq!(names().ips.last().unwrap().to_string(), "192.0.2.10");
    quorate(&dir, "certs inspect").assert().success();

    quorate(&dir, "certs issue --new-ca --into new").assert().success();
    assert_eq!(describe::names(&certificate(&dir, "new/kubernetes.pem")), names());
    quorate(&dir, "certs request --into requests").assert().success();
    let letter = fs::read_to_string(dir.path().join("requests/mail-to-the-CA-team.txt")).unwrap();
    assert_eq!(letter.matches("DNS:lb.etcd.test").count(), 5, "{letter}");
}

#[test]
fn an_expiring_api_server_certificate_is_renewed_or_reported() {
    let dir = cluster_folder();
    let current = || certificate(&dir, "k8s/apiserver-etcd-client.crt");
    let run = |code| {
        let run = quorate(&dir, "kubernetes --into k8s").assert().code(code);
        String::from_utf8_lossy(&run.get_output().stderr).into_owned()
    };
    quorate(&dir, "kubernetes --into k8s --days 2").assert().code(4);
    let old = current();

    let [key, elsewhere] = ["ca-key.pem", "elsewhere"].map(|name| dir.path().join(name));
    fs::rename(&key, &elsewhere).unwrap();
    assert!(run(4).contains("expires in"));
    assert_eq!(current(), old);

    fs::rename(&elsewhere, &key).unwrap();
    assert!(run(0).contains("Renewed"));
    let renewed = current();
    assert!(renewed.not_after() > Asn1Time::days_from_now(360).unwrap());
    let files = fs::read_dir(dir.path().join("k8s")).unwrap();
    let mut contents = files.map(|file| fs::read(file.unwrap().path()).unwrap());
    assert!(contents.any(|content| content == old.to_pem().unwrap()), "the old one is kept");

    assert!(!run(0).contains("Renewed"));
    assert_eq!(current(), renewed);
}

#[test]
fn an_expired_api_server_certificate_is_renewed_for_the_same_user() {
    let dir = cluster_folder();
    let now = jiff::Timestamp::now().as_second();
    let ca = Authority::read(&dir.path().join("ca.pem"), now).unwrap();
    let old = ca.issue_client("api", now - 2 * 24 * 60 * 60, 1).unwrap();
    fs::write(dir.path().join("apiserver-etcd-client.crt"), old.cert_pem).unwrap();
    fs::write(dir.path().join("apiserver-etcd-client.key"), old.key_pem.reveal()).unwrap();
    quorate(&dir, "kubernetes --into .").assert().success();
    assert_eq!(describe::subject(&certificate(&dir, "apiserver-etcd-client.crt")), "api");
}

/// Runs `connect` without a request to the sample's addresses, and returns what it has printed.
fn connect(dir: &TempDir, args: &str, code: i32) -> String {
    let run = quorate(dir, &format!("connect {args} --offline")).assert().code(code);
    let output = run.get_output();
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}

fn file_names(dir: &TempDir, folder: &str) -> Vec<String> {
    let files = fs::read_dir(dir.path().join(folder)).unwrap();
    let mut names: Vec<_> =
        files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

#[test]
fn each_application_gets_a_certificate_of_its_own_that_its_protocol_accepts() {
    let dir = cluster_folder();
    connect(&dir, "prometheus", 0);
    let keyless = file_names(&dir, "prometheus");
    assert!(!format!("{keyless:?}").contains("client"), "{keyless:?}");
    // Without a metrics port, Prometheus needs a certificate too.
    let file = dir.path().join("cluster.toml");
    let text = fs::read_to_string(&file).unwrap();
    fs::write(&file, text.replace("listen-metrics-urls", "# listen-metrics-urls")).unwrap();
    for (kind, stem, subject) in [
        ("kubernetes", "apiserver", "kube-apiserver-etcd-client"),
        ("patroni", "patroni", "OU=patroni-etcd-client"),
        ("apisix", "apisix", "OU=apisix-etcd-client"),
        ("prometheus", "prometheus", "OU=prometheus-etcd-client"),
        ("etcdctl", "etcdctl", "etcdctl"),
    ] {
        connect(&dir, kind, 0);
        let path = format!("{kind}/{stem}-etcd-client");
        assert_eq!(describe::subject(&certificate(&dir, &format!("{path}.crt"))), subject);
        let key = fs::metadata(dir.path().join(format!("{path}.key"))).unwrap();
        assert_eq!(key.permissions().mode() & 0o777, 0o600);
        let files = file_names(&dir, kind);
        assert!(connect(&dir, kind, 0).contains("are up to date"));
        assert_eq!(file_names(&dir, kind), files);
    }
    assert!(connect(&dir, "k3s", 4).contains("Kubernetes is connected too"));
}

#[test]
fn kubernetes_is_connect_kubernetes_offline() {
    let dir = cluster_folder();
    quorate(&dir, "kubernetes").assert().success();
    assert!(connect(&dir, "kubernetes", 0).contains("are up to date"));
    let flags = fs::read_to_string(dir.path().join("kubernetes/kube-apiserver.flags")).unwrap();
    assert!(flags.starts_with("--etcd-servers=https://141.22.30.32:2379,https://141"), "{flags}");
    assert!(flags.contains("\n--etcd-cafile=/etc/kubernetes/pki/etcd/ca.crt\n"), "{flags}");
}

#[test]
fn connecting_again_keeps_the_folder_and_follows_the_cluster() {
    let dir = cluster_folder();
    let current = || certificate(&dir, "pg/patroni-etcd-client.crt");
    let settings = || fs::read_to_string(dir.path().join("pg/patroni-etcd.yml")).unwrap();
    assert!(
        connect(&dir, "patroni --into pg --install-dir /srv/tls --days 3", 4)
            .contains("expires in")
    );
    assert!(connect(&dir, "patroni", 0).contains("Renewed"));
    let renewed = current();

    let file = dir.path().join("cluster.toml");
    fs::write(&file, fs::read_to_string(&file).unwrap().replace("141.22.30.36", "192.0.2.36"))
        .unwrap();
    assert!(connect(&dir, "patroni", 0).contains("The old files are kept: patroni-etcd.yml."));
    assert!(settings().contains("192.0.2.36:2379") && settings().contains("/srv/tls/ca.crt"));
    assert_eq!(current(), renewed);
    connect(&dir, "patroni --renew", 0);
    assert_ne!(current(), renewed);

    let before = current();
    quorate(&dir, "certs issue --new-ca --into new").assert().success();
    for name in ["ca.pem", "ca-key.pem"] {
        fs::rename(dir.path().join("new").join(name), dir.path().join(name)).unwrap();
    }
    assert!(connect(&dir, "patroni", 0).contains("Renewed"));
    assert_ne!(current(), before);
}

#[test]
fn the_folder_of_another_computer_is_not_created() {
    let dir = cluster_folder();
    connect(&dir, "patroni --into home/jo/../al/pg", 0);
    assert_eq!(file_names(&dir, "home"), ["al"]);
    fs::remove_dir_all(dir.path().join("home")).unwrap();
    assert!(connect(&dir, "patroni", 0).contains("instead of the one in"));
    assert!(dir.path().join("patroni/ca.crt").exists() && !dir.path().join("home").exists());
}

#[test]
fn a_name_tells_two_applications_apart() {
    let dir = cluster_folder();
    connect(&dir, "apisix", 0);
    assert!(
        connect(&dir, "apisix --name edge --into apisix", 3).contains("has the files of APISIX")
    );
    connect(&dir, "apisix --name edge", 0);
    let [first, second] = ["apisix", "apisix-edge"]
        .map(|folder| certificate(&dir, &format!("{folder}/apisix-etcd-client.crt")));
    assert_ne!(first, second);
    let settings = fs::read_to_string(dir.path().join("apisix-edge/apisix-etcd.yaml")).unwrap();
    assert!(
        settings.contains("prefix: /apisix-edge\n") && settings.contains("sni: \"localhost\""),
        "{settings}"
    );

    connect(&dir, "apisix --forget", 0);
    assert!(connect(&dir, "apisix --forget", 2).contains("connected applications: APISIX (edge)"));
}

#[test]
fn a_refused_connection_leaves_no_file() {
    let (dir, other) = (cluster_folder(), cluster_folder());
    let foreign = dir.path().join("foreign");
    connect(&other, &format!("patroni --into {}", foreign.display()), 0);
    let before = (file_names(&dir, "."), file_names(&dir, "foreign"));
    assert!(
        connect(&dir, "patroni --into foreign", 3).contains("patroni-etcd-client.crt exists, but")
    );
    assert!(connect(&dir, "patroni --into ca.pem", 2).contains("is a file"));
    assert!(connect(&dir, "patroni --install-dir certs", 2).contains("absolute path"));
    assert_eq!((file_names(&dir, "."), file_names(&dir, "foreign")), before);

    fs::remove_file(dir.path().join("ca-key.pem")).unwrap();
    let refusal = connect(&dir, "patroni", 3);
    assert!(refusal.contains("original folder") && refusal.contains("--new-ca"), "{refusal}");

    let company = quorate::pki::Authority::new("Company Root", 0, 36_500).unwrap();
    fs::write(dir.path().join("ca.pem"), company.cert_pem().unwrap()).unwrap();
    let refusal = connect(&dir, "patroni", 3);
    assert!(
        refusal.contains("ca-key.pem") && refusal.contains("without a common name"),
        "{refusal}"
    );
    assert!(!dir.path().join("patroni").exists() && !dir.path().join("cluster.clients").exists());
}

#[test]
fn restore_names_the_right_order_of_swapped_arguments() {
    let dir = cluster_folder();
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/backups/practice.db");
    fs::copy(sample, dir.path().join("saved")).unwrap();
    for file in ["saved", "icc-etcd-1:/var/backups/etcd/a.db"] {
        let run = quorate(&dir, &format!("restore cluster.toml {file}")).assert().code(2);
        let error = String::from_utf8_lossy(&run.get_output().stderr).into_owned();
        assert!(error.contains(&format!("quorate restore {file} cluster.toml")), "{error}");
    }
}

#[test]
fn an_export_is_refused_until_the_certificate_has_the_client_address() {
    let dir = cluster_folder();
    let text = concat!(include_str!("fixtures/cluster.toml"), "client_address = '10.0.0.5'\n");
    fs::write(dir.path().join("cluster.toml"), text).unwrap();
    let exports = ["plan --as sh", "plan --as puppet"];
    for export in exports {
        let output = quorate(&dir, export).output().unwrap();
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && output.stdout.is_empty(), "{message}");
        assert!(message.contains("10.0.0.5 (icc-etcd-5)") && message.contains("certs renew"));
    }
    quorate(&dir, "certs renew --yes").assert().success();
    for export in exports {
        let text = String::from_utf8(quorate(&dir, export).output().unwrap().stdout).unwrap();
        assert!(text.contains(r#"ETCD_ADVERTISE_CLIENT_URLS="https://10.0.0.5:2379""#), "{export}");
    }
}

fn stderr_of(command: &mut Command, code: i32) -> String {
    String::from_utf8_lossy(&command.assert().code(code).get_output().stderr).into_owned()
}

#[test]
fn a_new_course_overwrites_nothing_and_its_mistakes_are_found_without_machines() {
    let dir = TempDir::new().unwrap();
    let fails = |args: &str, expected: &str| {
        let message = stderr_of(&mut quorate(&dir, args), 2);
        assert!(message.contains(expected), "{message}");
    };
    let test = format!("course test ops --dir {}/machines", dir.path().display());
    fails(&test, "no course folder ops");
    quorate(&dir, "course new ops").assert().success();
    fails(
        &format!("{test} --exercise lease"),
        "no exercise is named \"lease\"; the course has own-key",
    );
    let manifest = dir.path().join("ops/course.toml");
    fs::write(&manifest, "title = 'Ops'\n\n[required]\nexercises = ['lease']\n").unwrap();
    fails("course new ops", "ops already exists");
    fails(&test, "/ops/course.toml, line 4: no exercise is named \"lease\"");
    assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
}

#[test]
fn a_course_needs_disposable_machines_and_yes_does_not_confirm_them() {
    let dir = cluster_folder();
    let file = dir.path().join("cluster.toml");
    // If a refusal is missing, `up` reaches only this test's own port.
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let text = format!(
        "version = 1\nname = 'icc-etcd'\ntoken = 't'\nssh = {{ port = {} }}\n\
         tls = {{ ca = 'ca.pem', cert = 'kubernetes.pem', key = 'kubernetes-key.pem' }}\n\
         members = [{{ name = 'a', address = '127.0.0.1' }}]\n",
        listener.local_addr().unwrap().port()
    );
    fs::write(&file, &text).unwrap();
    quorate(&dir, "course new ops").assert().success();
    let fails = |args: &str, code: i32, expected: &str| {
        let message = stderr_of(&mut quorate(&dir, args), code);
        assert!(message.contains(expected), "{message}");
    };
    fails("up --yes --course ops", 2, "icc-etcd is a live cluster");
    fails("up --yes --disposable icc-etcd", 2, "--disposable needs disposable = true");
    fs::write(&file, format!("disposable = 'yes'\n{text}")).unwrap();
    fails("up --yes", 2, "line 1");
    fs::write(&file, format!("disposable = true\n{text}")).unwrap();
    fails("up --yes --course ops", 3, "use --disposable icc-etcd");
    fails("up --yes --disposable prod", 3, "\"prod\" is not icc-etcd");
    assert!(!dir.path().join("state/runs").exists());
}

#[test]
fn advice_names_a_copy_of_the_folder_by_the_path_that_was_typed() {
    let dir = TempDir::new().unwrap();
    for folder in ["icc-etcd", "copy"] {
        fs::create_dir(dir.path().join(folder)).unwrap();
        let file = dir.path().join(folder).join("cluster.toml");
        fs::write(file, include_str!("fixtures/cluster.toml")).unwrap();
    }
    let stderr = |args: &str| {
        String::from_utf8(quorate(&dir, args).assert().success().get_output().stderr.clone())
            .unwrap()
    };
    for (typed, named) in [("copy/", "copy/"), ("icc-etcd/cluster.toml", "icc-etcd")] {
        let note = stderr(&format!("plan {typed}"));
        let (_, advised) =
            note.lines().find_map(|line| line.split_once("missing: quorate ")).unwrap();
        assert!(advised.starts_with(&format!("certs issue {named} ")), "{note}");
        stderr(advised);
        assert!(!stderr(&format!("plan {typed}")).contains("does not exist yet"));
    }
}

/// A command, the file that it reads, and that file's limit. `PORT` is a port that never answers.
const NAMED_FILES: &[[&str; 3]] = &[
    ["plan ./file", "file", "1 MiB"],
    ["up ./file", "file", "1 MiB"],
    ["check ./file", "file", "1 MiB"],
    ["status ./file", "file", "1 MiB"],
    ["backup ./file", "file", "1 MiB"],
    ["reset ./file", "file", "1 MiB"],
    ["connect patroni ./file", "file", "1 MiB"],
    ["certs inspect", "cluster.toml", "1 MiB"],
    ["certs inspect", "ca.pem", "1 MiB"],
    ["plan", "kubernetes.pem", "1 MiB"],
    ["plan", "kubernetes-key.pem", "1 MiB"],
    ["certs sort file", "file", "1 MiB"],
    ["replay file", "file", "4 GiB"],
    ["export file out.cast", "file", "4 GiB"],
    ["report file", "file", "4 GiB"],
    ["export demo out.cast --captions file", "file", "1 MiB"],
    ["report --verify file", "file", "8 MiB"],
    ["course test .", "course.toml", "64 KiB"],
    ["import 127.0.0.1 --port PORT --into new --identity file", "file", "1 MiB"],
    ["import 127.0.0.1 --port PORT --into new --known-hosts file", "file", "256 MiB"],
];

#[test]
fn a_huge_file_a_pipe_a_device_or_a_snapshot_is_refused_at_once() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port().to_string();
    let mut failures = Vec::new();
    for [command, file, limit] in NAMED_FILES {
        let dir = cluster_folder();
        let device = if *file == "course.toml" { "a link leads out" } else { "or a device" };
        for (create, expected) in [
            ("truncate -s 5G", format!("the limit is {limit}").as_str()),
            ("mkfifo", "it is a pipe"),
            ("ln -s /dev/zero", device),
            (r"printf '%16s\355\332\014\355' '' >", "it is an etcd snapshot"),
        ] {
            let script = format!("rm -f {file}; {create} {file}");
            Command::new("sh").args(["-c", &script]).current_dir(&dir).assert().success();

            let mut run = assert_cmd::Command::from(quorate(&dir, &command.replace("PORT", &port)));
            let output = run.timeout(Duration::from_secs(10)).output().unwrap();
            let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
            if output.status.success() || !text.contains(expected) {
                failures.push(format!("{script}; quorate {command}: {text}"));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_shells_pipe_is_read_up_to_the_limit() {
    let dir = cluster_folder();
    let export = |captions: String| {
        let command = quorate(&dir, "export demo out.md --force --captions /dev/stdin");
        assert_cmd::Command::from(command).write_stdin(captions).assert()
    };

    export(include_str!("../assets/demo/narration.toml").to_owned()).success();
    let refusal = export("#".repeat(2 << 20)).failure();
    assert!(String::from_utf8_lossy(&refusal.get_output().stderr).contains("the limit is 1 MiB"));
}

#[test]
fn a_log_has_to_be_a_file() {
    const LOG: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/screens/by-hand.ndjson");
    let dir = TempDir::new().unwrap();
    for args in ["replay /dev/stdin --json", "export /dev/stdin out.md", "report /dev/stdin"] {
        let refusal = assert_cmd::Command::from(quorate(&dir, args)).write_stdin("").assert();
        let text = String::from_utf8_lossy(&refusal.failure().get_output().stderr).into_owned();
        assert!(text.contains("it is a pipe, and a run log has to be a file"), "{args}: {text}");

        quorate(&dir, args).stdin(fs::File::open(LOG).unwrap()).assert().success();
    }
}

#[test]
fn a_pipe_in_sshs_configuration_is_refused_at_once() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    // A client's port refuses connections, and no other test can take it.
    let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let port = client.local_addr().unwrap().port();
    let args = format!("import 127.0.0.1 --port {port} --into new");
    for (script, pipe) in [
        ("mkfifo config", Some("config")),
        ("echo 'Include d/*' > config; mkdir d; mkfifo d/a", Some("d/a")),
        ("echo 'Include a' > config; echo 'Include=x \"~/.ssh/b\"' > a; mkfifo b", Some("b")),
        ("echo '#Include a' > config; mkfifo a", None),
        ("ln -s /dev/null config", None),
    ] {
        let dir = TempDir::new().unwrap();
        let script = format!("mkdir .ssh; cd .ssh; {script}");
        Command::new("sh").args(["-c", &script]).current_dir(&dir).assert().success();

        let mut run = assert_cmd::Command::from(quorate(&dir, &args));
        let output = run.timeout(Duration::from_secs(10)).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        let expected = pipe.map_or("refused".to_owned(), |file| format!("{file}: it is a pipe"));
        assert!(text.contains(&expected), "{script}: {text}");
    }
}

/// The C library would read each of these hosts as 127.0.0.1.
#[test]
fn a_host_name_of_digits_is_never_resolved() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let port = listener.local_addr().unwrap().port();
    let dir = cluster_folder();
    let (settings, _) = include_str!("fixtures/cluster.toml").split_once("[[members]]").unwrap();

    for host in ["127.1", "2130706433", "0177.0.0.1"] {
        let member =
            format!("name = 'n1'\naddress = '127.0.0.1'\nssh_host = '{host}'\nssh_port = {port}");
        fs::write(dir.path().join("cluster.toml"), format!("{settings}[[members]]\n{member}"))
            .unwrap();
        for command in
            ["plan --live", "shell n1", &format!("import {host} --port {port} --into new")]
        {
            let mut run = assert_cmd::Command::from(quorate(&dir, command));
            let output = run.timeout(Duration::from_secs(10)).output().unwrap();
            let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
            assert!(text.contains(&format!("{host} is neither")), "{command}: {text}");
        }
    }
    assert!(listener.accept().is_err());
}

/// The files with a private key that `git add` stages.
fn staged_keys(dir: &TempDir) -> String {
    let script = "git init -q && git add -A && git ls-files --error-unmatch cluster.toml >&2 && \
                  { git grep --cached -l 'PRIVATE KEY' || [ $? = 1 ]; }";
    let mut shell = Command::new("sh");
    // The user's own configuration may ignore more files.
    shell.env_clear().env("PATH", env::var_os("PATH").unwrap()).env("GIT_CONFIG_NOSYSTEM", "1");
    let run = shell.args(["-c", script]).current_dir(dir).assert().success();
    String::from_utf8_lossy(&run.get_output().stdout).into_owned()
}

#[test]
fn git_stages_no_key_that_a_command_writes() {
    for (key, ignored) in [
        ("kubernetes-key.pem", ""),
        ("kubernetes-key.pem", "*\n!*.toml\n!*.pem\n"),
        ("private/etcd[1].pem", "/*].pem\n"),
    ] {
        let dir = TempDir::new().unwrap();
        let text = include_str!("../assets/cluster.toml").replace("kubernetes-key.pem", key);
        fs::write(dir.path().join("cluster.toml"), text).unwrap();
        fs::write(dir.path().join(".gitignore"), ignored).unwrap();

        for command in [
            "certs issue --into .",
            "certs issue --root-user",
            "certs sort . --into sorted",
            "certs request",
            "connect patroni --offline",
            "connect patroni --offline --renew",
            "kubernetes",
            "certs renew",
            "certs renew --new-ca",
        ] {
            quorate(&dir, command).assert().success();
            assert_eq!(staged_keys(&dir), "", "after {command}, with {key} and {ignored:?}");
        }
    }
}

#[test]
fn git_stages_no_key_that_is_issued_from_outside_the_repository() {
    let above = TempDir::new().unwrap();
    let dir = TempDir::new_in(&above).unwrap();
    fs::write(dir.path().join("cluster.toml"), include_str!("../assets/cluster.toml")).unwrap();

    quorate(&above, "certs issue").arg(dir.path()).assert().success();
    assert!(dir.path().join("ca-key.pem").exists());
    assert_eq!(staged_keys(&dir), "");
}

#[test]
fn git_stages_no_file_that_after_file_names() {
    let dir = cluster_folder();
    let mut text = fs::read_to_string(dir.path().join("cluster.toml")).unwrap();
    text.push_str("\n[backup]\nafter_file = 'offsite.sh'\n");
    fs::write(dir.path().join("cluster.toml"), text).unwrap();
    fs::write(dir.path().join("offsite.sh"), "echo PRIVATE KEY").unwrap();

    quorate(&dir, "plan").assert().success();
    assert_eq!(staged_keys(&dir), "");
}

#[test]
fn git_stages_no_key_that_the_user_brings_into_an_older_folder() {
    let dir = cluster_folder();
    fs::write(dir.path().join(".gitignore"), "# Private keys\n/kubernetes-key.pem\n").unwrap();
    fs::write(dir.path().join("cluster.lock"), "").unwrap();
    quorate(&dir, "certs inspect").assert().success();

    fs::create_dir(dir.path().join("patroni")).unwrap();
    for name in [
        "root-user-key.pem",
        "client-ca-key.pem",
        "ca.key",
        "patroni/patroni.key",
        "ca-key.pem~",
        "kubernetes-key.pem-old",
        "kubernetes-key (1).pem",
        "ca-key-old.pem",
        "ca.key~",
    ] {
        fs::copy(dir.path().join("ca-key.pem"), dir.path().join(name)).unwrap();
    }
    assert_eq!(staged_keys(&dir), "");
}

#[test]
fn a_missing_key_is_no_reason_to_issue_a_certificate() {
    let dir = cluster_folder();
    fs::remove_file(dir.path().join("kubernetes-key.pem")).unwrap();
    for command in ["plan", "plan --as sh", "plan --as puppet"] {
        let output = quorate(&dir, command).output().unwrap();
        let advice = String::from_utf8_lossy(&output.stderr);
        assert!(advice.contains("--copy-keys") && !advice.contains("certs issue"), "{advice}");
    }
}
