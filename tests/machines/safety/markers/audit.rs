//! Records what programs show and start, on this computer and on the nodes, and searches it for
//! secrets. strace sees every program's arguments, however briefly it runs.

use std::{
    fs,
    path::{Path, PathBuf},
};

use tempfile::TempDir;

use super::{MARKER, SETTING_SECRET};
use crate::{
    shared::session::Session,
    support::{
        application::install_packages_on,
        lab::{Lab, program, wait_until},
    },
};

const STRACE_OPTIONS: &str = "-f -qq -e trace=execve -e signal=none -s 100000 -A -o";
/// The user's own file, and the private ones that git ignores.
const FILES_WITH_PASSWORD: [&str; 4] =
    ["lab.toml", "icc-etcd/mirror-login", "clone/mirror-login", "imported/backup-after"];

pub(super) struct Audit<'a> {
    pub(super) lab: &'a Lab,
    /// For the environment of the next commands.
    pub(super) etcd_password: Option<&'static str>,
    /// Also the folder for the state, the cache and temporary files.
    home: TempDir,
    shown: String,
}

impl<'a> Audit<'a> {
    pub(super) fn start(lab: &'a Lab) -> Self {
        let home = TempDir::new().expect("a home");
        let ssh = home.path().join(".ssh");
        fs::create_dir(&ssh).expect("a folder");
        fs::copy(lab.dir().join("known_hosts"), ssh.join("known_hosts")).expect("a copy");

        let sshd = "$(systemctl show ssh -p MainPID --value)";
        let trace =
            format!("systemd-run -u trace strace {STRACE_OPTIONS} /run/arguments -p {sshd}\n");
        for node in lab.nodes() {
            install_packages_on(lab, node, &["strace"]);
            lab.run_on(node, &trace);
            wait_until("the trace", || {
                lab.try_run_on(node, "[ -s /run/arguments ]\n").status.success()
            });
        }
        Self { lab, etcd_password: None, home, shown: String::new() }
    }

    pub(super) fn home(&self) -> &Path {
        self.home.path()
    }

    pub(super) fn spawn(&self, command: &[&str]) -> Session {
        let path = |name: &str| self.home().join(name).display().to_string();
        let mut environment =
            Vec::from(["HOME", "cd", "TMPDIR", "XDG_CACHE_HOME"].map(|name| (name, path(""))));
        environment.extend([
            ("QUORATE_STATE", path("state")),
            ("QUORATE_LOG", path("debug.log")),
            ("no_proxy", self.lab.own_address().to_string()),
        ]);
        environment.extend(self.etcd_password.map(|text| ("ETCDCTL_USER", format!("root:{text}"))));

        let mut arguments: Vec<_> = STRACE_OPTIONS.split(' ').collect();
        arguments.extend(["arguments", "--seccomp-bpf"]);
        arguments.extend(command);
        // The largest layout also shows the cluster file.
        Session::start_with_env(Path::new("strace"), &arguments, (200, 60), &environment)
    }

    pub(super) fn quorate(&self, arguments: &str) -> Session {
        let program = program().display().to_string();
        let command = [program.as_str()].into_iter().chain(arguments.split_whitespace());
        self.spawn(&command.collect::<Vec<_>>())
    }

    #[track_caller]
    pub(super) fn run(&mut self, arguments: &str, code: u32) -> String {
        self.answer(arguments, &[], code)
    }

    /// Runs quorate, and types each answer at its prompt.
    #[track_caller]
    pub(super) fn answer(
        &mut self,
        arguments: &str,
        answers: &[(&str, &str)],
        code: u32,
    ) -> String {
        let mut session = self.quorate(arguments);
        for (index, (prompt, answer)) in answers.iter().enumerate() {
            let earlier = answers.iter().take(index).filter(|(text, _)| text == prompt).count();
            session.wait_for_raw(prompt, earlier + 1);
            wait_until("the echo is off", || !session.echoes());
            session.press(&format!("{answer}\n"));
        }
        self.wait(session, code)
    }

    /// Returns the program's output.
    #[track_caller]
    pub(super) fn wait(&mut self, session: Session, code: u32) -> String {
        let (actual, output) = self.finish_session(session);
        assert_eq!(actual, code, "{output}");
        output
    }

    /// Returns the program's exit code and output.
    #[track_caller]
    pub(super) fn finish_session(&mut self, mut session: Session) -> (u32, String) {
        let (code, _) = session.wait_for_exit();
        let shown = session.frames().concat() + &session.raw_text();
        assert_lacks("the output", &shown, &[MARKER.to_owned()]);
        self.shown += &shown;
        (code, session.raw_text())
    }

    pub(super) fn finish(self) {
        let (keys, others): (Vec<_>, Vec<_>) = files_under(self.home())
            .into_iter()
            .partition(|path| path.to_string_lossy().ends_with("-key.pem"));
        assert!(keys.contains(&self.home().join("icc-etcd/ca-key.pem")), "{keys:?}");
        let lab_keys = ["ca-key.pem", "id_ed25519"].map(|name| self.lab.dir().join(name));
        let mut secrets: Vec<_> = keys.iter().chain(&lab_keys).map(|key| key_marker(key)).collect();
        secrets.push(MARKER.to_owned());

        assert_lacks("the output", &self.shown, &secrets);
        assert!(read(&self.home().join("arguments")).contains(r#"["curl""#));
        let exempt = FILES_WITH_PASSWORD.map(|name| self.home().join(name));
        let is_searched = |path: &&PathBuf| !exempt.contains(path) && !path.ends_with("store.p12");
        for path in others.iter().filter(is_searched) {
            assert_lacks(&path.to_string_lossy(), &read(path), &secrets);
        }
        self.search_nodes(&secrets);
    }

    fn search_nodes(&self, secrets: &[String]) {
        let mut leaks = Vec::new();
        let mut search = |place: String, text: &str| {
            leaks.extend(lines_with(secrets, text).map(|line| format!("{place}: {line}")));
        };
        for (node, arguments) in self.lab.run_on_all("systemctl stop trace; cat /run/arguments\n") {
            for word in ["download-file", "sudo", "etcdctl"] {
                assert!(arguments.contains(word), "{word} is not traced on {node}");
            }
            search(format!("a command line on {node}"), &arguments);
        }

        for (node, log) in self.lab.run_on_all("find /var/log/sudo-io -type f -exec cat {} +\n") {
            assert!(log.contains(":ops:"), "sudo has no log on {node}");
            search(format!("sudo's log on {node}"), &log);
        }

        // In binary files, the marker occurs by chance. etcd itself logs its settings.
        let found = self.lab.run_on_all(&format!(
            "journalctl --all >/run/journal.txt\n\
             grep -rIFs -D skip --exclude='*-key.pem*' --exclude='quorate-backup.after*' -f - /etc /home /root /opt /run /tmp /var \
             /usr/local /dev/shm <<'END' |\n{}\nEND\n\
             grep -vE '^(/etc/default/etcd[^:]*:|/run/journal.txt:.* etcd\\[).*{SETTING_SECRET}' || :\n",
            secrets.join("\n")
        ));
        for (node, lines) in found {
            search(format!("a file on {node}"), &lines);
        }
        assert!(leaks.is_empty(), "{leaks:#?}");
    }
}

#[track_caller]
fn assert_lacks(place: &str, text: &str, secrets: &[String]) {
    assert_eq!(lines_with(secrets, text).next(), None, "a secret is in {place}");
}

fn lines_with<'a>(secrets: &[String], text: &'a str) -> impl Iterator<Item = &'a str> {
    text.lines().filter(|line| secrets.iter().any(|secret| line.contains(secret)))
}

/// A line from the middle of a key. The first lines of all keys are alike.
fn key_marker(key: &Path) -> String {
    let text = read(key);
    text.lines().nth(text.lines().count() / 2).expect("a key").to_owned()
}

fn read(path: &Path) -> String {
    String::from_utf8_lossy(&fs::read(path).expect("a file")).into_owned()
}

fn files_under(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path());
    paths.flat_map(|path| if path.is_dir() { files_under(&path) } else { vec![path] }).collect()
}
