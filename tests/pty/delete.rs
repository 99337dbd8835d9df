//! `quorate practice delete` asks in a terminal, on a folder whose machines were never started.

use std::{fs, path::Path};

use tempfile::TempDir;

use crate::shared::session::{
    Session,
    isolation::{self, program},
};

/// The folder `practice` in it has the settings of three machines, and seven backups.
fn machines() -> (TempDir, String) {
    let parent = TempDir::new().expect("a folder");
    let dir = parent.path().join("practice");
    fs::create_dir_all(dir.join("backups")).expect("a folder");
    let settings = include_str!("../fixtures/0.3/student/practice/machines.json");
    fs::write(dir.join("machines.json"), settings).expect("written");
    // Under sudo, the machines belong to the invoking user.
    let user = rustix::process::getuid();
    let caller = std::env::var("SUDO_UID").ok().filter(|_| user.is_root());
    let owner = caller.unwrap_or_else(|| user.as_raw().to_string());
    fs::write(dir.join(".quorate-practice"), owner).expect("written");
    for day in 1..=7 {
        for extension in ["db", "json"] {
            fs::write(dir.join(format!("backups/day-{day}.{extension}")), "").expect("written");
        }
    }
    (parent, dir.display().to_string())
}

fn delete(dir: &str, flags: &[&str]) -> Session {
    let args = [&["practice", "delete", "--dir", dir], flags].concat();
    Session::start(&program(), &args, (100, 24))
}

#[test]
fn the_question_names_the_machines_and_backups_and_only_yes_deletes() {
    let (_parent, dir) = machines();
    for answer in ["no\r", "\r", "\x04", "y\rno\r"] {
        let mut session = delete(&dir, &[]);
        session.wait_for("(yes or no)");
        session.press(answer);
        let (code, screen) = session.wait_for_exit();
        assert_eq!(code, 3, "{screen}");
        for text in [
            "icc-etcd-1, icc-etcd-2 and icc-etcd-3",
            "7 backups in",
            "day-7.db",
            "and 2 more",
            "nothing was deleted",
        ] {
            assert!(screen.contains(text), "{text}\n{screen}");
        }
        assert!(Path::new(&dir).join("backups/day-1.db").exists());
    }
}

#[test]
#[ignore = "needs root: run scripts/test"]
fn an_answer_the_flag_and_a_script_all_delete() {
    for (flags, is_asked) in [(&["--plain"][..], true), (&["--plain", "--yes"], false)] {
        let (_parent, dir) = machines();
        let mut session = delete(&dir, flags);
        if is_asked {
            session.wait_for("(yes or no)");
            session.press("yes\r");
        }
        let (code, screen) = session.wait_for_exit();
        assert!(code == 0 && screen.contains("deleting their disks"), "{screen}");
        assert!(!Path::new(&dir).exists());
    }
    let (parent, dir) = machines();
    let mut command = isolation::command(program(), parent.path().join("state"));
    let output = command.args(["practice", "delete", "--dir", &dir]).output();
    assert_eq!(output.expect("quorate starts").stderr, b"deleted; nothing is left\n");
    assert!(!Path::new(&dir).exists());
}

#[test]
#[ignore = "needs root: run scripts/test"]
fn deleted_machines_are_to_be_created_again_in_the_same_dir() {
    let (parent, dir) = machines();
    assert_eq!(delete(&dir, &["--plain", "--yes"]).wait_for_exit().0, 0);

    let args = ["practice", "new", "icc-etcd-1", "--dir", &dir];
    let mut command = isolation::command(program(), parent.path().join("state"));
    let output = command.args(args).output().expect("quorate starts");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains(&format!("`quorate practice up --dir {dir}`")), "{error}");
}

#[test]
fn the_welcome_page_advises_delete_with_the_given_dir() {
    let parent = TempDir::new().expect("a folder");
    let dir = parent.path().join("second").display().to_string();
    let mut session = Session::start(&program(), &["practice", "--dir", &dir], (120, 60));
    session.wait_for("quorate practice delete --dir");
}
