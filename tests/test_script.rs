//! How `scripts/test` counts, keeps results, and provides the older build.
//!
//! The scripts run in a temporary folder, with real git and a stand-in for cargo.

use std::{
    env, fs,
    os::unix::{fs::symlink, process::CommandExt},
    path::{Path, PathBuf},
    process::Command,
};

use tempfile::TempDir;

const COMMIT: &str = "da71ac2e57df63e213f7785e89913e75657ee9db";
const FOLDER: &str = "target/baseline/da71ac2e";
const LEFT_OUT: &str = "Left out:\n  the setup::baseline tests";

/// The scripts, and a source that consists of a manifest.
struct Checkout {
    dir: TempDir,
    root: PathBuf,
}

struct Run {
    code: Option<i32>,
    stdout: String,
    /// The arguments of `cargo build`, if it ran.
    build: Option<String>,
    /// `QUORATE_BASELINE` as `cargo test` got it, or `unset`; `None` if the tests did not start.
    baseline: Option<String>,
    /// The letters of the tests that have started.
    ran: String,
}

impl Run {
    #[track_caller]
    fn assert(&self, code: i32, ran: &str, end: &str) {
        assert_eq!((self.code, self.ran.as_str()), (Some(code), ran), "{}", self.stdout);
        assert!(self.stdout.trim_end().ends_with(end), "{}", self.stdout);
    }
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
            ("bin/pkg-config", "tests/shared/build_stand_in.sh"),
            ("scripts/lib", "scripts/lib"),
            ("scripts/testing", "scripts/testing"),
            ("bin/unshare", "tests/shared/build_stand_in.sh"),
            ("bin/sudo", "tests/shared/build_stand_in.sh"),
        ] {
            let link = root.join(link);
            fs::create_dir_all(link.parent().unwrap()).unwrap();
            symlink(Path::new(env!("CARGO_MANIFEST_DIR")).join(original), link).unwrap();
        }
        Self { dir, root }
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
        let mut command = self.command("env");
        command
            // A background job ignores Ctrl-C, and passes that on to its children.
            .args(["--default-signal=INT", "bash", "scripts/test"])
            .args(arguments.split_whitespace())
            .envs(variables.iter().copied());
        let output = command.env("CALLS", self.dir.path()).process_group(0).output().unwrap();
        let take = |name: &str| {
            let text = fs::read_to_string(self.dir.path().join(name)).ok()?;
            fs::remove_file(self.dir.path().join(name)).unwrap();
            Some(text)
        };
        Run {
            code: output.status.code(),
            stdout: String::from_utf8(output.stdout).unwrap(),
            build: take("built"),
            baseline: take("tested"),
            ran: take("ran").unwrap_or_default(),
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

    // The next run keeps the source, so that cargo builds nothing.
    let marker = folder.join("source/marker");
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
            assert_eq!(run.code, Some(status.min(1)));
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
fn a_part_or_time_that_does_not_exist_runs_no_test_and_fails() {
    let checkout = Checkout::without_history();
    for arguments in ["--part", "--part 0", "--all --part 99", "--part two", "--for", "--for 20"] {
        let run = checkout.test(arguments, &[]);
        assert_eq!((run.code, run.baseline), (Some(2), None), "{arguments}");
    }
}

#[test]
fn a_killed_run_continues_and_hides_no_failure() {
    let checkout = Checkout::shallow();
    assert_eq!(checkout.test("--all", &[("b", "kill -KILL 0")]).code, None);
    checkout.command("flock").args(["target/tests/.records", "true"]).status().unwrap();

    let run = checkout.test("--all", &[("MOUNT_STATUS", "1")]);
    run.assert(1, "", "run:\n  ssh/b\n  ssh/c\n\n1 passed, 0 failed, 2 could not run");
    let run = checkout.test("--all", &[("b", "echo the reason; false")]);
    run.assert(1, "bc", "Failed:\n  ssh/b\n\n2 passed, 1 failed, 0 could not run");
    assert!(run.stdout.contains("the reason"));
    let run = checkout.test("--all", &[]);
    run.assert(0, "b", "earlier on the same code:\n  ssh/b\n\n3 passed, 0 failed, 0 could not run");
}

#[test]
fn an_edit_reaches_only_the_next_run_which_starts_over() {
    let checkout = Checkout::shallow();
    let edit = ("a", r#"echo edited >"$CALLS/a checkout/Cargo.toml""#);
    checkout.test("--all", &[edit, ("b", "grep new Cargo.toml")]).assert(0, "abc", "");
    checkout.test("--all", &[("b", "grep edited Cargo.toml")]).assert(0, "abc", "");
    checkout.test("--all", &[("QUORATE_BIN", "other")]).assert(0, "abc", "");
}

#[test]
fn for_begins_with_unknown_tests_and_then_takes_the_oldest() {
    let checkout = Checkout::without_history();
    fs::create_dir_all(checkout.root.join("target/tests")).unwrap();
    let results = ["a", "b", "a"].map(|name| format!("\t\t\tpassed\t1\tssh/{name}\n"));
    fs::write(checkout.root.join("target/tests/results"), results.concat()).unwrap();
    assert_eq!(checkout.test("--for 20m", &[]).ran, "cba");
}

#[test]
fn ctrl_c_is_no_failure_of_a_test() {
    let run = Checkout::without_history().test("", &[("SCREENS", "kill -INT 0")]);
    assert_eq!(run.code, Some(130), "{}", run.stdout);
    assert!(!run.stdout.contains("FAILED"), "{}", run.stdout);
}

#[test]
fn only_a_failed_group_shows_its_output_and_the_total_comes_last() {
    let failure = "echo test result: FAILED. 1 passed 3 failed; false";
    for (screens, failed) in [("true", 0), (failure, 3), ("kill $$", 1)] {
        let screens = format!("echo details; {screens}");
        let run = Checkout::without_history().test("", &[("SCREENS", &screens)]);
        let passed = 2 * run.stdout.matches("\nok ").count() + usize::from(failed == 3);
        run.assert(failed.min(1), "", &format!("\n{passed} passed, {failed} failed"));
        assert_eq!(run.stdout.contains("details"), failed > 0, "{}", run.stdout);
    }
}
