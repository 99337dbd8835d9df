//! How `scripts/test --all` and its parts provide the older build for the `setup::baseline` tests.
//!
//! The scripts run in a temporary folder, with real git and a stand-in for cargo.
#![expect(clippy::unwrap_used, reason = "helpers that clippy does not see as tests")]

use std::{
    env, fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};

use tempfile::TempDir;

const COMMIT: &str = "94933c56e0dfe5be458f540287b1879db79884b9";
const FOLDER: &str = "target/baseline/94933c56";
const LEFT_OUT: &str = "Left out:\n  the setup::baseline tests";

/// The scripts, and a source that consists of a manifest.
struct Checkout {
    _dir: TempDir,
    root: PathBuf,
}

struct Run {
    code: Option<i32>,
    stdout: String,
    /// The arguments of `cargo build`, if it ran.
    build: Option<String>,
    /// `QUORATE_BASELINE` as `cargo test` got it, or `unset`; `None` if the tests did not start.
    baseline: Option<String>,
}

impl Checkout {
    fn without_history() -> Self {
        let dir = TempDir::new().unwrap();
        let root = dir.path().canonicalize().unwrap().join("a checkout");
        for (link, original) in [
            ("scripts/test", "scripts/test"),
            ("scripts/baseline", "scripts/baseline"),
            ("scripts/packages", "tests/shared/build_stand_in.sh"),
            ("scripts/etcd-releases", "tests/shared/build_stand_in.sh"),
            ("bin/cargo", "tests/shared/build_stand_in.sh"),
            ("bin/sudo", "tests/shared/build_stand_in.sh"),
        ] {
            let link = root.join(link);
            fs::create_dir_all(link.parent().unwrap()).unwrap();
            symlink(Path::new(env!("CARGO_MANIFEST_DIR")).join(original), link).unwrap();
        }
        Self { _dir: dir, root }
    }

    /// A repository that lacks the baseline's commit.
    fn shallow() -> Self {
        let checkout = Self::without_history();
        fs::write(checkout.root.join("Cargo.toml"), "old").unwrap();
        checkout.git(&["init"]);
        checkout.git(&["add", "Cargo.toml"]);
        checkout.git(&["-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-m", "a"]);
        fs::write(checkout.root.join("Cargo.toml"), "new").unwrap();
        checkout
    }

    /// Git reads the only commit in place of the baseline's (git-replace(1)), so these tests need no
    /// history themselves.
    fn with_history() -> Self {
        let checkout = Self::shallow();
        checkout.git(&["update-ref", &format!("refs/replace/{COMMIT}"), "HEAD"]);
        checkout
    }

    fn command(&self, program: &str) -> Command {
        let path = format!("{}/bin:{}", self.root.display(), env::var("PATH").unwrap());
        let mut command = Command::new(program);
        command.current_dir(&self.root).env_clear().env("PATH", path);
        command
    }

    fn git(&self, arguments: &[&str]) {
        let output = self.command("git").args(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    fn test(&self, arguments: &str, variables: &[(&str, &str)]) -> Run {
        let mut command = self.command("bash");
        command.arg("scripts/test").args(arguments.split(' ')).envs(variables.iter().copied());
        let output = command.output().unwrap();
        let take = |name: &str| {
            let text = fs::read_to_string(self.root.join(name)).ok()?;
            fs::remove_file(self.root.join(name)).unwrap();
            Some(text)
        };
        Run {
            code: output.status.code(),
            stdout: String::from_utf8(output.stdout).unwrap(),
            build: take("built"),
            baseline: take("tested"),
        }
    }
}

#[test]
fn all_builds_the_old_commit_apart_and_hands_it_to_the_tests() {
    let checkout = Checkout::with_history();
    let folder = checkout.root.join(FOLDER);
    for arguments in [
        "--all",
        "--part 2",
        "--all baseline::",
        "--all --test machines baseline::",
        "--all --test ssh --test=machines",
        "--all --lib --tests",
        "--all --test mach*",
        "--all -- --test-threads 1",
    ] {
        let run = checkout.test(arguments, &[]);
        assert_eq!(run.code, Some(0), "{arguments}");
        assert_eq!(run.baseline.map(PathBuf::from), Some(folder.join("target/quorate")));
        assert!(run.build.unwrap().contains(&format!("{FOLDER}/source/Cargo.toml")));
        assert!(!run.stdout.contains(LEFT_OUT), "{arguments}: {}", run.stdout);
    }
    assert_eq!(fs::read_to_string(folder.join("source/Cargo.toml")).unwrap(), "old");
}

#[test]
fn the_next_run_keeps_the_source_so_that_cargo_builds_nothing() {
    let checkout = Checkout::with_history();
    checkout.test("--all", &[]);
    let marker = checkout.root.join(FOLDER).join("source/marker");
    fs::write(&marker, "").unwrap();
    assert_eq!(checkout.test("--all", &[]).code, Some(0));
    assert!(marker.exists());
}

#[test]
fn the_baseline_has_the_profile_openssl_and_target_folder_of_the_tests() {
    let checkout = Checkout::with_history();
    let target = checkout.root.join("other target");
    for profile in ["--release", "--profile bench", "--profile=bench"] {
        let arguments = format!("--all {profile} --test machines baseline::");
        let run = checkout.test(&arguments, &[("CARGO_TARGET_DIR", target.to_str().unwrap())]);
        let build = run.build.unwrap();
        assert!(build.starts_with("OPENSSL_NO_VENDOR=1 ") && build.ends_with(profile), "{build}");
        assert!(Path::new(&run.baseline.unwrap()).starts_with(target.join("baseline")));
    }
    assert!(!checkout.root.join("target").exists());
}

#[test]
fn without_history_all_ends_by_saying_what_it_left_out() {
    for checkout in [Checkout::without_history(), Checkout::shallow()] {
        for status in [0, 101] {
            let run = checkout.test("--all", &[("TEST_STATUS", &status.to_string())]);
            assert_eq!(run.code, Some(status));
            assert_eq!((run.build, run.baseline.as_deref()), (None, Some("unset")));
            let (_, end) = run.stdout.split_once("test result").unwrap();
            assert!(end.contains(LEFT_OUT) && end.contains("git history"), "{}", run.stdout);
        }
    }
}

#[test]
fn a_baseline_that_does_not_build_is_a_failure() {
    let run = Checkout::with_history().test("--all", &[("BUILD_STATUS", "101")]);
    assert_eq!((run.code, run.baseline), (Some(101), None));
}

#[test]
fn the_users_own_baseline_wins() {
    for checkout in [Checkout::with_history(), Checkout::without_history()] {
        let run = checkout.test("--all", &[("QUORATE_BASELINE", "/opt/quorate")]);
        assert_eq!((run.build, run.baseline.as_deref()), (None, Some("/opt/quorate")));
        assert!(!run.stdout.contains(LEFT_OUT), "{}", run.stdout);
    }
}

#[test]
fn the_gate_and_other_test_programs_build_no_baseline() {
    let checkout = Checkout::with_history();
    for arguments in ["--gate", "--part 1", "--part 3", "--all --test ssh", "--all --lib plan::"] {
        let run = checkout.test(arguments, &[]);
        assert_eq!((run.build, run.baseline.as_deref()), (None, Some("unset")), "{arguments}");
    }
}

#[test]
fn a_part_that_does_not_exist_runs_no_test_and_fails() {
    let checkout = Checkout::without_history();
    for arguments in ["--part", "--part 0", "--all --part 99", "--part two"] {
        let run = checkout.test(arguments, &[]);
        assert_eq!((run.code, run.baseline), (Some(2), None), "{arguments}");
    }
}
