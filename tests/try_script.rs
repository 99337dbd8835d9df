//! What `scripts/try` does on computers that the tests on machines do not have.
//!
//! The scripts run with stand-ins for `uname`, cargo and the container engines, and without apt.
#![expect(clippy::unwrap_used, reason = "helpers that clippy does not see as tests")]

use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::Path,
    process::{Command, Stdio},
};

use tempfile::TempDir;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
/// All that the scripts may expect of macOS.
const PROGRAMS: &str = "cat chmod date dirname grep id mkdir rm rmdir sed sh";

/// A program's name, and the script that takes its place.
type StandIn<'a> = (&'a str, &'a str);

/// An engine that has no image or container yet, and logs its arguments.
fn engine(info: &str) -> String {
    format!(
        r#"echo "$*" >>~/calls
        case $1 in info) echo '{info}' ;; container) exit 1 ;; image) test -e ~/built ;; build) : >~/built ;; esac"#
    )
}

struct Computer {
    home: TempDir,
}

impl Computer {
    fn new(system: &str, stand_ins: &[StandIn<'_>]) -> Self {
        let home = TempDir::new().unwrap();
        let (bin, clone) = (home.path().join("bin"), home.path().join("my clone"));
        fs::create_dir(&bin).unwrap();
        fs::create_dir(&clone).unwrap();
        for name in ["scripts", "src", ".devcontainer", "Cargo.toml"] {
            symlink(Path::new(ROOT).join(name), clone.join(name)).unwrap();
        }
        for name in PROGRAMS.split(' ') {
            symlink(Path::new("/bin").join(name), bin.join(name)).unwrap();
        }
        for (name, body) in stand_ins.iter().chain([&("uname", &*format!("echo {system}"))]) {
            fs::write(bin.join(name), format!("#!/bin/sh\n{body}\n")).unwrap();
            fs::set_permissions(bin.join(name), fs::Permissions::from_mode(0o755)).unwrap();
        }
        Self { home }
    }

    /// Returns the exit code, and the error output.
    fn run(&self, script: &str) -> (i32, String) {
        let home = self.home.path();
        let mut sh = Command::new("/bin/sh");
        sh.args(["-c", script]).current_dir(home.join("my clone")).stdin(Stdio::null());
        let output =
            sh.env_clear().env("HOME", home).env("PATH", home.join("bin")).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
    }

    fn calls(&self) -> String {
        fs::read_to_string(self.home.path().join("calls")).unwrap_or_default()
    }
}

#[test]
fn a_refusal_names_a_way_for_that_computer_and_never_apt() {
    let rootless = engine("    rootless: true");
    let cases: [(&str, &[StandIn<'_>], &str); 6] = [
        ("Darwin", &[], "install Docker or Podman"),
        ("Darwin", &[("docker", "exit 1")], "start Docker"),
        ("Darwin", &[("podman", &rootless)], "start a rootful Podman machine"),
        ("Darwin", &[("cargo", "echo cargo 1.85.0")], "With only Rust, you can watch"),
        ("Linux", &[("cargo", "echo cargo 1.999.0")], "Meanwhile, you can watch"),
        ("MINGW64_NT-10.0", &[("docker", &engine(""))], "in WSL 2"),
    ];
    for (system, stand_ins, way) in cases {
        let computer = Computer::new(system, stand_ins);
        let (code, errors) = computer.run("scripts/try");
        assert!(code == 3 && errors.contains(way) && !errors.contains("apt"), "{system}: {errors}");
        assert!(!computer.calls().contains("build"), "{system}");
    }
}

#[test]
fn on_macos_the_notice_comes_first_and_the_launcher_enters_the_container() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
    let (code, errors) = computer.run("scripts/try --student 'Ada Lovelace'");
    assert!(code == 0 && errors.contains("That container is PRIVILEGED"), "{errors}");
    assert!(computer.calls().ends_with("my clone/scripts/try --student Ada Lovelace\n"));
    assert_eq!(computer.run("target/debug/quorate report last"), (0, String::new()));
    assert!(computer.calls().ends_with(" quorate report last\n"), "{}", computer.calls());

    assert_eq!(computer.run("scripts/try remove"), (0, String::new()));
    let (code, errors) = computer.run("scripts/try remove");
    assert!(code == 3 && errors.contains("has no container"), "{errors}");
}

#[test]
fn an_engine_that_was_uninstalled_is_forgotten() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
    assert_eq!(computer.run("scripts/try && rm ~/bin/docker").0, 0);
    assert!(computer.run("scripts/try").1.contains("no longer installed; to start over"));
    assert!(computer.run("scripts/try").1.contains("install Docker or Podman"));
}

#[test]
fn a_clone_by_git_for_windows_has_the_same_bytes() {
    let dir = TempDir::new().unwrap();
    let (repository, clone) = (dir.path().join("git"), dir.path().join("clone"));
    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        git.args(["-c", "core.autocrlf=true", "-c", "safe.directory=*"]).args(arguments);
        let output =
            git.current_dir(ROOT).env("GIT_DIR", &repository).env("GIT_WORK_TREE", ROOT).output();
        let output = output.unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    git(&["init", "--quiet"]);
    git(&["add", ".devcontainer", "assets", "scripts", "src", "tests"]);
    git(&["checkout-index", "--all", &format!("--prefix={}/", clone.display())]);
    let files = git(&["ls-files", "-z"]);
    assert!(files.contains("scripts/try\0"));
    for file in files.split_terminator('\0') {
        let read = |root: &Path| fs::read(root.join(file)).unwrap();
        assert!(read(&clone) == read(Path::new(ROOT)), "{file} differs");
    }
}
