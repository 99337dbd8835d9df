//! Tests for parsing, matching and updating `known_hosts`.

use super::*;

const ED: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAcHKJN4YCXSvBsCQBohlc251uqOSKGkGVfAFu0TdSF";
const ED2: &str =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJnbucBzkcpAQWvoUmg36/djVBbv5qS7ojdQL0wdiwGS";
const ECDSA: &str = "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBM85C4BUJ8/np+COLCQgjcI10qeXj+mofKIq92rESHrK/eDqcy5r361UYXPVtCJB6xqlpaxd+nO3hwSW2sADbTU=";

fn known(text: &str) -> KnownHosts {
    KnownHosts(entries(Path::new("kh"), text.as_bytes()).collect())
}

fn verdict(text: &str, host: &str) -> Verdict {
    known(text).verdict(host, &ED.parse().unwrap())
}

fn at_line(line: usize) -> EntryLocation {
    EntryLocation { file: "kh".into(), line }
}

fn other_fingerprint() -> String {
    fingerprint(&ED2.parse().unwrap())
}

#[test]
fn matching_follows_openssh() {
    let hash = |name: &str| {
        let salt = [7; 20];
        let base64 = openssl::base64::encode_block;
        format!("|1|{}|{}", base64(&salt), base64(&hash_name(&salt, name).unwrap()))
    };
    let ecdsa = fingerprint(&ECDSA.parse().unwrap());
    let changed = Verdict::Changed(at_line(1), other_fingerprint());

    for (text, host, want) in [
        (format!("n1 {ED}"), "n1", Verdict::Known(at_line(1))),
        (format!("N1,10.0.0.1 {ED} comment\r\n"), "n1", Verdict::Known(at_line(1))),
        (format!("n1 {ED}"), "n2", Verdict::Unknown),
        (format!("n1 {ED2}"), "n1", Verdict::Changed(at_line(1), other_fingerprint())),
        (format!("n1 {ED2}\nn1 {ED}"), "n1", Verdict::Known(at_line(2))),
        (format!("n1 {ECDSA}"), "n1", Verdict::Changed(at_line(1), ecdsa)),
        (format!("n1 {ECDSA}\nn1 {ED}"), "n1", Verdict::Known(at_line(2))),
        (format!("n1 {ECDSA}\nn1 {ED2}"), "n1", Verdict::Changed(at_line(2), other_fingerprint())),
        (format!("*.lab {ED}"), "a.lab", Verdict::Known(at_line(1))),
        (format!("*.lab,!a.lab {ED}"), "a.lab", Verdict::Unknown),
        (format!("n? {ED}"), "n1", Verdict::Known(at_line(1))),
        (format!("n? {ED}"), "n11", Verdict::Unknown),
        (format!("[n1]:2201 {ED}"), "[n1]:2201", Verdict::Known(at_line(1))),
        (format!("n1 {ED}"), "[n1]:2201", Verdict::Known(at_line(1))),
        (format!("n1 {ED2}"), "[n1]:2201", Verdict::Unknown),
        (
            format!("n1 {ED}\n[n1]:2201 {ED2}"),
            "[n1]:2201",
            Verdict::Changed(at_line(2), other_fingerprint()),
        ),
        (format!("::1 {ED}"), "[::1]:2201", Verdict::Known(at_line(1))),
        (format!("[n1]:2201 {ED}"), "n1", Verdict::Unknown),
        (format!("\tn1\t {}\tcomment", ED2.replace(' ', " \t ")), "n1", changed.clone()),
        (format!("@revoked\t*  {ED}"), "n1", Verdict::Revoked(at_line(1))),
        (format!("[::1]:2201 {ED}"), "[::1]:2201", Verdict::Known(at_line(1))),
        (format!("{} {ED}", hash("n1")), "n1", Verdict::Known(at_line(1))),
        (format!("{} {ED}", hash("n1")), "n2", Verdict::Unknown),
        (
            format!("{} {ED2}", hash("[n1]:22")),
            "[n1]:22",
            Verdict::Changed(at_line(1), other_fingerprint()),
        ),
        (format!("n1 {ED}\n@revoked * {ED}"), "n1", Verdict::Revoked(at_line(2))),
        (format!("n1 {ED}\n@revoked * {ED2}"), "n1", Verdict::Known(at_line(1))),
        (format!("@cert-authority * {ED2}"), "n1", Verdict::Unknown),
        (format!("# n1 {ED}"), "n1", Verdict::Unknown),
        (format!("garbage\n{}\n\nn1 {ED}", "x".repeat(5000)), "n1", Verdict::Known(at_line(4))),
        (String::new(), "n1", Verdict::Unknown),
    ] {
        assert_eq!(verdict(&text, host), want, "{text}");
    }
}

#[test]
fn a_comment_in_another_encoding_hides_no_key() {
    let line = [b"n1 ", ED2.as_bytes(), b" caf\xe9\n"].concat();
    let known = KnownHosts(entries(Path::new("kh"), &line).collect());
    let verdict = known.verdict("n1", &ED.parse().unwrap());
    assert_eq!(verdict, Verdict::Changed(at_line(1), other_fingerprint()));
}

#[test]
fn a_hashed_name_is_found_again_and_cannot_be_read() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("known_hosts");
    let key: PublicKey = ED.parse().unwrap();
    for name in ["n1.example", "[n2.example]:2201"] {
        add(&file, name, &key, true).unwrap();
    }
    let text = fs::read_to_string(&file).unwrap();
    assert!(
        text.lines().all(|line| line.starts_with("|1|")) && !text.contains("example"),
        "{text}"
    );
    for name in ["n1.example", "[n2.example]:2201"] {
        // OpenSSH finds it too.
        let mut find = std::process::Command::new("ssh-keygen");
        let found = find.args(["-F", name, "-f"]).arg(&file).output();
        assert!(found.unwrap().status.success(), "{name}");
        let known = KnownHosts::read(std::slice::from_ref(&file)).unwrap();
        assert!(matches!(known.verdict(name, &key), Verdict::Known(_)), "{name}");
    }
}

#[test]
fn known_types_are_asked_for_first_and_certificates_never() {
    let all = ALGORITHMS.join(",");
    assert_eq!(known("").preference("n1"), all);
    let with = known(&format!("n1 {ECDSA}")).preference("n1");
    assert!(with.starts_with("ecdsa-sha2-nistp256,ssh-ed25519,"), "{with}");
    assert_eq!(with.split(',').count(), ALGORITHMS.len());
    assert!(!with.contains("cert"));
}

#[test]
fn add_keeps_existing_entries_and_fixes_a_missing_newline() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("new/known_hosts");
    let key: PublicKey = format!("{ED} a comment").parse().unwrap();
    add(&file, "n1", &key, false).unwrap();
    fs::write(&file, format!("# mine\nn0 {ED2}")).unwrap();
    add(&file, "[n1]:2201", &key, false).unwrap();
    assert_eq!(fs::read_to_string(&file).unwrap(), format!("# mine\nn0 {ED2}\n[n1]:2201 {ED}\n"));
    let known = KnownHosts::read(std::slice::from_ref(&file)).unwrap();
    let location = EntryLocation { file: file.clone(), line: 3 };
    assert_eq!(known.verdict("[n1]:2201", &key), Verdict::Known(location));
    add(&file, "[n1]:2201", &key, false).unwrap();
    assert_eq!(fs::read_to_string(&file).unwrap().lines().count(), 3, "it is there once");
}

#[test]
fn a_file_that_cannot_be_read_is_an_error_and_a_missing_one_is_not() {
    let dir = tempfile::tempdir().unwrap();
    assert!(KnownHosts::read(&[dir.path().join("none")]).is_ok());
    let error = KnownHosts::read(&[dir.path().to_owned()]).unwrap_err();
    assert!(error.to_string().contains("cannot be read"), "{error}");
}

#[test]
fn the_advised_command_prints_the_fingerprint_that_is_shown() {
    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("etc/ssh");
    std::fs::create_dir_all(&dir).unwrap();
    let shell = |command: &str| {
        let output = std::process::Command::new("sh").args(["-c", command]).output().unwrap();
        assert!(output.status.success(), "{command}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    // ssh-keygen chooses the names of the files, as it does on a new machine.
    shell(&format!("ssh-keygen -A -f {}", root.path().display()));
    for kind in ["ed25519", "ecdsa", "rsa"] {
        let text = std::fs::read_to_string(dir.join(format!("ssh_host_{kind}_key.pub"))).unwrap();
        let key = PublicKey::from_openssh(&text).unwrap();
        let command = fingerprint_command(key.algorithm().as_str());
        let printed = shell(&command.replace("/etc/ssh", &dir.to_string_lossy()));
        assert!(printed.contains(&fingerprint(&key)), "{command}: {printed}");
    }
}
