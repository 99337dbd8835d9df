use super::*;
use crate::logic::script::node_shell;

const SUM: &str = "3a9445d4560ad6de1c375756b2a17d97713df44cbd20a658c871fe108af7ef5d";

fn donor() -> MemberName {
    "icc-etcd-1".parse().unwrap()
}

fn parse_packages(lines: &str) -> Option<PeerCopy> {
    parse_offer(&MissingItem::Packages, &donor(), &format!("{lines}whole")).map(|(copy, _)| copy)
}

#[test]
fn package_lists_must_be_complete_and_valid() {
    let server = format!("deb etcd-server 1:3.4.23-4+b4 amd64 8438488 {SUM}\n");
    let client = format!("deb etcd-client 3.4.23-4+b4 amd64 4644128 {SUM}\n");
    let copy = parse_packages(&format!("{server}{client}")).unwrap();
    assert_eq!(copy.remedy(&[]), Remedy::Packages { from: donor(), bytes: 13_082_616 });
    assert_eq!(copy.remedy(&[]).cost(), "13 MB over SSH, checked against apt");
    let PeerCopy::Packages { debs, .. } = copy else { panic!() };
    assert_eq!(debs[0].content.name, "etcd-server_1%3a3.4.23-4+b4_amd64.deb");
    for bad in [
        server.clone(),
        format!("{server}deb etcd-client 3.4 amd64  \n"),
        format!("{server}deb etcd-client 3.4 amd64 12 abc\n"),
        format!("{server}deb etcd-client $(reboot) amd64 12 {SUM}\n"),
        format!("{server}deb ../etcd-client 3.4 amd64 12 {SUM}\n"),
        format!("{server}deb etcd-client 3.4 amd64 99999999999 {SUM}\n"),
    ] {
        assert_eq!(parse_packages(&bad), None, "{bad}");
    }
    assert!(
        parse_offer(&MissingItem::Packages, &donor(), &format!("{server}{client}")).is_none(),
        "cut off"
    );
}

#[test]
fn a_file_must_match_its_checksum_and_is_shown_redacted() {
    let path = "/etc/apt/apt.conf.d/95proxy".to_owned();
    let missing = |sum: &str| MissingItem::File { path: path.clone(), sum: sum.to_owned() };
    let stdout = format!("file root:root 600 61 {SUM}  -\nQUJD\nREVG\nwhole");
    let (copy, content) = parse_offer(&missing("3a9445d4"), &donor(), &stdout).unwrap();
    assert_eq!(content, "QUJDREVG");
    let text = [r#"Acquire::http::Proxy "http://ops:s3/cr@t@proxy:3128";"#.to_owned()];
    let Remedy::File { owner, lines, .. } = copy.remedy(&text) else { panic!() };
    assert_eq!(owner, "root:root 600");
    assert_eq!(lines, [r#"Acquire::http::Proxy "http://…@proxy:3128";"#]);
    let task = copy_file(&copy).unwrap();
    assert!(!task.change.text.contains("QUJD"), "its content is not in the text");
    assert!(task.change.split_at_placeholder().is_some(), "{}", task.change.text);
    assert!(
        parse_offer(&missing("3a9445d5"), &donor(), &stdout).is_none(),
        "not the one that all have"
    );
    for bad in [stdout.replace("root:root", "root:$(x)"), stdout.replace("600", "6;0")] {
        assert!(parse_offer(&missing("3a9445d4"), &donor(), &bad).is_none(), "{bad}");
    }
    let elsewhere =
        MissingItem::File { path: "/etc/passwd".to_owned(), sum: "3a9445d4".to_owned() };
    assert!(parse_offer(&elsewhere, &donor(), &stdout).is_none());
}

#[test]
fn proxy_credentials_are_redacted() {
    for (line, expected) in [
        ("Proxy \"http://proxy:3128\";", "Proxy \"http://proxy:3128\";"),
        ("Proxy \"http://u:p@proxy:3128/\";", "Proxy \"http://…@proxy:3128/\";"),
        ("Proxy u:p@w@proxy;", "Proxy …@proxy;"),
        ("http://a:b@c http://d:e@f", "http://…@c http://…@f"),
    ] {
        assert_eq!(redact_credentials(line), expected);
    }
}

#[test]
fn scripts_are_valid_sh() {
    let deb = |package: &str| {
        parse_deb(&format!("deb {package} 3.4.23-4+b4 amd64 8438488 {SUM}")).unwrap()
    };
    let debs = [deb("etcd-server"), deb("etcd-client")];
    let mut tasks = receive_packages(&donor(), &debs);
    tasks.push(send_packages(&debs, &donor()));
    for task in &tasks {
        for script in [&task.probe, &task.change] {
            let mut sh = node_shell();
            let output = sh.args(["-n", "-c", &script.text]).output().unwrap();
            assert!(output.status.success(), "{}: {output:?}", script.text);
        }
    }
}

#[test]
fn a_copied_file_is_checked_where_it_is_written() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("95proxy");
    let temp = crate::logic::steps::files::temp_path(&path.display().to_string());
    let content =
        LocalFile { path, name: "95proxy".to_owned(), bytes: 3, digest: Digest::of(b"abc") };
    for (sent, is_valid) in [("YWJj", true), ("YWJk", false)] {
        let text = String::from(tasks::decode_script(&content, &temp))
            .replace(&content.placeholder(), sent);
        let output = node_shell().args(["-c", &text]).output().unwrap();
        assert_eq!(output.status.success(), is_valid, "{output:?}");
    }
}

/// Runs the install script with `apt` as the body of a mock `apt-get`.
fn install(apt: &str) -> std::process::Output {
    let deb = |package: &str| parse_deb(&format!("deb {package} 3.4 amd64 8438488 {SUM}")).unwrap();
    let task = receive_packages(&donor(), &[deb("etcd-server"), deb("etcd-client")]).pop().unwrap();
    let dir = tempfile::tempdir().unwrap();
    let program = dir.path().join("apt-get");
    std::fs::write(&program, format!("#!/bin/sh\n{apt}")).unwrap();
    let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
    std::fs::set_permissions(&program, mode).unwrap();
    let path = format!("{}:{}", dir.path().display(), std::env::var("PATH").unwrap());
    node_shell().args(["-c", &task.change.text]).env("PATH", path).output().unwrap()
}

#[test]
fn missing_dependencies_are_reported_and_nothing_is_installed() {
    let mock_install = "case $* in *--simulate*) ;; *) echo INSTALLED; exit 0 ;; esac\n";
    for (simulation, dependencies) in [
        ("echo ' etcd-server : Depends: pipexec but it is not installable'; exit 100", "pipexec"),
        ("echo 'Inst adduser (3.1)'; echo 'Inst etcd-server (3.4)'", "adduser"),
        (
            "echo ' etcd-server : PreDepends: init (>= 1) but 0 is to be installed'; \
             echo '  Depends: libc6 (>= 2.34) but it is not going to be installed'; exit 100",
            "init libc6",
        ),
    ] {
        let output = install(&format!("{mock_install}{simulation}\n"));
        let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(!output.status.success() && !stdout.contains("INSTALLED"), "{stdout}");
        let findings =
            crate::logic::findings::journal(&donor(), &stdout.lines().collect::<Vec<_>>());
        assert_eq!(findings[0].id(), "more-packages-needed");
        assert!(
            findings[0].finding().headline.contains(dependencies),
            "{}",
            findings[0].finding().headline
        );
    }
    let clean_simulation = "echo 'Inst etcd-server (3.4)'; echo 'Inst etcd-client (3.4)'";
    let output = install(&format!("{mock_install}{clean_simulation}\n"));
    assert!(output.status.success() && output.stdout.starts_with(b"INSTALLED"), "{output:?}");
}
