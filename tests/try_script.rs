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
/// All that the scripts may expect of macOS, besides `cat` and `uname`.
const PROGRAMS: &str = "chmod cp date dirname grep id mkdir mv rm rmdir sed sh";

/// A program's name, and the script that takes its place.
type StandIn<'a> = (&'a str, &'a str);

/// An engine that has no image or container yet, and logs its arguments. Like a sleeping Docker
/// Desktop, it lists an image but cannot inspect it.
fn engine(info: &str) -> String {
    format!(
        r#"echo "$*" >>~/calls
        case $1 in
          info) echo '{info}' ;;
          container | image) exit 1 ;;
          images) [ ! -e ~/built ] || echo 0123456789ab ;;
          build) : >~/built ;;
        esac"#
    )
}

/// Reads the kernel's files from the home folder, so that the real memory does not count.
const CAT: StandIn<'_> =
    ("cat", r#"case ${1:-} in /proc/* | /sys/*) set -- "$HOME$1" ;; esac; exec /bin/cat "$@""#);
/// Ends the script with [`BUILD_STARTED`] instead of building.
const CARGO: StandIn<'_> = ("cargo", r#"[ "$1" = --version ] || exit 42; echo cargo 1.999.0"#);
const BUILD_STARTED: i32 = 42;
/// Builds a quorate that prints which OpenSSL it has.
const BUILDING_CARGO: StandIn<'_> = (
    "cargo",
    r#"echo cargo 1.999.0; mkdir -p target/debug
    echo "echo system OpenSSL: ${OPENSSL_NO_VENDOR:-0} >&2" >target/debug/quorate"#,
);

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
        for (name, body) in stand_ins.iter().chain([&CAT, &("uname", &*format!("echo {system}"))]) {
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

    /// `path` is relative to the home folder.
    fn write(&self, path: &str, content: &str) {
        let path = self.home.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    fn set_memory(&self, memory_mib: u32, swap_mib: u32) {
        let (memory, swap) = (memory_mib * 1024, swap_mib * 1024);
        self.write("proc/meminfo", &format!("MemTotal:  {memory} kB\nSwapTotal:  {swap} kB\n"));
        self.write("proc/self/cgroup", "4:memory:/user/login\n0::/user/login\n");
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
fn the_image_of_a_sleeping_engine_is_built_once_and_is_removed() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
    assert_eq!(computer.run("scripts/try && scripts/try && scripts/try remove").0, 0);
    let calls = computer.calls();
    assert_eq!(calls.matches("\nbuild ").count(), 1, "{calls}");
    assert!(calls.contains("\nrmi quorate-"), "{calls}");
}

#[test]
fn the_build_starts_once_the_advised_swap_is_added() {
    let computer = Computer::new("Linux", &[CARGO]);
    computer.set_memory(400, 0);
    let (code, errors) = computer.run("scripts/try demo");
    assert!(code == 3 && errors.contains("only 400 MiB"), "{errors}");

    let (before_unit, _) = errors.split_once(" MiB more memory or swap").unwrap();
    let advised: u32 = before_unit.rsplit(' ').next().unwrap().parse().unwrap();
    computer.set_memory(400, advised - 1);
    assert_eq!(computer.run("scripts/try demo").0, 3);
    computer.set_memory(400, advised);
    assert_eq!(computer.run("scripts/try demo").0, BUILD_STARTED);
}

#[test]
fn the_memory_limits_of_the_cgroup_and_its_ancestors_count() {
    let low = "268435456";
    let cases: [(&[&str], &str, u32, bool); 8] = [
        (&["memory.max"], low, 0, false),
        (&["user/memory.max"], low, 0, false),
        (&["user/memory.max"], "max", 0, true),
        (&["user/memory.max"], low, 8000, true),
        (&["user/memory.max", "user/login/memory.swap.max"], low, 8000, false),
        (&["memory/user/memory.limit_in_bytes"], low, 0, false),
        (&["memory/memory.limit_in_bytes"], "9223372036854771712", 0, true),
        (&["memory/memory.memsw.limit_in_bytes"], low, 8000, false),
    ];
    for (files, limit, swap_mib, builds) in cases {
        let computer = Computer::new("Linux", &[CARGO]);
        computer.set_memory(16000, swap_mib);
        for file in files {
            computer.write(&format!("sys/fs/cgroup/{file}"), limit);
        }

        let (code, errors) = computer.run("scripts/try demo");
        assert_eq!(code, if builds { BUILD_STARTED } else { 3 }, "{files:?}: {errors}");
        assert_eq!(errors.contains("raise the memory limit"), !builds, "{files:?}: {errors}");
    }
}

#[test]
fn without_enough_memory_neither_the_container_nor_the_demo_is_offered() {
    let docker = engine("Server:");
    let debian = [CARGO, ("apt-get", ""), ("df", ""), ("awk", "echo 9000"), ("docker", &docker)];
    let computer = Computer::new("Linux", &debian);
    computer.set_memory(400, 0);
    // The other checks would look at the real computer.
    computer.write("my clone/checks/runtime/practice/mode/can_sudo.sh", "");
    computer.write("my clone/checks/runtime/practice/check/computer.sh", "");
    computer.write("my clone/checks/runtime/practice/network/conflict.sh", "");

    let (code, errors) = computer.run("rm src && /bin/mv checks src && scripts/try --dir ~/lab");
    assert!(code == 3 && errors.contains("memory: the build needs"), "{errors}");
    assert!(!errors.contains("scripts/try demo") && computer.calls().is_empty(), "{errors}");
}

/// Podman on macOS, whose machine has its options in `~/machine`. Only a stopped machine can be
/// changed. The container runs on this computer, and has enough memory only with the right option.
const PODMAN: &str = r#"case "$1 $2" in
  'machine list') [ ! -e ~/machine ] || echo default ;;
  'machine init') [ ! -e ~/machine ] && echo "$*" >~/machine && : >~/stopped ;;
  'machine set') [ -e ~/machine ] && [ -e ~/stopped ] && echo "$*" >~/machine ;;
  'machine stop') : >~/stopped ;;
  'machine start') rm ~/stopped ;;
  info*) [ ! -e ~/stopped ] && grep -q rootful ~/machine ;;
  images*) echo 0123456789ab ;;
  exec*)
    for word; do case $word in QUORATE_*=*) export "$word" ;; esac; done
    if grep -q 'memory 4096' ~/machine; then printf 'MemTotal: 3800000\nSwapTotal: 0\n' >~/proc/meminfo; fi
    rm target/debug/quorate
    XDG_STATE_HOME=~/inside exec scripts/try demo ;;
esac"#;

#[test]
fn the_printed_commands_fix_a_podman_machine_that_is_missing_rootless_or_small() {
    for options in [None, Some(""), Some("--rootful")] {
        let computer = Computer::new("Darwin", &[CARGO, ("podman", PODMAN)]);
        computer.set_memory(400, 0);
        if let Some(options) = options {
            computer.write("machine", options);
        }

        let (code, errors) = computer.run("scripts/try");
        assert_eq!(code, 3, "{errors}");
        let advice = errors.lines().find_map(|line| line.get(line.find("podman machine")?..));
        assert_eq!(computer.run(advice.unwrap()), (0, String::new()));
        assert_eq!(computer.run("scripts/try").0, BUILD_STARTED, "{options:?}");
    }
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

#[test]
fn an_installed_quorate_is_on_the_path_replaces_the_last_one_and_needs_no_clone() {
    let computer = Computer::new("Linux", &[BUILDING_CARGO, ("pkg-config", "[ -e ~/openssl ]")]);
    let install =
        "PATH=~/.cargo/bin:~/.local/bin:$PATH; scripts/install && rm -r target && quorate";
    computer.write(".cargo/bin/rustup", "");
    assert_eq!(computer.run(install), (0, "system OpenSSL: 0\n".to_owned()));

    computer.write("openssl", "");
    computer.write(".local/bin/other", "");
    assert_eq!(computer.run(install), (0, "system OpenSSL: 1\n".to_owned()));
}

#[test]
fn the_printed_line_puts_any_folder_on_the_path() {
    let computer = Computer::new("Linux", &[BUILDING_CARGO]);
    let install = r#"SHELL=/bin/bash scripts/install '~/my "$tools"' >~/output
        grep -q 'not on your PATH.*add it to ~/.bashrc' ~/output && eval "$(grep ^export ~/output)" &&
        [ "$(command -v quorate)" = ~/'my "$tools"/quorate' ]"#;
    assert_eq!(computer.run(install), (0, String::new()));
}

#[test]
fn what_is_no_folder_gets_no_installation() {
    let computer = Computer::new("Linux", &[CARGO]);
    computer.write("quorate", "");
    for (argument, answer) in [
        ("uninstall", "To uninstall it"),
        ("'~someone/bin'", "usage:"),
        ("~/quorate", "is a file"),
        ("~/quorate/bin", "cannot write"),
    ] {
        let (code, message) = computer.run(&format!("scripts/install {argument}"));
        assert!(code == 2 && message.contains(answer), "{argument}: {code} {message}");
    }
}
