//! The files that users bring, as Windows editors and shells save them.

use std::fs;

use assert_cmd::assert::OutputAssertExt;
use tempfile::TempDir;

use super::{cluster_folder, quorate};

const LOG: &str = include_str!("../fixtures/0.3-dev/restore.ndjson");
const UNMARKED: &str = "it is not UTF-8 in line 1, but UTF-16 without a byte order mark";

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn with_byte_order_marks(text: &str) -> [Vec<u8>; 3] {
    let marked = format!("\u{feff}{text}");
    [utf16(&marked), marked.encode_utf16().flat_map(u16::to_be_bytes).collect(), marked.into()]
}

fn windows_1252(text: &str) -> Vec<u8> {
    encoding_rs::WINDOWS_1252.encode(text).0.into_owned()
}

fn output(dir: &TempDir, args: &str) -> String {
    String::from_utf8(quorate(dir, args).assert().success().get_output().stdout.clone()).unwrap()
}

fn assert_refused(dir: &TempDir, args: &str, file: &str, problem: &str) {
    let run = quorate(dir, args).assert().failure();
    let error = String::from_utf8_lossy(&run.get_output().stderr);
    assert!(error.contains(&format!("{file}: {problem}; save it as UTF-8")), "{error}");
}

#[test]
fn a_cluster_file_can_have_another_encoding_only_in_its_comments() {
    let dir = cluster_folder();
    let file = dir.path().join("cluster.toml");
    let text = format!("# Jörg’s cluster\n{}", fs::read_to_string(&file).unwrap());
    let plan = output(&dir, "plan");
    for bytes in with_byte_order_marks(&text).into_iter().chain([windows_1252(&text)]) {
        fs::write(&file, bytes).unwrap();
        assert_eq!(output(&dir, "plan"), plan);
    }

    let text = text + "[backup]\nafter = 'cp \"$1\" /mnt/jörg # or elsewhere'\n";
    fs::write(&file, windows_1252(&text)).unwrap();
    let problem = format!("it is not UTF-8 in line {}", text.lines().count());
    assert_refused(&dir, "plan", "cluster.toml", &problem);

    fs::write(&file, utf16(&text)).unwrap();
    assert_refused(&dir, "plan", "cluster.toml", UNMARKED);

    fs::write(&file, "{\\rtf1").unwrap();
    let error = quorate(&dir, "plan").output().unwrap().stderr;
    assert!(String::from_utf8_lossy(&error).contains("save it as plain text"));
}

#[test]
fn a_backup_command_can_have_another_encoding_only_in_its_comments() {
    let dir = cluster_folder();
    let file = dir.path().join("cluster.toml");
    let text = fs::read_to_string(&file).unwrap() + "[backup]\nafter_file = 'command'\n";
    fs::write(file, text).unwrap();

    fs::write(dir.path().join("command"), windows_1252("# Jörg\ncp \"$1\" /mnt")).unwrap();
    quorate(&dir, "plan").assert().success();
    fs::write(dir.path().join("command"), windows_1252("# Jörg\ncp \"$1\" /jörg")).unwrap();
    assert_refused(&dir, "plan", "after_file names", "it is not UTF-8 in line 2");
}

#[test]
fn certificates_and_keys_can_have_a_byte_order_mark() {
    let dir = cluster_folder();
    let plan = output(&dir, "plan");
    for name in ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"] {
        let file = dir.path().join(name);
        let text = fs::read_to_string(&file).unwrap();
        fs::write(&file, utf16(&text)).unwrap();
        assert_refused(&dir, "plan", name, UNMARKED);
        let sorted = quorate(&dir, "certs sort . .").output().unwrap();
        let notes = String::from_utf8([sorted.stdout, sorted.stderr].concat()).unwrap();
        assert!(notes.contains("is UTF-16 text; save it as ASCII or UTF-8"), "{notes}");

        let commented = windows_1252(&format!("friendlyName: Jörg\n{text}"));
        for bytes in with_byte_order_marks(&text).into_iter().chain([commented]) {
            fs::write(&file, bytes).unwrap();
            assert_eq!(output(&dir, "plan"), plan, "{name}");
        }
    }
}

#[test]
fn a_report_in_another_encoding_is_neither_called_edited_nor_overwritten() {
    let dir = TempDir::new().unwrap();
    fs::write(dir.path().join("run.ndjson"), LOG).unwrap();
    let file = dir.path().join("report.md");
    let report = output(&dir, "report run.ndjson").replacen('\n', "\nJörg\n", 1);
    for bytes in with_byte_order_marks(&report) {
        fs::write(&file, bytes).unwrap();
        quorate(&dir, "report --verify report.md").assert().success();
    }

    fs::write(&file, windows_1252(&report)).unwrap();
    for args in ["report --verify report.md", "report run.ndjson -o report.md --force"] {
        assert_refused(&dir, args, "report.md", "it is not UTF-8 in line 2");
    }
    assert_eq!(fs::read(&file).unwrap(), windows_1252(&report));

    let table = quorate(&dir, "report --verify .").output().unwrap().stdout;
    let table = String::from_utf8_lossy(&table);
    assert!(table.contains("save it as UTF-8") && !table.contains("edited"), "{table}");
}

#[test]
fn captions_can_have_another_encoding_only_in_their_comments() {
    let dir = TempDir::new().unwrap();
    fs::write(dir.path().join("run.ndjson"), LOG).unwrap();
    let file = dir.path().join("run.toml");

    fs::write(&file, windows_1252("# Jörg\n")).unwrap();
    quorate(&dir, "export run.ndjson first.cast").assert().success();
    fs::write(&file, windows_1252("# Jörg\ntitle = 'Jörg'")).unwrap();
    assert_refused(&dir, "export run.ndjson second.cast", "run.toml", "it is not UTF-8 in line 2");
}
