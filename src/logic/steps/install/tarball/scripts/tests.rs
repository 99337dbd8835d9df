use std::{
    collections::BTreeMap,
    fs,
    io::{BufRead, BufReader, Write},
    net::TcpListener,
    path::Path,
    process::Command,
    thread,
};

use super::*;
use crate::logic::{script::node_shell, steps::activity::Activity};

const VERSION: EtcdVersion = EtcdVersion::new(3, 6, 17);

/// Serves the files over HTTP until the test ends, and returns the base URL.
fn serve(files: BTreeMap<String, Vec<u8>>) -> String {
    serve_to(None, files)
}

/// Like [`serve`], but only to a client that sends `login`.
fn serve_to(login: Option<&str>, files: BTreeMap<String, Vec<u8>>) -> String {
    let encoded = login.map(|login| openssl::base64::encode_block(login.as_bytes()));
    let required = encoded.map(|login| format!("Authorization: Basic {login}"));
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let mut lines = BufReader::new(stream.try_clone().unwrap()).lines();
            let request = lines.next().unwrap().unwrap();
            let headers: Vec<_> =
                lines.map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            let name = request.split(' ').nth(1).unwrap().trim_start_matches('/');
            let (status, body) = match files.get(name) {
                _ if required.as_ref().is_some_and(|header| !headers.contains(header)) => {
                    ("401 Unauthorized\r\nWWW-Authenticate: Basic realm=\"etcd\"", &[][..])
                }
                Some(body) => ("200 OK", body.as_slice()),
                None if name.starts_with("signed/") => ("403 Forbidden", &[][..]),
                None => ("404 Not Found", &[][..]),
            };
            let head = format!(
                "HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
                body.len()
            );
            // The client may have disconnected.
            let _ = stream.write_all(&[head.as_bytes(), body].concat());
        }
    });
    format!("http://{address}")
}

/// Builds an archive whose binaries print `message`.
fn fake_archive(message: &str) -> Vec<u8> {
    let dir = tempfile::tempdir().unwrap();
    let top = dir.path().join("etcd-v3.6.17-linux-any");
    fs::create_dir(&top).unwrap();
    for name in ["etcd", "etcdctl"] {
        fs::write(top.join(name), format!("#!/bin/sh\necho '{message}'\n")).unwrap();
    }
    let pack = "chmod 755 */*; tar -cz *";
    let packed = node_shell().args(["-c", pack]).current_dir(dir.path()).output().unwrap();
    assert!(packed.status.success(), "{packed:?}");
    packed.stdout
}

/// Runs the script with `root` in place of `/opt/etcd`.
fn run(script: &str, root: &Path) -> (bool, String) {
    let script = script.replace(RELEASES_DIR, &root.display().to_string());
    let mut sh = node_shell();
    let sh = sh.args(["-c", &script]);
    let out = sh.output().unwrap();
    assert!(out.stderr.is_empty(), "{out:?}");
    (out.status.success(), String::from_utf8(out.stdout).unwrap())
}

fn name() -> String {
    let machine = Command::new("uname").arg("-m").output().unwrap().stdout;
    let machine = String::from_utf8(machine).unwrap();
    let known = super::super::ARCHITECTURES.iter().find(|(_, uname)| *uname == machine.trim());
    archive_name(VERSION, known.unwrap().0)
}

#[test]
fn a_release_is_installed_atomically() {
    let good = fake_archive("etcd Version: 3.6.17");
    let truncated = good[..good.len() / 2].to_vec();
    let older = fake_archive("etcd Version: 3.5.16");
    let foreign = fake_archive("sh: etcd: Exec format error");
    let name = name();
    let sum = |bytes: &[u8]| format!("{}  {name}\n", Digest::of(bytes));

    for (archive, sums, error) in [
        (Some(&good), sum(&good), None),
        (Some(&good), format!("{}  other.tar.gz\n{}", Digest::of(b""), sum(&good)), None),
        (Some(&truncated), sum(&good), Some("wrong checksum: ")),
        (Some(&truncated), sum(&truncated), Some("cannot unpack ")),
        (Some(&older), sum(&older), Some("is not etcd 3.6.17 for ")),
        (Some(&foreign), sum(&foreign), Some("Exec format error")),
        (Some(&good), String::new(), Some("does not have ")),
        (None, sum(&good), Some(": 404 ")),
    ] {
        let mut files = BTreeMap::from([("SHA256SUMS".to_owned(), sums.clone().into_bytes())]);
        files.extend(archive.map(|archive| (name.clone(), archive.clone())));
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("etcd");
        let url = url(&serve(files), VERSION);

        // The trial reports the same errors as the installation, and leaves no files behind.
        let (trial_passed, trial_output) = run(&trial(&url, VERSION, true), &root);
        assert_eq!(
            (trial_passed, root.exists()),
            (error.is_none(), false),
            "{sums}: {trial_output}"
        );
        assert!(trial_output.contains(error.unwrap_or_default()), "{sums}: {trial_output}");

        let (installed, output) = run(&install_from_url(&url, VERSION), &root);
        assert_eq!(installed, error.is_none(), "{sums}: {output}");
        assert!(output.contains(error.unwrap_or_default()), "{sums}: {output}");
        if installed {
            let entries: Vec<_> =
                fs::read_dir(&root).unwrap().map(|f| f.unwrap().file_name()).collect();
            assert_eq!(entries, ["3.6.17"], "{sums}");
            assert!(output.contains("dlstatus:"), "says how far it is: {output}");
        } else {
            assert!(!root.exists(), "{sums}: something is left");
            assert_ne!(
                crate::logic::findings::journal(&"n1".parse().unwrap(), &[output.trim()]).len(),
                0
            );
        }
    }
}

#[test]
fn only_an_old_apt_falls_back_to_curl_after_a_denial() {
    let dir = tempfile::tempdir().unwrap();
    let archive = fake_archive("etcd Version: 3.6.17");
    fs::write(dir.path().join("SHA256SUMS"), format!("{}  {}\n", Digest::of(&archive), name()))
        .unwrap();
    fs::write(dir.path().join(name()), archive).unwrap();
    let url = url(&format!("{}/signed", serve(BTreeMap::new())), VERSION);
    for (apt, succeeds) in [("2.6.1", false), ("2.0.10", true)] {
        let mocks = format!(
            "cd {}; printf '#!/bin/sh\\necho {apt}\\n' >dpkg-query; chmod 755 dpkg-query; PATH=$PWD:$PATH\n\
             curl() {{ read -r line; cat \"${{line##*/}}\"; }}\n",
            dir.path().display()
        );
        for script in [trial(&url, VERSION, true), install_from_url(&url, VERSION)] {
            let (passed, output) = run(&(mocks.clone() + &script), &dir.path().join("etcd"));
            assert_eq!((passed, output.contains(": 403 ")), (succeeds, !succeeds), "{output}");
        }
    }
}

#[test]
fn without_apt_curl_or_wget_downloads_and_a_node_with_neither_says_so() {
    let archive = fake_archive("etcd Version: 3.6.17");
    let sums = format!("{}  {}\n", Digest::of(&archive), name()).into_bytes();
    let source = serve([("SHA256SUMS".to_owned(), sums), (name(), archive)].into());
    for (missing, folder, error) in [
        ("wget", "", None),
        ("curl", "", None),
        ("wget", "/none", Some("SHA256SUMS: 404")),
        ("curl", "/none", Some("SHA256SUMS: 404")),
        ("curl|wget", "", Some("neither curl nor wget is installed")),
    ] {
        let dir = tempfile::tempdir().unwrap();
        let url = url(&(source.clone() + folder), VERSION);
        let mocks = format!("command() {{ case $2 in {missing}|restorecon) false ;; esac; }}\n");
        for script in [trial(&url, VERSION, true), install_from_url(&url, VERSION)] {
            let script = mocks.clone() + &script.replace("/usr/lib/apt/", "/nonexistent/");
            let (passed, output) = run(&script, &dir.path().join("etcd"));
            assert_eq!(passed, error.is_none(), "without {missing}: {output}");
            assert!(output.contains(error.unwrap_or_default()), "without {missing}: {output}");
        }
    }
}

#[test]
fn a_download_is_repeated_after_a_failure_but_not_after_a_refusal() {
    let dir = tempfile::tempdir().unwrap();
    let script = install_from_url(&url("http://127.0.0.1:1", VERSION), VERSION);
    for (status, retries) in [(503, 3), (401, 0), (403, 0), (404, 0)] {
        let mocks = format!(
            "sleep() {{ :; }}; curl() {{ cat >/dev/null; echo 'curl: (22) {status}' >&2; return 22; }}\n"
        );
        let script = mocks + &script.replace("/usr/lib/apt/", "/nonexistent/");
        let (passed, output) = run(&script, &dir.path().join("etcd"));

        let activities: Vec<_> = output.lines().filter_map(Activity::parse).collect();
        assert_eq!(activities, vec![Activity::RetriesDownload; retries], "{output}");
        assert!(!passed && output.ends_with(&format!("SHA256SUMS: {status}\n")), "{output}");
    }
}

#[test]
fn every_downloader_sends_the_login_that_the_script_does_not_show() {
    let archive = fake_archive("etcd Version: 3.6.17");
    let sums = format!("{}  {}\n", Digest::of(&archive), name()).into_bytes();
    let files = BTreeMap::from([("SHA256SUMS".to_owned(), sums), (name(), archive)]);
    let logins = [
        ("jo%40lab:sesame%2f%23%C3%BC:!&%5B", "jo@lab:sesame/#ü:![", false),
        ("jo%40lab:sesame%2f%23%C3%BC:!&%5B", "jo@lab:sesame/#ü:!&[", true),
        ("jo:sesame%2541", "jo:sesame%41", true),
        ("jo:open%20sesame", "jo:open sesame", true),
        ("jo:open/?@sesame", "jo:open/?@sesame", true),
        ("jo:[open]sesame[", "jo:[open]sesame[", true),
        ("sesame:", "sesame:", true),
        ("sesame", "sesame:", true),
    ];
    let downloaders = [("/usr/lib/apt/", "wget"), ("/none/", "wget"), ("/none/", "curl")];

    for ((typed, required, succeeds), (apt, missing)) in itertools::iproduct!(logins, downloaders) {
        let source = serve_to(Some(required), files.clone());
        let url = url(&source.replace("://", &format!("://{typed}@")), VERSION);
        let mocks = format!("command() {{ case $2 in {missing}|restorecon) false ;; esac; }}\n");
        for text in [trial(&url, VERSION, true), install_from_url(&url, VERSION)] {
            let script = Script::new(mocks.clone() + &text.replace("/usr/lib/apt/", apt));
            let sent = script.with_login_of(&url).text_with_login();
            let dir = tempfile::tempdir().unwrap();
            let root = dir.path().join("etcd");
            let (passed, output) = run(str::from_utf8(sent.reveal()).unwrap(), &root);

            let case = format!("{typed} with {apt}, without {missing}: {output}");
            assert_eq!((passed, output.contains(": 401")), (succeeds, !succeeds), "{case}");
            assert!(!(text + &output).contains("sesame") && !root.join(".new").exists(), "{case}");
        }
    }
}

#[test]
fn a_source_is_a_folder_or_names_the_archive() {
    for (source, expected) in [
        ("https://m/etcd/v{version}/", "https://m/etcd/v3.6.17/etcd-v3.6.17-linux-{arch}.tar.gz"),
        ("https://m", "https://m/etcd-v3.6.17-linux-{arch}.tar.gz"),
        ("http://m/{arch}/{version}.tar.gz", "http://m/{arch}/3.6.17.tar.gz"),
    ] {
        assert_eq!(url(source, VERSION).public, expected);
    }
}
