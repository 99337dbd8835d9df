//! What `scripts/try`, `scripts/install` and the gate do on computers that the tests on machines do
//! not have. The scripts run with stand-ins for `uname`, cargo, apt and the container engines.

mod apt;
mod build;
mod computer;
mod container;
mod contributor;
mod gate;
mod install;
mod phases;

#[path = "../shared"]
mod shared {
    #[expect(dead_code, reason = "each test program uses a part of the driver")]
    pub(crate) mod session;
}

use std::{fs, path::Path, process::Command};

use computer::{Computer, ROOT};
use tempfile::TempDir;

#[test]
fn a_clone_by_git_for_windows_has_the_same_bytes() {
    let dir = TempDir::new().unwrap();
    let (repository, clone) = (dir.path().join("git"), dir.path().join("clone"));
    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        git.env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap())
            .env("GIT_CONFIG_NOSYSTEM", "1");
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

#[test]
fn help_needs_nothing_of_the_computer() {
    assert_eq!(Computer::new("Linux", &[]).run("scripts/try --help"), (0, String::new()));
}
