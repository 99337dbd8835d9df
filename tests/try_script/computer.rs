//! A computer in a temporary folder, with a clone and with stand-ins for its programs.

use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use tempfile::TempDir;

pub(crate) const ROOT: &str = env!("CARGO_MANIFEST_DIR");
/// All that the scripts may expect of macOS, besides the stand-ins that each computer has.
const PROGRAMS: &str = "chmod cksum cp date dirname grep head id mkdir mktemp mv rm rmdir sed sh \
    sleep stty tail tr";
/// Makes the clone. The default folder of practice machines moves to `machines` in the home folder,
/// so that the real one counts for nothing.
const CLONE: &str = r#"mkdir 'my clone' && cd 'my clone'
    cp -r "$0/scripts" "$0/.ci" "$0/.devcontainer" "$0/Cargo.toml" .
    (cd "$0" && cp -r --parents src/runtime/practice "$OLDPWD")
    grep -rl /var/lib/quorate . | xargs sed -i 's|/var/lib/quorate|$HOME/machines|g'"#;

/// A program's name, and the script that takes its place.
pub(crate) type StandIn<'a> = (&'a str, &'a str);

/// An engine that has no image or container yet, and logs its arguments. Like a sleeping Docker
/// Desktop, it lists an image but cannot inspect it.
pub(crate) fn engine(info: &str) -> String {
    format!(
        r#"echo "$*" >>~/calls
        case $1 in
          info) echo '{info}' ;;
          container | image) exit 1 ;;
          images) wanted=${{4:-$3}}; ! grep -qs -e "${{wanted#label=}}" ~/built || echo 0123456789ab ;;
          build) echo "$*" >~/built ;;
        esac"#
    )
}

/// Reads the kernel's files from the home folder, so that the real memory does not count.
const CAT: StandIn<'_> =
    ("cat", r#"case ${1:-} in /proc/* | /sys/*) set -- "$HOME$1" ;; esac; exec /bin/cat "$@""#);
const BUILD_TOOLS: [StandIn<'_>; 4] =
    [("cc", ""), ("make", ""), ("perl", ""), ("xcode-select", "")];
/// Ends the script with [`BUILD_STARTED`] instead of building.
pub(crate) const CARGO: StandIn<'_> =
    ("cargo", r#"[ "$1" = --version ] || exit 42; echo cargo 1.999.0"#);
pub(crate) const BUILD_STARTED: i32 = 42;
/// Builds a quorate that prints which OpenSSL it has.
pub(crate) const BUILDING_CARGO: StandIn<'_> = (
    "cargo",
    r#"[ "$1" != --version ] || { echo cargo 1.999.0; exit; }
    mkdir -p "${CARGO_TARGET_DIR:=target}/debug" && cd "$CARGO_TARGET_DIR/debug"
    printf '%s\n' "echo system OpenSSL: ${OPENSSL_NO_VENDOR:-0} >&2" >quorate && chmod +x quorate"#,
);

pub(crate) struct Computer {
    home: TempDir,
}

impl Computer {
    pub(crate) fn new(system: &str, stand_ins: &[StandIn<'_>]) -> Self {
        let computer = Self { home: TempDir::new().unwrap() };
        let mut sh = Command::new("sh");
        let cloned = sh.args(["-ec", CLONE, ROOT]).current_dir(computer.path("")).output().unwrap();
        assert!(cloned.status.success(), "{cloned:?}");

        fs::create_dir(computer.path("bin")).unwrap();
        computer.provide(PROGRAMS);
        let uname = ("uname", &*format!("echo {system}"));
        for (name, body) in [CAT, uname].iter().chain(&BUILD_TOOLS).chain(stand_ins) {
            computer.write_script(&format!("bin/{name}"), body);
        }
        computer
    }

    /// Debian, on which nothing is in the way of practice machines. The user has no sudo, and each
    /// package is installed unless `~/missing` has its name.
    pub(crate) fn debian(stand_ins: &[StandIn<'_>]) -> Self {
        let debian = [
            ("apt-get", "exit 100"),
            ("dpkg-query", r#"grep -sqx "$4" ~/missing || echo installed"#),
            ("df", "echo; echo disk 0 0 9000000"),
            ("id", "echo 54321"),
        ];
        let computer = Self::new("Linux", &[&debian, stand_ins].concat());
        computer.provide("awk bash env sort");
        // These would look at the real computer.
        computer.write("my clone/src/runtime/practice/check/computer.sh", "");
        computer.write("my clone/src/runtime/practice/network/conflict.sh", "");
        computer
    }

    /// Puts real programs on the PATH. Spaces separate their names.
    pub(crate) fn provide(&self, programs: &str) {
        for name in programs.split_whitespace() {
            symlink(Path::new("/bin").join(name), self.path("bin").join(name)).unwrap();
        }
    }

    /// Here and below, `path` is relative to the home folder.
    pub(crate) fn path(&self, path: &str) -> PathBuf {
        self.home.path().join(path)
    }

    pub(crate) fn command(&self, script: &str) -> Command {
        let mut sh = Command::new("/bin/sh");
        sh.args(["-c", script]).current_dir(self.path("my clone")).stdin(Stdio::null()).env_clear();
        sh.env("HOME", self.home.path()).env("TMPDIR", self.home.path());
        sh.env("PATH", self.path("bin"));
        sh
    }

    /// Returns the exit code, and the error output.
    pub(crate) fn run(&self, script: &str) -> (i32, String) {
        let output = self.command(script).output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
    }

    /// Returns all output of a script that has to succeed.
    #[track_caller]
    pub(crate) fn output_of(&self, script: &str) -> String {
        let (code, output) = self.run(&format!("exec >&2; {script}"));
        assert_eq!(code, 0, "{output}");
        output
    }

    pub(crate) fn write(&self, path: &str, content: &str) {
        let path = self.path(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        // Writing through a link would change the real program.
        if path.is_symlink() {
            fs::remove_file(&path).unwrap();
        }
        fs::write(path, content).unwrap();
    }

    pub(crate) fn write_script(&self, path: &str, body: &str) {
        self.write(path, &format!("#!/bin/sh\n{body}\n"));
        fs::set_permissions(self.path(path), fs::Permissions::from_mode(0o755)).unwrap();
    }

    pub(crate) fn set_memory(&self, memory_mib: u32, swap_mib: u32) {
        let (memory, swap) = (memory_mib * 1024, swap_mib * 1024);
        self.write("proc/meminfo", &format!("MemTotal:  {memory} kB\nSwapTotal:  {swap} kB\n"));
        self.write("proc/self/cgroup", "4:memory:/user/login\n0::/user/login\n");
    }

    pub(crate) fn calls(&self) -> String {
        fs::read_to_string(self.path("calls")).unwrap_or_default()
    }
}
