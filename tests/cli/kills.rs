//! Commands that write a set of certificates, killed at each of their file operations.

use std::{
    collections::BTreeMap, fs, os::unix::process::ExitStatusExt, path::Path, process::Command,
};

use assert_cmd::assert::OutputAssertExt;
use openssl::{pkey::PKey, x509::X509};
use quorate::pki::{Authority, Subject, Validity, describe};
use tempfile::TempDir;

use super::{cluster_folder, isolation, quorate};

/// With `?`, strace accepts a call that this architecture lacks.
const FILE_OPERATIONS: [&str; 7] = [
    "openat",
    "write",
    "fsync",
    "?mkdir,mkdirat",
    "?link,linkat",
    "?rename,?renameat,renameat2",
    "?unlink,unlinkat",
];

/// A folder whose certificate has names that its cluster file lacks.
fn folder_with_own_names() -> TempDir {
    let dir = cluster_folder();
    let now = jiff::Timestamp::now().as_second();
    let old = X509::from_pem(&fs::read(dir.path().join("kubernetes.pem")).unwrap()).unwrap();
    let names = describe::names(&old);
    let mut subject =
        Subject { common_name: "our-etcd".to_owned(), dns: names.dns, ips: names.ips };
    subject.dns.push("etcd.example.org".to_owned());

    let ca = Authority::read(&dir.path().join("ca.pem"), now).unwrap();
    let pair = ca.issue(&subject, now, Validity::default()).unwrap();
    fs::write(dir.path().join("kubernetes.pem"), pair.cert_pem).unwrap();
    fs::write(dir.path().join("kubernetes-key.pem"), pair.key_pem.reveal()).unwrap();
    quorate(&dir, "certs issue --root-user").assert().success();
    dir
}

/// The content of each file directly in `folder`.
fn files_in(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let entries = fs::read_dir(folder).into_iter().flatten().map(Result::unwrap);
    let files = entries.filter(|entry| entry.path().is_file());
    files
        .map(|file| (file.file_name().into_string().unwrap(), fs::read(file.path()).unwrap()))
        .collect()
}

/// Runs `arguments` on copies of `original`, and kills each run at a later call. After each kill,
/// `next` has to leave a whole set in the subfolder `into`, which `check` gets.
fn kill_everywhere(original: &TempDir, arguments: &str, next: &str, into: &str, check: fn(&X509)) {
    let before = files_in(&original.path().join(into));
    let mut kills = 0;
    for calls in FILE_OPERATIONS {
        for nth in 1.. {
            let dir = TempDir::new().unwrap();
            let source = original.path().join(".");
            Command::new("cp").arg("-a").arg(source).arg(dir.path()).assert().success();
            let point = format!("`{arguments}` killed at {calls} {nth}");

            let mut strace = isolation::command("strace", dir.path().join("state"));
            strace.args([
                "-o",
                "/dev/null",
                "-e",
                &format!("inject={calls}:signal=KILL:when={nth}"),
            ]);
            strace.arg(isolation::program()).args(arguments.split(' '));
            let output = strace.current_dir(&dir).env("HOME", dir.path()).output().unwrap();
            if output.status.signal().is_none() {
                output.assert().success();
                break;
            }
            kills += 1;

            let folder = dir.path().join(into);
            let killed = files_in(&folder);
            for name in before.keys() {
                assert!(killed.get(name).is_some_and(|file| !file.is_empty()), "{point}: {name}");
            }

            quorate(&dir, next).assert().append_context("after", point.clone()).success();
            let after = files_in(&folder);
            check(&assert_whole_set(&after, &point));
            for (name, old) in before.iter().filter(|(name, _)| name.contains(".pem")) {
                assert!(after.values().any(|file| file == old), "{point}: the old {name} is gone");
            }
        }
    }
    assert!(kills > 20, "`{arguments}` was killed only {kills} times");
}

/// Returns the members' certificate.
fn assert_whole_set(files: &BTreeMap<String, Vec<u8>>, point: &str) -> X509 {
    assert!(files.keys().all(|name| !name.contains("quorate")), "{point}: {:?}", files.keys());
    let certificate = |stem: &str| X509::from_pem(&files[&format!("{stem}.pem")]).unwrap();
    let ca = certificate("ca").public_key().unwrap();
    assert!(files.contains_key("kubernetes-key.pem"), "{point}");

    for (name, key) in files {
        let Some(stem) = name.strip_suffix("-key.pem") else { continue };
        let key = PKey::private_key_from_pem(key).unwrap();
        assert!(certificate(stem).public_key().unwrap().public_eq(&key), "{point}: {name}");
        assert!(certificate(stem).verify(&ca).unwrap(), "{point}: the CA of {stem}");
    }
    certificate("kubernetes")
}

fn has_own_names(certificate: &X509) {
    assert_eq!(describe::subject(certificate), "our-etcd");
    assert!(describe::names(certificate).dns.iter().any(|name| name == "etcd.example.org"));
}

#[test]
#[ignore = "needs strace"]
fn promise_5_a_renewal_that_is_killed_loses_no_name() {
    let dir = folder_with_own_names();
    kill_everywhere(&dir, "certs renew", "certs renew", ".", has_own_names);
    kill_everywhere(&dir, "certs renew --new-ca", "certs renew", ".", has_own_names);
    kill_everywhere(&dir, "certs renew --new-ca", "certs inspect", ".", has_own_names);
}

#[test]
#[ignore = "needs strace"]
fn promise_5_issuing_and_sorting_end_with_a_whole_set_after_a_kill() {
    let dir = folder_with_own_names();
    let issue = "certs issue --new-ca --into sorted";
    kill_everywhere(&dir, issue, issue, "sorted", |_| ());

    quorate(&dir, issue).assert().success();
    let delivery = dir.path().join("delivery");
    fs::create_dir(&delivery).unwrap();
    for name in ["ca.pem", "ca-key.pem", "kubernetes.pem", "kubernetes-key.pem"] {
        fs::copy(dir.path().join(name), delivery.join(name)).unwrap();
    }
    let sort = "certs sort delivery --into sorted";
    kill_everywhere(&dir, sort, sort, "sorted", has_own_names);
}
